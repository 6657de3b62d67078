# shellcheck shell=sh disable=SC2154
# Reads the configuration of nginx from its files, so it also works with files that nginx would refuse.

# list_directives FILE…: prints each directive of these files and of the files that they include. Tabs separate its
# file, its line, the number of its server, the blocks around it (`http > server > `), and its words without quotes.
list_directives() {
    expand_usual_includes
    expanded=$expanded LC_ALL=C awk -v OFS='\t' '
        function include(pattern, blocks, depth, command, paths, count, path, at) {
            if (pattern !~ /^\//) pattern = "/etc/nginx/" pattern
            if (pattern !~ /[*?[]/) return walk(pattern, blocks, depth)
            if (at = index(ENVIRON["expanded"], "=" pattern "\n")) {
                split(substr(ENVIRON["expanded"], at), paths, "\n")
                for (at = 2; paths[at] !~ /^=\//; at++) walk(paths[at], blocks, depth)
                return
            }
            gsub(/[^]A-Za-z0-9_.\/*?!^[-]/, "\\\\&", pattern)
            command = "for path in " pattern "; do [ ! -f \"$path\" ] || printf \"%s\\n\" \"$path\"; done"
            while ((command | getline path) > 0) paths[++count] = path
            close(command)
            for (at = 1; at <= count; at++) walk(paths[at], blocks, depth)
        }
        function walk(file, blocks, depth, lines, count, at, text, token, words, first, outer, level) {
            while (depth < 9 && file !~ /mime\.types$/ && (getline text <file) > 0) lines[++count] = text
            close(file)
            for (at = 1; at <= count; at++) for (text = lines[at]; match(text, tokens); ) {
                token = substr(text, RSTART, RLENGTH)
                text = substr(text, RSTART + RLENGTH)
                if (token ~ /^#/) continue
                if (words == "") first = at
                if (token !~ /^[;{}]$/) {
                    gsub(/^["\047]|["\047]$|\t/, "", token)
                    words = words (words == "" ? "" : " ") token
                    continue
                }
                server += blocks words == "http > server"
                if (words != "") print file, first, blocks ~ /^http > server > / ? server : 0, blocks, words
                if (token == "{") { outer[++level] = blocks; blocks = blocks words " > " }
                else if (token == "}" && level) blocks = outer[level--]
                else if (words ~ /^include /) include(substr(words, 9), blocks, depth + 1)
                words = ""
            }
        }
        BEGIN {
            tokens = "#.*|\"([^\"\\\\]|\\\\.)*\"|\047[^\047]*\047|[;{}]|([$][{][^}]*[}]|[^ \t\r;{}])+"
            for (top = 1; top < ARGC; top++) include(ARGV[top], "", 0)
        }' "$@"
}

# Sets `expanded` to a line `=PATTERN` and the files of each usual pattern. For other patterns, awk starts a shell.
expand_usual_includes() {
    expanded='' line_end='
'
    for usual_pattern in 'modules-enabled/*.conf' 'conf.d/*.conf' 'sites-enabled/*'; do
        expanded="$expanded=/etc/nginx/$usual_pattern$line_end"
        for usual_file in /etc/nginx/$usual_pattern; do
            [ ! -f "$usual_file" ] || expanded=$expanded$usual_file$line_end
        done
    done

    # The kernel limits the size of a variable in the environment.
    if [ "${#expanded}" -lt 60000 ]; then expanded="$expanded=/"; else expanded=''; fi
}

# list_sites: prints a line for each name and `listen` of each server, in the order of nginx. Tabs separate the name,
# the port, the address or `*`, the words of `listen` after the first, its file, its line, the server, and that first
# word.
list_sites() {
    list_directives nginx.conf | find_sites
}

# find_sites: the same, from the output of list_directives.
find_sites() {
    awk -F '\t' -v OFS='\t' '
        function print_sites(server, listen, words, port, address, options, list, at, count) {
            split(listen, words, " ")
            if (words[2] ~ /^unix:/) return
            port = match(words[2], /(^|:)[0-9]+$/) ? substr(words[2], RSTART + (RSTART > 1)) : 80
            address = words[2]
            sub(/(^|:)[0-9]+$/, "", address)
            if (address ~ /^(0\.0\.0\.0|\[::\])?$/) address = "*"
            options = substr(listen, length(words[1] words[2]) + 2) " "
            count = split(server in names ? names[server] : "_", list, " ")
            for (at = 1; at <= count; at++)
                print list[at], port, address, options, files[server], words[1], server, words[2]
        }
        $4 $5 == "http > server" { files[++servers] = $1; lines[servers] = $2 }
        $4 != "http > server > " { next }
        $5 ~ /^server_name +[^ ]/ { names[$3] = names[$3] tolower(substr($5, 12)) }
        $5 ~ /^listen / { listens[$3, ++total[$3]] = $2 substr($5, 7) }
        END {
            for (server = 1; server <= servers; server++) {
                if (!total[server]) print_sites(server, lines[server] " 80")
                for (at = 1; at <= total[server]; at++) print_sites(server, listens[server, at])
            }
        }'
}

# has_other_sites: a quick test for names or addresses in files besides `own`. Debian's default site has neither.
has_other_sites() {
    set --
    for file in "$folder"/*.conf /etc/nginx/sites-enabled/*; do
        case " $own " in *" $file "*) ;; *) [ ! -f "$file" ] || set -- "$@" "$file" ;; esac
    done
    has_name='server_name([[:blank:]]*$|[[:blank:]]+([^_[:blank:]]|_[^;]))'
    [ $# != 0 ] && grep -qE "^[^#]*($has_name|listen[[:blank:]]+[^;]*([.]|[^:]])|include)" "$@"
}
