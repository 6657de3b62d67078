//! Tests certificates made as the PostgreSQL manual describes ("Creating Certificates"), which libpq accepts.

use crate::common::{
    postgres_server::{PASSWORD, PostgresServer, USER},
    processes::try_wait_for,
};
use std::fs;
use std::path::Path;
use std::process::Command;
use suil_terraform::store::{self, StoreServer};

const KEY: [&str; 5] = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];

fn openssl(folder: &Path, args: &[&str]) {
    let done = Command::new("openssl").args(args).current_dir(folder).output().expect("openssl");
    assert!(done.status.success(), "{args:?}: {}", String::from_utf8_lossy(&done.stderr));
}

/// Makes a self-signed certificate that is also an authority and has only a common name.
fn make_self_signed(folder: &Path, name: &str, host: &str) {
    let (subject, key, file) = (format!("/CN={host}"), format!("{name}.key"), format!("{name}.pem"));
    openssl(
        folder,
        &[&["req", "-new", "-x509", "-days", "2", "-subj", &subject], &KEY[..], &["-keyout", &key, "-out", &file]]
            .concat(),
    );
}

/// Makes a certificate of version 1, signed by `by`.
fn make_version_1(folder: &Path, name: &str, host: &str, by: &str) {
    let (subject, key, file) = (format!("/CN={host}"), format!("{name}.key"), format!("{name}.pem"));
    openssl(folder, &[&["req", "-new", "-subj", &subject], &KEY[..], &["-keyout", &key, "-out", "request"]].concat());
    let (by, by_key) = (format!("{by}.pem"), format!("{by}.key"));
    let sign = ["x509", "-req", "-in", "request", "-days", "2", "-CA", &by, "-CAkey", &by_key, "-CAcreateserial"];
    openssl(folder, &[&sign[..], &["-out", &file]].concat());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn certificates_of_the_postgresql_manual_are_believed_as_libpq_believes_them() {
    let server = PostgresServer::start();
    let room = tempfile::tempdir().expect("a folder");
    let folder = room.path();
    make_self_signed(folder, "self", "localhost");
    make_self_signed(folder, "root", "root of the manual");
    make_self_signed(folder, "other", "root of the manual");
    make_version_1(folder, "old", "localhost", "root");
    make_version_1(folder, "wild", "*.example.com", "root");
    let open = |mode: &str, roots: &str| {
        let roots =
            if roots.is_empty() { String::new() } else { format!("&sslrootcert={}/{roots}.pem", folder.display()) };
        let url = format!("postgres://{USER}:{PASSWORD}@localhost:{}/postgres?sslmode={mode}{roots}", server.port);
        match store::open(Some(&StoreServer::new(&url)), "/nowhere".as_ref()) {
            Ok(_) => "believed".to_owned(),
            Err(problem) => problem.what,
        }
    };
    for (shown, cases) in [
        (
            "self",
            &[
                ("require", "", "believed"),
                ("verify-ca", "self", "believed"),
                ("verify-full", "self", "believed"),
                ("verify-full", "root", "certificate"),
            ][..],
        ),
        (
            "old",
            &[
                ("prefer", "", "believed"),
                ("require", "", "believed"),
                ("require", "root", "believed"),
                ("verify-ca", "root", "believed"),
                ("verify-full", "root", "believed"),
                ("verify-full", "old", "believed"),
                // An authority with the same name and another key.
                ("verify-ca", "other", "certificate"),
                ("verify-ca", "self", "certificate"),
            ][..],
        ),
        ("wild", &[("verify-ca", "root", "believed"), ("verify-full", "root", "certificate")][..]),
    ] {
        for (from, to) in [("pem", "server.pem"), ("key", "server.key")] {
            let content = fs::read(folder.join(format!("{shown}.{from}"))).expect("made");
            fs::write(server.folder.join(to), content).expect("written");
        }
        server.tell("postgres", "SELECT pg_reload_conf()");
        // The server reads the new certificate a moment later.
        let believed = try_wait_for(|| (open("verify-ca", shown) == "believed").then_some(()));
        assert!(believed.is_some(), "{shown}: {}", open("verify-ca", shown));
        for (mode, roots, wanted) in cases {
            let found = open(mode, roots);
            assert!(found.contains(wanted), "{shown}: {mode} {roots}: {found}");
        }
    }
}
