"""Mesos' operator API on an agent, as its documentation describes it: the state of the agent, and containers inside the container of a task."""
import base64
import http.client
import json
import tempfile

import executors
from cluster import HEADERS, Cluster, check, if_docker, connect, main, request, wait

APP = {"id": "sleeper", "cmd": "echo hello; sleep 1000", "cpus": 0.1, "mem": 64, "instances": 1}


class Agent:
    """The agent's API, and the container of one task on it."""

    def __init__(self, cluster, **more):
        self.port = cluster.agent_port
        cluster.accepted("POST", "/v2/apps", {**APP, **more})
        self.task = cluster.wait_running("sleeper", 1)[0]["id"]
        self.root = self.ok("GET_CONTAINERS")["containers"][0]["container_id"]

    def call(self, kind, part=None, path="/api/v1", **kw):
        body = {"type": kind, **({kind.lower(): part} if part is not None else {})}
        status, _, value = request(self.port, "POST", path, body, **kw)
        return status, value

    def ok(self, kind, part=None):
        status, value = self.call(kind, part)
        check(status == 200, kind, status, value)
        return value[kind.lower()] if value else None

    def want(self, status, kind, part, text=""):
        got, value = self.call(kind, part)
        check(got == status and text in str(value), f"{kind} answers {status} {text}", got, value)

    def child(self, name, parent=None):
        return {"container_id": {"value": name, "parent": parent or self.root}}


def launch(name, command, agent, **more):
    return {**agent.child(name), "command": {"value": command}, **more}


# ---- streams ----

def record(message):
    data = message if isinstance(message, bytes) else json.dumps(message).encode()
    return str(len(data)).encode() + b"\n" + data


class Output:
    """The output of a program: the answer to a session, or to ATTACH_CONTAINER_OUTPUT."""

    def __init__(self, agent, kind, part, body=None, content_type="application/json", message="application/json"):
        self.connection = http.client.HTTPConnection("127.0.0.1", agent.port, timeout=60)
        self.connection.request("POST", "/api/v1", body or json.dumps({"type": kind, kind.lower(): part}), {
            # Names that differ in case become two lines. mesos-go sends both, and the last one counts.
            **HEADERS, "Content-Type": content_type, "accept": "application/json", "Accept": "application/recordio", "Message-Accept": message})
        self.answer = self.connection.getresponse()
        check(self.answer.status == 200, kind, self.answer.status, self.answer.status != 200 and self.answer.read())
        check(self.answer.getheader("Content-Type") == "application/recordio", "the stream has the Content-Type application/recordio")
        check(self.answer.getheader("Message-Content-Type") == message, "Message-Content-Type is the requested type")

    def record(self):
        """The next record, or None at the end."""
        length = self.answer.readline()
        return self.answer.read(int(length)) if length else None

    def read(self, until=None):
        """All output, or the output up to and including this text."""
        text = {"STDOUT": "", "STDERR": ""}
        while until is None or until not in text["STDOUT"]:
            data = self.record()
            if data is None:
                check(until is None, f"the output has {until!r}", text)
                break
            message = json.loads(data)
            if message["type"] == "DATA":
                text[message["data"]["type"]] += base64.b64decode(message["data"]["data"]).decode()
        return text

    def close(self):
        self.answer.close()
        self.connection.close()


class Input:
    """ATTACH_CONTAINER_INPUT: one endless request in chunks."""

    def __init__(self, agent, container):
        self.socket = connect(agent.port)
        self.socket.sendall(b"POST /api/v1 HTTP/1.1\r\nHost: x\r\nContent-Type: application/recordio\r\n"
                            b"Message-Content-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n")
        self.send({"type": "CONTAINER_ID", **container})

    def send(self, part):
        data = record({"type": "ATTACH_CONTAINER_INPUT", "attach_container_input": part})
        self.socket.sendall(f"{len(data):x}\r\n".encode() + data + b"\r\n")

    def write(self, text):
        data = {"type": "STDIN", "data": base64.b64encode(text.encode()).decode()}
        self.send({"type": "PROCESS_IO", "process_io": {"type": "DATA", "data": data}})

    def resize(self, rows, columns):
        control = {"type": "TTY_INFO", "tty_info": {"window_size": {"rows": rows, "columns": columns}}}
        self.send({"type": "PROCESS_IO", "process_io": {"type": "CONTROL", "control": control}})

    def end(self):
        self.socket.sendall(b"0\r\n\r\n")

    def status(self):
        answer = http.client.HTTPResponse(self.socket)
        answer.begin()
        answer.read()
        self.socket.close()
        return answer.status


# ---- protobuf ----

def field(number, value):
    """One field of a message: a number, or a text or message."""
    if isinstance(value, int):
        return bytes([number << 3, value])
    value = value.encode() if isinstance(value, str) else value
    return bytes([number << 3 | 2, len(value)]) + value


