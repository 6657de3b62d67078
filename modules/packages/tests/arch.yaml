node: {family: arch, release: rolling, edition: 3}
config:
  install: [vim, dnsutils, netcat]
resources:
  - package vim
  - package bind
  - package openbsd-netcat
