# shellcheck shell=sh
# The facts of packages with any tool.

# apt, rpm, apk or pacman: by the family of the system, then by the installed tools. A Debian with rpm installed uses apt.
facts_package_tool() {
    if [ -e /etc/debian_version ] && command -v dpkg-query >/dev/null 2>&1; then
        echo apt
    elif [ -e /etc/alpine-release ] && command -v apk >/dev/null 2>&1; then
        echo apk
    elif [ -e /etc/arch-release ] && command -v pacman >/dev/null 2>&1; then
        echo pacman
    elif command -v rpm >/dev/null 2>&1 && { [ -d /var/lib/rpm ] || [ -d /usr/lib/sysimage/rpm ]; }; then
        # Without a database, it is busybox's rpm, which cannot answer.
        echo rpm
    elif command -v dpkg-query >/dev/null 2>&1; then
        echo apt
    elif command -v apk >/dev/null 2>&1; then
        echo apk
    elif command -v pacman >/dev/null 2>&1; then
        echo pacman
    fi
}

# ID NAME: the lines of the package database for this name.
facts_package() {
    facts_tool=$(facts_package_tool)
    if [ -z "$facts_tool" ]; then
        facts_none 'needs dpkg-query, rpm, apk or pacman to list the installed packages' 1 "$@"
        return
    fi
    facts_second "$@"
    "facts_package_$facts_tool" "$@"
}

# ID NAME: the version that the node's repositories offer, according to its current package lists.
facts_candidate() {
    facts_tool=$(facts_package_tool)
    if [ "$facts_tool" = rpm ] && zypper_is_here; then facts_tool=zypper; fi
    zypper_updates=
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found=
        case $facts_tool in
            zypper)
                zypper_update "$facts_name" || {
                    fact_unknown "$facts_id" "$zypper_updates"
                    continue
                }
                ;;
            pacman) facts_found=$(pacman -Qu -- "$facts_name" 2>/dev/null | awk '{ print $4 }') ;;
            apt) facts_found=$(apt-cache policy -- "$facts_name" 2>/dev/null | sed -n 's/^  Candidate: //p') ;;
            rpm)
                facts_found=$(dnf -q check-update -- "$facts_name" 2>&1)
                # 100: an update exists, 0: no update, 1: the command failed.
                case $? in
                    100) facts_found=$(printf '%s\n' "$facts_found" | awk -v name="$facts_name" 'index($1, name ".") == 1 { print $2; exit }') ;;
                    0) facts_found='' ;;
                    *)
                        fact_unknown "$facts_id" "$facts_found"
                        continue
                        ;;
                esac
                ;;
            apk) facts_found=$(apk version -- "$facts_name" 2>/dev/null | awk '$2 == "<" { print $3; exit }') ;;
            *)
                fact_unknown "$facts_id" 'needs apt-cache, dnf, zypper, apk or pacman to find the available version'
                continue
                ;;
        esac
        [ "$facts_found" != '(none)' ] || facts_found=
        fact "$facts_id" "version=$facts_found"
    done
}
