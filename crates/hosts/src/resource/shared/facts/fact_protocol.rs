//! The fact protocol: converts requests to shell code, and the node's output to answers.
//!
//! The code calls one function of `collector/` for each kind, `facts_<kind> ID ARG… ID ARG…`, where ID is the number of
//! the request. The answer is a series of tokens, each ended by NUL, the only byte that no name on a node can contain:
//!
//! ```text
//! >ID  name=value  name:base64  name#hexadecimal  .
//! ```
//!
//! A token `error=message` makes the answer unknown. Text between records is not part of an answer. Other scripts answer among their
//! output, with `answer` in place of the ID.

use super::test_fact::TEST;
use crate::resource::shared::path::{PATH_FACT, parse_path_answer};
use crate::resource::shared::{FactAnswer, FactFields, FactRequest, Facts};
use base64::Engine;
use std::collections::BTreeMap;
use suil_base::core::shell;

/// The largest number of requests in one call: their paths must fit into the kernel's limit for arguments.
const MOST_REQUESTS: usize = 500;

/// The length of unexpected output that is quoted if an answer is missing.
const LONGEST_QUOTE: usize = 200;

/// The parts of the script, in the order of their answers. *Collectors* are the functions that read the node by themselves. The
/// other requests run a script of a module, such as the `unless` of a command.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum FactTurn {
    /// The scripts of suil's own modules. They run at the same time as the collectors.
    StockScripts,
    Collectors,
    /// These run alone: `pgrep -f nginx` would find the collectors, and `zypper` would wait for their lock.
    OtherScripts,
}

impl FactTurn {
    pub(super) fn of_kind(kind: &str) -> FactTurn {
        if matches!(kind, "in_force" | TEST) { FactTurn::OtherScripts } else { FactTurn::Collectors }
    }
}

/// Returns the shell code that requests `requests` from a node.
pub fn build_request_script(requests: &[FactRequest]) -> String {
    // Requests of one kind with the same number of arguments share a call.
    let mut groups: BTreeMap<(FactTurn, &str, usize), Vec<String>> = BTreeMap::new();
    for (id, request) in requests.iter().enumerate() {
        // Shells cannot handle NUL, so such a request gets no answer.
        if !request.args.iter().any(|arg| arg.contains('\0')) {
            let quoted: String = request.args.iter().map(|arg| format!(" {}", shell::quote(arg))).collect();
            groups.entry((request.turn, request.kind, request.args.len())).or_default().push(format!(" {id}{quoted}"));
        }
    }

    let [mut stock, mut collectors, mut others] = [const { String::new() }; 3];
    for ((turn, kind, _), arguments) in groups {
        let text = match turn {
            FactTurn::StockScripts => &mut stock,
            FactTurn::Collectors => &mut collectors,
            FactTurn::OtherScripts => &mut others,
        };
        text.extend(arguments.chunks(MOST_REQUESTS).map(|chunk| format!("facts_{kind}{}\n", chunk.concat())));
    }

    if stock.is_empty() || collectors.is_empty() {
        return stock + &collectors + &others;
    }

    // Both sides of the pipe run at once. The answers of the collectors wait in it until the stock scripts have printed
    // theirs. The scripts are on the reading side: a daemon that they start would keep the pipe open, and `cat` would never end.
    format!("{{\n{collectors}}} | {{\n(\n{stock}) </dev/null\ncat\n}}\n{others}")
}

/// Reads the output of the code that [`build_request_script`] returned for the same requests. A missing or invalid
/// answer is unknown, and so are two different answers to one request.
pub fn parse_facts(requests: &[FactRequest], output: &[u8]) -> Facts {
    let (mut answers, noise) = read_records(requests.len(), output);
    let mut facts = Facts::default();
    for (id, request) in requests.iter().enumerate() {
        let answer = match answers.remove(&id) {
            Some(FactAnswer::Known(fields)) if request.kind == PATH_FACT => parse_path_answer(fields),
            Some(FactAnswer::Known(fields)) if let Err(fault) = (request.check)(&fields) => FactAnswer::Unknown(fault),
            Some(answer) => answer,
            None => FactAnswer::Unknown(describe_missing_answer(request, &noise)),
        };
        facts.insert(request.clone(), answer);
    }
    facts
}

