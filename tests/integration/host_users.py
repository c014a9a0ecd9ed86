"""The host's other users read no volume, log or secret. Run under with-dockerd, with the previous release in MUSTER_TEST_OLD_BINARY.

Every piece of data has a marker. Root finds the files with it, and other users then try those paths, which /proc/PID/mountinfo tells them too."""
import contextlib
import os
import pathlib
import stat
import subprocess
import sys

import cluster
import upgrade_kit
from cluster import Cluster, check, wait
from differential_kit import NativeHost, Project, one_host

NEW = os.path.abspath(cluster.MUSTER)
MARKER = "marker-5c1f"
NOBODY, SERVICE, WORKER = 65534, 41000, 41001
PROJECT = """
services:
  web:
    image: probe
    user: "41000"
    command: sh -c 'echo $$WORD | tee /data/file /tmp/file /scratch/file /dev/stderr; httpd -p 8000; exec ready web'
    environment: {WORD: MARKER}
    volumes: ["${OUT}:/out", "./uploads:/data", "./small:/small:ro", "./large:/large:ro"]
    tmpfs: [/scratch]
    secrets: [key]
    deploy: {update_config: {monitor: 0s}}
    x-muster: {expose: [{port: 8000, protocol: http, host: MARKER.test, https: "off", basicAuth: {user: team, password: MARKER}}]}
  db:
    image: probe
    command: sh -c 'echo $$WORD | tee /data/file /file; exec ready db'
    environment: {WORD: MARKER}
    volumes: ["${OUT}:/out", "db:/data"]
    deploy: {update_config: {monitor: 0s}}
volumes: {db: }
secrets: {key: {file: key}}
""".replace("MARKER", MARKER)


def marked_files(*tops):
    found = []
    for top in tops:
        for directory, _, names in os.walk(top):
            for path in (pathlib.Path(directory, name) for name in names):
                with contextlib.suppress(OSError):  # it has just been removed
                    if stat.S_ISREG(path.lstat().st_mode) and MARKER.encode() in path.read_bytes():
                        found.append(str(path))
    return found


def read_by(uid, paths):
    done = subprocess.run(["grep", "-ls", MARKER, "/dev/null", *paths], user=uid, group=uid, extra_groups=[], cwd="/", capture_output=True, text=True, check=False)
    return done.stdout.split("\n")[:-1]


def check_private(c, *expected):
    """`expected` are parts of paths, which show that the walk has met the data."""
    paths = marked_files(c.dir / "master", c.dir / "agent", c.dir / "logs")
    check(all(any(part in path for path in paths) for part in expected), f"there are files for {expected}", paths)
    for uid in NOBODY, SERVICE:
        check(not read_by(uid, paths), f"the user {uid} reads nothing", read_by(uid, paths))


def a_project_is_private(c):
    c.dir.chmod(0o755)
    (c.dir / "key").write_text(os.urandom(32).hex())
    (c.dir / "key").chmod(0o600)
    c.processes[0].args += [f"--secrets_key={c.dir}/key", f"--log_dir={c.dir}/logs"]
    (c.dir / "logs").mkdir()
    (c.dir / "logs/muster-master.log").write_text(f"a line of an earlier release: {MARKER}\n")
    with c, Project("shop", c) as p:
        for name, text in {"compose.yaml": PROJECT, "small/a": MARKER, "large/a": MARKER * 60_000, "key": MARKER}.items():
            p.write(name, text)
        p.write("uploads/a", MARKER, owner=(SERVICE, SERVICE))
        os.chown(p.dir / "uploads", SERVICE, SERVICE)
        p.up()
        p.wait_ready()
        check_private(c, "volumes/roles", "/stdout", "/stderr", "task_files", "unpacked_files", "pushed_images", "agent.journal", "replicated_log", "traffic")
        check(not read_by(NOBODY, cluster.paths(pathlib.Path("/proc"), "[0-9]*/cmdline"))[1:], "no process but grep has a value in its arguments")
        c.accepted("DELETE", "/v2/groups/shop?force=true")
        wait(lambda: len(marked_files(c.dir / "agent/kept")) >= 3, "the volumes are retained")
        check_private(c, "/kept/")


def a_project_in_docker_is_private():
    a_project_is_private(one_host(two_processes=True))


def a_native_project_is_private():
    a_project_is_private(NativeHost(["probe"], two_processes=True))


# ---- tasks without an image ----

# The task counts in a file of its volume, and reaches both that file and its sandbox by their absolute paths.
COUNT = 'echo $WORD | tee data/file; while cat $MESOS_SANDBOX/stdout >/dev/null && echo >>$MESOS_SANDBOX/data/count; do sleep 0.05; done'


