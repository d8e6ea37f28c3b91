compatibility: "0.5"
hooks: {maxMemoryMiB: 32}
