about: with Docker, its own module installs it
config:
  engine: docker
  items: [{name: web, image: "docker.io/library/nginx:1.28", ports: ["80:80"]}]
facts:
  - package docker-ce
  - container web: {engine: docker, image: "docker.io/library/nginx:1.27", ports: ["80:80"]}
resources:
  - file /etc/containers/registry-logins: {ensure: absent}
  - container web: {engine: docker, image: "docker.io/library/nginx:1.28"}
operations:
  - fetch the image docker.io/library/nginx:1.28
  - write /etc/systemd/system/web.service
  - restart web.service
