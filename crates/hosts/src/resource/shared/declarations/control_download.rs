//! A content that the control machine, on which suil runs, downloads for a node.

/// A download by the control machine, for nodes that cannot reach the server. suil uploads the file.
#[derive(Clone, PartialEq, Eq)]
pub struct ControlDownload {
    pub url: String,
    /// `Name: value`; secret.
    pub headers: Vec<String>,
    pub sha256: Option<String>,
    /// The file must contain exactly the OpenPGP keys with these fingerprints. If there are none, it can be anything.
    pub fingerprints: Vec<String>,
}

impl std::fmt::Debug for ControlDownload {
    /// Never prints the headers.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ControlDownload({}, {} headers)", self.url, self.headers.len())
    }
}
