a database of a fresh PostgreSQL is made with its users, and rights come after them:
  resources:
    - {kind: database_user, name: shop, server: postgresql, password: geheim}
    - {kind: database, name: shop, server: postgresql, owner: shop, extensions: [pg_trgm]}
    - {kind: grant, name: others, server: postgresql, on: shop, to: public, rights: connect, ensure: absent}
    - {kind: database_user, name: report, server: postgresql}
    - {kind: grant, name: the report reads, server: postgresql, on: shop, to: report, rights: read}
  plan: |
    Create: create database user shop
      password: - -> the one in the data
      $ run_sql postgresql postgres <"$1"
      > 492 bytes to the private folder
    Create: create database shop
      owner: - -> shop
      encoding: - -> UTF8
      extensions: - -> pg_trgm
      $ run_sql postgresql postgres <"$1"
      > 1941 bytes to the private folder
    Remove: revoke connect on shop from everyone (PostgreSQL has no database `shop` yet; an earlier operation must create it)
      $ run_sql postgresql shop <"$1"
      > 4037 bytes to the private folder
    Create: create database user report
      $ run_sql postgresql postgres <"$1"
      > 108 bytes to the private folder
    Create: grant read on shop to report (PostgreSQL has no database `shop` yet; an earlier operation must create it)
      rights: - -> read
      $ run_sql postgresql shop <"$1"
      > 4187 bytes to the private folder
without a server, the plan needs its package:
  facts: {sql postgresql postgres: {server: absent, said: ""}}
  resources: [{kind: database_user, name: shop, server: postgresql}, {kind: database, name: old, server: postgresql, ensure: absent}]
  problem: |
    database_user `shop`: the node has no PostgreSQL
      help: declare the server's `package` and `service` before this resource
a server that does not answer is no empty server:
  facts: {sql mariadb mysql: {server: stopped, said: "ERROR 2002 (HY000): no socket"}}
  resources: [{kind: database, name: shop, server: mariadb}]
  problem: |
    database `shop`: MariaDB does not answer
      note: the node reported: ERROR 2002 (HY000): no socket
      help: start its service, or declare a `service` that runs before this resource
a server that refuses root is not a stopped server:
  facts: {sql mariadb mysql: {server: stopped, said: "ERROR 1045 (28000): Access denied for user 'root'@'localhost' (using password: NO)"}}
  resources: [{kind: database, name: shop, server: mariadb}]
  problem: |
    database `shop`: MariaDB refuses the login of suil
      note: the node reported: ERROR 1045 (28000): Access denied for user 'root'@'localhost' (using password: NO)
      help: give root its socket login: run `mariadb -p` on the node, and there `ALTER USER root@localhost IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('…');`
a server that the plan installs has nothing yet:
  facts:
    package mariadb-server: {tool: apt, lines: ""}
    sql mariadb mysql: {server: absent, said: ""}
  resources:
    - {kind: package, name: mariadb-server}
    - {kind: database, name: shop, server: mariadb}
    - {kind: database_user, name: shop, server: mariadb, host: 10.20.0.%, password: geheim}
    - {kind: grant, name: shop, server: mariadb, on: shop, to: shop@10.20.0.%, rights: write}
  plan: |
    Create: install mariadb-server
      mariadb-server: - -> installed
      $ package_change apt install - mariadb-server
    Create: create database shop (the node has no MariaDB yet; an earlier operation must create it)
      encoding: - -> utf8mb4
      $ run_sql mariadb mysql <"$1"
      > 60 bytes to the private folder
    Create: create database user shop@10.20.0.% (the node has no MariaDB yet; an earlier operation must create it)
      password: - -> the one in the data
      $ run_sql mariadb mysql <"$1"
      > 264 bytes to the private folder
    Create: grant write on shop to shop@10.20.0.% (the node has no MariaDB yet; an earlier operation must create it)
      rights: - -> write
      $ run_sql mariadb mysql <"$1"
      > 1425 bytes to the private folder
a database with content is not removed:
  facts:
    sql postgresql postgres: {state: present, owner: shop, encoding: UTF8}
    sql postgresql shop: {steps: "", content: 3 tables and views}
  resources: [{kind: database, name: shop, server: postgresql, ensure: absent}]
  problem: |
    database `shop`: it is not removed, because it has 3 tables and views
      help: set `purge` to remove the database with its content
a database goes with its content where the data says so:
  facts:
    sql postgresql postgres: {state: present, owner: shop, encoding: UTF8}
    sql postgresql shop: {steps: "", content: 3 tables and views}
  resources: [{kind: database, name: shop, server: postgresql, ensure: absent, purge: true}]
  plan: |
    Remove: remove database shop
      content: 3 tables and views -> -
      $ run_sql postgresql postgres <"$1"
      > 118 bytes to the private folder
an encoding of PostgreSQL cannot be changed:
  facts:
    sql postgresql postgres: {state: present, owner: shop, encoding: SQL_ASCII}
  resources: [{kind: database, name: shop, server: postgresql, encoding: UTF8}]
  problem: |
    database `shop`: its encoding is SQL_ASCII, not UTF8, and cannot be changed
      help: move its content into a new database with pg_dump and pg_restore, or remove `encoding`
