# The nodes' IAM permissions: read their secrets and files, write backups, archived history and proofs, and publish
# metrics.

data "aws_caller_identity" "here" {}

data "aws_partition" "here" {}

locals {
  parameters = "arn:${data.aws_partition.here.partition}:ssm:${data.aws_region.here.region}:${data.aws_caller_identity.here.account_id}:parameter/${var.name}"

  # A node cannot read snapshots. Its deletes only add delete markers: the locked versions stay.
  backup_policy = jsondecode(templatefile("${path.module}/policies/backup.json", { bucket_arn = aws_s3_bucket.backups.arn }))
}

resource "aws_iam_role" "node" {
  name_prefix = "${var.name}-node-"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

resource "aws_iam_instance_profile" "node" {
  name_prefix = "${var.name}-node-"
  role        = aws_iam_role.node.name
}

resource "aws_iam_role_policy" "node" {
  name = "castle"
  role = aws_iam_role.node.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat([
      { Effect = "Allow", Action = "ssm:GetParameter", Resource = "${local.parameters}/*" },
      # The first node to start generates the CA for the nodes' certificates. The other nodes read it.
      { Effect = "Allow", Action = "ssm:PutParameter", Resource = "${local.parameters}/issuer" },
      { Effect = "Allow", Action = "s3:ListBucket", Resource = aws_s3_bucket.files.arn },
      { Effect = "Allow", Action = "s3:GetObject", Resource = "${aws_s3_bucket.files.arn}/*" },
      { Effect = "Allow", Action = ["logs:CreateLogStream", "logs:DescribeLogStreams", "logs:PutLogEvents"], Resource = "${aws_cloudwatch_log_group.nodes.arn}:*" },
      { Effect = "Allow", Action = "cloudwatch:PutMetricData", Resource = "*", Condition = { StringEquals = { "cloudwatch:namespace" = "Castle" } } },
      ], local.backup_policy.Statement, flatten([
        for bucket in aws_s3_bucket.history : jsondecode(templatefile("${path.module}/policies/history.json", { bucket_arn = bucket.arn })).Statement
      ]), [
      for _ in range(var.reserves ? 1 : 0) : { Effect = "Allow", Action = ["s3:PutObject", "s3:AbortMultipartUpload"], Resource = "${aws_s3_bucket.files.arn}/reserves/reserves.proof" }
    ])
  })
}
