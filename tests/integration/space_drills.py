"""Drills with fixed steps on three hosts: a flood of logs on a small disk, a full backup target, and a shutdown of all hosts. Run under with-dockerd."""
import json
import os
import pathlib
import shutil
import signal

import cluster
from both_servers import run
from cluster import Cluster, check, wait
from volume_kit import Postgres, postgres_app, site, volume
from volume_story import sftp_server

DISK_MB = 128
NEVER = "0 0 29 2 *"


def hosts_of(s, app):
    return [task["host"] for task in s.json("task", "list", app)["tasks"] if task["state"] == "running"]


def a_database_never_fails_a_write_beside_a_flood_of_logs():
    with site(disk_mb=DISK_MB) as s, Postgres() as writer:
        s.apply(postgres_app())
        first, host = min(writer.goes_on()), s.host_of("/shop/db")
        s.apply({"id": "/other/talker", "cpus": 0.1, "mem": 256, "constraints": [["hostname", "IS", host]],
                 "cmd": f"yes $(printf %0200d 0) | head -c {10 * DISK_MB}M; touch done; exec sleep 1000"})
        [done] = wait(lambda: cluster.paths(s.root / host, "agent/slaves/*/frameworks/*/executors/other_talker.*/runs/*-*/done"), "the flood is over", 900)
        wait(lambda: done.with_name("stdout").stat().st_size >= 10 * DISK_MB << 20, "the log has taken all of it")
        numbers = writer.goes_on()
        failed = set(range(first, max(numbers))) - numbers
        check(not failed and numbers <= writer.rows(), "the database has taken every row", sorted(failed))


def a_full_target_takes_backups_again_with_a_lower_keep():
    def define(last):
        s.apply({"id": "/files", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "container": {"type": "MESOS", "volumes": [volume()]},
                 "backup": {"to": "small", "schedule": NEVER, "keep": {"last": last}, "verify": {"schedule": NEVER}}})

    def file():
        return s.directory(s.volumes("/files")[0]) / "file"

    def back_up(megabytes, code=0):
        file().write_bytes(os.urandom(megabytes << 20))
        return s.run("volume", "backup", "files", code=code)

    def backups():
        return [one["id"] for one in s.json("volume", "backups", "files")["instances"][0]["backups"]]

    with site() as s, sftp_server(s.root / "sftp"):
        (store := s.root / "store").mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=70m", "none", store)
        s.run("backup", "target", "add", "small", f"sftp://root@127.0.0.1:2222/{store}", f"--login={s.root}/sftp/backup-key")
        define(last=5)
        back_up(16)
        s.wait_for_proof("/files")
        for _ in range(2):
            back_up(16)
        before, free = backups(), shutil.disk_usage(store).free
        check("full" in back_up(30, code=1) and backups() == before, "the backups that keep holds stay")
        check(shutil.disk_usage(store).free > free - (1 << 20), "the parts of the upload are gone")

        define(last=1)
        back_up(30)
        check(backups()[1:] == before[2:], "the new backup and the tested one are left", before, backups())
        saved = file().read_bytes()
        file().unlink()
        s.run("volume", "restore", "files", "--backup=latest")
        check(file().read_bytes() == saved, "the restore has each byte")


def all_hosts_shut_down_and_return_one_after_the_other():
    with site() as s, Postgres() as writer:
        s.apply(postgres_app(), {"id": "/shop/web", "cmd": "exec sleep 1000", "instances": 3, "cpus": 0.1, "mem": 32})
        writer.goes_on()
        early, *late = sorted(s.hosts, key=lambda name: name == s.host_of("/shop/db"))
        for name in s.hosts:
            s.processes[name].popen.send_signal(signal.SIGUSR2)
        wait(lambda: not any(s.processes[name].alive() for name in s.hosts), "the agents end", 300)
        check(s.processes["master"].stop() == 0, "the master stops in order")
        check(not list(s.root.glob("*/agent/volumes/roles/*/*/pg/postmaster.pid")), "the database has stopped cleanly")

        for name in "master", early:
            s.processes[name].start()
        wait(s.answers, "the master answers")
        wait(lambda: hosts_of(s, "shop/web") == [early] * 3, "the first host gets all replicas", 300, every=1)
        for name in late:
            s.processes[name].start()
        check(writer.goes_on() <= writer.rows(), "the database has every row")
        wait(lambda: len(hosts := hosts_of(s, "shop/web")) == 3 and len(set(hosts)) > 1, "the replicas spread without a command", 300, every=1)


def the_engine_bounds_its_copy_of_a_log_and_its_rotations_lose_nothing():
    """Each burst waits until the agent has copied the last one. The engine rotates its log about once for each."""
    bursts, lines = 12, 2000
    talk = f"for b in $(seq {bursts}); do until [ -e $MESOS_SANDBOX/go$b ]; do sleep 0.1; done; seq $((b * {lines})) $((b * {lines} + {lines - 1})) | sed s/$/.$(printf %0990d 0)/; done"
    options = [{"key": "log-opt", "value": value} for value in ("max-size=2500k", "max-file=2")]
    with Cluster() as c:
        c.accepted("POST", "/v2/apps", {"id": "talker", "cmd": talk + "; exec sleep 1000", "cpus": 0.5, "mem": 64,
                                        "container": {"type": "DOCKER", "docker": {"image": "busybox", "parameters": options}}})
        c.wait_running("talker", 1)
        [log] = cluster.paths(c.dir, "*/slaves/*/frameworks/*/executors/talker.*/runs/*-*/stdout")
        for burst in range(1, bursts + 1):
            log.with_name(f"go{burst}").touch()
            wanted = list(range(burst * lines, (burst + 1) * lines))

            def numbers():
                return [int(word) for line in log.read_bytes().splitlines() if (word := line.partition(b".")[0]).isdigit() and int(word) >= wanted[0] - 500]
            seen = wait(lambda: (found := numbers())[-1:] == wanted[-1:] and found, "the burst's last line arrives")
            check(seen[-lines:] == wanted and len(seen) == len(set(seen)), f"burst {burst} has each line once", len(seen))
        [container] = cluster.docker_containers()
        engines = pathlib.Path(cluster.DOCKER_SOCKET).parent / "data/containers" / container["Id"]
        check(0 < sum(path.stat().st_size for path in engines.glob("*.log*")) < 6 << 20, "the engine's copy is bounded", json.dumps(container))


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    cluster.main(a_database_never_fails_a_write_beside_a_flood_of_logs, a_full_target_takes_backups_again_with_a_lower_keep,
                 all_hosts_shut_down_and_return_one_after_the_other, the_engine_bounds_its_copy_of_a_log_and_its_rotations_lose_nothing)
