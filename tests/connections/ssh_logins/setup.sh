# shellcheck shell=sh
# Functions for the scripts that set up a test. They run in the folder of the sandbox; PORT is that of its server.
set -e

# key NAME [TYPE [BITS]]
key() { ssh-keygen -q -N '' -f "$1" -t "${2:-ed25519}" ${3:+-b "$3"}; }
server() { printf '%s\n' "$@" >>sshd_config; }
client() { printf '%s\n' "$@" >>config; }
data() { printf '  %s\n' "$@" >>data/common.yaml; }
# known KEY: makes it the only known key of the server.
known() { echo "[127.0.0.1]:$PORT $(cat "$1.pub")" >known; }
# host_key TYPE [BITS], user_key TYPE [BITS]: replace the key, and trust the new one.
host_key() { rm -f host && key host "$@" && known host; }
user_key() { rm -f id && key id "$@" && cp id.pub authorized; }
lock_key() { ssh-keygen -q -p -a 1 -N sesame -f id >/dev/null; }
only_in_agent() { ssh-add -q "$@" id && rm id id*.pub; }
many_keys() { for n in $(seq "$1"); do key "k$n" && ssh-add -q "k$n"; done; }
accept_new() { client 'StrictHostKeyChecking accept-new' && data 'ssh_accept_unknown_hosts: yes'; }
known_with_space() { mkdir 'my files' && mv known 'my files' && client "UserKnownHostsFile \"$PWD/my files/known\""; }

# host_certificate PATTERN
host_certificate() {
    ssh-keygen -q -s other -I host -h -n 127.0.0.1 host.pub
    server "HostCertificate $PWD/host-cert.pub"
    echo "@cert-authority $1 $(cat other.pub)" >known
}

user_certificate() {
    ssh-keygen -q -s other -I user -n "$(id -un)" id.pub
    server "TrustedUserCAKeys $PWD/other.pub"
    : >authorized
}

# Reaches the nodes through `gate`, which is the same server under a name whose key is not known.
jump_host() { client 'Host node*' 'ProxyJump gate' 'Host gate' 'HostKeyAlias gate'; }

open_master() {
    client "ControlPath $PWD/master"
    ssh -M -o ControlPersist=60 node true </dev/null >/dev/null 2>&1
}

# Writes the files that every test begins with. ssh and sshd use the first value of an option, so those of a test win.
begin() {
    mkdir -p bin data/nodes
    # Only an sshd of root needs it.
    mkdir -p /run/sshd 2>/dev/null || true
    host_key ed25519 && user_key ed25519 && key other
    touch config sshd_config
    printf '%s\n' "Include $PWD/config" 'HostName 127.0.0.1' "Port $PORT" "IdentityFile $PWD/id" \
        "UserKnownHostsFile $PWD/known" 'GlobalKnownHostsFile /dev/null' 'UpdateHostKeys no' >all_config
    printf '%s\n' "Include $PWD/sshd_config" "HostKey $PWD/host" "AuthorizedKeysFile $PWD/authorized" 'StrictModes no' \
        'PasswordAuthentication no' 'KbdInteractiveAuthentication no' 'LogLevel DEBUG1' \
        "SetEnv HOME=$PWD XDG_STATE_HOME=$PWD" >all_sshd_config
    ssh=$(command -v ssh)
    printf '#!/bin/sh\nexec %s -F %s/all_config "$@"\n' "$ssh" "$PWD" >bin/ssh
    printf '#!/bin/sh\necho sesame\n' >bin/askpass
    chmod +x bin/*
    printf 'hierarchy: ["roles/{role}.yaml", "nodes/{node}.yaml"]\ndeployment:\n  sudo: no\n' >data/common.yaml
    for node in node node2 node3; do echo 'role: web' >"data/nodes/$node.yaml"; done
    mkdir data/roles && echo 'modules: []' >data/roles/web.yaml
}
