#!/usr/bin/env python3
"""The part `tasks` of a set: the running tasks of a release, which the current agent must adopt and stop. Run under with-dockerd.

    tasks.py                                     open each stored part with the current build
    tasks.py --make MUSTER DIRECTORY [KIND...]   write the part with that binary. KINDS lists the optional kinds of tasks

A mock replays each supervisor (supervisor.py). Each Docker container is created again, with its recorded name and settings."""
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
import cluster  # noqa: E402
import make as sets  # noqa: E402
import registry  # noqa: E402
import supervisor  # noqa: E402
import trees  # noqa: E402
from cluster import check, files_below, request, wait  # noqa: E402
from contents import accepted, get, is_up  # noqa: E402
from differential_kit import call  # noqa: E402

API, AGENT, ROOT = 8080, 5051, pathlib.Path("/srv")
SMALL = {"cpus": 0.1, "mem": 32, "cmd": "exec sleep 100000"}
# The first process of a container ignores SIGTERM.
DOCKER = {**SMALL, "taskKillGracePeriodSeconds": 0, "container": {"type": "DOCKER", "docker": {"image": "busybox"}}}
EXTERNAL = ["--containerizers=external", f"--containerizer_path={HERE.parents[1]}/docs/examples/external-containerizer", "--external_format=json"]
KEPT = ["master/replicated_log/*.log", "agent/meta/*", "agent/volumes/**/*", "agent/images/**/*", "agent/containers/*/record", "agent/containers/*/image",
        "agent/containers/*/status", "agent/slaves/**/runs/*", "agent/slaves/**/data/*", "key"]
STRANDED = re.compile(r"wrote to its sandbox instead of its volume.*directory=(\S+)")


class Host:
    def __enter__(self):
        self.dir, self.processes = pathlib.Path(tempfile.mkdtemp(prefix="muster-tasks-")), {}
        call("mount", "--bind", self.dir, ROOT)  # the records have absolute paths
        trees.provide_busybox(ROOT)
        (ROOT / "archives").mkdir()
        return self

    def __exit__(self, kind, value, trace):
        self.stop("external", "agent", "master")
        for log in sorted(ROOT.glob("*.log")) if kind else ():
            print(f"--- the end of {log.name}", *log.read_text(errors="replace").splitlines()[-40:], sep="\n")
        cluster.kill(cluster.processes_with(f"{ROOT}/agent/") + cluster.processes_with(f"{ROOT}/external/"))
        for container in cluster.docker_containers(running_only=False):
            cluster.docker("DELETE", f"/containers/{container['Id']}?force=true")
        cluster.remove_cgroups(self.dir.name)
        call("umount", "--lazy", ROOT)
        shutil.rmtree(self.dir, ignore_errors=True)

    def start(self, name, role, *flags):
        self.processes[name] = cluster.Process([role, f"--work_dir={ROOT}/{name}", "--ip=127.0.0.1", f"--hostname=old-{name}", *flags], ROOT / f"{name}.log").start()

    def start_master(self):
        self.start("master", "master", "--quorum=1", "--registry=replicated_log", *[f"--secrets_key={ROOT}/key"] * (ROOT / "key").exists())
        wait(lambda: is_up(API), "the master leads")

    def start_agent(self, *flags, name="agent"):
        own = flags if name != "agent" else ["--containerizers=docker,mesos", f"--docker_socket={cluster.DOCKER_SOCKET}", *flags]
        self.start(name, "agent", "--master=127.0.0.1:5050", f"--cgroups_root={self.dir.name}", "--resources=cpus:4;mem:2048;disk:10000;ports:[31000-31099]", *own)

    def stop(self, *names):
        for name in names:
            if name in self.processes:
                self.processes.pop(name).stop()


def running(app=None):
    return {task["id"]: task["appId"] for task in get(API, "/v2/tasks")["tasks"] if task["state"] == "TASK_RUNNING" and app in (None, task["appId"])}


def wait_deployed():
    wait(lambda: not get(API, "/v2/deployments"), "the deployments are done")


def create(app):
    accepted(API, "POST", "/v2/apps", app)
    wait_deployed()


def replace(app):
    old = running(app).keys()
    accepted(API, "DELETE", f"/v2/apps{app}/tasks", None)
    wait(lambda: (now := running(app)) and not old & now.keys(), f"{app} has a new task")


def containers():
    return [cluster.docker("GET", f"/containers/{row['Id']}/json")[1] for row in cluster.docker_containers()]


