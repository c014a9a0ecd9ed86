"""Jobs through Muster's routes and Metronome's. The tests of ROWS share one cluster, so each uses ids of its own."""
import concurrent.futures
import datetime
import getpass
import json
import pathlib
import re

from access import basic, files, signed_in
from backup import muster
from cluster import Cluster, check, free_ports, main, request, wait
from job_kit import HeldJob
from placement import set_quota

C = None  # the shared cluster
METRONOME = free_ports(1)[0]
ORIGIN = "http://ui.example"
SMALL = {"cpus": 0.01, "mem": 32}
NEVER = {"id": "rare", "cron": "0 0 1 1 * 2099"}
METRONOME_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}\+0000")


def job(job_id, cmd="true", schedules=None, dependencies=None, **run):
    more = {key: value for key, value in {"schedules": schedules, "dependencies": dependencies}.items() if value}
    return {"id": job_id, "run": {"cmd": cmd, **SMALL, **run}, **more}


def expect(status, method, path, body=None, port=None, **kw):
    got, _, value = request(port or C.api, method, path, body, **kw)
    check(got == status, f"{method} {path} answers {status}", got, value)
    return value


def metronome(status, method, path, body=None):
    return expect(status, method, path, body, METRONOME)


def wait_run(job_id, run_id, status):
    def reached():
        run = expect(200, "GET", f"/muster/jobs/{job_id}/runs/{run_id}")
        return run if run["status"] == status else None
    return wait(reached, f"the run of {job_id} is {status}")


def url_of_one(c):
    return f"http://127.0.0.1:{c.api}"


def paths_of(refusal):
    check(refusal["message"] == "Object is not valid", "the refusal has Metronome's form", refusal)
    return [detail["path"] for detail in refusal["details"]]


# ---- Muster's routes ----

def a_job_for_one_run_starts_once_and_keeps_its_exit_status():
    body = {"id": "20260105030000abcde", "job": job("one.off", f"echo ran >> {C.dir}/one-off; exit 3")}
    first = expect(201, "POST", "/muster/jobs/one.off/runs", body)
    check((first["id"], first["jobId"], first["cause"], first["exitStatus"]) == (body["id"], "one.off", "hand", None), "the run is new", first)
    run = wait_run("one.off", body["id"], "FAILED")
    check((run["exitStatus"], run["attempts"], run["tasks"][0]["host"], run["tasks"][0]["state"]) == (3, 1, "127.0.0.1", "TASK_FAILED"), "the run has its end", run)
    check(expect(201, "POST", "/muster/jobs/one.off/runs", body)["status"] == "FAILED", "the same request gets the old run")
    shown = expect(200, "GET", "/muster/jobs/one.off", port=C.port)
    check((shown["once"], shown["activeRuns"], shown["lastRun"], shown["failureCount"], shown["lastSuccessAt"]) == (True, [], run, 1, None), "the job has one run", shown)
    check((C.dir / "one-off").read_text() == "ran\n", "the command ran once")
    check([len(expect(200, "GET", f"/muster/jobs/one.off/runs{query}")["runs"]) for query in ("", "?limit=0")] == [1, 0], "limit cuts the history")


def only_the_first_failure_in_a_row_is_urgent():
    def told():
        return [e["bad"] for e in expect(200, "GET", "/muster/timeline?kind=job&app=/told/child")["entries"] if e["text"].endswith("of the job told.child has failed.")]
    metronome(201, "POST", "/v1/jobs", job("told.parent"))
    metronome(201, "POST", "/v1/jobs", job("told.child", "exit 1", dependencies=[{"id": "told.parent"}]))
    for started, urgent in ("child", [False]), ("parent", [True, False]), ("parent", [False, True, False]):
        expect(201, "POST", f"/muster/jobs/told.{started}/runs", {})
        wait(lambda urgent=urgent: told() == urgent, f"the notices are urgent: {urgent}")
    for name in "child", "parent":
        metronome(200, "DELETE", f"/v1/jobs/told.{name}")


