topology one-node
make-key a
await-backups a
jump-clock a
await-backups a
