"""The container's first process. It starts etcd and then Patroni, stops them in the other order, and ends if one of them does.

It also answers Muster's checks and the other instances. Patroni alone chooses the primary."""
import contextlib
import hmac
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import sys
import threading
import time
from typing import Any

import psutil
import psycopg2

import archiver
import backlog
import dumps
import gate
import repository
import rules
import store
import watchdog
from instance import (LOCAL, NAME, NAMES, PATRONI_PORT, PEERS, PGDATA, SERVICE, SUPERVISOR_PORT, USER,
                      ask, has_data, login, own_address, password, primary, query, request, say, states)

STUCK_SECONDS = 60
ETCD_STOP_SECONDS = 10
ETCD_STALL_SECONDS = 15
# A database that an older image has created gets these too.
ADDED_SETTINGS = {
    # By default, a standby that is 1 MiB behind never takes over. The quorum already protects acknowledged commits, so lag is no reason to refuse.
    "maximum_lag_on_failover": 1 << 62,
    # A primary that cannot reach etcd keeps its role while all other instances confirm it.
    "failsafe_mode": True}
# The store keeps these from the first start on. `patronictl edit-config` changes them.
FIRST_SETTINGS = {
    "ttl": 20, "loop_wait": 1, "retry_timeout": 9, "primary_start_timeout": 30, **ADDED_SETTINGS,
    # A commit waits for either standby, also while there is none.
    "synchronous_mode": "quorum", "synchronous_mode_strict": True,
    "postgresql": {"use_pg_rewind": True, "remove_data_directory_on_rewind_failure": True, "parameters": {
        "wal_retrieve_retry_interval": "250ms", "wal_sender_timeout": "15s", "wal_receiver_timeout": "15s", "max_slot_wal_keep_size": "4GB",
        # These are PostgreSQL's defaults. initdb would shrink them with the log's files.
        "min_wal_size": "80MB", "max_wal_size": "1GB",
        # The clients on a dead host must not keep their locks.
        "tcp_keepalives_idle": 10, "tcp_keepalives_interval": 5, "tcp_keepalives_count": 3}}}


def patroni_command(may_initialize: bool) -> list[str]:
    own = {"username": "patroni", "password": password("patroni")}
    settings = {
        "scope": SERVICE, "name": NAME, "log": {"level": "WARNING"}, "watchdog": {"mode": "off"},
        # Patroni remembers the address of a name for ten minutes, and each container gets a new one. Without the other standby's answer, none takes over.
        "restapi": {"listen": f"0.0.0.0:{PATRONI_PORT}", "connect_address": f"{own_address()}:{PATRONI_PORT}", "authentication": own, "request_queue_size": 128},
        # Patroni asks only its own member, so it never waits for a dead host.
        "etcd3": {"hosts": [f"127.0.0.1:{store.PORT}"], "use_proxies": True},
        "postgresql": {
            "listen": "0.0.0.0:5432", "connect_address": f"{NAME}:5432", "data_dir": str(PGDATA), "pgpass": "/run/postgresql/pgpass",
            "use_unix_socket": True, "use_unix_socket_repl": True, "parameters": {"unix_socket_directories": LOCAL["host"], **archiver.parameters()},
            "authentication": {"superuser": {"username": USER}, "replication": own, "rewind": own}, "basebackup": {"checkpoint": "fast"},
            # md5 means SCRAM, except for a role that has come from a dump with an old hash.
            "pg_hba": ["local all all trust", "local replication all trust", "host all all all md5", "host replication patroni all scram-sha-256"]}}
    if may_initialize:
        # After a promotion, a standby fetches the log's current file again, up to twice, and commits wait for that. So the files are small.
        settings["bootstrap"] = {"dcs": FIRST_SETTINGS, "initdb": ["data-checksums", {"wal-segsize": "1"}], "post_bootstrap": "sh -c 'database initialize'"}
    path = pathlib.Path(os.environ["PATRONICTL_CONFIG_FILE"])
    path.write_text(json.dumps(settings, ensure_ascii=False))
    return [sys.executable, "/opt/database/run_patroni.py", str(path)]


