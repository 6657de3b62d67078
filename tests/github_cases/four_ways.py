#!/usr/bin/env python3
"""Applies one change to two layers in one of four ways, with real Terraform and states in S3. Started by with_terraform/four_ways.rs.

    four_ways.py CASE WAY SETTINGS

SETTINGS are those of the backend, with @KEY for the key of the state.
"""
import os
import subprocess
import sys
import tempfile

import actions_alone
import play
import real_runner

CASE, WAY, SETTINGS = sys.argv[1:]
NET, WEB = "stacks/net/base/main.tf", "stacks/web/base/main.tf"
TREE = {"stackorder.yaml": "version: 1\n", ".gitignore": "stacks.out/\n", "environments/prod/env.tfvars": "\n",
        "stacks/net/layers/prod/layer.tfvars": "\n", "stacks/web/layers/prod/layer.tfvars": "\n"}


def backend(key):
    return f'terraform {{\n  backend "s3" {{\n{SETTINGS.replace("@KEY", key)}  }}\n}}\n'


def net(value, more=""):
    return backend("net") + f'resource "terraform_data" "net" {{ input = "{value}" }}\noutput "note" {{ value = "{value}" }}\n{more}'


def web(more=""):
    state = f'data "terraform_remote_state" "net" {{\n  backend = "s3"\n  config = {{\n{SETTINGS.replace("@KEY", "net")}  }}\n}}\n'
    return backend("web") + state + f'resource "terraform_data" "web" {{ input = data.terraform_remote_state.net.outputs.note }}\n{more}'


ARCHIVE = """data "archive_file" "f" {
  type        = "zip"
  source_dir  = "${path.module}/src"
  output_path = "${path.module}/f.zip"
}
resource "terraform_data" "upload" {
  provisioner "local-exec" { command = "sha256sum f.zip | grep ${data.archive_file.f.output_sha256}" }
}
"""
FAILS = 'resource "terraform_data" "bad" {\n  provisioner "local-exec" { command = "false" }\n}\n'
KEPT = 'resource "terraform_data" "kept" {\n  provisioner "local-exec" {\n    when    = destroy\n    command = "false"\n  }\n}\n'
FORGET = "removed {\n  from = terraform_data.kept\n  lifecycle { destroy = false }\n}\n"
ONE = {NET: net("old"), WEB: backend("web")}
BOTH = {NET: net("old"), WEB: web()}

# `before` is applied, `change` is tried. `says` must be shown. `fails` has what the states must have afterwards, and what they must not.
CASES = {
    "shared_state": {"before": ONE, "change": {WEB: backend("net")}, "says": "share one state", "fails": {"net": ('"old"', "@")}},
    "failing_hook": {"before": ONE, "change": {NET: net("new"), ".stackorder/hooks/pre-apply.sh": "echo not on Fridays; false\n"},
                     "says": "not on Fridays", "fails": {"net": ('"old"', '"new"')}},
    "forgotten_resource": {"before": ONE | {NET: net("old", KEPT)}, "change": {NET: net("old", FORGET)}, "says": "1 to forget"},
    "changed_output": {"before": BOTH, "change": {NET: net("new")}, "says": "1 to change", "approvals": {"server": 2}},
    "failed_dependency": {"before": BOTH, "change": {NET: net("old", FAILS), WEB: web('resource "terraform_data" "more" {}\n')},
                          "says": "local-exec provisioner error", "fails": {"web": ('"old"', '"more"')}},
    "archive_file": {"before": ONE, "change": {NET: net("old", ARCHIVE), "stacks/net/base/src/main.py": "pass\n"}, "says": "1 to add"},
    "new_reader": {"before": ONE, "change": {NET: net("old", 'output "new" { value = 1 }\n'), WEB: web().replace("outputs.note", "outputs.new")},
                   "says": "1 to add"},
}


def run(folder, *words):
    return subprocess.run(words, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True, check=False)


def suil(folder, words):
    return run(folder, os.environ["SUIL"], *words.split())


