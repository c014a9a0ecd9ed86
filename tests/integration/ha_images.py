"""Pushed images: uploads, refusals, rights and retention on one master, and copies on three. Run it under with-dockerd, whose network keeps port 5052 free."""
import contextlib
import gzip
import hashlib
import io
import json
import os
import platform
import pathlib
import shutil
import socket
import subprocess
import tarfile
import tempfile

import cluster
import secure
from cluster import Cluster, check, main, request, wait
from ha_passwords import MASTERS, Site

OCI = "application/vnd.oci.image."
PIECE = 4 << 20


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

    def __init__(self, repository, data, has_shell=True, **changes):
        with open(shutil.which("busybox"), "rb") as f:
            tars = [layer({"bin/sh": f.read() if has_shell else b""}), layer({"data": data})]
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


def order(kind, path, target="", data=b"", size=0):
    """As in lib/containers/volume_files.h."""
    return f"{kind} {0o755} 0 0 {size} 0 0 {len(data)} * *\0{path}\0{target}\0".encode() + data


def file_order(path, data):
    return order("p", ".muster-part-1", data=data) + order("f", path, ".muster-part-1", size=len(data))


class Files(Image):
    """A `blob` of `files`, with one layer."""

    def __init__(self, repository, orders):
        def part(kind, data):
            return {"mediaType": "application/vnd.muster.files." + kind, "digest": digest(data), "size": len(data)}
        self.repository, self.layers = repository, [orders]
        self.manifest = json.dumps({"schemaVersion": 2, "config": part("config.v1+json", b"{}"), "layers": [part("layer.v1", orders)]}).encode()
        self.blobs = {digest(b): b for b in (orders, b"{}", self.manifest)}
        self.name = f"localhost:5052/{repository}@{digest(self.manifest)}"

    def mounted_in(self, app):
        return {**app, "cmd": "test -s /site/index && " + app["cmd"], "files": [{"path": "/site", "blob": self.name}]}


def site_files(repository):
    return Files(repository, file_order("root/index", os.urandom(100)))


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


def unfinished_pushes(c, web):
    shelf = c.dir / "work/pushed_images"
    parts = [shelf / f"{n:064x}.{digest(b'shop/')[7:]}.part" for n in range(4096)]
    for part in parts:
        part.touch()
    web.missing(c.ask)
    expect(web.put(c.ask, b"one more", 0), 413, "blobs of unfinished pushes")
    other = Image("first/web", b"x")
    expect(other.put(c.ask, b"one more", 0), 200)
    check(len(list(shelf.glob("*.*"))) == 4096, "another group's blob takes the place of an older one")
    for part in parts:
        part.unlink(missing_ok=True)
    web.missing(c.ask)
    for n in range(16):  # The first groups give up within a layer that is stored already, and the others after a new one.
        other.repository = f"group{n}/web"
        expect(other.put(c.ask, web.layers[1] if n < 8 else bytes([n]) * PIECE, 0), 200)
        check(sum(f.stat().st_size for f in shelf.iterdir()) <= 30 << 20, "unfinished pushes stay within --images_size", n)
    late = Image("shop/web", os.urandom(PIECE)).push(c.ask)
    check(has_files(c.dir / "work", web), "the blobs of records stay")
    expect(c.ask("DELETE", f"/muster/images?name={late.name}"), 200)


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
    for image, status in (web.name.replace("@", ":1@"), 422), ("localhost:5052/own/registry:1", 201):
        expect(c.ask("POST", "/v2/apps", {"id": "/blog/own", "instances": 0, "container": {"type": "MESOS", "docker": {"image": image}}}), status)
    expect(c.ask("DELETE", "/v2/apps/blog/own?force=true"), 200)
    for port in c.port, c.agent_port:
        expect(request(port, "POST", "/muster/image-facts", {"app": "/blog/web", "image": web.name, "pull": True}), 403, "another group")


