//! Takes a web node and a database node through five deploys, a patch day, a restore and the upgrade to Debian 13.

use crate::common::fleet::{FleetWorkspace, fleet_dir, install_package, node_address, run_on_node};
use crate::common::processes::CommandOutput;
use std::process::Command;

const WEB: &str = "debian1";
const DB: &str = "debian2";

/// The page shows the version of the code, and the migrations in the database.
const REPOSITORY: &str = r#"printf '[global]\nno-index = yes\nfind-links = /srv/wheels\n' >/etc/pip.conf
git init -qb main /srv/shop && cd /srv/shop && git config user.name anna && git config user.email anna@example.com
printf 'gunicorn\npsycopg2-binary\n' >requirements.txt
cat >app.py <<'END'
import psycopg2
VERSION = open("version").read().strip()
def ask(query):
    with psycopg2.connect() as db, db.cursor() as cursor:
        cursor.execute(query + "SELECT string_agg(DISTINCT name, '' ORDER BY name) FROM steps")
        return cursor.fetchone()[0]
def app(_, start):
    page = f"{VERSION} {ask('')}"
    start("200 OK", [])
    return [page.encode()]
if __name__ == "__main__":
    ask(f"CREATE TABLE IF NOT EXISTS steps (name text); INSERT INTO steps VALUES ('{VERSION}');")
END"#;

const UPGRADE: &str = "sed -i s/bookworm/trixie/g $(grep -rl bookworm /etc/apt/sources.list*) && apt-get -q update && \
    DEBIAN_FRONTEND=noninteractive apt-get -qy -o Dpkg::Options::=--force-confold full-upgrade && touch /run/reboot-required";

struct Site(FleetWorkspace);

impl Site {
    fn new() -> Site {
        let site = Site(FleetWorkspace::new(&[WEB, DB]));
        let (workspace, web, db) = (&site.0, node_address(WEB), node_address(DB));

        let wheels = std::env::var("PYTHON_WHEELS").expect("`.ci/long` sets it");
        let mut scp = Command::new("scp");
        scp.arg("-qrF").arg(fleet_dir().join("ssh_config")).args([&wheels, &format!("{WEB}:/srv/wheels")]);
        assert!(scp.status().expect("scp runs").success());
        install_package(WEB, "git");
        run_on_node(WEB, REPOSITORY);

        site.run("keygen", 0);
        workspace.write("password", "canary-horse");
        let input = std::fs::File::open(workspace.path().join("password")).expect("a file");
        let encrypted = workspace.command(&["encrypt", "--from-stdin"]).stdin(input).output().expect("suil runs");
        let secret = CommandOutput::from(encrypted).expect(0).stdout;

        workspace.write(&format!("data/nodes/{DB}.yaml"), &format!("role: db\ndeployment: {{ssh_host: {db}}}\n"));
        workspace.write(
            "data/roles/db.yaml",
            &format!(
                "modules: [postgresql]
postgresql:
  listen: ['*']
  users:
    - name: shop
      password: {secret}
  databases: [{{name: shop, owner: shop}}]
  access: [{{database: shop, user: shop, from: {web}/32}}]
"
            ),
        );
        workspace.role(&format!(
            "after: [db]
modules: [packages, apps, nginx, resources]
packages: {{install: [python3-venv]}}
nginx: {{sites: [{{name: shop.example.com, upstream: ['127.0.0.1:8000']}}]}}
resources:
  python_environment /opt/report: {{requirements: /srv/shop/requirements.txt}}
apps:
  items:
    - name: shop
      repo: /srv/shop
      revision: main
      build: python3 -m venv .venv && .venv/bin/pip install -r requirements.txt
      migrate: .venv/bin/python app.py
      run: .venv/bin/gunicorn app:app
      ports: [8000]
      health: /
      environment: {{PGHOST: {db}, PGUSER: shop}}
      secrets:
        PGPASSWORD: {secret}"
        ));
        site
    }

    fn run(&self, words: &str, exit: i32) -> CommandOutput {
        let output = self.0.suil(&Vec::from_iter(words.split(' '))).expect(exit);
        assert!(!format!("{output:?}").contains("canary"), "{output:?}");
        output
    }

    fn deploy(&self, version: u8, exit: i32) {
        run_on_node(WEB, &format!("cd /srv/shop && echo {version} >version && git add . && git commit -qm {version}"));
        self.run("apply --node * --confirm", exit);
    }
}

fn read_page() -> String {
    run_on_node(DB, &format!("curl -s -H Host:shop.example.com http://{}/", node_address(WEB)))
}

fn run_sql(query: &str) -> String {
    run_on_node(DB, &format!("runuser -u postgres -- psql -XAt shop -c \"{query}\""))
}

#[test]
#[ignore = "needs the fleet"]
fn the_site_answers_after_every_step() {
    let site = Site::new();
    for (version, page) in [(1, "1 1"), (2, "2 12")] {
        site.deploy(version, 0);
        assert_eq!(read_page(), page);
    }

    run_sql("ALTER TABLE steps ADD CHECK (name <> '3')");
    for (version, exit, page) in [(3, 1, "2 12"), (4, 0, "4 124"), (5, 0, "5 1245")] {
        site.deploy(version, exit);
        assert_eq!(read_page(), page);
    }
    assert_eq!(run_on_node(WEB, "cat /opt/shop/main-*/version | sort"), "4\n5\n");

    for node in [WEB, DB] {
        run_on_node(node, "apt-get -qy install --reinstall libssl3");
    }
    let patched = site.run("run --node * --updates --restart-services", 0).stdout;
    assert!(
        ["nginx", "shop", "postgresql@15-main"].iter().all(|unit| patched.contains(unit))
            && !patched.contains("not restarted"),
        "{patched}"
    );
    assert_eq!(read_page(), "5 1245");

    site.run("run --role db -- runuser -u postgres -- pg_dump -Fc -f /var/tmp/shop.dump shop", 0);
    run_sql("DELETE FROM steps");
    assert_eq!(read_page(), "5 None");
    site.run("run --role db --lock -- runuser -u postgres -- pg_restore -1c -d shop /var/tmp/shop.dump", 0);
    assert_eq!(read_page(), "5 1245");

    upgrade_to_debian_13(&site);
}

fn upgrade_to_debian_13(site: &Site) {
    site.0.suil(&["run", "--node", "*", "--timeout", "15m", "--reboot", "--", UPGRADE]).expect(0);
    let refusal = site.run("plan --role db", 1).stderr;
    assert!(refusal.contains("pg_upgradecluster") && !refusal.contains("directory"), "{refusal}");

    site.run("run --role db --lock -- pg_upgradecluster 15 main", 0);
    site.run("apply --node * --confirm", 0);
    assert_eq!(read_page(), "5 1245");
    assert!(run_sql("SHOW server_version").starts_with("17."));
    run_on_node(WEB, "/opt/report/bin/python -c 'import psycopg2'");

    site.run("run --role db --lock -- pg_dropcluster 15 main", 0);
    site.run("apply --node * --prune --confirm", 0);
    site.run("plan --node * --detailed-exitcode", 0);
    assert_eq!(read_page(), "5 1245");
}
