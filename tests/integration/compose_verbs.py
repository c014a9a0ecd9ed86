"""`muster compose` on one secure host, with the tokens of a deployer and an operator. Run under with-dockerd. tests/daily/README.md explains --record."""
import contextlib
import datetime
import difflib
import fcntl
import http.client
import json
import os
import pathlib
import re
import select
import shutil
import signal
import ssl
import struct
import subprocess
import sys
import termios

import cluster
from cluster import check, wait
from differential_kit import HOST as HOST_ADDRESS, PEER, one_host, prepare_host
from registry import Registry, busybox, save_image

DAILY = pathlib.Path(__file__).resolve().parents[1] / "daily"
MUSTER = os.path.abspath(cluster.MUSTER)
HOST = one_host()
CONFIG = HOST.dir / "admin/muster"
USERS = {"admin": {"XDG_CONFIG_HOME": str(CONFIG.parent)}}
os.environ.update(DOCKER_BUILDKIT="0", LC_ALL="C")
os.umask(0o022)


def muster(*words, who="deployer", status=0, cwd=None, given="", **env):
    done = subprocess.run([MUSTER, *map(str, words)], cwd=cwd, env={**os.environ, **USERS[who], **env}, input=given, capture_output=True, text=True, timeout=200, check=False)
    check(status in (None, done.returncode), f"{words} exits with {status}", done.returncode, done.stdout, done.stderr)
    return done


def service(script="true", **more):
    return {"image": "busybox", "init": True, "command": ["sh", "-c", f"{script}; exec sleep 900"], "x-muster": {"release": {"watchSeconds": 0}}, **more}


class Project:
    def __init__(self, name, top=None, **services):
        self.dir, self.top, self.services = HOST.dir / name, top or {}, services
        shutil.rmtree(self.dir, ignore_errors=True)
        self.dir.mkdir()
        self.change()

    def __enter__(self):
        return self

    def __exit__(self, kind, *error):
        self("down", "--remove-project", status=None if kind else 0)

    def change(self, **services):
        self.services.update(services)
        (self.dir / "compose.yaml").write_text(json.dumps({**self.top, "services": self.services}))

    def __call__(self, *words, **more):
        return muster("compose", *words, **{"cwd": self.dir, **more})

    @contextlib.contextmanager
    def begin(self, *words, **streams):
        streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, **streams}
        with subprocess.Popen([MUSTER, "compose", *words], cwd=self.dir, env={**os.environ, **USERS["deployer"]}, bufsize=0, **streams) as process:
            try:
                yield process
            finally:
                process.kill()

    def ids(self, *services):
        return self("ps", "-q", *services).stdout.split()


def read_until(fd, text):
    seen = b""
    while text.encode() not in seen:
        piece = os.read(fd, 1) if select.select([fd], [], [], 120)[0] else b""
        check(piece, f"the command prints {text!r}", seen)
        seen += piece
    return seen.decode()


def day(compose, enter, env):
    folder = HOST.dir / "shop"
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(DAILY / "shop", folder)
    for words in ["init", "-q"], ["add", "compose.override.yaml"]:  # a script needs --yes to bring an untracked override file into a project
        subprocess.run(["git", *words], cwd=folder, check=True)
    done = subprocess.run([DAILY / "day.sh"], cwd=folder, env={**os.environ, **env, "COMPOSE": compose, "ENTER": enter}, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=None if os.environ.get("VERBOSE") else subprocess.PIPE, text=True, timeout=600, check=False)
    check(done.returncode == 0, f"the day ends with {compose}:\n{done.stdout}\n{done.stderr}")
    return done


def a_day_gives_the_results_of_compose():
    own = f"{MUSTER} compose"
    for way in [*cluster.if_long((PEER, PEER, {}))] * bool(PEER) + [(own, f"env MUSTER_TOKEN={USERS['operator']['MUSTER_TOKEN']} {own}", USERS["deployer"])]:
        done = day(*way)
        lines = list(difflib.unified_diff((DAILY / "day.txt").read_text().splitlines(), done.stdout.splitlines(), lineterm=""))
        check(not lines, "\n".join([f"{way[0]} gives the recorded results", *lines, done.stderr or ""]))


def the_project_is_found_as_by_compose():
    p = Project("Find.Me", web=service(environment={"A": "${A:-none}", "B": "$$B"}, stop_grace_period="1m30s", ports=["81:80"], volumes=["./data:/data"]))
    (p.dir / "below").mkdir()
    (p.dir / ".env").write_text("A=env\n")
    (p.dir / "other.env").write_text("A=other\nCOMPOSE_PROJECT_NAME=named\n")
    (p.dir / "more.yaml").write_text("name: more\nservices: {web: {environment: {A: more}}}")
    for words, more, wanted in [([], {"cwd": p.dir / "below"}, "findme env"), (["--env-file", "other.env"], {}, "named other"),
                                (["-p", "given"], {"COMPOSE_PROJECT_NAME": "loses"}, "given env"), ([], {"COMPOSE_FILE": "compose.yaml:more.yaml"}, "more more"),
                                (["--project-directory", p.dir], {"cwd": "/"}, "findme env"), (["-f", "compose.yaml", "--project-directory=below"], {}, "below none"),
                                (["-f", "-"], {"given": (p.dir / "compose.yaml").read_text()}, "findme env")]:
        found = json.loads(p(*words, "config", "--format=json", **more).stdout)
        check(f"{found['name']} {found['services']['web']['environment']['A']}" == wanted, f"{words} {more} gives {wanted}", found)
    p("config", "-o", "whole.yaml")
    check(len({muster("convert", "--network=private", "-f", name, cwd=p.dir).stdout for name in ("whole.yaml", "compose.yaml")}) == 1, "the printed file means the same")
    for line in "up --watch", "down --rmi=some", "run --service-ports", "exec --privileged", "--parallel", "logs --json", "up --pull=often", "--dry-run backup":
        check(max(line.split(), key=lambda word: word[0] == "-").split("=")[0] in p(*line.split(), status=1).stderr, f"{line} is refused by name")
    check("muster compose up -d" in muster("apply", cwd=p.dir, status=2).stderr, "apply names the command that was meant")
    (p.dir / "compose.override.yaml").write_text("services: {}")
    check("compose.override.yaml is not read" in muster("diff", "-f", "compose.yaml", cwd=p.dir, status=7).stderr, "a skipped override is named")


