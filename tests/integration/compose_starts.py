"""Checks, order and restarts of Compose services, where Docker Compose has nothing to compare with. Run under with-dockerd."""
import json
import pathlib
import tempfile
import threading

import cluster
from cluster import check, wait
from compose import convert, muster
from differential_kit import HOST, Project, one_host

PROJECT = """
x-all: &all {image: probe, stop_grace_period: 0s, volumes: ["${OUT}:/out"], deploy: {update_config: {monitor: 0s}}}
services:
  migrate: {image: probe, command: sh /sql/run, volumes: ["${OUT}:/out", "./sql:/sql:ro"], x-muster: {rerun: false}}
  web:
    <<: *all
    command: sh -c 'say web x; trap "exit 1" TERM; until test -e /out/_fail; do sleep 0.5; done; exit 3'
    restart: "no"
    depends_on: {migrate: {condition: service_completed_successfully}}
"""
LOCKED = """
services:
  migrate: {image: probe, command: sh -c 'mkdir /db/lock && rmdir /db/lock && %s', volumes: ["db:/db"]}
  web:
    image: probe
    command: sh -c 'mkdir /db/lock; trap "rmdir /db/lock; exit" TERM; say web %s; sleep 1000 & wait'
    volumes: ["${OUT}:/out", "db:/db"]
    deploy: {update_config: {monitor: 0s%s}}
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {db: }
"""
# As with nginx and PHP-FPM, `front` mounts a part of the code and passes each request on. It finishes its requests before it exits.
SHARED = """
x-all: &all {image: probe, init: true, deploy: {update_config: {monitor: 0s}}}
services:
  migrate: {image: probe, command: sh /app/migrate, volumes: ["./app:/app", "db:/db"]}
  back:
    <<: *all
    command: httpd -f -p 9000 -h /app
    expose: [9000]
    volumes: ["./app:/app", "db:/db"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  front:
    <<: *all
    command: sh -c 'trap "while pidof wget; do sleep 0.1; done; exit" TERM; httpd -f -p 80 -h /public & wait'
    ports: ["8071:80"]
    volumes: ["./app/public:/public"]
    depends_on: [back]
volumes: {db: }
"""
SCRIPTS = """
x-all: &all {image: probe, stop_grace_period: 0s, volumes: ["${OUT}:/out"], deploy: {update_config: {monitor: 0s}}}
services:
  script: {<<: *all, command: sh -c 'say script x; until rm /out/_script; do sleep 0.5; done; exit 3'}
  worker: {<<: *all, command: sh -c 'say worker x; until rm /out/_worker; do sleep 0.5; done; exit 3'%s}
  server: {<<: *all, command: sh -c 'say server x; httpd -p 80; until rm /out/_server; do sleep 0.5; done; exit 3'}
"""
# No instance starts.
STORED = """
x-all: &all {image: probe, scale: 0}
services:
  db: {<<: *all, healthcheck: {test: "true"}}
  web: {<<: *all, depends_on: [db]}
"""


def each_word_of_restart_is_obeyed_or_refused():
    def policy(**members):
        return {"deploy": {"restart_policy": members}}

    with tempfile.TemporaryDirectory() as folder:
        def write(service):
            pathlib.Path(folder, "compose.yaml").write_text(json.dumps({"name": "p", "services": {"a": {"image": "a", **service}}}))

        for service, wanted in [({}, (True, None)), ({"restart": "no"}, (True, 0)), ({"restart": "on-failure"}, (True, None)), ({"restart": "on-failure:3"}, (True, 3)),
                                ({"restart": "on-failure:0"}, (True, None)), (policy(condition="none"), (True, 0)), (policy(condition="unless-stopped"), (None, None)),
                                (policy(condition="on-failure", max_attempts=2, window="1m"), (True, 2))]:
            write(service)
            apps, said = convert(folder, "--network=private")
            check((apps["a"].get("mayFinish"), apps["a"].get("maxRestarts")) == wanted and "Warning" not in said, f"{service} is obeyed", apps, said)
        for word in "unless_stopped", "ALWAYS", "always:3", "on-failure:", "on-failure:-1", "on-failure:99999999999", "yes":
            for service in {"restart": word}, policy(condition=word):
                write(service)
                check(f"{word}' does not exist" in muster(folder, "convert", "--network=private", code=1).stderr, f"{service} is refused")


