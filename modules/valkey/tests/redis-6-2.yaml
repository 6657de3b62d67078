about: Redis 6.2 knows addresses with `-`, but only one rule in a line of `save`
node: {family: redhat, release: 9}
config:
  settings: {save: 900 1 300 10}
resources:
  - package redis
  - command save the keys of redis for its new settings
  - file /etc/redis/suil.conf:
      content: |
        # Written by suil.
        bind 127.0.0.1 -::1
        port 6379
        maxmemory-policy noeviction
        save ""
        save 900 1
        save 300 10
  - unit redis.service.d/suil.conf
  - service redis
  - in_force settings of redis
  - in_force settings that redis has saved
  - in_force port of redis
  - in_force addresses of redis before suil
  - in_force settings in /etc/redis/redis.conf
  - health_check redis