def a_job_has_metrics_until_it_is_deleted():
    def series():
        text = expect(200, "GET", "/metrics/prometheus", port=C.port)
        return {name: float(value) for name, value in re.findall(r'^job_(\w+)\{job_id="shop.watched"\} (\S+)$', text, re.M)}
    C.accepted("PUT", "/muster/jobs/shop.watched", job("shop.watched"))
    check(series()["last_success_timestamp_seconds"] == 0, "an alert can see a job that has never run", series())
    run = wait_run("shop.watched", expect(201, "POST", "/muster/jobs/shop.watched/runs", {})["id"], "SUCCESS")
    ended = datetime.datetime.fromisoformat(run["finishedAt"].replace("Z", "+00:00")).timestamp()
    got = series()
    check(abs(got.pop("last_success_timestamp_seconds") - ended) < 1, "the metric has the time of the success", series(), ended)
    check(got == {"last_failure_timestamp_seconds": 0, "active_runs": 0, "missed_total": 0}, "the other metrics are 0", got)
    C.accepted("DELETE", "/muster/jobs/shop.watched", want=(200, 204))
    check(series() == {}, "a deleted job has no metrics", series())


def the_job_of_the_reference_has_its_next_times():
    page = (pathlib.Path(__file__).resolve().parents[2] / "docs/reference/jobs.md").read_text()
    definition = json.loads(re.search(r"```json\n(.*?)```", page, re.S)[1])
    stored = expect(200, "PUT", "/muster/jobs/shop.backup", definition)
    times = [datetime.datetime.fromisoformat(text) for text in stored["next"]]
    check(len(times) == 5 and times == sorted(set(times)) and all(text[10:] in ("T02:30:00+01:00", "T02:30:00+02:00", "T03:00:00+02:00") for text in stored["next"]),
          "the times are Berlin's", stored["next"])
    check((stored["warnings"], stored["notes"]) == ([], []), "nothing is doubtful", stored)
    again = expect(200, "PUT", "/muster/jobs/shop.backup", stored["definition"])
    check((again["definition"], again["version"]) == (stored["definition"], stored["version"]), "the answer's definition is no change", again)
    expect(200, "DELETE", "/muster/jobs/shop.backup")
    for schedule, first, note in [({"cron": "0 0 1 1 * 2099", "timezone": "America/St_Johns"}, ["2099-01-01T00:00:00-03:30"], ""), ({**NEVER, "enabled": False}, [], ""),
                                  ({"cron": "0 0 1-7 1 1 2099"}, ["2099-01-05T00:00:00+00:00"], "both must match"), ({"cron": "0 0 1 1 * 2001"}, [], "have passed")]:
        shown = expect(200, "PUT", "/muster/jobs/times", job("times", schedules=[schedule]))
        check(shown["next"] == first and len(shown["notes"]) == bool(note) and note in "".join(shown["notes"]), "the times and the notes fit", schedule, shown)


def wrong_requests_are_refused_and_store_nothing():
    for method, path, body, member in [
            ("PUT", "/muster/jobs/wrong", job("wrong", memory=64), "/run/memory"),
            ("PUT", "/muster/jobs/Wrong", job("wrong"), "/id"),
            ("POST", "/v1/jobs", {"id": "wrong"}, "/run"),
            ("POST", "/muster/jobs/wrong/runs", {"job": {"run": {"like": "/db", "likeVolumes": True}}}, "/run/likeVolumes"),
            ("POST", "/v1/jobs", job("wrong", dependencies=[{"id": "nobody"}]), "/dependencies"),
            ("POST", "/v0/scheduled-jobs", job("wrong", schedules=[{**NEVER, "timezone": "Mars/Olympus"}]), "/schedules(0)/timezone"),
            ("POST", "/muster/jobs/wrong/runs", {"id": "1", "job": job("wrong")}, "/id"),
            ("POST", "/muster/jobs/wrong/runs", {"job": job("wrong", schedules=[NEVER])}, "/schedules")]:
        check(paths_of(expect(422, method, path, body)) == [member], "the refusal names the member", body)
    for status, method, path, body in [(400, "POST", "/v1/jobs", "{"), (400, "GET", "/v1/jobs?embed=schedules,tasks", None), (400, "DELETE", "/muster/jobs/wrong?force=1", None),
                                       (400, "GET", "/muster/jobs/wrong/runs?limit=-1", None), (404, "GET", "/muster/jobs/" + "a" * 500, None),
                                       (404, "POST", "/muster/jobs/wrong/runs", None), (404, "GET", "/muster/jobs/wrong", None)]:
        check("message" in expect(status, method, path, body), "the refusal has a message")


