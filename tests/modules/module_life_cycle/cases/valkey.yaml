before: |
  echo 'ask() { REDISCLI_AUTH=$1 redis-cli $2 2>&1; }' >/root/functions; . /root/functions
  install_packages redis-server
  redis-cli set kept 7; redis-cli config rewrite
whole: has 7 sh -c "printf 'AUTH first-secret\nAUTH second-secret\nGET kept\n' | redis-cli"
steps:
  - run: |
      other=$(printf 'val%s\nre%s\n' key dis | grep -vx redis)-server
      printf '[Service]\nExecStart=/usr/bin/systemd-socket-activate --accept -l 127.0.0.1:6390 true\n' >/lib/systemd/system/$other.service
      systemctl daemon-reload; systemctl start $other; soon has 6390 ss -ltn
    data: "{modules: [valkey], valkey: {port: 6390}}"
    fails: [listens on port 6390, so suil does not change]
  - run: redis-cli config set maxmemory-policy allkeys-lru; redis-cli config rewrite
    data: "{modules: [valkey], valkey: {password: SECRET(first-secret)}}"
    fails: [the default noeviction would replace maxmemory-policy allkeys-lru in /etc/redis/redis.conf, so suil does not change]
  - data: |
      modules: [valkey]
      valkey: {password: SECRET(first-secret), eviction: noeviction, memory: 64mb, settings: {lazyfree-lazy-expire: yes}}
    holds: has NOAUTH redis-cli ping; is PONG ask first-secret ping
  - run: ask first-secret 'config rewrite'
    says: [nothing to do]
  - run: ask first-secret 'config set maxmemory 1gb'
    fails: ["`maxmemory` is `1073741824`, not `67108864`, because of CONFIG SET"]
  - run: ask first-secret 'config set maxmemory 64mb'; ask first-secret 'acl setuser default nopass'
    fails: ["`password` is `none`"]
  - data: |
      modules: [valkey]
      valkey: {password: SECRET(second-secret)}
    fails: ["lazyfree-lazy-expire was removed from the data, but CONFIG REWRITE has copied it to /etc/redis/redis.conf:"]
  - run: sed -i /^lazyfree-lazy-expire/d /etc/redis/redis.conf
    says: ["`maxmemory` in /etc/redis/redis.conf:"]
    holds: is PONG ask second-secret ping; has WRONGPASS ask first-secret ping
  - data: |
      modules: [valkey]
      valkey: {password: SECRET(second-secret), settings: {save: 900 1}}
    holds: has '900 1' ask second-secret 'config get save'
  - run: ask second-secret 'config rewrite'
    data: |
      modules: [valkey]
      valkey: {password: SECRET(second-secret), settings: {save: 3600 5}}
    holds: is '3600 5' sh -c 'REDISCLI_AUTH=second-secret redis-cli config get save | tail -n 1'
  # The unit of the package makes all other folders read-only.
  - run: |
      ask second-secret 'config set save ""'; ask second-secret save; systemctl stop redis-server
      mkdir '/srv/the keys'; mv /var/lib/redis/dump.rdb '/srv/the keys'; sed -i /^save/d /etc/redis/redis.conf
    data: |
      modules: [valkey]
      valkey: {password: SECRET(second-secret), settings: {save: 3600 5, dir: '"/srv/the keys"'}}
    fails: ["the user redis cannot write to `/srv/the keys`", its changes were undone]
    holds: cp -p '/srv/the keys/dump.rdb' /var/lib/redis; systemctl start redis-server
  - run: systemctl stop redis-server; mv /var/lib/redis/dump.rdb '/srv/the keys'; chown redis '/srv/the keys'
    holds: is OK ask second-secret save; has '/srv/the keys' ask second-secret 'config get dir'
