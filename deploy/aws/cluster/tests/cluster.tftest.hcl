# Plan tests against a mock AWS provider. Tests/Deploy creates the two empty package files that they need.

mock_provider "aws" {
  mock_data "aws_region" {
    defaults = { region = "eu-central-1" }
  }
  mock_data "aws_availability_zones" {
    defaults = { names = ["eu-central-1a", "eu-central-1b", "eu-central-1c", "eu-central-1d"] }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_ec2_instance_type" {
    defaults = { supported_architectures = ["x86_64"], encryption_in_transit_supported = true }
  }
  mock_data "aws_ami" {
    defaults = { id = "ami-0123" }
  }
}

variables {
  package = "castle_0.0.0_amd64.deb"
}

run "three_nodes_in_three_zones" {
  command = plan

  assert {
    condition     = length(distinct([for machine in aws_ebs_volume.node : machine.availability_zone])) == 3
    error_message = "Two nodes share a zone."
  }
  assert {
    condition     = local.addresses == { "1" = "10.71.0.11", "2" = "10.71.1.12", "3" = "10.71.2.13" }
    error_message = "Node addresses must not change: ${jsonencode(local.addresses)}"
  }
  assert {
    condition     = alltrue([for boot in local.boot : boot.STATE == "new"]) && length(distinct([for boot in local.boot : boot.ZONE])) == 3
    error_message = "The initial members must bootstrap the cluster and report their zones."
  }
  assert {
    condition     = alltrue([for machine in aws_instance.node : machine.metadata_options[0].http_tokens == "required" && machine.root_block_device[0].encrypted])
    error_message = "An instance exposes its role credentials or has an unencrypted disk."
  }
  assert {
    condition     = aws_lb.own.internal && aws_lb_listener.customers.protocol == "TCP" && aws_lb_target_group.nodes.preserve_client_ip == "true"
    error_message = "The load balancer must be internal without a domain, and must always preserve client addresses."
  }

  # Only the load balancer is reachable from outside.
  assert {
    condition     = alltrue([for rule in aws_vpc_security_group_ingress_rule.node : rule.cidr_ipv4 == null])
    error_message = "A node accepts traffic from an address range. It must accept traffic from security groups only."
  }
  assert {
    condition     = toset([for rule in aws_vpc_security_group_ingress_rule.customers : rule.from_port]) == toset([80])
    error_message = "The load balancer exposes a port other than the client port."
  }
  assert {
    condition     = length(aws_lb_listener.fix) + length(aws_vpc_security_group_ingress_rule.fix) == 0
    error_message = "FIX is exposed by default."
  }
  assert {
    condition     = aws_s3_bucket_object_lock_configuration.backups.rule[0].default_retention[0].mode == "COMPLIANCE" && aws_cloudwatch_log_group.nodes.retention_in_days == 90
    error_message = "Backups can be deleted, or the log retention is not 90 days."
  }
  assert {
    condition     = length(aws_s3_bucket.history) == 1 && local.configuration["history-days"] == "7" && aws_ebs_volume.node["1"].size == 500
    error_message = "The defaults do not sustain 500 orders per second."
  }
}

run "the_defaults_change_nothing_that_cannot_be_undone" {
  command = plan

  assert {
    condition     = aws_s3_bucket_object_lock_configuration.backups.rule[0].default_retention[0].days == 30 && length(aws_s3_bucket_lifecycle_configuration.history) == 0
    error_message = "An existing deployment would get a longer lock or another storage class."
  }
  assert {
    condition     = aws_s3_bucket_lifecycle_configuration.backups.rule[0].expiration[0].expired_object_delete_marker
    error_message = "The lifecycle rule expires backups by age, and so would remove the newest one."
  }
  assert {
    condition     = alltrue([for alarm in aws_cloudwatch_metric_alarm.exchange : alarm.period == 60])
    error_message = "An alarm with a long period fires several periods late."
  }
  assert {
    condition     = length(aws_iam_role_policy.restore_from) == 0
    error_message = "The nodes can read snapshots outside a restore."
  }
}

run "weekly_snapshots_tiering_and_a_restore" {
  command = plan
  variables {
    snapshot_days   = 7
    history_tiering = true
    restore_from    = "old-backups"
  }

  assert {
    condition     = aws_s3_bucket_object_lock_configuration.backups.rule[0].default_retention[0].days == 36 && jsondecode(aws_s3_object.members.content).backup == { every = "7d", keep = "37d" }
    error_message = "The snapshot before the start of the retention period is not locked or not kept."
  }
  assert {
    condition     = alltrue([for rule in aws_s3_bucket_lifecycle_configuration.history[0].rule : one(rule.transition).storage_class == "INTELLIGENT_TIERING" && length(rule.expiration) == 0])
    error_message = "Archived history is not tiered, or expires."
  }
  assert {
    condition     = aws_iam_role_policy.restore_from[0].policy == templatefile("policies/restore.json", { bucket_arn = "arn:aws:s3:::old-backups" })
    error_message = "The nodes' access during a restore differs from the policy that the S3 tests use."
  }
}

