about: Redis 6.0 knows no address with `-` or `*`, and only one rule in a line of `save`
node: {id: ubuntu, release: 22}
config:
  listen: ["*", "-::*"]
  password: p4ss
  settings: {save: 900 1 300 10}
resources:
  - package redis-server
  - command save the keys of redis-server for its new settings
  - file /etc/redis/suil.conf:
      content: |
        # Written by suil.
        bind 0.0.0.0 ::
        port 6379
        requirepass "p4ss"
        maxmemory-policy noeviction
        save ""
        save 900 1
        save 300 10
  - unit redis-server.service.d/suil.conf
  - command remove the earlier password from /etc/redis/redis.conf
  - service redis-server
  - in_force settings of redis
  - in_force settings that redis has saved
  - in_force port of redis
  - in_force settings in /etc/redis/redis.conf
  - health_check redis
