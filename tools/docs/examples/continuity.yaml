compatibility: "0.5"
connectors:
  - name: corp
    type: oidc
    oidcWellKnownURL: https://idp.example.com/.well-known/openid-configuration
    oauthClientID: kith
    oauthClientSecret: <corp.secret>
    oauthLoginRedirect: {urls: [https://id.example.com/oidc/callback]}
    healthCheck: {enabled: true}
  - {name: spare, type: local, enabled: true, users: [{username: ann, passwordHash: <demo.ann>}]}
  - {name: staff, type: continuity, failover: {idps: [corp, spare]}}
