"""Run a command so that none of its processes outlives it, also if this program is interrupted.

Native containers and HAProxy are made to survive their agent, so a signal to a process group does not reach them. This process adopts all orphans of the
command instead. It ends only its own descendants."""
import contextlib
import ctypes
import os
import pathlib
import signal
import subprocess
import time

PR_SET_CHILD_SUBREAPER = 36
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
GRACE_SECONDS = 10  # for an interrupted command to remove its files and cgroups


def own_children():
    found = set()
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if int((path / "stat").read_text().rsplit(")", 1)[1].split()[1]) == os.getpid():
                found.add(int(path.name))
    return found


def end_all(spared):
    """The children of a killed child become children of this process, so the next round ends them."""
    while left := own_children() - spared:
        for pid in left:
            os.kill(pid, signal.SIGKILL)
        for pid in left:
            os.waitpid(pid, 0)


def wait_for(process):
    """Collect the orphans that end meanwhile. Otherwise a benchmark would take them for running."""
    while process.returncode is None:
        pid, status = os.wait()
        if pid == process.pid:
            process.returncode = os.waitstatus_to_exitcode(status)


def interrupt(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGINT)
    end = time.monotonic() + GRACE_SECONDS
    while process.poll() is None and time.monotonic() < end:
        time.sleep(0.05)


def run(command, environment):
    """Return the exit status of the command. After one of SIGNALS, raise KeyboardInterrupt when all its processes are gone."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot adopt orphans")
    spared = own_children()
    handlers = {number: signal.signal(number, signal.default_int_handler) for number in SIGNALS}
    process = None
    try:
        process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, start_new_session=True)
        wait_for(process)
        return process.returncode
    finally:
        for number in SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        if process is not None and process.returncode is None:
            interrupt(process)
        end_all(spared)
        for number, handler in handlers.items():
            signal.signal(number, handler)
