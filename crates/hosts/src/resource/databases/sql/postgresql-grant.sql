-- Defines `steps`: the statements that give the role :role exactly its rights in the current database. This is only
-- the start of a query, to which suil appends a SELECT.
--   :schema, :table  empty if the grant is for the whole database or a whole schema
--   :wanted          the rows (kind, privilege) that the role should have
--   :rank            the rank of what the grant is on; nothing is revoked from things of a lower rank
--   :excess          the condition for the rows of `granted` that are revoked
--   :later_excess    the same for `granted_later`
-- Kinds of things: d database, n schema, r table, s sequence.
-- Ranks, which also order the steps: 1 database, 2 schema, 3 table or sequence, 4 default privileges.
-- In `who`, the id is 0 for everyone, and -1 for a role that does not exist.
WITH who AS (
    SELECT CASE :role WHEN 'public' THEN 0 ELSE coalesce((SELECT oid::bigint FROM pg_roles WHERE rolname = :role), -1) END AS id,
        CASE :role WHEN 'public' THEN 'PUBLIC' ELSE quote_ident(:role) END AS name
),
wanted (kind, privilege) AS (VALUES :wanted),
-- The schemas that the grant covers.
spaces AS (
    SELECT oid, nspname, nspowner, coalesce(nspacl, acldefault('n', nspowner)) AS acl FROM pg_namespace
    WHERE nspname !~ '^pg_' AND nspname <> 'information_schema' AND :schema IN ('', nspname)
),
-- The objects that the grant covers. `word` is their keyword in a GRANT.
things (rank, kind, word, name, owner, acl) AS (
    SELECT 1, 'd', 'DATABASE', quote_ident(datname), datdba, coalesce(datacl, acldefault('d', datdba))
    FROM pg_database WHERE datname = current_database()
    UNION ALL
    SELECT 2, 'n', 'SCHEMA', quote_ident(nspname), nspowner, acl FROM spaces
    UNION ALL
    SELECT 3, k.kind, k.word, format('%I.%I', s.nspname, c.relname), c.relowner,
        coalesce(c.relacl, acldefault(k.kind::"char", c.relowner))
    FROM pg_class c
    JOIN spaces s ON s.oid = c.relnamespace
    JOIN (VALUES ('r', 'TABLE', 'rvmpf'), ('s', 'SEQUENCE', 'S')) AS k (kind, word, kinds) ON strpos(k.kinds, c.relkind::text) > 0
    -- Extensions decide themselves who may use their tables.
    WHERE :table IN ('', c.relname)
        AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
),
granted AS (
    SELECT t.kind, t.name, a.privilege_type AS privilege FROM things t, who, aclexplode(t.acl) a WHERE a.grantee::bigint = who.id
),
-- The roles that can make tables here. Their default privileges decide who may use these tables.
creators AS (
    SELECT r.oid, r.rolname FROM pg_roles r, who
    WHERE r.rolname !~ '^pg_' AND r.oid::bigint <> who.id AND EXISTS (
        SELECT FROM spaces s, aclexplode(s.acl) a
        WHERE a.privilege_type = 'CREATE' AND a.grantee <> 0 AND pg_has_role(r.oid, a.grantee, 'USAGE')
    )
),
-- The kinds of objects that may be created later. `space` is the oid of their schema and `place` its clause in a
-- statement; they are 0 and '' for the whole database.
later (kind, word, code, space, place) AS (
    SELECT k.*, coalesce(s.oid, 0), coalesce(' IN SCHEMA ' || quote_ident(s.nspname), '')
    FROM (VALUES ('r', 'TABLES', 'r'), ('s', 'SEQUENCES', 'S'), ('n', 'SCHEMAS', 'n')) AS k (kind, word, code)
    LEFT JOIN spaces s ON :schema <> ''
    WHERE :table = '' AND (:schema = '' OR k.kind <> 'n' AND s.oid IS NOT NULL)
),
-- The default privileges that the role has on them.
granted_later AS (
    SELECT l.*, d.defaclrole AS creator, a.privilege_type AS privilege
    FROM later l
    JOIN pg_default_acl d ON d.defaclobjtype::text = l.code AND d.defaclnamespace = l.space,
        who, aclexplode(d.defaclacl) a
    WHERE a.grantee::bigint = who.id AND d.defaclrole::bigint <> who.id
),
steps (rank, step) AS (
    SELECT rank, format('GRANT %s ON %s %s TO %s', rights, word, string_agg(name, ', ' ORDER BY name), (SELECT name FROM who))
    FROM (
        SELECT t.rank, t.word, t.name, string_agg(w.privilege, ', ' ORDER BY w.privilege) AS rights
        FROM things t JOIN wanted w ON w.kind = t.kind, who
        WHERE t.owner::bigint <> who.id
            AND (t.kind, t.name, w.privilege) NOT IN (SELECT g.kind, g.name, g.privilege FROM granted g)
        GROUP BY 1, 2, 3
    ) AS missing GROUP BY rank, word, rights
    UNION ALL
    SELECT rank, format('REVOKE %s ON %s %s FROM %s', rights, word, string_agg(name, ', ' ORDER BY name), (SELECT name FROM who))
    FROM (
        SELECT t.rank, t.word, t.name, string_agg(g.privilege, ', ' ORDER BY g.privilege) AS rights
        FROM things t JOIN granted g ON g.kind = t.kind AND g.name = t.name, who
        WHERE t.owner::bigint <> who.id AND t.rank >= :rank AND :excess
        GROUP BY 1, 2, 3
    ) AS excess GROUP BY rank, word, rights
    UNION ALL
    SELECT 4, format('ALTER DEFAULT PRIVILEGES FOR ROLE %I%s GRANT %s ON %s TO %s', c.rolname, l.place,
        string_agg(w.privilege, ', ' ORDER BY w.privilege), l.word, who.name)
    FROM creators c CROSS JOIN later l JOIN wanted w ON w.kind = l.kind CROSS JOIN who
    WHERE (l.kind, c.oid, w.privilege) NOT IN (SELECT g.kind, g.creator, g.privilege FROM granted_later g)
    GROUP BY c.rolname, l.place, l.word, who.name
    UNION ALL
    SELECT 4, format('ALTER DEFAULT PRIVILEGES FOR ROLE %I%s REVOKE %s ON %s FROM %s', pg_get_userbyid(g.creator), g.place,
        string_agg(g.privilege, ', ' ORDER BY g.privilege), g.word, who.name)
    FROM granted_later g, who WHERE :later_excess
    GROUP BY g.creator, g.place, g.word, who.name
)
