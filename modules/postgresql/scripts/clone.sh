# shellcheck shell=sh disable=SC2154
# Replaces an empty cluster with a copy of the primary. Needs server.sh and replica.sh.
# The user postgres can choose the path of the data, so only that user renames and writes below it.

# The folder may be a symlink to another disk.
real_data=$(readlink -m -- "$data")
copy=$real_data.unfinished-clone

is_running() { as_postgres "$programs/pg_ctl" status -D "$data" >/dev/null 2>&1; }

# Prints why the cluster must not be replaced. Before the installation there is no cluster, and so no reason.
list_obstacles() {
    [ -x "$programs/postgres" ] && [ -f "$folder/postgresql.conf" ] || return 0

    if [ -f "$data/backup_label.old" ] || [ -f "$data/recovery.signal" ]; then
        printf '%s\n' "the server in $data was promoted or restored from a backup, so suil does not clone over it"
    elif is_running; then
        list_user_objects
    elif [ -n "$(ls -A "$data" 2>/dev/null)" ] && ! was_never_used; then
        printf '%s\n' "the server in $data is stopped and may have data; if it has none, start it"
    fi

    if mountpoint -q "$real_data"; then
        printf '%s\n' "$real_data is a mount point, which suil cannot rename; keep the data in a folder below it"
    elif ! as_postgres test -w "${real_data%/*}"; then
        printf '%s\n' "the user postgres cannot write to ${real_data%/*}, where suil makes the copy"
    fi
}

# Everything that initdb makes has a number below 16384.
list_user_objects() {
    has="'the server in ' || current_setting('data_directory') || ' has the '"
    contents="SELECT $has || 'table ' || current_database() || '.' || relname
        FROM pg_class WHERE oid >= 16384 AND relkind NOT IN ('i', 'I', 't') LIMIT 5;
        SELECT $has || 'large object ' || oid FROM pg_largeobject_metadata LIMIT 1;"
    ask "SELECT $has || 'database ' || datname FROM pg_database
        WHERE datname NOT IN ('postgres', 'template0', 'template1') LIMIT 5;
        SELECT $has || 'role ' || rolname FROM pg_roles WHERE oid >= 16384 LIMIT 5;
        $contents
        \\connect template1
        $contents" 2>&1 || printf '%s\n' "suil cannot tell whether the server in $data has data"
}

# A stopped server may be an old primary, which must not start. Its control file counts the objects that were ever made.
was_never_used() {
    as_postgres env LC_ALL=C "$programs/pg_controldata" "$data" 2>/dev/null | awk -F ': +' '
        $1 == "Database cluster state" { is_complete = $2 == "shut down" }
        $1 ~ /NextOID$/ { is_unused = $2 <= 16384 }
        END { exit !(is_complete && is_unused) }'
}

refuse_obstacles() {
    obstacles=$(list_obstacles)
    [ -z "$obstacles" ] || fail "$obstacles"
}

# The same run may still be setting the primary up.
wait_for_primary() {
    deadline=$(($(date +%s) + 60))
    until primary_version=$(ask_primary 'SHOW server_version_num' 2>&1); do
        [ "$(date +%s)" -lt "$deadline" ] || fail "cannot log in to the primary: $primary_version"
        sleep 2
    done
}

compare_versions() {
    own_version=$("$programs/postgres" -V | sed 's/^[^0-9]*\([0-9]*\).*/\1/')
    primary_version=$(($(ask_primary 'SHOW server_version_num') / 10000))
    [ "$own_version" = "$primary_version" ] ||
        fail "the primary has PostgreSQL $primary_version and this node has $own_version, but they need the same"
    [ "$own_version" -ge 13 ] || fail "a replica needs PostgreSQL 13 or later"
}

# The copy has the settings and certificates of the primary, if they are in its data folder. This node keeps its own.
keep_own_settings() {
    as_postgres truncate -s 0 "$copy/postgresql.auto.conf"
    remove_folder "$copy/conf.d"
    for own in "$data"/*.conf "$data"/conf.d "$data"/*.crt "$data"/*.key "$data"/*.pem; do
        [ -e "$own" ] || continue
        as_postgres cp -a --remove-destination -- "$own" "$copy/"
    done
}

# The old cluster runs until the copy is complete. The copy is a replica before its first start.
clone_primary() {
    refuse_obstacles
    wait_for_primary
    compare_versions

    remove_folder "$copy"
    trap 'remove_folder "$copy"' EXIT
    as_postgres mkdir -m 0700 "$copy"
    as_postgres env -u PGPASSWORD "$programs/pg_basebackup" -w -d "$connection" -D "$copy" --checkpoint=fast
    keep_own_settings
    as_postgres touch "$copy/standby.signal"
    sync -f "$copy"

    # The copy may have taken hours.
    refuse_obstacles
    systemctl stop "$unit"
    ! is_running || fail "the server in $data was not started by $unit; stop it"
    trap - EXIT
    if [ -e "$real_data" ]; then as_postgres mv -T "$real_data" "$real_data.before-clone-$(date +%Y%m%d-%H%M%S)"; fi
    as_postgres mv -T "$copy" "$real_data"
    sync -f "$real_data"
    systemctl start "$unit"
}
