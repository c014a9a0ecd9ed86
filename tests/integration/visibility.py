"""The answers to users who may see only some apps, with real ACLs and processes. Everything that belongs to team b has `team-b` in its name."""
import contextlib
import http.client
import json
import re

from access import basic, files, signed_in
from cluster import Cluster, check, files_below, main, request, wait
from howto import Page
from operator_events import Events

USERS = "".join(f"{name} {name}-secret\n" for name in ("agent", "ops", "ann", "ben", "eva", "ida"))
ANY = {"type": "ANY"}
EXEC = "launch_nested_container_sessions_under_parent_with_user"


def rule(names, **what):
    return {"principals": {"values": names.split()}, **{key: value if isinstance(value, dict) else {"values": [value]} for key, value in what.items()}}


# Each team sees its own apps. Ann may change them, and Ben may only read them. Eva sees the apps but nothing of the hosts.
TEAMS = {
    "permissive": False,
    "view_apps": [rule("ops", apps=ANY), rule("ann ben eva ida", apps="/team-a/%")],
    "change_apps": [rule("ops", apps=ANY), rule("ann", apps="/team-a/%")],
    "view_cluster": [rule("ops ann ben agent", cluster=ANY)],
    "change_cluster": [rule("ops eva", cluster=ANY)],  # that does not make Eva an administrator
    "run_tasks": [rule("ops ann", users=ANY)],
    "view_tasks": [rule("ops ann ben ida", users=ANY)],
    "view_frameworks": [rule("ops ann ben ida", users=ANY)],
    "view_executors": [rule("ops ann ben", users=ANY)],
    "view_containers": [rule("ops ann ben", users=ANY)],
    "view_roles": [rule("ops ann ben", roles=ANY)],
    "access_sandboxes": [rule("ops ann ben", users=ANY), rule("ida", users="root")],
    EXEC: [rule("ops ann ben", users=ANY)],  # but Ben may not change the apps
    "view_flags": [rule("ops", flags=ANY)],
    "get_endpoints": [rule("ops ann ben", paths=ANY)],
    "register_agents": [rule("agent ops", agents=ANY)],
    "register_masters": [rule("ops", masters=ANY)],
}


def app(app_id, **more):
    return {"id": app_id, "cmd": "echo I am $MARATHON_APP_ID; sleep 1000", "cpus": 0.1, "mem": 32, **more}


def pod(pod_id, **more):
    return {"id": pod_id, "labels": {"owner": pod_id}, **more,
            "containers": [{"name": "main", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "sleep 1000"}}}]}


def database(app_id):
    return app(app_id, container={"type": "MESOS", "volumes": [{"containerPath": "team-b-data", "mode": "RW", "persistent": {"size": 5}}]})


@contextlib.contextmanager
def company(acls=TEAMS):
    """A cluster that demands authentication, with an app of each team."""
    with files(users=USERS, agent="agent agent-secret", acls=json.dumps(acls), key="5a" * 32) as f, signed_in("ops", "ops-secret"):
        common = ["--authenticate_http_readonly", "--authenticate_http_readwrite", f"--acls={f['acls']}", "--logging_level=TRACE", f"--log_dir={f['acls'].parent}"]
        with Cluster(two_processes=True, docker="", flags=[f"--credentials={f['users']}", "--authenticate_agents", f"--secrets_key={f['key']}", *common],
                     agent_flags=[f"--http_credentials={f['users']}", f"--credential=file://{f['agent']}", *common]) as c:
            c.accepted("PUT", "/v2/groups", {"groups": [{"id": f"/team-{team}", "apps": [app(f"/team-{team}/web")]} for team in "ab"]})
            tasks = {team: c.wait_running(f"team-{team}/web", 1)[0]["id"] for team in "ab"}
            c.wait_quiet()  # a deployment locks its apps
            c.accepted("POST", "/v2/groups", {"id": "/team-b/empty"})
            c.accepted("POST", "/v2/apps", app("/team-b/waits", mem=99999))
            yield Company(c, tasks)


