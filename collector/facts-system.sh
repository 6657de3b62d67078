# shellcheck shell=sh
# The facts of packages, services, accounts and the machine itself. Each function gets `ID ARG…` for every request of
# its kind, and answers with `fact` and `fact_unknown` (facts.sh). Output that needs interpretation is passed on
# unchanged, and suil interprets it on the control machine.

facts_newline='
'
facts_tab='	'

# Gives the same error for all remaining requests. $1: the message, $2: the number of arguments of a request.
facts_none() {
    facts_words=$1 facts_step=$(($2 + 1))
    shift 2
    while [ $# -ge "$facts_step" ]; do
        fact_unknown "$1" "$facts_words"
        shift "$facts_step"
    done
}

# Sets facts_names to the arguments of all requests, which have one argument each.
facts_second() {
    facts_names=
    while [ $# -ge 2 ]; do
        facts_names="$facts_names $2"
        shift 2
    done
}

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

facts_package_apt() {
    # dpkg finds a package for all architectures only by its plain name.
    facts_lines=$facts_names facts_names=
    for facts_word in $facts_lines; do
        facts_names="$facts_names ${facts_word%:*}"
    done
    # suil has checked the names: they contain no spaces and no patterns.
    if [ $# -gt 40 ] || ! facts_dpkg_read; then
        # shellcheck disable=SC2086,SC2016
        facts_lines=$(dpkg-query -W -f '${binary:Package}\t${db:Status-Want}\t${db:Status-Eflag}\t${db:Status-Status}\t${Version}\t${Architecture}\n' -- $facts_names 2>/dev/null)
        facts_status=$?
        # Status 1: some of the names are unknown, but the other lines are complete.
        if [ "$facts_status" -gt 1 ]; then
            # shellcheck disable=SC2086
            facts_none "$(dpkg-query -W -- $facts_names 2>&1 >/dev/null)" 1 "$@"
            return
        fi
        # `apt autoremove` and unattended upgrades remove packages that were only installed as dependencies.
        facts_all=
        if [ -r /var/lib/apt/extended_states ]; then
            facts_all=" $(awk '/^Package: / { name = $2 } /^Auto-Installed: 1/ { printf "%s ", name }' /var/lib/apt/extended_states)"
        fi
    fi
    facts_provides=
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found=
        facts_there=no
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        for facts_line in $facts_lines; do
            case $facts_line in
                "$facts_name$facts_tab"* | "$facts_name:"* | "${facts_name%:*}$facts_tab"*"$facts_tab${facts_name##*:}" | "${facts_name%:*}$facts_tab"*"${facts_tab}all")
                    # A package for all architectures also counts for the requested one.
                    facts_found="$facts_found$facts_line$facts_newline"
                    case $facts_line in *"${facts_tab}not-installed$facts_tab"* | *"${facts_tab}config-files$facts_tab"*) ;; *) facts_there=yes ;; esac
                    ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        facts_by=
        [ "$facts_there" = yes ] || facts_package_provided "$facts_name"
        case $facts_all in *" ${facts_name%:*} "*) facts_there=dependency ;; esac
        fact "$facts_id" tool=apt "lines=$facts_found" "provided_by=$facts_by" "there=$facts_there"
    done
}

