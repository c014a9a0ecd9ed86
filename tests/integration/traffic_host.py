"""What `muster local` and an agent do to their host for names and gateway: route, rules, HAProxy and the name server, and what is left of them.

It changes routes and rules, so it runs only in a network namespace of its own (with-own-network)."""
import contextlib
import os
import pathlib
import select
import shutil
import signal
import socket
import subprocess
import sys

import cluster
from cluster import Cluster, Process, check, wait

SERVER, LITERAL = "198.18.0.1", "192.0.2.7"
OWN = "10.9.1.1"  # a bridge of the host gets this address
STORED = pathlib.Path(__file__).resolve().parents[1] / "stored/traffic"
WEB = {"id": "/shop/web", "cmd": "echo hello >index.html; exec busybox httpd -f -p $PORT0", "cpus": 0.1, "mem": 32,
       "portDefinitions": [{"name": "web", "port": 0, "labels": {"VIP_0": f"{LITERAL}:81", "VIP_1": f"{OWN}:7000"}}],
       "expose": [{"port": "web", "as": 7000, "public": 8000}]}
NAMED = {**WEB, "id": "/shop/named", "portDefinitions": [{"name": "web"}], "expose": [{"port": "web", "host": "localhost"}]}
CLIENT = {"id": "/shop/eu/client", "cmd": "cat /etc/resolv.conf; until busybox wget -qO- http://web:7000/; do sleep 0.1; done; exec sleep 600", "cpus": 0.1, "mem": 32}
BOTH = r"""read -r line
case $line in
GET*) while read -r line && [ ${#line} -gt 1 ]; do :; done; printf 'HTTP/1.0 200 OK\r\nContent-Length: 4\r\n\r\nboth' ;;
*) echo "got $line" ;;
esac
"""


def sh(command):
    return subprocess.run(["sh", "-ec", command], capture_output=True, text=True, timeout=60, check=True).stdout


def answer_of(*command, inside=None):
    prefix = ["nsenter", f"--target={inside}", "--net"] if inside else []
    done = subprocess.run([*prefix, *command], capture_output=True, text=True, timeout=60, check=False)
    return done.stdout.strip() if done.returncode == 0 else None


def look_up(name, *options, inside=None):
    return answer_of("dig", "+short", "+time=1", "+tries=1", f"@{SERVER}", *options, name, inside=inside)


def fetch(place, inside=None):
    return answer_of("curl", "-fsm1", "--noproxy", "*", f"http://{place}/", inside=inside)


def programs():
    """The main processes of HAProxy and the name server."""
    rows = [line.split() for line in sh("ps -eo pid=,sid=,state=,comm=").splitlines()]
    return {row[0] for row in rows if row[3] in ("haproxy", "muster-names") and row[0] == row[1] and row[2] != "Z"}


def traces():
    return [*programs(), *sh("nft list tables; ip route show table local root 198.18.0.0/15").splitlines()]


def logged(process, text):
    wait(lambda: text in pathlib.Path(process.log).read_text(), f"the log says {text!r}")


@contextlib.contextmanager
def neighbour(number, through):
    """Another network namespace behind a veth. `through` is "bridge" for a container, and anything else for a machine."""
    with subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other:
        other.stdout.readline()
        own = f"br{number}" if through == "bridge" else f"to{number}"
        sh(f"ip link add to{number} up type veth peer name eth0 netns {other.pid}")
        if through == "bridge":
            sh(f"ip link add {own} up type bridge; ip link set to{number} master {own}")
        sh(f"ip addr add 10.9.{number}.1/24 dev {own}; nsenter -t {other.pid} -n sh -ec "
           f"'ip link set eth0 up; ip addr add 10.9.{number}.2/24 dev eth0; ip route add default via 10.9.{number}.1'")
        yield other.pid


def only_this_host_and_its_containers_get_through(local, address):
    with neighbour(1, "bridge") as container, neighbour(2, "cable") as machine:
        sh("ip route add default via 10.9.2.2")  # the kernel wants a route before it asks the rules
        sh("nft 'table inet wall { chain input { type filter hook input priority 0; iif br1 drop; }; }'")
        check(look_up("web.shop.muster", "+tries=2", inside=container) is None, "a firewall has the last word")
        logged(local, "firewall drops the queries of containers")
        sh("nft delete table inet wall")
        for inside in None, container:
            wait(lambda: fetch(f"{address}:7000", inside) == fetch(f"{LITERAL}:81", inside) == "hello", "both addresses lead to the app")
            wait(lambda: look_up("web.shop.muster", inside=inside) == look_up("web.shop.muster", "+tcp", inside=inside) == address, "the name is known")
        logged(local, "is over plugin=api_traffic about=firewall")
        for place in f"{address}:7000", f"{SERVER}:61080":
            check(fetch(place, machine) is None, f"another machine cannot reach {place}")
        for port in "53", "61053":
            check(look_up("web.shop.muster", "-p", port, inside=machine) is None, f"another machine gets no names from port {port}")
        clients_of_the_gap_get_through(local, address)
        sh("ip route replace default via 10.9.1.2")
        sh("nft flush ruleset; ip route flush table local root 198.18.0.0/15")
        wait(lambda: fetch(f"{address}:7000") == "hello", "route and rules come back")
        check(look_up("web.shop.muster", inside=container) is None, "a bridge with the default route leads to other machines")