class Company:
    def __init__(self, cluster, tasks):
        self.cluster, self.tasks = cluster, tasks

    def ask(self, name, method, path, body=None, port=None):
        # Without this header, /v2/events answers with a stream that never ends.
        headers = {"Accept": "application/json", **basic(name, f"{name}-secret")}
        status, _, value = request(port or self.cluster.api, method, path, body, headers=headers)
        return status, value if isinstance(value, str) else json.dumps(value)

    def paths(self):
        """(port, path) of everything that can be read, also with the names of both teams."""
        ports = {"master": self.cluster.port, "marathon": self.cluster.api, "agent": self.cluster.agent_port}
        text = "".join(p.log.read_text(errors="replace") for p in self.cluster.processes)
        node = self.cluster.get("/muster/nodes")["nodes"][0]["id"]
        for listener, pattern in re.findall(r"listener=(\w+) method=GET pattern=(\S+) action", text):
            if "/api/v1/" in pattern:  # these routes are for agents and masters, and their answers may never end
                continue
            for team in "ab":
                filled = pattern.replace("{task}", self.tasks[team])
                filled = re.sub(r"/nodes/\{id\}", f"/nodes/{node}", filled)
                yield ports[listener], re.sub(r"\{[^}]*\}", f"team-{team}/web", filled)


CALLS = {"port": "STATE AGENTS FRAMEWORKS EXECUTORS TASKS OPERATIONS ROLES MASTER METRICS QUOTA",
         "agent_port": "STATE AGENT FRAMEWORKS EXECUTORS TASKS OPERATIONS CONTAINERS METRICS"}


def reads(c, name, word):
    """The paths whose answer to this user contains `word`, although the path itself does not contain it."""
    found = []
    for port, path in c.paths():
        if word not in path:
            status, text = c.ask(name, "GET", path, port=port)
            if status < 400 and word in text:
                found.append(path)
    for port, kinds in CALLS.items():
        for kind in kinds.split():
            status, text = c.ask(name, "POST", "/api/v1", {"type": f"GET_{kind}"}, getattr(c.cluster, port))
            if status < 400 and word in text:
                found.append(f"GET_{kind} on {port}")
    return found


def add_pod_and_volumes(c):
    """Team b gets a pod, a router of Traefik, a volume that a task uses, an idle one and a kept one."""
    c.cluster.accepted("POST", "/v2/pods", pod("/team-b/pod"))
    c.cluster.accepted("POST", "/v2/apps", app("/team-b/routed", instances=0, portDefinitions=[{}], labels={"traefik.http.routers.web.rule": "Host(`team-b`)"}))
    for name in "db", "idle", "gone":
        c.cluster.accepted("POST", "/v2/apps", database(f"/team-b/{name}"))
        c.cluster.wait_running(f"team-b/{name}", 1)
    c.cluster.accepted("PUT", "/v2/apps/team-b/idle", {"instances": 0})
    wait(lambda: not c.cluster.running("team-b/idle"), "the volume is idle")
    wait(lambda: c.cluster.get("/v2/pods/team-b/pod::status")["status"] == "STABLE", "the pod runs")
    c.cluster.accepted("DELETE", "/v2/apps/team-b/gone")
    wait(lambda: any(v["state"] == "kept" for v in c.cluster.get("/muster/volumes")["volumes"]), "the data is kept")


def only_administrators_change_certificates(c):
    for team in "ab":  # a wildcard without a zone has a problem at once, and causes no request
        c.cluster.accepted("POST", "/v2/apps", app(f"/team-{team}/site", instances=0, portDefinitions=[{}], expose=[{"port": 0, "host": f"*.team-{team}.example.org"}]))
    for name, wanted in ("ann", 403), ("eva", 403), ("ops", 200):
        answer = c.ask(name, "PUT", "/muster/https", {"email": "team-b@example.org", "directory": f"https://127.0.0.1:{c.cluster.api}/"})
        check(answer[0] == wanted, f"{name} enables HTTPS", answer)
    check(all("*.team-a" in c.ask("ann", "GET", f"/muster/{view}")[1] for view in ("certificates", "status")), "Ann sees the problem of her name")


def a_search_obeys_the_system_user(c):
    def tasks_for(name):
        return {line["task"] for line in json.loads(c.ask(name, "GET", "/muster/logs?app=/team-a/last")[1]).get("lines", [])}
    of_nobody = wait(lambda: tasks_for("ben"), "the task has written")
    check(c.ask("ida", "GET", "/muster/logs?app=/team-a/last")[0] == 403, "Ida may read only the tasks of root")
    c.cluster.accepted("PUT", "/v2/apps/team-a/last?force=true", {"user": "root"})
    of_root = wait(lambda: tasks_for("ida"), "she reads the new task")
    check(not of_root & of_nobody, "and not the old one")
    path = f"/muster/tasks/{of_root.pop()}/output"
    check([c.ask("ida", "GET", path + query)[0] for query in ("", "?framework=other")] == [200, 404], "her right is for one framework's task")


