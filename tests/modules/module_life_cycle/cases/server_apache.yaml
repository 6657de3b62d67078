# Apache runs PHP with mod_php, and a pool that was made by hand serves another site.
before: |
  install_packages apache2 libapache2-mod-php8.2 php8.2-fpm
  echo '<?php echo ini_get("memory_limit");' >/var/www/html/index.php; rm /var/www/html/index.html
  printf '[blog]\nuser = www-data\nlisten = /run/php/blog.sock\npm = static\npm.max_children = 1\n' >/etc/php/8.2/fpm/pool.d/blog.conf
  systemctl restart apache2 php8.2-fpm
whole: soon has M curl -s localhost; has www-data grep ^user /etc/php/8.2/fpm/pool.d/blog.conf
steps:
  - data: "{modules: [php], php: {settings: {memory_limit: 512M}}}"
    fails: [Apache runs PHP with mod_php]
  - data: "{modules: [php], php: {pools: [{name: blog}]}}"
    take_over: php8.2-fpm
    fails: ["the pool `blog` runs as www-data, and would run as blog"]
  - data: "{modules: [php], php: {pools: [{name: blog, user: www-data}]}}"
    fails: ["note: /etc/php/8.2/fpm/pool.d/blog.conf", --take-over php8.2-fpm]
  - take_over: php8.2-fpm
    data: |
      modules: [php, files]
      php: {pools: [{name: blog, user: www-data}]}
      files: {files: {/etc/php/8.2/apache2/conf.d/99-own.ini: {content: "memory_limit = 512M\n", reload: [apache2]}}}
    holds: soon is 512M curl -s localhost
