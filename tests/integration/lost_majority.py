"""One master goes on after the other two are lost, and no task restarts (docs/how-to/disaster-recovery.md). Run under with-zookeeper 1."""
import json
import os
import pathlib
import signal
import subprocess

import cluster
import fake_systemd
from cluster import check, wait
from ha_cluster import HaCluster, wait_identities
from ha_log_kit import REGISTRY, begin, wait_votes
from howto import Page
from log_tool import muster_log

PAGE = Page("disaster-recovery.md")
NOBODY = 65534


def masters(node, *options):
    return subprocess.run([cluster.MUSTER, f"--url=127.0.0.1:{node.api}", "master", "list", *options], capture_output=True, text=True, check=True).stdout


def recover_the_logs(work):
    logs = work / "replicated_log"
    old = {path.name: path.read_bytes() for path in logs.iterdir()}
    (logs / "plugins.log").write_bytes(b"x" + old["plugins.log"][1:])
    check("plugins.log' is damaged" in muster_log("recover", work=work, code=1)[1], "one damaged log keeps all files as they are")
    (logs / "plugins.log").write_bytes(old["plugins.log"])

    # The master has a user of its own, and an earlier run has ended after the first log.
    work.parent.chmod(0o755)
    os.chown(work, NOBODY, -1)
    check("Permission denied" in muster_log("recover", f"--work_dir={work}", code=1)[1], "root changes no file that the owner of the work_dir could not")
    subprocess.run(["chown", "-R", str(NOBODY), work], check=True)
    muster_log("recover", "--log=apps", f"--work_dir={work}")
    said = PAGE.run("muster log recover", f'systemctl() {{ :; }}\nmuster() {{ command muster "${{@/\\/var\\/lib\\/muster\\/master/{work}}}"; }}')
    check("apps: unchanged" in said and said.count("a new log") == 3 and "are gone" in said, "the second run completes the first", said)
    check({path.name.split(".old-")[0]: path.read_bytes() for path in logs.glob("*.old-*")} == old, "the old files are kept")
    check({path.stat().st_uid for path in logs.iterdir()} == {NOBODY}, "the master's user owns the new files")
    muster_log("verify", work=work)


def a_master_with_its_own_zookeeper_goes_on_alone():
    with HaCluster(masters=3, docker="", registry=REGISTRY) as c:
        want = begin(c)
        leader, survivor = c.leader(), c.standbys()[0]
        rows = json.loads(masters(survivor, "--json"))["masters"]
        check(sorted((row["port"], row["state"], row["is_leader"]) for row in rows) == sorted((m.port, "running", m is leader) for m in c.masters),
              "the list has the candidates of the election", rows)
        work = pathlib.Path(c.dir / survivor.name)
        check("is in use" in muster_log("recover", f"--work_dir={work}", code=1)[1], "a running master keeps its logs")

        # With the third master dead, the survivor has accepted each change. It may not have heard that the last one is committed.
        wait_votes(survivor)
        lost = [m for m in c.masters if m is not survivor]
        next(m for m in lost if m is not leader).kill()
        c.accepted("POST", "/v2/apps", {"id": "last", "cmd": "true", "instances": 0})
        survivor.kill()
        leader.kill()
        recover_the_logs(work)
        survivor.start()
        c.wait_ready()
        check(c.app("last"), "the last acknowledged change is kept")
        wait_identities(c, want, "steady")
        c.wait_write()
        if not os.environ.get("TEST_SHORT"):
            for m in lost:
                subprocess.run(["rm", "-r", c.dir / m.name / "replicated_log"], check=True)
                m.start()
            for m in lost:
                wait_votes(m)
            survivor.kill()
            c.wait_ready()
            wait(lambda: "away" in masters(lost[0]), "the list shows the dead master")
            check(c.app("last"), "the new masters have the log")
            wait_identities(c, want, "steady")


def states(host):
    return {row["host"]: row["state"] for row in host.ask("master list")["masters"]}


def tasks(host):
    """The running tasks, or none while no master leads."""
    text = host.run("muster task list --json 2>/dev/null || echo {}")
    return sorted(task["id"] for task in json.loads(text).get("tasks", ()) if task["state"] == "running")


