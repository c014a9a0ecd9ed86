"""Files of tasks are fetched and unpacked as the task's user. Needs root, to have other users."""
import http.server
import io
import os
import pathlib
import pwd
import signal
import stat
import tarfile
import threading

import cluster
from cluster import Cluster, check, wait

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
            "setuid": make_archive(c.dir / "setuid.tar", ("tool", regular, 0o6755, "", b"x")),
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


if __name__ == "__main__":
    cluster.main(a_task_gets_only_files_that_its_user_may_read, an_archive_writes_only_what_its_user_may_write,
                 a_slow_file_delays_only_its_own_task)
