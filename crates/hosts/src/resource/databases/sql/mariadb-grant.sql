-- The statements that give the user :grantee exactly its rights on a database or one of its tables.
--   :wanted   a query with one row for each privilege that the user should have
--   :table    the name of the table, or '' for the whole :database
--   :pattern  the name of the database as MariaDB stores it in the grant: for a whole database, `_` is escaped
--   :target   what follows ON in the GRANT: `pattern`.* or `pattern`.`table`
--   :excess   the condition for the rows of `granted` that are revoked
-- The column `place` is the table of a granted privilege, or '' for the whole database. Only :excess reads it.
-- This is only the start of a query: suil appends a SELECT from `steps`. `turn` orders them, GRANT before REVOKE.
WITH wanted (privilege) AS (:wanted),
granted (place, target, privilege) AS (
    SELECT '', CONCAT('`', TABLE_SCHEMA, '`.*'), PRIVILEGE_TYPE FROM information_schema.SCHEMA_PRIVILEGES
    WHERE GRANTEE = :grantee AND TABLE_SCHEMA IN (:pattern, :database) AND :table = ''
    UNION ALL
    SELECT TABLE_NAME, CONCAT('`', TABLE_SCHEMA, '`.`', TABLE_NAME, '`'), PRIVILEGE_TYPE FROM information_schema.TABLE_PRIVILEGES
    WHERE GRANTEE = :grantee AND TABLE_SCHEMA = :database AND :table IN ('', TABLE_NAME)
),
steps (turn, step) AS (
    SELECT 1, CONCAT('GRANT ', GROUP_CONCAT(privilege ORDER BY privilege SEPARATOR ', '), ' ON ', :target, ' TO ', :grantee)
    FROM wanted WHERE privilege NOT IN (SELECT g.privilege FROM granted g WHERE g.target = :target)
    HAVING COUNT(*) > 0
    UNION ALL
    SELECT 2, CONCAT('REVOKE ', GROUP_CONCAT(privilege ORDER BY privilege SEPARATOR ', '), ' ON ', target, ' FROM ', :grantee)
    FROM granted WHERE :excess GROUP BY target
)
