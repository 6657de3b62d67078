config:
  replica_of: {address: 10.20.0.5, user: replicator, password: "one\ntwo"}
fails: has a line break
