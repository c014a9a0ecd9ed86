"""What a power cut costs a visitor, on the hosts of tests/package/power_cuts.py, beside Docker Swarm on the same hosts.

    dead_host.py [--quick] PART...

The parts are partial, cuts, upgrade, saturated and swarm. The part busy is saturated without load of its own, for a machine that has other work.
The hosts get the package in MUSTER_TEST_PACKAGE, or else one of this tree."""
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "package"), str(TESTS / "integration")]

import machines  # noqa: E402  these need the changed sys.path
import meter  # noqa: E402
import partial_faults  # noqa: E402
import power_cuts  # noqa: E402
from alert_kit import Webhook  # noqa: E402
from cluster import check, wait  # noqa: E402
from cluster_life import PACKAGE, ask, leader, provide_package, voters  # noqa: E402
from power_cuts import containers, without  # noqa: E402
from visitors import SOLO, WEB, Visitors, visit  # noqa: E402

PARTS = "partial", "cuts", "upgrade", "saturated", "busy", "swarm"
WHOSE = "another host", "the leader's host"
GOALS = dict(zip(WHOSE, (0.5, 0.25)))  # the time until a replacement runs, divided by Swarm's
RATE = 40  # requests per second


def seconds(values):
    return f"{statistics.median(values):.1f} s" + (f" ({min(values):.1f}-{max(values):.1f})" if len(values) > 1 else "")


def load():
    return f"load average {os.getloadavg()[0]:.1f}"


def choose(hosts, leading, whose, turn):
    return machines.Machine(leading) if whose == WHOSE[1] else [host for host in hosts if host.name != leading][turn % 2]


def cut_muster(table, hosts, alerts, whose, rounds):
    """Returns the times until the replacement."""
    found = []
    for turn in range(rounds):
        victim = choose(hosts, leader(hosts[0]).name, whose, turn)
        power_cuts.load_host(victim, hosts)
        found.append(power_cuts.cut(victim, hosts, alerts, RATE))
        power_cuts.bring_back(victim, hosts)
    times = power_cuts.Times(*zip(*found))
    table.row(f"{whose}: until no new request fails", seconds(times.last_failed), "< 3 s", load())
    table.row(f"{whose}: until none takes over 1.5 s", seconds(times.last_slow), "< 5 s")
    table.row(f"{whose}: until the replacement runs", seconds(times.replaced), f"{GOALS[whose]:.2f} of Swarm's",
              f"until it answers a visitor: {seconds(times.served)}")
    table.row(f"{whose}: until the status is true", seconds(times.status), "< 15 s")
    table.row(f"{whose}: until the alert arrives", seconds(times.alert), "< 30 s")
    return times.replaced


@contextlib.contextmanager
def counted_replacements(table, hosts, during):
    """Each launch leaves a sandbox, also that of a stand-in that has ended again."""
    def launches():
        return {path.name for host in hosts for path in host.path("/var/lib/muster").glob("**/executors/site_*")}
    before, ran = launches(), containers(hosts)
    check(len(before) >= len(ran) > 0, "the running tasks have sandboxes", before, ran)
    with Visitors(hosts, [*WEB, SOLO], 5) as visitors:
        yield
    table.row(f"needless replacements {during}", str(len(launches() - before)), "0",
              f"{len(ran - containers(hosts))} of {len(ran)} tasks ended, {sum(bool(v.fault) for v in visitors.visits)} of {len(visitors.visits)} requests failed; {load()}")


def upgrade(table, hosts):
    """The next package has the same programs, and a higher version."""
    machines.call("sh", "-ec", f"dpkg-deb -R {PACKAGE} next; sed -i '/^Version:/s/$/.1/' next/DEBIAN/control; dpkg-deb -Znone -b next next.deb", cwd="/run")
    with counted_replacements(table, hosts, "in an upgrade of all hosts"):
        for host in hosts:
            check("1 upgraded" in host.install("/run/next.deb"), "the package is upgraded")
            wait(lambda: len(voters(host)) == 3 and [node["status"] for node in (ask(host, "node list") or {}).get("nodes", [])] == ["active"] * 3,
                 "all masters and agents are back", 180, every=1)
        time.sleep(15)  # a late replacement counts too


def saturate(table, hosts, duration, loops):
    """The loops are services of the hosts. As children of this program, they might all share one part of the processors."""
    before = partial_faults.count_reactions(hosts)
    check(before[1] > 0, "the journals show who has taken the floating IP")
    with counted_replacements(table, hosts, f"in {duration} s with {loops * len(hosts)} busy loops"):
        for host in hosts * loops:
            host.run(f"systemd-run --collect --property=RuntimeMaxSec={duration} sh -c 'while :; do :; done'")
        time.sleep(duration)
    for what, then, now in zip(("ejections", "moves of the floating IP"), before, partial_faults.count_reactions(hosts)):
        table.row(f"needless {what} in that time", str(now - then), "0")


