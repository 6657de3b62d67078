a container of Podman becomes a unit where Podman reads no quadlets:
  facts:
    container web: {engine: podman, tool: "yes", form: unit, files: "", state: missing, digest: "", image: "no"}
  resources:
    - kind: container
      name: web
      image: docker.io/library/nginx:1.28
      ports: ["127.0.0.1:8080:80"]
      volumes: ["data:/var/lib/data", "/srv/a b:/b"]
      environment: {GREETING: 'a "b" 5% $x', N: 1}
      secrets: {TOKEN: s3cret}
      memory: 128m
  plan: |
    Run: fetch the image docker.io/library/nginx:1.28
      $ container_fetch podman missing docker.io/library/nginx:1.28
    Create: write /etc/containers/env/web.env
      content: - -> 13 bytes, sha256 538fc00cd35f
      owner: - -> root
      group: - -> root
      mode: - -> 0600
      $ mkdir -p -- /etc/containers/env
      $ cp -- "$1" /etc/containers/env/web.env.suil-new
      $ set -- /etc/containers/env/web.env.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/containers/env/web.env root root 0600
      > 13 bytes to the private folder
    Create: write /etc/systemd/system/web.service
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + # Written by suil for the container web.
      + [Unit]
      + Description=Container web
      + Wants=network-online.target
      + After=network-online.target
      + StartLimitIntervalSec=0
      + RequiresMountsFor="/srv/a b"
      + RequiresMountsFor="/var/lib/containers/storage/volumes"
      + RequiresMountsFor=%t/containers
      + 
      + [Service]
      + Restart=always
      + RestartSec=2
      + TimeoutStartSec=300
      + TimeoutStopSec=70
      + EnvironmentFile=-/etc/containers/env/web.volumes
      + Type=notify
      + NotifyAccess=all
      + Environment=PODMAN_SYSTEMD_UNIT=%n
      + ExecStartPre=/bin/rm -f %t/%N.cid
      + ExecStart=/usr/bin/podman run \
      +     --cidfile=%t/%N.cid \
      +     --replace --rm --detach --cgroups=no-conmon --sdnotify=conmon \
      +     --name=web \
      +     --publish=127.0.0.1:8080:80 \
      +     --volume=data:/var/lib/data \
      +     "--volume=/srv/a b:/b" \
      +     "--env=GREETING=a \"b\" 5%% $$x" \
      +     --env=N=1 \
      +     --env-file=/etc/containers/env/web.env \
      +     --label=suil.digest=f88a4913456f4a70 \
      +     --memory=128m \
      +     $SUIL_VOLUMES \
      +     docker.io/library/nginx:1.28
      + ExecStop=/usr/bin/podman stop --ignore --cidfile=%t/%N.cid
      + ExecStopPost=/usr/bin/podman rm --force --ignore --cidfile=%t/%N.cid
      + 
      + [Install]
      + WantedBy=multi-user.target
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/web.service root root 0644
      $ load_new_unit web.service /etc/systemd/system/web.service
      > 1117 bytes to /etc/systemd/system/web.service
    Change: enable and start web.service
      enabled: no -> yes
      running: no -> yes
      container: missing -> as declared
      $ service_change web.service enable start-anew
a container of Podman becomes a quadlet from version 4.4 on, and the old unit goes:
  facts:
    container web: {engine: podman, tool: "yes", form: quadlet, files: unit, state: running, digest: x, image: "yes"}
    path /etc/containers/env/web.env: {type: missing}
    path /etc/systemd/system/web.service: {type: file, mode: "0644", sha256: x, content: "# Written by suil for the container web.\n"}
    service web.service: {load: loaded, active: active, sub: running, enabled: enabled}
  resources: [{kind: container, name: web, image: docker.io/library/nginx:1.28, user: nginx, networks: [shop], labels: {a: b c}, command: "nginx -g 'daemon off;'"}]
  plan: |
    Remove: stop web.service and remove /etc/systemd/system/web.service
      ensure: a file -> absent
      running: yes -> no
      $ systemctl disable --now -- web.service 2>/dev/null || :
      $ at_path /etc/systemd/system/web.service rm -f
      $ reload_units
    Create: write /etc/containers/systemd/web.container
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + # Written by suil for the container web.
      + [Unit]
      + Description=Container web
      + Wants=network-online.target
      + After=network-online.target
      + StartLimitIntervalSec=0
      + 
      + [Container]
      + Image=docker.io/library/nginx:1.28
      + ContainerName=web
      + Network=shop
      + Label="a=b c"
      + Label=suil.digest=06ccb8ff596e7f93
      + PodmanArgs=--user=nginx $SUIL_VOLUMES
      + Exec=nginx -g "daemon off;"
      + 
      + [Service]
      + Restart=always
      + RestartSec=2
      + TimeoutStartSec=300
      + TimeoutStopSec=70
      + EnvironmentFile=-/etc/containers/env/web.volumes
      + 
      + [Install]
      + WantedBy=multi-user.target
      $ mkdir -p -- /etc/containers/systemd
      $ cp -- "$1" /etc/containers/systemd/web.container.suil-new
      $ set -- /etc/containers/systemd/web.container.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/containers/systemd/web.container root root 0644
      $ reload_units
      > 512 bytes to the private folder
    Change: start web.service
      running: no -> yes
      container: started from an older declaration -> as declared
      $ service_change web.service start-anew