def no_answer_reveals_the_apps_of_another_team():
    with company() as c:
        events = Events(c.cluster.port, **basic("ann", "ann-secret"))
        add_pod_and_volumes(c)
        c.cluster.dir.chmod(0o755)  # nobody's sandbox is below it
        c.cluster.accepted("POST", "/v2/apps", app("/team-a/last", user="nobody"))
        seen = [Events(c.cluster.port, **basic("ann", "ann-secret")).first]
        while seen[-1]["type"] != "TASK_ADDED":
            seen.append(events.next())
        check("team-a_last" in str(seen[-1]) and "team-b" not in str(seen), "Ann's stream of the operator API is about team a only", seen)
        a_search_obeys_the_system_user(c)
        only_administrators_change_certificates(c)
        node = c.cluster.get("/muster/nodes")["nodes"][0]["id"]
        c.cluster.accepted("POST", "/muster/operator", {"type": "DRAIN_AGENT", "drain_agent": {"agent_id": {"value": node}}})
        wait(lambda: "team-b/db" in str(c.cluster.get(f"/muster/nodes/{node}")), "the drain waits for the database")
        found = reads(c, "ops", "team-b")
        check(len(found) > 10 and {"GET_EXECUTORS on port", "GET_AGENTS on port", "GET_EXECUTORS on agent_port"} <= set(found), "the operator sees both teams", found)
        check(len(reads(c, "ann", "team-a")) > 10, "Ann sees her own team")
        for name in "ann", "ben":
            found = reads(c, name, "team-b")
            check(not found, f"{name} sees nothing of team b", found)
        for path in "/v2/apps/team-b/web", "/v2/groups/team-b", "/muster/apps/team-b/web", f"/muster/tasks/{c.tasks['b']}", f"/muster/tasks/{c.tasks['b']}/output":
            check(c.ask("ann", "GET", path)[0] == 404, "a hidden app, group or task gets 404", path)
        wait(lambda: "DRAIN_AGENT" in c.ask("ops", "GET", "/muster/timeline?user=ops")[1], "the history has the drain")
        check("GET_" not in c.ask("ops", "GET", "/muster/timeline")[1], "calls that read are no changes")
        for team, may in ("a", True), ("b", False):
            task, framework = c.tasks[team], c.cluster.get("/v2/info")["frameworkId"]
            for path in f"logs?app=/team-{team}/web", f"logs?task=web.{task[-6:]}", f"nodes/{node}/agent/muster/tasks/{task}/output?framework={framework}":
                answers = [c.ask(name, "GET", "/muster/" + path) for name in ("ben", "eva")]
                check([status == 200 and "team-" in text for status, text in answers] == [may, False], "a search needs the right to read the output", path, answers)


def the_output_of_a_failed_release_needs_the_sandbox(c):
    def failure_of(name):
        return "/muster/deployments/" + c.cluster.accepted("POST", "/v2/apps", app(name, cmd="echo last $0; exit 1", release={}))["deployments"][0]["id"]
    own, other = failure_of("/team-a/bad"), failure_of("/team-b/bad")
    wait(lambda: '"output": "last' in c.ask("ben", "GET", own)[1], "Ben reads the output")
    for path in own, "/muster/apps/team-a/bad", "/muster/versions/team-a/bad":
        text = c.ask("eva", "GET", path)[1]
        check("A new instance" in text and 'output"' not in text, "Eva gets only the reason", path, text)
    check(c.ask("ann", "GET", other)[0] == 404, "the deployment of another team is hidden")
    for team in "ab":
        c.cluster.accepted("DELETE", f"/v2/apps/team-{team}/bad?force=true")
    waits = c.cluster.app("team-b/waits")["deployments"][0]["id"]
    check([c.ask(name, "POST", f"/muster/deployments/{waits}/promote")[0] for name in ("ann", "ops")] == [404, 409], "only its team may promote a deployment")


