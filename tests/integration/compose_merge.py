"""A deploy does to a writable bind mount what `git pull` does. The tests play the service, with real databases in its volume. Run under with-dockerd."""
import contextlib
import os
import pathlib
import shlex
import shutil
import sqlite3
import subprocess
import tempfile

import cluster
from cluster import Cluster, check, wait
from compose_data import Shop, service
from projects import has
from volume_files import directory, put, texts


class Site(Shop):
    def __init__(self, c, files, **options):
        super().__init__(c)
        self.mount(**options)
        put(self.dir, files)
        self.git("init")
        self.git("add", "-A")

    def mount(self, **options):
        self.define(web=service("./app:/app", deploy={"replicas": 0}, **{"x-muster": {"mounts": {"/app": options}}}))

    @property
    def volume(self):
        return directory(self.c, "dir-")

    def bytes(self):
        return {str(p.relative_to(self.volume)): p.read_bytes() for p in self.volume.rglob("*") if p.is_file()}

    def refuses(self, *expected, flags=""):
        before = self.bytes()
        said = self.up(*expected, flags=f"-f compose.yaml {flags}", code=5)
        check(self.bytes() == before, "a refused deploy changes no file", said)
        return said

    def overwrite(self, path, *expected, code=0):
        return self.up(*expected, flags=f"-f compose.yaml --overwrite={path}", code=code)


def connect(path, *rows):
    db = sqlite3.connect(path, isolation_level=None)
    db.executescript("pragma journal_mode=wal; create table if not exists orders(name)")
    db.executemany("insert into orders values (?)", [(row,) for row in rows])
    return db


def leave_log(path, row):
    """Add the row as a process that is then killed, so that only the log has it."""
    script = "import os, sqlite3, sys; db = sqlite3.connect(sys.argv[1]); db.execute('insert into orders values (?)', sys.argv[2:]); db.commit(); os._exit(0)"
    subprocess.run(["python3", "-c", script, path, row], check=True)


def rows(path):
    with contextlib.closing(connect(path)) as db:
        return [row for row, in db.execute("select name from orders")]


def rows_of_copy(directory, name):
    """Opening a database would empty its log."""
    with tempfile.TemporaryDirectory() as scratch:
        return rows(shutil.copytree(directory, pathlib.Path(scratch, "copy")) / name)


def files_outside_git_fill_only_a_new_volume():
    with Cluster() as c:
        r = Site(c, {".gitignore": "*.jpg\nvendor\n", "app/index": "1", "app/server": "\0", "app/logo.jpg": "first", "app/vendor/lib": "1"}, sendIgnored=True)
        r.write("app/notes", "first")
        r.up()
        has(texts(r.volume), {"index": "1", "server": "\0", "logo.jpg": "first", "vendor/lib": "1", "notes": "first"}, "a new volume gets all files")
        put(r.volume, {"notes": "service", "server.log": "service", ".env": "service", "uploads/a": "service"})
        put(r.dir, {"app/index": "2", "app/server": "\0new", "app/.env.example": "1", "app/uploads/.gitkeep": ""})
        r.git("add", "app/index", "app/.env.example", "app/uploads")
        r.up()
        has([texts(r.volume)[name] for name in ("index", ".env.example", "notes")], ["2", "1", "service"], "tracked files need no flag beside the service's files")

        for name, advice in ("notes", "git add"), ("report.php", "git add"), ("logo.jpg", '["logo.jpg"]'), ("vendor/deep/new", '["vendor"]'):
            r.write(f"app/{name}", "laptop")
            r.refuses(f"./app/{name}", advice, flags="--force --overwrite=app")
            (r.dir / "app" / name).unlink()
        shutil.rmtree(r.dir / ".git")
        r.write("app/app.db", "laptop")
        r.refuses("--new-origin", flags="--force")


