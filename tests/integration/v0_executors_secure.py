"""The v0 protocol offers no way around the access rules of an agent, and bad messages change nothing."""
import http.client
import pathlib
import socket
import sys
import tempfile

import authority
import cluster
import libprocess
from cluster import check, request, wait
from v0_executor import Driver
from v0_executor_kit import HERE, PUPPET, stage
from v0_messages import encode
from v1_scheduler import Scheduler

ACK = "StatusUpdateAcknowledgementMessage"


def post(s, to, kind, body, sender):
    """Send one message. When this returns its status, the agent has handled it."""
    data = body if isinstance(body, bytes) else encode(kind, body)
    return request(s.cluster.agent_port, "POST", f"/{to.split('@')[0]}/mesos.internal.{kind}", data, {"Libprocess-From": sender})[0]


def claims(p, task):
    """One message of each type that an executor can send after its registration."""
    update = p.make_update(task, "TASK_FAILED")
    del p.updates[update["uuid"]]
    return [("StatusUpdateMessage", {"update": update}), ("ReregisterExecutorMessage", {**p.ids, "updates": [update]}),
            ("ExecutorToFrameworkMessage", {**p.ids, "slave_id": p.agent_id, "data": b"forged"})]


def is_untouched(s, p, task):
    """Check that no forged message has got through. Each direction keeps its order, so a forged message would arrive before the genuine messages of this check."""
    p.tell(b"genuine")
    check(s.heard() == b"genuine", "the scheduler has got no other message")
    s.tell(b"genuine", p.ids["executor_id"]["value"])
    check(p.expect("FrameworkToExecutorMessage").body["data"] == b"genuine", "the executor has got no other message")
    p.update(task, "TASK_FINISHED")
    s.history(task, "TASK_RUNNING", "TASK_FINISHED")


def messages_of_an_executor_are_accepted_only_from_its_address():
    with stage() as s:
        p, other = s.running_puppet("a"), s.running_puppet("b", executor="y")
        for kind, body in [*claims(p, "a"), ("RegisterExecutorMessage", p.ids), ("FrameworkToExecutorMessage", {**p.ids, "slave_id": p.agent_id, "data": b"forged"})]:
            check(post(s, p.agent, kind, body, other.process.address) == 202, kind)
        # The other executor names itself, and hides the foreign update in its message.
        foreign = claims(p, "a")[0][1]["update"]
        other.send("ReregisterExecutorMessage", **other.ids, updates=[foreign])
        other.update("a", "TASK_FAILED")
        other.expect(ACK)
        is_untouched(s, p, "a")
        is_untouched(s, other, "b")
        s.logged("the executor has not registered from this address")


def the_agent_connects_only_to_the_host_of_the_sender():
    with stage() as s:
        p = s.puppet("a")
        # No interface has the address 0.0.0.0, so the agent must refuse it. But Linux sends a connection to 0.0.0.0 to this host, so a wrong connection would
        # reach the executor's own port, where the test notices it.
        post(s, p.agent, "RegisterExecutorMessage", p.ids, f"executor(1)@0.0.0.0:{p.process.port}")
        s.logged("the executor announces the address of another host")
        with socket.create_server(("127.0.0.1", 0)) as listener:
            post(s, p.agent, "RegisterExecutorMessage", {**p.ids, "executor_id": {"value": "unknown"}}, f"executor(1)@127.0.0.1:{listener.getsockname()[1]}")
            # The agent must not have connected so far. But it does accept 127.0.1.1 below, which is another address of the sender's host.
            check(p.process.inbox.empty() and not p.process.accepted, "the agent has not connected")
            p.process.close()
            p.process = libprocess.Process("executor(1)", "127.0.1.1")
            post(s, p.agent, "RegisterExecutorMessage", p.ids, p.process.address)
            p.expect("ExecutorRegisteredMessage")
            listener.setblocking(False)
            try:
                listener.accept()
            except BlockingIOError:
                pass
            else:
                check(False, "the agent does not connect for an executor that it does not have")


