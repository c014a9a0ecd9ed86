"""--frameworks: masters without the app scheduler, and the skeleton alone and beside the apps."""
import base64
import http.client
import json
import re
import socket
import subprocess

import cluster
from cluster import Cluster, Process, check, request, wait

APP = {"id": "/web", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32}


class Bare(Cluster):
    """A cluster whose master may lack Marathon's API."""

    def state(self):
        try:
            status, _, value = request(self.port, "GET", "/state", timeout=5)
        except (OSError, http.client.HTTPException):
            return {}
        return value if status == 200 else {}

    def is_ready(self):
        return self.state().get("activated_slaves") == 1

    def log(self):
        return self.processes[0].log.read_text()

    def run(self, *words):
        return subprocess.run([cluster.MUSTER, *words, f"--url=http://127.0.0.1:{self.port}"], capture_output=True, text=True, timeout=120)

    def skeleton(self):
        """The flag for a command that notes each of its runs, and ends when the file `go` exists."""
        return f"--skeleton_command=echo run >>{self.dir}/runs; until test -e {self.dir}/go; do sleep 0.05; done"

    def runs(self):
        return (self.dir / "runs").read_text().count("run") if (self.dir / "runs").exists() else 0

    def wait_subscribed(self, *names):
        wait(lambda: sorted(f["name"] for f in self.state().get("frameworks", []) if f["connected"]) == sorted(names), f"{names} are connected")

    def restart_master(self):
        self.processes[0].kill()
        self.processes[0].start()
        self.wait_ready()


def with_skeleton(frameworks):
    c = Bare([f"--frameworks={frameworks}"], docker=False, two_processes=True, agent_flags=["--registration_backoff_factor=50ms"])
    c.processes[0].args.append(c.skeleton())
    return c


def a_master_without_frameworks_has_no_marathon():
    with Bare(["--frameworks="], docker=False) as c:
        with socket.socket() as s:
            check(s.connect_ex(("127.0.0.1", c.api)) != 0, "nothing listens on --marathon_port")
        check("--marathon_port has no effect" in c.log(), "the log says so", c.log())
        wanted = {200: ["/health", "/metrics/snapshot", "/metrics/prometheus", "/muster/status", "/muster/nodes", "/muster/tasks", "/muster/frameworks", "/muster/roles",
                        "/muster/volumes", "/muster/backup"],
                  404: ["/v2/apps"], 501: ["/muster/apps", "/muster/apps/web", "/muster/orphans", "/muster/jobs", "/v1/jobs"]}
        got = {path: request(c.port, "GET", path)[0] for paths in wanted.values() for path in paths}
        check(got == {path: status for status, paths in wanted.items() for path in paths}, "the other APIs answer", got)
        for words in (["app", "list"], ["deployment", "list"], ["events"]):
            done = c.run(*words)
            check(done.returncode == 1 and "--frameworks" in done.stderr, f"{words} names the flag that is the cause", done)
        status = request(c.port, "GET", "/muster/status")[2]
        check([r["store"] for r in status["registries"]] == ["master", "plugins"] and status["apps"] == 0, "no framework has a store", status)
        check("marathon" not in request(c.port, "GET", "/flags")[2]["flags"]["api"], "/flags names the APIs that are loaded")
        check(request(c.port, "POST", "/api/v1", {"type": "UPDATE_WEIGHTS", "update_weights": {"weight_infos": [{"role": "a", "weight": 2}]}})[0] == 200, "a weight is set")
        for words in (["save", f"{c.dir}/file"], ["restore", f"{c.dir}/file", "--replace"]):
            done = c.run("backup", *words)
            check(done.returncode == 0, f"muster backup {words[0]} works", done)
        check(request(c.port, "GET", "/weights")[2] == [{"role": "a", "weight": 2}], "the weight is back")
        check(c.processes[0].stop() == 0, "the process stops in order")


def plugins_that_cannot_work_are_left_out():
    def plugins(c):
        return {p["name"]: p for p in request(c.port, "GET", "/muster/own-plugins")[2]["plugins"]}
    of_store = "alerts approvals backups certificates images people projects turns"
    for flag, absent in ("--no-store", of_store), ("--frameworks=", "autoscale backups folders judge projects state_check"):
        with Bare([flag], docker=False) as c:
            named = re.findall(r"extension_(\w+) is not loaded", c.log())
            check(named == absent.split() and not {f"extension_{name}" for name in named} & set(plugins(c)), f"{flag} leaves extensions out", named)
    # The agent shares the list with the master, and loads its own part.
    shared = "--extensions=store,backups,usage"
    with Bare([shared, "--alerts"], docker=False, two_processes=True, agent_flags=[shared]) as c:
        listed = json.loads(c.run("plugin", "list", "--json").stdout)
        got = [{p["name"]: (p["flag"], p["default"], p["needs"]) for p in listed[role][0]["plugins"] if p["name"].startswith(("extension_", "api_marathon"))}
               for role in ("masters", "agents")]
        check(got == [{"api_marathon": ("--api", True, ["app_scheduler"]), "extension_alerts": ("--alerts", False, ["store"]),
                       "extension_backups": ("--extensions", False, ["store", "app_scheduler"]), "extension_store": ("--extensions", False, [])},
                      {"extension_backups": ("--extensions", False, ["local_volumes"]), "extension_usage": ("--extensions", False, [])}], "each says why it is loaded", got)
        one, table = plugins(c)["api_marathon"], c.run("plugin", "list").stdout
        check(re.search(rf"api_marathon +\S+ +0\.\d+ +--api \(default\) +app_scheduler +{re.escape(one['summary'])}\n", table), "the table has the facts", table)


