about: SELinux lets the server listen on another port
node: {family: redhat, release: 9}
config: {settings: {port: 3344}}
resources:
  - package mariadb-server
  - selinux_port 3344/tcp: {type: mysqld_port_t}
  - in_force addresses of mariadb before suil
  - in_force files that MariaDB reads
  - file /etc/my.cnf.d/suil.cnf
  - service mariadb
  - in_force settings of MariaDB
  - command remove users without a name
  - command remove the empty database test
  - database_user root@localhost
  - in_force logins to MariaDB
  - health_check mariadb
