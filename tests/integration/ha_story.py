"""A cluster with several masters. Whichever service stops, and in whatever way, running tasks are not disturbed and scaling still works.

Run under with-zookeeper 3, and with-dockerd where containers are wanted. With the first argument replicated_log, three masters keep the registry in their replicated log."""
import json
import socket
import subprocess
import sys
import time

import cluster
from cluster import check, wait
from ha_cluster import LONG_SESSION, NATIVE, HaCluster, identities, wait_identities

STORY_APP = "ubuntu"
REGISTRY = "in_memory"


def story_cluster(masters=2, **kw):
    """A cluster with as many masters as the registry needs."""
    if REGISTRY == "replicated_log":
        return HaCluster(masters=3, registry=(REGISTRY, 2), **kw)
    return HaCluster(masters=masters, **kw)


def begin(c):
    """Create the test's app, and wait until its one task runs."""
    definition = cluster.STORY if cluster.DOCKER_SOCKET else {**NATIVE, "id": STORY_APP, "instances": "1"}
    status, _, value = c.ask("POST", "/v2/apps", definition)
    check(status == 201, "the definition of 2014 is accepted", status, value)
    c.wait_running(STORY_APP, 1)
    c.wait_quiet()
    return identities(c, STORY_APP)


def goes_on(c, want):
    """Check that app and task are listed, that the container is the same, and that scaling to 3 and back keeps the first task."""
    app = c.app(STORY_APP)
    check(app is not None and app["instances"] == 1, "the app is listed", app)
    c.wait_ready()
    wait_identities(c, want, STORY_APP)
    for count in (3, 1):
        c.accepted("PUT", f"/v2/apps/{STORY_APP}", {"instances": count})
        now = c.wait_running(STORY_APP, count)
        if count == 3:
            check(set(want[0]) <= {t["id"] for t in now}, "the first task keeps running beside the new tasks", want, now)
        c.wait_quiet()
    now = identities(c, STORY_APP)
    if set(now[0]) != set(want[0]):  # scaling down ends the youngest
        check(False, "scaling down left the oldest task", want, now)


def logged(node, text):
    return text in node.log.read_text(errors="replace")


def processor_ticks(node):
    """The node's processor time, in hundredths of a second."""
    return sum(map(int, open(f"/proc/{node.popen.pid}/stat").read().rsplit(")", 1)[1].split()[11:13]))


def tasks_survive_a_leader_that_is_stopped_killed_or_frozen():
    with story_cluster() as c:
        want = begin(c)
        for way in ("stop", "kill", "freeze"):
            old = c.wait_leader()
            clock = time.monotonic()
            getattr(old, way)()
            new = c.wait_leader(not_=old)
            took = c.wait_write()
            print(f"     {way}: another master leads and takes writes after {time.monotonic() - clock:.2f} s (the write: {took:.2f} s)")
            check(logged(new, "elected as the leading master"), "the new leader logs its election", new.name)
            goes_on(c, want)
            if way == "freeze":
                old.resume()
            else:
                old.start()
            wait(lambda: c.named_leader(old) == new.port, f"{old.name} stands by again")
            check(c.leader() is new, "the new leader still leads when the old leader is back")


def status_of(connection):
    connection.settimeout(60)
    answer = b""
    while b"\r\n\r\n" not in answer:
        data = connection.recv(65536)
        check(data, "the connection is answered", answer)
        answer += data
    return int(answer.split()[1])


def a_frozen_leader_wakes_up_as_a_standby():
    """When the old leader wakes up, it first reads the requests that wait on its old and new connections."""
    with story_cluster() as c:
        leader = c.wait_leader()
        body = json.dumps({"id": "/too-late", "cmd": "true", "instances": 0, "cpus": 0.01, "mem": 8})
        texts = [(leader.port, "GET /state HTTP/1.1\r\nHost: x\r\n\r\n"),
                 (leader.port, "POST /api/v1/agent-link HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n"),
                 (leader.api, "POST /v2/apps HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n"
                              f"Content-Length: {len(body)}\r\n\r\n{body}")]
        old = [socket.create_connection((leader.ip, port)) for port, _ in texts]
        for connection, (port, _) in zip(old, texts):
            connection.sendall(b"GET /%s HTTP/1.1\r\nHost: x\r\n\r\n" % (b"health" if port == leader.port else b"ping"))
            check(status_of(connection) == 200, "the leader answers before it is frozen")
        leader.freeze()
        new = [socket.create_connection((leader.ip, port)) for port, _ in texts]
        for connections in (old, new):
            for connection, (_, text) in zip(connections, texts):
                connection.sendall(text.encode())
        other = c.wait_leader(not_=leader)
        leader.resume()
        for connection, (_, text) in zip(old + new, texts + texts):
            status = status_of(connection)  # the app's definition may be passed on to the new leader, which then creates the app
            check(status in (307, 503) or (status in (201, 409) and c.app("too-late") is not None), "the resumed master answers no request as the leader", text, status)
            connection.close()
        check(c.leader() is other, "the other master still leads")


