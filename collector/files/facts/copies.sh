# shellcheck shell=sh disable=SC2154
# (common/managed-list.sh sets managed_file.)
# Reads the copies that files/originals.sh has made.

# ID NAME: `state` is `present` with the `content`, `created` if the edit has created the file, or `missing`.
facts_before_edit() {
    managed_place
    while [ $# -ge 2 ]; do
        fact_path=${managed_file%/*}/before-edits/$2
        if [ -f "$fact_path" ]; then
            fact_open "$1"
            fact_field state=present
            fact_base64 content <"$fact_path"
            fact_close
        elif [ -f "$fact_path.created" ]; then
            fact "$1" state=created
        else
            fact "$1" state=missing
        fi
        shift 2
    done
}

# find_newest_original PATH: sets original_copy to the last copy of a file that was at PATH itself. Fails if the node has no copy.
find_newest_original() {
    managed_place
    original_copy='' original_first=${managed_file%/*}/originals$(readlink -f -- "${1%/*}/")/${1##*/}
    for original_path in "$original_first" "$original_first".~[1-9]~; do
        [ ! -f "$original_path" ] || original_copy=$original_path
    done
    [ -n "$original_copy" ]
}
