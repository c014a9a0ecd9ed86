"""The volumes of a Compose project through several releases. A stand-in for the master stores the definitions, and gives each app a home."""
import contextlib
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading

import cluster
from cluster import check

MUSTER = os.path.abspath(cluster.MUSTER)


def without_description(app):
    """A new description restarts nothing, so the leader reports no update for it."""
    return {key: value for key, value in app.items() if key != "compose"}


class Master(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self):
        p, path = self.server.project, self.path.split("?")[0]
        raw = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if path.endswith("/files"):  # Each volume is empty.
            return self.reply(b"".join(b"? 0 0 0 0 0 0 0 - *\0%s\0\0" % name for name in raw.split(b"\0")[1::3]))
        if self.command == "PUT":  # A secret.
            return self.reply(b"{}")
        body = json.loads(raw or "{}")
        if path == "/muster/image-facts" and body["image"] == "db-slow" and not p.said.startswith("asked"):  # An agent's first answer is "not yet".
            p.said = "asked"
            return self.reply(b"{}", 202)
        if path == "/muster/image-facts" and body["image"] == "closed":
            return self.reply(b'{"message": "The registry wants a login."}', 422)
        if path in p.answers and p.answers[path] is None:  # The leader lacks that plugin.
            return self.reply(b"", 404)
        if path == "/muster/releases":
            return self.reply(b"{}", 501)
        if path == "/muster/apply":
            p.sent = {app["id"].split("/")[-1]: app for app in body["definitions"][0].get("apps", [])}
        elif path == "/muster/jobs" and self.command == "POST":
            p.jobs = body["jobs"]
        for task in *p.sent.values(), *(entry["job"]["run"] for entry in p.jobs):
            task["compose"].pop("source", None)  # No response contains it.
        changes = [{"id": app["id"], "action": "update", "replaces": [{"id": "t", "host": "one"}]} for name, app in p.sent.items()
                   if without_description(app) != without_description(p.apps.get(name, {}))]
        stored = [{"instances": 1, **app, "tasks": [{"id": f"{name}.1", "host": p.hosts.get(name, "one")}] * app.get("instances", 0)} for name, app in p.apps.items()]
        answer = {"/v2/groups/shop": {"apps": stored}, "/muster/volumes": {"volumes": p.rows}, "/muster/network": {"is_ready": True},
                  "/muster/image-facts": {"volumes": ["/var/db"] if body.get("image", "").startswith("db") else []},
                  "/muster/apply": {"apps": changes, "changed": bool(changes)}, "/muster/secrets": {"key": "k"}, **p.answers}.get(path, {})
        return self.reply(json.dumps(answer).encode())

    def reply(self, data, status=200):
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = answer


class Project:
    def __init__(self, folder, port):
        self.folder, self.port = folder, port
        self.answers, self.printed = {}, ""
        self.volumes = {"v": None, "w": None}
        self.apps, self.sent, self.jobs, self.rows, self.hosts, self.said = {}, {}, [], [], {}, ""

    def put(self, name, text="text"):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def run(self, line, **services):
        """Each service is the list of its volumes, or a map with further keys."""
        full = {name: {"image": "app", **({"volumes": s} if isinstance(s, list) else s)} for name, s in services.items()}
        self.put("compose.yaml", json.dumps({"services": full, "volumes": self.volumes}))
        done = subprocess.run([MUSTER, *line.split(), "-f", self.folder / "compose.yaml", "--name=shop", f"--url=127.0.0.1:{self.port}"], text=True, timeout=60,
                              env={"PATH": str(self.folder.parent / "bin")}, stdin=subprocess.DEVNULL, capture_output=True, check=False)
        self.said, self.printed = done.stderr, done.stdout
        return done.returncode

    def release(self, line="diff", **services):
        """Store the translation. The same file must then change nothing."""
        check(self.run(line, **services) in (0, 7), "the file is taken", self.said)
        said = self.said
        self.apps.update(self.sent)
        for name, app in self.sent.items():
            for volume in app["container"].get("volumes", []):
                row = {"app": app["id"], "path": volume["containerPath"], "state": "used", "host": self.hosts.get(name, "one")}
                self.rows += [row] if "persistent" in volume and row not in self.rows else []
        status = self.run(line, **services)
        is_same = status == 0 or status == 7 and "Files of" in self.said and self.sent.items() <= self.apps.items()
        check(is_same and "Note:" not in self.said, "a second apply changes nothing", self.apps, self.sent, self.said)
        return said

    def refuses(self, words, line="diff", **services):
        check(self.run(line, **services) == 1 and words in self.said, f"the refusal says: {words}", self.said)

    def place(self, name, target):
        """(the app that has the data, the path in its home), or None"""
        app = self.apps[name]
        source = next((v["hostPath"] for v in app["container"].get("volumes", []) if v["containerPath"] == target), None)
        lender = next((b["app"] for b in app.get("borrows", []) if source and b["containerPath"] == source.split("/")[0]), app["id"])
        return source and (lender.split("/")[-1], source)

    def homes(self):
        return {name for name, app in self.sent.items() if any("persistent" in v for v in app["container"].get("volumes", []))}


