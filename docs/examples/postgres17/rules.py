"""The decisions that stop a primary, delete a copy of the data, or choose what to archive and restore. These functions do no I/O.

`peers` maps the other instances to their /state. An unresponsive instance is missing, and an older image lacks some fields."""
from typing import Any, NamedTuple

SLOW_SECONDS, HUNG_SECONDS, PATIENT_SECONDS = 5, 20, 300
# A full disk must gain much space to count as good again, so that three disks that fill together cause no failover.
FULL_BYTES, SPARE_BYTES = 16 << 20, 128 << 20
DAY_SECONDS = 86400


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


def wal_end(replayed_file: str, xlog: dict[str, Any]) -> int:
    """Patroni may report no position. The name of the 1 MB file then gives one, so that the standby does not pass for empty."""
    start = (int(replayed_file[8:16], 16) << 32) + (int(replayed_file[16:], 16) << 20)
    return max(start, xlog.get("received_location") or 0, xlog.get("replayed_location") or 0)


def may_rebuild(name: str, stuck_at: int, streaming: list[str], peers: dict[str, Any]) -> bool:
    """Whether a stuck standby may delete its data. The other standby must have every commit that this one has confirmed."""
    if name in streaming:
        return False
    if any(peer in streaming for peer in peers):
        return True
    return any((stuck_at, name) < (state["stuckAt"], peer) for peer, state in peers.items() if state.get("stuckAt") is not None)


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
