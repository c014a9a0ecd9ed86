"""A scheduler and an executor that both speak the v0 protocol: the routes of their messages while other parts die."""
import contextlib

import cluster
import libprocess
from access import files
from cluster import Cluster, check, wait
from v0_access import closed, joe
from v0_executor_kit import PROGRAM
from v0_messages import encode
from v0_scheduler import Driver, resources

EXECUTOR = {"executor_id": {"value": "x"}, "resources": resources(0.5, 128), "command": {"value": PROGRAM}}
PATIENT = "--executor_reregistration_timeout=1mins"


@contextlib.contextmanager
def running(*agent_flags):
    """A cluster, and a scheduler whose executor runs the task "a"."""
    with Cluster(docker=False, two_processes=True, flags=["--open_cluster"], agent_flags=["--open_cluster", PATIENT, *agent_flags]) as c, Driver(c.port) as d:
        yield c, d, start(d)


def start(d):
    """Returns the id of the agent."""
    check(d.register() is None, "the scheduler registers", d.error)
    agent_id = d.offer()["slave_id"]
    d.launch("a", executor=EXECUTOR)
    d.state("a", "TASK_RUNNING")
    return agent_id


def next_data(d):
    count = len(d.seen)
    return d.until(lambda: next((m for m in d.seen[count:] if m.kind == "ExecutorToFrameworkMessage"), None), "a message of the executor")


def echo(d, agent_id, data):
    """Returns the name of the process that delivers the answer."""
    d.send_data(agent_id, "x", data)
    m = next_data(d)
    check(m.body == {"slave_id": agent_id, "framework_id": d.info["id"], "executor_id": {"value": "x"}, "data": data}, "the data comes back", m)
    return m.sender.split("@")[0]


def until_echo(d, agent_id):
    """A message gets lost while the agent has an old address, or no connection to the executor. Late answers may follow."""
    def is_answered():
        d.send_data(agent_id, "x", b"again")
        while d.next(0.05):
            pass
        return "ExecutorToFrameworkMessage" in d.kinds()
    d.seen.clear()
    wait(is_answered, "the data comes back")
    d.send_data(agent_id, "x", b"last")
    while next_data(d).body["data"] != b"last":
        pass


def post(c, d, agent_id, source="127.0.0.1"):
    """Send data in the name of d from this address, and wait until the agent has handled it."""
    body = {"slave_id": agent_id, "framework_id": d.info["id"], "executor_id": {"value": "x"}, "data": b"refused"}
    process, agent = libprocess.Process("test", source), f"slave(1)@127.0.0.1:{c.agent_port}"
    with contextlib.closing(process), process.connect(agent) as connection:
        connection.sendall(libprocess.request(d.process.address, agent, "FrameworkToExecutorMessage", encode("FrameworkToExecutorMessage", body)))
        check(connection.recv(100).startswith(b"HTTP/1.1 202"), "the agent answers")


def logged(c, text):
    wait(lambda: text in c.processes[-1].log.read_text(), f"the agent logs {text!r}")


def messages_need_no_master():
    with running() as (c, d, agent_id):
        check(echo(d, agent_id, bytes(range(256)) * 4096) == "slave(1)", "the agent delivers the answer")
        c.processes[0].kill()
        check(echo(d, agent_id, b"") == "slave(1)", "the agent delivers the answer while the master is dead")


def messages_follow_the_scheduler_that_takes_over():
    with running() as (c, first, agent_id), Driver(c.port, id=first.info["id"]) as second, Driver(c.port, id=first.info["id"]) as third:
        second.agent_addresses = third.agent_addresses = first.agent_addresses
        second.register()
        until_echo(second, agent_id)
        post(c, first, agent_id)
        echo(second, agent_id, b"the replaced scheduler has no say")
        # The agent misses the next change, while its executor is idle.
        second.call("KILL", task_id={"value": "a"})
        second.state("a", "TASK_KILLED")
        second.catch_up()
        c.processes[1].kill()
        third.register()
        c.processes[1].start()
        third.offer()
        until_echo(third, agent_id)


def the_agent_takes_no_data_directly_if_frameworks_sign_in():
    with closed() as c, joe(c) as d:
        agent_id = start(d)
        post(c, d, agent_id)
        check(echo(d, agent_id, b"hello") == "master", "the data goes through the master")
        logged(c, "the master has not named this address")


def messages_go_through_the_master_by_default():
    with Cluster(docker=False) as c, Driver(c.port) as d:
        check(echo(d, start(d), b"hello") == "master", "the agent could not find the user of a direct message")


def an_agent_with_passwords_takes_data_only_from_the_host_of_the_scheduler():
    with files(users="ann secret\n") as f, running(f"--http_credentials={f['users']}", "--authenticate_http_readwrite") as (c, d, agent_id):
        post(c, d, agent_id, source="127.0.0.2")
        check(echo(d, agent_id, b"hello") == "slave(1)", "the scheduler's own data is delivered, and the answer's sender has no key")
        logged(c, "does not come from the host of the scheduler")


if __name__ == "__main__":
    cluster.main(messages_need_no_master, messages_follow_the_scheduler_that_takes_over, the_agent_takes_no_data_directly_if_frameworks_sign_in,
                 messages_go_through_the_master_by_default, an_agent_with_passwords_takes_data_only_from_the_host_of_the_scheduler)
