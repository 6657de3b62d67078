# shellcheck shell=sh disable=SC2154
# Prints the value of each option in `values`, from the files in the order of fail2ban, whose own client takes a third of a
# second. An option of a jail wins against the default. Those in jail.conf belong to their jails, and do not count.
set --
for file in /etc/fail2ban/jail.d/*.conf /etc/fail2ban/jail.local /etc/fail2ban/jail.d/*.local; do
    [ ! -f "$file" ] || set -- "$@" "$file"
done
printf '%s\n' "$values" | awk -F '\t' -v OFS='\t' '
    is_asked {
        name = $1
        if (!(name in last)) sub(/.*\./, "DEFAULT.", name)
        print $1, last[name], place[name]
        next
    }
    /^\[/ { section = substr($0, 2, index($0, "]") - 2) }
    /^[A-Za-z][^=:]*[=:]/ {
        name = value = $0
        sub(/[ \t]*[=:].*/, "", name)
        gsub(/^[^=:]*[=:][ \t]*|[ \t\r]*$/, "", value)
        last[section "." name] = value
        place[section "." name] = FILENAME ":" FNR
    }' "$@" is_asked=1 -
