"""Previews beside their production project: the example pipeline with a deployer's token, passwords, isolation and expiry."""
import base64
import contextlib
import http.client
import json
import os
import re
import shutil
import ssl

import yaml

import cluster
from client import EXAMPLES, MUSTER, URL, Site, run
from cluster import Cluster, check, wait
from proxy import make_certificate

DOMAIN = "pr-12.preview.example.org"
SHOP = """
services:
  web:
    image: busybox
    init: true
    container_name: storefront
    stop_grace_period: 0s
    command: [sh, -c, "echo ${WORD:-shop} ${STORED:-} >>/data/index.html; exec httpd -f -p 3000 -h /data"]
    ports: ["8000:3000"]
    labels: {traefik.enable: "true"}
    volumes: ["data:/data"]
    x-muster:
      release: {watchSeconds: 0}
      expose: [{port: 3000, host: shop.example.org}]
  report:
    image: busybox
    command: ["true"]
    x-muster: {schedule: "0 3 1 1 *"}
volumes:
  data: {external: true, name: previews-test}
networks:
  default: {name: office}
"""


def visit(host, password=None, is_secure=False):
    login = {"Authorization": "Basic " + base64.b64encode(f"team:{password}".encode()).decode()} if password else {}
    connection = http.client.HTTPConnection("127.0.0.1", 443 if is_secure else 80, timeout=60)
    with contextlib.closing(connection), contextlib.suppress(ConnectionError, ssl.SSLError):  # the gateway may still lack the certificate
        connection.connect()
        if is_secure:
            connection.sock = ssl._create_unverified_context().wrap_socket(connection.sock, server_hostname=host)
        connection.request("GET", "/", headers={"Host": host, **login})
        response = connection.getresponse()
        return response.read().decode().split() if response.status == 200 else response.status


def visit_preview(password=None):
    return visit(DOMAIN, password, is_secure=True)


class Team:
    def __init__(self, site):
        self.site = site
        self.token = site.admin("token", "create", "previews", "--role=deployer", "--apps=/pr", "--hosts=*.preview.example.org").stdout.strip()
        self.env = {**os.environ, "MUSTER_URL": URL, "MUSTER_CA": str(site.project / "ca.pem"), "MUSTER_TOKEN": self.token}

    def muster(self, line, status=0, says="", **variables):
        env = {**self.env, "PREVIEW_DOMAIN": DOMAIN, "PREVIEW_PASSWORD": "second", "WORD": "two", **variables}
        done = run([MUSTER, *line.split()], status, says, cwd=self.site.project, env=env)
        print(f"$ muster {line}\n{done.stderr}{'' if '--json' in line else done.stdout}")
        return done.stdout

    def compose(self, line, *expected, **variables):
        return self.muster(f"compose -f compose.yaml -f compose.preview.yaml -p pr/12 {line}", *expected, **variables)

    def pipeline(self, action, password="", word=""):
        settings = {"secrets.MUSTER_PREVIEW_TOKEN": self.token, "secrets.PREVIEW_PASSWORD": password, "vars.MUSTER_URL": URL, "vars.MUSTER_CA_TEXT": self.site.ca,
                    "github.event.number": "12", "github.event.action": action}
        step = yaml.safe_load((EXAMPLES / "github-preview.yml").read_text())["jobs"]["preview"]["steps"][-1]
        env = {name: settings[value.strip("${ }")] for name, value in step["env"].items()}
        # A build with a sanitizer finds its libraries relative to its own path.
        env.update(WORD=word, GITHUB_STEP_SUMMARY="/dev/null", TMPDIR=str(self.site.host.dir), LD_LIBRARY_PATH=os.path.dirname(MUSTER) + "/lib")
        done = run(["bash", "-ec", step["run"]], cwd=self.site.project, env={**os.environ, **env})
        print(done.stderr, done.stdout)


def the_password_needs_https(site):
    wait(lambda: visit(DOMAIN) == 301, "plain HTTP is redirected before there is a certificate")
    check(visit(DOMAIN, "first") == 301, "plain HTTP does not accept the password")
    chain, key = site.project / "chain.pem", site.project / "key.pem"
    make_certificate(DOMAIN, chain, key)
    chain.write_text(chain.read_text() + key.read_text())
    site.admin("certificate", "set", DOMAIN, chain)
    wait(lambda: visit_preview() == 401, "HTTPS asks for the password")


