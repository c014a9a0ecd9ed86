"""A Compose file with a web service, a worker, a migration and PostgreSQL on three hosts, each with a Docker engine.

Before it, a smaller project moves from Docker's bridge into the private network, under requests. Run under with-dockerd and with-zookeeper 1."""
import contextlib
import os
import pathlib
import subprocess
import tempfile
import threading

import cluster
from both_servers import POSTGRES, postgres_image
from cluster import check, request, wait
from registry import busybox, save_image
from services_kit import ThreeHosts

PASSWORD = "correct-horse-7f3a"
# The file names no port of the database, as most files do not.
COMPOSE = """
services:
  web:
    image: busybox
    command: httpd -f -p 80 -h /srv
    ports: ["8000:80"]
    configs: [{source: page, target: /srv/index.html}]
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 3s, timeout: 60s, start_period: 5m}
    stop_grace_period: 1s
    deploy: {mode: global}
  worker:
    image: postgres
    entrypoint: [sh, -c]
    command:
      - |
        export PGPASSWORD="$$(cat /run/secrets/password)"
        while sleep 0.3; do
          page=$$(wget -qO- http://web/) && [ "$$page" != "$$last" ] &&
            psql -XAtq -h db -U postgres -c "insert into seen values ('$$page')" && last=$$page
        done
    secrets: [password]
    networks: [default, back]
    depends_on: {migrate: {condition: service_completed_successfully}, web: {condition: service_started}}
    stop_grace_period: 1s
    deploy: {placement: {constraints: [node.labels.number == n2]}}
  migrate:
    image: postgres
    entrypoint: [sh, -c]
    command: ['PGPASSWORD="$$(cat /run/secrets/password)" psql -Xq -v ON_ERROR_STOP=1 -h db -U postgres -f /schema.sql']
    restart: "no"
    secrets: [password]
    configs: [{source: schema, target: /schema.sql}]
    networks: [back]
    depends_on: {db: {condition: service_healthy}}
    deploy: {placement: {constraints: [node.labels.number != n0]}}
  db:
    image: postgres
    command: postgres -c listen_addresses=* -c max_connections=${CONNECTIONS}
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password}
    secrets: [password]
    volumes: ["data:/var/lib/postgresql/data"]
    networks: [back]
    healthcheck: {test: psql -XAtq -U postgres -c 'select 1', interval: 3s, timeout: 60s, start_period: 5m}
    deploy: {placement: {constraints: [node.labels.number == n1]}}
networks:
  back: {internal: true}
volumes:
  data:
configs:
  page: {file: ./index.html}
  schema: {content: "create table if not exists seen (page text);"}
secrets:
  password: {file: ./password.txt}
"""
# Each request passes `front`, and reaches `back` by an alias. Only the first instance of `store` writes its file.
OLDER = """
x-all: &all {image: busybox, stop_grace_period: 1s, deploy: {update_config: {monitor: 1s}}}
x-check: &check {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 1s, timeout: 60s, start_period: 5m}
services:
  front:
    <<: *all
    command:
      - sh
      - -c
      - |
        mkdir -p /srv/cgi-bin; cd /srv; echo > index.html
        printf '#!/bin/sh\\necho; wget -qO- http://inner/' > cgi-bin/ask; chmod +x cgi-bin/ask; exec httpd -f
    ports: ["8001:80"]
    healthcheck: *check
  back: {<<: *all, container_name: inner, command: [sh, -c, "mkdir -p /srv; echo back > /srv/index.html; exec httpd -f -h /srv"], healthcheck: *check}
  store:
    <<: *all
    command: [sh, -c, "test -e /data/index.html || echo $$MESOS_TASK_ID > /data/index.html; exec httpd -f -h /data"]
    ports: ["8002:80"]
    volumes: ["kept:/data"]
volumes:
  kept: {x-muster: {size: 10m}}
"""
FACTS = """
x-all: &all {image: told, stop_grace_period: 1s, deploy: {update_config: {monitor: 1s}, placement: {constraints: [node.labels.number == n2]}}}
services:
  told: {<<: *all, command: sleep 600, restart: always, healthcheck: {interval: 1s}}
  once: {<<: *all, command: "true", healthcheck: {disable: true}}
"""


