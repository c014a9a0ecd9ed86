#!/usr/bin/env python3
"""The site's address and its database survive a dead host, with nobody awake. The commands are those of how-to/postgres.md."""
import contextlib
import json
import pathlib
import re
import shutil

import machines
from machines import VISITOR, call
import cluster
from both_servers import postgres_image
from cluster import check, wait
from cluster_life import ask, drain_command, join, provide_package, step, switch_command, with_hosts
from first_year import REGISTRY
from howto import Page
from power_cuts import without
from standby_site import ADDRESS, ARCHIVE_PASSWORD, WEB, Site, archive_settings, debian_image, load_image, new_host, write_released_template
from swift_kit import SECRET, swift
from volume_story import sftp_server

HOW_TO = Page("postgres.md", "how-to")
SFTP, S3 = pathlib.Path("/run/sftp"), pathlib.Path("/run/s3")
SERVERS = contextlib.ExitStack()


def commands(text):
    """The how-to's example that contains the text, without its output."""
    block = HOW_TO.block(text)
    return "\n".join(re.findall(r"^\$ (.*)", block, re.M)) or block


def follow(site, text, before=""):
    output = site.desk.run(f"cd shop\n{before}\n{commands(text)}", 900)
    print(output, flush=True)
    return output


def take_orders(site):
    with site.client():
        pass


def a_single_database_takes_orders(site):
    load_image(site.desk, "postgres", postgres_image("bin/pg_isready", "bin/pg_dump", "bin/pg_dumpall"))
    single = {"build": {"context": "app", "dockerfile_inline": f"FROM {REGISTRY}/postgres"}, "volumes": ["data:/var/lib/postgresql/data"], "expose": [5432],
              "healthcheck": {"test": "pg_isready -h 127.0.0.1", "start_period": "5m"}}
    site.desk.write("shop/compose.yaml", json.dumps({"services": {"web": WEB, "db": single}, "volumes": {"data": {}},
                                                     "secrets": {"postgres-password": {"environment": "POSTGRES_PASSWORD"}}}))
    site.deploy()
    take_orders(site)


def volumes(site, state):
    return [volume["id"] for volume in ask(site.desk, "volume list shop/db") if volume["state"] == state]


def move_orders(site):
    follow(site, "pg_dumpall")
    site.write_file(scale=0)
    follow(site, "database load")
    site.write_file()
    site.deploy()
    site.wait_until_whole()


def major_version(site):
    return int(site.desk.run("muster task exec shop/db postgres --version 2>/dev/null").split()[2].split(".")[0])


def a_major_upgrade_has_a_way_back(site):
    single, version, home = site.desk.path("shop/compose.yaml").read_text(), major_version(site), machines.Machine(site.tasks()[0]["host"])
    move_orders(site)
    site.book.audit()
    print(f"     from PostgreSQL {version} to {major_version(site)}")
    site.move_primary(without(site.hosts, home)[0])  # this host lacks the old volume
    site.desk.write("shop/compose.yaml", single)
    others = [volume["id"] for volume in ask(site.desk, "volume list shop/db") if volume["host"] != home.name]
    follow(site, "$OTHERS", f"OTHERS='{' '.join(others)}'")
    check(major_version(site) == version, "the old server is back")
    take_orders(site)


def the_orders_move_to_the_released_database(site):
    for volume in volumes(site, "dropped"):
        site.desk.run(f"muster volume delete {volume}")
    shutil.rmtree(site.desk.path("shop/postgres17"))
    write_released_template(site.desk.path("shop/postgres17"))
    move_orders(site)
    dropped, = volumes(site, "dropped")
    site.desk.run(f"muster volume delete {dropped}")


def one_deploy_upgrades_it_and_etcd_is_closed(site):
    def responses():
        probe = "for n in 0 1 2; do for port in 2379 2380; do wget -qO- http://$n.db:$port/version; done; done; true"
        return site.desk.run(f"muster task exec shop/web sh -c '{probe}'").count("etcdserver")
    follow(site, "--overwrite", "git() { :; }")
    print(f"NUMBER gap of the upgrade: {site.planned(site.deploy).gap():.1f} s", flush=True)
    check(responses() == 0, "the web app gets no response from etcd")


