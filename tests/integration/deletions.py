"""`muster app delete` names the data and the apps that a deletion affects, and asks in a terminal."""
import signal

import cluster
from cluster import Cluster, check, wait
from command_line import User

SMALL = {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0}
DB = {**SMALL, "id": "/shop/db", "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 100}}]}}
VOLUME = "/shop/db has the volume 'data' on 127.0.0.1. Its data is "


def create_database(c):
    c.accepted("POST", "/v2/apps", DB)
    c.wait_running("shop/db", 1)
    c.wait_quiet()


def create_idle(c, name, **members):
    c.accepted("POST", "/v2/apps", {**SMALL, "id": name, "instances": 0, **members})


def a_terminal_is_asked_and_a_script_is_told():
    with Cluster(docker="") as c:
        user = User(c)
        create_database(c)
        for name, needs in {"/shop/web": "/shop/db", "/report": "/shop", "/other": "/shop/d", "/client": "/pod"}.items():
            create_idle(c, name, dependencies=[needs])
        for answer in ("\n", "n\n", "\x04", "\x03"):
            with user.terminal("app", "delete", "shop/db") as t:
                t.expect(r"Delete /shop/db\? \[y/N\]")
                t.type(answer)
                text = t.end(-signal.SIGINT if answer == "\x03" else 1)
            check(c.running("shop/db"), "nothing is deleted without a yes", answer)
        facts = [VOLUME + "kept for 3 days", "/shop/web depends on /shop/db", "/report depends on /shop/db"]
        check(all(fact in text for fact in facts) and "/other" not in text, "the question comes with the facts", text)
        with user.terminal("app", "delete", "shop/db") as t:
            t.expect(r"\[y/N\]")
            t.type("y\n")
            check("/shop/db is deleted." in t.end(), "a yes deletes", t.text)

        create_database(c)
        done = user.run("app", "delete", "shop/db")
        check(all(fact in done.stderr for fact in facts) and done.stderr.count("has the volume") == 1 and "volume" not in done.stdout, "a script gets the facts", done)

        c.accepted("POST", "/v2/apps", {**SMALL, "id": "/big", "cpus": 1000})
        create_idle(c, "/fan", dependencies=["/big"])
        check("--yes" in user.error("deployment", "cancel", "big", code=1) and c.app("big"), "a script's cancellation does not delete an app that others need")
        user.run("deployment", "cancel", "big", "--yes")

        create_database(c)
        with user.terminal("app", "delete", "--yes", "shop/db", "shop/web") as t:
            check(facts[0] in t.end() and facts[1] not in t.text, "--yes does not ask, and an app that goes too is no dependent app", t.text)

        c.accepted("POST", "/v2/pods", {"id": "/pod", "scaling": {"kind": "fixed", "instances": 0},
                                        "containers": [{"name": "a", "exec": {"command": {"shell": "true"}}, "resources": {"cpus": 0.1, "mem": 32}}]})
        check("/client depends on /pod" in user.error("app", "delete", "pod"), "a pod's dependent apps are named")
        create_idle(c, "/outside", container={"type": "MESOS", "volumes": [
            {"containerPath": "data", "mode": "RW", "external": {"name": "disk-1", "provider": "dvdi", "options": {"dvdi/driver": "x"}}}]})
        check("external volume 'disk-1'" in user.error("app", "delete", "outside"), "an external volume is named")
        for name, code in (("other", 0), ("shop/mistyped", 4)):
            with user.terminal("app", "delete", name) as t:
                check("depends" not in t.end(code), "there is no question if nothing else is affected", t.text)
        check("volumes" in user.out("help", "app", "delete"), "the help mentions volumes")

        wait(lambda: {v["state"] for v in c.get("/muster/volumes")["volumes"]} == {"kept"}, "only kept volumes are left")
        check("volume" not in user.run("node", "drain", "127.0.0.1").stderr, "a drain does not warn of kept volumes")
        with user.terminal("node", "drain", "127.0.0.1", "--gone", columns=250) as t:
            t.expect("cannot be restored after the host is removed")
            t.expect("Remove the host after the drain?")
            t.type("n\n")
            t.end(1)


if __name__ == "__main__":
    cluster.main(a_terminal_is_asked_and_a_script_is_told)