def listed_paths_follow_the_release():
    with Cluster() as c:
        r = Site(c, {".gitignore": "vendor\n", "app/index": "1", "app/vendor/a/old": "1", "app/vendor/b": "1", "app/uploads/.gitkeep": ""}, sendIgnored=["vendor", "uploads"])
        uploads = {"app/uploads/1": "photo", "app/uploads/2": "photo"}
        put(r.dir, uploads)
        r.up()
        first = texts(r.volume)
        r.git("clean", "-f", "app/uploads")
        r.refuses("lists ./app/uploads")
        put(r.dir, uploads)
        shutil.rmtree(r.dir / "app/vendor")
        r.refuses("lists ./app/vendor")
        r.write("app/vendor/b", "2")
        put(r.volume, {"vendor/__pycache__/b.pyc": "", "vendor/.cache/b": ""})
        r.up("- vendor/a/old")
        check(texts(r.volume)["vendor/b"] == "2" and not (r.volume / "vendor/a").exists(), "a removed dependency is removed", texts(r.volume))
        for name in "__pycache__", ".cache":
            shutil.rmtree(r.volume / "vendor" / name)
        r.run("app rollback shop/web", 0)
        has(texts(r.volume), first, "a rollback brings it back")

        put(r.volume, {"uploads/2027/3": "visitor"})
        (r.dir / "app/uploads/1").unlink()
        r.refuses("would delete files in ./app/uploads", "./app/uploads/2027/3")
        r.git("clean", "-f", "app/uploads")
        r.mount(sendIgnored=["vendor"])
        r.up()
        check({"uploads/1", "uploads/2", "uploads/2027/3"} < set(texts(r.volume)), "an unlisted path becomes the service's", texts(r.volume))

        put(r.volume, {"vendor/cache": "service", "vendor/b": "service"})
        put(r.dir, {"app/vendor/c": "1"})
        r.up()
        r.run("app rollback shop/web", 0)
        check(not (r.volume / "vendor/c").exists(), "a rollback removes a dependency beside the service's files")
        r.up()
        (r.dir / "app/vendor/c").unlink()
        r.refuses("--overwrite=./app/vendor")
        r.overwrite("./app/vendor")
        has({name: text for name, text in texts(r.volume).items() if "vendor" in name}, {"vendor/cache": "service", "vendor/b": "service"}, "the advice deletes only the removed file")


def a_conflict_and_a_hand_edit_can_be_resolved():
    with Cluster() as c:
        r = Site(c, {"app/my settings": "1", "app/index": "1", "app/gone": "1"})
        r.up()
        put(r.volume, {"my settings": "service", "index": "by hand", "upload": "visitor"})
        (r.volume / "gone").unlink()
        said = r.run("compose diff", 0, "edited in the cluster", "./app/index", "./app/gone (deleted)")
        check("upload" not in said, "the service's own files are no edits", said)
        r.write("app/my settings", "merged")
        said = r.refuses("--overwrite='./app/my settings'", flags="--force")
        r.finish(r.start(*shlex.split(next(line for line in said.splitlines() if "volume copy" in line))[1:]), 0)
        has(texts(r.dir / "from-service"), {"my settings": "service"}, "the printed command fetches the service's version")
        r.refuses("my settings", flags="--overwrite=./app/index")
        r.finish(r.start("apply", "-f", "compose.yaml", "--overwrite=./app/my settings"), 0)
        has(texts(r.volume), {"my settings": "merged", "index": "by hand", "upload": "visitor"}, "only the named file is replaced")
        r.run("volume copy --replaced shop:./app overwritten", 0)
        has(texts(r.dir / "overwritten"), {"my settings": "service"}, "the host retains the service's version")
        for path in "./app/upload", "./ap", "''":
            r.overwrite(path, "names no file", code=1)
        put(r.volume, {"my settings": "service"})
        r.write("app/my settings", "again")
        r.overwrite("app/")
        has(texts(r.volume), {"my settings": "again", "index": "by hand", "upload": "visitor"}, "a directory only resolves conflicts")
        r.overwrite("app/index --overwrite=app/gone")
        has(texts(r.volume), {"my settings": "again", "index": "1", "gone": "1", "upload": "visitor"}, "a file's name undoes an edit")