what a database lacks is shown as the statements that run:
  facts:
    sql postgresql postgres: {state: present, owner: postgres, encoding: UTF8}
    sql postgresql shop: {steps: "CREATE EXTENSION pg_trgm SCHEMA public CASCADE", content: ""}
  resources: [{kind: database, name: shop, server: postgresql, owner: shop, encoding: utf-8, extensions: [pg_trgm]}]
  plan: |
    Change: change database shop
      owner: postgres -> shop
      + CREATE EXTENSION pg_trgm SCHEMA public CASCADE
      $ run_sql postgresql postgres <"$1"
      > 1942 bytes to the private folder
an extension that the server does not have is named:
  facts:
    sql postgresql postgres: {state: present, owner: shop, encoding: UTF8, unavailable: postgis}
    sql postgresql shop: {steps: "CREATE EXTENSION postgis", content: ""}
  resources: [{kind: database, name: shop, server: postgresql, extensions: [postgis]}]
  problem: |
    database `shop`: the server does not have the extension postgis
      help: install the package that contains it, such as `postgresql-contrib` or `postgresql-15-postgis-3`, earlier
a user has exactly the options of the data:
  facts:
    sql postgresql postgres: {state: present, options: superuser pg_monitor, first: "no", hash: "", password: ""}
  resources: [{kind: database_user, name: shop, server: postgresql, options: [createdb, pg_read_all_data]}]
  plan: |
    Change: change database user shop
      options: pg_monitor, superuser -> createdb, pg_read_all_data
      $ run_sql postgresql postgres <"$1"
      > 258 bytes to the private folder
the first user of a server keeps its options:
  facts:
    sql postgresql postgres: {state: present, options: superuser createdb, first: "yes", hash: "", password: ""}
  resources: [{kind: database_user, name: postgres, server: postgresql}]
  plan: ""
the rights of a user go before the user:
  facts:
    sql postgresql postgres: {state: present, options: "", first: "no", owns: "", used_in: shop}
  resources: [{kind: database_user, name: report, server: postgresql, ensure: absent}]
  plan: |
    Remove: remove database user report
      rights in: shop -> -
      $ run_sql postgresql postgres <"$1"
      > 649 bytes to the private folder
a user who owns a database is not removed:
  facts:
    sql postgresql postgres: {state: present, options: "", first: "no", owns: shop, used_in: shop}
  resources: [{kind: database_user, name: shop, server: postgresql, ensure: absent}]
  problem: |
    database_user `shop`: it is not removed, because the database `shop` belongs to it
      help: give `shop` another `owner` in the data, or remove the database
rights that differ are shown as the statements that run:
  facts:
    sql postgresql shop: {steps: "GRANT SELECT ON TABLE public.a TO report\nREVOKE INSERT ON TABLE public.a FROM report", granted: "true"}
    sql mariadb mysql: {steps: "REVOKE INSERT ON `shop`.* FROM 'report'@'localhost'", granted: "true", role: ""}
  resources:
    - {kind: grant, name: a, server: postgresql, on: shop, to: report, rights: read}
    - {kind: grant, name: b, server: mariadb, on: shop, to: report, rights: read}
  plan: |
    Change: grant read on shop to report
      + GRANT SELECT ON TABLE public.a TO report
      + REVOKE INSERT ON TABLE public.a FROM report
      $ run_sql postgresql shop <"$1"
      > 4187 bytes to the private folder
    Change: grant read on shop to report@localhost
      + REVOKE INSERT ON `shop`.* FROM 'report'@'localhost'
      $ run_sql mariadb mysql <"$1"
      > 1195 bytes to the private folder
rights need their user, and a table that exists:
  facts:
    sql postgresql shop: {steps: "", granted: "false", role: missing}
    sql postgresql other: {steps: "", granted: "false", part: missing}
  resources:
    - {kind: grant, name: a, server: postgresql, on: shop, to: report, rights: read}
    - {kind: grant, name: b, server: postgresql, on: other.public.orders, to: report, rights: read}
  problem: |
    grant `a`: PostgreSQL has no user `report`
      help: declare `database_user("report", …)` before this resource
    grant `b`: `other.public.orders` does not exist
      help: create it first, or grant the rights on `other`, with all that is added later
a user of MariaDB who has another password gets the new one:
  facts:
    sql mariadb mysql: {state: present, hash: "mysql_native_password:0000", options: ""}
  resources: [{kind: database_user, name: shop, server: mariadb, password: secret}]
  plan: |
    Change: change database user shop@localhost
      password: another one -> the one in the data
      $ run_sql mariadb mysql <"$1"
      > 264 bytes to the private folder
a user of MariaDB who has the password stays as it is, whatever the plugin is:
  facts:
    # The sha256 of the verifiers of `secret`.
    sql mariadb mysql: {state: present, hash: "ed25519:7a9d49a4d5d70f9e4e36d187f672926f7f1f8c5387e5fc1f36a4057b911097b7", options: ""}
  resources: [{kind: database_user, name: shop, server: mariadb, password: secret}]
  plan: ""
root of MariaDB logs in by socket alone as it comes:
  facts:
    # The plugins mysql_native_password with `invalid`, and unix_socket.
    sql mariadb mysql: {state: present, hash: "mysql_native_password:f1234d75178d892a133a410355a5a990cf75d2f33eba25d575943d4df632f3a4 unix_socket:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855", options: ""}
  resources: [{kind: database_user, name: root, server: mariadb, options: [unix_socket]}]
  plan: ""
a user of MariaDB without a password is refused:
  resources: [{kind: database_user, name: shop, server: mariadb}]
  problem: |
    database_user `shop`: everyone could log in as this user
      expected a `password`, or `options = "unix_socket"` for the system's user of that name
