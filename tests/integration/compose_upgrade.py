"""Compose projects that the previous release has applied, through an upgrade. Run under with-dockerd, with that version in MUSTER_TEST_OLD_BINARY."""
import json
import os
import subprocess

import cluster
import upgrade_kit
from cluster import check, wait
from differential_kit import Project, one_host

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


def diff(p, *options):
    return p.command(p.muster, "diff", "-f", "compose.yaml", "--name", p.name, *options)


def containers(*projects):
    return {each["Id"] for p in projects for each in p.containers()}


def an_unchanged_file_restarts_nothing(p):
    before, runs = containers(p), p.lines("migrate") + ["ran"]
    check(diff(p) == 0, "the cluster matches the file", p.said)
    p.up()
    check(containers(p) == before and p.lines("migrate") == runs, "nothing restarts, and the migration runs as before", p.said)


def projects_pass_an_upgrade():
    c = one_host()
    host = c.processes[0]
    host.start = lambda: upgrade_kit.run(host, upgrade_kit.OLD)
    with c, Project("ordinary", c) as ordinary, Project("mounts", c) as mounts:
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
        host.kill()  # after SIGTERM, `muster local` would stop its tasks
        upgrade_kit.run(host, NEW)
        c.wait_ready()
        an_unchanged_file_restarts_nothing(ordinary)
        check(containers(ordinary, mounts) == before and len(before) == 5, "the upgrade restarts nothing")
        ordinary.muster = upgrade_kit.OLD
        an_unchanged_file_restarts_nothing(ordinary)
        ordinary.muster = NEW
        check(diff(mounts) == 0, "the other project matches its file too", mounts.said)
        ordinary.write(".env", "RELEASE=2\n")
        ordinary.up()
        ordinary.wait("web.ready", 2)
        check(len(ordinary.lines("db.ready") + ordinary.lines("worker.ready")) == 2, "only the changed service restarts", ordinary.said)
        ordinary.muster = upgrade_kit.OLD
        check(diff(ordinary) == 0, "the older CLI sees no difference", ordinary.said)
        ordinary.muster = NEW
        check(ordinary.command(NEW, "app", "rollback", "ordinary/web") == 0, "the version from before the upgrade is a rollback target", ordinary.said)
        ordinary.write(".env", "RELEASE=1\n")
        check(diff(ordinary) == 0, "that version matches the old file", ordinary.said)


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
    c = one_host()
    host = c.processes[0]
    host.start = lambda: upgrade_kit.run(host, upgrade_kit.OLD)
    with c:
        apply(NEW)
        responds(401, "the old release asks for the password over plain HTTP")
        host.kill()
        upgrade_kit.run(host, NEW)
        c.wait_ready()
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
    cluster.main(projects_pass_an_upgrade, an_old_password_needs_https_with_the_next_change)