def a_master_without_frameworks_demands_passwords():
    c = Bare(["--frameworks=", "--authenticate_http_readonly", "--authenticate_http_readwrite"], docker=False)
    (c.dir / "people").touch(0o600)
    (c.dir / "people").write_text("ann a-long-secret\n")
    c.processes[0].args.append(f"--credentials={c.dir}/people")
    cluster.HEADERS["Authorization"] = "Basic " + base64.b64encode(b"ann:a-long-secret").decode()
    try:
        with c:
            cluster.HEADERS.clear()
            check(request(c.port, "GET", "/state")[0] == 401, "a client without a password is refused")
            status, headers, value = request(c.port, "POST", "/muster/session", {"principal": "ann", "secret": "a-long-secret"})
            check(status == 200, "a person can sign in", status, value)
            check(request(c.port, "GET", "/state", headers={"Cookie": headers["Set-Cookie"].split(";")[0]})[0] == 200, "the session counts")
    finally:
        cluster.HEADERS.clear()


def the_skeleton_runs_its_command_once():
    with with_skeleton("skeleton") as c:
        wait(c.runs, "the command runs")
        c.restart_master()
        c.wait_subscribed("skeleton")
        (c.dir / "go").touch()
        wait(lambda: "state=TASK_FINISHED" in c.log(), "the next leader sees the end")
        c.restart_master()
        wait(lambda: "the command has run already" in c.log(), "the end is stored")
        wait(lambda: request(c.port, "GET", "/metrics/snapshot")[2].get("master/messages_decline_offers"), "the skeleton declines an offer")
        check(c.runs() == 1, "the command has run once", c.runs())


def the_skeleton_and_the_apps_share_a_master_and_a_backup():
    with with_skeleton("apps,skeleton") as c:
        c.wait_subscribed("marathon", "skeleton")
        c.accepted("POST", "/v2/apps", APP)
        task = c.wait_running("web", 1)[0]["id"]
        wait(c.runs, "the command runs")
        check([r["store"] for r in c.get("/muster/status")["registries"]] == ["master", "apps", "skeleton", "plugins"], "each has its store")
        check(c.run("backup", "save", f"{c.dir}/file").returncode == 0, "a backup is saved")
        master = c.processes[0]
        master.kill()
        master.args = [w for w in master.args if not w.startswith("--work_dir=")] + [f"--work_dir={c.dir}/other", "--empty_registry=restore"]
        master.start()
        wait(lambda: "waiting for 'muster backup restore" in c.log(), "the empty master waits")
        done = c.run("backup", "restore", f"{c.dir}/file")
        check(done.returncode == 0, "the backup is restored", done)
        c.wait_ready()
        c.wait_subscribed("marathon", "skeleton")
        check(c.wait_running("web", 1)[0]["id"] == task, "the app has its task")
        (c.dir / "go").touch()
        wait(lambda: "state=TASK_FINISHED" in c.log(), "the skeleton has its task")
        check(c.runs() == 1, "the command has run once", c.runs())

        # Only the app scheduler inherits the tasks of an app scheduler whose registry is lost.
        master.kill()
        master.args = [w for w in master.args if not w.startswith(("--work_dir=", "--empty_registry="))] + ["--registry=in_memory"]
        master.start()
        c.wait_ready()
        c.wait_subscribed("marathon", "skeleton")
        wait(lambda: task in str(c.get("/muster/orphans")), "the app's task is an orphan")


def muster_scheduler_connects_each_framework():
    with Bare(["--frameworks="], docker=False) as c:
        c.processes.append(Process(["scheduler", "--frameworks=apps,skeleton", c.skeleton(), f"--master=127.0.0.1:{c.port}", "--ip=127.0.0.1", f"--marathon_port={c.api}",
                                    f"--work_dir={c.dir}/scheduler"], c.dir / "scheduler.log").start())
        c.wait_subscribed("marathon", "skeleton")
        c.accepted("POST", "/v2/apps", APP)
        c.wait_running("web", 1)
        (c.dir / "go").touch()
        wait(lambda: "state=TASK_FINISHED" in c.processes[1].log.read_text(), "the command ends")
        check(c.processes[1].stop() == 0, "the scheduler stops in order")


def mistakes_are_refused_together():
    for words, texts in [
        (["master", "--frameworks=", "--api=mesos,marathon"], ["api_marathon needs the interface 'app_scheduler'; framework_apps offers it"]),
        (["master", "--frameworks=", "--framework_name=x"], ["unknown flag '--framework_name'"]),
        (["master", "--frameworks=nothing"], ["framework_nothing.so"]),
        (["master", "--frameworks=skeleton"], ["--skeleton_command is needed"]),
        (["scheduler", "--frameworks=", "--app_registry=in_memory"], ["--frameworks: names no plugin"]),
        (["agent", "--frameworks=apps", "--port=-1"], ["unknown flag '--frameworks'"]),
        (["master", "--local_port_min=20000", "--decline_offer_duration=0", "--port=-1"],
         ["--local_port_min: 20000 is not below --local_port_max (20000)", "--decline_offer_duration: 0 is not between 1 and 31536000000", "--port: -1 is not between"]),
    ]:
        done = subprocess.run([cluster.MUSTER, *words], capture_output=True, text=True, timeout=60)
        check(done.returncode == 1 and all(text in done.stderr for text in texts), f"{words} is refused", done.stderr)


if __name__ == "__main__":
    cluster.main(a_master_without_frameworks_has_no_marathon, a_master_without_frameworks_demands_passwords, the_skeleton_runs_its_command_once,
                 the_skeleton_and_the_apps_share_a_master_and_a_backup, muster_scheduler_connects_each_framework, mistakes_are_refused_together,
                 plugins_that_cannot_work_are_left_out)