def the_options_of_existing_scripts_have_their_meaning():
    with Registry(has_password=False) as r:
        image = r.push(save_image(r.dir / "image.tar", [busybox()]), "scripts:1")
        subprocess.run(["docker", "rmi", image], capture_output=True, check=False)
        with Project("scripts", db=service(), web=service(depends_on={"db": {"condition": "service_started", "restart": True}})) as p:
            p("--dry-run", "up", "-d")
            check("not deployed" in p("releases", status=1).stderr, "--dry-run before the verb deploys nothing")
            p("--compatibility", "up", "--wait", "-y", "--quiet-build", "--pull", "never")
            db, web = p.ids("db"), p.ids("web")
            p("restart", "--no-deps", "db")
            check(p.ids("db") != db and p.ids("web") == web, "--no-deps leaves the dependent service running")
            p.change(extra=service(image=image))
            check("--pull never" in p("up", "--wait", "--pull", "never", status=1).stderr and not p.ids("extra"), "--pull never lets no host pull")
            p("up", "-d", "--pull", "if_not_present")
            check(p.ids("extra"), "--pull if_not_present does")


def one_command_family_covers_a_life():
    def web(word):
        return service("httpd -p 80", environment={"WORD": word}, ports=["8400:80"], container_name="site")

    def shell(name, line):
        return p("exec", name, "sh", "-c", line, who="operator").stdout.strip()

    (HOST.dir / "safe").mkdir()
    muster("backup", "target", "add", "safe", HOST.dir / "safe", who="admin")
    db = service(volumes=["./dbdata:/data"], healthcheck={"test": "true", "interval": "1s"})
    db["x-muster"]["backup"] = {"to": "safe"}
    with Project("life", {"version": "3"}, db=db, web=web("one"), php=service(volumes=["./uploads.ini:/uploads.ini"])) as p:
        (p.dir / "uploads.ini").write_text("size=1\n")
        check("not deployed" in p("releases", status=1).stderr, "a new project has no releases")
        keys = {line.split(":")[0].strip() for line in p("diff", status=7).stdout.splitlines() if line[:4] == "    " and line[4] != " "}
        written = {"image", "init", "command", "volumes", "ports", "environment.WORD", "healthcheck.test", "healthcheck.interval",
                   "container_name", "x-muster.release.watchSeconds"}
        check({key for key in keys if "x-muster.backup." not in key} == written, "diff lists only the keys of the file", keys)
        said = p("up", "--wait").stderr
        # Only a slow machine prints progress.
        lines = [line for line in said.splitlines() if "wait" not in line.lower()]
        check(len(lines) == 6 and max(map(len, lines)) <= 100, "up prints a table, a note and its end", said)
        check(lines[-1] == "Done." and said.lower().count("done") == 1, "it says done once", said)
        rows = {line.split()[0]: line.split()[1:] for line in lines}
        host = p("ps", "--format={{.Host}}", "db").stdout.strip()
        check(rows["db"] == ["healthy", host, "./dbdata"] and ":8400" in rows["web"][2], "it shows states, hosts, data and URLs", said)
        check("Nothing to change" in p("diff").stdout, "the cluster matches the file")
        p.change(web=web("two"))
        check(p("diff", status=7).stdout == 'web: environment.WORD: "one" -> "two" (restarts 1 instance)\n', "diff shows the change in one line")
        said = p("up", "--wait", "--verbose").stderr
        check("update /life/web" in said and "skips 'version'" in said and said.count("(recreated)") == 1, "--verbose adds the details", said)
        check(p("releases").stdout.splitlines()[1].endswith(" web: environment.WORD"), "the release names the key")
        advice = p("releases").stderr.split("'")[1].split()
        check(advice[:2] == ["muster", "compose"], "the advice stays in the family", advice)
        check(muster(*advice[1:]).stderr.endswith("done.\n") and shell("web", "echo $WORD") == "one", "and rolls back from any directory")
        for wrong in "php", "php=x", "nothing=1":
            p("scale", "web=3", wrong, status=1)
        check("1 of 1" in p("why", "web").stdout and "volumes" not in p("why").stdout, "a mistake scales nothing")
        check("--allow-shared-data" in p("scale", "php=2", "--cancel-deployments", status=1).stderr, "a flag skips only its own guard")
        p("scale", "php=2", "web=0", "--allow-shared-data")
        check(len(p.ids("php")) == 2 and not p.ids("web"), "both services are scaled")
        check("--backup=latest" in p("restore", who="operator", status=1).stderr, "a restore must name its backup")
        for _ in cluster.if_long("restore"):
            shell("db", "echo saved > /data/row")
            p("backup")
            check("db" in p("backup", "--list").stdout.split(), "the backup is listed")
            shell("db", "echo lost > /data/row")
            check("operator" in p("restore", "db", "--backup=latest", status=1).stderr, "a deployer may not restore")
            fetch = "volume", "copy", "--backup=latest", "life/db:./dbdata/row", str(p.dir / "fetched")
            check("operator" in muster(*fetch, status=1).stderr, "nor read a backup")
            muster(*fetch, who="operator")
            check((p.dir / "fetched/row").read_text() == "saved\n", "an operator gets one file of a backup")
            p("restore", "db", "--backup=latest", who="operator")
            wait(lambda: p.ids("db"), "the service runs again")
            check(shell("db", "cat /data/row") == "saved", "the data is back")


