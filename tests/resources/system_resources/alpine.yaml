a job for the cron of BusyBox is a line in the file of its user:
  family: alpine
  facts:
    path /usr/sbin/crond: {type: link, target: /bin/busybox, real: /bin/busybox, to_type: file}
    crontab_job backup: {lines: "root\t0 0 * * * true"}
    crontab_job old: {lines: "root\t0 0 * * * true"}
  resources:
    - {kind: cron, name: backup, schedule: "@daily", command: "date +%F", user: app}
    - {kind: cron, name: old, ensure: absent}
  plan: |
    Change: write the cron job backup of app
      crontab: root: 0 0 * * * true -> app: 0 0 * * * date +%F
      $ crontab_set backup app "$1"
      > 19 bytes to the private folder
    Remove: remove the cron job old
      crontab: root: 0 0 * * * true -> -
      $ crontab_set old
the cron of BusyBox has no job for every start:
  family: alpine
  facts: {path /usr/sbin/crond: {type: link, target: /bin/busybox, real: /bin/busybox, to_type: file}}
  resources: [{kind: cron, name: backup, schedule: "@reboot", command: "true"}]
  problem: |
    cron `backup`: the node has the cron of BusyBox, and it has no `@reboot`: use a script in /etc/local.d
      help: install the package `cronie` before the job, and start its service
a broken package of apk is repaired:
  family: alpine
  facts: {package nginx: {tool: apk, lines: "nginx\t1.26-r0\tx86_64\tbroken\n"}}
  resources: [{kind: package, name: nginx}]
  plan: |
    Change: repair nginx
      nginx: broken, needs repair -> installed
      $ package_change apk install repair nginx
the locale of Alpine is for login shells:
  family: alpine
  facts: {locale de_DE.UTF-8: {lang: "", file: "", have: "C.UTF-8\nde_DE.UTF-8\n"}}
  resources: [{kind: locale, name: de_DE.UTF-8}]
  plan: |
    Change: set the locale to de_DE.UTF-8
      LANG: - -> de_DE.UTF-8
      $ locale_set de_DE.UTF-8 /etc/profile.d/10-locale.sh
a service of OpenRC has the same states as a unit:
  family: alpine
  facts:
    service nginx.service: {manager: openrc, load: loaded, active: inactive, enabled: disabled, need_reload: "no"}
    service crond.service: {manager: openrc, load: loaded, active: failed, enabled: enabled, need_reload: "no"}
  resources:
    - {kind: service, name: nginx, running: true, enabled: true}
    - {kind: service, name: crond, running: true, masked: false}
  plan: |
    Change: enable and start nginx
      enabled: no -> yes
      running: no -> yes
      $ service_change nginx.service enable start
    Change: start crond
      running: failed -> yes
      $ service_change crond.service start
a service whose script this plan writes can start:
  family: alpine
  facts: {service app.service: {manager: openrc, load: not-found, active: inactive}}
  resources:
    - {kind: file, name: /etc/init.d/app, content: "#!/sbin/openrc-run\n", mode: "0755"}
    - {kind: service, name: app, running: true}
  plan: |
    Create: write /etc/init.d/app
      owner: - -> root
      group: - -> root
      mode: - -> 0755
      + #!/sbin/openrc-run
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/init.d/app root root 0755
      > 19 bytes to /etc/init.d/app
    Create: start app (known only after its unit file is written)
      running: no -> yes
      $ service_change app.service start
OpenRC cannot mask a service:
  family: alpine
  facts: {service app.service: {manager: openrc, load: loaded, active: active, enabled: enabled}}
  resources: [{kind: service, name: app, masked: true}]
  problem: |
    service `app`: it cannot be masked: the node uses OpenRC, which has no such state
      help: set `running = False` and `enabled = False` instead
