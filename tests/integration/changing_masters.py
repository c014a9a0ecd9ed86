"""The extension `masters` with real ZooKeeper servers: a cluster grows, heals and shrinks, and its task never restarts.
managed_joins.py tests the commands. This test looks at what ZooKeeper and the logs do."""
import contextlib
import json
import os
import re
import shutil
import sys
import time

import cluster
import fake_systemd
import ha_images
from cluster import check, wait

# Open a session of ZooKeeper's protocol without a login, create the node argv[1], and print the error.
CREATE = """
import socket, struct, sys
s = socket.create_connection(("127.0.0.1", 2181), 30)
def call(data):
    s.sendall(struct.pack(">i", len(data)) + data)
    return s.recv(struct.unpack(">i", s.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
def text(t):
    return struct.pack(">i", len(t)) + t.encode()
call(struct.pack(">iqiqi", 0, 0, 10000, 0, 16) + bytes(16))
answer = call(struct.pack(">ii", 1, 1) + text(sys.argv[1]) + text("") + struct.pack(">ii", 1, 31) + text("world") + text("anyone") + bytes(4))
print(struct.unpack(">iqi", answer[:16])[2])
"""
NO_RIGHT = -102


def call(host, method, path, body=None, login="member.json", port=5050):
    """Ask the host's own master. Return the status, which is 0 if it does not answer, and the body."""
    options = f"-X {method} --cacert {host.secure}/ca.pem"
    if login:
        who = json.loads((host.secure / login).read_text())["credentials"][0]
        options += f" -u {who['principal']}:{who['secret']}"
    if body is not None:
        (host.root / "body").write_bytes(body if isinstance(body, bytes) else json.dumps(body).encode())
        options += f" -H Content-Type:application/json --data-binary @{host.root}/body"
    text, _, status = host.run(f"curl -s -m 30 -w '\\n%{{http_code}}' {options} 'https://localhost:{port}{path}'", code=None).rpartition("\n")
    return int(status), json.loads(text) if text.startswith("{") else text


def view(host):
    return call(host, "GET", "/muster/masters")[1] or {"masters": [], "settled": False}


def states(host):
    return {m["host"]: m["state"] for m in view(host)["masters"]}


def leader(host):
    return next((m["host"] for m in view(host)["masters"] if m["is_leader"]), None)


def has_problems(host, *parts):
    """Wait until the status has exactly one problem for each of these texts."""
    seen = []

    def fits():
        status, body = call(host, "GET", "/muster/status")
        seen[:] = body["problems"] if status == 200 else [status]
        return status == 200 and len(seen) == len(parts) and all(part in str(seen) for part in parts)
    with contextlib.suppress(AssertionError):
        return wait(fits, "", every=0.3)
    return check(False, f"the problems are {parts}", seen)


def members_of_logs(host):
    logs = call(host, "GET", "/registry")[1]["registry"]
    return {name: sorted(m["address"] for m in log["members"] if m["member"]) for name, log in logs.items()}


def settles(voters, spares=(), vacant=()):
    """All masters agree on the seats, and ZooKeeper and all four logs have exactly these voters."""
    wanted = {**{h.name: "voting" for h in voters}, **{h.name: "spare" for h in spares}}
    for host in *voters, *spares:
        try:
            wait(lambda h=host: view(h)["settled"] and states(h) == wanted, f"{host.name} shows {wanted}", every=0.3)
        except AssertionError:
            print(json.dumps(view(host), indent=1))
            raise
    addresses = sorted(f"{h.ip}:5050" for h in (*voters, *vacant))
    check(members_of_logs(voters[0]) == dict.fromkeys(["master", "apps", "jobs", "plugins"], addresses), "all logs have the voters", members_of_logs(voters[0]))
    servers = voters[0].run(f"cd {voters[0].root}/var/lib/muster-zookeeper; cat $(sed -n 's/^dynamicConfigFile=//p' zoo.cfg)").split()
    check(sorted(line.split("=")[1].split(":")[0] for line in servers) == sorted(h.ip for h in voters), "ZooKeeper has the voters", servers)


