//! A Terraform state of format 4: its head, and resources with their instances. Unknown parts are not changed.

use super::state_json::StateJson;
use super::terraform_address::{
    self, AddressModule, AddressResource, TerraformAddress, TerraformInstanceKey, TerraformResourceMode,
};
use indexmap::IndexMap;
use suil_base::core::{OrderBy, Problem, Result, digest::sha256};

/// A state. For a layer without one, [`TerraformState::empty`] is used.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TerraformState {
    /// Everything except the resources, whose position is kept.
    head: IndexMap<String, StateJson>,
    groups: Vec<StateResource>,
}

/// A resource in one module, with its instances.
#[derive(Clone, PartialEq, Eq, Debug)]
struct StateResource {
    module: Vec<AddressModule>,
    mode: TerraformResourceMode,
    kind: String,
    name: String,
    /// Everything except the instances, whose position is kept.
    head: IndexMap<String, StateJson>,
    instances: Vec<StateInstance>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct StateInstance {
    key: TerraformInstanceKey,
    /// The key of an object that Terraform will still destroy.
    deposed: Option<String>,
    object: IndexMap<String, StateJson>,
}

/// An object in a state, for a list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StateItem {
    pub address: TerraformAddress,
    pub provider: String,
    pub deposed: Option<String>,
    pub tainted: bool,
}

/// The two states after a transfer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StateTransfer {
    pub source: TerraformState,
    pub target: TerraformState,
    /// The old and the new address of every instance, in order.
    pub pairs: Vec<(TerraformAddress, TerraformAddress)>,
}

impl TerraformState {
    /// Parses a state. Blank text means no state. `whose` names the layer for messages.
    ///
    /// # Errors
    /// It is not a state of format 4. The message quotes nothing from it.
    pub fn parse(bytes: &[u8], whose: &str) -> Result<Option<TerraformState>, Problem> {
        let wrong = |why: &str| {
            Problem::new(format!("the state of `{whose}` cannot be read: {why}"))
                .expected("expected a state of format 4, as Terraform has written it since 0.12")
        };
        let text = std::str::from_utf8(bytes).map_err(|_| wrong("it is not UTF-8"))?;
        if text.trim().is_empty() {
            return Ok(None);
        }
        let json = StateJson::parse(text).map_err(|why| wrong(&why))?;
        TerraformState::read(json).map(Some).map_err(|why| wrong(&why))
    }

    fn read(json: StateJson) -> Result<TerraformState, String> {
        let StateJson::Map(mut head) = json else { return Err("it is not an object".to_owned()) };
        match head.get("version").and_then(StateJson::as_u64) {
            Some(4) => {}
            Some(other) => return Err(format!("its format is {other}")),
            None => return Err("it has no `version`".to_owned()),
        }
        if head.get("serial").and_then(StateJson::as_u64).is_none() {
            return Err("its `serial` is not a whole number".to_owned());
        }
        if head.get("lineage").and_then(StateJson::as_str).is_none_or(str::is_empty) {
            return Err("it has no `lineage`".to_owned());
        }
        let mut groups = Vec::new();
        match head.insert("resources".to_owned(), StateJson::Null) {
            None | Some(StateJson::Null) => {}
            Some(StateJson::List(items)) => {
                for (at, item) in items.into_iter().enumerate() {
                    groups.push(StateResource::read(item).map_err(|why| format!("resource {}: {why}", at + 1))?);
                }
            }
            Some(_) => return Err("its `resources` are not a list".to_owned()),
        }
        Ok(TerraformState { head, groups })
    }

    /// An empty state, for a layer that has none. Its first serial is 1.
    pub fn empty(lineage: &str, terraform: &str) -> TerraformState {
        let head = [
            ("version", StateJson::number(4)),
            ("terraform_version", StateJson::text(terraform)),
            ("serial", StateJson::number(0)),
            ("lineage", StateJson::text(lineage)),
            ("outputs", StateJson::Map(IndexMap::new())),
            ("resources", StateJson::Null),
            ("check_results", StateJson::Null),
        ];
        TerraformState {
            head: head.into_iter().map(|(key, value)| (key.to_owned(), value)).collect(),
            groups: Vec::new(),
        }
    }

    pub fn serial(&self) -> u64 {
        self.head.get("serial").and_then(StateJson::as_u64).unwrap_or_default()
    }

    pub fn lineage(&self) -> &str {
        self.head.get("lineage").and_then(StateJson::as_str).unwrap_or_default()
    }

    /// The version of Terraform that wrote it.
    pub fn terraform(&self) -> &str {
        self.head.get("terraform_version").and_then(StateJson::as_str).unwrap_or_default()
    }

