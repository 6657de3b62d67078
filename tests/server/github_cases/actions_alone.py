#!/usr/bin/env python3
"""Plays pull requests that GitHub Actions alone plans and applies: `suil infra job here`, with real Terraform and states in files.

There is no server. After each thing that people do, this script starts the job that GitHub would start. Started by with_terraform/real_jobs.rs.
"""
import json
import os
import subprocess
import tempfile

import fake_github
from github_permissions import read_job_permissions
from play import MARKER, PEOPLE, run_test

# The jobs of the manual's workflow, by the mode of `suil infra job`.
JOBS = {"command": "command", "here": "plan", "accepted": "apply"}
REPO = "acme/infra"
# The commit status that means the same for a merge as a check run's conclusion.
STATES = {None: "pending", "success": "success", "neutral": "success", "failure": "failure", "action_required": "failure", "cancelled": "error"}


def stack(key, states, value, more=""):
    return f'''terraform {{
  backend "local" {{
    path = "{states}/{key.replace("/", "-")}.tfstate"
  }}
}}
variable "copies" {{
  default = 1
}}
resource "terraform_data" "it" {{
  count = var.copies
  input = "{value}"
}}
{more}'''


class World:
    """A repository at GitHub, and its jobs."""

    def __init__(self, files):
        self.github = fake_github.serve()
        self.do("repo", files=files, people=PEOPLE)
        self.repo, self.runs, self.wrong = self.github.repo(REPO), 0, []
        self.has_statuses = True

    def do(self, verb, **words):
        return self.github.do(verb, repo=REPO, **words)

    def job(self, event, pull=None, code=0, mode="here", commit=None, run=None, **env):
        """Runs a job for the newest event of this name, and returns its output. The job of a command has no checkout.

        `run` is the workflow run of an earlier job, to which this one belongs.
        """
        # What a job writes starts no job.
        events = [one["payload"] for one in self.github.deliveries if one["event"] == event and one["payload"]["sender"]["type"] != "Bot"]
        payload = events[-1] if events else {"repository": self.repo.json()}
        self.runs += 1
        permissions = read_job_permissions("suil.yml", JOBS[mode])
        token = self.github.make_job_token(permissions if self.has_statuses else fake_github.without(permissions, "statuses"))
        with tempfile.TemporaryDirectory() as room:
            checkout, file = os.path.join(room, "checkout"), os.path.join(room, "event.json")
            with open(file, "w") as text:
                json.dump({key: value for key, value in payload.items() if key != "installation"}, text)
            if mode == "command":
                os.mkdir(checkout)
            else:
                self.repo.check_out(commit or (self.repo.pulls[pull]["head"] if pull else "main"), checkout)
            env = os.environ | {
                "GITHUB_ACTIONS": "true", "GITHUB_TOKEN": token, "GITHUB_REPOSITORY": REPO, "GITHUB_RUN_ID": str(run or self.runs), "GITHUB_EVENT_NAME": event,
                "GITHUB_EVENT_PATH": file, "GITHUB_API_URL": self.github.base, "GITHUB_SERVER_URL": self.github.base, "RUNNER_TEMP": room,
                "GITHUB_OUTPUT": room + "/outputs"} | env
            done = subprocess.run([os.environ["SUIL"], "infra", "job", mode], cwd=checkout, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            self.repo.upload_artifact(run or self.runs, room + "/outputs")
        if done.returncode != code:
            self.wrong.append(f"job {self.runs} ({event}) ended with {done.returncode}:\n{done.stdout[-4000:]}")
        if self.has_statuses:
            self.compare_statuses()
        return done.stdout

    def compare_statuses(self):
        """GitHub requires both a check and a status of the same name, so they must agree after each job."""
        required = [one for one in self.repo.checks.values() if one["name"] in ("stackorder/plan", "stackorder/apply")]
        wanted = {(one["head_sha"], one["name"]): (STATES[one["conclusion"]], one["output"]["title"]) for one in required}
        found = {(one["sha"], one["context"]): (one["state"], one["description"]) for one in self.repo.statuses}
        self.wrong += [] if found == wanted else [f"statuses after job {self.runs}: {found} instead of {wanted}"]

    def comment(self, pull, body, by="anna", code=0, **env):
        self.do("comment", pull=pull, body=body, by=by)
        self.job("issue_comment", pull, code, **env)

    def expect(self, what, found, *wanted):
        self.wrong += [f"{what}: no {text!r} in {found!r}" for text in wanted if text not in (found or "")]

    def text(self, pull):
        some = [one["body"] for one in self.repo.comments.values() if one["number"] == pull and one["body"].startswith(MARKER)]
        self.wrong += [f"{len(some)} comments with the marker in #{pull}"] if len(some) != 1 else []
        return some[-1] if some else ""

    def reply(self, pull):
        bot = self.github.bot()
        some = [one["body"] for one in self.repo.comments.values() if one["number"] == pull and one["user"]["login"] == bot and not one["body"].startswith(MARKER)]
        return some[-1] if some else ""

    def check(self, pull, name):
        some = [one for one in self.repo.checks.values() if one["name"] == name and one["head_sha"] == self.repo.pulls[pull]["head"]]
        return f"{some[-1]['conclusion'] or some[-1]['status']}: {some[-1]['output']['title']}" if some else "missing"

    def refs(self):
        return self.repo.git("for-each-ref", "--format=%(refname)", "refs/suil")


def main():
    states = tempfile.mkdtemp()

    def state(key):
        path = os.path.join(states, key.replace("/", "-") + ".tfstate")
        return open(path).read() if os.path.exists(path) else "no state"
    flag = os.path.join(states, "flag")
    flaky = f'''resource "terraform_data" "flaky" {{
  depends_on = [terraform_data.it]
  provisioner "local-exec" {{
    command = "test -e {flag} || {{ touch {flag}; exit 1; }}"
  }}
}}
'''
    config = {"version": 1, "stacks": {"backends": "all"}, "apply": {"require_approvals": 1}, "drift": {"open_issue": True}}
    world = World({"stackorder.yaml": json.dumps(config) + "\n", "stacks/net/main.tf": stack("stacks/net", states, "old"),
                   "stacks/web/main.tf": stack("stacks/web", states, "old"), "stacks/web/.stackorder.yaml": "depends_on: [stacks/net]\n"})
    expect = world.expect

    # Plan, and the rules before an apply
    world.do("open", pull=42, files={"stacks/net/main.tf": stack("stacks/net", states, "new")})
    world.job("pull_request", 42)
    expect("comment", world.text(42), "2 stacks affected", "| `stacks/net` | 0 | default | 1 to add |", "terraform_data.it[0] will be created", "comment `suil apply`")
    expect("checks", world.check(42, "stackorder/plan"), "success: 2 stacks planned")
    expect("checks", world.check(42, "stackorder/apply"), "queued: not applied yet")
    world.comment(42, "suil apply", by="rita")
    expect("of somebody without push permission", str(world.reply(42) == ""), "True")
    world.comment(42, "looks good")
    world.comment(42, "suil apply")
    expect("reply", world.reply(42), "**Not applied**", "- approvals: 0 of 1")
    world.do("review", pull=42, by="bert")

    # Never more than the comment has shown
    world.comment(42, "suil apply", code=1, TF_VAR_copies="2")
    expect("comment", world.text(42), "new plan waits for approval", "[1] will be created")
    expect("state", state("stacks/net"), "no state")
    world.comment(42, "suil plan")
    world.comment(42, "suil apply")
    expect("checks", world.check(42, "stackorder/apply"), "success: 2 stacks applied")
    expect("state", state("stacks/net"), '"new"')
    expect("state", state("stacks/web"), '"old"')
    expect("refs", world.refs(), "refs/suil/locks/stacks-net-", "refs/suil/locks/stacks-web-", "refs/suil/pulls/42")

    # The lock of another pull request
    world.do("open", pull=43, files={"stacks/web/more.tf": "locals {}\n"}, by="bert")
    world.job("pull_request", 43)
    expect("comment", world.text(43), "`stacks/web` is locked by #42")
    world.do("review", pull=43, by="anna")
    world.comment(43, "suil apply")
    expect("reply", world.reply(43), "- lock: `stacks/web` is locked by #42")
    world.do("set", pull=43, action="closed", state="closed")
    world.job("pull_request", 43)
    world.do("merge", pull=42)
    world.job("pull_request", 42)
    expect("refs after the merge", world.refs() or "none", "none")

    # A failure, and the rest after it
    world.github.do_fault("POST */statuses/*", "502")
    world.do("open", pull=44, files={"stacks/flaky/main.tf": stack("stacks/flaky", states, "new", flaky)}, by="bert")
    world.job("pull_request", 44)
    world.do("review", pull=44, by="anna")
    world.comment(44, "suil apply", code=1)
    expect("checks", world.check(44, "stackorder/apply"), "failure: 1 failed")
    world.comment(44, "suil resume")
    expect("checks", world.check(44, "stackorder/apply"), "success: 1 stack applied")
    world.do("set", pull=44, action="closed", state="closed")
    world.job("pull_request", 44)
    expect("reply", world.reply(44), "**Closed, but applied**")
    world.comment(44, "suil unlock")
    expect("reply", world.reply(44), "**Unlocked**", "`stacks/flaky`")
    expect("refs after the unlock", str("locks" in world.refs()), "False")

    # A refused check fails the job, after all other work
    world.github.do_refuse(["stackorder/resolve"])
    world.do("open", pull=45, files={"stacks/web/other.tf": "locals {}\n"})
    expect("log", world.job("pull_request", 45, code=1), "`stackorder/resolve`", "POST /repos/acme/infra/check-runs", "CheckRun, name, invalid")
    expect("comment", world.text(45), "1 stack affected")
    expect("checks", world.check(45, "stackorder/plan"), "success: 1 stack planned")
    world.github.do_refuse([])

    # A removed stack
    world.do("open", pull=46, files={"stacks/web/main.tf": None, "stacks/web/.stackorder.yaml": None})
    world.job("pull_request", 46)
    world.comment(46, "suil plan --destroy stacks/web")
    world.do("review", pull=46, by="bert")
    expect("state", state("stacks/web"), '"old"')
    world.comment(46, "suil destroy stacks/web")
    expect("state", state("stacks/web"), '"resources": []')

    # A push without a pull request
    world.do("push", files={"stacks/net/more.tf": "locals {}\n"})
    world.job("push", mode="command")
    expect("checks", list(world.repo.checks.values())[-1]["output"]["title"], "1 stack pushed, but not applied")

    # Drift
    world.job("schedule")

    # A variable that the code does not declare changes nothing
    world.do("open", pull=48, files={"stacks/net/terraform.tfvars": "spare = 2\n"})
    world.job("pull_request", 48)
    expect("comment", world.text(48), "| no changes, 1 warning |", "Warning: Value for undeclared variable", '"spare"')

    # A workflow whose jobs may not write statuses
    world.has_statuses, world.github.may_refuse, requests = False, {"repos/create-commit-status"}, len(world.github.log)
    world.do("open", pull=47, files={"stacks/net/other.tf": "locals {}\n"})
    expect("log", world.job("pull_request", 47), "add `statuses: write`")
    expect("checks", world.check(47, "stackorder/plan"), "success")
    expect("attempts", str([one["status"] for one in world.github.log[requests:] if "/statuses/" in one["path"]]), "[403]")
    return world.wrong


if __name__ == "__main__":
    run_test(main)
