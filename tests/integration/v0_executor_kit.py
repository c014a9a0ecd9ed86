"""For tests of executors that speak the v0 protocol: a cluster with a scheduler of the v1 API, and executors that the test itself plays."""
import base64
import contextlib
import pathlib
import sys

import cluster
from cluster import Cluster, check, wait
from v0_executor import Driver
from v1_scheduler import Scheduler, scalar

HERE = pathlib.Path(__file__).parent
PROGRAM = f"exec {sys.executable} -B {HERE / 'v0_executor.py'}"
# The container only writes its environment to a file. The test runs the driver, so that it can stop at any point of a conversation.
PUPPET = "env > env.new && mv env.new env && exec sleep 1000"


def encoded(data):
    return base64.b64encode(data).decode()


class Stage:
    def __init__(self, c, scheduler):
        self.cluster, self.scheduler = c, scheduler
        self.master, self.agent = c.processes
        self.agent_id = None
        self.puppets = []

    def launch(self, *names, executor="x", command=PROGRAM, data=b"", env=None, **more):
        offer = self.scheduler.offer()
        self.agent_id = offer["agent_id"]
        variables = [{"name": name, "value": str(value)} for name, value in (env or {}).items()]
        info = {"executor_id": {"value": executor}, "data": encoded(b"for the executor"), "resources": [scalar("cpus", 0.5), scalar("mem", 128)],
                "command": {"value": command, "environment": {"variables": variables}}, **more}
        tasks = [{"name": name, "task_id": {"value": name}, "agent_id": self.agent_id, "resources": [scalar("cpus", 0.1), scalar("mem", 32)],
                  "executor": info, "data": encoded(data)} for name in names]
        self.scheduler.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": tasks}})

    def file(self, executor, name):
        """Wait until this file in the executor's sandbox is not empty, and return its text."""
        pattern = f"agent/slaves/*/frameworks/*/executors/{executor}/runs/*/{name}"
        return wait(lambda: "".join(p.read_text() for p in cluster.paths(self.cluster.dir, pattern)[:1]), f"{executor} has written {name}")

    def puppet(self, *names, executor="x"):
        """Launch tasks in a new executor, which has not registered yet."""
        self.launch(*names, executor=executor, command=PUPPET)
        return self.puppet_of(executor)

    def puppet_of(self, executor):
        env = dict(line.split("=", 1) for line in self.file(executor, "env").splitlines() if "=" in line)
        self.puppets.append(Puppet(env))
        return self.puppets[-1]

    def running_puppet(self, name, executor="x"):
        p = self.puppet(name, executor=executor)
        p.register()
        p.expect("ExecutorRegisteredMessage", "RunTaskMessage")
        p.update(name, "TASK_RUNNING")
        p.expect("StatusUpdateAcknowledgementMessage")
        self.scheduler.state(name, "TASK_RUNNING")
        return p

    def updates(self, name):
        """The updates that the scheduler has got. A repeated update with the same uuid is listed once."""
        statuses = [e["update"]["status"] for e in self.scheduler.seen if e["type"] == "UPDATE"]
        return list({s["uuid"]: s for s in statuses if s["task_id"]["value"] == name and "uuid" in s}.values())

    def history(self, name, *states):
        """Wait for the last of these states, and check that the task had no others. Returns its last status."""
        self.scheduler.until(lambda: any(s["state"] == states[-1] for s in self.updates(name)), f"{name} in {states[-1]}")
        check([s["state"] for s in self.updates(name)] == list(states), f"{name} has the states {states}", self.updates(name))
        return self.updates(name)[-1]

    def tell(self, data, executor="x"):
        self.scheduler.call("MESSAGE", agent_id=self.agent_id, executor_id={"value": executor}, data=encoded(data))

    def heard(self):
        return base64.b64decode(self.scheduler.event("MESSAGE")["message"]["data"])

    def kill(self, name):
        self.scheduler.call("KILL", task_id={"value": name})

    def log(self):
        return self.agent.log.read_text(errors="replace")

    def logged(self, text):
        wait(lambda: text in self.log(), f"the agent logs {text!r}")

    def start_agent(self):
        count = self.log().count("re-registered with the master")
        self.agent.start()
        wait(lambda: self.log().count("re-registered with the master") > count, "the agent is back")
        # The master has rescinded its offers. Send one more call and wait for its answer: by then, the scheduler has received the RESCIND events.
        marker = f"marker-{count}"
        self.scheduler.call("RECONCILE", tasks=[{"task_id": {"value": marker}, "agent_id": self.agent_id}])
        self.scheduler.until(lambda: marker in self.scheduler.states, "the master answers")

    def restart_agent(self):
        self.agent.kill()
        self.start_agent()


class Puppet(Driver):
    def __init__(self, env):
        super().__init__(env)
        self.env = env

    def take(self):
        """The next message of the agent. The driver has not handled it."""
        while (m := self.process.receive()).kind == "exited":
            pass
        return m

    def expect(self, *kinds):
        """Handle the next messages, which must have these types. Returns the last one."""
        for kind in kinds:
            m = self.take()
            check(m.kind == kind, f"the executor gets {kind}", m)
            self.handle(m)
        return m

    def come_back(self):
        """Answer the agent's ReconnectExecutorMessage. Returns the types of the messages that the agent sends before ExecutorReregisteredMessage."""
        self.expect("ReconnectExecutorMessage")
        before = []
        while (m := self.take()).kind != "ExecutorReregisteredMessage":
            before.append(m.kind)
            self.handle(m)
        self.handle(m)
        return before


@contextlib.contextmanager
def stage(*agent_flags, flags=(), scheduler=Scheduler, **info):
    """Yield a Stage. The re-registration timeout is long, so that the agent does not end a returning executor on a busy machine."""
    with Cluster(docker=False, two_processes=True, flags=flags, agent_flags=["--executor_reregistration_timeout=1mins", *agent_flags]) as c:
        s = Stage(c, scheduler(f"127.0.0.1:{c.port}", **info))
        s.scheduler.subscribe()
        try:
            yield s
        except BaseException:
            for output in cluster.files_below(c.dir, "std*"):
                print(f"--- {output}\n{output.read_text(errors='replace')[-2000:]}", file=sys.stderr)
            raise
        finally:
            for p in s.puppets:
                p.process.close()
