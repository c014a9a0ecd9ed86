"""The section `watching`: the verdicts on releases, the history's size and speed, what the four extensions cost a large cluster, and the messages for a dead host.

The verdicts use simulated requests. Old and new instances both have error rates of 0 to 20 %, and half of the releases coincide with an outage.
The history has 100 apps on 5 hosts for 30 days, each with a release a day. In the large cluster, 100,000 tasks start on 1,000 simulated agents
that report no request metrics, five times with the extensions and five times without."""
import contextlib
import json
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
import time

import cluster
import meter
import million
from alert_kit import Webhook
from cluster import check, wait

BUILD = pathlib.Path(os.environ["MUSTER_BENCH_BUILD"])
OFF = ["--no-judge", "--no-history", "--no-logs", "--no-alerts"]
APPS_OF_HOST = 50


def output_of(program, *words):
    return subprocess.run([BUILD / program, *words], capture_output=True, text=True, timeout=900, check=True).stdout


def verdicts(table):
    figures = dict(re.findall(r"^figure (\w+) (\d+)$", output_of("tests/unit/judge/test_judge_rule"), re.M))
    table.row("good releases that are failed, of 10,000", figures["good_releases_failed_of_10000"], "at most 1", "simulated, with 0 to 20 % errors on both sides")
    table.row("a canary that always fails is stopped after", f"{figures['failing_canary_longest_seconds']} s", "< 30 s", "the slowest of 1,000 simulated, at 10 requests/s")


def history(table):
    with tempfile.TemporaryDirectory(prefix="muster-it-") as folder:
        figures = json.loads(output_of("tests/bench/bench_history", folder))
    table.row("the history of 100 apps for 30 days", f"{figures['size_mb']} MB", "< 50 MB")
    table.row("its slowest graph", f"{figures['slowest_graph_ms']} ms", "< 100 ms", "the query and its JSON, without HTTP")


def get(port, path):
    status, _, answer = cluster.request(port, "GET", path)
    check(status == 200, f"GET {path}", status, answer)
    return answer


def key_flag(folder):
    """Receivers are stored with the key of the secrets."""
    key = pathlib.Path(folder, "key")
    key.touch(0o600)
    key.write_text(os.urandom(32).hex())
    return f"--secrets_key={key}"


def add_receiver(port, hook):
    wait(lambda: cluster.request(port, "GET", "/muster/alerts")[0] == 200, "the alerts are loaded")
    status, _, answer = cluster.request(port, "PUT", "/muster/alerts/receivers/hook", hook.settings)
    check(status < 300, "the receiver is added", answer)


@contextlib.contextmanager
def launched(is_on, tasks):
    """Yield a master that has started the tasks, and the figures of that start."""
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work, Webhook() as hook, \
            million.simulated(tasks // 100, [f"--work_dir={work}", key_flag(work), *([] if is_on else OFF)], "--usage") as master:
        if is_on:
            add_receiver(master.api, hook)  # without one, the leader looks for no problems
        yield master, million.run(master.pid, master.port, master.api, tasks, master.are_registered, 600)


def rest(master, seconds):
    """Return the master's share of a processor during the next seconds, and its longest turn."""
    turns, used = [], meter.processor_seconds(master.pid)
    time.sleep(seconds)
    million.running_for_master(master.port, turns)
    return (meter.processor_seconds(master.pid) - used) / seconds, turns[0]


def many_tasks(table, rounds, tasks=100000):
    stories, shares, turns = {True: [], False: []}, {}, {True: [], False: []}
    for number in range(rounds):
        for is_on in (True, False) if number % 2 else (False, True):
            with launched(is_on, tasks) as (master, story):
                stories[is_on].append(story)
                turns[is_on].append(story.longest_turn_seconds)
                if number == 0:
                    shares[is_on], turn = rest(master, 20)  # the agents report every 15 s
                    turns[is_on].append(turn)
                    wait(lambda: "mem_used" in get(master.api, "/muster/apps")["apps"][0], "the simulated agents report their usage", every=1)
    for what, member in (f"the start of {tasks:,} tasks, extensions on / off", "seconds"), ("the master's processor time for it, on / off", "processor_seconds"):
        on, off = ([getattr(story, member) for story in stories[is_on]] for is_on in (True, False))
        table.row(what, f"{statistics.median(on) / statistics.median(off):.2f} x", "< 1.05 x", f"on {meter.middle(on)}, off {meter.middle(off)}")
    table.row("the master's longest turn", f"{max(turns[True]) * 1000:.0f} ms", "< 25 ms", f"processor time; off {max(turns[False]) * 1000:.0f} ms")
    table.row("its share of a processor after the start", f"{shares[True] * 100:.1f} %", "", f"off {shares[False] * 100:.1f} %")


def dead_host(table):
    """The only agent dies with its tasks, so all apps are down. As with the defaults, the waits of the alerts are longer than the apps need to return."""
    flags = ["--agent_ping_timeout=1secs", "--max_agent_ping_timeouts=3", "--alerts_interval=200ms", "--alerts_pending=5secs", "--alerts_resolve=10secs", "--alerts_batch=1secs"]
    with tempfile.TemporaryDirectory(prefix="muster-it-") as folder, Webhook() as hook, cluster.Cluster([*flags, key_flag(folder)], docker="", two_processes=True) as c:
        def is_all_sent(states):
            book = c.get("/muster/alerts")
            return [a["state"] for a in book["alerts"] if not a["key"].startswith("outage/")] == states and book["receivers"][0]["waiting"] == 0

        def all_run():
            return million.running(c.api) == APPS_OF_HOST and not c.get("/muster/status")["problems"]

        c.accepted("PUT", "/v2/apps", [{"id": f"/app-{n}", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 16} for n in range(APPS_OF_HOST)])
        wait(all_run, "the apps run")
        c.wait_quiet()
        add_receiver(c.api, hook)
        c.processes[1].kill()
        cluster.kill(cluster.processes_with(f"{c.dir}/agent"))
        wait(lambda: is_all_sent(["firing"] * (1 + APPS_OF_HOST)), "the host and each app have an alert")
        c.processes[1].start()
        wait(lambda: all_run() and is_all_sent([]), "the apps are back, and all alerts have ended", 180)
        table.row(f"messages when a host with {APPS_OF_HOST} apps dies and returns", str(len(hook.taken)), "2", f"with {len(hook.alerts())} entries in all")


def run(table, quick):
    verdicts(table)
    history(table)
    many_tasks(table, 1 if quick else 5)
    dead_host(table)