@contextlib.contextmanager
def project():
    with tempfile.TemporaryDirectory() as scratch, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Master) as server:
        p = server.project = Project(pathlib.Path(scratch, "shop"), server.server_port)
        p.put("../bin/docker", '#!/bin/sh\n[ "$1" = volume ] && echo shop_w\n')
        (p.folder / "../bin/docker").chmod(0o755)
        for program in "git", "timeout":
            (p.folder / "../bin" / program).symlink_to(shutil.which(program))
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield p
        finally:
            server.shutdown()


def wish(volumes, mounts, **more):
    return {"volumes": volumes, "x-muster": {"mounts": mounts}, **more}


def volumes_without_a_name_are_persistent():
    with project() as p:
        said = p.release(a=["/x", "/y/"], db={"image": "db"}, many={"image": "db", "scale": 2}, ram={"image": "db", "tmpfs": ["/var/db:size=1m"]},
                         free=wish([], {"/var/db": "temporary"}, image="db"), each={"image": "db", "deploy": {"mode": "global"}}, bare=["v:/v:nocopy"])
        check(p.homes() == {"a", "db", "many", "bare"} and "Each instance then stays" in said, "the services with volumes", p.homes(), said)
        check(p.apps["db"]["fillVolumes"] and "fillVolumes" not in p.apps["bare"], "only nocopy does without the image's files")
        check(p.place("db", "/var/db") == ("db", "at-db-var-db-7385b678"), "stored data depends on this name", p.place("db", "/var/db"))
        before = p.place("a", "/y")
        p.release(a=["/new", "/y", "/x"])
        check(p.place("a", "/y") == before, "another order finds the same data")


def a_relative_volume_of_the_image_is_persistent():
    relative = {"/muster/image-facts": {"volumes": ["data", "./cache/", "."]}}
    with project() as p:
        p.answers = relative
        p.release(a=["v:/cache"])
        check([p.place("a", "/cache"), p.place("a", "/")] == [("a", "v"), None] and p.place("a", "/data"), "the paths start at the root", p.apps)
    for more in {}, {"deploy": {"mode": "global"}}:
        with project() as p:
            p.release(a=more)  # This is what 0.6.0 stores.
            p.apps["a"].setdefault("instances", 1)
            p.answers = relative
            check(more or p.run("diff", a=more) == 0, "an unchanged service keeps running", p.said, p.sent)
            p.refuses("destroys the data of /shop/a in /data", "apply", a={**more, "command": "other"})
            check(more or "at-a-data" in json.dumps(p.sent), "the next container gets a persistent volume", p.sent)


