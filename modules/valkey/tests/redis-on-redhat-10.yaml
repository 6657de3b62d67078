node: {family: redhat, release: 10, edition: 3}
config: {server: redis}
fails: "expected `server: valkey`"
