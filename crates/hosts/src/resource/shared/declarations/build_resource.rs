//! Builds a resource from its kind, name and attributes.

use super::attributes::{ResourceAttributes, SharedAttributes, add_suggestion};
use crate::resource::shared::find_kind;
use crate::resource::shared::kind_table::list_kind_names;
use crate::resource::shared::{Attribute, Attributes, FileContent, Resource, ResourceDeclaration, SecretParts};
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem};

/// Attributes of every kind.
pub const SHARED: &[Attribute] = SharedAttributes::TABLE;

pub const NEEDS: Attribute = SHARED[0];

/// Builds a resource. `content` was read by the module from `content`, `source` or `template`; if it is given, these
/// attributes are ignored. Other resources (`needs`, `restart_on`, …) are lists of ids.
///
/// # Errors
/// An unknown kind or attribute, a value of the wrong type, or an invalid combination.
pub fn build_resource(
    name_of_kind: &str,
    name: &str,
    attributes: &PlainValue,
    content: Option<FileContent>,
    place: Option<Place>,
) -> Result<Arc<dyn Resource>, Problem> {
    let Some(kind) = find_kind(name_of_kind) else {
        let kinds = list_kind_names();
        let problem = Problem::new(format!("unknown kind of resource `{name_of_kind}`"))
            .expected(format!("expected one of {}", kinds.join(", ")));
        return Err(Problem { place, ..add_suggestion(problem, name_of_kind, &kinds) });
    };

    let attributes = ResourceAttributes { content, ..ResourceAttributes::new(kind.name, name, attributes, place) };
    if name.is_empty() || name.contains('\0') {
        return Err(attributes.problem("the name is empty or contains a NUL byte").expected("expected a name"));
    }

    let known: Vec<&str> = kind.attributes.iter().chain(SHARED).map(|attribute| attribute.name).collect();
    let mut given = attributes.values.as_map().into_iter().flat_map(|map| map.keys());
    if let Some(unknown) = given.find(|key| !known.contains(&key.as_str())) {
        let problem = attributes
            .problem(&format!("unknown attribute `{unknown}`"))
            .about_attribute(unknown)
            .expected(format!("expected one of {}", known.join(", ")));
        return Err(add_suggestion(problem, unknown, &known));
    }
    (kind.build)(&attributes)
}

/// Builds a resource from a declaration whose attributes [`build_resource`] has accepted.
pub fn build_declared(declaration: &ResourceDeclaration, place: Option<Place>) -> Result<Arc<dyn Resource>, Problem> {
    let ResourceDeclaration { kind, name, attributes, content, secrets } = declaration;
    let build = find_kind(kind).ok_or_else(|| Problem::new(format!("unknown kind of resource `{kind}`")))?.build;

    let (content, secrets) = (content.clone(), secrets.clone());
    build(&ResourceAttributes { kind, name, values: attributes, content, secrets, place })
}

