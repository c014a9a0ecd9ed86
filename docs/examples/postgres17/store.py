"""This instance's member of etcd, in which Patroni keeps the primary's lease.

A member that has lost its disk has forgotten its votes, so it must come back under a new id. And two such members must not found a second store
while the first one is only out of reach. So a new store needs the word of all three instances."""
import os
import shutil
import signal
import sys
import time
from collections.abc import Callable

from instance import DATA, NAME, NAMES, PEERS, ask, has_data, say, states

PORT, PEER_PORT = 2379, 2380
FOLDER = DATA / "etcd"
FORMED = FOLDER / "formed"  # this member has been part of a majority
DISCARD = DATA / "discard-etcd"


def peer_url(name: str) -> str:
    return f"http://{name}:{PEER_PORT}"


def has_majority(name: str) -> bool:
    return ask(name, PORT, "/v3/kv/range", {"key": "AA=="}) is not None


def enter_through(peer: str) -> str | None:
    """Returns etcd's --initial-cluster-state, or None if the store cannot take this member now."""
    listed = has_majority(peer) and ask(peer, PORT, "/v3/cluster/member/list", {})
    if not listed:
        return None
    own = next((member for member in listed["members"] if member["peerURLs"] == [peer_url(NAME)]), None)
    # A member publishes its clientURLs at its first start. Only a founder has a name before that.
    if own and "clientURLs" not in own:
        return "new" if "name" in own else "existing"
    if own and not ask(peer, PORT, "/v3/cluster/member/remove", {"ID": own["ID"]}):
        return None
    return "existing" if ask(peer, PORT, "/v3/cluster/member/add", {"peerURLs": [peer_url(NAME)]}) else None


def enter(tell: Callable[[str], None]) -> str:
    while not (FOLDER / "member/wal").exists():
        known = states(PEERS)
        members = [peer for peer, state in known.items() if state["hasStore"]]
        if len(known) == len(PEERS) and not members:
            return "new"
        for peer in members:
            if state := enter_through(peer):
                return state
        if len(known) < len(PEERS):
            tell(f"waits for {' and '.join(peer for peer in PEERS if peer not in known)}")
        else:
            tell(f"waits for a majority of the store. If two disks are lost, run 'database survive' in {members[0]}")
        time.sleep(1)
    return "existing"


def command(tell: Callable[[str], None]) -> list[str]:
    """Wait until this member may start. tell() gets the reason for each wait."""
    if DISCARD.exists():
        shutil.rmtree(FOLDER, ignore_errors=True)
        DISCARD.unlink()
    return ["etcd", f"--name={NAME}", f"--data-dir={FOLDER}", "--log-level=error", "--auto-compaction-retention=1h", "--snapshot-count=10000",
            f"--listen-peer-urls={peer_url('127.0.0.1')}", f"--initial-advertise-peer-urls={peer_url(NAME)}",
            f"--listen-client-urls=http://127.0.0.1:{PORT}", f"--advertise-client-urls=http://{NAME}:{PORT}",
            "--initial-cluster=" + ",".join(f"{name}={peer_url(name)}" for name in NAMES), f"--initial-cluster-state={enter(tell)}"]


def survive() -> None:
    empty = [peer for peer, state in states(PEERS).items() if not state["hasStore"] and not state["hasData"]]
    if empty != PEERS or not has_data():
        sys.exit("Nothing has changed. This instance must have the data, and both others must run with empty volumes.")
    DISCARD.touch()
    say("This instance restarts as the primary. If it was a standby, it may lack the last writes.")
    os.kill(1, signal.SIGTERM)
