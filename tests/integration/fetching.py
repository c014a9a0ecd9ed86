"""Files of tasks are fetched and unpacked as the task's user. Needs root, to have other users."""
import collections
import contextlib
import gzip
import http.server
import io
import os
import pathlib
import pwd
import shutil
import signal
import stat
import tarfile
import threading
import zipfile

import cluster
from cluster import Cluster, check, request, wait

SLEEP = {"cpus": 0.1, "mem": 32, "cmd": "sleep 1000", "backoffSeconds": 3600}


class Slow(http.server.BaseHTTPRequestHandler):
    """Sends one byte, and the rest when the test says so."""
    go_on = threading.Event()

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"1")
        self.go_on.wait(120)
        self.wfile.write(b"2")

    def log_message(self, *args):
        pass


class Served(http.server.BaseHTTPRequestHandler):
    """Sends server.files[path]. Paths below /unsized get no Content-Length. Those below /held stop after one byte until server.go_on is set."""

    def do_GET(self):
        self.server.asked[self.path] += 1
        data = self.server.files.get(self.path, b"")
        self.send_response(200 if self.path in self.server.files else 404)
        if not self.path.startswith("/unsized"):
            self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        with contextlib.suppress(OSError):  # tests kill fetchers
            self.wfile.write(data[:1])
            if self.path.startswith("/held"):
                self.server.go_on.wait(120)
            self.wfile.write(data[1:])

    def log_message(self, *args):
        pass


@contextlib.contextmanager
def serving(files):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Served) as server:
        server.files, server.asked, server.go_on, server.url = files, collections.Counter(), threading.Event(), f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server
        finally:
            server.go_on.set()
            server.shutdown()


def tar_of(name, kind=""):
    """An archive as `tar -C DIR .` makes it for the user 1500, with one file whose content is its name."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:" + kind) as tar:
        top, file = tarfile.TarInfo("."), tarfile.TarInfo("./" + name)
        top.type, top.mode, top.uid, top.gid = tarfile.DIRTYPE, 0o500, 1500, 1500
        file.size, file.mode, file.uid, file.gid, file.mtime = len(name), 0o4644, 1500, 1500, 4e9
        tar.addfile(top)
        tar.addfile(file, io.BytesIO(name.encode()))
    return out.getvalue()


def zip_of(*names):
    """An archive as from Windows. The content of each file is the last part of its name."""
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for name in names:
            info = zipfile.ZipInfo(name)
            info.create_system = 0 if name.isascii() else 3
            info.external_attr = 0o100644 << 16 if info.create_system else 0x20
            archive.writestr(info, name.replace("\\", "/").split("/")[-1])
    return out.getvalue()


def sandboxes(c, app, count=1):
    def running():
        check("lastTaskFailure" not in c.app(app), f"{app} does not fail", c.app(app).get("lastTaskFailure"))
        return len(c.running(app)) == count
    wait(running, f"{app} runs")
    return [pathlib.Path(c.executor_of(task["id"])["directory"]) for task in c.running(app)]


def make_archive(path, *members):
    """Each member is (name, type, mode, link name, content)."""
    with tarfile.open(path, "w") as tar:
        for name, kind, mode, link, content in members:
            info = tarfile.TarInfo(name)
            info.type, info.mode, info.linkname, info.size = kind, mode, link, len(content)
            info.devmajor, info.devminor = 1, 3  # /dev/null
            tar.addfile(info, io.BytesIO(content))
    path.chmod(0o644)
    return f"file://{path}"


def fetcher_of(c):
    """The fetcher that works below the cluster's directory: (process id, user id), or None."""
    for entry in pathlib.Path("/proc").iterdir():
        try:
            if entry.name.isdigit() and os.readlink(entry / "cwd").startswith(str(c.dir)) and \
                    (entry / "cmdline").read_bytes() == b"muster-fetcher\0":
                return int(entry.name), (entry / "status").read_text().split("\nUid:\t")[1].split()[0]
        except OSError:
            pass
    return None


def failure_of(c, app):
    return wait(lambda: (c.app(app["id"]) or {}).get("lastTaskFailure"), f"{app['id']} has failed")["message"]


