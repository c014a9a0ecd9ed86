"""Pushed images: uploads, refusals, rights and retention on one master, and copies on three. Run it under with-dockerd, whose network keeps port 5052 free."""
import gzip
import hashlib
import io
import json
import os
import platform
import shutil
import socket
import tarfile

import cluster
from cluster import Cluster, check, main, wait

OCI = "application/vnd.oci.image."
PIECE = 4 << 20
RESERVE = "--images_disk_reserve=1MB"


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def layer(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for name, data in files.items():
            info = tarfile.TarInfo(name)
            info.size, info.mode = len(data), 0o755
            tar.addfile(info, io.BytesIO(data))
    return out.getvalue()


class Image:
    """Busybox, and a layer with the file /data."""

    def __init__(self, repository, data, **changes):
        with open(shutil.which("busybox"), "rb") as f:
            tars = [layer({"bin/sh": f.read()}), layer({"data": data})]
        config = json.dumps({"architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux", "config": {},
                             "rootfs": {"type": "layers", "diff_ids": [digest(t) for t in tars]}}).encode()
        self.layers = [gzip.compress(t, 1, mtime=0) for t in tars]
        manifest = {"schemaVersion": 2, "config": {"mediaType": OCI + "config.v1+json", "digest": digest(config), "size": len(config)},
                    "layers": [{"mediaType": OCI + "layer.v1.tar+gzip", "digest": digest(b), "size": len(b), **changes} for b in self.layers]}
        self.repository, self.manifest = repository, json.dumps(manifest).encode()
        self.blobs = {digest(b): b for b in [*self.layers, config, self.manifest]}
        self.name = f"localhost:5052/{repository}@{digest(self.manifest)}"

    def ask_missing(self, ask):
        return ask("POST", "/muster/images/missing", {"repository": self.repository, "blobs": [{"digest": d, "size": len(b)} for d, b in self.blobs.items()]})

    def missing(self, ask):
        return {m["digest"]: m["offset"] for m in expect(self.ask_missing(ask), 200)["missing"]}

    def put(self, ask, blob, offset, data=None):
        return ask("PUT", f"/muster/images/blobs/{digest(blob)}?repository={self.repository}&offset={offset}&size={len(blob)}",
                   blob[offset:offset + PIECE] if data is None else data)

    def record(self, ask):
        return ask("POST", "/muster/images", {"repository": self.repository, "manifest": digest(self.manifest), "image_id": "sha256:1"})

    def upload(self, ask):
        for name, start in self.missing(ask).items():
            for offset in range(start, len(self.blobs[name]), PIECE):
                expect(self.put(ask, self.blobs[name], offset), 200)

    def push(self, ask):
        self.upload(ask)
        check(expect(self.record(ask), 200)["name"] == self.name, "the push names the image")
        return self

    def app(self, app_id, kind="MESOS"):
        return {"id": app_id, "cmd": "test -s /data && exec sleep 1000", "cpus": 0.05, "mem": 32, "backoffSeconds": 0,
                "container": {"type": kind, "docker": {"image": self.name}}}


def expect(answer, status, text=""):
    check(answer[0] == status and text in str(answer[2]), f"{status} {text}", answer)
    return answer[2]


def listed(c, image):
    return next((i for i in c.get("/muster/images")["images"] if i["name"] == image.name), {})


def file_of(work_dir, blob):
    return work_dir / "pushed_images" / digest(blob)[7:]


def has_files(work_dir, image):
    return all(file_of(work_dir, b).exists() for b in image.blobs.values())


def port_is_free():
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", 5052)) != 0


def uploads(c, web):
    big = web.layers[1]
    expect(web.put(c.ask, big, PIECE), 409, "only 0 bytes")
    expect(web.put(c.ask, big, 0, big[:PIECE + 1]), 413)
    expect(web.put(c.ask, web.manifest, 0, web.manifest + b"x"), 400, "within the blob's size")
    expect(web.put(c.ask, web.manifest, 0, web.manifest[::-1]), 400, "do not have the digest")
    expect(web.put(c.ask, web.manifest, 0), 200)
    expect(web.put(c.ask, big, 0), 200)
    expect(web.record(c.ask), 409, "has not got the blob")
    expect(c.ask("POST", "/v2/apps", web.app("/shop/web")), 422, "never pushed")
    c.processes[0].kill()
    c.processes[0].start()
    c.wait_ready()
    check(c.get("/muster/images")["images"] == [], "a dead push leaves no image")
    missing = web.missing(c.ask)
    check(missing[digest(big)] == PIECE and digest(web.manifest) not in missing, "the push goes on where it was", missing)
    web.push(c.ask)
    check(web.missing(c.ask) == {} and listed(c, web)["state"] == "complete", "the image is stored")
    foreign = Image("shop/web", b"x", urls=["http://127.0.0.1/layer"])
    foreign.upload(c.ask)
    expect(foreign.record(c.ask), 400, "urls")
    expect(c.ask("POST", "/muster/images/missing", {"repository": "shop/web", "blobs": [{"digest": digest(b""), "size": 30 << 20}]}), 413, "--images_size")
    expect(c.ask("POST", "/muster/images/missing", {"repository": "shop/web", "blobs": [{"digest": digest(b""), "size": 1 << 40}]}), 413, "--images_disk_reserve")


def groups(c, web):
    other = Image("blog/web", b"x")
    check(other.missing(c.ask).keys() == other.blobs.keys(), "another group must send a stored blob again")
    for blob in list(other.blobs.values())[1:]:
        expect(other.put(c.ask, blob, 0), 200)
    expect(other.record(c.ask), 409, digest(web.layers[0]))
    pod = {"id": "/blog/pod", "containers": [{"name": "a", "resources": {"cpus": 0.1, "mem": 32}, "image": {"kind": "DOCKER", "id": web.name}}]}
    job = {"id": "blog.job", "run": {"cmd": "true", "cpus": 0.1, "mem": 32, "disk": 0, "docker": {"image": web.name}}}
    for path, body in [("/v2/apps", web.app("/blog/web")), ("/v2/apps", web.app("/shop/sub/web")), ("/v2/pods", pod), ("/v1/jobs", job)]:
        expect(c.ask("POST", path, body), 403, "another group")


def one_master():
    with Cluster(flags=["--images_size=30MB", RESERVE]) as c:
        web = Image("shop/web", os.urandom(PIECE + 100000))
        uploads(c, web)
        groups(c, web)
        check(port_is_free(), "the agent listens only when it must")
        kinds = ["MESOS", *(["DOCKER"] if cluster.DOCKER_SOCKET else [])]
        for kind in kinds:
            c.accepted("POST", "/v2/apps", web.app(f"/shop/{kind.lower()}", kind))
            c.wait_running(f"shop/{kind.lower()}", 1)
        c.wait_quiet()
        check(port_is_free() and "/shop/mesos" in listed(c, web)["used_by"], "the image runs", listed(c, web))
        expect(c.ask("DELETE", f"/muster/images?name={web.name}"), 409, "in use by /shop/")


if __name__ == "__main__":
    main(one_master)
