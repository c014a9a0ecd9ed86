"""`muster backup`, with the commands of docs/how-to/backup.md, and masters whose registry is empty beside the state of another registry. Run under with-zookeeper."""
import http.server
import json
import os
import pty
import shutil
import subprocess
import tempfile
import threading

import access
import cluster
from cluster import check, request, wait
from ha_cluster import NATIVE, HaCluster, identities, wait_identities
from ha_log_kit import begin, logged
from howto import Page
from job_kit import HeldJob

PAGE, RECOVERY_PAGE = Page("backup.md"), Page("disaster-recovery.md")
IDLE = {**NATIVE, "instances": 0}


def url_of(c):
    return ",".join(f"http://127.0.0.1:{m.api}" for m in c.masters if m.usable())


def muster(url, *words, code=0, stdin=subprocess.DEVNULL):
    done = subprocess.run([cluster.MUSTER, *map(str, words)], env={**os.environ, "MUSTER_URL": url},
                          stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180, check=False)
    check(done.returncode == code, f"muster {words} ends with {code}", done.returncode, done.stdout)
    return done.stdout


def example(c, text, page=PAGE, **kw):
    return page.run(text, cwd=c.dir, MUSTER_URL=url_of(c), **kw)


def app_ids(c):
    return sorted(a["id"] for a in c.get("/v2/apps")["apps"])


def set_flags(node, *flags):
    names = {f.split("=")[0] for f in flags}
    node.args = [a for a in node.args if a.split("=")[0] not in names] + [f for f in flags if not f.endswith("=")]


def on_each_master(c, text, page=PAGE):
    """Run an example that edits master.conf and calls systemctl, and do to each master what the example does to the service."""
    output = example(c, text, page, before='tee() { test "$*" = "-a /etc/muster/master.conf"; sed "s/^/--/"; }; systemctl() { test "$2" = muster-master; echo "$1"; }')
    *flags, verb = output.split()
    for node in c.masters:
        set_flags(node, *flags)
        getattr(node, verb)()


def health(node):
    try:
        return str(request(node.port, "GET", "/health")[2])
    except OSError:
        return ""


def wait_for_waiting(c):
    wait(lambda: any("muster backup restore" in health(m) for m in c.masters), "the leader says that it waits for a restore")


def weights(c):
    return request(c.wait_leader().port, "GET", "/weights")[2]


def refuses(node, text):
    node.log.write_text("")
    node.start()
    check(node.popen.wait(60) == 1 and logged(node, text) and logged(node, "--empty_registry=restore"), "the master exits and says why", node.log.read_text())


def a_cluster_goes_back_to_its_backup():
    c = HaCluster(masters=1, agents=2, docker="", registry=("replicated_log", 1))
    late = c.agents.pop()
    with c:
        want = begin(c)
        c.accepted("POST", "/v2/apps", {**IDLE, "id": "deleted"})
        check(request(c.masters[0].port, "PUT", "/weights", [{"role": "a", "weight": 2}])[0] == 200, "a weight is set")
        machines = [{"hostname": "away", "ip": "127.0.0.9"}]
        request(c.masters[0].port, "POST", "/maintenance/schedule", {"windows": [{"machine_ids": machines, "unavailability": {"start": {"nanoseconds": 1}}}]})
        check(request(c.masters[0].port, "POST", "/machine/down", machines)[0] == 200, "a machine is down")
        said = example(c, "--dry-run")
        check("2 apps, 2 tasks and 1 agent " in said and "the machine away is DOWN" in said, "the command says what the file holds", said)
        file = c.dir / "cluster.backup"
        check(file.stat().st_mode & 0o777 == 0o600, "only the owner can read the file")
        example(c, "BACKUP_DIR", BACKUP_DIR=str(c.dir / "nightly"))
        check(len(list((c.dir / "nightly").iterdir())) == 1, "the nightly job has left one file")

        c.accepted("DELETE", "/v2/apps/deleted")
        c.accepted("POST", "/v2/apps", {**IDLE, "id": "later"})
        request(c.masters[0].port, "PUT", "/weights", [{"role": "b", "weight": 3}])
        c.agents.append(late.start())
        c.wait_ready()
        agents = {a["id"] for a in c.state(c.masters[0])["slaves"]}

        good, url, bad = file.read_bytes(), url_of(c), c.dir / "bad"
        for content, why in ((good[:-9], "cut off"), (good.replace(b"steady", b"stEady"), "checksum"), (good.replace(b"backup 1", b"backup 3"), "newer"), (b"{}", "not a file of")):
            bad.write_bytes(content)
            check(why in muster(url, "backup", "restore", "--replace", bad, code=1), f"the command says: {why}")
            status, _, answer = c.ask("POST", "/muster/backup?replace=true", content)
            check(status == 400 and why in answer["message"], f"the master says: {why}", status, answer)
        check(c.ask("POST", f"/muster/backup?replace=true&offset=9&size={len(good)}", good[9:])[0] == 503, "a piece without the earlier ones is refused")
        check("--replace" in muster(url, "backup", "restore", file, code=5), "the cluster's state is not replaced unasked")
        keyboard, terminal = pty.openpty()
        os.write(keyboard, b"n\n")
        check("[y/N]" in muster(url, "backup", "restore", "--replace", file, code=1, stdin=terminal), "a person is asked")
        check(app_ids(c) == ["/later", "/steady"], "nothing has changed", app_ids(c))

        example(c, "restore --replace")
        check([a["id"] for a in c.ask("GET", "/v2/apps")[2]["apps"]] == ["/deleted", "/steady"], "the command ends when the apps are back")
        check(weights(c) == [{"role": "a", "weight": 2}], "the weights are back", weights(c))
        wait_identities(c, want, "steady")
        wait(lambda: {a["id"] for a in c.state(c.masters[0])["slaves"]} == agents, "the agent that joined later is back under its id")

        c.masters[0].stop()
        muster(url, "backup", "save", file, code=3)
        check(file.read_bytes() == good, "a failed save leaves the file")
        shutil.rmtree(c.dir / "master0")
        on_each_master(c, "echo empty_registry", RECOVERY_PAGE)
        wait_for_waiting(c)
        check("waits for" in muster(url, "backup", "save", file, code=5) and file.read_bytes() == good, "a cluster that waits for its backup does not replace it")
        example(c, "restore cluster.backup", RECOVERY_PAGE)
        wait_identities(c, want, "steady")


