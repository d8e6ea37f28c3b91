# Kith as the forward auth service of the proxies in this folder. See docs/guides/forward-auth.md.
version: "1"
compatibility: "0.5"

http:
  address: 127.0.0.1:9080
  trustedProxies: [127.0.0.1] # only these may say which URL a request is for

connectors:
  - name: corp
    type: oidc
    oidcWellKnownURL: https://idp.example.test/.well-known/openid-configuration
    oauthClientID: kith
    oauthClientSecret: <client-secret>
    oauthLoginRedirect: { urls: ["https://app.example.test/oauth2/callback"] }

apps:
  - name: app
    type: forwardAuth
    routePatterns: [app.example.test]
    headers:
      - { name: X-User, value: "{{ corp.sub }}" }
      - { name: X-Email, value: "{{ corp.email }}" }
    policies:
      - location: /public
        authentication: { allowUnauthenticated: true }
        authorization: { allowAll: true }
      - location: /
        authentication: { idps: [corp] }
        authorization: { allowAll: true }
