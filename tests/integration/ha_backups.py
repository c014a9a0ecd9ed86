"""The leader's side of backups and moves: methods, trials, pruning, the schedule, rights, and deaths while an instance is stopped.
volume_story.py has real databases."""
import base64
import json
import os
import signal
import subprocess
import urllib.parse
from unittest import mock

import cluster
from cluster import check, main, request, wait
from ha_cluster import NATIVE, HaCluster

OPERATIONS = "/muster/backups/operations"
NEVER = "0 0 29 2 *"
DISK = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}


def writer(c, name):
    """Each start adds a row to the volume and to a file outside, and so does each stop. The file `gate` holds a stop up."""
    add = f"tee -a data/rows >>{c.dir}/{name}.rows"
    return {**NATIVE, "id": f"/{name}", "taskKillGracePeriodSeconds": 600, "cmd": f"""
        trap 'touch {c.dir}/stopping; while [ -e {c.dir}/gate ]; do sleep 0.1; done; echo stop $MESOS_TASK_ID | {add}; exit' TERM
        echo start $MESOS_TASK_ID | {add}; while :; do sleep 1000 & wait; done"""}


def volume_of(c, app):
    """The agent and the directory of the app's only volume."""
    def found():
        ids = [v["id"] for v in c.get(f"/muster/volumes?app={app}")["volumes"] if v["state"] != "kept"]
        return len(ids) == 1 and [(a, p) for a in c.agents for p in (c.dir / a.name).glob("volumes/roles/*/*") if p.name == ids[0]]
    return wait(found, f"{app} has one volume")[0]


def wait_rows(c, name, owner=None):
    """Wait until the app runs with all rows that it has ever written. Return its agent."""
    def has_all():
        tasks, (agent, folder) = c.running(name), volume_of(c, owner or f"/{name}")
        rows = [p.read_text() if p.exists() else "" for p in (folder / "rows", c.dir / f"{name}.rows")]
        return tasks and rows[0] == rows[1] and rows[0].endswith(f"start {tasks[0]['id']}\n") and agent
    return wait(has_all, f"{name} runs with all its rows")


def begin(c, kind, app="/db", **more):
    c.get("/muster/backups")
    status, _, answer = c.ask("POST", OPERATIONS, {"kind": kind, "app": app, **more})
    check(status == 202, f"a {kind} is accepted", status, answer)
    return f"{OPERATIONS}/{answer['operations'][0]['id']}"


def end(c, path, reason=None):
    done = wait(lambda: "ended" in (o := c.get(path)) and o, "the operation ends", 180)
    check(done["state"] == ("failed" if reason else "done") and (reason or "") in done.get("reason", ""), f"it ends with {reason}", done)
    return done


def instance(c):
    return c.get("/muster/backups?app=/db")["instances"][0]


def set_backup(c, **members):
    verify = {"schedule": NEVER, "cmd": "grep -r start data && test ! -e data/bad"}
    c.accepted("PUT", "/v2/apps/db", {"backup": {"to": "safe", "schedule": NEVER, "keep": {"last": 1}, "verify": verify, **members}})
    c.wait_quiet()


def has_problem(c, text):
    return any(text in problem for problem in c.get("/muster/status")["problems"])


def until_it_stops(c, kind):
    (c.dir / "stopping").unlink(missing_ok=True)
    (c.dir / "gate").touch()
    path = begin(c, kind)
    wait((c.dir / "stopping").exists, "the task is told to stop", 180)
    return path


def open_gate(c):
    before = (c.dir / "db.rows").read_text()
    (c.dir / "gate").unlink()
    wait(lambda: (c.dir / "db.rows").read_text() != before, "the task ends")


def trials_guard_the_older_backups(c):
    def backup_and_trial():
        saved = end(c, begin(c, "backup"))["backup"]
        return wait(lambda: (i := instance(c)).get("trial", {}).get("backup") == saved and i, "the backup gets a trial by itself", 180)
    task, bad = c.running("db")[0]["id"], volume_of(c, "/db")[1] / "bad"
    bad.touch()
    seen = backup_and_trial()
    check(not seen["trial"]["ok"] and has_problem(c, "the test restore of /db has failed"), "the app's check refuses the backup", seen)
    check(c.running("db")[0]["id"] == task, "a freeze restarts nothing")
    bad.unlink()
    set_backup(c, method="stop")
    seen = backup_and_trial()
    check(len(seen["backups"]) == 2 and "test restore" in seen["last"]["pruning"], "nothing was pruned", seen)
    check(seen["trial"]["ok"] and seen["trial"]["checked"] and not has_problem(c, "trial"), "the second backup is proven", seen)
    wait_rows(c, "db")
    check(c.running("db")[0]["id"] != task, "the method stop has restarted the task")

    proven = seen["trial"]["backup"]
    end(c, begin(c, "verify", backup=seen["backups"][1]["id"]), "verify.cmd")
    check(instance(c)["trial"] == seen["trial"], "a trial of an older backup does not count")
    set_backup(c, method="command", cmd="cp data/rows data/dump; echo no such table; exit 3", path="data/dump")
    end(c, begin(c, "backup"), "no such table")
    check(has_problem(c, "the last backup of /db has failed ('muster volume backup /db' tries again)"), "the status names the failure, and the way on")
    wait(lambda: {"The test restore of /db has failed.", "The backup of /db has failed."} <= {e["text"] for e in c.get("/muster/timeline?kind=backup")["entries"] if e["bad"]},
         "both failures are urgent notices")
    wait(lambda: any(e["text"].startswith("The test restore's check db.") for e in c.get("/muster/timeline?kind=task")["entries"]), "a check does not look like the app")
    set_backup(c, method="command", cmd="cp data/rows data/dump", path="data/dump", schedule="* * * * *")
    return proven


