"""The service `db-archive`: its first process, which schedules the test restores, and its health check."""
import contextlib
import os
import shutil
import signal
import sys
import time

import dumps
import recovery
import repository
from instance import DATA, primary, query, say

TEST_ERROR, STARTED = DATA / "test-error", DATA / "started"
# Nothing can repair a past gap. So it must neither hide new problems for long, nor fail the release that fixes the bucket's settings.
GAP_ALERT_SECONDS, RELEASE_SECONDS = 3600, 600
# A new database needs time to get its first base backup, and the data for POSTGRES_BACKUP_CHECK.
FIRST_TEST_SECONDS = RETRY_SECONDS = 3600


def check() -> None:
    report = recovery.production()
    if not report:
        sys.exit("No primary responds, so the state of the archive is unknown.")
    if report["fault"]:
        sys.exit(report["fault"])
    with contextlib.suppress(FileNotFoundError):
        sys.exit(f"The last test restore has failed: {TEST_ERROR.read_text()}")
    gaps = report.get("pastGaps", [])
    if gaps and STARTED.stat().st_mtime + RELEASE_SECONDS < time.time() < gaps[-1][1] + GAP_ALERT_SECONDS:
        sys.exit(recovery.describe_gap(*gaps[-1]))
    say("\n".join(["Archiving works.", *(recovery.describe_gap(*gap) for gap in gaps)]))


def restore_present() -> None:
    report = recovery.production()
    if not report:
        sys.exit("No primary responds.")
    # A base backup's time is rounded up to a second.
    now, = query(primary(), "select clock_timestamp() from pg_sleep(1)")
    if not recovery.flush_wal():
        sys.exit("The primary does not archive its WAL.")
    with recovery.private_server(recovery.TEST, report["name"], now) as server:
        dumps.check_content(server)


def test_restore() -> None:
    with recovery.locked(recovery.TEST):
        try:
            restore_present()
        except BaseException as error:
            TEST_ERROR.write_text(" ".join(str(error).split()) or "It was interrupted.")
            raise
        TEST_ERROR.unlink(missing_ok=True)
    say("The archive restores to the present, and has data.")


def run() -> None:
    os.umask(0o077)
    STARTED.touch()
    repository.configure()
    interval = 60 * repository.whole_number("POSTGRES_ARCHIVE_TEST_MINUTES", 1440)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    for folder in recovery.COPY, recovery.REPLACEMENT, recovery.TEST:
        shutil.rmtree(folder, ignore_errors=True)
    test, due = None, time.monotonic() + min(interval, FIRST_TEST_SECONDS)
    while True:
        time.sleep(0.5)
        if not test and time.monotonic() >= due:
            test = os.posix_spawnp("database", ["database", "test-restore"], os.environ)
        # The first process also inherits the restored servers, and pg_ctl takes a zombie for a running one.
        with contextlib.suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] != test:
                    continue
                if os.WIFSIGNALED(ended[1]):
                    TEST_ERROR.write_text("It was killed.")
                test, due = None, time.monotonic() + (min(interval, RETRY_SECONDS) if ended[1] else interval)
