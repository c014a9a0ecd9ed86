"""Run docs/how-to/passwords.md on three masters and an agent, whose hosts are folders. With the replicated log, each change proves that masters accept each other.

Run under with-zookeeper."""
import json
import os
import pathlib
import shutil
import ssl
import tempfile

import cluster
import secure
from cluster import check, free_ports, wait
from howto import Page

PAGE = Page("passwords.md")
# The test waits for the logs instead of sleeping.
STAND_INS = """ssh() { sh -c "${2//\\/etc\\/muster/$ROOT/${1#root@}/config}"; }
mktemp() { echo "$ROOT/desk"; }
sleep() { :; }
"""
MASTERS = ("m1", "m2", "m3")
FILE, TLS = "the changed file is in use", "the new TLS files are in use"


class Site:
    def __init__(self, root):
        self.root, self.ports, self.processes, self.changes = root, free_ports(8), {}, 0
        self.hosts = {name: secure.Host(root, name) for name in (*MASTERS, "a1", "a2")}
        self.ca = str(root / "m1/config/secure/ca.pem")
        (root / "desk").mkdir()

    def join(self, role, name):
        token = self.hosts["m1"].configure(role, "token", name).split()[-1]
        self.hosts[name].configure(role, "join", f"https://127.0.0.1:{self.ports[0]}", token)

    def start(self, name, engine=("--containerizers=mesos",)):
        i = int(name[1]) - 1
        if name[0] == "m":
            flags = ["master", f"--zk=zk://{os.environ['MUSTER_TEST_ZK']}/{self.root.name}", "--quorum=2", "--registry=replicated_log",
                     f"--port={self.ports[i]}", f"--marathon_port={self.ports[3 + i]}"]
        else:
            flags = ["agent", f"--port={self.ports[6 + i]}", "--resources=cpus:1;mem:256;disk:100", f"--cgroups_root={self.root.name}{name}", *engine]
        self.processes[name] = self.hosts[name].process(*flags, "--ip=127.0.0.1", "--hostname=localhost")

    def count(self, name, text):
        return self.processes[name].log.read_text().count(text)

    def step(self, text, line, at_masters, at_agent=0):
        """Run one example, and wait until each process has logged `line` so many more times."""
        lines = {"a1": at_agent, **dict.fromkeys(MASTERS, at_masters)}
        before = {name: self.count(name, line) for name in lines}
        output = PAGE.run(text, STAND_INS + PAGE.block("MASTERS=\""), ROOT=str(self.root))
        check("FAILED" not in output, "the step reaches every host", output)
        for name, more in lines.items():
            wait(lambda: self.count(name, line) >= before[name] + more, f"{name} uses the files of the step with {text!r}")
        return output

    def credential(self, name, file="secure/member.json"):
        found = json.loads((self.root / name / "config" / file).read_text())
        return (found["user"], found["password"]) if "user" in found else (found["credentials"][0]["principal"], found["credentials"][0]["secret"])

    def ask(self, path, method="GET", body=None):
        try:
            status, text = secure.ask(self.ports[4], path, self.ca, self.credential("m1", "client.json"), method, body and json.dumps(body))
        except ConnectionError:
            return None
        return text if status < 300 else None

    def tasks(self):
        return [t["id"] for t in json.loads(self.ask("/v2/tasks") or '{"tasks": []}')["tasks"] if t["state"] == "TASK_RUNNING"]

    def works(self, task):
        """A change reaches a quorum, and the agent opens a new connection for the task's output."""
        self.changes += 1
        wait(lambda: self.ask(f"/v2/apps/change{self.changes}?force=true", "PUT", {"cmd": "true", "instances": 0}), "a change is accepted")
        wait(lambda: "hello" in (self.ask(f"/muster/tasks/{task}/output") or ""), "the task's output is there")
        wait(lambda: self.tasks() == [task], "the same task runs")


def admits_hosts(s):
    try:
        return secure.ask(s.ports[0], "/muster/join", s.ca)[0] == 200
    except ConnectionError:
        return False


