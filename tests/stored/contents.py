"""The apps of a stored set, and functions that read them from a master. make.py uses this with the old version, and stored.py with the current build."""
import re

import cluster
from cluster import check, request, wait

SLEEP = "exec sleep 100000"
CLOCK = {"id": "/clock", "cmd": "echo started; " + SLEEP, "cpus": 0.1, "mem": 32, "instances": 2, "labels": {"owner": "Zoë", "PATH": "a\"b\\c"},
         "constraints": [["rack", "LIKE", "r[0-9]"]], "maxLaunchDelaySeconds": 60}
SHOP = {"id": "/shop", "apps": [
            {"id": "web", "cmd": SLEEP, "cpus": 0.1, "mem": 32, "instances": 2, "env": {"GREETING": "Grüße\n\"aus\" Köln", "EMPTY": ""},
             "upgradeStrategy": {"minimumHealthCapacity": 1, "maximumOverCapacity": 0.5}, "killSelection": "OLDEST_FIRST", "dependencies": ["/shop/back/db"],
             "portDefinitions": [{"port": 10080, "name": "http", "protocol": "tcp", "labels": {"VIP_0": "/web:80"}}]}],
        "groups": [{"id": "back", "apps": [
            {"id": "db", "args": ["/bin/sleep", "100000"], "cpus": 0.2, "mem": 64, "disk": 10, "taskKillGracePeriodSeconds": 7, "constraints": [["hostname", "UNIQUE"]],
             "unreachableStrategy": {"inactiveAfterSeconds": 60, "expungeAfterSeconds": 120}},
            {"id": "image", "cmd": "serve", "cpus": 0.1, "mem": 32, "instances": 0, "fetch": [{"uri": "http://files.example/a.tgz", "extract": False}],
             "container": {"type": "DOCKER", "docker": {"image": "registry.example/serve:1", "forcePullImage": True},
                           "volumes": [{"containerPath": "/data", "hostPath": "/srv/data", "mode": "RW"}]}}]}]}
# The first instance fails, and the next one has to wait for an hour.
BROKEN = {"id": "/broken", "cmd": "exit 3", "cpus": 0.1, "mem": 32, "backoffSeconds": 3600, "maxLaunchDelaySeconds": 3600}
TOO_BIG = {"id": "/too-big", "cmd": SLEEP, "cpus": 1000, "mem": 32}

# These definitions use features that commit 9420823 does not have.
CHECKED = {"id": "/checked", "cmd": SLEEP, "cpus": 0.1, "mem": 32,
           "healthChecks": [{"protocol": "COMMAND", "command": {"value": "true"}, "intervalSeconds": 3600, "gracePeriodSeconds": 300, "maxConsecutiveFailures": 3}],
           "resourceLimits": {"cpus": 1, "mem": 64}}
SECRETIVE = {"id": "/secretive", "cmd": SLEEP, "cpus": 0.1, "mem": 32, "instances": 0, "env": {"PASSWORD": {"secret": "db"}}, "secrets": {"db": {"source": "db/password"}}}
EMPTY_GROUP = {"id": "/empty/inner"}
SUBSCRIBER = "http://127.0.0.1:9/events"

