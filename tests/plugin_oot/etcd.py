#!/usr/bin/env python3
"""Follow the worked example of the plugin guide: build the election and the registry on etcd against an installed Muster, test them and broken copies, and run a cluster on them.

Usage: as oot.py
"""
import concurrent.futures
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

from broken import ELECTIONS, IMPATIENT, PAUSED, REGISTRIES, check_broken
from oot import BUILD, SOURCE, expect, guide, install, shell

sys.path.append(str(SOURCE / "tests/integration"))
os.environ["MUSTER_TEST_BINARY"] = f"{BUILD}/muster"
from cluster import free_ports, request, wait  # noqa: E402


@contextlib.contextmanager
def running(log, env, *command):
    with log.open("w") as out, subprocess.Popen(command, stdout=out, stderr=out, env=env) as process:
        try:
            yield process
        except BaseException:
            print(f"--- {log.name}\n{log.read_text()[-3000:]}")
            raise
        finally:
            process.kill()


def answer(port, method, path, body=None):
    try:
        status, _, value = request(port, method, path, body)
    except OSError:
        return {}
    return value if status in (200, 201) else {}


@contextlib.contextmanager
def with_etcd(tmp, env, name, *flags):
    """Yield a server, and the environment that the guide asks for. It does not wait for the disk, which can take seconds on a busy machine."""
    port, peer_port = free_ports(2)
    url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{peer_port}"
    with running(tmp / f"etcd-{name}.log", env, "etcd", f"--data-dir={tmp}/data-{name}", f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
                 f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}", "--unsafe-no-fsync", *flags) as etcd:
        wait(lambda: answer(port, "GET", "/health"), "etcd answers")
        yield etcd, dict(env, ETCD=url, PID=str(etcd.pid))


def contract_of(kind):
    return guide("muster-contract ", f"{kind}_etcd") + (" --etcd_lease=3secs" if kind == "election" else "")


def check_contract(tmp, env, kind):
    runs = [""] if kind == "election" else [f"--etcd_timeout=60secs 'skip={PAUSED}*'", f"{IMPATIENT} 'only={PAUSED}*'"]
    with with_etcd(tmp, env, kind) as (_, env):
        for arguments in runs:
            status, output = shell(f"{contract_of(kind)} timeout=120 random=1 seed=1 {arguments}", tmp / "good", env)
            expect(status == 0 and "[  PASSED  ]" in output and "[ UNTESTED ]" not in output, f"the {kind} passes the contract, and nothing is left untested", output)
        without_pause = contract_of(kind).split(" pause=")[0]
        status, output = shell(f"{without_pause} timeout=120 'only={'leader_without_its_server' if kind == 'election' else PAUSED}*'", tmp / "good", env)
        expect(status == 3 and "add pause=" in output.splitlines()[-1], "a run that cannot pause the server does not pass", output)


def check_bugs(tmp, env, kind, rows):
    # With so many operations in a transaction, a copy can have a bug in its fence alone.
    with with_etcd(tmp, env, f"broken-{kind}", "--max-txn-ops=1024") as (_, env):
        check_broken(rows, tmp / "good", tmp, guide("cc ", f"{kind}_etcd"), contract_of(kind), env)


def check_build(folder, env):
    folder.mkdir()
    for command in guide("cp ", "/etcd/"), guide("cc ", "election_etcd"), guide("cc ", "registry_etcd"):
        result = shell(command, folder, env)
        expect(result == (0, ""), f"{command} works without a warning", result)
    status, output = shell("muster master --plugin_dir=. --election=etcd --work_dir=refused --port=x", folder, env)
    expect(status == 1 and all(text in output for text in ("needs --etcd_servers", "needs --quorum", "--port")), "all mistakes come together", output)
    status, output = shell("muster-contract election_etcd.so", folder, env)
    expect(status == 2 and "needs --etcd_servers" in output, "the contract checks the flags too", output)


