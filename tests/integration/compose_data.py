"""No Compose verb deletes what Docker Compose keeps, and copies of local files hold no surprises. Run under with-dockerd."""
import json
import os
import shutil
import subprocess

import client
import cluster
import people_kit
from applying import Repository
from cluster import Cluster, check, wait
from pipelines import restart_master
from projects import SHOP, act, app, closed_cluster, counts, has, job, project, settle
from volume_files import directory, put, texts


def service(*volumes, **more):
    return {"image": "busybox", "network_mode": "none", "stop_signal": "SIGKILL", "command": "sleep 900", "volumes": volumes,
            "x-muster": {"release": {"watchSeconds": 0}}, **more}


def reader(mount, **more):
    """A service that reads /c/rule once, at its start."""
    return service(mount, command=["sh", "-c", "cat /c/rule >/new; mv /new /seen; exec sleep 900"], **more)


class Shop(Repository):
    def __init__(self, c, name="shop"):
        super().__init__(c, name)
        project(c)

    def define(self, file="compose.yaml", top=None, **services):
        sources = {v.split(":")[0] for s in services.values() for v in s["volumes"]}
        self.write(file, json.dumps({"name": "shop", "services": services, "volumes": {s: {} for s in sources if s.isalpha()}, **(top or {})}))

    def up(self, *expected, flags="-f compose.yaml", code=0):
        return self.run(f"apply --network=private {flags}", code, *expected)

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t@example.org", *words], cwd=self.dir, check=True, capture_output=True)

    def seen_by(self, name):
        return self.finish(self.start("compose", "exec", name, "sh", "-c", "until [ -e /seen ]; do sleep 0.1; done; cat /seen"), 0)

    def volumes(self):
        """Their names, without checksums."""
        return {v["path"].rsplit("-", 1)[0] for v in (project(self.c) or {}).get("volumes", [])}

    def running(self):
        return {a["id"][6:] for a in project(self.c)["apps"] if a["instances"]}


def down_deletes_volumes_and_keeps_bind_mounts():
    with Cluster() as c:
        r = Shop(c)
        # Both the service and the holder own volumes of both kinds.
        r.define(db=service("own:/m/own", "/m/anonymous", "./rows:/m/rows", "shared:/m/shared", "./site:/m/site", "./owned:/owned"),
                 web=service("shared:/s", "./mine:/mine", user="2000"))
        r.write("site/index", "1")
        for name in "owned", "mine":
            (r.dir / name).mkdir(0o750)
            os.chown(r.dir / name, 2000, 2001)
        r.up("never appears in the local directory", "write an absolute path")
        r.run("compose exec db touch /m/own/f /m/anonymous/f /m/rows/f /m/shared/f /m/site/f", 0)
        r.run("compose down -v", 0, "./rows keeps its data", "./site keeps its data")
        has((r.volumes(), r.running(), project(c)["state"]), ({"dir-rows", "dir-site", "dir-owned", "dir-mine"}, set(), "down"), "only the bind mounts stay")
        r.run("compose -p shop down -v", 0, "Nothing to change")
        r.run("compose start db", 0, "was removed")
        check("absolute path" not in r.up(), "only the first deploy explains the copies")
        has(sorted(r.run("compose exec db find /m -type f", 0).split()), ["/m/rows/f", "/m/site/f", "/m/site/index"], "the volumes start empty")
        r.run("compose exec db stat -c %u:%g:%a /owned", 0, "2000:2001:750")
        r.run("compose exec web stat -c %u /mine", 0, "2000")
        r.run("diff -f compose.yaml", 0)
        r.run("compose down --remove-project db", 1, "takes no services")
        r.run("compose down --remove-project", 0)
        has(project(c), None, "the flag removes everything")


