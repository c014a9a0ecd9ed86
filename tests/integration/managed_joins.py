"""`muster init --start`, the tokens and the joins, on hosts with a stand-in for systemd. Each command is also refused, interrupted and repeated."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

import fake_systemd
from cluster import check, wait
from howto import Page, commands_of

BOTH = ["muster-agent", "muster-master"]


def files_of(host):
    return {path: path.read_bytes() for path in host.config.rglob("*") if path.is_file()}


def refused(host, command, *reasons, code=1):
    """The command gives all reasons at once, and changes nothing."""
    files, enabled = files_of(host), host.enabled()
    text = host.run(command, code=code)
    check(all(reason in text for reason in reasons), f"'{command}' is refused with {reasons}", text)
    changed = {path for path, _ in files.items() ^ files_of(host).items()}
    check(not changed and host.enabled() == enabled, f"'{command}' has changed nothing", changed, enabled)


def wait_for_seat(host, seat):
    """A master copies the leader's roster in the background, which changes its files."""
    wait(lambda: f"seat={seat}\n" in (host.secure / "masters/settings").read_text(), f"{host.name} knows that its seat is {seat}")


def interrupt(host, command, files=(), calls=()):
    """Let the command end at the writing of each of these files, and kill it at each of these calls of systemctl."""
    for name in files:
        path = host.config / name
        path.unlink(missing_ok=True)
        path.mkdir(parents=True)
        text = host.run(f"! {command}")
        check(path.name in text, f"'{command}' fails at {name}", text)
        path.rmdir()
    for call in calls:
        host.run(f"exec {command}", code=-signal.SIGKILL, KILL_AT=call)


def invite(master, role, name):
    """Return the command that the token prints."""
    return master.run(f"muster {role} token {name}").splitlines()[-1].strip()


def from_manual(page, beginning, join="URL TOKEN"):
    """The page's command, with the URL and the token of a printed join."""
    line = next(line for block in Page(page).blocks for line in commands_of(block).splitlines() if line.startswith(beginning))
    return line.partition("#")[0].strip().replace("URL TOKEN", " ".join(join.split()[-2:]))


def work_of(master):
    """What no command may change: the ids of the tasks, and of their agents."""
    tasks = master.ask("task list")["tasks"]
    return sorted((t["id"], t["node"], t["state"]) for t in tasks)


