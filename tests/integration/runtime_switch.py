"""A cluster of a Docker host and a native host, a switch in both directions, and what users see of runtimes and plugins. Needs root and with-dockerd."""
import contextlib
import json
import os
import shutil
import subprocess

import cluster
from cluster import DOCKER_SOCKET, MUSTER, Cluster, Process, check, free_ports, wait
from placement import wait_reason
from registry import PASSWORD, Registry, busybox, entry, login, save_image

# Each start appends a line to the volume, and prints all lines.
COUNT = "echo start >>/data/starts; echo $(wc -l </data/starts) starts; exec sleep 1000"
VOLUME = [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}, {"containerPath": "/data", "hostPath": "data", "mode": "RW"}]


def muster(c, *words):
    done = subprocess.run([MUSTER, *words], env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}"},
                          capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=120)
    return done.returncode, done.stdout + done.stderr


def containers_of(task):
    return [one for one in docker("ps", "-q").split() if task["id"] in docker("inspect", one)]


def docker(*words):
    return subprocess.run(["docker", f"--host=unix://{DOCKER_SOCKET}", *words], capture_output=True, text=True, check=True).stdout


def node(c, host):
    return next((n for n in c.get("/muster/nodes")["nodes"] if n["hostname"] == host), {})


def restart(agent, containerizers, *more):
    agent.stop()
    agent.args = [a for a in agent.args if not a.startswith(("--containerizers=", "--docker_socket=", "--declare_ended="))] + [f"--containerizers={containerizers}", *more]
    if "docker" in containerizers:
        agent.args.append(f"--docker_socket={DOCKER_SOCKET}")
    agent.start()


def become(c, agent, host, containerizers, *more):
    restart(agent, containerizers, *more)
    wait(lambda: node(c, host).get("runtimes") == containerizers.split(","), f"{host} has {containerizers}")


