# shellcheck shell=sh

# write_data PATH…: a program of the user `anna` stores its data there.
write_data() {
    for write_path; do
        mkdir -p "${write_path%/*}" && echo data >"$write_path" && chown anna "$write_path"
    done
}

has_data() {
    for has_path; do
        is data cat "$has_path" || return 1
    done
}

# publish NAME FIELD [FILE…]: offers a package with this field of its control file. A purge deletes /var/lib/NAME.
publish() (
    publish_name=$1 publish_field=$2
    shift 2
    mkdir -p "/srv/debs/$publish_name/DEBIAN" && cd /srv/debs || exit 1

    printf 'Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: a test\n%s\n' "$publish_name" "$publish_field" |
        grep . >"$publish_name/DEBIAN/control"
    # shellcheck disable=SC2016 # for the other shell
    printf '#!/bin/sh\ncase $1 in purge)\n    rm -rf /var/lib/%s\nesac\n' "$publish_name" >"$publish_name/DEBIAN/postrm"
    chmod 755 "$publish_name/DEBIAN/postrm"
    for publish_file; do install -D /dev/null "$publish_name$publish_file"; done
    dpkg-deb -b "$publish_name" "$publish_name.deb" >/dev/null

    {
        cat "$publish_name/DEBIAN/control"
        printf 'Filename: ./%s.deb\nSize: %s\n' "$publish_name" "$(wc -c <"$publish_name.deb")"
        printf 'SHA256: %s\n\n' "$(sha256sum <"$publish_name.deb" | cut -c 1-64)"
    } >>Packages
    echo 'deb [trusted=yes] file:/srv/debs ./' >/etc/apt/sources.list.d/debs.list
    apt-get -qq update -o Dir::Etc::sourcelist=sources.list.d/debs.list -o Dir::Etc::sourceparts=- -o APT::Get::List-Cleanup=0
)

is_installed() {
    for is_package; do
        # shellcheck disable=SC2016 # for dpkg-query
        is installed dpkg-query -Wf '${db:Status-Status}' "$is_package" || return 1
    done
}
