"""The cluster of 2014 on one host, with the commands of that time and the files of the Debian package. No command has an added flag.

The test builds the package, and installs it with dpkg into private copies of /usr, /etc and /var. It has no systemd, so Service starts the package's units."""
import http.client
import os
import pathlib
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile

import cluster
import package_life
from cluster import check, wait
from zookeepers import ZooKeepers

HERE = pathlib.Path(__file__).resolve().parent
ZK = "zk://localhost:2181,localhost:2182,localhost:2183/mesos"
SECOND_MASTER = f"mesos-master --zk={ZK} --port=5054 --quorum=1 --registry=in_memory --work_dir=/var/lib/mesos/"
DEFINITION = """{ "container": {"image": "docker:///libmesos/ubuntu", "options": []},
  "id": "ubuntu", "instances": "1", "cpus": ".3", "mem": "200", "uris": [],
  "cmd": "while sleep 10; do date -u +%T; done" }"""
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "HOME": "/nonexistent"}
LOGS = pathlib.Path("/var/log/story")
# If this host has its own Muster or Mesos, the test must see neither its files nor its systemd.
INSTALL = """
for top in usr etc var; do
    mkdir "$1/$top" "$1/$top.work"
    mount -t overlay overlay -o "lowerdir=/$top,upperdir=$1/$top,workdir=$1/$top.work" "/$top"
done
mount -t tmpfs tmpfs /run
rm -rf /etc/muster /etc/default/muster /etc/mesos* /etc/marathon /etc/default/mesos* /etc/default/marathon /var/lib/muster /var/lib/mesos
dpkg --no-triggers --force-confmiss -i "$2" >&2
shift 2
exec "$@"
"""


class Program(cluster.Process):
    def __init__(self, name, command, environment=()):
        super().__init__(shlex.split(command), LOGS / name)
        self.environment = {**ENVIRONMENT, **dict(environment)}

    def start(self):
        with open(self.log, "ab") as out:
            self.popen = subprocess.Popen(self.args, stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=self.environment, cwd="/")
        return self

    def wait_logged(self, text):
        wait(lambda: text in self.log.read_text(), f"{self.log.name} logs {text!r}")


class Service(Program):
    """start() returns when `service NAME start` would."""

    def __init__(self, name):
        lines = pathlib.Path(f"/lib/systemd/system/{name}.service").read_text().splitlines()
        unit = dict(line.split("=", 1) for line in lines if "=" in line and not line.startswith("#"))
        super().__init__(name, unit["ExecStart"], [v.split("=", 1) for v in unit.get("Environment", "").split()])
        self.type = unit.get("Type")

    def start(self):
        if self.type != "notify":
            super().start()
            check(self.type != "oneshot" or self.popen.wait(60) == 0, "the service starts")
            return self
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind("\0story")
            manager.settimeout(60)
            self.environment["NOTIFY_SOCKET"] = "@story"
            super().start()
            check(manager.recv(100) == b"READY=1", "the service says that it has started")
        return self


def shell(command, code=0, **variables):
    done = subprocess.run(command, shell=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env={**ENVIRONMENT, **variables}, timeout=120, check=False)
    check(done.returncode == code, f"'{command}' ends with {code}", done.returncode, done.stdout)
    return done.stdout


def get(port, path):
    try:
        status, _, value = cluster.request(port, "GET", path)
    except (OSError, http.client.HTTPException):
        return None
    return value if status == 200 else None


def containers():
    return {c["Id"]: cluster.docker("GET", f"/containers/{c['Id']}/json")[1].get("State", {}).get("StartedAt") for c in cluster.docker_containers()}


def wait_instances(count):
    def is_there():
        app = (get(8080, "/v2/apps/ubuntu") or {}).get("app", {})
        return app.get("tasksRunning") == len(app.get("tasks", [])) == count == len(cluster.docker_containers()) and not app["deployments"]
    wait(is_there, f"port 8080 shows {count} instances")


def everything_works(first):
    wait_instances(1)
    for count in (3, 1):
        status, _, value = cluster.request(8080, "PUT", "/v2/apps/ubuntu", {"instances": count})
        check(status == 200, "scaling works on port 8080", status, value)
        wait_instances(count)
    check(containers() == first, "the first container has the same id and start time", first, containers())
    check("<html" in shell("curl -fsSL -H 'Accept: text/html' localhost:8080/"), "the page answers on port 8080")
    check([a["id"] for a in get(8080, "/muster/apps")["apps"]] == ["/ubuntu"], "the page's list has the app")
    check(get(8080, "/v1/apps") is not None, "the API of 2013 answers too")


def masters(port):
    return (get(port, "/muster/status") or {}).get("masters", [])


def leader_port(port):
    return next((m["port"] for m in masters(port) if m["status"] == "leading"), None)


def is_candidate(port):
    return any(m["port"] == port and m["status"] == "standby" for m in masters(8080))


