"""A bad version of a Compose service never replaces a good one, as its visitors see it. Run under with-dockerd."""
import collections
import concurrent.futures
import contextlib
import http.client
import http.server
import itertools
import json
import threading

import cluster
from cluster import check, wait
from differential_kit import Project, build, one_host

SERVE = "mkdir -p /www; echo $$VERSION >/www/index.html; touch /tmp/ready; exec httpd -f -h /www -p {address}"
GOOD = SERVE.format(address="80")
COMMANDS = {
    "exits at once": "exit 1",
    "exits after 3 s": "sleep 3; exit 1",
    "serves for 3 s": f"({GOOD}) & sleep 3; exit 1",
    "never listens": SERVE.format(address="127.0.0.1:80").replace("touch", "true"),
    "starts slowly": f"sleep 6; {GOOD}",
    "missing image": GOOD,
}
Row = collections.namedtuple("Row", "kind restart has_check has_volume replicas")
ALL_ROWS = [Row(*values) for values in itertools.product(COMMANDS, [None, "unless-stopped"], [False, True], [False, True], [1, 2])]
SHORT_ROWS = [Row("exits at once", "unless-stopped", False, True, 1), Row("exits after 3 s", "unless-stopped", False, False, 1),
              Row("never listens", None, False, False, 1), Row("starts slowly", None, False, False, 2), Row("missing image", None, True, True, 1)]

# has_proxy, has_volume, has_check, replicas
FAILING_ROWS = [(False, False, True, 2), (True, True, True, 1)]
ALL_FAILING_ROWS = [*FAILING_ROWS, (False, True, False, 1), (True, False, True, 2)]


def compose(p, *words):
    p.started.add(p.name)
    return p.command(p.muster, "compose", *words)


def write(p, **services):
    p.write("compose.yaml", json.dumps({"services": services, "volumes": {"data": {}}}))


def site(p, row, version, command):
    service = {"image": version, "command": ["sh", "-c", command], "stop_grace_period": "0s", "expose": [80], "deploy": {"replicas": row.replicas},
               "x-muster": {"expose": [{"host": f"{p.name}.test", "protocol": "http"}]}}
    if row.restart:
        service["restart"] = row.restart
    if row.has_check:
        service["healthcheck"] = {"test": "test -e /tmp/ready", "interval": "5s", "retries": 30}
    if row.has_volume:
        service["volumes"] = ["data:/data"]
    return service


def visit(p):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 80, timeout=60)) as connection:
        try:
            connection.request("GET", "/", headers={"Host": f"{p.name}.test"})
            response = connection.getresponse()
            return response.read().decode().strip() if response.status == 200 else f"status {response.status}"
        except (OSError, http.client.HTTPException) as error:
            return repr(error)


@contextlib.contextmanager
def visitors(p):
    """Count the responses of the project's site."""
    seen, done = collections.Counter(), threading.Event()

    def run():
        while not done.wait(0.2):
            seen[visit(p)] += 1

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield seen
    finally:
        done.set()
        thread.join()


def try_row(c, p, row):
    write(p, web=site(p, row, "old", GOOD))
    check(compose(p, "up", "--wait") == 0, "the good version starts", p.said)
    wait(lambda: visit(p) == "old", "the good version serves")
    bad = site(p, row, "new", COMMANDS[row.kind])
    options = []
    if row.kind == "missing image":
        # Without these flags, the CLI refuses the file before the scheduler sees it.
        bad["image"], options = "127.0.0.1:1/missing", ["--force", "--allow-unknown-image"]
    elif row.kind == "never listens":
        bad["x-muster"]["release"] = {"deadlineSeconds": 20}
    write(p, web=bad)
    with visitors(p) as seen:
        status = compose(p, "up", "--wait", *options)
        seen[visit(p)] += 1
    works = row.kind == "starts slowly"
    # On a busy machine, a version that serves for a while can outlast the watch. Then its probation ends it.
    check((status == 0) == works or row.kind == "serves for 3 s", "the exit code tells the result", p.said)
    if row.kind == "never listens":
        check(row.has_check or "nothing listens on port 80" in p.said, "the output names the port", p.said)
        if row.has_volume:
            check(f"muster compose -p {p.name} rollback" in p.said, "a new image stays on its data, and the output names the way back", p.said)
            check(p.command(p.muster, "compose", "-p", p.name, "rollback") == 0, "that command works", p.said)
    final = "new" if works else "old"
    wait(lambda: c.app(f"{p.name}/web")["container"]["docker"]["image"] == final and all(visit(p) == final for _ in range(4)), f"{final} serves after:\n{p.said}")
    # An instance with a volume stops before its successor starts.
    if row.kind == "missing image" or not (row.has_volume or row.kind == "serves for 3 s"):
        check(set(seen) <= {"old", final}, "no request fails", seen, p.said)