def what_began_after_the_backup_keeps_running():
    volume = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}
    later = {**NATIVE, "id": "later", "container": volume}
    with HaCluster(masters=1, docker="", registry=("replicated_log", 1)) as c:
        before = begin(c)[0]
        muster(url_of(c), "backup", "save", c.dir / "without-jobs.backup")
        over, going, newer = (HeldJob(c, name) for name in ("over", "going", "newer"))
        for job in over, going:
            job.store()
        over_run, going_run = over.start(), going.start()
        check("2 jobs, 1 app" in muster(url_of(c), "backup", "save", c.dir / "cluster.backup"), "the file holds the jobs")
        over.let_end()
        over.wait_status(over_run, "SUCCESS")
        newer.store()
        newer.start()
        ended = min(before)
        c.accepted("DELETE", f"/v2/apps/steady/tasks/{ended}")
        c.accepted("POST", "/v2/apps", later)
        wait(lambda: len({t["id"] for t in c.running("steady")} - {ended}) == 2, "the killed task is replaced")
        c.wait_running("later", 1)
        steady, both = identities(c, "steady")[0].keys(), identities(c, "steady", "later")[0].keys()

        example(c, "restore --replace")
        wait(lambda: identities(c, "steady")[0].keys() == steady, "the app adopts the task that the backup does not know")
        wait(lambda: sorted((o["app"], o["kind"]) for o in c.get("/muster/orphans")["orphans"]) == [("/later", "task"), ("/later", "volumes")], "the later app's parts are listed")
        c.accepted("POST", "/v2/apps", later)
        wait(lambda: identities(c, "steady", "later")[0].keys() == both, "the app that is defined again gets its task back")

        check([job["id"] for job in c.get("/muster/jobs")["jobs"]] == ["going", "over"], "the jobs are those of the backup")
        wait(lambda: c.get(over.path)["activeRuns"] == [], "the run that has ended since the backup ends again")
        check(over.count("start") == 1, "it is neither repeated nor retried")
        going.let_end()
        going.wait_status(going_run, "SUCCESS")
        muster(url_of(c), "backup", "restore", "--replace", c.dir / "without-jobs.backup")
        wait(lambda: c.get("/muster/jobs")["jobs"] == [], "a backup from before the jobs has none")
        over.store()
        over.wait_status(over.start(), "SUCCESS")
        newer.let_end()  # neither restore has killed the task that its store does not know


