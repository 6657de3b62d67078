# shellcheck shell=sh disable=SC2154
# (common/base.sh sets uid and home.)
# The data that a system account owns. The next account would get its number, and so its data.

# facts_owned_data ID user|group NAME…: the output of list_owned_data, as a list. The accounts of people, with numbers
# from 1000 on, have none.
facts_owned_data() {
    while [ $# -ge 3 ]; do
        uid=1000 home=''
        if [ "$2" = user ]; then
            fact_find_read_home "$3" || home_of "$3" || :
        elif known_line /etc/group "$3"; then
            uid=${known_line#*:} uid=${uid%%:*}
        fi
        if [ "$uid" -lt 1000 ]; then fact_list "$1" 100 list_owned_data "-$2" "$uid"; else fact "$1" count=0 list=; fi
        shift 3
    done
}

# report_inherited_files NAME UID HOME: answers with the data that a new user with this number would get. The home of its present
# owner does not count, since that follows its user to a new number.
report_inherited_files() {
    local home owned_home
    home=/home owned_home=$(awk -F : -v uid="$2" '$3 == uid { print $6; exit }' /etc/passwd)
    list_owned_data -user "$2" | while IFS= read -r owned_path; do
        case ${owned_path#.}/ in "$3"/* | "${owned_home:-$3}"/*) ;; *) suil_answer inherited_file "user=$1" "text=${owned_path#.}" ;; esac
    done
}

# list_owned_data -user|-group NUMBER: prints the account's files, and its folders with content: at the top level, in its
# home, and in the two top levels of the folders for data. The list of suil adds the folders that suil has made.
list_owned_data() (
    cd / || exit 1
    {
        find . -maxdepth 1 "$@" '(' -type f -o -type d ')'
        for owned_folder in /var/lib /var/cache /var/log /var/spool /var/www /var/opt /srv /opt "${home%/}"; do
            [ -z "$owned_folder" ] || find ".$owned_folder/" -maxdepth 2 "$@" '(' -type f -o -type d ')' -print -prune
        done
        managed_place
        IFS=$fact_newline
        set -f
        # One find takes a thousand folders, which a tab separates.
        # shellcheck disable=SC2013,SC2086
        for owned_folders in $(awk -F '\t' '$1 == "directory" { printf ".%s%s", $2, (++count % 1000 ? "\t" : "\n") }' "${managed_file:-/dev/null}"); do
            IFS=$fact_tab
            find $owned_folders -maxdepth 0 "$@"
        done
    } 2>/dev/null | while IFS= read -r owned_path; do
        if [ -f "$owned_path" ] || [ -n "$(ls -A -- "$owned_path" 2>/dev/null)" ]; then printf '%s\n' "${owned_path%/}"; fi
    done
)
