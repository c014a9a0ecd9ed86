"""What a backup holds and lacks, what a restore leaves alone, and backups that shrink. Run under with-dockerd."""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from unittest import mock

import cluster
from alert_kit import QUICK, Webhook
from cluster import check, wait

NEVER = "0 0 29 2 *"
BACKUP = {"to": "safe", "schedule": NEVER, "verify": {"schedule": NEVER}}
# After a restore, a file has the bytes of the backup, has its later bytes, or has ended with its task.
SAVED, LEFT, GONE = "saved", "left", "gone"
# The file, its mount, its fate with the methods freeze and stop, and with command, and the word by which the commands name it if it is left.
MOUNTS = [
    ("/named/f", "named:/named", SAVED, LEFT, "named"),
    ("/db/out/dump", "db:/db", SAVED, SAVED, None),
    ("/db/out/beside", None, SAVED, LEFT, "db"),
    ("/db/f", None, SAVED, LEFT, "db"),
    ("/unnamed/f", "/unnamed", SAVED, LEFT, "at-app-unnamed"),
    ("/sub/f", {"type": "volume", "source": "parts", "target": "/sub", "volume": {"subpath": "one"}}, SAVED, LEFT, "parts"),
    ("/new-folder/f", "./new-folder:/new-folder", SAVED, LEFT, "dir-new-folder"),
    ("/folder/f", "./folder:/folder", SAVED, SAVED, None),
    ("/file", "./file:/file", SAVED, SAVED, None),
    ("/shared/f", "shared:/shared", SAVED, SAVED, None),
    ("/shared-folder/f", "./shared-folder:/shared-folder", SAVED, SAVED, None),
    ("/inherited/f", None, SAVED, SAVED, None),
    ("/host/f", "${HERE}/host:/host", LEFT, LEFT, "/host"),
    ("/a-host-file", "${HERE}/host-file:/a-host-file", LEFT, LEFT, "/a-host-file"),
    ("/nfs/f", "${HERE}/nfs:/nfs", LEFT, LEFT, "/nfs"),
    ("/external/f", "external:/external", LEFT, LEFT, "/external"),
    ("/driver/f", "driver:/driver", LEFT, LEFT, "/driver"),
    ("/quiet-tmpfs/f", {"type": "tmpfs", "target": "/quiet-tmpfs"}, GONE, GONE, None),
    ("/quiet-temporary/f", "/quiet-temporary", GONE, GONE, None),
]
READ_ONLY = ["${HERE}/host:/quiet-host:ro", "external:/quiet-external:ro", "./settings:/quiet-settings:ro"]


