"""An operator drains a host while clients use the apps, and the leading master dies in the middle. Run under with-zookeeper 3.

No request fails, no app falls below its minimum of healthy instances, and at the end no task is on the host."""
import collections
import http.client
import json
import os
import random
import subprocess
import threading
import time

import cluster
from cluster import check, request, wait
from ha_cluster import HaCluster

# Like any good server behind a load balancer, this server keeps running after SIGTERM until it has had no request for 4 seconds.
SERVER = """exec python3 -c '
import http.server, os, signal, threading, time
last = 0
def end(*_):
    rest = last + 4 - time.monotonic()
    threading.Timer(rest, end).start() if rest > 0 else os._exit(0)
def stop(*_):
    global last
    last = time.monotonic()
    end()
signal.signal(signal.SIGTERM, stop)
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        global last
        last = time.monotonic()
        self.send_response(200)
        self.send_header("Content-Length", "3")
        self.end_headers()
        self.wfile.write(b"ok\\n")
    def log_message(self, *_): pass
class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128
Server(("", int(os.environ["PORT0"])), Handler).serve_forever()'"""
CHECK = {"protocol": "HTTP", "path": "/", "gracePeriodSeconds": 60, "intervalSeconds": 1, "timeoutSeconds": 60, "maxConsecutiveFailures": 30}
BASE = {"cmd": SERVER, "cpus": 0.1, "mem": 48, "healthChecks": [CHECK], "taskKillGracePeriodSeconds": 60}
APPS = {  # each with the number of instances that must always be healthy
    "/web": ({**BASE, "id": "/web", "instances": 6}, 6),
    "/exact": ({**BASE, "id": "/exact", "instances": 3, "upgradeStrategy": {"minimumHealthCapacity": 0.5, "maximumOverCapacity": 0}}, 2),
    "/single": ({**BASE, "id": "/single", "instances": 1}, 1),
}


class Balancer(threading.Thread):
    """Follows the events like a load balancer: a task gets requests from its first good health check until the event stream reports that the task is being killed or has ended."""

    def __init__(self, c):
        super().__init__(daemon=True)
        self.c, self.over = c, threading.Event()
        self.lock = threading.Lock()
        self.backends = {app: {} for app in APPS}  # task id -> port
        self.least = {}
        self.streams = 0

    def run(self):
        while not self.over.is_set():
            try:
                self.follow(random.choice([m for m in self.c.masters if m.usable()]))
            except (OSError, http.client.HTTPException, ValueError, IndexError):
                self.over.wait(0.02)  # no master leads at this moment

    def follow(self, master):
        connection = http.client.HTTPConnection(master.ip, master.api, timeout=3)
        try:
            connection.request("GET", "/v2/events?event_type=status_update_event&event_type=health_status_changed_event", headers={"Accept": "text/event-stream"})
            answer = connection.getresponse()
            if answer.status != 200:
                raise ValueError(answer.status)
            self.streams += 1
            # The events after this moment wait in the stream, so nothing is missed.
            self.look(master)
            while not self.over.is_set():
                line = answer.readline()
                if not line:
                    return
                if line.startswith(b"data:") and len(line) > 8:
                    self.take(master, json.loads(line[5:]))
        finally:
            connection.close()

    def look(self, master):
        for app in APPS:
            status, _, value = request(master.api, "GET", f"/v2/apps{app}?embed=app.tasks", timeout=3)
            if status != 200:
                raise ValueError(status)
            tasks = value["app"]["tasks"]
            # After a failover, a task counts as healthy until its agent reports otherwise.
            good = {t["id"]: t["ports"][0] for t in tasks if t["state"] == "TASK_RUNNING" and all(r["alive"] for r in t.get("healthCheckResults", [{"alive": False}]))}
            self.set(app, good)

    def take(self, master, event):
        app = event.get("appId")
        if app not in APPS:
            return
        if event["eventType"] == "health_status_changed_event":
            self.look(master)
        elif event["taskStatus"] not in ("TASK_STAGING", "TASK_STARTING", "TASK_RUNNING"):
            self.set(app, {t: p for t, p in self.backends[app].items() if t != event["taskId"]})

    def set(self, app, good):
        with self.lock:
            self.backends[app] = good
            if self.least:
                self.least[app] = min(self.least[app], len(good))

    def watch(self):
        with self.lock:
            self.least = {app: len(good) for app, good in self.backends.items()}

    def choose(self, app):
        with self.lock:
            return random.choice(list(self.backends[app].values()))


