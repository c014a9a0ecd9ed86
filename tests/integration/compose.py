"""Compose files: Muster reads the projects of tests/compose as Docker Compose does, translates them as the manual says, and a master accepts the results."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import cluster
from cluster import Cluster, check
from howto import ROOT, Page

PROJECTS = sorted(path.parent for path in (ROOT / "tests/compose").glob("*/compose.yaml"))
MUSTER = os.path.abspath(cluster.MUSTER)
STARTS_NOTHING = ["--launcher=posix"]  # otherwise a host without Docker would pull the images, and run them natively


def muster(folder, *arguments, code=0):
    done = subprocess.run([MUSTER, *arguments], cwd=folder, env={"FROM_PROCESS": "the process", "DOCKER_HOST": f"unix://{folder}/no.sock"},
                          stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", timeout=60, check=False)
    check(done.returncode == code, f"muster {' '.join(arguments)} in {folder} ends with {code}", done.returncode, done.stdout, done.stderr)
    return done


def arguments_of(project):
    return (project / "arguments").read_text().split() if (project / "arguments").exists() else []


def convert(folder, *arguments):
    """(the apps and jobs by the last part of their ids, the warnings)"""
    done = muster(folder, "convert", "--json", *arguments)
    group = json.loads(done.stdout)
    return {**{app["id"].rsplit("/")[-1]: app for app in group["apps"]}, **{job["id"].rsplit(".")[-1]: job for job in group.get("jobs", [])}}, done.stderr


def at(value, path):
    for key in path.split("."):
        value = value[int(key)] if isinstance(value, list) else value.get(key)
    return value


def projects_are_read_as_compose_reads_them():
    """Compose's answer is a Compose file again, with only long forms and no variables. So it must give the same apps."""
    check(len(PROJECTS) >= 20, "there are twenty projects", PROJECTS)
    for project in PROJECTS:
        # Compose prints these keys in another spelling than it reads.
        answer = json.loads((project / "answer.json").read_text().replace('"Path"', '"path"').replace('"Rate"', '"rate"').replace("$$KEY", "$KEY"))
        # Compose adds these names, and leaves out all keys with x-.
        for section in ("volumes", "secrets", "configs"):
            for key, declared in answer.get(section, {}).items():
                if declared["name"] == f"{answer['name']}_{key}":
                    del declared["name"]
        # Compose turns a link into a dependency with `restart`. In Muster, the name of a link outlasts a restart of its service.
        for service in answer["services"].values():
            for link in service.get("links", []):
                del service["depends_on"][link.split(":")[0]]["restart"]
        with tempfile.TemporaryDirectory() as scratch:
            copy = shutil.copytree(project, pathlib.Path(scratch) / project.name)
            (copy / "answer.json").write_text(json.dumps(answer))
            (copy / "compose.yaml").write_text((copy / "compose.yaml").read_text().replace("x-muster", "x-other"))
            ours, _ = convert(copy, *arguments_of(project))
            theirs, _ = convert(copy, "-f", "answer.json", "--name", answer["name"], "--profile", "*")
        check(ours == theirs, f"{project.name} is read as Compose reads it", ours, theirs)
        check(len(ours) == len(answer["services"]), f"{project.name} has Compose's services", ours)
        for name, service in json.loads(json.dumps(answer["services"]).replace("$$", "$")).items():
            app = ours[name.lower().replace("_", "-")]
            wanted = (answer["name"], service["image"], {k: v for k, v in service.get("environment", {}).items() if v is not None},
                      (service["entrypoint"] or [])[1:] + (service["command"] or []))
            group, task, container = (app["id"].split(".")[0], app["run"], app["run"]) if "run" in app else (app["id"].split("/")[1], app, app["container"])
            check((group, container["docker"]["image"], task.get("env", {}), task.get("args", [])) == wanted, f"{name} runs the same", app, wanted)


def parameters(*pairs):
    return [dict(zip(("key", "value"), pair.split(" ", 1))) for pair in pairs]


def usual(project, service):
    return "cpu-shares 102", f"label com.docker.compose.project={project}", f"label com.docker.compose.service={service}"


