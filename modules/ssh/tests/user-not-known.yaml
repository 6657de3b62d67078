node: {ssh_user: "", edition: 3}
config:
  allow_users: [alice]
fails: could shut suil out
