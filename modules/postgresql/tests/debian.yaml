config:
  listen: [localhost, 10.20.0.5]
  settings: {shared_buffers: 512MB, work_mem: 16MB}
  access: [{database: shop, user: "shop,report", from: 10.20.0.0/24}]
  users: [{name: shop, password: one}, {name: report, password: two}]
  databases: [{name: shop, owner: shop, extensions: [pg_trgm]}]
  grants: [{database: shop, to: report, rights: read}]
resources:
  - package postgresql
  - service postgresql: {enabled: true}
  - in_force cluster of PostgreSQL
  - file /etc/postgresql/15/main/conf.d/suil-start.conf:
      content: |
        # Written by suil.
        listen_addresses = 'localhost,10.20.0.5'
        shared_buffers = '512MB'
  - file /etc/postgresql/15/main/conf.d/suil.conf:
      content: |
        # Written by suil.
        work_mem = '16MB'
  - file /etc/postgresql/15/main/pg_hba.conf:
      owner: postgres
      mode: "0640"
      content: |
        # Written by suil.
        # type   database     user  address  method
        local    all          postgres  peer
        # Kept from the earlier file:
        local    all          all       peer
        local    replication  all       peer
        host     shop  shop,report  10.20.0.0/24  scram-sha-256
  - unit postgresql@15-main.service.d/suil-network.conf
  - in_force PostgreSQL is no longer a replica
  - service postgresql@15-main: {running: true}
  - in_force settings of PostgreSQL
  - in_force addresses of PostgreSQL
  - command choice of the cluster in /etc/postgresql/15/main
  - database_user shop
  - database_user report
  - database shop: {owner: shop, extensions: [pg_trgm]}
  - grant others do not use shop: {to: public, rights: [connect, create], ensure: absent}
  - grant shop on shop: {rights: [all]}
  - grant report on shop: {"on": shop, to: report, rights: [read]}
  - in_force logins to PostgreSQL
  - in_force logins of the users of PostgreSQL
  - in_force rights of the users of PostgreSQL
  - health_check postgresql
