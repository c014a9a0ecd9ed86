"""Readiness by ports in a cluster that is upgraded from version 0.4.0. Run under with-dockerd, with that version in MUSTER_TEST_OLD_BINARY."""
import functools

import cluster
import upgrade_kit
import versions
from cluster import Cluster, check, wait
from compose_ready import a_listener_on_loopback_fails_the_release, page, start_slowly, visitors, write
from differential_kit import Project, prepare_host


def ports_count_in_a_mixed_cluster():
    prepare_host()
    c = Cluster(two_processes=True, agent_flags=["--services", "--gateway", "--gateway_ip=0.0.0.0"])
    master, agent = c.processes
    agent.args[agent.args.index("--ip=127.0.0.1")] = "--ip=0.0.0.0"
    for process in c.processes:
        process.start = functools.partial(upgrade_kit.run, process, versions.OLD)

    def change(process, binary):
        before = {each["Id"] for each in p.containers()}
        upgrade_kit.run(process, binary)
        c.wait_ready()
        p.up()
        check({each["Id"] for each in p.containers()} == before, "nothing restarts")

    with c, Project("ready", c) as p:
        write(p, "one")
        p.up()
        with visitors([80, 8080], "one"):
            change(master, cluster.MUSTER)
            wait(lambda: "have changed app=/ready/web count=2" in master.log.read_text(), "the old agent has probed both ports of the running instance")
        a_listener_on_loopback_fails_the_release(p, "one")
        c.wait_quiet()
        write(p, "two")
        with visitors([80, 8080], "one", "two", "three"):
            start_slowly(c, p, "apply", "-f", "compose.yaml")
            change(agent, cluster.MUSTER)
            change(master, versions.OLD)
            change(master, cluster.MUSTER)
            write(p, "three")
            start_slowly(c, p, "apply", "-f", "compose.yaml")
        check(page(80) == "three", "the last version serves")


if __name__ == "__main__":
    cluster.main(ports_count_in_a_mixed_cluster)