def a_verb_takes_what_its_files_select():
    """Docker Compose 5.5.1 selects the same services and volumes."""
    with Cluster() as c:
        r = Shop(c)
        r.define(db=service("rows:/r", "shared:/s"), web=service("cache:/c", "shared:/s"), tool=service("tools:/t", profiles=["x"]))
        r.define("test.yaml", test=service("results:/r", "/anonymous"))
        r.define("other.yaml", db=service("fixtures:/r"))
        r.define("named.yaml", {"volumes": {"rows": {"name": "fixtures"}}}, db=service("rows:/r"))
        everything = {"db", "web", "tool", "test"}
        rows = [("-f test.yaml down -v", "test", "results at-test-anonymous"), ("down -v web", "web", "cache"),
                ("down -v", "db web", "rows shared cache"), ("--profile x down -v", "db web tool", "rows shared cache tools"), ("down -v tool", "tool", "tools"),
                ("down -v --remove-orphans", "db web test", "rows shared cache"), ("-f other.yaml down -v", "db", ""), ("-p shop down -v web", "web", "cache"),
                ("down", "db web", ""), ("down --remove-orphans web", "web test", ""), ("-p shop stop", "db web tool test", ""), ("stop", "db web", "")]
        r.env["COMPOSE_PROJECT_NAME"] = "shop"
        for line, stopped, deleted in rows:
            r.up(flags="-f compose.yaml -f test.yaml --profile x")
            before = r.volumes()
            r.run(f"compose {line}", 0)
            has((everything - r.running(), before - r.volumes()), (set(stopped.split()), set(deleted.split())), f"'{line}' takes its selection")
        r.run("compose -f test.yaml restart", 0)
        r.run("compose -f named.yaml down -v", 1, "may be another file's")
        has((r.running(), r.volumes()), ({"tool", "test"}, before), "other files neither start nor delete these services")
        act(c, "delete", want=400, volumes=["rows"])
        check(not act(c, "remove", services=[], volumes=["rows", "shared"])["changed"], "an empty list selects no service")
        (r.dir / "compose.yaml").unlink()
        r.run("compose down -v", 0)
        has(project(c), None, "a name without files selects the whole project")


def jobs_secrets_and_renamed_volumes_follow_the_selection():
    with Cluster() as c:
        r = Shop(c)
        r.write("word", "secret")
        for name, key in ("db", "data"), ("pg", "rows"):
            r.define(top={"volumes": {key: {"name": "orders"}}, "secrets": {"word": {"file": "word"}}}, migrate=service(command="true", **{"x-muster": {}}), web=service(),
                     **{name: service(f"{key}:/d", secrets=["word"], depends_on={"migrate": {"condition": "service_completed_successfully"}})})
            r.up()
        r.run("compose down -v migrate", 0, "another service depends on it")
        r.run("compose down -v pg migrate", 0)
        has((counts(c), r.volumes(), project(c)["jobs"], len(project(c)["secrets"])), ({"web": 1}, set(), [], 1), "the former owner goes with the volume")
        r.run("compose down -v", 0)
        has((project(c), c.get("/muster/secrets")["secrets"]), (None, []), "the secrets go with the last service")


def a_bind_mount_that_has_left_the_file_stays():
    with Cluster() as c:
        r = Shop(c)
        for paths in ["./own:/o", "./both:/b"], []:
            r.define(db=service("rows:/r", "shared:/s", *paths), web=service("shared:/s", *paths[1:]), host=service(f"{c.dir}/host:/h"))
            r.up()
        before = r.volumes()
        r.run("compose -p shop down -v", 0, "host keeps its place")
        has(before - r.volumes(), {"rows", "shared"}, "the dropped volumes and the pin stay")
        r.up()