# These use features that commit 5b289aa does not have.
LEDGER = {"id": "/ledger", "cmd": "echo start >> data/log; " + SLEEP, "cpus": 0.1, "mem": 32,
          "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}
POD = {"id": "/site", "containers": [{"name": name, "exec": {"command": {"shell": SLEEP}}, "resources": {"cpus": 0.1, "mem": 32}} for name in ("web", "writer")]}
# These use features that commit ddc266ff does not have. The agent has no secrets, so only the pod runs.
KEY = {"key": {"source": "/shop/key"}}
KEYED = {"id": "/keyed", "instances": 0, "secrets": KEY, "container": {
    "type": "DOCKER", "docker": {"image": "registry.example/serve:1", "pullConfig": {"secret": "key"}},
    "volumes": [{"containerPath": "key.pem", "secret": "key"}, {"containerPath": "/data", "hostPath": "/srv/data", "mode": "RW"}]}}
CONFINED = {"id": "/confined", "cmd": "true", "instances": 0, "container": {"type": "MESOS", "linuxInfo": {"boundingCapabilities": ["KILL"], "ipcInfo": {"shmSize": 8}}}}
CONFINED_POD = {"id": "/cell", "scaling": {"kind": "fixed", "instances": 0}, "linuxInfo": {"ipcInfo": {"mode": "PRIVATE"}}, "containers": [
    {"name": "one", "exec": {"command": {"shell": "true"}}, "resources": {"cpus": 0.1, "mem": 32}, "linuxInfo": {"effectiveCapabilities": []}}]}
RESIDENT_POD = {"id": "/journal", "volumes": [{"name": "data", "persistent": {"size": 10}}], "containers": [
    {"name": "writer", "exec": {"command": {"shell": LEDGER["cmd"]}}, "resources": {"cpus": 0.1, "mem": 32},
     "volumeMounts": [{"name": "data", "mountPath": "data"}], "endpoints": [{"name": "web", "hostPort": 0, "protocol": ["http"]}]}]}
EXPOSED = {"id": "/exposed", "cmd": "true", "instances": 0, "portDefinitions": [{"name": "http"}, {}],
           "expose": [{"port": "http", "as": 80, "public": 8000, "host": "shop.example.org", "path": "/api"}, {"port": 1, "protocol": "tcp"}]}
FAILOVER = [{"id": "/quick", "cmd": "true", "instances": 0, "quickFailover": True, "keepSpread": True}, {"id": "/once", "cmd": "true", "instances": 0, "neverTwice": True}]
FILED = {"id": "/filed", "cmd": "exec ./start", "cpus": 0.1, "mem": 32, "backoffSeconds": 3600,
         "files": [{"path": "start", "mode": "0755", "text": "#!/bin/sh\n# Grüße, in a text that is too long for a report\nexec sleep 100000\n"}, {"path": "a/b", "base64": "AP8K"}]}
RECEIVER_PORT = 8099
SECRETS_KEY = "5ec2e75" * 9 + "0"
VAULT = {"id": "/vault", "cmd": "echo $PASSWORD $(cat password note); exec sleep 100000", "instances": 0, "cpus": 0.1, "mem": 32,
         "env": {"PASSWORD": {"secret": "db"}}, "secrets": {"db": {"source": "/vault/db"}},
         "files": [{"path": "password", "secret": "vault/db", "mode": "0400"}, {"path": "note", "text": "!"}]}
TEAM = {"id": "/team", "enforceRole": True, "apps": [{**LEDGER, "id": "books"}]}
SETTINGS = [("/weights", "PUT", [{"role": "batch", "weight": 2.5}]),
            ("/api/v1", "POST", {"type": "UPDATE_QUOTA", "update_quota": {"quota_configs": [{"role": "batch", "limits": {"cpus": {"value": 2}}}]}}),
            ("/maintenance/schedule", "POST", {"windows": [{"machine_ids": [{"hostname": "spare"}], "unavailability": {"start": {"nanoseconds": 4 * 10 ** 18}}}]})]

# For each master: its own port and Marathon's port. The replicated log of three masters stores the masters' own ports in its list of members.
MASTER_PORTS = [(5050, 8080), (5060, 8090), (5070, 8100)]
# The first attempt of kept.dump ends with its host, and the second one prints the data of /ledger.
JOBS = [{"id": "kept.rare", "run": {"cmd": "exit 3"}, "schedules": [{"id": "leap", "cron": "0 3 29 2 *", "timezone": "Europe/Berlin", "concurrencyPolicy": "FORBID"}]},
        {"id": "kept.after", "dependencies": [{"id": "kept.rare"}], "run": {"cmd": "true", "timeLimitSeconds": 60, "files": [{"path": "note", "text": "kept"}]}},
        {"id": "kept.dump", "run": {"cmd": "head -1 data/log; " + SLEEP, "like": "/ledger", "likeVolumes": True, "restart": {"policy": "ON_FAILURE", "retries": 1}}}]
AGENT_FLAGS = ["--attributes=rack:r2", "--containerizers=mesos", "--resources=cpus:4;mem:2048;disk:1000;ports:[31000-31099]"]

# These members of an app describe the current state, and not stored data.
VOLATILE = {"tasksStaged", "tasksRunning", "tasksHealthy", "tasksUnhealthy", "tasks", "taskStats", "readinessCheckResults"}


def accepted(port, method, path, body):
    def answered():
        status, _, value = request(port, method, path, body)
        check(status not in (400, 404, 409, 422), f"{method} {path} is not refused", status, value)
        return status in (200, 201)
    wait(answered, f"{method} {path} succeeds")


def get(port, path):
    status, _, value = request(port, "GET", path)
    check(status == 200, f"GET {path}", status, value)
    return value


def group_names(group):
    return [group["id"]] + [name for inner in group["groups"] for name in group_names(inner)]


def read(port):
    """All stored data that the master's API shows. Items are keyed by their ids, so that differences() can name the item that differs."""
    apps = {a["id"]: a for a in get(port, "/v2/apps?embed=apps.lastTaskFailure&embed=apps.muster")["apps"]}
    versions = {name: get(port, f"/v2/apps{name}/versions")["versions"] for name in apps}
    return {"apps": apps,
            "versions": {name: {v: get(port, f"/v2/apps{name}/versions/{v}?embed=app.muster") for v in versions[name]} for name in apps},
            "groups": sorted(group_names(get(port, "/v2/groups"))),
            "enforceRole": {g["id"]: g.get("enforceRole", False) for g in get(port, "/v2/groups")["groups"]},
            "deployments": {d["id"]: {k: d[k] for k in ("version", "affectedApps")} for d in get(port, "/v2/deployments")},
            "tasks": {t["id"]: {k: t[k] for k in ("appId", "slaveId", "host", "ports", "version", "stagedAt", "startedAt")} for t in get(port, "/v2/tasks")["tasks"]}}


def releases(port, name):
    """The numbers and results of an app's versions, newest first. A failed release adds its failure and the phase of its deployment.

    An app with `release.before` adds the run that it waits for, and whether it is in the launch queue."""
    def failure(v):
        return [v["failure"], get(port, "/muster/apps" + name).get("deployment", {}).get("phase")] if "failure" in v else []

    def awaited_run():
        texts = [d["waitingFor"] for d in get(port, "/v2/deployments?embed=waitingFor") if name in d["affectedApps"]]
        return re.findall(r"the job \S+, whose run \w+", texts[0]) if texts else ["none"]
    found = [[v["number"], v.get("release"), *failure(v)] for v in get(port, "/muster/versions" + name)["versions"]]
    if "before" in get(port, "/muster/apps" + name)["definition"].get("release", {}):
        found.append([wait(awaited_run, "the jobs are loaded"), any(q["app"]["id"] == name for q in get(port, "/v2/queue")["queue"])])
    return found


def pinned(port):
    app = get(port, "/muster/apps/pinned")
    return {"images": app["images"], "expose": app["definition"]["expose"], "versions": [v["images"] for v in get(port, "/muster/versions/pinned")["versions"]]}


def watched(port):
    app = get(port, "/muster/apps/watched")
    return {"release": app["definition"]["release"], "author": get(port, "/muster/deployments/" + app["deployment"]["id"])["author"],
            "versions": [[v["author"], {k: v["traffic"][k] for k in ("verdict", "new", "old")} if "traffic" in v else None] for v in get(port, "/muster/versions/watched")["versions"]]}


def jobs(port):
    """The definitions and runs of all jobs. What a run waits for is not stored, and a schedule adds runs as the years pass."""
    def runs(job):
        return [{k: v for k, v in run.items() if k != "waitsFor"} for run in get(port, f"/muster/jobs/{job}/runs")["runs"] if run["cause"] != "schedule"]
    stored = ("definition", "version", "successCount", "failureCount", "lastSuccessAt", "lastFailureAt")
    return {job["id"]: {**{k: job[k] for k in stored}, "runs": runs(job["id"])} for job in get(port, "/muster/jobs")["jobs"]}


def agents(port):
    """The agents in the master's registry, whether they have registered again or not."""
    _, _, value = request(port, "GET", "/slaves")
    return {a["id"]: a["hostname"] for a in value["slaves"] + value["recovered_slaves"]}


def pods_and_settings(port):
    """Data that commit 5b289aa does not have. `port` is the leader's own port."""
    return {"pods": {p["id"]: p for p in get(port, "/v2/pods")}, "settings": {path: get(port, path) for path in ("/weights", "/quota", "/maintenance/schedule")}}


def shared_volumes(port):
    """The shared volumes of the agents, and of the tasks that have or had one."""
    state = request(port, "POST", "/api/v1", {"type": "GET_STATE"})[2]["get_state"]
    holders = {a["agent_info"]["id"]["value"]: a["total_resources"] for a in state["get_agents"].get("agents", [])}
    holders.update({t["task_id"]["value"]: t["resources"] for kind in ("tasks", "completed_tasks") for t in state["get_tasks"].get(kind, [])})
    return {name: [r["disk"] for r in resources if "shared" in r] for name, resources in holders.items() if any("shared" in r for r in resources)}


def containers(agent_port):
    """What the agent knows about the containers of the framework "nest": the id and the pid in each task's TASK_RUNNING."""
    state = request(agent_port, "POST", "/api/v1", {"type": "GET_STATE"})[2]["get_state"]
    ids = [f["framework_info"]["id"] for f in state["get_frameworks"]["frameworks"] if f["framework_info"]["name"] == "nest"]

    def running(t):
        status = next(s["container_status"] for s in t["statuses"] if s["state"] == "TASK_RUNNING")
        return [status["container_id"], status["executor_pid"]]
    return {t["task_id"]["value"]: running(t)
            for kind in ("launched_tasks", "terminated_tasks") for t in state["get_tasks"][kind] if t["framework_id"] in ids}


def differences(want, got, path=""):
    """Yield each part of `want` that is missing or different in `got`. Additional members in `got` are fine, because newer versions may report more."""
    if isinstance(want, dict) and isinstance(got, dict):
        for key, value in want.items():
            if key in VOLATILE and path.startswith("/apps/"):
                continue
            if key not in got:
                yield f"{path}/{key} is missing"
            else:
                yield from differences(value, got[key], f"{path}/{key}")
    elif isinstance(want, list) and isinstance(got, list) and len(want) == len(got):
        for i, (a, b) in enumerate(zip(want, got)):
            yield from differences(a, b, f"{path}/{i}")
    elif want != got:
        yield f"{path} was {want!r}, is {got!r}"


def is_up(port):
    """Return true if a master leads and has read its registry."""
    try:
        return request(port, "GET", "/v2/apps", timeout=5)[0] == 200
    except (OSError, cluster.http.client.HTTPException):
        return False
