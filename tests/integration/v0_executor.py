"""An executor with a driver for the v0 protocol in plain Python. The driver follows the rules of Mesos' library.

The executor answers each framework message with the same data, except for these:

    exit N        exit with this status
    finish all    report the end of all tasks, and exit at once

A task whose data is "finish" ends by itself. All other tasks run until they are killed. The file `address` in the sandbox has the executor's address."""
import os
import pathlib
import ssl
import time
import uuid

import libprocess


class Driver:
    def __init__(self, env):
        self.agent = env["MESOS_SLAVE_PID"]
        self.ids = {name: {"value": env[f"MESOS_{name.upper()}"]} for name in ("framework_id", "executor_id")}
        self.agent_id = {"value": env["MESOS_SLAVE_ID"]}
        self.checkpoints = env["MESOS_CHECKPOINT"] == "1"
        self.process = libprocess.Process("executor(1)", env["LIBPROCESS_IP"], int(env["LIBPROCESS_PORT"]), tls_of(env))
        self.tasks, self.updates = {}, {}  # the agent has not acknowledged these
        self.is_connected = False

    def send(self, kind, **members):
        self.process.send(self.agent, kind, members)

    def register(self):
        self.send("RegisterExecutorMessage", **self.ids)

    def make_update(self, task_id, state, **more):
        key = uuid.uuid4().bytes
        status = {"task_id": {"value": task_id}, "state": state, "slave_id": self.agent_id, "timestamp": time.time(), "uuid": key, **more}
        self.updates[key] = {**self.ids, "slave_id": self.agent_id, "status": status, "timestamp": status["timestamp"], "uuid": key}
        return self.updates[key]

    def update(self, task_id, state, **more):
        self.send("StatusUpdateMessage", update=self.make_update(task_id, state, **more), pid=self.process.address)

    def tell(self, data):
        self.send("ExecutorToFrameworkMessage", **self.ids, slave_id=self.agent_id, data=data)

    def hang_up(self):
        """End the connection to the agent, without the event "exited"."""
        with self.process.lock:
            links, self.process.links = self.process.links, {}
        for connection in links.values():
            libprocess.end(connection)

    def handle(self, m):
        """Do the driver's part. Returns the event that the driver passes on to the executor, or None."""
        if m.kind in ("ExecutorRegisteredMessage", "ExecutorReregisteredMessage"):
            self.is_connected = True
        elif m.kind == "ReconnectExecutorMessage":
            self.agent = m.sender
            self.hang_up()
            self.send("ReregisterExecutorMessage", **self.ids, tasks=list(self.tasks.values()), updates=list(self.updates.values()))
        elif m.kind == "exited":
            waits, self.is_connected = self.checkpoints and self.is_connected, False
            return "disconnected" if waits else "ShutdownExecutorMessage"
        elif not self.is_connected and m.kind != "ShutdownExecutorMessage":
            return None
        elif m.kind == "RunTaskMessage":
            task_id = m.body["task"]["task_id"]["value"]
            assert task_id not in self.tasks and "framework" in m.body, m
            self.tasks[task_id] = m.body["task"]
        elif m.kind == "StatusUpdateAcknowledgementMessage":
            assert len(m.body["uuid"]) == 16, m
            self.updates.pop(m.body["uuid"], None)
            self.tasks.pop(m.body["task_id"]["value"], None)
        return m.kind


def tls_of(env):
    if "LIBPROCESS_SSL_CERT_FILE" not in env:
        return None
    contexts = [ssl.create_default_context(purpose, cafile=env["LIBPROCESS_SSL_CA_FILE"]) for purpose in (ssl.Purpose.CLIENT_AUTH, ssl.Purpose.SERVER_AUTH)]
    for context in contexts:
        context.load_cert_chain(env["LIBPROCESS_SSL_CERT_FILE"], env["LIBPROCESS_SSL_KEY_FILE"])
    return contexts


def on_data(driver, running, data):
    if data.startswith(b"exit "):
        os._exit(int(data.split()[1]))
    elif data == b"finish all":
        for task_id in running:
            driver.update(task_id, "TASK_FINISHED")
        os._exit(0)
    else:
        driver.tell(data)


def main():
    driver, running = Driver(os.environ), []
    pathlib.Path("address").write_text(driver.process.address)
    driver.register()
    while True:
        m = driver.process.receive(None)
        kind = driver.handle(m)
        print(kind, flush=True)
        if kind == "RunTaskMessage":
            task = m.body["task"]
            driver.update(task["task_id"]["value"], "TASK_RUNNING", data=task.get("data", b""), message="by python")
            if task.get("data") == b"finish":
                driver.update(task["task_id"]["value"], "TASK_FINISHED")
            else:
                running.append(task["task_id"]["value"])
        elif kind == "KillTaskMessage" and m.body["task_id"]["value"] in running:
            running.remove(m.body["task_id"]["value"])
            driver.update(m.body["task_id"]["value"], "TASK_KILLED")
        elif kind == "FrameworkToExecutorMessage":
            on_data(driver, running, m.body["data"])
        elif kind == "ShutdownExecutorMessage":
            os._exit(0)


if __name__ == "__main__":
    main()