def a_request_that_takes_several_slices_is_whole():
    def actions(**body):
        return [(row["id"], row["action"]) for row in expect(200, "POST", "/muster/jobs", body)["jobs"]]
    ids = [f"sliced.{number:03}" for number in range(300)]
    jobs = [job(job_id) for job_id in ids]
    expect(422, "POST", "/muster/jobs", {"jobs": [*jobs, job("Wrong")]})
    check(actions(jobs=jobs[::-1]) == [(job_id, "create") for job_id in ids], "all are new")
    check(actions(jobs=[job(ids[-1], "other"), *jobs[:-1]]) == [*((job_id, "none") for job_id in ids[:-1]), (ids[-1], "update")], "one changes")
    check(actions(jobs=[], delete=ids) == [(job_id, "delete") for job_id in ids], "all go")
    check(C.processes[0].log.read_text().count("action=delete job=sliced.") == len(ids), "the log has each change once")


def a_long_list_comes_in_parts_and_is_complete():
    ids = [f"many.{number:03}" for number in range(30)]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda job_id: expect(201, "POST", "/v1/jobs", {**job(job_id), "description": "x" * 16000}), ids))
        for path, jobs_of in ("/muster/jobs", lambda answer: answer["jobs"]), ("/v1/jobs?embed=history", lambda answer: answer):
            _, headers, answer = C.ask("GET", path)
            check(headers.get("Transfer-Encoding") == "chunked", "the list is written in parts", headers)
            check([j["id"] for j in jobs_of(answer) if j["id"].startswith("many.")] == ids, "each job is there once")
        brief = expect(200, "GET", "/muster/jobs?brief=true")["jobs"]
        check([j for j in brief if j["id"].startswith("many.")] == [{"id": job_id} for job_id in ids], "the brief list has no definitions")
        list(pool.map(lambda job_id: expect(200, "DELETE", f"/v1/jobs/{job_id}"), ids))


# ---- Metronome's routes ----

def metronome_stores_jobs_and_schedules():
    one, schedules = "/v1/jobs/met.stored", "/v1/jobs/met.stored/schedules"
    check(metronome(404, "PUT", one, job("met.stored")) == {"id": "met.stored", "message": "Job not found"}, "PUT creates nothing")
    _, headers, created = request(METRONOME, "POST", "/v1/jobs", job("met.stored", restart={"policy": "NEVER", "activeDeadlineSeconds": 120}))
    check("timeLimitSeconds" in headers["Warning"] and created == metronome(200, "GET", one), "the job is stored, with a warning", headers, created)
    metronome(409, "POST", "/v1/jobs", job("met.stored"))
    check(paths_of(metronome(422, "POST", schedules, {"cron": NEVER["cron"]})) == ["/id"], "a schedule needs an id here")
    schedule = metronome(201, "POST", schedules, {**NEVER, "enabled": False})
    check(schedule == {**NEVER, "timezone": "UTC", "startingDeadlineSeconds": 900, "concurrencyPolicy": "ALLOW", "enabled": False,
                       "nextRunAt": "2099-01-01T00:00:00.000+0000"}, "the schedule has Metronome's defaults", schedule)
    metronome(409, "POST", schedules, {**NEVER, "id": "second"})
    check(metronome(404, "GET", f"{schedules}/other") == {"id": "other", "message": "Schedule not found"}, "the schedule's id counts")
    check(metronome(200, "PUT", one, job("other", "false"))["id"] == "met.stored" and metronome(200, "GET", schedules) == [schedule], "the URL's id wins, and the schedule stays")
    changed = metronome(200, "PUT", f"{schedules}/rare", {**schedule, "concurrencyPolicy": "FORBID"})
    check(changed["concurrencyPolicy"] == "FORBID" and changed == metronome(200, "GET", f"{schedules}/rare"), "an answer can be sent back", changed)
    metronome(201, "POST", "/v1/jobs", job("met.child", dependencies=[{"id": "met.stored"}]))
    metronome(422, "POST", "/v1/jobs/met.child/schedules", NEVER)
    metronome(409, "DELETE", one)
    check(metronome(200, "DELETE", f"{schedules}/rare") == "" and metronome(200, "GET", schedules) == [], "the schedule is gone")
    check(paths_of(metronome(422, "PUT", one, job("met.stored", dependencies=["met.child"]))) == ["/dependencies"], "a cycle is refused")
    metronome(200, "PUT", "/v0/scheduled-jobs/met.stored", job("met.stored", schedules=[NEVER]))
    check(metronome(200, "GET", f"{one}?embed=schedules")["schedules"][0]["enabled"], "this route replaces the schedule")
    check([metronome(200, "DELETE", f"/v1/jobs/met.{name}")["id"] for name in ("child", "stored")] == ["met.child", "met.stored"], "DELETE answers with the job")


