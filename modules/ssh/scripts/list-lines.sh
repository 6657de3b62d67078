# shellcheck shell=sh disable=SC2154
# list_lines FILE…: the lines that suil did not write in these files of sshd and their includes. `own` is the file of
# suil, and `marker` names its block. Tabs separate the FILE, the file of the line, its number, the condition of its
# `Match` block or `-`, the name in lower case, and the value.
list_lines() {
    # The shell expands the usual pattern, so that awk starts no shell for it.
    drop_ins=''
    for drop_in in /etc/ssh/sshd_config.d/*.conf; do
        [ ! -f "$drop_in" ] || drop_ins="$drop_ins$drop_in
"
    done

    drop_ins=$drop_ins awk -v own="$own" -v marker="$marker" -v OFS='\t' '
        function include(patterns, condition, depth, words, count, at, command, paths, found, path) {
            count = split(patterns, words, " ")
            for (at = 1; at <= count; at++) {
                gsub(/[^]A-Za-z0-9_.\/*?!^[-]/, "\\\\&", words[at])
                command = command " " (words[at] ~ /^\// ? "" : "/etc/ssh/") words[at]
            }
            command = "for path in" command "; do [ ! -f \"$path\" ] || printf \"%s\\n\" \"$path\"; done"
            if (patterns == "/etc/ssh/sshd_config.d/*.conf") found = split(ENVIRON["drop_ins"], paths, "\n") - 1
            else while ((command | getline path) > 0) paths[++found] = path
            close(command)
            for (at = 1; at <= found; at++) walk(paths[at], condition, depth + 1)
        }
        function walk(file, condition, depth, lines, count, at, is_own, name, value) {
            # sshd itself reads up to 16 levels.
            if (file == own || depth > 16) return
            while ((getline value < file) > 0) lines[++count] = value
            close(file)
            for (at = 1; at <= count; at++) {
                value = lines[at]
                gsub(/["\r]/, "", value)
                if (value == "# BEGIN " marker || value == "# END " marker) is_own = value ~ /^# BEGIN/
                gsub(/[ \t]+/, " ", value)
                gsub(/^ |(^| )#.*| $/, "", value)
                if (is_own || value == "" || value ~ /^#/) continue
                name = value
                sub(/[ =].*/, "", name)
                value = substr(value, length(name) + 1)
                sub(/^[ =]+/, "", value)
                name = tolower(name)
                if (name == "match") condition = tolower(value) == "all" ? "all" : value
                else print ARGV[top], file, at, condition, name, value
                if (name == "include") include(value, condition, depth)
            }
        }
        BEGIN { for (top = 1; top < ARGC; top++) walk(ARGV[top], "-", 0) }' "$@"
}