def a_version_that_fails_its_requests(c, p, has_proxy, has_volume, has_check, replicas):
    """A maintenance page goes through, and a version that answers with 500 does not."""
    def release(version, status):
        answer = f"while read -r line && [ $${{#line}} -gt 1 ]; do :; done; printf 'HTTP/1.0 {status} X\\r\\n\\r\\n{version}'"
        row = Row(None, "unless-stopped", has_check, has_volume, replicas)
        web = {**site(p, row, "old", 'touch /tmp/ready; exec nc -ll -p 80 -e sh -c "$$ANSWER"'), "init": True, "environment": {"ANSWER": answer}}
        services = {"web": web}
        if has_proxy:
            services["proxy"] = {"image": "old", "command": "nc -ll -p 80 -e nc web 80", "init": True,
                                 "stop_grace_period": "0s", "expose": [80], "depends_on": ["web"], "x-muster": web.pop("x-muster")}
        write(p, **services)
        return compose(p, "up", "--wait")

    check(release("old", 200) == 0, "the good version starts", p.said)
    wait(lambda: all(visit(p) == "old" for _ in range(20)), "the good version serves")
    with visitors(p):
        counted = f"/muster/stats?app=/{p.name}/{'proxy' if has_proxy else 'web'}"
        wait(lambda: (c.get(counted)["totals"]["requests"] or 0) >= 20, "the leader has the requests for the baseline", every=0.5)
        check(release("new", 500) == 1 and "failed nearly all requests" in p.said, "the release fails", p.said)
        wait(lambda: all(visit(p) == "old" for _ in range(4)), f"the old version serves after:\n{p.said}")
        check(release("closed", 503) == 0 and visit(p) == "status 503", "a maintenance page is deployed", p.said)
        check(has_proxy or "To roll back: muster compose rollback" in p.said, "it gets a warning", p.said)


def wait_follows_dockers_health(c, p):
    def health():
        return compose(p, "ps", "--format", "json") == 0 and json.loads(p.said)["Health"]

    def service(retries):
        return {"image": "old", "command": "sleep 600", "stop_grace_period": "0s", "volumes": ["${OUT}:/out"],
                "healthcheck": {"test": "test -e /out/_healthy", "interval": "1s", "retries": retries}}

    write(p, db=service(1000))
    check(compose(p, "up", "-d") == 0 and health() == "starting", "-d returns while the check has retries left", p.said)
    check(compose(p, "up", "--wait", "--wait-timeout", "1") != 0, "--wait does not", p.said)
    p.say("_healthy", "yes")
    check(compose(p, "up", "--wait") == 0 and health() == "healthy", "--wait ends with a healthy service", p.said)
    (p.out / "_healthy").unlink()
    write(p, db=service(1000), sick=service(2))
    check(compose(p, "up", "--wait") == 1 and "sick is unhealthy" in p.said, "--wait fails for an unhealthy service", p.said)
    check(compose(p, "up", "--wait", "db") == 0, "but not if that service is left out", p.said)


def receive_alerts(p):
    bodies = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            bodies.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
            self.send_response(204)
            self.end_headers()

        def log_message(self, *words):
            pass

    server = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    p.write("url", f"http://127.0.0.1:{server.server_port}/")
    check(p.command(p.muster, "alert", "add", "ops", "--kind=slack", "--url-file=url") == 0, "a receiver is added", p.said)
    return bodies


