#!/usr/bin/env python3
"""Let one version of Muster store data, and keep it as a set for the tests:

    tests/stored/make.py MUSTER DIRECTORY [--newer] [--volumes] [--files] [--linux] [--roles] [--shared] [--releases] [--nested] [--expose] [--texts] [--secrets]
        [--paused] [--before] [--jobs] [--digests] [--watched] [--failover] [--fields]

MUSTER is an executable that was built from the commit that DIRECTORY is named after. --newer: also use features that commit 9420823 lacks.
--volumes: also a pod, persistent volumes and the settings of operators, which commit 5b289aa lacks.
--digests: with --files, also an app with the digest of its image and with `host` beside the protocol tcp, which commit 22b7807b lacks.
--watched: with --secrets, also authors, `release.traffic` with evidence, a receiver with a waiting alert, and a mute, which commit 9e3874f1 lacks.
--failover: with --files, also apps with `quickFailover`, `keepSpread` and `neverTwice`, which commit 4e893318 lacks.
--fields: with --files, also an app with `autoscale`, which commit 4e893318 lacks.
--paused: with --releases, also a release that has failed and is paused, which commit 4861f558 lacks.
--jobs: with --files, also jobs with a schedule and a history, and an active run that borrows a volume, which commit ec4d940d lacks.
--before: with --releases, also a release that waits for its second job, and a version that owes its job, which commit ec4d940d lacks.
--secrets: with --files, also an app that has the older of two values of a stored secret, which commit 4861f558 lacks.
--texts: with --files, also a running app with `files`, which commit 4861f558 lacks.
--expose: with --files, also an app with `expose`, which commit ff07d188 lacks.
--nested: with --files, also a task with a terminal, a task group and nested containers of a custom executor.
--releases: with --files, also the numbers and results of versions, which commit 11a62cc5 lacks.
--shared: with --files, also a shared volume that two tasks of a framework use, which commit 68217a15 lacks.
--roles: with --files, also a group with enforceRole and a volume in its role, which commit c554c162 lacks.
--linux: with --files, also ipcInfo and the linuxInfo of pods, which commit 17b3ff57 lacks.
--files: also secret files and a pod with a persistent volume, which commit ddc266ff lacks. Only the part `one` is made.

It runs as root in namespaces of its own, so the data has neither paths nor names of this host. See README.md for what is in a set."""
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import time
import types

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
import cluster  # noqa: E402
import registry  # noqa: E402
import sharing  # noqa: E402
import task_containers  # noqa: E402
from access import basic  # noqa: E402
from cluster import Process, wait  # noqa: E402
from contents import (AGENT_FLAGS, BROKEN, CHECKED, CLOCK, CONFINED, CONFINED_POD, EMPTY_GROUP, EXPOSED, FILED, JOBS, KEYED, LEDGER, MASTER_PORTS, POD, RESIDENT_POD,  # noqa: E402
                      RECEIVER_PORT, SECRETIVE, SECRETS_KEY, SETTINGS, SHOP, SUBSCRIBER, TEAM, TOO_BIG, VAULT, accepted, agents, containers, get, is_up, jobs, pods_and_settings, read,
                      releases, pinned, shared_volumes, watched, FAILOVER)
from zookeepers import ZooKeepers  # noqa: E402

HOME = pathlib.Path("/srv/muster")  # in a mount namespace of our own
CGROUPS = "muster-stored"
BOOT_ID = pathlib.Path("/proc/sys/kernel/random/boot_id").read_bytes().strip()
HAS_VOLUMES = "--volumes" in sys.argv
HAS_FILES = "--files" in sys.argv
HAS_ROLES = "--roles" in sys.argv
OLD_BOOT_ID = b"00000000-0000-4000-8000-000000000001"


def hide_host():
    """Set another host name, and mount an empty /srv."""
    socket.sethostname("old-host")
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/srv"], check=True)
    HOME.mkdir()


