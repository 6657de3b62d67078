//! `acl` together with other resources, and with the entries of other persons.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const NODE: &str = "debian1";

#[test]
#[ignore = "needs the fleet"]
fn entries_give_no_rights_to_others_and_leave_nothing() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [app]\n");
    let apply = |resources: &str, status| {
        workspace.module("app", "Config = schema()\n", &format!("def resources(config):\n    return [{resources}]\n"));
        workspace.suil(&["apply", "--node", NODE, "--confirm", "--prune"]).expect(status)
    };
    let read = |path: &str| run_on_node(NODE, &format!("getfacl -cEp {path} | xargs")).trim().to_owned();
    run_on_node(NODE, "mkdir -m 700 /srv/a /srv/b && setfacl -m d:u:ops:rwx,d:m::rx /srv/b");
    let before = [read("/srv/a"), read("/srv/b")];
    let entries = |ensure: &str| {
        let on = |path: &str, default: &str| {
            format!("acl('{path}', user = 'kim', rights = 'rx', default = {default}, ensure = '{ensure}')")
        };
        format!(
            "user('kim', ensure = '{ensure}'), {}, {}, {}",
            on("/srv/a", "False"),
            on("/srv/a", "True"),
            on("/srv/b", "True")
        )
    };
    apply(&entries("present"), 0);
    assert!(read("/srv/b").contains("default:user:kim:r-x default:group::--- default:mask::r-x"), "{}", read("/srv/b"));
    apply(&entries("absent"), 0);
    assert_eq!([read("/srv/a"), read("/srv/b")], before);

    let limited =
        "directory('/srv/a', mode = '0750', recursive = True), acl('/srv/a/up', user = 'ops', rights = 'rwx')";
    run_on_node(NODE, "mkdir -m 750 /srv/a/up");
    assert!(apply(limited, 1).stderr.contains("the mode of the path does not allow these rights"));

    for release in ["one", "two"] {
        let pack = format!(
            "cd /srv/b && echo {release} >version && tar -cf ../app.tar version && sha256sum <../app.tar | cut -c 1-64"
        );
        let archive =
            format!("archive('/srv/app', source = '/srv/app.tar', sha256 = '{}')", run_on_node(NODE, &pack).trim());
        apply(&format!("{archive}, acl('/srv/app', user = 'ops', rights = 'rwx')"), 0);
        assert!(read("/srv/app").ends_with("user:ops:rwx group::r-x mask::rwx other::r-x"), "{}", read("/srv/app"));
        assert_eq!(read("/srv/app").contains("user:deploy:r--"), release == "two");
        run_on_node(NODE, "setfacl -m u:deploy:r /srv/app");
    }
}
