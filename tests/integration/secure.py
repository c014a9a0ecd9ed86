"""Creates a cluster with `muster init`, and uses it as its owner, as a new host, and as a stranger without a password.

The test runs in a network namespace of its own, because the cluster uses the default ports."""
import base64
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import threading

import api_contract
import cluster
from cluster import Process, check, wait
from howto import Page

# The paths that need no password (see docs/reference/security.md).
OPEN = {"/health", "/ping"}
PORTS = {
    5050: ["/health", "/state", "/flags", "/v2/apps", "/muster/status", "/metrics/prometheus", "/files/debug", "/nothing"],
    8080: ["/ping", "/v2/apps", "/v2/info", "/v2/events", "/muster/apps", "/metrics", "/nothing"],
    5051: ["/health", "/state", "/flags", "/monitor/statistics", "/muster/usage", "/nothing"],
}
UNREAD = []  # connections that stay open until the master has stopped


class Host:
    """A folder that stands for the configuration of one host."""

    def __init__(self, root, name):
        self.name, self.dir = name, pathlib.Path(root, name)
        (self.dir / "config").mkdir(parents=True)
        # The commands of a user read muster/client.json of this folder.
        (self.dir / "home").mkdir()
        (self.dir / "home/muster").symlink_to("../config")
        self.env = {k: v for k, v in os.environ.items() if not k.startswith("MUSTER_U")}
        self.env["XDG_CONFIG_HOME"] = str(self.dir / "home")

    def run(self, *args, code=0):
        done = subprocess.run([cluster.MUSTER, *args], capture_output=True, text=True, timeout=60, env=self.env)
        check(done.returncode == code, f"muster {args} ends with {code}", done.returncode, done.stdout[-2000:], done.stderr[-2000:])
        return done.stdout + done.stderr

    def configure(self, *args, code=0):
        return self.run(*args, f"--dir={self.dir}/config", code=code)

    def key(self):
        """The key of the secrets, which only its owner may read."""
        path = self.dir / "config/secure/secrets.key"
        check(path.stat().st_mode & 0o777 == 0o600, f"{path} is private")
        return path.read_text()

    def process(self, role, *flags):
        lines = (self.dir / f"config/{role}.conf").read_text().splitlines()
        # The hosts of a test share one network, so they serve neither names nor a gateway.
        saved = [f"--{line}" for line in lines if line and not line.startswith(("#", "services=", "gateway="))]
        return Process([role, f"--work_dir={self.dir}/{role}", *saved, *flags], self.dir / f"{role}.log").start()


def ask(port, path, ca, user=None, method="GET", body=None):
    """Send a request over HTTPS. Return the status and the body of the answer."""
    context = ssl.create_default_context(cafile=ca)
    connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=context)
    headers = {"Content-Type": "application/json"}
    if user:
        headers["Authorization"] = "Basic " + base64.b64encode(":".join(user).encode()).decode()
    with contextlib.closing(connection):
        connection.request(method, path, body, headers)
        answer = connection.getresponse()
        raw = b"" if path == "/v2/events" and answer.status == 200 else answer.read()
        api_contract.check(method, path, answer, raw)
        return answer.status, raw.decode()


def requests_without_a_valid_password_are_refused(ca):
    for port, paths in PORTS.items():
        for path in paths:
            status, text = ask(port, path, ca)
            check(status == (200 if path in OPEN else 401), f"{path} on {port} needs a password unless it is an open path", status, text)
            status, text = ask(port, path, ca, ("admin", "guess"))
            check(status in ((200,) if path in OPEN else (401, 429)), f"{path} on {port} refuses a wrong password unless it is an open path", status, text)
        status, text = ask(port, "/v2/apps", ca, method="POST", body='{"id": "/x", "cmd": "true"}')
        check(status == 401, f"a change on {port} without a password gets 401", status, text)
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 8080, timeout=60)) as plain:
        plain.request("GET", "/v2/apps")
        answer = plain.getresponse()
        text = answer.read().decode()
        check(answer.status == 400 and "https" in text, "a request without TLS gets 400 and a hint to https", answer.status, text)