def change_everything(s):
    s.hosts["m1"].configure("init")
    s.start("m1")
    wait(lambda: admits_hosts(s), "the first master admits hosts")
    for name in MASTERS[1:]:
        s.join("master", name)
        s.start(name)
    s.join("agent", "a1")
    s.start("a1")
    wait(lambda: s.ask("/v2/apps/web?force=true", "PUT", {"cmd": "echo hello; sleep 1000", "cpus": 0.1, "mem": 16}), "the app is accepted")
    task = wait(s.tasks, "the app runs")[0]
    old = [s.credential("m1", "client.json"), s.credential("m1"), s.credential("m1", "secure/agent.json")]
    own = s.credential("a1")
    old_ca = shutil.copy(s.ca, s.root / "old.pem")
    links = sum(s.count(m, "agent registered") + s.count(m, "agent disconnected") for m in MASTERS)

    password = s.step("change admin", FILE, 1).strip()
    PAGE.run("client.json", STAND_INS + PAGE.block("MASTERS=\""), ROOT=str(s.root), NEW=password)
    for step in (("'.other_secret = env.NEW'", FILE, 1), ("put muster-agent agent.json", FILE, 2), ("del(.other_secret)", FILE, 1),
                 ("openssl req", TLS, 1, 1), ("signed.pem", TLS, 1, 1), ("put new.key", TLS, 1, 1)):
        s.step(*step)
        s.works(task)
    check(sum(s.count(m, "agent registered") + s.count(m, "agent disconnected") for m in MASTERS) == links, "the agent has kept its link")
    for name in s.processes:
        for line in "sign-in refused", "cannot be used", "a rule of --acls", "lacks the password":
            check(s.count(name, line) == 0, f"{name} has not logged {line!r}")

    wait(lambda: s.count("a1", FILE) == 2, "the agent uses a credential of the new CA")
    s.works(task)
    wait(lambda: secure.ask(s.ports[0], "/state", s.ca, own)[0] == 401, "its old credential is refused", every=0.2)
    for user in old:
        check(secure.ask(s.ports[0], "/state", s.ca, user)[0] == 401, f"the old password of {user[0]} is refused")
    for port in s.ports[:7]:
        try:
            secure.ask(port, "/health", old_ca)
            check(False, f"the old CA has not signed the certificate on port {port}")
        except ssl.SSLCertVerificationError:
            pass
    # Open connections prove nothing about the new files, so let every process connect again.
    for process in s.processes.values():
        process.stop()
    for name in list(s.processes):
        s.start(name)
    s.works(task)
    # People forget agent.json, or do not know it.
    (s.root / "m1/config/secure/agent.json").write_text(json.dumps({"principal": old[2][0], "secret": old[2][1]}))
    s.join("agent", "a2")
    s.start("a2")
    wait(lambda: len(json.loads(s.ask("/muster/nodes") or '{"nodes": []}')["nodes"]) == 2, "a new host joins with the new password and the new CA")


def change_admin_while_a_master_is_down(s):
    def status(port, user, *change):
        try:
            return secure.ask(port, "/muster/people/password" if change else "/metrics/snapshot", s.ca, user, *change)[0]
        except ConnectionError:
            return None

    def change(present, password):
        return status(s.ports[0], old, "POST", json.dumps({"old": present, "password": password}))
    old, new = s.credential("m1", "client.json"), ("admin", "a new: long password")
    wait(lambda: change("wrong", new[1]) == 403, "a wrong old password is refused")
    check(change(old[1], "mu_" + "x" * 70) == 400, "a password that looks like a token is refused")
    s.processes["m3"].stop()
    # On a slow machine, the new password can end the request before its response.
    wait(lambda: change(old[1], new[1]) == 200 or s.credential("m1", "client.json") == new, "the password is changed", every=0.5)
    for name in "m1", "m2":
        s.processes[name].stop()
    for name in MASTERS:
        s.start(name)
    for name, port in zip(MASTERS, s.ports):
        wait(lambda: s.credential(name, "client.json") == new, f"root's CLI on {name} has the new password")
        wait(lambda: status(port, new) == 200, f"{name} accepts the new password", every=0.2)
        check(status(port, old) == 401, f"{name} refuses the old password")


def main():
    root = pathlib.Path(tempfile.mkdtemp(prefix="muster-ha-passwords-"))
    site = Site(root)
    try:
        change_everything(site)
        change_admin_while_a_master_is_down(site)
    except BaseException:
        secure.print_logs(root)
        raise
    finally:
        for p in reversed(site.processes.values()):
            p.stop()
        cluster.kill(cluster.processes_with(str(root)))
        cluster.remove_cgroups(root.name)
        shutil.rmtree(root, ignore_errors=True)


if __name__ == "__main__":
    main()
