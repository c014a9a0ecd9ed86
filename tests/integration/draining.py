"""An operator takes hosts out of the cluster and gives them back."""
import json

import cluster
from backup import muster
from cluster import Cluster, check, free_ports, request, wait
from operator_api import good, named, v1
from operators import agent
from scheduler import Scheduler
from v1_scheduler import Scheduler as V1Scheduler


def agents(c):
    """The agents by their ports, or nothing while the master restarts."""
    try:
        status, _, answer = request(c.port, "GET", "/slaves")
    except OSError:
        return {}
    return {one["port"]: one for one in answer["slaves"]} if status == 200 else {}


def a_drain_continues_after_the_master_was_killed():
    with Cluster(docker="", two_processes=True) as c:
        marker = f"marker-{c.port}"
        c.accepted("POST", "/v2/apps", {"id": "web", "instances": 2, "cpus": 0.1, "mem": 32, "backoffSeconds": 1,
                                        "cmd": f": {marker}; trap 'sleep 1; exit 0' TERM; while :; do sleep 0.1; done"})
        old = {t["id"] for t in c.wait_running("web", 2)}
        drained = agents(c)[c.agent_port]["id"]
        good(c.port, "DRAIN_AGENT", {"agent_id": named(drained), "max_grace_period": {"seconds": 30}})
        check(agents(c)[c.agent_port]["deactivated"], "a draining agent is deactivated")
        # There is no other agent yet, so the app cannot leave.
        c.processes[0].kill()
        c.processes[0].start()
        wait(lambda: agents(c).get(c.agent_port, {}).get("drain_info", {}).get("state") == "DRAINING", "the restarted master shows the agent as DRAINING", 60)
        check({t["id"] for t in c.wait_running("web", 2)} == old, "the same tasks keep running")
        wait(lambda: request(c.agent_port, "GET", "/state")[2].get("drain_config") ==
             {"mark_gone": False, "max_grace_period": {"nanoseconds": 30000000000}}, "the agent's /state shows the drain_config")
        port = free_ports(1)[0]
        c.processes.append(agent(c, "second", port, "--resources=cpus:1;mem:512").start())
        wait(lambda: agents(c).get(c.agent_port, {}).get("drain_info", {}).get("state") == "DRAINED", "the agent is drained", 60)
        new = c.wait_running("web", 2)
        check(not old & {t["id"] for t in new}, "the app has moved", old, new)
        check({t["slaveId"] for t in new} == {agents(c)[port]["id"]}, "the new tasks run on the other agent", new)
        good(c.port, "REACTIVATE_AGENT", {"agent_id": named(drained)})
        check(not agents(c)[c.agent_port]["deactivated"], "REACTIVATE_AGENT activates the agent")
        check(v1(c.port, "REACTIVATE_AGENT", {"agent_id": named(drained)}) == (400, "Agent is not deactivated"), "a second REACTIVATE_AGENT is refused")


def muster_scheduler_moves_its_tasks_off_a_draining_agent():
    """`muster scheduler` is a framework in another process. An old task must not end before a new one runs."""
    with Cluster(docker="", two_processes=True) as c, Scheduler(f"127.0.0.1:{c.port}") as s:
        s.create({"id": "web", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32, "instances": 1})
        (old,) = s.wait_running(1)
        port = free_ports(1)[0]
        c.processes.append(agent(c, "second", port, "--resources=cpus:1;mem:512").start())
        wait(lambda: port in agents(c), "there is another agent")
        good(c.port, "DRAIN_AGENT", {"agent_id": named(agents(c)[c.agent_port]["id"])})
        fewest = 1

        def is_drained():
            nonlocal fewest
            fewest = min(fewest, len(s.running()))
            return agents(c)[c.agent_port].get("drain_info", {}).get("state") == "DRAINED"
        wait(is_drained, "the agent is drained", 60)
        check(fewest == 1, "a task ran all the time")
        check(s.wait_running(1)[0]["id"] != old["id"], "a new task has replaced the old task")


