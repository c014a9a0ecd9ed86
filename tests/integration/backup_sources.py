"""Commands and restores find each volume of a Compose project by its name in the file, whichever app owns it. Run under with-dockerd."""
import json
import os
import sys

import cluster
from backup_contents import BACKUP, add_target, define, muster
from cluster import check, wait

IDLE = {"image": "busybox", "command": ["sleep", "9999"], "stop_signal": "SIGKILL", "x-muster": {"release": {"watchSeconds": 0}}}
APP = {**IDLE, "volumes": ["rows:/rows", "uploads:/uploads"], "x-muster": {**IDLE["x-muster"], "backup": BACKUP}}
CRON_JOB = {"image": "busybox", "command": "true", "volumes": ["rows:/rows"], "x-muster": {"schedule": BACKUP["schedule"]}}
WORKER = {**IDLE, "volumes": ["uploads:/uploads"]}
HOST = cluster.Cluster(["--services"], resources="cpus:8;mem:4096;disk:200000")


class Project:
    def __init__(self, name):
        self.name = name

    def compose(self, *words, code=0):
        return muster(HOST, "compose", "-f", HOST.dir / "compose.json", "-p", self.name, *words, code=code)

    def up(self, *options, **services):
        (HOST.dir / "compose.json").write_text(json.dumps({"services": services, "volumes": {"rows": {}, "uploads": {}}}))
        self.compose("up", "--wait", "--remove-orphans", *options)

    def write(self, text):
        self.compose("exec", "app", "sh", "-c", f"echo {text} | tee /rows/f /uploads/f")

    def check(self, text):
        HOST.wait_running(f"{self.name}/app", 1)
        found = self.compose("exec", "app", "cat", "/rows/f", "/uploads/f").split()
        check(found == [text, text], f"both volumes of {self.name} have the text {text}", found)


def restore_into_staging_and_a_new_deploy(name, first, second):
    shop, staging = Project(name), Project(f"{name}-staging")
    shop.up(app=APP, **first)
    shop.up(app=APP, **second)
    shop.write("saved")
    shop.compose("backup")
    staging.up(app=APP, **second)
    check("The newest backup of the volume" in muster(HOST, "volume", "restore", shop.name, staging.name, "--backup=latest"), "the restore names the other source")
    staging.check("saved")
    shop.compose("down", "--remove-project")
    shop.up(app=APP, **second)
    shop.compose("restore", "--backup=latest")
    shop.check("saved")
    shop.write("newer")
    shop.compose("backup")
    shop.write("unsaved")
    shop.compose("restore", "--backup=latest")
    shop.check("newer")


def a_volume_that_became_shared():
    restore_into_staging_and_a_new_deploy("shop", {}, {"tidy": CRON_JOB})


def a_volume_that_is_no_longer_shared():
    restore_into_staging_and_a_new_deploy("blog", {"worker": WORKER}, {})


def another_app_with_the_name_of_a_volume_is_no_source():
    crm = Project("crm")
    crm.up(app=APP)
    crm.write("mine")
    crm.compose("backup")
    define(HOST, ["rows"], BACKUP, app="/crm/legacy")
    muster(HOST, "volume", "backup", "crm/legacy")
    muster(HOST, "volume", "restore", "crm/app", "--backup=latest")
    crm.check("mine")
    half = Project("half")
    half.up(worker=WORKER)
    muster(HOST, "app", "delete", "crm/legacy")
    check("Nothing is restored" in muster(HOST, "volume", "restore", "crm", "half", "--backup=latest", code=4), "a project does not get half of its data")


