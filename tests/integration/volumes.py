"""A persistent volume that a framework creates: its data outlives the task, the agent, the master and the scheduler, until DESTROY."""
import json
import os
import random
import subprocess
import tempfile
import time

import sharing
from cluster import DOCKER_SOCKET, Cluster, check, main, request, wait
from v1_scheduler import Scheduler, scalar, task

ALLOCATED = {"allocation_info": {"role": "db"}}
RESERVED = {**ALLOCATED, "reservations": [{"type": "DYNAMIC", "role": "db"}]}
RESERVATION = {**scalar("disk", 300), **RESERVED}
VOLUME = {**scalar("disk", 100), **RESERVED, "disk": {"persistence": {"id": "data-1"}, "volume": {"container_path": "data", "mode": "RW"}}}
RESERVE = {"type": "RESERVE", "id": {"value": "reserve"}, "reserve": {"resources": [RESERVATION]}}
CREATE = {"type": "CREATE", "id": {"value": "create"}, "create": {"volumes": [VOLUME]}}
DESTROY = {"type": "DESTROY", "id": {"value": "destroy"}, "destroy": {"volumes": [VOLUME]}}
UNRESERVE = {"type": "UNRESERVE", "id": {"value": "unreserve"}, "unreserve": {"resources": [RESERVATION]}}


def subscribed(c):
    s = Scheduler(f"127.0.0.1:{c.port}", name="db", roles=["db"], failover_timeout=600,
                  capabilities=[{"type": x} for x in ("PARTITION_AWARE", "MULTI_ROLE", "RESERVATION_REFINEMENT")])
    s.subscribe()
    return s


def launch(offer, name, command):
    resources = [{**scalar("cpus", 0.1), **ALLOCATED}, {**scalar("mem", 32), **ALLOCATED}, VOLUME]
    return {"type": "LAUNCH", "launch": {"task_infos": [task(offer, name, command, resources=resources)]}}


def offer_with(s, wanted):
    """Wait for an offer with a resource that `wanted` accepts."""
    return s.until(lambda: next((o for o in s.offers.values() if any(wanted(r) for r in o["resources"])), None), "an offer with this resource", 60)


def is_volume(r):
    return r.get("disk", {}).get("persistence", {}).get("id") == "data-1"


def is_free_disk(r):
    return r["name"] == "disk" and "reservations" not in r


def finished(s, operation):
    """Wait for the end of the operation, and acknowledge it."""
    def find():
        statuses = [e["update_operation_status"]["status"] for e in s.seen if e["type"] == "UPDATE_OPERATION_STATUS"]
        return next((x for x in statuses if x["operation_id"]["value"] == operation), None)
    status = s.until(find, f"the end of operation {operation}")
    check(status["state"] == "OPERATION_FINISHED", operation, status)
    s.call("ACKNOWLEDGE_OPERATION_STATUS", agent_id=status["agent_id"], operation_id=status["operation_id"], uuid=status["uuid"]["value"])


def runs(s, name, command):
    offer = offer_with(s, is_volume)
    s.accept(offer, launch(offer, name, command))
    s.state(name, "TASK_FINISHED")


