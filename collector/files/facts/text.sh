# shellcheck shell=sh
# Reads files for `facts()` of modules.

# require_entry PATH: exits with 100 if nothing is there, and with 1 if that is not known.
require_entry() {
    text_words=$(stat -L -c %F -- "$1" 2>&1) && return
    case $text_words in *'No such file or directory' | *'Not a directory') exit 100 ;; esac
    printf '%s\n' "$text_words" >&2
    exit 1
}

# print_text_of_file PATH BYTES: prints up to BYTES of a regular file. A user's symlink could lead to a file that only root
# may read, and suil would hand that to other nodes.
print_text_of_file() {
    require_entry "$1"
    text_path=$1
    while [ -n "$text_path" ]; do
        if [ -L "$text_path" ] && [ "$(stat -c %u -- "$text_path")" != 0 ] &&
            [ "$(stat -c %u -- "$text_path")" != "$(stat -L -c %u -- "$text_path")" ]; then
            printf '%s\n' "the symlink $text_path belongs to another user than its target" >&2
            exit 1
        fi
        text_path=${text_path%/*}
    done
    [ -f "$1" ] || { printf '%s\n' "$1 is not a regular file" >&2 && exit 1; }
    head -c "$2" -- "$1"
}