def add_masters(master, *hosts):
    for host in hosts:
        host.run(master.run(f"muster master token {host.name}").splitlines()[-1])
    wait(lambda: list(states(master).values()) == ["voting"] * 3, "three masters vote")


def refused(host, options, reason, code=1):
    before = host.pid("muster-master")
    said = host.run(f"muster master recover {options}", code=code)
    check(reason in said and host.pid("muster-master") == before, f"'{options}' is refused with '{reason}', and stops nothing", said)


def lose(host):
    host.run("systemctl stop muster-master; systemctl stop muster-zookeeper")


def votes_count_and_not_seats(h1, h2):
    """host3 is lost. In the end, host2 is lost too."""
    path = h1.secure / "masters/roster.json"
    saved = path.read_text()
    roster = json.loads(saved)
    roster["members"].append({**roster["members"][2], "id": roster["next_id"], "host": "former", "seat": "leaving"})
    path.write_text(json.dumps({**roster, "next_id": roster["next_id"] + 1}))
    wait(lambda: "is a quorum" in h1.run("muster master recover --lose=host3,former", code=1), "the seat of a former voter does not count")
    path.write_text(saved)

    logs = h2.root / "master/replicated_log"
    h2.run(f"systemctl stop muster-master; mv {logs} {logs}.saved; systemctl start muster-master")
    wait(lambda: all(part in said for said in [h1.run("muster master recover --lose=host3", code=1)] for part in ("needs 2 votes, and has 1 left", "Use --yes")),
         "the seat of a master without the log does not count")
    lose(h2)
    h2.run(f"rm -r {logs}; mv {logs}.saved {logs}")


def a_managed_cluster_recovers_and_grows_again():
    """The agents of the lost masters keep running, so that their tasks can show that nothing restarts."""
    with fake_systemd.site() as site:
        h2, h1, h3 = site.add("host2", 2), site.add("host1", 1), site.add("host3", 3)
        h2.run("muster init --start")
        check(list(states(h2).values()) == ["running"] and "No master may fail" in h2.run("muster master list"), "a single master is listed")
        check("only one master" in h2.run("muster master remove host2", code=1), "the only master stays")
        add_masters(h2, h1, h3)
        h1.run("""echo '{"id": "nap", "cmd": "sleep 1000", "instances": 3, "constraints": [["hostname", "UNIQUE"]]}' | muster app create -""")
        want = tasks(h1)
        check(len(want) == 3, "each host has a task", want)

        refused(h1, "--yes", "Name the lost masters", 2)
        refused(h1, "--yes --lose=host2,host9", "no master 'host9'", 4)
        refused(h1, "--yes --lose=host1,host2", "is this host", 2)
        lose(h3)
        refused(h1, "--yes --lose=host2,host3", "host2 is not lost")
        refused(h1, "--yes --lose=host3", "is a quorum")
        refused(h1, "--yes --lose=host3", "stop the masters that do not vote")
        h1.run("""echo '{"id": "last", "cmd": "true", "instances": 0}' | muster app create -""")
        votes_count_and_not_seats(h1, h2)
        wait(lambda: (lambda said: "No master leads" in said and said.count("responds, but") == 1)(h1.run("muster master list")), "the list names the survivor")
        check("muster master recover" in h1.run("muster status", code=3), "the status names the way to recover")
        refused(h1, "--yes --lose=host2", "host3 does not respond either")
        refused(h1, "--lose=host2,host3", "Use --yes")

        command = PAGE.block("muster master recover").strip() + " --yes"
        h1.run(f"exec {command}", code=-signal.SIGKILL, KILL_AT="stop muster-zookeeper")
        (h1.secure / "masters/settings").unlink()
        (h1.secure / "masters/settings").mkdir()
        check("not complete" in h1.run(command, code=1), "the command ends in the middle of the new roster")
        (h1.secure / "masters/settings").rmdir()
        h1.run(f"exec {command}", code=-signal.SIGKILL, KILL_AT="start muster-master")
        check("muster master token" in h1.run(command), "the command says how to get back to three")
        master = h1.pid("muster-master")
        h1.run(command + "; muster app show last")
        check(h1.pid("muster-master") == master and states(h1) == {"host1": "voting"}, "another run changes nothing")
        wait(lambda: tasks(h1) == want, "all agents have found the master, with their tasks")

        h1.run("muster app delete last")
        site.set_up(f"ip link set {h1.link} nomaster")
        for host in h2, h3:
            host.run("systemctl start muster-master")
        wait(lambda: "/last" in h2.run("muster app list", code=None), "the old pair, which is cut off, leads the old cluster")
        check(h2.ask("status")["agents"]["active"] == 0, "the agents do not obey the old pair")
        site.set_up(f"ip link set {h1.link} master br0")
        for host in h2, h3:
            wait(lambda: host.run("systemctl show --value -p ActiveState muster-master") == "inactive\n", f"{host.name} learns that it was removed")
        refused(h2, "--yes --lose=host1,host3", "was removed")
        add_masters(h1, h2, h3)

        # The leader removes itself.
        said = h1.run(Page("several-masters.md").block("muster master remove").replace("host3", "host1"))
        check("has held the CA's key" in said, "the removal of a master warns", said)
        check("1 master may fail" in said and "host1 is no longer a master" in said and "No master may fail" in said, "the list, and the removal", said)
        check(states(h2) == {"host2": "voting", "host3": "voting"}, "two masters are left")
        h2.run("muster master remove host1", code=4)
        h2.run("muster app show last", code=4)
        wait(lambda: tasks(h2) == want, "no task has restarted")


