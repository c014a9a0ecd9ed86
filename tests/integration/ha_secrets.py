"""Stored secrets with two masters: a value reaches tasks and nothing else, a change is a release, and a master without the key says so."""
import base64
import hashlib
import http.client
import json
import os
import pathlib
import re
import subprocess

import cluster
from cluster import check, main, request, wait
from ha_cluster import NATIVE, HaCluster

PASSWORDS = [b"first-" + os.urandom(9).hex().encode(), b"second-" + os.urandom(9).hex().encode()]
BINARY = b"\0\xff\r\n" + os.urandom(100000) + b"\n"
# The tasks print hashes, so that no sandbox holds a value.
CMD = 'echo $(printf %s "$PASSWORD" | sha256sum) $(sha256sum < the.key); exec sleep 1000'
USES = {"secrets": {"p": {"source": "/shop/db"}}, "files": [{"path": "the.key", "secret": "shop/tls.key"}]}
APP = {**NATIVE, **USES, "id": "/web", "cmd": CMD, "env": {"PASSWORD": {"secret": "p"}}}
POD = {**USES, "id": "/pod", "containers": [
    {"name": "main", "exec": {"command": {"shell": CMD}}, "resources": {"cpus": 0.05, "mem": 32}, "environment": {"PASSWORD": {"secret": "p"}}}]}


