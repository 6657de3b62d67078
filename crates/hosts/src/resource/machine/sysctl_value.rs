//! Reads and compares keys and values of sysctl, as written by users, files and the kernel.

/// At boot, this file is read after all files of the `sysctl.d` folders.
pub const SYSCTL_CONF: &str = "/etc/sysctl.conf";

/// Parts of `/proc/sys` in which each folder is a network interface. Its name may contain dots.
const INTERFACES: &[&str] =
    &["net.ipv4.conf.", "net.ipv6.conf.", "net.ipv4.neigh.", "net.ipv6.neigh.", "net.mpls.conf."];

/// Returns the dotted form of a declared key. A dot within the name of an interface becomes a slash, as sysctl writes it:
/// `net.ipv4.conf.bond0/101.rp_filter`.
pub fn read_key(key: &str) -> String {
    let key = to_dotted_key(key);
    match split_interface(&key) {
        Some((root, interface, last)) => format!("{root}{}.{last}", interface.replace('.', "/")),
        None => key,
    }
}

/// The network interface that a key is about, such as `eth0`.
pub fn find_interface(key: &str) -> Option<String> {
    let (_, interface, _) = split_interface(key)?;
    (!["all", "default"].contains(&interface)).then(|| interface.replace('/', "."))
}

/// Splits `net.ipv4.conf.eth0.rp_filter` into `net.ipv4.conf.`, `eth0` and `rp_filter`.
fn split_interface(key: &str) -> Option<(&'static str, &str, &str)> {
    INTERFACES.iter().find_map(|root| {
        let (interface, last) = key.strip_prefix(root)?.rsplit_once('.')?;
        Some((*root, interface, last))
    })
}

/// Turns `net/ipv4/ip_forward` into `net.ipv4.ip_forward`. As in the files of sysctl, the first separator decides: if it is a
/// slash, slashes separate the parts and dots are literal.
fn to_dotted_key(key: &str) -> String {
    let first_separator = key.chars().find(|c| matches!(c, '.' | '/'));
    if first_separator == Some('/') { swap_separators(key) } else { key.to_owned() }
}

/// Turns each dot into a slash, and each slash into a dot.
pub fn swap_separators(key: &str) -> String {
    key.split('.').map(|part| part.replace('/', ".")).collect::<Vec<_>>().join("/")
}

/// One space between the numbers of a value, since the kernel prints tabs.
pub fn normalize_value(value: &str) -> String {
    value.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// True if two values are the same for the kernel: `0x258` is 600, `010` is 8, and `8081,8080` is `8080-8081`.
pub fn is_same_value(one: &str, other: &str) -> bool {
    let (one, other) = (normalize_value(one), normalize_value(other));
    if let (Some(one), Some(other)) = (parse_numbers(&one), parse_numbers(&other)) {
        return one == other;
    }

    // Single numbers were compared above. As ranges, `09` and `9` would count as equal, although `09` is invalid octal.
    let has_list = one.contains([',', '-']) || other.contains([',', '-']);
    match (parse_ranges(&one), parse_ranges(&other)) {
        (Some(one), Some(other)) if has_list => one == other,
        _ => one == other,
    }
}

/// True if writing `wanted` would not change the `running` value. If fewer numbers are written, the kernel keeps the others.
pub fn has_value(running: &str, wanted: &str) -> bool {
    match (parse_numbers(&normalize_value(running)), parse_numbers(&normalize_value(wanted))) {
        (Some(running), Some(wanted)) => running.starts_with(&wanted),
        _ => is_same_value(running, wanted),
    }
}

/// True if the kernel has a number, and the desired value is a word for on or off, which the kernel refuses.
pub fn is_word_for_number(found: &str, wanted: &str) -> bool {
    let words = ["yes", "no", "true", "false", "on", "off"];
    parse_number(found.trim()).is_some() && words.contains(&wanted.to_ascii_lowercase().as_str())
}

fn parse_numbers(value: &str) -> Option<Vec<i128>> {
    value.split(' ').map(parse_number).collect()
}

/// Parses a number in C notation, such as `-1`, `0x10` or `010`.
fn parse_number(text: &str) -> Option<i128> {
    let (sign, digits) = text.strip_prefix('-').map_or((1, text), |digits| (-1, digits));
    if !digits.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let number = match digits.strip_prefix("0x").or_else(|| digits.strip_prefix("0X")) {
        Some(digits) => i128::from_str_radix(digits, 16),
        None if digits.len() > 1 && digits.starts_with('0') => i128::from_str_radix(digits, 8),
        None => digits.parse(),
    };
    number.ok().map(|number| sign * number)
}

/// Parses `1,3-5` as sorted ranges. Neighbours are joined.
fn parse_ranges(text: &str) -> Option<Vec<(u64, u64)>> {
    let range = |part: &str| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let (first, last): (u64, u64) = (first.parse().ok()?, last.parse().ok()?);
        (first <= last).then_some((first, last))
    };
    let mut ranges = text.split(',').map(range).collect::<Option<Vec<(u64, u64)>>>()?;
    ranges.sort_unstable();
    let mut joined: Vec<(u64, u64)> = Vec::new();
    for (first, last) in ranges {
        match joined.last_mut() {
            Some((_, end)) if first <= end.saturating_add(1) => *end = last.max(*end),
            _ => joined.push((first, last)),
        }
    }
    Some(joined)
}

/// The value in the last line for `key` in the text of a sysctl file. A `-` before a key only tells sysctl to ignore
/// errors.
pub fn find_saved_value(lines: &str, key: &str) -> Option<String> {
    let lines = lines.lines().rev().map(str::trim).filter(|line| !line.starts_with(['#', ';']));
    lines.filter_map(|line| line.split_once('=')).find_map(|(name, value)| {
        (to_dotted_key(name.trim().trim_start_matches('-').trim()) == key).then(|| normalize_value(value))
    })
}

