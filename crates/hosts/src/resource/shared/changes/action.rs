//! The work of an operation as a value. It becomes shell code only when it is sent, shown or hashed.

use super::package_transaction::PackageTransaction;
use super::put_script::build_put_script;
use crate::resource::shared::path::RemovalCommand;
use crate::resource::shared::{FileContent, SavedLayerPlan};
use suil_base::core::{PlainValue, shell};

/// The code that runs on the node: a POSIX sh script as root, with the functions of `collector/`, `LC_ALL=C`, the sbin
/// folders in PATH, umask 022 and `/dev/null` as stdin. Uploads are complete and verified by sha256 before it starts;
/// their paths are `$1`, `$2`, …
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OperationAction {
    pub code: ActionCode,
    pub uploads: Vec<FileUpload>,
    /// A Terraform plan that is applied on the machine where suil runs. Then nothing runs on the node, and the code only
    /// describes the step.
    pub layer: Option<SavedLayerPlan>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ActionCode {
    /// A function of `collector/`, with its arguments.
    Call {
        function: &'static str,
        args: Vec<String>,
    },
    /// Replaces a file with the only upload. `access` is `OWNER GROUP MODE`, quoted for sh.
    WriteFile {
        path: String,
        access: String,
    },
    /// Creates a folder, and the missing folders above it. `access` as for a file.
    MakeDirectory {
        path: String,
        access: String,
    },
    /// Removes a path that may be missing by then.
    RemovePath {
        path: String,
        command: RemovalCommand,
    },
    Packages(PackageTransaction),
    /// Installs all updates, and reports whether a restart is required. It leaves out the packages that match one
    /// of these patterns, or one that the module `updates` has written to the node.
    PackageUpdates(Vec<String>),
    /// Restarts the services that run replaced code. Only the node knows them, after its updates.
    OutdatedServices,
    Service {
        unit: String,
        steps: Vec<ServiceStep>,
    },
    /// Code of the user, or several steps.
    Script(String),
}

impl Default for ActionCode {
    fn default() -> ActionCode {
        ActionCode::Script(String::new())
    }
}

impl From<ActionCode> for OperationAction {
    fn from(code: ActionCode) -> OperationAction {
        OperationAction { code, uploads: Vec::new(), layer: None }
    }
}

/// The exit status of the shell function `package_refuse`: the package tool would also remove or downgrade other packages.
const NOT_ALLOWED: i32 = 77;

impl OperationAction {
    /// Returns the remedy for an exit status that has a meaning for this action.
    pub fn explain_status(&self, status: i32) -> Option<&'static str> {
        (matches!(self.code, ActionCode::Packages(_)) && status == NOT_ALLOWED).then_some(
            "if you want that, declare the other packages too, as in `packages.remove`. In a module, \
             `allow = [\"removals\"]` or `[\"downgrades\"]` lets a `package` change any other",
        )
    }

    pub fn script(script: impl Into<String>) -> OperationAction {
        ActionCode::Script(script.into()).into()
    }

    pub fn call(function: &'static str, args: impl IntoIterator<Item = impl AsRef<str>>) -> OperationAction {
        ActionCode::Call { function, args: args.into_iter().map(|arg| arg.as_ref().to_owned()).collect() }.into()
    }

    /// Calls `function SUBJECT KEY=VALUE…` with the fields of a struct. `None` and `false` are left out, and lists have commas.
    pub fn call_with(function: &'static str, subject: &str, arguments: &impl serde::Serialize) -> OperationAction {
        let format_argument = |(key, value): (&String, &PlainValue)| match value {
            PlainValue::Null | PlainValue::Bool(false) => None,
            PlainValue::Bool(true) => Some(format!("{key}=yes")),
            PlainValue::Str(text) => Some(format!("{key}={text}")),
            PlainValue::List(items) => {
                Some(format!("{key}={}", Vec::from_iter(items.iter().filter_map(PlainValue::as_str)).join(",")))
            }
            number => Some(format!("{key}={}", number.to_json_line())),
        };

        let fields = PlainValue::from_serialize(arguments);
        let words = fields.as_map().into_iter().flatten().filter_map(format_argument);
        OperationAction::call(function, std::iter::once(subject.to_owned()).chain(words))
    }

    /// Adds an upload; see [`FileUpload::beside`].
    pub fn with_upload(mut self, content: FileContent, beside: Option<&str>) -> OperationAction {
        self.uploads.push(FileUpload { content, beside: beside.map(str::to_owned) });
        self
    }

    /// Adds lines of shell code before and after its own.
    pub fn surround(&mut self, before: &str, after: &str) {
        self.code = ActionCode::Script(format!("{before}{}{after}", self.to_script()));
    }

    pub fn to_script(&self) -> String {
        let call = |function: &str, args: &[String]| {
            shell::join([function].into_iter().chain(args.iter().map(String::as_str))) + "\n"
        };
        match &self.code {
            ActionCode::Call { function, args } => call(function, args),
            ActionCode::WriteFile { path, access } => {
                let (validate, before) = (None, None);
                build_put_script(path, access, validate, before)
            }
            ActionCode::MakeDirectory { path, access } => format!("make_directory {} {access}\n", shell::quote(path)),
            ActionCode::RemovePath { path, command } => command.to_script(path),
            ActionCode::Packages(transaction) => transaction.to_script(),
            ActionCode::PackageUpdates(excluded) => {
                call("package_updates", excluded)
                    + "if reboot_why; then printf 'a restart is required: %s\\n' \"$reboot_reason\"; fi\n"
            }
            ActionCode::OutdatedServices => "restart_outdated_services\n".to_owned(),
            ActionCode::Service { unit, steps } => {
                let steps: Vec<String> = steps.iter().map(|step| step.word()).collect();
                format!("service_change {} {}\n", shell::quote(unit), steps.join(" "))
            }
            ActionCode::Script(script) => script.clone(),
        }
    }

    /// True if it runs a package tool, which continues if its session ends.
    pub fn changes_packages(&self) -> bool {
        matches!(self.code, ActionCode::Packages(_) | ActionCode::PackageUpdates(_))
    }

    /// True if it is a script that has `name` as a whole word, with or without `.service` after it.
    pub fn has_word(&self, name: &str) -> bool {
        let is_separator = |c: char| !c.is_alphanumeric() && !"-_@.".contains(c);
        let is_name = |word: &str| word.trim_end_matches(".service") == name;
        matches!(&self.code, ActionCode::Script(script) if script.split(is_separator).any(is_name))
    }

    /// True if it does one of these steps with a service.
    pub fn has_service_step(&self, wanted: &[ServiceStep]) -> bool {
        matches!(&self.code, ActionCode::Service { steps, .. } if steps.iter().any(|step| wanted.contains(step)))
    }
}

