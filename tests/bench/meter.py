"""Tools for the benchmarks: event stream, load generator, memory and processor time from /proc, and the table."""
import http.client
import json
import os
import pathlib
import re
import socket
import statistics
import subprocess
import threading
import time

import cluster

TICKS = os.sysconf("SC_CLK_TCK")
ROWS = "MUSTER_BENCH_ROWS"  # this variable names a file that gets the name and the figure of each row


class Table:
    """Rows of (what, figure, goal, note), printed as they come."""
    WIDTHS = (58, 24, 18)

    def __init__(self, is_part=False):
        if not is_part:
            self.line("what", "measured", "goal", "note")
            self.line("-" * 57, "-" * 23, "-" * 17, "-" * 30)

    def line(self, *cells):
        padded = [(cell + " ").ljust(width) for cell, width in zip(cells, self.WIDTHS)]
        print("".join(padded + list(cells[len(self.WIDTHS):])).rstrip(), flush=True)

    def row(self, what, figure, goal="", note=""):
        self.line(what, figure, goal, note)
        if ROWS in os.environ:
            with open(os.environ[ROWS], "a") as rows:
                print(json.dumps([what, figure]), file=rows)

    def skip(self, what, why):
        self.line(what, "not measured", "", str(why))


def read_rows(file):
    return [json.loads(line) for line in file]


def middle(values):
    """Take times in seconds, and format them in milliseconds as 'median ms (best-worst)'."""
    ms = sorted(v * 1000 for v in values)
    return f"{statistics.median(ms):.1f} ms ({ms[0]:.1f}-{ms[-1]:.1f})"


class Events:
    """Marathon's event stream, read by a thread of its own: records when each task was first seen running."""

    def __init__(self, port, host="127.0.0.1"):
        self.connection = http.client.HTTPConnection(host, port, timeout=120)
        self.connection.request("GET", "/v2/events", headers={"Accept": "text/event-stream"})
        self.socket = self.connection.sock
        self.answer = self.connection.getresponse()
        cluster.check(self.answer.status == 200, "GET /v2/events", self.answer.status)
        self.running = {}  # app id -> {task id: time}
        self.changed = threading.Condition()
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def read(self):
        try:
            for line in self.answer:
                if line.startswith(b"data:"):
                    self.note(json.loads(line[5:]), time.monotonic())
        except (OSError, ValueError, AttributeError, http.client.HTTPException):
            pass  # closed

    def note(self, event, now):
        if event.get("eventType") == "status_update_event" and event.get("taskStatus") == "TASK_RUNNING":
            with self.changed:
                self.running.setdefault(event["appId"], {}).setdefault(event["taskId"], now)
                self.changed.notify_all()

    def wait_running(self, app_id, count, seconds=120):
        """Wait until `count` tasks run. Return the time at which the last of them was seen running."""
        with self.changed:
            in_time = self.changed.wait_for(lambda: len(self.running.get(app_id, ())) >= count, seconds)
            cluster.check(in_time, f"{count} tasks of {app_id} run", len(self.running.get(app_id, ())))
            return sorted(self.running[app_id].values())[count - 1]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        try:
            self.socket.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass  # the server was quicker
        self.thread.join(10)
        self.connection.close()


def processor_seconds(pid):
    """User and system time of a process so far."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


def processor_seconds_of_ended(pid):
    """User and system time of the children that the process has waited for, and of their children."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[13]) + int(fields[14])) / TICKS


def processor_ns(pid):
    """Processor time of a process in nanoseconds, for short work. It is 0 for a process that has ended."""
    try:
        return time.clock_gettime_ns(~pid << 3 | 2)  # the clock that clock_getcpuclockid() gives on Linux
    except OSError:
        return 0


def machine_ticks():
    """(all, stolen). A hypervisor steals the time in which it runs other guests."""
    ticks = [int(word) for word in pathlib.Path("/proc/stat").read_text().split()[1:9]]
    return sum(ticks), ticks[7]


def memory(pid):
    """{"Rss": kB, "Pss": kB} of a process"""
    text = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text()
    return {name: int(kb) for name, kb in re.findall(r"^(Rss|Pss):\s+(\d+) kB", text, re.M)}


def load(pid, port, path, connections, seconds, scheme="http"):
    """Request `path` as fast as possible. Return (requests/s, requests per second of the server's processor time)."""
    before = processor_seconds(pid)
    done = subprocess.run(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", f"{scheme}://127.0.0.1:{port}{path}"],
                          capture_output=True, text=True, timeout=seconds + 30, check=True).stdout
    used = processor_seconds(pid) - before
    cluster.check("Non-2xx" not in done and "Socket errors" not in done, f"wrk gets no errors from {path}", done)
    count = int(re.search(r"(\d+) requests in", done)[1])
    rate = float(re.search(r"Requests/sec:\s+([\d.]+)", done)[1])
    return rate, count / used if used > 0 else 0.0
