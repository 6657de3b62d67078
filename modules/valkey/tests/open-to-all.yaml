node: {edition: 3}
config: {listen: ["*"]}
fails: without a `password`
