"""Published ports on three gateways, of which only the first has masters. Run under with-zookeeper 1."""
import contextlib
import json
import socket

import cluster
from cluster import check
from private_kit import TCP, UDP, PrivateHosts, Try, app, check_tries, place_of_host


def apply(c, ports, *words, status=0):
    """Gateways open the ports of a service without instances too, so no host needs Docker."""
    (c.dir / "compose.yaml").write_text(f"services: {{web: {{image: a, scale: 0, ports: {ports}}}}}")
    return c.muster("apply", "-f", str(c.dir / "compose.yaml"), "--name=shop", *words, status=status)


def is_open(agent, port):
    with place_of_host(agent.host).socket(TCP) as s:
        return s.connect_ex((agent.ip, port)) == 0


def take(stack, agent, kind, port):
    s = stack.enter_context(place_of_host(agent.host).socket(kind))
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, kind == TCP)
    s.bind(("0.0.0.0", port))
    return s


def apply_fails_only_if_no_gateway_opens_a_port(c):
    port = c.wait_leader().api
    apply(c, [f"{port}:80"], "--force", "--allow-unknown-image")  # no host can describe the image
    check(is_open(c.agents[1], port), "a gateway without a master opens the masters' port")
    with contextlib.ExitStack() as stack:
        for agent in c.agents:
            take(stack, agent, TCP, 8100).listen()
        said = apply(c, ["8100:80"], status=1)
        check("taken by another process" in said and "--port 8100=8101" in said, "apply names the reason and the way out", said)
        apply(c, ["8100:80"], "--port", "8100=8101")
        check("Nothing to change" in apply(c, ["8100:80"]) and is_open(c.agents[1], 8101), "the project remembers --port")
    for given, words in ("8101=8102", "no service publishes port 8101"), ("8100", "takes two ports"), ("8100=70000", "takes two ports"):
        check(words in apply(c, ["8100:80"], "--port", given, status=1), f"--port {given} is refused")
    apply(c, ["8100:80"], "--port", "8100=8100", "--detach")
    app = c.get("/v2/apps/shop/web")["app"]
    check("8101" not in str(app["labels"]), "OLD=OLD forgets it", app)
    c.wait_quiet()


def udp_and_loopback_mean_what_they_say(c):
    near = [{"port": "stream", "public": 8200, "loopback": True}, {"port": "datagrams", "public": 8200, "protocol": "udp", "loopback": True}]
    far = [{"port": "stream", "public": 8300}, {"port": "datagrams", "public": 8300, "protocol": "udp"}]
    apps = [app("/a/near", 1, expose=near), app("/b/far", 1, expose=far, reachableFrom=[]), app("/c/client", 2)]
    with contextlib.ExitStack() as stack:
        take(stack, c.agents[0], UDP, 8300)
        c.accepted("PUT", "/v2/apps", apps)
        c.wait_quiet()
        cluster.wait(lambda: "8300/udp is taken" in str(c.service("/b/far")["problems"]), "a gateway leaves a UDP port to its program")
    cluster.wait(lambda: not c.service("/b/far")["problems"], "it opens the port when that is free")
    check(c.get("/v2/apps/a/near?embed=app.muster")["app"]["expose"] == near, "the definition has the members")
    places = {one["id"]: c.place(one["id"]) for one in apps}
    c.servers.add(places["/a/near"])
    c.servers.add(places["/b/far"])

    def tries(is_confined):
        for agent in c.agents:
            host = place_of_host(agent.host)
            yield Try(host, "/b/far", "127.0.0.1", UDP, 8300, True)
            yield from (Try(host, "/a/near", "127.0.0.1", kind, 8200, True) for kind in (TCP, UDP))
            for source in c.stranger, host, places["/c/client"]:
                yield Try(source, "/b/far", agent.ip, UDP, 8300, True)
                yield Try(source, "/b/far", agent.ip, UDP, 7001, False)
                yield from (Try(source, "/a/near", agent.ip, kind, 8200, not is_confined) for kind in (TCP, UDP))
    check_tries(c.servers, list(tries(True)))
    c.accepted("PUT", "/v2/apps/a/near", {"expose": [{**entry, "loopback": False} for entry in near]})
    check_tries(c.servers, list(tries(False)))
    c.wait_quiet()
    c.accepted("PUT", "/v2/apps/a/near", {"expose": near})
    cluster.wait(lambda: not any(is_open(agent, 8200) for agent in c.agents), "the port closes again")
    check_tries(c.servers, list(tries(True)))
    for entry, words in (({"port": "stream", "public": 1, "protocol": "udp"}, "must name a UDP port"), ({"port": "stream", "loopback": True}, "needs a 'public'"),
                         ({"port": "datagrams", "protocol": "udp"}, "needs a 'public'"), (far[1], "8300/udp")):
        (c.dir / "bad.json").write_text(json.dumps(app("/bad", 0, expose=[entry])))
        check(words in c.muster("diff", "-f", str(c.dir / "bad.json"), status=1), f"{entry} is refused")
    apply(c, ["127.0.0.1:8400-8401:80-81", "8500-8501:53-54/udp"])
    for ports in "10000-10300:10000-10300", "10000-20000:10000-20000/udp":
        check("network_mode: host" in apply(c, [ports], status=1), "a long range is refused with the way out")
    check("--gateway_ip=192.0.2.1" in apply(c, ["192.0.2.1:8400:80"], status=1), "another address is refused with the way out")


def musters_own_port_is_refused_before_any_change(c):
    for agent in c.agents[1:]:
        agent.kill()
    cluster.wait(lambda: c.get("/muster/services")["gateway_count"] == 1, "only the masters' host is a gateway")
    before = c.get("/v2/apps/shop/web")["app"]["version"]
    for port, flag in (c.wait_leader().api, "--marathon_port"), (c.agents[0].port, "--agent_port"):
        said = apply(c, [f"{port}:80"], status=1)
        check(f"--port {port}=" in said and flag in said, "apply prints both ways out", said)
    c.agents[0].kill()
    cluster.wait(lambda: c.get("/muster/services")["gateway_count"] == 0, "no host is a gateway")
    check("no host is a gateway" in apply(c, ["8000:80"], "--network=bridge", status=1), "a port needs a gateway")
    check(c.get("/v2/apps/shop/web")["app"]["version"] == before, "nothing has changed")


def three_gateways():
    with PrivateHosts() as c:
        c.wait_hosts()
        apply_fails_only_if_no_gateway_opens_a_port(c)
        udp_and_loopback_mean_what_they_say(c)
        musters_own_port_is_refused_before_any_change(c)


if __name__ == "__main__":
    cluster.main(three_gateways)
