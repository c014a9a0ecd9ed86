"""What a rollback keeps and says, and which version the jobs of an app get meanwhile.

tests/unit/scheduler/test_way_back.c tests the scheduler's decisions. Needs no Docker engine and no ZooKeeper."""
import json

import cluster
from cluster import Cluster, check, wait
from command_line import User

SMALL = {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32}
PRIVATE = {"networks": [{"mode": "container", "name": "muster"}], "container": {"type": "MESOS"}}
SAVED = {"backup": {"to": "offsite"}}
DUMPED = {"backup": {"to": "offsite", "method": "command", "cmd": 'echo ,"path":"data"', "path": "dumps/all"}}
OFFICE = {"allowFrom": ["192.0.2.0/24", "2001:db8::/32"]}
SITE = {"host": "a.example.org"}
ADMIN = {**SITE, "path": "/admin", **OFFICE}
LEAKED, LOCKED = ({"basicAuth": {"user": "team", "password": word}} for word in ("old", "new"))
OLD, NEW = "as the old version", "as the new version"


def disks(*names):
    return {"container": {"type": "MESOS", "volumes": [{"containerPath": name, "mode": "RW", "persistent": {"size": 1}} for name in names]}}


def reach(*ids):
    return {**PRIVATE, "reachableFrom": list(ids)}


def expose(*entries):
    return {"expose": list(entries)}


DATA = disks("data")
# The old version, the new one, the result of the rollback, and words of the command.
ROWS = [
    (DATA, {**DATA, **SAVED}, NEW, "protects the app: backup."),
    ({**DATA, "backup": {"to": "retired"}}, {**DATA, **SAVED}, NEW, "protects the app: backup."),
    ({**DATA, **SAVED}, DATA, OLD, "backup.to"),
    (disks("dumps"), {**disks("dumps"), **DUMPED}, NEW, "protects the app: backup."),
    (DATA, {**disks("data", "dumps"), **DUMPED}, OLD, "Warning: Its backups stop"),
    (PRIVATE, reach(), NEW, "protects the app: reachableFrom."),
    (reach("/office"), reach("/office/bills"), NEW, "protects the app: reachableFrom."),
    (reach("/offices"), reach("/office"), NEW, "protects the app: reachableFrom."),
    (reach("/office/bills"), reach("/office"), OLD, "env.V, reachableFrom"),
    (PRIVATE, reach("/"), OLD, "env.V, reachableFrom"),
    ({}, reach(), OLD, "Warning: It leaves the private network"),
    (PRIVATE, {**PRIVATE, "segments": ["data"]}, OLD, "Warning: Its 'segments' change"),
    (expose({**SITE, "timeoutSeconds": 9}), expose({**SITE, **OFFICE, "https": "redirect"}), expose({**SITE, **OFFICE, "https": "redirect", "timeoutSeconds": 9}), "allowFrom"),
    (expose({**SITE, "allowFrom": ["192.0.0.0/16"]}), expose({**SITE, **OFFICE}), NEW, "protects the app: expose[0].allowFrom"),
    (expose({**SITE, "allowFrom": ["192.0.2.7"]}), expose({**SITE, **OFFICE}), OLD, "env.V, expose[0].allowFrom"),
    (expose(SITE), expose(SITE, ADMIN), NEW, "protects the app: expose"),
    (expose({"host": "*.example.org"}), expose({"host": "*.example.org"}, ADMIN), NEW, "protects the app: expose"),
    (expose({**SITE, "path": "/admin"}), expose({**SITE, **OFFICE}), expose(ADMIN), "allowFrom"),
    (expose({**SITE, "path": "/Admin"}), expose({**SITE, **OFFICE}), OLD, "Warning: Everybody can reach it at a.example.org/Admin"),
    (expose({"public": 81}, {"public": 82}), expose({"public": 82, **OFFICE}, {"public": 81, "loopback": True}),
     expose({"public": 81, "loopback": True}, {"public": 82, **OFFICE}), "loopback"),
    (expose({"public": 81}), expose({"public": 82, **OFFICE}), expose({"public": 81, **OFFICE}), "allowFrom"),
    (expose({"public": 81}), {}, OLD, "Warning: Everybody can reach it at the port 81"),
    (expose(SITE), expose({**SITE, **LOCKED}), NEW, "protects the app: expose[0].basicAuth"),
    (expose({**SITE, **LEAKED}), expose({**SITE, **LOCKED}), NEW, "protects the app: expose[0].basicAuth"),
    (expose({**SITE, **LOCKED}), expose({**SITE, **LOCKED, "https": "off"}), NEW, "protects the app: expose[0].https"),
    (expose({**SITE, **LOCKED, "https": "off"}), expose({**SITE, **LOCKED}), NEW, "protects the app: expose[0].https"),
    (expose(SITE), expose(SITE, {**SITE, "path": "/admin", **LOCKED}), NEW, "protects the app: expose"),
    (expose({**SITE, "public": 81}), expose({**SITE, **LOCKED}), NEW, "protects the app: expose"),
    (expose({**SITE, "public": 81}), expose({**SITE, **LOCKED}, {"public": 81}), NEW, "protects the app: expose"),
    ({}, expose(ADMIN), OLD, "env.V, expose"),
]


