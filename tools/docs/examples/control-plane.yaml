compatibility: "0.5"
server: {master_key: <master.psk>}
storage:
  sqlite: {path: /var/lib/kith/kith.db}
