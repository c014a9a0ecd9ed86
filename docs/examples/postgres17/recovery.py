"""Restores an archive to a point in time, in the service `db-archive`.

A restore makes a separate server in this container, which has no access to the instances' volumes. That server never archives, and never joins Patroni.
Its data reaches production only as a dump does. So production's history never branches, and every earlier time can still be restored."""
import argparse
import contextlib
import datetime
import fcntl
import pathlib
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

import psycopg2

import dumps
import repository
import rules
from instance import DATA, NAMES, OWN_SERVICE, RUN, SUPERVISOR_PORT, USER, Server, ask, login, primary, query, say

COPY, REPLACEMENT, TEST = DATA / "copy", DATA / "replacement", DATA / "test"
SPARE_BYTES = 2 << 30  # for the replayed WAL, and for an instance on the same disk
FLUSH_SECONDS = 90
# These override the restored settings.
ISOLATION = {
    "archive_mode": "off", "archive_command": "", "primary_conninfo": "", "synchronous_standby_names": "", "synchronized_standby_slots": "",
    # The copy has the passwords of the past, which may have leaked. A superuser could read this container's secrets.
    "listen_addresses": "",
    # Subscriptions would consume production's changes, and pg_cron would repeat its jobs.
    "max_logical_replication_workers": "0", "cron.launch_active_jobs": "off",
    # The first connection then proves that the recovery has ended.
    "hot_standby": "off",
    "shared_buffers": "128MB", "max_wal_size": "1GB", "wal_keep_size": "0", "fsync": "off", "autovacuum": "off", "statement_timeout": "0",
    "logging_collector": "off", "log_destination": "stderr", "log_min_messages": "warning", "lc_messages": "C", "log_timezone": "UTC"}


def production() -> Any:
    """The primary's report on its archive, or None."""
    return next((report for name in NAMES if (report := ask(name, SUPERVISOR_PORT, "/archive", headers=login()))), None)


def format_time(seconds: float) -> str:
    return time.strftime("%F %T+00", time.gmtime(seconds))


def parse_time(text: str) -> datetime.datetime | None:
    if text == "latest":
        return None
    try:
        target = datetime.datetime.fromisoformat(re.sub(r" ?UTC$", "Z", text))
    except ValueError:
        sys.exit(f"'{text}' is not a time. Write 'latest', or a time such as '2027-01-31 14:05:00+01'.")
    if not target.tzinfo:
        sys.exit(f"'{text}' needs a time zone, as in '2027-01-31 14:05:00+01' or '2027-01-31 13:05:00 UTC'.")
    if target.timestamp() > time.time():
        sys.exit(f"'{text}' is in the future. It is now {format_time(time.time())}.")
    return target


def describe_gap(start: int, end: int) -> str:
    return f"The archive has a gap: some times between {format_time(start)} and {format_time(end)} cannot be restored."


def describe(archives: dict[str, Any], current: str | None) -> str:
    lines = []
    for name, archive in archives.items():
        times = [format_time(rules.usable_from(backup)) for backup in archive["backup"]]
        span = f"restores from {times[0]}, last base backup at {times[-1]}" if times else "no base backup yet"
        lines.append(f"{name}{' (running)' if name == current else ''}: {repository.read_error(archive) or span}")
        lines += [f"  {describe_gap(*gap)}" for gap in rules.gaps(archive["backup"])]
    return "\n".join(lines) or "The repository is empty."


def list_archives() -> None:
    say(describe(repository.archives(), (production() or {}).get("name")))


def flush_wal() -> bool:
    """A recovery reaches its time only if it finds a later commit. Returns whether the archive has one."""
    with contextlib.suppress(psycopg2.Error):
        query(primary(), "set synchronous_commit = local; select pg_logical_emit_message(true, 'database', 'flush')")
        file, = query(primary(), "select pg_walfile_name(pg_switch_wal() - 1)")
        deadline = time.monotonic() + FLUSH_SECONDS
        while time.monotonic() < deadline:
            if not query(primary(), f"select 1 from pg_ls_archive_statusdir() where name like '%.ready' and left(name, 24) <= '{file}' collate \"C\""):
                report = production()
                return bool(report) and not report["hasGap"]
            time.sleep(1)
    return False


# ---- the separate server ----