/// Builds the resource again with these further parts marked as secret, so that its kind can keep them private.
pub fn add_secret_parts(resource: &Arc<dyn Resource>, parts: &SecretParts) -> Arc<dyn Resource> {
    let declaration = resource.declaration();
    let secrets = declaration.secrets.join(parts);
    if secrets == declaration.secrets {
        return resource.clone();
    }

    // This does not fail, because no kind rejects a declaration for its secrets. The plan reports those that cannot be hidden.
    build_declared(&ResourceDeclaration { secrets, ..declaration.clone() }, resource.place())
        .unwrap_or_else(|_| resource.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn built(kind: &str, name: &str, yaml: &str) -> Result<Arc<dyn Resource>, Problem> {
        let attributes = PlainValue::from_yaml(yaml).expect("yaml");
        build_resource(kind, name, &attributes, None, None)
    }

    /// Each line: kind, name, attributes, and the message.
    #[test]
    fn what_makes_no_sense_is_refused_with_what_was_expected() {
        for (kind, name, attributes, words) in [
            ("fil", "/f", "{}", "unknown kind of resource `fil`|did you mean `file`?"),
            ("service", "a", "ready: 80", "`ready` is a whole number|expected a dict"),
            ("service", "a", "ready: {prot: 80}", "`ready` of service `a`: unknown key `prot`|did you mean `port`?"),
            ("service", "a", "ready: {timeout: 5s}", "`ready` of service `a`: it has no condition"),
            ("file", "/f", "contents: x", "unknown attribute `contents`|did you mean `content`?"),
            ("file", "", "{}", "the name is empty"),
            ("file", "f", "{}", "path `f` is not a clean path|expected an absolute path"),
            ("file", "/a/../f", "{}", "not a clean path"),
            ("file", "/a//f", "{}", "not a clean path"),
            ("file", "/f", "content: 5", "`content` is a whole number|expected a string"),
            ("file", "/f", "mode: 644", "`mode` is the bare number 644|in quotes with a leading zero"),
            ("file", "/f", "mode: '0999'", "`mode` is `0999`, which is not octal"),
            ("file", "/f", "mode: 'u=rw,g=r'", "which is not octal"),
            ("file", "/f", "mode: [1]", "`mode` is a list"),
            ("file", "/f", "owner: 'a:b'", "`owner` is `a:b`"),
            ("file", "/f", "owner: '-x'", "`owner` is `-x`"),
            ("file", "/f", "ensure: gone", "`ensure` is `gone`|expected one of `present`, `absent`"),
            ("file", "/f", "ensure: abesnt", "did you mean `absent`?"),
            ("file", "/f", "{ensure: absent, content: x}", "it is absent, but has a content"),
            ("file", "/f", "{content: x, validate: visudo}", "`validate` does not contain `%s`"),
            ("file", "/f", "source: x", "`source` was not found"),
            ("file", "/f", "{ensure: absent, keep: true}", "it is absent, but `keep` is set"),
            ("setting", "/f", "value: 1", "`key` is missing"),
            ("setting", "/f", "key: a", "`value` is missing"),
            ("setting", "/f", "{key: '#a', value: 1}", "begins neither a section nor a comment"),
            ("setting", "/f", "{key: a, value: 1, separator: ''}", "`separator` is empty"),
            ("setting", "/f", "{key: a, value: 1, separator: ' ', section: s}", "a block such as `Match User git`"),
            ("replace", "/f", "with: x", "`match` is missing"),
            ("file", "/f", "needs: [nginx]", "`needs` contains `nginx`"),
            ("download", "/f", "url: 'https://example.com/f'", "`sha256` is missing|or `trusted = True`"),
            ("download", "/f", "{url: 'ftp://example.com/f', trusted: true}", "`url` is `ftp://"),
            ("download", "/f", "{url: 'https://a:b@example.com/f', trusted: true}", "`url` contains a login"),
            ("download", "/f", "{url: 'https://example.com/f', sha256: abc}", "expected 64 hexadecimal digits"),
            ("archive", "/opt/a", "url: 'https://example.com/a.tar'", "`sha256` is missing"),
            ("archive", "/opt/a", "{}", "it needs exactly one source"),
            ("checkout", "/opt/a", "repo: 'https://TOKEN@example.com/r.git'", "`repo` contains a login"),
            ("checkout", "/opt/a", "repo: 'HTTP://me:a b@example.com/r.git'", "`repo` contains a password"),
            ("archive", "/opt", "{}", "a top-level folder is never replaced"),
            ("checkout", "/srv/a", "{}", "`repo` is missing"),
            ("checkout", "/srv/a", "repo: 'ext::sh -c id'", "expected the address of a git repository"),
            ("checkout", "/srv/a", "repo: 'https://a:b@example.com/x'", "`repo` contains a password"),
            ("checkout", "/srv/a", "{repo: /srv/git, revision: --all}", "`revision` is `--all`"),
            ("directory", "/d", "purge: true", "`purge` is only valid with `ensure = \"absent\"`"),
            ("directory", "/etc", "ensure: absent", "never removed"),
            ("directory", "/srv/a", "recursive: true", "`recursive` is set, but changes nothing"),
            ("directory", "/srv", "{recursive: true, owner: a}", "everything in a top-level folder"),
            ("directory", "/srv", "only: []", "the content of a top-level folder"),
            ("directory", "/srv/a", "only: [file /srv/ab]", "`only` contains `file /srv/ab`|a path in /srv/a"),
            ("directory", "/srv/a", "only: [package a]", "`only` contains `package a`"),
            ("directory", "/srv/a", "{ensure: absent, only: []}", "it is absent, but"),
            ("link", "/l", "{}", "`target` is missing"),
            ("line", "/f", "{}", "`line` is missing"),
            ("line", "/f", "line: \"a\\nb\"", "`line` contains a line break"),
            ("line", "/f", "{line: x, match: '('}", "`match` is not a valid regular expression: unclosed group"),
            ("line", "/f", "{line: x, at: top}", "expected one of `end`, `start`"),
            ("block", "/f", "{}", "`content` is missing"),
            ("block", "/f", "content: '# END suil'", "its content contains its own marker"),
            ("command", "c", "run: x", "it would run every time|expected one of `creates`"),
            ("command", "c", "creates: /x", "`run` is missing"),
            ("command", "c", "{run: x, creates: x}", "`creates` `x` is not a clean path"),
            ("command", "c", "{run: x, creates: /x, user: 5}", "`user` is a number"),
            ("command", "c", "{run: x, creates: /x, timeout: soon}", "`timeout` is `soon`|such as `90s`"),
            ("command", "c", "{run: x, creates: /x, timeout: 0}", "`timeout` is zero"),
            ("command", "c", "{run: x, creates: /x, retries: -1}", "`retries` is -1"),
            ("command", "c", "{run: x, creates: /x, environment: {'a b': x}}", "contains the name `a b`"),
            ("command", "c", "{run: x, creates: /x, environment: [PATH]}", "without `=`"),
            ("wait", "w", "needs: [file /f]", "it has no condition|expected one of `port`, `path`, `url`, `run`"),
            ("wait", "w", "{port: 80, run: x, needs: [file /f]}", "it has several conditions"),
            ("wait", "w", "{port: 0, needs: [file /f]}", "`port` is 0"),
            ("wait", "w", "{url: localhost, needs: [file /f]}", "`url` is not a web address"),
            ("wait", "w", "{path: /f, status: 200, needs: [file /f]}", "`status` is set without `url`"),
            ("wait", "w", "port: 80", "it would never wait|expected `needs`"),
            ("reboot", "r", "{}", "it would never restart the machine"),
            ("sudoer", "a.b", "rule: x", "sudo does not read a file of this name"),
            ("sudoer", "a", "{}", "`rule` is missing"),
            ("cron", "a.b", "{}", "cron does not read a file of this name"),
            ("cron", "a", "{schedule: '* * *', command: x}", "`schedule` is `* * *`"),
            ("cron", "a", "{schedule: '@daily'}", "`command` is missing"),
            ("cron", "a", "{schedule: '@daily', command: x, environment: [PATH]}", "expected NAME=value"),
            ("authorized_key", "jane", "key: ssh-ed25519", "`key` is not a public key"),
            ("authorized_key", "a:b", "key: x", "this is not a valid user name"),
            ("user", "root", "ensure: absent", "root cannot be removed"),
            ("user", "jane", "password_days: 0", "`password_days` is 0"),
            ("file", "/f", "source: /f", "`source` is the path itself"),
            ("package", "p", "{source: s, version: '1'}", "it has a `source` and a `version`"),
            ("package", "p", "{source: s, ensure: absent}", "it is absent, but has a `source`"),
            ("package", "p", "{source: /p.deb, ensure: latest}", "`ensure` is `latest`, but `source` is a file"),
            ("package", "p", "source: -x", "`source` is `-x`|a suite such as `bookworm-backports`"),
            ("repository", "r", "{uris: u, key: x}", "`key` is not a public key|expected its address"),
            ("repository", "r", "{uris: u, key: 'https://example.com/k'}", "but `fingerprint` is missing"),
            (
                "repository",
                "r",
                "{uris: u, key: 'https://a@example.com/k', fingerprint: 0123456789012345678901234567890123456abc}",
                "`key` contains a login",
            ),
            (
                "repository",
                "r",
                "{uris: u, key: 'https://example.com/k', fingerprint: ABCD1234}",
                "expected a full fingerprint",
            ),
            (
                "repository",
                "r",
                "{uris: u, fingerprint: 0123456789012345678901234567890123456abc}",
                "`fingerprint` is set without `key`",
            ),
            ("alternative", "editor", "{}", "`path` is missing"),
            ("python_environment", "/opt/a/venv", "packages: ['flask=>3']", "`packages` contains `flask=>3`"),
            ("alternative", "editor", "{path: /bin/vi, priority: 5}", "`priority` is set without `link`"),
        ] {
            let problem = built(kind, name, attributes).expect_err(attributes);
            let said = [Some(problem.what), problem.expected, problem.help].into_iter().flatten();
            let said = said.collect::<Vec<_>>().join("|");
            for word in words.split('|') {
                assert!(said.contains(word), "{kind} {attributes}: {said}");
            }
        }
    }

    /// A mode is always octal.
    #[test]
    fn a_mode_is_the_same_however_it_is_written() {
        for mode in ["0644", "644", "0o644"] {
            let file = built("file", "/f", &format!("mode: '{mode}'")).expect(mode);
            assert_eq!(file.wanted().get("mode").and_then(PlainValue::as_str), Some("0644"));
        }
        let file = built("file", "/f", "mode: '2775'").expect("built");
        assert_eq!(file.wanted().get("mode").and_then(PlainValue::as_str), Some("02775"));
    }

    #[test]
    fn a_value_of_none_counts_as_not_given() {
        assert!(built("file", "/f", "{owner: null, mode: null, content: x}").is_ok());
    }

    /// Contents never appear in output or records.
    #[test]
    fn a_content_stands_as_its_digest() {
        for (kind, name, attributes) in [
            ("file", "/f", "content: s3cret"),
            ("block", "/f", "content: s3cret"),
            ("command", "c", "{run: login s3cret, creates: /x}"),
            ("command", "c", "{run: login, creates: /x, environment: {PASSWORD: s3cret}}"),
        ] {
            let resource = built(kind, name, attributes).expect("built");
            assert!(!resource.wanted().to_json().contains("s3cret"), "{kind}");
        }
    }
}
