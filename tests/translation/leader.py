"""A mock leader, which shows stored definitions to `muster diff` and collects what the CLI would deploy."""
import http.server
import json
import os
import re
import subprocess
import threading

MUSTER = os.path.abspath(os.environ["MUSTER_TEST_BINARY"])
TASK_FIELDS = "container", "args", "env", "files", "labels", "cpus", "mem", "healthChecks", "dockerStop"


def task_of(definition):
    return definition.get("run", definition)


def with_old_restarts(definitions):
    """Version 0.6.0 lacks this field of the description."""
    copy = json.loads(json.dumps(definitions))
    for definition in copy.values():
        definition.get("compose", {}).pop("restartsOnlyAsServer", None)
    return copy


def without_lists(definitions):
    copy = with_old_restarts(definitions)
    for definition in copy.values():
        task_of(definition).pop("keptDefaults", None)
    return copy


def differences(before, after, path=""):
    """Maps the path of each field that differs to its value in `after`."""
    if not (isinstance(before, dict) and isinstance(after, dict)):
        return {} if before == after else {path.strip(): after}
    return {where: value for key in sorted({*before, *after}) for where, value in differences(before.get(key), after.get(key), f"{path} {key}").items()}


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def respond(self):
        path, body = self.path.split("?")[0], self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command != "GET" and "dryRun=true" not in self.path:
            self.server.changes.append(path)
        if path.endswith("/files"):  # Each volume is empty.
            data = b"".join(b"? 0 0 0 0 0 0 0 - *\0%s\0\0" % name for name in body.split(b"\0")[1::3])
        else:
            data = json.dumps(self.server.response(path, body)).encode()
        # Without this route, the CLI sends apps and jobs separately.
        self.send_response(405 if path == "/muster/releases" else 500 if path == self.server.failing_path else 200)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = respond


class Leader(http.server.HTTPServer):
    hosts = ("one",)
    network = {"is_ready": True}
    failing_path = None
    rows = ()
    build = None

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def translate(self, folder, stored, *flags, client=MUSTER, verb="diff", restarts=False):
        """`stored` and the result map ids to definitions. The result is None if the CLI refuses the project. `restarts`: each service restarts anyway."""
        self.stored, self.sent, self.sources, self.changes, self.restarts = stored, {}, {}, [], restarts
        name = "--project-name" if verb == "compose" else "--name"
        done = subprocess.run([client, verb, "-f", "compose.yaml", f"{name}=shop", f"--url=127.0.0.1:{self.server_port}", *flags], cwd=folder,
                              env={"OUT": "/out", "IMAGE": "app", "FROM_PROCESS": "text", "HOME": "/nonexistent", "DOCKER_HOST": f"unix://{folder}/no.sock"},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", timeout=60, check=False)
        self.output = done.stdout
        assert done.returncode in (0, 1, 7), done
        return self.sent if done.returncode != 1 else None

    def advised_lines(self):
        """What the guard for kept defaults has named in the last output."""
        return sorted(f"{name}: {line}" for name, line in re.findall(r"'(\S+)' loses a default .* give the service '(.*)'\.$", self.output, re.M))

    def dry_run(self, kind, definitions):
        rows = []
        for new in definitions:
            if "source" in task_of(new).get("compose", {}):  # No response contains it.
                self.sources[new["id"]] = task_of(new)["compose"].pop("source")
            self.sent[new["id"]] = new
            old = self.stored.get(new["id"])
            row = {"id": new["id"], "action": "none" if old else "create"}
            if old and (self.restarts or any(task_of(old).get(key) != task_of(new).get(key) for key in TASK_FIELDS)):
                row.update(action="update", replaces=[{"id": "task", "host": "one"}], changes=[{"member": "run.args"}] if self.restarts else [])
            rows.append(row)
        return {kind: rows, "changed": any(row["action"] != "none" for row in rows)}

    def response(self, path, body):
        if path == "/muster/apply":
            return self.dry_run("apps", json.loads(body)["definitions"][0].get("apps", []))
        if path == "/muster/jobs" and body:
            return self.dry_run("jobs", [entry["job"] for entry in json.loads(body)["jobs"]])
        # Like the real leader, show no field that is false.
        apps = [{**{key: value for key, value in app.items() if value is not False}, "tasks": app.get("tasks", [{"id": "task", "host": "one"}] * app.get("instances", 1))}
                for app in self.stored.values() if "run" not in app]
        volumes = [{"app": app["id"], "path": volume["containerPath"], "state": "used", "host": "one"}
                   for app in apps for volume in app["container"].get("volumes", []) if "persistent" in volume]
        return {
            "/v2/groups/shop": {"apps": apps},
            "/v2/info": {"buildref": self.build},
            "/muster/apps": {"apps": self.rows},
            "/muster/volumes": {"volumes": volumes},
            "/muster/network": self.network,
            "/muster/network/shared": {"id": "/networks/edge"},
            "/muster/secrets": {"key": "key"},
            "/muster/status": {"masters": [{"hostname": "one", "version": "0.6.0"}]},
            "/muster/nodes": {"nodes": [{"hostname": name, "version": "0.6.0"} for name in self.hosts]},
            **{f"/muster/jobs/{name}": {"definition": job} for name, job in self.stored.items()},
        }.get(path, {})
