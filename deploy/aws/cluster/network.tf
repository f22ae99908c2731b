# A dedicated VPC with a public subnet in each zone. Only the load balancer accepts traffic from outside.
#
# Nodes use public addresses for outbound calls only, because NAT gateways would cost more than the rest of the network.
# A node's private address is derived from its zone letter and id, and never changes: 10.71.ZONE.(10 + ID).

data "aws_region" "here" {}

data "aws_availability_zones" "here" {}

resource "aws_vpc" "own" {
  cidr_block           = var.cidr
  enable_dns_hostnames = true
  tags                 = { Name = var.name }
}

resource "aws_internet_gateway" "own" {
  vpc_id = aws_vpc.own.id
  tags   = { Name = var.name }
}

resource "aws_route_table" "own" {
  vpc_id = aws_vpc.own.id
  tags   = { Name = var.name }

  route {
    cidr_block = "0.0.0.0/0"
    gateway_id = aws_internet_gateway.own.id
  }
}

# Subnets are numbered by the zone letter's position in the alphabet, so adding a zone does not renumber the others.
resource "aws_subnet" "zone" {
  for_each          = toset(var.zones)
  vpc_id            = aws_vpc.own.id
  availability_zone = "${data.aws_region.here.region}${each.key}"
  cidr_block        = cidrsubnet(var.cidr, 8, local.places[each.key])
  tags              = { Name = "${var.name}-${each.key}" }

  lifecycle {
    precondition {
      condition     = contains(data.aws_availability_zones.here.names, "${data.aws_region.here.region}${each.key}")
      error_message = "This account has no zone ${data.aws_region.here.region}${each.key}. Set zones to letters from: ${join(", ", data.aws_availability_zones.here.names)}."
    }
  }
}

resource "aws_route_table_association" "zone" {
  for_each       = aws_subnet.zone
  subnet_id      = each.value.id
  route_table_id = aws_route_table.own.id
}

# Backups and packages use this endpoint, which is free of charge.
resource "aws_vpc_endpoint" "s3" {
  vpc_id          = aws_vpc.own.id
  service_name    = "com.amazonaws.${data.aws_region.here.region}.s3"
  route_table_ids = [aws_route_table.own.id]
  tags            = { Name = var.name }
}

locals {
  # Moving a node would replace its volume, so the order of zones matters only in a region without a, b or c.
  homes     = length(setsubtract(["a", "b", "c"], var.zones)) == 0 ? tolist(["a", "b", "c"]) : var.zones
  nodes     = var.nodes != null ? var.nodes : tomap({ for id in [1, 2, 3] : id => element(local.homes, id - 1) })
  places    = { for place, letter in split("", "abcdefghijklmnopqrstuvwxyz") : letter => place }
  addresses = { for id, zone in local.nodes : id => cidrhost(cidrsubnet(var.cidr, 8, local.places[zone]), 10 + tonumber(id)) }
}
