#!/usr/bin/env python3
"""The short form of standby.py, on hosts that are only network namespaces with an engine. Run it with --download, and then under with-dockerd and with-zookeeper 1."""
import contextlib
import json
import pathlib
import shutil
import sys
import tempfile

from machines import ROOT, call
import cluster
from cluster import check, wait
from compose_story import engine
from first_year import REGISTRY, python_image
from orders import Book, Client
from registry import save_image
from services_kit import ThreeHosts
from standby_site import DOCKERFILE, SETTINGS, WEB, debian_image

ADDRESS = "10.77.0.100"


def write_project(folder):
    layers, config = python_image()
    call("docker", "load", "-qi", save_image(folder / "python.tar", layers, name=f"{REGISTRY}/python:latest", **config))
    call("docker", "import", debian_image(), DOCKERFILE.split()[1])
    shutil.copytree(ROOT / "tests/package/shop/app", folder / "app")
    web = {**WEB, "deploy": {"placement": {"constraints": ["node.labels.number == n0"]}}}
    (folder / "compose.yaml").write_text(json.dumps({"name": "shop", "include": [f"{ROOT}/docs/examples/postgres17/compose.yaml"], "services": {"web": web}}))
    (folder / ".env").write_text(SETTINGS)


def primary(c):
    return [task["host"] for task in c.get("/muster/apps/shop/db")["tasks"] if task.get("role") == "holder"]


def move_primary(c, host):
    if wait(lambda: primary(c), "an instance holds the role") != [host.ip]:
        task, = (task for task in c.tasks("shop/db") if task["host"] == host.ip)
        c.muster("task", "exec", task["id"], "sh", "-c", "patronictl switchover --force --candidate $MUSTER_INSTANCE_NUMBER.db")
        streaming = "select count(*) from pg_stat_replication where sync_state = 'quorum' and state = 'streaming'"
        wait(lambda: primary(c) == [host.ip] and c.muster("task", "exec", task["id"], "psql", "-Atc", streaming).strip() == "2", "both standbys follow", 180, every=1)


def orders_and_backups_go_on_without_the_host_of_address_and_primary():
    with tempfile.TemporaryDirectory(prefix="muster-standby-") as name, contextlib.ExitStack() as stack:
        folder, book = pathlib.Path(name), Book(ADDRESS)
        write_project(folder)
        call(cluster.MUSTER, "secret", "key", "create", folder / "key")
        c = ThreeHosts([f"--secrets_key={folder}/key"])
        del c.masters[1:]  # it would copy the images
        c.agents[0].args.remove("--gateway")  # the test's own host cannot be cut off
        for agent in c.agents[1:]:
            stack.enter_context(engine(agent, folder / agent.name, []))
        with c:
            c.muster("apply", "-f", f"{folder}/compose.yaml", "--detach")
            wait(lambda: not c.get("/v2/deployments"), "the project runs", 600, every=0.5)
            c.muster("address", "add", ADDRESS)
            victim, = (host for host in c.hosts if c.get("/muster/addresses")["addresses"][0]["holders"] == [host.ip])
            move_primary(c, victim)
            sizes = c.muster("task", "exec", "shop/db", "psql", "-Atc", "select current_setting('wal_segment_size'), current_setting('max_wal_size')")
            check("1MB|1GB" in sizes, "a standby has little to fetch after a promotion, and checkpoints stay rare", sizes)
            settings = c.muster("task", "exec", "shop/db", "patronictl", "show-config")
            check(f"maximum_lag_on_failover: {1 << 62}" in settings, "no lag keeps a standby from taking over", settings)
            with Client(book, rate=2) as client:
                call("ip", "link", "set", f"muv{victim.number}", "down")  # without only the bridge, the tunnel could still reach this host
                client.wait_for_orders()
            book.audit()
            wait(lambda: primary(c) not in ([], [victim.ip]), "the leader knows the next primary")
            (folder / "target").mkdir()
            c.muster("backup", "target", "add", "offsite", f"{folder}/target")
            c.muster("volume", "backup", "shop/db")
            trial = wait(lambda: c.get("/muster/backups")["instances"][0].get("trial"), "the first backup gets a trial", 300, every=0.5)
            check(trial["ok"] and trial["checked"], "the backup proves itself", trial)
            check([path.name for path in folder.glob("target/volumes/*")] == ["shop_db.role"], "the instances have one series")


if __name__ == "__main__":
    if sys.argv[1:] == ["--download"]:
        debian_image()
    else:
        cluster.use_cheaper_programs()
        tempfile.tempdir = "/dev/shm"  # the image is written five times
        cluster.main(orders_and_backups_go_on_without_the_host_of_address_and_primary)
