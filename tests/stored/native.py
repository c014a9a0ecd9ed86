#!/usr/bin/env python3
"""The part `native` of a set: a native host with an image, a writable bind mount, a stored variable and a backup. Run under with-dockerd.

    native.py                           open each stored part with the current build
    native.py --make MUSTER DIRECTORY   write the part with that binary"""
import datetime
import json
import os
import pathlib
import sys
from unittest import mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "integration"))  # behind this directory, because both have a projects.py
import projects  # noqa: E402  before make.py changes the path
import cluster  # noqa: E402
import make as sets  # noqa: E402
import registry  # noqa: E402
import trees  # noqa: E402
from cluster import check, wait  # noqa: E402
from contents import differences  # noqa: E402
from differential_kit import HOST, call, prepare_host  # noqa: E402

REGISTRY_PORT = 5000  # the image's name has it
WEB = {**projects.SERVICE, "image": f"127.0.0.1:{REGISTRY_PORT}/shop:1", "command": "httpd -f -h /site", "ports": ["8600:80"], "environment": {"WORD": "${WORD:?}"},
       "volumes": ["/srv/bin:/bin:ro", "./site:/site", "orders:/orders"], "x-muster": {"backup": {"to": "offsite", "method": "stop"}}}
KEPT = [*projects.KEPT_PATHS, "agent/images/**/*", "target/**/config", "target/**/" + "?" * 64]


class Site(projects.Site):
    agent_flags = ["--containerizers=native"]

    def __init__(self):
        super().__init__()
        trees.provide_busybox(self.dir)
        (self.dir / "shop/compose.yaml").write_text(json.dumps({"services": {"web": WEB}, "volumes": {"orders": {}}}))

    def compose(self, *words, code=0):
        return self.run("compose", "-f", "/srv/shop/compose.yaml", *words, code=code)

    def set_word(self, word):
        (self.dir / "word").write_text(word)
        self.compose("variables", "set", "WORD", "/srv/word")

    def inside(self, script):
        return self.compose("exec", "-T", "web", "sh", "-c", script).split()

    def wait_served(self, **files):
        for name, text in files.items():
            fetch = [*prepare_host(), "sh", "-c", f"curl -sm2 --noproxy '*' {HOST}:8600/{name} || true"]
            wait(lambda: call(*fetch) == text, f"a visitor gets '{text}'", every=0.3)
        wait(lambda: [task["state"] for task in self.get("/v2/tasks")["tasks"]] == ["TASK_RUNNING"], "one task runs", every=0.3)

    def wait_caught_up(self):
        """The master makes up for the nightly backups and the weekly test restores that have become due since the set was made. Each backup stops the service."""
        def is_idle():
            now, backups = datetime.datetime.now(datetime.UTC), self.get("/muster/backups")
            day = now - datetime.timedelta(hours=5)
            sunday = (day - datetime.timedelta(days=day.isoweekday() % 7)).replace(hour=5, minute=0, second=0, microsecond=0)
            time = datetime.datetime.fromisoformat
            return (backups["instances"] and all(time(row["next"]) > now and time(row["trial"]["time"]) >= sunday for row in backups["instances"])
                    and all(row["state"] == "done" for row in backups["operations"]))
        wait(is_idle, "the overdue backups and test restores have succeeded", 300, every=0.3)

    def read(self):
        """The responses that depend on stored data alone."""
        return {"releases": self.get("/muster/projects/shop?releases=true")["releases"],
                "apps": {app["id"]: [app["version"], app["instances"]] for app in self.get("/v2/apps")["apps"]},
                "targets": [row["url"] for row in self.get("/muster/backups/targets")["targets"]]}


