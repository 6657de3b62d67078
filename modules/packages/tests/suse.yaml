node: {family: suse, release: 15, edition: 3}
config:
  install: [vim, dnsutils, netcat]
resources:
  - package vim
  - package bind-utils
  - package netcat-openbsd
