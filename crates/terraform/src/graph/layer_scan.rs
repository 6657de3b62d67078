//! Layers as stacks: `stacks/<stack>:<layer>`. Their dependencies are found by rendering them in memory.

use super::config::StackConfig;
use super::file_reads::escape_glob;
use super::instances::{self, LayerInputs, ResolvedStack};
use super::scanned_tree::{ScanFindings, ScannedTree, join_path};
use super::stack_folders::StackFolder;
use super::terraform_folder::{TerraformFile, TerraformFolder};
use super::tree_listing::TreeListing;
use super::{HostRead, TreePlace, WarningCode, stack_key, stack_variables};
use crate::hcl;
use crate::layer::{self, LayerInspection, LayerName, OutputEntry, RenderContext, StackLayer, TreeOptions};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{FileId, JsonValue, OrderBy, Problem, Result, parallel_map::parallel_map_in_chunks};
use suil_base::template::layer_template::NodeLookup;

/// The input of a scan of layers.
pub struct LayerTree<'a> {
    pub context: &'a Arc<RenderContext>,
    /// The root, with symlinks resolved.
    pub root: &'a Path,
}

/// A scanned layer.
pub struct ScannedLayer {
    /// The folder of the layer.
    pub path: String,
    /// The folder in which Terraform would run.
    pub output: String,
    pub code: TerraformFolder,
    pub resolved: ResolvedStack,
    /// The layers whose states it reads, by key, with the places.
    pub reads: BTreeMap<String, Option<TreePlace>>,
    /// The files that it reads and that its stack does not own.
    pub watch: BTreeSet<String>,
    /// Patterns of files that it would read if they existed.
    pub globs: BTreeSet<String>,
    /// The host data that its templates read.
    pub host_reads: Vec<HostRead>,
}

/// The names of the folders in a layered tree.
struct LayerFolderNames {
    environments: String,
    stacks: String,
    base: String,
    layers: String,
    output: String,
}

impl LayerFolderNames {
    /// `None` if they are not names below the root.
    fn new(options: &TreeOptions) -> Option<LayerFolderNames> {
        let text = |path: &Path| stack_key::normalize_path(path.to_str()?).filter(|path| !path.is_empty());
        Some(LayerFolderNames {
            environments: text(&options.environments)?,
            stacks: text(&options.stacks)?,
            base: text(&options.base)?,
            layers: text(&options.layers)?,
            // An output folder outside the tree is never found in it.
            output: text(&options.output).unwrap_or_else(|| "stacks.out".to_owned()),
        })
    }
}

/// The folders of stacks that have layers.
pub fn find_layered_stacks(listing: &TreeListing, options: &TreeOptions) -> BTreeSet<String> {
    let Some(names) = LayerFolderNames::new(options) else { return BTreeSet::new() };
    if !listing.is_folder(&names.environments) {
        return BTreeSet::new();
    }
    let all = list_subfolders(listing, &names.stacks);
    all.filter(|stack| {
        listing.is_folder(&join_path(stack, &names.base)) && listing.is_folder(&join_path(stack, &names.layers))
    })
    .map(str::to_owned)
    .collect()
}

/// The visible folders directly in `path`.
fn list_subfolders<'a>(listing: &'a TreeListing, path: &'a str) -> impl Iterator<Item = &'a str> {
    let depth = path.matches('/').count() + 1;
    let below = listing.below(path).map(|(path, _)| path);
    below.filter(move |other| {
        other.len() > path.len() && other.matches('/').count() == depth && !stack_key::file_name(other).starts_with('.')
    })
}

/// The source of a folder in an output folder. Files of the base keep their names there.
pub fn find_base_folder(options: &TreeOptions, path: &str) -> Option<String> {
    let names = LayerFolderNames::new(options)?;
    let rest = path.strip_prefix(&names.stacks)?.strip_prefix('/')?;
    let (stack, rest) = rest.split_once('/')?;
    let rest = rest.strip_prefix(&names.layers)?.strip_prefix('/')?;
    let (_, rest) = rest.split_once('/')?;
    let rest = rest.strip_prefix(&names.output)?.strip_prefix('/')?;
    Some(join_path(&join_path(&join_path(&names.stacks, stack), &names.base), rest))
}

