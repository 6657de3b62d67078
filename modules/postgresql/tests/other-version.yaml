node: {family: debian, release: 13}
config: {version: 16}
resources:
  - package postgresql-16
  - service postgresql
  - file /etc/postgresql/16/main/conf.d/suil-start.conf
  - file /etc/postgresql/16/main/conf.d/suil.conf
  - file /etc/postgresql/16/main/pg_hba.conf
  - service postgresql@16-main
  - in_force settings of PostgreSQL
  - in_force logins to PostgreSQL
