# shellcheck shell=sh disable=SC2154,SC2016
# (common/base.sh sets entry_at and lib_newline. The texts in single quotes are programs.)
# Reads and sets the extended attributes of files and folders. ACLs, capabilities and SELinux labels are such attributes.
#
# A LIST has words `NAME=0xHEX`, sorted by name, or is `-`. Many servers lack getfattr, but Debian always has Perl, and Red Hat has Python.

# attributes_list PATH…: prints `attributes LIST PATH` for each, with tabs, or nothing if the node has no tool. Only a single path may
# contain a backslash or a line break.
attributes_list() {
    attributes_dump=$(attributes_call dump "$@" 2>/dev/null) || return 0
    if [ -z "$attributes_dump" ]; then
        printf 'attributes\t-\t%s\n' "$@"
        return
    fi

    { printf '%s\n' "$attributes_dump" && printf '%%%s\n' "$@"; } | awk -v is_single="$(($# == 1))" '
        /^# file: / { path = is_single ? "" : substr($0, 9); gsub(/\\015/, "\r", path); lists[path] = ""; next }
        /^%/ {
            list = lists[is_single ? "" : substr($0, 2)]
            print "attributes\t" (list == "" ? "-" : substr(list, 2)) "\t" substr($0, 2)
            if (is_single) exit
        }
        /^(user\.|trusted\.|system\.posix_acl_|security\.(capability|selinux)=)/ && !/^(user|trusted)\.overlay\./ {
            if (!/=0x/) sub(/(="")?$/, "=0x")
            if (/^[!-~]*$/ && !/\\|=.*=/) lists[path] = lists[path] " " $0
        }'
}

# attributes_read PATH: sets attributes_found to its list. Fails if the node has no tool.
attributes_read() {
    attributes_found=$(attributes_list "$1")
    attributes_found=${attributes_found#*"$fact_tab"}
    attributes_found=${attributes_found%%"$fact_tab"*}
    [ -n "$attributes_found" ]
}

# attributes_restore PATH LIST: gives the file or folder exactly these attributes.
attributes_restore() (
    if [ -L "$1" ] || [ ! -e "$1" ]; then exit 0; fi
    if attributes_read "$1" && [ "$attributes_found" = "$2" ]; then exit 0; fi

    if [ -d "$1" ]; then go_to "$1" && entry_at=.; else go_beside "$1" && open_entry; fi || exit 1
    attributes_read "$entry_at" || [ "$2" = - ] || fail "the attributes of $1 cannot be read"

    set -f
    for attributes_word in $attributes_found; do
        # Every file has a label while SELinux is on.
        case " -= security.selinux= $2" in *" ${attributes_word%%=*}="*) continue ;; esac
        attributes_call remove "$entry_at" "${attributes_word%%=*}" || exit 1
    done

    for attributes_word in $2; do
        case " - $attributes_found " in *" $attributes_word "*) continue ;; esac
        attributes_call set "$entry_at" "${attributes_word%%=*}" "${attributes_word#*=0x}" || exit 1
    done
)

# attributes_call dump PATH… | set PATH NAME HEX | remove PATH NAME: `dump` prints as getfattr does.
attributes_call() {
    if need getfattr && need setfattr; then
        case $1 in
        dump) shift && { getfattr -d -m - -e hex --absolute-names -- "$@" || :; } ;;
        set) setfattr -n "$3" ${4:+-v "0x$4"} -- "$2" ;;
        remove) setfattr -x "$3" -- "$2" ;;
        esac
    else
        attributes_call_perl "$@" || attributes_call_python "$@"
    fi
}

attributes_call_perl() {
    need perl && perl -MConfig -e '
        my %numbers = (x86_64 => 188, aarch64 => 5, riscv64 => 5, i686 => 226, arm => 226);
        my $set = $numbers{(split /-/, $Config{archname})[0]} or exit 1;
        my ($get, $list, $remove) = ($set + 3, $set + 6, $set + 9);
        my ($verb, @words) = @ARGV;
        if ($verb ne "dump") {
            my $value = pack "H*", $words[2];
            syscall($verb eq "set" ? $set : $remove, $words[0], $words[1], $value, length $value, 0) == 0 or die "$words[1]: $!\n";
            exit;
        }
        my $buffer = "\0" x 65536;
        for my $path (@words) {
            my $size = syscall($list, $path, $buffer, 65536);
            next if $size <= 0;
            print "# file: $path\n";
            for my $name (sort split /\0/, substr($buffer, 0, $size)) {
                $size = syscall($get, $path, $name, $buffer, 65536);
                print "$name=0x", unpack("H*", substr($buffer, 0, $size)), "\n" if $size >= 0 && $name !~ /\s/;
            }
        }' -- "$@"
}

attributes_call_python() {
    attributes_python=$(command -v python3 || command -v /usr/libexec/platform-python) && "$attributes_python" -I -S -c '
import os, sys; verb, words = sys.argv[1], sys.argv[2:]
if verb == "set": os.setxattr(words[0], words[1], bytes.fromhex(words[2]))
if verb == "remove": os.removexattr(words[0], words[1])
names = lambda path: sorted(name for name in os.listxattr(path) if name.isprintable())
lines = lambda path: ["# file: " + path] + [name + "=0x" + os.getxattr(path, name).hex() for name in names(path)]
paths = [path for path in words if verb == "dump" and os.path.exists(path)]
sys.stdout.buffer.write(os.fsencode("".join(line + "\n" for path in paths for line in lines(path))))' "$@"
}

# journal_add_attributes: puts a record `attributes` before each record of journal_lines that has no copy to keep them.
journal_add_attributes() {
    journal_lines=$(
        IFS=$lib_newline
        set -f
        attributes_paths=$(printf %s "$journal_lines" | awk -F '\t' '$2 == "path" && ($4 == "folder" || $4 == "access") { print $3 }')
        {
            attributes_plain=''
            for attributes_path in $attributes_paths; do
                case $attributes_path in
                *\\*) journal_describe_odd_attributes "$attributes_path" ;;
                *) attributes_plain=$attributes_plain$attributes_path$lib_newline ;;
                esac
            done
            # shellcheck disable=SC2086 # one path on each line
            [ -z "$attributes_plain" ] || attributes_list $attributes_plain
            printf %s "$journal_lines"
        } | awk -F '\t' -v OFS='\t' '
            $1 == "attributes" { lists[$3] = $2; next }
            $2 == "path" && $3 in lists { print $1, "attributes", $3, lists[$3] }
            { print }'
    )${journal_lines:+$lib_newline}
}

# journal_describe_odd_attributes ESCAPED: as attributes_list, for a name with a tab, a line break or a backslash.
journal_describe_odd_attributes() {
    journal_unescape "$1"
    [ -L "$journal_text" ] || ! attributes_read "$journal_text" || printf 'attributes\t%s\t%s\n' "$attributes_found" "$1"
}
