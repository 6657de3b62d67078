//! A layer: its folder, and the parts of its name.

use super::{RenderContext, TreeOptions};
use std::path::{Component, Path, PathBuf};
use suil_base::core::Problem;

/// A layer and the folders that it is rendered from.
#[derive(Clone, Debug)]
pub struct StackLayer {
    /// The layer's folder.
    pub path: PathBuf,
    /// The root, four folders above it.
    pub root: PathBuf,
    /// The stack's folder, two folders above it.
    pub stack: PathBuf,
    pub name: LayerName,
    /// The output folder.
    pub output: PathBuf,
}

/// The parts of a layer's name: `<environment>[@<subenvironment>][_<instance>]`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LayerName {
    pub environment: String,
    /// Never empty.
    pub subenvironment: Option<String>,
    pub instance: Option<String>,
}

impl LayerName {
    /// Splits a name at the first `_`, and the part before it at the first `@`.
    pub fn new(name: &str) -> LayerName {
        let (left, instance) = split_name(name, '_');
        let (environment, subenvironment) = split_name(left, '@');
        LayerName { environment: environment.to_owned(), subenvironment, instance }
    }

    /// The name of a folder with these parts.
    pub fn folder_name(&self) -> String {
        let part = |mark: char, part: &Option<String>| part.as_ref().map(|p| format!("{mark}{p}")).unwrap_or_default();
        format!("{}{}{}", self.environment, part('@', &self.subenvironment), part('_', &self.instance))
    }
}

fn split_name(text: &str, at: char) -> (&str, Option<String>) {
    match text.split_once(at) {
        Some((left, right)) => (left, Some(right.to_owned()).filter(|right| !right.is_empty())),
        None => (text, None),
    }
}

impl StackLayer {
    /// Finds the layer at `path`, which is the layer's folder or its output folder. `path` is absolute.
    ///
    /// # Errors
    /// The folder does not exist or is not deep enough, its name is invalid, or its environment does not exist.
    pub fn find(path: &Path, options: &TreeOptions) -> Result<StackLayer, Problem> {
        StackLayer::find_with(path, options, Path::is_dir)
    }

    /// The same in the files of a run, which may be those of a revision.
    pub fn find_in(context: &RenderContext, path: &Path) -> Result<StackLayer, Problem> {
        StackLayer::find_with(path, &context.options, |path| context.sources.is_folder(path))
    }

    fn find_with(path: &Path, options: &TreeOptions, is_folder: impl Fn(&Path) -> bool) -> Result<StackLayer, Problem> {
        let layer = StackLayer::from_path(path, options)?;
        if !is_folder(&layer.path) {
            return Err(Problem::new(format!("the folder `{}` does not exist", path.display())));
        }
        layer.check(options, is_folder)?;
        Ok(layer)
    }

    /// The same for a folder that need not exist.
    fn from_path(path: &Path, options: &TreeOptions) -> Result<StackLayer, Problem> {
        // An output folder may be several levels deep.
        let inside = options.output.is_relative() && path.ends_with(&options.output);
        let up = if inside { options.output.components().count() } else { 0 };
        let path = path.ancestors().nth(up).unwrap_or(path);
        let above = |count: usize| path.ancestors().nth(count);
        let (Some(stack), Some(root), Some(name)) = (above(2), above(4), path.file_name().and_then(|n| n.to_str()))
        else {
            return Err(Problem::new(format!("`{}` is not a layer: its path is too short", path.display()))
                .help("change to a folder `<root>/stacks/<stack>/layers/<layer>`, or name one"));
        };
        Ok(StackLayer {
            path: path.to_owned(),
            root: root.to_owned(),
            stack: stack.to_owned(),
            name: LayerName::new(name),
            output: path.join(&options.output),
        })
    }

    /// Another layer of the tree, which need not exist.
    pub fn other_layer(
        &self,
        stack: Option<&str>,
        name: LayerName,
        context: &RenderContext,
    ) -> Result<StackLayer, Problem> {
        let options = &context.options;
        let parts = [stack, Some(&name.environment), name.subenvironment.as_deref(), name.instance.as_deref()];
        for part in parts.into_iter().flatten() {
            if part.contains(['/', '\0']) || matches!(part, "." | "..") {
                return Err(Problem::new(format!("`{part}` is not allowed in the name of a layer")));
            }
        }
        let stack = match stack {
            Some(stack) => self.root.join(&options.stacks).join(stack),
            None => self.stack.clone(),
        };
        let path = stack.join(&options.layers).join(name.folder_name());
        let output = path.join(&options.output);
        let layer = StackLayer { path, root: self.root.clone(), stack, name, output };
        layer.check(options, |path| context.sources.is_folder(path))?;
        Ok(layer)
    }

