"""What `apply` does about the networks of a Compose project: rights, corrections, and releases under requests from outside. Run under with-dockerd."""
import json
import os
import subprocess
import threading

import cluster
from access import files, signed_in
from cluster import Cluster, check, wait
from differential_kit import HOST, VISITOR, prepare_host
from private_direct import ask
from private_kit import Place


def run(words, token):
    env = {**os.environ, "MUSTER_URL": f"http://ci:{token or ADMIN}@127.0.0.1:{C.api}", "HOME": str(C.dir)}
    return subprocess.run([cluster.MUSTER, *words], env=env, capture_output=True, text=True, timeout=300, check=False)


def muster(verb, name, service, networks=None, token=None, status=0):
    (C.dir / "compose.yaml").write_text(json.dumps({"services": {"web": {"image": "busybox", "scale": 0, **service}}, "networks": networks or {}}))
    done = run([verb, "-f", C.dir / "compose.yaml", "--name", name], token)
    check(done.returncode == status, f"{verb} of {name} ends with {status}", done.returncode, done.stdout, done.stderr)
    return done.stdout + done.stderr


def token_for(name, **rights):
    return C.accepted("POST", "/muster/tokens", {"name": name, **rights})["secret"]


def stored(name):
    return C.get(f"/v2/apps/{name}/web?embed=app.muster")["app"]


def a_deployer_needs_the_right_to_a_network():
    narrow, wide = token_for("narrow", role="deployer", apps="/blog"), token_for("wide", role="deployer", apps="/blog,/networks/the-edge")
    external, named = {"default": {"external": True, "name": "the_edge"}}, {"default": {"name": "the_edge"}}
    check("/networks/the-edge" in muster("apply", "blog", {}, external, narrow, status=1), "the refusal names the right")
    check("/networks/the-edge" in muster("apply", "blog", {}, named, narrow) and "sharedNetworks" not in stored("blog"), "the project stays alone")
    muster("apply", "blog", {}, external, wide)
    muster("apply", "blog", {"command": "true"}, external, narrow)
    check(stored("blog")["sharedNetworks"] == ["/networks/the_edge"], "it keeps the network that it has")
    muster("apply", "blog", {"x-muster": {"sharedNetworks": None}}, external)
    check("sharedNetworks" not in stored("blog"), "x-muster keeps it out")
    done = run(["app", "rollback", "/blog/web", "3"], narrow)
    check("may not join" in done.stderr and "sharedNetworks" not in stored("blog"), "a rollback does not let it in again", done)


def no_other_project_takes_a_network_over():
    """The network eu_back of /mall has the same name as the network back of /mall-eu."""
    guest, own = {"default": {"external": True, "name": "mall_eu_back"}}, {"default": {"name": "mall_books"}}
    muster("apply", "mall", {})
    muster("apply", "mall_eu", {"networks": ["back"]}, {"back": {}})
    for _ in range(2):
        muster("apply", "guest", {}, guest)
        muster("apply", "books", {}, own)
        joined = stored("guest")["sharedNetworks"] + stored("books")["sharedNetworks"]
        check(joined == ["/mall-eu/back", "/networks/mall_books"], "both stay in their networks", joined)
        muster("apply", "mall", {"networks": ["eu_back", "books"]}, {"eu_back": {}, "books": {}})