OpenRC has no units and no timers:
  family: alpine
  facts:
    service app.service: {manager: openrc, load: not-found, active: inactive}
    service sweep.service: {manager: openrc, load: not-found, active: inactive}
    service sweep.timer: {manager: openrc, load: not-found, active: inactive}
  resources:
    - {kind: unit, name: app.service, content: "[Service]\n"}
    - {kind: unit, name: worker@.service, content: "[Service]\n"}
    - {kind: timer, name: sweep, command: "true", every: 1h}
  problem: |
    unit `app.service`: the node uses OpenRC, which has no units
      help: use a script in `/etc/init.d`, or leave it out on this system
    unit `worker@.service`: the node uses OpenRC, which has no units
      help: use a script in `/etc/init.d`, or leave it out on this system
    timer `sweep`: the node uses OpenRC, which has no units
      help: use a `cron` job, or leave it out on this system
without systemd there is nothing to remove of a unit:
  family: alpine
  facts: {service app.service: {manager: openrc, load: not-found, active: inactive}}
  resources: [{kind: unit, name: app.service, ensure: absent}]
  plan: ""
a repository of apk is a list of addresses, with its key by the name in the signature:
  family: alpine
  resources:
    - {kind: repository, name: example, uris: "https://apk.example.com/v3.22/main", key_name: packages@example.com-1a2b.rsa.pub, key: "-----BEGIN PUBLIC KEY-----\nx\n"}
  plan: |
    Create: add repository example
      /etc/apk/keys/packages@example.com-1a2b.rsa.pub: - -> sha256 133757e707f5
      + https://apk.example.com/v3.22/main
      $ repository_keep /etc/apk/keys/packages@example.com-1a2b.rsa.pub /etc/apk/repositories.d/example.list
      $ part() (
      $ mkdir -p -- /etc/apk/keys
      $ cp -- "$1" /etc/apk/keys/packages@example.com-1a2b.rsa.pub.suil-new
      $ set -- /etc/apk/keys/packages@example.com-1a2b.rsa.pub.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/apk/keys/packages@example.com-1a2b.rsa.pub root root 0644
      $ )
      $ part "${1}"
      $ part() (
      $ mkdir -p -- /etc/apk/repositories.d
      $ cp -- "$1" /etc/apk/repositories.d/example.list.suil-new
      $ set -- /etc/apk/repositories.d/example.list.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/apk/repositories.d/example.list root root 0644
      $ )
      $ part "${2}"
      $ repository_lists apk /etc/apk/repositories.d/example.list example
      $ repository_done
      > 29 bytes to the private folder
      > 35 bytes to the private folder
a repository of apk that is off is a comment:
  family: alpine
  resources: [{kind: repository, name: edge, uris: "https://dl-cdn.alpinelinux.org/alpine/edge/testing", enabled: false}]
  plan: |
    Create: add repository edge
      + #https://dl-cdn.alpinelinux.org/alpine/edge/testing
      $ repository_keep /etc/apk/repositories.d/edge.list
      $ part() (
      $ mkdir -p -- /etc/apk/repositories.d
      $ cp -- "$1" /etc/apk/repositories.d/edge.list.suil-new
      $ set -- /etc/apk/repositories.d/edge.list.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/apk/repositories.d/edge.list root root 0644
      $ )
      $ part "${1}"
      $ repository_done
      > 52 bytes to the private folder
apk has no unsigned repositories and no PGP keys:
  family: alpine
  resources:
    - {kind: repository, name: loose, uris: "https://x.example.com", trusted: true}
    - {kind: repository, name: pgp, uris: "https://x.example.com", key: "-----BEGIN PGP PUBLIC KEY BLOCK-----\nx\n"}
    - {kind: repository, name: none, metalink: "https://x.example.com"}
  problem: |
    repository `loose`: `trusted` is not possible on Alpine: apk accepts unsigned packages from every repository or from none
      expected a signed repository and its `key`
    repository `pgp`: `key` is a PGP key, which apk cannot use
      expected the text of an RSA key, which begins with `-----BEGIN PUBLIC KEY-----`
    repository `none`: `uris` is missing
      expected an address such as `https://dl-cdn.alpinelinux.org/alpine/v3.22/community`
