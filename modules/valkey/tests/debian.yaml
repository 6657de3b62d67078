config: {password: 'a "quoted" one', memory: 256mb, eviction: allkeys-lru, listen: [127.0.0.1, 10.20.0.5], settings: {appendonly: "yes"}}
resources:
  - package redis-server
  - command save the keys of redis-server for its new settings
  - file /etc/redis/suil.conf:
      mode: "0640"
      group: redis
      content: |
        # Written by suil.
        bind 127.0.0.1 10.20.0.5
        port 6379
        requirepass "a \"quoted\" one"
        maxmemory 256mb
        maxmemory-policy allkeys-lru
        appendonly yes
  - unit redis-server.service.d/suil.conf
  - command remove the earlier password from /etc/redis/redis.conf
  - unit redis-server.service.d/suil-network.conf
  - service redis-server: {enabled: true, running: true}
  - in_force settings of redis
  - in_force port of redis
  - in_force settings in /etc/redis/redis.conf
  - health_check redis
