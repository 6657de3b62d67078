# Containers, a folder for Docker's data, a volume and an export that were made by hand.
before: |
  mkdir /root/image && cd /root/image && cp /usr/bin/busybox .
  ldd busybox | grep -o '/[^ ]*' | xargs cp --parents -L -t .
  mkdir www && echo image >www/index.html && tar cf ../image.tar .
  mkdir -p /etc/docker /srv/share && echo '{"data-root": "/srv/docker"}' >/etc/docker/daemon.json && systemctl start docker
  docker import ../image.tar localhost/busybox && podman import -c 'VOLUME /data' ../image.tar localhost/db
  docker run -d --name shop --restart always --stop-timeout 1 -e A=by-hand -v /tmp:/tmp -v /cache localhost/busybox /busybox httpd -f -h /www
  podman run -d --name db --network none --stop-timeout 1 localhost/db /busybox httpd -f
  podman exec db /busybox sh -c 'echo kept >/data/a'
  echo '/srv/share/ 10.20.0.0/24(rw,no_root_squash)' >>/etc/exports
  pvcreate -y --setphysicalvolumesize 1G /dev/disk/by-id/virtio-disk-b && vgcreate vg0 /dev/disk/by-id/virtio-disk-b
whole: is kept cat /var/lib/containers/storage/volumes/*/_data/a
steps:
  - data: "{modules: [docker], docker: {source: distribution, compose: no, daemon: {debug: yes}}}"
    fails: [containers and volumes in /srv/docker, so suil does not change]
    holds: is shop docker ps --format '{{.Names}}'
  - data: |
      modules: [sysctl, containers]
      sysctl: {parameters: {net.ipv4.ip_forward: 0}}
      containers: {items: [{name: ssh, image: localhost/db, pull: never}, {name: db, image: localhost/db, pull: never}]}
    fails:
      - 0 would cut off the containers behind docker0
      - its service would take the place of /usr/lib/systemd/system/ssh.service
      - without the data that the present one has in /data
    holds: is 1 sysctl -n net.ipv4.ip_forward; is kept podman exec db /busybox cat /data/a
  - data: |
      modules: [docker, containers]
      docker: {source: distribution, compose: no}
      containers: {engine: docker, items: [{name: shop, image: localhost/busybox, pull: never, command: [/nothing]}]}
    fails: [without the data that the present one has in /cache, data/roles/]
    holds: is shop docker ps --format '{{.Names}}'
  - data: |
      modules: [docker, containers]
      docker: {source: distribution, compose: no}
      containers: {engine: docker, items: [{name: shop, image: localhost/busybox, pull: never, volumes: ["cache:/cache"], command: [/nothing]}]}
    fails: [sets data-root to /srv/docker, keep it as shop-before-suil, shop.service is new]
    holds: |
      is shop docker ps -a --format '{{.Names}}'
      is 'true always [A=by-hand]' docker inspect -f '{{.State.Running}} {{.HostConfig.RestartPolicy.Name}} {{.Config.Env}}' shop
  - data: "{modules: [docker], docker: {source: distribution, compose: no}}"
    prune: true
    holds: is shop docker ps --format '{{.Names}}'
  # A run was killed after it had written the quadlet.
  - run: |
      podman run -d --name mail --network none --stop-timeout 1 -v /tmp:/data -e A=by-hand localhost/db /busybox httpd -f
      mkdir -p /etc/containers/systemd
      printf '# Written by suil for the container mail.\n[Container]\nImage=localhost/db\n' >/etc/containers/systemd/mail.container
    data: |
      modules: [containers]
      containers: {items: [{name: mail, image: localhost/db, pull: never, networks: [none], volumes: ["/tmp:/data"], command: [/busybox, httpd, -f]}]}
    holds: |
      has A=by-hand podman inspect -f '{{.Config.Env}}' mail-before-suil
      is mail podman ps --filter name=mail --format '{{.Names}}'
  - data: |
      modules: [containers]
      containers: {items: [{name: cache, image: localhost/db, pull: never, networks: [none], command: [/busybox, httpd, -f]}]}
    holds: |
      podman exec cache /busybox touch /data/kept; systemctl restart cache
      is kept podman exec cache /busybox ls /data
  - data: |
      modules: [storage]
      storage:
        volumes: [{name: data, group: vg0, size: 100%FREE}]
        exports: [{path: /srv/share, to: [10.20.0.0/24], options: ro}, {path: /srv/none, to: [10.20.0.1]}]
    fails: ["has the options (rw,no_root_squash) for 10.20.0.0/24, because of /etc/exports:", "`/srv/none` does not exist", its group uses only a part of /dev/vdb]
    holds: has no_root_squash exportfs -s
  - run: sed -i /share/d /etc/exports; exportfs -r || true; pvresize /dev/vdb
    data: |
      modules: [storage]
      storage:
        volumes: [{name: data, group: vg0, size: 100%FREE}]
        exports: [{path: /srv/share, to: [10.20.0.0/24], options: ro}]
    holds: has ,ro, exportfs -s; has 2.00g lvs vg0
