# shellcheck shell=sh
# Functions that change packages, services, accounts and the machine itself. The scripts of operations call them under
# `set -eu`, with LC_ALL=C, the sbin folders in PATH and /dev/null as stdin. Each does nothing if nothing needs to
# change.

lib_newline='
'

# How long to wait for another package tool, in seconds.
: "${LOCK_WAIT:=120}"

# Prints `name (pid N)` of the process that has locked FILE. An existing lock file alone is not a lock.
lock_holder() {
    lock_file=$1
    [ -e "$lock_file" ] || return 0
    lock_inode=$(stat -c %i -- "$lock_file") || return 0
    while read -r _ _ _ lock_kind lock_pid lock_where _; do
        # The line of a waiting process has an additional arrow. It does not hold the lock.
        [ "$lock_kind" = WRITE ] || [ "$lock_kind" = READ ] || continue
        [ "${lock_where##*:}" = "$lock_inode" ] || continue
        [ -d "/proc/$lock_pid" ] || continue
        for lock_fd in "/proc/$lock_pid/fd"/*; do
            [ "$(readlink "$lock_fd" 2>/dev/null)" = "$lock_file" ] || continue
            printf '%s (pid %s)' "$(cat "/proc/$lock_pid/comm" 2>/dev/null)" "$lock_pid"
            return 0
        done
    done </proc/locks
    return 0
}

# Prints `name (pid N)` of the running process whose number is in FILE.
pid_holder() {
    [ -r "$1" ] || return 0
    lock_pid=
    read -r lock_pid <"$1" || :
    case $lock_pid in '' | *[!0-9]*) return 0 ;; esac
    [ -d "/proc/$lock_pid" ] || return 0
    printf '%s (pid %s)' "$(cat "/proc/$lock_pid/comm" 2>/dev/null)" "$lock_pid"
}

# Waits until the lock is free, and prints its holder. $1: the name of the lock, then FILES.
lock_wait() {
    lock_whose=$1
    shift
    lock_said='' lock_left=$LOCK_WAIT
    while :; do
        lock_who=
        for lock_name in "$@"; do
            case $lock_name in
                *.pid) lock_who=$(pid_holder "$lock_name") ;;
                *) lock_who=$(lock_holder "$lock_name") ;;
            esac
            [ -z "$lock_who" ] || break
        done
        [ -n "$lock_who" ] || return 0
        if [ "$lock_left" -le 0 ]; then
            fail "the $lock_whose lock is still held by $lock_who after $LOCK_WAIT s"
            return 1
        fi
        if [ "$lock_who" != "$lock_said" ]; then
            echo "waiting for $lock_whose lock held by $lock_who" >&2
            lock_said=$lock_who
        fi
        sleep 1
        lock_left=$((lock_left - 1))
    done
}

# apt-get without prompts: debconf uses its defaults, conffiles are kept, needrestart only lists services.
apt_get() {
    DEBIAN_FRONTEND=noninteractive DEBIAN_PRIORITY=critical APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none \
        UCF_FORCE_CONFFOLD=1 NEEDRESTART_MODE=l NEEDRESTART_UI=NeedRestart::UI::stdio \
        apt-get -q=1 -y -o Dpkg::Use-Pty=0 -o "DPkg::Lock::Timeout=$LOCK_WAIT" \
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}

apt_wait() {
    lock_wait dpkg /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/cache/apt/archives/lock
}

# Downloads the package lists; only those of one source if FILE is not empty. Prints only errors.
apt_lists() {
    lock_wait 'apt lists' /var/lib/apt/lists/lock
    if [ -n "$1" ]; then
        apt_said=$(apt_get update -o Dir::Etc::sourcelist="$1" -o Dir::Etc::sourceparts=- -o APT::Get::List-Cleanup=0 \
            -o APT::Update::Error-Mode=any 2>&1)
    else
        # The time of the folder shows the next run that the lists are newer than the sources.
        apt_said=$(apt_get update 2>&1) && touch /var/lib/apt/lists
    fi || {
        printf '%s\n' "$apt_said" | grep '^[EW]:' >&2 || :
        return 1
    }
}

# True if the lists are missing, are older than a source, or do not contain one of the packages, in apt's notation.
apt_lists_stale() {
    set -- "$@" -
    for apt_list in /var/lib/apt/lists/*_Packages*; do
        [ -e "$apt_list" ] || return 0
        break
    done
    [ -z "$(find /etc/apt/sources.list /etc/apt/sources.list.d -newer /var/lib/apt/lists 2>/dev/null)" ] || return 0
    while [ "$1" != - ]; do
        case $1 in
            *- | /*) ;;
            */*) apt-cache madison -- "${1%%/*}" | grep -F -q -- " ${1#*/}/" || return 0 ;;
            *=*) apt-cache madison -- "${1%%=*}" | grep -F -q -- "$(apt_fixed "${1#*=}")" || return 0 ;;
            *) [ -n "$(apt-cache showpkg -- "$1" 2>/dev/null)" ] || return 0 ;;
        esac
        shift
    done
    return 1
}

