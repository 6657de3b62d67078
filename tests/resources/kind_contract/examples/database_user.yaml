node: databases
before: start_postgresql
attributes: {name: report, server: postgresql, password: one}
holds: is report log_in one 'SELECT current_user'
changes:
  password: {to: two, shown: password, holds: is report log_in two 'SELECT current_user'}
  options: {to: [createdb], holds: log_in two 'CREATE DATABASE own' && log_in two 'DROP DATABASE own'}
  ensure: {to: absent, shown: remove, holds: "! log_in two 'SELECT 1'"}
  host: it is only for MariaDB, as in `e2e::databases_on_nodes`
  server: another server has other users
texts:
  password: {holds: is report log_in "$TEXT" 'SELECT current_user'}
in_the_way: it has no path
failure: {with: {password: two, options: [pg_nothing]}, state: sql postgres 'TABLE pg_authid'}
gone: "! log_in one 'SELECT 1'"
undo_state: sql postgres "SELECT to_jsonb(role) - 'oid' FROM pg_authid AS role"
