"""Native containers that run in images, without a Docker engine. The images come from an open registry, a registry with a password, or a folder. Needs root."""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import urllib.parse

import cluster
from cluster import Cluster, check, paths, request, wait
from registry import PASSWORD, Registry, busybox, entry, login, save_image, save_oci, tar_of

HELLO = [entry("hello", b"from the image\n")]


def layers_of(text):
    """An image with a layer of each form. Its /hello has this text."""
    return [("zstd", busybox()), ("gzip", [entry("hello", b"old")]), ("plain", [entry("more", b"")]), ("chunked", [entry("hello", text.encode())])]


def app(name, image, *uris, cmd="cat /hello; exec sleep 1000", **docker_options):
    return {"id": name, "cpus": 0.1, "mem": 32, "cmd": cmd, "backoffSeconds": 600, "uris": list(uris),
            "container": {"type": "MESOS", "docker": {"image": image, **docker_options}}}


def run(c, name, image, *uris, **more):
    """Start the app, and return the stdout of its task."""
    c.accepted("POST", "/v2/apps", app(name, image, *uris, **more))

    def running_or_failed():
        check("lastTaskFailure" not in c.app(name), f"{name} runs", c.app(name))
        return c.running(name)
    task = wait(running_or_failed, f"{name} runs", 60)[0]["id"]
    return wait(lambda: c.read_sandbox(task, "stdout"), f"{name} writes something")


def failure_of(c, name, image, *uris, **more):
    c.accepted("POST", "/v2/apps", app(name, image, *uris, **more))
    return wait(lambda: c.app(name).get("lastTaskFailure"), f"{name} fails", 60)["message"]


def store_of(c):
    return next(p for pattern in ("*/images/work", "*/*/images/work") for p in paths(c.dir, pattern)).parent


def check_clean(c):
    wait(lambda: not list((store_of(c) / "work").iterdir()), "nothing is left of the pulls")


def stored(c):
    return {name for name in ("used", "kept", "old") for layer in (store_of(c) / "layers").iterdir() if (layer / name).exists()}


def fetched_manifests(r):
    return re.findall(r'"GET /v2/\S+/manifests/(\S+) HTTP', (r.dir / "log").read_text())


def an_image_comes_from_an_open_registry():
    with Registry(has_password=False) as r, Cluster(docker="") as c:
        image = r.push(save_image(r.dir / "a.tar", [busybox(), HELLO]), "team/app:1")
        check(run(c, "one", image) == "from the image\n", "the task sees the image")
        check(run(c, "two", image) == "from the image\n", "the image is shared")
        check(len(list((store_of(c) / "images").iterdir())) == 1, "the image is unpacked once")
        image = r.push(save_oci(r.dir / "b.tar", {"b:1": layers_of("mixed")}), "team/mixed:1", "--all", "--preserve-digests", form="oci-archive")
        before = len(fetched_manifests(r))
        check(run(c, "mixed", image) == "mixed", "an index with an attestation and all forms of layers runs")
        check(run(c, "forced", image, forcePullImage=True) == "mixed", "the image runs again")
        fetched = fetched_manifests(r)[before:]
        check(len(fetched) == len(set(fetched)) == 2, "the index and the platform's manifest are fetched once", fetched)
        text = failure_of(c, "typo", f"{r.host}/team/typo:1")
        check(f"image '{r.host}/team/typo:1' cannot be pulled: " in text and "manifest unknown" in text, "the failure quotes the registry's error", text)
        check_clean(c)


def a_registry_with_a_password_gets_the_credentials_of_the_app():
    with Registry() as r, Cluster(docker="") as c:
        image = r.push(save_image(r.dir / "a.tar", [busybox(), HELLO]), "team/app:1")
        text = failure_of(c, "none", image)
        check("unauthorized" in text or "authentication required" in text, "the registry refuses a pull without credentials", text)
        text = failure_of(c, "bad", image, r.archive("bad", {"auths": {r.host: login("wrong password")}}))
        check("(credentials of .docker/config.json)" in text, "the failure names the source of the refused credentials", text)
        check(run(c, "good", image, r.archive("good", {"auths": {r.host: login(PASSWORD)}})) == "from the image\n", "the task runs")
        text = failure_of(c, "forced", image, forcePullImage=True)
        check("unauthorized" in text or "authentication required" in text, "a forced pull without credentials is refused", text)
        check_clean(c)
        for log in c.dir.glob("*.log"):
            for secret in (PASSWORD, login(PASSWORD)["auth"]):
                check(secret not in log.read_text(errors="replace"), "no log contains the password", log)


