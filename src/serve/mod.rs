//! `suil serve`: shows the workspace as a web page and an API. It only reads.
//!
//! Input: requests. Output: data of the graph, the store and the records of runs. No file is ever served: the page and
//! its script are in the binary, and all other responses are built from values.

mod access_token;
mod attention;
mod background_value;
mod graph_cache;
mod host_cache;
mod host_run_cache;
mod limited_listener;
mod login_routes;
pub mod manage_keys;
mod metrics;
mod module_routes;
mod module_versions;
mod node_history;
mod node_overview;
mod node_routes;
mod node_run_routes;
mod overview;
mod page_response;
mod repo_scope;
pub mod router;
mod run_routes;
mod server_state;
mod setup;
mod stack_attention;
mod stack_routes;
mod stack_words;
mod ttl_cache;

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::project::stacks::{envelope_keys, tree_root};
use crate::ui::{self, ExitKind};
use access_token::AccessToken;
use graph_cache::{GraphSource, StackGraphCache};
use server_state::ServerState;
use std::io::IsTerminal;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::source_text::strip_byte_order_mark;
use suil_base::core::{Cancellation, CollectMap, Problem, Problems, file, hidden_characters, place};
use suil_github::api::server_settings::{self, ServerSettings};
use suil_github::server::dispatch_backend::DispatchBackend;
use suil_github::server::server_threads::ServerThreads;
use suil_github::store::github_server::GithubServer;
use zeroize::Zeroizing;

/// The settings of the server.
pub struct ServeOptions {
    /// The address from the command line.
    pub listen: Option<SocketAddr>,
    /// The settings of a GitHub server.
    pub config: Option<PathBuf>,
    /// The file for the settings of a new App.
    pub write_app: Option<PathBuf>,
    /// The file with the token that requests must contain; otherwise SUIL_TOKEN.
    pub token_file: Option<PathBuf>,
    /// Accepted host names, besides addresses and `localhost`.
    pub hosts: Vec<String>,
    /// If true, no git repository and no registry is asked for versions.
    pub offline: bool,
    pub tree: StackTreeArgs,
}

/// The time for current requests to end after a stop request.
const PATIENCE: Duration = Duration::from_secs(5);

/// The default address.
const LOCAL: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), 8420);

/// Serves until Ctrl-C: a GitHub server if it has settings for one, or else the workspace.
pub fn serve(args: ServeOptions, context: &CliContext) -> CliResult {
    let environment = crate::project::settings::read_environment().collect_map();
    if args.config.is_some() || server_settings::has_app_settings(&environment) {
        return serve_github(args, &environment, context);
    }
    if args.write_app.is_some() {
        return Err(Problem::usage("`--write-app` needs `--config FILE`").into());
    }
    let settings = envelope_keys::read_settings(context)?;
    let listen = args.listen.unwrap_or(LOCAL);
    let token_file = match (args.token_file, &settings.token) {
        (None, None) => Some(access_token::ensure_default_file()?),
        (given, _) => given,
    };
    let token = read_token(token_file.as_deref(), settings.token.clone())?;

    let tree = StackGraphCache::new(
        tree_root::find_root(args.tree.repo_root.as_deref(), context)?,
        args.tree.repo,
        context.clone(),
    );
    let hosts = context.find_workspace_root().ok().map(|root| host_cache::HostCache::new(root, context.clone()));
    // The same files are read again and again while the server is running.
    place::reuse_equal_files();
    let server = Arc::new(ServerState::new(
        GraphSource::Tree(Box::new(tree)),
        hosts,
        settings.store.clone(),
        token,
        args.hosts,
        args.offline,
    ));
    server.check_store()?;
    run_until_stopped(listen, server, &Cancellation::default(), context)
}

/// Serves the App until Ctrl-C.
fn serve_github(args: ServeOptions, environment: &server_settings::Environment, context: &CliContext) -> CliResult {
    let settings = ServerSettings::read(args.config.as_deref(), environment, args.listen)?;
    server_settings::check_transport(&settings)?;
    let listen = settings.listen;
    let token = read_token(args.token_file.as_deref(), settings.token.clone())?;
    let mut names = args.hosts;
    names.extend(settings.public_host().map(str::to_owned));
    let cancellation = Cancellation::default();
    let Some(app) = &settings.app else { return serve_setup(settings, args.write_app) };
    let app = server_settings::AppSettings {
        id: app.id.clone(),
        private_key: app.private_key.clone(),
        webhook_secrets: app.webhook_secrets.clone(),
    };
    place::reuse_equal_files();
    let backend = Arc::new(DispatchBackend::default());
    let github = Arc::new(GithubServer::open(settings, &app, cancellation.clone(), backend, ui::print_stderr)?);
    github.check_app()?;
    let threads = ServerThreads::start(&github)?;
    // The server only connects to GitHub, so it never looks for versions of modules.
    let state = ServerState::new(GraphSource::Github(github), None, None, token, names, true);
    let outcome = run_until_stopped(listen, Arc::new(state), &cancellation, context);
    threads.stop();
    outcome
}