def other_groups_reach_no_port(site):
    probe = "for host in db 0.db; do for port in 5432 8008 8009 2379 2380; do nc -w 3 $host.shop.muster $port -e true && echo open; done; done; true"
    site.desk.write("other/compose.yaml", json.dumps({"services": {"probe": {"build": "../shop/app", "command": "sleep 1000", "stop_signal": "SIGKILL"}}}))
    site.desk.run("muster apply -f other/compose.yaml")
    opened = [site.desk.run(f"muster task exec {app} sh -c '{probe}'").count("open") for app in ("shop/web", "other/probe")]
    check(opened == [10, 0], "only the own group reaches the ports", opened)
    site.desk.run("muster app delete other/probe")


def series(site):
    row, = (row for row in ask(site.desk, "volume backups shop/db")["instances"] if not row.get("standby"))
    return row


def target(host):
    """Returns the arguments that open it on this host."""
    host.copy(SFTP / "backup-key", "backup-key")
    host.write("password", "the password of the backups")
    return f"sftp://root@{VISITOR}:2222/{SFTP}/store --login=backup-key --password-file=password"


def the_backup_proves_itself(site):
    follow(site, "patronictl list")
    site.desk.run(f"muster backup target add offsite {target(site.desk)}")
    print(site.deploy(commands("volume verify")))
    row = series(site)
    check(row["host"] == site.primary().name and len(row["backups"]) == 1 and row["trial"]["checked"], "the primary's backup is proven", row)


def cut(site, roles, is_partition):
    victim = site.choose(roles)
    outage = site.cut(victim, is_partition)
    check(outage.promotion, "a standby was promoted")
    site.book.audit()
    print(f"NUMBER gap: {outage.gap:.1f} s, promotion: {outage.promotion:.1f} s, gap at the return: {site.bring_back(victim):.1f} s", flush=True)


def leader_holder_and_primary_lose_their_power(site):
    cut(site, "all", False)


def the_primary_is_cut_off(site):
    cut(site, "primary", True)


def the_primarys_disk_hangs(site):
    """The disk also has the host's system, Muster's data and Docker's."""
    victim = site.choose("primary")
    check(victim.disk.is_mount(), "only the host's own file system is frozen")
    with site.client() as client:
        call("fsfreeze", "--freeze", victim.disk)
        try:
            client.wait_for_orders()
        finally:
            call("fsfreeze", "--unfreeze", victim.disk)
    print(f"NUMBER gap with a hung disk: {client.gap():.1f} s", flush=True)
    site.wait_until_whole()


def planned_work_needs_one_switchover_each(site):
    def timeline():
        return int(max(site.promotions(site.hosts))[:8], 16)
    for name, work in ("a release", lambda _: site.release()), ("muster node reboot", site.reboot), ("a plain reboot", lambda host: host.reboot()):
        host = site.holder()
        site.move_primary(host)
        before = timeline()
        client = site.planned(lambda: work(host))
        print(f"NUMBER gap of {name}: {client.gap():.1f} s", flush=True)
        check(timeline() == before + 1 and not client.refused(), f"{name} needs one switchover, and refuses no connection", before, timeline(), client.refused())


def both_passwords_change(site):
    site.desk.run("muster task exec shop/db psql", text="alter role patroni password 'second'")
    site.deploy("sed -i 's/_PASSWORD=.*/_PASSWORD=second/' .env")
    site.deploy()
    site.wait_until_whole()
    login = "muster task exec shop/db psql 'host=db password={}' -c select"
    check([site.desk.attempt(login.format(word))[0] for word in ("correct-horse", "second")] == [2, 0], "only the new password works")


def a_standby_misses_more_than_the_primary_keeps(site):
    away = without(site.hosts[1:], site.primary())[0]
    site.desk.run("muster task exec shop/db patronictl edit-config --force -p max_slot_wal_keep_size=128MB")
    away.cut_power()
    # A checkpoint would wait for a sender whose connection is full.
    senders = "muster task exec shop/db psql -Atc 'select count(*) from pg_stat_replication' 2>/dev/null"
    wait(lambda: site.desk.attempt(senders)[1].strip() == "1", "the primary gives the standby up", 180, every=1)
    fill = "select pg_logical_emit_message(true, '', repeat('x', 16000000)); select pg_switch_wal(); checkpoint; select wal_status from pg_replication_slots"
    wait(lambda: "lost" in site.desk.attempt("muster task exec shop/db psql", text=fill)[1], "the primary deletes the log that the standby needs", 180, every=0.5)
    site.bring_back(away)


