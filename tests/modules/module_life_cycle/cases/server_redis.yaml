# Redis, a closed sshd and a time zone, as Ansible roles leave them.
before: |
  install_packages redis-server
  ln -sf /usr/share/zoneinfo/Europe/Berlin /etc/localtime; echo Europe/Berlin >/etc/timezone
  printf 'port 6379\nbind 127.0.0.1\ndir /var/lib/redis\nsave 900 1\nmaxmemory 64mb\nmaxmemory-policy allkeys-lru\n' >/etc/redis/redis.conf
  systemctl restart redis-server; redis-cli set kept yes; redis-cli save
  printf 'PasswordAuthentication no\nGSSAPIAuthentication no\n' >/etc/ssh/sshd_config.d/01-security.conf; systemctl reload ssh
whole: soon is yes redis-cli get kept; has allkeys-lru redis-cli config get maxmemory-policy; has Berlin readlink /etc/localtime
steps:
  - data: "{modules: [base, valkey]}"
    fails: [the default noeviction would replace]
  - data: "{modules: [base, valkey], valkey: {eviction: allkeys-lru}}"