def state_dir_of(app):
    found, = (path.parent for path in ROOT.glob("agent/containers/*/record") if f"/executors/{app[1:]}.".encode() in path.read_bytes())
    return found


def add_image():
    """A native container with an image."""
    registry.save_image(ROOT / "archives/tiny:1.tar", [[registry.entry("bin"), registry.entry("word", b"from the image\n")]], "tiny:1")
    create({**SMALL, "id": "/image", "cmd": "cat /word; exec sleep 100000",
            "container": {"type": "MESOS", "docker": {"image": "tiny:1"}, "volumes": [{"containerPath": "/bin", "hostPath": f"{ROOT}/bin", "mode": "RO"}]}})


def add_stranded():
    """Up to ddc266ff, this app writes to its sandbox instead of its volume. One such task has ended, and one runs."""
    volumes = [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}, {"containerPath": "/db", "hostPath": "data", "mode": "RW"}]
    create({**DOCKER, "id": "/stranded", "cmd": "echo row >>/db/table; exec sleep 100000", "container": {**DOCKER["container"], "volumes": volumes}})
    wait(lambda: files_below(ROOT / "agent/slaves", "table"), "the task has written")
    replace("/stranded")
    wait(lambda: len(files_below(ROOT / "agent/slaves", "table")) == 2, "each task has its own copy")


def add_restricted():
    """Up to ddc266ff, an app with this restriction also runs on an agent that does not enforce it."""
    create({**SMALL, "id": "/restricted", "instances": 0, "constraints": [["hostname", "IS", "old-external"]],
            "container": {"type": "MESOS", "linuxInfo": {"boundingCapabilities": ["KILL"]}}})


