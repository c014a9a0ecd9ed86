"""Muster's own HTTP API with two masters: the standby passes everything on to the leader, also streams and upgraded connections."""
import http.client
import subprocess

import cluster
import muster_api
from cluster import check, main, wait
from ha_cluster import NATIVE, HaCluster

CMD = "echo first; while [ ! -e go ]; do sleep 0.1; done; echo last; sleep 1000"


def output_of(node, task):
    """(status, the first line of the output). Any master can be asked."""
    try:
        status, _, body = muster_api.raw(node.api, f"/muster/tasks/{task}/output?limit=6")
    except (OSError, http.client.HTTPException):
        return 0, b""
    return status, body


def each_master_answers_for_the_leader():
    with HaCluster(masters=2, agents=1, docker="") as c:
        leader, standby = c.leader(), c.standbys()[0]
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "talk", "cmd": CMD})
        task = c.wait_running("talk", 1)[0]["id"]
        for port in (standby.api, standby.port):
            status = muster_api.request(port, "GET", "/muster/status")[2]
            check(status["leader"]["port"] == leader.port and status["apps"] == 1, "the standby answers with the leader's status", status)
            muster_api.refused(c, "/muster/apps/none", 404, "App '/none' does not exist", port)
        connection = http.client.HTTPConnection("127.0.0.1", standby.api, timeout=60)
        connection.request("GET", f"/muster/tasks/{task}/output?follow=true")
        answer = connection.getresponse()
        check(answer.readline() == b"first\n", "output comes through both masters while the task runs")
        end = muster_api.Exec(standby.api, task, ["touch", "go"]).rest()[2]
        check(end["status"] == 0, "a program runs through both masters", end)
        check(answer.readline() == b"last\n", "the followed output shows the effect of the program")
        connection.close()
        node = c.get(f"/muster/tasks/{task}")["node"]
        stderr = next(path for path in cluster.files_below(c.dir, "stderr") if path.match(f"executors/{task}/runs/*/stderr"))
        stderr.unlink()
        stderr.mkdir()
        for method, path, body, code in (("GET", "/v2/none", None, "no-route"), ("POST", "/v2/apps", "{", "not-readable"),
                                         ("POST", "/v2/apps", {"id": "a"}, "not-valid"), ("GET", f"/muster/nodes/{node}0/agent/health", None, "no-agent"),
                                         ("GET", f"/muster/tasks/{task}/output?stream=stderr", None, "no-output")):
            answer = cluster.request(standby.api, method, path, body)
            check(answer[1].get("Muster-Refusal") == code, f"the code {code} comes through the standby", answer)
        leader.kill()
        wait(lambda: output_of(standby, task) == (200, b"first\n"), "the new leader reaches the agent, too", 60)
        status = c.get("/muster/status", standby)
        check(status["this"]["leads"] and status["leader"]["port"] == standby.port, "the standby leads now", status)


def all_masters_are_shown_and_one_that_is_missing_is_noticed():
    with HaCluster(masters=3, agents=0, docker="") as c:
        def shown():
            return {m["port"]: m["status"] for m in c.get("/muster/status")["masters"]}

        def wait_shown(away=()):
            def right():
                leader = c.leader()
                return leader is not None and shown() == {m.port: "away" if m in away else "leading" if m is leader else "standby" for m in c.masters}
            wait(right, f"three masters are shown, {len(away)} of them away", 60)
        wait_shown()
        standby, leader = c.standbys()[0], c.leader()
        standby.stop()
        wait_shown(away=[standby])
        problem = f"master 127.0.0.1:{standby.port} has been away for"
        check(any(p.startswith(problem) for p in c.get("/muster/status")["problems"]), "the missing master is listed among the problems")
        done = subprocess.run([cluster.MUSTER, "status", f"--url=127.0.0.1:{leader.api}"], capture_output=True, text=True, timeout=60)
        check(f"Away         127.0.0.1:{standby.port}, for " in done.stdout and "Standby      127.0.0.1:" in done.stdout, "muster status shows the missing master", done)
        standby.start()
        wait_shown()
        leader.kill()  # the next leader must remember this master
        wait_shown(away=[leader])


def the_status_says_when_the_plugins_of_masters_differ():
    c = HaCluster(masters=2, agents=1, docker="")
    with c:
        def differences():
            return [text for text in c.get("/muster/status").get("advice", []) if "muster plugin list" in text]
        wait(lambda: all("plugins" in m for m in c.get("/muster/plugins")["masters"]), "the leader knows the standby's plugins")
        check(not differences(), "equal masters need no advice", differences())
        standby = c.standbys()[0]
        standby.stop()
        standby.args.append("--no-alerts")
        standby.start()
        check("lacks extension_alerts" in wait(differences, "the status has advice")[0], "it names the plugin", differences())


if __name__ == "__main__":
    main(each_master_answers_for_the_leader, all_masters_are_shown_and_one_that_is_missing_is_noticed, the_status_says_when_the_plugins_of_masters_differ)
