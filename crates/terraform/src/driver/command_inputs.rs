//! The settings of a stack for each start of Terraform: environment variables, backend settings and variable files.

use super::{SecretFile, SecretSource, WorkingFolder, backend_secrets::hide_secret_settings};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;
use suil_base::core::Problem;
use tempfile::TempPath;

/// The settings of a stack. Without any, commands run as they are.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CommandInputs {
    /// Environment variables, with the values for commands that only read and for those that change something. `None`
    /// removes the variable.
    pub environment: Vec<(String, [Option<String>; 2])>,
    /// The values of `-backend-config`.
    pub backend: Vec<String>,
    /// The values of `-var-file`.
    pub variables: Vec<PathBuf>,
    /// True if the backend, the encryption or the source of a module has variables. Then OpenTofu needs the files for each
    /// command.
    pub needs_variables: bool,
    /// True if the code has an ephemeral variable. A saved plan does not contain its value.
    pub has_ephemeral: bool,
    /// Set if the variable files contain secrets.
    pub secrets: Option<SecretSource>,
}

/// The files that the arguments of a command name. They are removed when this is dropped.
pub(super) struct PrivateFiles {
    backend_settings: Vec<TempPath>,
    secrets: Option<SecretFile>,
}

impl PrivateFiles {
    pub fn is_empty(&self) -> bool {
        self.backend_settings.is_empty() && self.secrets.is_none()
    }
}

impl CommandInputs {
    /// The arguments of a command that runs in `folder`, together with those for the settings.
    fn complete_arguments(
        &self,
        program: &Path,
        folder: &Path,
        words: &[OsString],
        secrets: Option<&Path>,
    ) -> Vec<OsString> {
        let (name, _) = find_command(words);
        let mut more: Vec<OsString> = Vec::new();
        if name == "init" && !self.backend.is_empty() {
            if !words.iter().any(|word| ["-reconfigure", "-migrate-state", "-force-copy"].iter().any(|own| word == own))
            {
                more.push("-reconfigure".into());
            }
            more.extend(self.backend.iter().map(|entry| format!("-backend-config={entry}").into()));
        }

        if self.takes_variables(program, folder, words) {
            more.extend(self.variables.iter().map(|file| to_variable_option(file)));
        }
        // The last file wins, so the plaintext replaces the ciphertext.
        more.extend(secrets.map(to_variable_option));

        // These options come first, so that the options of a user override them.
        let start = words.iter().take_while(|word| is_option(word)).count();
        let length = if matches!(name, "state" | "workspace") { 2 } else { 1 };
        let (command, rest) = words.split_at(words.len().min(start + length));
        [command, &more, rest].concat()
    }

    fn takes_variables(&self, program: &Path, folder: &Path, words: &[OsString]) -> bool {
        match find_command(words) {
            ("apply", _) if names_saved_plan(folder, words) => self.needs_variables || self.has_ephemeral,
            ("plan" | "apply" | "destroy" | "import" | "refresh" | "console", _) => true,
            // Terraform 1.15 rejects the option for these.
            ("output" | "workspace" | "force-unlock" | "untaint", _) | ("state", "list" | "show") => {
                self.needs_variables && !is_terraform(program)
            }
            ("init" | "state" | "show" | "taint" | "validate" | "graph" | "get" | "test" | "modules", _)
            | ("providers", "") => self.needs_variables,
            _ => false,
        }
    }

    /// Decrypts the secrets for a command that needs them, or may print them. Returns their file if the command takes one.
    fn open_secrets(&self, program: &Path, folder: &Path, words: &[OsString]) -> Result<Option<SecretFile>, Problem> {
        let Some(source) = &self.secrets else { return Ok(None) };
        let (name, _) = find_command(words);

        // OpenTofu compares the files that it finds by itself with the values in a saved plan.
        let is_needed =
            self.takes_variables(program, folder, words) || name == "test" || name == "apply" && !is_terraform(program);
        if !is_needed && name != "apply" && name != "show" {
            return Ok(None);
        }
        Ok(source.open()?.filter(|_| is_needed))
    }

    fn set_environment(&self, words: &[OsString], command: &mut Command) {
        let changes = matches!(
            find_command(words),
            ("apply" | "destroy" | "import" | "refresh" | "taint" | "untaint" | "force-unlock", _)
                | ("state", "push" | "mv" | "rm" | "replace-provider")
        );
        for (name, values) in &self.environment {
            match values.get(usize::from(changes)) {
                Some(Some(value)) => command.env(name, value),
                _ => command.env_remove(name),
            };
        }
    }
}

