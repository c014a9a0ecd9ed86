"""Mesos' v1 operator API on a master, call by call as its documentation shows them, in JSON and protobuf."""
import http.client
import json
import pathlib
import subprocess
import urllib.parse

from access import basic, files, signed_in
from cluster import MUSTER, Cluster, check, main, request, wait
from v1_scheduler import Scheduler

PROTOBUF = "application/x-protobuf"


def v1(port, kind, part=None, path="/api/v1", **headers):
    """(status, the part of the answer that belongs to the call, or its text)"""
    call = {"type": kind}
    if part is not None:
        call[kind.lower()] = part
    status, _, answer = request(port, "POST", path, call, headers)
    if status != 200 or not answer:
        return status, answer
    check(answer["type"] == kind, "the answer has the type of the call", answer)
    return status, answer.get(kind.lower(), {})


def good(port, kind, part=None, want=200):
    status, answer = v1(port, kind, part)
    check(status == want, kind, part, status, answer)
    return answer


def named(value):
    return {"value": value}


def field(number, data):
    """A field of protobuf: a number, or a text or message. Numbers below 128 have one byte."""
    tag = number << 3 | (0 if isinstance(data, int) else 2)
    head = bytes([tag]) if tag < 128 else bytes([tag & 127 | 128, tag >> 7])
    return head + (bytes([data]) if isinstance(data, int) else bytes([len(data)]) + data)


def send_protobuf(port, body):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request("POST", "/api/v1", body, {"Content-Type": PROTOBUF, "Accept": PROTOBUF})
        answer = connection.getresponse()
        return answer.status, answer.getheader("Content-Type"), answer.read()
    finally:
        connection.close()


def a_master_reports_its_health_version_flags_and_metrics():
    with Cluster(docker="") as c:
        check(good(c.port, "GET_HEALTH") == {"healthy": True}, "GET_HEALTH reports a healthy master")
        check(v1(c.port, "GET_HEALTH", path="/master/api/v1/")[0] == 200, "the API also answers at /master/api/v1/")
        check_versions(c)
        flags = {f["name"]: f["value"] for f in good(c.port, "GET_FLAGS")["flags"]}
        check(flags["port"] == str(c.port), "GET_FLAGS has the master's port", flags)
        metrics = {m["name"]: m["value"] for m in good(c.port, "GET_METRICS", {"timeout": {"nanoseconds": 5000000000}})["metrics"]}
        check(metrics["master/elected"] == 1.0, "GET_METRICS shows that the master is elected", metrics)
        good(c.port, "SET_LOGGING_LEVEL", {"level": 1, "duration": {"nanoseconds": 60000000000}})
        check(good(c.port, "GET_LOGGING_LEVEL") == {"level": 1}, "GET_LOGGING_LEVEL shows the new level")
        # GET_HEALTH in protobuf: the type is field 1, and the answer has the health in field 2.
        check(send_protobuf(c.port, field(1, 1)) == (200, PROTOBUF, field(1, 1) + field(2, field(1, 1))), "GET_HEALTH works in protobuf")
        check_lenient_requests(c)


