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
