//! The system's ssh: whether it is installed, and its version.

use crate::node::Transport;
use crate::node::session::session_process;
use tokio::sync::OnceCell;

/// The answer of `ssh -V`, which a run asks for once.
#[derive(Default)]
pub struct SystemSsh {
    /// `None` if ssh is not installed.
    version: OnceCell<Option<String>>,
}

/// From this version on, OpenSSH marks the questions that a server wrote. Before, a server could imitate the question
/// for a passphrase, and would get the remembered answer.
const MARKS_QUESTIONS: (u32, u32) = (8, 5);

impl SystemSsh {
    /// Resolves [`Transport::Auto`]: the system's ssh, or the built-in client if ssh is not installed.
    pub async fn choose_transport(&self, wanted: Transport) -> Transport {
        match wanted {
            Transport::Auto if self.read_version().await.is_none() => Transport::Russh,
            Transport::Auto => Transport::Openssh,
            other => other,
        }
    }

    /// True if suil can answer the questions of this ssh safely.
    pub(crate) async fn marks_questions(&self) -> bool {
        self.read_version().await.and_then(parse_version).is_some_and(|version| version >= MARKS_QUESTIONS)
    }

    async fn read_version(&self) -> Option<&str> {
        let ask = || async {
            match session_process::run_process(session_process::build_command("ssh").arg("-V")).await {
                Ok(output) => Some(String::from_utf8_lossy(&output.stderr).into_owned()),
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => None,
                // The login reports why ssh does not start.
                Err(_) => Some(String::new()),
            }
        };
        self.version.get_or_init(ask).await.as_deref()
    }
}

fn parse_version(text: &str) -> Option<(u32, u32)> {
    let mut numbers = text.split_once("OpenSSH_")?.1.split(|c: char| !c.is_ascii_digit());
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_as_numbers() {
        assert!(parse_version("OpenSSH_10.0p2 Debian-7, OpenSSL 3.5.1") > Some(MARKS_QUESTIONS));
        assert_eq!(parse_version("OpenSSH_8.4p1 Debian-5+deb11u3, OpenSSL 1.1.1w"), Some((8, 4)));
        assert_eq!(parse_version("Dropbear v2022.83"), None);
    }
}
