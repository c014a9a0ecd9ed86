"""Where apps start and in which role, and what they say while they wait."""
import http.server
import json
import pathlib
import socketserver
import threading

import cluster
from access import basic, files, rules, signed_in
from cluster import Cluster, check, request, wait
from v1_scheduler import Scheduler, task

SLEEP = {"cmd": "exec /bin/sleep 1000", "cpus": 0.1, "mem": 32}


def reason(c, app_id):
    return " ".join(d["waitingFor"] for d in c.get("/v2/deployments?embed=waitingFor") if app_id in d["affectedApps"])


def wait_reason(c, app_id, words):
    try:
        wait(lambda: words in reason(c, app_id), f"{app_id} waits with '{words}'")
    except cluster.Failed as error:
        raise cluster.Failed(f"{error}: {reason(c, app_id)}") from None


class Engine(http.server.BaseHTTPRequestHandler):
    """It says that it is there, and refuses all work."""

    def answer(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        known = {"version": {"ApiVersion": "1.41", "MinAPIVersion": "1.12", "Version": "20.10"}, "_ping": "OK", "containers/json": []}
        found = [value for end, value in known.items() if self.path.split("?")[0].endswith(end)]
        body = json.dumps(found[0] if found else {"message": "this engine starts nothing"}).encode()
        self.wfile.write(b"HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (200 if found else 400, len(body), body))

    do_GET = do_POST = do_DELETE = answer


def apps_wait_for_a_host_that_can_run_them():
    c = Cluster(["--containerizers=docker,mesos"], docker="")
    tools = c.dir / "bin"
    tools.mkdir()
    c.processes[0].args += [f"--docker_socket={c.dir}/engine", f"--docker_registry={c.dir}"]
    (tools / "muster-container").symlink_to(pathlib.Path(cluster.MUSTER).resolve().parent / "muster-container")
    c.processes[0].args += [f"--launcher_dir={tools}"]
    with c:
        c.accepted("POST", "/v2/apps", {"id": "plain", **SLEEP})
        plain = c.wait_running("plain", 1)
        for name, kind, words in ("docker", "DOCKER", "Docker engine does not respond"), ("native", "MESOS", "native images"):
            c.accepted("POST", "/v2/apps", {"id": name, **SLEEP, "backoffSeconds": 300, "container": {"type": kind, "docker": {"image": "some"}}})
            wait_reason(c, f"/{name}", words)
            check("lastTaskFailure" not in c.app(name), "no launch was tried", c.app(name))
        (tools / "muster-image").symlink_to("/bin/false")
        with socketserver.ThreadingUnixStreamServer(f"{c.dir}/engine", Engine) as engine:
            threading.Thread(target=engine.serve_forever, args=[0.02], daemon=True).start()
            for name in "docker", "native":
                wait(lambda: "lastTaskFailure" in c.app(name), f"the agent gets the task of {name}")
            engine.shutdown()
        log = c.dir / "local.log"
        wait(lambda: log.read_text().count("docker engine is not available") == 2, "the idle agent misses its engine")
        wait(lambda: c.ask("DELETE", "/v2/queue/docker/delay") and "Docker engine does not respond" in reason(c, "/docker"), "the app waits for the engine again")
        check(c.running("plain") == plain and "re-registered" not in log.read_text(), "the running task and the agent's link are not disturbed")


def a_release_avoids_a_host_that_cannot_download():
    def release(name, **more):
        c.accepted("PUT", "/v2/apps/web", {**SLEEP, "instances": 2, "env": {"V": name}, "release": {"watchSeconds": 0}, **more})
        wait(lambda: not c.get("/v2/deployments"), "the release ends")
        return c.app("web")["env"]["V"]
    c = Cluster(two_processes=True, docker="")
    (c.dir / "files").mkdir()
    (c.dir / "files/site").write_text("text")
    own = [f"--work_dir={c.dir}/sick", "--hostname=sick", f"--port={cluster.free_ports(1)[0]}"]
    shared = [arg for arg in c.processes[1].args if not arg.startswith(("--work_dir=", "--hostname=", "--port="))]
    without_files = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none "$0" && exec "$@"', c.dir / "files"]
    with c:
        c.processes.append(cluster.Process([*shared, *own], c.dir / "sick.log", without_files).start())
        wait(lambda: [node["status"] for node in c.get("/muster/nodes")["nodes"]] == ["active"] * 2, "both hosts take tasks")
        check(release("1", fetch=[{"uri": f"{c.dir}/files/site"}]) == "1" and "sick" not in [t["host"] for t in c.wait_running("web", 2)], "the first release moves")
        for name, capacity in ("starts first", 1), ("stops first", 0):
            check(release(name, upgradeStrategy={"minimumHealthCapacity": capacity, "maximumOverCapacity": capacity}) == name, f"an update that {name} succeeds")
            problems = c.get("/muster/status")["problems"]
            check(any("host sick could not start /web" in text and "files/site" in text for text in problems), "the status names the host and its error", problems)
        check(release("missing", fetch=[{"uri": f"{c.dir}/missing"}]) == "stops first", "a file that no host finds rolls the release back")
        check("could not start" not in str(c.get("/muster/status")), "no host takes the blame for that")


def operate(c, call):
    status, _, value = request(c.port, "POST", "/api/v1", call)
    check(status == 200, "the operator's call", call, status, value)
    return value


def set_quota(c, role, **parts):
    config = {"role": role, **{key: {"cpus": {"value": cpus}} for key, cpus in parts.items()}}
    operate(c, {"type": "UPDATE_QUOTA", "update_quota": {"force": True, "quota_configs": [config]}})


def cpus_by_role(c):
    return {r["name"]: r["resources"]["cpus"] for r in request(c.port, "GET", "/roles")[2]["roles"] if r["resources"].get("cpus")}


def roles_take_effect_and_reasons_are_named():
    with Cluster(["--mesos_role=web"], docker="", two_processes=True, resources="cpus:4;cpus(dev):1;mem:4096;disk:1000;ports:[31000-31999]") as c:
        fixed = {**SLEEP, "cpus": 0.5, "portDefinitions": [{"port": 31500}], "requirePorts": True}
        c.accepted("POST", "/v2/apps", {"id": "/dev/old", **fixed})
        old, framework = c.wait_running("dev/old", 1), c.get("/v2/info")["frameworkId"]
        c.accepted("POST", "/v2/apps", {"id": "second", **fixed, "portDefinitions": [{"port": 31501}], "instances": 2})
        wait_reason(c, "/second", "another instance of this app has it")
        c.accepted("PUT", "/v2/apps/second?force=true", {"portDefinitions": [{"port": 6379}], "instances": 1})
        wait_reason(c, "/second", "no agent offers this port, and this one offers 31000 to 31999")
        c.accepted("DELETE", "/v2/apps/second?force=true")
        c.accepted("POST", "/v2/apps", {"id": "third", **fixed, "portDefinitions": [{"port": 31500}]})
        wait_reason(c, "/third", f"(held by task {old[0]['id']})")
        c.accepted("DELETE", "/v2/apps/third?force=true")

        idle = {"id": "/dev/idle", **SLEEP, "instances": 0, "acceptedResourceRoles": ["dev"]}
        headers = c.ask("POST", "/v2/apps", idle)[1]
        check("'acceptedResourceRoles' loses a role" in headers.get("Warning", ""), "an app without the group's role is warned", headers)
        c.accepted("DELETE", "/v2/apps/dev/idle?force=true")
        c.accepted("PATCH", "/v2/groups/dev", {"enforceRole": True})
        c.accepted("PUT", "/v2/groups/dev", c.get("/v2/groups/dev"))
        c.accepted("PUT", "/v2/groups/dev", {"enforceRole": False, "apps": []}, want=(422,))
        c.accepted("POST", "/v2/apps", {"id": "/dev/bad", **SLEEP, "role": "web"}, want=(422,))
        set_quota(c, "dev", limits=2)
        reserved = c.accepted("POST", "/v2/apps", {"id": "/dev/reserved", **SLEEP, "cpus": 1, "acceptedResourceRoles": ["dev"], "portDefinitions": [], "mem": 0})
        check(reserved["role"] == "dev" and reserved["acceptedResourceRoles"] == ["dev"], "the app gets the group's role", reserved)
        c.wait_running("dev/reserved", 1)
        c.accepted("POST", "/v2/apps", {"id": "/dev/many", **SLEEP, "cpus": 0.5, "instances": 3})
        c.wait_running("dev/many", 2)
        wait_reason(c, "/dev/many", "cpus: an instance needs 0.5, which is more than the quota allows (role dev: limit 2, 2 in use)")
        set_quota(c, "idle", guarantees=2)
        c.accepted("POST", "/v2/apps", {"id": "large", **SLEEP, "cpus": 1})
        wait_reason(c, "/large", "kept for the quota of another role (role idle: guarantee 2, 0 in use)")

        c.processes[0].kill()
        c.processes[0].start()
        c.wait_ready()
        wait(lambda: cpus_by_role(c) == {"web": 0.5, "dev": 2}, "the next master charges each task to its role")
        check(c.get("/v2/groups/dev")["enforceRole"] is True and c.get("/v2/info")["frameworkId"] == framework, "the group and the framework are the same")
        set_quota(c, "idle")
        set_quota(c, "dev")
        c.wait_quiet()
        check([t["id"] for t in c.running("dev/old")] == [old[0]["id"]], "the first task has never stopped")


def roles_and_reasons_follow_the_acls():
    acls = {**rules("register_frameworks", "roles", "ops"), **rules("view_frameworks", "users", "ops")}
    ann = basic("ann", "a-secret")
    with files(users="ops o-secret\nann a-secret\n", acls=json.dumps(acls)) as f, signed_in("ops", "o-secret"):
        with Cluster([f"--credentials={f['users']}", f"--acls={f['acls']}", "--authenticate_http_readonly", "--authenticate_http_readwrite", "--no-authenticate_agents",
                      "--authenticate_http_frameworks"], docker="", two_processes=True) as c:
            s = Scheduler(f"127.0.0.1:{c.port}", password="ops:o-secret", principal="ops", name="batch")
            s.subscribe()
            offer = s.offer()
            holder = task(offer, "holder", SLEEP["cmd"])
            holder["resources"].append({"name": "ports", "type": "RANGES", "ranges": {"range": [{"begin": 31500, "end": 31500}]}})
            s.call("SUPPRESS")
            s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [holder]}})
            s.state("holder", "TASK_RUNNING")

            app = {"id": "/dev/web", **SLEEP, "role": "dev", "portDefinitions": [{"port": 31500}], "requirePorts": True}
            group = {"id": "/dev", "enforceRole": True}
            c.accepted("POST", "/v2/apps", app, want=(403,), headers=ann)
            c.accepted("POST", "/v2/groups", group, want=(403,), headers=ann)
            c.accepted("POST", "/v2/groups", group)
            c.accepted("POST", "/v2/apps", app, headers=ann)
            wait_reason(c, "/dev/web", "(held by task holder of framework batch)")
            seen = json.dumps(c.accepted("GET", "/v2/deployments?embed=waitingFor", headers=ann))
            check("held by another task" in seen and "batch" not in seen, "the reason names no framework that the person may not see", seen)
            for method in "GET", "POST":
                c.accepted(method, "/muster/rebalance", want=(403,), headers=ann)
            c.accepted("POST", "/muster/rebalance?dryRun=true")
            s.call("TEARDOWN")
            c.wait_running("dev/web", 1)


if __name__ == "__main__":
    cluster.main(apps_wait_for_a_host_that_can_run_them, a_release_avoids_a_host_that_cannot_download, roles_take_effect_and_reasons_are_named, roles_and_reasons_follow_the_acls)
