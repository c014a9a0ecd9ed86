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
SERVICE = {"image": "busybox", "command": "sh -c 'test -e /db/rows || exit; echo x >>/cache/starts; exec sleep 1000'", "stop_grace_period": "0s",
           "network_mode": "none", "volumes": MOUNTS, "x-muster": {"mounts": {"/site": {"sendIgnored": ["vendor"]}}}}
JOB = {"image": "busybox", "command": "touch /db/migrated", "network_mode": "none", "volumes": ["db:/db"]}
SERVICE["depends_on"] = {"migrate": {"condition": "service_completed_successfully"}}
FILE = {"name": "shop", "services": {"web": SERVICE, "migrate": JOB}, "volumes": {"db": None}}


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
        run("docker", "create", *[label.replace("=web", "=migrate") for label in labels], "--volume=shop_db:/db", "busybox", "true")
        run("docker", "run", "-d", "--name=shop-web-1", "--network=none", *labels, *mounts, "busybox", "sleep", "1000")
        return {m["Destination"]: pathlib.Path(m["Source"]) for m in json.loads(run("docker", "inspect", "shop-web-1"))[0]["Mounts"]}


def a_project_moves_in_and_a_laptop_deploys_on():
    with Move(docker=None) as c:
        server, laptop = c.dir / "server", c.dir / "laptop"
        commit(server, {"compose.yaml": json.dumps(FILE), ".gitignore": "up\nvendor\n", "site/vendor/old/a": "1", "site/vendor/b": "1",
                        "one.conf": "1", "site/index": "1", "site/gone": "1", "site/app.db": "seed"})
        shutil.copytree(server, laptop)
        check("docker compose stop" in c.compose("import-data", code=1), "there are no old containers")
        old = c.start_old_container()
        put(old["/db"], {"rows": "production", "large": "x" * (5 << 20), "closed/file": "1"})
        put(old["/cache"], {"entry": "1"})
        put(server, {"site/up/photo": "1", "site/app.db": "production", "one.conf": "edited"})
        (old["/db"] / "link").symlink_to("rows")
        (old["/db"] / "closed").chmod(0o500)
        run("chown", "-hR", "999:998", old["/db"], server / "site/up")
        check("docker compose stop" in c.compose("import-data", "--network=private", code=1), "the old container runs")
        run("docker", "kill", "shop-web-1")
        before = {path: tree(path) for path in (server, old["/db"], old["/cache"])}
        check("site/app.db" in c.compose("import-data"), "an edited file is named")
        check(not c.get("/v2/tasks")["tasks"] and c.volume("at-").name.startswith("shop_web#"), "nothing runs, and the service owns its volume")
        check(before == {path: tree(path) for path in before}, "the source is unchanged")
        for volume, source in ("db", old["/db"]), ("at-", old["/cache"]), ("./site", old["/site"]):
            check(tree(c.volume(volume)) == tree(source), f"{volume} has arrived with its owners", tree(c.volume(volume)).keys())
        check(texts(c.volume("./one")) == {"one.conf": "edited"}, "a single file arrives")

        c.compose("up", "--wait", folder="laptop")
        wait(lambda: texts(c.volume("/cache")) == {"entry": "1", "starts": "x\n"}, "the first start has the data")
        check("muster compose stop" in c.compose("import-data", "--replace", code=1), "the new container runs")
        c.compose("stop")
        put(c.volume("db"), {"rows": "newer"})
        check("already has data" in c.compose("import-data", code=1) and (c.volume("db") / "rows").read_text() == "newer", "data is replaced only on request")
        said = c.compose("import-data", "--replace")
        check("This replaces the data of db in the cluster" in said, "a second import says what it replaces", said)
        kept = re.search(r"^db: .*\n.*volume restore (\w+)", said, re.M)[1]
        check((c.volume("db") / "rows").read_text() == "production", "--replace replaces")
        wait(lambda: any(r["id"] == kept for r in c.get("/muster/volumes")["volumes"]), "the replaced data is listed")
        run(cluster.MUSTER, "volume", "restore", kept, f"--url=127.0.0.1:{c.api}")

        (laptop / "site/gone").unlink()
        shutil.rmtree(laptop / "site/vendor/old")
        commit(laptop, {"site/index": "2", "site/vendor/b": "2"})
        c.compose("up", "-d", folder="laptop")
        check((c.volume("db") / "rows").read_text() == "newer", "the replaced data comes back")
        check(texts(c.volume("./site")) == {"index": "2", "app.db": "production", "up/photo": "1", "vendor/b": "2"},
              "a deploy changes only code and dependencies", texts(c.volume("./site")))
        commit(laptop, {"site/app.db": "development"})
        check("app.db" in c.compose("up", "-d", folder="laptop", code=1), "a tracked file that the old service had changed is in conflict")
        check(texts(c.volume("./site"))["app.db"] == "production" and texts(c.volume("./one")) == {"one.conf": "edited"}, "the service's files stay")


if __name__ == "__main__":
    cluster.MUSTER = os.path.abspath(cluster.MUSTER)
    cluster.main(a_project_moves_in_and_a_laptop_deploys_on)
