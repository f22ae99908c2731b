# Read replicas serve clients like other nodes but never vote, so an autoscaling group can manage them. Each one joins
# automatically and is removed from the membership an hour after it stops responding.

# Read replicas use separate subnets, because the nodes' addresses are reserved permanently.
resource "aws_subnet" "readers" {
  for_each                = var.readers == null ? [] : toset(var.zones)
  vpc_id                  = aws_vpc.own.id
  availability_zone       = "${data.aws_region.here.region}${each.key}"
  cidr_block              = cidrsubnet(var.cidr, 8, 128 + local.places[each.key])
  map_public_ip_on_launch = true
  tags                    = { Name = "${var.name}-readers-${each.key}" }
}

resource "aws_route_table_association" "readers" {
  for_each       = aws_subnet.readers
  subnet_id      = each.value.id
  route_table_id = aws_route_table.own.id
}

locals {
  reader_boot = merge(
    local.common_boot,
    { ID = "reader", ADDRESS = "", ADMINS = join(",", local.admin_urls), STATE = "reader", ZONE = "", VOLUME = "" },
    # Makes a change of the branding replace the read replicas.
    var.branding == null ? {} : { BRANDING = sha256(jsonencode({ for name, file in aws_s3_object.branding : name => file.source_hash })) },
  )
}

resource "aws_launch_template" "reader" {
  count                  = var.readers == null ? 0 : 1
  name_prefix            = "${var.name}-reader-"
  image_id               = local.image
  instance_type          = var.instance_type
  vpc_security_group_ids = [aws_security_group.node.id]
  update_default_version = true

  user_data = base64encode(join("\n", concat(
    ["#!/bin/bash"],
    [for key, value in local.reader_boot : "${key}='${value}'"],
    [file("${path.module}/node/boot.sh")],
  )))

  iam_instance_profile {
    name = aws_iam_instance_profile.node.name
  }

  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  # A read replica holds only a copy of the state, so its volume is deleted with it.
  block_device_mappings {
    device_name = "/dev/xvda"
    ebs {
      volume_type = "gp3"
      volume_size = 8 + var.volume.gib
      encrypted   = "true"
    }
  }

  tag_specifications {
    resource_type = "instance"
    tags          = { Name = "${var.name}-reader" }
  }
}

resource "aws_autoscaling_group" "readers" {
  count               = var.readers == null ? 0 : 1
  name                = "${var.name}-readers"
  min_size            = var.readers.min
  max_size            = var.readers.max
  vpc_zone_identifier = [for subnet in aws_subnet.readers : subnet.id]
  target_group_arns   = local.target_groups
  health_check_type   = "ELB"
  # Allows time to install the package and copy the state.
  health_check_grace_period = 900
  default_instance_warmup   = 300

  launch_template {
    id      = aws_launch_template.reader[0].id
    version = aws_launch_template.reader[0].latest_version
  }

  # Rolls out a new package or setting gradually.
  instance_refresh {
    strategy = "Rolling"
    preferences {
      min_healthy_percentage = 100
      max_healthy_percentage = 200
    }
  }

  depends_on = [aws_s3_object.node, aws_s3_object.package, aws_s3_object.genesis, aws_s3_object.branding, aws_iam_role_policy.node]
}

resource "aws_autoscaling_policy" "readers" {
  count                  = var.readers == null ? 0 : 1
  name                   = "half-of-the-processors"
  autoscaling_group_name = aws_autoscaling_group.readers[0].name
  policy_type            = "TargetTrackingScaling"

  target_tracking_configuration {
    target_value = 50
    predefined_metric_specification {
      predefined_metric_type = "ASGAverageCPUUtilization"
    }
  }
}
