"""`muster init` and the joins make native hosts, and switch no host that has run. The hosts have a mock of systemd, and no Docker."""
import pathlib

import cluster
import fake_systemd
from cluster import check
from managed_joins import invite, refused

NATIVE = " --containerizers=native"


def runtime_of(host):
    """The flag of the agent that runs."""
    words = pathlib.Path(f"/proc/{host.pid('muster-agent')}/cmdline").read_text().split("\0")
    return [word for word in words if word.startswith("--containerizers=")]


def new_host(site, number):
    host = site.add(f"host{number}", number)
    (host.config / "agent.conf").write_text((host.config / "agent.conf").read_text().replace("containerizers=mesos\n", ""))
    return host


def new_hosts_get_the_runtime_and_keep_it():
    with fake_systemd.site() as site:
        first, second = new_host(site, 1), new_host(site, 2)
        refused(first, "muster init --start --containerizers=nativ", "docker or native", code=2)
        for option in NATIVE, "", NATIVE:
            first.run("muster init --start" + option)
            check(runtime_of(first) == [NATIVE.strip()], "the first host is native, also after a repeated command", option, runtime_of(first))
        refused(first, "muster init --start --containerizers=docker", "switch-runtime.md")
        join = invite(first, "agent", "host2")
        second.run(join + NATIVE)
        second.run(join)
        check(runtime_of(second) == [NATIVE.strip()] and len(first.ask("node list")["nodes"]) == 2, "a native agent joins", runtime_of(second))
        refused(second, join + " --containerizers=docker", "switch-runtime.md")


if __name__ == "__main__":
    cluster.main(new_hosts_get_the_runtime_and_keep_it)
