# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of SELinux. On a node without it, no process starts. Tests set selinux_root to a folder that replaces /.

# selinux_is_here: true if SELinux is enforcing or permissive. Sets selinux_fs, and the folders of the policy:
# selinux_store and selinux_etc.
selinux_is_here() {
    selinux_fs=${selinux_root:-}/sys/fs/selinux selinux_policy=targeted
    [ -e "$selinux_fs/enforce" ] && need selinuxenabled && selinuxenabled || return 1
    while IFS='= 	' read -r selinux_key selinux_value _ || [ -n "$selinux_key" ]; do
        [ "$selinux_key" != SELINUXTYPE ] || selinux_policy=$selinux_value
    done <"${selinux_root:-}/etc/selinux/config" || return 1
    selinux_store=/var/lib/selinux
    [ ! -f "${selinux_root:-}/etc/selinux/semanage.conf" ] ||
        while IFS='= 	' read -r selinux_key selinux_value _ || [ -n "$selinux_key" ]; do
            [ "$selinux_key" != store-root ] || selinux_store=$selinux_value
        done <"${selinux_root:-}/etc/selinux/semanage.conf"
    selinux_store=${selinux_root:-}$selinux_store/$selinux_policy/active
    selinux_etc=${selinux_root:-}/etc/selinux/$selinux_policy
}

# selinux_can_read COUNT ID ARG…: true if the policy can be read. Otherwise it answers all requests, which have COUNT arguments.
selinux_can_read() {
    selinux_step=$(($1 + 1))
    if selinux_is_here; then
        selinux_tool=no
        ! need semanage || selinux_tool=yes
        [ ! -r "$selinux_store" ] || return 0
        facts_none "cannot read $selinux_store" "$@"
        return 1
    fi
    shift
    while [ $# -ge "$selinux_step" ]; do
        fact "$1" state=absent
        shift "$selinux_step"
    done
    return 1
}

# selinux_get_type CONTEXT: sets selinux_type to the third part of CONTEXT; empty if it has none.
selinux_get_type() {
    case $1 in *:*:*) selinux_type=${1#*:*:} ;; *) selinux_type='' ;; esac
    selinux_type=${selinux_type%%:*}
}

# selinux_resolve TYPE: sets selinux_wanted to the policy's own name of TYPE; empty if it has no such type. Debian's policy
# has renamed types that EL still uses, such as httpd_var_run_t, and keeps the old names as aliases.
selinux_resolve() {
    selinux_wanted='' selinux_level=''
    [ -n "$1" ] || return 0
    read -r selinux_level <"$selinux_fs/mls" || :
    if [ "$selinux_level" = 1 ]; then selinux_level=:s0; else selinux_level=''; fi
    # The kernel answers on the same descriptor. This changes nothing.
    selinux_get_type "$({ printf %s "system_u:object_r:$1$selinux_level" >&3 && tr -d '\0' <&3; } 2>/dev/null 3<>"$selinux_fs/context")"
    selinux_wanted=$selinux_type
}

# facts_selinux_boolean ID NAME…: the value in the kernel and the saved one: on, off, or empty if it is not set.
facts_selinux_boolean() {
    selinux_can_read 1 "$@" || return 0
    while [ $# -ge 2 ]; do
        selinux_now='' selinux_saved=''
        if [ -e "$selinux_fs/booleans/$2" ]; then
            case $(cat -- "$selinux_fs/booleans/$2") in 1*) selinux_now=on ;; 0*) selinux_now=off ;; esac
        fi
        [ ! -e "$selinux_store/booleans.local" ] || while IFS='= ' read -r selinux_key selinux_value; do
            case $selinux_key=$selinux_value in "$2=1" | "$2=true") selinux_saved=on ;; "$2="*) selinux_saved=off ;; esac
        done <"$selinux_store/booleans.local"
        fact "$1" state=present "now=$selinux_now" "saved=$selinux_saved"
        shift 2
    done
}