def a_cron_job_may_read_the_volume_of_a_dump():
    dump = {**BACKUP, "method": "command", "cmd": "cp /rows/f /rows/dump", "path": "/rows/dump"}
    wiki = Project("wiki")
    wiki.up(app=APP, worker={**IDLE, "volumes": APP["volumes"]})
    wiki.write("old")
    wiki.compose("backup")
    wiki.compose("down", "--remove-project")
    wiki.up(app={**APP, "x-muster": {**APP["x-muster"], "backup": dump}}, upload=CRON_JOB)
    wiki.write("saved")
    wiki.compose("backup")
    wiki.compose("exec", "app", "rm", "/rows/dump")
    wiki.compose("restore", "--backup=latest")
    check(wiki.compose("exec", "app", "cat", "/rows/dump") == "saved\n", "the dump is back")
    wiki.check("saved")


def a_service_that_has_begun_to_dump_gets_its_volume():
    shop, staging = Project("news"), Project("news-staging")
    shop.up(app=APP)
    shop.write("saved")
    shop.compose("backup")
    dump = {**BACKUP, "method": "command", "cmd": "cp /rows/f /rows/dump", "path": "/rows/dump"}
    staging.up(app={**APP, "x-muster": {**APP["x-muster"], "backup": dump}}, worker=WORKER)
    muster(HOST, "volume", "restore", shop.name, staging.name, "--backup=latest")
    staging.check("saved")


def two_backups_fill_one_app():
    """The second of the two restores must not empty what the first has brought."""
    shop, staging = Project("forum"), Project("forum-staging")
    shop.up(app=APP, worker=WORKER)
    shop.write("saved")
    shop.compose("backup")
    staging.up(app=APP)
    staging.write("staging")
    restore = "volume", "restore", shop.name, staging.name, "--backup=latest"
    check("leave out --detach" in muster(HOST, *restore, "--detach", code=2), "restores that need the command are not left alone")
    staging.check("staging")
    muster(HOST, *restore, "--empty-rest")
    staging.check("saved")


def mounts_that_were_narrowed_widened_and_renamed():
    """Each volume of `shop` keeps its first name, and a new project has none of those."""
    shop, staging = Project("press"), Project("press-staging")
    files = "/narrow/uploads/f", "/wide/f", "/wide/media/f", "/renamed/f", "/renewed/f"
    for mounts in ("./narrow:/narrow", "./wide/media:/wide/media", "./old:/renamed"), ("./narrow/uploads:/narrow/uploads", "./wide:/wide", "./new:/renamed"):
        app = {**APP, "volumes": [*mounts, "/renewed"]}
        shop.up("--keep-mount-data", "-V", app=app)
    shop.compose("exec", "app", "sh", "-ec", f"for f in {' '.join(files)}; do echo $f >$f; done")
    shop.compose("backup")
    shop.compose("down", "--remove-project")
    muster(HOST, "volume", "copy", "--backup=latest", "press:./wide/media", HOST.dir / "media")
    check((HOST.dir / "media/f").read_text() == "/wide/media/f\n", "a directory comes from the backup of a deleted project")
    staging.up(app=app)
    said = muster(HOST, "volume", "restore", shop.name, staging.name, "--backup=latest")
    HOST.wait_running(f"{staging.name}/app", 1)
    check(staging.compose("exec", "app", "cat", *files).split() == list(files) and "Note" not in said, "each file is at its place", said)


def no_part_is_restored_unless_all_fit():
    shop, staging = Project("mail"), Project("mail-staging")
    shop.up(app=APP, db={**APP, "volumes": ["./one:/data"]})
    shop.compose("backup")
    staging.up(app=APP, db={**APP, "volumes": ["./other:/data"]})
    staging.write("staging")
    check("'./one'" in muster(HOST, "volume", "restore", shop.name, staging.name, "--backup=latest", code=5), "the refusal names the volume")
    staging.check("staging")


