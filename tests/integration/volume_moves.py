"""Moves that meet trouble: a new host that cannot launch the instance, and an old host with a full disk. Also the warning before more instances."""
import contextlib
import json
import os
import pathlib
import re
import shlex
import subprocess

import cluster
from cluster import check, main, request, wait
from ha_backups import DISK, begin, end, open_gate, until_it_stops, writer

SECRETS = {"p": {"source": "password"}}
VARIABLE = {"P": {"secret": "p"}}


class Hosts(cluster.Cluster):
    """The agent `old` runs from the beginning, and `new` after join(). Both have the secret."""

    def __init__(self, docker=""):
        super().__init__(docker=docker, two_processes=True)
        shared = [word for word in self.processes.pop().args if word.startswith(("--master", "--ip", "--resources", "--containerizers", "--docker"))]
        self.hosts = {}
        for name, port in zip(("old", "new"), cluster.free_ports(2)):
            self.secret(name).parent.mkdir()
            self.secret(name).write_text("text")
            own = [f"--port={port}", f"--hostname={name}", f"--work_dir={self.dir}/{name}", f"--cgroups_root={self.dir.name}-{name}"]
            self.hosts[name] = cluster.Process(["agent", *shared, *own, f"--secrets_dir={self.secret(name).parent}"], self.dir / f"{name}.log")
        self.processes.append(self.hosts["old"])

    def secret(self, host):
        return self.dir / f"secrets-{host}" / "password"

    def wait_hosts(self):
        def are_there():
            with contextlib.suppress(OSError):
                return self.ask("GET", "/muster/backups")[0] == 200 and request(self.port, "GET", "/state")[2].get("activated_slaves") == 2
        wait(are_there, "both agents take tasks")

    def join(self):
        self.wait_quiet()
        self.processes.append(self.hosts["new"])
        self.hosts["new"].start()
        self.wait_hosts()

    def run(self, *words, code=0):
        done = subprocess.run([cluster.MUSTER, *words, f"--url=127.0.0.1:{self.api}"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        check(code in (None, done.returncode), f"{words} ends with {code}", done.returncode, done.stdout)
        return " ".join(done.stdout.split())

    def wait_rows(self, host):
        """Wait until /db runs on that host with all rows that it has ever written. Return their file."""
        def has_all():
            with contextlib.suppress(FileNotFoundError):
                rows = (self.dir / "db.rows").read_text()
                if any(t["host"] == host and rows.endswith(f"start {t['id']}\n") for t in self.running("db")):
                    return [p for p in self.dir.glob(f"{host}/volumes/roles/*/db*/rows") if p.read_text() == rows]
        return wait(has_all, f"db runs on {host} with all its rows")[0]


def database(c, **more):
    return {**writer(c, "db"), "container": DISK, "secrets": SECRETS, "env": VARIABLE, **more}


def pod(**more):
    container = {"name": "c", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "exec sleep 1000"}}, "volumeMounts": [{"name": "data", "mountPath": "data"}]}
    return {"id": "/pod", "containers": [container], "volumes": [{"name": "data", "persistent": {"size": 10}}], **more}


def task_ids(c):
    return {t["id"] for t in request(c.port, "GET", "/tasks")[2]["tasks"] if t["state"] == "TASK_RUNNING"}


