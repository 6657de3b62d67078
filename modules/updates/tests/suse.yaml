node: {family: suse, release: 15}
config: {reboot: "05:00"}
resources:
  - timer suil-updates
