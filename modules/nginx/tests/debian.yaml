config:
  sites:
    - name: www.example.com
      aliases: [example.com]
      root: /srv/www
      default_site: yes
      certificate: /etc/ssl/www.pem
      key: not a real key
    - {name: api.example.com, upstream: ["192.0.2.21:8080", "192.0.2.22:8080"]}
  absent_sites: [old.example.com]
facts:
  - package nginx
  - service nginx: {enabled: yes, running: yes}
  - file /etc/nginx/conf.d/old.example.com.conf
resources:
  - package nginx
  - selinux_boolean httpd_can_network_connect: {value: true}
  - selinux_label /srv/www: {type: httpd_sys_content_t}
  - directory /etc/nginx/keys: {mode: "0700"}
  - file /etc/nginx/keys/www.example.com.key: {mode: "0600", content: not a real key}
  - file /etc/nginx/conf.d/www.example.com.conf:
      content: |
        # Written by suil.
        server {
            listen 80 default_server;
            listen [::]:80 default_server;
            listen 443 ssl default_server;
            listen [::]:443 ssl default_server;
            ssl_certificate /etc/ssl/www.pem;
            ssl_certificate_key /etc/nginx/keys/www.example.com.key;
            server_name www.example.com example.com;
            root /srv/www;

            # Hidden files, such as .env and .git.
            location ~ /\.(?!well-known/) {
                return 404;
            }

            # A script is never sent as text.
            if (-f $suil_source) { return 404; }
        }
  - file /etc/nginx/conf.d/api.example.com.conf
  - file /etc/nginx/conf.d/old.example.com.conf: {ensure: absent}
  - file /etc/nginx/sites-enabled/old.example.com: {ensure: absent}
  - file /etc/nginx/sites-enabled/old.example.com.conf: {ensure: absent}
  - link /etc/nginx/sites-enabled/default: {ensure: absent}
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
