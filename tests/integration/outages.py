"""What people see, and what a receiver gets, when the host of a database stops answering. The network must be the test's own, for the gateway."""
import contextlib
import json
import os
import re
import signal
import socket
import time

import cluster
from access import basic, files, only, signed_in
from alert_kit import Webhook
from alerts_strict import PAGER_EXAMPLE, alertmanager
from cluster import Cluster, Process, check, free_ports, wait
from command_line import User
from services_kit import PATIENT, SMALL

# Only an outage is sent while the test runs.
WAITS = ["--alerts_interval=500ms", "--alerts_outage=2secs", "--alerts_pending=1hrs", "--alerts_batch=1hrs"]
NO_GATEWAY = r"/blog/web \(port \d+\) is down, because no gateway serves it while host2"
RULES = {"view_apps": [{**only("blogger"), "apps": {"values": ["/blog/%"]}}, {**only("blogger"), "apps": {"type": "NONE"}}]}
FAILS = """echo "daemon off; master_process off; pid nginx.pid; events {} http { access_log off; server { listen $PORT0; return 500; } }" > nginx.conf
exec /usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf"""
DB = {**SMALL, "id": "/shop/db", "cmd": "echo $MESOS_TASK_ID >> data/log; exec sleep 1000",
      "healthChecks": [{"protocol": "COMMAND", "command": {"value": "true"}, **PATIENT, "delaySeconds": 0}],
      "container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}
WEB = {**SMALL, "id": "/shop/web", "cmd": FAILS, "dependencies": ["/shop/db"], "portDefinitions": [{"name": "http"}], "constraints": [["hostname", "IS", "host2"]]}
POD = {"id": "/shop/pod", "containers": [{"name": "one", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "exec sleep 1000"}}}],
       "scheduling": {"placement": {"constraints": [{"fieldName": "hostname", "operator": "IS", "value": "127.0.0.1"}]}}}


@contextlib.contextmanager
def shop(db, waits=WAITS):
    """The first host has the database, a pod and the run of a job. host2 has the site and the gateway."""
    with files(users="ops secret\nblogger secret\n", acls=json.dumps(RULES), key=os.urandom(32).hex()) as f, signed_in("ops", "secret"), Webhook() as hook, \
            Cluster([*waits, f"--credentials={f['users']}", f"--acls={f['acls']}", f"--secrets_key={f['key']}", "--authenticate_http_readonly",
                     "--authenticate_http_readwrite", "--no-authenticate_agents"], docker="", two_processes=True) as c:
        user = User(c)
        user.env["MUSTER_URL"] = f"http://ops:secret@127.0.0.1:{c.api}"
        user.run("apply", "-f", "-", stdin=json.dumps(db))
        c.accepted("POST", "/v2/pods", POD)
        c.accepted("POST", "/v1/jobs", {"id": "shop.report", "run": {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "disk": 0}})
        c.accepted("POST", "/v1/jobs/shop.report/runs", {})
        wait(lambda: c.get("/v1/jobs/shop.report/runs")[0]["status"] == "ACTIVE", "the job runs", every=0.2)
        port, c.public = free_ports(2)
        c.processes.append(Process(["agent", "--ip=127.0.0.1", "--hostname=host2", f"--port={port}", f"--master=127.0.0.1:{c.port}", f"--work_dir={c.dir}/host2", "--gateway",
                                    "--containerizers=mesos", f"--cgroups_root={c.dir.name}-2", "--resources=cpus:1;mem:512;disk:100"], c.dir / "host2.log").start())
        c.accepted("POST", "/v2/apps", {**WEB, "expose": [{"port": "http", "public": c.public, "protocol": "http"}]})
        c.wait_quiet()
        user.run("alert", "add", "hook", *hook.options(c.dir))
        try:
            yield c, user, hook
        finally:
            for host in c.processes[1:]:
                host.popen.send_signal(signal.SIGCONT)


def problems(c):
    try:
        status, _, answer = c.ask("GET", "/muster/status")
    except OSError:
        return ""
    return "\n".join(answer["problems"]) if status == 200 else ""


def visit(c, path="/"):
    with contextlib.suppress(OSError):
        return cluster.request(c.public, "GET", path)[0]


