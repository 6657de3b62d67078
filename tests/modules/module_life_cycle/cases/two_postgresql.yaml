before: |
  echo 'log_in() { PGPASSWORD=$2 psql -h 127.0.0.1 -U "$1" -Atc "select 4711" "$1" 2>&1 || :; }' >/root/functions
first: systemctl show -p MainPID postgresql@15-main; log_in shop 'for the shop'
steps:
  - data: |
      modules: [postgresql]
      postgresql:
        users: [{name: shop, password: SECRET(for the shop)}, {name: wiki, password: SECRET(for the wiki)}]
        databases: [{name: shop, owner: shop}, {name: wiki, owner: wiki}]
        access: [{database: all, user: all, from: 127.0.0.1/32}]
    holds: is 4711 log_in shop 'for the shop'; is 4711 log_in wiki 'for the wiki'
  - data: |
      modules: [postgresql]
      postgresql:
        users: [{name: shop, password: SECRET(for the shop)}, {name: wiki, password: SECRET(a rotated word)}]
        databases: [{name: shop, owner: shop}, {name: wiki, owner: wiki}]
        access: [{database: all, user: all, from: 127.0.0.1/32}]
    holds: soon is 4711 log_in wiki 'a rotated word'; lacks 4711 log_in wiki 'for the wiki'
remains: "[ $(ls /var/lib/postgresql/15/main/base | wc -l) = 5 ]"