def concurrent_changes_of_a_job_and_its_schedule_lose_nothing():
    metronome(201, "POST", "/v0/scheduled-jobs", job("met.race", schedules=[NEVER]))
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for number in range(1, 11):
            list(pool.map(lambda change: metronome(200, "PUT", *change), [("/v1/jobs/met.race", job("met.race", f"echo {number}")),
                                                                          ("/v1/jobs/met.race/schedules/rare", {**NEVER, "startingDeadlineSeconds": number})]))
            stored = metronome(200, "GET", "/v1/jobs/met.race")
            check((stored["run"]["cmd"], stored["schedules"][0]["startingDeadlineSeconds"]) == (f"echo {number}", number), "both changes are stored", stored)


def metronome_starts_and_stops_runs_and_keeps_their_history():
    one = "/v1/jobs/met.runs"
    metronome(201, "POST", "/v1/jobs", job("met.runs", f"test -e {C.dir}/quick || {{ trap 'sleep 0.3; exit 1' TERM; touch {C.dir}/slow; sleep 1000 & wait; }}"))
    run = metronome(201, "POST", f"{one}/runs")
    check((run["jobId"], run["status"], run["completedAt"]) == ("met.runs", "INITIAL", None) and METRONOME_TIME.fullmatch(run["createdAt"]), "the run is new", run)
    wait(lambda: [task["status"] for task in metronome(200, "GET", f"{one}/runs/{run['id']}")["tasks"]] == ["TASK_RUNNING"], "the task runs")
    active = metronome(200, "GET", f"{one}/runs")
    check([r["status"] for r in active] == ["ACTIVE"] and metronome(200, "GET", f"{one}?embed=activeRuns")["activeRuns"] == active, "the run is active", active)
    check("stopCurrentJobRuns" in metronome(409, "DELETE", one)["message"], "the refusal names the way out")
    check(run["id"] in active[0]["tasks"][0]["id"], "the task's id has that of its run", active)
    wait((C.dir / "slow").exists, "the task handles its signal")
    metronome(200, "POST", f"{one}/runs/{run['id']}/actions/stop")
    check(metronome(200, "GET", f"{one}/runs") == [], "the stop is answered when the run is gone")
    wait_run("met.runs", run["id"], "FAILED")
    for method, end in ("GET", ""), ("POST", "/actions/stop"):
        check(metronome(404, method, f"{one}/runs/{run['id']}{end}") == {"jobSpec": "met.runs", "id": run["id"], "message": "Job Run not found"}, "an ended run is gone")
    (C.dir / "quick").touch()
    good = wait_run("met.runs", metronome(201, "POST", f"{one}/runs")["id"], "SUCCESS")
    shown = metronome(200, "GET", f"{one}?embed=history,activeRuns&embed=historySummary")
    history, summary = shown["history"], shown["historySummary"]
    check((summary["successCount"], summary["failureCount"]) == (1, 1) and METRONOME_TIME.fullmatch(summary["lastSuccessAt"]), "both are counted", shown)
    check(summary.items() <= history.items(), "the history has the summary too", shown)
    check([(r["id"], r["tasks"]) for r in history["successfulFinishedRuns"] + history["failedFinishedRuns"]] ==
          [(good["id"], [good["tasks"][0]["id"]]), (run["id"], [active[0]["tasks"][0]["id"]])], "the history has both", history)
    metronome(200, "PUT", one, job("met.runs", mem=999999))
    queued = {"jobId": "met.runs", "runs": [{"runId": metronome(201, "POST", f"{one}/runs")["id"]}]}
    check(queued in metronome(200, "GET", "/v1/queue"), "a run without a host is in the queue")
    metronome(200, "DELETE", f"{one}?stopCurrentJobRuns=1")
    check(queued not in metronome(200, "GET", "/v1/queue"), "the run goes with its job")
    check(metronome(200, "GET", "/v1/metrics")["counters"]["metronome.jobs.started.counter"]["count"] >= 2, "the runs are counted")


def metronome_takes_ids_with_a_leading_slash():
    metronome(201, "POST", "/v0/scheduled-jobs", job("met.slash", schedules=[NEVER]))
    for path in "//met.slash", "//met.slash/schedules/rare", "/met.slash/schedules//rare", "//met.slash/schedules//rare", "//met.slash/runs":
        check(metronome(200, "GET", f"/v1/jobs{path}") == metronome(200, "GET", "/v1/jobs" + path.replace("//", "/")), "both spellings mean the same", path)
    metronome(200, "DELETE", "/v1/jobs/met.slash/schedules//rare")
    metronome(200, "DELETE", "/v1/jobs//met.slash")


