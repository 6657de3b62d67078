about: without data, the node keeps its zone and its client
resources:
  - package systemd-timesyncd
  - command start of a time client
  - command removal of the earlier time servers
