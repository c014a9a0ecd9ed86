"""Run the benchmarks and print one table. scripts/bench calls this program and describes its arguments."""
import importlib
import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
INTEGRATION = HERE.parent / "integration"
sys.path[:0] = [str(HERE), str(INTEGRATION)]

SECTIONS = ("journal", "log", "native", "allocator", "checks", "engine", "failover", "services", "jobs", "ui", "views", "request_growth", "scale")
BESIDE = {  # sections that need a server: the wrapper that starts the server, and the message to print if the wrapper fails
    "engine": (["with-dockerd"], "no Docker engine can be started here (needs root and docker.io)"),
    "failover": (["with-zookeeper", "3"], "no ZooKeeper servers can be started here (needs root and zookeeper)"),
    "services": (["with-zookeeper", "1"], "no hosts can be made here (needs root and zookeeper)"),
    "jobs": (["with-zookeeper", "1"], "no ZooKeeper server can be started here (needs root and zookeeper)"),
    "large_table": (["with-own-network"], "no network can be made here (needs root)"),  # a part of "services"
}
BESIDE["large_failover"] = BESIDE["failover"]  # a part of "scale"
INSIDE = "--inside="


def measure(table, name, quick):
    module, _, function = name.partition(".")
    try:
        getattr(importlib.import_module(module), function or "run")(table, quick)
    except (AssertionError, OSError, subprocess.SubprocessError) as error:
        table.skip(f"{name}: ended early", error)


def measure_beside(table, name, arguments):
    """Run a section under its wrapper, which gives it private servers and namespaces."""
    (wrapper, *words), excuse = BESIDE[name.partition(".")[0]]
    # The tests' ZooKeeper has little memory and a slow compiler, which would distort a registry under load.
    environment = {"MUSTER_TEST_ZK_JVMFLAGS": "-Xmx1g", **os.environ} if name == "jobs" else None
    done = subprocess.run([INTEGRATION / wrapper, *words, sys.executable, __file__, INSIDE + name, *arguments], env=environment, check=False)
    if done.returncode != 0:
        table.skip(name, excuse)


def main(arguments):
    import meter  # needs the changed sys.path
    quick = "--quick" in arguments
    wanted = [name for name in arguments if not name.startswith("--")] or [name for name in SECTIONS if name != "scale"]  # "scale" repeats rows of other sections
    unknown = set(wanted) - set(SECTIONS)
    if unknown:
        sys.exit(f"bench: '{unknown.pop()}' is none of: {', '.join(SECTIONS)}")
    inside = [word[len(INSIDE):] for word in arguments if word.startswith(INSIDE)]
    if inside:
        measure(meter.Table(is_part=True), inside[0], quick)
        return
    if "--short" in arguments:  # this form is a test, so errors are not caught
        importlib.import_module("scale").run_short(meter.Table())
        return
    one, five, fifteen = os.getloadavg()
    print(f"{os.cpu_count()} processors, load average {one:.1f} {five:.1f} {fifteen:.1f}"
          + (" (the machine is busy: compare the ratios, not the rates)" if five > 1 else ""), flush=True)
    table = meter.Table()
    for name in wanted:
        if name in BESIDE:
            measure_beside(table, name, ["--quick"] if quick else [])
        else:
            measure(table, name, quick)
        if name == "services":
            measure_beside(table, "large_table", ["--quick"] if quick else [])


if __name__ == "__main__":
    main(sys.argv[1:])