def start(name, words):
    return Process([*words, f"--work_dir={HOME}/{name}", "--ip=127.0.0.1", "--hostname=old-" + name], HOME / f"{name}.log").start()


def master(name, number, flags):
    port, api = MASTER_PORTS[number]
    return start(name, ["master", f"--port={port}", f"--marathon_port={api}", *flags])


def agent(name, address):
    return start(name, ["agent", "--port=5051", f"--master={address}", f"--cgroups_root={CGROUPS}", *AGENT_FLAGS])


def wait_deployed(api):
    """Only the app that fails may still have a deployment."""
    wait(lambda: {app for d in get(api, "/v2/deployments") for app in d["affectedApps"]} <= {BROKEN["id"]}, "the deployments are done", 60)


def fill(api, newer):
    """Create apps that run, an app that fails, and deployments that cannot end."""
    accepted(api, "POST", "/v2/apps", {**CLOCK, "instances": 1})
    accepted(api, "PUT", "/v2/groups/shop", SHOP)
    accepted(api, "POST", "/v2/apps", BROKEN)
    if newer:
        accepted(api, "POST", "/v2/apps", CHECKED)
        accepted(api, "POST", "/v2/apps", SECRETIVE)
        accepted(api, "POST", "/v2/groups", EMPTY_GROUP)
    if HAS_VOLUMES:
        accepted(api, "POST", "/v2/apps", LEDGER)
        accepted(api, "POST", "/v2/pods", POD)
        wait(lambda: [p for p in HOME.glob("*/volumes/roles/*/ledger*/log") if p.stat().st_size], "the volume has data")
    if "--linux" in sys.argv:
        accepted(api, "POST", "/v2/apps", CONFINED)
        accepted(api, "POST", "/v2/pods", CONFINED_POD)
    if "--expose" in sys.argv:
        accepted(api, "POST", "/v2/apps", EXPOSED)
    if "--fields" in sys.argv:
        accepted(api, "POST", "/v2/apps", {"id": "/scaled", "cmd": "true", "instances": 0, "autoscale": {"min": 2, "max": 5, "cpuPercent": 60}})
    for app in FAILOVER if "--failover" in sys.argv else ():
        accepted(api, "POST", "/v2/apps", app)
    if "--texts" in sys.argv:
        accepted(api, "POST", "/v2/apps", FILED)
    if HAS_ROLES:
        accepted(api, "POST", "/v2/groups", TEAM)
        wait(lambda: [p for p in HOME.glob("*/volumes/roles/team/*/log") if p.stat().st_size], "the volume in the group's role has data")
    if HAS_FILES:
        accepted(api, "POST", "/v2/apps", KEYED)
        accepted(api, "POST", "/v2/pods", RESIDENT_POD)
        wait(lambda: [p for p in HOME.glob("*/volumes/roles/*/journal*/log") if p.stat().st_size], "the pod's volume has data")
    wait(lambda: get(api, "/v2/apps/broken?embed=app.lastTaskFailure")["app"].get("lastTaskFailure"), "an app has failed")
    wait_deployed(api)
    accepted(api, "PUT", "/v2/apps/clock", CLOCK)
    wait_deployed(api)
    accepted(api, "POST", "/v2/apps", TOO_BIG)
    accepted(api, "PUT", "/v2/apps/shop/web", {"cmd": "exec sleep 200000", "cpus": 1000})
    steady = 5 + newer + HAS_VOLUMES + HAS_ROLES + ("--texts" in sys.argv)
    wait(lambda: len([t for t in get(api, "/v2/tasks")["tasks"] if t["state"] == "TASK_RUNNING"]) == steady, f"{steady} tasks run")


def write_lines(file, parts):
    """Write JSON with one line for each item, so that people can read and compare it."""
    def lines(value, depth):
        if depth == 0 or not isinstance(value, dict) or not value:
            return json.dumps(value, ensure_ascii=False, sort_keys=True)
        return "{\n" + ",\n".join(f"{json.dumps(k, ensure_ascii=False)}: {lines(value[k], depth - 1)}" for k in sorted(value)) + "}"
    file.write_text(lines(parts, 2) + "\n")