def read_every_route(who, **names):
    """Maps each path to its response. `names` has the values for the parameters of the paths. Streams are left out."""
    def get(path):
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", 8080, context=trust, timeout=60)) as master:
            master.request("GET", path, headers={"Authorization": f"Bearer {USERS[who]['MUSTER_TOKEN']}"})
            return master.getresponse().read().decode(errors="replace")

    trust = ssl.create_default_context(cafile=USERS[who]["MUSTER_CA"])
    paths = [path for path, methods in json.loads(get("/muster/openapi.json"))["paths"].items() if "get" in methods and path not in ("/muster/client", "/muster/services/feed")]
    paths += ["/v2/apps?embed=apps.muster", "/v2/groups?embed=group.groups&embed=group.apps&embed=group.apps.muster", "/v2/apps/{id}?embed=app.muster", "/v2/apps/{id}/versions",
              "/v2/tasks", "/v2/deployments", "/v2/queue", "/v1/jobs", "/v1/jobs/{id}", "/state", "/tasks",
              "/muster/projects/{id}?releases=true", "/muster/versions/{id}?version=1"]
    paths = {path.replace(f"{{{key}}}", value) for path in paths for key, values in names.items() for value in values}
    return {path: get(path) for path in sorted(paths) if "{" not in path}


def the_source_names_changes_and_shows_no_secret():
    def web(**more):
        hook = [{"command": "true ${HIDDEN}", "environment": {"A": "${HIDDEN}"}}]
        return service("true ${HIDDEN}", environment={"A": "${HIDDEN}"}, env_file="web.env", configs=["inline"], healthcheck={"test": "true ${HIDDEN}", "interval": "1s"},
                       post_start=hook, labels={"a": "${LABEL}"}, logging={"driver": "json-file", "options": {"tag": "${LABEL}"}}, pull_policy="if_not_present",
                       **{"x-own": "${HIDDEN}", "restart": "always", **more})

    def cron(line):
        return {"build": {"context": ".", "args": {"A": "${HIDDEN}"}}, "command": "true ${HIDDEN}", "x-muster": {"schedule": line}}

    with Project("named", {"configs": {"inline": {"content": "${HIDDEN}"}}}, web=web(), cron=cron("0 3 29 2 *")) as p:
        for name, text in (".env", "HIDDEN=planted-hidden\nLABEL=planted-label\n"), ("web.env", "B=planted-hidden\n"), ("Dockerfile", "FROM busybox\n"):
            (p.dir / name).write_text(text)
        p("up", "--wait")
        p.change(web=web(restart="unless-stopped"))
        check("Nothing to change" in p("diff").stdout + p("up", "-d").stderr and len(p("releases").stdout.splitlines()) == 2, "a respelled file makes no release")
        p.change(web=web(mem_limit="64m"), cron=cron("0 4 29 2 *"))
        p("scale", "web=0")
        said = p("diff", status=7).stdout
        check('mem_limit: (none) -> "64M"' in said and 'x-muster.schedule: "0 3 29 2 *" -> "0 4 29 2 *"' in said, "diff has the file's keys, also after a scale", said)
        p("up", "--wait")
        said = p("releases", who="viewer").stdout
        check("cron: x-muster.schedule" in said and "mem_limit" in said, "so have the releases", said)

        ids = ["named", "named/web", "named.cron"]
        seen = {who: read_every_route(who, id=ids, task=p.ids("--no-trunc", "web")) for who in ("viewer", "operator")}
        check("mem_limit" in seen["viewer"]["/muster/projects/named?releases=true"], "a viewer reads the names of the changes")
        for part in "/muster/apps/named/web", "/muster/jobs/named.cron", "/muster/tasks/named_web", "?version=1":
            check(any("planted-hidden" in text for path, text in seen["operator"].items() if part in path), f"an operator reads the values at {part}", *seen["operator"])
        check(not (paths := [path for path, text in seen["viewer"].items() if "planted-hidden" in text]), "a viewer reads no hidden value", paths)
        # Only the source has this word.
        check(not (paths := [path for texts in seen.values() for path, text in texts.items() if "if_not_present" in text]), "no response has the source", paths)
        muster("backup", "save", p.dir / "backup", who="admin")
        stored = b" ".join(re.findall(rb'"display_source":"(?:[^"\\]|\\.)*"', (p.dir / "backup").read_bytes()))
        check(b"if_not_present" in stored and b"0 4 29" in stored and b"planted" not in stored, "the stored sources have no secret", stored)

        muster("app", "set", "named/web", "taskKillGracePeriodSeconds=3")
        p.change(web=web(mem_limit="64m", stop_grace_period="5s"))
        said = p("diff", status=7).stdout
        check(said.startswith("web: taskKillGracePeriodSeconds: 3 -> 5"), "after an edit, the source names nothing", said)


def a_renamed_service_keeps_its_names_and_its_port():
    def page(host):
        return p("exec", "client", "timeout", "3", "wget", "-qO-", f"http://{host}/page", who="operator", status=None).stdout.strip()

    def web(**more):
        return service("echo served >>/data/page; httpd -p 80 -h /data", volumes=["data:/data"], ports=["8400:80"], container_name="site", **more)

    with Project("rename-a", {"volumes": {"data": {}}}, old=web(), client=service()) as p:
        p("up", "--wait")
        del p.services["old"]
        p.change(new=web(networks={"default": {"aliases": ["old"]}}))
        p("up", "--wait", "--remove-orphans")
        for host in "new", "site", f"{HOST_ADDRESS}:8400", "old":
            wait(lambda: page(host) == "served\nserved", f"the renamed service responds at {host}", 20)
        p("rollback")
        wait(lambda: page("old") == "served\nserved\nserved", "after a rollback, the first service has its name again", 20)


