# shellcheck shell=sh disable=SC2154
# (session.sh sets suil_folder.)
# Changes containers of Podman and Docker. Needs common/base.sh and services/facts/container.sh.

# container_fetch ENGINE missing|always|never IMAGE: brings the image to the node, as `pull` says.
container_fetch() {
    if "$1" image inspect -f x "$3" >/dev/null 2>&1; then
        [ "$2" = always ] || return 0
    elif [ "$2" = never ]; then
        fail "the node does not have the image $3, and it may not be fetched"
    fi
    container_program=$1 container_image=$3
    set -- pull -q "$3"
    container_login "$container_image"
    if [ -n "$container_folder" ]; then
        case $container_program in
            docker) set -- --config "$container_folder" "$@" ;;
            *) set -- pull -q --authfile "$container_folder/config.json" "$container_image" ;;
        esac
    fi
    container_said=$("$container_program" "$@" 2>&1) && container_status=0 || container_status=1
    [ -z "$container_folder" ] || rm -rf -- "$container_folder"
    [ "$container_status" = 0 ] || fail "the image $container_image cannot be fetched: $container_said"
}

# container_login IMAGE: if /etc/containers/registry-logins has a line `ADDRESS USER PASSWORD` for the registry of the image,
# sets container_folder to a private folder with a config.json for that login.
container_login() {
    container_folder='' container_best=
    [ -r "${container_logins:=/etc/containers/registry-logins}" ] || return 0
    while read -r container_address container_user container_password; do
        case $1 in "$container_address"/*) ;; *) continue ;; esac
        [ "${#container_address}" -gt "${#container_best}" ] || continue
        container_best=$container_address
        # printf is built into the shell, so the password is in no argument list.
        container_auth=$(printf %s:%s "$container_user" "$container_password" | base64 | tr -d '\n')
    done <"$container_logins"
    [ -n "$container_best" ] || return 0
    if [ "$container_best" = docker.io ] && [ "$container_program" = docker ]; then container_best=https://index.docker.io/v1/; fi
    container_folder=$(mktemp -d)
    printf '{"auths": {"%s": {"auth": "%s"}}}\n' "$container_best" "$container_auth" >"$container_folder/config.json"
}

# container_name_volumes ENGINE NAME IMAGE [PATH…]: gives a name to each volume of the image, except at the paths that the data has.
# The unit reads the options from a file. An anonymous volume would be new and empty after each restart.
container_name_volumes() {
    # Docker's template fails for an image without volumes.
    # shellcheck disable=SC2016 # a template of Go
    container_paths=$("$1" image inspect -f '{{range $path, $_ := .Config.Volumes}}{{println $path}}{{end}}' "$3" 2>/dev/null) || :
    container_file=/etc/containers/env/$2.volumes container_prefix=suil-$2 container_options=
    shift 3

    while IFS= read -r container_path; do
        container_path=/${container_path#/} container_path=${container_path%/}
        for container_given in '' "$@"; do
            [ "$container_given" != "$container_path" ] || continue 2
        done
        case $container_path in *[!A-Za-z0-9/_.-]*) fail "the image has a volume at $container_path: add that path to \`volumes\`" ;; esac
        container_options="$container_options --volume=$container_prefix$(printf %s "$container_path" | tr / _):$container_path"
    done <<END
$container_paths
END

    [ -n "$container_options" ] || [ -e "$container_file" ] || return 0
    keep_for_undo "$container_file"
    mkdir -p -- "${container_file%/*}"
    (rewrite "$container_file" printf 'SUIL_VOLUMES=%s\n' "${container_options# }") || exit 1
}

# container_move_volume ENGINE OLD NEW: renames the folder of a volume, so a running container keeps writing to the same files. If NEW has
# data already, OLD is kept under a name of its own.
container_move_volume() {
    container_source=$("$1" volume inspect -f '{{.Mountpoint}}' "$2") || exit 1
    [ -n "$(ls -A -- "$container_source")" ] || return 0

    for container_volume in "$3" "$3-$(printf %.12s "$2")"; do
        "$1" volume inspect -f x "$container_volume" >/dev/null 2>&1 || "$1" volume create "$container_volume" >/dev/null || exit 1
        container_target=$("$1" volume inspect -f '{{.Mountpoint}}' "$container_volume") || exit 1

        if rmdir -- "$container_target" 2>/dev/null; then
            mv -- "$container_source" "$container_target" && mkdir -- "$container_source" && return 0
            exit 1
        fi
    done
    fail "the volume $3 has data already"
}

# container_remove ENGINE NAME: removes the container, but not its volumes.
container_remove() {
    container_said=$("$1" rm -f "$2" 2>&1) || case $container_said in
        *'o such container'*) ;;
        *) fail "$container_said" ;;
    esac
}

# container_wait NAME: for systemd, the service runs as soon as Docker's client does. So this waits for the container, and
# fails if the client ends first. The service has been changed just before.
container_wait() {
    container_first=$(systemctl show -p InvocationID -- "$1.service") container_left=120
    until [ "$(docker container inspect -f '{{.State.Running}}' "$1" 2>/dev/null)" = true ]; do
        container_state=$(systemctl show -p SubState -p InvocationID -- "$1.service")
        case $container_state in *SubState=running*) ;; *) container_left=0 ;; esac
        case $container_state in *"$container_first"*) ;; *) container_left=0 ;; esac
        [ "$((container_left -= 1))" -gt 0 ] || service_failed start "the container $1 does not run" || exit 1
        sleep 0.5
    done
}

# container_set_aside ENGINE NAME NEW: stops the container, and keeps it as NEW. It no longer starts by itself.
container_set_aside() {
    "$1" container inspect -f '{{.State.Running}} {{.HostConfig.RestartPolicy.Name}}' "$2" >"$undo_folder/container" || exit 1
    container_said=$("$1" rename "$2" "$3" 2>&1) || fail "$container_said"
    # Podman has this option from version 5.1 on.
    "$1" update --restart no "$3" >/dev/null 2>&1 || :
    container_said=$("$1" stop "$3" 2>&1) || fail "$container_said"
}

# container_bring_back ENGINE NAME NEW: undoes that. A container of `--rm` has ended with its stop.
container_bring_back() {
    read -r container_ran container_policy <"$undo_folder/container" || return 1
    "$1" container inspect -f x "$3" >/dev/null || return 1
    container_remove "$1" "$2"
    "$1" rename "$3" "$2" || return 1
    "$1" update --restart "${container_policy:-no}" "$2" >/dev/null 2>&1 || :
    [ "$container_ran" != true ] || "$1" start "$2" >/dev/null
}

# container_reads_quadlets: fails if the installed version of Podman does not.
container_reads_quadlets() {
    container_has_generator || fail 'this version of Podman does not read quadlets. Run suil again: it now knows the version'
}
