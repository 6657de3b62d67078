load("@stock//packages/code/script.star", "assign")

LIST_OTHER_VALUES = r"""
grep -qsi '^ENABLED=yes' /etc/ufw/ufw.conf && systemctl is-enabled --quiet ufw || exit 0
file=$(. /etc/default/ufw && echo "$IPT_SYSCTL")
[ ! -f "$file" ] || printf '%s\n' "$wanted" | awk -F '[ \t]*=[ \t]*' '
    { gsub(/\//, ".", $1); gsub(/[ \t]+/, " ", $2) }
    NR == FNR { wanted[$1] = $2; next }
    $1 in wanted { last[$1] = $2; place[$1] = FILENAME ":" FNR }
    END { for (key in last) if (last[key] != wanted[key]) print "ufw sets `" key "` to " last[key] " at boot, in " place[key] }' - "$file"
"""

# ufw starts after systemd-sysctl, and loads a file of its own.
def values_of_ufw(config, module, parameters):
    return in_force(
        "values of %s after the start of ufw" % module,
        read = assign(wanted = "\n".join(["%s=%s" % pair for pair in parameters.items()])) + LIST_OTHER_VALUES,
        help = "remove these lines",
    ) if parameters and config.suil.family == "debian" else None
