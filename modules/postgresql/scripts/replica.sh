# shellcheck shell=sh disable=SC2154
# Asks a replica and its primary. `connection` leads to the primary. Needs server.sh.

is_replica() { [ -f "$data/standby.signal" ]; }

as_postgres() { (cd / && runuser -u postgres -- "$@"); }

# ask_primary COMMAND: logs in as the replica does, with the password from its file.
ask_primary() {
    as_postgres env -u PGPASSWORD "$programs/psql" -XqAtw -c "$1" -d "$connection replication=true connect_timeout=5"
}

# Prints the address and port from which the replica streams. A receiver that the primary cannot serve also reports
# `streaming` for a moment, so the same receiver has to report it twice.
read_sender() {
    streaming="FROM pg_stat_wal_receiver WHERE status = 'streaming'"
    ask "SELECT coalesce(max(pid), 0) AS receiver $streaming \\gset
        SELECT FROM pg_sleep(0.3) \\gset
        SELECT sender_host || ' ' || sender_port $streaming AND pid = :receiver;"
}

# Prints why the replica does not follow the primary, or would not after its next connection.
list_faults() {
    if ! source_file=$(ask "SELECT sourcefile FROM pg_settings WHERE name = 'primary_conninfo';" 2>&1); then
        printf '%s\n' "the replica does not answer: $source_file"
    elif [ "${source_file##*/}" != "${settings_file##*/}" ]; then
        printf '%s\n' "the replica takes \`primary_conninfo\` from ${source_file:-no file}, not $settings_file"
    elif ! refusal=$(ask_primary IDENTIFY_SYSTEM 2>&1); then
        printf '%s\n' "the replica cannot log in to \`$address\`" "$refusal"
    elif ! wait_for_streaming; then
        printf '%s\n' "the replica logs in to \`$address\`, but does not stream from it; its log says why"
    fi
}

# The server tries again every five seconds.
wait_for_streaming() {
    for _ in 1 2 3 4 5 6 7 8 9 10; do
        if [ "$(read_sender)" = "$address $primary_port" ]; then return 0; fi
        sleep 1
    done
    return 1
}
