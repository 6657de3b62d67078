//! A repository of an installation of the App.

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Repository {
    pub id: i64,
    /// `owner/name`.
    pub name: String,
    pub installation: i64,
    /// The default branch.
    pub branch: String,
    pub is_active: bool,
    /// The last valid `stackorder.yaml` of the default branch.
    pub config: Option<String>,
}

impl Repository {
    pub fn owner(&self) -> &str {
        self.name.split('/').next().unwrap_or_default()
    }
}