def the_agent_serves_little(c, web, gate):
    """The gate holds muster-image back, so that the agent goes on listening."""
    def get(path, **headers):
        return request(5052, "GET", path, headers={"Host": "localhost:5052", **headers})
    other = Image("shop/web", b"other").push(c.ask)
    check(port_is_free(), "the agent listens only when it must")
    with socket.create_server(("127.0.0.1", 5052)):
        c.accepted("POST", "/v2/apps", web.app("/shop/mesos"))
        wait(lambda: "the port for pushed images is not free" in c.processes[0].log.read_text(), "the agent says that its port is taken")
    wait(lambda: not port_is_free(), "the agent takes the free port")
    expect(get(f"/v2/shop/web/blobs/{digest(web.layers[1])}", Range=f"bytes={len(web.layers[1]) - 5}-"), 206)
    for path in ("shop/web/manifests/latest", "shop/web/tags/list", "_catalog", f"blog/web/manifests/{digest(web.manifest)}",
                 f"shop/web/manifests/{digest(other.manifest)}", f"shop/web/blobs/{digest(other.layers[1])}"):
        expect(get("/v2/" + path), 404)
    expect(get(f"/v2/shop/web/manifests/{digest(web.manifest)}", Host="127.0.0.1:5052"), 404)
    expect(request(5052, "POST", "/v2/shop/web/blobs/uploads/"), 405)
    gate.touch()
    c.wait_running("shop/mesos", 1)
    expect(c.ask("DELETE", f"/muster/images?name={other.name}"), 200)


def retention(c, web):
    old, unused = (Image("shop/web", data).push(c.ask) for data in (b"old", b"unused"))
    idle = c.accepted("POST", "/v2/apps", {**old.app("/shop/idle"), "instances": 0})
    c.accepted("PUT", "/v2/apps/shop/idle", {"container": web.app("")["container"]})
    c.wait_quiet()
    nightly = Image("nightly", b"nightly").push(c.ask)
    # In a project, an old release would keep the job and its image for a rollback.
    c.accepted("POST", "/v1/jobs", {"id": "nightly", "run": {"cmd": "true", "docker": {"image": nightly.name}}})
    expect(web.put(c.ask, b"stray", 0), 200)
    args = c.processes[0].args
    for more in ["--frameworks=apps"], []:
        c.processes[0].stop()
        c.processes[0].args = [*args, "--images_keep=1secs", *more]
        c.processes[0].start()
        c.wait_ready()
        wait(lambda: not file_of(c.dir / "work", b"stray").exists(), "the leader tidies up")
        check(listed(c, nightly), "a job keeps its image", more)
    wait(lambda: c.ask("DELETE", "/v1/jobs/nightly")[0] == 200, "the job is deleted")
    wait(lambda: not listed(c, nightly), "its image goes")
    wait(lambda: not file_of(c.dir / "work", unused.manifest).exists(), "an image without users goes")
    check([i["name"] for i in c.get("/muster/images")["images"] if i["state"] == "complete"] in ([web.name, old.name], [old.name, web.name]),
          "an app and a stored version keep their images", c.get("/muster/images"))
    expect(c.ask("DELETE", f"/muster/images?name={web.name}"), 409, "in use by /shop/")
    expect(c.ask("DELETE", f"/muster/images?name={old.name}"), 200)
    expect(c.ask("PUT", "/v2/apps/shop/idle", {"version": idle["version"]}), 422, "It was removed")
    file_of(c.dir / "work", web.layers[1]).unlink()
    wait(lambda: "is in use, and on 0 of 1 masters" in str(c.get("/muster/status")["problems"]), "the status names a lost image")
    c.accepted("PUT", "/v2/apps/shop/mesos", {"instances": 2})
    c.wait_running("shop/mesos", 2)
    web.push(c.ask)
    check(listed(c, web)["state"] == "complete", "a push brings it back")


