"""The web page with 1,000 apps and 10,000 tasks on simulated agents: the first useful content, how smoothly the list scrolls, and what an open page
costs."""
import json
import os
import pathlib
import statistics
import subprocess
import tempfile
import time

import cluster
import meter

ROOT = pathlib.Path(__file__).resolve().parents[2]
APPS, INSTANCES, AGENTS = 1000, 10, 200


def app(number):
    return {"id": f"/group-{number // 50}/app-{number}", "cmd": "exec sleep 1000", "instances": INSTANCES, "cpus": 0.01, "mem": 8,
            "labels": {"team": f"team-{number % 7}"}}


def answers(port):
    try:
        return cluster.request(port, "GET", "/v2/apps")[0] == 200
    except OSError:
        return False  # the master does not listen yet


def measure(port):
    build = os.environ["MUSTER_BENCH_BUILD"]
    done = subprocess.run([ROOT / "tests/ui/run", build, "speed", f"http://127.0.0.1:{port}"], stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(done.stdout.splitlines()[-1])


def quiet_seconds(pid, seconds):
    """The processor time of the master in some seconds without a page. The simulated agents cause some work even without a page."""
    before = meter.processor_seconds(pid)
    time.sleep(seconds)
    return meter.processor_seconds(pid) - before


def leave_open(port, pid, seconds):
    """The figures of quiet.ts, and the master's processor time while nothing changes."""
    command = [ROOT / "tests/ui/run", os.environ["MUSTER_BENCH_BUILD"], "quiet", f"http://127.0.0.1:{port}", str(seconds)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as browser:
        answers = (json.loads(line) for line in browser.stdout if line.startswith("{"))
        figures = next(answers)
        before = meter.processor_seconds(pid)
        figures.update(next(answers), used=meter.processor_seconds(pid) - before)
        figures.update(next(answers))
    return figures


def run(table, quick):
    apps = APPS // 10 if quick else APPS
    port, marathon_port = cluster.free_ports(2)
    with tempfile.TemporaryDirectory(prefix="muster-it-") as work:
        master = cluster.Process(["master", "--ip=127.0.0.1", f"--port={port}", f"--marathon_port={marathon_port}", "--registry=in_memory"],
                                 pathlib.Path(work, "log")).start()
        agents = None
        try:
            cluster.wait(lambda: answers(marathon_port), "the master answers", 30)
            program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/agents")
            agents = subprocess.Popen([program, f"--count={AGENTS}", f"--master=127.0.0.1:{port}"], stdout=subprocess.DEVNULL)
            status, _, answer = cluster.request(marathon_port, "PUT", "/v2/apps", [app(n) for n in range(apps)])
            cluster.check(status < 300, "the apps are accepted", answer)
            cluster.wait(lambda: cluster.request(marathon_port, "GET", "/muster/status")[2]["instances"]["running"] == apps * INSTANCES,
                         "all tasks run", 120)
            before = meter.processor_seconds(master.popen.pid)
            figures = measure(marathon_port)
            used = meter.processor_seconds(master.popen.pid) - before
            seconds = 20 if quick else 60
            alone = quiet_seconds(master.popen.pid, seconds)
            opened = leave_open(marathon_port, master.popen.pid, seconds)
        finally:
            if agents is not None:
                agents.terminate()
                agents.wait()
            master.stop()
    what = f"page with {apps} apps and {apps * INSTANCES} tasks"
    table.row(f"{what}: first app shown", meter.middle([ms / 1000 for ms in figures["first_ms"]]), "< 500 ms",
              f"the master needed {used * 1000 / len(figures['first_ms']):.0f} ms of processor time for each view")
    table.row(f"open page while nothing changes, {seconds} s", f"{opened['quiet_bytes'] / 1000:.1f} kB", "< 10 kB a minute",
              f"{opened['first_bytes'] / 1000:.0f} kB when it opens")
    table.row("processor time of the master for it", f"{max(0, opened['used'] - alone) * 1000:.0f} ms", "< 100 ms a minute",
              f"{alone * 1000:.0f} ms without a page")
    table.row("open page when one app gets one more instance", f"{opened['change_bytes'] / 1000:.1f} kB", "a few kB")
    gaps = sorted(figures["gaps_ms"])
    late = sum(gap > 25 for gap in gaps)
    table.row("frames while the list of apps scrolls", f"{1000 / statistics.mean(gaps):.0f} per second", "60 per second",
              f"{late} of {len(gaps)} frames came late, the worst after {gaps[-1]:.0f} ms")
