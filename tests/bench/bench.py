"""Run the benchmarks and print one table. scripts/bench calls this program and describes its arguments.

Each section runs in a process of its own, so that no process outlives its section (children.py)."""
import importlib
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
INTEGRATION = HERE.parent / "integration"
sys.path[:0] = [str(HERE), str(INTEGRATION)]

import children  # noqa: E402  these need the changed sys.path
import meter  # noqa: E402
import ratios  # noqa: E402

SECTIONS = ("journal", "log", "native", "allocator", "checks", "engine", "failover", "services", "network", "isolation", "jobs", "ui", "views",
            "routes", "large_changes", "request_growth", "nomad")
# These run only if they are named. "scale" includes the three behind it, and repeats rows of SECTIONS.
LARGE = {"compose": "compose_builds", "volumes": "volume_times", "scale": "scale", "many_tasks": "scale.many_tasks", "more_agents": "scale.more_agents", "large_failover": "large_failover",
         "gateway": "services.gateway", "job_turns": "jobs.turns", "idle": "native.idle_memory",
         "million_failover": "large_failover.with_a_million", "tunnel": "network.between_hosts", "watching": "watching", "https": "https",
         "tokens": "tokens", "waits": "waits", "shop": "waits.shop", "long_life": "long_life", "leaks": "long_life.with_short_lists",
         "host_memory": "host_memory", "image_change": "image_change", "first_pull": "first_pull", "native_host": "native_host", "verbs": "verbs",
         "large_mount": "large_mount", "large_mount_times": "large_mount.run", "large_mount_memory": "large_mount.memory",
         "dead_host": "dead_host", "idle_agents": "idle_agents", "distant_target": "volume_times.distant_target",
         **{name: f"deploy_costs.{name}" for name in ("mounted_files", "many_projects", "large_image")},
         **{f"dead_host_{part}": f"dead_host.only_{part}" for part in ("partial", "cuts", "swarm", "upgrade", "saturated", "busy", "standby")}}
SECOND_PARTS = {"services": ["large_table"], "network": ["network.between_hosts", "network.one_change"], "dead_host": ["dead_host.only_standby", "idle_agents"],
                "volumes": ["volume_times.distant_target"], "large_mount": ["large_mount.memory"]}  # they need a wrapper of their own
WRAPPERS = {  # sections that need a server: the wrapper that starts the server, and the message to print if the wrapper fails
    "engine": (["with-dockerd"], "no Docker engine can be started here (needs root and docker.io)"),
    "failover": (["with-zookeeper", "3"], "no ZooKeeper servers can be started here (needs root and zookeeper)"),
    "services": (["with-zookeeper", "1"], "no hosts can be made here (needs root and zookeeper)"),
    "jobs": (["with-zookeeper", "1"], "no ZooKeeper server can be started here (needs root and zookeeper)"),
    "large_table": (["with-own-network"], "no network can be made here (needs root)"),  # a part of "services"
}
WRAPPERS["network"] = (["with-dockerd", INTEGRATION / "with-zookeeper", "1"], "no hosts can be made here (needs root, docker.io and zookeeper)")
WRAPPERS["https"] = WRAPPERS["isolation"] = WRAPPERS["waits.shop"] = WRAPPERS["network.between_hosts"] = WRAPPERS["services"]
WRAPPERS["compose_builds"] = WRAPPERS["deploy_costs"] = WRAPPERS["image_change"] = WRAPPERS["native_host"] = WRAPPERS["waits"] = WRAPPERS["engine"]
WRAPPERS["verbs"] = WRAPPERS["first_pull"] = WRAPPERS["large_mount"] = WRAPPERS["engine"]
WRAPPERS["large_failover"] = WRAPPERS["failover"]
WRAPPERS["idle_agents"] = WRAPPERS["large_table"]
WRAPPERS["tokens"] = WRAPPERS["jobs"]
WRAPPERS["long_life"] = WRAPPERS["nomad"] = WRAPPERS["watching"] = WRAPPERS["volume_times"] = WRAPPERS["network.one_change"] = WRAPPERS["scale.many_tasks"] = WRAPPERS["large_table"]
INSIDE, BESIDE = "--inside=", "--beside="
# In these modules, a master recovers simulated agents, which claim to be on other machines.
OPEN_CLUSTERS = {"failover", "jobs", "large_failover", "scale"}


