"""Maintenance mode, request limits and response headers, from a deployer's Compose file to the visitor. sites.py has the gateway's rules in detail."""
import http.client
import json
import os
import re
import threading

import cluster
from client import EXAMPLES, MUSTER, URL, Site, run
from cluster import check, wait

OFFICE = "127.0.0.9"
PAGE = "<h1>Zurück um 9</h1>\n100% %[src]\n"
GUIDE = (EXAMPLES / "../../how-to/protect-a-site.md").read_text()
SHOP = """
services:
  web:
    image: busybox
    init: true
    stop_grace_period: 0s
    command: [sh, -c, "echo ${WORD:-one} | tee /tmp/login >/tmp/index.html; exec httpd -f -p 3000 -h /tmp"]
    x-muster:
      release: {watchSeconds: "${WATCH:-0}", traffic: {minRequests: 5}}
      expose: [{port: 3000, host: shop.example.org}]
"""


def visit(path="/", source="127.0.0.1"):
    connection = http.client.HTTPConnection("127.0.0.1", 80, timeout=60, source_address=(source, 0))
    connection.request("GET", path, headers={"Host": "shop.example.org"})
    r = connection.getresponse()
    r.text = r.read().decode()
    connection.close()
    return r


class Visitors(threading.Thread):
    """Collects the statuses that a stranger gets."""

    def __enter__(self):
        self.statuses, self.is_over = set(), threading.Event()
        self.start()
        return self.statuses

    def run(self):
        while not self.is_over.wait(0.01):
            try:
                self.statuses.add(visit().status)
            except OSError as e:
                self.statuses.add(repr(e))

    def __exit__(self, *error):
        self.is_over.set()
        self.join()


class Shop:
    def __init__(self, site):
        self.site = site
        self.env = {**os.environ, "MUSTER_URL": URL, "MUSTER_CA": str(site.project / "ca.pem"),
                    "MUSTER_TOKEN": self.token("--role=deployer", "--apps=/shop", "--hosts=shop.example.org,www.shop.example.org")}

    def token(self, *flags):
        return self.site.admin("token", "create", "t" + os.urandom(4).hex(), *flags).stdout.strip()

    def muster(self, line, status=0, says="", **variables):
        return run([MUSTER, *line.split()], status, says, cwd=self.site.project, env={**self.env, **variables})

    def containers(self):
        return self.muster("compose ps -q").stdout


def settings_change_without_a_restart(shop):
    before = shop.containers()
    example, = re.findall(r"```yaml\n(.*?)```", GUIDE, re.S)
    override = shop.site.project / "compose.override.yaml"
    override.write_text(example.replace("expose:", "expose: !override").replace("    build: .\n", ""))
    check("requestsPerMinute" in shop.muster("compose diff", None).stdout, "the diff shows the change")
    shop.muster("compose up --wait --yes")
    shop.muster("compose diff")
    wait(lambda: visit().getheader("Content-Security-Policy") == "default-src 'self'; img-src 'self' data:", "the domain has the header")
    seen = [visit("/login") for _ in range(11)]
    check([r.status for r in seen] == [200] * 10 + [429] and seen[0].getheader("X-Frame-Options") == "DENY", "the path has its limit, and the domain's headers", [r.status for r in seen])
    check(visit("/login", OFFICE).status == visit().status == 200, "other clients and paths are not affected")
    entry = "services: {web: {x-muster: {expose: !override [{port: 3000, host: shop.example.org, redirectFrom: [www.shop.example.org], responseHeaders: {%s}}]}}}"
    override.write_text(entry % "Content-Length: 1")
    shop.muster("compose up -d", None, "only the app can set it")
    override.write_text(entry % r"""user: 1.10, path: '"passwordHash":"}] $$HOME \n'""")
    shop.muster("compose up --wait")
    wait(lambda: (r := visit()).getheader("user") == "1.10" and r.getheader("path") == r'"passwordHash":"}] $HOME \n', "names and values stay text")
    shop.muster("compose rollback")
    wait(lambda: visit().getheader("X-Frame-Options") == "DENY", "a rollback restores the headers")
    check(shop.containers() == before, "no container has restarted")


def only_the_projects_deployer_switches_the_mode(shop):
    other = shop.token("--role=deployer", "--apps=/blog")
    shop.muster("compose maintenance on", None, MUSTER_TOKEN=other)
    shop.muster("compose maintenance on", None, MUSTER_TOKEN=shop.token("--role=viewer", "--apps=/"))
    (shop.site.project / "large.html").write_text("x" * 8193)
    for flag, says in ("--page=large.html", "8192 bytes"), ("--page=missing.html", "missing.html"), ("--allow-from=10.1.2.3/8", "first address"), ("--retry-after=0s", "1 second"):
        shop.muster(f"compose maintenance on {flag}", None, says)
    check(visit().status == 200, "a refused command changes nothing")
    (shop.site.project / "maintenance.html").write_text(PAGE)
    before = shop.containers()
    shop.muster(re.search(r"\$ muster (compose maintenance on.*)", GUIDE)[1] + f" --allow-from {OFFICE}")
    r = visit()
    check((r.status, r.getheader("Retry-After"), r.text) == (503, "1800", PAGE), "the site is closed when the command returns", r.status, r.text)
    check(visit(source=OFFICE).text == "one\n" and shop.containers() == before, "a listed client reaches the same container")
    shop.muster("compose maintenance off", None, MUSTER_TOKEN=other)
    check("maintenance" not in shop.muster("status --json", MUSTER_TOKEN=other).stdout, "other teams do not see the mode")


def the_mode_lasts_and_shows(shop):
    with Visitors() as statuses:
        shop.muster("compose up --wait", 0, "maintenance mode", WORD="two", WATCH="3")
        check(visit(source=OFFICE).text == "two\n", "the 503s roll no release back")
        status = json.loads(shop.muster("status --json").stdout)
        check("maintenance mode" in str(status["notes"]) and "shop" not in str(status["problems"]), "the status has a note, and no problem", status)
        host = shop.site.host.processes[0]
        host.kill()
        host.start()
        wait(shop.site.is_ready, "the master and the agent are back")
        wait(lambda: (hosts := json.loads(shop.muster("service list --json").stdout)["hosts"]) and all(h["up_to_date"] for h in hosts), "the gateway has the new leader's table")
        shop.muster("compose ps", 0, "maintenance mode")
        check("maintenance" in shop.muster("compose ls").stdout, "the list of projects shows the mode")
    check(statuses == {503}, "no stranger has got through", statuses)
    shop.muster("compose maintenance off")
    r = visit()
    check(r.text == "two\n", "the site is open when the command returns", r.status, r.text)
    check("maintenance" not in shop.muster("compose ps").stderr, "the note is gone")
    wait(lambda: "Maintenance mode of /shop was turned off" in shop.muster("history shop").stdout, "the history has the change")


def the_mode_goes_with_the_project(shop):
    shop.muster("compose maintenance on", 0, "www.shop.example.org redirects to shop.example.org")
    shop.muster("compose down --remove-project")
    wait(lambda: "maintenance" not in shop.muster("status --json").stdout, "a removed project has no mode")


def a_site_gets_through_a_bad_hour():
    with Site().running() as site:
        shop = Shop(site)
        (site.project / "compose.yaml").write_text(SHOP)
        shop.muster("compose up --wait")
        settings_change_without_a_restart(shop)
        only_the_projects_deployer_switches_the_mode(shop)
        the_mode_lasts_and_shows(shop)
        the_mode_goes_with_the_project(shop)


if __name__ == "__main__":
    cluster.main(a_site_gets_through_a_bad_hour)