STOPS_FIRST = {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}
RESULTS = {
    "shop": {
        "db.container.volumes": [{"containerPath": "db_data", "mode": "RW", "persistent": {"size": 2048}},
                                 {"containerPath": "/var/lib/postgresql/data", "hostPath": "db_data", "mode": "RW"}],
        "db.files": [{"path": "/run/secrets/db_password", "secret": "shop/db_password"}], "db.expose": [{"port": "tcp-5432", "as": 5432}],
        "db.healthChecks": [{"protocol": "COMMAND", "command": {"value": "pg_isready -U $POSTGRES_USER"}, "intervalSeconds": 5, "timeoutSeconds": 3,
                             "gracePeriodSeconds": 5, "maxConsecutiveFailures": 4, "delaySeconds": 5}],
        "db.upgradeStrategy": STOPS_FIRST, "db.dependencies": None, "queue.expose.1.as": 6380, "queue.healthChecks": None,
        "web.expose": [{"port": "tcp-80", "as": 80, "public": 8000}], "web.instances": 2, "web.upgradeStrategy": None, "web.release": {"watchSeconds": 5},
        "web.labels": {"MUSTER_PORT_VARIABLES": "false"}, "web.cpus": 0.01, "web.mem": 32, "web.resourceLimits": {"cpus": "unlimited", "mem": "unlimited"},
        "worker.dependencies": None},
    "blog": {"blog-db.healthChecks": None, "blog-db.container.portMappings.0.labels": {"VIP_0": "/blog-database.blog.muster:3306"}},
    "catalog": {"postgres.expose.1.as": 5433, "wiki.container.docker.parameters.0": {"key": "hostname", "value": "wiki"}, "wiki.resourceLimits.mem": 1024},
    "commands": {"both.container.docker.parameters": parameters("entrypoint /bin/tini", *usual("commands", "both")), "plain.taskKillGracePeriodSeconds": 90},
    "hardened": {"app.mem": 128, "app.resourceLimits": {"cpus": 1.5, "mem": 512}, "app.container.docker.forcePullImage": True,
                 "app.container.docker.parameters.7.value": "1610612736", "app.container.docker.parameters.9.value": "nofile=1024:4096",
                 "root.container.docker.parameters": parameters("add-host gateway:10.0.0.1", "pid host", "no-healthcheck true", *usual("hardened", "root"))},
    "migration": {"web.release.before": ["migration.migrate", "migration.load-data"], "web.dependencies": ["/migration/db", "/migration/search"],
                  "worker.release.before": ["migration.migrate"], "worker.dependencies": ["/migration/db"], "db.dependencies": None,
                  "load-data.run.restart": {"policy": "ON_FAILURE", "retries": 3}, "load-data.run.files.0.secret": "migration/password",
                  "load-data.run.resourceLimits.mem": "unlimited", "migrate.run.restart": None, "migrate.run.like": "/migration/db",
                  "migrate.run.likeVolumes": True, "migrate.run.placement.constraints": [{"attribute": "disk", "operator": "LIKE", "value": "ssd"}]},
    "monitoring": {"exporter.everyHost": True, "exporter.upgradeStrategy": {"minimumHealthCapacity": 1, "maximumOverCapacity": 0},
                   "exporter.container.docker.parameters.1.value": "type=volume,target=/state,source=monitoring_state",
                   "prometheus.files.0.mode": "0440", "prometheus.constraints": [["disk", "LIKE", "ssd"], ["hostname", "UNLIKE", r"test\.example"]]},
    "names": {"search.expose": [{"port": "tcp-7701", "as": 7701}], "store.expose": [{"port": "tcp-27017", "as": 27017}]},
    "own": {"web.instances": 3, "web.expose.1": {"host": "shop.example.org"}, "web.release": {"watchSeconds": 60, "canary": 1}, "web.resourceLimits": None},
    "ports": {"many.expose.4": {"port": "tcp-443", "public": 9443}, "many.expose.11": {"port": "tcp-5432", "as": 5432},
              "many.expose.14": {"port": "tcp-8081", "as": 8081, "public": 9091}, "many.container.portMappings.14.hostPort": 0,
              "many.container.portMappings.15.hostPort": 31053, "host.networks": [{"mode": "host"}], "host.upgradeStrategy": STOPS_FIRST},
    "proxy": {"backend.expose": [{"port": "tcp-8000", "as": 8000}], "proxy.files.2": {"path": "/srv/site/index.html", "text": "<h1>Grüße</h1>\n"}},
    "secrets": {"app.files": [{"path": "/etc/company/licence", "secret": "company/licence"}, {"path": "/etc/motd", "text": "Welcome"},
                              {"path": "/greeting", "text": "Hello from secrets, for $5.\n"},
                              {"path": "/run/secrets/tls.key", "mode": "0400", "secret": "secrets/key"}, {"path": "/run/secrets/token", "secret": "secrets/token"}]},
    "storage": {"writer.container.volumes.2": {"containerPath": "/one", "hostPath": "own/one", "mode": "RW"},
                "reader.container.docker.parameters.1.value": "type=volume,target=/shared,source=storage_shared,volume-driver=local,"
                'volume-opt=device=:/exports/shared,"volume-opt=o=addr=10.0.0.2,rw",volume-opt=type=nfs,readonly'},
    "voting": {"vote.upgradeStrategy": {"minimumHealthCapacity": 0.6666, "maximumOverCapacity": 0}, "vote.release": {"watchSeconds": 20, "onFailure": "pause"},
               "result.upgradeStrategy": {"minimumHealthCapacity": 1, "maximumOverCapacity": 0.3334}, "result.release": None, "worker.dependencies": None},
}
WARNINGS = {
    "shop": [], "blog": [], "names": ["7:7: The name 'mailer' does not resolve"], "proxy": [],
    "migration": ["on the host of 'db'", "'ports' has no effect, because 'load_data' runs as a job"],
    "catalog": ["30:1: 'networks'"],
    "monitoring": ["4:5: Muster does not fill in", "21:23: 'node.role'"], "secrets": ["6:52: 'secrets.uid'"],
    "ports": ["only 7000", "10:9: Port 5432 is bound to 127.0.0.1", "bound to ::1", "53/udp", "'mode: host'"],
    "storage": ["its own '/srv/uploads'", "has no name"], "voting": [],
}


