node: machine
before: |
  systemctl -q disable --now web 2>/dev/null || true
  rm -rf /etc/containers/systemd/web.container /etc/systemd/system/web.service /etc/containers/env && systemctl daemon-reload
  podman image exists localhost/box:2 || {
    mkdir -p /srv/box/bin /srv/box/lib64 /srv/box/lib/x86_64-linux-gnu && cp /bin/sh /bin/sleep /srv/box/bin/
    cp -L /lib/x86_64-linux-gnu/libc.so.6 /srv/box/lib/x86_64-linux-gnu/ && cp -L /lib64/ld-linux-x86-64.so.2 /srv/box/lib64/
    echo 'trap exit TERM; sleep 9999 & wait' >/srv/box/run.sh
    tar -cC /srv/box . | podman import -q -c 'CMD ["/bin/sh", "/run.sh"]' - localhost/box:1 && podman tag localhost/box:1 localhost/box:2
    podman network create other
  }
attributes: {name: web, image: "localhost/box:1"}
holds: is 'running localhost/box:1' podman inspect -f '{{.State.Status}} {{.ImageName}}' web
changes:
  image: {to: "localhost/box:2", holds: "is localhost/box:2 podman inspect -f '{{.ImageName}}' web"}
  ports: {to: ["8080:80"], holds: "has :8080 podman port web"}
  volumes: {to: ["/srv/c:/data"], holds: "has /srv/c podman inspect -f '{{.Mounts}}' web"}
  environment: {to: {ONE: a}, shown: ONE=a, holds: is a podman exec web sh -c 'echo $ONE'}
  secrets: {to: {TWO: b}, shown: web.env, holds: is b podman exec web sh -c 'echo $TWO'}
  networks: {to: [other], holds: "has other podman inspect -f '{{.NetworkSettings.Networks}}' web"}
  command: {to: [/bin/sh, /run.sh, more], holds: "has more podman inspect -f '{{.Args}}' web"}
  user: {to: "1234", holds: "is 1234 podman inspect -f '{{.Config.User}}' web"}
  memory: {to: 64m, holds: "is 67108864 podman inspect -f '{{.HostConfig.Memory}}' web"}
  labels: {to: {team: shop}, shown: team=shop, holds: "is shop podman inspect -f '{{.Config.Labels.team}}' web"}
  restart: {to: on-failure, holds: is on-failure systemctl show --value -p Restart web}
  ensure: {to: absent, holds: "! podman container exists web"}
  pull: it only says when the image is fetched
  engine: the two programs have no image in common here
texts:
  environment: {to: {A: "{text}"}, holds: is "$TEXT" podman exec web sh -c 'printf %s "$A"'}
  secrets: {to: {A: "{text}"}, holds: is "$TEXT" podman exec web sh -c 'printf %s "$A"'}
  labels: {to: {a: "{text}"}, holds: "is \"$TEXT\" podman inspect -f '{{.Config.Labels.a}}' web"}
  command: {to: [/bin/sh, /run.sh, "{text}"], holds: "is \"$TEXT\" podman inspect -f '{{index .Args 1}}' web"}
  volumes: {to: ["/srv/c/{text}:/data"], before: mkdir "/srv/c/$TEXT", holds: "is \"/srv/c/$TEXT\" podman inspect -f '{{(index .Mounts 0).Source}}' web"}
in_the_way: {path: /etc/containers/systemd/web.container}
failure: {with: {command: [/bin/nothing]}}
gone: "! podman container exists web"
