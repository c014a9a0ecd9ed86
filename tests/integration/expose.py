"""The member `expose` in Marathon's API and on the command line. No host is a gateway here, so no traffic flows.

Needs no Docker engine and no ZooKeeper."""
import http.client
import json

import cluster
from cluster import Cluster, check, wait
from command_line import User

WEB = {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "portDefinitions": [{"name": "http"}]}
IDLE = {**WEB, "instances": 0}
POD = {"scaling": {"kind": "fixed", "instances": 0},
       "containers": [{"name": "c", "exec": {"command": {"shell": "true"}}, "resources": {"cpus": 0.1, "mem": 32}, "endpoints": [{"name": "http"}]}]}


def public(number):
    return [{"port": "http", "public": number, "allowFrom": ["10.0.0.0/8"]}]


def exposed(c, name):
    return c.get(f"/muster/apps/{name}")["definition"].get("expose")


def refusal(c, method, path, body):
    return json.dumps(c.accepted(method, path, body, want=(422,)))


def updates_keep_the_member_and_only_an_embed_shows_it(c):
    events = http.client.HTTPConnection("127.0.0.1", c.api, timeout=60)
    events.request("GET", "/v2/events", headers={"Accept": "text/event-stream"})
    stream = events.getresponse()
    group = {"apps": [{"id": "a", **IDLE}], "pods": [{"id": "p", **POD}]}
    version = c.accepted("PUT", "/v2/groups/g", {"apps": [{"id": "a", **IDLE, "expose": public(81)}], "pods": [{"id": "p", **POD, "expose": public(82)}]})["version"]
    text = ""
    while "deployment_success" not in text:
        line = stream.readline().decode()
        check(line, "the stream stays open", text)
        text += line
    events.close()
    check("appDefinition" in text and "expose" not in text, "events do not have the member", text)
    for path in ("/v2/apps", "/v2/apps/g/a", f"/v2/apps/g/a/versions/{version}", "/v2/groups", "/v2/groups/g/apps", f"/v2/groups/g/versions/{version}",
                 "/v2/pods", "/v2/pods/g/p", "/v2/pods/g/p::status", f"/v2/pods/g/p::versions/{version}"):
        check("expose" not in json.dumps(c.get(path)), f"{path} hides the member")
        check("expose" in json.dumps(c.get(path + "?embed=app.muster")), f"{path} shows it on request")
    for method, path, body in (("PATCH", "/v2/apps/g/a", {"mem": 33}), ("PUT", "/v2/apps/g/a?partialUpdate=false", IDLE), ("PUT", "/v2/groups/g", group),
                               ("PUT", "/v2/apps?partialUpdate=false", [{"id": "/g/a", **IDLE, "mem": 34}]), ("PUT", "/v2/pods/g/p", {**POD, "labels": {"a": "b"}})):
        c.accepted(method, path, body)
        check((exposed(c, "g/a"), exposed(c, "g/p")) == (public(81), public(82)), f"{method} {path} keeps the member")
    text = refusal(c, "PUT", "/v2/apps/g/a", {"portDefinitions": []})
    check("/expose(0)/port" in text and "null to remove" in text, "a client that cannot see the entry learns why its port must stay", text)
    for path, body in ("", {"expose": None}), ("?partialUpdate=false&keepMusterMembers=false", IDLE):
        c.accepted("PUT", "/v2/apps/g/a", {"version": version})
        check(exposed(c, "g/a") == public(81), "a version comes back with its entries")
        c.accepted("PUT", "/v2/apps/g/a" + path, body)
        check(exposed(c, "g/a") is None, f"{path or body} removes the member")
    c.accepted("PUT", "/v2/pods/g/p", {**POD, "expose": None})
    check(exposed(c, "g/p") is None, "null removes a pod's member")
    c.accepted("DELETE", "/v2/groups/g")


