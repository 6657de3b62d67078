node: {ssh_user: root, edition: 3}
config:
  root_login: "no"
fails: would shut suil out