def a_volume_survives_its_task_and_restarts_of_agent_and_master():
    with Cluster(two_processes=True, docker="") as c:
        master, agent = c.processes
        data = c.dir / "agent/volumes/roles/db/data-1/log"
        s = subscribed(c)
        offer = offer_with(s, is_free_disk)
        s.accept(offer, RESERVE, CREATE, launch(offer, "first", "echo one >> data/log"))
        s.state("first", "TASK_FINISHED")
        finished(s, "reserve")
        finished(s, "create")
        check(data.read_text() == "one\n", "the task has written to its volume")

        agent.kill()
        s.until(lambda: not s.offers, "the agent's offers are rescinded")
        agent.start()
        runs(s, "second", "grep one data/log && echo two >> data/log")

        master.kill()
        master.start()
        c.wait_ready()
        s.subscribe()
        runs(s, "third", "grep two data/log && echo three >> data/log")
        _, _, state = request(c.port, "GET", "/slaves")
        check(state["slaves"][0]["reserved_resources"]["db"]["disk"] == 300, "/slaves shows the reservation", state)
        _, _, state = request(c.port, "GET", "/state")
        roles = {t["role"] for f in state["frameworks"] for t in f["completed_tasks"]}
        check(roles == {"db"}, "/state shows the role of the tasks", roles)

        # An operator takes the disk away, and gives it back.
        agent.stop()
        s.until(lambda: not s.offers, "the agent's offers are rescinded")
        flags, told = agent.args, agent.log.stat().st_size
        agent.args = [a.replace("disk:10000", "disk:50") for a in flags]
        agent.start()
        check(agent.popen.wait(60) != 0, "an agent without room for its volume does not start")
        text = agent.log.read_text(errors="replace")[told:]
        check("'data-1'" in text, "the agent names the volume", text)
        agent.args = flags
        agent.start()
        runs(s, "fourth", "grep three data/log")

        # The resources of the last task come in an offer of their own.
        s.until(lambda: sum(r["scalar"]["value"] for o in s.offers.values() for r in o["resources"] if r["name"] == "disk") == 10000, "offers with all 10000 MB of disk")
        offers = [{"value": x} for x in s.offers]
        s.offers.clear()
        s.call("ACCEPT", offer_ids=offers, operations=[DESTROY, UNRESERVE], filters={"refuse_seconds": 0})
        finished(s, "destroy")
        finished(s, "unreserve")
        check(not data.parent.exists(), "the data is gone")
        offer_with(s, lambda r: is_free_disk(r) and r["scalar"]["value"] == 10000)
        wait(lambda: c.is_ready(), "the cluster is ready")


def everything(s):
    """Wait until all disk of the agent is offered. Returns the ids of the offers, and the disks."""
    def find():
        disks = [r for o in s.offers.values() for r in o["resources"] if r["name"] == "disk"]
        return disks if sum(r["scalar"]["value"] for r in disks) == 10000 else None
    disks = s.until(find, "offers with the whole disk", 60)
    return [{"value": x} for x in s.offers], disks


def last_state(s, operation):
    statuses = [e["update_operation_status"]["status"] for e in s.seen if e["type"] == "UPDATE_OPERATION_STATUS"]
    return next((x["state"] for x in reversed(statuses) if x["operation_id"]["value"] == operation), None)


def volume_operations_stay_consistent_when_the_agent_is_killed():
    rng = random.Random(int(os.environ.get("MUSTER_TEST_SEED", "15")))
    with Cluster(two_processes=True, docker="") as c:
        agent = c.processes[1]
        data = c.dir / "agent/volumes/roles/db/data-1/log"
        s = subscribed(c)

        def crash():
            time.sleep(rng.random() * 0.03)
            agent.kill()
            s.until(lambda: not s.offers, "the agent's offers are rescinded")
            agent.start()

        def accept(*operations):
            ids, _ = everything(s)
            s.offers.clear()
            s.call("ACCEPT", offer_ids=ids, operations=list(operations), filters={"refuse_seconds": 0})

        def clean():
            """Destroy the volume and remove the reservation. The offers show an operation's result in advance, so only its status tells whether it has worked.

            An agent that was killed between reporting a task's end and journalling it refuses a DESTROY until it has seen that end again."""
            while True:
                _, disks = everything(s)
                if all(is_free_disk(r) for r in disks):
                    return
                name = f"clean{len(s.seen)}"
                accept({**(DESTROY if any(is_volume(r) for r in disks) else UNRESERVE), "id": {"value": name}})
                s.until(lambda: last_state(s, name) not in (None, "OPERATION_PENDING"), f"the end of {name}")

        for i in range(12):
            _, disks = everything(s)
            check(all(is_free_disk(r) for r in disks), f"round {i} begins without a volume", disks)
            wait(lambda: not data.parent.exists(), "the agent has removed the volume")
            offer = next(iter(s.offers.values()))
            accept({**RESERVE, "id": {"value": f"reserve{i}"}}, {**CREATE, "id": {"value": f"create{i}"}},
                   launch(offer, f"task{i}", f"echo {i} >> data/log"))
            crash()
            s.until(lambda: last_state(s, f"create{i}") not in (None, "OPERATION_PENDING"), f"the end of create{i}")
            _, disks = everything(s)
            made = last_state(s, f"create{i}") == "OPERATION_FINISHED"
            check(made == any(is_volume(r) for r in disks) == data.parent.exists(), f"round {i}: the scheduler, the offer and the disk agree", disks)
            if made and s.states.get(f"task{i}", [""])[-1] == "TASK_FINISHED":
                check(data.read_text() == f"{i}\n", f"round {i}: the data is there")
            if made:
                accept({**DESTROY, "id": {"value": f"destroy{i}"}})
                crash()
                s.until(lambda: last_state(s, f"destroy{i}") not in (None, "OPERATION_PENDING"), f"the end of destroy{i}")
                _, disks = everything(s)
                gone = last_state(s, f"destroy{i}") == "OPERATION_FINISHED"
                check(gone != any(is_volume(r) for r in disks) and gone != data.parent.exists(), f"round {i}: the state of DESTROY, the offer and the disk agree",
                      last_state(s, f"destroy{i}"), data.parent.exists(), disks)
            clean()


