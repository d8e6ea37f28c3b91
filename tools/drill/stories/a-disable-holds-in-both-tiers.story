topology tiers
log-in ann c
disable ann a