def a_task_gets_only_files_that_its_user_may_read():
    with Cluster(docker="") as c:
        c.dir.chmod(0o755)
        secret = c.dir / "secret"
        secret.write_text("for root")
        secret.chmod(0o600)
        app = {**SLEEP, "uris": [str(secret)]}
        c.accepted("POST", "/v2/apps", {**app, "id": "guest", "user": "nobody"})
        message = failure_of(c, {"id": "guest"})
        check(f"fetch '{secret}'" in message and "the task's user may not read it" in message, "the message says that the user may not read the file", message)
        c.accepted("POST", "/v2/apps", {**app, "id": "owner"})
        task = c.wait_running("owner", 1)[0]["id"]
        check(c.read_sandbox(task, "secret") == "for root", "a task of root gets the file")


def an_archive_writes_only_what_its_user_may_write():
    with Cluster(docker="") as c:
        c.dir.chmod(0o755)
        target = c.dir / "target"
        target.mkdir()
        regular, link = tarfile.REGTYPE, tarfile.SYMTYPE
        up = "../" * 20
        archives = {
            "dots": make_archive(c.dir / "dots.tar", (f"{up}{target}/x", regular, 0o644, "", b"x")),
            "absolute": make_archive(c.dir / "absolute.tar", (f"{target}/x", regular, 0o644, "", b"x")),
            "link": make_archive(c.dir / "link.tar", ("way", link, 0o777, str(target), b""), ("way/x", regular, 0o644, "", b"x")),
            "device": make_archive(c.dir / "device.tar", ("null", tarfile.CHRTYPE, 0o666, "", b"")),
            "setuid": make_archive(c.dir / "setuid.tar", ("tool", regular, 0o6755, "", b"x"), ("logs", tarfile.DIRTYPE, 0o1777, "", b"")),
        }
        for name, uri in archives.items():
            c.accepted("POST", "/v2/apps", {**SLEEP, "id": name, "user": "nobody", "uris": [uri]})
        for name in "dots", "link", "device":
            message = failure_of(c, {"id": name})
            check(f"'tar' could not unpack '{name}.tar': tar: " in message, "the message contains the reason", message)
        for name in "absolute", "setuid":
            c.wait_running(name, 1)
        check(list(target.iterdir()) == [], "nothing was written outside", list(target.iterdir()))
        sandbox = pathlib.Path(c.executor_of(c.running("setuid")[0]["id"])["directory"])
        tool = (sandbox / "tool").stat()
        check(tool.st_uid == sandbox.stat().st_uid != 0 and not tool.st_mode & (stat.S_ISUID | stat.S_ISGID),
              "an unpacked file belongs to the task's user and has no setuid or setgid bit", oct(tool.st_mode), tool.st_uid)
        c.accepted("POST", "/v2/apps", {**SLEEP, "id": "root", "uris": [archives["setuid"]]})
        sandbox = pathlib.Path(c.executor_of(c.wait_running("root", 1)[0]["id"])["directory"])
        modes = [stat.S_IMODE((sandbox / name).stat().st_mode) for name in (".", "tool", "logs")]
        check(modes == [0o755, 0o755, 0o1777], "root's files keep their modes, except the setuid and setgid bits", [oct(mode) for mode in modes])