def services_become_apps():
    for name, results in RESULTS.items():
        apps, said = convert(ROOT / "tests/compose" / name)
        for path, wanted in results.items():
            check(at(apps, path) == wanted, f"{name}: {path}", at(apps, path), wanted)
        warnings = [line for line in said.splitlines() if line.startswith("Warning: compose.yaml:")]
        wanted = WARNINGS.get(name, [])
        check(len(warnings) == len(wanted) and all(w in line for w, line in zip(wanted, warnings)), f"the warnings of {name}", said)
        check(not re.search("open sesame|not for the definition|the process", json.dumps(apps) + said), "no secret is printed", name)


PRIVATE = [{"mode": "container", "name": "muster"}]
NETWORKS = """
services:
  proxy: {image: nginx, ports: ["8000:80"], networks: [Front, shared]}
  api: {image: a, networks: {Front: , back: {aliases: [api.internal]}}, depends_on: {migrate: {condition: service_completed_successfully}}}
  migrate: {image: a, networks: [back]}
  db: {image: a, networks: [back], expose: [8125/udp, 10000-20000], x-muster: {reachableFrom: [/ops], labels: null}}
  plain: {image: a, networks: [default]}
  other: {image: a, x-muster: {networks: !override [{mode: container/bridge}]}}
networks: {Front: , back: {internal: true}, shared: {external: true}}
"""
BACK = {"name": "back", "internal": True}
PRIVATE_RESULTS = {
    "networks": {"proxy.segments": ["front", "shared"], "api.segments": ["front", BACK], "migrate.run.segments": [BACK], "migrate.run.networks": PRIVATE,
                 "plain.segments": None, "plain.container.portMappings": [], "api.aliases": ["api.internal"], "db.reachableFrom": ["/ops"],
                 "db.labels": {"MUSTER_COMPOSE_PRIVATE": "true"}, "db.container.portMappings": [{"name": "udp-8125", "containerPort": 8125, "protocol": "udp"}],
                 "proxy.sharedNetworks": ["/networks/shared"], "proxy.directClients": True, "api.directPeers": True, "other.directPeers": None,
                 "other.networks": [{"mode": "container/bridge"}]},
    "blog": {"blog-db.networks": PRIVATE, "blog-db.aliases": ["blog-database"], "blog-db.container.portMappings.0": {"name": "tcp-3306", "containerPort": 3306}},
    "names": {"search.expose": [{"port": "tcp-7701", "as": 7701}], "search.aliases": ["finder"], "store.aliases": ["database"]},
    "ports": {"host.networks": [{"mode": "host"}], "host.labels": {"MUSTER_PORT_VARIABLES": "false"}, "closed.networks": [{"mode": "none"}]},
}


