# shellcheck shell=sh
# Installs all updates with the node's own package tool. The libraries of the tools have the functions that it calls.

# shellcheck disable=SC2154 # package.sh sets them
: "$LOCK_WAIT" "$lib_newline"

# package_updates [PATTERN…]: installs all updates, and prints the packages that have changed. It removes no package,
# except those that an update replaces. With apt and dnf, it leaves out the packages whose names begin with a PATTERN.
package_updates() {
    outlive 'install all updates' install_updates "$@"
}

install_updates() {
    update_tool=$(facts_package_tool)
    if [ "$update_tool" = rpm ]; then
        update_tool=dnf
        ! zypper_is_here || update_tool=zypper
    fi
    [ -n "$update_tool" ] || fail 'needs apt, dnf, yum, zypper, apk or pacman'
    update_before=$(list_versions)
    update_excluded=$(list_excluded_packages "$@") || fail 'nothing was updated, because a pattern in updates.exclude is invalid'
    update_status=0
    # After a failure, some packages may have changed.
    update_said=$("${update_tool}_upgrade") || update_status=$?
    update_done=$({ printf '%s\n-\n' "$update_before" && list_versions; } | compare_versions | sort)
    [ -n "$update_done" ] || [ "$update_status" != 0 ] || update_done='nothing to update'
    [ -z "$update_done" ] || printf '%s\n' "$update_done"
    [ -z "$update_said" ] || printf '%s\n' "$update_said"
    [ -z "$update_excluded" ] || printf 'excluded: %s\n' "$(printf %s "$update_excluded" | tr '\n' ' ')"
    return "$update_status"
}

# list_excluded_packages [PATTERN…]: prints the names in update_before that begin with a PATTERN.
list_excluded_packages() {
    excluded_patterns=$({ printf '%s\n' "$@" && list_applied_exclusions; } | sed '/^$/d; s/.*/(?:&)/' | tr '\n' '|')
    [ -n "$excluded_patterns" ] || return 0

    printf '%s\n' "$update_before" | cut -d ' ' -f 1 | grep -P "^(?:${excluded_patterns%|})" || [ $? = 1 ]
}

# list_applied_exclusions: prints the patterns that the module `updates` has written, since an outdated checkout may lack some.
list_applied_exclusions() {
    sed -n '/^Unattended-Upgrade::Package-Blacklist {/,/^};/s/^ *"\(.*\)";$/\1/p' \
        /etc/apt/apt.conf.d/52suil-unattended-upgrades 2>/dev/null
    # dnf has globs for whole names.
    sed -n '1{/^# Written by suil/!q;}; s/^excludepkgs = //p' /etc/dnf/automatic.conf 2>/dev/null |
        tr ' ' '\n' | sed 's/[.+]/\\&/g; s/\*/.*/g; s/$/$/'
}

# apt_upgrade_others: pins the excluded packages for this call alone. A hold would stay behind after a crash.
apt_upgrade_others() {
    if [ -z "$update_excluded" ]; then
        apt_get upgrade --with-new-pkgs
        return
    fi

    apt_pins=$(mktemp) || return 1
    # shellcheck disable=SC2016 # fields of dpkg-query
    printf '%s\n' "$update_excluded" |
        xargs dpkg-query -W -f 'Package: ${binary:Package}\nPin: version ${Version}\nPin-Priority: 1001\n\n' >"$apt_pins" || return 1
    [ ! -f /etc/apt/preferences ] || cat /etc/apt/preferences >>"$apt_pins"

    apt_pins_status=0
    apt_get -o "Dir::Etc::Preferences=$apt_pins" upgrade --with-new-pkgs || apt_pins_status=$?
    rm -f -- "$apt_pins"
    return "$apt_pins_status"
}

# list_versions: prints the name and version of each installed package.
list_versions() {
    case $update_tool in
        apt)
            # shellcheck disable=SC2016 # fields of dpkg-query
            dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' |
                sed '/^not-installed /d; /^config-files /d; s/^[^ ]* //'
            ;;
        dnf | zypper) rpm -qa --qf '%{NAME} %|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}\n' ;;
        apk) apk info -v 2>/dev/null | sed 's/-\([^-]*-r[0-9]*\)$/ \1/' ;;
        pacman) pacman -Q ;;
    esac
}

