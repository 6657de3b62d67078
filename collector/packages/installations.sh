# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2016
# (common/managed-list.sh sets installation_file and managed_file, and the session suil_folder. Subshells keep their own variables.)
# Records what each installation with apt or dnf adds to the machine. The file `installations` lies beside the list of managed
# resources. It is read only for a removal or a takeover, and its digests never leave the node. Tabs separate the words of a line:
#
#   earlier NAME NUMBER            a package that the machine had before the installation with this number
#   package NAME NUMBER            a package that this installation has added
#   unit|user|group NAME PACKAGES  a unit or an account that came with these packages
#   folder PATH PACKAGES           the same for a folder in /etc
#   file PATH PACKAGES SHA256      the same for a file in /etc. A symlink has no digest
#
# The line of a package is deleted with the package. The other lines stay, as its files and accounts do.

# installation_watch FUNCTION TOOL ARG…: runs a transaction, and records what it has added, even if it fails.
installation_watch() {
    package_tool=$2
    if [ ! -d "${suil_folder:-}" ] || ! installation_before=$(installation_list_things 2>/dev/null); then
        "$@"
        return
    fi

    # In a condition, the transaction would continue after an error.
    set +e
    (
        set -e
        "$@"
    )
    installation_status=$?

    (installation_record "$*") 2>/dev/null || [ "$installation_status" != 0 ] ||
        echo 'cannot record what the packages have added, so a prune will only list those things' >&2
    return "$installation_status"
}

# installation_list_things: prints the kind and the name of each package, account and path in /etc. Fails for other tools.
installation_list_things() {
    case $package_tool in
        apt) installation_packages=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n') ;;
        dnf) installation_packages=$(rpm -qa --qf 'installed %{NAME}\n') ;;
        *) false ;;
    esac || return 1

    printf '%s\n' "$installation_packages" | awk '$1 != "config-files" && $1 != "not-installed" { print "package\t" $2 }' &&
        awk -F : '{ print (FILENAME ~ /group/ ? "group" : "user") "\t" $1 }' /etc/passwd /etc/group &&
        find /etc -xdev -ignore_readdir_race \( -name .git -o -name '*[[:cntrl:]\\]*' \) -prune -o \
            -type d -printf 'folder\t%p\n' -o -printf 'file\t%p\n'
}

# installation_list_paths PACKAGE…: prints `path PACKAGE PATH` for each file and folder in these packages.
installation_list_paths() {
    [ $# -gt 0 ] || return 0
    if [ "$package_tool" = apt ]; then
        installation_read_info list '{ print "path\t" package "\t" $0 }' "$@"
    else
        rpm -q --qf '[path\t%{=NAME}\t%{FILENAMES}\n]' -- "$@"
    fi
}

# installation_list_words PACKAGE…: prints `word PACKAGE WORD` for each name and path in the scripts of these packages.
installation_list_words() {
    [ "$package_tool" = apt ] || return 0
    installation_read_info 'preinst postinst postrm' '!/^[ \t]*#/ {
        for (n = split($0, words, "[^A-Za-z0-9/._+-]+"); n > 0; n--) {
            sub("/$", "", words[n])
            if (!seen[package, words[n]]++) print "word\t" package "\t" words[n]
        }
    }' "$@"
}

# installation_read_info ENDINGS PROGRAM PACKAGE…: runs awk over dpkg's files about the packages. It has the variable `package`.
installation_read_info() (
    info_endings=$1 info_program=$2
    shift 2
    cd /var/lib/dpkg/info || exit 1
    for info_package; do
        shift
        for info_ending in $info_endings; do
            for info_file in "$info_package.$info_ending" "$info_package":*".$info_ending"; do
                [ ! -f "$info_file" ] || set -- "$@" "$info_file"
            done
        done
    done
    awk 'FNR == 1 { package = FILENAME; sub(/(:.*)?\.[a-z]*$/, "", package) }'"$lib_newline$info_program" /dev/null "$@"
)

# installation_name_units: turns the lines of installation_list_paths into `unit UNIT PACKAGE`.
installation_name_units() {
    awk -F '\t' '
        sub("^/etc/(rc.d/)?init.d/", "", $3) { sub(/\.sh$/, "", $3); $3 = "/lib/systemd/system/" $3 ".service" }
        sub("^/(usr/lib|lib|etc)/systemd/system/", "", $3) && $3 ~ "^[^/]*[.](service|socket|timer|path)$" && !seen[$3]++ {
            print "unit\t" $3 "\t" $2
        }'
}