def the_preview_is_isolated(team):
    wait(lambda: visit_preview("first") == ["one"], "the preview has its own volume, and inherits no stored variable")
    check(visit_preview() == visit_preview("wrong") == 401, "the preview asks for its password")
    shown = team.muster("app show pr/12/web --json")
    check(not [word for word in ('"public":', "sharedNetworks", "CONTAINER_NAME", "traefik", '"first"') if word in shown], "it shares nothing, and stores no password", shown)
    check('"enabled": false' in team.muster("job show pr.12.report --json"), "its schedule is off")
    check([line.split()[0] for line in team.muster("compose ls -a").splitlines()[1:]] == ["pr/12"], "the group around it is no project")
    check(json.loads(team.muster("app show pr --json")).get("release") is None, "that group has no releases")
    check(team.muster("app show pr").startswith("Group"), "that group is not shown as a project")
    check(" UTC" in team.muster("compose ls") and "Expires" in team.muster("app show pr/12"), "the CLI shows the expiry")


def viewers_see_no_hash(team):
    digest = team.muster("app show pr/12/web --json").split('"passwordHash": "')[1][17:81]
    viewer = team.site.admin("token", "create", "viewer", "--role=viewer", "--apps=/").stdout.strip()
    check('"passwordHash": "(hidden)"' in team.muster("app show pr/12/web --json", MUSTER_TOKEN=viewer), "the hash is hidden")
    for line in "app versions pr/12/web --json", "app versions pr/12 --json", "service list --json", "history pr/12 --json":
        check(digest[:20] not in team.muster(line, MUSTER_TOKEN=viewer), "a viewer sees no hash", line)


def a_pull_request_gets_a_preview():
    with Site().running() as site:
        team = Team(site)
        (site.project / "compose.yaml").write_text(SHOP)
        check((EXAMPLES / "compose.preview.yaml").read_text() in (EXAMPLES / "../../how-to/previews.md").read_text(), "the guide shows the tested file")
        shutil.copy(EXAMPLES / "compose.preview.yaml", site.project)
        cluster.docker("POST", "/volumes/create", {"Name": "previews-test"})
        site.admin("compose", "up", "--wait", cwd=site.project)
        (site.project / "stored.env").write_text("STORED=inherited\n")
        for project in "shop", "pr":
            site.admin("compose", "-p", project, "variables", "import", "stored.env", cwd=site.project)
        team.pipeline("opened", "first", "one")
        the_password_needs_https(site)
        the_preview_is_isolated(team)
        team.compose("up -d", None, "Add --expires")
        team.compose("up --wait --expires 3d")
        viewers_see_no_hash(team)
        logs = list(site.host.dir.rglob("plugins.log"))
        check(logs and not any(re.search(rb'password\W+(first|second)', log.read_bytes()) for log in logs), "no release record has a password", logs)
        for _ in cluster.if_long("the second day"):
            team.muster("diff -f compose.yaml -f compose.preview.yaml --name pr/12")
            check(team.compose("run --rm -T web cat /data/index.html").split() == ["one", "two"], "a one-off container has the preview's volume")
            team.muster("app rollback pr/12")
            wait(lambda: visit_preview("second") == ["one", "two", "one"], "a rollback keeps the new password")
            check(visit_preview("first") == 401, "the old password stays invalid")
            team.pipeline("closed")
            team.compose("up --wait --expires 3d --preview-keep=schedules")
            check('"enabled": true' in team.muster("job show pr.12.report --json"), "the schedule runs if asked")
        renew = ["curl", "-fsS", "--cacert", site.project / "ca.pem", "-H", f"Authorization: Bearer {team.token}", "-XPUT", "--json", '{"lifetimeSeconds": 1}']
        run([*renew, f"{URL}/muster/projects/pr/12"])
        wait(lambda: "pr/12" not in site.admin("compose", "ls", "-a").stdout and visit(DOMAIN) == 404, "the preview expires", every=0.5)
        team.pipeline("closed")
        for _ in cluster.if_long("a revoked token"):
            team.compose("up --wait --expires 3d")
            team.muster("job create --name=pr.12.extra --image=busybox true")  # it delays the removal
            run([*renew, f"{URL}/muster/projects/pr/12"])
            site.admin("token", "revoke", "previews")
            site.admin("job", "delete", "pr.12.extra")
            wait(lambda: "no longer allowed" in site.admin("app", "show", "pr/12").stdout, "a revoked token deletes nothing", every=0.5)
        check(visit("shop.example.org") == ["shop"] and cluster.request(8000, "GET", "/")[2] == "shop\n", "production has its domain, port and data")


