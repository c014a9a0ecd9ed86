"""The data of a deleted app is kept, can be restored, and goes when its time is over or its disk runs short. Run under with-own-network."""
import contextlib
import json
import os
import pathlib
import pty
import shutil
import subprocess
import tempfile
import urllib.parse

import cluster
from cluster import Cluster, check, request, wait
from howto import Page
from scheduler import Scheduler
from visibility import company

USAGE, NOT_FOUND = 2, 4  # exit statuses of the command line
NEVER_HEALTHY = [{"protocol": "COMMAND", "command": {"value": "false"}, "gracePeriodSeconds": 600}]


def app(name, word, paths=("data",), size=10, kind="root", **more):
    """Each task appends its word to a file in each volume, and copies the first volume's names and words to its sandbox."""
    writes = "".join(f"echo {word} >> {p}/log; " for p in paths)
    return {"id": name, "cmd": f"{writes}(ls -A {paths[0]}; cat {' '.join(p + '/log' for p in paths)}) > tmp; mv tmp seen; exec sleep 1000", "cpus": 0.1, "mem": 32,
            "container": {"type": "MESOS", "volumes": [{"containerPath": p, "mode": "RW", "persistent": {"size": size, "type": kind}} for p in paths]}, **more}


def sees(c, name, words):
    def seen():
        found = [cluster.paths(c.dir, f"*/slaves/*/frameworks/*/executors/{t['id']}/runs/*-*/seen") for t in c.running(name)]
        return [p.read_text().split() for paths in found for p in paths] == [["log", *words]]
    wait(seen, f"the only task of {name} sees {words}", every=0.1)


def deploy(c, definition, words):
    c.accepted("POST", "/v2/apps", definition)
    sees(c, definition["id"][1:], words)
    c.wait_quiet()


def volumes(c, state):
    return [v for v in c.get("/muster/volumes")["volumes"] if v["state"] == state]


def wait_kept(c, count):
    return wait(lambda: (kept := volumes(c, "kept")) is not None and len(kept) == count and not volumes(c, "releasing") and (kept,), f"{count} volumes are kept")[0]


def muster(c, *args, code=0, stdin=subprocess.DEVNULL):
    done = subprocess.run([cluster.MUSTER, *args, f"--url=127.0.0.1:{c.api}"], stdin=stdin, capture_output=True, text=True, timeout=60, check=False)
    check(code is None and done.returncode != 0 or done.returncode == code, f"muster {args} ends with {code}", done)
    return done.stdout + done.stderr


def in_terminal(c, answer, *args, code):
    ours, theirs = pty.openpty()
    os.write(ours, answer)
    try:
        return muster(c, *args, code=code, stdin=theirs)
    finally:
        os.close(ours)
        os.close(theirs)


@contextlib.contextmanager
def small_disk(megabytes):
    with tempfile.TemporaryDirectory(prefix="muster-disk-") as path:
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m,mode=755", "none", path], check=True)
        try:
            yield pathlib.Path(path)
        finally:
            subprocess.run(["umount", "--lazy", path], check=True)


