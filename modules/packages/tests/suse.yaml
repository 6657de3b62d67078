node: {family: suse, release: 15}
config:
  install: [vim, dnsutils, netcat]
resources:
  - package vim
  - package bind-utils
  - package netcat-openbsd
