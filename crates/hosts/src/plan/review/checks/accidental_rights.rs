//! Objects to a new user who would get rights by accident: the rights of a group with the same name, or the files of an earlier user with
//! the same number.

use super::takeovers::ask_for_consent;
use crate::plan::review::Concern;
use crate::plan::review::evidence::{AccidentalGroup, ReviewInput};
use crate::plan::to_user_id;
use crate::rules::Rule;
use suil_base::core::{Place, Problem};

const NAMED_PATHS: usize = 5;

pub(super) fn check_new_users(input: &ReviewInput<'_>) -> Vec<Concern> {
    let to_concern = |AccidentalGroup { name, rights }: &AccidentalGroup| {
        let place = find_user_place(input, name);
        let problem = Problem::new(format!("the new user `{name}` would get the rights of the group `{name}`"))
            .note(rights)
            .help(format!(
                "give the user another name or another primary group, such as `group: users`. \
                 If the user should have these rights, also write `groups: [{name}]`"
            ));
        Concern::new(Rule::AccidentalGroup, Problem { place, ..input.name_node(problem) })
    };
    input.plan_evidence.accidental_groups.iter().map(to_concern).collect()
}

pub(super) fn check_numbers(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    for (name, paths) in &input.plan_evidence.inherited_files {
        let problem = Problem::new(format!("the `uid` of the new user `{name}` still owns files of another user"));
        let problem = paths.iter().take(NAMED_PATHS).fold(problem, Problem::note);
        let problem = input.name_node(problem.help("choose another `uid`, or give these files their right owner"));

        concerns.push(ask_for_consent(
            Rule::ReusedUid,
            Problem { place: find_user_place(input, name), ..problem },
            name,
        ));
    }
    concerns
}

fn find_user_place(input: &ReviewInput<'_>, name: &str) -> Option<Place> {
    let id = to_user_id(name);
    input.desired.parts.iter().find_map(|part| {
        let declared = part.resources.iter().find(|resource| resource.id() == id)?.place();
        part.config.find_cause(declared, name).or(declared)
    })
}
