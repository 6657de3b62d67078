about: a folder has one type of SELinux, so the root of a site keeps that of nginx
node: {family: redhat, release: 9}
config:
  items: [{name: build, image: x.example/build, volumes: ["/srv/www:/out", "/srv/cache:/cache"]}]
others: {nginx: {sites: [{name: www.example.com, root: /srv/www}]}}
resources:
  - file /etc/containers/registry-logins
  - file /etc/containers/registries.conf.d/suil.conf
  - package podman
  - command create /srv/www
  - command create /srv/cache
  - selinux_label /srv/cache: {type: container_file_t}
  - container build
