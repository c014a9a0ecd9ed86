"""Connections without a proxy, and shared networks, on three hosts under a stream of requests. Run under with-dockerd and with-zookeeper 1."""
import contextlib
import subprocess
import threading

import cluster
import hosts
from cluster import check, wait
from private_kit import OTHER_PORTS, TCP, PrivateHosts, Try, app, check_tries, place_of_host

# The server has no check, and listens late. It names its task and its client, and then echoes.
SERVER = """exec perl -MIO::Socket::INET -e 'sleep 1; $SIG{CHLD} = "IGNORE"; $l = IO::Socket::INET->new(LocalPort => 7000, Listen => 64);
while (1) { $c = $l->accept or next; if (!fork) { print $c "$ENV{MESOS_TASK_ID} ", $c->peerhost, "\\n"; print $c $_ while <$c>; exit } close $c }'"""
PORTS = [{"containerPort": 7000, "name": "open"}, {"containerPort": 7002, "name": "closed"}]
EXPOSE = [{"port": "open", "public": 8000}, {"port": "closed", "public": 8002}, {"port": "closed", "public": 7100},
          {"port": "open", "public": 8003, "allowFrom": ["192.0.2.0/24"]}]
WEB = app("/shop/web", 0, cmd=SERVER, instances=2, constraints=[["number", "LIKE", "n[12]"], ["number", "GROUP_BY", "2"]], reachableFrom=[],
          container={"type": "MESOS", "portMappings": PORTS}, expose=EXPOSE, directPeers=True, directClients=True)
OTHERS = [app("/shop/client", 0, reachableFrom=[]), app("/edge/proxy", 1, sharedNetworks=["/networks/edge", "/shop/default"]),
          app("/blog/blog", 2, sharedNetworks=["/networks/edge"], reachableFrom=[]), app("/networks/other", 1, segments=["edge"])]


def dial(place, ip, port):
    """Returns the connection as a file, and the words of the server's greeting."""
    with place.socket(TCP) as s:
        s.settimeout(60)
        s.connect((ip, port))
        file = s.makefile("rw")
    return file, file.readline().split()


def ask(place, ip, port):
    """The greeting's words, or the error."""
    try:
        file, words = dial(place, ip, port)
        file.close()
        return words
    except OSError as error:
        return error


def is_greeting(answer):
    return isinstance(answer, list) and len(answer) == 2


@contextlib.contextmanager
def requests(c, what, at_least=20):
    """A peer and a visitor connect all the time, and repeat nothing."""
    over, answers = threading.Event(), ([], [])

    def run(way, got):
        while not over.wait(0.05):
            got.append(ask(*way))
    threads = [threading.Thread(target=run, args=pair, daemon=True) for pair in zip((c.inner, c.outer), answers)]
    for thread in threads:
        thread.start()
    yield
    before = [len(got) for got in answers]
    wait(lambda: all(len(got) >= count + at_least for got, count in zip(answers, before)), f"requests go on {what}", 120)
    over.set()
    for thread in threads:
        thread.join()
    failed = [[one for one in got if not is_greeting(one)] for got in answers]
    check(failed == [[], []], f"no request fails {what}", failed)
    check({one[1] for one in answers[0]} == {c.inner[0].ip}, f"the server sees its peer {what}")


def task_on(c, number):
    return next(task["id"] for task in c.running("shop/web") if task["host"] == c.agents[number].ip)


def wait_for_both(c):
    for way in c.inner, c.outer:
        for task in c.running("shop/web"):
            wait(lambda: is_greeting(answer := ask(*way)) and answer[0] == task["id"], f"{way[0].name} reaches each instance")


def ports_behave_as_under_docker(c):
    for place, ip, port in c.inner, c.outer:
        check(isinstance(ask(place, ip, port + 2), ConnectionRefusedError), f"a closed port refuses {place.name}")
    for place in c.stranger, place_of_host(c.hosts[0]):
        wait(lambda: ask(place, *c.outer[1:]) == [task_on(c, 1), place.ip], f"the instance on the gateway's host sees {place.name}")
    check(is_greeting(ask(c.stranger, c.agents[0].ip, 8000)), "a gateway without an instance serves the port too")
    check(not is_greeting(ask(c.stranger, c.agents[1].ip, 8003)), "allowFrom holds")
    check_tries(c.servers, [Try(c.stranger, f"host {c.agents[1].ip}", c.agents[1].ip, TCP, 7100, True)])


def apply_says_where_the_address_is_lost(c):
    (c.dir / "compose.yaml").write_text("services: {web: {image: busybox, command: sleep 600, ports: ['8010:80'], deploy: {placement: {constraints: [node.labels.number == n0]}}}}")
    done = subprocess.run([cluster.MUSTER, "apply", "-f", c.dir / "compose.yaml", "--name=site", f"--url={c.urls()}"], capture_output=True, text=True, timeout=180, check=False)
    check(done.returncode == 0 and "on the host that the client connects to" in done.stderr, "apply warns of the other gateways", done.stderr)


