"""Compose projects that an older version has applied, through an upgrade. Run under with-dockerd, with that version in MUSTER_TEST_OLD_BINARY."""
import contextlib
import json
import os

import cluster
import upgrade_kit
import versions
from cluster import check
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
CORRECTED = """
x-probe: &probe {image: probe, deploy: {update_config: {monitor: 0s}}}
services:
  folder: {<<: *probe, command: "sh -c 'see folder ls /conf; exec ready folder'", image: probe-settings, volumes: ["${OUT}:/out", "./conf:/conf:ro"]}
  once: {<<: *probe, command: ready once, restart: "no", volumes: ["${OUT}:/out"]}
  bystander: {<<: *probe, command: ready bystander, volumes: ["${OUT}:/out"]}
"""
# Each correction of these services would run a script.
SCRIPTS = """
x-probe: &probe {image: probe-settings, deploy: {update_config: {monitor: 0s}}, volumes: ["${OUT}:/out", "./conf:/conf:ro"], dns: [192.0.2.1], stdin_open: true}
services:
  seed: {<<: *probe, command: see seed ls /conf}
  migrate: {image: probe, command: say migrate ran, volumes: ["${OUT}:/out"]}
  web: {<<: *probe, command: "sh -c 'see web ls /conf; exec ready web'", depends_on: {migrate: {condition: service_completed_successfully}}}
"""


def diff(p, *options):
    return p.command(p.muster, "diff", "-f", "compose.yaml", "--name", p.name, *options)


def containers(*projects):
    return {each["Id"] for p in projects for each in p.containers()}


def an_unchanged_file_restarts_nothing(p, reruns=False):
    before, runs = containers(p), p.lines("migrate") + ["ran"] if reruns else ["ran"]
    check(diff(p) == 0, "the cluster matches the file", p.said)
    p.up()
    check(containers(p) == before and p.lines("migrate") == runs, "nothing restarts, and the migration runs as before", p.said)


def small_changes_ride_along(c, p):
    def reserved():
        return [c.app(f"ordinary/{name}")["cpus"] for name in ("web", "db", "worker")]

    p.write(".env", "RELEASE=2\n")
    p.up()
    check(reserved() == [0.01, 0.1, 0.1] and len(p.lines("db.ready") + p.lines("worker.ready")) == 2, "only the changed service is renewed", reserved(), p.said)
    check(diff(p) == 0 and "Nothing to change" in p.said, "one apply is enough", p.said)
    check(p.command(NEW, "app", "rollback", "ordinary/web") == 0 and reserved()[0] == 0.1, "a rollback brings the old version back", p.said)
    p.write(".env", "RELEASE=1\n")
    check(diff(p) == 0, "that version matches the old file", p.said)
    p.write("compose.yaml", ORDINARY.replace("see db cat", "see again cat"))
    p.up()
    p.wait("again")
    check(p.lines("again") == ["start"] * 2 and reserved()[1] == 0.01, "the database keeps its data in a smaller reservation", p.lines("again"), reserved())


def one_flag_drops_the_kept_defaults(c, p):
    check(diff(p) == 0 and "no-rerun (" in p.said and "ordinary.migrate" in p.said, "diff lists them, as no difference", p.said)
    check(p.command(NEW, "compose", "-p", p.name, "up", "-d", "--drop-kept-defaults") == 0, "up drops them", p.said)
    check(diff(p) == 0 and "Kept defaults" not in p.said, "none is left", p.said)
    check(c.get("/muster/jobs/ordinary.migrate")["definition"]["run"]["keptDefaults"] == [], "the job has a list too")


def diff_names_the_corrections(p):
    check(diff(p) == 7 and "Correction of /corrected/folder" in p.said, "diff names a correction", p.said)
    diff(p, "--json")
    apps = {app["id"].split("/")[-1]: app for app in json.loads(p.said[p.said.index("{\n"):])["apps"]}
    check(apps["once"].get("corrections") and all(app.get("corrections") for app in apps.values() if app.get("replaces")), "each restart has its reason", apps)
    p.up()
    p.wait("folder.ready", 2)
    check(p.lines("folder") == ["default", "site", "site"] and len(p.lines("bystander.ready")) == 1, "apply makes just those", p.lines("folder"), p.said)
    check(diff(p) == 0 and "Correction" not in p.said, "a correction is made once", p.said)


