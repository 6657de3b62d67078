//! Compares the dialect with the results of Ansible itself, which `tests/data/ansible_templates record` writes.

use crate::core::{PlainValue, Problem};
use crate::template::{ModuleFiles, ModuleTemplates, RenderRequest, RenderedText, TemplateDialect};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

struct FilesInMemory(BTreeMap<String, String>);

impl ModuleFiles for FilesInMemory {
    fn read(&self, path: &str) -> Result<Option<Arc<[u8]>>, Problem> {
        Ok(self.0.get(path).map(|text| text.as_bytes().into()))
    }

    fn walk(&self, folder: &str) -> Result<Vec<String>, Problem> {
        Ok(self.0.keys().filter(|path| path.starts_with(folder)).cloned().collect())
    }

    fn display_path(&self, path: &str) -> PathBuf {
        path.into()
    }

    fn real_path(&self, _: &str) -> Option<PathBuf> {
        None
    }
}

fn read_cases() -> PlainValue {
    let path = Path::new("../../tests/templates/ansible.json");
    PlainValue::from_json(&std::fs::read_to_string(path).expect("cases")).expect("JSON")
}

fn get_text<'a>(value: &'a PlainValue, key: &str) -> Option<&'a str> {
    value.get(key).and_then(PlainValue::as_str)
}

/// Renders with the files of the cases. Null under the key `unset` is an unset field, which Ansible did not get.
fn render(cases: &PlainValue, template: &str, vars: &PlainValue) -> Result<RenderedText, Problem> {
    let files = cases.get("files").and_then(PlainValue::as_map).expect("files").iter();
    let files = files.map(|(path, text)| (path.clone(), text.as_str().expect("text").to_owned()));
    let files = FilesInMemory(files.chain([("templates/t.j2".to_owned(), template.to_owned())]).collect());
    let unset = BTreeSet::from(["unset".to_owned()]);
    let request = RenderRequest { name: "t.j2", vars, dialect: TemplateDialect::Ansible, unset };
    ModuleTemplates::new("app", Arc::new(files)).render_request(&request)
}

/// A case has Ansible's result in `want`, unless Ansible fails. `refused` and `warning` are parts of suil's messages.
#[test]
fn templates_give_the_bytes_of_ansible_or_a_message() {
    let all = read_cases();
    let cases = all.get("cases").and_then(PlainValue::as_list).expect("cases");
    assert!(cases.len() > 200);
    let mut differences = Vec::new();
    for case in cases {
        let template = get_text(case, "template").expect("template");
        let found = render(&all, template, all.get("variables").expect("variables"));
        let found = found.map(|done| (done.text, done.warnings.iter().map(|one| &*one.what).collect::<String>()));
        let is_right = match (&found, get_text(case, "refused"), get_text(case, "warning")) {
            (Err(problem), Some(words), _) => problem.what.contains(words),
            (Err(_), None, _) => case.get("want").is_none(),
            (Ok((_, warnings)), None, Some(words)) => warnings.contains(words),
            (Ok((text, warnings)), None, None) => warnings.is_empty() && Some(&**text) == get_text(case, "want"),
            (Ok(_), Some(_), _) => false,
        };
        if !is_right {
            let found = found.map_err(|problem| problem.what);
            differences.push(format!("{template:?}\n  wanted {:?}\n  found {found:?}", get_text(case, "want")));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn facts_have_the_names_of_ansible_and_missing_ones_are_left_out() {
    let template = "{{ group_names }} {{ ansible_hostname }} {{ ansible_domain }} {{ ansible_default_ipv4.address }} \
        {{ ansible_default_ipv6.address | default('none') }} {{ ansible_all_ipv4_addresses }} {{ ansible_os_family }} \
        {{ ansible_distribution }} {{ ansible_distribution_release }} {{ ansible_distribution_version }} \
        {{ ansible_facts['distribution_major_version'] }} {{ ansible_facts.virtualization_type }}";
    let vars = "suil: {roles: [web, eu], hostname: a.example.com, fqdn: a.example.com, address: 192.0.2.1, address6: null, \
        addresses: [192.0.2.1, '2001:db8::1'], family: debian, id: ubuntu, codename: noble, version: '24.04', \
        virtualization: qemu}";
    let cases = read_cases();
    let found = render(&cases, template, &PlainValue::from_yaml(vars).expect("YAML")).expect("rendered");
    assert_eq!(found.text, "['eu', 'web'] a example.com 192.0.2.1 none ['192.0.2.1'] Debian Ubuntu noble 24.04 24 kvm");
    assert_eq!(found.warnings, []);
    let unprobed = PlainValue::from_yaml("suil: {family: null, hostname: null}").expect("YAML");
    assert_eq!(render(&cases, "{{ ansible_facts }}", &unprobed).expect("rendered").text, "{'system': 'Linux'}");
}

/// `ansible -m setup` in a container of systemd-nspawn gives `container` and `guest`, lists its link-local address, and
/// has no `default_ipv6.address` without a default route.
#[test]
fn facts_of_a_container_are_those_of_ansible_or_give_a_warning() {
    let vars = "suil: {address6: 'fd00::5', addresses: ['fd00::5'], virtualization: systemd-nspawn}";
    let render =
        |template| render(&read_cases(), template, &PlainValue::from_yaml(vars).expect("YAML")).expect("rendered");
    assert_eq!(render("{{ ansible_virtualization_type }} {{ ansible_virtualization_role }}").text, "container guest");
    for template in ["{{ ansible_all_ipv6_addresses }}", "{{ ansible_facts.default_ipv6.address }}"] {
        assert_eq!(render(template).warnings.len(), 1, "{template}");
    }
}

#[test]
fn places_are_those_of_the_text_before_its_rewrites() {
    let cases = read_cases();
    for (template, want) in [
        ("#jinja2: lstrip_blocks: True\n{{ a.b['c'] | default(1) }} {{ nothing }}", (2, 32, 7)),
        ("{% set l = [] %}{{ l.append('\\/') }}{{ '%s' % 1 }}{{ 1 | nofilter }}", (1, 58, 8)),
        ("#jinja2: trim_blocks: True, lstrip_block: True\n", (1, 29, 18)),
    ] {
        let place =
            render(&cases, template, &PlainValue::map()).err().and_then(|problem| problem.place).expect(template);
        assert_eq!((place.line, place.column, place.width), want, "{template}");
        assert_eq!(&*place.file.text(), template);
    }
}
