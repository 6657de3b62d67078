# shellcheck shell=sh
# Changes users and groups.

# Sets field NUMBER in the line of NAME in a colon-separated file, if there is no tool for it (busybox).
colon_set() {
    # Only the environment passes backslashes unchanged.
    COLON_NAME=$2 COLON_VALUE=$4
    export COLON_NAME COLON_VALUE
    # shellcheck disable=SC2016
    rewrite "$1" checked_awk -F: -v OFS=: -v field="$3" '$1 == ENVIRON["COLON_NAME"] { $field = ENVIRON["COLON_VALUE"] } { print }' "$1"
    unset COLON_NAME COLON_VALUE
}

local_user() {
    awk -F: -v name="$1" '$1 == name { found = 1 } END { exit !found }' /etc/passwd
}

local_group() {
    awk -F: -v name="$1" '$1 == name { found = 1 } END { exit !found }' /etc/group
}

# user_set NAME [KEY=VALUE…]: creates the user, or changes an existing one. Keys: uid, group, groups (separated by
# commas), only_groups=yes, comment, home, shell, system=yes, create_home=yes|no. For an existing user: not_groups. make_home=yes:
# the home folder is missing; keep_home=yes: only the account changes. late_shell=yes: a later operation installs the
# shell. unlock=yes: a failed removal has locked the account. expires, password_days: limits in days. ssh_key=yes: makes a key.
user_set() {
    local user_name="$1" user_has=' ' user_pair user_is_there
    local user_uid='' user_group='' user_groups='' user_only=no user_comment='' user_home='' user_shell='' user_system=no user_create=yes
    local user_make_home=no user_keep_home=no user_late_shell=no user_locked=no user_expires='' user_days='' user_key=no user_not=''
    shift
    for user_pair in "$@"; do
        user_has="$user_has${user_pair%%=*} "
        # shellcheck disable=SC2034 # some are for accounts/home.sh
        case $user_pair in
            uid=*) user_uid=${user_pair#*=} ;;
            group=*) user_group=${user_pair#*=} ;;
            groups=*) user_groups=${user_pair#*=} ;;
            only_groups=*) user_only=${user_pair#*=} ;;
            not_groups=*) user_not=${user_pair#*=} ;;
            comment=*) user_comment=${user_pair#*=} ;;
            home=*) user_home=${user_pair#*=} ;;
            shell=*) user_shell=${user_pair#*=} ;;
            system=*) user_system=${user_pair#*=} ;;
            create_home=*) user_create=${user_pair#*=} ;;
            make_home=*) user_make_home=${user_pair#*=} ;;
            keep_home=*) user_keep_home=${user_pair#*=} ;;
            late_shell=*) user_late_shell=${user_pair#*=} ;;
            unlock=*) user_locked=${user_pair#*=} ;;
            expires=*) user_expires=${user_pair#*=} ;;
            password_days=*) user_days=${user_pair#*=} ;;
            ssh_key=*) user_key=${user_pair#*=} ;;
            *) fail "user_set has no key ${user_pair%%=*}" ;;
        esac
    done
    case $user_late_shell$user_shell in
        no | no*/nologin | no*/false | yes*) ;;
        *)
            if [ ! -f "$user_shell" ] || [ ! -x "$user_shell" ]; then
                fail "the node has no login shell $user_shell: $user_name could not log in"
            fi
            ;;
    esac
    [ -z "$user_not" ] || user_keep_other_groups
    user_is_there=no
    if local_user "$user_name"; then user_is_there=yes && home_before; fi
    if command -v useradd >/dev/null 2>&1; then
        user_set_shadow
    else
        user_set_plain
    fi
    if [ "$user_is_there" = yes ]; then home_after; elif [ "$user_create" = yes ]; then home_adopt; fi
    [ "$user_locked" = no ] || user_unlock "$user_name"
    user_set_limits
    [ "$user_key" = no ] || user_make_key
}

