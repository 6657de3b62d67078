-- The state of the role :role. Its verifier, the stored form of its password, never leaves the server: `hash` has only
-- the start of the verifier with the salt, and `password` the sha256 of the whole verifier.
SELECT 'state=present',
    'options=' || concat_ws(' ',
        CASE WHEN rolsuper THEN 'superuser' END, CASE WHEN rolcreatedb THEN 'createdb' END,
        CASE WHEN rolcreaterole THEN 'createrole' END, CASE WHEN rolreplication THEN 'replication' END,
        CASE WHEN rolbypassrls THEN 'bypassrls' END, CASE WHEN NOT rolcanlogin THEN 'nologin' END,
        (SELECT string_agg(g.rolname, ' ') FROM pg_auth_members m JOIN pg_roles g ON g.oid = m.roleid
         WHERE m.member = r.oid AND g.rolname ~ '^pg_')),
    -- The first role of a server has the oid 10. It keeps its options: without them, the server would have no
    -- administrator.
    'first=' || CASE WHEN r.oid = 10 THEN 'yes' ELSE 'no' END,
    'hash=' || coalesce(substring(rolpassword FROM '^SCRAM-SHA-256[$][0-9]+:[^$]+'), ''),
    'password=' || coalesce(encode(sha256(convert_to(rolpassword, 'UTF8')), 'hex'), ''),
    'owns=' || coalesce((SELECT string_agg(datname, ' ' ORDER BY datname) FROM pg_database WHERE datdba = r.oid), ''),
    -- The databases in which the role has rights or objects.
    'used_in=' || coalesce((
        SELECT string_agg(datname, ' ' ORDER BY datname) FROM pg_database d
        WHERE datallowconn AND EXISTS (
            SELECT FROM pg_shdepend s
            WHERE s.dbid = d.oid AND s.refclassid = 'pg_authid'::regclass AND s.refobjid = r.oid
        )), '')
FROM pg_authid r WHERE rolname = :role