def expect(out, api, port, flags):
    """Write the old version's answers about its data to expected.json. The tests compare against that file."""
    for path, method, body in SETTINGS if HAS_VOLUMES else ():
        accepted(port, method, path, body)
    said = {"flags": flags, "agents": agents(port), **read(api), **(pods_and_settings(port) if HAS_VOLUMES else {})}
    write_lines(out / "expected.json", said)


def keep(name, out, patterns):
    for pattern in patterns:
        for file in (HOME / name).glob(pattern):
            if file.is_file() and file.stat().st_size > 0:
                copy = out / file.relative_to(HOME / name)
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(file.read_bytes().replace(BOOT_ID, OLD_BOOT_ID))


def share(out, c):
    sharing.create(c, sharing.VOLUME)
    s = sharing.subscribed(c)
    command = "MARATHON_APP_ID= exec sleep 100000"  # end_tasks() looks for this variable
    sharing.start(s, sharing.VOLUME, ("writer", command, "data", "RW"), ("reader", command, "other", "RO"))
    for name in "writer", "reader":
        s.until(lambda: "TASK_RUNNING" in s.states[name], f"{name} runs")
    write_lines(out / "shared.json", shared_volumes(c.port))


def cancel_twice(out, api):
    """One release is replaced, and the next one is stopped."""
    accepted(api, "POST", "/v2/apps", {**TOO_BIG, "id": "/stopped"})
    accepted(api, "PUT", "/v2/apps/stopped?force=true", {"cmd": "false"})
    deployment = get(api, "/v2/apps/stopped")["app"]["deployments"][0]["id"]
    cluster.check(cluster.request(api, "DELETE", f"/v2/deployments/{deployment}?force=true")[0] == 202, "the deployment is stopped")
    names = ["/clock", "/stopped"]
    if "--paused" in sys.argv:
        names.append("/paused")
        accepted(api, "POST", "/v2/apps", {"id": "/paused", "cmd": "true", "cpus": 0.1, "mem": 32, "instances": 0})
        accepted(api, "PUT", "/v2/apps/paused", {"cmd": "echo last words; exit 1", "instances": 1, "release": {"canary": 1, "onFailure": "pause"}})
        wait(lambda: "last words" in str(releases(api, "/paused")), "the failure has its output")
    if "--before" in sys.argv:
        names += ["/migrating", "/owing"]
        for job, cmd, cpus in ("first", "true", 0.1), ("second", "true", 900), ("fails", "exit 3", 0.1):
            accepted(api, "PUT", f"/muster/jobs/before.{job}", {"id": f"before.{job}", "run": {"cmd": cmd, "cpus": cpus, "mem": 32}})
        for app, wanted in ("/migrating", ["before.first", "before.second"]), ("/owing", ["before.fails"]):
            accepted(api, "POST", "/v2/apps", {"id": app, "cmd": "true", "cpus": 0.1, "mem": 32, "release": {"before": wanted}})
        wait(lambda: "before.second" in str(releases(api, "/migrating")) and "'output'" in str(releases(api, "/owing")), "one job has succeeded, and one has failed")
    write_lines(out / "releases.json", {name: releases(api, name) for name in names})


def store_secrets(out, api):
    (HOME / "secrets.key").write_text(SECRETS_KEY)
    accepted(api, "PUT", "/muster/secrets/vault/db", b"older")
    accepted(api, "POST", "/v2/apps", VAULT)
    accepted(api, "PUT", "/muster/secrets/vault/db?roll=false", b"newer")
    write_lines(out / "secrets.json", get(api, "/muster/secrets"))


