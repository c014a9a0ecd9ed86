"""Runs the commands for users against a real cluster. A command runs in a pseudo terminal if the terminal matters for the test.

Needs no Docker engine and no ZooKeeper."""
import contextlib
import fcntl
import http.server
import json
import os
import pathlib
import pty
import re
import select
import shutil
import signal
import struct
import subprocess
import tempfile
import termios
import threading
import time

import cluster
from cluster import Cluster, check, free_ports, wait
from howto import Page

SLEEP = "while :; do sleep 0.1; done"


class User:
    """Runs commands against a cluster."""

    def __init__(self, c):
        self.c = c
        self.env = {**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}", "TERM": "xterm", "NO_COLOR": ""}

    def run(self, *args, code=0, stdin="", **env):
        done = subprocess.run([cluster.MUSTER, *args], capture_output=True, text=True, timeout=60, input=stdin, env={**self.env, **env})
        check(done.returncode == code, f"muster {args} ends with {code}", done.returncode, done.stdout[-2000:], done.stderr[-2000:])
        return done

    def out(self, *args, **kw):
        return self.run(*args, **kw).stdout

    def error(self, *args, **kw):
        return self.run(*args, **kw).stderr

    def json(self, *args, **kw):
        return json.loads(self.out(*args, "--json", **kw))

    @contextlib.contextmanager
    def terminal(self, *args, rows=24, columns=80, **env):
        t = Terminal([cluster.MUSTER, *args], {**self.env, **env}, rows, columns)
        try:
            yield t
        finally:
            t.close()