# ---- tests ----

def the_agent_reports_its_tasks_containers_and_files():
    with Cluster(docker=False) as c:
        a = Agent(c)
        check(a.ok("GET_HEALTH") == {"healthy": True}, "GET_HEALTH reports a healthy agent")
        tasks = a.ok("GET_TASKS")
        check([t["task_id"]["value"] for t in tasks["launched_tasks"]] == [a.task], "one task runs", tasks)
        check(tasks["launched_tasks"][0]["state"] == "TASK_RUNNING", "GET_TASKS shows the task as TASK_RUNNING")
        check(tasks["launched_tasks"][0]["statuses"][-1]["container_status"]["container_id"] == a.root, "the task's status has its container id", tasks)
        state = a.ok("GET_STATE")
        check(state["get_tasks"] == tasks, "GET_STATE has the same tasks as GET_TASKS")
        check(state["get_executors"] == a.ok("GET_EXECUTORS"), "GET_STATE has the same executors as GET_EXECUTORS")
        check(state["get_frameworks"] == a.ok("GET_FRAMEWORKS"), "GET_STATE has the same frameworks as GET_FRAMEWORKS")
        check([e["executor_info"]["executor_id"]["value"] for e in state["get_executors"]["executors"]] == [a.task], "a task is its own executor")
        check(state["get_frameworks"]["frameworks"][0]["framework_info"]["name"] == "marathon", "the framework is named marathon", state)
        info = a.ok("GET_AGENT")["agent_info"]
        cpus = [r["scalar"]["value"] for r in info["resources"] if r["name"] == "cpus"]
        check(info["port"] == a.port and cpus == [8.0], "GET_AGENT has the agent's port and CPUs", info)
        check(a.call("GET_OPERATIONS")[0] == a.call("GET_RESOURCE_PROVIDERS")[0] == 200, "GET_OPERATIONS and GET_RESOURCE_PROVIDERS answer 200")
        container = wait(lambda: [x for x in a.ok("GET_CONTAINERS")["containers"] if "resource_statistics" in x], "GET_CONTAINERS has resource statistics")[0]
        check(container["executor_id"]["value"] == a.task and container["resource_statistics"]["mem_rss_bytes"] > 0, "the statistics belong to the task and show its memory", container)
        addresses = [n["ip_addresses"][0]["ip_address"] for n in container["container_status"]["network_infos"]]
        check(addresses == ["127.0.0.1"], "the container has the address of its host", container)
        path = f"/frameworks/{state['get_frameworks']['frameworks'][0]['framework_info']['id']['value']}/executors/{a.task}/runs/latest"
        names = [f["path"] for f in a.ok("LIST_FILES", {"path": path})["file_infos"]]
        check(f"{path}/stdout" in names, "LIST_FILES shows the task's stdout", names)
        wait(lambda: base64.b64decode(a.ok("READ_FILE", {"path": f"{path}/stdout", "offset": 1, "length": 3})["data"]) == b"ell", "READ_FILE returns the requested part of stdout")
        a.want(404, "READ_FILE", {"path": "/nothing", "offset": 0})
        status, headers, value = request(a.port, "POST", "/slave(1)/api/v1", field(1, 1),
                                         {"Content-Type": "application/x-protobuf", "Accept": "application/x-protobuf"})
        check(status == 200 and headers["Content-Type"] == "application/x-protobuf", "a request in protobuf gets an answer in protobuf", status, value)
        check(value.encode() == field(1, 1) + field(2, field(1, 1)), "GET_HEALTH is true", value)


