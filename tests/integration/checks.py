"""Health checks of every kind, made by a real agent on real tasks: natively, in Docker, and over a restart of the agent."""
import os
import pathlib
import shutil
import signal
import sys
import time

import cluster
from cluster import Cluster, check, request, wait

SERVER = "mkdir -p www; echo well > www/health; cd www; "
NATIVE = SERVER + f"exec {sys.executable} -m http.server $PORT0"
TLS = """openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=elsewhere -days 1 -keyout key.pem -out cert.pem &&
exec openssl s_server -www -accept $PORT0 -cert cert.pem -key key.pem"""
IN_DOCKER = SERVER + "exec httpd -f -p 8081"
TIMES = {"gracePeriodSeconds": 30, "intervalSeconds": 1, "timeoutSeconds": 1, "delaySeconds": 0, "maxConsecutiveFailures": 0}
SLEEP = "97531.5"  # a unique argument, to find the processes of a check that hangs

GOOD = {
    "http": {"protocol": "HTTP", "path": "/health", "portIndex": 0},
    "tcp": {"protocol": "TCP", "portIndex": 0},
    "inside-http": {"protocol": "MESOS_HTTP", "path": "/health", "portIndex": 0},
    "inside-tcp": {"protocol": "MESOS_TCP", "portIndex": 0},
    "command": {"protocol": "COMMAND", "command": {"value": "grep -q well www/health || grep -q well /www/health"}},
}
GOOD_TLS = {
    "https": {"protocol": "HTTPS", "path": "/", "portIndex": 0},
    "inside-https": {"protocol": "MESOS_HTTPS", "path": "/", "portIndex": 0},
}
BAD = {  # with the cause
    "missing": ({"protocol": "HTTP", "path": "/nothing", "portIndex": 0}, "404 Not Found"),
    "refused": ({"protocol": "MESOS_TCP", "port": 1}, "connection refused"),
    "says": ({"protocol": "COMMAND", "command": {"value": "echo looking; echo no such table >&2; exit 3"}}, "no such table"),
    "hangs": ({"protocol": "COMMAND", "command": {"value": f"sleep {SLEEP}"}}, "timed out after 1 s"),
}


def app(app_id, health, **more):
    return {"id": app_id, "cmd": NATIVE, "cpus": 0.1, "mem": 64, "instances": 1, "ports": [0], "healthChecks": [{**TIMES, **health}], **more}


def health(c, app_id):
    """The health of the app's task, as the agent reports it: True, False, or None while it is not known."""
    _, _, state = request(c.agent_port, "GET", "/state")
    for framework in state["frameworks"]:
        for executor in framework["executors"]:
            for task in executor["tasks"]:
                if task["id"].startswith(app_id + "."):
                    return task["statuses"][-1].get("healthy")
    return None


def causes(c, app_id):
    """The causes of the newest failures, as a client sees them."""
    return [result.get("lastFailureCause") for task in c.tasks(app_id) for result in task.get("healthCheckResults") or []]


def expect_good_ones(c, make, checks):
    for app_id, one in checks.items():
        c.accepted("POST", "/v2/apps", make(app_id, one))
    for app_id in checks:
        wait(lambda app_id=app_id: health(c, app_id), f"{app_id} is healthy", 60)


def native_tasks_are_checked():
    with Cluster(docker="") as c:
        expect_good_ones(c, app, GOOD)
        if shutil.which("openssl") is None:
            print("     skipped: no openssl, so no HTTPS")
            return
        expect_good_ones(c, lambda app_id, one: app(app_id, one, cmd=TLS), GOOD_TLS)


def a_failure_names_its_cause():
    with Cluster(docker="") as c:
        for app_id, (one, _) in BAD.items():
            c.accepted("POST", "/v2/apps", app(app_id, {**one, "gracePeriodSeconds": 5}))  # until the server listens
        for app_id, (_, cause) in BAD.items():
            wait(lambda app_id=app_id, cause=cause: cause in causes(c, app_id), f"{app_id} failed: {cause}", 60)
            check(health(c, app_id) is False, f"{app_id} is unhealthy")
        wait(lambda: cluster.processes_with(f"sleep\0{SLEEP}"), "the command that hangs is found among the processes")
        c.accepted("DELETE", "/v2/apps/hangs?force=true")  # its deployment waits for its health
        wait(lambda: not cluster.processes_with(f"sleep\0{SLEEP}"), "nothing is left of the check that hung")


def containers_are_checked_from_outside_and_inside():
    def in_docker(app_id, one):
        container = {"type": "DOCKER", "docker": {"image": "busybox", "network": "BRIDGE", "portMappings": [{"containerPort": 8081, "hostPort": 0}]}}
        definition = app(app_id, one, cmd=IN_DOCKER, container=container)
        del definition["ports"]
        return definition
    if cluster.DOCKER_SOCKET is None:
        print("     skipped: no Docker engine")
        return
    with Cluster() as c:
        expect_good_ones(c, in_docker, GOOD)


def a_hanging_docker_engine_does_not_make_a_task_unhealthy():
    if cluster.DOCKER_SOCKET is None:
        print("     skipped: no Docker engine")
        return
    with Cluster() as c:
        container = {"type": "DOCKER", "docker": {"image": "busybox"}}
        strict = {**GOOD["command"], "command": {"value": "true"}, "gracePeriodSeconds": 0, "maxConsecutiveFailures": 1, "timeoutSeconds": 5}
        c.accepted("POST", "/v2/apps", app("web", strict, cmd="sleep 1000", container=container))
        wait(lambda: health(c, "web"), "the task is healthy", 60)
        before = [task["id"] for task in c.tasks("web")]
        engine = int(pathlib.Path(os.environ["MUSTER_TEST_DOCKERD_PIDFILE"]).read_text())
        os.kill(engine, signal.SIGSTOP)
        try:
            time.sleep(10)  # commands cannot be run in the container meanwhile
        finally:
            os.kill(engine, signal.SIGCONT)
        check(health(c, "web"), "the task is still healthy after the Docker engine hung")
        check([task["id"] for task in c.tasks("web")] == before, "the task was not replaced")


def a_restarted_agent_knows_the_health_of_its_tasks():
    # This health check passes only once, because a second mkdir fails. If the restarted agent has forgotten the first result, it runs the check again within 5 seconds.
    once = {"protocol": "COMMAND", "command": {"value": "mkdir tried"}, "intervalSeconds": 10_000_000, "gracePeriodSeconds": 0, "timeoutSeconds": 60}
    with Cluster(docker="", two_processes=True) as c:
        agent = c.processes[1]
        c.accepted("POST", "/v2/apps", app("web", once))
        wait(lambda: health(c, "web"), "the task is healthy", 60)
        # The master can learn the result from an earlier update, before the agent has written it.
        wait(lambda: b'"good":true' in (c.dir / "agent/meta/agent.journal").read_bytes(), "the agent's journal has the result", 60)
        agent.kill()
        agent.start()

        def answers():
            try:
                return request(c.agent_port, "GET", "/health")[0] == 200 and health(c, "web")
            except OSError:
                return False
        wait(answers, "the task is healthy after the agent's restart", 60)
        time.sleep(7)
        check(health(c, "web"), "the task is still healthy, so the check did not run again")


if __name__ == "__main__":
    cluster.main(native_tasks_are_checked, a_failure_names_its_cause, containers_are_checked_from_outside_and_inside,
                 a_hanging_docker_engine_does_not_make_a_task_unhealthy,
                 a_restarted_agent_knows_the_health_of_its_tasks)
