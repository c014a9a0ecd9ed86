"""The files of a writable bind mount wait for their release. Run under with-dockerd."""
import contextlib
import json
import re
import shutil
import socket
import threading

import cluster
from applying import Repository
from cluster import Cluster, check, wait
from volume_files import IDLE, directory, put, texts

APPLY = "apply -f compose.yaml --network=private"
STORE, SUBMIT, FOLLOW = rb'"step": ?"store"', rb"POST /muster/releases", rb'"step": ?"follow"'


class Shop(Repository):
    """A service and its migration. Each appends the version that it starts with to the file `starts`."""

    def __init__(self, c):
        super().__init__(c, "shop")
        both = {"image": "busybox", "volumes": ["./app:/app"], "network_mode": "none", "stop_signal": "SIGKILL", "working_dir": "/app"}
        self.services = {"job": {**both, "command": ["sh", "-c", "echo job$$(cat version) >>starts"]},
                         "web": {**both, "command": ["sh", "-c", f"echo web$$(cat version) >>starts; {IDLE}"],
                                 "depends_on": {"job": {"condition": "service_completed_successfully"}}, "x-muster": {"release": {"watchSeconds": 0}}}}
        self.change(version="1", config="1")
        self.run(APPLY, 0)
        self.volume = directory(c, "dir-")
        self.has_started("job1 web1")

    def change(self, **files):
        self.write("compose.yaml", json.dumps({"services": self.services}))
        put(self.dir / "app", files)

    def has_started(self, expected):
        def starts():
            return (self.volume / "starts").read_text().split()

        wait(lambda: len(starts()) >= len(expected.split()), f"{expected} have started", every=0.1)
        check(starts() == expected.split(), "each task has the files of its release", starts())

    def apply_with(self, *stops, command=APPLY):
        """Apply through a relay. For each (pattern, action) in turn, call action(process) before the matching request passes."""
        stops, self.requests = list(stops), []

        def copy(source, target, is_request):
            with contextlib.suppress(OSError):
                while data := source.recv(65536):
                    if is_request:
                        self.requests += re.findall(rb"GET (\S+) HTTP", data)
                    if is_request and stops and re.search(stops[0][0], data):
                        stops.pop(0)[1](process)
                    if process.returncode is not None:
                        break
                    target.sendall(data)
                target.shutdown(socket.SHUT_RDWR)

        def relay():
            with contextlib.suppress(OSError):
                while True:
                    client, master = server.accept()[0], socket.create_connection(("127.0.0.1", self.c.api))
                    for args in (client, master, True), (master, client, False):
                        threading.Thread(target=copy, args=args, daemon=True).start()

        with socket.create_server(("127.0.0.1", 0)) as server:
            relayed = Repository(self.c, "shop")
            relayed.env["MUSTER_URL"] = f"127.0.0.1:{server.getsockname()[1]}"
            process = relayed.start(*command.split())
            threading.Thread(target=relay, daemon=True).start()
            said = process.communicate(timeout=120)[0]
        check(not stops, "the CLI has sent the expected requests", stops, said)
        return process.returncode, said


def go_on(process):
    pass


def kill(process):
    process.kill()
    process.wait()


def files_change_only_after_the_commit_and_need_no_client():
    with Cluster() as c:
        shop = Shop(c)
        before, seen = texts(shop.volume), []
        shop.change(version="2", config="2", added="2")
        shop.apply_with((STORE, go_on), (SUBMIT, lambda _: seen.append(texts(shop.volume))), (rb'"step": ?"end"', kill))
        check(seen == [before], "the upload has changed nothing", seen)
        shop.has_started("job1 web1 job2 web2")
        check(not cluster.paths(c.dir, "*/replaced-files/*/upload-*"), "no upload stays")


def a_snapshot_survives_restarts_and_an_abandoned_one_is_never_placed():
    with Cluster(two_processes=True) as c:
        shop, (master, agent) = Shop(c), c.processes
        shop.change(version="2")
        shop.apply_with((STORE, go_on), (SUBMIT, kill))
        shop.run("job start shop.job", 0)
        shop.run("app restart shop/web", 0)
        shop.has_started("job1 web1 job1 web1")
        shop.change(version="3")
        shop.apply_with((STORE, go_on), (SUBMIT, lambda _: agent.kill()), (FOLLOW, kill))
        master.kill()
        master.start()
        agent.start()
        shop.has_started("job1 web1 job1 web1 job3 web3")


def a_conflict_after_the_upload_fails_the_release():
    with Cluster() as c:
        shop = Shop(c)
        before = texts(shop.volume)
        shop.change(version="2", config="2")
        code, said = shop.apply_with((STORE, go_on), (SUBMIT, lambda _: put(shop.volume, {"config": "service"})))
        shop.has_started("job1 web1 web1")  # web has stopped for the job
        check(code == 1 and "'config'" in said and {**texts(shop.volume), "starts": before["starts"]} == {**before, "config": "service"}, "no file changes", code, said)


