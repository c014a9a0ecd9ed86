"""The web app stores orders, with a connection for each. The worker ships them, and ends when it loses its one connection."""
import contextlib
import ctypes
import http.server
import os
import pathlib
import signal
import socket
import sys
import time

VERSION = pathlib.Path("version").read_text().strip()
PASSWORD = pathlib.Path("/run/secrets/password").read_text().strip()
COMMAND_OK, TUPLES_OK = 1, 2


class Handle(ctypes.c_void_p):
    """ctypes would turn a plain c_void_p into an int."""


pq = ctypes.CDLL("libpq.so.5")
pq.PQconnectdb.restype = pq.PQexec.restype = Handle
pq.PQgetvalue.restype = pq.PQerrorMessage.restype = ctypes.c_char_p


@contextlib.contextmanager
def database():
    """Yields a function that runs a statement and returns its first value."""
    def sql(statement):
        result = pq.PQexec(connection, statement.encode())
        try:
            if pq.PQresultStatus(result) not in (COMMAND_OK, TUPLES_OK):
                raise OSError(pq.PQerrorMessage(connection).decode())
            return pq.PQgetvalue(result, 0, 0).decode() if pq.PQntuples(result) else ""
        finally:
            pq.PQclear(result)
    connection = pq.PQconnectdb(f"host=db user=postgres password={PASSWORD} connect_timeout=30".encode())
    try:
        if pq.PQstatus(connection):
            raise OSError(pq.PQerrorMessage(connection).decode())
        yield sql
    finally:
        pq.PQfinish(connection)


class Shop(http.server.BaseHTTPRequestHandler):
    def answer(self, status, text):
        body = f"{VERSION} {text}".encode()
        self.send_response_only(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def answer_from(self, statement):
        try:
            with database() as sql:
                self.answer(200, sql(statement))
        except OSError as error:
            self.answer(500, error)

    def do_GET(self):
        if self.path == "/health":
            self.answer(200, "healthy")
        else:
            self.answer_from("select string_agg(number::text, ' ') from orders" + (" where is_shipped" if self.path == "/shipped" else ""))

    def do_POST(self):
        table = "odrers" if VERSION == "broken" or pathlib.Path("/broken").exists() else "orders"
        self.answer_from(f"insert into {table} values ({int(self.path.split('/')[-1])}) returning pg_postmaster_start_time()")


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with database() as run:
    run("select pg_advisory_xact_lock(1); create table if not exists orders (number int primary key, is_shipped bool default false)")
    while sys.argv[1] == "worker":
        run("update orders set is_shipped = true where not is_shipped")
        time.sleep(1)
if "DEBUG_PORT" in os.environ:
    debugger = socket.create_server(("", int(os.environ["DEBUG_PORT"])))
time.sleep(max(float(os.environ.get("READY_AT", 0)) - time.time(), 0))
http.server.ThreadingHTTPServer(("", int(os.environ.get("LISTEN_PORT", 8000))), Shop).serve_forever()
