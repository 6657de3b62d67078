//! A tree of Terraform layers in its own folder.

use crate::common::{
    files::{write_file, write_program},
    processes::{CommandOutput, QUICK_TERRAFORM},
};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

pub struct LayerSandbox {
    folder: TempDir,
    environment: Vec<(String, String)>,
}

impl LayerSandbox {
    /// Creates a tree with the environment `harbor` and these `files`: path and text.
    pub fn new(files: &[(&str, &str)]) -> LayerSandbox {
        let sandbox = LayerSandbox { folder: tempfile::tempdir().expect("a folder"), environment: Vec::new() };
        sandbox.write("environments/harbor/env.tfvars", "town = \"harbor\"\n");
        fs::create_dir_all(sandbox.path("stacks")).expect("a folder");
        for (path, text) in files {
            sandbox.write(path, text);
        }
        sandbox
    }

    pub fn path(&self, path: &str) -> PathBuf {
        self.folder.path().join(path)
    }

    pub fn write(&self, path: &str, text: &str) {
        write_file(self.folder.path(), path, text);
    }

    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
    }

    pub fn mode(&self, path: &str) -> u32 {
        fs::metadata(self.path(path)).expect("a file").permissions().mode() & 0o777
    }

    /// Writes a shell script with this name, which the layers of the sandbox use in place of Terraform.
    pub fn stand_in(&mut self, name: &str, script: &str) {
        self.program(name, script);
        let path = self.path(name).display().to_string();
        self.set("STACKS_TERRAFORM_PATH", &path);
    }

    /// Writes a shell script with this name.
    pub fn program(&self, name: &str, script: &str) {
        write_program(&self.path(name), &format!("#!/bin/sh\n{script}"));
    }

    pub fn set(&mut self, name: &str, value: &str) {
        self.environment.push((name.to_owned(), value.to_owned()));
    }

    pub fn command(&self, layer: &str, words: &[&str]) -> Command {
        let here = self.path(layer);
        fs::create_dir_all(&here).expect("a layer");
        let mut command = Command::new(env!("CARGO_BIN_EXE_suil"));
        command.arg("infra").args(words).current_dir(here).env_clear().envs(QUICK_TERRAFORM);
        command.env("PATH", std::env::var_os("PATH").unwrap_or_default()).env("HOME", self.folder.path());
        command.env("CHECKPOINT_DISABLE", "1").envs(self.environment.iter().map(|(name, value)| (name, value)));
        command
    }

    /// Runs `suil infra` in a folder of the sandbox.
    pub fn suil(&self, layer: &str, words: &[&str]) -> CommandOutput {
        let output = self.command(layer, words).stdin(Stdio::null()).output().expect("suil");
        CommandOutput::from(output)
    }

    /// Starts suil in its own process group, as a terminal does.
    pub fn start(&self, layer: &str, words: &[&str]) -> Child {
        let log = |name: &str| fs::File::create(self.path(name)).expect("a log");
        let mut command = self.command(layer, words);
        command.stdin(Stdio::null()).stdout(log("stdout")).stderr(log("stderr")).process_group(0);
        command.spawn().expect("suil")
    }

    /// Returns the files below a folder, by their paths.
    pub fn files(&self, folder: &str) -> Vec<String> {
        let (mut found, mut due) = (Vec::new(), vec![self.path(folder)]);
        while let Some(path) = due.pop() {
            for entry in fs::read_dir(path).into_iter().flatten() {
                let path = entry.expect("an entry").path();
                if path.is_dir() {
                    due.push(path.clone());
                }
                found.push(path.strip_prefix(self.folder.path()).expect("inside").display().to_string());
            }
        }
        found.sort();
        found
    }
}

pub fn file_has_line(path: &Path, line: &str) -> bool {
    fs::read_to_string(path).is_ok_and(|text| text.lines().any(|found| found.contains(line)))
}