def a_new_file_with_its_own_mount_is_there_before_the_mount():
    with Cluster() as c:
        shop = Shop(c)
        shop.services["web"]["volumes"] = ["./app:/app", "./app/extra:/etc/other"]
        shop.change(version="2", extra="2")
        shop.run(APPLY, 0)
        shop.has_started("job1 web1 job2 web2")
        check(shop.run("compose exec web cat /etc/other", 0) == "2", "the mount is that file, and no directory")


def files_wait_for_a_migration_that_does_not_mount_them():
    with Cluster() as c:
        shop = Shop(c)
        gate = c.dir / "gate"
        gate.mkdir()
        shop.services["job"].update(volumes=[f"{gate}:/gate"], working_dir="/gate", command=["sh", "-c", "touch runs; until [ -e open ]; do sleep 0.1; done"])
        shop.change(version="2")
        process = shop.start(*APPLY.split())
        wait(lambda: (gate / "runs").exists(), "the migration runs", every=0.1)
        volume, = [v["id"] for v in c.get("/muster/volumes")["volumes"] if v["path"].startswith("dir-")]
        c.accepted("POST", "/muster/folders", {"step": "follow", "app": "/shop/volumes", "volume": volume})
        check(shop.run("compose exec web cat version", 0) == "1", "the old instance has the old files, also after an order")
        (gate / "open").touch()
        shop.finish(process, 0)
        shop.has_started("job1 web1 web2")


def a_restore_serves_no_old_code():
    with Cluster() as c:
        shop = Shop(c)
        (c.dir / "safe").mkdir()
        shop.run(f"backup target add safe {c.dir}/safe", 0)
        shop.services["web"]["x-muster"]["backup"] = {"to": "safe"}
        shop.change()
        shop.run(APPLY, 0)
        put(shop.volume, {"upload": "visitor"})
        shop.run("compose backup", 0)
        shop.change(version="2")
        shop.run(APPLY, 0)
        shop.run("compose exec web rm upload", 0)
        shop.run("compose restore --backup=latest", 0)
        c.wait_running("/shop/web", 1)
        check(shop.run("compose exec web cat version upload", 0) == "2visitor", "the data is the backup's, and the code is the release's")

        shutil.rmtree(cluster.paths(c.dir, "*/replaced-files")[0])  # as on a new host
        shop.run("compose restore --backup=latest", 1, "compose up")
        shop.run(APPLY, 0)
        check(shop.run("compose exec web cat version upload", 0) == "2visitor", "the advice works")


def a_directory_that_only_a_job_mounts_goes_back():
    with Cluster() as c:
        r = Repository(c, "shop")

        def apply(version, script, code, watch=0):
            both = {"image": "busybox", "network_mode": "none", "stop_signal": "SIGKILL"}
            job = {**both, "volumes": ["./app:/app"], "command": ["cat", "/app/version"]}
            web = {**both, "command": ["sh", "-c", script], "depends_on": {"job": {"condition": "service_completed_successfully"}},
                   "x-muster": {"release": {"watchSeconds": watch}}}
            r.write("compose.yaml", json.dumps({"services": {"job": job, "web": web}}))
            put(r.dir / "app", {"version": version})
            r.run(APPLY, code)

        def stored():
            r.run("job start shop.job", 0)
            return (directory(c, "dir-") / "version").read_text()

        apply("first", IDLE, 0)
        apply("rejected", "exit 1", 1, watch=100)
        check(stored() == "first", "the automatic rollback restores the file", stored())
        apply("second", IDLE, 0)
        check(stored() == "second", "a good release keeps its file", stored())
        r.run("app rollback shop", 0)
        check(stored() == "first", "a manual rollback restores the file")
        r.run("compose run --rm -T job", 0, "second")
        check(stored() == "first", "a run does not change what the job gets")


def a_deploy_lists_only_the_apps_and_volumes_of_its_project():
    with Cluster() as c:
        shop = Shop(c)
        shop.change(version="2")
        code, said = shop.apply_with(command="compose up -d --network=private")
        check(code == 0 and re.search(r"^web .* \./app$", said, re.M), "the summary names the volume", code, said)
        lists = [path for path in shop.requests if re.match(rb"/muster/(apps|volumes)($|\?)", path)]
        check(lists and all(b"shop" in path for path in lists), "each list has a filter", lists)


if __name__ == "__main__":
    cluster.main(files_change_only_after_the_commit_and_need_no_client, files_wait_for_a_migration_that_does_not_mount_them,
                 a_deploy_lists_only_the_apps_and_volumes_of_its_project,
                 *cluster.if_long(a_restore_serves_no_old_code,
                                  a_snapshot_survives_restarts_and_an_abandoned_one_is_never_placed, a_conflict_after_the_upload_fails_the_release,
                                  a_new_file_with_its_own_mount_is_there_before_the_mount, a_directory_that_only_a_job_mounts_goes_back))
