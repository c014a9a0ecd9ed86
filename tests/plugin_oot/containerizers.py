#!/usr/bin/env python3
"""Build containerizers against an installed Muster alone, and run Compose projects on them. Run under with-dockerd.

Usage: as oot.py
"""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

from oot import BUILD, SOURCE, expect, find, install, shell

sys.path.append(str(SOURCE / "tests/integration"))
import cluster  # noqa: E402
from cluster import check, wait  # noqa: E402
from differential_kit import HOST, call  # noqa: E402

GUIDE = (SOURCE / "docs/design/containerizer-guide.md").read_text()
SERVICE = {"image": "busybox", "pull_policy": "never", "stop_grace_period": "0s", "x-muster": {"release": {"watchSeconds": 0}}}
COMPILE = "gcc -std=c23 -fPIC -fvisibility=hidden -DMU_PLUGIN_VERSION='\"1\"' $(pkg-config --cflags muster-containers)"
LIBRARIES = "$(pkg-config --libs muster-containers)"


def must_work(command, folder, env):
    result = shell(command, folder, env)
    expect(result == (0, ""), f"{command} works without a warning", result[1])


def build_docker(tmp, env):
    """Replace the installed plugin."""
    folder = shutil.copytree(SOURCE / "plugins/containerizer/docker", tmp / "docker")
    installed = find(tmp / "dest", "containerizer_docker.so")
    installed.unlink()
    must_work(f"find . -name '*.c' | xargs -P2 -I@ {COMPILE} -I. -c @ -o @.o", folder, env)
    must_work(f"gcc -shared -o {installed} $(find . -name '*.o') {LIBRARIES}", folder, env)


def check_native(tmp, env):
    """To save time, only the preprocessor reads the copy, and the linker gets the objects of the build."""
    folder = shutil.copytree(SOURCE / "plugins/containerizer/mesos", tmp / "native")
    must_work("docker_type/embed-profile docker_type/seccomp.json >docker_seccomp_profile.h", folder, env)
    must_work(f"{COMPILE} -I. -MM $(find . -name '*.c') >/dev/null", folder, env)
    objects = subprocess.run(["ninja", "-C", BUILD, "-t", "query", "plugins/containerizer_mesos.so"], capture_output=True, text=True, check=True).stdout
    objects = [f"{BUILD}/{name}" for name in objects.split() if name.endswith(".o")]
    check(objects, "the build has the objects of the native containerizer")
    must_work(f"gcc -shared -o native.so {' '.join(objects)} {LIBRARIES} -lseccomp", folder, env)
    for path in (*(tmp / "docker").rglob("*.[ch]"), *folder.rglob("*.[ch]")):
        check("->labels" not in path.read_text(), f"{path.name} reads no label of a task")


def build_example(tmp, env):
    folder = tmp / "x"
    folder.mkdir()
    shutil.copy(find(tmp / "dest", "containerizer_skeleton.c"), folder / "skeleton.c")
    shutil.copy(SOURCE / "tests/plugin_oot/containerizer_oot.c", folder)
    (folder / "guide.c").write_text(re.search(r"^```c\n(.*?)^```", GUIDE, re.M | re.S)[1])
    must_work("gcc -std=c11 -D_GNU_SOURCE -fPIC -shared -o containerizer_x.so containerizer_oot.c $(pkg-config --cflags --libs muster)", folder, env)
    return folder


