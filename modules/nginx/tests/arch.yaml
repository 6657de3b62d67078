node: {family: arch, release: rolling}
config:
  sites: [{name: www.example.com, root: /srv/www}]
resources:
  - package nginx
  - directory /etc/nginx/conf.d
  - file /etc/nginx/conf.d/www.example.com.conf
  - file /etc/nginx/nginx.conf
  - service nginx: {enabled: true, running: true}
  - in_force sites of nginx
