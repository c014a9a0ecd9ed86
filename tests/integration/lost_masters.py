"""The commands of docs/how-to/disaster-recovery.md: the apps take their tasks and volumes back when the masters' state is lost, or is replaced by an older copy."""
import json
import pathlib
import shutil
import subprocess

from cluster import MUSTER, Cluster, check, if_docker, main, paths, processes_with, request, wait
from howto import Page

PAGE = Page("disaster-recovery.md")
VOLUME = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}
CHECK = {"protocol": "COMMAND", "command": {"value": "true"}, "delaySeconds": 0, "intervalSeconds": 1, "timeoutSeconds": 30}


class Site:
    """A master and an agent. Each task is one process `sleep`, which has the name of its app in a variable."""

    def __init__(self, c):
        self.c = c
        self.master, self.agent = c.processes
        self.url = f"http://127.0.0.1:{c.api}"

    def env(self, name):
        return {"MARK": f"{self.c.dir}:{name}:"}

    def create(self, name, **more):
        self.c.accepted("PUT", f"/v2/apps/{name}", {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "env": self.env(name), **more})

    def create_db(self, name):
        self.create(name, cmd="echo started >> data/log; exec sleep 1000", container=VOLUME, portDefinitions=[{"port": 0}, {"port": 0}])

    def pids(self, name):
        def is_task(pid):
            try:
                return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes() == b"sleep\x001000\x00"
            except OSError:
                return False
        return {pid for pid in processes_with(f"MARK={self.env(name)['MARK']}") if is_task(pid)}

    def wait_pids(self, **counts):
        wait(lambda: all(len(self.pids(name)) == count for name, count in counts.items()), f"these processes run: {counts}")
        return {name: self.pids(name) for name in counts}

    def logs(self):
        texts = []
        for path in paths(self.c.dir, "agent/volumes/roles/*/*/log"):
            try:
                texts.append(path.read_text())
            except FileNotFoundError:
                pass  # the agent has removed the volume since the listing
        return sorted(texts)

    def orphans(self):
        status, _, answer = self.c.ask("GET", "/muster/orphans")
        return sorted((o["app"], o["kind"]) for o in answer["orphans"]) if status == 200 else None

    def run(self, text, **variables):
        return PAGE.run(text, cwd=self.c.dir, MUSTER_URL=self.url, **variables)

    def muster(self, *words, code=0):
        done = subprocess.run([MUSTER, *words, f"--url={self.url}"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=120, check=False)
        check(done.returncode == code, f"muster {words} ends with {code}", done.returncode, done.stdout)
        return done.stdout

    def replace_state(self, copy=None):
        self.master.kill()
        shutil.rmtree(self.c.dir / "master")
        if copy:
            shutil.copytree(copy, self.c.dir / "master")
        self.master.start()

    def places(self, name):
        return sorted((t["id"], t["host"], t["ports"], t["stagedAt"]) for t in self.c.running(name))


def the_apps_take_back_what_still_runs():
    with Cluster(two_processes=True, docker="") as c:
        s = Site(c)
        s.create("web", instances=2, healthChecks=[CHECK], labels={"b": "1", "a": "2"}, portDefinitions=[{"port": 0, "name": "http"}, {"port": 0}])
        s.create("changed", dependencies=["/db"])
        s.create_db("db")
        containers = [{"name": name, "exec": {"command": {"shell": "exec sleep 1000"}}, "resources": {"cpus": 0.1, "mem": 32},
                       "endpoints": [{"name": name, "hostPort": 0}]} for name in ("one", "two")]
        c.accepted("POST", "/v2/pods", {"id": "/pod", "environment": s.env("pod"), "containers": containers, "networks": [{"mode": "host"}]})
        c.wait_quiet()
        said = s.run("muster export")
        check("has 3 apps, 1 pod and 0 groups" in said, "the export counts the pod", said)
        s.create_db("old")
        s.create("changed", cmd="true; exec sleep 1000")
        c.wait_quiet()
        before = s.wait_pids(web=2, changed=1, db=1, pod=2, old=1)
        places = {name: s.places(name) for name in ("web", "db")}

        s.replace_state()
        c.wait_ready()
        wait(lambda: len(s.orphans() or []) == 8, "all tasks and volumes are orphans")
        said = s.muster("status")
        check("does not know 6 tasks and 2 volumes of /changed, /db, /old, ..." in said, "the status counts the orphans", said)
        said = s.run("muster import")
        check("does not know 1 task and 1 volume of /old " in said, "only the app that is not in the file is left", said)
        wait(lambda: len(s.pids("changed")) == 1 and s.pids("changed") != before["changed"], "the task that differs is replaced")
        c.wait_quiet()
        for name in ("web", "db", "pod", "old"):
            check(s.pids(name) == before[name], f"{name} has the same processes", s.pids(name), before[name])
        check(places == {name: s.places(name) for name in places}, "the tasks keep their ids, ports and times", places)
        check(c.app("web")["tasksHealthy"] == 2 and c.get("/v2/pods/pod::status")["status"] == "STABLE", "the checks count", c.app("web"))
        check(len(c.get("/muster/tasks?app=/web")["tasks"]) == 2, "Muster's API shows the adopted tasks with their app")

        # The next leader finds the adopted tasks under the old framework id, and can kill them.
        s.master.kill()
        s.master.start()
        c.wait_ready()
        wait(lambda: s.orphans() == [("/old", "task"), ("/old", "volumes")], "the next leader finds the orphans again")
        c.accepted("DELETE", f"/v2/apps/db/tasks/{places['db'][0][0]}")
        wait(lambda: s.logs() == ["started\n", "started\nstarted\n"], "the database starts again on its data")
        check(c.wait_running("db", 1)[0]["ports"] == places["db"][0][2], "the database keeps its ports")
        check(s.pids("web") == before["web"] and s.pids("pod") == before["pod"], "the others still run")
        c.accepted("DELETE", "/v2/pods/pod", want=(202,))
        s.wait_pids(pod=0)

        said = s.run("muster orphan list")
        check(said.count("Its app is not defined.") == 2, "the list says why", said)
        check("no orphan of /ol." in s.muster("orphan", "delete", "--yes", "/ol", code=4), "a part of a name selects nothing")
        s.muster("orphan", "delete", "/old", code=1)
        check(s.pids("old") == before["old"] and len(s.orphans()) == 2, "nothing ends without a yes")
        s.run("muster orphan delete")
        s.wait_pids(old=0)
        wait(lambda: s.logs() == ["started\nstarted\n"], "the orphan's volume goes")
        check(s.orphans() == [] and "does not know" not in s.muster("status"), "no orphan is left")


def a_docker_container_is_adopted_as_it_runs():
    with Cluster(two_processes=True, agent_flags=["--no-switch_user"]) as c:
        s = Site(c)
        volumes = VOLUME["volumes"] + [{"containerPath": "/var/lib/db", "hostPath": "data", "mode": "RW"}]
        s.create("db", container={"type": "DOCKER", "docker": {"image": "libmesos/ubuntu"}, "volumes": volumes})
        c.wait_quiet()
        before = s.places("db")
        s.run("muster export")
        s.replace_state()
        c.wait_ready()
        s.run("muster import")
        check(s.places("db") == before and "differs from the definition" not in s.master.log.read_text(), "the container is the same", s.places("db"))
        c.accepted("DELETE", "/v2/apps/db")
        c.wait_gone("db")


def an_older_copy_kills_nothing():
    with Cluster(two_processes=True, docker="") as c:
        s = Site(c)
        s.create("web")
        s.create_db("db")
        c.wait_quiet()
        s.master.stop()
        shutil.copytree(c.dir / "master", c.dir / "copy")
        s.master.start()
        c.wait_ready()
        first = c.wait_running("db", 1)[0]["id"]
        c.accepted("DELETE", f"/v2/apps/db/tasks/{first}")
        s.create("web", instances=2)
        s.create_db("later")
        wait(lambda: s.logs() == ["started\n", "started\nstarted\n"], "the database has a new task")
        before = s.wait_pids(web=2, db=1, later=1)

        s.replace_state(c.dir / "copy")
        c.wait_ready()
        wait(lambda: s.orphans() == [("/later", "task"), ("/later", "volumes"), ("/web", "task")], "what has no room is listed")
        _, _, metrics = request(c.api, "GET", "/metrics")
        check('"marathon.orphans.tasks.gauge": {"value": 2' in json.dumps(metrics), "a metric counts the orphans", metrics)
        s.create("web", instances=2)
        s.create_db("later")
        c.wait_quiet()
        check("differs from the definition" not in s.master.log.read_text(), "all tasks match their definitions")
        check(s.orphans() == [] and {name: s.pids(name) for name in before} == before, "the apps have the same processes", s.orphans())
        check(len(s.logs()) == 2, "there is no new volume", s.logs())


def a_backup_names_volumes_that_are_gone():
    with Cluster(two_processes=True, docker="") as c:
        s, file = Site(c), str(c.dir / "backup")
        s.create_db("db")
        wait(lambda: s.logs() == ["started\n"], "the database has data")
        c.wait_quiet()
        s.muster("backup", "save", file)
        s.muster("app", "delete", "db")
        wait(lambda: [v["state"] for v in c.get("/muster/volumes")["volumes"]] == ["kept"], "the data is kept")
        wait(lambda: not any(a["reserved_resources"] for a in request(c.port, "GET", "/slaves")[2]["slaves"]), "the agent has no reservation")
        s.muster("backup", "restore", "--replace", file)
        wait(lambda: "'muster volume restore /db'" in json.dumps(c.ask("GET", "/v2/queue?embed=waitingFor")[2]), "the app says what it waits for")
        s.muster("volume", "restore", "/db")
        wait(lambda: s.logs() == ["started\nstarted\n"], "the database starts on its data")


def a_late_database_takes_the_place_of_the_empty_one():
    with Cluster(two_processes=True, docker="") as c:
        s = Site(c)
        s.create_db("db")
        s.create("web")
        c.wait_quiet()
        s.run("muster export")
        before = s.wait_pids(db=1, web=1)
        s.agent.kill()
        s.replace_state()
        other = type(s.agent)([a.replace("/agent", "/other").replace(f"--port={c.agent_port}", f"--port={c.agent_port + 10000}")
                               .replace(f"root={c.dir.name}", f"root={c.dir.name}-other") for a in s.agent.args], c.dir / "other.log")
        c.processes[1] = other.start()
        c.wait_ready()
        s.run("muster import")
        s.wait_pids(db=2, web=2)
        c.processes.append(s.agent.start())
        wait(lambda: s.pids("web") == before["web"], "the task that stood in for the late one is killed")
        wait(lambda: s.orphans() == [("/db", "task"), ("/db", "volumes")], "the late database is listed")
        s.run("--wipe", NEW_TASK=c.running("db")[0]["id"])
        wait(lambda: s.pids("db") == before["db"] and s.orphans() == [], "the app takes the old database back")
        check(s.logs() == ["started\n"], "it has its data", s.logs())


if __name__ == "__main__":
    main(the_apps_take_back_what_still_runs, an_older_copy_kills_nothing, a_backup_names_volumes_that_are_gone,
         a_late_database_takes_the_place_of_the_empty_one,
         *if_docker(a_docker_container_is_adopted_as_it_runs))
