# shellcheck shell=sh disable=SC2154
# (fetch/facts/archive.sh sets archive_mark.)
# Finds and removes the old releases of a program. Needs common/remove.sh, fetch/facts/archive.sh and fetch/facts/fetch.sh.

# facts_old_releases ID FOLDER CURRENT REPO…: if the symlink `current` in FOLDER does not point to CURRENT yet, `releases` has
# the names of the other releases that can be removed.
facts_old_releases() {
    while [ $# -ge 4 ]; do
        fact_names=''
        # shellcheck disable=SC3013 # dash, bash and busybox have -ef
        if [ -d "$2/current" ] && ! [ "$2/current" -ef "$2/$3" ]; then
            for fact_path in "$2"/*; do
                case ${fact_path##*/} in "$3" | *"$fact_newline"*) continue ;; esac
                if is_old_release "$fact_path" "$4" 2>/dev/null; then fact_names=$fact_names${fact_path##*/}$fact_newline; fi
            done
        fi
        fact "$1" "releases=$fact_names"
        shift 4
    done
}

# is_old_release PATH REPO: true for a folder that is not in use and has nothing but what suil put there: a checkout of REPO,
# or an archive or a program whose digest begins with the name of the folder.
is_old_release() (
    [ -d "$1" ] && [ ! -L "$1" ] && archive_open_mark "$1" && go_to "$1" && refuse_mounts "$PWD" || exit 1
    case $(readlink -f ../current)/ in "$PWD"/*) exit 1 ;; esac
    if [ -n "$archive_mark" ]; then
        [ "$(printf %.12s "$archive_mark")" = "${1##*/}" ] && [ -z "$(archive_additions "$1" 2>&1)" ]
    elif [ -d .git ]; then
        refuse_git_writers "$PWD" && [ "$(git config remote.origin.url)" = "$2" ] &&
            [ "$(git config suil.commit)" = "$(git rev-parse HEAD)" ] &&
            [ -z "$(git status --porcelain --ignored -unormal 2>&1 && git for-each-ref refs/heads refs/stash)" ]
    else
        release_file=${1%/*} release_file=${release_file##*/}
        [ "$(ls -A)" = "$release_file" ] && [ -f "$release_file" ] &&
            [ "$(sha256sum <"$release_file" | cut -c 1-12)" = "${1##*/}" ]
    fi
)

# remove_release PATH REPO
remove_release() {
    [ ! -e "$1" ] || is_old_release "$1" "$2" || fail "$1 was not removed: it changed after the plan was made"
    remove_folder "$1" || exit 1
    at_path "${1%/*}/.${1##*/}.archive" rm -f
}
