"""HTTPS on three hosts: orders and renewals over HTTP and DNS, a leader that dies in mid-order, the console, and a reboot without masters."""
import base64
import contextlib
import http.client
import json
import socket
import subprocess

import cluster
from cluster import check, wait
from https_kit import PASSWORD, SHOP, USER, HttpsHosts
from services_kit import NGINX, WEB

WILDCARD, CONSOLE = "*.zone.example.org", "muster.example.org"


def curl(c, agent, url, *words):
    """It trusts only the root, so the gateway must send the whole chain."""
    return subprocess.run(["curl", "-s", "--noproxy", "*", "--max-time", "60", "--cacert", c.ca.root, "--connect-to", f"::{agent.ip}:", *words, url], capture_output=True, text=True).stdout


def visit(c, path, method="GET", body=None, source=None, **headers):
    """Ask the console through the first gateway, which has the address of the masters and of this test."""
    def answer():
        connection = http.client.HTTPConnection(CONSOLE)
        connection.sock = c.visitor.wrap_socket(socket.create_connection((c.agents[0].ip, 443), 60, source), server_hostname=CONSOLE)
        connection.request(method, path, body and json.dumps(body), {"Origin": f"https://{CONSOLE}", "Content-Type": "application/json", "X-Requested-With": "test", **headers})
        found = connection.getresponse()
        return found.status not in (302, 502, 503) and found
    return wait(answer, f"the console answers {path}")


def redirect_at(c, agent):
    return curl(c, agent, f"http://{SHOP}/a?b", "-o", "/dev/null", "-w", "%{http_code} %{redirect_url}")


def names_get_certificates(c):
    c.muster(*c.ca.enable)
    c.muster("https", "dns", WILDCARD[2:], "--provider=exec")
    c.point(SHOP)
    c.point(CONSOLE)
    c.ca.hold.touch()
    c.accepted("POST", "/v2/apps", {**WEB, "instances": 1, "cmd": "echo open for business\n" + NGINX, "constraints": [["number", "IS", "n1"]],
                                    "expose": [{"host": SHOP, "https": "redirect"}, {"host": WILDCARD}]})
    c.wait_quiet()
    wait(lambda: redirect_at(c, c.agents[1]) == "200 ", "no redirect comes before the certificate", every=0.3)
    c.ca.hold.unlink()
    c.muster("https", "console", CONSOLE)
    for name in SHOP, "any" + WILDCARD[1:], CONSOLE:
        c.wait_served(name)
    for agent in c.agents:
        for name in SHOP, "any" + WILDCARD[1:]:
            check(curl(c, agent, f"https://{name}/").startswith("shop_web."), f"curl accepts the chain of {name} at {agent.name}")
        wait(lambda: redirect_at(c, agent) == f"301 https://{SHOP}/a?b", "the redirect begins", every=0.3)
    check(f"https://{SHOP}/" in str(c.service("/shop/web")), "the address is shown with HTTPS")


def the_console_asks_for_a_sign_in(c):
    check(visit(c, "/ui/").status == 200 and visit(c, "/v2/apps").status == 401, "a stranger gets only the page")
    check(visit(c, "/muster/services/feed").status in (401, 404) and visit(c, "/redirect").status in (401, 404), "the routes of members are not there")
    cookie = visit(c, "/muster/session", "POST", {"principal": USER, "secret": PASSWORD}).headers["Set-Cookie"]
    check("; Secure" in cookie, "the cookie is for HTTPS only", cookie)
    return cookie.split(";")[0]


def the_console_has_streams_and_logs(c, cookie):
    with visit(c, "/v2/events", Cookie=cookie, Accept="text/event-stream") as events:
        c.accepted("PUT", "/v2/apps/thief", {"cmd": "true", "instances": 0, "portDefinitions": [{"name": "http"}], "expose": [{"host": CONSOLE, "path": "/v2"}]})
        check(any(b"/thief" in line for line in events), "the event arrives")
    wait(lambda: "own page has it" in str(c.service("/thief")), "the app is told why it lacks the name")
    c.wait_hosts()
    task = json.load(visit(c, "/v2/apps/shop/web/tasks", Cookie=cookie))["tasks"][0]["id"]
    check(b"open for business" in visit(c, f"/muster/tasks/{task}/output", Cookie=cookie).read(), "the output arrives")


