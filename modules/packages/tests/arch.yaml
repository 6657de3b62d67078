node: {family: arch, release: rolling}
config:
  install: [vim, dnsutils, netcat]
resources:
  - package vim
  - package bind
  - package openbsd-netcat
