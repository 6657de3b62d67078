node: {family: suse, release: 15, edition: 3}
config: {reboot: "05:00"}
resources:
  - timer suil-updates