class Masters:
    """Processes with the election on etcd. Nobody listens at the first of their servers."""

    def __init__(self, tmp, env, stack, key):
        self.tmp, self.env, self.stack, self.key = tmp, env, stack, key
        self.closed, = free_ports(1)
        self.processes = {}

    def start(self, name, role, *flags):
        # Each master names the servers differently, which must cause no problem.
        closed = ",".join([f"http://127.0.0.1:{self.closed}"] * (1 + len(self.processes) % 2))
        return self.stack.enter_context(running(
            self.tmp / f"{name}.log", self.env, "muster", role, f"--plugin_dir={self.tmp}/good", "--election=etcd", f"--etcd_key={self.key}",
            f"--etcd_servers={closed},{self.env['ETCD']}", "--etcd_lease=3secs", "--ip=127.0.0.1", f"--work_dir={self.tmp}/{name}", *flags))

    def add(self, name, *flags):
        port, = free_ports(1)
        self.processes[port] = self.start(name, "master", f"--port={port}", "--marathon_port=0", *flags)
        return port

    def leader(self, but=None):
        return next((port for port in self.processes if port != but and answer(port, "GET", "/metrics/snapshot").get("master/elected")), None)

    def ask(self, *args, but=None):
        port = self.leader(but)
        return answer(port, *args) if port else {}

    def log(self, name):
        return (self.tmp / f"{name}.log").read_text()

    def stop(self, port):
        process = self.processes.pop(port)
        process.terminate()
        expect(process.wait(60) == 0, "a master stops in order", process.returncode)

    def problems(self):
        return str(self.ask("GET", "/muster/status").get("problems"))

    def status(self, port):
        return shell(f"MUSTER_URL=http://127.0.0.1:{port} muster status", self.tmp, self.env)[1]

    def dangers(self):
        return [cause for cause in self.ask("GET", "/muster/status").get("causes", []) if cause["key"] == "data-loss/failover"]


def check_cluster(tmp, env, etcd, stack):
    """A cluster on etcd alone keeps its apps and its task over a silent etcd, a frozen leader and a dead one."""
    c = Masters(tmp, env, stack, "/cluster")
    names = {c.add(name, "--registry=etcd"): name for name in ("m1", "m2")}
    c.start("agent", "agent", "--port=0", "--containerizers=mesos", "--launcher=posix")

    def tasks(**which):
        return [task["id"] for task in c.ask("GET", "/v2/apps/kept/tasks", **which).get("tasks", []) if task["state"] == "TASK_RUNNING"]
    # The task ends with this test, because it outlives its agent.
    wait(lambda: c.ask("PUT", "/v2/apps/kept?force=true", {"cmd": f"while [ -d {tmp}/good ]; do sleep 0.2; done", "cpus": 0.1, "mem": 32}), "the leader stores an app")
    task = wait(tasks, "the task runs")

    etcd.send_signal(signal.SIGSTOP)
    wait(lambda: c.leader() is None, "the leader steps down while etcd is silent")
    said = wait(lambda: "No master can be elected: a request to etcd" in (text := c.status(min(names))) and text, "the status says why nobody leads")
    expect("master recover" not in said, "the status gives no advice about lost masters", said)
    etcd.send_signal(signal.SIGCONT)

    frozen = wait(c.leader, "a master leads again")
    c.processes[frozen].send_signal(signal.SIGSTOP)
    wait(lambda: c.ask("PUT", "/v2/apps/later?force=true", {"cmd": "true", "instances": 0}, but=frozen), "the other master takes over, and stores an app")
    c.processes[frozen].send_signal(signal.SIGCONT)
    expect(not answer(frozen, "GET", "/metrics/snapshot").get("master/elected"), "the frozen master does not lead when it wakes", "")
    c.processes.pop(c.leader(but=frozen)).kill()
    wait(lambda: c.ask("GET", "/v2/apps/later"), "the next leader has the app of the dead one")
    wait(lambda: tasks() == task, "the task is still the first one")
    expect(not any("do not share" in c.log(name) for name in names.values()), "a shared registry causes no warning", "")
    c.stop(frozen)

    changed = c.processes[c.add(names[frozen], "--registry=replicated_log", "--quorum=1")]
    expect(changed.wait(60) == 1 and "has kept its apps in the registry etcd" in c.log(names[frozen]), "another registry does not start empty", c.log(names[frozen]))
    c.add(names[frozen], "--registry=in_memory")
    wait(lambda: "used the registry etcd before" in c.problems(), "a registry in memory starts, and the status warns")


def check_unshared(tmp, env, stack):
    """Only the standby keeps its apps to itself, and the election lists no members. So the leader depends on the standby's report."""
    c = Masters(tmp, env, stack, "/unshared")
    c.add("shared", "--registry=etcd", "--etcd_prefix=/unshared")
    wait(c.leader, "the first master leads")
    c.add("own", "--registry=replicated_log", "--quorum=1")
    cause, = wait(c.dangers, "the status has the problem")
    expect(cause["severity"] == "critical" and "--registry" in cause["text"], "the problem is critical, and names the flag", cause)
    wait(lambda: all("do not share their state" in c.log(name) for name in ("shared", "own")), "both masters log it")


