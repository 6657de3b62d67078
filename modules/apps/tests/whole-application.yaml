config:
  items:
    - name: shop
      repo: ssh://git@example.com:2222/shop.git
      key: not a real key
      host_key: ssh-ed25519 AAAAC3
      migrate: bin/migrate
      migration_paths: [db]
      run: bin/serve
      socket: 0.0.0.0:8000
      health: /
      start_timeout: 3m
      stop_timeout: 1m
      shared: [public/uploads]
      readers: [caddy]
      workers: [{name: mail, run: QUEUE=mail bin/work, stop_timeout: 5m, memory: 1G}]
      jobs:
        - {name: tidy, run: bin/tidy, every: 1h, node: all}
        - {name: report, run: bin/report, on_calendar: daily, node: other.example.com}
resources:
  - package git
  - package curl
  - package acl
  - user shop
  - directory /opt/shop: {mode: "0750"}
  - directory /var/lib/shop: {mode: "0750"}
  - directory /var/lib/shop/public
  - directory /var/lib/shop/public/uploads
  - "acl /opt/shop: user:www-data"
  - "acl /opt/shop: user:caddy"
  - "acl /opt/shop: user:shop"
  - "acl /var/lib/shop: user:www-data"
  - "acl /var/lib/shop: user:caddy"
  - "line /etc/ssh/ssh_known_hosts: [example.com]:2222 ssh-ed25519 AAAAC3"
  - checkout /opt/shop/source
  - release /opt/shop
  - link /opt/shop/current
  - command give /var/lib/shop to shop
  - unit shop.socket
  - service shop.socket
  - unit shop.service
  - directory /etc/systemd/system/shop.service.d
  - unit shop.service.d/suil.conf
  - service shop
  - unit shop-mail.service
  - directory /etc/systemd/system/shop-mail.service.d
  - unit shop-mail.service.d/suil.conf
  - service shop-mail
  - directory /etc/systemd/system/shop-tidy.service.d
  - unit shop-tidy.service.d/app.conf
  - timer shop-tidy
  - timer shop-report
  - unit shop-report.service.d/app.conf: {ensure: absent}
  - old_releases /opt/shop
  - in_force settings of shop.service
  - in_force settings of shop-mail.service
  - health_check apps.shop: {url: "http://127.0.0.1:8000/"}
