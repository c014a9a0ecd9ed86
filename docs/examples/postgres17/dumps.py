"""Writes, proves and loads the output of pg_dumpall, and fills a new database."""
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any, BinaryIO

import psycopg2
from psycopg2.sql import SQL, Identifier, Literal

from instance import DATA, DATABASE, LOCAL, NAMES, SUPERVISOR_PORT, USER, Server, ask, login, password, primary, query, request, say, states

DUMP = DATA / "dump/all.sql"
OWN_STAMP = DATA / "dump.stamp"  # tells this instance's dump from a restored one
RESTORED = DATA / "restored.sql"
SCRATCH = DATA / "scratch"
STAGED = re.compile(r"loading_\d{8}_\d{6}_\d+")
LAST_LINE = b"-- PostgreSQL database cluster dump complete"
PSQL = "psql", "--no-psqlrc", "--quiet", "--output=/dev/null"


def variables(server: Server, database: str = "postgres") -> dict[str, str]:
    return {**os.environ, "PGDATABASE": database, **{"PG" + key.upper().replace("_", ""): value for key, value in server.items()}}


def named(statement: str, *names: str) -> Any:
    return SQL(statement).format(*map(Identifier, names))


def set_password(server: Server, role: str, secret: str) -> None:
    # A new primary may have no standby yet. A failed statement must not bring the password into the log.
    query(server, named("set synchronous_commit = local; set log_min_error_statement = panic; alter role {} superuser login password ", role) + Literal(password(secret)))


def set_logins(server: Server) -> None:
    if not query(server, "select 1 from pg_roles where rolname = 'patroni'"):
        query(server, "create role patroni replication")
    set_password(server, "patroni", "patroni")
    set_password(server, USER, "postgres")


def databases(server: Server) -> list[str]:
    return query(server, "select datname from pg_database where datallowconn order by 1")


# ---- the files ----

def stamp() -> str:
    return f"{DUMP.stat().st_ino} {DUMP.stat().st_ctime_ns}"


def tidy() -> None:
    """Call this while no command runs. It puts a restored dump where the next backup does not overwrite it."""
    shutil.rmtree(SCRATCH, ignore_errors=True)
    if DUMP.exists() and OWN_STAMP.exists() and OWN_STAMP.read_text() == stamp():
        DUMP.unlink()
    elif DUMP.exists():
        DUMP.rename(RESTORED)


def restored_times() -> dict[str, float] | None:
    return {"arrived": RESTORED.stat().st_ctime, "written": RESTORED.stat().st_mtime} if RESTORED.exists() else None


@contextlib.contextmanager
def scratch_folder() -> Iterator[pathlib.Path]:
    SCRATCH.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=SCRATCH) as folder:
        yield pathlib.Path(folder)


def dump() -> None:
    DUMP.parent.mkdir(exist_ok=True)
    DUMP.unlink(missing_ok=True)
    with scratch_folder() as folder:
        subprocess.run(["pg_dumpall", f"--file={folder}/part"], env=variables({**LOCAL, "target_session_attrs": "primary"}), check=True)
        (folder / "part").rename(DUMP)
    OWN_STAMP.write_text(stamp())


# ---- reading a dump ----

def replay(path: pathlib.Path, server: Server) -> None:
    """Every dump creates a role that exists. Any other error is a failure."""
    with path.open("rb") as file:
        file.seek(max(0, path.stat().st_size - 500))
        if LAST_LINE not in file.read():
            sys.exit("This is not the complete output of pg_dumpall.")
    done = subprocess.run([*PSQL, f"--file={path}"], env=variables(server), stderr=subprocess.PIPE, text=True, errors="replace", check=False)
    errors = [line for line in done.stderr.splitlines() if re.search(r'(ERROR|FATAL|error): (?! role ".*" already exists$)', line)]
    if errors or done.returncode:
        sys.exit("\n".join(["The dump cannot be loaded:", *errors[:10]]))


@contextlib.contextmanager
def scratch_server(path: pathlib.Path) -> Iterator[Server]:
    """Yields a private server that has loaded the dump."""
    with scratch_folder() as folder:
        def call(*words: str) -> None:
            subprocess.run([*words, f"--pgdata={folder}/data"], stdout=subprocess.DEVNULL, check=True)
        call("initdb", "--no-sync", "--auth=trust", f"--username={USER}")
        call("pg_ctl", "start", f"--log={folder}/log", f"--options=-k {folder} -h '' -c fsync=off -c autovacuum=off -c max_locks_per_transaction=1024")
        try:
            server = {"host": str(folder), "user": USER}
            replay(path, server)
            yield server
        finally:
            call("pg_ctl", "stop", "--mode=immediate")


def check_content(server: Server) -> None:
    check = os.environ.get("POSTGRES_BACKUP_CHECK")
    if check and query(server, check, database=DATABASE) != [True]:
        sys.exit(f"POSTGRES_BACKUP_CHECK is not true in the backup: {check}")
    if not any(query(server, "select 1 from pg_stat_user_tables where pg_relation_size(relid) > 0", database=name) for name in databases(server)):
        sys.exit("No table in the backup has a row.")


def verify() -> None:
    with scratch_server(DUMP) as server:
        check_content(server)
    say("The backup loads, and has data.")