class Client(threading.Thread):
    def __init__(self, balancer, app):
        super().__init__(daemon=True)
        self.balancer, self.app = balancer, app
        self.answers, self.failures = collections.Counter(), []

    def run(self):
        while not self.balancer.over.wait(0.01):
            port = self.balancer.choose(self.app)
            try:
                status, _, _ = request(port, "GET", "/")
                self.answers[status] += 1
            except (OSError, http.client.HTTPException) as error:
                self.failures.append((self.app, port, repr(error)))


def on_agent(c, agent):
    return [t for app in APPS for t in c.tasks(app[1:]) if t["slaveId"] == agent]


def a_host_is_drained_under_load():
    with HaCluster(masters=2, agents=3, docker="", registry=("zk", 1)) as c:
        for definition, _ in APPS.values():
            c.accepted("POST", "/v2/apps", definition)
        c.wait_quiet()
        balancer = Balancer(c)
        balancer.start()
        wait(lambda: all(len(balancer.backends[app]) == d["instances"] for app, (d, _) in APPS.items()), "the load balancer knows all instances")
        balancer.watch()
        clients = [Client(balancer, app) for app in APPS]
        for client in clients:
            client.start()
        agent = max((t["slaveId"] for t in c.tasks("web")), key=lambda a: len(on_agent(c, a)))
        before = on_agent(c, agent)
        check(len(before) > 2, "several tasks are on the host", before)
        env = {**os.environ, "MUSTER_URL": ",".join(f"127.0.0.1:{m.api}" for m in c.masters)}

        def muster(*args):
            done = subprocess.run([cluster.MUSTER, *args], capture_output=True, text=True, timeout=60, env=env)
            check(done.returncode == 0, f"muster {args} succeeds", done.returncode, done.stdout, done.stderr)
            return done.stdout

        def nodes():
            return {n["id"]: n["status"] for n in json.loads(muster("node", "list", "--json"))["nodes"]}
        begin = time.monotonic()
        drain = subprocess.Popen([cluster.MUSTER, "node", "drain", agent], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=env)
        wait(lambda: len(c.tasks("web")) > 6, "the first replacements start")
        leader = c.leader()
        leader.kill()
        out, err = drain.communicate(timeout=120)
        took = time.monotonic() - begin
        check(drain.returncode == 0 and "is free" in out, "the command reports that the host is free", drain.returncode, out, err)
        check(on_agent(c, agent) == [], "no task is left on the host", on_agent(c, agent))
        wait(lambda: all(len(balancer.backends[app]) == d["instances"] for app, (d, _) in APPS.items()), "each app has its instances")
        check(nodes()[agent] == "drained", "node list shows the host as drained", nodes())
        muster("node", "undrain", agent)
        check(set(nodes().values()) == {"active"}, "the host takes tasks again", nodes())
        balancer.over.set()
        for client in clients:
            client.join()
        failures = [f for client in clients for f in client.failures]
        check(not failures, f"{len(failures)} requests failed", *failures[:10])
        check(all(set(client.answers) == {200} for client in clients), "each request is answered", [client.answers for client in clients])
        for app, (_, least) in APPS.items():
            check(balancer.least[app] >= least, f"{app} keeps its capacity", balancer.least)
        check(balancer.streams > 1, "the load balancer followed two leaders")
        print(f"     {len(before)} tasks left the host in {took:.1f} s, and {sum(sum(client.answers.values()) for client in clients)} requests were answered")


if __name__ == "__main__":
    cluster.main(a_host_is_drained_under_load)
