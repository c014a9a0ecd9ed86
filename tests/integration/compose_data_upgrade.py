"""Deletions beside the leader, the CLI and the records of version 0.4.0. Run under with-dockerd, with that version in MUSTER_TEST_OLD_BINARY."""
import functools
import subprocess

import cluster
import upgrade_kit
import versions
from cluster import Cluster
from compose_data import Shop, service
from projects import has, project
from volume_files import directory, put, texts


def neither_version_deletes_more_than_it_was_asked():
    c = Cluster(two_processes=True)
    for process in c.processes:
        process.start = functools.partial(upgrade_kit.run, process, versions.OLD)

    def old(line):
        subprocess.run([versions.OLD, *line.split()], cwd=r.dir, env=r.env, check=True, capture_output=True, timeout=120)

    with c:
        r = Shop(c)
        r.define(db=service("rows:/r"))
        r.define("test.yaml", test=service())
        r.up(flags="-f compose.yaml -f test.yaml")
        r.run("compose -f test.yaml down -v", 1, "older than 0.5.0")
        r.run("compose -f test.yaml down", 0)
        has((r.running(), r.volumes()), ({"db"}, {"rows"}), "the other file's database runs on")
        r.run("compose down -v --remove-orphans", 0)
        has(project(c), None, "the old leader deletes a project of which nothing stays")

        r.define(db=service("rows:/r", "./own:/o", "./site:/s", "./large:/l:ro"))
        r.write("large/picture", "x" * 400000)
        put(r.dir / "site", {name: "1" for name in "abc"})
        r.git("init")
        r.git("add", "-A")
        old("apply -f compose.yaml --network=private")
        r.run("compose restart", 0)
        r.run("compose down -v", 1, "--remove-project")
        r.git("rm", "-f", "site/a")
        r.up("stay in the volume")
        r.git("rm", "-f", "site/b")
        r.up("- b")
        has(set(texts(directory(c, "dir-site"))), {"a", "c"}, "only a file that is recorded as tracked goes")
        r.run("app rollback shop/db", 0)
        has(set(texts(directory(c, "dir-site"))), {"a", "b", "c"}, "the old agent reads the new record")

        upgrade_kit.run(c.processes[0], cluster.MUSTER)
        c.wait_ready()
        project(c)
        r.write("large/picture", "small")
        r.run("compose restart", 1, "picture")
        r.run("compose down -v", 0)
        has(r.volumes(), {"dir-own", "dir-site", "dir-large"}, "the new leader keeps the bind mounts")
        old("apply -f compose.yaml --network=private")
        old("compose down -v")
        has(project(c), None, "the old CLI still deletes the whole project")


if __name__ == "__main__":
    cluster.main(neither_version_deletes_more_than_it_was_asked)
