about: a replica shares the role of its primary, and declares none of its users, databases and grants
config:
  users: [{name: replicator, password: one, options: [replication]}, {name: report}]
  databases: [{name: shop}]
  grants: [{database: shop, to: report, rights: read}]
  access: [{database: replication, user: replicator, from: 10.20.0.0/24}]
  replica_of: {address: 10.20.0.5, user: replicator, password: 'a:b\c'}
resources:
  - package postgresql
  - service postgresql
  - in_force addresses of postgresql@15-main before suil
  - in_force cluster of PostgreSQL
  - file /etc/postgresql/15/main/conf.d/suil-start.conf
  - file /etc/postgresql/15/main/conf.d/suil.conf
  - file /etc/postgresql/15/main/pg_hba.conf
  - file /etc/postgresql/15/main/suil-replica.pgpass:
      owner: postgres
      mode: "0600"
      content: |
        *:*:*:replicator:a\:b\\c
  - file /etc/postgresql/15/main/conf.d/suil-replica.conf:
      content: |
        # Written by suil.
        primary_conninfo = 'host=10.20.0.5 port=5432 user=replicator passfile=/etc/postgresql/15/main/suil-replica.pgpass'
  - in_force PostgreSQL can become a replica
  - command clone the primary
  - service postgresql@15-main
  - in_force settings of PostgreSQL
  - command choice of the cluster in /etc/postgresql/15/main
  - in_force logins to PostgreSQL
  - health_check postgresql
  - health_check postgresql.replica
  - in_force replication of PostgreSQL