@contextlib.contextmanager
def docker_host():
    """The cluster, its agent on the host "engine", and a function that creates an app of the type DOCKER."""
    c = Cluster(two_processes=True)
    (c.dir / "key").write_text("ab" * 32)
    (c.dir / "key").chmod(0o600)
    c.processes[0].args.append(f"--secrets_key={c.dir}/key")
    agent = c.processes[1]
    agent.args = [a.replace("--hostname=127.0.0.1", "--hostname=engine") for a in agent.args]
    with Registry(has_password=False) as registry, c:
        save_image(f"{c.dir}/image.tar", [busybox()])
        image = registry.push(f"{c.dir}/image.tar", "tool:1")

        def create(name, cmd="exec sleep 1000", volumes=(), parameters=(), **more):
            container = {"type": "DOCKER", "volumes": list(volumes), "docker": {"image": image, "parameters": list(parameters)}}
            c.accepted("POST", "/v2/apps", {"id": name, "cmd": cmd, "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "container": container, **more})
        try:
            yield c, agent, create
        finally:
            for one in docker("ps", "-aq").split():
                docker("rm", "-f", one)


def a_mesos_host_yields_and_a_native_host_is_an_equal():
    with docker_host() as (c, engine, create):
        other = add_agent(c, "other", "mesos")
        wait(lambda: node(c, "other").get("docker_tasks") == "fallback", "the second host runs Docker's tasks natively")
        create("pinned", constraints=[["hostname", "LIKE", "other"]])
        pinned = c.wait_running("pinned", 1)
        create("logged", constraints=[["hostname", "LIKE", "other"]], parameters=[{"key": "log-driver", "value": "journald"}])
        wait_reason(c, "/logged", "log-driver")
        logged = c.app("logged")
        (c.dir / "again.json").write_text(json.dumps({"id": "again", **{key: logged[key] for key in ("cmd", "cpus", "mem", "constraints", "container")}}))
        said = muster(c, "diff", "-f", f"{c.dir}/again.json")[1]
        check("log-driver=journald" in said and "native host" in said, "a dry run names the setting", said)
        create("each", everyHost=True)
        check(c.wait_running("each", 1)[0]["host"] == "engine" and c.app("each")["instances"] == 1, "only the host with Docker has a slot", c.app("each"))

        # A new leader knows the host with Docker only from its registry.
        engine.stop()
        c.processes[0].stop()
        c.processes[0].start()
        wait(c.is_ready, "the new leader has the second host")
        check(" native (fallback)" in muster(c, "node", "list")[1], "the list of hosts shows runtimes")
        create("free")
        wait_reason(c, "/free", "engine (away)")

        become(c, other, "other", "native")
        check(c.wait_running("free", 1)[0]["host"] == "other", "an equal takes the task")
        wait(lambda: "other" in [t["host"] for t in c.running("each")], "an equal has a slot")
        check([t["id"] for t in c.running("pinned")] == [pinned[0]["id"]], "the other spelling keeps the task")
        listed = json.loads(muster(c, "plugin", "list", "--json")[1])
        names = {p["hostname"]: [one["name"] for one in p.get("plugins", [])] for p in listed["masters"] + listed["agents"]}
        check("framework_apps" in names["127.0.0.1"] and "containerizer_mesos" in names["other"] and names["engine"] == [], "each process lists its plugins", names)
        check("containerizer_native" in muster(c, "plugin", "list")[1], "the table calls the plugin native")


def add_agent(c, host, containerizers):
    port, = free_ports(1)
    agent = Process(["agent", f"--port={port}", f"--master=127.0.0.1:{c.port}", f"--work_dir={c.dir}/{host}", "--ip=127.0.0.1", f"--hostname={host}",
                     f"--cgroups_root={c.dir.name}/{host}", "--resources=cpus:8;mem:4096;disk:1000", f"--containerizers={containerizers}"], c.dir / f"{host}.log")
    c.processes.append(agent.start())
    wait(lambda: node(c, host).get("docker_tasks"), f"{host} has joined")
    return agent


def settings_that_need_docker_are_named_for_services_and_jobs():
    with docker_host() as (c, _, create):
        add_agent(c, "other", "native")
        create("first", instances=0)
        image = c.app("first")["container"]["docker"]["image"]
        logged = {"logging": {"driver": "none"}}
        cron = {"command": "true", "x-muster": {"schedule": "0 3 * * *"}}

        def on(constraint):
            return {"deploy": {"placement": {"constraints": [f"node.hostname {constraint}"]}}}

        def up(name, services, *words):
            common = {"image": image, "command": "sleep 1000", "network_mode": "none", "stop_grace_period": "0s", "x-muster": {"release": {"watchSeconds": 0}}}
            (c.dir / "compose.yaml").write_text(json.dumps({"name": name, "volumes": {"data": {}}, "services": {key: {**common, **one} for key, one in services.items()}}))
            return muster(c, "apply", "-f", f"{c.dir}/compose.yaml", "--network=private", *words)

        services = {"web": logged, "db": {"volumes": ["data:/data"], **on("== other")}, "dump": {**cron, "volumes": ["data:/data"]}}
        status, said = up("shop", services)
        check(status == 0 and said.count("web does not run on native hosts") == 1, "a new service gets one note", said)
        c.wait_quiet()
        said = muster(c, "app", "why", "shop/web")[1]
        check("log-driver=none" in said, "why names the setting of a service that runs", said)
        services["dump"].update(logged)
        status, said = up("shop", services)
        check(status != 0 and "log-driver=none" in said and "--allow-docker-only" in said and "web does not" not in said, "a job with a volume on a native host is refused", said)
        status, said = up("shop", services, "--allow-docker-only")
        check(status == 0, "the flag accepts that", said)

        # The host with Docker makes no offers, so the volume would otherwise go to the native host.
        check(muster(c, "node", "drain", "engine", "--deadline=1s")[0] == 0, "the host with Docker is drained")
        status, said = up("blog", {"db": {"volumes": ["data:/data"]}, "dump": services["dump"]}, "--detach")
        wait(lambda: "blog.dump shares the volume" in muster(c, "app", "list")[1] + muster(c, "app", "why", "blog")[1], "the volume waits for a host with Docker", 20)
        check(muster(c, "node", "undrain", "engine")[0] == 0, "the host takes tasks")
        check(c.wait_running("blog/db", 1)[0]["host"] == "engine", "a new volume goes where its job can run", said)

        second = add_agent(c, "second", "native")
        become(c, second, "second", "docker")
        night = {"tied": {**cron, **logged, **on("!= second")}, "free": {**cron, **logged}, "lost": {**cron, **logged, **on("== other")}}
        status, said = up("night", night, "--allow-docker-only")
        check(status == 0 and "night.lost could not run" in said, "an accepted job without a host gets a warning", said)
        said = muster(c, "node", "switch", "engine", "native", "--dry-run")[1]
        check("night.tied cannot follow" in said and "night.free" not in said, "the switch names the job that has no other engine", said)
        stopped = {**logged, "scale": 0}
        status, said = up("rest", {"tied": {**stopped, **on("!= second")}, "free": stopped})
        check(status == 0, "the stopped services are stored", said)
        said = muster(c, "node", "switch", "engine", "native", "--dry-run")[1]
        check("/rest/tied cannot follow" in said and "/rest/free" not in said, "so it does with a stopped service", said)


def a_deploy_that_no_host_could_run_stores_nothing():
    with docker_host() as (c, engine, create):
        add_agent(c, "other", "native")
        create("first", instances=0)
        image = c.app("first")["container"]["docker"]["image"]
        pinned = {"cpuset": "0", "deploy": {"placement": {"constraints": ["node.hostname == other"]}}}
        job = {"command": "true", "x-muster": {"schedule": "0 3 * * *"}}
        stopped = {"scale": 0}

        def write(services):
            common = {"image": image, "command": "sleep 1000", "network_mode": "none", "stop_grace_period": "0s", "x-muster": {"release": {"watchSeconds": 0}}}
            (c.dir / "compose.yaml").write_text(json.dumps({"name": "shop", "services": {key: {**common, **one} for key, one in services.items()}}))
            return f"{c.dir}/compose.yaml"

        def stored():
            return {app["id"]: app["version"] for app in c.get("/v2/apps")["apps"]}, {one["id"]: one["run"] for one in c.get("/v1/jobs")}

        def accepted(what, services, *words):
            status, said = muster(c, "compose", "-f", write(services), *words)
            check(status == 0, what, said)

        def refused(what, services, *words):
            before = stored()
            status, said = muster(c, "compose", "-f", write(services), *words)
            check(status != 0 and "cpuset" in said and "--allow-docker-only" in said and stored() == before, what, said, stored())

        up = "up", "-d", "--remove-orphans"
        accepted("a host with Docker takes the service", {"web": {"cpuset": "0"}}, *up)
        accepted("the service loses the setting", {"web": stopped}, *up)
        c.wait_quiet()
        refused("a new service is refused", {"web": stopped, "api": pinned, "dump": job}, *up)
        refused("a new job is refused", {"web": stopped, "dump": {**job, **pinned}}, *up)
        accepted("a service without instances is stored", {"web": {**pinned, **stopped}}, *up)
        refused("its first instance is refused", {"web": pinned}, *up)
        accepted("the flag accepts a job", {"web": stopped, "dump": {**job, **pinned}}, *up, "--allow-docker-only")
        accepted("a job that has no host already may change", {"web": stopped, "dump": {**job, **pinned, "command": "false"}}, *up)
        accepted("the job gets a host", {"web": stopped, "dump": job}, *up)
        c.wait_quiet()
        refused("a rollback to such a job is refused", {"web": stopped}, "rollback")

        def apply(services, *words):
            status, said = muster(c, "apply", "-f", write(services), "--name=blog", "--detach", "--cancel-deployments", *words)
            check(status == 0, "the service is stored, and waits", said)

        apply({"web": pinned}, "--allow-docker-only")
        apply({"web": {**pinned, "command": "sleep 999"}})
        engine.stop()
        wait(lambda: node(c, "engine").get("status") != "active", "the host with Docker is away")
        apply({"web": pinned, "later": {"cpuset": "0"}})
        become(c, engine, "engine", "native")
        refused("a rollback to a service that has lost its hosts is refused", {"web": stopped}, "rollback", "1")


def a_host_whose_work_dir_cannot_hold_layers_takes_no_docker_tasks():
    with Cluster(two_processes=True) as c:
        for name in "lower", "upper", "work", "layered":
            (c.dir / name).mkdir()
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o", "lowerdir=lower,upperdir=upper,workdir=work", "layered"], cwd=c.dir, check=True)
        try:
            agent = add_agent(c, "layered", "native")
            check(node(c, "layered")["docker_tasks"] == "none" and "not on overlayfs" in agent.log.read_text(), "the agent starts, and says why it takes none", node(c, "layered"))
            agent.stop()
        finally:
            subprocess.run(["umount", "--lazy", c.dir / "layered"], check=True)


def a_host_switches_in_both_directions_with_its_volume():
    with docker_host() as (c, agent, create):
        def starts(count, is_in_docker):
            task, = c.wait_running("db", 1)
            wait(lambda: f"{count} starts" in muster(c, "app", "logs", "db")[1], f"the volume has seen {count} starts")
            check(bool(containers_of(task)) == is_in_docker, "the task is in the host's runtime", task)
            c.wait_quiet()
            return task

        def switch(runtime, containerizers):
            status, said = muster(c, "node", "switch", "engine", runtime, "--deadline=1s")
            check(status == 0, "the host is drained", said)
            become(c, agent, "engine", containerizers)
            check(muster(c, "node", "undrain", "engine")[0] == 0, "the host takes tasks")

        create("db", COUNT, VOLUME)
        create("cache", parameters=[{"key": "mount", "value": "type=volume,source=kept,target=/kept"}, {"key": "volume", "value": "/unnamed"}])
        c.wait_running("cache", 1)
        first = starts(1, True)
        (c.dir / "compose.yaml").write_text(json.dumps({"name": "nightly", "services": {"report": {
            "image": c.app("db")["container"]["docker"]["image"], "command": "true", "logging": {"driver": "none"}, "x-muster": {"schedule": "0 3 * * *"}}}}))
        status, said = muster(c, "apply", "-f", f"{c.dir}/compose.yaml")
        check(status == 0, "the job is stored", said)
        code, text = muster(c, "node", "switch", "engine", "native", "--dry-run")
        check(code == 1 and "nightly.report cannot follow" in text, "a job between its runs is named", code, text)
        check("image was not pulled" not in text, "the host gets the images of apps and jobs", text)
        check("/cache would lose the data in its anonymous volume '/unnamed'" in text, "an anonymous volume is named", text)
        check(muster(c, "job", "delete", "nightly.report")[0] == 0, "the job is deleted")
        status, said = muster(c, "node", "switch", "engine", "native")
        check(status != 0 and "/cache cannot follow" in said and "/db" not in said and node(c, "engine")["status"] == "active", "the switch stops before the drain", said)
        c.accepted("DELETE", "/v2/apps/cache")
        c.wait_gone("cache")
        status, said = muster(c, "node", "switch", "engine", "native")
        check(status != 0 and "--deadline" in said, "the only host does not wait for replacements", said)
        check(c.running("db")[0]["id"] == first["id"], "the refused switch has stopped nothing")
        switch("native", "native")
        second = starts(2, False)
        changed = {key: c.app("db")[key] for key in ("id", "cmd", "cpus", "mem", "container")}
        changed["container"]["docker"]["parameters"] = [{"key": "log-driver", "value": "journald"}]
        (c.dir / "db.json").write_text(json.dumps(changed))
        status, said = muster(c, "apply", "-f", f"{c.dir}/db.json", "--detach")
        check(status != 0 and "log-driver=journald" in said and "Nothing is changed" in said, "a setting that needs Docker is refused", said)
        status, _, answer = c.ask("PUT", "/v2/apps/db", changed)
        check((status, answer.get("code")) == (422, "needsDocker"), "the API refuses it too", status, answer)
        check(c.running("db")[0]["id"] == second["id"] and not c.get("/v2/deployments"), "the database keeps running")
        switch("docker", "docker,mesos")
        last = starts(3, True)

        # Without a drain, the agent starts only when the container has ended and the operator says so.
        for flags, words in ([], "--declare_ended=docker"), (["--declare_ended=docker"], "still has the process"):
            restart(agent, "native", *flags)
            check(agent.popen.wait(60) != 0, "the agent refuses to start")
            check(any(words in line and last["id"] in line for line in agent.log.read_text().splitlines()), "the error names the task and the way out", words)
        docker("rm", "-f", *containers_of(last))
        become(c, agent, "engine", "native", "--declare_ended=docker")
        wait(lambda: [t for t in c.running("db") if t["id"] != last["id"]], "the task is replaced")
        starts(4, False)


def a_switch_needs_images_that_the_host_can_still_pull():
    with docker_host() as (c, agent, _), Registry() as registry:
        def switch(runtime, *words):
            return muster(c, "node", "switch", "engine", runtime, "--deadline=1s", *words)

        def refused(runtime, *names):
            status, said = switch(runtime, "--json")
            check(status == 1 and node(c, "engine")["status"] == "active", "the switch stops before the drain", said)
            found = json.JSONDecoder().raw_decode(said)[0]["obstacles"]
            check(sorted((one["name"], one["kind"]) for one in found) == [(name, "image") for name in names], "the images are the obstacles", found)
            return found[0]["message"]

        def push(name, content):
            save_image(f"{c.dir}/own.tar", [busybox(entry("content", content))])
            return registry.push(f"{c.dir}/own.tar", f"{name}:1")

        def prune(name):
            shutil.rmtree(registry.dir / "data/docker/registry/v2/repositories" / name)

        def create(name, image):
            container = {"type": "DOCKER", "volumes": VOLUME, "docker": {"image": image, "pullConfig": {"secret": "login"}}}
            c.accepted("POST", "/v2/apps", {"id": name, "cmd": COUNT, "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "container": container,
                                            "secrets": {"login": {"source": "login"}}, "release": {"watchSeconds": 0}})  # `release` pins the digest
            c.wait_running(name, 1)
            c.wait_quiet()

        c.accepted("PUT", "/muster/secrets/login", {"auths": {registry.host: login(PASSWORD)}})
        create("db", push("db", b"old"))
        create("queue", push("queue", b"queue"))
        create("legacy", push("legacy", b"legacy"))
        prune("db")
        prune("legacy")
        push("db", b"new")
        check("manifest unknown" in refused("native", "/db", "/legacy"), "the engine's copy of a deleted digest does not count")
        pinned, = (one["image"] for one in c.get(f"/muster/nodes/{node(c, 'engine')['id']}/switch")["images"] if one["name"] == "/legacy")
        pushed = subprocess.run([MUSTER, "image", "push", pinned, "legacy"],
                                env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}", "DOCKER_HOST": f"unix://{DOCKER_SOCKET}"}, capture_output=True, text=True, timeout=120)
        check(pushed.returncode == 0, "the masters get the engine's copy", pushed.stderr)
        c.accepted("PUT", "/v2/apps/legacy", {"container": {"type": "DOCKER", "volumes": VOLUME, "docker": {"image": pushed.stdout.strip()}}})
        status, said = muster(c, "app", "restart", "db")
        check(status == 0, "the app gets the tag's current image", said)
        c.wait_quiet()

        before = c.running("db")[0]["id"]
        become(c, agent, "engine", "docker")
        check("--containerizers=docker,mesos" in refused("native", "/db", "/legacy", "/queue"), "a host that cannot pull does not pass")
        become(c, agent, "engine", "docker,mesos")
        check(c.wait_running("db", 1)[0]["id"] == before, "the other containerizer stops no task")
        status, said = switch("native")
        check(status == 0 and "All tasks of engine can follow" in said, "the advice works", said)
        prune("db")
        become(c, agent, "engine", "native")
        check(muster(c, "node", "undrain", "engine")[0] == 0, "the host takes tasks")
        wait(lambda: "3 starts" in muster(c, "app", "logs", "db")[1], "the database starts from the image that the check has pulled")

        refused("docker", "/db")
        registry.process.kill()
        registry.process.wait()
        refused("docker", "/db", "/queue")
        status, said = switch("docker", "--yes")
        check(status == 0 and "/queue cannot follow" in said and node(c, "engine")["status"] != "active", "--yes goes on without the image registry", said)


if __name__ == "__main__":
    cluster.main(a_mesos_host_yields_and_a_native_host_is_an_equal, settings_that_need_docker_are_named_for_services_and_jobs,
                 a_deploy_that_no_host_could_run_stores_nothing,
                 a_host_whose_work_dir_cannot_hold_layers_takes_no_docker_tasks, a_host_switches_in_both_directions_with_its_volume,
                 a_switch_needs_images_that_the_host_can_still_pull)
