config:
  package servers: {}
  service apache2: {running: yes}
  service haproxy: {running: yes}
  service nginx: {name: openresty, running: yes}
resources:
  - package servers
  - service apache2
  - service haproxy
  - service openresty
  - health_check resources.apache2
  - health_check resources.haproxy
