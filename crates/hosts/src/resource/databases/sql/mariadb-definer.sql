-- The state of a user who should be absent. `defines` lists the objects that run with the rights of that user, their
-- "definer", and fail without that user. `place` is the database of an object.
WITH defined (kind, place, name, definer) AS (
    SELECT 'view', TABLE_SCHEMA, TABLE_NAME, DEFINER FROM information_schema.VIEWS WHERE SECURITY_TYPE = 'DEFINER'
    UNION ALL SELECT 'trigger', TRIGGER_SCHEMA, TRIGGER_NAME, DEFINER FROM information_schema.TRIGGERS
    UNION ALL SELECT LOWER(type), db, name, definer FROM mysql.proc WHERE security_type = 'DEFINER'
    UNION ALL SELECT 'event', db, name, definer FROM mysql.event
)
SELECT 'state=present', CONCAT('defines=', IFNULL((
    SELECT GROUP_CONCAT(CONVERT(CONCAT(kind, ' ', place, '.', name) USING utf8mb4) ORDER BY place, name SEPARATOR ', ')
    FROM defined WHERE CONVERT(definer USING utf8mb4) = CONCAT(:user, '@', :host)), ''))
FROM mysql.global_priv WHERE User = :user AND Host = :host
