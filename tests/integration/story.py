"""The life of an app on one machine, in Docker and natively: it is posted, runs, is scaled, has a killed task replaced, is changed and is stopped."""
import contextlib
import os
import pathlib
import re
import signal
import socket
import tarfile
import time

import cluster
from cluster import Cluster, check, docker, docker_containers, wait
from registry import Registry, busybox, entry, save_image

NATIVE = {"id": "clock", "cmd": "echo started; while sleep 1; do date -u +%T; done", "cpus": 0.1, "mem": 32}


def run_story(c, definition, app_id, kill_one, containers):
    begin = time.monotonic()
    status, headers, app = c.ask("POST", "/v2/apps", definition)
    check(status == 201, "POST answers 201", status, app)
    check(app["id"] == "/" + app_id and app["instances"] == 1 and app["cpus"] in (0.3, 0.1), "the answer has the app's id, instances and CPUs", app)
    check(app["deployments"] and headers.get("Marathon-Deployment-Id") == app["deployments"][0]["id"], "the deployment is named", headers)
    seen = c.app("/" + app_id)  # /v2/apps//ubuntu
    check(seen is not None and seen["tasksStaged"] + seen["tasksRunning"] <= 1, "the app can be read right after its creation", seen)
    c.wait_running(app_id, 1)
    check(len(containers()) == 1, "one container runs", containers())
    print(f"     first task after {time.monotonic() - begin:.2f} s")
    c.wait_quiet()
    check(c.app(app_id)["tasksRunning"] == 1, "tasksRunning is 1", c.app(app_id))

    c.accepted("PUT", f"/v2/apps/{app_id}", {"instances": 3})
    three = c.wait_running(app_id, 3)
    check(len(containers()) == 3, "three containers run", containers())
    c.wait_quiet()

    ids = {t["id"] for t in three}
    kill_one(c, three[0])
    wait(lambda: (lambda now: len(now) == 3 and now != ids)({t["id"] for t in c.running(app_id)}), "a killed task is replaced")
    kept = ids & {t["id"] for t in c.running(app_id)}
    check(len(kept) == 2, "the other two tasks keep running", ids, c.running(app_id))
    check(c.app(app_id)["lastTaskFailure"]["state"] == "TASK_FAILED", "the failure is kept", c.app(app_id))

    c.accepted("PUT", f"/v2/apps/{app_id}", {"cmd": "while sleep 1; do echo second; done", "upgradeStrategy": {"minimumHealthCapacity": 0.6, "maximumOverCapacity": 0.4}})
    least = [3]

    def rolled():
        now = c.running(app_id)
        least[0] = min(least[0], len(now))
        version = c.app(app_id)["version"]
        return len(now) == 3 and all(t["version"] == version for t in now) and c.get("/v2/deployments") == []
    wait(rolled, "all tasks run the new command", 90)
    check(least[0] >= 2, "the running tasks never fall below minimumHealthCapacity (ceil of 1.8)", least)

    c.accepted("DELETE", f"/v2/apps/{app_id}")
    c.wait_gone(app_id)
    wait(lambda: not containers(), "no container is left")


def an_app_of_2014_is_run_scaled_changed_and_deleted_in_docker():
    with Cluster() as c:
        def kill_one(_, task):
            one = [x for x in docker_containers() if x["Labels"].get("MESOS_TASK_ID") == task["id"]]
            check(len(one) == 1, "the task's container is found by its label", one)
            status, _ = docker("POST", f"/containers/{one[0]['Id']}/kill")
            check(status == 204, "the engine kills the container", status)
        run_story(c, cluster.STORY, "ubuntu", kill_one, docker_containers)
        wait(lambda: docker_containers(running_only=False) == [], "not even an ended container is left", 60)