run "the_history_archive_is_optional" {
  command = plan
  variables {
    history_days = 0
  }

  assert {
    condition     = length(aws_s3_bucket.history) == 0 && local.common_boot.HISTORY == "" && !anytrue([for key in keys(local.configuration) : startswith(key, "history")])
    error_message = "A history bucket is created although history_days is 0."
  }
}

run "default_nodes_follow_the_zones" {
  command = plan
  variables {
    zones  = ["a", "c", "d"]
    volume = { gib = 80, iops = null }
    name   = null
  }

  assert {
    condition     = [for volume in aws_ebs_volume.node : volume.availability_zone] == ["eu-central-1a", "eu-central-1c", "eu-central-1d"]
    error_message = "The nodes are not in the configured zones."
  }
  assert {
    condition     = aws_ebs_volume.node["1"].size == 80 && aws_ebs_volume.node["1"].iops == 3000 && aws_lb.own.name == "castle"
    error_message = "A null from the root module does not select the default."
  }
}

run "the_order_of_zones_moves_no_node" {
  command = plan
  variables {
    zones = ["d", "c", "a", "b"]
  }

  assert {
    condition     = local.nodes == tomap({ "1" = "a", "2" = "b", "3" = "c" })
    error_message = "The default nodes have moved: ${jsonencode(local.nodes)}"
  }
  assert {
    condition     = !contains(keys(local.configuration), "trusted-proxies")
    error_message = "A proxy is trusted without a CDN, so a client in the VPC could spoof its address."
  }
}

run "a_missing_zone_is_rejected" {
  command = plan
  variables {
    zones = ["a", "b", "e"]
  }
  expect_failures = [aws_subnet.zone]
}

run "a_domain_brings_tls" {
  command = plan
  variables {
    domain = { zone_id = "Z0123456789ABCDEFGHIJ", name = "castle.example" }
  }

  assert {
    condition     = aws_lb_listener.customers.protocol == "TLS" && aws_lb_target_group.nodes.protocol == "TLS" && !aws_lb.own.internal
    error_message = "Traffic to or from the load balancer does not use TLS."
  }
  assert {
    condition     = local.configuration.public-url == "https://castle.example" && output.api == "https://api.castle.example"
    error_message = "The nodes are not configured with the public URL."
  }
  assert {
    condition     = length(aws_cloudfront_distribution.page) == 0
    error_message = "A CDN is created although cdn is not set."
  }
}

run "fix_reaches_every_node_through_the_balancer" {
  command = plan
  variables {
    domain  = { zone_id = "Z0123", name = "castle.example" }
    clients = ["192.0.2.0/24", "198.51.100.0/24"]
    fix     = true
  }

  assert {
    condition     = local.configuration["fix-listen"] == "0.0.0.0:9000" && local.configuration["fix-market-listen"] == "0.0.0.0:9001"
    error_message = "The nodes do not listen on the FIX ports."
  }
  assert {
    condition     = alltrue([for name, listener in aws_lb_listener.fix : listener.protocol == "TLS" && listener.ssl_policy == "ELBSecurityPolicy-TLS13-1-2-2021-06" && listener.port == aws_lb_target_group.fix[name].port])
    error_message = "A FIX listener lacks current TLS, or leads to another port."
  }
  assert {
    condition     = length(aws_lb_target_group_attachment.fix) == 6 && length(local.target_groups) == 3
    error_message = "A node is missing from a FIX target group, or an upgrade would not deregister it."
  }
  assert {
    condition     = toset([for rule in aws_vpc_security_group_ingress_rule.fix : "${rule.cidr_ipv4} ${rule.from_port}"]) == toset(["192.0.2.0/24 9000", "192.0.2.0/24 9001", "198.51.100.0/24 9000", "198.51.100.0/24 9001"])
    error_message = "The FIX ports are not open to exactly the clients."
  }
  assert {
    condition     = alltrue([for name, port in local.fix_ports : aws_vpc_security_group_egress_rule.balancer[name].to_port == port && aws_vpc_security_group_ingress_rule.node[name].to_port == port])
    error_message = "The balancer cannot reach a FIX port."
  }
}

run "fix_needs_a_domain_and_secrets_have_plain_names" {
  command = plan
  variables {
    fix      = true
    settings = { trace-headers-file = "/etc/castle/secrets/../admin.token" }
  }
  expect_failures = [var.fix, var.settings]
}

