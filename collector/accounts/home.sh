# shellcheck shell=sh disable=SC2154
# (The variables are set by common/base.sh and user_set.)
# The home folder of a user who exists, when user_set gives the account another one. Needs common/base.sh and account.sh.

# home_before: prepares the folder before the account changes. The old folder is moved to the new path with its content.
# If the new path is already a folder, home_after adds the user's SSH keys there.
home_before() {
    home_moved='' home_keys='' home_uid=''
    home_of "$user_name" || return 0
    home_from=$home home_to=${user_home:-$home} home_uid=$uid home_gid=$gid
    # The home of a system user is the folder of a service.
    if [ "$home_uid" -lt 1000 ] || [ "$user_keep_home" = yes ]; then return 0; fi
    if [ "$home_to" = "$home_from" ] && [ "$user_make_home" = no ]; then return 0; fi
    if [ -d "$home_to" ]; then
        home_other=$(HOME_TO=$home_to awk -F: -v uid="$home_uid" '$3 != uid && $6 == ENVIRON["HOME_TO"] { print $1; exit }' /etc/passwd)
        [ -z "$home_other" ] || fail "$home_to is the home of $home_other"
        home_keys=$home_from/.ssh/authorized_keys
    elif [ -d "$home_from" ] && [ "$home_from" != / ]; then
        home_move
    else
        home_make
    fi
}

home_move() {
    home_other=$(HOME_FROM=$home_from awk -F: -v name="$user_name" \
        '$1 != name && index($6 "/", ENVIRON["HOME_FROM"] "/") == 1 { print $1; exit }' /etc/passwd)
    [ -z "$home_other" ] || fail "$home_from cannot be moved: it contains the home of $home_other"
    # Between file systems, mv copies and then removes.
    home_real=$(real_path "${home_from%/}") && refuse_mounts "$home_real" || exit 1
    home_wait
    go_beside "$home_to" make || exit 1
    mv -- "$home_from" "$entry" || fail "$home_from cannot be moved to $home_to: the account was not changed"
    cd /
    home_moved=yes
    trap home_back EXIT
    trap 'exit 1' HUP INT TERM
    label -R "$home_to"
}

# The account could not be changed, so the folder is moved back.
home_back() {
    if [ -e "$home_from" ] || [ -L "$home_from" ]; then return 0; fi
    mv -- "$home_to" "$home_from" && label -R "$home_from"
}

home_make() {
    go_beside "$home_to" make || exit 1
    mkdir -m 0700 -- "$entry"
    [ ! -d /etc/skel ] || cp -R /etc/skel/. "$entry"
    chown -hR "$home_uid:$home_gid" "$entry"
    cd /
    label -R "$home_to"
}

# Fails if the user has processes. Those that systemd starts for a login end some seconds after the logout.
home_wait() {
    home_left=15
    while :; do
        home_users='' home_only=yes
        # shellcheck disable=SC2013 # file names without blanks
        for home_file in $(grep -l "^Uid:[[:space:]]*${home_uid}[[:space:]]" /proc/[0-9]*/status 2>/dev/null); do
            home_file=${home_file%/status}
            home_word=$(cat "$home_file/comm" 2>/dev/null) || continue
            case $home_word in systemd | '(sd-pam)' | dbus-daemon) ;; *) home_only=no ;; esac
            home_users="$home_users${home_users:+, }$home_word (pid ${home_file#/proc/})"
        done
        [ -n "$home_users" ] || return 0
        if [ "$home_only" = no ] || [ "$home_left" -le 0 ]; then
            fail "the home of $user_name was not moved, because the user is logged in: $home_users"
        fi
        sleep 1
        home_left=$((home_left - 1))
    done
}

# home_adopt: gives the home folder to its new user. An earlier account with the same name may have left it, and its uid
# may belong to another user now. A folder of root, or the home of another user, is not changed.
home_adopt() {
    home_of "$user_name" || return 0
    [ -d "$home" ] || return 0
    home_owner=$(stat -L -c %u -- "$home")
    case $home_owner in 0 | "$uid") return 0 ;; esac
    if HOME_TO=$home awk -F: -v uid="$uid" '$3 != uid && $6 == ENVIRON["HOME_TO"] { found = 1 } END { exit !found }' /etc/passwd; then
        return 0
    fi
    # The other user may change the folder in the meantime. chown -R of coreutils is safe against that.
    if chown --from="$home_owner" -h "$uid:$gid" -- "$home" 2>/dev/null; then
        chown --from="$home_owner" -hR "$uid:$gid" -- "$home"
    else
        chown -hR "$uid:$gid" "$home"
    fi
}

# home_after: completes the change after the account has its new home.
home_after() {
    [ -z "$home_moved" ] || trap - EXIT
    home_of "$user_name" || return 0
    # usermod itself gives the folder to a new uid.
    if [ "$uid" != "$home_uid" ] && [ -d "$home" ] && [ "$(stat -c %u -- "$home")" = "$home_uid" ]; then
        find "$home" -xdev -user "$home_uid" -exec chown -h "$uid" {} +
    fi
    if [ -f "$home_keys" ]; then (home_add_keys) || fail "the SSH keys of $user_name could not be added in $home_to"; fi
}

home_add_keys() {
    home_lines=$(go_beside "$home_keys" && open_entry && cat <"$entry_at") || exit 1
    set -f
    printf '%s\n' "$home_lines" | while IFS= read -r home_line; do
        case $home_line in '' | '#'*) continue ;; esac
        for home_word in $home_line; do
            case $home_word in AAAA*) break ;; esac
        done
        if grep -qF -e "$home_word" -- "$home_to/.ssh/authorized_keys" 2>/dev/null; then continue; fi
        (authorize "$user_name" "$home_word" "$home_line") || exit 1
    done
}