def nested_containers_can_be_launched_awaited_killed_and_removed():
    with Cluster(docker=False) as c:
        a = Agent(c)
        for suffix in ("NESTED_CONTAINER", "CONTAINER"):
            a.want(200, f"LAUNCH_{suffix}", launch("one", "echo out; echo err >&2; exit 7", a))
            check(a.ok(f"WAIT_{suffix}", a.child("one")) == {"exit_status": 7 << 8}, "waiting for the nested container returns its exit status")
            check(a.ok(f"WAIT_{suffix}", a.child("one")) == {"exit_status": 7 << 8}, "a second wait returns the same exit status")
            check(c.read_sandbox(a.task, "containers/one/stdout") == "out\n", "the nested container's stdout is in the sandbox")
            check(c.read_sandbox(a.task, "containers/one/stderr") == "err\n", "the nested container's stderr is in the sandbox")
            a.want(404, f"KILL_{suffix}", a.child("one"), "cannot be found (or is already killed)")
            a.want(200, f"REMOVE_{suffix}", a.child("one"))
            a.want(200, f"REMOVE_{suffix}", a.child("one"))
            a.want(404, f"WAIT_{suffix}", a.child("one"), "cannot be found")
            wait(lambda: c.read_sandbox(a.task, "containers/one/stdout") == "", "the files of the removed container are deleted")
        a.want(200, "LAUNCH_CONTAINER", launch("long", "sleep 1000", a))
        a.want(202, "LAUNCH_CONTAINER", launch("long", "sleep 1000", a))
        a.want(500, "REMOVE_CONTAINER", a.child("long"), "Nested container has not terminated yet")
        shown = a.ok("GET_CONTAINERS", {"show_nested": True})["containers"]
        check([x["container_id"] for x in shown] == [a.root, a.child("long")["container_id"]], "show_nested lists the parent and the nested container", shown)
        a.want(200, "KILL_CONTAINER", {**a.child("long"), "signal": 15})
        check(a.ok("WAIT_CONTAINER", a.child("long")) == {"exit_status": 15}, "the nested container ends with the requested signal")
        a.want(400, "LAUNCH_CONTAINER", {**a.child("x", {"value": "nothing"}), "command": {"value": "true"}}, "Parent container nothing does not exist")
        a.want(400, "LAUNCH_NESTED_CONTAINER", {"container_id": {"value": "x"}, "command": {"value": "true"}},
               "Expecting 'launch_nested_container.container_id.parent' to be present")
        a.want(400, "LAUNCH_CONTAINER", launch("../x", "true", a), "invalid characters")
        image = {"type": "MESOS", "mesos": {"image": {"type": "DOCKER", "docker": {"name": "alpine"}}}}
        a.want(400, "LAUNCH_CONTAINER", launch("x", "true", a, container=image), "image of its task")
        a.want(200, "LAUNCH_CONTAINER", launch("last", "sleep 1000", a))
        c.accepted("DELETE", "/v2/apps/sleeper")
        status, value = a.call("WAIT_CONTAINER", a.child("last"))
        check(status == 404 or value["wait_container"]["exit_status"] in (9, 15), "a nested container ends with its task", status, value)
        wait(lambda: a.call("WAIT_CONTAINER", a.child("last"))[0] == 404, "the agent forgets the nested container of an ended task")


def a_session_streams_in_both_directions():
    with Cluster(docker=False) as c:
        a = Agent(c)
        session = Output(a, "LAUNCH_NESTED_CONTAINER_SESSION", launch("s1", "echo out; echo err >&2", a))
        check(session.read() == {"STDOUT": "out\n", "STDERR": "err\n"}, "the session streams the program's stdout and stderr")
        check(a.ok("WAIT_NESTED_CONTAINER", a.child("s1")) == {"exit_status": 0}, "the session's program exits with status 0")

        tty = {"type": "MESOS", "tty_info": {"window_size": {"rows": 30, "columns": 90}}}
        shell = Output(a, "LAUNCH_NESTED_CONTAINER_SESSION", launch("s2", "stty size; stty -echo; echo ready; exec sh", a, container=tty))
        check("30 90" in shell.read("ready")["STDOUT"], "the terminal has the requested size")
        keys = Input(a, a.child("s2"))
        keys.resize(40, 100)
        keys.write("stty size; echo $((6 * 7))\n")
        text = shell.read("42")["STDOUT"]
        check("40 100" in text, "the terminal has the new size after a resize", text)
        check(Input(a, a.child("s2")).status() == 409, "only one client types at a time")
        other = Output(a, "ATTACH_CONTAINER_OUTPUT", a.child("s2"))
        keys.write("echo again\n")
        other.read("again")
        keys.end()
        check(keys.status() == 200, "the first client gets 200 when it ends its input")
        keys = Input(a, a.child("s2"))
        keys.write("exit 3\n")
        shell.read()
        check(keys.status() == 200, "the input ends with the program")
        check(a.ok("WAIT_NESTED_CONTAINER", a.child("s2")) == {"exit_status": 3 << 8}, "the shell has ended")
        check(Input(a, a.child("none")).status() == 404, "input for an unknown container gets 404")

        cat = Output(a, "LAUNCH_NESTED_CONTAINER_SESSION", launch("s3", "cat", a))
        keys = Input(a, a.child("s3"))
        keys.write("x" * 100000)
        keys.write("")
        check(cat.read()["STDOUT"] == "x" * 100000, "cat gets all input, and ends when its input is closed")
        check(keys.status() == 200, "the input request for cat is answered with 200")


def invalid_container_input_is_refused_with_the_reason():
    with Cluster(docker=False) as c:
        a = Agent(c)
        unknown = {"type": "CONTAINER_ID", **a.child("none")}
        for body, reason in (
                (b"", "no records"),
                (b"x\n", "length"),
                (record({"type": "GET_STATE"}), "Only ATTACH_CONTAINER_INPUT"),
                (record({"type": "ATTACH_CONTAINER_INPUT", "attach_container_input": unknown}), "Unknown container")):
            connection = http.client.HTTPConnection("127.0.0.1", a.port, timeout=60)
            connection.request("POST", "/api/v1", body, {**HEADERS, "Content-Type": "application/recordio", "Message-Content-Type": "application/json"})
            text = connection.getresponse().read().decode()
            check(reason in text, f"the answer to {body!r} names the reason", text)
            connection.close()


