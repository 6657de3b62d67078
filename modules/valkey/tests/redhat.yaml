node: {family: redhat, release: 9}
resources:
  - package redis
  - command save the keys of redis for its new settings
  - file /etc/redis/suil.conf
  - unit redis.service.d/suil.conf
  - service redis
  - in_force settings of redis
  - in_force settings that redis has saved
  - in_force port of redis
  - in_force addresses of redis before suil
  - in_force settings in /etc/redis/redis.conf
  - health_check redis
