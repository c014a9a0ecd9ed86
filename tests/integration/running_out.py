"""The leader announces what fills up, expires or hangs, and the status, the command and the alerts agree. tests/unit/supplies has the thresholds.

Run under with-zookeeper and with-dockerd. This machine's own disk may be nearly full, so no case expects an empty list of problems."""
import contextlib
import json
import os
import pathlib
import resource
import subprocess
import tempfile
import time

import cluster
import ha_clock
import people_kit
from access import closed_cluster
from alert_kit import QUICK, Webhook
from authority import Authority
from cluster import Cluster, check, wait
from ha_cluster import HaCluster

WATCHING = ["--supplies_interval=100ms", "--supplies_disk_percent=90"]
DAY = 86400


def problems(c, text, **how):
    status, _, value = c.ask("GET", "/muster/status", **how)
    return [p for p in value["problems"] if text in p] if status == 200 else None


def wait_for(c, text, count=1):
    wait(lambda: (found := problems(c, text)) is not None and len(found) == count, f"{count} problems with '{text}'")


def muster(c, *words):
    return subprocess.run([cluster.MUSTER, *words], env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}"}, stdout=subprocess.PIPE, text=True, check=True, timeout=120).stdout


def alerting_cluster(flags=(), **settings):
    """A master and an agent. The master needs a key for its receivers."""
    c = Cluster([*QUICK, *flags], two_processes=True, **settings)
    muster(c, "secret", "key", "create", c.dir / "key")
    c.processes[0].args.append(f"--secrets_key={c.dir}/key")
    return c


def listen(c, hook):
    wait(lambda: c.ask("GET", "/muster/alerts")[0] == 200, "the alerts are loaded")
    c.accepted("PUT", "/muster/alerts/receivers/hook", hook.settings)


@contextlib.contextmanager
def small_disk(megabytes=40):
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m,nr_inodes=1000", "none", folder], check=True)
        try:
            yield pathlib.Path(folder)
        finally:
            subprocess.run(["umount", "--lazy", folder], check=False)


