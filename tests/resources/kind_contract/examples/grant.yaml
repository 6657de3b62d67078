node: databases
before: |
  start_postgresql && sql postgres 'CREATE ROLE report' && sql postgres 'CREATE ROLE other' && sql postgres 'CREATE DATABASE shop'
  sql shop 'CREATE TABLE a (n int); CREATE TABLE b (n int)'
attributes: {name: reading, server: postgresql, "on": shop, to: report, rights: read}
holds: sql shop 'SET ROLE report; TABLE a; TABLE b'
changes:
  rights: {to: write, holds: sql shop 'SET ROLE report; INSERT INTO a VALUES (1)'}
  to: {to: other, holds: sql shop 'SET ROLE other; INSERT INTO a VALUES (1)'}
  ensure: {to: absent, shown: revoke, holds: "! sql shop 'SET ROLE other; TABLE a'"}
  "on": {to: shop.public.b, with: {ensure: null}, holds: "sql shop 'SET ROLE other; TABLE b' && ! sql shop 'SET ROLE other; TABLE a'"}
  server: another server has other rights, as in `e2e::databases_on_nodes`
texts:
  name: {holds: sql shop 'SET ROLE report; TABLE a'}
in_the_way: it has no path
failure:
  before: sql postgres 'ALTER DATABASE shop SET default_transaction_read_only = on'
  with: {rights: write}
  state: sql shop '\dp'
gone: "! sql shop 'SET ROLE report; TABLE a'"
undo_state: sql shop "SELECT * FROM information_schema.table_privileges WHERE grantee = 'report'; SELECT defaclobjtype, defaclacl FROM pg_default_acl"
