# The load balancer. It terminates client TLS and preserves client IP addresses, which the nodes need for rate limiting.
# It connects to the nodes over TLS but does not verify their certificates.

locals {
  is_secure = var.domain != null
  port      = local.is_secure ? 443 : 80
  names     = var.domain == null ? {} : { page = var.domain.name, api = "api.${var.domain.name}" }

  # Every group that leads customers to a node or a read replica.
  target_groups = concat(
    [aws_lb_target_group.nodes.arn],
    [for group in aws_lb_target_group.page : group.arn],
    [for group in aws_lb_target_group.fix : group.arn],
  )
}

resource "aws_lb" "own" {
  name                             = var.name
  load_balancer_type               = "network"
  internal                         = !local.is_secure
  subnets                          = [for zone in var.zones : aws_subnet.zone[zone].id]
  security_groups                  = [aws_security_group.balancer.id]
  enable_cross_zone_load_balancing = true
}

# A node that is catching up, fenced, out of disk space or stopping returns 503 and receives no traffic. A replacement
# target group gets a new name, because the listener needs the old group until it has switched over.
resource "aws_lb_target_group" "nodes" {
  name                 = "${var.name}-${local.is_secure ? "tls" : "tcp"}"
  vpc_id               = aws_vpc.own.id
  port                 = 8081
  protocol             = local.is_secure ? "TLS" : "TCP"
  preserve_client_ip   = true
  deregistration_delay = 30

  health_check {
    protocol            = local.is_secure ? "HTTPS" : "HTTP"
    port                = 7081
    path                = "/health/ready"
    interval            = 5
    timeout             = 3
    healthy_threshold   = 2
    unhealthy_threshold = 2
  }

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_lb_target_group_attachment" "node" {
  for_each         = local.nodes
  target_group_arn = aws_lb_target_group.nodes.arn
  target_id        = aws_instance.node[each.key].id
}

resource "aws_lb_listener" "customers" {
  load_balancer_arn = aws_lb.own.arn
  port              = local.port
  protocol          = local.is_secure ? "TLS" : "TCP"
  certificate_arn   = local.is_secure ? aws_acm_certificate_validation.own[0].certificate_arn : null
  ssl_policy        = local.is_secure ? "ELBSecurityPolicy-TLS13-1-2-2021-06" : null

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.nodes.arn
  }
}

# ACM renews the certificate automatically while its DNS validation records exist.
resource "aws_acm_certificate" "own" {
  count                     = local.is_secure ? 1 : 0
  domain_name               = local.names.page
  subject_alternative_names = [local.names.api]
  validation_method         = "DNS"

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_route53_record" "proof" {
  for_each = local.names
  zone_id  = var.domain.zone_id
  name     = one([for proof in aws_acm_certificate.own[0].domain_validation_options : proof.resource_record_name if proof.domain_name == each.value])
  type     = one([for proof in aws_acm_certificate.own[0].domain_validation_options : proof.resource_record_type if proof.domain_name == each.value])
  records  = [one([for proof in aws_acm_certificate.own[0].domain_validation_options : proof.resource_record_value if proof.domain_name == each.value])]
  ttl      = 300
}

resource "aws_acm_certificate_validation" "own" {
  count                   = local.is_secure ? 1 : 0
  certificate_arn         = aws_acm_certificate.own[0].arn
  validation_record_fqdns = [for proof in aws_route53_record.proof : proof.fqdn]
}

resource "aws_route53_record" "name" {
  for_each = local.names
  zone_id  = var.domain.zone_id
  name     = each.value
  type     = "A"

  alias {
    name                   = each.key == "page" && var.cdn ? aws_cloudfront_distribution.page[0].domain_name : aws_lb.own.dns_name
    zone_id                = each.key == "page" && var.cdn ? aws_cloudfront_distribution.page[0].hosted_zone_id : aws_lb.own.zone_id
    evaluate_target_health = false
  }
}
