# Inputs of the root module. Null selects the default of cluster/variables.tf, which documents and validates each one.

variable "region" {
  description = "The AWS region of all nodes. The module cannot span regions."
  type        = string
}

variable "package" {
  description = "The path of the Debian package."
  type        = string
}

variable "name" {
  description = "The name of the exchange. It must match the name given to ./secrets."
  type        = string
  default     = null
}

variable "domain" {
  description = "The exchange's domain name and its hosted zone in Route 53."
  type        = object({ zone_id = string, name = string })
  default     = null
}

variable "cdn" {
  description = "Whether to put CloudFront and a firewall in front of the web page."
  type        = bool
  default     = null
}

variable "fix" {
  description = "Whether to offer FIX at api.NAME."
  type        = bool
  default     = null
}

variable "reserves" {
  description = "Whether the nodes serve a proof of liabilities."
  type        = bool
  default     = null
}

variable "nodes" {
  description = "The nodes, as id = zone letter."
  type        = map(string)
  default     = null
}

variable "founders" {
  description = "The ids of the initial members. Never change them after the first apply."
  type        = set(string)
  default     = null
}

variable "zones" {
  description = "The letters of the availability zones."
  type        = list(string)
  default     = null
}

variable "readers" {
  description = "The minimum and maximum number of autoscaled read replicas."
  type        = object({ min = number, max = number })
  default     = null
}

variable "instance_type" {
  description = "The EC2 instance type."
  type        = string
  default     = null
}

variable "ami_id" {
  description = "A custom image based on Debian 12."
  type        = string
  default     = null
}

variable "volume" {
  description = "The size, IOPS and throughput of each node's data volume."
  type        = object({ gib = number, iops = optional(number), mibs = optional(number) })
  default     = null
}

variable "mail" {
  description = "The SMTP server, sender address and user name."
  type        = object({ url = string, from = string, user = string })
  default     = null
}

variable "settings" {
  description = "Additional castle.conf settings for new instances."
  type        = map(string)
  default     = null
}

variable "genesis" {
  description = "The path of the genesis file."
  type        = string
  default     = null
}

variable "branding" {
  description = "The path of a branding directory."
  type        = string
  default     = null
}

variable "clients" {
  description = "The IPv4 ranges that may reach the exchange, through the load balancer or the CDN."
  type        = list(string)
  default     = null
}

variable "scrapers" {
  description = "The security groups that may read the metrics, by name."
  type        = map(string)
  default     = null
}

variable "backup_days" {
  description = "The backup retention in days."
  type        = number
  default     = null
}

variable "snapshot_days" {
  description = "The interval between snapshots in days."
  type        = number
  default     = null
}

variable "restore_from" {
  description = "The name of a backup bucket that the nodes may read during a restore."
  type        = string
  default     = null
}

variable "history_days" {
  description = "The age in days at which closed orders and trades move to S3."
  type        = number
  default     = null
}

variable "history_tiering" {
  description = "Whether archived history moves to S3 Intelligent-Tiering."
  type        = bool
  default     = null
}

variable "alarm_topics" {
  description = "The SNS topics that receive alarms."
  type        = list(string)
  default     = null
}

variable "cidr" {
  description = "The /16 address range of the VPC."
  type        = string
  default     = null
}
