"""Pods as users use them: through Marathon's API and the commands, on a real agent."""

import cluster
from cluster import Cluster, check, request, wait
from command_line import User
from definitions import events

RESOURCES = {"cpus": 0.1, "mem": 32}
POD = {
    "id": "/shop/web",
    "containers": [
        {"name": "web", "resources": RESOURCES, "endpoints": [{"name": "http", "hostPort": 0}],
         "exec": {"command": {"shell": "echo hello > data/greeting; cd data && exec python3 -u -m http.server $ENDPOINT_HTTP"}},
         "healthCheck": {"http": {"endpoint": "http", "path": "/greeting"}, "gracePeriodSeconds": 60, "intervalSeconds": 1, "delaySeconds": 0},
         "volumeMounts": [{"name": "data", "mountPath": "data"}]},
        {"name": "log", "resources": RESOURCES,
         "exec": {"command": {"shell": "until grep hello data/greeting; do sleep 0.1; done; while :; do sleep 1; done"}},
         "volumeMounts": [{"name": "data", "mountPath": "data"}]}],
    "volumes": [{"name": "data"}],
}


def status_of(c, pod="/shop/web"):
    return c.get(f"/v2/pods{pod}::status")


def wait_stable(c, instances):
    def stable():
        s = status_of(c)
        return s if s["status"] == "STABLE" and len(s["instances"]) == instances else None
    return wait(stable, f"the pod is stable with {instances} instances", 60)


def a_pod_is_created_used_scaled_and_deleted():
    with Cluster(docker=False) as c, events(c, "pod_created_event", "pod_deleted_event") as seen:
        check(c.ask("HEAD", "/v2/pods")[0] == 200, "HEAD /v2/pods answers 200")
        status, headers, pod = c.ask("POST", "/v2/pods", POD)
        check(status == 201 and pod["id"] == "/shop/web" and headers["Marathon-Deployment-Id"], "the pod is created", status, pod)
        instance = wait_stable(c, 1)["instances"][0]
        web, log = instance["containers"]
        check([web["name"], web["status"], log["name"], log["status"]] == ["web", "TASK_RUNNING", "log", "TASK_RUNNING"], "both containers run", instance)
        answer = request(web["endpoints"][0]["allocatedHostPort"], "GET", "/greeting")
        check(answer[2] == "hello\n", "the endpoint serves what is in the volume", answer)
        user = User(c)
        wait(lambda: "hello" in user.out("task", "logs", "shop/web:log"), "the other container reads the volume")
        check("a pod of web, log" in user.out("app", "list"), "the list shows the pod")
        check(user.out("task", "exec", "shop/web:log", "cat", "data/greeting") == "hello\n", "a program runs in one container")
        user.out("app", "scale", "shop/web", "2")
        wait_stable(c, 2)
        killed = c.accepted("DELETE", f"/v2/pods/shop/web::instances/{instance['id']}")
        check(killed["id"] == instance["id"], "the answer is the instance", killed)
        wait(lambda: instance["id"] not in [i["id"] for i in status_of(c)["instances"]], "the instance has ended")
        wait_stable(c, 2)
        user.out("app", "delete", "shop/web")
        check(c.ask("GET", "/v2/pods/shop/web")[0] == 404, "the pod is gone")
        wait(lambda: [e["eventType"] for e in seen] == ["pod_created_event", "pod_deleted_event"], "both events have come")


def a_failed_container_of_a_pod_is_reported_with_its_exit_status():
    with Cluster(docker=False) as c:
        broken = {"name": "bad", "resources": RESOURCES, "exec": {"command": {"shell": "echo no database >&2; exit 3"}}}
        good = {"name": "good", "resources": RESOURCES, "exec": {"command": {"shell": "sleep 1000"}}}
        c.accepted("POST", "/v2/pods", {"id": "/pair", "containers": [broken, good]})
        failure = wait(lambda: c.get("/muster/apps/pair")["failures"], "the pod fails")[0]
        check(failure["task"].endswith(".bad") and "status 3" in failure["message"], "the failure names the container", failure)
        check("no database" in User(c).error("task", "logs", failure["task"]), "the output of the failed container can be read")
        wait(lambda: status_of(c, "/pair")["status"] == "DEGRADED", "the pod's status is DEGRADED")


def groups_contain_pods_and_apps():
    with Cluster(docker=False) as c:
        pod = {**POD, "id": "web", "scaling": {"kind": "fixed", "instances": 0}}
        app = {"id": "db", "cmd": "sleep 1000", "instances": 0}
        c.accepted("PUT", "/v2/groups/shop", {"apps": [app], "pods": [pod]})
        c.wait_quiet()
        group = c.get("/v2/groups/shop")
        check([a["id"] for a in group["apps"]] == ["/shop/db"] and [p["id"] for p in group["pods"]] == ["/shop/web"], "the group has the app and the pod", group)
        status, _, error = c.ask("POST", "/v2/apps", {**app, "id": "/shop/web"})
        check(status == 409 and "A pod" in error["message"], "an app cannot take the id of a pod", status, error)
        status, _, error = c.ask("POST", "/v2/pods", {**pod, "id": "/shop/db"})
        check(status == 409 and "An app" in error["message"], "a pod cannot take the id of an app", status, error)
        c.accepted("PUT", "/v2/groups/shop", {"apps": []})
        c.wait_quiet()
        group = c.get("/v2/groups/shop")
        check(group["apps"] == [] and len(group["pods"]) == 1, "clients that know only apps do not delete pods", group)
        user, backup = User(c), f"{c.dir}/backup.json"
        user.out("export", backup)
        before = c.get("/v2/pods")
        c.accepted("DELETE", "/v2/groups/shop")
        c.wait_quiet()
        check(c.get("/v2/pods") == [], "a deleted group takes its pods with it")
        check("create   /shop/web (0 instances)" in user.out("import", "--yes", backup), "an import shows what it creates")
        check([{**p, "version": ""} for p in c.get("/v2/pods")] == [{**p, "version": ""} for p in before], "the pods are back")
        check("nothing to import" in user.out("import", "--yes", backup), "a repeated import has nothing to copy")


