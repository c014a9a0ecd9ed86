"""Processes with and without the plugins mesos_v1 and mesos_v0."""
import subprocess
import tempfile

import cluster
from cluster import Cluster, check, request
from v0_scheduler import Driver

HEALTH = {"type": "GET_HEALTH"}
V0_CALL = "/master/mesos.scheduler.Call"


def run(*args):
    done = subprocess.run([cluster.MUSTER, *args], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def without_mesos_v1_apps_and_drivers_work_and_operators_get_the_reason():
    with Cluster(docker=False, flags=["--no-mesos_v1"]) as c, Driver(c.port) as d:
        for port, path in ((c.port, "/api/v1"), (c.port, "/api/v1/scheduler"), (c.agent_port, "/api/v1"), (c.agent_port, "/api/v1/executor")):
            check(request(port, "POST", path, HEALTH)[0] == 404, f"{path} does not exist", port)
        for port, role, path in ((c.port, "master", "/weights"), (c.port, "master", "/logging/toggle"), (c.agent_port, "agent", "/logging/toggle")):
            status, _, text = request(port, "GET", path)
            check(status == 501 and f"start the {role} with --mesos_v1" in text, f"{path} says what it needs", status, text)
        code, text = run("node", "drain", "127.0.0.1", "--yes", f"--url=http://127.0.0.1:{c.api}")
        check(code != 0 and "--mesos_v1" in text, "the command line says what it needs", code, text)
        c.accepted("POST", "/v2/apps", {"id": "plain", "cmd": "sleep 1000", "cpus": 0.1, "mem": 16})
        c.wait_running("plain", 1)
        check(d.register() is None, "a driver registers", d.error)
        check(request(c.port, "POST", V0_CALL, b"")[0] != 404, "there is a route for drivers")
        d.launch("one")
        d.state("one", "TASK_RUNNING")
        check(c.processes[0].stop() == 0, "the process stops in order")


def mesos_v1_is_there_whether_api_names_it_or_not():
    for api in ("mesos,marathon", "mesos_v1,mesos,marathon"):
        with Cluster(docker=False, flags=[f"--api={api}", "--authenticate_frameworks", "--driver_reregister_timeout=1secs"]) as c:
            for port in (c.port, c.agent_port):
                check(request(port, "POST", "/api/v1", HEALTH)[0] == 200, "/api/v1 answers", api, port)
            check(request(c.port, "POST", V0_CALL, b"")[0] == 404, "there is no route for drivers")
            flags = request(c.port, "GET", "/flags")[2]["flags"]
            check(flags["authenticate_frameworks"] == "true", "the flags for drivers are accepted without mesos_v0", flags)


def command_lines_that_cannot_work_are_refused_with_the_reason():
    with tempfile.TemporaryDirectory() as work:
        for args, reason in ((["scheduler", "--master=127.0.0.1:1", "--no-mesos_v1"], "no plugin for that API is loaded. Start it with --mesos_v1"),
                             (["master", "--api=mesos,mesos_v1", "--no-mesos_v1"], "--no-mesos_v1: --api names this plugin")):
            code, text = run(*args, f"--work_dir={work}")
            check(code == 1 and reason in text, "the process does not start, and says why", args, code, text)


cluster.main(without_mesos_v1_apps_and_drivers_work_and_operators_get_the_reason, mesos_v1_is_there_whether_api_names_it_or_not,
             command_lines_that_cannot_work_are_refused_with_the_reason)