# Sets facts_lines and facts_all for a few packages from the databases themselves. dpkg-query reads the whole state of all
# packages, which takes a node half the time of a run. Status 1: dpkg-query has to answer.
facts_dpkg_read() {
    : "${dpkg_folder:=/var/lib/dpkg}" "${apt_states:=/var/lib/apt/extended_states}"
    [ -r "$dpkg_folder/status" ] || return 1
    # dpkg is running or was interrupted, and its last changes are only in this folder.
    for facts_file in "$dpkg_folder/updates"/*; do [ ! -e "$facts_file" ] || return 1; done
    set --
    for facts_word in $facts_names; do set -- "$@" -e "Package: $facts_word"; done
    # dpkg writes the fields in a fixed order, with the version in the first ten lines.
    facts_rest=$(grep -hxF -A 16 "$@" "$dpkg_folder/status" "$apt_states" 2>/dev/null)
    facts_lines='' facts_all=' ' facts_word='' facts_value='' facts_arch='' facts_ifs=$IFS
    IFS=$facts_newline
    set -f
    for facts_line in $facts_rest; do
        case $facts_line in
            'Package: '*)
                # Without a version, an installed package is no complete answer.
                [ -z "$facts_value" ] || break
                facts_word=${facts_line#*: }
                # The next package in the file.
                case " $facts_names " in *" $facts_word "*) ;; *) facts_word='' ;; esac
                ;;
            'Status: '*' not-installed') ;;
            'Status: '*) [ -z "$facts_word" ] || facts_value=${facts_line#*: } ;;
            'Architecture: '*) facts_arch=${facts_line#*: } ;;
            'Version: '*)
                [ -n "$facts_value" ] || continue
                facts_line=${facts_line#*: }
                facts_rest=${facts_value#* }
                facts_lines="$facts_lines$facts_word$facts_tab${facts_value%% *}$facts_tab${facts_rest%% *}$facts_tab${facts_rest#* }$facts_tab$facts_line$facts_tab$facts_arch$facts_newline"
                facts_value=''
                ;;
            'Auto-Installed: 1') facts_all="$facts_all$facts_word " ;;
        esac
    done
    set +f
    IFS=$facts_ifs
    [ -z "$facts_value" ]
}

# Sets facts_by to the installed packages that provide $1, if there is no package with exactly this name.
facts_package_provided() {
    if [ -z "$facts_provides" ]; then
        # shellcheck disable=SC2016
        facts_provides=$(dpkg-query -W -f '${db:Status-Status}\t${binary:Package}\t, ${Provides},\n' | grep '^installed.*[a-z0-9]')
    fi
    facts_ifs=$IFS
    IFS=$facts_newline
    set -f
    for facts_line in $facts_provides; do
        case $facts_line in
            *", $1,"* | *", $1 ("*)
                facts_line=${facts_line#*"$facts_tab"}
                facts_by="$facts_by${facts_line%%"$facts_tab"*} "
                ;;
        esac
    done
    set +f
    IFS=$facts_ifs
    [ -n "$facts_by" ] || return 0
    [ -z "$(apt-cache show --no-all-versions -- "$1" 2>/dev/null)" ] || facts_by=
}

facts_package_rpm() {
    # Messages of rpm have no equals sign and tab at the start. Their text depends on the language, so it is ignored.
    facts_format='=\t%{NAME}\t%{EPOCHNUM}\t%{VERSION}\t%{RELEASE}\t%{ARCH}\n'
    # shellcheck disable=SC2086
    facts_lines=$(rpm -q --qf "$facts_format" -- $facts_names 2>&1)
    case "$facts_newline$facts_lines" in
        *"${facts_newline}error: "*)
            facts_none "$facts_lines" 1 "$@"
            return
            ;;
    esac
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found=
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        for facts_line in $facts_lines; do
            case $facts_line in
                "=$facts_tab$facts_name$facts_tab"* | "=$facts_tab${facts_name%.*}$facts_tab"*"$facts_tab${facts_name##*.}")
                    facts_found="$facts_found$facts_line$facts_newline"
                    ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        facts_by=
        if [ -z "$facts_found" ]; then
            facts_by=$(rpm -q --whatprovides --qf '%{NAME} ' -- "$facts_name" 2>/dev/null) || facts_by=
        fi
        facts_value=no
        [ -z "$(zypper_locks "$facts_name")" ] || facts_value=yes
        fact "$facts_id" tool=rpm "lines=$facts_found" "provided_by=$facts_by" "held=$facts_value"
    done
}

facts_package_apk() {
    facts_db=/lib/apk/db/installed
    [ -e "$facts_db" ] || facts_db=/usr/lib/apk/db/installed
    # `f:` names what is broken, such as `s` after a script of the package has failed.
    if ! facts_lines=$(awk -v OFS="$facts_tab" '
        /^P:/ { name = substr($0, 3); provides = broken = "" }
        /^V:/ { version = substr($0, 3) }
        /^A:/ { arch = substr($0, 3) }
        /^p:/ { provides = substr($0, 3) }
        /^f:/ { broken = OFS "broken" }
        /^$/ { if (name != "") print name, version, arch broken, " " provides " "; name = "" }
        END { if (name != "") print name, version, arch broken, " " provides " " }' "$facts_db" 2>&1); then
        facts_none "$facts_lines" 1 "$@"
        return
    fi
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found='' facts_by=''
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        for facts_line in $facts_lines; do
            case $facts_line in
                "$facts_name$facts_tab"*) facts_found="$facts_found${facts_line%"$facts_tab"*}$facts_newline" ;;
                *" $facts_name "* | *" $facts_name="*) facts_by="$facts_by${facts_line%%"$facts_tab"*} " ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        fact "$facts_id" tool=apk "lines=$facts_found" "provided_by=$facts_by"
    done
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

# ID UNIT: the state of the unit, with one call of systemctl for all of them. If that fails, each unit is requested
# separately, because one invalid name spoils the whole answer.
facts_service() {
    if openrc_is_here; then
        facts_service_openrc "$@"
        return
    elif ! command -v systemctl >/dev/null 2>&1; then
        facts_none 'needs systemctl or rc-service: only systemd and OpenRC are supported' 1 "$@"
        return
    fi
    facts_second "$@"
    facts_uptime=0
    ! [ -r /proc/uptime ] || read -r facts_uptime _ </proc/uptime
    facts_properties=Id,Type,RemainAfterExit,LoadState,ActiveState,SubState,UnitFileState,NeedDaemonReload,ActiveEnterTimestamp,ActiveEnterTimestampMonotonic,NRestarts,StateChangeTimestamp,WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy
    set -f
    # systemd before version 248 has no microseconds.
    # shellcheck disable=SC2086
    facts_rest=$(TZ=UTC systemctl show --timestamp=us -p "$facts_properties" -- $facts_names 2>/dev/null) ||
        facts_rest=$(TZ=UTC systemctl show -p "$facts_properties" -- $facts_names 2>&1) || {
        set +f
        if [ $# -le 2 ]; then
            facts_none "$facts_rest" 1 "$@"
            return
        fi
        while [ $# -ge 2 ]; do
            (facts_service "$1" "$2")
            shift 2
        done
        return
    }
    set +f
    while [ $# -ge 2 ]; do
        facts_id=$1
        shift 2
        facts_block=${facts_rest%%"$facts_newline$facts_newline"*}
        facts_rest=${facts_rest#"$facts_block"}
        facts_rest=${facts_rest#"$facts_newline$facts_newline"}
        facts_unit='' facts_type='' facts_remains='' facts_load='' facts_active='' facts_sub='' facts_enabled=''
        facts_need='' facts_started='' facts_changed='' facts_by='' facts_restarts=0 facts_since=0
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        for facts_line in $facts_block; do
            facts_value=${facts_line#*=}
            case $facts_line in
                Id=*) facts_unit=$facts_value ;;
                Type=*) facts_type=$facts_value ;;
                RemainAfterExit=*) facts_remains=$facts_value ;;
                LoadState=*) facts_load=$facts_value ;;
                ActiveState=*) facts_active=$facts_value ;;
                SubState=*) facts_sub=$facts_value ;;
                UnitFileState=*) facts_enabled=$facts_value ;;
                NeedDaemonReload=*) facts_need=$facts_value ;;
                ActiveEnterTimestamp=*) facts_started=$facts_value ;;
                ActiveEnterTimestampMonotonic=???????*) facts_since=${facts_value%??????} ;;
                NRestarts=[1-9]*) facts_restarts=$facts_value ;;
                StateChangeTimestamp=*) facts_changed=$facts_value ;;
                *By=?*) facts_by="$facts_by${facts_by:+ }$facts_value" ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        if [ -z "$facts_load" ]; then
            fact_unknown "$facts_id" "systemctl show printed nothing about it"
            continue
        fi
        # It ended several times by itself, the last time less than a minute ago.
        facts_since=$((${facts_uptime%%.*} - facts_since))
        if [ "$facts_restarts" -lt 2 ] || [ "$facts_since" -lt 0 ] || [ "$facts_since" -ge 60 ]; then facts_restarts=''; fi
        fact "$facts_id" "unit=$facts_unit" "type=$facts_type" "remains=$facts_remains" "load=$facts_load" \
            "active=$facts_active" "sub=$facts_sub" "enabled=$facts_enabled" "need_reload=$facts_need" \
            "started_at=$facts_started" "changed_at=$facts_changed" "pulled_by=$facts_by" \
            ${facts_restarts:+"restarts=$facts_restarts"}
    done
}

# ID PATH: when the file was last written; for a folder with drop-ins, the newest time of the folder and its files. One
# call of stat handles all; missing answers are requested separately.
facts_mtime() {
    facts_at=0 facts_words=''
    for facts_word; do
        shift
        case $facts_word in
            /etc/systemd/system/*.d)
                for facts_value in "$facts_word"/*.conf; do
                    # shellcheck disable=SC3013 # known to dash, bash and busybox
                    if [ "$facts_value" -nt "$facts_word" ]; then facts_word=$facts_value; fi
                done
                ;;
        esac
        set -- "$@" "$facts_word"
    done
    for facts_word; do
        facts_at=$((facts_at + 1))
        if [ "$((facts_at % 2))" = 0 ] && [ -e "$facts_word" ]; then facts_words="$facts_words \"\${$facts_at}\""; fi
    done
    facts_rest=''
    [ -z "$facts_words" ] || eval "facts_rest=\$(TZ=UTC stat -L -c '%y %n' --$facts_words 2>/dev/null)"
    while [ $# -ge 2 ]; do
        facts_line=${facts_rest%%"$facts_newline"*}
        if [ ! -e "$2" ]; then
            fact "$1" state=absent
        elif [ -n "$facts_line" ] && [ "${facts_line%" $2"}" != "$facts_line" ]; then
            fact "$1" state=present "at=${facts_line%" $2"}"
            facts_rest=${facts_rest#"$facts_line"}
            facts_rest=${facts_rest#"$facts_newline"}
        elif facts_value=$(TZ=UTC stat -L -c %y -- "$2" 2>&1); then
            fact "$1" state=present "at=$facts_value"
        else
            fact_unknown "$1" "$facts_value"
        fi
        shift 2
    done
}

# ID NAME HOME SHELL: an account in the local files, or else in a directory service that getent can read. HOME and SHELL
# are the desired values, or empty.
facts_user() {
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
    while [ $# -ge 2 ]; do
        facts_value=missing
        ! known_line /etc/passwd "$2" || facts_value=present
        if [ "$facts_value" = missing ]; then
            passwd_of "$2" >/dev/null 2>&1 && facts_status=0 || facts_status=$?
            case $facts_status in 0) facts_value=present ;; 2) ;; *) facts_value=unsure ;; esac
        fi
        fact "$1" "account=$facts_value"
        shift 2
    done
}

# ID -: whether the node has a program that reads /etc/cron.d: a daemon, or systemd-cron.
facts_cron_daemon() {
    facts_value=missing
    for facts_file in /usr/sbin/cron /usr/sbin/crond /usr/bin/crond /lib/systemd/system-generators/systemd-crontab-generator; do
        if [ -e "$facts_file" ] || [ -L "$facts_file" ]; then facts_value=present; fi
    done
    while [ $# -ge 2 ]; do
        fact "$1" "daemon=$facts_value"
        shift 2
    done
}

# ID NAME: whether a file that sudo reads after /etc/sudoers.d/NAME has a rule for a group or for everyone, without
# NOPASSWD.
facts_sudoers_after() {
    while [ $# -ge 2 ]; do
        facts_value=no facts_found=no
        for facts_file in "${sudoers_folder:-/etc/sudoers.d}"/*; do
            facts_word=${facts_file##*/}
            if [ "$facts_word" = "$2" ]; then facts_found=yes && continue; fi
            # The place of a file that does not exist yet is determined by its name.
            if [ "$facts_found" = no ] && ! facts_is_after "$facts_word" "$2"; then continue; fi
            case $facts_word in *.* | *~) continue ;; esac
            [ -r "$facts_file" ] || continue
            while IFS= read -r facts_line || [ -n "$facts_line" ]; do
                case $facts_line in
                    *NOPASSWD*) ;;
                    %*=* | ALL[\ \	]*=*) facts_value=yes ;;
                esac
            done <"$facts_file"
        done
        facts_word=
        if [ "$facts_value" = yes ]; then
            # sudo-rs does not know all settings.
            case $(sudo --version 2>&1) in sudo-rs*) facts_word=sudo-rs ;; esac
        fi
        fact "$1" "rules=$facts_value" "tool=$facts_word"
        shift 2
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
        facts_value=
        while IFS=: read -r facts_word _ facts_number _ _ facts_rest _; do
            if [ "$facts_rest" = "$facts_there" ] && [ "$facts_number" != "$facts_uid" ]; then facts_value="home of $facts_word"; fi
        done </etc/passwd
        [ -n "$facts_value" ] || facts_value=$(stat -L -c %u -- "$facts_there" 2>/dev/null) || facts_value=other
        facts_there=$facts_value
    elif [ -e "$facts_there" ] || [ -L "$facts_there" ]; then
        facts_there=other
    else
        facts_there=missing
    fi
}

