#!/usr/bin/env python3
"""The part `releases` of a set: release records, stored variables, registry credentials, a preview and a blob. Run under with-dockerd.

    releases.py                           open each stored part with the current build
    releases.py --make MUSTER DIRECTORY   write the part with that binary"""
import json
import os
import pathlib
import shutil
import sys
from unittest import mock

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "integration"))  # behind this directory, because both have a projects.py
import projects  # noqa: E402  before make.py changes the path
import cluster  # noqa: E402
import make as sets  # noqa: E402
import registry  # noqa: E402
from cluster import check, wait  # noqa: E402
from contents import differences  # noqa: E402
from differential_kit import HOST, call, prepare_host  # noqa: E402

REGISTRY_PORT = 5000  # the stored credentials name it
IDLE = {**projects.SERVICE, "command": "sleep 100000"}
WEB = {**projects.SERVICE, "command": ["sh", "-c", 'mkdir /www; ln -s /site /www/site; echo -n "$$WORD" >/www/word; exec busybox httpd -f -h /www'],
       "environment": {"WORD": "${WORD:?}"}, "ports": ["8600:80"], "volumes": ["./site:/site:ro"]}
NAMES = "store", "private", "preview"
KEPT = {**projects.KEPT, "master": [*projects.KEPT["master"], "pushed_images/*"]}


class Site(projects.Site):
    def __init__(self):
        super().__init__()
        self.host.env["DOCKER_CONFIG"] = str(self.dir / "docker")
        for name in "docker", "store/site", "private", "preview":
            (self.dir / name).mkdir(parents=True)
        self.define("store", WEB)
        self.define("preview", IDLE)

    def define(self, project, service):
        (self.dir / project / "compose.yaml").write_text(json.dumps({"services": {"web": service}}))

    def compose(self, project, *words):
        return self.run("compose", "-f", str(self.dir / project / "compose.yaml"), *words)

    def write_site(self, page):
        """So many files travel as a blob."""
        for name, text in {"page": page, **{f"file{number}": "1" for number in range(300)}}.items():
            (self.dir / "store/site" / name).write_text(text)

    def set_word(self, word):
        (self.dir / "word").write_text(word)
        self.compose("store", "variables", "set", "WORD", str(self.dir / "word"))

    def wait_served(self, page, word):
        fetch = [*prepare_host(), "sh", "-c", f"curl -sm2 --noproxy '*' {HOST}:8600/site/page {HOST}:8600/word || true"]
        wait(lambda: call(*fetch) == page + word, f"a visitor gets '{page}' and '{word}'", every=0.3)

    def deploy_private_image(self, tag, *options):
        with mock.patch.object(cluster, "free_ports", lambda count: [REGISTRY_PORT]), registry.Registry() as private:
            archive = registry.save_image(self.dir / "image.tar", [registry.busybox(registry.entry("tag", tag.encode()))])
            self.define("private", {**IDLE, "image": private.push(archive, f"blog:{tag}")})
            self.compose("private", "up", "--wait", *options)
        check(self.compose("private", "exec", "-T", "web", "cat", "/tag").strip() == tag, "the service has the private image")

    def read(self):
        """The responses that depend on stored data alone."""
        rows = {name: self.get(f"/muster/projects/{name}?releases=true") for name in NAMES}
        return {"releases": {name: row["releases"] for name, row in rows.items()}, "preview": rows["preview"]["preview"],
                "apps": {app["id"]: [app["version"], app["instances"]] for app in self.get("/v2/apps")["apps"]}}


def make(out):
    with Site() as s:
        s.start("master")
        s.start("agent")
        wait(lambda: [h["credential"] for h in s.get("/muster/credentials")["hosts"]] == ["own"], "the agent has its own credential", every=0.3)
        for page, word in ("first", "plum"), ("second", "pear"):
            s.write_site(page)
            s.set_word(word)
            s.compose("store", "up", "--wait")
            s.wait_served(page, word)
        check('"blob"' in json.dumps(s.get("/v2/apps/store/web?embed=app.muster")), "the mount is a blob")
        s.set_word("undeployed")
        (s.dir / "docker/config.json").write_text(json.dumps({"auths": {f"127.0.0.1:{REGISTRY_PORT}": registry.login(registry.PASSWORD)}}))
        s.deploy_private_image("1", "--with-registry-auth")
        s.compose("private", "down")
        s.compose("preview", "up", "--wait", "--expires=3d")
        out.mkdir(parents=True)
        sets.write_lines(out / "answers.json", s.read())
        s.stop()
        sets.HOME = s.dir
        for name, patterns in KEPT.items():
            sets.keep(name, out / name, patterns)


def open_part(part):
    with Site() as s:
        for name in KEPT:
            shutil.copytree(part / name, s.dir / name, dirs_exist_ok=True, copy_function=shutil.copyfile)
        call("chmod", "-R", "go=", s.dir / "host/config")  # git keeps no modes
        s.start("master")
        answers = json.loads((part / "answers.json").read_text())
        wrong = list(differences(answers, s.read()))
        check(not wrong, "the master reports all data of answers.json unchanged", *wrong[:20])
        s.start("agent")
        s.wait_served("second", "pear")  # the checkout has no files yet, and the agent has no copy of the blob
        s.run("app", "rollback", "store")
        s.wait_served("first", "plum")
        s.write_site("third")
        s.compose("store", "up", "--wait")
        s.wait_served("third", "undeployed")
        s.deploy_private_image("2")  # this client has no credentials
        s.compose("preview", "up", "--wait", "--expires=1s")
        wait(lambda: "/preview/web" not in str(s.get("/v2/apps")), "the project is still a preview, and expires", every=0.3)


def releases_variables_credentials_previews_and_blobs_keep_working():
    parts = sorted(HERE.glob("*/releases"))
    check(parts, "a set has releases")
    for part in parts:
        open_part(part)


if __name__ == "__main__":
    os.umask(0o022)
    if sys.argv[1:2] == ["--make"]:
        cluster.MUSTER = os.path.abspath(sys.argv[2])
        make(pathlib.Path(sys.argv[3]) / "releases")
    else:
        cluster.main(releases_variables_credentials_previews_and_blobs_keep_working)
