"""No request of an allowed size ends a master that has 512 MiB of address space.

Each body is the most expensive one of its kind that stays within the limits of docs/reference/limits.md, or is just beyond one of them."""
import contextlib
import gzip
import json
import pathlib
import re
import tempfile
import urllib.parse

import cluster
import v1_scheduler
from cluster import check, request, wait

BYTES, OBJECTS, VALUES, AGENT_BYTES, AGENT_VALUES = 8 << 20, 512 << 10, 1 << 20, 64 << 20, 3 << 20
TASKS = 65536
SPARE = 20  # for the members around a list
HAS_SANITIZER = b"__asan_init" in pathlib.Path(cluster.MUSTER).read_bytes()  # it reserves terabytes of address space
PROTOBUF = {"Content-Type": "application/x-protobuf"}


class Master(contextlib.ExitStack):
    def __init__(self, *flags):
        super().__init__()
        self.flags = flags

    def __enter__(self):
        directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="muster-it-")))
        (directory / "users").write_text("ann secret\n")
        (directory / "users").chmod(0o600)
        self.port, self.api = cluster.free_ports(2)
        limit = () if HAS_SANITIZER else ("prlimit", f"--as={512 << 20}")
        self.process = cluster.Process(["master", "--ip=127.0.0.1", f"--port={self.port}", f"--marathon_port={self.api}", f"--work_dir={directory}",
                                        f"--http_credentials={directory}/users", "--open_cluster", *self.flags],
                                       directory / "log", limit).start()
        self.callback(self.process.kill)
        wait(self.answers, "the master answers")
        return self

    def answers(self):
        with contextlib.suppress(OSError):
            return request(self.api, "GET", "/v2/deployments")[0] == 200

    def send(self, port, path, body, want, text="", method="POST", headers=None):
        try:
            status, _, answer = request(port, method, path, body, headers, timeout=300)
        except OSError as error:
            status, answer = 0, error
        check(status == want and text in str(answer), f"{path} answers {want} to {body[:100]!r}", status, str(answer)[:500], self.process.log.read_text()[-1000:])
        # The master survives some failed allocations, so a right answer alone does not show that the request fits.
        peak = int(re.search(r"VmPeak:\s+(\d+)", pathlib.Path(f"/proc/{self.process.popen.pid}/status").read_text())[1]) >> 10
        check(HAS_SANITIZER or peak < 500, f"{body[:300]!r} leaves some of the 512 MiB free", peak)


def many(item, count):
    return item + f",{item}" * (count - 1)


def numbered(item, count):
    return ",".join(item % f"{i:x}" for i in range(count))