def tasks_on_three_agents_survive_three_failovers():
    with story_cluster(masters=3, agents=3) as c:
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "spread", "instances": 6, "constraints": [["hostname", "LIKE", ".*"]]})
        c.wait_running("spread", 6)
        want = identities(c, "spread")
        for _ in range(3):
            old = c.wait_leader()
            old.kill()
            c.wait_leader(not_=old)
            c.wait_ready()
            wait_identities(c, want, "spread")
            old.start()
        c.accepted("PUT", "/v2/apps/spread", {"instances": 9})
        c.wait_running("spread", 9)
        check(set(want[0]) <= {t["id"] for t in c.running("spread")}, "the first six tasks keep running")


def the_loss_of_one_zookeeper_server_causes_no_failover():
    """If ZooKeeper's leader is killed, the other servers first elect a new leader. On a busy machine, that takes as long as a session usually lasts."""
    with story_cluster(flags=[LONG_SESSION]) as c:
        want = begin(c)
        leader = c.wait_leader()
        for n in [wait(c.zk.leader, "a ZooKeeper server leads")] if cluster.IS_SHORT else c.zk.numbers():
            c.zk.kill(n)
            took = c.wait_write()
            print(f"     server {n} killed ({'leader' if c.zk.was_leader(n) else 'follower'}): a write after {took:.2f} s")
            wait_identities(c, want, STORY_APP)
            c.zk.start(n)
            c.zk.wait_serving()
        check(c.leader() is leader, "the same master leads after each ZooKeeper server was killed")
        goes_on(c, want)


def the_cluster_recovers_after_all_zookeeper_servers_were_killed():
    with story_cluster() as c:
        want = begin(c)
        for n in c.zk.numbers():
            c.zk.kill(n)
        wait(lambda: c.leader() is None, "no master leads when its lease is over")
        for m in c.masters:
            status, headers, _ = c.try_ask("PUT", f"/v2/apps/{STORY_APP}", {"instances": 2}, master=m)
            check(status == 503, f"{m.name} refuses writes without a leader", status, headers)
            check(m.alive(), f"{m.name} did not exit")
        for n in c.zk.numbers():
            c.zk.start(n)
        c.zk.wait_serving()
        c.wait_ready()
        goes_on(c, want)


def tasks_survive_the_death_of_all_masters():
    with story_cluster() as c:
        want = begin(c)
        for m in c.masters:
            m.kill()
        time.sleep(1)  # not a wait for anything: a second without any master
        for m in c.masters:
            m.start()
        c.wait_ready()
        goes_on(c, want)


def tasks_survive_an_agent_that_is_killed_during_a_failover():
    with story_cluster() as c:
        want = begin(c)
        old = c.wait_leader()
        c.agents[0].kill()
        old.kill()
        c.wait_leader(not_=old)
        c.wait_write()
        c.agents[0].start()
        old.start()
        c.wait_ready()
        goes_on(c, want)


def a_deployment_continues_through_a_failover():
    with story_cluster() as c:
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "rolling", "instances": 4})
        c.wait_running("rolling", 4)
        c.wait_quiet()
        c.accepted("PUT", "/v2/apps/rolling", {"cmd": "while sleep 1; do echo new; done", "instances": 5,
                                               "upgradeStrategy": {"minimumHealthCapacity": 0.5, "maximumOverCapacity": 0.2}})
        old = c.wait_leader()
        old.kill()
        c.wait_leader(not_=old)
        version = c.app("rolling")["version"]
        wait(lambda: [t["version"] for t in c.running("rolling")] == [version] * 5, "all five tasks run the new version", 90)
        c.wait_quiet()


def a_standby_forwards_marathon_requests_and_redirects_mesos_requests():
    with story_cluster() as c:
        begin(c)
        leader, standby = c.wait_leader(), c.standbys()[0]
        status, headers, apps = c.ask("GET", "/v2/apps", master=standby)
        check(status == 200 and [a["id"] for a in apps["apps"]] == ["/" + STORY_APP], "a standby passes reads on", status, apps)
        check("X-Marathon-Leader" in headers, "the standby's answer has the header X-Marathon-Leader", headers)
        status, _, value = c.ask("PUT", f"/v2/apps/{STORY_APP}", {"instances": 2}, master=standby)
        check(status == 200, "a standby passes writes on", status, value)
        c.wait_running(STORY_APP, 2)
        check(c.named_leader(standby) == leader.port, "/redirect names the leader", c.named_leader(standby))
        status, headers, _ = cluster.request(standby.port, "GET", "/state?x=1")
        check(status == 307 and headers["Location"] == f"//127.0.0.1:{leader.port}/state?x=1", "a standby redirects /state to the leader", status, headers)
        for m in c.masters:
            status, _, _ = cluster.request(m.port, "GET", "/health")
            check(status == 200, f"/health of {m.name} answers 200", status)