def a_slow_file_delays_only_its_own_task():
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Slow)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    os.environ.update(MESOS_SECRET="x", SSL_CERT_FILE="/authorities")
    with Cluster(docker="", two_processes=True) as c:
        c.dir.chmod(0o755)
        app = {**SLEEP, "id": "slow", "user": "nobody", "uris": [f"http://127.0.0.1:{server.server_port}/file"]}
        c.accepted("POST", "/v2/apps", app)
        pid, _ = wait(lambda: fetcher_of(c), "a fetcher starts")
        wait(lambda: fetcher_of(c) == (pid, str(pwd.getpwnam("nobody").pw_uid)), "the fetcher runs as the task's user")
        environment = pathlib.Path(f"/proc/{pid}/environ").read_bytes()
        check(b"SSL_CERT_FILE=/authorities" in environment and b"MESOS_" not in environment, "the fetcher gets SSL_CERT_FILE but no MESOS_ variables", environment)
        os.kill(pid, signal.SIGSTOP)  # as if the disk did not answer
        c.accepted("POST", "/v2/apps", {**SLEEP, "id": "quick"})
        c.wait_running("quick", 1)
        os.kill(pid, signal.SIGCONT)
        Slow.go_on.set()
        task = c.wait_running("slow", 1)[0]["id"]
        check(c.read_sandbox(task, "file") == "12", "the file is complete")
        Slow.go_on.clear()
        c.accepted("POST", "/v2/apps", {**app, "id": "unwanted"})
        wait(lambda: fetcher_of(c), "a fetcher starts for the app /unwanted")
        c.accepted("DELETE", "/v2/apps/unwanted")
        wait(lambda: fetcher_of(c) is None, "a fetcher ends with its task")
        c.accepted("POST", "/v2/apps", {**app, "id": "orphan"})
        wait(lambda: fetcher_of(c), "a fetcher starts for the app /orphan")
        c.processes[1].kill()
        wait(lambda: fetcher_of(c) is None, "a fetcher ends with its agent")
        c.processes[1].start()
        Slow.go_on.set()
        task = c.wait_running("orphan", 1)[0]["id"]
        check(c.read_sandbox(task, "file") == "12", "the restarted agent fetches the file again")
    server.shutdown()
    server.server_close()


def names_and_archives_are_as_their_authors_expect():
    encrypted = bytearray(zip_of("with\\warning", "locked"))
    for mark, offset in (b"PK\3\4", 8), (b"PK\1\2", 10):
        encrypted[encrypted.rindex(mark) + offset] = 99  # the method of files that are encrypted with AES
    # The path, its content, members of the URI, and files whose content must be the last part of their name.
    rows = [("/plain?a=1#b", b"plain", {}, ["plain"]),
            ("/signed.tgz?key=a/b&day=1/2", tar_of("signed", "gz"), {}, ["signed"]),
            ("/text?from=/no.zip", b"text", {}, ["text"]),
            ("/get?file=/named.tar", tar_of("by-query"), {}, ["by-query"]),
            ("/?file=/only", b"only", {}, ["only"]),
            ("/same?file=/one", b"one", {}, ["one"]),
            ("/same?file=/two", b"two", {}, ["two"]),
            *((f"/a.{end}", tar_of(end, kind), {}, [end]) for kind, ends in
              {"": ["tar"], "gz": ["tar.gz", "tgz"], "bz2": ["tar.bz2", "tbz2"], "xz": ["tar.xz", "txz"]}.items() for end in ends),
            ("/garbage.tgz", tar_of("tar-garbage", "gz") + b"garbage", {}, ["tar-garbage"]),
            ("/garbage.gz", gzip.compress(b"garbage") + b"more", {}, ["garbage"]),
            ("/windows.zip", zip_of("bin\\run"), {}, ["bin/run"]),
            ("/rooted.zip", zip_of("/", "/rooted"), {}, ["rooted"]),
            ("/script.zip", b"#!/bin/sh\n" + zip_of("after-script"), {}, ["after-script"]),
            ("/dots.zip", zip_of("../stays-inside"), {}, ["stays-inside"]),
            ("/empty.zip", zip_of(), {}, []),
            ("/tar.zip", tar_of("no-zip", "gz"), {}, ["no-zip"]),
            ("/zip.tar", zip_of("no-tar", "gr\u00fcn"), {}, ["no-tar", "gr\u00fcn"]),
            ("/pattern", zip_of("brackets"), {"destPath": "[1].zip"}, ["brackets"]),
            ("/deep", tar_of("on-top"), {"destPath": "a/b/deep.tar", "cache": True}, ["on-top"]),
            ("/single", gzip.compress(b"single"), {"destPath": "a/single.gz"}, ["a/single", "single"]),
            ("/inside?v=1", b"inside", {"destPath": "folder/"}, ["folder/inside"]),
            ("/kept.tar", b"kept.tar", {"extract": False}, ["kept.tar"]),
            ("/tool.tar", b"tool.tar", {"executable": True, "cache": True}, ["tool.tar"]),
            ("/tool.tar", b"tool.tar", {"extract": False, "cache": True, "destPath": "data/tool.tar"}, ["data/tool.tar"])]
    broken = {"/cut.tgz": tar_of("x" * 99, "gz")[:-40], "/wrong.gz": gzip.compress(b"x")[:-8] + bytes(8) + b"garbage", "/page.zip": b"<html>", "/locked.zip": bytes(encrypted)}
    c = Cluster(docker="")
    # Now and then, a line of gzip lands between tar's name and its warning. With this tar, that is always so.
    (c.dir / "tar").write_text(f'#!/bin/sh\necho "tar: " >&2\necho "/bin/tar: " >&2\nexec {shutil.which("tar")} "$@"\n')
    (c.dir / "tar").chmod(0o755)
    c.processes[0].prefix = ("env", f"PATH={c.dir}:{os.environ['PATH']}", "TAR_OPTIONS=--exclude=*", "sh", "-c", 'umask 077; exec "$@"', "sh")
    with serving({**{row[0].split("#")[0]: row[1] for row in rows}, **broken}) as server, c:
        for name in "local", "odd#1":
            (c.dir / name).write_text(name)
        fetch = [{"uri": server.url + path, **members} for path, _, members, _ in rows] + [{"uri": f"file://localhost{c.dir}/local?a=/b"}, {"uri": f"{c.dir}/odd#1"}]
        c.accepted("POST", "/v2/apps", {**SLEEP, "id": "all", "fetch": fetch})
        c.accepted("POST", "/v2/apps", {**SLEEP, "id": "none"})
        for path in broken:
            c.accepted("POST", "/v2/apps", {**SLEEP, "id": path, "uris": [server.url + path]})
        box, untouched = sandboxes(c, "all")[0], sandboxes(c, "none")[0].stat()
        for name in ["local", "odd#1"] + [name for row in rows for name in row[3]]:
            seen = (box / name).read_text(), oct((box / name).stat().st_mode), (box / name).stat().st_uid
            check(seen == (name.split("/")[-1], "0o100755" if name == "tool.tar" else "0o100644", os.geteuid()), f"content, mode and owner of {name}", seen)
        check((box / "signed.tgz").is_file() and (box / "2").samefile(box / "signed.tgz") and (box / "odd").exists(), "the names that released versions chose still work")
        check((box.stat().st_mode, box.stat().st_uid) == (untouched.st_mode, untouched.st_uid) and box.stat().st_mtime > 0, "no archive changes the sandbox itself", box.stat())
        check(stat.S_IMODE((box / "a/b").stat().st_mode) == 0o755, "the agent's umask does not count")
        for path in broken:
            message = failure_of(c, {"id": path[1:]})
            check(f"could not unpack '{path[1:]}': " in message, "a damaged archive fails its task", message)