class Terminal:
    """A command in a pseudo terminal."""

    def __init__(self, argv, env, rows, columns):
        self.master, slave = pty.openpty()
        self.resize(rows, columns)
        self.settings = termios.tcgetattr(slave)
        self.popen = subprocess.Popen(argv, stdin=slave, stdout=slave, stderr=slave, env=env, start_new_session=True,
                                      preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        self.slave = slave  # stays open, so that the settings can be read afterwards
        self.text = ""

    def resize(self, rows, columns):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def read(self):
        while select.select([self.master], [], [], 0)[0]:
            self.text += os.read(self.master, 65536).decode("utf-8", "replace")
        return self.text

    def expect(self, pattern, seconds=60):
        """The rows of a wrapped status count as one line."""
        try:
            return wait(lambda: re.search(pattern, self.read().replace("\r\n       ", " ")), f"the terminal shows {pattern!r}", seconds)
        except cluster.Failed as error:
            raise cluster.Failed(f"{error}: {self.text[-1000:]!r}") from None

    def type(self, text):
        os.write(self.master, text.encode())

    def end(self, code=0):
        status = wait(lambda: self.read() is not None and self.popen.poll() is not None and [self.popen.returncode], "the command ends")[0]
        check(status == code, f"the command ends with {code}", status, self.read())
        return self.text

    def close(self):
        if self.popen.poll() is None:
            self.popen.kill()
            self.popen.wait()
        os.close(self.slave)
        os.close(self.master)


def an_app_is_run_scaled_changed_rolled_back_and_deleted():
    with Cluster(docker="") as c:
        user = User(c)
        check("There are no apps" in user.out("app", "list"), "app list reports that there are no apps")
        text = user.out("run", "--name", "web", "-n", "2", "--cpus=0.1", "--mem=32", "--env", "A=1", SLEEP)
        check("/web runs: 2 instances." in text, "run waits until the app runs", text)
        check(len(c.running("web")) == 2, "two tasks run when muster run returns")
        check(re.search(r"^/web +running +2/2 +(unknown +unknown|[\d.]+ +[\d.]+ \w+ of 64 MB)", text := user.out("app", "list"), re.M), "app list shows usage, and no reservation", text)
        check(len(user.json("task", "list", "web")["tasks"]) == 2, "task list shows the app's two tasks")
        user.run("app", "scale", "web", "1")
        check(len(c.running("web")) == 1, "app scale leaves one running task")
        user.run("app", "set", "web", "mem=48MB", "--env", "B=2", "--env", "A-")
        app = c.app("web")
        check((app["mem"], app["env"], app["instances"]) == (48, {"B": "2"}, 1), "app set changes only the named settings", app)
        check(len(user.json("app", "versions", "web")["versions"]) == 3, "each change made a version", user.out("app", "versions", "web"))
        user.run("app", "rollback", "web")
        app = c.app("web")
        check((app["mem"], app["env"], app["instances"]) == (32, {"A": "1"}, 1), "the rollback keeps the number of instances", app)
        old = c.running("web")[0]["id"]
        user.run("app", "restart", "web")
        check(c.running("web")[0]["id"] != old, "a restart replaces the task")
        check("/web is deleted." in user.out("app", "delete", "web"), "app delete reports the deletion")
        check(c.app("web") is None, "the deleted app is gone")


def a_stuck_release_is_rolled_back_and_stays_in_the_history():
    with Cluster(docker="") as c:
        user = User(c)
        probe = {"protocol": "COMMAND", "command": {"value": "test $GOOD = yes"}, "intervalSeconds": 1, "delaySeconds": 0, "gracePeriodSeconds": 300}
        user.run("app", "create", "-", stdin=json.dumps({"id": "/shop/api", "cmd": "echo hello; " + SLEEP, "cpus": 0.1, "mem": 32, "env": {"GOOD": "yes"},
                                                         "portDefinitions": [{"name": "web"}, {}, {"name": "admin"}],
                                                         "healthChecks": [probe], "constraints": [["hostname", "LIKE", ".*"]]}))
        text = user.out("app", "show", "shop/api")
        for line in "^env +GOOD=yes$", r'^healthChecks .*command=\{value="test \$GOOD = yes"\}', r"^constraints +hostname LIKE \.\*$", "^Version +1,":
            check(re.search(line, text, re.M), f"app show has {line}", text)
        check("'port' is the service port" in text, "app show explains the service port", text)
        good = c.running("shop/api")[0]
        shown = user.out("task", "show", good["id"])
        check(re.search("^Health +healthy$", shown, re.M), "task show has the health", shown)
        for said in text, shown, user.out("task", "list"):
            check(f"web={good['ports'][0]}" in said and f"admin={good['ports'][2]}" in said and str(good["ports"][1]) in said, "ports have their names", said)
        user.run("app", "set", "shop/api", "--env", "GOOD=no", "--detach")
        broken = wait(lambda: [t for t in user.json("task", "list", "shop")["tasks"] if "a health check fails" in t.get("why", "")], "the new task fails its check")[0]
        check(re.search(broken["name"] + " +check fails ", user.out("task", "list", "shop/api")), "task list shows a check that fails in the grace period")
        check("is rolling back to version 1" in user.error("app", "rollback", "shop/api"), "the rollback needs no --force")
        text = user.out("app", "versions", "shop/api")
        for line in r"^3 \(current\) +succeeded .* back to version 1", "^2 +failed .* env.GOOD yes -> no$", "^1 +succeeded .* created$":
            check(re.search(line, text, re.M), f"app versions has {line}", text)
        user.run("app", "create", "-", stdin=json.dumps({"id": "vault", "args": ["db", "--password", "my hunter1"], "instances": 0, "env": {"DB_PASSWORD": "hunter2"}}))
        user.run("app", "set", "vault", "--env", "DB_PASSWORD=hunter3")
        text = user.out("app", "show", "vault") + user.out("app", "versions", "vault")
        check("hunter" not in text and "DB_PASSWORD=(hidden)" in text and "env.DB_PASSWORD changed" in text, "the texts hide passwords", text)
        c.accepted("DELETE", "/v2/apps/vault?force=true")
        check("no earlier configuration that ran well" in user.error("app", "rollback", "shop/api", code=4), "a second rollback does not return to the broken release")
        check("no version '9'" in user.error("app", "rollback", "shop/api", "9", code=4), "an unknown number is refused")
        user.run("app", "rollback", "shop/api", "2", "--detach")
        check(c.app("shop/api")["env"] == {"GOOD": "no"}, "a number names any version")
        check("undone" in user.out("deployment", "cancel", "shop/api"), "an app names its deployment")

        check(broken["name"] == "api." + broken["id"][-6:], "the short name has the end of the id", broken)
        check(user.json("task", "show", broken["name"])["id"] == broken["id"], "a task that has ended keeps its name")
        name = "api." + c.running("shop/api")[0]["id"][-6:]
        check(name in user.out("task", "list", "shop") and name in user.out("node", "show", "127.0.0.1"), "tables show the short name")
        check(user.out("task", "logs", "--stream=stdout", name) == "hello\n", "commands accept the short name")
        check(c.get(f"/muster/tasks/{name}/files")["count"] > 0, "the master passes a request with a short name on")

        history = c.get("/muster/history?app=shop")
        check([d["result"] for d in history["deployments"]] == ["succeeded", "cancelled", "succeeded", "cancelled", "succeeded"], "the newest deployment comes first", history)
        check(history["deployments"][-1]["actions"] == [{"action": "start", "app": "/shop/api"}], "a new app has one action", history)
        check(f"{name} is healthy on 127.0.0.1." in [e["text"] for e in history["events"]], "events are sentences", history)
        check(c.get("/muster/history?app=sho")["events"] == [], "a part of a name selects nothing")

        user.run("run", "--name=big", "--mem=9999999", "--detach", SLEEP)
        check("/big is deleted, because" in user.error("deployment", "cancel", "big"), "cancelling a first deployment names the deleted app")

        with tempfile.NamedTemporaryFile("w") as file:
            typos = {"id": "/typo", "cmd": SLEEP, "instances": 0, "memory": 1, "healthcheck": []}
            for definition in {"id": "/", "apps": [typos]}, typos:
                pathlib.Path(file.name).write_text(json.dumps(definition))
                with user.terminal("app", "create", file.name) as t:
                    check("'mem'?" in t.end(code=1) and "'healthChecks'?" in t.text and c.app("typo") is None, "a terminal refuses misspelled members", t.text)
            check("'mem'?" in user.error("app", "create", file.name) and c.app("typo"), "a script gets a warning")

        user.run("app", "set", "shop/api", "cmd=echo oops >&2; exit 3", "--detach", "--force")
        wait(lambda: len(user.json("app", "why", "shop/api")["failures"]) >= 2, "the release fails twice")
        check("Full logs of the last task" in user.out("app", "why", "shop/api"), "app why shows the failures of the present version")
        user.run("app", "set", "shop/api", "cmd=" + SLEEP, "healthChecks[0].command.value=exit 1", "--detach", "--force")
        check(c.app("shop/api")["healthChecks"][0]["command"] == {"value": "exit 1"}, "app set changes an element of a list")
        text = user.out("app", "why", "shop/api")
        check("a task of an earlier version" in text and "Failures" not in text and "oops" not in text, "app why tells an earlier version's failures apart", text)

        wait(lambda: re.search(r"/shop/api +failed .*status 3", user.out("task", "list", "shop", "--ended")), "an ended task has its reason")
        newest = user.json("history", "big", "--last=1")
        check([e["app"] for e in newest["entries"]] == ["/big"] and newest["more"], "a deleted app keeps its history", newest)
        check("no such entries" in user.out("history", "--user=a&b"), "--user selects entries")
        check("need --ended" in user.error("task", "list", "--since=1h", code=2), "--since is not ignored")
        check("30d" in user.error("app", "stats", "big", "--since=90d", code=2), "nor is a time that the graphs do not have")
        check("no valid value: user" in user.error("history", "--user=", code=1), "nor an empty user")
        check("no app /nothing" in user.error("app", "stats", "nothing", code=4), "an unknown app has no graphs")
        Page("monitoring.md", "how-to").run("muster history", before='muster() { set -- "${@/web/shop/api}"; command muster "${@/host1/127.0.0.1}"; }',
                                            MUSTER_URL=user.env["MUSTER_URL"])


def mistakes_get_a_hint_and_an_exit_status():
    with Cluster(docker="") as c:
        user = User(c)
        user.run("run", "--name", "/shop/web", "--mem=32", SLEEP)
        check("Did you mean '/shop/web'?" in user.error("app", "show", "shop/wbe", code=4), "a similar app is named")
        check("Did you mean '/shop/web'?" in user.error("app", "why", "web", code=4), "an app name without its group gets a hint")
        check("'/shop' is a group with 1 app." in user.error("app", "scale", "shop", "2", code=4), "app scale of a group reports that the id is a group")
        check("no node 'nowhere'" in user.error("task", "list", "--node=nowhere", code=4), "a wrong host is named")
        check("  deployment promote accept" in user.out("help", "all"), "the longest command stands apart from its summary")
        check(user.out("help", "app").count("Usage:") == 1, "the help for the app commands contains no other help")
        check("Did you mean 'muster app list'?" in user.error("app", "lits", code=2), "a similar command is named")
        for word, meant in ("ls", "list"), ("inspect", "show"), ("stop", "scale APP 0"):
            check(f"Did you mean 'muster app {meant}'?" in user.error("app", word, code=2), "the word of another tool is understood")
        check("did you mean 'app'" in user.error("ap", "list", code=2), "a misspelled first word gets a hint")
        check("--replace" in user.error("app", "create", "-", code=5, stdin='{"id":"/shop/web","cmd":"x"}'), "an app that exists is not replaced")
        check("/cpus: " in user.error("app", "create", "-", code=1, stdin='{"id":"x","cmd":"x","cpus":"much"}'), "the master's reason is shown")
        check("standard input:1:7: a colon is missing" in user.error("app", "create", "-", code=1, stdin='{"id" "x"}'), "invalid JSON is reported with its line")
        text = user.error("app", "create", "-", stdin='{"id":"typo","cmd":"sleep 1000","mem":32,"instance":2,"tasksRunning":1}')
        check("Ignored: apps have no 'instance'; did you mean 'instances'?" in text and "tasksRunning" not in text, "a misspelled member is named", text)
        pod = {"id": "pod", "scalling": {}, "user": "root", "containers": [{"name": "a", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "sleep 1000"}}}]}
        text = user.error("app", "create", "--detach", "-", stdin=json.dumps(pod))
        check("Ignored: pods have no 'scalling'" in text and text.count("Ignored") == 1, "a misspelled member of a pod is named", text)
        group = {"id": "typos", "dependecies": [], "apps": [{"id": "a", "cmd": "x", "instances": 0, "healthChecks": [{"interval": 5}]}]}
        for command in (("import", "--dry-run"), ("app", "create", "--detach")):
            text = user.error(*command, "-", stdin=json.dumps(group))
            check("groups have no 'dependecies'; did you mean 'dependencies'? (in /typos)" in text and text.count("Ignored") == 2 and
                  "apps have no 'healthChecks[0].interval'; did you mean 'intervalSeconds'? (in /typos/a)" in text, "misspelled members in a group are named once", text)
        text = user.error("app", "set", "typos/a", "cpus=2", "upgradeStrategy.minimumHealth=0", code=2)
        check("did you mean 'minimumHealthCapacity'?" in text and c.app("typos/a")["cpus"] == 1, "app set refuses a misspelled member, and changes nothing", text)
        text = user.error("app", "set", "--detach", "typos/a", "tty=true")
        check("/typos/a: 'tty' has no effect" in text, "app set warns of a member without effect", text)
        check("Warning    'tty' has no effect" in user.out("app", "show", "typos/a"), "app show warns of the stored definition")
        check("warnings" not in c.app("typos/a"), "Marathon's answer has no new member")
        user.run("import", "--yes", "-", stdin='{"id": "late", "enforceRole": true, "apps": [{"id": "older", "cmd": "x", "instances": 0, "role": "*"}]}')
        check(c.get("/v2/groups/late")["enforceRole"] and c.app("late/older")["role"] == "*", "import keeps the role of an app that is older than enforceRole")
        idle = {"cmd": "x", "instances": 0}
        whole = {"id": "/", "groups": [{"id": "/moved", "enforceRole": True, "apps": [{"id": "older", **idle}]},
                                       {"id": "/late", "apps": [{"id": "bad", **idle, "role": "*"}]}]}
        text = user.out("import", "--yes", "-", stdin=json.dumps(whole), code=1)
        check("refuse   /late/bad: role: got *" in text and "role" not in c.app("moved/older") and c.get("/v2/groups/moved")["enforceRole"],
              "a refused role stops no other app, and an exported app without a role gets none", text)
        many = [{"id": f"many{n}", "cmd": "x", f"zzz{n}": 1, "storeUrls": ["u"]} for n in range(30)]
        many += [{**pod, "id": "other", "legacySharedCgroups": True}, {"id": "isolated", "cmd": "x", "ipAddress": {"networkName": "n", "groups": ["g"]}}]
        text = user.out("import", "--dry-run", "-", stdin=json.dumps(many), code=1)
        check(all(f"/many{n}: 'zzz{n}' is not" in text for n in range(30)) and "/many0,\n" in text and "/many29: 'storeUrls' has no effect" in text and
              "/other: 'legacySharedCgroups'" in text and "/isolated: ipAddress/groups: cannot be enforced" in text, "import names all that it drops or refuses", text)
        text = user.error("import", "--yes", "-", stdin='{"id": "team", "enforceRole": true, "apps": []}')
        check((c.get("/v2/groups/team").get("enforceRole") is True) != ("'enforceRole' is not imported" in text), "import keeps enforceRole, or says that it does not", text)
        # This is what an older version has kept of the file: no restriction, and the volumes sorted by kind.
        volumes = [{"containerPath": "h", "hostPath": "/usr", "mode": "RO"}, {"containerPath": "p", "mode": "RW", "persistent": {"size": 1}}]
        older = {"id": "older", "cmd": "x", "instances": 0, "container": {"type": "MESOS", "volumes": volumes}}
        c.accepted("POST", "/v2/apps", older)
        older["container"].update(volumes=volumes[::-1], appc={"image": "i"})
        c.accepted("PUT", "/v2/apps/older", older)
        c.accepted("PUT", "/v2/apps/older", {**older, "cmd": "y"}, want=(422,))
        c.accepted("DELETE", "/v2/apps/older")
        nobody = free_ports(1)[0]
        text = user.error("app", "list", code=3, MUSTER_URL=f"127.0.0.1:{nobody}")
        check(f"No master responds at http://127.0.0.1:{nobody} (" in text and "MUSTER_URL" in text, "the error names the address that did not answer", text)
        check("/shop/web" in user.out("app", "list", f"--url=127.0.0.1:{nobody},127.0.0.1:{c.api}"), "the next address is tried")
        check("/shop/web" in user.out("--url", f"127.0.0.1:{c.api}", "app", "list", MUSTER_URL="nowhere"), "options may come first")