def two_files_that_mount_one_directory_get_a_warning():
    with Cluster() as c:
        r = Shop(c)
        for has_git in False, True:
            def warns(place, name, *mounts):
                r.write(f"{place}/compose.yaml", json.dumps({"services": {"web": service(*mounts, scale=0)}}))
                return "never share" in r.run(f"compose -f {place}/compose.yaml -p {name} up -d --network=private", 0)
            a, b, d = (f"{name}{int(has_git)}" for name in "abd")
            if has_git:
                r.git("init")
            has([warns(a, a, "../shared:/s", "./data:/d"), warns(a, f"{a}-staging", "../shared:/s", "./data:/d"), warns(d, d, "./data:/d", "./shared:/s"),
                 warns(b, b, "../shared:/s"), warns(d, d, f"../{a}/data:/a:ro", "./data:/d", "./shared:/s")],
                [False, False, False, True, True], f"only the same path of another file counts, git: {has_git}")


def the_bridge_form_keeps_the_volumes_of_other_files():
    with Cluster() as c:
        r = Shop(c)
        r.define(db=service("rows:/m/rows", "cache:/m/cache", "/m/anonymous"))
        r.define("test.yaml", db=service("cache:/m/cache"))
        r.run("apply -f compose.yaml --network=bridge", 0)
        r.run("compose exec db touch /m/rows/f /m/cache/f /m/anonymous/f", 0)
        r.run("compose -f test.yaml down -v", 0)
        r.run("compose up --wait", 0)
        has(r.run("compose exec db find /m -type f", 0).split(), ["/m/rows/f"], "only the selected volumes start empty")


def the_next_leader_finishes_a_removal():
    with Cluster(two_processes=True) as c:
        r = Shop(c)
        r.define(db=service("named:/m/named", "./rows:/m/rows", stop_signal="SIGCONT", stop_grace_period="3s"))
        r.up()
        r.run("compose exec db touch /m/named/f /m/rows/f", 0)
        c.accepted("POST", SHOP, {"action": "remove", "volumes": [v["path"] for v in project(c)["volumes"]]})
        restart_master(c)
        project(c)
        settle(c)
        has((r.volumes(), project(c).get("problem")), ({"dir-rows"}, None), "the leader keeps a bind mount even if the request names it")
        r.up()
        has(r.run("compose exec db find /m -type f", 0).split(), ["/m/rows/f"], "the named volume starts empty")


def kept(c, path):
    return {v["id"] for v in c.get("/muster/volumes")["volumes"] if v["state"] == "kept" and v["path"] == path}


def a_deleted_volume_is_restored_beside_the_bind_mounts():
    for has_holder in False, True:
        with Cluster() as c:
            r = Shop(c)
            mounts = "rows:/m/rows", "./dumps:/m/dumps"
            r.define(db=service(*mounts), **({"web": service(*mounts)} if has_holder else {}))
            copies = {}
            for name in "first", "second":
                r.up()
                r.run(f"compose exec db touch /m/rows/{name} /m/dumps/{name}", 0)
                r.run("compose down -v", 0, "keeps the data of the volume rows")
                copies[name], = wait(lambda: kept(c, "rows") - set(copies.values()), "the host retains each deleted volume")
            r.up()
            for name, volume in copies.items():
                stops = has_holder or name == "second"
                if stops:
                    r.run("compose stop", 0)
                said = r.run(f"volume restore {volume}", 0)
                check(has_holder or not stops or "muster compose -p shop start db" in said, "the advice is a Compose command", said)
                wait(lambda: volume not in kept(c, "rows"), "the restore does not wait for an instance")
                if stops:
                    r.run("compose start", 0)
                c.wait_running("/shop/db", 1)
                has(sorted(r.run("compose exec db find /m -type f", 0).split()), ["/m/dumps/first", "/m/dumps/second", f"/m/rows/{name}"], "both have their data")


