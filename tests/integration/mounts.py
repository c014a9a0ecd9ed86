"""Volumes whose host path leads into another volume, in every containerizer. Run under with-dockerd."""
import json
import os
import pathlib
import shutil
import tempfile

import cluster
import volumes as framework
from cluster import Cluster, check, files_below, paths, wait
from native_images import save_image
from v1_scheduler import scalar, task

DATA = {"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}
DOCKER = {"type": "DOCKER", "docker": {"image": "busybox"}}


def mount(inside, outside, mode="RW"):
    return {"containerPath": inside, "hostPath": outside, "mode": mode}


def create(c, name, command, container, *volumes):
    c.accepted("POST", "/v2/apps", {"id": name, "cmd": f"{command}; exec sleep 1000", "cpus": 0.1, "mem": 32, "backoffSeconds": 300, "taskKillGracePeriodSeconds": 0,
                                    "container": {**container, "volumes": volumes}})


def wait_output(c, name, text):
    def has_printed():
        check(not c.app(name).get("lastTaskFailure"), f"{name} does not fail", c.app(name).get("lastTaskFailure"))
        return any(c.read_sandbox(t["id"], "stdout").strip() == text for t in c.running(name))
    wait(has_printed, f"a task of {name} prints {text!r}")


def restart(c, name):
    c.accepted("POST", f"/v2/apps/{name}/restart")


def data_outlives_the_task_in_every_kind_of_container():
    with tempfile.TemporaryDirectory() as images:
        save_image(pathlib.Path(images), "busybox", Cmd=["sh"])
        with Cluster(two_processes=True, agent_flags=[f"--docker_registry={images}"]) as c:
            kinds = {"docker": (DOCKER, "/var/lib/"), "image": ({**DOCKER, "type": "MESOS"}, "/var/lib/"), "plain": ({"type": "MESOS"}, "")}
            for name, (container, at) in kinds.items():
                command = f"echo >>{at}db/table; echo >>{at}db/wal/log; echo $(wc -l <{at}db/table) $(wc -l <{at}ro/logs/wal/log) $(touch {at}ro/x || echo read-only)"
                create(c, name, command, container, mount(f"{at}db/wal", "data/logs/wal"), mount(f"{at}db", "./data"), DATA, mount(f"{at}ro", "data", "RO"))
            create(c, "whole", "echo >>$MESOS_SANDBOX/data/table; echo >>$MESOS_SANDBOX/again/table; wc -l </all/data/table", DOCKER, mount("/all", ".", "RO"), mount("again", "data"), DATA)
            (c.dir / "db").mkdir()
            create(c, "host", f"echo >>{c.dir}/db/wal/table; wc -l <data/logs/table", {"type": "MESOS"}, mount(f"{c.dir}/db/wal", "data/logs"), mount(f"{c.dir}/db", "data"), DATA)
            for count in (1, 2):
                for name, text in {**{name: f"{count} {count} read-only" for name in kinds}, "whole": str(2 * count), "host": str(count)}.items():
                    wait_output(c, name, text)
                    if count == 1:
                        restart(c, name)
            tables = files_below(c.dir / "agent", "table")
            check(len(tables) == 5 and all("volumes" in p.parts for p in tables), "the data is in the volumes, and nowhere else", tables)

            # A link that a task has left in the volume does not take the next task out of the volume.
            outside = c.dir / "outside"
            outside.mkdir()
            logs = paths(c.dir, "agent/volumes/roles/*/docker#*/logs")[0]
            shutil.rmtree(logs)
            logs.symlink_to(outside)
            restart(c, "docker")
            failure = wait(lambda: c.app("docker").get("lastTaskFailure"), "the next task fails")
            check("symbolic link that leads out of its volume" in failure["message"] and not os.listdir(outside), "the link is refused", failure)


def an_external_containerizer_gets_resolved_paths():
    with tempfile.TemporaryDirectory() as folder:
        program = pathlib.Path(folder, "containerizer")
        real = pathlib.Path(__file__).resolve().parents[2] / "docs/examples/external-containerizer"
        # The sample script cannot mount /db, because the host has no such directory.
        program.write_text(f'#!/bin/sh\n[ "$1" != launch ] || stat -c %d:%i "$MUSTER_VOLUME_SOURCE_0" >{folder}/inode\n'
                           f'unset MUSTER_VOLUME_SOURCE_0\nif [ "$1" = launch ]; then tee {folder}/launch | {real} "$@"; else exec {real} "$@"; fi\n')
        program.chmod(0o755)
        with Cluster(docker="", two_processes=True, agent_flags=["--containerizers=external", f"--containerizer_path={program}", "--external_format=json"]) as c:
            create(c, "db", "true", {"type": "MESOS"}, mount("/db", "data/sub"), DATA)
            c.wait_running("db", 1)
            volumes = json.loads(pathlib.Path(folder, "launch").read_text())["task_info"]["container"]["volumes"]
            volume = paths(c.dir, "agent/volumes/roles/*/db#*")
            sub = os.stat(f"{volume[0]}/sub")
            check(volumes[1]["host_path"] == str(volume[0]) and "/volume_parts/" in volumes[0]["host_path"], "the subpath is pinned", volumes)
            check(pathlib.Path(folder, "inode").read_text() == f"{sub.st_dev}:{sub.st_ino}\n", "the pin is the volume's subdirectory")


def the_tasks_of_a_group_get_the_persistent_volume_of_their_executor():
    with Cluster(two_processes=True, docker="") as c:
        c.dir.chmod(0o755)
        s = framework.subscribed(c)
        offer = framework.offer_with(s, framework.is_free_disk)
        small = [{**scalar(name, value), **framework.ALLOCATED} for name, value in (("cpus", 0.1), ("mem", 32), ("disk", 32))]
        volume = {"container_path": "db", "mode": "RW", "source": {"type": "SANDBOX_PATH", "sandbox_path": {"type": "PARENT", "path": "data"}}}
        writer = task(offer, "writer", "echo row >db/table", resources=small, container={"type": "MESOS", "volumes": [volume]})
        writer["command"]["user"] = "nobody"
        executor = {"executor_id": {"value": "pod"}, "type": "DEFAULT", "resources": [*small, framework.VOLUME]}
        s.accept(offer, framework.RESERVE, framework.CREATE, {"type": "LAUNCH_GROUP", "launch_group": {"executor": executor, "task_group": {"tasks": [writer]}}})
        s.state("writer", "TASK_FINISHED")
        check(files_below(c.dir, "table") == [c.dir / "agent/volumes/roles/db/data-1/table"], "the data is in the volume", files_below(c.dir, "table"))


if __name__ == "__main__":
    cluster.main(data_outlives_the_task_in_every_kind_of_container, an_external_containerizer_gets_resolved_paths,
                 the_tasks_of_a_group_get_the_persistent_volume_of_their_executor)
