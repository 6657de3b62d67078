node: {family: redhat, release: 9}
resources:
  - package mariadb-server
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
