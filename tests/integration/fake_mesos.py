"""A mock of a Mesos master with one agent. It serves only the scheduler API: POST /api/v1/scheduler with JSON and RecordIO.

Its answers have the form of those of a real Mesos. Tasks do not run, they only have states. A test can make the master misbehave: lose tasks, withdraw offers,
end the stream, name a dead leader, or send each byte alone."""
import base64
import http.server
import itertools
import json
import socket
import sys
import threading
import time
import uuid

AGENT = "a1b2c3d4-0000-4000-8000-000000000000-S0"
TERMINAL = {"TASK_FINISHED", "TASK_FAILED", "TASK_KILLED", "TASK_LOST", "TASK_ERROR", "TASK_DROPPED", "TASK_GONE"}
RESEND_S = 1  # a real agent repeats an update after 10 s


def scalar(name, value):
    return {"name": name, "type": "SCALAR", "scalar": {"value": float(value)}, "role": "*", "allocation_info": {"role": "*"}}


class Stream:
    """The answer to one SUBSCRIBE: events, each with its length."""

    def __init__(self, handler, is_split):
        self.handler, self.is_split = handler, is_split
        self.id = str(uuid.uuid4())
        self.lock = threading.Lock()
        self.is_open = True

    def write(self, data):
        with self.lock:
            pieces = [data[i:i + 1] for i in range(len(data))] if self.is_split else [data]
            for piece in pieces:
                try:
                    self.handler.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
                    self.handler.wfile.flush()
                except OSError:
                    self.is_open = False
                    return

    def send(self, event):
        text = json.dumps(event).encode()
        self.write(b"%d\n%s" % (len(text), text))

    def close(self):
        self.is_open = False
        try:
            self.handler.connection.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass


class Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def handle_error(self, request, client_address):
        """Schedulers that are killed leave their connections in the middle of an answer."""
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


