# nginx, PHP and MariaDB as Ansible roles leave them: own main files, and a site that only www-data can read.
before: |
  echo 'get() { curl -4sk --resolve "$1:443:127.0.0.1" -H "Host: $1" -w " %{http_code}" "${2:-http://localhost/}"; }' >/root/functions
  install_packages nginx php8.2-fpm mariadb-server
  install -d -o www-data -g www-data -m 750 /srv/shop
  echo '<?php echo "shop";' | install -o www-data -g www-data -m 640 /dev/stdin /srv/shop/index.php
  sed -i 's/worker_connections .*/worker_connections 4096;/; s/^http {/&\nkeepalive_timeout 20;/' /etc/nginx/nginx.conf
  echo 'server { listen 80; server_name shop.example; root /srv/shop; index index.php;
    location ~ \.php$ { include snippets/fastcgi-php.conf; fastcgi_pass unix:/run/php/php8.2-fpm.sock; } }' >/etc/nginx/sites-enabled/shop.example.conf
  sed -i /^bind-address/d /etc/mysql/mariadb.conf.d/50-server.cnf
  rm /etc/mysql/my.cnf; printf '[mysqld]\nbind-address = 0.0.0.0\n' >/etc/mysql/my.cnf
  mariadb -e "CREATE USER shop@'%' IDENTIFIED BY 'x'"
  systemctl enable nginx; systemctl restart nginx mariadb
whole: soon is 'shop 200' get shop.example; soon mariadb -h OWN_ADDRESS -u shop -px -e 'SELECT 1'
steps:
  - data: |
      modules: [php, nginx, mariadb]
      php: {pools: [{name: shop}]}
      nginx: {sites: [{name: shop.example, root: /srv/shop, php: shop}]}
    fails:
      - "`shop` cannot read /srv/shop/index.php"
      - would answer in place of /etc/nginx/sites-enabled/shop.example.conf
      - mariadb listens on 0.0.0.0:3306
      - "`!includedir /etc/mysql/mariadb.conf.d/`"
  - run: echo '!includedir /etc/mysql/mariadb.conf.d/' >>/etc/mysql/my.cnf
    data: |
      modules: [php, nginx, mariadb]
      php: {pools: [{name: shop, user: www-data}]}
      mariadb: {listen: 0.0.0.0}
      nginx: {absent_sites: [shop.example], sites: [{name: shop.example, root: /srv/shop, php: shop, owner: www-data}]}
    fails: ["worker_connections: 4096 → 1024", "keepalive_timeout: 20 → nothing", --take-over nginx]
  - data: |
      modules: [php, nginx, mariadb]
      php: {pools: [{name: shop, user: www-data}]}
      mariadb: {listen: 0.0.0.0}
      nginx:
        connections: 4096
        settings: {keepalive_timeout: 20, server_tokens: "on", ssl_protocols: TLSv1.3, ssl_prefer_server_ciphers: "on"}
        absent_sites: [shop.example]
        sites: [{name: shop.example, root: /srv/shop, php: shop, owner: www-data}]
    take_over: nginx
    holds: "[ ! -e /etc/nginx/sites-enabled/shop.example.conf ]"
