-- A further column for the query in postgresql-grant.sql: the users who can no longer connect if its `steps` take that
-- right from everyone. The row of `things` with the kind 'd' is the database, and the grantee 0 is everyone.
'shut_out=' || (
    SELECT coalesce(string_agg(u.rolname, E'\n' ORDER BY u.rolname), '') FROM pg_roles u, things t
    WHERE t.kind = 'd' AND u.rolcanlogin AND NOT u.rolsuper
        AND EXISTS (SELECT FROM steps WHERE step LIKE 'REVOKE CONNECT% ON DATABASE %')
        AND NOT EXISTS (
            SELECT FROM aclexplode(t.acl) a
            WHERE a.privilege_type = 'CONNECT' AND CASE a.grantee WHEN 0 THEN false ELSE pg_has_role(u.oid, a.grantee, 'USAGE') END
        )
)
