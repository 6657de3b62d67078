#!/usr/bin/env python3
"""Applies one change to two layers in one of four ways, with real Terraform and states in S3. Started by with_terraform/four_ways.rs.

    four_ways.py CASE WAY SETTINGS
"""
import html
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile

import actions_alone
import play
import real_runner
from four_ways_cases import CASES, JOBS, SETTINGS, TREE
from loopback import send

CASE, WAY = sys.argv[1:3]
BUCKET = re.search(r'"(http://.*?)"', SETTINGS)[1] + "/" + re.search(r'bucket *= "(.*?)"', SETTINGS)[1]
# moto checks no signature, but refuses a request without one.
SIGNED = {"Authorization": "AWS4-HMAC-SHA256 Credential=x/20260101/us-east-1/s3/aws4_request, Signature=x"}
# A key that protects nothing but the states of this test.
STATE_KEY = "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"
# The demo key of `data-example`.
SECRET_KEY = "AGE-SECRET-KEY-12GYFDP8EJUL8X9LYVLFEDFMTRPFRA8EF9U5LW70KL0UJL3R60FPSCTX67M"
RECIPIENT = "age1t2k99x76e30vpcas8he2mc7ezaplyc400ap32l83zjthzwp469fsfyqpv2"


def run(folder, *words):
    return subprocess.run(words, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True, check=False)


def suil(folder, words):
    return run(folder, "sh", "-c", f"{shlex.quote(os.environ['SUIL'])} {words}")


def write(folder, files):
    for path, text in files.items():
        os.makedirs(os.path.dirname(os.path.join(folder, path)), exist_ok=True)
        with open(os.path.join(folder, path), "w") as file:
            file.write(text)
        os.chmod(os.path.join(folder, path), 0o755 if path.endswith(".sh") else 0o644)
    return folder


def clone(files, change):
    """A new clone, without a store, on a branch that has the change."""
    folder, commit = tempfile.mkdtemp(), "git add -A && git -c user.name=a -c user.email=a@example.com commit -qm next"
    assert run(write(folder, files), "sh", "-c", f"git init -qb main && {commit} && git checkout -qb change").returncode == 0
    assert run(write(folder, change), "sh", "-c", commit).returncode == 0
    return folder


def follow(folder, commands):
    """Runs the advised commands for a terminal, and returns the comments among them."""
    for command in [one for one in commands if one.startswith("suil infra")]:
        done = suil(folder, command.removeprefix("suil ") + " --confirm" * command.startswith("suil infra apply"))
        assert done.returncode == 0, f"{command}: {done.stdout}"
    return [one for one in commands if not one.startswith("suil infra")]


# Each way yields, for each time that the user approves, `applied`, `failed`, `open` or `waits`, and all that was shown.
# It is sent the advice to follow.
def command_line(files, change):
    folder = clone(files, change)
    while True:
        planned, applied = suil(folder, "infra plan --all"), suil(folder, "infra apply --all --confirm")
        result = "failed" if planned.returncode or applied.returncode else "applied"
        follow(folder, (yield "waits" if "needs approval" in applied.stdout else result, planned.stdout + applied.stdout))


def role(files, change):
    layers = [f"{name}/prod" for name in ("web", "net", "new") if f"stacks/{name}/base/main.tf" in files | change]
    plain = ["stacks/db"] if "stacks/db/main.tf" in change else []
    data = {"data/common.yaml": 'deployment: {transport: local, sudo: false}\nhierarchy: ["roles/{role}.yaml", "nodes/{node}.yaml"]\n',
            "data/roles/cloud.yaml": f"modules: [infra]\ninfra: {{root: ., layers: {layers}, stacks: {plain}}}\n", "data/nodes/here.yaml": "role: cloud\n"}
    folder = clone(files, change | data)
    while True:
        applied = suil(folder, "apply --role cloud --confirm")
        follow(folder, (yield "failed" if applied.returncode else "applied", applied.stdout))


def answer_pull(repo, comment, files, change):
    comments = []
    while True:
        for body in comments + ["suil apply"] * ("suil resume" not in comments):
            comment(body)
        checks = {one["name"]: one["conclusion"] for one in repo.checks.values()}
        conclusion = "failure" if checks["stackorder/plan"] == "failure" and not checks.get("stackorder/apply") else checks["stackorder/apply"]
        result = {"success": "applied", "action_required": "waits", None: "open"}.get(conclusion, "failed")
        advice = yield result, html.unescape("\n".join(one["body"] for one in repo.comments.values()))
        comments = follow(clone(files, change), advice)


def server(files, change):
    story = real_runner.Real({"given": {"stacks": {}, "files": files}})
    story.step({"do": "open", "pull": 42, "files": change})
    return answer_pull(story.world.repo("acme/infra"), lambda body: story.step({"do": "comment", "pull": 42, "body": body}), files, change)


def actions(files, change):
    world = actions_alone.World(files)
    world.do("open", pull=42, files=change)
    world.job("pull_request", 42)
    return answer_pull(world.repo, lambda body: world.comment(42, body, SUIL_STATE_KEY=STATE_KEY), files, change)


def list_objects(listing=None):
    return re.findall(r"<(?:Key|ETag)>(.*?)<", listing or send("GET", BUCKET, headers=SIGNED)[2].decode())


