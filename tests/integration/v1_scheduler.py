"""A scheduler for Mesos' v1 HTTP API in plain Python. It uses only what Mesos documents about the API: one POST with SUBSCRIBE
opens a stream of events in RecordIO format, and each other call is a POST of its own."""
import base64
import http.client
import json
import queue
import threading
import time
import urllib.parse


class Refused(Exception):
    """The master has answered with an error. args: status, text."""


class Scheduler:
    def __init__(self, address, password=None, **info):
        """password: "name:secret", to sign in. info: members of FrameworkInfo."""
        self.address = address
        self.headers = {"Content-Type": "application/json", "Accept": "application/json"}
        if password:
            self.headers["Authorization"] = "Basic " + base64.b64encode(password.encode()).decode()
        self.info = {"user": "root", "name": "test", "capabilities": [{"type": "PARTITION_AWARE"}], **info}
        self.events = queue.Queue()
        self.offers = {}
        self.states = {}  # of each task, the newest last
        self.seen = []  # all events
        self.acknowledges = True
        self.connection = self.stream_id = self.answer = None

    # ---- HTTP ----

    def connect(self):
        return http.client.HTTPConnection(self.address, timeout=60)

    def post(self, call, headers):
        """Send a call to the leading master. Returns the connection and the answer."""
        path = "/api/v1/scheduler"
        for _ in range(5):
            connection = self.connect()
            connection.request("POST", path, json.dumps(call), {**self.headers, **headers})
            answer = connection.getresponse()
            if answer.status != 307:
                return connection, answer
            place = urllib.parse.urlsplit(urllib.parse.urljoin(f"http://{self.address}{path}", answer.getheader("Location")))
            connection.close()
            self.address, path = place.netloc, place.path
        raise Refused(307, "too many redirects")

    def subscribe(self, **more):
        """Open the stream, and read it in a thread."""
        call = {"type": "SUBSCRIBE", "subscribe": {"framework_info": self.info, **more}}
        if "id" in self.info:
            call["framework_id"] = self.info["id"]
        self.connection, self.answer = self.post(call, {})
        if self.answer.status != 200:
            raise Refused(self.answer.status, self.answer.read().decode())
        self.stream_id = self.answer.getheader("Mesos-Stream-Id")
        self.events = queue.Queue()
        self.offers = {}
        threading.Thread(target=self.read, args=(self.answer, self.events), daemon=True).start()
        first = self.next()
        if first["type"] == "SUBSCRIBED":
            self.info["id"] = first["subscribed"]["framework_id"]
        return first

    @staticmethod
    def read(answer, events):
        try:
            while True:
                length = b""
                while not length.endswith(b"\n"):
                    byte = answer.read(1)
                    if not byte:
                        events.put(None)
                        return
                    length += byte
                events.put(json.loads(answer.read(int(length))))
        except (OSError, ValueError, http.client.HTTPException, AttributeError):
            events.put(None)

    def call(self, kind, **body):
        call = {"type": kind, "framework_id": self.info["id"]}
        if body:
            call[kind.lower()] = body
        connection, answer = self.post(call, {"Mesos-Stream-Id": self.stream_id})
        text = answer.read().decode()
        connection.close()
        if answer.status not in (200, 202):
            raise Refused(answer.status, text)
        return answer.status

    # ---- events ----

    def next(self, seconds=60):
        """The next event. None: the stream has ended."""
        event = self.events.get(timeout=seconds)
        if event is None:
            return None
        self.seen.append(event)
        if event["type"] == "OFFERS":
            self.offers.update({o["id"]["value"]: o for o in event["offers"]["offers"]})
        elif event["type"] == "RESCIND":
            self.offers.pop(event["rescind"]["offer_id"]["value"], None)
        elif event["type"] == "UPDATE":
            status = event["update"]["status"]
            self.states.setdefault(status["task_id"]["value"], []).append(status["state"])
            if self.acknowledges and "uuid" in status:
                assert len(base64.b64decode(status["uuid"])) == 16
                self.call("ACKNOWLEDGE", agent_id=status["agent_id"], task_id=status["task_id"], uuid=status["uuid"])
        return event

    def ended(self):
        """Wait for the end of the stream."""
        while self.next() is not None:
            pass

    def until(self, condition, what, seconds=60):
        """Read events until the condition holds, and return its value."""
        end = time.monotonic() + seconds
        while not condition():
            left = end - time.monotonic()
            try:
                event = self.next(max(left, 0.01))
            except queue.Empty:
                event = None
            if event is None:
                raise AssertionError(f"not seen: {what}\n  states: {self.states}\n  last events: {self.seen[-5:]}")
        return condition()

    def event(self, kind, seconds=60):
        """The next event of this type."""
        count = len(self.seen)
        return self.until(lambda: next((e for e in self.seen[count:] if e["type"] == kind), None), kind, seconds)

    def state(self, task, *wanted, seconds=60):
        return self.until(lambda: next((s for s in self.states.get(task, [])[-1:] if s in wanted), None), f"{task} in {wanted}", seconds)

    # ---- tasks ----

    def offer(self):
        """Wait for an offer with more than one CPU. Resources that a task has just released may come as an offer of their own."""
        def is_large(offer):
            return any(r["name"] == "cpus" and r["scalar"]["value"] > 1 for r in offer["resources"])
        return self.until(lambda: next((o for o in self.offers.values() if is_large(o)), None), "a large offer")

    def accept(self, offer, *operations, refuse_seconds=0):
        del self.offers[offer["id"]["value"]]
        return self.call("ACCEPT", offer_ids=[offer["id"]], operations=list(operations), filters={"refuse_seconds": refuse_seconds})

    def step_back(self):
        """Leave all resources to other frameworks, until this scheduler subscribes again."""
        self.call("SUPPRESS")
        if self.offers:
            self.call("DECLINE", offer_ids=[o["id"] for o in self.offers.values()])
            self.offers.clear()

    def launch(self, *names, command="sleep 1000", **more):
        offer = self.offer()
        tasks = [task(offer, name, command, **more) for name in names]
        self.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": tasks}})


def scalar(name, value):
    return {"name": name, "type": "SCALAR", "scalar": {"value": value}}


def task(offer, name, command, **more):
    return {"name": name, "task_id": {"value": name}, "agent_id": offer["agent_id"], "resources": [scalar("cpus", 0.1), scalar("mem", 32)],
            "command": {"value": command}, **more}