def ask_engine(socket, *words):
    return subprocess.run(["curl", "-sSf", "--unix-socket", socket, *words], capture_output=True).returncode == 0


@contextlib.contextmanager
def engine(agent, directory, images):
    """Give the agent's host an engine with these images."""
    socket = directory / "docker.sock"
    directory.mkdir()
    # runc compiles the seccomp profile for each health check. The first host keeps Docker's own, which has hundreds of rules.
    (directory / "seccomp.json").write_text('{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["reboot"], "action": "SCMP_ACT_ERRNO"}]}')
    with open(directory / "log", "w") as log:
        process = subprocess.Popen([*agent.prefix, "dockerd", "--data-root", directory / "data", "--exec-root", directory / "exec", "-H", f"unix://{socket}",
                                    "--pidfile", directory / "pid", "--cgroup-parent", f"/{directory.parent.name}-{directory.name}",
                                    "--exec-opt", "native.cgroupdriver=cgroupfs", "--shutdown-timeout", "1", "--seccomp-profile", directory / "seccomp.json"], stdout=log, stderr=log,
                                   env={**os.environ, "GOGC": "400", "GOMAXPROCS": "1", "MALLOC_PERTURB_": "0"})  # as in with-dockerd
    try:
        wait(lambda: ask_engine(socket, "http://localhost/_ping"), "the engine answers", 120, every=0.2)
        for image in images:
            check(ask_engine(socket, "-X", "POST", "-H", "Content-Type: application/x-tar", "-T", image, "http://localhost/images/load"), "the engine has the image")
        agent.args = [*(a for a in agent.args if not a.startswith("--containerizers")), "--containerizers=docker,mesos", f"--docker_socket={socket}"]
        yield
    finally:
        process.terminate()
        process.wait(120)
        for mount in sorted(cluster.mounts_below(directory), reverse=True):
            subprocess.run(["umount", "-l", mount], check=False)
        cluster.remove_cgroups(f"{directory.parent.name}-{directory.name}")


def ask_database(c, statement, password=PASSWORD):
    task = c.tasks("shop/db")[0]
    return subprocess.run([f"{POSTGRES}/bin/psql", "-XAtqw", "-h", task["ipAddresses"][0]["ipAddress"], "-U", "postgres", "-c", statement],
                          capture_output=True, text=True, timeout=60, env={**os.environ, "PGPASSWORD": password}).stdout.strip()


def release(c, git, page, connections):
    (git / "index.html").write_text(page)
    (git / ".env").write_bytes(f"\ufeffCONNECTIONS={connections}\r\n".encode())
    words = "-f", str(git / "compose.yaml"), "--name", "shop"
    check(PASSWORD not in c.muster("diff", *words, status=7) + c.muster("apply", *words) + c.muster("convert", *words), "no command shows the password")
    c.muster("diff", *words)
    for agent in c.agents:
        check(request(8000, "GET", "/", host=agent.ip)[2] == page, "each gateway serves the page")
    wait(lambda: page in ask_database(c, "select distinct page from seen"), "the worker finds both other services by their names", every=0.3)
    check(ask_database(c, "show max_connections") == str(connections), "the database has the value of .env")


def an_older_project_moves(c, git):
    (git / "older.yaml").write_text(OLDER)
    words = "-f", str(git / "older.yaml"), "--name", "older"
    c.muster("apply", *words, "--network=bridge")
    c.muster("diff", *words)
    first, answers, is_over = c.tasks("older/store")[0]["id"], [], threading.Event()
    c.wait_hosts()

    def ask(ip):
        while not is_over.wait(0.1):
            answers.append(subprocess.run(["curl", "-sS", "--noproxy", "*", "-m", "60", f"http://{ip}:8001/cgi-bin/ask"], capture_output=True, text=True))
    client = threading.Thread(target=ask, args=(c.agents[1].ip,), daemon=True)
    client.start()
    c.muster("apply", *words, "--network=private", "--drop-kept-defaults")
    is_over.set()
    client.join()
    check({answer.stdout for answer in answers} == {"back\n"}, "no request fails", *[answer for answer in answers if answer.stdout != "back\n"][:5])
    c.muster("diff", *words)
    check(not any(task.get("ports") for name in ("front", "back", "store") for task in c.tasks(f"older/{name}")), "no task has a host port")
    check(request(8002, "GET", "/", host=c.agents[2].ip)[2].strip() == first, "the volume has its data")
    c.accepted("DELETE", "/v2/groups/older?force=true")  # its health checks would cost much processor time