def story(programs):
    def started(program):
        programs.append(program)
        return program.start()

    shell(f"echo {ZK} > /etc/mesos/zk")
    master = started(Service("mesos-master"))
    # The first command must reach the master. `status` comes second, because it waits only 4 s for the election.
    shell("muster node list")
    shell("muster status")
    agent = started(Service("mesos-slave"))
    started(Service("marathon"))
    second = started(Program("second-master", SECOND_MASTER))
    second.wait_logged("starting without that port")
    shell("curl -fsS -X POST -H 'Content-Type: application/json' localhost:8080/v2/apps -d " + shlex.quote(DEFINITION))
    wait_instances(1)
    first = containers()
    wait(lambda: is_candidate(5054), "the second master stands by")

    check(master.stop() == 0, "service mesos-master stop")
    second.wait_logged("elected as the leading master")
    everything_works(first)
    check("/ubuntu" in shell("muster app list"), "the commands work")

    # Now the service starts without the port, and gets it when the second master is killed.
    master.start()
    ZooKeepers().kill(1)
    agent.stop()
    agent.start()
    second.kill()
    wait(lambda: leader_port(8080) == 5050, "the service leads, and has port 8080")
    everything_works(first)

    # A master also leads without the port. The standby passes requests on to it.
    second.start()
    wait(lambda: leader_port(5054) == 5050 and is_candidate(5054), "the second master stands by again")
    shell("curl -fsS -X DELETE localhost:8080/v2/leader")
    wait(lambda: leader_port(8080) == 5054, "the second master leads")
    everything_works(first)
    second.stop()

    # Without any master on port 8080, the commands find the leader through /etc/mesos/zk.
    other = started(Program("third-master", SECOND_MASTER + " --marathon_port=8081"))
    master.stop()
    wait(lambda: get(8081, "/v2/apps"), "the third master leads")
    check("/ubuntu" in shell("muster app list"), "the commands find the leader through ZooKeeper")
    for name, text in (("agent.conf", "master = '127.0.0.1:5054' # joined\n"), ("master.conf", "marathon_port=8081\n")):
        with tempfile.TemporaryDirectory() as root:
            pathlib.Path(root, "etc/muster").mkdir(parents=True)
            pathlib.Path(root, "etc/muster", name).write_text(text)
            check("/ubuntu" in shell("muster app list", MUSTER_CONFIG_ROOT=root), f"the commands find the master in {name}")
    other.stop()
    said = shell("muster status", code=3)
    check("ZooKeeper" in said and "muster local" not in said, "without a leader, the commands name the host's cluster", said)
    check(containers() == first, "the container has survived everything")


def the_story_of_2014_runs_as_typed():
    LOGS.mkdir()
    os.symlink(cluster.DOCKER_SOCKET, "/run/docker.sock")
    programs = []
    try:
        story(programs)
    except BaseException:
        for log in LOGS.iterdir():
            print(f"--- {log.name}\n{log.read_text(errors='replace')[-4000:]}", file=sys.stderr)
        raise
    finally:
        for program in programs:
            program.kill()


def the_package_has_the_whole_manual():
    docs = HERE.parents[1] / "docs"
    listed = shell("dpkg-deb --contents " + shlex.quote(os.environ["MUSTER_TEST_PACKAGE"]))
    missing = [str(p) for p in docs.rglob("*") if p.is_file() and p.name != "meson.build" and f"/usr/share/doc/muster/docs/{p.relative_to(docs)}\n" not in listed]
    check(not missing, "the package has every page and picture", missing)


def the_package_has_all_parts_and_names_their_libraries():
    plugins = {f"{p.parent.name}_{p.name}" for p in (HERE.parents[1] / "plugins").glob("*/*") if (p / "plugin.c").exists() and p.name != "skeleton"}
    listed = {line.split()[0] for line in shell("muster --list_plugins").splitlines() if not line.startswith(" ")}
    check(plugins == listed, "the installed daemon loads every plugin", plugins ^ listed)
    files = shell("dpkg --listfiles muster")
    for name in ("/usr/lib/muster/muster", "/usr/lib/muster/muster-fetcher", "/usr/lib/muster/muster-image", "/usr/lib/muster/muster-names", "/usr/lib/muster/muster-volume",
                 "/muster/libmuster-mesos.so", "/muster/locked/framework.h", "/muster-locked.pc", "/bin/muster-contract",
                 "/muster-kit.pc", "/muster/libmuster-kit.a", "/muster-kit/kit/records.h",
                 "/examples/etcd/registry.c", "/examples/external-containerizer", "/docs/design/plugin-reference.md"):
        check(name + "\n" in files, f"the package has {name}")
    depends = shell("dpkg-query --show --showformat='${Depends}' muster")
    for name in ("libuv1", "libltdl7", "libjansson4", "libprotobuf-c1", "libzookeeper-mt2", "libldns3", "libsqlite3-0", "haproxy", "nftables"):
        check(name in depends, f"the package depends on {name}", depends)


def install_and_run():
    if os.geteuid() != 0:
        print("installing the package needs root", file=sys.stderr)
        sys.exit(1 if "docker" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    directory = tempfile.mkdtemp(prefix="muster-package-")
    had_cgroups = cluster.cgroup_roots("muster")
    try:
        built = subprocess.run([HERE.parents[1] / "scripts/package", directory], capture_output=True, text=True, check=False)
        check(built.returncode == 0, "the package is built", built.stderr[-3000:])
        package = built.stdout.strip()
        command = [HERE / "with-dockerd", HERE / "with-zookeeper", "3", sys.executable, __file__, *sys.argv[1:]]
        return subprocess.run(["unshare", "--mount", "sh", "-ec", INSTALL, "install", directory, package, *command], check=False,
                              env={**os.environ, "MUSTER_TEST_PACKAGE": package}).returncode
    finally:
        shutil.rmtree(directory, ignore_errors=True)
        for root in [] if had_cgroups else cluster.cgroup_roots("muster"):
            subprocess.run(["find", root, "-depth", "-type", "d", "-delete"], check=False)


if __name__ == "__main__":
    if "MUSTER_TEST_PACKAGE" not in os.environ:
        sys.exit(install_and_run())
    cluster.main(the_story_of_2014_runs_as_typed, the_package_has_the_whole_manual, the_package_has_all_parts_and_names_their_libraries, *package_life.CASES)
