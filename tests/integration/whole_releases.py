"""Apps, jobs and secrets change and go back together, through POST /muster/releases. Run under with-dockerd."""
import json
import re
import subprocess

import cluster
import people_kit
from applying import Repository, task_ids
from cluster import Cluster, check, wait
from differential_kit import Project, build, one_host
from howto import Page
from pipelines import restart_master
from projects import act, closed_cluster, counts, has, project, settle, story

ROUTE = "/muster/releases"


def body(c, number, cmd="exec sleep 1000"):
    """Only the job uses the secret, so no app pins its old values."""
    run = {"cmd": f"echo code{number} $KEY >>{c.dir}/runs", "cpus": 0.01, "mem": 32, "env": {"KEY": {"secret": "k"}}, "secrets": {"k": {"source": "shop/key"}}}
    web = {"id": "/shop/web", "cmd": cmd, "cpus": 0.01, "mem": 16, "env": {"V": str(number)}, "release": {"before": "shop.migrate", "watchSeconds": 0}}
    return {"definitions": [web], "jobs": [{"id": "shop.migrate", "run": run}], "secrets": {"shop/key": f"secret{number}"}, "commit": f"c{number}"}


def gated(c, number):
    """Its instance is never healthy, and exits once the file `fail` exists."""
    release = body(c, number, f"until test -e {c.dir}/fail; do sleep 0.1; done; exit 1")
    release["definitions"][0]["healthChecks"] = [{"protocol": "COMMAND", "command": {"value": "false"}, "gracePeriodSeconds": 300}]
    return release


def result(c, release):
    def done():
        status, _, record = c.ask("GET", f"{ROUTE}/{release['release']}")
        return status == 200 and record["phase"] == "done" and record
    record = wait(done, "the release is done", every=0.1)
    settle(c)
    return record["result"]


def runs(c):
    return (c.dir / "runs").read_text().splitlines()


def next_run(c):
    count = len(runs(c))
    c.accepted("POST", "/muster/jobs/shop.migrate/runs", {})
    return wait(lambda: runs(c)[count:], "the job runs", every=0.1)[0]


def one_request_releases_and_takes_back_all_parts():
    with Cluster(docker="") as c:
        project(c)
        example = json.loads(Page("release-api.md").run("curl", MUSTER_URL=f"http://127.0.0.1:{c.api}", no_proxy="*"))
        has((result(c, example), len(c.running("blog/web")), c.get("/muster/jobs/blog.migrate")["successCount"]), ("succeeded", 1, 1), "curl alone makes a release")
        has((result(c, c.accepted("POST", ROUTE, body(c, 1))), runs(c)), ("succeeded", ["code1 secret1"]), "the job gets its secret")

        plan = c.accepted("POST", ROUTE + "?dryRun=true", gated(c, 2))
        has((plan["changedSecrets"], c.get("/muster/secrets")["secrets"][-1]["versions"]), (["shop/key"], 1), "a dry run stores nothing")
        failing = c.accepted("POST", f"{ROUTE}?expect={plan['token']}", gated(c, 2))
        wait(lambda: len(c.running("shop/web")) == 2, "the new instance starts after its migration", every=0.1)
        status, _, refusal = c.ask("POST", ROUTE, body(c, 9))
        has((status, refusal["deployments"]), (409, [{"id": failing["release"]}]), "the deployment is in the way of another release")
        restart_master(c)
        (c.dir / "fail").touch()
        has((result(c, failing), runs(c)[1:]), ("rolledBack", ["code2 secret2"]), "the next leader takes the release back, and runs no migration")
        has(next_run(c), "code1 secret1", "the job and its secret are back")
        check(not c.accepted("POST", ROUTE, body(c, 1))["changed"], "the cluster matches the first release")

        has(result(c, c.accepted("POST", ROUTE, body(c, 3))), "succeeded", "a fix works")
        has(result(c, c.accepted("POST", ROUTE, {**body(c, 3), "secrets": {"shop/key": {"base64": "Zm91cg=="}}})), "succeeded", "a secret changes alone")
        has(next_run(c), "code3 four", "the job gets that value")
        has(act(c, "rollback")["steps"], [{"kind": "secret", "id": "shop/key", "action": "update"}], "that release can be rolled back")
        count = len(runs(c))
        act(c, "rollback")
        has((len(runs(c)), next_run(c)), (count, "code1 secret1"), "a rollback restores the job and the secret, and runs no migration")
        has(story(c), ["1 apply succeeded", "2 apply failed", "3 apply succeeded", "4 apply succeeded", "5 rollback succeeded", "6 rollback succeeded"], "each record is one release")
        has([r["commit"] for r in project(c)["releases"]], ["c1", "c3", "c3", "c3", "c2", "c1"], "the releases have their commits")
        check(not [f for f in cluster.files_below(c.dir, "*.log") if re.search(rb"secret[123]", f.read_bytes())], "no log and no store has a value")


