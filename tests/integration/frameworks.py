"""Frameworks that use Mesos' v1 HTTP API, beside the app scheduler: launch, kill, reconcile, fail over, and survive the master."""
import http.client
import json
import pathlib
import subprocess
import sys
import tempfile

from cluster import MUSTER, Cluster, check, request, wait, words_of
from v1_scheduler import Refused, Scheduler, scalar, task


def refused(function, *args, **kw):
    try:
        function(*args, **kw)
    except Refused as error:
        return error.args
    raise AssertionError("the call was accepted")


def statuses(s, name, state):
    """Wait for updates of the task with this state. Updates may come twice, so an earlier state may follow them."""
    return s.until(lambda: [u for u in (e["update"]["status"] for e in s.seen if e["type"] == "UPDATE") if (u["task_id"]["value"], u["state"]) == (name, state)],
                   f"{name} in {state}")


def listed(port, name, where):
    """The task in one list of GET_TASKS, or None."""
    tasks = request(port, "POST", "/api/v1", {"type": "GET_TASKS"})[2]["get_tasks"].get(where, [])
    return next((t for t in tasks if t["task_id"]["value"] == name), None)


def launch_and_kill(address):
    s = Scheduler(address)
    first = s.subscribe()
    info = first["subscribed"]
    check(info["heartbeat_interval_seconds"] == 15 and info["master_info"]["ip"] == 16777343, "SUBSCRIBED has the heartbeat interval and the master's IP", first)
    check(s.next()["type"] == "HEARTBEAT", "HEARTBEAT comes at once", s.seen)
    s.launch("runs")
    s.state("runs", "TASK_RUNNING")
    status = next(e["update"]["status"] for e in reversed(s.seen) if e["type"] == "UPDATE")
    address = status["container_status"]["network_infos"][0]["ip_addresses"][0]["ip_address"]
    check(address == "127.0.0.1", "the status has the task's IP address", status)
    s.launch("ends", command='test "$LIBPROCESS_IP:$LIBPROCESS_PORT:$SITE" = 127.0.0.1:0:north')
    s.state("ends", "TASK_FINISHED")
    s.launch("fails", command="exit 3")
    s.state("fails", "TASK_FAILED")
    s.call("SHUTDOWN", executor_id={"value": "runs"}, agent_id=status["agent_id"])
    s.state("runs", "TASK_KILLED")
    for name, state, message in (("ends", "TASK_FINISHED", "Command exited with status 0"), ("fails", "TASK_FAILED", "Command exited with status 3"),
                                 ("runs", "TASK_KILLED", "Command terminated with signal Terminated")):
        end = statuses(s, name, state)[0]
        check(end["message"] == message and "reason" not in end and end["container_status"]["executor_pid"], "the end has the words of Mesos and the pid", end)
    s.call("KILL", task_id={"value": "nobody"})
    s.state("nobody", "TASK_UNKNOWN")
    return s


def roles(address):
    """Each offer is for one role, and suppressed roles get none."""
    s = Scheduler(address, roles=["a", "b/c"], capabilities=[{"type": "MULTI_ROLE"}])
    s.subscribe(suppressed_roles=["a"])
    offer = s.offer()
    check(offer["allocation_info"]["role"] == "b/c", "the offer is for the role that is not suppressed", offer)
    s.call("REVIVE", roles=["a"])
    s.call("SUPPRESS", roles=["b/c"])
    s.call("DECLINE", offer_ids=[offer["id"]])
    s.until(lambda: [o for o in s.offers.values() if o["allocation_info"]["role"] == "a"], "an offer for the role that was revived")
    s.call("TEARDOWN")
    s.ended()
    condition = {"selector": {"attribute_name": "rack"}, "predicate": {"text_matches": {"regex": "("}}}
    constraints = {"role_constraints": {"*": {"groups": [{"attribute_constraints": [condition]}]}}}
    first = Scheduler(address).subscribe(offer_constraints=constraints)
    check(first["type"] == "ERROR", "an invalid regular expression in offer constraints gets an ERROR", first)


def invalid_tasks(s):
    offer = s.offer()
    good, bad = task(offer, "good", "sleep 1000"), task(offer, "bad", "true")
    bad["resources"][0]["scalar"]["value"] = 1000
    odd = task(offer, "odd", "true", limits={"gpus": {"value": 1}})
    s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [bad, odd, good]}})
    s.state("bad", "TASK_ERROR")
    s.state("odd", "TASK_ERROR")
    s.state("good", "TASK_RUNNING")
    s.call("ACCEPT", offer_ids=[offer["id"]], operations=[{"type": "LAUNCH", "launch": {"task_infos": [task(offer, "late", "true")]}}])
    s.state("late", "TASK_DROPPED")