def muster(c, *words, code=0):
    done = subprocess.run([cluster.MUSTER, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=400,
                          env={**os.environ, "MUSTER_URL": f"127.0.0.1:{c.api}", "HERE": str(c.dir)})
    check(done.returncode == code, f"muster {words} ends with {code}", done.returncode, done.stdout, done.stderr)
    return done.stdout + done.stderr


def add_target(c):
    (c.dir / "safe").mkdir()
    muster(c, "backup", "target", "add", "safe", c.dir / "safe")


def project(method):
    dump = {"cmd": "true", "path": "/db/out/dump"} if method == "command" else {}
    idle = {"image": "busybox", "command": ["sleep", "9999"], "init": True, "stop_grace_period": "1s", "deploy": {"update_config": {"monitor": "1s"}}}
    app = {**idle, "volumes": [row[1] for row in MOUNTS if row[1]] + READ_ONLY, "volumes_from": ["other"],
           "x-muster": {"backup": {**BACKUP, "method": method, **dump}, "mounts": {"/nfs": "anywhere", "/quiet-temporary": "temporary"}}}
    other = {**idle, "volumes": ["shared:/shared", "./shared-folder:/shared-folder", "/inherited"]}
    driver = {"driver_opts": {"type": "none", "o": "bind", "device": "${HERE}/driver"}}
    return {"services": {"app": app, "other": other}, "volumes": {"named": {}, "db": {}, "parts": {}, "shared": {}, "external": {"external": True}, "driver": driver}}


def checksums(c, writes=False):
    """The path of each file that the service sees, with its checksum."""
    c.wait_running("shop/other", 1)
    c.wait_running("shop/app", 1)
    write = "mkdir -p /db/out; head -c 5000 /dev/urandom >$f;" if writes else ""
    said = muster(c, "task", "exec", "shop/app", "sh", "-ec", f"for f in {' '.join(row[0] for row in MOUNTS)}; do {write} test ! -e $f || md5sum $f; done")
    return {line.split()[1]: line.split()[0] for line in said.splitlines()}


def each_mount_with_each_method():
    with cluster.Cluster(["--services"], resources="cpus:8;mem:4096;disk:20000") as c:
        wait(lambda: c.ask("GET", "/muster/network")[2].get("is_ready"), "the private network is ready")
        add_target(c)
        for name in "shop/folder/.gitkeep", "shop/file", "shop/settings/a", "host-file", "driver/f":
            (c.dir / name).parent.mkdir(parents=True, exist_ok=True)
            (c.dir / name).touch()
        cluster.docker("POST", "/volumes/create", {"Name": "external"})
        for method in "freeze", "stop", "command":
            (c.dir / "shop/compose.yaml").write_text(json.dumps(project(method)))
            warnings = muster(c, "diff", "-f", c.dir / "shop/compose.yaml", code=7)
            warnings = "\n".join(line for line in warnings.splitlines() if "in the backup" in line)
            check(warnings.splitlines()[0] in muster(c, "apply", "-f", c.dir / "shop/compose.yaml"), "apply warns like diff")
            saved = checksums(c, writes=True)
            notes = muster(c, "volume", "backup", "shop/app")
            later = checksums(c, writes=True)
            for app in "shop/app", "shop/volumes":
                muster(c, "volume", "restore", app, "--backup=latest")
            restored = checksums(c)
            for path, _, whole, dumped, word in MOUNTS:
                fate = dumped if method == "command" else whole
                check(restored.get(path) == {SAVED: saved[path], LEFT: later[path], GONE: None}[fate], f"with {method}, {path} is {fate}", saved, later, restored)
                written = str(word).replace("dir-", "./").replace("at-app-", "/")
                check((f"[{word}" in warnings) == (f"'{written}" in notes) == (fate == LEFT), f"with {method}, {path} is named only if it is left", warnings, notes)
            check("quiet" not in warnings + notes and "belongs to another app" not in warnings, "mounts without data, and those of the holder, are no gaps", warnings, notes)
        muster(c, "app", "delete", "shop/app")
        muster(c, "app", "delete", "shop/other")


# ---- plain definitions ----

def define(c, volumes, backup, app="/db", mounts=(), **more):
    disks = [{"containerPath": name, "mode": "RW", "persistent": {"size": 2}} for name in volumes]
    definition = {"id": app, "cmd": "exec sleep 9999", "cpus": 0.1, "mem": 32, "container": {"type": "MESOS", "volumes": [*disks, *mounts]}, "backup": backup, **more}
    (c.dir / "app.json").write_text(json.dumps(definition))
    return muster(c, "apply", "-f", c.dir / "app.json")


def folder(c, name):
    def found():
        ids = [v["id"] for v in c.get("/muster/volumes?app=/db")["volumes"] if v["path"] == name and v["state"] not in ("kept", "releasing")]
        return c.running("db") and [p for p in cluster.paths(c.dir, "*/volumes/roles/*/*") if p.name in ids]
    return wait(found, f"the app runs with the volume {name}")[0]


def files(c, *names):
    return {f"{name}/{p.relative_to(top)}": p.read_text() for name in names for top in [folder(c, name)] for p in top.rglob("*") if p.is_file()}


def instance(c):
    return wait(lambda: (answer := c.ask("GET", "/muster/backups?app=/db"))[0] == 200 and answer[2]["instances"], "the leader lists the instance")[0]


def second_host(c):
    agent = cluster.Process(["agent", f"--master=127.0.0.1:{c.port}", f"--port={cluster.free_ports(1)[0]}", f"--work_dir={c.dir}/second", "--ip=127.0.0.1", "--hostname=second",
                             "--containerizers=mesos", f"--cgroups_root={c.dir.name}-second", "--resources=cpus:1;mem:512;disk:100"], c.dir / "second.log")
    c.processes.append(agent)
    agent.start()
    wait(lambda: cluster.request(c.port, "GET", "/state")[2]["activated_slaves"] == 2, "the second host has joined")


def a_restore_waits_for_the_watch_of_a_release():
    with cluster.Cluster(docker="") as c:
        add_target(c)
        define(c, ["data"], BACKUP)
        (folder(c, "data") / "row").write_text("saved")
        muster(c, "volume", "backup", "db")
        wait(lambda: instance(c).get("trial"), "the first backup has had its trial")
        (folder(c, "data") / "row").write_text("later")
        release = c.accepted("PUT", "/v2/apps/db", {"env": {"V": "2"}, "release": {"watchSeconds": 8}})["deploymentId"]
        wait(lambda: c.get(f"/muster/deployments/{release}").get("serves") or not c.get("/v2/deployments"), "at most the watch is left")
        muster(c, "volume", "restore", "db", "--backup=latest")
        check(files(c, "data") == {"data/row": "saved"} and c.get("/v2/apps/db")["app"]["env"] == {"V": "2"}, "the new version has the restored data")


def a_restore_empties_nothing():
    with cluster.Cluster(docker="") as c:
        add_target(c)
        define(c, ["data"], {**BACKUP, "method": "command", "cmd": "mkdir -p data/a,b/dump; printf rows >data/a,b/dump/t", "path": "data/a,b/dump"})
        muster(c, "volume", "backup", "db")
        # The backup, and not today's definition, tells that it is a dump.
        define(c, ["data", "added"], BACKUP)
        for volume, name in ("data", "live"), ("data", "a,b/dump/later"), ("added", "photo"):
            (folder(c, volume) / name).write_text("new")
        wanted = {"data/a,b/dump/t": "rows", "data/live": "new", "added/photo": "new"}
        said = muster(c, "volume", "restore", "db", "--backup=latest")
        check(files(c, "data", "added") == wanted and "'added', which stays" in said and "must load it" in said, "only the dump is replaced", said)

        (c.dir / "outside/dump").mkdir(parents=True)
        shutil.rmtree(folder(c, "data") / "a,b")
        (folder(c, "data") / "a,b").symlink_to(c.dir / "outside")
        muster(c, "volume", "restore", "db", "--backup=latest")
        check(files(c, "data", "added") == wanted and not os.listdir(c.dir / "outside/dump"), "the dump follows no link")

        second_host(c)
        task = c.running("db")[0]["id"]
        said = muster(c, "volume", "restore", "db", "--backup=latest", "--node=second", code=1)
        check("'data', which would stay behind" in said and c.running("db")[0]["id"] == task, "another host is refused before anything stops", said)
        said = muster(c, "volume", "restore", "db", "--backup=latest", "--node=second", "--empty-rest")
        check(files(c, "data", "added") == {"data/a,b/dump/t": "rows"} and "'added', which begins empty" in said, "--empty-rest leaves only the dump", said)

        define(c, ["data", "added"], BACKUP, mounts=[{"containerPath": "out", "hostPath": str(c.dir / "outside"), "mode": "RW"}])
        muster(c, "volume", "backup", "db")
        said = muster(c, "volume", "restore", "db", "--backup=latest", "--node=127.0.0.1", code=1)
        check("'out', which would stay behind" in said, "a path of the host does not come along", said)


def a_dump_without_its_tag_empties_nothing_in_silence():
    def wrap(program, line):
        pathlib.Path(programs, program).write_text(f'#!/bin/bash\nPATH=${{PATH#*{programs}:}}\n{line}\n')
        pathlib.Path(programs, program).chmod(0o755)

    dump = {**BACKUP, "method": "command", "cmd": "printf rows >data/dump", "path": "data/dump"}
    restore = "volume", "restore", "db", "--backup=latest"
    with tempfile.TemporaryDirectory() as programs, mock.patch.dict(os.environ, PATH=f"{programs}:{os.environ['PATH']}"), cluster.Cluster(docker="") as c:
        wrap("restic", 'exec restic "${@/--tag=depth/--tag=other}"')  # version 0.3.0 writes no such tag
        add_target(c)
        define(c, ["data"], dump)
        muster(c, "volume", "backup", "db")
        (folder(c, "data") / "live").write_text("new")
        said = muster(c, *restore)
        check(files(c, "data") == {"data/dump": "rows", "data/live": "new"} and "starts with its present data" in said, "the app's path shows that it is a dump", said)
        wrap("rsync", "exit 11")
        check("--empty-rest restores without it" in muster(c, *restore, code=1), "a failed copy names the way out")
        define(c, ["data"], {**dump, "path": "data/other"})
        check("a dump of another 'path'" in muster(c, *restore, code=1) and "data/live" in files(c, "data"), "another path is refused")
        define(c, ["data"], BACKUP)
        check("the rest of that volume is empty" in muster(c, *restore), "another method gets a note")


def a_backup_that_shrinks_stops_pruning():
    def problems():
        return [text for text in c.get("/muster/status")["problems"] if "has shrunk" in text]

    backup = {**BACKUP, "keep": {"last": 1}}
    with Webhook() as hook, cluster.Cluster(QUICK, docker="") as c:
        muster(c, "alert", "add", "hook", *hook.options(c.dir))
        add_target(c)
        define(c, ["data", "media"], backup)
        (folder(c, "media") / "photo").write_text("x" * 500000)
        muster(c, "volume", "backup", "db")
        wait(lambda: instance(c).get("trial", {}).get("ok"), "the first backup is proven, which allows pruning")
        (folder(c, "data") / "rows").write_text("x" * 20000)
        muster(c, "volume", "backup", "db")
        good = instance(c)["backups"][0]["id"]
        check(not problems(), "growth is no problem")

        define(c, ["renamed", "media"], backup)
        said = muster(c, "volume", "backup", "db")
        check(len(problems()) == 1 and problems()[0] in said and "from 20 kB to 0 bytes in the volume 'data'" in said and good in said, "a large volume hides no loss", said)
        wait(lambda: any("has shrunk" in text for _, text in hook.taken), "an alert arrives")
        c.processes[0].kill()
        c.processes[0].start()
        c.wait_ready()
        wait(problems, "the next leader has the problem")
        muster(c, "volume", "backup", "db")
        check("before it shrank" in muster(c, "volume", "forget", "db", good, "--yes", code=1), "the backup with the data needs a flag")
        check(problems() and len(instance(c)["backups"]) == 4 and "nearly empty" in muster(c, "volume", "backups"), "a further small backup prunes nothing", instance(c))

        muster(c, "volume", "delete", *[v["id"] for v in c.get("/muster/volumes")["volumes"] if v["state"] == "dropped"])
        wait(lambda: len(c.get("/muster/volumes")["volumes"]) == 2, "the old volume is gone")
        (folder(c, "renamed") / "rows").write_text("new")
        said = muster(c, "volume", "restore", "db", f"--backup={good}")
        check(files(c, "renamed") == {"renamed/rows": "new"} and "volume 'data' is not restored" in said, "a renamed volume stays", said)

        muster(c, "volume", "backup", "db", "--accept-size")
        wait(lambda: instance(c).get("trial", {}).get("ok"), "the accepted backup is proven")
        muster(c, "volume", "backup", "db")
        check(not problems() and good not in json.dumps(instance(c)), "after the acceptance, old backups are pruned", instance(c))
        a_backup_is_deleted_by_name(c)


def a_backup_is_deleted_by_name(c):
    def stored():
        return {path.name[:8] for path in (c.dir / "safe/volumes/db.0/snapshots").iterdir()}

    define(c, ["renamed", "media"], {**BACKUP, "keep": {"last": 3}})
    muster(c, "volume", "backup", "db")
    newest, middle, proven = (one["id"] for one in instance(c)["backups"])
    check("--yes" in muster(c, "volume", "forget", "db", middle, code=1), "a script must confirm")
    for one, text in (newest, "the newest backup"), (proven, "passed a test restore"):
        check(text in muster(c, "volume", "forget", "db", one, "--yes", code=1), "a good backup needs a flag")
    check(stored() == {newest, middle, proven}, "a refusal deletes nothing")
    muster(c, "volume", "forget", "db", middle, "--yes")
    check(stored() == {newest, proven} == {one["id"] for one in instance(c)["backups"]}, "only that backup is gone", instance(c))
    muster(c, "volume", "forget", "db", proven, "--yes", "--allow-data-loss")
    wait(lambda: instance(c).get("trial", {}).get("backup") == newest, "another backup is proven in its place")
    c.accepted("DELETE", "/v2/apps/db")
    c.wait_gone("db")
    muster(c, "volume", "forget", "db", newest, "--yes", "--allow-data-loss")
    check(not list((c.dir / "safe/volumes/db.0/data").glob("*/*")) and not c.get("/muster/backups")["former"], "a deleted app's last backup frees all data")


def data_without_a_backup_is_named():
    def advice():
        return [line for line in muster(c, "status").splitlines() if "no backup" in line]

    with cluster.Cluster(docker="") as c:
        define(c, ["data"], None)
        check(not advice(), "there is no advice without a target")
        add_target(c)
        check(len(advice()) == 1 and "/db" in advice()[0] and "to: safe" in advice()[0], "the advice names the app and the target", advice())
        define(c, ["data"], None, "/pr/db", labels={"MUSTER_COMPOSE_PREVIEW": "/pr"})
        check("/pr/db" not in advice()[0], "a preview needs no backup", advice())
        loan = [{"containerPath": "lent", "app": "/db", "volume": "data"}]
        said = define(c, ["host-srv-0123abcd"], BACKUP, "/pinned", borrows=loan)
        check("'borrows[lent]' is not in the backup" in said and "'lent' is not in the backup" in muster(c, "volume", "backups"), "the borrowed volume is named", said)
        define(c, ["data"], BACKUP)
        check(not advice() and "lent" not in muster(c, "volume", "backups"), "the lender's backup ends both")
        check("no volume for data" in muster(c, "volume", "backup", "pinned", code=1), "the backup of a pin alone fails")


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    cluster.main(each_mount_with_each_method, a_restore_empties_nothing, a_dump_without_its_tag_empties_nothing_in_silence,
                 a_backup_that_shrinks_stops_pruning, data_without_a_backup_is_named, *cluster.if_long(a_restore_waits_for_the_watch_of_a_release))
