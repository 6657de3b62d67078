# shellcheck shell=sh disable=SC2154
# Prints the file that answers for each name in `values`. Of two sites with one name, nginx takes the first. On an address
# that a site names in `listen`, it knows no site that only names the port. `addresses` has the main ones of the node.
set --
for file in "$folder"/*.conf /etc/nginx/sites-enabled/*; do
    case $values in *"	$file	"*) ;; *) [ ! -f "$file" ] || set -- "$@" "$file" ;; esac
done
# Debian's default site has neither a name nor an address.
if [ $# = 0 ] || ! grep -qE '^[^#]*(server_name([[:blank:]]*$|[[:blank:]]+([^_[:blank:]]|_[^;]))|listen[[:blank:]]+[^;]*([.]|[^:]])|include)' "$@"; then
    printf '%s\n' "$values"
    exit
fi
whole=$(nginx -T 2>&1) || { printf '%s\n' "$whole" | tail -n 3 >&2 && exit 1; }
printf '%s\n' "$whole" '# end' "$values" | awk -v OFS='\t' -v main=" $addresses " '
    function add_listen(word, port, address) {
        port = word ~ /^[0-9]+$/ ? word : match(word, /:[0-9]+$/) ? substr(word, RSTART + 1) : 80
        address = word
        sub(/^[0-9]+$|:[0-9]+$/, "", address)
        gsub(/[][]/, "", address)
        if (address ~ /^(\*|0\.0\.0\.0|::)?$/) ports[file, port] = 1
        else if (address !~ /^(127\.|::1$|localhost$|unix:)/) {
            listens[++count] = word; at_port[count] = port; at_address[count] = address; in_file[count] = file; in_server[count] = server
            has_address[file] = own[file, address, port] = 1
        }
    }
    # A site of the data that names an address itself is not meant for the main one.
    function find_hiding(name, path, at) {
        for (at = 1; at <= count; at++) {
            if (!((path, at_port[at]) in ports) || (path, at_address[at], at_port[at]) in own) continue
            if ((in_server[at], name) in names || (index(main, " " at_address[at] " ") && !(path in has_address))) return at
        }
    }
    $0 == "# end" { is_asked = 1; next }
    is_asked && (at = find_hiding($1, $2)) { print $1, in_file[at], "`listen " listens[at] "` in that file"; next }
    is_asked { print $1, ($1 in twice) && ($1 in first) ? first[$1] : $2, "the same name in that file"; next }
    /\[warn\].*conflicting server name "/ { split($0, parts, "\""); twice[parts[2]] = 1 }
    /^# configuration file .*:$/ { file = substr($0, 22, length($0) - 22) }
    {
        sub(/#.*/, "")
        gsub(/[;{}]/, " ; ")
        gsub(/["\047]/, "")
        for (at = 1; at <= NF; at++) {
            word = tolower($at)
            if (word == ";") directive = ""
            else if (directive == "") server += (directive = word) == "server"
            else if (directive == "listen") { add_listen(word); directive = "options" }
            else if (directive == "server_name") { names[server, word] = 1; if (!(word in first)) first[word] = file }
        }
    }'