def make_swarm(hosts):
    for host in hosts:
        host.run("systemctl disable muster-agent muster-master muster-zookeeper nftables; docker build -qt site site")
    machines.cut_power(*hosts)
    for host in hosts:
        host.power_on()
    first, *others = hosts
    token = first.run(f"docker swarm init --advertise-addr {first.address} >/dev/null; docker swarm join-token -q manager").strip()
    for host in others:
        host.run(f"docker swarm join --token {token} {first.address}:2377")


def swarm_leader(host):
    """None, unless all three managers are well."""
    rows = [line.split() for line in host.attempt("docker node ls --format '{{.ManagerStatus}} {{.Status}} {{.Hostname}}'")[1].splitlines()]
    return min(rows)[2] if sorted(row[:2] for row in rows) == [["Leader", "Ready"], *[["Reachable", "Ready"]] * 2] else None


def cut_swarm(hosts, whose, turn):
    """Each host has the image, and the task uses the host's network. Both favour Swarm."""
    def birth(candidates):
        return max(visit(host, SOLO, port=8000).born for host in candidates)
    victim = choose(hosts, wait(lambda: swarm_leader(hosts[0]), "the swarm is whole", 240, every=1), whose, turn)
    others, label = without(hosts, victim), f"round{time.time_ns()}"
    victim.run(f"docker node update --label-add {label}=yes {victim}\n"
               f"docker service create --quiet --name solo --no-resolve-image --network host --constraint node.labels.{label}==yes site")
    for host in others:
        victim.run(f"docker node update --label-add {label}=yes {host}")
    wait(lambda: birth([victim]) and not birth(others), "the only instance runs", 120, every=0.5)
    began = time.time()
    victim.cut_power()
    born = wait(lambda: birth(others), "Swarm replaces the instance", 240, every=0.5)
    others[0].run("docker service rm solo")
    victim.power_on()
    wait(lambda: swarm_leader(victim), "the host is back", 240, every=1)
    return born - began


def measure(table, parts, quick):
    hosts, rounds, ours = power_cuts.make_hosts(), 1 if quick else 3, {}
    with Webhook(address=machines.VISITOR) as alerts:
        if parts != {"swarm"}:
            power_cuts.make_cluster(hosts, alerts)
            partial_faults.add_address(hosts)
        if "partial" in parts:
            for title, times, goal in partial_faults.measure(hosts, alerts, rounds):
                table.row(title, seconds(times), goal, load())
        if "cuts" in parts:
            ours = {whose: cut_muster(table, hosts, alerts, whose, rounds) for whose in WHOSE}
        if "upgrade" in parts:
            upgrade(table, hosts)
        if parts & {"saturated", "busy"}:
            saturate(table, hosts, 20 if quick else 600, 2 * os.cpu_count() if "saturated" in parts else 0)
    if "swarm" in parts:
        make_swarm(hosts)
        for whose in WHOSE:
            theirs = [cut_swarm(hosts, whose, turn) for turn in range(rounds)]
            table.row(f"{whose}: until Swarm's replacement runs", seconds(theirs), "", f"{hosts[0].run('docker --version').split(',')[0]}; {load()}")
            if ours:
                table.row(f"{whose}: Muster's time by Swarm's", f"{statistics.median(ours[whose]) / statistics.median(theirs):.2f}", f"at most {GOALS[whose]:.2f}")


def section(*parts, program=__file__):
    """For bench.py. The hosts need a program that can start itself again in new namespaces."""
    def run_parts(table, quick):
        if "/beside/" in os.environ["MUSTER_BENCH_BUILD"]:
            table.skip("hosts with systemd", "they get only this tree's package")
        else:
            subprocess.run([sys.executable, program, *parts, *(["--quick"] if quick else [])], check=True)
    return run_parts


run = section("partial", "cuts", "upgrade", "saturated", "swarm")
only_partial, only_cuts, only_upgrade, only_saturated, only_busy, only_swarm = map(section, PARTS)
only_standby = section(program=TESTS / "bench/dead_host_standby.py")

if __name__ == "__main__":
    wanted = set(sys.argv[1:]) - {"--quick"}
    if not wanted or wanted - set(PARTS):
        sys.exit(__doc__)
    machines.isolate()
    provide_package()
    try:
        with machines.journals_after_failure(60):
            measure(meter.Table(is_part=True), wanted, "--quick" in sys.argv)
    finally:
        machines.destroy_all()