def strangers_get_the_client_and_its_checksum(ca):
    program = pathlib.Path(cluster.MUSTER).read_bytes()
    digest = hashlib.sha256(program).hexdigest()
    clients = [http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=ssl.create_default_context(cafile=ca)) for port in (5050, 8080, 5050, 5050)]
    for client in clients:
        client.request("GET", f"/muster/client?machine={os.uname().machine}")
    clients[0].close()
    for client in clients[1:3]:
        answer = client.getresponse()
        check(answer.getheader("X-Checksum-Sha256") == digest and answer.read() == program, "the download is the master's own program")
    check(ask(8080, "/muster/client.sha256", ca) == (200, f"{digest}  muster\n"), "sha256sum can read the checksum")
    for machine in "s390x", "", "%zz", "x" * 100:
        check(ask(5050, f"/muster/client?machine={machine}", ca)[0] == 406, "another processor gets no program", machine)
    UNREAD.append(clients[3])


def agent_cannot_control_the_cluster(worker, ca, task):
    """The stolen credential of an agent must not allow a thief to read or change anything."""
    member = json.loads((worker.dir / "config/secure/member.json").read_text())["credentials"][0]
    user = (member["principal"], member["secret"])
    status, text = ask(8080, "/v2/apps", ca, user, "POST", '{"id": "/theft", "cmd": "true"}')
    check(status == 403, "an agent's credential cannot create an app", status, text)
    for port, paths in PORTS.items():
        for path in paths:
            status, text = ask(port, path, ca, user)
            check(status == (200 if path in OPEN else 403), f"an agent's credential cannot read {path} on {port} unless it is an open path", status, text)
    for path in f"/muster/tasks/{task}/output", f"/muster/tasks/{task}/exec?arg=id":
        status, text = ask(5051, path, ca, user)
        check(status == 403, f"an agent's credential cannot use {path} on an agent", status, text)
    check(not (worker.dir / "config/secure/ca.key").exists(), "the agent has no key of the authority")
    check(not (worker.dir / "config/secure/secrets.key").exists(), "the agent has no key of the secrets")


def only_members_read_the_feed_of_services(m1, worker, ca):
    """A member gets 400, because the request lacks the header Upgrade."""
    client = json.loads((m1.dir / "config/client.json").read_text())
    members = [json.loads((host.dir / "config/secure/member.json").read_text())["credentials"][0] for host in (m1, worker)]
    users = [None, (client["user"], client["password"]), *((m["principal"], m["secret"]) for m in members)]
    statuses = [ask(5050, "/muster/services/feed", ca, user)[0] for user in users]
    check(statuses == [401, 403, 400, 400], "a user's password does not open the feed", statuses)


def the_token_of_a_pipeline_works_as_the_manual_says(root, m1, ca):
    """No host has Docker or the private network, so the project has no instances, and needs bridge mode."""
    page, runner = Page("release-from-git.md"), root / "runner"
    runner.mkdir()
    token = page.run("token create", "exec 2>/dev/null", XDG_CONFIG_HOME=m1.env["XDG_CONFIG_HOME"]).strip()
    project = Page("three-hosts.md").block("x-muster").replace("build: .", "image: nginx").replace("replicas: 2", "replicas: 0")
    (runner / "compose.yaml").write_text(project)
    page.run("--name shop", 'muster() { command muster "$@" --network=bridge; }', cwd=runner,
             XDG_CONFIG_HOME=str(runner), MUSTER_TOKEN=token, MUSTER_URL="https://localhost:8080", MUSTER_CA=str(ca))
    wait(lambda: "token:" in m1.run("history", "shop"), "the history names the token", every=0.2)
    m1.run("token", "revoke", "ci")


def prometheus_reads_all_metrics_as_the_manual_says(root, m1, task):
    page, desk = Page("monitoring.md"), root / "desk"
    desk.mkdir()
    page.run("token create", f'cp() {{ command cp "{m1.dir}/config${{1#/etc/muster}}" "$2"; }}', cwd=desk, XDG_CONFIG_HOME=m1.env["XDG_CONFIG_HOME"])
    settings = dict(re.findall(r"(\w+): ([\w/$.-]+)", page.block("basic_auth")))
    check(settings["scheme"] == "https", "Prometheus uses TLS", settings)
    user = (settings["username"], (desk / settings["password_file"]).read_text().strip())

    def as_prometheus(path, *more):
        return ask(5050, path, desk / settings["ca_file"], user, *more)
    status, text = as_prometheus(settings["metrics_path"])
    check(status == 200 and 'muster_app_instances{app="/clock"} 1' in text, "Prometheus gets the master's metrics", status, text[:1000])
    node = json.loads(as_prometheus("/muster/nodes")[1])["nodes"][0]
    status, text = as_prometheus(settings["replacement"].replace("$1", node["hostname"]))
    check(status == 200 and "slave_tasks_running 1" in text, "Prometheus gets the metrics of an agent by its host's name", status, text[:1000])
    check(as_prometheus(settings["replacement"].replace("$1", "no-such-host"))[0] == 404, "an unknown host has no metrics")
    for asked in (["/v2/apps", "POST", '{"id": "/x", "cmd": "true"}'], ["/weights", "PUT", '[{"role": "a", "weight": 2}]'],
                  [f"/muster/tasks/{task}/exec?arg=id"], [f"/muster/nodes/{node['hostname']}/agent/flags"], ["/muster/backup"]):
        check(as_prometheus(*asked)[0] == 403, f"Prometheus may not ask for {asked}", as_prometheus(*asked))


