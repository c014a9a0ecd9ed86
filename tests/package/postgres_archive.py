#!/usr/bin/env python3
"""Point-in-time recovery of the included PostgreSQL, with a real S3 server. Run it with --download, and then under with-dockerd."""
import contextlib
import json
import pathlib
import subprocess
import tempfile
import time

from postgres_kit import GATEWAY, Container, main, orders, report
from machines import call
from cluster import check, wait
from standby_site import ARCHIVE_PASSWORD, archive_settings
from swift_kit import SECRET, swift

SERVERS = contextlib.ExitStack()
AGE_BACKUPS = r"""
import hashlib, re, subprocess, sys
path, seconds = f"backup/{sys.argv[1]}/backup.info", int(sys.argv[2]) * 86400
text = subprocess.check_output(["pgbackrest", "repo-get", path], text=True)
text = re.sub(r'("backup-timestamp-\w+":)(\d+)', lambda found: f"{found[1]}{int(found[2]) - seconds}", text)
# The checksum covers the other keys, as one JSON object.
sections = []
for section, body in re.findall(r"^\[(.*)\]\n((?:.+\n)+)", text, re.M)[:-1]:
    keys = ",".join('"%s":%s' % tuple(line.split("=", 1)) for line in body.splitlines())
    sections.append('"%s":{%s}' % (section, keys))
checksum = hashlib.sha1(("{%s}" % ",".join(sections)).encode()).hexdigest()
text = re.sub("backrest-checksum=.*", f'backrest-checksum="{checksum}"', text)
for name in path, path + ".copy":
    subprocess.run(["pgbackrest", "repo-put", name], input=text, text=True, check=True)
"""


class ArchiveService(Container):
    def psql(self):
        """A restored copy listens on its Unix socket only."""
        return ["docker", "exec", self.name, "psql", "-XAtq", "--set=ON_ERROR_STOP=1"]


def service(db):
    return ArchiveService(db.folder, 3)


def start_service(db, *variables):
    service(db).remove()
    service(db).launch(*(f"--env={entry}" for entry in ("MARATHON_APP_ID=/shop/db-archive", "POSTGRES_SERVICE=db", *variables)), "db", "database", "monitor")
    wait(lambda: service(db).attempt("test", "-s", "/run/postgresql/pgbackrest.conf")[0] == 0, "the service starts", every=1)


def command(db, *words):
    output = service(db).run("database", *words)
    print(f"$ database {' '.join(words)}\n{output}", end="", flush=True)
    return output


def refused(db, reason, *words):
    status, output = service(db).attempt("database", *words)
    check(status == 1 and reason in output, f"{words} is refused with '{reason}'", output)
    print(f"$ database {' '.join(words)}\n{output}", end="", flush=True)
    return output


def wait_for_health(db, text):
    def says():
        status, output = service(db).attempt("database", "check-archive")
        return text in output and (status == 0) == (text == "Archiving works") and output
    print(wait(says, f"the health check says '{text}'", 300, every=3), end="", flush=True)


def wait_for_backup(db):
    wait(lambda: "new base backup" in db.primary().logs(), "the primary takes a base backup", 200, every=2)
    wait_for_health(db, "Archiving works")


def mark(db):
    """Commit some orders. Returns the time, and all orders."""
    with db.writer():
        time.sleep(1)
    return db.primary().sql("select clock_timestamp() from pg_sleep(1)"), orders(db.primary())


def check_recovery(db, at, expected):
    command(db, "recover", at)
    check(orders(service(db)) == expected, "the copy has exactly the orders of that time", orders(service(db)) ^ expected)


def stored_files(db):
    return service(db).run("pgbackrest", "repo-ls", "--recurse", "archive").split()


def without_bucket(instance):
    return instance.firewall(f"ip daddr {GATEWAY} ct direction original reject")


def one_deploy_turns_archiving_on_for_a_released_database(db):
    (db.folder / "old.sql").write_text(db.primary().run("sh", "-c", "psql -qc 'insert into orders values (-7)' && database dump && cat /data/dump/all.sql"))
    folder = pathlib.Path(SERVERS.enter_context(tempfile.TemporaryDirectory()))
    url = SERVERS.enter_context(swift(folder, GATEWAY))
    db.configure(archive_settings(url, folder), {"postgres-archive-password": ARCHIVE_PASSWORD, "postgres-bucket-password": SECRET})
    with db.writer():
        db.deploy()
    start_service(db)
    wait_for_backup(db)
    heads = {path.read_bytes()[:8] for path in folder.rglob("*.data") if path.stat().st_size > 100}
    check(heads == {b"Salted__"}, "every object is encrypted", heads)
    command(db, "archives")


