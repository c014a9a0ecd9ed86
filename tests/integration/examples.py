"""Each file of docs/examples does its work, unchanged, and tasks get the variables that the reference lists. All run at the same time in one cluster.

Needs root and Debian's postgresql. The test `definition_schema` validates the same files."""
import concurrent.futures
import contextlib
import functools
import http.server
import json
import os
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
import threading

import cluster
from cluster import MUSTER, Cluster, Process, check, free_ports, main, request, wait
from howto import ROOT

EXAMPLES = ROOT / "docs/examples"
PASSWORD = "open sesame"
SSD_HOSTS = ["127.0.0.2", "127.0.0.3"]


def muster(c, *args):
    done = subprocess.run([MUSTER, *args, f"--url=http://127.0.0.1:{c.api}"], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
    check(done.returncode == 0, f"muster {args} succeeds", done.stdout, done.stderr)
    return done.stdout


def tasks(c, app):
    return json.loads(muster(c, "task", "list", app, "--json"))["tasks"]


def pages(c, app):
    return [request(task["ports"][0], "GET", "/", host=task["host"])[2] for task in tasks(c, app) if task.get("ports")]


def wait_output(c, app, pattern):
    wait(lambda: re.search(pattern, muster(c, "app", "logs", app)), f"{app} prints {pattern}", every=0.1)


# ---- one function for each file, which is called when `muster app create` has returned ----

def command(c):
    wait_output(c, "clock", r"\d\d:\d\d:\d\d")


def web(c):
    found = pages(c, "web")
    check(len(found) == 2 and found == [f"Hello from port {task['ports'][0]}\n" for task in tasks(c, "web")], "each instance serves at its port", found)


def image(c):
    check(pages(c, "image") == ["Hello from an image\n"], "the host's port leads to port 80 of the container")


def database(c):
    def sql(statement, password=PASSWORD):
        return subprocess.run(["psql", "-XAtq", "-h", "127.0.0.1", "-p", str(tasks(c, "database")[0]["ports"][0]), "-U", "postgres", "-c", statement],
                              env={**os.environ, "PGPASSWORD": password}, capture_output=True, text=True, timeout=60, check=False)
    check("authentication failed" in sql("select 1", "wrong").stderr, "the database wants its password")
    sql("create table notes as select 'kept' as note").check_returncode()
    muster(c, "app", "restart", "database")
    check(sql("select note from notes").stdout == "kept\n", "the next task has the row")


def constraints(c):
    check(sorted(task["host"] for task in tasks(c, "spread")) == SSD_HOSTS, "one instance runs on each host with the attribute", tasks(c, "spread"))


def secrets(c):
    wait_output(c, "secrets", f"debug: the password has {len(PASSWORD)} characters, and the key 4 bytes")


def download(c):
    check(pages(c, "download") == ["From the archive"], "the task serves the unpacked archive")


def pod(c):
    wait(lambda: any(re.search(r"\d\d:\d\d:\d\d", str(page)) for page in pages(c, "site")), "one container serves what the other writes", every=0.1)


def rolling_update(c):
    check(pages(c, "rolling") == ["Release 1\n"] * 2, "the first release runs")
    muster(c, "app", "set", "rolling", "--env", "RELEASE=2", "--detach")

    def is_done():
        app = c.app("rolling")
        check(app["tasksHealthy"] >= 2 and len(c.running("rolling")) <= 3, "two instances serve, and at most one more runs", app)
        return not app["deployments"]
    wait(is_done, "the update ends", every=0.1)
    check(pages(c, "rolling") == ["Release 2\n"] * 2, "the second release runs")


WORK = {f"{work.__name__.replace('_', '-')}.json": work for work in (command, web, image, database, constraints, secrets, download, pod, rolling_update)}


# ---- variables ----

def listed_variables(*places):
    """The names in the reference's table. "_MEM" replaces the last word of the name before it."""
    names = []
    section = (ROOT / "docs/reference/definitions.md").read_text().split("\n## Variables of a task\n")[1].split("\n## ")[0]
    for cell, place in re.findall(r"^\| (`.*?) \|.*\| (\w+) \|$", section, re.M):
        for name in re.findall(r"`(\w+)`", cell) if place in places else []:
            names.append(names[-1].rsplit("_", 1)[0] + name if name[0] == "_" else name)
    return set(names)


def variables(c):
    """The labels and ports are called "name", as in the reference."""
    line = "env; echo END; sleep 1000"
    small = {"cpus": 0.1, "mem": 32}
    app = {**small, "cmd": line, "labels": {"name": "x"}, "portDefinitions": [{"name": "name"}, {}]}
    container = {"name": "c", "resources": small, "exec": {"command": {"shell": line}}, "endpoints": [{"name": "name"}]}
    cases = [("apps", {**app, "id": "env-app"}, ["apps"]), ("pods", {"id": "env-pod", "labels": {"name": "x"}, "containers": [container]}, ["pods"])]
    if cluster.DOCKER_SOCKET:
        cases.append(("apps", {**app, "id": "env-docker", "container": {"docker": {"image": "busybox"}}}, ["apps", "Docker"]))
    for path, definition, places in cases:
        c.accepted("POST", f"/v2/{path}", definition)
        app_id = definition["id"]
        wait(lambda: any(task["state"] == "running" for task in tasks(c, app_id)), f"{app_id} runs", every=0.1)
        wait_output(c, app_id, "END\n")
        check(muster(c, "app", "logs", app_id, "--grep=^END", "--since=1h").endswith(" | END\n"), f"a search finds the output of {app_id}")
        got = {re.sub(r"^PORT_\d+$", "PORT_NUMBER", name) for name in re.findall(r"(\w+)=", muster(c, "app", "logs", app_id, "--stream=stdout"))}
        # The shell sets some variables itself, and the page on executors has those of libmesos.
        got = {name for name in got if not re.fullmatch(r"PWD|OLDPWD|SHLVL|_|LIBPROCESS_\w+|MESOS_NATIVE_\w+", name)}
        listed = listed_variables("both", *places) - (set() if "Docker" in places else {"HOSTNAME"})
        check(got == listed, f"{app_id} has the variables of the reference", got - listed, listed - got)


# ---- what the examples need ----

@contextlib.contextmanager
def site_server(directory):
    (directory / "site").mkdir()
    (directory / "site/index.html").write_text("From the archive")
    with tarfile.open(directory / "site.tar.gz", "w:gz") as archive:
        archive.add(directory / "site", "site")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 8000), functools.partial(http.server.SimpleHTTPRequestHandler, directory=directory)) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def add_ssd_hosts(c):
    for index, (host, port) in enumerate(zip(SSD_HOSTS, free_ports(2))):
        c.processes.append(Process(["agent", f"--master=127.0.0.1:{c.port}", f"--ip={host}", f"--hostname={host}", f"--port={port}", f"--work_dir={c.dir}/{host}",
                                    "--containerizers=mesos", f"--cgroups_root={c.dir.name}-{index}", "--attributes=disk:ssd",
                                    f"--resources=cpus:4;mem:1024;disk:0;ports:[2{index}000-2{index}099]"], c.dir / f"{host}.log").start())


