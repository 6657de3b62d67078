//! Parses the address of a server, and formats it without its password.
//!
//! libpq's addresses are not URIs, so no library for those reads them: they may list several hosts with ports, and a
//! password may contain `/` and `?`.

use super::libpq_env;
use super::tls_verification::TlsVerification;
use crate::store::StoreServer;
use percent_encoding::percent_decode_str;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;
use suil_base::core::{Problem, nearest::find_nearest};
use tokio_postgres::Config;
use tokio_postgres::config::{Host, SslMode, SslNegotiation};
use zeroize::Zeroizing;

/// The timeout for opening a connection.
const CONNECT: Duration = Duration::from_secs(10);
/// If sent data is not acknowledged in this time, the connection counts as lost.
const SILENCE: Duration = Duration::from_secs(30);

const MODES: [&str; 6] = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];

/// The address of a server, and how its identity is checked.
pub struct PostgresAddress {
    /// The connection settings. If there are several, the first server that answers is used.
    pub configs: Vec<Config>,
    pub tls: PostgresTls,
    /// `postgres://host/database`
    pub place: String,
    /// The source of the password, or why none was found.
    pub note: Option<String>,
    /// True if the host comes from a file of the tree.
    pub is_untrusted: bool,
}

/// The encryption of network connections.
#[derive(Debug)]
pub struct PostgresTls {
    /// How the certificate is verified; `None` without encryption.
    pub trust: Option<TlsVerification>,
    /// True if a server without TLS is accepted.
    pub optional: bool,
    /// True if the address has no `sslmode`.
    pub by_default: bool,
}

impl PostgresAddress {
    /// Parses `postgres://user:password@host:port/database?sslmode=…`. Missing settings come from the environment, as
    /// in libpq. `sslmode` has the same meaning as there: `prefer` and `require` do not verify the certificate,
    /// `verify-ca` verifies the issuer, and `verify-full` also the name. Unlike libpq, suil verifies the certificate of
    /// a server on another machine if `sslmode` is not set. `sslrootcert` is a file with certificates; without it,
    /// those of the system are used. The rules come from <https://www.postgresql.org/docs/current/libpq-envars.html>.
    ///
    /// # Errors
    /// The address is invalid. The message never contains a part that may be a password.
    pub fn parse(server: &StoreServer) -> Result<PostgresAddress, Problem> {
        let (head, pairs) = split_options(&server.url)?;
        let mut mode = server.variable("PGSSLMODE").map(str::to_owned);
        let mut roots = server.variable("PGSSLROOTCERT").filter(|file| *file != "system").map(PathBuf::from);
        let mut passwords = None;
        let mut others = Vec::new();
        for pair in pairs {
            match pair.split_once('=') {
                Some(("sslmode", value)) => mode = Some(value.to_owned()),
                Some(("sslrootcert", "system")) => roots = None,
                Some(("sslrootcert", file)) => roots = Some(decode_path(file)),
                // tokio-postgres only knows the older names of these.
                Some(("target_session_attrs", "primary")) => others.push("target_session_attrs=read-write"),
                Some(("target_session_attrs", "standby")) => others.push("target_session_attrs=read-only"),
                Some(("target_session_attrs", "prefer-standby")) => others.push("target_session_attrs=any"),
                Some(("passfile", file)) => passwords = Some(decode_path(file)),
                _ => others.push(pair),
            }
        }
        let head = add_ports(head, server.variable("PGPORT").filter(|_| !has_option(&others, "port")));
        let rest = if others.is_empty() { head } else { Zeroizing::new(format!("{}?{}", *head, others.join("&"))) };
        let mut config: Config =
            rest.parse().map_err(|e| invalid_address_problem(&super::postgres_transaction::describe_error(&e)))?;
        // If a password contains an unescaped `@`, the text after it becomes a part of the host.
        if config.get_hosts().iter().any(|host| matches!(host, Host::Tcp(name) if name.contains('@'))) {
            return Err(invalid_address_problem("it has more than one `@`").help("write an `@` in a password as `%40`"));
        }
        libpq_env::apply_environment(&mut config, server, |option| has_option(&others, option))?;
        if config.get_hosts().is_empty() && config.get_hostaddrs().is_empty() {
            return Err(invalid_address_problem("it has no host"));
        }
        if config.get_connect_timeout().is_none() {
            config.connect_timeout(CONNECT);
        }
        if config.get_application_name().is_none() {
            config.application_name("suil");
        }
        config.tcp_user_timeout(SILENCE);
        config.keepalives_idle(SILENCE);
        let place = format_place(&config);
        // If there is only an address, it is also the name.
        if config.get_hosts().is_empty() {
            for address in config.get_hostaddrs().to_vec() {
                config.host(address.to_string());
            }
        }
        let local = config.get_hosts().iter().all(|host| matches!(host, Host::Unix(_)));
        let by_default = mode.is_none();
        let mode = mode.unwrap_or_else(|| if is_this_machine(&config) { "prefer" } else { "verify-full" }.to_owned());
        let trust = parse_ssl_mode(&mode, roots)?.filter(|_| !local);
        let tls = PostgresTls { trust, optional: matches!(mode.as_str(), "allow" | "prefer"), by_default };
        let (configs, note) = libpq_env::add_passwords(config, server, passwords.as_deref());
        let configs = configs.into_iter().flat_map(split_by_transport).collect();
        Ok(PostgresAddress { configs, tls, place, note, is_untrusted: server.is_untrusted })
    }
}