def the_history_names_authors_and_outlives_the_master(c):
    def page(name, query):
        return json.loads(c.ask(name, "GET", f"/muster/timeline?{query}")[1])

    def texts(name, query):
        return [e["text"] for e in reversed(page(name, query).get("entries", []))]
    c.ask("ann", "PUT", "/v2/apps/team-a/web?force=true", {"env": {"WORD": "sesame"}})
    wait(lambda: any(e["task"] == c.tasks["a"] for e in page("eva", "kind=task")["entries"]), "the history has the replaced task")
    c.ask("ann", "DELETE", "/v2/apps/team-a/web/tasks")
    c.cluster.accepted("PUT", "/muster/secrets/word", "sesame")
    c.cluster.accepted("POST", "/v1/jobs", {"id": "team-a.job", "run": {"cmd": "exit 4", "cpus": 0.1, "mem": 32, "disk": 0}})
    c.cluster.accepted("POST", "/v1/jobs/team-a.job/runs")
    wait(lambda: "status 4" in str(texts("eva", "app=team-a/job&kind=task")), "the history has the end of the job's task")
    for name, value in ("whole", "open-sesame"), ("cut", "open-sesame/" * 99):
        c.cluster.accepted("POST", "/v2/apps", app(f"/team-a/{name}", cmd=None, args=["/" + value], env={"A": "open", "B": value}, backoffSeconds=300))
        reason = wait(lambda: texts("eva", f"app=team-a/{name}&kind=task"), "the launch fails")[0]
        check("****" in reason and "sesame" not in reason, "a reason hides the values of variables", reason)
    master = c.cluster.processes[0]
    master.kill()
    master.start()
    c.cluster.wait_ready()
    wait(lambda: len(texts("ops", "kind=leader")) == 2, "the history has both leaders")
    by_ann = [f"A command in web.{c.tasks['a'][-6:]} was asked for.",
              "/team-a/web was scaled from 1 to 2.", "/team-a/web was changed: env.WORD.", "Tasks of /team-a/web were killed."]
    check(texts("eva", "user=ann&kind=change") == by_ann, "each change of Ann is there once", page("eva", "kind=change"))
    check(texts("eva", "user=ops&kind=change&app=team-a/bad")[-1] == "/team-a/bad was deleted.", "a deletion has its author")
    check("status 1" in texts("eva", "app=team-a/bad&kind=task")[0], "an ended task keeps its reason")
    everything, own = page("ops", "")["entries"], page("eva", "")["entries"]
    check("The secret word was set." in str(everything) and "sesame" not in str(everything), "the history has names and no values", everything)
    check(all(e.get("app", "").startswith("/team-a/") for e in own), "Eva reads only about her team", own)
    query = "user=ann&kind=change&limit=2"
    check(texts("eva", f"{query}&before={page('eva', query)['next']}") == by_ann[:2], "the next page has the rest")
    host, = (e["host"] for e in everything if e["kind"] == "host")
    for name, query, wanted in (("eva", "app=team-a/web", 200), ("ann", "app=team-b/web", 404), ("ann", f"host={host}", 403), ("ops", f"host={host}", 200),
                                ("ops", "app=none", 404), ("ops", "app=team-a/web&since_ms=x", 400)):
        wait(lambda: c.ask(name, "GET", f"/muster/stats?{query}")[0] == wanted, f"{name} gets {wanted} for the graphs of {query}")
    master.kill()
    for path in list(files_below(c.cluster.dir, "history.db*")):
        path.write_text("damaged " * 1000)
    master.start()
    c.cluster.wait_ready()
    wait(lambda: texts("eva", "user=ann&kind=change") == by_ann[1:3], "the stored versions bring the changes back")
    check("history.db.damaged" in c.ask("ops", "GET", "/muster/status")[1], "the status names the damage")


