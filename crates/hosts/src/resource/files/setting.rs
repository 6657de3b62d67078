//! `setting`: one setting in a configuration file that others edit as well.

use super::edit_attributes::{CommentSign, EditOptions};
use super::file_edit::{ContentRewrite, build_edit, declare_edit_kind};
use super::line_search::{LineRange, find_line_at, find_line_end, find_lines_matching, find_lines_with, replace_lines};
use super::setting_separator::{AUTOMATIC, find_separator, is_read_by_shell};
use crate::resource::shared::*;
use regex::bytes::Regex;
use std::sync::OnceLock;
use suil_base::core::shell;

pub const KIND: ResourceKind = declare_edit_kind(
    "setting",
    "Sets one key in a configuration file, such as an INI file.",
    SettingAttributes::TABLE,
    build,
);

#[derive(Attributes)]
struct SettingAttributes {
    /// The name of the setting.
    #[attribute(in_id, required_when = "without a label", read = GivenAttribute::line)]
    key: Option<String>,
    /// The value, exactly as it should be in the file.
    #[attribute(required, read = read_value)]
    value: Option<String>,
    /// The name of its `[section]`, or a block such as `Match User git`.
    #[attribute(if_omitted = "before the first section", read = GivenAttribute::line)]
    section: Option<String>,
    /// The text between key and value; `auto` follows the other lines of the file.
    #[attribute(default = AUTOMATIC, read = GivenAttribute::line)]
    separator: Option<String>,
    #[attribute(flatten)]
    comment: CommentSign,
    /// `absent` removes the setting.
    ensure: Ensure,
    #[attribute(flatten)]
    options: EditOptions,
}

/// The last line that sets the key is changed. Without such a line, a commented default is replaced, or else the setting
/// is added at the end of its section. `with_setting` in `files/edit.sh` has the same rules.
#[derive(Clone, Debug)]
struct SettingEdit {
    key: String,
    value: String,
    section: Option<String>,
    separator: String,
    /// True for `separator: auto` if the path does not decide it. The file's own separator then replaces `separator`.
    follows_file: bool,
    comment: String,
    form: SettingForm,
    ensure: Ensure,
    /// Finds the key in upper and lower case. It is only built for a file of the form `Blocks`.
    key_pattern: Arc<OnceLock<Option<Regex>>>,
}

/// The form of the sections in the file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Choice)]
enum SettingForm {
    /// Sections begin with `[name]`, as in an INI file.
    Sections,
    /// `Match …` or `Host …`, as in the files of SSH. The separator is blank, and each key occurs once, since sshd uses
    /// the first value and others the last.
    Blocks,
    /// `[name]` has no meaning for a setting, as in the files of PHP.
    Flat,
    /// Variables of a shell, which allow no blank before `=`.
    Shell,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let attributes = SettingAttributes::read(from)?;
    let path = from.absolute_path("path", from.name)?;
    let (section, key) = attributes.find_section_and_key(from)?;

    let (separator, follows_file) = choose_separator(attributes.separator.as_deref(), &path, section);
    let comment = attributes.comment.as_str().trim();
    if separator.is_empty() || comment.is_empty() {
        let which = if separator.is_empty() { "separator" } else { "comment" };
        return Err(from.attribute_problem(which, "is empty").expected("expected a text such as `=` or `#`"));
    }
    // Only the files of SSH and similar ones have a blank separator.
    let form = match separator.trim() {
        "" => SettingForm::Blocks,
        _ if separator == "=" && is_read_by_shell(&path) => SettingForm::Shell,
        _ if path.starts_with("/etc/php") || path.ends_with("/php.ini") => SettingForm::Flat,
        _ => SettingForm::Sections,
    };

    let section_label = section.map(|section| format!("[{section}] ")).unwrap_or_default();
    let common = from.common(format!("{path}: {section_label}{key}"))?;
    let setting = SettingEdit {
        key: key.to_owned(),
        value: attributes.check_value(from)?,
        section: section.map(str::to_owned),
        separator,
        follows_file,
        comment: comment.to_owned(),
        form,
        ensure: attributes.ensure,
        key_pattern: Arc::default(),
    };
    setting.check_recognised_again(from)?;
    build_edit(common, path, attributes.options, setting)
}

fn read_value(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    if let PlainValue::Int(number) = given.value { Ok(number.to_string()) } else { given.text() }
}

