# shellcheck shell=sh
# Removes the files and symlinks of several operations together.

# remove_files_in FOLDER ./NAME…: removes them in their order, and fails at the first one that stays. A missing file is no error.
remove_files_in() {
    [ -d "$1/" ] || return 0
    go_to "$1" || exit 1
    shift

    # One rm for all would go on after a failure. So would the find of BusyBox, but it refuses -printf before it has removed anything.
    [ $# = 1 ] || find "$@" -maxdepth 0 \( -type d -o ! -delete \) -printf '' -quit 2>/dev/null || :

    for removed_name; do
        if [ -e "$removed_name" ] || [ -L "$removed_name" ]; then rm -f -- "$removed_name" || exit 1; fi
    done
    cd /
}
