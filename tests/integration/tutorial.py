"""Type a whole tutorial into one Bash session, and compare each command's output with the page."""
import os
import re
import signal
import subprocess
import tempfile

from cluster import check, wait
from howto import ROOT


def steps(name):
    """(command, expected output). An `sh` block prints nothing. The block that installs packages is left out."""
    for language, block in re.findall(r"^```(\w*)\n(.*?)^```$", (ROOT / "docs" / name).read_text(), re.S | re.M):
        if language == "console":
            yield from re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", block, re.M)
        elif language == "sh" and "apt-get install" not in block:
            yield block, ""


def matches(shown, output):
    """In the page, "..." stands for any text."""
    pattern = ".*".join(re.escape(part.strip()) for part in " ".join(shown.split()).split("..."))
    return re.fullmatch(pattern, " ".join(output.split()))


def follow(name, home, env):
    """The tutorial works below the empty directory `home`, and must leave no file and no job behind."""
    with tempfile.NamedTemporaryFile("r") as screen, open(screen.name, "a") as sink:
        bash = subprocess.Popen(["bash"], stdin=subprocess.PIPE, stdout=sink, stderr=sink, text=True, cwd=home, env={**env, "HOME": str(home)}, start_new_session=True)

        def enter(command):
            start = screen.tell()

            def result():
                screen.seek(start)
                # Bash reports a killed job at a moment of its choice, even after the exit status.
                text = re.sub(r"^bash: line \d+: +\d+ Killed .*\n", "", screen.read(), flags=re.M)
                return re.fullmatch(r"(.*)exit status (\d+)\n", text, re.S)
            print(f"{{ {command}\n}} </dev/null; echo exit status $?", file=bash.stdin, flush=True)
            return wait(result, f"`{command}` returns", 180).groups()

        try:
            for command, shown in [*steps(name), ("jobs -r; ls -A ~", "")]:
                output, status = enter(command)
                print(f"$ {command.splitlines()[0]}\n{output}", end="", flush=True)
                check(status == "0" and matches(shown, output), f"`{command}` succeeds, and prints what the tutorial shows", status, output)
        except BaseException:
            for log in home.glob("*/*.log"):
                print(f"--- {log.name}\n{log.read_text()[-2000:]}")
            raise
        finally:
            os.killpg(bash.pid, signal.SIGKILL)
            bash.wait()
