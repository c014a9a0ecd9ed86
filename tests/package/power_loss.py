#!/usr/bin/env python3
"""One host loses its page cache right after a command has succeeded. What the command has acknowledged must still be there."""
import json

import machines
from machines import call
import cluster
from cluster import check, wait
from cluster_life import provide_package, step, with_hosts
from first_year import REGISTRY, enter, rent, world

LIBRARY = "/usr/lib"  # of the image
COMPOSE = {"services": {"web": {"image": f"{REGISTRY}/python", "restart": "always", "command": ["python3", "-c", "import time; time.sleep(3600)"],
                                "volumes": [f"data:{LIBRARY}"]}}, "volumes": {"data": {}}}


def cut(host, commits_journal=True):
    """ext4 commits its journal every five seconds, so a file's name mostly reaches the disk long before its content."""
    host.path("control").unlink(missing_ok=True)
    host.path("control").write_text("only in the page cache")
    if commits_journal:
        host.write("clock", "tick")
    host.cut_power()
    control = host.path("control")
    print(f"     the unsynced control file is {'kept' if control.exists() and control.read_text() else 'lost'}")


def boot(host):
    host.power_on()
    wait(lambda: "active" in host.attempt("muster node list")[1], "the host is back", 180, every=1)


def checksums(folder):
    return call("sh", "-c", "find . -type f -size +0 ! -name '*.pyc' -exec md5sum {} + | sort", cwd=folder)


def survives(host, folder, **options):
    before = checksums(host.path(folder))
    check(before, f"{folder} has files")
    cut(host, **options)
    lost = set(before.splitlines()) - set(checksums(host.path(folder)).splitlines())
    check(not lost, f"the files in {folder} are whole", len(lost), sorted(lost)[:5])


@with_hosts
def the_files_of_init_survive():
    host, = rent("host1")
    host.sync()
    enter(host, "muster init")
    survives(host, "/etc/muster", commits_journal=False)


def started_host():
    host, = rent("host1")
    enter(host, "muster init --start")
    host.write("shop/compose.yaml", json.dumps(COMPOSE))
    host.sync()
    return host


@with_hosts
def a_pulled_image_survives():
    host = started_host()
    enter(host, "cd shop; muster compose pull")
    survives(host, "/var/lib/docker/overlay2")
    boot(host)
    enter(host, "cd shop; muster compose up --wait")


@with_hosts
def a_filled_volume_survives():
    host = started_host()
    with step("Docker gets a disk of its own, because it syncs that one when it creates a container"):
        host.run("systemctl stop docker; mount -t tmpfs tmpfs /var/lib/docker; systemctl start docker")
    enter(host, "cd shop; muster compose up -d")
    survives(host, host.run("find /var/lib/muster -path '*/volumes/roles' -prune").strip())


@with_hosts
def the_history_survives():
    host = started_host()
    enter(host, "muster secret set last-word", text="acknowledged")
    wait(lambda: "last-word" in host.run("muster history"), "the history has the change")
    cut(host)
    boot(host)
    wait(lambda: "last-word" in host.attempt("muster history")[1], "the history still has the change", 30)


if __name__ == "__main__":
    machines.isolate()
    provide_package()
    with world():
        cluster.main(the_files_of_init_survive, a_pulled_image_survives, a_filled_volume_survives, the_history_survives)
