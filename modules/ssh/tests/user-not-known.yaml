node: {ssh_user: ""}
config:
  allow_users: [alice]
fails: could shut suil out
