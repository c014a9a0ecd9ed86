#!/usr/bin/env python3
"""A newcomer tries the files of a release on fresh hosts, which see no source tree. whole_release.py calls this.

MUSTER_TEST_PACKAGE, MUSTER_TEST_CLIENT and MUSTER_TEST_IMAGE name the files."""
import os
import re

import machines
from machines import call
import cluster
from cluster import check, wait
from cluster_life import ask, check_cluster, new_hosts, printed_join, provide_package, with_hosts
from howto import Page

DOCKERFILE = """FROM scratch
COPY busybox index.html /
CMD ["/busybox", "httpd", "-f", "-p", "80", "-h", "/"]
"""


def containers(*hosts):
    return [host.run("docker ps --quiet --filter label=muster.agent").split() for host in hosts]


def shop_answers(host):
    wait(lambda: call("sh", "-c", f"curl -s --noproxy '*' -m 10 -H 'Host: shop.example.org' http://{host.address}/ || true") == "Tea costs 3 euros\n",
         f"the shop answers through the gateway of {host}", 120, every=0.5)


@with_hosts
def the_package_runs_the_tutorial():
    page = Page("three-hosts.md")
    host1, *others = hosts = new_hosts("host1", "host2", "host3")
    for host in hosts:
        host.run(f"grep -qx 'VERSION_ID=.{machines.RELEASE}.' /etc/os-release")
        host.run("systemctl enable --now docker")  # as after its installation
    first_commands = page.commands("muster init --start").replace("apt install", "apt install -y")
    host1.run(first_commands)
    check(host1.run("dpkg --verify muster") == "", "the installed files have the package's checksums")
    check("<script" in host1.run("curl -ksSL -H 'Accept: text/html' https://host1:5050/"), "the master serves the web page")
    host1.copy(os.environ["MUSTER_TEST_CLIENT"], "published")
    host1.run("curl -fksS https://host1:5050/muster/client | cmp - published")

    host1.write("shop/compose.yaml", page.block("x-muster"))
    host1.write("shop/Dockerfile", DOCKERFILE)
    host1.write("shop/index.html", "Tea costs 3 euros\n")
    host1.run("cp /bin/busybox shop")
    print(host1.run("cd shop\n" + page.commands("compose up -d")))
    shop_answers(host1)
    before = containers(host1)
    check(len(before[0]) == 2, "two containers run", before)

    for host in others:
        host.run(first_commands.splitlines()[0])
        token = re.search(rf"muster master token {host}\b", page.block("master token"))[0]
        host.run(printed_join(host1.run(token)))
    check_cluster(host1, hosts)
    check(containers(host1) == before, "no container has restarted")
    print(host1.run(page.commands("rebalance")))
    wait(lambda: sorted(map(len, containers(*hosts))) == [0, 1, 1], "the instances are on two hosts", 120, every=1)
    for host in hosts:
        shop_answers(host)


@with_hosts
def the_image_runs_a_cluster_for_the_client():
    host, = machines.boot("host1")
    host.copy(os.environ["MUSTER_TEST_IMAGE"], "image.tar.gz")
    host.copy(os.environ["MUSTER_TEST_CLIENT"], "/usr/local/bin/muster")
    host.run("systemctl start docker")
    commands = re.sub(r"docker load -i \S+", "docker load -i image.tar.gz", Page("install.md").block("docker load"))
    *start, status = commands.splitlines()
    host.run("\n".join(start))
    wait(lambda: host.attempt(status)[0] == 0 and " active " in host.attempt("muster node list")[1], "the agent registers", 120, every=1)
    host.run("""echo '{"id": "clock", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32, "container": {"type": "DOCKER", "docker": {"image": "muster",
                "parameters": [{"key": "entrypoint", "value": "/bin/sh"}], "network": "HOST"}}}' >clock.json
                muster app create clock.json""")
    check(len(containers(host)[0]) == 1 and len(ask(host, "task list clock")["tasks"]) == 1, "the task runs in the host's engine")


if __name__ == "__main__":
    machines.isolate()
    provide_package()
    cluster.main(the_package_runs_the_tutorial, the_image_runs_a_cluster_for_the_client)
