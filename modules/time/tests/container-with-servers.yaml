about: servers that have no effect are named
node: {family: redhat, release: 9, container: true}
config: {servers: [ntp.example.com]}
resources:
  - in_force time servers in a container