def only_shared_networks_join_groups(c):
    pairs = {("/edge/proxy", "/blog/blog"), ("/edge/proxy", "/shop/client")}
    tries = [Try(c.stranger, "", c.agents[2].ip, TCP, 7100, False), Try(c.stranger, "", c.places["/edge/proxy"].ip, TCP, 7000, False)]
    for source, place in c.places.items():
        for target in set(c.places) - {source}:
            is_allowed = (source, target) in pairs or (target, source) in pairs
            named = place.resolve(target.split("/")[2])
            check(bool(named) == is_allowed, f"{source} finds {target} only in a shared network")
            tries += [Try(place, target, ip, *port, is_allowed) for ip in (named, c.places[target].ip) if ip for port in OTHER_PORTS]
    check_tries(c.servers, tries)
    blog = c.places["/blog/blog"]
    check(isinstance(ask(blog, blog.resolve("web.shop.muster"), 7000), ConnectionRefusedError), "a closed app refuses other groups")


def a_firewall_that_forwards_nothing_leaves_the_port_open(c):
    c.outsider.run("ip", "addr", "add", "192.0.2.9", "dev", "lo")
    c.hosts[0].run("ip", "route", "add", "192.0.2.9", "via", c.stranger.ip)
    c.hosts[0].run("nft", "table ip wall { chain forward { type filter hook forward priority 0; ip saddr 192.0.2.9 drop; }; }")
    with c.stranger.socket(TCP) as s:
        s.settimeout(60)
        s.bind(("192.0.2.9", 0))
        s.connect(c.outer[1:])
        check(s.recv(100), "the proxy serves the client")
    wait(lambda: "does not forward some clients" in str(c.get("/muster/services")["hosts"]), "the host reports its firewall")


def a_release_waits_for_connections(c):
    with requests(c, "in a release"):
        held = [dial(*way) for way in (c.inner, c.outer)]
        c.accepted("POST", "/v2/apps/shop/web/restart")

        def leaving():
            return [one["task"] for one in c.service("/shop/web")["instances"] if one["state"] == "leaving"]
        while held:
            file, words = wait(lambda: next((one for one in held if one[1][0] in leaving()), None), "an instance with a connection leaves")
            wait(lambda: "connection" in c.muster("app", "why", "/shop/web"), "the release waits for it", every=0.3)
            print("still there", file=file, flush=True)
            check(file.readline() == "still there\n", "the connection works")
            file.close()
            held.remove((file, words))
        c.wait_quiet()
    wait_for_both(c)


def hosts_need_no_master(c):
    far = task_on(c, 2)
    file = wait(lambda: (one := dial(*c.inner))[1][0] == far and one[0], "a connection to the last host")
    with requests(c, "while the masters die"):
        for master in c.masters:
            master.kill()
        only_shared_networks_join_groups(c)
    c.hosts[1].cut_off(hosts.BASE, c.agents[1].ip)
    with requests(c, "after a host has died"):
        pass
    if not cluster.IS_SHORT:
        print("anybody there?", file=file, flush=True)
        with contextlib.suppress(ConnectionResetError):
            check(file.readline() == "", "a connection to the dead host ends")
        c.hosts[1].heal()
        for way in c.inner, c.outer:
            wait(lambda: ask(*way)[0] == far, "the host gets connections again")
        cluster.kill(cluster.processes_with(f"MESOS_TASK_ID={far}"))
        wait(lambda: not cluster.processes_with(f"MESOS_TASK_ID={far}"), "the instance has ended")
        with requests(c, "after an instance has died", 100):
            pass


def a_dead_host_is_removed_at_once(c):
    for master in c.masters:
        master.start()
    c.wait_ready()
    c.restart("/shop/web")
    far = next(task for task in c.running("shop/web") if task["host"] == c.agents[2].ip)
    file = wait(lambda: (one := dial(*c.inner))[1][0] == far["id"] and one[0], "a connection to the last host")
    c.hosts[1].cut_off(hosts.BASE, c.agents[1].ip)
    print("anybody there?", file=file, flush=True)
    wait(lambda: "a host seems dead" in c.wait_leader().log.read_text(), "the leader misses the host")
    c.muster("node", "remove", c.agents[2].ip, "--force")
    with contextlib.suppress(ConnectionResetError):
        check(file.readline() == "", "a connection to the removed host ends")


def three_hosts():
    with PrivateHosts(flags=["--drain_connections_timeout=5mins"]) as c:
        for host in c.hosts:
            c.servers.add(place_of_host(host), [(TCP, 7100)])
        c.accepted("PUT", "/v2/apps", [WEB, *OTHERS])
        c.wait_quiet(180)
        c.wait_hosts()
        c.places = {one["id"]: c.place(one["id"]) for one in OTHERS}
        for place in c.places.values():
            c.servers.add(place)
        # The stranger tries to use a host as a router.
        for ip in c.agents[2].ip, c.places["/edge/proxy"].ip:
            c.outsider.run("ip", "route", "add", ip, "via", c.agents[1].ip)
        c.outsider.run("sh", "-c", "for f in /proc/sys/net/ipv4/conf/*/accept_redirects; do echo 0 > $f; done")
        client = c.places["/shop/client"]
        c.inner, c.outer = (client, client.resolve("web"), 7000), (c.stranger, c.agents[1].ip, 8000)
        wait_for_both(c)
        for step in (ports_behave_as_under_docker, apply_says_where_the_address_is_lost, a_firewall_that_forwards_nothing_leaves_the_port_open,
                     a_release_waits_for_connections, hosts_need_no_master, *cluster.if_long(a_dead_host_is_removed_at_once)):
            step(c)
            print("done", step.__name__, flush=True)


if __name__ == "__main__":
    cluster.main(three_hosts)
