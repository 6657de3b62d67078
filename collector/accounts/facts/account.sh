# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of users, groups and sudo rules.

# ID NAME HOME SHELL: an account in the local files, or else in a directory service that getent can read. HOME and SHELL
# are the desired values, or empty.
facts_user() {
    known_find_missing passwd 4 "$@"
    while [ $# -ge 4 ]; do
        facts_id=$1 facts_name=$2 facts_there=$3 facts_file=$4
        shift 4
        facts_source=
        if known_line /etc/passwd "$facts_name"; then
            facts_source=files
            # shellcheck disable=SC2154 # known_line sets it
            facts_passwd "${known_line#*:}"
        fi
        if [ -z "$facts_file" ]; then
            facts_file=
        elif [ -f "$facts_file" ] && [ -x "$facts_file" ]; then
            facts_file=program
        elif [ -e "$facts_file" ]; then
            facts_file=other
        else
            facts_file=missing
        fi
        if [ -n "$facts_source" ]; then
            facts_user_home
            facts_user_local
        else
            facts_user_directory
        fi
    done
}

# Splits the text `UID:GID:COMMENT:HOME:SHELL`.
facts_passwd() {
    facts_uid=${1%%:*} facts_rest=${1#*:}
    facts_gid=${facts_rest%%:*} facts_rest=${facts_rest#*:}
    facts_comment=${facts_rest%%:*} facts_rest=${facts_rest#*:}
    facts_home=${facts_rest%%:*} facts_shell=${facts_rest#*:}
}

# ID NAME: whether the user exists, in the local files or in a directory service.
facts_account() {
    known_find_missing passwd 2 "$@"
    while [ $# -ge 2 ]; do
        facts_value=missing
        ! known_line /etc/passwd "$2" || facts_value=present
        if [ "$facts_value" = missing ] && ! known_is_missing passwd "$2"; then
            passwd_of "$2" >/dev/null 2>&1 && facts_status=0 || facts_status=$?
            case $facts_status in 0) facts_value=present ;; 2) ;; *) facts_value=unsure ;; esac
        fi
        fact "$1" "account=$facts_value"
        shift 2
    done
}

# ID NAME: whether a file that sudo reads after /etc/sudoers.d/NAME has a rule for a group or for everyone, without
# NOPASSWD.
facts_sudoers_after() {
    facts_find_last_sudoers "$@"
    facts_word=
    if [ -n "$facts_found" ]; then
        # sudo-rs does not know all settings.
        # For root, it also looks up the name of the node, and would wait for a silent name server.
        case $(RES_OPTIONS=attempts:0 sudo --version 2>&1) in sudo-rs*) facts_word=sudo-rs ;; esac
    fi

    while [ $# -ge 2 ]; do
        if facts_is_after "$facts_found" "$2"; then fact "$1" rules=yes "tool=$facts_word"; else fact "$1" rules=no tool=; fi
        shift 2
    done
}

# facts_find_last_sudoers ID NAME…: sets facts_found to the name of the last file with such a rule, if it comes after one of the NAMEs.
facts_find_last_sudoers() {
    facts_name=${2:-} facts_found=''
    while [ $# -ge 2 ]; do
        ! facts_is_after "$facts_name" "$2" || facts_name=$2
        shift 2
    done

    for facts_file in "${sudoers_folder:-/etc/sudoers.d}"/*; do
        facts_word=${facts_file##*/}
        case $facts_word in *.* | *~) continue ;; esac
        if [ ! -r "$facts_file" ] || ! facts_is_after "$facts_word" "$facts_name"; then continue; fi
        while IFS= read -r facts_line || [ -n "$facts_line" ]; do
            case $facts_line in
                *NOPASSWD*) ;;
                %*=* | ALL[\ \	]*=*) facts_found=$facts_word ;;
            esac
        done <"$facts_file"
    done
}

# facts_is_after A B: true if A comes after B in the order of bytes.
facts_is_after() {
    # shellcheck disable=SC3012 # dash, bash and busybox know it
    [ "$1" \> "$2" ]
}

