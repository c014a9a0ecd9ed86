"""Cron jobs, port numbers and errors in `x-muster`. Run under with-dockerd."""
import json
import pathlib
import re

import jsonschema

import cluster
from cluster import check, wait
from compose_ready import SITE, page
from differential_kit import Project, one_host

NEVER = "0 0 29 2 *"
QUICK = {"release": {"watchSeconds": 0}}
WEB = {"build": "app", "command": "sh -c 'echo hello > /data/index.html; exec httpd -f -p 3000 -h /data'", "stop_grace_period": "0s", "volumes": ["data:/data"],
       "x-muster": {**QUICK, "expose": [{"host": SITE, "port": 3000}]}}
REPORT = "echo $$(cat /version /run/secrets/word) $$(wget -qO- http://web:3000 | head -1) | tee -a /data/index.html"
HOST = one_host()
DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"


def compose(p, *words, status=0):
    check(p.command(p.muster, "compose", *words) == status, f"compose {words} exits with {status}", p.said)
    return p.said


def write(p, schedule, version="one"):
    p.write("app/Dockerfile", "FROM probe\nCOPY version /\n")
    p.write("app/version", version + "\n")
    p.write("word", "sesame")
    report = {"build": "app", "command": ["sh", "-c", REPORT], "volumes": ["data:/data"], "secrets": ["word"], "depends_on": ["web"], "x-muster": {"schedule": schedule}}
    report["mem_limit"] = "16m"  # below the minimum for jobs
    p.write("compose.yaml", json.dumps({"services": {"web": WEB, "report": report}, "volumes": {"data": {}}, "secrets": {"word": {"file": "word"}}}))


def job(p):
    return HOST.get(f"/muster/jobs/{p.name}.report")


def start_job(p):
    check(p.command(p.muster, "job", "start", f"{p.name}.report") == 0, "the job succeeds", p.said)
    return p.said


def a_cron_job_is_a_part_of_its_project():
    with Project("shop", HOST) as p:
        p.started.add(p.name)
        write(p, NEVER)
        check("protocol" not in compose(p, "up", "-d", "--wait", "report"), "a plain domain gets no warning", p.said)
        wait(lambda: page(80) == "hello", "the domain leads to a port that only x-muster names")
        check(job(p)["lastRun"] is None and not job(p)["activeRuns"], "up starts no run", job(p))
        check(job(p)["definition"]["schedules"][0]["concurrencyPolicy"] == "FORBID", "runs do not overlap", job(p))
        check(f"Scheduled ({NEVER} UTC), next run in" in compose(p, "ps"), "ps shows the schedule", p.said)
        check(p.command(p.muster, "job", "show", f"{p.name}.report") == 0 and p.said.partition("\nFiles")[2].count("/run/secrets/word") == 1, "a mounted file is listed once", p.said)
        start_job(p)
        check(page(80) == "hello\none sesame hello", "a run has the built image, the secret, the network and the volume", page(80))
        check("one sesame hello" in compose(p, "logs", "report"), "logs shows the run", p.said)
        compose(p, "stop", "report")
        check(not job(p)["definition"]["schedules"][0]["enabled"] and "Paused" in compose(p, "ps", "-a"), "stop pauses the schedule", p.said)
        compose(p, "start", "report")
        check("Scheduled" in compose(p, "ps"), "start resumes it", p.said)
        if not cluster.IS_SHORT:
            run_update_and_roll_back(p)


def run_update_and_roll_back(p):
    check("one sesame hello" in compose(p, "run", "report"), "run executes the command once", p.said)
    check(sum("schedule" in each for each in HOST.get("/muster/jobs?brief=true")["jobs"]) == 1, "the copy has no schedule")
    write(p, {"cron": "* * * * *", "timezone": "Europe/Berlin", "timeout": "5m", "concurrency": "allow"}, "two")
    compose(p, "up", "-d", "--build", "--wait")
    wait(lambda: "two sesame hello" in page(80), "the schedule starts the new image", 200, every=1)
    check(job(p)["definition"]["run"]["timeLimitSeconds"] == 300, "the run has a timeout", job(p))
    check(p.command(p.muster, "app", "rollback", p.name) == 0, "the rollback succeeds", p.said)
    check(job(p)["definition"]["schedules"][0]["cron"] == NEVER and "one sesame" in start_job(p), "the schedule and the image are back", p.said)


