#!/usr/bin/env python3
"""Install Muster into a temporary directory, and follow docs/design/plugin-guide.md: build each skeleton
with the guide's commands, test it and run tasks on it. Then repeat this with each older ABI.

Usage: oot.py MESON BUILD_DIR SOURCE_DIR PREFIX
"""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

MESON, BUILD, SOURCE, PREFIX = sys.argv[1].split(), sys.argv[2], pathlib.Path(sys.argv[3]), sys.argv[4]
BACK_ENDS = ("election", "registry", "containerizer")
BLOCKS = re.findall(r"^```\w*\n(.*?)^```", (SOURCE / "docs/design/plugin-guide.md").read_text(), re.M | re.S)


def run(command, **more):
    done = subprocess.run(command, capture_output=True, text=True, **more)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}:\n{done.stdout}{done.stderr}")
    return done.stdout


def expect(condition, what, output):
    if not condition:
        sys.exit(f"{what}; output was:\n{output}")


def find(root, name):
    found = [p for p in root.rglob(name) if p.is_file()]
    expect(len(found) == 1, f"{name} is installed once", "\n".join(map(str, found)))
    return found[0]


def guide(beginning, containing=""):
    """The only command of the guide that begins so."""
    lines = [line for block in BLOCKS for line in re.split(r"(?<!\\)\n", block) if line.startswith(beginning) and containing in line]
    expect(len(lines) == 1, f"the guide has one command {beginning}...{containing}", lines)
    return lines[0]