def broken_init_leaves_nothing_open(root):
    """A master that lacks its files must not start, and the next `muster init` must work."""
    host = Host(root, "broken")
    blocker = host.dir / "config/secure"
    blocker.write_text("in the way")
    host.configure("init", code=1)
    master = host.process("master", "--port=0", "--marathon_port=0")
    try:
        check(master.popen.wait(60) != 0, "a master without its files refuses to start")
    finally:
        master.stop()
    blocker.unlink()
    check("password" in host.configure("init"), "the next muster init works")


def only_the_authority_of_the_token_is_trusted(root, ca, token):
    """A server of another cluster presents the right CA certificate, followed by its own CA certificate. This server must not receive the token."""
    other = Host(root, "other")
    other.configure("init")
    secure, received = other.dir / "config/secure", []
    both = json.dumps({"authority": pathlib.Path(ca).read_text() + (secure / "ca.pem").read_text()}).encode()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            received.append(self.command)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(both)

        do_POST = do_GET

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(secure / "host.pem", secure / "host.key")
    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            text = Host(root, "misled").configure("agent", "join", f"127.0.0.1:{server.server_port}", token, code=1)
        finally:
            server.shutdown()
    check(received == ["GET"] and "certificate" in text, "the token is not sent", received, text)


def the_key_of_the_secrets_is_never_replaced(root, m1):
    """m1 runs, and its key is taken away for a while, as if an older version had set it up."""
    def join_as_master(host, code=0):
        return host.configure("master", "join", "127.0.0.1", m1.configure("master", "token", host.name).split()[-1], code=code)

    key, copy = m1.key(), root / "copy.key"
    own, keyless = Host(root, "own-key"), Host(root, "keyless")
    named = json.loads(m1.configure("secret", "key", "export", str(copy), "--json"))["key"]
    check(copy.read_text() == key == m1.configure("secret", "key", "export", "-") and copy.stat().st_mode & 0o777 == 0o600, "export writes the key")
    check("exists already" in m1.configure("secret", "key", "create", code=5), "create keeps a key")
    own.configure("secret", "key", "create")
    other = own.key()
    own.configure("secret", "key", "export", str(copy), code=5)
    own.configure("secret", "key", "import", str(copy), code=5)
    check("new token" in join_as_master(own, code=5), "a host with another key does not join as a master")
    own.configure("init")
    check(own.key() == other != key == copy.read_text(), "export, import, join and init keep a key")

    (m1.dir / "config/secure/secrets.key").unlink()
    check("no key" in join_as_master(keyless), "a cluster without a key takes masters, and says so")
    keyless.configure("secret", "key", "export", "-", code=4)
    check("muster secret key create" in m1.run("secret", "set", "a", __file__, code=5), "a master without a key says how to make one")
    check("64 hexadecimal" in m1.configure("secret", "key", "import", str(m1.dir / "config/secure/ca.key"), code=1), "import takes only a key")
    copy.write_text(key.upper().replace("\n", "\r\n"), encoding="utf-16")
    for _ in range(2):
        check(named in m1.configure("secret", "key", "import", str(copy)) and m1.key() == key, "import installs the key, and can be repeated")
    check(json.loads(m1.run("secret", "list", "--json"))["key"] == named, "the master finds the key in its --secure_dir, without a restart")