def an_app_of_2014_runs_with_the_native_containerizer_alone():
    def containers():
        """The first processes of the containers that have the image's files."""
        found = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):  # the process has exited
                if (process / "root/of-2014").exists() and re.search(r"(?m)^NSpid:.*\s1$", (process / "status").read_text()):
                    found.append(process)
        return found

    def kill_one(_, task):
        process, = (one for one in containers() if task["id"].encode() in (one / "environ").read_bytes())
        os.kill(int(process.name), signal.SIGKILL)
    with Registry(has_password=False) as registry, Cluster(docker="", agent_flags=["--containerizers=mesos", f"--docker_registry={registry.host}"]) as c:
        registry.push(save_image(registry.dir / "image.tar", [busybox(entry("of-2014", b""))]), "libmesos/ubuntu")
        run_story(c, cluster.STORY, "ubuntu", kill_one, containers)


def a_native_app_is_run_scaled_changed_and_deleted():
    with Cluster(docker="") as c:
        def shells():
            """The tasks' shells, without their children that have been forked but have not called exec yet."""
            found = {}
            for pid in cluster.processes_with("MARATHON_APP_ID=/clock"):
                try:
                    words = open(f"/proc/{pid}/cmdline", "rb").read().split(b"\0")
                    parent = int(open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()[1])
                except OSError:
                    continue
                if words[0].endswith(b"sh") and b"-c" in words:
                    found[pid] = parent
            return [pid for pid, parent in found.items() if parent not in found]

        def kill_one(c, task):
            marker = "MESOS_TASK_ID=" + task["id"]
            victims = [p for p in shells() if p in cluster.processes_with(marker)]
            check(len(victims) == 1, "the task's shell is found", victims)
            os.kill(victims[0], signal.SIGKILL)
        run_story(c, NATIVE, "clock", kill_one, shells)
        wait(lambda: not cluster.processes_with("MARATHON_APP_ID=/clock"), "no process is left")
        check(not cluster.mounts_below(c.dir), "no mount is left", cluster.mounts_below(c.dir))


def output_can_be_read_while_a_task_runs():
    with Cluster() as c:
        c.accepted("POST", "/v2/apps", NATIVE)
        native = c.wait_running("clock", 1)[0]
        wait(lambda: "started\n" in c.read_sandbox(native["id"], "stdout"), "the stdout of a native task can be read")
        if cluster.DOCKER_SOCKET:
            c.accepted("POST", "/v2/apps", {**cluster.STORY, "cmd": "echo out; echo err >&2; sleep 1000"})
            task = c.wait_running("ubuntu", 1)[0]
            wait(lambda: c.read_sandbox(task["id"], "stdout") == "out\n", "the stdout of a Docker task can be read")
            wait(lambda: c.read_sandbox(task["id"], "stderr") == "err\n", "the stderr of a Docker task can be read")


def fetched_files_belong_to_the_tasks_user():
    if os.geteuid() != 0:
        raise cluster.Failed("needs root, to change the owner of files")
    with Cluster(docker="") as c:
        c.dir.chmod(0o755)
        archive = c.dir / "sub.tar"
        with tarfile.open(archive, "w") as tar:
            directory = tarfile.TarInfo("sub")
            directory.type, directory.mode, directory.uid, directory.gid = tarfile.DIRTYPE, 0o755, 12345, 12345
            tar.addfile(directory)
        app = {"id": "guest", "user": "nobody", "cmd": "echo x > sub/x && echo x > deep/er/x && ls deep/er && sleep 1000", "cpus": 0.1, "mem": 32,
               "fetch": [{"uri": f"file://{archive}"}, {"uri": f"file://{archive}", "extract": False, "destPath": "deep/er/sub.tar"}]}
        c.accepted("POST", "/v2/apps", app)
        task = c.wait_running("guest", 1)[0]
        wait(lambda: c.read_sandbox(task["id"], "stdout") == "sub.tar\nx\n", "the task may write into the fetched directories")


