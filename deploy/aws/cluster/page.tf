# With cdn = true, CloudFront and WAF serve the web page's domain. Static files are cached at the edge. Other requests
# go through a VPC origin to a second load balancer, which forwards the client's IP address.
#
# Only this load balancer's subnets are listed in trusted-proxies. It is not reachable from the internet.

locals {
  page = var.cdn ? toset(["page"]) : toset([])
  # The third-octet range 64 to 95 holds only this load balancer, whose own addresses change.
  page_range = cidrsubnet(var.cidr, 3, 2)
  # The published ids of AWS managed policies.
  cache_nothing  = "4135ea2d-6df8-44a3-9df3-4b5a84be39ad"
  cache_files    = "658327ea-f89d-4fab-a63d-7e88639e58f6"
  pass_all       = "216adef6-5c7f-47e4-b989-5492eafa07d3"
  firewall_rules = ["AWSManagedRulesAmazonIpReputationList", "AWSManagedRulesKnownBadInputsRuleSet"]
}

data "aws_ec2_managed_prefix_list" "cloudfront" {
  for_each = local.page
  name     = "com.amazonaws.global.cloudfront.origin-facing"
}

resource "aws_security_group" "page" {
  for_each    = local.page
  name        = "${var.name}-page"
  description = "CloudFront"
  vpc_id      = aws_vpc.own.id
}

resource "aws_vpc_security_group_ingress_rule" "page" {
  for_each          = local.page
  security_group_id = aws_security_group.page["page"].id
  description       = "CloudFront"
  prefix_list_id    = data.aws_ec2_managed_prefix_list.cloudfront["page"].id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
}

resource "aws_vpc_security_group_egress_rule" "page" {
  for_each                     = var.cdn ? { customers = 8081, health = 7081 } : {}
  security_group_id            = aws_security_group.page["page"].id
  description                  = each.key
  referenced_security_group_id = aws_security_group.node.id
  ip_protocol                  = "tcp"
  from_port                    = each.value
  to_port                      = each.value
}

resource "aws_subnet" "page" {
  for_each          = var.cdn ? toset(var.zones) : []
  vpc_id            = aws_vpc.own.id
  availability_zone = aws_subnet.zone[each.key].availability_zone
  cidr_block        = cidrsubnet(local.page_range, 5, local.places[each.key])
  tags              = { Name = "${var.name}-page-${each.key}" }
}

resource "aws_lb" "page" {
  for_each           = local.page
  name               = "${var.name}-page"
  load_balancer_type = "application"
  internal           = true
  subnets            = [for zone in var.zones : aws_subnet.page[zone].id]
  security_groups    = [aws_security_group.page["page"].id]
  # Longer than the 20 s between WebSocket pings. Shorter than the node's idle timeout of 75 s, or the balancer could
  # reuse a connection that the node is closing and return 502.
  idle_timeout = 60
}

resource "aws_lb_target_group" "page" {
  for_each             = local.page
  name                 = "${var.name}-page"
  vpc_id               = aws_vpc.own.id
  port                 = 8081
  protocol             = "HTTPS"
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

resource "aws_lb_target_group_attachment" "page" {
  for_each         = var.cdn ? local.nodes : {}
  target_group_arn = aws_lb_target_group.page["page"].arn
  target_id        = aws_instance.node[each.key].id
}

resource "aws_lb_listener" "page" {
  for_each          = local.page
  load_balancer_arn = aws_lb.page["page"].arn
  port              = 443
  protocol          = "HTTPS"
  certificate_arn   = aws_acm_certificate_validation.own[0].certificate_arn
  ssl_policy        = "ELBSecurityPolicy-TLS13-1-2-2021-06"

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.page["page"].arn
  }
}

# CloudFront accepts certificates from us-east-1 only. The DNS validation records already exist.
resource "aws_acm_certificate" "page" {
  for_each          = local.page
  region            = "us-east-1"
  domain_name       = local.names.page
  validation_method = "DNS"

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_acm_certificate_validation" "page" {
  for_each        = local.page
  region          = "us-east-1"
  certificate_arn = aws_acm_certificate.page["page"].arn
  depends_on      = [aws_route53_record.proof]
}