def one_master():
    c = Cluster(flags=["--images_size=30MB"])
    build = os.path.dirname(os.path.realpath(cluster.MUSTER))
    (c.dir / "muster-container").symlink_to(f"{build}/muster-container")
    (c.dir / "muster-image").write_text(f'#!/bin/sh\nuntil [ -e {c.dir}/gate ]; do sleep 0.05; done\nexec {build}/muster-image "$@"\n')
    (c.dir / "muster-image").chmod(0o755)
    c.processes[0].args += [f"--launcher_dir={c.dir}"]
    with c:
        web = Image("shop/web", os.urandom(PIECE + 100000))
        uploads(c, web)
        groups(c, web)
        the_agent_serves_little(c, web, c.dir / "gate")
        if cluster.DOCKER_SOCKET:
            c.accepted("POST", "/v2/apps", web.app("/shop/docker", "DOCKER"))
            c.wait_running("shop/docker", 1)
        c.wait_quiet()
        check(port_is_free(), "the agent has given up the port")
        unfinished_pushes(c, web)
        retention(c, web)


def release(c, image):
    """No task runs, so the release is cheap. Returns its version."""
    change = {**image.push(c.ask).app(f"/{image.repository}"), "instances": 0}
    version = expect(cluster.when_unlocked(lambda: c.ask("PUT", "/v2/apps", [change])), 200)["version"]
    wait(lambda: not c.get(f"/v2/apps/{image.repository}")["app"]["deployments"], "the release ends")
    return version


def of_size(repository, megabytes):
    """An image that cannot run, with one large layer."""
    return Image(repository, os.urandom(int(megabytes * 2**20)), has_shell=False)


def old_images_give_way():
    def room_problems():
        return [p for p in c.get("/muster/status")["problems"] if "raise --images_size" in p]
    with Cluster(flags=["--images_size=1MB"], docker="") as c:
        of_run, replaced, of_job, unused = (of_size("shop/job", 0.01) for _ in range(4))
        for image in of_run, replaced, of_job:
            c.accepted("PUT", "/muster/jobs/shop.job", {"id": "shop.job", "run": {"cmd": "true", "cpus": 99, "docker": {"image": image.push(c.ask).name}}})
            if image is of_run:
                c.accepted("POST", "/muster/jobs/shop.job/runs")
        unused.push(c.ask)
        of_deleted = of_size("wiki/gone", 0.01)
        release(c, of_deleted)
        c.accepted("PUT", "/v2/groups/wiki", {"id": "/wiki", "apps": [{"id": "/wiki/stuck", "cmd": "true", "cpus": 99}]})
        images = [of_size("shop/web", 0.2) for _ in range(7)]
        versions = [release(c, image) for image in images]
        staying = {i.name for i in (of_run, of_job, unused, of_deleted, *images[3:])}
        expect(of_size("blog/web", 0.6).ask_missing(c.ask), 413, "the last good versions")
        check({i["name"] for i in c.get("/muster/images")["images"]} == staying, "the oldest images have gone, and none for a refused push", c.get("/muster/images"))
        check(sum(f.stat().st_size for f in c.dir.glob("work/pushed_images/*") if not f.suffix) <= 1 << 20, "their files have gone too")
        expect(c.ask("PUT", "/v2/apps/shop/web", {"version": versions[2]}), 422, "are evicted when the masters need disk space")
        check(c.app("shop/web")["version"] == versions[-1] and not room_problems(), "nothing has changed, and nothing is wrong")

        first, second = of_size("blog/web", 0.25), of_size("mail/web", 0.25)
        second.missing(c.ask)
        first.upload(c.ask)
        for blob in second.blobs.values():
            expect(second.put(c.ask, blob, 0), 200)
        for image in first, second:
            expect(image.record(c.ask), 200)
        wait(room_problems, "the status warns of images that cannot give way")
        c.accepted("PUT", "/v2/apps/shop/web", {"version": versions[-2]})
        expect(c.ask("DELETE", f"/muster/images?name={first.name}"), 200)
        wait(lambda: not room_problems(), "the remedy ends the problem")