/// Removes the records with `answer` in place of the ID from the output of a script, and returns those that are valid.
pub fn take_answer_records(output: &mut Vec<u8>) -> Vec<FactFields> {
    const START: &[u8] = b">answer\0";
    const END: &[u8] = b"\0.\0";

    let (mut records, mut text, mut rest) = (Vec::new(), Vec::new(), output.as_slice());
    while let Some((before, record)) = split_bytes(rest, START)
        && let Some((tokens, after)) = split_bytes(record, END)
    {
        let mut fields = FactFields::default();
        if tokens.split(|byte| *byte == 0).all(|token| parse_field(&mut fields, token).is_ok()) {
            records.push(fields);
        }
        text.extend_from_slice(before);
        rest = after;
    }

    if rest.len() < output.len() {
        *output = [&text, rest].concat();
    }
    records
}

fn split_bytes<'a>(bytes: &'a [u8], separator: &[u8]) -> Option<(&'a [u8], &'a [u8])> {
    let (before, rest) = bytes.split_at(memchr::memmem::find(bytes, separator)?);
    Some((before, rest.strip_prefix(separator)?))
}

/// The start of the message about a missing answer.
pub(super) const NO_ANSWER: &str = "the node gave no answer";
pub(super) const CUT_OFF: &str = "the answer was cut off";

fn describe_missing_answer(request: &FactRequest, noise: &[u8]) -> String {
    let subject = request.args.first().map(String::as_str).unwrap_or_default();
    let said = String::from_utf8_lossy(noise);
    match said.trim() {
        "" => format!("{NO_ANSWER} about {} `{subject}`", request.kind),
        said => format!("{NO_ANSWER} about {} `{subject}`, but printed: {}", request.kind, shorten_text(said)),
    }
}

fn shorten_text(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(LONGEST_QUOTE).collect()
}

/// Returns the answers to `count` requests by their numbers, and the *noise*: the output between the records.
fn read_records(count: usize, output: &[u8]) -> (BTreeMap<usize, FactAnswer>, Vec<u8>) {
    // The output may have been cut within the last token, so text after the last NUL is no token.
    let mut tokens = output.split(|byte| *byte == 0);
    let mut noise = tokens.next_back().unwrap_or_default().to_vec();

    let mut answers = BTreeMap::new();
    let mut open_record: Option<(usize, FactAnswer)> = None;
    for token in tokens {
        if let Some((before, id)) = parse_record_start(token, count) {
            noise.extend_from_slice(before);
            if let Some((cut_id, _)) = open_record.replace((id, FactAnswer::Known(FactFields::default()))) {
                add_answer(&mut answers, cut_id, FactAnswer::Unknown(CUT_OFF.to_owned()));
            }
        } else if let Some((id, answer)) = open_record.take_if(|_| token == b".") {
            add_answer(&mut answers, id, answer);
        } else if let Some((_, answer)) = &mut open_record {
            if let FactAnswer::Known(fields) = answer
                && let Err(message) = parse_field(fields, token)
            {
                *answer = FactAnswer::Unknown(message);
            }
        } else {
            noise.extend(token.iter().chain(b" "));
        }
    }

    if let Some((cut_id, _)) = open_record {
        add_answer(&mut answers, cut_id, FactAnswer::Unknown(CUT_OFF.to_owned()));
    }
    (answers, noise)
}

/// Reads a token such as `>12`. Returns any other output before it, and the number of the request.
fn parse_record_start(token: &[u8], count: usize) -> Option<(&[u8], usize)> {
    let at = token.iter().rposition(|byte| *byte == b'>')?;
    let (before, id) = token.split_at_checked(at)?;
    // A value may contain anything, so within a token that has a name, this is not the start of a record.
    if find_name_end(before).is_some() {
        return None;
    }

    let digits = id.get(1..)?;
    let id: usize = str::from_utf8(digits).ok()?.parse().ok()?;
    (digits.iter().all(u8::is_ascii_digit) && id < count).then_some((before, id))
}