def a_download_that_is_broken_off_leaves_nothing_open():
    with Cluster(docker="") as c:
        c.accepted("POST", "/v2/apps", {"id": "large", "cmd": "head -c 50000000 /dev/zero > large && echo done; sleep 1000", "cpus": 0.1, "mem": 128})
        task = c.wait_running("large", 1)[0]
        wait(lambda: c.read_sandbox(task["id"], "stdout") == "done\n", "the task has written the large file")
        path = c.executor_of(task["id"])["directory"] + "/large"

        own = f"/proc/{c.processes[0].popen.pid}"
        places = [None]

        def target(n):
            try:
                return os.readlink(f"{own}/fd/{n}")
            except FileNotFoundError:  # closed since the listing
                return None

        def open_files():
            return [n for n in os.listdir(f"{own}/fd") if target(n) == path]

        def position(n):
            try:
                return open(f"{own}/fdinfo/{n}").readline()
            except FileNotFoundError:  # the server has just closed the file of the previous download
                return None

        def stands_still():
            """Return true if the server has stopped reading the file, because the client does not read the answer."""
            places.append([position(n) for n in open_files()])
            return places[-1] and places[-1] == places[-2]
        for _ in range(3):
            with socket.create_connection(("127.0.0.1", c.agent_port), timeout=60) as s:
                s.sendall(f"GET /files/download?path={path} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
                check(s.recv(4096).startswith(b"HTTP/1.1 200 "), "the download begins with status 200")
                wait(stands_still, "the file stays open while the client does not read", every=0.2)
        wait(lambda: not open_files(), "the file is closed")


def a_task_survives_kills_of_a_separate_master_and_agent():
    with Cluster(two_processes=True) as c:
        c.accepted("POST", "/v2/apps", NATIVE)
        first = c.wait_running("clock", 1)[0]
        master, agent = c.processes
        master.kill()
        master.start()
        c.wait_ready()
        check([t["id"] for t in c.wait_running("clock", 1)] == [first["id"]], "the task survived the master")
        agent.kill()
        agent.start()
        c.wait_ready()
        check([t["id"] for t in c.wait_running("clock", 1)] == [first["id"]], "the task survived the agent")
        c.accepted("PUT", "/v2/apps/clock", {"instances": 2})
        c.wait_running("clock", 2)
        c.accepted("DELETE", "/v2/apps/clock")
        c.wait_gone("clock")
        wait(lambda: not cluster.processes_with("MARATHON_APP_ID=/clock"), "no process is left")


def an_app_runs_fifty_instances():
    with Cluster() as c:
        c.accepted("POST", "/v2/apps", {"id": "many", "cmd": "sleep 1000", "cpus": 0.01, "mem": 32, "instances": 50})
        c.wait_running("many", 50, 60)
        c.accepted("DELETE", "/v2/apps/many")
        c.wait_gone("many")


def a_task_that_ends_while_muster_is_down_is_reported_with_its_status():
    with Cluster(docker="") as c:
        c.accepted("POST", "/v2/apps", {"id": "short", "cmd": f"until [ -e {c.dir}/end ]; do sleep 0.1; done; exit 7", "cpus": 0.1, "mem": 32, "backoffSeconds": 100})
        task = c.wait_running("short", 1)[0]
        check(cluster.processes_with("MESOS_TASK_ID=" + task["id"]), "the task has a process")
        local = c.processes[0]
        local.kill()
        (c.dir / "end").touch()
        wait(lambda: not cluster.processes_with("MESOS_TASK_ID=" + task["id"]), "the task has ended")
        local.start()
        c.wait_ready()
        failure = wait(lambda: c.app("short").get("lastTaskFailure"), "the task's failure is reported after the restart")
        check(failure["taskId"] == task["id"] and "7" in failure["message"], "the failure has the task id and the exit status", failure)


if __name__ == "__main__":
    tests = [an_app_of_2014_runs_with_the_native_containerizer_alone,
             a_native_app_is_run_scaled_changed_and_deleted, output_can_be_read_while_a_task_runs, a_task_survives_kills_of_a_separate_master_and_agent, an_app_runs_fifty_instances,
             a_task_that_ends_while_muster_is_down_is_reported_with_its_status, a_download_that_is_broken_off_leaves_nothing_open,
             fetched_files_belong_to_the_tasks_user]
    if cluster.DOCKER_SOCKET:
        tests.insert(0, an_app_of_2014_is_run_scaled_changed_and_deleted_in_docker)
    cluster.main(*tests)