def the_schedule_saves_and_prunes(c, proven):
    seen = wait(lambda: (i := instance(c))["last"]["ok"] and i, "a backup begins by itself", 180)
    check([b["id"] for b in seen["backups"]][1:] == [proven], "only the new and the proven backup are left", seen)
    set_backup(c, method="stop", maxPauseSeconds=1)
    wait(lambda: all("ended" in o for o in c.get("/muster/backups")["operations"]), "no backup is under way", 180)
    wait_rows(c, "db")
    end(c, until_it_stops(c, "backup"), "maxPauseSeconds")
    open_gate(c)
    wait_rows(c, "db")


def borrowers_follow_their_holder(c):
    c.accepted("POST", "/v2/apps", {"id": "/files", "holdsOnly": True, "container": DISK})
    c.accepted("POST", "/v2/apps", {**writer(c, "web"), "borrows": [{"containerPath": "data", "app": "/files", "volume": "data"}]})
    source = wait_rows(c, "web", "/files")
    c.wait_quiet()
    end(c, begin(c, "move", "/files"))
    check(wait_rows(c, "web", "/files") is not source, "the borrower has moved")


def a_move_outlives_each_part(c):
    source = wait_rows(c, "db")
    path = until_it_stops(c, "move")
    check(c.ask("POST", OPERATIONS, {"kind": "restore", "app": "/db"})[0] == 409, "a restore must wait for the move")
    status, _, answer = c.ask("POST", f"/muster/volumes/{urllib.parse.quote(volume_of(c, '/db')[1].name)}/files", b"")
    check(status == 409 and "A move" in answer["message"], "no file is written that the last copy could miss", status, answer)
    c.accepted("DELETE", path)
    end(c, path, "cancelled")
    open_gate(c)
    wait_rows(c, "db")
    for agent in c.agents:
        path = until_it_stops(c, "move")
        agent.kill()
        end(c, path, "connection")
        open_gate(c)
        agent.start()
        c.wait_ready()
        check(wait_rows(c, "db") is source, "the instance runs on its old host")
    path, leader = until_it_stops(c, "move"), c.wait_leader()
    leader.kill()
    open_gate(c)
    c.wait_leader(not_=leader)
    end(c, path)
    check(wait_rows(c, "db") is not source, "the next leader has finished the move")
    check(instance(c)["trial"]["ok"], "the proof has moved too")
    wait(lambda: not [p for p in c.dir.glob("agent*/volume-work/*") if p.is_dir()], "no scratch is left")


def a_restore_keeps_the_replaced_data(c, backup):
    task = c.running("db")[0]["id"]
    end(c, begin(c, "restore", backup="0123abcd"), "0123abcd")
    check(c.running("db")[0]["id"] == task, "a restore that fails stops nothing")
    end(c, begin(c, "restore", backup=backup))
    rows = (volume_of(c, "/db")[1] / "rows").read_text()
    check(rows.splitlines()[:2] == (c.dir / "db.rows").read_text().splitlines()[:2] and task not in rows, "the volume has the backup's rows", rows)
    wait(lambda: any(p.read_text().endswith(f"stop {task}\n") for p in c.dir.glob("agent*/kept/*/rows")), "the replaced rows are kept")


def an_app_without_instances_gets_its_data(c, backup):
    c.accepted("DELETE", "/v2/apps/db")
    c.accepted("POST", "/v2/apps", {**writer(c, "db"), "container": DISK, "instances": 0, "backup": {"to": "safe", "schedule": NEVER}})
    end(c, begin(c, "restore", backup=backup))
    check((volume_of(c, "/db")[1] / "rows").exists() and not c.tasks("db"), "the idle volume has the rows")


def volumes_that_come_back_stay(c):
    set_backup(c, verify={"schedule": NEVER, "cmd": f"until [ -e {c.dir}/checked ]; do sleep 0.1; done"})
    trial, agent = begin(c, "verify"), volume_of(c, "/db")[0]
    wait(lambda: c.get(trial)["state"] == "checking", "a trial keeps the restore waiting", 180)
    agent.popen.send_signal(signal.SIGUSR1)
    agent.popen.wait(60)
    wait(lambda: instance(c)["lost"], "the volume is lost")
    path = begin(c, "restore")
    agent.start()
    end(c, path, "are back")
    (c.dir / "checked").touch()
    end(c, trial)


