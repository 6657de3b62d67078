node: {family: redhat, release: 9}
config:
  parameters: {vm.swappiness: 10}
resources:
  - sysctl vm.swappiness: {value: "10"}