# The account tools remove a user from a group by setting the list of all others. An earlier operation may have changed that list.
user_keep_other_groups() {
    user_groups=$(awk -F: -v name=",$user_name," -v dropped=",$user_not," -v list="$user_groups" '
        index("," $4 ",", name) && !index(dropped "," list ",", "," $1 ",") { list = list (list == "" ? "" : ",") $1 }
        END { print list }' /etc/group)
    user_only=yes user_has="${user_has}groups "
}

user_set_shadow() {
    set --
    [ -z "$user_uid" ] || set -- "$@" -u "$user_uid"
    [ -z "$user_shell" ] || set -- "$@" -s "$user_shell"
    case $user_has in *' comment '*) set -- "$@" -c "$user_comment" ;; esac
    if [ "$user_is_there" = yes ]; then
        [ -z "$user_group" ] || set -- "$@" -g "$user_group"
        [ -z "$user_home" ] || set -- "$@" -d "$user_home"
        case $user_has in
            *' groups '*) if [ "$user_only" = yes ]; then set -- "$@" -G "$user_groups"; elif [ -n "$user_groups" ]; then set -- "$@" -a -G "$user_groups"; fi ;;
        esac
        [ $# -eq 0 ] || usermod "$@" -- "$user_name"
        return
    fi
    if [ -n "$user_group" ]; then
        set -- "$@" -g "$user_group"
    elif local_group "$user_name"; then
        set -- "$@" -g "$user_name"
    fi
    [ -z "$user_home" ] || set -- "$@" -d "$user_home"
    [ -z "$user_groups" ] || set -- "$@" -G "$user_groups"
    [ "$user_system" = no ] || set -- "$@" -r
    if [ -z "$user_uid" ] && user_safe_uid=$(user_find_safe_uid); then set -- "$@" -u "$user_safe_uid"; fi
    if [ "$user_create" = yes ]; then set -- "$@" -m; else set -- "$@" -M; fi
    # No password matches `*`. The default, `!`, also locks the keys if sshd does not use PAM.
    useradd -p '*' "$@" -- "$user_name"
}

# Prints a free uid that owns no files, or fails if useradd cannot choose one that does. A removed user may have left files, and so may
# a user who got another number. The number is also free as a gid, so that useradd gives it to the user's own group.
# The owner of the new user's own home is its earlier self.
user_find_safe_uid() {
    # With -nouser, find would search the account database for each path.
    user_owners=$({
        find /home/ -xdev -maxdepth 1 \( ! -user 0 -o ! -group 0 \) -exec stat -c '%u:%g' {} +
        find /var/lib/ /var/log/ /var/spool/ /var/www/ /var/opt/ /srv/ /opt/ -xdev -maxdepth 2 \( ! -user 0 -o ! -group 0 \) -exec stat -c '%u:%g' {} +
    } 2>/dev/null | grep -v -e "^$(stat -c %u -- "${user_home:-/home/$user_name}" 2>/dev/null):") || return 1

    # As useradd does, people get the number after the highest one, and system accounts count down.
    printf '%s\n' "$user_owners" | awk -F : -v is_system="$user_system" '
        # True if one of these owners is in the range, and is known neither locally nor to a directory service.
        function has_stray(owners, local_numbers, database,    number, numbers, count) {
            for (number in owners) {
                if (number + 0 < first || number + 0 > last || number in local_numbers) continue
                numbers = numbers " " number
                if (++count % 100) continue
                if (system("getent " database numbers " >/dev/null")) return 1
                numbers = ""
            }
            return numbers != "" && system("getent " database numbers " >/dev/null")
        }
        BEGIN {
            limit["UID_MIN"] = 1000; limit["UID_MAX"] = 60000; limit["SYS_UID_MIN"] = 101; limit["SYS_UID_MAX"] = 999
            while ((getline line <"/etc/login.defs") > 0) if (split(line, words, " ") > 1 && words[1] in limit) limit[words[1]] = words[2] + 0
            prefix = is_system == "no" ? "" : "SYS_"
            first = limit[prefix "UID_MIN"]; last = limit[prefix "UID_MAX"]; highest = first - 1
        }
        FILENAME == "/etc/group" { is_taken[$3] = local_gids[$3] = 1; next }
        FILENAME == "/etc/passwd" { is_taken[$3] = local_uids[$3] = 1; if ($3 > highest && $3 <= last) highest = $3 + 0; next }
        { is_taken[$1] = is_taken[$2] = file_uids[$1] = file_gids[$2] = 1 }
        END {
            if (!has_stray(file_uids, local_uids, "passwd") && !has_stray(file_gids, local_gids, "group")) exit 1
            step = prefix == "" ? 1 : -1
            for (uid = step > 0 ? highest + 1 : last; uid >= first && uid <= last; uid += step)
                if (!(uid in is_taken) && system("getent passwd " uid " >/dev/null")) { print uid; exit }
            exit 1
        }' - /etc/passwd /etc/group
}

