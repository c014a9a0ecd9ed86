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


if __name__ == "__main__":
    cluster.main(a_pod_is_created_used_scaled_and_deleted, a_failed_container_of_a_pod_is_reported_with_its_exit_status, groups_contain_pods_and_apps)
