# shellcheck shell=sh disable=SC2154
# (undo/states.sh sets the variables that begin with `state_`.)
# The states of databases, their users and their rights in the journal. suil has checked that the names need no escapes.

# postgresql_ask DATABASE: runs the query on stdin, whose rows are names and values. It prints nothing if the database is missing.
postgresql_ask() (
    cd /
    state_said=$(postgresql_client -v ON_ERROR_STOP=1 -F "$fact_tab" -d "$1" 2>&1) ||
        case $state_said in *'database "'*'" does not exist'*) exit 0 ;; *) exit 1 ;; esac
    [ -z "$state_said" ] || printf '%s\n' "$state_said"
)

state_read_postgresql_database() {
    postgresql_ask postgres <<END
SELECT line.* FROM pg_database, LATERAL (VALUES ('owner', quote_ident(pg_get_userbyid(datdba))), ('stays', 'it may hold data')) line
WHERE datname = '$1';
END
}

state_restore_postgresql_database() {
    state_get owner && printf 'ALTER DATABASE "%s" OWNER TO %s;\n' "$1" "$state_value" | run_sql postgresql postgres
}

state_read_postgresql_user() {
    postgresql_ask postgres <<END
SELECT name, value FROM pg_authid r, LATERAL (
    VALUES ('options', concat_ws(' ', CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END, CASE WHEN rolsuper THEN 'SUPERUSER' END,
        CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END,
        CASE WHEN rolreplication THEN 'REPLICATION' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END)),
        ('!password', quote_literal(rolpassword))
    UNION ALL SELECT DISTINCT 'member of ' || quote_ident(pg_get_userbyid(roleid)), 'yes' FROM pg_auth_members WHERE member = r.oid
    UNION ALL SELECT DISTINCT 'stays', 'it owns data' FROM pg_shdepend
        WHERE refobjid = r.oid AND deptype = 'o' AND classid <> 'pg_default_acl'::regclass
) line (name, value) WHERE rolname = '$1' AND value IS NOT NULL AND name !~ '[[:cntrl:]]';
END
}

state_restore_postgresql_user() {
    if ! state_get options; then
        # It owns nothing, so this removes only its rights.
        printf '%s\n' "SELECT datname FROM pg_database d WHERE EXISTS (SELECT FROM pg_shdepend WHERE dbid = d.oid AND refobjid = '\"$1\"'::regrole);" |
            postgresql_ask postgres | while IFS= read -r state_database; do
                printf '%s\n' "DROP OWNED BY \"$1\";" | run_sql postgresql "$state_database"
            done
        printf '%s\n' "DROP OWNED BY \"$1\"; DROP ROLE \"$1\";" | run_sql postgresql postgres
        return
    fi
    state_options=$state_value
    for state_word in SUPERUSER CREATEDB CREATEROLE REPLICATION BYPASSRLS; do
        case $state_value in *"$state_word"*) ;; *) state_options="$state_options NO$state_word" ;; esac
    done
    {
        state_get options "$state_now" || printf '%s\n' "CREATE ROLE \"$1\";"
        ! state_has_changed options || printf '%s\n' "ALTER ROLE \"$1\" $state_options;"
        ! state_has_changed '!password' || printf 'ALTER ROLE "%s" PASSWORD %s;\n' "$1" "${state_value:-NULL}"
        state_for_each "$state_changes" postgresql_print_membership "\"$1\""
    } | run_sql postgresql postgres
}

postgresql_print_membership() {
    case $2 in 'member of '*) sql_print_right "$1" "${2#member of }" "$3" ;; esac
}

# sql_print_right USER RIGHT yes|''
sql_print_right() {
    if [ -n "$3" ]; then printf 'GRANT %s TO %s;\n' "$2" "$1"; else printf 'REVOKE %s FROM %s;\n' "$2" "$1"; fi
}

