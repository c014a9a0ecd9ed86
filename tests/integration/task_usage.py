"""Measured CPU and memory of real tasks: on the agent, through the master, and for Prometheus."""
import http.client
import sys

from cluster import Cluster, check, main, wait

BUSY = {"id": "/busy", "cmd": "while :; do :; done", "cpus": 0.1, "mem": 32}


def metrics(port):
    """The samples of /metrics/prometheus by name and labels. Each metric must have its type first, and all its samples in a row."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("GET", "/metrics/prometheus")
    answer = connection.getresponse()
    check(answer.status == 200 and answer.headers["Content-Type"] == "text/plain; version=0.0.4; charset=utf-8", "the metrics have Prometheus' content type", answer.status)
    found, typed, explained = {}, [], []
    for line in answer.read().decode().splitlines():
        if line.startswith("# TYPE "):
            typed.append(line.split()[2])
            is_of_mesos = typed[-1].startswith(("master_", "slave_", "system_", "allocator_", "registrar_", "containerizer_"))
            check(is_of_mesos or not line.endswith(" untyped"), "Muster's own metrics have a type", line)
        elif line.startswith("# HELP "):
            explained.append(line.split()[2])
        elif not line.startswith("#"):
            sample, value = line.rsplit(" ", 1)
            check(sample.split("{")[0] == typed[-1] and sample not in found, "samples follow the type of their metric", line, typed[-1])
            found[sample] = float(value)
    connection.close()
    check(len(set(typed)) == len(typed), "each metric comes once")
    check(explained == typed, "each metric has a help text", set(typed) - set(explained))
    return found


def usage_of_a_busy_task_is_seen_everywhere():
    with Cluster(docker="") as c:
        c.accepted("POST", "/v2/apps", BUSY)
        task = c.wait_running("busy", 1)[0]["id"]

        def used():
            row = c.get("/muster/apps/busy")
            return row if row.get("cpus_used", 0) > 0 else None
        row = wait(used, "the master knows what the app uses", 90, 0.5)
        check(row["mem_used"] > 0, "the master knows the app's memory usage", row)
        check(c.get("/muster/nodes")["nodes"][0]["used"]["cpus"] > 0, "the master knows the CPU usage of the agent's tasks")
        samples = c.get(f"/muster/tasks/{task}/usage")["samples"]
        check(samples and samples[-1]["cpus"] > 0 and samples[-1]["mem"] > 0 and samples[-1]["processes"] > 0, "the task's usage samples have CPU, memory and processes", samples)
        found = metrics(c.port)
        check(found['muster_app_cpus_used{app="/busy"}'] > 0 and found['muster_app_tasks_running{app="/busy"}'] == 1, "the Prometheus metrics have the app's CPU usage and task count", found)
        check(any(name.startswith("muster_agent_cpus_used{") and value > 0 for name, value in found.items()), "the Prometheus metrics have the agent's CPU usage", found)
        check(metrics(c.api)['muster_app_tasks_running{app="/busy"}'] == 1, "Marathon's port also serves the Prometheus metrics")


if __name__ == "__main__":
    sys.dont_write_bytecode = True
    main(usage_of_a_busy_task_is_seen_everywhere)
