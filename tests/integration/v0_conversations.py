"""Recorded conversations between schedulers with Mesos' driver library and a master of Mesos 1.12. v0_drivers.py plays the schedulers' part against Muster.

A step is a tuple: the name of a scheduler, one of these actions, and the action's arguments.

    starts   the process of this scheduler begins
    sends    a message to the master
    tells    data for an executor, to the agent
    gets     the next message in the pattern's lane must contain the pattern. The updates of each task form one lane, and every other message type has a lane of its own
    has_no   no message of this type is left, after the master has handled all calls
    dies     its process ends
    finds_running  the scheduler acknowledges repeated updates, and reconciles until these tasks are running
    sees     the cluster does something, or comes into a state: see v0_drivers.py

A string that begins with $ is a variable. It gets its value from the first pattern that contains it. None in a pattern means that the field is absent."""
import sys
from pathlib import Path

from v0_executor_kit import PROGRAM
from v0_scheduler import resources, task

# This executor speaks the v1 API. It exits with the status 3 if it gets the data "exit", and sends all other data back.
EXECUTOR = {"executor_id": {"value": "echo"}, "name": "echo executor", "data": b"executor data", "resources": resources(),
            "command": {"value": f"exec {sys.executable} {Path(__file__).resolve().parent / 'python_executor.py'}"}}
COMMAND = task("$agent", "command")
V0_EXECUTOR = {**EXECUTOR, "command": {"value": PROGRAM}}
CUSTOM = task("$agent", "custom", executor=EXECUTOR, data=b"task data")


def info(**more):
    return {"user": "root", "name": "recorded", "failover_timeout": 60, "checkpoint": True, "hostname": "host", **more}


def call(who, kind, **body):
    return who, "sends", "Call", {"framework_id": "$framework", "type": kind, **({kind.lower(): body} if body or kind == "RECONCILE" else {})}


def subscribes(who, **more):
    return who, "sends", "Call", {"type": "SUBSCRIBE", "subscribe": {"framework_info": info(**more), "offer_constraints": {}}}


def comes_back(who, force):
    return call(who, "SUBSCRIBE", framework_info=info(id="$framework"), force=force, offer_constraints={})


def registered(who, kind="FrameworkRegisteredMessage"):
    master = {"ip": 16777343, "port": "$port", "pid": "$master", "hostname": "127.0.0.1", "address": {"ip": "127.0.0.1", "port": "$port"}}
    return who, "gets", kind, {"framework_id": "$framework", "master_info": master}


def offered(who, variable, **more):
    """A framework with one role sees no allocation."""
    offer = {"id": variable, "framework_id": "$framework", "slave_id": "$agent", "hostname": "127.0.0.1", "allocation_info": None,
             "resources": [{"role": "*", "allocation_info": None}], "url": {"scheme": "http", "path": "/slave(1)"}, **more}
    return who, "gets", "ResourceOffersMessage", {"offers": [offer], "pids": ["$agent_address"]}


def launches(who, *tasks):
    return call(who, "ACCEPT", offer_ids=["$offer"], operations=[{"type": "LAUNCH", "launch": {"task_infos": list(tasks)}}], filters={"refuse_seconds": 600})


def update(who, name, state, **more):
    """A status update from the agent, which the scheduler must acknowledge."""
    uuid = f"${name}_{state}"
    status = {"task_id": {"value": name}, "state": state, "slave_id": "$agent", "uuid": uuid, **more}
    return who, "gets", "StatusUpdateMessage", {"update": {"framework_id": "$framework", "slave_id": "$agent", "status": status, "uuid": uuid}, "pid": "$pid"}


def acknowledges(who, name, state):
    return call(who, "ACKNOWLEDGE", slave_id="$agent", task_id={"value": name}, uuid=f"${name}_{state}")


def reaches(who, name, *states):
    return [step for state in states for step in (update(who, name, state, source="SOURCE_EXECUTOR"), acknowledges(who, name, state))]


