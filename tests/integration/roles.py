"""What the roles may do, by the tables in roles_routes.py and roles_members.py. The people have the group /shop, and /blog is another one. Run under with-dockerd."""
import contextlib
import copy
import hashlib
import http.client
import json
import os
import pathlib
import re
import string
import subprocess
import sys
import urllib.parse

import api_contract
import cluster
import roles_members as members
from access import files, signed_in, status_of
from cluster import Cluster, check, request, wait
from rights import NEVER, SMALL, parameters
from v1_scheduler import Scheduler
from roles_routes import LAST, LIBMESOS, ROUTES

ROLES = ["viewer", "deployer", "operator", "admin", "no token"]
BRIDGE = [{"mode": "container/bridge"}]
VALUES = {"env": {"WORD": "sesame"}, "files": [{"path": "note", "text": "sesame"}]}
STRANGER = "shop_stranger.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"  # another framework's task, which looks like one of /shop
DIGEST = "sha256:" + hashlib.sha256(b"{}").hexdigest()
TOKENS, THINGS = {}, {}


def app(name, volumes=(), docker=None, **more):
    return {"id": name, "cmd": "echo $WORD > $MESOS_SANDBOX/copy; mknod $MESOS_SANDBOX/null c 1 3; echo up; exec sleep 1000",
            "instances": 0, **SMALL, "taskKillGracePeriodSeconds": 0, "networks": BRIDGE,
            "container": {"type": "DOCKER", "docker": {"image": "busybox", **(docker or {})}, "volumes": list(volumes)}, **more}


def pod(name, **more):
    return {"id": name, "scaling": {"instances": 0}, "networks": BRIDGE, "user": "nobody", **more,
            "containers": [{"name": "c", "resources": SMALL, "image": {"id": "busybox"}, "exec": {"command": {"shell": "true"}}, **more}]}


def job(name, **more):
    return {"id": name, "run": {"cmd": "exec sleep 1000", **SMALL, "taskKillGracePeriodSeconds": 0, "docker": {"image": "busybox"}, "networks": BRIDGE, **more}}


def bearer(who):
    return {"Authorization": f"Bearer {TOKENS[who]}"}


def ask(who, method, path, body=None, port=None):
    # Without this header, /v2/events answers with a stream that never ends.
    status, _, value = cluster.when_unlocked(lambda: request(port or C.api, method, path, body, {"Accept": "application/json", **bearer(who)}))
    return status, value if isinstance(value, str) else json.dumps(value)


def expect(who, method, path, body=None, refusal=None):
    status, text = ask(who, method, path, body)
    check(status == 403 and refusal in text if refusal else status < 300, f"{who}: {method} {path} gives {refusal or 'success'}", body, status, text)
    return text


def begin_deployment(g):
    hook = parameters("hook=pre-stop", "hook-arg=true", "hook-env=WORD=sesame")
    waits = app(f"/{g}/waits", docker=hook, instances=1, mem=99999, env={"WORD": f"sesame {os.urandom(4).hex()}"})
    return C.accepted("PUT", f"/v2/apps/{g}/waits?force=true", waits)["deploymentId"]