def a_bad_dump_changes_nothing(site):
    for edit, reason in ("head -n -20", "not the complete output"), ("sed s/integer/itneger/", "itneger"):
        status, output = site.desk.attempt(f"{edit} shop/all.sql | muster task exec shop/db database load")
        check(status == 1 and reason in output, "the load is refused", output)


def a_restore_brings_deleted_orders_back(site):
    site.desk.run("muster volume backup shop/db")
    saved = site.book.stored()
    site.desk.run("muster task exec shop/db psql -c 'delete from orders'")
    status, output = site.desk.attempt("muster task exec shop/db sh -c 'database dump && database verify'")
    check(status == 1 and "is not true" in output, "a dump without orders would fail its trial", output)
    site.desk.run("muster task exec shop/db psql -c 'insert into orders values (-1)'")
    follow(site, "database restore")
    check(site.book.stored() == saved, "the database has just the orders of the backup")
    site.wait_until_whole()


def the_primarys_disk_is_lost(site):
    dead = without(site.hosts, site.desk)[0]
    site.move_primary(dead)
    site.cut(dead, False)
    count = len(series(site)["backups"])
    wait(lambda: site.primary().name != dead.name, "the leader knows the next primary", every=0.5)
    site.desk.run(f"muster volume backup shop/db; muster node remove {dead} --force --yes")
    check(len(series(site)["backups"]) == count + 1, "the next primary continues the series", series(site))
    join("master", site.desk, new_host(dead.name), f"--replace={dead}")
    lost, = volumes(site, "waiting")
    follow(site, "$LOST", f"LOST={lost}")
    site.wait_until_whole()
    # Without the new member of the store and the new copy, this would stop all writes.
    cut(site, "primary", False)


def two_disks_are_lost(site):
    survivor = site.primary()
    kept, *others = sorted(site.tasks(), key=lambda task: task["host"] != survivor.name)
    check("Nothing has changed" in site.desk.attempt(f"muster task exec {kept['id']} database survive")[1], "the command is refused while the others have data")
    site.desk.run("muster task kill --wipe --detach " + " ".join(task["id"] for task in others))
    wait(lambda: site.desk.attempt("muster app logs shop/db")[1].count("run 'database survive'") >= 2, "both empty instances name the way on", 180, every=2)
    site.desk.run(f"muster task exec {kept['id']} database survive")
    site.wait_until_whole()
    take_orders(site)


def archiving_is_turned_on(site):
    settings = {**archive_settings(SERVERS.enter_context(swift(S3, VISITOR)), S3), "POSTGRES_ARCHIVE_SECRET_KEY": SECRET, "POSTGRES_ARCHIVE_PASSWORD": ARCHIVE_PASSWORD}
    site.desk.run("cat >>shop/.env", text="".join(f'{name}="{value}"\n' for name, value in settings.items()))
    site.write_file(include="archive.yaml")
    site.planned(site.deploy)
    wait(lambda: "restores from" in follow(site, "database archives"), "the first base backup ends", 300, every=5)
    follow(site, "test-restore")


def orders_return_from_just_before_a_delete(site):
    take_orders(site)
    saved = site.book.stored()
    at = site.desk.run("muster task exec shop/db psql -Atq -c 'select now()' -c 'delete from orders' -c 'insert into orders values (-2)' 2>/dev/null").strip()
    count = follow(site, 'recover "$TIME"', f"TIME='{at}'").split()[-1]
    check(int(count) == len(saved) and site.book.stored() == {-2}, "the copy has the orders, and production is untouched")
    follow(site, "orders.sql")
    check(site.book.stored() == saved | {-2}, "the rows are back, beside the later one")
    follow(site, '--replace "$TIME"', f"TIME='{at}'")
    check(site.book.stored() == saved, "production is as it was before the DELETE")