class Idle:
    """Projects whose services have no instances."""

    def __init__(self, c):
        self.c = c

    def muster(self, *words, **expected):
        return run([MUSTER, *words], env={**os.environ, "MUSTER_URL": f"127.0.0.1:{self.c.api}"}, cwd=self.c.dir, **expected)

    def up(self, name, *flags, status=0, says="", own=None, **service):
        web = {"image": "busybox", "scale": 0, "expose": [80], "x-muster": own or {}, **service}
        (self.c.dir / "compose.yaml").write_text(json.dumps({"services": {"web": web}, "volumes": {"data": {}}}))
        self.muster("compose", "-p", name, "up", "-d", "--network=bridge", *flags, status=status, says=says)

    def project(self, name):
        status, _, body = wait(lambda: (r := self.c.ask("GET", f"/muster/projects/{name}"))[0] != 503 and r, "the projects are loaded")
        return body if status == 200 else None

    def renew(self, name, seconds):
        return self.c.ask("PUT", f"/muster/projects/{name}", {"lifetimeSeconds": seconds})[0]


def only_a_preview_expires():
    with Cluster(docker="") as c:
        p = Idle(c)
        p.up("shop", own={"expose": [{"host": "shop.test", "basicAuth": {"user": "a", "password": "b"}}, {"host": "*.shop.test"}]})
        p.up("shop", "--expires=1s", status=None, says="can never expire")
        check([p.renew("shop", 1), p.renew("new", 0), p.renew("new", 2 ** 62)] == [409, 400, 400], "the leader refuses that too")
        for entry in {"host": "shop.test", "path": "/new"}, {"host": "a.shop.test"}:
            p.up("pr/1", "--expires=1d", own={"expose": [entry]}, status=None, says="Another project serves")
        p.up("pr/1", "--expires=1d", volumes=["/srv/shop:/data"], status=None, says="--preview-keep=volumes")
        p.up("pr/1", "--expires=1d", "--preview-keep=all", status=None, says="takes schedules")
        p.up("pr/1", "--expires=1d", own={"expose": [{"host": "a.test", "basicAuth": {"user": "a", "password": ""}}]}, status=None, says="1 to 256 bytes")

        check(p.renew("abandoned", 1) == 200, "a client dies before its release")
        p.up("abandoned")
        p.up("reused", "--expires=1d", ports=["8000:80"], volumes=["data:/data"], own={"backup": {"to": "offsite"}})
        app = c.get("/v2/apps/reused/web?embed=app.muster")["app"]
        check("backup" not in app and app["expose"] == [{"port": "tcp-80", "as": 80}], "a preview has no backups and no published ports", app)
        p.muster("compose", "-p", "reused", "down", "--remove-project")
        p.up("reused")

        p.up("pr/1", "--expires=1d")
        p.up("pr/1/inner")
        check([p.renew("pr", 1), p.renew("pr/1", 1)] == [409, 200], "the group around a preview cannot expire")
        c.processes[0].kill()
        c.processes[0].start()
        c.wait_ready()
        wait(lambda: "problem" in p.project("pr/1")["preview"], "the next leader knows the expiry, and a nested project blocks it")
        wait(lambda: "has expired" in str(c.get("/muster/status")), "the status says so")
        p.muster("compose", "-p", "pr/1/inner", "down", "--remove-project")
        wait(lambda: p.project("pr/1") is None, "then the preview is removed")
        check(all("preview" not in p.project(name) for name in ("shop", "abandoned", "reused")), "the others stay")


def a_deploy_or_a_restore_outlasts_the_old_expiry():
    with Cluster(docker="") as c:
        p = Idle(c)
        p.up("pr/1", "--expires=1d")
        for attempt in range(6):
            p.renew("pr/1", 1)
            wait(lambda: attempt % 2 or (p.project("pr/1") or {}).get("state") != "stopped", "the removal begins", every=0.01)
            p.up("pr/1", "--expires=1d")
            project = p.project("pr/1")
            check(project["services"] == 1 and project["state"] == "stopped" and "preview" in project, "the deploy wins", project)
        p.muster("backup", "save", "state")
        p.muster("backup", "restore", "--replace", "state")
        wait(lambda: p.project("pr/1")["preview"]["expiresAt"] > project["preview"]["expiresAt"], "the lifetime begins again")


if __name__ == "__main__":
    cluster.main(only_a_preview_expires, a_pull_request_gets_a_preview, *cluster.if_long(a_deploy_or_a_restore_outlasts_the_old_expiry))