def commands_take_and_show_the_names_of_the_file():
    shop, here = Project("docs"), HOST.dir / "docs"
    (here / "site").mkdir(parents=True)
    (here / "site/index").write_text("code")
    (here / "site.conf").write_text("first")
    (here / "note").write_text("note")
    shop.up(app={**APP, "volumes": ["./docs/site:/srv/site", "./docs/site.conf:/etc/site.conf", "uploads:/srv/site/up", "rows:/rows:ro", "/cache"]})
    shop.compose("stop")
    listed = muster(HOST, "volume", "list", "docs")
    check("./docs/site " in listed and "docs/volumes" not in listed and "current data" in listed, "the list has the names, and marks the current data", listed)
    check(" /cache " in listed, "an anonymous volume has the name of its target", listed)
    for name in "app.db", "app.db-wal", "app.db2":
        muster(HOST, "volume", "copy", here / "note", f"docs/app:/cache/{name}")
    check("the log 'app.db-wal'" in muster(HOST, "volume", "copy", here / "note", "docs/app:/cache/app.db", code=5), "no database gets another one's log")
    shop.compose("cp", here / "note", "app:/srv/site/up")
    shop.compose("cp", here / "note", "app:./docs/site/by-name")
    shop.compose("cp", here / "note", "app:/etc/site.conf")
    muster(HOST, "volume", "copy", here / "note", "docs:./docs/site/deep/note")
    for target, why in ("/tmp", "none of its volumes"), ("/rows", "read-only"):
        check(why in shop.compose("cp", here / "note", f"app:{target}", code=1), f"a stopped service takes no file in {target}")
    shop.compose("cp", "app:/srv/site", here / "out")
    muster(HOST, "volume", "copy", "docs/app:./docs/site.conf", here / "out/conf")
    found = {str(path.relative_to(here / "out")): path.read_text() for path in (here / "out").rglob("*") if path.is_file()}
    check(found == {"index": "code", **dict.fromkeys(["up/note", "by-name", "deep/note", "conf/site.conf"], "note")}, "the copies cross the volumes", found)
    said = shop.compose("backup") + shop.compose("backup", "--list")
    check("docs:./docs/site" in said and " of volumes" not in said, "backups have the names too", said)
    shop.compose("cp", here / "site/index", "app:/srv/site/deep/note")
    muster(HOST, "volume", "copy", "--backup=latest", "docs:./docs/site/deep/note", here / "saved")
    check([(path.name, path.read_text()) for path in (here / "saved").iterdir()] == [("note", "note")], "one file comes from the backup")
    muster(HOST, "volume", "copy", "--backup=latest", "docs/app:/cache/app.db", here / "db")
    check(sorted(path.name for path in (here / "db").iterdir()) == ["app.db", "app.db-wal"], "a database comes with its log")
    muster(HOST, "volume", "copy", "--backup=latest", "docs:uploads/absent", here / "none", code=1)
    wait(lambda: not [path for path in cluster.files_below(HOST.dir) if "volume-work" in path.parts], "the host keeps no files of a download")
    check("a part of the volume" in muster(HOST, "volume", "restore", "docs:./docs/site/deep", "--backup=latest", code=2), "a restore replaces no more than it was given")
    said = shop.compose("run", "--rm", "-v", f"./{os.path.relpath(here)}/out:/out", "app", "true")
    check("volume copy docs:./docs/out " in said, "the hint of a run has the name of the file", said)


def main():
    cluster.use_cheaper_programs()
    with HOST:
        wait(lambda: HOST.ask("GET", "/muster/network")[2].get("is_ready"), "the private network is ready")
        add_target(HOST)
        try:
            cluster.main(a_volume_that_became_shared, mounts_that_were_narrowed_widened_and_renamed, commands_take_and_show_the_names_of_the_file, *cluster.if_long(
                no_part_is_restored_unless_all_fit,
                a_volume_that_is_no_longer_shared, another_app_with_the_name_of_a_volume_is_no_source, a_cron_job_may_read_the_volume_of_a_dump,
                a_service_that_has_begun_to_dump_gets_its_volume, two_backups_fill_one_app))
        except SystemExit as end:
            return end.code


sys.exit(main())
