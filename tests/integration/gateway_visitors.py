"""What visitors get from gateways: one version during a release, and answers over IPv6. It runs only in a network namespace of its own."""
import collections
import concurrent.futures
import contextlib
import http.client
import http.cookies
import itertools
import os
import subprocess
import threading

import cluster
from cluster import Cluster, Process, check, wait
from services_kit import PATIENT, SMALL

# Each version has only its own script. The first instance of a version starts at once, and the others when the test lets them.
NGINX = """mkdir $GATE.first || until [ -e $GATE ]; do sleep 0.1; done
cat > nginx.conf <<END
daemon off; master_process off; pid nginx.pid; events {}
http { access_log off; default_type text/html; add_header X-Instance $MESOS_TASK_ID always; server { listen $PORT0;
  location / { return 404; }
  location = / { add_header Set-Cookie own=1; add_header Cache-Control max-age=60; return 200 $V; }
  location = /app-$V.js { return 200 $V; }
  location = /data { default_type application/json; return 200 $V; }
  location = /prices { default_type application/json; add_header Cache-Control public; return 200 $V; }
  location = /fault { return 500 $V; }
  location = /client { return 200 \\$http_x_forwarded_for; } } }
END
exec /usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf"""
HOST, GATEWAYS = "shop.example.org", (("127.0.0.1", 80), ("127.0.0.2", 81))
PAGE, PART = {"Accept": "text/html,*/*"}, {"Accept": "*/*", "Referer": f"http://{HOST}/"}
V4, V6 = "192.0.2.1", "2001:db8::1"
Answer = collections.namedtuple("Answer", "status text headers")


def get(path, headers=None, at=GATEWAYS[0], host=HOST):
    with contextlib.closing(http.client.HTTPConnection(*at, timeout=60)) as link:
        link.request("GET", path, headers={"Host": host, **(headers or {})})
        answer = link.getresponse()
        return Answer(answer.status, answer.read().decode(), answer.headers)


def status_at(at, host=HOST):
    with contextlib.suppress(OSError):
        return get("/client", at=at, host=host).status


class Browser:
    """Keeps cookies, and sends each request to the other gateway. A plain one does not say what its requests are for."""

    def __init__(self, is_plain=False):
        self.jar, self.gateways, self.is_plain = http.cookies.SimpleCookie(), itertools.cycle(GATEWAYS), is_plain

    def get(self, path, kind=PART):
        cookies = "; ".join(f"{name}={cookie.value}" for name, cookie in self.jar.items())
        answer = get(path, {"Cookie": cookies, **({} if self.is_plain else kind)}, next(self.gateways))
        for line in answer.headers.get_all("Set-Cookie", []):
            self.jar.load(line)
        return answer

    def load(self):
        """The page's version, and the status of its script."""
        page = self.get("/", PAGE)
        check(page.status == 200, "the page comes", page)
        return page.text, self.get(f"/app-{page.text}.js").status


def definition(c, version, is_held=False, **more):
    if not is_held:
        (c.dir / version).touch()
    return {**SMALL, "id": "/web", "cmd": NGINX, "instances": 2, "env": {"V": version, "GATE": str(c.dir / version)}, "portDefinitions": [{"name": "http"}],
            "healthChecks": [{"protocol": "HTTP", "path": "/", **PATIENT}], "expose": [{"port": "http", "host": HOST}], **more}


def release(c, version, **more):
    return c.accepted("PUT", "/v2/apps/web", definition(c, version, **more))["deploymentId"]


def wait_versions(*versions):
    for at in GATEWAYS:
        wait(lambda: status_at(at) == 200 and {get("/", at=at).text for _ in range(8)} == set(versions), f"the gateway serves {versions}")


def wait_no_cookie():
    for at in GATEWAYS:
        wait(lambda: get("/", at=at).headers.get_all("Set-Cookie") == ["own=1"], "only the app's cookie is set")
        check(get("/", at=at).headers.get_all("Cache-Control") == ["max-age=60"], "the app alone decides about caches")


def muster(c, *words):
    return subprocess.run([cluster.MUSTER, *words], env={**os.environ, "MUSTER_URL": f"127.0.0.1:{c.api}"}, capture_output=True, text=True, timeout=120, check=True).stdout


