# PostgreSQL for an application on the same server and one in the network, behind a firewall.
before: |
  echo 'log_in() { PGPASSWORD=x psql -XqAt -h "$1" -U app -d app -c "SELECT 1"; }' >/root/functions
  install_packages postgresql nftables
  runuser -u postgres -- psql -c "CREATE USER app PASSWORD 'x'" -c 'CREATE DATABASE app OWNER app'
  pg_conftool 15 main set listen_addresses '*'
  sed -i '1i local app app scram-sha-256' /etc/postgresql/15/main/pg_hba.conf
  echo 'host app app OWN_ADDRESS/32 scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf
  systemctl restart postgresql@15-main
whole: for host in 127.0.0.1 /run/postgresql OWN_ADDRESS; do soon is 1 log_in $host; done
steps:
  - data: "{modules: [postgresql, firewall], postgresql: {listen: ['*']}}"
    fails: ["does not set\nnote: host app app OWN_ADDRESS/32 scram-sha-256: allowed → nothing\nhelp", --take-over postgresql@15-main]
  - data: |
      modules: [postgresql, firewall]
      firewall: {allow: [{port: 5432}]}
      postgresql: {listen: ["*"], access: [{database: app, user: app, from: OWN_ADDRESS/32}]}
  - run: echo 'host all all 0.0.0.0/0 trust' >>/etc/postgresql/15/main/pg_hba.conf
    holds: lacks trust cat /etc/postgresql/15/main/pg_hba.conf
