# Google Cloud external Application Load Balancer, for Terraform: the backend service only. The URL map, proxy and
# forwarding rule before it are as for any other backend service. The rule's address comes last in X-Forwarded-For, so
# add it to http.trustedProxies, along with 130.211.0.0/22 and 35.191.0.0/16.
variable "instance_group" { type = string } # of the nodes, with a named port "kith" = 9080

resource "google_compute_health_check" "status" {
  name                = "kith-status"
  check_interval_sec  = 1
  timeout_sec         = 1
  healthy_threshold   = 1
  unhealthy_threshold = 2
  http_health_check {
    port         = 9080
    request_path = "/status"
  }
}

resource "google_compute_backend_service" "kith" {
  name                            = "kith"
  load_balancing_scheme           = "EXTERNAL_MANAGED"
  protocol                        = "HTTP"
  port_name                       = "kith"
  timeout_sec                     = 3600 # also the maximum lifetime of a WebSocket
  connection_draining_timeout_sec = 30
  health_checks                   = [google_compute_health_check.status.id]
  locality_lb_policy              = "ROUND_ROBIN"
  #affinity session_affinity        = "GENERATED_COOKIE"
  #affinity affinity_cookie_ttl_sec = 0
  backend {
    group           = var.instance_group
    balancing_mode  = "UTILIZATION"
    capacity_scaler = 1.0
  }
}
