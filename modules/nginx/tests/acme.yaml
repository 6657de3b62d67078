config:
  sites: [{name: www.example.com, root: /srv/www, certificate: acme}]
resources:
  - package nginx
  - selinux_label /srv/www: {type: httpd_sys_content_t}
  - package openssl
  - directory /etc/nginx/acme
  - command temporary certificate for www.example.com: {creates: /etc/nginx/acme/www.example.com/fullchain.pem}
  - file /etc/nginx/conf.d/www.example.com.conf:
      content: |
        # Written by suil.
        server {
            listen 80;
            listen [::]:80;
            listen 443 ssl;
            listen [::]:443 ssl;
            ssl_certificate /etc/nginx/acme/www.example.com/fullchain.pem;
            ssl_certificate_key /etc/nginx/acme/www.example.com/privkey.pem;
            server_name www.example.com;

            location ^~ /.well-known/acme-challenge/ {
                root /var/lib/letsencrypt/webroot;
            }
            root /srv/www;

            # Hidden files, such as .env and .git.
            location ~ /\.(?!well-known/) {
                return 404;
            }

            # A script is never sent as text.
            if (-f $suil_source) { return 404; }
        }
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
  - health_check nginx
  - health_check nginx.sites