def put(c, name, version, members):
    c.accepted("PUT", f"/v2/apps/{name}?partialUpdate=false&keepMusterMembers=false", {**SMALL, "instances": 0, "env": {"V": version}, **members})
    c.wait_quiet()
    return definition(c, name)


def definition(c, name):
    return c.get(f"/v2/apps/{name}?embed=app.muster")["app"]


def the_command_keeps_what_protects_an_app(c, user):
    for n, (old, new, result, words) in enumerate(ROWS):
        name = f"row{n}"
        put(c, name, "1", old)
        put(c, name, "2", new)
        said = user.error("app", "rollback", name, "--detach")
        check(words in said and "env.V" in said and ("Warning" in said) == ("Warning" in words), f"the rollback of {name} says what it does", said)
        got = definition(c, name)
        wanted = put(c, name, "1", old if result is OLD else new if result is NEW else result)
        check(got["version"] == wanted["version"], f"{name} has the expected definition already", got, wanted)
        check("rollback" not in c.get(f"/muster/versions/{name}"), f"no second rollback returns {name} to the version that it has left")
        c.accepted("DELETE", f"/v2/apps/{name}")


def a_domain_that_returns_gets_the_password(c, user):
    put(c, "locked", "1", expose(SITE, {"host": "www.a.example.org"}))
    password = put(c, "locked", "2", expose({**SITE, **LOCKED}))["expose"][0]["basicAuth"]
    user.error("app", "rollback", "locked", "--detach")
    entries = definition(c, "locked")["expose"]
    check([entry.get("basicAuth") for entry in entries] == [password] * 2, "both domains have the password", entries)
    c.accepted("DELETE", "/v2/apps/locked?force=true")


def a_change_of_protection_is_skipped_and_marathon_undoes_it(c, user):
    first = put(c, "db", "1", DATA)
    put(c, "db", "2", DATA)
    put(c, "db", "2", {**DATA, **SAVED})
    check("is rolling back to version 1" in user.error("app", "rollback", "db") and "backup" in definition(c, "db"), "the program goes back")
    c.accepted("PUT", "/v2/apps/db", {"version": first["version"]})
    check("backup" not in definition(c, "db"), "Marathon's rollback is exact")


def a_rollback_fails_while_its_app_is_unhealthy(c, user):
    sick = c.dir / "sick"
    checks = {"healthChecks": [{"protocol": "COMMAND", "command": {"value": f"test ! -e {sick}"}, "intervalSeconds": 1, "delaySeconds": 0, "maxConsecutiveFailures": 0}]}
    for seconds in 1, 2:
        c.accepted("PUT", "/v2/apps/shop/web", {**SMALL, **checks, "backoffSeconds": seconds})
        c.wait_quiet()
    user.run("app", "rollback", "shop/web", "1")
    sick.touch()
    wait(lambda: c.app("shop/web")["tasksUnhealthy"] == 1, "the app is unhealthy")
    check("is unhealthy" in user.error("app", "rollback", "shop/web", "1", code=1), "a rollback that restarts nothing looks at the app")
    user.error("app", "rollback", "shop/web", "2", code=1)
    releases = c.get("/muster/projects/shop?releases=true")["releases"]
    check(max(releases, key=lambda one: one["number"])["outcome"] == "failed", "its release has the same result", releases)


def an_undone_release_says_what_went_back(c, user):
    user.run("secret", "set", "key", stdin="old")
    put(c, "web", "1", {"cmd": "cat key; exec sleep 1000", "instances": 1, "release": {"canary": 1, "watchSeconds": 0},
                        "files": [{"path": "key", "secret": "key"}], **expose({"public": 81})})
    tasks = c.tasks("web")
    said = user.error("app", "set", "web", "cmd=exit 1", "release.watchSeconds=600", "expose[0].loopback=true", code=1)
    check("What is rolled back: cmd" in said and "protects the app: expose[0].loopback" in said, "the automatic rollback is explained", said)
    stuck = {"mem": 999999, **expose({"public": 81, "loopback": True, **OFFICE})}
    c.accepted("DELETE", "/v2/deployments/" + c.accepted("PUT", "/v2/apps/web", stuck)["deploymentId"])
    check(definition(c, "web")["expose"] == [{"port": 0, "public": 81, "loopback": True}], "Marathon's cancel is exact", definition(c, "web"))
    c.wait_quiet()
    c.accepted("PUT", "/v2/apps/web", stuck)
    said = user.error("deployment", "cancel", "web")
    check("What is rolled back: mem." in said and "allowFrom" in definition(c, "web")["expose"][0], "the command keeps the guard", said)
    check([t["id"] for t in c.tasks("web")] == [t["id"] for t in tasks], "the old instance has stayed")
    user.run("secret", "set", "key", stdin="new")
    said = user.error("app", "rollback", "web")
    check("secrets get the values of that version again: key." in said, "the command names the secret", said)
    wait(lambda: c.read_sandbox(c.wait_running("web", 1)[0]["id"], "stdout") == "old", "the task has the old value")


