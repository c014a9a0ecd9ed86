"""A cluster that is upgraded host by host: processes of commit 9420823 run beside current processes. Either version may lead, and no task may be restarted.

MUSTER_TEST_OLD_BINARY names the old executable (tests/integration/released builds it)."""
import os
import pathlib
import shutil
import subprocess
import tempfile

import cluster
from cluster import Process, check, free_ports, request, wait
from v0_scheduler import Driver

OLD = os.environ["MUSTER_TEST_OLD_BINARY"]
PLAIN = {"id": "plain", "cmd": "while sleep 1; do :; done", "cpus": 0.1, "mem": 16}
CHECKED = {"id": "checked", "cmd": "touch well; while sleep 1; do :; done", "cpus": 0.1, "mem": 16,
           "healthChecks": [{"protocol": "COMMAND", "command": {"value": "test -e well"}, "intervalSeconds": 1, "delaySeconds": 0,
                             "gracePeriodSeconds": 5, "maxConsecutiveFailures": 3}]}


class Versioned(Process):
    """A process that can be replaced by one of the other version, on the same data."""

    def run(self, binary, *more):
        self.stop()
        with open(self.log, "ab") as out:
            self.popen = subprocess.Popen([binary, *self.args, *more], stdin=subprocess.DEVNULL, stdout=out, stderr=out)

    def stop(self, seconds=60):
        return super().stop(seconds) if self.popen is not None else None


