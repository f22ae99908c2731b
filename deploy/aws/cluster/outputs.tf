output "url" {
  description = "The URL of the web page, or of the internal load balancer if there is no domain."
  value       = local.is_secure ? "https://${local.names.page}" : "http://${aws_lb.own.dns_name}"
}

output "api" {
  description = "The base URL for API clients."
  value       = local.is_secure ? "https://${local.names.api}" : "http://${aws_lb.own.dns_name}"
}

output "fix" {
  description = "The addresses for FIX order entry and market data, if fix is true."
  value       = { for name, port in local.fix_ports : name => "${local.names.api}:${port}" }
}

output "instances" {
  description = "The EC2 instance of each node."
  value       = { for id, machine in aws_instance.node : id => machine.id }
}

output "shell" {
  description = "Commands that open a shell on each node, with exctl configured."
  value       = { for id, machine in aws_instance.node : id => "aws ssm start-session --region ${data.aws_region.here.region} --target ${machine.id}" }
}

output "console" {
  description = "Commands that forward a node's operator console to https://localhost:7081."
  value = { for id, machine in aws_instance.node : id => join(" ", [
    "aws ssm start-session --region ${data.aws_region.here.region} --target ${machine.id}",
    "--document-name AWS-StartPortForwardingSessionToRemoteHost",
    "--parameters host=${local.addresses[id]},portNumber=7081,localPortNumber=7081",
  ]) }
}

output "backups" {
  description = "The backup bucket."
  value       = aws_s3_bucket.backups.bucket
}

output "restore_role" {
  description = "The IAM role that may read the backups."
  value       = aws_iam_role.restore.arn
}

output "history" {
  description = "The history archive bucket, unless history_days is 0."
  value       = one(aws_s3_bucket.history[*].bucket)
}

output "upgrade" {
  description = "The inputs of upgrade.sh."
  value = {
    region        = data.aws_region.here.region
    files         = aws_s3_bucket.files.bucket
    package       = basename(var.package)
    sha256        = filesha256(var.package)
    target_groups = local.target_groups
  }
}
