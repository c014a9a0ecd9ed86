"""Releases, rollbacks, stops and removals of whole projects. Run under with-dockerd."""
import concurrent.futures
import contextlib
import json
import subprocess
import threading

import access
import cluster
import people_kit
from applying import Repository
from cluster import Cluster, check, wait
from pipelines import restart_master
from volume_files import IDLE, directory

SHOP = "/muster/projects/shop"


def project(c):
    """None: it does not exist."""
    status, _, value = wait(lambda: (answer := c.ask("GET", SHOP + "?releases=true"))[0] != 503 and answer, "the projects are loaded", every=0.05)
    check(status in (200, 404), "the project can be read", status, value)
    return value if status == 200 else None


def settle(c):
    wait(lambda: not c.get("/v2/deployments") and "why" not in (project(c) or {}), "the project is at rest", every=0.1)


def act(c, action, by=None, want=200, **more):
    answer = people_kit.expect(want, c.api, "POST", SHOP, {"action": action, **more}, by)
    settle(c)
    return answer


def has(seen, expected, text):
    check(seen == expected, text, seen, expected)


def story(c):
    return [f"{r['number']} {r['kind']} {r['outcome']}" for r in reversed(project(c)["releases"])]


def counts(c):
    return {a["id"][6:]: a["instances"] for a in c.get("/v2/apps")["apps"] if a["id"].startswith("/shop/")}


def jobs(c):
    return {j["id"][5:]: (j["definition"]["run"]["cmd"], j["definition"]["schedules"][0]["enabled"]) for j in c.get("/muster/jobs")["jobs"]}


def app(name, version="1", **more):
    return {"id": name, "cmd": "exec sleep 1000", "cpus": 0.01, "mem": 16, "env": {"V": version}, **more}


def job(name, cmd):
    return {"id": name, "run": {"cmd": cmd, "cpus": 0.01, "mem": 32}, "schedules": [{"id": "rare", "cron": "0 0 29 2 *"}]}


def apply(r, apps, jobs=(), code=0):
    r.write("shop.json", json.dumps({"id": "/shop", "apps": apps, "jobs": jobs}))
    r.run("apply -f shop.json --prune", code)


def a_rollback_takes_back_a_whole_release():
    with Cluster(docker="", two_processes=True) as c:
        r = Repository(c, "shop")
        project(c)
        apply(r, [app("web", instances=2), app("old")], [job("report", "echo 1"), job("gone", "true")])
        apply(r, [app("web", "2"), app("new")], [job("report", "echo 2"), job("added", "true")])
        has(story(c), ["1 apply succeeded", "2 apply succeeded"], "each apply is one release")
        r.run("app versions shop", 0, "env.V", "delete old", "delete job shop.gone", "rolls back to release 1")
        restart_master(c)
        project(c)
        act(c, "rollback", want=409, expect=1)
        act(c, "rollback", want=400, dryrun=True)
        has(len(act(c, "rollback", dryRun=True)["steps"]), 6, "a dry run names the steps")
        r.run("app rollback shop", 0, "is rolling back to release 1")
        has((counts(c), c.app("shop/web")["env"]), ({"web": 2, "old": 1, "new": 0}, {"V": "1"}), "the services are back")
        has(jobs(c), {"report": ("echo 1", True), "gone": ("true", True)}, "the jobs are back")
        r.run("app rollback shop", 4, "no earlier release")
        r.run("app rollback shop 9", 4, "no release 9")
        has(json.loads(r.run("app show shop --json", 0))["release"]["restores"], 1, "the rollback is a release")
        r.run("app rollback shop 2", 0)
        has((counts(c), sorted(jobs(c))), ({"web": 1, "old": 0, "new": 1}, ["added", "report"]), "a rollback can be taken back")

        apply(r, [app("web", cmd="exit 3", release={"watchSeconds": 60}), app("new")], [job("report", "echo 5"), job("added", "true")], 1)
        settle(c)
        has(story(c)[2:], ["3 rollback succeeded", "4 rollback succeeded", "5 apply failed"], "an automatic rollback is no release")
        r.run("app why shop", 0, "Release 5 has not succeeded. /shop/web", "/shop/new is")
        has(jobs(c)["report"][0], "echo 2", "the job of the failed release goes back")


