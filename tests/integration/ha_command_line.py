"""The commands for users while masters come and go. Run under with-zookeeper 3."""
import json
import os
import re
import subprocess

import cluster
from cluster import check, wait
from ha_cluster import HaCluster

COUNTER = "i=0; while sleep 0.05; do i=$((i+1)); echo $i; done"


def a_failover_neither_cuts_nor_repeats_output():
    with HaCluster(docker="") as c:
        env = {**os.environ, "MUSTER_URL": ",".join(f"127.0.0.1:{m.api}" for m in c.masters)}

        def muster(*args, code=0):
            done = subprocess.run([cluster.MUSTER, *args], capture_output=True, text=True, timeout=60, env=env)
            check(done.returncode == code, f"muster {args} ends with {code}", done.returncode, done.stdout[-2000:], done.stderr[-2000:])
            return done.stdout
        muster("run", "--name=counter", "--mem=32", COUNTER)
        task = c.running("counter")[0]["id"]
        for m in c.masters:
            wait(lambda: muster("app", "logs", "counter", "--grep=^3$", f"--url=127.0.0.1:{m.api}").endswith(" | 3\n"), "each master answers a search")
        path = c.dir / "output"
        with open(path, "wb") as out:
            follower = subprocess.Popen([cluster.MUSTER, "task", "logs", "-f", task], stdout=out, stderr=subprocess.PIPE, text=True, env=env)

        def numbers():
            return [int(n) for n in re.findall(r"(\d+)\n", path.read_text())]
        wait(lambda: len(numbers()) > 20, "the output is followed")
        gate, definition = c.dir / "gate", c.dir / "gated.json"
        definition.write_text(json.dumps({"id": "gated", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "healthChecks": [
            {"protocol": "COMMAND", "command": {"value": f"test -e {gate}"}, "intervalSeconds": 2, "timeoutSeconds": 1}]}))
        applying = subprocess.Popen([cluster.MUSTER, "apply", "-f", definition], env=env)
        wait(lambda: "gated" in muster("app", "list"), "the release has begun")
        muster("job", "run", "--name=early", "--mem=32", "echo before")
        of_job = c.dir / "job"
        with open(of_job, "wb") as out:
            job = subprocess.Popen([cluster.MUSTER, "job", "run", "--name=count", "--mem=32",
                                    f"i=0; until test -e {gate}; do i=$((i+1)); echo $i; sleep 0.1; done; echo $i; exit 3"], stdout=out, env=env)
        wait(lambda: of_job.read_text(), "the run's output is followed")
        leader = c.leader()
        leader.kill()
        muster("apply", "-f", definition, "--detach")
        check(applying.poll() is None, "apply waits through the failover")
        gate.touch()
        check(applying.wait(60) == 0, "and ends with the deployment")
        check(job.wait(60) == 3, "job run ends with its task")
        *counted, last = map(int, of_job.read_text().split())
        check(counted == list(range(1, last + 1)), "and has shown each line once", counted, last)
        check(muster("job", "logs", "early") == "before\n", "the new leader finds the output of an old run")
        before = len(numbers())
        check("counter" in muster("app", "list"), "the other master answers")
        muster("app", "scale", "counter", "2")
        wait(lambda: len(numbers()) > before + 40, "the output continues after the failover", 60)
        muster("app", "delete", "counter")
        check(follower.wait(30) == 0, "task logs -f ends with the task", follower.stderr.read())
        follower.stderr.close()
        got = numbers()
        check(got == list(range(1, len(got) + 1)), "no line is missing or comes twice", got)


if __name__ == "__main__":
    cluster.main(a_failover_neither_cuts_nor_repeats_output)