def the_right_to_a_network_of_a_project_is_enough():
    guest = {"default": {"external": True, "name": "edge_default"}}
    check("run 'up' again" in muster("apply", "early", {}, guest), "a guest that comes before the network's project is warned")
    muster("apply", "edge", {})
    muster("apply", "wiki", {}, guest, token_for("wiki", role="deployer", apps="/wiki,/edge/default"))
    check(stored("wiki")["sharedNetworks"] == ["/edge/default"], "the deployer has joined it, although the early guest is elsewhere")
    check("sharedNetworks: [/edge/default]" in muster("diff", "late", {}, guest, status=7), "an administrator learns of both networks")
    check("Warning" not in muster("apply", "early", {}, guest) and stored("early")["sharedNetworks"] == ["/edge/default"], "the early guest moves")
    narrow = token_for("stranger", role="deployer", apps="/early,/late")
    said = muster("apply", "late", {}, guest, narrow, status=1)
    check("/PROJECT/NETWORK" in said and "/edge/default" not in said, "the refusal advises, and reveals no project", said)
    (C.dir / "compose.yaml").write_text(json.dumps({"services": {name: {"image": "busybox", "scale": 0} for name in ("web", "new")}, "networks": guest}))
    done = run(["apply", "-f", C.dir / "compose.yaml", "--name", "early"], narrow)
    check(done.returncode == 1 and "network '/edge/default'" in done.stderr, "a new service needs the permission for the network of the others", done)


def an_unusual_name_keeps_a_network_alone():
    for name in "n" * 64, "feature/login", ".net":
        check("joins no other project" in muster("apply", "odd", {}, {"default": {"name": name}}) and "sharedNetworks" not in stored("odd"), f"{name} gets a warning")


def a_port_that_was_published_keeps_its_proxy():
    service = {"ports": ["8001:80"]}
    check("client's address" not in muster("apply", "older", {**service, "x-muster": {"directPeers": False, "directClients": False}}), "a choice gets no warning")
    C.accepted("PUT", "/v2/apps/older/web?force=true", {"keptDefaults": None, "rerun": None})  # as version 0.3.0 has stored it
    for verb, status in ("diff", 7), ("apply", 1):
        check("directClients: false" in muster(verb, "older", service, status=status), f"{verb} names the line")
    muster("apply", "older", {**service, "x-muster": {"directClients": False}})
    check(stored("older")["directPeers"] and "directClients" not in stored("older"), "only the peers are direct")


def a_release_keeps_each_request_and_its_address():
    visitor, answers, over = Place("the visitor", f"/proc/{prepare_host()[2]}/ns/net", VISITOR), [], threading.Event()

    def release(version, order):
        peer = "netstat -tn | grep ESTABLISHED | grep -o '192.0.2.2' | head -1"
        return muster("apply", "shop", {"scale": 1, "ports": ["8000:80"], "stop_grace_period": "1s", "deploy": {"update_config": {"order": order, "monitor": "1s"}},
                                        "command": ["sh", "-c", 'sleep 1; exec nc -ll -p 80 -e sh -c "$$0"', f"echo {version} $$({peer})"]})

    def visit():
        while not over.wait(0.1):
            answers.append(ask(visitor, HOST, 8000))
    check("client's address" not in release("first", "start-first"), "one host needs no warning")
    wait(lambda: ask(visitor, HOST, 8000) == ["first", VISITOR], "the service sees its visitor")
    threading.Thread(target=visit, daemon=True).start()
    for order in "start-first", "stop-first":
        release(order, order)
        wait(lambda: [order, VISITOR] in answers, "the new version serves")
    over.set()
    check(all(isinstance(one, list) and one[1:] == [VISITOR] for one in answers), "no request has failed, or lost its address", answers)


if __name__ == "__main__":
    prepare_host()
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret") as f, signed_in("ops", "ops-secret"):
        with Cluster(two_processes=True, agent_flags=["--services", "--gateway", f"--credential=file://{f['agent']}"],
                     flags=[f"--credentials={f['users']}", "--authenticate_agents", "--authenticate_http_readonly", "--authenticate_http_readwrite"]) as C:
            wait(lambda: C.ask("GET", "/muster/tokens")[0] == 200, "the leader has loaded the tokens")
            ADMIN = token_for("admin", role="admin")
            cluster.main(a_deployer_needs_the_right_to_a_network, no_other_project_takes_a_network_over, the_right_to_a_network_of_a_project_is_enough,
                         an_unusual_name_keeps_a_network_alone, a_port_that_was_published_keeps_its_proxy, a_release_keeps_each_request_and_its_address)
