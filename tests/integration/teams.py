"""A team's quota holds against everything that its deployer can do, and its stuck deployments block no other team."""
import json
import os
import subprocess

import cluster
import people_kit
from access import files, signed_in
from cluster import Cluster, check, wait

TOKENS = {}


def muster(who, line, status=0, stdin=""):
    env = {**os.environ, "MUSTER_URL": f"http://ci:{TOKENS[who]}@127.0.0.1:{C.api}", "HOME": str(C.dir)}
    done = subprocess.run([cluster.MUSTER, *line.split()], env=env, cwd=C.dir, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=200)
    check(done.returncode == status, f"{who}: `{line}` exits with {status}", done.returncode, done.stdout)
    return done.stdout


def send(who, method, path, body=None):
    status, _, response = cluster.request(C.api, method, path, body, headers=people_kit.bearer(TOKENS[who]))
    return status, str(response)


def app(app_id, mem, **more):
    """A deployer needs a container. This cluster starts no images, so the app waits forever."""
    return {"id": app_id, "cpus": 0.1, "mem": mem, "networks": [{"mode": "container/bridge"}], "container": {"type": "DOCKER", "docker": {"image": "unused"}}, **more}


def reserved(group):
    return next(row["reserved"]["mem"] for row in C.get("/muster/quotas")["quotas"] if row["group"] == group)


def a_team_cannot_lift_its_quota():
    check(send("shop", "POST", "/v2/apps", app("/shop/web", 400))[0] == 201, "an app exists before the quota")
    check("400 MB of 512 MB" in muster("admin", "quota set shop --mem 0.5GB"), "the quota counts the existing app")
    check("400 MB of 512 MB" in muster("admin", "quota set shop --cpus 2"), "an omitted limit stays")
    check("/shop" in muster("shop", "quota list") and "/shop" not in muster("blog", "quota list"), "only the team sees its quota")
    muster("shop", "quota set shop --mem 8GB", 1)
    muster("shop", "quota remove shop", 1)
    send("shop", "PATCH", "/v2/groups/shop", {"enforceRole": False})
    for request in (("POST", "/v2/apps", app("/shop/sub/more", 200)), ("POST", "/v2/apps", app("/shop/more", 200, role="*")),
                    ("PUT", "/v2/apps/shop/web?force=true", {"instances": 2}), ("PUT", "/v2/groups/shop?force=true", {"scaleBy": 2}),
                    ("POST", "/muster/apply", {"definitions": [app("/shop/more", 200)]})):
        status, text = send("shop", *request)
        check(status == 422 and "its quota is 512" in text, "a change above the quota is refused", request, status, text)
    check("\nThe group /shop would" in muster("shop", "app scale shop/web 2 --force", 1), "the CLI prints the reason without a path")
    check(reserved("/shop") == 400, "the refused changes reserve nothing")

    check("above its quota" in muster("admin", "quota set shop --mem 100"), "a quota below the reservations gives a warning")
    check(send("shop", "PUT", "/v2/apps/shop/web?force=true", {"mem": 300})[0] == 200, "a team above its quota can reserve less")

    check(send("shop", "DELETE", "/v2/groups/shop?force=true")[0] == 200, "the team deletes its group")
    C.wait_quiet()
    check("a group with a quota" in send("shop", "POST", "/v2/apps", app("/shop", 2000))[1], "an app cannot replace the group")
    C.processes[0].kill()
    C.processes[0].start()
    C.wait_ready()
    people_kit.wait_loaded(C.api)
    check("its quota is 100" in send("shop", "POST", "/v2/apps", app("/shop/web", 400))[1], "the quota survives the deletion and a restart")
    muster("admin", "quota remove shop")
    check(send("shop", "POST", "/v2/apps", app("/shop/web", 400))[0] == 201, "the app is accepted without the quota")


def old_tasks_count_until_they_stop():
    muster("admin", "quota set lab --mem 100")
    C.accepted("POST", "/v2/apps", {"id": "/lab/old", "cmd": "sleep 900", "cpus": 0.1, "mem": 100})
    C.wait_running("lab/old", 1)
    stuck = C.accepted("PUT", "/v2/apps/lab/old?force=true", {"mem": 32, "constraints": [["hostname", "IS", "nowhere"]]})
    check(reserved("/lab") == 100, "an update that cannot finish frees nothing")
    C.accepted("DELETE", f"/v2/deployments/{stuck['deploymentId']}?force=true", want=(202,))
    check(reserved("/lab") == 100, "cancelling it frees nothing either")
    C.accepted("DELETE", "/v2/apps/lab/old/tasks")
    wait(lambda: reserved("/lab") == 32, "the end of the old task frees its reservation")


def job_runs_share_the_quota():
    muster("admin", "quota set batch --mem 100")
    gate = C.dir / "gate"
    for job in ("batch.first", "batch"):
        C.accepted("POST", "/v1/jobs", {"id": job, "run": {"cpus": 0.1, "mem": 64, "disk": 0, "cmd": f"until test -e {gate}; do sleep 0.1; done"}})
    C.accepted("POST", "/v1/jobs/batch.first/runs")
    wait(lambda: C.get("/v1/jobs/batch.first/runs")[0]["status"] == "ACTIVE", "the first run starts")
    C.accepted("POST", "/v1/jobs/batch/runs")
    wait(lambda: "would reserve 128 MB" in json.dumps(C.get("/muster/jobs/batch")), "the second run says that it waits for the quota")
    gate.touch()
    wait(lambda: C.get("/v1/jobs/batch?embed=history")["history"]["successCount"] == 1, "the second run follows the first")


def stuck_deployments_block_only_their_team():
    statuses = [send("shop", "POST", "/v2/apps", app(f"/shop/stuck{i}", 32))[0] for i in range(4)]
    check(statuses[0] == 201 and statuses[-1] == 403, "the team reaches the limit", statuses)
    check(send("blog", "POST", "/v2/apps", app("/blog/web", 32))[0] == 201, "another team can still deploy")


def bad_quotas_are_refused():
    for line in ("shop", "shop --mem lots", "shop --mem 0", "shop/sub --mem 1", "/ --mem 1"):
        muster("admin", f"quota set {line}", 2)
    for query in ("shop", "shop?mem=-1", "shop?cpus=0.00001", "shop?mem=1e99", "Sh%0Aop?mem=1"):
        check(send("admin", "POST", f"/muster/quotas/{query}")[0] == 400, "the API refuses it", query)
    check(send("admin", "POST", "/muster/quotas/nobody?mem=0")[0] == 404, "a missing quota cannot be removed")


if __name__ == "__main__":
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret") as f, signed_in("ops", "ops-secret"):
        with Cluster(two_processes=True, docker=False, agent_flags=["--launcher=posix", f"--credential=file://{f['agent']}"],
                     flags=[f"--credentials={f['users']}", "--max_running_deployments=3", *people_kit.CLOSED]) as C:
            people_kit.wait_loaded(C.api)
            TOKENS["admin"] = people_kit.token(C.api, "admin", "admin")
            TOKENS.update({team: people_kit.token(C.api, team, "deployer", apps=f"/{team}") for team in ("shop", "blog")})
            try:
                cluster.main(a_team_cannot_lift_its_quota, old_tasks_count_until_they_stop, job_runs_share_the_quota, stuck_deployments_block_only_their_team, bad_quotas_are_refused)
            except SystemExit as end:
                if end.code:  # the cluster then prints its log
                    raise