def another_name_deletes_nothing():
    with Cluster() as c:
        r = Shop(c)
        r.define(top={"volumes": {"rows": {}, "logs": {"name": "journal"}}}, db=service("rows:/r", "logs:/l"))
        r.up()
        files = "-f compose.yaml -f test.yaml"
        r.write("test.yaml", "volumes: {logs: {name: fixtures}}")
        r.run(f"compose {files} up -d", 1, "would get the data of the volume 'journal'")
        r.write("test.yaml", "{volumes: {rows: {name: fixtures}}, services: {db: {environment: [TEST=1]}}}")
        r.up(flags=files)
        r.run(f"compose {files} down -v", 1, "may be another file's")
        has(r.volumes(), {"rows", "logs"}, "the override has deleted nothing")
        r.up(flags="-f compose.yaml --name=my-app")
        for flag in "-v", "--remove-project":
            r.run(f"compose -p my_app down {flag}", 1, "'my-app'")
        for name in "my_app", "my-app":
            r.run("compose -p my-app down -v", 0)
            r.up(flags="-f compose.yaml --name=my_app")
            r.run(f"compose -p {name} down -v", 0)
            has(c.ask("GET", "/v2/apps/my-app/db")[0], 404, f"{name} names the project")


def a_deployer_cannot_remove_the_data_of_an_admins_service():
    with closed_cluster() as c:
        r = Shop(c)
        r.env["MUSTER_TOKEN"] = people_kit.token(c.api, "admin", "admin")
        r.define(db=service("rows:/r", "./dumps:/d", ipc="host"))
        r.up()
        r.define(db=service("./dumps:/d", ipc="host"))
        r.up(flags="-f compose.yaml --force")
        act(c, "remove")
        act(c, "remove", by=people_kit.bearer(people_kit.token(c.api, "ci", "deployer", apps="/shop")), want=403, volumes=["rows"])
        has(r.volumes(), {"rows", "dir-dumps"}, "the dropped volume stays")


def an_orphan_keeps_its_volume_and_frees_its_port():
    with client.Site().running() as site:
        token = site.admin("token", "create", "ci", "--role=deployer", "--apps=/shop", "--ports=8000").stdout.strip()
        env = {**os.environ, "MUSTER_URL": client.URL, "MUSTER_CA": str(site.project / "ca.pem"), "MUSTER_TOKEN": token}

        def compose(line, name, status=0, says=""):
            """The file has only this service. It serves its name, once for each start on its volume."""
            web = service(f"{name}:/r", ports=["8000:80"], command=["sh", "-c", f"echo {name} >>/r/index.html; exec httpd -f -p 80 -h /r"])
            del web["network_mode"]
            (site.project / "compose.yaml").write_text(json.dumps({"name": "shop", "services": {name: web}, "volumes": {name: {}}}))
            done = client.run([client.MUSTER, "compose", *line.split()], status, cwd=site.project, env=env)
            check(says in done.stdout + done.stderr, f"{line} says {says!r}", done)
            return done.stdout + done.stderr

        def serves(*words):
            wait(lambda: tuple(cluster.request(8000, "GET", "/")[2].split()) == words, f"the port serves {words}")

        compose("up --wait", "before")
        compose("up --wait", "after", 1, "--remove-orphans")
        compose("up --wait --remove-orphans", "after", says="before: remove (its volumes stay)")
        serves("after")
        for line in "up --wait --remove-orphans", "up --wait", "ps -a", "why":
            check("before" not in compose(line, "after"), "the owner of the volume is no service", line)
        check("before: removed" in compose("releases", "after").splitlines()[1], "a second removal is no release")
        compose("rollback", "after")
        serves("before", "before")
        compose("down --remove-orphans", "after")
        compose("up --wait", "after", says="before: free its public ports and domains")
        serves("after", "after")
        compose("up --wait --remove-orphans", "before")
        serves("before", "before", "before")
        check("loses a default" not in compose("diff", "before"), "a service that returns gets no old defaults")


def a_removed_service_does_not_start_empty():
    with Cluster() as c:
        r = Shop(c)
        r.define(db=service("rows:/r", "./dumps:/d"))
        r.up()
        r.run("compose down -v", 0)
        check("come back empty" in act(c, "rollback", want=409)["message"], "a rollback needs force")
        act(c, "rollback", force=True, dryRun=True)
        status, _, answer = c.ask("PUT", "/v2/apps/shop/db?force=true", {"instances": 1})
        check(status == 422 and "compose up" in str(answer), "the owner cannot be scaled", status, answer)
        r.define(db=service("rows:/r", "./dumps:/d", environment=["V=2"]))
        r.up()
        restart_master(c)
        has(project(c)["rollback"], 1, "the default target is not the removal")


