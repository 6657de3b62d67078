node: {ssh_user: root}
config:
  root_login: "no"
fails: would shut suil out
