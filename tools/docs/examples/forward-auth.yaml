compatibility: "0.5"
http: {trustedProxies: [10.0.0.10]}
connectors:
  - {name: staff, type: local, enabled: true, users: [{username: ann, passwordHash: <demo.ann>}]}
apps:
  - name: wiki
    type: forwardAuth
    routePatterns: [wiki.example.com]
    policies:
      - {location: /, authentication: {idps: [staff]}, authorization: {allowAll: true}}
