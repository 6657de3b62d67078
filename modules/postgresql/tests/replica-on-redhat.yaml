about: the password is outside the data folder, which a clone replaces
node: {family: redhat, release: 9}
config:
  replica_of: {address: db-01.example.com, port: 5433, user: replicator, password: one}
resources:
  - package postgresql-server
  - package postgresql-contrib
  - command create the PostgreSQL server's files
  - directory /var/lib/pgsql/data/conf.d
  - "line /var/lib/pgsql/data/postgresql.conf: ^include_dir\\b"
  - in_force addresses of postgresql before suil
  - file /var/lib/pgsql/data/conf.d/suil-start.conf
  - file /var/lib/pgsql/data/conf.d/suil.conf
  - file /var/lib/pgsql/data/pg_hba.conf
  - file /var/lib/pgsql/suil-replica.pgpass: {owner: postgres, mode: "0600"}
  - file /var/lib/pgsql/data/conf.d/suil-replica.conf:
      content: |
        # Written by suil.
        primary_conninfo = 'host=db-01.example.com port=5433 user=replicator passfile=/var/lib/pgsql/suil-replica.pgpass'
  - in_force PostgreSQL can become a replica
  - command clone the primary
  - service postgresql
  - in_force settings of PostgreSQL
  - in_force logins to PostgreSQL
  - health_check postgresql
  - health_check postgresql.replica
  - in_force replication of PostgreSQL