/// Scans all layers of the tree.
pub fn scan_layers(
    tree: &ScannedTree,
    layers: &LayerTree,
    stacks: &BTreeSet<String>,
    found: &mut ScanFindings,
) -> Vec<ScannedLayer> {
    let Some(names) = LayerFolderNames::new(&layers.context.options) else { return Vec::new() };
    let mut all: Vec<(String, String)> = Vec::new();
    for stack in stacks {
        let folder = join_path(stack, &names.layers);
        all.extend(list_subfolders(tree.listing, &folder).map(|path| (stack.clone(), path.to_owned())));
    }
    let looked = parallel_map_in_chunks(&all, |(_, path)| {
        let layer = StackLayer::find_in(layers.context, &layers.root.join(path)).map_err(|problem| vec![problem])?;
        Ok::<(StackLayer, LayerInspection), Vec<Problem>>((layer.clone(), layer::inspect_layer(layers.context, &layer)))
    });
    let mut owns: BTreeMap<&str, Result<StackConfig>> = BTreeMap::new();
    for stack in stacks {
        owns.insert(stack, tree.read_stack_config(stack));
    }
    let scan = LayerScan { tree, layers, names };
    let mut surveyed = Vec::new();
    for ((stack, path), looked) in all.iter().zip(looked) {
        let own = match owns.get(stack.as_str()) {
            Some(Ok(own)) => own.clone(),
            _ => continue,
        };
        match tree.read_stack_config(path) {
            Ok(over) => surveyed.extend(scan.scan_layer((stack, path), (own, over), looked, found)),
            Err(problems) => found.problems.extend(problems),
        }
    }
    found.problems.extend(owns.into_values().filter_map(Result::err).flatten());
    surveyed
}

/// A scan of all layers of a tree.
struct LayerScan<'a> {
    tree: &'a ScannedTree<'a>,
    layers: &'a LayerTree<'a>,
    names: LayerFolderNames,
}