resource "aws_cloudfront_vpc_origin" "page" {
  for_each = local.page

  vpc_origin_endpoint_config {
    name                   = var.name
    arn                    = aws_lb.page["page"].arn
    http_port              = 80
    https_port             = 443
    origin_protocol_policy = "https-only"

    origin_ssl_protocols {
      items    = ["TLSv1.2"]
      quantity = 1
    }
  }
}

resource "aws_cloudfront_distribution" "page" {
  count           = var.cdn ? 1 : 0
  enabled         = true
  is_ipv6_enabled = true
  http_version    = "http2and3"
  aliases         = [local.names.page]
  web_acl_id      = aws_wafv2_web_acl.page["page"].arn
  comment         = var.name

  origin {
    origin_id   = "nodes"
    domain_name = aws_lb.page["page"].dns_name

    vpc_origin_config {
      vpc_origin_id = aws_cloudfront_vpc_origin.page["page"].id
    }
  }

  default_cache_behavior {
    target_origin_id         = "nodes"
    viewer_protocol_policy   = "redirect-to-https"
    allowed_methods          = ["GET", "HEAD", "OPTIONS", "PUT", "POST", "PATCH", "DELETE"]
    cached_methods           = ["GET", "HEAD"]
    cache_policy_id          = local.cache_nothing
    origin_request_policy_id = local.pass_all
  }

  # These files are safe to cache, because their names change with their contents.
  ordered_cache_behavior {
    path_pattern             = "/web/*"
    target_origin_id         = "nodes"
    viewer_protocol_policy   = "redirect-to-https"
    allowed_methods          = ["GET", "HEAD"]
    cached_methods           = ["GET", "HEAD"]
    compress                 = true
    cache_policy_id          = local.cache_files
    origin_request_policy_id = local.pass_all
  }

  viewer_certificate {
    acm_certificate_arn      = aws_acm_certificate_validation.page["page"].certificate_arn
    ssl_support_method       = "sni-only"
    minimum_protocol_version = "TLSv1.2_2021"
  }

  restrictions {
    geo_restriction {
      restriction_type = "none"
    }
  }
}

# WAF rejects the range /0. A public exchange keeps the set, because WAF cannot delete one that a rule still uses.
resource "aws_wafv2_ip_set" "clients" {
  for_each           = local.page
  region             = "us-east-1"
  name               = "${var.name}-clients"
  scope              = "CLOUDFRONT"
  ip_address_version = "IPV4"
  addresses          = setsubtract(var.clients, ["0.0.0.0/0"])
}

resource "aws_wafv2_web_acl" "page" {
  for_each = local.page
  region   = "us-east-1"
  name     = "${var.name}-page"
  scope    = "CLOUDFRONT"

  default_action {
    allow {}
  }

  # CloudFront forwards the API too, and bypasses the first load balancer's security group. The rule is negated, so that
  # it also blocks every IPv6 address.
  dynamic "rule" {
    for_each = contains(var.clients, "0.0.0.0/0") ? [] : ["clients"]
    content {
      name     = rule.value
      priority = 0

      action {
        block {}
      }

      statement {
        not_statement {
          statement {
            ip_set_reference_statement {
              arn = aws_wafv2_ip_set.clients["page"].arn
            }
          }
        }
      }

      visibility_config {
        cloudwatch_metrics_enabled = true
        metric_name                = rule.value
        sampled_requests_enabled   = true
      }
    }
  }

  # Blocks an IP address that floods the page. The nodes also apply their own limits per address, key and account.
  rule {
    name     = "flood"
    priority = 1

    action {
      block {}
    }

    statement {
      rate_based_statement {
        limit              = 10000
        aggregate_key_type = "IP"
      }
    }

    visibility_config {
      cloudwatch_metrics_enabled = true
      metric_name                = "flood"
      sampled_requests_enabled   = true
    }
  }

  dynamic "rule" {
    for_each = { for place, name in local.firewall_rules : name => place + 2 }
    content {
      name     = rule.key
      priority = rule.value

      override_action {
        none {}
      }

      statement {
        managed_rule_group_statement {
          vendor_name = "AWS"
          name        = rule.key
        }
      }

      visibility_config {
        cloudwatch_metrics_enabled = true
        metric_name                = rule.key
        sampled_requests_enabled   = true
      }
    }
  }

  visibility_config {
    cloudwatch_metrics_enabled = true
    metric_name                = "${var.name}-page"
    sampled_requests_enabled   = true
  }
}
