# shellcheck shell=sh
# Changes databases, their users and rights.

# run_sql SERVER DATABASE: runs the statements on stdin, up to the first that fails. They may contain a verifier, so the
# server does not log them, and a message has no part of them.
run_sql() {
    cd /
    case $1 in
        postgresql)
            {
                printf '%s\n' '\set VERBOSITY terse' "SET log_statement = 'none';" 'SET log_min_duration_statement = -1;' \
                    "SET log_min_error_statement = 'panic';" "SET client_min_messages = 'warning';"
                cat
            } | postgresql_client -v ON_ERROR_STOP=1 -d "$2" >/dev/null
            ;;
        mariadb)
            {
                echo 'SET sql_log_off = 1;'
                cat
            } | mariadb_client >/dev/null
            ;;
    esac
}
