http:
  readTimeoutSeconds: 20s
  readHeaderTimeoutSeconds: -5
  writeTimeoutSeconds: 1.5
  idleTimeoutSeconds: 999999
session:
  lifetime: { maxTimeout: 1w, idleTimeout: "5 minutes" }
health:
  heartbeat: { interval: 1ms }
