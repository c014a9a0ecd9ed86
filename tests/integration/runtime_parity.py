"""A task of the type DOCKER sees the same, and may do no more, in a native container than under a real engine."""
import contextlib
import difflib
import functools
import json
import os
import pathlib
import re
import subprocess

import cluster
from both_kit import Both, output, owned
from both_table import IMAGES, layers
from cluster import Failed, check, main, wait
from docker_and_native import prepare_host, run_beside, script
from image_layers import changed
from parity_table import ONLY_NATIVE, TASKS
from registry import entry
from seccomp_filters import AARCH64, X86_64, allowed_calls


def rows_of(text):
    return dict(re.findall(r"^row ([^:\n]*): ?(.*?)\r?$", text, re.M))


def first_process(task):
    """The oldest process that has the task's id in its environment."""
    mark, found = f"MESOS_TASK_ID={task['id']}\0".encode(), []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            found += [int(process.name)] if mark in (process / "environ").read_bytes() else []
    return min(found)


def observe(containerizer):
    """Run all tasks on one runtime. Returns {(task, place, row): answer}, and the allowed system calls of some tasks."""
    found = {}
    chosen = {name: task for name, task in TASKS.items() if containerizer == "native" or name not in ONLY_NATIVE}
    with Both(containerizer) as c:
        host = prepare_host(c)
        (host / "passwd").write_text("dev:x:1500:1500::/srv/dev:/bin/sh\n")
        for name in sorted({task[0] for task in TASKS.values()}):
            c.add_image(name, [*layers(), [entry("dangling", link="/made/data")]], **IMAGES[name])
        for name, (image, parameters, fields, rows) in chosen.items():
            app = json.loads(json.dumps(fields).replace("$HOST", str(host)))
            container = {**app.pop("container", {}), "docker": {"image": image, "parameters": parameters}}
            c.create(name, "DOCKER", image, container, env={"ROWS": script(with_answers(rows))}, **app)
        tasks = {name: c.started(f"{name}-docker", "ready") for name in chosen}
        calls = {name: allowed_calls(first_process(tasks[name])) for name in ("plain", "admin") if containerizer == "native"}
        if containerizer == "native":  # the next agent must confine further programs in the same way
            c.processes[1].kill()
            c.processes[1].start()
        for name, task in tasks.items():
            rows = with_answers(TASKS[name][3])
            beside = wait(lambda: rows_of(run_beside(c, f"{name}-docker", rows)), f"a program runs in {name}")
            found |= {(name, "exec", row): answer for row, answer in beside.items()}
            c.stop(f"{name}-docker")
        for name, task in tasks.items():
            c.wait_ended(task)
            found |= {(name, "command", row): answer for row, answer in rows_of(output(task)).items()}
    return found, calls


def with_answers(rows):
    return [(*row, None)[:3] for row in rows]


@functools.cache
def both():
    return observe("docker"), observe("native")


def difference(docker, native):
    return " ".join(word for word in difflib.ndiff(docker.split(), native.split()) if word[0] in "-+") + " (-: Docker, +: native)"


def check_equal(docker, native, rows_of_tasks):
    wrong = [f"{key}: {difference(docker.get(key, ''), native.get(key, ''))}" for key in sorted({*docker, *native})
             if docker.get(key) != native.get(key) and key[0] not in ONLY_NATIVE]
    for name, rows in rows_of_tasks.items():
        for row, _, wanted in with_answers(rows):
            for place in ("command", "exec"):
                answer = native.get((name, place, row))
                if answer is None or wanted not in (None, answer):
                    wrong.append(f"{name, place, row}: {answer!r}, and not {wanted!r}")
    check(not wrong, "\n" + "\n".join(wrong))


def a_program_sees_the_same():
    (docker, _), (native, _) = both()
    check_equal(docker, native, {name: rows for name, (*_, rows) in TASKS.items()})


