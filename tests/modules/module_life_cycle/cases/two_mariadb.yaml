before: |
  echo 'log_in() { MYSQL_PWD=$2 mariadb -u "$1" -Nse "select 4711" "$1" 2>&1 || :; }' >/root/functions
first: systemctl show -p MainPID mariadb; log_in shop 'for the shop'
steps:
  - data: |
      modules: [mariadb]
      mariadb:
        users: [{name: shop, password: SECRET(for the shop)}, {name: wiki, password: SECRET(for the wiki)}]
        databases: [{name: shop}, {name: wiki}]
        grants: [{database: shop, to: shop, rights: all}, {database: wiki, to: wiki, rights: all}]
    holds: is 4711 log_in shop 'for the shop'; is 4711 log_in wiki 'for the wiki'
  - data: |
      modules: [mariadb]
      mariadb:
        users: [{name: shop, password: SECRET(for the shop)}, {name: wiki, password: SECRET(a rotated word)}]
        databases: [{name: shop}, {name: wiki}]
        grants: [{database: shop, to: shop, rights: all}, {database: wiki, to: wiki, rights: all}]
    holds: soon is 4711 log_in wiki 'a rotated word'; lacks 4711 log_in wiki 'for the wiki'
remains: ls -d /var/lib/mysql/shop /var/lib/mysql/wiki