# Edits the files directly if there are no account tools, or only those of busybox, which cannot change a user.
user_set_plain() {
    if ! local_user "$user_name"; then
        [ -n "$user_uid" ] || user_uid=$(free_number /etc/passwd "$user_system")
        if [ -z "$user_group" ]; then
            local_group "$user_name" || group_set "$user_name" '' "$user_system"
            user_group=$user_name
        fi
        : "${user_home:=/home/$user_name}" "${user_shell:=/bin/sh}"
        user_gid=$(group_number "$user_group")
        [ -n "$user_gid" ] || fail "the group $user_group does not exist" || return 1
        [ ! -e /etc/shadow ] || colon_add /etc/shadow "$user_name:*:$(($(date +%s) / 86400)):0:99999:7:::"
        colon_add /etc/passwd "$user_name:x:$user_uid:$user_gid:$user_comment:$user_home:$user_shell"
        if [ "$user_create" = yes ] && [ ! -e "$user_home" ]; then
            mkdir -p -- "$user_home"
            [ ! -d /etc/skel ] || cp -R /etc/skel/. "$user_home"
            chown -hR "$user_uid:$user_gid" "$user_home"
        fi
    else
        [ -z "$user_uid" ] || colon_set /etc/passwd "$user_name" 3 "$user_uid"
        if [ -n "$user_group" ]; then
            user_gid=$(group_number "$user_group")
            [ -n "$user_gid" ] || fail "the group $user_group does not exist" || return 1
            colon_set /etc/passwd "$user_name" 4 "$user_gid"
        fi
        case $user_has in *' comment '*) colon_set /etc/passwd "$user_name" 5 "$user_comment" ;; esac
        [ -z "$user_home" ] || colon_set /etc/passwd "$user_name" 6 "$user_home"
        [ -z "$user_shell" ] || colon_set /etc/passwd "$user_name" 7 "$user_shell"
    fi
    case $user_has in *' groups '*) ;; *) return 0 ;; esac
    user_ifs=$IFS
    IFS=,
    for user_word in $user_groups; do
        local_group "$user_word" || fail "the group $user_word does not exist" || return 1
    done
    IFS=$user_ifs
    # shellcheck disable=SC2016
    rewrite /etc/group checked_awk -F: -v OFS=: -v name="$user_name" -v groups="$user_groups" -v only="$user_only" '
        function without(list,    n, i, part, out) {
            n = split(list, part, ",")
            out = ""
            for (i = 1; i <= n; i++) if (part[i] != name) out = out (out == "" ? "" : ",") part[i]
            return out
        }
        {
            has = index("," $4 ",", "," name ",")
            want = index("," groups ",", "," $1 ",")
            if (want && !has) $4 = $4 ($4 == "" ? "" : ",") name
            if (!want && has && only == "yes") $4 = without($4)
            print
        }' /etc/group
}

# The first number that is not used in FILE: from 1000 upwards, or from 999 downwards for system accounts.
free_number() {
    awk -F: -v reserved="$2" '
        { taken[$3] = 1 }
        END {
            if (reserved == "yes") { n = 999; step = -1 } else { n = 1000; step = 1 }
            while (n in taken) n += step
            print n
        }' "$1"
}

# Adds LINE to FILE.
colon_add() {
    rewrite "$1" colon_with "$1" "$2"
}

colon_with() {
    cat -- "$1" && printf '%s\n' "$2"
}