def a_claim_belongs_to_one_app(c):
    def both(a, b):
        return {"apps": [{"id": "a", **IDLE, "expose": a}, {"id": "b", **IDLE, "expose": b}]}
    route = [{"host": "shop.example.org", "path": "/api"}]
    first = c.accepted("PUT", "/v2/groups/h", both(public(83) + route, [{"host": "shop.example.org"}]))["version"]
    for method, path, body, wanted in (
            ("PUT", "/v2/apps/h/b", {"expose": public(83)}, "/h/a and /h/b both claim the public port 83"),
            ("POST", "/v2/pods", {"id": "/h/p", **POD, "expose": [{**route[0], "path": "/api/"}]}, "/h/a and /h/p both claim shop.example.org/api"),
            ("PUT", "/v2/apps/h/a", {"expose": [{"host": "a.example.org", "redirectFrom": ["b.example.org", "shop.example.org"]}]}, "/h/b and /h/a both claim shop.example.org"),
            ("PUT", "/v2/groups/h", both(public(84), public(84)), "/h/a and /h/b both claim the public port 84")):
        check(wanted in refusal(c, method, path, body), wanted)
    c.accepted("PUT", "/v2/groups/h", both(None, public(83)))
    check("/h/b and /h/a both" in refusal(c, "PUT", "/v2/apps/h/a", {"version": first}), "a rollback cannot take a claim back from another app")
    stuck = c.accepted("PUT", "/v2/apps/h/b", {"expose": None, "instances": 1, "cpus": 999})["deploymentId"]
    c.accepted("PUT", "/v2/apps/h/a", {"expose": public(83)})
    check("/h/a and /h/b both" in refusal(c, "DELETE", f"/v2/deployments/{stuck}", None), "cancelling a deployment cannot either")
    c.accepted("DELETE", "/v2/groups/h?force=true")
    c.accepted("POST", "/v2/apps", {"id": "heir", **IDLE, "expose": public(83) + route})


def a_host_that_alone_makes_a_port_http_warns(c):
    def app(*expose, **labels):
        return {**IDLE, "portDefinitions": [{}], "expose": list(expose), "labels": labels}

    def pod(*expose):
        return {**POD, "containers": [{**POD["containers"][0], "endpoints": [{"name": "rpc", "hostPort": 0}]}], "expose": list(expose)}
    host, vhost, keep = {"host": "w.example.org"}, {"HAPROXY_0_VHOST": "w.example.org"}, "to keep gRPC or TLS between apps"
    for kind, before, after, advice in (
            ("apps", app({"as": 9000}), app({"as": 9000}, host), keep), ("apps", app({**host, "protocol": "tcp"}), app(host), keep),
            ("apps", app({"public": 87}), app({"public": 87}, host), "give the host another port"), ("apps", app(), app(**vhost), "HAPROXY_n_MODE"),
            ("apps", app(), app({"as": 9000, "protocol": "tcp"}, host), None), ("apps", app(), app({**host, "protocol": "http"}), None),
            ("apps", app(), app(**vhost, HAPROXY_0_MODE="http"), None), ("apps", app(), {**app(host), **IDLE}, None),
            ("apps", app(host), {**app(host), "mem": 33}, None), ("pods", pod(), pod({**host, "as": 80}), keep), ("pods", pod(), pod(host), None)):
        path = f"/v2/{kind}/w/{kind}?force=true"
        c.accepted("PUT", path, {**before, "id": f"/w/{kind}"})
        status, headers, _ = c.ask("PUT", path, {**after, "id": f"/w/{kind}"})
        warning = headers.get("Warning", "")
        check(status == 200 and (advice in warning if advice else not warning), "the warning", before, after, status, headers)
        c.accepted("DELETE", path, want=(200, 202))
    user = User(c)
    for args, body in ((("app", "create", "-"), {**app(host), "id": "/w/a"}), (("app", "set", "w/a", 'expose[0].protocol="tcp"'), None),
                       (("apply", "-f", "-"), {**app(host), "id": "/w/a"})):
        text = user.error(*args, stdin=json.dumps(body))
        check(text.count(keep) == (body is not None), f"{args} warns once, unless it names the protocol", text)
    c.accepted("DELETE", "/v2/groups/w?force=true")