def scheduled_runs_wait_for_the_success_of_a_release():
    def with_cron(release, *names):
        cron = {"run": {**release["jobs"][0]["run"]}, "schedules": [{"id": "s", "cron": "* * * * *"}]}
        cron["run"]["cmd"] = cron["run"]["cmd"].replace("echo ", "echo scheduled ")
        return {**release, "jobs": release["jobs"] + [{**cron, "id": f"shop.{name}"} for name in names]}

    with Cluster(docker="") as c:
        project(c)
        has(result(c, c.accepted("POST", ROUTE, with_cron(body(c, 1), "report"))), "succeeded", "the first release works")
        c.accepted("POST", ROUTE, with_cron(gated(c, 2), "report", "added"))
        wait(lambda: "code2 secret2" in runs(c), "the migration has the new definition", every=0.1)
        restart_master(c)
        wait(lambda: c.ask("GET", "/muster/jobs/shop.added")[2].get("missedCount"), "the added job misses its time", 90, every=0.2)
        since = runs(c).index("code2 secret2") + 1
        wait(lambda: runs(c)[since:], "the other job runs", every=0.1)
        has(set(runs(c)[since:]), {"scheduled code1 secret1"}, "a scheduled run has the last good command and secret")


def a_refused_release_changes_nothing():
    with closed_cluster() as c:
        project(c)
        ci = people_kit.bearer(people_kit.token(c.api, "ci", "deployer", apps="/shop"))
        web = {"id": "/shop/web", "instances": 0, "container": {"type": "DOCKER", "docker": {"image": "busybox", "network": "BRIDGE"}}}
        job = {"id": "shop.report", "run": {"cmd": "true", "docker": {"image": "busybox"}, "networks": [{"mode": "container/bridge"}]}}
        first = {"definitions": [web], "jobs": [job], "secrets": {"shop/key": "1"}}
        release = people_kit.expect(200, c.api, "POST", ROUTE, first, ci)
        has(result(c, release), "succeeded", "a deployer releases its group")
        people_kit.expect(404, c.api, "GET", f"{ROUTE}/{release['release']}", None, people_kit.bearer(people_kit.token(c.api, "other", "deployer", apps="/other")))
        failure = f"{ROUTE}/{release['release']}/failure"
        people_kit.expect(404, c.api, "POST", failure, {}, people_kit.bearer(people_kit.token(c.api, "peer", "deployer", apps="/shop")))
        people_kit.expect(400, c.api, "POST", failure, {"unready": 1}, ci)
        people_kit.expect(200, c.api, "POST", failure, {"unready": "/shop/web"}, ci)
        has((result(c, release), story(c), project(c)["release"]["unready"]), ("failed", ["1 apply failed"], ["/shop/web"]), "only its author marks a release as failed")
        second = {"definitions": [{**web, "cmd": "new"}], "jobs": [{**job, "description": "new"}], "secrets": {"shop/key": "2"}}
        for status, query, wrong in [
                (403, "", {"secrets": {"shop/key": "2", "other/key": "2"}}), (403, "", {"jobs": [{**job, "id": "other.report"}]}),
                (403, "", {"definitions": [{**web, "id": "/other/web"}]}), (403, "", {"definitions": [{"id": "/shop/web", "cmd": "on the host"}]}),
                (403, "", {"jobs": [{"id": "shop.report", "run": {"cmd": "on the host"}}]}), (422, "", {"origins": {"/other/web": {}}}),
                (400, "", {"origins": {"/shop/web": {"repository": "me:password@git.test/shop"}}}), (400, "", {"secrets": {"shop/key?roll=true": "2"}}),
                (400, "", {"secrets": {"shop/key": 2}}), (413, "", {"secrets": {"shop/key": "x" * 300000}}), (422, "", {"dryRun": True}),
                (400, "?dryrun=true", {}), (409, "?expect=a%0d%0aX:%20y", {}), (422, "", {"definitions": [{**web, "release": {"before": "shop.none"}}]})]:
            people_kit.expect(status, c.api, "POST", ROUTE + query, {**second, **wrong}, ci)
            check(not c.accepted("POST", ROUTE + "?dryRun=true", first)["changed"], "nothing has changed", query, list(wrong))
        people_kit.expect(400, c.api, "POST", f"/muster/apply?release={release['release']}", {"definitions": [web]}, ci)
        check("hunter" not in str(people_kit.expect(400, c.api, "POST", ROUTE, b'{"secrets": {"shop/key": hunter2}}', ci)), "a syntax error shows no value")
        # Only the last step finds that an image was never pushed.
        second["definitions"][0]["container"] = {"type": "DOCKER", "docker": {"image": "localhost:5052/shop/web@sha256:" + "0" * 64, "network": "BRIDGE"}}
        second["jobs"].append({**job, "id": "shop.added"})
        people_kit.expect(422, c.api, "POST", ROUTE, second, ci)
        check(not c.accepted("POST", ROUTE + "?dryRun=true&prune=true&group=shop", first)["changed"], "the jobs and the secret have gone back")

        stuck = people_kit.expect(200, c.api, "POST", ROUTE, {"definitions": [{**web, "instances": 1, "cpus": 1000}], "secrets": {"shop/key": "3"}}, ci)
        c.accepted("PUT", "/muster/jobs/on-host", {"run": body(c, 1)["jobs"][0]["run"]})
        people_kit.expect(200, c.api, "DELETE", f"/v2/deployments/{stuck['release']}", None, ci)
        has(result(c, stuck), "rolledBack", "a cancelled release goes back")
        check(not c.accepted("PUT", "/muster/secrets/shop/key?dryRun=true", b"3")["changed"], "but a deployer cannot choose the secret of an administrator's job that way")
        check("keeps its new value" in str(c.get("/muster/status")["problems"]), "the status names the secret")


