# shellcheck shell=sh disable=SC2154
# (common/base.sh sets own_uid.)
# Changes everything below a folder. Needs files/facts/tree.sh.

# set_access_below PATH OWNER GROUP MODE: sets owner, group and mode by the rules of find_access; `-` changes nothing.
set_access_below() {
    journal_save_access_below "$@"
    own_ids
    # If another user can change a folder, a path could be exchanged meanwhile, so that each one is opened first.
    if [ -n "$(cd -P -- "$1" && find . -type d ! -user "$own_uid" | head -n 1)" ]; then
        # The lines of a name with a newline would be taken for other paths.
        find_access "$1" "$2" "$3" "$4" ! -path "*$fact_newline*" -print | set_access_of_each "$@"
        return
    fi
    # With `OWNER:`, chown would set the group of that user.
    below_owner=$2 below_group=:$3
    if [ "$2" = - ]; then below_owner=''; fi
    if [ "$3" = - ]; then below_group=''; fi
    if [ "$2$3" != -- ]; then
        find_access "$1" "$2" "$3" - -type f -exec chown -- "$below_owner$below_group" '{}' +
    fi
    if [ "$4" != - ]; then
        find_access "$1" - - "$4" -type f '(' -perm -100 -o -perm -10 -o -perm -1 ')' \
            -exec chmod -- "0$(printf %o "$((0$4 & 0777))")" '{}' +
        find_access "$1" - - "$4" -type f -exec chmod -- "0$(printf %o "$((0$4 & 0666))")" '{}' +
        find_access "$1" - - "$4" -type d -exec chmod -- "0$4" '{}' +
    fi
    if [ "$2$3" != -- ]; then
        find_access "$1" "$2" "$3" - -type d -exec chown -- "$below_owner$below_group" '{}' +
    fi
}

# set_access_of_each PATH OWNER GROUP MODE: the same for the paths on stdin, which are relative to PATH.
set_access_of_each() {
    below_linked=' '
    while IFS= read -r below_path; do
        case $below_path in ./*) below_path=$1/${below_path#./} ;; *) continue ;; esac
        if [ ! -e "$below_path" ]; then continue; fi

        # A file with several names has its access after the first one.
        below_found=$(stat -c '%h:%d:%i %u %g %a' -- "$below_path") || return 1
        case $below_linked in *" ${below_found%% *} "*) continue ;; esac
        if [ "${below_found%%:*}" != 1 ] && [ -f "$below_path" ]; then below_linked="$below_linked${below_found%% *} "; fi

        # shellcheck disable=SC2086 # three words
        (below_access "$below_path" "$2" "$3" "$4" ${below_found#* }) || return 1
    done
}

# below_access PATH OWNER GROUP MODE UID GID MODE: sets the access of one path, which has the last three now.
below_access() {
    below_owner=$2 below_group=$3 below_mode=$7
    if [ "$4" != - ]; then
        below_mode=$4
        if [ ! -d "$1" ]; then
            below_mode=$((0$4 & 0666))
            if [ "$((0$7 & 0111))" != 0 ]; then below_mode=$((0$4 & 0777)); fi
            below_mode=$(printf %o "$below_mode")
        fi
    fi
    if [ "$2" = - ]; then below_owner=$5; fi
    if [ "$3" = - ]; then below_group=$6; fi
    set_access "$1" "$below_owner" "$below_group" "$below_mode"
}

# set_given_access PATH OWNER GROUP MODE: as set_access, but `-` changes nothing.
set_given_access() {
    choose_access "$@"
    set_access "$1" "$given_owner" "$given_group" "$given_mode"
}

# choose_access PATH OWNER GROUP MODE: sets given_owner, given_group and given_mode. `-` becomes the value of PATH, or of a new file.
choose_access() {
    own_ids
    given_now=$([ ! -L "$1" ] && stat -c '%u %g %a' -- "$1" 2>/dev/null) || given_now="$own_uid $own_gid ${new_file_mode:-644}"
    given_owner=$2 given_group=$3 given_mode=$4
    [ "$2" != - ] || given_owner=${given_now%% *}
    [ "$4" != - ] || given_mode=${given_now##* }
    given_now=${given_now#* }
    [ "$3" != - ] || given_group=${given_now%% *}
}

# give_to_folder_owner PATH
give_to_folder_owner() {
    go_beside "$1" && folder_owner=$(stat -c %u .) || exit 1
    set_given_access "$1" "$folder_owner" - -
}

# set_mode_if_present PATH MODE
set_mode_if_present() {
    [ -f "$1" ] || return 0
    present_file=$(end_of_links "$1") || exit 1
    set_given_access "$present_file" - - "$2"
}

# refuse_open_file PATH: fails if all users can read the file, which is about to get a secret.
refuse_open_file() {
    [ -f "$1" ] || return 0
    case $(stat -L -c %a -- "$1") in *[0-3]) return 0 ;; esac

    open_folder=$(end_of_links "$1") || exit 1
    while open_folder=${open_folder%/*} && [ -n "$open_folder" ]; do
        case $(stat -L -c %a -- "$open_folder") in *[0246]) return 0 ;; esac
    done
    fail "all users can read $1, so suil does not write the secret there. Give \`file $1\` a \`mode\`, and an \`owner\` or \`group\` for the program that reads it"
}

# enter_folder_of FOLDER OWNER: changes to the folder. If it is missing, it is made for OWNER.
enter_folder_of() {
    if [ ! -d "$1" ]; then make_directory "$1" "$2" "$(id -gn -- "$2")" 0755; fi
    go_to "$1" || exit 1
}

# give_folder OWNER[:GROUP] FOLDER: sets the owner of everything in it. Mount points and hard links may lead to files of others.
give_folder() {
    go_to "$2" && give_found=$(list_mounts "$PWD") || exit 1
    give_found=$(printf '%s\n' "$give_found" | grep -vxF -e "$PWD" | head -n 1)
    [ -z "$give_found" ] || fail "$2 was not changed: $give_found is a mount point"
    give_found=$(find . -type f -links +1 ! -user "$(stat -c %u .)" ! -user "${1%%:*}") || exit 1
    [ -z "$give_found" ] || fail "$2 was not changed: ${give_found%%"$fact_newline"*} is a hard link to a file of another user"
    chown -hR -- "$1" . || exit 1
    cd /
}

# remove_strays PATH KEEP: removes what find_strays prints.
remove_strays() {
    stray_top=$(real_path "$1/") && stray_list=$(find_strays "$1" "$2") || exit 1
    [ -n "$stray_list" ] || return 0
    for stray_step in refuse_mounts remove_folder; do
        printf '%s\n' "$stray_list" | while IFS= read -r stray_path; do
            case $stray_path in ./*) stray_path=${stray_path#./} ;; *) fail "$stray_path" ;; esac
            "$stray_step" "$stray_top/$stray_path" || exit 1
        done || exit 1
    done
}

# has_strays PATH KEEP: true if remove_strays may remove something, or if that is not known.
has_strays() {
    stray_list=$(find_strays "$1" "$2" 2>&1) || return 0
    [ -n "$stray_list" ]
}