def args_beside_cmd_get_a_warning_in_every_way():
    one, other, third = (job(f"both.{name}", args=["false"]) for name in "abc")
    for method, path, body in ("POST", "/v1/jobs", one), ("PUT", "/v1/jobs/both.a", one), ("POST", "/v0/scheduled-jobs", other), ("PUT", "/v0/scheduled-jobs/both.b", other):
        check("Metronome would run" in request(C.api, method, path, body)[1].get("Warning", ""), "the answer has the header Warning", method, path)
    check("Metronome would run" in expect(200, "PUT", "/muster/jobs/both.a", one)["warnings"][0], "Muster's route warns")
    check("Metronome would run" in expect(201, "POST", "/muster/jobs/both.c/runs", {"job": third})["warnings"][0], "a job for one run gets the warning")
    for words, content in (["apply", "-f"], {"jobs": [job("both.d", args=["false"])]}), (["import", "--yes"], {"id": "/", "jobs": [job("both.e", args=["false"])]}):
        (C.dir / "both.json").write_text(json.dumps(content))
        check("Metronome would run" in muster(url_of_one(C), *words, C.dir / "both.json"), "the command warns", words)


def metronomes_port_tells_about_the_server():
    check([metronome(200, "GET", path) for path in ("/ping", "/leader")] == ["pong", {"leader": f"127.0.0.1:{C.api}"}], "it answers, and names the leader")
    check(set(metronome(200, "GET", "/info")) == {"version", "libVersion", "config"}, "it has Metronome's members")
    check(all("message" in metronome(404, "GET", path) for path in ("/v2/apps", "/muster/jobs")), "it has no other API")


def pages_of_an_allowed_origin_can_use_the_routes():
    for port, path in (METRONOME, "/v1/jobs"), (C.api, "/v1/jobs/none/runs"), (C.port, "/muster/jobs"):
        for method in "OPTIONS", "GET":
            for origin, allowed in (ORIGIN, ORIGIN), ("http://other.example", None):
                headers = request(port, method, path, headers={"Origin": origin})[1]
                check(headers.get("Access-Control-Allow-Origin") == allowed, "only the named origin is allowed", method, path, headers)


def an_id_in_the_body_that_differs_gets_a_warning():
    stored = expect(200, "PUT", "/muster/jobs/named.here", job("named.there"))
    check(stored["id"] == "named.here" and "'id' has no effect" in "".join(stored["warnings"]), "the URL's id wins, but not in silence", stored)


ROWS = [pages_of_an_allowed_origin_can_use_the_routes, an_id_in_the_body_that_differs_gets_a_warning,
        only_the_first_failure_in_a_row_is_urgent,
        a_job_has_metrics_until_it_is_deleted, a_request_that_takes_several_slices_is_whole,
        a_job_for_one_run_starts_once_and_keeps_its_exit_status, the_job_of_the_reference_has_its_next_times, wrong_requests_are_refused_and_store_nothing,
        a_long_list_comes_in_parts_and_is_complete, metronome_stores_jobs_and_schedules, concurrent_changes_of_a_job_and_its_schedule_lose_nothing,
        metronome_starts_and_stops_runs_and_keeps_their_history, metronomes_port_tells_about_the_server,
        metronome_takes_ids_with_a_leading_slash, args_beside_cmd_get_a_warning_in_every_way]


# ---- with a cluster of its own ----

def secret(source):
    return {"env": {"S": {"secret": "s"}}, "secrets": {"s": {"source": source}}}


def a_release_gives_no_further_rights(c, as_ann):
    def app(name, before, **more):
        return {"id": name, "cmd": "true", "instances": 0, "user": "nobody", **SMALL, "release": {"before": before, "watchSeconds": 0}, **more}

    # The app would give its image and its variables to the job, or start a job that ann cannot start.
    for name, status in ("root", 201), ("admin", 403), ("keyed", 403), ("borrower", 403), ("parent", 201):
        as_ann(status, "POST", "/v2/apps", app(f"/team-a/before-{name}", name))
    # The job would get the secrets of the app.
    for number, (name, more, status) in enumerate([("/team-b/web", {}, 403), ("/team-a/web", secret("other/key"), 403), ("/team-a/open", {}, 200)]):
        job_id = f"team-a.migrate-{number}"
        c.accepted("PUT", f"/muster/jobs/{job_id}", job(job_id, user="nobody", ucr={"image": {"id": "own"}}))
        c.accepted("POST", "/v2/apps", app(name, job_id, **more))
        as_ann(200, "PUT", f"/muster/jobs/{job_id}", job(job_id, "env", user="nobody", ucr={"image": {"id": "own"}}))
        as_ann(status, "POST", "/muster/jobs?dryRun=true", {"jobs": [job(job_id, "env", user="nobody")]})
        as_ann(status, "PUT", f"/muster/jobs/{job_id}", job(job_id, "env", user="nobody"))
    for more, status in ({}, 403), ({"user": "nobody"}, 200):
        as_ann(status, "PUT", "/muster/jobs/team-a.nightly", job("team-a.nightly", schedules=[NEVER], like="/team-a/plain", **more))