def diff(p):
    return p.command(p.muster, "diff", "-f", "compose.yaml", "--name", p.name)


def a_stored_service_gets_the_current_rules(c, p):
    def rules():
        db, web = (c.get(f"/v2/apps/stored/{name}?embed=app.muster")["app"] for name in ("db", "web"))
        return db.get("whenUnhealthy"), "dependsOn" in web, "rerun" in web

    p.write("compose.yaml", STORED)
    p.up()
    check(rules() == ("keep", True, True), "a new project has Compose's rules", rules())
    for name in "db", "web":
        c.accepted("PUT", f"/v2/apps/stored/{name}", {"whenUnhealthy": None, "dependsOn": None, "rerun": None, "keptDefaults": None})
    c.wait_quiet()
    check(diff(p) == 7, "diff shows the change", p.said)
    p.up()
    check(rules() == ("keep", True, True) and diff(p) == 0, "a project without these members gets them", rules(), p.said)


def a_job_without_rerun_runs_for_new_files(p):
    p.write("compose.yaml", PROJECT)
    for script, works in ("say migrate 1", True), ("say migrate 1", True), ("say migrate 2; false", False), ("say migrate 3", True):
        p.write("sql/run", script)
        check(p.up(may_fail=True) == works, f"apply tells the result of '{script}'", p.said)
    p.wait("web")
    check(p.lines("migrate") == ["1", "2", "3"] and p.lines("web") == ["x"] and diff(p) == 0, "only the job runs", p.lines("migrate"), p.lines("web"), p.said)


def a_service_with_a_lock_stops_for_its_migration(p):
    def release(migration, version, order=", order: stop-first"):
        p.write("compose.yaml", LOCKED % (migration, version, order))
        return p.up(may_fail=True)

    check(release("true", 1, ""), "the first release", p.said)
    p.wait("web")
    check(not release("true", 2, "") and "order: stop-first" in p.said, "the failure names the setting", p.said)
    check(not release("false", 3) and "order: stop-first" not in p.said, "this migration fails for another reason", p.said)
    p.wait("web", 2)
    check(release("true", 4), "the migration gets the lock", p.said)
    p.wait("web", 3)
    check(p.lines("web") == ["1", "1", "4"], "the old version came back after the failure", p.lines("web"))


def visitors_never_get_new_code_on_the_old_schema(p):
    def write(column, migration):
        p.write("app/cgi-bin/page", f"#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'; cat /db/{column} || echo no-{column}\n", 0o755)
        p.write("app/public/cgi-bin/page", f"#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n{column}:'; wget -qO- http://back:9000/cgi-bin/page\n", 0o755)
        p.write("app/migrate", migration)

    def ask():
        return p.visit("curl", "-sf", "-m", "30", f"http://{HOST}:8071/cgi-bin/page")

    def release(column, migration):
        write(column, migration)
        deploy, pages = threading.Thread(target=lambda: results.append(p.up(may_fail=True))), []
        deploy.start()
        while deploy.is_alive():
            pages.append(ask())
        return set(pages)

    results = []
    p.write("compose.yaml", SHARED)
    write("a", "echo a >/db/a")
    p.up()
    wait(lambda: ask() == "a:a", "the first version serves")
    # The gateway holds requests only for some seconds, which a slow machine may exceed. Then the page is empty.
    pages = release("b", "sleep 1; exit 1")
    check(results == [False] and pages <= {"a:a", ""}, "visitors get only the old version", pages, p.said)
    check("Pauses /shared/back, /shared/front while" in p.said, "up announces the pause", p.said)
    wait(lambda: ask() == "a:a", "the old version serves after the failure")
    pages = release("b", "sleep 1; echo b >/db/b")
    check(results[1] and pages <= {"a:a", "b:b", ""} and ask() == "b:b", "the new code starts on the new schema", pages, p.said)