def check_places(tmp, env, stack):
    """Masters with one plugin but different data get the problem."""
    c = Masters(tmp, env, stack, "/places")
    c.add("here", "--registry=etcd", "--etcd_prefix=/here")
    wait(c.leader, "the first master leads")
    c.add("there", "--registry=etcd", "--etcd_prefix=/there")
    cause, = wait(c.dangers, "the status has the problem")
    expect(cause["severity"] == "critical" and all(f"--etcd_prefix=/{name}" in cause["text"] for name in ("here", "there")), "the problem names both places", cause)


def check_change(tmp, env, stack):
    """Two masters with a log each get another registry. Only the log of the leader has the app."""
    c = Masters(tmp, env, stack, "/change")
    log, new = ("--registry=replicated_log", "--quorum=1"), ("--registry=etcd", "--etcd_prefix=/change")
    first = c.add("first", *log)
    wait(lambda: c.ask("PUT", "/v2/apps/kept?force=true", {"cmd": "true", "instances": 0}), "the leader stores an app")
    second = c.add("second", *log)
    cause, = wait(c.dangers, "the status has the problem")
    expect("--empty_registry=restore" in cause["text"] and "backup restore" in cause["text"], "the advice is complete", cause)
    wait(lambda: "do not share their state" in c.log("second"), "the standby knows the problem")
    c.stop(second)
    c.stop(first)

    refused = c.processes.pop(c.add("second", *new))
    expect(refused.wait(60) == 1 and "--empty_registry=restore" in c.log("second"), "the former standby does not start empty", c.log("second"))
    waiting = c.add("second", *new, "--empty_registry=restore")
    said = wait(lambda: "backup restore" in (text := c.status(waiting)) and text, "the status says that the master waits for a backup")
    expect("master recover" not in said, "the status gives no advice about lost masters", said)
    c.stop(waiting)

    fresh = c.add("fresh", *new)
    wait(c.leader, "a master without a past starts empty")
    first = c.add("first", *new)
    notice = f"127.0.0.1:{first} used the registry replicated_log before"
    wait(lambda: notice in c.problems() and "the registry has changed" in c.log("first"), "the former leader reports it as a standby")
    c.stop(fresh)
    wait(lambda: notice in c.problems(), "the former leader reports it when it leads")
    wait(lambda: c.ask("PUT", "/v2/apps/new?force=true", {"cmd": "true", "instances": 0}), "the leader stores an app")
    wait(lambda: (tmp / "first/app_registry").read_text() == "etcd\n" and notice not in c.problems(), "the problem ends with the first app")


def check_outage(tmp, env, stack):
    """The election works, but the registry's server is down."""
    c = Masters(tmp, env, stack, "")
    port, = free_ports(1)
    stack.enter_context(running(tmp / "outage.log", env, "muster", "master", f"--plugin_dir={tmp}/good", "--election=in_memory", "--registry=etcd", "--ip=127.0.0.1",
                                f"--etcd_servers=http://127.0.0.1:{c.closed}", f"--work_dir={tmp}/outage", f"--port={port}", "--marathon_port=0"))
    said = wait(lambda: "a request to etcd" in (text := c.status(port)) and text, "the status has the registry's error")
    expect("master recover" not in said, "the status gives no advice about lost masters", said)


def check_clusters(tmp, env):
    with with_etcd(tmp, env, "clusters") as (etcd, env):
        for check in check_unshared, check_places, check_change, check_outage:
            with contextlib.ExitStack() as stack:
                check(tmp, env, stack)
        with contextlib.ExitStack() as stack:
            check_cluster(tmp, env, etcd, stack)


def main():
    if shutil.which("etcd") is None:
        print("the package etcd-server is missing")
        return 77
    with tempfile.TemporaryDirectory(prefix="muster-etcd-") as tmp, concurrent.futures.ThreadPoolExecutor() as pool:
        tmp = pathlib.Path(tmp)
        env = install(tmp / "dest")
        check_build(tmp / "good", env)
        # These mostly wait for leases. Each pauses its server, so each has its own.
        jobs = [pool.submit(check_clusters, tmp, env)]
        for kind, rows in ("election", ELECTIONS), ("registry", REGISTRIES):
            jobs += [pool.submit(check_contract, tmp, env, kind), pool.submit(check_bugs, tmp, env, kind, rows)]
        for job in jobs:
            job.result()
    return 0


if __name__ == "__main__":
    sys.exit(main())
