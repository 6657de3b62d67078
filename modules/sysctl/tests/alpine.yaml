node: {family: alpine, release: 3}
config:
  parameters: {vm.swappiness: 10}
resources:
  - sysctl vm.swappiness: {value: "10"}
