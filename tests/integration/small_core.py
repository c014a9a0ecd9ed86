#!/usr/bin/env python3
"""The boundaries between the daemon, the command line and the plugins are real: in the default build, and in one with five plugins.
The daemon stays small, and works without its extensions. The build with -Dplugins=minimal runs the story of 2014."""
import collections
import contextlib
import fcntl
import json
import os
import pathlib
import re
import shlex
import socket
import subprocess
import tempfile

import cluster
import story_of_2014 as story
from cluster import Cluster, Process, check, request, wait

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(cluster.MUSTER).resolve().parent
FEW = ["api_mesos", "containerizer_mesos", "election_in_memory", "framework_skeleton", "registry_in_memory"]
MINIMAL = set("""election_zk election_in_memory registry_zk registry_replicated_log registry_in_memory containerizer_docker containerizer_mesos framework_apps
    api_marathon api_mesos api_mesos_v0 api_mesos_v1 api_muster api_ui extension_fetcher extension_file_access extension_state_check extension_usage""".split())
# Lines of C in core/, cli/modes/ and the files of lib/ that the daemon links. Do not raise it: a new feature is a plugin.
MAX_DAEMON_LINES = 102000
SHARED_SOURCES = ("/sanitizer_hooks.c", "/docs/definition.schema.json")  # the second is data, which masters serve
# A build without tests compiles these folders in groups (lib/meson.build), so the daemon that users get links all their files.
LINKED_WHOLE = ("base", "codec", "domain")
OWN_GROUP = re.findall(r"'(.*?)'", re.search("definition_sources = (.*)", (ROOT / "lib/domain/meson.build").read_text())[1])
# Extensions use the stable ABI, except those that are named here.
# `projects` stores and deletes whole jobs, and the stable interface "jobs" can only list them and run one once.
LOCKED = ("framework_", "api_mesos_v", "api_jobs", "extension_fetcher", "extension_projects", "extension_store", "extension_usage")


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
    options = {option["name"]: option["value"] for option in json.loads((BUILD / "meson-info/intro-buildoptions.json").read_text())}
    if options["fuzz"]:  # such a build links that library statically
        places["mesos__"] = "plugins/api_mesos_v1.so"
    in_daemon = symbols(BUILD / "core/muster")
    check("master_step" in in_daemon, "nm shows the daemon's own functions")
    for prefix, home in places.items():
        check(any(name.startswith(prefix) for name in symbols(BUILD / home)), f"{home} has {prefix}")
        check(not any(name.startswith(prefix) for name in in_daemon), f"the daemon has no {prefix}")
    libraries = set(needed(BUILD / "core/muster"))
    check({"libuv", "libltdl"} <= libraries and not {"libprotobuf-c", "libzookeeper_mt", "libcurl"} & libraries, "the daemon's libraries", libraries)
    check(not {"libuv", "libltdl"} & set(needed(BUILD / "muster")), "the command line needs neither libuv nor libltdl")


def linked_files(root, build):
    """The C files of lib/ in the daemon. The linker takes an object whole or not at all, so the daemon then has all its global symbols."""
    in_daemon = set(symbols(build / "core/muster", "--defined-only"))
    whole = {path for folder in LINKED_WHOLE for path in (root / "lib" / folder).rglob("*.c")} - {root / "lib/domain" / name for name in OWN_GROUP}
    sources = {build / unit["output"]: (build / unit["file"]).resolve() for unit in json.loads((build / "compile_commands.json").read_text())}
    objects = [path for path, source in sources.items() if source.is_relative_to(root / "lib") and source not in whole and path.exists()]
    defined = collections.defaultdict(set)
    # A sanitizer adds symbols of its own, which begin with an underscore.
    for path, name in re.findall(r"^(.+):\w+ \w ([^_].*)", output("nm", "--print-file-name", "--defined-only", "--extern-only", *objects), re.M):
        defined[path].add(name)
    return whole | {sources[pathlib.Path(path)] for path, names in defined.items() if names <= in_daemon}