def sqlite_keeps_its_rows():
    with Cluster() as c:
        r = Site(c, {".gitignore": "ignored.db\n", "app/index": "1"})
        connect(r.dir / "app/tracked.db", "seed").close()
        r.git("add", "-A")
        r.up()
        connect(r.dir / "app/tracked.db", "second seed").close()
        r.up()
        served = connect(r.volume / "tracked.db", "order")
        r.run("app rollback shop/web", 0, "tracked.db stays")
        connect(r.dir / "app/tracked.db", "laptop").close()
        for path in "./app", "./app/tracked.db":
            r.refuses("open for writing", flags=f"--overwrite={path}")
        served.close()
        has(rows(r.volume / "tracked.db"), ["seed", "second seed", "order"], "neither a rollback nor a deploy replaces a database under its log")

        shutil.copy(r.volume / "tracked.db", r.dir / "app")  # as in the checkout of the old server
        r.up()
        r.git("checkout", "app/tracked.db")
        r.refuses("The service has changed", "no part of a database", flags="--overwrite=./app")

        connect(r.dir / "app/tracked.db", "laptop").close()
        r.overwrite("./app/tracked.db")
        leave_log(r.volume / "tracked.db", "last order")
        connect(r.dir / "app/tracked.db", "again").close()
        r.refuses("may have the service's newest data", flags="--overwrite=./app/tracked.db")
        before = rows_of_copy(r.volume, "tracked.db")
        r.overwrite(" --overwrite=".join(f"./app/tracked.db{log}" for log in ("", "-wal", "-shm")))
        r.run("volume copy --replaced shop:./app ../overwritten", 0)
        has([rows(r.volume / "tracked.db")[-1], rows(r.dir / "../overwritten/tracked.db")], ["again", before], "a database is replaced and retained as a whole")
        leave_log(r.volume / "tracked.db", "last order")
        r.git("rm", "-f", "--cached", "app/tracked.db")
        r.write(".gitignore", "*.db\n")
        r.write("app/server", "\0")
        r.git("add", "app/server")
        r.up()  # A program is no part of the database beside it.

        for place in r.volume, r.dir / "app":
            connect(place / "ignored.db", place.name).close()
        leave_log(r.dir / "app/ignored.db", "laptop")
        r.refuses("neither tracks nor ignores", "ignored.db-wal")
        r.git("add", "-A")
        check("volume copy" not in r.refuses("./app/ignored.db-wal may be a log"), "no hint leads to a copy of the log")
        shutil.rmtree(r.dir / ".git")
        r.refuses("ignored.db", flags="--new-origin")
        has([rows(r.volume / "ignored.db"), rows(r.volume / "tracked.db")[-1]], [[r.volume.name], "last order"], "both databases have the service's rows")


@contextlib.contextmanager
def redis(place):
    def ask(*words):
        return subprocess.run(["redis-cli", "-s", socket, *words], capture_output=True, text=True).stdout.strip()
    socket = f"/tmp/redis-{os.getpid()}.sock"
    with subprocess.Popen(["redis-server", "--port", "0", "--unixsocket", socket, "--dir", place, "--appendonly", "yes"], stdout=subprocess.DEVNULL) as server:
        try:
            wait(lambda: ask("ping") == "PONG", "Redis has started")
            yield ask
        finally:
            server.terminate()


def redis_keeps_its_keys():
    with Cluster() as c:
        r = Site(c, {"app/README": "data"})
        r.up()
        with redis(r.volume) as ask:
            ask("set", "order", "real")
        with redis(r.dir / "app") as ask:
            ask("set", "order", "test")
        r.refuses("neither tracks nor ignores")
        r.git("add", "-A")
        r.refuses("The service has changed")
        r.git("rm", "-rf", "--cached", "app")
        put(r.dir, {".gitignore": "*.rdb\nappendonlydir\n", "app/README": "more data"})
        r.git("add", "-A")
        r.up()
        shutil.rmtree(r.dir / ".git")
        r.refuses("The service has changed", flags="--new-origin")
        with redis(r.volume) as ask:
            has((ask("get", "order"), (r.volume / "README").read_text()), ("real", "more data"), "the key stays, and the tracked file arrives")