def a_service_never_runs_in_both_forms():
    with Project("forms", HOST) as p:
        def define(own, command):
            report = {"image": "probe", "command": ["sh", "-c", command], "stop_grace_period": "0s", "volumes": volumes, "x-muster": own}
            p.write("compose.yaml", json.dumps({"services": {"report": report}, "volumes": {"data": {}}}))
        volumes = []
        define({"schedule": NEVER}, "true")
        compose(p, "up", "-d")
        p.write("compose.yaml", "services: {other: {image: probe, scale: 0}}")
        check("keeps its schedule" in compose(p, "up", "-d"), "a cron job that has left the file is named", p.said)
        for own in QUICK, {"schedule": NEVER}:
            define(own, "exec sleep 600")
            check("--remove-orphans" in compose(p, "up", "-d", status=1), "the refusal names the flag", p.said)
            compose(p, "up", "-d", "--wait", "--remove-orphans")
        volumes = ["data:/data"]
        define(QUICK, "exec sleep 600")
        compose(p, "up", "-d", "--wait", "--remove-orphans")
        compose(p, "exec", "report", "sh", "-c", "echo kept > /data/file")
        define({"schedule": NEVER}, "cat /data/file")
        compose(p, "up", "-d", "--wait", "--remove-orphans")
        check("kept" in start_job(p) and not HOST.get("/v2/apps/forms/report")["app"]["tasks"], "the job takes over the service's data", p.said)


def a_job_without_quota_is_shown_as_waiting():
    with Project("tight", HOST) as p:
        p.started.add(p.name)
        services = {"web": {"image": "probe", "command": "sleep 600", "stop_grace_period": "0s", "mem_reservation": "80m", "x-muster": QUICK},
                    "report": {"image": "probe", "command": "cat /proc/sys/kernel/random/uuid", "mem_reservation": "64m", "x-muster": {"schedule": NEVER}}}
        p.write("compose.yaml", json.dumps({"services": services}))
        check(p.command(p.muster, "quota", "set", p.name, "--mem=128") == 0, "the quota is set", p.said)
        check("runs of report cannot start" in compose(p, "up", "--wait"), "up warns", p.said)
        check(p.command(p.muster, "job", "start", "--detach", "tight.report") == 0, "a run is due", p.said)
        wait(lambda: "quota is 128" in compose(p, "ps", "report"), "ps has the reason")
        check(json.loads(compose(p, "ps", "--format=json", "report"))["State"] == "created", "the job is not running", p.said)
        check(p.command(p.muster, "quota", "set", p.name, "--mem=144") == 0, "the quota is just enough", p.said)
        check("cannot start" not in compose(p, "up", "--wait"), "up is content", p.said)
        wait(lambda: job(p)["successCount"] == 1, "the run starts")
        start_job(p)
        check(len(compose(p, "logs", "report").splitlines()) == 2 and len(compose(p, "logs").splitlines()) == 1, "a named cron job shows its earlier runs", p.said)