def the_cache_downloads_once_for_each_user():
    files = {path: path.encode().ljust(size) for path, size in {
        "/held": 100, "/held2": 100, "/held-large": 200000, "/unsized": 100, "/unsized-large": 200000, "/a": 40000, "/b": 40000, "/c": 40000, "/bad.tgz": 1000}.items()}
    c = Cluster(docker="", two_processes=True, agent_flags=["--fetcher_cache_size=100KB"])
    disk = c.dir / "disk"
    c.processes[1].args.append(f"--fetcher_cache_dir={disk}")
    names = (f"app{n}" for n in range(100))

    def start(*paths, **members):
        name = next(names)
        c.accepted("POST", "/v2/apps", {**SLEEP, "id": name, "fetch": [{"uri": server.url + path, "cache": True} for path in paths], **members})
        return name

    def got(app, *paths, count=1):
        boxes = sandboxes(c, app, count)
        check(all((box / path[1:]).read_bytes() == files[path] for box in boxes for path in paths), "the files are complete", paths)
        return boxes[0]

    def downloads(*paths, **members):
        """Start a task with these files. Returns the paths for which the server was asked."""
        before = server.asked.copy()
        got(start(*paths, **members), *paths)
        return sorted((server.asked - before).elements())

    def metrics():
        values = request(c.agent_port, "GET", "/metrics/snapshot")[2]
        return [values["containerizer/fetcher/cache_" + name] for name in ("size_total_bytes", "size_used_bytes", "hits", "misses")]

    def waiters():
        return [line for line in pathlib.Path("/proc/locks").read_text().splitlines() if "->" in line and any(f":{p.stat().st_ino} " in line for p in disk.glob("*/*.lock"))]

    with serving(files) as server, c:
        c.dir.chmod(0o755)
        app = start("/held", instances=3)
        wait(lambda: len(waiters()) == 2, "two fetchers wait for the first")
        server.go_on.set()
        box = got(app, "/held", count=3)
        check(server.asked["/held"] == 1 and metrics() == [102400, 100, 2, 1], "tasks that start together share one download", server.asked, metrics())
        (box / "held").write_text("changed by the task")
        check(downloads("/held", "/unsized", "/unsized-large") == ["/unsized", "/unsized-large"], "a task cannot change an entry")
        check(downloads("/unsized", "/unsized-large") == ["/unsized-large"], "a file of unknown size is cached if it fits")
        check(downloads("/held", user="nobody") == ["/held"] and downloads("/held", user="nobody") == [], "each user has entries of its own")
        check([(p.stat().st_uid, stat.S_IMODE(p.stat().st_mode)) for p in disk.iterdir()] == [(0, 0o700)], "only the agent can enter the cache")
        check(downloads("/a", "/b") == ["/a", "/b"] and downloads("/a") == [] and downloads("/c", user="nobody") == ["/c"], "the cache is full")
        check(metrics()[1] == 80000 and downloads("/a") == [] and downloads("/b") == ["/b"], "the least recently used entries have gone", metrics())
        failure_of(c, {"id": start("/bad.tgz")})
        files["/bad.tgz"] = tar_of("mended", "gz")
        check(downloads("/bad.tgz") == ["/bad.tgz"], "an archive that cannot be unpacked does not stay in the cache")

        server.go_on.clear()
        large = start("/held-large", instances=2)
        wait(lambda: server.asked["/held-large"] == 2, "nobody waits for a file that is larger than the cache")
        first = start("/held2")
        wait(lambda: server.asked["/held2"], "the download begins")
        app = start("/held2", instances=2)
        words = f"waiting for another task's download of '{server.url}/held2': 1 bytes of 100 bytes"
        wait(lambda: words in str(c.get("/v2/deployments?embed=waitingFor")), "a task says what it waits for")
        c.accepted("DELETE", f"/v2/apps/{first}?force=true")
        wait(lambda: server.asked["/held2"] == 2, "one of the waiting fetchers takes over from the killed one")
        c.processes[1].kill()
        wait(lambda: not waiters(), "the fetchers end with their agent")
        server.go_on.set()
        c.processes[1].start()
        got(large, "/held-large", count=2)
        got(app, "/held2", count=2)
        check([p.stat().st_size for p in disk.glob("*/*")] == [100], "a restarted agent begins with an empty cache")
        next(disk.iterdir()).chmod(0o777)
        check(downloads("/held2") == ["/held2"] and "other users have access" in c.processes[1].log.read_text(), "a cache that cannot be used fails no task, and the log says why")


