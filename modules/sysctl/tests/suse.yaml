node: {family: suse, release: 15}
config:
  parameters: {vm.swappiness: 10}
resources:
  - sysctl vm.swappiness: {value: "10"}
