# The backup bucket. Object lock prevents deletion during the retention period, even if the AWS account is compromised.

resource "aws_s3_bucket" "backups" {
  bucket_prefix       = "${var.name}-backups-"
  object_lock_enabled = true
}

resource "aws_s3_bucket_object_lock_configuration" "backups" {
  bucket = aws_s3_bucket.backups.id

  rule {
    default_retention {
      mode = "COMPLIANCE"
      days = var.backup_days
    }
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "backups" {
  bucket = aws_s3_bucket.backups.id

  rule {
    id     = "old"
    status = "Enabled"
    filter {}

    expiration {
      days = var.backup_days + 1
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