def raw(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("GET", path)
    answer = connection.getresponse()
    return answer.status, answer.read()


def refused(answer, status, text):
    check(answer[0] == status and text in answer[2]["message"], f"{status}: {text}", answer)


def wait_values(c, app, password, count=1):
    """Wait until the app has exactly `count` tasks, which have got these values. Return their ids."""
    wanted = f"{hashlib.sha256(password).hexdigest()} - {hashlib.sha256(BINARY).hexdigest()} -\n".encode()
    port = c.wait_leader().port

    def tasks():
        ids = [t["id"] for t in c.get(f"/muster/tasks?app={app}")["tasks"]]
        return len(ids) == count and all(raw(port, f"/muster/tasks/{i}/output")[1] == wanted for i in ids) and ids
    ids = wait(tasks, f"{app} has {password}")
    c.wait_quiet()
    return ids


def spellings(value):
    """The value, and its middle in each of the three ways in which Base64 can encode it."""
    return [value] + [base64.b64encode(value[i:])[:-4] for i in range(3)]


def has_value(data):
    return any(text in data for value in [*PASSWORDS, BINARY[:60]] for text in spellings(value))


def files_with_values(c):
    found = []
    for path in cluster.files_below(c.dir):
        try:
            if path.is_file() and has_value(path.read_bytes()):
                found.append(path)
        except FileNotFoundError:
            pass
    return found


def set_and_change(c, leader, standby):
    refused(c.ask("PUT", "/muster/secrets/shop/db", PASSWORDS[0]), 409, "muster secret key create")
    leader.key.write_text(os.urandom(32).hex() + "\r\n")
    refused(c.ask("PUT", "/muster/secrets/shop/a%20b", b"x"), 400, "letters, digits")
    refused(c.ask("PUT", "/muster/secrets/big?froce=true", b"x"), 400, "force")
    refused(c.ask("PUT", "/muster/secrets/big", bytes(256 * 1024 + 1)), 413, "256 KiB")
    for port, name, value in (standby.port, "shop/db", PASSWORDS[0]), (standby.api, "shop/tls.key", BINARY):
        answer = request(port, "PUT", f"/muster/secrets/{name}", value)[2]
        check(answer["changed"] and answer["apps"] == [] and "deploymentId" not in answer, "a standby passes the value on", answer)
    c.accepted("POST", "/v2/apps", APP)
    c.accepted("POST", "/v2/pods", POD)
    first = wait_values(c, "/web", PASSWORDS[0])
    wait_values(c, "/pod", PASSWORDS[0])
    answer = c.accepted("PUT", "/muster/secrets/shop/db", PASSWORDS[0])
    check(not answer["changed"] and answer["apps"] == [] and wait_values(c, "/web", PASSWORDS[0]) == first, "the same value changes nothing", answer)
    refused(c.ask("DELETE", "/muster/secrets/shop/db"), 409, "/pod, /web")

    answer = c.accepted("PUT", "/muster/secrets/shop/db", PASSWORDS[1])
    check(answer["changed"] and answer["apps"] == ["/pod", "/web"] and answer["deploymentId"], "one deployment rolls both users", answer)
    wait_values(c, "/web", PASSWORDS[1])
    wait_values(c, "/pod", PASSWORDS[1])
    changes = c.get("/muster/versions/web")["versions"][0]["changes"]
    check([x["member"] for x in changes] == ["secretVersions.shop/db"], "the history names the secret", changes)
    for app in "/web", "/pod":
        done = subprocess.run([cluster.MUSTER, "app", "rollback", app, f"--url=127.0.0.1:{leader.api}"], capture_output=True, text=True, timeout=60)
        check(done.returncode == 0, "the rollback succeeds", done)
        wait_values(c, app, PASSWORDS[0])
    listed = c.get("/muster/secrets")["secrets"][0]
    check((listed["name"], listed["outdated"], listed["versions"]) == ("shop/db", ["/pod", "/web"], 2), "the list shows the older value", listed)
    c.accepted("DELETE", "/v2/pods/pod", want=(202,))


def only_the_agent_gets_values(c, leader):
    task = c.tasks("web")[0]
    ask = {"agent": task["slaveId"], "task": task["id"], "nonce": "0" * 32, "ticket": "0" * 32,
           "versions": {"shop/tls.key": c.get("/muster/secrets")["secrets"][1]["version"]}}
    refused(request(leader.port, "POST", "/api/v1/task-secrets", ask), 202, "ticket")
    refused(request(c.agents[0].port, "POST", "/api/v1/secrets-ticket", ask), 403, "has not asked")


def unread_bytes_from(port):
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return max((int(row[4].split(":")[1], 16) for row in rows if row[2].endswith(f":{port:04X}") and row[3] == "01"), default=0)


def fail_over_during_a_launch(c, leader, standby):
    def problems():
        return " ".join(c.get("/muster/secrets")["problems"] + c.get("/muster/status")["problems"])
    wait(lambda: f"127.0.0.1:{standby.port} has no key" in (p := problems()) and "1 master lacks the key" in p, "the standby is reported before it leads")
    standby.key.write_text(leader.key.read_text())
    wait(lambda: "key" not in problems(), "the standby takes the key without a restart")
    # The agent gets the task only when the leader cannot answer any more.
    agent, old = c.agents[0], c.tasks("web")[0]["id"]
    agent.freeze()
    c.accepted("PUT", "/v2/apps/web", {"instances": 2})
    new = wait(lambda: [t["id"] for t in c.get("/muster/tasks?app=/web")["tasks"] if t["id"] != old], "the master has the task")[0]
    wait(lambda: unread_bytes_from(leader.port) > 500, "the task has left the master")  # a ping is shorter
    leader.freeze()
    agent.resume()
    wait(lambda: new in json.dumps(c.state(agent)), "the agent has the task")
    leader.kill()
    check(set(wait_values(c, "/web", PASSWORDS[0], 2)) == {old, new}, "the launch has waited for the next leader, and scaling keeps the older value")


def a_leader_with_another_key_says_so(c, leader):
    right = leader.key.read_text()
    leader.key.write_text(os.urandom(32).hex())
    refused(c.ask("PUT", "/muster/secrets/other", b"x"), 409, "the stored secrets are sealed with the key")
    c.accepted("PUT", "/v2/apps/web", {"instances": 3})
    wait(lambda: "but the value was sealed with the key" in c.app("web").get("lastTaskFailure", {}).get("message", ""), "the task's reason names the keys")
    leader.key.write_text(right)
    wait_values(c, "/web", PASSWORDS[0], 3)


def key_command(*args, code=0):
    done = subprocess.run([cluster.MUSTER, "secret", "key", *map(str, args)], capture_output=True, text=True, timeout=60)
    check(done.returncode == code, f"secret key {args} ends with {code}", done)
    return done.stdout if code == 0 else done.stderr


def rotate_the_key(c, leader, standby):
    """The standby is down at first, and leads in the end."""
    def keys_of(folder):
        return key_command("export", "-", f"--dir={folder}").split()

    def sealing_keys():
        return re.findall(r'"1:([0-9a-f]{16}):', raw(leader.port, "/muster/backup")[1].decode("latin-1"))

    tasks, first, url = wait_values(c, "/web", PASSWORDS[0], 3), keys_of(leader.config), f"--url=127.0.0.1:{leader.api}"
    wait(lambda: "has been away" in str(c.get("/muster/status")["problems"]), "the standby has left the election")
    check("is away" in key_command("rotate", url, code=5), "each master must be there")
    standby.key.unlink()
    standby.start()
    wait(lambda: "has no key" in key_command("rotate", url, code=5), "each master must have the key")
    check(keys_of(leader.config) == first, "a refusal makes no key")
    standby.key.write_text(first[0])
    for name in "a", "b":  # they need a commit each
        c.accepted("PUT", f"/muster/secrets/{name}", bytes(256 * 1024))
    before = sealing_keys()
    for m in standby, leader:
        obstacle = m.key.with_name(f"secrets.key.new-{m.popen.pid}")
        obstacle.mkdir()
        check(f":{m.port} has not finished" in key_command("rotate", url, code=5), "a master that cannot replace its key is named")
        check(sealing_keys() == before and set(keys_of(leader.config)) == set(keys_of(standby.config)), "both masters can open all that either seals")
        obstacle.rmdir()
    wait(lambda: "would not seal" in str(c.get("/muster/secrets")["problems"]), "half a rotation is reported")
    answer = json.loads(key_command("rotate", "--json", f"--url=127.0.0.1:{standby.api}"))
    check(sealing_keys() == [answer["key"]] * 5 != before and answer["values"] == 5, "all versions have the new key", answer)
    ring = keys_of(leader.config)
    check(ring == keys_of(standby.config) and first[0] in ring[1:], "both masters keep the key of older backups")
    check({p.stat().st_mode & 0o777 for p in standby.key.parent.iterdir()} == {0o600}, "only the owner reads the keys")
    check(c.get("/muster/secrets")["problems"] == [] and wait_values(c, "/web", PASSWORDS[0], 3) == tasks, "no task has restarted")
    for name in "a", "b":
        c.accepted("DELETE", f"/muster/secrets/{name}")
    for _ in range(2):
        key_command("export", c.dir / "saved", f"--dir={leader.config}")
        key_command("import", c.dir / "saved", f"--dir={c.dir / 'new'}")
    check(keys_of(c.dir / "new") == ring, "export and import carry all keys")
    for path in list(standby.key.parent.glob("secrets.key.*")):
        path.unlink()
    wait(lambda: c.get("/muster/secrets") and keys_of(standby.config) == ring, "a master that has joined with the present key gets the others")
    leader.kill()
    c.wait_leader(not_=leader)
    c.wait_write()
    c.accepted("PUT", "/v2/apps/web", {"instances": 4})
    wait_values(c, "/web", PASSWORDS[0], 4)


def secrets_reach_their_tasks_and_nothing_else():
    c = HaCluster(masters=2, agents=1, docker="", registry=("zk", 1), flags=["--logging_level=DEBUG"], agent_flags=["--logging_level=DEBUG"])
    for m in c.masters:
        m.config = c.dir / f"{m.name}-config"
        m.key = m.config / "secure/secrets.key"
        m.key.parent.mkdir(parents=True)
        m.args.append(f"--secrets_key={m.key}")
    with c:
        leader, standby = c.leader(), c.standbys()[0]
        stream = http.client.HTTPConnection("127.0.0.1", leader.api, timeout=60)
        stream.request("GET", "/v2/events", headers={"Accept": "text/event-stream"})
        events = stream.getresponse()
        set_and_change(c, leader, standby)
        only_the_agent_gets_values(c, leader)
        fail_over_during_a_launch(c, leader, standby)
        a_leader_with_another_key_says_so(c, standby)
        rotate_the_key(c, standby, leader)

        try:
            seen = {"events": events.read()}
        except http.client.IncompleteRead as cut:
            seen = {"events": cut.partial}
        for path in "/muster/backup", "/state", "/flags", "/muster/secrets", "/muster/apps/web", "/muster/versions/web", "/muster/history":
            seen[path] = raw(leader.port, path)[1]
        seen["agent"] = raw(c.agents[0].port, "/state")[1]
        check(b"deployment_success" in seen["events"] and b'"sealed"' in seen["/muster/backup"], "the events and the backup are complete")
        check(not [name for name, data in seen.items() if has_value(data)], "no view has a value")
        found = files_with_values(c)
        check(found and all("task_files" in p.parts or p.name == "the.key" for p in found), "only the tasks' secret files have a value", found)
        c.clean_up()
        for name in "shop/db", "shop/tls.key":
            c.accepted("DELETE", f"/muster/secrets/{name}")
        check(c.get("/muster/secrets")["secrets"] == [], "the secrets are deleted")
        wait(lambda: not files_with_values(c), "no file has a value")


if __name__ == "__main__":
    main(secrets_reach_their_tasks_and_nothing_else)
