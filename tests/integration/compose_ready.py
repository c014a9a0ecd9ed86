"""An instance of a Compose service without a health check is ready when its ports accept connections. Run under with-dockerd."""
import concurrent.futures
import contextlib
import copy
import http.client
import json
import re
import threading

import cluster
from cluster import check, wait
from differential_kit import HOST, Project, one_host

CLOSED = "nothing listens on port 80"
SITE = "shop.example.org"


def write(p, version, listen="80", deadline=120, has_domain=True):
    """`web` opens port 81 at once, and `listen` when it finds /out/_open. It never opens port 82."""
    script = f"echo {version} > /tmp/index.html; httpd -p 81 -h /tmp; until test -e /out/_open; do sleep 0.1; done; exec httpd -f -p {listen} -h /tmp"
    base = {"image": "probe", "stop_grace_period": "0s", "volumes": ["${OUT}:/out"]}
    own = {"release": {"watchSeconds": 0, "deadlineSeconds": deadline}}
    if has_domain:
        own["expose"] = [{"host": SITE, "port": "tcp-80", "protocol": "http"}]
    # With a writable mount, the old instance would stop first.
    web = {**base, "volumes": ["${OUT}:/out:ro"], "command": ["sh", "-c", script], "expose": [81], "ports": ["8080:80", "8082:82"], "x-muster": own}
    peer = {**base, "depends_on": ["web"], "command": ["sh", "-c", "until timeout 5 wget -qO /dev/null http://web:81; do sleep 0.2; done; touch /out/_open; exec sleep 600"]}
    p.write("compose.yaml", json.dumps({"services": {"web": web, "peer": peer}}))


def page(port):
    try:
        with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=20)) as connection:
            connection.request("GET", "/", headers={"Host": SITE})
            return connection.getresponse().read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        return repr(error)


@contextlib.contextmanager
def visitors(ports, *versions):
    seen, done = set(), threading.Event()

    def visit():
        while not done.wait(0.05):
            seen.update(page(port) for port in ports)
    wait(lambda: all(page(port) in versions for port in ports), "the site is up")
    thread = threading.Thread(target=visit)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    check(seen and seen <= set(versions), "no request fails", seen)


def states(c):
    web = next(each for each in c.get("/muster/services")["services"] if each["id"] == "/ready/web")
    return sorted(each["state"] for each in web["instances"])


def start_slowly(c, p, *words):
    (p.out / "_open").unlink()
    serving = states(c)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        status = pool.submit(copy.copy(p).command, p.muster, *words)
        try:
            wait(lambda: p.command(p.muster, "app", "why", "ready/web") == 0 and CLOSED in p.said, "app why names the port")
            check([state for state in states(c) if state != "down"] == serving, "only the old instances get traffic", states(c))
        finally:
            p.say("_open", "now")
    check(status.result() == 0, f"{words} succeeds")
    c.wait_quiet()
    wait(lambda: set(states(c)) == {"up"}, "the new instances get traffic")


def visitors_wait_for_the_replacement_of_the_only_instance(c, p):
    (p.out / "_open").unlink()
    web = next(each for each in p.containers() if "httpd" in str(each["Args"]))
    cluster.docker("POST", f"/containers/{web['Id']}/kill")
    wait(lambda: CLOSED in c.get("/muster/apps/ready/web").get("why", ""), "the replacement runs")
    connection = http.client.HTTPConnection(HOST, 80, timeout=20)
    connection.request("GET", "/", headers={"Host": SITE})
    p.say("_open", "now")
    check(connection.getresponse().status == 200, "the gateway holds the request")


def the_site_is_down_until_the_replacement_listens(c, p):
    """Otherwise the start of each replacement would hide the outage for 15 seconds."""
    def is_down():
        for _ in range(10):
            page(80)
        return any(f"({SITE}) is down" in text for text in c.get("/muster/status")["problems"])

    def replace():
        old = c.running("ready/web")[0]["id"]
        c.accepted("DELETE", f"/v2/apps/ready/web/tasks/{old}")
        wait(lambda: [task["id"] for task in c.running("ready/web")] not in ([], [old]) and p.command(p.muster, "app", "why", "ready/web") == 0 and CLOSED in p.said,
             "the replacement runs")
    (p.out / "_open").unlink()
    replace()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        wait(is_down, "the status reports the outage")
        replaced = pool.submit(replace)
        wait(lambda: page(80) and replaced.done(), "visitors keep coming", 120)
        replaced.result()
    check(is_down(), "the outage lasts")
    p.say("_open", "now")
    wait(lambda: not is_down(), "the outage ends")


