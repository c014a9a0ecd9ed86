"""Runs a project of tests/differential under Docker Compose or under Muster, and collects what its probes report. Run under with-dockerd."""
import contextlib
import functools
import json
import os
import pathlib
import re
import select
import shutil
import subprocess
import tempfile

import cluster
from cluster import Cluster, check, wait
from registry import Registry

FOLDER = pathlib.Path(__file__).resolve().parents[1] / "differential"
PEER = os.environ.get("COMPOSE_PEER")
HOST, VISITOR = "192.0.2.1", "192.0.2.2"  # the ends of a link that exists only in this test
# The engine's settings that a process cannot see, or sees differently with each version of cgroups.
SETTINGS = """Memory MemoryReservation MemorySwappiness CpusetCpus PidsLimit BlkioWeight OomKillDisable Privileged DeviceCgroupRules
              IpcMode PidMode UTSMode UsernsMode CgroupnsMode Runtime""".split()


def call(*words, **more):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False, timeout=300, **more)
    check(done.returncode == 0, f"{words} succeeds", done.stdout, done.stderr)
    return done.stdout


@functools.cache
def build(name, context, text=None):
    call("docker", "build", "-q", "-t", name, context, input=text, env={**os.environ, "DOCKER_BUILDKIT": "0"})


@functools.cache
def prepare_host():
    """Make the image `probe` and a second machine. Return the words that run a command there."""
    check(cluster.DOCKER_SOCKET, "the test runs under with-dockerd")
    pid = subprocess.Popen(["unshare", "--net", "sleep", "infinity"]).pid
    wait(lambda: os.readlink(f"/proc/{pid}/ns/net") != os.readlink("/proc/self/ns/net"), "the visitor has a network")
    visitor = ["nsenter", "-t", str(pid), "-n"]
    call("sh", "-ec", f"ip link add lan0 type veth peer name lan1 netns {pid}; ip addr add {HOST}/24 dev lan0; ip link set lan0 up")
    call(*visitor, "sh", "-ec", f"ip addr add {VISITOR}/24 dev lan1; ip link set lan1 up")
    # Queries for unknown names are refused at once.
    pathlib.Path("/dev/shm/resolv.conf").write_text(f"nameserver {HOST}\n")
    call("mount", "--bind", "/dev/shm/resolv.conf", "/etc/resolv.conf")
    build("probe", FOLDER / "image")
    return visitor


class Host(Cluster):
    is_native = False

    def __init__(self, resources="cpus:16;mem:16384;disk:200000;ports:[31000-31999]", agent_flags=(), **options):
        prepare_host()
        super().__init__(agent_flags=["--services", "--gateway", "--gateway_ip=0.0.0.0", *agent_flags], resources=resources, **options)
        self.processes[-1].args.remove("--ip=127.0.0.1")


class NativeHost(Host):
    """Its agent knows no engine. A registry takes the place of Docker Hub, and gets the engine's images by push()."""
    is_native = True

    def __init__(self, images, **options):
        self.images, self.registry = images, Registry(has_password=False)
        super().__init__(docker="", agent_flags=["--containerizers=native"], **options)

    def __enter__(self):
        self.registry.__enter__()
        self.processes[-1].args.append(f"--docker_registry={self.registry.host}")
        for name in self.images:
            self.push(name)
        return super().__enter__()

    def __exit__(self, *error):
        super().__exit__(*error)
        self.registry.__exit__()

    def push(self, name):
        call("docker", "tag", name, f"{self.registry.host}/{name}")
        call("docker", "push", f"{self.registry.host}/{name}")


def one_host(*resources, **options):
    return Host(*resources, **options)


def engine_facts(container):
    host, config = container["HostConfig"], container["Config"]
    facts = {key: host.get(key) or None for key in SETTINGS}
    facts["cpus"] = host["NanoCpus"] / 1e9 or host["CpuQuota"] / (host["CpuPeriod"] or 100000)
    facts["CpuShares"] = host["CpuShares"] or 1024
    facts["MemorySwap"] = host["MemorySwap"] if host["MemorySwap"] not in (-1, 2 * host["Memory"]) else 0
    facts["StopSignal"] = config.get("StopSignal")
    facts["log"] = host["LogConfig"]["Type"]
    facts.update({f"log.{key}": value for key, value in (host["LogConfig"]["Config"] or {}).items()})
    facts.update({f"label.{key}": value for key, value in config["Labels"].items() if not key.startswith("com.docker.compose.")})
    return {f"engine.{key}": json.dumps(value) for key, value in facts.items()}