def no_rollback_returns_to_a_release_that_was_taken_back():
    with Cluster(docker="") as c:
        r = Repository(c, "shop")
        project(c)
        for versions in ("1", "2", "bad"), ("worse",):
            for version in versions:
                apply(r, [app("web", version)])
            act(c, "rollback")
            has(c.app("shop/web")["env"], {"V": "2"}, "the last good release is back")
        act(c, "rollback")
        has(c.app("shop/web")["env"], {"V": "1"}, "the next rollback goes further back")


def an_existing_group_stops_and_starts():
    with Cluster(["--no-projects"], docker="", two_processes=True) as c:
        r, apps = Repository(c, "shop"), [app("web", "2", instances=2), app("side")]
        apply(r, [app("web", instances=2), app("side")], [job("report", "true")])
        apply(r, apps, [job("report", "true")])
        r.run("app restart shop", 4, "extension projects")
        tasks = {t["id"] for t in c.tasks("shop/web")}
        c.processes[0].args.remove("--no-projects")
        restart_master(c)
        has(story(c), ["1 change succeeded", "2 change succeeded"], "the versions become releases")
        has({t["id"] for t in c.tasks("shop/web")}, tasks, "nothing restarts")
        apply(r, apps, [job("report", "true")])
        r.run("app set shop/web --env V=3", 0)
        r.run("app show shop", 0, "/shop/web: env.V. The next 'muster apply' undoes", "shop.report")
        r.run("app stats shop", 0, "/shop/side:", "/shop/web:")
        r.run("app scale shop/side 0", 0)
        tasks = {t["id"] for t in c.tasks("shop/web")}
        r.run("app restart shop", 0)
        check(not tasks & {t["id"] for t in c.running("shop/web")}, "the restart replaces the instances")
        c.accepted("PUT", "/muster/jobs/shop.mine", job("shop.mine", "exec sleep 1000"))

        c.accepted("PUT", "/v2/apps/shop/web", {"cpus": 1000})  # a deployment that cannot end
        act(c, "stop")
        has((counts(c), [on for _, on in jobs(c).values()]), ({"web": 0, "side": 0}, [False, False]), "everything stops")
        r.run("app rollback shop", 0)
        has(project(c)["state"], "stopped", "a rollback starts nothing")
        restart_master(c)
        project(c)
        act(c, "start", want=404, services=["/shop/wbe"])
        check("/shop/side stays stopped" in act(c, "start")["warnings"][0], "a service that was scaled to 0 is named")
        has((counts(c), [on for _, on in jobs(c).values()]), ({"web": 2, "side": 0}, [True, True]), "the next leader knows what has run")
        has(story(c)[2:], ["3 edit succeeded", "4 restart succeeded", "5 edit succeeded", "6 edit cancelled", "7 rollback succeeded"], "a stop is no release")

        c.accepted("POST", "/muster/jobs/shop.mine/runs")
        act(c, "down")
        has((project(c)["state"], c.get("/muster/jobs/shop.mine")["activeRuns"]), ("down", []), "down ends the runs")
        r.run("apply -f shop.json", 0)
        settle(c)
        has((counts(c), [on for _, on in jobs(c).values()]), ({"web": 2, "side": 1}, [True, True]), "an apply brings everything back")
        check(not any("edited" in a for a in project(c)["apps"]), "and undoes the edit")


def a_reader_does_not_change_how_a_job_is_recorded():
    with Cluster(docker="") as c, concurrent.futures.ThreadPoolExecutor() as pool:
        apply(Repository(c, "shop"), [app("web")])
        done = threading.Event()

        def read():  # each request updates the list of releases, also while a job waits for its commit
            while not done.is_set():
                project(c)

        readers = [pool.submit(read) for _ in range(2)]
        try:
            for _ in range(8):
                c.accepted("PUT", "/muster/jobs/shop.mine", job("shop.mine", "true"))
                c.accepted("DELETE", "/muster/jobs/shop.mine")
        finally:
            done.set()
        for reader in readers:
            reader.result()
        has({line.split()[1] for line in story(c)[1:]}, {"edit"}, "each change counts as an edit")


