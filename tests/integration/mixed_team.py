"""Masters, agents, commands and plugins of the previous release beside the current ones. Either version may lead.

Run under with-zookeeper. MUSTER_TEST_OLD_BINARY names the old executable (tests/integration/released builds it)."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest.mock

import cluster
from access import basic
from alert_kit import Webhook
from cluster import Cluster, check, wait
from ha_cluster import NATIVE
from ha_images import Image
from image_downloads import DOCKER, FaultyRegistry
from image_store import run as run_image
from job_kit import HeldJob
from people_kit import CLOSED, token, wait_loaded
from services_kit import WEB, ThreeHosts, no_request_fails
from store_kit import SKELETON, loaded_note, note, wait_stored
from upgrade_kit import DATABASE, OLD, POD, SLEEP, OldCluster, Upgrading, run, works
from v0_scheduler import Driver

SAVED = {**DATABASE, "instances": 1, "constraints": [["rack", "IS", "r1"]], "backup": {"to": "offsite", "method": "stop"}}


class Team(OldCluster):
    def __init__(self):
        super().__init__(masters=3, registry=("replicated_log", 2))
        for name, text in ("key", "5a" * 32), ("credentials", "admin only-for-tests"):
            (self.dir / name).write_text(text + "\n")
            (self.dir / name).chmod(0o600)
        for master in self.masters:
            master.args += [*CLOSED, f"--credentials={self.dir}/credentials", f"--secrets_key={self.dir}/key", "--images_disk_reserve=1MB",
                            "--alerts_interval=500ms", "--alerts_batch=200ms", "--alerts_per_hour=1000"]
        for agent in self.agents:
            agent.args.append(f"--credential={self.dir}/credentials")
        self.secret = None

    def elect(self, master):
        super().elect(master)
        wait_loaded(master.api)
        for path in "images", "alerts", "jobs", "backups/targets":
            self.get(f"/muster/{path}")

    def muster(self, binary, *words, code=0, stdin=""):
        done = subprocess.run([binary, *words], input=stdin, capture_output=True, text=True, timeout=120,
                              env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{self.masters[0].api}", "MUSTER_TOKEN": self.secret})
        check(done.returncode == code, f"{binary} {words} ends with {code}", done.returncode, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def release(self, binary, version, code=0, **more):
        app = {**NATIVE, "id": "web", "cmd": SLEEP, "env": {"V": version}, "release": {"canary": 1, "watchSeconds": 600 if code else 0}, **more}
        job = {"id": "bill", "run": {"like": "web", "cmd": "echo version=$V.", "cpus": 0.1}}
        return self.muster(binary, "apply", "-f", "-", code=code, stdin=json.dumps({"id": "/shop", "apps": [app], "jobs": [job]}))


def releases_and_rollbacks_work(c, binary, hook, turn):
    c.release(binary, f"{turn}", autoscale={"max": 2, "cpuPercent": 50})
    app = c.get("/v2/apps/shop/web?embed=app.muster")["app"]
    check(app["quickFailover"] and app["autoscale"]["max"] == 2, "the app has the default and the field of a plugin", app)
    wait(lambda: f"token:turn{turn - 1}-" in str(c.ask("GET", "/muster/projects/shop?releases=true")[2]), "the project has the release", every=0.3)
    c.muster(binary, "app", "rollback", "shop/web")
    check("It is rolled back" in c.release(binary, "bad", code=1, cmd="exit 1"), "a bad release ends by itself")
    check("version=first." in c.muster(binary, "job", "start", "shop.bill"), "the job has the version that serves")
    author = f"token:turn{turn - 1}-"
    wait(lambda: [a for a in hook.alerts() if f"/shop/web by {author}" in a["text"]], "the alert names the token")
    wait(lambda: [e for e in c.get("/muster/timeline?app=/shop/web")["entries"] if e["bad"] and author in e.get("user", "")], "so does the history")


def a_backup_comes_back(c, binary, turn):
    """The leader of the other version has made the backup that is restored."""
    def write(text):
        [file] = cluster.paths(c.dir, "agent*/volumes/roles/*/db#*/log")
        file.write_text(text)
    if turn > 0:
        write("lost\n")
        c.muster(binary, "volume", "restore", "db", "--backup=latest")
        wait(lambda: c.volumes("db") == [f"turn {turn - 1}\nstart\n"], "the database starts on the saved bytes")
    if turn < 2:
        write(f"turn {turn}\n")
        c.muster(binary, "volume", "backup", "db")
        wait(lambda: "trial" in json.loads(c.muster(binary, "volume", "backups", "db", "--json"))["instances"][0], "the first backup has had its trial", 120, every=0.5)


def a_team_works_under_leaders_of_both_versions():
    """In each turn, the command and the agent r1 have another version than the leader. The token, the image and the backup are from the turn before."""
    cluster.use_cheaper_programs()
    with unittest.mock.patch.dict(cluster.HEADERS, basic("admin", "only-for-tests")), Team() as c, Webhook() as hook:
        new, old = c.masters[:2]
        c.elect(c.wait_leader())
        c.secret = token(c.leader().api, "turn0", "admin")
        c.accepted("PUT", "/muster/alerts/receivers/team", hook.settings)
        (c.dir / "target").mkdir()
        c.muster(OLD, "backup", "target", "add", "offsite", str(c.dir / "target"))
        c.accepted("POST", "/v2/apps", SAVED)
        c.release(OLD, "first")
        wait(lambda: c.volumes("db") == ["start\n"], "the database has data")
        a_backup_comes_back(c, OLD, 0)
        image = Image("pushed", b"0").push(c.ask)
        run(new, cluster.MUSTER)
        run(c.agents[0], cluster.MUSTER)
        for turn, (master, binary) in enumerate(((new, OLD), (old, cluster.MUSTER)), 1):
            tasks = [c.wait_running(app, 1)[0]["id"] for app in ("db", "shop/web")]
            if master is old:
                run(c.agents[1], cluster.MUSTER)
            c.elect(master)
            check([c.wait_running(app, 1)[0]["id"] for app in ("db", "shop/web")] == tasks, "no task has restarted")
            if master is old:
                table = c.muster(binary, "plugin", "list")
                check(re.search(r"master +api_muster +\S+ *\n", table) and re.search(r"agent +api_muster .* --api", table), "hosts of both versions are listed", table)
            if master is new:
                for path, body in ("/muster/maintenance/shop", {}), ("/v2/apps/site", {"cmd": "true", "expose": [{"host": "a.test", "requestsPerMinute": 1}]}):
                    status, _, said = c.ask("PUT", path, body, master=new)
                    check(status in (409, 422) and "0.7.0" in str(said), "a feature that the older masters lack is refused", path, status, said)
            else:
                said = c.muster(binary, "apply", "-f", "-", code=1, stdin=json.dumps({"id": "/site", "cmd": "true", "expose": [{"host": "a.test", "requestsPerMinute": 1}]}))
                check("requestsPerMinute" in said, "the older leader does not ignore a limit", said)
            c.accepted("POST", "/v2/apps", {**image.app(f"pushed{turn}"), "constraints": [["rack", "IS", "r1"]]})
            c.wait_running(f"pushed{turn}", 1)
            releases_and_rollbacks_work(c, binary, hook, turn)
            a_backup_comes_back(c, binary, turn)
            image = Image("pushed", b"%d" % turn).push(c.ask)
            c.secret = token(master.api, f"turn{turn}", "admin")


class OldHosts(Upgrading, ThreeHosts):
    def upgrade(self, node):
        run(node, cluster.MUSTER)
        self.wait_ready()
        self.wait_hosts()


def three_hosts_are_upgraded_with_no_failed_request_and_no_restarted_task():
    def tasks():
        return {t["id"] for t in c.wait_running("shop/web", 3)}

    def versions():
        return {row["version"] for row in c.get("/muster/nodes")["nodes"] + c.get("/muster/status")["masters"]}

    with OldHosts() as c:
        c.accepted("POST", "/v2/apps", {**WEB, "constraints": [["hostname", "GROUP_BY"]], "release": {"canary": 1, "watchSeconds": 0}})
        c.wait_quiet()
        c.wait_hosts()
        (new, old), released = c.masters, versions()
        with no_request_fails(c) as flows:
            def upgrade(*nodes):
                before = tasks()
                for node in nodes:
                    c.upgrade(node)
                    flows()
                    check(tasks() == before, f"the upgrade of {node.name} restarts no task", before, tasks())

            upgrade(new, c.agents[0], c.agents[2])  # the first agent has the inner client, and both are gateways
            for master in cluster.if_long(old, new):
                c.elect(master)
                c.wait_hosts()
                c.restart("/shop/web")
                wait(lambda: tasks() <= flows(), f"the instances that {master.name} has started get requests")
            upgrade(old, c.agents[1])
        wait(lambda: not released & versions(), "all hosts have left the previous release")


def the_store_of_plugins_outlasts(c, new, turn):
    """The old master leads in turn 2, and keeps a replica of the data of a plugin that it lacks."""
    check(loaded_note(new.port) == ("" if turn == 1 else "kept"), "the skeleton has its note")
    if turn == 1:
        check(note(new.port, b"kept")[0] == 200, "the note is stored")
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "remembered", "instances": 0})
        wait_stored(c.dir / "master1", "/remembered has succeeded")
    else:
        check(c.get("/muster/history?app=remembered")["deployments"], "the history has outlasted two failovers")
        check(not [problem for problem in c.get("/muster/status")["problems"] if "plugin" in problem], "the store is no problem")


def jobs_pods_secrets_and_volumes_outlast_leaders_of_both_versions():
    def pod_processes():
        return set(cluster.processes_with("MARATHON_CONTAINER_ID=one")) & set(c.processes())

    c = OldCluster(masters=3, registry=("replicated_log", 2))
    key = c.dir / "secrets.key"
    key.write_text("5a" * 32 + "\n")
    key.chmod(0o600)
    for master in c.masters:
        master.args.append(f"--secrets_key={key}")
    with c:
        got = c.dir / "got"
        job = HeldJob(c, "nightly")
        job.store()
        c.accepted("PUT", "/muster/secrets/password", b"value-0")
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "user", "cmd": f'echo "$PASSWORD" >> {got}; {SLEEP}',
                                        "secrets": {"p": {"source": "password"}}, "env": {"PASSWORD": {"secret": "p"}}})
        c.accepted("POST", "/v2/apps", DATABASE)
        c.accepted("POST", "/v2/pods", POD)
        wait(lambda: c.volumes("db") == ["start\n"] * 2, "the databases have data")
        pod = wait(pod_processes, "the pod runs")
        held = job.start()
        new, old = c.masters[:2]
        new.args.append(SKELETON)
        run(new, cluster.MUSTER)
        run(c.agents[0], cluster.MUSTER)
        for turn, master in enumerate((new, old, new), 1):
            c.elect(master)
            if master is new:
                the_store_of_plugins_outlasts(c, new, turn)
            job.wait_status(held, "ACTIVE")
            job.let_end()
            job.wait_status(held, "SUCCESS")
            check(job.count("start") == turn, "the run of the last leader was not repeated", job.count("start"))
            job.gate.unlink()
            held = job.start()
            c.accepted("PUT", "/muster/secrets/password", f"value-{turn}".encode())
            wait(lambda: got.read_text().split() == [f"value-{n}" for n in range(turn + 1)], "the app gets each value of its secret once")
            works(c, turn)
        check(pod_processes() == pod, "the pod has kept its process", pod, pod_processes())


def images_that_the_release_has_unpacked_run_without_a_pull():
    with FaultyRegistry() as r:
        c = Cluster(docker="")
        node, = c.processes
        node.start = lambda: run(node, OLD)
        with c:
            manifest, _, base, _ = r.image("old", pack=bytes, layer_type=DOCKER + "image.rootfs.diff.tar")
            image = r.tag("1", manifest)
            check(run_image(c, "before", image) == "old", "the release runs the image")
            node.stop()
            run(node, cluster.MUSTER)
            c.wait_ready()
            r.asked.clear()
            check(run_image(c, "after", image) == "old" and not r.asked, "a new task runs without a request to the registry", r.asked)
            check(run_image(c, "next", r.tag("2", r.image("new")[0])) == "new" and not r.starts_of(base), "a new image gets the stored layer", r.asked)


def the_compiled_plugins_of_the_release_work():
    def listed(binary, *flags):
        return subprocess.check_output([binary, *flags, "--list_plugins"], text=True).splitlines()

    c = Cluster(docker="", two_processes=True)
    # As after an upgrade: the plugins stay, and libmuster.so is the current version. The plugins look for that library beside their directory.
    # A locked plugin fits only its own build.
    had = listed(OLD)
    locked = {line.split()[0] for line in had if ", locked)" in line}
    (c.dir / "plugins").mkdir()
    for old in (pathlib.Path(OLD).parent / "plugins").glob("*.so"):
        shutil.copy(pathlib.Path(cluster.MUSTER).parent / "plugins" / old.name if old.stem in locked else old, c.dir / "plugins")
    (c.dir / "lib").symlink_to(pathlib.Path(cluster.MUSTER).resolve().parent / "lib")
    plugins = f"--plugin_dir={c.dir}/plugins"
    for process in c.processes:
        process.args.append(plugins)
    with c:
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "plain"})
        for instances in 2, 1:
            c.accepted("PUT", "/v2/apps/plain", {"instances": instances})
            c.wait_running("plain", instances)
        with Driver(c.port) as d:
            check(d.register() is None, "a scheduler with libmesos registers", d.error)
            d.until(lambda: d.offers, "an offer")
        released = {line.split(")")[0] for line in had if line.split()[:1] == ["containerizer_mesos"]}
        loaded = {line.split(")")[0] for line in listed(cluster.MUSTER, plugins)}
        check(released and released <= loaded, "--list_plugins shows the plugin of the old version", released, loaded)


cluster.main(a_team_works_under_leaders_of_both_versions, three_hosts_are_upgraded_with_no_failed_request_and_no_restarted_task, the_compiled_plugins_of_the_release_work,
             images_that_the_release_has_unpacked_run_without_a_pull, *cluster.if_long(jobs_pods_secrets_and_volumes_outlast_leaders_of_both_versions))
