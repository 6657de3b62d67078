# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of sysctl keys, the host name, the time zone, kernel modules and the locale.

# ID KEY PROC FILE: the current value in the kernel, the lines of FILE for KEY, and those of all files that are read at
# boot (`later`) or by ufw. `read_as`: see sysctl_find_boot_name. `module`, `module_saved`: see sysctl_find_module.
# `bridge`: one of Docker or Podman.
facts_sysctl() {
    sysctl_grouped=$(sysctl_group_lines "$@" 2>/dev/null) || {
        facts_none 'awk cannot read the files of sysctl' 3 "$@"
        return
    }

    sysctl_ufw='' sysctl_bridge=''
    for facts_word in docker0 podman0 cni-podman0; do
        [ ! -e "${sysctl_root:-}/sys/class/net/$facts_word" ] || sysctl_bridge=$facts_word
    done
    [ ! -e "${sysctl_root:-}/etc/ufw/ufw.conf" ] || sysctl_ufw=$(sysctl_ufw_settings) || :

    while [ $# -ge 4 ]; do
        facts_id=$1 facts_name=$2 facts_proc=$3 facts_file=$4
        shift 4
        sysctl_read_group <&4
        if [ -e "$facts_file" ] && [ ! -r "$facts_file" ]; then
            fact_unknown "$facts_id" "cannot read $facts_file"
            continue
        fi

        sysctl_find_boot_name "$facts_file"
        sysctl_find_module "$facts_name"
        if [ ! -e "$facts_proc" ]; then
            sysctl_answer state=absent
        elif [ -n "$sysctl_value_field" ]; then
            sysctl_answer state=present "$sysctl_value_field"
        elif facts_value=$(cat "$facts_proc" 2>&1); then
            sysctl_answer state=present "value=$facts_value"
        else
            fact_unknown "$facts_id" "$facts_value"
        fi
    done 4<<END
$sysctl_grouped
END
}

# sysctl_group_lines ID KEY PROC FILE…: prints a group of lines for each key: `value=…` if the kernel's value has one line, `own=…` for
# each line of FILE, `later=…` for each line of sysctl_settings, and `end`. The shell would have to search all lines for each key.
sysctl_group_lines() {
    sysctl_at=0 sysctl_procs='' sysctl_requests=''
    for sysctl_word; do
        sysctl_at=$((sysctl_at + 1))
        case $((sysctl_at % 4)) in
            1) continue ;;
            3) [ ! -r "$sysctl_word" ] || sysctl_procs="$sysctl_procs \"\${$sysctl_at}\"" ;;
            # mawk ends if it is told to read a folder.
            0) [ -f "$sysctl_word" ] || { sysctl_requests="$sysctl_requests /dev/null" && continue; } ;;
        esac
        sysctl_requests="$sysctl_requests \"\${$sysctl_at}\""
    done

    {
        # Some values must be read in one step, which a shell cannot do.
        eval "grep -H '' -- /dev/null$sysctl_procs" || :
        echo
        sysctl_settings || :
    } | eval "sysctl_match_lines$sysctl_requests"
}

# sysctl_match_lines KEY PROC FILE…: stdin has lines `PROC:VALUE`, an empty line, and the lines of sysctl_settings.
sysctl_match_lines() {
    awk '
        # All spellings of a key have the same result. suil decides whether a line really sets the key.
        function name_in(text) {
            sub(/=.*/, "", text)
            gsub("/", ".", text)
            gsub(/[^A-Za-z0-9_.]/, "", text)
            return text
        }
        function read_own_file(file, line) {
            while ((getline line <file) > 0) own[file, name_in(line), ++own_count[file, name_in(line)]] = line
            close(file)
            is_read[file] = 1
        }
        BEGIN {
            words = ARGC
            ARGC = 1
            for (at = 2; at < words; at += 3) value_count[ARGV[at]] = 0
        }
        $0 == "" { has_all_values = 1; next }
        !has_all_values {
            # The path may have colons, too.
            count = split($0, parts, ":")
            proc = parts[1]
            for (at = 2; at < count && !(proc in value_count); at++) proc = proc ":" parts[at]
            value_count[proc]++
            value[proc] = substr($0, length(proc) + 2)
            next
        }
        {
            text = $0
            sub(/^[^:]*:[^:]*:/, "", text)
            later[name_in(text)] = later[name_in(text)] "later=" $0 "\n"
        }
        END {
            for (at = 1; at < words; at += 3) {
                key = ARGV[at]; proc = ARGV[at + 1]; file = ARGV[at + 2]; name = name_in(key)
                if (value_count[proc] == 1) print "value=" value[proc]

                if (!(file in is_read)) read_own_file(file)
                for (n = 1; n <= own_count[file, name]; n++) if (index(own[file, name, n], key)) print "own=" own[file, name, n]
                print later[name] "end"
            }
        }' "$@"
}

