"""The health of tasks over a failover: no client may see a healthy task as unhealthy or unknown because a master died.

Run under with-zookeeper 3."""
import threading

import cluster
from cluster import check, wait
from ha_cluster import HaCluster, identities, wait_identities

CHECKED = {"id": "checked", "cmd": "exec python3 -m http.server $PORT0", "cpus": 0.1, "mem": 32, "instances": 3,
           "healthChecks": [{"protocol": "HTTP", "path": "/", "gracePeriodSeconds": 60, "intervalSeconds": 2, "timeoutSeconds": 60}]}


class Watcher(threading.Thread):
    """A load balancer's view: asks for the app again and again, and records the answers."""

    def __init__(self, c):
        super().__init__(daemon=True)
        self.c, self.seen, self.over = c, [], threading.Event()

    def run(self):
        while not self.over.wait(0.01):
            status, _, value = self.c.try_ask("GET", "/v2/apps/checked?embed=app.tasks")
            if status == 200:
                app = value["app"]
                alive = sum(all(r["alive"] for r in t.get("healthCheckResults", [{"alive": False}])) for t in app["tasks"])
                self.seen.append((app["tasksHealthy"], alive))

    def stop(self):
        self.over.set()
        self.join()
        return self.seen


def health_is_known_throughout_a_failover():
    with HaCluster(masters=2) as c:
        c.accepted("POST", "/v2/apps", CHECKED)
        c.wait_running("checked", 3)
        c.wait_quiet()
        before = identities(c, "checked")
        watcher = Watcher(c)
        watcher.start()
        for end in ("kill", "stop"):
            old = c.leader()
            answers = len(watcher.seen)
            getattr(old, end)()
            c.wait_leader(not_=old)
            c.wait_ready()
            wait_identities(c, before, "checked")
            wait(lambda: len(watcher.seen) > answers + 50, "clients got answers from the new leader")
            old.start()
            wait(lambda: len(c.standbys()) == 1, "the old leader stands by")
        seen = watcher.stop()
        check(all(s == (3, 3) for s in seen), "always 3 healthy tasks", sorted(set(seen)), len(seen))


cluster.main(health_is_known_throughout_a_failover)