def a_host_tells_what_an_image_declares():
    check_of_image = {"Test": ["CMD", "true"], "Interval": 1_000_000_000}
    with Registry(has_password=False) as r, Cluster(docker="", two_processes=True) as c:
        def push(user):
            return r.push(save_image(r.dir / "a.tar", [busybox()], User=user, Volumes={"/data": {}}, ExposedPorts={"80/tcp": {}}, Healthcheck=check_of_image), "team/app:1")

        def ask(image, **more):
            def answer():
                status, _, body = request(c.api, "POST", "/muster/image-facts", {"app": "/shop/web", "image": image, **more})
                return status != 202 and (status, body)
            return wait(answer, "the host responds", 60)
        image = push("guest")
        check(ask(image)[0] == 404, "the host does not pull unasked")
        status, facts = ask(image, pull=True)
        digests = facts.pop("digests", None)
        check((status, facts) == (200, {"volumes": ["/data"], "exposed_ports": ["80/tcp"], "healthcheck": check_of_image, "user": "guest", "built": False,
                                        "platform": "linux/amd64"}), "the facts are those of the image", status, facts)
        check(len(digests) == 1 and digests[0].startswith(f"{r.host}/team/app@sha256:"), "the facts have the registry's digest", digests)
        push("root")
        check(ask(image)[1]["user"] == "guest", "the host's copy counts")
        check(ask(image, pull=True, fresh=True)[1]["user"] == "root", "a fresh pull follows the tag")
        check(ask(f"{image}@{digests[0].split('@')[1]}")[1]["user"] == "guest", "a digest names the old image")
        check(ask(f"{r.host}/team/typo:1", pull=True)[0] == 422, "a failed pull is a refusal")
        check(not list((store_of(c) / "uses").iterdir()), "an inspection leaves no use behind")


def a_registry_with_tokens_counts_one_pull():
    """The front follows the "Token Authentication Specification" of CNCF's Distribution. Docker Hub counts each GET of a manifest ("Pull usage and limits")."""
    named, wrong = [], None

    class Front(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            given = self.headers["Authorization"]
            if self.path.startswith("/token?"):
                query = urllib.parse.parse_qs(self.path.split("?")[1])
                is_good = given == "Basic " + login(PASSWORD)["auth"] and (query["scope"], query["service"]) == (["repository:team/app:pull"], ["a registry"])
                self.answer(200 if is_good else 401, {}, b'{"token": "good"}' if is_good else b"{}")
            elif given != "Bearer good":
                self.answer(401, {"WWW-Authenticate": f'Bearer realm="http://{host}/token",service="a registry"'}, b"{}")
            else:
                with contextlib.closing(http.client.HTTPConnection(r.host)) as behind:
                    behind.request(self.command, self.path, headers={"Accept": ", ".join(self.headers.get_all("Accept", ["*/*"]))})
                    got = behind.getresponse()
                    named.append(got.headers["Docker-Content-Digest"] if "/manifests/" in self.path else None)
                    if wrong and self.command == "HEAD":
                        got.headers.replace_header("Docker-Content-Digest", wrong)
                    self.answer(got.status, got.headers, got.read())

        do_HEAD = do_GET

        def answer(self, status, headers, body):
            self.send_response_only(status)
            for name, value in headers.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body if self.command == "GET" else b"")

        def log_message(self, *_):
            pass

    with Registry(has_password=False) as r, Cluster(docker="") as c, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Front) as front:
        threading.Thread(target=front.serve_forever, daemon=True).start()
        host = f"127.0.0.1:{front.server_port}"
        r.push(save_image(r.dir / "a.tar", [busybox(), HELLO]), "team/app:1")
        image, archive = f"{host}/team/app:1", r.archive("good", {"auths": {host: login(PASSWORD)}})
        for name in "first", "second":
            check(run(c, name, image, archive, forcePullImage=True) == "from the image\n", "the task runs")
        check(len(fetched_manifests(r)) == 1, "the manifest is fetched once", fetched_manifests(r))
        check("cannot be pulled" in failure_of(c, "none", image, forcePullImage=True), "a forced pull without credentials is refused")
        r.push(save_oci(r.dir / "b.tar", {"b:1": layers_of("other")}), "team/app:2", "--all", "--preserve-digests", form="oci-archive")
        before = len(named)
        check(run(c, "other", f"{host}/team/app:2", archive) == "other", "another image runs")
        wrong = named[before]
        check(run(c, "pinned", f"{host}/team/app@{named[0]}", archive, forcePullImage=True) == "from the image\n", "a registry cannot replace the digest in a name")
        front.shutdown()


