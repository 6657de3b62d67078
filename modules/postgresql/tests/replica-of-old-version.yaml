config:
  version: 12
  replica_of: {address: 10.20.0.5, user: replicator, password: one}
fails: expected 13 or later
