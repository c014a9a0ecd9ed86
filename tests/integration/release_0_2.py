"""Masters, agents and plugins of commit 22b7807b (version 0.2.0) beside the current ones. Either version may lead, and no request fails.

Run under with-zookeeper. MUSTER_TEST_OLD_BINARY names the old executable (tests/integration/released builds it)."""
import signal

import cluster
import versions
from cluster import check, wait
from ha_cluster import NATIVE
from job_kit import HeldJob
from services_kit import WEB, ThreeHosts, no_request_fails
from store_kit import SKELETON, backup, loaded_note, note, wait_stored
from upgrade_kit import DATABASE, SLEEP, OldCluster, Upgrading, run, works


class OldHosts(Upgrading, ThreeHosts):
    pass


def change(c, node, binary):
    run(node, binary)
    c.wait_ready()
    c.wait_hosts()


def no_request_fails_while_the_hosts_are_upgraded():
    with OldHosts() as c:
        c.accepted("POST", "/v2/apps", {**WEB, "constraints": [["hostname", "GROUP_BY"]], "release": {"canary": 1, "watchSeconds": 0}})
        c.wait_quiet()
        c.wait_hosts()
        new, old = c.masters
        with no_request_fails(c) as flows:
            first = {t["id"] for t in c.wait_running("shop/web", 3)}
            change(c, new, cluster.MUSTER)
            for agent in c.agents[0], c.agents[2]:  # the first has the inner client, and both are gateways
                change(c, agent, cluster.MUSTER)
                flows()
            check({t["id"] for t in c.wait_running("shop/web", 3)} == first, "the upgrade restarts no task")
            for master in old, new:
                c.elect(master)
                c.wait_hosts()
                check("too old" in c.muster("node", "reboot", c.agents[1].ip, status=1), "an old agent or leader cannot reboot a host")
                if master is old:  # a planned stop, after which the host's proxies keep running here
                    c.agents[2].popen.send_signal(signal.SIGUSR2)
                    check(c.agents[2].popen.wait(120) == 0, "the agent stops its tasks without the leader's help")
                    wait(lambda: len([t for t in c.running("shop/web") if t["host"] != c.agents[2].ip]) == 3, "the instance starts elsewhere")
                    change(c, c.agents[2], cluster.MUSTER)
                c.restart("/shop/web")
                newest = {t["id"] for t in c.wait_running("shop/web", 3)}
                wait(lambda: newest <= flows(), f"the instances that {master.name} has started get requests")
            change(c, c.agents[1], cluster.MUSTER)


def the_store_of_plugins_outlasts(c, master, new, turn):
    """The old master leads in turn 2, and keeps a replica of a store that it does not know."""
    if master is not new:
        return
    check(loaded_note(new.port) == ("" if turn == 1 else "kept"), "the skeleton has its note")
    if turn == 1:
        check(note(new.port, b"kept")[0] == 200, "the note is stored")
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "remembered", "instances": 0})
        wait_stored(c.dir / "master1", "/remembered has succeeded")
        status, _, value = c.ask("POST", "/muster/backup?replace=true", backup(new.port))
        check(status == 400 and "before version 0.3.0" in value["message"], "no restore is left to a master that would do half of it", status, value)
    else:
        check(c.get("/muster/history?app=remembered")["deployments"], "the history has outlasted two failovers")
        check(not [problem for problem in c.get("/muster/status")["problems"] if "plugin" in problem], "the store is no problem")


def jobs_secrets_and_volumes_outlast_leaders_of_both_versions():
    c = OldCluster(masters=3, registry=("replicated_log", 2))
    key = c.dir / "secrets.key"
    key.write_text("5a" * 32 + "\n")
    key.chmod(0o600)
    for master in c.masters:
        master.args.append(f"--secrets_key={key}")
    with c:
        got = c.dir / "got"
        job = HeldJob(c, "nightly")
        job.store()
        c.accepted("PUT", "/muster/secrets/password", b"value-0")
        c.accepted("POST", "/v2/apps", {**NATIVE, "id": "user", "cmd": f'echo "$PASSWORD" >> {got}; {SLEEP}',
                                        "secrets": {"p": {"source": "password"}}, "env": {"PASSWORD": {"secret": "p"}}})
        c.accepted("POST", "/v2/apps", DATABASE)
        wait(lambda: c.volumes("db") == ["start\n"] * 2, "the databases have data")
        held = job.start()
        new, old = c.masters[:2]
        new.args.append(SKELETON)
        run(new, cluster.MUSTER)
        run(c.agents[0], cluster.MUSTER)
        for turn, master in enumerate((new, old, new), 1):
            c.elect(master)
            the_store_of_plugins_outlasts(c, master, new, turn)
            job.wait_status(held, "ACTIVE")
            job.let_end()
            job.wait_status(held, "SUCCESS")
            check(job.count("start") == turn, "the run of the last leader was not repeated", job.count("start"))
            job.gate.unlink()
            held = job.start()
            c.accepted("PUT", "/muster/secrets/password", f"value-{turn}".encode())
            wait(lambda: got.read_text().split() == [f"value-{n}" for n in range(turn + 1)], "the app gets each value of its secret once")
            works(c, turn)


def the_compiled_plugins_of_the_release_work():
    versions.plugins_that_were_compiled_for_the_old_version_work("0.9", "0.2.0")


cluster.main(no_request_fails_while_the_hosts_are_upgraded, jobs_secrets_and_volumes_outlast_leaders_of_both_versions, the_compiled_plugins_of_the_release_work)
