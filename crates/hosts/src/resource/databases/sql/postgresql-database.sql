-- The start of a query, to which suil appends a SELECT. It defines two tables:
--   steps    the statements that give the current database its :extensions, and its :owner the right to make tables
--            in `public`, which an owner has anyway from version 15 on; `rank` is their order
--   content  the number of objects in the database, without those of the system and of extensions (deptype 'e')
WITH wanted (name) AS (SELECT unnest(ARRAY[:extensions]::text[])),
steps (rank, step) AS (
    -- A few extensions choose their schema themselves.
    SELECT 1, format('CREATE EXTENSION %I%s CASCADE', name, CASE WHEN EXISTS (
        SELECT FROM pg_available_extension_versions v WHERE v.name = wanted.name AND v.schema IS NOT NULL
    ) THEN '' ELSE ' SCHEMA public' END)
    FROM wanted WHERE name NOT IN (SELECT extname FROM pg_extension)
    UNION ALL
    SELECT 2, format('GRANT USAGE, CREATE ON SCHEMA public TO %I', :owner)
    FROM pg_namespace n
    WHERE n.nspname = 'public' AND :owner <> '' AND NOT EXISTS (
        SELECT FROM aclexplode(coalesce(n.nspacl, acldefault('n', n.nspowner))) a JOIN pg_roles r ON r.rolname = :owner
        -- The grantee 0 is everyone.
        WHERE a.privilege_type = 'CREATE' AND a.grantee <> 0 AND pg_has_role(r.oid, a.grantee, 'USAGE')
    )
),
content (kind, number) AS (
    SELECT 'tables and views', count(*) FROM pg_class c
    WHERE relkind IN ('r', 'v', 'm', 'p', 'f') AND relnamespace IN (SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema')
        AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
    UNION ALL
    SELECT 'functions', count(*) FROM pg_proc p
    WHERE pronamespace IN (SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema')
        AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_proc'::regclass AND d.objid = p.oid AND d.deptype = 'e')
    UNION ALL
    SELECT 'large objects', count(*) FROM pg_largeobject_metadata
)
