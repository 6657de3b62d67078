use super::*;
use std::sync::Arc;

fn text(text: &str) -> OutputEntry {
    OutputEntry::Text { text: text.to_owned(), mode: 0o644, source: None }
}

fn pieces(pairs: &[(&str, &str)]) -> OutputEntries {
    pairs.iter().map(|(name, body)| (OsString::from(name), text(body))).collect()
}

fn replace_output_folder(path: &Path, label: &str, entries: OutputEntries) -> Result<()> {
    super::replace_output_folder(path, label, entries, false)
}

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("a folder");
    let mut names: Vec<String> =
        entries.map(|entry| entry.expect("an entry").file_name().into_string().expect("a name")).collect();
    names.sort();
    names
}

#[test]
fn what_terraform_left_moves_into_the_new_folder_and_the_rest_goes() {
    let room = tempfile::tempdir().expect("a folder");
    let out = room.path().join("out");
    fs::create_dir_all(out.join(".terraform/providers")).expect("a folder");
    fs::write(out.join(".terraform/providers/x"), "plugin").expect("a file");
    std::os::unix::fs::symlink("x", out.join(".terraform/providers/y")).expect("a link");
    for name in ["terraform.tfstate", "saved.plan", "old.tf", ".terraformrc"] {
        fs::write(out.join(name), name).expect("a file");
    }
    let mut plan = b"PK\x03\x04".to_vec();
    plan.resize(30, 0);
    plan.extend(b"tfplan and more");
    fs::write(out.join("odd-name"), plan).expect("a plan");
    fs::set_permissions(&out, fs::Permissions::from_mode(0o750)).expect("a mode");
    replace_output_folder(&out, "x", pieces(&[("new.tf", "new"), (".terraformrc", "own")])).expect("written");
    let want = [".gitignore", ".terraform", ".terraformrc", "new.tf", "odd-name", "saved.plan", "terraform.tfstate"];
    assert_eq!(names(&out), want);
    assert_eq!(names(&out.join(".terraform/providers")), ["x", "y"]);
    assert_eq!(fs::read_to_string(out.join(".terraformrc")).expect("a file"), "own");
    assert_eq!(fs::metadata(&out).expect("a folder").mode() & 0o7777, 0o750);
    assert_eq!(names(room.path()), ["out"]);
}

#[test]
fn a_piece_that_cannot_be_copied_leaves_the_old_folder_alone() {
    let room = tempfile::tempdir().expect("a folder");
    let (out, base) = (room.path().join("out"), room.path().join("base"));
    fs::create_dir_all(&base).expect("a folder");
    std::os::unix::fs::symlink("nowhere", base.join("link")).expect("a link");
    replace_output_folder(&out, "x", pieces(&[("a.tf", "old")])).expect("written");
    let mut new = pieces(&[("a.tf", "new")]);
    new.insert("base".into(), OutputEntry::Folder(base));
    let problems = replace_output_folder(&out, "x", new).expect_err("a dangling link");
    assert!(problems.iter().any(|p| p.what.ends_with("base/link` is a broken link")), "{problems:?}");
    assert_eq!(fs::read_to_string(out.join("a.tf")).expect("a file"), "old");
    assert_eq!(names(room.path()), ["base", "out"]);
}

#[test]
fn a_link_to_a_folder_that_it_stands_in_is_named() {
    let room = tempfile::tempdir().expect("a folder");
    let base = room.path().join("base");
    fs::create_dir_all(base.join("a")).expect("a folder");
    std::os::unix::fs::symlink("..", base.join("a/up")).expect("a link");
    let problems = replace_output_folder(
        &room.path().join("out"),
        "x",
        [("base".into(), OutputEntry::Folder(base))].into_iter().collect(),
    )
    .expect_err("a loop");
    assert!(problems[0].what.ends_with("a/up` is a link to a folder that contains it"), "{problems:?}");
}

#[test]
fn what_a_process_that_died_has_left_is_cleared_or_taken_back() {
    let room = tempfile::tempdir().expect("a folder");
    let (old, new) = (room.path().join(".out.suil-old"), room.path().join(".out.suil-new"));
    for (folder, state) in [(&old, "state"), (&new, "half")] {
        fs::create_dir(folder).expect("a folder");
        fs::write(folder.join("terraform.tfstate"), state).expect("a file");
    }
    let out = room.path().join("out");
    replace_output_folder(&out, "x", pieces(&[("a.tf", "new")])).expect("written");
    assert_eq!(names(room.path()), ["out"]);
    assert_eq!(fs::read_to_string(out.join("terraform.tfstate")).expect("a file"), "state");
}

