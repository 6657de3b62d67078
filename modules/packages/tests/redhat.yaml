about: what holds for the family needs no data
node: {family: redhat, release: 8}
config:
  install: [vim, dnsutils, netcat]
resources:
  - command hold versions in dnf
  - package vim-enhanced
  - package bind-utils
  - package nmap-ncat