# compare_versions: reads the packages before, a line `-`, and the packages after an update. Several versions of a package
# can be installed, such as kernels.
compare_versions() {
    awk '
        $0 == "-" { is_after = 1; next }
        NF != 2 { next }
        !is_after { before[$1, $2] = 1; next }
        { after[$1, $2] = 1 }
        !(($1, $2) in before) { added[$1] = added[$1] " " $2 }
        END {
            for (key in before) if (!(key in after)) {
                split(key, part, SUBSEP)
                gone[part[1]] = gone[part[1]] " " part[2]
            }
            for (name in added) print name (name in gone ? gone[name] " →" added[name] : added[name] " (new)")
            for (name in gone) if (!(name in added)) print name gone[name] " (removed)"
        }'
}

apt_upgrade() {
    apt_wait
    # The machine went down during a transaction.
    [ -z "$(dpkg --audit 2>/dev/null)" ] || apt_repair >/dev/null || return 1
    lock_wait 'apt lists' /var/lib/apt/lists/lock
    apt_said=$(apt_get update -o APT::Update::Error-Mode=any 2>&1) || {
        printf '%s\n' "$apt_said" | grep '^[EW]:' >&2
        refuse 'nothing was updated, because the package lists could not be fetched'
        return 1
    }
    touch /var/lib/apt/lists
    apt_wait
    # New packages are needed for new kernels.
    apt_said=$(apt_upgrade_others 2>&1) || apt_words || return 1
    printf '%s\n' "$apt_said" | awk '
        /^[^ ]/ { is_kept = /^The following packages have been kept back/ }
        /^ / && is_kept { sub(/^ +/, ""); print "kept back: " $0 }
        /==> Keeping|^Configuration file / { print }'
}

dnf_upgrade() {
    dnf_tool=$(dnf_tool) || return 1
    dnf_wait
    dnf_excluded=$(printf %s "$update_excluded" | tr '\n' ,)
    # Old package lists would hide updates.
    dnf_said=$("$dnf_tool" -q clean expire-cache 2>&1) &&
        dnf_said=$("$dnf_tool" -q -y ${dnf_excluded:+"--exclude=$dnf_excluded"} upgrade 2>&1) ||
        refuse "$dnf_said" || return 1
    # dnf reports success even if a script of the package failed.
    case $dnf_said in *'rror in '*' scriptlet'*) refuse "$dnf_said" || return 1 ;; esac
    printf '%s\n' "$dnf_said" | grep '\.rpmnew\|\.rpmsave' || :
}

zypper_upgrade() {
    lock_wait zypper /run/zypp.pid
    zypper_verb=update
    # Their updates may replace or downgrade packages.
    ! grep -qi '^ID=.*\(tumbleweed\|slowroll\)' "${zypper_release:-/etc/os-release}" || zypper_verb=dist-upgrade
    if zypper_said=$(zypper_run refresh 2>&1) && zypper_finish; then return 0; fi
    printf '%s\n' "$zypper_said" | zypper_words
    return 1
}

# 100 to 102 are no errors. After 103, zypper itself was updated, and there may be more.
zypper_finish() {
    for zypper_round in 1 2; do
        zypper_status=0
        zypper_said=$(zypper_run "$zypper_verb" --auto-agree-with-licenses 2>&1) || zypper_status=$?
        case $zypper_status$zypper_round in 1031) ;; 0? | 10[0-3]?) return 0 ;; *) return 1 ;; esac
    done
}

apk_upgrade() {
    lock_wait apk /lib/apk/db/lock
    apk_lists "${apk_sources:-/etc/apk/repositories}" || return 1
    apk_said=$(apk -q --wait "$LOCK_WAIT" upgrade 2>&1) || refuse "$apk_said" || return 1
    [ -z "$apk_said" ] || printf '%s\n' "$apk_said"
}

pacman_upgrade() {
    pacman_run -Syu || pacman_words
}