def add_settings() -> bool:
    """Add the settings that the store lacks, and keep the values that a user has set. Returns whether the store has them all.

    Standbys do this too, because the limit on the lag may be the reason why there is no primary."""
    stored = ask("127.0.0.1", PATRONI_PORT, "/config")
    if not stored:
        return False
    missing = {key: value for key, value in ADDED_SETTINGS.items() if key not in stored}
    return not missing or bool(ask("127.0.0.1", PATRONI_PORT, "/config", missing, method="PATCH", headers=login()))


def has_standby(status: dict[str, Any]) -> bool:
    return any(row["sync_state"] in ("quorum", "sync") for row in status.get("replication", []))


def replayed_file() -> str | None:
    """The file of the log that PostgreSQL replays or waits for. Its title tells that even while it takes no connections."""
    titles = (" ".join(process.info["cmdline"] or []) for process in psutil.process_iter(["cmdline"]))
    return next((found[1] for title in titles if (found := re.search(r"startup .*\b([0-9A-F]{24})\b", title))), None)


def find_source() -> rules.Source | None:
    for peer in PEERS:
        status = ask(peer, PATRONI_PORT, "/primary") or {}
        if status.get("timeline") and (position := status.get("xlog", {}).get("location")):
            return rules.Source(peer, status["timeline"], position)
    return None


