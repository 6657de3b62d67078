# shellcheck shell=sh disable=SC2154
# (files/facts/acl.sh and undo/states.sh set the variables.)
# The state of an ACL in the journal: all entries of a path, which also decide its mode.

state_read_acl() (
    [ -f "$1" ] || [ -d "$1" ] || exit 0
    acl_open "$1" && acl_entries=$(getfacl -cnEp -- "$entry_at") || exit 1
    state_line entries "$(printf %s "$acl_entries" | tr '\n' ,)"
)

state_restore_acl() {
    state_get entries && acl_open "$1" || return 1
    [ ! -d "$1" ] || setfacl -k -- "$entry_at"
    setfacl -n --set "$state_value" -- "$entry_at"
}