def a_new_host_gets_its_share_and_a_drained_one_keeps_every_host_last():
    small = {"cpus": 0.1, "mem": 32}
    with Cluster(docker="", two_processes=True, resources="cpus:2;mem:1024;disk:100;ports:[31000-31009]") as c:
        url, log = f"http://127.0.0.1:{c.api}", c.dir / "ends"
        log.touch()
        log.chmod(0o666)

        def noting(name, pause):
            return f"trap 'sleep {pause}; echo {name} >>{log}; exit 0' TERM; sleep 1000 & wait"

        def hosts(app):
            return sorted(t["host"] for t in c.running(app))

        pod = {"id": "/pod", "everyHost": True, "containers": [{"name": "c", "exec": {"command": {"shell": "exec sleep 1000"}}, "resources": small}]}
        c.accepted("POST", "/v2/pods", pod)
        c.accepted("POST", "/v2/apps", {"id": "logs", "everyHost": True, "cmd": noting("logs", 0), **small})
        c.accepted("POST", "/v2/apps", {"id": "web", "instances": 2, "cmd": noting("web", 0.3), **small, "cpus": 0.4})
        c.accepted("POST", "/v2/apps", {"id": "nowhere", "everyHost": True, "cmd": "true", "constraints": [["rack", "IS", "x"]], **small})
        c.wait_quiet()
        check("meets its constraints" in c.get("/muster/apps/nowhere")["why"], "an app without hosts says so")
        exported = c.get("/v2/apps/logs?embed=app.muster")["app"]
        c.processes.append(agent(c, "second", free_ports(1)[0], "--resources=cpus:2;mem:1024;ports:[31010-31019]", hostname="localhost").start())
        wait(lambda: hosts("logs") == ["127.0.0.1", "localhost"] and c.get("/v2/pods/pod")["scaling"]["instances"] == 2, "the new host gets its instances")
        for name in "logs", "pod":
            check("has 'everyHost'" in muster(url, "app", "scale", name, 5, code=1), "scaling is refused")
        exported.pop("version")
        for definition in exported, {key: value for key, value in c.app("logs").items() if key != "version"}:
            c.accepted("PUT", "/v2/apps/logs", definition)
        check(c.app("logs")["instances"] == 2 and len(c.get("/v2/apps/logs/versions")["versions"]) == 1, "neither hosts nor the own definition make a version")

        (move,) = wait(lambda: json.loads(muster(url, "rebalance", "--dry-run", "--json"))["moves"], "the instances are up, so one can move")
        check((move["app"], move["to"]["host"]) == ("/web", "localhost") and hosts("web") == ["127.0.0.1"] * 2, "a dry run only plans", move)
        said = muster(url, "rebalance")
        check("Moved 1 of 1 instance." in said and hosts("web") == ["127.0.0.1", "localhost"], "the instance has moved", said)
        check("No instance" in muster(url, "rebalance"), "a second run moves nothing")

        log.write_text("")
        muster(url, "node", "drain", "localhost")
        check(log.read_text().split() == ["web", "logs"], "the instance of everyHost ends last", log.read_text())
        check(c.app("logs")["instances"] == 1 and hosts("logs") == ["127.0.0.1"], "no other host replaces it")


def a_machine_is_down_until_its_maintenance_is_over():
    with Cluster(docker="", two_processes=True) as c:
        c.accepted("POST", "/v2/apps", {"id": "web", "cpus": 0.1, "mem": 32, "backoffSeconds": 1, "cmd": f": marker-{c.port}; while :; do sleep 0.1; done"})
        c.wait_running("web", 1)
        machine = {"hostname": "127.0.0.1", "ip": "127.0.0.1"}
        good(c.port, "UPDATE_MAINTENANCE_SCHEDULE", {"schedule": {"windows": [{
            "machine_ids": [machine], "unavailability": {"start": {"nanoseconds": 4000000000000000000}}}]}})
        check(c.running("web"), "planned maintenance ends no task")
        good(c.port, "START_MAINTENANCE", {"machines": [machine]})
        check(c.processes[1].popen.wait(60) == 0, "the agent has ended")
        check(not cluster.processes_with(f"marker-{c.port}"), "the agent's tasks end when maintenance starts")
        wait(lambda: not agents(c), "the master has removed the agent")
        c.processes[1].start()
        wait(lambda: "down for maintenance" in (c.dir / "agent.log").read_text(), "the agent is refused during maintenance")
        check(not agents(c), "the master does not list the refused agent")
        good(c.port, "STOP_MAINTENANCE", {"machines": [machine]})
        c.wait_running("web", 1, 60)


def a_framework_gets_an_inverse_offer_and_declines_it():
    """The framework gets an inverse offer and declines it, through Mesos' API. Then the agent is drained, which ends the task."""
    with Cluster(docker="") as c:
        s = V1Scheduler(f"127.0.0.1:{c.port}")
        s.subscribe()
        s.launch("t")
        s.state("t", "TASK_RUNNING")
        machine, start = {"hostname": "127.0.0.1", "ip": "127.0.0.1"}, {"nanoseconds": 4000000000000000000}
        good(c.port, "UPDATE_MAINTENANCE_SCHEDULE", {"schedule": {"windows": [{"machine_ids": [machine], "unavailability": {"start": start}}]}})
        asked = s.event("INVERSE_OFFERS")["inverse_offers"]["inverse_offers"][0]
        check(asked["unavailability"] == {"start": start}, "the inverse offer has the start of the maintenance", asked)
        s.until(lambda: [o for o in s.offers.values() if o.get("unavailability") == {"start": start}], "an offer with the start of the maintenance")
        s.call("DECLINE_INVERSE_OFFERS", inverse_offer_ids=[asked["id"]], filters={"refuse_seconds": 600})
        status = good(c.port, "GET_MAINTENANCE_STATUS")["status"]["draining_machines"][0]
        check(status["id"] == machine and status["statuses"][0]["status"] == "DECLINE", "GET_MAINTENANCE_STATUS shows the framework's DECLINE", status)
        good(c.port, "UPDATE_MAINTENANCE_SCHEDULE", {"schedule": {}})
        good(c.port, "DRAIN_AGENT", {"agent_id": asked["agent_id"], "max_grace_period": {"seconds": 1}, "mark_gone": False})
        s.state("t", "TASK_KILLED")
        check(s.seen[-1]["update"]["status"]["reason"] == "REASON_AGENT_DRAINING", "the task is killed with REASON_AGENT_DRAINING", s.seen[-1])


if __name__ == "__main__":
    cluster.main(a_framework_gets_an_inverse_offer_and_declines_it, a_drain_continues_after_the_master_was_killed,
                 muster_scheduler_moves_its_tasks_off_a_draining_agent, a_machine_is_down_until_its_maintenance_is_over,
                 a_new_host_gets_its_share_and_a_drained_one_keeps_every_host_last)
