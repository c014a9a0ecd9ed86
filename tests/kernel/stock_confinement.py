#!/usr/bin/env python3
"""On Debian 13's own kernel, with cgroup v2 and AppArmor, a native container of the type DOCKER is confined as that release's Docker confines it."""
import base64
import json
import pathlib
import tempfile

from virtual_machine import SECONDS, VirtualMachine, base_system
import machines
import cluster
from both_table import IMAGES, layers
from cluster import wait
from cluster_life import PACKAGE, provide_package, step, with_hosts
from docker_and_native import script
from parity_table import CONFINEMENT, FILES, PROCESS, parameters
from registry import save_image
from runtime_parity import check_equal, rows_of, with_answers

# With CAP_SYS_ADMIN, only AppArmor refuses these.
APPARMOR = [
    ("profile", "sed 's/docker-default/muster-default/' /proc/self/attr/current", "muster-default (enforce)"),
    ("mount", "can 'mount -t tmpfs x /tmp'", "no"),
    ("uncovered", "umount /proc/sys /proc/sysrq-trigger 2>/dev/null; for f in sysrq-trigger sys/kernel/hostname sys/vm/swappiness sys/net/core/somaxconn sys/kernel/shmmax; "
                  "do can \": >>/proc/$f\"; done", "no no no no yes"),
]
TASKS = {"plain": (parameters("pids-limit 50", "cpus 0.5", "init true"), PROCESS + CONFINEMENT + FILES), "admin": (parameters("cap-add SYS_ADMIN"), APPARMOR)}


def observe(vm, runtime):
    """Returns {(task, place, row): answer}."""
    found = {}
    flags = "--docker_registry=/srv/images" if runtime == "native" else ""
    vm.run(f"systemd-run --unit=local-{runtime} muster local --containerizers={runtime} --work_dir=/var/lib/local-{runtime} {flags}")
    wait(lambda: "active" in vm.attempt("muster node list")[1], "the agent registers", SECONDS, every=3)
    for name, (given, rows) in TASKS.items():
        rows = script(with_answers(rows))
        app = {"id": name, "cpus": 0.1, "mem": 64, "env": {"ROWS": rows}, "container": {"type": "DOCKER", "docker": {"image": "plain", "parameters": given}}}
        vm.run("cat >app.json; muster app create app.json", json.dumps(app))
        output = f"cat $(find /var/lib/local-{runtime} -path '*/{name}.*' -name stdout | head -1) </dev/null"
        wait(lambda: "ready" in vm.run(output), f"{name} has answered", SECONDS, every=3)
        said = {"command": vm.run(output),
                "exec": vm.run(f'rows=$(cat); muster task exec {name} probe exec "$rows" </dev/null', rows)}
        found |= {(name, place, row): answer for place, text in said.items() for row, answer in rows_of(text).items()}
        vm.run(f"muster app delete --force {name}")
    vm.run(f"systemctl stop local-{runtime}")
    return found


@with_hosts
def both_runtimes_confine_alike():
    vm = VirtualMachine("host1")
    vm.create(PACKAGE)
    with vm.running(), tempfile.TemporaryDirectory() as scratch:
        image = pathlib.Path(save_image(pathlib.Path(scratch, "image.tar"), layers(), name="plain:latest", **IMAGES["plain"]))
        vm.run("test -e /sys/fs/cgroup/cgroup.controllers; aa-enabled --quiet; dpkg -i muster.deb")
        vm.run("mkdir /srv/images; base64 -d >/srv/images/plain:latest.tar; docker load -i /srv/images/plain:latest.tar", base64.b64encode(image.read_bytes()).decode())
        with step("Docker"):
            docker = observe(vm, "docker")
        vm.run("systemctl stop docker docker.socket containerd")
        with step("native"):
            native = observe(vm, "native")
    check_equal(docker, native, {name: rows for name, (_, rows) in TASKS.items()})


if __name__ == "__main__":
    machines.isolate(base_system)
    provide_package()
    cluster.main(both_runtimes_confine_alike)