def nothing_stops_for_a_host_that_cannot_launch():
    with Hosts() as c:
        folder = c.dir / "folder"
        folder.mkdir()
        mount = {"containerPath": "outside", "hostPath": str(folder), "mode": "RO"}
        c.accepted("POST", "/v2/apps", database(c, container={**DISK, "volumes": [*DISK["volumes"], mount]}))
        c.accepted("POST", "/v2/pods", pod(secrets=SECRETS, environment=VARIABLE))
        c.accepted("POST", "/v2/apps", {"id": "/files", "holdsOnly": True, "container": DISK})
        c.accepted("POST", "/v2/apps", {**writer(c, "web"), "secrets": SECRETS, "borrows": [{"containerPath": "data", "app": "/files", "volume": "data"}],
                                        "container": {"type": "MESOS", "volumes": [{"containerPath": "key", "secret": "p"}]}})
        c.secret("new").unlink()
        c.join()
        before = task_ids(c)
        for words in ("volume", "move", "db"), ("volume", "move", "pod"), ("volume", "move", "files"), ("node", "drain", "old", "--move-volumes"):
            said = c.run(*words, code=1)
            check("new cannot launch" in said and "password" in said, "the command names the cause", said)
        c.secret("new").write_text("text")
        folder.rename(c.dir / "away")
        check(str(folder) in c.run("volume", "move", "db", code=1), "a missing host path is found")
        check(len(before) == 3 and task_ids(c) == before, "no task has stopped")
        folder.mkdir()
        pin = {"containerPath": "host-srv-0a1b2c3d", "mode": "RW", "persistent": {"size": 2}}  # as for a Compose service that writes to /srv
        c.accepted("POST", "/v2/apps", {**writer(c, "pinned"), "container": {**DISK, "volumes": [pin]}})
        c.wait_quiet()
        check("a path of the host" in c.run("volume", "move", "pinned", code=1), "no service leaves its files behind unasked")
        c.run("volume", "move", "pinned", "--force")
        c.accepted("DELETE", "/v2/apps/pinned")
        c.wait_quiet()
        c.run("node", "drain", "old", "--move-volumes")
        c.wait_rows("new")


def docker_creates_a_container_and_starts_none():
    with Hosts(docker=None) as c:
        folder = c.dir / "folder"
        folder.mkdir()
        docker = {"image": "busybox", "parameters": [{"key": "mount", "value": f"type=bind,source={folder},target=/out"}]}
        c.accepted("POST", "/v2/apps", database(c, cmd="echo start >>/out/starts; exec sleep 1000", taskKillGracePeriodSeconds=0,
                                                container={**DISK, "type": "DOCKER", "docker": docker}))
        c.join()
        before = task_ids(c)
        folder.rename(c.dir / "away")
        said = wait(lambda: "no place" not in (text := c.run("volume", "move", "db", code=1)) and text, "the new agent has found its engine")
        check("new cannot launch" in said and str(folder) in said and task_ids(c) == before, "the engine's refusal comes before the stop", said)
        (c.dir / "away").rename(folder)
        c.run("volume", "move", "db")
        wait(lambda: (folder / "starts").read_text() == "start\n" * 2, "only the two tasks have started")
        c.accepted("DELETE", "/v2/apps/db")
        wait(lambda: c.dir.name not in json.dumps(cluster.docker_containers(False)), "no container is left")


def move_without_secret(c, meanwhile=lambda: None):
    """The new host loses the secret after it has been asked."""
    c.secret("new").write_text("text")
    path = until_it_stops(c, "move")
    c.secret("new").unlink()
    meanwhile()
    open_gate(c)
    return path


def an_instance_that_never_started_goes_back():
    def operate(verb):
        node = next(a["id"] for a in request(c.port, "GET", "/state")[2]["slaves"] if a["hostname"] == "old")
        c.accepted("POST", "/muster/operator", {"type": f"{verb.upper()}_AGENT", f"{verb}_agent": {"agent_id": {"value": node}}})

    def stuck_move():
        path = move_without_secret(c, lambda: operate("deactivate"))
        wait(lambda: all(part in c.get(path).get("note", "") for part in ("password", "takes no tasks")), "the note has the failure and the obstacle")
        return path

    with Hosts() as c:
        c.accepted("POST", "/v2/apps", database(c, backoffFactor=1))
        c.join()
        rows = c.wait_rows("old")
        check("password" in end(c, move_without_secret(c), "has returned")["reason"], "the result has the launch's failure")
        check(c.wait_rows("old") == rows, "it has its former volume")

        path = stuck_move()
        c.processes[0].kill()
        c.processes[0].start()
        c.wait_hosts()
        operate("reactivate")
        end(c, path, "has returned")
        c.wait_rows("old")

        path = stuck_move()
        wait(lambda: len(found := list(c.dir.glob("new/volumes/roles/*/db*"))) == 1 and found, "the new host has one volume")[0].joinpath("late").touch()
        operate("reactivate")
        advice = end(c, path, "something has written")["reason"]
        c.run(*advice.split(": muster ")[-1].split())
        check(c.wait_rows("old").with_name("late").exists(), "the advised command brings the newer data")

        stuck_move()
        said = c.run("volume", "cancel", "db", code=1)
        check("is down" in said and "--to=old" in said, "a cancel that cannot help says so", said)


