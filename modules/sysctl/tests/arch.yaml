node: {family: arch, release: rolling}
config:
  parameters: {vm.swappiness: 10}
resources:
  - sysctl vm.swappiness: {value: "10"}
