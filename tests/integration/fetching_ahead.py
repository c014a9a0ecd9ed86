"""The only instance of an app with a volume runs on while its next version is fetched, and while that fails."""
import collections
import http.server
import json
import os
import threading
import time

from cluster import Cluster, check, docker, files_below, if_docker, main, paths, wait
from registry import PASSWORD, Registry, busybox, entry, login, save_image, tar_of

ARCHIVE = tar_of([entry("version", b"from the archive\n")])
# Each instance appends a line to its volume ten times a second.
COMMAND = "while :; do read now < /proc/uptime; echo {} $now >> $MESOS_SANDBOX/data/beats; sleep 0.1; done"


class Downloads(http.server.ThreadingHTTPServer):
    """Sends half of the archive, and the rest when `may_finish` is set."""

    def __init__(self):
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                server.requests[self.path] += 1
                self.send_response(200)
                self.send_header("Content-Length", str(len(ARCHIVE)))
                self.end_headers()
                self.wfile.write(ARCHIVE[:5000])
                server.may_finish.wait()
                self.wfile.write(ARCHIVE[5000:])

            def log_message(self, *_):
                pass
        super().__init__(("127.0.0.1", 0), Handler)
        self.requests, self.may_finish = collections.Counter(), threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """A cancelled download closes its connection."""

    def uri(self, name):
        return f"http://127.0.0.1:{self.server_port}/{name}.tar"


def app(kind, image, version, *uris):
    return {"id": "db", "cpus": 0.1, "mem": 32, "cmd": COMMAND.format(version), "taskKillGracePeriodSeconds": 1, "fetch": [{"uri": uri} for uri in uris],
            "secrets": {"login": {"source": "registry"}}, "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0},
            "container": {"type": kind, "docker": {"image": image, "pullConfig": {"secret": "login"}},
                          "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}


def waits_for(c, *texts):
    wait(lambda: any(text in json.dumps(c.get("/v2/deployments?embed=waitingFor")) for text in texts), f"the deployment says one of {texts}")


def beats(c):
    """Return the version and the time of each line in the volume."""
    lines = [line.split() for path in files_below(c.dir / "agent/volumes", "beats") for line in path.read_text().splitlines()]
    return [(words[0], float(words[1])) for words in lines if len(words) == 3]


def check_runs_on(c, task):
    count = len(beats(c))
    wait(lambda: len(beats(c)) > count, "the old instance writes")
    check([t["id"] for t in c.running("db")] == [task["id"]], "the old instance is the only one", c.tasks("db"))


def story(kind):
    with Registry() as r, Downloads() as files:
        for tag in ("1", "2"):
            save_image(r.dir / f"{tag}.tar", [busybox(entry("tag", tag.encode()))])
        old_image, image = r.push(r.dir / "1.tar", "db:1"), f"{r.host}/db:2"
        (r.dir / "secrets").mkdir()
        (r.dir / "key").touch(0o600)
        (r.dir / "key").write_text("ab" * 32)
        credentials = json.dumps({"auths": {r.host: login(PASSWORD)}}).encode()
        with Cluster([f"--secrets_key={r.dir}/key"], two_processes=True, agent_flags=[f"--secrets_dir={r.dir}/secrets"], docker=None if kind == "DOCKER" else "") as c:
            if kind == "DOCKER":  # each containerizer gets one of the two kinds of secrets
                (r.dir / "secrets/registry").write_bytes(credentials)
            else:
                c.accepted("PUT", "/muster/secrets/registry", credentials)
            c.accepted("POST", "/v2/apps", app(kind, old_image, "old"))
            old, = c.wait_running("db", 1)
            c.wait_quiet()

            c.accepted("PUT", "/v2/apps/db", app(kind, old_image, "cancelled", files.uri("cancelled")))
            waits_for(c, "cancelled.tar': 5000 bytes of")
            c.accepted("PUT", "/v2/apps/db?force=true", app(kind, image, "new"))
            waits_for(c, "could not be fetched")
            waits_for(c, "manifest unknown", "db:2: not found")  # the second is from containerd's store
            wait(lambda: not os.listdir(c.dir / "agent/fetched_ahead"), "the cancelled download is removed")
            check_runs_on(c, old)

            r.push(r.dir / "2.tar", "db:2")
            c.accepted("PUT", "/v2/apps/db?force=true", app(kind, image, "new", files.uri("new")))
            waits_for(c, "new.tar': 5000 bytes of")
            c.processes[1].stop()
            c.processes[1].start()
            wait(lambda: files.requests["/new.tar"] == 2, "the restarted agent begins again")
            check_runs_on(c, old)

            released = time.clock_gettime(time.CLOCK_BOOTTIME)
            files.may_finish.set()
            c.wait_quiet()
            new, = c.wait_running("db", 1)
            check(c.read_sandbox(new["id"], "version") == "from the archive\n", "the sandbox has the unpacked archive")
            check(files.requests["/new.tar"] == 2, "the launch has not downloaded it again", files.requests)
            check(not os.listdir(c.dir / "agent/fetched_ahead"), "nothing is left")
            check(not paths(c.dir / "agent/task_files", "ahead-*"), "no copy of the credentials is left")
            wait(lambda: beats(c)[-1][0] == "new", "the new instance writes")
            last_old = max(at for version, at in beats(c) if version == "old")
            print(f"     no instance ran for {min(at for version, at in beats(c) if version == 'new') - last_old:.2f} s; "
                  f"the old one ran until {last_old - released:.2f} s after the download")
            log = (c.dir / "agent.log").read_text()
            check(log.rindex("image pulled") < log.rindex("fetched ahead"), "the launch has not pulled the image", log)
            c.accepted("DELETE", "/v2/apps/db")
            c.wait_gone("db")
        for name in (old_image, image) if kind == "DOCKER" else ():
            docker("DELETE", f"/images/{name}")


def a_native_container_waits_for_its_successor():
    story("MESOS")


def a_docker_container_waits_for_its_successor():
    story("DOCKER")


main(a_native_container_waits_for_its_successor, *if_docker(a_docker_container_waits_for_its_successor))