# KEY is `ROLE in DATABASE`. The rights of an owner are left out.
state_read_postgresql_rights() {
    postgresql_ask "${1#* in }" <<END
SELECT DISTINCT name, 'yes' FROM (
    SELECT a.privilege_type || ' ON ' || thing.name AS name, a.grantee, owner FROM (
        SELECT 'DATABASE ' || quote_ident(datname), datdba, coalesce(datacl, acldefault('d', datdba))
        FROM pg_database WHERE datname = current_database()
        UNION ALL SELECT 'SCHEMA ' || quote_ident(nspname), nspowner, nspacl FROM pg_namespace
        WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
        UNION ALL SELECT CASE relkind WHEN 'S' THEN 'SEQUENCE ' ELSE 'TABLE ' END || format('%I.%I', nspname, relname), relowner, relacl
        FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
        UNION ALL SELECT CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'n' THEN 'SCHEMAS' END ||
            ', FOR ROLE ' || quote_ident(pg_get_userbyid(defaclrole)) || coalesce(' IN SCHEMA ' || quote_ident(nspname), ''), defaclrole, defaclacl
        FROM pg_default_acl LEFT JOIN pg_namespace n ON n.oid = defaclnamespace
    ) thing (name, owner, acl), aclexplode(acl) a
) rights WHERE grantee <> owner AND name !~ '[[:cntrl:]]'
    AND grantee = CASE '${1%% in *}' WHEN 'public' THEN 0::oid ELSE (SELECT oid FROM pg_roles WHERE rolname = '${1%% in *}') END ORDER BY 1;
END
}

state_restore_postgresql_rights() {
    state_role=\"${1%% in *}\"
    [ "$state_role" != '"public"' ] || state_role=PUBLIC
    { echo 'BEGIN;' && state_for_each "$state_changes" postgresql_print_right "$state_role" && echo 'COMMIT;'; } |
        run_sql postgresql "${1#* in }"
}

postgresql_print_right() {
    case ${2#* ON } in
    TABLES,* | SEQUENCES,* | SCHEMAS,*) printf 'ALTER DEFAULT PRIVILEGES %s ' "${2#*, }" && sql_print_right "$1" "${2%%, *}" "$3" ;;
    *) sql_print_right "$@" ;;
    esac
}

state_read_mariadb_database() {
    mariadb_client <<END
SELECT 'collation', DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = '$1'
UNION ALL SELECT 'stays', 'it may hold data' FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = '$1';
END
}

state_restore_mariadb_database() {
    state_get collation && printf '%s\n' "ALTER DATABASE \`$1\` COLLATE '$state_value';" | run_sql mariadb mysql
}

# KEY is `USER@HOST`. The login includes the rights on the whole server.
state_read_mariadb_user() {
    state_account="'${1%@*}'@'${1##*@}'"
    mariadb_client <<END
SELECT '!login', HEX(Priv) FROM mysql.global_priv WHERE User = '${1%@*}' AND Host = '${1##*@}';
SELECT CONCAT(PRIVILEGE_TYPE, ' ON \`', REPLACE(TABLE_SCHEMA, '\`', '\`\`'), '\`.', place), 'yes' FROM (
    SELECT GRANTEE, PRIVILEGE_TYPE, TABLE_SCHEMA, '*' AS place FROM information_schema.SCHEMA_PRIVILEGES
    UNION ALL SELECT GRANTEE, PRIVILEGE_TYPE, TABLE_SCHEMA, CONCAT('\`', REPLACE(TABLE_NAME, '\`', '\`\`'), '\`') FROM information_schema.TABLE_PRIVILEGES
) rights WHERE GRANTEE = "$state_account" AND PRIVILEGE_TYPE <> 'USAGE' AND CONCAT(TABLE_SCHEMA, place) NOT REGEXP '[[:cntrl:]]' ORDER BY 1;
END
}

state_restore_mariadb_user() {
    state_account="'${1%@*}'@'${1##*@}'"
    if ! state_get '!login'; then
        printf '%s\n' "DROP USER IF EXISTS $state_account;" | run_sql mariadb mysql
        return
    fi
    state_login="REPLACE INTO mysql.global_priv VALUES ('${1##*@}', '${1%@*}', UNHEX('$state_value')); FLUSH PRIVILEGES;"
    {
        ! state_has_changed '!login' || printf '%s\n' "$state_login"
        state_for_each "$state_changes" mariadb_print_right "$state_account"
        # A grant may rewrite the login.
        ! state_has_changed '!login' || printf '%s\n' "$state_login"
    } | run_sql mariadb mysql
}

mariadb_print_right() {
    case $2 in *' ON '*) sql_print_right "$@" ;; esac
}
