"""The web service queues orders in Redis. The worker writes each into PostgreSQL and into a receipt. Both end if a server is not up."""
import http.server
import pathlib
import subprocess
import sys


def ask(*words):
    return subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def sql(statement):
    return ask("psql", "-XAtq", "-h", "db", "-U", "postgres", "-c", statement)


def queue(*words):
    return ask("redis-cli", "-h", "queue", *words)


class Shop(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/add":
            queue("rpush", "orders", queue("incr", "count"))
        counts = queue("get", "count") or 0, sql("select count(*) from orders"), len(list(pathlib.Path("/receipts").iterdir()))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"{pathlib.Path('version').read_text().strip()} {min(map(int, counts))}".encode())


queue("ping")
sql("create table if not exists orders (number int)" if sys.argv[1] == "worker" else "select 1")
if sys.argv[1] == "web":
    server = http.server.ThreadingHTTPServer(("", 8000), Shop)
    pathlib.Path("/tmp/connected").touch()
    server.serve_forever()
pathlib.Path("/tmp/connected").touch()
while True:
    number = int(queue("blpop", "orders", "0").split()[1])
    sql(f"insert into orders values ({number})")
    pathlib.Path(f"/receipts/{number}").touch()