def a_cancelled_removal_deletes_nothing():
    with Cluster() as c:
        r = Shop(c)
        r.define(db=service("rows:/r", "./dumps:/d", stop_signal="SIGCONT", stop_grace_period="5s"))
        r.up()
        r.write("job.json", json.dumps({"id": "/shop", "apps": [], "jobs": [job("report", "true")]}))
        r.run("apply -f job.json", 0)
        removal = c.accepted("POST", SHOP, {"action": "remove", "volumes": ["rows"]})
        c.accepted("DELETE", f"/v2/deployments/{removal['deploymentId']}")
        settle(c)
        has((len(project(c)["jobs"]), r.volumes(), r.running()), (1, {"rows", "dir-dumps"}, {"db"}), "everything stays")
        check("cancelled" in project(c)["problem"], "the project says why", project(c))


def a_removal_waits_for_an_absent_host():
    with Cluster(two_processes=True) as c:
        r = Shop(c)
        r.define(db=service("rows:/r", "logs:/l", "./db:/d"), web=service("cache:/c", "./web:/w"))
        r.write("other.json", json.dumps(app("/shop/other", instances=0)))
        r.up()
        r.run("compose stop", 0)
        c.processes[1].kill()
        removal = r.start("compose", "down", "-v", "db")
        wait(lambda: not r.volumes() & {"rows", "logs"}, "one waiting volume does not block the next")
        check("waits for 127.0.0.1" in project(c)["why"], "the status names the host", project(c))
        wait(lambda: c.ask("POST", SHOP, {"action": "remove", "services": ["/shop/web"], "force": True})[0] == 200, "a forced removal is accepted")
        c.wait_quiet()
        check("waits for 127.0.0.1" in project(c).get("why", ""), "the first removal goes on", project(c))
        r.run("apply -f other.json", 0)
        r.finish(removal, 1, "interrupted the last removal")
        c.processes[0].kill()
        for process in c.processes:
            process.start()
        c.wait_ready()
        wait(lambda: c.ask("GET", "/muster/volumes")[0] == 200 and kept(c, "rows") and kept(c, "logs"), "the next leader retains the data too")


def a_plain_app_that_stays_keeps_what_it_borrows():
    with Cluster() as c:
        r = Shop(c)
        r.define(db=service("rows:/r"))
        r.up()
        own = {"type": "MESOS", "volumes": [{"containerPath": "own", "mode": "RW", "persistent": {"size": 8}}]}
        c.accepted("POST", "/v2/apps?force=true", app("/shop/plain", container=own, borrows=[{"app": "/shop/db", "volume": "rows", "containerPath": "rows", "mode": "RO"}]))
        settle(c)
        r.run("compose down -v --remove-orphans", 0, "another service or job uses it")
        has((r.volumes(), r.running()), ({"rows", "own"}, set()), "both volumes stay")


def partial_checkouts_and_rollbacks_keep_files():
    with Cluster() as c:
        r, clone = Shop(c), Shop(c, "clone")
        r.define(web=service("./site:/s", deploy={"replicas": 0}, **{"x-muster": {"mounts": {"/s": {"sendIgnored": True}}}}))
        put(r.dir, {".gitignore": "*.jpg\n", "site/index": "1", "site/docs/page": "1", "site/theme/css/main": "1"})
        for folder in "site/theme", ".":
            for line in "init", "add -A", "commit -m one":
                r.git("-C", folder, *line.split())
        r.git("clone", ".", clone.dir)
        clone.git("sparse-checkout", "set", "--no-cone", "/*", "!/site/docs")
        r.write("site/uploads/photo.jpg", "1")
        r.up()
        volume = directory(c, "dir-")
        files = set(texts(volume))
        clone.up("  docs/page", "  theme/css/main")
        has(set(texts(volume)), files, "files that are not checked out stay")
        r.write("site/draft", "1")
        r.git("add", "site/draft")
        for _ in range(2):
            r.up()
            r.run("app rollback shop/web", 0)
            has(set(texts(volume)), files, "a rollback takes back the tracked file, and keeps the ignored one")