def answer(who, name, state, message, **more):
    """A status update that the master itself creates."""
    status = {"task_id": {"value": name}, "state": state, "message": message, "source": "SOURCE_MASTER", "reason": "REASON_RECONCILIATION", "uuid": None}
    return who, "gets", "StatusUpdateMessage", {"update": {"framework_id": "$framework", "status": status, "uuid": None, **more}, "pid": None}


def echoes(who):
    """Send data to the executor through the master, and then directly. The first answer shows that the agent knows the address of this scheduler."""
    def back(data):
        return who, "gets", "ExecutorToFrameworkMessage", {"slave_id": "$agent", "framework_id": "$framework", "executor_id": {"value": "echo"}, "data": data}
    return [call(who, "MESSAGE", slave_id="$agent", executor_id={"value": "echo"}, data=b"first"), back(b"first"), (who, "tells", "echo", b"hello"), back(b"hello")]


def error(who, text):
    return who, "gets", "FrameworkErrorMessage", {"message": text}


def begins(who, **more):
    return [(who, "starts"), subscribes(who, **more), registered(who), offered(who, "$offer")]


def runs_both(who):
    return [*begins(who), launches(who, COMMAND, CUSTOM), *reaches(who, "custom", "TASK_STARTING", "TASK_RUNNING"),
            *reaches(who, "command", "TASK_STARTING", "TASK_RUNNING"), (who, "has_no", "FrameworkErrorMessage")]


def knows_both(who):
    return [call(who, "RECONCILE"), *(answer(who, name, "TASK_RUNNING", "Reconciliation: Latest task state") for name in ("custom", "command"))]


def stops(who):
    """The scheduler gets nothing after TEARDOWN."""
    return [call(who, "TEARDOWN"), (who, "sees", "removed"), (who, "dies")]


DEACTIVATE = "DeactivateFrameworkMessage", {"framework_id": "$framework"}