def nothing_on_the_host_is_shown_as_running(c, user):
    wait(lambda: re.match("/shop/db (is|may be) down", problems(c)) and c.get("/muster/status")["instances"] == {"running": 1, "wanted": 3, "unknown": 2},
         "the status begins with the database, and counts only the site", every=0.3)
    first = user.out("status").splitlines()[0]
    check(all(part in first for part in ("/shop/db", f"site /shop/web (port {c.public})", "no backup", "Bring 127.0.0.1 back")), "the first line says it all", first)
    check("node remove" not in first, "it offers no command that discards data", first)
    causes = c.get("/muster/status")["causes"]
    check([(one["key"], one["severity"]) for one in causes] == [("host/127.0.0.1", "critical")], "the host is the only cause", causes)
    tasks = [t for t in c.get("/muster/tasks")["tasks"] if t.get("app") in ("/shop/db", "/shop/pod")]
    tasks += [c.get(f"/muster/tasks/{t['name']}") for t in tasks] + c.get("/muster/apps/shop/db")["tasks"] + c.get("/muster/apps/shop/pod")["tasks"]
    check([(t["state"], t.get("healthy")) for t in tasks] == [("unknown", None)] * 6, "each view has the tasks as unknown", tasks)
    for words, pattern in (("app list", r"/shop/db +(down|unknown) +0/1.*\n/shop/pod +(down|unknown) +0/1"), ("app show shop/db", "0 of 1 running, 0 healthy"),
                           ("app why shop/db", "no backup"), ("node list", r"127.0.0.1 +away"), ("volume list", "its host is away"), ("job list", "unknown")):
        said = user.out(*words.split())
        check(re.search(pattern, said), f"'muster {words}' says {pattern}", said)
    check("Warning: 0 of 1 instances of /shop/db" in user.error("apply", "-f", "-", stdin=json.dumps(DB)), "apply warns")
    check(not any(s["up"] for s in c.get("/muster/services?app=/shop/db")["services"]), "the service has no instance up")
    metrics = c.get("/metrics/prometheus")
    check(all(f'muster_app_tasks_{name}{{app="/shop/db"}} {n}' in metrics for name, n in (("running", 0), ("healthy", 0), ("unknown", 1))), "the metrics agree")
    seen = [c.ask("GET", f"/muster/{view}", headers=basic("blogger", "secret"))[2] for view in ("status", "tasks", "nodes")]
    check("shop" not in str(seen) and seen[0]["outages"] == 0, "others learn nothing of the shop", seen)


def a_silent_host_is_told_by_its_effect():
    with shop(DB) as (c, user, hook):
        master, host = c.processes[:2]
        host.popen.send_signal(signal.SIGSTOP)
        nothing_on_the_host_is_shown_as_running(c, user)
        check(c.app("shop/db")["tasksRunning"] == 1, "Marathon's API keeps the last state")
        wait(lambda: any(text.startswith("Problem: /shop/db is down, because 127.0.0.1") for text in hook.texts()), "a message begins with the database", every=0.2)
        check(any(a["key"] == "host/127.0.0.1" and a["text"].startswith("/shop/db") for a in hook.alerts()), "the host's alert names the database", hook.alerts())
        wait(lambda: visit(c) and re.search(r"/shop/web .* is down: .* requests failed.* depends on /shop/db", str(hook.texts())), "the host does not hide the site", every=0.2)
        master.kill()
        master.start()
        nothing_on_the_host_is_shown_as_running(c, user)
        host.popen.send_signal(signal.SIGCONT)
        wait(lambda: c.get("/muster/apps/shop/db")["healthy"] == 1 and "/shop/db is down" not in problems(c), "the database is back", every=0.3)


def a_site_that_hangs_is_down():
    with shop(DB) as (c, _, _), contextlib.ExitStack() as visitors:
        c.accepted("PUT", "/v2/apps/shop/web", {"cmd": FAILS.replace("500", "200")})
        c.wait_quiet()
        wait(lambda: [visit(c) for _ in range(10)] == [200] * 10, "the site answers")
        server, = set(cluster.processes_with(c.running("shop/web")[0]["id"])) & set(cluster.processes_with("nginx\0-e\0stderr"))
        os.kill(server, signal.SIGSTOP)
        visitors.callback(os.kill, server, signal.SIGCONT)

        def is_named():
            visitors.enter_context(socket.create_connection(("127.0.0.1", c.public))).sendall(b"GET / HTTP/1.1\r\nHost: shop\r\n\r\n")
            return re.match("/shop/web .* is down.* requests failed", problems(c))
        wait(is_named, "the status names the site long before the requests time out", 90, every=0.5)


