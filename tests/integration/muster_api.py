"""Muster's own HTTP API, with a real master, agent and native tasks."""
import http.client
import json
import os
import re
import struct
import subprocess
import sys
import threading

import api_contract
import cluster
from cluster import Cluster, check, main, request, wait

LOUD = "for i in 1 2 3 4 5; do echo line $i; echo error $i >&2; done; "
SICK = {"protocol": "MESOS_TCP", "port": 1, "gracePeriodSeconds": 0, "delaySeconds": 0, "intervalSeconds": 1, "timeoutSeconds": 1, "maxConsecutiveFailures": 0}


def app(app_id, cmd, **more):
    return {"id": app_id, "cmd": cmd, "cpus": 0.1, "mem": 32, **more}


def rows(c, query=""):
    return {row["id"]: row for row in c.get("/muster/apps" + query)["apps"]}


def refused(c, path, status, text, port=None):
    got, _, value = request(port or c.api, "GET", path)
    check(got == status and isinstance(value, dict) and text in value.get("message", ""), f"{path} is refused with {status}: {text}", got, value)


def task_of(c, app_id):
    return c.wait_running(app_id.strip("/"), 1)[0]["id"]


def raw(port, path, headers=None):
    """The whole answer: status, headers, bytes."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request("GET", path, headers=headers or {})
        answer = connection.getresponse()
        body = answer.read()
        api_contract.check("GET", path, answer, body)
        return answer.status, answer.headers, body
    finally:
        connection.close()


# ---- views ----

STATUSES = {  # the app, and the status and reason that it gets
    "/fine": (app("/fine", "sleep 1000", instances=2, labels={"team": "blue"}), "running", None),
    "/off": (app("/off", "sleep 1000", instances=0), "suspended", None),
    "/shop/big": (app("/shop/big", "sleep 1000", mem=99999), "waiting", "memory: an instance needs 97.6 GB, but the largest host has only 4 GB (127.0.0.1)"),
    "/shop/picky": (app("/shop/picky", "sleep 1000", constraints=[["rack", "CLUSTER", "a"]]), "waiting", "rack"),
    "/broken": (app("/broken", "exit 3", backoffSeconds=60, maxLaunchDelaySeconds=60), "failing", "the last instance failed on 127.0.0.1: exited with status 3"),
    "/sick": (app("/sick", "sleep 1000", healthChecks=[SICK]), "deploying", "a health check fails: connection refused"),
}


def each_app_has_a_status_and_a_reason():
    with Cluster(docker="") as c:
        for definition, _, _ in STATUSES.values():
            c.accepted("POST", "/v2/apps", definition)
        for app_id, (_, status, why) in STATUSES.items():
            def is_so(app_id=app_id, status=status, why=why):
                row = rows(c)[app_id]
                return row if row["status"] == status and (row.get("why") is None if why is None else why in row.get("why", "")) else None
            row = wait(is_so, f"{app_id} is {status}: {why}")
            alone = c.get("/muster/apps" + app_id)
            check(alone["definition"]["id"] == app_id and alone["instances"] == row["instances"], "the view of one app agrees with its row in the list", row, alone)
        lists_can_be_filtered(c)
        the_view_of_an_app_has_its_tasks_failures_and_deployment(c)
        the_status_shows_leader_agents_apps_and_problems(c)


def lists_can_be_filtered(c):
    check(set(rows(c, "?group=/shop")) == {"/shop/big", "/shop/picky"}, "?group= lists the apps of the group")
    check(set(rows(c, "?search=BLUE")) == {"/fine"}, "labels are searched without regard to case")
    check(set(rows(c, "?search=exit+3")) == {"/broken"}, "commands are searched")
    check(c.get("/muster/apps")["groups"] == ["/shop"], "the list of apps names the groups")
    status, headers, _ = raw(c.api, "/muster/apps", {"Accept-Encoding": "gzip"})
    check(status == 200 and headers["Content-Encoding"] == "gzip", "long lists are compressed", status, headers.items())


def changes(c, since=""):
    answer = c.get("/muster/apps?since=" + since)
    return answer["version"], answer["complete"], {row["id"] for row in answer["apps"]}, set(answer.get("gone", []))


def a_client_can_read_only_the_changes_since_a_version():
    with Cluster(docker="") as c:
        c.accepted("POST", "/v2/apps", app("/a", "sleep 1000"))
        c.accepted("POST", "/v2/apps", app("/b", "sleep 1000", instances=0))
        version, complete, apps, _ = changes(c)
        check(complete and apps == {"/a", "/b"}, "the first answer is the whole list", complete, apps)
        seen, lost = set(), set()

        def collect():
            nonlocal version
            version, complete, apps, gone = changes(c, version)
            check(not complete, "only changes come", version)
            seen.update(apps)
            lost.update(gone)
            return not apps
        c.wait_running("a", 1)
        wait(collect, "nothing changes any more")
        seen.clear()
        c.accepted("PUT", "/v2/apps/b", {"instances": 1})
        wait(lambda: collect() and "/b" in seen, "the changes include the changed app")
        c.accepted("DELETE", "/v2/apps/b")
        wait(lambda: collect() and "/b" in lost, "the changes list the deleted app as gone")
        check(all(changes(c, other)[1] for other in ("1", "0123-7", version + "x", version + "0")), "an unknown version gets everything")
        c.processes[0].kill()
        c.processes[0].start()
        c.wait_ready()
        _, complete, apps, _ = changes(c, version)
        check(complete and apps == {"/a"}, "after a restart, the whole list comes", apps)
        a_crash_loop_shows_until_a_new_version_runs(c)


def a_crash_loop_shows_until_a_new_version_runs(c):
    starts = c.dir / "starts"
    starts.touch()
    starts.chmod(0o666)
    c.accepted("POST", "/v2/apps", app("/shaky", f"echo >> {starts}; test $(wc -l < {starts}) -gt 3 && exec sleep 1000", backoffSeconds=0))

    def is_crashing():
        row = rows(c, "?since=").get("/shaky", {})
        return row.get("status_now") == "running" and (row["status"], row["symptom"]) == ("failing", "crashing")
    wait(is_crashing, "the app is failing while its fourth instance runs")
    check(b"crashing" in subprocess.check_output([cluster.MUSTER, "app", "list", f"--url=http://127.0.0.1:{c.api}"], timeout=60), "the command line shows it")
    check(b'muster_app_crashing{app="/shaky"} 1' in raw(c.api, "/metrics/prometheus")[2], "a metric shows it")
    wait(lambda: len({name for path in cluster.files_below(c.dir, "plugins.log") for name in re.findall(rb"shaky[.\w-]* has failed on", path.read_bytes())}) == 3, "the crashes are stored")
    c.processes[0].kill()
    c.processes[0].start()
    c.wait_ready()
    wait(lambda: "/shaky is crashing: 3 crashes in the last 30 min" in c.get("/muster/status")["problems"], "the next leader knows the crashes")
    c.accepted("PUT", "/v2/apps/shaky?force=true", {"cmd": "sleep 1000"})
    check("symptom" not in rows(c)["/shaky"], "a new version ends the symptom")


def the_view_of_an_app_has_its_tasks_failures_and_deployment(c):
    fine = c.get("/muster/apps/fine?limit=1")
    check(fine["task_count"] == 2 and len(fine["tasks"]) == 1 and fine["cpus"] == 0.2 and fine["mem"] == 64 << 20, "tasks are paged", fine)
    check(len(c.get("/muster/apps/fine?offset=2")["tasks"]) == 0, "an offset after the last task gives no tasks")
    broken = c.get("/muster/apps/broken")
    check(broken["failures"][0]["message"] == "exited with status 3" and broken["failures"][0]["host"] == "127.0.0.1", "the app shows its last failure with the host", broken)
    check(any("delayed" in text for text in broken["waiting"]), "the failing app shows that its launch is delayed", broken["waiting"])
    sick = c.get("/muster/apps/sick")
    check(sick["deployment"]["steps"] and sick["deployment"]["id"] == sick["deployments"][0], "the app shows its deployment with the steps", sick)


def the_status_shows_leader_agents_apps_and_problems(c):
    status = c.get("/muster/status")
    check(status["leader"]["port"] == c.port and status["this"]["leads"] and status["agents"]["active"] == 1, "the status shows the leader and the active agent", status)
    check(status["apps"] == len(STATUSES) and status["instances"]["wanted"] >= 6, "the status counts apps and instances", status)
    check(any("/broken" in text for text in status["problems"]), "the problems name the app", status["problems"])
    check(request(c.port, "GET", "/muster/status")[0] == 200, "/muster/status is also on the port of Mesos' API")


def nodes_tasks_and_frameworks_are_listed():
    with Cluster(docker="") as c:
        c.accepted("POST", "/v2/apps", app("/a", "sleep 1000", instances=3, ports=[0]))
        c.accepted("POST", "/v2/apps", app("/shop/b", "sleep 1000", healthChecks=[SICK]))
        c.accepted("POST", "/v2/apps", app("/short", "exit 4", backoffSeconds=60, maxLaunchDelaySeconds=60))
        c.wait_running("a", 3)
        wait(lambda: any(t["state"] == "failed" for t in c.get("/muster/tasks?ended=true&app=/short")["tasks"]), "ended tasks are listed on request")
        wait(lambda: not c.get("/muster/tasks?app=/short")["tasks"], "the ended task leaves the list of active tasks")
        task = task_of(c, "/shop/b")
        node = c.get("/muster/nodes")["nodes"][0]
        check(node["status"] == "active" and node["tasks"] == 4 and node["total"]["mem"] == 4096 << 20, "the node has its status, task count and memory", node)
        check(abs(node["reserved"]["cpus"] - 0.4) < 1e-9, "the node shows the CPUs that its tasks reserve", node)
        check(len(c.get(f"/muster/nodes/{node['id']}")["task_list"]) == 4, "the view of the node lists its tasks")
        page = c.get("/muster/tasks?app=/a&limit=2")
        check(page["count"] == 3 and len(page["tasks"]) == 2, "tasks are paged", page)
        one = page["tasks"][0]
        check(one["app"] == "/a" and one["node"] == node["id"] and one["state"] == "running" and len(one["ports"]) == 1, "a listed task has its app, node, state and port", one)
        check(c.get("/muster/tasks?app=/short")["count"] == 0, "ended tasks are not listed without ended=true")
        check(c.get("/muster/tasks?node=none")["count"] == 0, "no tasks are on an unknown node")
        checks = wait(lambda: [r for r in c.get(f"/muster/tasks/{task}")["checks"] if "good" in r], "the task shows the results of its checks")
        check(checks[0]["purpose"] == "health" and not checks[0]["good"] and checks[0]["why"] == "connection refused", "a failed health check is shown with its cause", checks)
        one = c.get(f"/muster/tasks/{task}")
        check(one["limits"]["mem"] == 32 << 20 and one["statuses"][-1]["state"] == "running" and one["app"] == "/shop/b", "the view of one task has its limits, state and app", one)
        started = c.get("/v2/apps//shop/b/tasks")["tasks"][0]["startedAt"]
        listed = c.get("/muster/tasks?app=/shop/b")["tasks"][0]
        check(one["statuses"][-1]["at"] != started and one["started"] == listed["started"] == started, "results of health checks do not change the time of the start", one, listed, started)
        framework = c.get("/muster/frameworks")["frameworks"][0]
        check(framework["name"] == "marathon" and framework["status"] == "active" and framework["tasks"] == 4, "the framework has its name, status and task count", framework)
        check(c.get("/muster/status")["tasks"] == 4, "the status counts the same tasks")


def bad_requests_get_a_clear_answer():
    with Cluster(docker="") as c:
        refused(c, "/muster/apps/none", 404, "App '/none' does not exist")
        refused(c, "/muster/apps/" + "x" * 2000, 404, "does not exist")
        refused(c, "/muster/nodes/none", 404, "No agent with the id 'none'")
        refused(c, "/muster/tasks/none", 404, "No task with the id 'none'")
        refused(c, "/muster/tasks?limit=x", 400, "must be a whole number from 0 to 1000, not 'x'")
        refused(c, "/muster/tasks?limit=1001", 400, "'limit'")
        refused(c, "/muster/tasks?offset=-1", 400, "'offset'")
        refused(c, "/muster/tasks?ended=perhaps", 400, "must be true or false")
        refused(c, "/muster/apps?search=%zz", 400, "'search' is not encoded correctly")
        refused(c, "/muster/apps?search=" + "x" * 5000, 400, "'search' is longer")
        status, _, _ = c.ask("POST", "/muster/apps", {})
        check(status in (404, 405), "POST /muster/apps is refused", status)


# ---- the agent ----

def output_can_be_read_and_followed():
    with Cluster(docker="") as c:
        mark = c.dir / "go"
        c.accepted("POST", "/v2/apps", app("/loud", f"{LOUD} until [ -e {mark} ]; do sleep 0.1; done; echo last; exit 1", backoffSeconds=600,
                                           maxLaunchDelaySeconds=600))
        base = f"/muster/tasks/{task_of(c, '/loud')}/output"
        port = c.agent_port
        whole = b"".join(b"line %d\n" % i for i in range(1, 6))
        wait(lambda: raw(port, base)[2] == whole, "all output is there")
        wait(lambda: raw(port, base + "?stream=stderr&tail=1")[2] == b"error 5\n", "tail=1 returns the last line of stderr")  # written after that of stdout
        status, headers, body = raw(port, base + "?tail=2")
        check(body == b"line 4\nline 5\n" and headers["Muster-Offset"] == "21", "tail=2 returns the last lines and their offset", body, headers.items())
        check(headers["X-Content-Type-Options"] == "nosniff" and headers["Content-Type"].startswith("text/plain"), "the output is served as plain text with nosniff", headers.items())
        check(raw(port, base + "?offset=7&limit=7")[2] == b"line 2\n", "offset and limit select a part of the output")
        refused(c, base + "?stream=x", 400, "stdout or stderr", port)
        refused(c, base + "?tail=1&offset=1", 400, "not both", port)
        refused(c, "/muster/tasks/none/output", 404, "knows no task", port)
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        connection.request("GET", base + "?follow=true&tail=1")
        answer = connection.getresponse()
        check(answer.readline() == b"line 5\n", "following begins with the last line")
        mark.touch()
        check(answer.read() == b"last\n", "following ends when the task has ended and all output is sent")
        connection.close()
        check(raw(port, base + "?tail=1")[2] == b"last\n", "the output of an ended task can be read")


def the_sandbox_can_be_read():
    with Cluster(docker="") as c:
        script = "mkdir -p 'd/a b'; echo '<script>' > 'd/x \"1\".html'; ln -s /etc/passwd out; ln -s d in; mkfifo pipe; touch done; sleep 1000"
        c.accepted("POST", "/v2/apps", app("/files", script))
        base, port = f"/muster/tasks/{task_of(c, '/files')}", c.agent_port
        entries = wait(lambda: (lambda e: e if "done" in e else None)(
            {e["name"]: e for e in json.loads(raw(port, base + "/files")[2])["entries"]}), "the sandbox lists the task's files")
        check([entries[n]["type"] for n in ("d", "out", "in", "pipe", "stdout")] == ["dir", "link", "link", "other", "file"], "each entry of the sandbox has its type", entries)
        check([e["name"] for e in json.loads(raw(port, base + "/files?path=in")[2])["entries"]] == ["a b", 'x "1".html'], "a link inside the sandbox is followed")
        status, headers, body = raw(port, base + "/file?path=d/x+%221%22.html")
        check(status == 200 and body == b"<script>\n" and headers["X-Content-Type-Options"] == "nosniff", "a file is served with its content and nosniff", status, body)
        check(headers["Content-Disposition"] == "attachment; filename*=UTF-8''x%20%221%22.html", "a file is served as an attachment", headers.items())
        for path, status, text in (("out", 403, "leads out"), ("../" * 30 + "etc/passwd", 403, "leads out"), ("pipe", 400, "not a regular file"),
                                   ("d", 400, "is a directory"), ("none", 404, "has no 'none'"), ("", 400, "must name a file")):
            refused(c, f"{base}/file?path={path}", status, text, port)
        refused(c, base + "/files?path=stdout", 400, "not a directory", port)
        refused(c, base + "/files?path=..", 403, "leads out", port)
        sandbox = c.executor_of(base.rsplit("/", 1)[1])["directory"]
        mesos_paths_stay_in_the_sandbox(port, sandbox)


def mesos_paths_stay_in_the_sandbox(port, sandbox):
    """Read the sandbox through Mesos' API."""
    listed = json.loads(raw(port, f"/files/browse?path={sandbox}/in")[2])
    check([e["path"] for e in listed] == [sandbox + "/in/a b", sandbox + '/in/x "1".html'], "/files/browse lists a directory", listed)
    check(json.loads(raw(port, f"/files/browse?path={sandbox}/stdout")[2]) == [], "a file has no entries")
    check(raw(port, f"/files/download?path={sandbox}/done")[0] == 200, "/files/download serves a file")
    for path, status in (("out", 400), ("../../../../../../..", 400), ("none", 404), ("pipe", 400), ("d", 400)):
        for verb in ("read", "download"):
            got = raw(port, f"/files/{verb}?path={sandbox}/{path}")
            check(got[0] == status, f"{verb} of {path} is refused with {status}", got)


