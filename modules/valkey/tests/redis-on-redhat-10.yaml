node: {family: redhat, release: 10}
config: {server: redis}
fails: "expected `server: valkey`"