def each_example_does_its_work():
    # first_app.py runs the group, which needs names.
    check({*WORK, "group.json"} == {path.name for path in EXAMPLES.glob("*.json")}, "each file has its function here")
    with tempfile.TemporaryDirectory(prefix="muster-examples-") as name:
        files = pathlib.Path(name)
        (files / "shop").mkdir()
        (files / "shop/password").write_text(PASSWORD + "\n")
        (files / "shop/tls.key").write_text("key\n")
        with site_server(files), Cluster(flags=[f"--secrets_dir={files}"]) as c, concurrent.futures.ThreadPoolExecutor(len(WORK) + 1) as pool:
            c.dir.chmod(0o755)  # for the user postgres
            add_ssd_hosts(c)
            if cluster.DOCKER_SOCKET:
                check(cluster.docker("POST", "/images/busybox:latest/tag?repo=busybox&tag=1.36")[0] == 201, "the engine has the image")

            def try_out(file):
                muster(c, "app", "create", str(EXAMPLES / file))
                WORK[file](c)
            runs = [pool.submit(try_out, file) for file, work in WORK.items() if work is not image or cluster.if_docker(image)]
            for run in [*runs, pool.submit(variables, c)]:
                run.result()


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: the examples need root")
        sys.exit(77)
    main(each_example_does_its_work)