class Exec:
    """A program in the container of a task."""

    def __init__(self, port, task, args, **options):
        query = "&".join([f"arg={a}" for a in args] + [f"{k}={v}" for k, v in options.items()])
        self.socket = cluster.connect(port, timeout=60)
        self.socket.sendall(f"GET /muster/tasks/{task}/exec?{query} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: muster-exec\r\n\r\n".encode())
        self.file = self.socket.makefile("rb")
        self.status = int(self.file.readline().split()[1])
        while self.file.readline().strip():
            pass

    def send(self, kind, data=b""):
        self.socket.sendall(struct.pack(">BI", kind, len(data)) + data)

    def frame(self):
        head = self.file.read(5)
        if len(head) < 5:
            return None, b""
        kind, size = struct.unpack(">BI", head)
        return kind, self.file.read(size)

    def rest(self):
        """All output by stream, and the end."""
        out = {1: b"", 2: b""}
        while True:
            kind, data = self.frame()
            if kind not in out:
                self.file.close()
                self.socket.close()
                return out[1], out[2], json.loads(data) if kind == 5 else None
            out[kind] += data


def programs_run_in_the_container_of_a_task():
    with Cluster(docker="") as c:
        c.accepted("POST", "/v2/apps", app("/host", "echo well > here; sleep 1000"))
        task, port = task_of(c, "/host"), c.agent_port
        wait(lambda: Exec(port, task, ["cat", "here"]).rest()[0] == b"well\n", "the program runs in the task's sandbox")
        out, err, end = Exec(port, task, ["sh", "-c", "echo+out;echo+err+>%262;exit+7"]).rest()
        check((out, err, end["status"]) == (b"out\n", b"err\n", 7), "the client gets stdout, stderr and the exit status", out, err, end)
        e = Exec(port, task, ["cat"], stdin="true")
        data = os.urandom(3_000_000)
        sender = threading.Thread(target=lambda: [e.send(0, data[at:at + 65536]) for at in range(0, len(data), 65536)] + [e.send(0)])
        sender.start()  # send from another thread, because this thread must read the output while the send blocks
        check(e.rest()[0] == data, "cat returns all 3 MB of its input")
        sender.join()
        e = Exec(port, task, ["sh", "-c", "stty+size;read+x;stty+size"], tty="true", rows=40, columns=100)
        check(e.frame() == (1, b"40 100\r\n"), "a terminal has the client's size")
        e.send(3, struct.pack(">HH", 50, 120))
        e.send(0, b"go\n")
        check(e.rest()[0] == b"go\r\n50 120\r\n", "a terminal has the new size after a resize")
        e = Exec(port, task, ["sh", "-c", "echo+up;exec+sleep+1000"])
        check(e.frame() == (1, b"up\n"), "a program says that it runs")  # before that, the kill would find no program
        e.send(4)
        end = e.rest()[2]
        check(end["signal"] == 9 and end["status"] == 137, "a program can be killed", end)
        e = Exec(port, task, ["sleep", "1000"])
        e.send(9, b"no such frame")
        check(e.rest()[2] is None, "an unknown frame type ends the connection")
        check(Exec(port, "none", ["true"]).status == 404 and Exec(port, task, []).status == 400, "an unknown task gets 404, and a missing program gets 400")
        refused(c, f"/muster/tasks/{task}/exec?arg=true", 426, "Upgrade: muster-exec", port)