def fill_group(g):
    def volume(name, state):
        found = wait(lambda: [v for v in C.get("/muster/volumes")["volumes"] if f"/{g}/{name}" in str(v) and v["state"] == state], f"the volume of {name} is {state}")
        return urllib.parse.quote(found[0]["id"], safe="")
    C.accepted("PUT", f"/muster/secrets/{g}/key", b"x")
    probe = {"protocol": "COMMAND", "command": {"value": "true sesame"}, "delaySeconds": 0}
    service = {**VALUES, "labels": {"MUSTER_PORT_VARIABLES": "false"}, "cmd": ": sesame; " + app("")["cmd"], "healthChecks": [probe]}  # as from Compose
    web = C.accepted("POST", "/v2/apps", app(f"/{g}/web", [members.DATA], parameters("env=OTHER=sesame"), instances=1, expose=[{"host": f"www.{g}.example"}], **service))
    C.accepted("POST", "/v2/apps", {"id": f"/{g}/gone", "holdsOnly": True, "container": {"type": "MESOS", "volumes": [members.DATA]}})
    C.accepted("PUT", f"/muster/jobs/{g}.job", {**job(f"{g}.job", **VALUES), "schedules": [NEVER]})
    run = C.accepted("POST", f"/muster/jobs/{g}.job/runs")["id"]
    volume("gone", "held")
    C.accepted("DELETE", f"/v2/apps/{g}/gone")
    begin_deployment(g)
    task = C.wait_running(f"{g}/web", 1)[0]["id"]
    wait(lambda: "up" in str(C.ask("GET", f"/muster/tasks/{task}/file?path=stdout")[2]), "the task has written")
    run_task = wait(lambda: [t["id"] for t in C.get(f"/muster/jobs/{g}.job/runs/{run}")["tasks"] if t["startedAt"]], "the run has started")[0]
    return {"g": g, "victim": task if g == "blog" else task.replace("_web", "_tmp"),  # the other rows need the task of /shop
            "version": web["version"], "task": task, "run": run, "run_task": run_task, "deployment": begin_deployment(g), "volume": volume("web", "used"),
            "kept": volume("gone", "kept"), "pod_version": C.accepted("POST", "/v2/pods", pod(f"/{g}/pod", environment=VALUES["env"]))["version"]}


def fill_cluster():
    wait(lambda: C.ask("GET", "/muster/tokens")[0] == 200, "the leader has loaded the tokens")
    for who in "viewer", "deployer", "operator", "viewer of all", "operator of all", "admin":
        role = who.split()[0]
        rights = {} if role == "admin" else {"apps": "/shop" if who == role else "/", **({} if role == "viewer" else {"hosts": "shop.example", "ports": "8000"})}
        TOKENS[who] = C.accepted("POST", "/muster/tokens", {"name": who.replace(" ", "-"), "role": role, **rights})["secret"]
    C.accepted("PUT", "/muster/secrets/shop/might", b"x")
    C.accepted("POST", "/v2/apps", mighty())
    THINGS.update({g: fill_group(g) for g in ("shop", "blog")})
    for path, body in ("apps", app("/blog/tmp")), ("pods", pod("/blog/tmp-pod")), ("groups", {"id": "/blog/sub"}):
        C.accepted("POST", f"/v2/{path}", body)
    C.wait_running("shop/mighty", 1)
    other = Scheduler(f"127.0.0.1:{C.port}", password="ops:ops-secret", name="stranger", failover_timeout=3600)
    THINGS["stranger"] = other.subscribe()["subscribed"]["framework_id"]["value"]
    other.launch(STRANGER)
    other.state(STRANGER, "TASK_RUNNING")
    THINGS["%"] = {"node": C.get("/muster/nodes")["nodes"][0]["id"], "framework": C.get("/v2/info")["frameworkId"], "digest": DIGEST}


def mighty(**more):
    """An app to which an administrator has given a folder of the host."""
    return app("/shop/mighty", [members.DATA, *members.mount(str(C.dir / "folder"))], instances=1, files=[{"path": "key", "secret": "shop/might"}], **more)


# ---- members ----

def schema_members(node, path):
    for key, value in node.items() if isinstance(node, dict) else enumerate(node) if isinstance(node, list) else ():
        for below, part in ((f"{path}.{name}", part) for name, part in value.items()) if key == "properties" else [(path, value)]:
            yield below
            yield from schema_members(part, below)


def every_member_of_the_schema_is_classified():
    kinds = json.loads((pathlib.Path(__file__).resolve().parents[2] / "docs/definition.schema.json").read_text())["$defs"]
    found = {member for kind, node in kinds.items() for member in schema_members(node, kind)} - set(kinds)
    lines = [line.split() for line in (members.HARMLESS + members.TRIED_WITH_THEIR_OBJECT).splitlines()]
    listed = {row[0] for row in members.TRIED} | {f"{words[0][:-1]}.{name}" for words in lines for name in words[1:]}
    check(found == listed, "roles_members.py has exactly the schema's members. If a new one could reach a host, refuse it in lib/rights/harmless.c", found ^ listed)
    print(f"     {len(found)} members")


