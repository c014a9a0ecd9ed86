"""Compose projects that the previous release has applied, through an upgrade. Run under with-dockerd, with that version in MUSTER_TEST_OLD_BINARY."""
import contextlib
import json
import os
import re
import subprocess

import cluster
import upgrade_kit
from cluster import check, wait
from differential_kit import Project, one_host
from services_kit import traffic_programs_below

NEW = os.path.abspath(cluster.MUSTER)
ORDINARY = """
x-probe: &probe {image: probe, restart: unless-stopped, deploy: {update_config: {monitor: 0s}}}
services:
  db:
    <<: *probe
    command: sh -c 'echo start >>/data/log; see db cat /data/log; exec ready db'
    volumes: ["${OUT}:/out", "data:/data"]
    healthcheck: {test: "true", interval: 2s, timeout: 60s}
    expose: [5432]
  migrate: {image: probe, command: say migrate ran, volumes: ["${OUT}:/out"], depends_on: {db: {condition: service_healthy}}}
  web:
    <<: *probe
    command: sh -c 'echo page >/tmp/index.html; httpd -h /tmp; exec ready web'
    environment: {DATABASE: "db:5432", LEFT_OUT: , RELEASE: "${RELEASE:-1}"}
    ports: ["8600:80"]
    volumes: ["${OUT}:/out"]
    depends_on: {db: {condition: service_healthy}, migrate: {condition: service_completed_successfully}}
  worker: {image: probe, command: ready worker, volumes: ["${OUT}:/out"], depends_on: [db]}
volumes: {data: }
"""
MOUNTS = """
x-probe: &probe {image: probe-settings, deploy: {update_config: {monitor: 0s}}, volumes: ["${OUT}:/out", "./conf:/conf:ro"]}
services:
  folder: {<<: *probe, command: ready folder, dns: [192.0.2.1], stdin_open: true}
  once: {<<: *probe, command: ready once, restart: "no"}
  seed: {<<: *probe, command: see seed ls /conf}
"""
SITE = """
services:
  web: {image: probe, command: ready web, restart: on-failure, deploy: {update_config: {monitor: 0s}}, volumes: ["${OUT}:/out", "./app:/app"],
        x-muster: {mounts: {/app: {sendIgnored: [vendor]}}}}
"""
# The peer's name is in no definition, so only the hosts can tell of these calls.
CALLER = """
services:
  web:
    image: probe
    expose: [80]
    volumes: ["${OUT}:/out"]
    stop_grace_period: 1s
    deploy: {update_config: {monitor: 0s}}
    command:
      - sh
      - -c
      - |
        echo page >/tmp/index.html; httpd -h /tmp
        until [ -e /out/_peer ]; do sleep 0.1; done
        while sleep 0.05; do say answer $$(timeout 60 wget -qO- $$(cat /out/_peer) || echo lost); done
"""


@contextlib.contextmanager
def old_host():
    c = one_host()
    host = c.processes[0]
    host.start = lambda: upgrade_kit.run(host, upgrade_kit.OLD)
    try:
        with c:
            yield c
    finally:
        cluster.kill(traffic_programs_below(c.dir))  # the next test needs their ports


def upgrade(c):
    c.processes[0].kill()  # after SIGTERM, `muster local` would stop its tasks
    upgrade_kit.run(c.processes[0], NEW)
    c.wait_ready()


def diff(p, *options):
    return p.command(p.muster, "diff", "-f", "compose.yaml", "--name", p.name, *options)


def containers(*projects):
    return {each["Id"] for p in projects for each in p.containers()}


def an_unchanged_file_restarts_nothing(p):
    before, runs = containers(p), p.lines("migrate") + ["ran"]
    check(diff(p) == 0, "the cluster matches the file", p.said)
    p.up()
    check(containers(p) == before and p.lines("migrate") == runs, "nothing restarts, and the migration runs as before", p.said)


def name_of_a_change(p):
    """What `compose diff` calls a new grace period of `web`."""
    p.write("compose.yaml", ORDINARY.replace("  web:\n", "  web:\n    stop_grace_period: 3s\n"))
    check(p.command(NEW, "compose", "-p", p.name, "diff") == 7, "diff sees the change", p.said)
    p.write("compose.yaml", ORDINARY)
    return p.said.split("web: ")[1].split(":")[0]


