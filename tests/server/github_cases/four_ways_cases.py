"""The table of changes that four_ways.py tries."""
import os
import sys

# The settings of the backend, with @KEY for the key of the state.
SETTINGS = sys.argv[-1]
NET, WEB = "stacks/net/base/main.tf", "stacks/web/base/main.tf"
TREE = {"stackorder.yaml": "version: 1\n", ".gitignore": "stacks.out/\n.suil/\n", "environments/prod/env.tfvars": "\n",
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
WARNS = 'check "age" {\n  assert {\n    condition     = terraform_data.net.input != "old"\n    error_message = "the network is too old"\n  }\n}\n'
KEPT = 'resource "terraform_data" "kept" {\n  provisioner "local-exec" {\n    when    = destroy\n    command = "false"\n  }\n}\n'
FORGET = "removed {\n  from = terraform_data.kept\n  lifecycle { destroy = false }\n}\n"
ONE = {NET: net("old"), WEB: backend("web")}
BOTH = {NET: net("old"), WEB: web()}

MOVED = {NET: net("new").replace('"net"\n', '"moved/net"\n', 1)}
COUNTED = 'resource "terraform_data" "more" {\n  provisioner "local-exec" { command = "echo x >>@HOME/created; @BREAK" }\n}\n'
LOCAL = 'terraform {\n  backend "local" { path = "@HOME/%s/x.tfstate" }\n}\n'
TARGETED = {NET: net("new", 'resource "terraform_data" "more" {}\n'),
            "stacks/net/.stackorder.yaml": "env: {TF_CLI_ARGS_plan: -target=terraform_data.net}\n"}
NEW = {"stacks/new/base/main.tf": 'resource "terraform_data" "new" {}\n', "stacks/new/layers/prod/layer.tfvars": "\n"}
JOBS = ("server", "actions")
PLAIN = {"stacks/db/main.tf": backend("db") + 'variable "password" {}\nresource "terraform_data" "db" { input = "login ${var.password}" }\n'}

HOOK = ".stackorder/hooks/post-plan.sh"
POLICY = f"""status=pass
if [ "$SUIL_STACK" = stacks/web:prod ] && grep -q forbidden "$SUIL_PLAN_JSON"; then status=fail; fi
'{os.environ["SUIL"]}' infra check --stack "$SUIL_STACK" --name policy --status $status
"""
READER = backend("web") + """resource "terraform_data" "web" { input = "{{ output('note', stack='net') | default('old') }}" }
resource "terraform_data" "door" { input = "private" }
"""
SERVER = backend("web") + 'resource "terraform_data" "web" { input = { size = "small", tag = "blue" } }\n'
IMPORT = 'import {\n  to = terraform_data.found\n  id = "x"\n}\nresource "terraform_data" "found" {}\n'

# `before` is applied, in `workspace`. `change` is tried, and `says` must be shown (by jobs, `in_jobs`).
# `fails` has what the states must have afterwards, and what they must not.
# A change that is `refused`, in all ways or in some, leaves the bucket as it is. `advice` has the starts of commands:
# each one that was printed is run, and then the change must apply. In a text, @HOME is a folder, and @BREAK makes the bucket read-only.
# `meanwhile` is a script that a colleague runs in another clone, right after the first plan of `web`. In the ways `stays_open`, a
# refusal leaves the check open instead of failing it.
# @SECRET is the encrypted word `canary`, which must never be shown. `stores` has a text for the state with each key.
CASES = {
    "waiting_layer": {"before": ONE | {WEB: READER},
                      "change": {NET: net("new"), WEB: READER.replace("private", "public")}, "says": "2 to change",
                      "approvals": {"command_line": 2, "server": 2, "actions": 2}},
    "failed_check": {"before": ONE | {HOOK: POLICY}, "change": {WEB: SERVER.replace("blue", "forbidden")}, "says": "policy",
                     "refused": True, "stays_open": ["server"]},
    "late_check": {"before": ONE | {WEB: READER, HOOK: POLICY}, "change": {NET: net("forbidden")},
                   "says": "check `policy` of stack `stacks/web:prod` failed", "fails": {"web": ('"old"', "forbidden")}},
    # A server has a job for each stack, so it compares each state only in that job.
    "stale_plan": {"before": ONE | {WEB: SERVER, HOOK: "sh @HOME/meanwhile.sh\n"}, "change": {NET: net("new"), WEB: SERVER.replace("blue", "red")},
                   "meanwhile": "sed -i s/small/large/ base_main.tf && terraform apply -auto-approve", "says": "state has changed",
                   "refused": ["command_line", "role", "actions"], "stays_open": JOBS, "fails": {"web": ("large", '"red"')},
                   "advice": ["suil infra plan", "suil plan`"], "keeps_resource": True},
    "old_import": {"before": ONE | {NET: net("old", IMPORT)}, "change": {NET: MOVED[NET] + IMPORT}, "says": "the state was not moved",
                   "refused": True, "advice": ["suil infra move-state", "suil plan`"], "keeps_resource": True},
    "shared_state": {"before": ONE, "change": {WEB: backend("net")}, "says": "share one state", "fails": {"net": ('"old"', "@")}},
    "failing_hook": {"before": ONE, "change": {NET: net("new"), ".stackorder/hooks/pre-apply.sh": "echo not on Fridays; false\n"},
                     "says": "not on Fridays", "fails": {"net": ('"old"', '"new"')}},
    "forgotten_resource": {"before": ONE | {NET: net("old", KEPT)}, "change": {NET: net("old", FORGET)}, "says": "1 to forget"},
    "only_a_warning": {"before": ONE, "change": {NET: net("old", WARNS)}, "says": "the network is too old"},
    "changed_output": {"before": BOTH, "change": {NET: net("new")}, "says": "1 to change", "approvals": {"server": 2}},
    "failed_dependency": {"before": BOTH, "change": {NET: net("old", FAILS), WEB: web('resource "terraform_data" "more" {}\n')},
                          "says": "local-exec provisioner error", "fails": {"web": ('"old"', '"more"')}},
    "archive_file": {"before": ONE, "change": {NET: net("old", ARCHIVE), "stacks/net/base/src/main.py": "pass\n"}, "says": "1 to add"},
    "new_reader": {"before": ONE, "change": {NET: net("old", 'output "new" { value = 1 }\n'), WEB: web().replace("outputs.note", "outputs.new")},
                   "says": "1 to add"},
    "moved_state": {"before": ONE, "change": MOVED, "says": "the state was not moved", "refused": True,
                    "advice": ["suil infra move-state", "suil plan`"], "keeps_resource": True},
    "new_state": {"before": ONE, "change": MOVED, "says": "the state was not moved", "refused": True,
                  "advice": ["suil infra apply --new-state", "suil plan --new-state"], "keeps_resource": False},
    "other_workspace": {"before": ONE, "workspace": "live", "change": {NET: net("new")}, "says": "has these workspaces: `live`", "refused": True},
    "terragrunt_unit": {"before": ONE, "change": NEW | {"stacks/new/base/terragrunt.hcl": "\n"}, "in_jobs": "deleted with the checkout",
                        "says": "Terragrunt's files and no backend", "refused": True},
    "state_in_checkout": {"before": ONE, "change": NEW, "says": "1 to add", "in_jobs": "deleted with the checkout", "refused": JOBS},
    "two_names": {"before": {NET: LOCAL % "real", WEB: backend("web")}, "change": {WEB: LOCAL % "link"}, "says": "share one state", "refused": True},
    "partial_plan": {"before": ONE, "change": TARGETED, "says": "partial", "is_partial": True, "fails": {"net": ('"new"', '"more"')}},
    "unsaved_state": {"before": ONE, "change": {NET: net("new", COUNTED)}, "says": "Failed to save state",
                      "advice": ["suil infra terraform", "suil resume"], "keeps_resource": True},
    "skipped_folder": {"before": ONE | {"stackorder.yaml": "version: 1\nstrict: true\n"}, "change": {"live/stage/main.tf": backend("stage")},
                       "says": "not a stack", "refused": True},
    "plain_secret": {"before": ONE, "change": PLAIN | {"stacks/db/terraform.tfvars": 'password = "@SECRET"\n'}, "says": "1 to add",
                     "stores": {"db": "login canary"}},
    "plain_ciphertext": {"before": ONE, "change": PLAIN | {"stacks/db/terraform.tfvars": 'password = "app:@SECRET"\n'},
                         "says": "contains an encrypted secret", "refused": True},
}
