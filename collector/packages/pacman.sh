# shellcheck shell=sh
# Changes packages with pacman (Arch). package.sh calls these functions.

# shellcheck disable=SC2154 # package.sh sets them
: "$LOCK_WAIT" "$lib_newline"

# The folder of pacman's databases and of its lock. A test sets another one.
: "${pacman_state:=/var/lib/pacman}"

# pacman_wait: waits while another process holds the lock. pacman itself gives up at once.
pacman_wait() {
    pacman_left=$LOCK_WAIT
    while [ -e "$pacman_state/db.lck" ]; do
        pacman_who=
        for pacman_fd in /proc/[0-9]*/fd/*; do
            [ "$(readlink "$pacman_fd" 2>/dev/null)" = "$pacman_state/db.lck" ] || continue
            pacman_who=${pacman_fd#/proc/} pacman_who=${pacman_who%%/*}
            pacman_who="$(cat "/proc/$pacman_who/comm" 2>/dev/null) (pid $pacman_who)"
            break
        done
        # It may have ended just now.
        [ -e "$pacman_state/db.lck" ] || return 0
        [ -n "$pacman_who" ] || fail "an interrupted pacman has left a stale lock: remove $pacman_state/db.lck" || return 1
        [ "$pacman_left" -gt 0 ] || fail "the pacman lock is still held by $pacman_who after $LOCK_WAIT s" || return 1
        [ "$pacman_left" != "$LOCK_WAIT" ] || printf '%s\n' "waiting for pacman lock held by $pacman_who" >&2
        sleep 1
        pacman_left=$((pacman_left - 1))
    done
}

# Runs a transaction without questions. pacman reports success even if a script of a package failed.
pacman_run() {
    pacman_wait || return 1
    if pacman_said=$(pacman --noconfirm --noprogressbar "$@" 2>&1); then
        case $pacman_said in
            *'error: command failed to execute correctly'*) ;;
            *)
                printf '%s\n' "$pacman_said" | grep '\.pacnew\|\.pacsave' || :
                return 0
                ;;
        esac
    fi
    return 1
}

# Fails with the output of pacman, without its progress and its usual questions.
pacman_words() {
    printf '%s\n' "$pacman_said" | tail -n 40 |
        grep -v '^:: [PR][re][ot].*\|^resolving \|^looking \|^checking \|^loading \|^Packages (\|^Total \|^Net \|downloading\.\.\.$\|^$' >&2 || :
    return 1
}

pacman_change() {
    case $package_verb in
        remove | purge)
            pacman_options=-R
            [ "$package_verb" != purge ] || pacman_options=-Rn
            ! package_allows removals || pacman_options=${pacman_options}c
            pacman_run "$pacman_options" -- "$@" || pacman_words
            return
            ;;
    esac
    [ -n "$(ls "$pacman_state/sync" 2>/dev/null)" ] || pacman_run -Sy || pacman_words || return 1
    pacman_resolve "$@" || return 1
    # 4: the answer to the question whether a conflicting package may go is yes.
    pacman_options=
    ! package_allows removals || pacman_options='--ask 4'
    # shellcheck disable=SC2086 # lists of names and options
    if [ -n "$pacman_names" ]; then
        pacman_run -S $pacman_options -- $pacman_names || {
            case $pacman_said in
                # The lists may be older than the repositories.
                *'target not found'* | *'failed retrieving file'*)
                    pacman_run -Sy && pacman_run -S $pacman_options -- $pacman_names
                    ;;
                *) false ;;
            esac
        } || pacman_words || return 1
    fi
    # shellcheck disable=SC2086
    [ -z "$pacman_files" ] || pacman_run -U $pacman_options -- $pacman_files || pacman_words
}

# pacman_resolve SPEC…: sets pacman_names to what the repositories offer, and pacman_files to packages in the cache: a
# repository offers only one version.
pacman_resolve() {
    pacman_names='' pacman_files=''
    for pacman_spec in "$@"; do
        pacman_name=${pacman_spec%%=*}
        case $pacman_spec in
            *=*)
                pacman_file=
                if ! pacman_fits "$pacman_name" "${pacman_spec#*=}" && ! pacman_cached "$pacman_name" "${pacman_spec#*=}"; then
                    fail "no repository offers $pacman_name in version ${pacman_spec#*=}, and pacman's cache does not have it"
                    return 1
                fi
                [ -z "$pacman_file" ] || pacman_files="$pacman_files $pacman_file"
                [ -n "$pacman_file" ] || pacman_names="$pacman_names $pacman_name"
                ;;
            *) pacman_names="$pacman_names $pacman_name" ;;
        esac
    done
}

# pacman_fits NAME PATTERN: true if a repository offers such a version, with any release if the pattern has none.
pacman_fits() {
    pacman_offered=$(pacman -Si -- "$1" 2>/dev/null | sed -n 's/^Version *: //p' | head -n 1)
    # shellcheck disable=SC2254 # a pattern
    case $pacman_offered in $2 | $2-* | *:$2 | *:$2-*) ;; *) return 1 ;; esac
}

# pacman_cached NAME PATTERN: sets pacman_file to such a package in the cache.
pacman_cached() {
    for pacman_file in "${pacman_cache:=/var/cache/pacman/pkg}/$1"-*.pkg.tar*; do
        pacman_word=${pacman_file##*/}
        pacman_word=${pacman_word%-*.pkg.tar*}
        [ "${pacman_word%-*-*}" = "$1" ] || continue
        # shellcheck disable=SC2254
        case $pacman_file:${pacman_word#"$1-"} in *.sig:*) ;; *:$2 | *:$2-*) return 0 ;; esac
    done
    pacman_file=
    return 1
}

