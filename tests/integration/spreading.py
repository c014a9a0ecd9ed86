"""What apps get by default against the loss of a host, and `neverTwice`."""
import json

import cluster
from applying import Repository, task_ids
from cluster import Cluster, check, free_ports, wait
from operators import agent

IDLE = {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "instances": 0}
POD = {"scaling": {"kind": "fixed", "instances": 0},
       "containers": [{"name": "c", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "a"}}}]}
QUICK, SPREAD, ONCE = "quickFailover", "keepSpread", "neverTwice"
STOPS_FIRST = {"upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}}


def members(c, name):
    found = c.get(f"/v2/pods/{name}?embed=app.muster") if "pod" in name else c.get(f"/v2/apps/{name}?embed=app.muster")["app"]
    return {key for key in (QUICK, SPREAD, ONCE) if found.get(key)}


def apply(r, definition, *expected, code=0):
    r.write("d.json", json.dumps(definition))
    return r.run("apply -f d.json", code, *expected)


def volume(**more):
    return {"container": {"type": "MESOS", "volumes": [{"containerPath": "d", "mode": "RW", **more}]}}


def defaults_give_way_to_what_is_written(c, r):
    apps = {"plain": ({}, {QUICK, SPREAD}),
            "off": ({QUICK: False, SPREAD: None}, set()),
            "written": ({"unreachableStrategy": {"inactiveAfterSeconds": 0}, "killSelection": "YOUNGEST_FIRST"}, set()),
            "once": ({ONCE: True}, {ONCE, SPREAD}),
            "daemon": ({"everyHost": True, "instances": 1}, set()),
            "single": ({"labels": {"MARATHON_SINGLE_INSTANCE_APP": "true"}}, {SPREAD}),
            "only": (STOPS_FIRST, {SPREAD}),
            "pair": ({**STOPS_FIRST, "instances": 2}, {QUICK, SPREAD}),
            "data": ({**volume(persistent={"size": 1}), QUICK: True}, set()),
            "reader": (volume(hostPath="/srv", mode="RO"), {QUICK, SPREAD}),
            "writer": (volume(hostPath="/srv"), {SPREAD}),
            "logger": ({**volume(hostPath="/srv"), QUICK: True}, {QUICK, SPREAD})}
    pods = {"pod": ({}, {QUICK, SPREAD}),
            "pod-once": ({ONCE: True}, {ONCE, SPREAD}),
            "pod-written": ({"scheduling": {"unreachableStrategy": {"inactiveAfterSeconds": 0}}}, {SPREAD})}
    services = {"web": ({"deploy": {"placement": {"max_replicas_per_node": 1}}}, {QUICK, SPREAD}),
                "on-host": ({"network_mode": "host"}, {QUICK, SPREAD}),
                "ordered": ({"deploy": {"update_config": {"order": "stop-first"}}}, {SPREAD}),
                "mounts": ({"volumes": ["./site:/site:ro", "/etc/localtime:/etc/localtime:ro"]}, {QUICK, SPREAD}),
                "beat": ({"x-muster": {ONCE: True}, "deploy": {"update_config": {"parallelism": 1}}}, {ONCE, SPREAD})}
    apply(r, {"id": "/g", "apps": [{"id": name, **IDLE, **more} for name, (more, _) in apps.items()],
              "pods": [{"id": name, **POD, **more} for name, (more, _) in pods.items()]}, "only one host at a time")
    r.run("diff -f d.json", 0)
    r.write("site/index.html", "text")
    apply(r, {"name": "g", "services": {name: {"image": "a", "scale": 0, **more} for name, (more, _) in services.items()}})
    r.run("diff -f d.json", 0)
    for name, (_, expected) in {**apps, **pods, **services}.items():
        check(members(c, f"g/{name}") == expected, f"{name} has {expected}", members(c, f"g/{name}"))
    for more in {"everyHost": True}, {"release": {"canary": 1}}, {"unreachableStrategy": {}}, {"upgradeStrategy": {"minimumHealthCapacity": 0}}:
        apply(r, {"id": "bad", **IDLE, ONCE: True, **more}, ONCE, code=1)
    r.run("run --name=ran --detach -- sleep 1000", 0)
    check(members(c, "ran") == {QUICK, SPREAD}, "'muster run' has the defaults")


def an_existing_app_gets_the_defaults_and_keeps_its_tasks(c, r):
    def put(query, change):
        c.accepted("PUT", f"/v2/apps/old{query}", change)
        wait(lambda: not c.app("old")["deployments"], "the change is deployed")
        return members(c, "old")

    app = {"id": "old", **IDLE, "instances": 1, "release": {"canary": 1, "promote": "manual"}}
    check(put("", app) == set(), "a plain Marathon app has no such default")
    tasks = task_ids(c, "old")
    check(not c.ask("POST", "/muster/apply?dryRun=true", {"definitions": [app]})[2]["changed"], "a client that does not ask for the defaults sees no change")
    for written in {QUICK: True}, {"instances": 2}:
        r.write("d.json", json.dumps({**app, **written}))
        r.run("diff -f d.json", 7)
    r.write("d.json", json.dumps(app))
    r.run("diff -f d.json", 0, "within seconds", "Restarts no instance.")
    apply(r, app, "instances of /old are replaced within seconds", ONCE)
    apply(r, app, "Nothing to change.")
    echo = {key: value for key, value in c.app("old").items() if key != "version"}
    check(QUICK not in echo and put("?partialUpdate=false", echo) == {QUICK, SPREAD}, "Marathon's clients neither see nor drop them")
    check(put("", {"unreachableStrategy": "disabled", "killSelection": "OLDEST_FIRST"}) == set(), "their strategies win")
    check(put("", {ONCE: True, "release": None}) == {ONCE} and task_ids(c, "old") == tasks, "nothing has restarted")


def a_change_that_forbids_a_second_instance_ends_the_default(c, r):
    rows = (({}, volume(hostPath="/srv"), False),
            ({}, volume(persistent={"size": 1}), False),
            ({}, STOPS_FIRST, False),
            ({}, {**STOPS_FIRST, QUICK: True}, True),
            ({**volume(hostPath="/srv"), QUICK: True}, {"cmd": "new"}, True),
            ({**STOPS_FIRST, "instances": 2}, {"instances": 1}, True))
    apply(r, {"id": "/later", "apps": [{"id": f"a{i}", **IDLE, **row[0]} for i, row in enumerate(rows)]})
    for i, (_, change, stays) in enumerate(rows):
        c.accepted("PUT", f"/v2/apps/later/a{i}", change)
        check((QUICK in members(c, f"later/a{i}")) == stays, f"after {change}, {QUICK} is {stays}")


def members_without_their_extension_get_a_warning(c, r):
    apply(r, {"id": "saved", **IDLE, **volume(persistent={"size": 1}), "backup": {"to": "away"}}, "extension 'backups'")
    apply(r, {"id": "site", **IDLE, "expose": [{"port": 0, "host": "a.test", "https": "redirect"}]}, "extension 'certificates'")


def a_rollback_keeps_the_choice(c, r):
    for name, before, after, expected in (("a", {"release": {"canary": 1}}, {ONCE: True}, {ONCE, SPREAD}),
                                          ("b", {}, {QUICK: False}, {SPREAD}),
                                          ("e", {**STOPS_FIRST, QUICK: True}, {**STOPS_FIRST, QUICK: False}, {SPREAD}),
                                          ("c", {QUICK: False, SPREAD: False}, {}, {QUICK, SPREAD})):
        apply(r, {"id": name, **IDLE, **before})
        apply(r, {"id": name, **IDLE, **after, "cmd": "new"})
        r.run(f"app rollback {name} 1", 0, "What stays")
        check(c.app(name)["cmd"] == IDLE["cmd"] and members(c, name) == expected, f"{name} is back, with {expected}", members(c, name))


def the_advice_about_one_host_can_be_followed():
    with Cluster(docker="") as c:
        r = Repository(c, "files")
        apply(r, {"id": "web", **IDLE, "instances": 2})
        check("rebalance" not in r.run("status", 0), "with one host, there is nothing to advise")
        c.processes.append(agent(c, "second", free_ports(1)[0], "--resources=cpus:0.2;mem:512").start())
        wait(lambda: c.get("/muster/status").get("advice"), "the status gives advice")
        r.run("status", 0, "2 instances of /web run on 127.0.0.1", "muster rebalance")
        r.run("rebalance", 0)
        check(len({t["slaveId"] for t in c.wait_running("web", 2)}) == 2 and not c.get("/muster/status").get("advice"), "the command has helped")


def definitions_say_how_to_fail_over():
    with Cluster(["--no-backups", "--no-certificates"], docker="") as c:
        r = Repository(c, "files")
        for part in (defaults_give_way_to_what_is_written, an_existing_app_gets_the_defaults_and_keeps_its_tasks, a_rollback_keeps_the_choice,
                     a_change_that_forbids_a_second_instance_ends_the_default, members_without_their_extension_get_a_warning):
            part(c, r)


if __name__ == "__main__":
    cluster.main(definitions_say_how_to_fail_over, the_advice_about_one_host_can_be_followed)