def initialize() -> None:
    """Patroni calls this once, before the first primary gets traffic."""
    if RESTORED.exists():
        replay(RESTORED, LOCAL)
    else:
        if DATABASE not in databases(LOCAL):
            query(LOCAL, named("create database {}", DATABASE))
        for path in sorted(pathlib.Path("/docker-entrypoint-initdb.d").glob("*")):
            if path.suffix not in (".sql", ".sh"):
                sys.exit(f"{path} must end with .sql or .sh.")
            subprocess.run(["bash", "-e", str(path)] if path.suffix == ".sh" else [*PSQL, "--set=ON_ERROR_STOP=1", f"--file={path}"], env=variables(LOCAL, DATABASE), check=True)
    set_logins(LOCAL)


# ---- replacing the databases ----

def copy_roles(server: Server) -> None:
    set_logins(server)
    with scratch_folder() as folder:
        subprocess.run(["pg_dumpall", "--globals-only", f"--file={folder}/roles.sql"], env=variables(server), check=True)
        replay(folder / "roles.sql", primary())


def create_missing_owners(server: Server) -> None:
    """A database loads only if the roles in its owners, grants and settings exist. Nobody can use the roles that this creates."""
    needed = query(server, """
        with copied as (select oid from pg_database where datallowconn)
        select rolname from pg_roles
        where oid in (select refobjid from pg_shdepend where dbid in (table copied) or (classid = 'pg_database'::regclass and objid in (table copied)))
           or oid in (select setrole from pg_db_role_setting where setdatabase in (table copied))""")
    for role in sorted(set(needed) - set(query(primary(), "select rolname from pg_roles"))):
        query(primary(), named("create role {} nologin", role))
        say(f"The restored data refers to the dropped role {role}. It was created with NOLOGIN, and without a password or memberships.")


def copy_database(source: Server, name: str) -> None:
    # libpq does not try the next host if a standby lacks the new database.
    target = {**primary(), "host": query(primary(), "select host(inet_server_addr())")[0]}
    with subprocess.Popen(["pg_dump", "--create"], env=variables(source, name), stdout=subprocess.PIPE) as reader:
        subprocess.run([*PSQL, "--set=ON_ERROR_STOP=1"], env=variables(target), stdin=reader.stdout, check=True)
    if reader.returncode:
        sys.exit("pg_dump has failed. No database was replaced.")
    query(target, "analyze", database=name)


def exchange(staged: dict[str, str], kept: dict[str, str]) -> None:
    """Rename all databases in one transaction. Both arguments map the real names to others."""
    steps = []
    for name in staged:
        if name in kept:
            steps += [SQL("select pg_stat_clear_snapshot(); select pg_terminate_backend(pid) from pg_stat_activity where datname = ") + Literal(name),
                      named("alter database {0} rename to {1}; alter database {1} allow_connections false", name, kept[name])]
        steps.append(named("alter database {} rename to {}", staged[name], name))
    for _ in range(10):
        # A client may connect between the two statements.
        with contextlib.suppress(psycopg2.errors.ObjectInUse):
            query(primary(), SQL("; ").join(steps), database="template1")
            return
    sys.exit("Clients keep connecting, so no database was replaced. Stop them, and try again.")


def replace_databases(server: Server) -> None:
    """Copy the databases of a private server to the primary. They are renamed there first, so that they arrive under other names, with all their settings."""
    now = time.strftime("%Y%m%d_%H%M%S", time.gmtime())
    staged = {name: f"loading_{now}_{number}" for number, name in enumerate(databases(server)) if name != "template1" and not STAGED.fullmatch(name)}
    for name in filter(STAGED.fullmatch, databases(primary())):  # from an interrupted load
        query(primary(), named("drop database {} with (force)", name))
    for name in staged:
        query(server, named("alter database {} rename to {}", name, staged[name]), database="template1")
        copy_database(server, staged[name])
    kept = {name: f"before_{now}_{name}" for name in databases(primary()) if name in staged}
    exchange(staged, kept)
    say(f"Loaded: {', '.join(staged)}. The replaced data stays until you drop these databases: {', '.join(kept.values())}.")


def load(source: BinaryIO) -> None:
    """The dump passes a scratch server, so a bad one changes nothing."""
    with scratch_folder() as folder:
        with open(folder / "all.sql", "wb") as file:
            shutil.copyfileobj(source, file)
        with scratch_server(folder / "all.sql") as server:
            copy_roles(server)
            replace_databases(server)


def load_input() -> None:
    if sys.stdin.isatty():
        sys.exit("Give the output of pg_dumpall as the input: database load <FILE")
    load(sys.stdin.buffer)


def restore() -> None:
    # The instance with the dump has just been restarted.
    deadline = time.monotonic() + 20
    while len(known := states(NAMES)) < len(NAMES) and time.monotonic() < deadline:
        time.sleep(1)
    found = {name: state["restored"] for name, state in known.items() if state["restored"]}
    if not found:
        sys.exit("No instance has a restored dump. First run 'muster volume restore APP --backup=latest'.")
    last = max(found, key=lambda name: float(found[name]["arrived"]))
    say(f"Loading the dump of {time.strftime('%F %T', time.gmtime(found[last]['written']))} UTC.")
    with request(last, SUPERVISOR_PORT, "/restored", seconds=60, headers=login()) as source:
        load(source)
    for name in found:
        ask(name, SUPERVISOR_PORT, "/restored", method="DELETE", headers=login())
