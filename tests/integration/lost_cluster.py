"""Targets of backups: restic's steps with their failures, and the commands of docs/how-to/disaster-recovery.md."""
import contextlib
import http.server
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading

import cluster
import fake_systemd
from changing_masters import call
from cluster import check, wait
from ha_images import Image, site_files
from howto import Page
from volume_story import sftp_server

KEYS = "# S3\r\nexport AWS_ACCESS_KEY_ID='the-key-id' \r\n \r\nAWS_SECRET_ACCESS_KEY=the-secret"
NAME = "da,t[a*"
PROGRAM = pathlib.Path(cluster.MUSTER).with_name("muster-volume")


class Steps:
    """Runs muster-volume as an agent does, with a new scratch for each step."""

    def __init__(self, root):
        self.root, self.target = root, root / "target"
        self.path = self.target / "volumes/db.0"

    def run(self, step, fails=None, data=None, place=None, prefix=(), repository=(), **order):
        scratch = pathlib.Path(tempfile.mkdtemp(dir=place or self.root))
        self.volume = scratch / "volumes" / NAME
        self.volume.parent.mkdir()
        if data:
            self.volume.mkdir(0o751)
            (self.volume / "file").write_bytes(data)
            (self.volume / "file").chmod(0)
        order = {"step": step, "dir": str(scratch), "directories": {NAME: str(self.volume)}, **order,
                 "repository": {"url": str(self.target), "name": "volumes/db.0", "password": "the-password", "origin": 1, **dict(repository)}}
        said = subprocess.run([*prefix, PROGRAM], input=json.dumps(order), stdout=subprocess.PIPE, text=True, timeout=180,
                              env={**os.environ, "RESTIC_PASSWORD_COMMAND": "false"}, check=False).stdout
        last = json.loads(said.splitlines()[-1])
        check(fails in last.get("reason", "") if fails else last["ok"], f"{step}: {fails or 'ok'}", last)
        check(not any(secret in said for secret in ("the-password", "the-key-id", "the-secret")), "no secret is shown", said)
        return last

    def restic(self, *words, prefix=(), **kw):
        return subprocess.Popen([*prefix, "restic", "--no-cache", "-q", "-r", self.path, *words], env={**os.environ, "RESTIC_PASSWORD": "the-password"}, **kw)


@contextlib.contextmanager
def small_disk(path, size="256k"):
    path.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "small", path], check=True)
    try:
        yield path
    finally:
        subprocess.run(["umount", "-l", path], check=True)