def load(module):
    if module in OPEN_CLUSTERS:
        os.environ["MUSTER_OPEN_CLUSTER"] = "true"
    return importlib.import_module(module)


def measure_here(name, quick):
    table = meter.Table(is_part=True)
    module, _, function = name.partition(".")
    try:
        getattr(load(module), function or "run")(table, quick)
    except (AssertionError, OSError, subprocess.SubprocessError) as error:
        table.skip(f"{name}: ended early", error)


def measure(table, name, quick, environment=os.environ):
    """Run a section in a new process, under its wrapper if it has one. A wrapper gives it private servers and namespaces."""
    wrapper, excuse = WRAPPERS.get(name) or WRAPPERS.get(name.partition(".")[0], ([], "its program has failed"))
    command = [INTEGRATION / wrapper[0], *wrapper[1:]] if wrapper else []
    environment = {"MUSTER_TEST_UNTUNED": "1", **environment}
    if name == "jobs":  # the tests' ZooKeeper has little memory and a slow compiler, which would distort a registry under load
        environment = {"MUSTER_TEST_ZK_JVMFLAGS": "-Xmx1g", **environment}
    if children.run([*command, sys.executable, __file__, INSIDE + name, *(["--quick"] if quick else [])], environment) != 0:
        table.skip(name, excuse)


def measure_both(table, name, quick, other):
    """Run a section with the build in the directory `other`, and then with this build. Return the rows of both."""
    found = []
    for title, build in ((f"{name}, the other commit", other), (f"{name}, this tree", os.environ["MUSTER_BENCH_BUILD"])):
        table.line(f"== {title}")
        with tempfile.NamedTemporaryFile("r") as rows:
            measure(table, name, quick, {**os.environ, "MUSTER_BENCH_BUILD": build, "MUSTER_TEST_BINARY": f"{build}/muster", meter.ROWS: rows.name})
            found.append(meter.read_rows(rows))
    return found


def value_of(arguments, prefix):
    return next((word[len(prefix):] for word in arguments if word.startswith(prefix)), None)


def main(arguments):
    quick, other = "--quick" in arguments, value_of(arguments, BESIDE)
    wanted = [word for word in arguments if word not in ("--quick", "--short") and not word.startswith((INSIDE, BESIDE))] or SECTIONS
    unknown = set(wanted) - {*SECTIONS, *LARGE}
    if unknown:
        sys.exit(f"bench: '{unknown.pop()}' is none of: --quick, --beside=COMMIT, {', '.join([*SECTIONS, *LARGE])}")
    if value_of(arguments, INSIDE):
        measure_here(value_of(arguments, INSIDE), quick)
        return
    if "--short" in arguments:  # this form is a test, so errors are not caught
        load("scale").run_short(meter.Table())
        return
    one, five, fifteen = os.getloadavg()
    print(f"{os.cpu_count()} processors, load average {one:.1f} {five:.1f} {fifteen:.1f}"
          + (" (the machine is busy: compare the ratios, not the rates)" if five > 1 else ""), flush=True)
    table, pairs = meter.Table(), []
    for section in wanted:
        before = meter.machine_ticks()
        for name in [LARGE.get(section, section), *SECOND_PARTS.get(section, [])]:
            if other:
                pairs.append(measure_both(table, name, quick, other))
            else:
                measure(table, name, quick)
        ticks, stolen = (now - then for now, then in zip(meter.machine_ticks(), before))
        if stolen > ticks / 20:
            table.line(f"The hypervisor took {100 * stolen / ticks:.0f} % of the processor time during '{section}'. Measure it again later.")
    if other:
        ratios.show(table, pairs)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except KeyboardInterrupt:
        sys.exit(130)