def join(master, host, flags=""):
    host.run(master.run(f"muster master token {host.name}").splitlines()[-1].strip() + flags)


def remove(master, host):
    status, body = call(master, "DELETE", f"/muster/masters/{host.name}")
    check(status == 200, f"{host.name} may be removed", status, body)
    wait(lambda: "invites it again" in (host.root / "run/muster-master.log").read_text(), "the removed master has ended, and does not start again")


def accepts_a_change(host):
    body = {"cmd": "true", "instances": 0, "labels": {"at": str(time.time())}}
    wait(lambda: call(host, "PUT", "/v2/apps/idle?force=true", body, port=8080)[0] in (200, 201), "the cluster accepts a change")


def the_routes_refuse(h1, h2):
    row = {"host": "host9", "address": "10.78.0.9", "port": 5050, "certificate": (h1.secure / "ca.pem").read_text()}
    before = call(h1, "GET", "/muster/masters/roster")[1]["roster"]
    for method, path, body in ("GET", "/roster", None), ("POST", "", row), ("DELETE", "/host2", None), ("GET", "", None):
        for login, wanted in (None, 401), ("agent.json", 403):
            check(call(h1, method, "/muster/masters" + path, body, login)[0] == wanted, f"{method} {path} with {login} gets {wanted}")
    for method, path, body, wanted, reason in [
        ("POST", "", [], 400, "needs 'host'"),
        ("POST", "", {**row, "replace": "host2"}, 400, "replace"),
        ("POST", "", {**row, "host": "a\nb"}, 400, "'host'"),
        ("POST", "", {**row, "address": "10.78.0.9;x"}, 400, "'address'"),
        ("POST", "", {**row, "port": 2**32 + 1}, 400, "'port'"),
        ("POST", "", {**row, "certificate": "x"}, 400, "'certificate'"),
        ("POST", "", {**row, "address": h2.ip}, 409, "--replace=host2"),
        ("POST", "", {**row, "replaces": "host7"}, 404, "not a master"),
        ("POST", "", {**row, "replaces": "host1"}, 409, "no quorum without host1"),
        ("DELETE", "/host1", None, 409, "no quorum without host1"),
        ("DELETE", "/host7", None, 404, "not a master"),
    ]:
        status, answer = call(h2, method, "/muster/masters" + path, body)  # through a standby
        check(status == wanted and reason in answer["message"], f"{method} {path} is refused with {reason}", status, answer)
    check(call(h1, "GET", "/muster/masters/roster")[1]["roster"] == before, "the refusals have changed nothing")
    zookeeper_is_closed(h1)


def zookeeper_is_closed(host):
    (host.root / "create.py").write_text(CREATE)
    for path in "/x", "/zookeeper/x", "/zookeeper/quota/x", "/muster/x":
        check(int(host.run(f"{sys.executable} {host.root}/create.py {path}")) == NO_RIGHT, f"a user without the password cannot create {path}")


def garbled_logs_heal(hosts, count):
    """A full disk leaves a record in ZooKeeper's log whose length is nonsense."""
    states = [host.root / "var/lib/muster-zookeeper" for host in hosts]
    for state in states:
        shutil.rmtree(state / "damaged", ignore_errors=True)
    for host, state in zip(hosts[:count], states):
        wait(lambda s=state: list(s.glob("data/*/log.*")), "ZooKeeper has a log")
        host.run("systemctl stop muster-zookeeper")
        for log in state.glob("data/*/log.*"):
            with open(log, "r+b") as file:
                file.seek(24)
                file.write(b"\x11\x12\0\0")
    for host in hosts[:count]:
        host.run("systemctl start muster-zookeeper")
    wait(lambda: [any(state.glob("damaged/log.*")) for state in states] == [n < count for n in range(3)], "just the garbled logs are set aside")
    settles(hosts)
    wait(lambda: all((state / "damaged/currentEpoch").exists() for state in states[:count]), "an emptied server gives up the epoch that could win a vote")
    has_problems(hosts[0])
    accepts_a_change(hosts[0])
    zookeeper_is_closed(hosts[0])


