# Alarms for those who run no Prometheus. Each has the name of an alert, and so of a heading in docs/OPERATOR.md.
#
# The nodes send seven numbers each minute, all under one name: the largest or smallest of them speaks for the exchange.

resource "aws_cloudwatch_log_group" "nodes" {
  name              = "/${var.name}/nodes"
  retention_in_days = 90
}

locals {
  alarms = {
    CastleNoLeader    = { metric = "Leader", statistic = "Maximum", below = 1, minutes = 2, missing = "breaching" }
    CastleFault       = { metric = "Trouble", statistic = "Maximum", above = 0, minutes = 1 }
    CastleSlowCommits = { metric = "CommitSeconds", statistic = "Maximum", above = 0.1, minutes = 5 }
    CastleSlowDisk    = { metric = "SyncSeconds", statistic = "Maximum", above = 0.05, minutes = 10 }
    CastleDiskFillsUp = { metric = "FreeBytes", statistic = "Minimum", below = 0.15 * var.volume.gib * pow(2, 30), minutes = 5 }
    CastleNoBackup    = { metric = "Backups", statistic = "Sum", below = 1, minutes = 1, period = 86400, missing = "breaching" }
  }
}

resource "aws_cloudwatch_metric_alarm" "exchange" {
  for_each            = local.alarms
  alarm_name          = "${var.name} ${each.key}"
  alarm_description   = "docs/OPERATOR.md, ${each.key}"
  namespace           = "Castle"
  metric_name         = each.value.metric
  dimensions          = { Exchange = var.name }
  statistic           = each.value.statistic
  comparison_operator = can(each.value.above) ? "GreaterThanThreshold" : "LessThanThreshold"
  threshold           = try(each.value.above, each.value.below)
  period              = try(each.value.period, 60)
  evaluation_periods  = each.value.minutes
  treat_missing_data  = try(each.value.missing, "missing")
  alarm_actions       = var.alarm_topics
  ok_actions          = var.alarm_topics
}

resource "aws_cloudwatch_metric_alarm" "not_ready" {
  alarm_name          = "${var.name} CastleNodeNotReady"
  alarm_description   = "docs/OPERATOR.md, CastleNodeNotReady"
  namespace           = "AWS/NetworkELB"
  metric_name         = "UnHealthyHostCount"
  dimensions          = { LoadBalancer = aws_lb.own.arn_suffix, TargetGroup = aws_lb_target_group.nodes.arn_suffix }
  statistic           = "Maximum"
  comparison_operator = "GreaterThanThreshold"
  threshold           = 0
  period              = 60
  evaluation_periods  = 3
  alarm_actions       = var.alarm_topics
  ok_actions          = var.alarm_topics
}

# AWS moves a machine whose hardware fails by itself. One whose system hangs is started anew by this.
resource "aws_cloudwatch_metric_alarm" "hangs" {
  for_each            = local.nodes
  alarm_name          = "${var.name} CastleNodeDown ${each.key}"
  alarm_description   = "docs/OPERATOR.md, CastleNodeDown"
  namespace           = "AWS/EC2"
  metric_name         = "StatusCheckFailed_Instance"
  dimensions          = { InstanceId = aws_instance.node[each.key].id }
  statistic           = "Maximum"
  comparison_operator = "GreaterThanThreshold"
  threshold           = 0
  period              = 60
  evaluation_periods  = 3
  alarm_actions       = concat(["arn:${data.aws_partition.here.partition}:automate:${data.aws_region.here.region}:ec2:reboot"], var.alarm_topics)
}