    fn check(&self, options: &TreeOptions, is_folder: impl Fn(&Path) -> bool) -> Result<(), Problem> {
        let shown = self.display_path(&self.path);
        let environment = &self.name.environment;
        let odd = |part: &str| matches!(part, "" | "." | "..") || part.chars().any(char::is_control);
        if odd(environment) || self.name.subenvironment.as_deref().is_some_and(odd) {
            return Err(Problem::new(format!("`{shown}` is not a layer: its name does not contain an environment"))
                .expected("expected `<environment>[@<subenvironment>][_<instance>]`"));
        }
        let folder = self.environment(options);
        if !is_folder(&folder) {
            let what = format!("layer `{shown}`: environment `{environment}` does not exist");
            let help = format!("create the folder `{}`, or rename the layer", self.display_path(&folder));
            return Err(Problem::new(what).help(help));
        }
        match self.subenvironment(options) {
            Some(folder) if !is_folder(&folder) => {
                let name = self.name.subenvironment.as_deref().unwrap_or_default();
                let what = format!("layer `{shown}`: environment `{environment}` has no sub-environment `{name}`");
                Err(Problem::new(what)
                    .help(format!("create the folder `{}`, or rename the layer", self.display_path(&folder))))
            }
            _ => Ok(()),
        }
    }

    /// The folder of its environment.
    pub fn environment(&self, options: &TreeOptions) -> PathBuf {
        self.root.join(&options.environments).join(&self.name.environment)
    }

    /// The folder of its sub-environment, if its name has one.
    pub fn subenvironment(&self, options: &TreeOptions) -> Option<PathBuf> {
        self.name.subenvironment.as_ref().map(|name| self.environment(options).join(name))
    }

    /// A path for messages, relative to the root.
    pub fn display_path(&self, path: &Path) -> String {
        to_relative_path(&self.root, path).display().to_string()
    }

    /// The layer's folder for messages, relative to the root.
    pub fn label(&self) -> String {
        self.display_path(&self.path)
    }

    /// Its key in the graph of the tree: `stacks/<stack>:<layer>`.
    pub fn key(&self) -> String {
        format!("{}:{}", self.display_path(&self.stack), self.layer_name())
    }

    /// The name of the stack.
    pub fn stack_name(&self) -> String {
        to_folder_name(&self.stack)
    }

    /// The name of the layer's folder.
    pub fn layer_name(&self) -> String {
        to_folder_name(&self.path)
    }

    /// `..` for each level of the output folder below the root; empty if it is outside the root.
    pub fn path_to_root(&self) -> String {
        let depth = self.output.strip_prefix(&self.root).map_or(0, |below| below.components().count());
        vec![".."; depth].join("/")
    }
}

/// True if the layer's folder is in the files of a run. After a layer was removed, its output folder may be left.
pub fn has_layer(context: &RenderContext, folder: &Path) -> bool {
    let output = context.options.output.components().next().map(Component::as_os_str);
    match context.sources.folder(folder) {
        Ok(items) if items.is_empty() => context.sources.is_folder(folder),
        Ok(items) => items.iter().any(|item| Some(item.name.as_os_str()) != output),
        Err(_) => true,
    }
}

/// A path relative to `root`, for messages.
pub fn to_relative_path<'a>(root: &Path, path: &'a Path) -> &'a Path {
    path.strip_prefix(root).unwrap_or(path)
}

fn to_folder_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_cut_at_the_first_underscore_and_then_at_the_first_at() {
        let parts = |name: &str| {
            let LayerName { environment, subenvironment, instance } = LayerName::new(name);
            (environment, subenvironment.unwrap_or_default(), instance.unwrap_or_default())
        };
        for (name, environment, subenvironment, instance) in [
            ("harbor", "harbor", "", ""),
            ("harbor_blue", "harbor", "", "blue"),
            ("harbor@east_blue_1", "harbor", "east", "blue_1"),
            ("harbor_a@b", "harbor", "", "a@b"),
            ("harbor@_", "harbor", "", ""),
            ("_solo", "", "", "solo"),
        ] {
            assert_eq!(parts(name), (environment.to_owned(), subenvironment.to_owned(), instance.to_owned()), "{name}");
        }
    }

    #[test]
    fn a_layer_is_found_from_its_output_folder_too_and_knows_the_way_up() {
        let room = tempfile::tempdir().expect("a folder");
        let path = room.path().join("stacks/kiln/layers/harbor");
        std::fs::create_dir_all(path.join("stacks.out")).expect("a layer");
        std::fs::create_dir_all(room.path().join("environments/harbor")).expect("an environment");
        let options = TreeOptions::default();
        for from in [path.clone(), path.join("stacks.out")] {
            let layer = StackLayer::find(&from, &options).expect("a layer");
            assert_eq!((layer.label().as_str(), layer.root.as_path()), ("stacks/kiln/layers/harbor", room.path()));
            assert_eq!(layer.path_to_root(), "../../../../..");
        }
    }

    #[test]
    fn a_name_without_an_environment_is_no_layer() {
        let room = tempfile::tempdir().expect("a folder");
        std::fs::create_dir_all(room.path().join("environments")).expect("environments");
        for name in ["_solo", "..@x", "@east"] {
            let path = room.path().join("stacks/kiln/layers").join(name);
            std::fs::create_dir_all(&path).expect("a layer");
            let problem = StackLayer::find(&path, &TreeOptions::default()).expect_err("no layer");
            assert!(problem.what.ends_with("its name does not contain an environment"), "{problem:?}");
        }
    }
}