def pin_image(out, api):
    """The second version keeps the digest with a warning, because the registry is gone."""
    def wait_released():
        wait(lambda: not get(api, "/v2/apps/pinned")["app"]["deployments"], "the app with an image is released")
    with registry.Registry(has_password=False) as r:
        image = r.push(registry.save_image(r.dir / "image.tar", [registry.busybox()]), "shop:live")
        accepted(api, "POST", "/v2/apps", {"id": "/pinned", "cmd": "exec sleep 100000", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "release": {"watchSeconds": 0},
                                           "container": {"type": "MESOS", "docker": {"image": image}}, "portDefinitions": [{"name": "rpc"}],
                                           "expose": [{"port": "rpc", "as": 9000, "host": "rpc.example.org", "protocol": "tcp"}]})
        wait_released()
    accepted(api, "POST", "/v2/apps/pinned/restart", None)
    wait_released()
    accepted(api, "PUT", "/v2/apps/pinned", {"instances": 0})
    wait_released()
    write_lines(out / "pinned.json", pinned(api))


def watch(out, api):
    """Nothing listens at the receiver's port, so the news of the failed release waits."""
    accepted(api, "PUT", "/muster/alerts/receivers/team", {"kind": "webhook", "url": f"http://127.0.0.1:{RECEIVER_PORT}/sealed", "apps": "/watched"})
    accepted(api, "POST", "/v2/apps", {"id": "/watched", "cmd": "true", "cpus": 0.1, "mem": 32, "instances": 0})
    accepted(api, "PUT", "/v2/apps/watched", {"cmd": "sleep 1; exit 1", "instances": 1,
                                              "release": {"onFailure": "pause", "traffic": {"action": "warn", "minRequests": 7, "slowMs": 250}}})
    wait(lambda: get(api, "/muster/alerts")["receivers"][0]["waiting"], "the alert waits")
    accepted(api, "PUT", "/muster/alerts/mutes/clock", {"seconds": 3600})
    write_lines(out / "watched.json", watched(api))


def run_jobs(out, api):
    for job in JOBS:
        accepted(api, "PUT", f"/muster/jobs/{job['id']}", job)
    for job, member in ("kept.rare", "finishedAt"), ("kept.dump", "tasks"):
        accepted(api, "POST", f"/muster/jobs/{job}/runs", None)
        wait(lambda: jobs(api)[job]["runs"][0][member], f"the run of {job} has {member}")
    wait(lambda: jobs(api)["kept.dump"]["runs"][0]["tasks"][0]["startedAt"], "the run beside the volume has started")
    write_lines(out / "jobs.json", jobs(api))


def nest(out, c):
    task_containers.EXECUTOR = shutil.copy(task_containers.EXECUTOR, HOME)
    a = task_containers.Site(c, name="nest", failover_timeout=600, checkpoint=True)
    stays = task_containers.run("echo stays; exec sleep 100000", environment={"variables": [{"name": "MARATHON_APP_ID", "value": ""}]})  # for end_tasks()
    a.s.launch("terminal", command="MARATHON_APP_ID= exec sleep 100000", container={"type": "MESOS", **task_containers.TERMINAL})
    a.group("pod", {"member": stays}, is_custom=False)
    a.group("custom", {"stays": stays, "ends": task_containers.run("echo ends")})
    for name in "terminal", "member", "stays":
        a.status(name, "TASK_RUNNING")
    a.status("ends", "TASK_FINISHED")
    wait(lambda: "ends" not in containers(c.agent_port), "the end of a task is acknowledged")
    write_lines(out / "containers.json", containers(c.agent_port))
    a.s.step_back()


