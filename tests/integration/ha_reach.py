"""Agents and commands find the leader of a secure cluster whose masters fall silent and are replaced. Run under with-zookeeper.

No host can resolve the name of another one, and the agent is told only the first master."""
import json
import os
import pathlib
import pty
import shutil
import subprocess
import tempfile

import cluster
import hosts
import secure
from cluster import Process, check, wait
from howto import Page

PAGE = Page("sign-in.md")


class Machine:
    """A host with its own /etc/muster and /var/lib/muster. Without `net`, it is a laptop."""

    def __init__(self, root, name, net=None):
        self.name, self.net, self.dir, self.process = name, net, root / name, None
        self.prefix = net.prefix if net else []
        self.config, self.profile = self.dir / "etc/muster", self.dir / "home/muster/client.json"
        self.config.mkdir(parents=True)
        self.variables = {"XDG_CONFIG_HOME": str(self.dir / "home"), "MUSTER_CONFIG_ROOT": str(self.dir)}
        self.env = {**{k: v for k, v in os.environ.items() if k not in ("MUSTER_URL", "MUSTER_CA")}, **self.variables}

    def run(self, *args, code=0, typed=""):
        done = subprocess.run([*self.prefix, cluster.MUSTER, *args], input=typed, capture_output=True, text=True, timeout=120, env=self.env)
        check(code in (None, done.returncode), f"muster {args} on {self.name} ends with {code}", done.returncode, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def join(self, role, master):
        token = master.run(role, "token", self.name, f"--dir={master.config}").split()[-1]
        self.run(role, "join", master.net.ip, token, f"--dir={self.config}")

    def start(self, role, *flags):
        lines = (self.config / f"{role}.conf").read_text().splitlines()
        saved = [f"--{line}" for line in lines if line and not line.startswith(("#", "services=", "gateway="))]
        self.process = Process([role, f"--work_dir={self.dir}/var/lib/muster/{role}", f"--hostname={self.name}", f"--advertise_ip={self.net.ip}",
                                *saved, *flags], self.dir / f"{role}.log", self.prefix).start()

    def count(self, text):
        return self.process.log.read_text().count(text)


def sign_in_on_a_terminal(laptop, url, *answers):
    """Type each answer when its question has appeared. Return the exit status and the screen."""
    ours, theirs = pty.openpty()
    child = subprocess.Popen([cluster.MUSTER, "login", url], stdin=theirs, stdout=theirs, stderr=theirs, env=laptop.env)
    os.close(theirs)
    screen = ""
    for question, answer in (*answers, ("never asked", "")):
        try:
            while question not in screen:
                screen += os.read(ours, 4096).decode()
        except OSError:  # the command has ended
            break
        os.write(ours, answer.encode() + b"\n")
    os.close(ours)
    return child.wait(60), screen


def sign_in(laptop, m1):
    password = json.loads((m1.config / "client.json").read_text())["password"]
    digits = PAGE.run("openssl x509", f'openssl() {{ command openssl "${{@/#\\/etc/{m1.dir}/etc}}"; }}').strip().partition("=")[2]
    url, pin = f"https://{m1.net.ip}:8080", f"--ca-sha256={digits}"
    for args, typed, code, text in (([url], password, 1, digits), ([url, pin[:-3]], password, 1, "nothing was sent"), ([url, pin + "00"], password, 1, "nothing"),
                                    ([url, "--ca-sha256="], password, None, "--ca-sha256"), ([url, pin], "guess", 1, "refuses"), ([url, pin], "", 2, "empty"),
                                    ([url, "nobody", pin], password, 1, "refuses"), ([url.replace("https", "http"), pin], password, 2, "MUSTER_URL")):
        check(text in laptop.run("login", *args, code=code, typed=typed) and not laptop.profile.exists(), f"login {args} stores no profile")
    # Here the master's CA is one of the system's, and the user has named another one.
    public = '''set -e; mount -t tmpfs none /etc/ssl/certs; cp "$1" /etc/ssl/certs; openssl rehash /etc/ssl/certs
        openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout other.key -out other.pem; "$2" login "$3" --ca=other.pem'''
    done = subprocess.run(["unshare", "--mount", "sh", "-c", public, "sh", m1.config / "secure/ca.pem", cluster.MUSTER, url],
                          input=password, capture_output=True, text=True, timeout=120, env=laptop.env, cwd=laptop.dir)
    check("not from this CA" in done.stderr, "the password goes to no server of a public CA", done.stdout, done.stderr)
    code, screen = sign_in_on_a_terminal(laptop, url, ("[y/N]", "n"))
    check(code == 1 and digits in screen and "password" not in screen, "a user who says no is not asked for the password", code, screen)
    code, screen = sign_in_on_a_terminal(laptop, url, ("[y/N]", "y"), ("not shown", password))
    check(code == 0 and password not in screen and laptop.profile.stat().st_mode & 0o777 == 0o600, "the password is neither shown nor readable", code, screen)
    laptop.run("login", url, f"--ca={m1.config}/secure/ca.pem", typed=password)
    (laptop.dir / "password.txt").write_text(password + "\n")
    shown = PAGE.run("--ca-sha256", cwd=laptop.dir, MASTER=m1.net.ip, FINGERPRINT=digits, **laptop.variables)
    check("Leader" in shown and laptop.profile.with_suffix(".json.old").exists(), "the manual's login works, and keeps the former profile", shown)
    known = set(laptop.profile.with_name("known-masters").read_text().split()[1].split(","))
    check(len(known) == 3, "each master has one address, so a silent one costs one wait", known)
    laptop.run("login", url, pin, code=1, typed="guess")
    check(json.loads(laptop.profile.read_text())["password"] == password, "a wrong password leaves the profile as it is")


def story(root, machines):
    m1, m2, m3, m4, a1, laptop = machines
    stored = a1.dir / "var/lib/muster/agent/meta/masters"

    def start_master(m):
        m.start("master", f"--zk=zk://{os.environ['MUSTER_TEST_ZK'].replace('127.0.0.1', hosts.BASE)}/{root.name}", "--registry=zk", "--zk_session_timeout=4secs")
        wait(lambda: "Leader" in m.run("status", code=None), f"commands work on {m.name}")

    def start_agent(master):
        lines = [line for line in (a1.config / "agent.conf").read_text().splitlines() if not line.startswith("master=")]
        (a1.config / "agent.conf").write_text("\n".join([*lines, f"master={master}", ""]))
        a1.start("agent", "--resources=cpus:1;mem:256;disk:100", f"--cgroups_root={root.name}", "--containerizers=mesos")

    def knows(*masters):
        wait(lambda: stored.exists() and {f"{m.net.ip}:5050" for m in masters} <= set(stored.read_text().split()[1].split(",")), "the agent has stored the masters")

    def agent_is_at(*masters):
        """The limit is below the 75 seconds after which an agent gives up a silent link by itself."""
        wait(lambda: any(m.count("agent re-registered") for m in masters), "the agent has found the leader", 60)

    m1.run("init", f"--dir={m1.config}")
    start_master(m1)
    a1.join("agent", m1)
    start_agent(f"{m1.net.ip}:5050")
    for m in m2, m3, m4:
        m.join("master", m1)
    check((m2.config / "client.json").stat().st_mode & 0o777 == 0o600, "a master that joins gets a private client.json")
    (m3.config / "client.json").unlink()  # as if version 0.2.0 had joined it
    start_master(m2)
    start_master(m3)
    knows(m1, m2, m3)
    sign_in(laptop, m1)
    check("muster login" in a1.run("status", code=1), "on an agent's host, a command says how to sign in")
    check("muster login" in a1.run("status", f"--url=https://{m1.net.ip}:8080", code=3), "and so does a command that lacks the CA")
    release, _, build = laptop.run("--version").split()[1].partition("+")
    check(f"{release} {build}".strip() in " ".join(laptop.run("node", "list").split()), "node list shows the agent's version and build")

    m1.net.cut_off()
    agent_is_at(m2, m3)
    laptop.run("run", "--name=once", "--instances=0", "true")  # a second delivery would be refused
    m1.process.kill()
    start_master(m4)
    knows(m4)
    check("m4" in laptop.run("status") and "m4" in m3.run("status"), "the new master stands by")
    a1.process.stop()
    m2.process.stop()
    m3.process.stop()
    start_agent(f"{m1.net.ip}:5050")
    agent_is_at(m4)
    for machine in laptop, m3:
        check("once" in machine.run("app", "list"), f"commands work on {machine.name} after all first masters have gone")
    check("muster login" in a1.run("status", code=1), "a command on the agent's host reaches a master that the agent has learned")

    a1.process.stop()
    lost = a1.count("no link to the master")
    start_agent("127.0.0.1:5050")
    wait(lambda: a1.count("no link to the master") > lost, "the agent tries its new --master")
    check(a1.count("using the stored list of masters") == 1, "and does not use the list that it has learned from the old one")


def main():
    root = pathlib.Path(tempfile.mkdtemp(prefix="muster-reach-"))
    machines = [*(Machine(root, name, net) for name, net in zip(("m1", "m2", "m3", "m4", "a1"), hosts.make(5))), Machine(root, "laptop")]
    try:
        story(root, machines)
    except BaseException:
        secure.print_logs(root)
        raise
    finally:
        for m in machines:
            if m.process:
                m.process.kill()
        cluster.remove_cgroups(root.name)
        shutil.rmtree(root, ignore_errors=True)


if __name__ == "__main__":
    main()
