"""`build` in Compose files and definitions, and `muster image`. Run it under with-dockerd and with-zookeeper."""
import base64
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from unittest import mock

import cluster
import howto
from cluster import Cluster, check, wait
from ha_images import Masters
from ha_passwords import MASTERS
from registry import Registry

MUSTER = os.path.abspath(cluster.MUSTER)
SLEEPS = 'CMD ["sleep", "1000"]\n'
TRICKY = "a b;$(c) 'd'"


def put(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text if isinstance(text, str) else json.dumps(text))


def docker(*words):
    return subprocess.run(["docker", *words], check=True, capture_output=True, text=True).stdout.strip()


class Shop:
    def __init__(self, c):
        self.c, self.dir = c, c.dir / "shop"
        self.url = f"http://127.0.0.1:{c.api}"
        put(self.dir / "bin/docker", f'#!/bin/sh\necho "$1" >>{self.dir}/calls\nexec {shutil.which("docker")} "$@"\n')
        (self.dir / "bin/docker").chmod(0o755)

    def run(self, line, status=0, says="", path="bin"):
        put(self.dir / "calls", "")
        done = subprocess.run([MUSTER, *line.split()], cwd=self.dir, capture_output=True, text=True, timeout=120, check=False, stdin=subprocess.DEVNULL,
                              env={**os.environ, "MUSTER_URL": self.url, "PATH": str(self.dir / path), "WORD": TRICKY})
        check(done.returncode == status and says in done.stdout + done.stderr, f"{line} exits with {status} and says {says!r}", done)
        self.calls = (self.dir / "calls").read_text().split()
        return done.stdout

    def compose(self, line, services, *args, **more):
        quick = {"stop_grace_period": "0s", "network_mode": "none", "x-muster": {"release": {"watchSeconds": 0}}}
        put(self.dir / "compose.yaml", {"services": {name: {**quick, **s} for name, s in services.items()}})
        return self.run(f"{line} -f compose.yaml --network=bridge", *args, **more)

    def image(self, name):
        return self.c.app(f"/shop/{name}")["container"]["docker"]["image"]

    def pushed(self):
        return {i["name"] for i in json.loads(self.run("image list shop --json"))}


def compose_files(s):
    put(s.dir / "web/Dockerfile", f"FROM busybox AS one\nCOPY data /data\nARG WORD\nENV SEEN=$WORD\n{SLEEPS}FROM one\nRUN false\n")
    put(s.dir / "web/data", "spring")
    web = {"build": {"context": "web", "target": "one", "args": ["WORD"]}}
    services = {"web": web, "twin": web, "user": {"image": "shop-web"}}
    (s.dir / "link").symlink_to(s.c.dir)
    for build, says in ("web", "RUN false"), ("link", "by a link"), ({"dockerfile_inline": "FROM busybox\nCOPY lost /"}, "COPY lost"):
        s.compose("apply", {"web": {"build": build}}, 1, says)
    s.compose("apply", services, 1, "Install the package docker.io or podman", path="none")
    s.compose("apply --no-build", services, 1, "has no pushed image yet")
    s.compose("apply", {"web": {**web, "x-muster": {"cpus": -1}}}, 1, "cpus")
    s.compose("convert", services, 0, "local:shop-web:latest")
    token = json.loads(s.compose("diff --json", services, 7))["token"]
    check(not s.pushed() and not s.c.get("/v2/apps")["apps"], "nothing has reached the cluster")

    s.compose(f"apply --expect={token}", services)
    check(s.calls.count("build") == 1, "one build serves three services", s.calls)
    first = s.image("web")
    check(f"SEEN={TRICKY}" in json.loads(docker("image", "inspect", first))[0]["Config"]["Env"], "an argument arrives as it is")
    s.compose("apply", services, 0, "Nothing to change")
    check(not {"build", "save"} & set(s.calls), "a known image is neither built nor saved", s.calls)
    put(s.dir / "web/data", "summer")
    s.compose("apply --no-build", services, 0, "Nothing to change")
    check(not s.calls, "--no-build needs no builder", s.calls)
    for more in {}, {"pull_policy": "never"}:
        s.compose("diff", {"web": {**web, "image": "busybox", **more}}, 7)
        check("build" not in s.calls, "an image that a host has is not built", more, s.calls)
    s.compose("diff", {"new": {"build": "web", "image": "127.0.0.1:9/absent", "pull_policy": "never"}}, 1, "RUN false")
    for line, more in ("diff --build", {}), ("diff", {"pull_policy": "build"}):
        s.compose(line, {"web": {"build": "web", "image": "busybox", **more}}, 1, "RUN false")
    s.compose("diff", {"new": {"build": {**web["build"], "dockerfile": ""}, "image": "127.0.0.1:9/new"}}, 7, "so it is built here")
    named = {"web": {**web, "image": "127.0.0.1:9/web:1"}}
    s.compose("apply", named, 0, " kB sent")
    s.compose("apply", named, 0, "Nothing to change")  # although the host's engine has that name now
    check(docker("run", "--rm", s.image("web"), "cat", "/data") == "summer", "the new source runs")
    s.run(f"image delete {s.image('web')}", 5, "in use")
    short = first[len("localhost:5052/"):-52]
    s.run("image list", 0, short)
    s.run(f"image delete {short}")
    s.run(f"image delete {short}", 4)