def shell(command, folder, env):
    done = subprocess.run(["sh", "-ec", command], cwd=folder, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout


def install(dest):
    """Return the environment of a user who has installed Muster below dest."""
    run([*MESON, "install", "--no-rebuild", "-C", BUILD, "--destdir", str(dest)])
    for name in ("bin/muster", "muster-address", "muster-alert", "muster-certificate", "muster-container", "muster-fetcher", "muster-image", "muster-volume", "muster.8", "muster/plugin.h"):
        find(dest, name)
    expect(not list(dest.rglob("*_skeleton.so")), "no skeleton is installed as a plugin", "")
    expect(find(dest, "libmuster-locked.a").read_bytes().startswith(b"!<arch>"), "the archive contains its objects", "")
    for pc in dest.rglob("*.pc"):
        pc.write_text(pc.read_text().replace(f"prefix={PREFIX}", f"prefix={dest}{PREFIX}", 1))
    env = dict(os.environ, PKG_CONFIG_PATH=str(pc.parent), PATH=f"{find(dest, 'bin/muster').parent}:{os.environ['PATH']}")
    env.update(MUSTER_SERVICES="false", MUSTER_GATEWAY="false")  # `muster local` must leave the machine's network alone
    run(["muster", "--list_plugins"], env=env)  # the installed plugins must find libmuster without LD_LIBRARY_PATH
    return dict(env, LD_LIBRARY_PATH=str(find(dest, "libmuster.so").parent)) if PREFIX == "/usr" else env


def compile_x(kind, folder, env):
    """Compile x.c to KIND_x.so. A warning is a failure."""
    command = guide("cc ", "--libs muster-locked)" if kind == "framework" else "--libs muster)")
    status, output = shell(command, folder, dict(env, kind=kind))
    expect(status == 0 and output == "", f"{kind}_x compiles in {folder.name}", output)


def build(kinds, folder, env, damage=lambda text: text):
    """Copy the skeletons and compile them, as the guide says."""
    folder.mkdir(exist_ok=True)
    for kind in kinds:
        status, output = shell(guide("sed "), folder, dict(env, kind=kind))
        expect(status == 0, f"the skeleton of {kind} is installed", output)
        (folder / "x.c").write_text(damage((folder / "x.c").read_text()))
        compile_x(kind, folder, env)
    return folder


def build_probe(folder, env):
    shutil.copy(SOURCE / "tests/plugin_oot/api_oot.c", folder / "x.c")
    compile_x("api", folder, env)
    (folder / "api_x.so").rename(folder / "api_oot.so")


def check_loads(names, plugins, env, abi):
    listed = run(["muster", f"--plugin_dir={plugins}", "--list_plugins"], env=env)
    for name in names:
        expect(re.search(rf"^{name} \S+ \(ABI {abi}\b.*\n    {plugins}/", listed, re.M), f"{name} is listed", listed)


def read_until(process, pattern, seconds):
    """Lines of stderr up to the one that matches; waits for output, not for time."""
    seen, end = "", time.monotonic() + seconds
    while True:
        left = end - time.monotonic()
        ready = select.select([process.stderr], [], [], max(left, 0))[0]
        piece = os.read(process.stderr.fileno(), 65536).decode() if ready else ""
        expect(piece, f"{pattern!r} is logged", seen)
        seen += piece
        match = re.search(pattern, seen)
        if match:
            return match


@contextlib.contextmanager
def running(plugins, work_dir, env, *flags):
    """Yields ask(path, body=None), which returns the text that the plugins answer."""
    process = subprocess.Popen(
        ["muster", "local", "--election=x", "--registry=x", *flags,
         "--containerizers=x", f"--plugin_dir={plugins}", f"--work_dir={work_dir}", "--port=0",
         "--marathon_port=0", "--agent_port=0",
         "--resources=cpus:1;mem:1024;disk:1000;ports:[31000-31009]"],
        stderr=subprocess.PIPE, env=env)
    try:
        port = read_until(process, r"for=master ip=127\.0\.0\.1 port=(\d+)\n", 60).group(1)

        def ask(path, body=None, method=None):
            url = f"http://127.0.0.1:{port}{path}"
            return urllib.request.urlopen(urllib.request.Request(url, body, method=method), timeout=60).read().decode()
        yield ask
        process.send_signal(signal.SIGTERM)
        output = process.communicate(timeout=60)[1].decode()
        expect(process.returncode == 0, f"exit {process.returncode} after SIGTERM", output)
    except BaseException:
        process.kill()
        print(process.stderr.read().decode())
        process.wait()
        raise


def running_task(ask, other_than=""):
    """The id of the app's task, when it runs."""
    end, tasks = time.monotonic() + 60, ""
    while time.monotonic() < end:
        tasks = ask("/oot/tasks")
        for line in tasks.splitlines():
            app, task, state = line.split()
            if app == "/sleeper" and state == "TASK_RUNNING" and task != other_than:
                return task
        time.sleep(0.02)
    return expect(False, "the app runs", tasks)


def wait_for_output(work_dir):
    end, said = time.monotonic() + 60, []
    while said != ["started\n"]:
        expect(time.monotonic() < end, "the task has written into its sandbox", str(said))
        time.sleep(0.02)
        said = [p.read_text() for p in work_dir.rglob("stdout")]


def check_runs(plugins, work_dir, env):
    """Check that the API plugin accepts an app, the registry stores it and the containerizer runs
    it. The app must still exist after a restart."""
    with running(plugins, work_dir, env, "--api=oot", "--oot_resources=mem:64;cpus:.5") as ask:
        body = ask("/oot")
        expect("cpus:0.5" in body and "mem:64" in body, "GET /oot returns the value of --oot_resources", body)
        expect(retried(ask) == "/sleeper", "the API plugin returns the id of the new app", "")
        first = running_task(ask)
        wait_for_output(work_dir)
        tasks = json.loads(ask("/oot/operate", b'{"type": "GET_TASKS"}'))["get_tasks"]["tasks"]
        expect([task["task_id"]["value"] for task in tasks] == [first], "operate lists the task", tasks)
        task = json.loads(ask("/oot/local"))
        expect(task["task_id"]["value"] == first and "sleep 1000" in task["command"]["value"], "write_task writes the task", task)
    with running(plugins, work_dir, env, "--api=oot", "--oot_resources=mem:64;cpus:.5") as ask:
        running_task(ask, other_than=first)


def check_backup(plugins, work_dir, env):
    """Check that `muster backup` saves and restores what the registry plugin stores."""
    process = subprocess.Popen(
        ["muster", "master", "--registry=x", f"--plugin_dir={plugins}", f"--work_dir={work_dir}",
         "--ip=127.0.0.1", "--port=0", "--marathon_port=0"], stderr=subprocess.PIPE, env=env)
    try:
        port = read_until(process, r"for=marathon ip=127\.0\.0\.1 port=(\d+)\n", 60).group(1)

        def command(*words):
            return run(["muster", *words], env={**env, "MUSTER_URL": f"http://127.0.0.1:{port}"}, stdin=subprocess.DEVNULL)
        command("app", "list")  # it waits for the leader
        command("run", "--name=before", "--instances=0", "--native", "true")
        command("backup", "save", f"{work_dir}/file")
        command("run", "--name=after", "--instances=0", "--native", "true")
        command("backup", "restore", "--replace", f"{work_dir}/file")
        apps = command("app", "list")
        expect("before" in apps and "after" not in apps, "the backup is restored", apps)
    finally:
        process.kill()
        process.communicate()


def retried(ask):
    """Post the app, with retries, because the master answers 503 until it has read the registry."""
    end = time.monotonic() + 60
    while True:
        try:
            return ask("/oot/apps/sleeper", b"echo started; exec sleep 1000")
        except urllib.error.HTTPError as error:
            expect(error.code == 503 and time.monotonic() < end, "the master accepts the app", error.read().decode())
            time.sleep(0.02)


def check_abi(headers, tmp, env):
    """Compile the skeletons of the back ends, and api_oot.c, with these headers. None: the installed ones."""
    folder = tmp / (headers.name if headers else "current")
    folder.mkdir()
    installed = pathlib.Path(env["PKG_CONFIG_PATH"], "muster.pc").read_text()
    (folder / "muster.pc").write_text(re.sub("includedir=.*", f"includedir={headers}", installed) if headers else installed)
    minor = int(re.search(r"MU_ABI_MINOR (\d+)", ((headers or SOURCE / "core/include") / "muster/abi.h").read_text())[1])
    env = dict(env, PKG_CONFIG_PATH=str(folder))
    build(BACK_ENDS, folder, env)
    build_probe(folder, env)
    check_loads([f"{kind}_x" for kind in BACK_ENDS] + ["api_oot"], folder, env, f"0.{minor}")
    check_runs(folder, folder / "work", env)
    check_backup(folder, folder / "backup", env)


def check_contracts(tmp, env):
    """The skeletons pass the installed suites, and damaged ones do not."""
    good = build(BACK_ENDS, tmp / "good", env)
    for kind in BACK_ENDS:
        status, output = shell(guide("muster-contract ", f"{kind}_x.so") + " timeout=120 random=1 seed=1", good, env)
        expect(status == 0 and int(re.search(r"PASSED  \] (\d+)", output)[1]) >= 14, f"{kind}_x passes its suite", output)
        expect("NOT TESTED" in output.splitlines()[-1], "the last line admits that a skeleton is not tested for a real cluster", output)
    for arguments, words in ("'skip=*'", "accepted with skip="), ("'only=*with_volumes*'", "NOT TESTED: volumes"):
        status, output = shell(f"muster-contract containerizer_x.so {arguments}", good, env)
        expect(status == 3 and words in output.splitlines()[-1], f"a run with {arguments} does not pass, and says why", output)
    from broken import CONTAINERIZERS, check_broken  # it imports this file
    sources = build(["containerizer"], tmp / "sources", env)
    check_broken(CONTAINERIZERS, sources, tmp, "kind=containerizer; " + guide("cc ", "--libs muster)"), "muster-contract containerizer_x.so", env)
    (good / "election_cut.so").write_bytes((good / "election_x.so").read_bytes()[:5000])
    status, output = shell("muster local --plugin_dir=$PWD --election=cut", good, env)
    expect(status == 1 and "the file is truncated" in output, "a truncated plugin is refused", output)
    for kind, text, damaged, test in [
            ("election", "if (e->is_candidate) {", "if (false) {", "second_candidacy_of_a_candidate_is_refused"),
            ("election", ".traits = MU_TRAIT_ALONE", ".traits = 0", "contest_elects_one_of_two_and_the_other_after_its_withdrawal"),
            ("registry", "epoch < s->map->epoch", "false", "lower_epoch_is_fenced_and_the_same_one_is_not")]:
        bad = build([kind], tmp / "bad", env, lambda source: source.replace(text, damaged))
        status, output = shell(f"{guide('muster-contract ', f'{kind}_x.so')} only={test}", bad, env)
        expect(status == 1 and f"[  FAILED  ] {test}" in output, f"a damaged {kind} fails", output)
    for arguments, complaint in [("election_x.so skip=nothing", "No test matches"), ("election_x.so durable", "not for this kind"),
                                 ("containerizer_x.so suite=exec", "no exec suite"), ("missing_x.so", "cannot load"), ("election_cut.so", "truncated"),
                                 ("election_x.so pause=true", "Give both"), ("election_x.so timeout=0", "1 to 3600")]:
        status, output = shell(f"muster-contract {arguments}", good, env)
        expect(status == 2 and complaint in output, f"muster-contract {arguments} is refused", output)


def check_blocking(tmp, env):
    """A registry that waits for its database inside a method is named."""
    waits = "struct request r = {.store = s, .on_entry"
    folder = build(["registry"], tmp / "blocking", env, lambda source: "#include <poll.h>\n" + source.replace(waits, "poll(NULL, 0, 300); " + waits))
    with subprocess.Popen(["muster", "master", "--registry=x", f"--plugin_dir={folder}", f"--work_dir={folder}/work", "--long_turn=25ms",
                           "--ip=127.0.0.1", "--port=0", "--marathon_port=0"], stderr=subprocess.PIPE, env=env) as process:
        try:
            read_until(process, r"WARN +a plugin has blocked the event loop plugin=\S+/registry_x\.so ", 60)
        finally:
            process.kill()


def check_meson(tmp, env):
    folder = build(["api"], tmp / "project", env)
    lines = next(block for block in BLOCKS if "shared_module(" in block)
    (folder / "meson.build").write_text("project('x', 'c', default_options: ['c_std=c17', 'warning_level=3', 'werror=true'])\n" + lines)
    run([*MESON, "setup", str(tmp / "meson"), str(folder)], env=env)
    run([*MESON, "compile", "-C", str(tmp / "meson")], env=env)
    check_loads(["api_x"], tmp / "meson", env, r"0.\d+")
    text = run(["muster", "local", "--api=x", f"--plugin_dir={tmp / 'meson'}", "--help"], env=env)
    expect("--x_greeting=" in text, "the plugin's flag is in the help", text)


def check_all_kinds(tmp, env):
    """The five skeletons alone run a task."""
    folder = build([*BACK_ENDS, "api", "framework"], tmp / "all", env)
    check_loads(["api_x", "framework_x"], folder, env, r"0.\d+")
    with running(folder, folder / "work", env, "--api=x", "--frameworks=x", "--x_command=echo started") as ask:
        end = time.monotonic() + 60
        while (answer := json.loads(ask("/x/hello")))["task_states"] != ["TASK_FINISHED"]:
            expect(time.monotonic() < end, "the framework's task finishes", answer)
            time.sleep(0.02)
        wait_for_output(folder / "work")


def check_extension(tmp, env):
    """Another plugin finds the skeleton's interface, and reads the skeleton's key under the next leadership."""
    folder = build(["extension", *BACK_ENDS], tmp / "extension", env)
    build_probe(folder, env)
    with running(folder, folder / "work", env, "--api=oot") as ask:
        loaded(ask)
        ask("/x/note", b"kept", "PUT")
    with running(folder, folder / "work", env, "--api=oot") as ask:
        expect(loaded(ask) == "kept" and ask("/x/note") == "kept", "the note has outlived its master", "")


def loaded(ask):
    end = time.monotonic() + 60
    while True:
        try:
            return ask("/oot/note")
        except urllib.error.HTTPError as error:
            expect(error.code == 503 and time.monotonic() < end, "the store is loaded", error.read().decode())
            time.sleep(0.02)


def check_locked(tmp, env):
    """A plugin of another build is refused."""
    include = find(tmp / "dest", "build_id.h").parent
    folder = build(["framework"], tmp / "other", env, lambda source: source.replace("MU_LOCKED_HEAD", 'MU_PLUGIN_HEAD, .build_id = "0123"'))
    own = re.search(r'"(\w+)"', (include / "build_id.h").read_text())[1]
    status, output = shell("muster local --plugin_dir=$PWD --frameworks=x --x_command=true --work_dir=work --port=0 --agent_port=0", folder, env)
    expect(status != 0 and "0123" in output and own in output, "a locked plugin of another build is refused", output)


def main():
    from declarations import check_declarations  # both import this file
    from kit import check_kit
    with tempfile.TemporaryDirectory(prefix="muster-oot-") as tmp, concurrent.futures.ThreadPoolExecutor(3) as pool:
        tmp = pathlib.Path(tmp)
        env = install(tmp / "dest")
        jobs = [pool.submit(check, tmp, env) for check in (check_contracts, check_blocking, check_meson, check_all_kinds, check_extension, check_locked, check_kit,
                                                           check_declarations)]
        jobs += [pool.submit(check_abi, headers, tmp, env) for headers in [None, *sorted(SOURCE.glob("tests/abi/headers_*"))]]
        for job in jobs:
            job.result()
    return 0


if __name__ == "__main__":
    sys.exit(main())