def make(out):
    with Site() as s, mock.patch.object(cluster, "free_ports", lambda count: [REGISTRY_PORT]), registry.Registry(has_password=False) as images:
        layers = [[registry.entry("bin"), registry.entry("lower", b"lower\n"), registry.entry("link", link="lower")], [registry.entry("upper", b"upper\n")]]
        images.push(registry.save_image(s.dir / "image.tar", layers), "shop:1")
        s.start("master")
        s.start("agent")
        wait(lambda: [h["credential"] for h in s.get("/muster/credentials")["hosts"]] == ["own"] and s.get("/muster/network")["is_ready"], "the host is ready", every=0.3)
        (s.dir / "target").mkdir()
        s.run("backup", "target", "add", "offsite", "/srv/target")
        for page, word in ("first", "plum"), ("second", "pear"):
            s.write(page=page, notes="sent")
            s.set_word(word)
            s.compose("up", "--wait")
        s.set_word("undeployed")
        s.inside("echo -n edited >/site/notes; echo -n uploaded >/site/picture; echo saved >/orders/table; busybox chown 70:71 /orders/table")
        s.compose("backup")
        wait(lambda: all("trial" in row for row in json.loads(s.run("volume", "backups", "shop/web", "--json"))["instances"]), "the backup has had its test restore", 300, every=1)
        wait(lambda: not s.get("/muster/backups/targets")["targets"][0].get("saving"), "the cluster is saved", 300, every=1)
        s.wait_served(page="second")
        s.inside("echo unsaved >/orders/table")
        out.mkdir(parents=True)
        sets.write_lines(out / "answers.json", s.read())
        s.stop()
        trees.save(s.dir, KEPT, out)


def open_part(part):
    with Site() as s:
        trees.restore(part, s.dir)
        # No registry runs, and no pull from anywhere else could bring this text.
        upper, = cluster.paths(s.dir, "agent/images/layers/*/upper")
        upper.write_text("stored\n")
        s.start("master")
        wrong = list(differences(json.loads((part / "answers.json").read_text()), s.read()))
        check(not wrong, "the master reports all data of answers.json unchanged", *wrong[:20])
        s.start("agent")
        s.wait_caught_up()
        s.wait_served(page="second", notes="edited", picture="uploaded")
        found = s.inside("echo $WORD; cat /link /upper /orders/table")
        check(found == ["pear", "lower", "stored", "unsaved"], "the container has its variable, both layers of the stored image, and its volume", found)

        s.write(page="second", notes="conflicting")
        check("notes" in s.compose("up", "--wait", code=1), "the agent knows which file the service has changed")
        s.run("app", "rollback", "shop")
        s.wait_served(page="first", notes="edited", picture="uploaded")
        check(s.inside("echo $WORD") == ["plum"], "a rollback restores the variable")
        s.write(page="third", notes="sent")
        s.compose("up", "--wait")
        s.wait_served(page="third", notes="edited", picture="uploaded")
        check(s.inside("echo $WORD") == ["undeployed"], "a deploy takes the stored value")

        s.run("volume", "restore", "shop", "--backup=latest")
        # The volume's latest backup may be of this run.
        stored = json.loads(s.run("volume", "backups", "shop/web", "--json"))["instances"][0]["backups"][-1]
        s.run("volume", "restore", "shop/web", f"--backup={stored['id']}")
        # A restore keeps the current release's files.
        s.wait_served(page="third", notes="edited", picture="uploaded")
        found = s.inside("cat /orders/table; busybox stat -c %u:%g /orders/table")
        check(found == ["saved", "70:71"], "the backup has the bytes and their owner", found)


def images_bind_mounts_variables_and_backups_keep_working():
    parts = sorted(HERE.glob("*/native"))
    check(parts, "a set has a native host")
    for part in parts:
        open_part(part)


if __name__ == "__main__":
    os.umask(0o022)
    cluster.use_cheaper_programs()
    if sys.argv[1:2] == ["--make"]:
        cluster.MUSTER = os.path.abspath(sys.argv[2])
        make(pathlib.Path(sys.argv[3]) / "native")
    else:
        cluster.main(images_bind_mounts_variables_and_backups_keep_working)