run "a_node_more_founds_nothing_and_moves_nobody" {
  command = plan
  variables {
    nodes = { "1" = "a", "3" = "c", "4" = "b" }
  }

  assert {
    condition     = alltrue([for boot in local.boot : boot.STATE == "existing"])
    error_message = "A node added later could bootstrap a second cluster."
  }
  assert {
    condition     = local.addresses == { "1" = "10.71.0.11", "3" = "10.71.2.13", "4" = "10.71.1.14" }
    error_message = "An existing node's address changed: ${jsonencode(local.addresses)}"
  }
}

run "readers_scale_on_addresses_of_their_own" {
  command = plan
  variables {
    readers = { min = 1, max = 8 }
  }
  override_resource {
    target          = aws_s3_bucket.history
    override_during = plan
    values          = { bucket = "old", arn = "arn:aws:s3:::old" }
  }

  assert {
    condition     = aws_autoscaling_group.readers[0].min_size == 1 && aws_autoscaling_group.readers[0].max_size == 8
    error_message = "The autoscaling group's size limits differ from the readers variable."
  }
  assert {
    condition     = toset([for subnet in aws_subnet.readers : subnet.cidr_block]) == toset(["10.71.128.0/24", "10.71.129.0/24", "10.71.130.0/24"])
    error_message = "A read replica could be assigned an address that is reserved for a future node."
  }
  assert {
    condition     = local.reader_boot.STATE == "reader" && !strcontains(local.reader_boot.CONFIGURATION, "\nid = ")
    error_message = "A read replica must generate its own id."
  }
}

run "cloudfront_stands_before_the_page_alone" {
  command = plan
  variables {
    domain = { zone_id = "Z0123456789ABCDEFGHIJ", name = "castle.example" }
    cdn    = true
  }

  assert {
    condition     = aws_cloudfront_distribution.page[0].aliases == toset(["castle.example"])
    error_message = "The API domain must still point to the load balancer."
  }
  assert {
    condition     = aws_lb.page["page"].internal && aws_vpc_security_group_ingress_rule.page["page"].cidr_ipv4 == null
    error_message = "The page's load balancer is exposed, so a caller could spoof any client address."
  }
  assert {
    condition     = local.configuration["trusted-proxies"] == "10.71.64.0/19" && aws_subnet.page["c"].cidr_block == "10.71.66.0/24"
    error_message = "Only the subnets of the page's load balancer may be trusted."
  }
  assert {
    condition     = aws_wafv2_web_acl.page["page"].scope == "CLOUDFRONT" && aws_acm_certificate.page["page"].region == "us-east-1"
    error_message = "CloudFront's firewall and certificate must be in us-east-1."
  }
  assert {
    condition     = !contains(aws_wafv2_web_acl.page["page"].rule[*].name, "clients") && length(aws_wafv2_ip_set.clients["page"].addresses) == 0
    error_message = "A public exchange has a client list, or WAF gets the range /0, which it rejects."
  }
}

run "cloudfront_admits_only_the_clients" {
  command = plan
  variables {
    domain  = { zone_id = "Z0123456789ABCDEFGHIJ", name = "castle.example" }
    cdn     = true
    clients = ["192.0.2.0/24", "198.51.100.7/32"]
  }
  override_resource {
    target          = aws_wafv2_ip_set.clients
    override_during = plan
    values          = { arn = "arn:aws:wafv2:us-east-1:123456789012:global/ipset/clients/1" }
  }

  assert {
    condition = [
      for rule in aws_wafv2_web_acl.page["page"].rule : rule.statement[0].not_statement[0].statement[0].ip_set_reference_statement[0].arn
      if rule.name == "clients" && rule.priority == 0 && length(flatten(rule.action[*].block)) == 1
    ] == ["arn:aws:wafv2:us-east-1:123456789012:global/ipset/clients/1"]
    error_message = "The firewall's first rule does not block every address outside the list."
  }
  assert {
    condition     = aws_wafv2_ip_set.clients["page"].addresses == toset(var.clients)
    error_message = "The firewall's list differs from the load balancer's."
  }
  assert {
    condition     = aws_wafv2_ip_set.clients["page"].scope == "CLOUDFRONT" && aws_wafv2_ip_set.clients["page"].region == "us-east-1"
    error_message = "CloudFront's client list must be in us-east-1."
  }
}

run "cloudfront_admits_nobody_if_the_list_is_empty" {
  command = plan
  variables {
    domain  = { zone_id = "Z0123456789ABCDEFGHIJ", name = "castle.example" }
    cdn     = true
    clients = []
  }
  override_resource {
    target          = aws_wafv2_ip_set.clients
    override_during = plan
    values          = { arn = "arn:aws:wafv2:us-east-1:123456789012:global/ipset/clients/1" }
  }

  assert {
    condition     = contains(aws_wafv2_web_acl.page["page"].rule[*].name, "clients")
    error_message = "An empty list makes the page public."
  }
}

