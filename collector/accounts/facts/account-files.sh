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
