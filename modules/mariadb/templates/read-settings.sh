# shellcheck shell=sh disable=SC2154
# Prints the value in force of each setting in `values`. `own` is the file of suil. The server shows its values in other
# forms, so their origins are compared.
next_start=$(my_print_defaults --mysqld) || exit
running=$(mariadb_client <<'END'
SELECT LOWER(VARIABLE_NAME), VARIABLE_TYPE, GLOBAL_VALUE_ORIGIN, IFNULL(GLOBAL_VALUE_PATH, ''), IFNULL(GLOBAL_VALUE, '')
FROM information_schema.SYSTEM_VARIABLES WHERE GLOBAL_VALUE_ORIGIN IN ('SQL', 'CONFIG', 'COMMAND-LINE');
END
) || exit
{
    printf '%s\n' "$next_start" . "$running" .
    grep -RHns '^[[:space:]]*[a-zA-Z]' /etc/mysql /etc/my.cnf /etc/my.cnf.d
    printf '%s\n' . "$values"
} | awk -F '\t' -v OFS='\t' -v own="$own" '
    function name_of(text) {
        sub(/[ \t]*(=.*)?$/, "", text)
        sub(/^[ \t-]*(loose[-_])?/, "", text)
        gsub(/-/, "_", text)
        return tolower(text)
    }
    function normal(text) {
        text = tolower(text)
        if (text ~ /^(on|true|off|false)$/) return (text ~ /^(on|true)$/) ? "1" : "0"
        if (text ~ /^[0-9]+[kmgt]$/) return sprintf("%.0f", text * 1024 ^ index("kmgt", substr(text, length(text))))
        return text
    }
    $0 == "." { part++; next }
    part == 0 { last[name_of($0)] = index($0, "=") ? substr($0, index($0, "=") + 1) : ""; next }
    part == 1 { type[$1] = $2; origin[$1] = $3; path[$1] = $4; now[$1] = $5; next }
    part == 2 && match($0, /:[0-9]+:/) {
        file = substr($0, 1, RSTART - 1); place = substr($0, 1, RSTART + RLENGTH - 2); line = substr($0, RSTART + RLENGTH)
        name = name_of(line)
        if (file != own && name in last && index(line " ", last[name])) places[name] = place
    }
    part == 2 { next }
    {
        name = name_of($1)
        wanted = substr($0, length($1) + 2, length($0) - length($1) - 2)
        is_same = normal(now[name]) == (wanted == "" && name ~ /^skip_/ ? "1" : normal(wanted))
        # Each line of these adds to the earlier ones.
        adds_up = name ~ /^(replicate_|binlog_(do|ignore)_db|plugin_load_add|ignore_db_dir|optimizer_switch|performance_schema_instrument)/
        if (adds_up) print $1, wanted, ""
        else if (!(name in last)) print $1, now[name], "the files of MariaDB, which do not include " own
        else if (normal(last[name]) != normal(wanted)) print $1, last[name], (name in places) ? places[name] : "another file"
        else if (is_same) print $1, wanted, ""
        else if (origin[name] == "SQL") print $1, now[name], "SET GLOBAL"
        else if (origin[name] == "COMMAND-LINE") print $1, now[name], "the command line of the server"
        else if (path[name] != "" && path[name] != own && !(name in places)) print $1, now[name], path[name] " at the last start"
        else if (type[name] == "BOOLEAN" && name != "log_bin" && normal(wanted) !~ /^[01]$/) print $1, now[name], "a value that is not ON or OFF"
        else print $1, wanted, ""
    }'
