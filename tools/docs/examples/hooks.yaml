compatibility: "0.4"
hooks: {maxMemoryMiB: 32}
