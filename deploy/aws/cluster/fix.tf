# The FIX ports of the load balancer. As for HTTP, it presents the public certificate and connects to the nodes over TLS.

locals {
  fix_ports = var.fix ? { fix = 9000, fix-market = 9001 } : {}
}

resource "aws_lb_target_group" "fix" {
  for_each             = local.fix_ports
  name                 = "${var.name}-${each.key}"
  vpc_id               = aws_vpc.own.id
  port                 = each.value
  protocol             = "TLS"
  preserve_client_ip   = true
  deregistration_delay = 30

  health_check {
    protocol            = "HTTPS"
    port                = 7081
    path                = "/health/ready"
    interval            = 5
    timeout             = 3
    healthy_threshold   = 2
    unhealthy_threshold = 2
  }
}

resource "aws_lb_target_group_attachment" "fix" {
  for_each         = { for pair in setproduct(keys(local.fix_ports), keys(local.nodes)) : join("-", pair) => pair }
  target_group_arn = aws_lb_target_group.fix[each.value[0]].arn
  target_id        = aws_instance.node[each.value[1]].id
}

resource "aws_lb_listener" "fix" {
  for_each          = local.fix_ports
  load_balancer_arn = aws_lb.own.arn
  port              = each.value
  protocol          = "TLS"
  certificate_arn   = aws_lb_listener.customers.certificate_arn
  ssl_policy        = aws_lb_listener.customers.ssl_policy

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.fix[each.key].arn
  }
}

resource "aws_vpc_security_group_ingress_rule" "fix" {
  for_each          = { for pair in setproduct(keys(local.fix_ports), distinct(var.clients)) : join("-", pair) => pair }
  security_group_id = aws_security_group.balancer.id
  description       = each.value[0]
  cidr_ipv4         = each.value[1]
  ip_protocol       = "tcp"
  from_port         = local.fix_ports[each.value[0]]
  to_port           = local.fix_ports[each.value[0]]
}
