use super::*;
use crate::resource::shared::{FactAnswer, FactFields, FactRequest, Facts, ResourceId, TriggerAction};
use std::sync::Arc;

fn read_answer(request: FactRequest, fields: &[(&str, &str)]) -> Arc<NodeMemory> {
    let mut facts = Facts::default();
    facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields.iter().copied())));
    NodeMemory::read(&facts)
}

fn read_list(lines: &str) -> Arc<NodeMemory> {
    read_answer(request_managed_list("web"), &[("state", "something"), ("managed", lines)])
}

#[test]
fn a_list_that_cannot_be_read_is_not_taken_for_an_empty_one() {
    assert!(matches!(NodeMemory::read(&Facts::default()).list_state, ListState::Unreadable(_)));
    assert_eq!(read_answer(request_managed_list("web"), &[("state", "nowhere")]).list_state, ListState::Unstorable);

    let new_node = read_answer(request_managed_list("web"), &[("state", "nothing")]);
    assert!(new_node.has_readable_list() && new_node.has_empty_list());
}

#[test]
fn a_broken_line_hides_no_other() {
    for line in ["half a line", "file\t/a\tmine", "file\t/a\tmade\tmore", "pack"] {
        let memory = read_list(&format!("user\tkim\tmade\n{line}\nfile\t/b\tfound\n"));
        let list = &memory.managed;
        assert!(list.is_made(&ResourceId::new("user", "kim")) && list.iter().count() == 2, "{line}");
        assert_eq!(memory.broken_lines, [line]);
    }
}

#[test]
fn a_line_says_who_made_the_resource() {
    let list = &read_list("file\t/a\\tb\tmade\nuser\tkim\tfound\n").managed;
    assert!(list.is_made(&ResourceId::new("file", "/a\tb")));
    assert!(list.contains(&ResourceId::new("user", "kim")) && !list.is_made(&ResourceId::new("user", "kim")));
}

#[test]
fn the_entries_of_released_versions_are_read_into_their_fields_and_written_alike() {
    let lines = [
        ("workspace", r#"{"folder":"ops","clone":"c1","remote":null,"root_commit":null,"path":null}"#),
        ("undone", "k1"),
        ("applied", "k1 0123456789abcdef - path /etc/a b"),
        ("trigger", r#"{"cause":"file /a","action":"reload","target":"service web"}"#),
        ("pending", r#"{"cause":"file /a","command":"command migrate","why":"it has not run"}"#),
        ("run", r#"{"number":10,"key":"k2"}"#),
        ("run", r#"{"number":9,"key":"k1"}"#),
        ("file", "/a"),
        ("later_kind", "{}"),
        ("trigger", "of a later form"),
    ];
    let memory = read_list(&lines.map(|(kind, name)| format!("{kind}\t{name}\tmade\n")).concat());

    let written = [
        memory.workspaces[0].to_line(),
        memory.undone_runs[0].to_line(),
        memory.notes["path /etc/a b"][0].to_line(),
        memory.triggers[&ResourceId::from("file /a")][0].to_line(),
        memory.pending_causes[0].to_line(),
    ];
    assert_eq!(written.each_ref().map(|line| (line.kind(), line.name())), lines[..5]);

    let runs: Vec<_> = memory.list_runs().map(|run| (run.number, memory.is_undone(run))).collect();
    assert_eq!(runs, [(10, false), (9, true)]);

    let rest: Vec<&str> = memory.managed.iter().map(|(line, _)| line.as_str()).collect();
    assert_eq!(rest, ["file /a", "later_kind {}", "trigger of a later form"]);
}

#[test]
fn new_answers_replace_the_cached_memory() {
    let mut facts = Facts::default();
    assert!(Arc::ptr_eq(&NodeMemory::read(&facts), &NodeMemory::read(&facts)));

    facts.insert(request_unproven_runs("web"), FactAnswer::Known(FactFields::from_pairs([("runs", "true")])));
    assert_eq!(NodeMemory::read(&facts).find_unproven_runs("web"), Some(Ok(true)));
    assert_eq!(NodeMemory::read(&facts).find_unproven_runs::<bool>("db"), None);
}

#[test]
fn names_with_tabs_and_line_ends_come_back_as_they_were() {
    let id = "file /a\tb\nc\\t\r";
    let trigger = PendingTrigger { action: TriggerAction::Reload, why: "why\nnot".to_owned() };
    let line = "web\tfile /a\\tb\\nc\\\\t\\r\twhy\\nnot\treload\n";

    let mut update = MemoryUpdate::default();
    update.add_trigger("web", id, &trigger);
    assert_eq!(update.to_script("web"), format!("owe '{line}'\n"));

    let memory = read_answer(request_pending_triggers(), &[("state", "something"), ("owed", line)]);
    assert_eq!(memory.pending_triggers.clone().expect("known").expect("a place")["web"][id], trigger);
}

#[test]
fn the_last_change_of_a_trigger_counts() {
    let trigger = PendingTrigger { action: TriggerAction::Run, why: "undone".to_owned() };
    let mut update = MemoryUpdate::default();
    update.complete_trigger("web", "command a");
    update.add_trigger("web", "command a", &trigger);

    assert_eq!(update.to_script("web"), "owe 'web\tcommand a\tundone\trun\n'\n");
}

#[test]
fn triggers_that_cannot_be_read_are_not_taken_for_none() {
    let read = |fields: &[(&str, &str)]| read_answer(request_pending_triggers(), fields).pending_triggers.clone();

    assert!(NodeMemory::read(&Facts::default()).pending_triggers.is_err());
    assert!(read(&[("state", "something"), ("owed", "half a line\n")]).is_err());
    assert_eq!(read(&[("state", "nowhere")]), Ok(None));
}
