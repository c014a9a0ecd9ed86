"""5,000 health checks on one agent, every 10 s: processor time, memory, and how late the checks are."""
import os
import subprocess

import cluster
import meter
import native

INTERVAL = 10  # seconds


def measure(tasks, checks, rounds):
    """Return the output of bench_checks as {first word of a line: values}, the share of a core that the agent used, the share that a bare loop used, and the agent's memory in kB."""
    program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/bench_checks")
    said = {}
    with subprocess.Popen([program, *map(str, (tasks, checks, INTERVAL, rounds))], stdout=subprocess.PIPE, text=True) as master:
        try:
            port = master.stdout.readline().split()[1]
            with native.LoneAgent(port, "/dev/shm") as agent:
                pid = agent.process.popen.pid
                cluster.check(master.stdout.readline() == "begin\n", "all checks run", "see above")
                before = meter.processor_seconds(pid)
                while "server" not in said:
                    word, *values = master.stdout.readline().split()
                    said[word] = values
                used = meter.processor_seconds(pid) - before
                memory = meter.memory(pid)["Rss"]
                seconds = rounds * INTERVAL
                bare = subprocess.run([program, "bare", said["server"][0], str(tasks * checks // INTERVAL), str(seconds)],
                                      stdout=subprocess.PIPE, text=True, check=True)
                master.kill()  # bench_checks reports an error if the agent ends first
        finally:
            master.kill()
    return said, used / seconds, int(bare.stdout) / 1000 / seconds, memory


def run(table, quick):
    tasks, checks = 500, 10
    said, used, bare, memory = measure(tasks, checks, 2 if quick else 6)
    what = f"{tasks * checks} health checks of {tasks} tasks, every {INTERVAL} s"
    table.row(what, f"{used * 100:.1f} % of a core", "",
              f"a bare loop that sends as many requests: {bare * 100:.1f} %, ratio {used / bare:.1f}")
    middle, most, worst = said["late"]
    seen, expected = said["attempts"]
    table.row("delay of the health checks", f"99 % < {most} ms", "", f"median {middle} ms, worst {worst} ms; {seen} of {expected} attempts seen")
    table.row("memory of the agent that runs the health checks (RSS)", f"{memory / 1024:.1f} MB", "", "")
