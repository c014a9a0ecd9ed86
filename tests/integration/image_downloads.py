"""A native host pulls from a registry that has faults, with neither skopeo nor any other package. Needs root."""
import contextlib
import gzip
import hashlib
import http.server
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading

import cluster
from cluster import Cluster, check, processes_with, wait
from image_store import check_clean, failure_of, run, store_of
from registry import PASSWORD, busybox, entry, login, tar_of, zstd

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine]
DOCKER, OCI = "application/vnd.docker.", "application/vnd.oci.image."


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        if self.rfile.peek(1)[:1] != b"\x16":  # skopeo tries TLS first
            super().handle()

    def do_GET(self):
        r = self.server
        name = self.path.rsplit("/", 1)[1]
        data = r.files.get(name)
        start = int(re.fullmatch(r"bytes=(\d+)-", self.headers["Range"] or "bytes=0-")[1])
        r.asked.append((name, start))
        if r.gate and (refusal := r.gate(self)):
            return self.answer(refusal[0], b'{"token": "good"}' if refusal[0] == 200 else b"{}", headers=refusal[1:])
        if self.path == "/v2/":
            return self.answer(200, b"{}")
        fault = r.faults[name].pop(0) if r.faults.get(name) else None
        if data is None or isinstance(fault, int):
            return self.answer(fault or 404, b'{"errors": [{"message": "the reason"}]}')
        start = 0 if fault == "no range" else start
        body = data[start:]
        self.answer(206 if start else 200, body, len(body) // 2 if fault in ("cut", "hold") else None, digest_of(data), [("Content-Type", r.types[digest_of(data)])])
        if fault == "hold":
            r.released.wait(120)
        self.close_connection = fault in ("cut", "hold")

    do_HEAD = do_GET

    def answer(self, status, body, cut_at=None, digest="", headers=()):
        self.send_response(status)
        for header in headers:
            self.send_header(*header)
        self.send_header("Content-Length", len(body))
        self.send_header("Docker-Content-Digest", digest)
        self.end_headers()
        self.wfile.write(body[:cut_at] if self.command == "GET" else b"")

    def log_message(self, *_):
        pass


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class FaultyRegistry(http.server.ThreadingHTTPServer):
    """`faults` maps a tag or a digest to what its next requests get: a status, "cut", "hold" or "no range". `gate` may respond instead, with a status and headers."""
    gate = None

    def __init__(self, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.files, self.types, self.faults, self.asked, self.released = {}, {}, {}, [], threading.Event()
        self.socket = tls.wrap_socket(self.socket, server_side=True) if tls else self.socket
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def __exit__(self, *more):
        self.released.set()
        self.shutdown()
        super().__exit__(*more)

    def handle_error(self, *_):
        """A client may disconnect at any time."""

    def add(self, data, kind, **members):
        data = data if isinstance(data, bytes) else json.dumps({"schemaVersion": 2, "mediaType": kind, **data}).encode()
        self.files[digest_of(data)], self.types[digest_of(data)] = data, kind
        return {"mediaType": kind, "digest": digest_of(data), "size": len(data), **members}

    def image(self, *texts, pack=gzip.compress, layer_type=OCI + "layer.v1.tar+gzip"):
        """Returns the descriptors of the manifest, the configuration and the layers. The last text is in /hello."""
        tars = [tar_of(busybox()), *(tar_of([entry("hello", text.encode()), entry("more", os.urandom(300_000))]) for text in texts)]
        layers = [self.add(pack(tar) if number else tar, layer_type) for number, tar in enumerate(tars)]
        settings = {"os": "linux", "architecture": ARCHITECTURE, "rootfs": {"type": "layers", "diff_ids": list(map(digest_of, tars))}}
        config = self.add(json.dumps(settings).encode(), DOCKER + "container.image.v1+json")
        return self.add({"config": config, "layers": layers}, DOCKER + "distribution.manifest.v2+json"), config, *layers

    def index(self, *entries):
        return self.add({"manifests": [{**one, **({"platform": {"os": "linux", "architecture": cpu}} if cpu else {})} for one, cpu in entries]}, OCI + "index.v1+json")

    def tag(self, tag, manifest):
        self.files[tag] = self.files[manifest["digest"]]
        return f"127.0.0.1:{self.server_port}/team/app:{tag}"

    def starts_of(self, descriptor):
        return [start for name, start in self.asked if name == descriptor["digest"]]


@contextlib.contextmanager
def host_without_tools(**options):
    c = Cluster(docker="", **options)
    (c.dir / "bin").mkdir()
    for program in "rm", "tar":
        (c.dir / "bin" / program).symlink_to(shutil.which(program))
    c.processes[-1].prefix = ("env", f"PATH={c.dir}/bin")
    with c:
        yield c


def short_faults_do_not_fail_a_pull():
    with FaultyRegistry() as r, host_without_tools() as c:
        manifest, config, base, refused, cut, restarted = r.image("a", "b", "done")
        r.faults = {"1": [503, 503], manifest["digest"]: ["cut"], config["digest"]: [502], base["digest"]: ["cut"] * 9, refused["digest"]: [503, 429],
                    cut["digest"]: ["cut", 500], restarted["digest"]: ["cut", "no range"]}
        check(run(c, "app", r.tag("1", manifest)) == "done", "the task sees the image")
        check(not any(r.faults.values()), "each fault has happened", r.faults)
        check(r.starts_of(cut) == [0, cut["size"] // 2, cut["size"] // 2], "a cut download resumes", r.starts_of(cut))
        check_clean(c)


def a_failed_pull_keeps_its_finished_layers():
    with FaultyRegistry() as r, host_without_tools() as c:
        manifest, _, base, good, lost = r.image("a", "done")
        r.faults = {lost["digest"]: ["cut", 404]}
        text = failure_of(c, "first", r.tag("1", manifest))
        check(f"layer {lost['digest'][7:19]}: the registry responds with 404 Not Found: the reason" in text, "the failure names the layer and the reason", text)
        check(run(c, "other", r.tag("2", r.image("other")[0])) == "other", "another pull ends meanwhile")
        check(run(c, "second", r.tag("1", manifest)) == "done", "the next attempt succeeds")
        check(r.starts_of(base) == r.starts_of(good) == [0], "the finished layers are not downloaded again", r.asked)
        check_clean(c)


def a_pull_shows_its_progress_and_dies_with_its_agent():
    with FaultyRegistry() as r, host_without_tools(two_processes=True) as c:
        manifest, _, base, held = r.image("done")
        r.faults = {held["digest"]: ["hold"]}
        image = r.tag("1", manifest)
        words = f"{(base['size'] + held['size'] // 2) // 1000} kB of {(base['size'] + held['size']) // 1000} kB"
        wait(lambda: words in str(c.ask("POST", "/muster/image-facts", {"app": "/app", "image": image, "pull": True})[2]), f"the CLI is told {words}")
        unpacker, = (pathlib.Path(f"/proc/{pid}") for pid in processes_with(digest_of(gzip.decompress(r.files[held["digest"]]))[7:])
                     if b"extract" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes())
        status = dict(line.split(":\t") for line in (unpacker / "status").read_text().splitlines() if ":\t" in line)
        mounts = [line.split() for line in (unpacker / "mountinfo").read_text().splitlines()]
        check((status["Seccomp"], status["NoNewPrivs"], status["CapPrm"]) == ("2", "1", "000000008800001b"), "the unpacker has a filter and few capabilities", status)
        check(len(mounts) == 1 and {"nodev", "nosuid", "noexec"} <= set(mounts[0][5].split(",")), "it sees only its layer", mounts)
        check(sorted(os.listdir(unpacker / "fd")) == ["0", "1", "2"] and not (unpacker / "environ").read_bytes(), "it has no further descriptor, and no environment")
        check(run(c, "meanwhile", r.tag("2", r.image("other")[0])) == "other", "another task starts meanwhile")
        c.processes[1].kill()
        wait(lambda: not unpacker.exists() and not processes_with(held["digest"][7:]), "the programs die with the agent")
        c.processes[1].start()
        check(run(c, "app", image) == "done", "a task sees the whole image")
        check_clean(c)


def the_host_takes_the_image_that_docker_takes():
    with FaultyRegistry() as r, host_without_tools() as c:
        foreign = r.image("foreign")[0], "s390x"
        images = {"mixed": r.image("mixed", pack=zstd, layer_type=DOCKER + "image.rootfs.diff.tar.zstd")[0],
                  "nested": r.index((r.index(foreign), None), (r.index(foreign, (r.image("nested")[0], ARCHITECTURE)), None))}
        if ARCHITECTURE == "amd64":
            images["older"] = r.index(foreign, (r.image("older")[0], "386"))
        for name, manifest in images.items():
            check(run(c, name, r.tag(name, manifest)) == name, "the task sees the image", name)
        text = failure_of(c, "foreign", r.tag("foreign", r.index(foreign)))
        check("linux/s390x" in text, "the failure lists the image's platforms", text)
        index = r.index((images["mixed"], ARCHITECTURE), foreign)
        r.files[images["mixed"]["digest"]] = r.files[foreign[0]["digest"]]
        text = failure_of(c, "swapped", r.tag("swapped", index))
        check("does not match its digest" in text, "a registry cannot replace a manifest", text)
        check(len(os.listdir(store_of(c) / "images")) == len(images), "only the good images are stored")


def the_host_signs_in_wherever_the_registry_asks():
    with FaultyRegistry() as r, host_without_tools() as c:
        host = f"127.0.0.1:{r.server_port}"
        challenge = "WWW-Authenticate", f'Bearer realm="http://{host}/token"'
        refusals = {"second": lambda path: (401, ("WWW-Authenticate", "Negotiate"), challenge),
                    "moved": lambda path: (401, challenge) if path.startswith("/moved") else (307, ("Location", "/moved" + path)),
                    "root": lambda path: (401, challenge) if path == "/v2/" else (404,)}
        config = json.dumps({"auths": {host: login(PASSWORD)}}).encode()
        (c.dir / "docker.tar").write_bytes(tar_of([entry(".docker/config.json", config)]))
        for name, refuse in refusals.items():
            def gate(request):
                if request.path.startswith("/token"):
                    return (200 if request.headers["Authorization"] == "Basic " + login(PASSWORD)["auth"] else 401,)
                return request.headers["Authorization"] != "Bearer good" and refuse(request.path)
            r.gate = gate
            check(run(c, name, r.tag(name, r.image(name)[0]), f"file://{c.dir}/docker.tar") == name, "the task sees the image", name)


def a_registry_on_loopback_may_have_tls():
    with tempfile.TemporaryDirectory() as top:
        subprocess.run("openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout key -out cert", shell=True, cwd=top, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{top}/cert", f"{top}/key")
    with FaultyRegistry(tls) as r, host_without_tools() as c:
        check(run(c, "app", r.tag("1", r.image("done")[0])) == "done", "the task sees the image")


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("missing: root")
        sys.exit(77)
    cluster.main(short_faults_do_not_fail_a_pull, a_failed_pull_keeps_its_finished_layers, a_pull_shows_its_progress_and_dies_with_its_agent,
                 the_host_takes_the_image_that_docker_takes, the_host_signs_in_wherever_the_registry_asks, a_registry_on_loopback_may_have_tls)
