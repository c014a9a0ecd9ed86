"""Apps in images without a Docker engine: files, user, volumes, shells and checks in a container, and the clean-up after it."""
import contextlib
import hashlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

import cluster
from cluster import Cluster, cgroups_of, check, files_below, main, mounts_below, processes_with, wait

PROGRAMS = ["sh", "cat", "echo", "id", "ls", "pwd", "sleep", "touch", "test", "wc", "true", "httpd"]
PASSWD = "root:x:0:0:root:/root:/bin/sh\nweb:x:4321:4321::/srv:/bin/sh\n"


def add(archive, name, data=b"", **members):
    info = tarfile.TarInfo(name)
    info.size = len(data)
    for key, value in {"mode": 0o755, **members}.items():
        setattr(info, key, value)
    archive.addfile(info, io.BytesIO(data))


def packed(fill):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        fill(archive)
    return out.getvalue()


def fill_layer(archive):
    for directory in ("bin", "etc", "srv", "tmp"):
        add(archive, directory, type=tarfile.DIRTYPE)
    add(archive, "bin/busybox", pathlib.Path(shutil.which("busybox")).read_bytes())
    for program in PROGRAMS:
        add(archive, f"bin/{program}", type=tarfile.SYMTYPE, linkname="busybox")
    add(archive, "etc/passwd", PASSWD.encode(), mode=0o644)
    add(archive, "etc/group", b"web:x:4321:\n", mode=0o644)
    add(archive, "srv/index.html", b"from the image\n", mode=0o644)


