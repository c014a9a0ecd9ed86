"""The memory of three idle hosts of `muster init --start`. They get the package in MUSTER_TEST_PACKAGE, or else one of this tree.

PSS divides a page among all processes that map it, and the hosts of one machine share the files of their programs. Real hosts cannot.
So the second figure counts each page of the host's processes once, and in full, even if it is the C library's."""
import collections
import contextlib
import os
import pathlib
import re
import statistics
import struct
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "package"), str(TESTS / "integration")]

import dead_host  # noqa: E402  these need the changed sys.path
import machines  # noqa: E402
import meter  # noqa: E402
from cluster import check, wait  # noqa: E402
from cluster_life import PACKAGE, join, provide_package, voters  # noqa: E402

PARTS = {"java": "ZooKeeper", "haproxy": "HAProxy", "muster-names": "names", "wireguard-go": "wireguard-go"}
ENDED = FileNotFoundError, ProcessLookupError  # the agent runs short commands
PAGE = os.sysconf("SC_PAGE_SIZE")
PRESENT, FRAME = 1 << 63, (1 << 55) - 1  # of an entry of /proc/PID/pagemap


def processes(host):
    """{pid: part} of all that Muster's services have started."""
    found = {}
    namespace = os.readlink(f"/proc/{host.init()}/ns/pid")
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(*ENDED):
            unit = re.search(r"/muster-(master|agent|zookeeper|traffic)(\.service)?$", (folder / "cgroup").read_text(), re.M)
            if unit and os.readlink(folder / "ns/pid") == namespace:
                found[int(folder.name)] = PARTS.get((folder / "comm").read_text().strip(), unit[1])
    return found


def frames(pid):
    """The numbers of the process's pages in physical memory."""
    found = set()
    with open(f"/proc/{pid}/pagemap", "rb", buffering=0) as pagemap:
        for line in pathlib.Path(f"/proc/{pid}/maps").read_text().splitlines():
            first, end = (int(address, 16) // PAGE for address in line.split()[0].split("-"))
            if " ---p " not in line and "[vsyscall]" not in line:
                entries = os.pread(pagemap.fileno(), 8 * (end - first), 8 * first)
                found.update(entry & FRAME for entry, in struct.iter_unpack("Q", entries) if entry & PRESENT)
    return found


def megabytes(host):
    """Both figures, each as {part: MB}. In the second, a page belongs to the first part that has it."""
    shared, alone, seen = collections.Counter(), collections.Counter(), set()
    for pid, part in sorted(processes(host).items(), key=lambda pair: pair[1]):
        with contextlib.suppress(*ENDED):
            kilobytes, new = meter.memory(pid)["Pss"], frames(pid) - seen
            shared[part] += kilobytes / 1024
            alone[part] += len(new) * PAGE / 2**20
            seen |= new
    check({"ZooKeeper", "HAProxy", "master", "agent", "names"} <= set(shared), f"all parts run on {host}", shared)
    return shared, alone


def report(table, hosts):
    rows = ("one of three idle hosts (PSS)", "< 90 MB"), ("the same, if it shares no page with other hosts", "")
    for (what, goal), found in zip(rows, zip(*map(megabytes, hosts))):
        sums = [sum(parts.values()) for parts in found]
        note = ", ".join(f"{part} {statistics.mean(parts[part] for parts in found):.1f}" for part, _ in found[0].most_common())
        table.row(what, f"{statistics.mean(sums):.1f} MB ({min(sums):.1f}-{max(sums):.1f})", goal, f"{note}; {dead_host.load()}")


def measure(table, quick):
    first, *others = hosts = machines.boot("host1", "host2", "host3")
    for host in hosts:
        host.install(PACKAGE)
    first.run("muster init --start")
    for host in others:
        join("master", first, host)
    wait(lambda: len(voters(first)) == 3, "three masters vote", 180, every=1)
    time.sleep(45 if quick else 300)
    report(table, hosts)


run = dead_host.section(program=__file__)

if __name__ == "__main__":
    machines.isolate()
    provide_package()
    try:
        with machines.journals_after_failure(60):
            measure(meter.Table(is_part=True), "--quick" in sys.argv)
    finally:
        machines.destroy_all()
