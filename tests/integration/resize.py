"""An app with a persistent volume changes its size, as docs/mesos/app-volumes.md shows: in a master, and under `muster scheduler`, which speaks Mesos' API."""
import cluster
from cluster import Cluster, check, request, wait
from howto import Page
from scheduler import Scheduler

PAGE = Page("app-volumes.md")


def database(size=100, **more):
    return {"id": "/db", "cmd": "echo $MARATHON_APP_RESOURCE_MEM $PORTS >> data/log; exec sleep 1000", "cpus": 0.1, "mem": 32, "backoffSeconds": 1,
            "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": size}}]}, **more}


def starts(c):
    """The lines of the one volume: the memory and the ports of each task that has used it."""
    logs = cluster.paths(c.dir, "agent/volumes/roles/*/*/log")
    check(len(logs) <= 1, "there is only one volume", logs)
    return [line.split() for log in logs for line in log.read_text().splitlines()]


def reserved(c):
    (agent,) = request(c.port, "GET", "/slaves")[2]["slaves"]
    return [(r["cpus"], r["mem"], r["disk"]) for r in agent["reserved_resources"].values()]


def waiting(c):
    try:
        status, _, answer = c.ask("GET", "/v2/deployments?embed=waitingFor")
    except OSError:  # the master restarts
        return ""
    return str(answer) if status == 200 else ""


def a_database_gets_more_memory_and_a_larger_volume():
    with Cluster(docker="", two_processes=True) as c:
        c.accepted("POST", "/v2/apps", database())
        c.wait_quiet()
        PAGE.run("mem=256MB", before=f'curl() {{ command curl -fsS "${{@/MASTER:8080/127.0.0.1:{c.api}}}"; }}', MUSTER_URL=f"127.0.0.1:{c.api}")
        c.wait_quiet()
        wait(lambda: len(starts(c)) == 3, "each change has restarted the database with its data")
        check([s[0] for s in starts(c)] == ["32.0", "256.0", "256.0"] and len({s[1] for s in starts(c)}) == 1, "the memory changes, and the port stays", starts(c))
        check(reserved(c) == [(0.5, 256, 500)], "the new size is reserved", reserved(c))
        status, _, answer = c.ask("PUT", "/v2/apps/db", database(size=499))
        check(status == 422 and "a volume with data cannot shrink" in str(answer), "a volume cannot shrink", answer)

        (task,) = c.running("db")
        deployment = c.accepted("PUT", "/v2/apps/db", database(size=600, mem=5000))["deploymentId"]
        c.processes[0].kill()
        c.processes[0].start()
        wait(lambda: "needs another 4744 MB of memory, and the host has 3840 free" in waiting(c), "the next leader says what the host lacks")
        c.accepted("DELETE", f"/v2/deployments/{deployment}")
        c.wait_quiet()
        check([t["id"] for t in c.running("db")] == [task["id"]], "the old instance has kept running")

        c.accepted("PUT", "/v2/apps/db", database(size=500, requirePorts=True, portDefinitions=[{"port": 31500}, {"port": 31501}]))
        wait(lambda: starts(c)[-1] == ["32.0", "31500,31501"], "the database gets smaller, and has other ports")
        wait(lambda: reserved(c) == [(0.1, 32, 500)], "the rest is released")


def the_first_example_writes_to_its_volume():
    with Cluster(docker="", two_processes=True) as c:
        PAGE.run("> db.json", cwd=c.dir, MUSTER_URL=f"127.0.0.1:{c.api}")
        wait(lambda: starts(c), "the volume has a line")


def muster_scheduler_changes_the_size_with_the_operations_of_mesos():
    with Cluster(docker="", two_processes=True) as c, Scheduler(f"127.0.0.1:{c.port}", "--mesos_role=db") as s:
        s.create(database(cpus=0.5))
        wait(lambda: starts(c), "the database runs")
        check(s.change("PUT", "/v2/apps/db", database(size=200, mem=64))[0] == 200, "the change is accepted")
        wait(lambda: [line[0] for line in starts(c)] == ["32.0", "64.0"], "the database starts again with its data")
        wait(lambda: reserved(c) == [(0.1, 64, 200)], "RESERVE, GROW_VOLUME and UNRESERVE have changed the reservation")


if __name__ == "__main__":
    cluster.main(the_first_example_writes_to_its_volume, a_database_gets_more_memory_and_a_larger_volume, muster_scheduler_changes_the_size_with_the_operations_of_mesos)