def a_pod_returns_to_its_persistent_volumes():
    """The volumes have the names of the executor's own directories. The container "init" finishes, so the master offers a part of the home."""
    def mounts(*names):
        return [{"name": name, "mountPath": f"in/{name}"} for name in names]
    pod = {"id": "/db", "scheduling": {"backoff": {"backoff": 0}},
           "volumes": [{"name": "tasks", "persistent": {"size": 20}}, {"name": "scratch"}, {"name": "volumes", "persistent": {"size": 10}}],
           "containers": [
               {"name": "init", "resources": RESOURCES, "volumeMounts": mounts("tasks", "scratch"),
                "exec": {"command": {"shell": "echo start >> in/tasks/log; echo once >> in/scratch/done"}}},
               {"name": "main", "resources": {**RESOURCES, "disk": 5}, "volumeMounts": mounts("tasks", "scratch", "volumes"),
                "endpoints": [{"name": "web", "hostPort": 0, "protocol": ["http", "grpc"]}],
                "exec": {"command": {"shell": "until test -s in/scratch/done; do sleep 0.02; done; echo $(cat in/tasks/log in/scratch/done; ls in/volumes) END; exec sleep 1000"}}}]}

    with Cluster(docker=False, two_processes=True) as c:
        user, seen = User(c), []

        def next_instance(starts):
            def runs():
                found = [i for i in status_of(c, "/db")["instances"] if i["id"] not in seen]
                return found and [x["status"] for x in found[0]["containers"]] == ["TASK_FINISHED", "TASK_RUNNING"] and found[0]
            instance = wait(runs, "a new instance runs")
            seen.append(instance["id"])
            text = wait(lambda: (out := user.out("task", "logs", instance["id"] + ".main")).endswith("END\n") and out, "it reads its volumes")
            check(text == "start " * starts + "once END\n", "only the persistent volume has the data of earlier instances", starts, text)
            c.wait_quiet()
            return instance

        def volumes():
            return sorted((v["path"], v["state"]) for v in c.get("/muster/volumes")["volumes"])

        def reserved():
            return sum(r["mem"] for r in request(c.port, "GET", "/state")[2]["slaves"][0]["reserved_resources"].values())

        c.accepted("POST", "/v2/pods", pod)
        first = next_instance(1)
        check(sorted(v["containerPath"] for v in first["localVolumes"]) == ["tasks", "volumes"], "the status names the volumes", first)
        task = next(t for t in request(c.port, "GET", "/tasks")[2]["tasks"] if t["name"] == "main")
        check([p["protocol"] for p in task["discovery"]["ports"]["ports"]] == ["http", "grpc"], "discovery has the endpoint's protocols", task)
        c.accepted("DELETE", f"/v2/pods/db::instances/{first['id']}")
        next_instance(2)

        stored = c.get("/v2/pods/db")
        for process in c.processes:
            process.kill()
            process.start()
        c.wait_ready()
        check(c.get("/v2/pods/db") == stored, "a new leader has the same definition")
        pod["volumes"][0]["persistent"]["size"] = 30
        pod["containers"][1]["resources"]["mem"] = 64
        c.accepted("PUT", "/v2/pods/db", pod)
        next_instance(3)
        wait(lambda: reserved() == 32 + 32 + 64, "the home has the new size")
        status, _, error = c.ask("PUT", "/v2/pods/db", {**pod, "volumes": [{"name": "tasks", "persistent": {"size": 20}}, *pod["volumes"][1:]]})
        check(status == 422 and error["details"][0]["path"] == "/volumes", "a volume with data does not shrink", status, error)

        told = user.error("app", "delete", "db")
        check("/db has the volume 'tasks'" in told, "the command names the data", told)
        wait(lambda: volumes() == [("tasks", "kept"), ("volumes", "kept")], "the data is kept")
        c.accepted("POST", "/v2/pods", {**pod, "scaling": {"kind": "fixed", "instances": 0}})
        user.out("volume", "restore", c.get("/muster/volumes")["volumes"][0]["id"])
        user.out("app", "scale", "db", "1")
        instance = next_instance(4)
        user.out("task", "kill", "--wipe", instance["id"])
        c.accepted("DELETE", f"/v2/pods/db::instances/{next_instance(1)['id']}?wipe=true")
        next_instance(1)
        wait(lambda: len(volumes()) == 2 and reserved() == 128, "the wiped volumes are gone")


if __name__ == "__main__":
    cluster.main(a_pod_is_created_used_scaled_and_deleted, a_failed_container_of_a_pod_is_reported_with_its_exit_status, groups_contain_pods_and_apps,
                 a_pod_returns_to_its_persistent_volumes)
