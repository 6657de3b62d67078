//! Renders a template for module code: chooses its dialect, and finds the fields that are not set.

use super::arguments::StarlarkArguments;
use super::call::ModuleContext;
use super::config_reads::{ConfigRead, HEADER_KEY};
use super::evaluation_trace::RenderedTemplate;
use super::starlark_mapping::{as_dict, is_in_own_config};
use super::value_conversion::to_plain_value;
use parking_lot::Mutex;
use starlark::values::Value;
use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use suil_base::core::{PlainList, PlainValue, Problem};
use suil_base::template::{RenderRequest, RenderedText, TemplateDialect};

/// The variable of `main.star` that sets the dialect of all templates of the module.
const MODULE_DIALECT: &str = "template_dialect";

const DIALECTS: &str = "expected \"ansible\" or \"suil\"";

/// Takes the argument `dialect`.
pub fn take_dialect(args: &mut StarlarkArguments) -> Result<Option<TemplateDialect>, Problem> {
    let Some(name) = args.text("dialect")? else { return Ok(None) };
    let unknown = || args.problem(format_args!("the dialect `{name}` is unknown")).expected(DIALECTS);
    TemplateDialect::parse(&name).map(Some).ok_or_else(unknown)
}

impl ModuleContext {
    /// Converts the `vars` of a template; the default is the config. Values that keep their names from the config are not
    /// recorded here, because `render` records the values that the template uses.
    pub fn convert_template_vars(&self, vars: Option<Value>) -> Result<PlainValue, String> {
        let config: &PlainValue = &self.config_for(ConfigRead::NullKeys).plain;
        let Some(vars) = vars else { return Ok(config.clone()) };

        // The code may have added something to a list in the config.
        let converted = self.reads.ignore(|| to_plain_value(vars))?;
        if is_in_own_config(vars, &[]) && converted == *config {
            return Ok(converted);
        }

        let Some(entries) = as_dict(vars) else { return to_plain_value(vars) };
        for (key, value) in entries.iter() {
            if key.unpack_str() != Some(HEADER_KEY) || !is_in_own_config(value, &[HEADER_KEY]) {
                to_plain_value(value)?;
            }
        }
        Ok(converted)
    }

    /// Renders a template of the module. The variable `suil` is always available.
    pub fn render(
        &self,
        name: &str,
        mut vars: PlainValue,
        dialect: Option<TemplateDialect>,
    ) -> Result<String, Problem> {
        let config = &self.config_for(ConfigRead::NullKeys).plain;
        if vars.get("suil").is_none()
            && let Some(header) = config.get("suil")
        {
            vars.set("suil", header.clone());
        }

        let dialect = dialect.map_or_else(|| self.read_module_dialect(), Ok)?;
        if dialect == TemplateDialect::Ansible {
            self.reads.add(ConfigRead::Untracked);
            self.add_imported_variables(name, &mut vars)?;
        }

        let request = RenderRequest { name, vars: &vars, dialect, unset: list_null_keys(&vars) };
        let rendered = self.find_or_render(&request)?;
        self.add_warnings(rendered.warnings);

        // Any variable may come from the config. The family says whether the node was probed.
        self.reads.add_value(&["suil", "family"]);
        for variable in &rendered.read_variables {
            match variable.as_str() {
                "config" => self.reads.add_value(&[]),
                key => self.reads.add_value(&[key]),
            }
        }

        if let Some(story) = &self.story {
            let pieces = self.inner.templates().find_spans(&request, &rendered.text);
            let text = rendered.text.clone().into();
            story.borrow_mut().rendered.push(RenderedTemplate { template: name.to_owned(), text, pieces });
        }
        Ok(rendered.text)
    }

    fn find_or_render(&self, request: &RenderRequest<'_>) -> Result<RenderedText, Problem> {
        if let Some(shared) = self.inner.shared_renderings.find(request) {
            return Ok(shared);
        }

        let rendered = self.inner.templates().render_request(request)?;
        self.inner.shared_renderings.add(request, &rendered);
        Ok(rendered)
    }

    fn read_module_dialect(&self) -> Result<TemplateDialect, Problem> {
        let program = self.inner.program().ok().flatten();
        let value = program.and_then(|program| program.frozen.get_option(MODULE_DIALECT).ok()?);
        let Some(value) = value else { return Ok(TemplateDialect::Suil) };
        value.unpack_str().and_then(TemplateDialect::parse).ok_or_else(|| {
            Problem::new(format!("module `{}`: `{MODULE_DIALECT}` is not a dialect", self.inner.name))
                .expected(DIALECTS)
        })
    }
}

/// Data has no nulls, so a null is a field without a value. Keys count by name, because code may pass any part of the
/// config.
pub(super) fn list_null_keys(value: &PlainValue) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    collect_null_keys(value, &mut keys);
    keys
}

/// A lookup over all nodes is in the config of each node, and is searched only once.
fn list_shared_null_keys(items: &Arc<Vec<PlainValue>>) -> BTreeSet<String> {
    /// While the weak reference exists, no other list can get its address.
    type SearchedList = (Weak<Vec<PlainValue>>, BTreeSet<String>);
    static RECENT: Mutex<Vec<SearchedList>> = Mutex::new(Vec::new());
    const MOST_LISTS: usize = 32;

    if let Some((_, keys)) = RECENT.lock().iter().find(|(list, _)| list.as_ptr() == Arc::as_ptr(items)) {
        return keys.clone();
    }

    let mut keys = BTreeSet::new();
    items.iter().for_each(|item| collect_null_keys(item, &mut keys));

    let mut recent = RECENT.lock();
    recent.insert(0, (Arc::downgrade(items), keys.clone()));
    recent.truncate(MOST_LISTS);
    keys
}

fn collect_null_keys(value: &PlainValue, keys: &mut BTreeSet<String>) {
    match value {
        PlainValue::List(PlainList::Shared(items)) => keys.extend(list_shared_null_keys(items)),
        PlainValue::List(items) => items.iter().for_each(|item| collect_null_keys(item, keys)),
        PlainValue::Map(map) => {
            keys.extend(map.iter().filter(|(_, item)| item.is_null()).map(|(key, _)| key.clone()));
            map.values().for_each(|item| collect_null_keys(item, keys));
        }
        _ => {}
    }
}
