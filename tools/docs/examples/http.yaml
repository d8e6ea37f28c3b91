compatibility: "0.5"
http:
  address: 0.0.0.0:8080
  trustedProxies: [10.0.0.0/24]