def save_image(folder, name, **config):
    """Write an image as `docker save` does."""
    layer = packed(fill_layer)
    digest = hashlib.sha256(layer).hexdigest()
    text = json.dumps({"architecture": "amd64", "os": "linux", "config": config,
                       "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}).encode()
    own = hashlib.sha256(text).hexdigest()
    manifest = [{"Config": f"{own}.json", "RepoTags": [f"{name}:latest"], "Layers": [f"{digest}/layer.tar"]}]

    def fill(archive):
        add(archive, f"{own}.json", text, mode=0o644)
        add(archive, f"{digest}/layer.tar", layer, mode=0o644)
        add(archive, "manifest.json", json.dumps(manifest).encode(), mode=0o644)
    (folder / f"{name}:latest.tar").write_bytes(packed(fill))


@contextlib.contextmanager
def started(**config):
    images = pathlib.Path(tempfile.mkdtemp(prefix="muster-it-"))
    try:
        save_image(images, "busybox", Cmd=["sh"])
        save_image(images, "web", **config)
        with Cluster(docker="", two_processes=True, agent_flags=[f"--docker_registry={images}"]) as c:
            yield c
    finally:
        shutil.rmtree(images)


def app(name, image="busybox", **members):
    return {"id": name, "cpus": 0.1, "mem": 32, "container": {"type": "MESOS", "docker": {"image": image}, **members.pop("container", {})}, **members}


def muster(c, *args):
    done = subprocess.run([cluster.MUSTER, *args], env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}"}, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=60, check=False)
    check(done.returncode == 0, f"muster {args}", done)
    return done.stdout


def containers(c):
    return [path.name for path in (c.dir / "agent/containers").iterdir()]


def supervisors(ids):
    """The pids of the processes that supervise these containers."""
    return [pid for one in ids for pid in processes_with(f"run\0{one}")]


def kill_supervisors(c):
    cluster.kill(wait(lambda: supervisors(containers(c)), "a supervisor runs"))


def wait_clean(c, ids):
    """Wait until no directory, mount, cgroup or process of these containers is left."""
    check(ids, "there were containers")
    wait(lambda: not (containers(c) or mounts_below(c.dir) or cgroups_of(c) or supervisors(ids)), "no directory, mount, cgroup or process of the containers is left")


def an_app_runs_with_the_files_and_settings_of_its_image():
    before = pathlib.Path("/proc/mounts").read_text()
    with started(User="web", WorkingDir="/srv", Entrypoint=["sh", "-c"], Env=["COLOUR=green"],
                 Cmd=["pwd; id -u; echo $COLOUR; echo own > $MESOS_SANDBOX/file; cat index.html; exec sleep 1000"]) as c:
        data = c.dir / "data"
        data.mkdir()
        (data / "one").write_text("from the host\n")
        volumes = [{"containerPath": "/data/below", "hostPath": str(data), "mode": "RO"}]
        check_ = {"protocol": "COMMAND", "command": {"value": "test -f /srv/index.html && test $COLOUR = green"}, "intervalSeconds": 1, "delaySeconds": 0,
                  "gracePeriodSeconds": 1, "maxConsecutiveFailures": 1}
        c.accepted("POST", "/v2/apps", app("web", "web", container={"volumes": volumes}, healthChecks=[check_]))
        task = c.wait_running("web", 1)[0]["id"]
        wait(lambda: c.read_sandbox(task, "stdout") == "/srv\n4321\ngreen\nfrom the image\n", "the image's command runs with the image's directory, user and environment")
        check(c.read_sandbox(task, "file") == "own\n", "the container writes into its sandbox")
        wait(lambda: c.app("web")["tasksHealthy"] == 1, "the check works with the image's programs")
        look = ["task", "exec", "web", "sh", "-c", "id -u; pwd; cat /data/below/one; ls /"]
        seen = muster(c, *look)
        check(seen == "4321\n/srv\nfrom the host\nbin\ndata\ndev\netc\nmnt\nproc\nsrv\nsys\ntmp\n", "a shell sees the same container", seen)

        agent = c.processes[1]
        agent.kill()
        agent.start()
        wait(lambda: c.is_ready() and c.running("web"), "the agent is back")
        check(c.running("web")[0]["id"] == task, "the container has survived the agent")
        check(muster(c, *look) == seen, "the restarted agent finds the same container")

        ids = containers(c)
        c.accepted("DELETE", "/v2/apps/web")
        c.wait_gone("web")
        wait_clean(c, ids)
        check((data / "one").read_text() == "from the host\n", "the volume stays")
    check(pathlib.Path("/proc/mounts").read_text() == before, "the host has the same mounts as before")


def each_container_has_its_own_layer():
    with started() as c:
        c.accepted("POST", "/v2/apps", app("two", cmd="test ! -e /tmp/mine && touch /tmp/mine && echo alone; exec sleep 1000", instances=2))
        for task in c.wait_running("two", 2):
            wait(lambda: c.read_sandbox(task["id"], "stdout") == "alone\n", "the container has not seen the other's file")

        def metric(name):
            return cluster.request(c.agent_port, "GET", "/metrics/snapshot")[2][f"containerizer/mesos/{name}"]
        check(metric("filesystem/containers_new_rootfs") == 2, "a metric counts the containers with an image")
        check(metric("provisioner/docker_store/image_pull_ms") < 60000, "a metric has the duration of the pull")
        c.accepted("DELETE", "/v2/apps/two?force=true")
        wait(lambda: metric("filesystem/containers_new_rootfs") == 0, "the metric counts no container that is gone")


def a_killed_supervisor_leaves_nothing_behind():
    with started() as c:
        agent = c.processes[1]
        c.accepted("POST", "/v2/apps", app("one", cmd="echo x > /file; exec sleep 1000"))
        first = c.wait_running("one", 1)[0]["id"]
        kill_supervisors(c)
        second = wait(lambda: [t for t in c.running("one") if t["id"] != first], "the task was replaced")[0]["id"]
        # The supervisor dies while there is no agent.
        agent.kill()
        kill_supervisors(c)
        agent.start()
        wait(lambda: [t for t in c.running("one") if t["id"] not in (first, second)], "a new task runs")
        ids = containers(c)
        c.accepted("DELETE", "/v2/apps/one")
        c.wait_gone("one")
        wait_clean(c, ids)


def containers_of_a_pod_share_memory():
    """The pod has many instances, to provoke a race: both containers of an instance start at the same time."""
    def container(name, command):
        return {"name": name, "image": {"kind": "DOCKER", "id": "busybox"}, "resources": {"cpus": 0.1, "mem": 16},
                "exec": {"command": {"shell": f"{command}; exec sleep 1000"}}}
    with started() as c:
        pod = {"id": "/pair", "scaling": {"kind": "fixed", "instances": 8}, "containers": [
            container("writer", "echo $MESOS_EXECUTOR_ID > /dev/shm/name"),
            container("reader", "until [ -s /dev/shm/name ]; do sleep 0.05; done; cat /dev/shm/name > seen")]}
        c.accepted("POST", "/v2/pods", pod)
        seen = wait(lambda: (lambda found: found if len(found) == 8 else None)([p for p in files_below(c.dir, "seen") if p.read_text()]), "each reader finds the file", 60)
        check(all(p.read_text().strip() in str(p) for p in seen), "each instance has its own /dev/shm", [(str(p), p.read_text()) for p in seen])
        ids = containers(c)
        c.accepted("DELETE", "/v2/pods/pair", want=(202,))
        wait_clean(c, ids)


def a_missing_image_is_named():
    with started() as c:
        c.accepted("POST", "/v2/apps", app("none", "nosuchimage", cmd="true"))
        failure = wait(lambda: c.app("none").get("lastTaskFailure"), "the task fails")
        check("nosuchimage" in failure["message"], "the message names the image", failure)


def has_tools():
    """Agents pull and unpack images with these programs."""
    return bool(shutil.which("skopeo"))


if __name__ == "__main__":
    if not has_tools():
        print("skipped: the package skopeo is not installed")
        sys.exit(1 if "skopeo" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    main(an_app_runs_with_the_files_and_settings_of_its_image, each_container_has_its_own_layer, a_killed_supervisor_leaves_nothing_behind, containers_of_a_pod_share_memory,
         a_missing_image_is_named)
