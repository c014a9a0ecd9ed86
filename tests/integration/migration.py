"""Run all steps of docs/mesos/migration.md, and the rollback of each step, on three simulated hosts.

The files and commands come from the page itself, and the package's start script starts the services. The old cluster is a second Muster with the ports and paths
of Mesos and Marathon. So this test does not run the code of Mesos or Marathon. The rules by which an agent of Mesos removes containers are in mesos_would_remove()."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import uuid

import cluster
import hosts
from cluster import check, request, wait
from howto import Page
from zookeepers import ZooKeepers

ROOT = pathlib.Path(__file__).resolve().parents[2]
block = Page("migration.md").block
WHOLE_HOST = "cpus:4;mem:8192;disk:20000;ports:[31000-32000]"
SPREAD = [["hostname", "GROUP_BY", "2"]]
# The test cannot answer a prompt (--yes), and has no load balancer to wait for (--settle=0s).
MUSTER = """muster() {
    case "$*" in
    import*--move*) set -- "$@" --yes --settle=0s ;;
    import*) set -- "$@" --yes ;;
    esac
    $EXEC "$PROGRAM" "$@"
}
"""


class Api:
    """One of the two clusters, as its clients see it."""

    def __init__(self, ip, port, api):
        self.ip, self.port, self.api = ip, port, api

    def get(self, path, port=None):
        def answer():
            try:
                status, _, value = request(port or self.api, "GET", path, host=self.ip)
            except OSError:
                return None
            return (value,) if status == 200 else None
        return wait(answer, f"GET {path} answers")[0]

    def post(self, path, body):
        status, _, value = request(self.api, "POST", path, body, host=self.ip)
        check(status == 201, f"POST {path}", status, value)

    def instances(self, app):
        return self.get(f"/v2/apps{app}")["app"]["instances"]

    def tasks(self):
        return {t["id"] for t in self.get("/v2/tasks")["tasks"] if t["state"] == "TASK_RUNNING"}

    def agents(self):
        return {a["hostname"]: a for a in self.get("/slaves", self.port)["slaves"] if a["active"]}

    def wait_cpus(self, *cpus):
        wait(lambda: sorted(a["resources"]["cpus"] for a in self.agents().values()) == list(cpus), f"the agents have {cpus} CPUs")

    def wait_scheduler(self):
        wait(lambda: self.get("/v2/info").get("frameworkId"), "the scheduler is registered")


class Service(cluster.Process):
    """A service of the package for use beside Mesos."""

    def __init__(self, role, host, root, *flags):
        super().__init__([role, f"--ip={host.ip}", f"--hostname={host.ip}", *flags], root / f"{role}.log", host.prefix)
        self.root = root
        self.write("usr/lib/muster/beside-mesos", "")
        # The service must ignore these files of Mesos.
        self.write("etc/mesos-slave/work_dir", str(root / "mesos"))
        self.write("etc/mesos-master/zk", "zk://127.0.0.1:1/mesos")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def configure(self, name, change=lambda text: text):
        self.write(name, change(block(f"# /{name}\n").split("\n", 1)[1]))

    def start(self):
        # The start script's own variables would look like flags to Muster. Each host has a /var/lib/muster of its own.
        self.write("program", f'#!/bin/bash\nunset MUSTER_CONFIG_ROOT MUSTER_PROGRAM\nexec "{cluster.MUSTER}" "${{@/"/var/lib/muster"/{self.root}}}"\n')
        (self.root / "program").chmod(0o755)
        env = {**os.environ, "MUSTER_CONFIG_ROOT": str(self.root), "MUSTER_PROGRAM": str(self.root / "program")}
        del env["MUSTER_OPEN_CLUSTER"]  # the page's file must set it
        with open(self.log, "ab") as out:
            self.popen = subprocess.Popen([*self.prefix, ROOT / "scripts/debian/start", *self.args], stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=env)

    def restart(self):
        if self.alive():
            self.stop()
        self.start()


class Site:
    """A host for the masters of both systems, and two hosts for their agents. All hosts share one Docker engine."""

    def __init__(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-move-"))
        self.hosts = hosts.make(3)
        # The engine drops forwarded packets in the test's network, also those between the hosts.
        hosts.run("iptables", "-w", "-I", "FORWARD", "-i", "mubr0", "-o", "mubr0", "-j", "ACCEPT")
        m1, self.workers = self.hosts[0], self.hosts[1:]
        self.old, self.new = Api(m1.ip, 5050, 8080), Api(m1.ip, 5060, 8090)
        zk = ZooKeepers().url("", hosts.BASE)
        engine = ["--containerizers=docker,mesos", f"--docker_socket={cluster.DOCKER_SOCKET}"]

        def mesos(role, host, *flags):
            (self.dir / host.name).mkdir()
            words = [role, f"--ip={host.ip}", f"--hostname={host.ip}", f"--work_dir={self.dir / host.name}/mesos", *flags]
            return cluster.Process(words, self.dir / host.name / "mesos.log", host.prefix)
        # The cgroups of all tests are on one machine, so their names differ from those on the page.
        self.mesos = [mesos("master", m1, f"--zk={zk}/mesos"),
                      *(mesos("agent", h, f"--master={zk}/mesos", f"--resources={WHOLE_HOST}", f"--cgroups_root={self.dir.name}-mesos", *engine) for h in self.workers)]
        self.master = Service("master", m1, self.dir / m1.name)
        self.agents = [Service("agent", h, self.dir / h.name, f"--cgroups_root={self.dir.name}-muster", *engine) for h in self.workers]
        for service in (self.master, *self.agents):
            service.configure("etc/muster/zk", lambda text: text.replace("zk://zk1:2181,zk2:2181,zk3:2181", zk))
            service.configure("etc/default/muster")
        self.commands = []

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        for command in self.commands:
            command.kill()
            command.wait()
        for p in (*self.agents, self.master, *self.mesos):
            if p.alive():
                p.kill()
        for log in sorted(self.dir.glob("*/*.log")) + sorted(self.dir.glob("*.log")) if kind else []:
            print(f"--- the end of {log}", *log.read_text(errors="replace").splitlines()[-30:], sep="\n", file=sys.stderr)
        cluster.kill(cluster.processes_with(str(self.dir)))
        for host in self.hosts:
            host.close()
        cluster.remove_cgroups(self.dir.name)
        shutil.rmtree(self.dir, ignore_errors=True)

    def begin(self, commands, **variables):
        """Start commands of the page. Their output goes to a file."""
        script = "set -e\n" + MUSTER + block("MARATHON=").replace("m1", self.old.ip) + block("share() {") + commands
        with open(self.dir / f"commands-{len(self.commands):02}.log", "w") as out:
            self.commands.append(subprocess.Popen(["bash", "-c", script], stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                                  env={**os.environ, "PROGRAM": cluster.MUSTER, "no_proxy": self.old.ip, **variables}))
        return self.commands[-1]

    def end(self, command, code=0):
        check(command.wait(120) == code, f"the commands end with {code}", command.returncode, command.args[-1][-200:])
        return (self.dir / f"commands-{self.commands.index(command):02}.log").read_text()

    def run(self, commands, code=0, **variables):
        return self.end(self.begin(commands, **variables), code)

    def set_share(self, shares):
        """Give each agent of Muster `shares` times the resources that the page shows."""
        for agent in self.agents:
            agent.configure("etc/muster/agent.conf", lambda text: re.sub(r"(cpus|mem|disk):(\d+)", lambda m: f"{m[1]}:{int(m[2]) * shares}", text))
            agent.restart()
        self.new.wait_cpus(shares, shares)

    def reserve(self, verb, shares):
        """Change the reservation on each host by one share, so that `shares` shares are reserved."""
        def all_have(test):
            agents = self.old.agents().values()
            return len(agents) == 2 and all(test(a, a["reserved_resources"].get("moved", {}).get("cpus", 0)) for a in agents)
        wait(lambda: all_have(lambda a, moved: verb == "unreserve" or a["used_resources"]["cpus"] + moved <= 3.001), "Mesos has a CPU free on each host")
        for agent in self.old.agents().values():
            self.run(block(f'share {verb} "'), AGENT=agent["id"])
        wait(lambda: all_have(lambda a, moved: moved == shares), "Mesos shows the reservation")

    def web_levels(self):
        """The number of web servers after each start and end. The servers record their own starts and ends, so no moment is missed."""
        levels = [0]
        for change in (self.dir / "web").read_text().split():
            levels.append(levels[-1] + int(change))
        return levels

    def volume(self, work_dir):
        return wait(lambda: cluster.paths(self.dir, f"*/{work_dir}/volumes/roles/*/*/starts"), "the database has written to its volume")[0]


def start_the_old_cluster(s):
    """One CPU is enough for one web server, the pod and the database together. So it does not matter on which host the pod and the database run."""
    for p in s.mesos:
        p.start()
    s.old.wait_scheduler()
    s.old.wait_cpus(4, 4)
    web = f"trap 'echo -1 >> {s.dir}/web; exit' TERM; echo 1 >> {s.dir}/web; busybox httpd -f -p $PORT0 & while :; do sleep 1 & wait $!; done"
    s.old.post("/v2/apps", {"id": "/db", "cmd": "echo start >> data/starts; exec sleep 1000", "cpus": 0.1, "mem": 32, "container": {
        "type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}})
    s.old.post("/v2/apps", {"id": "/shop/web", "cmd": web, "instances": 4, "cpus": 0.7, "mem": 64, "constraints": SPREAD, "dependencies": ["/db"], "taskKillGracePeriodSeconds": 60,
                            "healthChecks": [{"protocol": "TCP", "intervalSeconds": 2, "timeoutSeconds": 1, "maxConsecutiveFailures": 0}]})
    s.old.post("/v2/pods", {"id": "/shop/cart", "containers": [{"name": "c", "exec": {"command": {"shell": "exec sleep 1000"}}, "resources": {"cpus": 0.05, "mem": 32}}]})
    s.old.post("/v2/apps", {"id": "/office/wiki", "cmd": "exec sleep 1000", "instances": 2, "cpus": 0.9, "mem": 64, "constraints": SPREAD, "taskKillGracePeriodSeconds": 1,
                            "container": {"type": "DOCKER", "docker": {"image": "busybox"}}})
    wait(lambda: s.old.get("/v2/deployments") == [], "the old cluster runs its apps")


def muster_starts_beside_mesos_and_is_rolled_back(s):
    """The steps 1 and 2, their rollbacks, and both steps again."""
    before = s.old.tasks()
    s.master.configure("etc/muster/master.conf")
    s.master.start()
    s.new.wait_scheduler()
    s.reserve("reserve", 1)
    s.set_share(1)
    for service in (*s.agents, s.master):
        check(service.stop() == 0, "the service stops")
    s.reserve("unreserve", 0)
    s.master.start()
    s.reserve("reserve", 1)
    s.set_share(1)
    s.new.wait_scheduler()
    check(s.old.tasks() == before, "Mesos' tasks have kept running", before, s.old.tasks())


def a_group_moves_as_resources_become_available(s):
    """Step 3. At first, Muster has resources for only half of the web servers."""
    move, back = block('--move --group=/shop "'), block("--move-back")
    plan = s.run(block('--dry-run "$MARATHON"'))
    check("move     /shop/web (4 instances)" in plan and "move     /shop/cart" in plan and "wiki" not in plan, "the plan has the group only", plan)
    check(s.new.get("/v2/apps")["apps"] == [], "a dry run changes nothing")

    command = s.begin(move, EXEC="exec")
    wait(lambda: s.old.instances("/shop/web") == 2, "half of the instances have moved")
    command.kill()
    command.wait()
    s.run(back)
    check((s.old.instances("/shop/web"), s.new.instances("/shop/web")) == (4, 0), "--move-back after an interrupted move restores all instances")

    command = s.begin(move)
    wait(lambda: s.old.instances("/shop/web") == 2, "half of the instances have moved again")
    first = s.new.tasks()
    s.master.restart()
    s.reserve("reserve", 2)
    s.set_share(2)
    check("Moved here: 2 of 2." in s.end(command), "the move survives the master's restart and finishes when there are resources")
    check((s.old.instances("/shop/web"), s.new.instances("/shop/web")) == (0, 4), "all instances have moved")
    check(first <= s.new.tasks(), "Muster's tasks have kept running while its agents got more resources", first, s.new.tasks())
    pods = [c.get("/v2/pods/shop/cart::status")["instances"] for c in (s.old, s.new)]
    check([len(p) for p in pods] == [0, 1], "the pod has moved too", pods)
    ports = [c.get("/v2/apps/shop/web")["app"]["portDefinitions"][0]["port"] for c in (s.old, s.new)]
    check(ports[0] == ports[1], "the app keeps its service port", ports)


def mesos_would_remove(container):
    """When an agent of Mesos starts, it removes each unknown container whose name matches this pattern."""
    return any(re.fullmatch(r"/mesos-([^.]*\.)?[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(\.executor)?", name) for name in container["Names"])


def neither_agent_removes_the_containers_of_the_other(s):
    s.reserve("reserve", 3)
    s.set_share(3)
    s.run(block('--move --group=/shop "').replace("/shop", "/office"))
    ours = [c for c in cluster.docker_containers() if c["Labels"]["muster.agent"].endswith("/agent")]
    check(len(ours) == 2 and not any(map(mesos_would_remove, ours)), "Mesos would leave Muster's containers alone", ours)

    # Create what a real agent of Mesos would have in the middle of a launch: a container without labels, an empty cgroup, and empty directories.
    name = str(uuid.uuid4())
    status, made = cluster.docker("POST", f"/containers/create?name=mesos-{name}", {"Image": "busybox", "Cmd": ["true"]})
    check(status == 201, "the engine makes a container", made)
    places = [root / name for root in cluster.cgroup_roots(f"{s.dir.name}-mesos")]
    places += [s.dir / h.name / "mesos" / d / name for h in s.workers for d in ("slaves", "containers")]
    for place in places:
        place.mkdir()
    # Muster's agent removes this container, which shows that it has looked for orphans.
    label = {"muster.agent": ours[0]["Labels"]["muster.agent"], "muster.container_id": str(uuid.uuid4())}
    orphan = cluster.docker("POST", "/containers/create", {"Image": "busybox", "Cmd": ["true"], "Labels": label})[1]["Id"]
    tasks = s.new.tasks()
    for agent in s.agents:
        agent.kill()
        agent.start()
    wait(lambda: cluster.docker("GET", f"/containers/{orphan}/json")[0] == 404, "the restarted agent removes its own orphan")
    s.new.wait_cpus(3, 3)
    left = cluster.docker_containers(running_only=False)
    check([c for c in left if c["Id"] == made["Id"] and mesos_would_remove(c)], "the container of Mesos stays", left)
    check(all(place.is_dir() for place in places), "the cgroups and directories of Mesos stay", places)
    wait(lambda: s.new.tasks() == tasks, "Muster's tasks keep running")


def an_app_with_data_moves_by_hand(s):
    """Step 4, its rollback, and the step again."""
    def start(where, work_dir, lines):
        s.run(block("muster app scale /db 1").replace("scale", f"scale --url=http://{where.ip}:{where.api}"))
        wait(lambda: len(s.volume(work_dir).read_text().split()) == lines, "the database starts with its existing data")
    stop = block("--suspended")
    text = s.run(block('--move --group=/shop "').replace("/shop", "/db"), code=1)
    check("stay     /db: its data is in persistent volumes" in text and s.old.instances("/db") == 1, "a move leaves an app with persistent volumes in the old cluster", text)
    s.run(stop)
    start(s.new, "agent", 1)
    s.run("muster app scale /db 0")
    s.volume("agent").write_text(s.volume("mesos").read_text() + "copied\n")
    start(s.new, "agent", 3)
    s.run("muster app scale /db 0")
    shutil.copy(s.volume("agent"), s.volume("mesos"))
    start(s.old, "mesos", 4)
    s.run(stop)
    shutil.copy(s.volume("mesos"), s.volume("agent"))
    start(s.new, "agent", 5)


def mesos_stops_and_comes_back(s):
    """Step 5, and its rollback."""
    check(s.old.tasks() == set(), "Mesos is empty", s.old.tasks())
    tasks, containers = s.new.tasks(), {c["Id"] for c in cluster.docker_containers()}
    for p in reversed(s.mesos):
        p.stop()
    s.master.configure("etc/muster/master.conf", lambda text: re.sub(r"(?m)^(marathon_)?port=.*\n", "", text))
    s.master.restart()
    for agent in s.agents:
        # Use the prefix of the usual Debian package (built without --beside-mesos), which gives new containers the same names as Mesos does.
        agent.write("etc/muster/agent.conf", block("resources=cpus:4") + "docker_name_prefix=mesos-\n")
        agent.restart()
    s.old.wait_cpus(4, 4)
    wait(lambda: s.old.tasks() == tasks, "Muster has the usual ports and the whole hosts, and its tasks keep running")
    check({c["Id"] for c in cluster.docker_containers()} == containers, "the containers keep running after docker_name_prefix has changed")

    s.master.configure("etc/muster/master.conf")
    s.master.restart()
    s.set_share(3)
    for p in s.mesos:
        p.start()
    s.old.wait_scheduler()
    s.old.wait_cpus(4, 4)
    # Mesos has resources for only half of the web servers, until Muster gives up a share.
    command = s.begin(block("--move-back"))
    wait(lambda: s.new.instances("/shop/web") == 2, "half of the instances have moved back")
    s.set_share(2)
    s.reserve("unreserve", 2)
    s.end(command)
    check((s.old.instances("/shop/web"), s.new.instances("/shop/web")) == (4, 0), "the group is back")


def a_cluster_is_migrated_with_the_commands_of_the_docs():
    with Site() as s:
        start_the_old_cluster(s)
        muster_starts_beside_mesos_and_is_rolled_back(s)
        a_group_moves_as_resources_become_available(s)
        neither_agent_removes_the_containers_of_the_other(s)
        an_app_with_data_moves_by_hand(s)
        mesos_stops_and_comes_back(s)
        levels = s.web_levels()
        check(min(levels[4:]) == 4 and levels[-1] == 4 and len(levels) > 20, "at least four web servers have run at every moment", levels)


def an_agent_warns_of_the_work_dir_of_mesos():
    c = cluster.Cluster(docker="")
    (c.dir / "work/meta/slaves").mkdir(parents=True)
    with c:
        check("an agent of Mesos has used this work_dir" in (c.dir / "local.log").read_text(), "the log has the warning")


if __name__ == "__main__":
    cluster.main(a_cluster_is_migrated_with_the_commands_of_the_docs, an_agent_warns_of_the_work_dir_of_mesos)
