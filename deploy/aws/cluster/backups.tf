# The backup bucket. Object lock prevents deletion during the retention period, even if the AWS account is compromised.

locals {
  # A restore to the start of the retention period needs the snapshot before it.
  backup_schedule = { every = "${var.snapshot_days}d", keep = "${var.backup_days + var.snapshot_days}d" }
}

resource "aws_s3_bucket" "backups" {
  bucket_prefix       = "${var.name}-backups-"
  object_lock_enabled = true
}

resource "aws_s3_bucket_object_lock_configuration" "backups" {
  bucket = aws_s3_bucket.backups.id

  rule {
    default_retention {
      mode = "COMPLIANCE"
      days = var.backup_days + var.snapshot_days - 1
    }
  }
}

# Removes only what exctl has deleted. An expiry by age would also remove the newest backup once the exchange stops.
resource "aws_s3_bucket_lifecycle_configuration" "backups" {
  bucket = aws_s3_bucket.backups.id

  rule {
    id     = "old"
    status = "Enabled"
    filter {}

    expiration {
      expired_object_delete_marker = true
    }

    noncurrent_version_expiration {
      noncurrent_days = 1
    }

    abort_incomplete_multipart_upload {
      days_after_initiation = 1
    }
  }
}

resource "aws_s3_bucket_public_access_block" "backups" {
  bucket                  = aws_s3_bucket.backups.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

# Reads the backups, for "exctl snapshot restore" and "verify". Users need sts:AssumeRole for it, which nodes lack.
resource "aws_iam_role" "restore" {
  name_prefix          = "${var.name}-restore-"
  max_session_duration = 12 * 3600
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRole"
      Principal = { AWS = "arn:${data.aws_partition.here.partition}:iam::${data.aws_caller_identity.here.account_id}:root" }
    }]
  })
}

resource "aws_iam_role_policy" "restore" {
  name   = "castle-restore"
  role   = aws_iam_role.restore.id
  policy = templatefile("${path.module}/policies/restore.json", { bucket_arn = aws_s3_bucket.backups.arn })
}

# The instance role has no session limit, unlike a role that an operator assumes from another role.
resource "aws_iam_role_policy" "restore_from" {
  count  = var.restore_from == null ? 0 : 1
  name   = "castle-restore"
  role   = aws_iam_role.node.id
  policy = templatefile("${path.module}/policies/restore.json", { bucket_arn = "arn:${data.aws_partition.here.partition}:s3:::${var.restore_from}" })
}
