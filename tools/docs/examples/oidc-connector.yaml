compatibility: "0.5"
connectors:
  - name: corp
    type: oidc
    oidcWellKnownURL: https://idp.example.com/.well-known/openid-configuration
    oauthClientID: kith
    oauthClientSecret: <corp.secret>
    oauthLoginRedirect: {urls: [https://id.example.com/oidc/callback]}