# installation_record WORDS: WORDS are the arguments of the transaction, among them the packages that the data names.
installation_record() {
    installation_place
    [ -n "$managed_file" ] || return 0
    installation_now=$(installation_list_things) || return 1
    installation_new=$(printf '%s\n\n%s\n' "$installation_before" "$installation_now" |
        awk '!NF { is_now = 1 } !seen[$0]++ && is_now && NF')
    installation_added=$(printf '%s\n' "$installation_new" | sed -n "s/^package$fact_tab//p")

    installation_target=${managed_file%/*}/installations
    make_state_folder "${managed_file%/*}" && umask 077 || return 1
    installation_lines=$(installation_number_packages && installation_describe_additions "$1") || return 1

    # A new line replaces the earlier line about the same thing.
    printf '%s\n' "$installation_lines" |
        awk -F '\t' '!(is_old && /^(earlier|package)\t/) && !seen[$1, $2]++' - is_old=1 "$installation_file" >|"$installation_target.new" &&
        mv -f -- "$installation_target.new" "$installation_target"
}

# installation_number_packages: prints the line of each package that is installed now.
installation_number_packages() {
    printf '%s\n\n%s\n' "$installation_before" "$installation_now" | awk -F '\t' '
        !NF && part == "before" { part = "now" }
        $1 != "package" && $1 != "earlier" { next }
        part == "" { line[$2] = $0; if ($3 > last) last = $3 + 0 }
        part == "before" { existed[$2] = 1 }
        part == "now" && !($2 in existed) { print "package\t" $2 "\t" last + 1 }
        part == "now" && $2 in existed { print ($2 in line ? line[$2] : "earlier\t" $2 "\t" last + 1) }
    ' "$installation_file" part=before -
}

# installation_describe_additions WORDS: prints the lines of the new units, accounts and paths. A path belongs to the packages that
# contain it, or else to the packages whose scripts name it, or else to the owners of its new folder, or else to the packages in WORDS.
installation_describe_additions() {
    installation_paths=$(with_words "$installation_added" installation_list_paths) || return 1
    printf '%s\n' "$installation_paths" | installation_name_units

    {
        printf '%s\n' "$installation_paths" "$installation_now" | grep -E "^(path$fact_tab.*$fact_tab/etc/|package$fact_tab)"
        with_words "$installation_added" installation_list_words
        printf '%s\n' "$installation_new" | sed -n "s/^file$fact_tab//p" | installation_hash_files
        printf '%s\n' "$installation_new" | grep -v "^package$fact_tab"
    } | installation_words=" $1 " awk -F '\t' '
        BEGIN { words = ENVIRON["installation_words"]; gsub(/[=@:][^ ]*/, "", words) }
        $1 == "package" { if (index(words, " " $2 " ")) requested = requested " " $2; next }
        $1 == "path" { containing[$3] = containing[$3] " " $2; next }
        $1 == "word" { naming[$3] = naming[$3] " " $2; next }
        $1 == "digest" { digest[$2] = "\t" $3; next }
        NF == 2 {
            folder = $2
            sub("/[^/]*$", "", folder)
            packages = $2 in containing ? containing[$2] : $2 in naming ? naming[$2] : folder in owners ? owners[folder] : requested
            owners[$2] = packages
            if (packages != "") print $0 "\t" substr(packages, 2) digest[$2]
        }'
}

# installation_hash_files: reads paths, and prints `digest PATH SHA256` for each regular file among them.
installation_hash_files() {
    while IFS= read -r installation_path; do
        [ ! -f "$installation_path" ] || [ -L "$installation_path" ] || printf '%s\0' "$installation_path"
    done | xargs -0r sha256sum -- | sed "s/^\([0-9a-f]*\)  \(.*\)/digest$fact_tab\2$fact_tab\1/"
}

# installation_has_content PATH [COPY]: true if an installation has left PATH with its present content, or with the content of COPY.
installation_has_content() {
    installation_place
    [ "$installation_file" != /dev/null ] && installation_sum=$(sha256sum <"${2:-$1}") || return 1
    grep -F "file$fact_tab$1$fact_tab" "$installation_file" | grep -q "$fact_tab${installation_sum%% *}\$"
}

# installation_list_siblings UNIT: prints the packages of the installation that has brought the unit. Fails if suil did not install it.
installation_list_siblings() {
    installation_place
    [ "$installation_file" != /dev/null ] || return 1
    installation_unit=$(systemctl show -p Id -- "$1" | sed 's/^Id=//; s/@.*\./@./') awk -F '\t' '
        $1 == "package" { number[$2] = $3 }
        $1 == "unit" && $2 == ENVIRON["installation_unit"] { owner = $3 }
        END {
            if (!(owner in number)) exit 1
            for (name in number) if (number[name] == number[owner]) print name
        }' "$installation_file"
}

# installation_list_changes PACKAGES: prints each path in /etc that belongs to these packages or lies in one of their folders, if
# neither an installation nor suil has left it as it is.
installation_list_changes() {
    installation_place
    installation_paths=$(installation_packages=$1 awk -F '\t' '
        BEGIN { for (n = split(ENVIRON["installation_packages"], names, " "); n > 0; n--) is_chosen[names[n]] = 1 }
        $1 == "file" || $1 == "folder" { split($3, names, " "); if (names[1] in is_chosen) print $2 }
    ' "$installation_file" | tr '\n' '\0' | xargs -0r sh -c 'find "$@" ! -type d' find 2>/dev/null | sort -u)

    { printf '%s\n' "$installation_paths" | installation_hash_files && printf '%s\n' "$installation_paths"; } | awk -F '\t' '
        part == "list" { if ($3 == "made") is_written[$2] = 1; next }
        $1 == "file" { recorded[$2] = $4 }
        $1 == "digest" { found[$2] = $3 }
        NF == 1 && !($1 in is_written) && !($1 in recorded && recorded[$1] == found[$1])
    ' part=list "$managed_file" part=files "$installation_file" -
}
