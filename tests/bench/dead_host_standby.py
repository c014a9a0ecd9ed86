"""What a dead host costs a client that knows one floating address and writes orders to PostgreSQL, on the site of tests/package/standby_site.py.

    dead_host_standby.py [--quick]

It makes 20 cuts, or 4 with --quick. The hosts get the package in MUSTER_TEST_PACKAGE, or else one of this tree."""
import collections
import itertools
import sys

from dead_host import load, seconds  # this also extends sys.path
import machines
import meter
from cluster_life import provide_package
from standby_site import Site, debian_image

RATE = 10  # orders per second
WHOSE = {"address": "the address's host", "primary": "the primary's host", "all": "leader, holder and primary"}
# Power cuts and partitions alternate, so an odd length gives each role both.
TURNS = "all", "primary", "address", "all", "primary"


def measure_cuts(table, site, count):
    outages, returns = collections.defaultdict(list), []
    for turn, roles in zip(range(count), itertools.cycle(TURNS)):
        victim, is_partition = site.choose(roles), turn % 2 == 1
        outage = site.cut(victim, is_partition)
        outages[roles].append(outage)
        returns.append(site.bring_back(victim))
        print(f"{turn + 1} of {count}, {'partition' if is_partition else 'power cut'} of {WHOSE[roles]}: gap {outage.gap:.1f} s, promotion {outage.promotion or 0:.1f} s, "
              f"return {returns[-1]:.1f} s, {len(site.book.lost())} lost", file=sys.stderr, flush=True)
    for roles, whose in WHOSE.items():
        found = outages[roles]
        table.row(f"gap at a cut of {whose}", seconds([outage.gap for outage in found]), "< 4 s" if roles == "address" else "< 30 s", f"{len(found)} cuts; {load()}")
        if roles != "address":
            table.row(f"{whose}: gap beyond the promotion", seconds([outage.gap - outage.promotion for outage in found]), "at most 3 s",
                      f"Patroni promotes after {seconds([outage.promotion for outage in found])}")
    table.row("gap when the host returns", seconds(returns), "")


def measure_planned_work(table, site):
    host = site.choose("address")
    client = site.planned(lambda: site.reboot(host))
    table.row("refused connections in a reboot of the address's host", str(client.refused()), "0", f"of {len(client.orders)}; gap {client.gap():.1f} s")
    host = site.primary()
    table.row("gap in a reboot of the primary's host", seconds([site.planned(lambda: site.reboot(host)).gap()]), "< 5 s")
    table.row("gap in a release of the database", seconds([site.planned(site.release).gap()]), "< 5 s", load())


def measure(table, count):
    site = Site(RATE)
    with site.logs_after_failure():
        site.set_up()
        site.deploy()
        site.wait_until_whole()
        measure_cuts(table, site, count)
        measure_planned_work(table, site)
        table.row(f"acknowledged orders lost in {count} cuts", str(len(site.book.lost())), "0", f"of {len(site.book.acknowledged)}; each cut has healed without a command")


if __name__ == "__main__":
    if sys.argv[1:] not in ([], ["--quick"]):
        sys.exit(__doc__)
    machines.isolate(debian_image)
    provide_package()
    try:
        with machines.journals_after_failure(60):
            measure(meter.Table(is_part=True), 4 if sys.argv[1:] else 20)
    finally:
        machines.destroy_all()