class Mixed:
    def __init__(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-versions-"))
        self.port, self.api, self.agent_port = free_ports(3)
        common = ["--ip=127.0.0.1", "--hostname=127.0.0.1"]
        self.master = Versioned(["master", f"--port={self.port}", f"--marathon_port={self.api}", f"--work_dir={self.dir}/master", *common],
                                self.dir / "master.log")
        self.agent = Versioned(["agent", f"--port={self.agent_port}", f"--master=127.0.0.1:{self.port}", f"--work_dir={self.dir}/agent",
                                f"--cgroups_root={self.dir.name}", "--resources=cpus:4;mem:2048;disk:1000;ports:[31000-31099]",
                                "--containerizers=mesos", *common], self.dir / "agent.log")

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        for p in (self.agent, self.master):
            p.stop()
        if kind is not None:
            for p in (self.master, self.agent):
                print(f"--- the end of {p.log.name}\n" + "\n".join(p.log.read_text(errors="replace").splitlines()[-40:]))
        cluster.kill(cluster.processes_with(str(self.dir)))
        cluster.remove_cgroups(self.dir.name)
        shutil.rmtree(self.dir, ignore_errors=True)

    def ask(self, method, path, body=None):
        try:
            return request(self.api, method, path, body)
        except OSError:
            return 0, {}, None

    def post(self, definition):
        def accepted():
            status, _, value = self.ask("POST", "/v2/apps", definition)
            check(status not in (400, 409, 422), "the definition is accepted", status, value)
            return status == 201
        wait(accepted, f"{definition['id']} is posted")

    def running(self, name):
        status, _, value = self.ask("GET", f"/v2/apps/{name}/tasks")
        return [t["id"] for t in value["tasks"] if t["state"] == "TASK_RUNNING"] if status == 200 else []

    def wait_running(self, name, count=1):
        return wait(lambda: (lambda r: r if len(r) == count else None)(self.running(name)), f"{name} has {count} running tasks")

    def wait_back(self, wanted):
        """The agent is registered with the master that leads now, and the same tasks run."""
        def back():
            try:
                slaves = request(self.port, "GET", "/slaves")[2]["slaves"]
            except (OSError, KeyError, TypeError):
                return False
            return any(s["active"] for s in slaves) and all(self.running(name) == ids for name, ids in wanted.items())
        wait(back, f"the agent is back with {wanted}")

    def scale_works(self, name):
        wait(lambda: self.ask("PUT", f"/v2/apps/{name}", {"instances": 2})[0] == 200, "scaling is accepted")
        self.wait_running(name, 2)
        wait(lambda: self.ask("GET", "/v2/deployments")[2] == [], "scaling is done")
        wait(lambda: self.ask("PUT", f"/v2/apps/{name}", {"instances": 1})[0] == 200, "scaling back is accepted")
        self.wait_running(name, 1)
        wait(lambda: self.ask("GET", "/v2/deployments")[2] == [], "scaling back is done")

    def healthy(self, name):
        return (self.ask("GET", f"/v2/apps/{name}")[2] or {}).get("app", {}).get("tasksHealthy")


def a_new_master_leads_an_old_agent_which_is_then_upgraded():
    with Mixed() as c:
        c.master.run(OLD)
        c.agent.run(OLD)
        c.post(PLAIN)
        plain = c.wait_running("plain")
        c.master.run(cluster.MUSTER)
        c.wait_back({"plain": plain})
        c.scale_works("plain")
        plain = c.running("plain")
        # Checks wait until the agent can do them. Until then the app runs and its deployment ends, but no task counts as healthy.
        c.post(CHECKED)
        checked = c.wait_running("checked")
        wait(lambda: c.ask("GET", "/v2/deployments")[2] == [], "the deployment ends without checks")
        check(c.healthy("checked") == 0, "no task counts as healthy on the old agent", c.healthy("checked"))
        c.agent.run(cluster.MUSTER)
        c.wait_back({"plain": plain, "checked": checked})
        wait(lambda: c.healthy("checked") == 1, "the upgraded agent checks the task that the old one launched")


def a_downgraded_master_keeps_unknown_members_of_definitions():
    with Mixed() as c:
        c.master.run(cluster.MUSTER)
        c.agent.run(cluster.MUSTER)
        c.post(PLAIN)
        c.post(CHECKED)
        tasks = {"plain": c.wait_running("plain"), "checked": c.wait_running("checked")}
        wait(lambda: c.healthy("checked") == 1, "the checked app is healthy")
        c.master.run(OLD)
        c.wait_back(tasks)
        c.scale_works("plain")
        tasks["plain"] = c.running("plain")
        c.master.run(cluster.MUSTER)
        c.wait_back(tasks)
        app = c.ask("GET", "/v2/apps/checked")[2]["app"]
        check(app["healthChecks"][0]["command"] == {"value": "test -e well"}, "the definition still has its health check", app)
        wait(lambda: c.healthy("checked") == 1, "the checked app is healthy again after the upgrade")


def plugins_that_were_compiled_for_the_old_version_work(abi="0.1", version="0.1.0"):
    with Mixed() as c:
        # As after an upgrade: the plugins stay, and libmuster.so is the current version. The plugins look for that library beside their folder.
        # A locked plugin fits only its own build.
        had = subprocess.run([OLD, "--list_plugins"], capture_output=True, text=True, check=True).stdout
        locked = {line.split()[0] for line in had.splitlines() if ", locked)" in line}
        (c.dir / "plugins").mkdir()
        for old in (pathlib.Path(OLD).parent / "plugins").glob("*.so"):
            shutil.copy(pathlib.Path(cluster.MUSTER).parent / "plugins" / old.name if old.stem in locked else old, c.dir / "plugins")
        for name in "core", "lib":
            (c.dir / name).symlink_to(pathlib.Path(cluster.MUSTER).resolve().parent / "lib")
        plugins = f"--plugin_dir={c.dir}/plugins"
        c.master.run(cluster.MUSTER, plugins)
        c.agent.run(cluster.MUSTER, plugins)
        c.post(PLAIN)
        c.wait_running("plain")
        c.scale_works("plain")
        # The released api_mesos_v0.so was only a switch, so the current one must be loaded in its place.
        with Driver(c.port) as d:
            check(d.register() is None, "a scheduler with libmesos registers", d.error)
            d.until(lambda: d.offers, "an offer")
            check(any(address.startswith("slave(1)@") for address in d.agent_addresses.values()), "the agent speaks libmesos' protocol", d.agent_addresses)
        listed = subprocess.run([cluster.MUSTER, plugins, "--list_plugins"], capture_output=True, text=True, check=True).stdout
        check(all(f"{name} {version} (ABI {abi})" in listed for name in ("api_marathon", "containerizer_mesos")), "--list_plugins shows the plugins of the old version", listed)


def an_old_agent_is_not_asked_to_open_a_channel():
    """An old agent would close its link, because it does not know the message OPEN_CHANNEL."""
    with Mixed() as c:
        c.master.run(cluster.MUSTER, f"--plugin_dir={os.environ['MUSTER_TEST_PLUGINS']}", "--api=mesos,marathon,tunnel")
        c.agent.run(OLD)
        c.post(PLAIN)
        c.wait_running("plain")

        def ask(**kw):
            agent = next(s["id"] for s in request(c.port, "GET", "/slaves")[2]["slaves"])
            return request(c.port, "GET", f"/tunnel/{agent}", **kw)
        status, _, text = ask()
        check(status == 501 and "upgrade" in text, "the client gets 501 with a hint to upgrade the agent", status, text)
        c.scale_works("plain")
        check("disconnected" not in c.master.log.read_text(), "the agent has kept its link")
        plain = c.running("plain")
        c.agent.run(cluster.MUSTER)
        c.wait_back({"plain": plain})
        try:
            ask(timeout=2)
            check(False, "the channel to the upgraded agent opens and waits for a request")
        except TimeoutError:
            pass  # connected: the agent's server sends nothing before it gets a request


def an_old_master_stops_pods_and_keeps_their_definitions():
    with Mixed() as c:
        c.master.run(cluster.MUSTER)
        c.agent.run(cluster.MUSTER)
        c.post(PLAIN)
        plain = c.wait_running("plain")
        pod = {"id": "/pod", "containers": [{"name": "one", "exec": {"command": {"shell": "exec sleep 1000"}}, "resources": {"cpus": 0.1, "mem": 16}}]}
        check(c.ask("POST", "/v2/pods", pod)[0] == 201, "the pod is accepted")

        def containers():
            return cluster.processes_with("MARATHON_CONTAINER_ID=one")
        first = wait(containers, "the pod runs")
        c.master.run(OLD)
        wait(lambda: not containers(), "the old master stops the pod", 60)
        c.wait_back({"plain": plain})
        c.master.run(cluster.MUSTER)
        check(wait(containers, "the new master starts the pod again", 60) != first, "the restarted pod has new processes")
        c.wait_back({"plain": plain})


if __name__ == "__main__":
    cluster.main(a_new_master_leads_an_old_agent_which_is_then_upgraded, a_downgraded_master_keeps_unknown_members_of_definitions,
                 plugins_that_were_compiled_for_the_old_version_work, an_old_agent_is_not_asked_to_open_a_channel,
                 an_old_master_stops_pods_and_keeps_their_definitions)