a container of Docker is kept while Docker restarts:
  facts:
    container web: {engine: docker, tool: "yes", form: quadlet, files: "", state: missing, digest: "", image: "no"}
    path /etc/containers/env/web.env: {type: missing}
  resources: [{kind: container, name: web, engine: docker, image: "nginx:1.28", networks: [a, b], pull: always}]
  plan: |
    Run: fetch the image nginx:1.28
      $ container_fetch docker always nginx:1.28
    Create: write /etc/systemd/system/web.service
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + # Written by suil for the container web.
      + [Unit]
      + Description=Container web
      + Wants=network-online.target docker.service
      + After=network-online.target docker.service
      + StartLimitIntervalSec=0
      + 
      + [Service]
      + Restart=always
      + RestartSec=2
      + TimeoutStartSec=300
      + TimeoutStopSec=70
      + EnvironmentFile=-/etc/containers/env/web.volumes
      + ExecStartPre=/bin/sh -c "[ \"$$(docker inspect -f '{{.State.Running}} {{index .Config.Labels \"suil.digest\"}}' web 2>/dev/null)\" = 'true 032023b1f0fe47d3' ] || { docker rm -f web >/dev/null 2>&1; docker create \"$$@\"; }" sh \
      +     --name=web \
      +     --network=a \
      +     --label=suil.digest=032023b1f0fe47d3 \
      +     $SUIL_VOLUMES \
      +     nginx:1.28
      + ExecStartPre=-/usr/bin/docker network connect b web
      + ExecStart=/usr/bin/docker start --attach web
      + ExecStop=/usr/bin/docker stop web
      + 
      + [Install]
      + WantedBy=multi-user.target
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/web.service root root 0644
      $ load_new_unit web.service /etc/systemd/system/web.service
      > 821 bytes to /etc/systemd/system/web.service
    Change: enable and start web.service
      enabled: no -> yes
      running: no -> yes
      container: missing -> as declared
      $ service_change web.service enable start-anew
      $ container_wait web
a container that another person replaced or stopped is started again:
  facts:
    container a: {engine: podman, tool: "yes", form: unit, files: unit, state: running, digest: other, image: "yes"}
    container b: {engine: podman, tool: "yes", form: unit, files: unit, state: exited, digest: "", image: "no"}
    path /etc/containers/env/a.env: {type: missing}
    path /etc/containers/env/b.env: {type: missing}
  resources: [{kind: container, name: a, image: x.example/a}, {kind: container, name: b, image: x.example/b}]
  plan: |
    Create: write /etc/systemd/system/a.service
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + # Written by suil for the container a.
      + [Unit]
      + Description=Container a
      + Wants=network-online.target
      + After=network-online.target
      + StartLimitIntervalSec=0
      + RequiresMountsFor=%t/containers
      + 
      + [Service]
      + Restart=always
      + RestartSec=2
      + TimeoutStartSec=300
      + TimeoutStopSec=70
      + EnvironmentFile=-/etc/containers/env/a.volumes
      + Type=notify
      + NotifyAccess=all
      + Environment=PODMAN_SYSTEMD_UNIT=%n
      + ExecStartPre=/bin/rm -f %t/%N.cid
      + ExecStart=/usr/bin/podman run \
      +     --cidfile=%t/%N.cid \
      +     --replace --rm --detach --cgroups=no-conmon --sdnotify=conmon \
      +     --name=a \
      +     --label=suil.digest=d5447f5648ceee6e \
      +     $SUIL_VOLUMES \
      +     x.example/a
      + ExecStop=/usr/bin/podman stop --ignore --cidfile=%t/%N.cid
      + ExecStopPost=/usr/bin/podman rm --force --ignore --cidfile=%t/%N.cid
      + 
      + [Install]
      + WantedBy=multi-user.target
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/a.service root root 0644
      $ load_new_unit a.service /etc/systemd/system/a.service
      > 790 bytes to /etc/systemd/system/a.service
    Change: enable and start a.service
      enabled: no -> yes
      running: no -> yes
      container: started from an older declaration -> as declared
      $ service_change a.service enable start-anew
    Run: fetch the image x.example/b
      $ container_fetch podman missing x.example/b
    Create: write /etc/systemd/system/b.service
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + # Written by suil for the container b.
      + [Unit]
      + Description=Container b
      + Wants=network-online.target
      + After=network-online.target
      + StartLimitIntervalSec=0
      + RequiresMountsFor=%t/containers
      + 
      + [Service]
      + Restart=always
      + RestartSec=2
      + TimeoutStartSec=300
      + TimeoutStopSec=70
      + EnvironmentFile=-/etc/containers/env/b.volumes
      + Type=notify
      + NotifyAccess=all
      + Environment=PODMAN_SYSTEMD_UNIT=%n
      + ExecStartPre=/bin/rm -f %t/%N.cid
      + ExecStart=/usr/bin/podman run \
      +     --cidfile=%t/%N.cid \
      +     --replace --rm --detach --cgroups=no-conmon --sdnotify=conmon \
      +     --name=b \
      +     --label=suil.digest=abefb22c5aa6345c \
      +     $SUIL_VOLUMES \
      +     x.example/b
      + ExecStop=/usr/bin/podman stop --ignore --cidfile=%t/%N.cid
      + ExecStopPost=/usr/bin/podman rm --force --ignore --cidfile=%t/%N.cid
      + 
      + [Install]
      + WantedBy=multi-user.target
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/b.service root root 0644
      $ load_new_unit b.service /etc/systemd/system/b.service
      > 790 bytes to /etc/systemd/system/b.service
    Change: stop the container b that suil did not start, and keep it as b-before-suil
      $ container_set_aside podman b b-before-suil
    Change: enable and start b.service
      enabled: no -> yes
      running: no -> yes
      container: exited -> as declared
      $ service_change b.service enable start-anew
