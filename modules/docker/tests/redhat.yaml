node: {family: redhat, release: 9}
config: {compose: no, prune: "Sun 04:00"}
resources:
  - repository docker
  - package docker: {ensure: absent}
  - package docker-client: {ensure: absent}
  - package docker-common: {ensure: absent}
  - package docker-engine: {ensure: absent}
  - package podman-docker: {ensure: absent}
  - package runc: {ensure: absent}
  - package docker-ce
  - package docker-ce-cli
  - package containerd.io
  - package docker-buildx-plugin
  - unit docker.service.d/suil.conf
  - service containerd
  - service docker
  - timer docker-prune
  - in_force folder of Docker's data