# Sets facts_found to whether the user has a home folder, and facts_there to the state of the path of the new home:
# `missing`, `other`, `home of NAME` for that of another user, or the uid of the owner of a folder.
facts_user_home() {
    facts_found=no
    [ ! -d "$facts_home" ] || facts_found=yes
    if [ "$facts_there" = "$facts_home" ] || [ -z "$facts_there" ]; then
        facts_there=
    elif [ -d "$facts_there" ]; then
        facts_value=$(grep -aF -e ":$facts_there:" /etc/passwd | while IFS=: read -r facts_word _ facts_number _ _ facts_rest _; do
            if [ "$facts_rest" = "$facts_there" ] && [ "$facts_number" != "$facts_uid" ]; then printf 'home of %s\n' "$facts_word"; fi
        done)
        facts_value=${facts_value##*"$facts_newline"}
        [ -n "$facts_value" ] || facts_value=$(stat -L -c %u -- "$facts_there" 2>/dev/null) || facts_value=other
        facts_there=$facts_value
    elif [ -e "$facts_there" ] || [ -L "$facts_there" ]; then
        facts_there=other
    else
        facts_there=missing
    fi
}

# Sets facts_group to the name of the user's primary group, and facts_groups to the groups that list the user.
# shellcheck disable=SC2086 # lines
facts_user_groups() {
    facts_group='' facts_groups='' facts_word='' facts_ifs=$IFS
    IFS=$facts_newline
    set -f
    index_find gid "$facts_gid"
    for facts_line in $index_lines; do
        [ "${facts_line%%:*}" != "$facts_gid" ] || facts_group=${facts_line#*:}
    done

    index_find member "$facts_name"
    for facts_line in $index_lines; do
        # A group may list a user twice.
        if [ "${facts_line%%:*}" != "$facts_name" ] || [ "$facts_line" = "$facts_word" ]; then continue; fi
        facts_groups=$facts_groups${facts_groups:+$facts_newline}${facts_line#*:} facts_word=$facts_line
    done
    set +f
    IFS=$facts_ifs
}

# Sets known_line to the user's fields in /etc/shadow. known_read has left out the lines with a hash.
facts_find_shadow_line() {
    ! known_line /etc/shadow "$facts_name" || return 0
    known_line=$(grep -aF -e "$facts_name:" /etc/shadow | while IFS= read -r facts_line; do
        case $facts_line in "$facts_name":*) printf '%s\n' "${facts_line#*:}" && break ;; esac
    done)
    [ -n "$known_line" ]
}

facts_user_local() {
    facts_user_groups
    facts_locked=''
    facts_password=unreadable facts_expires=unreadable facts_days=unreadable facts_refused=no
    if [ -r /etc/shadow ]; then
        facts_password=none facts_expires='' facts_days=''
        if facts_find_shadow_line; then
            facts_ifs=$IFS
            IFS=:
            set -f
            # shellcheck disable=SC2086 # the fields
            facts_shadow $known_line
            set +f
            IFS=$facts_ifs
            known_line=
        fi
    fi
    case $facts_refused:$facts_shell in
        no:* | */nologin | */false) facts_refused=no ;;
        *) sshd_lacks_pam || facts_refused=no ;;
    esac
    facts_key=no
    for facts_word in "$facts_home/.ssh/id_ed25519" "$facts_home/.ssh/id_ecdsa" "$facts_home/.ssh/id_rsa"; do
        [ ! -e "$facts_word" ] || facts_key=yes
    done
    for facts_word in "$facts_home" "$facts_home/.ssh"; do
        if [ -d "$facts_word" ] && [ ! -x "$facts_word" ]; then facts_key=unreadable; fi
    done
    fact "$facts_id" state=present source=files "uid=$facts_uid" "gid=$facts_gid" "group=$facts_group" "groups=$facts_groups" \
        "comment=$facts_comment" "home=$facts_home" "shell=$facts_shell" "password=$facts_password" \
        "home_folder=$facts_found" "new_home=$facts_there" "shell_file=$facts_file" "locked=$facts_locked" \
        "expires=$facts_expires" "password_days=$facts_days" "ssh_key=$facts_key" "keys_refused=$facts_refused"
}

# facts_shadow HASH CHANGED MIN MAX WARN INACTIVE EXPIRES: the fields of the account in /etc/shadow.
facts_shadow() {
    facts_days=${4:-} facts_expires=${7:-}
    # The day to which user_lock sets it.
    [ "$facts_expires" != 2 ] || facts_locked=yes
    [ "$1" != '!' ] || facts_refused=yes
    # The digest shows whether it is the desired hash, and nothing else. printf is built into the shell, so the hash is in
    # no argument list.
    case $1 in
        # The usual value of accounts without a password login.
        '!') facts_password=bb7208bc9b5d7c04f1236a82a0093a5e33f40423d5ba8d4266f7092c3ba43b62 ;;
        '*') facts_password=684888c0ebb17f374298b65ee2807526c066094c701bcc7ebbe1c1095f494fc1 ;;
        *) facts_password=$(printf %s "$1" | sha256sum) || facts_password=unreadable ;;
    esac
    facts_password=${facts_password%% *}
}

# The answer for a user who does not exist. An earlier account with this name may have left its home folder.
facts_user_absent() {
    : "${facts_there:=/home/$facts_name}"
    facts_value=
    [ ! -d "$facts_there" ] || facts_value=$(stat -L -c %u -- "$facts_there" 2>/dev/null) || facts_value=
    fact "$facts_id" state=absent "shell_file=$facts_file" "old_home=$facts_value"
}

facts_user_directory() {
    if ! need getent || known_is_missing passwd "$facts_name"; then
        facts_user_absent
        return
    fi
    facts_line=$(getent passwd "$facts_name" 2>&1)
    case $? in
        0) ;;
        2)
            facts_user_absent
            return
            ;;
        *)
            fact_unknown "$facts_id" "$facts_line"
            return
            ;;
    esac
    facts_passwd "${facts_line#*:*:}"
    facts_group=$(getent group "$facts_gid") || facts_group=
    fact "$facts_id" state=present source=directory "uid=$facts_uid" "gid=$facts_gid" "group=${facts_group%%:*}" \
        "id=$(id "$facts_name" 2>/dev/null)" "comment=$facts_comment" "home=$facts_home" "shell=$facts_shell" password=unreadable "shell_file=$facts_file"
}

# ID NAME: a group in the local files, or else in a directory service that getent can read.
facts_group() {
    known_find_missing group 2 "$@"
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_source=
        if known_line /etc/group "$facts_name"; then
            facts_source=files facts_gid=${known_line#*:} facts_members=${known_line##*:}
            facts_gid=${facts_gid%%:*}
        fi
        if [ -z "$facts_source" ] && need getent && ! known_is_missing group "$facts_name"; then
            facts_line=$(getent group "$facts_name" 2>&1)
            case $? in
                0)
                    facts_source=directory
                    facts_rest=${facts_line#*:*:}
                    facts_gid=${facts_rest%%:*} facts_members=${facts_rest#*:}
                    ;;
                2) ;;
                *)
                    fact_unknown "$facts_id" "$facts_line"
                    continue
                    ;;
            esac
        fi
        if [ -n "$facts_source" ]; then
            fact "$facts_id" state=present "source=$facts_source" "gid=$facts_gid" "members=$facts_members"
        else
            fact "$facts_id" state=absent
        fi
    done
}
