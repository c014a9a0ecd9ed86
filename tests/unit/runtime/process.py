#!/usr/bin/env python3
"""Tests of the two programs from outside: the command line becomes the daemon, which starts, answers requests, stops, refuses wrong flags, and reports a crash.

Usage: process.py MUSTER [sanitized]
"""
import json
import os
import pathlib
import re
import resource
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

MASTER = ["master", "--ip=127.0.0.1", "--port=0", "--marathon_port=0", "--api=skeleton",
          "--election=in_memory", "--registry=in_memory"]


class Muster:
    def __init__(self, muster, *args, env=None):
        self.process = subprocess.Popen([muster, *args], stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, env=env)
        self.seen = ""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
            self.process.communicate()

    def wait_for(self, pattern, seconds=60):
        """Read stderr until the output matches the pattern, and return the match."""
        end = time.monotonic() + seconds
        while not re.search(pattern, self.seen):
            left = max(end - time.monotonic(), 0)
            ready = select.select([self.process.stderr], [], [], left)[0]
            piece = os.read(self.process.stderr.fileno(), 65536).decode() if ready else ""
            assert piece, f"{pattern!r} is not logged:\n{self.seen}"
            self.seen += piece
        return re.search(pattern, self.seen)

    def wait_until_ready(self):
        """Wait until the loop has turned too. Under ThreadSanitizer, a signal that comes just before its first turn can get lost."""
        self.wait_for("skeleton ready")
        self.wait_for("the registry has been read")

    def end(self, signal_number=None, seconds=60):
        if signal_number:
            self.process.send_signal(signal_number)
        out, err = self.process.communicate(timeout=seconds)
        self.seen += err.decode()
        return self.process.returncode, out.decode()


def wait_for_text(path, text, seconds=60):
    end = time.monotonic() + seconds
    while not path.exists() or text not in path.read_text():
        assert time.monotonic() < end, f"{text!r} is not in {path}"
        time.sleep(0.02)


def get(port, path="/skeleton/hello"):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=60) as answer:
        return json.load(answer)


def master_serves_and_stops_cleanly_on_sigterm_and_sigint(muster):
    for number in (signal.SIGTERM, signal.SIGINT):
        with Muster(muster, *MASTER) as m:
            port = m.wait_for(r"for=master ip=127\.0\.0\.1 port=(\d+)\n").group(1)
            m.wait_until_ready()
            assert get(port)["greeting"] == "hello"
            code, _ = m.end(number)
            assert code == 0, m.seen
            assert "stopped" in m.seen and "still open" not in m.seen, m.seen


def flags_are_read_from_the_environment_and_from_files(muster):
    with tempfile.NamedTemporaryFile("w") as f:
        f.write("from a file\n")
        f.flush()
        env = dict(os.environ, MUSTER_SKELETON_GREETING=f"file://{f.name}",
                   MUSTER_LOG_FORMAT="json", MUSTER_LOGGING_LEVEL="DEBUG")
        with Muster(muster, *MASTER, env=env) as m:
            port = m.wait_for(r'"for":"master","ip":"127.0.0.1","port":(\d+)}\n').group(1)
            m.wait_until_ready()
            assert get(port)["greeting"] == "from a file"
            assert m.end(signal.SIGTERM)[0] == 0
            lines = [json.loads(line) for line in m.seen.splitlines()]
            assert all({"time", "level", "message"} <= set(line) for line in lines)
            assert any(line["message"] == "flag" and line["name"] == "skeleton_greeting"
                       for line in lines), m.seen


def configuration_error_of_a_plugin_stops_the_master_with_a_message(muster):
    with Muster(muster, *MASTER, "--skeleton_greeting=") as m:
        code, _ = m.end()
        assert code == 1, m.seen
        assert "--skeleton_greeting is empty" in m.seen, m.seen


def port_in_use_stops_the_master_with_a_message(muster):
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        args = [a for a in MASTER if not a.startswith("--port=")]
        with Muster(muster, *args, f"--port={port}", "--quiet") as m:
            code, _ = m.end()
            assert code == 1, m.seen
            assert str(port) in m.seen and "in use" in m.seen, m.seen
            assert "--port: listen on" in m.seen, m.seen
        args = [a for a in MASTER if not a.startswith("--marathon_port=")]
        with Muster(muster, *args, f"--marathon_port={port}") as m:
            assert m.end()[0] == 1, m.seen
            assert "--marathon_port: listen on" in m.seen, m.seen