def an_open_cluster_becomes_managed(h1, h2):
    (h1.config / "zk").write_text("zk://10.78.0.9:2181/mesos\n")
    (h1.root / "run/muster-agent.state").write_text("masked\n")
    listen = "import socket, sys; s = socket.create_server(('', 8080)); print(flush=True); sys.stdin.read()"
    with subprocess.Popen([*h1.prefix, sys.executable, "-c", listen], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other:
        other.stdout.readline()
        refused(h1, "muster init --start a,b", "your own ZooKeeper", "muster-agent is masked", "Port 8080 is in use", "'a,b' is not a host name")
    (h1.config / "zk").unlink()
    (h1.root / "run/muster-agent.state").unlink()
    (h1.root / "etc/default").mkdir()
    (h1.root / "etc/default/mesos-master").write_text("MESOS_ZK=zk://10.78.0.9:2181/mesos\n")
    refused(h1, f"muster init --start --dir={h1.root}/other", "your own ZooKeeper", "leave out --dir")
    (h1.root / "etc/default/mesos-master").unlink()

    for host in h1, h2:
        host.run(f"mkdir -p {host.root}/etc/default; echo MUSTER_OPEN_CLUSTER=true >{host.root}/etc/default/muster")
    h1.run("systemctl start muster-master; systemctl start muster-agent")
    h2.run(f"echo master={h1.ip}:5050 >>{h2.config}/agent.conf; systemctl start muster-agent")
    wait(lambda: h1.run("muster node list", code=None).count("active") == 2, "the open cluster has two agents")
    app = {"id": "/nap", "cmd": "sleep 1000", "instances": 2, "constraints": [["hostname", "UNIQUE"]]}
    (h1.root / "app.json").write_text(json.dumps(app))
    h1.run(f"muster app create {h1.root}/app.json")
    work = work_of(h1)
    refused(h2, "muster init --start", "works for another cluster")

    interrupt(h1, "muster init --start", ["secure/acls.json", "secure/managed"], ["restart muster-master", "restart muster-agent"])
    text = h1.run(from_manual("first-cluster.md", "muster init --start"))
    check("muster agent token host2" in text and "token host1" not in text, "init names the agent that must join", text)
    check(h1.enabled() == BOTH, "init enables both services")
    master = h1.pid("muster-master")
    h1.run("muster init --start")
    check(h1.pid("muster-master") == master, "a second init leaves the master alone")

    join = invite(h1, "agent", "host2")
    check(f"https://{h1.ip}:5050" in join and h1.pid("muster-zookeeper") == 0, "an agent's token has an address, and needs no ZooKeeper", join)
    refused(h2, join.replace("agent", "master"), "The token is for 'muster agent join'")
    interrupt(h2, join, ["secure/member.json"], ["enable muster-agent"])
    h2.run(from_manual("first-cluster.md", "muster agent join", join))
    check("needs no token" in h2.run(invite(h1, "agent", "host2")), "a member keeps a valid credential")
    h1.run("muster credential revoke host2")
    check("new credential" in h2.run(invite(h1, "agent", "host2")), "a revoked host joins again")
    check(h2.enabled() == ["muster-agent"], "the join enables the agent")
    check([n["status"] for n in h1.ask("node list")["nodes"]] == ["active"] * 2, "the join ends when the agent has registered")
    check(work_of(h1) == work, "no task has restarted")
    refused(h2, "muster init --start", "has joined a cluster")
    return work


def zookeeper_is_small(host):
    """Its script lets Java skip unknown options, which would hide a wrong name."""
    process = pathlib.Path(f"/proc/{host.pid('muster-zookeeper')}")
    options = [word for word in (process / "cmdline").read_text().split("\0") if word.startswith("-X") and "IgnoreUnrecognized" not in word]
    host.run(f"java {' '.join(options)} -version")
    check(re.search(r" r--p .*/classes\.jsa\n", (process / "maps").read_text()), "Java has not copied its archive of classes")


def the_first_token_starts_zookeeper(h1):
    (h1.root / "usr/share/java").unlink()
    refused(h1, "muster master token host2 --address=10.78.0.99", "apt install zookeeper", "not an address of this host")
    (h1.root / "usr/share/java").symlink_to("/usr/share/java")
    interrupt(h1, "muster master token host2", ["secure/masters/trust.pem"], ["restart muster-master"])
    join = invite(h1, "master", "host2")
    master = h1.pid("muster-master")
    check(h1.pid("muster-zookeeper") != 0 and "--zk=" in h1.run(f"cat /proc/{master}/cmdline"), "the master runs on ZooKeeper")
    zookeeper_is_small(h1)
    invite(h1, "master", "unused")
    check(h1.pid("muster-master") == master, "a later token restarts nothing")
    users = json.loads((h1.secure / "credentials.json").read_text())
    users["credentials"].append({"principal": "ann", "secret": "ann-secret"})
    (h1.secure / "credentials.json").write_text(json.dumps(users))
    as_ann = f"curl -s -o /dev/null -w %{{http_code}} --cacert {h1.secure}/ca.pem -u ann:ann-secret https://{h1.ip}:5050/muster/masters"
    h1.run(f"kill -HUP {master}")
    wait(lambda: h1.run(as_ann) == "200", "a new user may list the masters")
    check(h1.run(as_ann + "/roster") == "403", "a new user does not get ZooKeeper's password")
    return join


def an_agent_becomes_a_master(h1, h2, h3, join):
    interrupt(h2, join, ["secure/secrets.key", "secure/ca.key", "secure/masters/identity.pem", "secure/masters/trust.pem", "secure/managed"])
    h2.run(f"{h2.root}/usr/lib/muster/start master", code=78)
    refused(h3, join, "token is not valid")
    interrupt(h2, join, calls=["start muster-master", "restart muster-agent"])
    text = h2.run(from_manual("several-masters.md", "muster master join URL", join))
    check("spare master" in text and "protects nothing yet" in text and "master list" not in text and h2.enabled() == BOTH, "the second master is a spare", text)
    check("muster master remove host1" in h2.run(join + " --replace=HOST1", code=1), "a master that has joined does not ignore --replace")


def states(master):
    return {m["host"]: m["state"] for m in master.ask("master list")["masters"]}


def has_port_8080(host):
    return ":8080 " in host.run("ss -Htln")


def no_token_goes_to_port_8080(host):
    """Commands without a profile, as on an agent's host, and on a master whose flag has no value."""
    conf = host.root / "other/etc/muster"
    conf.mkdir(parents=True)
    line = f"MUSTER_CONFIG_ROOT={host.root}/other XDG_CONFIG_HOME={conf} timeout 30 muster app list"
    (conf / "agent.conf").write_text(f"master={host.ip}:5050\nssl_cert_file=any\nssl_ca_file={host.secure}/ca.pem\n")
    text = host.run(line, code=None, MUSTER_TOKEN="mu_wrong")
    check("MUSTER_TOKEN is wrong" in text, "the master judges a token from an agent's host", text)
    (conf / "master.conf").write_text("one_port  # as the start script reads it\n")
    text = host.run(line, code=None)
    check("muster login" in text, "the master answers", text)


def a_new_cluster_leaves_port_8080_free(host):
    def status(path, more=""):
        return host.run(f"curl -s -o /dev/null -w %{{http_code}} --cacert {host.secure}/ca.pem -u admin:{password} {more} https://{host.ip}:5050{path}")

    refused(host, "muster master one-port on", "--one_port")
    listen = "import socket, sys; s = socket.create_server(('', 8080)); print(flush=True); sys.stdin.read()"
    with subprocess.Popen([*host.prefix, sys.executable, "-c", listen], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other:
        other.stdout.readline()
        host.run(from_manual("three-hosts.md", "muster init --start"))
        check(host.ask("app list")["apps"] == [], "a command does not take the server on port 8080 for the master")
        no_token_goes_to_port_8080(host)
        password = json.loads((host.config / "client.json").read_text())["password"]
        for path in "/ui/", "/ping", "/v2/apps", "/v1/jobs", "/muster/status", "/master/state":
            check(status(path) == "200", f"port 5050 has {path}")
        for path, expected in ("/v2/apps", "200"), ("/master/state", "404"), ("/muster/join", "404"):
            check(status(path, "-H 'X-Muster-Visitor: 1'") == expected, f"a visitor of the console gets {expected} for {path}")
        text = host.run("muster master one-port off", code=5)
        check("another process uses it" in text and (host.secure / "one-port").exists(), "a port that is in use is not taken back", text)
    host.run("muster master one-port off")
    check(has_port_8080(host), "the master has taken its port back")
    host.stop()


def a_master_gets_an_address_for_clients(standby, other, newcomer):
    def listed():
        return {m["hostname"]: m.get("client_address") for m in other.ask("status")["masters"]}
    outer = "10.80.0.2"
    standby.set_up(f"ip addr add {outer}/32 dev lo")
    at_outer = f"muster status --url=https://{outer}:5050 --ca={standby.secure}/ca.pem"
    check("muster master address" in standby.run(at_outer, code=3), "a certificate for other names is reported as that")
    refused(standby, "muster master address localhost", "other machines", code=2)
    refused(newcomer, f"muster master address {outer}", "not a master")
    master = standby.pid("muster-master")
    standby.run(f"muster master address {outer}")
    check(listed() == {"host1": None, "host2": outer, "host3": None}, "the status has the address", listed())
    wait(lambda: standby.run(f"curl -s -o /dev/null -w %{{http_code}} --cacert {standby.secure}/ca.pem https://{outer}:5050/health", code=None) == "200",
         "the master serves the new certificate")
    urls = re.search(r"MUSTER_URL +(.*)", other.run("muster token create ci --role=viewer --apps=/"))[1]
    check(outer in urls and standby.ip not in urls and standby.pid("muster-master") == master, "a pipeline gets that address, and nothing has restarted", urls)


def main():
    with fake_systemd.site() as site:
        h1, h2, h3 = (site.add(f"host{n}", n) for n in (1, 2, 3))
        work = an_open_cluster_becomes_managed(h1, h2)
        an_agent_becomes_a_master(h1, h2, h3, the_first_token_starts_zookeeper(h1))
        join = invite(h2, "master", "host3")
        h2.run("muster secret key rotate")
        keys = h1.run("muster secret key export -").split()

        stranger = site.add("stranger", 9)
        a_new_cluster_leaves_port_8080_free(stranger)
        refused(stranger, join, "belongs to a secure cluster already", code=5)

        check(has_port_8080(h1) and has_port_8080(h2), "the masters have Marathon's port by default")
        h2.run("muster master one-port on")

        h3.set_up("ip addr add 10.79.0.3/32 dev eth0")
        text = h3.run(join)
        h3.run(f"curl -sSf --cacert {h3.secure}/ca.pem https://10.79.0.3:5051/health")  # the certificate has all addresses
        check("3 voting masters, and 1 may fail" in text, "the third master, invited by a standby, completes the cluster", text)
        wait(lambda: work_of(h3) == work, "commands work on a joined master, and no task has restarted")
        check(not any(map(has_port_8080, (h1, h2, h3))), "one command has freed port 8080, also on a later master")
        check(not any("gateway_header_limit" in (host.config / "agent.conf").read_text() for host in (h1, h2, h3)), "a cluster from before init keeps its limit, also on later hosts")
        wait(lambda: len(keys) == 2 and h3.run("muster secret key export -").split() == keys, "the new master has the former key of the secrets too")

        wait_for_seat(h2, "voting")
        a_master_gets_an_address_for_clients(h2, h1, site.add("newcomer", 8))

        site.destroy(h3)
        h3 = site.add("host3", 3)
        join = invite(h1, "master", "host3")
        refused(h3, join, "--replace=host3")
        refused(h3, join + " --replace=host7", "host7 is no master")
        if os.environ.get("TEST_SHORT"):
            return
        text = h3.run(from_manual("several-masters.md", "muster master join --replace", join))
        check("3 voting masters, and 1 may fail" in text, "a rebuilt host takes its own place, with the same token", text)

        h1.run("muster master remove host2")
        wait(lambda: h2.pid("muster-master") == 0, "the removed master has ended")
        refused(h2, "muster master token host4", "was removed")
        join = invite(h3, "master", "host2")
        interrupt(h2, join, calls=["stop muster-zookeeper", "start muster-master"])
        h2.run(join)
        check(states(h2) == dict.fromkeys(["host1", "host2", "host3"], "voting"), "a removed master joins again", states(h2))
        check(list(h2.root.glob("master/replicated_log.old-*/*")) and list(h2.secure.glob("masters.old-*/identity.pem")), "its old files are kept")
        wait(lambda: work_of(h2) == work, "no task has restarted")


if __name__ == "__main__":
    if not shutil.which("java") or not os.path.exists("/usr/share/java/zookeeper.jar"):
        sys.exit(1 if "zookeeper" in os.environ.get("MU_REQUIRE", "") else 77)
    main()