def shared_volumes_stay_where_they_are():
    with project() as p:
        p.release(a=["v:/v"], b={"volumes": ["w:/w"], "deploy": {"placement": {"constraints": ["node.labels.disk == ssd"]}}}, c=["w:/w:ro"])
        check([p.place("a", "/v"), p.place("c", "/w")] == [("a", "v"), ("volumes", "w")], "only a shared volume gets a holder")
        check(p.apps["volumes"]["constraints"] == [["disk", "LIKE", "ssd"]], "the holder has the constraints")
        check(p.apps["b"]["upgradeStrategy"]["maximumOverCapacity"] == 0 and "upgradeStrategy" not in p.apps["c"], "a writer stops first")
        check(p.apps["b"]["unreachableStrategy"] == "disabled", "a writer is not replaced while it may still run")
        p.release(a=["v:/v"], b=["v:/v"], c=["w:/w"])
        check([p.place("b", "/v"), p.place("c", "/w")] == [("a", "v"), ("volumes", "w")], "no volume moves")
        p.refuses("only while that service has one", a={"volumes": ["v:/v"], "scale": 2}, b=["v:/v"])
        p.release(a=[], b=[], c=[])
        p.release(a=[], b=["v:/v"], c=["w:/w"])
        check([p.place("b", "/v"), p.place("c", "/w")] == [("a", "v"), ("volumes", "w")], "a dropped volume comes back")
        p.release(a={"profiles": ["off"]}, b=["v:/v"])
        check("a" not in p.sent, "a service whose profile is off stays as it is")
        p.release(a=[], c=["v:/v"])
        check("/shop/a is no longer in the file" in p.release(renamed=["v:/v"]) and p.place("renamed", "/v") == ("a", "v"), "a renamed service keeps its data")
        check(p.apps["a"]["instances"] == 0 and p.apps["renamed"]["dependencies"] == ["/shop/a"], "the old one stops first")
    with project() as p:
        p.hosts["b"] = "two"
        p.release(a=["v:/v"], b=["w:/w"])
        p.refuses("muster volume copy", a=["v:/v", "w:/w"], b=["w:/w"])


def volumes_from_and_jobs_share():
    with project() as p:
        p.release(db={"image": "db", "volumes": ["v:/v"]}, copy={"volumes_from": ["db:ro"], "depends_on": {"job": {"condition": "service_completed_successfully"}}},
                  job=[{"type": "volume", "source": "v", "target": "/j", "volume": {"subpath": "in"}}])
        check(all(p.place("copy", path) == p.place("db", path) and p.place("db", path)[0] == "volumes" for path in ("/v", "/var/db")), "both see the same")
        run = p.jobs[0].get("job", p.jobs[0])["run"]
        check(run["borrows"][0]["app"] == "/shop/volumes" and run["volumes"][0]["hostPath"] == "v/in", "the job borrows", run)
        p.refuses("takes SERVICE", a={"volumes_from": ["container:x"]})


def absolute_paths_keep_their_host():
    def on(host, **more):
        return {"volumes": ["/srv/data:/data"], "deploy": {"placement": {"constraints": [f"node.hostname == {host}"]}}, **more}

    with project() as p:
        p.refuses("'a' must run on one, and 'b' on two", "apply", a=on("one"), b=on("two"))
        p.release(a=on("one"), b=on("two", **wish(["/srv/data:/data"], {"/data": "anywhere"})))
        check(p.homes() == {"a"} and "borrows" not in p.apps["b"], "with the advice, each host has its own directory", p.apps)
        p.release(a=on("one"), b=on("one"))
    with project() as p:
        p.release(a=["/srv/a:/a"], b=["/srv/b:/b"], c=["/srv/b/in:/b:ro"], reads=["/srv/r:/r:ro", "/run/docker.sock:/s", "/etc/localtime:/t"],
                  free=wish(["/nfs:/n"], {"/n": "anywhere"}), each={"volumes": ["/srv/e:/e"], "deploy": {"mode": "global"}})
        check(p.homes() == {"a", "volumes"} and {name for name, app in p.apps.items() if "borrows" in app} == {"b", "c"}, "the services that stay", p.apps)
    with project() as p:
        p.hosts["b"] = "two"
        p.release("diff --network=bridge", a=["/srv:/a", "v:/v"], b=["/srv:/b"])
        p.refuses("on two", "diff --network=private", a=["/srv:/a", "v:/v"], b=["/srv:/b"])
        p.release("diff --network=private", a=["v:/v"], b=["/srv:/b"])
        check(p.place("a", "/v") == ("a", "v") and p.apps["b"]["borrows"], "a move keeps the home, and a holder keeps the host")