def pg_ctl(folder: pathlib.Path, *words: str) -> bool:
    return subprocess.run(["pg_ctl", f"--pgdata={folder}/data", *words], stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode == 0


def discard(folder: pathlib.Path) -> None:
    pg_ctl(folder, "stop", "--mode=immediate")
    shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def locked(folder: pathlib.Path) -> Iterator[None]:
    with open(folder.with_suffix(".lock"), "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("Another restore is running. Try again when it has finished.")
        yield


def require_space(size: int) -> None:
    if (free := shutil.disk_usage(DATA).free) < size:
        sys.exit(f"The restore needs {size >> 20} MB on the disk of {OWN_SERVICE}, which has {free >> 20} MB free.")


def download(folder: pathlib.Path, archive: Any, backup: Any, target: datetime.datetime | None) -> None:
    require_space(backup["info"]["size"] + SPARE_BYTES)
    (folder / "data").mkdir(mode=0o700, parents=True)
    # With "latest", PostgreSQL would stay on an abandoned timeline if one download of a history file failed.
    options = [f"--target-timeline={int(archive['archive'][-1]['max'][:8], 16)}"]
    if target:
        options += ["--type=time", f"--target={target.astimezone(datetime.UTC):%F %T.%f+00}", "--target-exclusive", "--target-action=promote"]
    repository.pgbackrest("restore", f"--stanza={archive['name']}", f"--set={backup['label']}", f"--pg1-path={folder}/data", "--archive-mode=off",
                          f"--tablespace-map-all={folder}/tablespaces", f"--spool-path={folder}/spool", f"--lock-path={folder}/locks", *options)


def replay(folder: pathlib.Path) -> Server | None:
    """Returns None if PostgreSQL gives up."""
    is_copy = folder == COPY
    server = {"host": str(RUN if is_copy else folder), "user": USER}
    settings = {**ISOLATION, "hba_file": f"{folder}/data/pg_hba.conf", "ident_file": f"{folder}/data/pg_ident.conf", "unix_socket_directories": server["host"],
                "default_transaction_read_only": "on" if is_copy else "off"}
    with open(folder / "data/postgresql.auto.conf", "a") as file:
        file.writelines(f"{name} = '{value}'\n" for name, value in settings.items())
    pg_ctl(folder, "start", f"--log={folder}/log")
    while pg_ctl(folder, "status"):
        if subprocess.run(["pg_isready", "--quiet", f"--host={server['host']}", f"--username={USER}", "--dbname=postgres"], check=False).returncode == 0:
            query(server, "select 1")  # fails if the archive has another POSTGRES_USER
            return server
        require_space(SPARE_BYTES // 4)
        time.sleep(1)
    return None


def restore(folder: pathlib.Path, name: str, target: datetime.datetime | None) -> Server:
    """The caller holds the folder's lock. A failure leaves no server behind."""
    archive = repository.archive(name)
    backup = rules.base_backup(archive["backup"], target.timestamp() if target else None)
    if not backup:
        sys.exit(f"The archive {name} has no base backup before that time. 'database archives' lists what can be restored.")
    if not (last_file := archive["archive"][-1]["max"]):
        sys.exit(f"The archive {name} has lost its WAL.")
    discard(folder)
    try:
        say(f"Restoring {name} from its base backup of {format_time(rules.usable_from(backup))}.")
        download(folder, archive, backup, target)
        server = replay(folder)
        log = (folder / "log").read_text(errors="replace")
        commit = re.search(r"last completed transaction was at log time (.*)", log)
        reached = f"The last replayed commit is from {commit[1]}." if commit else "No commit follows the base backup."
        # Without a target, PostgreSQL takes a missing file for the end of the archive.
        if not server or (not target and f'restored log file "{last_file}"' not in log):
            errors = re.findall(r"(?:FATAL|PANIC|ERROR): +(?!the database system is)(\S.*)", log)
            sys.exit(f"The restore has failed: {'; '.join(errors[-2:]) or 'the archive lacks a WAL file'}. {reached}")
        say(reached)
        return server
    except BaseException:
        discard(folder)
        raise


@contextlib.contextmanager
def private_server(folder: pathlib.Path, name: str, target: datetime.datetime | None) -> Iterator[Server]:
    try:
        yield restore(folder, name, target)
    finally:
        discard(folder)


# ---- the commands ----

def recover() -> None:
    parser = argparse.ArgumentParser(prog="database recover", allow_abbrev=False, description="Restore the commits before TIME into a separate server.")
    parser.add_argument("time", metavar="TIME", help="such as '2027-01-31 14:05:00+01', or 'latest'")
    parser.add_argument("--from", dest="source", metavar="ARCHIVE", help="a name from 'database archives' (default: the running database)")
    parser.add_argument("--replace", action="store_true", help="replace production's databases, which stay under other names")
    options = parser.parse_args(sys.argv[2:])
    target = parse_time(options.time)
    archives, current = repository.archives(), (production() or {}).get("name")
    # After the loss of all hosts, the running database is new, and its latest state is not the wanted one.
    name = options.source or (current if target or len(archives) == 1 else None)
    if name not in archives:
        sys.exit(f"Choose an archive with --from=NAME:\n{describe(archives, current)}")
    if name == current and not flush_wal() and not target:
        sys.exit("The archive lacks the primary's latest commits. Give a time instead of 'latest'.")
    if options.replace:
        system_id, = query(primary(), "select system_identifier from pg_control_system()")
        with locked(REPLACEMENT), private_server(REPLACEMENT, name, target) as server:
            # Production's own past must not undo a dropped role or a changed password. A new database needs the roles of its predecessor.
            if name.endswith(f"-{system_id % (1 << 64)}"):
                dumps.create_missing_owners(server)
            else:
                dumps.copy_roles(server)
            dumps.replace_databases(server)
        return
    with locked(COPY):
        restore(COPY, name, target)
    say(f"The read-only copy runs in {OWN_SERVICE} until 'database discard'. Production is unchanged.")


def discard_copy() -> None:
    with locked(COPY):
        discard(COPY)