def a_copy_has_the_rows_from_before_a_delete(db):
    primary = db.primary()
    primary.sql("create role dropped login", "create role reader login superuser password 'leaked'", "grant select on orders to reader", "create role demoted superuser")
    at, saved = mark(db)
    primary.sql("drop owned by reader", "drop role dropped, reader", "alter role demoted nosuperuser")
    primary.sql("delete from orders", "insert into orders values (-1)")
    check_recovery(db, at, saved)
    check(orders(primary) == {-1}, "production is untouched")
    check(primary.attempt("pg_isready", f"--host={service(db).address}")[0] == 2, "the copy has no TCP port")
    check(service(db).sql("show archive_mode", "show transaction_read_only").split() == ["off", "on"], "the copy is read-only, and does not archive")
    check(not [name for name in stored_files(db) if f"/{primary.timeline() + 1:08X}" in name], "the copy's timeline is not in the repository")
    damaged_at = primary.sql("select now()")

    # The worst moment for the service to die is while the data arrives.
    with subprocess.Popen(["docker", "exec", service(db).name, "database", "recover", at, "--replace"], stdout=subprocess.DEVNULL):
        wait(lambda: primary.sql("select 1 from pg_database where datname like 'loading%'"), "the data arrives", 200)
        service(db).remove()
    check(orders(primary) in ({-1}, saved), "an interrupted replacement is all or nothing")
    start_service(db)
    command(db, "recover", at, "--replace")
    check(orders(primary) == saved, "production has the orders again")
    roles = primary.sql("select rolname, rolcanlogin or rolsuper or rolpassword is not null from pg_authid where rolname in ('dropped', 'reader', 'demoted') order by 1")
    check(roles.split() == ["demoted|f", "reader|f"], "no role gets its access back", roles)
    check_recovery(db, damaged_at, {-1})


def bad_requests_change_nothing(db):
    for reason, *words in (("not a time", "yesterday"), ("needs a time zone", "2020-01-01 10:00"), ("in the future", "2999-01-01 10:00Z"),
                           ("no base backup before", "2020-01-01 10:00 UTC"), ("Choose an archive", "latest", "--from=other")):
        refused(db, reason, "recover", *words, "--replace")
    check("db-archive" in db.primary().attempt("database", "recover", "latest")[1], "an instance names the right service")
    status, output = service(db).attempt("env", "PGBACKREST_REPO1_CIPHER_PASS=another-password", "database", "recover", "latest")
    check(status == 1 and "POSTGRES_ARCHIVE_PASSWORD" in output, "a wrong password is named", output)
    command(db, "discard")
    check(service(db).attempt("pg_isready")[0] == 2, "the copy is gone")


def the_next_primary_archives_what_the_dead_one_has_not(db):
    primary = db.primary()
    primary.run("patronictl", "edit-config", "--force", "-p", "wal_keep_size=16MB")
    with without_bucket(primary):
        before = mark(db)
        # Without their slots, the standbys would delete the first files at these checkpoints.
        for _ in range(3):
            primary.sql("select pg_logical_emit_message(true, '', repeat('x', 10000000))", "select pg_switch_wal()", "checkpoint")
            mark(db)
            for standby in db.standbys():
                standby.sql("checkpoint")
        wait_for_health(db, "WAL cannot be archived")
        primary.destroy()
        after = mark(db)
        primary.create()
    wait_for_backup(db)
    check_recovery(db, *before)
    check_recovery(db, *after)
    check("gap" not in command(db, "archives"), "no gap is reported")
    db.wait_until_whole()
    released = f"select restart_lsn > '{db.primary().sql('select pg_switch_wal() - 2e6')}' from pg_replication_slots where slot_name = 'unarchived_wal'"
    wait(lambda: all(instance.sql(released) == "t" for instance in db.instances), "all instances release the archived WAL", every=2)


def a_long_outage_of_the_bucket_does_not_fill_the_disk(db):
    primary = db.primary()
    before = mark(db)
    command(db, "test-restore")
    with without_bucket(primary), primary.full_disk(free_bytes=150 << 20):
        mark(db)
        primary.sql("select pg_switch_wal()")
        wait_for_health(db, "WAL cannot be archived")
        lost_at, _ = mark(db)
        primary.sql("select pg_logical_emit_message(true, '', repeat('x', 80000000))")
        wait_for_health(db, "WAL was dropped")
        check(len(db.passing("/health")) == 3, "a release could fix the settings")
    service(db).run("touch", "--date=-11 minutes", "/data/started")
    wait_for_health(db, "has a gap")
    check("has a gap" in command(db, "archives"), "the gap is listed")
    start_service(db)
    wait_for_health(db, "Archiving works")  # a release passes
    refused(db, "before configured recovery target", "recover", lost_at, "--replace")
    check_recovery(db, *before)
    check_recovery(db, *mark(db))


