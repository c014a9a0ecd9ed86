"""`muster scheduler` beside a mock of a Mesos master (fake_mesos.py): the life of an app, restarts of the scheduler, and masters that misbehave."""
import base64
import contextlib
import http.server
import json
import pathlib
import shutil
import sys
import tempfile
import threading
import time

from cluster import Process, check, free_ports, main, request, wait, when_unlocked
from fake_mesos import FakeMesos
from store_kit import wait_stored

APP = {"id": "web", "cmd": "sleep 1000", "cpus": 0.1, "mem": 32, "instances": 1, "backoffSeconds": 1}
CHECK = {"protocol": "HTTP", "path": "/health", "portIndex": 0, "gracePeriodSeconds": 10, "intervalSeconds": 1, "timeoutSeconds": 60, "maxConsecutiveFailures": 2}


class Scheduler:
    """One process with its own port. It keeps its apps in a directory, or in the ZooKeeper of `flags`."""

    def __init__(self, masters, *flags, work_dir=None):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-sched-"))
        (self.port,) = free_ports(1)
        where = [] if any(f.startswith("--zk=") for f in flags) else [f"--work_dir={work_dir or self.dir}/work"]
        self.process = Process(["scheduler", f"--master={masters}", "--ip=127.0.0.1", "--hostname=127.0.0.1", f"--http_port={self.port}",
                                "--reconciliation_initial_delay=1000", *where, *flags], self.dir / "scheduler.log")

    def __enter__(self):
        self.process.start()
        return self

    def __exit__(self, kind, value, trace):
        if self.process.alive():
            self.process.stop()
        if kind is not None:
            print(f"--- {kind.__name__}: {value}\n{self.log()[-6000:]}", file=sys.stderr)
        shutil.rmtree(self.dir, ignore_errors=True)

    def log(self):
        return (self.dir / "scheduler.log").read_text(errors="replace")

    def restart(self):
        self.process.kill()
        self.process.start()

    def ask(self, method, path, body=None):
        try:
            return request(self.port, method, path, body)
        except OSError:  # the process does not listen yet
            return 0, {}, None

    def change(self, method, path, body=None):
        return when_unlocked(lambda: self.ask(method, path, body))

    def framework(self):
        status, _, info = self.ask("GET", "/v2/info")
        return info.get("frameworkId") if status == 200 else None

    def create(self, app):
        wait(lambda: self.ask("POST", "/v2/apps", app)[0] == 201, "the app is created")

    def running(self, app_id="web"):
        status, _, value = self.ask("GET", f"/v2/apps/{app_id}/tasks")
        return [t for t in value["tasks"] if t["state"] == "TASK_RUNNING"] if status == 200 else []

    def wait_running(self, count, app_id="web"):
        return wait(lambda: (lambda r: r if len(r) == count else None)(self.running(app_id)), f"{count} tasks run")


def start(*flags, **how):
    """A master, and a scheduler that uses it."""
    stack = contextlib.ExitStack()
    master = stack.enter_context(FakeMesos(**how))
    scheduler = stack.enter_context(Scheduler(f"127.0.0.1:{master.port}", *flags))
    return stack, master, scheduler


def an_app_runs_and_survives_the_scheduler():
    stack, master, s = start("--framework_name=teams", "--mesos_user=nobody", is_split=True)
    with stack:
        s.create(APP)
        before = s.wait_running(1)
        framework = s.framework()
        (info,) = master.frameworks.values()
        check((info["name"], info["user"], info["checkpoint"]) == ("teams", "nobody", True), "Mesos knows the framework", info)
        wait_stored(s.dir / "work", "/web has succeeded")
        s.restart()
        wait(lambda: len(master.calls_of("SUBSCRIBE")) == 2, "the scheduler is back")
        wait(lambda: s.ask("GET", "/muster/history")[2].get("deployments"), "the history is back")
        check(s.wait_running(1) == before, "the same task runs", before, s.running())
        wait(lambda: s.framework() == framework, "the framework keeps its id")
        check(s.change("PUT", "/v2/apps/web", {"instances": 3})[0] == 200, "the app is scaled")
        s.wait_running(3)
        check(s.change("PUT", "/v2/apps/web", {"instances": 1})[0] == 200, "the app is scaled back")
        check([t["id"] for t in s.wait_running(1)] == [before[0]["id"]], "the oldest task stays")
        check(s.change("DELETE", "/v2/apps/web")[0] == 200, "the app is deleted")
        wait(lambda: not master.tasks, "no task is left in Mesos")