def run_fails_with_the_reason_if_the_apps_command_exits():
    with Cluster(docker="") as c:
        user = User(c)
        text = user.error("run", "--name=bad", "exit 3", code=1)
        check("/bad does not run: exited with status 3" in text, "muster run reports the task's exit status", text)
        text = user.error("run", "--name=once", "exit 0", code=1)
        check("/once has finished" in text, "muster run reports that the command has finished", text)
        check("did you mean 'app logs'" in user.error("logs", "bad", code=2), "a command name from other tools gets a hint to Muster's command")


def a_deployment_shows_what_it_waits_for():
    with Cluster(docker="") as c:
        user = User(c)
        with user.terminal("run", "--name", "big", "--mem=1000GB", SLEEP) as t:
            t.expect("mem")  # the resource that is missing
            t.expect("Ctrl-C stops waiting")
            t.type("\x03")
            text = t.end(130)
            check("muster deployment cancel" in text, "Ctrl-C prints how to cancel the deployment", text)
        deployment = c.get("/v2/deployments")[0]["id"]
        check("big" in user.out("deployment", "list"), "the deployment continues after Ctrl-C")
        check("mem" in user.out("app", "why", "big"), "app why names the missing resource", user.out("app", "why", "big"))
        check("--cancel-deployments" in user.error("app", "scale", "big", "2", code=5), "a change during the deployment is refused with a hint to its flag")
        user.run("app", "scale", "big", "2", "--force", "--timeout=100ms", code=6)
        user.run("deployment", "cancel", deployment, code=4)
        deployment = c.get("/v2/deployments")[0]["id"]
        answer = json.loads(user.out("deployment", "cancel", "--force", "--json", deployment))
        check(answer == {"deploymentId": deployment, "result": "cancelled"}, "a script gets JSON", answer)
        check(c.get("/v2/deployments") == [], "the deployment is cancelled")
        user.run("app", "restart", "big", "--detach")
        user.run("app", "delete", "big")
        check(c.app("big") is None, "a deployment does not keep an app from being deleted")


