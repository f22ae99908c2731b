# Files that instances download: the package, the scripts in ./node, the branding, the member list and the proof of liabilities.

resource "aws_s3_bucket" "files" {
  bucket_prefix = "${var.name}-files-"
  force_destroy = true
}

resource "aws_s3_bucket_public_access_block" "files" {
  bucket                  = aws_s3_bucket.files.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_object" "package" {
  bucket      = aws_s3_bucket.files.id
  key         = basename(var.package)
  source      = var.package
  source_hash = filesha256(var.package)
}

resource "aws_s3_object" "node" {
  for_each    = setsubtract(fileset("${path.module}/node", "*"), ["boot.sh"])
  bucket      = aws_s3_bucket.files.id
  key         = "node/${each.value}"
  source      = "${path.module}/node/${each.value}"
  source_hash = filesha256("${path.module}/node/${each.value}")
}

resource "aws_s3_object" "genesis" {
  count       = var.genesis == null ? 0 : 1
  bucket      = aws_s3_bucket.files.id
  key         = "node/genesis.json"
  source      = var.genesis
  source_hash = filesha256(var.genesis)
}

resource "aws_s3_object" "branding" {
  for_each    = var.branding == null ? toset([]) : fileset(var.branding, "[^.]*")
  bucket      = aws_s3_bucket.files.id
  key         = "branding/${each.value}"
  source      = "${var.branding}/${each.value}"
  source_hash = filesha256("${var.branding}/${each.value}")
}

# Running instances poll this file for changes of the members and the backup schedule (node/members.sh).
resource "aws_s3_object" "members" {
  bucket  = aws_s3_bucket.files.id
  key     = "members.json"
  content = jsonencode({ peers = local.peers, backup = local.backup_schedule })
}