def the_system_calls_of_a_current_docker_are_allowed():
    """This engine may be old. whole_view.py compares all calls with a current one."""
    _, (_, native) = both()
    arch, socket = (AARCH64, 198) if os.uname().machine == "aarch64" else (X86_64, 41)
    rows = {"io_uring_setup": (425, 0, False), "io_uring_enter": (426, 0, False), "io_uring_register": (427, 0, False),
            "AF_ALG": (socket, 38, False), "AF_ALG with upper bits": (socket, 1 << 32 | 38, False), "AF_VSOCK": (socket, 40, False), "AF_ATMPVC": (socket, 8, True),
            "cachestat": (451, 0, True), "fchmodat2": (452, 0, True), "futex_wait": (455, 0, True), "mseal": (462, 0, True), "removexattrat": (466, 0, True)}
    wrong = [(task, name) for task, allowed in native.items() for name, (number, argument, is_allowed) in rows.items() if ((arch, number, argument) in allowed) != is_allowed]
    check(not wrong, "the filters differ from Docker's", wrong)
    check(native["plain"] < native["admin"], "a capability widens the filter")


def refusal(c, name, image, **container):
    c.create(name, "DOCKER", image, container)
    try:
        return "it started: " + output(c.started(f"{name}-docker", "ready"))
    except Failed as error:
        return str(error)


def an_image_cannot_reach_the_host():
    with Both("native") as c:
        outside = c.dir / "outside"
        outside.mkdir()
        (outside / "kept").write_text("kept")
        base = layers()
        c.add_image("proc", [*base, [entry("proc", link="/")]], Cmd=["probe"])
        c.add_image("masks", [*base, [entry("target", link="/proc/sys")]], Cmd=["probe"], Volumes={"/target": {}})
        check("not a directory" in refusal(c, "proc", "proc"), "a link at /proc is refused")
        check("/target" in refusal(c, "masks", "masks"), "a mount in /proc is refused")
        for number in (3, 4, 5, 6, 7, 8):
            c.add_image(f"fd{number}", base, Cmd=["sh", "-c", "pwd; ls ../..; echo ready"], WorkingDir=f"/proc/self/fd/{number}")
            check("it started" not in refusal(c, f"fd{number}", f"fd{number}"), "no descriptor is a working directory", number)
        # Links lead to the image's own files, also where a volume is seeded.
        c.add_image("links", [*base, [entry("data", link=str(outside)), entry("etc/hosts", link=str(outside / "kept")), entry(str(outside)[1:]),
                                      entry(f"{outside}/out"[1:], link=str(outside / "kept"))]],
                    Cmd=["sh", "-c", "ls -l /data/ | grep -c -- '->'; echo x >/data/new; echo y >/etc/hosts; echo ready; exec sleep 600"], Volumes={"/data": {}})
        c.create("links", "DOCKER", "links", {"docker": {"image": "links", "parameters": [{"key": "init", "value": "true"}]}})
        task = c.started("links-docker", "ready")
        check(output(task).startswith("1\n"), "the link is copied as a link", output(task))
        check([(p.name, p.read_text()) for p in outside.iterdir()] == [("kept", "kept")], "the host's directory is untouched")
        # The first process is muster-container. The container can open that file, but it is a sealed copy.
        init = first_process(task)
        check(str(pathlib.Path(f"/proc/{init}/exe").readlink()).startswith("/memfd:"), "the container sees no file of the host")
        # Root can change the mode of whatever it has open, so nothing of that may be shared.
        for name in ("fd/0", "root/proc/keys"):
            check(pathlib.Path(f"/proc/{init}/{name}").stat().st_dev != pathlib.Path("/dev/null").stat().st_dev, "/dev/null is the container's own", name)
        pathlib.Path(f"/proc/{init}/exe").chmod(0)
        wait(lambda: rows_of(run_beside(c, "links-docker", [("null", "rm -f /dev/null; echo removed", None)])), "a further program starts")
        check(rows_of(run_beside(c, "links-docker", [("input", "cat; echo empty", None)])) == {"input": "empty"}, "a program starts without /dev/null")
        c.add_image("minus", [*base, [entry("etc/passwd", data=b"app:x:4294967295:5000::/:/bin/sh\n")]], Cmd=["probe"], User="app")
        check("'app' is not in" in refusal(c, "minus", "minus"), "the id -1 would leave the process root")