def the_hosts_rules_about_signatures_apply():
    with Registry(has_password=False) as r:
        (r.dir / "gpg").mkdir(0o700)
        env = {**os.environ, "GNUPGHOME": str(r.dir / "gpg")}
        rules = r.dir / "containers"
        (rules / "registries.d").mkdir(parents=True)
        (rules / "registries.d/default.yaml").write_text(json.dumps({"default-docker": {"sigstore": f"file://{r.dir}/signatures"}}))
        (rules / "policy.json").write_text(json.dumps({"default": [{"type": "signedBy", "keyType": "GPGKeys", "keyPath": str(r.dir / "key")}]}))
        archive = save_image(r.dir / "a.tar", [busybox(), HELLO])
        try:
            subprocess.run(["gpg", "-q", "--batch", "--passphrase=", "--quick-gen-key", "builder@example.org", "ed25519"], env=env, check=True)
            subprocess.run(["gpg", "-q", "--output", r.dir / "key", "--export"], env=env, check=True)
            signed = r.push(archive, "signed:1", f"--registries.d={rules}/registries.d", "--sign-by=builder@example.org", env=env)
        finally:
            subprocess.run(["gpgconf", "--kill", "all"], env=env, check=False)
        c = Cluster(docker="")
        c.processes[0].prefix = ("unshare", "--mount", "sh", "-c", f'mount --bind {rules} /etc/containers && exec "$@"', "sh")
        with c:
            check(run(c, "signed", signed) == "from the image\n", "the signed image runs")
            text = failure_of(c, "unsigned", r.push(archive, "unsigned:1"))
            check("no signature exists" in text, "the same image without a signature does not", text)


def images_can_be_files_of_a_folder():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        save_image(f"{folder}/app:latest.tar", [busybox(), HELLO])
        with Cluster([f"--docker_registry={folder}"], docker="") as c:
            check(run(c, "one", "app") == "from the image\n", "the task sees the image")
            for name, others, for_docker in ("saved", [], True), ("saved-two", ["first:0"], True), ("oci", [], False), ("oci-two", ["first:0"], False):
                save_oci(f"{folder}/{name}:1.tar", {**{other: [("gzip", HELLO)] for other in others}, f"{name}:1": layers_of(name)}, for_docker)
                check(run(c, name, f"{name}:1") == name, "the task sees the image of an archive in a newer form", name)
            pathlib.Path(folder, "files:latest.tar").write_bytes(tar_of(HELLO))
            text = failure_of(c, "files", "files")
            check("neither from 'docker save' nor an OCI archive" in text, "the failure says what is wrong with the file", text)
            text = failure_of(c, "other", "other")
            check(f"'{folder}/other:latest.tar'" in text, "the failure names the missing image file", text)


def an_image_cannot_reach_out_of_its_directory():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        outside = pathlib.Path(folder, "outside")
        outside.mkdir()
        outside.joinpath("secret").write_text("a secret of the host")
        up = "../" * 20 + str(outside)[1:]
        save_image(f"{folder}/links:latest.tar", [busybox(), HELLO, [entry("out", link=str(outside)), entry("out/by-link", b"x"),
                                                                     entry(f"{up}/by-path", b"x"), entry(f"{outside}/absolute", b"x")]])
        save_image(f"{folder}/hard:latest.tar", [busybox(), [entry("stolen", hard=f"{up}/secret")]])
        with Cluster([f"--docker_registry={folder}"], docker="") as c:
            check(run(c, "links", "links") == "from the image\n", "the image can be used")
            check("cannot be pulled" in failure_of(c, "hard", "hard"), "a link to a file of the host is refused")
            check([p.name for p in outside.iterdir()] == ["secret"], "nothing was written outside", list(outside.iterdir()))


