compatibility: "0.5"
server: {master_key: <master.psk>}
providers:
  openai: {type: openai, api_key: <openai.key>}