def an_executor_cannot_register_with_the_port_of_another_executor():
    with stage() as s:
        victim, p = s.running_puppet("a"), s.puppet("b", executor="y")
        for address in (victim.process.address, f"other@127.0.1.1:{victim.process.port}"):
            post(s, p.agent, "RegisterExecutorMessage", p.ids, address)
        wait(lambda: s.log().count("another executor has the port") == 2, "the agent refuses both addresses")
        is_untouched(s, victim, "a")


def sign_in_flags(s):
    path = s.cluster.dir / "credentials"
    path.write_text("ann secret\n")
    path.chmod(0o600)
    return [f"--http_credentials={path}", "--authenticate_http_readwrite", "--no-authenticate_http_readonly"]


def each_executor_needs_its_own_key_if_the_agent_asks_for_passwords():
    with stage() as s:
        old = s.running_puppet("old", executor="old")
        plain = old.agent
        s.agent.args += sign_in_flags(s)
        s.restart_agent()
        old.come_back()
        p = s.puppet("a")
        check(len({plain, old.agent, p.agent}) == 3, "each executor addresses the agent by a different name", old.agent, p.agent)
        thief = Driver(p.env)
        for name in (plain, old.agent):
            post(s, name, "RegisterExecutorMessage", p.ids, thief.process.address)
        p.register()
        p.expect("ExecutorRegisteredMessage", "RunTaskMessage")
        thief.process.close()
        p.update("a", "TASK_RUNNING")
        p.expect(ACK)
        for name in (plain, old.agent):
            for kind, body in claims(p, "a"):
                post(s, name, kind, body, p.process.address)
        s.restart_agent()
        for executor, task in ((p, "a"), (old, "old")):
            executor.come_back()
            is_untouched(s, executor, task)
        # The executor addresses the agent by a name that contains the executor's key. Mesos' library for the v1 API also puts this name at the start of its
        # paths. But the key is not enough for the v1 API, which still demands the token.
        name, port = p.agent.split("@")[0], s.cluster.agent_port
        call = {"type": "MESSAGE", **p.ids, "message": {"data": ""}}
        check(request(port, "POST", f"/{name}/api/v1/executor", call)[0] == 401, "the v1 API needs the token")
        token = {"Authorization": "Bearer " + p.env["MESOS_EXECUTOR_AUTHENTICATION_TOKEN"]}
        check(request(port, "POST", f"/{name}/api/v1/executor", call, token)[0] == 202, "the v1 API works with the token under the executor's name for the agent")
        check(request(port, "POST", f"/{name}/api/v1", {"type": "PRUNE_IMAGES"})[0] == 401, "the operator API needs a password")
        s.logged("the key of this executor is missing")
        key = name.split("-")[1]
        check(key not in s.log() and key not in str(request(port, "GET", "/state")[2]), "the key stays secret")


def an_executor_of_the_v1_api_cannot_be_taken_over():
    with stage() as s:
        s.launch("a", command=f"env > env.new && mv env.new env && exec {sys.executable} {HERE / 'python_executor.py'}")
        s.scheduler.state("a", "TASK_RUNNING")
        p = s.puppet_of("x")
        for kind, body in [("RegisterExecutorMessage", p.ids), *claims(p, "a")]:
            post(s, p.agent, kind, body, p.process.address)
        s.tell(b"echo")
        check(s.heard() == b"echo" and p.process.inbox.empty(), "the first executor still gets the messages")
        s.kill("a")
        check(s.scheduler.state("a", "TASK_KILLED", "TASK_FAILED") == "TASK_KILLED", "the task was not touched")


