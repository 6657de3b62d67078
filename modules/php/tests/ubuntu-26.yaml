about: OPcache is a part of PHP 8.5, and has no package
node: {id: ubuntu, release: 26}
config:
  version: "8.5"
  extensions: [opcache, gd]
  pools: [{name: shop}]
resources:
  - package php8.5-fpm
  - package php8.5-gd
  - selinux_boolean httpd_can_network_connect
  - selinux_boolean httpd_builtin_scripting
  - user shop
  - file /etc/php/8.5/fpm/conf.d/99-suil.ini
  - file /etc/php/8.5/fpm/pool.d/shop.conf
  - command remove pools that are no longer in the data
  - service php8.5-fpm
  - in_force settings of PHP
  - in_force sockets of the pools of PHP
  - in_force users of the pools of PHP
  - in_force extensions of PHP