# The literal part of a version before its first star.
apt_fixed() {
    printf %s "${1%%\**}"
}

# Completes the work of an interrupted dpkg.
apt_repair() {
    apt_wait
    DEBIAN_FRONTEND=noninteractive DEBIAN_PRIORITY=critical NEEDRESTART_MODE=l \
        dpkg --force-confdef --force-confold --configure -a
    apt_get -f install
}

# package_change TOOL install|remove|avoid|keep ALLOW SPEC…: one transaction. A SPEC is NAME, NAME=VERSION, NAME@SUITE,
# NAME@REPOSITORY or NAME@/FILE. `avoid` removes the installed ones. `keep` changes no package: it marks them as manually
# installed. ALLOW: `-`, or words separated by commas: removals, downgrades, held, repair, no-recommends.
package_change() {
    protect_login_shell "$@"
    outlive "$(package_title "$@")" package_transaction "$@"
}

package_title() {
    package_title=$2
    shift 3
    printf '%s %s' "$package_title" "$*"
}

package_transaction() {
    package_tool=$1 package_verb=$2 package_allow=$3 package_gone='' package_purge=
    shift 3
    if [ "$package_verb" = keep ]; then
        "${package_tool}_keep" "$@"
        return
    fi
    if [ "$package_verb" = avoid ]; then
        package_verb=remove
        for package_name in "$@"; do
            shift
            ! package_is_there "$package_name" || set -- "$@" "$package_name"
        done
        [ "$#" -gt 0 ] || return 0
    fi
    case ",$package_allow," in *,repair,*) [ "$package_tool" != apt ] || apt_repair ;; esac
    "${package_tool}_change" "$@"
}

# package_together TOOL VERB ALLOW SPEC… [-- VERB ALLOW SPEC…]…: removes and installs in one transaction, so that a
# failed download changes nothing.
package_together() {
    protect_login_shell "$@"
    outlive "change packages: $(printf '%s ' "$@" | sed 's/^[a-z]* //; s/ -- /, /g; s/ $//')" package_exchange "$@"
}

# with_words LIST COMMAND…: runs COMMAND with the words of LIST, too. A word with a star, such as a version, is not a
# file pattern, but COMMAND itself may use such patterns.
with_words() {
    words_list=$1
    shift
    set -f
    # shellcheck disable=SC2086 # a list
    set -- "$@" $words_list
    set +f
    "$@"
}