def fill(disk):
    fs = os.statvfs(disk)
    with open(disk / "filler", "wb") as f:
        os.posix_fallocate(f.fileno(), 0, (fs.f_bavail - fs.f_blocks // 20) * fs.f_frsize)


def logs_give_way_to_a_volume():
    """The quiet app leaves the largest log. The flood prints ten times the size of the disk."""
    def log_of(name):
        return wait(lambda: cluster.paths(root, f"slaves/*/frameworks/*/executors/{name}.*/runs/*-*/stdout"), f"{name} has a log")[0]

    def create(name, cmd, **more):
        c.accepted("POST", "/v2/apps", {"id": name, "cmd": cmd + "; touch done; exec sleep 600", "cpus": 0.1, "mem": 256, **more})

    with small_disk(64) as root, Cluster(WATCHING, docker="", work_dir=root) as c:
        root.chmod(0o755)
        create("quiet", "yes | head -c 35000000")
        wait(lambda: log_of("quiet").with_name("done").exists(), "the quiet app has printed")
        create("db", "until [ -e stop ]; do head -c 8192 /dev/zero >>data/rows || exit 1; sleep 0.05; done",
               container={"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]})
        db = log_of("db").parent
        create("flood", "yes | head -c 680000000; echo last")
        wait(lambda: log_of("flood").with_name("done").exists(), "the flood has printed")
        wait(lambda: log_of("quiet").stat().st_blocks * 512 < 34000000, "the largest log gives way")
        wait_for(c, "logs of /quiet")
        wait(lambda: log_of("flood").stat().st_size == 680000005, "the disk has taken all of the flood")
        (db / "stop").touch()
        wait(lambda: (db / "done").exists(), "no write of the database has failed")


def an_agents_disks_files_and_ports_are_announced():
    with small_disk() as volumes, small_disk() as mounted, Webhook() as hook:
        resources = [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 1}}, {"name": "mem", "type": "SCALAR", "scalar": {"value": 512}},
                     {"name": "ports", "type": "RANGES", "ranges": {"range": [{"begin": 31000, "end": 31009}]}},
                     {"name": "disk", "type": "SCALAR", "scalar": {"value": 10}, "disk": {"source": {"type": "PATH", "path": {"root": str(volumes)}}}}]
        with alerting_cluster([*WATCHING, "--local_port_min=10000", "--local_port_max=10010"], resources=json.dumps(resources),
                              agent_flags=[f"--supplies_dirs={volumes}/typo"]) as c:
            listen(c, hook)
            wait_for(c, "typo: No such file")
            if cluster.DOCKER_SOCKET:
                wait(lambda: "Docker" in str(c.get("/muster/nodes")["nodes"][0]["disks"]), "the engine's disk is watched")
            wait_for(c, f"the disk {volumes} ", 0)
            fill(volumes)
            wait_for(c, f"the disk {volumes} of 127.0.0.1 is 95% full")
            check(f"{volumes}: 95% of 40 MB" in muster(c, "node", "show", "127.0.0.1") and "% of " in muster(c, "node", "list"), "the commands show the use")
            wait(lambda: problems(c, f"the disk {volumes} ")[0] in [a["text"] for a in hook.alerts()], "the alert has the words of the status")
            (volumes / "filler").unlink()
            wait_for(c, f"the disk {volumes} ", 0)

            for n in range(950):
                (mounted / str(n)).touch()
            c.accepted("POST", "/v2/apps", {"id": "db", "cmd": "sleep 600", "cpus": 0.1, "ports": [0] * 9,
                                            "container": {"type": "MESOS", "volumes": [{"hostPath": str(mounted), "containerPath": "data", "mode": "RW"}]}})
            for text in f"{mounted} of 127.0.0.1 uses 96% of its inodes", "9 of the 10 ports", "9 of at most 10 service ports":
                wait_for(c, text)

            with contextlib.ExitStack() as held:
                pid = c.processes[1].popen.pid
                limit = len(os.listdir(f"/proc/{pid}/fd")) + 100
                resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))
                for _ in range(75):
                    connection = held.enter_context(cluster.connect(c.agent_port))
                    connection.sendall(b"GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
                wait_for(c, f"of at most {limit} open files")


def a_standbys_disk_is_announced_also_when_it_leads():
    with small_disk() as first, small_disk() as second:
        c = HaCluster(docker="", flags=WATCHING)
        disks = dict(zip(c.masters, (first, second)))
        for node, disk in disks.items():
            (c.dir / node.name).symlink_to(disk)
        with c:
            leader, disk = c.wait_leader(), disks[c.standbys()[0]]
            fill(disk)
            wait_for(c, f"the disk {disk} ")
            check(leader.stop() == 0, "the leader stops")
            c.wait_leader(not_=leader)
            wait_for(c, f"the disk {disk} ")


def certificates_of_hosts_and_their_ca_are_announced():
    with tempfile.TemporaryDirectory() as folder:
        ca = Authority(f"{folder}/ca", days=5)
        ca.issue("agent", days=2)
        with ca.ca.open("a") as bundle:
            bundle.write(Authority(f"{folder}/old", "Unused CA", days=1).ca.read_text())
        cluster.TLS = ca.client()
        try:
            with Cluster([*WATCHING, *ca.flags()], docker="", two_processes=True, agent_flags=ca.flags("agent")) as c:
                wait_for(c, "(--ssl_cert_file) expires")
                wait_for(c, "certificate of the CA")
                end = problems(c, "certificate of the CA")[0].partition("expires on ")[2]
                check(end > time.strftime("%F", time.gmtime(time.time() + 3 * DAY)), "a CA that has signed nothing does not count", end)
                ca.issue("agent")
                wait_for(c, "(--ssl_cert_file) expires", 0)
        finally:
            cluster.TLS = None


def the_limits_of_people_are_announced_to_those_who_can_act():
    with closed_cluster(WATCHING) as c:
        people_kit.wait_loaded(c.api)
        wait(lambda: c.get("/muster/nodes")["nodes"][0]["disks"], "an agent that asks for passwords reports too")
        ann, bob = (people_kit.user(c.api, name, "deployer", apps="/shop") for name in ("ann", "bob"))
        for n in range(89):
            people_kit.token(c.api, f"t{n}", "deployer", by=ann, apps="/shop")
        check(problems(c, "tokens") == [], "89 tokens are no problem")
        people_kit.token(c.api, "last", "deployer", by=ann, apps="/shop")
        seen = [len(problems(c, "90 of at most 100 tokens of the user ann", headers=who)) for who in (cluster.HEADERS, ann, bob)]
        check(seen == [1, 1, 0], "administrators and the owner hear of it", seen)
        for n in range(898):
            c.accepted("POST", "/muster/users", {"name": f"u{n}", "role": "viewer", "apps": "/"})
        wait_for(c, "900 of at most 1000 users")
        check(problems(c, "users", headers=ann) == [], "a deployer does not learn the number of users")


def the_room_for_secrets_is_announced():
    with alerting_cluster(docker="") as c:
        for n in range(175):
            c.accepted("PUT", f"/muster/secrets/s{n}", bytes(256 * 1024))
        wait_for(c, "bytes for secrets")


@contextlib.contextmanager
def cluster_with_clock():
    """Yield the cluster, and a function that sets its wall clock so many seconds ahead."""
    c = alerting_cluster(docker="")

    def set_clock(ahead):
        (c.dir / "clock.new").write_text(f"{ahead:+d}")
        (c.dir / "clock.new").rename(c.dir / "clock")

    set_clock(0)
    c.processes[0].prefix = ("env", f"LD_PRELOAD={ha_clock.LIBRARY}", f"FAKETIME_TIMESTAMP_FILE={c.dir}/clock", "FAKETIME_NO_CACHE=1", "FAKETIME_DONT_FAKE_MONOTONIC=1",
                             "NO_FAKE_STAT=1", "FAKETIME_FORCE_MONOTONIC_FIX=0")
    with c:
        yield c, set_clock


def the_leader_makes_the_problems_of_jobs_and_services():
    with Webhook() as hook, cluster_with_clock() as (c, set_clock):
        listen(c, hook)
        c.accepted("POST", "/v2/apps", {"id": "door", "cmd": "true", "instances": 0, "portDefinitions": [{"name": "web"}], "expose": [{"port": "web", "public": 8000}]})
        muster(c, "job", "create", "--name=hangs", f"--schedule=0 {(time.gmtime().tm_hour + 12) % 24} * * *", "--", "sleep", "600")
        muster(c, "job", "create", "--name=large", "--cpus=100", "--", "true")
        muster(c, "job", "create", "--name=fails", "--", "false")
        for name in "hangs", "large":
            c.accepted("POST", f"/muster/jobs/{name}/runs", {})
        wait(lambda: c.get("/muster/jobs/hangs")["activeRuns"][0]["attempts"], "the run has a task")
        set_clock(DAY + 60)
        c.accepted("POST", "/muster/jobs/fails/runs", {})
        shared = "job hangs was missed", "job fails has failed", "/door: No gateway serves"
        for text in *shared, "job hangs has not finished", "job large has not started":
            wait_for(c, text)
            wait(lambda: text in str(hook.texts()), f"an alert says '{text}'")
        check(json.loads(muster(c, "status", "--json"))["problems"] == problems(c, ""), "the command adds nothing")
        muster(c, "job", "stop", "large")
        wait(lambda: "job large has failed. A user has stopped it." in str(hook.texts()), "the alert tells a stop from a crash")
        set_clock(0)
        muster(c, "job", "create", "--name=wakes", "--", "true")
        wait_for(c, "schedule of the job hangs starts no runs")
        check(c.get("/muster/jobs/hangs")["next"][0] > time.strftime("%FT%T", time.gmtime(time.time() + DAY)), "the next time is the real one")


def a_clock_that_was_ahead_misdates_no_later_change():
    with cluster_with_clock() as (c, set_clock):
        set_clock(365 * DAY)
        c.accepted("POST", "/v2/apps", {"id": "web", "cmd": "sleep 600", "cpus": 0.1, "instances": 0})
        set_clock(0)
        c.accepted("PUT", "/v2/apps/web", {"instances": 1})
        entry = wait(lambda: [e for e in c.get("/muster/timeline?app=/web")["entries"] if "scaled" in e["text"]], "the history has the scaling")[0]
        check(entry["at"] < time.strftime("%F", time.gmtime(time.time() + 2 * DAY)), "it has today's date", entry)


if __name__ == "__main__":
    check(ha_clock.LIBRARY, "the package faketime is installed")
    cluster.main(an_agents_disks_files_and_ports_are_announced, a_standbys_disk_is_announced_also_when_it_leads, certificates_of_hosts_and_their_ca_are_announced,
                 the_leader_makes_the_problems_of_jobs_and_services, a_clock_that_was_ahead_misdates_no_later_change,
                 the_limits_of_people_are_announced_to_those_who_can_act, *cluster.if_long(the_room_for_secrets_is_announced, logs_give_way_to_a_volume))
