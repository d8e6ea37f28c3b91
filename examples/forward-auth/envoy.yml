# Envoy asks Kith about each request (ext_authz over HTTP). The tests do not run this file. TLS is left out.
static_resources:
  listeners:
    - address: { socket_address: { address: 0.0.0.0, port_value: 10000 } }
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: app
                use_remote_address: true
                route_config:
                  virtual_hosts:
                    - name: app
                      domains: [app.example.test]
                      routes:
                        # The callback, and the login form of a local connector.
                        - match:
                            safe_regex: { regex: '/(oauth2/(start|sign_out|userinfo|callback)|\.kith/login)' }
                          route: { cluster: kith }
                          typed_per_filter_config:
                            envoy.filters.http.ext_authz:
                              "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthzPerRoute
                              disabled: true
                        - match: { prefix: / }
                          route: { cluster: app }
                http_filters:
                  - name: envoy.filters.http.ext_authz
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
                      failure_mode_allow: false
                      allowed_headers:
                        patterns: [{ safe_regex: { regex: ".*" } }]
                      http_service:
                        server_uri: { uri: "http://127.0.0.1:9080", cluster: kith, timeout: 10s }
                        path_prefix: /.kith/ext-authz
                        authorization_response:
                          allowed_upstream_headers:
                            patterns: [{ exact: x-user }, { exact: x-email }]
                          allowed_client_headers_on_success:
                            patterns: [{ exact: set-cookie }]
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
  clusters:
    - name: kith
      load_assignment:
        cluster_name: kith
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: 9080 } } }
    - name: app
      load_assignment:
        cluster_name: app
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: 8080 } } }