def an_init_keeps_no_file_that_only_root_can_read():
    with Both("native") as c:
        c.add_image("link", [*layers(), [changed(entry("private", data=b"only for root\n"), mode=0o600), entry("etc/passwd", link="/private")]],
                    Cmd=["sh", "-c", "echo ready; exec sleep 600"], User="4321:4321")
        c.create("link", "DOCKER", "link", {"docker": {"image": "link", "parameters": [{"key": "init", "value": "true"}]}})
        init = pathlib.Path(f"/proc/{first_process(c.started('link-docker', 'ready'))}")
        check((init / "comm").read_text() == "docker-init\n", "the container has an init")
        with open(init / "mem", "rb", 0) as memory:
            for begin, end in re.findall(r"^(\w+)-(\w+) rw", (init / "maps").read_text(), re.M):
                if int(end, 16) - int(begin, 16) < 1 << 24:  # a sanitizer reserves terabytes
                    memory.seek(int(begin, 16))
                    check(b"only for root" not in memory.read(int(end, 16) - int(begin, 16)), "the init's memory does not have the file")


def a_container_with_frozen_groups_is_removed():
    """`docker pause` in Docker in Docker does this. With cgroup v2, SIGKILL ends a frozen process anyway."""
    freeze = "cd /sys/fs/cgroup/freezer && mkdir .inner && { sleep 600 & echo $! >.inner/cgroup.procs; echo FROZEN >.inner/freezer.state; }"
    with Both("native") as c:
        c.add_image("frozen", layers(), Cmd=["sh", "-c", f"{freeze}; echo ready; exec sleep 600"])
        c.create("frozen", "DOCKER", "frozen", {"docker": {"image": "frozen", "parameters": [{"key": "privileged", "value": "true"}]}}, taskKillGracePeriodSeconds=0)
        c.started("frozen-docker", "ready")
        inner = list(pathlib.Path("/sys/fs/cgroup/freezer").glob(f"{c.dir.name}/*/.inner"))
        check(inner or not os.path.exists("/sys/fs/cgroup/freezer/tasks"), "the container has made a group")
        c.accepted("DELETE", "/v2/apps/frozen-docker")
        c.wait_gone("frozen-docker")
        wait(lambda: not any(group.parent.exists() for group in inner), "the groups are gone")


def no_mount_hides_the_data_of_another():
    with Both("native") as c:
        data = c.dir / "data"
        data.mkdir()
        c.add_image("writer", layers(), Cmd=["sh", "-c", "echo kept >/data/file; echo ready; exec sleep 600"])

        def start(name, key):
            return refusal(c, name, "writer", docker={"image": "writer", "parameters": [{"key": key, "value": "/data/"}]},
                           volumes=[{"containerPath": "/data", "hostPath": str(data), "mode": "RW"}])
        check("two mounts" in start("tmpfs", "tmpfs"), "a tmpfs over a volume is refused")
        check("it started" in start("anonymous", "volume"), "an anonymous volume yields")
        check((data / "file").read_text() == "kept\n", "the data is in the host's directory")


