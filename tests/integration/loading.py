"""Downloads and pulls before a task starts: Muster waits for slow transfers, fails stuck transfers, and removes unused images when
disk space is short. A real Docker engine pulls the images from the test's own registry."""
import contextlib
import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

import cluster
from cluster import Cluster, check, docker, wait

ALWAYS_SHORT = json.dumps({"image_disk_headroom": 1, "image_disk_watch_interval": {"nanoseconds": 300_000_000}})


class Registry:
    def __enter__(self):
        self.log = tempfile.NamedTemporaryFile(prefix="muster-registry-")
        root = pathlib.Path(cluster.DOCKER_SOCKET).parent / "root.tar"
        self.process = subprocess.Popen([pathlib.Path(__file__).parent / "small-registry", root, self.log.name], stdout=subprocess.PIPE, text=True)
        self.host = f"127.0.0.1:{int(self.process.stdout.readline())}"
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()
        self.log.close()

    def pulls(self, name):
        """How often the manifest of an image was requested."""
        return pathlib.Path(self.log.name).read_text().count(f"/v2/{name}/manifests/1")


def tags():
    # With containerd's store, the list can fail while an image is being removed.
    _, images = wait(lambda: (answer := docker("GET", "/images/json"))[0] == 200 and answer, "the engine lists its images")
    return {tag for image in images for tag in image["RepoTags"] or ()}


def post(c, name, image, cmd="sleep 1000"):
    c.accepted("POST", "/v2/apps", {"id": name, "cpus": 0.1, "mem": 32, "cmd": cmd, "container": {"type": "DOCKER", "docker": {"image": image}}})


class Files(http.server.ThreadingHTTPServer):
    """Sends /slow byte by byte for 10 s. For /stuck, it sends one byte and then nothing."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def log_message(self, *_):
            pass

        def do_GET(self):
            self.server.asked.append(self.path)
            self.send_response(200)
            self.send_header("Content-Length", "100")
            self.end_headers()
            with contextlib.suppress(OSError):  # the client may disconnect in the middle
                for _ in range(100 if self.path == "/slow" else 1):
                    self.wfile.write(b"x")
                    self.wfile.flush()
                    time.sleep(0.1)
                self.server.is_over.wait()

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.asked, self.is_over = [], threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.is_over.set()
        self.shutdown()
        self.server_close()


def slow_downloads_are_waited_for_and_stuck_ones_fail():
    with Files() as files, Cluster(flags=["--task_launch_timeout=3000", "--fetcher_stall_timeout=8secs"]) as c:
        url = f"http://127.0.0.1:{files.server_port}"
        app = {"cpus": 0.1, "mem": 32, "cmd": "sleep 1000", "backoffSeconds": 600}
        c.accepted("POST", "/v2/apps", {**app, "id": "stuck", "uris": [f"{url}/stuck"]})
        c.accepted("POST", "/v2/apps", {**app, "id": "slow", "uris": [f"{url}/slow"]})
        failure = wait(lambda: c.app("stuck").get("lastTaskFailure"), "the stuck download fails")
        check(f"{url}/stuck" in failure["message"], "the failure names the URI", failure)
        c.wait_running("slow", 1, 60)
        check("lastTaskFailure" not in c.app("slow"), "the task runs without a failed attempt", c.app("slow"))
        check(files.asked.count("/slow") == 1, "the file is downloaded once", files.asked)


def a_download_continues_over_a_restart_of_the_master():
    """The restarted master knows nothing of the download, and the download takes longer than --task_launch_timeout."""
    with Files() as files, Cluster(flags=["--task_launch_timeout=4000"], two_processes=True) as c:
        c.accepted("POST", "/v2/apps", {"id": "slow", "cpus": 0.1, "mem": 32, "cmd": "sleep 1000",
                                        "uris": [f"http://127.0.0.1:{files.server_port}/slow"]})
        wait(lambda: files.asked, "the download begins")
        master = c.processes[0]
        master.kill()
        master.start()
        c.wait_ready()
        c.wait_running("slow", 1, 60)
        check(files.asked == ["/slow"], "the file is downloaded once", files.asked)
        check("lastTaskFailure" not in c.app("slow"), "the task runs without a failed attempt", c.app("slow"))


def a_stuck_pull_fails_with_the_name_of_its_image():
    with Registry() as r, Cluster(flags=["--task_launch_timeout=4000"]) as c:
        image = f"{r.host}/slow-and-stuck:1"
        c.accepted("POST", "/v2/apps", {"id": "stuck", "cpus": 0.1, "mem": 32, "cmd": "true", "backoffSeconds": 600,
                                        "container": {"type": "DOCKER", "docker": {"image": image}}})
        failure = wait(lambda: c.app("stuck").get("lastTaskFailure"), "the pull fails", 60)
        check(image in failure["message"] and failure["state"] == "TASK_FAILED", "the failure names the image", failure)


def a_slow_pull_is_not_given_up():
    """The pull takes a minute, and the launch time-out is a tenth of that."""
    with Registry() as r, Cluster(flags=["--task_launch_timeout=6000"]) as c:
        post(c, "slow", f"{r.host}/slow:1")

        def is_told():
            waiting = [d.get("waitingFor") or "" for d in c.get("/v2/deployments?embed=waitingFor")]
            return any("pulling image" in text and f"{r.host}/slow:1" in text for text in waiting)
        wait(is_told, "the deployment names the image that is being pulled")
        c.wait_running("slow", 1, 120)
        check("lastTaskFailure" not in c.app("slow"), "the task runs without a failed attempt", c.app("slow"))
        check(r.pulls("slow") == 1, "the image is pulled once", r.pulls("slow"))


def pulled_images_are_removed_when_no_container_uses_them():
    own = tags()
    with Registry() as r, Cluster(flags=[f"--image_gc_config={ALWAYS_SHORT}"]) as c:
        image = f"{r.host}/plain:1"
        post(c, "app", image)
        c.wait_running("app", 1, 60)
        # A stopped container of another program keeps the image, too.
        status, answer = docker("POST", "/containers/create?name=foreign", {"Image": image, "Cmd": ["true"]})
        check(status == 201, "make a container", answer)
        c.accepted("DELETE", "/v2/apps/app")
        wait(lambda: not c.get("/v2/deployments"), "the app is deleted")
        log = c.dir / "local.log"
        wait(lambda: "no image that Muster pulled can be removed" in log.read_text(errors="replace"), "all images are in use")
        check(image in tags(), "an image that a stopped container uses is kept", tags())
        check(docker("DELETE", "/containers/foreign")[0] == 204, "remove the container")
        # The engine takes the name away first, and then the image.
        wait(lambda: tags() == own, "the pulled image is removed, and all other images stay")
        post(c, "again", image)
        c.wait_running("again", 1, 60)


if __name__ == "__main__":
    if not cluster.DOCKER_SOCKET:
        print("an engine is missing")
        sys.exit(1 if "docker" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    cluster.main(slow_downloads_are_waited_for_and_stuck_ones_fail, a_download_continues_over_a_restart_of_the_master,
                 pulled_images_are_removed_when_no_container_uses_them, a_stuck_pull_fails_with_the_name_of_its_image, a_slow_pull_is_not_given_up)
