"""Masters without root's rights, with each election and registry, also with the files of a master that was root. Needs root itself, to change the user."""
import os
import pathlib
import pwd
import subprocess
import sys
import tempfile

import cluster
from cluster import Cluster, check, wait

NOBODY = pwd.getpwnam("nobody")
AS_NOBODY = ["setpriv", f"--reuid={NOBODY.pw_uid}", f"--regid={NOBODY.pw_gid}", "--clear-groups", "--inh-caps=-all", "--bounding-set=-all", "--no-new-privs"]
OBEYS_ANYBODY = ["--open_cluster"]  # nobody is not in the group muster
APP = {"id": "one", "cpus": 0.1, "mem": 32, "cmd": "sleep 1000"}


def give(path):
    """Make the user `nobody` the owner of a master's files, as `chown -R` does."""
    path.mkdir(exist_ok=True)
    for one in [path, *path.rglob("*")]:
        os.chown(one, NOBODY.pw_uid, NOBODY.pw_gid)


def clusters():
    """Yield the name and the flags of each combination of election and registry."""
    zk = os.environ["MUSTER_TEST_ZK"]
    yield "alone", ["--registry=in_memory"]
    yield "alone_log", ["--registry=replicated_log"]
    yield "zk", [f"--zk=zk://{zk}/one", "--registry=zk"]
    yield "zk_log", [f"--zk=zk://{zk}/two", "--registry=replicated_log", "--quorum=1"]


def user_of(process):
    return int(pathlib.Path(f"/proc/{process.popen.pid}/status").read_text().split("\nUid:\t")[1].split()[0])


def a_master_runs_apps_as_an_ordinary_user():
    for name, flags in clusters():
        c = Cluster(flags, docker="", two_processes=True, agent_flags=OBEYS_ANYBODY)
        c.dir.chmod(0o755)
        give(c.dir / "master")
        c.processes[0].prefix = AS_NOBODY
        with c:
            check(user_of(c.processes[0]) == NOBODY.pw_uid, "the master runs as the user nobody")
            c.accepted("POST", "/v2/apps", APP)
            c.wait_running("one", 1)
            c.accepted("DELETE", "/v2/apps/one")
            c.wait_gone("one")
        print(f"     {name}", flush=True)


def a_master_that_was_root_can_restart_as_an_ordinary_user():
    with Cluster(["--registry=replicated_log"], docker="", two_processes=True, agent_flags=OBEYS_ANYBODY) as c:
        c.dir.chmod(0o755)
        master = c.processes[0]
        c.accepted("POST", "/v2/apps", APP)
        task = c.wait_running("one", 1)[0]["id"]
        master.stop()
        master.prefix = AS_NOBODY
        master.start()
        check(master.popen.wait(60) == 1, "a master of the user nobody exits if root owns its files")
        check(f"directory '{c.dir}/master' cannot be written to: Permission denied" in master.log.read_text(), "the log names the directory that cannot be written")
        give(c.dir / "master")
        master.start()
        c.wait_ready()
        wait(lambda: [t["id"] for t in c.running("one")] == [task], "the same task runs")


def the_service_gives_up_root_if_the_user_can_read_all_files():
    """Run the script that starts the master in the Debian package. In place of Muster, it starts a program that shows its user and its capabilities."""
    script = pathlib.Path(__file__).parents[2] / "scripts/debian/unprivileged"
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        root.chmod(0o755)
        secure, state = root / "etc/muster/secure", root / "var/lib/muster/master"
        for path in secure / "host.key", state / "log", root / "etc/muster/zk", root / "elsewhere", root / "value":
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(f"file://{root}/elsewhere\n" if path.name == "value" else "x")
            path.chmod(0o600)
        (root / "value").chmod(0o644)
        program = root / "show"
        program.write_text("#!/bin/sh\nid -u; grep -E 'CapEff|NoNewPrivs' /proc/self/status; echo \"$@\"\n")
        program.chmod(0o755)

        def start(*flags, **variables):
            environment = {"PATH": os.environ["PATH"], "MUSTER_USER": "nobody", "MUSTER_CONFIG_ROOT": directory, "MUSTER_REAL_PROGRAM": str(program)}
            done = subprocess.run([script, "master", f"--work_dir={state}", *flags], env={**environment, **variables}, capture_output=True, text=True,
                                  check=True)
            return done.stdout.split()[0], done.stdout, done.stderr
        user, shown, told = start(f"--ssl_key_file={secure}/host.key", f"--zk=file://{root}/etc/muster/zk", "--quorum=1")
        check((user, told) == (str(NOBODY.pw_uid), ""), "the program runs as MUSTER_USER", shown, told)
        check("CapEff:\t0000000000000400" in shown and "NoNewPrivs:\t1" in shown, "the program has only CAP_NET_BIND_SERVICE, and no_new_privs", shown)
        check(shown.endswith(f"--zk=file://{root}/etc/muster/zk --quorum=1\n"), "the program gets all flags", shown)
        check({(state / "log").owner(), (secure / "host.key").owner(), (root / "etc/muster/zk").owner()} == {"nobody", "root"}, "some files belong to the user, and others to root")
        (secure / "host.key").unlink()
        (secure / "host.key").symlink_to(root / "elsewhere")
        (state / "log").chmod(0)
        state.chmod(0)
        user, shown, told = start(f"--ssl_key_file={secure}/host.key", f"--zk=file://{state}/log")
        check((user, told) == (str(NOBODY.pw_uid), ""), "the user cannot make itself root", shown, told)
        for flags, variables, path in (([f"--credentials={root}/elsewhere"], {}, "elsewhere"), ([f"--credentials=file://{root}/value"], {}, "elsewhere"),
                                       ([], {"MARATHON_HTTP_CREDENTIALS": f"file://{root}/elsewhere"}, "elsewhere"), ([f"--log_dir={root}"], {}, "")):
            user, shown, told = start(*flags, **variables)
            check(user == "0" and "the master runs as root: the user 'nobody' may not " in told and str(root / path) in told, "the master stays root if the user lacks access", shown, told)
        check((root / "elsewhere").stat().st_mode & 0o777 == 0o600, "files elsewhere stay as they are")


if __name__ == "__main__":
    if subprocess.run([*AS_NOBODY, "test", "-x", os.path.abspath(cluster.MUSTER)], check=False).returncode != 0:
        print(f"skipped: the user 'nobody' may not execute {cluster.MUSTER}")
        sys.exit(77)
    cluster.main(a_master_runs_apps_as_an_ordinary_user, a_master_that_was_root_can_restart_as_an_ordinary_user,
                 the_service_gives_up_root_if_the_user_can_read_all_files)
