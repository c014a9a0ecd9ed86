"""A version keeps its image when the tag moves. The registry needs a stored pullConfig."""
import json

from cluster import Cluster, check, docker, if_docker, main, wait
from command_line import User
from registry import PASSWORD, Registry, busybox, entry, login, save_image


def push(r, word, then="exec sleep 1000"):
    return r.push(save_image(r.dir / "image.tar", [busybox(), [entry("run", f"echo {word}; {then}".encode())]]), "shop:live")


def shop(kind, image):
    return {"id": "shop", "cpus": 0.1, "mem": 32, "cmd": "exec sh /run", "taskKillGracePeriodSeconds": 0, "backoffSeconds": 0, "release": {"watchSeconds": 0},
            "secrets": {"login": {"source": "registry"}}, "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0},
            "container": {"type": kind, "docker": {"image": image, "pullConfig": {"secret": "login"}}}}


def check_runs(c, word, why):
    task = c.wait_running("shop", 1)[0]["id"]
    text = wait(lambda: c.read_sandbox(task, "stdout"), "the task has written")
    check(text == word + "\n", why, text)


def story(kind):
    with Registry() as r:
        (r.dir / "key").touch(0o600)
        (r.dir / "key").write_text("ab" * 32)
        with Cluster([f"--secrets_key={r.dir}/key"], docker=None if kind == "DOCKER" else "") as c:
            user, file = User(c), r.dir / "shop.json"
            c.accepted("PUT", "/muster/secrets/registry", json.dumps({"auths": {r.host: login(PASSWORD)}}).encode())
            image = push(r, "first")
            file.write_text(json.dumps(shop(kind, image)))
            user.run("apply", "-f", file)
            first = user.json("app", "show", "shop")["images"][0]["digest"]
            check(first in user.out("app", "show", "shop") and first[:19] in user.out("app", "versions", "shop"), "the command shows the digest")
            check(first not in json.dumps(c.get("/v2/apps/shop?embed=app.muster")), "Marathon's API has only the tag")

            push(r, "second")
            user.run("diff", "-f", file)
            user.run("app", "restart", "shop")
            check_runs(c, "second", "a restart asks the registry")
            user.run("app", "rollback", "shop")
            check_runs(c, "first", "a rollback gets the image of its version")

            push(r, "bad", "exit 1")
            user.run("app", "set", "shop", "--env", "BUILD=2", "release.watchSeconds=60", code=1)
            check_runs(c, "first", "a failed release goes back to the old image")

            r.process.kill()
            check("may not run the newest image" in user.error("app", "restart", "shop"), "the command warns of a registry that is down")
            check_runs(c, "first", "the last digest stays")

            if kind == "DOCKER":
                check(docker("GET", f"/images/{image}/json")[0] == 404, "the engine's own tag is left alone")
                text = user.error("app", "set", "shop", "container.docker.image=busybox", "cmd=exec sleep 1000")
                check("/shop runs 'busybox' by its tag" in text and "by its tag" in user.out("app", "show", "shop"), "a local image gets a warning", text)
            c.accepted("DELETE", "/v2/apps/shop")
            c.wait_gone("shop")
        for one in docker("GET", "/images/json")[1] if kind == "DOCKER" else ():
            if r.host in str(one["RepoDigests"]):
                docker("DELETE", f"/images/{one['Id']}")


def a_native_container_keeps_its_image():
    story("MESOS")


def a_docker_container_keeps_its_image():
    story("DOCKER")


main(a_native_container_keeps_its_image, *if_docker(a_docker_container_keeps_its_image))
