"""The runs of jobs get what apps have on a host: volumes, stored secrets, a role with a quota, and time to finish in a drain. Run under with-dockerd."""
import concurrent.futures
import os
import pathlib
import re
import signal
import subprocess
import tempfile

import cluster
from cluster import Cluster, check, files_below, mounts_below, paths, wait
from howto import Page
from native_images import save_image
from placement import set_quota

DATA = {"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}
IMAGE = {"docker": {"image": "busybox"}}
KINDS = {"docker": ({"type": "DOCKER", **IMAGE}, "/var/lib/db"), "image": ({"type": "MESOS", **IMAGE}, "/var/lib/db"), "db": ({"type": "MESOS"}, "db")}
SMALL = {"cpus": 0.1, "mem": 32}
UNTIL_GO = "until [ -e $MESOS_SANDBOX/go ]; do sleep 0.1; done"


def muster(c, *words, status=0):
    done = subprocess.run([cluster.MUSTER, *words], env={**os.environ, "MUSTER_URL": f"127.0.0.1:{c.api}"}, capture_output=True, text=True, timeout=120)
    check(done.returncode == status, f"muster {' '.join(words)}", done)
    return done.stdout + done.stderr


def start(c, job, cmd, **run):
    """Store the job, start it, and return the path of the run."""
    c.accepted("PUT", f"/muster/jobs/{job}", {"id": job, "run": {"cmd": cmd, **SMALL, "taskKillGracePeriodSeconds": 0, **run}})
    return f"/muster/jobs/{job}/runs/" + c.accepted("POST", f"/muster/jobs/{job}/runs")["id"]


def beside(c, app, cmd, **run):
    return start(c, f"dump-{app}", cmd, like=f"/shop/{app}", likeVolumes=True, **run)


def ended(c, path, status="SUCCESS"):
    run = wait(lambda: (lambda r: r if r["finishedAt"] else None)(c.get(path)), f"{path} ends")
    texts = [c.read_sandbox(t["id"], name) for t in run["tasks"][-1:] for name in ("stdout", "stderr")]
    check(run["status"] == status, f"{path} is {status}", run, texts)
    return {**run, "output": "".join(texts[:1])}


def running(c, path):
    """Wait until the run's task runs, and return its id."""
    return wait(lambda: [t["id"] for t in c.get(path)["tasks"] if t["startedAt"]], f"{path} runs")[0]


def let_go(c, task):
    pathlib.Path(c.executor_of(task)["directory"], "go").touch()


def waits_for(c, path, text):
    wait(lambda: text in (c.get(path)["waitsFor"] or ""), f"{path} waits for {text!r}")


def volume_of(c, app):
    return paths(c.dir, f"agent/volumes/roles/*/shop_{app}#*")[0]


def owners(directory):
    return {p: (p.stat().st_uid, p.stat().st_gid, p.stat().st_mode, os.listxattr(p)) for p in [directory, *directory.rglob("*")]}


def a_run_reads_the_volume_in_every_kind_of_container(c):
    for app, (container, at) in KINDS.items():
        volumes = [DATA, {"containerPath": at, "hostPath": "data/sub", "mode": "RW"}]
        c.accepted("POST", "/v2/apps", {"id": f"/shop/{app}", "cmd": f"umask 077; echo {app} >{at}/table; chmod 700 {at}; echo up; exec sleep 1000", "user": "1234:1234", **SMALL,
                                        "taskKillGracePeriodSeconds": 0, "container": {**container, "volumes": volumes}})
    for app, (_, at) in KINDS.items():
        wait(lambda: [t for t in c.running(f"shop/{app}") if c.read_sandbox(t["id"], "stdout")], f"{app} has written")
        before = owners(volume_of(c, app))
        output = ended(c, beside(c, app, f"echo $(id -u) $(cat {at}/table $MESOS_SANDBOX/data/sub/table)"))["output"]
        check(output == f"1234 {app} {app}\n", "the run has the app's user and paths", output)
        ended(c, beside(c, app, f"[ -d {at} ] && ! cat {at}/table", user="4321:4321"))
        check(owners(volume_of(c, app)) == before, "a run of another user leaves the owners and modes alone", before)
    check("data/sub/table" in Page("cron-jobs.md").run("--volumes", MUSTER_URL=f"127.0.0.1:{c.api}"), "the manual's example archives the volume")


def a_borrowed_volume_outlives_its_instance_and_its_app(c):
    c.accepted("PUT", "/v2/apps/shop/image", {"instances": 0})
    c.wait_quiet()
    runs = {app: beside(c, app, f"{UNTIL_GO}; cat {at}/table") for app, (_, at) in KINDS.items()}
    tasks = [running(c, run) for run in runs.values()]
    agent = c.processes[1]
    agent.kill()
    agent.args.append("--gc_delay=1secs")
    agent.start()
    c.wait_ready()
    c.accepted("PUT", "/v2/apps/shop/docker", {"container": {**KINDS["docker"][0], "volumes": [{**DATA, "persistent": {"size": 20}}]}, "cmd": "exec sleep 1000"})
    c.wait_quiet()
    c.accepted("DELETE", "/v2/apps/shop/db")
    wait(lambda: "borrows" in c.processes[0].log.read_text(), "the master refuses to destroy the volume")
    check((volume_of(c, "db") / "sub/table").exists(), "the data stays in its place")
    check(not c.get("/muster/orphans")["orphans"], "a run is no orphan")
    check("muster job stop dump-db" in muster(c, "task", "kill", tasks[2], status=1), "a run is stopped as a run")
    sandboxes = [pathlib.Path(c.executor_of(task)["directory"]) for task in tasks]
    for task in tasks:
        let_go(c, task)
    for run in runs.values():
        ended(c, run)
    wait(lambda: [v for v in c.get("/muster/volumes")["volumes"] if v["state"] == "kept"], "the data of the deleted app is kept")
    wait(lambda: not any(s.exists() for s in sandboxes), "the sandboxes of the runs are removed")
    check(sorted(p.read_text() for p in files_below(c.dir, "table")) == [f"{app}\n" for app in sorted(KINDS)], "all data is there")
    check(not [line for line in mounts_below(c.dir) if "dump" in line], "no mount is left")
    agent.stop()
    agent.args.pop()
    agent.start()
    c.wait_ready()


def a_run_fails_without_the_directory_of_its_volume(c):
    volume = volume_of(c, "docker")
    volume.rename(c.dir / "away")
    run = ended(c, beside(c, "docker", "true"), "FAILED")
    check("has no directory" in run["reason"] and not volume.exists(), "the reason is the volume, and the engine makes no empty one", run)
    (c.dir / "away").rename(volume)


def a_run_gets_the_newest_value_of_a_stored_secret(c):
    uses = {"secrets": {"p": {"source": "/shop/key"}}, "env": {"KEY": {"secret": "p"}}, "files": [{"path": "key", "secret": "shop/key"}]}
    for value in "first", "second":
        c.accepted("PUT", "/muster/secrets/shop/key", value)
        check(ended(c, start(c, "shop.sign", "echo $KEY $(cat key)", **uses))["output"] == f"{value} {value}\n", f"the run has the {value} value")
    check("job shop.sign" in muster(c, "secret", "list"), "the list names the job")
    check("The job shop.sign uses" in c.accepted("DELETE", "/muster/secrets/shop/key", want=(409,))["message"], "the refusal names the job")
    c.accepted("DELETE", "/muster/jobs/shop.sign", want=(200, 204))
    c.accepted("DELETE", "/muster/secrets/shop/key")


def a_run_counts_for_the_quota_of_its_group(c):
    c.accepted("POST", "/v2/groups", {"id": "/team", "enforceRole": True})
    set_quota(c, "team", limits=1)
    first = running(c, start(c, "team.first", UNTIL_GO, cpus=1))
    second = start(c, "team.second", "true")
    waits_for(c, second, "more than the quota allows (role team: limit 1, 1 in use)")
    let_go(c, first)
    ended(c, second)


def the_time_limit_holds_while_the_agent_is_frozen(c):
    mark, trapped, tidied = f"{c.dir.name}-overdue", c.dir / "trapped", c.dir / "tidied"
    for seconds in 2, 8, 32:  # on a busy machine, the signal can come before the shell has its trap
        path = start(c, "overdue", f"trap 'sleep 0.2; touch {tidied}; exit 0' TERM; touch {trapped}; sleep 1000 & wait; echo {mark}", timeLimitSeconds=seconds, taskKillGracePeriodSeconds=20)
        running(c, path)
        agent = c.processes[1].popen
        agent.send_signal(signal.SIGSTOP)
        try:
            wait(lambda: not cluster.processes_with(mark), "the task ends without its agent")
        finally:
            agent.send_signal(signal.SIGCONT)
        run = ended(c, path, "FAILED")
        check("time limit" in run["reason"], "the history names the limit", run)
        if trapped.exists():
            break
    check(tidied.exists(), "the task has had its grace period")


def a_drain_lets_a_run_finish_until_its_deadline(c):
    c.accepted("PUT", "/v2/apps/shop/docker", {"instances": 0})
    c.wait_quiet()
    quick, slow = start(c, "quick", UNTIL_GO), start(c, "slow", "exec sleep 1000")
    task = running(c, quick)
    running(c, slow)
    muster(c, "node", "drain", "127.0.0.1", "--detach")
    wait(lambda: "2 tasks of framework jobs to finish" in c.get("/muster/nodes")["nodes"][0].get("why", ""), "the node says what it waits for")
    with tempfile.TemporaryFile("w+") as said:
        following = subprocess.Popen([cluster.MUSTER, "node", "drain", "127.0.0.1", f"--url=127.0.0.1:{c.api}"], stdout=said, stderr=said)
        wait(lambda: b"waits for a run of the job slow" in os.pread(said.fileno(), 9999, 0), "the command says so too")
        following.send_signal(signal.SIGINT)
        following.wait(60)
    late = beside(c, "image", "true")
    waits_for(c, late, "muster node undrain 127.0.0.1")
    let_go(c, task)
    ended(c, quick)
    muster(c, "node", "drain", "127.0.0.1", "--force")
    run = ended(c, slow, "FAILED")
    check("drain" in run["reason"] and "deadline" in run["reason"], "the history names the drain", run)
    check(not c.get(late)["tasks"], "no run has started on the host")
    muster(c, "node", "undrain", "127.0.0.1")
    ended(c, late)


def the_check_of_a_backup_gets_the_copy_and_no_secret(c):
    target = c.dir / "target"
    target.mkdir()
    muster(c, "backup", "target", "add", "near", str(target))
    c.accepted("PUT", "/muster/secrets/hidden", b"hidden")
    # This job has the id that the check would get.
    c.accepted("PUT", "/muster/jobs/trial.db", {"id": "trial.db", "run": {"cmd": "true", **SMALL}})

    def prove(kind):
        container, at = KINDS[kind]
        cmd = (f"cd $MESOS_SANDBOX; echo saw $(id -u) $PLAIN $HIDDEN $(cat {at}/table plain hidden) $(ls host) end; rm {at}/table; "
               f"echo net $(readlink /proc/self/ns/net) $(wc -l </proc/net/route); exit {3 * (kind == 'db')}")
        owner = {"id": f"/trial/{kind}", "backup": {"to": "near", "schedule": "0 0 29 2 *", "verify": {"schedule": "0 0 29 2 *", "cmd": cmd}}}
        volumes = [{"containerPath": at, "hostPath": "data/sub", "mode": "RW"}, {"containerPath": "host", "hostPath": "/etc", "mode": "RO"}]
        app = {"id": "/trial/user", "cmd": f"umask 077; echo row >{at}/table; echo up; exec sleep 1000", "user": "1234:1234", **SMALL, "taskKillGracePeriodSeconds": 0,
               "env": {"PLAIN": "variable", "HIDDEN": {"secret": "s"}}, "secrets": {"s": {"source": "hidden"}}, "container": {**container, "volumes": volumes},
               "files": [{"path": "plain", "text": "file"}, {"path": "hidden", "secret": "hidden"}]}
        if kind == "image":
            c.accepted("POST", "/v2/apps", {**owner, "holdsOnly": True, "container": {"type": "MESOS", "volumes": [{**DATA, "containerPath": "held"}]}})
            app["borrows"] = [{"app": owner["id"], "volume": "held", "containerPath": "data"}]
            # This borrower is the first by its id, but another group's settings are not for the check.
            c.accepted("POST", "/v2/apps", {"id": "/other/user", "cmd": "true", "instances": 0, **SMALL, "borrows": app["borrows"]})
        else:
            app.update(owner)
            volumes.append(DATA)
        c.accepted("POST", "/v2/apps", app)
        wait(lambda: [t for t in c.running(app["id"][1:]) if c.read_sandbox(t["id"], "stdout")], f"{kind} has written")
        muster(c, "volume", "backup", owner["id"])
        said = muster(c, "volume", "verify", owner["id"], status=int(kind == "db"))
        job = "trial.db.run1" if kind == "db" else f"trial.{kind}"
        check(kind != "db" or "status 3" in said and f"muster job logs {job} " in said, "a failure has the status and the way to the output", said)
        check(c.get(f"/muster/jobs/{job}").get("internal") and "saw" not in muster(c, "compose", "-p", "trial", "logs"), "the check is no job of the project")
        output = muster(c, "job", "logs", job)
        check("saw 1234 variable row file end\n" in output, "the check has the app's user, paths and plain settings", output)
        check(kind != "docker" or re.search(r"net net:\S+ [01]\n", output) and os.readlink("/proc/self/ns/net") not in output, "it has a network without routes", output)
        check(paths(c.dir, f"agent/volumes/roles/*/trial_{kind}#*/sub/table"), "it has not changed the live volume")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(prove, ["image"] if os.environ.get("TEST_SHORT") else KINDS))
    c.accepted("DELETE", "/v2/groups/other?force=true")
    c.wait_quiet()
    c.accepted("DELETE", "/v2/groups/trial?force=true")
    c.wait_quiet()


def runs_beside_apps():
    with tempfile.TemporaryDirectory() as folder:
        save_image(pathlib.Path(folder), "busybox", Cmd=["sh"])
        key = pathlib.Path(folder, "key")
        key.write_text("ab" * 32)
        key.chmod(0o600)
        with Cluster([f"--secrets_key={key}", "--decline_offer_duration=1000"], two_processes=True, agent_flags=[f"--docker_registry={folder}"]) as c:
            c.dir.chmod(0o755)
            for step in (a_run_reads_the_volume_in_every_kind_of_container, a_borrowed_volume_outlives_its_instance_and_its_app,
                         a_run_fails_without_the_directory_of_its_volume, a_run_gets_the_newest_value_of_a_stored_secret, a_run_counts_for_the_quota_of_its_group,
                         the_time_limit_holds_while_the_agent_is_frozen, a_drain_lets_a_run_finish_until_its_deadline, the_check_of_a_backup_gets_the_copy_and_no_secret):
                step(c)


if __name__ == "__main__":
    cluster.main(runs_beside_apps)