class FakeMesos:
    """heartbeat_s: the interval that SUBSCRIBED names. credentials: the value that the header Authorization must have."""

    def __init__(self, port=0, heartbeat_s=15.0, is_split=False, credentials=None, hostname="127.0.0.1"):
        self.heartbeat_s, self.is_split, self.credentials, self.hostname = heartbeat_s, is_split, credentials, hostname
        self.id = str(uuid.uuid4())
        self.lock = threading.RLock()
        self.numbers = itertools.count(1)
        self.leader = None  # "host:port": this master does not lead, and redirects there
        self.is_mute = False  # it sends no heartbeats
        self.refusal = None  # the text of the ERROR that answers each SUBSCRIBE
        self.cut_off = None  # "taken" or "lost": break the connection of the next launch, after or before the master has applied it
        self.calls = []  # every call, in order
        self.frameworks = {}  # id -> FrameworkInfo
        self.removed = set()  # ids
        self.stream = None
        self.tasks = {}  # id -> {"info", "state", "updates": [TaskStatus that is not acknowledged, ...]}
        self.offers = {}  # id -> resources that were offered
        self.refused_until = 0.0
        self.server = Server(("127.0.0.1", port), self._handler())
        self.port = self.server.server_address[1]
        self.is_closed = False
        for target in (self.server.serve_forever, self._run):
            threading.Thread(target=target, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.is_closed = True
        self.server.shutdown()
        self.server.server_close()
        if self.stream:
            self.stream.close()

    # ---- what a test asks for ----

    def calls_of(self, kind):
        with self.lock:
            return [c for c in self.calls if c["type"] == kind]

    def running(self):
        with self.lock:
            return [t["info"] for t in self.tasks.values() if t["state"] == "TASK_RUNNING"]

    def end_task(self, task_id, state, **more):
        """The task ends in this state, for example TASK_LOST."""
        with self.lock:
            self._update(task_id, state, **more)

    def rescind(self):
        """Withdraw all offers. The master sends new offers a moment later."""
        with self.lock:
            for offer in self.offers:
                self._send({"type": "RESCIND", "rescind": {"offer_id": {"value": offer}}})
            self.offers.clear()

    def error(self, text):
        with self.lock:
            self._send({"type": "ERROR", "error": {"message": text}})
            self.end_stream()

    def end_stream(self):
        with self.lock:
            if self.stream:
                self.stream.close()
            self.stream = None
            self.offers.clear()

    def remove_framework(self):
        """As after a TEARDOWN: its tasks are killed, and its id is refused from now on."""
        with self.lock:
            self.removed.update(self.frameworks)
            self.frameworks.clear()
            self.tasks.clear()
            self.end_stream()

    # ---- the master ----

    def _send(self, event):
        if self.stream:
            self.stream.send(event)

    def _run(self):
        """Send heartbeats and offers, and repeat updates that are not acknowledged."""
        next_beat = 0.0
        while not self.is_closed:
            time.sleep(0.05)
            now = time.monotonic()
            with self.lock:
                if self.stream is None or self.is_mute:
                    continue
                if now >= next_beat:
                    next_beat = now + self.heartbeat_s
                    self._send({"type": "HEARTBEAT"})
                if not self.offers and now >= self.refused_until:
                    self._offer()
                for task in self.tasks.values():
                    if task["updates"] and now >= task["sent_at"] + RESEND_S:
                        self._deliver(task)

    def _free(self):
        used = {"cpus": 0.0, "mem": 0.0, "disk": 0.0}
        ports = set()
        for task in self.tasks.values():
            for r in task["info"]["resources"] if task["state"] not in TERMINAL else []:
                if r["type"] == "SCALAR":
                    used[r["name"]] += r["scalar"]["value"]
                else:
                    ports.update(p for one in r["ranges"]["range"] for p in range(one["begin"], one["end"] + 1))
        free = [p for p in range(31000, 32000) if p not in ports]
        ranges = []
        for p in free:
            if ranges and ranges[-1]["end"] == p - 1:
                ranges[-1]["end"] = p
            else:
                ranges.append({"begin": p, "end": p})
        return [scalar("cpus", 4 - used["cpus"]), scalar("disk", 4096 - used["disk"]), scalar("mem", 2048 - used["mem"]),
                {"name": "ports", "type": "RANGES", "ranges": {"range": ranges}, "role": "*", "allocation_info": {"role": "*"}}]

    def _offer(self):
        offer = f"{self.id}-O{next(self.numbers)}"
        self.offers[offer] = self._free()
        framework = next(iter(self.frameworks))
        self._send({"type": "OFFERS", "offers": {"offers": [{
            "id": {"value": offer}, "framework_id": {"value": framework}, "agent_id": {"value": AGENT}, "hostname": self.hostname,
            "url": {"scheme": "http", "address": {"hostname": self.hostname, "ip": "127.0.0.1", "port": 5051}, "path": "/slave(1)"},
            "resources": self.offers[offer], "allocation_info": {"role": "*"},
            "attributes": [{"name": "rack", "type": "TEXT", "text": {"value": "r1"}}, {"name": "level", "type": "SCALAR", "scalar": {"value": 3.0}}]}]}})

    def _status(self, task_id, state, **more):
        return {"task_id": {"value": task_id}, "state": state, "source": "SOURCE_EXECUTOR", "agent_id": {"value": AGENT},
                "executor_id": {"value": task_id}, "timestamp": time.time(),
                "container_status": {"container_id": {"value": str(uuid.uuid4())},
                                     "network_infos": [{"ip_addresses": [{"protocol": "IPv4", "ip_address": "127.0.0.1"}]}]}, **more}

    def _update(self, task_id, state, **more):
        """An agent sends the next update of a task only when the last one is acknowledged."""
        task = self.tasks[task_id]
        task["state"] = state
        task["updates"].append(self._status(task_id, state, uuid=base64.b64encode(uuid.uuid4().bytes).decode(), **more))
        if len(task["updates"]) == 1:
            self._deliver(task)

    def _deliver(self, task):
        task["sent_at"] = time.monotonic()
        self._send({"type": "UPDATE", "update": {"status": task["updates"][0]}})

    # ---- calls ----

    def _subscribe(self, handler, call):
        info = call["subscribe"]["framework_info"]
        wanted = info.get("id", {}).get("value")
        if wanted != call.get("framework_id", {}).get("value"):
            return handler.answer(400, "Failed to validate scheduler::Call: 'framework_id' differs from 'subscribe.framework_info.id'")
        handler.close_connection = True
        stream = Stream(handler, self.is_split)
        handler.send_response(200)
        for name, value in (("Content-Type", "application/json"), ("Transfer-Encoding", "chunked"), ("Mesos-Stream-Id", stream.id)):
            handler.send_header(name, value)
        handler.end_headers()
        with self.lock:
            if wanted in self.removed or self.refusal:
                stream.send({"type": "ERROR", "error": {"message": self.refusal or "Framework has been removed"}})
                stream.close()
                return None
            if self.stream:
                self._send({"type": "ERROR", "error": {"message": "Framework failed over"}})
                self.end_stream()
            framework = wanted or f"{self.id}-{next(self.numbers):04}"
            self.frameworks = {framework: info}
            self.stream = stream
            self.refused_until = 0.0
            self._send({"type": "SUBSCRIBED", "subscribed": {
                "framework_id": {"value": framework}, "heartbeat_interval_seconds": self.heartbeat_s,
                "master_info": {"id": self.id, "ip": 16777343, "port": self.port, "hostname": "127.0.0.1", "version": "1.12.0",
                                "address": {"hostname": "127.0.0.1", "ip": "127.0.0.1", "port": self.port}}}})
        try:
            while handler.connection.recv(1):  # until the scheduler closes the connection
                pass
        except OSError:
            pass
        with self.lock:
            if self.stream is stream:
                self.end_stream()
        return None

    def _refusal(self, handler, call):
        """Return (HTTP status, text) if Mesos would refuse this call, otherwise None."""
        framework = call.get("framework_id", {}).get("value")
        if framework not in self.frameworks:
            return 400, "Framework cannot be found"
        if self.stream is None:
            return 403, "Framework is not subscribed"
        given = handler.headers.get("Mesos-Stream-Id")
        if given != self.stream.id:
            return 400, f"The stream ID '{given}' included in this request didn't match the stream ID currently associated with framework ID '{framework}'"
        return None

    def _accept(self, accept):
        offers = [o["value"] for o in accept["offer_ids"]]
        is_good = all(o in self.offers for o in offers)
        for o in offers:
            self.offers.pop(o, None)
        launched = [t for o in accept.get("operations", []) if o["type"] == "LAUNCH" for t in o["launch"]["task_infos"]]
        for info in launched:
            task_id = info["task_id"]["value"]
            if not is_good:
                status = self._status(task_id, "TASK_LOST", reason="REASON_INVALID_OFFERS", message="Task launched with invalid offers")
                self._send({"type": "UPDATE", "update": {"status": {**status, "source": "SOURCE_MASTER"}}})
                continue
            self.tasks[task_id] = {"info": info, "state": "TASK_STAGING", "updates": [], "sent_at": 0.0}
            self._update(task_id, "TASK_STARTING")
            self._update(task_id, "TASK_RUNNING")
        if not launched:
            self._refuse(accept)

    def _refuse(self, body):
        self.refused_until = time.monotonic() + body.get("filters", {}).get("refuse_seconds", 5.0)

    def _acknowledge(self, ack):
        task = self.tasks.get(ack["task_id"]["value"])
        if task and task["updates"] and task["updates"][0]["uuid"] == ack["uuid"]:
            task["updates"].pop(0)
            if task["updates"]:
                self._deliver(task)
            elif task["state"] in TERMINAL:
                del self.tasks[ack["task_id"]["value"]]

    def _reconcile(self, asked):
        agents = {t["task_id"]["value"]: t.get("agent_id", {}).get("value") for t in asked} or dict.fromkeys(self.tasks)
        for task_id, agent in agents.items():
            known = self.tasks.get(task_id)
            more = {} if known else {"message": "Reconciliation: Task is unknown"}
            state = known["state"] if known else "TASK_GONE" if agent == AGENT else "TASK_UNKNOWN"
            status = self._status(task_id, state, reason="REASON_RECONCILIATION", **more)
            self._send({"type": "UPDATE", "update": {"status": {**status, "source": "SOURCE_MASTER"}}})

    def _take(self, call):
        kind = call["type"]
        if kind == "ACCEPT":
            self._accept(call["accept"])
        elif kind == "DECLINE":
            for o in call["decline"]["offer_ids"]:
                self.offers.pop(o["value"], None)
            self._refuse(call["decline"])
        elif kind == "REVIVE":
            self.refused_until = 0.0
        elif kind == "SUPPRESS":
            self.refused_until = float("inf")
        elif kind == "ACKNOWLEDGE":
            self._acknowledge(call["acknowledge"])
        elif kind == "RECONCILE":
            self._reconcile(call["reconcile"].get("tasks", []))
        elif kind == "KILL" and self.tasks.get(call["kill"]["task_id"]["value"], {}).get("state") not in TERMINAL | {None}:
            self._update(call["kill"]["task_id"]["value"], "TASK_KILLED", message="Command terminated with signal Terminated")

    def _handler(self):
        master = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def log_message(self, *_):
                pass

            def answer(self, status, text="", **headers):
                self.send_response(status)
                for name, value in {**headers, "Content-Length": str(len(text))}.items():
                    self.send_header(name.replace("_", "-"), value)
                self.end_headers()
                self.wfile.write(text.encode())

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                if master.leader:
                    return self.answer(307, Location=f"//{master.leader}{self.path}")
                if self.path != "/api/v1/scheduler":
                    return self.answer(404)
                if master.credentials and self.headers.get("Authorization") != master.credentials:
                    return self.answer(401, WWW_Authenticate='Basic realm="mesos-master-scheduler"')
                call = json.loads(body)
                with master.lock:
                    master.calls.append(call)
                if call["type"] == "SUBSCRIBE":
                    return master._subscribe(self, call)
                with master.lock:
                    refusal = master._refusal(self, call)
                    is_cut = master.cut_off if call.get("accept", {}).get("operations") else None
                    if refusal is None and is_cut != "lost":
                        master._take(call)
                    if is_cut:
                        master.cut_off = None
                        self.close_connection = True
                        return None
                return self.answer(*refusal) if refusal else self.answer(202)

        return Handler