class Supervisor:
    def __init__(self) -> None:
        self.children: dict[str, int] = {}  # name -> process id
        self.fault: str | None = "starts"  # None: healthy
        self.is_stopping = False
        self.has_set_password = False
        self.position: str | None = None
        self.position_since = 0.0
        self.term: tuple[str, int] | None = None  # the primary since then, and its timeline
        self.source: rules.Source | None = None  # set while this standby cannot catch up
        self.stuck_at: list[int] | None = None
        self.store_seen_at = time.monotonic()
        self.watchdog = watchdog.Watchdog()
        self.archiver = archiver.Archiver()
        self.backlog = backlog.Backlog()
        self.synchronous_term: tuple[Any, Any] | None = None

    def tell(self, fault: str | None) -> None:
        if fault != self.fault:
            say(f"{NAME} {fault or 'is healthy'}")
        self.fault = fault
        self.end_if_due()

    def start(self, name: str, command: list[str]) -> None:
        self.children[name] = os.posix_spawnp(command[0], command, os.environ)

    def end_if_due(self) -> None:
        if self.watchdog.is_fenced:
            self.children.clear()
        if self.is_stopping:
            self.stop()
        # The first process also inherits PostgreSQL's processes.
        while self.children and not self.watchdog.is_fenced and (ended := os.waitpid(-1, os.WNOHANG))[0]:
            self.archiver.note_exit(*ended)
            for name in self.children:
                if self.children[name] == ended[0] and not self.watchdog.is_fenced:
                    sys.exit(f"{name} has ended")

    def stop_child(self, name: str) -> None:
        if name in self.children:
            os.kill(self.children[name], signal.SIGTERM)
            while os.wait()[0] != self.children[name]:
                pass

    def stop(self) -> None:
        self.fault = "stops"
        was_primary = ask("127.0.0.1", PATRONI_PORT, "/primary")
        self.stop_child("patroni")
        # An election in the store would delay that of the next primary.
        deadline = time.monotonic() + 5
        while was_primary and time.monotonic() < deadline and not any(ask(peer, SUPERVISOR_PORT, "/primary") for peer in PEERS):
            time.sleep(0.2)
        # Without a majority, etcd may not end for many minutes. Its files survive a kill.
        if "etcd" in self.children:
            signal.signal(signal.SIGALRM, lambda *_: os.kill(self.children["etcd"], signal.SIGKILL))
            signal.alarm(ETCD_STOP_SECONDS)
        self.stop_child("etcd")
        signal.alarm(0)
        dumps.tidy()
        sys.exit(0)

    def is_first_database(self) -> bool:
        """A new store does not know that another instance has data."""
        while not has_data():
            known = states(PEERS)
            if any(state["hasData"] for state in known.values()):
                break
            if len(known) == len(PEERS):
                return True
            self.tell("waits for the other instances, which may have data")
            time.sleep(1)
        return False

    def note_progress(self, status: dict[str, Any]) -> None:
        """Only the time under one primary counts, because no standby advances during an outage."""
        position, source = replayed_file(), find_source()
        term = (source.name, source.timeline) if source else None
        if position is None or term is None or (position, term) != (self.position, self.term):
            self.reset_progress()
            self.position, self.term, self.position_since = position, term, time.monotonic()
        elif time.monotonic() - self.position_since > STUCK_SECONDS:
            self.source, self.stuck_at = self.source or source, rules.wal_end(status)

    def reset_progress(self) -> None:
        self.position = self.source = self.stuck_at = None

    def rebuild(self, source: rules.Source) -> str:
        """The primary has deleted the WAL that this standby needs, and Patroni would wait for ever. Returns the fault."""
        server = {**primary(), "host": source.name}
        flushed, = query(server, "select json_object_agg(application_name, coalesce(flush_lsn - '0/0', 0)) from pg_stat_replication where state = 'streaming'")
        if not rules.may_rebuild(NAME, self.stuck_at, source, flushed or {}, states(PEERS)):
            return f"cannot catch up, and keeps its data until both other instances have its commits. To rebuild it now, run 'patronictl reinit --force {SERVICE} {NAME}'"
        # Such a slot would never keep the log again. Patroni makes a new one.
        query(server, "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_type = 'physical' and wal_status = 'lost'")
        self.reset_progress()
        request("127.0.0.1", PATRONI_PORT, "/reinitialize", {}, headers=login()).close()
        return "cannot catch up, and copies the primary's data"

    def holds_role(self) -> bool:
        """Patroni 4.0 lets a first or lone primary commit by itself until a standby has come, even in strict mode. So clients must wait for that."""
        if self.watchdog.is_fenced:
            return False
        status = ask("127.0.0.1", PATRONI_PORT, "/primary") or {}
        if status.get("role") != "primary":
            return False
        term = status.get("postmaster_start_time"), status.get("timeline")
        if has_standby(status):
            self.synchronous_term = term
        return term == self.synchronous_term

    def look(self) -> str | None:
        """Returns the fault. Planned work stops an instance while the others are healthy, so a healthy standby must be able to take over."""
        status = ask("127.0.0.1", PATRONI_PORT, "/patroni") or {}
        self.watchdog.observe(status)
        if status.get("role") == "primary" and status["state"] == "running":
            self.reset_progress()
            if not self.has_set_password:
                dumps.set_password(LOCAL, USER, "postgres")
                self.has_set_password = True
            self.archiver.start_if_due(status.get("timeline"))
            return None if has_standby(status) else "is the primary, but writes wait for a standby"
        self.has_set_password = False
        if status.get("replication_state") == "streaming":
            # A stuck standby streams for a moment at each try, so only its place in the quorum proves progress.
            if not status.get("quorum_standby"):
                return "catches up with the primary"
            self.reset_progress()
            return None
        self.note_progress(status)
        if self.source:
            return self.rebuild(self.source)
        return f"follows no primary (PostgreSQL: {status.get('state', 'not started')})"

    def store_fault(self) -> str | None:
        """While this member is stalled, stopping another instance would cost the majority."""
        if store.has_majority("127.0.0.1"):
            self.store_seen_at = time.monotonic()
        return "gets no response from etcd" if time.monotonic() - self.store_seen_at > ETCD_STALL_SECONDS else None

    def state(self) -> dict[str, Any]:
        return {"hasStore": store.FORMED.exists(), "hasData": has_data(), "restored": dumps.restored_times(), "stuckPosition": self.stuck_at,
                "hasGoodDisk": self.watchdog.has_good_disk(), "wasFenced": self.watchdog.disk().was_fenced, "archivedTo": self.backlog.archived}

    def restart_after_fence(self) -> None:
        self.tell(f"has stopped PostgreSQL so that a standby takes over, because it {self.watchdog.fault() or 'could not write to its disk'}")
        with contextlib.suppress(OSError):
            dumps.tidy()
        while self.watchdog.fault():
            time.sleep(0.2)
            self.end_if_due()
        watchdog.FENCED.touch()
        sys.exit("The disk works again, so this instance restarts.")

    def run(self) -> None:
        self.watchdog.start()
        # A primary that restarts again and again on a full disk would renew its lease each time.
        while self.watchdog.error and rules.others_can_serve(states(PEERS)):
            self.tell(self.watchdog.fault())
            time.sleep(1)
        gate.open_port(store.PORT)
        gate.open_port(store.PEER_PORT)
        self.start("etcd", store.command(self.tell))
        while not store.has_majority("127.0.0.1"):
            self.tell("waits for a majority of the store")
            time.sleep(0.2)
        store.FORMED.touch()
        self.start("patroni", patroni_command(self.is_first_database()))
        if repository.URL:
            threading.Thread(target=self.backlog.run, daemon=True).start()
        has_settings = False
        while not self.watchdog.is_fenced:
            has_settings = has_settings or add_settings()
            try:
                fault = self.look()
            except (OSError, psycopg2.Error) as error:
                fault = f"cannot ask PostgreSQL: {error}"
            self.tell(self.watchdog.fault() or self.store_fault() or fault)
            for _ in range(10):
                time.sleep(0.1)
                self.end_if_due()
        self.restart_after_fence()


