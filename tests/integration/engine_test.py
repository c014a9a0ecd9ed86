"""The agent tests its engine, reports a failure in the status, and leaves nothing behind. Run under with-dockerd.

tests/unit/docker/test_docker_self_test.c has the messages for snap and Docker Desktop."""
import contextlib
import http.server
import pathlib
import socketserver
import subprocess
import tempfile
import threading

import cluster
from cluster import Cluster, check, docker, wait

TESTING = ["--docker_self_test", "--supplies_interval=200ms"]
SERVER = "198.18.0.1"


def problems(c):
    return [text for text in c.get("/muster/status")["problems"] if "engine" in text or "firewall" in text]


def wait_logged(c, *words):
    def lines():
        return pathlib.Path(c.processes[-1].log).read_text().splitlines()
    wait(lambda: any(all(word in line for word in words) for line in lines()), f"the agent logs {words}", 120)


def inventory():
    return {one["Id"] for path in ("/containers/json?all=1", "/images/json?all=1", "/networks") for one in docker("GET", path)[1]}


@contextlib.contextmanager
def firewall():
    subprocess.run(["nft", "table inet wall { chain input { type filter hook input priority 0; iifname docker0 drop; }; }"], check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table inet wall"], check=True)


def an_engine_that_cannot_see_the_work_dir_is_a_problem():
    before = inventory()
    c = Cluster(two_processes=True, agent_flags=["--docker_self_test"])
    agent = c.processes[1]
    c.processes[1] = cluster.Process(agent.args, agent.log, ["unshare", "--mount", "sh", "-ec", f'mount --mkdir -t tmpfs agent {c.dir}/agent; exec "$@"', "-"])
    with c:
        found = wait(lambda: problems(c), "the status has a problem")
        check(len(found) == 1 and f"cannot see the agent's directory {c.dir}/agent" in found[0], "it names the directory", found)
        check(inventory() == before, "a failed test leaves nothing")


def the_next_agent_cleans_up_and_passes():
    def is_querying():
        return any(SERVER in one["Command"] for one in cluster.docker_containers())
    before = inventory()
    with Cluster([*TESTING, "--services"]) as c:
        wait_logged(c, "engine test passed", SERVER)
        check(inventory() == before and not cluster.paths(c.dir, "work/**/engine-test"), "a passed test leaves nothing")
        local = c.processes[0]
        for end in local.kill, *cluster.if_long(local.stop):
            local.kill()
            with firewall():  # it keeps the container running
                local.start()
                wait(is_querying, "the container runs")
                end()
            check((inventory() == before) == (end == local.stop), "only a killed agent leaves something")
            pathlib.Path(local.log).write_text("")
            local.start()
            wait_logged(c, "engine test passed", SERVER)
            check(inventory() == before, "the next agent has cleaned up")
        links = subprocess.check_output(["ip", "-o", "link"], text=True)
        check(": mu" not in links, "the private network stays off", links)


def a_firewall_is_a_problem_until_it_is_opened():
    with contextlib.ExitStack() as wall:
        wall.enter_context(firewall())
        with Cluster([*TESTING, "--services"]) as c:
            found = wait(lambda: problems(c), "the status has a problem", 120)
            check(len(found) == 1 and "fails its test: a container gets no response" in found[0], "it has one message", found)
            c.accepted("POST", "/v2/apps", {"id": "/web", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0,
                                            "networks": [{"mode": "container/bridge"}], "container": {"type": "DOCKER", "docker": {"image": "busybox"}}})
            c.wait_running("/web", 1)
            task, = [one for one in cluster.docker_containers() if one["Image"].startswith("busybox")]
            check(SERVER in docker("GET", f"/containers/{task['Id']}/json")[1]["HostConfig"]["Dns"], "a task still gets the name server")
            wall.close()
            wait(lambda: not problems(c), "a repeated test ends the problem", 120)
            c.accepted("DELETE", "/v2/apps/web")
            wait(lambda: not cluster.docker_containers(running_only=False), "the task is removed")


class ReadOnlyProxy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with contextlib.suppress(BrokenPipeError):  # the agent has stopped
            self.wfile.write(subprocess.check_output(["curl", "-si0", "--unix-socket", cluster.DOCKER_SOCKET, f"http://localhost{self.path}"]))

    def do_DELETE(self):
        self.wfile.write(b"HTTP/1.0 403 Forbidden\r\nContent-Length: 0\r\n\r\n")


def a_socket_proxy_that_forbids_the_test_is_no_problem():
    with tempfile.TemporaryDirectory() as directory, socketserver.ThreadingUnixStreamServer(f"{directory}/proxy", ReadOnlyProxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        with Cluster(TESTING, docker=f"{directory}/proxy") as c:
            wait_logged(c, "engine test was inconclusive", "403")
            check(not problems(c), "the status has no problem", problems(c))
        proxy.shutdown()


if __name__ == "__main__":
    cluster.main(an_engine_that_cannot_see_the_work_dir_is_a_problem, the_next_agent_cleans_up_and_passes,
                 *cluster.if_long(a_firewall_is_a_problem_until_it_is_opened, a_socket_proxy_that_forbids_the_test_is_no_problem))