class Refuser(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        self.server.asked = self.path
        self.send_response(403)
        self.end_headers()
        self.wfile.write(b"<Error><Code>InvalidAccessKeyId</Code><Message>The Access Key Id the-key-id does not exist</Message></Error>")

    def do_HEAD(self):
        self.server.asked = self.path
        self.send_error(403)


def only_whole_snapshots_count_and_failures_have_reasons():
    with tempfile.TemporaryDirectory() as folder:
        s, big = Steps(pathlib.Path(folder)), os.urandom(1 << 20)
        s.target.mkdir()
        s.run("upload", "must be mounted", b"1")
        check(not list(s.target.iterdir()), "nothing is written into a bare mount point")
        (s.target / "cluster").mkdir()
        (s.target / "cluster/config").touch()
        proven, _, newest = (s.run("upload", data=data)["snapshot"] for data in (b"1", b"2", big))
        s.run("upload", "forbids the access", b"3", prefix=["setpriv", "--bounding-set=-dac_override,-dac_read_search"])
        other = s.run("upload", data=b"4", repository={"origin": 2})["snapshot"]

        with s.restic("backup", "--stdin", stdin=subprocess.PIPE) as writer:
            wait(lambda: list((s.path / "locks").glob("?" * 64)), "restic has a lock")
            s.run("forget", "is locked", keep={"last": 1})
            # This lock keeps the program from forgetting its partial snapshot.
            s.run("upload", "forbids the access", b"5", prefix=["setpriv", "--bounding-set=-dac_override,-dac_read_search"])
            writer.send_signal(signal.SIGKILL)
        s.run("download", "lacks files", snapshot="latest")
        check(s.run("download", snapshot="latest", repository={"origin": 2})["snapshot"] == other, "another cluster's snapshot is not the latest")
        got = s.run("download", snapshot=newest)
        check(got["snapshot"] == newest and (s.volume / "file").read_bytes() == big and s.volume.stat().st_mode & 0o777 == 0o751,
              "the snapshot before the partial one is whole", got)
        left = [one["id"] for one in s.run("forget", keep={"last": 2}, spare=proven)["snapshots"]]
        check(left[1:] == [other, newest, proven] and sorted(left) == sorted(f.name[:8] for f in (s.path / "snapshots").iterdir()), "a dead lock does not stop the retention", left)
        check(len(s.run("forget", keep={"last": 1}, repository={"origin": 2})["snapshots"]) == 4, "a cluster prunes only its own snapshots")

        s.restic("backup", "--host=muster-0000000000002", "--time=2099-01-01 00:00:00", __file__).wait()
        s.run("upload", "dated 2099", b"6", repository={"origin": 2})
        s.run("delete", "another cluster", snapshot=other, force=True)
        s.run("upload", "password is wrong", b"6", repository={"password": "other"})
        with small_disk(s.root / "small") as small:
            s.run("download", "too full", place=small, snapshot=newest[:6])
            shutil.copytree(s.target, small / "t", ignore=shutil.ignore_patterns("data", "index", "snapshots", ".muster-reserve"))
            s.run("upload", "is full", big, repository={"url": str(small / "t")})
        pack = max((s.path / "data").glob("*/*"), key=lambda f: f.stat().st_size)
        pack.write_bytes(bytes(100) + pack.read_bytes()[100:])
        s.run("download", "damaged", snapshot=newest)
        check(not list(s.volume.parent.iterdir()), "a failed download leaves nothing")
        next((s.path / "snapshots").glob(newest + "*")).write_bytes(bytes(300))
        s.run("download", "damaged", snapshot="latest")

        with socket.create_server(("127.0.0.1", 0)) as silent, http.server.HTTPServer(("127.0.0.1", 0), Refuser) as refuser:
            threading.Thread(target=refuser.serve_forever, daemon=True).start()
            s.run("upload", "is unresponsive", b"7", repository={"url": f"s3:http://127.0.0.1:{silent.getsockname()[1]}/bucket", "login": KEYS}, silenceMs=1000)
            s.run("upload", "refuses the login", b"7", repository={"url": f"s3:http://127.0.0.1:{refuser.server_port}/bucket", "login": KEYS}, silenceMs=20000)
            s.run("upload", "refuses the login", b"7", repository={"url": f"s3:http://127.0.0.1:{refuser.server_port}/bucket/", "login": KEYS + "\nAWS_DEFAULT_REGION=r"})
            # restic 0.14 lists the folder, and 0.18 asks for one file.
            check("prefix=volumes" in refuser.asked or refuser.asked == "/bucket/volumes/db.0/config", "a slash at the end of the URL changes no object's name", refuser.asked)
            refuser.shutdown()


def a_full_target_heals():
    """restic's packs have 16 MB, so an upload of 30 MB that fails leaves one."""
    def stored():
        return {f.name[:8] for f in (s.path / "snapshots").iterdir()}

    with tempfile.TemporaryDirectory() as folder, small_disk(pathlib.Path(folder, "target"), "70m"):
        s = Steps(pathlib.Path(folder))
        (s.target / "cluster").mkdir()
        (s.target / "cluster/config").touch()
        other = s.run("upload", data=b"1", repository={"origin": 2})["snapshot"]
        proven = s.run("upload", data=b"2")["snapshot"]
        _, last = (s.run("upload", data=os.urandom(size << 20)) for size in (32, 14))
        before, free, data = stored(), shutil.disk_usage(s.target).free, os.urandom(30 << 20)
        order = {"keep": {"last": 1}, "spare": proven, "judged": last["snapshots"][0]["time"]}
        s.run("upload", "is full", data, **order)
        check(stored() == before and shutil.disk_usage(s.target).free >= free - (1 << 20), "without the leader's consent, only the parts of the upload go")

        subprocess.run(["sh", "-c", 'cat /dev/zero >"$0" 2>/dev/null', s.target / "filler"], check=False)
        failed = s.run("upload", "is full", os.urandom(40 << 20), scope=2, **order)
        check("muster volume forget" in failed["reason"], "the error names a way out", failed)
        check(stored() == {other, proven, last["snapshot"]} == {one["id"] for one in failed["snapshots"]}, "a target without a free byte is pruned", failed)
        s.run("upload", data=data, scope=2, **order)
        s.run("download", snapshot="latest")
        check((s.volume / "file").read_bytes() == data and s.restic("check", "--read-data").wait() == 0, "the backups are whole")


def a_lock_gives_way_only_if_its_holder_is_gone():
    """A new namespace stands for a new boot, in which another program has the holder's pid."""
    @contextlib.contextmanager
    def exclusive_lock(prefix=()):
        with s.restic("key", "passwd", prefix=prefix, stdin=subprocess.PIPE) as holder:
            try:
                wait(lambda: list((s.path / "locks").glob("?" * 64)), "restic has a lock")
                yield
            finally:
                holder.kill()

    boot = ["unshare", "--pid", "--mount-proc", "--kill-child"]
    with tempfile.TemporaryDirectory() as folder:
        s = Steps(pathlib.Path(folder))
        (s.target / "cluster").mkdir(parents=True)
        (s.target / "cluster/config").touch()
        s.run("upload", data=b"1")
        with exclusive_lock():
            s.run("upload", "is locked", b"2")
        s.run("upload", data=b"3")
        with exclusive_lock(boot):
            pass
        s.run("upload", "is locked", b"4", prefix=[*boot, "--uts", "sh", "-c", 'hostname other && exec "$0"'])
        s.run("upload", data=b"5", prefix=boot)


def a_stopped_step_leaves_no_lock():
    """Another host could not tell that the lock is dead, and would wait for 30 minutes."""
    with tempfile.TemporaryDirectory() as folder, sftp_server(pathlib.Path(folder, "sftp")):
        s = Steps(pathlib.Path(folder))
        repository = {"url": f"sftp://root@127.0.0.1:2222/{s.target}", "name": "volumes/db.0", "password": "the-password", "origin": 1,
                      "login": (s.root / "sftp/backup-key").read_text()}
        repository["hostKey"] = s.run("check", repository=repository)["hostKey"]
        s.volume.mkdir()
        with open(s.volume / "endless", "wb") as file:
            file.truncate(1 << 40)
        order = {"step": "upload", "dir": str(s.volume.parents[1]), "directories": {NAME: str(s.volume)}, "repository": repository}
        with subprocess.Popen([PROGRAM], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as step:
            step.stdin.write(json.dumps(order))
            step.stdin.close()
            try:
                check(any("has saved" in line for line in step.stdout) and list((s.path / "locks").iterdir()), "restic works, and has a lock")
            finally:
                step.terminate()
                step.stdout.read()
        check(not list((s.path / "locks").iterdir()), "the lock is gone")


def says(host, command, text, code=0):
    said = host.run(command, code=code)
    check(text in said and "the-secret" not in said, f"'{command}' says {text!r}", said)
    return said


def fill(old, url):
    """Give the cluster one of everything, and save it."""
    old.run("muster init --start")
    for words, text in (("sftp://me:the-secret@127.0.0.1//x", "the URL must"), ("sftp:-oX@127.0.0.1:x", "the URL must"), ("rclone:x:y", "the URL must"),
                        ("s3:http://127.0.0.1:1/bucket", "S3 needs"), (f"{url}/none", "must be mounted")):
        says(old, f"! muster backup target add offsite {words}", text)
    password = says(old, Page("backup.md").commands("target add"), " ago ").split()[1]
    pathlib.Path("password").write_text(password + "\r\n", "utf-8-sig")
    for method, path in ("GET", "targets"), ("PUT", "targets/x"), ("DELETE", "targets/offsite"), ("POST", "recovery"):
        check(call(old, method, "/muster/backups/" + path, login="agent.json")[0] == 403, f"an agent's credential cannot {method} {path}")

    def ask(method, path, body):
        status, answer = call(old, method, path, body)
        return status, {}, answer
    web = site_files("shop/web").push(ask).mounted_in(Image("shop/web", b"page").push(ask).app("/shop/web"))
    db = {"id": "/shop/db", "cmd": "echo $WORD >>data/rows; echo rows: $(cat data/rows); exec sleep 1000", "cpus": 0.1, "mem": 32, "backup": {"to": "offsite"},
          "env": {"WORD": {"secret": "s"}}, "secrets": {"s": {"source": "shop/word"}},
          "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}
    pathlib.Path("apps.json").write_text(json.dumps([db, {**web, "instances": 0}]))
    old.run("echo sesame | muster secret set shop/word; muster app create apps.json; muster job create --name tidy -- true")
    wait(lambda: "rows: sesame" in old.run("muster app logs shop/db", code=None), "the app has written")
    old.run("muster secret key rotate")
    says(old, "! muster backup target remove offsite", "/shop/db names")
    (scratch := old.root / "master/backup_targets").rename(scratch.with_name("aside"))
    scratch.touch()
    says(old, "muster volume backup shop/db", "does not have the cluster's present state")
    scratch.unlink()
    [backup] = old.ask("volume backup shop/db")["operations"]
    check(old.ask("backup target list")["targets"][0]["saved"] >= backup["ended"], "the command has waited for the save of the cluster", backup)
    check(old.run(f"grep -srlF -D skip {password} {old.root} || true") == "", "no log and no stored file has the password")


def everything_comes_back_from_the_target():
    page = Page("disaster-recovery.md")
    with fake_systemd.site() as site, contextlib.chdir(site.dir):
        url = site.dir / "target"
        url.mkdir()
        old, new = site.add("host1", 1), site.add("host1", 2)
        for host in old, new:
            host.env.update(URL=str(url), RESTIC_CACHE_DIR=str(site.dir / "cache"))
        fill(old, url)
        site.destroy(old)
        new.run(page.block("restic restore"))
        check((site.dir / "restored/volumes/data/rows").read_text() == "sesame\n", "plain restic reads the volume")
        new.run(page.block("backup recover"))
        new.run(page.block("volume restore"))
        wait(lambda: "rows: sesame sesame" in new.run("muster app logs shop/db", code=None), "the app has its data and its secret")
        new.run("muster app scale shop/web 1; muster job show tidy; echo x | muster secret set other")
        site.destroy(new)

        empty = site.add("host3", 3)
        empty.run("muster init --start")
        says(empty, f"! muster backup target add mine {url}", "password is wrong")
        empty.run(f"muster backup target add mine {url} --password-file=password")
        says(empty, "muster backup target remove mine; muster backup target list", "no target")
        recover = f"muster backup recover {url} --password-file=password --gone"
        choice = says(empty, f"! {recover}", "apps: 2)").split(" or ")[1].split()[0]
        moved = url.rename(site.dir / "moved")
        says(empty, f"{recover.replace(str(url), str(moved))} {choice} --replace; muster backup target list", f"offsite  {moved}")
        moved.rename("unmounted")
        moved.mkdir()
        says(empty, f"! muster backup target add offsite {moved}", "backups are missing")
        empty.run(f"mkdir second; muster backup target add another {site.dir}/second; systemctl restart muster-master")
        said = wait(lambda: "was not saved" in (text := empty.run("muster status", code=None)) and text, "the status names a failed save", every=0.5)
        check("must be mounted" in said and "another backup" not in said, "the saves to two targets take turns", said)


if __name__ == "__main__":
    if os.geteuid() != 0:
        sys.exit(77)
    cluster.use_cheaper_programs()
    cluster.main(only_whole_snapshots_count_and_failures_have_reasons, a_full_target_heals, a_lock_gives_way_only_if_its_holder_is_gone,
                 a_stopped_step_leaves_no_lock, everything_comes_back_from_the_target)
