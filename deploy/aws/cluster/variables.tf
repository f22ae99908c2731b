# What can be chosen. Everything else is decided, and docs/DEPLOY.md says why.

variable "package" {
  description = "Path of the Debian package, castle_VERSION_ARCHITECTURE.deb."
  type        = string
  validation {
    condition     = can(regex("_(amd64|arm64)\\.deb$", var.package))
    error_message = "The package has to be a file that ends in _amd64.deb or _arm64.deb."
  }
}

variable "name" {
  description = "The name of the exchange. The secrets stand under /NAME/ (see ../secrets)."
  type        = string
  default     = "castle"
  nullable    = false
  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{1,19}$", var.name))
    error_message = "The name has 2 to 20 small letters, digits and hyphens, and begins with a letter."
  }
}

variable "domain" {
  description = <<-EOT
    Where customers come: NAME for the page, api.NAME for programs, both in the public zone ZONE_ID of Route 53.
    Null: an internal balancer with plain HTTP on port 80, and nobody can log in with a password.
  EOT
  type        = object({ zone_id = string, name = string })
  default     = null
  validation {
    condition     = var.domain == null || can(regex("^[A-Z0-9]+$", var.domain.zone_id))
    error_message = "domain.zone_id is the id of a hosted zone, such as Z0123456789ABCDEFGHIJ."
  }
  validation {
    condition     = var.domain == null || can(regex("^[a-z0-9-]+(\\.[a-z0-9-]+)+$", var.domain.name))
    error_message = "domain.name is a name in small letters without a scheme, such as castle.example."
  }
}

variable "cdn" {
  description = "Whether CloudFront and a firewall (WAF) stand in front of the page's name. Programs keep api.NAME."
  type        = bool
  default     = false
  nullable    = false
  validation {
    condition     = !var.cdn || var.domain != null
    error_message = "cdn = true needs a domain."
  }
}

variable "nodes" {
  description = <<-EOT
    The nodes, as id = zone letter. Ids count up and are never reused. Null: nodes 1 to 3, spread over the first zones.
  EOT
  type        = map(string)
  default     = null
  validation {
    condition     = alltrue([for id in keys(coalesce(var.nodes, {})) : can(regex("^([1-9]|[1-9][0-9]|1[0-9][0-9]|200)$", id))])
    error_message = "The id of a node is a number from 1 to 200."
  }
  validation {
    condition     = alltrue([for zone in values(coalesce(var.nodes, {})) : contains(var.zones, zone)])
    error_message = "Each node's zone letter must be listed in zones (${join(", ", var.zones)})."
  }
}

variable "founders" {
  description = "The nodes that found the exchange. Never changed afterwards."
  type        = set(string)
  default     = ["1", "2", "3"]
  nullable    = false
}

variable "zones" {
  description = "The letters of the availability zones, such as a, c and d in ap-northeast-1. More may be added at the end."
  type        = list(string)
  default     = ["a", "b", "c"]
  nullable    = false
  validation {
    condition     = length(var.zones) >= 2 && alltrue([for zone in var.zones : can(regex("^[a-z]$", zone))])
    error_message = "The zones are two letters or more, such as [\"a\", \"b\", \"c\"]."
  }
}

variable "readers" {
  description = <<-EOT
    Machines that serve customers beside the nodes, as many as the load wants: { min = 1, max = 8 }. Null: none.
  EOT
  type        = object({ min = number, max = number })
  default     = null
  validation {
    condition     = var.readers == null || try(1 <= var.readers.min && var.readers.min <= var.readers.max && var.readers.max <= 60, false)
    error_message = "readers has a min of at least 1, as load is measured on those that run, and a max from there to 60."
  }
}

variable "instance_type" {
  description = "The machine type. Its processor decides which system image and which package it needs."
  type        = string
  default     = "c6a.large"
  nullable    = false
}

variable "ami_id" {
  description = "A system image of your own, made from Debian 12. Null: the newest of Debian."
  type        = string
  default     = null
}

variable "volume" {
  description = "Each node's disk. It may grow while the node runs."
  type        = object({ gib = number, iops = optional(number, 3000), mibs = optional(number, 125) })
  default     = { gib = 50 }
  nullable    = false
  validation {
    condition     = var.volume.gib >= 10 && var.volume.iops >= 3000 && var.volume.mibs >= 125
    error_message = "A volume has at least 10 GiB, 3000 operations and 125 MiB a second."
  }
}

variable "mail" {
  description = <<-EOT
    The server that sends the exchange's mails, such as smtps://email-smtp.eu-central-1.amazonaws.com:465, and its user.
    The password is the parameter /NAME/mail (a SecureString), which you write by hand before the first start.
  EOT
  type        = object({ url = string, from = string, user = string })
  default     = null
  validation {
    condition     = var.mail == null || var.domain != null
    error_message = "Mails carry links to the page, so mail needs a domain."
  }
}

variable "settings" {
  description = "Further lines of /etc/castle/castle.conf on new machines, such as { web-name = \"My venue\" }."
  type        = map(string)
  default     = {}
  nullable    = false
  validation {
    condition     = alltrue([for value in values(var.settings) : !can(regex("['\n]", value))])
    error_message = "A setting is one line, without single quotes."
  }
}

variable "genesis" {
  description = "Path of the genesis: the first assets and symbols. Null: what `exctl genesis` prints, under NAME."
  type        = string
  default     = null
}

variable "clients" {
  description = "Address ranges that reach the balancer."
  type        = list(string)
  default     = ["0.0.0.0/0"]
  nullable    = false
}

variable "scrapers" {
  description = "Security groups that may read the metrics, each under a name: { prometheus = \"sg-0123\" }."
  type        = map(string)
  default     = {}
  nullable    = false
}

variable "backup_days" {
  description = "How long backups are kept. Nobody can delete them before, not even the account's owner."
  type        = number
  default     = 30
  nullable    = false
  validation {
    condition     = var.backup_days >= 1 && floor(var.backup_days) == var.backup_days
    error_message = "backup_days is a whole number of days."
  }
}

variable "history_days" {
  description = <<-EOT
    Whole days after which closed orders, trades and candles leave the nodes' disks for a bucket, where queries read them.
    0: never, and there is no such bucket. Once above 0 it cannot go back to 0.
  EOT
  type        = number
  default     = 0
  nullable    = false
  validation {
    condition     = var.history_days >= 0 && var.history_days <= 3650 && floor(var.history_days) == var.history_days
    error_message = "history_days is a whole number of days from 0 to 3650."
  }
}

variable "alarm_topics" {
  description = "Topics (SNS) that alarms are sent to."
  type        = list(string)
  default     = []
  nullable    = false
}

variable "cidr" {
  description = "The address range of the own network, a /16."
  type        = string
  default     = "10.71.0.0/16"
  nullable    = false
  validation {
    condition     = can(cidrhost(var.cidr, 0)) && endswith(var.cidr, "/16")
    error_message = "cidr is an address range that ends in /16."
  }
}