def with_members(definition, changes):
    for path, value in changes.items():
        *parents, name = path.split(".")
        at = definition
        for parent in parents:
            at = at[parent][0] if parent == "containers" else at.setdefault(parent, {})
        at[name] = copy.deepcopy(value)
        if value is None:
            del at[name]
    return definition


def a_deployer_gets_only_harmless_members():
    wrong, count = [], 0
    for member, tries, *more in members.TRIED:
        kind, path = member.split(".", 1)
        for value, refusal in tries:
            plain = {"app": app("/shop/new"), "pod": pod("/shop/new"), "job": job("shop.new"), "group": {"id": "/shop/new", "apps": [app("a")]}}[kind]
            given = with_members(plain, {**dict(*more), path: value})
            requests = [("POST", "/muster/jobs?dryRun=true", {"jobs": [given]}) if kind == "job" else ("POST", "/muster/apply?dryRun=true", {"definitions": [given]})]
            if refusal and kind == "job":
                requests += [("POST", "/v1/jobs", given)] + [("POST", f"/muster/jobs/{given['id']}/runs", {"job": given})] * (path != "dependencies")
            elif refusal:
                requests += [("POST", "/v2/pods", given) if kind == "pod" else ("PUT", f"/v2/{kind}s{given['id']}", given)]
            for r in requests:
                status, text = ask("deployer", *r)
                count += 1
                if not (status in (403, 422) and refusal in text and "--acls" not in text if refusal else status == 200):
                    wrong.append(f"{member}={value} at {r[1]}: {status} {text[:300]}")
    check(not wrong, "each member is judged as its row says\n" + "\n".join(wrong))
    print(f"     {count} requests")


def an_app_that_reaches_the_host_stays_the_administrators():
    path, task = "/v2/apps/shop/mighty?force=true", C.running("shop/mighty")[0]["id"]
    volume = urllib.parse.quote(next(v["id"] for v in C.get("/muster/volumes")["volumes"] if "mighty" in v["id"]), safe="")
    for who in "operator", "operator of all":
        expect(who, "PUT", path, {"cmd": "true"}, "'hostPath'")
        expect(who, "DELETE", path, None, "'hostPath'")
        expect(who, "PUT", "/v2/groups/shop?dryRun=true", {"apps": []}, "'hostPath'")
        expect(who, "POST", "/muster/backups/operations", {"kind": "restore", "app": "/shop/mighty"}, "'hostPath'")
        expect(who, "PUT", "/muster/secrets/shop/might", b"y", "'hostPath'")
        expect(who, "POST", f"/muster/volumes/{volume}/files", None, "'hostPath'")
        expect(who, "GET", f"/muster/tasks/{task}/exec?arg=id", None, "your role")
    check(ask("operator", "GET", f"/muster/tasks/{THINGS['shop']['run_task']}/exec?arg=id")[0] == 426, "a harmless run has a shell")
    expect("deployer", "POST", "/muster/apply", {"definitions": [mighty()]})
    expect("deployer", "PUT", path, {"instances": 0})
    expect("deployer", "POST", "/v2/apps/shop/mighty/restart?force=true")
    # The administrator takes a member away, in a deployment that cannot end.
    first = C.accepted("POST", "/v2/apps", app("/shop/tamed", docker={"privileged": True}))["version"]
    deployment = C.accepted("PUT", "/v2/apps/shop/tamed", app("/shop/tamed", instances=1, mem=99999))["deploymentId"]
    expect("deployer", "DELETE", f"/v2/deployments/{deployment}", None, "'privileged'")
    expect("deployer", "PUT", "/v2/apps/shop/tamed?force=true", {"version": first}, "'privileged'")
    expect("deployer", "DELETE", "/v2/apps/shop/tamed?force=true")