def members_without_effect(c, s):
    offer = s.offer()
    # Yelp's task_processing sends this container with every task.
    container = {"type": "MESOS", "network_infos": {"port_mappings": [{"host_port": 31000, "container_port": 8888}]}}
    warned = [task(offer, f"warned{n}", "sleep 1000", container=container) for n in range(2)]
    isolated = task(offer, "isolated", "true", container={"type": "MESOS", "network_infos": [{"groups": ["g"]}]})
    s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [*warned, isolated]}})
    s.state("isolated", "TASK_ERROR")
    for name in ("warned0", "warned1"):
        s.state(name, "TASK_RUNNING")
    text = "'container.network_infos[0].port_mappings' has no effect"
    statuses = [e["update"]["status"] for e in s.seen if e["type"] == "UPDATE"]
    check(len({u["task_id"]["value"] for u in statuses if text in u.get("message", "")}) == 2, "the framework is told of the member", statuses)
    shown = subprocess.run([MUSTER, "task", "show", "warned0"], env={"MUSTER_URL": s.address}, capture_output=True, text=True)
    check(shown.stdout.count(text) == 1, "task show names the member", shown)
    check((c.dir / "master.log").read_text().count(text) == 1, "the master logs the member once")
    for name in ("warned0", "warned1"):
        s.call("KILL", task_id={"value": name})
        s.state(name, "TASK_KILLED")


def reconcile(s):
    s.states.clear()
    s.call("RECONCILE", tasks=[{"task_id": {"value": "good"}}, {"task_id": {"value": "nobody"}}])
    s.state("good", "TASK_RUNNING")
    s.state("nobody", "TASK_UNKNOWN")
    s.states.clear()
    s.call("RECONCILE", tasks=[])
    s.state("good", "TASK_RUNNING")
    check(list(s.states) == ["good"], "implicit reconciliation reports only the tasks that the master holds", s.states)
    status = s.seen[-1]["update"]["status"]
    check(status["container_status"]["container_id"]["value"] and "uuid" not in status, "a reconciled status has the container id and no uuid", status)


def bad_calls(s):
    """Each bad call gets the answer that Mesos gives, and changes nothing."""
    port = int(s.address.split(":")[1])
    path = "/api/v1/scheduler"
    stream = {"Mesos-Stream-Id": s.stream_id}
    revive = {"type": "REVIVE", "framework_id": s.info["id"]}
    for body, headers, status, text in [
        ({**revive}, {"Mesos-Stream-Id": "other"}, 400, "The stream ID 'other' included in this request didn't match"),
        ({**revive}, {}, 400, "All non-subscribe calls should include the 'Mesos-Stream-Id' header"),
        ({**revive, "framework_id": {"value": "nobody"}}, stream, 400, "Framework cannot be found"),
        ({"type": "REVIVE"}, stream, 400, "Failed to validate scheduler::Call: Expecting 'framework_id' to be present"),
        ({**revive, "type": "DANCE"}, stream, 400, "Failed to validate scheduler::Call: Expecting 'type' to be present"),
        ({**revive, "type": "UNKNOWN"}, stream, 501, ""),
        ({**revive, "type": "ACCEPT"}, stream, 400, "Failed to validate scheduler::Call: Expecting 'accept' to be present"),
        ("{", stream, 400, "Failed to parse body into JSON: syntax error at line 1 near: "),
        (revive, {**stream, "Content-Type": "text/plain"}, 415, "Expecting 'Content-Type' of application/json or application/x-protobuf"),
        ({**revive, "type": "REQUEST", "request": {"requests": []}}, stream, 202, ""),
        ({**revive, "type": "ACCEPT_INVERSE_OFFERS", "accept_inverse_offers": {"inverse_offer_ids": [{"value": "x"}]}}, stream, 202, ""),
        ({**revive, "type": "DECLINE_INVERSE_OFFERS", "decline_inverse_offers": {"inverse_offer_ids": [{"value": "x"}]}}, stream, 202, ""),
        (revive, stream, 202, ""),
    ]:
        got = request(port, "POST", path, body, headers)
        check(got[0] == status and str(got[2]).startswith(text), "the call gets the status and text that Mesos gives", body, got)
    status, headers, text = request(port, "GET", path)
    check(status == 405 and headers["Allow"] == "POST", "GET is refused with 405 and Allow: POST", status, headers, text)
    first = Scheduler(s.address, role="a b").subscribe()
    check(first["type"] == "ERROR" and "not a valid role" in first["error"]["message"], "an invalid role gets an ERROR", first)
    first = Scheduler(s.address, id={"value": "../x"}).subscribe()
    check(first["type"] == "ERROR" and "framework id" in first["error"]["message"], "an invalid framework id gets an ERROR", first)


