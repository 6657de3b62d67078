node: {family: redhat, release: 8}
config:
  sites:
    - {name: www.example.com, root: /srv/www, extra: "index start.html;\nautoindex on;\n"}
resources:
  - package nginx
  - selinux_label /srv/www: {type: httpd_sys_content_t}
  - file /etc/nginx/conf.d/www.example.com.conf:
      content: |
        # Written by suil.
        server {
            listen 80;
            listen [::]:80;
            server_name www.example.com;
            root /srv/www;

            # Hidden files, such as .env and .git.
            location ~ /\.(?!well-known/) {
                return 404;
            }

            index start.html;
            autoindex on;

            # A script is never sent as text.
            if (-f $suil_source) { return 404; }
        }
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
