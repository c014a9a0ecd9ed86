"""Schedulers that use Mesos' driver library: their conversations with a master, bad messages, and deaths at the worst moment."""
import contextlib
import fcntl
import os
import signal
import socket

import libprocess
from cluster import Cluster, check, connect, free_ports, main, request, wait
from v0_conversations import CONVERSATIONS
from v0_messages import encode
from v0_scheduler import Driver, task
from v1_scheduler import Scheduler


def frameworks(c):
    return {f["id"]: f for f in request(c.port, "GET", "/state")[2]["frameworks"] if f["name"] != "marathon"}


def framework(c, driver):
    return frameworks(c).get(driver.info["id"]["value"])


def metric(c, name):
    return request(c.port, "GET", "/metrics/snapshot")[2][name]


def logged_by(process, text):
    wait(lambda: text in process.log.read_text(errors="replace"), f"the log says '{text}'")


def logged(c, text):
    logged_by(c.processes[0], text)


def is_idle(c):
    return not any(request(c.port, "GET", "/state")[2]["slaves"][0]["used_resources"].get(name) for name in ("cpus", "mem"))


# ---- the conversations ----

class Play:
    """Plays the steps of v0_conversations.py."""

    def __init__(self, c, stack):
        self.c, self.stack, self.drivers = c, stack, {}
        self.values = {"$port": c.port, "$master": f"master@127.0.0.1:{c.port}", "$agent_address": f"slave(1)@127.0.0.1:{c.agent_port}"}
        self.dropped = metric(c, "v0/messages_dropped")
        self.updates = set()

    def fill(self, value):
        if isinstance(value, dict):
            return {key: self.fill(v) for key, v in value.items()}
        return [self.fill(v) for v in value] if isinstance(value, list) else self.values[value] if isinstance(value, str) and value[:1] == "$" else value

    def fits(self, pattern, value):
        if isinstance(pattern, dict):
            return isinstance(value, dict) and all(self.fits(p, value.get(key)) for key, p in pattern.items())
        if isinstance(pattern, list):
            return bool(value) and all(self.fits(pattern[0], v) for v in value)
        if isinstance(pattern, str) and pattern[:1] == "$":
            return value is not None and self.values.setdefault(pattern, value) == value
        return pattern == value

    def starts(self, who):
        self.drivers[who] = self.stack.enter_context(Driver(self.c.port))
        self.drivers[who].acknowledges = False

    def sends(self, who, kind, body):
        self.drivers[who].process.send(self.drivers[who].master, kind, self.fill(body))

    def tells(self, who, executor, data):
        self.drivers[who].send_data(self.values["$agent"], executor, data)

    def gets(self, who, kind, pattern):
        def lane(kind, body):
            return kind, body["update"]["status"]["task_id"] if kind == "StatusUpdateMessage" else None

        def is_next(m):
            # An update comes again if its acknowledgement is slow, or gets lost with a connection.
            uuid = m.body["update"].get("uuid") if m.kind == "StatusUpdateMessage" else None
            is_copy = uuid in self.updates and uuid != self.values.get(pattern.get("update", {}).get("uuid"))
            return lane(m.kind, m.body) == lane(kind, pattern) and not is_copy
        d = self.drivers[who]
        m = d.until(lambda: next(filter(is_next, d.seen), None), f"{kind} {pattern}")
        d.seen.remove(m)
        check(self.fits(pattern, m.body), f"{kind} is as recorded", pattern, m.body, self.values)
        check(m.sender == self.values["$agent_address" if kind == "ExecutorToFrameworkMessage" else "$master"], f"{kind} has the recorded sender", m)
        if "uuid" in m.body.get("update", {}):
            self.updates.add(m.body["update"]["uuid"])

    def has_no(self, who, kind):
        self.drivers[who].catch_up()
        check(kind not in self.drivers[who].kinds(), f"no {kind} comes", self.drivers[who].seen)

    def finds_running(self, who, *names):
        d = self.drivers[who]
        d.acknowledges = True
        for m in d.seen:
            d.take(m.kind, m.body)

        def are_running():
            d.states.clear()
            d.call("RECONCILE")
            return all(d.until(lambda: d.states.get(name), f"the state of {name}")[-1] == "TASK_RUNNING" for name in names)
        wait(are_running, "reconciliation reports the tasks as running")

    def dies(self, who):
        self.drivers[who].process.close()

    def sees(self, who, what, count=0):
        c, d = self.c, self.drivers[who]
        if what == "agent_restart":
            c.processes[1].kill()
            c.processes[1].start()
            return
        wait({"removed": lambda: framework(c, d) is None and is_idle(c),
              "disconnected": lambda: not framework(c, d)["connected"],
              "inactive": lambda: (framework(c, d)["connected"], framework(c, d)["active"]) == (True, False),
              "dropped": lambda: metric(c, "v0/messages_dropped") == self.dropped + count}[what], what)


