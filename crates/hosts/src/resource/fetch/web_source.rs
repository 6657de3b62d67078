//! The common parts of `download`, `archive` and `checkout`: addresses, digests, and the program that downloads on a node.

use crate::resource::shared::*;

/// The program with which a node downloads.
#[derive(Fields)]
enum DownloaderFact {
    #[field(tool = "none")]
    Missing,
    /// curl, python3 or wget.
    Found { tool: String },
}

/// Checks the HTTP address `url`, which is the value of `attribute`.
pub fn check_url(from: &ResourceAttributes<'_>, attribute: &str, url: String) -> Result<String, Problem> {
    let after_scheme = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://")).unwrap_or_default();
    let server = after_scheme.split('/').next().unwrap_or_default();
    if server.contains('@') {
        let expected = if attribute == "url" {
            "expected it in `headers`, which are secret"
        } else {
            "expected an address without it"
        };
        return Err(from.attribute_problem(attribute, "contains a login").expected(expected));
    }

    let is_allowed = |c: char| c.is_ascii_graphic() && !['"', '\\', '\'', '<', '>'].contains(&c);
    if server.is_empty() || !after_scheme.chars().all(is_allowed) {
        let expected =
            "expected an address such as `https://example.com/app-1.2.tar.gz`, with special characters as %20";
        return Err(from.attribute_problem(attribute, &format!("is `{}`", url.escape_debug())).expected(expected));
    }
    Ok(url)
}

pub fn read_sha256(given: &GivenAttribute<'_>) -> Result<String, Problem> {
    let text = given.text()?;
    let digest = text.trim().to_ascii_lowercase();
    if digest.len() != 64 || !digest.bytes().all(|b| b.is_ascii_hexdigit()) {
        let problem = given.problem(&format!("is `{}`", text.escape_debug()));
        return Err(problem.expected("expected 64 hexadecimal digits, as `sha256sum` prints them"));
    }
    Ok(digest)
}

/// Returns each header as `Name: value`.
pub fn read_headers(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
    const EXAMPLE: &str = "`headers = {\"Authorization\": \"…\"}`";

    let mut headers = Vec::new();
    for (name, value) in given.value.as_map().ok_or_else(|| given.wrong_type(EXAMPLE))? {
        let is_name = !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_".contains(&b));
        let value = value.as_str().map(str::trim_end).filter(|value| !value.contains(char::is_control));
        let (true, Some(value)) = (is_name, value) else {
            let problem = given.from.problem(&format!("the header `{}` is not valid", name.escape_debug()));
            return Err(problem.expected(format!("expected {EXAMPLE}")));
        };
        headers.push(format!("{name}: {value}"));
    }
    Ok(headers)
}

/// Runs the shell command `call`, with a private file that holds `secret` as its last argument. The secret cannot be in
/// the script itself, since the script of an operation is part of the plan.
pub fn call_with_secret_file(call: &str, secret: Option<&str>) -> OperationAction {
    let Some(secret) = secret else { return OperationAction::script(format!("{call}\n")) };
    OperationAction::script(format!("{call} \"$1\"\n")).with_upload(FileContent::Bytes(secret.as_bytes().into()), None)
}

pub fn request_downloader() -> FactRequest {
    // The fact has no subject, so its argument is only a placeholder.
    FactRequest::typed::<DownloaderFact>("downloader", ["-"])
}

/// Checks that the node can download. If that depends on a package of this plan, returns a line that says so in the
/// plan.
pub fn check_downloader(
    resource: &dyn Resource,
    facts: &Facts,
    effects: &PlannedEffects,
) -> Result<Option<ChangeNote>, Problem> {
    if let DownloaderFact::Found { .. } = facts.require(resource, &request_downloader())? {
        return Ok(None);
    }
    if effects.any_package() {
        return Ok(Some(ChangeNote::Precondition("a package must bring curl, wget or python3".to_owned())));
    }

    let problem = resource.problem("the node has no program for a download");
    Err(problem.expected("expected curl, wget or python3").help("declare package(\"curl\") before it"))
}
