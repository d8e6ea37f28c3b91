# As oauth2-proxy is set up: /oauth2/ goes to Kith, and a refusal keeps its status and shows /oauth2/sign_in.
http:
  routers:
    login: { rule: "Host(`login.example.test`)", service: kith, tls: {} }
    oauth2: { rule: "PathPrefix(`/oauth2/`)", priority: 1000, service: kith, tls: {} }
    apps:
      rule: Host(`app.example.test`) || Host(`wiki.example.test`)
      middlewares: [sign-in, check]
      service: app
      tls: {}
  middlewares:
    sign-in:
      errors: { query: "/oauth2/sign_in?rd={url}", service: kith, status: ["401-403"] }
    check:
      forwardAuth:
        address: http://127.0.0.1:8080/oauth2/auth
        authResponseHeaders: [X-Auth-Request-User]
        trustForwardHeader: true
  services:
    app: { loadBalancer: { servers: [{ url: "http://127.0.0.1:8000" }] } }
    kith: { loadBalancer: { servers: [{ url: "http://127.0.0.1:8080" }] } }