def a_rewritten_development_copy_replaces_no_redis_log():
    def rewrite(place, key):
        with redis(place) as ask:
            ask("set", key, "1")
            ask("bgrewriteaof")
            wait(lambda: "aof_rewrite_in_progress:0" in ask("info", "persistence"), "Redis has rewritten its log")

    for is_committed in False, True:
        with Cluster() as c:
            r = Site(c, {"app/README": "data", ".gitignore": "dump.rdb\n"})
            rewrite(r.dir / "app", "seed")
            if is_committed:
                r.git("add", "-A")
            r.up()
            with redis(r.volume) as ask:
                ask("set", "order", "real")
            if is_committed:
                with redis(r.dir / "app") as ask:
                    ask("set", "order", "test")
                r.refuses("The service has changed", flags="--overwrite=./app")
            rewrite(r.dir / "app", "test")
            r.write(".gitignore", "dump.rdb\n*.2.incr.aof\n")
            r.git("add", "-A")
            r.refuses("may belong to one database")
            shutil.rmtree(r.dir / ".git")
            (r.dir / "app/dump.rdb").unlink(missing_ok=True)
            r.refuses("may belong to one database", flags="--new-origin")


def redis_keeps_the_list_of_its_files():
    with Cluster() as c:
        r = Site(c, {"app/README": "data", "app/app.min.js": "1", "app/logo.png": "\0old", ".gitignore": "dump.rdb\n"})
        with redis(r.dir / "app") as ask:
            ask("set", "seed", "1")
        r.git("add", "-A")
        r.up()
        with redis(r.volume) as ask:
            ask("set", "order", "real")
        base = r.dir / "app/appendonlydir/appendonly.aof.1.base.rdb"
        base.write_bytes(base.read_bytes() + b"\0")
        r.refuses("appendonly.aof.1.base.rdb may belong to one database")
        put(r.volume, {"app.min.20270108.bak": "1", "app.min.2.js.gz": "\0packed", "logo.png.webp": "\0converted", "logo.png.gz": "\0packed"})
        put(r.dir, {".gitignore": "*.rdb\n*.aof\n", "app/app.min.js": "2", "app/logo.png": "\0new"})
        r.git("rm", "-rf", "--cached", "app")
        manifest = r.dir / "app/appendonlydir/appendonly.aof.manifest"
        manifest.write_text(manifest.read_text().replace(".1.", ".2."))
        r.git("add", "-A")
        r.refuses("appendonly.aof.manifest may belong to one database")
        r.git("rm", "-f", str(manifest))
        r.refuses("appendonly.aof.manifest may belong to one database")
        with (r.volume / "appendonlydir" / manifest.name).open("a") as edited:
            edited.write("# edited\n")
        r.refuses("Do that for all files of its database")
        r.write(".gitignore", "*.rdb\n*.aof\n*.manifest\n")
        r.up()
        with redis(r.volume) as ask:
            has([ask("get", "order"), *((r.volume / name).read_text() for name in ("app.min.js", "logo.png"))], ["real", "2", "\0new"],
                "the key stays, and the tracked files arrive")


def a_mounted_directory_outlives_its_last_file():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=service("./app:/app"), cache=service("./app/state:/data"))
        put(r.dir, {"app/index": "1", "app/state/.gitkeep": "", "app/old/page": "1"})
        r.git("init")
        r.git("add", "-A")
        r.up()
        volume = directory(c, "dir-app")
        # Like a container's mount, the descriptor does not follow the name to a new directory.
        held = os.open(volume / "state", os.O_RDONLY)
        r.git("rm", "-rf", "app/state", "app/old")
        r.up()
        os.close(os.open("saved", os.O_CREAT, dir_fd=held))
        os.close(held)
        has((texts(volume), (volume / "old").exists()), ({"index": "1", "state/saved": ""}, False), "only the unmounted directory goes")


