"""A process of `suil serve`, and its log."""
import re
import subprocess
import threading

from loopback import DEADLINE


class ServerProcess(subprocess.Popen):
    def __init__(self, command, env):
        """Returns when the server listens, or has ended."""
        super().__init__(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.url, self.log, self.started = None, [], threading.Event()
        threading.Thread(target=self.read_log, daemon=True).start()
        self.started.wait(DEADLINE)
        if not self.url:
            self.kill()
            raise RuntimeError("the server did not start:\n" + "".join(self.log))

    def read_log(self):
        for line in self.stdout:
            self.log.append(line)
            if found := re.match(r"suil serves .* at (http\S+)/,", line):
                self.url = found[1]
                self.started.set()
        self.started.set()

    def check(self):
        """Fails if work of the server has failed. Its next attempt, a minute later, would hide the fault."""
        for line in self.log:
            if "; next attempt at " in line:
                raise RuntimeError(line)

    def stop(self):
        self.terminate()
        try:
            self.wait(DEADLINE)
        finally:
            self.kill()