package_exchange() {
    package_tool=$1 package_verb=install package_allow=- package_gone='' package_new='' package_purge='' package_avoid='' package_keep=
    shift
    while [ $# -gt 0 ]; do
        package_word=$1 package_allow=$package_allow,$2
        shift 2
        while [ $# -gt 0 ] && [ "$1" != -- ]; do
            case $package_word in
                # IFS separates the lines of a simulation, and these as well.
                remove | purge) package_gone=$package_gone$lib_newline$1 ;;
                avoid) package_avoid="$package_avoid $1" ;;
                keep) package_keep="$package_keep $1" ;;
                *) package_new="$package_new $1" ;;
            esac
            shift
        done
        [ "$package_word" != purge ] || package_purge=--purge
        [ $# = 0 ] || shift
    done
    case ",$package_allow," in *,repair,*) [ "$package_tool" != apt ] || apt_repair ;; esac
    with_words "$package_new" "${package_tool}_exchange"
    [ -z "$package_keep" ] || with_words "$package_keep" package_transaction "$package_tool" keep -
    [ -z "$package_avoid" ] || with_words "$package_avoid" package_transaction "$package_tool" avoid "$package_allow"
}

# apt removes packages whose names end with a dash.
apt_exchange() {
    for apt_name in $package_gone; do set -- "$@" "$apt_name-"; done
    # So unwanted packages are passed like that. It refuses unknown names.
    for apt_name in $package_avoid; do
        [ -z "$(apt-cache showpkg -- "$apt_name" 2>/dev/null)" ] || set -- "$@" "$apt_name-"
    done
    package_avoid=
    apt_change "$@"
}

# dnf removes and installs in two transactions. New packages are downloaded before the first one begins.
dnf_exchange() {
    # dnf5 takes these options only after the command.
    dnf_options=$(dnf_options "$@")
    dnf_specs=$(dnf_specs "$@") || return 1
    dnf_said=$(with_words "$dnf_options -- $dnf_specs" \
        "$(dnf_tool)" -q -y install --setopt=keepcache=1 --allowerasing --downloadonly 2>&1) || refuse "$dnf_said" || return 1
    dnf_exchange_new=$*
    package_verb=remove
    [ -z "$package_gone" ] || with_words "$package_gone" dnf_change
    package_verb=install
    with_words "$dnf_exchange_new" dnf_change
}

# package_is_there NAME: true if any version of it is installed.
package_is_there() {
    case $package_tool in
        apt) case " $(dpkg-query -W -f '${db:Status-Status} ' -- "$1" 2>/dev/null)" in *' installed '*) ;; *) return 1 ;; esac ;;
        dnf | zypper) rpm -q -- "$1" >/dev/null 2>&1 ;;
        pacman) pacman -Qq -- "$1" 2>/dev/null | grep -qxF -e "$1" ;;
        apk) apk info -e -- "$1" >/dev/null 2>&1 ;;
    esac
}

apt_keep() {
    apt_wait
    apt-mark manual -- "$@" >/dev/null
}

package_allows() {
    case ",$package_allow," in *",$1,"*) return 0 ;; esac
    return 1
}