/// The end of a field's name: the first `=`, `:` or `#` after a word.
fn find_name_end(token: &[u8]) -> Option<usize> {
    let is_in_name = |byte: &u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || *byte == b'_';
    let end = token.iter().position(|byte| !is_in_name(byte))?;
    (end > 0 && matches!(token.get(end), Some(b'=' | b':' | b'#'))).then_some(end)
}

fn parse_field(fields: &mut FactFields, token: &[u8]) -> Result<(), String> {
    let garbled = || format!("the answer is garbled: {}", shorten_text(&String::from_utf8_lossy(token)));
    let end = find_name_end(token).ok_or_else(garbled)?;
    let (name, rest) = token.split_at_checked(end).ok_or_else(garbled)?;
    let (form, value) = rest.split_first().ok_or_else(garbled)?;
    let name = std::str::from_utf8(name).map_err(|_| garbled())?;
    let without_whitespace = || value.iter().copied().filter(|byte| !byte.is_ascii_whitespace()).collect::<Vec<u8>>();
    let value = match form {
        b'=' => value.to_vec(),
        b':' => base64::engine::general_purpose::STANDARD.decode(without_whitespace()).map_err(|_| garbled())?,
        _ => hex::decode(without_whitespace()).map_err(|_| garbled())?,
    };
    fields.set(name, value);
    Ok(())
}

