# shellcheck shell=sh disable=SC2154
# The local account files and the list of managed resources. One process reads all of them for all questions of a job,
# since `read` needs a system call for each byte. Needs common/facts.sh and common/managed-list.sh.

# known_line FILE NAME: finds the line of FILE that begins with `NAME:`, and sets known_line to the rest of that line. Fails
# if no line does.
known_line() {
    known_index
    index_get "${1#/etc/}" "$2" || :
    known_line=$index_value
    [ -n "$known_line" ]
}

# Fills the tables `passwd`, `group` and `shadow` by name, `gid` with lines `GID:GROUP`, and `member` with lines `USER:GROUP`.
known_index() {
    [ -z "${known_is_indexed:-}" ] || return 0
    known_read
    known_is_indexed=yes known_ifs=$IFS
    IFS=$fact_newline
    set -f
    for known_word in $known_lines; do
        case $known_word in
        /etc/passwd:*) known_table=passwd ;;
        /etc/group:*) known_table=group ;;
        /etc/shadow:*) known_table=shadow ;;
        # The list of managed resources comes last.
        *) break ;;
        esac
        known_word=${known_word#*:}
        index_add "$known_table" "${known_word%%:*}" "$known_word"
        [ "$known_table" != group ] || known_index_group "$known_word"
    done
    set +f
    IFS=$known_ifs
}

# known_index_group LINE
known_index_group() {
    case $1 in *:*:*:*) ;; *) return 0 ;; esac
    known_gid=${1#*:*:} known_group=${1%%:*}
    index_add gid "${known_gid%%:*}" "${known_gid%%:*}:$known_group"

    IFS=,
    for known_member in ${known_gid#*:}; do index_add member "$known_member" "$known_member:$known_group"; done
    IFS=$fact_newline
}

# known_find_missing passwd|group WORDS ID NAME…: for requests of this number of words. Asks once for all names that are not local.
# If no directory service has any of them, as before a first apply, known_is_missing is true for each.
known_find_missing() {
    local known_database="$1" known_step="$2" known_names='' known_count=0 known_answer known_status=0
    shift 2
    while [ $# -ge "$known_step" ]; do
        case $2 in '' | -* | *[!a-zA-Z0-9_.-]*) ;; *)
            if ! known_line "/etc/$known_database" "$2" && ! known_is_missing "$known_database" "$2"; then
                known_names="$known_names $2" known_count=$((known_count + 1))
            fi
            ;;
        esac
        shift "$known_step"
    done
    [ "$known_count" -ge 2 ] && need getent || return 0

    # The getent of musl stops at the first missing name. The line of root shows that all names were looked up.
    # shellcheck disable=SC2086 # plain names
    set -- $known_names root
    known_answer=$(if [ "$known_database" = passwd ]; then passwd_of "$@"; else getent group "$@"; fi 2>/dev/null) || known_status=$?
    case $known_status:$known_answer in *"$fact_newline"*) return 0 ;; 2:root:*) ;; *) return 0 ;; esac
    for known_word in $known_names; do index_add "missing_$known_database" "$known_word" "$known_word:"; done
}

# known_is_missing passwd|group NAME
known_is_missing() {
    index_get "missing_$1" "$2"
}

# known_home_of USER: as home_of, but without a program for a user whom known_find_missing has not found.
known_home_of() {
    ! known_is_missing passwd "$1" || return 2
    home_of "$1"
}

# Sets known_lines to the lines of the files, each with `PATH:` before it. Without the lines of /etc/shadow that have a
# hash, since no secret stays in the shell. No other line has five numbers or empty fields between six colons.
known_read() {
    [ -z "${known_lines:-}" ] || return 0
    managed_place
    known_hash="^[^:$fact_tab]*:[^:]*[a-zA-Z0-9./$][^:]*:[-0-9]*:[-0-9]*:[-0-9]*:[-0-9]*:[-0-9]*:"
    known_lines=$(grep -aHv "$known_hash" /etc/passwd /etc/group /etc/shadow ${managed_file:+"$managed_file"} 2>/dev/null) || :
}

# True if the node has OpenSSH without PAM, which refuses the keys of an account whose password is `!`. sshd is slow to
# answer, so it is asked only if its usual files do not turn PAM on.
sshd_lacks_pam() {
    if [ -z "${known_pam:-}" ]; then
        known_pam=yes
        need sshd || return 1
        known_word=$(grep -his '^[[:blank:]]*UsePAM' /etc/ssh/sshd_config.d/*.conf /etc/ssh/sshd_config) || :
        case ${known_word%%"$fact_newline"*} in *yes) return 1 ;; esac
        known_word=$(sshd -T 2>/dev/null) || return 1
        case $known_word in *'usepam yes'*) ;; *) known_pam=no ;; esac
    fi
    [ "$known_pam" = no ]
}