def a_site_is_down_until_its_replacement_is_healthy():
    with shop(DB) as (c, _, _):
        def is_down():
            for _ in range(10):
                visit(c)
            return re.search("/shop/web .* is down", problems(c))

        def replace():
            old = c.running("shop/web")[0]["id"]
            c.accepted("DELETE", f"/v2/apps/shop/web/tasks/{old}")
            wait(lambda: visit(c) and [task["id"] for task in c.running("shop/web")] not in ([], [old]), "the replacement runs")
        sick = c.dir / "sick"
        c.accepted("PUT", "/v2/apps/shop/web", {"cmd": FAILS.replace("500", "200"), "healthChecks": [{**DB["healthChecks"][0], "command": {"value": f"test ! -e {sick}"}}]})
        c.wait_quiet()
        sick.touch()
        replace()
        wait(is_down, "the status reports the outage", 120)
        replace()
        check(is_down(), "the start of another instance does not hide the outage", problems(c))
        sick.unlink()
        wait(lambda: not is_down(), "the outage ends")


def the_example_of_the_manual_pages_for_a_half_dead_site():
    with shop(DB, []) as (c, user, _), Webhook() as pagerduty:
        c.accepted("PUT", "/v2/apps/shop/web", {"cmd": FAILS.replace("return 500;", "location /order { return 500; } location / { return 200; }")})
        c.wait_quiet()
        port = free_ports(1)[0]
        with alertmanager(c.dir, port, f"global: {{pagerduty_url: 'http://127.0.0.1:{pagerduty.port}/'}}\n{PAGER_EXAMPLE}"):
            user.run("alert", "add", "pager", *pagerduty.options(c.dir, kind="alertmanager", url=f"http://127.0.0.1:{port}/"))
            begin = time.monotonic()
            wait(lambda: visit(c) and visit(c, "/order") and pagerduty.taken, "the pager rings", 90, every=0.2)
            print(f"paged after {time.monotonic() - begin:.0f} s")
            wait(lambda: visit(c) and "/shop/web" not in problems(c), "the status drops the site once requests succeed", every=0.2)
        page = json.loads(pagerduty.taken[0][1])["payload"]
        check(page["severity"] == "critical" and re.match(r"/shop/web .* is down for \d+% of its traffic", page["summary"]), "the page says what visitors get", page)


def a_failing_instance_is_ejected_and_named():
    with shop(DB) as (c, user, _):
        c.accepted("PUT", "/v2/apps/shop/web", {"instances": 3, "cmd": FAILS.replace("return 500;", "if (-f $PWD/broken) { return 500; } return 200;")})
        c.wait_quiet()
        task = c.running("shop/web")[0]["id"]
        user.run("task", "exec", task, "--", "touch", "broken")
        wait(lambda: visit(c) and f"ejected for failed requests: {task} on host2" in problems(c), "the status names the instance")
        wait(lambda: [visit(c) for _ in range(30)] == [200] * 30, "the other instances get all requests")
        check("shop" not in str(c.ask("GET", "/muster/status", headers=basic("blogger", "secret"))[2]), "others learn nothing of it")
        if not cluster.IS_SHORT:
            c.processes[0].kill()
            c.processes[0].start()
            wait(lambda: task in problems(c), "a new leader learns of the ejection", every=0.3)
            user.run("task", "exec", task, "--", "rm", "broken")
            wait(lambda: visit(c) and "/shop/web" not in problems(c), "the instance is readmitted", 120)


def a_tcp_port_that_refuses_is_down():
    with shop(DB) as (c, _, hook), contextlib.ExitStack() as clients:
        c.accepted("PUT", "/v2/apps/shop/web", {"cmd": "exec sleep 1000", "expose": [{"port": "http", "public": c.public, "protocol": "tcp"}]})
        c.wait_quiet()

        def is_told():
            with contextlib.suppress(OSError):
                clients.enter_context(socket.create_connection(("127.0.0.1", c.public)))
            return re.search(r"/shop/web .* is down.* connections failed", str(hook.texts()))
        wait(is_told, "a message names the app", 90, every=0.2)


