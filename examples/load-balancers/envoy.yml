# Envoy 1.24 or later in front of three nodes.
static_resources:
  listeners:
    - name: front
      address: { socket_address: { address: 0.0.0.0, port_value: 443 } }
      filter_chains:
        - transport_socket:
            name: envoy.transport_sockets.tls
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              common_tls_context:
                alpn_protocols: [h2, http/1.1]
                tls_certificates:
                  - certificate_chain: { filename: /etc/envoy/site.pem }
                    private_key: { filename: /etc/envoy/site.key }
          filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: front
                use_remote_address: true # sets X-Forwarded-For and X-Forwarded-Proto
                upgrade_configs: [{ upgrade_type: websocket }]
                http_filters:
                  - name: envoy.filters.http.router
                    typed_config: { "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router }
                route_config:
                  virtual_hosts:
                    - name: all
                      domains: ["*"]
                      routes:
                        - match: { prefix: / }
                          route:
                            cluster: kith
                            timeout: 0s # allows long and streaming responses; idle_timeout still applies
                            idle_timeout: 60s
                            #affinity hash_policy: [{ cookie: { name: kith_node, ttl: 0s, path: / } }]
                            retry_policy: # only for requests that no node has received
                              retry_on: connect-failure,refused-stream
                              num_retries: 3
                              retry_host_predicate:
                                - name: envoy.retry_host_predicates.previous_hosts
                                  typed_config: { "@type": type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate }
                              host_selection_retry_max_attempts: 3
  clusters:
    - name: kith
      type: STATIC
      connect_timeout: 1s
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          common_http_protocol_options: { idle_timeout: 50s } # less than http.idleTimeoutSeconds
          explicit_http_config: { http_protocol_options: {} }
      lb_policy: ROUND_ROBIN
      #affinity lb_policy: RING_HASH
      health_checks:
        - http_health_check: { path: /status }
          interval: 1s
          timeout: 1s
          unhealthy_threshold: 2
          healthy_threshold: 1
      load_assignment:
        cluster_name: kith
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 10.0.0.1, port_value: 9080 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.2, port_value: 9080 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.3, port_value: 9080 } } }
