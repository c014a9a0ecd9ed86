"""One project is deployed from several checkouts and builders. Run under with-dockerd."""
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys

import cluster
from cluster import check, wait
from differential_kit import one_host
from registry import Registry, busybox, entry, save_image

MUSTER = os.path.abspath(cluster.MUSTER)
HOST = one_host()
NUMBERS = itertools.count()
FRESH_ENGINE = pathlib.Path(__file__).resolve().with_name("with-dockerd")
os.environ.update(DOCKER_BUILDKIT="0", MUSTER_URL=f"http://127.0.0.1:{HOST.api}")
os.umask(0o022)


def service(**more):
    return {"command": "sleep 900", "init": True, "x-muster": {"release": {"watchSeconds": 0}}, **({} if "build" in more else {"image": "busybox"}), **more}


def idle(**more):
    return service(scale=0, **more)


class Checkout:
    def __init__(self, name, files=None):
        self.name, self.dir = name, HOST.dir / f"checkout-{next(NUMBERS)}" / name
        self.dir.mkdir(parents=True)
        if files:
            self.sh("git init -q; git remote add origin git@example.org:team/shop.git")
            self.commit({".gitignore": "*.env\n", **files})

    def sh(self, script):
        return subprocess.run(["sh", "-ec", script], cwd=self.dir, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()

    def commit(self, files):
        for name, text in files.items():
            (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
            (self.dir / name).write_text(text if isinstance(text, str) else json.dumps(text))
        self.sh("git add -A; git -c user.name=a -c user.email=a@example.org commit -qm change")

    def clone(self):
        """As a pipeline does: without history, with the umask 0000, and with a token in the remote's URL."""
        other = Checkout(self.name)
        other.sh(f"umask 0; git clone -q --depth=1 file://{self.dir} .; git remote set-url origin https://ci:plum@example.org/team/shop")
        return other

    def __call__(self, line, status=0, says="", is_fresh=False, **env):
        with open("/proc/self/ns/net") as network:
            engine = [FRESH_ENGINE, "nsenter", f"--net=/proc/self/fd/{network.fileno()}"] * is_fresh
            done = subprocess.run([*engine, MUSTER, *line.split()], cwd=self.dir, env={**os.environ, **env}, stdin=subprocess.DEVNULL, pass_fds=[network.fileno()],
                                  capture_output=True, text=True, timeout=200, check=False)
        check(done.returncode == status and says in done.stdout + done.stderr, f"{line} exits with {status} and says {says!r}", done.returncode, done.stderr, done.stdout)
        return done.stdout.strip()

    def deploy(self, flags="", name="web", **more):
        self(f"compose up -d {flags}", **more)
        return HOST.app(f"/{self.name}/{name}")["container"]["docker"]["image"]


def the_newest_build_of_the_same_inputs_is_deployed():
    a = Checkout("built", {"compose.yaml": {"services": {"web": idle(build=".")}}, "Dockerfile": "FROM busybox\nCOPY page /\n", "page": "spring"})
    first = a.deploy()
    check(a.clone().deploy(is_fresh=not cluster.IS_SHORT) == first, "another clone reuses the image")
    a("compose build --no-cache")
    second = a.deploy()
    check(second != first and a.clone().deploy() == second, "the result of 'compose build' is deployed, and stays")
    third = a.clone().deploy("--build")
    check(third not in (first, second) and a.deploy() == third, "neither the cache nor the earlier 'compose build' undoes --build")
    a.commit({"page": "summer"})
    check(a.deploy() not in (first, second, third), "a changed file is built")


def base_images_and_options_decide_too():
    files = {"base/Dockerfile": "FROM busybox\nLABEL v=1\n", "web/Dockerfile": "FROM layers-base\nARG V\nLABEL w=$V\n"}
    a = Checkout("layers", {**files, "compose.yaml": {"services": {"base": idle(build="base"), "web": idle(build="web")}}})
    seen = [a.deploy()]

    def is_new(image, why):
        check(image not in seen, why)
        seen.append(image)
    check(a.clone().deploy(is_fresh=True) == seen[0], "a fresh engine gets the image that FROM names")
    a.commit({"base/Dockerfile": "FROM busybox\nLABEL v=2\n"})
    is_new(a.deploy(), "a changed base image is built")
    a("compose build --build-arg V=1 web")
    is_new(a.deploy(), "up takes the arguments of 'compose build'")
    for web in idle(build="web", pull_policy="build"), idle(build={"context": "web", "no_cache": True}):
        a.commit({"compose.yaml": {"services": {"base": idle(build="base"), "web": web}}})
        is_new(a.deploy(is_fresh=True), f"{web} always builds")

    a = Checkout("named", {"Dockerfile": "FROM busybox\nLABEL v=3\n", "compose.yaml": {"services": {"web": idle(build=".", image="libmesos/ubuntu")}}})
    check(a.deploy() == "libmesos/ubuntu", "an image that the host has is not built")
    built = a.deploy("--build", is_fresh=True)
    check("@" in built and a.deploy(is_fresh=True) == built, "the service does not return to that image")
    check(a.deploy("--pull always") == "libmesos/ubuntu", "unless a pull is demanded")
    a("compose build")
    check(a.deploy() not in (built, "libmesos/ubuntu"), "'compose build' replaces it too")


def move_base(registry, version):
    save_image(HOST.dir / "base.tar", [busybox(), [entry("version", str(version).encode())]], Env=[f"V={version}"])
    return registry.push(HOST.dir / "base.tar", "base:1")


def base_of(checkout, name):
    """The digest in the record of the service's deployed image."""
    image = HOST.app(f"/{checkout.name}/{name}")["container"]["docker"]["image"]
    return next(list(row["build"]["registry_bases"].values()) for row in HOST.get("/muster/images")["images"] if row["name"] == image)


def a_base_image_stays_until_somebody_pulls():
    def built_version():
        return a.sh("docker image inspect --format={{.Config.Env}} pulled-db").strip("[]").split("V=")[1][0]
    with Registry(has_password=False) as registry:
        base = move_base(registry, 1)
        services = {"db": idle(build=".", volumes=["data:/data"]), "web": idle(build="web")}
        a = Checkout("pulled", {"compose.yaml": {"services": services, "volumes": {"data": {}}},
                                "Dockerfile": f"FROM {base}\nCOPY page /\n", "page": "1", "web/Dockerfile": f"FROM {base}\nLABEL v=1\n"})
        first, old = (a.deploy(name="db", DOCKER_BUILDKIT=""), a.deploy()), base_of(a, "db")
        move_base(registry, 2)
        a.sh(f"docker pull {base}")
        check((a.clone().deploy(name="db"), a.deploy()) == first, "a moved tag changes nothing")
        a.commit({"page": "2", "web/Dockerfile": f"FROM {base}\nLABEL v=2\n"})
        check(a.deploy(name="db", says=f"{base} of web changes", DOCKER_BUILDKIT="") != first[0], "changed files are built")
        check(built_version() == "1" and base_of(a, "db") == old != base_of(a, "web"), "only the service with data keeps its base")
        a("compose pull db", says="db: has pulled")
        a.sh(f"docker rmi {base}")
        a.clone().deploy(says=f"{base} of db changes")
        check(built_version() == "2", "another checkout deploys the pull")
        for version, commands in cluster.if_long((3, ["up -d --pull always"]), (4, ["build --pull", "up -d"])):
            move_base(registry, version)
            a.deploy("--build")
            check(built_version() == str(version - 1), "--build is no pull")
            before = base_of(a, "db")
            for command in commands:
                a(f"compose {command}")
            check(built_version() == str(version) and base_of(a, "db") != before, f"{commands} take the new base")
        last = a.deploy(name="db")
        a.sh("echo 3 >page")
        a.deploy("db", name="db")
        a.sh(f"git checkout -q page; docker pull -q {base}; docker rmi {base}")  # only the long form has this tag again
        check(a.deploy(name="db") == last and not a.sh("docker images -q pulled-db"), "an outdated build loses its name")
        a.sh("docker tag busybox pulled-db")
        check(a.deploy(name="db") == last and a.sh("docker images -q pulled-db"), "the user's image keeps its name")
    check(a.clone().deploy(name="db", is_fresh=not cluster.IS_SHORT) == last, "unchanged files need no registry")


def data_keeps_the_base_of_a_sibling_and_outlives_down():
    with Registry(has_password=False) as registry:
        base = move_base(registry, 1)
        services = {"base": idle(build="base"), "db": idle(build="db", volumes=["./data:/data"])}
        a = Checkout("sibling", {"compose.yaml": {"services": services}, "base/Dockerfile": f"FROM {base}\nLABEL v=1\n",
                                 "db/Dockerfile": "FROM sibling-base\nLABEL w=1\n", "data/a": "1"})
        a.deploy(name="db")
        old = base_of(a, "base")
        move_base(registry, 2)
        a.sh(f"docker pull {base}")
        a.commit({"base/Dockerfile": f"FROM {base}\nLABEL v=2\n"})
        a.deploy("base", name="base")
        check(base_of(a, "base") == old, "the sibling keeps its base, even if it is deployed alone")
        kept = a.deploy(name="db")
        check(a.deploy("--pull always", name="db") != kept, "a pull reaches the data")
        a("compose rollback")
        for command in "down", "down -v":
            a(f"compose {command}")
            check(next(row["used_by"] for row in HOST.get("/muster/images")["images"] if row["name"] == kept), f"the record does not expire after {command}")
            check(a.deploy(name="db") == kept and base_of(a, "base") == old, f"the base of the rollback returns after {command}")


def a_stored_build_without_bases_stops_a_service_with_data():
    def forget_bases():
        image = HOST.app("/upgraded/web")["container"]["docker"]["image"]
        row = next(row for row in HOST.get("/muster/images")["images"] if row["name"] == image)
        build = {key: value for key, value in row["build"].items() if not key.endswith("_bases")}
        record = {"repository": row["repository"], "manifest": row["digest"], "image_id": row["image_id"], "build": build}
        check(HOST.ask("POST", "/muster/images", record)[0] == 200, "the record is as of 0.5.0")
    with Registry(has_password=False) as registry:
        base = move_base(registry, 1)
        a = Checkout("upgraded", {"compose.yaml": {"services": {"web": idle(build=".", volumes=["data:/data"])}, "volumes": {"data": {}}}, "Dockerfile": f"FROM {base}\nLABEL v=1\n"})
        first = a.deploy()
        old = base_of(a, "web")
        forget_bases()
        check(a.deploy() == first and base_of(a, "web") == old, "a deploy of the same image passes, and records the base")
        forget_bases()
        move_base(registry, 2)
        a.sh(f"docker pull {base}")
        a.commit({"Dockerfile": f"FROM {base}\nLABEL v=2\n"})
        a("compose up -d", 1, "--pull always")
        check(a.deploy("--no-build") == first, "--no-build keeps the image")
        for flag in "--force", "--build":
            a.deploy(flag, says="may change")
            check(base_of(a, "web") != old, f"{flag} goes on")
            a.commit({"page": flag})
            a("compose rollback")
        last = a.deploy("--pull always")
    check(a.deploy(is_fresh=True) == last, "and it needs no registry from then on")


def a_preview_builds_what_others_pull():
    a = Checkout("shown", {"Dockerfile": "FROM busybox\nLABEL v=4\n", "compose.yaml": {"services": {"web": idle(build=".", image="muster-test/entrypoint")}}})
    check("@" not in a.deploy(says="Pulled instead of built: web"), "a project takes the image")
    a("compose -p pr/1 up -d --expires 1d")
    check("@" in HOST.app("/pr/1/web")["container"]["docker"]["image"], "a preview takes the checkout")

    a.commit({"Dockerfile": "FROM busybox\nLABEL v=5\n", "compose.yaml": {"services": {"web": idle(build=".")}}})
    a("compose -p pr/2 up -d --expires 1d")
    a("compose -p pr/2 down --remove-project")
    wait(lambda: all(row["repository"] != "pr/2/web" for row in HOST.get("/muster/images")["images"]), "the masters drop its image")
    a.sh("for n in 1 2; do m=localhost:5052/pr/$n/web/muster_build; docker tag $(docker images -q $m | head -1) $m:preview-1; done")  # as if built long ago
    a("compose -p pr/3 up -d --expires 1d")
    left = a.sh("docker images --format={{.Repository}}")
    check("pr/2" not in left and "pr_2" not in left and "pr/1" in left and "pr_3" in left, "only the removed preview's builds go", left)


def a_push_and_an_archive_give_the_same_image():
    """Only containerd's store pushes, and only for a client in the engine's network namespace."""
    a = Checkout("exported", {"Dockerfile": "FROM busybox\nCOPY page /\n", "page": "1", "docker": f'#!/bin/sh\necho "$1" >>calls\nexec {shutil.which("docker")} "$@"\n'})
    a.sh("chmod +x docker; docker build -t exported .")
    pushes = "containerd" in a.sh("docker info --format={{.DriverStatus}}")
    path = f"{a.dir}:{os.environ['PATH']}"
    direct = a("image push exported direct/web", PATH=path)
    check(("save" not in a.sh("cat calls; rm calls")) == pushes, "containerd's store saves nothing")
    with open("/proc/self/ns/net") as network:
        build = f"docker build -t exported . >&2; nsenter --net=/proc/self/fd/{network.fileno()} env PATH={path} {MUSTER} image push exported far/web"
        far = subprocess.run([FRESH_ENGINE, "sh", "-ec", build], cwd=a.dir, pass_fds=[network.fileno()], check=True, stdout=subprocess.PIPE, text=True).stdout
    check("@sha256:" in far and "save" in a.sh("cat calls; rm calls"), "an engine with another loopback saves the image", far)
    a.sh("""sed -i '2i [ "$1" != context ] || exit 1' docker""")
    saved = a("image push exported saved/web", PATH=path, DOCKER_HOST="", DOCKER_CONTEXT=a.sh("docker --config . context create own --docker host=$DOCKER_HOST"), DOCKER_CONFIG=str(a.dir))
    check("save" in a.sh("cat calls") and saved.split("@")[1] == direct.split("@")[1], "both ways give one digest", saved, direct)
    check("muster_export" not in a.sh("docker images"), "no tag is left")


def the_leader_limits_the_record_of_a_build():
    good = {"inputs": {}, "platform": "linux/amd64", "facts": {}}
    for build in 7, {}, {**good, "tag": "x" * 9000}, {**good, "more": json.loads("[" * 50 + "]" * 50)}:
        response = HOST.ask("POST", "/muster/images", {"repository": "a", "manifest": "sha256:" + "0" * 64, "build": build})
        check(response[0] == 400 and "'build'" in str(response[2]), "a bad record is refused", response)


def neither_the_umask_nor_a_missing_env_file_matters():
    web = service(volumes=["./conf:/conf:ro", "./my.cnf:/my.cnf:ro", "./data:/data", "kept:/kept"], env_file="web.env", image="${IMAGE:?}", mem_limit="${MEM}", environment={"A": "${A:?}"})
    origin = Checkout("modes", {"compose.yaml": {"services": {"web": web}, "volumes": {"kept": {"name": "modes_${KEPT:?}"}}}, "conf/sub/a": "1", "my.cnf": "1", "data/sub/a": "1"})
    a = origin.clone()
    a.sh("umask 0; echo 1 | tee conf/own data/own; echo B=1 >web.env; printf 'A=1\nIMAGE=busybox\nMEM=64m\nKEPT=kept' >.env")
    a("compose up --wait")
    a.sh("rm .env web.env")
    modes = {"/my.cnf": "664", "/conf": "775", "/conf/sub": "775", "/conf/sub/a": "664", "/conf/own": "666", "/data": "777", "/data/sub": "777", "/data/sub/a": "664", "/data/own": "666"}
    found = dict(zip(modes, a(f"compose exec -T web stat -c %a {' '.join(modes)}").split()))
    check(found == modes, "tracked files and read-only directories are not world-writable", found)
    for verb in "ps", "logs", *cluster.if_long("cp web:/my.cnf copy", "restart", "stop", "start"):
        a(f"compose {verb}")
    a.sh("echo 2 >my.cnf")
    a("compose restart", 1, "my.cnf")
    a("compose up -d", 1, "IMAGE needs a value")
    a("compose down -v", 1, "IMAGE needs a value")
    a("compose down --remove-project", 1, "IMAGE needs a value")
    a("compose down", 0, "acts on the project /modes")


def a_deploy_from_other_sources_stops():
    web = idle(environment={"PASSWORD": "${PASSWORD:-dev}", "MODE": "${MODE:-dev}", "SAME": "${SAME:-1}", "TAG": "${TAG:-0}"}, env_file=[{"path": "web.env", "required": False}])
    a = Checkout("shop", {"compose.yaml": {"services": {"web": web, "other": idle(environment=["TAG"])}}, "prod.yaml": {"services": {"web": {"environment": {"MODE": "prod"}}}},
                          "tools.yaml": {"services": {"tool": idle()}}, ".env": "PASSWORD=plum\nMODE=x\nSAME=1\n", "web.env": "KEY=1\n"})
    both = "-f compose.yaml -f prod.yaml"
    a(f"compose {both} -f tools.yaml up -d")
    a("compose up -d", 1, " web: the file prod.yaml is left out")
    a("compose run --rm web true", 1, "prod.yaml is left out")
    a("compose up -d other", TAG="1")
    b = a.clone()
    b(f"apply {both}", 5, "/shop/other: the variable TAG was set")
    b(f"diff {both}", 7, "the variable PASSWORD was set")
    b(f"compose {both} run --rm web true", 1, "--new-origin")
    b(f"apply {both}", 5, "web.env:KEY", PASSWORD="plum", TAG="1")
    check(HOST.app("/shop/web")["env"]["PASSWORD"] == "plum", "the password stays")
    b.sh("echo KEY=2 >web.env")
    b(f"apply {both}", PASSWORD="pear", TAG="2")  # MODE is overridden, SAME has its default, and tools.yaml is for another service

    b.sh("git remote set-url origin https://ci:plum@example.org/team/blog")
    b(f"apply {both}", PASSWORD="pear", TAG="2")
    b(f"apply {both}", 5, "was example.org/team/shop, and is now example.org/team/blog", PASSWORD="pear", TAG="3")
    shutil.rmtree(b.dir / ".git")
    b(f"apply {both}", PASSWORD="pear", TAG="3")

    a.sh("rm prod.yaml")
    a("compose up -d", 1, "prod.yaml is left out", TAG="3")
    a.commit({})
    shallow = a.clone()
    shallow.sh(f"cp {a.dir}/.env {a.dir}/web.env .")
    shallow("compose run --rm web true", TAG="3")
    a("compose up -d", TAG="3")
    a("compose up -d --new-origin")
    a("compose up -d", PASSWORD="fig")


def the_origin_covers_secrets_jobs_and_plain_apps():
    job = {"image": "busybox", "command": "true", "secrets": ["key"]}
    web = idle(secrets=["key"], depends_on={"report": {"condition": "service_completed_successfully"}})
    a = Checkout("keys", {"compose.yaml": {"services": {"web": web, "report": job}, "secrets": {"key": {"environment": "KEY"}}},
                          ".env": "KEY=${VAULT:-dev}\n", "prod.env": "KEY=prod\n", "app.json": {"id": "/keys/plain", "cmd": "true", "instances": 0}})
    a("compose up -d", VAULT="plum")
    a("compose up -d", 1, "\n  web, report: the variable VAULT")
    a("compose run --rm report", 1, "\n  report: the variable VAULT")
    a("compose --env-file prod.env up -d")
    a("compose up -d", 1, "prod.env is left out")
    a("compose run --rm --force report")
    a("apply -f app.json")
    a.sh("git remote set-url origin example.org:blog; sed -i s/true/false/ app.json")
    a("apply -f app.json", 5, "is now example.org/blog")
    a("apply -f app.json --force")


def a_service_follows_the_build_of_another_project():
    maker = Checkout("maker", {"compose.yaml": {"services": {"web": idle(build=".")}}, "Dockerfile": "FROM busybox\nCOPY page /\n"})
    user = Checkout("user", {"compose.yaml": {"services": {"web": service(image="maker-web", pull_policy="never")}}})
    for page in "spring", "summer":
        maker.commit({"page": page})
        maker.deploy()
        user("compose up --wait")
        check(user("compose exec -T web cat /page") == page, f"the build of {page} runs")
    user("compose rollback")
    check(user("compose exec -T web cat /page") == "spring", "a rollback runs the previous build")
    user("compose down")


def main():
    with HOST:
        wait(lambda: HOST.get("/muster/network")["is_ready"], "the private network is ready")
        try:
            cluster.main(the_newest_build_of_the_same_inputs_is_deployed, the_leader_limits_the_record_of_a_build, neither_the_umask_nor_a_missing_env_file_matters,
                         a_deploy_from_other_sources_stops, a_base_image_stays_until_somebody_pulls, a_preview_builds_what_others_pull,
                         *[a_push_and_an_archive_give_the_same_image] * bool(sys.argv[1:]),
                         *cluster.if_long(base_images_and_options_decide_too, a_stored_build_without_bases_stops_a_service_with_data, data_keeps_the_base_of_a_sibling_and_outlives_down,
                                          the_origin_covers_secrets_jobs_and_plain_apps, a_service_follows_the_build_of_another_project))
        except SystemExit as end:
            return end.code


sys.exit(main())