def add_named():
    """Up to afe6d770, the container of a Compose service with a volume has the engine's default host name."""
    db = {"image": "busybox", "command": "sleep 100000", "stop_grace_period": "0s", "volumes": ["data:/data"], "x-muster": {"release": {"watchSeconds": 0}}}
    (ROOT / "compose.yaml").write_text(json.dumps({"name": "named", "services": {"db": db}, "volumes": {"data": {}}}))
    call(cluster.MUSTER, "apply", "-f", ROOT / "compose.yaml", "--network=bridge", env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{API}"})


KINDS = {"image": add_image, "stranded": add_stranded, "restricted": add_restricted, "named": add_named}


def make(out, kinds):
    with Host() as h:
        if "named" in kinds:
            call(cluster.MUSTER, "secret", "key", "create", ROOT / "key")
        h.start_master()
        h.start_agent(*[f"--docker_registry={ROOT}/archives"] * ("image" in kinds))
        create({**SMALL, "id": "/native"})
        create({**DOCKER, "id": "/docker"})
        create({**SMALL, "id": "/ended", "cmd": f"until [ -e {ROOT}/end ]; do sleep 0.1; done; exit 42"})
        for kind in kinds:
            KINDS[kind]()
        tasks = running()
        h.stop("agent", "master")
        (ROOT / "end").touch()
        wait((state_dir_of("/ended") / "status").exists, "a task ends while its agent is away")
        out.mkdir(parents=True)
        trees.save(ROOT, KEPT, out)
        supervisors = {app: supervisor.record(state_dir_of(app)) for app in ("/native", "/image") if app in tasks.values()}
        created = {each["Name"][1:]: {**each["Config"], "HostConfig": each["HostConfig"]} for each in containers()}
        sets.write_lines(out / "expected.json", {"tasks": tasks, "supervisors": supervisors, "containers": created})


def start_container(name, settings):
    status, made = cluster.docker("POST", f"/containers/create?name={name}", settings)
    check(status == 201 and cluster.docker("POST", f"/containers/{made['Id']}/start")[0] == 204, f"{name} starts", made)
    return made["Id"]


def the_image_starts_again_without_a_pull():
    def outputs():
        return [path.read_text() for path in cluster.paths(ROOT, "agent/slaves/*/frameworks/*/executors/image.*/runs/*/stdout")]
    wait(lambda: "from the image\n" in outputs(), "the new task has the stored image")


def the_service_keeps_its_host_name(old_containers):
    def names(configs):
        return [config["Hostname"] for config in configs if config["Labels"]["muster.task_id"].startswith("named_db.")]
    found = names(each["Config"] for each in containers())
    check(found and found == names(old_containers.values()), "the new container has the host name of the old one", found)


def data_in_sandboxes_is_kept_and_named(h):
    copies = {str(path.parent) for path in files_below(ROOT / "agent/slaves", "table") if "volumes" not in path.resolve().parts}
    named = set(STRANDED.findall((ROOT / "agent.log").read_text()))
    check(len(named) == 2 and named <= copies, "the agent names both copies", named, copies)
    accepted(API, "DELETE", "/v2/apps/stranded?force=true", None)
    wait_deployed()
    h.stop("agent")
    h.start_agent("--gc_disk_headroom=1")  # the disk counts as full, so every sandbox is due at once

    def held():
        try:
            return request(AGENT, "GET", "/metrics/snapshot")[2]["gc/path_removals_failed"]
        except (OSError, KeyError, TypeError):
            return 0
    wait(lambda: held() >= 2, "the clean-up has come to both sandboxes")
    check(all(pathlib.Path(copy, "table").read_text().startswith("row\n") for copy in named), "both copies outlive their app")


def a_stored_restriction_that_no_agent_enforces_stops_nothing(h):
    h.start_agent("--port=5052", *EXTERNAL, name="external")
    accepted(API, "PUT", "/v2/apps/restricted", {"instances": 1})
    wait(lambda: running("/restricted"), "the stored definition runs")
    check(get(API, "/muster/apps/restricted")["warnings"], "the app has a warning")
    wait_deployed()
    accepted(API, "PUT", "/v2/apps/restricted", {"cmd": "sleep 999"})
    wait(lambda: "containerizer 'native'" in json.dumps(get(API, "/v2/deployments?embed=waitingFor")), "a changed definition waits for an agent that enforces it")


def open_part(part):
    expected = json.loads((part / "expected.json").read_text())
    alive = {task: app for task, app in expected["tasks"].items() if app != "/ended"}
    with Host() as h:
        trees.restore(part, ROOT, sets.BOOT_ID)
        mocks = [supervisor.start(state_dir_of(app), recording) for app, recording in expected["supervisors"].items()]
        ids = {start_container(name, settings) for name, settings in expected["containers"].items()}
        h.start_master()
        for is_first in True, False:  # the second agent reads what the first has made of the journal
            h.start_agent(f"--docker_registry={ROOT}/archives")
            wait(lambda: get(5050, "/metrics/snapshot")["master/slaves_active"] == 1 and running("/ended").keys() - expected["tasks"].keys(),
                 "the agent is back, and the ended task is replaced")
            check(alive.items() <= running().items() and len(running()) == len(alive) + 1, "the other tasks are the same", running())
            check(ids == {each["Id"] for each in containers()} and all(mock.poll() is None for mock in mocks), "their containers run")
            if is_first:
                h.processes["agent"].kill()
                wait(lambda: get(5050, "/metrics/snapshot")["master/slaves_active"] == 0, "the agent is away")
        failure = get(API, "/v2/apps/ended?embed=app.lastTaskFailure")["app"]["lastTaskFailure"]
        check("42" in failure["message"], "the agent has read the exit status", failure)

        for app in alive.values():
            replace(app)
        check([mock.wait(60) for mock in mocks] == [0] * len(mocks), "each supervisor has got its request to stop")
        wait(lambda: not ids & {each["Id"] for each in containers()}, "the Docker containers have stopped")
        ended = {task["id"]: task["state"] for framework in get(5050, "/state")["frameworks"] for task in framework["completed_tasks"]}
        check({ended.get(task) for task in alive} == {"TASK_KILLED"}, "the tasks were stopped, and not lost", ended)

        apps = {app["id"] for app in get(API, "/v2/apps")["apps"]}
        if "/image" in apps:
            the_image_starts_again_without_a_pull()
        if "/named/db" in apps:
            the_service_keeps_its_host_name(expected["containers"])
        if "/stranded" in apps:
            data_in_sandboxes_is_kept_and_named(h)
        if "/restricted" in apps:
            a_stored_restriction_that_no_agent_enforces_stops_nothing(h)


def tests():
    parts = sorted(HERE.glob("*/tasks"))
    check(parts, "a set has tasks")
    for part in parts:
        def run(part=part):
            open_part(part)
        run.__name__ = f"tasks_of_{part.parent.name}_keep_running_and_can_be_stopped"
        yield run


if __name__ == "__main__":
    os.umask(0o022)
    if sys.argv[1:2] == ["--make"]:
        cluster.MUSTER = os.path.abspath(sys.argv[2])
        make(pathlib.Path(sys.argv[3]) / "tasks", sys.argv[4:])
    else:
        cluster.main(*tests())
