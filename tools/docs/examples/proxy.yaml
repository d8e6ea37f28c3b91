compatibility: "0.5"
connectors:
  - {name: staff, type: local, enabled: true, users: [{username: ann, passwordHash: <demo.ann>}]}
apps:
  - name: wiki
    type: proxy
    routePatterns: [wiki.example.com]
    upstream: http://127.0.0.1:3000
    policies:
      - {location: /, authentication: {idps: [staff]}, authorization: {allowAll: true}}
