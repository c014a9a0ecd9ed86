"""The events of Mesos' v1 operator API: what a subscriber receives while the cluster changes."""
import http.client
import json

from access import basic, files, signed_in
from cluster import Cluster, check, main, wait
from operator_api import good, named
from v1_scheduler import Scheduler


class Events:
    """One subscriber."""

    def __init__(self, port, **headers):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        self.connection.request("POST", "/api/v1", json.dumps({"type": "SUBSCRIBE"}), {"Content-Type": "application/json", **headers})
        self.answer = self.connection.getresponse()
        check(self.answer.status == 200, "SUBSCRIBE", self.answer.status)
        self.first = self.next()

    def next(self):
        """The next event that is not a HEARTBEAT. None: the stream has ended."""
        while True:
            length = b""
            while not length.endswith(b"\n"):
                byte = self.answer.read(1)
                if not byte:
                    return None
                length += byte
            event = json.loads(self.answer.read(int(length)))
            if event["type"] != "HEARTBEAT":
                return event

    def until(self, kind):
        while True:
            event = self.next()
            check(event is not None, f"the stream ends before {kind}")
            if event["type"] == kind:
                return event[kind.lower()]


def a_subscriber_gets_an_event_for_each_change():
    with Cluster(docker="", two_processes=True) as c:
        events = Events(c.port)
        check(events.first["type"] == "SUBSCRIBED", "the first event is SUBSCRIBED", events.first)
        state = events.first["subscribed"]["get_state"]
        check(len(state["get_agents"]["agents"]) == 1 and state["get_tasks"]["tasks"] == [], "the snapshot has one agent and no tasks", state)
        s = Scheduler(f"127.0.0.1:{c.port}", name="watched")
        s.subscribe()
        framework = events.next()
        check(framework["type"] == "FRAMEWORK_ADDED", "a new framework causes FRAMEWORK_ADDED", framework)
        check(framework["framework_added"]["framework"]["framework_info"]["name"] == "watched", "FRAMEWORK_ADDED has the framework's name", framework)
        s.launch("one")
        s.state("one", "TASK_RUNNING")
        check(events.next()["task_added"]["task"]["task_id"] == named("one"), "TASK_ADDED")
        update = events.until("TASK_UPDATED")
        while update["state"] != "TASK_RUNNING":
            update = events.until("TASK_UPDATED")
        check(update["status"]["task_id"] == named("one") and update["framework_id"] == s.info["id"], "TASK_UPDATED", update)
        s.call("TEARDOWN")
        check(events.until("FRAMEWORK_REMOVED")["framework_info"]["id"] == s.info["id"], "FRAMEWORK_REMOVED")
        agent = state["get_agents"]["agents"][0]["agent_info"]["id"]
        good(c.port, "MARK_AGENT_GONE", {"agent_id": agent})
        check(events.until("AGENT_REMOVED")["agent_id"] == agent, "AGENT_REMOVED")
        c.processes[0].stop()
        while events.next() is not None:  # the stream ends when the master no longer leads
            pass


def the_oldest_stream_is_closed_at_the_subscriber_limit():
    with Cluster(docker="", flags=["--max_operator_event_stream_subscribers=1"]) as c:
        first = Events(c.port)
        second = Events(c.port)
        check(first.next() is None, "the first subscriber's stream is closed")
        Scheduler(f"127.0.0.1:{c.port}").subscribe()
        check(second.next()["type"] == "FRAMEWORK_ADDED", "the second subscriber still gets events")
        metrics = {m["name"]: m["value"] for m in good(c.port, "GET_METRICS", {})["metrics"]}
        check(metrics["master/operator_event_stream_subscribers"] == 1, "the metric counts one subscriber")
        second.connection.close()
        second.answer.close()
        wait(lambda: {m["name"]: m["value"] for m in good(c.port, "GET_METRICS", {})["metrics"]}["master/operator_event_stream_subscribers"] == 0, "the metric counts no subscriber")


def a_subscriber_gets_only_the_events_that_acls_allow():
    acls = {"view_frameworks": [{"principals": {"values": ["ops"]}, "users": {"type": "ANY"}}, {"principals": {"type": "ANY"}, "users": {"type": "NONE"}}]}
    with files(users="ops o-secret\nben b-secret\n", acls=json.dumps(acls)) as f, signed_in("ops", "o-secret"):
        with Cluster(docker="", flags=["--authenticate_http_readwrite", "--no-authenticate_http_readonly", f"--credentials={f['users']}", f"--http_credentials={f['users']}",
                                       f"--acls={f['acls']}"]) as c:
            ben = Events(c.port, **basic("ben", "b-secret"))
            check(ben.first["subscribed"]["get_state"]["get_frameworks"]["frameworks"] == [], "Ben sees no framework", ben.first)
            c.accepted("POST", "/v2/apps", {"id": "web", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32})
            c.wait_running("web", 1)
            good(c.port, "MARK_AGENT_GONE", {"agent_id": ben.first["subscribed"]["get_state"]["get_agents"]["agents"][0]["agent_info"]["id"]})
            event = ben.next()
            check(event["type"] == "AGENT_REMOVED", "Ben gets no event about the task", event)


if __name__ == "__main__":
    main(a_subscriber_gets_an_event_for_each_change, the_oldest_stream_is_closed_at_the_subscriber_limit, a_subscriber_gets_only_the_events_that_acls_allow)
