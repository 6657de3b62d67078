# shellcheck shell=sh disable=SC2154
# Prints the defaults of the administrator that the first file of suil replaces: for the jails that `jails` names if
# `own` is 1, or else for the others. `wanted` has the defaults of the data, as NAME=VALUE, and `given` has
# the options of its jails, as JAIL.NAME.
[ ! -f /etc/fail2ban/jail.d/suil.local ] || exit 0
set --
for file in /etc/fail2ban/jail.d/*.conf /etc/fail2ban/jail.local /etc/fail2ban/jail.d/*.local; do
    case $file in */defaults-debian.conf | */00-firewalld.conf) ;; *) [ ! -f "$file" ] || set -- "$@" "$file" ;; esac
done
[ $# = 0 ] || awk -v jails=" $jails " -v given=" $given " -v own="$own" -v wanted="$wanted" '
    function normal(text) {
        return text ~ /^[0-9]+[smhdw]$/ ? sprintf("%.0f", text * seconds[substr(text, length(text))]) : text
    }
    BEGIN { seconds["s"] = 1; seconds["m"] = 60; seconds["h"] = 3600; seconds["d"] = 86400; seconds["w"] = 604800 }
    /^\[/ { section = substr($0, 2, index($0, "]") - 2) }
    /^[A-Za-z][^=:]*[=:]/ {
        name = value = $0
        sub(/[ \t]*[=:].*/, "", name)
        gsub(/^[^=:]*[=:][ \t]*|([ \t]+;.*|[ \t\r]*)$/, "", value)
        last[section, name] = value
        place[section, name] = FILENAME ":" FNR
        if (name == "enabled" && section != "DEFAULT") is_on[section] = tolower(value) ~ /^(true|yes|on|1)$/
    }
    END {
        if (own) for (at = split(jails, names, " "); at > 0; at--) is_on[names[at]] = 1
        for (jail in is_on) for (at = split(wanted, pairs, " "); at > 0; at--) {
            split(pairs[at], pair, "=")
            if (!is_on[jail] || (jail == "sshd" || index(jails, " " jail " ") > 0) != own || (jail, pair[1]) in last)
                continue
            if (index(given, " " jail "." pair[1] " ")) continue
            if (("DEFAULT", pair[1]) in last && normal(last["DEFAULT", pair[1]]) != normal(pair[2]))
                print "`" jail "` would get " pair[1] " " pair[2] ", not " last["DEFAULT", pair[1]] \
                    " from " place["DEFAULT", pair[1]]
        }
    }' "$@" | sort
