"""What users see of releases: the member `release`, the command line, the views, the event and the metric.

tests/unit/scheduler/test_releases.c and the simulator test the decisions. Needs no Docker engine and no ZooKeeper."""
import http.client
import json
import pathlib
import tempfile

import cluster
from cluster import Cluster, check, wait
from command_line import User

GOOD = "exec sleep 1000"
BAD = r"echo starting; printf 'no database \377\n' >&2; exit 3"
WEB = {"id": "web", "cmd": GOOD, "cpus": 0.1, "mem": 32, "instances": 2, "release": {"canary": 1, "watchSeconds": 0}}


def subscribe(c, query):
    connection = http.client.HTTPConnection("127.0.0.1", c.api, timeout=60)
    connection.request("GET", "/v2/events" + query, headers={"Accept": "text/event-stream"})
    return connection, connection.getresponse()


def read_until(subscription, word):
    text = ""
    while word not in text:
        line = subscription[1].readline().decode()
        check(line, "the stream stays open", text)
        text += line
    subscription[0].close()
    return text


def what_cannot_work_is_refused(c):
    volume = {"container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}]}}
    for more, words in ((volume, "a volume belongs to one instance"), ({"everyHost": True, "instances": None}, "'everyHost' allows one instance"),
                        ({"release": {"promote": "manual"}}, "no canaries to promote"), ({"release": {"deadlineSeconds": 0}}, "/release/deadlineSeconds")):
        text = json.dumps(c.accepted("POST", "/v2/apps", {**WEB, **more}, want=(400, 422)))
        check(words in text and "/release/" in text, "the refusal names the member and the cause", text)


def a_bad_release_rolls_back_and_says_why(c, user):
    user.run("app", "create", "-", stdin=json.dumps(WEB))
    tasks = {t["id"] for t in c.tasks("web")}
    plain, own = subscribe(c, ""), subscribe(c, "?embed=muster")
    done = user.run("app", "set", "web", f"cmd={BAD}", code=1)
    check("The release of /web has failed" in done.stderr and "It is rolled back" in done.stderr, "the command tells the end", done.stderr)
    check("  starting\n  no database ?\n" in done.stdout, "and the last output", done.stdout)
    check({t["id"] for t in c.tasks("web")} == tasks and c.app("web")["cmd"] == GOOD, "the old instances have stayed")
    check("release_failed" not in read_until(plain, "deployment_failed"), "Marathon's clients do not get the event")
    check('"reason":"A new instance' in read_until(own, "deployment_failed"), "other clients do")
    check(c.get("/muster/apps/web")["release_failure"].get("automatic"), "no user has asked for the rollback")
    check("was rolled back" in user.out("app", "show", "web") and "Version 2 has failed" in user.out("app", "versions", "web"), "the views keep the failure")
    check(c.get("/muster/history")["deployments"][1]["result"] == "failed", "so does the history")
    check("marathon_releases_failed_counter 1" in str(c.ask("GET", "/metrics/prometheus")[2]), "a metric counts it")


def a_person_promotes_or_goes_back(c, user):
    def wait_for_phase(phase):
        wait(lambda: c.get("/muster/apps/web").get("deployment", {}).get("phase") == phase, f"the phase is {phase}")
    user.run("app", "set", "web", "mem=33", "release.promote=manual", "release.onFailure=pause", "--detach")
    wait_for_phase("awaiting_promotion")
    app = c.get("/muster/apps/web")
    check(app["deployment"]["canaries"] and (app["wait_kind"], app["wait_app"]) == ("instances", "/web") and app["why"].startswith(app["why_lead"]),
          "members say what it waits for", app)
    check([t.get("canary") for t in c.get("/muster/apps/web")["tasks"]].count(True) == 1, "one task is a canary")
    check(user.out("app", "show", "web").count(" (canary) ") == 1, "the command line marks it")
    user.run("deployment", "promote", "web")
    result = user.json("app", "set", "web", f"cmd={BAD}", code=1)
    check(result["result"] == "failed" and not result["failure"]["rolled_back"], "a pause ends the command", result)
    check(c.get("/muster/apps/web")["status"] == "failing", "the app needs attention")
    user.run("deployment", "cancel", "web")
    outcome = c.get(f"/muster/deployments/{result['deploymentId']}")
    check(outcome["result"] == "failed" and c.get(f"/muster/deployments/{outcome['failure']['rollback']}")["result"] == "succeeded", "both ends are known", outcome)
    check("automatic" not in outcome["failure"], "a user has asked for the rollback", outcome)
    check((c.app("web")["cmd"], c.app("web")["mem"]) == (GOOD, 33), "the promoted version is back")
    user.run("deployment", "promote", "web", code=4)


def the_next_leader_gets_the_output_of_a_pod(c):
    def container(name, command, **more):
        return {"name": name, "exec": {"command": {"shell": command}}, "resources": {"cpus": 0.1, "mem": 32}, **more}

    def failure():
        return c.get("/muster/apps/pod").get("release_failure", {})

    def is_checked():
        return any(t.get("why_kind") == "check" for t in c.get("/muster/apps/pod")["tasks"])
    check_fails = {"exec": {"command": {"shell": "false"}}, "delaySeconds": 0, "intervalSeconds": 2, "timeoutSeconds": 1}
    c.accepted("POST", "/v2/pods", {"id": "pod", "release": {"deadlineSeconds": 3},
                                    "containers": [container("good", GOOD), container("sick", f"echo not yet; {GOOD}", healthCheck=check_fails)]})
    wait(is_checked, "a check has failed")
    was_in_time = not failure()  # on a slow host, the deadline may pass before the pod runs
    master, agent = c.processes
    agent.kill()
    wait(failure, "the deadline passes")
    master.kill()
    master.start()
    agent.start()
    c.wait_ready()
    wait(lambda: "output" in failure(), "the output is stored")
    check(not was_in_time or failure()["output"] == "not yet\n", "it is that of the container whose check fails", failure())


def a_migration_runs_once_before_its_version(c, user, folder):
    def app(version):
        return {**WEB, "id": "/shop/web", "env": {"V": version}, "cmd": f"echo start $V >> {log}; {GOOD}", "release": {"before": "migrate", "watchSeconds": 0}}

    def lines():
        return log.read_text().splitlines()

    def waits_for():
        return json.dumps(c.get("/v2/deployments?embed=waitingFor"))
    log, gate = folder / "log", folder / "gate"
    text = json.dumps(c.accepted("POST", "/v2/apps", app("1"), want=(422,)))
    check("/release/before" in text and "no stored job shop.migrate" in text, "a missing job is refused", text)
    c.accepted("PUT", "/muster/jobs/shop.migrate", {"id": "shop.migrate", "run": {"cpus": 0.1, "mem": 32, "cmd": (
        f"echo migrate $V >> {log}; if [ $V = bad ]; then echo no such column >&2; exit 3; fi; while [ -e {gate} ]; do sleep 0.1; done")}})
    user.run("app", "create", "-", stdin=json.dumps(app("bad")), code=1)
    wait(lambda: "no instance starts until" in json.dumps(c.get("/muster/apps/shop/web")), "the app says why it has no instance")
    user.run("app", "set", "shop/web", "--env", "V=1")
    check(lines() == ["migrate bad", "migrate 1", "start 1", "start 1"], "the first version waits for its job", lines())
    check("/shop/web names the job" in json.dumps(c.accepted("DELETE", "/muster/jobs/shop.migrate", want=(409,))), "the job cannot be deleted")

    tasks = {t["id"] for t in c.tasks("shop/web")}
    done = user.run("app", "set", "shop/web", "--env", "V=bad", code=1)
    check("of the job shop.migrate has failed with the exit status 3" in done.stderr and "that run:\n  no such column" in done.stdout, "the command tells why", done)
    c.wait_quiet()

    gate.touch()
    c.accepted("PUT", "/v2/apps/shop/web", app("2"))
    wait(lambda: "the job shop.migrate, whose run" in waits_for() and "migrate 2" in lines(), "the deployment names the run")
    check(c.get("/muster/apps/shop/web")["wait_kind"] == "job", "a member says that it waits for a job")
    check({t["id"] for t in c.tasks("shop/web")} == tasks, "the old instances have noticed nothing")
    c.processes[0].kill()
    gate.unlink()
    c.processes[0].start()
    c.wait_ready()
    c.wait_quiet()
    check(lines()[4:] == ["migrate bad", "migrate 2", "start 2", "start 2"], "the next leader starts no second run", lines())


def an_app_may_finish_or_end_at_its_start(c, user, folder):
    log, gate = folder / "ends", folder / "database"

    def runs():
        return log.read_text().split()
    once = {"id": "once", "cmd": f"echo $V >> {log}", "env": {"V": "1"}, "cpus": 0.1, "mem": 32, "instances": 2, "mayFinish": True, "release": {"watchSeconds": 60}}
    check("canaries" in json.dumps(c.accepted("POST", "/v2/apps", {**once, "release": {"canary": 1}}, want=(422,))), "canaries cannot finish")
    once["release"] = {"watchSeconds": 1}

    def has_finished(expected):
        wait(lambda: c.get("/muster/apps/once")["status"] == "finished", "the app shows as finished")
        check(runs() == expected and not c.get("/muster/apps/once").get("failures"), "each instance has run once for each change", runs())
    user.run("app", "create", "-", stdin=json.dumps(once))
    has_finished(["1"] * 2)
    user.run("app", "set", "once", "backoffSeconds=2")
    c.processes[0].kill()
    c.processes[0].start()
    c.wait_ready()

    early = {"id": "early", "cmd": f"test -e {gate} || {{ touch {gate}; exit 1; }}; {GOOD}", "cpus": 0.1, "mem": 32, "mayEndAtStart": True,
             "release": {"watchSeconds": 2}}
    user.run("app", "create", "-", stdin=json.dumps(early))
    has_finished(["1"] * 2)
    user.run("app", "set", "once", "--env", "V=2")
    has_finished(["1"] * 2 + ["2"] * 2)
    user.run("app", "restart", "once")
    has_finished(["1"] * 2 + ["2"] * 4)

    # One new instance finishes, and then the other one fails.
    cmd = f"mkdir {gate}.first || {{ until test -e {gate}.fail; do sleep 0.1; done; exit 1; }}"
    half = c.accepted("PUT", "/v2/apps/once", {"cmd": cmd, "release": {"watchSeconds": 60, "onFailure": "pause"}})
    wait(lambda: c.app("once")["lastTaskFailure"]["version"] == half["version"] if "lastTaskFailure" in c.app("once") else False, "a new instance finishes")
    pathlib.Path(f"{gate}.fail").touch()
    wait(lambda: len(runs()) >= 8, "the paused release runs the old version")

    c.accepted("PUT", "/v2/apps/early", {**early, "release": {"watchSeconds": 60, "deadlineSeconds": 4}, "cmd": BAD})
    wait(lambda: c.app("early")["cmd"] == early["cmd"], "a version that keeps crashing is rolled back")
    check(len(runs()) == 8, "meanwhile, the old version of the paused release has run only once", len(runs()))
    c.accepted("DELETE", "/v2/apps/once?force=true")
    c.wait_quiet()
    check("no progress" in c.get("/muster/apps/early")["why"], "the deadline has judged it", c.get("/muster/apps/early"))


def releases_end_by_themselves():
    with Cluster(docker="", two_processes=True) as c:
        what_cannot_work_is_refused(c)
        a_bad_release_rolls_back_and_says_why(c, User(c))
        a_person_promotes_or_goes_back(c, User(c))
        with tempfile.TemporaryDirectory() as folder:
            a_migration_runs_once_before_its_version(c, User(c), pathlib.Path(folder))
            an_app_may_finish_or_end_at_its_start(c, User(c), pathlib.Path(folder))
        the_next_leader_gets_the_output_of_a_pod(c)


if __name__ == "__main__":
    cluster.main(releases_end_by_themselves)
