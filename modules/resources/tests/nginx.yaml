config:
  package nginx: {}
  service nginx: {running: yes}
resources:
  - package nginx
  - service nginx
  - health_check nginx.sites
