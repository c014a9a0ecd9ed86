"""The primary's part of point-in-time recovery: it archives the WAL, and takes the base backups.

The archive's name has the app's id and PostgreSQL's system identifier. So no other database writes to it, even with the same settings."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import sys
import time
from typing import Any

import repository
import rules
from instance import DATA, LOCAL, PGDATA, RUN, query, say
from repository import pgbackrest

PREFIX = re.sub(r"[^a-z0-9]+", "-", os.environ.get("MARATHON_APP_ID", "db")).strip("-")
STATUS = PGDATA / "pg_wal/archive_status"
PUSH_ERROR, GAP = RUN / "push-error", DATA / "archive-gap"  # see pgbackrest-push.sh
OPENED = RUN / "archive-opened"  # has the timeline on which queue_missing() last ran
PAST_GAPS, MAINTENANCE_ERROR = RUN / "past-gaps", RUN / "maintenance-error"
RETRY_SECONDS, MAINTENANCE_SECONDS, LATE_SECONDS = 30, 900, 60


def parameters() -> dict[str, str]:
    """These stay out of etcd, so that they disappear with the settings, and with a rollback to an older image."""
    if not repository.URL:
        return {}
    return {"archive_mode": "on", "archive_command": f"/opt/database/pgbackrest-push.sh {PREFIX} %p", "archive_timeout": "30s"}


def own_name() -> str:
    with open(PGDATA / "global/pg_control", "rb") as file:
        return f"{PREFIX}-{int.from_bytes(file.read(8), sys.byteorder)}"


def modified(path: pathlib.Path) -> float | None:
    with contextlib.suppress(FileNotFoundError):
        return path.stat().st_mtime
    return None


def waiting_wal() -> list[str]:
    return [path.stem for path in STATUS.glob("*.ready") if len(path.stem) == 24]


def stored_names(archive: Any, folders: set[str]) -> set[str]:
    """The directory "" has the history files, and a directory for the first 16 digits of each WAL file."""
    top = pathlib.PurePath("archive", archive["name"], archive["archive"][-1]["id"])
    return {name.split("-")[0] for folder in folders for name in pgbackrest("repo-ls", str(top / folder)).split()}


def record_gaps(archive: Any) -> None:
    """Checks the WAL between two base backups once. The result is stored in the repository, so it survives a failover."""
    for earlier, later in itertools.pairwise(archive["backup"]):
        if rules.MISSING_WAL in later.get("annotation", {}):
            continue
        first, last = earlier["archive"]["start"], later["archive"]["start"]
        folders = {name for name in stored_names(archive, {""}) if name.isalnum() and first[:16] <= name <= last[:16]}
        missing = rules.count_missing_wal([*waiting_wal(), *stored_names(archive, folders)], first, last)
        pgbackrest("annotate", f"--stanza={archive['name']}", f"--set={later['label']}", f"--annotation={rules.MISSING_WAL}={missing}")
        later["annotation"] = {rules.MISSING_WAL: str(missing)}
    draft = PAST_GAPS.with_suffix(".new")
    draft.write_text(json.dumps(rules.gaps(archive["backup"])))
    draft.rename(PAST_GAPS)


def queue_missing(archive: Any, timeline: str) -> None:
    """A standby marks all WAL as archived, also the files that the former primary has not sent any more."""
    local = os.listdir(STATUS.parent)
    wanted = [name for name in local if name.endswith(".history")]
    if archive["backup"] and not (start := archive["backup"][-1]["archive"]["start"]).startswith(timeline):
        wanted += rules.inherited_wal([path.stem for path in STATUS.glob("*.done")], local, start)
    stored = stored_names(archive, {"" if name.endswith(".history") else name[:16] for name in wanted})
    for name in set(wanted) - stored:
        (STATUS / f"{name}.ready").touch()
        (STATUS / f"{name}.done").unlink(missing_ok=True)


def maintain() -> None:
    """Each run decides from the repository's content, so it may be interrupted at any point."""
    name = own_name()
    timeline = query(LOCAL, "select pg_walfile_name(pg_current_wal_lsn())")[0][:8]
    archive = repository.archive(name)
    # stanza-create needs the lock that each upload holds, so it would fail on a busy primary.
    if not archive["db"]:
        pgbackrest("stanza-create", f"--stanza={name}")
        archive = repository.archive(name)
    queue_missing(archive, timeline)
    OPENED.write_text(timeline)
    dropped_at = modified(GAP)
    if kind := rules.due_backup(archive["backup"], timeline, dropped_at is not None, time.time()):
        # After a failure, PostgreSQL's archiver sleeps for a minute unless it gets a signal.
        PUSH_ERROR.unlink(missing_ok=True)
        query(LOCAL, "select pg_reload_conf()")
        pgbackrest("backup", f"--stanza={name}", f"--type={kind}", "--archive-timeout=300")
        say(f"The archive {name} has a new base backup ({kind}).")
        if modified(GAP) == dropped_at:
            GAP.unlink(missing_ok=True)
        archive = repository.archive(name)
    record_gaps(archive)


class Archiver:
    """Runs maintain() as a child of the supervisor. In a thread, it would lose pgBackRest's exit status, because the supervisor reaps all processes."""

    def __init__(self) -> None:
        self.pid: int | None = None
        self.timeline: int | None = None
        self.ended_at = 0.0
        self.error: str | None = None

    def start_if_due(self, timeline: int | None) -> None:
        if not repository.URL or self.pid:
            return
        # A failed upload often reports only a timeout, and maintain() finds the cause.
        pause = RETRY_SECONDS if self.error or GAP.exists() or PUSH_ERROR.exists() else MAINTENANCE_SECONDS
        if timeline != self.timeline or time.monotonic() - self.ended_at > pause:
            self.timeline = timeline
            errors = os.POSIX_SPAWN_OPEN, 2, str(MAINTENANCE_ERROR), os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600
            self.pid = os.posix_spawnp("database", ["database", "maintain-archive"], os.environ, file_actions=[errors])

    def note_exit(self, pid: int, status: int) -> None:
        if pid != self.pid:
            return
        self.pid, self.ended_at, self.error = None, time.monotonic(), None
        if status:
            self.error = " ".join(MAINTENANCE_ERROR.read_text(errors="replace").split())[-400:] or "The base backup was interrupted."
            say(self.error)

    def fault(self) -> str | None:
        if GAP.exists():
            return f"WAL was dropped to keep the disk from filling, so later times cannot be restored until a base backup succeeds. {self.error or ''}"
        waiting = [since for path in STATUS.glob("*.ready") if (since := modified(path))]
        if waiting:
            with contextlib.suppress(FileNotFoundError):
                push_error = repository.summary(PUSH_ERROR.read_text(errors="replace"))
                return f"WAL cannot be archived: {self.error or push_error}"
            if (seconds := time.time() - min(waiting)) > LATE_SECONDS:
                return f"Archiving is {seconds:.0f} seconds and {len(waiting)} WAL files behind."
        return self.error or (None if OPENED.exists() else "The primary has not reached the bucket yet.")

    def report(self) -> dict[str, Any]:
        return {"name": own_name(), "hasGap": GAP.exists(), "pastGaps": json.loads(PAST_GAPS.read_text()) if PAST_GAPS.exists() else [],
                "fault": self.fault() if repository.URL else "The primary runs without POSTGRES_ARCHIVE_URL."}
