"""Each host has a credential of its own (docs/how-to/passwords.md). The hosts are folders.

Run under with-zookeeper."""
import base64
import contextlib
import json
import os
import pathlib
import shutil
import socket
import ssl
import tempfile

import cluster
import secure
from cluster import check, free_ports, wait
from ha_images import Image, digest
from howto import Page
from registry import PASSWORD, busybox, login, redirecting_registry, save_image

PAGE = Page("passwords.md")


class Site:
    """m1 and m2 are masters, and m1 also has an agent. Processes have the names of their work directories. With is_shared, a process knows only the shared credential."""

    def __init__(self):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="muster-identities-"))
        self.hosts = {name: secure.Host(self.root, name) for name in ("m1", "m2", "a1", "a2")}
        self.processes, self.ports, self.ca = {}, {}, str(self.root / "m1/config/secure/ca.pem")
        self.zk = f"zk://{os.environ['MUSTER_TEST_ZK']}/{self.root.name}"

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        if kind:
            secure.print_logs(self.root)
        ends = [p.stop() for p in reversed(self.processes.values()) if p.alive()]
        cluster.kill(cluster.processes_with(str(self.root)))
        cluster.remove_cgroups(self.root.name)
        shutil.rmtree(self.root, ignore_errors=True)
        check(kind or not any(ends), "all processes end well", ends)

    def port(self, key):
        return self.ports.setdefault(key, free_ports(1)[0])

    def launch(self, key, host, role, flags, is_shared):
        if key in self.processes:
            self.processes[key].stop()
        folder = self.hosts[host].dir
        saved = [f"--{line}" for line in (folder / f"config/{role}.conf").read_text().splitlines() if not line.startswith(("#", "services=", "gateway=", "master="))]
        flags = [role, *saved, *flags, f"--work_dir={folder}/{key}", "--ip=127.0.0.1", f"--port={self.port(key)}", *(["--no-identities"] if is_shared else [])]
        self.processes[key] = cluster.Process(flags, folder / f"{key}.log").start()
        return self.processes[key]

    def master(self, host, is_shared=False):
        self.launch(host, host, "master", [f"--zk={self.zk}", "--registry=zk", "--hostname=localhost", f"--marathon_port={self.port(host + 'apps')}", "--agent_ping_timeout=2secs",
                                           "--max_agent_ping_timeouts=60", "--images_disk_reserve=1MB"], is_shared)
        wait(lambda: secure.port_answers(self.port(host), self.ca), f"{host} knows a leader", every=0.2)

    def agent(self, host, key=None, name=None, is_shared=False):
        key = key or host + "agent"
        return self.launch(key, host, "agent", [f"--master={self.zk}", f"--hostname={name or host}", "--resources=cpus:1;mem:256;disk:100", "--containerizers=mesos",
                                                f"--cgroups_root={self.root.name}{key}"], is_shared)

    def token(self, role, host, *options):
        return self.hosts["m1"].configure(role, "token", host, *options).split()[-1]

    def join(self, role, host, *options):
        token = self.token(role, host, *options)
        return self.hosts[host].configure(role, "join", f"https://127.0.0.1:{self.port('m1')}", token)

    def login(self, host, file="member.json"):
        first = json.loads((self.root / host / "config/secure" / file).read_text())["credentials"][0]
        return first["principal"], first["secret"]

    def living(self):
        return next(m for m in ("m1", "m2") if self.processes[m].alive())

    def shell(self):
        return {"MUSTER_URL": f"https://{':'.join(self.login('m1', 'credentials.json'))}@127.0.0.1:{self.port(self.living() + 'apps')}", "MUSTER_CA": self.ca}

    def run(self, *words, code=0):
        self.hosts["m1"].env.update(self.shell())
        return " ".join(self.hosts["m1"].run(*words, code=code).split())

    def ask(self, method, path, body=None):
        status, text = secure.ask(self.port(self.living() + "apps"), path, self.ca, self.login("m1", "credentials.json"), method, json.dumps(body) if isinstance(body, dict) else body)
        return status, None, json.loads(text) if status < 300 else {"text": text}

    def get(self, path, member):
        return self.ask("GET", path)[2].get(member, [])

    def status_for(self, login, master, path="/muster/directions"):
        return secure.ask(self.port(master), path, self.ca, login, "HEAD")[0]

    def wait_for(self, **kinds):
        """The agents of these hosts are connected, with these kinds of credentials."""
        wait(lambda: kinds.items() <= {(h["hostname"], h["credential"]) for h in self.get("/muster/credentials", "hosts") if "agent is" not in h.get("why", "") or "identities" in h["why"]},
             f"the credentials are {kinds}", every=0.3)

    def node(self, host):
        return next((n["id"] for n in self.get("/muster/nodes", "nodes") if n["hostname"] == host and n["status"] == "active"), None)

    def tasks(self):
        return [t["id"] for t in self.get("/v2/tasks", "tasks") if t["state"] == "TASK_RUNNING"]

    def deploy(self, app, host):
        wait(lambda: self.ask("PUT", f"/v2/apps/{app['id']}?force=true", {**app, "constraints": [["hostname", "IS", host]]})[0] < 300, "the app is accepted", every=0.2)
        return wait(self.tasks, "the app runs", every=0.3)

    def feed(self, login, agent_id, **more):
        """Open the table of services at m1, as an agent does. Return the lines that follow the head of the answer."""
        link = ssl.create_default_context(cafile=self.ca).wrap_socket(socket.create_connection(("127.0.0.1", self.port("m1")), 60), server_hostname="localhost")
        link.sendall(b"GET /muster/services/feed HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: muster-services\r\nAuthorization: Basic %s\r\n\r\n"
                     % base64.b64encode(":".join(login).encode()))
        lines = link.makefile("rb")
        check(b" 101 " in list(iter(lines.readline, b"\r\n"))[0], "the feed opens")
        link.sendall(json.dumps({"type": "hello", "id": agent_id, "passwords": True, **more}).encode() + b"\n")
        return lines


