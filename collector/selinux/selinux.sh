# shellcheck shell=sh disable=SC2154
# (facts/selinux.sh sets the variables.)
# Changes booleans, ports and labels of SELinux, and reports its denials.

# selinux_run COMMAND…: ends the script with the output of COMMAND if that fails. The tools of SELinux are confined: they
# may write to a pipe, but not to the files of the session.
selinux_run() {
    selinux_value=$("$@" 2>&1) || fail "${selinux_value:-$1 failed}"
}

# selinux_boolean_set NAME on|off
selinux_boolean_set() {
    selinux_run setsebool -P "$1" "$2"
}

# selinux_port_set PORT/PROTOCOL TYPE: an empty TYPE removes the local rule.
selinux_port_set() {
    selinux_is_here || fail 'SELinux is no longer enabled'
    selinux_find_port "$1"
    ! selinux_takes_from_sshd "$1" "$2" || fail "the type of the port $1 was not changed: sshd could not listen there any more"
    if [ -z "$2" ]; then
        selinux_run semanage port -d -p "${1#*/}" "${1%/*}"
    else
        selinux_add_or_modify port -t "$2" -p "${1#*/}" "${1%/*}"
    fi
}

# selinux_add_or_modify SUBJECT ARG…: older versions of semanage refuse to add a rule that the policy has with another type.
selinux_add_or_modify() {
    selinux_subject=$1
    shift
    selinux_value=$(semanage "$selinux_subject" -a "$@" 2>&1) || case $selinux_value in
    *'already defined'*) selinux_run semanage "$selinux_subject" -m "$@" ;;
    *) fail "$selinux_value" ;;
    esac
}

# selinux_label_set FOLDER EXPRESSION TYPE: an empty TYPE removes the local rule.
selinux_label_set() {
    selinux_is_here || fail 'SELinux is no longer enabled'
    selinux_find_folder "$2"
    if [ -z "$3" ]; then
        selinux_run semanage fcontext -d "$2(/.*)?"
    else
        selinux_add_or_modify fcontext -t "$3" "$2(/.*)?"
        selinux_rules=$(selinux_renew_inner_rules "$1" "$2")
        [ -z "$selinux_rules" ] || printf '%s\n' "$selinux_rules" | selinux_run semanage import || exit 1
    fi
    selinux_relabel "$1"
}

# selinux_renew_inner_rules FOLDER EXPRESSION: the last local rule that matches wins. So this prints the commands that move
# the rules for paths in FOLDER behind the folder's own.
selinux_renew_inner_rules() {
    FOLDER=$1 EXPRESSION=$2 awk '
        $1 == ENVIRON["EXPRESSION"] "(/.*)?" && NF == 2 { exit }
        index($1, ENVIRON["FOLDER"] "/") == 1 || index($1, ENVIRON["EXPRESSION"] "/") == 1 {
            files = NF == 2 ? "a" : $2 == "--" ? "f" : substr($2, 2)
            context = "-t " $NF
            if (split($NF, part, ":") >= 3) context = "-s " part[1] " -t " part[3]
            if (part[4] != "") context = context " -r " substr($NF, length(part[1] part[2] part[3]) + 4)
            print "fcontext -d -f " files " \"" $1 "\""
            print "fcontext -a -f " files " " context " \"" $1 "\""
        }' "$selinux_etc/contexts/files/file_contexts.local"
}

# selinux_relabel FOLDER: gives the folder and its content the labels of the rules. A symlink in the path is not followed.
selinux_relabel() {
    [ -e "$1" ] && [ "$(real_path "$1")" = "$1" ] || return 0
    selinux_run restorecon -R -- "$1"
    selinux_get_type "$(stat -c %C -- "$1")"
    # Without -F, restorecon keeps the types that the policy calls customizable. Only the folder's earlier type has to go.
    case $(matchpathcon -n -- "$1") in
    *":$selinux_type:"* | *":$selinux_type") ;;
    *) selinux_run find "$1" -context "*:$selinux_type*" -execdir restorecon -F -- '{}' + ;;
    esac
}

# selinux_prepare_start UNIT: `nginx -t` leaves an empty pid file with a label that the service may not write. Only the unit
# of EL removes it.
selinux_prepare_start() {
    if [ "${1%.service}" = nginx ] && [ ! -s /run/nginx.pid ] && selinux_is_here; then rm -f /run/nginx.pid; fi
}

# selinux_denials @SECONDS: on an enforcing node, prints the last denials of services since this time. They are in the log of
# auditd, or else in that of the kernel.
selinux_denials() {
    selinux_is_here && [ "$(cat -- "$selinux_fs/enforce")" = 1 ] || return 0
    { tail -n 2000 -- "${selinux_root:-}/var/log/audit/audit.log" || :; dmesg || :; } 2>/dev/null | awk -v since="${1#@}" '
        !/avc: +denied.* scontext=[^ ]*:system_r:/ || /permissive=1/ { next }
        match($0, /audit\([0-9.]+/) && substr($0, RSTART + 6, RLENGTH - 6) + 1 >= since + 0 {
            sub(/.*avc: +/, "")
            gsub(/ (pid|ino|dev|permissive)=[^ ]*/, "")
            gsub(/ +/, " ")
            if (!seen[$0]++) lines[++count] = $0
        }
        END { for (i = count > 5 ? count - 4 : 1; i <= count; i++) print "SELinux " lines[i] }' || :
}
