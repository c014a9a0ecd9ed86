"""The driver of a scheduler in plain Python. It follows the rules of Mesos' driver library, including the rules that are inconvenient for a master:
it ignores messages from any other master than its own, and it never notices that a connection has ended."""
import hashlib
import hmac
import queue
import time
import uuid

from cluster import Failed, check
from libprocess import Process

AUTHENTICATEE = "crammd5-authenticatee(1)"


def resources(cpus=0.1, mem=32):
    return [{"name": name, "type": "SCALAR", "scalar": {"value": value}} for name, value in (("cpus", cpus), ("mem", mem))]


def task(agent_id, name, **how):
    return {"name": name, "task_id": {"value": name}, "slave_id": agent_id, "resources": resources(), **(how or {"command": {"value": "sleep 1000"}})}


class Driver:
    def __init__(self, port, ip="127.0.0.1", tls=None, name=None, own_port=0, **info):
        """port: of the master. info: members of FrameworkInfo."""
        self.process = Process(name or f"scheduler-{uuid.uuid4()}", ip, own_port, tls)
        self.process.names.add(AUTHENTICATEE)
        self.master = f"master@127.0.0.1:{port}"
        self.info = {"user": "root", "name": "v0 test", "failover_timeout": 600, "checkpoint": True, **info}
        self.force = "id" in info
        self.acknowledges = True
        self.seen = []  # all messages that it has accepted
        self.offers, self.agent_addresses = {}, {}
        self.states = {}  # of each task, the newest last
        self.is_registered, self.error = False, None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.close()

    # ---- sending ----

    def call(self, kind, **body):
        call = {"type": kind, **({"framework_id": self.info["id"]} if "id" in self.info else {})}
        self.process.send(self.master, "Call", {**call, kind.lower(): body} if body or kind == "RECONCILE" else call)

    def subscribe(self):
        self.call("SUBSCRIBE", framework_info=self.info, offer_constraints={}, **({"force": self.force} if "id" in self.info else {}))

    def register(self):
        """Repeat SUBSCRIBE until the master answers, as the library does. Returns the error, or None."""
        self.is_registered, self.error = False, None
        self.offers.clear()
        end = time.monotonic() + 60
        while not self.is_registered and self.error is None:
            check(time.monotonic() < end, "the master answers SUBSCRIBE")
            self.subscribe()
            while not self.is_registered and self.error is None and self.next(1):
                pass
        return self.error

    def sign_in(self, principal, secret):
        """Returns the type of the master's last message."""
        helper = self.process.address_of(AUTHENTICATEE)

        def step(to, kind, body):
            self.process.send(to, kind, body, sender=helper)
            count = len(self.seen)
            return self.until(lambda: next((m for m in self.seen[count:] if m.to == AUTHENTICATEE), None), f"an answer to {kind}")
        offer = step(self.master, "AuthenticateMessage", {"pid": self.process.address})
        check(offer.body == {"mechanisms": ["CRAM-MD5"]}, "the master offers CRAM-MD5", offer)
        self.challenge = step(offer.sender, "AuthenticationStartMessage", {"mechanism": "CRAM-MD5", "data": b""}).body["data"]
        proof = hmac.new(secret.encode(), self.challenge, hashlib.md5).hexdigest()
        return step(offer.sender, "AuthenticationStepMessage", {"data": f"{principal} {proof}".encode()}).kind

    def launch(self, *names, **how):
        offer = self.offer()
        del self.offers[offer["id"]["value"]]
        launch = {"type": "LAUNCH", "launch": {"task_infos": [task(offer["slave_id"], name, **how) for name in names]}}
        self.call("ACCEPT", offer_ids=[offer["id"]], operations=[launch], filters={"refuse_seconds": 0})

    def send_data(self, agent_id, executor, data):
        """Straight to the agent, if an offer has named its address."""
        body = {"slave_id": agent_id, "executor_id": {"value": executor}, "data": data}
        if self.agent_addresses.get(agent_id["value"]):
            self.process.send_once(self.agent_addresses[agent_id["value"]], "FrameworkToExecutorMessage", {**body, "framework_id": self.info["id"]})
        else:
            self.call("MESSAGE", **body)

    # ---- receiving ----

    def next(self, seconds=60):
        """Take one message. False: none has come."""
        try:
            m = self.process.receive(seconds)
        except queue.Empty:
            return False
        is_for_all = m.kind in ("FrameworkErrorMessage", "ExecutorToFrameworkMessage") or m.to == AUTHENTICATEE
        if m.kind != "exited" and (is_for_all or m.sender == self.master):
            self.seen.append(m)
            self.take(m.kind, m.body)
        return True

    def take(self, kind, body):
        if kind in ("FrameworkRegisteredMessage", "FrameworkReregisteredMessage"):
            self.info["id"], self.is_registered, self.force = body["framework_id"], True, False
        elif kind == "ResourceOffersMessage":
            check(len(body["offers"]) == len(body["pids"]), "each offer has an address", body)
            for offer, address in zip(body["offers"], body["pids"]):
                self.offers[offer["id"]["value"]] = offer
                self.agent_addresses[offer["slave_id"]["value"]] = address
        elif kind == "RescindResourceOfferMessage":
            self.offers.pop(body["offer_id"]["value"], None)
        elif kind == "FrameworkErrorMessage":
            self.error = body["message"]
        elif kind == "StatusUpdateMessage":
            update = body["update"]
            check(("uuid" in update) == ("pid" in body), "an update has both a uuid and a pid, or neither", body)
            self.states.setdefault(update["status"]["task_id"]["value"], []).append(update["status"]["state"])
            if self.acknowledges and "uuid" in update:
                self.call("ACKNOWLEDGE", slave_id=update["slave_id"], task_id=update["status"]["task_id"], uuid=update["uuid"])

    def until(self, condition, what):
        """Take messages until the condition holds, and return its value."""
        end = time.monotonic() + 60
        while not (value := condition()):
            if not self.next(max(end - time.monotonic(), 0.01)):
                raise Failed(f"not seen: {what}\n  states: {self.states}\n  last messages: {self.seen[-5:]}")
        return value

    def state(self, name, wanted):
        self.until(lambda: self.states.get(name, [])[-1:] == [wanted], f"{name} is {wanted}")

    def offer(self):
        """Wait for an offer with more than one CPU. Resources that a task has just released may come as an offer of their own."""
        def is_large(offer):
            return any(r["name"] == "cpus" and r["scalar"]["value"] > 1 for r in offer["resources"])
        return self.until(lambda: next(filter(is_large, self.offers.values()), None), "a large offer")

    def catch_up(self):
        """Wait until the master has handled all calls so far, and receive all messages that it has sent until then."""
        name = f"nobody-{uuid.uuid4()}"
        self.call("KILL", task_id={"value": name})
        self.until(lambda: self.states.pop(name, None), "the answer about an unknown task")
        self.seen.pop()

    def kinds(self):
        return [m.kind for m in self.seen]
