"""Built images and images of the client's engine reach hosts that have no engine. Run it under with-dockerd, whose engine is the client's."""
import json
import os
import shutil
import sys
from unittest import mock

import cluster
from building import SLEEPS, Shop, docker, put
from cluster import Cluster, check, wait
from ha_images import Image
from registry import HTPASSWD, PASSWORD, Registry, busybox, entry, login, save_oci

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
        make_image(s, r, "mine", "stale")
        deploy(s, "compose up -d --pull always", services, 1, "cannot be pulled")
        says(s, "mine", "second")


def a_read_only_volume_is_read_only_in_the_sandbox_too():
    with Registry(has_password=False) as r, Cluster(["--containerizers=native", "--services"], docker="") as c:
        s = Shop(c)
        image = r.push(save_oci(r.dir / "a.tar", {"a:1": [("gzip", busybox())]}), "a:1", form="oci-archive")
        modes = "awk '$$2 ~ /data$$/ {print substr($$4, 1, 2)}' /proc/mounts | xargs; exec sleep 1000"
        services = {name: {"image": image, "command": ["sh", "-c", modes], "volumes": [f"data:/data:{name}"], "network_mode": "none", "stop_grace_period": "0s"} for name in ("rw", "ro")}
        put(s.dir / "compose.yaml", {"services": services, "volumes": {"data": {}}})
        s.run("compose up -d")
        says(s, "rw", "rw rw\n")
        says(s, "ro", "ro ro\n")


def add_agent(c, name, runtime, *flags):
    agent = cluster.Process(["agent", f"--port={cluster.free_ports(1)[0]}", f"--master=127.0.0.1:{c.port}", f"--work_dir={c.dir}/{name}", "--ip=127.0.0.1", f"--hostname={name}",
                             f"--containerizers={runtime}", f"--cgroups_root={c.dir.name}", "--resources=cpus:2;mem:1024;disk:1000", *flags], c.dir / f"{name}.log")
    c.processes.append(agent)
    agent.start()


def risks(c):
    return [text for text in c.get("/muster/status")["problems"] if "depends on the registry" in text]


def copies(c):
    return [image for image in c.get("/muster/images")["images"] if "copy_of" in image]


def a_running_release_depends_on_no_credentials():
    flags = ["--containerizers=native", "--services", "--images_size=16MB"]
    with Registry() as r, Cluster(flags, docker="") as c, mock.patch.dict(os.environ, DOCKER_CONFIG=str(c.dir / "login")):
        s = Shop(c)
        put(c.dir / "login/config.json", {"auths": {r.host: login(PASSWORD)}})
        # An index with an attestation, and a layer that takes two ranges.
        layers = [("gzip", busybox(entry("text", b"private\n"))), ("gzip", [entry("filler", os.urandom(9 << 20))])]
        image = r.push(save_oci(r.dir / "a.tar", {"app:1": layers}), "app:1", "--all", form="oci-archive")
        services = {"web": {"image": image, "command": ["sh", "-c", "cat /text; exec sleep 1000"]},
                    "tool": {"image": image, "profiles": ["tools"], "pull_policy": "always", "command": ["cat", "/text"]}}
        deploy(s, "apply -f compose.yaml", services, 1, "--with-registry-auth")
        deploy(s, "apply -f compose.yaml --with-registry-auth", services, says="Stored your credentials")
        says(s, "web", "private\n")
        put(c.dir / "login/config.json", {"auths": {r.host: login("outdated")}})
        deploy(s, "apply -f compose.yaml --with-registry-auth", services, says="were not stored")
        s.run("compose pull web")
        copy, = wait(lambda: [row for row in copies(c) if row["state"] == "complete"], "the masters have a copy")
        check(copy["used_by"] == ["/shop/web"] and not risks(c), "a failover needs no registry", copy, risks(c))

        (r.dir / "htpasswd").write_text(HTPASSWD.replace("reader", "renewed"))
        check("private" in s.run("compose run --rm tool"), "a job runs with expired credentials")
        for name, runtime, *more in ("engine", "docker", f"--docker_socket={cluster.DOCKER_SOCKET}"), ("bare", "native"):
            add_agent(c, name, runtime, *more)
            services["web"]["deploy"] = {"placement": {"constraints": [f"node.hostname == {name}"]}}
            deploy(s, "apply -f compose.yaml", services)
            task, = c.running("shop/web")
            check(task["host"] == name, f"the service runs on the {runtime} host that never had its image", task)
            wait(lambda: any(path.read_text() == "private\n" for path in (c.dir / name).rglob("stdout")), "it is the same image")
            ask = {"app": "/shop/web", "image": f"{image}@{copy['copy_of']}", "pull": True}
            facts = wait(lambda: (lambda answer: answer[0] != 202 and answer)(c.ask("POST", "/muster/image-facts", ask)), "the first engine inspects the image")
            check(facts[0] == 200, "a deploy learns the image's settings from the copy", facts)
            if runtime == "native":
                check("can follow" in s.run(f"node switch {name} docker --dry-run"), "the masters' copy is enough for a switch")
            for app, named, status in ("by-digest", f"{image}@{copy['copy_of']}", 201), ("by-name", copy["name"], 403):
                answer = c.ask("POST", "/v2/apps", {"id": f"/blog/{app}", "cmd": "true", "mem": 32, "backoffSeconds": 600, "constraints": [["hostname", "IS", name]],
                                                    "container": {"type": "DOCKER", "docker": {"image": named}}})
                check(answer[0] == status, f"another project's app {app}", answer)
            failure = wait(lambda: c.app("blog/by-digest").get("lastTaskFailure"), "another project gets no copy", 60)
            check("cannot be pulled" in failure["message"], "its pull fails", failure)
            c.accepted("DELETE", "/v2/apps/blog/by-digest?force=true")
            c.wait_gone("blog/by-digest")

        Image("blog/big", os.urandom(8 << 20)).push(c.ask)
        check(not copies(c), "the copy gives way to a push", json.dumps(copies(c)))
        wait(lambda: "/shop/web" in str(risks(c)) and "--with-registry-auth" in str(risks(c)), "the status says that a failover depends on the registry")

        r.process.kill()
        r.process.wait()
        config = json.dumps({"auths": {r.host: login(PASSWORD)}})
        test = c.ask("POST", "/muster/images/credentials/test", {"project": "/shop", "image": image, "docker_config": config})[2]
        check(test["given"] == "unknown" and test["reason"] and r.host not in test["reason"], "the caller does not get the network error", test)


def a_mixed_cluster_gets_the_image_of_a_shared_engine():
    with Registry(has_password=False) as r, Cluster(["--containerizers=docker"]) as c:
        s = Shop(c)
        image = make_image(s, r, "shared", "shared")
        service = {"image": image, "command": ["sh", "-c", "cat /text; exec sleep 1000"]}
        deploy(s, "compose up -d", {"old": service})
        check(s.image("old") == image, "a cluster without native hosts needs no push")
        add_agent(c, "native", "native")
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
    if not (shutil.which("skopeo") and shutil.which("docker-registry")):
        print("missing: skopeo or docker-registry")
        sys.exit(1 if "images" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    os.environ.update(MUSTER_IMAGES_DISK_RESERVE="1MB", DOCKER_BUILDKIT="0")
    cluster.main(*cluster.if_docker(a_native_host_gets_built_and_local_images), *cluster.if_docker(a_running_release_depends_on_no_credentials),
                 *cluster.if_docker(a_mixed_cluster_gets_the_image_of_a_shared_engine), *cluster.if_docker(a_read_only_volume_is_read_only_in_the_sandbox_too))