def each_stays(browsers, *versions):
    """Returns the browsers of each version."""
    found = collections.defaultdict(list)
    for browser in browsers:
        loads = {browser.load() for _ in range(4)}
        version, status = min(loads)
        check(len(loads) == 1 and status == 200, "a browser stays with one version, and finds its scripts", loads)
        check({browser.get("/data").text for _ in range(4)} == {version}, "the page's requests reach its version")
        found[version].append(browser)
    check(set(found) == set(versions), "each version has visitors", list(found))
    return found


@contextlib.contextmanager
def browsing(browsers, leaving):
    """Only a page of the version that leaves may miss its script, because its last instance does not leave both gateways at once.
    That can happen many times, because each request goes to the other gateway, and nothing limits the lag between them."""
    done = threading.Event()

    def browse():
        missed = []
        while not done.wait(0.05):
            missed += [(i, load) for i, browser in enumerate(browsers) if (load := browser.load())[1] != 200]
        return missed
    with concurrent.futures.ThreadPoolExecutor() as pool:
        result = pool.submit(browse)
        try:
            yield
        finally:
            done.set()
        missed = result.result()
        check(all(load == (leaving, 404) for _, load in missed), "no other request fails", missed)


def a_canary_keeps_its_visitors_and_gets_its_share(c, second, browsers):
    (c.dir / "b.first").mkdir()
    deployment = release(c, "b", is_held=True, release={"canary": 1, "promote": "manual", "watchSeconds": 0, "traffic": {"action": "warn"}})
    for at in GATEWAYS:
        wait(lambda: len(get("/", at=at).headers.get_all("Set-Cookie")) == 2, "the cookie comes before the canary")
    check({browser.load() for browser in browsers} == {("a", 200)}, "only the old version is up")
    (c.dir / "b").touch()
    wait_versions("a", "b")
    check({browser.get("/app-a.js").status for browser in browsers for _ in range(3)} == {200}, "a page from before the canary finds its script")
    found = each_stays(browsers, "a", "b")
    check(len({found["a"][0].get("/data").headers["X-Instance"] for _ in range(30)}) == 2, "a version's instances share its visitors")
    for cookie in "", "x" * 7000, "; ".join(f"{name}=0.0.x" for name in browsers[0].jar):
        seen = "".join(get("/", {"Cookie": cookie}).text for _ in range(30))
        check(9 <= seen.count("b") <= 11, "the canary gets a third of the other clients", cookie[:40], seen)

    check(get("/").headers.get_all("Cache-Control") == ["max-age=60", "private"], "no shared cache stores the cookie")
    for path in "/prices", "/app-a.js":
        check(not any("Set-Cookie" in (h := get(path).headers) or "private" in str(h) for _ in range(3)), "shared caches still store other answers", path)

    for version in "ab":
        unlucky = found[version].pop()
        check({unlucky.get("/fault").text for _ in range(8)} == {"a", "b"}, "one visitor's faults are spread over both versions")
        check({unlucky.load() for _ in range(8)} == {("a", 200), ("b", 200)}, "that visitor's pages still find their scripts")

    # A new agent learns the worker's map, and a new public port makes it reload.
    second.stop()
    second.start()
    c.accepted("POST", "/v2/apps", {**SMALL, "id": "/other", "cmd": "true", "instances": 0, "portDefinitions": [{"name": "p"}], "expose": [{"port": "p", "public": 9001}]})
    wait(lambda: subprocess.check_output(["ss", "-Htln", "src", "127.0.0.2:9001"]), "the second gateway reloads")
    for version in "ab":
        each_stays(found[version], version)
    return deployment


