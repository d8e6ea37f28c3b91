compatibility: "0.4"
server: {master_key: <master.psk>}
storage:
  sqlite: {path: /var/lib/kith/kith.db}
