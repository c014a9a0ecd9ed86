"""The decisions that stop a primary or delete a copy of the data. These functions do no I/O.

`peers` maps the other instances to their /state. An unresponsive instance is missing, and an older image lacks some fields."""
from typing import Any, NamedTuple

SLOW_SECONDS, HUNG_SECONDS, PATIENT_SECONDS = 5, 20, 300
# A full disk must gain much space to count as good again, so that three disks that fill together cause no failover.
FULL_BYTES, SPARE_BYTES = 16 << 20, 128 << 20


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


def may_rebuild(name: str, stuck_at: int, streaming: list[str], peers: dict[str, Any]) -> bool:
    """Whether a stuck standby may delete its data. The other standby must have every commit that this one has confirmed."""
    if name in streaming:
        return False
    if any(peer in streaming for peer in peers):
        return True
    return any((stuck_at, name) < (state["stuckAt"], peer) for peer, state in peers.items() if state.get("stuckAt") is not None)