def lose_the_gateway(c):
    c.accepted("POST", "/v2/apps", {**WEB, "id": "/blog/web", "dependencies": [], "constraints": [["hostname", "IS", "127.0.0.1"]],
                                    "expose": [{"port": "http", "public": free_ports(1)[0]}]})
    c.wait_quiet()
    c.processes[2].popen.send_signal(signal.SIGSTOP)
    wait(lambda: re.search(NO_GATEWAY, problems(c)), "the status names the site", every=0.3)


def a_stalled_gateway_is_an_outage_but_is_not_removed():
    with shop(DB) as (c, user, hook):
        lose_the_gateway(c)
        wait(lambda: re.search(NO_GATEWAY, str(hook.texts())), "a message names the site", every=0.2)
        with user.terminal("node", "remove", "host2", "--yes", columns=200) as t:
            t.expect("may only be stalled")
            c.processes[2].popen.send_signal(signal.SIGCONT)
            t.expect("host2 was not removed")
        wait(lambda: c.get("/muster/status")["outages"] == 0, "the outage ends", every=0.3)


def a_given_pending_time_holds_and_a_new_leader_misses_the_gateway():
    with shop(DB, ["--alerts_interval=500ms", "--alerts_pending=1hrs"]) as (c, _, hook):
        lose_the_gateway(c)
        c.processes[0].kill()
        c.processes[0].start()
        wait(lambda: problems(c), "the master leads")
        search = "POST", "/muster/image-facts", {"app": "/shop/web", "image": "shop"}
        check(c.ask(*search)[0] == 202 or "still waiting" not in problems(c), "the search for an image waits for the agents too")
        wait(lambda: re.search(NO_GATEWAY, problems(c)), "the new leader names the site", every=0.3)
        wait(lambda: c.ask(*search)[0] == 404, "the search goes on without the dead host, and the other one lacks the image")
        end = time.monotonic() + 15  # more than the default of --alerts_outage
        wait(lambda: hook.texts() or time.monotonic() > end, "an alert would have come", every=0.5)
        check(not hook.texts(), "the outage waits for --alerts_pending", hook.texts())


def the_commands_of_the_status_bring_the_data_back():
    cluster.use_cheaper_programs()
    with shop({**DB, "backup": {"to": "safe", "schedule": "0 0 29 2 *"}}) as (c, user, _):
        (c.dir / "safe").mkdir()
        user.run("backup", "target", "add", "safe", c.dir / "safe")
        user.run("volume", "backup", "shop/db")
        first = c.running("shop/db")[0]["id"]
        c.processes[1].popen.send_signal(signal.SIGSTOP)
        line = wait(lambda: re.match(r"/shop/db is down.* last backup is \d+ (s|min) old.*", problems(c)), "the status has the age of the backup", every=0.3)[0]
        remove, restore = re.findall(r"'muster (.*?)'", line)
        user.run(*remove.split(), "--force", "--yes")
        wait(lambda: re.match(f"/shop/db is down.* are lost.*{restore}", problems(c)), "the outage lasts until the restore", every=0.3)
        user.run(*restore.split())
        check(any(first in path.read_text() for path in cluster.paths(c.dir, "host2/volumes/roles/*/*/log")), "host2 has the data")
        wait(lambda: "/shop/db is down" not in problems(c), "the outage ends", every=0.3)


if __name__ == "__main__":
    cluster.main(a_silent_host_is_told_by_its_effect, a_stalled_gateway_is_an_outage_but_is_not_removed, a_failing_instance_is_ejected_and_named,
                 *cluster.if_long(the_example_of_the_manual_pages_for_a_half_dead_site, a_tcp_port_that_refuses_is_down, a_site_that_hangs_is_down,
                                  a_site_is_down_until_its_replacement_is_healthy,
                                  the_commands_of_the_status_bring_the_data_back, a_given_pending_time_holds_and_a_new_leader_misses_the_gateway))
