# shellcheck shell=sh disable=SC2154
# (read_alternative sets the variables.)
# Sets alternatives: the programs that run under common names such as `editor`.

# alternative_set NAME PATH [LINK PRIORITY [again]]: with LINK, also registers PATH if no package did, or `again`.
alternative_set() {
    read_alternative "$1" "$2"
    if [ "$alternative_known" = no ] || [ -n "${5:-}" ]; then
        [ -n "${3:-}" ] || fail "no package has registered $2 for $1"
        update-alternatives --install "$3" "$1" "$2" "$4" >/dev/null
    fi
    update-alternatives --set "$1" "$2" >/dev/null
}

# The state in the journal: the chosen program, and each registered one with its link and priority.
state_read_alternative() {
    read_alternative "$1" -
    state_for_each "$(printf '%s\n' "$alternative_text" | sed -n "s/^\(\/.*\) - .*priority \(-*[0-9]*\).*/\1$fact_tab\2/p")" alternative_print
    case $alternative_text in
    *'auto mode'* | *'status is auto'*) state_line choice auto ;;
    *) state_line choice "$(readlink -- "/etc/alternatives/$1")" ;;
    esac
}

alternative_print() {
    state_line "program $1" "$2 $alternative_link"
}

state_restore_alternative() {
    state_for_each "$state_changes" alternative_restore_program "$1" || return 1
    state_get choice || return 0
    if [ "$state_value" = auto ]; then update-alternatives --auto "$1"; else update-alternatives --set "$1" "$state_value"; fi >/dev/null
}

# alternative_restore_program NAME LINE VALUE
alternative_restore_program() {
    case $2:$3 in
    program*:) update-alternatives --remove "$1" "${2#program }" ;;
    program*) update-alternatives --install "${3#* }" "$1" "${2#program }" "${3%% *}" ;;
    esac >/dev/null
}
