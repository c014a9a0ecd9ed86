"""Executors of frameworks and groups of tasks on a real agent. The test plays the master, so that it can send the agent any command."""
import base64
import http.server
import json
import pathlib
import queue
import shutil
import sys
import tempfile
import threading
import uuid

import cluster
from cluster import Process, check, files_below, free_ports, request, wait
from v1_scheduler import Scheduler, scalar, task

PROGRAM = pathlib.Path(__file__).parent / "python_executor.py"
FRAMEWORK = "f-0000"
CAN = 511  # all abilities


class Master:
    """Speaks the link between master and agent (lib/domain/message.h), and acknowledges every update."""

    def __init__(self, port):
        self.port, self.stream, self.messages, self.agent = port, None, [], None
        master = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *args):
                pass

            def do_POST(self):
                master.on_call(self, self.rfile.read(int(self.headers.get("Content-Length", 0))))

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def on_call(self, handler, body):
        messages = []
        while body:
            length, body = body.split(b"\n", 1)
            messages.append(json.loads(body[:int(length)]))
            body = body[int(length):]
        if messages[0]["type"] not in ("REGISTER", "REREGISTER"):
            handler.send_response(202)
            handler.send_header("Content-Length", "0")
            handler.end_headers()
            self.take(messages)
            return
        own = self.stream = queue.Queue()
        handler.send_response(200)
        handler.send_header("Mesos-Stream-Id", str(uuid.uuid4()))
        handler.send_header("Transfer-Encoding", "chunked")
        handler.end_headers()
        self.take(messages)
        while (message := own.get()) is not None:
            record = json.dumps(message).encode()
            record = str(len(record)).encode() + b"\n" + record
            handler.wfile.write(f"{len(record):x}\r\n".encode() + record + b"\r\n")
            handler.wfile.flush()

    def take(self, messages):
        for m in messages:
            if m["type"] in ("REGISTER", "REREGISTER"):
                self.agent = m["agent"].get("id", "m-S0")
                self.send("REGISTERED" if m["type"] == "REGISTER" else "REREGISTERED", agent_id=self.agent, heartbeat=600000, epoch=1, can=CAN)
            elif m["type"] == "STATUS_UPDATE" and m["statuses"][0].get("uuid"):
                s = m["statuses"][0]
                self.send("ACK_UPDATE", fw=FRAMEWORK, task_id=s["task"], uuid=s["uuid"])
            self.messages.append(m)

    def send(self, kind, **members):
        self.stream.put({"type": kind, **members})

    def statuses(self, task_id):
        """Each update once, in the order of their arrival."""
        found = {m["statuses"][0]["uuid"]: m["statuses"][0] for m in self.messages
                 if m["type"] == "STATUS_UPDATE" and m["statuses"][0]["task"] == task_id and m["statuses"][0].get("uuid")}
        return list(found.values())

    def states(self, task_id):
        """The states of the task's updates, without the update that reports a slow launch."""
        return [STATES[s.get("state", 0)] for s in self.statuses(task_id) if s.get("message") != "The container is being prepared"]

    def wait_states(self, task_id, *expected):
        try:
            wait(lambda: self.states(task_id) == list(expected), f"{task_id} has the states {expected}")
        except cluster.Failed as error:
            raise cluster.Failed(f"{error}: {self.statuses(task_id)}") from error

    def wait_exited(self, executor_id):
        return wait(lambda: [m for m in self.messages if m["type"] == "EXECUTOR_EXITED" and m["executor_id"] == executor_id], "EXECUTOR_EXITED")[-1]


STATES = {0: "STARTING", 1: "RUNNING", 2: "FINISHED", 3: "FAILED", 4: "KILLED", 5: "LOST", 8: "KILLING", 9: "DROPPED", 11: "GONE"}