#[test]
fn many_writers_at_once_leave_one_whole_folder() {
    let room = Arc::new(tempfile::tempdir().expect("a folder"));
    let writers: Vec<_> = (0..8)
        .map(|at| {
            let room = Arc::clone(&room);
            let body = at.to_string();
            std::thread::spawn(move || {
                replace_output_folder(&room.path().join("out"), "x", pieces(&[("a.tf", &body), ("b.tf", &body)]))
                    .expect("written");
            })
        })
        .collect();
    writers.into_iter().for_each(|writer| writer.join().expect("a writer"));
    let read = |name: &str| fs::read_to_string(room.path().join("out").join(name)).expect("a file");
    assert_eq!(read("a.tf"), read("b.tf"));
    assert_eq!(names(room.path()), ["out"]);
}

#[test]
fn a_folder_that_holds_all_already_is_left_where_it_is() {
    let room = tempfile::tempdir().expect("a folder");
    let (out, base) = (room.path().join("out"), room.path().join("base"));
    fs::create_dir_all(base.join("deep")).expect("a folder");
    fs::write(base.join("deep/a"), "1").expect("a file");
    let all = || {
        let mut all = pieces(&[("a.tf", "a")]);
        all.insert("base".into(), OutputEntry::Folder(base.clone()));
        all
    };
    let place = || fs::metadata(&out).expect("a folder").ino();
    replace_output_folder(&out, "x", all()).expect("written");
    fs::write(out.join("terraform.tfstate"), "state").expect("a state");
    let before = place();
    replace_output_folder(&out, "x", all()).expect("written");
    assert_eq!(place(), before, "nothing differs");
    assert_eq!(names(&out), [".gitignore", "a.tf", "base", "terraform.tfstate"]);
    type Spoil = fn(&Path) -> std::io::Result<()>;
    let spoils: [Spoil; 5] = [
        |out| fs::write(out.join("a.tf"), "b"),
        |out| fs::write(out.join("more.tf"), ""),
        |out| fs::write(out.join("base/deep/more"), ""),
        |out| fs::set_permissions(out.join("a.tf"), fs::Permissions::from_mode(0o600)),
        |out| fs::remove_file(out.join("base/deep/a")),
    ];
    for spoil in spoils {
        let before = place();
        spoil(&out).expect("spoiled");
        replace_output_folder(&out, "x", all()).expect("written");
        assert_ne!(place(), before);
        assert_eq!(names(&out), [".gitignore", "a.tf", "base", "terraform.tfstate"]);
        assert_eq!(names(&out.join("base/deep")), ["a"]);
        assert_eq!(fs::metadata(out.join("a.tf")).expect("a file").mode() & 0o777, 0o644);
    }
    assert_eq!(names(room.path()), ["base", "out"]);
}

#[test]
fn a_state_that_comes_while_the_folder_is_swapped_is_not_lost() {
    let room = tempfile::tempdir().expect("a folder");
    let out = room.path().join("out");
    replace_output_folder(&out, "x", pieces(&[("a.tf", "old")])).expect("written");
    let place = OutputFolder::acquire(&out).expect("a place");
    let new = pieces(&[("a.tf", "new")]);
    write_entries(&place.aside, &new).expect("filled");
    let new = RenderedFiles::read(&place.folder, &place.aside).expect("listed");
    fs::write(out.join("errored.tfstate"), "old").expect("a state");
    fs::write(out.join("terraform.tfstate.backup"), "old").expect("a state");
    fs::create_dir_all(out.join("terraform.tfstate.d/one")).expect("a folder");
    preserved_files::link_preserved(&place.folder, &place.aside, &new).expect("carried");
    // Terraform changes a state in place, while another tool replaces the file. Each workspace has its own folder.
    fs::write(out.join("terraform.tfstate"), "state").expect("a state");
    fs::write(out.join("errored.tfstate"), "in place").expect("a state");
    crate::test_clock::let_time_pass(std::time::Duration::from_millis(20));
    fs::write(out.join("x"), "renamed")
        .and_then(|()| fs::rename(out.join("x"), out.join("terraform.tfstate.backup")))
        .expect("a state");
    fs::write(out.join("terraform.tfstate.d/one/terraform.tfstate"), "of one").expect("a state");
    place.swap(&new).expect("swapped");
    for (name, wanted) in [
        ("terraform.tfstate", "state"),
        ("errored.tfstate", "in place"),
        ("terraform.tfstate.backup", "renamed"),
        ("terraform.tfstate.d/one/terraform.tfstate", "of one"),
    ] {
        assert_eq!(fs::read_to_string(out.join(name)).expect("a file"), wanted, "{name}");
    }
    assert_eq!(names(&out).len(), 5);
    assert_eq!(fs::read_to_string(out.join("a.tf")).expect("a file"), "new");
    assert_eq!(names(room.path()), ["out"]);
}