# pacman removes and installs in two transactions. New packages are downloaded before the first one begins.
pacman_exchange() {
    pacman_new=$*
    pacman_resolve "$@" || return 1
    # shellcheck disable=SC2086 # lists of names
    [ -z "$pacman_names" ] || pacman_run -Sw -- $pacman_names ||
        { pacman_run -Sy && pacman_run -Sw -- $pacman_names; } || pacman_words || return 1
    package_verb=remove
    [ -z "$package_purge" ] || package_verb=purge
    [ -z "$package_gone" ] || with_words "$package_gone" pacman_change || return 1
    package_verb=install
    with_words "$pacman_new" pacman_change
}

# Marks packages that were installed as dependencies as wanted.
pacman_keep() {
    pacman_wait || return 1
    pacman -D --asexplicit -- "$@" >/dev/null
}

pacman_mark_dependency() {
    pacman_wait && pacman -D --asdeps -- "$@" >/dev/null
}

# pacman_lists FILE NAME: downloads the package list of one repository, and trusts its key.
pacman_lists() {
    pacman_key=/etc/pacman.d/keys/$2.asc
    if [ -f "$pacman_key" ]; then
        [ -e /etc/pacman.d/gnupg/pubring.gpg ] || pacman-key --init >/dev/null 2>&1
        pacman-key --add "$pacman_key" >/dev/null || return 1
        for pacman_id in $(gpg --show-keys --with-colons "$pacman_key" 2>/dev/null | awk -F: '$1 == "pub" { want = 1 } $1 == "fpr" && want { print $10; want = 0 }'); do
            pacman-key --lsign-key "$pacman_id" >/dev/null 2>&1 || fail "pacman-key cannot sign the key $pacman_id" || return 1
        done
    fi
    # Only this repository, whatever is wrong with the others.
    pacman_file=$(mktemp) || return 1
    awk -v name="[$2]" '/^\[/ { own = $1 == "[options]" || $1 == name } own' "$1" >"$pacman_file"
    pacman_status=0
    pacman_run --config "$pacman_file" -Sy || pacman_status=1
    rm -f -- "$pacman_file"
    [ "$pacman_status" = 0 ] || pacman_words
}