/// A line of a file that is read at boot.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BootLine {
    pub path: String,
    pub number: u64,
    pub value: String,
}

/// At boot, the files of all folders are read in the order of their names, and then /etc/sysctl.conf.
/// Returns a key that sorts in this order.
fn to_boot_order(path: &str) -> (bool, Option<&str>) {
    (path == SYSCTL_CONF, path.rsplit('/').next())
}

pub fn is_read_after(path: &str, other: &str) -> bool {
    to_boot_order(path) > to_boot_order(other)
}

/// Returns the line that decides the value of `key` at boot, if it is in a file that is read after `file`. `lines` has the lines
/// of all files as `PATH:NUMBER:TEXT`.
pub fn find_later_line(lines: &str, key: &str, file: &str) -> Option<BootLine> {
    let lines_of_key = lines.lines().filter_map(|line| {
        let (path, rest) = line.split_once(':')?;
        let (number, text) = rest.split_once(':')?;
        Some(BootLine { path: path.to_owned(), number: number.parse().ok()?, value: find_saved_value(text, key)? })
    });
    let last = lines_of_key.max_by(|a, b| (to_boot_order(&a.path), a.number).cmp(&(to_boot_order(&b.path), b.number)));
    last.filter(|line| is_read_after(&line.path, file))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_with_slashes_and_dots_are_one_key() {
        assert_eq!(to_dotted_key("net/ipv4/ip_forward"), "net.ipv4.ip_forward");
        assert_eq!(to_dotted_key("net/ipv4/conf/eth0.1/rp_filter"), "net.ipv4.conf.eth0/1.rp_filter");
        assert_eq!(swap_separators(&to_dotted_key("net.ipv4.conf.eth0/1.rp_filter")), "net/ipv4/conf/eth0.1/rp_filter");
    }

    #[test]
    fn the_dots_of_an_interface_are_its_own() {
        for key in ["net.ipv4.conf.bond0.101.rp_filter", "net/ipv4/conf/bond0.101/rp_filter"] {
            assert_eq!(read_key(key), "net.ipv4.conf.bond0/101.rp_filter");
        }
        assert_eq!(read_key("net.ipv4.conf.bond0/101.rp_filter"), "net.ipv4.conf.bond0/101.rp_filter");
        assert_eq!(read_key("net.ipv6.neigh.a.1.2.gc_stale_time"), "net.ipv6.neigh.a/1/2.gc_stale_time");
        assert_eq!(read_key("net.ipv4.conf.all.rp_filter"), "net.ipv4.conf.all.rp_filter");
        assert_eq!(read_key("net.ipv4.tcp_rmem"), "net.ipv4.tcp_rmem");
        assert_eq!(find_interface("net.ipv4.conf.bond0/101.rp_filter").as_deref(), Some("bond0.101"));
        assert_eq!(find_interface("net.ipv4.conf.all.rp_filter"), None);
    }

    #[test]
    fn values_are_compared_by_what_they_mean_to_the_kernel() {
        for (written, found, same) in [
            ("0x258", "600", true),
            ("010", "8", true),
            ("10", "8", false),
            ("-1", "-1", true),
            ("4096 0x20000 6291456", "4096\t131072\t6291456", true),
            ("4", "4 4 1 7", true),
            ("4 4", "4", false),
            ("8081,8080,9000-9001", "8080-8081,9000-9001", true),
            ("8080", "8080-8081", false),
            ("core.%p", "core.%p", true),
            ("cubic", "reno", false),
            ("09", "9", false),
            ("010", "10", false),
            ("", "0", false),
        ] {
            assert_eq!(has_value(found, written), same, "{written}, {found}");
        }
        assert!(!is_same_value("4", "4 4 1 7"), "a file with more numbers sets more");
        assert!(is_word_for_number("0", "Yes") && !is_word_for_number("name", "yes") && !is_word_for_number("0", "1"));
    }

    #[test]
    fn the_last_line_of_a_key_counts_and_comments_do_not() {
        let lines = "#vm.x=1\nvm.x = 2\n-vm/x=3\t4 \n;vm.x=5\nvm.xx=6\n";
        assert_eq!(find_saved_value(lines, "vm.x").as_deref(), Some("3 4"));
        assert_eq!(find_saved_value(lines, "vm.y"), None);
    }

    #[test]
    fn the_file_that_a_boot_reads_last_decides() {
        let lines = "/etc/sysctl.d/10-a.conf:1:vm.x=1\n/usr/lib/sysctl.d/99-b.conf:12:vm.x = 2\n\
                     /usr/lib/sysctl.d/99-b.conf:9:vm.x = 3\n/etc/sysctl.d/95-c.conf:1:vm.x=4\n/etc/sysctl.d/99-d.conf:1:vm.xx=5\n";
        let later = find_later_line(lines, "vm.x", "/etc/sysctl.d/90-suil.conf").expect("a line");
        assert_eq!((later.path.as_str(), later.number, later.value.as_str()), ("/usr/lib/sysctl.d/99-b.conf", 12, "2"));
        assert_eq!(find_later_line(lines, "vm.x", "/etc/sysctl.d/99-z.conf"), None);
        let last = format!("{lines}/etc/sysctl.conf:3:vm.x=6\n");
        assert_eq!(find_later_line(&last, "vm.x", "/etc/sysctl.d/99-z.conf").expect("a line").value, "6");
    }
}
