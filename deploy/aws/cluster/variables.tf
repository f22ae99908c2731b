# The module's inputs. docs/operating/aws.md explains the design choices that are not configurable.

variable "package" {
  description = "Path of the Debian package, castle_VERSION_ARCHITECTURE.deb."
  type        = string
  validation {
    condition     = can(regex("_(amd64|arm64)\\.deb$", var.package))
    error_message = "package must be a path that ends in _amd64.deb or _arm64.deb."
  }
}

variable "name" {
  description = "The name of the exchange. Its secrets are stored under /NAME/ in Parameter Store (see ../secrets)."
  type        = string
  default     = "castle"
  nullable    = false
  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{1,19}$", var.name))
    error_message = "name must have 2 to 20 lowercase letters, digits or hyphens, and start with a letter."
  }
}

variable "domain" {
  description = <<-EOT
    The public domain: NAME serves the web page and api.NAME serves API clients. ZONE_ID is a public Route 53 hosted zone.
    If null, the load balancer is internal and serves plain HTTP on port 80, and password logins are disabled.
  EOT
  type        = object({ zone_id = string, name = string })
  default     = null
  validation {
    condition     = var.domain == null || can(regex("^[A-Z0-9]+$", var.domain.zone_id))
    error_message = "domain.zone_id must be a hosted zone id, such as Z0123456789ABCDEFGHIJ."
  }
  validation {
    condition     = var.domain == null || can(regex("^[a-z0-9-]+(\\.[a-z0-9-]+)+$", var.domain.name))
    error_message = "domain.name must be a lowercase domain name without a scheme, such as castle.example."
  }
}

variable "cdn" {
  description = "Whether to put CloudFront and a firewall (WAF) in front of the web page. API clients still use api.NAME."
  type        = bool
  default     = false
  nullable    = false
  validation {
    condition     = !var.cdn || var.domain != null
    error_message = "cdn = true needs a domain."
  }
}

variable "fix" {
  description = "Whether to offer FIX at api.NAME: order entry on port 9000, and market data on port 9001."
  type        = bool
  default     = false
  nullable    = false
  validation {
    condition     = !var.fix || var.domain != null
    error_message = "fix = true needs a domain, because FIX requires TLS."
  }
}

variable "reserves" {
  description = "Whether every node and read replica serves the proof of liabilities that is stored in the files bucket."
  type        = bool
  default     = false
  nullable    = false
}

variable "nodes" {
  description = <<-EOT
    The nodes, as id = zone letter. Ids count up and are never reused. Null: nodes 1 to 3 in the zones a, b and c, or
    in the first zones if one of those is not listed.
  EOT
  type        = map(string)
  default     = null
  validation {
    condition     = alltrue([for id in keys(coalesce(var.nodes, {})) : can(regex("^([1-9]|[1-9][0-9]|1[0-9][0-9]|200)$", id))])
    error_message = "Each node id must be a number from 1 to 200."
  }
  validation {
    condition     = alltrue([for zone in values(coalesce(var.nodes, {})) : contains(var.zones, zone)])
    error_message = "Each node's zone letter must be listed in zones (${join(", ", var.zones)})."
  }
}

variable "founders" {
  description = "The ids of the initial members. Never change them after the first apply."
  type        = set(string)
  default     = ["1", "2", "3"]
  nullable    = false
}

variable "zones" {
  description = "The letters of the availability zones, such as a, c and d in ap-northeast-1. Set nodes before you add one."
  type        = list(string)
  default     = ["a", "b", "c"]
  nullable    = false
  validation {
    condition     = length(var.zones) >= 2 && alltrue([for zone in var.zones : can(regex("^[a-z]$", zone))])
    error_message = "zones must list at least two letters, such as [\"a\", \"b\", \"c\"]."
  }
}

variable "readers" {
  description = <<-EOT
    The minimum and maximum number of autoscaled read replicas, such as { min = 1, max = 8 }. Null disables them.
  EOT
  type        = object({ min = number, max = number })
  default     = null
  validation {
    condition     = var.readers == null || try(1 <= var.readers.min && var.readers.min <= var.readers.max && var.readers.max <= 60, false)
    error_message = "readers must satisfy 1 <= min <= max <= 60. Autoscaling needs at least one running replica to measure the load."
  }
}

variable "instance_type" {
  description = "The EC2 instance type. Its CPU architecture determines the image and the package."
  type        = string
  default     = "c6a.large"
  nullable    = false
}

variable "ami_id" {
  description = "A custom image based on Debian 12. Null selects the latest official Debian 12 image."
  type        = string
  default     = null
}

variable "volume" {
  description = "The size, IOPS and throughput of each node's data volume. The volume can be enlarged while the node runs."
  type        = object({ gib = number, iops = optional(number, 3000), mibs = optional(number, 125) })
  default     = { gib = 500 }
  nullable    = false
  validation {
    condition     = var.volume.gib >= 10 && var.volume.iops >= 3000 && var.volume.mibs >= 125
    error_message = "volume must have at least 10 GiB, 3000 IOPS and a throughput of 125 MiB/s."
  }
}

