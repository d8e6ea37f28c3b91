# AWS Application Load Balancer, for Terraform: the target group decides who gets requests.
variable "vpc" { type = string }
variable "subnets" { type = list(string) }
variable "certificate" { type = string }
variable "nodes" { type = list(string) } # IP addresses

resource "aws_lb" "front" {
  name               = "kith"
  load_balancer_type = "application"
  subnets            = var.subnets
  idle_timeout       = 50 # less than http.idleTimeoutSeconds
}

resource "aws_lb_target_group" "kith" {
  name                 = "kith"
  vpc_id               = var.vpc
  target_type          = "ip"
  port                 = 9080
  protocol             = "HTTP"
  deregistration_delay = 30
  health_check {
    path                = "/status"
    matcher             = "200"
    interval            = 5 # the minimum; http.drain.delay must be above 5 s times 2
    timeout             = 2
    healthy_threshold   = 2
    unhealthy_threshold = 2
  }
  #affinity stickiness {
  #affinity   type            = "lb_cookie"
  #affinity   cookie_duration = 86400
  #affinity }
}

resource "aws_lb_target_group_attachment" "node" {
  for_each         = toset(var.nodes)
  target_group_arn = aws_lb_target_group.kith.arn
  target_id        = each.value
}

resource "aws_lb_listener" "https" {
  load_balancer_arn = aws_lb.front.arn
  port              = 443
  protocol          = "HTTPS"
  ssl_policy        = "ELBSecurityPolicy-TLS13-1-2-2021-06"
  certificate_arn   = var.certificate
  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.kith.arn
  }
}
