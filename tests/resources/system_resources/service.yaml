a service is enabled and started:
  facts: {service nginx.service: {load: loaded, active: inactive, sub: dead, enabled: disabled, need_reload: "no"}}
  resources: [{kind: service, name: nginx, running: true, enabled: true}]
  plan: |
    Change: enable and start nginx
      enabled: no -> yes
      running: no -> yes
      $ service_change nginx.service enable start
a service as it should be is left alone:
  facts: {service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled, need_reload: "no"}}
  resources: [{kind: service, name: nginx, running: true, enabled: true}]
  plan: ""
a failed service is started, and one that starts again and again is not running:
  facts:
    service a.service: {load: loaded, active: failed, sub: failed, enabled: enabled}
    service b.service: {load: loaded, active: activating, sub: auto-restart, enabled: enabled}
  resources: [{kind: service, name: a, running: true}, {kind: service, name: b, running: true}]
  plan: |
    Change: start a
      running: failed -> yes
      $ service_change a.service start
    Change: start b
      running: no -> yes
      $ service_change b.service start
a oneshot service that has done its work is not started again:
  facts:
    service a.service: {type: oneshot, remains: "no", load: loaded, active: inactive, sub: dead, enabled: enabled, changed_at: "Mon 2026-11-30 05:15:14 UTC"}
    service b.service: {type: oneshot, remains: "no", load: loaded, active: inactive, sub: dead, enabled: static}
  resources: [{kind: service, name: a, running: true}, {kind: service, name: b, running: true}]
  plan: ""
a oneshot service that has not run, has failed or should remain is started:
  facts:
    service a.service: {type: oneshot, remains: "no", load: loaded, active: inactive, sub: dead, enabled: enabled}
    service b.service: {type: oneshot, remains: "no", load: loaded, active: failed, sub: failed, enabled: static}
    service c.service: {type: oneshot, remains: "yes", load: loaded, active: inactive, sub: dead, enabled: static, changed_at: "Mon 2026-11-30 05:15:14 UTC"}
  resources: [{kind: service, name: a, running: true}, {kind: service, name: b, running: true}, {kind: service, name: c, running: true}]
  plan: |
    Change: start a
      running: no -> yes
      $ service_change a.service start
    Change: start b
      running: failed -> yes
      $ service_change b.service start
    Change: start c
      running: no -> yes
      $ service_change c.service start
a static unit cannot be enabled and needs not be:
  facts: {service dbus.service: {load: loaded, active: active, sub: running, enabled: static}}
  resources: [{kind: service, name: dbus, enabled: true, running: true}]
  plan: ""
a service is stopped, disabled and masked:
  facts: {service cups.socket: {load: loaded, active: active, sub: listening, enabled: enabled}}
  resources: [{kind: service, name: cups.socket, running: false, enabled: false, masked: true}]
  plan: |
    Change: disable, stop and mask cups.socket
      enabled: yes -> no
      running: yes -> no
      masked: no -> yes
      $ service_change cups.socket disable stop mask
a masked service is not started behind the back of who masked it:
  facts: {service nginx.service: {load: masked, active: inactive, enabled: masked}}
  resources: [{kind: service, name: nginx, running: true}]
  problem: |
    service `nginx`: it is masked on the node, so it cannot start
      help: set `masked = False` if it should run
a masked service is unmasked where that is said:
  facts: {service nginx.service: {load: masked, active: inactive, enabled: masked}}
  resources: [{kind: service, name: nginx, running: true, enabled: true, masked: false}]
  plan: |
    Change: unmask, enable and start nginx
      masked: yes -> no
      enabled: masked -> yes
      running: no -> yes
      $ service_change nginx.service unmask enable start
a unit that nothing brings is a problem:
  resources: [{kind: service, name: nignx, running: true}]
  problem: |
    service `nignx`: the unit does not exist on the node
      help: declare the package or the unit that provides it before the service
nothing is wanted of a unit that is not there:
  resources: [{kind: service, name: telnetd, running: false, enabled: false}]
  plan: ""
