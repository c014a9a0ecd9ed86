"""Fences a primary whose disk hangs or is full: it kills all other processes of the container, so that the lease expires as on a dead host.

Patroni renews its lease without writing to the disk, so it does not notice. One thread makes test writes, and may block for ever.
A second thread decides, and touches neither the disk nor the log."""
import contextlib
import errno
import os
import shutil
import signal
import threading
import time
from typing import Any

import psutil

import rules
from instance import DATA, PEERS, states

PROBE = DATA / "probe"
FENCED = DATA / "fenced"  # written when the disk has recovered
FENCED_SECONDS = 1800
CALM_SECONDS = 10


def write_probe() -> None:
    if shutil.disk_usage(DATA).free < rules.FULL_BYTES:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
    file = os.open(PROBE, os.O_WRONLY | os.O_CREAT | os.O_DSYNC, 0o600)
    try:
        os.write(file, bytes(4096))
    finally:
        os.close(file)


def kill_others() -> None:
    """PostgreSQL detaches from its parent, so the mount namespace tells which processes are this container's. One may fork meanwhile."""
    killed = {1, os.getpid()}
    while found := set(psutil.pids()) - killed:
        for pid in found:
            with contextlib.suppress(OSError):
                if os.path.samefile(f"/proc/{pid}/ns/mnt", "/proc/self/ns/mnt"):
                    os.kill(pid, signal.SIGKILL)
        killed |= found


class Watchdog:
    def __init__(self) -> None:
        self.written_at = self.flushed_at = self.good_from = time.monotonic()
        self.error: str | None = None
        self.flushed: int | None = None
        self.is_primary = False
        self.is_fenced = False
        self.last_fenced = FENCED.stat().st_mtime if FENCED.exists() else 0.0

    def start(self) -> None:
        self.probe()
        for loop in self.keep_probing, self.keep_deciding:
            threading.Thread(target=loop, daemon=True).start()

    def observe(self, status: dict[str, Any]) -> None:
        """Takes Patroni's status. On a hung disk that may be empty, and then the last role counts."""
        if "role" in status:
            self.is_primary = status["role"] == "primary"
        if (flushed := status.get("xlog", {}).get("location", self.flushed)) != self.flushed:
            self.flushed, self.flushed_at = flushed, time.monotonic()

    def disk(self) -> rules.Disk:
        now = time.monotonic()
        return rules.Disk(now - self.written_at, self.error, now - self.flushed_at, time.time() - self.last_fenced < FENCED_SECONDS)

    def has_good_disk(self) -> bool:
        return self.good_from <= time.monotonic() < self.written_at + rules.SLOW_SECONDS

    def fault(self) -> str | None:
        if self.error:
            return f"cannot write to its disk: {self.error}"
        return "has a disk that does not respond" if self.disk().unwritable_seconds > rules.HUNG_SECONDS else None

    def probe(self) -> None:
        try:
            write_probe()
            is_good = time.monotonic() - self.written_at < rules.SLOW_SECONDS and shutil.disk_usage(DATA).free >= rules.SPARE_BYTES
        except OSError as error:
            self.error, self.good_from = error.strerror, time.monotonic() + CALM_SECONDS
            return
        # After a stall of shared storage, the first disks to recover must not look better than the last one.
        if not is_good:
            self.good_from = time.monotonic() + CALM_SECONDS
        self.error, self.written_at = None, time.monotonic()

    def keep_probing(self) -> None:
        while True:
            time.sleep(1)
            self.probe()

    def keep_deciding(self) -> None:
        while not self.is_fenced:
            time.sleep(0.5)
            if self.is_primary and self.fault():
                peers = states(PEERS)
                self.is_fenced = rules.must_fence(self.disk(), peers)
        kill_others()
