"""Masters, agents, commands and plugins of a version from 0.3.0 on beside the current ones. Either version may lead.

Run under with-zookeeper. MUSTER_TEST_OLD_BINARY names the old executable (tests/integration/released builds it)."""
import json
import os
import re
import subprocess
import unittest.mock

import cluster
import versions
from access import basic
from alert_kit import Webhook
from cluster import check, wait
from ha_cluster import NATIVE
from ha_images import Image
from people_kit import CLOSED, token, wait_loaded
from upgrade_kit import DATABASE, SLEEP, OldCluster, run

OLD_VERSION = re.search(r"\d+\.\d+\.\d+", subprocess.check_output([versions.OLD, "--version"], text=True))[0]
OLD_ABI = {"0.3.0": "0.10", "0.4.0": "0.11", "0.5.0": "0.12"}[OLD_VERSION]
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


def features_of_0_4_wait_for_all_masters(c, binary, turn):
    check("quickFailover" not in c.release(binary, f"{turn}"), "this default waits for all masters")
    check("neverTwice" in c.release(binary, "once", code=1, release={}, neverTwice=True), "a member that the old master would drop is refused")
    check("autoscale" in c.release(binary, "scaled", code=1, release={}, autoscale={"max": 2, "cpuPercent": 50}), "so is the field of a plugin")
    said = c.muster(binary, "app", "rollback", "shop/web")
    check(binary == versions.OLD or "everything is rolled back" in said, "the new command says that an old leader keeps nothing", said)


def features_of_0_4_work(c, binary, turn):
    c.release(binary, f"{turn}", autoscale={"max": 2, "cpuPercent": 50})
    app = c.get("/v2/apps/shop/web?embed=app.muster")["app"]
    check(app["quickFailover"] and app["autoscale"]["max"] == 2, "the app has the default and the field of a plugin", app)
    wait(lambda: f"token:turn{turn - 1}-" in str(c.ask("GET", "/muster/projects/shop?releases=true")[2]), "the project has the release", every=0.3)
    c.muster(binary, "app", "rollback", "shop/web")


def releases_and_rollbacks_work(c, binary, hook, turn):
    if OLD_VERSION == "0.3.0":
        features_of_0_4_wait_for_all_masters(c, binary, turn)
    else:
        features_of_0_4_work(c, binary, turn)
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
        c.muster(versions.OLD, "backup", "target", "add", "offsite", str(c.dir / "target"))
        c.accepted("POST", "/v2/apps", SAVED)
        c.release(versions.OLD, "first")
        wait(lambda: c.volumes("db") == ["start\n"], "the database has data")
        a_backup_comes_back(c, versions.OLD, 0)
        image = Image("pushed", b"0").push(c.ask)
        run(new, cluster.MUSTER)
        run(c.agents[0], cluster.MUSTER)
        for turn, (master, binary) in enumerate(((new, versions.OLD), (old, cluster.MUSTER)), 1):
            tasks = [c.wait_running(app, 1)[0]["id"] for app in ("db", "shop/web")]
            if master is old:
                run(c.agents[1], cluster.MUSTER)
            c.elect(master)
            check([c.wait_running(app, 1)[0]["id"] for app in ("db", "shop/web")] == tasks, "no task has restarted")
            c.accepted("POST", "/v2/apps", {**image.app(f"pushed{turn}"), "constraints": [["rack", "IS", "r1"]]})
            c.wait_running(f"pushed{turn}", 1)
            releases_and_rollbacks_work(c, binary, hook, turn)
            a_backup_comes_back(c, binary, turn)
            image = Image("pushed", b"%d" % turn).push(c.ask)
            c.secret = token(master.api, f"turn{turn}", "admin")


def the_compiled_plugins_of_the_release_work():
    versions.plugins_that_were_compiled_for_the_old_version_work(OLD_ABI, OLD_VERSION)


cluster.main(a_team_works_under_leaders_of_both_versions, the_compiled_plugins_of_the_release_work)
