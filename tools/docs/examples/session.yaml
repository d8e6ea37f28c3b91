compatibility: "0.4"
session:
  lifetime: {maxTimeout: 8h, idleTimeout: 30m}
