"""A cluster for a test. It starts `muster` from the build tree, on free ports and in a private directory, sends it HTTP requests, and stops it.

The helpers wait for conditions, never for a fixed time. A time limit only serves to end a test that has failed, so it is long enough for a busy machine.
Every process that was started is ended by its process id, even if the test fails."""
import contextlib
import fnmatch
import glob
import http.client
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

import api_contract

MUSTER = os.environ.get("MUSTER_TEST_BINARY", "build/muster")
# `muster local` would change the machine's routes and rules, and take its port 80. A test in a network of its own gives --services or --gateway.
os.environ.update(MUSTER_SERVICES="false", MUSTER_GATEWAY="false")
os.environ["MUSTER_SUPPLIES_DISK_PERCENT"] = "100"  # a nearly full disk of this machine is no problem of a test's cluster
os.environ["MUSTER_SUPPLIES_MEMORY_PERCENT"] = "100"
os.environ["MUSTER_DOCKER_SELF_TEST"] = "false"  # tests count the engine's containers, images and requests
os.environ["MUSTER_TEST_STRICT"] = "1"  # a field that breaks its declaration aborts (lib/kit/shapes.h)
DOCKER_SOCKET = os.environ.get("MUSTER_TEST_DOCKER_SOCKET")
IS_SHORT = bool(os.environ.get("TEST_SHORT"))  # tests/README.md says what the short form leaves out
STORY = {  # an app definition for the Marathon of 2014, unchanged
    "container": {"image": "docker:///libmesos/ubuntu", "options": []},
    "id": "ubuntu", "instances": "1", "cpus": ".3", "mem": "200", "uris": [],
    "cmd": "while sleep 10; do date -u +%T; done",
}


HEADERS = {}  # for every request, for example to sign in
TLS = None  # an ssl.SSLContext: all clients use TLS (authority.py)


class Failed(AssertionError):
    pass


def check(condition, text, *values):
    if not condition:
        raise Failed(text + "".join(f"\n  {v!r}" for v in values))


def wait(condition, text, seconds=60, every=None):
    """Poll condition(), and return its first true value. After `seconds`, fail with `text`.

    Without `every`, the pause is a twentieth of the time waited so far, from 0.02 s to 0.1 s. Polling is most of the work of a test that waits long."""
    begin = time.monotonic()
    end = begin + seconds
    last = None
    while time.monotonic() < end:
        last = condition()
        if last:
            return last
        time.sleep(min(max((time.monotonic() - begin) / 20, 0.02), 0.1) if every is None else every)
    raise Failed(f"not within {seconds} s: {text} (last: {last!r})")


PORTS = itertools.cycle(random.sample(range(10000, 20000), 10000))


def free_ports(count):
    """Ports for servers that start later, or restart. The kernel gives clients ports from 32768 on, so no connection takes one of these ports meanwhile."""
    found = []
    while len(found) < count:
        port = next(PORTS)
        with contextlib.suppress(OSError), socket.socket() as s:
            s.bind(("0.0.0.0", port))
            found.append(port)
    return found


def connect(port, host="127.0.0.1", timeout=60):
    """A socket for other protocols than HTTP."""
    plain = socket.create_connection((host, port), timeout=timeout)
    return TLS.wrap_socket(plain, server_hostname=host) if TLS else plain


def request(port, method, path, body=None, headers=None, timeout=60, host="127.0.0.1"):
    """(status, headers, parsed JSON or text)"""
    connection = http.client.HTTPSConnection(host, port, timeout=timeout, context=TLS) if TLS else http.client.HTTPConnection(host, port, timeout=timeout)
    try:
        data = body if isinstance(body, (bytes, str, type(None))) else json.dumps(body)
        connection.request(method, path, data, {"Content-Type": "application/json", **HEADERS, **(headers or {})})
        answer = connection.getresponse()
        raw = answer.read()
        try:
            value = json.loads(raw)
        except ValueError:
            value = raw.decode("utf-8", "replace")
        api_contract.check(method, path, answer, raw)
        return answer.status, dict(answer.getheaders()), value
    finally:
        connection.close()


