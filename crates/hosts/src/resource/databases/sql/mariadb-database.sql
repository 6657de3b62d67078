-- Counts what the database :name contains. This is only the start of a query: suil appends a SELECT from `content`.
WITH content (kind, number) AS (
    SELECT 'tables and views', COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = :name
    UNION ALL
    SELECT 'functions', COUNT(*) FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = :name
)
