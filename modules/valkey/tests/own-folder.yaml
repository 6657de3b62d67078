node: {family: debian, release: 12}
config:
  settings: {dir: /srv/redis/}
resources:
  - package redis-server
  - selinux_label /srv/redis: {type: redis_var_lib_t}
  - command save the keys of redis-server for its new settings
  - file /etc/redis/suil.conf
  - unit redis-server.service.d/suil.conf
  - service redis-server
  - in_force settings of redis
  - in_force settings that redis has saved
  - in_force port of redis
  - in_force addresses of redis-server before suil
  - in_force settings in /etc/redis/redis.conf
  - in_force folder for the keys of redis
  - health_check redis