def server_fact(host, name):
    return re.findall(f"{name}: (.*)", host.run("exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; cat <&3", code=None))


def cut_out_nodes(log):
    """Keep the last record, so that the server seems to be up to date. Returns how many are gone."""
    data, at, records = log.read_bytes(), 16, []
    while size := int.from_bytes(data[at + 8:at + 12], "big"):
        records.append(data[at:at + size + 13])
        at += size + 13
    kept = [record for record in records[:-1] if b"10.78.0." not in record] + records[-1:]
    log.write_bytes(data[:16] + b"".join(kept) + data[at:])
    return len(records) - len(kept)


def a_gap_in_a_log_heals(hosts):
    """A master whose server has other candidates may wait for ever for a leader that is gone, while the others wait for this master."""
    host = next(host for host in hosts if server_fact(host, "Mode") == ["follower"])
    next(other for other in hosts if other is not host).run("systemctl restart muster-master")
    settles(hosts)
    has_problems(hosts[0])
    host.run("systemctl stop muster-zookeeper")
    check(sum(map(cut_out_nodes, host.root.glob("var/lib/muster-zookeeper/data/*/log.*"))), "the log has lost the nodes of a master")
    host.run("systemctl start muster-zookeeper")
    wait(lambda: (count := server_fact(host, "Node count")) and all(server_fact(other, "Node count") == count for other in hosts), "all servers have the same nodes", every=0.5)
    settles(hosts)


def the_only_copy_of_an_image_stays(h1, h2):
    """Both masters get an image. A folder in the place of its manifest keeps host1 from fetching that again."""
    def ask(method, path, body=None):
        status, answer = call(h1, method, path, body)
        return status, {}, answer
    image = ha_images.Image("shop/web", b"x").push(ask)
    wait(lambda: ask("GET", "/muster/images")[2]["images"][0]["copies"] == 2, "the spare has the image")
    (blob,) = cluster.files_below(h1.root, ha_images.digest(image.manifest)[7:])
    blob.unlink()
    blob.mkdir()
    check(image.missing(ask), "the leader has lost the manifest")
    ha_images.expect(ask("DELETE", "/muster/masters/host2"), 409, "only copy of an image")
    row = {"host": "host9", "address": "10.78.0.9", "port": 5050, "certificate": (h1.secure / "ca.pem").read_text(), "replaces": "host2"}
    ha_images.expect(ask("POST", "/muster/masters", row), 409, "only copy of an image")
    ha_images.expect(ask("DELETE", f"/muster/images?name={image.name}"), 200)


def grow_and_heal(h1, h2, h3, h4):
    join(h1, h2)
    settles([h1], [h2])
    has_problems(h1, "host2 is a spare")
    the_routes_refuse(h1, h2)
    the_only_copy_of_an_image_stays(h1, h2)

    h1.run("systemctl stop muster-master")
    wait(lambda: "nothing can be written" in str(call(h2, "GET", "/registry")), "the spare has no quorum")
    h1.run("systemctl start muster-master")
    accepts_a_change(h1)
    check(leader(h1) == "host2", "the spare leads with the vote of the only voter", view(h1))

    join(h1, h3)
    settles([h1, h2, h3])
    check(view(h3)["may_fail"] == 1 and all(m["may_stop"] for m in view(h3)["masters"]), "one of three masters may fail", view(h3))
    has_problems(h1)
    a_gap_in_a_log_heals([h1, h2, h3])
    for count in 1, *cluster.if_long(2, 3):
        garbled_logs_heal([h1, h2, h3], count)

    h2.run("systemctl stop muster-master; systemctl stop muster-zookeeper; systemctl start muster-master")
    h2.run("systemctl stop muster-zookeeper")  # the master's unit has started it again
    wait(lambda: leader(h2) in ("host1", "host3"), "a master names the leader before its own ZooKeeper runs")
    h2.run("systemctl stop muster-zookeeper; kill -KILL $(systemctl show --value -p MainPID muster-master); systemctl stop muster-master")
    has_problems(h1, "host2 (10.78.0.2) does not respond", "no master may fail")
    check([m["may_stop"] for m in view(h1)["masters"]] == [False, True, False], "the other two may not stop", view(h1))
    check(call(h1, "DELETE", "/muster/masters/host3")[0] == 409, "and cannot be removed")
    join(h1, h4, " --replace=host2")
    settles([h1, h3, h4])
    has_problems(h1)


