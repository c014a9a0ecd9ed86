"""The longest turn of the master's loop during each reading route, with 100,000 tasks and then 10,000 jobs.

    routes.py [TASKS[/AGENTS] [WORD...]]    asks only the routes that contain one of the words"""
import os
import pathlib
import re
import subprocess
import sys
import time
import unittest.mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/integration"))

import cluster  # noqa: E402
import meter  # noqa: E402
import views  # noqa: E402

ALL = "embed=apps.tasks&embed=apps.counts&embed=apps.readiness&embed=apps.taskStats&embed=apps.lastTaskFailure"
# A large cluster has its table of services only when it is used. The request for Traefik makes the leader build it.
OF_TASKS = f"""
    /muster/status /muster/apps /muster/apps?since= /muster/apps?search=app /muster/apps/large /muster/apps/group-0/app-0 /muster/apps/pod
    /muster/versions/large /muster/deployments/DEPLOYMENT /muster/history /muster/nodes /muster/nodes/NODE
    /muster/tasks /muster/tasks?app=/large&offset=10000 /muster/tasks?node=NODE&ended=true /muster/tasks/TASK /muster/tasks/NAME
    /muster/tasks/TASK/usage /muster/tasks/NAME/usage /muster/frameworks /muster/frameworks/FRAMEWORK /muster/roles /muster/volumes /muster/orphans
    /muster/quotas /muster/rebalance /muster/secrets /muster/backup /muster/backup/ready
    /muster/traefik /muster/traefik?name=second /muster/services?view=problems /muster/services?view=brief /muster/services /muster/services?app=/service
    /muster/network /muster/network/why?from=/large&to=/service /muster/network/shared?name=proxy&group=/web /muster/schema /muster/openapi.json
    /metrics/prometheus / /ui /ui/apps /ui/socket
    /v2/apps?{ALL} /v2/apps/large?{ALL} /v2/tasks? /v2/deployments?embed=waitingFor /v1/endpoints/large
    /v2/groups?embed=group.groups&embed=group.pods&embed=group.apps&embed=group.apps.tasks&embed=group.apps.taskStats""".split()
# Marathon's patterns end in a tail that names many resources, so its routes are listed by their handlers.
OF_MARATHON = dict(pair.split("=", 1) for pair in """
    apps_list=/v2/apps app_get=/v2/apps/large app_tasks=/v2/apps/large/tasks app_versions=/v2/apps/large/versions app_version=/v2/apps/large/versions/VERSION
    group_star=/v2/apps/* group_tasks=/v2/apps/*/tasks group_get=/v2/groups group_apps=/v2/groups/apps group_versions=/v2/groups/versions
    group_version=/v2/groups/versions/VERSION pods_list=/v2/pods pods_status=/v2/pods/::status pod_get=/v2/pods/pod pod_status=/v2/pods/pod::status
    pod_versions=/v2/pods/pod::versions pod_version=/v2/pods/pod::versions/OF_POD deployments_list=/v2/deployments tasks_list=/v2/tasks
    queue_list=/v2/queue?embed=lastUnusedOffers events_stream=/v2/events subscriptions_list=/v2/eventSubscriptions info=/v2/info leader_get=/v2/leader
    plugins=/v2/plugins ping=/ping config=/config metrics_json=/metrics metrics_prometheus=/metrics/prometheus
    v1_apps=/v1/apps v1_search=/v1/apps/search?id=app v1_app_tasks=/v1/apps/large/tasks v1_tasks=/v1/tasks v1_endpoints=/v1/endpoints""".split())
# The Mesos port. views.py asks for its large answers, and makes the calls of the operator API.
OF_MESOS = """
    /health /version /flags /system/stats.json /files/debug /redirect /registry /registrar(1)/registry /stats.json /quota /weights
    /maintenance/schedule /maintenance/status /muster/directions""".split()