def a_removal_outlasts_its_leader_and_spares_a_lender():
    with Cluster(docker="", two_processes=True) as c:
        r, gate = Repository(c, "shop"), c.dir / "gate"
        volume = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}]}
        slow = app("web", cmd=f"trap '' TERM; touch {gate}; while test -e {gate}; do sleep 0.2; done", taskKillGracePeriodSeconds=100)
        apply(r, [slow, app("db", container=volume)], [job("report", "true")])
        c.accepted("POST", "/v2/apps", app("/blog/reader", instances=0, borrows=[{"app": "/shop/db", "volume": "data", "containerPath": "data"}]))
        wait(gate.exists, "the service ignores its stop", every=0.05)
        settle(c)
        has([(k["kind"], k["name"]) for k in c.accepted("POST", SHOP, {"action": "delete"})["kept"]], [("lent", "/shop/db")], "the lender is named")
        restart_master(c)
        has((project(c)["state"], jobs(c)), ("removing", {"report": ("true", False)}), "the removal waits for the service")
        gate.unlink()
        settle(c)
        has((counts(c), jobs(c), len(project(c)["volumes"]), project(c).get("problem")), ({"db": 0}, {}, 1, None), "only the lender stays")
        r.run("app delete blog/reader --yes", 0)
        act(c, "delete")
        has((project(c), act(c, "delete")["changed"], c.ask("GET", "/v2/groups/shop")[0]), (None, False, 404), "the project is gone")


def a_stop_during_a_release_starts_no_older_version():
    with Cluster(docker="") as c:
        r, starts = Repository(c, "shop"), c.dir / "starts"
        project(c)
        large = app("db", cpus=5)  # It finds no room beside the old instance.
        web = {"cmd": f"echo $V >> {starts}; exec sleep 1000", "dependencies": ["db"], "release": {"watchSeconds": 0}}
        apply(r, [app("db", cpus=4), app("web", **web)])
        c.accepted("POST", "/muster/apply", {"definitions": [{"id": "/shop", "apps": [large, app("web", "2", **web)]}]})
        act(c, "down")
        has(story(c)[1:], ["2 apply cancelled"], "the stop replaces the release")
        act(c, "start")
        has((starts.read_text().split(), story(c)[1:]), (["1", "2"], ["2 apply succeeded"]), "the start completes it")
        act(c, "delete")
        has(c.get("/muster/projects")["projects"], [], "a removal leaves no empty group")


def a_forced_change_of_a_start_starts_no_older_version():
    with Cluster(docker="") as c:
        r, starts = Repository(c, "shop"), c.dir / "starts"
        project(c)
        web = {"cmd": f"echo $V >> {starts}; exec sleep 1000", "dependencies": ["db"], "release": {"watchSeconds": 0}}
        apply(r, [app("db"), app("web", **web)])
        c.accepted("PUT", "/v2/groups/shop", {"apps": [app("db", cpus=50), app("web", "2", **web)]})
        act(c, "down")
        c.accepted("POST", SHOP, {"action": "start"})
        c.accepted("PUT", "/v2/groups/shop?force=true", {"apps": [app("db", cpus=51), app("web", "3", **web)]})
        c.accepted("POST", "/v2/apps", app("/witness"))
        wait(lambda: c.running("witness"), "a later app has got its offer")
        has(c.tasks("shop/web"), [], "the service still waits")
        c.accepted("PUT", "/v2/groups/shop?force=true", {"apps": [app("db"), app("web", "4", **web)]})
        wait(lambda: starts.read_text().split()[-1:] == ["4"], "the newest version starts")