def services_join_the_private_network():
    with tempfile.TemporaryDirectory() as scratch:
        pathlib.Path(scratch, "compose.yaml").write_text(NETWORKS)
        for name, results in PRIVATE_RESULTS.items():
            apps, said = convert(scratch if name == "networks" else ROOT / "tests/compose" / name, "--network=private", f"--name={name}")
            for path, wanted in results.items():
                check(at(apps, path) == wanted, f"{name}: {path}", at(apps, path), wanted)
            check("does not resolve" not in said and "outside the private" not in said and "external" not in said, "the warnings", said)
        opened = {m["name"]: m["hostPort"] for m in at(apps, "many.container.portMappings") if "hostPort" in m}
        check(opened == {"tcp-3000": 0, "tcp-3001": 0, "tcp-3002": 0}, "only ports without a number are on the host", opened)
        special = {e["public"]: (e.get("protocol"), e.get("loopback")) for e in at(apps, "many.expose") if "protocol" in e or "loopback" in e}
        check(special == {53: ("udp", None), 31053: ("udp", None), 5432: (None, True), 6001: (None, True)}, "UDP and 127.0.0.1", special)
        pathlib.Path(scratch, "compose.yaml").write_text(NETWORKS.replace(", 10000-20000", ""))
        said = convert(scratch, "--name=shop")[1]
        check("'api.internal' may not lead" in said and "add --network=private" in said, "convert says that it writes the bridge form", said)
        muster(scratch, "convert", "--network=overlay", code=2)


def a_project_keeps_its_form():
    """The agent has neither Docker nor the private network, so nothing starts."""
    with tempfile.TemporaryDirectory() as scratch, Cluster(docker="", agent_flags=STARTS_NOTHING) as c:
        def run(line, code=0, name="db"):
            pathlib.Path(scratch, "compose.yaml").write_text(f"services: {{{name}: {{image: redis, scale: 0}}}}")
            return muster(scratch, *line.split(), "-f", "compose.yaml", "--name=shop", f"--url=127.0.0.1:{c.api}", code=code).stderr

        def is_private(name):
            return c.get(f"/v2/apps/shop/{name}")["app"]["networks"][0].get("name") == "muster"

        said = run("apply", 1)
        check(all(words in said for words in ("--services", "db:6379", "--network=bridge")) and not c.get("/v2/apps")["apps"], "apply opens no port by itself", said)
        run("apply --network=bridge")
        said = run("diff")
        check("first applied without" in said and "--network=private" in said and not is_private("db"), "the project keeps its form", said)
        check("cannot move" in run("apply --network=private", 1) and not is_private("db"), "a project does not move to where it cannot run")
        run("diff --network=private", 7)
        run("apply --network=private --force --allow-unknown-image")
        check(is_private("db") and "--network" not in run("diff"), "the flag is needed once")
        check("No host can tell" in run("apply --prune", 1, name="renamed"), "apply stops at a new image that nobody can describe")
        run("apply --prune --force --allow-unknown-image", name="renamed")
        check(is_private("renamed"), "a private project does not fall back")
        run("apply --network=bridge", name="renamed")
        check(not is_private("renamed") and "first applied without" in run("diff", name="renamed"), "the flag also leads back")

        pathlib.Path(scratch, "job.yaml").write_text(awaited("restart: 'no'").replace("image: a", "image: a\n    scale: 0\n    network_mode: host"))
        words = "-f", "job.yaml", "--name=job", f"--url=127.0.0.1:{c.api}"
        muster(scratch, "apply", "--detach", *words)
        check("first applied without" in muster(scratch, "diff", *words).stderr, "a job keeps the form if no app has one")