def the_master_answers_as_in_the_recorded_conversations_with_mesos():
    with Cluster(docker=False, two_processes=True, flags=["--allocation_interval=50ms", "--open_cluster"], agent_flags=["--open_cluster"]) as c:
        for name, steps in CONVERSATIONS.items():
            with contextlib.ExitStack() as stack:
                play = Play(c, stack)
                for who, what, *arguments in steps:
                    getattr(play, what)(who, *arguments)
            print("    ", name, flush=True)


# ---- bad messages ----

def status_of(port, data):
    with connect(port) as s:
        with contextlib.suppress(OSError):  # the master does not wait for a body that is too long
            s.sendall(data)
        return int(s.recv(100).split()[1])


def bad_messages_change_nothing():
    with Cluster(docker=False) as c, Driver(c.port) as d:
        d.register()
        d.launch("stays")
        d.state("stays", "TASK_RUNNING")
        offer = d.offer()
        dropped = metric(c, "v0/messages_dropped")
        me, ids = d.process.address, {"framework_id": d.info["id"]}
        launch = {"type": "LAUNCH", "launch": {"task_infos": [task(offer["slave_id"], "never")]}}
        accept = encode("Call", {**ids, "type": "ACCEPT", "accept": {"offer_ids": [offer["id"]], "operations": [launch]}})
        bad = [accept[:size] for size in range(len(accept))] + [b"\xff" * 100, b"\x0a" * 100000, encode("Call", {"type": "TEARDOWN"})]
        bad += [encode("Call", {**ids, "type": kind}) for kind in ("KILL", "ACCEPT", "SUBSCRIBE")]
        bad += [encode("Call", {"type": "TEARDOWN", "framework_id": {"value": "another"}}),
                encode("Call", {**ids, "type": "ACKNOWLEDGE", "acknowledge": {"slave_id": offer["slave_id"], "task_id": {"value": "stays"}, "uuid": b"short"}})]
        for body in bad:
            d.process.send(d.master, "Call", body)
        d.catch_up()
        check(metric(c, "v0/messages_dropped") == dropped + len(bad), "the master counts each bad message as dropped")

        teardown = encode("Call", {**ids, "type": "TEARDOWN"})
        whole = libprocess.request(me, d.master, "Call", teardown)
        for size in range(len(whole)):
            with connect(c.port) as s:
                s.sendall(whole[:size])
        for status, data in ((413, libprocess.request(me, d.master, "Call", teardown + b"\x62\x00" * (5 << 20))),
                             (400, whole.replace(me.encode(), b"zzz")),
                             (400, whole.replace(me.encode(), b"a/b@127.0.0.1:1")),
                             (400, whole.replace(b"User-Agent", b"X-A").replace(b"Libprocess-From", b"X-B")),
                             (404, whole.replace(b"scheduler.Call", b"internal.Unknown")),
                             (404, whole.replace(b"/master/", b"/other/"))):
            check(status_of(c.port, data) == status, "the request is refused", status, data[:200])
        d.catch_up()
        check(d.error is None and "never" not in d.states and offer["id"]["value"] in d.offers, "the driver gets no error and no update, and keeps its offer", d.seen)
        check([t["state"] for t in framework(c, d)["tasks"]] == ["TASK_RUNNING"], "the task keeps running")

        # Either header names the sender.
        for header in b"User-Agent", b"Libprocess-From":
            kill = libprocess.request(me, d.master, "Call", encode("Call", {**ids, "type": "KILL", "kill": {"task_id": {"value": "unknown"}}}))
            check(status_of(c.port, kill.replace(header, b"X-Other")) == 202, "User-Agent or Libprocess-From alone names the sender", header)
            d.until(lambda: d.states.pop("unknown", None), "an answer")