def a_renamed_service_has_its_backups_under_its_new_name():
    def advice():
        return [line for line in muster("status", who="admin", status=None).stdout.splitlines() if "no backup" in line]

    (HOST.dir / "vault").mkdir()
    muster("backup", "target", "add", "vault", HOST.dir / "vault", who="admin")
    db = service(volumes=["data:/data"])
    with Project("rename-b", {"volumes": {"data": {}, "extra": {}}}, old=db) as p:
        p("up", "--wait")
        p.services = {"new": db}
        p.change()
        p("up", "--wait", "--remove-orphans")
        check(any("new of the project rename-b" in line for line in advice()), "the status advises a backup for the renamed service", advice())
        db["x-muster"]["backup"] = {"to": "vault"}
        for volumes in ["data:/data", "extra:/extra"], ["data:/data"]:
            p.change(new={**db, "volumes": volumes})
            said = p("up", "--wait").stderr
        check("The backups of" not in said and not any("rename-b" in line for line in advice()), "the backups go on without a volume of its own", said, advice())
        check("is done" in p("backup", "new").stdout, "a dropped volume does not block the backup")


def a_failed_up_after_down_starts_the_last_good_version():
    watched = {"x-muster": {"release": {"watchSeconds": 60}}}
    with Project("revived", web=service(scale=2), worker=service("echo good"), spare=service(scale=0)) as p:
        p("up", "--wait")
        p("down")
        p.change(web=service(scale=3), worker=service("exit 1", **watched), spare=service(scale=1))
        said = p("up", "--wait", status=1).stderr
        check("runs release 1 again" in said and "spare is rolled back, and stays stopped" in said, "the release is rolled back", said)
        wait(lambda: [len(p.ids(name)) for name in ("web", "worker", "spare")] == [2, 1, 0], "the services of release 1 run", 20)
        notes = " ".join(muster("status", who="admin", status=None).stdout.split())
        check(notes.count("was rolled back") == 1 and "muster compose -p revived why worker" in notes, "the status names the service that has failed", notes)
        check("exit 1" not in p("exec", "worker", "cat", "/proc/1/cmdline", who="operator").stdout, "the worker has its good version")
        p.change(web=service(scale=0), worker=service("echo good"))
        p("up", "--wait")
        p.change(web=service(scale=2), worker=service("exit 1", **watched), spare=service(scale=0))
        p("up", "--wait", status=1)
        wait(lambda: [len(p.ids(name)) for name in ("web", "worker", "spare")] == [0, 1, 1], "a successor does not run beside its predecessor", 20)


def a_failed_fix_leaves_a_stopped_service_stopped():
    watched = {"x-muster": {"release": {"watchSeconds": 60}}}
    with Project("revived", web=service(), worker=service("echo faulty")) as p:
        p("up", "--wait")
        p("stop", "worker")
        p("down")
        p.change(worker=service("exit 1", **watched))
        said = p("up", "--wait", status=1).stderr
        check("worker is rolled back, and stays stopped" in said, "the command names the stopped service", said)
        wait(lambda: [len(p.ids(name)) for name in ("web", "worker")] == [1, 0], "only the service that `down` has stopped runs again", 20)


def up_deploys_an_image_that_was_rebuilt_on_the_host():
    migrate = {"image": "rebuilt", "user": "root", "command": "cp /version /data/schema", "volumes": ["data:/data"]}
    web = service(image="rebuilt", volumes=["data:/data"], depends_on={"migrate": {"condition": "service_completed_successfully"}})
    with Project("revived", {"volumes": {"data": {}}}, web=web, migrate=migrate, other=service()) as p:
        def build(version, more=""):
            subprocess.run(["docker", "build", "-t", "rebuilt", "-"], input=f"FROM busybox\nRUN echo {version} >/version\n{more}", text=True, capture_output=True, check=True)
        build("first")
        p("up", "--wait")
        before, other = p.ids("web"), p.ids("other")
        build("second")
        second = subprocess.check_output(["docker", "images", "-q", "rebuilt"], text=True).strip()
        p("up", "--wait", "--no-recreate")
        p("up", "--wait", "other")
        check(p.ids("web") == before, "the options that spare a service hold")
        said = p("up", "--dry-run")
        check("image ID" in said.stdout + said.stderr, "a dry run announces the change", said)

        def deploy(version):
            p("up", "--wait")
            found = p("exec", "web", "cat", "/version", "/data/schema", who="operator").stdout
            check(found.split() == [version] * 2, f"the {version} image runs, after its migration", found)
        deploy("second")
        build("first")  # from the cache, so the image is older than the containers
        deploy("first")
        subprocess.run(["docker", "rmi", "--force", "rebuilt"], capture_output=True, check=True)  # removes only the tag
        p("rollback")
        check(p("exec", "web", "cat", "/version", who="operator").stdout.split() == ["second"], "a deployer's rollback restores the image, also without the tag")
        build("third")
        deploy("third")
        before = p.ids("web")
        subprocess.run(["docker", "rmi", second], capture_output=True, check=True)
        said = " ".join(p("rollback", status=1).stderr.split())
        check("image is gone" in said and p.ids("web") == before, "a rollback without its image fails, and stops nothing", said)
        p("diff")
        build("broken", "USER missing")
        with p.begin("up", "--wait") as broken:  # it would wait for the rollback
            check(any(b"has failed" in line for line in broken.stdout), "the release fails")
        build("fixed")
        deploy("fixed")
        before = p.ids("web")
        p("up", "--wait")
        check((p.ids("web"), p.ids("other")) == (before, other), "nothing else restarts")
        p.change(web={**web, "cap_add": ["SYS_NICE"]})
        p("up", "--wait", who="admin")
        before = p.ids("web")
        build("mighty")
        said = p("up", "--wait").stderr
        check("another image" in said and p.ids("web") == before, "a deployer leaves an administrator's service as it is", said)
        p("down", "--remove-project", who="admin")


