"""Run the commands of a page of the manual as they stand there, so that a how-to cannot become false unnoticed."""
import os
import pathlib
import re
import subprocess

import cluster
from cluster import check

ROOT = pathlib.Path(__file__).resolve().parents[2]


def commands_of(block):
    """In an example that also shows output, the commands are the lines that begin with "$ "."""
    return "".join(re.findall(r"^\$ (.*\n)", block, re.M)) or block


class Page:
    def __init__(self, name, folder=""):
        self.name = name
        self.blocks = re.findall(r"^```\w*\n(.*?)^```$", next((ROOT / "docs" / folder).rglob(name)).read_text(), re.S | re.M)

    def block(self, text):
        """The one example of the page that contains the text."""
        found = [b for b in self.blocks if text in b]
        check(len(found) == 1, f"{self.name} has one example with {text!r}", found)
        return found[0]

    def commands(self, text):
        """The example without its output."""
        return commands_of(self.block(text))

    def run(self, text, before="", code=0, cwd=None, **variables):
        """Run the example with bash, and return its output. `before` may define functions that stand in for commands such as systemctl."""
        commands = self.commands(text)
        path = f"{pathlib.Path(cluster.MUSTER).parent}:{os.environ['PATH']}"
        done = subprocess.run(["bash", "-c", f"set -e\n{before}\n{commands}"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=180, check=False, cwd=cwd, env={**os.environ, "PATH": path, **variables})
        check(done.returncode == code, f"the example with {text!r} ends with {code}", done.returncode, done.stdout)
        return done.stdout