OF_JOBS = """
    /muster/status /metrics /metrics/prometheus /muster/jobs /muster/jobs/job-0 /muster/jobs/job-0/runs /muster/jobs/job-0/runs/none
    /v1/jobs?embed=activeRuns&embed=schedules&embed=history /v1/jobs/job-0 /v1/jobs/job-0/schedules /v1/jobs/job-0/schedules/none
    /v1/jobs/job-0/runs /v1/jobs/job-0/runs/none /v1/queue""".split()
OF_MESOS_WITH_JOBS = ["/metrics/snapshot", "/stats.json"]
STREAMS = {"/v2/events": [], "/ui/socket": ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="]}
# Routes that only change something, routes that an agent answers, files, and routes of the jobs' own port.
NOT_ASKED = re.compile(r"/ui/(exec|files)|/v2/(tasks/delete|queue/|deployments/)|/muster/apply|/\{rest|/(files/(browse|read|download)|logging|quota/)|"
                       r"/muster/(usage|reboot|nodes/\{id\}/(agent|reboot)|tasks/\{task\}/)|/info|/leader|/v1/metrics")


def patterns():
    """Yield the patterns in the plugins' tables of routes."""
    for source in ROOT.glob("plugins/api/*/*.c"):
        if source.parent.name in ("marathon", "muster", "jobs", "services", "secrets", "ui") and source.name in ("routes.c", "plugin.c"):
            yield from re.findall(r'(?:"GET", |\{"marathon", |^    \{)"(/[^"]*)",', source.read_text(), re.M)
    of_master = (ROOT / "plugins/api/mesos/routes.c").read_text().partition("endpoint of_agent[]")[0]
    for name, method in re.findall(r'\{"([^"]+)", mso_\w+, \w+\}(?:, "(\w+)")?', of_master):
        if method in ("", "GET"):
            yield "/" + name.replace("state.json", "state").replace("tasks.json", "tasks").replace("roles.json", "roles")


def forgotten():
    """The patterns and the handlers of Marathon's API that no request above reaches."""
    asked = [path.partition("?")[0] for path in (*OF_TASKS, *OF_MARATHON.values(), *OF_MESOS, *OF_JOBS, *views.PATHS)]
    missing = set(re.findall(r'\("GET", mrt_(\w+)\)', (ROOT / "plugins/api/marathon/routes.c").read_text())) - set(OF_MARATHON)
    for pattern in patterns():
        form = re.sub(r"\{\w+\}", "[^/]+", re.sub(r"\{\w+\.\.\.\}", ".+", re.sub(r"[()]", r"\\\g<0>", pattern)))
        if not NOT_ASKED.match(pattern) and not any(re.fullmatch(form, path) for path in asked):
            missing.add(pattern)
    return missing


def change(port, method, path, body):
    status, _, answer = cluster.request(port, method, path, body)
    cluster.check(status < 300, f"{method} {path}", answer)
    return answer


def furnish(port, tasks):
    """Add a pod, a service with a VIP, apps for Traefik, and a deployment that does not end. Return the values for the capital words in the paths."""
    small = {"cmd": "exec sleep 1000", "cpus": 0.01, "mem": 8}
    container = {"name": "main", "exec": {"command": {"shell": small["cmd"]}}, "resources": {"cpus": 0.01, "mem": 8}}
    pod = change(port, "POST", "/v2/pods", {"id": "/pod", "scaling": {"kind": "fixed", "instances": tasks // 50}, "containers": [container]})
    served = [{**small, "id": "/service", "instances": tasks // 10, "portDefinitions": [{"name": "http", "labels": {"VIP_0": "/vip:80"}}], "expose": [{"as": 80}]},
              *({**small, "id": f"/web/app-{n}", "instances": tasks // 2000, "portDefinitions": [{"name": "http"}],
                 "labels": {"traefik.enable": "true", f"traefik.http.routers.app-{n}.rule": f"Host(`app-{n}.example`)"}} for n in range(200))]
    change(port, "PUT", "/v2/apps", served)
    # Simulated agents do not start the containers of pods, so those instances stay staged.
    cluster.wait(lambda: len(cluster.request(port, "GET", "/v2/deployments")[2]) <= 1, "the services run", 60, 0.5)
    deployment = change(port, "PUT", "/v2/apps/large", {"cpus": 1000, "upgradeStrategy": {"minimumHealthCapacity": 1, "maximumOverCapacity": 0.0001},
                                                        "portDefinitions": [{"name": "http"}], "readinessChecks": [{"portName": "http"}]})
    task = change(port, "GET", "/muster/tasks?app=/large&limit=1", None)["tasks"][0]
    return {"TASK": task["id"], "NAME": task.get("name", task["id"]), "NODE": task["node"], "FRAMEWORK": task["framework"], "DEPLOYMENT": deployment["deploymentId"],
            "VERSION": deployment["version"], "OF_POD": pod["version"]}


def ask(ports, port, log, path):
    """Return the longest turn and the longest wait of another client in milliseconds, and the status and time of the answer."""
    time.sleep(0.11)  # for this long after a line, the master logs only turns that are still longer
    log.read()
    command = ["curl", "-sg", "-o", "/dev/null", "-m", "0.3" if path in STREAMS else "60", "-w", "%{http_code} in %{time_total} s", f"http://127.0.0.1:{ports[port]}{path}"]
    for header in ["Accept: text/plain"] if path.endswith("?") else STREAMS.get(path, []):
        command += ["-H", header]
    with views.Waits(ports["master"], pause=0.002) as waits:
        answer = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=path not in STREAMS).stdout
        if path == "/muster/traefik" and answer.startswith("503"):
            cluster.wait(lambda: cluster.request(ports[port], "GET", path)[0] == 200, "the table of services is built", 120, 0.5)
    turns = re.findall(r'long turn of the event loop.*processor_ms=(\d+).*work="?([^:]*)', log.read())
    turn, work = max(((int(ms), work) for ms, work in turns), default=(0, ""))
    return turn, waits.longest * 1000, answer + (f"; the turn ran {work}" if turn >= 10 else "")


def measure(table, tasks, words=()):
    cluster.check(not forgotten(), "every route is asked", forgotten())
    found = {}

    def ask_all(paths, suffix, port="marathon"):
        for path in paths:
            if not words or any(word in path + suffix for word in words):
                name = path.replace(ALL, "embed=...")[:44] + suffix
                turn, wait, answer = found[name] = ask(ports, port, log, re.sub("|".join(values), lambda word: values[word[0]], path))
                table.row(f"  {name}", f"{turn} ms", "", f"{answer}; another client waited {wait:.0f} ms")

    with unittest.mock.patch.dict(os.environ, MUSTER_LONG_TURN="1ms"), views.tasks_running(tasks) as (ports, pid):
        values = furnish(ports["marathon"], tasks)
        with open(f"/proc/{pid}/fd/2", encoding="utf-8", errors="replace") as log:
            ask_all(dict.fromkeys([*OF_TASKS, *OF_MARATHON.values()]), "")
            ask_all(OF_MESOS, "", "master")
            for first in range(0, tasks // 10, 1000):
                jobs = [{"id": f"job-{n}", "run": {"cmd": "true", "cpus": 0.1, "mem": 32}} for n in range(first, first + 1000)]
                status, _, answer = cluster.request(ports["marathon"], "POST", "/muster/jobs", {"jobs": jobs})
                cluster.check(status < 300, "the jobs are accepted", answer)
            ask_all(OF_JOBS, ", with jobs")
            ask_all(OF_MESOS_WITH_JOBS, ", with jobs", "master")
    worst = max(found, key=lambda name: found[name][0])
    table.row(f"longest turn during any reading route, {tasks} tasks", f"{found[worst][0]} ms", "< 20 ms", worst)
    worst = max(found, key=lambda name: found[name][1])
    table.row(f"longest wait during any reading route, {tasks} tasks", f"{found[worst][1]:.0f} ms", "", worst)


def run(table, quick):
    measure(table, 10_000 if quick else 100_000)


if __name__ == "__main__":
    task_count, _, agent_count = (sys.argv[1] if len(sys.argv) > 1 else "100000").partition("/")
    views.AGENTS = int(agent_count or views.AGENTS)
    measure(meter.Table(), int(task_count), sys.argv[2:])