def definitions(s):
    page = howto.Page("build-images.md")
    # The same layer twice is a link in the archive.
    put(s.dir / "web/Dockerfile", f"FROM busybox\nCOPY data /data\nCOPY data /data\nCOPY data /data\n{SLEEPS}")
    docker("build", "-t", "worker:dev", s.dir / "web")
    page.run("image push", MUSTER_URL=s.url)
    put(s.dir / "apps.yaml", howto.Page("apply.md").block("local:worker").replace("/shop", "/own"))
    put(s.dir / "more.json", [{"id": "own.once", "run": {"build": "web", "args": ["cat", "/data"], "cpus": 0.1, "mem": 32}},
                              {"id": "/own/pod", "scaling": {"kind": "fixed", "instances": 0}, "containers": [{"name": "a", "build": "web", "resources": {"cpus": 0.1, "mem": 32}}]}])
    s.run("apply -f apps.yaml -f more.json")
    s.run("job start own.once", 0, "summer")
    s.run("apply -f apps.yaml -f more.json --no-build", 0, "Nothing to change")
    check(json.loads(s.run("image push worker:dev own/worker --json"))["sent_bytes"] == 0, "a second push sends nothing")
    put(s.dir / "alien/Dockerfile", "FROM scratch\nCOPY Dockerfile /\n")
    s.compose("diff", {"alien": {"build": "alien", "platform": "linux/s390x"}}, 7, "is for linux/s390x")
    s.run("image push shop-alien", 1, "add --allow-other-platform")
    put(s.dir / "out.json", {"id": "/own/out", "build": "link"})
    s.run("apply -f out.json", 1, "by a link")
    s.run("image push absent:1", 1, "No such image")
    for path, body in (("/v2/apps", {"id": "/a", "cmd": "true", "build": {}}), ("/v2/apps", {"id": "/a", "container": {"docker": {"image": "local:a:1"}}}),
                       ("/v1/jobs", {"id": "a", "run": {"cmd": "true", "cpus": 1, "mem": 32, "disk": 0, "build": {}}})):
        answer = s.c.ask("POST", path, body)
        check(answer[0] == 422 and "only 'muster apply'" in str(answer[2]), "the API refuses it", answer)