def users_can_change_only_what_the_acls_allow():
    with company() as c:
        the_output_of_a_failed_release_needs_the_sandbox(c)
        own, other = c.tasks["a"], c.tasks["b"]
        for name, method, path, body, wanted in (
                ("ben", "PUT", "/v2/apps/team-a/web", {"instances": 2}, 403),
                ("ben", "DELETE", f"/v2/apps/team-a/web/tasks/{own}", None, 403),
                ("ann", "PUT", "/v2/apps/team-b/new", app("/team-b/new"), 403),
                ("ann", "DELETE", "/v2/apps/team-b/web", None, 404),
                ("ann", "DELETE", "/v2/groups/team-b", None, 404),
                ("ann", "GET", f"/muster/tasks/{other}/exec?arg=id", None, 404),
                ("ben", "GET", f"/muster/tasks/{own}/exec?arg=id", None, 403),
                ("ann", "GET", f"/muster/tasks/{own}/exec?arg=id", None, 426),  # allowed, but the request has no header Upgrade
                ("ann", "PUT", "/v2/apps/team-a/web", {"instances": 2}, 200)):
            status, text = c.ask(name, method, path, body)
            check(status == wanted, f"{name}: {method} {path}", status, text)
        disk = {"instances": 0, "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0},
                "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "external": {"name": "db", "provider": "image"}}]}}
        c.cluster.accepted("POST", "/v2/apps", app("/team-b/disk", **disk))
        for name in "ann", "ops":
            status, text = c.ask(name, "POST", "/v2/apps", app("/team-a/disk", **disk))
            check(status == 422 and "same name" in text and ("team-b" in text) == (name == "ops"), f"a refusal shows {name} only visible apps", status, text)
        upgrade = {"Connection": "Upgrade", "Upgrade": "muster-exec", **basic("ben", "ben-secret")}
        status, _, text = request(c.cluster.agent_port, "GET", f"/muster/tasks/{own}/exec?arg=id", headers=upgrade)
        check(status == 403, "Ben may not run a program through the agent's own port", status, text)

        def output():
            status, text = c.ask("ben", "GET", f"/muster/tasks/{own}/output")
            return status == 200 and "I am /team-a/web" in text
        wait(output, "Ben reads the output of his team")
        c.cluster.wait_running("team-a/web", 2)
        c.cluster.wait_running("team-b/web", 1)
        the_history_names_authors_and_outlives_the_master(c)


def events_are_only_about_visible_apps():
    with company() as c:
        connection = http.client.HTTPConnection("127.0.0.1", c.cluster.api, timeout=60)
        try:
            connection.request("GET", "/v2/events", headers={"Accept": "text/event-stream", **basic("eva", "eva-secret")})
            stream = connection.getresponse()
            check(stream.status == 200, "Eva gets a stream")
            c.cluster.accepted("PUT", "/v2/apps/team-b/web", {"instances": 2})
            c.cluster.wait_running("team-b/web", 2)
            c.cluster.accepted("PUT", "/v2/apps/team-a/web", {"instances": 2})
            text = ""
            while "deployment_success" not in text:
                line = stream.readline().decode()
                check(line, "the stream stays open until the deployment of Eva's team has ended", text)
                text += line
            check("/team-a/web" in text and "team-b" not in text, "Eva's events are about team a only", text)
        finally:
            connection.close()


def secrets(source):
    return {"secrets": {"s": {"source": source}}}


def no_way_leads_around(acls, keeps_secrets, check_claims):
    """Ann may change the apps of her team and run them as nobody. /team-a/web runs as root."""
    with company(acls) as c:
        c.cluster.dir.chmod(0o755)  # the user nobody must reach its sandbox
        c.cluster.accepted("POST", "/v2/apps", app("/team-a/own", user="nobody", cmd="sleep 1000"))
        c.cluster.accepted("POST", "/v2/apps", app("/team-a/given", user="nobody", instances=0, **secrets("shared/db")))
        own, root = c.cluster.wait_running("team-a/own", 1)[0]["id"], c.tasks["a"]
        wait(lambda: not c.cluster.app("team-a/given")["deployments"], "no deployment locks the app")
        new = app("/team-a/new", user="nobody", instances=0)
        for name, method, path, body, wanted in (
                ("ann", "POST", "/v2/apps", {**new, **secrets("team-b/db")}, 403),
                ("ann", "POST", "/v2/apps", {**new, **secrets("shared/db")}, 403),
                ("ann", "POST", "/v2/apps", {**new, "files": [{"path": "a", "secret": "/team-b/db"}]}, 403),
                ("ann", "PUT", "/v2/apps/team-a/given", {"files": [{"path": "a", "secret": "team-b/db"}]}, 403),
                ("ann", "POST", "/v2/pods", pod("/team-a/pod", user="nobody", **secrets("./team-b/db")), 403),
                ("ann", "PUT", "/v2/groups/team-a/more", {"apps": [{**new, "id": "x", **secrets("team-b/db")}]}, 403),
                ("ann", "PUT", "/v2/apps/team-a/given", secrets("team-b/db"), 403),
                ("ann", "PUT", "/v2/apps/team-a/given", secrets("/team-b/db"), 403),
                ("ann", "PUT", "/v2/apps/team-a/given?force=true", secrets("/shared/db"), 200 if keeps_secrets else 403),
                ("ann", "PUT", "/v2/apps/team-a/given?force=true", {"mem": 64}, 200 if keeps_secrets else 403),
                ("ann", "POST", "/v2/apps", {**new, **secrets("team-a/db")}, 201),
                ("ann", "GET", f"/muster/tasks/{root}/exec?arg=id", None, 403),
                ("ann", "GET", f"/muster/tasks/{own}/exec?arg=id", None, 426),  # allowed, but the request has no header Upgrade
                ("ops", "GET", f"/muster/tasks/{root}/exec?arg=id", None, 426)):
            status, text = c.ask(name, method, path, body)
            check(status == wanted and (status != 403 or body is None or "use_secrets" in text), f"{name}: {method} {path}", body, status, text)
        upgrade = {"Connection": "Upgrade", "Upgrade": "muster-exec", **basic("ann", "ann-secret")}
        status, _, text = request(c.cluster.agent_port, "GET", f"/muster/tasks/{root}/exec?arg=id", headers=upgrade)
        check(status == 403, "Ann does not become root through the agent's own port", status, text)
        nested = {"container_id": {"value": "x", "parent": {"value": c.cluster.executor_of(root)["container"]}}}
        for kind, more in ("LAUNCH_NESTED_CONTAINER_SESSION", {"command": {"value": "id"}}), ("ATTACH_CONTAINER_OUTPUT", {}):
            status, text = c.ask("ann", "POST", "/api/v1", {"type": kind, kind.lower(): {**nested, **more}}, c.cluster.agent_port)
            check(status == 403, f"Ann does not become root with {kind}", status, text)
        for port, log in (c.cluster.port, "/master/log"), (c.cluster.agent_port, "/slave/log"):
            for name, wanted in ("ops", 200), ("ann", 403), ("ben", 403):
                status, text = c.ask(name, "GET", f"/files/download?path={log}", port=port)
                check(status == wanted, f"{name} reads {log}", status, text[:200])
        people_set_only_their_own_secrets(c)
        people_mute_only_their_own_apps(c)
        check_claims(c)


def people_mute_only_their_own_apps(c):
    for name, method, path, wanted in (("ann", "PUT", "mutes/team-a/web", 200), ("ben", "DELETE", "mutes/team-a/web", 403), ("ann", "DELETE", "mutes/team-a/web", 200),
                                       ("ann", "PUT", "mutes/team-b/web", 403), ("ann", "PUT", "mutes/team-b/none", 403), ("eva", "PUT", "receivers/mine", 403)):
        status, text = c.ask(name, method, f"/muster/alerts/{path}", {"seconds": 60} if method == "PUT" else None)
        check(status == wanted, f"{name}: {method} {path}", status, text)


def people_set_only_their_own_secrets(c):
    mine = "/muster/secrets/team-a/stored"
    c.cluster.accepted("PUT", "/muster/secrets/team-b/stored", b"x")
    c.cluster.accepted("POST", "/v2/apps", app("/team-b/borrower", instances=0, files=[{"path": "a", "secret": "team-a/stored"}]))
    for name, method, path, wanted in (("ann", "PUT", "/muster/secrets/team-b/stored", 403), ("ann", "DELETE", "/muster/secrets/team-b/stored", 403),
                                       ("ann", "PUT", mine + "?force=true", 403), ("ann", "PUT", mine, 200), ("ann", "DELETE", mine, 409),
                                       ("ann", "POST", "/muster/secrets-key/rotate", 403), ("agent", "POST", "/muster/secrets-key/rotate", 403),
                                       ("ann", "GET", "/muster/secrets", 200), ("ben", "PUT", mine, 403), ("agent", "PUT", mine, 403)):
        status, text = c.ask(name, method, path, b"the-value" if method == "PUT" else None)
        check(status == wanted and ("team-b" in path or "team-b" not in text), f"{name}: {method} {path}", status, text)
    check(c.cluster.get("/muster/secrets")["secrets"][0]["apps"] == ["/team-b/borrower"], "Ann's value has reached an app that she cannot see")
    log = c.cluster.processes[0].log.read_text(errors="replace")
    check(f"audit principal=ann method=PUT path={mine} " in log and "the-value" not in log, "the audit log has the change, and no value")


def only_allowed_claims_can_be_added(c):
    def host(name, **more):
        return {"expose": [{"host": name, **more}]}

    def labels(**pairs):
        return {"labels": pairs}

    def rule(text):
        return {"labels": {"traefik.http.routers.r.Rule": text}}

    def vip(value):
        return {"portDefinitions": [{"labels": {"VIP_0": value}}]}
    new, own, other = app("/team-a/claims", user="nobody", instances=0, portDefinitions=[{}]), "www.team-a.example.org", "shop.example.org"
    endpoint = pod("/team-a/claiming", user="nobody", **host(other))
    endpoint["containers"][0]["endpoints"] = [{"name": "web"}]
    given = {**new, "id": "/team-a/blog", **host(other, path="/blog"), **labels(HAPROXY_GROUP="external")}
    first = c.cluster.accepted("POST", "/v2/apps", given)["version"]
    blog = "/v2/apps/team-a/blog?force=true"
    for method, path, body, refused in (
            *(("POST", "/v2/apps", {**new, **more}, what) for more, what in (
                (host(other), f"the host {other}, which 'expose'"), ({"expose": [{"public": 80}]}, "the public port 80"),
                (labels(HAPROXY_0_VHOST=f"{own},Shop.Example.org", HAPROXY_0_PORT="8000"), f"{other}, which 'HAPROXY_0_VHOST'"),
                (labels(HAPROXY_GROUP="external", HAPROXY_0_PORT="80"), "port 80, which 'HAPROXY_0_PORT'"),
                (labels(HAPROXY_GROUP="external"), "every service port from 10000 to 19999"),
                ({**labels(HAPROXY_0_GROUP="external"), "portDefinitions": [{"port": 81}]}, "the public port 81"),
                (vip("/db:80"), "db.marathon.l4lb.thisdcos.directory"), (vip("10.1.2.3:80"), "10.1.2.3"),
                (rule(f"Host(`{other}`)"), other), (rule(f"Host(`{own}`) || PathPrefix(`/`)"), "every host"))),
            ("POST", "/v2/pods", endpoint, other),
            ("PUT", "/v2/groups/team-a/more", {"apps": [{**new, "id": "x", **host(other)}]}, other),
            ("PUT", "/v2/apps", [{**new, **host(other)}], other),
            ("PATCH", blog, host(other), other),
            ("PUT", blog + "&partialUpdate=false", {**given, "mem": 33}, None),
            ("PUT", blog, {"expose": None}, None),
            ("PUT", blog, {"version": first}, other),
            ("POST", "/v2/apps", {**new, "expose": [{"host": own, "public": 8099}], **rule(f"Host(`{own}`) && PathPrefix(`/a`)")}, None)):
        status, text = c.ask("ann", method, path, body)
        check(status == 403 and refused in text and "claim_" in text if refused else status in (200, 201), f"Ann: {method} {path}", body, status, text)
    hidden = {**new, "id": "/team-b/holder", "expose": [{"public": 8098}]}
    c.cluster.accepted("POST", "/v2/apps", hidden)
    for port, owner in (8098, "Another app"), (8099, "/team-a/claims"):
        rival = {**new, "id": "/team-a/rival", "expose": [{"public": port}]}
        for path, body in ("/v2/apps", rival), ("/muster/apply", {"definitions": [rival]}):
            status, text = c.ask("ann", "POST", path, body)
            check(status == 422 and f"{owner} and /team-a/rival both claim the public port {port}" in text and "team-b" not in text, "a refusal names only visible apps", status, text)
    # An administrator takes a host away, in a deployment that cannot end.
    c.cluster.accepted("PUT", blog, host(other))
    deployment = c.cluster.accepted("PUT", blog, {"expose": None, "instances": 1, "cpus": 9999})["deploymentId"]
    status, text = c.ask("ann", "DELETE", f"/v2/deployments/{deployment}")
    check(status == 403 and other in text, "Ann does not get the host back by cancelling", status, text)


def a_name_belongs_to_its_group():
    """Ann may change what the rules list. Ben may change everything but what they keep for others."""
    def aliased(app_id, alias=None, port=1):
        return app(app_id, instances=0, portDefinitions=[{"labels": {"VIP_0": f"/{alias}:{port}"} if alias else {}}])

    def only(who, *ids):
        return {"principals": who, "apps": {"values": list(ids)}}
    acls = {"change_apps": [rule("ops", apps=ANY), only({"values": ["ann"]}, "/lab/%", "/example.org/%", "/db.shop", "/tasks.solo"),
                            only({"type": "NONE"}, "/shop/%", "/later/%", "/example.org/%", "/solo"), rule("ben", apps=ANY), {"principals": ANY, "apps": {"type": "NONE"}}]}
    endpoint = pod("/lab/pod")
    endpoint["containers"][0]["endpoints"] = [{"name": "db", "hostPort": 0, "labels": {"VIP_0": "/store.shop.muster:1"}}]
    with files(users=USERS, acls=json.dumps(acls)) as f, signed_in("ops", "ops-secret"), \
            Cluster(["--authenticate_http_readwrite", "--no-authenticate_http_readonly", f"--credentials={f['users']}", f"--acls={f['acls']}"], docker="") as c:
        for given in aliased("/shop/db", "store.shop.muster"), aliased("/solo"), aliased("/lab/given", "store.shop.muster"), aliased("/old.shop"):
            first = c.accepted("POST", "/v2/apps", given)["version"]
        for who, method, path, body, owner in (
                *((who, "POST", "/v2/apps", aliased(app_id, alias), owner) for who, app_id, alias, owner in (
                    ("ann", "/lab/a", "store.shop.muster", "/shop/store"), ("ann", "/lab/a", "Store.SHOP.mus!ter.lab.muster", "/shop/store"),
                    ("ann", "/lab/a", "new_one.shop.muster.x", "/shop/new-one"), ("ann", "/lab/a", "git.muster", "/git"),
                    ("ann", "/db.shop", None, "/shop/db"), ("ann", "/tasks.solo", None, "/solo/tasks"),
                    ("ben", "/eu.later/db", None, "/later/eu/db"), ("ben", "/org/example/db", None, "/example.org/db"),
                    ("ben", "/a", "db.example.org.muster", "/example.org/db"), ("ben", "/a", "tasks.solo.muster", "/solo"),
                    ("ann", "/lab/blue", "web.lab.muster", None), ("ann", "/lab/green", "web.lab.muster", None), ("ann", "/lab/a.shop", "db", None),
                    ("ann", "/example.org/web", "www.example.org.muster", None), ("ann", "/lab/tasks/worker", None, None), ("ben", "/a.b", "web.lab.muster", None))),
                ("ann", "POST", "/v2/pods", endpoint, "/shop/store"),
                ("ann", "PUT", "/v2/apps/lab/given?force=true", {"mem": 33}, None),
                ("ann", "PUT", "/v2/apps/lab/given?force=true", aliased("/lab/given", "store.shop.muster", 2), "/shop/store"),
                ("ben", "PUT", "/v2/apps/old.shop?force=true", {"mem": 33}, None),
                ("ben", "PUT", "/v2/apps/old.shop?force=true", {"version": first}, None)):
            status, answer = Company(c, {}).ask(who, method, path, body)
            check(status == 403 and f"may change '{owner}'" in answer if owner else status in (200, 201), f"{who}: {method} {path}", body, status, answer)


def example():
    return json.loads(Page("acls.md").block('"change_apps"'))


def the_example_of_the_manual_is_strict():
    no_way_leads_around(example(), keeps_secrets=False, check_claims=only_allowed_claims_can_be_added)


def rules_that_do_not_name_secrets_and_logs_protect_them_too():
    def labels_work_as_before(c):
        labels = {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "shop.example.org"}
        status, text = c.ask("ann", "POST", "/v2/apps", app("/team-a/lb", user="nobody", instances=0, portDefinitions=[{}], labels=labels))
        check(status == 201, "without rules for claims, Ann may use the labels of marathon-lb", status, text)
    older = {key: rules for key, rules in example().items() if key not in ("use_secrets", "access_mesos_logs", "claim_hosts", "claim_ports")}
    no_way_leads_around(older, keeps_secrets=True, check_claims=labels_work_as_before)


if __name__ == "__main__":
    main(no_answer_reveals_the_apps_of_another_team, users_can_change_only_what_the_acls_allow, events_are_only_about_visible_apps,
         the_example_of_the_manual_is_strict, rules_that_do_not_name_secrets_and_logs_protect_them_too, a_name_belongs_to_its_group)