def what_an_administrator_lends_stays_in_its_definition():
    theirs, path = {"files": [{"path": "key", "secret": "blog/key"}]}, "/v2/apps/shop/lent?force=true"
    C.accepted("PUT", path, app("/shop/lent", **theirs))
    expect("deployer", "PUT", path, {"files": []}, "blog/key")
    expect("deployer", "DELETE", path, None, "blog/key")
    deployment = C.accepted("PUT", path, {"files": [], "instances": 1, "mem": 99999})["deploymentId"]
    expect("deployer", "DELETE", f"/v2/deployments/{deployment}", None, "blog/key")
    expect("deployer", "PUT", "/muster/jobs/shop.dump", job("shop.dump", docker=None, like="/shop/lent"), "blog/key")  # its runs would get the last good version
    for more, refusal in (theirs, "blog/key"), ({"borrows": members.BORROWS[0][0]}, "/blog/web"):
        C.accepted("PUT", "/muster/jobs/shop.dump", job("shop.dump", docker=None, like="/shop/lent", **more))
        expect("deployer", "PUT", path, {"cmd": "true"}, refusal)
        expect("deployer", "PUT", "/muster/jobs/shop.dump", job("shop.dump"), refusal)
    run = C.accepted("POST", "/muster/jobs/shop.dump/runs")["id"]
    task = wait(lambda: [t["id"] for t in C.get(f"/muster/jobs/shop.dump/runs/{run}")["tasks"] if t["startedAt"]], "the run has started")[0]
    C.accepted("PUT", "/muster/jobs/shop.dump", job("shop.dump"))
    expect("operator", "GET", f"/muster/tasks/{task}/exec?arg=id", None, "your role")
    check(ask("operator of all", "GET", f"/muster/tasks/{task}/exec?arg=id")[0] == 426, "an operator of both groups has a shell")
    expect("deployer", "DELETE", "/v1/jobs/shop.dump?stopCurrentJobRuns=true")
    expect("deployer", "DELETE", path)


def a_job_does_not_reach_the_host_through_its_app():
    native = with_members(app("/shop/model"), members.MESOS)
    expect("deployer", "PUT", "/muster/jobs/shop.early", job("shop.early", docker=None, like="/shop/model", user="root"))
    expect("deployer", "POST", "/v2/apps", native, "shop.early")
    C.accepted("PUT", "/muster/jobs/shop.older", job("shop.older", docker=None, like="/shop/model", user="root"))
    expect("deployer", "POST", "/muster/jobs/shop.older/runs")
    expect("deployer", "PUT", "/muster/jobs/shop.older", job("shop.older"))
    C.accepted("POST", "/v2/apps", native)
    wait(lambda: "may not reach hosts" in str(C.get("/muster/jobs/shop.older")), "a run of the replaced definition is judged too")
    C.accepted("PUT", "/muster/jobs/shop.hook", job("shop.hook", docker=None, volumes=members.mount(str(C.dir / "folder"))))
    expect("deployer", "POST", "/v2/apps", app("/shop/hooked", release={"before": ["hook"]}), "'hostPath'")
    expect("deployer", "PUT", "/muster/jobs/shop.hook", job("shop.hook"), "'hostPath'")
    C.processes[0].stop()
    C.processes[0].args += ["--isolate_groups", "--private_network=0"]
    C.processes[0].start()
    C.wait_ready()
    wait(lambda: ask("deployer", "GET", "/muster/jobs")[0] == 200, "the leader has loaded tokens and jobs")
    expect("deployer", "POST", "/muster/jobs/shop.early/runs")
    wait(lambda: "may not reach hosts" in str(C.get("/muster/jobs/shop.early")), "the run is judged at its start")
    expect("deployer", "POST", "/v2/apps", app("/shop/bridged"), "--isolate_groups")
    expect("deployer", "POST", "/v2/apps", app("/shop/named", networks=[{"mode": "container", "name": "muster"}]), "--no-private_network")


def a_deployer_applies_a_compose_project():
    (C.dir / "password").write_text("x")
    service = {"image": "busybox", "pull_policy": "never", "stop_grace_period": "0s"}
    (C.dir / "compose.yaml").write_text(json.dumps({"name": "shop", "volumes": {"data": {}}, "secrets": {"password": {"file": "password"}}, "services": {
        "migrate": {**service, "command": "true"},
        "db": {**service, "command": "sleep 1000", "init": True, "expose": [5432], "container_name": "store", "volumes": ["data:/data", "/cache"], "secrets": ["password"],
               "depends_on": {"migrate": {"condition": "service_completed_successfully"}}, "x-muster": {"release": {"watchSeconds": 0}}}}}))
    env = {**os.environ, "MUSTER_URL": f"http://ci:{TOKENS['deployer']}@127.0.0.1:{C.api}", "HOME": str(C.dir)}
    for verb in "apply", "diff":
        done = subprocess.run([cluster.MUSTER, verb, "-f", C.dir / "compose.yaml"], env=env, capture_output=True, text=True, timeout=200)
        check(done.returncode == 0, f"muster {verb} works", done.stdout, done.stderr)


