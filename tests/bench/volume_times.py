"""A backup, a restore and a move of PostgreSQL under light load in a secure cluster, beside rsync and restic by hand. Runs inside `tests/integration/with-own-network`."""
import contextlib
import datetime
import os
import re
import shutil
import subprocess
import threading
import time

from both_servers import POSTGRES, run as command
from cluster import check, wait
from s3_kit import KEYS, Bucket, fill_folders, tree_of
from volume_kit import ADDRESSES, Postgres, postgres_app, site, volume

APP, RARELY = "/shop/db", "0 0 29 2 *"


def timed(work):
    os.sync()  # no measurement pays for the writes before it
    begun = time.monotonic()
    work()
    return time.monotonic() - begun


def pause_during(client, work):
    """(the result of work(), the longest time between two acknowledged rows)"""
    os.sync()
    first = len(client.goes_on()) - 1
    result = work()
    client.goes_on()
    times = [at for _, at in client.acknowledged[first:]]
    return result, max(b - a for a, b in zip(times, times[1:]))


@contextlib.contextmanager
def changing_the_large_table(client):
    """Change one row each second, and make PostgreSQL write it to the table's file."""
    over, changes = threading.Event(), []

    def change():
        while not over.wait(1):
            update = f"update pgbench_accounts set abalance = abalance + 1 where aid = {1 + 1000 * len(changes)}"
            words = [f"{POSTGRES}/bin/psql", "-v", "ON_ERROR_STOP=1", "-h", client.address, "-U", "postgres", "-c", update, "-c", "checkpoint"]
            changes.append(subprocess.run(words, capture_output=True).returncode)
    thread = threading.Thread(target=change)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
    check(0 in changes, "the large table has changed")


def by_hand(data, folder):
    """The seconds of a first backup and of a restore. Like Muster, it copies twice, and verifies and syncs what it restores."""
    folder.mkdir()
    (folder / "password").write_text("bench")
    restic = ["restic", "-q", "-r", folder / "store", "--password-file", folder / "password", "--cache-dir", folder / "cache"]
    rsync = ["rsync", "-aHAXS", "--numeric-ids", "--delete", "--modify-window=-1", f"{data}/", folder / "copy"]
    backup = [rsync, rsync, [*restic, "init"], [*restic, "backup", folder / "copy"], ["rm", "-r", folder / "copy"]]
    restore = [[*restic, "restore", "latest", "--verify", "--target", folder / "back"], ["sync", "-f", folder]]
    seconds = [timed(lambda: [command(*words) for words in steps]) for steps in (backup, restore)]
    shutil.rmtree(folder)
    return seconds


def run(table, quick):
    os.environ["MUSTER_LONG_TURN"] = "3ms"
    with site() as s, Postgres() as client:
        (s.root / "target").mkdir()
        s.run("backup", "target", "add", "bench", s.root / "target")
        s.apply({**postgres_app(4000, ""), "mem": 2048, "backup": {"to": "bench", "schedule": RARELY, "verify": {"schedule": RARELY}}})
        client.goes_on()
        # A small log, so that the tables make up the size. Each unit of pgbench has 15 MB.
        for statement in "alter system set max_wal_size = '80MB'", "select pg_reload_conf()":
            client.ask(statement)
        command(f"{POSTGRES}/bin/pgbench", "-iq", "-s", "2" if quick else "62", "-h", client.address, "-U", "postgres", "postgres")
        client.ask("checkpoint")
        data = s.directory(s.volumes(APP)[0])
        size = f"{command('du', '-sm', data).split()[0]} MB"
        bare_backup, bare_restore = by_hand(data, s.root / "bare")
        logs = {s.processes[host].log: s.processes[host].log.stat().st_size for host in ADDRESSES}

        def ratio(name, took, bare):
            table.row(f"{name} of PostgreSQL, over the bare programs", f"{took / bare:.2f} x", "< 1.3 x", f"{took:.1f} s, by hand {bare:.1f} s, {size}")
        saved = client.goes_on()
        took, pause = pause_during(client, lambda: timed(lambda: s.run("volume", "backup", APP)))
        ratio("a backup", took, bare_backup)
        table.row("a client's longest wait during a backup with freeze", f"{pause:.2f} s", "< 2 s", f"frozen for {s.volumes(APP)[0]['backup']['last']['pauseMs']} ms")

        s.wait_for_proof(APP)
        _, own = pause_during(client, lambda: s.run("app", "restart", APP))
        took, pause = pause_during(client, lambda: timed(lambda: s.run("volume", "move", APP)))
        check(client.goes_on() <= client.rows(), "the move has lost no row")
        table.row("the same during a move, beyond a restart", f"{pause - own:.2f} s", "< 3 s", f"{pause:.2f} s, restart {own:.2f} s; the move takes {took:.1f} s")

        ratio("a restore", timed(lambda: s.run("volume", "restore", APP, "--backup=latest")), bare_restore)
        client.goes_on()
        check(saved <= client.rows(), "the restore has the rows from before the backup")
        with changing_the_large_table(client):
            _, pause = pause_during(client, lambda: s.run("volume", "backup", APP))
            table.row("the wait during a backup, while the large table changes", f"{pause:.2f} s", "< 2 s")
            _, pause = pause_during(client, lambda: s.run("volume", "move", APP))
            table.row("the wait during such a move, beyond a restart", f"{pause - own:.2f} s", "< 3 s")
        turns = [int(ms) for log, seen in logs.items() for ms in re.findall(rb"long turn of the event loop.*?processor_ms=(\d+)", log.read_bytes()[seen:])]
        table.row("the agents' longest turn meanwhile", f"{max(turns)} ms" if turns else "< 3 ms", "< 20 ms")


