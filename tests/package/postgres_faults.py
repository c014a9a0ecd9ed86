#!/usr/bin/env python3
"""The included PostgreSQL replaces a primary that cannot commit, and keeps one that can. Run it with --download, and then under with-dockerd."""
import concurrent.futures
import contextlib
import lzma
import os
import re
import shutil
import signal
import subprocess
import time
import urllib.request

from machines import ROOT, cached, call, mirror
from cluster import check, wait
from postgres_kit import Instance, main, report
from standby_site import DOCKERFILE, TEMPLATE

PGVECTOR = "postgresql-17-pgvector"
RENEW_AFTER_ERROR = """
from unittest import mock
import run_patroni
from patroni.dcs import etcd3, get_dcs
dcs = get_dcs({"scope": "test", "name": "one", "ttl": 60, "loop_wait": 1, "retry_timeout": 30, "etcd3": {"hosts": ["127.0.0.1:2379"], "use_proxies": True}})
run_patroni.lease_keepalive = mock.Mock(side_effect=[etcd3.Unknown(2, "etcdserver: request timed out", 500), 60])
etcd3.Etcd3Client.lease_keepalive = run_patroni.renew_lease
assert dcs._update_leader(mock.Mock(session=dcs._lease)), "Patroni would demote the primary"
"""


def pgvector_package():
    def download(path):
        architecture = call("dpkg", "--print-architecture").strip()
        with urllib.request.urlopen(f"{mirror()}dists/trixie/main/binary-{architecture}/Packages.xz") as index:
            file = re.search(rf"^Filename: (.*/{PGVECTOR}_.*)", lzma.decompress(index.read()).decode(), re.M)[1]
        urllib.request.urlretrieve(mirror() + file, path)
    return cached(f"{PGVECTOR}.deb", download)


def open_etcd_ports(db):
    return [(instance, port) for instance in db.instances for port in (2379, 2380) if instance.get("/version", port)[0]]


def a_released_database_is_upgraded_and_rolled_back(db):
    with db.writer() as writer:
        new, old = db.standbys()
        db.deploy("db", [new])
        # An old instance with an empty disk joins a store of both versions.
        old.destroy()
        old.create("released")
        db.wait_until_whole()
        db.deploy("db", [old, db.primary()])
        rolled_back = db.primary()
        db.deploy("released", [rolled_back])
        db.deploy("db", [rolled_back])
        writer.wait_for_commits()
    report("gap of the upgrade", writer.gap())


def only_instances_reach_etcd(db):
    check(not open_etcd_ports(db), "another address gets no response", open_etcd_ports(db))
    for port in 2379, 2380:
        db.instances[0].run("python3", "-c", f"import http.client as h; c = h.HTTPConnection('1.db', {port}); c.request('GET', '/version'); assert c.getresponse().status == 200")


def legacy_time_zones_work(db):
    db.primary().sql(*(f"set timezone = '{zone}'" for zone in ("Asia/Calcutta", "Europe/Kiev", "US/Eastern")))


def a_build_argument_adds_pgvector(db):
    """The engine reaches no mirror, so the base image gets a repository with that one package."""
    base, repository = DOCKERFILE.split()[1], db.folder / "repository"
    repository.mkdir()
    shutil.copy(pgvector_package(), repository)
    (repository / "Packages").write_text(call("dpkg-scanpackages", ".", cwd=repository))
    (repository / "Dockerfile").write_text(f"FROM {base}\nCOPY . /repository\nRUN echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list\n"
                                           "RUN rm /var/lib/dpkg/info/postgresql-common.postinst\n")  # it needs Perl, which the tests' image lacks
    call("docker", "build", "--network=none", "-t", base, repository)
    call("docker", "build", "--network=none", "-t", "vector", f"--build-arg=PACKAGES={PGVECTOR}", ROOT / TEMPLATE)
    db.deploy("vector")
    check(db.primary().sql("create extension vector", "select '[0,0]'::vector <-> '[3,4]'") == "5", "pgvector computes a distance")


