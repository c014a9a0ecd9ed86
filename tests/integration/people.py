"""Users and tokens on two masters. Most requests go to the standby, which must ask the leader. roles.py tests what each role may do.

Run under with-zookeeper."""
import base64
import concurrent.futures
import hashlib
import hmac
import http.client
import json
import pathlib
import subprocess

import api_contract
import cluster
from access import ACLS, USERS, basic, files, signed_in
from cluster import check, main, request, wait
from ha_cluster import LONG_SESSION, NATIVE, HaCluster
from people_kit import CLOSED, PASSWORD, STRANGER, bearer, expect, invitation, session, token, user, wait_loaded
from reloading import only_these_end, stream

HERE = pathlib.Path(__file__).resolve().parent
KEY = "k" * 32
SHOP = {"apps": "/shop"}
IDLE = {"instances": 0, "container": {"docker": {"image": "x"}}, "networks": [{"mode": "container/bridge"}]}


def send(port, method, path, body, headers, source="127.0.0.1"):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60, source_address=(source, 0))
    try:
        connection.request(method, path, body, headers)
        answer = connection.getresponse()
        raw = answer.read()
        api_contract.check(method, path, answer, raw)
        return answer.status, raw
    finally:
        connection.close()


def works(c, who):
    for node in c.masters:
        for port in node.port, node.api:
            expect(200, port, "GET", "/muster/people/me", by=who)


def is_refused(c, who, why="wrong"):
    """Each refusal comes from an address of its own, so that none has to wait."""
    for node in c.masters:
        def refusal():
            c.addresses += 1
            status, text = send(node.port, "GET", "/metrics/snapshot", None, who, f"127.1.{c.addresses // 250}.{c.addresses % 250 + 1}")
            return status == 401 and why.encode() in text
        wait(refusal, f"{node.name} says that the token is {why}")


def events(c, who):
    return [stream(c.wait_leader().api, "/v2/events", {"Accept": "text/event-stream", **who})]


def a_master_without_the_extension_stops_additions(c, leader, standby):
    for flags in ["--no-people"], []:
        standby.stop()
        standby.args = [arg for arg in standby.args if arg != "--no-people"] + flags
        standby.start()
        wait(lambda: c.named_leader(standby), "the standby is back")
        # The role is wrong, so nothing is added before the leader has seen the standby.
        for path in "/muster/users", "/muster/tokens":
            wanted = f":{standby.port} has other flags" if flags else "'role' must"
            wait(lambda: wanted in str(request(leader.api, "POST", path, {"name": "x"})), wanted)
        if flags:
            leader.stop()
            c.wait_ready()
            leader.start()
            wait(lambda: c.named_leader(leader) == standby.port, "the master without the extension leads")
            wait(lambda: "other flags" in str(request(leader.api, "GET", "/v2/apps", headers=bearer("mu_" + "1" * 73))), "a token gets the reason")
            said = send(leader.api, "POST", "/muster/session", '{"principal": "ann", "secret": "x"}', {}, "127.0.0.99")
            check(said[0] == 403 and b"other flags" in said[1], "a user gets the reason", said)
    expect(409, standby.api, "POST", "/muster/people/login", {"secret": "s" * 32}, STRANGER)


def a_silent_master_stops_no_addition(c, leader, standby):
    standby.stop()
    standby.start()  # under a new id, which the leader has not asked yet
    wait(lambda: c.named_leader(standby) and "away" not in str(c.get("/muster/status", master=leader)["masters"]), "the leader lists the standby")
    standby.freeze()
    try:
        answer = request(leader.api, "POST", "/muster/tokens", {"name": "x"})
        check("'role' must" in str(answer), "the request gets past the question to the masters", answer)
    finally:
        standby.resume()


def bad_input_is_named(c, leader, standby):
    good = {"name": "x", "role": "deployer", **SHOP}
    for member, value in (("name", ""), ("name", "a:b"), ("name", "x" * 64), ("role", "root"), ("apps", ""), ("apps", "shop"), ("apps", "/shop/"), ("apps", ",/a"),
                          ("apps", "/a/../b"), ("apps", ["/shop"]), ("apps", "/a," * 400), ("hosts", "*example.org"), ("ports", "9-1"), ("ports", "0"), ("hash", "")):
        for path in "/muster/users", "/muster/tokens":
            check(f"'{member}'" in expect(400, standby.api, "POST", path, {**good, member: value})["message"], "the refusal names the member", member)
    for more in {"seconds": 0}, {"seconds": 367 * 86400}, {"role": "admin"}:
        expect(400, standby.api, "POST", "/muster/tokens", {**good, **more})
    expect(409, standby.api, "POST", "/muster/users", {**good, "name": "reader"})