def main():
    root = pathlib.Path(tempfile.mkdtemp(prefix="muster-secure-"))
    processes = []
    try:
        broken_init_leaves_nothing_open(root)
        m1, worker = Host(root, "m1"), Host(root, "worker")
        own_lines = "# Flags of the agent.\n#\n#master=HOST:5050\ngateway=false\n"
        (m1.dir / "config/agent.conf").write_text(own_lines)
        text = m1.configure("init", "m1.example.org")
        check((m1.dir / "config/agent.conf").read_text().startswith(own_lines), "init keeps the comments of a file")
        lines = (m1.dir / "config/agent.conf").read_text().splitlines()
        check("services=true" in lines and "gateway=true" not in lines, "init switches names on, and keeps the administrator's choice", lines)
        check("password" in text, "init prints the password", text)
        start = [line for line in Page("first-cluster.md").block("muster init  ").splitlines() if line.startswith("systemctl")]
        check(start and all(line in text for line in start), "init says how to start master and agent, as the manual does", text, start)
        check("already" in m1.configure("init", code=5), "a second init refuses")
        shutil.rmtree(m1.dir / "config/secure")
        m1.configure("init", "m1.example.org")
        for name in "master.conf", "agent.conf":
            lines = (m1.dir / "config" / name).read_text().splitlines()
            check(len(set(lines)) == len(lines), f"{name} has each flag once", lines)
        ca = str(m1.dir / "config/secure/ca.pem")
        processes.append(m1.process("master", "--registry=in_memory"))
        wait(lambda: "200" if port_answers(5050, ca) else None, "the master answers")

        token = json.loads(m1.configure("agent", "token", "worker", "--json"))["token"]
        check("muster agent join https://" in m1.configure("agent", "token", "other"), "agent token prints the join command for the new host")
        join = ("agent", "join", "https://127.0.0.1:5050", token)
        wrong = token[:-1] + ("0" if token[-1] != "0" else "1")
        check("does not belong" in worker.configure(*join[:3], wrong, code=1), "a token of another cluster is refused")
        only_the_authority_of_the_token_is_trusted(root, ca, token)
        check("--port" in worker.configure(*join[:2], "https://127.0.0.1:8080", token, code=1), "a join at Marathon's port is refused with a hint to --port")
        worker.configure(*join[:2], "127.0.0.1/", token)
        check("master=127.0.0.1:5050" in (worker.dir / "config/agent.conf").read_text().splitlines(), "agent.conf has the master address that answered")
        check({"services=true", "gateway=true"} <= set((worker.dir / "config/agent.conf").read_text().splitlines()), "a joined agent has names and is a gateway")
        late = Host(root, "late")
        check("USER:PASSWORD@" in late.run("status", "--url=https://127.0.0.1:8080", f"--ca={ca}", code=1), "a command without a password prints how to sign in")
        text = late.run("run", "--url=https://127.0.0.1:8080", "true", code=3)
        check("certificate" in text and "may have" not in text, "a change for an untrusted server fails, and the error leaves no doubt that it was not made", text)
        check("not valid" in late.configure(*join, code=1), "a token works once")
        processes.append(worker.process("agent", "--resources=cpus:2;mem:512;disk:1000;ports:[31000-31100]",
                                        f"--cgroups_root={root.name}", "--containerizers=mesos"))

        wait(lambda: len(json.loads(m1.run("node", "list", "--json"))["nodes"]) == 1, "the agent has joined")
        m1.run("run", "--name", "clock", "while :; do date; sleep 0.2; done")
        wait(lambda: "20" in m1.run("app", "logs", "clock"), "the output comes from the agent")
        check("hello" in m1.run("task", "exec", "clock", "echo", "hello"), "task exec runs a command in the container")
        the_key_of_the_secrets_is_never_replaced(root, m1)
        only_members_read_the_feed_of_services(m1, worker, ca)
        requests_without_a_valid_password_are_refused(ca)
        strangers_get_the_client_and_its_checksum(ca)
        task = json.loads(m1.run("task", "list", "--json"))["tasks"][0]["id"]
        agent_cannot_control_the_cluster(worker, ca, task)
        prometheus_reads_all_metrics_as_the_manual_says(root, m1, task)
        the_token_of_a_pipeline_works_as_the_manual_says(root, m1, ca)
        m1.run("app", "delete", "clock")
        wait(lambda: json.loads(m1.run("task", "list", "--json")) in ([], {"tasks": []}), "the task has ended")
    except BaseException:
        print_logs(root)
        raise
    finally:
        for p in reversed(processes):
            p.stop()
        cluster.remove_cgroups(root.name)
        shutil.rmtree(root, ignore_errors=True)


def print_logs(root):
    for log in root.glob("*/*.log"):
        print(f"--- the end of {log}\n" + "\n".join(log.read_text(errors="replace").splitlines()[-40:]))


def port_answers(port, ca):
    try:
        return ask(port, "/health", ca)[0] == 200
    except OSError:
        return False


if __name__ == "__main__":
    main()