# Implicit and explicit acknowledgements look the same on the wire, so one conversation stands for both.
CONVERSATIONS = {
    "every call": [
        *runs_both("a"),
        *echoes("a"),
        call("a", "RECONCILE", tasks=[{"task_id": {"value": name}, "slave_id": "$agent"} for name in ("custom", "nobody")]),
        answer("a", "custom", "TASK_RUNNING", "Reconciliation: Latest task state"),
        answer("a", "nobody", "TASK_LOST", "Reconciliation: Task is unknown to the agent", slave_id="$agent"),
        *knows_both("a"),
        call("a", "SUPPRESS"),  # so that all resources come back in one offer
        call("a", "KILL", task_id={"value": "command"}), *reaches("a", "command", "TASK_KILLED"),
        call("a", "KILL", task_id={"value": "custom"}), *reaches("a", "custom", "TASK_KILLED"),
        call("a", "KILL", task_id={"value": "nobody"}),
        answer("a", "nobody", "TASK_LOST", "Reconciliation: Task is unknown", slave_id=None),
        call("a", "REVIVE"), offered("a", "$offer2", executor_ids=[{"value": "echo"}]),
        call("a", "DECLINE", offer_ids=["$offer2"], filters={"refuse_seconds": 0.1}), offered("a", "$offer3"),
        call("a", "SUPPRESS"), call("a", "DECLINE", offer_ids=["$offer3"], filters={"refuse_seconds": 0}),
        ("a", "has_no", "ResourceOffersMessage"),
        call("a", "REVIVE"), offered("a", "$offer4"),
        *stops("a"),
    ],
    "scheduler and executor both use the driver library": [
        *begins("a"), launches("a", {**CUSTOM, "executor": V0_EXECUTOR}),
        update("a", "custom", "TASK_RUNNING", data=b"task data", executor_id={"value": "echo"}), acknowledges("a", "custom", "TASK_RUNNING"),
        *echoes("a"),
        ("b", "starts"), comes_back("b", force=True), registered("b"), offered("b", "$offer2"), *echoes("b"),
        call("b", "KILL", task_id={"value": "custom"}), *reaches("b", "custom", "TASK_KILLED"),
        *stops("b"),
    ],
    "a task finishes": [
        *begins("a"), launches("a", {**CUSTOM, "data": b"finish"}),
        *reaches("a", "custom", "TASK_STARTING", "TASK_RUNNING", "TASK_FINISHED"),
        *stops("a"),
    ],
    "the executor exits": [
        *begins("a"), launches("a", CUSTOM), *reaches("a", "custom", "TASK_STARTING", "TASK_RUNNING"),
        ("a", "tells", "echo", b"exit"),
        ("a", "gets", "ExitedExecutorMessage", {"slave_id": "$agent", "framework_id": "$framework", "executor_id": {"value": "echo"}, "status": 768}),
        update("a", "custom", "TASK_FAILED", source="SOURCE_SLAVE", reason="REASON_EXECUTOR_TERMINATED"),
        acknowledges("a", "custom", "TASK_FAILED"),
        *stops("a"),
    ],
    # The agent repeats an unacknowledged update after ten seconds, or at once after a restart. This conversation restarts the agent to avoid the wait.
    "an update is repeated until it is acknowledged": [
        *begins("a"), launches("a", CUSTOM),
        update("a", "custom", "TASK_STARTING"), ("a", "sees", "agent_restart"), *reaches("a", "custom", "TASK_STARTING", "TASK_RUNNING"),
        *stops("a"),
    ],
    "a scheduler stops, and the next one comes back to its tasks": [
        *runs_both("a"), ("a", "dies"), ("a", "sees", "disconnected"),
        ("b", "starts"), comes_back("b", force=True), registered("b"), offered("b", "$offer2", executor_ids=[{"value": "echo"}]),
        *knows_both("b"), *echoes("b"),
        *stops("b"),
    ],
    "a second scheduler takes over, and later calls of the first are dropped": [
        *runs_both("a"),
        ("b", "starts"), comes_back("b", force=True), error("a", "Framework failed over"), registered("b"), offered("b", "$offer2"),
        ("a", "sends", *DEACTIVATE), call("a", "TEARDOWN"), ("a", "sees", "dropped", 2), ("a", "dies"),
        *knows_both("b"), ("b", "has_no", "RescindResourceOfferMessage"), *echoes("b"),
        *stops("b"),
        ("c", "starts"), comes_back("c", force=True), error("c", "Framework has been removed"),
    ],
    "a driver aborts": [
        *begins("a", failover_timeout=0),
        ("a", "sends", *DEACTIVATE), ("a", "gets", "RescindResourceOfferMessage", {"offer_id": "$offer"}), ("a", "sees", "inactive"),
        ("a", "has_no", "ResourceOffersMessage"),
        ("a", "dies"), ("a", "sees", "removed"),
    ],
    "a scheduler dies, and its framework is removed after the failover timeout": [
        *begins("a", failover_timeout=0.5), launches("a", COMMAND), *reaches("a", "command", "TASK_STARTING", "TASK_RUNNING"),
        ("a", "dies"), ("a", "sees", "removed"),
    ],
    "a repeated SUBSCRIBE is the same framework": [
        *begins("a"), subscribes("a"), registered("a"), ("a", "has_no", "RescindResourceOfferMessage"),
        *stops("a"),
    ],
    "a driver subscribes again without force": [
        *begins("a"), comes_back("a", force=False),
        ("a", "gets", "RescindResourceOfferMessage", {"offer_id": "$offer"}), registered("a", "FrameworkReregisteredMessage"), offered("a", "$offer2"),
        ("b", "starts"), comes_back("b", force=False), error("b", "Framework failed over"), ("a", "has_no", "FrameworkErrorMessage"),
        *stops("a"),
    ],
    # In Mesos, tasks survive a restart of the agent only for a framework with checkpointing. In Muster, all tasks survive their agent.
    "the agent restarts": [
        *runs_both("a"), call("a", "REVIVE"), offered("a", "$offer2"),
        ("a", "sees", "agent_restart"), ("a", "gets", "RescindResourceOfferMessage", {"offer_id": "$offer2"}), offered("a", "$offer3"),
        ("a", "finds_running", "custom", "command"),
        *stops("a"),
    ],
}