def logs(process, text):
    wait(lambda: text in process.log.read_text(), f"{process.log.name} says {text!r}")


def a_credential_opens_only_what_its_host_needs(s):
    image = Image("shop/web", b"1")
    wait(lambda: image.ask_missing(s.ask)[0] == 200, "the leader takes images")
    s.deploy(image.push(s.ask).app("shop/web"), "a1")
    blob = f"/muster/images/agents/blobs/{digest(image.layers[1])[7:]}?offset=0"
    answers = [s.status_for(s.login(host), master, blob) for master in ("m1", "m2") for host in ("a1", "a2")]
    check(answers == [200, 403, 200, 403], "each master gives an image only to the host that runs it", answers)
    for path in "/state", "/muster/credentials", "/muster/images/masters/have", "/maintenance/schedule":
        check(s.status_for(s.login("m1", "host.json"), "m1", path) == 403, f"a host cannot read {path}")
    question = json.dumps({"agent": s.node("a1"), "task": "x", "nonce": "0" * 32, "versions": {"a": "1"}})
    answers = [secure.ask(s.port("m1"), "/api/v1/task-secrets", s.ca, s.login(host), "POST", question)[0] for host in ("a1", "a2")]
    check(answers == [202, 503], "only the agent's own host may ask for its secrets", answers)
    check(s.feed(s.login("a2"), s.node("a1")).read() == b"", "a host gets no feed in another's name")
    call = json.dumps({"type": "SUBSCRIBE", "framework": {"name": "f", "user": "root"}})
    answer = secure.ask(s.port("m1"), "/api/v1/agent-link", s.ca, s.login("a2"), "POST", f"{len(call)}\n{call}")
    check(answer[0] == 403, "the link of agents takes no framework", answer)
    logs(s.agent("a2", "misnamed", name="a1"), "is not valid for this agent")
    s.processes["misnamed"].stop()


