node: databases
before: start_postgresql && sql postgres 'CREATE ROLE report'
attributes: {name: shop, server: postgresql}
holds: is shop sql shop 'SELECT current_database()'
changes:
  owner: {to: report, holds: is report sql shop "SELECT datdba::regrole FROM pg_database WHERE datname = 'shop'"}
  extensions: {to: [pg_trgm], holds: "is 1 sql shop \"SELECT similarity('a', 'a')\""}
  ensure: {to: absent, shown: remove, holds: "! sql shop 'SELECT 1'"}
  encoding: {to: LATIN1, with: {ensure: null}, holds: is LATIN1 sql shop 'SHOW server_encoding'}
  collation: {to: C, with: {ensure: null, encoding: null}, before: sql postgres 'DROP DATABASE shop', holds: is C sql shop "SELECT datcollate FROM pg_database WHERE datname = 'shop'"}
  purge: {to: true, with: {ensure: absent}, before: sql shop 'CREATE TABLE a ()', shown: 1 tables, holds: "! sql shop 'SELECT 1'"}
  server: another server has other databases, as in `e2e::databases_on_nodes`
texts: {}
in_the_way: it has no path
failure: {with: {owner: nobody}, state: sql postgres '\l'}
undo: a database holds data