group_number() {
    awk -F: -v name="$1" '$1 == name { print $3; exit }' /etc/group
}

# user_password FILE: sets the password hash from FILE, which contains NAME:HASH. A hash is never in an argument list.
user_password() {
    if command -v chpasswd >/dev/null 2>&1; then
        chpasswd -e <"$1"
        return
    fi
    # shellcheck disable=SC2016
    rewrite /etc/shadow checked_awk -F: -v OFS=: \
        'NR == FNR { name = $1; hash = substr($0, length(name) + 2); next } $1 == name { $2 = hash } { print }' "$1" /etc/shadow
}

# user_remove NAME HOME: also removes the home folder if HOME is yes. A user who is logged in is locked out and logged
# off first.
user_remove() {
    local_user "$1" || return 0
    user_home=''
    # shellcheck disable=SC2154 # home_of sets home
    if [ "$2" = yes ] && home_of "$1" && home_trim; then
        user_home=$(real_path "$home") && refuse_mounts "$user_home" && user_shared=$(home_sharing "$1") || exit 1
        [ -z "$user_shared" ] || fail "$1 was not removed: $user_shared"
    fi
    user_let_go "$1"
    user_drop_jobs "$1"
    if need userdel; then userdel -- "$1" || return; else user_drop_lines "$1"; fi
    [ "$2" != yes ] || rm -f -- "/var/mail/$1" "/var/spool/mail/$1"
    [ -z "$user_home" ] || remove_folder "$user_home"
}

# user_drop_lines NAME: removes the account on a node without userdel.
user_drop_lines() {
    # shellcheck disable=SC2016
    rewrite /etc/group checked_awk -F: -v OFS=: -v name="$1" '{
        n = split($4, part, ",")
        $4 = ""
        for (i = 1; i <= n; i++) if (part[i] != name) $4 = $4 ($4 == "" ? "" : ",") part[i]
        print
    }' /etc/group
    colon_drop /etc/passwd "$1"
    [ ! -e /etc/shadow ] || colon_drop /etc/shadow "$1"
}

# Removes the line of NAME from FILE.
colon_drop() {
    # shellcheck disable=SC2016
    rewrite "$1" checked_awk -F: -v name="$2" '$1 != name' "$1"
}

# group_set NAME GID SYSTEM [MEMBERS]: GID may be empty; MEMBERS, separated by commas, replace the current ones.
group_set() {
    # gpasswd would refuse an unknown member only after the other changes.
    group_rest=${4:+$4,}
    while [ -n "$group_rest" ] && need gpasswd; do
        passwd_of "${group_rest%%,*}" >/dev/null || fail "the group $1 was not changed: the user ${group_rest%%,*} does not exist"
        group_rest=${group_rest#*,}
    done
    if ! local_group "$1"; then
        if command -v groupadd >/dev/null 2>&1; then
            group_options=
            [ -z "$2" ] || group_options="-g $2"
            [ "$3" = no ] || group_options="$group_options -r"
            # shellcheck disable=SC2086
            groupadd $group_options -- "$1"
        else
            group_gid=$2
            [ -n "$group_gid" ] || group_gid=$(free_number /etc/group "$3")
            colon_add /etc/group "$1:x:$group_gid:"
            [ ! -e /etc/gshadow ] || colon_add /etc/gshadow "$1:!::"
        fi
    elif [ -n "$2" ] && [ "$(group_number "$1")" != "$2" ]; then
        if command -v groupmod >/dev/null 2>&1; then
            groupmod -g "$2" -- "$1"
        else
            colon_set /etc/group "$1" 3 "$2"
        fi
    fi
    [ $# -ge 4 ] || return 0
    if command -v gpasswd >/dev/null 2>&1; then
        gpasswd -M "$4" "$1" >/dev/null
    else
        colon_set /etc/group "$1" 4 "$4"
    fi
}

group_remove() {
    local_group "$1" || return 0
    if command -v groupdel >/dev/null 2>&1; then
        groupdel -- "$1"
    else
        colon_drop /etc/group "$1"
        [ ! -e /etc/gshadow ] || colon_drop /etc/gshadow "$1"
    fi
}
