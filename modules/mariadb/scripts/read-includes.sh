# shellcheck shell=sh disable=SC2154
# Prints the main file of an installed server, if it does not include `own`, which is about to get the content `text`.
command -v my_print_defaults >/dev/null && [ "$(cat "$own" 2>/dev/null)" != "$text" ] || exit 0
includes_own() {
    [ -f "$1" ] && [ "$2" -lt 10 ] || return 1
    sed -n 's/^[[:space:]]*!include\(dir\)\{0,1\}[[:space:]]//p' "$1" | {
        while read -r path; do
            case ${path%/} in "$own" | "${own%/*}") exit 0 ;; esac
            for file in "$path" "$path"/*.cnf; do ! includes_own "$file" $(($2 + 1)) || exit 0; done
        done
        exit 1
    }
}
main=
for top in /etc/my.cnf /etc/mysql/my.cnf; do
    ! includes_own "$top" 0 || exit 0
    [ ! -f "$top" ] || main=$top
done
[ -z "$main" ] || printf '%s\n' "$main does not include $own"