def a_docker_task_gets_its_volume():
    with Cluster(two_processes=True) as c:
        data = c.dir / "agent/volumes/roles/db/data-1/log"
        s = subscribed(c)
        offer = offer_with(s, is_free_disk)
        run = launch(offer, "docker", 'echo docker > "$MESOS_SANDBOX/data/log"')
        run["launch"]["task_infos"][0]["container"] = {"type": "DOCKER", "docker": {"image": "busybox"}}
        s.accept(offer, RESERVE, CREATE, run)
        s.state("docker", "TASK_FINISHED")
        check(data.read_text() == "docker\n", "the container has written to the volume")


def writes_and_reads(s, name, **more):
    """One task writes to the volume at another path than CREATE has named, and the next one can only read it."""
    sharing.start(s, sharing.EXCLUSIVE, (f"write-{name}", f"echo {name} > other/log", "other", "RW"), **more)
    s.state(f"write-{name}", "TASK_FINISHED")
    sharing.start(s, sharing.EXCLUSIVE, (f"read-{name}", f"grep {name} in/log && ! touch in/new && test ! -e data", "in", "RO"), **more)
    s.state(f"read-{name}", "TASK_FINISHED")


def a_volume_is_read_only_with_the_launcher_posix():
    with Cluster(docker="", flags=["--launcher=posix"]) as c:
        sharing.create(c, sharing.EXCLUSIVE)
        writes_and_reads(sharing.subscribed(c), "posix")


