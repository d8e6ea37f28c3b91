topology one-node
make-key a
await-backups a
replace-node a killed
await-backups a