def the_status_reports_an_unreachable_bucket(site):
    def is_reported():
        return "/shop/db-archive" in cluster.with_app_ids(site.desk.attempt("muster status")[1])
    port = re.search(r"ARCHIVE_URL=.*:(\d+)", site.desk.path("shop/.env").read_text())[1]
    call("nft", f"table ip bucket {{ chain in {{ type filter hook input priority 0; tcp dport {port} reject with tcp reset; }}; }}")
    with site.client():
        wait(is_reported, "the status names the archive", 300, every=3)
        why = site.desk.attempt("muster app why shop/db-archive")[1]
        check(re.search("WAL cannot be archived|Archiving is", why), "the cause is shown", why)
        print(why, site.deploy())
        call("nft", "delete table ip bucket")
        wait(lambda: not is_reported(), "the problem ends", 300, every=3)


def all_hosts_are_lost(site):
    site.desk.run("muster volume backup shop/db")
    dumped = site.book.stored()
    take_orders(site)
    follow(site, "test-restore")  # waits until these orders are archived
    old = re.search(r"shop-db-\d+", follow(site, "database archives"))[0]
    machines.cut_power(*site.hosts)
    site.begin_cluster()
    site.desk.run(f"muster backup recover {target(site.desk)} --gone")
    site.join_others()
    site.desk.run(f"muster address add {ADDRESS}")
    site.desk.run("muster volume restore shop/db --backup=latest", 600)
    site.wait_until_whole()
    check(site.book.stored() == dumped, "the database starts with the dump")
    wait(lambda: any(task.get("healthy") for task in site.tasks("db-archive")), "the new database archives", 300, every=2)
    site.desk.run("mkdir shop")
    follow(site, "$OLD", f"OLD={old}")


STEPS = (a_single_database_takes_orders, a_major_upgrade_has_a_way_back, the_orders_move_to_the_released_database,
         one_deploy_upgrades_it_and_etcd_is_closed, other_groups_reach_no_port, the_backup_proves_itself, the_primarys_disk_hangs,
         leader_holder_and_primary_lose_their_power, the_primary_is_cut_off, planned_work_needs_one_switchover_each, both_passwords_change,
         a_standby_misses_more_than_the_primary_keeps, a_bad_dump_changes_nothing, a_restore_brings_deleted_orders_back,
         the_primarys_disk_is_lost, two_disks_are_lost, archiving_is_turned_on, orders_return_from_just_before_a_delete,
         the_status_reports_an_unreachable_bucket, all_hosts_are_lost)


@with_hosts
def address_and_database_survive_a_dead_host():
    site = Site(rate=4)
    with SERVERS, sftp_server(SFTP, VISITOR), site.logs_after_failure():
        with step("three masters and a floating address"):
            site.set_up()
        for part in STEPS:
            with step(part.__name__.replace("_", " ")):
                part(site)
                site.book.audit()


def the_primarys_host_switches(site):
    def switch():
        site.desk.run(drain_command(host), 600)
        host.run(switch_command(host))
        site.desk.run(f"muster node undrain {host}")
    host, before = site.primary(), volumes(site, "used")
    print(f"NUMBER gap of a switch: {site.planned(switch).gap():.1f} s", flush=True)
    check(len(before) >= 3 and sorted(volumes(site, "used")) == sorted(before), "the instances keep their volumes", before, volumes(site, "used"))
    site.move_primary(host)


def a_release_restarts_all_instances(site):
    site.planned(site.release)


@with_hosts
def the_database_follows_a_switch_of_runtimes():
    """After the first switch, the cluster is mixed. The second one is the way back."""
    site = Site(rate=4)
    with sftp_server(SFTP, VISITOR), site.logs_after_failure():
        with step("three masters, a floating address and the database"):
            site.set_up()
            site.deploy()
            site.wait_until_whole()
        for part in (take_orders, the_backup_proves_itself, a_release_restarts_all_instances, a_restore_brings_deleted_orders_back, the_primarys_host_switches,
                     a_release_restarts_all_instances, a_restore_brings_deleted_orders_back, the_primarys_host_switches):
            with step(part.__name__.replace("_", " ")):
                part(site)
                site.book.audit()


if __name__ == "__main__":
    machines.isolate(debian_image)
    provide_package()
    cluster.main(address_and_database_survive_a_dead_host, the_database_follows_a_switch_of_runtimes)