def a_browser_stays_with_one_version():
    with Cluster(two_processes=True, agent_flags=["--gateway", "--gateway_ip=127.0.0.1"]) as c, contextlib.ExitStack() as stack:
        second = Process(["agent", f"--port={cluster.free_ports(1)[0]}", f"--master=127.0.0.1:{c.port}", f"--work_dir={c.dir}/second", "--ip=127.0.0.2", "--hostname=second",
                          "--containerizers=mesos", f"--cgroups_root={c.dir.name}-2", "--resources=cpus:0.01;mem:1", "--no-private_network",
                          "--gateway", "--gateway_ip=127.0.0.2", "--gateway_http_port=81"], c.dir / "second.log")
        stack.callback(end_gateways, c)
        second.start()
        c.processes.append(second)
        release(c, "a")
        c.wait_quiet()
        wait_versions("a")
        wait_no_cookie()
        browsers = [Browser(is_plain=i >= 9) for i in range(18)]
        deployment = a_canary_keeps_its_visitors_and_gets_its_share(c, second, browsers)

        with browsing(browsers[:9], leaving="b"):
            c.accepted("DELETE", f"/v2/deployments/{deployment}")
            c.wait_quiet()
        check({browser.load() for browser in browsers} == {("a", 200)}, "after a rollback, all visitors have the old version")
        wait_no_cookie()
        (c.dir / "a").unlink()
        c.accepted("PUT", "/v2/apps/web", {"instances": 3})
        c.wait_running("web", 3)
        wait_no_cookie()  # scaling is no release
        (c.dir / "a").touch()
        c.wait_quiet()
        wait(lambda: len({get("/data").headers["X-Instance"] for _ in range(8)}) == 3, "the third instance gets requests")
        wait_no_cookie()  # it has the same version as those that the rollback has kept

        # The cookies of the last release do not keep visitors from this one.
        release(c, "c", is_held=True, instances=3, release=None)
        wait_versions("a", "c")
        wait(lambda: len({get("/data").headers["X-Instance"] for _ in range(8)}) == 3, "the first old instance has left")
        each_stays(browsers, "a", "c")
        with browsing(browsers[:9], leaving="a"):
            (c.dir / "c").touch()
            c.wait_quiet()
        check({browser.load() for browser in browsers} == {("c", 200)}, "all visitors have the new version")
        wait_no_cookie()


def end_gateways(c):
    """HAProxy outlives its agent."""
    for process in c.processes[1:]:
        process.stop()
    for entry in cluster.paths("/proc", "[0-9]*"):
        with contextlib.suppress(OSError):
            if (entry / "comm").read_text().strip() == "haproxy" and (entry / "cwd").readlink().is_relative_to(c.dir):
                cluster.kill([int(entry.name)])


def only_a_new_gateway_serves_ipv6_unasked():
    for address in V4, V6:
        subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)
    with Cluster(two_processes=True, agent_flags=["--gateway"]) as c, contextlib.ExitStack() as stack:
        stack.callback(end_gateways, c)
        agent = c.processes[1]
        doors = [{"host": HOST, "public": 9000}, {"host": "four.example.org", "allowFrom": [V4]}, {"host": "six.example.org", "allowFrom": ["2001:db8::/64"]}]
        release(c, "a", instances=1, expose=[{"port": "http", **door} for door in doors])
        for at in itertools.product((V4, V6), (80, 9000)):
            wait(lambda: status_at(at) == 200, f"the gateway answers at {at}")
            check(get("/client", at=at).text == at[0], "the app sees the visitor's plain address", at)
        seen = [status_at((ip, 80), f"{name}.example.org") for name in ("four", "six") for ip in (V4, V6)]
        check(seen == [200, 403, 403, 200], "allowFrom tells the two apart", seen)
        wait(lambda: {get("/.well-known/muster/gateway", at=(ip, 80)).status for ip in (V4, V6)} == {200}, "the health address answers over both")
        check("--gateway_ip" not in muster(c, "status"), "a new gateway needs no advice")

        def restart(*flags, serves):
            agent.stop()
            agent.args += flags
            agent.start()
            wait(lambda: check(status_at((V4, 80)) == 200, "IPv4 has no gap") or (status_at((V6, 80)) == 200) == serves, f"IPv6 is served: {serves}")
            wait(lambda: [h["connected"] for h in c.get("/muster/services")["hosts"]] == [True], "the gateway is back")

        (c.dir / "agent/traffic/ipv6").unlink()  # an older version has made the directory
        restart(serves=False)
        check("--gateway_ip=::" in muster(c, "status"), "the status names the flag")
        restart("--gateway_ip=::", serves=True)
        check("--gateway_ip" not in muster(c, "status"), "the advice ends")


if __name__ == "__main__":
    cluster.main(a_browser_stays_with_one_version, only_a_new_gateway_serves_ipv6_unasked)