impl LayerScan<'_> {
    fn scan_layer(
        &self,
        (stack, path): (&str, &str),
        (own, over): (StackConfig, StackConfig),
        looked: Result<(StackLayer, LayerInspection)>,
        found: &mut ScanFindings,
    ) -> Option<ScannedLayer> {
        let instance = stack_key::file_name(path);
        let output = join_path(path, &self.names.output);
        let mut code = TerraformFolder::default();
        let mut inputs = LayerInputs { output: output.clone(), ..LayerInputs::default() };
        let key = stack_key::format_key(stack, instance);
        let seen = match looked {
            Ok((layer, inspection)) => {
                match &inspection.built {
                    Ok(built) => {
                        code = self.read_rendered_code(&output, built);
                        inputs.variables = stack_variables::read_layer_variables(&built.variables);
                    }
                    Err(problems) => warn_unrendered(&key, problems, found),
                }
                Some((layer, inspection))
            }
            Err(problems) => {
                warn_unrendered(&key, &problems, found);
                None
            }
        };
        let place = StackFolder { path: stack.to_owned(), code, own };
        let mut resolved = instances::resolve_layer(self.tree, &place, instance, over, inputs, found)?;
        if resolved.environment == instance {
            resolved.environment = LayerName::new(instance).environment;
        }
        // Without a backend, Terraform stores the state beside the code.
        if resolved.backend.is_none() && seen.as_ref().is_some_and(|(_, inspection)| inspection.built.is_ok()) {
            resolved.backend = Some(("local".to_owned(), Default::default()));
        }
        let mut one = ScannedLayer {
            path: path.to_owned(),
            output,
            code: place.code,
            resolved,
            reads: BTreeMap::new(),
            watch: BTreeSet::new(),
            globs: BTreeSet::new(),
            host_reads: Vec::new(),
        };
        if let Some((layer, inspection)) = seen {
            self.record_reads(&layer, &inspection, &mut one, found);
        }
        Some(one)
    }

    /// The rendered code of a layer.
    fn read_rendered_code(&self, output: &str, built: &layer::BuiltLayer) -> TerraformFolder {
        let (tree, layers) = (self.tree, self.layers);
        let mut code = TerraformFolder { any: true, ..TerraformFolder::default() };
        let mut files: Vec<(&str, &OutputEntry)> =
            built.entries.iter().filter_map(|(name, piece)| Some((name.to_str()?, piece))).collect();
        files.retain(|(name, _)| hcl::is_code(name));
        files.order_by_key(|(name, _)| (super::terraform_folder::is_override(name), *name));
        for (name, piece) in files {
            let over = super::terraform_folder::is_override(name);
            match piece {
                OutputEntry::Text { text, source, .. } => {
                    let file =
                        source.map_or_else(|| join_path(output, name), |source| source.path().display().to_string());
                    code.add_file(
                        output,
                        &file,
                        over,
                        &TerraformFile::read(&join_path(output, name), Arc::from(text.as_str())),
                    );
                }
                OutputEntry::File(path) => {
                    let Some(file) = layer::to_tree_path(layers.root, path) else { continue };
                    match tree.cache.read_code(&tree.files, tree.listing, &file) {
                        Ok(facts) => code.add_file(output, &file, over, &facts),
                        Err(warning) => code.warnings.push(warning),
                    }
                }
                _ => {}
            }
        }
        code
    }

    /// Records the files and states that a layer reads.
    fn record_reads(
        &self,
        layer: &StackLayer,
        inspection: &LayerInspection,
        one: &mut ScannedLayer,
        found: &mut ScanFindings,
    ) {
        let LayerScan { tree, layers, names } = self;
        let mut groups =
            vec![WatchedFolder { folder: names.stacks.clone(), ends: &[".tfvars", ".tfvars.jinja", ".tf"] }];
        groups.extend(list_environment_folders(names, &layer.name));
        for other in inspection.seen.variables.values() {
            groups.push(WatchedFolder { folder: names.stacks.clone(), ends: &[".tfvars"] });
            groups.extend(list_environment_folders(names, &other.name));
            for folder in [&other.stack, &other.path] {
                groups.extend(
                    layer::to_tree_path(layers.root, folder).map(|folder| WatchedFolder { folder, ends: &[".tfvars"] }),
                );
            }
        }
        if reads_all_environments(inspection) {
            let all = list_subfolders(tree.listing, &names.environments);
            groups.extend(all.map(|folder| WatchedFolder { folder: folder.to_owned(), ends: &["env.tfvars"] }));
            one.globs.insert(format!("{}/*/env.tfvars", escape_glob(&names.environments)));
        }
        for group in &groups {
            let there = tree.listing.folder(&group.folder).into_iter().flat_map(|folder| &folder.files);
            one.watch.extend(there.filter(|f| group.matches(&f.name)).map(|f| join_path(&group.folder, &f.name)));
            for end in group.ends {
                let star = if end.starts_with('.') { "*" } else { "" };
                one.globs.insert(format!("{}/{star}{end}", escape_glob(&group.folder)));
            }
        }
        one.watch.extend(inspection.seen.files.iter().filter_map(|path| layer::to_tree_path(layers.root, path)));
        for path in &one.watch {
            // The contents of these files affect the graph. Unreadable files were reported when they were read.
            let _ = tree.cache.record_file(&tree.files, tree.listing, path);
        }
        // Files in its own folder and in that of its stack belong to the layer; the folders of other layers do not.
        let (own, stack) = (format!("{}/", one.path), format!("{}/", one.resolved.path));
        let others = format!("{stack}{}/", names.layers);
        one.watch.retain(|path| !path.starts_with(&own) && (!path.starts_with(&stack) || path.starts_with(&others)));
        one.host_reads = inspection.seen.lookups.iter().map(|asked| to_host_read(inspection, asked)).collect();
        for (path, asked) in &inspection.seen.states {
            let Some(path) = layer::to_tree_path(layers.root, path) else { continue };
            let stack = stack_key::parent_folder(stack_key::parent_folder(&path));
            let to = stack_key::format_key(stack, stack_key::file_name(&path));
            let at = find_call(inspection, &["output(", "resource("], |line| {
                usize::from(line.contains(stack_key::file_name(stack)))
                    + 2 * usize::from(asked.iter().any(|name| line.contains(name)))
            });
            match tree.listing.is_folder(&path) {
                true => {
                    one.reads.insert(to, at);
                }
                false => {
                    let from = &one.resolved.key;
                    let message = format!("{from}: reads the state of {to}: this layer does not exist in this tree");
                    found.warn(WarningCode::UnknownDependency, super::edges::format_arrow(from, &to), message, at);
                }
            }
        }
    }
}

fn warn_unrendered(key: &str, problems: &[Problem], found: &mut ScanFindings) {
    let first = problems.first();
    let words = first.map(|problem| problem.what.as_str()).unwrap_or("unknown reason");
    let at = first.and_then(|problem| problem.place).map(TreePlace::from);
    found.warn(WarningCode::LayerUnrendered, key, format!("{key} cannot be rendered: {words}"), at);
}

/// The place of the backend in the code of a layer; `None` if it cannot be rendered, or has no backend.
pub fn find_layer_backend(layers: &LayerTree, folder: &str) -> Option<TreePlace> {
    let layer = StackLayer::find_in(layers.context, &layers.root.join(folder)).ok()?;
    let built = layer::inspect_layer(layers.context, &layer).built.ok()?;
    let mut found: Vec<(bool, TreePlace)> = Vec::new();
    for (name, piece) in &built.entries {
        let Some(name) = name.to_str().filter(|name| hcl::is_code(name)) else { continue };
        let blocks = match piece {
            OutputEntry::Text { text, source: Some(source), .. } => {
                hcl::find_backends(FileId::new(source.path(), text.as_str())).items
            }
            OutputEntry::File(path) => {
                layers.context.sources.text(path).map_or(Vec::new(), |file| hcl::find_backends_json(file).items)
            }
            _ => continue,
        };
        found.extend(
            blocks.iter().map(|block| (super::terraform_folder::is_override(name), TreePlace::from(block.place))),
        );
    }
    // Settings in override files replace the others.
    found.into_iter().enumerate().max_by_key(|(number, (over, _))| (*over, *number)).map(|(_, (_, at))| at)
}