# facts_selinux_port ID PORT/PROTOCOL TYPE…: the type of its own local rule, and the type that it has. `sshd`: whether sshd
# would lose the port with TYPE, which is empty for a removal.
facts_selinux_port() {
    selinux_can_read 2 "$@" || return 0
    selinux_ports=unread
    while [ $# -ge 3 ]; do
        selinux_resolve "$3"
        selinux_find_port "$2"
        if [ -z "$selinux_effective" ] && [ -n "$3" ]; then
            [ "$selinux_ports" != unread ] || selinux_ports=$(selinux_list_ports)
            selinux_effective=$(printf '%s\n' "$selinux_ports" | awk -v port="${2%/*}" -v protocol="${2#*/}" '
                $1 == protocol && $2 <= port && port <= $3 && (type == "" || $3 - $2 < size) { type = $4; size = $3 - $2 }
                END { print type }')
        fi
        selinux_sshd=no
        ! selinux_takes_from_sshd "$2" "$selinux_wanted" || selinux_sshd=yes
        fact "$1" state=present "wanted=$selinux_wanted" "saved=$selinux_saved" "effective=$selinux_effective" \
            "semanage=$selinux_tool" "sshd=$selinux_sshd"
        shift 3
    done
}

# selinux_find_port PORT/PROTOCOL: sets selinux_saved to the type of its own local rule, and selinux_effective to that of
# any local rule that includes it. Those never overlap.
selinux_find_port() {
    selinux_saved='' selinux_effective=''
    [ ! -e "$selinux_store/ports.local" ] || while read -r selinux_key selinux_protocol selinux_range selinux_value; do
        [ "$selinux_key $selinux_protocol" = "portcon ${1#*/}" ] || continue
        # libsemanage writes a range as `LOW - HIGH`.
        case $selinux_value in '- '*) selinux_value=${selinux_value#- } && selinux_range=$selinux_range-${selinux_value%% *} ;; esac
        if [ "${selinux_range%-*}" -le "${1%/*}" ] && [ "${1%/*}" -le "${selinux_range#*-}" ]; then
            selinux_get_type "$selinux_value"
            selinux_effective=$selinux_type
            [ "$selinux_range" != "${1%/*}" ] || selinux_saved=$selinux_type
        fi
    done <"$selinux_store/ports.local"
}

# selinux_list_ports: prints `PROTOCOL LOW HIGH TYPE` for each rule of the base policy. semanage would need seconds for
# this, and may be missing. Without bzip2 and Python it prints nothing, and the port gets a local rule.
selinux_list_ports() {
    for selinux_file in "$selinux_store"/modules/*/base/cil; do :; done
    if need bzip2; then
        bzip2 -dcf <"$selinux_file"
    else
        "$(command -v python3 || echo /usr/libexec/platform-python)" -Ic \
            'import bz2, sys; sys.stdout.buffer.write(bz2.decompress(sys.stdin.buffer.read()))' <"$selinux_file"
    fi 2>/dev/null | grep -F '(portcon ' | tr '()' '  ' | awk '{ if ($4 ~ /^[0-9]+$/) print $2, $3, $4, $7; else print $2, $3, $3, $6 }'
}

# selinux_takes_from_sshd PORT/PROTOCOL TYPE: true if the settings of sshd have the port, and TYPE takes the place of
# sshd's own type. Needs selinux_effective.
selinux_takes_from_sshd() {
    [ "$selinux_effective ${1#*/}" = 'ssh_port_t tcp' ] && [ "$2" != ssh_port_t ] &&
        sshd -T 2>/dev/null | grep -q "^listenaddress .*:${1%/*}\$"
}

# facts_selinux_label ID FOLDER EXPRESSION TYPE…: the type of its own local rule, the type that all rules give it, the type
# of the folder itself (empty if it is missing), and a word for the reason why it must not or cannot get a label.
facts_selinux_label() {
    selinux_can_read 3 "$@" || return 0
    while [ $# -ge 4 ]; do
        selinux_resolve "$4"
        selinux_find_folder "$3"
        selinux_label=''
        if [ -e "$2" ]; then
            selinux_get_type "$(stat -L -c %C -- "$2" 2>/dev/null)"
            selinux_label=${selinux_type:-unlabeled_t}
        fi
        if selinux_value=$(matchpathcon -n -m dir -- "$2" 2>&1); then
            selinux_get_type "${selinux_value##*"$fact_newline"}"
            fact "$1" state=present "wanted=$selinux_wanted" "saved=$selinux_saved" "effective=$selinux_type" \
                "semanage=$selinux_tool" "label=$selinux_label" "obstacle=$(selinux_find_obstacle "$2")"
        else
            fact_unknown "$1" "$selinux_value"
        fi
        shift 4
    done
}

# selinux_find_folder EXPRESSION: sets selinux_saved to the type of the local rule for a folder and all its content.
selinux_find_folder() {
    selinux_saved='' selinux_file=$selinux_etc/contexts/files/file_contexts.local
    [ ! -e "$selinux_file" ] || while read -r selinux_key selinux_value selinux_rest; do
        if [ "$selinux_key$selinux_rest" = "$1(/.*)?" ]; then
            selinux_get_type "$selinux_value"
            selinux_saved=$selinux_type
        fi
    done <"$selinux_file"
}

# selinux_find_obstacle FOLDER: prints system, symlink, home, mount or nothing. Needs selinux_label and selinux_wanted.
selinux_find_obstacle() {
    case $1 in
    / | /boot | /dev | /etc | /home | /opt | /proc | /root | /run | /srv | /sys | /tmp | /usr | /var | /etc/ssh | /usr/bin | \
        /usr/lib | /usr/lib64 | /usr/local | /usr/sbin | /usr/share | /var/cache | /var/lib | /var/log | /var/tmp)
        echo system
        return
        ;;
    esac
    selinux_rest=$1
    while [ -n "$selinux_rest" ]; do
        [ ! -L "$selinux_rest" ] || { echo symlink && return; }
        selinux_rest=${selinux_rest%/*}
    done
    [ "$selinux_label" != "$selinux_wanted" ] || return 0
    for selinux_file in "$1/.ssh" "$1"/*/.ssh; do
        # A local rule for the keys keeps winning.
        if [ -e "$selinux_file/authorized_keys" ] &&
            ! tr -d '\134' 2>/dev/null <"$selinux_etc/contexts/files/file_contexts.local" | grep -qF -e "$selinux_file(/.*)?"; then
            echo home
            return
        fi
    done
    case $(findmnt -n -o OPTIONS -T "$1" 2>/dev/null) in '' | *seclabel*) ;; *) echo mount ;; esac
}
