load("@stock//packages/code/script.star", "assign")

# Prints the entries in the files `$@` for the addresses in `uris`: all, or those of `suites` with another key.
LIST_ENTRIES = r"""
awk -v name="$name" -v uris="$uris" -v suites="$suites" '
    function shares(some, others, words, at) {
        some = " " some " "; others = others " "
        gsub(/\/*[ \t\r]+/, " ", some); gsub(/\/*[ \t\r]+/, " ", others)
        for (at = split(others, words, " "); at > 0; at--) if (index(some, " " words[at] " ")) return 1
    }
    function end_entry() {
        if (!is_off && shares(uri, uris)) {
            if (suites == "") print "`" name "` is also in " place
            else if (shares(suite, suites) && key != "" && key != "/etc/apt/keyrings/" name ".asc") print "`" name "` has another key in " place
        }
        uri = suite = key = is_off = ""
    }
    FNR == 1 || /^[ \t\r]*$/ { end_entry() }
    /^[ \t]*deb(-src)?[ \t]/ {
        if (match($0, /signed-by=[^] \t]+/)) key = substr($0, RSTART + 10, RLENGTH - 10)
        sub(/\[[^]]*\]/, "")
        uri = $2; suite = $3; place = FILENAME ":" FNR
        end_entry()
    }
    { field = tolower($1); value = substr($0, length($1) + 2) }
    field == "uris:" { uri = value; place = FILENAME ":" FNR }
    field == "suites:" { suite = value }
    field == "signed-by:" { key = $2 == "" ? "its text" : $2 }
    field == "enabled:" { is_off = $2 == "no" }
    END { end_entry() }' /dev/null "$@"
"""

OTHER_FILES = """set --
for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
    [ ! -f "$file" ] || [ "$file" = "/etc/apt/sources.list.d/$name.sources" ] || set -- "$@" "$file"
done"""

OLD_FILE = """set -- "/etc/apt/sources.list.d/$name.list"
[ -f "$1" ] || exit 0"""

# apt reads no sources at all while two entries of one repository have different keys.
def other_keys(name, uris, suites):
    return in_force(
        "key of the repository " + name,
        read = assign(name = name, uris = " ".join(uris), suites = " ".join(suites)) + OTHER_FILES + LIST_ENTRIES,
        blocks = ["repository " + name],
        help = "remove that entry, or the repository from the data",
    )

# suil removes only its own file. Other repositories may have the same address, so only the file of this name counts.
def other_entries(name, uris):
    return in_force(
        "removal of the repository " + name,
        read = assign(name = name, uris = " ".join(uris), suites = "") + OLD_FILE + LIST_ENTRIES,
        help = "remove that entry",
    )