def a_link_works_once(c, leader, standby):
    port = standby.api
    added = expect(201, port, "POST", "/muster/users", {"name": "ann", "role": "deployer", **SHOP})
    expect(403, port, "POST", "/muster/session", {"principal": "ann", "secret": ""})
    expect(400, port, "POST", "/muster/people/welcome", {**invitation(added), "password": "short"}, STRANGER)
    expect(403, port, "POST", "/muster/people/welcome", invitation({"link": f"/{'0' * 64}ann"}), STRANGER)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        statuses = pool.map(lambda _: request(port, "POST", "/muster/people/welcome", invitation(added), STRANGER)[0], range(4))
    check(sorted(statuses) == [200, 403, 403, 403], "one of four uses wins")
    first, second = session(port, "ann"), bearer(session(leader.port, "ann"))
    cookie = {"Cookie": f"muster_session={first}"}
    check(send(port, "GET", "/muster/session", None, cookie) == (200, b'{"principal":"user:ann"}'), "the cookie works")
    check(send(port, "DELETE", "/muster/session", None, cookie)[0] == 200, "ann signs out")
    is_refused(c, cookie)
    works(c, second)
    reset = expect(200, port, "PATCH", "/muster/users/ann", {"reset": True})
    is_refused(c, second)
    expect(403, port, "POST", "/muster/session", {"principal": "ann", "secret": PASSWORD})
    expect(200, port, "POST", "/muster/people/welcome", invitation(reset), STRANGER)


def a_code_signs_one_command_in(c, leader, standby):
    port, secret = standby.api, {"secret": "s" * 32}
    expect(403, leader.port, "POST", "/directory/nobody")
    ann = bearer(expect(200, leader.port, "POST", "/directory/ann"))
    code = expect(202, port, "POST", "/muster/people/login", secret, STRANGER)["code"]
    expect(400, port, "POST", "/muster/people/approve", {"code": code[:-1] + "0"}, ann)
    expect(403, port, "POST", "/muster/people/approve", {"code": code}, bearer(token(port, "own", "viewer", ann, **SHOP)))
    expect(200, port, "POST", "/muster/people/approve", {"code": code.lower()}, ann)
    expect(202, port, "POST", "/muster/people/login", {"secret": "t" * 32}, STRANGER)
    works(c, bearer(expect(200, port, "POST", "/muster/people/login", secret, STRANGER)["secret"]))
    expect(202, port, "POST", "/muster/people/login", secret, STRANGER)