def the_status_counts_the_rollbacks_that_it_does_not_name(c, user):
    for number in range(4):
        check("in all" not in user.run("status").stdout, "three rollbacks need no count")
        put(c, f"web{number}", "1", {"instances": 1, "release": {"watchSeconds": 0}})
        user.error("app", "set", f"web{number}", "cmd=exit 1", "release.watchSeconds=600", code=1)
        c.wait_quiet()
    said = user.run("status").stdout
    check(said.count("and was rolled back") == 3 and "4 apps in all were rolled back" in said, "the fourth is counted", said)


def the_way_back_outlasts_scalings(c, user):
    """No host fits these definitions, so that the scalings start no process."""
    for version in "1", "2", "3":
        put(c, "scaled", version, {"mem": 999999})
        container = {"name": "c", "exec": {"command": {"shell": "true"}}, "resources": {"cpus": 1, "mem": 999999}}
        pod = {"id": "/pod", "environment": {"V": version}, "scaling": {"kind": "fixed", "instances": 0}, "containers": [container]}
        c.accepted(*(("POST", "/v2/pods") if version == "1" else ("PUT", "/v2/pods/pod")), pod)
    for instances in reversed(range(60 if cluster.IS_SHORT else 500)):
        c.accepted("PATCH", "/v2/apps/scaled?force=true", {"instances": instances})
        c.accepted("PATCH", "/v2/pods/pod?force=true", {"scaling": {"instances": instances}})
    c.processes[0].stop()
    c.processes[0].start()
    c.wait_ready()
    for name, member in ("scaled", "env"), ("pod", "environment"):
        check(len(c.get(f"/muster/versions/{name}")["versions"]) == 50, "the list stays within its limit")
        for version in "2", "1":
            user.run("app", "rollback", name)
            check(c.get(f"/muster/apps/{name}")["definition"][member] == {"V": version}, f"{name} is back at version {version}")


def only_the_jobs_of_a_release_get_its_version(c, user):
    """The job `other` belongs to the release of `api`, and is like `worker`."""
    log = c.dir / "runs"

    def apply(version):
        release = {"canary": 1, "watchSeconds": 0, "promote": "manual" if version == "2" else "auto"}
        apps = [{**SMALL, "id": name, "env": {"V": version}, "release": {**release, **more}} for name, more in (("api", {"before": ["own", "other"]}), ("worker", {}))]
        jobs = [{"id": name, "run": {"like": like, "cmd": f"echo {name}$V >> {log}", "cpus": 0.1}} for name, like in (("own", "api"), ("other", "worker"), ("bill", "api"))]
        user.run("apply", "-f", "-", "--detach", stdin=json.dumps({"id": "/shop", "apps": apps, "jobs": jobs}))
    apply("1")
    c.wait_quiet()
    apply("2")
    wait(lambda: c.get("/muster/apps/shop/api")["deployment"]["phase"] == "awaiting_promotion" and len(c.running("shop/api")) == 2, "the canaries wait")
    user.run("job", "start", "shop.bill")

    def is_promoted():
        return not [c.ask("POST", f"/muster/deployments/{d['id']}/promote") for d in c.get("/v2/deployments")]
    wait(is_promoted, "the release succeeds")
    user.run("job", "start", "shop.bill")
    check(log.read_text().split() == ["own1", "other1", "own2", "other2", "bill1", "bill2"], "each run has the right version", log.read_text())


def in_a_cluster(test):
    def run():
        with Cluster(docker="") as c:
            test(c, User(c))
    run.__name__ = test.__name__
    return run


if __name__ == "__main__":
    cluster.main(*map(in_a_cluster, (the_command_keeps_what_protects_an_app, a_change_of_protection_is_skipped_and_marathon_undoes_it, an_undone_release_says_what_went_back,
                                     a_domain_that_returns_gets_the_password, the_way_back_outlasts_scalings, only_the_jobs_of_a_release_get_its_version,
                                     the_status_counts_the_rollbacks_that_it_does_not_name, a_rollback_fails_while_its_app_is_unhealthy)))
