output "url" {
  description = "The page, where there is a domain; else the only address."
  value       = local.is_secure ? "https://${local.names.page}" : "http://${aws_lb.own.dns_name}"
}

output "api" {
  description = "Where programs trade."
  value       = local.is_secure ? "https://${local.names.api}" : "http://${aws_lb.own.dns_name}"
}

output "instances" {
  description = "The machine of each node."
  value       = { for id, machine in aws_instance.node : id => machine.id }
}

output "shell" {
  description = "A shell on each node, where exctl works."
  value       = { for id, machine in aws_instance.node : id => "aws ssm start-session --region ${data.aws_region.here.region} --target ${machine.id}" }
}

output "console" {
  description = "Brings the operators' console of a node to https://localhost:7081."
  value = { for id, machine in aws_instance.node : id => join(" ", [
    "aws ssm start-session --region ${data.aws_region.here.region} --target ${machine.id}",
    "--document-name AWS-StartPortForwardingSessionToRemoteHost",
    "--parameters host=${local.addresses[id]},portNumber=7081,localPortNumber=7081",
  ]) }
}

output "backups" {
  description = "The bucket of the backups."
  value       = aws_s3_bucket.backups.bucket
}

output "restore_role" {
  description = "The IAM role that may read the backups."
  value       = aws_iam_role.restore.arn
}

output "history" {
  description = "The bucket of old orders and trades, where there is one."
  value       = one(aws_s3_bucket.history[*].bucket)
}

output "upgrade" {
  description = "What upgrade.sh has to know."
  value = {
    region        = data.aws_region.here.region
    files         = aws_s3_bucket.files.bucket
    package       = basename(var.package)
    sha256        = filesha256(var.package)
    target_groups = concat([aws_lb_target_group.nodes.arn], [for group in aws_lb_target_group.page : group.arn])
  }
}