def malformed_messages_change_nothing():
    with stage() as s:
        p = s.running_puppet("a")
        own = p.process.address
        # On this connection, the test waits for each answer.
        connection = http.client.HTTPConnection("127.0.0.1", s.cluster.agent_port, timeout=60)

        def send(kind, data):
            connection.request("POST", f"/slave(1)/mesos.internal.{kind}", data, {"Libprocess-From": own})
            answer = connection.getresponse()
            answer.read()
            check(answer.status == 202, kind, answer.status)
        for kind, body in claims(p, "a"):
            data = encode(kind, body)
            # Cut the message at every length, except right after the ids of ReregisterExecutorMessage: that is a valid message with empty lists.
            for size in set(range(len(data))) - {len(encode(kind, p.ids)) if "Reregister" in kind else -1}:
                send(kind, data[:size])
            send(kind, b"\xff" * 100)
        good = claims(p, "a")[0][1]["update"]
        wrong = [{"uuid": b"short"}, {"status": {**good["status"], "state": "TASK_STAGING"}},
                 {"status": {**good["status"], "task_id": {"value": "a" * 5000}}}, {"executor_id": {"value": "x\nINFO forged line"}}]
        for update in [*({**good, **change} for change in wrong), *({k: v for k, v in good.items() if k != name} for name in ("uuid", "executor_id"))]:
            send("StatusUpdateMessage", encode("StatusUpdateMessage", {"update": update}))
        check(post(s, p.agent, "StatusUpdateMessage", {"update": good}, "no address") == 400, "a sender must be an address")
        with cluster.connect(s.cluster.agent_port) as cut:
            cut.sendall(libprocess.request(own, p.agent, "StatusUpdateMessage", encode("StatusUpdateMessage", {"update": good}))[:-7])
        is_untouched(s, p, "a")
        check("\nINFO forged" not in s.log(), "a peer cannot write lines of the log")
        connection.close()


def an_executor_reconnects_after_an_oversized_message():
    """The server ends the connection, and the driver then waits for ReconnectExecutorMessage."""
    with stage() as s:
        p = s.running_puppet("a")
        p.tell(bytes(65 << 20))
        p.come_back()
        is_untouched(s, p, "a")


def both_directions_use_tls():
    with tempfile.TemporaryDirectory(prefix="muster-ca-") as place:
        ca = authority.Authority(pathlib.Path(place) / "ca")

        class Secure(Scheduler):
            def connect(self):
                return http.client.HTTPSConnection(self.address, timeout=60, context=cluster.TLS)
        flags = [*ca.flags(), "--ssl_require_client_cert"]
        with authority.secure(ca.client("node")), stage(*flags, flags=flags, scheduler=Secure) as s:
            s.launch("a", env={"LIBPROCESS_SSL_CERT_FILE": ca.dir / "node.pem", "LIBPROCESS_SSL_KEY_FILE": ca.dir / "node.key", "LIBPROCESS_SSL_CA_FILE": ca.ca})
            s.history("a", "TASK_RUNNING")
            s.restart_agent()
            s.kill("a")
            s.history("a", "TASK_RUNNING", "TASK_KILLED")
            # The agent neither accepts plain messages nor sends any.
            s.launch("b", executor="plain", command=PUPPET)
            p = s.puppet_of("plain")
            with socket.create_connection(("127.0.0.1", s.cluster.agent_port), timeout=60) as plain:
                plain.sendall(libprocess.request(p.process.address, p.agent, "RegisterExecutorMessage", encode("RegisterExecutorMessage", p.ids)))
                check(plain.makefile("rb").readline().startswith(b"HTTP/1.1 400"), "a plain message is refused")
            with socket.create_server(("127.0.0.1", 0)) as listener:
                post(s, p.agent, "RegisterExecutorMessage", p.ids, f"executor(1)@127.0.0.1:{listener.getsockname()[1]}")
                listener.settimeout(60)
                with listener.accept()[0] as connection:
                    check(connection.recv(2) == b"\x16\x03", "the agent begins with a TLS handshake")
            wait(lambda: "cannot reach an executor" in s.log(), "the log names the executor without TLS")


def an_agent_without_the_plugin_does_not_speak_the_protocol():
    with stage("--api=mesos,muster") as s:
        s.launch("a", command=PUPPET, env={"LIBPROCESS_IP": "127.0.0.1", "LIBPROCESS_PORT": 0})
        p = s.puppet_of("x")
        check(post(s, p.agent, "RegisterExecutorMessage", p.ids, p.process.address) == 404, "there is no such route")


if __name__ == "__main__":
    cluster.main(messages_of_an_executor_are_accepted_only_from_its_address, the_agent_connects_only_to_the_host_of_the_sender,
                 an_executor_cannot_register_with_the_port_of_another_executor, each_executor_needs_its_own_key_if_the_agent_asks_for_passwords,
                 an_executor_of_the_v1_api_cannot_be_taken_over,
                 malformed_messages_change_nothing, an_executor_reconnects_after_an_oversized_message, both_directions_use_tls,
                 an_agent_without_the_plugin_does_not_speak_the_protocol)
