# After an upgrade of the system, the cluster of an earlier version has the data. The node has only one version, so a
# second cluster stands for it, with the folder and the file of the process of version 14.
before: |
  echo 'sql() { runuser -u postgres -- psql -XqAt -h /run/postgresql -p 5432 "$@" 2>/dev/null; }' >/root/functions; . /root/functions
  install_packages postgresql
  systemctl stop postgresql@15-main; pg_conftool 15 main set port 5433; systemctl start postgresql@15-main
  pg_createcluster 15 old --port 5432; mkdir -p /etc/postgresql/14/main
  systemctl daemon-reload; systemctl start postgresql@15-old; cp /run/postgresql/15-old.pid /run/postgresql/14-main.pid
  sql -c 'CREATE DATABASE shop'; sql shop -c 'CREATE TABLE orders AS SELECT 7'
whole: is 7 sql shop -c 'TABLE orders'
steps:
  - data: "{modules: [postgresql], postgresql: {settings: {work_mem: 8MB}, databases: [{name: shop}]}}"
    fails: ["port 5432 is used by the cluster in /etc/postgresql/14/main", so suil does not change]
    holds: "[ ! -e /etc/postgresql/15/main/conf.d/suil.conf ]; lacks shop sql -p 5433 -l"
  - run: |
      runuser -u postgres -- pg_dumpall -p 5432 >/root/dump; pg_dropcluster --stop 15 main
      pg_dropcluster --stop 15 old; rm -r /etc/postgresql/14
      pg_createcluster 15 main --port 5432 -o 'listen_addresses=*'; systemctl daemon-reload; systemctl start postgresql@15-main; sql </root/dump
    fails: ["postgresql@15-main listens on 0.0.0.0:5432", "without `postgresql.listen`, the service would stop listening on these addresses"]
  - data: "{modules: [postgresql], postgresql: {listen: ['*'], settings: {work_mem: 8MB}, databases: [{name: shop}]}}"
    holds: is 8MB sql -c 'SHOW work_mem'
  - run: echo 'host replication standby 10.9.0.0/24 scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf
    says: ["note: the rule `host replication standby 10.9.0.0/24 scram-sha-256`"]
    holds: is 8MB sql -c 'SHOW work_mem'
