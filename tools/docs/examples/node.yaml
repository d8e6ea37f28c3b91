compatibility: "0.4"
node: {name: edge-1}
workers: 4
logger: {level: debug}
