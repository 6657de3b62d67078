#!/usr/bin/env python3
"""Plays the three jobs of docs/automation/github/suil.yml with real Terraform: only an accepted apply gets the credentials for applies.

A variable stands for the credentials of an environment. Started by with_terraform/real_jobs.rs.
"""
import json
import os
import shutil
import tempfile

from actions_alone import World, stack
from play import run_test


class Workflow(World):
    """Starts the jobs as the workflow does, and records in which environments Terraform has started."""

    def __init__(self, files):
        super().__init__(files)
        self.room = tempfile.mkdtemp()
        self.log = os.path.join(self.room, "log")
        with open(os.path.join(self.room, "terraform"), "w") as file:
            file.write(f'#!/bin/sh\necho "$CREDENTIALS" >>{self.log}\nexec {shutil.which("terraform")} "$@"\n')
        os.chmod(file.name, 0o755)

    def job_in(self, environment, event, pull, **words):
        return self.job(event, pull, CREDENTIALS=environment, PATH=self.room + ":" + os.environ["PATH"], **words)

    def ask(self, pull, body, by="anna"):
        """Writes a comment, runs the first job, and returns its outputs."""
        self.do("comment", pull=pull, body=body, by=by)
        with tempfile.NamedTemporaryFile("r") as outputs:
            self.job_in("none", "issue_comment", pull, mode="command", GITHUB_OUTPUT=outputs.name)
            return dict(line.split("=", 1) for line in outputs.read().splitlines())

    def follow(self, pull, outputs, code=0):
        if "next" in outputs:
            environment, mode = {"plan": ("default", "here"), "apply": ("apply", "accepted")}[outputs["next"]]
            self.job_in(environment, "issue_comment", pull, mode=mode, commit=outputs["head"] or "origin/main", code=code)

    def command(self, pull, body, wanted, by="anna"):
        """`wanted` is the next job, and the environments in which Terraform starts."""
        outputs = self.ask(pull, body, by)
        self.follow(pull, outputs)
        self.same(repr(body), (outputs.get("next"), self.take_log()), wanted)

    def take_log(self):
        with open(self.log, "a+") as file:
            file.seek(0)
            environments = sorted(set(file.read().split()))
            file.truncate(0)
        return environments

    def same(self, what, found, wanted):
        self.wrong += [] if found == wanted else [f"{what}: {found} instead of {wanted}"]


def main():
    states, nothing = tempfile.mkdtemp(), (None, [])
    config = {"version": 1, "stacks": {"backends": "all"}, "apply": {"require_approvals": 1}}

    def files(value):
        return {"stacks/a/main.tf": stack("stacks/a", states, value)}
    world = Workflow({"stackorder.yaml": json.dumps(config) + "\n"} | files("old"))
    expect = world.expect

    # A commit without a plan or an approval, also in a workflow with one job
    world.do("open", pull=42, files=files("one"))
    world.command(42, "suil apply", nothing)
    expect("reply", world.reply(42), "- approvals: 0 of 1", "there is no plan of `stacks/a`; comment `suil plan`")
    world.job_in("apply", "issue_comment", 42, mode="accepted")
    world.job_in("apply", "issue_comment", 42)
    world.same("a refused apply in `apply`", world.take_log(), [])
    world.job_in("default", "pull_request", 42)
    world.same("the late job of the push", world.take_log(), ["default"])

    # Other commands
    world.command(42, "stackorder plan", ("plan", ["default"]))
    world.job_in("apply", "issue_comment", 42, mode="accepted", code=64)
    world.command(42, "suil plan", nothing, by="rita")
    world.command(42, "I like suil", nothing)
    world.command(42, "suil help", nothing)
    expect("reply", world.reply(42), "what it does")
    expect("checks after help", world.check(42, "stackorder/plan"), "success: 1 stack planned")

    # Things change while the second job waits for reviewers
    world.do("review", pull=42, by="bert")
    outputs = world.ask(42, "suil apply")
    world.same("outputs", outputs, {"next": "apply", "head": world.repo.pulls[42]["head"]})
    world.same("locks before the second job", "locks" in world.refs(), False)
    world.do("review", pull=42, by="bert", state="DISMISSED")
    world.follow(42, outputs)
    expect("reply", world.reply(42), "**Not applied**\n\n- approvals: 0 of 1 approvals")
    world.do("review", pull=42, by="bert")
    outputs = world.ask(42, "suil apply")
    world.do("push", pull=42, files=files("two"))
    world.follow(42, outputs, code=3)
    expect("reply", world.reply(42), "**Not applied**", "was pushed after the command")
    world.same("refused in the second job", world.take_log(), [])

    # An accepted apply
    world.command(42, "suil plan", ("plan", ["default"]))
    world.do("review", pull=42, by="bert")
    world.command(42, "The output of suil plan looks good.\nsuil apply", ("apply", ["apply"]))
    expect("checks", world.check(42, "stackorder/apply"), "success: 1 stack applied")
    with open(os.path.join(states, "stacks-a.tfstate")) as file:
        expect("state", file.read(), '"two"')
    world.command(42, "suil unlock", nothing)
    world.same("locks after the unlock", "locks" in world.refs(), False)
    expect("checks after the unlock", world.check(42, "stackorder/plan"), "success")

    # What was applied is remembered while the pull request is closed
    world.do("set", pull=42, state="closed", action="closed")
    world.job_in("default", "pull_request", 42)
    world.do("set", pull=42, state="open", action="reopened")
    world.do("push", pull=42, files=files("old"))
    world.job_in("default", "pull_request", 42)
    expect("checks after the change is taken back", world.check(42, "stackorder/apply"), "not applied yet")

    # An approval outlasts a force push with the same changes
    world.do("push", pull=42, files=files("three"))
    world.do("review", pull=42, by="bert")
    pull = world.repo.pulls[42]
    before, pull["head"] = pull["head"], world.repo.git("commit-tree", pull["head"] + "^{tree}", "-p", "main", "-m", "One commit")
    world.github.note_push(world.repo, pull, "force_push", before, "anna")
    world.repo.git("update-ref", "refs/pull/42/head", pull["head"])
    world.job_in("default", "pull_request", 42)
    world.take_log()
    world.command(42, "suil apply", ("apply", ["apply"]))

    # A stack that was applied and removed is named in the comment, until it is unlocked
    world.do("open", pull=44, files={"stacks/b/main.tf": stack("stacks/b", states, "new")})
    world.job_in("default", "pull_request", 44)
    world.do("review", pull=44, by="bert")
    world.follow(44, world.ask(44, "suil apply"))
    world.do("push", pull=44, files={"stacks/b/main.tf": None, "README.md": "text\n"})
    world.job_in("default", "pull_request", 44)
    expect("comment", " ".join(one["body"] for one in world.repo.comments.values()), "`stacks/b` was applied, and is no longer in the code")
    world.ask(44, "suil unlock stacks/b")
    expect("checks after the stack is unlocked", world.check(44, "stackorder/apply"), "success")
    world.take_log()

    # The code of a fork is never fetched
    world.do("open", pull=43, files=files("fork"), fork="mallory/infra")
    world.same("outputs for a fork", world.ask(43, "suil plan"), {"next": "plan", "head": ""})
    world.command(43, "suil apply", nothing)
    return world.wrong


if __name__ == "__main__":
    run_test(main)