def a_new_leader_gives_a_private_image_to_the_host_that_needs_it():
    with Site() as s:
        s.hosts["m1"].configure("init")
        s.master("m1")
        s.join("master", "m2")
        s.master("m2")
        for host in "a1", "a2":
            s.join("agent", host)
            s.agent(host)
        s.wait_for(a1="own", a2="own")
        with redirecting_registry() as (r, seen):
            image = r.push(save_image(r.dir / "a.tar", [busybox()]), "app:1", f"--digestfile={r.dir}/digest")
            secret = "shop/_registries/" + r.host.replace(":", "_")
            (r.dir / "config.json").write_text(json.dumps({"auths": {r.host: login(PASSWORD)}}))
            s.run("secret", "set", secret, str(r.dir / "config.json"))
            app = {"id": "shop/web", "cmd": "sleep 1000", "cpus": 0.05, "mem": 32, "secrets": {"login": {"source": secret}},
                   "container": {"type": "MESOS", "docker": {"image": f"{image}@{(r.dir / 'digest').read_text()}", "pullConfig": {"secret": "login"}}}}
            s.deploy(app, "a1")
            copy, = wait(lambda: [row for row in s.get("/muster/images", "images") if row["copies"] == 2], "both masters have a copy")
        check(len(seen) > 1 and not any(password for _, password in seen), "the target of a redirect gets no credentials, even if it asks", seen)
        blob = f"/muster/images/agents/blobs/{copy['digest'][7:]}?offset=0"
        answers = [s.status_for(s.login(host), "m2", blob) for host in ("a1", "a2")]
        check(answers == [200, 403], "only the host that runs the image may read its copy", answers)
        s.master("m1")
        s.wait_for(a1="own", a2="own")
        s.deploy(app, "a2")
        wait(lambda: [t["host"] for t in s.get("/v2/tasks", "tasks") if t["state"] == "TASK_RUNNING"] == ["a2"], "the app moves without its registry", 60)
        check("depends on the registry" not in str(s.get("/muster/status", "problems")), "the new leader knows the copy")


def a_removed_host_stays_out():
    with Site() as s:
        s.hosts["m1"].configure("init")
        s.master("m1")
        s.join("master", "m2")
        s.master("m2")
        for host in "a1", "a2":
            s.join("agent", host)
        check(len({s.login("a1"), s.login("a2"), s.login("m1", "agent.json")}) == 3, "no host gets the shared credential")
        for host in "m1", "a1", "a2":
            s.agent(host)
        s.wait_for(m1="own", a1="own", a2="own")
        advice = [text for text in s.get("/muster/status", "advice") or [] if not text.startswith("ZooKeeper holds")]
        check("credential" not in str(advice), "a new cluster needs no advice on its hosts' credentials", advice)
        a_credential_opens_only_what_its_host_needs(s)

        s.run("backup", "save", str(s.root / "backup"))
        removed, feed = s.login("a1"), s.feed(s.login("a1"), s.node("a1"))
        check(feed.readline() != b"", "a host gets its own feed")
        s.processes["a1agent"].kill()
        wait(lambda: not s.node("a1"), "the agent is away")
        check("credential is revoked" in s.run("node", "remove", "a1"), "the removal tells of the revocation")
        with contextlib.suppress(ConnectionError):
            feed.read()
        check("it is silent" not in s.processes["m1"].log.read_text(), "the removal has ended the feed")
        wait(lambda: [s.status_for(removed, m) for m in ("m1", "m2")] == [401, 401], "all masters refuse the host")
        logs(s.agent("a1"), "an operator has removed this agent")
        s.processes["a1agent"].stop()

        s.run("backup", "restore", "--replace", str(s.root / "backup"))
        s.wait_for(m1="own", a2="own")
        logs(s.agent("a1", "emptied"), "credential is revoked")
        check("new credential" in s.join("agent", "a1"), "a new token takes the host back")
        s.wait_for(a1="own")
        check("CA's key" in s.run("node", "drain", "m1", "--gone"), "the removal of a master's host warns")

        # The masters lose their files, and the store tells them again.
        for master in "m1", "m2":
            s.processes[master].stop()
            (s.root / master / "config/secure/hosts.jsonl").unlink()
        s.master("m2")
        s.wait_for(a1="own", a2="own")
        wait(lambda: s.status_for(removed, "m2") == 401, "the old credential stays revoked")