def a_removed_server_stays_out(host):
    """The host was off while it was replaced, so its files still say that it votes."""
    (host.root / "run/muster-zookeeper.log").write_text("")
    host.run("systemctl start muster-zookeeper")
    wait(lambda: "SSL" in (host.root / "run/muster-zookeeper.log").read_text(), "the handshake of the removed server fails")
    check("not currently serving" in host.run("exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; cat <&3"), "the removed server serves nobody")
    host.run("systemctl start muster-master")
    wait(lambda: "invites it again" in (host.root / "run/muster-master.log").read_text(), "its master learns of the removal, and ends")
    host.run("systemctl stop muster-zookeeper")


def five_and_back(h1, h3, h4, h5, h6):
    h1.run(f"muster backup save {h1.root}/three.backup")
    join(h1, h5)
    h1.run(f"muster backup restore --replace {h1.root}/three.backup")  # it must not bring the old list of masters back
    settles([h1, h3, h4], [h5])
    h4.run("systemctl stop muster-master")
    until = time.monotonic() + 12  # by itself, a log gives a seat away after ten seconds
    while time.monotonic() < until:
        accepts_a_change(h1)
        time.sleep(0.5)
    h4.run("systemctl start muster-master")
    settles([h1, h3, h4], [h5])

    hosts = [h1, h3, h4, h5]
    pids = [h.pid("muster-master") for h in hosts]
    join(h1, h6)
    settles([*hosts, h6])
    check(view(h6)["may_fail"] == 2, "two of five masters may fail")
    check([h.pid("muster-master") for h in hosts] == pids, "the new quorum has restarted no master")
    hosts.append(h6)

    def take(name):
        return hosts.pop([h.name for h in hosts].index(name))

    first = take(leader(h1))
    remove(hosts[0], first)
    wait(lambda: view(hosts[0])["settled"] and len(states(hosts[0])) == 4, "the leader has left")
    spare = take(next(name for name, state in states(hosts[0]).items() if state == "spare"))
    settles(hosts, [spare])
    remove(spare, hosts.pop())
    hosts.append(spare)
    settles(hosts)
    last = hosts.pop(0)
    remove(hosts[0], last)
    settles(hosts, vacant=[last])
    has_problems(hosts[0], "only two vote")
    check(call(hosts[0], "DELETE", f"/muster/masters/{hosts[1].name}")[0] == 409, "the last two masters stay")
    accepts_a_change(hosts[0])
    return hosts[0]


def tasks_of(host):
    return [(t["id"], t["state"]) for t in host.ask("task list")["tasks"]]


def main():
    with fake_systemd.site() as site:
        h1, h2, h3, h4 = (site.add(f"host{n}", n) for n in range(1, 5))
        (site.dir / "nap.json").write_text(json.dumps({"id": "/nap", "cmd": "sleep 10000"}))
        h1.run(f"muster init --start; muster app create {site.dir}/nap.json")
        tasks = tasks_of(h1)
        check(len(tasks) == 1, "a task runs", tasks)
        grow_and_heal(h1, h2, h3, h4)
        master = h1
        if not os.environ.get("TEST_SHORT"):
            a_removed_server_stays_out(h2)
            master = five_and_back(h1, h3, h4, site.add("host5", 5), site.add("host6", 6))
        wait(lambda: tasks_of(master) == tasks, "the task has never restarted")


if __name__ == "__main__":
    if not shutil.which("java") or not os.path.exists("/usr/share/java/zookeeper.jar"):
        sys.exit(1 if "zookeeper" in os.environ.get("MU_REQUIRE", "") else 77)
    main()
