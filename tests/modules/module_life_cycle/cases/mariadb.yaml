before: |
  echo 'sql() { mariadb -NBre "$1"; }' >/root/functions; . /root/functions
  install_packages mariadb-server
  sql "CREATE DATABASE shop; CREATE TABLE shop.orders AS SELECT 7; CREATE USER root@'%' IDENTIFIED BY 'x'"
  printf '[mysqld]\nbind-address=0.0.0.0\nmax-connections = 77\n' >/etc/mysql/mariadb.conf.d/99-local.cnf
whole: is 7 sql 'SELECT * FROM shop.orders'
# The server has a setting that it has not loaded, and the steps before this one need it so.
undone_step: 15
steps:
  - run: cd /etc/mysql; mv my.cnf old.cnf; echo '[mysqld]' >my.cnf
    data: "modules: [mariadb]"
    fails: ["/etc/mysql/my.cnf does not include", "`!includedir /etc/mysql/mariadb.conf.d/`"]
    holds: "[ ! -e /etc/mysql/mariadb.conf.d/60-suil.cnf ] || exit; mv /etc/mysql/old.cnf /etc/mysql/my.cnf"
  - data: |
      modules: [mariadb]
      mariadb:
        settings:
          max_connections: 300
          read_only: yes
          skip-name-resolve: ""
          sql_mode: ""
          tmp_table_size: 32M
          long_query_time: 2
          log_slow_filter: full_scan,admin
          transaction-isolation: READ-COMMITTED
          log_bin: changes
          report_host: 'a #b\n"'
          init_connect: "'SET NAMES utf8'"
    fails:
      - "`bind-address` is `0.0.0.0`, not `127.0.0.1`, because of /etc/mysql/mariadb.conf.d/99-local.cnf:2"
      - "`max_connections` is `77`, not `300`, because of /etc/mysql/mariadb.conf.d/99-local.cnf:3"
      - "`root@%` can log in over the network"
  - run: rm /etc/mysql/mariadb.conf.d/99-local.cnf
    fails: ["`max_connections` is `77`, not `300`", at the last start]
  - run: systemctl restart mariadb
    fails: ["`root@%` can log in over the network"]
  - run: sql "ALTER USER root@'%' ACCOUNT LOCK"
    holds: |
      is '1,1,300,a #b\n",SET NAMES utf8' sql "SELECT CONCAT_WS(',', @@read_only + 0, @@skip_name_resolve + 0, @@max_connections, @@report_host, @@init_connect)"
      lacks 0.0.0.0:3306 ss -ltn
  - run: sql "SET GLOBAL tmp_table_size = 33554432, GLOBAL long_query_time = 2, GLOBAL log_slow_filter = 'full_scan,admin'"
    says: [nothing to do]
  - run: |
      sql "SET GLOBAL max_connections = 20, GLOBAL tx_isolation = 'SERIALIZABLE'"
      printf '[mysqld]\nskip-log-bin\nlog_slow_query_time = 9\n' >/etc/mysql/mariadb.conf.d/99-local.cnf
    fails:
      - "`max_connections` is `20`, not `300`, because of SET GLOBAL"
      - "`transaction-isolation` is `SERIALIZABLE`"
      - "`log_bin` is `OFF`, not `changes`, because of /etc/mysql/mariadb.conf.d/99-local.cnf:2"
      - "`long_query_time` is `9`, not `2`"
  - run: rm /etc/mysql/mariadb.conf.d/99-local.cnf
    data: "{modules: [mariadb], mariadb: {settings: {open_files_limit: 2000000000}}}"
    fails: [LimitNOFILE of its service]
  - run: |
      sql "CREATE DEFINER = root@'%' VIEW shop.seen AS SELECT 7; CREATE DEFINER = root@'%' SQL SECURITY INVOKER VIEW shop.free AS SELECT 7"
      sql "CREATE DEFINER = root@'%' TRIGGER shop.fired BEFORE INSERT ON shop.orders FOR EACH ROW SET @a = 1"
      sql "CREATE DEFINER = root@'%' PROCEDURE shop.called() SELECT 1; CREATE DEFINER = root@'%' EVENT shop.timed ON SCHEDULE EVERY 1 DAY DO SELECT 1"
    data: |
      modules: [mariadb]
      mariadb: {settings: {max_connections: 200}, users: [{name: root, host: "%", absent: yes}]}
    fails: ["would fail: procedure shop.called, trigger shop.fired, view shop.seen, event shop.timed"]
    holds: is 7 sql 'SELECT * FROM shop.seen'
  - run: sql 'DROP VIEW shop.seen; DROP TRIGGER shop.fired; DROP PROCEDURE shop.called; DROP EVENT shop.timed'
    holds: is 200,0 sql "SELECT CONCAT(@@max_connections, ',', @@read_only + 0)"; lacks % sql 'SELECT Host FROM mysql.user'
  - run: sql 'CREATE TABLE shop.Customers AS SELECT 8'
    data: "{modules: [mariadb], mariadb: {settings: {lower_case_table_names: 1}}}"
    fails: ["^\nnote: shop.Customers has capitals\nnote: so suil does not change"]
    holds: is 8 sql 'SELECT * FROM shop.Customers'
  - run: sql "CREATE USER locked@localhost IDENTIFIED BY 'a-secret' ACCOUNT LOCK; CREATE USER due@localhost IDENTIFIED BY 'a-secret' PASSWORD EXPIRE"
    data: |
      modules: [mariadb]
      mariadb: {users: [{name: locked, password: SECRET(a-secret)}, {name: due, password: SECRET(a-secret)}]}
    fails: ["`locked@localhost` is locked", "`due@localhost` has an expired password"]
    holds: has 4151 sh -c 'mariadb -u locked -pa-secret 2>&1 || true'
  - run: |
      sql "ALTER USER locked@localhost WITH MAX_USER_CONNECTIONS -1 ACCOUNT UNLOCK"
      sql "SET timestamp = 1000000000; ALTER USER due@localhost IDENTIFIED BY 'a-secret' PASSWORD EXPIRE INTERVAL 9 DAY"
    fails: ["`locked@localhost` is not allowed any connections", "`due@localhost` has an expired password"]
    holds: has 1226 sh -c 'mariadb -u locked -pa-secret 2>&1 || true'; has 1820 sh -c 'mariadb -u due -pa-secret -e "SELECT 1" 2>&1 || true'
  - run: sql "ALTER USER locked@localhost WITH MAX_USER_CONNECTIONS 0; ALTER USER due@localhost IDENTIFIED BY 'a-secret'"
    holds: for name in locked due; do is 1 mariadb -u $name -pa-secret -NBe 'SELECT 1'; done
  - run: sql "CREATE USER dump@localhost; GRANT SUPER ON *.* TO dump@localhost WITH GRANT OPTION; GRANT INSERT ON shop.* TO dump@localhost"
    data: |
      modules: [mariadb]
      mariadb:
        databases: [{name: shop, collation: utf8mb4_bin}, {name: old, collation: latin1_german2_ci}, {name: a, encoding: utf8, collation: utf8_general_ci}, {name: b, collation: uca1400_ai_ci}]
        users:
          - {name: dump, password: SECRET(a-secret), server_rights: [backup]}
          - {name: watch, password: SECRET(a-secret), server_rights: [monitoring, replication]}
          - {name: plain, password: SECRET(a-secret), server_rights: []}
    holds: |
      has 'CREATE TABLE' mariadb-dump -u dump -pa-secret --routines --events --flush-logs shop
      lacks OPTION sql 'SHOW GRANTS FOR dump@localhost'
      lacks SUPER sql 'SHOW GRANTS FOR dump@localhost'; has INSERT sql 'SHOW GRANTS FOR dump@localhost'
      mariadb -u watch -pa-secret -e 'SHOW SLAVE STATUS; SHOW MASTER STATUS'
      has utf8mb4_bin sql 'SHOW CREATE DATABASE shop'; has latin1_german2_ci sql 'SHOW CREATE DATABASE old'
  - run: |
      sql 'CREATE USER wild@localhost, member@localhost, wide@localhost; CREATE ROLE writers; GRANT ALL ON shop.* TO writers'
      sql 'GRANT ALL ON `sh%`.* TO wild@localhost; GRANT writers TO member@localhost; GRANT INSERT ON *.* TO wide@localhost'
    data: |
      modules: [mariadb]
      mariadb:
        databases: [{name: shop}]
        grants: [{database: shop, to: wild, rights: all, absent: yes}, {database: shop, to: member, rights: read}, {database: shop, to: wide, rights: read}]
    fails:
      - "`wild@localhost` has rights on `shop` through the pattern sh%"
      - "`member@localhost` has rights on `shop` through the role writers"
      - "`wide@localhost` has rights on `shop` through a grant on *.*"
  - run: sql 'REVOKE ALL ON `sh%`.* FROM wild@localhost; DROP ROLE writers; REVOKE INSERT ON *.* FROM wide@localhost'
    holds: is 7 mariadb -u member -NBe 'SELECT * FROM shop.orders'; has 1142 sh -c 'mariadb -u wide -e "INSERT INTO shop.orders VALUES (1)" 2>&1 || true'
  - data: "{modules: [mariadb], mariadb: {settings: {slow_query_log: yes, slow_query_log_file: /srv/logs/slow.log}}}"
    fails: ["the user mysql cannot write to `/srv/logs/slow.log`", data/roles/]
  - run: install -d -o mysql /srv/logs; systemctl restart mariadb
    holds: "[ -s /srv/logs/slow.log ]"
