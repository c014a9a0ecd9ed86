"""Deploying file A and then file B gives the settings of B. Usage: reverts.py [SEED]"""
import json
import os
import random
import sys
import tempfile

from leader import Leader, differences, without_lists
from recorded import HERE, checkout

# Writable volumes and `cpu_shares` are absent, because data placement and the CPU weight carry over.
COMMON = {
    "environment": [{"A": "1"}, {"A": None}, {"B": None}],
    "stdin_open": [True],
    "tty": [True],
    "dns": [["192.0.2.1"], ["127.0.0.1"]],
    "mem_reservation": ["64m", "100m"],
    "networks": [["edge"], ["default", "edge"], {"default": {"aliases": ["pool"]}}],
    "restart": ["no", "on-failure", "on-failure:2"],
    "configs": [["text"], [{"source": "text", "mode": "0400"}], [{"source": "text", "uid": "4"}]],
    "volumes": [["./conf:/mounted:ro"], ["./plain:/mounted:ro"], ["./site.key:/key:ro"]],
    "deploy": [{"restart_policy": {"condition": "on-failure", "max_attempts": 2}}, {"resources": {"reservations": {"cpus": "0.1"}}},
               {"update_config": {"failure_action": "rollback"}}],
}
APP = {
    "image": ["postgres"],
    "labels": [["traefik.enable=true"]],
    "healthcheck": [{"test": "true"}, {"test": "true", "start_period": "60s"}, {"test": "pg_isready"}, {"disable": True}],
}
APP_EXTENSIONS = {
    "whenUnhealthy": ["replace", "keep", None],
    "rerun": [False, True],
    "dockerStop": [False, True],
    "directClients": [False, True],
    "directPeers": [False],
    "maxRestarts": [5, None],
    "sharedNetworks": [None],
    "dependsOn": [None, []],
    "healthChecks": [[{"protocol": "MESOS_TCP", "port": 80}], [{"protocol": "COMMAND", "command": {"value": "true"}, "delaySeconds": 5}]],
}
JOB_EXTENSIONS = {"rerun": [False, True], "labels": [{"MUSTER_COMPOSE_DOCKER_STOP": None}], "run": [{"mem": 64}, {"sharedNetworks": None}]}


def some(rng, choices):
    return {key: rng.choice(values) for key, values in choices.items() if rng.random() < 0.4}


def random_file(rng):
    services = {}
    for number in range(12):
        if rng.random() < 0.1:
            continue
        app = {"image": "app", **some(rng, {**COMMON, **APP, "container_name": [f"name{number}"]}), "x-muster": some(rng, APP_EXTENSIONS), "depends_on": {}}
        app["ports"] = rng.choice([[], [f"127.0.0.1:{8000 + number}:80"], *[[f"{8000 + number}:80"]] * 4])
        if "app0" in services and rng.random() < 0.5:
            app["depends_on"]["app0"] = {"condition": rng.choice(["service_started", "service_healthy"])}
        if rng.random() < 0.5:
            services[f"job{number}"] = {"image": "app", **some(rng, COMMON), "x-muster": some(rng, JOB_EXTENSIONS)}
            app["depends_on"][f"job{number}"] = {"condition": "service_completed_successfully", "required": rng.random() < 0.5}
        services[f"app{number}"] = app
    for service in services.values():
        if "volumes" in service and rng.random() < 0.3:
            service["x-muster"]["mounts"] = {service["volumes"][0].split(":")[1]: "copies"}
    return {"services": services, "networks": {"edge": rng.choice([{}, {"name": "edge"}])}, "configs": {"text": {"content": "text"}}}


def deploy(leader, folder, stored):
    sent = leader.translate(folder, stored)
    assert sent, leader.output
    return sent


def expect_same(found, wanted, promise):
    assert found == wanted, (promise, differences(wanted, found), "in place of", differences(found, wanted))


def a_then_b_equals_b(leader, folder, seed):
    print("seed", seed, flush=True)
    rng = random.Random(seed)
    (folder / "compose.yaml").write_text(json.dumps(random_file(rng)))
    after_a = deploy(leader, folder, {})
    (folder / "compose.yaml").write_text(json.dumps(random_file(rng)))
    only_b = deploy(leader, folder, {})
    expect_same(deploy(leader, folder, without_lists(after_a)), only_b, "a service without a list keeps nothing")
    expect_same(deploy(leader, folder, after_a), only_b, "A and then B equals B")
    assert not leader.advised_lines(), ("the guard stops no edit of a current service", leader.output)


def main(*seeds):
    leader = Leader()
    with tempfile.TemporaryDirectory() as scratch:
        folder = checkout(HERE / "everything", scratch)
        for seed in seeds or range(6 if os.environ.get("TEST_SHORT") else 100):
            a_then_b_equals_b(leader, folder, int(seed))


if __name__ == "__main__":
    main(*sys.argv[1:])
