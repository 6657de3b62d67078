# shellcheck shell=sh
# The facts of packages under pacman (Arch).

# shellcheck disable=SC2154 # common/facts.sh sets them
: "$facts_newline" "$facts_tab"

# pacman's database has a folder NAME-VERSION-RELEASE for each package. A test sets another one.
: "${pacman_folder:=/var/lib/pacman/local}"

# ID NAME
facts_package_pacman() {
    facts_all=$(pacman-conf IgnorePkg 2>/dev/null) || facts_all=
    if [ ! -d "$pacman_folder" ]; then
        facts_none "pacman has no database in $pacman_folder" 1 "$@"
        return
    fi
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found='' facts_there=no facts_by='' facts_value=no
        for facts_file in "$pacman_folder/$facts_name"-*-*/desc; do
            facts_word=${facts_file%/desc}
            facts_word=${facts_word##*/}
            # A folder of another package can begin with the same name.
            if [ "${facts_word%-*-*}" != "$facts_name" ] || [ ! -r "$facts_file" ]; then continue; fi
            facts_found="$facts_found$facts_name$facts_tab${facts_word#"$facts_name-"}$facts_newline" facts_there=yes
            # The reason 1 is a dependency.
            ! sed -n '/^%REASON%$/{n;p;}' "$facts_file" | grep -qx 1 || facts_there=dependency
        done
        # pacman answers with the package that provides the name.
        [ -n "$facts_found" ] || facts_by=$(pacman -Qq -- "$facts_name" 2>/dev/null) || facts_by=
        for facts_word in $(set -f && printf '%s ' "$facts_all"); do
            # shellcheck disable=SC2254 # a pattern
            case $facts_name in $facts_word) facts_value=yes ;; esac
        done
        fact "$facts_id" tool=pacman "lines=$facts_found" "provided_by=$facts_by" "there=$facts_there" "held=$facts_value"
    done
}
