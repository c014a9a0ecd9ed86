#!/usr/bin/env python3
"""Make the part `team` of a set: what a team has after its first day with version 0.3.0. README.md lists it.

    tests/integration/with-own-network tests/stored/team.py MUSTER DIRECTORY"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
import accounts  # noqa: E402
import cluster  # noqa: E402
import contents  # noqa: E402
import make as sets  # noqa: E402
from cluster import check, request, wait  # noqa: E402
from contents import RECEIVER_PORT, SLEEP, accepted, get  # noqa: E402
from ha_images import Image  # noqa: E402
from people_kit import bearer, expect, token, user  # noqa: E402

API = 8080
LEDGER = {"id": "/ledger", "cmd": f"touch data/orders; {SLEEP}", "cpus": 0.1, "mem": 32, "backup": {"to": "offsite", "method": "stop"},
          "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}
COMPOSE = """name: shop
services:
  web:
    image: {image}
    command: [serve]
    ports: ["8000:80"]
    networks: [default, data]
    volumes: ["uploads:/uploads"]
  db:
    image: {image}
    command: [store]
    networks: {{data: {{aliases: [postgres]}}}}
    volumes: ["rows:/rows", "uploads:/uploads"]
networks:
  data: {{internal: true}}
volumes:
  rows:
  uploads:
"""


def start(folder, role, made=None):
    """The process sees the folder as /srv, because the target's path is stored. Its clock begins a minute after the time `made`, so that nothing has expired."""
    behind = [] if made is None else ["env", "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", f"FAKETIME={int(made + 60 - time.time()):+}", "DONT_FAKE_MONOTONIC=1"]
    prefix = ["unshare", "--mount", "--uts", "sh", "-c", 'hostname old-host && mount --bind "$0" /srv && exec "$@"', folder, *behind]
    if role == "master":
        flags = ["--quorum=1", "--registry=replicated_log", "--images_disk_reserve=1MB", "--alerts_interval=500ms", "--alerts_batch=200ms", *accounts.flags(folder)]
    else:
        flags = ["--master=127.0.0.1:5050", f"--cgroups_root={folder.name}", f"--credential={folder}/credentials", *contents.AGENT_FLAGS]
    return cluster.Process([role, f"--work_dir=/srv/{role}", "--ip=127.0.0.1", f"--hostname=old-{role}", *flags], folder / f"{role}.log", prefix).start()


def muster(secret, *words, code=0):
    done = subprocess.run([cluster.MUSTER, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120,
                          env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{API}", "MUSTER_TOKEN": secret})
    check(done.returncode == code, f"muster {words} ends with {code}", done.returncode, done.stdout, done.stderr)
    return done.stdout


def ask(method, path, body=None):
    return request(API, method, path, body)


def loaded(path):
    wait(lambda: ask("GET", path)[0] == 200, f"{path} is loaded")
    return get(API, path)


def orders(folder):
    return cluster.paths(folder, "agent/volumes/roles/*/ledger*/orders")


def read():
    """The answers that depend on stored data alone."""
    def rows(path, kind, *members):
        return {row["name"]: {key: row[key] for key in members} for row in loaded(path)[kind]}
    wait(lambda: contents.is_up(API), "the master leads")
    people = accounts.read()
    for row in *people["users"].values(), *people["tokens"].values():
        row.pop("used", None)  # the leader stores this time only now and then
    return {**people, **contents.read(API),
            "receivers": rows("/muster/alerts", "receivers", "kind", "apps"),
            "images": rows("/muster/images", "images", "size", "pushed"),
            "targets": rows("/muster/backups/targets", "targets", "url", "apps"),
            "history": {f"{e['at']} {e['text']}": e for e in loaded("/muster/timeline?limit=1000")["entries"]}}


def fill(folder, out):
    read()
    secrets = {"admin": token(API, "root", "admin"), "session": user(API, "ann", "deployer", apps="/shop", ports="8000-8099")}
    secrets.update({name: token(API, name, "deployer", apps="/shop") for name in ("kept", "revoked")})
    expect(200, API, "DELETE", "/muster/tokens/revoked")
    expect(200, API, "PUT", "/muster/certificates/shop.example.org", {"pem": accounts.certificate()})
    (folder / "target").mkdir()
    muster(secrets["admin"], "backup", "target", "add", "offsite", "/srv/target")
    accepted(API, "POST", "/v2/apps", LEDGER)
    wait(lambda: orders(folder) and not get(API, "/v2/deployments"), "the task runs")
    orders(folder)[0].write_text("in the backup\n")
    muster(secrets["admin"], "volume", "backup", "ledger")
    wait(lambda: "trial" in json.loads(muster(secrets["admin"], "volume", "backups", "ledger", "--json"))["instances"][0], "the backup has had its trial", 300, every=1)
    orders(folder)[0].write_text("not saved\n")
    with unittest.mock.patch("shutil.which", return_value=os.devnull):  # an empty file in place of Busybox keeps the set small
        image = Image("shop/web", b"pushed").push(ask)
    (out / "compose.yaml").write_text(COMPOSE.format(image=image.name))
    # The agent has no Docker engine, so the services wait.
    muster(secrets["admin"], "apply", "-f", out / "compose.yaml", "--network=private", "--force", "--allow-unknown-image", "--detach")
    expect(200, API, "PUT", "/muster/secrets/shop/key", b"value", bearer(secrets["kept"]))
    # Nothing listens at the receiver's port, so the news of the failed release waits.
    accepted(API, "PUT", "/muster/alerts/receivers/team", {"kind": "webhook", "url": f"http://127.0.0.1:{RECEIVER_PORT}/sealed", "apps": "/watched"})
    accepted(API, "POST", "/v2/apps", {"id": "/watched", "cmd": "true", "cpus": 0.1, "mem": 32, "instances": 0})
    accepted(API, "PUT", "/v2/apps/watched", {"cmd": "exit 1", "instances": 1, "release": {}})
    wait(lambda: get(API, "/muster/alerts")["receivers"][0]["waiting"], "the alert waits")
    wait(lambda: not get(API, "/muster/backups/targets")["targets"][0].get("saving"), "the cluster is saved", 300, every=1)
    return secrets


def make(folder, out):
    cluster.HEADERS.update(accounts.ADMIN)
    cluster.use_cheaper_programs()
    out.mkdir(parents=True)
    processes = [start(folder, "master"), start(folder, "agent")]
    try:
        secrets = fill(folder, out)
        sets.write_lines(out / "answers.json", read())
        sets.write_lines(out / "expected.json", {**secrets, "made": int(time.time())})
    finally:
        for process in reversed(processes):
            process.stop()
        cluster.kill(cluster.processes_with("MESOS_SANDBOX=/srv/agent/"))
        cluster.remove_cgroups(folder.name)
    sets.HOME = folder
    sets.keep("master", out / "master", ["replicated_log/*.log", "pushed_images/*", "history.db*"])
    sets.keep("agent", out / "agent", ["meta/*", "containers/*/record", "volumes/**/*"])
    sets.keep("target", out / "target", ["cluster/**/*", "volumes/**/*"])


if __name__ == "__main__":
    cluster.MUSTER = sys.argv[1]
    with tempfile.TemporaryDirectory() as scratch:
        make(pathlib.Path(scratch), pathlib.Path(sys.argv[2]) / "team")
