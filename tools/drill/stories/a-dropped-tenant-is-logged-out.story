topology one-node
log-partner-in a
drop-tenant