def the_leader_dies_in_an_order(c):
    before, issued, leader = c.wait_served(SHOP), c.ca.issued(), c.wait_leader()
    c.ca.hold.touch()
    c.accepted("POST", f"/muster/certificates/{SHOP}/renew", want=(200, 202))
    wait(lambda: c.ca.issued() > issued, "the CA has issued the certificate", 180)
    leader.kill()
    c.wait_ready()
    c.wait_hosts()
    check(all(c.serial(agent, SHOP) == before and redirect_at(c, agent).startswith("301") for agent in c.agents), "the gateways keep what they have")
    c.ca.hold.unlink()
    c.wait_served(SHOP, but=before)


def keys_are_only_in_the_gateways_files(c):
    files = [c.dir / agent.name / "traffic/https" / SHOP for agent in c.agents]
    wait(lambda: [g["serves"] for row in c.get("/muster/certificates")["certificates"] for g in row["gateways"]] == [True] * 9, "the list has all gateways")
    line = files[0].read_bytes().split(b"PRIVATE KEY-----\n")[1][:64]
    spellings = [line] + [base64.b64encode(line[i:])[:-4] for i in range(3)]
    found = []
    for path in cluster.files_below(c.dir):
        with contextlib.suppress(FileNotFoundError):
            if path.is_file() and any(text in path.read_bytes() for text in spellings):
                found.append((path, path.stat().st_mode & 0o777))
    check(sorted(found) == [(path, 0o600) for path in files], "no log, table or sandbox has the key", found)
    views = json.dumps([c.get(f"/muster/{view}") for view in ("certificates", "services", "secrets")]).encode()
    check(not any(text in views for text in spellings), "no view has the key")


def visitors_lock_no_host_out(c):
    guesses = iter(range(10000))
    wait(lambda: visit(c, "/muster/session", "POST", {"principal": USER, "secret": str(next(guesses))}).status == 429, "wrong passwords are slowed down")
    check(c.ask("GET", "/v2/apps")[0] == 200, "the gateway's own address still signs in")

    def guess(**headers):
        return {"Authorization": "Basic " + base64.b64encode(f"eve:{next(guesses)}".encode()).decode(), **headers}
    for k in range(2, 12):
        check(visit(c, "/v2/apps", source=(f"127.0.0.{k}", 0), **guess()).status == 401, "no visitor waits for another's mistakes")
    leader = c.wait_leader()
    wait(lambda: cluster.request(leader.api, "GET", "/v2/apps", None, guess(**{"X-Muster-Visitor": "0" * 32, "X-Forwarded-For": f"2001:db8:{next(guesses)}::"}), host=leader.ip)[0] == 429,
         "only a gateway can name a visitor")


def a_gateway_reboots_without_masters(c):
    agent, before = c.agents[2], c.wait_served(SHOP)
    for node in *c.masters, agent:
        node.kill()
    cluster.kill(c.traffic_programs(agent))
    wait(lambda: not c.traffic_programs(agent), "the host is down")
    agent.start()
    wait(lambda: c.serial(agent, SHOP) == before, "the certificate is back")
    check(curl(c, agent, f"http://{SHOP}/", "-L", "-w", " %{num_redirects} %{http_code}").endswith(" 1 200"), "the shop answers behind its redirect")


def three_gateways():
    with HttpsHosts() as c:
        names_get_certificates(c)
        cookie = the_console_asks_for_a_sign_in(c)
        reloads = c.reloads()
        c.renew(WILDCARD)
        the_leader_dies_in_an_order(c)
        check(c.reloads() == reloads, "renewals and a failover need no reload")
        the_console_has_streams_and_logs(c, cookie)
        keys_are_only_in_the_gateways_files(c)
        visitors_lock_no_host_out(c)
        a_gateway_reboots_without_masters(c)


if __name__ == "__main__":
    cluster.main(three_gateways)
