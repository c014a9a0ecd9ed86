"""`muster compose import-data` moves a project in from the containers that Docker Compose has left. Run under with-dockerd."""
import json
import os
import pathlib
import re
import shutil
import subprocess

import cluster
from cluster import check, wait
from volume_files import put, texts, tree

MOUNTS = ["db:/db", "/cache", "./site/up:/up", "./site:/site", "./one.conf:/one"]
SERVICE = {"image": "busybox", "command": "sh -c 'test -e /db/rows || echo new >/db/rows; exec sleep 1000'", "stop_grace_period": "0s",
           "network_mode": "none", "volumes": MOUNTS}
FILE = {"name": "shop", "services": {"web": SERVICE}, "volumes": {"db": None}}


def run(*words, cwd=None):
    return subprocess.run(words, cwd=cwd, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def commit(folder, files):
    put(folder, files)
    run("sh", "-ec", "git init -q; git add -A; git -c user.name=a -c user.email=a@example.org commit -qm change", cwd=folder)


class Move(cluster.Cluster):
    def compose(self, *words, code=0, folder="server"):
        done = subprocess.run([cluster.MUSTER, "compose", *words], cwd=self.dir / folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=60, env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{self.api}"})
        check(done.returncode == code, f"{words} ends with {code}", done.returncode, done.stdout)
        return done.stdout

    def volume(self, name):
        row, = [r for r in self.get("/muster/volumes")["volumes"] if r.get("name", r["path"]).startswith(name) and r["state"] not in ("kept", "releasing")]
        return cluster.paths(self.dir, f"**/volumes/roles/*/{row['id']}")[0]

    def start_old_container(self):
        """As Docker Compose does. Returns the sources of the mounts by their targets."""
        labels = [f"--label=com.docker.compose.{pair}" for pair in ("project=shop", "service=web", "oneoff=False")]
        mounts = [f"--volume={re.sub('^db', 'shop_db', mount).replace('./', f'{self.dir}/server/')}" for mount in MOUNTS]
        run("docker", "run", "-d", "--name=shop-web-1", "--network=none", *labels, *mounts, "busybox", "sleep", "1000")
        return {m["Destination"]: pathlib.Path(m["Source"]) for m in json.loads(run("docker", "inspect", "shop-web-1"))[0]["Mounts"]}


def a_project_moves_in_and_a_laptop_deploys_on():
    with Move(docker=None) as c:
        server, laptop = c.dir / "server", c.dir / "laptop"
        commit(server, {"compose.yaml": json.dumps(FILE), ".gitignore": "up\n", "one.conf": "1", "site/index": "1", "site/gone": "1", "site/app.db": "seed"})
        shutil.copytree(server, laptop)
        check("docker compose stop" in c.compose("import-data", code=1), "there are no old containers")
        old = c.start_old_container()
        put(old["/db"], {"rows": "production", "large": "x" * (5 << 20), "closed/file": "1"})
        put(old["/cache"], {"entry": "1"})
        put(server, {"site/up/photo": "1", "site/app.db": "production", "one.conf": "edited"})
        (old["/db"] / "link").symlink_to("rows")
        (old["/db"] / "closed").chmod(0o500)
        run("chown", "-hR", "999:998", old["/db"], server / "site/up")
        check("is not deployed" in c.compose("import-data", code=1), "the cluster has no volumes")
        c.compose("up", "-d", "--network=private", folder="laptop")
        wait(lambda: texts(c.volume("db")) == {"rows": "new\n"}, "the service makes an empty database")
        check("docker compose stop" in c.compose("import-data", "--replace", code=1), "the old container runs")
        run("docker", "kill", "shop-web-1")
        check("muster compose stop" in c.compose("import-data", "--replace", code=1), "the new container runs")
        c.compose("stop")
        check("db already has data" in c.compose("import-data", code=1) and texts(c.volume("db")) == {"rows": "new\n"}, "data is replaced only on request")
        (c.volume("db") / "rows").unlink()
        before = {path: tree(path) for path in (server, old["/db"], old["/cache"])}
        check("site/app.db" in c.compose("import-data"), "the files of the release are no data, and an edited one is named")
        check(before == {path: tree(path) for path in before}, "the source is unchanged")
        for volume, source in ("db", old["/db"]), ("at-", old["/cache"]), ("./site", old["/site"]):
            check(tree(c.volume(volume)) == tree(source), f"{volume} has arrived with its owners", tree(c.volume(volume)).keys())
        check(texts(c.volume("./one")) == {"one.conf": "edited"}, "a single file arrives")

        put(c.volume("db"), {"rows": "newer"})
        kept = re.search(r"^db: .*\n.*volume restore (\w+)", c.compose("import-data", "--replace"), re.M)[1]
        check((c.volume("db") / "rows").read_text() == "production", "--replace replaces")
        wait(lambda: any(r["id"] == kept for r in c.get("/muster/volumes")["volumes"]), "the replaced data is listed")
        run(cluster.MUSTER, "volume", "restore", kept, f"--url=127.0.0.1:{c.api}")

        (laptop / "site/gone").unlink()
        commit(laptop, {"site/index": "2"})
        c.compose("up", "-d", folder="laptop")
        check((c.volume("db") / "rows").read_text() == "newer", "the replaced data comes back")
        check(texts(c.volume("./site")) == {"index": "2", "app.db": "production", "up/photo": "1"}, "a deploy changes only code", texts(c.volume("./site")))
        commit(laptop, {"site/app.db": "development"})
        check("app.db" in c.compose("up", "-d", folder="laptop", code=1), "a tracked file that the old service had changed is in conflict")
        check(texts(c.volume("./site"))["app.db"] == "production" and texts(c.volume("./one")) == {"one.conf": "edited"}, "the service's files stay")


if __name__ == "__main__":
    cluster.MUSTER = os.path.abspath(cluster.MUSTER)
    cluster.main(a_project_moves_in_and_a_laptop_deploys_on)
