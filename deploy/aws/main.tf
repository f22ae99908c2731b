# Castle on AWS: three nodes in three zones of one region. docs/operating/aws.md describes the components and cost.
#
#   cd secrets && terraform init && terraform apply -var region=eu-central-1
#   cd ..      && terraform init && terraform apply          (terraform.tfvars.example shows the settings)

terraform {
  required_version = ">= 1.11"
}

provider "aws" {
  region = var.region
}

module "castle" {
  source          = "./cluster"
  package         = var.package
  name            = var.name
  domain          = var.domain
  cdn             = var.cdn
  fix             = var.fix
  reserves        = var.reserves
  nodes           = var.nodes
  founders        = var.founders
  zones           = var.zones
  readers         = var.readers
  instance_type   = var.instance_type
  ami_id          = var.ami_id
  volume          = var.volume
  mail            = var.mail
  settings        = var.settings
  genesis         = var.genesis
  branding        = var.branding
  clients         = var.clients
  scrapers        = var.scrapers
  backup_days     = var.backup_days
  snapshot_days   = var.snapshot_days
  restore_from    = var.restore_from
  history_days    = var.history_days
  history_tiering = var.history_tiering
  alarm_topics    = var.alarm_topics
  cidr            = var.cidr
}

output "castle" {
  description = "The addresses and instances of the exchange, and the commands that open a shell on each node."
  value       = module.castle
}
