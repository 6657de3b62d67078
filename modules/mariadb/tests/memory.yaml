node: {memory: 4096}
config: {memory: 50}
resources:
  - package mariadb-server
  - in_force addresses of mariadb before suil
  - in_force files that MariaDB reads
  - file /etc/mysql/mariadb.conf.d/60-suil.cnf:
      content: |
        # Written by suil.
        [mysqld]
        bind-address = 127.0.0.1
        innodb_buffer_pool_size = 2048M
  - service mariadb
  - in_force settings of MariaDB
  - command remove users without a name
  - command remove the empty database test
  - database_user root@localhost
  - in_force logins to MariaDB
  - health_check mariadb
