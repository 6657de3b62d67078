//! Package versions that a node's repositories offer, from recorded answers.

use super::posix_shells::shells;
use crate::common::files::write_program;
use suil_hosts::resource::{FactRequest, fact};

/// Case O02 of the shared corpus.
#[test]
fn a_hundred_of_dnf_means_updates_and_one_means_a_failure() {
    let folder = tempfile::tempdir().expect("a folder");
    let dnf = folder.path().join("dnf");
    let requests = [FactRequest::new("candidate", ["bash"])];
    for (answer, want) in [
        (
            "printf 'bash.x86_64  5.2-1.el9  baseos\\nObsoleting Packages\\nsh.x86_64 9 baseos\\n    bash.x86_64 1 @x\\n'; exit 100",
            Ok("5.2-1.el9"),
        ),
        ("exit 0", Ok("")),
        ("echo 'Error: Failed to download metadata' >&2; exit 1", Err("Failed to download metadata")),
    ] {
        write_program(&dnf, &format!("#!/bin/sh\n{answer}\n"));
        for shell in shells() {
            let tools = format!("facts_package_tool() {{ echo rpm; }}\nPATH={}:$PATH\n", folder.path().display());
            let output = shell.run(&format!("set -u\n{tools}{}", fact::build_request_script(&requests)), &[]);
            let facts = fact::parse_facts(&requests, &output.stdout);
            match (facts.known_fields(&requests[0]), want) {
                (Ok(fields), Ok(version)) => {
                    assert_eq!(fields.text("version").as_deref(), Some(version), "{}", shell.name)
                }
                (Err(said), Err(words)) => assert!(said.contains(words), "{}: {said}", shell.name),
                (found, want) => panic!("{}: want {want:?}, found {found:?}", shell.name),
            }
        }
    }
}