def output_has_the_rules_of_the_job_and_of_its_app(c):
    me = getpass.getuser()
    for number, (job_id, more, may_read) in enumerate([("team-a.loud", {}, True), ("team-a.spy", {"like": "/team-b/model"}, False), ("team-b.loud", {}, False)]):
        c.accepted("PUT", "/v2/apps/team-b/model", {"cmd": "true", "instances": 0})
        c.accepted("PUT", f"/muster/jobs/{job_id}", job(job_id, "echo private; exit 1", user=me, **more))
        created = c.accepted("PUT", f"/v2/apps/team-a/loud-{number}", {"cmd": "true", "user": me, **SMALL, "release": {"before": job_id}})
        outcome = f"/muster/deployments/{created['deploymentId']}"
        failure = wait(lambda: (lambda f: f if "output" in f else None)(c.get(outcome).get("failure", {})), "the release has the output of its job")
        task = c.get(f"/muster/jobs/{job_id}")["lastRun"]["tasks"][0]
        path = f"/muster/nodes/{task['agentId']}/agent/muster/tasks/{task['id']}/output"
        check("private" in failure["output"] and "private" in c.get(path), "an administrator reads the output")
        for target in outcome, path, f"/muster/logs?job={job_id}":
            shown = request(c.api, "GET", target, headers=basic("ann", "ann-secret"))[2]
            check(("private" in str(shown)) == may_read, "ann reads only her own output", job_id, target, shown)
    check("private" not in str(request(c.api, "GET", "/muster/logs?app=/team-a/spy", headers=basic("ann", "ann-secret"))[2]), "a search is no way to a hidden run")
    check(request(c.port, "GET", "/muster/history-rows", headers=basic("ann", "ann-secret"))[0] == 403, "only administrators copy the history")


def sentences_hide_parents_and_quotas(c):
    c.accepted("PUT", "/muster/jobs/team-a.last", job("team-a.last", dependencies=["team-b.child"]))
    check("team-b.child" in c.get("/muster/jobs/team-a.last")["waitsFor"], "an administrator sees which job has not succeeded")
    shown = request(c.api, "GET", "/muster/jobs/team-a.last", headers=basic("ann", "ann-secret"))[2]
    check(shown["waitsFor"] == "The job waits for its dependencies.", "ann does not", shown)
    c.accepted("PUT", "/v2/groups/public?force=true", {"enforceRole": True})
    set_quota(c, "public", limits=1)
    c.accepted("PUT", "/muster/jobs/public.large", job("public.large", cpus=1.5))
    run = "/muster/jobs/public.large/runs/" + c.accepted("POST", "/muster/jobs/public.large/runs")["id"]
    wait(lambda: "(role public: limit 1" in c.get(run)["waitsFor"], "an administrator sees the quota")
    shown = request(c.api, "GET", run, headers=basic("ann", "ann-secret"))[2]["waitsFor"]
    check("quota" in shown and "limit 1" not in shown, "ann sees only that there is one", shown)
    created = c.accepted("PUT", "/v2/apps/team-a/held", {"cmd": "true", "user": getpass.getuser(), **SMALL, "release": {"before": "public.large"}})
    outcome = f"/muster/deployments/{created['deploymentId']}"
    wait(lambda: "(role public: limit 1, 0 in use))" in c.get(outcome).get("why", ""), "an administrator sees the quota of a release's job")
    shown = request(c.api, "GET", outcome, headers=basic("ann", "ann-secret"))[2]["why"]
    check(shown.endswith("the quota allows)"), "ann does not see its numbers there either", shown)


