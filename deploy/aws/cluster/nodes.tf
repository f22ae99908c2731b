# One instance and one data volume per node id. Voters are not in an autoscaling group, because automatic replacement
# could destroy the quorum. A replacement node needs a new id (docs/operating/membership.md).

data "aws_ec2_instance_type" "node" {
  instance_type = var.instance_type
}

data "aws_ami" "debian" {
  count       = var.ami_id == null ? 1 : 0
  owners      = ["136693071363"]
  most_recent = true

  filter {
    name   = "name"
    values = ["debian-12-${local.architecture}-*"]
  }
}

locals {
  architecture = contains(data.aws_ec2_instance_type.node.supported_architectures, "arm64") ? "arm64" : "amd64"
  # Nodes may bootstrap a cluster only while they are exactly the initial members.
  is_new = toset(keys(local.nodes)) == var.founders
  peers  = join(",", [for id, address in local.addresses : "${id}=${address}:9081"])

  configuration = merge(
    {
      client-listen       = "0.0.0.0:8081"
      peers               = local.peers
      cluster-secret-file = "/etc/castle/cluster.secret"
      admin-token-file    = "/etc/castle/admin.token"
      genesis             = "/etc/castle/genesis.json"
      web-vendor-dir      = "/usr/share/castle/web"
    },
    { for name, port in local.fix_ports : "${name}-listen" => "0.0.0.0:${port}" },
    var.reserves ? { reserves-file = "/var/lib/castle/reserves/reserves.proof" } : {},
    var.branding == null ? {} : { branding-dir = "/etc/castle/branding" },
    # The other load balancer preserves the client's address, so it needs no trust.
    var.cdn ? { trusted-proxies = local.page_range } : {},
    local.is_secure ? {
      public-url      = "https://${local.names.page}"
      tls-certificate = "/etc/castle/tls.pem"
      tls-key         = "/etc/castle/tls.key"
    } : {},
    var.mail == null ? {} : {
      mail-url           = var.mail.url
      mail-from          = var.mail.from
      mail-user          = var.mail.user
      mail-password-file = "/etc/castle/mail.password"
    },
    local.has_history ? {
      history-days    = tostring(var.history_days)
      history-archive = "s3://${aws_s3_bucket.history[0].bucket}/history"
      # Each move leaves an index that queries read. A volume needs space for about ten moves.
      history-archive-mib = tostring(min(65536, 64 * var.volume.gib))
    } : {},
    var.settings,
  )

  image      = var.ami_id == null ? data.aws_ami.debian[0].id : var.ami_id
  admin_urls = [for id, address in local.addresses : "https://${address}:7081"]

  # Inputs of boot.sh. Values are placed in single quotes there, so they must not contain any.
  common_boot = {
    NAME          = var.name
    HISTORY       = local.has_history ? "yes" : ""
    REGION        = data.aws_region.here.region
    FILES         = "s3://${aws_s3_bucket.files.bucket}"
    BACKUPS       = "s3://${aws_s3_bucket.backups.bucket}"
    PACKAGE       = basename(var.package)
    SHA256        = filesha256(var.package)
    CONFIGURATION = join("\n", [for key, value in local.configuration : "${key} = ${value}"])
  }
  boot = {
    for id, address in local.addresses : id => merge(local.common_boot, {
      ID      = id
      ADDRESS = address
      # The local node comes first, so that it creates the snapshots that this instance uploads.
      ADMINS = join(",", distinct(concat(["https://${address}:7081"], local.admin_urls)))
      STATE  = local.is_new ? "new" : "existing"
      ZONE   = "${data.aws_region.here.region}${local.nodes[id]}"
    })
  }
}

resource "aws_ebs_volume" "node" {
  for_each          = local.nodes
  availability_zone = aws_subnet.zone[each.value].availability_zone
  type              = "gp3"
  size              = var.volume.gib
  iops              = var.volume.iops
  throughput        = var.volume.mibs
  encrypted         = true
  tags              = { Name = "${var.name}-${each.key}", Note = "Never put back a copy of it: the others refuse it." }

  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_instance" "node" {
  for_each                    = local.nodes
  ami                         = local.image
  instance_type               = var.instance_type
  subnet_id                   = aws_subnet.zone[each.value].id
  private_ip                  = local.addresses[each.key]
  associate_public_ip_address = true
  vpc_security_group_ids      = [aws_security_group.node.id]
  iam_instance_profile        = aws_iam_instance_profile.node.name
  tags                        = { Name = "${var.name}-${each.key}" }

  user_data = join("\n", concat(
    ["#!/bin/bash"],
    [for key, value in local.boot[each.key] : "${key}='${value}'"],
    ["VOLUME='${aws_ebs_volume.node[each.key].id}'", file("${path.module}/node/boot.sh")],
  ))

  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  root_block_device {
    volume_type = "gp3"
    volume_size = 8
    encrypted   = true
  }

  lifecycle {
    # These attributes matter only at first boot. A new image or a membership change must not replace running instances.
    ignore_changes = [ami, user_data]

    precondition {
      condition     = data.aws_ec2_instance_type.node.encryption_in_transit_supported
      error_message = "${var.instance_type} does not encrypt traffic between instances. Choose a newer instance type."
    }
    precondition {
      condition     = endswith(var.package, "_${local.architecture}.deb")
      error_message = "${var.instance_type} needs a package whose name ends in _${local.architecture}.deb."
    }
  }

  depends_on = [aws_s3_object.node, aws_s3_object.package, aws_s3_object.genesis, aws_s3_object.branding, aws_iam_role_policy.node]
}

resource "aws_volume_attachment" "node" {
  for_each    = local.nodes
  device_name = "/dev/sdf"
  volume_id   = aws_ebs_volume.node[each.key].id
  instance_id = aws_instance.node[each.key].id
  # Never detach the file system of a running node.
  stop_instance_before_detaching = true
}