def image_gc_removes_only_unused_images_that_are_not_excluded():
    """With a headroom of 1, the disk never has enough free space."""
    gc = json.dumps({"image_disk_headroom": 1, "image_disk_watch_interval": {"nanoseconds": 100_000_000},
                     "excluded_images": [{"type": "DOCKER", "docker": {"name": "kept"}}]})
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        for name in "used", "kept", "old":
            save_image(f"{folder}/{name}:latest.tar", [busybox(), HELLO, [entry(name)]])
        with Cluster([f"--docker_registry={folder}", f"--image_gc_config={gc}"], docker="") as c:
            for name in "used", "kept", "old":
                run(c, name, name)
            for name in "kept", "old":
                c.accepted("DELETE", f"/v2/apps/{name}")
                c.wait_gone(name)
            wait(lambda: "old" not in stored(c), "the old image is removed")
            check(stored(c) == {"used", "kept"}, "the used image and the excluded image stay", stored(c))


def operators_can_remove_images():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        for name in "used", "kept", "old":
            save_image(f"{folder}/{name}:latest.tar", [busybox(), HELLO, [entry(name)]])
        with Cluster([f"--docker_registry={folder}"], docker="") as c:
            for name in "used", "kept", "old":
                run(c, name, name)
            for name in "kept", "old":
                c.accepted("DELETE", f"/v2/apps/{name}")
                c.wait_gone(name)
            wait(lambda: len(list((store_of(c) / "uses").iterdir())) == 1, "one container is left")

            def prune(*excluded):
                images = [{"type": "DOCKER", "docker": {"name": name}} for name in excluded]
                members = {"prune_images": {"excluded_images": images}} if images else {}
                status, _, answer = request(c.agent_port, "POST", "/api/v1", {"type": "PRUNE_IMAGES", **members})
                check(status == 200, "PRUNE_IMAGES", status, answer)
                return stored(c)
            check(prune("kept") == {"used", "kept"}, "the old image is removed")
            check(prune() == {"used"}, "images of containers stay")
            check(run(c, "again", "used") == "from the image\n", "the layers that the images shared stay")


def a_pull_onto_a_full_disk_fails_with_the_reason():
    """The image store is on a small tmpfs, so that the test can fill the disk."""
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        save_image(f"{folder}/big:latest.tar", [busybox(), [entry("zeros", bytes(200_000_000))]])
        save_image(f"{folder}/small:latest.tar", [busybox(), HELLO])
        for name in "old", "new":
            save_oci(f"{folder}/{name}:1.tar", {f"{name}:1": [*layers_of(name), ("gzip", [entry(name, bytes(35_000_000))])]})
        disk = pathlib.Path(folder, "disk")
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=60m", "tmpfs", disk], check=True)
        try:
            with Cluster([f"--docker_registry={folder}", f"--docker_store_dir={disk}/store"], docker="") as c:
                text = failure_of(c, "big", "big")
                check("the disk is almost full" in text or "no space left on device" in text, "the failure says that the disk is full", text)
                check(run(c, "small", "small") == "from the image\n", "a small image can still be pulled")
                run(c, "old", "old:1")
                c.accepted("DELETE", "/v2/apps/old")
                wait(lambda: len(list((disk / "store/uses").iterdir())) == 1, "the old image is unused")
                check(run(c, "new", "new:1") == "new", "an unused image gives way to a new one")
                check(run(c, "again", "small") == "from the image\n", "the used image has stayed")
            with Cluster([f"--docker_registry={folder}", f"--docker_store_dir={disk}/store", '--image_gc_config={"image_disk_headroom": 0}'], docker="") as c:
                check("the disk is almost full" in failure_of(c, "old", "old:1"), "the pull lacks space")
                check(list((disk / "store/layers").glob("*/new")), "with a headroom of 0, an unused image stays")
        finally:
            subprocess.run(["umount", "--lazy", disk], check=True)


if __name__ == "__main__":
    missing = [program for program in ("docker-registry", "skopeo", "busybox", "zstd", "gpg") if not shutil.which(program)]
    if missing or os.geteuid() != 0:
        print("missing:", *missing, "" if os.geteuid() == 0 else "root")
        sys.exit(1 if "images" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    cluster.main(an_image_comes_from_an_open_registry, a_registry_with_a_password_gets_the_credentials_of_the_app, images_can_be_files_of_a_folder,
                 a_host_tells_what_an_image_declares, a_registry_with_tokens_counts_one_pull, the_hosts_rules_about_signatures_apply,
                 an_image_cannot_reach_out_of_its_directory, image_gc_removes_only_unused_images_that_are_not_excluded,
                 operators_can_remove_images, a_pull_onto_a_full_disk_fails_with_the_reason)