def count_daemon(root, build):
    """The lines of each folder."""
    linked = linked_files(root, build)
    lines = collections.Counter()
    for path in {*(root / "core").rglob("*.[ch]"), *(root / "cli/modes").rglob("*.[ch]"), *linked, *(source.with_suffix(".h") for source in linked)}:
        top, folder = path.relative_to(root).parts[:2]
        if path.exists():
            lines[top if top == "core" else f"{top}/{folder}"] += path.read_bytes().count(b"\n")
    return lines


def the_whole_daemon_does_not_grow():
    lines = count_daemon(ROOT, BUILD)
    for folder, count in lines.most_common():
        print(f"{count:7} {folder}")
    print(f"{lines.total():7} in all, {MAX_DAEMON_LINES - lines.total()} are free")
    check(lines["lib/store"] and not lines["lib/mesos"], "nm tells linked files from others", lines)
    check(lines.total() <= MAX_DAEMON_LINES, f"the daemon has at most {MAX_DAEMON_LINES} lines: move a feature into a plugin", lines.total())


def the_core_and_the_libraries_compile_only_their_own_files():
    seen = set()
    for target in json.loads((BUILD / "meson-info/intro-targets.json").read_text()):
        top = pathlib.Path(target["defined_in"]).relative_to(ROOT).parts[0]
        sources = [pathlib.Path(path) for part in target["target_sources"] for path in part.get("sources", []) if not path.endswith(SHARED_SOURCES)]
        sources = [path for path in sources if not path.is_relative_to(ROOT / "docs/examples")]  # the data of `muster template`
        folders = {path.relative_to(ROOT).parts[0] for path in sources if not path.is_relative_to(BUILD) and path.is_relative_to(ROOT)}
        if top in ("core", "lib", "cli", "plugins"):
            seen |= folders
            check(folders <= {top}, f"{target['name']} of {top}/ has sources of other folders", folders)
    check(seen == {"core", "lib", "cli", "plugins"}, "each folder has targets", seen)


def each_plugin_exports_one_symbol_and_only_few_are_locked():
    listed = dict(re.findall(r"^(\w+) \S+ \(ABI [\d.]+(, locked)?\)", output(cluster.MUSTER, "--list_plugins"), re.M))
    check({"api_marathon", "framework_apps", "api_mesos_v0", "api_mesos_v1"} <= set(listed), "the plugins are listed", listed)
    for name, locked in listed.items():
        check(bool(locked) == name.startswith(LOCKED), f"whether {name} is locked", locked)
        exported = symbols(BUILD / f"plugins/{name}.so", "--dynamic", "--defined-only")
        check([symbol for symbol in exported if not symbol.startswith("_")] == ["mu_plugin"], f"{name} exports its descriptor alone", exported)
    for name in ("election_zk", "registry_zk", "registry_replicated_log"):
        check("libzookeeper_mt" in needed(BUILD / f"plugins/{name}.so"), f"{name} uses ZooKeeper's library")


def files_and_the_review_of_rules_can_be_switched_off():
    rules = json.dumps({"view_apps": [{"principals": {"values": ["ann"]}, "apps": {"values": ["prod/%"]}}]})
    for off in (), ("--no-file_access",):
        c = Cluster([f"--acls={rules}", *off], docker="")
        c.processes[0].prefix = ("env", f"MESOS_ACL_REVIEW={0 if off else 1}")
        log = c.processes[0].log
        c.processes[0].args.append(f"--external_log_file={log}")
        with c:
            check(("Write '/prod/%'" in log.read_text()) != bool(off), "the rule gets a warning, unless the review is off", off)
            check(("/master/log" in request(c.port, "GET", "/files/debug")[2]) != bool(off), "the log is listed, unless files are off", off)
            for port, path in (c.port, "/files/read?path=/master/log&offset=0"), (c.agent_port, "/files/download?path=/slave/log"):
                status, _, value = request(port, "GET", path)
                wanted = (501, "file_access is switched off") if off else (200, "starting")
                check(status == wanted[0] and wanted[1] in str(value), f"{path} answers {wanted}", status, value)
            check(c.processes[0].stop() == 0, "the process stops in order")


