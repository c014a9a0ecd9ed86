#!/usr/bin/env python3
"""The boundaries between the daemon, the command line and the plugins are real: in the default build, and in one with five plugins."""
import json
import pathlib
import re
import subprocess

import cluster
from cluster import Cluster, check, request, wait

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(cluster.MUSTER).resolve().parent
FEW = ["api_mesos", "containerizer_mesos", "election_in_memory", "framework_skeleton", "registry_in_memory"]


def output(*args, **options):
    done = subprocess.run([str(arg) for arg in args], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    check(done.returncode == 0, f"{args} works", done.stdout[-3000:])
    return done.stdout


def needed(path):
    return re.findall(r"\(NEEDED\).*\[(.*?)\.so", output("readelf", "-d", path))


def symbols(path, *options):
    return [line.split()[-1] for line in output("nm", *options, path).splitlines()]


def the_daemon_has_no_code_of_plugins_or_commands():
    places = {"mesos__": "lib/mesos/libmuster-mesos.so", "v0_": "plugins/api_mesos_v0.so", "scheduler_step": "plugins/framework_apps.so", "cli_": "muster"}
    in_daemon = symbols(BUILD / "core/muster")
    check("master_step" in in_daemon, "nm shows the daemon's own functions")
    for prefix, home in places.items():
        check(any(name.startswith(prefix) for name in symbols(BUILD / home)), f"{home} has {prefix}")
        check(not any(name.startswith(prefix) for name in in_daemon), f"the daemon has no {prefix}")
    libraries = set(needed(BUILD / "core/muster"))
    check({"libuv", "libltdl"} <= libraries and not {"libprotobuf-c", "libzookeeper_mt", "libcurl"} & libraries, "the daemon's libraries", libraries)
    check(not {"libuv", "libltdl"} & set(needed(BUILD / "muster")), "the command line needs neither libuv nor libltdl")


def the_core_and_the_libraries_compile_only_their_own_files():
    seen = set()
    for target in json.loads((BUILD / "meson-info/intro-targets.json").read_text()):
        top = pathlib.Path(target["defined_in"]).relative_to(ROOT).parts[0]
        sources = [pathlib.Path(path) for part in target["target_sources"] for path in part.get("sources", [])]
        folders = {path.relative_to(ROOT).parts[0] for path in sources if not path.is_relative_to(BUILD) and path.is_relative_to(ROOT)}
        if top in ("core", "lib", "cli", "plugins"):
            seen |= folders
            check(folders <= {top}, f"{target['name']} of {top}/ has sources of other folders", folders)
    check(seen == {"core", "lib", "cli", "plugins"}, "each folder has targets", seen)


def each_plugin_exports_one_symbol_and_only_few_are_locked():
    listed = dict(re.findall(r"^(\w+) \S+ \(ABI [\d.]+(, locked)?\)", output(cluster.MUSTER, "--list_plugins"), re.M))
    check({"api_marathon", "framework_apps", "api_mesos_v0", "api_mesos_v1"} <= set(listed), "the plugins are listed", listed)
    for name, locked in listed.items():
        check(bool(locked) == name.startswith(("framework_", "api_mesos_v", "api_jobs")), f"whether {name} is locked", locked)
        exported = symbols(BUILD / f"plugins/{name}.so", "--dynamic", "--defined-only")
        check([symbol for symbol in exported if not symbol.startswith("_")] == ["mu_plugin"], f"{name} exports its descriptor alone", exported)
    for name in ("election_zk", "registry_zk", "registry_replicated_log"):
        check("libzookeeper_mt" in needed(BUILD / f"plugins/{name}.so"), f"{name} uses ZooKeeper's library")


def build_few_plugins():
    """Build beside the main build. The folder stays, so the next run need not compile again."""
    build = BUILD / "few-plugins"
    if not (build / "build.ninja").exists():
        output("meson", "setup", build, ROOT, "-Dtests=false", "-Doptimization=0", "-Ddebug=false", "-Dplugins=" + ",".join(FEW))
    output("ninja", "-C", build)
    return build


def five_plugins_run_a_task():
    build = build_few_plugins()
    check(sorted(path.stem for path in build.glob("plugins/*.so")) == FEW, "only the chosen plugins are built")
    check(not [path for path in build.rglob("*.o") if re.search("pb-c|mesos_v[01]|scheduler|apps", path.name)], "no code of the other plugins is compiled")
    sought = re.findall(r"^(?:Program|(?:Run-time d|D)ependency) (\S+) found", (build / "meson-logs/meson-log.txt").read_text(), re.M)
    check("libuv" in sought and not {"protoc-c", "libprotobuf-c"} & set(sought), "the build does not look for protobuf-c", sought)
    c = Cluster(two_processes=True, docker="")
    master, agent = c.processes
    master.args = [arg for arg in master.args if not arg.startswith("--marathon_port")]
    master.args += ["--registry=in_memory", "--frameworks=skeleton", f"--skeleton_command=echo hello >{c.dir}/said"]

    def state():
        try:
            status, _, value = request(c.port, "GET", "/state")
        except OSError:
            return {}
        return value if status == 200 else {}
    c.is_ready = lambda: state().get("activated_slaves") == 1
    default, cluster.MUSTER = cluster.MUSTER, str(build / "muster")
    try:
        with c:
            ended = wait(lambda: [task for f in state()["frameworks"] for task in f["completed_tasks"]], "the skeleton's task ends")
            check([task["state"] for task in ended] == ["TASK_FINISHED"], "the task has finished", ended)
            check((c.dir / "said").read_text() == "hello\n", "the command has run")
            for port, path in ((c.port, "/api/v1"), (c.port, "/api/v1/scheduler"), (c.agent_port, "/api/v1"), (c.agent_port, "/api/v1/executor")):
                status = request(port, "POST", path, {"type": "GET_HEALTH"})[0]
                check(status == 404, f"{path} does not exist", port, status)
            ports = {int(line.split()[3].rsplit(":", 1)[1]) for line in output("ss", "-Hltnp").splitlines() if f"pid={master.popen.pid}," in line}
            check(ports == {c.port}, "the master has no Marathon port", ports)
            check((agent.stop(), master.stop()) == (0, 0), "both stop in order")
    finally:
        cluster.MUSTER = default


if __name__ == "__main__":
    cluster.main(the_daemon_has_no_code_of_plugins_or_commands, the_core_and_the_libraries_compile_only_their_own_files,
                 each_plugin_exports_one_symbol_and_only_few_are_locked, five_plugins_run_a_task)
