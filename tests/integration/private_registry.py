"""Images of a registry that asks for a name and a password: Debian's docker-registry on the loopback, and a real engine."""
import base64
import json
import os
import shutil
import sys

import cluster
from cluster import Cluster, check, docker, request, wait
from registry import PASSWORD, Registry, login

SLOW = {"cpus": 0.1, "mem": 32, "cmd": "sleep 1000", "backoffSeconds": 600}  # one try is enough


class EngineRegistry(Registry):
    """A registry whose images the Docker engine pushes."""

    def image(self, name):
        """Push a new image to the registry, remove it from the engine, and return its name."""
        repo = f"{self.host}/team/{name}"
        check(docker("POST", f"/images/busybox/tag?repo={repo}&tag=1")[0] == 201, "tag the image")
        auth = base64.urlsafe_b64encode(json.dumps({"username": "reader", "password": PASSWORD}).encode()).decode()
        status, answer = docker("POST", f"/images/{repo}/push?tag=1", headers={"X-Registry-Auth": auth})
        check(status == 200 and b'"error"' not in answer, "push the image", answer)
        self.forget(f"{repo}:1")
        return f"{repo}:1"

    @staticmethod
    def forget(image):
        status, answer = docker("DELETE", f"/images/{image}")
        check(status == 200, "remove the image from the engine", answer)


def post(c, name, image, *uris, **docker_options):
    c.accepted("POST", "/v2/apps", {**SLOW, "id": name, "uris": list(uris),
                                    "container": {"type": "DOCKER", "docker": {"image": image, **docker_options}}})


def failure_of(c, name):
    return wait(lambda: c.app(name).get("lastTaskFailure"), f"{name} fails", 60)["message"]


def check_no_secret(c):
    """Check that no log and no API answer contains a password, in plain or encoded form."""
    places = {log.name: log.read_text(errors="replace") for log in c.dir.glob("*.log")}
    for port in (c.port, c.agent_port):
        for path in ("/flags", "/state"):
            places[f"{port}{path}"] = json.dumps(request(port, "GET", path)[2])
    for path in ("/v2/apps?embed=apps.lastTaskFailure", "/v2/queue", "/v2/deployments"):
        places[path] = json.dumps(c.get(path))
    for secret in (PASSWORD, login(PASSWORD)["auth"], "wrong password", login("wrong password")["auth"]):
        found = [place for place, text in places.items() if secret in text]
        check(not found, f"no log or API answer contains {secret!r}", found)


def an_app_brings_the_credentials_of_its_image():
    with EngineRegistry() as r, Cluster() as c:
        good = r.archive("good", {"auths": {r.host: login(PASSWORD)}})
        bad = r.archive("bad", {"auths": {r.host: login("wrong password")}})
        helper = r.archive("helper", {"auths": {r.host: {}}, "credsStore": "desktop"})
        old = r.dir / ".dockercfg"
        old.write_bytes(b"\xef\xbb\xbf" + json.dumps({f"https://{r.host}/v1/": login(PASSWORD)}, indent=1).replace("\n", "\r\n").encode())

        private = r.image("private")
        post(c, "none", private)
        text = failure_of(c, "none")
        check(private in text and "no basic auth credentials" in text, "the failure quotes the engine's error", text)
        post(c, "bad", private, bad)
        text = failure_of(c, "bad")
        check("unauthorized" in text.lower() and "(credentials of .docker/config.json)" in text, "the failure names the source of the refused credentials", text)
        post(c, "helper", private, helper)
        text = failure_of(c, "helper")
        check("credential helper" in text and "desktop" not in text, "the failure names the cause, and quotes nothing of the secret", text)

        post(c, "good", private, good)
        c.wait_running("good", 1, 60)
        post(c, "old", r.image("old"), f"file://{old}")
        c.wait_running("old", 1, 60)

        post(c, "there", private)  # as with Mesos: every app may use an image that the engine already has
        c.wait_running("there", 1)
        post(c, "forced", private, forcePullImage=True)  # but a forced pull needs credentials
        check("no basic auth credentials" in failure_of(c, "forced"), "a forced pull without credentials is refused", failure_of(c, "forced"))
        check_no_secret(c)


def apps_without_credentials_use_the_agents_docker_config():
    with EngineRegistry() as r:
        config = r.dir / "config.json"
        config.write_text(json.dumps({"auths": {r.host: login("wrong password")}}))
        with Cluster(flags=[f"--docker_config={config}"]) as c:
            image = r.image("agent")
            post(c, "early", image)
            text = failure_of(c, "early")
            check("(credentials of --docker_config)" in text, "the failure names the source of the refused credentials", text)
            config.write_text(json.dumps({"auths": {r.host: login(PASSWORD)}}))
            post(c, "late", image)  # the file is read for each pull
            c.wait_running("late", 1, 60)
            check_no_secret(c)
        for value in (f"file://{config}", config.read_text()):
            with Cluster(flags=[f"--docker_config={value}"]) as c:
                image = r.image("text")
                post(c, "app", image)
                c.wait_running("app", 1, 60)
                flags = request(c.agent_port, "GET", "/flags")[2]["flags"]
                check(flags["docker_config"] == "***", "/flags shows --docker_config with a hidden value", flags)
                check_no_secret(c)


if __name__ == "__main__":
    if not cluster.DOCKER_SOCKET or not shutil.which("docker-registry"):
        print("docker-registry or an engine is missing")
        sys.exit(1 if "docker" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    cluster.main(an_app_brings_the_credentials_of_its_image, apps_without_credentials_use_the_agents_docker_config)
