# shellcheck shell=sh
# Changes sysctl keys, the host name, the time zone, kernel modules and the locale.

# sysctl_save FILE KEY [VALUE]: sets the only line for KEY in FILE, or removes it without a VALUE.
sysctl_save() {
    sysctl_file=$1 sysctl_key=$2
    sysctl_old=/dev/null
    if [ -e "$sysctl_file" ]; then sysctl_old=$sysctl_file; elif [ $# -lt 3 ]; then return 0; fi
    mkdir -p -- "${sysctl_file%/*}"
    rewrite "$sysctl_file" sysctl_lines "$@"
    if [ ! -s "$sysctl_file" ] && [ ! -L "$sysctl_file" ]; then rm -f -- "$sysctl_file"; fi
}

# The output for sysctl_save.
sysctl_lines() {
    # A line with dots in the name of an interface (bond0.101) also belongs to this key, but cannot be applied at boot.
    awk -v key="$sysctl_key" '{
        dotted = key
        gsub("/", ".", dotted)
        line = $0
        sub(/^[ \t]*-?[ \t]*/, "", line)
        name = line
        sub(/[ \t]*=.*/, "", name)
        slashes = name
        if (index(name, "/") && (!index(name, ".") || index(name, "/") < index(name, "."))) {
            slashes = ""
            for (i = 1; i <= length(name); i++) {
                c = substr(name, i, 1)
                slashes = slashes (c == "/" ? "." : c == "." ? "/" : c)
            }
        }
        if (index(line, "=") && (slashes == key || slashes == dotted)) next
        print
    }' "$sysctl_old" || return 1
    [ $# -lt 3 ] || printf '%s = %s\n' "$sysctl_key" "$3"
}

# sysctl_save_module FILE MODULE: has the boot load the module, which it does before it sets the keys.
sysctl_save_module() {
    mkdir -p -- "${1%/*}"
    rewrite "$1" printf '%s\n' "$2"
}

# sysctl_now PROC VALUE: sets the value in the running kernel.
sysctl_now() {
    [ ! -e "$1" ] || ! printf '%s\n' "$2" 2>/dev/null >"$1" || return 0

    # By the key, suil finds the line of the data, also among many parameters.
    sysctl_key=$(printf %s "${1#/proc/sys/}" | tr ./ /.)
    [ -e "$1" ] || fail "the kernel has no $sysctl_key" || return 1
    # The printf of dash does not name the reason.
    sysctl_say=$({ printf '%s\n' "$2" | cat >"$1"; } 2>&1) || fail "the kernel refuses $2 for $sysctl_key: ${sysctl_say##*: }"
}

# hostname_set NAME
hostname_set() {
    hostname_old=$(cat /proc/sys/kernel/hostname)
    if ! command -v hostnamectl >/dev/null 2>&1 || [ ! -d /run/systemd/system ] || ! hostnamectl set-hostname "$1" 2>/dev/null; then
        rewrite /etc/hostname printf '%s\n' "$1"
        hostname "$1"
    fi
    if [ -f /etc/hosts ] && ! hostname_lines "$1" "$hostname_old" | cmp -s - /etc/hosts; then
        rewrite /etc/hosts hostname_lines "$1" "$hostname_old"
    fi
}

# hostname_lines NAME OLD: prints /etc/hosts with the node's name in the line of 127.0.1.1, because programs such as
# sudo look it up. If another line has the name, nothing changes.
hostname_lines() {
    awk -v name="$1" -v old="$2" '
        function is_name(word) { return short_of(word) == short_of(old) }
        function short_of(word) { sub(/\..*/, "", word); return word }
        NR == FNR {
            text = $0
            sub(/#.*/, "", text)
            count = split(text, word, /[ \t]+/)
            for (i = 2; i <= count; i++) if (word[i] == name) known = 1
            next
        }
        known || $1 != "127.0.1.1" { print; next }
        {
            line = $1 "\t" name
            if (short_of(name) != name) line = line " " short_of(name)
            for (i = 2; i <= NF; i++) if (!is_name($i) && $i != short_of(name)) line = line " " $i
            print line
        }' /etc/hosts /etc/hosts
}

# timezone_set ZONE
timezone_set() {
    [ -f "/usr/share/zoneinfo/$1" ] || fail "/usr/share/zoneinfo/$1 does not exist: install the package tzdata" || return 1
    [ ! -e /etc/timezone ] || rewrite /etc/timezone printf '%s\n' "$1"
    rm -f /etc/localtime.suil-new
    ln -s "/usr/share/zoneinfo/$1" /etc/localtime.suil-new
    rename_path /etc/localtime.suil-new /etc/localtime || {
        rm -f /etc/localtime.suil-new
        fail 'cannot replace /etc/localtime'
    }
    label /etc/localtime
}

# kernel_module_load NAME now|later
kernel_module_load() {
    [ "$2" = later ] || kernel_has "$1" || modprobe "$1"
    mkdir -p /etc/modules-load.d
    # The file of another person may name more modules.
    [ -e "/etc/modules-load.d/$1.conf" ] || rewrite "/etc/modules-load.d/$1.conf" printf '%s\n' "$1"
}

# kernel_module_unload NAME now|later
kernel_module_unload() {
    rm -f "/etc/modules-load.d/$1.conf"
    [ "$2" = later ] || [ ! -d "/sys/module/$(printf %s "$1" | tr - _)" ] || modprobe -r "$1"
}

# locale_set NAME FILE: generates the locale if the node needs that, and makes it the system's.
locale_set() {
    locale_plain=$(printf %s "$1" | tr -d - | tr '[:upper:]' '[:lower:]')
    if [ "$locale_plain" != c.utf8 ] && ! locale -a 2>/dev/null | tr -d - | tr '[:upper:]' '[:lower:]' | grep -qxF -e "$locale_plain"; then
        need locale-gen || fail "the node does not have the locale $1: install the package locales (Debian), musl-locales (Alpine), glibc-locale (openSUSE) or a glibc-langpack package"
        locale_charset=${1#*.}
        [ "$locale_charset" != "$1" ] || locale_charset=ISO-8859-1
        locale_line="$1 ${locale_charset%%@*}"
        if [ -e /usr/share/i18n/SUPPORTED ] && ! grep -qxF -e "$locale_line" /usr/share/i18n/SUPPORTED; then
            fail "the node does not support the locale $1: /usr/share/i18n/SUPPORTED lists the supported ones"
        fi
        grep -qxF -e "$locale_line" /etc/locale.gen 2>/dev/null || printf '%s\n' "$locale_line" >>/etc/locale.gen
        locale-gen >/dev/null
    fi
    rewrite "$2" locale_lines "$@"
}

# The output for locale_set.
locale_lines() {
    [ ! -e "$2" ] || grep -v '^LANG=\|^export LANG=' -- "$2" || [ $? = 1 ] || return 1
    case $2 in *.sh) printf 'export LANG=%s\n' "$1" ;; *) printf 'LANG=%s\n' "$1" ;; esac
}