def fail_over(s):
    """Another process of the same scheduler takes over. The first one gets an ERROR."""
    second = Scheduler(s.address, id=s.info["id"], failover_timeout=60)
    check(second.subscribe()["subscribed"]["framework_id"] == s.info["id"], "the new scheduler gets the same framework id")
    check(s.event("ERROR")["error"]["message"] == "Framework failed over", "the old scheduler gets an ERROR about the failover")
    check(s.next() is None, "the old stream ends")
    check(refused(s.call, "REVIVE")[0] == 400, "the old stream id is not valid")
    second.call("RECONCILE", tasks=[])
    second.state("good", "TASK_RUNNING")
    second.launch("after")
    second.state("after", "TASK_RUNNING")
    return second


def update(c, s):
    s.info["name"] = "renamed"
    for _ in range(2):
        s.call("DECLINE", offer_ids=[], filters={"refuseSeconds": 1})
    skipped = {"offer_filters": {"*": {"min_allocatable_resources": {}}}, "webuiUrl": "x"}
    check(s.call("UPDATE_FRAMEWORK", framework_info={**s.info, **skipped}) == 200, "UPDATE_FRAMEWORK waits for its result")
    wait(lambda: all(f"'{name}' has no effect" in (c.dir / "master.log").read_text() for name in skipped), "the master logs the members without effect")
    check((c.dir / "master.log").read_text().count("'decline.filters.refuseSeconds' has no effect") == 1, "the master logs a misspelt member once")
    check(refused(s.call, "UPDATE_FRAMEWORK", framework_info={**s.info, "user": "other"})[0] == 400, "the user cannot change")
    frameworks = request(int(s.address.split(":")[1]), "GET", "/frameworks")[2]["frameworks"]
    check("renamed" in [f["name"] for f in frameworks], "/frameworks shows the new name", frameworks)


def keep_alive(s):
    """Many calls on one connection are handled in their order."""
    s.launch("ordered")
    s.state("ordered", "TASK_RUNNING")
    connection = http.client.HTTPConnection(s.address, timeout=60)
    for kind in ["SUPPRESS", "REVIVE"] * 20:
        connection.request("POST", "/api/v1/scheduler", json.dumps({"type": kind, "framework_id": s.info["id"]}),
                           {"Content-Type": "application/json", "Mesos-Stream-Id": s.stream_id})
        answer = connection.getresponse()
        check(answer.status == 202 and answer.read() == b"", kind, answer.status)
    connection.close()
    s.offer()


def masters_failover(c, s):
    """The master dies and comes back. The tasks keep running, and the scheduler finds them again."""
    master, agent = c.processes
    pid = listed(c.port, "good", "tasks")["statuses"][-1]["container_status"]["executor_pid"]
    command = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True).stdout.split()[0]
    check(b"MESOS_TASK_ID=good" in words_of(pathlib.Path(f"/proc/{command}"))[1], "executor_pid is the parent of the task's command", pid)
    master.kill()
    s.ended()
    agent.kill()
    agent.start()
    master.start()
    c.wait_ready()
    s.states.clear()
    first = wait(lambda: subscribed(s), "the scheduler subscribes again")
    check(first["type"] == "SUBSCRIBED", "the framework id is valid after the master's restart", first)
    s.call("RECONCILE", tasks=[])
    s.state("good", "TASK_RUNNING")
    s.state("after", "TASK_RUNNING")
    shown = [listed(c.port, "good", "tasks")["statuses"][-1], listed(c.agent_port, "good", "launched_tasks")["statuses"][-1]]
    check(all(u["executor_id"] == {"value": "good"} for u in shown), "GET_TASKS names the executor of a command", shown)
    shown.append(statuses(s, "good", "TASK_RUNNING")[-1])
    check(all(u["container_status"]["executor_pid"] == pid for u in shown), "the pid is known after a restart of master and agent", shown)
    s.call("KILL", task_id={"value": "good"})
    s.state("good", "TASK_KILLED")


def subscribed(s):
    try:
        return s.subscribe()
    except (OSError, Refused, http.client.HTTPException):
        return None