class Agent:
    """A real agent and its master."""

    def __init__(self, *flags):
        self.flags = flags

    def __enter__(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-it-"))
        master, self.port = free_ports(2)
        self.master = Master(master)
        self.process = Process(["agent", f"--port={self.port}", f"--master=127.0.0.1:{master}", f"--work_dir={self.dir}/agent", "--ip=127.0.0.1",
                                "--hostname=127.0.0.1", f"--cgroups_root={self.dir.name}", "--containerizers=mesos",
                                "--resources=cpus:4;mem:4096;disk:1000", *self.flags], self.dir / "agent.log").start()
        wait(lambda: self.master.agent, "the agent registers")
        return self

    def __exit__(self, kind, value, trace):
        if kind is not None:
            print((self.dir / "agent.log").read_text(errors="replace")[-6000:], file=sys.stderr)
            for output in files_below(self.dir, "std*"):
                print(f"--- {output}\n{output.read_text(errors='replace')[-2000:]}", file=sys.stderr)
        if self.process.alive():
            self.process.stop()
        self.master.server.shutdown()
        cluster.kill(cluster.processes_with(str(self.dir)))
        cluster.remove_cgroups(self.dir.name)
        shutil.rmtree(self.dir, ignore_errors=True)

    def restart(self):
        self.process.kill()
        count = len(self.master.messages)
        self.process.start()
        wait(lambda: any(m["type"] == "REREGISTER" for m in self.master.messages[count:]), "the agent registers again")

    def framework(self, caps=0):
        return [{"id": FRAMEWORK, "name": "test", "user": "root", "caps": caps}]

    def run(self, task_id, data=b"", executor_id="x", command=f"exec {sys.executable} {PROGRAM}"):
        executor = {"id": executor_id, "fw": FRAMEWORK, "type": 2, "res": [["cpus", "*", 100], ["mem", "*", 64000]],
                    "cmd": {"value": command, "shell": True}, "wire": encode((1, encode((1, executor_id.encode()))))}
        wire = encode((1, b"a task"), (2, encode((1, task_id.encode()))), (3, encode((1, self.master.agent.encode()))), (6, data))
        self.master.send("RUN_TASK", frameworks=self.framework(), tasks=[self.task(task_id, executor=as_text(executor), wire=base64.b64encode(wire).decode())])

    def task(self, task_id, **more):
        return {"id": task_id, "fw": FRAMEWORK, "agent": self.master.agent, "res": [["cpus", "*", 100], ["mem", "*", 32000]], "cmd": {}, **more}

    def run_group(self, commands, executor_id="pod", **more):
        executor = {"id": executor_id, "fw": FRAMEWORK, "type": 1, "res": [["mem", "*", 32000]], "cmd": {}}
        group = str(uuid.uuid4())
        self.master.send("RUN_GROUP", frameworks=self.framework(), tasks=[
            self.task(t, executor=executor, group=group, **{"cmd": {"value": c, "shell": True}}, **more) for t, c in commands.items()])

    def call(self, body, **kw):
        return request(self.port, "POST", "/api/v1/executor", body, **kw)

    def log_of_executor(self):
        return "".join(p.read_text() for p in files_below(self.dir, "stdout") if p.match("executors/x/runs/*/stdout"))


def as_text(executor):
    return {**executor, "wire": base64.b64encode(executor["wire"]).decode()}


def encode(*fields):
    """Protobuf, for fields of bytes that are shorter than 128."""
    return b"".join(bytes([number << 3 | 2, len(value)]) + value for number, value in fields)


def processes_of(a, executor_id):
    """The processes of an executor on agent `a`. Executors of other agents may have the same id."""
    return set(cluster.processes_with(str(a.dir))) & set(cluster.processes_with(f"MESOS_EXECUTOR_ID={executor_id}"))


def an_executor_runs_tasks_and_survives_restarts():
    with Agent() as a:
        a.run("one")
        a.run("two", b"finish")
        a.master.wait_states("one", "STARTING", "RUNNING")
        a.master.wait_states("two", "STARTING", "RUNNING", "FINISHED")
        update = [m for m in a.master.messages if m["type"] == "STATUS_UPDATE"][0]
        check(update["executor_id"] == "x" and b"python" in base64.b64decode(update["data"]), "the update is passed on as the executor sent it", update)
        a.restart()
        wait(lambda: a.log_of_executor().count("SUBSCRIBE 200") == 2, "the executor subscribes again")
        a.run("three")
        a.master.wait_states("three", "STARTING", "RUNNING")
        a.master.send("EXECUTOR_DATA", fw=FRAMEWORK, executor_id="x", data=base64.b64encode(b"hi").decode())
        wait(lambda: [m for m in a.master.messages if m["type"] == "EXECUTOR_DATA"], "the executor answers the message")
        a.master.send("KILL_TASK", fw=FRAMEWORK, task_id="one")
        a.master.wait_states("one", "STARTING", "RUNNING", "KILLED")
        a.master.send("SHUTDOWN_EXECUTOR", fw=FRAMEWORK, executor_id="x")
        a.master.wait_states("three", "STARTING", "RUNNING", "FAILED")
        check(a.master.statuses("three")[-1]["reason"] == "REASON_EXECUTOR_TERMINATED", "the task fails because its executor ended", a.master.statuses("three"))
        a.master.wait_exited("x")


def a_killed_executor_starts_again_with_new_tasks():
    with Agent() as a:
        a.run("one")
        a.master.wait_states("one", "STARTING", "RUNNING")
        cluster.kill(processes_of(a, "x"))
        a.master.wait_states("one", "STARTING", "RUNNING", "FAILED")
        check(a.master.wait_exited("x")["exit"] != 0, "the executor's exit status is reported")
        a.run("two")
        a.master.wait_states("two", "STARTING", "RUNNING")


def an_executor_that_never_subscribes_is_ended():
    with Agent("--executor_registration_timeout=1secs") as a:
        a.run("one", command="exec sleep 1000")
        a.master.wait_states("one", "FAILED")
        check(a.master.statuses("one")[0]["reason"] == "REASON_EXECUTOR_REGISTRATION_TIMEOUT", "the task fails because its executor did not register", a.master.statuses("one"))


def malformed_calls_get_the_answers_of_mesos():
    ids = {"framework_id": {"value": FRAMEWORK}, "executor_id": {"value": "x"}}
    status = {"task_id": {"value": "one"}, "state": "TASK_RUNNING", "source": "SOURCE_EXECUTOR", "uuid": base64.b64encode(b"0123456789abcdef").decode()}
    with Agent() as a:
        a.run("one", command="exec sleep 1000")
        wait(lambda: a.call({**ids, "type": "MESSAGE", "message": {"data": ""}})[0] == 403, "the agent knows the executor")
        rows = [
            ({**ids, "type": "UPDATE", "update": {"status": status}}, 403, "Executor is not subscribed"),
            ({**ids, "type": "UPDATE"}, 400, "Failed to validate Executor::Call: Expecting 'update' to be present"),
            ({**ids, "type": "SUBSCRIBE"}, 400, "Failed to validate Executor::Call: Expecting 'subscribe' to be present"),
            ({**ids, "type": "DANCE"}, 400, "Failed to validate Executor::Call: Expecting 'type' to be present"),
            ({**ids, "type": "UPDATE", "update": {"status": {**status, "uuid": None}}}, 400, "Failed to validate Executor::Call: Expecting 'uuid' to be present"),
            ({**ids, "type": "UPDATE", "update": {"status": {**status, "state": "TASK_STAGING"}}}, 400,
             f"Failed to validate Executor::Call: Received TASK_STAGING from executor x of framework {FRAMEWORK} which is not allowed"),
            ({**ids, "type": "UPDATE", "update": {"status": {**status, "source": "SOURCE_MASTER"}}}, 400,
             f"Failed to validate Executor::Call: Received Call from executor x of framework {FRAMEWORK} with invalid source, expecting 'SOURCE_EXECUTOR'"),
            ({**ids, "framework_id": {"value": "y"}, "type": "MESSAGE", "message": {"data": ""}}, 400, "Framework cannot be found"),
            ({**ids, "executor_id": {"value": "y"}, "type": "MESSAGE", "message": {"data": ""}}, 400, "Executor cannot be found"),
            ({**ids, "type": "HEARTBEAT"}, 202, ""),
            ("{", 400, "Failed to parse body into JSON: syntax error at line 1 near: "),
        ]
        for body, expected, text in rows:
            got = a.call(body)
            check((got[0], got[2]) == (expected, text), "the call gets the status and text that Mesos gives", body, expected, text, got)
        subscribe = {**ids, "type": "SUBSCRIBE", "subscribe": {}}
        check(a.call("{}", headers={"Content-Type": "text/plain"})[0] == 415, "another content type is refused")
        check(a.call(subscribe, headers={"Accept": "text/html"})[0] == 406, "an unsupported Accept header is refused")
        check(a.call(subscribe, headers={"Authorization": "Bearer a.b.c"})[0] == 401, "a wrong token is refused")
        check(a.call({"padding": "x" * 70000}, headers={"Authorization": "Bearer a.b.c"})[0] == 401, "a large body is not read without a valid token")
        status, _, text = a.call({"type": "HEARTBEAT", "many": [12345678] * 1100000})
        check(status == 400 and "too many values" in text, "a long call may have no more values than a short one", status, text)
        check(request(a.port, "GET", "/api/v1/executor")[0] == 405, "GET is refused")
        check(a.master.states("one") == [], "the calls caused no status update")


def token_of(a, executor_id):
    """The token in the environment of this executor."""
    pid = processes_of(a, executor_id).pop()
    variables = dict(v.split("=", 1) for v in pathlib.Path(f"/proc/{pid}/environ").read_text().split("\0") if "=" in v)
    return variables["MESOS_EXECUTOR_AUTHENTICATION_TOKEN"]


def an_executor_call_needs_the_token_of_that_executor():
    call = {"framework_id": {"value": FRAMEWORK}, "executor_id": {"value": "x"}, "type": "MESSAGE", "message": {"data": ""}}
    with tempfile.NamedTemporaryFile("w", suffix=".json") as people:
        people.write('{"credentials": [{"principal": "ann", "secret": "a long secret"}]}')
        people.flush()
        with Agent("--authenticate_http_readwrite", "--no-authenticate_http_readonly", f"--http_credentials={people.name}") as a:
            a.run("one")
            a.run("two", executor_id="y")
            a.master.wait_states("one", "STARTING", "RUNNING")
            a.master.wait_states("two", "STARTING", "RUNNING")
            check(a.call(call)[0] == 401, "a call without a token is refused")
            check(a.call(call, headers={"Authorization": "Bearer " + token_of(a, "y")})[0] == 403, "the token of another executor is refused")
            check(a.call(call, headers={"Authorization": "Bearer " + token_of(a, "x")})[0] == 202, "the executor's own token is accepted")
            check(a.call({**call, "padding": "x" * 70000}, headers={"Authorization": "Bearer " + token_of(a, "x")})[0] == 202, "the token allows a large body")


def tasks_of_a_group_share_volumes_and_are_killed_if_one_fails():
    volume = {"cont": {"type": 2, "volumes": [{"path": "shared", "host": "../../data"}]}}
    with Agent() as a:
        a.run_group({"writer": "echo hello > shared/file; sleep 1000", "reader": "until grep hello shared/file; do sleep 0.05; done"}, **volume)
        a.master.wait_states("reader", "RUNNING", "FINISHED")
        check(a.master.states("writer") == ["RUNNING"], "the writer keeps running after the reader has finished", a.master.states("writer"))
        a.master.send("KILL_TASK", fw=FRAMEWORK, task_id="writer")
        a.master.wait_states("writer", "RUNNING", "KILLED")
        a.master.wait_exited("pod")
        a.run_group({"good": "sleep 1000", "bad": f"until [ -e {a.dir}/fail ]; do sleep 0.05; done; exit 3"})
        a.master.wait_states("good", "RUNNING")
        a.master.wait_states("bad", "RUNNING")
        (a.dir / "fail").touch()
        a.master.wait_states("bad", "RUNNING", "FAILED")
        a.master.wait_states("good", "RUNNING", "KILLED")


def executor(name, **more):
    return {"executor_id": {"value": name}, "resources": [scalar("cpus", 0.1), scalar("mem", 64), scalar("disk", 32)], **more}


def newest(s, task_id):
    return next(e["update"]["status"] for e in reversed(s.seen) if e["type"] == "UPDATE" and e["update"]["status"]["task_id"]["value"] == task_id)


def shown_executors(port):
    """The agent's view: the tasks of each executor."""
    _, _, state = request(port, "GET", "/state")
    return {e["id"]: sorted(t["id"] for t in e["tasks"]) for f in state["frameworks"] for e in f["executors"]}


def launch_in_executor(s, port):
    offer = s.offer()
    one = task(offer, "one", "", executor=executor("x", type="CUSTOM", command={"value": f"exec {sys.executable} {PROGRAM}"}))
    del one["command"]
    one["check"] = {"type": "COMMAND", "command": {"command": {"value": "exit 1"}}, "delay_seconds": 0, "interval_seconds": 0.1}
    s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [one]}})
    s.state("one", "TASK_RUNNING")
    check(set(s.states["one"]) == {"TASK_STARTING", "TASK_RUNNING"}, "the scheduler got TASK_STARTING and TASK_RUNNING", s.states)
    check(shown_executors(port) == {"x": ["one"]}, "the agent's /state shows the executor with its task", shown_executors(port))
    status = newest(s, "one")
    check(status["labels"]["labels"][0]["value"] == "python" and "executor_id" not in status, "the scheduler gets the status as the executor sent it", status)
    s.call("RECONCILE", tasks=[{"task_id": {"value": "one"}}])
    answer = s.until(lambda: newest(s, "one")["source"] == "SOURCE_MASTER" and newest(s, "one"), "the answer to RECONCILE")
    check(answer["check_status"] == {"type": "COMMAND", "command": {"exit_code": 5}}, "the answer repeats the executor's result of the check", answer)
    large = {**one, "task_id": {"value": "large"}, "data": base64.b64encode(b"finish 9000000").decode()}
    s.accept(s.offer(), {"type": "LAUNCH", "launch": {"task_infos": [large]}})
    s.state("large", "TASK_FINISHED")
    check(len(base64.b64decode(newest(s, "large")["data"])) == 9000000, "a status with 9 MB of data arrives whole")
    s.call("MESSAGE", agent_id=offer["agent_id"], executor_id={"value": "x"}, data=base64.b64encode(b"hi").decode())
    check(base64.b64decode(s.event("MESSAGE")["message"]["data"]) == b"hi", "the executor answers the scheduler's message")
    s.call("SHUTDOWN", agent_id=offer["agent_id"], executor_id={"value": "x"})
    s.state("one", "TASK_FAILED")
    check(newest(s, "one")["reason"] == "REASON_EXECUTOR_TERMINATED", "the task fails because its executor ended", newest(s, "one"))