def a_harmful_default_ends_only_on_request():
    text = "services:\n  web: {image: a, scale: 0, environment: [DATA]%s}\n"
    with tempfile.TemporaryDirectory() as scratch, Cluster(docker="", agent_flags=STARTS_NOTHING) as c:
        def apply(more, *flags, code=0):
            pathlib.Path(scratch, "compose.yaml").write_text(text % more)
            done = muster(scratch, "apply", f"--url=127.0.0.1:{c.api}", "--force", "--allow-unknown-image", "--detach", "--network=private", "-f", "compose.yaml",
                          "--name=old", *flags, code=code)
            return done.stdout + done.stderr

        def stored():
            return c.get("/v2/apps/old/web?embed=app.muster")["app"]

        apply("")
        container = stored()["container"]  # as version 0.3.0 has stored it
        container["docker"]["parameters"] = []
        c.accepted("PUT", "/v2/apps/old/web?force=true", {"container": container, "dockerStop": False, "keptDefaults": None})
        version = stored()["version"]
        check("environment: {DATA: VALUE}" in apply("", code=1) and stored()["version"] == version, "apply names the line, and changes nothing")
        apply("", "--drop-kept-defaults")
        check(stored()["dockerStop"] and stored()["keptDefaults"] == [], "the flag ends all old defaults", stored())
        apply(", x-muster: {env: {DATA: /data}, dockerStop: false}")
        apply("")
        check(stored().get("dockerStop") and "DATA" not in stored()["env"], "a removed setting returns to its default", stored())


def the_leader_keeps_no_removed_setting():
    settings = {"whenUnhealthy": "replace", "rerun": False, "dockerStop": False, "directClients": False, "directPeers": False, "quickFailover": False,
                "keepSpread": False, "maxRestarts": 3, "reachableFrom": ["/ops"], "aliases": ["other"], "neverTwice": True, "backoffSeconds": 9,
                "release": {"onFailure": "pause"}, "constraints": [["hostname", "UNIQUE"]], "killSelection": "OLDEST_FIRST", "acceptedResourceRoles": ["*"]}
    with tempfile.TemporaryDirectory() as scratch, Cluster(docker="", agent_flags=STARTS_NOTHING) as c:
        def stored_after(own, job):
            web = {"image": "a", "scale": 0, "ports": ["8000:80"], "healthcheck": {"test": "true"}, "x-muster": own,
                   "depends_on": {"job": {"condition": "service_completed_successfully"}}}
            pathlib.Path(scratch, "compose.yaml").write_text(json.dumps({"services": {"web": web, "job": {"image": "a", **job}}}))
            muster(scratch, "apply", f"--url=127.0.0.1:{c.api}", "--force", "--allow-unknown-image", "--detach", "--network=private", "-f", "compose.yaml", "--name=shop")
            both = c.get("/v2/apps/shop/web?embed=app.muster")["app"], c.get("/muster/jobs/shop.job")["definition"]
            return [{key: value for key, value in each.items() if key not in ("version", "versionInfo", "deployments")} for each in both]

        first = stored_after({}, {})
        changed = stored_after(settings, {"mem_reservation": "64m", "x-muster": {"rerun": False, "labels": {"MUSTER_COMPOSE_DOCKER_STOP": None}}})
        last = stored_after({}, {})
        check(changed[0] != first[0] and changed[1] != first[1] and last == first, "a reverted file reverts the app and the job", first, last)


def a_hook_leaves_replicas_their_own_volumes():
    with tempfile.TemporaryDirectory() as scratch:
        pathlib.Path(scratch, "compose.yaml").write_text(service("scale: 2\n    volumes: [/own]\n    pre_start: [{command: x}]\n"))
        apps = convert(scratch, "--network=private", "--name=shop")[0]
        check("borrows" not in apps["a"] and "persistent" in json.dumps(apps["a"]), "the volume is not shared", apps)


def a_hook_pulls_like_its_service():
    with tempfile.TemporaryDirectory() as scratch:
        pathlib.Path(scratch, "compose.yaml").write_text(service("pull_policy: always\n    pre_start: [{command: x}]\n"))
        apps = convert(scratch, "--network=private", "--name=shop")[0]
        check(at(apps["a-pre-start-1"], "run.docker.forcePullImage"), "a migration does not run from an older image", apps)


def service(text):
    return "services:\n  a:\n    image: a\n    " + text


def awaited(text):
    return service("depends_on: {b: {condition: service_completed_successfully}}\n  b: {image: b, " + text + "}")