def the_manual_brings_a_deleted_database_back():
    with Cluster(docker="", two_processes=True) as c:
        both = ("data", "wal")
        deploy(c, app("/db", "old", both), ["old", "old"])
        check([v["keptSeconds"] for v in c.get("/muster/apps/db")["volumes"]] == [3 * 86400] * 2, "the app says how long a deletion would keep its data")
        check("is in use" in muster(c, "volume", "delete", volumes(c, "used")[0]["id"], code=None), "a volume in use is not deleted")
        status, headers, _ = c.ask("DELETE", "/v2/apps/db")
        check(status == 200 and "Warning" not in headers, "the deletion needs no warning", status, headers)
        kept = wait_kept(c, 2)
        wait(lambda: request(c.port, "GET", "/state")[2]["slaves"][0]["reserved_resources"] == {}, "nothing is reserved")
        check(not cluster.paths(c.dir, "agent/volumes/roles/*/*"), "the data has left volumes/")
        for process in reversed(c.processes):
            process.kill()
            process.start()
        c.wait_ready()
        check([{**v, "node": ""} for v in wait_kept(c, 2)] == [{**v, "node": ""} for v in kept], "restarts change nothing")
        check("Create it first" in muster(c, "volume", "restore", "db", code=NOT_FOUND), "a restore needs the app")
        c.accepted("POST", "/v2/apps", app("/small", "x", both, size=9, instances=0))
        check("at least 10 MB" in muster(c, "volume", "restore", "db", "small", code=None), "a restore needs volumes that fit")

        has_written = [{"protocol": "COMMAND", "command": {"value": "test -e seen"}, "intervalSeconds": 1, "delaySeconds": 0}]
        (c.dir / "db.json").write_text(json.dumps(app("/db", "new", both, healthChecks=has_written)))
        shown = Page("app-volumes.md").run("muster volume restore db", cwd=c.dir, MUSTER_URL=f"127.0.0.1:{c.api}")
        check(all(v["id"] in shown and v["keptUntil"] in shown for v in kept), "the list has the kept volumes", shown)
        sees(c, "db", ["old", "new", "old", "new"])
        wait(lambda: not {v["id"] for v in kept} & {v["id"] for v in volumes(c, "kept")}, "the restored volumes have left the list")
        replaced = wait_kept(c, 2)
        logs = [(c.dir / "agent/kept" / v["id"] / "log").read_text() for v in replaced]
        check(logs == ["new\n"] * 2, "the new app began empty, and its data is kept in turn", logs)

        in_terminal(c, b"n\n", "volume", "delete", replaced[0]["id"], code=None)
        wait_kept(c, 2)
        in_terminal(c, b"y\n", "volume", "delete", replaced[0]["id"], code=0)
        in_terminal(c, b"", "volume", "delete", replaced[1]["id"], "--yes", code=0)
        wait_kept(c, 0)
        wait(lambda: not cluster.paths(c.dir, "agent/kept/*"), "the files of the deleted volumes are gone")

        c.accepted("PUT", "/v2/apps/db", {"instances": 0})
        idle = wait(lambda: volumes(c, "idle"), "the volumes are idle")[0]
        check(idle["instance"] in muster(c, "volume", "delete", idle["id"], code=None), "one of two volumes is not deleted alone")
        muster(c, "volume", "delete", idle["instance"])
        wait(lambda: c.get("/muster/volumes")["volumes"] == [] and not cluster.paths(c.dir, "agent/volumes/*/*/*"), "no volume is left")
        check(not cluster.paths(c.dir, "agent/kept/*"), "`volume delete` keeps nothing")


def the_copy_of_a_failed_move_is_not_taken_for_the_data():
    with Cluster(docker="", two_processes=True) as c:
        both, folder = ("data", "wal"), c.dir / "agent/kept"
        deploy(c, app("/db", "old", both), ["old", "old"])
        c.accepted("DELETE", "/v2/apps/db")
        kept = wait_kept(c, 2)
        c.processes[1].kill()
        for v in kept:
            record, stale = json.loads((folder / f"{v['id']}.json").read_text()), f"stale-{v['path']}"
            (folder / f"{stale}.json").write_text(json.dumps({**record, "id": stale, "kept": record["kept"] - 3600000}))
            (folder / stale).mkdir()
        c.processes[1].start()
        c.wait_ready()
        wait_kept(c, 4)
        deploy(c, app("/db", "new", both), ["new", "new"])
        check("several volumes" in muster(c, "volume", "restore", "db", code=USAGE), "the user must choose a copy")
        muster(c, "volume", "restore", kept[0]["id"])
        sees(c, "db", ["old", "new", "old", "new"])


def every_kind_of_deletion_keeps_the_data():
    with Cluster(docker="") as c:
        for group in "ab":
            c.accepted("POST", "/v2/groups", {"id": f"/{group}", "apps": [app(f"/{group}/db", group)]})
        first = c.ask("POST", "/v2/apps", app("/c", "c", healthChecks=NEVER_HEALTHY))[2]["deployments"][0]["id"]
        for name in "a/db", "b/db", "c":
            sees(c, name, [name[0]])
        check([v["app"] for v in c.get("/muster/volumes?app=/a")["volumes"]] == ["/a/db"], "the list can be limited to a group")
        c.accepted("DELETE", f"/v2/deployments/{first}")
        c.accepted("DELETE", "/v2/groups/a")
        c.accepted("PUT", "/v2/groups/b", {"id": "/b", "apps": [{"id": "/b/web", "cmd": "sleep 1000", "instances": 0}]})
        kept = wait_kept(c, 3)
        check([(c.dir / "work/kept" / v["id"] / "log").read_text() for v in kept] == ["a\n", "b\n", "c\n"], "each app's data is kept", kept)