/// Serves the page on which GitHub creates the App.
fn serve_setup(settings: ServerSettings, write_app: Option<PathBuf>) -> CliResult {
    let listen = settings.listen;
    let setup = Arc::new(setup::SetupServer::new(settings, write_app)?);
    ui::print_stderr(&format!("suil has no GitHub App yet. Create one at {}\n", setup.address()));
    let failed = |e: std::io::Error| Problem::new(format!("cannot listen on `{listen}`: {e}"));
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().map_err(failed)?;
    runtime.block_on(async {
        let cancellation = Cancellation::default();
        crate::project::stop_signals::listen_for_stop_signals(&cancellation, || ());
        let listener = tokio::net::TcpListener::bind(listen).await.map_err(failed)?;
        let server = axum::serve(listener, setup::build_setup_router(setup));
        server.with_graceful_shutdown(async move { cancellation.wait_for_request().await }).await.map_err(failed)?;
        Ok(ExitKind::Done)
    })
}

fn run_until_stopped(
    listen: SocketAddr,
    server: Arc<ServerState>,
    cancellation: &Cancellation,
    context: &CliContext,
) -> CliResult {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    let runtime = runtime.map_err(|e| Problem::new(format!("cannot start the threads of the server: {e}")))?;
    let outcome = runtime.block_on(run_server(listen, server, cancellation, context));
    runtime.shutdown_timeout(Duration::from_millis(100));
    outcome
}

/// The token in the file, or else in the settings.
fn read_token(path: Option<&Path>, setting: Option<Zeroizing<String>>) -> Result<Option<AccessToken>, Problem> {
    let (text, origin) = match (path, setting) {
        (Some(path), _) => {
            let text = file::read_text_or_pipe(path).map_err(|e| Problem::io("read the token", path, &e))?;
            (Zeroizing::new(text), format!("`{}`", path.display()))
        }
        (None, Some(text)) => (text, "SUIL_TOKEN".to_owned()),
        (None, None) => return Ok(None),
    };
    AccessToken::new(strip_byte_order_mark(&text).trim(), &origin).map(Some).ok_or_else(|| {
        Problem::usage(format!("the token of {origin} is too short to be secure"))
            .expected(format!("expected at least {} characters", access_token::LEAST))
            .help("`openssl rand -hex 32` makes a good one")
    })
}

async fn run_server(
    address: SocketAddr,
    server: Arc<ServerState>,
    cancellation: &Cancellation,
    context: &CliContext,
) -> CliResult {
    let failed = |e: std::io::Error| {
        let problem = Problem::new(format!("cannot listen on `{address}`: {e}"));
        match e.kind() {
            std::io::ErrorKind::AddrInUse => {
                problem.help("another program uses this port: choose another one with `--listen`")
            }
            _ => problem,
        }
    };
    let listener = tokio::net::TcpListener::bind(address).await.map_err(failed)?;
    let bound = listener.local_addr().map_err(failed)?;
    print_address(bound, &server, context)?;
    if !bound.ip().is_loopback() && context.output == ui::OutputFormat::Text {
        let plain = Problem::warning(format!(
            "`{bound}` uses plain HTTP: others on the network can read the pages and the token"
        ));
        let help = "put a proxy with TLS in front of it, or listen only on localhost and connect with `ssh -L \
                    8420:localhost:8420`";
        ui::print_warnings(&[plain.help(help)], &suil_base::core::Mask::new());
    }
    crate::project::stop_signals::listen_for_stop_signals(cancellation, || ());
    // Reading many records takes a while, so the server begins before the first request.
    let early = server.clone();
    tokio::task::spawn_blocking(move || {
        let hosts = early.hosts.as_ref()?;
        Some(hosts.list_mistakes(&*hosts.snapshot().ok()?))
    });

    let router = router::build_router(server);
    let (wished, demanded) = (cancellation.clone(), cancellation.clone());
    let server = axum::serve(limited_listener::LimitedListener::new(listener), router)
        .with_graceful_shutdown(async move { wished.wait_for_request().await });
    tokio::select! {
        ended = async { server.await } => ended.map_err(failed).map_err(Problems::from)?,
        () = demanded.wait_for_second_request() => return Ok(ExitKind::Interrupted),
        () = async { cancellation.wait_for_request().await; tokio::time::sleep(PATIENCE).await } => {}
    }
    Ok(ExitKind::Done)
}

/// A log may be read by others, so only a terminal gets a link.
fn describe_access(token: &AccessToken, mut address: SocketAddr) -> String {
    if address.ip().is_unspecified() {
        address.set_ip(LOCAL.ip());
    }

    let code = if std::io::stdout().is_terminal() { token.create_login_code() } else { None };
    let link = code.map(|code| format!("Sign in once with http://{address}/login?code={code}\n")).unwrap_or_default();
    format!("{link}The token is in {}\n", token.origin)
}

/// Prints the address of the server to stdout, so that a script can find the port if it requested port 0.
fn print_address(bound: SocketAddr, server: &ServerState, context: &CliContext) -> Result<(), Problem> {
    use suil_base::core::PlainValue;
    let url = format!("http://{bound}/");
    let value = PlainValue::from_iter([
        ("version", PlainValue::Int(1)),
        ("url", PlainValue::from(&url)),
        ("token", PlainValue::from(server.token.is_some())),
    ]);
    let text = match context.output {
        ui::OutputFormat::Text => {
            let token = server.token.as_ref().filter(|_| server.github().is_none());
            let access = token.map(|token| describe_access(token, bound)).unwrap_or_default();
            format!("suil serves {} at {url}, Ctrl-C stops it\n{access}", server.name())
        }
        ui::OutputFormat::Json => hidden_characters::write_json_line(&value) + "\n",
        ui::OutputFormat::Yaml => hidden_characters::write_yaml(&value),
    };
    ui::print_stdout(&text)
}
