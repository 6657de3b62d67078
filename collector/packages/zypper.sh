# shellcheck shell=sh
# Changes packages with zypper (openSUSE). package.sh calls these functions.

# shellcheck disable=SC2154 # package.sh sets them
: "$LOCK_WAIT" "$lib_newline"

zypper_run() {
    ZYPP_LOCK_TIMEOUT=$LOCK_WAIT zypper --non-interactive "$@"
}

# The words of zypper without its progress and its questions.
zypper_words() {
    grep -v '^Loading \|^Reading \|^Resolving \|^Choose \|^Retrieving\|^Checking \|^Continue?\|^$' >&2 || :
}

zypper_change() {
    lock_wait zypper /run/zypp.pid
    zypper_verb=install
    [ "$package_verb" != remove ] || zypper_verb=remove
    zypper_names='' zypper_count=$#
    while [ "$zypper_count" -gt 0 ]; do
        case $1 in
            # zypper has its own notation for a repository and for a file.
            *@/*) zypper_spec=${1#*@} zypper_names="$zypper_names ${1%%@*}" ;;
            *@*) zypper_spec=${1#*@}:${1%%@*} zypper_names="$zypper_names ${1%%@*}" ;;
            *=*[*]*) zypper_spec=${1%%=*}=$(zypper_find_version "${1%%=*}" "${1#*=}") || return 1 ;;
            *) zypper_spec=$1 ;;
        esac
        set -- "$@" "$zypper_spec"
        shift
        zypper_count=$((zypper_count - 1))
    done
    zypper_unlocked=
    ! package_allows held || zypper_unlock "$@"
    zypper_status=0
    zypper_transaction "$@" || zypper_status=$?
    # Locks can be patterns.
    set -f
    for zypper_lock in $zypper_unlocked; do zypper_run --quiet addlock "$zypper_lock" >/dev/null; done
    set +f
    return "$zypper_status"
}

zypper_transaction() {
    if [ "$zypper_verb" = install ]; then
        # An older version is only taken for a package that is named with it.
        set -- --oldpackage --auto-agree-with-licenses -- "$@"
        ! package_allows removals || set -- --force-resolution "$@"
        ! package_allows no-recommends || set -- --no-recommends "$@"
        # A file that the data name counts as trusted.
        case " $*" in *' /'*) set -- --allow-unsigned-rpm "$@" ;; esac
        for zypper_name in $package_gone; do set -- "$@" "-$zypper_name"; done
    else
        set -- -- "$@"
    fi
    zypper_plan=$(zypper_run --xmlout "$zypper_verb" --dry-run "$@" 2>/dev/null) || {
        zypper_run "$zypper_verb" --dry-run "$@" 2>&1 | zypper_words
        return 1
    }
    zypper_refuse "$@" || return 1
    zypper_said=$(zypper_run "$zypper_verb" "$@" 2>&1) && return
    # 100 to 103 are no errors: updates exist, or the system needs a restart. After 107, a script of a package has failed.
    case $? in 100 | 101 | 102 | 103) return 0 ;; esac
    printf '%s\n' "$zypper_said" | zypper_words
    return 1
}

# Stops if the transaction would remove or downgrade packages that were not named.
zypper_refuse() {
    zypper_bad=
    zypper_ifs=$IFS
    IFS=$lib_newline
    set -f
    for zypper_line in $(printf '%s\n' "$zypper_plan" | awk '
        /<to-remove>/ { word = "remove" }
        /<to-downgrade>/ { word = "downgrade" }
        /<\/to-/ { word = "" }
        word != "" && /<solvable type="package"/ { sub(/.* name="/, ""); sub(/".*/, ""); print word " " $0 }'); do
        case $zypper_line in
            remove*) ! package_allows removals || continue ;;
            *) ! package_allows downgrades || continue ;;
        esac
        # shellcheck disable=SC2086 # a list of names
        apt_named "${zypper_line#* }" "$@" $package_gone $zypper_names || zypper_bad="$zypper_bad${zypper_bad:+, }$zypper_line"
    done
    set +f
    IFS=$zypper_ifs
    [ -z "$zypper_bad" ] || package_refuse "zypper would $zypper_bad"
}

# zypper_find_version NAME PATTERN: prints the newest offered version that fits. zypper itself knows no patterns.
zypper_find_version() {
    zypper_found=$(zypper_run --xmlout search --details --match-exact --type package -- "$1" 2>/dev/null |
        sed -n "s/.*<solvable .* name=\"$1\" .*edition=\"\([^\"]*\)\".*/\1/p" | sort -rV)
    for zypper_word in $zypper_found; do
        # shellcheck disable=SC2254 # a pattern
        case $zypper_word in $2 | $2-*)
            printf '%s\n' "$zypper_word"
            return 0
            ;;
        esac
    done
    fail "no repository offers $1 in version $2"
}

# Removes the locks of these packages, and keeps them in zypper_unlocked.
zypper_unlock() {
    set -f
    for zypper_name in "$@"; do
        for zypper_lock in $(zypper_locks "${zypper_name%%=*}"); do
            zypper_run --quiet removelock "$zypper_lock" >/dev/null
            zypper_unlocked="$zypper_unlocked $zypper_lock"
        done
    done
    set +f
}

# Removes and installs in one transaction.
zypper_exchange() {
    zypper_change "$@"
}

# zypper_lists FILE NAME: downloads the package lists of one repository. Its key is trusted from now on, as in the plan.
zypper_lists() {
    lock_wait zypper /run/zypp.pid
    zypper_key=$(sed -n 's,^gpgkey=file://,,p' "$1")
    [ -z "$zypper_key" ] || rpm --import "$zypper_key" || return 1
    zypper_said=$(zypper_run refresh --force "$2" 2>&1) || {
        printf '%s\n' "$zypper_said" | zypper_words
        return 1
    }
}