a package of the same plan brings the unit, and what it starts is started anew on the new files:
  facts: {package nginx: {tool: apt, lines: ""}}
  resources:
    - {kind: service, name: nginx, running: true, enabled: true, restart_on: ["file /etc/nginx.conf"]}
    - {kind: package, name: nginx}
    - {kind: file, name: /etc/nginx.conf, content: "x\n", needs: ["package nginx"]}
  plan: |
    Create: install nginx
      nginx: - -> installed
      $ package_change apt install - nginx
    Create: write /etc/nginx.conf
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + x
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/nginx.conf root root 0644
      > 2 bytes to /etc/nginx.conf
    Create: enable and start nginx (known only after the package is installed)
      enabled: no -> yes
      running: no -> yes
      $ service_change nginx.service enable start-anew
a unit file on disk that systemd has not read is read:
  facts: {service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled, need_reload: "yes"}}
  resources: [{kind: service, name: nginx, running: true}]
  plan: |
    Run: reload systemd's unit files for nginx
      $ service_change nginx.service reload-units
a drop-in of this plan is read before the restart:
  facts: {service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled, need_reload: "no"}}
  resources:
    - {kind: unit, name: nginx.service.d/limits.conf, content: "[Service]\nLimitNOFILE=1\n"}
    - {kind: file, name: /etc/systemd/system/nginx.service.d/x.conf, content: "y\n"}
    - {kind: service, name: nginx, running: true}
  plan: |
    Create: write /etc/systemd/system/nginx.service.d/limits.conf
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + [Service]
      + LimitNOFILE=1
      $ mkdir -p -- /etc/systemd/system/nginx.service.d
      $ cp -- "$1" /etc/systemd/system/nginx.service.d/limits.conf.suil-new
      $ set -- /etc/systemd/system/nginx.service.d/limits.conf.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/nginx.service.d/limits.conf root root 0644
      $ reload_units
      > 24 bytes to the private folder
    Create: write /etc/systemd/system/nginx.service.d/x.conf
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + y
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/nginx.service.d/x.conf root root 0644
      > 2 bytes to /etc/systemd/system/nginx.service.d/x.conf
    Run: reload systemd's unit files for nginx
      $ service_change nginx.service reload-units
the restart of sshd guards the access:
  facts: {service ssh.service: {load: loaded, active: active, sub: running, enabled: enabled}}
  resources: [{kind: service, name: ssh, running: true, restart_on: ["file /etc/ssh/sshd_config"]}]
  fire: |
    on file /etc/ssh/sshd_config: Run: restart ssh (guards access)
      $ service_change ssh.service restart
a running service is restarted or reloaded:
  facts: {service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled}}
  resources: [{kind: service, name: nginx, running: true, restart_on: ["file /a"], reload_on: ["file /b"]}]
  fire: |
    on file /a: Run: restart nginx
      $ service_change nginx.service restart
    on file /b: Run: reload nginx
      $ service_change nginx.service reload
a service whose running is nobody's wish is restarted only where it runs:
  facts:
    service a.service: {load: loaded, active: active, sub: running, enabled: enabled}
    service b.service: {load: loaded, active: inactive, sub: dead, enabled: enabled}
  resources:
    - {kind: service, name: a, restart_on: ["file /a"], reload_on: ["file /b"]}
    - {kind: service, name: b, restart_on: ["file /a"], reload_on: ["file /b"]}
  fire: |
    on file /a: Run: restart a
      $ service_change a.service try-restart
    on file /b: Run: reload a
      $ service_change a.service try-reload
    on file /a: nothing
    on file /b: nothing
a start implies the restart:
  facts: {service nginx.service: {load: loaded, active: inactive, sub: dead, enabled: enabled}}
  resources: [{kind: service, name: nginx, running: true, restart_on: ["file /a"]}]
  fire: |
    on file /a: nothing
a stop implies that nothing is restarted:
  facts: {service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled}}
  resources: [{kind: service, name: nginx, running: false, restart_on: ["file /a"]}]
  fire: |
    on file /a: nothing