def etcd_pid(instance):
    pid, = (int(line.split()[0]) for line in call("docker", "top", instance.name, "-o", "pid,comm").splitlines() if line.endswith("etcd"))
    return pid


def a_stalled_etcd_member_demotes_nobody(db):
    primary = db.primary()
    timeline = primary.timeline()
    etcd = etcd_pid(primary)
    with db.writer() as writer:
        os.kill(etcd, signal.SIGSTOP)
        time.sleep(45)  # two leases
        check("etcd" in str(primary.get("/health")[1]), "the health check names etcd")
        writer.wait_for_commits()
        os.kill(etcd, signal.SIGCONT)
        db.wait_until_whole()
        wait(lambda: not primary.get("/patroni", 8008)[1].get("failsafe_mode_is_active"), "the primary has a lease again", every=1)
        writer.wait_for_commits()
    check(db.primary().timeline() == timeline, "the primary has stayed")
    report("gap with a stalled etcd member", writer.gap())


def a_stalled_etcd_leader_demotes_nobody(db):
    """Another member forwards the primary's lease renewal to etcd's leader."""
    metrics = "import urllib.request as r; print(r.urlopen('http://127.0.0.1:2379/metrics').read().decode())"
    primary = db.primary()
    timeline = primary.timeline()
    for _ in range(3):
        leaders = wait(lambda: [one for one in db.instances if "etcd_server_is_leader 1" in one.run("python3", "-c", metrics)], "etcd has a leader", every=1)
        etcd = etcd_pid(leaders[0])
        with db.writer() as writer:
            os.kill(etcd, signal.SIGSTOP)
            time.sleep(15)  # longer than Patroni's retry_timeout
            os.kill(etcd, signal.SIGCONT)
            db.wait_until_whole()
            writer.wait_for_commits()
        check(db.primary().timeline() == timeline, "the primary has stayed")
    print(f"NUMBER retried lease renewals: {sum(one.logs().count('Retrying the lease') for one in db.instances)}", flush=True)


def a_failed_lease_renewal_is_retried(db):
    """A real stall causes this error only sometimes. Which errors Patroni retries depends on its version."""
    db.instances[0].run("env", "PYTHONPATH=/opt/database", "python3", "-", text=RENEW_AFTER_ERROR)


def slow_disks_cause_no_failover(db):
    primary = db.primary()
    timeline = primary.timeline()
    with db.writer() as writer:
        for _ in range(4):
            with primary.hung_disk():
                time.sleep(8)
            time.sleep(0.3)
        with contextlib.ExitStack() as shared_storage:
            for instance in db.instances:
                shared_storage.enter_context(instance.hung_disk())
            time.sleep(30)
        writer.wait_for_commits()
    db.wait_until_whole()
    check(db.primary().timeline() == timeline, "the primary has stayed")


def replace_primary(db, fault, reason):
    wait(lambda: all(instance.get("/state")[1]["hasGoodDisk"] for instance in db.instances), "all disks are good", every=1)
    primary = db.primary()
    with db.writer() as writer, getattr(primary, fault)():
        wait(lambda: set(db.passing("/primary")) - {primary}, "a standby takes over", 180, every=1)
        writer.wait_for_commits()
        wait(lambda: reason in str(primary.get("/health")[1]), "the health check names the disk", every=1)
    report(f"gap with a {fault.replace('_', ' ')}", writer.gap())


def a_hung_disk_causes_a_failover(db):
    replace_primary(db, "hung_disk", "does not respond")


def a_full_disk_causes_a_failover(db):
    replace_primary(db, "full_disk", "No space left")


