#!/usr/bin/env python3
"""Plays a story with three servers on one store, of which two are killed again and again.

    three_processes.py STORY POSTGRESQL_URL REQUEST

The first server leads and answers the jobs. The other two get the webhooks in turns, and one of them is killed after each step.
One is also killed in the middle of its work: GitHub has done what `REQUEST` asks for, and has not answered yet.
"""
import fnmatch
import itertools
import sys
import threading

import fake_github
import play


class ThreeProcesses(play.Play):
    def __init__(self, case, request):
        super().__init__(case)
        self.request, self.restarting, self.turns = request, threading.Lock(), itertools.cycle((0, 1))
        # Each has an address of GitHub for itself, which shows whose request it is.
        self.ports = [fake_github.listen(self.world) for _ in range(2)]
        self.others = [self.start_other(number) for number in range(2)]
        self.victims = itertools.cycle((0, 1))
        self.world.choose_hook, self.world.before_answer = self.choose_hook, self.kill_at_work

    def start_other(self, number):
        return self.start_server(SUIL_LISTEN="127.0.0.1:0", SUIL_CACHE=f"{self.folder}/clones-{number}",
                                 GITHUB_API_URL=f"http://127.0.0.1:{self.ports[number]}")

    def restart(self, number):
        with self.restarting:
            self.others[number].kill()
            self.others[number].wait()
            self.others[number] = self.start_other(number)

    def choose_hook(self):
        with self.restarting:
            return self.others[next(self.turns)].url + "/webhooks/github"

    def kill_at_work(self, request, port):
        if port in self.ports and fnmatch.fnmatchcase(request, self.request):
            self.request = ""
            self.restart(self.ports.index(port))

    def step(self, step):
        wrong = super().step(step)
        # A webhook that a killed server did not answer is requested again.
        self.await_periodic_work()
        self.restart(next(self.victims))
        return wrong


def main():
    name, store, request = sys.argv[1:]
    case = play.read_story(name)
    case["given"]["server"] = {"SUIL_STORE": store}
    return ThreeProcesses(case, request).play()


if __name__ == "__main__":
    play.run_test(main)