def a_correction_does_not_lock_a_deployer_out():
    key = "-----BEGIN PRIVATE KEY-----\n" + "A" * 64 + "\n-----END PRIVATE KEY-----\n"

    def apply(who, status=0, release="1", **more):
        service = {"image": "busybox", "scale": 0, "configs": ["key"]}
        (C.dir / "old.yaml").write_text(json.dumps({"services": {"own": {**service, "command": release}, "routed": {**service, "labels": ["traefik.enable=true"], **more}},
                                                    "configs": {"key": {"content": key}}}))
        env = {**os.environ, "MUSTER_URL": f"http://ci:{TOKENS[who]}@127.0.0.1:{C.api}", "HOME": str(C.dir)}
        done = subprocess.run([cluster.MUSTER, "apply", "-f", C.dir / "old.yaml", "--name=shop/old", "--network=private", "--force", "--allow-unknown-image", "--detach"],
                              env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=200)
        check(done.returncode == status, f"the {who}'s apply ends with {status}", done.stdout)
        return done.stdout

    apply("admin")
    for name in "own", "routed":  # as masters without a key for secrets have stored them
        C.accepted("PUT", f"/v2/apps/shop/old/{name}?force=true", {"files": [{"path": "/key", "owner": "0:0", "mode": "0444", "text": key}]})
    said = apply("deployer")
    check("Correction of /shop/old/own:" in said and "/shop/old/routed, so it is tried without" in said, "only the deployer's service is corrected", said)
    check("Only an administrator" in apply("deployer", 1, command="other"), "a change is still refused")
    check("Correction of /shop/old/routed: /key becomes a stored secret" in apply("admin"), "an administrator makes the correction")
    apply("admin", cpu_shares=512)
    apply("deployer", release="2", cpu_shares=512)
    check({"key": "cpu-shares", "value": "1024"} in C.app("shop/old/own")["container"]["docker"]["parameters"], "a neighbour of 'cpu_shares' gets Docker's weight")
    C.accepted("DELETE", "/v2/groups/shop/old?force=true")


# ---- routes ----

BODIES = {"app": app("/$g/tmp"), "apps": [app("/$g/tmp")], "apply": {"definitions": [app("/$g/applied")]}, "group": {"id": "/$g/sub"}, "pod": pod("/$g/tmp-pod"),
          "scaling": {"scaling": {"instances": 0}}, "job": job("$g.job", mem=99999), "jobs": {"jobs": [job("$g.job")]}, "schedule": NEVER, "empty": {},
          "login": {"project": "/$g", "image": "127.0.0.1:1/web", "docker_config": "{}"},
          "download": {"app": "/$g/web", "path": "data"},
          "tasks": {"ids": ["$victim"]}, "mute": {"seconds": 60}, "facts": {"app": "/$g/web", "image": "busybox"}, "manifest": {"repository": "$g/web", "manifest": DIGEST},
          "blobs": {"repository": "$g/web", "blobs": [{"digest": DIGEST, "size": 2}]}, **{kind: {"kind": kind, "app": "/$g/web"} for kind in ("backup", "restore")}}


class Row:
    def __init__(self, least, method, pattern, *words):
        more = {word[0]: word[1:] for word in words}
        self.least, self.method, self.pattern, self.is_lenient = least, method, pattern, "~" in more
        self.path = "/" + more["/"] if "/" in more else pattern
        self.body = json.dumps(BODIES[more["<"]]) if "<" in more else ""
        self.statuses = [int(s) for s in more["="].split(",")] if "=" in more else set(range(200, 600)) - {401, 403} if least == "admin" else range(200, 205)

    def is_for(self, who):
        return ROLES.index(who.split()[0]) >= ROLES.index(self.least.removesuffix(" of all")) and (self.least in ROLES or who not in ROLES[:3])

    def request(self, spelling, g):
        path = self.path.replace(self.pattern, spelling, 1)
        names = {"task": "$task", "run": "$run", "schedule": "never", "id": "$g.job" if "jobs" in path else "none"}
        path = re.sub(r"%(\w+)", lambda m: THINGS["%"][m[1]], re.sub(r"\{(\w+)\.*\}", lambda m: names.get(m[1], "none"), path))
        return self.method, *(string.Template(text).safe_substitute(THINGS[g]) or None for text in (path, self.body))


