compatibility: "0.5"
connectors:
  - {name: staff, type: local, enabled: true, users: [{username: ann, passwordHash: <demo.ann>}]}
oidcProvider:
  discovery: {issuer: https://id.example.com}
apps:
  - name: wiki
    type: oidc
    clientID: wiki
    credentials: {secrets: [<wiki.secret>]}
    redirectURLs: [https://wiki.example.com/callback]
    authentication: {idps: [staff]}