def a_cancel_brings_a_pod_back():
    with Hosts() as c:
        definition = pod(id="/db", secrets=SECRETS, environment=VARIABLE, scheduling={"backoff": {"backoff": 300}})
        definition["containers"][0].update(exec={"command": {"shell": writer(c, "db")["cmd"]}}, lifecycle={"killGracePeriodSeconds": 600})
        c.accepted("POST", "/v2/pods", definition)
        c.join()
        wait((c.dir / "db.rows").exists, "the pod runs")
        path = move_without_secret(c)
        wait(lambda: "password" in json.dumps(c.get(path)), "the launch fails")
        said = c.run("volume", "cancel", "db", code=None)
        # On a slow machine, the move may have gone back by itself.
        check("has returned" in said or "password" in c.get(path)["reason"], "the command says where the instance is", said)
        wait(lambda: [p.read_text().count("start") for p in c.dir.glob("old/volumes/roles/*/*/rows")] == [2], "the pod runs in its old volume")


def a_move_is_not_done_while_its_borrower_fails():
    with Hosts() as c:
        borrows = [{"containerPath": "data", "app": "/files", "volume": "data"}]
        c.accepted("POST", "/v2/apps", {"id": "/files", "holdsOnly": True, "container": DISK})
        c.accepted("POST", "/v2/apps", {**writer(c, "db"), "secrets": SECRETS, "env": VARIABLE, "borrows": borrows, "backoffFactor": 1})
        c.join()
        wait((c.dir / "db.rows").exists, "the borrower runs")
        (c.dir / "gate").touch()
        path = begin(c, "move", "/files")
        wait((c.dir / "stopping").exists, "the borrower is told to stop")
        c.secret("new").unlink()
        open_gate(c)
        result = end(c, path, "password")
        check(result["down"] and "/db" in result["reason"], "the result names the borrower", result)
        c.run(*result["reason"].split(": muster ")[-1].split())
        wait(lambda: [t["host"] for t in c.running("db")] == ["old"], "the advised command brings it back")
        c.secret("new").write_text("text")
        end(c, begin(c, "move", "/files"))
        check([t["host"] for t in c.running("db")] == ["new"], "the borrower runs when the move is done")