def a_master_outlives_its_files():
    with fake_systemd.site() as site:
        host = site.add("host1", 1)
        host.run("muster init --start; muster master token host2")
        settings = host.secure / "masters/settings"

        # The host has lost its power between two files of a new list.
        settings.write_text(settings.read_text().replace("quorum=2", "quorum=1"))
        host.run("systemctl restart muster-master")
        wait(lambda: "--quorum=2" in host.run("cat /proc/$(systemctl show --value -p MainPID muster-master)/cmdline", code=None), "the master gets the list's quorum")

        # The store has a later list, in which another server has this master's id.
        lose(host)
        roster = host.secure / "masters/roster.json"
        roster.write_text(json.dumps({**json.loads(roster.read_text()), "serial": 9}))
        host.run("systemctl start muster-master")
        wait(lambda: "serial=9" in (host.root / "run/muster-master.log").read_text(), "the list is stored")
        lose(host)
        certificate = host.run(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout {host.root}/key 2>/dev/null")
        (host.secure / "masters/identity.pem").write_text((host.root / "key").read_text() + certificate)
        first = json.loads(roster.read_text())
        roster.write_text(json.dumps({**first, "serial": 1, "members": [{**first["members"][0], "certificate": certificate}]}))
        host.run("systemctl start muster-master")
        wait(lambda: "lacks the leader" in host.run("muster status", code=None), "the stored list is reported")
        check("seat=voting" in settings.read_text(), "the master has not removed itself", settings.read_text())

        # All is lost but /etc/muster and a backup (docs/how-to/backup.md).
        host.run(f"""echo '{{"id": "kept", "cmd": "true", "instances": 0}}' | muster app create -; muster backup save {host.root}/saved""")
        lose(host)
        host.run(f"rm -r {host.root}/master {host.secure}/masters; echo empty_registry=restore >>{host.config}/master.conf; systemctl start muster-master")
        wait(lambda: host.run(f"muster backup restore --yes {host.root}/saved >/dev/null 2>&1; echo $?", code=None) == "0\n", "the backup is restored")
        host.run("muster master token host2; muster app show kept")
        wait(lambda: states(host) == {"host1": "voting"}, "the master has begun a new list")


if __name__ == "__main__":
    cluster.main(a_master_with_its_own_zookeeper_goes_on_alone, *([] if os.environ.get("TEST_SHORT") else [a_managed_cluster_recovers_and_grows_again, a_master_outlives_its_files]))
