about: in a container the host keeps the clock
config:
  client: none
resources: []
