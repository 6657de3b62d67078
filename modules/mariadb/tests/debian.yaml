config:
  settings: {innodb_buffer_pool_size: 1G}
  users: [{name: shop, host: 10.20.0.%, password: one}, {name: backup, socket: yes}, {name: old, absent: yes}]
  databases: [{name: shop}]
  grants: [{database: shop, to: shop, rights: all}, {database: shop, table: orders, to: backup, rights: read}]
resources:
  - package mariadb-server
  - in_force addresses of mariadb before suil
  - in_force files that MariaDB reads
  - file /etc/mysql/mariadb.conf.d/60-suil.cnf:
      content: |
        # Written by suil.
        [mysqld]
        bind-address = 127.0.0.1
        innodb_buffer_pool_size = 1G
  - service mariadb: {enabled: true, running: true}
  - in_force settings of MariaDB
  - command remove users without a name
  - command remove the empty database test
  - database_user root@localhost: {options: [unix_socket]}
  - database_user shop@10.20.0.%
  - database_user backup@localhost
  - database shop
  - grant shop@10.20.0.% on shop: {to: shop@10.20.0.%, rights: [all]}
  - grant backup@localhost on shop.orders: {rights: [read]}
  - database_user old@localhost: {ensure: absent}
  - in_force logins to MariaDB
  - health_check mariadb