def a_blocked_drain_shows_what_each_app_waits_for():
    with Cluster(docker="") as c:
        user = User(c)
        c.accepted("POST", "/v2/apps", {"id": "/first", "cmd": SLEEP, "cpus": 0.1, "mem": 32})
        c.accepted("POST", "/v2/apps", {"id": "/exact", "cmd": SLEEP, "cpus": 0.1, "mem": 32, "upgradeStrategy": {"minimumHealthCapacity": 1, "maximumOverCapacity": 0}})
        c.wait_quiet()
        user.run("node", "drain", "nowhere", code=4)
        check("The drain continues" in user.error("node", "drain", "127.0.0.1", "--timeout=100ms", code=6), "after --timeout, node drain reports that the drain continues")
        check("draining" in user.out("node", "list"), "node list shows the host as draining")
        with user.terminal("node", "drain", "127.0.0.1", columns=200) as t:
            for text in "2 tasks are left on 127.0.0.1", "/first waits for its replacement on another host", "/exact waits for its app to change: upgradeStrategy":
                t.expect(text)
            t.expect("Ctrl-C stops waiting. The drain continues")
            t.type("\x03")
            check("To stop it: muster node undrain" in t.end(130), "Ctrl-C prints how to stop the drain", t.text)
        user.run("node", "undrain", "127.0.0.1")
        check(user.json("node", "list")["nodes"][0]["status"] == "active", "the host takes tasks again")
        check(len(c.running("first") + c.running("exact")) == 2, "no task has ended")


def a_drain_continues_after_its_agent_is_killed_and_restarted():
    with Cluster(["--agent_ping_timeout=1secs", "--max_agent_ping_timeouts=2"], docker="", two_processes=True) as c:
        user = User(c)
        c.accepted("POST", "/v2/apps", {"id": "/a", "cmd": SLEEP, "cpus": 0.1, "mem": 32})
        c.wait_quiet()
        with user.terminal("node", "drain", "127.0.0.1") as t:
            t.expect("1 task is left")
            c.processes[1].kill()
            text = t.end(1)
        check("127.0.0.1 is unreachable" in text and "The drain is stored" in text, "node drain reports that the host is unreachable", text)
        c.processes[1].start()
        wait(lambda: [n["status"] for n in user.json("node", "list")["nodes"]] == ["drained"], "the drain finishes when the agent is back")