fn add_answer(answers: &mut BTreeMap<usize, FactAnswer>, id: usize, answer: FactAnswer) {
    let answer = match answer {
        FactAnswer::Known(ref fields) if let Some(message) = fields.text("error") => FactAnswer::Unknown(message),
        other => other,
    };
    let answer = match answers.remove(&id) {
        Some(earlier) if earlier != answer => FactAnswer::Unknown("the node gave two different answers".to_owned()),
        _ => answer,
    };
    answers.insert(id, answer);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::shared::TestFact;

    fn ask(kind: &'static str, name: &str) -> FactRequest {
        FactRequest::new(kind, [name])
    }

    #[test]
    fn one_call_for_each_kind_with_every_word_quoted() {
        let requests = [ask("package", "nginx"), ask("user", "it's"), ask("package", "a b"), ask("user", "a\0b")];
        assert_eq!(build_request_script(&requests), "facts_package 0 nginx 2 'a b'\nfacts_user 1 'it'\\''s'\n");
    }

    #[test]
    fn many_requests_are_split_into_calls_that_fit_an_argument_list() {
        let requests: Vec<FactRequest> = (0..1100).map(|n| ask("package", &format!("p{n}"))).collect();
        assert_eq!(build_request_script(&requests).lines().count(), 3);
    }

    #[test]
    fn after_a_time_limit_the_request_that_took_too_long_is_named() {
        let requests = [ask("service", "nginx"), ask("package", "vim"), ask("user", "anna")];
        let mut facts = parse_facts(&requests, b">1\0tool=apt\0lines=\0provided_by=\0.\0");
        facts.explain_late_answers("timed out after 120 s");
        let words = |at: usize| facts.known_fields(&requests[at]).expect_err("unknown");
        assert!(facts.known_fields(&requests[1]).is_ok());
        assert_eq!(words(0), "timed out after 120 s: the node gave no answer about service `nginx`");
        assert_eq!(words(2), "not read, because the node timed out after 120 s at service `nginx`");
    }

    #[test]
    fn a_time_limit_is_not_blamed_on_a_request_that_had_to_wait() {
        let mut requests = [ask(TEST, "true"), ask("user", "anna"), ask("in_force", "sshd -T"), ask("group", "staff")];
        requests[2].mark_as_stock();
        let explain = |output: &[u8], at: usize| {
            let mut facts = parse_facts(&requests, output);
            facts.explain_late_answers("timed out");
            facts.known_fields(&requests[at]).expect_err("unknown")
        };

        let hanging_program = b">2\0stdout=";
        assert_eq!(explain(hanging_program, 2), "timed out: the answer was cut off");
        assert!(explain(hanging_program, 3).ends_with("timed out at the script of a resource or a fact"));

        let hanging_user = b">2\0stdout=\0status=0\0stderr=\0.\0>3\0state=absent\0.\0";
        assert_eq!(explain(hanging_user, 0), "not read, because the node timed out at user `anna`");
    }

    #[test]
    fn an_answer_without_one_of_its_fields_is_unknown() {
        let request = TestFact::request("true");
        let read = |output: &[u8]| parse_facts(std::slice::from_ref(&request), output).known_fields(&request).map(drop);
        assert_eq!(read(b">0\0status=0\0said=\0unsure=no\0.\0"), Ok(()));
        assert_eq!(read(b">0\0said=\0.\0"), Err("the answer lacks `status`, `unsure`".to_owned()));
    }

    #[test]
    fn values_of_any_bytes_come_back_whole() {
        let output = b">0\0a=x\ny=>1\0b:AP8K\nCg==\0c# 00 ff\0.\0";
        let facts = parse_facts(&[ask("thing", "t")], output);
        let fields = facts.known_fields(&ask("thing", "t")).expect("known");
        assert_eq!(fields.bytes("a"), Some(b"x\ny=>1".as_slice()));
        assert_eq!(fields.bytes("b"), Some(b"\0\xff\n\n".as_slice()));
        assert_eq!(fields.bytes("c"), Some(b"\0\xff".as_slice()));
    }

    /// Each line: the output of the node, and the message for request 0.
    #[test]
    fn an_answer_that_is_missing_or_garbled_is_unknown_with_the_nodes_words() {
        for (output, words) in [
            ("", "no answer about thing `t`"),
            ("Last login: today\n", "but printed: Last login: today"),
            (">0\0a=1\0", "cut off"),
            (">0\0a=1", "cut off"),
            (">0\0a=1\0>1\0b=1\0.\0", "cut off"),
            (">0\0warning: x\0.\0", "garbled"),
            (">0\0Warning x\na=1\0.\0", "garbled: Warning x a=1"),
            (">0\0b:!!\0.\0", "garbled"),
            (">0\0b#f\0.\0", "garbled"),
            (">0\0error=stat: no such option\0.\0", "stat: no such option"),
            (">0\0a=1\0.\0>0\0a=2\0.\0", "two different answers"),
            (">7\0a=1\0.\0", "no answer"),
        ] {
            let facts = parse_facts(&[ask("thing", "t"), ask("thing", "u")], output.as_bytes());
            let said = facts.known_fields(&ask("thing", "t")).expect_err(output);
            assert!(said.contains(words), "{output:?}: {said}");
        }
    }

    #[test]
    fn noise_around_records_is_ignored() {
        let output = b"motd\nhello >there\n>0\0a=1\0.\0noise>1\0a=2\0.\0bye";
        let facts = parse_facts(&[ask("thing", "t"), ask("thing", "u")], output);
        assert_eq!(facts.known_fields(&ask("thing", "t")), Ok(&FactFields::from_pairs([("a", "1")])));
        assert_eq!(facts.known_fields(&ask("thing", "u")), Ok(&FactFields::from_pairs([("a", "2")])));
    }

    #[test]
    fn answers_are_taken_out_of_the_output_of_a_script() {
        let mut output = b"one\n>answer\0answer=a\0text=x\n.\0.\0two>answer\0!\0.\0\0>answer\0answer=cut".to_vec();
        assert_eq!(take_answer_records(&mut output), [FactFields::from_pairs([("answer", "a"), ("text", "x\n.")])]);
        assert_eq!(output, b"one\ntwo\0>answer\0answer=cut");
    }

    proptest::proptest! {
        #[test]
        fn whatever_a_node_says_every_request_has_an_answer(
            tokens in proptest::collection::vec("(>[0-3]|a=.*|b:[A-Za-z0-9+/=]*|c#[0-9a-f ]*|\\.|.*|error=.*)", 0..20),
            cut in 0usize..400,
        ) {
            let requests = [ask("path", "/a"), ask("thing", "t"), ask("thing", "u")];
            let mut output: Vec<u8> = tokens.join("\0").into_bytes();
            output.truncate(cut);
            let facts = parse_facts(&requests, &output);
            proptest::prop_assert_eq!(facts.iter().count(), requests.len());
        }
    }
}