class Masters(Site):
    """Three masters with TLS and passwords. The user `blog` may change only /blog."""

    def __init__(self, root):
        super().__init__(root)
        self.hosts["m1"].configure("init")
        admin = json.loads((root / "m1/config/client.json").read_text())
        self.user, self.through = (admin["user"], admin["password"]), "m1"
        users, rules = (root / "m1/config/secure" / name for name in ("credentials.json", "acls.json"))
        users.write_text(json.dumps({"credentials": [*json.loads(users.read_text())["credentials"], {"principal": "blog", "secret": "secret"}]}))
        acls, blog = json.loads(rules.read_text()), {"principals": {"values": ["blog"]}}
        for action in "change_apps", "view_apps":
            acls[action] = [{**blog, "apps": {"values": ["/blog/%"]}}, {"principals": {"values": ["blog"]}, "apps": {"type": "NONE"}}, *acls.get(action, [])]
        rules.write_text(json.dumps(acls))

    def ask(self, method, path, body=None, user=None, port=3):
        try:
            status, text = secure.ask(self.ports[port + MASTERS.index(self.through)], path, self.ca, user or self.user, method,
                                      json.dumps(body) if isinstance(body, (dict, list)) else body)
        except OSError:
            return 0, {}, None
        return status, {}, json.loads(text) if text.startswith("{") else text

    def get(self, path):
        return wait(lambda: (lambda answer: answer[0] == 200 and answer[2])(self.ask("GET", path)), f"GET {path}")

    def work_dir(self, name):
        return self.root / name / "master"

    def leader(self):
        port = int(self.get("/v2/leader")["leader"].rsplit(":", 1)[1])
        return MASTERS[self.ports.index(port) - 3]


def copies(s):
    s.start("m1")
    wait(lambda: s.ask("GET", "/ping")[0], "the first master answers")
    for name in "m2", "m3":
        s.join("master", name)
        s.start(name)
    s.join("agent", "a1")
    s.get("/muster/images")
    first = s.leader()
    s.through, away = (name for name in MASTERS if name != first)
    web = Image("shop/web", os.urandom(PIECE + 100000))

    def as_blog(*request):
        return s.ask(*request, user=("blog", "secret"))
    for answer in web.ask_missing(as_blog), web.put(as_blog, web.manifest, 0), web.record(as_blog), as_blog("DELETE", f"/muster/images?name={web.name}"):
        expect(answer, 403)
    for path in "agents/blobs/" + "0" * 64 + "?offset=0", "masters/blobs/" + "0" * 64 + "?offset=0":
        expect(s.ask("GET", "/muster/images/" + path, user=("blog", "wrong"), port=0), 401)
    expect(s.ask("GET", "/muster/images/agents/blobs/" + "0" * 64 + "?offset=0", user=("blog", "secret"), port=0), 403)
    blog = Image("blog/web", b"blog").push(as_blog)
    wait(lambda: listed(s, blog)["copies"] == 3, "all masters have a pushed image")

    expect(web.put(s.ask, web.layers[1], 0), 200)
    site = site_files("shop/web").push(s.ask)
    s.processes[first].kill()
    check({i["name"] for i in s.get("/muster/images")["images"]} == {blog.name, site.name}, "a leader that dies in a push leaves no image")
    web.push(s.ask)
    check(has_files(s.work_dir(s.through), web) and has_files(s.work_dir(away), web), "a majority has the image when its push ends")
    check([i["name"] for i in as_blog("GET", "/muster/images")[2]["images"]] == [blog.name], "a person sees only the own images")
    wait(lambda: s.ask("POST", "/v2/apps", site.mounted_in(web.app("/shop/web")))[0] == 201, "the app is accepted")
    check((listed(s, web)["state"], listed(s, web)["masters"]) == ("stored", 3), "a copy is missing", listed(s, web))
    wait(lambda: f"{digest(web.manifest)[:19]} is in use, and on 2 of 3 masters" in str(s.get("/muster/status")["problems"]), "the status says so")

    # The late agent asks the leader first, which has lost a layer.
    leader = s.leader()
    file_of(s.work_dir(leader), web.layers[1]).unlink()
    damaged = file_of(s.work_dir(first), web.layers[0])
    damaged.write_bytes(web.layers[0][::-1])
    s.start("a1")
    wait(lambda: s.get("/v2/apps/shop/web")["app"]["tasksRunning"] == 1, "an agent that comes later runs the image, with the files that the dead leader took")
    s.start(first)
    wait(lambda: has_files(s.work_dir(first), web), "a master that was away fetches the image")
    wait(lambda: s.count(first, "is damaged") and has_files(s.work_dir(first), web) and bytes_of(damaged) == web.layers[0],
         "it replaces a damaged blob with the right bytes")
    if cluster.DOCKER_SOCKET:
        docker_pulls_with_the_credential_of_its_host(s)