def up_after_down_refills_a_volume_from_a_new_image():
    for version in "1", "2":
        subprocess.run(["docker", "build", "-t", f"modules:{version}", "-"], input=f"FROM busybox\nRUN mkdir /m; echo {version} >/m/v", text=True, capture_output=True, check=True)
    with Project("revived", web=service(image="modules:1", volumes=["/m"])) as p:
        p("up", "--wait")
        p("down")
        check("hide" not in p("up", "--wait").stderr, "the same image needs no warning")
        p("down")
        p.change(web=service(image="modules:2", volumes=["/m"]))
        p("up", "--wait")
        check(p("exec", "web", "cat", "/m/v", who="operator").stdout == "2\n", "the unchanged volume has the files of the new image")


def up_leaves_the_watch_and_the_services_to_the_cluster():
    with Project("watch", web=service("echo first"), other=service()) as p:
        with p.begin("up") as up:
            read_until(up.stdout.fileno(), "| first")
            other = p.ids("other")
            p.change(web=service("echo second", **{"x-muster": {"release": {"watchSeconds": 600}}}), other=service("echo changed"))
            check("still monitors" in p("up", "-d", "--remove-orphans", "web").stderr, "the command says that the cluster still monitors")
            check("/watch/web" in muster("deployment", "list", "--json").stdout and len(p.ids("web")) == 1, "it does")
            read_until(up.stdout.fileno(), "| second")
            up.send_signal(signal.SIGINT)
            check(up.wait(60) == 130 and b"Detached" in up.stdout.read(), "Ctrl-C detaches")
        check(p.ids("other") == other, "the other service runs on unchanged")
        check("Timed out" in p("up", "--wait", "--wait-timeout=1", "web", status=1).stderr, "--wait waits for the watch")
        p.change(other=service())
        p("up", "-d", "--force-recreate", "other")
        check(p.ids("other") not in ([], other), "--force-recreate restarts")
        p("stop", "web")
        p("start", "web")
        check("/watch/web" in muster("deployment", "list", "--json").stdout and len(p.ids("web")) == 1, "start leaves the watch to the cluster too")
        web = p.ids("web")
        p("restart", "--force", "web")
        check("/watch/web" in muster("deployment", "list", "--json").stdout and p.ids("web") not in ([], web), "so does restart")


def a_first_release_that_crashes_shows_why_and_takes_a_fix():
    db = service("grep right /run/secrets/word || { echo wrong-word; exit 1; }", restart="always", secrets=["word"],
                 healthcheck={"test": "grep right /run/secrets/word", "interval": "1s", "retries": 99})
    with Project("crash", {"secrets": {"word": {"file": "word"}}}, db=db) as p:
        (p.dir / "word").write_text("wrong")
        with p.begin("up", "--wait") as up:
            read_until(up.stdout.fileno(), "  wrong-word")
        (p.dir / "word").write_text("right")
        muster("apply", "-f", "compose.yaml", cwd=p.dir)
        check("(healthy)" in p("ps").stdout, "the fix runs")


def a_run_has_a_terminal_and_takes_no_cut_input():
    shared = {"image": "busybox", "volumes": ["./code:/code"]}
    with Project("runs", seed={**shared, "command": "sh -c 'echo seeded | tee -a /code/log'"},
                 web=service(**shared, depends_on={"seed": {"condition": "service_completed_successfully"}})) as p:
        (p.dir / "code").mkdir()
        (p.dir / "code/file").write_text("old\n")
        ours, theirs = os.openpty()
        fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 31, 99, 0, 0))
        with p.begin("run", "--rm", "web", "sh", stdin=theirs, stdout=theirs) as run:
            read_until(ours, "/ # ")
            os.write(ours, b"until stty size | grep 99; do sleep .1; done; exit 5\n")
            read_until(ours, "31 99")
            check(run.wait(60) == 5 and termios.tcgetattr(ours)[3] & termios.ECHO, "the status is the shell's, and the terminal is restored")
        with p.begin("run", "--name=cut", "web", "sh", "-c", "cat; echo whole >> /code/log") as run:
            run.stdin.write(b"half\n")
            read_until(run.stdout.fileno(), "half")
        wait(lambda: "web-run-cut" in p("ps", "-a", "--services", "--status=exited").stdout, "the run ends with its client", every=0.3)
        (p.dir / "code/file").write_text("new\n")
        said = p("run", "--rm", "web", "sh", "-c", "cat /code/log /code/file; head -n1", given="unread\n" * 3000000).stdout
        check(said == "seeded\nnew\nunread\n" and not p.ids(), "the job has run once, the files are current, and no service has started", said)
        p("up", "-d")
        (p.dir / "code/file").write_text("newer\n")
        check("Release them first" in p("run", "web", "true", status=1).stderr, "a run neither changes the files of a service, nor takes old ones in silence")
        check(p("run", "--rm", "--no-build", "web", "cat", "/code/file").stdout == "new\n", "--no-build takes the released files")
        for path in "runs", "runs/seed":
            check("| seeded" in muster("app", "logs", path).stdout, f"{path} has the output of the job")


