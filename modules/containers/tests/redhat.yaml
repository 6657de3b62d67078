about: containers of one network, a private registry and updates
node: {family: redhat, release: 9}
config:
  items:
    - {name: shop, image: registry.example.com/shop:2, networks: [shop], volumes: ["/srv/shop:/data", "/etc/hosts:/hosts:ro"]}
    - {name: cache, image: docker.io/valkey/valkey:8, networks: [shop], pull: never}
    - {name: old, absent: yes}
  networks: [shop, shop]
  registries:
    - {address: registry.example.com, user: reader, password: p4ss}
    - {address: "lab.example.com:5000", insecure: yes}
  update: yes
facts:
  - package podman
  - service podman-auto-update.timer: {enabled: no, running: no}
resources:
  - container old: {ensure: absent}
  - file /etc/containers/registry-logins: {mode: "0600", content: "registry.example.com reader p4ss\n"}
  - package podman
  - file /etc/containers/registries.conf.d/suil.conf:
      content: |
        # Written by suil.
        [[registry]]
        location = "lab.example.com:5000"
        insecure = true
  - command create the network shop
  - command create /srv/shop
  - selinux_label /srv/shop: {type: container_file_t}
  - container shop: {labels: {io.containers.autoupdate: registry}}
  - container cache: {pull: never}
  - service podman-auto-update.timer
