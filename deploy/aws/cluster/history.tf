# The history archive, created unless history_days is 0. Objects never expire, because snapshots and backups only refer to them.

locals {
  has_history = var.history_days > 0
}

resource "aws_s3_bucket" "history" {
  count         = local.has_history ? 1 : 0
  bucket_prefix = "${var.name}-history-"

  # Rejects a plan that resets history_days to 0, which would revoke the nodes' access to the only copy.
  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_s3_bucket_versioning" "history" {
  count  = length(aws_s3_bucket.history)
  bucket = aws_s3_bucket.history[0].id

  versioning_configuration {
    status = "Enabled"
  }
}

# The three automatic tiers have immediate access and no retrieval fee.
resource "aws_s3_bucket_lifecycle_configuration" "history" {
  count  = var.history_tiering ? length(aws_s3_bucket.history) : 0
  bucket = aws_s3_bucket.history[0].id

  rule {
    id     = "tiering"
    status = "Enabled"
    filter {}

    transition {
      days          = 0
      storage_class = "INTELLIGENT_TIERING"
    }
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "history" {
  count  = length(aws_s3_bucket.history)
  bucket = aws_s3_bucket.history[0].id

  rule {
    apply_server_side_encryption_by_default {
      sse_algorithm = "AES256"
    }
  }
}

resource "aws_s3_bucket_public_access_block" "history" {
  count                   = length(aws_s3_bucket.history)
  bucket                  = aws_s3_bucket.history[0].id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}
