about: SELinux lets the server listen on another port
node: {family: redhat, release: 9}
config: {settings: {port: 5544}}
resources:
  - package postgresql-server
  - package postgresql-contrib
  - command create the PostgreSQL server's files
  - directory /var/lib/pgsql/data/conf.d
  - "line /var/lib/pgsql/data/postgresql.conf: ^include_dir\\b"
  - selinux_port 5544/tcp: {type: postgresql_port_t}
  - in_force addresses of postgresql before suil
  - file /var/lib/pgsql/data/conf.d/suil-start.conf
  - file /var/lib/pgsql/data/conf.d/suil.conf
  - file /var/lib/pgsql/data/pg_hba.conf
  - in_force PostgreSQL is no longer a replica
  - service postgresql
  - in_force settings of PostgreSQL
  - in_force logins to PostgreSQL
  - health_check postgresql