def pods_belong_to_a_project_and_its_neighbours_do_not():
    with Cluster(docker="") as c:
        project(c)
        containers = [{"name": "c", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "exec sleep 1000"}}}]
        for name in "/shop/pod", "/shop2/pod":
            c.accepted("POST", "/v2/pods", {"id": name, "containers": containers, "environment": {"V": "1"}})
        c.accepted("PUT", "/v2/pods/shop/pod", {"id": "/shop/pod", "containers": containers, "environment": {"V": "2"}})
        settle(c)
        act(c, "rollback")
        act(c, "down")
        has([(p["environment"]["V"], p["scaling"]["instances"]) for p in c.get("/v2/pods")], [("1", 0), ("1", 1)], "only its own pod goes back and stops")
        c.accepted("POST", "/v2/apps", app("/shop/inner/db", compose={"service": "db"}))
        settle(c)
        check("/shop/inner" in act(c, "rollback", want=409)["message"], "the inner project is named")
        check("shop/inner is left alone" in str(act(c, "down")["kept"]) and counts(c)["inner/db"] == 1, "the inner project keeps running")
        act(c, "down", allow=["subprojects"])
        act(c, "start")
        Repository(c, ".").run("compose -p shop restart", 0)
        has(counts(c)["inner/db"], 0, "the flag includes it, and a start and a restart leave it alone too")
        c.accepted("DELETE", "/v2/apps/shop/inner/db")  # A service stays one, so a plain app replaces it.
        settle(c)
        c.accepted("POST", "/v2/apps", app("/shop/inner/plain"))
        settle(c)
        act(c, "down")
        act(c, "delete", want=409)
        act(c, "delete", force=True)
        has((counts(c), [p["id"] for p in c.get("/v2/pods")]), ({}, ["/shop2/pod"]), "the neighbour stays")


def a_renamed_service_does_not_run_twice():
    with Cluster(docker="") as c:
        r = Repository(c, "shop")
        project(c)
        volume = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}]}
        site = {"portDefinitions": [{"name": "http", "port": 0}], "expose": [{"port": "http", "host": "shop.example.org"}]}
        apply(r, [app("db", container=volume, **site)])
        renamed = app("pg", borrows=[{"app": "/shop/db", "volume": "data", "containerPath": "data"}], release={"before": "migrate", "watchSeconds": 0}, **site)
        apply(r, [app("db", container=volume, instances=0), renamed], [job("migrate", "true")])
        r.run("app rollback shop", 5, "/shop/pg and /shop/db could write")
        act(c, "stop", services=["/shop/pg"])
        r.run("app rollback shop", 0)
        act(c, "start")
        has((counts(c), jobs(c)), ({"db": 1, "pg": 0}, {}), "the new name gives up its address and its job, and does not start again")


@contextlib.contextmanager
def closed_cluster():
    with access.files(users=access.USERS, agent="agent a-secret", key="k" * 32, seal="ab" * 32) as f, access.signed_in("ops", "o-secret"):
        with Cluster([*people_kit.CLOSED, f"--credentials={f['users']}", f"--credential={f['agent']}", f"--jwt_secret_key={f['key']}", f"--secrets_key={f['seal']}"]) as c:
            people_kit.wait_loaded(c.api)
            yield c


def release(r, version, services):
    """Commit and apply a Compose project whose secret, folder and file have this version. Returns the commit."""
    for name in "key", "site/index", "conf":
        r.write(name, version)
    r.write("compose.yaml", json.dumps({"services": services, "volumes": {"data": {}, "more": {}}, "secrets": {"key": {"file": "key"}}}))
    line = f"git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm {version}{'é' * 150} && git rev-parse HEAD"
    commit = subprocess.check_output(line, shell=True, cwd=r.dir, text=True).strip()
    r.run("apply -f compose.yaml --network=private", 0)
    return commit