def jobs_have_the_rules_of_apps():
    def rule(name, **what):
        return {"principals": {"values": [name]}, **{key: {"values": value} if value else {"type": "ANY"} for key, value in what.items()}}

    def as_ann(status, method, path, body=None):
        value = expect(status, method, path, body, c.api, headers=basic("ann", "ann-secret"))
        check("team-b" not in json.dumps(value) or "team-b" in path + json.dumps(body), "no hidden job is named", path, value)
        return value

    acls = {"permissive": False, "view_apps": [rule("ops", apps=None), rule("ann", apps=["/team-a/%", "/public/%"])],
            "change_apps": [rule("ops", apps=None), rule("ann", apps=["/team-a/%"])],
            "run_tasks": [rule("ops", users=None), rule("ann", users=["nobody"])], "use_secrets": [rule("ops", secrets=None), rule("ann", secrets=["team-a/%"])],
            **{action: [rule("ops", users=None), rule("ann", users=None)] for action in ("view_tasks", "view_frameworks", "access_sandboxes")},
            **{action: [rule("ops", roles=None)] for action in ("register_frameworks", "update_quotas", "get_quotas")},
            "view_cluster": [rule("ops", cluster=None), rule("ann", cluster=None)], "register_agents": [{"principals": {"type": "ANY"}, "agents": {"type": "ANY"}}]}
    port = free_ports(1)[0]
    with files(users="ops ops-secret\nann ann-secret\n", acls=json.dumps(acls)) as f, signed_in("ops", "ops-secret"), \
            Cluster(docker="", flags=["--authenticate_http_readonly", "--authenticate_http_readwrite", f"--credentials={f['users']}", f"--acls={f['acls']}",
                                      f"--metronome_port={port}"]) as c:
        big = {"user": "nobody", "mem": 999999}  # so that no task starts
        for name, more in {"team-a/plain": {"user": "nobody"}, "team-a/root": {}, "team-a/keyed": {"user": "nobody", **secret("other/key")}, "public/web": {"user": "nobody"}}.items():
            c.accepted("POST", "/v2/apps", {"id": name, "cmd": "true", "instances": 0, **more})
        for stored in [job("team-a.parent", **big), job("team-a.root"), job("team-a.keyed", **big, **secret("other/key")), job("team-a.borrower", like="/public/web"),
                       job("team-b.child", dependencies=["team-a.parent"], **big), job("public.report", **big)]:
            c.accepted("POST", "/v1/jobs", stored)
        hidden_run = c.accepted("POST", "/v1/jobs/team-b.child/runs")["id"]

        check(len(as_ann(200, "GET", "/muster/jobs")["jobs"]) == len(as_ann(200, "GET", "/v1/jobs")) == 5 and as_ann(200, "GET", "/v1/queue") == [], "the lists are filtered")
        for name in "team-b.child", "team-b.missing":
            for prefix in "/muster/jobs", "/v1/jobs":
                for end in "", "/runs", f"/runs/{hidden_run}":
                    as_ann(404, "GET", f"{prefix}/{name}{end}")
                as_ann(403, "PUT", f"{prefix}/{name}", job(name, **big))
                as_ann(403, "DELETE", f"{prefix}/{name}")
                as_ann(403, "POST", f"{prefix}/{name}/runs")
            as_ann(403, "POST", "/v1/jobs", job(name, **big))
            as_ann(403, "POST", f"/v1/jobs/{name}/schedules", NEVER)
            as_ann(403, "POST", f"/muster/jobs/{name}/runs/{hidden_run}/stop")
            as_ann(403, "PUT", "/muster/jobs/team-a.new", job("team-a.new", dependencies=[name], **big))
            as_ann(403, "POST", "/muster/jobs?dryRun=true", {"jobs": [job(name, **big)]})
            check(as_ann(200, "POST", "/muster/jobs", {"jobs": [], "needed": [name], "delete": [name]})["jobs"] == [], "a batch tells nothing of hidden jobs")
        as_ann(409, "DELETE", "/muster/jobs/team-a.parent")
        as_ann(200, "POST", "/muster/jobs", {"jobs": [], "groups": ["/"]})
        as_ann(403, "POST", "/muster/jobs", {"jobs": [], "groups": ["/public"], "prune": True})
        as_ann(409, "POST", "/muster/jobs", {"jobs": [], "delete": ["team-a.parent"]})

        for status, run in [(403, {}), (403, {"user": "root"}), (403, {**big, **secret("other/key")}), (403, {**big, "files": [{"path": "key", "secret": "other/key"}]}),
                            (403, {"like": "/public/web"}), (403, {"like": "/team-a/root"}), (403, {"like": "/team-a/keyed"}), (403, {"like": "/team-a/missing"}),
                            (200, {"like": "/team-a/plain", "mem": 999999}), (200, {**big, **secret("team-a/key")})]:
            as_ann(status, "PUT", "/muster/jobs/team-a.new", job("team-a.new", **run))
            as_ann(status, "POST", "/muster/jobs?dryRun=true", {"jobs": [job("team-a.new", **run)]})
            as_ann(201 if status == 200 else status, "POST", "/muster/jobs/team-a.once/runs", {"job": job("team-a.once", **run)})
        for name in "team-a.root", "team-a.keyed", "team-a.borrower", "public.report":
            as_ann(403, "POST", f"/muster/jobs/{name}/runs")
            as_ann(403, "POST", f"/v1/jobs/{name}/schedules", NEVER)

        run_id = as_ann(201, "POST", "/v1/jobs/team-a.new/runs")["id"]
        check("ann" in as_ann(200, "POST", f"/muster/jobs/team-a.new/runs/{run_id}/stop")["reason"], "the history names the person")
        as_ann(200, "DELETE", "/muster/jobs/team-a.new")
        lines = re.findall(r"audit.* principal=ann action=(?!refuse)(\w+) job=team-a.new run=(\S+)", c.processes[0].log.read_text())
        check(lines == [("store", "-"), ("store", "-"), ("start", run_id), ("stop", run_id), ("delete", "-")], "the audit log names each change", lines)
        refused = set(re.findall(r"audit.* principal=ann action=refuse job=(\S+)", c.processes[0].log.read_text()))
        check({"team-b.child", "team-b.missing"} <= refused, "it also names a refused job that the URL lacks", refused)

        c.accepted("POST", "/v1/jobs", job("team-a.admin", user="root"))
        a_release_gives_no_further_rights(c, as_ann)
        output_has_the_rules_of_the_job_and_of_its_app(c)
        sentences_hide_parents_and_quotas(c)
        for path, status in ("/ping", 200), ("/info", 401), ("/leader", 401), ("/v1/metrics", 401), ("/v1/jobs", 401):
            check(request(port, "GET", path, headers=basic("ann", "wrong"))[0] == status, "Metronome's port has the same sign-in", path)


