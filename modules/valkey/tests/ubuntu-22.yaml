node: {id: ubuntu, release: 22}
resources:
  - package redis-server
  - command save the keys of redis-server for its new settings
  - file /etc/redis/suil.conf:
      content: |
        # Written by suil.
        bind 127.0.0.1 ::1
        port 6379
        maxmemory-policy noeviction
  - unit redis-server.service.d/suil.conf
  - service redis-server: {enabled: yes, running: yes}
  - in_force settings of redis
  - in_force settings that redis has saved
  - in_force port of redis
  - in_force addresses of redis-server before suil
  - in_force settings in /etc/redis/redis.conf
  - health_check redis