def keep_data(address):
    """A persistent volume keeps the files of a task for the next task."""
    s = Scheduler(address, roles=["data"], capabilities=[{"type": t} for t in ("PARTITION_AWARE", "MULTI_ROLE", "RESERVATION_REFINEMENT")])
    s.subscribe()
    reserved = {**scalar("disk", 64), "reservations": [{"type": "DYNAMIC", "role": "data"}]}
    volume = {**reserved, "disk": {"persistence": {"id": "v1"}, "volume": {"mode": "RW", "container_path": "data"}}}

    def with_volume(offer, name, command):
        t = task(offer, name, command)
        return {"type": "LAUNCH", "launch": {"task_infos": [{**t, "resources": [*t["resources"], volume]}]}}

    offer = s.offer()
    s.accept(offer, {"type": "RESERVE", "reserve": {"resources": [reserved]}}, {"type": "CREATE", "create": {"volumes": [volume]}},
             with_volume(offer, "writes", "echo kept > data/file"))
    s.state("writes", "TASK_FINISHED")

    def offered():
        return next((o for o in s.offers.values() if any("persistence" in r.get("disk", {}) for r in o["resources"])), None)
    offer = s.until(offered, "an offer with the volume")
    s.accept(offer, with_volume(offer, "reads", "grep kept data/file"))
    s.state("reads", "TASK_FINISHED")
    offer = s.until(offered, "a second offer with the volume")
    s.accept(offer, {"type": "DESTROY", "id": {"value": "last"}, "destroy": {"volumes": [volume]}}, {"type": "UNRESERVE", "unreserve": {"resources": [reserved]}})
    status = s.event("UPDATE_OPERATION_STATUS")["update_operation_status"]["status"]
    check(status["state"] == "OPERATION_FINISHED" and status["operation_id"]["value"] == "last", "DESTROY is reported as OPERATION_FINISHED", status)
    for asked, answer in [([], "OPERATION_FINISHED"), ([{"operation_id": {"value": "last"}}], "OPERATION_FINISHED"),
                          ([{"operation_id": {"value": "nothing"}}], "OPERATION_UNKNOWN")]:
        s.call("RECONCILE_OPERATIONS", operations=asked)
        known = s.event("UPDATE_OPERATION_STATUS")["update_operation_status"]["status"]
        check(known["state"] == answer and "uuid" not in known, "a reconciled operation has the expected state and no uuid", asked, known)
    s.call("ACKNOWLEDGE_OPERATION_STATUS", agent_id=status["agent_id"], uuid=status["uuid"]["value"], operation_id=status["operation_id"])
    offer = s.offer()
    check(not any(r.get("reservations") for r in offer["resources"]), "nothing is reserved any more", offer)
    s.call("TEARDOWN")


def teardown(c, s):
    s.call("TEARDOWN")
    s.ended()
    last = listed(c.port, "after", "completed_tasks")["statuses"][-1]
    check((last["state"], last["source"], last["reason"]) == ("TASK_KILLED", "SOURCE_MASTER", "REASON_FRAMEWORK_REMOVED"), "the task is completed at once", last)
    wait(lambda: not listed(c.agent_port, "after", "launched_tasks"), "the agent kills the task")
    first = Scheduler(s.address, id=s.info["id"]).subscribe()
    check(first["type"] == "ERROR" and "removed" in first["error"]["message"], "a framework cannot subscribe again after TEARDOWN", first)


def groups_and_health(address):
    """Tasks of a group start together, and the scheduler is notified when an executor ends. A task that fails its health check is killed."""
    s = Scheduler(address, capabilities=[{"type": "PARTITION_AWARE"}, {"type": "TASK_KILLING_STATE"}])
    s.subscribe()
    offer = s.offer()
    executor = {"type": "DEFAULT", "executor_id": {"value": "group"}, "resources": [scalar("cpus", 0.1), scalar("mem", 32), scalar("disk", 32)]}
    tasks = [task(offer, name, "sleep 1000") for name in ("one", "two")]
    s.accept(offer, {"type": "LAUNCH_GROUP", "launch_group": {"executor": executor, "task_group": {"tasks": tasks}}})
    s.state("one", "TASK_RUNNING")
    s.state("two", "TASK_RUNNING")
    one, two = (statuses(s, name, "TASK_RUNNING")[0]["container_status"]["container_id"] for name in ("one", "two"))
    check(one["parent"] == two["parent"] and one != two, "the containers of a group have the same parent", one, two)
    s.call("SHUTDOWN", executor_id={"value": "group"}, agent_id=offer["agent_id"])
    failure = s.event("FAILURE")["failure"]
    check(failure["executor_id"]["value"] == "group" and failure["status"] == 0, "the executor has ended", failure)
    failing = {"type": "COMMAND", "command": {"value": "exit 1"}, "delay_seconds": 0, "interval_seconds": 0.1, "grace_period_seconds": 0, "consecutive_failures": 2}
    s.launch("sick", health_check=failing)
    s.state("sick", "TASK_KILLED")
    check(s.seen[-1]["update"]["status"]["healthy"] is False, "the killed task is reported as unhealthy", s.seen[-1])
    s.call("TEARDOWN")


