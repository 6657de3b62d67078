node: {family: arch, release: rolling}
config: {}
resources:
  - command start of a time client
  - command removal of the earlier time servers
