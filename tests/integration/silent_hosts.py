"""A host falls silent under the default time-outs. A frozen agent looks like a host without power, and its tasks show whether the false alarm does harm."""
import signal

import cluster
from cluster import Cluster, Process, check, free_ports, wait


def ids(c, app):
    return {task["id"] for task in c.running(app)}


def a_silent_host_gets_stand_ins_and_the_surplus_ends():
    with Cluster(["--scale_apps_initial_delay=1"], docker="", two_processes=True) as c:
        for app, more in (("quick", {"quickFailover": True}), ("plain", {}), ("deleted", {})):
            c.accepted("POST", "/v2/apps", {"id": app, "cmd": f"while sleep 1000; do :; done # {c.dir}/{app}", "cpus": 0.1, "mem": 32, **more})
        c.wait_quiet()
        quick, plain = ids(c, "quick"), ids(c, "plain")
        c.processes.append(Process(["agent", "--ip=127.0.0.1", "--hostname=other", f"--port={free_ports(1)[0]}", f"--master=127.0.0.1:{c.port}", f"--work_dir={c.dir}/other",
                                    "--containerizers=mesos", f"--cgroups_root={c.dir.name}", "--resources=cpus:1;mem:512;ports:[32000-32099]"], c.dir / "other.log").start())
        wait(lambda: cluster.request(c.port, "GET", "/state")[2]["activated_slaves"] == 2, "the other host joins")
        agent = c.processes[1].popen
        agent.send_signal(signal.SIGSTOP)
        try:
            wait(lambda: ids(c, "quick") - quick, "a stand-in runs")
            status, _, text = c.ask("GET", f"/muster/tasks/{min(plain)}/usage")
            check(status == 503 and "Check its power" in str(text), "a request to the silent host is refused without a try", status, text)
            c.accepted("DELETE", "/v2/apps/deleted")
            c.wait_quiet()
            check(ids(c, "plain") == plain and quick < ids(c, "quick"), "silence ends no task, and a plain app gets no stand-in")
            check(cluster.processes_with(f"{c.dir}/deleted"), "the deletion has ended without the silent host")
        finally:
            agent.send_signal(signal.SIGCONT)
        wait(lambda: not cluster.processes_with(f"{c.dir}/deleted"), "the host stops the deleted app when it returns")
        wait(lambda: len(c.tasks("quick")) == 1, "the surplus ends")
        check(ids(c, "quick") == quick and ids(c, "plain") == plain, "the first instances still run")


if __name__ == "__main__":
    cluster.main(a_silent_host_gets_stand_ins_and_the_surplus_ends)
