about: a workspace without an edition gets the default zone
resources:
  - timezone Etc/UTC
  - package systemd-timesyncd
  - command start of a time client
  - command removal of the earlier time servers
