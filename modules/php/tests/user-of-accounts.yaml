about: a pool may run as a person
config: {version: "8.2", pools: [{name: shop, user: web}]}
others: {accounts: {users: [{name: web}]}}
resources:
  - package php8.2-fpm
  - selinux_boolean httpd_can_network_connect: {value: true}
  - selinux_boolean httpd_builtin_scripting: {value: true}
  - user web: {initial_shell: nothing}
  - file /etc/php/8.2/fpm/conf.d/99-suil.ini
  - file /etc/php/8.2/fpm/pool.d/shop.conf
  - command remove pools that are no longer in the data
  - service php8.2-fpm
  - in_force settings of PHP
  - in_force sockets of the pools of PHP
