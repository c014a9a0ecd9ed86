"""Runs of `muster apply` that overlap, and mounted folders that go back with their services. Run under with-dockerd."""
import concurrent.futures
import contextlib
import json
import os
import shutil
import tempfile

import access
import cluster
import people_kit
from applying import Repository
from cluster import Cluster, check, wait
from volume_files import IDLE, directory, put, texts


class Pipeline(Repository):
    """A checkout whose command has begun, and waits for its variables as it would for a build."""

    def __init__(self, c, commit, *options, project="shop"):
        super().__init__(c, tempfile.mkdtemp(dir=c.dir))
        # Each secret takes a version, so the version of the app can be ahead of the clock.
        secrets = {f"key{n}": {"file": "key"} for n in range(8)}
        web = {"image": "web:${COMMIT}", "scale": 0, "secrets": list(secrets), "depends_on": {"job": {"condition": "service_completed_successfully"}}}
        self.write("compose.yaml", json.dumps({"services": {"web": web, "job": {"image": "job:${COMMIT}"}}, "secrets": secrets}))
        self.write("key", commit)
        self.write("same.env", f"COMMIT={commit}")
        os.mkfifo(self.dir / "slow.env")
        self.words = f"-f compose.yaml --name={project} --network=bridge"
        self.process = self.start("apply", *self.words.split(), "--env-file=slow.env", *options)
        self.pipe = open(self.dir / "slow.env", "w")

    def go_on(self):
        if not self.pipe.closed:
            with self.pipe:
                self.pipe.write((self.dir / "same.env").read_text())

    def ends(self, code, *expected):
        self.go_on()
        self.finish(self.process, code, *expected)
        return self

    def is_released(self):
        self.run(f"diff {self.words} --env-file=same.env", 0)


def read_until(process, words):
    check(any(words in line for line in process.stdout), f"the command says {words!r}")


def restart_master(c):
    c.processes[0].kill()
    c.processes[0].start()
    c.wait_ready()


@contextlib.contextmanager
def turn(c, path):
    """Take a turn, as a command does while it sends its change."""
    ticket = c.get("/muster/turns")

    def step(name):
        body = {"step": name, "ticket": ticket["ticket"], "seen": ticket["now"], "paths": [path]}
        return c.accepted("POST", "/muster/turns", body)["state"]

    check(step("take") == "free", "the turn is free")
    yield
    step("end")


def the_later_command_wins(c):
    Pipeline(c, "1").ends(0)
    older, forced, twin = Pipeline(c, "2"), Pipeline(c, "2", "--force"), Pipeline(c, "3")
    newer = Pipeline(c, "3").ends(0)
    restart_master(c)
    older.ends(5, "overtaken")
    forced.ends(5, "overtaken")
    twin.ends(0, "Nothing to change")
    newer.is_released()

    reverted = Pipeline(c, "4")
    Pipeline(c, "3").ends(0, "Nothing to change")
    reverted.ends(5, "overtaken")

    older, newer = Pipeline(c, "5"), Pipeline(c, "6")
    older.ends(0)
    Pipeline(c, "1", project="other").ends(0)
    newer.ends(0).is_released()

    late = Pipeline(c, "7")
    late.run("app rollback shop/web", 0)
    late.ends(5, "Somebody has changed /shop/web")

    with turn(c, "/shop/job"):
        Pipeline(c, "8", "--timeout=1s").ends(5, "still sending")
        patient = Pipeline(c, "8")
        patient.go_on()
    patient.ends(0).is_released()


