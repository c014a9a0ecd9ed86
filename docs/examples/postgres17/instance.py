"""The names, files and passwords of an instance, and its connections to PostgreSQL and to the other instances."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import socket
import urllib.request
from typing import Any

import psutil
import psycopg2

OWN_SERVICE = os.environ.get("MARATHON_APP_ID", "db").split("/")[-1]
SERVICE = os.environ.get("POSTGRES_SERVICE", OWN_SERVICE)  # differs in `db-archive`
NAMES = [f"{number}.{SERVICE}" for number in range(3)]
NAME = f"{os.environ.get('MUSTER_INSTANCE_NUMBER')}.{OWN_SERVICE}"
PEERS = [name for name in NAMES if name != NAME]
PATRONI_PORT, SUPERVISOR_PORT = 8008, 8009
ARCHIVE_SLOT = "unarchived_wal"  # see backlog.py

USER, DATABASE = os.environ["POSTGRES_USER"], os.environ["POSTGRES_DB"]
DATA, RUN = pathlib.Path("/data"), pathlib.Path("/run/postgresql")
PGDATA = DATA / "postgres"
Server = dict[str, str]  # libpq's parameters
LOCAL = {"host": str(RUN), "user": USER}


def say(text: str) -> None:
    print(text, flush=True)


def own_address() -> str:
    return next(str(entry.address) for link, entries in psutil.net_if_addrs().items() for entry in entries if link != "lo" and entry.family == socket.AF_INET)


def password(name: str) -> str:
    return pathlib.Path(f"/run/secrets/{name}-password").read_text().rstrip("\n")


def login() -> dict[str, str]:
    """The header with which Patroni and the supervisors accept changes."""
    return {"Authorization": "Basic " + base64.b64encode(f"patroni:{password('patroni')}".encode()).decode()}


def primary() -> Server:
    return {"host": ",".join([NAME, *PEERS] if NAME in NAMES else NAMES), "user": "patroni", "password": password("patroni"), "target_session_attrs": "primary"}


def has_data() -> bool:
    return (PGDATA / "global/pg_control").exists()


def query(server: Server, statement: Any, database: str = "postgres") -> list[Any]:
    """Returns the first column. Several statements are one transaction."""
    with contextlib.closing(psycopg2.connect(**server, dbname=database, connect_timeout=5)) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(statement)
        return [row[0] for row in cursor] if cursor.description else []


def request(name: str, port: int, path: str, body: Any = None, seconds: int = 3, **options: Any) -> Any:
    # Docker may have given the container a proxy for the outside.
    opener = urllib.request.OpenerDirector()
    for handler in urllib.request.HTTPHandler, urllib.request.HTTPErrorProcessor, urllib.request.HTTPDefaultErrorHandler:
        opener.add_handler(handler())
    data = None if body is None else json.dumps(body).encode()
    return opener.open(urllib.request.Request(f"http://{name}:{port}{path}", data, **options), timeout=seconds)


def ask(name: str, port: int, path: str, body: Any = None, **options: Any) -> Any:
    """The JSON of a good answer, or None."""
    try:
        with request(name, port, path, body, **options) as answer:
            return json.load(answer)
    except (OSError, ValueError, http.client.HTTPException):
        return None


def states(names: list[str]) -> dict[str, Any]:
    """What the supervisors say of their volumes. A supervisor that does not answer is left out."""
    return {name: state for name in names if (state := ask(name, SUPERVISOR_PORT, "/state"))}
