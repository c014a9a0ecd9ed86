"""The planned stop and `muster node reboot`, without systemd. Run under with-zookeeper.

The test plays systemd: a stand-in for `systemctl` notes the order, and the test then signals the agent and starts it with another id of the boot."""
import concurrent.futures
import contextlib
import os
import signal
import uuid

import cluster
from cluster import check, request, wait
from ha_cluster import NATIVE
from howto import Page
from services_kit import WEB, Client, ThreeHosts, dig

NOTES_STOP = "trap 'sleep 0.3; echo stop >> {0}; exit' TERM; echo start >> {0}; while :; do sleep 0.1; done"
VOLUME = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}


class Rebootable(ThreeHosts):
    """The first agent has the boot of the test, so the command takes it for its own host."""

    def __init__(self, flags=()):
        super().__init__(flags, agent_flags=["--allow_reboot"])
        for agent in self.agents:
            folder = agent.folder = self.dir / f"{agent.name}-host"
            folder.mkdir()
            (folder / "systemctl").write_text(f'#!/bin/sh\n[ ! -e {folder}/broken ] && echo "$*" > {folder}/new && mv {folder}/new {folder}/order\n')
            (folder / "systemctl").chmod(0o755)
            agent.prefix = [*agent.prefix, "env", f"PATH={folder}:{os.environ['PATH']}"]
            if agent is not self.agents[0]:
                (folder / "boot").write_text(f"{uuid.uuid4()}\n")
                agent.prefix += ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', str(folder / "boot")]

    def shut_down(self, agent, has_client=False):
        agent.popen.send_signal(signal.SIGUSR2)
        check(agent.popen.wait(120) == 0, "the agent ends by itself")
        if has_client:
            client = Client(agent.ip, 80, True)
            client.start()
            wait(lambda: client.seen, "the gateway outlives its agent")
            client.failures.clear()
            for pid in self.traffic_programs(agent):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGUSR1)
            wait(lambda: client.failures, "the gateway closes")
            client.over.set()
            client.join()
            check(not any("an instance answers" in f[2] for f in client.failures), "a closing gateway hangs up without a 503", *client.failures[:3])
        cluster.kill(self.traffic_programs(agent))

    def boot(self, agent):
        (agent.folder / "boot").write_text(f"{uuid.uuid4()}\n")
        agent.start()

    def await_order(self, agent, command):
        order = agent.folder / "order"
        wait(lambda: order.exists() or (command.done() and command.result() and order.exists()), f"{agent.name} is told to reboot", 120)
        check(order.read_text() == "reboot\n", "systemctl gets the fixed word")
        order.unlink()

    def node(self, agent):
        return next(n for n in self.get("/muster/nodes")["nodes"] if n["hostname"] == agent.ip)

    def hosts_of(self, app_id):
        return [t["host"] for t in self.running(app_id)]


def hosts_reboot_under_load():
    with Rebootable() as c, concurrent.futures.ThreadPoolExecutor() as pool:
        own, first, second = c.agents
        notes = c.dir / "notes"
        c.muster("node", "drain", own.ip)
        c.accepted("POST", "/v2/apps", {**WEB, "instances": 2, "constraints": [["hostname", "GROUP_BY"]]})
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "db", "cmd": NOTES_STOP.format(notes), "container": VOLUME, "taskKillGracePeriodSeconds": 60,
                                        "constraints": [["hostname", "IS", first.ip]]})
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "everywhere", "everyHost": True})
        c.wait_quiet()
        c.wait_hosts()
        clients = [Client(dig(own, "web.shop.muster")[0], 80, True), Client(own.ip, 8000, False)]
        for client in clients:
            client.start()

        # A reboot that nobody has announced. nginx cuts requests at its signal.
        wait(notes.exists, "the database runs")
        c.shut_down(first, has_client=True)
        check(notes.read_text() == "start\nstop\n", "the database has had its grace period", notes.read_text())
        check("stops its tasks itself" not in first.log.read_text(), "the leader has stopped the tasks")
        wait(lambda: c.hosts_of("shop/web") == [second.ip] * 2, "the instance starts elsewhere")
        wait(lambda: "planned stop" in c.node(first).get("why", ""), "the list of nodes says why the host is away")
        said = c.muster("node", "reboot", own.ip, "--force", "--timeout=2s", status=6)
        check(c.node(own)["status"] == "drained" and not (own.folder / "order").exists(), "a master's host waits for another host's planned stop", said)
        c.boot(first)
        wait(lambda: notes.read_text() == "start\nstop\nstart\n", "the database comes back with its host")
        check(c.app("db").get("lastTaskFailure") is None, "a planned stop is no failure")

        # The command. All instances are on the second host, so they must move before it stops.
        names = {"host-01": own.ip, "host-02": second.ip, "host-03": first.ip}
        command = pool.submit(c.muster, *(names.get(word, word) for word in Page("maintenance.md").block("node reboot").split()[1:]))
        for agent, other in (second, first), (first, second):
            c.await_order(agent, command)
            check(c.hosts_of("shop/web") == [other.ip] * 2, "the instances have moved first", c.hosts_of("shop/web"))
            check(c.hosts_of("db") == [first.ip], "the database runs until its host stops")
            c.shut_down(agent)
            check(not any((a.folder / "order").exists() for a in c.agents), "one host reboots at a time")
            c.boot(agent)
        c.await_order(own, command)
        check(command.result() == f"{second.ip} is back.\n{first.ip} is back.\n", "the command's own host comes last", command.result())
        check(c.hosts_of("db") == [first.ip], "the command has waited for the database")
        wait(lambda: notes.read_text().count("start") == 3, "the database runs")
        for client in clients:
            client.over.set()
            client.join()
            check(client.count > 10 and not client.failures, "no request fails", client.count, *client.failures[:3])
        c.shut_down(own)
        own.start()
        wait(lambda: [c.node(a)["status"] for a in c.agents] == ["drained", "active", "active"], "only a person's drain stays")

        # What keeps the command from a reboot.
        (second.folder / "broken").touch()
        c.accepted("DELETE", "/v2/apps/shop/web")
        c.wait_quiet()
        said = c.muster("node", "reboot", second.ip, status=1)
        check("'systemctl reboot' has failed" in said and f"To go on: muster node reboot {second.ip}" in said, "a failure is reported", said)
        if not os.environ.get("TEST_SHORT"):
            wait(lambda: second.ip in c.hosts_of("everywhere") and c.node(second)["status"] == "active", "the drain ends by itself")
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "huge", "cpus": 100})
        c.muster("node", "reboot", first.ip, "--timeout=1s", status=6)
        check(c.node(first)["status"] == "active", "nothing moves while an app is not healthy")
        check("same host" in c.muster("node", "reboot", first.ip, first.ip, status=2), "a host is named once")
        second.stop()
        second.args.remove("--allow_reboot")
        second.start()
        check("--allow_reboot" in c.muster("node", "reboot", first.ip, second.ip, "--force", status=1), "all hosts are checked first")
        check(request(second.port, "POST", "/muster/reboot", host=second.ip)[0] == 409, "the agent itself refuses")
        check(not any((a.folder / "order").exists() for a in c.agents), "no host was rebooted")

        if not os.environ.get("TEST_SHORT"):
            for master in c.masters:
                master.kill()
            c.shut_down(first)
            check(notes.read_text() == "start\nstop\n" * 3, "tasks get their grace periods without a leader", notes.read_text())


if __name__ == "__main__":
    cluster.main(hosts_reboot_under_load)
