# shellcheck shell=sh
# Asks the service manager and the package tool which files belong to a service. It changes nothing.

# describe_services "FOLDER…" UNIT…: prints the properties of each unit, with an empty line after each. Then it prints
# `Packaged=SOURCE PATH` for the files of these units, and for what any package has at or below the FOLDERS.
# `StartSettings=UNIT NAME…` has the settings that a reload ignores.
describe_services() {
    described_folders=$1
    shift
    if openrc_is_here; then
        described_units=$(for described_unit; do describe_openrc_service "$described_unit"; done)
    else
        described_units=$(systemctl show -p Id,Names,CanReload,FragmentPath,SourcePath,EnvironmentFiles,ExecStart \
            -p WorkingDirectory,ConfigurationDirectory -- "$@") || return
    fi
    printf '%s\n\n' "$described_units"
    for described_unit; do
        printf 'StartSettings=%s ' "$described_unit"
        list_start_settings "${described_unit%.service}"
        echo
    done

    [ -n "$described_folders" ] && may_be_packaged "$described_folders" || return 0
    # No package has the units in /etc/systemd, so the search is often needless.
    described_files=$(printf '%s\n' "$described_units" | sed -nE 's,^(Fragment|Source)Path=(/usr)?(/lib/.*|/etc/(rc.d/)?init.d/.*),\3,p')
    [ -n "$described_files" ] || return 0
    list_packaged_paths | FOLDERS=$described_folders UNITS=$described_files awk '
        BEGIN {
            for (at = split(ENVIRON["FOLDERS"], words, " "); at > 0; at--) is_folder[words[at]] = 1
            for (at = split(ENVIRON["UNITS"], words, "\n"); at > 0; at--) is_unit[words[at]] = is_unit["/usr" words[at]] = 1
        }
        split($2, names, "/") && ("/" names[2] "/" names[3] in is_folder || $2 in is_unit) { print "Packaged=" $0 }'
}

# may_be_packaged "FOLDER…": false if no path in the lists of dpkg contains one of them. dpkg-query takes much longer to tell that.
may_be_packaged() {
    need dpkg-query || return 0
    local packaged_folders="$1" packaged_folder
    set -f --
    for packaged_folder in $packaged_folders; do set -- "$@" -e "$packaged_folder"; done
    set +f
    grep -qsF "$@" /var/lib/dpkg/info/*.list || [ $? != 1 ]
}

# list_start_settings SERVICE: prints the settings that the program reads only at its start, without a line end. `*` means all or
# nearly all of them. The reload of such a program succeeds all the same.
list_start_settings() {
    case $1 in
    dnsmasq | dnsmasq@* | docker) printf '*' ;;
    mosquitto) printf 'bind_address listener port protocol user' ;;
    postfix | postfix@*) printf 'inet_interfaces inet_protocols' ;;
    postgresql | postgresql@*)
        for start_server in /usr/lib/postgresql/*/bin/postgres; do
            [ ! -x "$start_server" ] || "$start_server" --describe-config | awk '$2 == "postmaster" { printf "%s ", tolower($1) }'
        done
        ;;
    esac
}

describe_openrc_service() {
    set -- "$1" "${1%.service}"
    printf '%s\n' "Names=$1" "FragmentPath=/etc/init.d/$2" "EnvironmentFiles=/etc/conf.d/$2"
    if grep -qs '^ *reload *()' "/etc/init.d/$2"; then echo CanReload=yes; fi
    echo
}

# Prints `SOURCE PATH` for the paths of all installed packages. The packages of one program share their source.
# shellcheck disable=SC2016 # the tools replace them
list_packaged_paths() {
    if need dpkg-query; then
        { dpkg-query -W -f '${binary:Package} ${source:Package}\n' && dpkg-query -S '/etc/*' '*/systemd/system/*'; } 2>/dev/null | awk '
            !match($0, /: \//) { sources[$1] = $2; next }
            {
                for (at = split(substr($0, 1, RSTART - 1), packages, ", "); at > 0; at--)
                    if (packages[at] in sources) print sources[packages[at]], substr($0, RSTART + 2)
            }'
    elif need rpm; then
        rpm -qa --qf '[%{=SOURCERPM} %{FILENAMES}\n]'
    elif need pacman; then
        pacman -Ql | sed 's,/$,,'
    elif need apk; then
        awk '{ value = substr($0, 3) } /^o:/ { source = value } /^F:/ { print source, (folder = "/" value) } /^R:/ { print source, folder "/" value }' \
            /lib/apk/db/installed
    fi
}

# list_instances TEMPLATE: prints its instances that run or start at boot.
list_instances() {
    systemctl list-units --plain --no-legend -- "${1%%@*}@*.${1##*.}" | sed 's/ .*//'
    for instance_link in /etc/systemd/system/*.*/"${1%%@*}"@?*."${1##*.}"; do
        [ ! -L "$instance_link" ] || printf '%s\n' "${instance_link##*/}"
    done
}
