#!/usr/bin/env python3
"""The part `services` of a set: Compose services that have no description of their volumes and settings. Run under with-dockerd.

    services.py                           open each stored part with the current build
    services.py --make MUSTER DIRECTORY   write the part with that binary"""
import json
import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "integration"))  # behind this directory, because both have a projects.py
import projects  # noqa: E402  before make.py changes the path
import cluster  # noqa: E402
import make as sets  # noqa: E402
import secure  # noqa: E402
import trees  # noqa: E402
from cluster import check, wait  # noqa: E402
from contents import differences  # noqa: E402
from differential_kit import call  # noqa: E402

IDLE = {"image": "busybox", "command": "sleep 100000", "restart": "unless-stopped", "stop_grace_period": "0s"}
QUICK = {"release": {"watchSeconds": 0}}
LARGE = "x" * 600_000
# In each of these projects, another command is the first to change the settings.
FIRST_COMMANDS = {"deployed": None, "app": "app rollback app/web 1", "project": "app rollback project 1"}


def service(*volumes, own=(), **more):
    return {**IDLE, "volumes": volumes, "x-muster": {**QUICK, **dict(own)}, **more}


class Site(projects.Site):
    def define(self, project, volumes=(), **services):
        self.put(project, {"compose.yaml": json.dumps({"services": services, "volumes": dict(volumes)})})

    def put(self, project, files):
        for name, text in files.items():
            (self.dir / project / name).parent.mkdir(parents=True, exist_ok=True)
            (self.dir / project / name).write_text(text)

    def attempt(self, project, line):
        self.run("--version")  # it sets the environment variables
        done = subprocess.run([cluster.MUSTER, *line.split()], cwd=f"/srv/{project}", env=self.host.env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=180)
        return done.returncode == 0, done.stdout + done.stderr

    def do(self, project, line):
        works, said = self.attempt(project, line)
        check(works, f"`{line}` works in {project}", said)
        return said

    def up(self, project, line="apply -f compose.yaml"):
        """A deploy may stop because a kept default ends. Then it changes nothing, and names the flag."""
        before = self.read()
        works, said = self.attempt(project, line)
        if not works:
            check("--drop-kept-defaults" in said and self.read() == before, f"only the end of a kept default stops {project}", said)
            self.do(project, f"{line} --drop-kept-defaults")

    def inside(self, app, script):
        return self.run("task", "exec", app, "sh", "-c", script).split()

    def wait_running(self):
        wait(lambda: all(app["tasksRunning"] == app["instances"] for app in self.get("/v2/apps")["apps"] if not app["id"].endswith("/volumes")) and self.is_quiet(),
             "all services run", 120, every=0.3)

    def is_quiet(self):
        return secure.ask(8080, "/v2/deployments", self.ca, self.login())[1].strip() == "[]"

    def definition(self, app):
        return self.get(f"/muster/apps/{app}")["definition"]

    def volumes(self, project=""):
        return {row["id"]: row["size"] for row in self.get("/muster/volumes")["volumes"] if row["state"] in ("used", "held") and row["app"].startswith(f"/{project}")}

    def read(self):
        """The responses that depend on stored data alone."""
        return {app["id"]: [app["version"], app["instances"]] for app in self.get("/v2/apps")["apps"]}


def define_site(s, project, *domains):
    exposed = [{"host": domain, "port": "tcp-80", "protocol": "http"} for domain in domains]
    s.define(project, {"data": {}}, web=service(own={"expose": exposed}, command="httpd -f -p 80", expose=[80]), a=service("data:/data", scale=0), b=service("data:/data", scale=0))


def define_owners(s, database):
    s.define("old_shop", {key: {"name": f"my-{key}"} for key in ("rows", "own", "both")},
             **{database: service("rows:/data")}, web=service("./site:/site", "own:/own", "both:/both"), cron=service("both:/both"))


def define_bridge(s, word):
    s.define("scratch", db=service("/data", own={"mounts": {"/data": "temporary"}}, environment={"WORD": word}))
    s.define("anonymous", db=service("/data", environment={"WORD": word}))


def define_files(s, page):
    s.define("files", web=service("./large:/large:ro", "./uploads:/uploads", "./conf:/conf:ro"), other=service("./large:/large:ro"))
    s.put("files", {"large/big": LARGE, "large/page": page, "uploads/sent": "sent", "conf/a": "1"})


def make(out):
    with Site() as s:
        s.start("master")
        s.start("agent")
        wait(lambda: [h["credential"] for h in s.get("/muster/credentials")["hosts"]] == ["own"] and s.get("/muster/network")["is_ready"], "the host is ready", every=0.3)
        for project in FIRST_COMMANDS:
            define_site(s, project, f"file.{project}.test")
            s.up(project)
            exposed = [*s.definition(f"{project}/web")["expose"], {"host": f"hand.{project}.test", "port": "tcp-80", "protocol": "http"}]
            check(secure.ask(8080, f"/v2/apps/{project}/web", s.ca, s.login(), "PUT", json.dumps({"expose": exposed}))[0] == 200, "the domain is added")
            s.wait_running()
            s.do(project, f"app set {project}/volumes backup.to=offsite")
        s.put("old_shop", {"site/index": "sent"})
        for database in "db", "pg":
            define_owners(s, database)
            s.up("old_shop", "compose up --wait")
        s.inside("old-shop/pg", "echo rows >/data/word; chown 70:71 /data/word")
        s.inside("old-shop/web", "for name in site own both; do echo $name >/$name/word; done")
        define_bridge(s, "first")
        for project in "scratch", "anonymous":
            s.up(project, "apply -f compose.yaml --network=bridge")
        define_files(s, "first")
        call("sh", "-ec", "chmod -R a+w conf uploads; git init -q; git add -A", cwd=s.dir / "files")
        s.up("files")
        s.inside("files/web", "echo uploaded >/uploads/picture")
        s.wait_running()
        out.mkdir(parents=True)
        sets.write_lines(out / "answers.json", {"apps": s.read(), "volumes": s.volumes()})
        s.stop()
        trees.save(s.dir, projects.KEPT_PATHS, out)


