# Security groups. Each rule is a separate resource, so that changing one rule does not replace the others.

resource "aws_security_group" "balancer" {
  name        = "${var.name}-balancer"
  description = "Customers"
  vpc_id      = aws_vpc.own.id
}

resource "aws_vpc_security_group_ingress_rule" "customers" {
  for_each          = toset(var.clients)
  security_group_id = aws_security_group.balancer.id
  description       = "Customers"
  cidr_ipv4         = each.value
  ip_protocol       = "tcp"
  from_port         = local.port
  to_port           = local.port
}

resource "aws_vpc_security_group_egress_rule" "balancer" {
  for_each                     = merge({ customers = 8081, health = 7081 }, local.fix_ports)
  security_group_id            = aws_security_group.balancer.id
  description                  = each.key
  referenced_security_group_id = aws_security_group.node.id
  ip_protocol                  = "tcp"
  from_port                    = each.value
  to_port                      = each.value
}

resource "aws_security_group" "node" {
  name        = "${var.name}-node"
  description = "Nodes"
  vpc_id      = aws_vpc.own.id
}

locals {
  # Port 7081 is the admin port. It serves metrics and health checks, and the admin API to callers with a token.
  entries = merge(
    {
      customers = { group = aws_security_group.balancer.id, port = 8081 }
      health    = { group = aws_security_group.balancer.id, port = 7081 }
      peers     = { group = aws_security_group.node.id, port = 9081 }
      operators = { group = aws_security_group.node.id, port = 7081 }
    },
    { for name, port in local.fix_ports : name => { group = aws_security_group.balancer.id, port = port } },
    { for name, group in var.scrapers : "metrics-${name}" => { group = group, port = 7081 } },
    { for group in aws_security_group.page : "page" => { group = group.id, port = 8081 } },
    { for group in aws_security_group.page : "page-health" => { group = group.id, port = 7081 } },
  )
}

resource "aws_vpc_security_group_ingress_rule" "node" {
  for_each                     = local.entries
  security_group_id            = aws_security_group.node.id
  description                  = each.key
  referenced_security_group_id = each.value.group
  ip_protocol                  = "tcp"
  from_port                    = each.value.port
  to_port                      = each.value.port
}

# Outbound traffic: other nodes, AWS services and Debian mirrors.
resource "aws_vpc_security_group_egress_rule" "node" {
  security_group_id = aws_security_group.node.id
  cidr_ipv4         = "0.0.0.0/0"
  ip_protocol       = "-1"
}
