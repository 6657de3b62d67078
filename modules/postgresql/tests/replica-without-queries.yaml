config:
  settings: {hot_standby: "off"}
  replica_of: {address: 10.20.0.5, user: replicator, password: one}
fails: cannot check a replica without `hot_standby`