def used_resources_are_measured():
    with Cluster(docker="") as c:
        c.accepted("POST", "/v2/apps", app("/busy", "while :; do :; done"))
        path = f"/muster/tasks/{task_of(c, '/busy')}/usage"
        usage = wait(lambda: (lambda u: u if u["samples"] else None)(json.loads(raw(c.agent_port, path)[2])), "the agent has a usage sample of the task", 60)
        check(usage["samples"][0]["cpus"] > 0 and usage["samples"][0]["mem"] > 0 and usage["limits"] == {"cpus": 0.1, "mem": 32 << 20}, "the task's usage has CPU, memory and limits", usage)
        host = json.loads(raw(c.agent_port, "/muster/usage")[2])
        check(host["samples"] and host["total"]["cpus"] == 8 and host["tasks"][0]["id"] in path, "/muster/usage shows the host with its tasks", host)
        refused(c, "/muster/tasks/none/usage", 404, "knows no task", c.agent_port)


def agents_are_reached_through_the_master():
    with Cluster(docker="", two_processes=True) as c:
        c.accepted("POST", "/v2/apps", app("/far", "echo '<script>' > page.html; cat page.html; until [ -e go ]; do sleep 0.1; done; echo last; exit 1",
                                           backoffSeconds=600, maxLaunchDelaySeconds=600))
        task = task_of(c, "/far")
        base, node = f"/muster/tasks/{task}", c.get("/muster/nodes")["nodes"][0]["id"]
        wait(lambda: raw(c.api, base + "/output")[2] == b"<script>\n", "the output comes through the master")
        status, headers, body = raw(c.port, base + "/file?path=page.html")
        check(status == 200 and body == b"<script>\n", "a file comes through the master's Mesos port", status, body)
        check(headers["Content-Security-Policy"] == "sandbox" and headers["X-Content-Type-Options"] == "nosniff", "a file is served with a sandbox policy and nosniff", headers.items())
        check(json.loads(raw(c.api, f"/muster/nodes/{node}/agent/state")[2])["id"] == node, "the agent's /state comes through the master")
        check(raw(c.api, f"/muster/nodes/{node}/agent/files/read?path=%2Fnone&offset=0")[0] == 404, "the agent's 404 comes through the master")
        connection = http.client.HTTPConnection("127.0.0.1", c.api, timeout=60)
        connection.request("GET", base + "/output?follow=true")
        answer = connection.getresponse()
        check(answer.readline() == b"<script>\n", "following begins")
        check(Exec(c.api, task, ["test", "-e", "page.html"]).rest()[2]["status"] == 0, "a program runs through the master")
        Exec(c.api, task, ["touch", "go"]).rest()  # this ends the task, and so perhaps the program before it has exited
        check(answer.read() == b"last\n", "following continues until the task has ended")
        connection.close()
        check(raw(c.api, base + "/output?tail=1")[2] == b"last\n", "the output of an ended task can be read")
        refused(c, "/muster/tasks/none/output", 404, "No task with the id 'none'")
        refused(c, "/muster/nodes/none/agent/state", 404, "No agent with the id 'none'")
        c.processes[1].kill()
        wait(lambda: raw(c.api, base + "/output")[0] == 503, "a request for a killed agent gets 503")


if __name__ == "__main__":
    sys.dont_write_bytecode = True
    main(each_app_has_a_status_and_a_reason, a_client_can_read_only_the_changes_since_a_version, nodes_tasks_and_frameworks_are_listed, bad_requests_get_a_clear_answer,
         output_can_be_read_and_followed, the_sandbox_can_be_read, programs_run_in_the_container_of_a_task, used_resources_are_measured, agents_are_reached_through_the_master)