def a_damaged_store_costs_only_the_jobs_and_there_is_a_way_back():
    with Cluster(docker="", two_processes=True) as c:
        master, file, url = c.processes[0], c.dir / "master/replicated_log/jobs.log", url_of_one(c)
        c.accepted("POST", "/v2/apps", {"id": "web", "cmd": "exec sleep 1000", **SMALL})
        dump = HeldJob(c, "dump")
        dump.store()
        run = dump.start()
        muster(url, "export", c.dir / "all.json")
        master.stop()
        sound = file.read_bytes()
        for at in 0, len(sound) // 3, None:
            if at is None:  # root can read every file, but no directory
                file.unlink()
                file.mkdir()
            else:
                damaged = sound[:at] + b"?" * 64 + sound[at + 64:]
                file.write_bytes(damaged)
            master.start()
            c.wait_ready()
            for path in "/muster/jobs", "/v1/jobs/dump":
                check("jobs.log" in expect(500, "GET", path, port=c.api)["message"], "the routes of jobs name the file")
            check("registry of jobs: the store cannot be read" in "".join(c.get("/muster/status")["problems"]), "the status has the problem")
            check("'jobs' cannot be read" in muster(url, "backup", "save", c.dir / "half.backup", code=5), "no backup lacks the jobs")
            check("names no jobs" in "".join(c.get("/muster/secrets")["problems"]), "the secrets are listed")
            old = c.wait_running("web", 1)[0]["id"]
            c.accepted("DELETE", f"/v2/apps/web/tasks/{old}")
            wait(lambda: {task["id"] for task in c.running("web")} - {old}, "the app is healed")
            check(master.stop() == 0 and (at is None or file.read_bytes() == damaged), "the file stays as it is")
        check(master.log.read_text().count("a store cannot be read") == 3, "the log says so")

        file.rename(c.dir / "jobs.damaged")
        master.start()
        c.wait_ready()
        muster(url, "import", "--yes", c.dir / "all.json")
        wait(lambda: [active["id"] for active in c.get(dump.path)["activeRuns"]] == [run], "the job adopts its run from the lost framework")
        dump.let_end()
        dump.wait_status(run, "SUCCESS")


if __name__ == "__main__":
    with Cluster(docker="", flags=[f"--metronome_port={METRONOME}", f"--access_control_allow_origin={ORIGIN}"]) as C:
        try:
            main(*ROWS, jobs_have_the_rules_of_apps, a_damaged_store_costs_only_the_jobs_and_there_is_a_way_back)
        except SystemExit as end:
            if end.code:  # the cluster then prints its log
                raise