def clients_of_the_gap_get_through(local, address):
    """A firewall replaces all rules. The clients send their first packets before the agent can notice, and keep their sockets."""
    query = bytes(5) + b"\1" + bytes(6) + b"\3web\4shop\6muster\0\0\1\0\1"
    with contextlib.ExitStack() as stack:
        asker = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        callers = {place: stack.enter_context(socket.socket()) for place in ((address, 7000), (LITERAL, 81))}
        local.popen.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, local.popen.pid, os.WSTOPPED)
            sh("nft 'flush ruleset; table ip wall { chain out { type nat hook output priority 0; }; "
               "chain late { type filter hook prerouting priority 0; ct state new ip daddr { 198.18.0.0/15, " + OWN + " } tcp dport 7000 drop; }; }'")
            with socket.socket() as stranger:  # it is closed, so no retry renews its flow
                stranger.setblocking(False)
                stranger.connect_ex((OWN, 7000))
                port = stranger.getsockname()[1]
            asker.sendto(query, (SERVER, 53))
            for place, caller in callers.items():
                caller.setblocking(False)
                caller.connect_ex(place)
        finally:
            local.popen.send_signal(signal.SIGCONT)
        wait(lambda: asker.sendto(query, (SERVER, 53)) and select.select([asker], [], [], 0.1)[0], "the socket of the gap gets its answer")
        check(socket.inet_aton(address) in asker.recv(512), "the answer has the address")
        for place, caller in callers.items():
            wait(lambda: select.select([], [caller], [], 0.1)[1], f"the connection to {place} is made")
            check(caller.getpeername() == place, "it was not refused")
    flows = pathlib.Path("/proc/net/nf_conntrack")
    if flows.exists():  # some kernels are built without this file
        check(f"dst={OWN} sport={port} dport=7000 " in flows.read_text(), "a flow to a port of the host itself stays")
    sh("nft delete table ip wall")


def a_port_is_tcp_inside_and_http_at_the_gateway(c):
    (c.dir / "both").write_text(BOTH)
    c.accepted("POST", "/v2/apps", {**NAMED, "id": "/shop/both", "cmd": f"exec busybox nc -ll -p $PORT0 -e sh {c.dir}/both",
                                    "expose": [{"port": "web", "as": 7001, "protocol": "tcp", "host": "both.example"}]})
    wait(lambda: cluster.request(80, "GET", "/", headers={"Host": "both.example"})[2] == "both", "the host name answers")
    address = wait(lambda: look_up("both.shop.muster"), "the name is known")

    def answer():
        with contextlib.suppress(ConnectionError), socket.create_connection((address, 7001), 60) as inner:
            inner.sendall(b"\x16\x03 no HTTP\n")
            return inner.makefile("rb").readline()
    got = wait(answer, "the inner address answers")
    check(got == b"got \x16\x03 no HTTP\n", "the bytes pass as they are", got)
    c.accepted("DELETE", "/v2/apps/shop/both")
    c.wait_gone("shop/both")


def agent(c, name, *flags):
    """An agent whose master never answers."""
    port, master = cluster.free_ports(2)
    return Process(["agent", "--ip=127.0.0.1", f"--port={port}", f"--master=127.0.0.1:{master}", f"--work_dir={c.dir}/{name}", "--containerizers=mesos",
                    f"--cgroups_root={c.dir.name}-{name}", *flags], c.dir / f"{name}.log")


@contextlib.contextmanager
def running(process):
    try:
        yield process.start()
    finally:
        process.stop()