def nested_containers_run_inside_docker_containers():
    with Cluster() as c:
        a = Agent(c, container={"type": "DOCKER", "docker": {"image": "busybox"}})
        a.want(200, "LAUNCH_CONTAINER", launch("one", "echo out; exit 7", a))
        check(a.ok("WAIT_CONTAINER", a.child("one")) == {"exit_status": 7 << 8}, "waiting for the nested container returns its exit status")
        check(c.read_sandbox(a.task, "containers/one/stdout") == "out\n", "the nested container's stdout is in the sandbox")
        a.want(200, "LAUNCH_CONTAINER", launch("long", "sleep 1000", a))
        a.want(200, "KILL_CONTAINER", {**a.child("long"), "signal": 15})
        check(a.ok("WAIT_CONTAINER", a.child("long")) == {"exit_status": 15}, "the nested container ends with the requested signal")
        cat = Output(a, "LAUNCH_NESTED_CONTAINER_SESSION", launch("cat", "cat", a))
        keys = Input(a, a.child("cat"))
        keys.write("hello")
        cat.read("hello")
        cat.close()
        check(a.ok("WAIT_CONTAINER", a.child("cat")) == {"exit_status": 9}, "a session ends with its connection")


def a_session_ends_with_its_connection():
    with Cluster(docker=False) as c:
        a = Agent(c)
        # A program that writes without an end, and a client that does not read.
        session = Output(a, "LAUNCH_NESTED_CONTAINER_SESSION", launch("s", "yes", a))
        session.record()
        session.close()
        check(a.ok("WAIT_CONTAINER", a.child("s")) == {"exit_status": 9}, "the program is killed when the connection closes")
        name = field(1, "p") + field(2, field(1, a.root["value"]))
        call = field(1, 17) + field(9, field(1, name) + field(2, field(3, "echo hi")))
        binary = Output(a, "LAUNCH_NESTED_CONTAINER_SESSION", None, call, "application/x-protobuf", "application/x-protobuf")
        check(binary.record() == field(1, 1) + field(2, field(1, 2) + field(2, "hi\n")), "the session's output comes as protobuf records")
        check(binary.record() is None, "the protobuf stream ends after the output")
        a.want(500, "ATTACH_CONTAINER_OUTPUT", {"container_id": a.root}, "I/O switchboard server was disabled")


def claims_of(token):
    part = token.split(".")[1]
    return json.loads(base64.urlsafe_b64decode(part + "=" * (-len(part) % 4)))


def an_executor_runs_programs_in_its_own_container():
    with tempfile.NamedTemporaryFile("w", suffix=".json") as people:
        people.write('{"credentials": [{"principal": "ann", "secret": "a long secret"}]}')
        people.flush()
        with executors.Agent("--authenticate_http_readwrite", "--no-authenticate_http_readonly", f"--http_credentials={people.name}") as a:
            a.run("one")
            a.run("two", executor_id="y")
            a.master.wait_states("one", "STARTING", "RUNNING")
            a.master.wait_states("two", "STARTING", "RUNNING")
            token = executors.token_of(a, "x")
            own, other = (claims_of(t)["cid"] for t in (token, executors.token_of(a, "y")))

            def call(kind, parent, **more):
                part = {"container_id": {"value": "task", "parent": {"value": parent}}, **more}
                return request(a.port, "POST", "/api/v1", {"type": kind, kind.lower(): part}, {"Authorization": "Bearer " + token})
            command = {"value": "test -z $MESOS_EXECUTOR_AUTHENTICATION_TOKEN"}
            check(call("LAUNCH_CONTAINER", own, command=command)[0] == 200, "an executor may launch a program in its own container")
            answer = call("WAIT_CONTAINER", own)
            check(answer[2] == {"type": "WAIT_CONTAINER", "wait_container": {"exit_status": 0}}, "the nested program does not get the executor's token", answer)
            check(call("LAUNCH_CONTAINER", other, command=command)[0] == 403, "a launch in the container of another executor gets 403")
            status = request(a.port, "POST", "/api/v1", {"type": "GET_HEALTH"})[0]
            check(status == 401, "a request without credentials gets 401", status)


if __name__ == "__main__":
    main(the_agent_reports_its_tasks_containers_and_files, nested_containers_can_be_launched_awaited_killed_and_removed,
         *if_docker(nested_containers_run_inside_docker_containers), a_session_streams_in_both_directions,
         invalid_container_input_is_refused_with_the_reason, a_session_ends_with_its_connection, an_executor_runs_programs_in_its_own_container)