def check_lenient_requests(c):
    """Paths below endpoints, repeated headers and wrong methods, as in Mesos."""
    for port in c.port, c.agent_port:
        check(v1(port, "GET_HEALTH", path="/api/v1/operator") == (200, {"healthy": True}), "the path of pymesos is /api/v1")
        check(request(port, "GET", "//state/x/y")[2]["pid"] == request(port, "GET", "/state")[2]["pid"], "a path below /state is /state")
        # Names that differ in case become two lines.
        check(v1(port, "GET_HEALTH", **{"accept": "text/html", "Accept": "application/json"})[0] == 200, "the last Accept counts")
        check(v1(port, "GET_HEALTH", **{"Content-Type": "application/recordio", "content-type": "application/json"})[0] == 200, "the last Content-Type counts")
        check(request(port, "GET", "/files/download?path=/nothing")[::2] == (404, "404 Not Found."), "a missing download has a text")
    check(v1(c.port, "GET_HEALTH", **{"Content-Encoding": "UTF-8"})[0] == 200, "a charset as the encoding does no harm")
    good(c.port, "UPDATE_MAINTENANCE_SCHEDULE", {"schedule": {"widnows": []}})
    text = "'update_maintenance_schedule.schedule.widnows' has no effect"
    wait(lambda: text in c.processes[0].log.read_text(), "the master logs a misspelt member")
    for accept, want in (("application/json;q=0, */*", PROTOBUF), ("*/*;q=0, Application/JSON ; charset=utf-8; q=0.5", "application/json"),
                         ("application/json; Q=0.00,application/*;q=0.1", PROTOBUF), ("application/*;q=0", "text/plain; charset=utf-8")):
        got = request(c.port, "POST", "/api/v1", {"type": "GET_HEALTH"}, {"Accept": accept})[1]["Content-Type"]
        check(got == want, "the closest range of Accept decides", accept, got)
    for port, path in (c.port, "/api/v1/scheduler/x"), (c.agent_port, "/api/v1/executor/x"):
        status, _, text = request(port, "POST", path, {"type": "GET_HEALTH"})
        check(status == 400, "the longest endpoint answers", path, status, text)
    for path in "/muster/apps-x", "/muster/nodes/a/b/c/d", "/registry/x", "/redirect/x", "/state/../health":
        check(request(c.port, "GET", path)[0] == 404, "other paths stay unknown", path)
    for port, method, path, allow in ((c.port, "PUT", "/quota", "GET, POST, DELETE"), (c.port, "GET", "/master/machine/down/x", "POST"),
                                      (c.agent_port, "GET", "/api/v1/executor", "POST")):
        status, headers, text = request(port, method, path)
        want = f"405 Method Not Allowed. Expecting one of {{ '{allow}' }}, but received '{method}'.".replace(allow, allow.replace(", ", "', '"), 1)
        check((status, headers["Allow"], text) == (405, allow, want), "a wrong method gets the answer of Mesos", path, status, headers, text)
    check(request(c.port, "GET", "/quota/")[0] == 200 and request(c.port, "DELETE", "/quota")[0] == 400, "only DELETE needs a role")
    check(request(c.port, "POST", "/teardown", "frameworkId=%")[::2] == (400, "Unable to decode 'frameworkId' in the request body: write '%' as '%25'"), "a bad escape is named")
    check(request(c.port, "HEAD", "/")[0] == 200 and 'src="ui/files/start.js"' in request(c.port, "GET", "/")[2], "a load balancer gets 200 at /")
    check(request(c.port, "GET", "/", headers={"Accept": "text/html,*/*"})[1]["Location"] == "ui/", "a browser is sent to the page")


def check_versions(c):
    """Clients choose their behaviour by `version`, so it is a version of Mesos in every answer."""
    def get(port, path):
        return request(port, "GET", path)[2]
    own = get(c.port, "/muster/status")["version"]
    agent = wait(lambda: get(c.port, "/slaves")["slaves"], "the agent has registered")[0]
    master = good(c.port, "GET_MASTER")["master_info"]
    places = {"/slaves": agent, "GET_MASTER": master, "GET_AGENTS": good(c.port, "GET_AGENTS")["agents"][0],
              "/registrar(1)/registry": get(c.port, "/registrar(1)/registry")["master"]["info"]}
    for who, port in ("master", c.port), ("agent", agent["port"]):
        places[f"GET_VERSION of the {who}"] = good(port, "GET_VERSION")["version_info"]
        places.update({f"{path} of the {who}": get(port, path) for path in ("/version", "/state")})
    for name, place in places.items():
        check((place["version"], place["muster_version"]) == ("1.11.0", own) and own != "1.11.0", f"{name} has the versions of Mesos and of Muster", place)
    build = subprocess.run([MUSTER, "--version"], capture_output=True, text=True).stdout.split()[1].partition("+")[2]
    stamp = pathlib.Path(MUSTER).parent / "core/build-name"
    check(build == stamp.read_text().strip(), "--version has the name of the build", build)
    shown = [place.get("muster_build", "") for name, place in places.items() if name.startswith("/")]
    shown += [one.get("build", "") for one in (get(c.port, "/muster/status"), get(c.port, "/muster/nodes")["nodes"][0])]
    check(set(shown) == {build}, "so have the answers of the master and the agent", shown)
    check(places["/state of the master"]["capabilities"] == [one["type"] for one in master["capabilities"]] == ["AGENT_UPDATE", "AGENT_DRAINING", "QUOTA_V2"],
          "/state and GET_MASTER name the master's capabilities", master)


def a_framework_is_torn_down():
    with Cluster(docker="") as c:
        for form in "JSON", "protobuf":
            s = Scheduler(f"127.0.0.1:{c.port}")
            framework = s.subscribe()["subscribed"]["framework_id"]["value"]
            if form == "JSON":
                good(c.port, "TEARDOWN", {"framework_id": named(framework)})
            else:
                status, _, text = send_protobuf(c.port, field(1, 31) + field(16, field(1, field(1, framework.encode()))))
                check(status == 200, "TEARDOWN works in protobuf", status, text)
            s.ended()
        check(v1(c.port, "TEARDOWN", {"framework_id": named("nope")}) == (400, "No framework found with specified ID"), "TEARDOWN of an unknown framework gets 400")


