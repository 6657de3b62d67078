//! Tests triggers that were requested and have not run yet: written, read and removed under every shell.

use super::posix_shells::{Shell, shells};
use std::fs;
use std::path::Path;
use suil_hosts::resource::{
    Facts, fact,
    node_memory::{MemoryUpdate, NodeMemory, PendingTrigger, TriggersByModule, request_pending_triggers},
};

/// Updates the triggers as a user other than root, whose home is `home`.
fn run(shell: &Shell, home: &Path, text: &str) -> Facts {
    let request = request_pending_triggers();
    let ask = fact::build_request_script(std::slice::from_ref(&request));
    let text = format!("set -eu\nsuil_own=1000 HOME={}\n{text}{ask}", home.display());
    let output = shell.run(&text, &[]);
    assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", shell.name);
    fact::parse_facts(&[request], &output.stdout)
}

fn debts(facts: &Facts) -> TriggersByModule {
    NodeMemory::read(facts).pending_triggers.clone().expect("known").expect("a place")
}

fn change(owe: &[(&str, &str, &str)], pay: &[(&str, &str)]) -> String {
    let mut change = MemoryUpdate::default();
    owe.iter().for_each(|(module, id, why)| {
        change.add_trigger(module, id, &PendingTrigger::from_stored((*why).to_owned(), Some("reload")))
    });
    pay.iter().for_each(|(module, id)| change.complete_trigger(module, id));
    change.to_script("web")
}

#[test]
fn what_is_owed_is_there_until_it_is_paid_and_then_nothing_is_left() {
    for shell in shells() {
        let home = tempfile::tempdir().expect("a folder");
        let home = home.path();
        assert_eq!(debts(&run(&shell, home, "")), TriggersByModule::new());
        let odd = "command it's *\\t [a]\t$x\nend";
        run(
            &shell,
            home,
            &change(&[("web", "service nginx", "a"), ("web", odd, "b"), ("db", "service nginx", "c")], &[]),
        );
        let file = home.join(".local/state/suil/owed");
        assert_eq!(fs::metadata(&file).map(|found| found.len() > 0).ok(), Some(true), "{}", shell.name);
        // One trigger has run, one is requested again, and the name of one is the beginning of another's.
        let text = change(&[("web", odd, "again"), ("web", "service nginx2", "d")], &[("web", "service nginx")]);
        let found = debts(&run(&shell, home, &text));
        assert_eq!(found["web"].keys().collect::<Vec<_>>(), [odd, "service nginx2"], "{}", shell.name);
        assert_eq!((found["web"][odd].why.as_str(), found["db"]["service nginx"].why.as_str()), ("again", "c"));
        assert_eq!(found["db"]["service nginx"].action_name(), "reload");

        let rest = [("web", odd), ("web", "service nginx2"), ("db", "service nginx"), ("db", "never owed")];
        assert_eq!(debts(&run(&shell, home, &change(&[], &rest))), TriggersByModule::new(), "{}", shell.name);
        assert!(!home.join(".local/state/suil").exists(), "{}", shell.name);
    }
}

#[test]
fn a_user_without_a_home_keeps_nothing_and_says_so() {
    for shell in shells() {
        let facts = run(&shell, Path::new("/nowhere"), &change(&[("web", "service nginx", "a")], &[]));
        assert_eq!(NodeMemory::read(&facts).pending_triggers, Ok(None), "{}", shell.name);
    }
}

#[test]
fn what_cannot_be_written_down_ends_the_operation() {
    for shell in shells() {
        let home = tempfile::tempdir().expect("a folder");
        // A file is in the place of the folder.
        fs::write(home.path().join(".local"), "").expect("a file");
        let text = format!(
            "set -eu\nsuil_own=1000 HOME={}\n{}echo on",
            home.path().display(),
            change(&[("web", "x", "a")], &[])
        );
        let output = shell.run(&text, &[]);
        assert!(!output.status.success() && output.stdout.is_empty() && !output.stderr.is_empty(), "{}", shell.name);
    }
}