def the_token_decides_who_is_a_gateway(s):
    def is_gateway():
        with s.feed(s.login("a1"), wait(lambda: s.node("a1"), "the host is active"), gateway=True) as feed:
            check(feed.readline() != b"", "the host gets the table")
            (host,) = s.get("/muster/services", "hosts")
            check(host["gateway"] != ("--no-gateway" in str(host)), "the leader says why a host is no gateway", host)
            return host["gateway"]

    check("gateway=false" in (s.root / "a1/config/agent.conf").read_text(), "the join switches the gateway off")
    check(not is_gateway(), "the leader does not believe the host")
    limited = s.login("a1")
    s.join("agent", "a1")
    wait(lambda: s.status_for(limited, "m1") == 401, "another token replaces the credential")
    check(is_gateway(), "a plain token allows a gateway")


def a_token_can_forbid_a_gateway():
    with Site() as s:
        s.hosts["m1"].configure("init")
        s.master("m1")
        s.join("agent", "a1", "--no-gateway")
        s.agent("a1")
        s.wait_for(a1="own")
        the_token_decides_who_is_a_gateway(s)


def a_hand_made_credential_still_works(s):
    mine = {"principal": "mine", "secret": "by hand"}
    for master in "m1", "m2":
        users, rules = (s.root / master / "config/secure" / name for name in ("credentials.json", "acls.json"))
        users.write_text(json.dumps({"credentials": [*json.loads(users.read_text())["credentials"], mine]}))
        rules.write_text(rules.read_text().replace('"muster-agent"', '"muster-agent", "mine"'))
    for master in "m1", "m2":
        for flag in "credentials", "acls":
            logs(s.processes[master], f"is in use flag=--{flag}")
    file = s.root / "a2/config/secure/member.json"
    own = file.read_text()
    file.write_text(json.dumps(mine))
    s.agent("a2")
    s.wait_for(a2="hand-made")
    file.write_text(own)


def hosts_change_over_by_themselves():
    with Site() as s:
        s.hosts["m1"].configure("init")
        (s.root / "m1/config/secure/hosts.jsonl").unlink(missing_ok=True)
        s.master("m1", is_shared=True)
        for role, host in ("master", "m2"), ("agent", "a1"), ("agent", "a2"):
            s.join(role, host)
        shared = s.login("a1")
        s.master("m2")
        s.agent("a1")
        s.agent("a2", is_shared=True)
        tasks = s.deploy({"id": "web", "cmd": "sleep 1000", "cpus": 0.1, "mem": 16}, "a1")
        s.master("m1", is_shared=True)
        wait(lambda: "extension identities" in str(s.get("/muster/status", "advice")), "the status names the master without the plugin", every=0.3)
        check(s.login("a1") == shared, "no host changes over beside such a master")

        s.master("m1")
        wait(lambda: s.login("a1") != shared, "the host has stored its credential")
        for key in "a1agent", "m2":
            s.processes[key].kill()
        s.agent("a1")
        s.master("m2")
        s.wait_for(a1="own", a2="shared")
        check("would lock out a2." in s.run("credential", "end-shared", code=5), "the command names the host that needs the shared credential")
        s.agent("a2")
        wait(lambda: "credential end-shared" in str(s.get("/muster/status", "advice")), "the status advises the command", every=0.3)
        PAGE.run("end-shared", **s.shell())
        wait(lambda: [s.status_for(shared, m) for m in ("m1", "m2")] == [401, 401], "all masters refuse the shared credential")

        a_hand_made_credential_still_works(s)
        PAGE.run("credential revoke", HOST="a1", **s.shell())
        logs(s.processes["a1agent"], "credential is revoked")
        s.join("agent", "a1")
        s.wait_for(a1="own", a2="own")
        wait(lambda: s.tasks() == tasks, "the first task still runs", every=0.3)


if __name__ == "__main__":
    cluster.main(a_removed_host_stays_out, a_new_leader_gives_a_private_image_to_the_host_that_needs_it,
                 a_token_can_forbid_a_gateway, hosts_change_over_by_themselves)