def images_tell_their_facts(c, git):
    """Only the last host has the image."""
    (git / "facts.yaml").write_text(FACTS)
    words = "-f", str(git / "facts.yaml"), "--name", "facts"
    c.muster("apply", *words)
    c.muster("diff", *words)
    app = c.get("/v2/apps/facts/told?embed=app.muster")["app"]
    own = app["healthChecks"][0]
    check((own["command"], own["intervalSeconds"], own["timeoutSeconds"]) == ({"value": "true"}, 1, 50), "the image's check fills in the service's", own)
    check([port["containerPort"] for port in app["container"]["portMappings"]] == [81], "the image's port is known", app)
    check(any(volume["containerPath"] == "/kept" for volume in app["container"]["volumes"]), "the image's volume is kept", app)
    check(app["mayEndAtStart"] and not c.app("facts/once").get("healthChecks"), "'restart' and 'disable' count")
    wait(lambda: c.get("/muster/apps/facts/once")["status"] == "finished", "a service without a rule to restart finishes")
    (git / "facts.yaml").write_text(FACTS.replace("image: told", "image: 127.0.0.1:1/none"))
    check("No host can tell" in c.muster("apply", *words, status=1) and c.app("facts/told")["version"] == app["version"], "an unknown image stops apply")
    c.accepted("DELETE", "/v2/groups/facts?force=true")


def compose():
    with tempfile.TemporaryDirectory(prefix="muster-compose-") as name, contextlib.ExitStack() as stack:
        git = pathlib.Path(name)
        (git / "compose.yaml").write_text(COMPOSE)
        (git / "password.txt").write_text(PASSWORD)
        subprocess.run([cluster.MUSTER, "secret", "key", "create", git / "key"], check=True, capture_output=True)
        layers, config = postgres_image("bin/psql")
        images = [save_image(git / "postgres.tar", layers, name="postgres:latest", **config), save_image(git / "busybox.tar", [busybox()], name="busybox:latest")]
        told = save_image(git / "told.tar", [busybox()], name="told:latest", Volumes={"/kept": {}}, ExposedPorts={"81/tcp": {}},
                          Healthcheck={"Test": ["CMD-SHELL", "true"], "Interval": 9 * 10**9, "Timeout": 50 * 10**9})
        c = ThreeHosts([f"--secrets_key={git}/key"])
        for agent in c.agents[1:]:
            stack.enter_context(engine(agent, git / agent.name, images + [told] * (agent is c.agents[2])))
        with c:
            an_older_project_moves(c, git)
            images_tell_their_facts(c, git)
            release(c, git, "spring", 20)
            check({t["host"] for t in c.tasks("shop/web")} == {agent.ip for agent in c.agents}, "the web service runs on each host")
            check(not any(task.get("ports") for task in c.tasks("shop/db") + c.tasks("shop/web")), "the new project is private")
            check(ask_database(c, "select 1", "wrong") == "", "the database has got its password")
            database, worker = c.tasks("shop/db")[0]["id"], c.tasks("shop/worker")[0]["id"]
            release(c, git, "summer", 30)
            check(c.tasks("shop/db")[0]["id"] != database and c.tasks("shop/worker")[0]["id"] == worker, "only the changed services have restarted")
            check(ask_database(c, "select distinct page from seen order by 1").split() == ["spring", "summer"], "the database has kept its rows")
            job = c.get("/muster/jobs/shop.migrate")
            check((job["successCount"], job["failureCount"]) == (2, 0), "the migration has run at each apply, when the database was up", job)


if __name__ == "__main__":
    cluster.use_cheaper_programs()
    cluster.main(compose)