def the_task_is_what_marathon_would_send():
    stack, master, s = start()
    with stack:
        s.create({**APP, "args": ["-v", "x"], "cmd": None, "env": {"A": "b"}, "labels": {"team": "blue"}, "uris": ["http://127.0.0.1:1/x.tgz"],
                  "taskKillGracePeriodSeconds": 7, "healthChecks": [{"protocol": "COMMAND", "command": {"value": "true"}, "gracePeriodSeconds": 9}],
                  "container": {"type": "DOCKER", "docker": {"image": "busybox", "network": "BRIDGE", "portMappings": [{"containerPort": 80, "hostPort": 0}]},
                                "volumes": [{"containerPath": "/d", "hostPath": "/tmp", "mode": "RO"}]}})
        (task,) = wait(master.running, "Mesos has the task")
        docker = task["container"]["docker"]
        port = docker["port_mappings"][0]["host_port"]
        check(task["command"]["shell"] is False and task["command"]["arguments"] == ["-v", "x"] and "value" not in task["command"], "the task has arguments and no shell", task["command"])
        env = {v["name"]: v["value"] for v in task["command"]["environment"]["variables"]}
        check((env["A"], env["MARATHON_APP_ID"], env["PORT0"]) == ("b", "/web", str(port)), "the task has the app's environment, MARATHON_APP_ID and PORT0", env)
        check(task["command"]["uris"][0]["value"] == "http://127.0.0.1:1/x.tgz", "the task has the app's URI", task["command"])
        check((docker["image"], docker["network"], docker["port_mappings"][0]["container_port"]) == ("busybox", "BRIDGE", 80), "the task has the app's image, network and port", docker)
        check(task["container"]["volumes"] == [{"container_path": "/d", "host_path": "/tmp", "mode": "RO"}], "the task has the app's volume", task["container"])
        check(task["labels"]["labels"] == [{"key": "team", "value": "blue"}], "the task has the app's labels", task["labels"])
        check(task["kill_policy"]["grace_period"]["nanoseconds"] == 7 * 10**9, "the task's kill policy has the app's grace period", task["kill_policy"])
        check(task["discovery"]["ports"]["ports"][0]["number"] == port, "the task's discovery info has the host port", task["discovery"])
        health = task["health_check"]
        check((health["type"], health["command"]["value"], health["grace_period_seconds"]) == ("COMMAND", "true", 9.0), "the task has the app's health check", health)
        app = s.ask("GET", "/v2/apps/web")[2]["app"]
        check(app["tasksHealthy"] == 0, "the health is not known yet", app)
        master.end_task(task["task_id"]["value"], "TASK_RUNNING", healthy=True, reason="REASON_TASK_HEALTH_CHECK_STATUS_UPDATED")
        wait(lambda: s.ask("GET", "/v2/apps/web")[2]["app"]["tasksHealthy"] == 1, "the app counts the task as healthy after Mesos' update")


def faults_of_the_master_stop_no_task():
    stack, master, s = start(heartbeat_s=0.3)
    with stack:
        s.create(APP)
        (task,) = s.wait_running(1)
        for trouble in (master.end_stream, master.rescind, lambda: master.error("the master is unwell")):
            count = len(master.calls_of("SUBSCRIBE"))
            trouble()
            if trouble != master.rescind:
                wait(lambda count=count: len(master.calls_of("SUBSCRIBE")) > count and master.stream, "the scheduler subscribes again")
        count = len(master.calls_of("SUBSCRIBE"))
        master.is_mute = True
        wait(lambda: len(master.calls_of("SUBSCRIBE")) > count, "the scheduler subscribes again when heartbeats stop")
        master.is_mute = False
        check([t["id"] for t in s.wait_running(1)] == [task["id"]], "the same task runs")
        check(len(master.frameworks) == 1 and s.framework() in master.frameworks, "the framework keeps its id over all faults")
        master.end_task(task["id"], "TASK_LOST", reason="REASON_AGENT_REMOVED", message="the agent is gone")
        wait(lambda: [t for t in s.running() if t["id"] != task["id"]], "a lost task is replaced")


