"""`muster job`, its how-to, and `muster import` from mocks of Metronome and Chronos. All tests share one cluster."""
import json
import os
import shutil
import signal
import subprocess
import sys

import cluster
from cluster import Cluster, check, wait
from fake_schedulers import Chronos, Forgetful, Metronome
from howto import Page

c = Cluster(docker="", two_processes=True)
os.environ["MUSTER_URL"] = f"127.0.0.1:{c.api}"
YEARLY = "R/2020-02-02T03:00:00.000Z/P1Y"


def muster(*args, code=0):
    done = subprocess.run([cluster.MUSTER, *args], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    check(code in (None, done.returncode), f"muster {args} ends with {code}", done.returncode, done.stdout[-3000:], done.stderr[-2000:])
    return done


def has(text, *parts):
    for part in parts:
        check(part in text, f"the text has {part!r}", text)


def begin(*args):
    return subprocess.Popen([cluster.MUSTER, "job", *args], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def read_until(pipe, text):
    check(any(text in line for line in pipe), f"the command says {text!r}")


def runs(job):
    return c.get(f"/muster/jobs/{job}/runs")["runs"]


def definition(job):
    return c.get(f"/muster/jobs/{job}")["definition"]


def is_enabled(job):
    return definition(job)["schedules"][0]["enabled"]


def the_how_to_works():
    page = Page("cron-jobs.md")
    check(page.run("--name hello") == "Hello, cluster\n", "a run prints only its output")
    text = page.run("muster job create")
    has(text, "tidied\n", "30 2 * * * (Europe/Berlin)", "succeeded")
    check(text.count(":00\n") >= 10, "create and show print five times", text)
    has(muster("job", "create", "--name=/shop/tidy", "true", code=5).stderr, "--replace")
    has(muster("job", "run", "--name=/shop/tidy", "true", code=125).stderr, "another --name")
    has(muster("job", "show", "shop.tidi", code=4).stderr, "Did you mean 'shop.tidy'?")
    check(muster("completion", "words", "3", "muster", "job", "logs", "sh").stdout == "shop.tidy\n", "ids are completed")
    (c.dir / "nightly.yaml").write_text(page.block("dependencies:"))
    has(page.run("muster apply", cwd=c.dir), "create the job nightly.mail", "collected\n")
    wait(lambda: [r["status"] for r in runs("nightly.mail")] == ["SUCCESS"], "the second job follows the first")
    has(page.run("muster job runs shop.tidy"), "succeeded", "tidied\n", "no active run", "is deleted")


def a_run_gives_its_output_and_its_status():
    done = muster("job", "run", "--name=words", "--", "sh", "-c", 'printf "%s|" "$@"; printf oh >&2; exit 7', "sh", "--", "a  b", "$HOME", "", code=7)
    check(done.stdout == "--|a  b|$HOME||" and "oh" in done.stderr, "words stay words, and the streams stay apart", done)
    done = muster("job", "run", "--name=long", "--json", "seq 200000")
    check(json.loads(done.stdout)["status"] == "SUCCESS" and done.stderr.endswith("".join(f"{i + 1}\n" for i in range(200000))), "all output comes")
    marker = c.dir / "tried"
    done = muster("job", "run", "--name=twice", "--retries=2", f"test -e {marker} && echo second && exit; touch {marker}; echo first; exit 1")
    check(done.stdout == "first\nsecond\n" and "attempt 2" in done.stderr, "each attempt is shown", done)
    check(muster("job", "logs", "twice").stdout == done.stdout, "also later")
    for seconds in (1, 4, 16):  # on a busy machine, the signal can come before the shell has its trap
        done = muster("job", "run", f"--name=slow{seconds}", f"--time-limit={seconds}s", "trap 'echo caught; exit 0' TERM; sleep 1000 & wait", code=None)
        if "caught" in done.stdout:
            break
    check(done.returncode == 125 and "caught" in done.stdout, "a run at its time limit has failed, even if it ends with 0", done)
    has(muster("job", "run", "--like=nobody", "true", code=125).stderr, "nobody")
    with Forgetful(c.api) as proxy:
        run = muster("job", "run", f"--url={proxy.url}", "--name=single", "--detach", "echo once").stdout.strip()
    check(proxy.posts == 2 and [r["id"] for r in runs("single")] == [run], "a repeated request starts no second run", runs("single"))
    check(muster("job", "logs", "-f", "single", run).stdout == "once\n", "logs follow a detached run")


def mistakes_are_explained():
    has(muster("job", "create", "--schedule=61 * * * *", "true", code=1).stderr, "\n--schedule: ")
    has(muster("job", "run", "--name=Big", "true", code=125).stderr, "\n--name: ")
    has(muster("job", "run", "--timeout=1s", "true", code=2).stderr, "'--time-limit'")
    has(muster("job", "run", "--schedule=@daily", "true", code=2).stderr, "'muster job create'")
    has(muster("job", "create", "--name=early", "--like=nobody", "true").stderr, "no app '/nobody'", "wait until")
    has(muster("jobs", code=2).stderr, "'job list'")
    has(muster("help", "local", code=2).stderr, "'muster local --help'")
    has(muster("job", "run", "--name=three", "exit 3", code=3).stderr, "of three has failed on 127.0.0.1: exited with status 3")
    check(runs("three")[0]["detail"] == "exited with status 3.", "a member says how the task has failed", runs("three"))
    has(muster("job", "show", "three").stdout, "Last run          The run has failed")


def a_run_outlives_the_reader_of_its_output():
    gate = c.dir / "read"
    with begin("run", "--name=piped", f"until test -e {gate}; do echo more; sleep 0.2; done") as p:
        try:
            read_until(p.stdout, "more")
            p.stdout.close()
            read_until(p.stderr, "Nobody reads the output")
        finally:
            gate.touch()
        check(p.wait(60) == 0 and p.stderr.read() == "", "the status is that of the task")


def ctrl_c_stops_a_run():
    with begin("run", "--name=large", "--cpus=999", "true") as p:
        read_until(p.stderr, "cpus")
        for number in (signal.SIGSTOP, signal.SIGINT, signal.SIGTERM, signal.SIGCONT):  # signals that come together count once
            p.send_signal(number)
        check(p.wait(60) == 130 and runs("large")[0]["status"] == "FAILED", "a run that waits says why, and can be stopped")
    gate = c.dir / "gate"
    # A child that is forked after `trap` has the handler for a moment, and would then swallow its one stop signal.
    stubborn = f"sleep 1000 & trap 'echo asked; until test -e {gate}; do sleep 0.1; done; echo bye; exit 1' TERM; echo up; wait"
    c.accepted("PUT", "/muster/jobs/stubborn", {"id": "stubborn", "run": {"cmd": stubborn, "cpus": 0.1, "taskKillGracePeriodSeconds": 600}})
    with begin("start", "stubborn") as patient, begin("start", "stubborn") as hasty:
        try:
            for p in (patient, hasty):
                read_until(p.stdout, "up")
                p.send_signal(signal.SIGINT)
                read_until(p.stdout, "asked")
            hasty.send_signal(signal.SIGINT)
            check(hasty.wait(60) == 130 and patient.poll() is None, "only the second Ctrl-C leaves")
            has(hasty.stderr.read(), "may still be running on 127.0.0.1")
            has(muster("job", "delete", "stubborn", code=5).stderr, "with --force")
            check(cluster.request(c.api, "DELETE", "/muster/jobs/stubborn")[1]["Muster-Refusal"] == "active-runs", "the refusal has a code")
            check({(r["waitKind"], r["stoppedByUser"]) for r in runs("stubborn")} == {("stop", True)}, "members say that a user stops the runs", runs("stubborn"))
        finally:
            gate.touch()
        check(patient.stdout.read() == "bye\n" and patient.wait(60) == 130, "the first one waits for the end")
    muster("job", "start", "stubborn", "--detach")
    has(muster("job", "stop", "stubborn").stdout, "has ended")
    check({r["status"] for r in runs("stubborn")} == {"FAILED"}, "stop has waited")
    text = muster("status").stdout
    check("job stubborn has failed" in text and "large" not in text, "status names the stored jobs that fail", text)


def a_search_finds_the_runs_of_jobs():
    c.accepted("POST", "/v2/apps", {"id": "/mill/web", "cmd": "echo grain of web; exec sleep 1000", "cpus": 0.1, "mem": 32})
    for name in "/mill/grind", "/mill/unused", "/millet/grind":
        muster("job", "create", f"--name={name}", f"echo grain of {name}; echo chaff")
    for job in "mill.grind", "mill.grind", "millet.grind":
        muster("job", "start", job)

    def found(path):
        return sorted(line.split(" | ")[1] for line in muster("app", "logs", path, "--grep=grain").stdout.splitlines())
    check(found("mill/grind") == ["grain of /mill/grind"] * 2, "each run of a job is searched", found("mill/grind"))
    wait(lambda: found("mill") == ["grain of /mill/grind"] * 2 + ["grain of web"], "a group's apps and jobs are searched")
    for query, status in ("job=mill.absent", 404), ("job=mill.grind&app=/mill/web", 400), ("job=mill/grind", 404):
        check(c.ask("GET", f"/muster/logs?{query}")[0] == status, f"{query} is refused with {status}")
    c.accepted("DELETE", "/v2/apps/mill/web?force=true")


def old_output_is_found_until_its_sandbox_goes():
    muster("job", "run", "--name=old", "echo kept")
    task = runs("old")[0]["tasks"][0]
    sandbox = c.executor_of(task["id"])["directory"]
    wait(lambda: all(t["id"] != task["id"] for t in c.get("/muster/tasks")["tasks"]), "the task's end is acknowledged")
    for p in c.processes:
        p.stop()
    for p in c.processes:
        p.start()
    c.wait_ready()
    check(muster("job", "logs", "old").stdout == "kept\n", "the output is found after master and agent have restarted")
    path = f"/muster/nodes/{task['agentId']}/agent/muster/tasks/{task['id']}/output?framework=../frameworks/{runs('old')[0]['frameworkId']}"
    check(c.ask("GET", path)[0] == 404, "the agent has forgotten the task, and takes no path as a framework's id")
    shutil.rmtree(sandbox)
    has(muster("job", "logs", "old", code=4).stderr, "has removed its sandbox")


def metronome_hands_over_its_schedules():
    def job(name, **more):
        return {"id": name, "labels": {}, "run": {"cpus": 0.1, "mem": 32, "disk": 0, "cmd": "true"}, "schedules": [], **more}

    def schedule(enabled):
        return [{"id": "default", "cron": "0 3 2 2 *", "timezone": "UTC", "enabled": enabled, "nextRunAt": "2030-02-02T03:00:00.000+0000"}]
    page = Page("migration.md")
    yes = 'muster() { command muster "$@" --yes; }'
    with Metronome([job("m.child", dependencies=[{"id": "m.on"}]), job("m.on", schedules=schedule(True)), job("m.off", schedules=schedule(False))]) as old:
        there = old.jobs["m.on"]["schedules"][0]
        has(page.run('--dry-run "$SCHEDULER"', yes, SCHEDULER=old.url), "dry run", "create   m.child", "New schedules are disabled")
        check(there["enabled"] and not is_enabled("m.on"), "an import leaves the schedule where it is")
        old.on_change = lambda: None
        has(muster("import", "--move", "--yes", old.url, code=3).stderr, "Repeat the command")
        check(not there["enabled"] and not is_enabled("m.on"), "a move that loses an answer enables nothing")
        old.on_change = lambda: (200, {})
        page.run('--move "$SCHEDULER"', yes, SCHEDULER=old.url)
        check(is_enabled("m.on") and not is_enabled("m.off") and not definition("m.on").get("labels"), "its repetition ends the move")
        has(muster("import", "--replace", "--yes", old.url).stdout, "nothing to import")
        muster("import", "--move-back", "--yes", old.url)
        check(there["enabled"] and not is_enabled("m.on") and not old.jobs["m.off"]["schedules"][0]["enabled"], "the way back")
        old.jobs["m.child"]["run"]["mem"] = 1
        has(muster("import", "--move", "--yes", old.url, code=1).stdout, "refuse   m.child: run/mem", "Its child 'm.child' cannot move")
        check(there["enabled"], "a parent stays with its child")


def chronos_hands_over_what_fits():
    for version in (2, 3):
        def job(name, **more):
            return {"name": f"V{version}.{name}", "command": "echo $CHRONOS_JOB_NAME", "shell": True, "epsilon": "PT30M", "executor": "", "retries": 2, "owner": "",
                    "cpus": 0.1, "disk": 256.0, "mem": 128.0, "disabled": False, "uris": [], "successCount": 4, **more}
        jobs = [job("Dump_2", schedule="R//PT90M"), job("Dump", schedule=YEARLY, scheduleTimeZone="Asia/Tokyo", owner="a@example.org", softError=True),
                job("Mail", parents=[f"V{version}.Dump"], maxCompletionTime=60, constraints=[["rack", "EQUALS", "a"]], uris=["http://127.0.0.1/a"], runAsUser="nobody",
                    container={"type": "docker", "image": "i", "network": "BRIDGE", "volumes": [{"hostPath": "/a", "containerPath": "/b"}]}),
                job("Zone", schedule=YEARLY, scheduleTimeZone="Nowhere/Land")]
        with Chronos(version, jobs) as old:
            name = f"v{version}.dump"
            old.obeys = False
            done = muster("import", "--move", "--yes", old.url, code=1)
            has(done.stdout, "R//PT90M fits no cron line", "becomes '0 3 2 2 *' in Asia/Tokyo", "softError", "gets no mail", f"refuse   V{version}.Zone")
            check("has not made it" in done.stderr and not is_enabled(name), "a schedule that stays enabled there is not enabled here", done.stderr)
            old.obeys = True
            plan = json.loads(muster("import", "--move", "--yes", "--json", old.url, code=1).stdout)
            check([j["action"] for j in plan["jobs"]] == ["same"] * 3 + ["refuse"], "a repeated import finds its jobs", plan)
            check([j["disabled"] for j in old.jobs.values()] == [False, True, False, False] and is_enabled(name), "only that schedule has moved")
            check(definition(name)["schedules"][0]["startingDeadlineSeconds"] == (1800 if version == 2 else 86400), "only version 2 has epsilon")
            check(definition(f"v{version}.mail")["dependencies"] == [{"id": name}], "parents are dependencies")
    muster("job", "delete", "v3.mail")
    check(muster("job", "start", "v3.dump").stdout == "V3.Dump\n", "the job runs, and knows its old name")


if __name__ == "__main__":
    c.__enter__()
    try:
        cluster.main(the_how_to_works, a_run_gives_its_output_and_its_status, mistakes_are_explained, a_run_outlives_the_reader_of_its_output,
                     ctrl_c_stops_a_run, metronome_hands_over_its_schedules, chronos_hands_over_what_fits, a_search_finds_the_runs_of_jobs,
                     old_output_is_found_until_its_sandbox_goes)
    finally:
        error = sys.exc_info()[1]
        c.__exit__(None if getattr(error, "code", 1) == 0 else type(error), error, None)  # logs only after a failure