def projects_pass_an_upgrade():
    with old_host() as c, Project("ordinary", c) as ordinary, Project("mounts", c) as mounts:
        mounts.image("probe-settings", "RUN mkdir /conf && touch /conf/default")
        for p, text in (mounts, MOUNTS), (ordinary, ORDINARY):
            p.write("conf/site", "text\n")
            p.write("compose.yaml", text)
            p.muster = upgrade_kit.OLD
            p.up()
            p.wait_ready()
            p.muster = NEW
        wait(lambda: c.get("/muster/apps/mounts/seed")["status"] == "finished", "the script ends")
        before = containers(ordinary, mounts)
        an_unchanged_file_restarts_nothing(ordinary)  # the new command with the old cluster
        upgrade(c)
        check(not ordinary.up(may_fail=True) and "'worker' loses" in ordinary.said and ordinary.said.count(" loses ") == 1, "up stops for the worker's restarts", ordinary.said)
        ordinary.up("--drop-kept-defaults")
        an_unchanged_file_restarts_nothing(ordinary)
        check(containers(ordinary, mounts) == before and len(before) == 5, "the upgrade restarts nothing")
        ordinary.muster = upgrade_kit.OLD
        an_unchanged_file_restarts_nothing(ordinary)
        ordinary.muster = NEW
        ordinary.up("--drop-kept-defaults")  # the older CLI has brought the restarts back
        check(diff(mounts) == 0, "the other project matches its file too", mounts.said)
        check(name_of_a_change(ordinary) == "taskKillGracePeriodSeconds", "a service without a source names its fields", ordinary.said)
        ordinary.write(".env", "RELEASE=2\n")
        ordinary.up()
        ordinary.wait("web.ready", 2)
        check(len(ordinary.lines("db.ready") + ordinary.lines("worker.ready")) == 2, "only the changed service restarts", ordinary.said)
        ordinary.muster = upgrade_kit.OLD
        check(diff(ordinary) == 0, "the older CLI sees no difference", ordinary.said)
        ordinary.muster = NEW
        check(name_of_a_change(ordinary) == "stop_grace_period", "its first change has stored the source", ordinary.said)
        check(ordinary.command(NEW, "app", "rollback", "ordinary/web") == 0, "the version from before the upgrade is a rollback target", ordinary.said)
        ordinary.write(".env", "RELEASE=1\n")
        check(diff(ordinary) == 0, "that version matches the old file", ordinary.said)


def a_writable_mount_passes_an_upgrade():
    def served():
        check(site.command(NEW, "compose", "-p", site.name, "exec", "-T", "web", "sh", "-c", "cd /app; grep -r . *") == 0, "the files can be read", site.said)
        return sorted(site.said.split())

    def up(binary, *options):
        return site.command(binary, "compose", "-p", site.name, "up", "--wait", *options)

    with old_host() as c, Project("site", c) as site:
        for name, text in {"compose.yaml": SITE, ".gitignore": "vendor", "app/index": "1", "app/upload": "1", "app/vendor/old": "1", "app/vendor/lib": "1"}.items():
            site.write(name, text)
        site.command("sh", "-c", "git init -q && git add app/index")
        check(up(upgrade_kit.OLD) == 0, "the old release deploys", site.said)
        upgrade(c)
        before, files = containers(site), served()
        check(up(upgrade_kit.OLD) == 0 and up(NEW) == 0 and containers(site) == before, "an unchanged deploy of either CLI restarts nothing", site.said)
        site.write("app/upload", "laptop")
        check(up(upgrade_kit.OLD) != 0 and "/muster/client" in site.said, "the old CLI is told how to update", site.said)
        check(up(NEW) != 0 and "git add" in site.said and served() == files, "neither CLI sends the untracked file", site.said)
        site.command("rm", "app/upload", "app/vendor/old")
        site.write("app/index", "2")
        check(up(NEW) == 0 and "vendor/old" in site.said, "the deploy names the dependency that stays", site.said)
        check(served() == ["index:2", "upload:1", "vendor/lib:1", "vendor/old:1"], "no deploy deletes what the old release sent without git", site.said)