def a_stopped_server_has_not_finished(c):
    def ready(other):
        return wait(lambda: [t["id"] for t in c.running("server") if t["id"] != other and c.read_sandbox(t["id"], "stdout")], "a new server runs", every=0.1)[0]
    c.accepted("POST", "/v2/apps", {"id": "server", "cmd": "trap 'exit 0' TERM; echo up; until test -e $MESOS_SANDBOX/end; do sleep 0.1; done", "cpus": 0.1, "mem": 32,
                                    "mayFinish": True, "backoffSeconds": 0, "container": {"type": "DOCKER", "docker": {"image": "busybox"}}})
    first = ready(None)
    docker("stop", docker("ps", "-qf", f"label=MESOS_TASK_ID={first}").strip())
    put(c.dir / c.executor_of(ready(first))["directory"] / "end", "")
    wait(lambda: c.get("/muster/apps/server")["status"] == "finished", "an end by itself is a finish", every=0.1)


def one_master():
    with Cluster() as c:
        s = Shop(c)
        compose_files(s)
        definitions(s)
        a_stopped_server_has_not_finished(c)


# As buildx with a builder outside the engine. BUILDX_BUILDER chooses its fault.
OUTSIDE = """#!/bin/bash
[ "$1" = build ] || exec DOCKER "$@"
[ "$2" != --help ] || { echo "      --load"; [ "$BUILDX_BUILDER" != id-in-metadata ] || echo "      --metadata-file"; exit; }
echo "$BUILDX_BUILDER" >>"$0.builds"
words=()
for word; do
    case $word in
        --load) loads=1 ;;
        --metadata-file=*) metadata=${word#*=} ;;
        *) words+=("$word") ;;
    esac
    [ "$last" != --iidfile ] || file=$word
    last=$word
done
[ -n "$loads" ] && [ "$BUILDX_BUILDER" != keeps ] || exit 0
fault=$BUILDX_BUILDER
BUILDX_BUILDER= DOCKER "${words[@]}" || exit
[ "$fault" != id-in-metadata ] || DOCKER image inspect --format '{"containerimage.digest": "{{.Id}}"}' shop-site >"$metadata"
[ "$fault" = race ] || [ -z "$file" ] || echo sha256:0123456789abcdef >"$file"
[ "$fault" != race ] || DOCKER tag busybox shop-site
"""


def the_image_comes_from_the_build():
    with Cluster() as c:
        s = Shop(c)
        put(s.dir / "bin/docker", OUTSIDE.replace("DOCKER", shutil.which("docker")))
        put(s.dir / "app.json", {"id": "/shop/site", "build": "site", "instances": 0})
        for fault in "race", "id-in-metadata", "other-id", "keeps":
            put(s.dir / "site/Dockerfile", f"FROM scratch\nCOPY Dockerfile /\nLABEL fault={fault}\n")
            with mock.patch.dict(os.environ, BUILDX_BUILDER=fault):
                s.run("apply -f app.json", *((1, "has not reached the engine") if fault == "keeps" else ()))
            running = [i["image_id"] for i in c.get("/muster/images")["images"] if i["name"] == s.image("site")]
            check(running == [docker("images", "-q", "--no-trunc", f"--filter=label=fault={fault.replace('keeps', 'other-id')}").split()[0]], "the app has the last real build", fault)
        builds = (s.dir / "bin/docker.builds").read_text().split()
        check(builds.count("id-in-metadata") == 1, "the id in the metadata file makes a second build unnecessary", builds)
        builds_ask_for_buildkit(s)


# As Docker before 23, as a later one without buildx, and as a client of Podman's engine.
CHOOSY = """#!/bin/sh
[ "$1" != version ] || { echo "$ENGINE"; [ "$ENGINE" = Docker ] || echo " Version: 28.2.2"; exit; }
[ "$2" != --help ] || { [ "$ENGINE$DOCKER_BUILDKIT" != bare1 ]; exit; }
echo "asked for <$DOCKER_BUILDKIT>"; exit 1
"""


def builds_ask_for_buildkit(s):
    put(s.dir / "bin/docker", CHOOSY)
    for engine, given, asked in ("Docker", "", "1"), ("Docker", "0", "0"), ("bare", "", ""), ("Podman Engine", "", ""):
        with mock.patch.dict(os.environ, ENGINE=engine, DOCKER_BUILDKIT=given):
            s.run("diff -f app.json", 1, f"asked for <{asked}>")