def backups_and_moves():
    c = HaCluster(masters=2, agents=2, docker="")
    (c.dir / "key").write_text(os.urandom(32).hex())
    (c.dir / "safe").mkdir()
    for master in c.masters:
        master.args.append(f"--secrets_key={c.dir}/key")
    with c:
        c.accepted("POST", "/v2/apps", {**writer(c, "db"), "container": DISK})
        wait_rows(c, "db")
        set_backup(c)
        end(c, begin(c, "backup"), "safe")
        added = subprocess.run([cluster.MUSTER, "backup", "target", "add", "safe", c.dir / "safe", f"--url=127.0.0.1:{c.masters[0].api}"], capture_output=True)
        check(added.returncode == 0, "the target is added", added)
        proven = trials_guard_the_older_backups(c)
        borrowers_follow_their_holder(c)
        the_schedule_saves_and_prunes(c, proven)
        volumes_that_come_back_stay(c)
        a_move_outlives_each_part(c)
        a_restore_keeps_the_replaced_data(c, proven)
        an_app_without_instances_gets_its_data(c, proven)


def signed_in(who):
    return {"Authorization": "Basic " + base64.b64encode(f"{who}:secret".encode()).decode()}


@mock.patch.dict(cluster.HEADERS, signed_in("ops"))
def rights_and_refusals():
    def only(*names):
        return [{"principals": {"values": names}, "apps": {"type": "ANY"}}, {"principals": {"type": "ANY"}, "apps": {"values": ["/other"]}},
                {"principals": {"type": "ANY"}, "apps": {"type": "NONE"}}]

    def ask(who, method, path, body=None):
        return request(c.port, method, path, body, signed_in(who))[::2]

    rules = {"view_apps": only("ops", "dev"), "change_apps": only("ops", "dev"), "restore_volumes": only("ops")}
    c = cluster.Cluster([f"--acls={json.dumps(rules)}", "--authenticate_http_readonly", "--authenticate_http_readwrite"], docker="")
    (c.dir / "users").write_text("ops secret\ndev secret\nguest secret\n")
    c.processes[0].args.append(f"--credentials={c.dir}/users")
    with c:
        check(ask("dev", "POST", "/v2/apps", {**NATIVE, "id": "/db", "container": DISK, "backup": {"to": "safe"}})[0] == 201, "the app is created")
        wait(lambda: ask("dev", "GET", "/muster/backups")[1].get("instances"), "the instance is listed")
        for who, wish, wanted, text in [
                ("dev", {"kind": "move"}, 403, "restore_volumes"), ("dev", {"kind": "restore"}, 403, "restore_volumes"),
                ("guest", {"kind": "backup"}, 403, "change_apps"), ("ops", {"kind": "copy"}, 400, "'kind'"), ("ops", {"kind": "move", "to": "x"}, 400, ": to"),
                ("ops", {"kind": "restore", "backup": "--help"}, 400, "latest"), ("ops", {"kind": "move", "node": "x"}, 409, "'x'"),
                ("ops", {"kind": "move", "app": "/x"}, 404, "/x"), ("ops", {"kind": "move", "instance": "x"}, 404, "no such volume"),
                ("dev", {"kind": "backup", "force": True}, 400, "'force'"), ("dev", {"kind": "delete", "backup": "0123abcd"}, 403, "restore_volumes"),
                ("ops", {"kind": "delete", "backup": "latest"}, 400, "whole id"), ("ops", {"kind": "delete", "backup": "0123abcd"}, 404, "no such backup"),
                ("dev", {"kind": "backup", "acceptSize": True}, 403, "restore_volumes"), ("ops", {"kind": "move", "emptyRest": True}, 400, "'emptyRest'"),
                ("dev", {"kind": "backup"}, 202, "waiting"), ("ops", {"kind": "move"}, 202, "waiting")]:
            status, answer = ask(who, "POST", OPERATIONS, {"app": "db", **wish})
            check(status == wanted and text in json.dumps(answer), f"{who} gets {wanted} for {wish}", status, answer)
        for path in "/muster/backups", "/muster/status", f"{OPERATIONS}/{answer['operations'][0]['id']}":
            check(["/db" in json.dumps(ask(who, "GET", path)) for who in ("dev", "guest")] == [True, False], f"{path} obeys view_apps")
        check(not has_problem(c, "makes no backups") and c.processes[0].stop() == 0, "the master makes backups, and stops in order")
        c.processes[0].args.append("--no-backups")
        c.processes[0].start()
        c.wait_ready()
        wait(lambda: has_problem(c, "makes no backups"), "the status says that nobody makes backups")


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    main(rights_and_refusals, backups_and_moves)
