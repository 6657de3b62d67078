config: {listen: ["*"]}
fails: without a `password`