def builds_and_other_groups(c, image):
    local, password = c.processes[0], c.dir / "password"
    usual = list(local.args)
    put(password, "ann secret\n")
    closed = [f"--credentials={password}", "--authenticate_agents", "--authenticate_http_readonly", "--authenticate_http_readwrite"]
    rows = [([], "open", True), ([f"--credential={password}"], "member", False), (closed, "closed", False), (closed, "shop", True),
            ([*closed, "--docker_share_builds"], "shared", True)]
    with mock.patch.dict(cluster.HEADERS, Authorization="Basic " + base64.b64encode(b"ann:secret").decode()):
        for flags, group, runs in rows:
            if local.args != usual + flags:
                local.stop()
                local.args = usual + flags
                local.start()
                c.wait_ready()
            c.accepted("POST", "/v2/apps", {"id": f"/{group}/reader", "cpus": 0.1, "mem": 32, "backoffSeconds": 600, "container": {"type": "DOCKER", "docker": {"image": image}}})
            if runs:
                c.wait_running(f"{group}/reader", 1)
            else:
                wait(lambda: "built for another group" in str(c.app(f"{group}/reader").get("lastTaskFailure")), f"/{group} does not get the build", every=0.1)
                c.accepted("DELETE", f"/v2/apps/{group}/reader?force=true")
    local.args = usual


def builds_on_a_host():
    def left():
        return set(docker("images", "-aq", "--no-trunc").split())
    gc = {"image_disk_headroom": 1, "image_disk_watch_interval": {"nanoseconds": 200_000_000}}
    with Cluster() as c, Registry(has_password=False) as empty:
        s, made, name = Shop(c), [], f"{empty.host}/site:1"
        site = {"build": {"context": "site", "tags": [name]}}
        # The engine lists the images of one second in any order.
        put(s.dir / "bin/docker", f'#!/bin/sh\nPATH="{os.environ["PATH"]}"\n[ "$1" = images ] || exec docker "$@"\ndocker "$@" | tac\n')
        foreign = left()
        for n, command in enumerate(["diff", "diff", "apply", "apply"]):
            before = left()
            put(s.dir / "site/Dockerfile", f"FROM busybox\nLABEL stage={n}\nFROM busybox\nLABEL step={n}\nCMD [\"sleep\", \"100{n}\"]\n")
            s.compose(command, {"site": site, "copy": site}, 7 if command == "diff" else 0)
            made.append(left() - before)
            if n == 0:
                docker("tag", name, "mine:1")
                foreign.update(docker("image", "inspect", "--format={{.Id}} {{.Parent}}", "mine:1").split())
        # With containerd's store, the copy that the agent pulls has an id of its own.
        check([len(ids) for ids in made] in ([3, 3, 3, 3], [3, 3, 4, 4]) and left() == foreign | made[2] | made[3],
              "the command keeps two builds with their stages and steps, and the user's image", made)

        builds_and_other_groups(c, name)

        c.processes[0].stop()
        c.processes[0].args.append(f"--image_gc_config={json.dumps(gc)}")
        c.processes[0].start()
        wait(lambda: "no image that Muster pulled can be removed" in c.processes[0].log.read_text() and not left() & made[2], "a full disk takes the old build", every=0.3)
        check(left() == foreign | made[3], "all other images stay")