def projects_that_call_each_other_lose_no_request():
    def reaches(p, other):
        status = p.command(NEW, "compose", "-p", p.name, "exec", "-T", "web", "sh", "-c", f"wget -qO- web.{other.name}.muster 2>&1")
        check(("page" if status == 0 else "refused") in p.said, "the connection works or is refused", p.said)
        return status == 0

    def more_answers():
        for p in shop, blog:
            p.wait("answer", len(p.lines("answer")) + 10)

    def status():
        shop.command(NEW, "status")
        return " ".join(shop.said.split())
    with old_host() as c, Project("shop", c) as shop, Project("blog", c) as blog, Project("idle", c) as idle, Project("new", c) as new:
        for p in shop, blog, idle:
            p.write("compose.yaml", CALLER)
            p.muster = upgrade_kit.OLD
            p.up()
            p.muster = NEW
        for p, other in (shop, blog), (blog, shop):
            wait(lambda: p.execute(p.containers()[0]["Id"], "web", "wget", "-qO-", f"web.{other.name}.muster") == 0, "0.6.0 lets the projects call each other")
            p.say("_peer", f"web.{other.name}.muster")
        more_answers()
        upgrade(c)
        wait(lambda: "still open to all that ran before the upgrade" in status(), "the status lists the open projects")
        new.write("compose.yaml", CALLER)
        new.up()
        check(not reaches(new, shop) and not reaches(shop, new), "a new project is cut off at once")
        wait(lambda: "/shop/web has refused a connection from /new/web" in status(), "the status names the refusal")
        check(reaches(idle, blog), "an old project may still begin to call")
        more_answers()
        for p, callers in (shop, "/blog"), (blog, "/idle /shop"):
            p.up()
            check(sorted(re.findall(r"/\w+", "".join(re.findall(r"reachableFrom: \[(.*)\]", p.said)))) == callers.split(), "up prints the lines to add", p.said)
        wait(lambda: not reaches(idle, shop), "up has closed the project to the others")
        check(reaches(idle, blog), "a caller keeps its access")
        for p, other in (shop, blog), (blog, shop):
            p.write("compose.yaml", f"{CALLER}    x-muster: {{reachableFrom: [/{other.name}]}}\n")
            p.up()
        wait(lambda: not reaches(idle, blog), "a caller that the file leaves out is refused")
        wait(lambda: "/shop/web is still open" not in status() and "/blog/web is still open" not in status(), "the advice ends")
        more_answers()
        check(set(shop.lines("answer") + blog.lines("answer")) == {"page"}, "no request is lost")


def an_old_password_needs_https_with_the_next_change():
    def apply(binary, status=0, command="sleep 1000", **entry):
        app = {"id": "/site", "cmd": command, "instances": 0, "expose": [{"host": "a.test", "path": "/admin", "basicAuth": {"user": "a", "password": "b"}, **entry}]}
        done = subprocess.run([binary, "apply", f"--url=127.0.0.1:{c.api}", "-f", "-"], input=json.dumps(app), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        check(done.returncode == status, f"apply exits with {status}", done.returncode, done.stdout)
        return done.stdout

    def responds(status, why):
        wait(lambda: cluster.request(80, "GET", "/admin", headers={"Host": "a.test"})[0] == status, why)

    def advice():
        return str(c.get("/muster/status").get("advice"))
    with old_host() as c:
        apply(NEW)
        responds(401, "the old release asks for the password over plain HTTP")
        upgrade(c)
        wait(lambda: "a.test of /site accepts its password over plain HTTP" in advice(), "the status names the entry")
        wait(lambda: c.get("/muster/services?view=hosts")["gateway_count"], "the gateway is back")
        version = c.app("site")["version"]
        for binary in NEW, upgrade_kit.OLD:
            apply(binary)
            check("'https: off'" in apply(binary, 1, "sleep 1001"), "a change stops, and names the line")
        check(c.app("site")["version"] == version, "the app is as it was")
        responds(401, "the site works as before")
        check("not served until it has a certificate" in apply(NEW, https="redirect"), "a user who chooses HTTPS is warned")
        responds(301, "plain HTTP is redirected")
        check("needs HTTPS" in advice() and "httpsOnly" not in str(c.app("site")), "the status says what is missing", advice())
        apply(NEW, command="sleep 1001", https="redirect")
        apply(NEW, https="off")
        responds(401, "a site without HTTPS asks for the password")
        check("a.test" not in advice(), "the status is content", advice())


if __name__ == "__main__":
    cluster.main(projects_pass_an_upgrade, a_writable_mount_passes_an_upgrade, projects_that_call_each_other_lose_no_request, an_old_password_needs_https_with_the_next_change)
