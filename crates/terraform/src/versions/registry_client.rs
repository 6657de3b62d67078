//! Lists the versions of modules in registries, with Terraform's registry protocol.

use super::https_client::{HttpsAddress, HttpsClient};
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::HashMap;
use std::sync::OnceLock;
use suil_base::core::Problem;

/// The default registry, for sources without a host.
const PUBLIC: &str = "registry.terraform.io";

/// Returns the token for a host, if there is one.
pub type RegistryTokens<'a> = &'a (dyn Fn(&str) -> Option<String> + Sync);

/// A client for registries. It asks each of them only once for the address at which it lists modules.
pub struct RegistryClient<'a> {
    tokens: RegistryTokens<'a>,
    web: OnceLock<Result<HttpsClient, Problem>>,
    hosts: Mutex<HashMap<String, HttpsAddress>>,
}

impl<'a> RegistryClient<'a> {
    pub fn new(tokens: RegistryTokens<'a>) -> RegistryClient<'a> {
        RegistryClient { tokens, web: OnceLock::new(), hosts: Mutex::default() }
    }

    /// The versions of the module in a `source`.
    pub fn versions(&self, source: &str) -> Result<Vec<String>, Problem> {
        let place = source.split_once("//").map_or(source, |(place, _)| place);
        let (host, module) = match place.split('/').count() {
            4 => place.split_once('/').unwrap_or((PUBLIC, place)),
            _ => (PUBLIC, place),
        };
        let list = self.find_modules_url(host)?;
        let odd = || Problem::new(format!("the registry `{host}` does not offer modules"));
        let url = list.join(&format!("{}/{module}/versions", list.path().trim_end_matches('/'))).ok_or_else(odd)?;
        let told = self.get_json(&url)?;
        let all = told.get("modules").and_then(Value::as_array).into_iter().flatten();
        let all = all.filter_map(|module| module.get("versions").and_then(Value::as_array)).flatten();
        Ok(all.filter_map(|one| one.get("version")?.as_str()).map(str::to_owned).collect())
    }

    /// Returns the address at which a host lists modules.
    fn find_modules_url(&self, host: &str) -> Result<HttpsAddress, Problem> {
        if let Some(known) = self.hosts.lock().get(host) {
            return Ok(known.clone());
        }
        let here = HttpsAddress::parse(&format!("https://{host}/.well-known/terraform.json"))
            .ok_or_else(|| Problem::new(format!("`{host}` is not a valid host of a registry")))?;
        let told = self.get_json(&here)?;
        let target = told.get("modules.v1").and_then(Value::as_str);
        let url = target.and_then(|target| here.join(target));
        let url = url.ok_or_else(|| {
            Problem::new(format!("`{host}` is not a module registry: `{here}` has no module address"))
        })?;
        self.hosts.lock().insert(host.to_owned(), url.clone());
        Ok(url)
    }

    fn get_json(&self, url: &HttpsAddress) -> Result<Value, Problem> {
        let web = self.web.get_or_init(HttpsClient::new).as_ref().map_err(Problem::clone)?;
        let (at, body) = web.get(url, (self.tokens)(url.server()).as_deref())?;
        serde_json::from_slice(&body).map_err(|e| Problem::new(format!("the response of `{at}` is not JSON: {e}")))
    }
}
