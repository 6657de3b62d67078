config:
  sites: [{name: www.example.com, root: /srv/www, users: [{name: anna, password: not a real password}]}]
resources:
  - package nginx
  - selinux_label /srv/www
  - file /etc/nginx/www.example.com.htpasswd: {mode: "0640"}
  - file /etc/nginx/conf.d/www.example.com.conf
  - file /etc/nginx/nginx.conf
  - service nginx
  - in_force sites of nginx
  - in_force default sites of nginx
  - in_force access of the workers of nginx
  - in_force groups of the workers of nginx
  - in_force servers in /etc/nginx/nginx.conf
  - in_force settings of nginx in other files
  - in_force sites that were made by hand
  - health_check nginx
  - health_check nginx.sites