def a_filter_lists_the_used_and_kept_volumes_of_a_group():
    with Cluster(docker="") as c:
        names = ["/my.shop/old", "/my.shop/sub/db", "/my.shop/sub/db-2", "/my.shop2/db"]
        for name in names:
            c.accepted("POST", "/v2/apps", app(name, "word"))
        c.wait_quiet()
        c.accepted("DELETE", "/v2/apps/my.shop/old")
        wait_kept(c, 1)
        rows = list(zip(names, ["kept", "used", "used", "used"]))
        for group, expected in ("/", rows), ("my.shop/", rows[:3]), ("/my.shop/sub/db", rows[1:2]), ("/shop", []):
            found = [(v["app"], v["state"]) for v in c.get(f"/muster/volumes?app={group}")["volumes"]]
            check(found == expected, f"the volumes of {group}", found)


def a_volume_of_an_operator_is_listed_and_destroyed_at_once():
    with Cluster(docker="") as c:
        agent = {"value": request(c.port, "GET", "/state")[2]["slaves"][0]["id"]}
        disk = {"name": "disk", "type": "SCALAR", "scalar": {"value": 5}, "reservations": [{"type": "DYNAMIC", "role": "ops"}]}
        volume = {**disk, "disk": {"persistence": {"id": "a#b"}, "volume": {"container_path": "data", "mode": "RW"}}}
        c.accepted("POST", "/muster/operator", {"type": "RESERVE_RESOURCES", "reserve_resources": {"agent_id": agent, "resources": [disk]}})
        c.accepted("POST", "/muster/operator", {"type": "CREATE_VOLUMES", "create_volumes": {"agent_id": agent, "volumes": [volume]}})
        wait(lambda: cluster.paths(c.dir, "work/volumes/roles/ops/*"), "the volume exists")
        check([(v["id"], v["role"], v["inUse"]) for v in volumes(c, "other")] == [("a#b", "ops", False)], "the volume is listed")
        check(c.ask("POST", f"/muster/volumes/{urllib.parse.quote('a#b')}/restore")[0] == 409, "only kept volumes are restored")
        muster(c, "volume", "delete", "a#b")
        wait(lambda: not cluster.paths(c.dir, "work/volumes/*/*/*"), "the volume is gone")
        check(not cluster.paths(c.dir, "work/kept/*"), "nothing is kept")


def a_restore_needs_the_right_to_both_apps_and_one_instance_to_replace():
    with company() as team:
        c = team.cluster
        c.accepted("DELETE", "/v2/apps/team-b/waits")  # its deployment would never end
        for name in "/team-a/db", "/team-b/db":
            deploy(c, app(name, name[1:7]), [name[1:7]])
            c.accepted("DELETE", f"/v2/apps{name}")
        own, other = (v["id"] for v in wait_kept(c, 2))
        c.accepted("POST", "/v2/apps", app("/team-a/db", "new", instances=2))
        c.wait_running("team-a/db", 2)
        first = volumes(c, "used")[0]
        borrower = {"cmd": "true", "borrows": [{"containerPath": "data", "app": "/team-b/db", "volume": "data"}]}
        for path, body in ("/v2/apps", {"id": "/team-a/x", **borrower}), ("/v1/jobs", {"id": "team-a.x", "run": borrower}):
            status, text = team.ask("ann", "POST", path, body)
            check(status == 403 and "may not use its volume" in text, f"{path}: borrowing needs the right to change the lender", status, text)
        listed = team.ask("ann", "GET", "/muster/volumes")[1]
        check(own in listed and other not in listed, "Ann sees only the kept volume of her team", listed)
        for name, method, path, port, wanted in (
                ("ann", "POST", f"volumes/{other}/restore?app=/team-a/db", c.api, 404), ("ann", "DELETE", f"volumes/{other}", c.api, 404),
                ("ann", "DELETE", f"kept/{other}", c.agent_port, 404), ("ben", "DELETE", f"kept/{own}", c.agent_port, 403),
                ("ben", "DELETE", f"volumes/{own}", c.api, 403), ("ben", "POST", f"volumes/{own}/restore", c.api, 403),
                ("ann", "POST", f"volumes/{own}/restore?app=/team-b/web", c.api, 403), ("ann", "POST", f"volumes/{own}/restore", c.api, 409),
                ("ann", "POST", f"volumes/{own}/restore?replace=none", c.api, 404),
                ("ann", "POST", f"volumes/{own}/restore?replace={urllib.parse.quote(first['id'])}", c.api, 200), ("ops", "DELETE", f"volumes/{other}", c.api, 200)):
            status, text = team.ask(name, method, f"/muster/{path}", port=port)
            check(status == wanted, f"{name}: {method} {path}", status, text)
        wait(lambda: [v["instance"] for v in volumes(c, "kept")] == [first["instance"]], "the named instance was replaced")
        wait(lambda: sorted(p.read_text() for p in cluster.paths(c.dir, "agent/volumes/roles/*/*/log")) == ["new\n", "team-a\nnew\n"], "one instance has the kept data")