def bytes_of(path):
    with contextlib.suppress(FileNotFoundError):
        return path.read_bytes()
    return None


def docker_pulls_with_the_credential_of_its_host(s):
    s.processes["a1"].stop()
    s.start("a1", ["--containerizers=docker,mesos", f"--docker_socket={cluster.DOCKER_SOCKET}"])
    asked, *versions = (Image("shop/own", os.urandom(100)).push(s.ask) for _ in range(3))
    # The agent fetches the second version ahead, because the first one must end before it starts.
    for image in versions:
        app = {**image.app("/shop/own", "DOCKER"), "taskKillGracePeriodSeconds": 0, "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}}
        app = site_files("shop/own").push(s.ask).mounted_in(app)
        check(s.ask("PUT", "/v2/apps/shop/own", app)[0] in (200, 201), "the app is accepted")
        wait(lambda: s.ask("GET", "/v2/deployments")[2] == "[]", "Docker runs the image", every=0.3)
    wait(lambda: s.ask("POST", "/muster/image-facts", {"app": "/shop/own", "image": asked.name, "pull": True})[0] == 200, "the agent reads the facts of an image", every=0.3)
    check(s.count("a1", "have not sent") == 0, "no pull was refused")
    s.ask("DELETE", "/v2/apps/shop/own")
    wait(lambda: s.ask("GET", "/v2/deployments")[2] == "[]", "the container ends", every=0.3)


def fill_and_free(s, fillers):
    def lacks_room():
        return "must stay take" in str(s.get("/muster/status")["problems"])
    check(not lacks_room(), "the disks have room at first")
    for path in fillers:
        path.write_bytes(bytes(1 << 20))
    wait(lacks_room, "the leader learns that the standbys' disks are full", 200, every=0.5)
    for path in fillers:
        path.unlink()
    wait(lambda: not lacks_room(), "the leader learns that they have room again", 200, every=0.5)


def small_disks(s):
    """The standbys' disks hold three images, and the leader's has much more room."""
    s.start("m1")
    wait(lambda: s.ask("GET", "/ping")[0], "the first master answers")
    with contextlib.ExitStack() as mounts:
        for name in "m2", "m3":
            s.join("master", name)
            shelf = s.work_dir(name) / "pushed_images"
            shelf.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=2m", "shelf", shelf], check=True)
            mounts.callback(subprocess.run, ["umount", "--lazy", shelf], check=True)
            s.start(name)
        images = [of_size("shop/web", 0.27) for _ in range(7)]
        for image in images:
            if image is images[2] and not cluster.IS_SHORT:
                fill_and_free(s, [s.work_dir(name) / "pushed_images/filler" for name in ("m2", "m3")])
            if image is images[5]:
                s.processes["m1"].stop()
                s.through = "m2"
            for path in "/muster/images", "/muster/jobs", "/v2/apps":
                s.get(path)
            release(s, image)
            wait(lambda: has_files(s.work_dir("m2"), image) and has_files(s.work_dir("m3"), image), "both small disks have the image")
        check({i["name"] for i in s.get("/muster/images")["images"]} == {i.name for i in images[4:]}, "the newest images stay, also after a failover")


def old_images_give_way_on_small_disks():
    three_masters(small_disks)


def three_masters(story=copies):
    root = pathlib.Path(tempfile.mkdtemp(prefix="muster-ha-images-"))
    site = Masters(root)
    try:
        story(site)
    except BaseException:
        secure.print_logs(root)
        raise
    finally:
        for p in reversed(site.processes.values()):
            p.stop()
        cluster.kill(cluster.processes_with(str(root)))
        cluster.remove_cgroups(root.name)
        shutil.rmtree(root, ignore_errors=True)


if __name__ == "__main__":
    os.environ["MUSTER_IMAGES_DISK_RESERVE"] = "1MB"
    main(one_master, three_masters, old_images_give_way, *cluster.if_long(old_images_give_way_on_small_disks))