    /// Sets the serial to `serial` plus one.
    pub fn set_serial_after(&mut self, serial: u64) {
        self.head.insert("serial".to_owned(), StateJson::number(serial.saturating_add(1)));
    }

    pub fn is_empty(&self) -> bool {
        self.groups.is_empty() && self.head.get("outputs").and_then(StateJson::as_map).is_none_or(IndexMap::is_empty)
    }

    /// All objects, in Terraform's order.
    pub fn items(&self) -> Vec<StateItem> {
        let of = |group: &StateResource, instance: &StateInstance| StateItem {
            address: group.address(&instance.key),
            provider: group.provider().to_owned(),
            deposed: instance.deposed.clone(),
            tainted: instance.object.get("status").and_then(StateJson::as_str) == Some("tainted"),
        };
        let all = self.groups.iter().flat_map(|group| group.instances.iter().map(move |instance| of(group, instance)));
        let mut items: Vec<StateItem> = all.collect();
        items.order_by(|a, b| a.address.cmp(&b.address).then_with(|| a.deposed.cmp(&b.deposed)));
        items
    }

    /// The addresses of all instances, in Terraform's order.
    pub fn addresses(&self) -> Vec<TerraformAddress> {
        let mut addresses: Vec<TerraformAddress> = self.items().into_iter().map(|item| item.address).collect();
        addresses.dedup();
        addresses
    }

    /// The instances that an address includes.
    pub fn covered(&self, address: &TerraformAddress) -> Vec<TerraformAddress> {
        self.addresses().into_iter().filter(|at| address.covers(at)).collect()
    }

    /// True if only the serial differs.
    pub fn is_same(&self, other: &TerraformState) -> bool {
        let plain = |state: &TerraformState| {
            let mut state = state.clone();
            state.head.shift_remove("serial");
            state
        };
        plain(self) == plain(other)
    }

    /// An object that occurs twice.
    pub fn find_duplicate(&self) -> Option<TerraformAddress> {
        let items = self.items();
        let same = |(a, b): &(&StateItem, &StateItem)| a.address == b.address && a.deposed == b.deposed;
        items.iter().zip(items.iter().skip(1)).find(same).map(|(item, _)| item.address.clone())
    }

    /// The state in Terraform's own format.
    pub fn to_json(&self) -> StateJson {
        let mut head = self.head.clone();
        head.insert("resources".to_owned(), StateJson::List(self.groups.iter().map(StateResource::to_json).collect()));
        StateJson::Map(head)
    }

    pub fn text(&self) -> String {
        self.to_json().pretty()
    }

    /// The digest of its content without serial and Terraform version. It does not depend on the order of resources,
    /// instances, dependencies or keys.
    pub fn digest(&self) -> String {
        self.digest_with_lineage(self.lineage())
    }

    /// The digest that it would have with another lineage. A remote backend gives its first state a lineage of its own,
    /// whichever was pushed.
    pub fn digest_with_lineage(&self, lineage: &str) -> String {
        let mut lines: Vec<String> = Vec::new();
        for group in &self.groups {
            let mut head = group.head.clone();
            head.shift_remove("instances");
            let head = sort_json(&StateJson::Map(head)).line();
            lines.extend(group.instances.iter().map(|instance| {
                let object = sort_json(&StateJson::Map(instance.object.clone())).line();
                format!("{}\n{head}\n{object}", group.address(&instance.key))
            }));
        }
        lines.sort();
        let outputs = self.head.get("outputs").map(sort_json).unwrap_or_default();
        lines.push(outputs.line());
        lines.push(lineage.to_owned());
        sha256(lines.join("\n").as_bytes())
    }

    /// All objects with their addresses, including those that Terraform will still destroy.
    pub fn objects(&self) -> impl Iterator<Item = (TerraformAddress, StateJson)> {
        let of = |group: &StateResource, instance: &StateInstance| {
            (group.address(&instance.key), StateJson::Map(instance.object.clone()))
        };
        self.groups.iter().flat_map(move |group| group.instances.iter().map(move |instance| of(group, instance)))
    }

    fn group(&self, like: &StateResource) -> Option<usize> {
        self.groups.iter().position(|group| group.same(like))
    }
}

