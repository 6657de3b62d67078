node: {family: redhat, release: 9}
config: {settings: {work_mem: 16MB}}
resources:
  - package postgresql-server
  - package postgresql-contrib
  - command create the PostgreSQL server's files: {creates: /var/lib/pgsql/data/postgresql.conf}
  - directory /var/lib/pgsql/data/conf.d: {owner: postgres, mode: "0700"}
  - "line /var/lib/pgsql/data/postgresql.conf: ^include_dir\\b"
  - in_force addresses of postgresql before suil
  - file /var/lib/pgsql/data/conf.d/suil-start.conf
  - file /var/lib/pgsql/data/conf.d/suil.conf
  - file /var/lib/pgsql/data/pg_hba.conf
  - in_force PostgreSQL is no longer a replica
  - service postgresql: {running: true, enabled: true}
  - in_force settings of PostgreSQL
  - in_force logins to PostgreSQL
  - health_check postgresql
