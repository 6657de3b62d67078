//! The paths of the sockets of ssh's master connections: short, in a private folder, named by a hash.

use crate::node::{LoginPurpose, NodeTarget};
use rustix::fs::{Mode, Stat};
use std::io::ErrorKind;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Once;
use suil_base::core::{Problem, digest};

/// The longest path of a Unix socket, minus the part that ssh appends while it creates one.
const LONGEST: usize = 104 - 18;

/// Returns the path of suil's socket for `target`; `None` if its connection is not kept. The name contains all that ssh
/// resolved, so a connection is not used after its host, port, user or jump host has changed.
///
/// # Errors
/// No private folder can be created, or its path is too long.
pub(crate) fn build_socket_path(target: &NodeTarget) -> Result<Option<PathBuf>, Problem> {
    let Some(destination) = target.destination.as_ref().filter(|_| !target.persist.is_zero()) else { return Ok(None) };
    let folder = find_socket_folder()?;
    // `ProxyCommand` may use the name before it is resolved.
    let parts = [destination.digest(), target.host.clone(), target.accept_unknown_hosts.to_string()];
    let name = digest::sha256(parts.join("\0").as_bytes());
    let path = folder.join(name.get(..16).unwrap_or("master"));
    match path.as_os_str().len() {
        n if n <= LONGEST => Ok(Some(path)),
        n => Err(Problem::new(format!("the path of a control socket is too long: `{}`", path.display()))
            .expected(format!("expected at most {LONGEST} bytes, found {n}"))),
    }
}

/// The socket of an open master connection to `target`: of an earlier run, or of the user. Its node may be gone.
pub(crate) fn find_master(target: &NodeTarget) -> Option<PathBuf> {
    let own = build_socket_path(target).ok().flatten().filter(|path| UnixStream::connect(path).is_ok());
    own.or_else(|| find_user_master(target))
}

/// The socket of an open master connection at the `ControlPath` of the user's configuration.
pub(crate) fn find_user_master(target: &NodeTarget) -> Option<PathBuf> {
    target.destination.as_ref()?.user_master.clone().filter(|_| target.purpose == LoginPurpose::First)
}

/// `/run/user/<uid>/suil`, else `/tmp/suil-<uid>`. It must be a folder of this user that no other user can open.
pub(crate) fn find_socket_folder() -> Result<PathBuf, Problem> {
    let own = rustix::process::getuid().as_raw();
    let places = [PathBuf::from(format!("/run/user/{own}/suil")), PathBuf::from(format!("/tmp/suil-{own}"))];
    let mut reason = String::new();
    for place in &places {
        match ensure_private_folder(place, own) {
            Ok(()) => {
                static SWEPT: Once = Once::new();
                SWEPT.call_once(|| remove_dead_sockets(place));
                return Ok(place.clone());
            }
            Err(words) => reason = format!("`{}`: {words}", place.display()),
        }
    }
    Err(Problem::new(format!("the folder for control sockets cannot be used: {reason}"))
        .help("set `ssh_persist: false` to turn off master connections"))
}

/// Listens at `path`. A socket refuses connections while it is being created, so it has a name with a dot until then,
/// or another run would remove it as dead.
pub(crate) fn create_socket(path: &Path) -> std::io::Result<tokio::net::UnixListener> {
    let aside = path.with_extension("new");
    let listener = tokio::net::UnixListener::bind(&aside)?;
    std::fs::rename(aside, path)?;
    Ok(listener)
}

/// Removes the sockets of killed master connections. ssh does that only for hosts that it connects to again. A name
/// with a dot is a socket that ssh or suil is creating.
fn remove_dead_sockets(folder: &Path) {
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        let dead = || UnixStream::connect(&path).is_err_and(|e| e.kind() == ErrorKind::ConnectionRefused);
        if path.extension().is_none() && dead() {
            // Another run may have removed it first.
            let _ = std::fs::remove_file(&path);
        }
    }
}

fn ensure_private_folder(path: &Path, own: u32) -> Result<(), String> {
    match rustix::fs::mkdir(path, Mode::RWXU) {
        Ok(()) | Err(rustix::io::Errno::EXIST) => {}
        Err(error) => return Err(std::io::Error::from(error).to_string()),
    }
    let stat: Stat = rustix::fs::lstat(path).map_err(|e| std::io::Error::from(e).to_string())?;
    let mode = stat.st_mode & 0o7_777;
    let folder = rustix::fs::FileType::from_raw_mode(stat.st_mode).is_dir();
    match (folder, stat.st_uid == own, mode & 0o077 == 0) {
        (true, true, true) => Ok(()),
        (false, ..) => Err("is not a folder".to_owned()),
        (_, false, _) => Err("belongs to another user".to_owned()),
        _ => Err(format!("can be entered by other users (mode {mode:04o})")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    #[ignore = "needs ssh"]
    async fn a_long_name_gives_a_short_path_and_another_user_another_one() {
        let build = async |user: &str| {
            let mut target = NodeTarget::new(&"x".repeat(200));
            (target.user, target.persist) = (Some(user.to_owned()), std::time::Duration::from_secs(1));
            target.destination = Some(crate::node::SshDestination::resolve(&target).await.expect("settings").into());
            build_socket_path(&target).expect("a folder").expect("a path")
        };
        let first = build("root").await;
        assert!(first.as_os_str().len() <= LONGEST);
        assert_ne!(build(&"u".repeat(32)).await, first);
    }

    #[test]
    fn the_socket_of_a_dead_master_is_removed_and_a_living_one_stays() {
        use std::os::unix::net::UnixListener;
        let folder = tempfile::tempdir().expect("folder");
        let (dead, alive, new) = (folder.path().join("dead"), folder.path().join("alive"), folder.path().join("new.x"));
        drop(UnixListener::bind(&dead).expect("a socket"));
        drop(UnixListener::bind(&new).expect("a socket"));
        let _listener = UnixListener::bind(&alive).expect("a socket");
        remove_dead_sockets(folder.path());
        assert_eq!((dead.exists(), alive.exists(), new.exists()), (false, true, true));
    }

    #[tokio::test]
    async fn a_socket_is_not_removed_while_it_is_created() {
        let folder = tempfile::tempdir().expect("folder");
        let path = folder.path().to_owned();
        let other_run = std::thread::spawn(move || {
            while !path.join("done").exists() {
                remove_dead_sockets(&path);
            }
        });
        let mut lost = 0;
        for number in 0..2000 {
            let path = folder.path().join(number.to_string());
            let _listener = create_socket(&path).expect("a socket");
            lost += usize::from(std::fs::remove_file(path).is_err());
        }
        std::fs::create_dir(folder.path().join("done")).expect("made");
        other_run.join().expect("its end");
        assert_eq!(lost, 0);
    }

    #[test]
    fn a_folder_that_others_can_enter_is_refused() {
        let folder = tempfile::tempdir().expect("folder");
        let open = folder.path().join("open");
        std::fs::create_dir(&open).expect("made");
        std::fs::set_permissions(&open, std::os::unix::fs::PermissionsExt::from_mode(0o755)).expect("mode");
        let own = rustix::process::getuid().as_raw();
        assert!(ensure_private_folder(&open, own).is_err());
        assert_eq!(ensure_private_folder(&folder.path().join("new"), own), Ok(()));
    }
}