def a_listener_on_loopback_fails_the_release(p, serving):
    write(p, "bad", listen="127.0.0.1:80", deadline=10, has_domain=False)
    with visitors([8080], serving):
        check(not p.up(may_fail=True) and CLOSED in p.said, "the release fails, and names the port", p.said)


def a_first_version_with_a_closed_port_never_succeeds(p):
    write(p, "bad", listen="3000", deadline=10)
    check(not p.up(may_fail=True) and CLOSED in p.said, "the release fails, and names the port", p.said)
    check(not p.up(may_fail=True), "a second attempt fails too", p.said)


def a_server_that_moves_to_loopback_is_unhealthy_in_all_views(c):
    script = "httpd -f -p 80 & until test -e /out/_move; do sleep 0.1; done; kill $$!; wait; exec httpd -f -p 127.0.0.1:80"
    base = {"image": "probe", "stop_grace_period": "0s", "volumes": ["${OUT}:/out:ro"], "command": ["sh", "-c", script], "x-muster": {"release": {"watchSeconds": 0}}}
    services = {"checked": {**base, "ports": ["8090:80"], "healthcheck": {"test": "true", "interval": "1s"}}, "plain": {**base, "ports": ["8091:80"]}}
    with Project("moved", c) as p:
        def said(*words):
            p.command(p.muster, *words)
            return p.said
        p.write("compose.yaml", json.dumps({"services": services}))
        p.up()
        wait(lambda: "(healthy)" in said("compose", "ps") and said("service", "list", "moved").count("1/1") == 2, "the services are up")
        p.say("_move", "now")
        wait(lambda: " ".join(said("status").split()).count(f"moved is unhealthy: {CLOSED}") == 2, "the status names the port")
        check(said("compose", "ps").count("(unhealthy)") == 2, "ps agrees", p.said)
        check(len(re.findall(r"^(checked|plain) +unhealthy ", said("compose", "up", "-d"), re.M)) == 2, "the table of up agrees", p.said)
        check(said("service", "list", "moved").count("0/1") == 2, "the list of services agrees", p.said)
        for name in services:
            app = c.get(f"/muster/apps/moved/{name}")
            task = c.get(f"/muster/tasks/{app['tasks'][0]['id']}")
            check((app["healthy"], app["unhealthy"], task.get("healthy")) == (0, 1, False), "the web UI's sources agree", app, task)


def instances_wait_for_their_ports():
    with one_host() as c, Project("ready", c) as p:
        if not cluster.IS_SHORT:
            a_first_version_with_a_closed_port_never_succeeds(p)
        write(p, "one")
        p.up()  # succeeds only if `peer` reaches `web` before that is ready
        check(p.command(p.muster, "compose", "ps") == 0 and "web" in p.said and "health" not in p.said, "an open port is no health", p.said)
        write(p, "two")
        with visitors([80, 8080], "one", "two"):
            start_slowly(c, p, "apply", "-f", "compose.yaml")
            check(page(80) == "two", "the new version serves")
        if not cluster.IS_SHORT:
            visitors_wait_for_the_replacement_of_the_only_instance(c, p)
            the_site_is_down_until_the_replacement_listens(c, p)
            with visitors([80, 8080], "two"):
                start_slowly(c, p, "compose", "restart", "web")
                start_slowly(c, p, "app", "scale", "ready/web", "2")
        a_listener_on_loopback_fails_the_release(p, "two")
        if not cluster.IS_SHORT:
            a_server_that_moves_to_loopback_is_unhealthy_in_all_views(c)


if __name__ == "__main__":
    cluster.main(instances_wait_for_their_ports)
