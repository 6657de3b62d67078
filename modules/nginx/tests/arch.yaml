node: {family: arch, release: rolling}
config:
  sites: [{name: www.example.com, root: /srv/www}]
resources:
  - package nginx
  - selinux_label /srv/www: {type: httpd_sys_content_t}
  - directory /etc/nginx/conf.d
  - file /etc/nginx/conf.d/www.example.com.conf
  - file /etc/nginx/nginx.conf
  - service nginx: {enabled: true, running: true}
  - in_force sites of nginx
  - in_force default sites of nginx
  - in_force access of the workers of nginx
  - in_force groups of the workers of nginx
  - in_force servers in /etc/nginx/nginx.conf
  - in_force settings of nginx in other files
  - in_force sites that were made by hand
  - health_check nginx
  - health_check nginx.sites