def launch_group(s, port):
    volume = {"container_path": "shared", "mode": "RW", "source": {"type": "SANDBOX_PATH", "sandbox_path": {"type": "PARENT", "path": "data"}}}
    offer = s.offer()
    tasks = [task(offer, name, command, container={"type": "MESOS", "volumes": [volume]}) for name, command in
             {"writer": "echo hello > shared/file; sleep 1000", "reader": "until grep hello shared/file; do sleep 0.05; done"}.items()]
    s.accept(offer, {"type": "LAUNCH_GROUP", "launch_group": {"executor": executor("pod", type="DEFAULT"), "task_group": {"tasks": tasks}}})
    s.state("reader", "TASK_FINISHED")
    s.state("writer", "TASK_RUNNING")
    check(shown_executors(port) == {"pod": ["writer"]}, "the agent's /state shows the executor with its task", shown_executors(port))
    s.call("KILL", task_id={"value": "writer"})
    s.state("writer", "TASK_KILLED")
    s.until(lambda: [e for e in s.seen if e["type"] == "FAILURE" and e["failure"].get("executor_id") == {"value": "pod"}], "a FAILURE event for the executor")


def launch_with_checks(s):
    offer = s.offer()
    often = {"delay_seconds": 0, "interval_seconds": 0.1, "timeout_seconds": 60}
    s.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [
        task(offer, "checked", "sleep 1000", check={"type": "COMMAND", "command": {"command": {"value": "exit 7"}}, **often}),
        task(offer, "ill", "sleep 1000", health_check={"type": "COMMAND", "command": {"value": "false"}, "grace_period_seconds": 0, "consecutive_failures": 2, **often}),
        task(offer, "late", "sleep 1000", max_completion_time={"nanoseconds": 300000000})]}})
    s.until(lambda: "checked" in s.states and newest(s, "checked").get("check_status") == {"type": "COMMAND", "command": {"exit_code": 7}}, "the result of the check")
    s.state("ill", "TASK_KILLED")
    check(newest(s, "ill")["healthy"] is False, "the killed task is reported as unhealthy", newest(s, "ill"))
    s.state("late", "TASK_FAILED")
    check(newest(s, "late")["reason"] == "REASON_MAX_COMPLETION_TIME_REACHED", "the task fails because of max_completion_time", newest(s, "late"))


def a_framework_uses_executors_task_groups_and_checks():
    with cluster.Cluster(docker="") as c:
        s = Scheduler(f"127.0.0.1:{c.port}")
        s.subscribe()
        launch_in_executor(s, c.agent_port)
        launch_group(s, c.agent_port)
        launch_with_checks(s)
        s.call("TEARDOWN")


if __name__ == "__main__":
    cluster.main(a_framework_uses_executors_task_groups_and_checks, an_executor_runs_tasks_and_survives_restarts, a_killed_executor_starts_again_with_new_tasks,
                 an_executor_that_never_subscribes_is_ended, malformed_calls_get_the_answers_of_mesos, an_executor_call_needs_the_token_of_that_executor,
                 tasks_of_a_group_share_volumes_and_are_killed_if_one_fails)