def the_power_fails_under_bulk_writes(db):
    primary = db.primary()
    lag = "select pg_current_wal_flush_lsn() - max(flush_lsn) > 8e6 from pg_stat_replication"
    primary.in_network("tc qdisc add dev eth0 root handle 1: htb; tc class add dev eth0 parent 1: classid 1:1 htb rate 20mbit")
    with db.writer() as writer, primary.firewall("tcp sport 5432 ip daddr != 192.0.2.1 meta priority set 0x10001"):
        bulk = subprocess.Popen([*primary.psql(), "-c", "begin; create table lines as select repeat('x', 1500) from generate_series(1, 30000); select pg_sleep(600)"])
        wait(lambda: primary.sql(lag) == "t", "both standbys are 8 MB behind", every=0.5)
        time.sleep(2)  # Patroni publishes the primary's position
        cut_at = time.monotonic()
        primary.cut_power()
        bulk.kill()
        bulk.wait()
        writer.wait_for_commits()
        report("gap after a power cut under bulk writes", time.monotonic() - cut_at)
        primary.start()


def twenty_power_cuts_lose_no_commit(db):
    """The primary loses its power alone, with one standby, or with both. It returns last, so the standbys must have all its commits."""
    for turn in range(20):
        primary, standbys = db.primary(), db.standbys()[:turn % 3]
        with db.writer() as writer:
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(Instance.cut_power, [primary, *standbys]))
            for standby in standbys:
                standby.start()
            writer.wait_for_commits()
            primary.start()
            db.wait_until_whole()
        db.audit()
        report(f"gap of power cut {turn + 1}, with {len(standbys)} standbys", writer.gap())


def the_power_fails_everywhere(db):
    with db.writer() as writer:
        for instance in db.instances:
            instance.cut_power()
        for instance in db.instances:
            instance.start()
        writer.wait_for_commits()


def both_standbys_lose_their_slots(db):
    primary, standbys = db.primary(), db.standbys()
    primary.run("patronictl", "edit-config", "--force", "-p", "max_slot_wal_keep_size=16MB", "-p", "wal_keep_size=16MB")
    fill = ("select from pg_logical_emit_message(false, '', repeat('x', 16000000))", "select from pg_switch_wal()", "checkpoint",
            "select count(*) from pg_replication_slots where wal_status = 'lost'")
    with db.writer() as writer:
        with primary.firewall("tcp sport 5432 ip daddr != 192.0.2.1 drop"):
            wait(lambda: primary.sql("select count(*) from pg_stat_replication") == "0", "the primary gives both standbys up", every=1)
            count = len(writer.times)
            wait(lambda: primary.sql(*fill) == "2", "both slots are lost", 120, every=1)
            check(len(writer.times) == count, "commits wait for a standby")

        def is_rebuilt():
            check(any((standby.disk / "postgres/global/pg_control").exists() for standby in standbys), "one standby always has data")
            return len(db.passing("/health")) == 3
        wait(is_rebuilt, "both standbys are rebuilt", 400, every=0.3)
        writer.wait_for_commits()
    primary.run("patronictl", "edit-config", "--force", "-p", "max_slot_wal_keep_size=4GB", "-p", "wal_keep_size=128MB")


def the_primarys_disk_is_lost(db):
    primary = db.primary()
    with db.writer() as writer:
        primary.destroy()
        writer.wait_for_commits()
        primary.create()


if __name__ == "__main__":
    pgvector_package()  # with --download, this fills the cache
    main(a_released_database_is_upgraded_and_rolled_back, only_instances_reach_etcd, legacy_time_zones_work, a_stalled_etcd_member_demotes_nobody,
         a_stalled_etcd_leader_demotes_nobody, a_failed_lease_renewal_is_retried, a_hung_disk_causes_a_failover, slow_disks_cause_no_failover,
         a_full_disk_causes_a_failover, the_power_fails_under_bulk_writes,
         the_power_fails_everywhere, both_standbys_lose_their_slots, the_primarys_disk_is_lost, twenty_power_cuts_lose_no_commit,
         a_build_argument_adds_pgvector, first_image="released")
