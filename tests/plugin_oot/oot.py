#!/usr/bin/env python3
"""Installs Muster into a temporary directory, builds a plugin of each kind against it with
plain cc (as C11 and C17) and with Meson, loads them with the installed muster and runs an
app with them alone. Then repeats this with plugins built for each older ABI.

Usage: oot.py MESON BUILD_DIR SOURCE_DIR CC HEADERS...

HEADERS: frozen copies of the public headers of older minors (tests/abi), headers_0_1 ...
"""
import contextlib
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

KINDS = ("election", "registry", "containerizer", "api")
STRICT = ["-Wall", "-Wextra", "-Wpedantic", "-Werror", "-shared", "-fPIC", "-D_GNU_SOURCE"]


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


def check_installed(dest):
    """The files that the package must have, and nothing of the template."""
    for name in ("bin/muster", "muster-container", "muster.8", "muster.pc", "muster/plugin.h"):
        find(dest, name)
    expect(not list(dest.rglob("api_skeleton*")), "the template is not installed", "")
    return find(dest, "bin/muster")


def abi_of(header):
    """The ABI version that the header defines, such as "0.2"."""
    return ".".join(re.findall(r"#define MU_ABI_M\w+ (\d+)", header.read_text()))


def plain_cc(cc, source, dest, out, headers=None):
    """headers: a frozen copy to use instead of those that are installed."""
    pc = find(dest, "muster.pc")
    prefix = next(p for p in pc.parents if (p / "include" / "muster").is_dir())
    env = dict(os.environ, PKG_CONFIG_PATH=str(pc.parent))
    wanted = ["--libs"] if headers else ["--cflags", "--libs"]
    flags = run(["pkg-config", f"--define-variable=prefix={prefix}", *wanted, "muster"], env=env).split()
    flags += [f"-I{headers}"] if headers else []
    out.mkdir()
    for kind in KINDS:
        for std in ("c17", "c11"):
            run([cc, f"-std={std}", *STRICT, "-o", str(out / f"{kind}_oot.so"),
                 str(source / f"{kind}_oot.c"), *flags])
    return out


def with_meson(meson, cc, source, dest, out):
    project = out.parent / "project"
    shutil.copytree(source / "with_meson", project)
    for name in [f"{kind}_oot.c" for kind in KINDS] + ["oot_common.h"]:
        shutil.copy(source / name, project)
    env = dict(os.environ, CC=cc, PKG_CONFIG_PATH=str(find(dest, "muster.pc").parent),
               PKG_CONFIG_SYSROOT_DIR=str(dest))
    run([*meson, "setup", str(out), str(project)], env=env)
    run([*meson, "compile", "-C", str(out)], env=env)
    return out


def check_loads(muster, plugins, env, abi):
    listed = run([str(muster), f"--plugin_dir={plugins}", "--list_plugins"], env=env)
    for kind in KINDS:
        expect(f"{kind}_oot 1 (ABI {abi}): built outside of the tree\n    {plugins}/" in listed,
               f"{kind}_oot is listed", listed)
    text = run([str(muster), "local", "--election=oot", "--registry=oot", "--api=oot",
                "--containerizers=oot", f"--plugin_dir={plugins}", "--help"], env=env)
    for flag in ("--oot_epoch=", "--oot_resources=", "--port="):
        expect(flag in text, f"{flag} is in the help", text)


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
def running(muster, plugins, work_dir, env):
    """Yields ask(path, body=None), which returns the text that the plugins answer."""
    process = subprocess.Popen(
        [str(muster), "local", "--election=oot", "--registry=oot", "--api=oot",
         "--containerizers=oot", f"--plugin_dir={plugins}", f"--work_dir={work_dir}", "--port=0",
         "--marathon_port=0", "--agent_port=0", "--oot_resources=mem:64;cpus:.5",
         "--resources=cpus:1;mem:1024;disk:1000;ports:[31000-31009]"],
        stderr=subprocess.PIPE, env=env)
    try:
        port = read_until(process, r"for=master ip=127\.0\.0\.1 port=(\d+)\n", 60).group(1)

        def ask(path, body=None):
            url = f"http://127.0.0.1:{port}{path}"
            return urllib.request.urlopen(url, body, timeout=60).read().decode()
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


def check_runs(muster, plugins, work_dir, env):
    """Check that the API plugin accepts an app, the registry stores it and the containerizer runs
    it. The app must still exist after a restart."""
    with running(muster, plugins, work_dir, env) as ask:
        body = ask("/oot")
        expect("cpus:0.5" in body and "mem:64" in body, "GET /oot returns the value of --oot_resources", body)
        expect(retried(ask) == "/sleeper", "the API plugin returns the id of the new app", "")
        first = running_task(ask)
        wait_for_output(work_dir)
    with running(muster, plugins, work_dir, env) as ask:
        running_task(ask, other_than=first)


def check_backup(muster, plugins, work_dir, env):
    """Check that `muster backup` saves and restores what the registry plugin stores."""
    process = subprocess.Popen(
        [str(muster), "master", "--registry=oot", f"--plugin_dir={plugins}", f"--work_dir={work_dir}",
         "--ip=127.0.0.1", "--port=0", "--marathon_port=0"], stderr=subprocess.PIPE, env=env)
    try:
        port = read_until(process, r"for=marathon ip=127\.0\.0\.1 port=(\d+)\n", 60).group(1)

        def command(*words):
            return run([str(muster), *words], env={**env, "MUSTER_URL": f"http://127.0.0.1:{port}"}, stdin=subprocess.DEVNULL)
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


def main():
    meson, build, source, cc = sys.argv[1].split(), sys.argv[2], pathlib.Path(sys.argv[3]), sys.argv[4]
    older = [pathlib.Path(p) for p in sys.argv[5:]]
    with tempfile.TemporaryDirectory(prefix="muster-oot-") as tmp:
        tmp = pathlib.Path(tmp)
        dest = tmp / "dest"
        run([*meson, "install", "--no-rebuild", "-C", build, "--destdir", str(dest)])
        muster = check_installed(dest)
        library = find(dest, "libmuster.so").parent
        env = dict(os.environ, LD_LIBRARY_PATH=str(library))
        run([str(muster), "--list_plugins"])  # the installed plugins must find libmuster without LD_LIBRARY_PATH
        abi = abi_of(find(dest, "abi.h"))
        plain = plain_cc(cc, source, dest, tmp / "plain")
        check_loads(muster, plain, env, abi)
        check_runs(muster, plain, tmp / "work1", env)
        check_loads(muster, with_meson(meson, cc, source, dest, tmp / "meson"), env, abi)
        for headers in older:
            minor = abi_of(headers / "muster/abi.h")
            plugins = plain_cc(cc, source, dest, tmp / headers.name, headers)
            check_loads(muster, plugins, env, minor)
            check_runs(muster, plugins, tmp / f"work-{minor}", env)
            check_backup(muster, plugins, tmp / f"backup-{minor}", env)
    return 0


if __name__ == "__main__":
    sys.exit(main())