def distant_by_hand(data, folder, bucket, measured):
    """(seconds, requests) of a later backup, a trial and a restore. Each has an empty cache, as on a new host, and does the work that Muster does."""
    folder.mkdir()
    (folder / "password").write_text("bench")
    restic = ["env", *KEYS.split(), "restic", "-q", "-r", f"{bucket.url}/by-hand", "--password-file", folder / "password", "--cache-dir", folder / "cache"]
    rsync = ["rsync", "-aHAXS", "--numeric-ids", "--delete", "--modify-window=-1", f"{data}/", folder / "copy"]
    backup = [rsync, rsync, [*restic, "backup", "--force", folder / "copy"], [*restic, "forget", "--keep-last=3", "--prune"], ["rm", "-r", folder / "copy", folder / "cache"]]
    download = [*restic, "restore", "latest", "--verify", "--target", folder / "back"]
    trial = [download, ["rm", "-r", folder / "back", folder / "cache"]]
    for words in [*restic, "init"], *backup:
        command(*words)
    return [measured(lambda: [command(*words) for words in steps]) for steps in (backup, trial, [download, ["sync", "-f", folder]])]


def distant_target(table, quick):
    count = 500 if quick else 10000
    with site() as s, Bucket(s.root / "s3", delay=0.03) as bucket:
        def measured(work):
            bucket.requests.clear()
            return timed(work), sum(not key.startswith("cluster/") for _, key in bucket.requests)

        def is_saved():
            return not any(target.get("saving") for target in s.json("backup", "target", "list")["targets"])

        (s.root / "login").write_text(KEYS)
        s.run("backup", "target", "add", "bench", bucket.url, f"--login={s.root}/login")
        s.apply({"id": APP, "cmd": "exec sleep 9999", "cpus": 0.1, "mem": 32, "container": {"type": "MESOS", "volumes": [volume(500)]},
                 "backup": {"to": "bench", "schedule": RARELY, "verify": {"schedule": RARELY}}})
        data = s.directory(s.volumes(APP)[0])
        fill_folders(data, count)
        saved = tree_of(data)
        s.run("volume", "backup", APP)
        s.wait_for_proof(APP)
        bare = distant_by_hand(data, s.root / "bare", bucket, measured)
        for name, words, (bare_took, bare_requests) in zip(("a backup", "a trial", "a restore"), (["backup"], ["verify"], ["restore", "--backup=latest"]), bare):
            wait(is_saved, "the cluster's own save is over", 120, every=0.5)
            answers = []
            whole, requests = measured(lambda: answers.append(s.json("volume", words[0], APP, *words[1:])))
            took, remark = whole, ""
            if words == ["backup"]:  # the command also waits for the save of the cluster's state
                began, ended = (datetime.datetime.fromisoformat(answers[0]["operations"][0][key]) for key in ("began", "ended"))
                took, remark = (ended - began).total_seconds(), f"; {whole:.1f} s with the cluster's save"
            table.row(f"{name} of {count:,} folders at 30 ms, over restic by hand", f"{took / bare_took:.2f} x", "< 1.3 x",
                      f"{took:.1f} s and {requests} requests, by hand {bare_took:.1f} s and {bare_requests}{remark}")
        check(tree_of(s.directory(s.volumes(APP)[0])) == saved, "the restore has each file")