def no_correction_runs_a_script(p):
    p.write("compose.yaml", SCRIPTS + "  added: {image: probe, scale: 0}\n")
    p.up()
    check(p.lines("migrate") == ["ran"] and p.lines("seed") == ["default", "site"], "no script runs", p.said)
    check("correction of 'seed'" in p.said and "correction of 'web'" in p.said, "apply says what waits", p.said)
    an_unchanged_file_restarts_nothing(p)
    p.write("conf/site", "other\n")
    p.up()
    for name in "seed", "web":
        p.wait(name, 3)
        check(p.lines(name) == ["default", "site", "site"], f"a change brings the corrections of {name}", p.lines(name), p.said)
    check(diff(p) == 0 and "orrection" not in p.said, "none is left", p.said)


@contextlib.contextmanager
def upgraded_projects(reruns):
    """reruns: each `up` runs the one-off services again, as in projects of 0.4.0 and later."""
    c = one_host()
    host = c.processes[0]
    host.start = lambda: upgrade_kit.run(host, versions.OLD)
    with c, Project("ordinary", c) as ordinary, Project("corrected", c) as corrected, Project("scripts", c) as scripts:
        corrected.image("probe-settings", "RUN mkdir /conf && touch /conf/default")
        for p, text in (scripts, SCRIPTS), (ordinary, ORDINARY), (corrected, CORRECTED):
            p.write("conf/site", "text\n")
            p.write("compose.yaml", text)
            p.muster = versions.OLD
            p.up()
            p.wait_ready()
            p.muster = NEW
        cluster.wait(lambda: c.get("/muster/apps/scripts/seed")["status"] == "finished", "the script ends")
        before = containers(ordinary, corrected)
        an_unchanged_file_restarts_nothing(ordinary, reruns)  # the new command with the old cluster
        host.kill()  # after SIGTERM, `muster local` would stop its tasks
        upgrade_kit.run(host, NEW)
        c.wait_ready()
        an_unchanged_file_restarts_nothing(ordinary, reruns)
        check(containers(ordinary, corrected) == before and len(before) == 6, "the upgrade restarts nothing")
        ordinary.muster = versions.OLD
        an_unchanged_file_restarts_nothing(ordinary, reruns)
        ordinary.muster = NEW
        yield c, ordinary, corrected, scripts


def projects_pass_an_upgrade():
    with upgraded_projects(reruns=True) as (c, ordinary, corrected, scripts):
        check(diff(corrected) == diff(scripts) == 0, "no service needs a correction", corrected.said, scripts.said)
        ordinary.write(".env", "RELEASE=2\n")
        ordinary.up()
        ordinary.wait("web.ready", 2)
        check(len(ordinary.lines("db.ready") + ordinary.lines("worker.ready")) == 2, "only the changed service restarts", ordinary.said)
        ordinary.muster = versions.OLD
        check(c.get("/v2/apps/ordinary/web?embed=app.muster")["app"]["keptDefaults"] == [] and diff(ordinary) == 0, "the older CLI sees no difference in the list", ordinary.said)
        ordinary.muster = NEW
        check(ordinary.command(NEW, "app", "rollback", "ordinary/web") == 0, "the version from before the upgrade is a rollback target", ordinary.said)
        ordinary.write(".env", "RELEASE=1\n")
        check(diff(ordinary) == 0, "that version matches the old file", ordinary.said)


def projects_of_0_3_get_their_corrections():
    with upgraded_projects(reruns=False) as (c, ordinary, corrected, scripts):
        no_correction_runs_a_script(scripts)
        diff_names_the_corrections(corrected)
        small_changes_ride_along(c, ordinary)
        one_flag_drops_the_kept_defaults(c, ordinary)


if __name__ == "__main__":
    cluster.main(projects_pass_an_upgrade, projects_of_0_3_get_their_corrections)