variable "mail" {
  description = <<-EOT
    The SMTP server (such as smtps://email-smtp.eu-central-1.amazonaws.com:465), sender address and user name.
    Store the password as the SecureString parameter /NAME/mail before the nodes first start.
  EOT
  type        = object({ url = string, from = string, user = string })
  default     = null
  validation {
    condition     = var.mail == null || var.domain != null
    error_message = "mail needs a domain, because emails contain links to the web page."
  }
}

variable "settings" {
  description = <<-EOT
    Additional /etc/castle/castle.conf settings for new instances, such as { web-name = "My venue" }. If a value is
    /etc/castle/secrets/KEY, the instance fills that file from the SecureString parameter /NAME/KEY.
  EOT
  type        = map(string)
  default     = {}
  nullable    = false
  validation {
    condition     = alltrue([for value in values(var.settings) : !can(regex("['\n]", value))])
    error_message = "Each setting must be a single line without single quotes."
  }
  validation {
    condition     = alltrue([for value in values(var.settings) : !startswith(value, "/etc/castle/secrets/") || can(regex("^/etc/castle/secrets/\\w[\\w.-]*$", value))])
    error_message = "A file name in /etc/castle/secrets may contain only letters, digits, '.', '_' and '-'."
  }
}

variable "genesis" {
  description = "The path of the genesis file, which defines the initial assets and symbols. Null uses the output of `exctl genesis`, named NAME."
  type        = string
  default     = null
}

variable "branding" {
  description = "The path of a branding directory (docs/operating/branding.md). A node shows a change after its next restart."
  type        = string
  default     = null
  validation {
    condition     = var.branding == null || try(length(fileset(var.branding, "[^.]*")) > 0, false)
    error_message = "branding must be the path of a directory that has files."
  }
}

variable "clients" {
  description = "The IPv4 ranges that may reach the exchange, through the load balancer or the CDN."
  type        = list(string)
  default     = ["0.0.0.0/0"]
  nullable    = false
  validation {
    condition     = alltrue([for range in var.clients : can(cidrnetmask(range))])
    error_message = "clients must list IPv4 ranges, such as 192.0.2.0/24. The exchange's domains have no IPv6 address."
  }
}

variable "scrapers" {
  description = "The security groups that may read the metrics, by name, such as { prometheus = \"sg-0123\" }."
  type        = map(string)
  default     = {}
  nullable    = false
}

variable "backup_days" {
  description = "The backup retention in days. During this period, even the account owner cannot delete a backup."
  type        = number
  default     = 30
  nullable    = false
  validation {
    condition     = var.backup_days >= 1 && floor(var.backup_days) == var.backup_days
    error_message = "backup_days must be a positive whole number."
  }
}

variable "snapshot_days" {
  description = <<-EOT
    The interval between snapshots in days. A longer one costs less and makes a restore slower, but loses no more orders.
    Each day beyond the first extends the lock of new backups by a day, which cannot be undone for those backups.
  EOT
  type        = number
  default     = 1
  nullable    = false
  validation {
    condition     = contains(range(1, 31), var.snapshot_days)
    error_message = "snapshot_days must be a whole number from 1 to 30."
  }
  validation {
    condition     = var.snapshot_days <= var.backup_days
    error_message = "snapshot_days (${var.snapshot_days}) exceeds backup_days (${var.backup_days}). Lower the former or raise the latter."
  }
}

variable "restore_from" {
  description = "The name of a backup bucket that the nodes may read. Set it only during a restore."
  type        = string
  default     = null
  validation {
    condition     = var.restore_from == null || can(regex("^[a-z0-9][a-z0-9.-]{2,62}$", var.restore_from))
    error_message = "restore_from must be the name of a bucket, without s3://."
  }
}

variable "history_days" {
  description = <<-EOT
    The age in days at which closed orders and trades move to an S3 bucket, where they remain queryable.
    0 disables archiving and creates no bucket. Once archiving is enabled, the value cannot be reset to 0.
  EOT
  type        = number
  default     = 7
  nullable    = false
  validation {
    condition     = var.history_days >= 0 && var.history_days <= 3650 && floor(var.history_days) == var.history_days
    error_message = "history_days must be a whole number from 0 to 3650."
  }
}

variable "history_tiering" {
  description = "Whether archived history moves to S3 Intelligent-Tiering. Objects that have moved stay there."
  type        = bool
  default     = false
  nullable    = false
}

variable "alarm_topics" {
  description = "The SNS topics that receive alarms."
  type        = list(string)
  default     = []
  nullable    = false
}

variable "cidr" {
  description = "The /16 address range of the VPC."
  type        = string
  default     = "10.71.0.0/16"
  nullable    = false
  validation {
    condition     = can(cidrhost(var.cidr, 0)) && endswith(var.cidr, "/16")
    error_message = "cidr must be an address range that ends in /16."
  }
}
