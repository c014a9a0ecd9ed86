#!/usr/bin/env python3
"""Masters, agents and CLIs that are more than one minor version apart refuse each other, and no task stops.

Run under with-zookeeper. The other versions are copies of this build with another version number."""
import pathlib
import re
import subprocess

import cluster
from cluster import check, request, wait
from ha_cluster import HaCluster

BUILD = pathlib.Path(cluster.MUSTER).resolve().parent
OWN = re.match(r"muster (\d+\.\d+\.\d+)", subprocess.check_output([cluster.MUSTER, "--version"], text=True))[1]
APP = {"id": "/sleeper", "cmd": "sleep 3600", "cpus": 0.1, "mem": 16}


def version(minors_back):
    major, minor, patch = OWN.split(".")
    return f"{major}.{int(minor) - minors_back}.{patch}"


def with_version(c, other):
    """The prefix of a command for which the daemon and the CLI have another version."""
    check(len(other) == len(OWN), "the version fits into the binary")
    mounts = []
    for program in BUILD / "core/muster", BUILD / "muster":
        copy = c.dir / f"{program.parent.name}-{other}"
        if not copy.exists():
            copy.write_bytes(program.read_bytes().replace(OWN.encode(), other.encode()))
            copy.chmod(0o755)
        mounts += [str(copy), str(program)]
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$1" "$2" && mount --bind "$3" "$4" && shift 4 && exec "$@"', "sh", *mounts]


def restart(c, node, other):
    node.stop()
    node.prefix = with_version(c, other)
    node.start()


def problems(c):
    return " ".join(c.get("/muster/status")["problems"])


def a_distant_agent_is_refused_and_keeps_its_task():
    with HaCluster(masters=1, agents=1) as c:
        c.accepted("POST", "/v2/apps", APP)
        c.wait_running("/sleeper", 1)
        task = c.running("/sleeper")[0]["id"]
        pids = cluster.processes_with(task)
        check(pids, "the task has processes")
        agent = c.agents[0]
        # With the master's address, the agent does not learn the leader's version.
        agent.args = [f"--master=127.0.0.1:{c.masters[0].port}" if word.startswith("--master=") else word for word in agent.args]
        restart(c, agent, version(2))
        wait(lambda: f"Upgrade the agent to {version(1)}" in problems(c), "the status names the release to go through")
        wait(lambda: version(1) in agent.log.read_text(), "so does the agent's log")
        check(cluster.processes_with(task) == pids, "the task keeps running")
        restart(c, agent, version(1))
        wait(lambda: [node["version"] for node in c.get("/muster/nodes")["nodes"]] == [version(1)], "a neighbouring version is admitted")
        check("refused" not in problems(c), "the status forgets the refusal", problems(c))
        check([t["id"] for t in c.running("/sleeper")] == [task] and cluster.processes_with(task) == pids, "it is still the same task")


def a_master_or_agent_does_not_join_under_a_distant_leader():
    with HaCluster(masters=2, agents=1) as c:
        leader, standby, agent = c.leader(), c.standbys()[0], c.agents[0]
        restart(c, standby, version(2))
        check(standby.popen.wait(60) != 0 and f"to {version(1)}" in standby.log.read_text(), "the master exits, and names the release to go through")
        restart(c, standby, version(1))
        wait(lambda: sorted(m["version"] for m in c.get("/muster/status")["masters"]) == [version(1), OWN], "a neighbouring version joins")
        check(c.leader() is leader, "the leader stays")
        restart(c, agent, version(-2))
        wait(lambda: f"the leading master to {version(-1)}" in agent.log.read_text(), "the agent names the release to go through")
        check("refused" not in leader.log.read_text(), "it has not asked a leader that may lack the check")


def a_distant_cli_only_reads():
    with HaCluster(masters=1, agents=0) as c:
        master = c.masters[0]
        for client, works in (f"muster/{version(2)}", False), (f"muster/{version(-2)}", False), (f"muster/{version(1)}", True), ("curl/0.1.0", True):
            headers = {"User-Agent": client}
            status, _, body = request(master.api, "POST", "/v2/apps", {**APP, "instances": 0}, headers)
            check(status == (201 if works else 400), f"a change by {client}", status, body)
            check(len(request(master.api, "GET", "/v2/apps", None, headers)[2]["apps"]) == works, "reads work, and a refusal has changed nothing")
            if works:
                cluster.when_unlocked(lambda: request(master.api, "DELETE", "/v2/apps/sleeper"))
                c.wait_quiet()

        # An old leader has no check, so the CLI must not send the change. This one poses as another program, so only its own check stops it.
        def cli(*words):
            return subprocess.run([*prefix, cluster.MUSTER, f"--url=http://127.0.0.1:{master.api}", *words], capture_output=True, text=True, timeout=60)
        c.accepted("POST", "/v2/apps", {**APP, "instances": 0})
        restart(c, master, version(2))
        c.wait_quiet()
        prefix = with_version(c, OWN)
        copy = c.dir / f"{BUILD.name}-{OWN}"
        copy.write_bytes(copy.read_bytes().replace(f"muster/{OWN}".encode(), f"client/{OWN}".encode()))
        done = cli("app", "scale", "sleeper", "1")
        check(done.returncode != 0 and f"the cluster to {version(1)}" in done.stderr, "the CLI names the release to go through", done)
        check(c.app("/sleeper")["instances"] == 0, "it has sent no change")
        check("sleeper" in cli("app", "list").stdout, "it still reads")


if __name__ == "__main__":
    cluster.main(a_distant_agent_is_refused_and_keeps_its_task, a_master_or_agent_does_not_join_under_a_distant_leader, a_distant_cli_only_reads)
