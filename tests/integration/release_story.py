"""Good and bad releases on three hosts under load, each also with a failover in its middle. Run under with-dockerd and with-zookeeper 1."""
import concurrent.futures
import contextlib
import http.server
import json
import threading

import cluster
from cluster import check, wait
from services_kit import PATIENT, WEB, Client, ThreeHosts, no_request_fails

CONFIG = """daemon off; master_process off; pid nginx.pid; events {{}}
http {{ access_log off; keepalive_requests 1000000;
  server {{ listen PORT; location = /health {{ return {health}; }} location / {{ return {status} "TASK {name}"; }} }} }}
"""
PREPARE = 'sed "s/PORT/$PORT0/; s/TASK/$MESOS_TASK_ID/" template > nginx.conf; '
NGINX = '/usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf'


def write(c, name, health=200, release=(), status=200, **members):
    """Write the files of a version. Its instances answer with its name."""
    folder = c.dir / "git"
    folder.mkdir(exist_ok=True)
    (folder / "nginx.conf").write_text(CONFIG.format(name=name, health=health, status=status))
    (folder / "web.json").write_text(json.dumps({
        **WEB, "cmd": f"{PREPARE}exec {NGINX}", "files": [{"path": "template", "from": "./nginx.conf"}], "constraints": [["hostname", "GROUP_BY"]],
        "healthChecks": [{"protocol": "HTTP", "path": "/health", **PATIENT}], "release": {"canary": 1, "watchSeconds": 1, **dict(release)}, **members}))
    return str(folder)


def instances(c):
    return {task["id"] for task in c.tasks("shop/web")}


def names(answers):
    return {answer.split()[1] for answer in answers}


@contextlib.contextmanager
def applying(c, folder, status):
    """Run `muster apply` beside the block."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        command = pool.submit(c.muster, "apply", "-f", folder, status=status)
        yield command
        command.result()


def a_good_release_succeeds(c, fails_over):
    name, old = f"good{fails_over:d}", instances(c)
    folder = write(c, name, release={"promote": "manual"} if fails_over else {})
    check(name in c.muster("diff", "-f", folder, status=7), "the diff shows the changed line of the file")
    with no_request_fails(c) as flows, applying(c, folder, 0):
        if fails_over:
            wait(lambda: name in names(flows()), "the canary gets requests")
            c.fail_over()
            now = instances(c)
            check(old < now and len(now) == 4, "the old instances and the canary wait for the promotion", old, now)
            c.muster("deployment", "promote", c.get("/v2/deployments")[0]["id"])
    check(len(instances(c)) == 3 and not instances(c) & old, "all instances are new", instances(c))
    check(len(c.muster("apply", "-f", folder).splitlines()) == 1, "the same files change nothing")


def rolls_back(c, folder, fails_over, *texts, crashes=0, then=lambda flows: None):
    """Returns the names of the versions that have answered requests."""
    old, before = instances(c), c.get("/v2/apps/shop/web?embed=app.muster")["app"]["files"]
    with no_request_fails(c, crashes) as flows:
        with applying(c, folder, 1) as command:
            if fails_over:
                wait(lambda: instances(c) - old or command.done(), "the canary starts")
                c.fail_over()
            then(flows)
        c.wait_quiet()
        answers = flows()
    check(instances(c) == old, "the old instances have run all the time", old, instances(c))
    check(c.get("/v2/apps/shop/web?embed=app.muster")["app"]["files"] == before, "the definition is the old one")
    for text in texts:
        check(text in command.result(), f"apply says {text!r}", command.result())
        wait(lambda: text in c.muster("app", "show", "/shop/web"), f"the app keeps {text!r}")
    return names(answers)


def an_unhealthy_release_rolls_back(c, fails_over):
    folder = write(c, "unhealthy", health=500, release={"deadlineSeconds": 5})
    check("unhealthy" not in rolls_back(c, folder, fails_over, "deadline"), "an unhealthy canary gets no request")


def a_release_that_crashes_after_ten_seconds_rolls_back(c, fails_over):
    def let_it_crash(flows):
        wait(lambda: "crash" in names(flows()), "the canary has its share of the requests")
        gate.touch()
    gate = c.dir / f"crash{fails_over:d}"
    command = f"{PREPARE}{NGINX} & sleep 10; until [ -e {gate} ]; do sleep 0.1; done; kill -KILL $!; echo the pool is $((6 * 7)) short >&2; exit 3"
    folder = write(c, "crash", release={"watchSeconds": 120}, cmd=command)
    rolls_back(c, folder, fails_over, "status 3", "the pool is 42 short", crashes=1, then=let_it_crash)


def a_release_without_its_image_rolls_back(c, fails_over):
    class Empty(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = b"{}" if self.path == "/v2/" else b'{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}'
            self.send_response(200 if self.path == "/v2/" else 404)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    # The registry answers only after the failover, so the release cannot end earlier.
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Empty) as registry:
        image = f"127.0.0.1:{registry.server_port}/shop/web:missing"
        folder = write(c, "missing", container={"type": "DOCKER", "docker": {"image": image}}, constraints=[])
        rolls_back(c, folder, fails_over, image, then=lambda _: threading.Thread(target=registry.serve_forever, daemon=True).start())
        registry.shutdown()


def failing_requests_only_warn_if_the_definition_says_so(c):
    def verdict():
        return json.loads(c.muster("app", "versions", "/shop/web", "--json"))["details"][0].get("traffic", {}).get("verdict")

    client = Client(c.agents[1].ip, 8000, False)
    client.start()
    try:
        with applying(c, write(c, "broken", status=500, release={"promote": "manual", "traffic": {"action": "warn"}}), 0) as command:
            wait(lambda: verdict() == "worse", "the canary is judged", every=0.3)
            c.muster("deployment", "promote", "/shop/web")
    finally:
        client.over.set()
        client.join()
    check("Warning: /shop/web: The new instances perform worse" in command.result(), "apply ends with the evidence", command.result())


def releases():
    with ThreeHosts() as c:
        c.muster("apply", "-f", write(c, "first"))
        c.wait_hosts()
        for fails_over in *cluster.if_long(False), True:
            a_good_release_succeeds(c, fails_over)
            an_unhealthy_release_rolls_back(c, fails_over)
            a_release_that_crashes_after_ten_seconds_rolls_back(c, fails_over)
            a_release_without_its_image_rolls_back(c, fails_over)
        failing_requests_only_warn_if_the_definition_says_so(c)


if __name__ == "__main__":
    cluster.main(releases)
