caches: [ { name: c, type: cluster, cluster: { name: eu } } ]
serviceExtensions: {}
appgateways: []
include: other.yaml
http: {}
connectors:
  - { name: q, type: openid }
  - { name: n }
apps:
  - { name: m, type: reverse }