def a_migration_is_never_interrupted(c, p):
    def database(version, migration, **more):
        return {"image": version, "restart": "always", "stop_grace_period": "0s", "volumes": ["data:/data", "${OUT}:/out"],
                "command": ["sh", "-c", f"say log $$VERSION; {migration}; touch /tmp/ready; exec sleep 600"],
                "healthcheck": {"test": "test -e /tmp/ready", "interval": "2s", "retries": 3}, **more}

    alerts, way_back = receive_alerts(p), f"muster compose -p {p.name} rollback"
    write(p, db=database("old", "true"))
    check(compose(p, "up", "--wait") == 0, "the database starts", p.said)
    write(p, db=database("new", "until test -e /out/_done; do sleep 1; done", **{"x-muster": {"release": {"deadlineSeconds": 30}}}))
    check(compose(p, "up", "-d") == 1 and way_back in p.said, "the command fails at the deadline, and names the rollback", p.said)
    wait(lambda: any(way_back in body for body in alerts), "so does an alert", 180)
    check(way_back in json.dumps(c.get("/muster/status")), "so does the status")
    p.say("_done", "yes")
    check(compose(p, "up", "--wait") == 0, "the next up needs no --force", p.said)
    check(p.lines("log") == ["old", "new"], "the new image has started once, and the old one not again", p.lines("log"))
    write(p, db=database("old", "sleep 600", deploy={"update_config": {"failure_action": "rollback"}}))
    check(compose(p, "up", "-d") == 1 and p.lines("log")[2:] == ["old", "new"], "a written policy rolls back", p.lines("log"), p.said)


def a_new_image_keeps_its_files_when_another_service_fails(c, p):
    def release(version, worker, *mounts):
        p.write("settings/version", version)
        common = {"image": version, "restart": "always", "stop_grace_period": "0s"}
        write(p, db={**common, "command": "sh -c 'say log $$VERSION; exec sleep 600'", "volumes": ["./settings:/settings", "${OUT}:/out", *mounts]},
              worker={**common, "command": worker, "volumes": [f"{mount}:ro" for mount in mounts]})
        return compose(p, "up", "--wait")

    check(release("old", "sleep 600") == 0, "the project starts", p.said)
    check(release("new", "false", "data:/data") == 1 and "db keeps its new image" in p.said and "Release 2 is rolled back" in p.said, "the release fails", p.said)
    check(compose(p, "exec", "-T", "worker", "sh", "-c", "echo $VERSION") == 0 and p.said.strip() == "old", "the worker is rolled back", p.said)
    check(compose(p, "exec", "-T", "db", "cat", "/settings/version") == 0 and p.said.strip() == "new", "the database keeps its new files", p.said)
    check(release("new", "sleep 600", "data:/data") == 0, "a fix needs no --force", p.said)
    check(p.lines("log") == ["old", "new"], "the database was never interrupted", p.lines("log"))


def bad_versions_never_replace_good_ones():
    def run(number, test, *more):
        try:
            with Project(f"p{number}", c) as p:
                test(c, p, *more)
        except cluster.Failed as error:
            print(f"{test.__name__} {more}: {error}", flush=True)
            return False
        return True

    tests = [*cluster.if_long((a_migration_is_never_interrupted,), (a_new_image_keeps_its_files_when_another_service_fails,)),
             *((a_version_that_fails_its_requests, *row) for row in (FAILING_ROWS if cluster.IS_SHORT else ALL_FAILING_ROWS)),
             (wait_follows_dockers_health,), *((try_row, row) for row in (SHORT_ROWS if cluster.IS_SHORT else ALL_ROWS))]
    with one_host() as c, concurrent.futures.ThreadPoolExecutor(4) as pool:
        for version in "old", "new":
            build(version, "-", f"FROM probe\nENV VERSION={version}\n")
        results = [future.result() for future in [pool.submit(run, number, *test) for number, test in enumerate(tests)]]
        check(all(results), f"{results.count(False)} of {len(results)} cases fail")


if __name__ == "__main__":
    cluster.main(bad_versions_never_replace_good_ones)