def a_deployer_runs_a_compose_project():
    with closed_cluster() as c:
        r = Repository(c, "shop")
        r.env["MUSTER_TOKEN"] = people_kit.token(c.api, "ci", "deployer", apps="/shop")
        ci, stranger = people_kit.bearer(r.env["MUSTER_TOKEN"]), people_kit.bearer(people_kit.token(c.api, "other", "deployer", apps="/other"))
        base = {"image": "busybox", "network_mode": "none", "stop_signal": "SIGKILL", "x-muster": {"release": {"watchSeconds": 0}}}
        web = {**base, "command": ["sh", "-c", f"echo $$(cat /run/secrets/key /site/index /conf) >> /data/starts; {IDLE}"], "secrets": ["key"],
               "volumes": ["data:/data", "./site:/site", "./conf:/conf:ro"]}
        added = {**base, "command": ["sh", "-c", f"touch /more/made; {IDLE}"], "volumes": ["more:/more", "./site:/site"]}

        def has_started(*lines):
            starts = directory(c, "data") / "starts"
            wait(lambda: starts.exists() and tuple(starts.read_text().split()) == lines, f"the service has seen {lines}", every=0.1)

        first = release(r, "1", {"web": web})
        has_started("111")
        second = release(r, "2", {"web": {**web, "environment": {"NAME": "private"}}, "added": added})
        has_started("111", "222")
        wait((directory(c, "more") / "made").exists, "the added service has written", every=0.1)
        has([("ci" in x["author"], x["commit"]) for x in project(c)["releases"]], [(True, second), (True, first)], "releases name their author and commit")
        has([x["subject"] for x in project(c)["releases"]], ["2" + "é" * 99, "1" + "é" * 99], "a long subject ends with a whole character")
        viewer = people_kit.bearer(people_kit.token(c.api, "eye", "viewer", apps="/shop"))
        check("private" in str(project(c)) and "private" not in str(people_kit.expect(200, c.api, "GET", SHOP + "?releases=true", None, viewer)), "viewers see no values")
        people_kit.expect(404, c.api, "GET", SHOP, None, stranger)
        act(c, "stop", stranger, 403)
        r.run("app rollback shop", 0, "has the files of that version")
        has_started("111", "222", "111")
        check(counts(c)["added"] == 0 and (directory(c, "more") / "made").exists(), "the added service stops and keeps its data")

        act(c, "down", ci)
        release(r, "3", {"web": web})
        has_started("111", "222", "111", "333")
        r.run("volume backup shop", 1, "The volume shop/web:data is not saved")

        c.accepted("POST", "/v2/apps", app("/shop/root", instances=0))  # It would run on the host.
        settle(c)
        c.accepted("PUT", "/v2/apps/shop/root", {"cmd": "true"})
        settle(c)
        act(c, "rollback", ci, 403)
        act(c, "delete", ci, 403)
        c.accepted("DELETE", "/v2/apps/shop/root")
        r.run("secret set shop/mine", 0, stdin="by hand")
        kept = {(k["kind"], k["name"]) for k in act(c, "delete", ci)["kept"]}
        check(("secret", "shop/mine") in kept and "data" in dict(kept), "the removal names what stays", kept)
        has((project(c), [s["name"] for s in c.get("/muster/secrets")["secrets"]]), (None, ["shop/mine"]), "the rest is gone")
        wait(lambda: {v["state"] for v in c.get("/muster/volumes")["volumes"]} == {"kept"}, "the hosts keep the data", every=0.1)


def a_service_is_renamed_while_its_project_is_down():
    with Cluster() as c:
        r = Repository(c, "shop")
        project(c)
        db = {"image": "busybox", "network_mode": "none", "stop_signal": "SIGKILL", "volumes": ["data:/data"],
              "command": ["sh", "-c", IDLE], "x-muster": {"release": {"watchSeconds": 0}}}
        for form, owners in ("private", ["/shop/db"]), ("bridge", ["/shop/db", "/shop/pg"]):
            for name in "db", "pg":
                r.write("compose.yaml", json.dumps({"services": {name: db}, "volumes": {"data": {}}}))
                shown = r.run(f"apply -f compose.yaml --network={form}", 0)
                act(c, "down")
            has(sorted(v["app"] for v in project(c)["volumes"]), owners, "the old data stays")
            has("data of /shop/pg starts empty" in shown, form == "bridge", "an empty volume is named")
            act(c, "delete")