def the_data_goes_when_its_time_is_over():
    with Cluster(docker="", agent_flags=["--volume_retention=1secs"]) as c:
        deploy(c, app("/db", "old"), ["old"])
        c.accepted("DELETE", "/v2/apps/db")
        wait(lambda: "its time is over" in c.processes[0].log.read_text() and not cluster.paths(c.dir, "work/kept/*"), "the data is kept, and then destroyed")
        wait_kept(c, 0)


def a_deletion_warns_if_nothing_is_kept():
    with Cluster(docker="", agent_flags=["--volume_retention=0secs"]) as c:
        deploy(c, app("/db", "old"), ["old"])
        row = c.get("/muster/apps/db")["volumes"][0]
        check(row["keptSeconds"] == 0 and "--volume_retention=0secs" in row["notKept"], "the app says that nothing would be kept", row)
        check("--allow-data-loss" in muster(c, "volume", "restore", "db", "--backup=latest", "--force", code=5), "--force replaces no data that would not be kept")
        check("/db is destroyed for good" in muster(c, "app", "delete", "db"), "the deletion warns")
        first = c.ask("POST", "/v2/apps", app("/new", "new", healthChecks=NEVER_HEALTHY))[2]["deployments"][0]["id"]
        sees(c, "new", ["new"])
        check("/new is destroyed for good" in c.ask("DELETE", f"/v2/deployments/{first}")[1].get("Warning", ""), "undoing a first deployment warns")
        wait(lambda: not cluster.paths(c.dir, "work/volumes/*/*/*") and "is not kept" in c.processes[0].log.read_text(), "the volume is gone, with a warning")
        check(not cluster.paths(c.dir, "work/kept/*"), "nothing is kept")


def a_separate_scheduler_says_that_it_keeps_nothing():
    with Cluster(docker="", two_processes=True) as c, Scheduler(f"127.0.0.1:{c.port}", "--framework_name=teams", "--mesos_role=teams") as s:
        s.create(app("/db", "old"))
        s.wait_running(1, "db")
        (row,) = s.ask("GET", "/muster/volumes")[2]["volumes"]
        check(row["keptSeconds"] == 0 and "muster scheduler" in row["notKept"], "the API says that nothing would be kept", row)
        check([v["inUse"] for v in volumes(c, "other")] == [True], "the master lists the volume as that of another framework")
        check("destroyed for good" in s.change("DELETE", "/v2/apps/db")[1].get("Warning", ""), "the deletion warns")
        wait(lambda: not cluster.paths(c.dir, "agent/volumes/*/*/*") and "is not kept" in s.log(), "the volume is gone, with a warning")
        check(not cluster.paths(c.dir, "agent/kept/*"), "nothing is kept")


