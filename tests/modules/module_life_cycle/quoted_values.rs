//! Has the real programs read the values that `quote` writes.

use super::{DEBIAN_12, INSTALL};
use crate::common::fleet::{FleetWorkspace, run_on_node};

const SEED: u64 = 31;
const COUNT: usize = 120;
const PIECES: &[&str] = &[
    "a", "n", "7", " ", "\t", "\n", "\r", "\\", "\\", "\"", "'", "`", "$", "${HOME}", "%", "%n", "#", ";", "{", "}",
    "=", "!", "~", "&", "|", "(", "*", "[", ",", ":", "/", "-", "é", "None", "yes", "E_ALL",
];

fn make_texts() -> Vec<String> {
    let mut state = SEED;
    let mut next = |below: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) as usize % below
    };
    let mut texts: Vec<String> = PIECES.iter().chain(&[""]).map(|piece| (*piece).to_owned()).collect();
    while texts.len() < COUNT {
        texts.push((0..2 + next(6)).map(|_| PIECES[next(PIECES.len())]).collect());
    }
    texts
}

/// True if a format refuses the text. The module leaves these out.
fn is_refused(format: &str, text: &str) -> bool {
    format == "nginx" && text.contains('$') || format == "cron" && text.contains(['\n', '\r'])
}

#[test]
#[ignore = "needs the fleet"]
fn each_program_reads_exactly_the_text_that_was_quoted() {
    check_quoted_values(DEBIAN_12);
}

pub fn check_quoted_values(node: &str) {
    let packages = "postgresql mariadb-client redis-server php-cli nginx curl";
    run_on_node(node, &format!("{INSTALL}; install_packages {packages}; mkdir -p /srv/q/out"));
    let (workspace, texts) = (FleetWorkspace::new(&[node]), make_texts());
    workspace.module("texts", "Config = schema(all = t.list(t.string()))\n", include_str!("quoted_values.star"));
    workspace.role(&format!("modules: [texts]\ntexts: {{all: {}}}\n", serde_json::to_string(&texts).expect("JSON")));
    workspace.apply(node, 0);
    let found = run_on_node(node, &format!("last={}\n{}", COUNT - 1, include_str!("quoted_values.sh")));
    let mut wrong = Vec::new();
    for format in "shell unit unit_command environment cron nginx php mariadb postgresql redis".split(' ') {
        for (index, text) in texts.iter().enumerate().filter(|(_, text)| !is_refused(format, text)) {
            let read = found.lines().find_map(|line| line.strip_prefix(&format!("{format}-{index}=")));
            if read != Some(&hex::encode(text.as_bytes())) {
                wrong.push(format!("{format}: {text:?} was read as {read:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