REFUSED = [  # compose.yaml, the message
    ("services: {a: {command: x}}", "1:12: 'a' needs an 'image' or 'build'"),
    ("services: {a: {build: {contxt: .}}}", "Did you mean 'context'"),
    (service("enviroment: {}"), "4:5: Compose has no key 'enviroment' here. Did you mean 'environment'?"),
    (service("deploy: {x-muster: {}}"), "'x-muster' belongs directly in"),
    (service("deploy: {replicas: two}"), "'replicas' must be a whole number"),
    (service("environment: [A: b]"), "must be a map, or a list of KEY=VALUE"),
    (service("ports: [80:http]"), "'80:http' is not a valid port"),
    (service("ports: [1000-1300]"), "more than 256 ports"),
    (service("command: make && run"), "No shell runs 'command'"),
    (service("user: ${WHO:?name a user}"), "4:5: The variable WHO needs a value: name a user"),
    (service("user: ${WHO"), "begins no variable"),
    (service("user: " + "${A:-" * 30 + "}" * 30), "at most 20 deep"),
    (service("volumes_from: [b]"), "Muster cannot do 'volumes_from'"),
    (service("volumes: ['d:/d']"), "not among the top-level 'volumes'"),
    (service("volumes: ['.:/d']"), "use a named volume, such as data:/d"),
    (service("volumes: ['.:/d:ro']\nsecrets: {key: {file: sub/../open.env}}"), "holds the secret 'key'"),
    (service("volumes: ['./link/out:/d:ro']\nsecrets: {key: {file: open.env}}"), "holds the secret 'key'"),
    (service("volumes: ['./link:/d:ro']"), "'link/out' is a symlink that points outside the mounted directory"),
    (service("volumes: ['./pipe:/d:ro']"), "'pipe/p' is a pipe"),
    (service("volumes: [{type: tmpfs, target: '/a:exec'}]"), "must not have a colon"),
    (service("volumes: [{type: volume, source: d, target: /d, volume: {subpath: a/../..}}]\nvolumes: {d: }"), "must stay inside its volume"),
    (service("volumes: ['./none:/d:ro']"), "'none' cannot be read"),
    (service("volumes: ['d:/d']\n  b: {image: b, volumes: ['d:/d']}\nvolumes: {d: }"), "'a' and 'b' both use the volume 'd'"),
    (awaited("restart: always"), "waits for 'b' to complete, so it cannot have 'restart: always'"),
    (awaited("scale: 2"), "'b' runs as a job, which has one task"),
    (awaited("depends_on: [a]"), "Break that cycle"),
    (awaited("volumes: ['d:/d']") + "\nvolumes: {d: }", "can use the volume 'd' only if"),
    (service("deploy: {mode: replicated-job}"), "unless another service waits for this one"),
    (service("depends_on: [b]\n  b: {image: b, links: [a]}"), "Break that cycle"),
    (service("network_mode: service:b\n  b: {image: b}"), "cannot do 'network_mode: service:b' outside the private"),
    (service("network_mode: service:b"), "no service 'b'"),
    (service("pid: service:b\n  b: {image: b, pid: 'service:a'}"), "forms a cycle"),
    (service("pid: service:b\n    ipc: service:c\n  b: {image: b}\n  c: {image: c}"), "only one other"),
    (service("network_mode: service:b\n    ports: [80]\n  b: {image: b}"), "'ports' is not possible with"),
    (service("pid: service:b\n    deploy: {mode: global}\n  b: {image: b}"), "Make both global"),
    (service("post_start: [{user: root}]"), "needs a 'command'"),
    (service("pre_stop: [ls]"), "a list of maps"),
    (service("pre_start: [{per_replica: true}]"), "Neither can Compose"),
    (service("pre_start: [{}]\n  a-pre-start-1: {image: b}"), "Rename the service"),
    (service("networks: [lost]"), "not among the top-level 'networks'"),
    (service("extends: a"), "forms a cycle"),
    ("include: [compose.yaml]", "must not form a cycle"),
    ("services: {a_b: {image: a}, A-b: {image: a}}", "would both be the app 'a-b'"),
    (service("env_file: doubling.env"), "larger than 1 MiB"),
    (service("env_file: open.env"), "open.env:2:1: The value of B has no closing"),
    (service("env_file: latin.env"), "latin.env:1:"),
    (service("env_file: curly.env"), "typographic quotation mark"),
    (service("env_file: words.env"), "words.env:1:1: This line is not NAME=VALUE"),
    (service("env_file: large.env"), "more than 32 MiB"),
    (service(f"user: {'u' * 200000}") + "".join(f"\n  s{i}: {{extends: a}}" for i in range(199)), "more than 32 MiB"),
]
BAD_FILES = {"doubling.env": b"A=hidden\n" + b"A=$A$A\n" * 40, "open.env": b'A=1\nB="hidden\n', "latin.env": b"A=hidden\xe4\n",
             "curly.env": "A=\u201chidden\u201d\n".encode(), "words.env": b"hidden words\n", "large.env": b"A=hidden\n" + b"A=$A$A\n" * 17 + b"B=$A\n" * 100}


