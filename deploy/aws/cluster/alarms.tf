# CloudWatch alarms for sites without Prometheus. Each is named after an alert and has a runbook in docs/operating/alerts.md.
#
# Every minute, the nodes publish these metrics under the cluster's name. Each alarm uses the maximum or minimum over all nodes.

resource "aws_cloudwatch_log_group" "nodes" {
  name              = "/${var.name}/nodes"
  retention_in_days = 90
}

locals {
  alarms = {
    CastleNoLeader      = { metric = "Leader", statistic = "Maximum", below = 1, minutes = 2, missing = "breaching" }
    CastleFault         = { metric = "Trouble", statistic = "Maximum", above = 0, minutes = 2 }
    CastleSlowCommits   = { metric = "CommitSeconds", statistic = "Maximum", above = 0.1, minutes = 5 }
    CastleSlowDisk      = { metric = "SyncSeconds", statistic = "Maximum", above = 0.05, minutes = 10 }
    CastleDiskFillsUp   = { metric = "FreeBytes", statistic = "Minimum", below = 0.15 * var.volume.gib * pow(2, 30), minutes = 5 }
    CastleNoBackup      = { metric = "SnapshotOverdue", statistic = "Minimum", above = 7200, minutes = 5 }
    CastleBackupBehind  = { metric = "RestorableAge", statistic = "Minimum", above = 600, minutes = 2 }
    CastleBackupDamaged = { metric = "BackupDamaged", statistic = "Maximum", above = 0, minutes = 1 }
  }
}

resource "aws_cloudwatch_metric_alarm" "exchange" {
  for_each            = local.alarms
  alarm_name          = "${var.name} ${each.key}"
  alarm_description   = "docs/operating/alerts.md, ${each.key}"
  namespace           = "Castle"
  metric_name         = each.value.metric
  dimensions          = { Exchange = var.name }
  statistic           = each.value.statistic
  comparison_operator = can(each.value.above) ? "GreaterThanThreshold" : "LessThanThreshold"
  threshold           = try(each.value.above, each.value.below)
  period              = 60
  evaluation_periods  = each.value.minutes
  treat_missing_data  = try(each.value.missing, "missing")
  alarm_actions       = var.alarm_topics
  ok_actions          = var.alarm_topics
}

resource "aws_cloudwatch_metric_alarm" "not_ready" {
  alarm_name          = "${var.name} CastleNodeNotReady"
  alarm_description   = "docs/operating/alerts.md, CastleNodeNotReady"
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

# AWS recovers an instance from a hardware failure automatically. This alarm reboots an instance whose operating system hangs.
resource "aws_cloudwatch_metric_alarm" "hangs" {
  for_each            = local.nodes
  alarm_name          = "${var.name} CastleNodeDown ${each.key}"
  alarm_description   = "docs/operating/alerts.md, CastleNodeDown"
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