def write_project(p, number, web="exec sleep 1000", **more):
    base = {"image": "busybox", "stop_grace_period": "0s", "secrets": ["key"], "environment": {"V": str(number)}}
    services = {"migrate": {**base, "command": ["sh", "-c", "echo code$$V $$(cat /run/secrets/key) >>/out/runs"], "volumes": [f"{p.c.dir}:/out"]},
                "web": {**base, "command": ["sh", "-c", web], "restart": "always", "volumes": [f"{p.out}:/gate:ro"],
                        "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
                **{name: {**base, "command": "sleep 1000", **service} for name, service in more.items()}}
    p.write("key", f"secret{number}")
    p.write("compose.yaml", json.dumps({"services": services, "secrets": {"key": {"file": "key"}}, "volumes": {"data": {}, "more": {}}}))


def compose(p, code, *words):
    p.started.add(p.name)
    done = subprocess.run([p.muster, "compose", *words], cwd=p.dir, env=Repository(p.c, "").env, capture_output=True, text=True, timeout=300)
    check(done.returncode == code, f"compose {words} exits with {code}", done.returncode, done.stdout, done.stderr)


def served(c):
    return {name: c.app(f"shop/{name}")["env"]["V"] for name, count in counts(c).items() if count and name != "volumes"}


def a_compose_project_goes_back_as_a_whole():
    with one_host() as c, Project("shop", c) as p:
        wait(lambda: c.get("/muster/network")["is_ready"], "the network is ready")
        build("newer", "-", "FROM busybox\nENV NEWER=1\n")
        db, added = {"volumes": ["data:/data"]}, {"volumes": ["more:/more"]}
        write_project(p, 1, db=db, side={})
        compose(p, 0, "up", "-d")

        write_project(p, 2, "exit 1", db=db, side={}, added=added)
        compose(p, 1, "up", "-d")
        has(next_run(c), "code1 secret1", "the job is back when the command exits")
        settle(c)
        has(served(c), {"web": "1", "db": "1", "side": "1"}, "the added service is stopped")
        check("/shop/added" in [v["app"] for v in project(c)["volumes"]], "it keeps its volume")
        tasks = task_ids(c, "shop/side")
        write_project(p, 1, db=db, side={})
        compose(p, 0, "up", "-d")
        has(task_ids(c, "shop/side"), tasks, "the old commit restarts nothing")

        write_project(p, 3, "until test -e /gate/fail; do sleep 0.1; done; exit 1", db={**db, "image": "newer"}, side={})
        compose(p, 0, "up", "-d")
        settle(c)  # the command does not wait for the end of the deployment
        count = len(runs(c))
        (p.out / "fail").touch()
        wait(lambda: served(c) == {"web": "1", "db": "3", "side": "1"}, "a later crash takes back all but the upgraded database", 180, every=0.2)
        settle(c)
        has((len(runs(c)), next_run(c)), (count, "code1 secret1"), "the job is back, and has not run")
        has([r["ahead"] for r in project(c)["releases"][:2]], [[], ["/shop/db"]], "the release records the database")
        Repository(c, "").run("app versions shop", 0, "ahead for its data: /shop/db")
        compose(p, 0, "down", "--remove-project")


def a_leader_without_release_records_gets_all_parts():
    with one_host(flags=["--no-projects"]) as c, Project("shop", c) as p:
        wait(lambda: c.get("/muster/network")["is_ready"], "the network is ready")
        for number in 1, 2:
            write_project(p, number)
            compose(p, 0, "up", "-d")
            c.wait_quiet()
        has((served(c), runs(c)), ({"web": "2"}, ["code1 secret1", "code2 secret2"]), "the sequence deploys all parts")


if __name__ == "__main__":
    cluster.main(one_request_releases_and_takes_back_all_parts, a_refused_release_changes_nothing,
                 *cluster.if_long(scheduled_runs_wait_for_the_success_of_a_release, a_compose_project_goes_back_as_a_whole, a_leader_without_release_records_gets_all_parts))