#[test]
fn a_folder_that_nobody_may_write_to_can_be_replaced() {
    let room = tempfile::tempdir().expect("a folder");
    let (out, base) = (room.path().join("out"), room.path().join("base"));
    fs::create_dir_all(&base).expect("a folder");
    fs::set_permissions(&base, fs::Permissions::from_mode(0o555)).expect("a mode");
    replace_output_folder(&out, "x", [("base".into(), OutputEntry::Folder(base))].into_iter().collect())
        .expect("written");
    assert_eq!(fs::metadata(out.join("base")).expect("a folder").mode() & 0o777, 0o755);
}

#[test]
fn a_private_folder_is_filled_without_writing_through_links_and_no_state_comes_from_the_files() {
    let room = tempfile::tempdir().expect("a folder");
    let (tree, out) = (room.path().join("tree"), room.path().join("out"));
    fs::create_dir_all(tree.join("sub")).expect("a folder");
    fs::create_dir_all(out.join("old")).expect("a folder");
    for name in ["terraform.tfstate", "notes", "sub/x"] {
        fs::write(tree.join(name), "of the tree").expect("a file");
    }
    for name in ["terraform.tfstate", "notes", "sub"] {
        std::os::unix::fs::symlink(tree.join(name), out.join(name)).expect("a link");
    }
    fs::write(out.join("old/main.tf"), "").expect("a file");
    fs::write(out.join("base_gone.tf"), "").expect("a file");
    fs::write(out.join(".terraform.lock.hcl"), "kept").expect("a file");
    let file = |executable| super::super::output_files::OutputFile { bytes: b"of the revision".to_vec(), executable };
    let names_of = ["base_main.tf", "sub/x", "sub/run.sh", "terraform.tfstate"];
    let files = names_of.map(|name| (name.into(), file(name.ends_with(".sh")))).into();
    for _ in 0..2 {
        fill_private_folder(&out, &files).expect("put");
        assert_eq!(names(&out), [".terraform.lock.hcl", "base_main.tf", "notes", "sub", "terraform.tfstate"]);
        let read = |path: PathBuf| fs::read_to_string(path).expect("a file");
        assert_eq!(read(out.join("sub/x")), "of the revision");
        assert_eq!([read(tree.join("sub/x")), read(out.join("terraform.tfstate"))], ["of the tree", "of the tree"]);
        let mode = |name: &str| fs::metadata(out.join(name)).expect("a file").mode() & 0o777;
        assert_eq!((mode("base_main.tf"), mode("sub/run.sh")), (0o600, 0o700));
    }
}

#[test]
fn a_render_removes_only_what_an_earlier_render_wrote() {
    let room = tempfile::tempdir().expect("a folder");
    let (out, base) = (room.path().join("out"), room.path().join("base"));
    fs::create_dir_all(&base).expect("a folder");
    fs::write(base.join("old.py"), "").expect("a file");
    let render = |more: &[(&str, &str)], folders: &[&str]| {
        let mut all = pieces(more);
        all.extend(folders.iter().map(|name| (name.into(), OutputEntry::Folder(base.clone()))));
        super::replace_output_folder(&out, "x", all, true).expect("written");
    };
    render(&[("a.tf", "1"), ("old.txt", "")], &["src", "gone"]);
    fs::create_dir(out.join("builds")).expect("a folder");
    for name in ["f.zip", "src/g.zip", "gone/h.zip", "builds/i.zip", "by_hand.tf"] {
        fs::write(out.join(name), "of Terraform").expect("a file");
    }
    fs::rename(base.join("old.py"), base.join("new.py")).expect("renamed");
    for _ in 0..2 {
        render(&[("a.tf", "2")], &["src"]);
        assert_eq!(names(&out), [".gitignore", ".terraform", "a.tf", "builds", "f.zip", "gone", "src"]);
        assert_eq!([names(&out.join("src")), names(&out.join("gone"))].concat(), ["g.zip", "new.py", "h.zip"]);
    }
}
