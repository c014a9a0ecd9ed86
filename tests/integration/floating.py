#!/usr/bin/env python3
"""Floating addresses with the real keepalived, and the gateways' health address. Run under with-zookeeper.

Three gateways are network namespaces on a bridge. The master and the visitors are in the network of the test."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

import cluster
import hosts
from cluster import check, wait

V4, V6, RENTED = "10.77.0.100", "fd77::100", "203.0.113.10"
HEALTH = "/.well-known/muster/gateway"
KEEPER = pathlib.Path(cluster.MUSTER).with_name("muster-address")


def status_at(ip, path=HEALTH, port=80):
    with contextlib.suppress(OSError):
        return cluster.request(port, "GET", path, host=ip, timeout=3)[0]


class Gateway(cluster.Process):
    def __init__(self, site, host):
        self.host, self.name, self.dir = host, f"h{host.number}", site.dir / f"host {host.number}"
        host.run("ip", "addr", "add", f"fd77::{host.number}/64", "dev", "eth0", "nodad")
        super().__init__(["agent", f"--master={hosts.BASE}:5050", f"--hostname={self.name}", f"--work_dir={self.dir}", "--containerizers=mesos",
                          f"--cgroups_root={site.dir.name}-{self.name}", f"--floating_program={site.program}", *["--services"] * (host.number == 3), "--gateway"],
                         site.dir / f"{self.name}.log", host.prefix)

    def pids(self, *names):
        found = []
        for entry in cluster.paths("/proc", "[0-9]*"):
            with contextlib.suppress(OSError):
                if (not names or (entry / "comm").read_text().strip() in names) and (entry / "cwd").readlink().is_relative_to(self.dir):
                    found.append(int(entry.name))
        return found

    def crash(self, *names):
        """No process gets the time to clean up."""
        pids = self.pids(*names)
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGSTOP)
        cluster.kill(pids)

    def ip(self, *words):
        return subprocess.check_output([*self.prefix, "ip", *words], text=True, stderr=subprocess.DEVNULL)

    def holds(self, address):
        return bool(self.ip("address", "show", "to", address))

    def plug(self, is_in):
        """The carrier stays up."""
        hosts.run("ip", "link", "set", f"muv{self.host.number}", *(["master", "mubr0"] if is_in else ["nomaster"]))

    def has_majority(self, address):
        return int((self.dir / "floating" / address / "priority").read_text()) > 125


class Site:
    def __init__(self, started=3):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-floating-"))
        self.program = self.dir / "move-address"
        self.gateways = [Gateway(self, host) for host in hosts.make(3)]
        hosts.run("ip", "link", "set", "mubr0", "address", "02:00:00:00:00:01")  # or it changes with the bridge's ports
        hosts.run("ip", "addr", "replace", "fd77::1/64", "dev", "mubr0", "nodad")
        self.master = cluster.Process(["master", f"--ip={hosts.BASE}", f"--hostname={hosts.BASE}", f"--work_dir={self.dir}/master"], self.dir / "master.log")
        self.started = self.gateways[:started]

    def __enter__(self):
        try:
            for process in self.master, *self.started:
                process.start()
            wait(lambda: all(status_at(g.host.ip) == 200 for g in self.started), "all gateways are healthy", every=0.2)
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind, value, trace):
        ends = [process.stop() for process in (*self.gateways, self.master) if process.alive()]
        for g in self.gateways:
            g.crash()
            g.host.close()
        for log in sorted(self.dir.glob("*.log")) if kind or any(ends) else ():
            print(f"--- the end of {log.name}", *log.read_text(errors="replace").splitlines()[-25:], sep="\n", file=sys.stderr)
        cluster.remove_cgroups(self.dir.name)
        shutil.rmtree(self.dir, ignore_errors=True)
        check(not any(ends), "all processes end well", ends)

    def muster(self, *words, status=0, says=""):
        done = subprocess.run([cluster.MUSTER, *words, f"--url={hosts.BASE}:8080"], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
        check(done.returncode == status and says in done.stdout + done.stderr, f"muster {words} exits with {status}, and says '{says}'", done)
        return done.stdout

    def status(self):
        with contextlib.suppress(OSError):
            return cluster.request(8080, "GET", "/muster/status", host=hosts.BASE)[2]
        return {}

    def wait_problem(self, text):
        wait(lambda: any(text in problem for problem in self.status().get("problems", [])), f"the status says '{text}'", every=0.2)

    def wait_standbys(self, count):
        def are_there():
            states = [[g["state"] for g in a["gateways"]] for a in self.status().get("addresses", [])]
            return states and all((one.count("holding"), one.count("standby")) == (1, count) for one in states)
        wait(are_there, f"{count} gateways stand by", every=0.2)

    def holder(self, address, among=None):
        def only():
            found = [g for g in among or self.gateways if g.holds(address)]
            return len(found) == 1 and status_at(address) in (200, 503) and found[0]
        return wait(only, f"one host holds and serves {address}", every=0.3)

    def successor(self, address, old):
        return self.holder(address, [g for g in self.gateways if g is not old])


@contextlib.contextmanager
def nobody_is_refused(address):
    """On a busy machine, a request can outlast the time that a move gives it. So a reset is no failure."""
    over, answers = threading.Event(), []

    def visit():
        while not over.wait(0.02):
            try:
                answers.append(cluster.request(80, "GET", "/", host=address)[0])
            except OSError as error:
                answers.append(error)
    visitor = threading.Thread(target=visit, daemon=True)
    visitor.start()
    try:
        yield
        before = len(answers)
        wait(lambda: len(answers) > before + 3, "visitors get answers")
    finally:
        over.set()
        visitor.join()
    failures = [answer for answer in answers if isinstance(answer, OSError)]
    check(len(failures) <= 1 and all(isinstance(error, ConnectionResetError) for error in failures), "no connection is refused", failures)


def refusals_change_nothing(s):
    hosts.run("ip", "addr", "replace", "10.77.0.99/24", "dev", "mubr0")
    for words, text in [(["192.0.2.10"], "fits none of its links"), (["10.77.0.255"], "fits none"), (["10.77.0.3"], "own address"), (["fd77::3", "--force"], "own address"),
                        (["10.77.0.99"], "Another machine"), (["224.0.0.18"], "multicast"), ([RENTED, "--provider"], "move-address is missing")]:
        s.muster("address", "add", *words, status=1, says=text)
    s.muster("address", "add", V4 + "/24", status=2, says="without the length")
    program = shutil.which("keepalived")
    hosts.run("mount", "--bind", "/dev/null", program)
    try:
        s.muster("address", "add", V4, "--force", status=1, says="apt install keepalived")
    finally:
        hosts.run("umount", program)
    s.muster("address", "list", says="There is no floating IP")
    check(not any((g.dir / "floating").exists() for g in s.gateways), "no host has changed")


def planned_work_moves_the_address(address=V6):
    with Site(started=2) as s:
        refusals_change_nothing(s)
        for verb, health in ("drain", 503), ("undrain", 200):
            s.muster("node", verb, "h3")
            wait(lambda: status_at(s.gateways[1].host.ip) == health, "the health address needs no floating one", every=0.2)
        added = json.loads(s.muster("address", "add", address.upper(), "--json", "--timeout=60s"))
        first = s.holder(address)
        check(added["holders"] == [first.name], "the command names the holder", added)
        s.muster("status", says=f"{address} is held by {first.name}")
        with nobody_is_refused(address):
            s.gateways[2].start()
            first.stop()
            first.start()
            wait(lambda: len(s.status()["addresses"][0]["gateways"]) == 3, "the new gateway is known")
            s.wait_standbys(2)
            check(s.holder(address) is first, "neither a join nor an agent's restart moves the address")
            s.muster("node", "drain", first.name)
            check(not first.holds(address), "the drain has waited for the move")
        wait(lambda: status_at(first.host.ip) == 503, "the health address of a drained host fails")
        second = s.holder(address)
        s.muster("node", "undrain", first.name)
        s.wait_standbys(2)
        check(s.holder(address) is second and status_at(first.host.ip) == 200, "the address does not jump back to the healthy host")
        with nobody_is_refused(address):
            second.popen.send_signal(signal.SIGUSR2)
            second.popen.wait(60)
            wait(lambda: not second.pids("muster-address", "keepalived"), "the keeper ends with its host", every=0.2)
            check(status_at(second.host.ip) == 503, "the health address fails before the gateway stops")
            hosts.run(KEEPER, "fail-health", second.dir / "traffic/haproxy")
            second.crash()
        third = s.holder(address)
        with nobody_is_refused(address):
            s.muster("node", "drain", third.name, "--gone")
            wait(lambda: not third.pids("muster-address", "keepalived"), "a removed host takes no part", every=0.2)
        last = s.holder(address)
        s.wait_standbys(0)
        s.muster("node", "drain", last.name)
        check(last.holds(address), "the last gateway keeps the address")
        s.muster("address", "list", says="No standby gateway")
        s.muster("address", "remove", address)
        check(not last.holds(address) and not last.pids("muster-address", "keepalived"), "nothing is left")
        second.start()
        wait(lambda: not (second.dir / "floating" / address).exists(), "a host that was away drops the address")


def faults_move_the_address(address=V4):
    with Site() as s:
        s.muster("address", "add", address, "--timeout=60s")
        old = s.holder(address)
        check(address not in old.ip("route", "get", address[:-2]), "the address is no source")
        old.plug(False)
        new = s.successor(address, old)
        wait(lambda: new.has_majority(address) and not old.has_majority(address), "the hosts know who is cut off")
        check(old.holds(address), "both sides have a holder")
        old.plug(True)
        check(s.holder(address) is new, "the address stays when the partition heals")
        s.wait_standbys(2)
        old.host.run("nft", "table inet wall { chain input { type filter hook input priority 0; meta l4proto 112 drop; }; "
                            "chain output { type filter hook output priority 0; meta l4proto 112 drop; }; }")
        s.wait_problem("more than one host holds")
        old.host.run("nft", "delete table inet wall")
        s.wait_standbys(2)

        s.master.kill()
        for g in s.gateways:
            g.kill()
        for name in "keepalived", "haproxy":
            old = s.holder(address)
            old.crash(name)
            s.successor(address, old)
            wait(lambda: not old.holds(address), f"a killed {name} leaves no address behind", every=0.2)
        stale = s.holder(address)
        for g in s.gateways:
            g.crash()
        old.start()
        s.holder(address, [old])
        # The floating address is now the first of its link.
        stale.ip("address", "delete", f"{stale.host.ip}/24", "dev", "eth0")
        stale.ip("address", "add", f"{stale.host.ip}/24", "dev", "eth0")
        stale.start()
        check(s.holder(address) is old, "hosts boot without a master, and drop what is stale")
        s.master.start()
        s.wait_standbys(1)
        check(address not in s.muster("node", "list", "--json"), "no agent takes the address for its own")


@contextlib.contextmanager
def cut_off(gateway, *hooks):
    """A firewall drops the packets between the gateway and the other gateways: its own, or with "postrouting" that of the network."""
    others = "{ 10.77.0.2-10.77.0.4 }", "{ fd77::2-fd77::4 }"
    run, family, port = (hosts.run, "bridge", f'oifname "muv{gateway.host.number}"') if hooks == ("postrouting",) else (gateway.host.run, "inet", "")
    for hook in hooks:
        end = "daddr" if hook == "output" else "saddr"
        run("nft", f"table {family} cut {{ chain {hook} {{ type filter hook {hook} priority -10; {port} ip {end} {others[0]} drop; {port} ip6 {end} {others[1]} drop; }}; }}")
    yield
    run("nft", f"delete table {family} cut")


def a_cut_off_gateway_yields_and_the_last_one_serves(address=V4):
    def wait_for_health(failing):
        wait(lambda: all(status_at(g.host.ip) == (503 if g is failing else 200) for g in s.gateways), "only a gateway that is cut off fails its check", every=0.3)
    with Site() as s:
        s.muster("address", "add", address, "--timeout=60s")
        s.wait_standbys(2)
        s.master.kill()
        for hooks in cluster.if_long(["output"], ["input", "output"], ["postrouting"]):
            old = s.holder(address)
            with cut_off(old, *hooks):
                wait_for_health(failing=old)
                wait(lambda: s.holder(address) is not old and status_at(address) == 200, "visitors reach another gateway")
            wait_for_health(failing=None)
        old = s.holder(address)
        with cut_off(old, "input"):
            wait_for_health(failing=old)
            wait(lambda: s.holder(address) is not old and status_at(address) == 200, "visitors reach another gateway")
            for g in set(s.gateways) - {old}:
                g.plug(False)
            wait(lambda: old.holds(address) and status_at(address) == 200, "the last gateway takes the address back, and passes its check", every=0.3)


def two_gateways_that_lose_each_other_do_not_fight():
    with Site() as s:
        s.muster("address", "add", V4, "--timeout=60s")
        s.wait_standbys(2)
        holder = s.holder(V4)
        rival, third = (g for g in s.gateways if g is not holder)
        for own, other in (holder, rival), (rival, holder):
            own.host.run("nft", f"table ip cut {{ chain input {{ type filter hook input priority -10; ip saddr {other.host.ip} drop; }}; }}")

        # If the holder yields, the third gateway can win the election. Both others reach it, so no problem is left.
        def is_decided():
            has_yielded = any("does not reach the active gateway" in problem for problem in s.status().get("problems", []))
            return has_yielded or [g for g in s.gateways if g.holds(V4)] == [third]
        wait(is_decided, "one of the two gateways yields", every=0.2)
        check(status_at(V4) == 200 and s.holder(V4), "one gateway serves the address")
        for g in holder, rival:
            g.host.run("nft", "delete table ip cut")
        s.wait_standbys(2)


def a_gateway_that_hears_nobody_passes_the_check_only_with_an_instance():
    with Site() as s:
        deaf, own, _ = s.gateways
        app = {"id": "/web", "cmd": f"exec {sys.executable} -m http.server $PORT0", "cpus": 0.1, "mem": 64, "constraints": [["hostname", "LIKE", own.name]],
               "portDefinitions": [{"name": "http"}], "expose": [{"port": "http", "public": 8000}]}
        (s.dir / "web.json").write_text(json.dumps(app))
        s.muster("app", "create", str(s.dir / "web.json"))
        wait(lambda: all(status_at(g.host.ip, "/", port=8000) == 200 for g in s.gateways), "each gateway serves the site", every=0.3)
        # The test and the master have the bridge's own address. Only the test's requests still arrive.
        for g in deaf, own:
            hosts.run("nft", f'table bridge deaf {{ chain out {{ type filter hook postrouting priority 0; oifname "muv{g.host.number}" '
                             f'ether saddr != 02:00:00:00:00:01 drop; oifname "muv{g.host.number}" tcp sport 5050 drop; }}; }}')
        wait(lambda: status_at(deaf.host.ip) == 503, "the gateway without an instance fails the check", every=0.3)
        check(status_at(own.host.ip) == 200 and status_at(own.host.ip, "/", port=8000) == 200, "the gateway with the instance serves on")
        hosts.run("nft", "delete table bridge deaf")
        wait(lambda: status_at(deaf.host.ip) == 200, "the gateway passes the check again", every=0.3)


def the_check_needs_no_floating_address():
    with Site() as s:
        first = s.gateways[0]
        s.master.kill()
        with cut_off(first, "input", "output"):
            wait(lambda: [status_at(g.host.ip) for g in s.gateways] == [503, 200, 200], "only the gateway that is cut off fails its check", every=0.3)
            first.stop()
        wait(lambda: status_at(first.host.ip) == 200, "an agent that has stopped leaves no failing check behind", every=0.3)


def a_holder_that_receives_nothing_stops_advertising():
    with Site() as s:
        s.muster("address", "add", V4, "--timeout=60s")
        s.wait_standbys(2)
        old = s.holder(V4)
        for g in set(s.gateways) - {old}:  # or its advertisements would end when ARP does
            old.ip("neigh", "replace", g.host.ip, "dev", "eth0", "nud", "permanent", "lladdr", json.loads(g.ip("-j", "link", "show", "eth0"))[0]["address"])
        hosts.run("nft", f'table bridge deaf {{ chain out {{ type filter hook postrouting priority 0; oifname "muv{old.host.number}" drop; }}; }}')
        new = s.successor(V4, old)
        hosts.run("nft", "delete table bridge deaf")
        check(s.holder(V4) is new, "the address stays when the fault ends")


def a_program_tells_the_provider(address=RENTED):
    """The provider is a route in the network of the test."""
    with Site(started=2) as s:
        s.program.write_text(f'#!/bin/sh\n[ ! -e {s.dir}/$2.fails ] || {{ echo "no token" >&2; exit 7; }}\n'
                             f'exec nsenter --net=/proc/{os.getpid()}/ns/net ip route replace "$1" via {"fd77::" if ":" in address else "10.77.0."}${{2#h}}\n')
        s.program.chmod(0o757)
        s.muster("address", "add", address, "--provider", status=1, says="others may change")
        s.program.chmod(0o755)
        s.muster("address", "add", address, "--provider", "--timeout=60s")
        old = s.holder(address)
        new, = set(s.started) - {old}
        with nobody_is_refused(address):
            (s.dir / f"{new.name}.fails").touch()
            s.muster("node", "drain", old.name, "--detach")
            s.wait_problem("exited with status 7: no token")
            check("address_wait" in s.muster("node", "show", old.name, "--json"), "the drain waits for the provider")
            (s.dir / f"{new.name}.fails").unlink()
            s.muster("node", "drain", old.name)
        check(f"{new.host.number} dev" in subprocess.check_output(["ip", "route", "get", address], text=True), "the provider has moved the address")
        s.program.unlink()
        new.crash("keepalived")
        s.wait_problem("no host holds")
        s.muster("address", "remove", address)
        check(not any(address in g.ip("route", "show", "table", "all") for g in s.gateways), "no route is left")


def the_other_families_work_too():
    planned_work_moves_the_address(V4)
    faults_move_the_address(V6)
    a_cut_off_gateway_yields_and_the_last_one_serves(V6)
    a_program_tells_the_provider("2001:db8::10")


def one_gateway_keeps_what_the_masters_have_lost():
    with Site(started=1) as s:
        only, = s.started
        for address in V4, V6:
            s.muster("address", "add", address, "--timeout=60s")
        s.master.stop()
        shutil.rmtree(s.dir / "master")
        s.master.start()
        s.wait_problem("which the masters do not know")
        with nobody_is_refused(V4), nobody_is_refused(V6):
            s.muster("address", "add", V4, "--timeout=60s")
            s.gateways[1].start()
            wait(lambda: len(s.status()["addresses"][0]["gateways"]) == 2, "the new gateway is known, and will hear the holder")
            s.muster("address", "add", V6, "--timeout=60s")
            s.wait_standbys(1)
        check(s.holder(V4) is only, "the address has not moved")
        only.stop()
        only.args.remove("--gateway")
        only.start()
        s.successor(V4, only)
        wait(lambda: not only.pids(), "a former gateway takes no part", every=0.2)


def a_restore_neither_claims_nor_drops_an_address():
    with Site(started=1) as s:
        only, = s.started
        for words in ("address", "add", V4), ("address", "add", V6, "--detach"), ("address", "remove", V6), ("backup", "save", s.dir / "backup"):
            s.muster(*words)
        s.muster("address", "remove", V4)
        s.muster("address", "add", V6, "--timeout=60s")
        s.muster("backup", "restore", "--replace", s.dir / "backup")
        s.wait_problem(f"{V4} comes from a backup")
        s.wait_problem(f"{V6}, which the masters do not know")
        check(only.holds(V6) and not only.holds(V4), "the gateway has the same addresses as before")
        hosts.run("ip", "addr", "add", f"{V4}/24", "dev", "mubr0")
        s.muster("address", "add", V4, status=1, says="Another machine")
        hosts.run("ip", "addr", "delete", f"{V4}/24", "dev", "mubr0")
        s.muster("address", "add", V4, "--timeout=60s")
        s.holder(V4)


if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("keepalived"):
        sys.exit("this test needs root, and the package keepalived")
    cluster.main(planned_work_moves_the_address, faults_move_the_address, a_program_tells_the_provider, a_restore_neither_claims_nor_drops_an_address,
                 a_cut_off_gateway_yields_and_the_last_one_serves,
                 *cluster.if_long(two_gateways_that_lose_each_other_do_not_fight, a_gateway_that_hears_nobody_passes_the_check_only_with_an_instance),
                 *cluster.if_long(the_check_needs_no_floating_address, a_holder_that_receives_nothing_stops_advertising),
                 *cluster.if_long(the_other_families_work_too, one_gateway_keeps_what_the_masters_have_lost))