def an_agent_is_marked_gone():
    with Cluster(docker="", two_processes=True) as c:
        _, _, state = request(c.port, "GET", "/state")
        check(v1(c.port, "MARK_AGENT_GONE", {"agent_id": named("nope")}) == (404, "Agent 'nope' not found"), "MARK_AGENT_GONE of an unknown agent gets 404")
        good(c.port, "MARK_AGENT_GONE", {"agent_id": named(state["slaves"][0]["id"])})
        wait(lambda: not request(c.port, "GET", "/slaves")[2]["slaves"], "the agent is gone")


def get_calls_show_tasks_frameworks_agents_and_roles():
    with Cluster(docker="", agent_flags=["--attributes=rack:r1"]) as c:
        c.accepted("POST", "/v2/apps", {"id": "web", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32, "env": {"KEY": "not-for-operators"}})
        task = c.wait_running("web", 1)[0]["id"]
        state = good(c.port, "GET_STATE")
        check("not-for-operators" not in str(state), "GET_STATE hides the environment of tasks, which may hold secrets", state)
        shown = state["get_tasks"]["tasks"][0]
        check(shown["task_id"] == named(task) and shown["state"] == "TASK_RUNNING" and shown["statuses"], "GET_STATE shows the running task", shown)
        check(state["get_tasks"]["completed_tasks"] == [] and state["get_executors"]["executors"] == [], "GET_STATE includes empty lists", state)
        framework, agent = state["get_frameworks"]["frameworks"][0], state["get_agents"]["agents"][0]
        check(framework["framework_info"]["name"] == "marathon" and framework["active"], "GET_STATE shows the active framework marathon", framework)
        check(agent["agent_info"]["id"] == shown["agent_id"] and agent["active"] and agent["total_resources"][0]["role"] == "*", "GET_STATE shows the task's agent with its resources", agent)
        for kind, member in ("GET_TASKS", "get_tasks"), ("GET_AGENTS", "get_agents"), ("GET_FRAMEWORKS", "get_frameworks"):
            check(good(c.port, kind).keys() == state[member].keys(), kind)
        check(good(c.port, "GET_ROLES")["roles"][0]["frameworks"] == [framework["framework_info"]["id"]], "GET_ROLES lists the framework in its role")
        check(good(c.port, "GET_MASTER")["master_info"]["port"] == c.port, "GET_MASTER has the master's port")
        check(good(c.port, "GET_EXECUTORS") == {"executors": []}, "GET_EXECUTORS lists no executor for command tasks")
        check(good(c.port, "GET_OPERATIONS") == {}, "GET_OPERATIONS is empty")
        check(good(c.port, "GET_MAINTENANCE_SCHEDULE") == {"schedule": {}} and good(c.port, "GET_MAINTENANCE_STATUS") == {"status": {}}, "the maintenance schedule and status are empty")


def weights_and_quotas_are_set_and_read():
    with Cluster(docker="") as c:
        good(c.port, "UPDATE_WEIGHTS", {"weight_infos": [{"role": "eng", "weight": 2.0}]})
        check(good(c.port, "GET_WEIGHTS") == {"weight_infos": [{"role": "eng", "weight": 2.0}]}, "GET_WEIGHTS shows the new weight")
        config = {"role": "eng", "guarantees": {"cpus": named(1.0)}, "limits": {"cpus": named(2.0), "mem": named(512.0)}}
        good(c.port, "UPDATE_QUOTA", {"quota_configs": [config]})
        status = good(c.port, "GET_QUOTA")["status"]
        check(status["configs"] == [config], "GET_QUOTA shows the new quota", status)
        check(status["infos"] == [{"role": "eng", "guarantee": [{"name": "cpus", "type": "SCALAR", "scalar": named(1.0)}]}], "GET_QUOTA also has the old form, infos", status)
        good(c.port, "REMOVE_QUOTA", {"role": "eng"})
        check(good(c.port, "GET_QUOTA") == {"status": {}}, "GET_QUOTA is empty after REMOVE_QUOTA")
        check(v1(c.port, "REMOVE_QUOTA", {"role": "eng"})[0] == 400, "a second REMOVE_QUOTA gets 400")


