"""Keeps unarchived WAL on every instance, so that the next primary can upload it.

Each instance has a local replication slot, and advances it to the position that the primary has archived."""
import shutil
import time

import psycopg2

import archiver
import rules
from instance import ARCHIVE_SLOT, DATA, LOCAL, PEERS, query, states

INTERVAL_SECONDS = 5
OWN_SLOT = f"from pg_replication_slots where slot_name = '{ARCHIVE_SLOT}'"


def archived_position() -> int | None:
    """A new primary does not know the position until it has queued the files that its predecessor left."""
    current, = query(LOCAL, "select pg_walfile_name(pg_current_wal_lsn())")
    if not archiver.OPENED.exists() or archiver.OPENED.read_text() != current[:8]:
        return None
    return min(map(rules.wal_position, [current, *archiver.waiting_wal()]))


def advance_slot(archived: int) -> None:
    # PostgreSQL invalidates a slot that exceeds max_slot_wal_keep_size.
    query(LOCAL, f"""select pg_drop_replication_slot(slot_name) {OWN_SLOT} and wal_status = 'lost';
                     select pg_create_physical_replication_slot('{ARCHIVE_SLOT}', true) where not exists (select {OWN_SLOT})""")
    end, = query(LOCAL, "select case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end - '0/0'")
    target = f"'0/0'::pg_lsn + {rules.keep_wal_from(archived, int(end), shutil.disk_usage(DATA).free)}"
    query(LOCAL, f"select pg_replication_slot_advance(slot_name, {target}) {OWN_SLOT} and restart_lsn < {target}")


class Backlog:
    def __init__(self) -> None:
        self.archived: int | None = None  # only on the primary

    def step(self) -> None:
        if query(LOCAL, "select pg_is_in_recovery()")[0]:
            self.archived = None
            advance_slot(min((state["archivedTo"] for state in states(PEERS).values() if state.get("archivedTo")), default=0))
        else:
            self.archived = archived_position()
            advance_slot(self.archived or 0)

    def run(self) -> None:
        while True:
            try:
                self.step()
            except (OSError, psycopg2.Error):  # the health check reports a server that is down
                self.archived = None
            time.sleep(INTERVAL_SECONDS)