def write(folder, files):
    for path, text in files.items():
        os.makedirs(os.path.dirname(os.path.join(folder, path)), exist_ok=True)
        with open(os.path.join(folder, path), "w") as file:
            file.write(text)
        os.chmod(os.path.join(folder, path), 0o755 if path.endswith(".sh") else 0o644)
    return folder


# Each way yields, for each time that the user approves, `applied`, `failed` or `waits`, and all that was shown.
def command_line(files, change):
    folder = write(tempfile.mkdtemp(), files | change)
    planned, applied = suil(folder, "infra plan --all"), suil(folder, "infra apply --all --confirm")
    yield "failed" if planned.returncode or applied.returncode else "applied", planned.stdout + applied.stdout


def role(files, change):
    data = {"data/common.yaml": 'deployment: {transport: local, sudo: false}\nhierarchy: ["roles/{role}.yaml", "nodes/{node}.yaml"]\n',
            "data/roles/cloud.yaml": "modules: [infra]\ninfra: {root: ., layers: [web/prod, net/prod]}\n", "data/nodes/here.yaml": "role: cloud\n"}
    applied = suil(write(tempfile.mkdtemp(), files | change | data), "apply --role cloud --confirm")
    yield "failed" if applied.returncode else "applied", applied.stdout


def read_pull(repo):
    check = [one for one in repo.checks.values() if one["name"] == "stackorder/apply"][-1]
    result = {"success": "applied", "action_required": "waits"}.get(check["conclusion"], "failed")
    return result, "\n".join(one["body"] for one in repo.comments.values())


def server(files, change):
    story = real_runner.Real({"given": {"stacks": {}, "files": files}})
    story.step({"do": "open", "pull": 42, "files": change})
    while True:
        story.step({"do": "comment", "pull": 42, "body": "suil apply"})
        yield read_pull(story.world.repo("acme/infra"))


def actions(files, change):
    world = actions_alone.World(files)
    world.do("open", pull=42, files=change)
    world.job("pull_request", 42)
    while True:
        world.comment(42, "suil apply")
        yield read_pull(world.repo)


def main():
    case, home = CASES[CASE], tempfile.mkdtemp()
    write(home, {"rc": f'provider_installation {{\n  filesystem_mirror {{ path = "{os.environ["PROVIDER_MIRROR"]}" }}\n}}\n'})
    os.environ |= {"TF_CLI_CONFIG_FILE": home + "/rc", "AWS_EC2_METADATA_DISABLED": "true", "GOGC": "off", "HOME": home, "XDG_RUNTIME_DIR": home}
    files = TREE | case["before"]
    judge = write(tempfile.mkdtemp(), files)

    def terraform(stack, words):
        return run(f"{judge}/stacks/{stack}/layers/prod/stacks.out", "terraform", *words.split())
    assert suil(judge, "infra render --all").returncode == 0
    for stack in ("net", "web"):
        applied = terraform(stack, "apply -auto-approve")
        assert applied.returncode == 0, applied.stdout

    results, wrong = {way.__name__: way for way in (command_line, role, server, actions)}[WAY](files, case["change"]), []
    for _ in range(1, case.get("approvals", {}).get(WAY, 1)):
        result, text = next(results)
        wrong += [] if result == "waits" and "new plan waits for approval" in text and '"old" -> "new"' in text else [f"{result}: {text}"]
        wrong += ["a plan was applied that nobody has seen"] if '"new"' in terraform("web", "show -json").stdout else []
    result, text = next(results)
    wrong += [] if result == ("failed" if "fails" in case else "applied") and case["says"] in text else [f"{result}: {text}"]
    for stack, (has, lacks) in case.get("fails", {}).items():
        state = terraform(stack, "state pull").stdout
        wrong += [] if has in state and lacks not in state else [f"{stack}: {state}"]
    if "fails" not in case:
        assert suil(write(judge, case["change"]), "infra render --all --init=always").returncode == 0
        plans = [terraform(stack, "plan -detailed-exitcode -no-color") for stack in ("net", "web")]
        wrong += [plan.stdout for plan in plans if plan.returncode]
    return wrong


if __name__ == "__main__":
    play.run_test(main)