apt_change() {
    apt_wait
    # apt has its own notation for a suite and for a file.
    apt_local='' apt_count=$#
    while [ "$apt_count" -gt 0 ]; do
        apt_spec=$1
        case $1 in
            *@/*) apt_spec=${1#*@} apt_local="$apt_local ${1%%@*}" ;;
            *@*) apt_spec=${1%%@*}/${1#*@} ;;
        esac
        set -- "$@" "$apt_spec"
        shift
        apt_count=$((apt_count - 1))
    done
    apt_options=$package_purge apt_held=
    ! package_allows no-recommends || apt_options="$apt_options --no-install-recommends"
    if package_allows held; then
        apt_options="$apt_options --allow-change-held-packages"
        apt_held=$(apt-mark showhold)
    fi
    if [ "$package_verb$package_gone" != install ] || ! apt_only_install "$@"; then
        apt_simulate "$@" || return 1
        # The requested version may be older: only the packages named here may be downgraded.
        apt_run --allow-downgrades "$@" || apt_words || return 1
    fi
    for apt_name in $apt_held; do
        # A selection outlives its package, and would prevent it from being installed again.
        case $(dpkg-query -W -f '${db:Status-Status}' -- "$apt_name" 2>/dev/null) in
            '' | not-installed* | config-files*) apt-mark unhold "$apt_name" ;;
            *) apt-mark hold "$apt_name" ;;
        esac >/dev/null 2>&1 || :
    done
    # Messages for the user: kept conffiles, services that need a restart.
    printf '%s\n' "$apt_said" | grep '==> Keeping\|^Configuration file \|[Rr]estarts being deferred\|^ *systemctl restart ' || :
}

# Installs packages without a simulation. Fails if apt would remove or downgrade a package, or does not know one.
apt_only_install() {
    ! apt_lists_stale || apt_all_lists
    apt_run --no-remove "$@"
}

# Fails if the transaction is impossible, or would remove or downgrade packages that were not named.
apt_simulate() {
    if [ "$package_verb" = install ] && apt_lists_stale "$@"; then apt_all_lists; fi
    # shellcheck disable=SC2086
    if ! apt_sim=$(apt_get -s $apt_options --allow-downgrades "$package_verb" -- "$@" 2>&1); then
        printf '%s\n' "$apt_sim" | grep -v '^NOTE:\|^      ' >&2
        return 1
    fi
    apt_refuse "$@"
}

apt_all_lists() {
    apt_lists '' || echo 'not all package lists could be fetched; continuing with the existing ones' >&2
    apt_wait
}

# apt_run OPTION SPEC…: runs the transaction. Fails if apt refused it and changed nothing; exits if apt failed later. The
# output of apt is in apt_said.
apt_run() {
    ! apt_try "$@" || return 0
    # If the lists are older than the mirror, they name files that no longer exist.
    case $apt_said in
        *"E: Failed to fetch"* | *"E: Unable to fetch"*)
            apt_lists '' || exit 1
            ! apt_try "$@" || return 0
            ;;
    esac
    # apt prints this line before it begins.
    case $apt_said in *"After this operation, "*) apt_words || exit 1 ;; esac
    return 1
}

apt_try() {
    apt_option=$1
    shift
    # shellcheck disable=SC2086
    apt_said=$(apt_get $apt_options "$apt_option" "$package_verb" -- "$@" 2>&1)
}

# Fails with the last lines of apt's output.
apt_words() {
    printf '%s\n' "$apt_said" | tail -n 40 >&2
    return 1
}

# Stops if the simulation would remove or downgrade packages that were not named.
apt_refuse() {
    apt_bad=
    apt_ifs=$IFS
    IFS=$lib_newline
    set -f
    for apt_line in $apt_sim; do
        case $apt_line in
            'Remv '* | 'Purg '*)
                apt_name=${apt_line#???? } apt_name=${apt_name%% *}
                if [ "$package_verb" != install ] && apt_named "$apt_name" "$@"; then continue; fi
                # shellcheck disable=SC2086 # a list of names
                ! apt_named "$apt_name" $package_gone || continue
                package_allows removals || apt_bad="$apt_bad${apt_bad:+, }remove $apt_name"
                ;;
            'Inst '*' ['*'] ('*)
                apt_name=${apt_line#Inst } apt_name=${apt_name%% *}
                apt_old=${apt_line#*\[} apt_old=${apt_old%%\]*}
                apt_new=${apt_line#*\(} apt_new=${apt_new%% *}
                dpkg --compare-versions "$apt_new" lt "$apt_old" || continue
                # shellcheck disable=SC2086 # a list of names
                if apt_named "$apt_name" "$@" $apt_local || package_allows downgrades; then continue; fi
                apt_bad="$apt_bad${apt_bad:+, }downgrade $apt_name from $apt_old to $apt_new"
                ;;
            'Inst '* | 'Conf '*) ;;
            # Every step begins with such a word. An unknown one could also be a removal.
            [A-Z][a-z][a-z][a-z]' '*' ['*']'* | [A-Z][a-z][a-z][a-z]' '*' ('*')'*) apt_bad="$apt_bad${apt_bad:+, }do \`$apt_line\`" ;;
        esac
    done
    set +f
    IFS=$apt_ifs
    [ -z "$apt_bad" ] || fail "refused: apt would $apt_bad"
}

# True if NAME is one of the SPECS.
apt_named() {
    apt_look=$1
    shift
    for apt_spec in "$@"; do
        apt_spec=${apt_spec%%[=/@]*}
        [ "$apt_look" != "$apt_spec" ] && [ "$apt_look" != "${apt_spec%%:*}" ] || return 0
    done
    return 1
}

dnf_wait() {
    lock_wait dnf /var/cache/dnf/metadata_lock.pid /var/cache/dnf/download_lock.pid /var/lib/dnf/rpmdb_lock.pid \
        /run/dnf/rpmdb_lock.pid /var/run/yum.pid /var/lib/rpm/.rpm.lock /usr/lib/sysimage/rpm/.rpm.lock
}

dnf_tool() {
    if command -v dnf >/dev/null 2>&1; then
        echo dnf
    elif command -v yum >/dev/null 2>&1; then
        echo yum
    else
        fail 'needs dnf or yum'
    fi
}

# dnf_options SPEC…: prints the options of an installation.
dnf_options() {
    ! package_allows no-recommends || echo --setopt=install_weak_deps=False
    for dnf_spec in "$@"; do
        case $dnf_spec in
            *@/*) ;;
            *@*) echo "--enablerepo=${dnf_spec#*@}" ;;
        esac
    done
}

# dnf_specs SPEC…: prints the packages as dnf names them: NAME-VERSION, or a path. For a repository, it is the newest
# version there.
dnf_specs() {
    for dnf_spec in "$@"; do
        case $dnf_spec in
            *@/*) echo "${dnf_spec#*@}" ;;
            *@*)
                dnf_found=$("$(dnf_tool)" -q repoquery "--repo=${dnf_spec#*@}" --latest-limit=1 --qf '%{name}-%{evr}\n' "${dnf_spec%%@*}" 2>&1) ||
                    refuse "$dnf_found" || return 1
                dnf_found=$(printf '%s\n' "$dnf_found" | grep -F -- "${dnf_spec%%@*}-" | tail -n 1)
                [ -n "$dnf_found" ] || refuse "the repository ${dnf_spec#*@} has no package ${dnf_spec%%@*}" || return 1
                printf '%s\n' "$dnf_found"
                ;;
            *=*) printf '%s\n' "${dnf_spec%%=*}-${dnf_spec#*=}" ;;
            *) printf '%s\n' "$dnf_spec" ;;
        esac
    done
}

dnf_change() {
    dnf_tool=$(dnf_tool)
    dnf_wait
    if [ "$package_verb" = remove ]; then
        if ! package_allows removals && ! dnf_words=$(rpm -e --test --allmatches -- "$@" 2>&1); then
            fail "refused: other packages need them$lib_newline$dnf_words"
            return 1
        fi
        # dnf5 prints its table even if it should be quiet.
        dnf_said=$("$dnf_tool" -q -y --setopt=clean_requirements_on_remove=False remove -- "$@" 2>&1) ||
            refuse "$dnf_said" || return 1
        return
    fi
    dnf_options=$(dnf_options "$@")
    dnf_specs=$(dnf_specs "$@") || return 1
    dnf_said=$(with_words "$dnf_options -- $dnf_specs" "$dnf_tool" -q -y install 2>&1) || refuse "$dnf_said" || return 1
    # dnf reports success even if a script of the package failed.
    case $dnf_said in
        *'rror in '*' scriptlet'*)
            printf '%s\n' "$dnf_said" >&2
            return 1
            ;;
    esac
    printf '%s\n' "$dnf_said" | grep '\.rpmnew\|\.rpmsave' || :
}

# repository_keep FILE…: restores these files unless repository_done is called. So a repository without package lists
# does not exist, and the next run tries again.
repository_keep() {
    repository_count=0
    for repository_file in "$@"; do
        repository_count=$((repository_count + 1))
        repository_old=
        [ ! -e "$repository_file" ] || repository_old=$(cat -- "$repository_file" && printf .)
        eval "repository_path_$repository_count=\$repository_file repository_old_$repository_count=\$repository_old"
    done
    trap repository_back EXIT
    trap 'exit 1' HUP INT TERM
}

repository_back() {
    while [ "$repository_count" -gt 0 ]; do
        eval "repository_file=\$repository_path_$repository_count repository_old=\$repository_old_$repository_count"
        repository_count=$((repository_count - 1))
        if [ -z "$repository_old" ]; then
            rm -f -- "$repository_file"
        else
            (rewrite "$repository_file" printf %s "${repository_old%.}") || :
        fi
    done
}

repository_done() {
    trap - EXIT
}

# repository_lists TOOL FILE NAME: downloads the package lists of one repository.
repository_lists() {
    case $1 in
        apt)
            # suil waits here, so that its messages are shown at once.
            lock_wait 'apt lists' /var/lib/apt/lists/lock
            repository_said=$(apt_lists "$2" 2>&1)
            ;;
        dnf)
            dnf_wait
            repository_said=$("$(dnf_tool)" -q -y makecache "--disablerepo=*" "--enablerepo=$3" 2>&1)
            ;;
        *) repository_said=$("$1_lists" "$2" "$3" 2>&1) ;;
    esac || fail "the lists of repository $3 cannot be fetched:$lib_newline$repository_said"
}

# service_change UNIT VERB…: reload-units, unmask, mask, enable, disable, stop, start, start-anew, restart, reload,
# try-restart, try-reload. `start-anew` restarts a service that was started in the meantime, since it may be running
# with old files.
service_change() {
    service_unit=$1
    shift
    service_later=''
    if [ "$1" = enable ] && service_starts_first "${2:-}"; then
        service_later=enable
        shift
    fi
    for service_verb in "$@" $service_later; do
        case $service_verb in
            reload-units)
                systemctl daemon-reload
                continue
                ;;
            start-anew)
                service_verb=start
                ! systemctl is-active -q -- "$service_unit" || service_verb=restart
                ;;
            reload) service_verb=reload-or-restart ;;
            try-reload) service_verb=try-reload-or-restart ;;
        esac
        case $service_verb in
            start | *restart)
                [ "$(systemctl show -p NeedDaemonReload -- "$service_unit")" != NeedDaemonReload=yes ] || systemctl daemon-reload
                # systemd refuses to start a unit that failed too often, until its failures are reset.
                systemctl reset-failed -- "$service_unit" 2>/dev/null || :
                ;;
        esac
        service_begun=$(service_clock)
        service_say=$(systemctl "$service_verb" -- "$service_unit" 2>&1) || {
            service_failed "$service_verb" "$service_say"
            return 1
        }
        case $service_verb in
            start | restart)
                # For suil_stays_up.
                [ ! -d "${suil_folder:-}" ] || cat /proc/uptime >"$suil_folder/service-started"
                service_up "$service_verb"
                ;;
            enable) service_enabled ;;
        esac
    done
}

# service_starts_first VERB: true if VERB is a start that can come before `enable`. That takes a while, in which the
# service can already show that it stays up. It also makes systemd read all units again: a start may need that, and
# systemd then forgets that a oneshot service has done its work.
service_starts_first() {
    case $1 in start*) ;; *) return 1 ;; esac
    case $(systemctl show -p Type -p LoadState -p UnitFileState -p NeedDaemonReload -- "$service_unit") in
        *Type=oneshot* | *LoadState=[!l]* | *NeedDaemonReload=yes*) return 1 ;;
        *UnitFileState=disabled*) ;;
        *) return 1 ;;
    esac
}

# `systemctl enable` reports success even for a unit that cannot be enabled, so the result is checked.
service_enabled() {
    service_state=$(systemctl is-enabled -- "$service_unit" 2>/dev/null) || :
    [ "$service_state" != enabled ] || return 0
    # A unit that another one starts needs no symlink of its own.
    service_pulled=$(systemctl show --value -p WantedBy -p RequiredBy -p BoundBy -p UpheldBy -p TriggeredBy -- "$service_unit")
    [ -z "$service_pulled" ] || return 0
    case $service_state in
        static) fail "$service_unit has no [Install] section, so nothing starts it at boot" ;;
        *) fail "$service_unit is not enabled: systemctl is-enabled says $service_state, and no unit starts it at boot" ;;
    esac
}

# systemd reports a simple service as started before it has run any code, so the state is checked again a moment later.
service_up() {
    case $(systemctl show -p Type -- "$service_unit") in Type=simple | Type=idle | Type=exec) sleep 0.3 ;; esac
    service_state=$(systemctl show -p ActiveState -p SubState -- "$service_unit")
    case $service_state in
        *ActiveState=failed* | *SubState=auto-restart*) service_failed "$1" "$service_state" ;;
    esac
}

service_failed() {
    # It starts at the next boot, even if it fails now.
    [ -z "$service_later" ] || systemctl enable -- "$service_unit" >/dev/null 2>&1 || :
    printf '%s\n' "systemctl $1 $service_unit failed: $2" >&2
    service_words
    return 1
}

# service_words: the messages about service_unit since service_begun.
service_words() {
    # systemd reports the invalid line of a unit file only when it reads the file.
    case $(systemctl show -p LoadState -- "$service_unit" 2>/dev/null) in
        *=bad-setting | *=error)
            service_begun=$(service_clock)
            systemctl daemon-reload || :
            journalctl --sync 2>/dev/null || :
            ;;
    esac
    systemctl status --no-pager -l -n 0 -- "$service_unit" >&2 || :
    service_journal 20 >&2
}

# service_journal NUMBER: the last lines of service_unit since service_begun, without those about earlier failures.
service_journal() {
    if openrc_is_here; then
        openrc_journal "$1"
        return
    fi
    journalctl --no-pager -q -n "$1" -o cat --since "$service_begun" -u "$service_unit" 2>/dev/null || :
}

# Prints the time in seconds since 1970, with a fraction if `date` supports it, since an earlier failure may be in the
# same second.
service_clock() {
    service_now=$(date +%s.%N)
    case $service_now in *[!0-9.]* | *.) service_now=${service_now%%.*} ;; esac
    printf '@%s\n' "$service_now"
}

# Prints systemd's message if a condition in its unit file prevents service_unit from starting. ConditionResult is not
# enough: it is also `no` for units that were never started, and for those that have ended and are not needed.
service_condition() {
    service_journal 20 | grep 'ondition.*skipped\|[Ss]kipped.*ondition' | tail -n 1
}

# service_reports SECONDS UNIT…: why each of them is not running: `skipped UNIT WORDS`, or `stopped UNIT` followed by
# its last lines after `> `. Events more than SECONDS ago are ignored.
service_reports() {
    service_begun=@$(($(date +%s) - $1))
    shift
    for service_unit in "$@"; do
        service_unmet=$(service_condition) || :
        if [ -n "$service_unmet" ]; then
            printf 'skipped %s %s\n' "$service_unit" "$service_unmet"
        else
            printf 'stopped %s\n' "$service_unit"
            service_journal 10 | sed 's/^/> /'
        fi
    done
}

# Sets field NUMBER in the line of NAME in a colon-separated file, if there is no tool for it (busybox).
colon_set() {
    # Only the environment passes backslashes unchanged.
    COLON_NAME=$2 COLON_VALUE=$4
    export COLON_NAME COLON_VALUE
    # shellcheck disable=SC2016
    rewrite "$1" awk -F: -v OFS=: -v field="$3" '$1 == ENVIRON["COLON_NAME"] { $field = ENVIRON["COLON_VALUE"] } { print }' "$1"
    unset COLON_NAME COLON_VALUE
}

local_user() {
    awk -F: -v name="$1" '$1 == name { found = 1 } END { exit !found }' /etc/passwd
}

local_group() {
    awk -F: -v name="$1" '$1 == name { found = 1 } END { exit !found }' /etc/group
}

# user_set NAME [KEY=VALUE…]: creates the user, or changes an existing one. Keys: uid, group, groups (separated by
# commas), only_groups=yes, comment, home, shell, system=yes, create_home=yes|no. For an existing user: make_home=yes:
# the home folder is missing; keep_home=yes: only the account changes. late_shell=yes: a later operation installs the
# shell. unlock=yes: a failed removal has locked the account. expires, password_days: limits in days. ssh_key=yes: makes a key.
user_set() {
    user_name=$1
    shift
    user_uid='' user_group='' user_groups='' user_only=no user_comment='' user_home='' user_shell='' user_system=no user_create=yes
    user_make_home=no user_keep_home=no user_late_shell=no user_locked=no user_expires='' user_days='' user_key=no
    user_has=' '
    for user_pair in "$@"; do
        user_has="$user_has${user_pair%%=*} "
        # shellcheck disable=SC2034 # some are for lib-home.sh
        case $user_pair in
            uid=*) user_uid=${user_pair#*=} ;;
            group=*) user_group=${user_pair#*=} ;;
            groups=*) user_groups=${user_pair#*=} ;;
            only_groups=*) user_only=${user_pair#*=} ;;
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

user_set_shadow() {
    set --
    [ -z "$user_uid" ] || set -- "$@" -u "$user_uid"
    [ -z "$user_shell" ] || set -- "$@" -s "$user_shell"
    case $user_has in *' comment '*) set -- "$@" -c "$user_comment" ;; esac
    if local_user "$user_name"; then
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
    if [ "$user_create" = yes ]; then set -- "$@" -m; else set -- "$@" -M; fi
    # No password matches `*`. The default, `!`, also locks the keys if sshd does not use PAM.
    useradd -p '*' "$@" -- "$user_name"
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
    rewrite /etc/group awk -F: -v OFS=: -v name="$user_name" -v groups="$user_groups" -v only="$user_only" '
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
    rewrite /etc/shadow awk -F: -v OFS=: \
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
    rewrite /etc/group awk -F: -v OFS=: -v name="$1" '{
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
    rewrite "$1" awk -F: -v name="$2" '$1 != name' "$1"
}

# group_set NAME GID SYSTEM [MEMBERS]: GID may be empty; MEMBERS, separated by commas, replace the current ones.
group_set() {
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

# sysctl_save FILE KEY [VALUE]: sets the only line for KEY in FILE, or removes it without a VALUE.
sysctl_save() {
    sysctl_file=$1 sysctl_key=$2
    sysctl_old=/dev/null
    if [ -e "$sysctl_file" ]; then sysctl_old=$sysctl_file; elif [ $# -lt 3 ]; then return 0; fi
    mkdir -p -- "${sysctl_file%/*}"
    guard_saves suil_keep_one "$(end_of_links "$sysctl_file")"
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

# sysctl_now PROC VALUE: sets the value in the running kernel.
sysctl_now() {
    [ -e "$1" ] || fail "the kernel has no $1" || return 1
    sysctl_say=$({ printf '%s\n' "$2" >"$1"; } 2>&1) || fail "the kernel refuses $2 for $1: ${sysctl_say##*: }"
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
    ln -s "/usr/share/zoneinfo/$1" /etc/localtime.suil-new 2>/dev/null || ln -sf "/usr/share/zoneinfo/$1" /etc/localtime.suil-new
    mv -f /etc/localtime.suil-new /etc/localtime
    [ ! -e /etc/timezone ] || printf '%s\n' "$1" >/etc/timezone
}

# kernel_module_load NAME now|later
kernel_module_load() {
    mkdir -p /etc/modules-load.d
    rewrite "/etc/modules-load.d/$1.conf" printf '%s\n' "$1"
    [ "$2" = later ] || kernel_has "$1" || modprobe "$1"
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
