"""Mocks of Metronome and Chronos with the routes that `muster import` uses, and a proxy that loses an answer."""
import http.server
import json
import threading
import urllib.parse

from cluster import request


class Server:
    """answer(method, path, body) returns (status, value), or None to close the connection in silence."""

    def __enter__(self):
        owner = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                answer = owner.answer(self.command, self.path, json.loads(body) if body else None)
                if answer is not None:
                    data = (answer[1] if isinstance(answer[1], str) else json.dumps(answer[1])).encode()
                    self.send_response(answer[0])
                    self.send_header("Content-Length", str(len(data)))
                    self.end_headers()
                    self.wfile.write(data)
            do_PUT = do_POST = do_GET

            def log_message(self, *args):
                pass
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *error):
        self.server.shutdown()
        self.server.server_close()


class Forgetful(Server):
    """Passes requests on to a master, and drops the answer to the first POST."""

    def __init__(self, port):
        self.port, self.posts = port, 0

    def answer(self, method, path, body):
        status, _, value = request(self.port, method, path, body)
        self.posts += method == "POST"
        return None if method == "POST" and self.posts == 1 else (status, value)


class Metronome(Server):
    def __init__(self, jobs):
        self.jobs = {job["id"]: job for job in jobs}
        self.on_change = lambda: (200, {})

    def answer(self, method, path, body):
        parts = path.split("/")[3:]
        if path == "/v1/jobs?embed=schedules":
            return 200, list(self.jobs.values())
        if not path.startswith("/v1/jobs/"):
            return 404, "<html>Not Found</html>"
        schedules = self.jobs[parts[0]]["schedules"]
        if method == "GET":
            return 200, schedules
        if parts[1:] != ["schedules", schedules[0]["id"]] or "nextRunAt" in body:
            return 422, {"message": "Object is not valid"}
        schedules[0].update(body)
        return self.on_change()


class Chronos(Server):
    def __init__(self, version, jobs):
        self.base = "/v1/scheduler" if version == 3 else "/scheduler"
        self.jobs = {job["name"]: job for job in jobs}
        self.obeys = True

    def answer(self, method, path, body):
        path, _, name = path.partition("?name=")
        if method == "GET" and path in (f"{self.base}/jobs", f"{self.base}/jobs/search"):
            return 200, [job for job in self.jobs.values() if urllib.parse.unquote(name).lower() in job["name"].lower()]
        if (method, path) != ("POST", f"{self.base}/iso8601"):
            return 404, "<html>Not Found</html>"
        if self.obeys:
            self.jobs[body["name"]] = body
        return 204, ""