a restart is owed where the process is older than the file:
  facts:
    service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled, started_at: "Mon 2026-11-30 05:15:14.920374 UTC", changed_at: "Mon 2026-11-30 05:15:14.920374 UTC"}
    mtime /a: {state: present, at: "2026-11-30 05:15:14.900000000 +0000"}
    mtime /b: {state: present, at: "2026-11-30 05:15:14.930000000 +0000"}
  resources: [{kind: service, name: nginx, running: true, restart_on: ["file /a", "line /b: x"]}]
  owed: |
    restart: nginx has run since before /b was written
a reload is owed where the last one is older than the file:
  facts:
    service nginx.service: {load: loaded, active: active, sub: running, enabled: enabled, started_at: "Mon 2026-11-30 05:15:14 UTC", changed_at: "Mon 2026-11-30 05:20:14 UTC"}
    mtime /a: {state: present, at: "2026-11-30 05:19:00.9 +0000"}
    mtime /b: {state: present, at: "2026-11-30 05:20:15.0 +0000"}
  resources: [{kind: service, name: nginx, running: true, reload_on: ["file /a", "file /b"]}]
  owed: |
    reload: nginx was last loaded before /b was written
nothing is owed in the same second, by a stopped service or for a file that is gone:
  facts:
    service a.service: {load: loaded, active: active, sub: running, started_at: "Mon 2026-11-30 05:15:14 UTC"}
    service b.service: {load: loaded, active: inactive, sub: dead, started_at: "Mon 2026-11-30 05:15:14 UTC"}
    mtime /a: {state: present, at: "2026-11-30 05:15:14.9 +0000"}
    mtime /b: {state: present, at: "2026-11-30 05:15:20.9 +0000"}
  resources:
    - {kind: service, name: a, running: true, restart_on: ["file /a", "file /gone"]}
    - {kind: service, name: b, restart_on: ["file /b"]}
  owed: ""
services without systemd are unknown:
  facts: {service nginx.service: "needs systemctl: only systemd is known"}
  resources: [{kind: service, name: nginx, running: true}]
  problem: |
    service `nginx`: its state is unknown
      note: the node reported: needs systemctl: only systemd is known
a new unit is written and read by systemd, then its service starts:
  resources:
    - {kind: unit, name: app.service, content: "[Service]\nExecStart=/bin/app\n"}
    - {kind: service, name: app, running: true, enabled: true, restart_on: ["unit app.service"]}
  plan: |
    Create: write /etc/systemd/system/app.service
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + [Service]
      + ExecStart=/bin/app
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/app.service root root 0644
      $ load_new_unit app.service /etc/systemd/system/app.service
      > 29 bytes to /etc/systemd/system/app.service
    Change: enable and start app
      enabled: no -> yes
      running: no -> yes
      $ service_change app.service enable start-anew
a unit that goes is stopped first:
  facts:
    service app.service: {load: loaded, active: active, sub: running, enabled: enabled}
    path /etc/systemd/system/app.service: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root, sha256: x}
  resources: [{kind: unit, name: app.service, ensure: absent}]
  plan: |
    Remove: stop app.service and remove /etc/systemd/system/app.service
      ensure: a file -> absent
      running: yes -> no
      $ systemctl disable --now -- app.service 2>/dev/null || :
      $ at_path /etc/systemd/system/app.service rm -f
      $ reload_units
a unit without a suffix is refused:
  resources: [{kind: unit, name: app, content: x}]
  problem: |
    unit `app`: this unit has no suffix
      expected a name such as `app.service`
a timer is a timer, its service and both active:
  resources: [{kind: timer, name: backup, command: "pg_dump $DB | gzip >/b/$(date +%F)", on_calendar: daily, persistent: true, user: postgres}]
  plan: |
    Create: write /etc/systemd/system/backup.service
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + [Unit]
      + Description=backup
      + 
      + [Service]
      + Type=oneshot
      + User=postgres
      + ExecStart=/bin/sh -c "pg_dump $$DB | gzip >/b/$$(date +%%F)"
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/backup.service root root 0644
      $ load_new_unit backup.service /etc/systemd/system/backup.service
      > 125 bytes to /etc/systemd/system/backup.service
    Create: write /etc/systemd/system/backup.timer
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + [Unit]
      + Description=backup
      + 
      + [Timer]
      + OnCalendar=daily
      + Persistent=true
      + 
      + [Install]
      + WantedBy=timers.target
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/backup.timer root root 0644
      $ load_new_unit backup.timer /etc/systemd/system/backup.timer
      > 102 bytes to /etc/systemd/system/backup.timer
    Change: enable and start backup.timer
      enabled: no -> yes
      running: no -> yes
      $ service_change backup.timer enable start
