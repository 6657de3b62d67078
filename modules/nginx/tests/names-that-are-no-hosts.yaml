config:
  sites:
    - {name: _, root: /srv/none, default_site: yes}
    - {name: .example.com, aliases: [www.example.*, '~^www\d{2}\.example\.org$'], upstream: [192.0.2.21]}
    - {name: "*.example.net", root: /srv/net}
  absent_sites: [old_site]
resources:
  - package nginx
  - selinux_boolean httpd_can_network_connect: {value: true}
  - selinux_label /srv/net: {type: httpd_sys_content_t}
  - selinux_label /srv/none: {type: httpd_sys_content_t}
  - file /etc/nginx/conf.d/_.conf:
      content: |
        # Written by suil.
        server {
            listen 80 default_server;
            listen [::]:80 default_server;
            server_name _;
            root /srv/none;

            # Hidden files, such as .env and .git.
            location ~ /\.(?!well-known/) {
                return 404;
            }

            # A script is never sent as text.
            if (-f $suil_source) { return 404; }
        }
  - file /etc/nginx/conf.d/_.example.com.conf:
      content: |
        # Written by suil.
        upstream _.example.com {
            server 192.0.2.21;
        }

        server {
            listen 80;
            listen [::]:80;
            server_name .example.com www.example.* "~^www\d{2}\.example\.org$";

            location / {
                proxy_pass http://_.example.com;
                proxy_http_version 1.1;
                proxy_set_header Upgrade $http_upgrade;
                proxy_set_header Connection $suil_connection;
                proxy_set_header Host $host;
                proxy_set_header X-Real-IP $remote_addr;
                proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
                proxy_set_header X-Forwarded-Proto $scheme;
            }
        }
  - file /etc/nginx/conf.d/_any.example.net.conf
  - file /etc/nginx/conf.d/old_site.conf: {ensure: absent}
  - file /etc/nginx/sites-enabled/old_site: {ensure: absent}
  - file /etc/nginx/sites-enabled/old_site.conf: {ensure: absent}
  - link /etc/nginx/sites-enabled/default: {ensure: absent}
  - file /etc/nginx/nginx.conf
  - service nginx
  - in_force sites of nginx
  - in_force access of the workers of nginx
  - in_force groups of the workers of nginx
  - in_force servers in /etc/nginx/nginx.conf
  - in_force settings of nginx in other files
  - in_force sites that were made by hand
  - health_check nginx
  - health_check nginx.sites