ROWS = [Row(least, method, *line.split()[1:]) for least, text in ROUTES.items() for line in text.strip().splitlines() for method in line.split()[0].split(",")]


def routes_of(process):
    """For each method and pattern, its ports and spellings."""
    ports, found = {"master": C.port, "marathon": C.api, "metronome": METRONOME, "agent": C.agent_port}, {}
    for listener, method, spelling, action in sorted(set(re.findall(r"listener=(\w+) method=(\w+) pattern=(\S+) action=(\d+)", process.log.read_text(errors="replace")))):
        if listener != "agent" or action != "1":  # the open routes of an agent take no sign-in
            found.setdefault((method, re.sub(r"^/master(?=/)|(?<!/openapi)\.json$|/(?=/)", "", spelling)), []).append((ports[listener], spelling))
    return found


def try_route(wrong, who, port, asked, statuses):
    status, text = ask(who, *asked, port=port)
    hidden = ["stranger"] * (who != "admin") + ["blog"] * (who in ROLES[:3]) + ["sesame"] * who.startswith("viewer")
    shown = [word for word in hidden if word in text and word not in str(asked)]
    if status not in statuses or shown:
        wrong.append(f"{who}: {asked[0]} {asked[1]}: {status} {shown} {text[max(0, text.find(shown[0]) - 100) if shown else 0:][:200]}")


def every_route_has_a_row():
    routes, wrong = routes_of(C.processes[0]), []
    listed = {(row.method, row.pattern) for row in ROWS} | LAST
    check(listed <= set(routes), "each row has a route", listed - set(routes))
    api_contract.check_entries([*routes, *routes_of(C.processes[1])])
    for method, pattern in set(routes) - listed:
        if method != "OPTIONS" and not re.search(LIBMESOS, pattern):
            # Marathon's API has each of its patterns for all methods, only to answer 405.
            check(("OPTIONS", pattern) in routes and any(p == pattern for _, p in listed), "roles_routes.py has a row for the route", method, pattern)
            try_route(wrong, "admin", C.api, Row("", method, pattern).request(pattern, "shop"), (404, 405))
    check(not wrong, "a method without a row does nothing\n" + "\n".join(wrong))
    for (method, _), places in routes_of(C.processes[1]).items():
        for port, spelling in places:
            check(status_of(port, method, re.sub(r"\{.*?\}", "none", spelling), bearer("admin")) == 401, "an agent takes no token", method, spelling)
    print(f"     {sum(map(len, routes.values()))} routes of the master")


def each_role_reads_its_group_and_is_refused_the_rest():
    def stored():
        return [C.get(path) for path in ("/v2/groups", "/v1/jobs", "/muster/secrets")], C.running("blog/web")[0]["id"]
    routes, wrong, before = routes_of(C.processes[0]), [], stored()
    for row in ROWS:
        for port, spelling in routes[row.method, row.pattern]:
            inside, outside = (row.request(spelling, g) for g in ("shop", "blog"))
            for who in TOKENS if spelling == row.pattern else ("viewer", "operator"):
                if not row.is_for(who):
                    try_route(wrong, who, port, inside, [403])
                elif row.least.startswith("viewer"):
                    try_route(wrong, who, port, inside, row.statuses)
                if inside != outside and who in ROLES[:3]:
                    try_route(wrong, who, port, outside, [403, 404, *(row.statuses if row.is_lenient else ())])
    agent = f"/muster/nodes/{THINGS['%']['node']}/agent"
    for path in f"/muster/frameworks/{THINGS['stranger']}", *(f"{via}/muster/tasks/{STRANGER}/{what}" for via in ("", agent)
                                                              for what in ("output", f"output?framework={THINGS['stranger']}", "files", "exec?arg=id")):
        for who in TOKENS:
            try_route(wrong, who, C.api, ("GET", path), (200, 426) if who == "admin" else (403, 404))
    # The other framework keeps the offers, and the next tests need them.
    C.accepted("POST", "/muster/operator", {"type": "TEARDOWN", "teardown": {"framework_id": {"value": THINGS["stranger"]}}}, want=(200, 202))
    check(not wrong, "each answer is as its row says\n" + "\n".join(dict.fromkeys(wrong)))
    check(stored() == before, "nothing has changed")
    check("sesame" in expect("deployer", "GET", "/v2/apps/shop/web"), "a deployer reads variables")
    expect("deployer", "GET", f"/muster/tasks/{THINGS['shop']['task']}/file?path=null", None, "null")  # the agent opens no device