def a_token_never_exceeds_its_maker(c, leader, standby):
    port = standby.api
    rights = {"role": "deployer", "apps": "/shop", "hosts": "*.example.org", "ports": "8000-8099"}
    ben = user(port, "ben", **rights)
    for member, value in ("role", "operator"), ("apps", "/shopping"), ("apps", "/shop,/"), ("hosts", "example.org"), ("hosts", "*.org"), ("ports", "8000-8100"):
        expect(403, port, "POST", "/muster/tokens", {"name": "ci", **rights, member: value}, ben)
    secret = token(port, "ci", by=ben, **rights)
    ci = basic("anything", secret)
    expect(201, port, "POST", "/v2/apps", {"id": "/shop/a", **IDLE}, ci)
    wait(lambda: f"token:ci-{secret[3:11]}" in str(c.get("/muster/timeline?app=/shop/a")), "the history names the token")
    check([t["name"] for t in expect(200, port, "GET", "/muster/tokens", by=ben)["tokens"] if t.get("used")] == ["ci"], "ben sees the use of his own token")
    expect(404, port, "DELETE", "/muster/tokens/own", by=ben)
    for who in ci, bearer(token(port, "all", "admin")), basic("reader", "r-secret"):
        for path in "/muster/users", "/muster/tokens":
            expect(403, port, "POST", path, {"name": "more", "role": "viewer", **SHOP}, who)
    expect(403, port, "PATCH", "/muster/users/ben", {"role": "admin"}, ben)
    ended = events(c, ci) + events(c, ben)
    expect(200, port, "PATCH", "/muster/users/ben", {"role": "viewer"})
    only_these_end(ended, [])
    expect(403, leader.api, "POST", "/v2/apps", {"id": "/shop/b", **IDLE}, ci)
    expect(200, port, "DELETE", "/muster/users/ben")
    new_ben = user(port, "ben", "admin")
    is_refused(c, ci)
    is_refused(c, ben)
    expect(200, leader.port, "PUT", "/weights", [{"role": "r", "weight": 2}], new_ben)

    def encoded(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    signed = encoded(b'{"alg":"HS256"}') + b"." + encoded(b'{"sub":"user:ben"}')
    namesake = bearer((signed + b"." + encoded(hmac.digest(KEY.encode(), signed, "sha256"))).decode())
    works(c, namesake)
    expect(403, port, "GET", "/muster/users", by=namesake)


def a_revocation_ends_streams_and_shells(c, leader, standby):
    c.accepted("POST", "/v2/apps", {**NATIVE, "id": "steady"})
    task = f"/muster/tasks/{c.wait_running('steady', 1)[0]['id']}"

    def streams(who):
        shell = {"Connection": "Upgrade", "Upgrade": "muster-exec", **who}
        return events(c, who) + [s for node in c.masters for s in (stream(node.api, f"{task}/output?follow=true", who),
                                                                   stream(node.api, f"{task}/exec?arg=sleep&arg=1000", shell, 101))]
    c.revoked, c.kept = (bearer(token(leader.api, name, "admin")) for name in ("revoked", "kept"))
    ended, kept = streams(c.revoked), streams(c.kept)
    expect(200, standby.api, "DELETE", "/muster/tokens/revoked")
    expect(401, leader.api, "GET", "/v2/apps", by=c.revoked)
    is_refused(c, bearer(token(leader.api, "brief", "admin", seconds=1)), "expired")
    only_these_end(ended, kept)
    check(expect(200, standby.port, "GET", "/metrics/snapshot", by=c.kept)["master/elected"] == 0, "a standby shows its own metrics")


def guesses_lock_nobody_out(c, leader, standby):
    def guess(name, password, source):
        return send(standby.api, "POST", "/muster/session", json.dumps({"principal": name, "secret": password}), {}, source)
    check(len({guess(name, "wrong", "127.0.0.2") for name in ("ann", "ops", "nobody")}) == 1, "all wrong passwords get one answer")
    wait(lambda: guess("ann", "wrong", "127.0.0.3")[0] == 429, "a guesser must wait")
    check(guess("ann", PASSWORD, "127.0.0.4")[0] == 200, "ann signs in from another address")
    known_id = c.kept["Authorization"][7:19]
    answers = {send(standby.api, "GET", "/v2/apps", None, who, "127.0.0.5") for who in (bearer(known_id + "0" * 64), bearer("mu_" + "1" * 73), c.revoked)}
    check(len(answers) == 1, "all wrong tokens get one answer", answers)
    with concurrent.futures.ThreadPoolExecutor(50) as pool:
        statuses = set(pool.map(lambda i: request(standby.api, "GET", "/v2/apps", headers=bearer(f"{known_id}{i:064}"))[0], range(100)))
    check(429 in statuses and 200 not in statuses, "a guesser of tokens is told to wait", statuses)
    cookie = {"Cookie": f"muster_session={known_id}{'f' * 64}"}
    check(send(standby.api, "GET", "/muster/session", None, cookie)[0] == 401, "a page at the guesser's address gets to its form")
    check(b"revoked" in send(standby.api, "GET", "/v2/apps", None, c.revoked)[1], "a pipeline there learns the reason")
    works(c, c.kept)
    works(c, {})


def tokens_outlast_a_failover(c, leader, standby):
    new = bearer(token(leader.api, "new", "viewer", **SHOP))
    leader.kill()
    wait(lambda: request(standby.api, "GET", "/v2/apps", headers=new)[0] == 200, "the next leader knows the token")
    leader.start()
    wait(lambda: c.named_leader(leader) == standby.port, "the old leader stands by")
    is_refused(c, c.revoked)
    works(c, c.kept)


def a_restore_brings_no_right_back(c, leader, standby):
    late = token(leader.api, "late", "admin")
    check(send(leader.api, "GET", "/v2/apps", None, basic(late, ""), "127.0.0.6")[0] == 401, "a token is no name")
    wait(lambda: b"127.0.0.6" in leader.log.read_bytes(), "the log has that attempt")
    token(leader.api, "stolen", "viewer", user(leader.api, "dora", "admin"), **SHOP)
    ann = bearer(session(leader.api, "ann"))
    link = invitation(expect(201, leader.api, "POST", "/muster/users", {"name": "cleo", "role": "admin"}))
    file = wait(lambda: (answer := send(leader.port, "GET", "/muster/backup", None, cluster.HEADERS))[0] == 200 and answer[1], "a backup")
    check(hashlib.sha256(late.encode()).hexdigest().encode() in file and b"$y$" in file, "the backup has hashes")
    everything = file + b"".join(node.log.read_bytes() for node in c.nodes)
    check(not any(secret.encode() in everything for secret in (late[12:], PASSWORD, link["invitation"])), "no backup or log has a secret")
    for _ in range(2):
        expect(200, leader.api, "DELETE", "/muster/tokens/late")
    check("muster token list" in str(expect(200, leader.api, "PATCH", "/muster/users/dora", {"reset": True})["notes"]), "a reset tells of the tokens that stay")
    wait(lambda: b"dora was reset" in leader.log.read_bytes(), "the log has the reset")
    check(leader.log.read_bytes().count(f"{late[3:11]} was revoked".encode()) == 1, "a second revocation changes nothing")
    expect(200, leader.api, "DELETE", "/muster/users/ben")
    expect(200, leader.port, "POST", "/muster/backup?replace=true", file)
    is_refused(c, c.kept, "suspended")
    first = c.wait_ready()
    first.kill()
    port = c.wait_ready().api
    first.start()
    wait(lambda: c.named_leader(first), "the old leader stands by")
    is_refused(c, c.kept, "suspended")
    expect(503, port, "POST", "/muster/session", {"principal": "ann", "secret": PASSWORD})
    check("muster token resume" in str(c.get("/muster/status")), "the status says what to do")
    expect(200, port, "POST", "/muster/tokens/resume")
    wait(lambda: request(first.api, "GET", "/v2/apps", headers=c.kept)[0] == 200, "the token is back")
    is_refused(c, bearer(late))
    is_refused(c, ann)
    expect(403, port, "POST", "/muster/people/welcome", link, STRANGER)
    for name in "ben", "dora":
        expect(403, port, "POST", "/muster/session", {"principal": name, "secret": PASSWORD})
    works(c, bearer(session(port, "ann")))


def a_token_ends_with_the_rights_of_its_maker_in_the_files(c, leader, standby):
    ended = events(c, c.kept)
    c.files["acls"].write_text(json.dumps({**ACLS, "view_flags": [{"principals": {"type": "ANY"}, "flags": {"type": "NONE"}}]}))
    only_these_end(ended, [])
    is_refused(c, c.kept, "no administrator")


def a_standby_stops_with_held_requests(leader, standby):
    leader.freeze()
    clients = [http.client.HTTPConnection("127.0.0.1", standby.api, timeout=60) for _ in range(12)]
    for i, client in enumerate(clients):
        client.request(("GET", "POST", "DELETE")[i % 3], "/muster/session", json.dumps({"principal": "ann", "secret": PASSWORD}), bearer("mu_" + "2" * 73))
    for client in clients[::2]:
        client.close()
    expect(200, standby.port, "GET", "/metrics/snapshot")
    check(standby.stop() == 0, "the standby stops in order")
    for client in clients:
        client.close()
    leader.resume()
    check(leader.stop() == 0, "the leader stops in order")


def users_and_tokens():
    with files(users=USERS, agent="agent a-secret", acls=json.dumps(ACLS), key=KEY) as f, signed_in("ops", "o-secret"):
        plugins = f["key"].parent
        subprocess.run(["cc", "-shared", "-fPIC", f"-I{HERE}/../../core/include", HERE / "directory_plugin.c", "-o", plugins / "extension_directory.so"], check=True)
        flags = [*CLOSED, LONG_SESSION, f"--credentials={f['users']}", f"--acls={f['acls']}", f"--jwt_secret_key={f['key']}", f"--plugin_dir={plugins}"]
        with HaCluster(docker="", registry=("zk", 1), flags=flags, agent_flags=[f"--credential={f['agent']}"]) as c:
            c.files, c.addresses = f, 0
            for step in (a_master_without_the_extension_stops_additions, a_silent_master_stops_no_addition, bad_input_is_named, a_link_works_once, a_code_signs_one_command_in,
                         a_token_never_exceeds_its_maker, a_revocation_ends_streams_and_shells, guesses_lock_nobody_out, tokens_outlast_a_failover,
                         a_restore_brings_no_right_back, a_token_ends_with_the_rights_of_its_maker_in_the_files):
                leader = c.wait_ready()
                wait_loaded(leader.api)
                standby = next(node for node in c.masters if node is not leader)
                step(c, leader, standby)
                print(f"     {step.__name__}", flush=True)
            a_standby_stops_with_held_requests(leader, standby)


if __name__ == "__main__":
    main(users_and_tokens)