def folders_keep_their_kind():
    with project() as p:
        for name in ("conf/a", "conf/secret.local", "site/a", "site/sub/b", "dist/a", "pg/base", "one.conf", *(f"large/{i}" for i in range(300))):
            p.put(name)
        p.put("acme.json", "")
        p.put(".gitignore", "*.local\ndist\npg\n")
        subprocess.run(["git", "init", "-q", p.folder], check=True)
        file = dict(small=["./conf:/c:ro", "./dist:/d:ro", "./one.conf:/one:ro"], large=["./large:/l:ro"], web=["./site:/s", "./acme.json:/acme"],
                    sub=["./site/sub:/s"], db=["./pg:/pg", "./none:/none"])
        said = p.release(**file)
        check([f["path"] for f in p.apps["small"]["files"]] == ["/c", "/c/a", "/c/secret.local", "/d", "/d/a", "/one"] and p.homes() == {"db", "volumes"}, "copies", p.apps)
        check(all(words in said for words in ("./site is 'both'", "./none is 'data'", "/pg starts empty")), "the choices are named", said)
        check(p.place("sub", "/s")[1] == p.place("web", "/s")[1][:-1] + "sub" and p.place("web", "/acme")[1].endswith("/acme.json"), "the paths")
        check(p.place("db", "/none") == ("db", "dir-none-54c5521d/."), "stored data depends on this name", p.place("db", "/none"))
        before = dict(p.apps)
        p.put("none/local.db")
        p.put("site/a", "changed")
        p.release(**file)
        check({name for name in before if before[name] != p.apps[name]} == {"web"}, "only changed files restart a service, and data stays data")
        sub, pg = p.place("sub", "/s"), p.place("db", "/pg")
        p.release(sub=["./site/sub:/s"], db=["./pg:/pg"], all=[".:/all"])
        check((p.place("sub", "/s"), p.place("db", "/pg"), p.place("all", "/all/pg")) == (sub, pg, pg), "a folder around them moves no data")
        check("./pg is 'both'" in p.release(db=wish(["./pg:/pg"], {"/pg": "both"})) and p.place("db", "/pg") == pg, "x-muster changes the kind")
    with project() as p:
        p.put("conf/a")
        p.put("../outside/a")
        p.release(a=["./conf:/c:ro", "../outside:/o:ro"])
        shutil.rmtree(p.folder / "conf")
        p.refuses("missing or empty", a=["./conf:/c:ro"])
        p.put("conf/.gitkeep")
        p.release(a=["./conf:/c:ro"])
        (p.folder / "link").symlink_to("../outside")
        for mount in "./link:/l", "./link:/l:ro", "./link/a:/a:ro":
            p.refuses("through a link", a=[mount])
        for mounts, words in ({"/x": "date"}, "can be 'files'"), ({"/y": "data"}, "no known volume"), ({"/x": {"sise": 1}}, "A mount takes"), ([], "must be a map"):
            p.refuses(words, a=wish(["./x:/x"], mounts))


