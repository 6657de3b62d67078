-- The state of a user. `hash` has the ways to log in, each as `plugin:digest`, so that no verifier leaves the server.
-- A verifier is the stored form of a password, here `authentication_string`.
SELECT 'state=present',
    CONCAT('hash=', CONCAT_WS(' ',
        CONCAT(JSON_VALUE(Priv, '$.plugin'), ':', SHA2(COALESCE(JSON_VALUE(Priv, '$.authentication_string'), ''), 256)),
        -- `auth_or` has the user's further ways to log in.
        CONCAT(JSON_VALUE(Priv, '$.auth_or[0].plugin'), ':', SHA2(COALESCE(JSON_VALUE(Priv, '$.auth_or[0].authentication_string'), ''), 256)),
        CONCAT(JSON_VALUE(Priv, '$.auth_or[1].plugin'), ':', SHA2(COALESCE(JSON_VALUE(Priv, '$.auth_or[1].authentication_string'), ''), 256)),
        CONCAT(JSON_VALUE(Priv, '$.auth_or[2].plugin'), ':', SHA2(COALESCE(JSON_VALUE(Priv, '$.auth_or[2].authentication_string'), ''), 256)))),
    CONCAT('options=', IF(COALESCE(JSON_VALUE(Priv, '$.ssl_type'), 0) > 0, 'tls', ''))
FROM mysql.global_priv WHERE User = :user AND Host = :host
