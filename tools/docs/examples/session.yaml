compatibility: "0.5"
session:
  lifetime: {maxTimeout: 8h, idleTimeout: 30m}
