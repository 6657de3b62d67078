node: {family: arch, release: rolling, edition: 3}
config: {}
resources:
  - command start of a time client
  - command removal of the earlier time servers
