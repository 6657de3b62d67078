# shellcheck shell=sh
# Changes packages with apk (Alpine). package.sh calls these functions.

# shellcheck disable=SC2154 # package.sh sets them
: "$LOCK_WAIT" "$lib_newline"

apk_change() {
    lock_wait apk /lib/apk/db/lock
    if [ "$package_verb" = remove ]; then
        apk_remove "$@"
        return
    fi
    for apk_index in /var/cache/apk/APKINDEX.* /var/lib/apk/APKINDEX.*; do
        [ ! -e "$apk_index" ] || break
    done
    [ -e "$apk_index" ] || apk -q --wait "$LOCK_WAIT" update
    # A version after a name is stored in /etc/apk/world, while a plain name may be upgraded later.
    apk_options=
    [ "$package_verb" != latest ] || apk_options=-u
    apk_count=$#
    while [ "$apk_count" -gt 0 ]; do
        apk_spec=$1
        # apk uses `~` for the start of a version.
        case $apk_spec in *=*[*]) apk_spec=${apk_spec%[*]} apk_spec=${apk_spec%%=*}~${apk_spec#*=} apk_spec=${apk_spec%.} ;; esac
        set -- "$@" "$apk_spec"
        shift
        apk_count=$((apk_count - 1))
    done
    ! package_allows repair || apk -q --wait "$LOCK_WAIT" fix -- "$@"
    if ! apk_said=$(apk_add "$@" 2>&1); then
        case $apk_said in
            # The index may be older than the repository.
            *'unable to select packages'* | *"try 'apk update'"*)
                apk -q --wait "$LOCK_WAIT" update
                apk_said=$(apk_add "$@" 2>&1)
                ;;
            *) false ;;
        esac || refuse "$apk_said" || return 1
    fi
    [ -z "$apk_said" ] || printf '%s\n' "$apk_said"
}

apk_add() {
    # shellcheck disable=SC2086 # an option, or none
    apk -q --wait "$LOCK_WAIT" add $apk_options -- "$@"
}

# apk reports success even if it keeps a package that others need.
apk_remove() {
    if package_allows removals; then
        apk -q --wait "$LOCK_WAIT" del -r -- "$@"
        return
    fi
    apk_said=$(apk --wait "$LOCK_WAIT" --simulate del -- "$@" 2>&1) || refuse "$apk_said" || return 1
    case $apk_said in
        *'not removed due to:'*)
            apk_said=$(printf '%s\n' "$apk_said" | sed -n '/not removed due to:/,/^$/s/^  //p')
            package_refuse "other packages need them$lib_newline$apk_said"
            return 1
            ;;
    esac
    apk -q --wait "$LOCK_WAIT" del -- "$@"
}

# apk has a notation for packages that must not be installed. It would stay in its list of wanted packages.
apk_exchange() {
    for apk_name in $package_gone; do set -- "$@" "!$apk_name"; done
    apk_change "$@" || return 1
    for apk_name in $package_gone; do rewrite /etc/apk/world sed "/^!$apk_name\$/d" /etc/apk/world; done
}

# apk_lists FILE: downloads the package lists of the repositories in FILE. For apk, a repository that it cannot use is
# only worth a warning.
apk_lists() {
    lock_wait apk /lib/apk/db/lock
    apk_said=$(apk --wait "$LOCK_WAIT" --repositories-file "$1" update 2>&1) || refuse "$apk_said" || return 1
    case "$lib_newline$apk_said" in
        *"${lib_newline}WARNING: "* | *"${lib_newline}ERROR: "*)
            printf '%s\n' "$apk_said" | grep '^WARNING: \|^ERROR: ' >&2
            return 1
            ;;
    esac
}
