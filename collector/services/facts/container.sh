# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets facts_newline.)
# The containers of Podman and Docker. Needs common/facts.sh.

# ID NAME ENGINE DIGEST IMAGE: the program that runs the container (`engine`; ENGINE is `-` if the unit file should say
# it) and whether the node has it (`tool`), the form that systemd needs there (`form`: unit or quadlet) and those that suil
# has written (`files`), the container's state and the digest of its declaration, and whether the node has IMAGE. The image
# is not looked for if the container runs as declared. `volumes` has a line `NAME PATH` for each volume of the container.
# `packaged_service`: see container_find_service.
facts_container() {
    container_form
    container_read "$@"
    while [ $# -ge 5 ]; do
        facts_id=$1 facts_name=$2 facts_kind=$3 facts_word=$4 facts_source=$5
        shift 5
        facts_found=
        container_has_file "/etc/systemd/system/$facts_name.service" && facts_found=unit
        container_has_file "/etc/containers/systemd/$facts_name.container" && facts_found="$facts_found quadlet"
        container_engine "$facts_kind" "$facts_name"
        container_service='' container_volumes=''
        [ -n "$facts_found" ] || container_find_service "$facts_name"
        if ! need "$facts_kind"; then
            fact "$facts_id" "engine=$facts_kind" tool=no "form=$facts_value" "files=$facts_found" state=missing \
                "packaged_service=$container_service"
            continue
        fi
        # The words of the other program are noise here.
        case $facts_kind in docker) facts_rest=$facts_docker ;; *) facts_rest=$facts_podman ;; esac
        case $facts_rest in
            error:*)
                fact_unknown "$facts_id" "$facts_kind: ${facts_rest#error:}"
                continue
                ;;
            unreachable) facts_line="$facts_name unreachable " ;;
            *"$facts_newline$facts_name "*)
                facts_line=${facts_rest#*"$facts_newline$facts_name "}
                facts_line="$facts_name ${facts_line%%"$facts_newline"*}"
                ;;
            *) facts_line="$facts_name missing " ;;
        esac
        facts_line=${facts_line#* }
        facts_there=yes
        if [ "$facts_line" != "running $facts_word" ] && [ -n "$facts_source" ]; then
            "$facts_kind" image inspect -f x "$facts_source" >/dev/null 2>&1 || facts_there=no
        fi
        while [ "${facts_rest#*"$facts_newline$facts_name: "}" != "$facts_rest" ]; do
            facts_rest=${facts_rest#*"$facts_newline$facts_name: "}
            container_volumes=$container_volumes${facts_rest%%"$facts_newline"*}$facts_newline
        done
        fact "$facts_id" "engine=$facts_kind" tool=yes "form=$facts_value" "files=$facts_found" \
            "state=${facts_line%% *}" "digest=${facts_line#* }" "image=$facts_there" "volumes=$container_volumes" \
            "packaged_service=$container_service"
    done
}

# container_find_service NAME: sets container_service to the file of a package for this service, if that runs or is enabled.
container_find_service() {
    for container_file in "/usr/lib/systemd/system/$1.service" "/lib/systemd/system/$1.service" "/etc/init.d/$1"; do
        [ -f "$container_file" ] || continue
        if systemctl is-active -q -- "$1.service" || systemctl is-enabled -q -- "$1.service"; then container_service=$container_file; fi 2>/dev/null
        return 0
    done
}

# Sets facts_value to the form that systemd needs for a container of Podman. Without Podman, the release of the system
# tells which version it will get: quadlets came with 4.4.
container_form() {
    facts_value=quadlet
    if need podman; then
        container_has_generator || facts_value=unit
        return
    fi
    facts_word='' facts_rest=''
    if [ -r "${container_release:=/etc/os-release}" ]; then
        while IFS='=' read -r facts_name facts_line; do
            facts_line=${facts_line#\"} facts_line=${facts_line%\"}
            case $facts_name in ID) facts_word=$facts_line ;; VERSION_ID) facts_rest=${facts_line%%.*} ;; esac
        done <"$container_release"
    fi
    case $facts_word$facts_rest in
        debian[1-9] | debian1[0-2] | ubuntu1? | ubuntu2[0-3]) facts_value=unit ;;
    esac
}

container_has_generator() {
    for facts_file in /usr/lib /lib /usr/local/lib /etc; do
        [ ! -e "$facts_file/systemd/system-generators/podman-system-generator" ] || return 0
    done
    return 1
}

# container_engine ENGINE NAME: sets facts_kind to the program that runs the container.
container_engine() {
    facts_kind=$1
    [ "$1" = - ] || return 0
    facts_kind=podman
    ! grep -q '^ExecStart=/usr/bin/docker ' "/etc/systemd/system/$2.service" 2>/dev/null || facts_kind=docker
}

# container_has_file PATH: true if suil has written PATH for a container.
container_has_file() {
    [ -f "$1" ] && IFS= read -r facts_line <"$1" || return 1
    case $facts_line in '# Written by suil for the container '*) return 0 ;; esac
    return 1
}

# container_read: takes the arguments of facts_container, and sets facts_podman and facts_docker to lines `NAME STATE
# DIGEST`, to `error:` and the message, or to `unreachable`. One call of each program reads all containers.
container_read() {
    facts_podman='' facts_docker='' facts_names='' facts_words=''
    while [ $# -ge 5 ]; do
        container_engine "$3" "$2"
        # The names have no characters that a shell would expand.
        case $facts_kind in docker) facts_words="$facts_words $2" ;; *) facts_names="$facts_names $2" ;; esac
        shift 5
    done
    # shellcheck disable=SC2086
    [ -z "$facts_names" ] || ! need podman || facts_podman=$(container_inspect podman $facts_names)
    # shellcheck disable=SC2086
    [ -z "$facts_words" ] || ! need docker || facts_docker=$(container_inspect docker $facts_words)
}

# container_inspect ENGINE NAME…: prints a line for each container that exists, after an empty line, and a line
# `NAME: VOLUME PATH` for each of its volumes. A missing container is an error message of the program, beside the others.
container_inspect() {
    facts_kind=$1
    shift
    # shellcheck disable=SC2016 # a template of Go. In those of Podman, `$` is the list of all containers.
    container_format='{{$name := .Name}}@{{.Name}} {{.State.Status}} {{index .Config.Labels "suil.digest"}}{{range .Mounts}}{{if eq .Type "volume"}}
@{{$name}}: {{.Name}} {{.Destination}}{{end}}{{end}}'
    if facts_rest=$("$facts_kind" container inspect -f "$container_format" "$@" 2>&1); then
        facts_word=
    else
        facts_word=$facts_rest
    fi
    # A missing container must not hide another error.
    [ -z "$facts_word" ] || facts_word=$(printf '%s\n' "$facts_word" | grep -v -e '^@' -e 'o such container' -e '^time=.* level=warn' -e '^WARN')
    case $facts_word in
        '') ;;
        *'annot connect'* | *'daemon running'*)
            echo unreachable
            return
            ;;
        *)
            printf 'error:%s' "$facts_word"
            return
            ;;
    esac
    echo
    printf '%s\n' "$facts_rest" | while IFS= read -r facts_line; do
        # Docker writes a slash before the name.
        case $facts_line in
            @/*) printf '%s\n' "${facts_line#@/}" ;;
            @*) printf '%s\n' "${facts_line#@}" ;;
        esac
    done
    echo .
}