/// The same value with sorted keys. Lists that represent sets are sorted, too.
fn sort_json(json: &StateJson) -> StateJson {
    match json {
        StateJson::Map(map) => {
            let mut pairs: Vec<(String, StateJson)> =
                map.iter().map(|(key, item)| (key.clone(), sort_json(item))).collect();
            for (key, item) in &mut pairs {
                if let (true, StateJson::List(items)) = (key == "dependencies" || key == "sensitive_attributes", item) {
                    items.sort_by_cached_key(StateJson::line);
                }
            }
            pairs.order_by(|(a, _), (b, _)| a.cmp(b));
            StateJson::Map(pairs.into_iter().collect())
        }
        StateJson::List(items) => StateJson::List(items.iter().map(sort_json).collect()),
        other => other.clone(),
    }
}

impl StateResource {
    fn read(json: StateJson) -> Result<StateResource, String> {
        let StateJson::Map(mut head) = json else { return Err("it is not an object".to_owned()) };
        let text = |key: &str| head.get(key).and_then(StateJson::as_str).map(str::to_owned);
        let needed = |key: &str| text(key).ok_or_else(|| format!("it has no `{key}`"));
        let module = terraform_address::TerraformAddress::parse_module(&text("module").unwrap_or_default())
            .map_err(|e| format!("`module`: {e}"))?;
        let mode = TerraformResourceMode::of(&needed("mode")?).ok_or("its `mode` is unknown")?;
        let (kind, name) = (needed("type")?, needed("name")?);
        let items = match head.insert("instances".to_owned(), StateJson::Null) {
            None | Some(StateJson::Null) => Vec::new(),
            Some(StateJson::List(items)) => items,
            Some(_) => return Err("its `instances` are not a list".to_owned()),
        };
        let instances = items.into_iter().map(StateInstance::read).collect::<Result<_, _>>()?;
        Ok(StateResource { module, mode, kind, name, head, instances })
    }

    fn address(&self, key: &TerraformInstanceKey) -> TerraformAddress {
        let (kind, name) = (self.kind.clone(), self.name.clone());
        let resource = AddressResource { mode: self.mode, kind, name, key: key.clone() };
        TerraformAddress { module: self.module.clone(), resource: Some(resource) }
    }

    fn provider(&self) -> &str {
        self.head.get("provider").and_then(StateJson::as_str).unwrap_or_default()
    }

    fn same(&self, other: &StateResource) -> bool {
        self.module == other.module && self.mode == other.mode && self.kind == other.kind && self.name == other.name
    }

    /// The same resource without instances, at the place of `address`.
    fn moved_to(&self, address: &TerraformAddress) -> StateResource {
        let mut group = StateResource { instances: Vec::new(), module: address.module.clone(), ..self.clone() };
        if let Some(resource) = &address.resource {
            group.name.clone_from(&resource.name);
        }
        group.head.insert("name".to_owned(), StateJson::text(&group.name));
        group.head.shift_remove("module");
        if !group.module.is_empty() {
            group.head.shift_insert(
                0,
                "module".to_owned(),
                StateJson::text(terraform_address::format_module(&group.module)),
            );
        }
        group
    }

    fn to_json(&self) -> StateJson {
        let mut head = self.head.clone();
        let instances = self.instances.iter().map(|instance| StateJson::Map(instance.object.clone())).collect();
        head.insert("instances".to_owned(), StateJson::List(instances));
        StateJson::Map(head)
    }
}

impl StateInstance {
    fn read(json: StateJson) -> Result<StateInstance, String> {
        let StateJson::Map(object) = json else { return Err("an instance is not an object".to_owned()) };
        let key = match object.get("index_key") {
            None | Some(StateJson::Null) => TerraformInstanceKey::None,
            Some(StateJson::Text(text)) => TerraformInstanceKey::Text(text.clone()),
            Some(number) => TerraformInstanceKey::Number(
                number.as_u64().ok_or("an `index_key` is neither text nor a whole number")?,
            ),
        };
        let deposed =
            object.get("deposed").and_then(StateJson::as_str).filter(|key| !key.is_empty()).map(str::to_owned);
        Ok(StateInstance { key, deposed, object })
    }

    /// The same object with another key.
    fn with_key(mut self, key: &TerraformInstanceKey) -> StateInstance {
        self.object.shift_remove("index_key");
        let index = match key {
            TerraformInstanceKey::None => None,
            TerraformInstanceKey::Number(number) => Some(StateJson::number(*number)),
            TerraformInstanceKey::Text(text) => Some(StateJson::text(text)),
        };
        if let Some(index) = index {
            self.object.shift_insert(0, "index_key".to_owned(), index);
        }
        self.key = key.clone();
        self
    }
}

mod transfer_instances;
pub use transfer_instances::{transfer_instances, unknown_address_problem};

#[cfg(test)]
pub(super) mod tests;