def a_copy_stays_in_its_container():
    with Project("copy", web=service(f"ln -s {HOST.dir} /out; ln -s /tmp /in; echo ready", volumes=["./note:/etc/note:ro"])) as p:
        (p.dir / "note").write_text("mine")
        p("up", "-d", "--scale", "web=2")
        wait(lambda: p("logs").stdout.count("ready") == 2, "both instances run", every=0.3)
        p("cp", "note", "web:/in/../../in", who="operator")
        check(p("exec", "--index=2", "web", "cat", "/tmp/note", who="operator").stdout == "mine", "each instance gets the file, behind its own link")
        closed = subprocess.run([MUSTER, "compose", "exec", "-T", "web", "cat"], cwd=p.dir, env={**os.environ, **USERS["operator"]},
                                preexec_fn=lambda: os.close(0), capture_output=True, timeout=200, check=False)
        check(closed.returncode == 0, "a closed standard input counts as an empty one", closed)
        for source, target, text in ("web:/out/local.log", ".", "does not exist"), ("web:/proc/1/environ", ".", "kernel"), ("note", "web:/etc/note", "is mounted"):
            check(text in p("cp", source, target, who="operator", status=1).stderr, f"the copy from {source} to {target} is refused")
        p("cp", "note", "web:/tmp", who="viewer", status=1)
        p("exec", "-u", "root", "web", "true", who="viewer", status=1)
        os.mkfifo(p.dir / "pipe")
        check("device" in p("cp", "web:/tmp/note", "pipe", who="operator", status=1).stderr and (p.dir / "pipe").is_fifo(), "a copy replaces no special file")
        p("exec", "-d", "-e", "A=late", "web", "sh", "-c", "until [ -e /go ]; do sleep .1; done; seq 99999 && echo $A > /proc/1/fd/1", who="operator")
        check("are lost when it restarts" in p("cp", "note", "web:/go", who="operator").stderr, "cp says that the file is in no volume")
        wait(lambda: "| late" in p("logs").stdout, "a detached program outlives its command", every=0.3)
        p("exec", "-d", "web", "missing", who="operator", status=125)
        p("stop", "-t", "2147483648", status=1)
        check(len(p.ids()) == 2, "a refused time stops nothing")


def a_folder_removes_no_foreign_group():
    p = Project("foreign", web=service())
    muster("run", "-d", "--name=foreign/db", "exec sleep 900", who="admin")
    for words in ["down", "-v"], ["stop"]:
        check("-p foreign" in p(*words, who="admin", status=1).stderr, f"{words} asks for the name")
    for verb in "stop", "restart", "down":
        check("may not change" in p("-p", "foreign", verb, status=1).stderr, f"{verb} with another project's token is no success")
    muster("app", "show", "foreign/db", who="admin")
    p("-p", "foreign", "down", "-v", who="admin")
    p("-p", "shop/absent", "down")
    muster("run", "-d", "--name=a/b/c/d/e/db", "exec sleep 900", who="admin")
    check("too many parts" in p("-p", "a/b/c/d/e", "stop", who="admin", status=1).stderr, "a name that is too deep is no success")
    muster("app", "delete", "a/b/c/d/e/db", who="admin")


def a_deployer_deletes_volumes_and_keeps_bind_mounts():
    with Project("copy", {"volumes": {"named": {}}}, web=service(volumes=["./rows:/rows", "named:/named"], ports=["81:80"])) as p:
        p("up", "--wait")
        p("exec", "web", "touch", "/rows/row", "/named/row", who="operator")
        p("down", "-v", who="viewer", status=1)
        p("down", "-v")
        p("up", "--wait")
        found = p("exec", "web", "find", "/rows", "/named", "-type", "f", who="operator").stdout
        check(found == "/rows/row\n", "only the bind mount has its data", found)


def only_its_starter_gives_a_run_input():
    check(muster("job", "run", "-i", "--name=runs.piped", "--image=busybox", "cat; exit 3", given="tea\n", status=3).stdout == "tea\n", "the job gets the input")
    muster("job", "run", "-i", "cat", who="admin", status=2)
    muster("job", "run", "-d", "--name=runs.locked", "--image=busybox", "--label=MUSTER_COMPOSE_ATTACHED=0123456789abcdef", "cat")

    def ask(path, **headers):
        trust = ssl.create_default_context(cafile=USERS["operator"]["MUSTER_CA"])
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", 8080, context=trust, timeout=60)) as master:
            master.request("GET", path, headers={"Authorization": f"Bearer {USERS['operator']['MUSTER_TOKEN']}", **headers})
            return master.getresponse().read().decode()

    def is_refused():
        tasks = json.loads(muster("job", "runs", "--json", "runs.locked").stdout)[0]["tasks"]
        return tasks and "another client" in ask(f"/muster/tasks/{tasks[0]['id']}/attach?key0=1&key1=2", Connection="Upgrade", Upgrade="muster-exec")
    wait(is_refused, "a wrong key is refused", every=0.3)
    muster("job", "stop", "runs.locked")
    muster("compose", "-p", "runs", "down", "-v")