/// True if every host is a socket or a loopback address.
fn is_this_machine(config: &Config) -> bool {
    let is_loopback = |host: &Host| match host {
        Host::Unix(_) => true,
        Host::Tcp(name) => name == "localhost" || name.parse::<IpAddr>().is_ok_and(|address| address.is_loopback()),
    };
    config.get_hosts().iter().all(is_loopback) && config.get_hostaddrs().iter().all(IpAddr::is_loopback)
}

/// Separates sockets from network hosts, since a socket is never encrypted. The order does not change.
fn split_by_transport(config: Config) -> Vec<Config> {
    let sockets = config.get_hosts().iter().filter(|host| matches!(host, Host::Unix(_))).count();
    let mut parts = match sockets {
        n if n == 0 || n == config.get_hosts().len() => vec![config],
        _ => {
            let password = config.get_password().map(|password| Zeroizing::new(password.to_vec()));
            let hosts = 0..config.get_hosts().len();
            hosts.map(|at| libpq_env::build_host_config(&config, at, password.as_ref())).collect()
        }
    };
    for part in &mut parts {
        match part.get_hosts().iter().any(|host| matches!(host, Host::Unix(_))) {
            true => part.ssl_mode(SslMode::Disable),
            // The connector itself requests TLS.
            false => part.ssl_mode(SslMode::Require).ssl_negotiation(SslNegotiation::Direct),
        };
    }
    parts
}

/// True if the address has the setting `option`.
fn has_option(pairs: &[&str], option: &str) -> bool {
    pairs.iter().any(|pair| pair.split_once('=').is_some_and(|(name, _)| name == option))
}