def an_unreachable_driver_changes_nothing_and_is_in_the_log():
    with Cluster(docker=False) as c, Driver(c.port) as d:
        d.register()
        port, = free_ports(1)
        subscribe = {"type": "SUBSCRIBE", "framework_id": d.info["id"], "subscribe": {"framework_info": d.info, "force": True}}
        d.process.send(d.master, "Call", subscribe, sender=f"scheduler-2@127.0.0.1:{port}")
        logged(c, "the master cannot reach a driver at the address that it names")
        logged(c, f"driver=127.0.0.1:{port}")
        d.catch_up()
        check(d.error is None and framework(c, d)["connected"], "the unreachable driver has not replaced the connected driver", d.error)


def the_master_answers_under_the_address_that_the_driver_uses():
    """A driver ignores messages whose sender is not the address that it uses for the master. This host has many loopback addresses."""
    with Cluster(docker=False, two_processes=True, flags=["--advertise_ip=127.0.0.7"]) as c, Driver(c.port) as d:
        check(d.register() is None and d.seen[0].body["master_info"]["pid"] != d.master, "the driver registers although the master advertises another address", d.seen)


def teardowns_failovers_and_updates_of_a_framework_work_with_a_driver():
    with Cluster(docker=False) as c:
        with Driver(c.port) as d:
            d.register()
            request(c.port, "POST", "/teardown", f"frameworkId={d.info['id']['value']}", {"Content-Type": "application/x-www-form-urlencoded"})
            check(d.until(lambda: d.error, "an error") == "Framework has been removed", "the driver learns of an operator's teardown", d.error)
        with Driver(c.port) as d:
            d.register()
            s = Scheduler(f"127.0.0.1:{c.port}", id=d.info["id"], failover_timeout=600)
            s.subscribe()
            check(d.until(lambda: d.error, "an error") == "Framework failed over", "a scheduler of the v1 API takes over", d.error)
            d.force = True
            check(d.register() is None and s.event("ERROR")["error"]["message"] == "Framework failed over", "a driver takes over from a scheduler of the v1 API")
            d.call("UPDATE_FRAMEWORK", framework_info={**d.info, "name": "renamed"})
            wait(lambda: framework(c, d)["name"] == "renamed", "the framework has its new name")
            d.call("UPDATE_FRAMEWORK", framework_info={**d.info, "user": "nobody"})
            check("user" in d.until(lambda: d.error, "an error"), "a refused update is an error", d.error)
        with Driver(c.port) as d:
            # The process ends right after its calls, without reading their answers.
            d.register()
            with connect(c.port) as s:
                # A driver's connection is in use by then, so the master knows its user.
                s.sendall(b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
                s.recv(4096)
                calls = [{"type": "REVIVE"}] * 100 + [{"type": "TEARDOWN"}]
                s.sendall(b"".join(libprocess.request(d.process.address, d.master, "Call", encode("Call", {**x, "framework_id": d.info["id"]})) for x in calls))
            wait(lambda: framework(c, d) is None, "a TEARDOWN is handled although the driver has closed the connection")


def without_the_plugin_there_are_no_routes():
    with Cluster(docker=False, flags=["--api=mesos,marathon"]) as c:
        for kind in "Call", "AuthenticateMessage":
            check(status_of(c.port, libprocess.request("s@127.0.0.1:1", f"master@127.0.0.1:{c.port}", kind, b"")) == 404, "the route is unknown", kind)


# ---- deaths ----

def counted(c, name):
    """A task that writes a line whenever it starts."""
    return {"command": {"value": f"echo started >> {c.dir}/{name}; exec sleep 1000"}}


def starts(c, name):
    path = c.dir / name
    return len(path.read_text().splitlines()) if path.exists() else 0


def wait_in_book(c, framework_id):
    book = c.dir / "master" / f"drivers-{c.port}.journal"
    wait(lambda: book.exists() and framework_id.encode() in book.read_bytes(), "the master has stored the driver in its journal")


@contextlib.contextmanager
def frozen(process):
    os.kill(process.popen.pid, signal.SIGSTOP)
    os.waitpid(process.popen.pid, os.WUNTRACED)
    yield
    process.kill()


def a_driver_with_a_fixed_master_continues_after_the_masters_restart():
    with Cluster(docker=False, two_processes=True) as c, Driver(c.port, failover_timeout=0) as d:
        master = c.processes[0]
        d.register()
        d.offer()
        wait_in_book(c, d.info["id"]["value"])
        # No agent knows this framework, and its driver sends nothing.
        for end in master.kill, master.stop:
            end()
            wait(lambda: not d.process.links, "the connection to the master has ended")
            master.start()
            c.wait_ready()
            now = request(c.port, "GET", "/state")[2]["id"]
            d.until(lambda: any(name.startswith(now) for name in d.offers), "an offer of the new master")
        d.offers = {name: offer for name, offer in d.offers.items() if name.startswith(now)}

        # The master dies with an update that is not acknowledged, and with a launch that it has not read.
        d.acknowledges = False
        d.launch("first", **counted(c, "first"))
        d.state("first", "TASK_STARTING")
        d.offer()
        with frozen(master):
            d.launch("lost", **counted(c, "lost"))
        d.acknowledges = True
        wait(lambda: not d.process.links, "the connection to the master has ended")
        master.start()
        d.state("first", "TASK_RUNNING")
        d.call("RECONCILE", tasks=[{"task_id": {"value": "lost"}}])
        d.state("lost", "TASK_LOST")
        wait(lambda: starts(c, "first"), "the first task has written its line")
        check((starts(c, "first"), starts(c, "lost")) == (1, 0), "no task runs twice")
        check(d.error is None and list(frameworks(c)) == [d.info["id"]["value"]], "the framework keeps its id and gets no error", d.error)


def a_driver_continues_when_its_master_is_elected_again():
    with Cluster(docker=False, two_processes=True) as c, Driver(c.port, failover_timeout=0) as d:
        d.register()
        d.launch("stays")
        d.state("stays", "TASK_RUNNING")
        d.catch_up()
        check(c.ask("DELETE", "/v2/leader")[0] == 200, "the master gives up its leadership")
        logged(c, "link to a driver resumed")
        c.wait_ready()
        d.call("KILL", task_id={"value": "stays"})
        d.state("stays", "TASK_KILLED")
        check(d.error is None and "TASK_LOST" not in d.states["stays"], "the driver gets no error and no TASK_LOST", d.error, d.states)


def a_restarted_master_brings_back_no_framework_that_has_gone():
    with Cluster(docker=False, two_processes=True) as c, Driver(c.port) as stopped, Driver(c.port) as dead, Driver(c.port) as replaced:
        for d in stopped, dead, replaced:
            d.register()
        stopped.call("TEARDOWN")
        wait(lambda: framework(c, stopped) is None, "the framework that sent TEARDOWN is gone")
        c.processes[0].stop()
        dead.process.close()
        replaced.process.names = {"scheduler-of-another-program"}
        c.processes[0].start()
        c.wait_ready()
        logged(c, "driver has not come back")
        wait(lambda: not (framework(c, replaced) or {"connected": True})["connected"], "the master notices that the port has another owner")
        check(list(frameworks(c)) == [replaced.info["id"]["value"]], "the frameworks of the stopped and the dead driver are not restored", frameworks(c))


@contextlib.contextmanager
def stalled_book(c):
    """The master cannot write its file of drivers, because a lease on the temporary file makes its open() wait."""
    def put_in_place():
        with contextlib.suppress(FileExistsError):  # the master is writing
            os.link(leased, c.dir / "master" / f"drivers-{c.port}.journal.tmp")
            return True
    leased = c.dir / "leased"
    leased.touch()
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    with open(leased) as f:
        fcntl.fcntl(f, fcntl.F_SETLEASE, fcntl.F_RDLCK)
        wait(put_in_place, "the temporary file has a lease")
        yield


def a_replaced_driver_gets_no_error_before_its_replacement_is_on_disk():
    """A driver that has received an error may still send TEARDOWN, which would end the tasks of its successor."""
    with Cluster(docker=False, two_processes=True) as c, Driver(c.port) as old:
        master = c.processes[0]
        old.register()
        wait_in_book(c, old.info["id"]["value"])
        with stalled_book(c), Driver(c.port, id=old.info["id"]) as new:
            new.register()
            new.catch_up()
            master.kill()
        master.start()
        c.wait_ready()
        now = request(c.port, "GET", "/state")[2]["id"]
        old.until(lambda: any(name.startswith(now) for name in old.offers), "an offer of the new master")
        check(old.error is None, "the old driver has got no error about a failover", old.error)


def a_master_with_a_damaged_file_of_drivers_sends_the_driver_an_error():
    with Cluster(docker=False, two_processes=True, flags=["--driver_reregister_timeout=100ms"]) as c, Driver(c.port) as d:
        d.register()
        d.launch("stays")
        d.state("stays", "TASK_RUNNING")
        c.processes[0].stop()
        (c.dir / "master" / f"drivers-{c.port}.journal").write_bytes(b"damaged" * 100)
        wait(lambda: not d.process.links, "the connection to the master has ended")
        c.processes[0].start()
        c.wait_ready()
        logged(c, "the file with the addresses of drivers cannot be used")
        d.call("REVIVE")
        check(d.until(lambda: d.error, "an error").startswith("Framework disconnected"), "the driver learns of the restart", d.error)
        with Driver(c.port, id=d.info["id"]) as again:
            again.register()
            again.call("RECONCILE")
            again.state("stays", "TASK_RUNNING")
            wait_in_book(c, again.info["id"]["value"])


def connections_schedulers_and_agents_die_and_each_task_runs_once():
    with Cluster(docker=False, two_processes=True) as c, Driver(c.port) as d:
        d.register()
        old = d.offer()
        # A firewall cuts the connection from the master. Copy the list, because the master's next connection is added to it at once and must not be cut.
        for connection in list(d.process.accepted):
            connection.shutdown(socket.SHUT_RDWR)
        d.offers.clear()
        d.until(lambda: any(offer["id"] != old["id"] for offer in d.offers.values()), "the master connects again")

        # The scheduler dies before it receives an update of its task.
        d.launch("first", **counted(c, "first"))
        wait(lambda: starts(c, "first"), "the task runs")
        d.process.close()
        with Driver(c.port, id=d.info["id"]) as e:
            e.register()
            e.state("first", "TASK_RUNNING")
            check(e.states["first"][0] == "TASK_STARTING", "the next scheduler gets all updates", e.states)

            # The agent dies with a launch that it has not read.
            agent = c.processes[1]
            with frozen(agent):
                e.launch("lost", **counted(c, "lost"))
                e.catch_up()
            agent.start()
            e.state("lost", "TASK_LOST")
            e.catch_up()
            # If the agent died before it had stored the acknowledgements, it repeats both updates, one after the other.
            e.state("first", "TASK_RUNNING")
            check((starts(c, "first"), starts(c, "lost"), set(e.states["first"])) == (1, 0, {"TASK_STARTING", "TASK_RUNNING"}), "no task runs twice", e.states)

            # The agent leaves the cluster.
            agent.popen.send_signal(signal.SIGUSR1)
            lost = e.until(lambda: next((m for m in e.seen if m.kind == "LostSlaveMessage"), None), "the loss of the agent")
            check(lost.body == {"slave_id": old["slave_id"]}, "LostSlaveMessage names the agent", lost)


if __name__ == "__main__":
    main(the_master_answers_as_in_the_recorded_conversations_with_mesos, bad_messages_change_nothing, an_unreachable_driver_changes_nothing_and_is_in_the_log,
         teardowns_failovers_and_updates_of_a_framework_work_with_a_driver,
         the_master_answers_under_the_address_that_the_driver_uses, without_the_plugin_there_are_no_routes, a_driver_with_a_fixed_master_continues_after_the_masters_restart,
         a_restarted_master_brings_back_no_framework_that_has_gone, a_driver_continues_when_its_master_is_elected_again,
         a_replaced_driver_gets_no_error_before_its_replacement_is_on_disk, a_master_with_a_damaged_file_of_drivers_sends_the_driver_an_error,
         connections_schedulers_and_agents_die_and_each_task_runs_once)