a timer without a time is refused:
  resources: [{kind: timer, name: backup, command: "true"}]
  problem: |
    timer `backup`: it has no schedule
      expected one of `on_calendar = "daily"`, `every = "1h"` and `on_boot = "5min"`
a unit without an install section is not enabled, unless another unit starts it:
  facts:
    service exporter.service: {load: loaded, active: inactive, enabled: static, pulled_by: ""}
    service journald.service: {load: loaded, active: active, enabled: static, pulled_by: sysinit.target}
  resources: [{kind: service, name: exporter, running: true, enabled: true}, {kind: service, name: journald, running: true, enabled: true}]
  problem: |
    service `exporter`: exporter.service has no [Install] section, so nothing starts it at boot
      help: add `[Install]` and `WantedBy=multi-user.target` to the unit, or remove `enabled`
states that are near to enabled are not taken for it:
  facts:
    service a.service: {load: loaded, active: active, enabled: indirect, pulled_by: ""}
    service b.service: {load: loaded, active: active, enabled: enabled-runtime, pulled_by: multi-user.target}
    service c.service: {load: loaded, active: active, enabled: linked, pulled_by: ""}
    service d.service: {load: loaded, active: active, enabled: generated, pulled_by: multi-user.target}
    service e.service: {load: loaded, active: active, enabled: alias, pulled_by: graphical.target}
  resources:
    - {kind: service, name: a, enabled: true}
    - {kind: service, name: b, enabled: true}
    - {kind: service, name: c, enabled: true}
    - {kind: service, name: d, enabled: true}
    - {kind: service, name: e, enabled: true}
  plan: |
    Change: enable a
      enabled: indirect -> yes
      $ service_change a.service enable
    Change: enable b
      enabled: enabled-runtime -> yes
      $ service_change b.service enable
    Change: enable c
      enabled: linked -> yes
      $ service_change c.service enable
a template is a file, and its instances are services:
  facts:
    service worker@1.service: {load: not-found, active: inactive}
  resources:
    - {kind: unit, name: "worker@.service", content: "[Service]\nExecStart=/bin/sleep 1\n"}
    - {kind: unit, name: "worker@.service.d/limits.conf", content: "[Service]\nLimitNOFILE=5\n"}
    - {kind: service, name: "worker@1", running: true, enabled: true}
  plan: |
    Create: write /etc/systemd/system/worker@.service
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + [Service]
      + ExecStart=/bin/sleep 1
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/worker@.service root root 0644
      $ reload_units
      > 33 bytes to /etc/systemd/system/worker@.service
    Create: write /etc/systemd/system/worker@.service.d/limits.conf
      owner: - -> root
      group: - -> root
      mode: - -> 0644
      + [Service]
      + LimitNOFILE=5
      $ mkdir -p -- /etc/systemd/system/worker@.service.d
      $ cp -- "$1" /etc/systemd/system/worker@.service.d/limits.conf.suil-new
      $ set -- /etc/systemd/system/worker@.service.d/limits.conf.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/systemd/system/worker@.service.d/limits.conf root root 0644
      $ reload_units
      > 24 bytes to the private folder
    Create: enable and start worker@1 (known only after its unit file is written)
      enabled: no -> yes
      running: no -> yes
      $ service_change worker@1.service enable start
a service cannot be a template:
  resources: [{kind: service, name: "getty@", running: true}]
  problem: |
    service `getty@`: this is a template, which has no state of its own
      expected an instance, such as `getty@tty1`