def story(c):
    local = c.processes[0]
    c.accepted("POST", "/v2/apps", WEB)
    c.accepted("POST", "/v2/apps", CLIENT)
    task = c.wait_running("shop/eu/client", 1)[0]["id"]
    wait(lambda: "hello" in c.read_sandbox(task, "stdout"), "a task reaches an app of a parent group by its short name")
    check("search eu.shop.muster shop.muster muster" in c.read_sandbox(task, "stdout"), "the search list", c.read_sandbox(task, "stdout"))
    wait(lambda: fetch("127.0.0.1:8000") == "hello", "the gateway serves the public port")
    address = wait(lambda: look_up("web.shop.muster"), "the name is known")
    only_this_host_and_its_containers_get_through(local, address)
    with socket.create_server(("0.0.0.0", 80)):  # without host names, the port is free for other programs
        pass
    c.accepted("PUT", "/v2/apps/shop/named", NAMED)
    wait(lambda: fetch("localhost") == "hello", "the first host name opens the port")
    a_port_is_tcp_inside_and_http_at_the_gateway(c)

    first = programs()
    with running(agent(c, "second", "--services")) as second:
        logged(second, f"another agent (pid {local.popen.pid})")
    check(len(first) == 3 and programs() == first, "a second agent starts and ends nothing", first, programs())

    local.stop()
    logged(local, "names and gateway keep running for the tasks")
    wait(lambda: look_up("web.shop.muster") == address and fetch(f"{address}:7000") == "hello", "tasks that outlive muster local keep their names")
    shutil.rmtree(c.dir / "work/replicated_log")
    local.start()
    c.wait_ready()
    wait(lambda: [h["up_to_date"] for h in c.get("/muster/services")["hosts"]] == [True], "the host has the table of a master that has lost its state")
    wait(lambda: look_up("web.shop.muster") == address and fetch(f"{address}:7000") == fetch("127.0.0.1:8000") == fetch("localhost") == "hello", "lost apps keep their traffic")
    c.accepted("PUT", "/v2/apps", [WEB, NAMED, CLIENT])
    wait(lambda: c.get("/muster/orphans")["orphans"] == [], "the apps adopt their tasks")
    local.kill()
    wait(lambda: look_up("web.shop.muster") == address and fetch(f"{address}:7000") == "hello", "names and traffic outlive the agent")
    local.args += ["--no-services", "--no-gateway"]
    local.start()
    logged(local, "until the tasks that were given them have ended")
    c.wait_ready()
    wait(lambda: look_up("web.shop.muster") == address and fetch(f"{address}:7000") == "hello", "running tasks keep their names without --services")
    wait(lambda: len(programs()) == 2, "the gateway ends")
    check(programs() < first, "the agent has taken the other programs over", first, programs())
    c.accepted("DELETE", "/v2/groups/shop?force=true")
    wait(lambda: not traces() and not (c.dir / "work/traffic").exists(), "nothing is left after these tasks")
    local.stop()

    local.args = local.args[:-2]
    local.start()
    wait(lambda: len(traces()) == 5, "route, rules and all programs are back")
    check(local.stop() == 0 and not traces(), "muster local removes all when it stops without tasks", traces())


def a_stored_table_is_served_without_a_master(c):
    shutil.copytree(STORED, c.dir / "booted/traffic")
    with running(agent(c, "booted", "--services")):
        wait(lambda: look_up("web.shop.muster") == "198.18.8.112", "the service has its stored address")
        with socket.create_server(("127.0.0.1", 31999)) as instance:
            instance.settimeout(60)

            def connection():
                with contextlib.suppress(ConnectionRefusedError):
                    return socket.create_connection(("198.18.8.112", 7000), 60)
            with wait(connection, "HAProxy listens"):
                instance.accept()[0].close()
    check(len(traces()) == 4, "an agent leaves all in place when it stops", traces())
    first = programs()
    with running(agent(c, "other", "--services")) as process:
        logged(process, "of an agent with another --work_dir")
    check(len(traces()) == 4 and programs() == first, "an agent with another directory leaves them alone", traces())
    shutil.rmtree(c.dir / "booted")
    with running(agent(c, "booted", "--services")):
        wait(lambda: len(programs()) == 2 and not programs() & first, "the programs of a deleted directory are replaced")
    with running(agent(c, "booted")):
        wait(lambda: not traces(), "an agent without the flags removes all")
    sh("ip route add 198.19.4.0/24 dev lo")
    with running(agent(c, "booted", "--services")) as process:
        logged(process, "overlaps this host's route to 198.19.4.0/24")
        check(not traces(), "a refused range leaves nothing", traces())


def main():
    if os.geteuid() != 0 or [name for _, name in socket.if_nameindex()] != ["lo"] or not all(map(shutil.which, ("haproxy", "nft", "dig", "busybox"))):
        print("This test needs root, a network of its own, haproxy, nft, dig and busybox.")
        return 77
    del os.environ["MUSTER_SERVICES"], os.environ["MUSTER_GATEWAY"]
    # Servers of the host on the same ports must neither disturb nor get anything.
    with socket.create_server(("0.0.0.0", 7000)), socket.create_server(("0.0.0.0", 53)), socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind(("0.0.0.0", 53))
        with Cluster(docker="") as c:
            story(c)
            a_stored_table_is_served_without_a_master(c)
    return 0


if __name__ == "__main__":
    sys.exit(main())