def prepare_home():
    """Makes a home for the test, and returns a function that completes the texts of a case."""
    home = tempfile.mkdtemp()
    denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{BUCKET.rpartition('/')[2]}/*"}
    write(home, {"rc": f'provider_installation {{\n  filesystem_mirror {{ path = "{os.environ["PROVIDER_MIRROR"]}" }}\n}}\n', "real/empty": "",
                 "policy": json.dumps({"Version": "2012-10-17", "Statement": [denial]}),
                 "break.sh": f"curl -sfX PUT -H 'Authorization: {SIGNED['Authorization']}' -T {home}/policy '{BUCKET}?policy'"})
    os.symlink("real", home + "/link")
    os.environ |= {"TF_CLI_CONFIG_FILE": home + "/rc", "AWS_EC2_METADATA_DISABLED": "true", "GOGC": "off", "HOME": home, "XDG_RUNTIME_DIR": home}
    os.environ |= {"SUIL_AGE_KEY": SECRET_KEY, "SUIL_AGE_RECIPIENT": RECIPIENT}
    secret = suil(home, "encrypt canary 2>/dev/null").stdout.strip()
    assert secret.startswith("!ENC["), secret
    return lambda files: {path: text.replace("@BREAK", "sh @HOME/break.sh").replace("@HOME", home).replace("@SECRET", secret)
                          for path, text in files.items()}


class Judge:
    """Terraform itself, in a tree of its own."""

    def __init__(self, files, workspace):
        self.folder = write(tempfile.mkdtemp(), files)
        assert suil(self.folder, "infra render --all").returncode == 0
        assert not workspace or self.terraform("net", f"workspace new {workspace}").returncode == 0
        for stack in ("net", "web"):
            applied = self.terraform(stack, "apply -auto-approve")
            assert applied.returncode == 0, applied.stdout

    def terraform(self, stack, words):
        return run(f"{self.folder}/stacks/{stack}/layers/prod/stacks.out", "terraform", *words.split())

    def act_after_plan(self, script):
        """Writes the script for the hook. It runs once, and then lists the bucket."""
        home = os.environ["HOME"]
        write(home, {"meanwhile.sh": f"""[ "$SUIL_STACK" = stacks/web:prod ] && [ ! -e {home}/objects ] || exit 0
            cd {self.folder}/stacks/web/layers/prod/stacks.out && unset TF_DATA_DIR && {script} &&
            curl -sfH 'Authorization: {SIGNED["Authorization"]}' -o {home}/objects {BUCKET}"""})

    def read_id(self):
        return re.findall(r' id += "(.*)"', self.terraform("net", "state show -no-color terraform_data.net").stdout)

    def list_differences(self, change):
        rendered = run(write(self.folder, change), "sh", "-c", "rm -r stacks/*/layers/prod/stacks.out && $SUIL infra render --all")
        assert rendered.returncode == 0, rendered.stdout
        plans = [self.terraform(stack, "plan -detailed-exitcode -no-color") for stack in ("net", "web")]
        return [plan.stdout for plan in plans if plan.returncode]


def main():
    case, complete = CASES[CASE], prepare_home()
    files, change = complete(TREE | case["before"]), complete(case["change"])
    judge, is_refused = Judge(files, case.get("workspace")), case.get("refused") is True or WAY in case.get("refused", ())
    objects, first_id = list_objects(), "advice" in case and judge.read_id()
    if "meanwhile" in case:
        judge.act_after_plan(case["meanwhile"])

    results, wrong = {way.__name__: way for way in (command_line, role, server, actions)}[WAY](files, change), []
    result, text = next(results)
    if "meanwhile" in case:
        objects = list_objects(run(os.environ["HOME"], "cat", "objects").stdout)

    asks = ["new plan waits for approval", '"old" -> "new"'] if WAY in JOBS else ["not shown: terraform_data.web"]
    for _ in range(1, case.get("approvals", {}).get(WAY, 1)):
        wrong += [] if result == "waits" and all(words in text for words in asks) else [f"{result}: {text}"]
        wrong += ["a plan was applied that nobody has seen"] if '"new"' in judge.terraform("web", "show -json").stdout else []
        result, text = results.send([])
    says = case.get("in_jobs", case["says"]) if WAY in JOBS else case["says"]
    wanted = "failed" if is_refused or "fails" in case or "advice" in case else "applied"
    wanted = wanted if "is_partial" not in case else "open" if WAY in JOBS else "applied"
    wanted = "open" if WAY in case.get("stays_open", ()) else wanted
    wrong += [] if result == wanted and says in text else [f"{result}: {text}"]
    wrong += [f"the bucket had {objects}, and has {list_objects()}"] if is_refused and list_objects() != objects else []
    wrong += [f"the secret is shown: {text}"] if "canary" in text else []
    for key, has in case.get("stores", {}).items():
        state = send("GET", f"{BUCKET}/{key}", headers=SIGNED)[2].decode()
        wrong += [] if has in state else [f"{key}: {state}"]
    for stack, (has, lacks) in case.get("fails", {}).items():
        state = judge.terraform(stack, "state pull").stdout
        wrong += [] if has in state and lacks not in state else [f"{stack}: {state}"]
    if "advice" in case:
        send("DELETE", BUCKET + "?policy", headers=SIGNED)
        found = [re.search(f"`(?={start})(.*?)`", text) for start in case["advice"]]
        result, text = results.send([one[1] for one in found if one])
        wrong += [] if result == "applied" else [f"after the advice: {text}"]
    wrong += judge.list_differences(change) if result == "applied" and "fails" not in case else []
    if "advice" in case:
        wrong += [] if (judge.read_id() == first_id) == case["keeps_resource"] else [f"the resource was {first_id}, and is {judge.read_id()}"]
        wrong += ["a resource was created twice"] if run(os.environ["HOME"], "cat", "created").stdout.count("x\n") > 1 else []
    return wrong


if __name__ == "__main__":
    play.run_test(main)