def each_role_makes_its_changes():
    routes, wrong = routes_of(C.processes[0]), []
    for turn, who in enumerate(("deployer", "operator", "admin")):
        THINGS["shop"]["deployment"] = begin_deployment("shop")
        for row in ROWS:
            if row.is_for(who) and not row.least.startswith("viewer"):
                places = routes[row.method, row.pattern]
                port, spelling = places[turn % len(places)]
                try_route(wrong, who, port, row.request(spelling, "shop"), row.statuses)
    check(not wrong, "each answer is as its row says\n" + "\n".join(wrong))
    raw = {e["text"] for e in C.get("/muster/timeline?kind=change&limit=1000")["entries"] if e["text"].startswith("The request ")}
    check(not raw, "each change has a row in `wordings` of the extension history", raw)


def events_have_no_values_for_viewers():
    for who in "viewer", "viewer of all":
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", C.api, timeout=60)) as connection:
            connection.request("GET", "/v2/events", headers={"Accept": "text/event-stream", **bearer(who)})
            stream, text = connection.getresponse(), ""
            for g in "blog", "shop":
                THINGS[g]["deployment"] = begin_deployment(g)
            while THINGS["shop"]["deployment"] not in text or "WORD" not in text:
                line = stream.readline().decode()
                check(line, "the stream stays open", text)
                text += line
            check("sesame" not in text and ("blog" in text) == (who != "viewer"), f"the events of the {who}", text)


def the_last_routes_end_only_what_the_role_has():
    for who in "viewer", "deployer", "operator":
        status, text = ask(who, "DELETE", "/v2/groups?force=true")
        check(status in (200, 403) and C.app("blog/web"), "the other group stays", status, text)
        expect(who, "DELETE", "/v2/leader", None, "role")
    expect("admin", "DELETE", "/v2/groups?force=true")
    expect("admin", "DELETE", "/v2/leader")


if __name__ == "__main__":
    if not cluster.DOCKER_SOCKET:
        sys.exit("this test needs with-dockerd")
    METRONOME = 9000  # with-dockerd gives the test a network of its own
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret", key="5a" * 32) as f, signed_in("ops", "ops-secret"):
        common = ["--authenticate_http_readonly", "--authenticate_http_readwrite", "--logging_level=TRACE"]
        with Cluster(two_processes=True, agent_flags=[f"--http_credentials={f['users']}", f"--credential=file://{f['agent']}", *common],
                     flags=[f"--credentials={f['users']}", "--authenticate_agents", f"--secrets_key={f['key']}", f"--metronome_port={METRONOME}",
                            f"--log_dir={f['key'].parent}", *common]) as C:
            fill_cluster()
            try:
                cluster.main(every_member_of_the_schema_is_classified, a_deployer_gets_only_harmless_members, every_route_has_a_row,
                             each_role_reads_its_group_and_is_refused_the_rest, events_have_no_values_for_viewers, an_app_that_reaches_the_host_stays_the_administrators,
                             a_deployer_applies_a_compose_project, a_correction_does_not_lock_a_deployer_out,
                             each_role_makes_its_changes, what_an_administrator_lends_stays_in_its_definition,
                             a_job_does_not_reach_the_host_through_its_app, the_last_routes_end_only_what_the_role_has)
            except SystemExit as end:
                if end.code:  # the cluster then prints its log
                    raise