def a_run_sends_its_own_untracked_files():
    with Cluster() as c:
        r = Shop(c)
        r.define(web=service("./app:/app"))
        put(r.dir, {"app/index": "1", "app/local.db": "laptop", ".gitignore": "*.db\n"})
        r.git("init")
        r.git("add", "-A")
        r.up("import-data")
        check("import-data" not in r.up("sendIgnored: false"), "no advice leads to a second import")
        for text in "first", "second":
            r.write("scripts/fix", text)
            r.run("compose run --rm -v ./scripts:/s web cat /s/fix", 0, text)
        r.write("app/tools/draft", "laptop")
        r.run("compose run --rm -v ./app/tools:/t web true", 1, "has changed")
        has(texts(directory(c, "dir-app")), {"index": "1"}, "a run adds no local file to a service's directory")


def services_that_disagree_are_no_success():
    with Cluster() as c:
        r = Shop(c)
        r.define(**{name: service("./app:/app") for name in ("web", "worker")})
        for version in "12":
            r.write("app/index", version)
            r.up()
        r.run("app rollback shop/worker", 0)
        r.run("compose up -d web", 1, "Deploy all services")
        r.up()
        has(texts(directory(c, "dir-")), {"index": "2"}, "the advice works")


def a_host_without_snapshots_gets_its_files_from_the_cli():
    with Cluster(flags=["--no-folders"]) as c:
        r = Site(c, {"app/index": "1", "app/gone": "1"})
        r.up()
        put(r.volume, {"upload": "visitor"})
        r.git("rm", "-f", "app/gone")
        r.write("app/index", "2")
        r.up("a rollback will not restore")
        has(texts(r.volume), {"index": "2", "upload": "visitor"}, "the merge is the same")
        r.run("compose diff", 0)


def a_directory_gets_its_owner():
    def owners():
        return r.run("compose exec db stat -c %u:%g /dumps /site/cache /site /rows", 0).split()

    def define(owner, **more):
        mounts = {"/dumps": {"owner": owner}, "/site/cache": {"owner": owner}, "/rows": {"owner": owner}}
        r.define(db=service("./dumps:/dumps", "./site:/site", "./site/cache:/site/cache", "./rows:/rows", **{"x-muster": {"release": {"watchSeconds": 0}, "mounts": mounts}}, **more))
    with Cluster() as c:
        r = Shop(c)
        put(r.dir, {"dumps/.gitkeep": "", "site/index": "1"})
        define("999:998")
        r.up()
        has(owners(), ["999:998", "999:998", "0:0", "999:998"], "new directories have the owner")
        r.run("compose diff", 0)
        define(70)
        r.run("compose diff", 7, "./rows gets the owner 70:70")
        r.up()
        has(owners(), ["70:70", "70:70", "0:0", "70:70"], "deployed directories get another one")
        define("postgres")
        r.up("'owner' with numbers", code=1)
        define(70, user="2000")
        r.up("belongs to the user of 'db'", code=1)


if __name__ == "__main__":
    os.umask(0o022)
    cluster.main(files_outside_git_fill_only_a_new_volume, listed_paths_follow_the_release, a_conflict_and_a_hand_edit_can_be_resolved, sqlite_keeps_its_rows,
                 redis_keeps_its_keys, a_rewritten_development_copy_replaces_no_redis_log, redis_keeps_the_list_of_its_files,
                 a_mounted_directory_outlives_its_last_file, a_run_sends_its_own_untracked_files, services_that_disagree_are_no_success,
                 a_host_without_snapshots_gets_its_files_from_the_cli, a_directory_gets_its_owner)