/// Adds a port to each host that has none. `ports` contains one for all hosts, or one for each, separated by commas.
fn add_ports(head: &str, ports: Option<&str>) -> Zeroizing<String> {
    let whole = || Zeroizing::new(head.to_owned());
    let Some(ports) = ports else { return whole() };
    let start = head.find('@').map(|at| at + 1).or_else(|| head.find("://").map(|at| at + 3)).unwrap_or(0);
    let (before, rest) = head.split_at(start);
    let (hosts, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    if hosts.is_empty() {
        return whole();
    }
    let ports: Vec<&str> = ports.split(',').collect();
    let with = |(at, host): (usize, &str)| {
        let has = host.rsplit_once(']').map_or(host, |(_, behind)| behind).contains(':');
        let port = if let [one] = ports.as_slice() { Some(one) } else { ports.get(at) };
        match port.filter(|port| !has && !port.trim().is_empty()) {
            Some(port) => format!("{host}:{}", port.trim()),
            None => host.to_owned(),
        }
    };
    let hosts: Vec<String> = hosts.split(',').enumerate().map(with).collect();
    Zeroizing::new(format!("{before}{}{path}", hosts.join(",")))
}

/// Splits the address at the question mark before its settings. A password may contain one, too.
fn split_options(url: &str) -> Result<(&str, Vec<&str>), Problem> {
    let scheme = url.split_once("://").map(|(scheme, _)| scheme);
    if !matches!(scheme, Some("postgres" | "postgresql")) {
        let found = match scheme {
            Some(scheme) if scheme.len() < 20 && scheme.chars().all(char::is_alphanumeric) => {
                format!("it starts with `{scheme}://`")
            }
            _ => "it is not a URL".to_owned(),
        };
        return Err(invalid_address_problem(&found));
    }
    let start = url.find('@').unwrap_or(0);
    let question = url.get(start..).and_then(|rest| rest.find('?')).map(|at| start + at);
    let Some(question) = question else { return Ok((url, Vec::new())) };
    let (head, tail) = url.split_at(question);
    Ok((head, tail.trim_start_matches('?').split('&').filter(|pair| !pair.is_empty()).collect()))
}

fn parse_ssl_mode(mode: &str, roots: Option<PathBuf>) -> Result<Option<TlsVerification>, Problem> {
    Ok(match mode {
        "disable" => None,
        // As in libpq: if certificates are given, `require` verifies them as well.
        "require" if roots.is_some() => Some(TlsVerification::Signed(roots)),
        "allow" | "prefer" | "require" => Some(TlsVerification::Anybody),
        "verify-ca" => Some(TlsVerification::Signed(roots)),
        "verify-full" => Some(TlsVerification::Named(roots)),
        other => {
            let problem = invalid_address_problem(&format!("`sslmode` is not one of `{}`", MODES.join("`, `")));
            return Err(match find_nearest(other, MODES) {
                Some(near) => problem.help(format!("did you mean `{near}`?")),
                None => problem,
            });
        }
    })
}

pub fn invalid_address_problem(why: &str) -> Problem {
    Problem::usage(format!("the address of the store is not valid: {why}"))
        .note("it comes from SUIL_STORE and the variables of libpq, and is not shown because it may contain a password")
        .help("write it as `postgres://user:password@host:5432/database?sslmode=verify-full`")
}

fn format_place(config: &Config) -> String {
    let mut hosts = Vec::new();
    let mut folder = None;
    let ports = config.get_ports();
    for (at, host) in config.get_hosts().iter().enumerate() {
        let port = ports.get(at).or(ports.first()).copied().filter(|port| *port != 5432);
        let port = port.map(|port| format!(":{port}")).unwrap_or_default();
        match host {
            Host::Tcp(name) if name.contains(':') => hosts.push(format!("[{name}]{port}")),
            Host::Tcp(name) => hosts.push(format!("{name}{port}")),
            Host::Unix(path) => folder = Some(path.display().to_string()),
        }
    }
    if hosts.is_empty() {
        hosts.extend(config.get_hostaddrs().iter().map(ToString::to_string));
    }
    let database = config.get_dbname().or(config.get_user()).unwrap_or_default();
    let folder = folder.filter(|_| hosts.is_empty()).map(|path| format!("?host={path}")).unwrap_or_default();
    format!("postgres://{}/{database}{folder}", hosts.join(","))
}

/// Decodes the percent escapes in a path, such as `%2F`.
fn decode_path(value: &str) -> PathBuf {
    percent_decode_str(value).decode_utf8_lossy().into_owned().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(url: &str) -> String {
        match PostgresAddress::parse(&StoreServer::new(url)) {
            Ok(address) => format!("{} {:?}", address.place, address.tls.trust),
            Err(problem) => format!("{problem:?}"),
        }
    }

    #[test]
    fn an_address_is_shown_without_user_and_password_however_wrong_it_is() {
        for (url, wanted) in [
            ("postgres://anna:sesame@db.example.com/infra", "postgres://db.example.com/infra Some(Named(None))"),
            ("postgres://localhost,127.0.0.1/infra", "postgres://localhost,127.0.0.1/infra Some(Anybody)"),
            ("postgres://localhost,db/infra", "Some(Named(None))"),
            ("postgres://localhost/infra?hostaddr=192.0.2.1", "Some(Named(None))"),
            ("postgres://db/infra?sslmode=prefer", "Some(Anybody)"),
            ("postgres://db/infra?target_session_attrs=primary", "Some(Named(None))"),
            ("postgresql://anna:sesa%3Fme@db:6432/infra?sslmode=disable", "postgres://db:6432/infra None"),
            ("postgres://anna:sesa?me/@db/infra?sslmode=verify-full", "postgres://db/infra Some(Named(None))"),
            ("postgres://anna:sesame@[::1]/", "postgres://[::1]/anna Some(Anybody)"),
            ("postgres:///infra?host=/run/pg&password=sesame&user=anna", "postgres:///infra?host=/run/pg None"),
            ("postgres://db/infra?sslmode=verify-ca&sslrootcert=%2Fetc%2Fca", "Signed(Some(\"/etc/ca\"))"),
            ("postgres://anna:se@same@db/infra", "more than one `@`"),
            ("postgres://anna:se@sa:me@db/infra", "invalid"),
            ("postgres://anna:sesame@db/infra?sslmode=verify-fulll", "did you mean `verify-full`?"),
            ("postgres://anna:sesame@db/infra?x=sesame", "unknown option `x`"),
            ("postgres://anna:sesame@db/infra?sesame", "unterminated parameter"),
            ("mysql://anna:sesame@db", "it starts with `mysql://`"),
            ("anna:sesame@db", "it is not a URL"),
            ("", "it is not a URL"),
            ("postgres:///infra", "it has no host"),
        ] {
            let shown = shown(url);
            assert!(shown.contains(wanted), "{url}: {shown}");
            assert!(!shown.contains("sesa") && !shown.contains("same") && !shown.contains("me@"), "{url}: {shown}");
        }
    }

    #[test]
    fn the_environment_says_what_the_address_leaves_open() {
        let told = |url: &str, variables: &[(&'static str, &str)]| {
            let mut server = StoreServer::new(url);
            server.variables =
                variables.iter().map(|(name, value)| (*name, Zeroizing::new((*value).to_owned()))).collect();
            match PostgresAddress::parse(&server) {
                Ok(PostgresAddress { configs, tls: PostgresTls { trust, .. }, .. }) => {
                    let one = &configs[0];
                    let hosts: Vec<String> = one.get_hosts().iter().map(|host| format!("{host:?}")).collect();
                    let name = |name: Option<&str>| name.unwrap_or("-").to_owned();
                    format!(
                        "{} {:?} {}/{} {} {trust:?}",
                        hosts.join(","),
                        one.get_ports(),
                        name(one.get_user()),
                        name(one.get_dbname()),
                        String::from_utf8_lossy(one.get_password().unwrap_or(b"-"))
                    )
                }
                Err(problem) => problem.what,
            }
        };
        let all = [
            ("PGHOST", "other"),
            ("PGPORT", "6432"),
            ("PGUSER", "ben"),
            ("PGDATABASE", "main"),
            ("PGPASSWORD", "p:@/"),
            ("PGSSLMODE", "verify-full"),
            ("PGSSLROOTCERT", "/ca"),
        ];
        for (url, wanted) in [
            ("postgres://", r#"Tcp("other") [6432] ben/main p:@/ Some(Named(Some("/ca")))"#),
            ("postgres://anna:x@db:1/infra?sslmode=disable", r#"Tcp("db") [1] anna/infra x None"#),
            ("postgres://db", r#"Tcp("db") [6432] ben/main p:@/ Some(Named(Some("/ca")))"#),
            (
                "postgres://anna@db,[::1],c:7/",
                r#"Tcp("db"),Tcp("::1"),Tcp("c") [6432, 6432, 7] anna/main p:@/ Some(Named(Some("/ca")))"#,
            ),
            ("postgres:///infra?host=/run/pg&port=9", r#"Unix("/run/pg") [9] ben/infra p:@/ None"#),
            ("postgres:///infra?user=cleo&host=/run/pg", r#"Unix("/run/pg") [6432] cleo/infra p:@/ None"#),
            ("postgres://db/?sslrootcert=system&sslmode=require", r#"Tcp("db") [6432] ben/main p:@/ Some(Anybody)"#),
        ] {
            assert_eq!(told(url, &all), wanted, "{url}");
        }
        let of = |name, value| told("postgres://db,c/infra?user=anna", &[(name, value)]);
        let plain = r#"Tcp("db"),Tcp("c") [5432, 5432] anna/infra - Some(Named(None))"#;
        for (name, value, wanted) in [
            ("PGPORT", "1,2", r#"Tcp("db"),Tcp("c") [1, 2] anna/infra - Some(Named(None))"#),
            ("PGPORT", "", plain),
            ("PGUSER", "ben", plain),
            ("PGCONNECT_TIMEOUT", "0", plain),
            ("PGCONNECT_TIMEOUT", "soon", "PGCONNECT_TIMEOUT is not a number of seconds"),
            ("PGPORT", "many", "invalid value for option `port`"),
            ("PGHOSTADDR", "db", "PGHOSTADDR is not an address of a host"),
            ("PGTARGETSESSIONATTRS", "primary", plain),
            ("PGTARGETSESSIONATTRS", "first", "PGTARGETSESSIONATTRS is not one of"),
            ("PGCHANNELBINDING", "yes", "PGCHANNELBINDING is not one of"),
            ("PGSSLMODE", "off", "`sslmode` is not one of"),
        ] {
            let found = of(name, value);
            assert!(found.contains(wanted), "{name}={value}: {found}");
        }
    }

    #[test]
    fn hosts_with_passwords_of_their_own_are_reached_one_by_one() {
        let room = tempfile::tempdir().expect("a folder");
        let path = room.path().join("pgpass");
        suil_base::core::file::write(&path, b"a:*:*:*:one\nb:7:*:anna:two\nlocalhost:*:*:*:here\n", 0o600)
            .expect("written");
        let of = |url: &str, named: bool| {
            let url = if named { format!("{url}passfile={}", path.display()) } else { url.to_owned() };
            let server = StoreServer { passwords: Some(path.clone()), ..StoreServer::new(&url) };
            let address = PostgresAddress::parse(&server).unwrap_or_else(|problem| panic!("{problem:?}"));
            let one = |config: &Config| {
                let password = config.get_password().map(|password| String::from_utf8_lossy(password).into_owned());
                (config.get_hosts().len(), config.get_ports().to_vec(), password.unwrap_or_default())
            };
            let note = address.note.unwrap_or_default().replace(&*path.to_string_lossy(), "FILE");
            (address.configs.iter().map(one).collect::<Vec<_>>(), note)
        };
        let from = "the password is from `FILE`".to_owned();
        let two = vec![(1, vec![5432], "one".to_owned()), (1, vec![7], "two".to_owned())];
        assert_eq!(of("postgres://anna@a,b:7/infra?connect_timeout=3&", true), (two, from.clone()));
        assert_eq!(of("postgres://anna@a,a/infra", false).0, [(2, vec![5432, 5432], "one".to_owned())]);
        assert_eq!(
            of("postgres:///infra?user=anna&host=/var/run/postgresql", false),
            (vec![(1, vec![], "here".to_owned())], from)
        );
        let none = of("postgres://anna@c/infra", false);
        assert_eq!(none.1, "the password file `FILE` has no line for this server, database and user");
        assert_eq!(of("postgres://anna:x@a/infra", false), (vec![(1, vec![5432], "x".to_owned())], String::new()));
    }
}