def a_volume_of_the_image_is_part_of_the_persistent_one():
    """The first task finds the image's files and owners, and later tasks find its data. The third run meets a link."""
    line = "cd /data; echo run >>db/log; echo run >>db/wal/log; echo $(stat -c '%u %a' db) $(cat top db/seed db/wal/seed db/log db/wal/log) ready; exec sleep 600"
    files = [owned(entry(path, data), mode, 4321, 4322) for path, data, mode in (
        ("data", None, 0o755), ("data/top", b"top ", 0o644), ("data/db", None, 0o700), ("data/db/seed", b"db ", 0o644), ("data/db/wal", None, 0o700), ("data/db/wal/seed", b"wal ", 0o644))]
    mounts = [{"containerPath": "v", "mode": "RW", "persistent": {"size": 10}}, {"containerPath": "/data", "hostPath": "v", "mode": "RW"}]
    for containerizer in "docker", "native":
        with Both(containerizer) as c:
            c.add_image("db", [*layers(), files], Cmd=["sh", "-c", line], User="web", Volumes={"data": {}, "data/db/wal/": {}, "/data/db": {}})

            def restarted(name, task, change=lambda: None):
                c.stop(f"{name}-docker")
                c.wait_ended(task)
                change()
                c.accepted("PUT", f"/v2/apps/{name}-docker?force=true", {"instances": 1})
                return c.started(f"{name}-docker", "ready")
            for name, top, fields in ("filled", "top ", {"fillVolumes": True}), ("plain", "", {}):
                c.create(name, "DOCKER", "db", {"volumes": mounts}, taskKillGracePeriodSeconds=0, **fields)
                task = c.started(f"{name}-docker", "ready")
                check(output(task) == f"4321 700 {top}db wal run run ready\n", f"{containerizer} gives {name} the image's files", output(task), output(task, "stderr"))
                task = restarted(name, task)
                check(output(task) == f"4321 700 {top}db wal run run run run ready\n", f"{containerizer} keeps the data of {name}", output(task))
                check("VOLUME" not in output(task, "stderr"), "nothing is reported as lost", output(task, "stderr"))
            outside = c.dir / "outside"
            outside.mkdir()
            part = next(path for path in c.dir.glob("agent/volumes/**/db") if not (path.parent / "top").exists())
            restarted("plain", task, lambda: (part.rename(part.parent / "old"), part.symlink_to(outside)))
            check(not list(outside.iterdir()), f"{containerizer} follows no link in the volume")


def a_required_source_is_not_created():
    for containerizer in "docker", "native":
        with Both(containerizer) as c:
            c.add_image("idle", layers(), Cmd=["sh", "-c", "echo ready; exec sleep 600"])
            path = c.dir / "absent"
            sources = [(str(path), {"type": "bind", "source": str(path), "target": "/a/./b/", "bind": {"create_host_path": False}}, path.mkdir)]
            if containerizer == "docker":
                cluster.docker("POST", "/volumes/create", {"Name": "present"})
                sources.append(("external volume 'absent'", "second:/b", lambda: cluster.docker("POST", "/volumes/create", {"Name": "absent"})))
            for number, (cause, mount, create) in enumerate(sources):
                volumes = {"first": {"external": True, "name": "present"}, "second": {"external": True, "name": "absent"}}
                service = {"image": "idle", "pull_policy": "never", "network_mode": "host", "stop_grace_period": "0s", "volumes": ["first:/a"] * number + [mount]}
                (c.dir / "compose.yaml").write_text(json.dumps({"services": {"web": service}, "volumes": volumes}))
                subprocess.run([cluster.MUSTER, "apply", "-f", c.dir / "compose.yaml", f"--name=p{number}", f"--url=127.0.0.1:{c.api}", "--detach"], check=True, capture_output=True)
                app = f"p{number}/web"
                wait(lambda: c.app(app).get("lastTaskFailure") or c.running(app), "the task is launched", 60)
                check(not c.running(app) and cause in c.app(app)["lastTaskFailure"]["message"], f"{containerizer} names the missing source", c.app(app))
                create()
                c.wait_running(app, 1)


if __name__ == "__main__":
    main(a_program_sees_the_same, the_system_calls_of_a_current_docker_are_allowed, an_image_cannot_reach_the_host, no_mount_hides_the_data_of_another,
         an_init_keeps_no_file_that_only_root_can_read, a_container_with_frozen_groups_is_removed,
         a_volume_of_the_image_is_part_of_the_persistent_one, a_required_source_is_not_created)