def a_mount_disk_hides_its_kept_data_and_gives_up_the_oldest():
    if os.geteuid() != 0:
        print("     skipped: only root can mount a disk")
        return
    with small_disk(8) as root:
        scalars = [{"name": name, "type": "SCALAR", "scalar": {"value": value}} for name, value in (("cpus", 2), ("mem", 1024), ("disk", 8))]
        scalars[2]["disk"] = {"source": {"type": "MOUNT", "mount": {"root": str(root)}}}
        with Cluster(docker="", resources=json.dumps(scalars)) as c:
            for count, word in enumerate(("first", "second", "third"), 1):
                deploy(c, app("/db", word, size=8, kind="mount"), [word])
                c.accepted("DELETE", "/v2/apps/db")
                kept = wait_kept(c, count)
                c.wait_quiet()
            check("several volumes" in muster(c, "volume", "restore", "db", code=USAGE), "the user must choose among several kept volumes")
            c.accepted("POST", "/v2/apps", app("/db", "last", size=8, kind="mount", instances=0))
            muster(c, "volume", "restore", kept[1]["id"])
            check("is being restored" in muster(c, "volume", "delete", kept[1]["id"], code=None), "a volume is not deleted under a restore")
            c.accepted("PUT", "/v2/apps/db", {"instances": 1})
            sees(c, "db", ["second", "last"])

            (root / f".kept-{kept[0]['id']}" / "big").write_bytes(b"x" * (7900 << 10))
            wait(lambda: not (root / f".kept-{kept[0]['id']}").exists(), "the oldest kept volume makes room")
            check(wait_kept(c, 1) == [kept[2]], "the younger one stays")
            lines = [line for line in c.processes[0].log.read_text().splitlines() if "destroyed early" in line]
            check(len(lines) == 1 and f"volume={kept[0]['id']} app=/db" in lines[0], "a warning names the volume", lines)
            metrics = request(c.agent_port, "GET", "/metrics/snapshot")[2]
            check((metrics["slave/volumes_evicted"], metrics["slave/volumes_kept"]) == (1, 1), "the metrics count it", metrics)


def the_data_stays_on_a_disk_that_is_mounted_at_volumes():
    if os.geteuid() != 0:
        print("     skipped: only root can mount a disk")
        return
    with small_disk(64) as work, small_disk(8) as root:
        (work / "volumes").mkdir()
        subprocess.run(["mount", "--bind", root, work / "volumes"], check=True)
        with Cluster(docker="", work_dir=work) as c:
            c.accepted("POST", "/v2/apps", app("/db", "old"))
            wait(lambda: [p for p in cluster.paths(root, "roles/*/*/log") if p.read_text()], "the task has written")
            c.accepted("DELETE", "/v2/apps/db")
            wait_kept(c, 1)
            c.accepted("POST", "/v2/apps", app("/db", "new", instances=0))
            muster(c, "volume", "restore", "db")
            c.accepted("PUT", "/v2/apps/db", {"instances": 1})
            wait(lambda: [p.read_text() for p in cluster.paths(root, "roles/*/*/log")] == ["old\nnew\n"], "the app has its data again")
            c.accepted("DELETE", "/v2/apps/db")
            kept = wait(lambda: cluster.paths(root, "kept/*"), "the data is kept again")[0]
            (kept / "big").write_bytes(b"x" * (7900 << 10))
            wait(lambda: not kept.exists(), "the kept volume makes room on its own disk")


def old_sandboxes_go_before_kept_volumes():
    if os.geteuid() != 0:
        print("     skipped: only root can mount a disk")
        return
    # The agent measures the disk for its sandboxes less often than for its kept volumes.
    with small_disk(64) as root, Cluster(docker="", work_dir=root, agent_flags=["--disk_watch_interval=4secs"]) as c:
        c.accepted("POST", "/v2/apps", app("/db", "old"))
        (seen,) = wait(lambda: cluster.paths(root, "slaves/*/frameworks/*/executors/*/runs/*-*/seen"), "the task has written")
        c.accepted("DELETE", "/v2/apps/db?force=true")
        kept = wait_kept(c, 1)
        (seen.parent / "big").write_bytes(b"x" * (shutil.disk_usage(root).free - (2 << 20)))
        wait(lambda: not seen.parent.exists(), "the sandbox makes room")
        check(volumes(c, "kept") == kept, "the kept volume stays")
        (root / "big").write_bytes(b"x" * (shutil.disk_usage(root).free - (2 << 20)))
        wait_kept(c, 0)


if __name__ == "__main__":
    cluster.main(the_manual_brings_a_deleted_database_back, every_kind_of_deletion_keeps_the_data, a_volume_of_an_operator_is_listed_and_destroyed_at_once,
                 a_filter_lists_the_used_and_kept_volumes_of_a_group,
                 the_data_goes_when_its_time_is_over, a_deletion_warns_if_nothing_is_kept, a_separate_scheduler_says_that_it_keeps_nothing,
                 a_mount_disk_hides_its_kept_data_and_gives_up_the_oldest, the_data_stays_on_a_disk_that_is_mounted_at_volumes, old_sandboxes_go_before_kept_volumes,
                 a_restore_needs_the_right_to_both_apps_and_one_instance_to_replace, the_copy_of_a_failed_move_is_not_taken_for_the_data)
