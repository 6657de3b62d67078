config: {sites: [{name: shop.example.com, root: /srv/shop, certificate: acme}]}
others: {certificates: {items: [{names: [example.com, "*.example.com"]}]}}
resources:
  - package nginx
  - selinux_label /srv/shop: {type: httpd_sys_content_t}
  - package openssl
  - directory /etc/nginx/acme
  - command temporary certificate for example.com
  - file /etc/nginx/conf.d/shop.example.com.conf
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
