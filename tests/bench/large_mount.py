"""A deploy with a large writable bind mount, beside `rsync -a` over loopback. Runs inside `tests/integration/with-dockerd`.

Each time is that of `compose up -d`, minus that of the same deploy without the mount, from the same checkout.
MUSTER_BENCH_FILES sets the number of files. The peak memory is measured with four times as many."""
import contextlib
import os
import pathlib
import random
import re
import socket
import statistics
import subprocess
import tempfile
import time

import cluster
from compose_builds import command
from deploy_costs import SERVICE as IDLE_SERVICE, UP, one_host, write_project

# A service with a volume stops before it is replaced, so the one without a mount must do that too.
SERVICE = {**IDLE_SERVICE, "deploy": {"update_config": {"order": "stop-first"}}}
WORDS = "app cache client common config core data event form http lib locale model module parser plugin src test theme util vendor view".split()


def file_count(quick):
    return int(os.environ.get("MUSTER_BENCH_FILES", 2_000 if quick else 50_000))


def write_tree(top, count):
    """A tree like that of a PHP or Node.js application: about eight files in a directory, a median of 1.5 KB, and a few images. Returns a text file."""
    chance = random.Random(1)
    text = " ".join(chance.choices(WORDS, k=400_000)).encode()
    directories = [top]
    top.mkdir(parents=True)
    for n in range(count):
        if chance.random() < 1 / 8:
            directories.append(chance.choice(directories) / f"{chance.choice(WORDS)}{len(directories)}")
            directories[-1].mkdir()
        size, start = min(int(chance.lognormvariate(7.3, 1.3)), 1 << 20), chance.randrange(1 << 20)
        ending, content = ("png", chance.randbytes(size)) if n % 20 == 19 else ("php", b"%d " % n + text[start:start + size])
        (directories[-1] / f"{chance.choice(WORDS)}_{n}.{ending}").write_bytes(content)
    return min(top.rglob("*.php"))


def make_checkout(top, count):
    """The projects `mounted` and `plain` in one repository. Returns a mounted file."""
    file = write_tree(top / "mounted/site", count)
    write_project(top / "mounted", {**SERVICE, "volumes": ["./site:/site"]})
    write_project(top / "plain", SERVICE)
    # A deploy reads only the index and the trees, so git need not store the contents.
    command(top, "sh", "-ec", """git init -q; git ls-files -z --others | git update-index -z --add --info-only --stdin
            git update-ref HEAD $(git -c user.name=bench -c user.email=bench@localhost commit-tree -m bench $(git write-tree --missing-ok))""")
    return file


@contextlib.contextmanager
def rsync_daemon(directory):
    """Yields the URL of `directory`."""
    directory.mkdir()
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    config = directory.with_suffix(".conf")
    config.write_text(f"use chroot = no\nreverse lookup = no\nlog file = /dev/null\n[site]\npath = {directory}\nread only = no\nuid = {os.getuid()}\ngid = {os.getgid()}\n")
    url = f"rsync://127.0.0.1:{port}/site"
    with subprocess.Popen(["rsync", "--daemon", "--no-detach", "--address=127.0.0.1", f"--port={port}", f"--config={config}"], stdin=subprocess.DEVNULL) as daemon:
        try:
            cluster.wait(lambda: subprocess.run(["rsync", url], capture_output=True, check=False).returncode == 0, "the rsync daemon listens")
            yield url
        finally:
            daemon.terminate()


def seconds_of(directory, *commands):
    begun = time.monotonic()
    for words in commands:
        command(directory, *words)
    return time.monotonic() - begun


def append_line(file):
    with open(file, "a") as out:
        out.write("one more line\n")


def run(table, quick):
    count, rounds = file_count(quick), 3 if quick else 7
    with one_host() as c, rsync_daemon(c.dir / "copy") as url:
        os.environ["XDG_CACHE_HOME"] = str(c.dir / "cache")
        top = c.dir / "checkout"
        file = make_checkout(top, count)
        rsync = ["rsync", "-a", "site/", url]

        def up(project):
            c.wait_quiet()
            return seconds_of(top / project, UP)

        def report(what, goal, runs):
            mounted, plain, bare = (statistics.median(column) for column in zip(*runs))
            table.row(f"{count:,} mounted files, {what}, over rsync", f"{(mounted - plain) / bare:.2f} x", f"<= {goal} x",
                      f"{mounted:.3f} s, without the mount {plain:.3f} s, rsync {bare:.3f} s")

        def after_change(n):
            # A changed file restarts the service, so the other project needs a restart too.
            append_line(file)
            write_project(top / "plain", {**SERVICE, "environment": {"VERSION": str(n)}})
            return up("mounted"), up("plain"), seconds_of(top / "mounted", rsync)

        # The first container of a host takes longer than all later ones.
        write_project(top / "first", SERVICE)
        up("first")
        first = []
        for work in lambda: up("mounted"), lambda: up("plain"), lambda: seconds_of(top / "mounted", rsync, ["sync", "-f", c.dir / "copy"]):
            command(top, "sync", "-f", ".")
            first.append(work())
        report("first upload", 1.5, [first])
        report("no change", 0.5, [(up("mounted"), up("plain"), seconds_of(top / "mounted", rsync)) for _ in range(rounds)])
        report("one changed file", 0.5, [after_change(n) for n in range(rounds)])
        served = command(top / "mounted", *UP[:2], "exec", "-T", "web", "cat", f"/{file.relative_to(top / 'mounted')}")
        cluster.check(served == file.read_text(), "the service has the changed file")


def peak_mb_of_up(directory):
    """The kernel reports at least the size of this process, from which the CLI starts."""
    with tempfile.TemporaryFile() as output:
        child = subprocess.Popen(UP, cwd=directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        _, child.returncode, usage = os.wait4(child.pid, 0)
        output.seek(0)
        cluster.check(child.returncode == 0, "the deploy succeeds", output.read()[-500:])
    return usage.ru_maxrss / 1024


def peak_mb_of(process):
    return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{process.popen.pid}/status").read_text())[1]) / 1024


def memory(table, quick):
    count = 4 * file_count(quick)
    with one_host() as c:
        os.environ["XDG_CACHE_HOME"] = str(c.dir / "cache")
        file = make_checkout(c.dir / "checkout", count)
        idle = [peak_mb_of(process) for process in c.processes]
        first = peak_mb_of_up(c.dir / "checkout/mounted")
        append_line(file)
        later = peak_mb_of_up(c.dir / "checkout/mounted")
        table.row(f"{count:,} mounted files, peak memory of the CLI", f"{max(first, later):.0f} MB", "", f"first upload {first:.0f} MB, one changed file {later:.0f} MB")
        for name, process, before in zip(("master", "agent"), c.processes, idle):
            table.row(f"{count:,} mounted files, peak memory of the {name}", f"{peak_mb_of(process):.0f} MB", "", f"{before:.0f} MB before the deploys")