def serves_more_clients_than_the_usual_limit_of_descriptors(muster):
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    count = min(1500, hard - 600)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(4096, hard), hard))
    clients = []
    try:
        with Muster(muster, *MASTER) as m:
            port = int(m.wait_for(r"for=master ip=127\.0\.0\.1 port=(\d+)\n").group(1))
            m.wait_until_ready()
            for _ in range(count):
                clients.append(socket.create_connection(("127.0.0.1", port), timeout=60))
                clients[-1].sendall(b"GET /skeleton/hello HTTP/1.1\r\nHost: x\r\n\r\n")
                answer = clients[-1].recv(4096)
                assert answer.startswith(b"HTTP/1.1 200 "), (len(clients), answer)
            assert count > 1024 or hard < 1624, (count, hard)
    finally:
        for client in clients:
            client.close()
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


def wrong_flags_are_all_named_and_nothing_starts(muster):
    with Muster(muster, *MASTER, "--prot=1", "--quorum=x", "--work_dir=/proc/none/x") as m:
        code, _ = m.end()
        assert code == 1, m.seen
        for text in ("muster: unknown flag '--prot'; did you mean '--port'?",
                     "muster: --quorum: ", "muster: --work_dir: "):
            assert text in m.seen, m.seen
        assert "starting" not in m.seen, m.seen


def wrong_flag_of_the_election_is_named_once(muster):
    with tempfile.TemporaryDirectory() as work, Muster(muster, "scheduler", "--master=zk://127.0.0.1:1/mesos", f"--work_dir={work}", "--zk_session_timeout=bad") as m:
        code, _ = m.end()
        assert code == 1 and m.seen.count("muster: --zk_session_timeout: ") == 1, m.seen
        assert "--master:" not in m.seen, m.seen


def flags_of_mesos_work_or_are_reported_as_ignored_or_refused(muster):
    env = dict(os.environ, MESOS_CLUSTER="blue\r", MESOS_REGISTRY_FETCH_TIMEOUT="2mins", MARATHON_ZK="zk://nowhere/marathon")
    with Muster(muster, *MASTER, "--memory_profiling", "--logging_level=DEBUG", env=env) as m:
        m.wait_until_ready()
        assert m.end(signal.SIGTERM)[0] == 0, m.seen
        assert "name=cluster value=blue\n" in m.seen, m.seen
        assert "--memory_profiling has no effect" in m.seen, m.seen
        assert "MESOS_REGISTRY_FETCH_TIMEOUT has no effect" in m.seen, m.seen
        assert "nowhere" not in m.seen, m.seen
    with Muster(muster, *MASTER, "--firewall_rules=secret", env=dict(os.environ, MESOS_WHITELIST="/secret")) as m:
        assert m.end()[0] == 1, m.seen
        assert "muster: --firewall_rules is refused: " in m.seen and "secret" not in m.seen, m.seen
        assert "muster: MESOS_WHITELIST is refused: " in m.seen, m.seen


def sighup_reopens_the_log_file_and_does_not_stop_the_master(muster):
    """Do what logrotate does: rename the log file, then send SIGHUP."""
    with tempfile.TemporaryDirectory() as tmp:
        log, old = pathlib.Path(tmp, "muster-master.log"), pathlib.Path(tmp, "old")
        with Muster(muster, *MASTER, f"--log_dir={tmp}", "--quiet") as m:
            wait_for_text(log, "skeleton ready")
            log.rename(old)
            m.process.send_signal(signal.SIGHUP)
            wait_for_text(log, "SIGHUP")
            assert m.end(signal.SIGTERM)[0] == 0, m.seen
            assert "stopped" in log.read_text() and "stopped" not in old.read_text()
            assert m.seen == "", m.seen