def acls_limit_what_a_principal_sees_and_changes():
    acls = {"get_endpoints": [{"principals": {"type": "NONE"}, "paths": {"values": ["/metrics/snapshot"]}}],
            "view_frameworks": [{"principals": {"values": ["ops"]}, "users": {"type": "ANY"}}, {"principals": {"type": "ANY"}, "users": {"type": "NONE"}}],
            "teardown_frameworks": [{"principals": {"values": ["ops"]}, "framework_principals": {"type": "ANY"}},
                                    {"principals": {"type": "ANY"}, "framework_principals": {"type": "NONE"}}]}
    with files(users="ops o-secret\nben b-secret\n", acls=json.dumps(acls)) as f, signed_in("ops", "o-secret"):
        with Cluster(docker="", flags=["--authenticate_http_readwrite", "--no-authenticate_http_readonly", f"--credentials={f['users']}", f"--http_credentials={f['users']}",
                                       f"--acls={f['acls']}"]) as c:
            framework = good(c.port, "GET_FRAMEWORKS")["frameworks"][0]["framework_info"]["id"]
            ben = basic("ben", "b-secret")
            check(v1(c.port, "GET_FRAMEWORKS", **ben) == (200, {"frameworks": [], "completed_frameworks": []}), "Ben sees no framework")
            check(v1(c.port, "TEARDOWN", {"framework_id": framework}, **ben)[0] == 403, "Ben may not tear down a framework")
            check(v1(c.port, "GET_HEALTH", Authorization="Basic bm9ib2R5Ong=")[0] == 401, "an unknown user gets 401")
            check(v1(c.port, "GET_HEALTH", path="/api/v1/operator", Authorization="Basic bm9ib2R5Ong=")[0] == 401, "also below /api/v1")
            check(v1(c.port, "TEARDOWN", {"framework_id": framework}, **ben, authorization=basic("ops", "o-secret")["Authorization"])[0] == 403,
                  "a second Authorization does not count")
            for path in "/metrics/snapshot", "/metrics/snapshot/x", "//master//metrics/snapshot", "/metrics/snapshot/" + "x" * 2000:
                check(request(c.port, "GET", path)[0] == 403, "the rule for an endpoint holds below it", path)
            check(request(c.port, "GET", "/files/debug/x")[0] == 200, "other endpoints stay open")


def an_operation_is_listed_until_its_framework_acknowledges_it():
    with Cluster(docker="") as c:
        s = Scheduler(f"127.0.0.1:{c.port}", roles=["eng"], capabilities=[{"type": "MULTI_ROLE"}, {"type": "RESERVATION_REFINEMENT"}])
        s.subscribe()
        offer = s.offer()
        cpu = {"name": "cpus", "type": "SCALAR", "scalar": named(1), "reservations": [{"type": "DYNAMIC", "role": "eng"}], "allocation_info": {"role": "eng"}}
        s.accept(offer, {"type": "RESERVE", "id": named("op"), "reserve": {"resources": [cpu]}})
        status = s.event("UPDATE_OPERATION_STATUS")["update_operation_status"]["status"]
        listed = good(c.port, "GET_OPERATIONS")["operations"]
        info = {"type": "RESERVE", "id": named("op"), "reserve": {"resources": [cpu]}}
        check([(o["info"], o["latest_status"], o["statuses"]) for o in listed] == [(info, status, [status])], "GET_OPERATIONS lists the operation with its status", listed)
        listed = good(c.agent_port, "GET_OPERATIONS")["operations"]
        check([(o["info"]["id"], o["latest_status"]) for o in listed] == [(named("op"), status)], "the agent lists the operation too", listed)
        offers = wait(lambda: [o for f in good(c.port, "GET_FRAMEWORKS")["frameworks"] for o in f.get("offers", [])], "GET_FRAMEWORKS shows the next offer")
        check([r["reservations"] for r in offers[0]["resources"] if "reservations" in r] == [cpu["reservations"]], "the offer has the dynamic reservation", offers)
        s.call("ACKNOWLEDGE_OPERATION_STATUS", agent_id=offer["agent_id"], uuid=status["uuid"]["value"], operation_id=named("op"))
        wait(lambda: good(c.port, "GET_OPERATIONS") == good(c.agent_port, "GET_OPERATIONS") == {}, "GET_OPERATIONS is empty after the acknowledgement")


def too_many_resources_are_a_bad_request():
    with Cluster(docker="") as c:
        agent = request(c.port, "GET", "/slaves")[2]["slaves"][0]["id"]
        cpu = {"name": "cpus", "type": "SCALAR", "scalar": named(0.001), "reservations": [{"type": "DYNAMIC", "role": "eng"}]}
        status, text = v1(c.port, "RESERVE_RESOURCES", {"agent_id": named(agent), "resources": [cpu] * 501})
        check(status == 400 and "More than 500 resources" in text, "a request with 501 resources gets 400", status, text)


