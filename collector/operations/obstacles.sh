# shellcheck shell=sh
# Each function prints why an operation would fail or have no effect, or else nothing. It changes nothing.

# print_missing_account passwd|group NAME: a directory service that does not answer may still know the name.
print_missing_account() {
    if need getent; then
        getent "$1" "$2" >/dev/null 2>&1 && obstacle_status=0 || obstacle_status=$?
    else
        cut -d : -f 1 "/etc/$1" | grep -qxF -- "$2" && obstacle_status=0 || obstacle_status=2
    fi
    [ "$obstacle_status" != 2 ] || printf '%s\n' "the node has no entry for $2 in $1"
}

# print_services_of_user UID [STOPPED_UNIT…]: the processes of a login may have ended by the time of the operation.
print_services_of_user() {
    obstacle_uid=$1
    shift
    grep -ls "^Uid:[[:space:]]*${obstacle_uid}[[:space:]]" /proc/[0-9]*/status | while IFS= read -r obstacle_file; do
        sed -nE 's,.*/system\.slice/(.*/)?([^/]*\.service)(/.*)?$,\2,p' "${obstacle_file%/*}/cgroup" 2>/dev/null || :
    done | sort -u | while IFS= read -r obstacle_unit; do
        case " $* ssh.service sshd.service cron.service crond.service " in
            *" $obstacle_unit "*) ;;
            *) printf '%s\n' "${obstacle_unit%.service} runs as this user" ;;
        esac
    done
}

# print_folder_content PATH
print_folder_content() {
    if [ "$(stat -c %d -- "$1")" != "$(stat -c %d -- "$1/..")" ] || mountpoint -q -- "$1" 2>/dev/null; then
        echo 'it is a mount point'
    elif [ -n "$(ls -A -- "$1")" ]; then
        echo 'it is not empty'
    fi
}

# print_contradicting_sources "ADDRESS SUITE…" KEY [CHANGED_FILE…]: apt refuses two keys for one suite of an address.
print_contradicting_sources() {
    obstacle_pairs=$1 obstacle_key=$2
    shift 2
    for obstacle_file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
        case " $* " in *" $obstacle_file "*) continue ;; esac
        [ -f "$obstacle_file" ] || continue

        PAIRS=$obstacle_pairs KEY=$obstacle_key awk '
            function trim(address) { sub(/\/+$/, "", address); sub(/^[a-z+]*:\/\/([^\/]*@)?/, "", address); return address }
            function judge(addresses, suites, key, one, other, at, next_at) {
                if (key == "" || key == ENVIRON["KEY"]) return
                for (at = split(addresses, one, " "); at > 0; at--)
                    for (next_at = split(suites, other, " "); next_at > 0; next_at--)
                        if ((trim(one[at]), other[next_at]) in wanted && !is_named++) print FILENAME " has it with another key"
            }
            function end_stanza() {
                if (fields["enabled:"] !~ /no/) judge(fields["uris:"], fields["suites:"], fields["signed-by:"])
                split("", fields)
            }
            BEGIN { for (at = split(ENVIRON["PAIRS"], words, " "); at > 0; at -= 2) wanted[trim(words[at - 1]), words[at]] = 1 }
            FILENAME ~ /list$/ {
                if ($1 !~ /^deb/ || !match($0, /signed-by=[^] ]*/)) next
                key = substr($0, RSTART + 10, RLENGTH - 10)
                sub(/^[^]]*]/, "")
                judge($1, $2, key)
                next
            }
            !NF { end_stanza() }
            /^[A-Za-z]/ { name = tolower($1); $1 = ""; fields[name] = NF > 1 ? substr($0, 2) : "inline" }
            END { end_stanza() }' "$obstacle_file"
    done
}

# print_new_answers QUESTION SHA256…: names each question whose stored answer has another digest. SHA256 is `-` for a
# password, which debconf does not keep. Passwords come last, and are named only if no other answer explains the change.
print_new_answers() {
    obstacle_has_other=
    while [ $# -ge 2 ]; do
        obstacle_answer=$(NAME="Name: $1" awk '/^Name: / { is_own = $0 == ENVIRON["NAME"] } is_own && sub(/^Value: /, "")' /var/cache/debconf/config.dat)
        if [ "$2" = - ]; then
            [ -n "$obstacle_has_other" ] || printf '%s\n' "$1 may have had another password"
        elif [ "$(printf %s "$obstacle_answer" | sha256sum)" != "$2  -" ]; then
            printf '%s\n' "$1 has had another answer"
            obstacle_has_other=yes
        fi
        shift 2
    done
}
