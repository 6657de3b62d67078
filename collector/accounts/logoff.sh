# shellcheck shell=sh disable=SC2154
# (common/base.sh sets entry.)
# Locks out and logs off a user who is about to be removed. Needs common/base.sh.

# user_let_go NAME: locks the account and its keys, ends the user's sessions, and waits for the end of their processes.
# Fails if suil itself is logged in as the user, and then changes nothing.
user_let_go() {
    go_found=$(awk -F : -v name="$1" '$1 "" == name { print $3 ":" $6; exit }' /etc/passwd)
    go_uid=${go_found%%:*} go_home=${go_found#*:}
    case $go_uid in '' | 0 | *[!0-9]*) return 0 ;; esac
    if user_owns_session; then fail "suil itself is logged in as $1: set another ssh_user first"; fi
    user_lock "$1"
    # The sessions of systemd come first, so that their services are not started again.
    if need loginctl; then loginctl terminate-user "$1" 2>/dev/null || :; fi
    for go_signal in TERM TERM TERM KILL KILL KILL KILL; do
        user_processes
        [ -n "$go_found$go_service" ] || return 0
        if [ -z "$go_found" ]; then
            fail "$1 is locked, but the service $go_service still runs as $1: stop it first"
        fi
        # shellcheck disable=SC2086 # a list of numbers
        kill "-$go_signal" $go_found 2>/dev/null || :
        sleep 0.5 2>/dev/null || sleep 1
    done
}

# user_lock NAME: disables login by password and by key. The file with the keys is renamed, so that a later account with
# the same name does not get them. The expiry date of the account marks the lock as suil's own: if the removal fails and
# the data keep the user after all, user_unlock undoes it.
user_lock() {
    if need usermod; then
        usermod -L -e 2 -- "$1"
    elif need passwd; then
        passwd -l "$1" >/dev/null 2>&1 || :
    fi
    for go_keys in authorized_keys authorized_keys2; do
        if [ ! -e "$go_home/.ssh/$go_keys" ] && [ ! -L "$go_home/.ssh/$go_keys" ]; then continue; fi
        keep_for_undo "$go_home/.ssh/$go_keys" "$go_home/.ssh/$go_keys.removed"
        go_beside "$go_home/.ssh/$go_keys" || exit 1
        if [ -s "$entry" ]; then mv -f -- "$entry" "$entry.removed"; else rm -f -- "$entry"; fi || exit 1
        cd /
    done
}

# user_drop_jobs NAME: otherwise a later account with the same name would get the crontab, and systemd would still start
# the user's services at boot. The crontab is moved to the home folder.
user_drop_jobs() {
    [ ! -e "/var/lib/systemd/linger/$1" ] || keep_for_undo "/var/lib/systemd/linger/$1"
    rm -f -- "/var/lib/systemd/linger/$1"
    for go_jobs in /var/spool/cron/crontabs /var/spool/cron /etc/crontabs; do
        if [ ! -f "$go_jobs/$1" ]; then continue; fi
        keep_for_undo "$go_jobs/$1" "$go_home/crontab.removed"
        if [ -d "$go_home" ]; then (user_keep_jobs "$go_jobs/$1") || fail "the crontab of $1 could not be kept in $go_home"; fi
        rm -f -- "$go_jobs/$1"
    done
}

user_keep_jobs() {
    go_beside "$go_home/crontab.removed" && rm -f -- "$entry.suil-new" && stage_file "$entry.suil-new" && cat -- "$1" >&9 || exit 1
    put_file "${PWD%/}/crontab.removed.suil-new" "${PWD%/}/crontab.removed" 0 0 0600
}

# user_unlock NAME: undoes the changes of user_lock to the account. The keys come from the data.
user_unlock() {
    usermod -e '' -- "$1"
    # Without a password, usermod would leave the account open, so it refuses.
    case $(awk -F: -v name="$1" '$1 == name { print $2; exit }' /etc/shadow) in
    '!$'* | '!_'* | '!*') usermod -U -- "$1" ;;
    esac
}

# user_owns_session: true if a process above this shell belongs to the user go_uid.
user_owns_session() {
    go_pid=$$
    while [ "${go_pid:-0}" -gt 1 ]; do
        user_of_process "$go_pid" || return 1
        if [ "$go_owner" = "$go_uid" ]; then return 0; fi
        go_pid=$go_parent
    done
    return 1
}

# user_of_process PID: sets go_owner to the real uid of a process, and go_parent to its parent.
user_of_process() {
    go_owner='' go_parent=''
    { while IFS=' 	' read -r go_word go_number _; do
        case $go_word in
            PPid:) go_parent=$go_number ;;
            Uid:) go_owner=$go_number && break ;;
        esac
    done <"/proc/$1/status"; } 2>/dev/null
    [ -n "$go_owner" ]
}

# user_processes: sets go_found to the processes of the user go_uid, and go_service to a service that runs as the user.
user_processes() {
    go_found='' go_service=''
    for go_process in /proc/[0-9]*; do
        user_of_process "${go_process#/proc/}" || continue
        [ "$go_owner" = "$go_uid" ] || continue
        # The process may end before its group is read.
        go_group='' go_line=''
        { while IFS= read -r go_line; do
            case $go_line in *.service*) go_group=${go_line##*/} && break ;; esac
        done <"$go_process/cgroup"; } 2>/dev/null || :
        case $go_line in */user.slice/*) go_group='' ;; esac
        case $go_group in
            # These processes start those of users.
            '' | ssh* | dropbear* | cron* | atd* | *getty* | *.scope) go_found="$go_found ${go_process#/proc/}" ;;
            *) go_service=$go_group ;;
        esac
    done
}