def a_deploy_deletes_only_tracked_files():
    with Cluster() as c:
        r, clone = Shop(c), Shop(c, "clone")
        r.define(web=service("./site:/s", deploy={"replicas": 0}, **{"x-muster": {"mounts": {"/s": {"sendIgnored": True}}}}))
        put(r.dir, {".gitignore": "*.jpg\n", **{f"site/{name}": "1" for name in ("index", "old/:page", "cache/now-ignored", "last", "old/photo.jpg")}})
        for line in "init", "add -A", "commit -m one", f"clone . {clone.dir}":
            r.git(*line.split())
        r.write("site/untracked", "1")
        r.up()
        volume = directory(c, "dir-")
        files = set(texts(volume))
        clone.run("compose restart", 0)
        check("photo.jpg" not in clone.up(), "the service's files are not called leftovers")
        has(set(texts(volume)), files, "a fresh clone deletes nothing")
        clone.git("rm", "-r", "site/old", "site/cache")
        clone.write(".gitignore", "cache/\n")
        for note in "  cache/now-ignored", "":
            clone.up("- old/:page", note)
            has(files - set(texts(volume)), {"old/:page"}, "only the tracked file goes")
            clone.run("app rollback shop/web", 0)
            has(set(texts(volume)), files, "a rollback restores the file, and keeps the uploads")
        clone.write("site/old", "a file")
        clone.git("add", "site/old")
        clone.up("may not delete", code=5)
        r.write("site/old/photo.jpg", "2")
        shutil.rmtree(r.dir / ".git")
        (r.dir / "site/last").unlink()
        r.up("--new-origin", code=5)
        r.up("Without git", "  last", flags="-f compose.yaml --new-origin")
        has((set(texts(volume)), texts(volume)["old/photo.jpg"]), (files, "2"), "without git, files are updated but not deleted")


def files_that_are_committed_later_arrive():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=reader("./conf:/c"))
        r.git("init")
        r.up()
        volume = directory(c, "dir-")
        os.chown(volume, 1234, 1234)
        put(r.dir, {"conf/rule": "deny", "conf/local.db": "\0"})
        r.git("add", "conf/rule")
        r.up()
        has((r.seen_by("web"), texts(volume), volume.stat().st_uid), ("deny", {"rule": "deny"}, 1234), "the service starts with the tracked file")
        put(volume, {"rows": "service"})
        r.run("app rollback shop/web", 0)
        has(texts(volume), {"rows": "service"}, "a rollback takes only that file back")
        r.write("conf/rows", "laptop")
        r.git("add", "conf/rows")
        r.up("The service has changed", code=5)
        has(texts(volume), {"rows": "service"}, "a tracked file replaces no data")


def services_read_the_files_of_the_release():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=reader("./conf:/c", depends_on={"migrate": {"condition": "service_completed_successfully"}}), twin=reader("./conf:/c:ro"),
                 other=service("./conf/other:/c:ro"), migrate=service(command="true", **{"x-muster": {}}))
        put(r.dir, {"conf/rule": "allow", "conf/other/rule": "1"})
        r.up()
        volume = directory(c, "dir-")
        record, = cluster.paths(c.dir, "*/volumes/sent/*/*/.muster-sent")
        saved = record.read_bytes()
        r.write("conf/rule", "deny")
        r.up()
        put(volume, {"rule": "allow"})  # A restore brings back the files and their manifest.
        record.write_bytes(saved)
        r.run("compose restart web twin", 0)
        has([r.seen_by(name) for name in ("web", "twin")], ["deny", "deny"], "the services have read the release's file")
        put(volume, {"rule": "by hand"})
        r.run("compose restart web twin", 0)
        other = r.run("compose ps -q other", 0)
        r.up("web restarts", "twin restarts", flags="-f compose.yaml --overwrite=conf/rule")
        has((r.seen_by("web"), r.seen_by("twin"), r.run("compose ps -q other", 0)), ("deny", "deny", other), "only the readers of the file restart")
        r.run("compose diff", 0)


