"""Built images and images of the client's engine reach hosts that have no engine. Run it under with-dockerd, whose engine is the client's."""
import os
import shutil
import sys
from unittest import mock

import cluster
from building import SLEEPS, Shop, docker, put
from cluster import Cluster, check, wait
from registry import HTPASSWD, PASSWORD, Registry, busybox, entry, login, save_image

PUSHED = "localhost:5052/shop/"


def make_image(s, r, name, text):
    put(s.dir / name / "Dockerfile", f"FROM busybox\nCOPY text /\n{SLEEPS}")
    put(s.dir / name / "text", text)
    docker("build", "-t", f"{r.host}/{name}:1", s.dir / name)
    return f"{r.host}/{name}:1"


def deploy(s, line, services, *args, **more):
    quick = {"stop_grace_period": "0s", "network_mode": "none", "x-muster": {"release": {"watchSeconds": 0}}}
    put(s.dir / "compose.yaml", {"services": {name: {**quick, **service} for name, service in services.items()}})
    s.run(line, *args, **more)


def says(s, name, text):
    wait(lambda: [s.c.read_sandbox(task["id"], "stdout") for task in s.c.running(f"shop/{name}")] == [text], f"{name} prints {text}", 60)


def a_native_host_gets_built_and_local_images():
    with Registry(has_password=False) as r, Cluster(["--containerizers=native"], docker="") as c:
        s = Shop(c)
        show = {"command": ["sh", "-c", "cat /text; exec sleep 1000"]}
        services = {"built": {"build": "built", **show}, "mine": {"image": make_image(s, r, "mine", "first"), **show}}
        make_image(s, r, "built", "built")
        deploy(s, "compose up -d", services, says="Native hosts cannot pull")
        says(s, "built", "built")
        says(s, "mine", "first")
        before = c.running("shop/mine")[0]["id"]
        deploy(s, "compose up -d --no-build", services)
        check(c.running("shop/mine")[0]["id"] == before and "save" not in s.calls, "the same image restarts nothing", s.calls)
        make_image(s, r, "mine", "second")
        c.wait_quiet()
        deploy(s, "apply -f compose.yaml", services)
        says(s, "mine", "second")


def a_native_host_uses_the_stored_credentials_of_a_project():
    with Registry() as r, Cluster(["--containerizers=native", "--services"], docker="") as c, mock.patch.dict(os.environ, DOCKER_CONFIG=str(c.dir / "login")):
        s = Shop(c)
        put(c.dir / "login/config.json", {"auths": {r.host: login(PASSWORD)}})
        image = r.push(save_image(r.dir / "a.tar", [busybox(), [entry("text", b"private")]]), "app:1")
        services = {"web": {"image": image, "command": ["sh", "-c", "cat /text; exec sleep 1000"]},
                    "tool": {"image": image, "profiles": ["tools"], "pull_policy": "always", "command": ["cat", "/text"]}}
        deploy(s, "apply -f compose.yaml", services, 1, "--with-registry-auth")
        deploy(s, "apply -f compose.yaml --with-registry-auth", services)
        says(s, "web", "private")
        (r.dir / "htpasswd").write_text(HTPASSWD.replace("reader", "renewed"))
        check("private" in s.run("compose run --rm tool"), "a job runs with expired credentials")


def a_mixed_cluster_gets_the_image_of_a_shared_engine():
    with Registry(has_password=False) as r, Cluster(["--containerizers=docker"]) as c:
        s = Shop(c)
        image = make_image(s, r, "shared", "shared")
        service = {"image": image, "command": ["sh", "-c", "cat /text; exec sleep 1000"]}
        deploy(s, "compose up -d", {"old": service})
        check(s.image("old") == image, "a cluster without native hosts needs no push")
        agent = cluster.Process(["agent", f"--port={cluster.free_ports(1)[0]}", f"--master=127.0.0.1:{c.port}", f"--work_dir={c.dir}/native", "--ip=127.0.0.1",
                                 "--hostname=native", "--containerizers=native", f"--cgroups_root={c.dir.name}", "--resources=cpus:2;mem:1024;disk:1000"], c.dir / "native.log")
        c.processes.append(agent)
        agent.start()
        wait(lambda: cluster.request(c.api, "GET", "/muster/images")[2]["has_native_hosts"], "the native host has joined")
        deploy(s, "compose up -d", {"old": service, "new": {**service, "deploy": {"placement": {"constraints": ["node.hostname == native"]}}}})
        wait(lambda: [task["host"] for task in c.running("shop/new")] == ["native"], "the new service runs on the native host", 60)
        check(s.image("new").startswith(PUSHED) and s.image("old") == image, "only the new service gets a pushed image", s.image("new"), s.image("old"))
        both = {"old": service, "new": {**service, "deploy": {"placement": {"constraints": ["node.hostname == native"]}}},
                "near": {**service, "deploy": {"placement": {"constraints": ["node.hostname != native"]}}}}
        deploy(s, "compose up -d", both)
        c.wait_running("shop/near", 1)
        check(PUSHED in docker("image", "inspect", "-f", "{{.RepoDigests}}", image), "the client's engine has pulled the pushed copy")
        c.wait_quiet()
        deploy(s, "compose up -d", both, says="Nothing to change")


if __name__ == "__main__":
    if not (shutil.which("skopeo") and shutil.which("umoci") and shutil.which("docker-registry")):
        print("missing: skopeo, umoci or docker-registry")
        sys.exit(1 if "images" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    os.environ.update(MUSTER_IMAGES_DISK_RESERVE="1MB", DOCKER_BUILDKIT="0")
    cluster.main(*cluster.if_docker(a_native_host_gets_built_and_local_images), *cluster.if_docker(a_native_host_uses_the_stored_credentials_of_a_project),
                 *cluster.if_docker(a_mixed_cluster_gets_the_image_of_a_shared_engine))