/// Returns the command among the arguments of Terraform, and the word after it.
pub fn find_command(words: &[OsString]) -> (&str, &str) {
    let mut words = words.iter().skip_while(|word| is_option(word)).map(|word| word.to_str().unwrap_or_default());
    (words.next().unwrap_or_default(), words.next().unwrap_or_default())
}

fn is_terraform(program: &Path) -> bool {
    program.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"terraform"))
}

fn to_variable_option(file: &Path) -> OsString {
    let mut word = OsString::from("-var-file=");
    word.push(file);
    word
}

fn is_option(word: &OsStr) -> bool {
    word.as_encoded_bytes().starts_with(b"-")
}

/// True if the last argument of `apply` is a file that is not the value of an option.
fn names_saved_plan(folder: &Path, words: &[OsString]) -> bool {
    let [.., before, last] = words else { return false };
    let takes_file = ["-var-file", "-state", "-state-out", "-backup"].iter().any(|option| before == option);
    !takes_file && !is_option(last) && folder.join(last).is_file()
}

impl WorkingFolder {
    /// Makes `command` use this folder and its settings. Returns the arguments, and private files that they name, which
    /// are removed when they are dropped.
    pub(super) fn prepare(
        &self,
        command: &mut Command,
        words: &[impl AsRef<OsStr>],
    ) -> Result<(Vec<OsString>, PrivateFiles), Problem> {
        let words: Vec<OsString> = words.iter().map(|word| word.as_ref().to_owned()).collect();
        self.inputs.set_environment(&words, command);
        // Set last, so that no variable of a stack changes where it works.
        self.apply_to(command);

        let program = Path::new(command.get_program());
        let secrets = self.inputs.open_secrets(program, &self.path, &words)?;
        let mut all =
            self.inputs.complete_arguments(program, &self.path, &words, secrets.as_ref().map(SecretFile::path));

        // The user's own arguments are passed on as they are.
        let added = all.iter_mut().filter(|word| !words.contains(word));
        let backend_settings = hide_secret_settings(&self.path.join(&self.data).join("suil"), added)?;
        Ok((all, PrivateFiles { backend_settings, secrets }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_gets_the_settings_that_it_knows() {
        let inputs = |needs_variables| CommandInputs {
            backend: vec!["bucket=b".to_owned()],
            variables: vec!["/x.tfvars".into()],
            needs_variables,
            ..CommandInputs::default()
        };
        let folder = tempfile::tempdir().expect("a folder");
        std::fs::write(folder.path().join("x"), "").expect("a plan");
        for (command, plain, early) in [
            ("init -no-color", "init -reconfigure -backend-config=bucket=b -no-color", "-var-file=/x.tfvars -no-color"),
            ("plan -json", "plan -var-file=/x.tfvars -json", "plan -var-file=/x.tfvars -json"),
            ("import a.b id", "import -var-file=/x.tfvars a.b id", "import -var-file=/x.tfvars a.b id"),
            ("state push -", "state push -", "state push -var-file=/x.tfvars -"),
            ("output -json", "output -json", "output -var-file=/x.tfvars -json"),
            ("workspace select a", "workspace select a", "workspace select -var-file=/x.tfvars a"),
            ("init -migrate-state", "init -backend-config=bucket=b -migrate-state", "-migrate-state"),
            ("apply x", "apply x", "apply -var-file=/x.tfvars x"),
            ("apply -var-file x", "apply -var-file=/x.tfvars -var-file x", "-var-file x"),
            ("-no-color destroy", "-no-color destroy -var-file=/x.tfvars", "destroy -var-file=/x.tfvars"),
        ] {
            let words: Vec<OsString> = command.split(' ').map(OsString::from).collect();
            let complete = |needs| {
                inputs(needs).complete_arguments(Path::new("tofu"), folder.path(), &words, None).join(OsStr::new(" "))
            };
            assert_eq!(complete(false), plain);
            assert!(complete(true).to_string_lossy().ends_with(early), "{:?}", complete(true));
        }

        for (command, length) in [("output", 1), ("validate", 2)] {
            let words =
                inputs(true).complete_arguments(Path::new("/bin/terraform"), folder.path(), &[command.into()], None);
            assert_eq!(words.len(), length, "{words:?}");
        }
    }
}