def unfinished_stop_ends_with_the_second_signal(muster):
    """A connection with an unfinished request keeps the server running until the server's grace period ends."""
    with Muster(muster, *MASTER) as m:
        port = int(m.wait_for(r"for=master ip=127\.0\.0\.1 port=(\d+)\n").group(1))
        m.wait_until_ready()
        with socket.create_connection(("127.0.0.1", port), timeout=60) as client:
            client.sendall(b"POST /skeleton/hello HTTP/1.1\r\nHost: x\r\n"
                           b"Content-Length: 1000\r\n\r\nx")
            get(port)  # after this answer, the server has also read the unfinished request
            m.process.send_signal(signal.SIGTERM)
            m.wait_for("stopping reason=SIGTERM")
            code, _ = m.end(signal.SIGTERM)
        # Either the stop was complete before the second signal, or the second signal cut the stop short.
        assert (code == 0) == ("second signal" not in m.seen), m.seen


def fatal_signal_is_reported_with_the_plugins(muster):
    with Muster(muster, *MASTER) as m:
        m.wait_until_ready()
        code, _ = m.end(signal.SIGSEGV)
        assert code == -signal.SIGSEGV, (code, m.seen)
        assert "killed by SIGSEGV" in m.seen and "api_skeleton" in m.seen, m.seen


def work_dir_is_created_and_version_and_help_are_printed(muster):
    with tempfile.TemporaryDirectory() as tmp:
        path = pathlib.Path(tmp, "a", "b")
        with Muster(muster, *MASTER, f"--work_dir={path}") as m:
            m.wait_until_ready()
            assert path.is_dir()
            assert m.end(signal.SIGTERM)[0] == 0
    with Muster(muster, "--version") as m:
        code, out = m.end()
        assert code == 0 and out.startswith("muster "), out
    with Muster(muster, "master", "--api=skeleton", "--help") as m:
        code, out = m.end()
        assert code == 0 and "--skeleton_greeting=TEXT" in out, out


def run(*command, **more):
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, **more)
    return done.returncode, done.stdout, done.stderr


def an_unknown_command_runs_the_program_of_that_name(muster):
    with tempfile.TemporaryDirectory() as tmp:
        for name, mode in {"a/muster-hi": 0o644, "b/muster-hi": 0o755, "b/muster-app": 0o755, "b/muster-local": 0o755, "b/muster-plain": 0o644,
                           "b/muster-x/y": 0o755, "muster-here": 0o755}.items():
            path = pathlib.Path(tmp, name)
            path.parent.mkdir(exist_ok=True)
            path.write_text('#!/bin/sh\nprintf "[%s]" "$MUSTER_TOKEN" "$@"\nexit 42\n')
            path.chmod(mode)
        for args, status, text in (
                (["hi", "a b", "", "--version"], 42, "[t][a b][][--version]"),
                (["--url", "m1", "--json", "hi", "x"], 42, "[t][--url][m1][--json][x]"),
                (["help", "hi"], 42, "[t][--help]"),
                (["app"], 0, "Usage: muster app"),
                (["local", "--help"], 0, "Usage: muster local"),
                (["plain"], 1, "muster-plain' cannot be started: Permission denied"),
                *(([name], 2, "no command") for name in ("x", "x/y", "here"))):
            code, out, err = run(os.path.abspath(muster), *args, cwd=tmp, env={**os.environ, "PATH": f":{tmp}/a::{tmp}/b:", "MUSTER_TOKEN": "t"})
            assert code == status and text in out + err, (args, code, out, err)


def help_has_the_texts_of_both_programs(muster):
    for args, status, *texts in (
            (["--help"], 0, "Usage: muster COMMAND", "app list", "muster help all"),
            (["-h"], 0, "Usage: muster COMMAND"),
            (["--Help=all"], 0, "Usage: muster COMMAND", "  scheduler ", "app list", "--list_plugins", "--skeleton_greeting"),
            (["agent", "--help=all"], 0, "Usage: muster agent", "--skeleton_greeting"),
            (["--help=man"], 0, ".TH MUSTER 8"),
            (["--help=man1"], 0, ".TH MUSTER 1"),
            (["master", "--help=man1"], 0, ".TH MUSTER 1"),
            (["--help=man1", "--version"], 0, "plugin ABI"),
            *(([name, "--help"], 0, f"Usage: muster {name}") for name in ("master", "agent", "local", "scheduler", "log")),
            (["--help=me"], 1, "no topic 'me'"),
            ([], 2, "no command; 'muster local' starts"),
            (["--port=1", "master"], 2, "no command; 'muster local' starts"),
            (["mastr", "--help"], 2, "did you mean 'master'?"),
            (["xyzzy"], 2, "no command 'xyzzy'; see muster --help")):
        code, out, err = run(muster, *args)
        assert code == status and (out if status else err) == "", (args, code, out, err)
        assert re.search(".*".join(map(re.escape, texts)), out + err, re.S), (args, out, err)


