about: Debian's packages go in the transaction that installs Docker's
config:
  users: [deploy, deploy]
  daemon:
    log-driver: json-file
    log-opts: {max-size: 10m, max-file: "3"}
    live-restore: yes
    bip: 172.30.0.1/24
    default-address-pools: [{base: 172.31.0.0/16, size: 24}]
facts:
  - package docker.io
  - package docker-compose
  - package containerd
  - package runc
  - service docker: {enabled: yes, running: yes}
  - service containerd: {enabled: yes, running: yes}
resources:
  - repository docker
  - in_force key of the repository docker
  - directory /etc/docker
  - file /etc/docker/daemon.json:
      content: |
        {
          "log-driver": "json-file",
          "log-opts": {
            "max-size": "10m",
            "max-file": "3"
          },
          "live-restore": true,
          "bip": "172.30.0.1/24",
          "default-address-pools": [
            {
              "base": "172.31.0.0/16",
              "size": 24
            }
          ]
        }
  - package docker.io: {ensure: absent}
  - package docker-compose: {ensure: absent}
  - package docker-compose-v2: {ensure: absent}
  - package docker-doc: {ensure: absent}
  - package podman-docker: {ensure: absent}
  - package containerd: {ensure: absent}
  - package runc: {ensure: absent}
  - package docker-ce
  - package docker-ce-cli
  - package containerd.io
  - package docker-buildx-plugin
  - package docker-compose-plugin
  - unit docker.service.d/suil.conf
  - service containerd
  - service docker
  - command add deploy to the group docker
  - timer docker-prune
  - in_force folder of Docker's data