without the program, no container can run:
  facts: {container web: {engine: podman, tool: "no", form: unit, files: "", state: missing}}
  resources: [{kind: container, name: web, image: x.example/a}]
  problem: |
    container `web`: podman is not installed on the node
      help: declare package("podman") before the container
an absent container takes its unit and its secrets with it:
  facts:
    container web: {engine: docker, tool: "yes", form: unit, files: unit, state: running, digest: x, image: "yes"}
    path /etc/systemd/system/web.service: {type: file, mode: "0644", sha256: x, content: x}
    path /etc/containers/env/web.env: {type: file, mode: "0600", sha256: x}
    service web.service: {load: loaded, active: active, sub: running, enabled: enabled}
  resources: [{kind: container, name: web, ensure: absent}]
  plan: |
    Remove: stop web.service and remove /etc/systemd/system/web.service
      ensure: a file -> absent
      running: yes -> no
      $ systemctl disable --now -- web.service 2>/dev/null || :
      $ at_path /etc/systemd/system/web.service rm -f
      $ reload_units
    Remove: remove /etc/containers/env/web.env
      ensure: a file -> absent
      $ at_path /etc/containers/env/web.env rm -f
    Remove: remove the container web
      container: running -> -
      $ container_remove docker web
a unit of another person stays if the container is absent:
  facts:
    container nginx: {engine: podman, tool: "no", form: unit, files: "", state: missing}
    path /etc/containers/env/nginx.env: {type: missing}
    service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled}
  resources: [{kind: container, name: nginx, ensure: absent}]
  plan: ""
a port without one of the node is refused:
  resources: [{kind: container, name: web, image: x.example/a, ports: ["80"]}]
  problem: |
    container `web`: `ports` contains `80`
      expected a port of the node and a port of the container, such as `8080:80`
a secret of several lines is refused:
  resources: [{kind: container, name: web, image: x.example/a, secrets: {KEY: "a\nb"}}]
  problem: |
    container `web`: the secret `KEY` has several lines, which the environment file cannot contain
      help: write it with file() and mount that with `volumes`
a quadlet has its own folder, and systemd knows its service:
  resources: [{kind: unit, name: data.volume, content: "[Volume]\n"}, {kind: service, name: data-volume, running: true}]
  plan: |
    Create: write /etc/containers/systemd/data.volume
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + [Volume]
      $ mkdir -p -- /etc/containers/systemd
      $ cp -- "$1" /etc/containers/systemd/data.volume.suil-new
      $ set -- /etc/containers/systemd/data.volume.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/containers/systemd/data.volume root root 0644
      $ reload_units
      > 9 bytes to the private folder
    Change: start data-volume
      running: no -> yes
      $ service_change data-volume.service start
a container is refused in place of a service of a package:
  facts:
    container cron: {engine: podman, tool: "yes", form: quadlet, files: "", state: missing, packaged_service: /usr/lib/systemd/system/cron.service}
  resources: [{kind: container, name: cron, image: localhost/a}]
  problem: |
    container `cron`: its service would take the place of /usr/lib/systemd/system/cron.service
      help: give the container another name, or stop and disable that service first
a container of another person is refused without its data:
  facts:
    container db: {engine: podman, tool: "yes", form: quadlet, files: "", state: exited, digest: "", volumes: "named /a\nffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff /b\nffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff /c d\n"}
  resources: [{kind: container, name: db, image: localhost/a, volumes: ["b:/b/"]}]
  problem: |
    container `db`: it would start without the data that the present one has in /c d
      note: that is the volume ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff, which has no name of its own
      help: copy the data with `podman cp`, and add its new folder for /c d to `volumes`
