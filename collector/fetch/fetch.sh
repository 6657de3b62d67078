# shellcheck shell=sh disable=SC2154
# (common/base.sh sets the variable entry.)
# Downloads files from other machines.

# fetch_url URL FILE [HEADERS]: writes the answer to FILE. HEADERS is a file with one header a line. They are secret: no
# process has them as an argument, and a redirect to another server does not get them.
fetch_url() {
    if need curl; then
        fetch_by_curl "$@"
    elif need python3; then
        { printf '%s\n' "$1" && if [ -n "${3:-}" ]; then cat -- "$3"; fi; } | python3 -c "$fetch_python" "$2"
    elif need wget; then
        fetch_by_wget "$@"
    else
        refuse 'a download needs curl, wget or python3'
    fi
}

fetch_by_curl() {
    fetch_address=$1 fetch_steps=0
    while [ -n "$fetch_address" ]; do
        fetch_steps=$((fetch_steps + 1))
        if [ "$fetch_steps" -gt 10 ]; then refuse "$1 redirects too often" || return 1; fi
        fetch_address=$(
            {
                printf 'url = "%s"\n' "$fetch_address"
                if [ -n "${3:-}" ] && [ "$(fetch_server "$fetch_address")" = "$(fetch_server "$1")" ]; then
                    sed 's/[\\"]/\\&/g; s/.*/header = "&"/' "$3"
                fi
            } | curl -sSfgK - --proto =http,https --connect-timeout 30 --speed-time 60 --retry 2 -o "$2" -w '%{redirect_url}'
        ) || return 1
    done
}

# fetch_server URL: prints the scheme, the host and the port.
fetch_server() {
    printf '%s' "$1" | cut -d / -f 1-3
}

fetch_python='
import shutil, sys, urllib.error, urllib.parse, urllib.request
url, *lines = sys.stdin.read().splitlines()
headers = dict(line.split(": ", 1) for line in lines)
class Redirect(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *args):
        new = super().redirect_request(*args)
        if new and urllib.parse.urlsplit(new.full_url)[:2] != urllib.parse.urlsplit(url)[:2]:
            new.headers = {}
        return new
try:
    request = urllib.request.Request(url, headers=headers)
    with urllib.request.build_opener(Redirect).open(request, timeout=60) as answer, open(sys.argv[1], "wb") as file:
        shutil.copyfileobj(answer, file)
        if answer.length:
            sys.exit("%s: the connection ended too early" % url)
except (OSError, ValueError) as error:
    sys.exit("%s: %s" % (url, error))
'

fetch_by_wget() {
    case $(wget --version 2>&1) in
    'GNU Wget'*)
        if [ -z "${3:-}" ]; then
            printf '%s\n' "$1" | wget -nv -T 60 -t 3 -i - -O "$2"
            return
        fi
        # wget would send the headers to every server.
        fetch_settings=$3.wgetrc
        sed 's/^/header = /' "$3" >"$fetch_settings" &&
            printf '%s\n' "$1" | wget --config="$fetch_settings" -nv -T 60 -t 3 --max-redirect=0 -i - -O "$2"
        ;;
    *)
        # BusyBox
        if [ -n "${3:-}" ]; then refuse "the wget of this node would show the headers to all users: install curl" || return 1; fi
        # Its option -T ends some versions with a segmentation fault.
        fetch_said=$(wget -O "$2" "$1" 2>&1) || refuse "$fetch_said" || return 1
        case $fetch_said in
        *'validation not implemented'*) fetch_unproven=yes ;;
        esac
        ;;
    esac
}

# fetch_checked URL FILE SHA256 [HEADERS]: downloads, and compares the digest. With `-`, the address is trusted.
fetch_checked() {
    fetch_unproven=''
    fetch_url "$1" "$2" "${4:-}" || fail "the download of $1 failed"
    if [ "$3" != - ]; then
        check_digest "$2" "$3" "$1"
    elif [ -n "$fetch_unproven" ]; then
        fail "the wget of this node does not check certificates, so $1 needs a \`sha256\`"
    fi
}

# check_digest FILE SHA256 NAME
check_digest() {
    fetch_sum=$(sha256sum <"$1") || fail "cannot read the content of $3"
    if [ "${fetch_sum%% *}" != "$2" ]; then fail "$3 has the sha256 ${fetch_sum%% *}, expected $2"; fi
}

# check_download URL SHA256 [HEADERS]: fails unless the address has this content. The private folder may be in memory.
check_download() {
    download_staged=$(mktemp /var/tmp/suil-download.XXXXXX) || exit 1
    trap 'rm -f -- "$download_staged"' EXIT
    trap 'exit 1' HUP INT TERM
    fetch_checked "$1" "$download_staged" "$2" "${3:-}"
}

# download_file TARGET OWNER GROUP MODE URL SHA256 [HEADERS]
download_file() {
    go_beside "$1" || exit 1
    download_staged=${PWD%/}/${entry#./}.suil-$$
    trap 'rm -f -- "$download_staged"' EXIT
    trap 'exit 1' HUP INT TERM
    stage_file "$entry.suil-$$" || exit 1
    cd /
    fetch_checked "$5" /proc/self/fd/9 "$6" "${7:-}"
    put_file "$download_staged" "$1" "$2" "$3" "$4"
}
