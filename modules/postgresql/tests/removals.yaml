about: rights of a user who is removed go with the user, after all else
config:
  users: [{name: shop}, {name: report, absent: yes}]
  databases: [{name: shop, owner: shop}, {name: old, absent: yes}]
  grants: [{database: shop, to: report, rights: read}, {database: old, to: shop, rights: read}, {database: shop, to: admin, rights: read, absent: yes}]
resources:
  - package postgresql
  - service postgresql
  - in_force addresses of postgresql@15-main before suil
  - in_force cluster of PostgreSQL
  - file /etc/postgresql/15/main/conf.d/suil-start.conf
  - file /etc/postgresql/15/main/conf.d/suil.conf
  - file /etc/postgresql/15/main/pg_hba.conf
  - in_force PostgreSQL is no longer a replica
  - service postgresql@15-main
  - in_force settings of PostgreSQL
  - command choice of the cluster in /etc/postgresql/15/main
  - database_user shop
  - database shop
  - grant others do not use shop
  - database old: {ensure: absent}
  - grant shop on shop
  - grant admin on shop: {ensure: absent}
  - database_user report: {ensure: absent}
  - in_force logins to PostgreSQL
  - in_force logins of the users of PostgreSQL
  - in_force rights of the users of PostgreSQL
  - health_check postgresql