# sysctl_read_group: reads the next group of sysctl_group_lines from stdin.
sysctl_read_group() {
    sysctl_value_field='' sysctl_own_lines='' sysctl_later_lines=''
    while IFS= read -r sysctl_line; do
        case $sysctl_line in
            value=*) sysctl_value_field=$sysctl_line ;;
            own=*) sysctl_own_lines=$sysctl_own_lines${sysctl_line#own=}$facts_newline ;;
            later=*) sysctl_later_lines=$sysctl_later_lines${sysctl_line#later=}$facts_newline ;;
            end) return 0 ;;
        esac
    done
}

sysctl_answer() {
    fact "$facts_id" "$@" "lines=$sysctl_own_lines" "later=$sysctl_later_lines" "read_as=$sysctl_name" "module=$sysctl_module" \
        "module_saved=$sysctl_saved" "ufw=$sysctl_ufw" "bridge=$sysctl_bridge"
}

# sysctl_find_boot_name FILE: sets sysctl_name to the path by which a boot reads FILE; empty if it does not read it.
sysctl_find_boot_name() {
    sysctl_name=$1
    case $1 in
        */sysctl.d/*/*) ;;
        /etc/sysctl.d/*.conf | /usr/local/lib/sysctl.d/*.conf | /usr/lib/sysctl.d/*.conf | /lib/sysctl.d/*.conf) return 0 ;;
        /etc/sysctl.conf) [ -d /run/systemd/system ] || return 0 ;;
    esac
    sysctl_name=
    for sysctl_link in "${sysctl_root:-}"/etc/sysctl.d/*.conf; do
        # shellcheck disable=SC3013 # dash, bash and busybox have it
        [ ! "$sysctl_link" -ef "$1" ] || sysctl_name=$sysctl_link
    done
}

# sysctl_find_module KEY: sets sysctl_module to the kernel module that provides KEY, if the node can load it. Such a key
# is set at boot only if the module is loaded first. sysctl_saved: `own` if the file of KEY does that, `yes` if the file of
# the module does, or `no`.
sysctl_find_module() {
    sysctl_module='' sysctl_saved=no
    case $1 in
        net.netfilter.nf_conntrack_* | net.nf_conntrack_max) sysctl_module=nf_conntrack ;;
        net.bridge.*) sysctl_module=br_netfilter ;;
        net.ipv4.vs.*) sysctl_module=ip_vs ;;
        net.mpls.*) sysctl_module=mpls_router ;;
        net.sctp.*) sysctl_module=sctp ;;
        sunrpc.*) sysctl_module=sunrpc ;;
        fs.nfs.nlm_* | fs.nfs.nsm_*) sysctl_module=lockd ;;
        fs.nfs.nfs_callback_* | fs.nfs.idmap_*) sysctl_module=nfsv4 ;;
        fs.nfs.*) sysctl_module=nfs ;;
        fs.xfs.*) sysctl_module=xfs ;;
        *) return 0 ;;
    esac
    grep -qs "/$sysctl_module\.ko[^ ]*:" "${sysctl_root:-}/lib/modules/$(uname -r)/modules.dep" || sysctl_module=
    [ ! -e "${sysctl_root:-}/etc/modules-load.d/$sysctl_module.conf" ] || sysctl_saved=yes
    [ ! -e "${sysctl_root:-}/etc/modules-load.d/suil-$(printf %s "$1" | tr / .).conf" ] || sysctl_saved=own
}

# The lines with a value in the files that are read at boot, with file and line number. A file hides those with the same
# name in later folders.
sysctl_settings() {
    set --
    for facts_word in /etc /run /usr/local/lib /usr/lib /lib; do
        for facts_file in "${sysctl_root:-}$facts_word"/sysctl.d/*.conf; do
            [ -f "$facts_file" ] || continue
            for facts_there in /etc /run /usr/local/lib /usr/lib; do
                [ "$facts_there" != "$facts_word" ] || break
                facts_there=${sysctl_root:-}$facts_there/sysctl.d/${facts_file##*/}
                if [ -e "$facts_there" ] || [ -L "$facts_there" ]; then continue 2; fi
            done
            set -- "$@" "$facts_file"
        done
    done
    # systemd reads this file only through a symlink in sysctl.d.
    if [ ! -d /run/systemd/system ] && [ -f "${sysctl_root:-}/etc/sysctl.conf" ]; then set -- "$@" "${sysctl_root:-}/etc/sysctl.conf"; fi
    [ $# = 0 ] || grep -Hn '^[^#;]*=' -- "$@" 2>/dev/null
}

