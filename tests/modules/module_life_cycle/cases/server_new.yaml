# A new cloud server needs no flag, also for the second run, which changes each service.
before: |
  sed -i 's/^\([^:]*\):[^!*][^:]*/\1:*/' /etc/shadow
  install_packages netbase
  printf 'PasswordAuthentication yes\nPermitRootLogin yes\n' >/etc/ssh/sshd_config.d/50-cloud-init.conf; systemctl reload ssh
whole: systemctl is-active ssh
steps:
  - run: mkdir /srv/www; echo '<?php echo "page";' >/srv/www/index.php
    data: |
      modules: [base, nginx, php, valkey, fail2ban, updates, cron]
      ssh: {options: {AddressFamily: inet}}
      php: {pools: [{name: site}]}
      nginx: {sites: [{name: www.example, root: /srv/www, php: site, default_site: yes}]}
    holds: soon is page curl -s localhost
  - data: |
      modules: [base, nginx, php, valkey, fail2ban, updates, cron]
      ssh: {password_login: no, options: {AddressFamily: inet, MaxAuthTries: 4}}
      php: {pools: [{name: renamed}]}
      nginx: {sites: [{name: www.example, root: /srv/www, php: renamed, listen: 8080}, {name: new.example, upstream: ["127.0.0.1:9"]}]}
      valkey: {port: 6380, password: SECRET(a new secret)}
    says: ["redis-server no longer listens on 127.0.0.1:6379"]
    holds: soon is page curl -s localhost:8080