def a_build_stays_while_a_release_needs_it():
    def left():
        return set(docker("images", "-q", "--no-trunc").split()) & set(ids.values())

    def run(image, instances):
        c.accepted("PUT", "/v2/apps/blog/web?force=true", {"args": ["sleep", "1000"], "cpus": 0.1, "mem": 32, "instances": instances, "taskKillGracePeriodSeconds": 0,
                                                           "container": {"type": "DOCKER", "docker": {"image": image}}})
        c.wait_quiet()
    ids = {}
    for name in "oldest", "previous", "current", "of-job", "unused":
        subprocess.run(["docker", "build", "-t", name, "-"], input=f"FROM busybox\nLABEL name={name}\n", text=True, capture_output=True, check=True)
        ids[name], fnv = docker("image", "inspect", "--format={{.Id}}", name), 0xcbf29ce484222325
        for byte in f"{name}:latest".encode():
            fnv = (fnv ^ byte) * 0x100000001b3 % 2**64
        docker("tag", name, f"localhost:5052/shop/web/muster_build:name-{fnv:016x}")
    with Cluster() as c:
        local = c.processes[0]
        for name in "oldest", "previous", "current":
            run(name, 1)
        run("current", 0)
        c.accepted("POST", "/v1/jobs", {"id": "blog.report", "run": {"cmd": "true", "cpus": 0.1, "mem": 32, "disk": 0, "docker": {"image": "of-job"}}})
        local.stop()
        # The agent spares a build for an hour after it has first seen it.
        put(c.dir / "work/meta/docker-images.json", {"images": [{"id": each, "ref": "", "tag": "", "used": n} for n, each in enumerate(ids.values())]})
        local.args.append("--image_gc_config=" + json.dumps({"image_disk_headroom": 1, "image_disk_watch_interval": {"nanoseconds": 200_000_000}}))
        local.start()
        wait(lambda: not left() & {ids["oldest"], ids["unused"]}, "a full disk takes the builds that no release needs", every=0.2)
        check(left() == {ids["previous"], ids["current"], ids["of-job"]}, "the job keeps its image, and the stopped app also its way back", ids, left())
        c.accepted("DELETE", "/v1/jobs/blog.report")
        c.accepted("DELETE", "/v2/groups/blog?force=true")
        wait(lambda: not left(), "the images of a removed project go", every=0.2)


def a_push_outlives_its_leader():
    root = pathlib.Path(tempfile.mkdtemp(prefix="muster-building-"))
    s = Masters(root)
    try:
        s.start("m1")
        wait(lambda: s.ask("GET", "/ping")[0], "the first master answers")
        for name in "m2", "m3":
            s.join("master", name)
            s.start(name)
        s.get("/muster/images")
        first = s.leader()
        s.through = next(name for name in MASTERS if name != first)
        put(root / "big/Dockerfile", "FROM scratch\nCOPY data /\n")
        (root / "big/data").write_bytes(os.urandom(48 << 20))
        docker("build", "-t", "big:1", root / "big")
        urls = ",".join(f"https://{':'.join(s.user)}@127.0.0.1:{port}" for port in s.ports[3:6])
        with subprocess.Popen([MUSTER, "image", "push", "big:1", f"--url={urls}", f"--ca={s.ca}"], stdout=subprocess.PIPE, text=True) as push:
            wait(lambda: push.poll() is not None or any(s.work_dir(first).glob("pushed_images/*.part*")), "the push has begun", every=0.005)
            s.processes[first].kill()
            name = push.communicate(timeout=120)[0].strip()
        check(push.returncode == 0 and [i["name"] for i in s.get("/muster/images")["images"]] == [name], "the next leader has the image")
    finally:
        for p in s.processes.values():
            p.stop()
        cluster.remove_cgroups(root.name)
        shutil.rmtree(root, ignore_errors=True)


if __name__ == "__main__":
    os.environ.update(MUSTER_IMAGES_DISK_RESERVE="1MB", MUSTER_ZK_SESSION_TIMEOUT="4secs", DOCKER_BUILDKIT="0")
    # The first test compares all images of the engine.
    cluster.main(*cluster.if_docker(builds_on_a_host), *cluster.if_docker(the_image_comes_from_the_build), *cluster.if_docker(one_master),
                 *cluster.if_docker(a_build_stays_while_a_release_needs_it), *cluster.if_docker(a_push_outlives_its_leader))