def a_command_waits_for_a_release(c):
    r = Repository(c, "waiting")

    def start(commit, *options):
        gate = {"protocol": "COMMAND", "command": {"value": f"test -e {r.dir}/good{commit}"}, "intervalSeconds": 2, "timeoutSeconds": 1}
        web = {"id": "/web", "cmd": f"until test -e {r.dir}/bad{commit}; do sleep 0.2; done; exit 1", "cpus": 0.1, "mem": 32, "healthChecks": [gate],
               "env": {"COMMIT": str(commit)}, "release": {"watchSeconds": 0}}
        r.write(f"{commit}.json", json.dumps([web, {"id": "/side", "cmd": IDLE, "cpus": 0.1, "mem": 32, "instances": 0}]))
        return r.start("apply", "-f", f"{commit}.json", *options)

    def stored(commit):
        return c.app("web")["env"]["COMMIT"] == str(commit)

    for commit, end in (1, "good"), (3, "bad"):
        r.finish(start(commit, "--detach"), 0)
        r.finish(start(commit + 1, "--timeout=1s"), 5, "is in the way")
        newer = start(commit + 1, "--timeout=2m")
        read_until(newer, "Waiting for the deployment")
        if end == "bad":
            r.run("app scale side 1", 0)
        put(r.dir, {f"{end}{commit}": "", f"good{commit + 1}": ""})
        r.finish(newer, 0)
        check(stored(commit + 1), "the newer commit is released")

    for commit, change, code, result in (5, {"instances": 1}, 0, '"done"'), (6, {"cmd": "exec sleep 1000"}, 1, '"failed"'):
        r.run("app scale side 0", 0)
        process = start(commit, "--json")
        wait(lambda: stored(commit), "the release has begun", every=0.1)
        c.accepted("PUT", "/v2/apps/side", change)
        wait(lambda: not c.app("side")["deployments"], "the other app has changed", every=0.1)
        r.write(f"good{commit}", "")
        r.finish(process, code, result)


def other_apps_are_never_in_the_way(c):
    def take(number):
        with turn(c, f"/group{number}/web"):
            pass

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(take, range(32)))


def commands_take_turns():
    with tempfile.NamedTemporaryFile("w") as key, Cluster([f"--secrets_key={key.name}"], docker="") as c:
        print("ab" * 32, file=key, flush=True)
        the_later_command_wins(c)
        other_apps_are_never_in_the_way(c)
        a_command_waits_for_a_release(c)


@contextlib.contextmanager
def closed_cluster():
    with access.files(users=access.USERS, agent="agent a-secret", key="k" * 32) as f, access.signed_in("ops", "o-secret"):
        with Cluster([*people_kit.CLOSED, f"--credentials={f['users']}", f"--credential={f['agent']}", f"--jwt_secret_key={f['key']}"]) as c:
            yield c


