"""The how-to of docs/how-to/maintenance.md: a host with a database is drained, and a dead host is removed and joins again."""
import re
import shutil

import cluster
from cluster import Cluster, Process, check, free_ports, wait
from command_line import User
from howto import Page
from operator_api import good, named, v1

PAGE = Page("maintenance.md")
DB = {"id": "/db", "cmd": "echo started >> data/log; exec sleep 1000", "cpus": 0.1, "mem": 32, "backoffSeconds": 1,
      "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}


def add_host_with_database(c):
    host = Process(["agent", "--ip=127.0.0.1", "--hostname=host-03", f"--port={free_ports(1)[0]}", f"--master=127.0.0.1:{c.port}", f"--work_dir={c.dir}/host-03",
                    "--containerizers=mesos", f"--cgroups_root={c.dir.name}", "--resources=cpus:1;mem:512;disk:100"], c.dir / "host-03.log").start()
    c.processes.append(host)
    c.accepted("POST", "/v2/apps", {**DB, "constraints": [["hostname", "IS", "host-03"]]})
    c.wait_quiet()
    return host, c.wait_running("db", 1)[0]


def node(c, among="nodes"):
    """What the API says about host-03, or nothing while the master restarts."""
    try:
        status, _, answer = c.ask("GET", "/muster/nodes")
    except OSError:
        return {}
    return next((n for n in answer[among] if n["hostname"] == "host-03"), {}) if status == 200 else {}


def starts(c):
    return sum(len(p.read_text().split()) for p in cluster.paths(c.dir, "host-03/volumes/roles/*/*/log"))


def a_drain_waits_for_the_only_instance_of_a_database():
    with Cluster(["--drain_deadline=2hrs"], docker="", two_processes=True) as c:
        user = User(c)
        _, task = add_host_with_database(c)
        with user.terminal("node", "drain", "host-03", "--gone", columns=250) as t:
            t.expect("/db has the volume 'data' on this host")
            t.expect("Remove the host after the drain?")
            t.type("n\n")
            t.expect("host-03 was not removed")
        check("--yes" in user.error("node", "drain", "host-03", "--gone", "--json", code=1), "a script is refused")
        check(node(c)["status"] == "active", "the drain has not begun", node(c))
        with user.terminal("node", "drain", "host-03", columns=250) as t:
            t.expect("Instances that use these volumes cannot start on another host")
            t.expect("/db waits for the deadline of the drain, because /db has persistent volumes on this host")
            t.expect("Then the master stops the tasks that are left")
        check("/db waits for the deadline" in node(c)["why"], "the API names the app", node(c))
        check("--move-volumes" in node(c)["why"], "the API names the way out", node(c))
        check("app=/db host=host-03" in (c.dir / "master.log").read_text(), "the log names the app")
        deadline = node(c)["drain_deadline"]
        c.processes[0].kill()
        c.processes[0].start()
        wait(lambda: "/db waits for the deadline" in node(c).get("why", ""), "the next leader waits too")
        check(node(c)["drain_deadline"] == deadline, "the deadline survives a failover", node(c))
        check(c.running("db")[0]["id"] == task["id"], "the database still runs")
        user.run("node", "drain", "host-03", "--force", "--deadline=1s", code=2)
        check(v1(c.port, "DRAIN_AGENT", {"agent_id": named(task["slaveId"]), "deadline": {"seconds": -1}})[0] == 400, "a negative deadline is refused")

        text = PAGE.run("--force", MUSTER_URL=user.env["MUSTER_URL"])
        check("host-03 is free" in text and "without waiting for their apps" in text, "--force stops the database, and says so", text)
        user.run("node", "undrain", "host-03")
        wait(lambda: starts(c) == 2, "the database starts again with its data")


def drain_agent_has_the_default_deadline():
    with Cluster(["--drain_deadline=1secs"], docker="", two_processes=True) as c:
        host, task = add_host_with_database(c)
        good(c.port, "DRAIN_AGENT", {"agent_id": named(task["slaveId"])})
        wait(lambda: node(c)["status"] == "drained", "the drain ends")
        check("the deadline of a drain has passed" in (c.dir / "master.log").read_text(), "the log says why the task was killed")
        text = PAGE.run("muster node undrain host-03 ", MUSTER_URL=f"127.0.0.1:{c.api}")
        check("host-03 takes tasks again" in text, "the host is given back", text)

        curl = f'curl() {{ set -- "${{@/10.0.0.3/127.0.0.1}}"; command curl -fsS "${{@/MASTER:5050/127.0.0.1:{c.port}}}"; }}'
        check("draining_machines" in Page("mesos-api.md").run("START_MAINTENANCE", before=curl), "the host is in the schedule")
        wait(lambda: host.popen.poll() is not None, "the maintenance has ended the agent")


def a_dead_host_is_listed_and_removed_and_joins_again():
    with Cluster(["--agent_ping_timeout=1secs", "--max_agent_ping_timeouts=3", "--reconciliation_initial_delay=600000"], docker="", two_processes=True) as c:
        user = User(c)
        host, task = add_host_with_database(c)
        wait(lambda: starts(c) == 1, "the database has written")
        text = user.error("node", "remove", "host-03", code=1)
        check("its agent is connected" in text and "waits for a response to its pings" in text, "a host that runs is not removed", text)
        host.kill()
        wait(lambda: node(c, "unreachable"), "the host is unreachable")
        c.processes[0].kill()
        c.processes[0].start()
        wait(lambda: node(c, "unreachable").get("unreachable_since"), "the next leader knows the host by its name")
        check(any("cannot be reached: host-03" in p for p in c.get("/muster/status")["problems"]), "the status names the host")
        with user.terminal("node", "remove", "host-03", columns=200) as t:
            t.expect("/db has the volume 'data' on this host")
            t.expect("empty volumes")
            t.type("n\n")
            t.end(1)
        for words in ("remove", "host-03", "--force"), ("drain", "host-03", "--gone"):
            check("--yes" in user.error("node", *words, code=1) and node(c, "unreachable"), "a script is refused", words)

        text = PAGE.run("muster node remove", MUSTER_URL=user.env["MUSTER_URL"])
        check("unreachable" in text and "host-03 is removed" in text, "the host is listed, and removed", text)
        check("host-03" not in user.out("node", "list"), "the host is in no list any more")

        host.start().popen.wait(60)
        check(f"journal={c.dir}/host-03/meta/agent.journal" in host.log.read_text(), "the agent says how to join again")
        PAGE.run("agent.journal", before="systemctl() { :; }", WORK_DIR=f"{c.dir}/host-03")
        host.start()
        wait(lambda: node(c).get("status") == "active", "the host has joined")
        check(node(c)["id"] != task["slaveId"], "the agent is a new one")
        wait(lambda: starts(c) == 2, "the database starts, and the directory of its old volume is still there", 120)

        check("host-03" in user.out("task", "show", "0.db"), "an instance's number names its task")
        text = user.run("app", "set", "db", 'constraints=[["hostname", "UNLIKE", "host-03"]]', 'backup={"to": "far"}').stderr
        for said in text, user.out("app", "show", "db"), " ".join(c.get("/muster/status")["problems"]):
            check("muster volume move /db --to=HOST" in said, "a constraint that the host does not meet is reported", said)
        user.run("node", "drain", "host-03", "--force")
        host.kill()
        shutil.rmtree(c.dir / "host-03")
        host.start()
        wait(lambda: "no backup of it is known" in user.out("app", "show", "db"), "with the field backup, the database does not start on an empty disk")
        check("volume restore" not in user.out("status", "--details"), "the status offers no restore without a backup")


def the_advice_for_a_reinstalled_host_spares_its_new_agent():
    with Cluster(docker="", two_processes=True) as c:
        user = User(c)
        host, task = add_host_with_database(c)
        wait(lambda: starts(c) == 1, "the database has written")
        host.kill()
        shutil.rmtree(c.dir / "host-03")
        host.start()
        wait(lambda: node(c).get("status") == "active" and node(c)["id"] != task["slaveId"], "the host has a new agent")
        problems = wait(lambda: [p for p in c.get("/muster/status")["problems"] if "its volumes on host-03 are lost" in p], "the status names the loss", 150)
        check("node remove" not in str(problems), "it does not advise a removal", problems)
        advice = wait(lambda: re.search(r"'muster (volume delete \S+)' starts it with empty volumes", user.out("app", "why", "db")), "why names the way on")
        user.run(*advice[1].split())
        wait(lambda: starts(c) == 1, "the database starts on the new agent")


if __name__ == "__main__":
    cluster.main(a_drain_waits_for_the_only_instance_of_a_database, drain_agent_has_the_default_deadline, a_dead_host_is_listed_and_removed_and_joins_again,
                 *cluster.if_long(the_advice_for_a_reinstalled_host_spares_its_new_agent))