def only_a_pull_or_the_policy_deploys_a_tag_that_has_moved():
    with Registry(has_password=False) as r:
        def push(word, **config):
            return r.push(save_image(r.dir / "image.tar", [busybox()], Env=[f"WORD={word}"], **config), "shop:live")

        def runs(word, why, name="web"):
            found = p("exec", "-T", name, "sh", "-c", "echo $WORD", who="operator").stdout.strip()
            check(found == word, why, word, found)

        def apply(**more):
            return muster("apply", "-f", "compose.yaml", cwd=p.dir, **more)
        web = service(image=push("first"))
        with Project("tags", web=web) as p:
            p("pull")
            p("up", "--wait")
            first = p.ids()
            subprocess.run(["docker", "pull", "-q", push("second", Volumes={"/new": {}})], check=True, capture_output=True)
            p.change(worker={**web, "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
                     migrate={"image": web["image"], "command": "sh -c 'echo migrated to $$WORD'", "x-muster": {"rerun": False}})
            check("sha256:" in p("up", "--dry-run").stdout, "the plan shows the digest that the new service inherits")
            apply()
            check(p.ids("web") == first, "the pull of another project changes neither the image nor its volumes")
            runs("first", "a new service gets the project's image", "worker")
            push("third")
            check(p("pull", "-q", "web").stderr == "" and p.ids("web") == first, "a pull changes no service")
            push("fourth")
            plan = p("up", "--dry-run").stdout
            check(plan.count("sha256:") == 6, "the plan has both digests of both services and the job", plan)
            check("digest" in apply().stdout, "apply names the change")
            runs("third", "apply deploys what was pulled", "worker")
            check("migrated to third" in p("logs", "migrate").stdout, "the job has run with that image")
            check("digest" in muster("app", "versions", "--json", "tags").stdout, "the project's release names the change")
            muster("app", "rollback", "tags")
            runs("first", "a rollback restores the image")
            check("sha256:" not in p("up", "--dry-run").stdout, "the pull is used up, so the next deploy does not undo the rollback")
            for target, word in ("tags/web", "fourth"), ("tags", "fifth"):
                push(word)
                check("The image of /tags/web has changed" in muster("app", "restart", target).stderr, "app restart says that the image changes")
                p("up", "--wait")
                runs(word, "an earlier pull does not undo the restart")
            newest = p.ids()
            p("up", "-d", "--pull=always")
            check(p.ids() == newest, "the newest image restarts nothing")
            push("sixth")
            p.change(web={**web, "pull_policy": "always", "environment": {"EDIT": "1"}})
            p("up", "--wait", "--pull=missing")
            runs("fifth", "the flag wins over the policy")
            apply()
            runs("sixth", "apply follows the policy")
            p.change(worker={**web, "cap_add": ["SYS_NICE"]})
            apply(who="admin")
            push("seventh")
            check("Warning: worker keeps its image" in p("pull").stderr, "a deployer stores no digest for an administrator's service")
            check("worker" in apply(status=1).stderr, "nor does a deployer deploy one")
            muster("app", "delete", "tags/worker", who="admin")
            r.process.kill()
            check("is not pulled" in p("pull", "-q", status=1).stderr and "is not pulled" in apply(status=1).stderr, "a failed pull says so")


def a_deployers_digest_reaches_no_task_of_an_administrator():
    with Registry(has_password=False) as r:
        def push(word):
            return r.push(save_image(r.dir / "image.tar", [busybox()], Env=[f"WORD={word}"]), "mighty:live")

        def job_runs(word):
            return f"job has {word}" in muster("job", "start", "mighty.migrate", who="admin").stdout
        web = service(image=push("first"), depends_on={"migrate": {"condition": "service_completed_successfully"}})
        with Project("mighty", web=web, migrate={"image": web["image"], "command": "sh -c 'echo job has $$WORD'", "cap_add": ["SYS_NICE"]}) as p:
            p("up", "--wait", "--pull=always", who="admin")
            p("pull", who="admin")
            push("second")
            said = p("up", "--wait", "--pull=always").stderr
            check("keeps its image" in said and "second" not in p("logs", "migrate").stdout and job_runs("first"), "the administrator's job keeps its image", said)
            check("first" not in p("exec", "-T", "web", "env", who="operator").stdout, "the deployer's service gets the new one")
            p.change(web={**web, "cap_add": ["SYS_NICE"]})
            check("--pull always" in p("up", "--wait", who="admin", status=1).stderr, "up gives a deployer's image no more permissions")
            check("compose pull" in p("run", "--rm", "-T", "--no-deps", "web", "true", who="admin", status=125).stderr, "nor does run")
            p.change(web={**web, "cap_add": ["SYS_NICE"], "pull_policy": "always"})
            check("--pull always" in p("up", "--wait", "--pull=missing", who="admin", status=1).stderr, "nor does up with an overruled policy")
            p.change(web={**web, "cap_add": ["SYS_NICE"]})
            p("up", "--wait", "--pull=always", who="admin")
            check(job_runs("second"), "an administrator's pull moves the job")
            muster("app", "delete", "mighty/web", who="admin")


def a_service_with_uploads_survives_a_fresh_clone_and_down_volumes():
    with Registry(has_password=False) as r:
        def push(word):
            return r.push(save_image(r.dir / "image.tar", [busybox()], Env=[f"WORD={word}"]), "blog:live")

        def deployed():
            p("up", "--wait")
            return p("exec", "-T", "web", "sh", "-c", "echo $WORD; cat /uploads/photo", who="operator").stdout.split()
        with Project("tags", web=service(image=push("first"), volumes=["./uploads:/uploads"])) as p:
            (p.dir / "uploads").mkdir()
            (p.dir / "uploads/photo").write_text("cat")
            deployed()
            before = p.ids()
            shutil.rmtree(p.dir / "uploads")
            check(deployed() == ["first", "cat"] and p.ids() == before, "a checkout without the directory restarts nothing")
            push("second")
            p("down", "--volumes")
            check(deployed() == ["first", "cat"], "the kept data gets the image that has written it")
            subprocess.run(["docker", "pull", "-q", p.services["web"]["image"]], check=True, capture_output=True)
            one_off = "run", "--rm", "-T", "web", "sh", "-c", "echo $WORD"
            check(p(*one_off).stdout == "first\n", "run takes the image of its service, whatever the host has under the tag")
            p.change(cron={"image": p.services["web"]["image"], "command": "sh -c 'echo $$WORD'", "x-muster": {"schedule": "0 0 29 2 *"}})
            p("up", "--wait")
            check("first" in muster("job", "start", "tags.cron").stdout, "so does a cron job")
            p("pull")
            check(p(*one_off).stdout == "second\n", "after a pull, run can migrate the data before the deploy")
            push("third")
            p("down", "--volumes")
            p("pull")
            check(deployed() == ["third", "cat"], "a pull counts while the service is removed")
            p.change(db=service(volumes=["./db:/db"]), cache=service(volumes=["/cache"]))
            p("up", "-d")
            refusal = p("scale", "cache=2", "db=2", status=1).stderr  # waits for the release of `up -d`
            check("an empty volume at /db" in refusal and "1 of 1" in p("why", "cache").stdout, "a refused service leaves the others unscaled", refusal)
            p("scale", "cache=2")
            said = p("scale", "--allow-data-loss", "cache=1", "db=2").stderr
            check("cache runs: 1 instance." in said and "db runs: 2 instances." in said, "each service has its result", said)
            said = p("scale", "-d", "cache=0", "web=0").stderr.splitlines()
            check(0 < len(said) == len(set(said)), "one deployment is reported once", said)


def a_scale_that_times_out_names_the_service_that_waits():
    with Project("life", cache=service(), web=service(deploy={"placement": {"max_replicas_per_node": 1}})) as p:
        p("up", "--wait")
        done = p("scale", "--wait-timeout=1", "cache=1", "web=2", status=None)
        check(done.returncode != 0 and "Timed out" in done.stderr, "one host cannot run both replicas", done.stderr)
        check("why web" in done.stderr and "why cache" not in done.stderr, "the advice names the service that waits", done.stderr)
        said = p("scale", "--cancel-deployments", "cache=2", "web=1").stderr
        check("cache runs: 2 instances." in said and "web runs: 1 instance." in said, "the next scale reports both services", said)


def lines_have_the_times_at_which_they_were_written():
    script = "for n in 1 2 1; do date +%s >&$n; sleep 1.1; done; printf end"
    with Project("times", docker=service(script.replace("$", "$$") + "; echo")) as p:
        muster("run", "-d", "--name=times/native", script + "; exec sleep 900", who="admin")
        p("up", "-d")
        wait(lambda: p("logs").stdout.count("end\n") == 2, "both have written", every=0.5)
        rows = [line.split()[2:] for line in p("logs", "-t").stdout.splitlines()]
        times = [datetime.datetime.fromisoformat(time.replace("Z", "+00:00")).timestamp() for time, _ in rows]
        check(len(rows) == 8 and times == sorted(times) and times[-1] - times[0] > 1, "the lines are in the order of their times", rows)
        check(all(text == "end" or int(text) <= time for time, (_, text) in zip(times, rows)), "no line is older than its text", rows)
        later = [line.split()[2:] for line in p("logs", "-t", "--since", rows[4][0]).stdout.splitlines()]
        check(later == [row for row in rows if row[0] >= rows[4][0]], "--since is exact", rows, later)
        check(p("logs", "-n1", "--no-log-prefix").stdout == "end\nend\n", "--tail counts both streams together")
        check(muster("app", "logs", "-t", "times/native").stderr.split()[2:] in rows, "app logs has the same times")
        muster("app", "delete", "times/native", who="admin")


def is_ready():
    return '"is_ready": true' in muster("network", "--json", who="admin", status=None).stdout and muster("token", "list", who="admin", status=None).returncode == 0


def main():
    if sys.argv[1:] == ["--record"]:
        prepare_host()
        (DAILY / "day.txt").write_text(day(PEER, PEER, {}).stdout)
        return shutil.rmtree(HOST.dir)
    CONFIG.parent.mkdir()
    muster("init", f"--dir={CONFIG}", who="admin")
    own = HOST.processes[0].args
    own[1:] = [flag for flag in own if flag.startswith(("--work_dir", "--cgroups_root", "--resources", "--docker_socket", "--services", "--gateway"))]
    own += [f"--{line}" for line in (CONFIG / "master.conf").read_text().splitlines() if line[:1].islower()]
    HOST.is_ready = is_ready
    with HOST:
        for role in "viewer", "deployer", "operator":
            ports = ["--ports=81,8400"] * (role != "viewer")
            token = muster("token", "create", role, f"--role={role}",
                           "--apps=/shop,/findme,/watch,/crash,/runs,/copy,/tags,/times,/life,/mighty,/scripts,/rename-a,/rename-b,/revived,/named", *ports, who="admin").stdout.strip()
            USERS[role] = {"MUSTER_TOKEN": token, "MUSTER_URL": "https://127.0.0.1:8080", "MUSTER_CA": str(CONFIG / "secure/ca.pem"), "XDG_CONFIG_HOME": str(HOST.dir / role)}
        try:
            cluster.main(a_day_gives_the_results_of_compose, the_project_is_found_as_by_compose, up_leaves_the_watch_and_the_services_to_the_cluster,
                         a_copy_stays_in_its_container, a_folder_removes_no_foreign_group, only_its_starter_gives_a_run_input, one_command_family_covers_a_life,
                         a_service_with_uploads_survives_a_fresh_clone_and_down_volumes, a_deployers_digest_reaches_no_task_of_an_administrator,
                         the_options_of_existing_scripts_have_their_meaning, a_renamed_service_keeps_its_names_and_its_port, the_source_names_changes_and_shows_no_secret,
                         *cluster.if_long(a_first_release_that_crashes_shows_why_and_takes_a_fix, a_run_has_a_terminal_and_takes_no_cut_input,
                                          only_a_pull_or_the_policy_deploys_a_tag_that_has_moved, lines_have_the_times_at_which_they_were_written,
                                          a_deployer_deletes_volumes_and_keeps_bind_mounts, a_scale_that_times_out_names_the_service_that_waits,
                                          a_renamed_service_has_its_backups_under_its_new_name, a_failed_up_after_down_starts_the_last_good_version,
                                          up_deploys_an_image_that_was_rebuilt_on_the_host, up_after_down_refills_a_volume_from_a_new_image,
                                          a_failed_fix_leaves_a_stopped_service_stopped))
        except SystemExit as end:
            return end.code


sys.exit(main())
