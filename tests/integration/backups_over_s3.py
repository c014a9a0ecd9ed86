"""Backups in a strict and slow bucket: the restored bytes, the number of requests, refusals, and restic's cache."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from unittest import mock

import cluster
from backup_contents import BACKUP, define, folder, instance, muster
from cluster import check, wait
from lost_cluster import Steps
from s3_kit import KEYS, SECRET, Bucket, fill_folders, tree_of
from swift_kit import LOGIN, swift

FOLDERS = 200


def restic_is_before(minor):
    return tuple(map(int, subprocess.check_output(["restic", "version"], text=True).split()[1].split(".")[:2])) < (0, minor)


@contextlib.contextmanager
def bucket(**options):
    with tempfile.TemporaryDirectory() as name, mock.patch.dict(os.environ, MUSTER_TEST_S3_FOLDER=name), Bucket(pathlib.Path(name), **options) as b:
        yield b, Steps(pathlib.Path(name)), {"url": b.url, "login": KEYS}


def caches(top):
    return cluster.files_below(top, "CACHEDIR.TAG")


def a_restore_has_each_byte_and_a_trial_sees_damage():
    with bucket(page=3) as (b, _, _), cluster.Cluster(docker="") as c:
        (c.dir / "login").write_text(KEYS)
        muster(c, "backup", "target", "add", "safe", b.url, f"--login={c.dir}/login")
        define(c, ["data"], BACKUP)
        data = folder(c, "data")
        fill_folders(data, FOLDERS)
        (data / "large").write_bytes(os.urandom(500000))
        (data / "link").symlink_to("grüße")
        saved = tree_of(data)
        os.symlink(b"gr\xfc\xdfe", bytes(data / "latin"))
        backup = muster(c, "volume", "backup", "db")
        check(wait(lambda: instance(c).get("trial"), "the first backup has had its trial")["ok"], "the trial passes", instance(c))

        (data / "large").write_bytes(b"later")
        b.requests.clear()
        restore = muster(c, "volume", "restore", "db", "--backup=latest")
        check(0 < sum(key.startswith("volumes/") for _, key in b.requests) < FOLDERS / 4, "the restore does not ask for each folder", b.requests)
        restored = tree_of(folder(c, "data"))
        is_changed = os.fsencode(restored.pop(pathlib.Path("latin"))) != b"gr\xfc\xdfe"
        check(restored == saved, "the restore has each byte")
        check(("not UTF-8" in backup) == ("not UTF-8" in restore) == is_changed, "both commands warn if restic changes a link", is_changed, backup, restore)
        check(not caches(c.dir), "no cache is left", caches(c.dir))

        # Of the two packs, the smaller has the folders. The trial and the restore have had it in their caches.
        pack = min(b.objects("volumes/db.0/data"), key=lambda path: path.stat().st_size)
        pack.write_bytes(bytes(pack.stat().st_size))
        check("damaged" in muster(c, "volume", "verify", "db", code=1), "the next trial sees the damage")
        check(not caches(c.dir), "a failure leaves no cache", caches(c.dir))


def refusals_name_their_cause():
    with bucket(delay=0) as (b, s, target):
        b.only_below = "team/"
        s.run("check", restic_is_before(15) and "s3:ListBucket for the whole bucket", repository={**target, "url": b.url + "/team"})
        if restic_is_before(17):  # later versions repeat such requests until their time is over
            b.only_below = ""
            s.run("check", "refuses the login", repository={**target, "login": KEYS.replace(SECRET, "other")})
            b.clock_ahead = 3600
            s.run("check", "clock differs", repository=target)


def sftp_is_kept_alive():
    with tempfile.TemporaryDirectory() as name:
        ssh = pathlib.Path(name, "ssh")
        ssh.write_text(f'#!/bin/sh\n{shutil.which("ssh")} -G "$@" >{name}/settings\n')
        ssh.chmod(0o755)
        with mock.patch.dict(os.environ, PATH=os.environ["PATH"].replace(":", f":{name}:", 1)):  # behind the wrapper of restic
            Steps(ssh.parent).run("check", "restic has failed", repository={"url": "sftp:me@127.0.0.1:x", "login": "-----BEGIN"})
        check("serveraliveinterval 60\n" in ssh.with_name("settings").read_text(), "ssh sends keep-alives")


@contextlib.contextmanager
def tight_disk(path):
    """100 KB may be written before less than a sixteenth is free."""
    path.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m", "tight", path], check=True)
    try:
        (path / "ballast").write_bytes(bytes((30 << 20) - 100000))
        yield path
    finally:
        subprocess.run(["umount", "-l", path], check=True)


def a_cache_gives_way_on_a_tight_disk():
    with bucket(delay=0) as (b, s, target), tight_disk(s.root / "tight") as tight:
        # These names take no room on that disk, but 200 KB in a cache.
        source = s.root / "source/volumes/data"
        fill_folders(source, 1)
        for n in range(FOLDERS * 8):
            (source / f"{n % FOLDERS}").mkdir(exist_ok=True)
            (source / f"{n % FOLDERS}" / os.urandom(120).hex()).touch()
        (source / "link").symlink_to("0")
        for _ in range(3):
            (source / "large").write_bytes(os.urandom(20000))
            s.run("upload", repository=target, dir=str(s.root / "source"), directories={"data": str(source)}, keep={"last": 2})
        b.requests.clear()
        left = s.run("forget", repository=target, dir=str(s.root / "source"), keep={"last": 2})["snapshots"]
        check(sorted(one["id"] for one in left) == sorted(path.name[:8] for path in b.objects("volumes/db.0/snapshots")) and len(left) == 2, "two backups stay", left)
        check(b.requests.count(("GET", "volumes/db.0/config")) == 1, "the upload's list spares a start of restic", b.requests)
        check(len(b.requests) < FOLDERS / 2 and not caches(s.root), "pruning does not ask for each folder, and leaves no cache", b.requests)

        overdue = []

        def hold_while_short(key):
            """So restic cannot finish while its cache keeps the disk too full."""
            ends = time.monotonic() + 60
            while "/locks/" not in key and shutil.disk_usage(tight).free < 2 << 20 and not overdue:
                overdue.extend([key] if time.monotonic() > ends else [])
                time.sleep(0.05)

        def run_on_tight_disk(step, **order):
            b.requests.clear()
            s.run(step, place=tight, repository=target, **order)
            check(not overdue and len(b.requests) > FOLDERS and not caches(tight), f"{step} has gone on without its cache", overdue, len(b.requests))

        b.before = hold_while_short
        run_on_tight_disk("download", snapshot="latest", directories={"data": str(tight / "data")})
        check(tree_of(tight / "data") == tree_of(source), "the restore is whole")
        shutil.rmtree(tight / "data")
        before = sum(path.stat().st_size for path in b.objects("volumes/db.0/data"))
        run_on_tight_disk("forget", keep={"last": 1})
        check(sum(path.stat().st_size for path in b.objects("volumes/db.0/data")) <= before - 20000, "the pruning has freed the old file")


def a_real_server_gives_each_byte_back():
    with tempfile.TemporaryDirectory() as name, swift(pathlib.Path(name)) as url, mock.patch.dict(os.environ, SSL_CERT_FILE=f"{name}/cert.pem"):
        s, target, data = Steps(pathlib.Path(name)), {"url": url, "login": LOGIN}, os.urandom(3 << 20)
        s.run("check", repository=target)
        for content in b"old", data:
            s.run("upload", data=content, repository=target)
        check(len(s.run("forget", repository=target, keep={"last": 1})["snapshots"]) == 1, "the old backup is pruned")
        s.run("download", repository=target, snapshot="latest")
        check((s.volume / "file").read_bytes() == data, "the restore has each byte")
        if restic_is_before(17):
            s.run("check", "refuses the login", repository={**target, "login": LOGIN.replace(SECRET, "other")})


if __name__ == "__main__":
    if os.geteuid() != 0:
        sys.exit(77)
    cluster.use_cheaper_programs()
    cluster.main(a_restore_has_each_byte_and_a_trial_sees_damage, refusals_name_their_cause, sftp_is_kept_alive, a_cache_gives_way_on_a_tight_disk,
                 *cluster.if_long(a_real_server_gives_each_byte_back))
