about: in a container the host keeps the clock
node: {edition: 3}
config:
  client: none
resources: []
