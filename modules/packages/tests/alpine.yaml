node: {family: alpine, release: 3}
config:
  install: [vim, dnsutils, netcat]
resources:
  - package vim
  - package bind-tools
  - package netcat-openbsd