def only_its_own_failure_ends_a_service(c, p):
    cluster.docker("POST", f"/containers/{p.containers()[0]['Id']}/stop")
    p.wait("web", 2)
    c.wait_running("ends/web", 1)
    c.processes[0].kill()
    p.say("_fail", "now")
    wait(lambda: not p.containers(), "the service fails while its agent is away")
    c.processes[0].start()
    c.wait_ready()
    wait(lambda: "does not start again" in c.get("/muster/apps/ends/web").get("why", ""), "the status names the service")
    check(len(p.lines("web")) == 2, "it stays ended", p.lines("web"))


def an_old_service_that_has_exited_runs_no_more(c, p):
    text = 'services:\n  seed: {image: probe, command: say seed x, volumes: ["${OUT}:/out"], x-muster: {rerun: false%s}%s}\n'
    p.write("compose.yaml", text % (", dockerStop: false", ""))
    p.up()
    wait(lambda: c.get("/muster/apps/exited/seed")["status"] == "finished", "the service exits")
    c.accepted("PUT", "/v2/apps/exited/seed?force=true", {"keptDefaults": ["muster-stop"], "backoffSeconds": 2})  # The list is stored only with another change.
    c.wait_quiet()
    p.write("compose.yaml", text % ("", ""))
    check(not p.up(may_fail=True) and "deploy: {replicas: 0}" in p.said, "up names the line", p.said)
    p.write("compose.yaml", text % ("", ", deploy: {replicas: 0}"))
    p.up()
    check(p.lines("seed") == ["x"] and diff(p) == 0, "with that line, the service has run once", p.lines("seed"), p.said)


def a_failed_script_does_not_run_again(c, p):
    def row(name):
        return c.get(f"/muster/apps/scripts/{name}")

    p.write("compose.yaml", SCRIPTS % "")
    p.up()
    wait(lambda: "worker" not in row("server"), "the leader sees the server listen")
    for name in "script", "worker", "server":  # as version 0.6.0 has stored them
        described = c.get(f"/v2/apps/scripts/{name}?embed=app.muster")["app"]["compose"]
        c.accepted("PUT", f"/v2/apps/scripts/{name}?force=true", {"compose": {**described, "restartsOnlyAsServer": name == "script"}})
    c.wait_quiet()
    check(not p.up(may_fail=True) and "'worker' loses" in p.said and p.said.count(" loses ") == 1, "up stops for the worker alone", p.said)
    p.write("compose.yaml", SCRIPTS % ", restart: on-failure")
    p.up()
    wait(lambda: all(p.lines(name) for name in ("script", "worker", "server")), "each service has started")
    starts = {name: len(p.lines(name)) for name in ("worker", "server")}
    for name in "script", "worker", "server":
        p.say(f"_{name}", "fail")
    wait(lambda: all(len(p.lines(name)) > count for name, count in starts.items()) and row("script").get("given_up") == 1, "only the script stays down")
    problems = json.dumps(c.get("/muster/status")["problems"])
    check("script of" in problems and "does not start again" in row("script")["why"] and p.lines("script") == ["x"], "the status reports the script", problems, p.lines("script"))
    check(p.command(p.muster, "compose", "-p", p.name, "ps", "--status", "exited", "--services") == 0 and "script" in p.said.split(), "ps lists it as exited", p.said)


def projects_start_and_end():
    with one_host() as c, Project("stored", c) as stored, Project("exited", c) as exited, Project("ends", c) as ends, Project("locked", c) as locked, \
            Project("shared", c) as shared, Project("scripts", c) as scripts:
        a_failed_script_does_not_run_again(c, scripts)
        an_old_service_that_has_exited_runs_no_more(c, exited)
        a_stored_service_gets_the_current_rules(c, stored)
        a_service_with_a_lock_stops_for_its_migration(locked)
        visitors_never_get_new_code_on_the_old_schema(shared)
        a_job_without_rerun_runs_for_new_files(ends)
        only_its_own_failure_ends_a_service(c, ends)


if __name__ == "__main__":
    cluster.main(each_word_of_restart_is_obeyed_or_refused, projects_start_and_end)
