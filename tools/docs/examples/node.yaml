compatibility: "0.5"
node: {name: edge-1}
workers: 4
logger: {level: debug}
