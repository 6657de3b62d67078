# shellcheck shell=sh disable=SC2154
# Prints the settings for a takeover. A setting of a site begins with its first name and its port. It leaves out the
# values that are passed to an application, which may be secrets. It also leaves out the files in `gone`, unless one of
# their names is in `moved`: then the file is not just removed, but replaced by sites of the data.
# A site named `_` in such a file is compared with the site `successor`, unless it is the example of the package.
is_example() {
    case $1 in */default | */default.conf) ;; *) return 1 ;; esac
    command -v dpkg-query >/dev/null || { ! grep -qE '^[^#]*(_pass|ssl_certificate|alias)' "$1"; return; }
    sum=$(md5sum <"$1")
    # shellcheck disable=SC2016 # dpkg-query replaces it
    dpkg-query -W -f '${Conffiles}\n' 'nginx*' | grep -qF " ${sum%% *}"
}

succeeded=''
for file in ${successor:+$gone}; do [ ! -f "$file" ] || is_example "$file" || succeeded="$succeeded $file"; done

{ list_sites; echo .; list_directives nginx.conf; } | MOVED=" $moved " SUCCESSOR=$successor awk -F '\t' -v OFS='\t' \
    -v gone=" $gone " -v succeeded="$succeeded " '
    !is_read && $1 == "_" && index(succeeded, " " $5 " ") { $1 = ENVIRON["SUCCESSOR"]; is_moved[$5] = 1 }
    $0 == "." {
        for (at = 1; at < NR; at++) {
            split(rows[at], row, "\t")
            if (index(gone, " " row[5] " ") && !(row[5] in is_moved) || seen[row[1], row[2]]++) continue
            print row[1] ":" row[2], "served"
            if (!seen[row[7], "port", row[2]]++) sites[row[7]] = sites[row[7]] " " row[1] ":" row[2]
        }
        is_read = 1
        next
    }
    !is_read { rows[NR] = $0; if (index(ENVIRON["MOVED"], " " $1 " ")) is_moved[$5] = 1 }
    !is_read || $1 ~ /(_params|fastcgi\.conf)$/ || $4 ~ /types > / { next }
    $5 ~ /^(http|events|server|(include|pid|server_name|types_hash_max_size) .*)$/ || $3 && $5 ~ /^listen / { next }
    {
        name = value = $5
        sub(/ .*/, "", name)
        value = substr($5, length(name) + 2)
        if (name ~ /^(location|if|map|geo|upstream)$/) { name = $5; value = "" }
        if (name ~ /(_param|_set_header|^set)$/) { sub(/ .*/, "", value); name = name " " value; value = "" }
        if ($4 ~ /^http > (map|geo) /) next
        name = $4 name
        sub(/^(events|http( > server)?) > /, "", name)
        if (value == "") value = "present"
    }
    !$3 { print name, value; is_set[name] = 1 }
    $3 { for (at = split(sites[$3], list, " "); at > 0; at--) print list[at] " " name, value }
    END {
        count = split("sendfile off tcp_nopush off server_tokens on client_max_body_size 1m gzip off", usual, " ")
        for (at = 1; at < count; at += 2) if (!(usual[at] in is_set)) print usual[at], usual[at + 1]
    }'