impl SettingAttributes {
    fn find_section_and_key(&self, from: &ResourceAttributes<'_>) -> Result<(Option<&str>, &str), Problem> {
        let [section, key] = [&self.section, &self.key].map(|text| text.as_deref().map(str::trim).and_then(non_empty));
        let key = key
            .ok_or_else(|| from.attribute_problem("key", "is missing").expected("expected the name of the setting"))?;

        // A `key` that comes from the id of the resource has the form `[section] key`.
        Ok(match key.strip_prefix('[').and_then(|rest| rest.split_once("] ")) {
            Some((section_of_id, key)) if section.is_none() => (Some(section_of_id), key),
            _ => (section, key),
        })
    }

    /// Returns the value, which may be empty for an absent setting.
    fn check_value(&self, from: &ResourceAttributes<'_>) -> Result<String, Problem> {
        if self.value.is_none() && self.ensure.is_present() {
            return Err(from.attribute_problem("value", "is missing").expected("expected the value of the setting"));
        }

        let value = self.value.as_deref().unwrap_or_default();
        let line = from.check_line("value", value)?;
        // The programs that read such a file drop these spaces, and so would the next comparison.
        if value.trim_matches([' ', '\t']) != value && self.ensure.is_present() {
            return Err(from
                .attribute_problem("value", "begins or ends with a space")
                .help("remove the space, or add the quotes that the file needs to keep it"));
        }
        Ok(line.trim().to_owned())
    }
}

/// Returns the separator, and whether it is only a fallback for a file whose own lines show no other separator.
fn choose_separator(given: Option<&str>, path: &str, section: Option<&str>) -> (String, bool) {
    let is_in_block = section.is_some_and(|name| name.starts_with("Match ") || name.starts_with("Host "));
    let (fixed, only_fallback) = (false, true);
    let (separator, follows_file) = match given {
        Some(AUTOMATIC) if is_read_by_shell(path) => ("=", fixed),
        Some(AUTOMATIC) if is_in_block || path.starts_with("/etc/ssh/") => (" ", fixed),
        Some(AUTOMATIC) => (" = ", only_fallback),
        given => (given.unwrap_or(" = "), fixed),
    };
    (separator.to_owned(), follows_file)
}

fn is_blank(byte: &u8) -> bool {
    matches!(byte, b' ' | b'\t')
}

impl SettingEdit {
    /// Refuses a setting whose line or header the next comparison would not recognise.
    fn check_recognised_again(&self, from: &ResourceAttributes<'_>) -> Result<(), Problem> {
        let line = self.build_line();
        let has_value = self.find_value(line.as_bytes()) == Some(self.value.as_bytes());
        let looks_like_header = self.read_header(line.as_bytes()).is_some();
        if !has_value || looks_like_header || line.starts_with(&self.comment) {
            return Err(from
                .problem("its line would not be read as this setting")
                .expected("expected a `key` that begins neither a section nor a comment"));
        }

        if let Some(section) = &self.section
            && self.read_header(self.build_header(section).as_bytes()).is_none()
        {
            return Err(from
                .attribute_problem("section", &format!("is `{section}`"))
                .expected("expected a block such as `Match User git`, since the separator is blank"));
        }
        Ok(())
    }

    /// Returns the same setting with the separator that `content` uses.
    fn adapt_to(&self, content: &[u8]) -> SettingEdit {
        let separator = find_separator(content, &self.key, &self.comment, self.section.is_some());
        let form = if separator == " " { SettingForm::Blocks } else { self.form };
        SettingEdit { separator: separator.to_owned(), follows_file: false, form, ..self.clone() }
    }

    /// True if the line sets the key. A switch such as `skip-networking` has no separator, and can only be removed.
    fn is_active(&self, line: &[u8]) -> bool {
        self.find_value(line).is_some() || (!self.present() && line.trim_ascii() == self.key.as_bytes())
    }

    /// True if the line has the wanted value, with or without a comment after it.
    fn has_wanted_value(&self, line: &[u8]) -> bool {
        let comment = self.comment.as_bytes();
        let after_value = self.find_value(line).and_then(|value| value.strip_prefix(self.value.as_bytes()));
        let is_comment = |text: &[u8]| text.first().is_some_and(is_blank) && text.trim_ascii().starts_with(comment);
        // For a shell, `KEY = value` does not set the variable, so only the exact form counts.
        let is_valid = self.form != SettingForm::Shell || line.trim_ascii().starts_with(self.build_line().as_bytes());
        is_valid && after_value.is_some_and(|text| text.is_empty() || is_comment(text))
    }