/// A step of `service_change` on the node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ServiceStep {
    /// `systemctl daemon-reload`
    ReloadUnits,
    Unmask,
    Enable,
    Disable,
    Start,
    /// Starts it, or restarts it if a package has started it meanwhile.
    StartAnew,
    Restart,
    Reload,
    /// Like `Restart`, but a stopped service stays stopped. The same holds for `TryReload`.
    TryRestart,
    TryReload,
    Stop,
    Mask,
    /// Restores the symlinks that enable or mask it, as this line of the node's undo journal has saved them.
    RestoreLinks {
        run: u64,
        line: usize,
    },
}

impl ServiceStep {
    fn word(self) -> String {
        let word = match self {
            ServiceStep::ReloadUnits => "reload-units",
            ServiceStep::Unmask => "unmask",
            ServiceStep::Enable => "enable",
            ServiceStep::Disable => "disable",
            ServiceStep::Start => "start",
            ServiceStep::StartAnew => "start-anew",
            ServiceStep::Restart => "restart",
            ServiceStep::Reload => "reload",
            ServiceStep::TryRestart => "try-restart",
            ServiceStep::TryReload => "try-reload",
            ServiceStep::Stop => "stop",
            ServiceStep::Mask => "mask",
            ServiceStep::RestoreLinks { run, line } => return format!("links:{run}:{line}"),
        };
        word.to_owned()
    }

    /// The steps after which a service runs.
    pub const STARTS: &[ServiceStep] = &[ServiceStep::Start, ServiceStep::StartAnew, ServiceStep::Restart];

    /// True if the service has read its files again afterwards.
    pub fn loads_files(self) -> bool {
        ServiceStep::STARTS.contains(&self)
            || matches!(self, ServiceStep::Reload | ServiceStep::TryRestart | ServiceStep::TryReload)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileUpload {
    pub content: FileContent,
    /// The path beside which the upload is staged, so that a rename is atomic; `None`: in the session's private folder.
    pub beside: Option<String>,
}
