about: the service of Alpine finds nginx by another file, and sites have another folder
node: {family: alpine, release: 3}
config:
  sites:
    - {name: www.example.com, root: /srv/www, default_site: yes}
resources:
  - package nginx
  - selinux_label /srv/www: {type: httpd_sys_content_t}
  - file /etc/nginx/http.d/www.example.com.conf
  - file /etc/nginx/http.d/default.conf: {ensure: absent}
  - file /etc/nginx/nginx.conf
  - service nginx: {enabled: true, running: true}
  - in_force sites of nginx
  - in_force access of the workers of nginx
  - in_force groups of the workers of nginx
  - in_force servers in /etc/nginx/nginx.conf
  - in_force settings of nginx in other files
  - in_force sites that were made by hand
  - health_check nginx
  - health_check nginx.sites
