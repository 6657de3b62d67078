about: sites share the rules for a port and a folder, and one with PHP makes the folder writable
node: {family: debian, release: 13}
config:
  sites:
    - {name: a.example.com, listen: 8081, root: /srv/shop/}
    - {name: b.example.com, listen: 8081, root: /srv/shop, php: shop}
    - {name: c.example.com, root: /srv/sites/$host}
resources:
  - package nginx
  - selinux_port 8081/tcp: {type: http_port_t}
  - selinux_boolean httpd_can_network_connect
  - selinux_boolean httpd_builtin_scripting
  - selinux_label /srv/shop: {type: httpd_sys_rw_content_t}
  - user shop
  - directory /srv/shop
  - file /etc/nginx/conf.d/a.example.com.conf
  - file /etc/nginx/conf.d/b.example.com.conf
  - file /etc/nginx/conf.d/c.example.com.conf
  - file /etc/nginx/nginx.conf
  - service nginx
  - in_force sites of nginx
  - in_force pools and certificates of nginx
  - in_force default sites of nginx
  - in_force access of the workers of nginx
  - in_force groups of the workers of nginx
  - in_force servers in /etc/nginx/nginx.conf
  - in_force settings of nginx in other files
  - in_force sites that were made by hand
  - in_force access of PHP to its private files
  - health_check nginx
  - health_check nginx.sites
