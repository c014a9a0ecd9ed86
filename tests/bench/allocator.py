"""How much processor time the master needs to share 10,000 agents between 1,000 frameworks."""
import os
import subprocess


def run(table, quick):
    agents, frameworks = (2000, 200) if quick else (10000, 1000)
    program = os.path.join(os.environ["MUSTER_BENCH_BUILD"], "tests/bench/bench_allocator")
    said = subprocess.run([program, str(agents), str(frameworks)], stdout=subprocess.PIPE, text=True, check=True).stdout
    spent = {word: int(ns) for word, ns in (line.split() for line in said.splitlines())}
    goal = "" if quick else "< 200 ms"
    table.row(f"offer {agents} free agents to {frameworks} frameworks", f"{spent['pass_empty'] / 1e6:.1f} ms", goal, "")
    table.row("offer all agents when all frameworks but one refuse them", f"{spent['pass_refused'] / 1e6:.1f} ms", goal, "")
    table.row("offer one agent that becomes free", f"{spent['one_agent'] / 1e3:.1f} µs", "", "")
    table.row("launches in the master, on one core", f"{1e9 / spent['placement']:.0f}/s", "10000/s", "includes offering the agent's remaining resources again")
