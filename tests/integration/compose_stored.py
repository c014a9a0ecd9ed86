"""A project's stored variables and registry credentials, as a deployer uses them from several checkouts. Run under with-dockerd."""
import json
import os
import shlex
import subprocess

import cluster
import people_kit
from access import files, signed_in
from cluster import Cluster, check, wait
from differential_kit import HOST, call
from people_kit import bearer
from registry import HTPASSWD, PASSWORD, Registry, busybox, entry, login, save_image

MARK = "s3cr3t"
ODD = f"{MARK} 'a' \"b\" $(touch /ran) `touch /ran`; $HOME \\ * ü {{{{stored:OTHER}}}}\nline"
TOKENS = {}


def service(image="busybox", **more):
    return {"image": image, "command": "sleep 900", "stop_grace_period": "0s", "x-muster": {"release": {"watchSeconds": 0}}, **more}


class Checkout:
    """A machine with nothing but the Compose file and a token."""

    def __init__(self, name, project, services, **top):
        self.dir, self.file = C.dir / name, {"name": project, "services": services, **top}
        (self.dir / ".docker").mkdir(parents=True)

    def muster(self, *words, status=0, given="", who="deployer", typed=None, redirect="", has_file=True, **more):
        if has_file:
            (self.dir / "compose.yaml").write_text(json.dumps(self.file, indent=1))
        env = {**os.environ, "MUSTER_URL": f"http://ci:{TOKENS[who]}@127.0.0.1:{C.api}", "HOME": str(self.dir), "DOCKER_CONFIG": "", **more}
        command = [os.path.abspath(cluster.MUSTER), *words]
        if typed is not None:
            command, given = ["script", "-qec", shlex.join(command) + redirect, "/dev/null"], typed
        done = subprocess.run(command, env=env, cwd=self.dir, input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
        print("$ muster", *words, f"\n{done.stdout}", flush=True)
        check(done.returncode == status, f"{words} exits with {status}", done.returncode, done.stdout)
        check(not any(secret in done.stdout for secret in (MARK, PASSWORD, login(PASSWORD)["auth"])), f"{words} prints no value")
        return done.stdout

    def __call__(self, *words, **more):
        return self.muster("compose", *words, **more)

    def log_in(self, **config):
        (self.dir / ".docker/config.json").write_text(json.dumps(config))


def container(app):
    return call("docker", "ps", "-qf", f"label=MESOS_TASK_ID={C.wait_running(app, 1)[0]['id']}").strip()


def inside(app, script):
    return call("docker", "exec", container(app), "sh", "-ec", script)


def check_nothing_shows(*values):
    places = {log.name: log.read_text(errors="replace") for log in C.dir.glob("*.log")}
    for path in "/v2/apps?embed=apps.lastTaskFailure&embed=apps.muster", "/muster/secrets", "/muster/jobs", "/muster/projects/shop?releases=true", "/muster/timeline":
        places[path] = json.dumps(C.get(path))
    check(not [place for place, text in places.items() for value in values if value in text], "no log or response has a value")


def a_pipeline_deploys_variables_that_it_never_sees():
    script = """# it's a comment\nprintf '%s|' ${PW} "${PW}" '${PW}' "$$(printf %s ${PW})" "$$0" >/seen; exec sleep 900"""
    probe = {"test": ["CMD", "sh", "-c", 'printf %s ${PW} "$$0" >/probe; mv /probe /checked', "it's ${PW}"], "interval": "1s"}
    environment = {"URL": "db://u:${PW:?}@db", "PW": None, "SHELL_WINS": "${A}", "FILE_WINS": "${B}", "STORED_WINS": "${OTHER:-x}", "DEFAULT": "${NONE:-x}"}
    services = {"web": service(environment=environment, command=["sh", "-c", script, "--pw=${PW}"], healthcheck=probe, secrets=["url"])}
    laptop, ci = (Checkout(name, "shop/site", services, secrets={"url": {"environment": "DERIVED"}}) for name in ("laptop", "ci"))
    check("variables set" in ci("up", "-d", status=1), "the error names the command")
    laptop("variables", "set", "PW", given=ODD)
    laptop("variables", "import", "-", given=f"\ufeffA={MARK}\r\nB={MARK}\r\nexport OTHER='stored $1' # comment\r\nEMPTY=\r\nCOMPOSE_PROFILES=a\r\n")
    check([row["name"] for row in json.loads(ci("variables", "--json"))["variables"]] == ["A", "B", "OTHER", "PW"], "the names are listed")
    (ci.dir / ".env").write_text("A=file\nB=file\nDERIVED=<${PW}>\n")

    def check_has(value):
        seen = inside("shop/site/web", 'test ! -e /ran; printf "%s|" "$URL" "$PW"; cat /seen /checked /run/secrets/url')
        check(seen == f"db://u:{value}@db|" + f"{value}|" * 5 + f"--pw={value}|{value}it's {value}<{value}>", "each place has the value as text", seen)
    check("overrides the stored value of A, B" in ci("up", "--wait", A="shell"), "an override is named")
    check_has(ODD)
    check(inside("shop/site/web", "echo $SHELL_WINS $FILE_WINS $STORED_WINS $DEFAULT") == "shell file stored $1 x\n", "the precedence holds")
    check("db://u:${PW}@db" in ci("config"), "config keeps the variable")
    ci.muster("diff", "-f", "compose.yaml", A="shell")

    first = container("shop/site/web")
    laptop("variables", "set", "PW", given=f"{MARK}-2\n")
    check(not C.get("/v2/deployments") and container("shop/site/web") == first, "a new value waits for a deploy")
    check("PW" in ci("up", "--dry-run", A="shell"), "the plan names it")
    ci("up", "--wait", A="shell")
    check_has(f"{MARK}-2")
    ci.muster("app", "rollback", "shop/site")
    check_has(ODD)
    check("T-2@DB" in ci("run", "--rm", "web", "sh", "-c", "echo $URL | tr a-z A-Z"), "the stored value outlives the rollback")
    for project in "shop/site/pr-1", "shop":
        check("PW needs a value" in ci("-p", project, "up", "-d", status=1), f"{project} inherits nothing")
    check("must not contain" in ci("up", "-d", A="{{stored:PW}}", status=1), "a value from the shell cannot name a stored one")
    laptop("variables", "rm", "--yes", "OTHER")
    check("OTHER" in ci("up", "-d", status=1), "a removed variable does not silently become its default")
    check_nothing_shows(MARK)


def a_variable_is_deployed_without_a_checkout():
    uses = {"environment": {"A": "${V}"}}
    services = {"db": service(secrets=["url", "key"]), "other": service(), "worker": service(**uses), "seed": service(**uses, command="true", restart="no"),
                "migrate": service(**uses, command="true", restart="no", **{"x-muster": {}}),
                "nightly": service(command=["sh", "-c", "echo job-${V} | tr a-z A-Z"], **{"x-muster": {"schedule": "0 0 1 1 *"}}),
                "web": service(environment={"A": "${V}", "CODE": "1", "L": "${LOCAL}"},
                               depends_on={"db": {"condition": "service_started"}, "migrate": {"condition": "service_completed_successfully"}})}
    ci = Checkout("live", "shop/live", services, secrets={"url": {"environment": "URL"}, "key": {"environment": "KEY"}})
    (ci.dir / ".env").write_text("URL=<${V}|${KEY}>\nLOCAL=mine\n")
    phone = Checkout("phone", "unused", {})

    def remote(*words, **more):
        return phone("-p", "shop/live", *words, has_file=False, **more)

    def states():
        return {row["name"]: row["state"] for row in json.loads(remote("variables", "--json"))["variables"]}

    def releases():
        return C.get("/muster/projects/shop/live?releases=true")["releases"]

    def check_has(value, key, why):
        seen = inside("shop/live/web", "echo $A $CODE") + inside("shop/live/db", "cat /run/secrets/url /run/secrets/key")
        check(seen == f"{MARK}{value} 1\n<{MARK}{value}|{MARK}{key}>{MARK}{key}", why, seen)

    def check_job_has(value):
        check(f"JOB-{MARK}{value}\n".upper() in ci.muster("job", "start", "shop.live.nightly"), f"the job has the value {value}")

    def left_alone():
        return container("shop/live/other"), C.get("/v2/apps/shop/live/seed")["app"]["version"], [run["id"] for run in C.get("/muster/jobs/shop.live.migrate/runs")["runs"]]
    remote("variables", "import", "-", given="".join(f"{name}={MARK}1\n" for name in ("V", "KEY", "LOCAL", "SPARE")))
    check("not deployed" in remote("variables", "deploy", status=1), "a project needs its first `up`")
    ci("up", "-d")
    wait(lambda: "Exited (0)" in remote("ps", "-a", "seed") and not C.get("/v2/deployments"), "the seed has run")
    services["web"]["environment"]["CODE"] = "2"
    ci("up", "--wait", "--no-deps", "web")
    services["web"]["environment"]["CODE"] = "1"
    remote("rollback")
    remote("stop", "worker", "seed")
    before, count = left_alone(), len(releases())
    check(before[2], "the migration has run")
    check(states() == {"V": "deployed", "KEY": "deployed", "LOCAL": "needs_up", "SPARE": "unused"}, "each variable has its state", states())

    check("would be replaced" in remote("variables", "set", "V", "--deploy", "--dry-run", given="dry") and states()["V"] == "deployed", "a dry run stores nothing")
    check("-p shop/live variables deploy KEY" in remote("variables", "set", "KEY", given=f"{MARK}-key"), "`set` names the way to deploy")
    check([line.split()[0] for line in remote("variables").splitlines() if "not deployed" in line] == ["KEY", "LOCAL"], "the table marks both")
    check("db: " in remote("variables", "deploy", "--dry-run"), "the plan names the service")
    for who in "stranger", "viewer":
        for is_dry in True, False:
            response = cluster.request(C.api, "POST", "/muster/projects/shop/live", {"action": "variables", "dryRun": is_dry}, headers=bearer(TOKENS[who]))
            check(response[0] == 403, f"a {who} deploys nothing", response)
    check("not deployed" in remote("variables", who="viewer"), "a viewer sees the mark")
    for name, why in ("LOCAL", "web did not use the stored LOCAL"), ("SPARE", "no deployed service uses"), ("NONE", "no stored variable"):
        check(why in remote("variables", "deploy", name, status=1), f"{name} is refused")
    check_has("1", "1", "nothing is deployed yet")
    check(len(releases()) == count, "and no release is made")

    check("seed has exited" in remote("variables", "set", "V", "--deploy", given=f"{MARK}-two"), "the deploy names what it leaves out")
    check_has("-two", "1", "only this variable changes, and the rollback stays")
    check_job_has("-two")
    started = [call("docker", "inspect", "-f", "{{.Created}}", container(f"shop/live/{name}")) for name in ("db", "web")]
    check(started == sorted(started), "the order follows depends_on", started)
    check(left_alone() == before, "other services, the seed and the migration do not run again", before)
    check(C.get("/v2/apps/shop/live/worker")["app"]["instances"] == 0, "a stopped service stays stopped")
    row = remote("releases").splitlines()[1]
    check(row.split()[:2] == [str(count + 1), "succeeded"] and releases()[0]["author"] in row and "variables: " in row and "${V}" in row, "it is a release", row)
    remote("start", "worker")
    check(inside("shop/live/worker", "echo $A") == f"{MARK}-two\n", "a stopped service starts with the new value")

    remote("rollback")
    check_has("1", "1", "a rollback restores the value")
    check_job_has("1")
    check(states()["V"] == "pending", "the stored value is marked again")
    remote("variables", "deploy")
    check_has("-two", "-key", "without names, all are deployed")
    before = [container(f"shop/live/{name}") for name in ("db", "web", "worker")], len(releases())
    remote("variables", "deploy")
    ci("up", "--wait", "db", "web", "worker", "nightly", "other")
    check(([container(f"shop/live/{name}") for name in ("db", "web", "worker")], len(releases())) == before, "neither a repetition nor `up` changes anything")
    check_nothing_shows(MARK)
    ci("down", "--remove-project")


def a_deploy_of_variables_runs_an_owed_migration():
    migrate = service(command=["sh", "-c", "test ${V} = right"], restart="no", **{"x-muster": {}})
    web = service(environment={"A": "${V}"}, depends_on={"db_migrate": {"condition": "service_completed_successfully"}})
    ci = Checkout("owed", "shop/owed", {"db_migrate": migrate, "web": web, "admin_ui": service(environment={"A": "${V}"})})
    ci("variables", "set", "V", given="wrong")
    ci("up", "-d", status=1)
    ci("variables", "set", "V", "--deploy", given="still-wrong", status=1)
    check(not C.running("shop/owed/web"), "the service does not start without its migration")
    ci("variables", "set", "V", "--deploy", given="right")
    check(inside("shop/owed/web", "echo $A") == "right\n", "it starts after the migration has succeeded")
    said = Checkout("owed-elsewhere", "unused", {})("-p", "shop/owed", "variables", has_file=False)
    check("admin_ui, web; job db_migrate" in said, "the list has the names of the file without that file", said)
    ci("down", "--remove-project")


def a_bad_variable_is_rolled_back():
    web = service(environment={"A": "${V}"}, command="sh -c 'case $$A in bad) ;; late) sleep 6 ;; *) sleep 900 ;; esac; exit 1'", restart="always",
                  **{"x-muster": {"release": {"watchSeconds": 2}}})
    nightly = service(command=["sh", "-c", "echo job-${V}-${J}"], **{"x-muster": {"schedule": "0 0 1 1 *"}})
    ci = Checkout("bad", "shop/bad", {"web": web, "nightly": nightly})
    ci("variables", "import", "-", given="V=one\nJ=one\n")
    ci("up", "--wait")
    ci("variables", "set", "V", "--deploy", "--detach", given="two")
    ci("variables", "set", "V", "--deploy", given="bad", status=1)
    wait(lambda: not C.get("/v2/deployments") and "not deployed" in ci("variables"), "the bad value is marked")
    check(inside("shop/bad/web", "echo $A") == "two\n", "the service has the value of the release that it has waited for")
    ci("variables", "set", "J", "--deploy", given="two")
    check("job-two-two" in ci.muster("job", "start", "shop.bad.nightly"), "the job follows both releases")
    releases = C.get("/muster/projects/shop/bad?releases=true")["releases"]
    check([(row["outcome"], row["rolledBack"]) for row in releases[:3]] == [("succeeded", False), ("failed", True), ("succeeded", False)], "each has its result", releases)
    ci("rollback")
    check("job-two-one" in ci.muster("job", "start", "shop.bad.nightly"), "a release that only a job notices is rolled back too")
    ci("variables", "set", "V", "--deploy", "--detach", given="late")
    wait(lambda: [row["kind"] for row in C.get("/muster/projects/shop/bad?releases=true")["releases"][:2]] == ["rollback", "variables"]
         and C.get("/muster/projects/shop/bad?releases=true")["releases"][1]["rolledBack"],
         "the project follows a service that crashes after its release", 90)
    check("job-two-one" in ci.muster("job", "start", "shop.bad.nightly"), "so the job has the earlier value")
    ci("down", "--remove-project")


def a_deploy_of_variables_outlives_its_leader():
    web = service(secrets=["key"], **{"x-muster": {"release": {"watchSeconds": 3}}})
    ci = Checkout("leader", "shop/leader", {"web": web}, secrets={"key": {"environment": "KEY"}})
    ci("variables", "set", "KEY", given="one")
    ci("up", "--wait")
    ci("variables", "set", "KEY", "--deploy", "--detach", given="second")
    C.processes[0].kill()
    C.processes[0].start()
    C.wait_ready()
    people_kit.wait_loaded(C.api)
    ci("variables", "deploy")
    check(inside("shop/leader/web", "cat /run/secrets/key") == "second", "the next leader completes the release")
    ci("variables", "set", "KEY", "--deploy", given="3")
    check(inside("shop/leader/web", "cat /run/secrets/key") == "3", "it knows which variable fills the secret")
    kinds = [row["kind"] for row in C.get("/muster/projects/shop/leader?releases=true")["releases"]]
    check(kinds == ["variables", "variables", "apply"], "each deploy is one release", kinds)
    ci("up", "--wait", "--yes", KEY="3")
    check("did not use the stored KEY" in ci("variables", "deploy", "KEY", status=1), "an equal local value takes the secret over")
    ci("down", "--remove-project")


def mistakes_are_refused():
    ci = Checkout("mistakes", "shop/mistakes", {"web": service()})
    ci("variables", "set", "V", given=MARK)
    for words, given in ((["set", f"W={MARK}"], ""), (["set", "W", MARK], ""), (["set", "W"], "\n"), (["set", "../W"], "a"), (["set", "W"], "a" * 70000), (["set", "W"], "a\0b"),
                         (["import", "-"], "W=a\nX=a$bc\n"), (["import", "-", "X"], "W=a\n"), (["rm", "V", "W"], ""), (["get", "V"], "")):
        ci("variables", *words, given=given, status=1)
    ci("variables", "set", "W", given="a", who="stranger", status=1)
    check([line.split()[0] for line in ci("variables").splitlines()] == ["NAME", "V"], "a refusal changes nothing")
    check("no stored variables" in ci("variables", who="stranger"), "another team sees no names")
    ci.file.update(secrets={"s": {"environment": "V"}})
    for wrong in ({"image": "busybox:${V}"}, {"ports": ["${V}:80"]}, {"labels": {"a": "${V:-b}"}}, {"build": {"args": ["V"]}}, {"build": {"secrets": ["s"]}},
                  {"environment": ["${V}=a"]}, {"command": "${V}"}, {"command": ["sh", "-c", "cat <<E\n${V}\nE"]}, {"x-muster": {"env": {"A": "$V"}}},
                  {"command": "sh -c 'echo $$((1 + ${V}))'"}):
        ci.file["services"] = {"web": service(**wrong)}
        said = ci("up", "-d", status=1)
        check("compose.yaml:" in said and "stored variable V cannot" in said, f"{wrong} is refused", said)
    for parts, status in ([{"secret": "shop/mistakes/_variables/V"}], 403), ([{"secret": "blog/none"}], 422), ([1], 400), ([""] * 2001, 422), (["a"], 200):
        body = {"definitions": [{"id": "/blog", "apps": []}], "secrets": {"blog/copy": {"parts": parts}}}
        response = cluster.request(C.api, "POST", "/muster/releases?dryRun=true", body, headers=bearer(TOKENS["stranger"]))
        check(response[0] == status, f"the parts {parts[:1]} get {status}", response)
    parts = ['{"stored": [], "path": "', {"secret": "shop/mistakes/_variables/V"}, '"}']
    body = {"definitions": [{"id": "/shop/mistakes", "apps": []}], "secrets": {"shop/mistakes/_env_files/0": {"parts": parts}}}
    response = cluster.request(C.api, "POST", "/muster/releases", body, headers=bearer(TOKENS["deployer"]))
    check(response[0] == 400, "a record, which the list of secrets shows, has no parts", response, C.get("/muster/secrets"))


def imported_variables_take_the_place_of_their_file():
    services = {"web": service("${IMAGE:-none}", env_file=".env"), "db": service(env_file="db.env", secrets=["key"])}
    laptop, ci = (Checkout(name, "shop/files", services, secrets={"key": {"environment": "KEY"}}) for name in ("importer", "bare"))
    (laptop.dir / ".env").write_text(f"BASE=busy\nIMAGE=${{BASE}}box\nPW={MARK}\nEMPTY=\nLATER=\nURL=u:${{PW}}\n")
    (laptop.dir / "db.env").write_text("PW=other\nOWN=db\n")
    said = laptop("variables", "import", ".env")
    check("BASE: skipped" in said and "IMAGE: skipped" in said, "the client's variables are named", said)
    check("URL (PW)" in said, "an interpolated value gets a warning", said)
    check("2 empty variables" in said and "EMPTY" not in said, "empty variables share one line", said)
    laptop("variables", "set", "LATER", given="filled")
    laptop("variables", "import", "db.env", status=1)
    laptop("variables", "import", "db.env", "OWN")
    check("deploys the change" not in laptop("variables", "set", "KEY", given=MARK), "a new name promises no change")
    check("PW was not imported" in ci("up", "--wait", IMAGE="busybox", status=1), "a file that was imported in part is still needed")
    (ci.dir / "db.env").write_text("")
    ci("up", "--wait", IMAGE="busybox")
    ask = "echo ${PW-no} ${EMPTY-no}. ${OWN-no} ${IMAGE-no} ${KEY-no} ${LATER-no}"
    seen = inside("shop/files/web", ask), inside("shop/files/db", ask)
    check(seen == (f"{MARK} . no busybox no filled\n", "no no. db no no no\n"), "each service has the variables of its own file", seen)

    users = {row["name"]: row["users"] for row in json.loads(ci("variables", "--json"))["variables"]}
    check(users["KEY"] == users["OWN"] == ["/shop/files/db"], "a variable has its users, also through a secret", users)
    check("Set URL too" in ci("variables", "set", "PW", given=f"{MARK}2"), "a rotation names the values that have the old one")
    said = ci.muster("secret", "list", "shop/files") + ci.muster("app", "show", "shop/files") + ci("diff", IMAGE="busybox", status=7)
    check("/_" not in said and "MUSTER_VARIABLE" not in said, "no view has an internal name", said)
    ci.muster("secret", "delete", "shop/files/_variables/KEY", status=5)
    ci("variables", "rm", "KEY", typed="n\n", status=1)
    check("--yes" in ci("variables", "rm", "KEY", status=1), "a script is refused")
    ci("variables", "rm", "--yes", "KEY", "PW", "OWN", "URL", "LATER")
    check(not [row for row in C.get("/muster/secrets")["secrets"] if row["kind"] == "env_file" and "/files/" in row["name"]], "the records go with their variables")


def an_imported_variable_is_not_lost_in_silence():
    laptop = Checkout("tracked", "shop/tracked", {"db": service(env_file="db.env")})
    for name, value in ("db.env", MARK), (".env", "other"):
        (laptop.dir / name).write_text(f"PW={value}\n")
    laptop("variables", "import", "db.env")
    check("another value in db.env" in laptop("variables", "import", ".env", status=1), "a file that no service names does not overwrite it")
    (laptop.dir / ".env").unlink()
    (laptop.dir / "db.env").write_text("LEVEL=info\n")
    call("sh", "-ec", f"cd {laptop.dir}; git init -q; git add db.env")
    laptop("up", "--wait")
    call("git", "-C", laptop.dir, "mv", "db.env", "new.env")
    laptop.file["services"]["db"]["env_file"] = "new.env"
    said = laptop("up", "--wait", status=1)
    check("PW was imported from db.env" in said and "No service gets PW" in said, "a renamed file stops the deploy", said)
    (laptop.dir / "new.env").write_text(f"PW={MARK}\n")
    laptop("variables", "import", "new.env")
    (laptop.dir / "new.env").write_text("LEVEL=info\n")
    check("PW" not in laptop("up", "--wait"), "an import under the new name is the remedy")
    laptop("variables", "rm", "--yes", "PW")
    check("new.env:PW was set" in laptop("up", "--wait", status=1), "a deploy misses it, although git tracks the file")


def an_env_file_does_not_feed_the_interpolation():
    def wanted(*names):
        return {"environment": {"OWN": None, **{f"GETS_{name}": f"${{{name}:-no}}" for name in names}}}
    laptop = Checkout("scoped", "shop/scoped", {"db": service(env_file="db.env"), "web": service(**wanted("OWN", "EARLIER", "BOTH", "PIPED"))})

    def check_web_gets(names, why, *flags):
        environment = json.loads(laptop(*flags, "config", "--format=json"))["services"]["web"]["environment"]
        check({name for name, value in environment.items() if value not in (None, "no")} == set(names.split()), why, environment)
    laptop("variables", "set", "EARLIER", given=MARK)
    (laptop.dir / "db.env").write_text("".join(f"{name}=a\n" for name in ("OWN", "EARLIER", "BOTH", "PIPED")))
    for _ in range(2):
        laptop("variables", "import", "db.env")
        check_web_gets("GETS_EARLIER", "an import scopes only the variables that it creates")
    (laptop.dir / "db.env").write_text("")
    check_web_gets("OWN GETS_OWN GETS_EARLIER GETS_BOTH GETS_PIPED", "--env-file feeds the interpolation", "--env-file=db.env")
    (laptop.dir / ".env").write_text("BOTH=a\n")
    laptop("variables", "import", ".env")
    laptop("variables", "import", "-", given=f"PIPED={MARK}\n")
    check("env_file: db.env" in laptop("variables", "set", "OWN", given=f"{MARK}2"), "a rotation tells the variable's reach")
    (laptop.dir / ".env").unlink()
    check_web_gets("GETS_EARLIER GETS_BOTH GETS_PIPED", "other imports widen a variable, and a rotation does not")

    laptop.file["services"] = {"db": service(env_file="db.env", environment={"URL": "${OWN:?}"})}
    check("env_file: db.env" in laptop("up", "--wait", status=1), "the error tells why the stored value does not count")
    laptop.file["services"]["db"]["environment"]["URL"] = "${OWN:-}"
    check("overrides" not in laptop("up", "--wait", OWN="shell"), "the shell does not override a scoped variable")
    check(inside("shop/scoped/db", "echo $OWN $URL") == f"{MARK}2 shell\n", "each has its own value")
    check("OWN was set" in laptop("up", "--wait", status=1), "the file's variable does not hide that ${OWN} becomes empty")
    (laptop.dir / "db.env").write_text("OWN=development\n")
    check("[y/N]" in laptop("up", "--wait", OWN="shell", typed="n\n", status=1), "a line of the file does override it")


def an_import_warns_of_the_bridge_form():
    laptop = Checkout("bridged", "shop/bridged", {"db": service(env_file="db.env", scale=0)})
    (laptop.dir / "db.env").write_text(f"PW={MARK}\n")
    check("--network=private" not in laptop("variables", "import", "db.env"), "a new project would be private")
    with_rights = {"MUSTER_URL": f"http://ops:ops-secret@127.0.0.1:{C.api}"}
    laptop("up", "-d", "--network=bridge", **with_rights)
    said = laptop("variables", "import", "db.env")
    check("--network=private" in said and "Remove" not in said, "the user is told to keep the lines", said)
    laptop("down", "--remove-project", **with_rights)  # its definition has the value in plain text


def an_import_protects_its_values_at_once():
    ci = Checkout("imported", "shop/imported", {"db": service(env_file="db.env", environment={"URL": "db:${V}"}, scale=0)})
    files = {"db.env": "PW=production\n", ".env": "V=production\n"}
    for name, text in files.items():
        (ci.dir / name).write_text(text)
    ci("up", "-d")
    for name in files:
        ci("variables", "import", name)
    ci.file["services"]["db"]["environment"]["OTHER"] = "1"
    ci("up", "-d")  # the same values need no confirmation
    for name, text in ("db.env", "PW=development\n"), (".env", "V=development\n"):
        (ci.dir / name).write_text(text)
        check("--yes" in ci("up", "-d", status=1), f"a script is refused because of {name}")
        (ci.dir / name).write_text(files[name])
    ci("down", "--remove-project")


def a_laptop_changes_production_only_on_purpose():
    ci = Checkout("accident", "shop/accident", {"web": service(environment={"A": "${V}"}, secrets=["key"])}, secrets={"key": {"file": "key"}})
    (ci.dir / "key").write_text("production")
    ci("variables", "set", "V", given=MARK)
    ci("up", "--wait", typed="")
    before = C.get("/muster/secrets")["secrets"]
    (ci.dir / "key").write_text("laptop")
    check("LAPTOP" in ci("run", "--rm", "web", "sh", "-c", "tr a-z A-Z </run/secrets/key"), "a run gets the local secret")
    (ci.dir / "key").write_text("production")
    for name, text in (".env", "V=development"), ("compose.override.yaml", "services: {web: {environment: {DEBUG: '1'}}}"):
        (ci.dir / name).write_text(text)
        check("[y/N]" in ci("up", "--wait", typed="n\n", status=1), f"a terminal is asked about {name}")
        check("--yes" in ci("--progress=quiet", "up", "--wait", status=1), f"a script is refused because of {name}")
        check("--yes" in ci("up", "--wait", typed="y\n", redirect=" 2>errors || { cat errors; exit 1; }", status=1), "nobody is asked a hidden question")
        (ci.dir / name).unlink()
    check("--yes" in ci.muster("apply", "-f", "compose.yaml", "--json", status=1, V="development"), "--json confirms nothing")
    (ci.dir / "local.env").write_text("NEW=a\nV=development\n")
    check("[y/N]" in ci("variables", "import", "local.env", typed="n\n", status=1), "an import asks too")
    check("--yes" in ci("variables", "import", "local.env", status=1), "a script's import is refused")
    check(C.get("/muster/secrets")["secrets"] == before, "no secret has changed, and none is left over")
    said = ci("variables", "import", "--yes", "local.env")
    check("used by web" in said and "V: replaced" in said and "NEW: stored" in said, "with --yes, an import warns", said)
    check("[y/N]" not in ci("variables", "import", "local.env", typed=""), "an equal value needs no question")
    (ci.dir / "local.env").write_text(f"V={MARK}\n")
    ci("variables", "import", "--yes", "local.env", typed="")
    (ci.dir / name).write_text(text)
    check(name in ci("up", "--wait", "--yes"), "with --yes, there is a warning")
    (ci.dir / name).write_text(text.replace("1", "2"))
    ci("up", "--wait", typed="")
    ci.file["services"]["tool"] = service(depends_on=["web"], profiles=["tools"])
    (ci.dir / ".env").write_text("V=development")
    for verb in "stop", *cluster.if_long("down"):
        ci(verb)
        ci("run", "--rm", "tool", "true")
        check(inside("shop/accident/web", "echo $A") == f"{MARK}\n", f"after `{verb}`, a run starts a dependency as it was deployed")
    ci.muster("app", "scale", "shop/accident/web", "0")
    check("[y/N]" in ci("run", "--rm", "tool", "true", typed="n\n", status=1), "a run asks before it changes a dependency")
    check("[y/N]" not in ci("run", "--rm", "--yes", "tool", "true", typed=""), "--yes skips the question")


def jobs_follow_the_release_and_errors_quote_no_value():
    job = service(command=["sh", "-c", "echo job-${V} | tr a-z A-Z"], **{"x-muster": {"schedule": "0 0 1 1 *"}})
    web = service(environment={"A": "<${V}>"}, healthcheck={"test": "test $$A = '<${V}>'", "interval": "1s"})
    ci = Checkout("jobs", "shop/jobs", {"nightly": job, "web": web})

    def check_job_has(number):
        check(f"JOB-{MARK.upper()}{number}" in ci.muster("job", "start", "shop.jobs.nightly"), f"the job has value {number}")
    ci("variables", "set", "V", given=f"{MARK}1")
    ci("up", "--wait")
    ci("variables", "set", "V", given=f"{MARK}2")
    ci("run", "--rm", "nightly")
    ci("restart", "web")
    check(inside("shop/jobs/web", "echo $A") == f"<{MARK}1>\n", "a restart keeps the deployed value")
    check_job_has(1)
    ci("up", "--wait")
    check_job_has(2)
    ci.muster("app", "rollback", "shop/jobs")
    check_job_has(1)
    web["command"] = ["--password=${V}"]
    check("no entrypoint" in ci("up", "--wait", status=1), "the engine's error is replaced")
    check_nothing_shows(MARK)
    ci("down", "--remove-project")
    wait(lambda: [row["name"] for row in C.get("/muster/secrets")["secrets"] if "/jobs/" in row["name"]] == ["shop/jobs/_variables/V"], "only the variable stays")


def messages_use_the_terms_of_the_file():
    web = service(environment={"A": "${V}"}, ports=["8123:80"], restart="always", healthcheck={"test": "test -e /ready", "interval": "1s"},
                  command="sh -c 'touch /ready; httpd -p 80; sleep 900'")
    ci = Checkout("terms", "shop/terms", {"web": web})
    ci("variables", "set", "V", given=MARK)
    ci("up", "--wait")
    said = ci("-p", "shop/rival", "up", "-d", V="a", status=1)
    check("both claim the public port 8123" in said and "expose" not in said, "a clash of `ports` does not blame `expose`")
    ci.file["services"] = {"web": {**web, "command": "sh -c 'date +%s; echo broken | tr a-z A-Z; exit 3'"}}
    check(ci("up", "--wait", status=1).count("BROKEN") == 1, "a failed release prints its log once")
    wait(lambda: "BROKEN" in ci("why"), "a deployer reads the stored log of the failed release")
    check("BROKEN" not in ci("why", who="stranger", status=1), "another team does not")
    said = ci("down", "--remove-project")
    check("variable V stays" in said and "/_" not in said, "the removal names variables, not their secrets")
    ci.file["services"] = {"web": service()}
    ci("up", "--wait")
    check("status 3" not in ci("why"), "a new project does not inherit the failure")
    ci("down", "--remove-project")
    ci("-p", "shop/terms", "variables", "rm", "V")


def push(registry, name, content):
    return registry.push(save_image(registry.dir / "image.tar", [busybox(entry("version", content.encode()))], Volumes={"/data": {}}), name)


def a_rollback_keeps_the_credentials():
    with Registry() as r:
        image = push(r, "db:one", "one")
        ci = Checkout("late-login", "shop/late", {"db": service(image), "web": service(environment={"A": "old"})})
        ci.log_in(auths={r.host: login(PASSWORD)})
        call("docker", "--config", ci.dir / ".docker", "pull", image)
        ci("up", "--wait")
        before = container("shop/late/db")
        ci.file["services"]["web"]["environment"]["A"] = "new"
        ci("up", "--wait", "--with-registry-auth")
        check(container("shop/late/db") == before and C.app("shop/late/db").get("secrets"), "the first credentials restart nothing")
        ci("rollback")
        check(inside("shop/late/web", "echo $A").strip() == "old", "the release is undone")
        ci("up", "--wait")
        check(container("shop/late/db") == before, "neither the rollback nor the next deploy restarts the database")
        ci.file["services"]["db"]["healthcheck"] = {"test": "false", "start_period": "1h"}
        ci.muster("apply", "--detach", "-f", "compose.yaml")
        ci("rollback", "1")
        check(C.get("/v2/apps/shop/late/db")["app"].get("secrets"), "a rollback from an unfinished release keeps them too")
        ci("down", "--remove-project")


def a_rollback_after_a_login_goes_back_only_one_release():
    with Registry() as r:
        ci = Checkout("only-login", "shop/login", {"db": service("")})
        ci.log_in(auths={r.host: login(PASSWORD)})
        for version in "10", "11":
            image = ci.file["services"]["db"]["image"] = push(r, f"db:{version}", version)
            call("docker", "--config", ci.dir / ".docker", "pull", image)
            ci("up", "--wait")
        ci("up", "--wait", "--with-registry-auth")
        said = ci("rollback")
        check(inside("shop/login/db", "cat /version") == "11", "the older database does not start on the upgraded data", said)
        check("name an earlier release" in said, "the user learns how to go further back", said)
        ci("down", "--remove-project")


def a_rollback_drops_the_untried_credentials_of_another_registry():
    with Registry() as first, Registry() as second:
        image = push(first, "db:one", "one")
        db = service(image)
        ci = Checkout("two-logins", "shop/logins", {"db": db})
        ci.log_in(auths={r.host: login(PASSWORD) for r in (first, second)})
        call("docker", "--config", ci.dir / ".docker", "pull", image)
        ci("up", "--wait")
        db["image"] = push(second, "db:two", "two")
        ci("up", "--wait", "--with-registry-auth")
        db.update(image=image, healthcheck={"test": "false", "start_period": "1h"})
        ci.muster("apply", "--detach", "--with-registry-auth", "-f", "compose.yaml")
        check(C.app("shop/logins/db").get("secrets"), "the unfinished release has credentials")
        ci("rollback", "1")
        check(not C.app("shop/logins/db").get("secrets"), "the first release runs without them again")
        check("earlier release" not in ci("rollback", "1"), "no release comes before the first")
        ci("down", "--remove-project")


def a_repeated_rollback_does_not_advise_going_further_back():
    db = service(volumes=["data:/data"], healthcheck={"test": "test ! -e /data/hold-$$V", "interval": "1s", "start_period": "1h"})
    ci = Checkout("repeated", "shop/repeated", {"db": db}, volumes={"data": {}})
    for version in "123":
        db["environment"] = {"V": version}
        ci("up", "--wait")
    inside("shop/repeated/db", "touch /data/hold-2")
    ci("rollback", "--detach")
    said = ci("rollback", "--detach")
    check(C.get("/v2/deployments") and C.app("shop/repeated/db")["env"]["V"] == "2", "the first rollback still runs")
    check("earlier release" not in said, "the user is not sent further back", said)
    ci("down", "--remove-project", "--force")


def all_pulls_of_a_project_use_its_credentials():
    with Registry() as r:
        one, two, tool = (push(r, f"app:{tag}", tag) for tag in ("one", "two", "tool"))
        services = {"web": service(one), "tool": service(tool, profiles=["tools"], pull_policy="always")}
        laptop, ci = (Checkout(name, "shop/private", services) for name in ("logged-in", "runner"))
        laptop.log_in(auths={r.host: login(PASSWORD), "unused.invalid": login("other")})
        check("--with-registry-auth" in laptop("up", "-d", status=1), "nothing is sent unasked")
        laptop("up", "--wait", "--with-registry-auth")
        names = [row["name"] for row in C.get("/muster/secrets")["secrets"] if "_registries" in row["name"]]
        check(names == ["shop/private/_registries/" + r.host.replace(":", "_")], "only the project's registry is stored", names)
        for _ in cluster.if_long(1):
            push(r, "app:one", "moved")
            ci("pull")
            ci("up", "--wait")
            check(inside("shop/private/web", "cat /version") == "moved", "pull finds the newer image")
        check("tool" in ci("run", "--rm", "tool", "grep", ".", "/version").splitlines(), "a run pulls")

        services["web"]["image"] = two
        for project in "shop/private/pr-1", "shop/other":
            check("no basic auth credentials" in ci("-p", project, "up", "-d", status=1), f"{project} has no credentials")
        (r.dir / "htpasswd").write_text(HTPASSWD.replace("reader", "renewed"))
        check("--with-registry-auth" in ci("up", "-d", status=1), "expired credentials pull no new image")
        services["web"].update(image=one, environment={"A": "b"})
        ci("up", "--wait")
        ci("run", "--rm", "tool", "true")

        helper = laptop.dir / "docker-credential-test"
        helper.write_text(f"#!/bin/sh\ntest \"$1 $(cat)\" = 'get {r.host}' && echo '{json.dumps({'Username': 'renewed', 'Secret': PASSWORD})}'\n")
        helper.chmod(0o755)
        laptop.log_in(auths={r.host: {}}, credsStore="missing", credHelpers={r.host: "test"})
        check("Cannot run docker-credential-test" in laptop("up", "-d", "--with-registry-auth", status=1), "a missing helper is named")
        before = container("shop/private/web")
        laptop("up", "--wait", "--with-registry-auth", PATH=f"{laptop.dir}:{os.environ['PATH']}")
        check(container("shop/private/web") == before, "new credentials restart nothing")
        # Without the CLI's own pull, the digest resolution and the pre-pull need the new credentials.
        ci.muster("app", "set", "shop/private/web", f"container.docker.image={two}")
        check(inside("shop/private/web", "cat /version") == "two", "the service pulls with the new credentials")

        ci("logout", r.host)
        ci("pull", status=1)
        check_nothing_shows(PASSWORD, login(PASSWORD)["auth"])
        for _ in cluster.if_long(1):
            check(not call("docker", "images", "-q", two).strip(), "the host has this image only by its digest")
            services["web"]["image"] = two
            check("two" in ci("run", "--rm", "web", "grep", ".", "/version").splitlines(), "a run takes the image of its service")
            ci.muster("app", "rollback", "shop/private")
            ci("down", "--remove-project")
            wait(lambda: "_registries" not in json.dumps(C.get("/muster/secrets")), "the credentials go with the project")


if __name__ == "__main__":
    check(cluster.DOCKER_SOCKET, "the test runs under with-dockerd")
    cluster.use_cheaper_programs()
    call("sh", "-ec", f"ip link add lan0 type bridge; ip addr add {HOST}/24 dev lan0; ip link set lan0 up")
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret", key="5a" * 32) as f, signed_in("ops", "ops-secret"):
        with Cluster(two_processes=True, agent_flags=["--services", "--gateway", f"--credential=file://{f['agent']}"],
                     flags=[f"--credentials={f['users']}", f"--secrets_key={f['key']}", *people_kit.CLOSED]) as C:
            people_kit.wait_loaded(C.api)
            wait(lambda: C.get("/muster/network")["is_ready"], "the private network is ready")
            for name, apps in {"deployer": "/shop", "stranger": "/blog"}.items():
                TOKENS[name] = people_kit.token(C.api, name, "deployer", apps=apps, ports="8123")
            TOKENS["viewer"] = people_kit.token(C.api, "viewer", "viewer", apps="/shop")
            try:
                cluster.main(a_pipeline_deploys_variables_that_it_never_sees, mistakes_are_refused, all_pulls_of_a_project_use_its_credentials,
                             a_variable_is_deployed_without_a_checkout, a_deploy_of_variables_runs_an_owed_migration,
                             imported_variables_take_the_place_of_their_file, an_imported_variable_is_not_lost_in_silence, a_laptop_changes_production_only_on_purpose,
                             an_env_file_does_not_feed_the_interpolation, an_import_warns_of_the_bridge_form, an_import_protects_its_values_at_once,
                             *cluster.if_long(jobs_follow_the_release_and_errors_quote_no_value, messages_use_the_terms_of_the_file, a_rollback_keeps_the_credentials,
                                              a_rollback_after_a_login_goes_back_only_one_release, a_bad_variable_is_rolled_back,
                                              a_deploy_of_variables_outlives_its_leader,
                                              a_rollback_drops_the_untried_credentials_of_another_registry,
                                              a_repeated_rollback_does_not_advise_going_further_back))
            except SystemExit as end:
                if end.code:  # the cluster then prints its log
                    raise
