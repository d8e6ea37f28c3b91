# Azure Application Gateway, for Terraform.
variable "resource_group" { type = string }
variable "location" { type = string }
variable "subnet" { type = string }
variable "public_ip" { type = string }
variable "certificate_secret" { type = string } # a Key Vault secret
variable "identity" { type = string }           # an identity that may read it
variable "nodes" { type = list(string) }        # IP addresses

resource "azurerm_application_gateway" "front" {
  name                = "kith"
  resource_group_name = var.resource_group
  location            = var.location
  sku {
    name     = "Standard_v2"
    tier     = "Standard_v2"
    capacity = 2
  }
  global {
    request_buffering_enabled  = true
    response_buffering_enabled = false # server-sent events pass as they come
  }
  identity {
    type         = "UserAssigned"
    identity_ids = [var.identity]
  }
  gateway_ip_configuration {
    name      = "gateway"
    subnet_id = var.subnet
  }
  frontend_ip_configuration {
    name                 = "public"
    public_ip_address_id = var.public_ip
  }
  frontend_port {
    name = "https"
    port = 443
  }
  ssl_certificate {
    name                = "site"
    key_vault_secret_id = var.certificate_secret
  }
  backend_address_pool {
    name         = "kith"
    ip_addresses = var.nodes
  }
  probe {
    name                = "status"
    protocol            = "Http"
    host                = "kith"
    path                = "/status"
    interval            = 5 # http.drain.delay has to be above 5 s times 2
    timeout             = 2
    unhealthy_threshold = 2
    match { status_code = ["200"] }
  }
  backend_http_settings {
    name                  = "kith"
    port                  = 9080
    protocol              = "Http"
    request_timeout       = 60
    probe_name            = "status"
    cookie_based_affinity = "Disabled"
    #affinity cookie_based_affinity = "Enabled"
    connection_draining {
      enabled           = true
      drain_timeout_sec = 30
    }
  }
  http_listener {
    name                           = "https"
    frontend_ip_configuration_name = "public"
    frontend_port_name             = "https"
    protocol                       = "Https"
    ssl_certificate_name           = "site"
  }
  request_routing_rule {
    name                       = "all"
    priority                   = 100
    rule_type                  = "Basic"
    http_listener_name         = "https"
    backend_address_pool_name  = "kith"
    backend_http_settings_name = "kith"
  }
}
