"""A mock of Marathon with the app /web, for tests of migrations. Like Marathon, it leaves out empty members and refuses changes during a deployment.

Tasks do not run, they only have states. Killed tasks look healthy for a while, as they do in Marathon during their grace period."""
import http.server
import itertools
import json
import threading
import urllib.parse

LONG_AGO = "2019-01-01T00:00:00.000Z"


class Marathon:
    def __init__(self, definition):
        self.app = {"id": "/web", "version": LONG_AGO, "versionInfo": {"lastConfigChangeAt": LONG_AGO}, **definition}
        self.numbers = itertools.count()
        self.tasks, self.dying = [], []
        self.scale(self.app["instances"])
        self.deployment = None  # the action of the running deployment, or None
        self.looks = 0  # how often a client has read the app
        self.scalings = []
        self.versions = [LONG_AGO]  # a test may add versions, but the mock cannot show their definitions
        # Called before and after each change. It returns None to go on, a status to answer with, or "drop" to close the connection.
        self.on_change = lambda moment: None
        self.lock = threading.RLock()
        marathon = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                with marathon.lock:
                    self.answer(*marathon.read(urllib.parse.urlsplit(self.path).path))

            def do_PUT(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                with marathon.lock:
                    self.answer(*marathon.change(self.path, body))

            def answer(self, status, value):
                if status != "drop":
                    body = json.dumps(value).encode()
                    self.send_response(status)
                    self.send_header("Content-Length", str(len(body)))
                    self.end_headers()
                    self.wfile.write(body)

            def log_message(self, *args):
                pass
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *error):
        self.server.shutdown()
        self.server.server_close()

    def scale(self, instances):
        self.app["instances"] = instances
        self.dying += self.tasks[instances:]
        del self.tasks[instances:]
        self.tasks += [f"web.{next(self.numbers)}" for _ in range(instances - len(self.tasks))]

    def deployments(self):
        steps = [{"actions": [{"action": self.deployment, "app": "/web"}]}]
        return [{"id": "d1", "affectedApps": ["/web"], "affectedPods": [], "steps": steps}] if self.deployment else []

    def read(self, path):
        if path == "/v2/apps/web":
            self.looks += 1
            results = {"healthCheckResults": [{"alive": True}]} if "healthChecks" in self.app else {}
            tasks = [{"id": t, "state": "TASK_RUNNING", **results} for t in self.tasks + self.dying]
            answer = {"app": {**self.app, "tasks": tasks, "deployments": [{"id": d["id"]} for d in self.deployments()]}}
            self.dying = self.dying[1:]
            if self.deployment == "ScaleApplication" and not self.dying:
                self.deployment = None
            return 200, answer
        answers = {"/v2/info": {"frameworkId": "marathon-0000"}, "/v2/deployments": self.deployments(), "/v2/apps/web/versions": {"versions": self.versions},
                   "/v2/groups": {"id": "/", "apps": [self.app], "groups": [], "pods": [], "dependencies": []}}
        return (200, answers[path]) if path in answers else (404, {"message": "Not found"})

    def change(self, path, body):
        url = urllib.parse.urlsplit(path)
        if url.path != "/v2/apps/web" or list(body) != ["instances"]:
            return 422, {"message": "Object is not valid"}
        if self.deployment and urllib.parse.parse_qs(url.query).get("force") != ["true"]:  # Marathon ignores unknown parameters
            return 409, {"message": "App is locked by one or more deployments.", "deployments": [{"id": "d1"}]}
        status = self.on_change("before")
        if status is None:
            self.scale(body["instances"])
            self.scalings.append(body["instances"])
            self.deployment = "ScaleApplication"
            status = self.on_change("after")
        return (status, {"message": "Not now"}) if status else (200, {"version": LONG_AGO, "deploymentId": "d1"})