run "old_history_has_a_bucket_that_nodes_add_to_and_read" {
  command = plan
  variables {
    history_days = 30
    readers      = { min = 1, max = 8 }
  }
  override_resource {
    target          = aws_s3_bucket.history
    override_during = plan
    values          = { bucket = "old", arn = "arn:aws:s3:::old" }
  }
  override_resource {
    target          = aws_s3_bucket.files
    override_during = plan
    values          = { arn = "arn:aws:s3:::files" }
  }
  override_resource {
    target          = aws_s3_bucket.backups
    override_during = plan
    values          = { arn = "arn:aws:s3:::backups" }
  }
  override_resource {
    target          = aws_cloudwatch_log_group.nodes
    override_during = plan
    values          = { arn = "arn:aws:logs:::nodes" }
  }

  assert {
    condition = alltrue([for boot in concat(values(local.boot), [local.reader_boot]) :
      boot.HISTORY == "yes" && strcontains(boot.CONFIGURATION, "\nhistory-archive = s3://old/history\nhistory-archive-mib = 32000\nhistory-days = 30\n")
    ])
    error_message = "A node or read replica is not configured with the history archive."
  }
  assert {
    condition = flatten([for rule in jsondecode(aws_iam_role_policy.node.policy).Statement :
      rule.Action if strcontains(jsonencode(rule.Resource), ":::old")
    ]) == ["s3:ListBucket", "s3:GetObject", "s3:PutObject"]
    error_message = "A node must be allowed to list, write and read archived history, and nothing else."
  }
  assert {
    condition = [for rule in jsondecode(aws_iam_role_policy.node.policy).Statement :
      rule.Sid if strcontains(jsonencode(rule.Resource), ":::backups")
    ] == jsondecode(file("policies/backup.json")).Statement[*].Sid
    error_message = "A node's access to the backups differs from the policy that the S3 tests use."
  }
  assert {
    condition     = aws_s3_bucket_versioning.history[0].versioning_configuration[0].status == "Enabled" && aws_s3_bucket.history[0].force_destroy != true
    error_message = "Archived history can be overwritten, or is deleted with the module."
  }
  assert {
    condition     = one(aws_s3_bucket_server_side_encryption_configuration.history[0].rule).apply_server_side_encryption_by_default[0].sse_algorithm == "AES256"
    error_message = "Archived history is not encrypted."
  }
  assert {
    condition = alltrue([for block in [aws_s3_bucket_public_access_block.history[0]] :
      block.block_public_acls && block.block_public_policy && block.ignore_public_acls && block.restrict_public_buckets
    ])
    error_message = "Archived history can be made public."
  }
}

# -- Invalid inputs are rejected before any resource is created.

run "zones_are_letters_domains_have_zones_settings_are_lines" {
  command = plan
  variables {
    nodes    = { "1" = "a", "2" = "b", "3" = "eu-central-1c" }
    domain   = { zone_id = "castle.example", name = "castle.example" }
    settings = { web-name = "Ann's" }
  }
  expect_failures = [var.nodes, var.domain, var.settings]
}

run "ids_end_at_200_a_cdn_needs_a_domain_and_one_reader_runs" {
  command = plan
  variables {
    nodes   = { "1" = "a", "2" = "b", "201" = "c" }
    cdn     = true
    readers = { min = 0, max = 8 }
  }
  expect_failures = [var.nodes, var.cdn, var.readers]
}

run "clients_are_ipv4_ranges" {
  command = plan
  variables {
    clients = ["192.0.2.0/24", "2001:db8::/32"]
  }
  expect_failures = [var.clients]
}

run "branding_has_files_and_a_bucket_has_a_plain_name" {
  command = plan
  variables {
    branding      = "no-such-directory"
    snapshot_days = 0
    restore_from  = "s3://old-backups"
  }
  expect_failures = [var.branding, var.snapshot_days, var.restore_from]
}

run "snapshots_are_not_rarer_than_the_retention" {
  command = plan
  variables {
    backup_days   = 6
    snapshot_days = 7
  }
  expect_failures = [var.snapshot_days]
}

run "history_goes_by_whole_days" {
  command = plan
  variables {
    history_days = 0.5
  }
  expect_failures = [var.history_days]
}

run "a_package_is_for_its_processor" {
  command = plan
  variables {
    package = "castle_0.0.0_arm64.deb"
  }
  expect_failures = [aws_instance.node]
}

run "machines_encrypt_what_they_say" {
  command = plan
  override_data {
    target = data.aws_ec2_instance_type.node
    values = { supported_architectures = ["x86_64"], encryption_in_transit_supported = false }
  }
  expect_failures = [aws_instance.node]
}