def escape_codes_in_app_definitions_do_not_reach_the_terminal():
    with Cluster(docker="") as c:
        user = User(c)
        c.accepted("POST", "/v2/apps", {"id": "bad", "cmd": "sleep 1000 # \x1b]0;title\x07\nx", "mem": 32, "labels": {"a": "\x9b31m"}})
        c.wait_running("bad", 1)
        for command in ["app", "list"], ["app", "show", "bad"], ["app", "show", "bad", "--json"]:
            with user.terminal(*command) as t:
                text = t.end()
                check("\x1b]" not in text and "\x07" not in text and "\x9b" not in text, f"{command} prints no escape codes of the definition", text)
        with user.terminal("app", "list", columns=60) as t:
            lines = re.sub(r"\x1b\[\d*m", "", t.end()).splitlines()
            check(max(map(len, lines)) <= 60, "the table fits the terminal", lines)
            check("\x1b[" in t.text, "the table has colours")
        with user.terminal("app", "list", NO_COLOR="1") as t:
            check("\x1b[" not in t.end(), "NO_COLOR switches colours off")


def export_and_import_copy_apps_groups_and_versions():
    with Cluster(docker="") as old, Cluster(docker="") as new:
        user, other = User(old), User(new)
        old.accepted("PUT", "/v2/groups", {"id": "/", "groups": [
            {"id": "shop", "dependencies": ["/db"], "apps": [{"id": "web", "cmd": SLEEP, "cpus": 0.1, "mem": 32}]}, {"id": "empty"}],
            "apps": [{"id": "db", "cmd": SLEEP, "cpus": 0.1, "mem": 32, "env": {"PASSWORD": "x"}}]})
        old.accepted("PUT", "/v2/apps/db?force=true", {"env": {"PASSWORD": "y"}})
        old.wait_running("shop/web", 1)
        path = new.dir / "export.json"
        user.run("export", str(path))
        check(path.stat().st_mode & 0o777 == 0o600, "the export has mode 0600, because it may hold passwords", oct(path.stat().st_mode))
        plan = other.out("import", "--dry-run", str(path))
        check("create   /shop/web" in plan and "create   /empty (group)" in plan, "a dry run shows the apps and groups", plan)
        check(new.app("db") is None, "a dry run creates no app")
        other.run("import", str(path), code=1)  # without a terminal, the command cannot ask for confirmation
        with other.terminal("import", str(path)) as t:
            t.expect(r"\[y/N\]")
            t.type("y\n")
            t.end()
        check(new.app("shop/web")["dependencies"] == ["/db"], "the group's dependency is there", new.app("shop/web"))
        check([g["id"] for g in new.get("/v2/groups")["groups"]] == ["/empty", "/shop"], "the groups are imported")
        text = other.out("import", "--yes", f"http://127.0.0.1:{old.api}")
        check("same     /db (1 instance, copy 1 older version)" in text, "apps that exist stay, and get the versions that they lack", text)
        check("nothing to import" in other.out("import", "--yes", f"http://127.0.0.1:{old.api}"), "a repeated import has nothing to copy")


MARATHON = {"id": "/", "version": "2019-01-01T00:00:00.000Z", "dependencies": [], "pods": [{"id": "/pod"}], "groups": [], "apps": [
    {"id": "/good", "cmd": SLEEP, "cpus": 0.1, "mem": 32, "instances": 1, "uris": [], "fetch": [], "ports": [10000],
     "portDefinitions": [{"port": 10000, "protocol": "tcp"}], "version": "2019-01-01T00:00:00.000Z", "tasksRunning": 1,
     "healthChecks": [{"protocol": "TCP", "portIndex": 0}]},
    {"id": "/disk", "cmd": "x", "cpus": 0.1, "mem": 32, "container": {"type": "MESOS", "volumes": [
        {"containerPath": "d", "secret": "password"}]}}]}


# The versions of the app /good. The second version has a container that Muster cannot run.
VERSIONS = {
    "2019-01-01T00:00:00.000Z": {},
    "2018-03-01T00:00:00.000Z": {"container": MARATHON["apps"][1]["container"]},
    "2018-02-01T00:00:00.000Z": {"env": {"RELEASE": "2"}, "instances": 4},
    "2018-01-01T00:00:00.000Z": {"env": {"RELEASE": "1"}}}


def marathon_answer(path):
    if path == "/v2/groups":
        return MARATHON
    if path == "/v2/apps/good/versions":
        return {"versions": list(VERSIONS)}
    version = VERSIONS.get(path.removeprefix("/v2/apps/good/versions/").replace("%3A", ":"))
    return None if version is None else {**MARATHON["apps"][0], **version}


def apps_are_imported_from_a_running_marathon():
    class Marathon(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            answer = marathon_answer(self.path)
            body = json.dumps(answer or {"message": "?"}).encode()
            self.send_response(200 if answer else 404)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *args):
            pass
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Marathon)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        with Cluster(docker="") as c:
            user = User(c)
            done = user.run("import", "--yes", "--suspended", f"http://127.0.0.1:{server.server_port}", code=1)
            for part in ("create   /good (1 instance, copy 3 older versions)", "refuse   /disk: container/volumes: volume.secret must refer", "refuse   /pod",
                         "Health checks run on the agents", "2 older versions are copied"):
                check(part in done.stdout, f"the import says {part!r}", done.stdout)
            check("/good: version 2018-03-01T00:00:00.000Z is not copied: container/volumes: volume.secret" in done.stderr, "the import names the version that it did not copy", done.stderr)
            check(c.app("good")["instances"] == 0, "an app imported with --suspended has no instances")
            check(c.app("disk") is None, "an app that Muster cannot run is left out of the import")
            versions = user.json("app", "versions", "good")["versions"]
            check(versions[1:] == ["2018-02-01T00:00:00.000Z", "2018-01-01T00:00:00.000Z"], "the older versions are there", versions)
            for release in (["good"], "2"), (["good", versions[2]], "1"):
                user.run("app", "rollback", *release[0])
                check(c.app("good")["env"] == {"RELEASE": release[1]}, "the app can be rolled back to an imported version", c.app("good"))
            check(c.app("good")["instances"] == 0, "the rollback keeps the number of instances")
    finally:
        server.shutdown()
        server.server_close()