def faults_are_refused_with_the_way_out():
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        for name, data in BAD_FILES.items():
            (folder / name).write_bytes(data)
        for name in ("link", "pipe"):
            (folder / name).mkdir()
        (folder / "link/out").symlink_to("../open.env")
        os.mkfifo(folder / "pipe/p")
        for text, message in REFUSED:
            (folder / "compose.yaml").write_text(text + "\n")
            done = muster(folder, "convert", "--name", "shop", code=1)
            check(message in done.stderr and "hidden" not in done.stderr and not done.stdout, "the refusal", text[:300], done.stderr)
        (folder / "compose.yaml").write_text(service("ports: ['8080:80']\n    secrets: [{source: s, uid: '5'}]\nsecrets: {s: {external: true}}\n"))
        said = convert(folder, "--name", "shop")[1]
        check("--port 8080=8090" in said and "set the service's 'user'" in said, "warnings name the way out", said)
        check("publishes" not in convert(folder, "--name", "shop", "--port", "8080=8090")[1], "that way works")


NOISY = """
version: "3"
services:
  a: {image: a, volumes: ["d:/d:z", "./data:/e:cached"], ports: [{target: 80, published: 81, name: web}], external_links: [x], develop: {}}
  b: {image: a, deploy: {update_config: {delay: 1s}}, external_links: [y]}
networks: {default: {driver: bridge, labels: [a], ipam: {driver: default}, driver_opts: {}}}
volumes: {d: {labels: [a]}}
"""


def only_another_behaviour_gets_a_warning():
    with tempfile.TemporaryDirectory() as scratch:
        def lines(text):
            pathlib.Path(scratch, "compose.yaml").write_text(text)
            return convert(scratch, "--name=shop", "--network=private")[1].splitlines()

        said = lines(NOISY)
        check(re.match(r"Warning: compose.yaml:4:\d+, compose.yaml:5:\d+: 'external_links'", said[0]), "one warning has both places", said)
        check(all(word in said[1] for word in ("Note: ", "'version'", "selinux", "ports.name", "driver: bridge", "delay")), "one line has the rest", said)
        check(len(said) > 2 and all(line.startswith("Note: ") for line in said[1:]), "each other note has its own line", said)
        for other in "driver: macvlan", "enable_ipv4: false":
            check(len(lines(NOISY.replace("driver: bridge", other))) == len(said) + 1, f"{other} gets a warning")
        for other in "driver: dhcp", "driver: default, config: [{subnet: 192.0.2.0/24}]":
            check(len(lines(NOISY.replace("driver: default", other))) == len(said) + 1, f"ipam with {other} gets a warning")


def compose_variables_choose_the_files():
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch).resolve()
        (folder / "sub").mkdir()
        for name, text in ((".env", "COMPOSE_FILE=sub/a.yaml:b.yaml"), ("sub/.env", "TAG=2"),
                           ("sub/a.yaml", service(f"volumes: ['d:/d:nocopy', '{folder}/x:/x:ro']\nvolumes: {{d: {{external: true}}}}")),
                           ("b.yaml", "services: {a: {image: 'a:${TAG}'}}")):
            (folder / name).write_text(text)
        apps, said = convert(folder)
        docker = at(apps, "a.container.docker")
        check(docker["image"] == "a:2" and at(docker, "parameters.0.value").endswith(",volume-nocopy"), "both files and both .env count", docker)
        check("/x' means a path of the host" in said, "${PWD}/x gets a warning", said)
        check("COMPOSE_FILE has no effect" in convert(folder, "-f", "b.yaml", "--name", "b")[1], "the variable is not ignored in silence")


def files_of_windows_give_the_same_apps():
    for name in ("envfiles", "variables"):
        project = ROOT / "tests/compose" / name
        for encoding in ("utf-8-sig", "utf-16"):
            with tempfile.TemporaryDirectory() as scratch:
                copy = shutil.copytree(project, pathlib.Path(scratch) / name)
                for path in copy.iterdir():
                    path.write_bytes(path.read_text().rstrip("\n").replace("\n", "\r\n").encode(encoding))
                check(convert(copy) == convert(project), f"{name} in {encoding}", convert(copy))