def the_daemon_keeps_the_id_name_and_arguments_behind_a_symbolic_link(muster):
    with tempfile.TemporaryDirectory() as tmp:
        link = pathlib.Path(tmp, "cluster")
        link.symlink_to(os.path.abspath(muster))
        with Muster(link, *MASTER) as m:
            m.wait_until_ready()
            proc = pathlib.Path(f"/proc/{m.process.pid}")
            assert (proc / "exe").resolve() == link.resolve().parent / "core/muster"
            assert (proc / "comm").read_text() == "cluster\n"
            assert (proc / "cmdline").read_text().split("\0") == [str(link), *MASTER, ""]
            assert m.end(signal.SIGTERM)[0] == 0, m.seen


def the_daemon_gets_the_signals_limits_files_and_environment_of_the_caller(muster):
    def prepare():
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR2])
        resource.setrlimit(resource.RLIMIT_NOFILE, (100, 200))

    with tempfile.TemporaryDirectory() as tmp:
        # A shell takes the daemon's place, and reads the subcommand as the name of a script.
        copy, daemon = shutil.copy(muster, tmp), pathlib.Path(tmp, "core/muster")
        daemon.parent.mkdir()
        daemon.symlink_to("/bin/sh")
        pathlib.Path(tmp, "agent").write_text("ls /proc/self/fd; ulimit -Sn; env; exec grep -E '^Sig(Ign|Blk)' /proc/self/status")
        direct, through = (run(program, "agent", cwd=tmp, preexec_fn=prepare) for program in (daemon, copy))
        assert direct == through and "SigIgn" in direct[1], (direct, through)


def a_missing_or_broken_daemon_is_named(muster):
    with tempfile.TemporaryDirectory() as tmp:
        copy, daemon = shutil.copy(muster, tmp), pathlib.Path(tmp, "core/muster")
        assert run(copy, "help")[0] == 0 and run(copy, "--help")[0] == 0
        assert run(copy, "--version")[:2] == (0, run(muster, "--version")[1].splitlines()[0].split("+")[0] + "\nthe client alone\n")
        code, _, err = run(copy, "--list_plugins")
        # The copy finds the daemon if this host has an installation in the configured place.
        installed = re.search(rb"\0(/[ -~]+/muster/muster)\0", pathlib.Path(copy).read_bytes())[1]
        assert code == 0 if os.path.exists(installed) else code == 1 and "the daemon is missing" in err, err
        daemon.parent.mkdir()
        daemon.touch()
        code, _, err = run(copy, "master")
        assert code == 1 and "core/muster' cannot be started: " in err, err


def main():
    muster = sys.argv[1]
    is_sanitized = len(sys.argv) > 2
    cases = [master_serves_and_stops_cleanly_on_sigterm_and_sigint, flags_are_read_from_the_environment_and_from_files,
             configuration_error_of_a_plugin_stops_the_master_with_a_message, port_in_use_stops_the_master_with_a_message,
             wrong_flags_are_all_named_and_nothing_starts, wrong_flag_of_the_election_is_named_once, flags_of_mesos_work_or_are_reported_as_ignored_or_refused,
             sighup_reopens_the_log_file_and_does_not_stop_the_master,
             serves_more_clients_than_the_usual_limit_of_descriptors,
             unfinished_stop_ends_with_the_second_signal, work_dir_is_created_and_version_and_help_are_printed,
             help_has_the_texts_of_both_programs, an_unknown_command_runs_the_program_of_that_name, the_daemon_keeps_the_id_name_and_arguments_behind_a_symbolic_link,
             the_daemon_gets_the_signals_limits_files_and_environment_of_the_caller, a_missing_or_broken_daemon_is_named]
    if not is_sanitized:  # the sanitizer reports fatal signals itself
        cases.append(fatal_signal_is_reported_with_the_plugins)
    failed = 0
    for case in cases:
        try:
            case(muster)
            print(f"ok {case.__name__}")
        except Exception as e:  # a failure must not stop the remaining cases
            print(f"FAILED {case.__name__}: {type(e).__name__}: {e}")
            failed += 1
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
