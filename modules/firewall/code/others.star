# The other firewalls of the distributions. Two at once would drop what one of them allows.

# Each plan asks several times, so `command -v` comes first: it starts no process.
UFW_RUNS = "{ command -v ufw >/dev/null && ufw status 2>/dev/null | grep -q '^Status: active'; }"
UFW_STARTS_AT_BOOT = "command -v ufw >/dev/null && grep -qsiE '^ENABLED=.?yes' /etc/ufw/ufw.conf"
HAS_FIREWALLD = "command -v firewalld >/dev/null && " + \
                "{ systemctl is-active --quiet firewalld || systemctl is-enabled --quiet firewalld; }"

# They are switched off last, so that a run that fails never leaves the node without a firewall.
def stop_other_firewalls():
    return [
        command(
            "stop of ufw",
            run = script("stop-ufw.sh"),
            only_if = UFW_STARTS_AT_BOOT + " || " + UFW_RUNS,
            undo = '[ ! -f "$undo_folder/start" ] || . "$undo_folder/start"',
            guards_access = True,
        ),
        command(
            "stop of firewalld",
            run = "keep_for_undo firewalld.service\nsystemctl disable --now firewalld",
            only_if = HAS_FIREWALLD,
            undo = "true",
            guards_access = True,
        ),
    ]
