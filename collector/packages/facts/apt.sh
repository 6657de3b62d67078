# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of packages in the database of dpkg.

facts_package_apt() {
    # dpkg finds a package for all architectures only by its plain name.
    facts_lines=$facts_names facts_names=
    for facts_word in $facts_lines; do
        facts_names="$facts_names ${facts_word%:*}"
    done
    # suil has checked the names: they contain no spaces and no patterns.
    if [ $# -gt 40 ] || ! facts_dpkg_read; then
        # shellcheck disable=SC2086,SC2016
        facts_lines=$(dpkg-query -W -f '${binary:Package}\t${db:Status-Want}\t${db:Status-Eflag}\t${db:Status-Status}\t${Version}\t${Architecture}\n' -- $facts_names 2>/dev/null)
        facts_status=$?
        # Status 1: some of the names are unknown, but the other lines are complete.
        if [ "$facts_status" -gt 1 ]; then
            # shellcheck disable=SC2086
            facts_none "$(dpkg-query -W -- $facts_names 2>&1 >/dev/null)" 1 "$@"
            return
        fi
        # `apt autoremove` and unattended upgrades remove packages that were only installed as dependencies.
        facts_all=
        if [ -r /var/lib/apt/extended_states ]; then
            facts_all=" $(awk '/^Package: / { name = $2 } /^Auto-Installed: 1/ { printf "%s ", name }' /var/lib/apt/extended_states)"
        fi
    fi
    facts_provides='' facts_table=package_$1
    index_add_lines "$facts_table" "[:$facts_tab]" "$facts_lines"
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found=
        facts_there=no
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        index_find "$facts_table" "${facts_name%:*}"
        for facts_line in $index_lines; do
            case $facts_line in
                "$facts_name$facts_tab"* | "$facts_name:"* | "${facts_name%:*}$facts_tab"*"$facts_tab${facts_name##*:}" | "${facts_name%:*}$facts_tab"*"${facts_tab}all")
                    # A package for all architectures also counts for the requested one.
                    facts_found="$facts_found$facts_line$facts_newline"
                    case $facts_line in *"${facts_tab}not-installed$facts_tab"* | *"${facts_tab}config-files$facts_tab"*) ;; *) facts_there=yes ;; esac
                    ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        facts_by=
        [ "$facts_there" = yes ] || facts_package_provided "$facts_name"
        case $facts_all in *" ${facts_name%:*} "*) facts_there=dependency ;; esac
        fact "$facts_id" tool=apt "lines=$facts_found" "provided_by=$facts_by" "there=$facts_there"
    done
}

# Sets facts_lines and facts_all for a few packages from the databases themselves. dpkg-query reads the whole state of all
# packages, which takes a node half the time of a run. Status 1: dpkg-query has to answer.
facts_dpkg_read() {
    : "${dpkg_folder:=/var/lib/dpkg}" "${apt_states:=/var/lib/apt/extended_states}"
    [ -r "$dpkg_folder/status" ] || return 1
    # dpkg is running or was interrupted, and its last changes are only in this folder.
    for facts_file in "$dpkg_folder/updates"/*; do [ ! -e "$facts_file" ] || return 1; done
    set --
    for facts_word in $facts_names; do set -- "$@" -e "Package: $facts_word"; done
    # dpkg writes the fields in a fixed order, with the version in the first ten lines.
    facts_rest=$(grep -hxF -A 16 "$@" "$dpkg_folder/status" "$apt_states" 2>/dev/null)
    facts_lines='' facts_all=' ' facts_word='' facts_value='' facts_arch='' facts_ifs=$IFS
    IFS=$facts_newline
    set -f
    for facts_line in $facts_rest; do
        case $facts_line in
            'Package: '*)
                # Without a version, an installed package is no complete answer.
                [ -z "$facts_value" ] || break
                facts_word=${facts_line#*: }
                # The next package in the file.
                case " $facts_names " in *" $facts_word "*) ;; *) facts_word='' ;; esac
                ;;
            'Status: '*' not-installed') ;;
            'Status: '*) [ -z "$facts_word" ] || facts_value=${facts_line#*: } ;;
            'Architecture: '*) facts_arch=${facts_line#*: } ;;
            'Version: '*)
                [ -n "$facts_value" ] || continue
                facts_line=${facts_line#*: }
                facts_rest=${facts_value#* }
                facts_lines="$facts_lines$facts_word$facts_tab${facts_value%% *}$facts_tab${facts_rest%% *}$facts_tab${facts_rest#* }$facts_tab$facts_line$facts_tab$facts_arch$facts_newline"
                facts_value=''
                ;;
            'Auto-Installed: 1') facts_all="$facts_all$facts_word " ;;
        esac
    done
    set +f
    IFS=$facts_ifs
    [ -z "$facts_value" ]
}

# Sets facts_by to the installed packages that provide $1, if there is no package with exactly this name.
facts_package_provided() {
    if [ -z "$facts_provides" ]; then
        # shellcheck disable=SC2016
        facts_provides=$(dpkg-query -W -f '${db:Status-Status}\t${binary:Package}\t, ${Provides},\n' | grep '^installed.*[a-z0-9]')
    fi
    facts_ifs=$IFS
    IFS=$facts_newline
    set -f
    for facts_line in $facts_provides; do
        case $facts_line in
            *", $1,"* | *", $1 ("*)
                facts_line=${facts_line#*"$facts_tab"}
                facts_by="$facts_by${facts_line%%"$facts_tab"*} "
                ;;
        esac
    done
    set +f
    IFS=$facts_ifs
    [ -n "$facts_by" ] || return 0
    [ -z "$(apt-cache show --no-all-versions -- "$1" 2>/dev/null)" ] || facts_by=
}