def the_election_znodes_have_the_names_and_json_of_mesos():
    with story_cluster(flags=[LONG_SESSION]) as c:
        leader = c.wait_leader()
        names = wait(lambda: (lambda found: found if len(found) == 2 else None)(
            sorted(n for n in c.zk.list(c.path) if n.startswith("json.info_"))), "the election has two candidate znodes", 20)
        check(len(names) == 2 and all(len(n) == len("json.info_0000000000") for n in names), "the znode names have ten-digit sequence numbers", names)
        info = c.zk.json(f"{c.path}/{names[0]}")
        check(info["port"] == leader.port and info["pid"] == f"master@127.0.0.1:{leader.port}" and info["ip"] == 16777343
              and info["address"] == {"hostname": "127.0.0.1", "ip": "127.0.0.1", "port": leader.port}, "the first znode holds the leader's MasterInfo as JSON", info)
        old = leader
        old.stop()
        c.wait_leader(not_=old)
        wait(lambda: len([n for n in c.zk.list(c.path) if n.startswith("json.info_")]) == 1, "a clean stop removes the master's znode", 30)


def an_ensemble_that_comes_up_later_is_found():
    c = HaCluster(masters=1)
    for n in c.zk.numbers():
        c.zk.kill(n)
    try:
        for node in c.nodes:
            node.start()
        status = wait(lambda: c.try_ask("GET", "/v2/apps")[0], "the master answers without ZooKeeper")
        check(status == 503, "the master answers 503 without ZooKeeper", status)
        before = processor_ticks(c.masters[0])
        time.sleep(3)  # measure the CPU time of three idle seconds
        used = processor_ticks(c.masters[0]) - before
        check(used < 60, "the master is not in a busy loop (hundredths of a second of CPU in 3 s)", used)
        for n in c.zk.numbers():
            c.zk.start(n)
        c.zk.wait_serving()
        c.wait_ready()
    except BaseException as error:
        c.__exit__(type(error), error, None)
        raise
    c.__exit__(None, None, None)


def a_master_with_the_wrong_zookeeper_password_is_denied_access():
    with HaCluster(masters=2, auths=("cluster:sesame", "cluster:guessed")) as c:  # agents read without a password
        leader = c.wait_leader()  # the master that starts first owns the znodes
        other = next(m for m in c.masters if m is not leader)
        wait(lambda: logged(other, "denies access"), "the other master logs that ZooKeeper denies access")
        before = processor_ticks(other)
        time.sleep(3)  # the period of the measurement
        check(processor_ticks(other) - before < 60, "the refused master is not in a busy loop")
        check(other.alive() and "sesame" not in other.log.read_text() and "guessed" not in other.log.read_text(), "the password is in no log")
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "guarded"})
        c.wait_running("guarded", 1)


def invalid_zk_urls_are_refused():
    for url, text in (("zk://", "zk"), ("zk://localhost:2181", "path"), ("zk://localhost:2181/", "path"), ("zk://:2181/x", "zk"),
                      ("zk://localhost:99999/x", "99999"), ("http://localhost/x", "zk"), ("file:///does/not/exist", "/does/not/exist")):
        done = subprocess.run([cluster.MUSTER, "master", f"--zk={url}", "--quorum=1", "--registry=in_memory", "--ip=127.0.0.1",
                               "--port=0", "--marathon_port=0"], capture_output=True, text=True, timeout=60, check=False)
        check(done.returncode != 0 and text in done.stderr, f"--zk={url} is refused with a reason", done.returncode, done.stderr)


ON_ANY_REGISTRY = (tasks_survive_a_leader_that_is_stopped_killed_or_frozen, a_frozen_leader_wakes_up_as_a_standby, tasks_on_three_agents_survive_three_failovers,
                   the_loss_of_one_zookeeper_server_causes_no_failover,
                   tasks_survive_an_agent_that_is_killed_during_a_failover, a_deployment_continues_through_a_failover, a_standby_forwards_marathon_requests_and_redirects_mesos_requests)
# These tests run only with the registry in_memory. They either depend on ZooKeeper alone, or ha_log.py has its own version of them.
ON_THE_FIRST_ONLY = (the_cluster_recovers_after_all_zookeeper_servers_were_killed, tasks_survive_the_death_of_all_masters,
                     the_election_znodes_have_the_names_and_json_of_mesos, an_ensemble_that_comes_up_later_is_found,
                     a_master_with_the_wrong_zookeeper_password_is_denied_access, invalid_zk_urls_are_refused)


if __name__ == "__main__":
    if sys.argv[1:2] == ["replicated_log"]:
        REGISTRY = sys.argv.pop(1)
        ON_THE_FIRST_ONLY = ()
    cluster.main(*ON_ANY_REGISTRY, *ON_THE_FIRST_ONLY)
