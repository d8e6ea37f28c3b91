topology init
log-in ann b
forget a
rotate-mesh-key