def a_placeholder_keeps_a_local_database_out():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=service("./data:/data"))
        put(r.dir, {"data/cache/.gitkeep": "", ".gitignore": "*.db\n"})
        r.git("init")
        r.git("add", ".")
        r.up()
        put(r.dir, {"data/app.db": "\0", "data/app.db-wal": "\0"})
        r.up("Nothing to change")
        has(texts(directory(c, "dir-")), {"cache/.gitkeep": ""}, "the volume has the project's directories, and no local data")
        shutil.rmtree(r.dir / ".git")
        r.up("is not sent")


def an_ignored_text_of_the_kind_both_is_sent():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=service("./settings:/settings", **{"x-muster": {"release": {"watchSeconds": 0}, "mounts": {"/settings": "both"}}}))
        r.git("init")
        for text in "first", "second":
            put(r.dir, {"settings": text, ".gitignore": "settings\n"})
            r.up()
            has(r.run("compose exec web cat /settings", 0), text, "the service reads the local text")


def an_ignored_file_that_began_empty_is_data():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=service("./acme.json:/acme.json"))
        put(r.dir, {"acme.json": "", ".gitignore": "acme.json\n"})
        r.git("init")
        r.up()
        r.write("acme.json", "from a local run")
        r.up()
        has(r.run("compose exec web cat /acme.json", 0), "", "the local content stays here")


def the_last_file_of_a_directory_does_not_stay_in_silence():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=service("./flags:/flags"))
        put(r.dir, {"flags/maintenance.html": "closed"})
        r.git("init")
        r.git("add", ".")
        r.up()
        shutil.rmtree(r.dir / "flags")
        r.up("maintenance.html")
        (directory(c, "dir-") / "maintenance.html").unlink()
        check("maintenance.html" not in r.up(), "the note ends with the file")


def a_file_that_the_service_had_first_outlives_its_copy():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=service("./uploads:/uploads"))
        put(r.dir, {"uploads/logo": "ours", "uploads/old": "ours"})
        r.git("init")
        r.git("add", ".")
        r.up()
        for place in directory(c, "dir-"), r.dir / "uploads":
            put(place, {"photo": "a visitor's", "settings": "generated"})
        r.git("add", ".")
        r.up()
        r.write("uploads/settings", "edited")
        for place in directory(c, "dir-"), r.dir / "uploads":
            put(place, {"photo": "a visitor's second"})
        r.up()
        r.git("rm", "-f", "uploads/photo", "uploads/settings", "uploads/old")
        r.up("photo")
        has(texts(directory(c, "dir-")), {"logo": "ours", "photo": "a visitor's second"}, "the deploy deletes only what a deploy has uploaded")


def an_ignored_configuration_file_arrives():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=reader("./rule:/c/rule"), db=service("./rows:/rows"))
        put(r.dir, {"rule": "deny", "rows": "\0local", ".gitignore": "rule\nrows\n"})
        r.git("init")
        r.up()
        has((r.seen_by("web"), r.run("compose exec db cat /rows", 0)), ("deny", ""), "a text arrives, and a database stays here")
        r.write("rule", "deny all")
        r.up()
        has(r.seen_by("web"), "deny all", "a change arrives too")
        r.run("compose down -v", 0)
        for text in "allow", "deny all":
            r.write("rule", text)
            r.up()
            has(r.seen_by("web"), text, "also after the services were removed")
        tasks = c.get("/v2/apps/shop/web")["app"]["tasks"]
        (r.dir / "rule").unlink()
        r.up()
        has((r.run("compose exec web cat /c/rule", 0), c.get("/v2/apps/shop/web")["app"]["tasks"][0]["id"]), ("deny all", tasks[0]["id"]), "a fresh clone changes nothing")


