"""One master goes on after the other two are lost, and no task restarts (docs/how-to/lost-masters.md). Run under with-zookeeper 1."""
import json
import os
import pathlib
import subprocess

import cluster
from cluster import check, wait
from ha_cluster import HaCluster, wait_identities
from ha_log_kit import REGISTRY, begin, wait_votes
from howto import Page
from log_tool import muster_log

PAGE = Page("lost-masters.md")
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


if __name__ == "__main__":
    cluster.main(a_master_with_its_own_zookeeper_goes_on_alone)