/// A folder whose files are read, with the endings of their names.
struct WatchedFolder {
    folder: String,
    ends: &'static [&'static str],
}

impl WatchedFolder {
    fn matches(&self, name: &str) -> bool {
        let is = |end: &&str| if end.starts_with('.') { name.ends_with(end) } else { name == *end };
        !name.starts_with('.') && self.ends.iter().any(is)
    }
}

/// The files that a layer reads in the folders of its environment.
fn list_environment_folders(names: &LayerFolderNames, name: &LayerName) -> Vec<WatchedFolder> {
    let own = join_path(&names.environments, &name.environment);
    let sub =
        name.subenvironment.as_ref().map(|sub| WatchedFolder { folder: join_path(&own, sub), ends: &[".tfvars"] });
    [Some(WatchedFolder { folder: own, ends: &["env.tfvars"] }), sub].into_iter().flatten().collect()
}

/// The source texts of a layer, with their files.
fn list_source_files(inspection: &LayerInspection) -> impl Iterator<Item = FileId> {
    let pieces = inspection.built.iter().flat_map(|built| built.entries.values());
    pieces.filter_map(|piece| match piece {
        OutputEntry::Text { source, .. } => *source,
        OutputEntry::Template(file) => Some(*file),
        _ => None,
    })
}

/// True if a layer may use the data of all environments: a text contains `stacks_environments`, or uses all variables
/// at once.
fn reads_all_environments(inspection: &LayerInspection) -> bool {
    list_source_files(inspection).any(|file| {
        let text = file.text();
        text.contains("stacks_environments") || crate::layer::uses_all_variables(&text)
    })
}

/// The host data that a template reads. Errors in the lookup are reported when the layer is rendered.
fn to_host_read(inspection: &LayerInspection, asked: &NodeLookup) -> HostRead {
    let text = |key: &str| asked.keys.get(key).and_then(JsonValue::as_str);
    let role = text("role");
    let at = find_call(inspection, &["lookup("], |line| {
        let word = |word: Option<&str>| usize::from(word.is_some_and(|word| line.contains(word)));
        4 * word(Some(&asked.field)) + 2 * word(role) + word(text("nodes"))
    });
    HostRead {
        field: asked.field.clone(),
        nodes: text("nodes").unwrap_or("*").to_owned(),
        role: role.map(str::to_owned),
        module: text("module").map(str::to_owned),
        groups: asked.keys.get("where").map(list_groups).unwrap_or_default(),
        environment: text("environment").map(str::to_owned),
        facts: text("from") == Some("facts"),
        at,
    }
}

/// The keys of `where`, each with its one or several values.
fn list_groups(conditions: &JsonValue) -> Vec<(String, Vec<String>)> {
    let JsonValue::Map(conditions) = conditions else { return Vec::new() };
    let to_name = |value: &JsonValue| value.as_str().map_or_else(|| value.to_json_line(), str::to_owned);
    let list_names = |value: &JsonValue| match value {
        JsonValue::List(items) => items.iter().map(to_name).collect(),
        one => vec![to_name(one)],
    };
    conditions.iter().map(|(key, value)| (key.clone(), list_names(value))).collect()
}

/// The place of a lookup: the line with one of these calls that `fits` best.
fn find_call(inspection: &LayerInspection, calls: &[&str], fits: impl Fn(&str) -> usize) -> Option<TreePlace> {
    let mut best: Option<(usize, TreePlace)> = None;
    for file in list_source_files(inspection) {
        for (number, line) in file.text().lines().enumerate() {
            let Some(column) = calls.iter().find_map(|call| line.find(call)) else { continue };
            let fits = fits(line);
            if best.as_ref().is_none_or(|(known, _)| fits > *known) {
                let before = line.get(..column).unwrap_or_default().chars().count();
                let at = TreePlace {
                    file: file.path().display().to_string(),
                    line: number as u32 + 1,
                    column: before as u32 + 1,
                };
                best = Some((fits, at));
            }
        }
    }
    best.map(|(_, at)| at)
}