def commands_keep_the_member_and_restart_nothing(c):
    user = User(c)
    c.accepted("POST", "/v2/apps", {"id": "web", **WEB})
    task = c.wait_running("web", 1)[0]["id"]
    c.wait_quiet()
    times = c.app("web")["versionInfo"]
    user.run("app", "set", "web", 'expose=[{"public": 85}]')
    user.run("app", "set", "web", "expose[0].public=86")
    check("public=86" in user.out("app", "show", "web") and "expose" in user.out("app", "versions", "web"), "the commands show the member")
    user.run("app", "rollback", "web")
    check(exposed(c, "web") == [{"port": 0, "public": 85}], "a rollback undoes the last change", exposed(c, "web"))
    exported = user.out("export")
    check('"public": 85' in exported, "an export has the member", exported)
    # The port moves to a new app, because the file leaves it out of the old one.
    user.run("import", "--replace", "--yes", "-", stdin=json.dumps([{"id": "web", **WEB}, {"id": "next", **IDLE, "expose": public(85)}]))
    check((exposed(c, "web"), exposed(c, "next")) == (None, public(85)), "a file is the whole definition")
    text = user.error("import", "--dry-run", "-", stdin=json.dumps([{"id": "late", **IDLE, "expose": public(85)}]), code=1)
    check("/next and /late both claim" in text, "a dry run finds a conflict", text)
    check([t["id"] for t in c.tasks("web")] == [task] and c.app("web")["versionInfo"] == times, "the instance was not replaced", c.app("web"))


def run_chooses_between_host_ports_and_public_ports(c):
    user = User(c)
    text = user.out("run", "--name=fixed", "-p", "32500", "--mem=32", "exec sleep 1000")
    check("reached at 127.0.0.1:32500" in text and exposed(c, "fixed") is None, "a port that the agent offers is a port of the host", text)
    text = user.out("run", "--name=open", "-p", "8000", "--mem=32", "exec sleep 1000")
    check("No host is a gateway" in text and exposed(c, "open") == [{"port": 0, "public": 8000}], "any other port is public", text)
    c.accepted("POST", "/v2/apps", {"id": "reserving", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "container": {
        "type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}]}})
    c.wait_running("reserving", 1)
    c.accepted("POST", "/v2/apps", {"id": "low", **WEB, "portDefinitions": [{"port": 80}], "requirePorts": True})

    def reason():
        return [q["waitingFor"] for q in c.get("/v2/queue?embed=waitingFor")["queue"] if "this one offers 31000 to 31999, 32500 to 32500" in q["waitingFor"]]
    check('"expose": [{"public": 80}]' in wait(reason, "the reason names the offered ports")[0], "the reason names the way out")
    c.accepted("DELETE", "/v2/apps/low")
    c.accepted("DELETE", "/v2/apps/reserving")


def the_member_works_in_one_cluster():
    with Cluster(docker="", two_processes=True, resources="cpus:4;mem:1024;disk:100;ports:[31000-31999,32500-32500]") as c:
        updates_keep_the_member_and_only_an_embed_shows_it(c)
        a_claim_belongs_to_one_app(c)
        # This comes first, because a task without a fixed port could get the port 32500.
        run_chooses_between_host_ports_and_public_ports(c)
        a_host_that_alone_makes_a_port_http_warns(c)
        commands_keep_the_member_and_restart_nothing(c)


def a_master_without_the_plugin_warns():
    for apis, warns in ("mesos,marathon", True), ("mesos,services,marathon", False):
        with Cluster([f"--api={apis}"], docker="", two_processes=True) as c:
            status, headers, _ = c.ask("POST", "/v2/apps", {"id": "web", **IDLE, "expose": public(80)})
            check(status == 201 and ("add 'services'" in headers.get("Warning", "")) == warns, f"the warning with --api={apis}", status, headers)


if __name__ == "__main__":
    cluster.main(the_member_works_in_one_cluster, a_master_without_the_plugin_warns)
