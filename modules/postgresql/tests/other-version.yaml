node: {family: debian, release: 13}
config: {version: 16}
resources:
  - package postgresql-16
  - service postgresql
  - in_force addresses of postgresql@16-main before suil
  - in_force cluster of PostgreSQL
  - file /etc/postgresql/16/main/conf.d/suil-start.conf
  - file /etc/postgresql/16/main/conf.d/suil.conf
  - file /etc/postgresql/16/main/pg_hba.conf
  - in_force PostgreSQL is no longer a replica
  - service postgresql@16-main
  - in_force settings of PostgreSQL
  - command choice of the cluster in /etc/postgresql/16/main
  - in_force logins to PostgreSQL
  - health_check postgresql
