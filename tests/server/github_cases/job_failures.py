#!/usr/bin/env python3
"""Plays real jobs that lack something: their server, their plan file, or the files of their plan. Started by with_terraform/real_jobs.rs.

    job_failures.py no_server|expired|written
"""
import os
import queue
import sys
import tempfile

import play
from loopback import DEADLINE
from real_runner import Real, stack, use_provider_mirror

KEY = "stacks/a"
OPEN = {"do": "open", "pull": 42}
APPLY = {"do": "comment", "pull": 42, "body": "suil apply"}
APPLIED = {"checks": {"42": {"stackorder/apply": ["success", "1 stack applied"]}}}


def build_case(more="", **apply):
    """A story that opens a pull request with a new stack, and the path of its state."""
    states = tempfile.mkdtemp()
    given = {"stacks": {}, "config": {"stacks": {"backends": "all"}, "apply": apply}}
    return {"given": given, "steps": [OPEN | {"files": {f"{KEY}/main.tf": stack(KEY, states, "new") + more}}]}, os.path.join(states, "stacks-a.tfstate")


def no_server():
    """The server is stopped when a plan job begins."""
    ends = queue.Queue()

    class Stopped(Real):
        def run_job(self, job, env):
            self.process.stop()
            code = super().run_job(job, env)
            ends.put((code, job["output"]))
            return code
    story = Stopped(build_case()[0])
    step = dict(story.case["steps"][0])
    story.world.do(step.pop("do"), repo="acme/infra", **step)
    code, output = ends.get(timeout=DEADLINE)
    return [] if code == 3 and "does not answer" in output and "to add" not in output else [f"exit code {code}: {output}"]


def expired():
    """The plan file expires between the command and the job. Only `from_plan: false` does without it."""
    class Late(Real):
        def run_job(self, job, env):
            if env["MODE"] == "apply":
                self.world.do("expire", repo="acme/infra")
            return super().run_job(job, env)
    case, state = build_case()
    failed = {"runs": [{"mode": "apply", "state": "failed", "stacks": {KEY: "failed"}}], "comment": {"42": {"has": ["cannot be downloaded"]}}}
    wrong = Late(case | {"steps": case["steps"] + [APPLY], "expect": failed}).play() + (["applied without its plan"] if os.path.exists(state) else [])
    case, state = build_case(from_plan=False)
    return wrong + Late(case | {"steps": case["steps"] + [APPLY], "expect": APPLIED}).play() + ([] if os.path.exists(state) else ["no state"])


def written():
    """A resource reads a file that the plan has written, on another runner. It needs the provider `archive`."""
    case, _ = build_case('''data "archive_file" "code" {
  type        = "zip"
  source_file = "main.tf"
  output_path = "build/code.zip"
}
resource "terraform_data" "function" {
  input = data.archive_file.code.output_sha256
  provisioner "local-exec" {
    command = "echo '${self.input}  build/code.zip' | sha256sum -c"
  }
}
''')
    use_provider_mirror()
    return Real(case | {"steps": case["steps"] + [APPLY], "expect": APPLIED}).play()


if __name__ == "__main__":
    play.run_test({"no_server": no_server, "expired": expired, "written": written}[sys.argv[1]])