def a_volume_leaves_a_full_disk():
    c = Hosts()
    disk = c.dir / "old"
    disk.mkdir()
    c.hosts["old"].prefix = ("unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o size=4m,nr_inodes=300 none {disk} && exec "$@"', "sh")
    c.hosts["old"].args.append("--disk_watch_interval=1secs")
    with c:
        c.accepted("POST", "/v2/apps", database(c))
        c.join()
        wait(lambda: (c.dir / "db.rows").exists() and (c.dir / "db.rows").read_text(), "the first row is written")
        inside = f"/proc/{c.hosts['old'].popen.pid}/root{disk}"
        subprocess.run(["sh", "-c", f"cd {inside} && {{ head -c 5M /dev/zero >filler; touch $(seq 300); }}"], capture_output=True)
        check(os.statvfs(inside).f_bavail + os.statvfs(inside).f_favail == 0, "no block and no inode is free")
        wait(lambda: any(not a["resources"].get("cpus") for a in request(c.port, "GET", "/state")[2]["slaves"]), "the agent has withdrawn its resources")
        end(c, begin(c, "move"))
        c.wait_rows("new")


def a_volume_that_has_filled_its_host_is_removed_after_its_move():
    c = Hosts()
    disk = c.dir / "old"
    disk.mkdir()
    c.processes[0].args += ["--supplies_disk_percent=90", "--supplies_interval=100ms"]
    c.hosts["old"].prefix = ("unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o size=16m none {disk} && exec "$@"', "sh")
    c.hosts["old"].args.append("--disk_watch_interval=1secs")
    with c:
        c.accepted("POST", "/v2/apps", database(c))
        c.join()
        wait(lambda: (c.dir / "db.rows").exists() and (c.dir / "db.rows").read_text(), "the first row is written")
        inside = pathlib.Path(f"/proc/{c.hosts['old'].popen.pid}/root{disk}")
        [volume] = inside.glob("volumes/roles/*/db*")
        (volume / "table").write_bytes(b"x" * (13 << 20))
        wait(lambda: (inside / "reserve").exists() and (inside / "reserve").stat().st_size, "the agent has a reserve")
        subprocess.run(["sh", "-c", 'yes >>"$0"', volume / "table"], capture_output=True)
        wait(lambda: any(not a["resources"].get("cpus") for a in request(c.port, "GET", "/state")[2]["slaves"]), "the agent has withdrawn its resources")
        size = (volume / "table").stat().st_size
        check((inside / "reserve").exists(), "the running task does not get the reserve")
        end(c, begin(c, "move"))
        wait(lambda: os.statvfs(inside).f_bavail > os.statvfs(inside).f_blocks / 2, "the old copy is gone", 180)
        check([p.stat().st_size for p in c.dir.glob("new/volumes/roles/*/db*/table")] == [size], "the new host has the data")


def service(name, own, *shared):
    """Like the translation of a Compose service, which writes the file `row` into each empty volume."""
    return {"id": f"/shop/{name}", "cpus": 0.1, "mem": 32, "compose": {"service": name}, **owner(*own),
            "cmd": "".join(f"test -e {each}/row || echo saved >{each}/row; " for each in (*own, *shared)) + "exec sleep 1000",
            "borrows": [{"containerPath": each, "app": "/shop/volumes", "volume": each} for each in shared]}


def owner(*names):
    volumes = [{"containerPath": name, "mode": "RW", "persistent": {"size": 16}} for name in names]
    return {"container": {"type": "MESOS", "volumes": volumes}, **({"backup": {"to": "safe", "schedule": "0 0 29 2 *"}} if names else {})}


def hosts_with_backups():
    c = Hosts()
    subprocess.run([cluster.MUSTER, "secret", "key", "create", c.dir / "key"], check=True, capture_output=True)
    c.processes[0].args.append(f"--secrets_key={c.dir}/key")
    (c.dir / "safe").mkdir()
    return c


def commands_take_projects_services_and_names():
    with hosts_with_backups() as c:
        def listed(word):
            return {row["path"]: row for row in json.loads(c.run("volume", "list", word, "--json")) if row["state"] not in ("kept", "releasing")}

        def files():
            return {name: path for name, row in listed("shop").items() for path in cluster.paths(c.dir / row["host"], f"volumes/roles/*/{row['id']}/row")}

        def restores(line, wanted, code=0):
            for path in files().values():
                path.write_text("later\n")
            said = c.run("volume", "restore", *line.split(), code=code)
            check({name for name, path in files().items() if path.read_text() == "saved\n"} == set(wanted.split()), f"'{line}' restores: {wanted}", said)
            return said
        holder = {"id": "/shop/volumes", "holdsOnly": True, "labels": {"MUSTER_COMPOSE_HOLDER": "true"}, **owner("media", "logs")}
        c.accepted("PUT", "/v2/apps", [holder, service("db", ["data"], "media", "logs"), service("web", [], "media")])
        c.join()
        wait(lambda: len(files()) == 3, "each volume has its file")
        for word, names in {"shop/db": "data logs media", "shop/web": "media", "shop:logs": "logs", "shop/web:logs": ""}.items():
            check(sorted(listed(word)) == names.split(), f"the volumes of {word}", listed(word))
        c.run("volume", "move", "shop:absent", code=4)
        check("move /shop --to=HOST --force" in c.run("volume", "move", "shop/db", code=5), "only the user may skip the leader's checks")
        c.run("volume", "move", "shop/web", "--force")
        check({row["host"] for row in listed("shop").values()} == {"new"} and len(files()) == 3, "all volumes that are tied together have moved")
        check([task["host"] for name in ("db", "web") for task in c.wait_running(f"shop/{name}", 1)] == ["new", "new"], "the services follow")
        if cluster.IS_SHORT:
            return
        c.run("backup", "target", "add", "safe", c.dir / "safe")
        c.run("volume", "backup", "shop:data")
        c.run("volume", "backup", "shop:media")
        backup = json.loads(c.run("volume", "backups", "shop/web", "--json"))["instances"][0]["backups"][0]["id"]
        restores("shop --backup=latest", "data logs media")
        restores("shop --backup=latest --detach", "", code=2)
        check("name the project" in restores("shop/db --backup=latest --force", "data"), "the way to the shared volumes is named")
        restores("shop:data --backup=latest", "data")
        restores(f"shop --backup={backup}", "logs media")
        restores("shop/web --backup=latest", "", code=5)
        restores("shop/web --backup=latest --force", "", code=5)
        restores("shop/web --backup=latest --allow-data-loss", "logs media")
        check("idle" not in c.run("volume", "backups"), "no volume is idle")
        for name in "db", "web":
            c.run("app", "scale", f"shop/{name}", "0")
        check("/shop/db (idle volume)" in c.run("volume", "backups"), "the backup of an idle volume is labelled")
        said = restores("shop --node=old", "", code=5)
        commands = [shlex.split(line) for line in re.findall(r"muster (volume restore .*?) # kept", said)]
        check(len(commands) == 2, "the copies that the move has left are only offered", said)
        for words in commands:
            c.run(*words)
        c.run("app", "scale", "shop/db", "1")
        check(c.running("shop/db")[0]["host"] == "old" and [path.read_text() for path in files().values()] == ["saved\n"] * 3, "the project has its kept data")


def a_restore_is_done_when_the_service_is_ready():
    with hosts_with_backups() as c:
        def restore(word, code):
            said = c.run("volume", "restore", word, "--backup=latest", code=code)
            return said, [{}, *(one for one in c.get("/muster/backups")["operations"] if one["kind"] == "restore")][-1]
        gate = c.dir / "gate"
        gate.touch()
        checks = [{"protocol": "COMMAND", "command": {"value": "sleep 1; test -e started"}, "intervalSeconds": 1, "delaySeconds": 0}]
        db = {**service("db", ["data"]), "healthChecks": checks}
        db["cmd"] = f"test -e {gate} || {{ sleep 2; exit 1; }}; touch started; {db['cmd']}"
        uploads = {key: value for key, value in service("uploads", ["files"]).items() if key != "backup"}
        c.run("backup", "target", "add", "safe", c.dir / "safe")
        c.accepted("PUT", "/v2/apps", [db, uploads])
        c.wait_quiet()
        c.run("volume", "backup", "shop")
        said, last = restore("shop", 5)
        check("restore shop/db --backup" in said and not last, "a restore that would mix old and new data names the parts, and does not begin", said, last)
        said, last = restore("shop/db", 0)
        check(last["state"] == "done" and c.get("/muster/apps/shop/db")["healthy"] == 1, "the command has waited for the health check", said, last)
        gate.unlink()
        c.join()
        said = c.run("node", "drain", "old", "--move-volumes", code=1)
        moves = [one for one in c.get("/muster/backups")["operations"] if one["kind"] == "move"]
        check("has not begun" in said and {one["app"]: one["state"] for one in moves} == {"/shop/db": "failed", "/shop/uploads": "done"},
              "a drain waits for the services that it has moved", said, moves)
        said = c.run("node", "drain", "old", "--move-volumes", "--gone", "--yes", code=1)
        check("has not begun" in said, "a repeated drain keeps the host with the old copy", said)
        said, last = restore("shop/db", 1)
        check(last["state"] == "failed" and "/shop/db" in last["reason"] and "is done" not in said, "the record has the command's result", said, last)
        c.run("volume", "restore", "shop/db", "--backup=latest", "--detach")
        wait(lambda: any(one["kind"] == "restore" and one["id"] != last["id"] and "/shop/db was not ready" in one.get("reason", "") for one in c.get("/muster/backups")["operations"]),
             "the leader records the same result without a waiting command", 120)
        undo = re.search(r"'muster (volume restore \w+)'", said)
        check(undo, "a failed restore says how to undo it", said)
        gate.touch()
        c.run(*undo[1].split())


def data_under_a_former_key_is_not_mistaken():
    with hosts_with_backups() as c:
        def deploy(name, keys):
            labels = {f"MUSTER_COMPOSE_VOLUME_{path}": f"{key} own-{key}" for path, key in keys.items()}
            c.accepted("POST", "/v2/apps", {**service(name, list(keys)), "labels": labels})
            c.wait_quiet()
        c.run("backup", "target", "add", "safe", c.dir / "safe")
        deploy("a", {"v": "pg", "second": "v"})
        wait(lambda: len(list(cluster.paths(c.dir / "old", "volumes/roles/*/*/row"))) == 2, "each volume has its file")
        c.run("volume", "backup", "shop/a")
        c.run("app", "scale", "shop/a", "0")
        (c.dir / "copied").write_text("new")
        c.run("volume", "copy", c.dir / "copied", "shop/a:v")
        check(["#second#" in str(path) for path in cluster.paths(c.dir / "old", "volumes/roles/*/*/copied")] == [True], "a copy goes by the present key")
        c.accepted("DELETE", "/v2/apps/shop/a")
        deploy("b", {"pg": "pg", "second": "v"})
        wait(lambda: [row["state"] for row in c.get("/muster/volumes")["volumes"]].count("kept") >= 2, "the data is kept")
        said = c.run("volume", "restore", "shop", code=None)
        check("kept volume 'v' of /shop/a" in said and "' /shop/b --node" in said, "kept data of former names is pointed out", said)
        said = c.run("volume", "restore", "shop/a", "shop/b", "--backup=latest")
        check("not restored" not in said and "stays as it is" not in said, "the backup of a renamed volume goes by its present key", said)


def a_retired_owner_is_verified_only_like_its_own_group():
    with hosts_with_backups() as c:
        c.run("backup", "target", "add", "safe", c.dir / "safe")
        lender = service("volumes", ["data"])
        lender["backup"]["verify"] = {"schedule": "0 0 29 2 *", "cmd": "true"}
        c.accepted("POST", "/v2/apps", lender)
        c.wait_quiet()
        c.run("volume", "backup", "shop/volumes")
        c.accepted("PUT", "/v2/apps/shop/volumes", {"instances": 0, "compose": {"service": "volumes", "onlyVolumes": True}})
        c.wait_quiet()
        for name, code in ("other/db", 1), ("db", 0):
            c.accepted("POST", "/v2/apps", {**service(name, [], "data"), "instances": 0})
            c.run("volume", "verify", "shop/volumes", code=code)


def new_volumes_avoid_a_nearly_full_disk():
    c = Hosts()
    c.processes[0].args += ["--supplies_interval=100ms"]
    for name, size in ("old", "500m"), ("new", "40g"):
        (c.dir / name).mkdir()
        c.hosts[name].prefix = ("unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o size={size} none {c.dir / name} && exec "$@"', "sh")
    with c:
        def place(name, **more):
            c.accepted("POST", "/v2/apps", {"id": name, "cpus": 0.01, "mem": 32, "cmd": "exec sleep 1000", "container": DISK, **more})
            return sorted(task["host"] for task in c.wait_running(name, more.get("instances", 1)))
        c.join()
        wait(lambda: all(node["disks"] for node in c.get("/muster/nodes")["nodes"]), "both disks are measured")
        check([place(f"single{n}") for n in range(5)] == [["new"]] * 5, "the host with free space gets the volumes")
        check(place("pair", instances=2) == ["new", "old"], "replicas still spread")
        check(place("bound", constraints=[["hostname", "IS", "old"]]) == ["old"], "a nearly full host is better than none")


def more_instances_are_announced():
    with Hosts() as c:
        def file(definition):
            (c.dir / "app.json").write_text(json.dumps(definition))
            return str(c.dir / "app.json")

        def warns(*words):
            return "new, empty volumes" in c.run(*words, "--force", "--detach")
        app = {"id": "/shop/db", "cmd": "true", "cpus": 100, "mem": 32, "container": DISK}  # it fits nowhere, so nothing starts
        c.accepted("POST", "/v2/apps", {**app, "instances": 0})
        c.accepted("POST", "/v2/apps", {"id": "/web", "cmd": "true", "cpus": 100})
        c.accepted("POST", "/v2/pods", pod())
        check(not warns("app", "scale", "shop/db", "1") and not warns("app", "scale", "web", "2"), "these split nothing")
        check(warns("app", "scale", "shop/db", "2") and warns("app", "scale", "pod", "2"), "app scale")
        check(warns("app", "set", "shop/db", "instances=3"), "app set")
        check(warns("app", "create", "--replace", file({**app, "instances": "4"})), "app create")
        check(warns("app", "create", "--replace", file([{**app, "instances": 5}])), "an import")
        check(warns("apply", "-f", file({**app, "instances": 6})), "apply")
        check(warns("apply", "-f", file(pod(scaling={"instances": 3}))), "apply of a pod")
        check(not warns("app", "scale", "shop/db", "5"), "fewer instances")
        copies = {**app, "instances": 7, "portDefinitions": [{"port": 0, "name": "sql"}], "expose": [{"port": "sql", "as": 5432, "roleCheck": {"path": "/primary"}}]}
        check(not warns("apply", "-f", file(copies)) and not warns("app", "scale", "shop/db", "8"), "clients of an app with a role reach only the holder")
        check(warns("apply", "-f", file({**copies, "instances": 9, "expose": []})), "the check goes")
        c.run("apply", "-f", file({**copies, "expose": [{"port": "sql", "as": 5432}]}), "--force", "--detach")
        check(not warns("apply", "-f", file({**copies, "instances": 8})), "an entry gets the check")


if __name__ == "__main__":
    main(nothing_stops_for_a_host_that_cannot_launch, *cluster.if_docker(docker_creates_a_container_and_starts_none), an_instance_that_never_started_goes_back,
         a_cancel_brings_a_pod_back, a_move_is_not_done_while_its_borrower_fails, a_volume_leaves_a_full_disk, more_instances_are_announced,
         a_volume_that_has_filled_its_host_is_removed_after_its_move,
         commands_take_projects_services_and_names, new_volumes_avoid_a_nearly_full_disk,
         *cluster.if_long(a_restore_is_done_when_the_service_is_ready, data_under_a_former_key_is_not_mistaken, a_retired_owner_is_verified_only_like_its_own_group))
