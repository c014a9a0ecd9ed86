"""A framework and two masters: the standby redirects the framework to the leader, and the framework's task survives the leader's death. Run under with-zookeeper."""
import http.client

from cluster import check, request, wait
from ha_cluster import HaCluster
from v1_scheduler import Refused, Scheduler


def subscribed(s, masters):
    """Try to subscribe at each master, like a client that knows all addresses."""
    for master in masters:
        s.address = f"127.0.0.1:{master.port}"
        try:
            return s.subscribe()
        except (OSError, Refused, http.client.HTTPException):
            pass
    return None


def main():
    with HaCluster(masters=2, agents=1, docker=False) as c:
        c.wait_ready()
        leader = c.wait_leader()
        standby = next(m for m in c.masters if m is not leader)
        status, headers, _ = request(standby.port, "POST", "/api/v1/scheduler?a=b", {})
        check(status == 307 and headers["Location"] == f"//127.0.0.1:{leader.port}/api/v1/scheduler?a=b", "the standby names the leader", status, headers)

        s = Scheduler(f"127.0.0.1:{standby.port}", failover_timeout=600)
        s.subscribe()
        check(s.address == f"127.0.0.1:{leader.port}", "the scheduler follows the redirect", s.address)
        s.launch("stays")
        s.state("stays", "TASK_RUNNING")
        leader.kill()
        s.ended()
        s.states.clear()
        first = wait(lambda: subscribed(s, [standby]), "the other master takes over")
        check(first["type"] == "SUBSCRIBED", "the framework id is valid after the failover", first)
        c.wait_ready()  # the new leader knows the tasks of an agent that has registered
        s.call("RECONCILE", tasks=[])
        s.state("stays", "TASK_RUNNING")
        s.launch("new")
        s.state("new", "TASK_RUNNING")
        s.call("TEARDOWN")
        s.ended()
    print("ok")


if __name__ == "__main__":
    main()
