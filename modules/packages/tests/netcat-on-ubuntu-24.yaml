node: {id: ubuntu, release: 24, edition: 3}
config: {install: [netcat]}
resources:
  - file /etc/apt/preferences.d/suil: {ensure: absent}
  - package netcat-openbsd