def a_directory_of_data_gets_only_tracked_files():
    def git(*words):
        subprocess.run(["git", *words], cwd=p.folder, check=True, capture_output=True)

    def changed():
        before = dict(p.apps)
        return p.release(**file), {name for name in before if without_description(before[name]) != without_description(p.apps[name])}

    with project() as p:
        p.put("site/index")
        file = dict(conf=["./conf:/c"], db=["./db:/d"], fixed=wish(["./fixed:/f"], {"/f": "data"}), old=["./old:/o"], site=["./site:/s", "./site/extra:/s/extra"])
        p.release(**file)
        p.apps["old"]["labels"] = {key: value for key, value in p.apps["old"]["labels"].items() if "_FILES_" not in key}  # as an older version has stored it
        check(p.run("diff", **file) in (0, 7) and p.sent["old"] == p.apps["old"], "an upgrade changes nothing", p.sent)
        for name in "conf/rule", "conf/second", "conf/third", "fixed/rule", "old/rule", "site/extra/rule", "site/extra/second", "db/.gitkeep", "db/server.log":
            p.put(name)
        for name in "db/local.db", "conf/upload", "site/extra/upload":
            p.put(name, "\0")
        said, names = changed()
        check(not names and "is not sent" not in said, "without git, a directory of data gets nothing", names, said)
        git("init")
        git("add", "*rule", "db/.gitkeep")
        said, names = changed()
        check(names == {"conf", "site"} and "+ rule" in said and "+ extra/rule" in said, "tracked files restart their services", names, said)
        check("upload" not in said and "+ second" not in said and "+ extra/second" not in said, "untracked files stay here", said)
        check("git tracks in './old' are not sent" in said and "./db" not in said, "a directory of an older version gets a warning instead", said)
        shutil.rmtree(p.folder / ".git")
        said, names = changed()
        check("conf" not in names and "{/c: both}" in said, "a checkout without git takes nothing back, and gets a warning", names, said)


def apply_stops_before_a_loss():
    with project() as p:
        p.release("diff --network=bridge", a=["/x"], db={"image": "db-slow"}, safe={"image": "db", "volumes": ["v:/var/db"]})
        p.apps = {name: without_description(app) for name, app in p.apps.items()}  # The leader guards the services that have one.
        for line in "apply", "apply --network=private":
            p.refuses("data of /shop/a in /x", line, a={"volumes": ["/x"], "image": "new"})
            p.refuses("label=MESOS_TASK_ID=db.1", line, db={"image": "db2"})
        p.refuses("--allow-data-loss", "apply --force", db={"image": "db2"})
        check(p.run("apply --allow-data-loss", db={"image": "db2"}) == 0 and "destroys" in p.said, "the guard's flag goes on", p.said)
        check(p.run("apply", db=wish([], {"/var/db": "temporary"}, image="db2"), safe={"image": "db2", "volumes": ["v:/var/db"]}) == 0, "nothing is lost", p.said)
    with project() as p:
        check(p.run("apply", a=["v:/v", "w:/w"]) == 0 and "shop_w" in p.said and "shop_v" not in p.said, "Docker's volume of this project is named", p.said)
        p.refuses("No host can tell", "apply", a={"image": "closed"})
        login = {"container": {"docker": {"pullConfig": {"secret": "login"}}}}
        check(p.run("apply", a={"image": "closed", "x-muster": login}) == 0 and "first pull it on one host" in p.said, "a login of its own gets the way out", p.said)
    with project() as p:
        p.release("diff --network=bridge", a={"network_mode": "host", "volumes": ["/x"]})
        check(p.run("diff", a={"network_mode": "host", "volumes": ["/x"]}) == 0, "a project without addresses keeps its form", p.said)