def a_removal_loses_no_relative_path_unasked():
    with Cluster(["--volume_retention=0secs"]) as c:
        r = Repository(c, "shop")
        db = {"image": "busybox", "network_mode": "none", "stop_signal": "SIGKILL", "volumes": ["./rows:/rows", "named:/named"],
              "command": ["sh", "-c", IDLE], "x-muster": {"release": {"watchSeconds": 0}}}
        r.write("compose.yaml", json.dumps({"name": "shop", "services": {"db": db}, "volumes": {"named": {}}}))
        r.run("apply -f compose.yaml --network=private", 0)
        r.run("compose down --remove-project", 1, "the data in ./rows could be lost")
        has((counts(c), len(project(c)["volumes"])), ({"db": 1}, 2), "the refusal changes nothing")
        r.run("compose down --remove-project --force", 1, "--allow-data-loss")
        shown = r.run("compose down --remove-project --allow-data-loss", 0, "written to ./rows goes with")
        has((shown.count("Docker Compose would keep"), project(c)), (1, None), "a named volume needs no such warning")


def old_jobs_keep_their_images_until_the_removal():
    with Cluster() as c:
        r = Repository(c, "shop")
        r.write("shop.json", "")
        project(c)
        for name in "one", "two":
            r.run(f"image push busybox shop/{name}", 0)
            image = c.get(f"/muster/images?repository=shop/{name}")["images"][0]["name"]
            r.write("job.json", json.dumps({"id": "shop.report", "run": {"cmd": "true", "docker": {"image": image}}}))
            r.run("apply -f job.json", 0)
        has(story(c), ["1 apply succeeded", "2 apply succeeded"], "a file with only a job makes releases")
        has([i["used_by"] for i in c.get("/muster/images")["images"]], [["/shop/report"]] * 2, "the old job keeps its image")
        act(c, "delete")
        wait(lambda: not c.get("/muster/images")["images"], "the images go with the project", every=0.1)


def a_backup_saves_each_service():
    with Cluster(docker="") as c:
        r = Repository(c, "shop")
        volume = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}]}
        (c.dir / "target").mkdir()
        project(c)
        c.accepted("PUT", "/muster/backups/targets/disk", {"url": str(c.dir / "target"), "password": "a long password for tests"})
        apply(r, [app(name, cmd="echo 1 > data/a; exec sleep 1000", container=volume, backup={"to": "disk"}) for name in "ab"] + [app("c", container=volume)])
        r.run("volume backup shop", 0, "The volume shop/c:data is not saved")
        has([i["app"] for i in c.get("/muster/backups")["instances"] if i["backups"]], ["/shop/a", "/shop/b"], "both services have a backup")
        has([k["name"] for k in act(c, "delete")["kept"] if k["kind"] == "backup"], ["/shop/a", "/shop/b"], "the removal names the backups")


def a_command_that_dies_leaves_an_interrupted_release():
    with Cluster(docker="") as c:
        project(c)
        c.accepted("POST", "/muster/projects", {"ids": ["/shop/web", "shop.report"], "commit": "abc", "changed": True})
        c.accepted("POST", "/muster/jobs", {"jobs": [job("shop.report", "true")]})
        restart_master(c)
        wait(lambda: story(c) == ["1 apply interrupted"], "the release does not pass for a success", every=1)


if __name__ == "__main__":
    cluster.main(a_rollback_takes_back_a_whole_release, an_existing_group_stops_and_starts, a_removal_outlasts_its_leader_and_spares_a_lender,
                 no_rollback_returns_to_a_release_that_was_taken_back, a_renamed_service_does_not_run_twice, a_stop_during_a_release_starts_no_older_version,
                 a_forced_change_of_a_start_starts_no_older_version, pods_belong_to_a_project_and_its_neighbours_do_not, a_reader_does_not_change_how_a_job_is_recorded,
                 *cluster.if_docker(a_deployer_runs_a_compose_project), *cluster.if_docker(old_jobs_keep_their_images_until_the_removal),
                 *cluster.if_docker(a_service_is_renamed_while_its_project_is_down), *cluster.if_docker(a_removal_loses_no_relative_path_unasked),
                 *cluster.if_long(a_backup_saves_each_service, a_command_that_dies_leaves_an_interrupted_release))
