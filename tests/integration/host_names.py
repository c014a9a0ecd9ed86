"""The host names under which a cluster without passwords answers."""
import subprocess

from cluster import MUSTER, Cluster, check, main, request

STRANGE, FLAG = "other.example.org", "--http_host_names"
PLAIN = ["--no-services", "--no-gateway"]


def expect(c, name, wanted):
    for port, path in (c.api, "/v2/apps"), (c.port, "/state"), (c.port, "/muster/status"), (c.agent_port, "/state"):
        # A page can set the last two headers in a request to its own origin.
        status, _, body = request(port, "GET", path, headers={"Host": name, "X-Forwarded-Host": "localhost", "X-Muster-Passed-By": "x"})
        check(status == wanted and (wanted == 200 or f"{FLAG}={name.split(':')[0]}" in str(body)), f"{path} under '{name}' answers {wanted}", status, body)


def may_change(c, name):
    return c.ask("PUT", "/v2/apps/a?force=true", {"cmd": "true", "instances": 0}, headers={"Host": name, "Origin": f"http://{name}"})[0] in (200, 201)


def restart(c, *flags):
    process = c.processes[0]
    check(process.stop() == 0, "the process stops")
    usual, process.args = process.args, [*process.args, *flags]
    process.start()
    process.args = usual
    c.wait_ready()


def a_local_cluster_answers_only_under_safe_names():
    with Cluster(PLAIN, docker="") as c:
        for name in "localhost:80", "LOCALHOST.", "[::1]:80", "10.0.0.1", "box", "a.localhost", "leader.mesos", "":
            expect(c, name, 200)
        for name in STRANGE, f"{STRANGE}.:80", "localhost.example.org", "127.0.0.1.example.org":
            expect(c, name, 403)
        restart(c, "--access_control_allow_origin=https://ui.example.org")
        expect(c, STRANGE, 403)
        expect(c, "ui.example.org", 200)

        restart(c, f"{FLAG}=a.example.net,{STRANGE}")
        expect(c, f"{STRANGE.upper()}:80", 200)
        expect(c, f"x.{STRANGE}", 403)
        check(may_change(c, STRANGE), "the page works under an added name")
        restart(c, f"{FLAG}=*")
        expect(c, STRANGE, 200)
        check(not may_change(c, STRANGE), "the star allows no changes")

        restart(c, "--open_cluster")
        expect(c, STRANGE, 403)


def masters_and_agents_do_so_unless_they_are_open():
    with Cluster(two_processes=True, docker="") as c:
        expect(c, STRANGE, 403)
        restart(c, "--open_cluster")
        check(c.ask("GET", "/v2/apps", headers={"Host": STRANGE})[0] == 200, "an open cluster answers under any name")
        restart(c, "--open_cluster", f"{FLAG}=localhost")
        check(c.ask("GET", "/v2/apps", headers={"Host": STRANGE})[0] == 403, "the flag limits an open cluster too")
        said = subprocess.run([MUSTER, *c.processes[0].args, f"{FLAG}=*.example.org"], capture_output=True, text=True, timeout=60)
        check(said.returncode != 0 and "is no host name" in said.stderr, "a pattern is refused", said)


if __name__ == "__main__":
    main(a_local_cluster_answers_only_under_safe_names, masters_and_agents_do_so_unless_they_are_open)