def a_scheduled_test_restore_finds_a_missing_file(db):
    primary = db.primary()
    mark(db)
    file = primary.sql("select pg_walfile_name(pg_switch_wal() - 1)")
    path, = wait(lambda: [f"archive/{name}" for name in stored_files(db) if f"/{file}-" in name], "the file is archived", every=2)
    service(db).run("pgbackrest", "repo-rm", path)
    start_service(db, "POSTGRES_ARCHIVE_TEST_MINUTES=1")
    refused(db, "lacks a WAL file", "recover", "latest", "--replace")
    wait_for_health(db, "The last test restore has failed")
    # The next primary takes a base backup. A hanging upload must not prevent the switchover.
    with without_bucket(primary), db.writer() as writer:
        primary.sql("select pg_switch_wal()")
        db.deploy(instances=[primary])
        writer.wait_for_commits()
    report("gap of a switchover without the bucket", writer.gap())
    service(db).run("touch", "/data/started")  # on a slow machine, the gap's alert would begin
    wait_for_health(db, "Archiving works")
    start_service(db)


def old_backups_and_their_wal_expire(db):
    """The test cannot move the clock. So it makes the backups older in pgBackRest's catalog."""
    name = command(db, "archives").split()[0]
    primary = db.primary()

    def backups():
        return json.loads(service(db).run("pgbackrest", "info", "--output=json"))[0]["backup"]

    def pass_days(days):
        service(db).run("python3", "-", name, str(days), text=AGE_BACKUPS)
        primary.run("env", "PGBACKREST_PG1_PATH=/data/postgres", "PGBACKREST_PG1_SOCKET_PATH=/run/postgresql", "database", "maintain-archive")
        return [backup["label"] for backup in backups() if backup["type"] == "full"]
    wait(lambda: "maintain-archive" not in call("docker", "top", primary.name), "no backup runs", every=2)
    # No restore needs the WAL from before the first base backup, so that may expire sooner.
    start = backups()[0]["archive"]["start"]
    oldest_wal, = (file for file in stored_files(db) if f"/{start}-" in file)
    first, second = pass_days(8)
    check(pass_days(8)[:2] == [first, second] and oldest_wal in stored_files(db), "a backup stays while the last 14 days need it", backups())
    check(pass_days(8)[0] == second and oldest_wal not in stored_files(db), "then it expires, with its WAL")
    check("gap" not in command(db, "archives"), "its gaps are no longer listed")
    check_recovery(db, *mark(db))


def all_disks_are_lost(db):
    db.primary().sql("create role app login")
    source = command(db, "archives").split()[0]
    primary = db.primary()
    with db.writer():
        # The worst moment is just before the next file is due.
        primary.sql("select pg_switch_wal()")
        time.sleep(28)
        for instance in [primary, *db.standbys()]:
            instance.destroy()
    files = [name for name in stored_files(db) if name.startswith(source)]
    for instance in db.instances:
        instance.create()
    start_service(db)
    db.wait_until_whole()
    wait_for_backup(db)
    refused(db, source, "recover", "latest", "--replace")
    command(db, "recover", "latest", f"--from={source}", "--replace")
    check(db.primary().sql("select rolcanlogin from pg_roles where rolname = 'app'") == "t", "a new database gets the roles")
    stored = orders(db.primary())
    last = max(at for number, at in db.acknowledged.items() if number in stored)
    report("commits lost with all disks", max(db.acknowledged.values()) - last)
    db.acknowledged = {number: at for number, at in db.acknowledged.items() if at <= last}
    command(db, "test-restore")
    check([name for name in stored_files(db) if name.startswith(source)] == files, "the new database leaves the source's archive alone")


def a_dump_of_the_released_image_loads(db):
    db.primary().run("database", "load", text=(db.folder / "old.sql").read_text())
    check(orders(db.primary()) == {-7}, "the database has the dump's order")
    db.acknowledged.clear()


if __name__ == "__main__":
    with SERVERS:
        main(one_deploy_turns_archiving_on_for_a_released_database, a_copy_has_the_rows_from_before_a_delete, bad_requests_change_nothing,
             the_next_primary_archives_what_the_dead_one_has_not, a_long_outage_of_the_bucket_does_not_fill_the_disk,
             a_scheduled_test_restore_finds_a_missing_file, old_backups_and_their_wal_expire, all_disks_are_lost,
             a_dump_of_the_released_image_loads, first_image="released")