    fn build_line(&self) -> String {
        let line = format!("{}{}{}", self.key, self.separator, self.value);
        if self.value.is_empty() { line.trim_end().to_owned() } else { line }
    }

    fn build_header(&self, section: &str) -> String {
        if self.form == SettingForm::Blocks { section.to_owned() } else { format!("[{section}]") }
    }

    /// The name of the section that begins on this line.
    fn read_header(&self, line: &[u8]) -> Option<Vec<u8>> {
        let line = line.trim_ascii();
        if self.form != SettingForm::Blocks {
            let name = line.strip_prefix(b"[")?.strip_suffix(b"]")?.trim_ascii();
            return (!name.is_empty()).then(|| name.to_vec());
        }
        let words: Vec<_> = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()).collect();
        let words = words.join(&b' ').to_ascii_lowercase();
        (words.starts_with(b"match ") || words.starts_with(b"host ")).then_some(words)
    }

    /// The value, if the line sets the key.
    fn find_value<'a>(&self, line: &'a [u8]) -> Option<&'a [u8]> {
        let (key, rest) = line.trim_ascii().split_at_checked(self.key.len())?;
        let wanted_key = self.key.as_bytes();
        if self.form == SettingForm::Blocks {
            let is_whole_word = rest.first().is_none_or(is_blank);
            return (is_whole_word && key.eq_ignore_ascii_case(wanted_key)).then(|| rest.trim_ascii());
        }
        let value = rest.trim_ascii_start().strip_prefix(self.separator.trim().as_bytes())?;
        (key == wanted_key).then(|| value.trim_ascii())
    }

    /// True for a line such as `#Port 22`. With a blank separator, `# Port 22 is open` is a sentence and not a setting.
    fn is_commented_default(&self, line: &[u8]) -> bool {
        let line = line.trim_ascii();
        let mut rest = line;
        while let Some(inner) = rest.strip_prefix(self.comment.as_bytes()) {
            rest = inner;
        }
        let is_sentence = self.form == SettingForm::Blocks && rest.first().is_some_and(is_blank);
        let is_commented = rest.len() < line.len();
        is_commented && !is_sentence && self.find_value(rest).is_some()
    }

    /// The lines that begin a section, each with its name. With `hint`, sections with other names may be left out.
    fn find_headers<'a>(
        &'a self,
        content: &'a [u8],
        hint: Option<&'a [u8]>,
    ) -> impl Iterator<Item = (LineRange, Vec<u8>)> {
        let candidates: Box<dyn Iterator<Item = LineRange>> = match self.form {
            SettingForm::Blocks => {
                Box::new(find_lines_matching(content, lazy_regex::bytes_regex!(r"(?i-u)(match|host)\s")))
            }
            _ => Box::new(find_lines_with(content, hint.unwrap_or(b"["))),
        };
        candidates.filter_map(move |line| Some((line.clone(), self.read_header(&content[line])?)))
    }

    /// The parts of the file that belong to the wanted section, including their headers.
    fn find_sections(&self, content: &[u8]) -> Vec<LineRange> {
        let find_end = |start: usize| match self.find_headers(&content[start..], None).next() {
            Some((header, _)) => start + header.start,
            None => content.len(),
        };

        let wanted = self.section.as_ref().and_then(|section| self.read_header(self.build_header(section).as_bytes()));
        let Some(wanted) = wanted else {
            let end = if self.form == SettingForm::Flat { content.len() } else { find_end(0) };
            return Vec::from_iter((end > 0).then_some(0..end));
        };

        let headers = self.find_headers(content, Some(&wanted)).filter(|(_, name)| *name == wanted);
        headers.map(|(header, _)| header.start..find_end(header.end)).collect()
    }

    /// The lines of these sections that contain the key, without headers.
    fn find_lines_with_key(&self, content: &[u8], sections: &[LineRange]) -> Vec<LineRange> {
        let build_pattern = || Regex::new(&format!("(?i){}", regex::escape(&self.key))).ok();

        let mut lines = Vec::new();
        for section in sections {
            let text = &content[section.clone()];
            let found: Vec<LineRange> = match self.form {
                SettingForm::Blocks => match self.key_pattern.get_or_init(build_pattern) {
                    Some(pattern) => find_lines_matching(text, pattern).collect(),
                    None => find_lines_with(text, b"").collect(),
                },
                _ => find_lines_with(text, self.key.as_bytes()).collect(),
            };
            lines.extend(found.into_iter().map(|line| section.start + line.start..section.start + line.end));
        }
        lines.retain(|line| self.read_header(&content[line.clone()]).is_none());
        lines
    }

    /// Returns the place of a new setting, and the lines that go before it.
    fn place_new_line(&self, content: &[u8], sections: &[LineRange]) -> (usize, Vec<u8>) {
        if let Some(section) = self.section.as_ref().filter(|_| sections.is_empty()) {
            // The section is missing. It is added at the end, after an empty line.
            let end = find_line_end(content);
            let last_line = &content[find_line_at(content, content.len().saturating_sub(1))];
            let gap: &[u8] = if last_line.trim_ascii().is_empty() { b"" } else { end };
            return (content.len(), [gap, self.build_header(section).as_bytes(), end].concat());
        }

        let find_last_sign =
            |section: &LineRange| Some(section.start + content[section.clone()].trim_ascii_end().len().checked_sub(1)?);
        let last_sign = sections.iter().rev().find_map(find_last_sign);
        (last_sign.map_or(0, |position| find_line_at(content, position).end), Vec::new())
    }
}

