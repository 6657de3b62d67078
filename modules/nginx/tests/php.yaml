node: {family: redhat, release: 9}
config:
  sites: [{name: shop.example.com, root: /srv/shop/public, php: shop, max_body: 33m}]
resources:
  - package nginx
  - selinux_boolean httpd_can_network_connect: {value: true}
  - selinux_label /srv/shop/public: {type: httpd_sys_rw_content_t}
  - user shop: {initial_shell: /usr/sbin/nologin}
  - directory /srv/shop/public: {owner: shop}
  - file /etc/nginx/conf.d/shop.example.com.conf:
      content: |
        # Written by suil.
        server {
            listen 80;
            listen [::]:80;
            server_name shop.example.com;
            client_max_body_size 33m;
            root /srv/shop/public;
            index index.php index.html;

            location / {
                try_files $uri $uri/ /index.php$is_args$args;
                if (-f $suil_source) { return 404; }
            }

            # Hidden files, such as .env and .git.
            location ~ /\.(?!well-known/) {
                return 404;
            }

            # A path after the script, as in /remote.php/dav.
            location ~ ^(?<suil_script>.+?\.php)(?<suil_path>/.*)$ {
                try_files $suil_script /index.php$is_args$args;
                include /etc/nginx/fastcgi_params;
                fastcgi_param HTTP_PROXY "";
                fastcgi_param DOCUMENT_ROOT $realpath_root;
                fastcgi_param SCRIPT_FILENAME $realpath_root$suil_script;
                fastcgi_param PATH_INFO $suil_path;
                fastcgi_pass unix:/run/php-fpm/shop.sock;
            }

            location ~ \.php$ {
                # A script that does not exist never reaches PHP.
                try_files $uri =404;
                include /etc/nginx/fastcgi_params;
                fastcgi_param HTTP_PROXY "";
                fastcgi_param DOCUMENT_ROOT $realpath_root;
                fastcgi_param SCRIPT_FILENAME $realpath_root$fastcgi_script_name;
                fastcgi_pass unix:/run/php-fpm/shop.sock;
            }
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
  - in_force access of PHP to its private files
  - health_check nginx
  - health_check nginx.sites