class Project:
    def __init__(self, c, services, **top):
        self.c, self.dir, self.file = c, c.dir / "shop", {"name": "shop", "services": services, **top}
        self.dir.mkdir()
        wait(lambda: c.get("/muster/network")["is_ready"], "the private network is ready", 120)
        self("variables", "set", "PW", given="open sesame")

    def begin(self, *words):
        (self.dir / "compose.yaml").write_text(json.dumps(self.file))
        env = {**os.environ, "MUSTER_URL": f"http://127.0.0.1:{self.c.api}", "HOME": str(self.dir)}
        return subprocess.Popen(["timeout", "--foreground", "200", cluster.MUSTER, "compose", *words], env=env, cwd=self.dir, text=True,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def __call__(self, *words, status=0, given=""):
        with self.begin(*words) as process:
            out, err = process.communicate(given)
        check(status in (None, process.returncode), f"{words} exits with {status}", process.returncode, out, err)
        return out if status == 0 else out + err


def start(*flags):
    return cluster.Cluster(flags=["--services=true", "--gateway=true", *flags])


def the_docker_containerizer_runs_a_project():
    db = {**SERVICE, "command": ["sh", "-c", "echo $$PW >/data/index.html; exec httpd -f -h /data"], "environment": {"PW": "${PW}"}, "volumes": ["data:/data"],
          "healthcheck": {"test": ["CMD", "test", "-s", "/data/index.html"], "interval": "1s"}}
    web = {**SERVICE, "command": "sleep 900", "depends_on": {"db": {"condition": "service_healthy"}}}
    with start("--containerizers=docker") as c:
        compose = Project(c, {"db": db, "web": web}, volumes={"data": {}})
        compose("up", "-d")
        check(compose("exec", "-T", "web", "wget", "-qO-", "db") == "open sesame\n", "one service reads the other's variable from its volume")
        check(compose("exec", "-T", "-u", "7", "-w", "/bin", "web", "sh", "-c", "id -u; pwd") == "7\n/bin\n", "exec has its options")
        compose("cp", "db:/data/index.html", "copy")
        check((compose.dir / "copy").read_text() == "open sesame\n", "cp gets the file")
        check(compose("run", "--rm", "-T", "--no-deps", "web", "cat", given="piped") == "piped", "run has its client")
        compose("down")


def a_plugin_from_the_guide_gets_what_needs_no_runtime(plugins):
    script = """echo "$$PW|${PW}"; echo own >$$MOUNT_part/note; mv $$MOUNT_all/a $$MOUNT_all/b; ln -s /etc $$MOUNT_all/a; cat $$MOUNT_part/note
        seq 100000 >&2; exec sleep 900"""
    part = {"type": "volume", "source": "data", "target": "/part", "volume": {"subpath": "a"}}
    web = {**SERVICE, "command": ["sh", "-c", script], "environment": {"PW": "${PW}"}, "volumes": ["data:/all", part], "logging": {"options": {"max-size": "64k"}}}
    with start("--containerizers=x", f"--plugin_dir={plugins}") as c:
        compose = Project(c, {"web": web}, volumes={"data": {}})
        compose("up", "-d", "--allow-unknown-image")
        out, err = (next(c.dir.glob(f"work/**/shop_web.*/runs/*/{name}")) for name in ("stdout", "stderr"))
        wait(lambda: out.read_text().count("\n") == 2, "the command has run")
        check(out.read_text() == "open sesame|open sesame\nown\n", "the task has the values, and a link does not redirect its subpath", out.read_text())
        wait(lambda: err.read_bytes().endswith(b"\n100000\n") and err.stat().st_blocks * 512 < 100000, "the log has its limit")
        wait(lambda: re.search(r"\d{4}-\d\d-\d\dT\S+ own\n", compose("logs", "-t")), "the lines have times")
        with compose.begin("run", "--rm", "-T", "--allow-unknown-image", "web", "true") as run:
            check(any("lacks the ability 'attach'" in line for line in run.stderr), "run says what it waits for")
            run.send_signal(signal.SIGINT)
            run.communicate(timeout=200)
        lacks = c.get("/muster/nodes")["nodes"][0]["lacks_abilities"]
        check("tmpfs" in lacks and "exec" not in lacks, "the host lists what it lacks", lacks)
        task = c.app("shop/web")["tasks"][0]["id"]
        compose.file["services"] = {"web": {**web, "cap_add": ["NET_ADMIN"]}}
        said = compose("up", "-d", "--allow-unknown-image", status=1)
        check("'privileges'" in said and c.app("shop/web")["tasks"][0]["id"] == task, "a change that the volume's host cannot run stops nothing", said)
        compose.file["services"] = {"web": web, "cache": {**SERVICE, "command": "sleep 900", "tmpfs": ["/run"]}}
        with compose.begin("up", "-d", "--allow-unknown-image") as up:
            wait(lambda: "lacks the ability 'tmpfs'" in compose("why", "cache", status=None), "why names the missing ability")
            check(not c.app("shop/cache")["tasks"], "the service is not placed")
            up.send_signal(signal.SIGINT)
            up.communicate()
        compose("down", "--force")
        wait(lambda: not list(c.dir.glob("work/**/volume_parts/*")), "the pin ends with the container")


def main():
    call("sh", "-ec", f"ip link add lan0 type bridge; ip addr add {HOST}/24 dev lan0; ip link set lan0 up")
    with tempfile.TemporaryDirectory(prefix="muster-containerizers-") as tmp:
        tmp = pathlib.Path(tmp)
        env = install(tmp / "dest")
        build_docker(tmp, env)
        check_native(tmp, env)
        plugins = build_example(tmp, env)
        os.environ.pop("LD_LIBRARY_PATH", None)
        os.environ.update({name: value for name, value in env.items() if name == "PATH" or (name == "LD_LIBRARY_PATH" and str(tmp) in value)})
        cluster.MUSTER = str(find(tmp / "dest", "bin/muster"))
        the_docker_containerizer_runs_a_project()
        a_plugin_from_the_guide_gets_what_needs_no_runtime(plugins)


if __name__ == "__main__":
    main()