facts_user_local() {
    facts_group='' facts_groups='' facts_locked='' facts_ifs=$IFS
    IFS=$facts_newline
    set -f
    # shellcheck disable=SC2154 # known_line has set it
    for facts_line in $known_lines; do
        case $facts_line in /etc/group:*) facts_line=${facts_line#/etc/group:} ;; *) continue ;; esac
        facts_word=${facts_line%%:*}
        case $facts_line in *:*:"$facts_gid":*) facts_group=$facts_word ;; esac
        case ",${facts_line##*:}," in
            *",$facts_name,"*) facts_groups="$facts_groups${facts_groups:+$facts_newline}$facts_word" ;;
        esac
    done
    set +f
    IFS=$facts_ifs
    facts_password=unreadable facts_expires=unreadable facts_days=unreadable facts_refused=no
    if [ -r /etc/shadow ]; then
        facts_password=none facts_expires='' facts_days=''
        if known_line /etc/shadow "$facts_name"; then
            facts_ifs=$IFS
            IFS=:
            set -f
            # shellcheck disable=SC2086 # the fields
            facts_shadow $known_line
            set +f
            IFS=$facts_ifs
        else
            while IFS=: read -r facts_word facts_hash _ _ facts_value _ _ facts_expired _; do
                [ "$facts_word" = "$facts_name" ] || continue
                facts_shadow "$facts_hash" '' '' "$facts_value" '' '' "$facts_expired"
                break
            done </etc/shadow
            facts_hash=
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
    if ! command -v getent >/dev/null 2>&1; then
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
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_source=
        if known_line /etc/group "$facts_name"; then
            facts_source=files facts_gid=${known_line#*:} facts_members=${known_line##*:}
            facts_gid=${facts_gid%%:*}
        fi
        if [ -z "$facts_source" ] && command -v getent >/dev/null 2>&1; then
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

# ID KEY PROC FILE: the current value in the kernel, the lines of FILE for KEY, and those of all files that are read at
# boot (`later`). Some values must be read in one step, which a shell cannot do; one grep reads all values with one
# line.
facts_sysctl() {
    facts_at=0 facts_words='' facts_rest=''
    for facts_word; do
        facts_at=$((facts_at + 1))
        if [ "$((facts_at % 4))" = 3 ] && [ -r "$facts_word" ]; then facts_words="$facts_words \"\${$facts_at}\""; fi
    done
    [ $# -lt 8 ] || [ -z "$facts_words" ] || eval "facts_rest=\$(grep -H '' --$facts_words 2>/dev/null)"
    facts_rest=$facts_newline$facts_rest$facts_newline
    facts_lines=$(sysctl_settings)
    while [ $# -ge 4 ]; do
        facts_id=$1 facts_name=$2 facts_proc=$3 facts_file=$4
        shift 4
        facts_found='' facts_there=''
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        for facts_line in $facts_lines; do
            case $facts_line in *"${facts_name##*.}"*) facts_there="$facts_there$facts_line$facts_newline" ;; esac
        done
        set +f
        IFS=$facts_ifs
        if [ -e "$facts_file" ]; then
            if [ ! -r "$facts_file" ]; then
                fact_unknown "$facts_id" "cannot read $facts_file"
                continue
            fi
            while IFS= read -r facts_line || [ -n "$facts_line" ]; do
                case $facts_line in *"$facts_name"*) facts_found="$facts_found$facts_line$facts_newline" ;; esac
            done <"$facts_file"
        fi
        facts_line=${facts_rest#*"$facts_newline$facts_proc:"}
        if [ ! -e "$facts_proc" ]; then
            fact "$facts_id" state=absent "lines=$facts_found" "later=$facts_there"
        elif [ "$facts_line" != "$facts_rest" ] && [ "${facts_line#*"$facts_newline$facts_proc:"}" = "$facts_line" ]; then
            fact "$facts_id" state=present "value=${facts_line%%"$facts_newline"*}" "lines=$facts_found" "later=$facts_there"
        elif facts_value=$(cat "$facts_proc" 2>&1); then
            fact "$facts_id" state=present "value=$facts_value" "lines=$facts_found" "later=$facts_there"
        else
            fact_unknown "$facts_id" "$facts_value"
        fi
    done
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