def with_new_sizes(converted):
    """`convert` cannot know that a volume is new, so it writes the former default size."""
    return re.sub(r"\bsize: 1024\b", "size: 16", converted)


def a_master_takes_each_project_and_its_conversion_alike():
    """No host has Docker, so nothing starts. `diff` ends with 0 if a file has the apps that are stored."""
    page = Page("compose.md", "how-to")
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        (folder / "key").write_text(os.urandom(32).hex())
        (folder / "key").chmod(0o600)
        canary = Page("update-an-app.md").block("canary:").replace("build: .", "image: nginx")
        for name, text in (("compose.yaml", page.block("image: postgres:16")), ("own.yaml", canary), ("password.txt", "hidden")):
            (folder / name).write_text(text)
        with Cluster(docker="", agent_flags=STARTS_NOTHING, flags=[f"--secrets_key={folder}/key"]) as c:
            url = f"--url=127.0.0.1:{c.api}"
            c.accepted("PUT", "/muster/secrets/company/licence", "hidden")
            for project in PROJECTS:
                arguments = arguments_of(project) if project.name == "stages" else ["-f", "compose.yaml", *arguments_of(project)]
                arguments += ["-f", "compose.override.yaml"] if project.name == "override" else []
                for form in [], ["--network=private"]:
                    converted = muster(project, "convert", *form, *arguments).stdout
                    (folder / "converted.yaml").write_text(with_new_sizes(converted) if form else converted)
                    muster(project, "apply", url, "--detach", "--force", "--allow-unknown-image", *(form or ["--network=bridge"]), *arguments)
                    muster(folder, "diff", url, "-f", "converted.yaml")
                    c.accepted("DELETE", f"/v2/groups/{json.loads((project / 'answer.json').read_text())['name']}?force=true")
            (folder / "first.yaml").write_text(Page("three-hosts.md").block("x-muster").replace("build: .", "image: nginx"))
            muster(folder, "diff", url, "-f", "first.yaml", "--name", "first", code=7)
            Page("apply.md").run("muster convert", cwd=folder)
            muster(folder, "diff", url, "-f", "own.yaml", "--name", "own", code=7)
            said = muster(folder, "apply", url, "--detach", "--force", "--allow-unknown-image", "--network=private", "-f", "compose.yaml", "--name", "shop")
            (folder / "shop.yaml").write_text(with_new_sizes((folder / "shop.yaml").read_text()))
            muster(folder, "diff", url, "-f", "shop.yaml")
            (folder / "password.txt").write_text("hidden too")
            changed = muster(folder, "diff", url, "-f", "compose.yaml", "--name", "shop", code=7)
            check("hidden" not in said.stdout + said.stderr + changed.stdout + changed.stderr + json.dumps(c.get("/v2/apps?embed=apps.muster")), "no value is shown")


def the_reference_lists_the_table_of_keys():
    rows = re.findall(r'\{(S )?"([^"]+)",\s+CMP_\w+,\s+CMP_(\w+),', (ROOT / "cli/translate/keys.c").read_text())
    taken, noted, warned, refused = re.split("## Keys that get a note|## Keys that get a warning|## Keys that are refused", (ROOT / "docs/reference/compose.md").read_text())
    check(len(rows) > 200, "the table is found", len(rows))
    for is_of_service, path, effect in rows:
        if effect == "NOTED":
            check(f"`{path}`" in noted, f"the reference has {path} as a note")
        elif effect in ("WARNED", "REFUSED"):
            check(path.startswith("networks.") or f"`{path}`" in (warned if effect == "WARNED" else refused), f"the reference has {path} as {effect}")
        elif not (is_of_service and path == "deploy") and "." not in path:
            check(f"`{path}`" in taken, f"the reference has {path}")


if __name__ == "__main__":
    cluster.main(projects_are_read_as_compose_reads_them, services_become_apps, services_join_the_private_network, a_project_keeps_its_form,
                 a_harmful_default_ends_only_on_request,
                 the_leader_keeps_no_removed_setting, a_hook_leaves_replicas_their_own_volumes, a_hook_pulls_like_its_service,
                 faults_are_refused_with_the_way_out, files_of_windows_give_the_same_apps, only_another_behaviour_gets_a_warning,
                 compose_variables_choose_the_files, a_master_takes_each_project_and_its_conversion_alike, the_reference_lists_the_table_of_keys)
