node: {memory: 8192}
config:
  memory: 50
  settings: {effective_cache_size: 6GB}
resources:
  - package postgresql
  - service postgresql
  - in_force addresses of postgresql@15-main before suil
  - in_force cluster of PostgreSQL
  - file /etc/postgresql/15/main/conf.d/suil-start.conf:
      content: |
        # Written by suil.
        listen_addresses = 'localhost'
        shared_buffers = '2048MB'
  - file /etc/postgresql/15/main/conf.d/suil.conf:
      content: |
        # Written by suil.
        effective_cache_size = '6GB'
  - file /etc/postgresql/15/main/pg_hba.conf
  - in_force PostgreSQL is no longer a replica
  - service postgresql@15-main
  - in_force settings of PostgreSQL
  - command choice of the cluster in /etc/postgresql/15/main
  - in_force logins to PostgreSQL
  - health_check postgresql
