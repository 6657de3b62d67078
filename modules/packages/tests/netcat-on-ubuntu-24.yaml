node: {id: ubuntu, release: 24}
config: {install: [netcat]}
resources:
  - file /etc/apt/preferences.d/suil: {ensure: absent}
  - package netcat-openbsd