impl ContentRewrite for SettingEdit {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        if self.follows_file {
            return self.adapt_to(before).rewrite(before);
        }

        let read = |line: &LineRange| &before[line.clone()];
        let remove = |line: LineRange| (line, b"".as_slice());
        let sections = self.find_sections(before);
        let candidates = self.find_lines_with_key(before, &sections);
        let mut active = Vec::from_iter(candidates.iter().filter(|line| self.is_active(read(line))).cloned());
        if !self.present() {
            return Ok(replace_lines(before, active.into_iter().map(remove)));
        }

        // The last line that sets the key is replaced. In the files of SSH, the earlier ones are removed.
        let replaced =
            active.pop().or_else(|| candidates.into_iter().rfind(|line| self.is_commented_default(read(line))));
        let duplicates = if self.form == SettingForm::Blocks { active } else { Vec::new() };

        let new_line = [self.build_line().as_bytes(), find_line_end(before)].concat();
        let (place, text) = match replaced {
            Some(line) if self.has_wanted_value(read(&line)) => (line.clone(), read(&line).to_vec()),
            Some(line) => {
                let indent = read(&line).iter().copied().take_while(is_blank);
                (line, indent.chain(new_line).collect())
            }
            None => {
                let (position, header) = self.place_new_line(before, &sections);
                (position..position, [header, new_line].concat())
            }
        };
        Ok(replace_lines(before, duplicates.into_iter().map(remove).chain([(place, text.as_slice())])))
    }

    fn find_part(&self, content: &[u8]) -> Option<LineRange> {
        if self.follows_file {
            return self.adapt_to(content).find_part(content);
        }
        <[LineRange; 1]>::try_from(self.find_sections(content)).ok().map(|[section]| section)
    }

    fn title(&self, path: &str) -> String {
        if self.present() { format!("set {} in {path}", self.key) } else { format!("remove {} from {path}", self.key) }
    }

    fn add_wanted(&self, wanted: &mut PlainValue) {
        wanted.set("ensure", self.ensure.word());
        wanted.set("key", &self.key);
        self.section.add_to(wanted, "section");
        if self.present() {
            wanted.set("value", &self.value);
        }
    }

    fn present(&self) -> bool {
        self.ensure.is_present()
    }

    /// The attributes that would take the edit back. `earlier` is the line that it has replaced.
    fn describe_reversal(&self, earlier: Option<&str>) -> Option<Vec<(&'static str, String)>> {
        let line = earlier.unwrap_or_default().as_bytes();
        let setting = if self.follows_file { &self.adapt_to(line) } else { self };
        Some(match setting.find_value(line) {
            Some(value) => vec![("value", String::from_utf8_lossy(value).into_owned())],
            None => vec![("ensure", "absent".to_owned())],
        })
    }

    /// If the file does not exist yet, its separator is unknown, so the plan shows `KEY … VALUE` in place of the line.
    fn describe_undecided_line(&self) -> Option<(String, String)> {
        self.follows_file.then(|| (self.build_line(), format!("{} … {}", self.key, self.value)))
    }

    fn adds_header(&self) -> bool {
        self.section.is_some()
    }

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        match &self.section {
            Some(section) if !self.present() => vec![("section", section.clone())],
            _ if self.present() && self.follows_file => vec![("separator", "as in the file".to_owned())],
            _ => Vec::new(),
        }
    }

    fn to_shell_command(&self, path: &str) -> String {
        let section = self.section.as_deref().unwrap_or_default();
        let separator = if self.follows_file { AUTOMATIC } else { &self.separator };
        let arguments =
            [&*self.key, &self.value, section, separator, &self.comment, self.ensure.word(), self.form.word()];
        format!("with_setting {path} {}", shell::join(arguments))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::shared::path::{ContentDetail, request_path};

    /// The content of a file after the setting is applied; `None` if nothing changes.
    fn edit(path: &str, yaml: &str, before: &str) -> Option<String> {
        let yaml = PlainValue::from_yaml(yaml).expect("yaml");
        let setting = build_resource("setting", path, &yaml, None, None).expect("built");
        let mut facts = Facts::default();
        let fields = [("type", "file"), ("mode", "0644"), ("sha256", "00"), ("content", before)];
        facts.insert(request_path(path, ContentDetail::Content), FactAnswer::Known(FactFields::from_pairs(fields)));
        let changes = setting.compare(&facts, &PlannedEffects::default(), false).expect("planned");
        let after = changes.first().map(|change| change.diff.text.as_ref().expect("a text").after.clone());
        setting.simulate(&mut facts);
        assert_eq!(setting.compare(&facts, &PlannedEffects::default(), false).expect("planned").len(), 0, "{after:?}");
        after
    }

    #[test]
    fn the_last_line_that_counts_is_changed_and_a_commented_default_is_replaced() {
        for (yaml, before, after) in [
            ("{key: a, value: 2}", "a = 1\nb = 1\n", Some("a = 2\nb = 1\n")),
            ("{key: a, value: 2}", "a=1\na=2 # it is two\n", None),
            ("{key: a, value: 2}", "a=2\na=1\n", Some("a=2\na = 2\n")),
            ("{key: a, value: 2}", "# a = b or c\n#a = 1\t# one\nab = 3\n", Some("# a = b or c\na = 2\nab = 3\n")),
            ("{key: a, value: 2}", "b = 1\n\n[s]\na = 1\n", Some("b = 1\na = 2\n\n[s]\na = 1\n")),
            ("{key: a, value: 2, section: s}", "a = 1\n[s]\n  a = 1\n", Some("a = 1\n[s]\n  a = 2\n")),
            ("{key: a, value: 2, section: s}", "[s]\nb = 1\n\n[t]\n", Some("[s]\nb = 1\na = 2\n\n[t]\n")),
            ("{key: a, value: 2, section: s}", "a = 1", Some("a = 1\n\n[s]\na = 2\n")),
            ("{key: a, value: 2, section: s}", "", Some("[s]\na = 2\n")),
            ("{key: a, value: ''}", "", Some("a =\n")),
            ("{key: a, ensure: absent}", "a = 1\n#a = 1\na = 2\n[s]\na = 3\n", Some("#a = 1\n[s]\na = 3\n")),
            ("{key: a, ensure: absent, section: s}", "a = 1\n", None),
            ("{key: a, ensure: absent, section: s}", "a\n[s]\n a\nab\n", Some("a\n[s]\nab\n")),
        ] {
            assert_eq!(edit("/f", yaml, before).as_deref(), after, "{yaml} {before:?}");
        }
    }

    #[test]
    fn a_setting_of_sshd_is_set_once_and_outside_of_conditional_blocks() {
        for (yaml, before, after) in [
            ("{key: Port, value: 22, separator: ' '}", "port 1\nPort 2\n", Some("Port 22\n")),
            (
                "{key: Port, value: 22, separator: ' '}",
                "# Port 1 is odd\n#Port 22\nMatch User x\n  Port 1\n",
                Some("# Port 1 is odd\nPort 22\nMatch User x\n  Port 1\n"),
            ),
            (
                "{key: X11Forwarding, value: 'no', separator: ' ', section: Match User x}",
                "Port 1\nmatch  user x\n  X11Forwarding yes\n",
                Some("Port 1\nmatch  user x\n  X11Forwarding no\n"),
            ),
        ] {
            assert_eq!(edit("/f", yaml, before).as_deref(), after, "{yaml} {before:?}");
        }
    }

    /// PHP reads the settings of all sections alike.
    #[test]
    fn a_setting_of_php_is_found_in_any_section() {
        let yaml = "{key: memory_limit, value: 256M, comment: ';'}";
        let after = edit("/etc/php/8.2/fpm/php.ini", yaml, "[PHP]\n;memory_limit = 1M\n[Date]\n");
        assert_eq!(after.as_deref(), Some("[PHP]\nmemory_limit = 256M\n[Date]\n"));
    }
}
