"""The decisions that stop a primary, delete a copy of the data, or choose what to archive and restore. These functions do no I/O.

`peers` maps the other instances to their /state. An unresponsive instance is missing, and an older image lacks some fields."""
import itertools
from typing import Any, NamedTuple

SLOW_SECONDS, HUNG_SECONDS, PATIENT_SECONDS = 5, 20, 300
# A full disk must gain much space to count as good again, so that three disks that fill together cause no failover.
FULL_BYTES, SPARE_BYTES = 16 << 20, 128 << 20
DAY_SECONDS = 86400
WAL_FILE_BYTES = 1 << 20
MISSING_WAL = "missing-wal"  # an annotation of each base backup: the number of files missing since the previous one


class Disk(NamedTuple):
    unwritable_seconds: float  # since the last test write that succeeded
    error: str | None  # of the last test write that returned
    idle_seconds: float  # since PostgreSQL last flushed WAL
    was_fenced: bool  # recently


def others_can_serve(peers: dict[str, Any]) -> bool:
    """A failover needs both: one as the primary, and one to confirm its commits."""
    return len(peers) == 2 and all(state["hasData"] and state.get("hasGoodDisk", True) for state in peers.values())


def must_fence(disk: Disk, peers: dict[str, Any]) -> bool:
    if not others_can_serve(peers):
        return False
    if disk.error:
        return disk.unwritable_seconds > HUNG_SECONDS
    # If the stalls follow the primary from host to host, the load causes them, and another failover does not help.
    fenced = disk.was_fenced + sum(bool(state.get("wasFenced")) for state in peers.values())
    return min(disk.unwritable_seconds, disk.idle_seconds) > (PATIENT_SECONDS if fenced >= 2 else HUNG_SECONDS)


def wal_end(status: dict[str, Any]) -> list[int] | None:
    """A standby's timeline and WAL position, from Patroni's status. An estimate could make the standby with more WAL delete its data."""
    xlog = status.get("xlog", {})
    if not status.get("timeline") or not xlog.get("replayed_location") or xlog.get("paused"):
        return None
    return [status["timeline"], max(xlog.get("received_location") or 0, xlog["replayed_location"])]


class Source(NamedTuple):
    """The primary, as a stuck standby sees it."""
    name: str
    timeline: int
    position: int  # of its WAL, at a time when the standby was already stuck


def may_rebuild(name: str, stuck_at: list[int] | None, source: Source, flushed: dict[str, int], peers: dict[str, Any]) -> bool:
    """Whether a stuck standby may delete its data. Both other instances must have every commit that it has confirmed, on working disks.

    `flushed` has the position that each streaming standby has confirmed to the primary."""
    if name in flushed or not others_can_serve(peers):
        return False
    other, = peers.keys() - {source.name}
    if other in flushed:
        return flushed[other] >= source.position
    other_at = peers[other].get("stuckPosition")
    if not stuck_at or not other_at:
        return False
    # Any other timeline may be an abandoned branch, which lacks commits however long it is.
    return other_at[0] in (stuck_at[0], source.timeline) and (stuck_at, name) < (other_at, other)


# ---- the archive. `backups` is the list of `pgbackrest info`, oldest first ----

def due_backup(backups: list[Any], timeline: str, has_gap: bool, now: float) -> str | None:
    """A backup follows each failover, because the former primary may have taken unarchived WAL with it."""
    if not any(backup["type"] == "full" and now - backup["timestamp"]["stop"] < 7 * DAY_SECONDS for backup in backups):
        return "full"
    last = backups[-1]
    if has_gap or not last["archive"]["start"].startswith(timeline) or now - last["timestamp"]["stop"] > DAY_SECONDS:
        return "diff"
    return None


def usable_from(backup: Any) -> int:
    """pgBackRest rounds the end of a backup down."""
    return int(backup["timestamp"]["stop"]) + 1


def base_backup(backups: list[Any], target: float | None) -> Any:
    return next((backup for backup in reversed(backups) if target is None or usable_from(backup) <= target), None)


def inherited_wal(done: list[str], local: list[str], start: str) -> list[str]:
    """The complete WAL files from `start` on. A name has 8 digits for the timeline, and 16 for the position.

    The file in which a timeline ends is incomplete, and the next timeline has its content."""
    first = {name[:8]: name[8:] for name in sorted(local, reverse=True) if len(name) == 24}
    return [name for name in done if len(name) == 24 and name >= start
            and not any(timeline > name[:8] and position <= name[8:] for timeline, position in first.items())]


def wal_position(name: str) -> int:
    return (int(name[8:16], 16) << 32) + int(name[16:], 16) * WAL_FILE_BYTES


def keep_wal_from(archived: int, end: int, free_bytes: int) -> int:
    """As in pgbackrest-push.sh, a gap in the archive is better than a full disk."""
    return min(end, max(archived, end - free_bytes // 2))


def count_missing_wal(stored: list[str], first: str, last: str) -> int:
    positions = set(map(wal_position, inherited_wal(stored, stored, first)))
    return sum(position not in positions for position in range(wal_position(first), wal_position(last), WAL_FILE_BYTES))


def gaps(backups: list[Any]) -> list[tuple[int, int]]:
    """The times of each two consecutive base backups between which WAL is missing."""
    return [(usable_from(earlier), usable_from(later)) for earlier, later in itertools.pairwise(backups)
            if later.get("annotation", {}).get(MISSING_WAL, "0") != "0"]
