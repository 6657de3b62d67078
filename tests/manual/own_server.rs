//! Runs the recipes on the one server that `.ci/try-system` names, and resets that server between them.

use super::list_pages;
use super::readme_commands::example_servers::{ServerChoice, count_servers};
use super::readme_commands::server_login::OwnServer;
use super::readme_commands::{is_selected, run_page};
use crate::common::files::read_repository_file;
use std::path::Path;
use suil_base::core::OrderBy;

/// It closes root's login, and nothing resets that.
const LAST_RECIPE: &str = "secure-server";

const UPGRADE_RECIPE: &str = "debian-13";

/// Its module names the packages and paths of Debian.
const DEBIAN_RECIPE: &str = "own-module";

/// The recipes that leave a web site, each with the name of the site and the beginning of its page.
const SITES: [(&str, &str, &str); 2] =
    [("php-site", "shop.example.com", "Visit 3"), ("take-over", "shop.example.com", "Welcome to the shop")];

struct Recipe {
    name: String,
    page: String,
    text: String,
}

#[test]
#[ignore = "needs a throwaway server: run `.ci/try-system`"]
#[allow(clippy::print_stderr, reason = "the user of `.ci/try-system` follows the recipes")]
fn the_recipes_work() {
    let server = OwnServer::from_environment();
    let reset_script = read_repository_file("tests/manual/own_server/reset.sh");
    let run_script = |action: &str| {
        server.run_as_root(&suil_base::core::shell::join(["bash", "-c", &reset_script, "reset", action]))
    };
    if let Err(output) = run_script("save") {
        panic!("nothing was changed on the server:\n{output}");
    }

    let is_like_debian = server.run_as_root("grep -q '^ID.*=.*debian' /etc/os-release").is_ok();

    let (mut passed, mut failed, mut skipped) = (Vec::new(), Vec::new(), Vec::new());
    let mut is_reset = true;
    for recipe in list_recipes() {
        let name = &recipe.name;
        if let Some(reason) = recipe.find_obstacle(is_like_debian).or((!is_reset).then_some("the reset has failed")) {
            eprintln!("{name}: skipped, because {reason}");
            skipped.push(format!("{name} ({reason})"));
            continue;
        }

        eprintln!("{name}: running");
        let faults = recipe.run(&server);
        if faults.is_empty() {
            eprintln!("{name}: passed");
            passed.push(name.clone());
        } else {
            eprintln!("{name}: FAILED\n\n{}\n", faults.join("\n\n"));
            failed.push(name.clone());
        }

        if name != LAST_RECIPE {
            let reset = run_script("reset");
            is_reset = reset.is_ok();
            eprint!("{}", reset.unwrap_or_else(|output| format!("The reset has failed:\n{output}")));
        }
    }

    let cells =
        [&passed, &failed, &skipped].map(|names| if names.is_empty() { "none".to_owned() } else { names.join(", ") });
    std::fs::write(std::env::var("TRY_CELLS").expect("TRY_CELLS"), cells.join(" | ")).expect("a file");
    assert!(failed.is_empty(), "these recipes have failed: {}", failed.join(", "));
    assert!(is_reset, "the server could not be reset");
    assert!(!passed.is_empty(), "all recipes were skipped");
}

#[test]
fn the_recipes_with_a_special_treatment_exist_and_run_on_one_server() {
    let recipes = list_recipes();
    let is_for_one_server =
        |name: &str| recipes.iter().any(|recipe| recipe.name == name && count_servers(&recipe.text) == 1);

    for name in SITES.map(|(name, ..)| name).into_iter().chain([LAST_RECIPE, UPGRADE_RECIPE, DEBIAN_RECIPE]) {
        assert!(is_for_one_server(name), "{name}");
    }
    assert_eq!(recipes.last().expect("a recipe").name, LAST_RECIPE);
}

/// Returns the recipes in the order in which they run.
fn list_recipes() -> Vec<Recipe> {
    let read_recipe = |path: std::path::PathBuf| Recipe {
        name: path.file_stem().expect("a name").display().to_string(),
        page: path.display().to_string(),
        text: read_repository_file(&path),
    };
    let mut recipes: Vec<Recipe> = list_pages(Path::new("docs/recipes")).into_iter().map(read_recipe).collect();
    recipes.order_by_key(|recipe| recipe.name == LAST_RECIPE);
    recipes
}

impl Recipe {
    /// Returns the reason why the recipe is skipped.
    fn find_obstacle(&self, is_like_debian: bool) -> Option<&'static str> {
        if count_servers(&self.text) > 1 {
            Some("it needs several nodes")
        } else if self.name == UPGRADE_RECIPE {
            Some("it replaces the system")
        } else if self.name == DEBIAN_RECIPE && !is_like_debian {
            Some("it is for Debian")
        } else if !is_selected(&self.name) {
            Some("it was not chosen")
        } else {
            None
        }
    }

    /// Returns what went wrong. A panic fails only this recipe.
    fn run(&self, server: &OwnServer) -> Vec<String> {
        let faults = std::panic::catch_unwind(|| run_page(&self.page, &self.text, "server", ServerChoice::Own(server)));
        let mut faults = faults.unwrap_or_else(|_| vec!["The page could not be run to its end.".to_owned()]);

        // The pages ask from localhost, which no firewall stops.
        if let Some((_, site, beginning)) = SITES.iter().find(|(name, ..)| *name == self.name) {
            let answer = server.request_site(site);
            if !answer.starts_with(beginning) {
                faults.push(format!("From outside, {site} does not answer `{beginning}`, but:\n{answer}"));
            }
        }
        faults
    }
}