def a_task_chooses_path_and_mode_and_frameworks_share_a_volume():
    with Cluster(two_processes=True) as c:
        c.dir.chmod(0o755)
        master, agent = c.processes
        data = c.dir / "agent/volumes/roles/db/data-1"
        kinds = [{}] + ([{"container": {"type": "DOCKER", "docker": {"image": "busybox"}}}] if DOCKER_SOCKET else [])

        def wait_for_docker(starts):
            wait(lambda: not DOCKER_SOCKET or agent.log.read_text(errors="replace").count("docker engine is available") >= starts, "the agent has found the engine")
        wait_for_docker(1)
        sharing.create(c, sharing.EXCLUSIVE)
        s = sharing.subscribed(c)
        for i, kind in enumerate(kinds):
            writes_and_reads(s, f"kind{i}", **kind)
        offer = offer_with(s, is_volume)
        check([r["disk"] for r in offer["resources"] if is_volume(r)] == [VOLUME["disk"]], "offers repeat what CREATE has named", offer)
        check(sharing.order(c, "DESTROY_VOLUMES", sharing.EXCLUSIVE) == 202, "the volume is destroyed")
        wait(lambda: not data.exists(), "its data is gone")

        check(sharing.order(c, "CREATE_VOLUMES") == 202, "an operator creates a shared volume")
        wait(data.exists, "the volume has a directory")
        sharing.start(s, sharing.VOLUME, ("one", "touch a/one; exec sleep 1000", "a", "RW"), ("two", "touch b/two; exec sleep 1000", "b", "RW"), user="41001")
        wait(lambda: (data / "one").exists() and (data / "two").exists(), "two tasks of one ACCEPT write to the volume")
        for p in agent, master:
            p.kill()
            p.start()
        c.wait_ready()
        wait_for_docker(2)
        other = sharing.subscribed(c)
        for i, kind in enumerate(kinds):
            sharing.start(other, sharing.VOLUME, (f"guest{i}", f"test -e c/one && touch c/guest{i}", "c", "RW"), user=f"4101{i}", **kind)
            other.state(f"guest{i}", "TASK_FINISHED")
        check(data.stat().st_uid == 41001 and (data / "guest0").stat().st_uid == 41010, "the first user keeps the directory, and others write to it")
        row = request(c.port, "GET", "/slaves")[2]["slaves"][0]
        check(row["used_resources"]["disk"] == 100, "the volume counts once", row)
        shown = [(r["disk"], r.get("shared")) for r in row["reserved_resources_full"]["db"]]
        check(shown == [(VOLUME["disk"], {})], "/slaves shows the volume as it was created", row)
        offer_with(other, is_volume)
        role = next(r for r in request(c.port, "GET", "/roles")[2]["roles"] if r["name"] == "db")
        check(role["allocated"].get("disk") == 100, "the role holds the volume once, although offers have it too", role)
        s.subscribe()
        for name in "one", "two":
            check(sharing.order(c, "DESTROY_VOLUMES") == 400, f"the volume is not destroyed while task {name} runs")
            s.call("KILL", task_id={"value": name})
            s.until(lambda: "TASK_KILLED" in s.states.get(name, []), f"task {name} is killed")
        check(sharing.order(c, "DESTROY_VOLUMES") == 202, "the unused volume is destroyed")
        wait(lambda: not data.exists(), "the data is gone")


def a_mounted_disk_is_one_volume():
    with tempfile.TemporaryDirectory(prefix="muster-it-disk-") as root:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=10m", "tmpfs", root], check=True)
        try:
            use_mounted_disk(root)
        finally:
            subprocess.run(["umount", "-l", root], check=True)


def use_mounted_disk(root):
    source = {"source": {"type": "MOUNT", "mount": {"root": root}}}
    flag = [scalar("cpus", 4), scalar("mem", 1000), scalar("disk", 500), {**scalar("disk", 10), "disk": source}]
    with Cluster(two_processes=True, docker="", resources=json.dumps(flag)) as c:
        s = subscribed(c)
        offer = offer_with(s, lambda r: r.get("disk") == source)
        reserved = {**scalar("disk", 10), **RESERVED, "disk": source}
        part = {**reserved, "scalar": {"value": 5}}
        volume = {**reserved, "disk": {**source, **VOLUME["disk"]}}
        run = launch(offer, "first", "echo mounted > data/log")
        run["launch"]["task_infos"][0]["resources"][-1] = volume
        s.accept(offer, {"type": "RESERVE", "id": {"value": "part"}, "reserve": {"resources": [part]}},
                 {"type": "RESERVE", "reserve": {"resources": [reserved]}}, {"type": "CREATE", "create": {"volumes": [volume]}}, run)
        s.state("first", "TASK_FINISHED")
        check(last_state(s, "part") == "OPERATION_ERROR", "a part of a MOUNT disk cannot be reserved", s.seen)
        check(os.listdir(root) == ["log"], "the volume is the root of the mounted disk", os.listdir(root))
        s.accept(offer_with(s, is_volume), {**DESTROY, "destroy": {"volumes": [volume]}})
        finished(s, "destroy")
        check(os.listdir(root) == [] and os.path.ismount(root), "the disk stays, and is empty", os.listdir(root))


if __name__ == "__main__":
    main(a_volume_survives_its_task_and_restarts_of_agent_and_master, volume_operations_stay_consistent_when_the_agent_is_killed,
         *([a_volume_is_read_only_with_the_launcher_posix, a_task_chooses_path_and_mode_and_frameworks_share_a_volume] if os.geteuid() == 0 else []),
         *([a_docker_task_gets_its_volume, a_mounted_disk_is_one_volume] if DOCKER_SOCKET else []))
