config:
  settings: {primary_conninfo: host=10.20.0.6}
  replica_of: {address: 10.20.0.5, user: replicator, password: one}
fails: expected the primary in `replica_of`
