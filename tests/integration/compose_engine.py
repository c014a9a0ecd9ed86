"""What a comparison with Docker Compose cannot show of hooks, shared namespaces and Traefik's labels: two engines, a restart and a move.

Run under with-dockerd and with-zookeeper 1."""
import json
import os
import pathlib
import re
import subprocess
import tempfile

import cluster
from cluster import check, wait
from compose_story import engine
from services_kit import ThreeHosts, on_host

# `base` is healthy only with `side`. The second hook of `side` hangs.
PROJECT = """
services:
  base:
    image: busybox
    init: true
    container_name: basement
    mac_address: 02:42:00:00:00:07
    command: sleep 9999
    expose: [80]
    healthcheck: {test: "nc 127.0.0.1 80 -e true", interval: 2s, timeout: 60s, start_period: 5m}
    deploy: {update_config: {monitor: 1s}}
    labels:
      traefik.http.routers.a.rule: (Host(`A.example.org`) || Host(`b.example.org`)) && PathPrefix(`/in/`)
      traefik.http.routers.a.middlewares: cut@docker, login
      traefik.http.routers.b.rule: Host(`c.example.org`) && Method(`GET`)
      traefik.http.middlewares.cut.stripprefix.prefixes: /in
    x-muster: %(own)s
  side:
    image: busybox
    init: true
    network_mode: container:basement
    command: sh -c 'trap "echo signal >> /out/stops" TERM; httpd -h /tmp; sleep 9999 & wait'
    volumes: ["%(out)s:/out"]
    post_start: [{command: cp /sys/class/net/eth0/address /tmp}]
    pre_stop: [{command: sh -c 'echo hook >> /out/stops'}, {command: sleep 9999}]
    deploy: {placement: {constraints: [node.labels.number == %(host)s]}, update_config: {monitor: 1s}}
    x-muster: {taskKillGracePeriodSeconds: 20}
"""


def run_command(c, *words):
    done = subprocess.run([cluster.MUSTER, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=200, env={**os.environ, "MUSTER_URL": c.urls()})
    return done.returncode, done.stdout


def a_pair_stays_together(c, out):
    def apply(host, own):
        (out / "compose.yaml").write_text(PROJECT % {"host": host, "own": own, "out": out})
        status, said = run_command(c, "apply", "-f", out / "compose.yaml", "--name=pair", "--timeout=120s")
        check(status == 0, "the file is applied", said)
        return said

    def tasks():
        return [(task["id"], task["host"]) for name in ("base", "side") for task in c.running(f"pair/{name}")]

    def wait_site(agent):
        wait(lambda: [host for _, host in tasks()] == [agent.ip] * 2, "both run on the joiner's host")
        wait(lambda: on_host(agent, "curl", "-sm5", "-H", "Host: b.example.org", f"{agent.ip}/in/address") == "02:42:00:00:00:07\n", "the joiner serves the site")

    said = apply("n0", "{}")
    own = re.search(r"'x-muster: (.*?)'", said)[1]
    check(json.loads(own) == {"expose": [{"port": "tcp-80", "host": f"{name}.example.org", "path": "/in", "stripPath": True} for name in "ab"]}, "the rule is translated", own)
    check("middleware 'login'" in said and "routers.b.rule" in said, "the rest is named", said)
    check("Traefik" not in apply("n0", own), "the advice ends once it is taken")
    wait_site(c.agents[0])

    before = tasks()
    wait(lambda: cluster.docker("GET", "/containers/basement/json")[0] == 200, "the container is renamed")
    c.agents[0].kill()
    c.agents[0].start()
    wait(lambda: run_command(c, "task", "exec", "pair/base", "true")[0] == 0, "the agent is back", every=0.5)
    check(tasks() == before, "the agent has found both containers")

    apply("n1", own)
    wait_site(c.agents[1])
    check((out / "stops").read_text().split()[:2] == ["hook", "signal"], "the signal follows the hooks, although one hangs")


def a_job_joins_only_a_partner_that_agrees(c):
    """The scheduler of jobs knows no partners, so the agent alone decides."""
    docker = {"image": "busybox", "parameters": [{"key": "join-network", "value": "base"}]}
    c.accepted("POST", "/v1/jobs", {"id": "pair.guest", "run": {"cpus": 0.1, "mem": 32, "disk": 0, "cmd": "true", "docker": docker, "networks": [{"mode": "none"}],
                                                                "placement": {"constraints": [{"attribute": "number", "operator": "IS", "value": "n1"}]}}})
    status, said = run_command(c, "job", "start", "pair.guest")
    check(status != 0 and "shares its own namespaces" in said, "the agent refuses the job", said)


def a_name_misleads_nobody(c):
    def put(name, labels=None, **parameters):
        docker = {"image": "busybox", "parameters": [{"key": key, "value": value} for key, value in parameters.items()]}
        c.accepted("PUT", f"/v2/apps/{name}", {"cmd": "exec sleep 9999", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 0, "backoffSeconds": 300, "labels": labels or {},
                                               "constraints": [["number", "IS", "n0"]], "container": {"type": "DOCKER", "docker": docker}})

    def start(name, wish):
        put(name, {"MUSTER_COMPOSE_CONTAINER_NAME": wish})
        c.wait_running(name, 1)

    def wait_owner(name):
        wait(lambda: f"MARATHON_APP_ID=/{name}" in str(cluster.docker("GET", "/containers/vpn/json")), f"{name} has the name")

    start("team/first", "vpn")
    wait_owner("team/first")
    put("admin/tool", pid="container:vpn")
    wait(lambda: "belongs to the task team_first" in str(c.get("/v2/apps/admin/tool?embed=app.lastTaskFailure")), "another task cannot stand in for a container of the host")
    start("team/renamed", "vpn")
    start("other/waits", "vpn")
    wait(lambda: sum("/vpn" in line for line in c.agents[0].log.read_text().splitlines()) >= 2, "the engine has refused both")
    c.accepted("DELETE", "/v2/apps/team/first?force=true")
    wait_owner("team/renamed")

    subprocess.run(["docker", "run", "-d", "--network=none", "--name=real", "busybox", "sleep", "9999"], check=True)
    start("team/envious", "real")
    wait(lambda: "/real" in c.agents[0].log.read_text(), "the engine has refused the name")
    put("admin/other", pid="container:real")
    c.wait_running("admin/other", 1)


def two_engines():
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory(dir="/dev/shm") as out:
        subprocess.run(["docker", "save", "-o", f"{folder}/image", "busybox"], check=True)
        c = ThreeHosts()
        with engine(c.agents[1], pathlib.Path(folder, "engine"), [f"{folder}/image"]), c:
            wait(lambda: c.get("/muster/network")["is_ready"], "the private network is ready")
            a_pair_stays_together(c, pathlib.Path(out))
            a_job_joins_only_a_partner_that_agrees(c)
            a_name_misleads_nobody(c)


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    cluster.main(two_engines)