def backups_and_domains_that_were_added_outside_the_file_stay(s):
    for project, first in FIRST_COMMANDS.items():
        define_site(s, project, f"file.{project}.test")
        if first:
            s.do(project, first)
        for domains in [f"file.{project}.test"], []:
            define_site(s, project, *domains)
            s.up(project)
            found = {entry["host"] for entry in s.definition(f"{project}/web")["expose"] if "host" in entry}
            check(found == {f"hand.{project}.test", *domains}, "a deploy removes only the file's domain", project, found)
            check(s.definition(f"{project}/volumes")["backup"]["to"] == "offsite", "the volume keeps its backups", project)


def a_renamed_service_and_shared_volumes_keep_their_data(s):
    volumes = s.volumes("old-shop/")
    s.put("old_shop", {"site/index": "sent"})
    define_owners(s, "pg")
    s.up("old_shop", "compose up --wait")
    check(volumes and s.volumes("old-shop/") == volumes, "the project has the same volumes", volumes, s.volumes("old-shop/"))
    found = [s.inside("old-shop/pg", "cat /data/word; stat -c %u:%g /data/word"), s.inside("old-shop/web", "cat /site/word /own/word /both/word"),
             s.inside("old-shop/cron", "cat /both/word")]
    check(found == [["rows", "70:71"], ["site", "own", "both"], ["both"]], "each service has its data", found)
    tasks = s.tasks()
    s.do("old_shop", "compose up --wait")
    check(s.tasks() == tasks, "the next deploy restarts nothing")
    s.do("old_shop", "volume copy old-shop/pg:rows ./saved")
    check((s.dir / "old_shop/saved/word").read_text() == "rows\n", "the key in the file names the volume")


def only_an_anonymous_volume_stops_a_change_in_bridge_mode(s):
    s.inside("anonymous/db", "echo order >/data/word")
    define_bridge(s, "second")
    for line in "apply -f compose.yaml --drop-kept-defaults", "compose restart", "app restart anonymous/db":
        works, said = s.attempt("anonymous", line)
        check(not works and "data" in said and s.inside("anonymous/db", "cat /data/word") == ["order"], f"`{line}` is refused, and the data stays", said)
    s.up("scratch")
    check(s.inside("scratch/db", "echo $WORD") == ["second"], "a temporary volume stops no deploy")
    s.do("scratch", "compose restart")
    s.do("scratch", "compose down -v")


def bind_mounts_keep_their_files_and_can_be_rolled_back(s):
    def has(page, why):
        found = s.inside("files/web", "cat /large/page; echo; wc -c </large/big; cat /uploads/picture /uploads/sent")
        check(found == [page, str(len(LARGE)), "uploaded", "sent"] and s.inside("files/other", "cat /large/page") == [page], why, found)
    has("first", "the services have their files without a checkout")
    define_files(s, "second")
    s.put("files", {"conf/a": "2"})
    call("sh", "-ec", "git init -q; git add -A", cwd=s.dir / "files")
    s.up("files")
    has("second", "a deploy sends the changed file, and keeps the upload")
    check(s.inside("files/web", "stat -c %a /conf/a") != ["666"], "a tracked file is not world-writable after its next change")
    s.do("files", "app rollback files")
    has("first", "a rollback returns to the first files")
    s.do("files", "compose down -v")
    s.up("files")
    has("second", "`down -v` keeps the bind mounts")


def open_part(part):
    with Site() as s:
        trees.restore(part, s.dir)
        s.start("master")
        answers = json.loads((part / "answers.json").read_text())
        old_tasks = set(s.tasks())
        s.start("agent")
        wait(lambda: not old_tasks & set(s.tasks()) and s.get("/muster/network")["is_ready"] and len(s.tasks()) > 0, "the old tasks have ended with their host", every=0.3)
        s.wait_running()
        wrong = list(differences(answers, {"apps": s.read(), "volumes": s.volumes()}))
        check(not wrong, "the master reports all data of answers.json unchanged", *wrong[:20])
        backups_and_domains_that_were_added_outside_the_file_stay(s)
        a_renamed_service_and_shared_volumes_keep_their_data(s)
        only_an_anonymous_volume_stops_a_change_in_bridge_mode(s)
        bind_mounts_keep_their_files_and_can_be_rolled_back(s)


def services_without_descriptions_keep_their_data_and_settings():
    parts = sorted(HERE.glob("*/services"))
    check(parts, "a set has services")
    for part in parts:
        open_part(part)


if __name__ == "__main__":
    os.umask(0o022)
    if sys.argv[1:2] == ["--make"]:
        cluster.MUSTER = os.path.abspath(sys.argv[2])
        make(pathlib.Path(sys.argv[3]) / "services")
    else:
        cluster.main(services_without_descriptions_keep_their_data_and_settings)