def a_folder_goes_back_with_its_service():
    with closed_cluster() as c:
        r = Repository(c, "shop")
        people_kit.wait_loaded(c.api)
        r.env["MUSTER_TOKEN"] = people_kit.token(c.api, "ci", "deployer", apps="/shop")
        app, beside = r.dir / "app", c.dir / "beside"
        web = {"image": "busybox", "command": ["sh", "/app/run"], "volumes": ["./app:/app"], "network_mode": "none", "stop_signal": "SIGKILL"}

        def apply(files, code, *expected, **release):
            shutil.rmtree(app, ignore_errors=True)
            put(app, files)
            (app / "link").symlink_to(f"nowhere{len(files)}")
            (app / "tool").chmod(0o755 if code == 0 else 0o644)
            r.write("compose.yaml", json.dumps({"services": {"web": {**web, "x-muster": {"release": {"watchSeconds": 0, **release}}}}}))
            r.run("apply -f compose.yaml --network=private", code, *expected)

        def has_started(versions):
            wait(lambda: (volume / "starts").exists() and (volume / "starts").read_text().split() == list(versions), f"the versions {versions} have started", every=0.1)

        good = {"run": f"echo 1 >>/app/starts; {IDLE}", "gone/file": "1", "kind": "1", "theirs": "1", "led/file": "1", "tool": "1"}
        bad = {"run": f"cd /app; echo -n service | tee theirs >added/upload; rm -r led; ln -s {beside} led; exit 1",
               "added/file": "2", "added/sub/file": "2", "kind/file": "2", "theirs": "2", "led/file": "2", "tool": "1"}
        put(beside, {"file": "2"})
        apply(good, 0)
        volume = directory(c, "dir-")
        has_started("1")
        apply(bad, 1, "It is rolled back", "theirs stays", "led/file stays", watchSeconds=100)
        has_started("11")
        check((volume / "led").is_symlink() and texts(beside) == {"file": "2"}, "the service's link stays, and is not followed")
        (volume / "led").unlink()
        check({**texts(volume), "led/file": "1"} == {**good, "theirs": "service", "added/upload": "service", "starts": "1\n1\n"}, "the files are back", texts(volume))
        check(os.readlink(volume / "link") == "nowhere6" and (volume / "tool").stat().st_mode & 0o777 == 0o755, "so are a link and a mode")

        apply({**good, "run": good["run"].replace("echo 1", "echo 3")}, 0)
        has_started("113")
        restart_master(c)
        people_kit.wait_loaded(c.api)
        r.run("app rollback shop/web --detach", 0)
        has_started("1131")
        wait(lambda: not c.get("/v2/deployments"), "the rollback is over", every=0.1)

        stranger = people_kit.bearer(people_kit.token(c.api, "other", "deployer", apps="/other"))
        people_kit.expect(403, c.api, "POST", "/muster/folders", {"step": "begin", "app": "/shop/volumes"}, stranger)
        people_kit.expect(422, c.api, "POST", "/muster/folders", {"step": "begin", "app": "/other/a", "volume": c.get("/muster/volumes")["volumes"][0]["id"]}, stranger)
        people_kit.expect(403, c.api, "POST", "/muster/turns", {"step": "take", "ticket": 1, "paths": ["/shop/web"]}, stranger)
        labels = c.app("shop/web")["labels"]
        apply({**good, "run": "exit 1"}, 1, "It is paused", watchSeconds=100, onFailure="pause")
        web["scale"] = 0
        apply({**good, "kind": "4"}, 0)  # A fix needs no --force.
        c.accepted("PUT", "/v2/apps/shop/web", {"labels": labels})
        wait(lambda: (volume / "kind").read_text() == "1", "the files go back without a command and without a launch", every=0.1)


def a_rollback_without_its_files_fails():
    with Cluster() as c:
        r = Repository(c, "shop")
        web = {"image": "busybox", "command": ["sh", "-c", IDLE], "volumes": ["./app:/app"], "network_mode": "none", "stop_signal": "SIGKILL",
               "x-muster": {"release": {"watchSeconds": 0, "onFailure": "pause"}}}
        r.write("compose.yaml", json.dumps({"services": {"web": web}}))
        for commit in "12":
            r.write("app/a", commit)
            r.run("apply -f compose.yaml --network=private", 0)
        file, kept = directory(c, "dir-") / "a", min(cluster.paths(c.dir, "*/replaced-files/*/snapshot-*"))
        kept.rename(c.dir / "away")
        r.run("app rollback shop/web 1 --detach", 0)
        wait(lambda: "the release's files" in json.dumps(c.get("/muster/apps/shop/web")["failures"]), "the launch fails", every=0.1)
        (c.dir / "away").rename(kept)
        wait(lambda: file.read_text() == "1", "a later attempt restores the files", every=0.1)
        r.run("app scale shop/web 0 --force", 0)
        r.run("app rollback shop/web 2", 0, "has the files of that version")
        check(file.read_text() == "2", "the command has waited for the files")
        kept.parent.rename(c.dir / "away")  # as after a move to another host
        r.run("app rollback shop/web 1 --json", 1, '"incomplete"', "Apply the checkout")
        r.write("app/a", "1")
        r.write("compose.yaml", json.dumps({"services": {"web": {**web, "scale": 0}}}))
        r.run("apply -f compose.yaml --network=private", 0, "~ a")
        check(file.read_text() == "1", "a deploy repairs the volume")


if __name__ == "__main__":
    cluster.main(commands_take_turns, *cluster.if_docker(a_folder_goes_back_with_its_service), *cluster.if_docker(a_rollback_without_its_files_fails))