def errors_name_the_line_and_the_key():
    head = "services:\n  a:\n    image: probe\n    expose: [80, 81]\n    x-muster:\n      "
    rows = [("expose:\n      - {host: a.test, port: 80}\n      - {host: Bad_, port: 81}", ":8:10: x-muster.expose[1].host: "),
            ("expose: [{host: a.test, port: 70000}]", ":6:31: x-muster.expose: 'port' must be"),
            ("expose: [{host: a.test, port: 80}]\n    ports: ['7000-7099:7000-7099']", "Write the port's name"),
            ("release: {watchSecond: 1}", ":6:17: x-muster.release.watchSecond: "),
            ("shedule: '@daily'", ":6:7: x-muster.shedule: Unknown key. Did you mean 'schedule'?"),
            ("schedule: 61 * * * *", ":6:7: x-muster.schedule: "),
            ("schedule: 0 0 3 * * *", "must have five fields"),
            ("schedule: 0 3 1 * MON", "sets both"),
            ("schedule: {cron: '@daily', timezone: Mars}", ":6:34: x-muster.schedule.timezone: "),
            ("schedule: {cron: '@daily', zone: UTC}", ":6:34: x-muster.schedule.zone "),
            ("schedule: '@daily'\n      env: {A: b}", ":7:7: x-muster.env: "),
            ("schedule: '@daily'\n    restart: always", ":7:5: The cron job"),
            ("schedule: '@daily'\n    pre_start: [{command: x}]", "cannot wait for"),
            ("schedule: '@daily'\n  b: {image: probe, depends_on: [a]}", "cannot depend on the cron job"),
            ("{}\n    volumes: [v:/v]\nvolumes:\n  v: {x-muster: {backup: {to: far, method: x}}}", ":9:36: x-muster.backup.method: "),
            ("expose: [{host: a.test}]", ":6:16: x-muster.expose: 'port' is missing")]
    with Project("errors", HOST) as p:
        for text, wanted in rows:
            p.write("compose.yaml", head + text)
            check(wanted in compose(p, "up", "-d", status=1), f"{text!r} gives {wanted!r}", p.said)
        for written, stored in (1, 1), ("tcp-81", "tcp-81"), (81, "tcp-81"), ("'81'", "tcp-81"):
            p.write("compose.yaml", head + f"expose: [{{host: a.test, port: {written}}}]")
            p.command("sh", "-c", f"{p.muster} convert --json --network=private -f compose.yaml 2>/dev/null")
            check(json.loads(p.said)["apps"][0]["expose"][-1]["port"] == stored, f"port: {written} means {stored}", p.said)


def the_schema_marks_only_mistakes():
    schema = json.loads((DOCS / "compose.schema.json").read_text())
    jsonschema.Draft7Validator.check_schema(schema)
    good = [WEB["x-muster"], {"schedule": NEVER, "run": {"timeLimitSeconds": 5}}, {"schedule": {"cron": NEVER, "enabled": "${CRON}"}}, {"release": None},
            {"mounts": {"/a": "data", "/b": {"sendIgnored": ["vendor"]}}}, {"autoscale": {"max": 3}}, {"expose": [{"port": "tcp-80"}]}]
    bad = [{"shedule": NEVER}, {"schedule": {"concurrency": "never"}}, {"expose": [{"domain": SITE}]}, {"mounts": {"/a": "date"}}, {"id": "a"}]
    for own in good + bad:
        check(jsonschema.Draft7Validator(schema).is_valid({"services": {"a": {"image": "a", "x-muster": own}}}) == (own in good), f"the schema judges {own}")


def the_guide_works():
    with Project("guide", HOST) as p:
        p.write("compose.yaml", re.search(r"```yaml\n(.*?)```", (DOCS / "how-to/cron-jobs.md").read_text(), re.S)[1].replace("name: shop", ""))
        p.write("Dockerfile", 'FROM probe\nCOPY manage /\nSTOPSIGNAL KILL\nCMD ["sleep", "600"]\n')
        p.write("manage", '#!/bin/sh\ncase $1 in migrate) echo 12 > /data/sessions;; cleanup) echo "Deleted $(cat /data/sessions) expired sessions.";; esac\n', 0o755)
        compose(p, "up", "-d")
        check("Scheduled (30 2 * * * " in compose(p, "ps", "cleanup"), "the job waits", p.said)
        check("Deleted 12" in compose(p, "run", "--rm", "cleanup"), "the job sees the migrated data", p.said)


if __name__ == "__main__":
    with HOST:
        try:
            cluster.main(errors_name_the_line_and_the_key, the_schema_marks_only_mistakes, a_cron_job_is_a_part_of_its_project, a_job_without_quota_is_shown_as_waiting,
                         *cluster.if_long(a_service_never_runs_in_both_forms, the_guide_works))
        except SystemExit as end:
            STATUS = end.code
    raise SystemExit(STATUS)