# The same for the file that ufw loads, if it starts at boot.
sysctl_ufw_settings() {
    grep -qsi '^ENABLED=["'\'']*yes' "${sysctl_root:-}/etc/ufw/ufw.conf" || return 0
    [ ! -d /run/systemd/system ] || systemctl is-enabled --quiet ufw || return 0
    facts_file=$(sed -n 's/^IPT_SYSCTL=["'\'']*\([^"'\'' ]*\).*/\1/p' "${sysctl_root:-}/etc/default/ufw" 2>/dev/null | tail -n 1)
    [ -z "$facts_file" ] || grep -Hns '^[^#;]*=' -- "${sysctl_root:-}$facts_file"
}

# ID: the current name in the kernel, and the name after the next boot.
facts_hostname() {
    for facts_id in "$@"; do
        facts_found=
        if [ -r /etc/hostname ]; then
            while read -r facts_word _ || [ -n "$facts_word" ]; do
                case $facts_word in '' | '#'*) continue ;; esac
                facts_found=$facts_word
                break
            done </etc/hostname
        fi
        facts_lines=
        if [ -r /etc/hosts ]; then
            while IFS= read -r facts_line || [ -n "$facts_line" ]; do
                case $facts_line in '#'*) ;; *) facts_lines="$facts_lines${facts_line%%#*}$facts_newline" ;; esac
            done </etc/hosts
        fi
        if read -r facts_value </proc/sys/kernel/hostname; then
            fact "$facts_id" "now=$facts_value" "saved=$facts_found" "hosts=$facts_lines"
        else
            fact_unknown "$facts_id" 'cannot read /proc/sys/kernel/hostname'
        fi
    done
}

# ID ZONE: the target of /etc/localtime, the content of /etc/timezone, and whether ZONE exists.
facts_timezone() {
    while [ $# -ge 2 ]; do
        facts_id=$1
        facts_there=no
        [ ! -f "/usr/share/zoneinfo/$2" ] || facts_there=yes
        shift 2
        facts_value=$(readlink /etc/localtime) || facts_value=
        facts_found=
        facts_word=no
        if [ -r /etc/timezone ]; then
            facts_word=yes
            read -r facts_found </etc/timezone || :
        fi
        fact "$facts_id" "link=$facts_value" "has_text=$facts_word" "text=$facts_found" "zone=$facts_there"
    done
}

# ID NAME: whether the module is loaded (`yes`, `no`, or `built-in` for a part of the kernel), and whether it is loaded
# at boot.
facts_kernel_module() {
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_there=no facts_found=no
        if kernel_has "$facts_name"; then
            facts_there=built-in
            # Only loaded modules have a state.
            # shellcheck disable=SC2154 # set by kernel_has
            [ ! -e "/sys/module/$kernel_name/initstate" ] || facts_there=yes
        fi
        [ ! -e "/etc/modules-load.d/$facts_name.conf" ] || facts_found=yes
        fact "$facts_id" "loaded=$facts_there" "saved=$facts_found"
    done
}

# ID LOCALE: the system's LANG, and whether LOCALE exists.
facts_locale() {
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_value='' facts_found=
        for facts_file in /etc/locale.conf /etc/default/locale /etc/profile.d/10-locale.sh; do
            [ -r "$facts_file" ] || continue
            facts_found=$facts_file
            while IFS= read -r facts_line || [ -n "$facts_line" ]; do
                case $facts_line in LANG=* | 'export LANG='*) facts_value=${facts_line#*=} ;; esac
            done <"$facts_file"
            break
        done
        facts_there=$(locale -a 2>/dev/null) || facts_there=
        fact "$facts_id" "lang=$facts_value" "file=$facts_found" "have=$facts_there"
    done
}

# kernel_has NAME: true if the module is loaded, or a part of the kernel, which /sys does not always show.
kernel_has() {
    kernel_name=$(printf %s "$1" | tr - _)
    if [ -d "/sys/module/$kernel_name" ]; then return 0; fi
    : "${kernel_builtin:=/lib/modules/$(uname -r)/modules.builtin}"
    [ -r "$kernel_builtin" ] && tr - _ <"$kernel_builtin" | grep -q "/$kernel_name\.ko"
}