def form(port, path, **fields):
    return request(port, "POST", path, urllib.parse.urlencode(fields), {"Content-Type": "application/x-www-form-urlencoded"})[::2]


def the_old_http_endpoints_work_like_the_v1_calls():
    with Cluster(docker="") as c:
        def ask(method, path, body=None, want=200):
            status, _, answer = request(c.port, method, path, body)
            check(status == want, f"{method} {path}", status, answer)
            return answer

        check((ask("GET", "/quota"), ask("GET", "/weights"), ask("GET", "/maintenance/schedule"), ask("GET", "/master/maintenance/status")) == ({}, [], {}, {}),
              "quotas, weights and maintenance are empty at first")
        ask("PUT", "/weights", [{"role": "eng", "weight": 2.5}])
        check(ask("GET", "/weights") == [{"weight": 2.5, "role": "eng"}], "/weights shows the new weight")
        ask("POST", "/quota", {"role": "eng", "guarantee": [{"name": "cpus", "type": "SCALAR", "scalar": named(1)}]})
        check(ask("GET", "/quota")["configs"] == [{"role": "eng", "guarantees": {"cpus": named(1.0)}, "limits": {"cpus": named(1.0)}}], "/quota shows the new quota")
        registry = ask("GET", "/registrar(1)/registry")
        check(registry["weights"] == [{"info": {"role": "eng", "weight": 2.5}}] and registry["quota_configs"][0]["limits"] == {"cpus": named(1.0)} and
              len(registry["slaves"]["slaves"]) == 1, "the registry shows the weight, the quota and the agent", registry)
        ask("DELETE", "/quota/eng")
        ask("DELETE", "/quota/eng", want=400)
        machine = {"hostname": "other", "ip": "10.0.0.9"}
        ask("POST", "/machine/down", [machine], want=400)
        windows = {"windows": [{"machine_ids": [machine], "unavailability": {"start": {"nanoseconds": 1}, "duration": {"nanoseconds": 60000000000}}}]}
        ask("POST", "/maintenance/schedule", windows)
        check(ask("GET", "/maintenance/schedule") == windows, "/maintenance/schedule shows the new schedule")
        ask("POST", "/machine/down", [machine])
        check(ask("GET", "/maintenance/status") == {"down_machines": [machine]}, "the machine is down")
        ask("POST", "/machine/up", [machine])
        # A body must not be able to inject further members into the operator call that the master builds from it.
        ask("POST", "/machine/up", '[]}, "type": "TEARDOWN", "x": {"y": []', want=400)

        agent = request(c.port, "GET", "/slaves")[2]["slaves"][0]["id"]
        reserved = json.dumps([{"name": "cpus", "type": "SCALAR", "scalar": named(1), "reservations": [{"type": "DYNAMIC", "role": "eng"}]}])
        check(form(c.port, "/reserve", slaveId=agent, resources=reserved) == (202, ""), "/reserve")
        wait(lambda: "eng" in request(c.port, "GET", "/slaves")[2]["slaves"][0]["reserved_resources"], "the cpu is reserved")
        check(form(c.port, "/unreserve", slaveId=agent, resources=reserved) == (202, ""), "/unreserve")
        check(form(c.port, "/reserve", resources=reserved) == (400, "Missing 'slaveId' query parameter in the request body"), "/reserve without slaveId gets 400")
        check(form(c.port, "/teardown") == (400, "Missing 'frameworkId' query parameter in the request body"), "/teardown without frameworkId gets 400")
        s = Scheduler(f"127.0.0.1:{c.port}")
        check(form(c.port, "/master/teardown", frameworkId=s.subscribe()["subscribed"]["framework_id"]["value"]) == (200, ""), "/teardown")
        s.ended()

        check(ask("GET", "/logging/toggle") == 0, "the logging level is 0 at first")
        ask("GET", "/logging/toggle?level=1", want=400)
        ask("GET", "/logging/toggle?level=1&duration=10mins")
        check(ask("GET", "/logging/toggle") == 1, "/logging/toggle raises the logging level")
        stats = ask("GET", "/stats.json")
        check(stats["activated_slaves"] == 1 and stats["elected"] == 1 and "master/elected" in stats, "/stats.json has the old and the new metric names", stats)


if __name__ == "__main__":
    main(the_old_http_endpoints_work_like_the_v1_calls, an_operation_is_listed_until_its_framework_acknowledges_it,
         get_calls_show_tasks_frameworks_agents_and_roles, weights_and_quotas_are_set_and_read, acls_limit_what_a_principal_sees_and_changes,
         a_master_reports_its_health_version_flags_and_metrics, a_framework_is_torn_down, an_agent_is_marked_gone, too_many_resources_are_a_bad_request)