class Running:
    """A command in the background. Its output goes to `said` of the project."""

    def __init__(self, project, process):
        self.project, self.process, self.output = project, process, b""

    def read(self):
        check(select.select([self.process.stdout], [], [], 120)[0], f"{self.process.args} goes on, after:\n{self.output.decode()}")
        piece = self.process.stdout.read(4096)
        self.output += piece
        self.project.said = self.output.decode(errors="replace")
        return piece

    def read_until(self, *texts):
        while not all(text.encode() in self.output for text in texts):
            check(self.read(), f"{self.process.args} prints {texts}, after:\n{self.output.decode()}")

    def end(self):
        """Wait for the command, and return its exit status."""
        while self.read():
            pass
        return self.process.wait(120)


class Project:
    """A copy of a project's folder. It runs on the cluster `c`, or under Docker Compose if that is None."""

    def __init__(self, name, c, seeds=()):
        self.name, self.c, self.seeds, self.said = name, c, seeds, ""
        self.is_native, self.is_refused = getattr(c, "is_native", False), False
        self.muster = os.path.abspath(cluster.MUSTER)
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-differential-")) / name
        self.dir.mkdir()
        self.dir.chmod(0o755)
        self.started = set()
        # A path below /dev does not tie a service to its host, so the reports change nothing in the translation.
        self.out = pathlib.Path(tempfile.mkdtemp(dir="/dev/shm"))
        self.out.chmod(0o777)
        for path in cluster.files_below(FOLDER / name):
            if path.name not in ("report.json", "allowed.txt", "steps.py"):
                self.write(path.relative_to(FOLDER / name), path.read_bytes(), 0o755 if path.stat().st_mode & 0o100 else 0o644)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        for name in self.started:
            if self.c:
                self.c.ask("DELETE", f"/v2/groups/{name}?force=true")
            else:
                self.command(PEER, "-p", name, "down", "--volumes", "--timeout=0")
        shutil.rmtree(self.dir.parent)

    def write(self, name, content, mode=0o644, owner=(0, 0)):
        path = self.dir / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        os.chown(path, *owner)
        path.chmod(mode)

    def image(self, name, steps):
        build(name, "-", f"FROM probe\n{steps}\n")
        if self.is_native:
            self.c.push(name)

    def surroundings(self):
        env = {**os.environ, "OUT": str(self.out), "DOCKER_BUILDKIT": "0", "MUSTER_URL": f"127.0.0.1:{self.c.api}" if self.c else ""}
        return {"cwd": self.dir, "env": env, "stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}

    def program(self):
        return [self.muster, "compose"] if self.c else [PEER]

    def compose(self, *words):
        return self.command(*self.program(), *words)

    @contextlib.contextmanager
    def begin(self, *words):
        """As compose(), but yields a Running."""
        with subprocess.Popen([*self.program(), *words], bufsize=0, **self.surroundings()) as process:
            try:
                yield Running(self, process)
            finally:
                process.kill()
                if os.environ.get("VERBOSE"):
                    print(*words, f"-> {process.returncode}\n{self.said}", flush=True)

    def command(self, *words):
        done = subprocess.run(words, text=True, timeout=400, check=False, **self.surroundings())
        self.said = done.stdout
        if os.environ.get("VERBOSE"):
            print(*words, f"-> {done.returncode}\n{done.stdout}", flush=True)
        return done.returncode

    def up(self, *options, file="compose.yaml", name=None, may_fail=False):
        """`up -d` or `apply`, with options that both know. Return whether it has succeeded."""
        name = name or self.name
        self.started.add(name)
        if self.c:
            status = self.command(self.muster, "apply", "-f", file, *options, "--name", name, "--network=private", "--prune", "--timeout=300s")
        else:
            status = self.command(PEER, "-f", file, *options, "-p", name, "up", "-d", "--remove-orphans")
        check(status == 0 or may_fail, f"{name} comes up:\n{self.said}")
        return status == 0

    def check_refusal(self, setting):
        """A cluster with only a native host refuses the project, and names the setting."""
        name = f"{self.name}-refused"
        status = self.command(self.muster, "apply", "-f", "compose.yaml", "--name", name, "--network=private", "--detach")
        check(status != 0 and re.search(rf"could not run: .*{setting}.* needs Docker", self.said), f"{name} is refused, and names {setting}", self.said)
        check(f"/{name}/" not in str(self.c.get("/v2/apps")), f"nothing of {name} is stored")

    def needs_engine(self, setting):
        """Returns whether the project ends here, because its host is native. It then has no facts to compare."""
        if self.is_native:
            self.check_refusal(setting)
            self.is_refused = True
        return self.is_refused

    def avoid_engine(self, setting, old, new):
        """On a native host, the project is refused for this setting, and goes on with another text in its file. `setting` and `old` are patterns."""
        if self.is_native:
            self.check_refusal(setting)
            self.write("compose.yaml", re.sub(old, new, (self.dir / "compose.yaml").read_text()))

    def stop(self, service):
        words = (self.muster, "app", "scale", f"{self.name}/{service}", "0") if self.c else (PEER, "-p", self.name, "stop", service)
        check(self.command(*words) == 0, f"{service} stops", self.said)

    def visit(self, *words):
        """The output of a command on the second machine."""
        return subprocess.run([*prepare_host(), *words], capture_output=True, text=True, timeout=60, check=False).stdout.strip()

    def say(self, key, value):
        with open(self.out / key, "a") as file:
            print(value, file=file)

    def lines(self, key):
        with contextlib.suppress(FileNotFoundError):
            return (self.out / key).read_text().splitlines()
        return []

    def wait(self, key, count=1):
        wait(lambda: len(self.lines(key)) >= count, f"{self.name} reports {key} {count} times, after:\n{self.said}", 120)

    def wait_ready(self, *names):
        """Without names, wait for each `ready NAME` and `PROBE: NAME` of compose.yaml."""
        for name in names or re.findall(r"(?:(?<![.\w])ready,? |PROBE: |PROBE=)([\w-]+)", re.sub(r"(?m)^ *#.*", "", (self.dir / "compose.yaml").read_text())):
            self.wait(f"{name}.ready")

    def containers(self):
        """What the engine says of the running containers that mount /out."""
        own = [row["Id"] for row in cluster.docker_containers() if any(mount.get("Source") == str(self.out) for mount in row["Mounts"])]
        return [found for status, found in (cluster.docker("GET", f"/containers/{each}/json") for each in own) if status == 200]

    def pid_of(self, service, project=None):
        """A process of the service's container, or None."""
        project = project or self.name
        if not self.is_native:
            wanted = {"com.docker.compose.project": project, "com.docker.compose.service": service}
            return next((each["State"]["Pid"] for each in self.containers() if wanted.items() <= each["Config"]["Labels"].items()), None)
        for process in sorted(pathlib.Path("/proc").glob("[0-9]*"), key=lambda path: int(path.name)):
            with contextlib.suppress(OSError):  # the process has exited, or is outside of a container
                if f"MARATHON_APP_ID=/{project}/{service}".encode() in (process / "environ").read_bytes().split(b"\0") and (process / "root/out").samefile(self.out):
                    return int(process.name)
        return None

    def execute(self, container, service, *words, project=None):
        """The exit code of a command in a container. An engine finds the container by its name or id."""
        if self.is_native:
            return self.command(self.muster, "compose", "-p", project or self.name, "exec", "-T", service, *words)
        return self.command("docker", "exec", container, *words)

    def look(self, name, containers):
        facts = {}
        for line in sorted(self.lines(f"{name}.look")):
            key, _, value = line.partition(" ")
            facts[key] = f"{facts[key]} | {value}" if key in facts else value
        if not self.is_native:
            facts.update(engine_facts(next(each for each in containers if f"PROBE={name}" in each["Config"]["Env"])))
        del facts["env.PROBE"]
        return {key: re.sub(r"\b([0-9a-f]{12}|[0-9a-f]{64})\b", "ID", value) for key, value in facts.items()}

    def report(self):
        """All facts. Those of `look` count only where they differ from a plain `docker run`, so that a report holds on other machines."""
        facts, containers = {}, self.containers()
        for path in self.out.iterdir():
            if path.suffix == ".look":
                own, usual = self.look(path.stem, containers), plain_container()
                facts.update({f"{path.stem}.{key}": own.get(key, "(absent)") for key in {*own, *usual} if own.get(key) != usual.get(key)})
            elif not path.name.startswith("_"):
                facts[path.name] = " | ".join(self.lines(path.name))
        return facts


@functools.cache
def plain_container():
    with Project("plain-container", None) as p:
        container = call("docker", "run", "-d", "-v", f"{p.out}:/out", "-e", "PROBE=plain", "probe").strip()
        p.wait_ready("plain")
        facts = p.look("plain", p.containers())
        call("docker", "rm", "-f", container)
        return facts
