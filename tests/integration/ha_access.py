"""Turn on authentication in a running cluster of three masters with a replicated log. First every process gets credentials, then the masters demand them.

Run under with-zookeeper 3."""
from access import basic, files, signed_in
from cluster import check, main, request, wait
from ha_cluster import NATIVE, HaCluster, wait_identities
from ha_log_kit import begin, log_cluster, wait_votes


def restart_all(c, nodes, *flags):
    """Restart the nodes with more flags, one after another, as an operator does it."""
    for node in nodes:
        node.stop()
        node.args += flags
        node.start()
        c.wait_ready()
        if node in c.masters:
            wait_votes(node)


def authentication_is_turned_on_host_by_host():
    with files(users="ops o-secret\nagent a-secret\n", agent="agent a-secret") as f, log_cluster(flags=["--open_cluster"], agent_flags=["--open_cluster"]) as c:
        before = begin(c)
        restart_all(c, c.masters, f"--credentials={f['users']}")
        restart_all(c, c.agents, f"--credential={f['agent']}")
        # From here on, clients sign in. A master that does not yet demand credentials ignores them.
        with signed_in("ops", "o-secret"):
            for node in c.masters:
                node.args.remove("--open_cluster")
            restart_all(c, c.masters)
            wait_identities(c, before, "steady")
            leader, standby = c.leader(), c.standbys()[0]
            for node in leader, standby:
                for port in node.port, node.api:
                    status, _, value = request(port, "GET", "/muster/apps", headers={"Authorization": ""})
                    check(status == 401, "a request without a password gets 401", node.name, value)
                    status, _, value = request(port, "GET", "/muster/apps")
                    check(status == 200, "a standby passes the credentials on", node.name, value)
            # A change needs a majority of the replicated log, whose members sign in to each other.
            status, _, value = c.ask("POST", "/v2/apps", {**NATIVE, "id": "late"}, master=standby)
            check(status == 201, "a standby passes the change on", status, value)
            leader.kill()
            c.wait_leader(not_=leader)
            c.wait_ready()
            check(c.get("/v2/apps//late")["app"]["id"] == "/late", "the next leader has the change")
            wait_identities(c, before, "steady")
            status, _, value = c.ask("GET", "/v2/apps", master=c.leader())
            check(status == 200 and request(c.leader().api, "GET", "/v2/apps", headers=basic("ops", "x"))[0] == 401, "the new leader accepts only the right password", value)


def the_history_is_copied_only_with_a_password():
    with files(ops="ops o-secret") as f, signed_in("ops", "o-secret"), HaCluster(masters=2, agents=0, docker="", flags=["--http_credentials=ops:o-secret", "--open_cluster"]) as c:
        leader, standby = c.leader(), c.standbys()[0]
        for node in leader, standby:
            check(request(node.port, "GET", "/muster/history-rows", headers={"Authorization": ""})[0] == 401, "the address of a master is not enough")
        wait(lambda: "refuses to give it a copy" in str(c.try_ask("GET", "/muster/status")), "the status names the refusal")
        standby.stop()
        standby.args.append(f"--credential={f['ops']}")
        standby.start()
        wait(lambda: c.named_leader(standby), "the standby is back")
        wait(lambda: f":{leader.port} has begun to lead" in str(request(standby.port, "GET", "/muster/history-rows")), "it copies with --credential")


if __name__ == "__main__":
    main(authentication_is_turned_on_host_by_host, the_history_is_copied_only_with_a_password)