def a_launch_without_an_answer_is_neither_lost_nor_doubled():
    for fate in "taken", "lost":
        stack, master, s = start()
        with stack:
            master.cut_off = fate
            s.create(APP)
            s.wait_running(1)
            wait(lambda: s.ask("GET", "/v2/deployments")[2] == [], "the deployment ends")
            wait(lambda: [t["task_id"]["value"] for t in master.running()] == [t["id"] for t in s.running()], f"one task runs when the launch was {fate}")


def the_scheduler_backs_off_when_the_master_refuses_it():
    stack, master, s = start()
    with stack:
        wait(lambda: master.stream, "the scheduler is connected")
        master.calls.clear()
        master.refusal = "Not authorized to register as 'marathon'"
        master.end_stream()
        wait(lambda: len(master.calls_of("SUBSCRIBE")) >= 6, "the scheduler tries again")
        time.sleep(1)
        check(len(master.calls_of("SUBSCRIBE")) < 10, "the scheduler pauses between its attempts", len(master.calls_of("SUBSCRIBE")))
        check("Not authorized to register" in s.log(), "the log has the master's reason for the refusal")
        master.refusal = None
        wait(lambda: master.stream, "the scheduler connects when the master accepts it again")


def the_leader_is_found_among_the_masters():
    (dead,) = free_ports(1)
    with FakeMesos() as standby, FakeMesos() as leader:
        standby.leader = f"127.0.0.1:{dead}"
        with Scheduler(f"http://127.0.0.1:{dead},127.0.0.1:{standby.port}") as s:
            wait(lambda: "no connection to the master" in s.log(), "the log names the problem")
            standby.leader = f"127.0.0.1:{leader.port}"
            wait(lambda: leader.calls_of("SUBSCRIBE"), "the scheduler follows to the new leader")
            s.create(APP)
            s.wait_running(1)


def a_removed_framework_subscribes_with_a_new_id():
    stack, master, s = start()
    with stack:
        s.create(APP)
        (task,) = s.wait_running(1)
        old = s.framework()
        master.remove_framework()
        wait(lambda: s.framework() not in (None, old), "the scheduler gets a new framework id")
        check(s.wait_running(1)[0]["id"] != task["id"], "the app runs again")
        check("Framework has been removed" in s.log(), "the log says that the framework was removed")


def the_scheduler_signs_in():
    with tempfile.NamedTemporaryFile("w") as secret:
        secret.write("geheim")
        secret.flush()
        word = "Basic " + base64.b64encode(b"marathon:geheim").decode()
        stack, master, s = start("--mesos_authentication_principal=marathon", f"--mesos_authentication_secret_file={secret.name}", credentials=word)
        with stack:
            (info,) = wait(lambda: list(master.frameworks.values()), "the scheduler is let in")
            check(info["principal"] == "marathon", "the framework has its principal", info)
            check("geheim" not in s.log() and "geheim" not in json.dumps(s.ask("GET", "/v2/info")[2]), "neither the log nor /v2/info shows the secret")


class Health(http.server.BaseHTTPRequestHandler):
    status = 200

    def do_GET(self):
        self.send_response(self.status)
        self.end_headers()

    def log_message(self, *_):
        pass


def the_scheduler_checks_health_over_the_network():
    stack, master, s = start()
    with stack:
        s.create({**APP, "healthChecks": [CHECK]})
        (task,) = s.wait_running(1)
        check(len(s.ask("GET", "/v2/deployments")[2]) == 1, "the deployment waits for the health of its task")
        server = http.server.ThreadingHTTPServer(("127.0.0.1", task["ports"][0]), Health)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            wait(lambda: s.ask("GET", "/v2/apps/web")[2]["app"]["tasksHealthy"] == 1, "the task is healthy")
            s.restart()
            wait(lambda: s.running(), "the scheduler is back")
            check([t["id"] for t in s.running()] == [task["id"]], "the same task runs")
            wait(lambda: s.ask("GET", "/v2/apps/web")[2]["app"]["tasksHealthy"] == 1, "the task is still healthy after the scheduler's restart")
            Health.status = 500
            wait(lambda: task["id"] not in [t["id"] for t in s.running()], "a task that fails its check is replaced")
            (kill,) = master.calls_of("KILL")
            check(kill["kill"]["task_id"]["value"] == task["id"], "Mesos was asked to kill the unhealthy task", kill)
        finally:
            Health.status = 200
            server.shutdown()
            server.server_close()


