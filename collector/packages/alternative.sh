# shellcheck shell=sh
# Sets alternatives: the programs that run under common names such as `editor`.

# alternative_set NAME PATH [LINK PRIORITY]: with LINK, also registers PATH if no package did.
alternative_set() {
    if ! update-alternatives --display "$1" 2>/dev/null | grep -q -F -e "$2 - priority "; then
        [ -n "${3:-}" ] || fail "no package has registered $2 for $1"
        update-alternatives --install "$3" "$1" "$2" "$4" >/dev/null
    fi
    update-alternatives --set "$1" "$2" >/dev/null
}