def the_cache_gives_way_on_a_full_disk():
    c = Cluster(docker="", two_processes=True)
    disk = c.dir / "agent"
    disk.mkdir()
    c.processes[1].prefix = ("unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o size=8m none {disk} && exec "$@"', "sh")
    with serving({"/a": bytes(2 << 20), "/b": bytes(2 << 20), "/more": bytes(9 << 20)}) as server, c:
        def start(name, *paths):
            c.accepted("POST", "/v2/apps", {**SLEEP, "id": name, "fetch": [{"uri": server.url + path, "cache": True} for path in paths]})

        def used():
            return request(c.agent_port, "GET", "/metrics/snapshot")[2]["containerizer/fetcher/cache_size_used_bytes"]
        start("fits", "/a", "/b", "/b")
        sandboxes(c, "fits")
        check(server.asked["/b"] == 1 and used() == 2 << 20, "an older entry has made room on the disk", server.asked, used())
        start("full", "/more")
        message = failure_of(c, {"id": "full"})
        check("No space left on device" in message and used() == 0, "a download that fills the disk empties the cache", message, used())


if __name__ == "__main__":
    cluster.main(a_task_gets_only_files_that_its_user_may_read, an_archive_writes_only_what_its_user_may_write,
                 a_slow_file_delays_only_its_own_task, names_and_archives_are_as_their_authors_expect, the_cache_downloads_once_for_each_user, the_cache_gives_way_on_a_full_disk)