class Process:
    """One muster process. stop() is SIGTERM, kill() is kill -9."""

    def __init__(self, args, log, prefix=()):
        self.args, self.log, self.prefix = args, log, prefix
        self.popen = None

    def start(self):
        with open(self.log, "ab") as out:
            self.log_offset = out.tell()  # where the lines of this run begin
            self.popen = subprocess.Popen([*self.prefix, MUSTER, *self.args], stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        return self

    def alive(self):
        return self.popen is not None and self.popen.poll() is None

    def kill(self):
        if self.alive():
            self.popen.kill()
        self.popen.wait()

    def stop(self, seconds=60):
        if self.alive():
            self.popen.send_signal(signal.SIGTERM)
        return self.popen.wait(seconds)


def when_unlocked(change):
    """Call change() and return its answer. Repeat the call while a deployment locks the app, as users do. A deployment ends only after its tasks run."""
    def answer():
        status, headers, value = change()
        is_locked = status == 409 and isinstance(value, dict) and value.get("deployments")
        return None if is_locked else (status, headers, value)
    return wait(answer, "no deployment locks the app", 60)


class Cluster:
    def __init__(self, flags=(), docker=None, two_processes=False, work_dir=None, agent_flags=(),
                 resources="cpus:8;mem:4096;disk:10000;ports:[31000-31999]"):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-it-"))
        work_dir = work_dir or self.dir / "work"
        self.port, self.api, self.agent_port = free_ports(3)
        docker = DOCKER_SOCKET if docker is None else docker
        common = ["--ip=127.0.0.1", "--hostname=127.0.0.1"]
        agent = [f"--cgroups_root={self.dir.name}", f"--resources={resources}"]
        if not any(flag.startswith("--containerizers=") for flag in [*flags, *agent_flags]):
            agent.append("--containerizers=" + ("docker,mesos" if docker else "mesos"))
        if docker:
            agent.append(f"--docker_socket={docker}")
        if two_processes:
            master = Process(["master", f"--port={self.port}", f"--marathon_port={self.api}", f"--work_dir={self.dir}/master",
                              *common, *flags], self.dir / "master.log")
            worker = Process(["agent", f"--port={self.agent_port}", f"--master=127.0.0.1:{self.port}",
                              f"--work_dir={self.dir}/agent", *common, *agent, *agent_flags], self.dir / "agent.log")
            self.processes = [master, worker]
        else:
            self.processes = [Process(["local", f"--port={self.port}", f"--marathon_port={self.api}",
                                       f"--agent_port={self.agent_port}", f"--work_dir={work_dir}",
                                       *common, *agent, *flags, *agent_flags], self.dir / "local.log")]

    def __enter__(self):
        for p in self.processes:
            p.start()
        try:
            self.wait_ready()
        except BaseException as error:  # the with block never begins: clean up here
            self.__exit__(type(error), error, None)
            raise
        return self

    def __exit__(self, kind, value, trace):
        for p in reversed(self.processes):
            if p.alive():
                try:
                    p.stop()
                except subprocess.TimeoutExpired:
                    p.kill()
        if kind is not None:
            print(f"--- {kind.__name__}: {value}", file=sys.stderr)
            for log in sorted(self.dir.glob("*.log")):
                print(f"--- the end of {log.name}", file=sys.stderr)
                print("\n".join(log.read_text(errors="replace").splitlines()[-60:]), file=sys.stderr)
        kill(processes_with(str(self.dir)))  # the tasks of a test that failed half-way would otherwise keep running
        remove_cgroups(self.dir.name)
        for line in mounts_below(self.dir):
            if line.startswith("muster-secrets "):
                subprocess.run(["umount", "--lazy", line.split()[1]], check=False)
        shutil.rmtree(self.dir, ignore_errors=True)

    # ---- HTTP ----

    def ask(self, method, path, body=None, **kw):
        return request(self.api, method, path, body, **kw)

    def get(self, path):
        status, _, value = self.ask("GET", path)
        check(status == 200, f"GET {path}", status, value)
        return value

    def accepted(self, method, path, body=None, want=(200, 201), **kw):
        status, _, value = when_unlocked(lambda: self.ask(method, path, body, **kw))
        check(status in want, f"{method} {path}", status, value)
        return value

    def is_ready(self):
        try:
            status, _, info = self.ask("GET", "/v2/info", timeout=5)
            state_status, _, state = request(self.port, "GET", "/state", timeout=5)
        except (OSError, http.client.HTTPException):
            return False
        return status == 200 and state_status == 200 and isinstance(info, dict) and info.get("frameworkId") and \
            state.get("activated_slaves") == 1

    def wait_ready(self, seconds=60):
        def ready_or_dead():
            dead = [p for p in self.processes if not p.alive()]
            check(not dead, "no Muster process exits during the start", [p.args for p in dead])
            return self.is_ready()
        wait(ready_or_dead, "the cluster is up", seconds)

    # ---- apps ----

    def app(self, app_id):
        status, _, value = self.ask("GET", f"/v2/apps/{app_id}")
        return value["app"] if status == 200 else None

    def tasks(self, app_id):
        status, _, value = self.ask("GET", f"/v2/apps/{app_id}/tasks")
        return value["tasks"] if status == 200 else []

    def running(self, app_id):
        return [t for t in self.tasks(app_id) if t["state"] == "TASK_RUNNING"]

    def wait_running(self, app_id, count, seconds=60):
        return wait(lambda: (lambda r: r if len(r) == count else None)(self.running(app_id)),
                    f"{app_id} has {count} running tasks", seconds)

    def wait_quiet(self, seconds=60):
        """No deployment is open."""
        wait(lambda: self.get("/v2/deployments") == [], "all deployments are done", seconds)

    def wait_gone(self, app_id, seconds=60):
        wait(lambda: self.app(app_id) is None, f"{app_id} is gone", seconds)
        self.wait_quiet(seconds)

    def executor_of(self, task_id):
        """The agent's view of a task: its sandbox is ["directory"]."""
        _, _, state = request(self.agent_port, "GET", "/state")
        for framework in state["frameworks"] + state["completed_frameworks"]:
            for executor in framework["executors"] + framework["completed_executors"]:
                if executor["id"] == task_id:
                    return executor
        return None

    def read_sandbox(self, task_id, name):
        executor = self.executor_of(task_id)
        if executor is None:
            return ""
        status, _, value = request(self.agent_port, "GET", f"/files/read?path={executor['directory']}/{name}&offset=0")
        return value["data"] if status == 200 else ""


# ---- finding what a test has left behind on the host ----

def words_of(process):
    """The command line and the environment in this folder of /proc. Both are empty for a moment while the process changes its program."""
    def layout():  # the size of its memory, and where its code and its stack begin
        fields = (process / "stat").read_bytes().rpartition(b")")[2].split()
        return [int(fields[n]) for n in (20, 23, 25)]
    before, end = None, time.monotonic() + 10
    while True:
        line = (process / "cmdline").read_bytes()
        try:
            words = line, (process / "environ").read_bytes()
        except PermissionError:
            return line, b""
        if all(words):
            return words
        size, code, stack = layout()
        if size == 0 or (code != 0 and (code, stack) == before) or time.monotonic() > end:
            return words
        before = code, stack
        time.sleep(0 if code else 0.001)


def processes_with(text):
    """Process ids whose command line or environment has text (a marker that a test puts into its app)."""
    found = []
    for entry in pathlib.Path("/proc").iterdir():
        if not entry.name.isdigit() or int(entry.name) == os.getpid():
            continue
        try:
            if any(text.encode() in part for part in words_of(entry)):
                found.append(int(entry.name))
        except OSError:
            pass
    return found


def kill(pids):
    """Some of these processes may end by themselves meanwhile."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def paths(directory, pattern):
    """The paths that match the pattern, in a directory that other processes may be changing. Unlike Path.glob(), glob.glob() does not fail when a directory
    disappears."""
    return [pathlib.Path(p) for p in glob.glob(f"{glob.escape(str(directory))}/{pattern}")]


def files_below(directory, name="*"):
    """The files that match `name`, below a directory that other processes may be changing. Unlike Path.rglob(), os.walk() does not fail when a directory disappears."""
    return [pathlib.Path(root, n) for root, _, names in os.walk(directory) for n in fnmatch.filter(names, name)]


def cgroup_roots(name):
    """The directories of this name in each hierarchy of cgroups, v1 or v2. name may have wildcards."""
    return [p for place in ("*/", "") for p in paths("/sys/fs/cgroup", place + name)]


def cgroups_of(c):
    """The containers' cgroups below the root that this cluster alone uses. The cgroup of the supervisors is left out, because it always stays."""
    # Unlike Path.glob(), os.walk() does not fail when a directory disappears.
    return sorted(f"{root}/{name}" for root in cgroup_roots(c.dir.name) for name in next(os.walk(root), (root, [], []))[1] if name != "supervisors")


def remove_cgroups(name):
    """Remove the cgroups whose names begin with `name`. This needs retries: a killed process stays in its cgroup for a moment, and supervisors also remove
    cgroups when they exit."""
    def are_gone():
        for root in cgroup_roots(f"{name}*"):
            for group, _, _ in os.walk(root, topdown=False):
                try:
                    os.rmdir(group)
                except OSError:
                    pass
        return not cgroup_roots(f"{name}*")
    try:
        wait(are_gone, "the cgroups are removed", 5)
    except Failed as error:  # the next test uses other names
        print(f"--- {name}: {error}", file=sys.stderr)


def mounts_below(directory):
    return [line for line in pathlib.Path("/proc/mounts").read_text().splitlines() if str(directory) in line]


def docker(method, path, body=None, headers=None):
    class Unix(http.client.HTTPConnection):
        def connect(self):
            self.sock = socket.socket(socket.AF_UNIX)
            self.sock.settimeout(30)
            self.sock.connect(DOCKER_SOCKET)
    connection = Unix("localhost")
    try:
        connection.request(method, path, json.dumps(body) if body is not None else None, {"Content-Type": "application/json", **(headers or {})})
        answer = connection.getresponse()
        raw = answer.read()
        try:
            return answer.status, json.loads(raw)
        except ValueError:  # no body, a text, or the records of a pull
            return answer.status, raw
    finally:
        connection.close()


def docker_containers(running_only=True):
    status, found = docker("GET", "/containers/json" + ("" if running_only else "?all=1"))
    check(status == 200, "the engine lists its containers", status, found)
    return found


def use_cheaper_programs():
    """Later processes find the wrappers of restic and containerd that save processor time."""
    os.environ["PATH"] = f"{pathlib.Path(__file__).resolve().with_name('cheaper')}:{os.environ['PATH']}"


def if_long(*items):
    """These tests or cases, or none in the short form."""
    return () if IS_SHORT else items


def if_docker(test):
    """Return a list with the test if there is a Docker engine. Otherwise say that the test is left out, and return an empty list."""
    if not DOCKER_SOCKET:
        print(f"left out, because there is no Docker engine: {test.__name__}", flush=True)
    return [test] if DOCKER_SOCKET else []


def with_app_ids(text):
    """The status and alerts name a Compose service as "web of the project shop". Write that as "/shop/web"."""
    return re.sub(r"([\w-]+) of the project ([\w/-]+)", r"/\2/\1", text)


def main(*tests):
    """Run the tests (functions) one after another. Arguments on the command line select tests by name."""
    wanted = sys.argv[1:]
    unknown = set(wanted) - {test.__name__ for test in tests}
    if unknown:
        sys.exit(f"no such test: {', '.join(sorted(unknown))}")
    failed = 0
    for test in tests:
        if wanted and test.__name__ not in wanted:
            continue
        begin = time.monotonic()
        try:
            test()
            print(f"ok   {test.__name__} ({time.monotonic() - begin:.1f} s)", flush=True)
        except Exception as error:  # report this test, and go on with the next test
            failed += 1
            print(f"FAIL {test.__name__}: {error}", flush=True)
    sys.exit(1 if failed else 0)