def first_scheduler(port):
    """The program of docs/mesos/writing-a-scheduler.md runs as it is written there."""
    page = (pathlib.Path(__file__).parents[2] / "docs/mesos/writing-a-scheduler.md").read_text()
    program = page.split("```python\n")[1].split("```")[0].replace("5050", str(port))
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=60)
    check(done.returncode == 0 and "TASK_RUNNING" in done.stdout and "TASK_FINISHED" in done.stdout, "the task of the documented scheduler has run", done.stdout, done.stderr)
    check(done.stdout.splitlines()[-1] + "\n```" in page, "the page shows the last update", done.stdout)


def sign_in():
    """In a cluster that demands authentication, a framework needs a principal, and --acls limits its roles."""
    users = {"credentials": [{"principal": "ann", "secret": "a"}, {"principal": "bob", "secret": "b"}]}
    rules = {"permissive": True, "register_frameworks": [{"principals": {"values": ["ann"]}, "roles": {"values": ["dev"]}},
                                                         {"principals": {"values": ["ann"]}, "roles": {"type": "NONE"}}],
             "use_secrets": [{"principals": {"type": "NONE"}, "secrets": {"values": ["prod/%"]}}]}
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump(users, file)
        file.flush()
        flags = [f"--credentials={file.name}", "--authenticate_http_readwrite", "--no-authenticate_http_readonly", f"--acls={json.dumps(rules)}"]
        with Cluster(flags, docker=False) as c:
            address = f"127.0.0.1:{c.port}"
            status, headers, _ = request(c.port, "POST", "/api/v1/scheduler", {})
            check((status, headers["WWW-Authenticate"]) == (401, 'Basic realm="mesos-master-scheduler"'), "a call without credentials gets 401", status, headers)
            check(refused(Scheduler(address, password="bob:b", principal="ann").subscribe)[0] == 400, "bob cannot subscribe with the principal ann")
            first = Scheduler(address, password="ann:a", role="ops").subscribe()
            check(first["type"] == "ERROR" and first["error"]["message"].startswith("Not authorized to "), "ann cannot subscribe with a forbidden role", first)
            s = Scheduler(address, password="ann:a", role="dev")
            check(s.subscribe()["type"] == "SUBSCRIBED", "ann can subscribe with her own role")
            check(refused(s.call, "UPDATE_FRAMEWORK", framework_info={**s.info, "role": "ops"})[0] == 403, "UPDATE_FRAMEWORK to a forbidden role gets 403")
            s.launch("hers")
            s.state("hers", "TASK_RUNNING")
            offer = s.offer()
            variable = {"name": "DB", "type": "SECRET", "secret": {"type": "REFERENCE", "reference": {"name": "./prod/db"}}}
            thief = task(offer, "thief", "env")
            thief["command"]["environment"] = {"variables": [variable]}
            s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [thief]}})
            s.state("thief", "TASK_ERROR")
            check("Not authorized to use the secret" in str(s.seen), "a task with a forbidden secret is refused", s.seen[-3:])
            s.headers = Scheduler(address, password="bob:b").headers
            check(refused(s.call, "TEARDOWN")[0] == 400, "bob cannot tear down ann's framework")


def main():
    with Cluster(docker=False, two_processes=True, agent_flags=['--executor_environment_variables={"SITE": "north"}']) as c:
        roles(f"127.0.0.1:{c.port}")
        s = launch_and_kill(f"127.0.0.1:{c.port}")
        invalid_tasks(s)
        reconcile(s)
        members_without_effect(c, s)
        bad_calls(s)
        s = fail_over(s)
        update(c, s)
        keep_alive(s)
        s.step_back()
        keep_data(s.address)
        groups_and_health(s.address)
        first_scheduler(c.port)
        masters_failover(c, s)
        teardown(c, s)
    sign_in()
    print("ok")


if __name__ == "__main__":
    main()