def a_restore_names_what_it_changes():
    with tempfile.NamedTemporaryFile("w") as key, cluster.Cluster([f"--secrets_key={key.name}"], docker="") as c:
        url, file = f"http://127.0.0.1:{c.api}", c.dir / "cluster.backup"
        print("ab" * 32, file=key, flush=True)

        def change(value, *names):
            (c.dir / "value").write_text(f"password-{value}")
            for name in names:
                c.accepted("PUT", f"/v2/apps/{name}?force=true", {**IDLE, "labels": {"v": str(value)}})
                c.accepted("PUT", f"/v2/pods/{name}-pod?force=true", {"id": f"/{name}-pod", "labels": {"v": str(value)}, "scaling": {"kind": "fixed", "instances": 0}, "containers": [
                    {"name": "a", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "true"}}}]})
                wait(lambda: c.ask("PUT", f"/muster/jobs/{name}", {"id": name, "run": {"cmd": f"echo {value}", "cpus": 0.1, "mem": 32}})[0] < 300, "the job is stored")
                with open(c.dir / "value") as text:
                    muster(url, "secret", "set", name, stdin=text)
                request(c.port, "PUT", "/weights", [{"role": name, "weight": value}])
                request(c.port, "POST", "/api/v1", {"type": "UPDATE_QUOTA", "update_quota": {"quota_configs": [{"role": name, "limits": {"cpus": {"value": value}}}]}})
            c.wait_quiet()
        change(2, "same", "changed")
        c.accepted("PUT", "/v2/apps/deleted", IDLE)
        c.wait_quiet()
        muster(url, "backup", "save", file)
        c.accepted("DELETE", "/v2/apps/deleted")
        change(3, "changed", "later")
        want = {"  app /deleted returns"} | {f"  {thing.format(name)} {what}" for name, what in (("changed", "goes back"), ("later", "disappears"))
                                             for thing in ("app /{}", "pod /{}-pod", "job {}", "secret {}", "weight {}", "quota {}")}
        for option in "--dry-run", "--replace":
            said = muster(url, "backup", "restore", option, file)
            check({line for line in said.splitlines() if line.startswith("  ")} == want and "password" not in said, f"{option} names the changes", said)
        wait(lambda: c.get("/muster/status")["problems"] == [], "a restore leaves no problem")
        c.processes[0].stop()
        check("It is not known what" in muster(url, "backup", "restore", "--dry-run", file), "a dry run works without a master")
        asked = []

        class NoLeader(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                asked.append(self.path)
                self.send_error(503)
        with http.server.HTTPServer(("127.0.0.1", 0), NoLeader) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            said = muster(f"http://127.0.0.1:{server.server_port}", "backup", "restore", "--dry-run", file)
            server.shutdown()
        check("It is not known what" in said and len(asked) == 1, "a dry run does not wait for a leader", said, asked)


def the_registry_is_changed_and_changed_back():
    with HaCluster(masters=3, docker="", registry=("zk", 1)) as c:
        want, first = begin(c), c.masters[0]
        request(c.wait_leader().port, "PUT", "/weights", [{"role": "a", "weight": 2}])
        example(c, "save move.backup")
        on_each_master(c, "systemctl stop")
        set_flags(first, "--registry=replicated_log", f"--work_dir={c.dir}/mistake")
        refuses(first, "the registry zk has apps")
        set_flags(first, "--app_registry=zk")
        refuses(first, "the registry zk has quotas")
        set_flags(first, "--app_registry=", f"--work_dir={c.dir}/master0")

        on_each_master(c, "quorum=2")
        wait_for_waiting(c)
        example(c, "restore move.backup")
        wait_identities(c, want, "steady")
        check(weights(c) == [{"role": "a", "weight": 2}], "the weights have moved", weights(c))

        # The old state is still in ZooKeeper. A new replica gets the log, so its registry is not empty.
        new = c.standbys()[0]
        new.stop()
        shutil.rmtree(c.dir / new.name)
        set_flags(new, "--empty_registry=")
        new.start()
        wait(lambda: c.leader() is new or c.try_ask("DELETE", "/v2/leader")[0] < 0, "the new master leads", every=0.3)
        c.wait_ready()

        muster(url_of(c), "backup", "save", c.dir / "move.backup")
        on_each_master(c, "systemctl stop")
        first = new
        other_path = f"--zk={c.url}-other"
        set_flags(first, "--registry=zk", other_path, "--empty_registry=")
        refuses(first, "the registry replicated_log has apps")
        set_flags(first, "--registry=in_memory", "--app_registry=zk")
        refuses(first, "the registry replicated_log has apps")
        for flags in (["--app_registry="], ["--registry=zk", other_path + "2", "--empty_registry=start"], ["--empty_registry="]):
            set_flags(first, *flags)
            first.start()
            check(app_ids(c) == [], f"the master starts with {flags}")
            # The registry is empty until it has the framework's id. The empty group is stored after that.
            wait(lambda: c.get("/v2/info").get("frameworkId"), "the app scheduler has subscribed")
            c.accepted("POST", "/v2/groups", {"id": f"/g{os.urandom(4).hex()}"})
            first.stop()
        set_flags(first, other_path + "3", "--empty_registry=restore")
        first.start()
        wait_for_waiting(c)
        example(c, "restore move.backup")
        check(app_ids(c) == ["/steady"], "the apps are in ZooKeeper again")


def a_large_restore_outlives_two_leaders():
    with HaCluster(masters=3, agents=0, docker="", registry=("zk", 1)) as c:
        ids = [f"/large-{i}" for i in range(6)]
        for app_id in ids:
            c.accepted("POST", "/v2/apps", {**IDLE, "id": app_id, "env": {f"V{i}": os.urandom(40000).hex() for i in range(10)}})
        file = c.dir / "large.backup"
        standby = f"http://127.0.0.1:{c.standbys()[0].api}"
        check(json.loads(muster(standby, "backup", "save", "--json", file))["bytes"] == file.stat().st_size > 8 << 20, "the file is larger than a request may be")
        for app_id in ids:
            c.accepted("DELETE", f"/v2/apps{app_id}")
        c.accepted("POST", "/v2/apps", {**IDLE, "id": "later"})

        old, leader = c.standbys()[0], c.wait_leader()
        old.stop()
        set_flags(old, "--api=mesos,marathon")  # it lacks the routes, as an older master does
        old.start()
        wait(lambda: [m["status"] for m in c.get("/muster/status", leader)["masters"]].count("standby") == 2, "it stands by")
        text = muster(f"http://127.0.0.1:{leader.api}", "backup", "restore", "--replace", file, code=5)
        check(f":{old.port} could not finish" in text, "the master that could not finish the restore is named", text)
        old.stop()
        set_flags(old, "--api=")
        old.start()
        wait(lambda: c.named_leader(old) == leader.port, "it runs again")

        last, command = old, None
        try:
            command = subprocess.Popen([cluster.MUSTER, "backup", "restore", "--replace", file, f"--url=http://127.0.0.1:{last.api}"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                       stderr=subprocess.DEVNULL)
            wait(lambda: logged(leader, "ending the leadership to restore"), "the restore is decided", every=0.002)
            leader.kill()
            # The store of the master is restored first, so this leader most likely dies between the two stores.
            second = wait(lambda: next((m for m in c.masters if logged(m, "backup restored")), None), "the next leader restores", every=0.002)
            second.kill()
            leader.start()
            check(app_ids(c) == ids, "the third leader has the whole backup", app_ids(c))
        finally:
            if command:
                command.kill()
                command.wait()


def only_administrators_save_and_restore():
    rules = {"view_apps": [{**access.only("reader"), "apps": {"values": ["/team/%"]}}, {**access.only("reader"), "apps": {"type": "NONE"}}]}
    with access.files(credentials=access.USERS, acls=json.dumps(rules)) as f, HaCluster(masters=1, agents=0, docker="", flags=[
            f"--credentials={f['credentials']}", f"--acls={f['acls']}", "--authenticate_http_readwrite", "--no-authenticate_http_readonly"]) as c:
        for headers, statuses in (({}, (401, 401)), (access.basic("reader", "r-secret"), (403, 403)), (access.basic("ops", "o-secret"), (200, 400))):
            got = tuple(request(c.masters[0].api, method, "/muster/backup", body, headers)[0] for method, body in (("GET", None), ("POST", "x")))
            check(got == statuses, "a backup is for administrators, also with rules that do not name change_cluster", headers, got)
            wiped = request(c.masters[0].api, "POST", "/muster/store/nobody/wipe", None, headers)[0]
            check(wiped == statuses[0] or (statuses[0], wiped) == (200, 404), "so is the wipe of a plugin's entries", headers, wiped)


def an_app_scheduler_saves_only_its_apps():
    with HaCluster(masters=1, docker="", flags=["--framework_name=own"]) as c:
        port, = cluster.free_ports(1)
        url, whole, half = f"http://127.0.0.1:{port}", c.dir / "whole", c.dir / "half"
        scheduler = cluster.Process(["scheduler", f"--master={c.url}", f"--http_port={port}", f"--work_dir={c.dir}/scheduler", "--hostname=127.0.0.1"], c.dir / "scheduler.log").start()
        try:
            wait(lambda: logged(scheduler, "listening"), "the scheduler listens")
            muster(url, "app", "list")
            muster(url, "run", "--name=first", "--instances=0", "--native", "true")
            check("nothing of the masters" in muster(url, "backup", "save", half), "the command says what the file lacks")
            muster(url, "app", "delete", "first")
            muster(url, "backup", "restore", half)
            check("first" in muster(url, "app", "list"), "the app is back")
            muster(url_of(c), "backup", "save", whole)
            check("muster export" in muster(url, "backup", "restore", "--replace", whole, code=1), "the file of a master is refused")
        finally:
            scheduler.stop()
        muster(url_of(c), "backup", "restore", half)
        check(app_ids(c) == ["/first"], "a master takes the apps")


if __name__ == "__main__":
    cluster.main(a_cluster_goes_back_to_its_backup, what_began_after_the_backup_keeps_running, a_restore_names_what_it_changes, the_registry_is_changed_and_changed_back,
                 a_large_restore_outlives_two_leaders, only_administrators_save_and_restore, an_app_scheduler_saves_only_its_apps)
