config:
  items:
    - name: whoami
      image: docker.io/traefik/whoami:v1.10.3
      ports: ["127.0.0.1:8080:80"]
      environment: {WHOAMI_NAME: front}
      secrets: {TOKEN: s3cret-of-whoami}
      memory: 128m
resources:
  - file /etc/containers/registry-logins: {ensure: absent}
  - file /etc/containers/registries.conf.d/suil.conf: {ensure: absent}
  - package podman
  - container whoami:
      image: docker.io/traefik/whoami:v1.10.3
      ports: ["127.0.0.1:8080:80"]
      environment: {WHOAMI_NAME: front}
      memory: 128m
      restart: always
operations:
  - install podman
  - fetch the image docker.io/traefik/whoami:v1.10.3
  - write /etc/containers/env/whoami.env
  - write /etc/systemd/system/whoami.service
  - enable and start whoami.service
