config:
  items:
    - name: wiki
      url: https://example.com/wiki-2.1.tar.gz
      sha256: 1b31c24c216a1e63aac821dbf5e4622a0216f0003ab1d3bdc211b1915446633a
      strip: 1
      run: ./wiki --port 80 --greeting "it's 100%"
      environment: {WIKI_NAME: a "b" $c}
      secrets: {DB_PASSWORD: not a real password}
      ports: [80]
      memory: 512M
      health: /status?of=web&all=$1
    - {name: hook, repo: "https://example.com/hook.git", revision: v1, run: python3 hook.py, user: www-data}
resources:
  - package git
  - package curl
  - package acl
  - user wiki: {initial_shell: /usr/sbin/nologin}
  - directory /opt/wiki
  - directory /var/lib/wiki: {mode: "0750"}
  - "acl /var/lib/wiki: user:www-data"
  - in_force readers of wiki
  - archive /opt/wiki/1b31c24c216a: {url: "https://example.com/wiki-2.1.tar.gz", strip: 1}
  - link /opt/wiki/current: {target: 1b31c24c216a}
  - command give /var/lib/wiki to wiki
  - directory /etc/suil-apps: {mode: "0700"}
  - file /etc/suil-apps/wiki.env: {mode: "0600", content: "DB_PASSWORD=\"not a real password\"\n"}
  - unit wiki.service:
      content: |
        # Written by suil.
        [Unit]
        Description=wiki
        Wants=network-online.target
        After=network-online.target

        [Service]
        User=wiki
        WorkingDirectory=/opt/wiki/current
        ExecStart=/bin/sh -c 'exec ./wiki --port 80 --greeting \"it\'s 100%%\"'
        ExecStartPost=/bin/sh -c 'until curl -fs --connect-to "::$$(ss -Hltne "sport = :80" | grep -w "uid:$$(id -u wiki)" | tr -s " " | cut -d " " -f 4 | grep -om 1 "^[][0-9a-f.:]*:")" -o /dev/null "http://127.0.0.1:80/status?of=web&all=%%241"; do sleep 1; kill -0 $$MAINPID 2>/dev/null || test -e /proc/$$MAINPID/status || exit; done'
        TimeoutStartSec=60
        Environment=HOME=/var/lib/wiki
        Environment="WIKI_NAME=a \"b\" $c"
        EnvironmentFile=/etc/suil-apps/wiki.env
        Restart=on-failure
        RestartSec=2
        MemoryMax=512M

        # It can write only to /var/lib/wiki and to a /tmp of its own.
        StateDirectory=wiki
        StateDirectoryMode=0750
        ProtectSystem=strict
        ProtectHome=yes
        PrivateTmp=yes
        NoNewPrivileges=yes
        AmbientCapabilities=CAP_NET_BIND_SERVICE

        [Install]
        WantedBy=multi-user.target
  - directory /etc/systemd/system/wiki.service.d
  - unit wiki.service.d/suil.conf
  - service wiki: {enabled: true, running: true}
  - old_releases /opt/wiki: {current: 1b31c24c216a}
  - in_force settings of wiki.service
  - in_force ports of wiki
  - health_check apps.wiki
  - user www-data
  - directory /opt/hook
  - directory /var/lib/hook: {mode: "0750"}
  - in_force readers of hook
  - checkout /opt/hook/v1: {repo: "https://example.com/hook.git", revision: v1}
  - link /opt/hook/current: {target: v1}
  - command give /var/lib/hook to www-data
  - unit hook.service
  - directory /etc/systemd/system/hook.service.d
  - unit hook.service.d/suil.conf
  - service hook
  - old_releases /opt/hook: {current: v1}
  - in_force settings of hook.service
