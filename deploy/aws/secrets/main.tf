# The cluster secret and the admin token. They have a separate Terraform state; apply it once, before the cluster.
#
# AWS generates and stores both, so they appear in no Terraform state or plan. The cluster secret encrypts all API keys
# and logins. Without it, customers cannot authenticate, even after a restore. Keep a copy outside AWS:
#
#   aws ssm get-parameter --with-decryption --name /castle/cluster --query Parameter.Value --output text

terraform {
  required_version = ">= 1.11"
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 6.0, < 7.0" }
  }
}

variable "region" {
  description = "The AWS region of the exchange."
  type        = string
}

variable "name" {
  description = "The name of the exchange. It must match the cluster's name."
  type        = string
  default     = "castle"
}

provider "aws" {
  region = var.region
}

locals {
  secrets = {
    cluster = "Castle: by this the nodes know each other, and it seals all API keys. Nodes read it when they start."
    admin   = "Castle: the admin token."
  }
}

ephemeral "aws_secretsmanager_random_password" "drawn" {
  for_each            = local.secrets
  password_length     = 64
  exclude_punctuation = true
}

resource "aws_ssm_parameter" "secret" {
  for_each    = local.secrets
  name        = "/${var.name}/${each.key}"
  description = each.value
  type        = "SecureString"
  value_wo    = ephemeral.aws_secretsmanager_random_password.drawn[each.key].random_password
  # Increasing this number generates new secrets, which invalidates all API keys.
  value_wo_version = 1

  lifecycle {
    prevent_destroy = true
  }
}