def start(c, name, command=COUNT, **members):
    c.accepted("POST", "/v2/apps", {"id": name, "cmd": command, "env": {"WORD": MARKER}, "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "backoffSeconds": 300,
                                    "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}, **members})


def check_counting(c, *names):
    for name in names:
        def count():
            check(not c.app(name).get("lastTaskFailure"), f"{name} does not fail", c.app(name).get("lastTaskFailure"))
            return sum(path.stat().st_size for path in cluster.paths(c.dir, f"agent/volumes/roles/*/{name}#*/count"))
        before = count()
        wait(lambda: count() > before + 2, f"{name} reaches its sandbox and its volume")


def start_three(c, suffix):
    """The last one starts as root, and switches to another user."""
    start(c, "nobody" + suffix, COUNT.replace("while", "cd /; while"), user="nobody")
    start(c, "root" + suffix)
    start(c, "switch" + suffix, f"chmod 777 data; exec setpriv --reuid={WORKER} --regid={WORKER} --clear-groups sh -c '{COUNT}'")
    names = [name + suffix for name in ("nobody", "root", "switch")]
    check_counting(c, *names)
    return names


def plain_cluster(*agent_flags):
    c = Cluster(two_processes=True, docker="", agent_flags=agent_flags)
    c.dir.chmod(0o755)
    return c


def a_task_without_an_image_reaches_only_its_own_files():
    with plain_cluster("--gc_delay=1secs") as c:
        start_three(c, "")
        check_private(c, "volumes/roles", "/stdout")
        others = " ".join(f"'{path}'" for path in marked_files(c.dir / "agent"))
        start(c, "second", f"grep -ls $WORD {others} >found; {COUNT}", user="nobody",
              healthChecks=[{"protocol": "COMMAND", "command": {"value": "cat $MESOS_SANDBOX/data/file"}, "intervalSeconds": 1, "timeoutSeconds": 30}])
        check_counting(c, "second")
        check(c.read_sandbox(c.wait_running("second", 1)[0]["id"], "found") == "", "another task of the same user reads nothing")
        wait(lambda: c.app("second")["tasksHealthy"] == 1, "a health check reaches the sandbox too")
        c.accepted("DELETE", "/v2/apps/second?force=true")
        wait(lambda: not cluster.paths(c.dir, "agent/slaves/*/frameworks/*/executors/second*"), "the task leaves no directory")


def without_namespaces_only_the_user_of_a_task_gets_in():
    c = plain_cluster("--launcher=posix")
    c.processes[1].start = lambda: upgrade_kit.run(c.processes[1], upgrade_kit.OLD)
    with c:
        start(c, "old", user="41002:41002")
        check_counting(c, "old")
        upgrade_kit.run(c.processes[1], NEW)
        start(c, "worker", user=f"{WORKER}:{WORKER}")
        start(c, "root")
        check_counting(c, "worker", "root", "old")
        check_private(c, "volumes/roles", "/stdout")
        check([path for path in read_by(WORKER, marked_files(c.dir / "agent/slaves")) if "/executors/worker" not in path] == [], "it reads no other sandbox")


def an_upgrade_closes_the_work_directory():
    c = plain_cluster()
    c.processes[1].start = lambda: upgrade_kit.run(c.processes[1], upgrade_kit.OLD)
    with c:
        names = start_three(c, "-old")
        c.accepted("POST", "/v2/apps", {"id": "ended", "cmd": "echo $WORD; false", "env": {"WORD": MARKER}, "cpus": 0.1, "mem": 32, "backoffSeconds": 300})
        wait(lambda: c.app("ended").get("lastTaskFailure"), "a task has ended")
        check(len(read_by(SERVICE, marked_files(c.dir / "agent"))) >= 7, "the previous release leaves the files open")

        def modes():
            return {path: path.stat().st_mode for path in cluster.paths(c.dir, "agent/volumes/roles/*/*-old#*") + cluster.paths(c.dir, "agent/volumes/roles/*/*-old#*/*")}
        before = modes()
        upgrade_kit.run(c.processes[1], NEW)
        names += start_three(c, "-new")
        check_counting(c, *names)
        paths = marked_files(c.dir / "agent")
        check(not read_by(SERVICE, paths), "another user reads nothing", read_by(SERVICE, paths))
        check(all("/executors/nobody-old" in path for path in read_by(NOBODY, paths)), "a running task's user reads only its sandbox", read_by(NOBODY, paths))
        check(modes() == before, "the volumes keep their modes")
        upgrade_kit.run(c.processes[1], upgrade_kit.OLD)
        c.accepted("DELETE", "/v2/apps/nobody-new/tasks")
        check_counting(c, *start_three(c, "-back"), *names)


if __name__ == "__main__":
    os.umask(0o022)
    if sys.argv[1:] == ["native"]:  # a network has room for one agent with --services
        sys.argv.pop()
        cluster.main(a_native_project_is_private)
    cluster.main(a_project_in_docker_is_private, a_task_without_an_image_reaches_only_its_own_files,
                 without_namespaces_only_the_user_of_a_task_gets_in, an_upgrade_closes_the_work_directory)
