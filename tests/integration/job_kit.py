"""Jobs in the tests of clusters with several masters."""
from cluster import wait


class HeldJob:
    """A job whose runs write a line into a file, and then wait until the test lets them end."""

    def __init__(self, c, name):
        self.c, self.name, self.path = c, name, f"/muster/jobs/{name}"
        self.lines, self.gate = c.dir / f"{name}.lines", c.dir / f"{name}.gate"
        self.lines.touch()
        command = f"echo start >>{self.lines}; until test -e {self.gate}; do sleep 0.2; done; echo end >>{self.lines}"
        self.definition = {"id": name, "run": {"cmd": command, "cpus": 0.1, "mem": 32, "restart": {"policy": "ON_FAILURE"}}}

    def store(self):
        self.c.get("/muster/jobs")  # waits until the leader has loaded the jobs
        self.c.accepted("PUT", self.path, self.definition)

    def start(self):
        before = self.count("start")
        run = self.c.accepted("POST", f"{self.path}/runs", {})["id"]
        wait(lambda: self.count("start") > before, f"the run of {self.name} starts")
        return run

    def count(self, word):
        return self.lines.read_text().split().count(word)

    def let_end(self):
        self.gate.touch()
        wait(lambda: self.count("end") == self.count("start"), f"the runs of {self.name} come to their end")

    def wait_status(self, run, status):
        wait(lambda: self.c.get(f"{self.path}/runs/{run}")["status"] == status, f"the run of {self.name} is {status}")
