"""Pods on a real agent: containers that share a volume, a failure, an upgrade, kill -9 of the agent and of the master, and an image."""
import os
import pathlib
import tempfile

from cluster import Cluster, check, files_below, main, processes_with, wait
from native_images import has_tools, save_image

WRITER = "echo $GREETING > data/greeting; exec sleep 1000"
# The reader runs until the test writes to the pipe, and then fails.
READER = "until [ -s data/greeting ]; do sleep 0.05; done; cat data/greeting > seen; read line < PIPE; exit 3"


def pod(c, greeting="hello"):
    def container(name, command):
        return {"name": name, "exec": {"command": {"shell": command.replace("PIPE", f"{c.dir}/pipe")}}, "resources": {"cpus": 0.1, "mem": 32},
                "volumeMounts": [{"name": "data", "mountPath": "data"}]}
    return {"id": "/pair", "environment": {"GREETING": greeting}, "volumes": [{"name": "data"}], "scaling": {"kind": "fixed", "instances": 1},
            "scheduling": {"backoff": {"backoff": 0.1}}, "containers": [container("writer", WRITER), container("reader", READER)]}


def instances(c):
    """The instances whose containers all run. The task of a container has the id INSTANCE.CONTAINER."""
    status, _, value = c.ask("GET", "/v2/pods/pair::status")
    stable = [i for i in value["instances"] if i["status"] == "STABLE"] if status == 200 else []
    return [i["containers"][0]["containerId"].rsplit(".", 1)[0] for i in stable]


def wait_other(c, old):
    return wait(lambda: next((i for i in instances(c) if i != old), None), "another instance runs", 60)


def seen(c, instance):
    """The text that the reader has found in the shared volume."""
    return wait(lambda: next((p.read_text() for p in files_below(c.dir, "seen") if instance in str(p)), None), "the reader sees the file").strip()


def processes(instance):
    return sorted(processes_with(f"MESOS_EXECUTOR_ID={instance}"))


def fail(c):
    """Make the reader of the only instance end with an error."""
    (c.dir / "pipe").write_text("now\n")


def a_pod_survives_failures_upgrades_and_restarts():
    with Cluster(two_processes=True, docker="") as c:
        master, agent = c.processes
        os.mkfifo(c.dir / "pipe")
        c.accepted("POST", "/v2/pods", pod(c))
        first = wait_other(c, None)
        check(seen(c, first) == "hello", "the containers share the volume")
        c.wait_quiet()

        fail(c)
        second = wait_other(c, first)
        wait(lambda: not processes(first), "the other container has ended too")
        check(seen(c, second) == "hello", "the new instance works")

        c.accepted("PUT", "/v2/pods/pair", pod(c, "good day"))
        third = wait_other(c, second)
        c.wait_quiet()
        check(seen(c, third) == "good day" and instances(c) == [third], "the upgrade replaces the instance", instances(c))

        # The reader's `cat`, which wrote the file `seen`, may still be running. So wait until only two processes are left.
        before = wait(lambda: (lambda found: found if len(found) == 2 else None)(processes(third)), "both containers run, each with one process")
        agent.kill()
        agent.start()
        master.kill()
        master.start()
        c.wait_ready()
        wait(lambda: instances(c) == [third], "the instance is known again", 60)
        check(processes(third) == before, "the same processes run", before, processes(third))

        fail(c)
        wait_other(c, third)
        c.accepted("DELETE", "/v2/pods/pair", want=(202,))
        wait(lambda: c.ask("GET", "/v2/pods/pair")[0] == 404 and not processes_with("GREETING="), "the pod is gone", 60)


def a_container_of_a_pod_can_have_an_image():
    with tempfile.TemporaryDirectory() as images, Cluster(two_processes=True, docker="", agent_flags=[f"--docker_registry={images}"]) as c:
        save_image(pathlib.Path(images), "box")
        body = pod(c)
        body["containers"][0].update(image={"kind": "DOCKER", "id": "box"}, volumeMounts=[{"name": "data", "mountPath": "/data"}],
                                     exec={"command": {"shell": "cat /srv/index.html > /data/greeting; exec sleep 1000"}})
        c.accepted("POST", "/v2/pods", body)
        check(seen(c, wait_other(c, None)) == "from the image", "the reader sees the file that the writer copied from its image")


if __name__ == "__main__":
    main(a_pod_survives_failures_upgrades_and_restarts, *([a_container_of_a_pod_can_have_an_image] if has_tools() else []))
