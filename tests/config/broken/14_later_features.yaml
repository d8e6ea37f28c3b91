caches: [ { name: c, type: cluster, cluster: { name: eu } } ]
ldapProvider: {}
samlProvider: {}
telemetry: {}
http: {}
connectors:
  - { name: s, type: saml }
  - { name: d, type: ldap, url: ldap://d.test }
  - { name: q, type: openid }
  - { name: n }
apps:
  - { name: o, type: saml, audience: x }
  - { name: m, type: mcpBridge }
