about: what Debian itself has, and Docker's packages go
node: {family: debian, release: 13}
config: {source: distribution}
facts:
  - package docker-ce
  - package containerd.io
resources:
  - repository docker
  - package docker-ce: {ensure: absent}
  - package docker-ce-cli: {ensure: absent}
  - package containerd.io: {ensure: absent}
  - package docker-buildx-plugin: {ensure: absent}
  - package docker-compose-plugin: {ensure: absent}
  - package docker.io
  - package docker-cli
  - package docker-compose
  - unit docker.service.d/suil.conf
  - service containerd
  - service docker
  - timer docker-prune
  - in_force folder of Docker's data