def make_one(out, newer):
    """A master alone with its log, and an agent. Both are stopped cleanly, with SIGTERM."""
    flags = ["--quorum=1", "--registry=replicated_log"]
    key = [f"--secrets_key={HOME}/secrets.key"] if "--secrets" in sys.argv else []
    (HOME / "users").write_text("ann secret\n")
    users = [f"--credentials={HOME}/users", "--authenticate_http_readwrite"] if "--watched" in sys.argv else []
    cluster.HEADERS = basic("ann", "secret") if users else {}
    m, a = master("one", 0, flags + key + users), agent("agent", "127.0.0.1:5050")
    wait(lambda: is_up(8080), "the master leads")
    fill(8080, newer)
    if "--nested" in sys.argv:
        nest(out, types.SimpleNamespace(port=5050, agent_port=5051))
    if "--shared" in sys.argv:
        share(out, types.SimpleNamespace(port=5050))
    if key:
        store_secrets(out, 8080)
    if "--releases" in sys.argv:
        cancel_twice(out, 8080)
    if "--jobs" in sys.argv:
        run_jobs(out, 8080)
    if "--digests" in sys.argv:
        pin_image(out, 8080)
    if users:
        watch(out, 8080)
    expect(out, 8080, 5050, flags)
    a.stop()
    m.stop()
    keep("one", out / "master", ["replicated_log/*.log"])
    keep("agent", out / "agent", ["meta/*", "containers/*/record", "slaves/**/*", "volumes/**/*"])


def make_three(out, newer):
    """Three masters that share a log. All are killed at once."""
    flags = ["--quorum=2", "--registry=replicated_log", f"--zk={ZooKeepers().url('/three')}"]
    masters = [master(f"three{i}", i, flags) for i in range(3)]
    a = agent("three-agent", ZooKeepers().url("/three"))
    wait(lambda: is_up(8080), "a master leads", 60)
    fill(8080, newer)
    leader = get(8080, "/v2/leader")["leader"]
    port = next(port for port, api in MASTER_PORTS if leader.endswith(f":{api}"))
    expect(out, 8080, port, flags[:2])
    for m in masters:
        m.popen.send_signal(signal.SIGKILL)
    for m in masters:
        m.popen.wait()
    a.kill()
    for i in range(3):
        keep(f"three{i}", out / f"master{i}", ["replicated_log/*.log"])


def nodes_below(zk, path):
    """path -> data of each node. All data is text."""
    found = {path: zk.data(path).decode()}
    for name in zk.list(path):
        found.update(nodes_below(zk, f"{path}/{name}"))
    return found


def make_zk(out, newer):
    """The nodes of registry `zk`."""
    zk = ZooKeepers()
    flags = ["--registry=zk"] + (["--event_subscriber=http_callback"] if newer else [])
    m, a = master("zk", 0, [*flags, f"--zk={zk.url('/zk')}"]), agent("zk-agent", zk.url("/zk"))
    wait(lambda: is_up(8080), "the master leads", 60)
    fill(8080, newer)
    if newer:
        accepted(8080, "POST", f"/v2/eventSubscriptions?callbackUrl={SUBSCRIBER}", None)
    expect(out, 8080, 5050, flags)
    a.stop()
    m.stop()
    write_lines(out / "nodes.json", nodes_below(zk, "/zk/registry"))


def end_tasks():
    cluster.kill(cluster.processes_with("MARATHON_APP_ID=") + cluster.processes_with(f"{HOME}/default_executor.py"))
    wait(lambda: not cluster.processes_with("MARATHON_APP_ID="), "the tasks have ended")
    cluster.remove_cgroups(CGROUPS)


def main(muster, directory, newer):
    hide_host()
    cluster.MUSTER = muster
    for kind, make in {"one": make_one, **({} if HAS_FILES else {"three": make_three, "zk": make_zk})}.items():
        out = pathlib.Path(directory) / kind
        shutil.rmtree(out, ignore_errors=True)
        out.mkdir(parents=True)
        begin = time.monotonic()
        make(out, newer)
        end_tasks()
        for volumes in HOME.glob("*/volumes"):
            shutil.rmtree(volumes)
        print(f"{out}: {time.monotonic() - begin:.0f} s")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    if "MUSTER_TEST_ZK_DIR" not in os.environ:
        words = [str(pathlib.Path(w).resolve()) for w in sys.argv[1:3]] + sys.argv[3:]
        os.execv(HERE.parent / "integration/with-zookeeper", ["with-zookeeper", "1", "unshare", "--uts", "--mount", sys.executable, str(HERE / "make.py"), *words])
    main(sys.argv[1], sys.argv[2], "--newer" in sys.argv)