def largest_tree():
    """Members with objects need the most memory, and then members with strings."""
    return "{" + numbered('"%s":{}', OBJECTS - SPARE) + "," + numbered('"_%s":""', (BYTES - 11 * OBJECTS) // 12 - 100) + "}"


def a_body_beyond_a_limit_of_values_is_refused_on_every_route():
    with Master() as m:
        for items, text in ((many("{}", OBJECTS), "more than 524288 objects and lists"), (many("0", VALUES), "more than 1048576 values")):
            body = f"[{items}]"
            for path in ("/v2/apps", "/v2/pods", "/v2/groups", "/v2/tasks/delete", "/v1/apps/start"):
                m.send(m.api, path, body, 400, text)
            m.send(m.api, "/v2/apps", gzip.compress(body.encode("utf-16")), 400, text, headers={"Content-Encoding": "gzip"})
            m.send(m.api, "/muster/operator", body, 400, text)
            for path in ("/api/v1", "/api/v1/scheduler", "/quota", "/maintenance/schedule", "/machine/down"):
                m.send(m.port, path, body, 400, text)
            m.send(m.port, "/reserve", "slaveId=a&resources=" + urllib.parse.quote(body, safe="[]{},"), 400, text)
        m.send(m.port, "/api/v1", b"\xf8\x07\x00" * (VALUES + 1), 400, "1048576 other fields", headers=PROTOBUF)


def a_route_without_sign_in_takes_only_small_bodies():
    with Master() as m:
        body = b"[]".ljust(64 << 10)
        for pack, headers in ((bytes, None), (gzip.compress, {"Content-Encoding": "gzip"})):
            m.send(m.api, "/muster/session", pack(body), 400, "The body must be", headers=headers)
            m.send(m.api, "/muster/session", pack(body + b" "), 413, "at most 65536 bytes", headers=headers)


def the_largest_trees_fit():
    with Master() as m:
        tree = largest_tree()
        m.send(m.port, "/api/v1", tree, 400, "type")
        m.send(m.port, "/api/v1", b"\xf8\x07\x00" * VALUES, 400, "type", headers=PROTOBUF)


def the_largest_calls_of_a_framework_fit():
    """The master answers each task with an update."""
    def ids(count):
        return [{"value": f"{i:x}"} for i in range(count)]

    def accept(count):
        tasks = [{"name": "", "task_id": i, "agent_id": i} for i in ids(count)]
        return "ACCEPT", {"offer_ids": ids(1), "operations": [{"type": "LAUNCH", "launch": {"task_infos": tasks}}]}

    def reconcile(count):
        return "RECONCILE", {"tasks": [{"task_id": i} for i in ids(count)]}
    with Master() as m:
        for (kind, members), want in ((reconcile(TASKS + 1), 400), (accept(TASKS + 1), 400), *cluster.if_long((reconcile(TASKS), 202)), (accept(TASKS), 202)):
            s = v1_scheduler.Scheduler(f"127.0.0.1:{m.port}")
            s.read = lambda answer, events: events.put(json.loads(answer.read(int(answer.readline()))))  # only SUBSCRIBED
            s.subscribe()
            call = json.dumps({"type": kind, "framework_id": s.info["id"], kind.lower(): members})
            m.send(m.port, "/api/v1/scheduler", call, want, "More than 65536 tasks" if want == 400 else "", headers={"Mesos-Stream-Id": s.stream_id})
            check(m.answers(), f"the master survives {kind}")
            s.answer.close()
            s.connection.close()


def the_largest_definitions_fit():
    """Long ids, defaults and the dependencies of groups make definitions much larger than their request."""
    name, too_large = "g" * 200, "larger than 32 MiB"
    with Master("--registry=in_memory") as m:
        def group(want, text, members):
            m.send(m.api, "/v2/groups", '{"id":"/%s",%s}' % (name, members), want, text)
            if want == 201:
                m.send(m.api, f"/v2/groups/{name}?force=true", "", 200, method="DELETE")

        def apps(members, count):
            return '"apps":[%s]' % numbered('{"id":"%%s","cmd":"x",%s}' % members, count)
        if not cluster.IS_SHORT:
            group(422, "error.path.missing", '"apps":[%s]' % many("{}", OBJECTS - SPARE))
            group(422, "error.path.missing", '"pods":[%s]' % numbered('{"id":"%%s","containers":[%s]}' % many("{}", 64), OBJECTS // 67))
            group(422, too_large, apps('"ports":[]', 200000))
            group(422, "over the limit of 1048576", apps('"ports":[]', 35000))
            group(422, too_large, '"groups":[%s]' % numbered('{"id":"%s"}', OBJECTS - SPARE))
            group(201, "", '"groups":[%s]' % numbered('{"id":"%s"}', 40000))
            group(201, "", '"dependencies":[%s],%s' % (many('"/a"', 600), apps('"ports":[]', 1000)))
            group(422, too_large, apps('"dependencies":[%s]' % many('"b"', VALUES - SPARE), 1))
            group(422, too_large, apps('"healthChecks":[%s]' % many("{}", 64), 2400))
            group(201, "", apps('"uris":[%s]' % many('"a"', 1000), 480))
            group(422, too_large, apps('"uris":[%s]' % many('"a"', VALUES - SPARE), 1))
        group(422, too_large, '"dependencies":[%s],%s' % (many('"/a"', 10000), apps('"ports":[]', 10000)))
        group(201, "", apps('"healthChecks":[%s]' % many("{}", 64), 700))
        group(422, "over the limit of 1048576", apps('"tty":' + largest_tree(), 1))


def the_largest_reports_of_an_agent_fit():
    with Master() as m:
        def report(text, *records):
            m.send(m.port, "/api/v1/agent-link", "".join(f"{len(record)}\n{record}" for record in records), 400, text)
        padded = '{"type":"PONG","%s":[%s],"x":"%s"}'
        report("more than 3145728 values", padded % ("roles", many("0", AGENT_BYTES // 2 - 100), ""))
        for member, items, text in (("roles", many('""', AGENT_VALUES - 100), "opens with"), ("statuses", many("{}", AGENT_VALUES // 25 - 10), "opens with"),
                                    ("offer_ids", many('"a"', AGENT_VALUES - 100), "refused"), ("checks", many("0", AGENT_VALUES - 100), "refused")):
            report(text, padded % (member, items, "x" * (AGENT_BYTES - len(items) - 100)))
            if cluster.IS_SHORT:
                return
        report("opens with", *['{"type":"PONG"}'] * (AGENT_VALUES // 26))
        report("refused", '{"a":[%s,' % many("[]", AGENT_VALUES - 100))


def a_group_of_10000_ordinary_apps_is_accepted():
    app = {"cmd": "exec ./server --port $PORT0", "instances": 0, "cpus": 0.1, "mem": 64, "env": {f"VARIABLE_{i}": "value" for i in range(10)}, "labels": {"team": "shop"},
           "healthChecks": [{"protocol": "MESOS_HTTP", "path": "/health"}], "constraints": [["hostname", "UNIQUE"]], "dependencies": ["/db"]}
    with Master("--registry=in_memory") as m:
        m.send(m.api, "/v2/groups", json.dumps({"id": "/g", "apps": [{"id": f"a{i}", **app} for i in range(10000)]}), 201)


if __name__ == "__main__":
    OF_MEMORY = () if HAS_SANITIZER else (the_largest_trees_fit, the_largest_calls_of_a_framework_fit, the_largest_definitions_fit, the_largest_reports_of_an_agent_fit)
    cluster.main(a_body_beyond_a_limit_of_values_is_refused_on_every_route, a_route_without_sign_in_takes_only_small_bodies, a_group_of_10000_ordinary_apps_is_accepted, *OF_MEMORY)