def a_host_that_joins_learns_where_the_masters_are():
    """secure.py has the whole story, and the refusals."""
    def join(body):
        try:
            return request(port, "POST", "/muster/join", body)
        except OSError:
            return None
    with tempfile.TemporaryDirectory(prefix="muster-join-") as folder, socket.create_server(("127.0.0.1", 0)) as silent_zookeeper:
        port, = cluster.free_ports(1)
        zk = f"127.0.0.1:{silent_zookeeper.getsockname()[1]}/mesos"
        flags = ["master", "--ip=127.0.0.1", f"--port={port}", "--marathon_port=0", "--hostname=localhost", "--registry=in_memory",
                 f"--work_dir={folder}/work", f"--secure_dir={folder}/secure"]
        refused = subprocess.run([cluster.MUSTER, *flags], capture_output=True, text=True, timeout=60)
        check(refused.returncode == 1 and "--secure_dir: " in refused.stderr, "a master without its folder does not start", refused.stderr)
        output(cluster.MUSTER, "init", "localhost", f"--dir={folder}")
        key = output("openssl", "pkey", "-pubout", "-in", f"{folder}/secure/host.key")
        for flag, wanted in ("--advertise_port=7", "localhost:7"), (f"--zk=zk://ann:p@ss@{zk}", f"zk://{zk}"), ("--no-join_server", None):
            token = json.loads(output(cluster.MUSTER, "agent", "token", "worker", "--json", f"--dir={folder}"))["token"]
            master = Process([*flags, flag], f"{folder}/master.log").start()
            try:
                status, _, value = wait(lambda: join({"token": token, "key": "damaged"}), "the master answers")
                check(status == (400 if wanted else 404), "a join that fails leaves the token for the next try", status, value)
                status, _, value = join({"token": token, "key": key})
                check(status == 200 and value["master"] == wanted if wanted else status == 404, f"the answer with {flag}", status, value)
            finally:
                master.kill()