def a_backup_goes_to_the_app_that_has_the_volume():
    def dump(path):
        return {"x-muster": {"backup": {"to": "far", "method": "command", "cmd": "dump", "path": path}}}
    plain = {"x-muster": {"backup": {"to": "far"}}}
    with project() as p:
        for line in "diff", "diff --network=bridge":
            for volume, service in (dump("out"), {}), (dump("/db/out/"), {}), (None, dump("/db/out")), (dump("./out"), dump("v/out")):
                p.volumes["v"] = volume
                check(p.run(line, a={"volumes": ["v:/db:nocopy"], **service}) == 7 and p.sent["a"]["backup"]["path"] == "v/out", "the path", p.said, p.sent)
                check("backup" not in json.dumps(p.sent["a"]["container"]), "the member has left the volume")
        p.refuses("different 'backup'", a={"volumes": ["v:/db"], **plain})
        p.refuses("This volume is shared", a=["v:/db"], b=["v:/db"])
        p.refuses("{mounts: {/db: data}}", a={"volumes": ["w:/db"], "x-muster": {**dump("/db/out")["x-muster"], "mounts": {"/db": {"shared": True}}}})
        p.refuses("is not in a volume", a={"volumes": ["w:/db"], **dump("/dbx")})
        p.volumes["v"] = plain
        p.refuses("no volume of its own", a=plain)
        for line in "diff", "diff --network=bridge":
            p.refuses("would be empty. It lacks /pg,", line, a={"volumes": ["/srv/pg:/pg", "/srv/ro:/ro:ro", "/run/x:/x"], **plain})
        for own, saved in ([], ["volumes"]), (["/srv/pg:/pg"], ["volumes"]), (["/x"], ["a", "volumes"]):
            check(p.run("diff", a={"volumes": ["w:/w", *own], **plain}, b=["w:/w"]) == 7 and "has no effect" in p.said, "nobody mounts v", p.said)
            check([name for name, app in p.sent.items() if "backup" in app] == saved and ("lacks /pg," in p.said) == (own == ["/srv/pg:/pg"]), "the holder is saved", p.sent, p.said)
        p.run("diff", a={"volumes": ["w:/w"], **plain}, b={"volumes": ["w:/w"], "x-muster": {"backup": {"to": "near"}}})
        check("do not apply to 'w'" in p.said and p.sent["volumes"]["backup"] == {"to": "far"}, "the second backup of a holder is named", p.said)
        for method, word in ("stop", "stops"), ("freeze", "freezes"):
            p.run("diff", a={"volumes": ["w:/w", "/x"], "x-muster": {"backup": {"to": "far", "method": method}}}, b=["w:/w"])
            check(p.sent["volumes"]["backup"].get("method") == method and f"{word} all services" in p.said, "no other service stops unannounced", p.said, p.sent)
        p.run("diff", a={"volumes": ["w:/w"], "restart": "no", **plain}, b={"depends_on": {"a": {"condition": "service_completed_successfully"}}})
        check("backup" in p.sent["volumes"] and p.jobs and "backup" not in json.dumps(p.jobs), "the volume of a job is saved", p.said, p.sent, p.jobs)
        p.release(a=["v:/db"], b=["v:/db"])
        check([name for name, app in p.apps.items() if "backup" in app] == ["volumes"], "the holder has the backup", p.apps)
        p.release(c=["w:/w"])
        check(p.run("diff", c=["w:/w"], d={"volumes": ["/x", "w:/w"], **plain}) == 7 and "lacks the shared volume 'w'" in p.said, "another service owns it", p.said)


def only_a_host_with_volumes_must_have_the_network_for_a_move():
    with project() as p:
        p.release("diff --network=bridge", a=["v:/v"])
        hosts = [{"id": "ready"}, {"id": "lacking", "obstacle": "It has no WireGuard."}]
        p.answers["/muster/network"] = {"is_ready": False, "hosts": hosts}
        p.rows[0]["node"] = "lacking"
        p.refuses("one has volumes of the project", "apply --detach --network=private", a=["v:/v"])
        p.rows[0]["node"] = "ready"
        check(p.run("apply --detach --network=private", a=["v:/v"]) == 0 and "no WireGuard" in p.said, "another host only gets a warning", p.said)


if __name__ == "__main__":
    cluster.main(only_a_host_with_volumes_must_have_the_network_for_a_move,
                 volumes_without_a_name_are_persistent, a_relative_volume_of_the_image_is_persistent,
                 shared_volumes_stay_where_they_are, volumes_from_and_jobs_share, absolute_paths_keep_their_host,
                 folders_keep_their_kind, a_directory_of_data_gets_only_tracked_files,
                 apply_stops_before_a_loss, a_backup_goes_to_the_app_that_has_the_volume)
