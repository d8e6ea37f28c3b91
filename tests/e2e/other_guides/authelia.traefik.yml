# As Authelia is set up: the check alone, at its path.
http:
  routers:
    login: { rule: "Host(`login.example.test`)", service: kith, tls: {} }
    apps: { rule: "Host(`app.example.test`) || Host(`wiki.example.test`)", middlewares: [check], service: app, tls: {} }
  middlewares:
    check:
      forwardAuth:
        address: http://127.0.0.1:8080/api/authz/forward-auth
        authResponseHeaders: [Remote-User]
        trustForwardHeader: true
  services:
    app: { loadBalancer: { servers: [{ url: "http://127.0.0.1:8000" }] } }
    kith: { loadBalancer: { servers: [{ url: "http://127.0.0.1:8080" }] } }