@contextlib.contextmanager
def built_with(*options):
    """Build beside the main build, and use that program. All choices of plugins share one folder, which stays, so little is compiled twice."""
    build = BUILD / "few-plugins"
    os.environ.pop("LD_LIBRARY_PATH", None)  # Meson names the libraries of the main build there
    with open(BUILD / "few-plugins.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for path in *build.glob("plugins/*.so"), *build.glob("muster-*"):
            if path.is_file():
                path.unlink()
        again = ["--reconfigure"] if (build / "build.ninja").exists() else []
        said = output("meson", "setup", *again, build, ROOT, "-Doptimization=0", "-Ddebug=false", *options)
        output("ninja", "-C", build)
        default, cluster.MUSTER = cluster.MUSTER, str(build / "muster")
        try:
            yield build, set(re.findall(r"^(?:Program|(?:Run-time d|D)ependency) (\S+) found", said, re.M))
        finally:
            cluster.MUSTER = default


def always_built():
    entries = "".join(path.read_text() for path in ROOT.glob("plugins/*/*/meson.build")).split("plugin_list += {'")[1:]
    return [entry.split("'")[0] for entry in entries if "'always': true" in entry]


def five_plugins_run_a_task():
    with built_with("-Dtests=false", "-Dplugins=" + ",".join(FEW)) as (build, sought):
        run_five_plugins(build, sought)


def run_five_plugins(build, sought):
    built = sorted(path.stem for path in build.glob("plugins/*.so"))
    check(built == sorted(FEW + always_built()), "only the chosen plugins are built, and those that every build has", built)
    objects = re.findall(r" -o \S*/(\S+\.o) -c (?!\S*/lib/apps/)", output("ninja", "-C", build, "-t", "commands"))  # that folder is no plugin
    check(objects and not [name for name in objects if re.search("pb-c|mesos_v[01]|scheduler(?!_client)|apps", name)], "no code of the other plugins is compiled")
    check("libuv" in sought and not {"protoc-c", "libprotobuf-c"} & sought, "the build does not look for protobuf-c", sought)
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


def commands_name_their_missing_plugin(folder):
    for command, plugin in {"alert list": "extension_alerts", "app logs ubuntu --grep=x": "extension_logs", "app stats ubuntu": "extension_history",
                            "backup target list": "extension_backups", "certificate list": "extension_certificates", "history": "extension_history",
                            "image list": "extension_images", "job list": "api_jobs", "master remove other": "extension_masters", "network show": "api_services",
                            "secret list": "api_secrets", "service list": "api_services", "user list": "extension_people", "volume backups": "extension_backups",
                            f"init localhost --dir={folder}/init": "extension_join_server"}.items():
        said = story.shell(f"muster {command}", code=1)
        check(plugin in said, f"'{command}' names {plugin}", said)
    check("plugin" not in story.shell("muster app logs nothing", code=4), "an unknown app is no missing plugin")


def run_story(folder, stack):
    """story_of_2014.py has the package's services and three ZooKeeper servers."""
    def started(name, command):
        program = story.Program(name, command).start()
        stack.callback(program.kill)
        return program
    zk = f"zk://{os.environ['MUSTER_TEST_ZK']}/mesos"
    master = started("master", f"muster master --zk={zk} --quorum=1 --work_dir={folder}/work")
    wait(lambda: story.get(8080, "/v2/apps"), "the first master leads")
    started("agent", f"muster agent --master={zk} --work_dir={folder}/tasks --containerizers=docker --docker_socket={cluster.DOCKER_SOCKET}")
    second = started("second", f"muster master --zk={zk} --port=5054 --quorum=1 --registry=in_memory --work_dir={folder}/work")
    story.shell("curl -fsS -X POST -H 'Content-Type: application/json' localhost:8080/v2/apps -d " + shlex.quote(story.DEFINITION))
    story.wait_instances(1)
    first = story.containers()
    wait(lambda: story.is_candidate(5054), "the second master stands by")
    check(master.stop() == 0, "the first master stops")
    second.wait_logged("elected as the leading master")
    story.everything_works(first)
    check("/ubuntu" in story.shell("muster app list"), "the commands work")
    paths = request(5054, "GET", "/muster/openapi.json")[2]["paths"]
    check("/muster/apply" in paths and "/muster/tokens" not in paths, "the specification has only the routes of this build", list(paths))


def the_minimal_build_runs_the_story_of_2014():
    with built_with("-Dtests=true", "-Dplugins=minimal") as (build, sought), contextlib.ExitStack() as stack:  # tests are on by default
        check("libuv" in sought and not {"ldns", "sqlite3"} & sought, "the build looks for neither ldns nor SQLite", sought)
        headers = output("ninja", "-C", build, "-t", "deps")
        check("/uv.h" in headers and not re.search("/ldns/|/sqlite3.h", headers), "nothing includes their headers")
        built = {path.stem for path in build.glob("plugins/*.so")}
        check(built == MINIMAL, "the plugins of the small system are built", built ^ MINIMAL)
        helpers = {path.name for path in build.glob("muster-*") if path.is_file()}
        check(helpers == {"muster-container", "muster-fetcher", "muster-image"}, "only their helper programs are built", helpers)
        folder = story.LOGS = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="muster-minimal-")))
        story.ENVIRONMENT.update(PATH=f"{build}:{story.ENVIRONMENT['PATH']}", MUSTER_URL="http://127.0.0.1:8080")
        run_story(folder, stack)
        commands_name_their_missing_plugin(folder)


if __name__ == "__main__":
    with_servers = [the_minimal_build_runs_the_story_of_2014] if "MUSTER_TEST_ZK" in os.environ else []  # the test small_system
    cluster.main(the_daemon_has_no_code_of_plugins_or_commands, the_whole_daemon_does_not_grow, the_core_and_the_libraries_compile_only_their_own_files,
                 each_plugin_exports_one_symbol_and_only_few_are_locked, files_and_the_review_of_rules_can_be_switched_off,
                 a_host_that_joins_learns_where_the_masters_are, five_plugins_run_a_task, *with_servers)