def a_restart_names_the_files_that_it_would_not_send():
    with Cluster() as c:
        r = Shop(c)
        files = {name: "1" for name in ("one.conf", "conf/a", "conf/b", "conf/tls.key", "site/index", "written.conf", "word", "setting", "large/index")}
        put(r.dir, {**files, "large/picture": "x" * 400000})
        top = {"secrets": {"word": {"file": "word"}}, "configs": {"setting": {"file": "setting"}}}
        mounts = "./one.conf:/one:ro", "./conf:/conf/:ro", "./site:/site", "./written.conf:/written", "./large:/large:ro"
        r.define(top=top, web=service(*mounts, secrets=["word"], configs=["setting"]), other=service())
        r.up()
        first = r.run("compose ps -q web", 0)
        for name in *files, "conf/new":
            r.write(name, "2")
            r.run("compose restart", 1, name.removesuffix("/index"), "compose up", "--keep-files")
            r.write(name, "1")
        (r.dir / "conf/new").unlink()
        (r.dir / "conf/b").unlink()
        r.run("compose -p shop restart web", 1, "./conf/b")
        r.run("compose restart other", 0)
        has(r.run("compose ps -q web", 0), first, "a refusal restarts nothing")
        r.write("site/index", "2")
        r.run("compose restart --keep-files web", 0)
        check(r.run("compose ps -q web", 0) != first and r.run("compose exec web cat /conf/b /site/index", 0) == "11", "the flag restarts with the deployed files")
        put(r.dir, files)
        r.define(top=top, web=service(*mounts, "./one.conf:/new:ro", secrets=["word"], configs=["setting"], build=".", pull_policy="build"))
        r.run("compose restart", 0)


def a_run_says_how_to_fetch_its_files():
    with Cluster() as c:
        r = Shop(c)
        r.define(db=service("rows:/r"))
        r.up()
        said = r.run("compose run --rm -v ./backup:/b db touch /b/dump", 0, "Nothing is copied back to ./backup")
        r.run(next(line for line in said.splitlines() if "NEW_PATH" in line).replace("muster", "", 1), 0)
        has(texts(r.dir / "NEW_PATH"), {"dump": ""}, "the printed command fetches the file")


if __name__ == "__main__":
    cluster.main(down_deletes_volumes_and_keeps_bind_mounts, a_deploy_deletes_only_tracked_files, an_orphan_keeps_its_volume_and_frees_its_port, *cluster.if_long(
        a_placeholder_keeps_a_local_database_out, the_last_file_of_a_directory_does_not_stay_in_silence, an_ignored_configuration_file_arrives,
        an_ignored_file_that_began_empty_is_data, an_ignored_text_of_the_kind_both_is_sent,
        a_file_that_the_service_had_first_outlives_its_copy, files_that_are_committed_later_arrive, services_read_the_files_of_the_release,
        a_verb_takes_what_its_files_select, a_restart_names_the_files_that_it_would_not_send, jobs_secrets_and_renamed_volumes_follow_the_selection,
        a_bind_mount_that_has_left_the_file_stays, the_next_leader_finishes_a_removal, a_run_says_how_to_fetch_its_files,
        the_bridge_form_keeps_the_volumes_of_other_files, a_deleted_volume_is_restored_beside_the_bind_mounts, another_name_deletes_nothing,
        a_deployer_cannot_remove_the_data_of_an_admins_service, a_removed_service_does_not_start_empty, a_cancelled_removal_deletes_nothing,
        a_removal_waits_for_an_absent_host, a_plain_app_that_stays_keeps_what_it_borrows, partial_checkouts_and_rollbacks_keep_files),
        two_files_that_mount_one_directory_get_a_warning)
