# shellcheck shell=sh

as_nobody() {
    setpriv --reuid=nobody --regid=nogroup --clear-groups "$@" 2>/dev/null
}

begin_search() {
    touch /var/log/search-begun
    : >/var/log/arguments
}

# search PATTERN: prints each place where the user `nobody` finds it. Root lists the files, because a folder may allow access without a listing.
search() {
    grep -a -m 1 -e "$1" /var/log/arguments | cut -c 1-200 | sed 's/^/process list: /'
    # shellcheck disable=SC2094 # find only skips the list
    find / \( -path /proc -o -path /sys -o -path /dev -o -path /var/log/arguments -o -path /var/log/search-files -o -path /srv/podman -o -path /usr/share \) -prune \
        -o -cnewer /var/log/search-begun -print0 2>/dev/null >/var/log/search-files
    grep -z -e "$1" /var/log/search-files | as_nobody xargs -0r ls -d | sed 's/^/file name: /'
    as_nobody xargs -0r grep -alsD skip -d skip -e "$1" /proc/self/mounts </var/log/search-files | sed 's/^/file: /'
    # A pattern finds only the units that systemd has loaded.
    { echo '*' && find /etc/systemd/system -maxdepth 1 -type f '(' -name '*.service' -o -name '*.timer' ')' ! -name '*@.*' -printf '%f\n'; } |
        as_nobody xargs systemctl show --all | grep -a -m 1 -e "$1" | cut -c 1-200 | sed 's/^/systemctl show: /'
    as_nobody journalctl -q | grep -a -m 1 -e "$1" | cut -c 1-200 | sed 's/^/journal: /'
}
