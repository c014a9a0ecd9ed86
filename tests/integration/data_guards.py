"""Each data guard of the leader, through each command and route that can propose the change. Run under with-dockerd.

The short form uses only the deployer's token."""
import json
import os
import re
import subprocess

import cluster
import people_kit
from access import files, signed_in
from cluster import Cluster, check, wait
from differential_kit import HOST, build, call

SERVICE = {"image": "busybox", "pull_policy": "never", "command": "sleep 1000", "stop_grace_period": "0s", "restart": "always", "x-muster": {"release": {"watchSeconds": 0}}}
TOKENS = {}
CODES = {"destroys": "anonymousVolume", "A second instance": "secondInstance", "muster compose -p": "secondService", "an empty volume": "splitData",
         "no longer gets": "unmountedVolume", "the new, empty directory": "replacedBindMount"}
USERS = ["deployer", *cluster.if_long("admin")]


class Project:
    def __init__(self, name, who):
        self.name, self.who = f"shop/{name}-{who}", who
        self.dir = C.dir / f"{name}-{who}"
        self.dir.mkdir()

    def __enter__(self):
        return self

    def __exit__(self, *error):
        C.ask("DELETE", f"/v2/groups/{self.name}?force=true")

    def write(self, services, **more):
        (self.dir / "compose.yaml").write_text(json.dumps({"services": {name: {**SERVICE, **keys} for name, keys in services.items()}, **more}))

    def attempt(self, way, body=None, who=None):
        """`way` is a command line, or a method and a path. "@" stands for the project. Returns whether it has worked, and the output."""
        words = way.replace("@", self.name).split()
        token = TOKENS[who or self.who]
        if words[0].isupper():
            status, headers, value = cluster.request(C.api, *words, body, headers=people_kit.bearer(token))
            return status < 300, f"{headers.get('Warning', '')} {value}"
        env = {**os.environ, "MUSTER_URL": f"http://ci:{token}@127.0.0.1:{C.api}", "HOME": str(C.dir)}
        done = subprocess.run([cluster.MUSTER, *words], env=env, cwd=self.dir, input=body or "", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
        return done.returncode == 0, done.stdout

    def do(self, way, body=None, **more):
        works, said = self.attempt(way, body, **more)
        check(works, f"the {self.who}'s `{way}` works", said)
        return said

    def up(self, flags=""):
        self.do(f"apply -f compose.yaml --name=@ {flags}")

    def state(self):
        apps = C.get(f"/v2/groups/{self.name}?embed=group.apps&embed=group.apps.tasks")["apps"]
        return {app["id"]: (app["version"], [task["id"] for task in app["tasks"]]) for app in apps}

    def refuses(self, words, ways, flag=r"allow[-=](data-loss|shared-data)"):
        code = next((code for start, code in CODES.items() if words.startswith(start)), None)
        before = self.state()
        for way, body in ways:
            works, said = self.attempt(way, body)
            check(not works and words in said and re.search(flag, said), f"the {self.who}'s `{way}` is refused, and names the way forward", body, said)
            check(not way.split()[0].isupper() or f"'code': '{code}" in said, f"`{way}` gets the code {code}", said)
            check(self.state() == before, f"`{way}` changes nothing", before, self.state())

    def definition(self, service, **changes):
        stored = C.get(f"/muster/apps/{self.name}/{service}")["definition"]
        return {**{key: value for key, value in stored.items() if key not in ("version", "versionInfo")}, **changes}

    def shell(self, service, line):
        return self.do(f"task exec @/{service} -- {line}", who="admin")


def changes_of_instances(p, service, count):
    return [(f"app scale @/{service} {count}", None),
            (f"app scale @/{service} {count} --force", None),
            (f"app set @/{service} instances={count}", None),
            (f"PUT /v2/apps/@/{service}", {"instances": count}),
            (f"PUT /v2/apps/@/{service}?force=true&keepGuards=true", {"instances": count}),
            (f"PATCH /v2/apps/@/{service}", {"instances": count}),
            ("POST /v1/apps/scale", {"id": f"{p.name}/{service}", "instances": count}),
            ("PUT /v2/apps", [{"id": f"/{p.name}/{service}", "instances": count}])]


def anonymous_volumes_are_not_destroyed():
    build("with-volume", "-", "FROM busybox\nVOLUME /data")
    for who in USERS:
        for number, keys in enumerate([{"image": "with-volume"}, *cluster.if_long({"volumes": ["/data"]})]):
            with Project(f"anonymous{number}", who) as p:
                def write(word, **more):
                    p.write({"db": {**keys, "environment": {"WORD": word}, "secrets": ["key"], **more}}, secrets={"key": {"file": "key"}})
                (p.dir / "key").write_text("one")
                write("first")
                p.up("--network=bridge")
                write("second")
                p.refuses("destroys the data", [("apply -f compose.yaml --name=@ --cancel-deployments --allow-shared-data", None),
                                                ("compose -p @ restart --cancel-deployments", None),
                                                ("POST /muster/apply?allow=cancel-deployments", {"definitions": [p.definition("db", env={})]})])
                p.refuses("destroys the data", [(f"{way} --force", None) for way in ("apply -f compose.yaml --name=@", "compose -p @ restart", "app restart @/db", "app set @/db cpus=0.2")])
                p.up("--force --allow-data-loss" if number else "--allow-data-loss")
                p.shell("db", "touch /data/order")
                first = C.get(f"/v2/apps/{p.name}/db/versions")["versions"][-1]
                p.refuses("destroys the data", [("compose -p @ up -d --force-recreate", None)])
                write("third")
                p.refuses("destroys the data", [
                    ("apply -f compose.yaml --name=@", None), ("compose -p @ up -d", None), ("compose -p @ restart", None), ("compose -p @ stop", None),
                    ("app restart @/db", None), ("app set @/db env.A=b", None), ("app rollback @/db", None), ("app rollback @", None), ("secret set @/key", "two"),
                    ("secret set @/key --force", "two"),
                    ("POST /v2/apps/@/db/restart", None), ("PUT /v2/apps/@/db", {"version": first}), ("PUT /v2/groups/@", {"scaleBy": 0}),
                    ("PUT /v2/groups/@", {"apps": [p.definition("db", env={})]}), ("POST /muster/apply", {"definitions": [p.definition("db", env={})]}),
                    *changes_of_instances(p, "db", 0)])
                p.shell("db", "test -e /data/order")
                p.do("compose -p @ rollback --allow-data-loss")
                p.do("secret set @/key --allow-data-loss", "two")
                p.do("compose -p @ down")
                write("third", **{"x-muster": {**SERVICE["x-muster"], "mounts": {"/data": "temporary"}}})
                p.up()
                p.do("compose -p @ restart")


def shared_data(p):
    """Each way to share data, as a mount and the file's volumes."""
    (p.dir / "outside").mkdir()
    call("docker", "volume", "create", "outside")
    for setting in f"volumes={p.dir}/outside", "volumes=outside":
        for service in "db", "postgres", "reader":
            p.do(f"approval add @/{service} {setting}", who="admin")
    return {"volume": ("data:/data", {"data": {}}), "path": (f"{p.dir}/outside:/data", {}), "external": ("outside:/data", {"outside": {"external": True}})}


def a_second_writer_needs_the_file_or_a_flag():
    for who in USERS:
        for kind in "volume", *cluster.if_long("path", "external"):
            with Project(kind, who) as p:
                mount, volumes = shared_data(p)[kind]
                writer, reader = {"volumes": [mount]}, {"volumes": [f"{mount}:ro"], "scale": 0}
                p.write({"db": writer, "reader": reader}, volumes=volumes)
                p.up()
                p.refuses("A second instance", changes_of_instances(p, "db", 2))

                p.write({"postgres": writer, "reader": reader}, volumes=volumes)
                twin = p.definition("db", id=f"/{p.name}/postgres", aliases=None)
                p.refuses(f"muster compose -p {p.name} stop db", [
                    ("apply -f compose.yaml --name=@", None), ("compose -p @ up -d", None), ("POST /v2/apps", twin), ("PUT /v2/apps/@/postgres", twin),
                    ("POST /muster/apply", {"definitions": [twin]})])
                p.write({"db": {}, "postgres": writer, "reader": reader}, volumes=volumes)
                p.refuses(f"muster compose -p {p.name} stop db", [("compose -p @ up -d", None), ("compose -p @ up -d postgres", None)])

                p.write({"postgres": writer, "reader": reader}, volumes=volumes)
                p.do("compose -p @ stop db")
                p.up()
                first = C.get(f"/v2/apps/{p.name}/db/versions")["versions"][-1]
                p.refuses(f"muster compose -p {p.name} stop postgres", [*changes_of_instances(p, "db", 1), ("PUT /v2/apps/@/db", {"version": first})])

                p.write({"db": writer, "postgres": writer, "reader": reader}, volumes=volumes)
                for way in "compose -p @ up -d db", "compose -p @ stop db", "compose -p @ start db", "app scale @/db 2 --allow-shared-data":
                    p.do(way)
                check(len(C.running(f"{p.name}/db")) == 2 and C.running(f"{p.name}/postgres"), "the sharing that the user has asked for runs")
                for way in "compose -p @ up -d --scale db=1", "compose -p @ rollback":
                    p.do(way)
                check(len(C.running(f"{p.name}/db")) == 2, "a rollback returns to that sharing")


def a_second_replica_does_not_split_the_data():
    with Project("split", "deployer") as p:
        def write(**more):
            p.write({"db": {"volumes": ["data:/data"], **more}, "files": {"volumes": ["./files:/files"]}, "cache": {"volumes": ["/cache"]}}, volumes={"data": {}})
        write()
        p.up()
        p.refuses("an empty volume at /data", [*changes_of_instances(p, "db", 2), ("compose -p @ up -d --scale db=2", None),
                                               ("compose -p @ scale db=2 --allow-shared-data", None)])
        p.refuses("an empty volume at /data", [("POST /muster/apply", {"definitions": [p.definition("db", instances=2)]}),
                                               ("POST /muster/apply", {"definitions": [p.definition("db", instances=2, compose=None)]})])
        p.refuses("an empty volume at /files", [("compose -p @ scale files=2", None)])
        write(scale=2)
        p.refuses("an empty volume at /data", [("compose -p @ up -d", None)])
        p.do("compose -p @ up -d --no-deps cache")
        write(**{"x-muster": {**SERVICE["x-muster"], "mounts": {"/data": {"shared": False}}}})
        for way in "up -d", "scale db=2", "scale cache=2", "scale files=2 --allow-data-loss", "scale files=1", "scale files=2":
            p.do(f"compose -p @ {way}")
        check([len(tasks) for _, tasks in p.state().values()] == [2, 2, 2], "the replicas that the user has asked for run", p.state())


def a_relative_path_keeps_its_data():
    with Project("moved", "deployer") as p:
        call("git", "init", "-q", str(p.dir))
        (p.dir / "deploy").mkdir()

        def up(file, *mounts):
            p.write({"db": {"volumes": mounts}})
            (p.dir / "compose.yaml").rename(p.dir / file)
            return f"apply -f {file} --name=@ --new-origin"
        p.do(up("compose.yaml", "./data:/data"))
        p.shell("db", "touch /data/order")
        moved = up("deploy/compose.yaml", "../data:/data", "./data:/other")
        for _ in "moves", "stays":
            p.do(moved)
            p.shell("db", "test -e /data/order -a ! -e /other/order")
        renamed = up("deploy/compose.yaml", "../storage:/data")
        p.refuses("the new, empty directory ../storage", [(renamed, None)], flag="--keep-mount-data.*--allow-data-loss")
        for flags in "--keep-mount-data", "":
            p.do(f"{renamed} {flags}")
            p.shell("db", "test -e /data/order")
        p.do(up("deploy/compose.yaml"))
        p.do(up("deploy/compose.yaml", "../storage:/data"))
        p.shell("db", "test -e /data/order")
        (p.dir / "fresh").mkdir()
        (p.dir / "fresh/.gitkeep").touch()
        fresh = up("deploy/compose.yaml", "../fresh:/data")
        p.refuses("the new, empty directory ../fresh", [(fresh, None)])
        works, said = p.attempt("compose -p @ -f deploy/compose.yaml run --rm db true")
        check(not works and "would start empty" in said, "a run does not create the empty directory", said)
        p.do(f"{fresh} --allow-data-loss")
        p.shell("db", "test ! -e /data/order")


def a_path_is_guarded_when_more_changes():
    with Project("changed", "deployer") as p:
        def keeps(service, path, words):
            p.write({service: {"volumes": [f"{path}:/data"]}})
            up = "compose -p @ up -d --remove-orphans"
            p.refuses(words, [(up, None)], flag="--keep-mount-data.*--allow-data-loss")
            for flag in "--keep-mount-data", "":
                p.do(f"{up} {flag}")
                p.shell(service, "test -e /data/order")
        p.write({"db": {"volumes": ["./data:/data"]}})
        p.up()
        p.shell("db", "touch /data/order")
        p.write({"web": {}})
        p.do("compose -p @ up -d --remove-orphans")
        check(not re.search(f"^/{p.name}/db ", p.do("app show @"), re.M), "the removed service is not among the project's apps")
        keeps("db", "./returned", "the new, empty directory ./returned")
        keeps("pg", "./renamed", "the data of ./returned in db")
        (p.dir / "documented").mkdir()
        (p.dir / "documented/README").write_text("data")
        keeps("pg", "./documented", "the new directory ./documented")
        p.write({"pg": {"volumes": ["./documented:/data"]}, "second": {"volumes": ["./second:/data"]}})
        check("the data of" not in p.do("compose -p @ up -d second"), "an unselected service is not taken for a renamed one")
        p.write({"pg": {"volumes": ["./documented:/data"]}, "third": {"volumes": ["./third:/data"]}})
        check("without the data of ./second" in p.do("compose -p @ up --dry-run"), "there is a warning if the old service keeps running")
        p.refuses("the new, empty directory ./third", [("compose -p @ up -d --remove-orphans", None)])
        p.do("compose -p @ up -d --remove-orphans --allow-data-loss")


def a_rename_is_guarded_when_the_target_changes_too():
    with Project("target", "deployer") as p:
        def write(*mounts, **others):
            p.write({"db": {"volumes": mounts}, **{name: {"volumes": [mount]} for name, mount in others.items()}})
        up = "compose -p @ up -d"
        (p.dir / "app.conf").write_text("settings")
        for name in "conf", "config":
            (p.dir / name).mkdir()
            (p.dir / name / "rule").write_text("settings")
        write("./data:/data", "./app.conf:/app.conf", "./conf:/conf")
        p.do(up)
        p.shell("db", "touch /data/order")
        # These changes are harmless. In turn: project files are renamed, a target moves, a single file goes, and a path goes to another service.
        write("./data:/data", "./config:/config")
        p.do(up)
        write("./data:/moved", "./config:/config", "./app.conf:/app.conf")
        p.do(up)
        write("./data:/moved", "./config:/config", "./logs:/logs")
        p.do(up)
        write("./data:/moved", "./config:/config", "./cache:/cache", shipper="./logs:/logs")
        p.do(f"{up} --allow-shared-data")

        kept = "./config:/config", "./cache:/cache"
        write("./storage:/storage", "./spool:/spool", *kept, shipper="./logs:/logs")
        p.refuses("the new, empty directory", [(up, None)], flag="--keep-mount-data.*--allow-data-loss")
        p.refuses("cannot tell which path", [(f"{up} --keep-mount-data", None)], flag="target /moved")
        write("./storage:/storage", *kept, shipper="./logs:/logs")
        p.refuses("the new, empty directory ./storage at /storage, in place of the data of ./data", [(up, None)])
        works, said = p.attempt("compose -p @ run --rm db true")
        check(not works and "would start empty" in said, "a run does not create the empty directory", said)
        for flag in "--keep-mount-data", "":
            p.do(f"{up} {flag}")
            p.shell("db", "test -e /storage/order")

        p.shell("db", "cp /config/rule /config/upload")
        (p.dir / "config").rename(p.dir / "site")
        write("./storage:/storage", "./site:/config", "./cache:/cache", shipper="./logs:/logs")
        p.refuses("without the files that services have written to ./config", [(up, None)], flag="--keep-mount-data.*--allow-data-loss")
        p.do(f"{up} --keep-mount-data")
        p.shell("db", "test -e /config/upload -a -e /config/rule")

        p.shell("db", "cp /config/rule /storage/order")
        for target in "/storage", "/elsewhere":
            write(target, "./site:/config", "./cache:/cache", shipper="./logs:/logs")
            p.refuses(f"the new volume {target}", [(up, None)], flag="muster volume copy.*--allow-data-loss")
        p.shell("db", "cp /config/rule /cache/entry")
        write("./storage:/storage", "./site:/config", shipper="./logs:/logs")
        p.do("compose -p @ up --wait")
        p.do("volume copy @:./cache/entry fetched", who="admin")
        check((p.dir / "fetched/entry").read_text() == "settings", "a dropped directory has the name that the file gave it")


def a_target_keeps_its_data_when_the_code_moves():
    with Project("nested", "deployer") as p:
        up = "compose -p @ up --wait"

        def write(*mounts, **others):
            p.write({"web": {"volumes": [*mounts, "./conf:/conf:ro"]}, **{name: {"volumes": [mount]} for name, mount in others.items()}})
            call("sh", "-ec", "git add -A; git -c user.name=a -c user.email=a@example.org commit -qm change --allow-empty", cwd=p.dir)

        def move_code(old, new):
            (p.dir / new).mkdir(exist_ok=True)
            (p.dir / old / "main").rename(p.dir / new / "main")
        call("git", "init", "-q", str(p.dir))
        (p.dir / ".gitignore").write_text("data/\nqueue/\n")
        (p.dir / "main").write_text("code")
        (p.dir / "conf").write_text("settings")
        write(".:/app")
        p.do(up)
        p.shell("web", "mkdir /app/data")
        p.shell("web", "cp /app/main /app/data/order")
        p.shell("web", "cp -r /app/data /app/__pycache__")
        p.shell("web", "cp /app/main /app/debug.log")
        for old, new in (".", "./src"), ("./src", "./src/app"), ("./src/app", "./src"):
            move_code(old, new)
            write(f"{new}:/app")
            p.refuses(f"written to {old}: data.", [(up, None)], flag="--keep-mount-data.*--allow-data-loss")
            for flag in "--keep-mount-data", "":
                p.do(f"{up} {flag}")
                p.shell("web", "test -s /app/data/order -a -s /app/main")
        move_code("./src", ".")
        write(".:/app")
        p.do(up)  # this path has created the volume
        p.shell("web", "test -s /app/data/order -a -s /app/main")

        write(".:/app", cache="./queue:/queue")
        p.do(up)
        p.shell("cache", "cp /etc/passwd /queue/job")
        write(".:/app", cache="./spool:/queue")
        p.refuses("written to ./queue: job.", [(up, None)], flag="by its old path.*--allow-data-loss")
        move_code(".", "app")
        write("./app:/app", cache="./queue:/queue")
        p.refuses("written to .: ", [(up, None)], flag="by its old path.*--allow-data-loss")
        p.refuses("./queue stays in that directory", [(f"{up} --keep-mount-data", None)], flag="without --keep-mount-data")
        for mounts in ["./app:/srv"], [".:/app", "./storage:/app/data"], [".:/app", "/app/data"], ["./app:/app:ro", "/var/db"]:
            write(*mounts, cache="./queue:/queue")
            p.refuses("without the files that services have written", [(up, None)], flag="--allow-data-loss")
        for mounts in [], ["./app:/app/app"]:
            write(*mounts, cache="./queue:/queue")
            p.refuses("would no longer get the files", [(up, None)], flag=r"The mount \./(\w+):/app/\1 would keep(?s:.*)--allow-data-loss")
        write(".:/app", f"{p.dir}:/app/data", cache="./queue:/queue")
        works, said = p.attempt(up, who="admin")
        check(not works and "written to ./data: order." in said, "a path of the host hides no data", said)
        (p.dir / "data").mkdir()
        (p.dir / "data/local").write_text("of the laptop")
        (p.dir / "app/data").mkdir()
        (p.dir / "app/data/local").write_text("of the laptop")
        (p.dir / "old/data").mkdir(parents=True)
        (p.dir / "old/data/local").write_text("of the laptop")
        write("./app:/app", "./data:/app/data", "./queue:/app/queue", cache="./queue:/queue")
        p.do(up)
        p.shell("web", "test -s /app/data/order -a -s /app/main")
        p.shell("cache", "test -s /queue/job")
        check(not [path for path in cluster.files_below(C.dir) if path.name == "local" and p.dir not in path.parents], "no ignored file is sent")
        write("./app:/app", cache="./queue:/queue")
        p.refuses("written to ./data: order.", [(up, None)], flag="--allow-data-loss")


def the_bridge_form_does_not_drop_a_volume():
    for who in USERS:
        with Project("form", who) as p:
            p.write({"db": {"volumes": ["/data"]}})
            p.up("--network=bridge")
            p.up("--network=private --allow-data-loss")
            p.refuses("no longer gets the volume", [("apply -f compose.yaml --name=@ --network=bridge", None), ("app rollback @/db", None), ("app rollback @", None)])


def other_apps_get_only_warnings():
    with Project("plain", "admin") as p:
        docker = {"image": "busybox", "parameters": [{"key": "volume", "value": "/cache"}, {"key": "volume", "value": "plain:/data"}]}
        p.do("POST /v2/apps", {"id": f"{p.name}/a", "cmd": "sleep 1000", "cpus": 0.1, "taskKillGracePeriodSeconds": 0, "container": {"type": "DOCKER", "docker": docker}})
        C.wait_quiet()
        check("destroys the data" in p.do("app restart @/a"), "a restart warns")
        check("A second instance" in p.do("PUT /v2/apps/@/a", {"instances": 2}), "scaling warns")


if __name__ == "__main__":
    check(cluster.DOCKER_SOCKET, "the test runs under with-dockerd")
    cluster.use_cheaper_programs()
    call("sh", "-ec", f"ip link add lan0 type bridge; ip addr add {HOST}/24 dev lan0; ip link set lan0 up")
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret", key="5a" * 32) as f, signed_in("ops", "ops-secret"):
        with Cluster(two_processes=True, agent_flags=["--services", "--gateway", f"--credential=file://{f['agent']}"],
                     flags=["--zk_max_versions=3", f"--credentials={f['users']}", f"--secrets_key={f['key']}", *people_kit.CLOSED]) as C:
            people_kit.wait_loaded(C.api)
            wait(lambda: C.get("/muster/network")["is_ready"], "the private network is ready")
            TOKENS.update(admin=people_kit.token(C.api, "admin", "admin"), deployer=people_kit.token(C.api, "deployer", "deployer", apps="/shop"))
            try:
                cluster.main(anonymous_volumes_are_not_destroyed, a_second_writer_needs_the_file_or_a_flag, a_second_replica_does_not_split_the_data, a_relative_path_keeps_its_data,
                             a_path_is_guarded_when_more_changes, a_rename_is_guarded_when_the_target_changes_too, a_target_keeps_its_data_when_the_code_moves,
                             *cluster.if_long(the_bridge_form_does_not_drop_a_volume, other_apps_get_only_warnings))
            except SystemExit as end:
                if end.code:  # the cluster then prints its log
                    raise