def commands_read_fields_and_only_the_words_of_marathon():
    class Master(http.server.BaseHTTPRequestHandler):
        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, code, value = (404, "no-route", {}) if self.path.startswith("/muster/releases") else self.server.answer
            body = json.dumps(value).encode()
            self.send_response(status)
            if code:
                self.send_header("Muster-Refusal", code)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        do_GET = do_POST = do_PUT = do_DELETE = answer

        def log_message(self, *args):
            pass

    def refusal(status, code, of_marathon=None):
        """Each response, and whether the command must act on it. Marathon sends no code."""
        return [((status, code, {"message": "Other words: x"}), True), ((status, None, {"message": "Other words: x"}), False),
                *([((status, None, {"message": of_marathon}), True)] if of_marathon else [])]

    def member(status, make, name, value, text):
        return [((status, None, make({name: value, text: "other words"})), True), ((status, None, make({text: "other words"})), False)]

    def fault(one):
        return {"details": [{**one, "path": "/definitions(0)/image", "errors": [one["errors"]]}]}

    def misfit(one):
        return {"changed": True, "knowsJobs": True, "apps": [{"id": "/a", "action": "create", "unstoredSecrets": ["p"], **one}]}
    task = "a.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"
    rows = [("app create -", "has no such page", refusal(404, "no-route", "URI not found: /v2/apps")),
            ("app create -", "has refused the definition", refusal(422, "not-valid", "Object is not valid")),
            ("app create -", "cannot read the definition", refusal(400, "not-readable", "Invalid JSON")),
            ("app create -", "fields are unknown:\n  x\n", refusal(400, "unknown-member")),
            (f"task logs {task}", "needs a master that has", refusal(404, "no-route", "URI not found: /muster")),
            ("network", "has no private network", refusal(404, "no-route", "URI not found: /muster/network")),
            ("history", "keeps no history", refusal(404, "no-route", "URI not found: /muster/timeline")),
            ("job delete j", "with --force", refusal(409, "active-runs")),
            ("diff -f -", "Write container:", member(422, fault, "unknownIn", "apps", "errors")),
            ("apply -f - --detach", "needs the secret p", member(200, misfit, "misfitKind", "secrets_dir", "misfit")),
            (f"task show {task}", "Health     check fails", member(200, lambda one: {"state": "running", **one}, "why_kind", "check", "why")),
            ("job runs j", "  no disk", member(200, lambda one: {"runs": [{"id": "1", "status": "FAILED", **one}]}, "detail", "no disk", "reason"))]
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Master) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            for command, words, answers in rows:
                for server.answer, is_known in answers:
                    done = subprocess.run([cluster.MUSTER, *command.split()], capture_output=True, text=True, timeout=60, input='{"id": "a", "cmd": "x"}',
                                          env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{server.server_port}"})
                    check((words in done.stdout + done.stderr) == is_known, f"muster {command} acts on {server.answer}", done)
        finally:
            server.shutdown()


def events_are_printed_live():
    with Cluster(docker="") as c:
        user = User(c)
        events = subprocess.Popen([cluster.MUSTER, "events", "web", "--json"], stdout=subprocess.PIPE, text=True, env=user.env)
        try:
            # The test cannot see when the command has subscribed. So it causes events until the first event arrives.
            user.run("run", "--name=web", "--mem=32", SLEEP)
            end = time.monotonic() + 60
            while not select.select([events.stdout], [], [], 0.2)[0]:
                check(time.monotonic() < end, "an event arrives")
                user.run("app", "restart", "web")
            check("eventType" in json.loads(events.stdout.readline()), "each line is an event")
            with user.terminal("events", "web") as t:
                t.expect("Waiting for events")
                user.run("app", "scale", "web", "2")
                t.expect(r"web\.[0-9a-f]{6} is running on ")
                t.type("\x03")
                t.end(130)
        finally:
            events.send_signal(signal.SIGINT)
            check(events.wait(60) == 130, "Ctrl-C ends muster events with status 130")
            events.stdout.close()


def output_is_followed_until_the_task_ends():
    with Cluster(docker="", two_processes=True) as c:
        user = User(c)
        user.run("run", "--name=web", "--mem=32", f"trap 'echo end; exit' TERM; echo one; printf '\\033[2Jtwo\\n'; {SLEEP}")
        task = c.running("web")[0]["id"]
        wait(lambda: user.out("task", "logs", task) == "one\n\x1b[2Jtwo\n", "a pipe gets the output as it is")
        with user.terminal("task", "logs", task) as t:
            check(t.end().replace("\r", "") == "one\n\\x1b[2Jtwo\n", "task logs shows escape codes as text on a terminal", t.text)
        check("stdout" in user.out("task", "files", task), "task files lists stdout")
        check(user.out("task", "files", task, "stdout").startswith("one"), "task files prints the content of stdout")
        follower = subprocess.Popen([cluster.MUSTER, "task", "logs", "-f", "--tail=1", task], stdout=subprocess.PIPE, text=True, env=user.env)
        check("two" in follower.stdout.readline(), "task logs --tail=1 begins with the last line")
        user.run("app", "scale", "web", "2")
        lines = wait(lambda: (lambda text: text if text.count("| one") == text.count("two") == 2 else None)(user.out("app", "logs", "web")), "both tasks have written")
        check(len({line.split(" | ")[0] for line in lines.splitlines()}) == 2, "each line of app logs names its task", lines)
        user.run("app", "delete", "web")
        check(follower.stdout.read() == "end\n" and follower.wait(60) == 0, "task logs -f ends with the task")
        follower.stdout.close()
        check("end" in user.out("task", "logs", task), "the output of an ended task can still be read")
        output_is_searched(c, user, task)


def greps_of(process):
    return subprocess.run(["pgrep", "-x", "-P", str(process.popen.pid), "grep"], capture_output=True).stdout.split()


def output_is_searched(c, user, task):
    """Two tasks of the deleted app `web` have written three lines each."""
    def found(*args):
        return [line.split(" | ")[-1] for line in user.out("app", "logs", *args).splitlines()]

    def restart(process, *flags):
        check(process.stop() == 0, "the process stops in order")
        process.args += flags
        process.start()
    master, agent = c.processes
    check(found("web", "--grep=^(one|end)$", "--tail=1") == ["end"], "a limit keeps the newest line")
    check(found("web", "--grep=one", "--stream=stderr") == [], "--stream selects")
    check(found("web", "--grep=^one", "--context=1").count("\x1b[2Jtwo") == 2, "the context is shown")
    with user.terminal("app", "logs", "web", "--since=7d") as t:
        check("\\x1b[2Jtwo" in t.end(), "a terminal gets escape codes as text", t.text)
    for args, code, text in (("web --grep=(", 1, "Unmatched ("), ("web --since=1h -f", 2, "--follow"), ("web --context=1", 2, "needs --grep"),
                             ("web --grep=x --tail=1001", 1, "1 to 1000"), ("web --since=0s", 1, "above 0"), ("we --grep=x", 4, "no app")):
        check(text in user.error("app", "logs", *args.split(), code=code), "the refusal has its reason", args)
    other = next(line["task"] for line in user.json("app", "logs", "web", "--grep=one")["lines"] if line["task"] != task)
    shutil.rmtree(next(c.dir.glob(f"*/slaves/*/frameworks/*/executors/{other}")))
    wait(lambda: f"web.{other[-6:]} on 127.0.0.1: its sandbox is gone" in user.error("app", "logs", "web", "--grep=one"), "the removed sandbox is named")

    script = f"trap 'echo new; exit' TERM; echo old; yes {'0' * 99}! | head -900 >&2; {SLEEP}"
    c.accepted("POST", "/v2/pods", {"id": "/a/pod", "containers": [{"name": "c", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": script}}}]})
    member = wait(lambda: user.json("app", "logs", "a/pod", "--grep=0!")["lines"][899:], "a running pod is searched")[0]["task"]
    slow = [cluster.MUSTER, "app", "logs", "a/pod", r"--grep=^(0*)(0*)(0*)\1\2\3!"]
    with subprocess.Popen(slow, env=user.env) as client:
        wait(lambda: greps_of(agent), "grep runs")
        client.kill()
    wait(lambda: not greps_of(agent), "grep ends with its client, before its time limit", 25)

    restart(agent, "--no-logs")
    wait(lambda: "extension logs" in user.error("app", "logs", "web", "--grep=x", code=1), "a host that cannot search is named")
    # Make the first line three hours old, while the agent notes nothing.
    stdout = next(path for path in cluster.files_below(c.dir / "agent/slaves", "stdout") if path.match(f"{member}/stdout"))
    wait(stdout.read_text, "the first line is in the file")
    os.utime(stdout, (0, stdout.stat().st_mtime - 3 * 3600))
    shutil.rmtree(c.dir / "agent/output-times", ignore_errors=True)
    agent.args.pop()
    restart(agent)
    wait(lambda: any(p.stat().st_size for p in c.dir.glob(f"*/output-times/{member}.stdout")), "the agent notes the length")
    user.run("app", "delete", "a/pod")
    check(agent.stop() == 0, "the agent stops in order")
    check("searched: 127.0.0.1: " in user.error("app", "logs", "web", "--grep=x", code=1), "a host that does not answer is named")
    restart(master)
    agent.start()
    c.wait_ready()
    wait(lambda: c.ask("GET", "/muster/logs?app=/web")[2].get("complete"), "the agent is back")
    check(found("web", "--grep=^one") == ["one"], "ended tasks are searched after a restart")
    lines = [found("a/pod", "--stream=stdout", f"--since={age}") for age in ("2h", "4h")]
    check(lines == [["new"], ["old", "new"]], "--since works too", lines)
    for name, text in (task, "end\n"), (f"web.{task[-6:]}", "end\n"), (member, "new\n"):
        check(user.out("task", "logs", name, "--tail=1") == text, "task logs finds a forgotten task", name)
    user.run("task", "logs", other, code=4)


def task_exec_runs_programs_in_the_container_of_a_task():
    with Cluster(docker="") as c:
        user = User(c)
        user.run("run", "--name=web", "--mem=64", "--env=COLOUR=blue", SLEEP)
        done = user.run("task", "exec", "web", "sh", "-c", "cat; echo $COLOUR; echo err >&2; exit 7", code=7, stdin="in ")
        check((done.stdout, done.stderr) == ("in blue\n", "err\n"), "the program has its streams and the task's environment", done)
        user.run("task", "exec", "web", "sh", "-c", "kill -9 $$", code=137)
        user.run("app", "scale", "web", "2")
        check("'web' has 2 tasks" in user.error("task", "exec", "web", "true"), "task exec picks one of several tasks and reports that")
        check("no such file" in user.error("task", "exec", "web", "nosuchprogram", code=125), "a program that is missing is named")
        with user.terminal("task", "exec", "web", "sh", rows=30, columns=100) as t:
            t.type("stty size; echo $((40+2))\n")
            t.expect("30 100")
            t.expect("42")
            t.resize(40, 90)
            t.type("sh -c 'echo $((7*7)); exec sleep 1000'\n")
            t.expect("49")
            t.type("\x03")  # Ctrl-C must interrupt the program in the container, not `muster task exec`
            t.expect(r"\^C")
            t.type("stty size\n")
            t.expect("40 90")
            t.type("exit 3\n")
            t.end(3)
            check(termios.tcgetattr(t.slave) == t.settings, "the terminal's settings are restored")


def secrets_are_typed_or_piped_and_released():
    with Cluster(docker="") as c:
        user, work = User(c), c.dir / "work"

        def has_value(value):
            """The app's only task has printed the value in hexadecimal."""
            return [user.out("task", "logs", t["id"], "--stream=stdout").split() for t in c.running("web")] == [[f"{b:02x}" for b in value]]

        check("There are no secrets" in user.out("secret", "list"), "secret list reports that there are none")
        (c.dir / "server.key").write_text("two\nlines\n")
        Page("variables.md").run("secret list", cwd=c.dir, MUSTER_URL=user.env["MUSTER_URL"])
        app = f"id: web\nmem: 32\ncmd: 'od -An -tx1 value; {SLEEP}'\nfiles:\n- {{path: value, secret: shop/db}}\n"
        user.run("app", "create", "-", stdin=app)
        check("released to /web" in user.out("secret", "set", "shop/db", stdin="piped\r\n"), "set names the apps")
        check(not c.get("/v2/deployments"), "set waits for the release")
        wait(lambda: has_value(b"piped"), "the task gets the line without its end")
        check(user.json("secret", "set", "/shop/db", stdin="piped")["changed"] is False, "the same value changes nothing")
        check("would be released" in user.out("secret", "set", "--dry-run", "--exact", "shop/db", stdin="piped\n"), "--exact keeps the line end")
        for typed, code in ("hunter2\n", 0), ("hunter3\nhunter4", 1), ("hunter5\x03", 130):
            with user.terminal("secret", "set", "shop/db") as t:
                t.expect("not shown")
                t.type(typed)
                check("hunter" not in t.end(code) and termios.tcgetattr(t.slave) == t.settings, "the terminal shows no value, and is restored", t.text)
        for words, code in (("shop/db", "hunter6"), 1), (("shop/db=hunter7",), 2), (("../hunter8",), 2), (("shop/db",), 1):
            check("hunter" not in user.error("secret", "set", *words, code=code), "a value among the arguments, or none, is refused and not repeated")
        wait(lambda: has_value(b"hunter2"), "the task has the typed value")
        check(re.search(r"^shop/db +\S+ +/web$", user.out("secret", "list"), re.M), "secret list names the apps")
        check(user.out("completion", "words", "3", "muster", "secret", "delete", "sh").split() == ["shop/db"], "names of secrets are completed")
        check("/web" in user.error("secret", "delete", "shop/db", code=5), "a secret in use stays")
        user.run("secret", "delete", "shop/tls.key", code=4)

        key, backup = user.json("secret", "key", "export", str(c.dir / "saved.key"), f"--dir={work}")["key"], str(c.dir / "backup")
        check(f"need the key {key}" in user.out("backup", "save", backup), "a backup names the key that muster local has made")
        check("key" not in user.error("backup", "restore", backup, code=5), "the right key needs no warning")
        (work / "secure/secrets.key").unlink()
        died = subprocess.run(["prlimit", "--fsize=0", "--core=0", cluster.MUSTER, "secret", "key", "create", f"--dir={work}"], capture_output=True)
        check(died.returncode < 0 and not (work / "secure/secrets.key").exists(), "a command that dies while it writes leaves no key", died)
        other = user.json("secret", "key", "create", f"--dir={work}")["key"]
        check(f"need the key {key}, but the master has the key {other}" in user.error("backup", "restore", backup, code=5), "a restore warns of another key")
        check("--new-key" in user.error("secret", "set", "shop/db", stdin="new", code=5), "another key is not used by accident")
        check(user.json("secret", "set", "shop/db", "--new-key", stdin="new")["deploymentId"], "--json names the release")
        wait(lambda: has_value(b"new"), "the task gets a value under the new key")

        user.run("app", "create", "-", stdin=Page("yaml.md").block("id: /shop/web"))
        check(c.app("shop/worker")["env"] == {"VERSION": "1.10", "QUEUE": "orders"}, "the manual's YAML creates its apps", c.app("shop/worker"))


def shells_complete_ids():
    with Cluster(docker="") as c:
        user = User(c)
        user.run("run", "--name=/shop/web", "--mem=32", SLEEP)
        script = user.out("completion", "bash")
        line = f"""PATH={os.path.dirname(os.path.abspath(cluster.MUSTER))}:$PATH
            {script}
            COMP_WORDS=(muster app show sh); COMP_CWORD=3; _muster; echo "${{COMPREPLY[*]}}"
            MUSTER_URL=http://127.0.0.1:1
            COMP_WORDS=(muster --url = http : //127.0.0.1 : {c.api} app show sh); COMP_CWORD=10; _muster; echo "${{COMPREPLY[*]}}"
            COMP_WORDS=(muster app sc); COMP_CWORD=2; _muster; echo "${{COMPREPLY[*]}}" """
        done = subprocess.run(["bash", "--norc", "-c", line], capture_output=True, text=True, env=user.env, timeout=60)
        check(done.stdout.split() == ["shop/web", "shop/web", "scale"], "bash completes apps and commands", done.stdout, done.stderr)


def only_requests_need_libcurl():
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "libcurl.so.4").write_text("not a library")
        env = {**os.environ, "LD_LIBRARY_PATH": directory}
        for words, code in ((("help",), 0), (("completion", "words", "1", "muster", "a"), 0), (("app", "list"), 1)):
            done = subprocess.run([cluster.MUSTER, *words], capture_output=True, text=True, env=env, timeout=60)
            check(done.returncode == code, f"muster {words} ends with {code}", done)
            check(("libcurl cannot be loaded" in done.stderr) == (code != 0), "only a command that sends requests reports the missing libcurl", done.stderr)


if __name__ == "__main__":
    cluster.main(an_app_is_run_scaled_changed_rolled_back_and_deleted, a_stuck_release_is_rolled_back_and_stays_in_the_history,
                 mistakes_get_a_hint_and_an_exit_status, run_fails_with_the_reason_if_the_apps_command_exits,
                 a_deployment_shows_what_it_waits_for, a_blocked_drain_shows_what_each_app_waits_for, a_drain_continues_after_its_agent_is_killed_and_restarted,
                 escape_codes_in_app_definitions_do_not_reach_the_terminal, export_and_import_copy_apps_groups_and_versions, apps_are_imported_from_a_running_marathon,
                 events_are_printed_live, output_is_followed_until_the_task_ends, task_exec_runs_programs_in_the_container_of_a_task, shells_complete_ids,
                 secrets_are_typed_or_piped_and_released, only_requests_need_libcurl, commands_read_fields_and_only_the_words_of_marathon)