def each_check_shows_its_own_result():
    stack, master, s = start()
    with stack:
        wait(s.framework, "the scheduler has subscribed")
        command = {"protocol": "COMMAND", "command": {"value": "true"}}
        inside = {"protocol": "MESOS_HTTP", "path": "/health", "portIndex": 0, "delaySeconds": 0, "intervalSeconds": 1, "gracePeriodSeconds": 0}
        status, _, answer = s.ask("POST", "/v2/apps", {**APP, "healthChecks": [inside, command]})
        check(status == 422 and "put it first" in json.dumps(answer), "a check that nobody could run is refused", status, answer)
        s.create({**APP, "healthChecks": [command, inside]})
        (task,) = s.wait_running(1)
        left = wait(lambda: [c for c in s.ask("GET", f"/muster/tasks/{task['id']}")[2]["checks"] if c.get("left_out")], "the second check is left out")[0]
        check("connection refused" in left["why"] and "good" not in left, "the task's page says why", left)
        (row,) = s.ask("GET", "/muster/apps")[2]["apps"]
        check("fails" not in row["why"], "a check that is left out has not failed", row)
        master.end_task(task["id"], "TASK_RUNNING", healthy=True, reason="REASON_TASK_HEALTH_CHECK_STATUS_UPDATED")

        def alive():
            return [r["alive"] for r in s.running()[0].get("healthCheckResults", [])]
        wait(lambda: alive() == [True], "the check that cannot reach the task is not shown")
        with http.server.ThreadingHTTPServer(("127.0.0.1", task["ports"][0]), Health) as server:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            wait(lambda: alive() == [True, True], "the scheduler makes the second check over the network")
            server.shutdown()


def the_check_of_an_app_gives_a_result():
    rows = [  # `check`, what Mesos gets, what Mesos reports, checkResult
        ({"exec": {"command": {"shell": "exit 3"}}}, "COMMAND", {"command": {"exit_code": 3}}, {"exec": {"exitCode": 3}}),
        ({"http": {"portIndex": 0, "path": "/x"}}, "HTTP", {"http": {"status_code": 503}}, {"http": {"statusCode": 503}}),
        ({"tcp": {"portIndex": 0}}, "TCP", {"tcp": {"succeeded": True}}, {"tcp": {"succeeded": True}}),
        ({"http": {"portIndex": 0, "scheme": "HTTPS"}}, None, None, None),
    ]
    stack, master, s = start()
    with stack:
        for i, (general, *_) in enumerate(rows):
            s.create({**APP, "id": f"a{i}", "check": {**general, "delaySeconds": 0, "intervalSeconds": 2, "timeoutSeconds": 1}})
        for i, (_, kind, reported, shown) in enumerate(rows):
            (task,) = s.wait_running(1, f"a{i}")
            sent = master.tasks[task["id"]]["info"].get("check", {})
            check(sent.get("type") == kind and (kind is None or kind.lower() in sent), "Mesos gets the checks that it can run", sent)
            if reported:
                check("checkResult" not in task, "there is no result yet", task)
                master.end_task(task["id"], "TASK_RUNNING", reason="REASON_TASK_CHECK_STATUS_UPDATED", check_status={"type": kind, **reported})
            else:
                wait(lambda task=task: "refused" in s.ask("GET", f"/muster/tasks/{task['id']}")[2]["checks"][0].get("why", ""), "the scheduler makes the check")
            wait(lambda i=i, shown=shown: s.running(f"a{i}")[0].get("checkResult") == shown, f"the task has the result {shown}")
        s.create({**APP, "resourceLimits": {"cpus": 1}})
        wait(lambda: "resource limits: the agent on" in json.dumps(s.ask("GET", "/muster/apps")[2]), "the list of apps says why an app waits")


if __name__ == "__main__":
    main(an_app_runs_and_survives_the_scheduler, the_task_is_what_marathon_would_send, faults_of_the_master_stop_no_task,
         a_launch_without_an_answer_is_neither_lost_nor_doubled, the_scheduler_backs_off_when_the_master_refuses_it,
         the_leader_is_found_among_the_masters, a_removed_framework_subscribes_with_a_new_id, the_scheduler_signs_in, the_scheduler_checks_health_over_the_network,
         each_check_shows_its_own_result, the_check_of_an_app_gives_a_result)