class Requests(http.server.BaseHTTPRequestHandler):
    supervisor: Supervisor
    timeout = 600

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # checks hang up early
            super().handle()

    def answer(self, status: int, value: Any) -> None:
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())

    def is_authorized(self, path: str) -> bool:
        is_allowed = self.path == path and hmac.compare_digest(self.headers.get("Authorization", "").encode(), login()["Authorization"].encode())
        if not is_allowed:
            self.answer(403, "forbidden")
        return is_allowed

    def do_GET(self) -> None:
        if self.path == "/health":
            # A hung disk may block the supervisor's loop.
            fault = self.supervisor.watchdog.fault() or self.supervisor.fault
            self.answer(503 if fault else 200, fault)
        elif self.path == "/primary":
            holds = self.supervisor.holds_role()
            self.answer(200 if holds else 503, holds)
        elif self.path == "/state":
            self.answer(200, self.supervisor.state())
        elif self.path == "/archive":
            if self.is_authorized("/archive"):
                self.answer(200, self.supervisor.archiver.report() if self.supervisor.holds_role() else None)
        elif self.is_authorized("/restored"):
            with dumps.RESTORED.open("rb") as file:
                self.send_response_only(200)
                self.end_headers()
                shutil.copyfileobj(file, self.wfile)

    def do_DELETE(self) -> None:
        if self.is_authorized("/restored"):
            dumps.RESTORED.unlink(missing_ok=True)
            self.answer(200, "deleted")


def run() -> None:
    if NAME not in NAMES:
        sys.exit("This service needs Muster, and exactly three instances.")
    if not password("postgres") or not password("patroni") or USER == "patroni":
        sys.exit("POSTGRES_PASSWORD and PATRONI_PASSWORD must not be empty, and POSTGRES_USER must not be 'patroni'.")
    os.umask(0o077)
    if repository.URL:
        repository.configure()
    dumps.tidy()
    # After a restart of the container, the process id in these files may be that of another process.
    for lock in PGDATA / "postmaster.pid", pathlib.Path(LOCAL["host"], ".s.PGSQL.5432.lock"):
        lock.unlink(missing_ok=True)
    server = http.server.ThreadingHTTPServer(("", SUPERVISOR_PORT), Requests)
    server.socket.listen(128)  # each host checks the role
    Requests.supervisor = Supervisor()
    signal.signal(signal.SIGTERM, lambda *_: setattr(Requests.supervisor, "is_stopping", True))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    Requests.supervisor.run()
