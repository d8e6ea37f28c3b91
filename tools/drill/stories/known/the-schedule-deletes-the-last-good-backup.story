topology one-node
parts releases
make-key a
await-backups a
replace-node a killed
await-backups a
