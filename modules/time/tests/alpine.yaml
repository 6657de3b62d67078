node: {family: alpine, release: 3}
config: {zone: Etc/UTC}
resources:
  - package tzdata
  - timezone Etc/UTC
  - package chrony
  - command start of a time client
  - command removal of the earlier time servers
