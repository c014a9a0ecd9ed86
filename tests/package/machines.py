#!/usr/bin/env python3
"""Debian hosts that boot with systemd, as containers of systemd-nspawn on a bridge. They need root, and reach only each other.

A test calls isolate() first, and then uses objects of the class Machine. To try something by hand:

    machines.py NAME up COUNT [PACKAGE]   boot host1, host2, ... and install the package. The hosts live until this command ends
    machines.py NAME HOST run COMMAND     run a line of bash on the host
    machines.py NAME HOST ACTION [...]    create, install PACKAGE, copy FILE PATH, reboot, cut_power, power_on, journal [OPTION...]

The disks are in memory, and all state is in the namespaces of the test. So several tests can run at once, and a killed test leaves nothing behind."""
import contextlib
import fcntl
import hashlib
import os
import pathlib
import platform
import shutil
import signal
import subprocess
import sys
import time
import uuid

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/integration"))
from cluster import Failed, check, wait  # noqa: E402

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "muster-hosts")
PACKAGES = """systemd systemd-sysv dbus ifupdown iproute2 procps curl ca-certificates
    libuv1 libltdl7 libjansson4 libyaml-0-2 libprotobuf-c1 libzookeeper-mt2 libldns3 libseccomp2 libsqlite3-0 libwslay1 libarchive13 libisal2 libcmocka0 haproxy nftables tzdata
    wireguard-tools wireguard-go zookeeper docker.io containernetworking-plugins ufw python3 redis-server busybox-static
    keepalived restic rsync lego openssh-client skopeo""".split()
# Each release's suite, and the parts of PACKAGES that it has in packages of their own.
RELEASES = {"12": ("bookworm", []), "13": ("trixie", ["docker-cli", "docker-buildx"])}
# A package that is built on Debian 13 cannot be installed on Debian 12.
RELEASE = os.environ.get("MUSTER_TEST_DEBIAN") or ("13" if platform.freedesktop_os_release().get("VERSION_ID") == "13" else "12")
DISABLED = ["docker.service", "docker.socket", "containerd.service", "redis-server.service", "apt-daily.timer", "apt-daily-upgrade.timer"]
# The networks are those of docs/reference/ports.md. The test itself has the address of a visitor.
ADDRESSES = {**{f"host{n}": f"10.0.0.{n}" for n in range(1, 10)}, "laptop": "10.0.1.1"}
VISITOR = "10.0.2.1"
WORK = pathlib.Path("/run/hosts")
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

# Delete the control groups in the arguments. That fails while a killed process is still in one of them.
SWEEP = 'for _ in $(seq 600); do find "$@" -depth -type d -delete 2>/dev/null; ls -d "$@" 2>/dev/null | grep -q . || break; sleep 0.1; done'
# Run the host $0 in the control groups of the arguments, until it is off. The status 133 asks for a reboot.
POWER = f"""
status=133
while [ $status = 133 ]; do
    (
        for group; do mkdir -p "$group" && echo $BASHPID >"$group/cgroup.procs" || exit; done
        SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 SYSTEMD_SECCOMP=0 exec systemd-nspawn --quiet --boot --directory=root --machine="$0" --register=no --keep-unit \\
            --network-bridge=br0 --capability=all --resolv-conf=off --timezone=off --link-journal=no --console=read-only
    )
    status=$?
    ip link delete "vb-$0" 2>/dev/null
    {SWEEP}
done
"""


def call(*words, **options):
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, **options)
    check(done.returncode == 0, f"{' '.join(map(str, words))} works", (done.stdout + done.stderr)[-3000:])
    return done.stdout


def cached(name, make):
    """The path of a file in the cache. If it is missing, make(path) writes it. A file that was not used for a month is deleted."""
    CACHE.mkdir(parents=True, exist_ok=True)
    path = CACHE / name
    with open(CACHE / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            part = CACHE / f"part-{name}"
            make(part)
            call("sync", part)
            part.rename(path)
        path.touch()
    call("find", CACHE, "-ignore_readdir_race", "-type", "f", "-mtime", "+30", "-delete")
    return path


def mirror():
    """The address from which this machine gets Debian."""
    mirrors = call("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()
    check(mirrors, "apt knows a mirror of Debian. Run apt-get update")
    return mirrors[0]


def bootstrap(release, packages, path):
    """Write Debian without Muster to a folder or a .tar. It comes from the mirrors that this machine uses."""
    suite, more_packages = RELEASES[release]
    sources = call("apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) main", "Origin: Debian", "Component: main").splitlines()
    sources = sorted({line for line in sources if f" {suite}" in line}) or [f"deb {mirror()} {suite} main"]
    # Without apt's lists, apt does not ask for the packages that Muster recommends. mmdebstrap deletes them.
    call("unshare", "--mount", "mmdebstrap", "--variant=apt", f"--include={','.join(packages + more_packages)}",
         f'--customize-hook=systemctl --root="$1" disable {" ".join(DISABLED)}',
         '--customize-hook=rm -rf "$1"/usr/share/doc/* "$1"/usr/share/locale/* "$1"/etc/resolv.conf', suite, path, *sources)


def system_name(release, packages):
    return f"debian-{release}-{hashlib.sha256(repr((packages + RELEASES[release][1], DISABLED)).encode()).hexdigest()[:8]}"


def base_system(packages, release=RELEASE):
    return cached(f"{system_name(release, packages)}.tar", lambda path: bootstrap(release, packages, path))


def own_groups():
    """This process's control groups in the hierarchies that systemd uses."""
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for mount in {"": ["unified", "."], "name=systemd": ["systemd"]}.get(controllers, []):
            if pathlib.Path("/sys/fs/cgroup", mount, "cgroup.procs").exists():
                yield pathlib.Path("/sys/fs/cgroup", mount, path.lstrip("/"))


def is_isolated():
    return "MUSTER_TEST_GROUPS" in os.environ


def isolate(*downloads):
    """Start this program again in namespaces of its own, and return only there, with the bridge in place. The `downloads` are functions that run while there is a network."""
    if is_isolated():
        call("mount", "-t", "tmpfs", "-o", "size=16g,mode=755", "tmpfs", "/run")
        (WORK / "base").mkdir(parents=True)
        call("tar", "-C", WORK / "base", "-xf", base_system(PACKAGES))
        call("ip", "link", "add", "br0", "address", "02:00:00:00:00:01", "up", "type", "bridge")
        call("ip", "address", "add", f"{VISITOR}/16", "dev", "br0")
        return
    if os.geteuid() != 0 or not all(shutil.which(program) for program in ("mmdebstrap", "systemd-nspawn")):
        print("the hosts need root, and the packages mmdebstrap and systemd-container", file=sys.stderr)
        sys.exit(1 if "docker" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    base_system(PACKAGES)
    for download in downloads:
        download()
    name = f"muster-hosts-{uuid.uuid4().hex[:8]}"  # the same in both hierarchies, because systemd-nspawn copies the path from one to the other
    groups = [str(group / name) for group in own_groups()]
    # Control groups outlive all namespaces. This shell deletes them when its input ends, which also happens when the test is killed.
    with subprocess.Popen(["sh", "-c", f"read -r _; {SWEEP}", "sweep", *groups], stdin=subprocess.PIPE, start_new_session=True):
        status = subprocess.call(["setpriv", "--pdeathsig=KILL", ROOT / "tests/integration/with-own-network", sys.executable, "-B", *sys.argv],
                                 env={**os.environ, "MUSTER_TEST_GROUPS": ":".join(groups)})
    sys.exit(status)


class Machine:
    """A host, by one of the names in ADDRESSES. The object has no state, so any process in the test's namespaces can make one."""

    def __init__(self, name):
        self.name, self.address = name, ADDRESSES[name]
        self.folder = WORK / name
        self.root, self.disk, self.image = self.folder / "root", self.folder / "disk", self.folder / "disk.img"
        self.groups = [pathlib.Path(group, name) for group in os.environ["MUSTER_TEST_GROUPS"].split(":")]

    def __repr__(self):
        return self.name

    def create(self, disk=None):
        """Boot with a new, empty disk of a size such as "2g". An earlier host of this name is lost."""
        self.destroy()
        self.root.mkdir(parents=True)
        call("mkfs.ext4", "-q", "-m", "0", "-J", "size=16", self.image, disk or "16g")
        self.mount()
        # As after Debian's installer, the host's own name is 127.0.1.1, and ifupdown takes the address away at a shutdown.
        names = {"localhost": "127.0.0.1", **ADDRESSES, self.name: "127.0.1.1"}
        self.write("/etc/hosts", "".join(f"{address} {name}\n" for name, address in names.items()))
        self.write("/etc/hostname", f"{self.name}\n")
        self.write("/etc/machine-id", f"{uuid.uuid4().hex}\n")
        self.write("/etc/resolv.conf", "")
        self.write("/etc/network/interfaces", f"auto lo host0\niface lo inet loopback\niface host0 inet static\n address {self.address}/16\n gateway {VISITOR}\n")
        return self.power_on()

    def mount(self):
        call("mount", "--mkdir", "-o", "loop,discard,noinit_itable", self.image, self.disk)
        for name in "changes", "work", "docker":
            (self.disk / name).mkdir(exist_ok=True)
        call("mount", "-t", "overlay", "-o", f"lowerdir={WORK}/base,upperdir={self.disk}/changes,workdir={self.disk}/work", "overlay", self.root)
        # On an overlay, Docker would copy the whole image for each container.
        call("mount", "--bind", "--mkdir", self.disk / "docker", self.path("/var/lib/docker"))
        if "MUSTER_TEST_RUNTIME" in os.environ:  # native containers cannot start on an overlay, and a Docker host may switch
            (self.disk / "muster").mkdir(exist_ok=True)
            call("mount", "--bind", "--mkdir", self.disk / "muster", self.path("/var/lib/muster"))

    def unmount(self):
        call("umount", "--lazy", self.root, self.disk)

    def sync(self):
        """Let all that is written so far survive a power cut, as Linux does after 30 seconds."""
        call("sync", "--file-system", self.disk)

    def freeze(self, is_frozen=True):
        group, = (group for group in self.groups if (group / "payload/cgroup.freeze").exists())
        (group / "payload/cgroup.freeze").write_text("1" if is_frozen else "0")

    def copy_disk(self):
        """The copy lacks all that is only in the page cache."""
        device = self.disk.stat().st_dev
        counters = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")

        def copy_at_rest():
            before = counters.read_text().split()
            call("cp", "--sparse=always", self.image, self.folder / "cut.img")
            return before[8] == "0" and before[4:] == counters.read_text().split()[4:]  # the ninth counts requests in flight
        wait(copy_at_rest, f"the disk of {self} comes to rest", 120)

    def take_copied_disk(self):
        """Only the system's log keeps its unsynced end, because it explains a failure."""
        call("cp", "-aT", self.path("/var/log/journal"), self.folder / "journal")
        self.unmount()
        (self.folder / "cut.img").rename(self.image)
        self.mount()
        with contextlib.suppress(Failed):  # the disk is full
            call("cp", "-aT", self.folder / "journal", self.path("/var/log/journal"))
        shutil.rmtree(self.folder / "journal")

    def destroy(self):
        if self.folder.exists():
            cut_power(self, keeps_disks=False)
            self.unmount()
            shutil.rmtree(self.folder)

    def path(self, path):
        """Where this machine sees a file of the host. A relative path begins in root's home, as in commands."""
        return self.root / (path.lstrip("/") if path.startswith("/") else f"root/{path}")

    def write(self, path, text):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)
        call("sync", self.path(path), self.path(path).parent)

    def copy(self, source, path):
        """Copy a file of this machine to the host's disk. /tmp and /run are not on that disk."""
        call("sync", shutil.copy(source, self.path(path)))

    def install(self, package):
        self.copy(package, "muster.deb")
        output = self.run("apt install -y ./muster.deb")
        self.sync()
        return output

    def init(self):
        """The process id of the host's systemd, or None. Each boot has another."""
        for group in self.groups:
            with contextlib.suppress(OSError):
                for pid in (group / "payload/init.scope/cgroup.procs").read_text().split():
                    if pathlib.Path(f"/proc/{pid}/status").read_text().split("NSpid:")[1].splitlines()[0].split()[1:] == ["1"]:
                        return int(pid)
        return None

    def start(self, command, **options):
        """Start a line of bash as root in /root, and return the process."""
        init = self.init()
        check(init, f"{self} is on")
        return subprocess.Popen(["nsenter", f"--target={init}", "--all", "--root", "--wdns=/root", "bash", "-ec", command], text=True,
                                env={"PATH": PATH, "HOME": "/root", "USER": "root", "DEBIAN_FRONTEND": "noninteractive"}, **options)

    def attempt(self, command, seconds=300, text=""):
        """The status and the output of a command. `text` is its input."""
        with self.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                output = process.communicate(text, timeout=seconds)[0]
            except subprocess.TimeoutExpired as late:
                process.kill()
                return None, f"no end within {seconds} s: {(late.output or b'').decode(errors='replace')}"
        return process.returncode, output

    def run(self, command, seconds=300, text=""):
        """The output of a command that must work."""
        status, output = self.attempt(command, seconds, text)
        check(status == 0, f"{self}: `{command}` works, but it ended with {status}:\n{output}")
        return output

    def wait_for_boot(self, former=None):
        """`former` is what init() returned before a reboot."""
        def is_up():
            return self.init() not in (None, former) and self.attempt("systemctl is-system-running --wait")[1].strip() in ("running", "degraded")
        wait(is_up, f"{self} boots", 300, every=0.2)
        return self

    def power_on(self, waits=True):
        check(not self.init(), f"{self} is off")
        with open(self.folder / "console", "a") as console:
            subprocess.run(["setsid", "--fork", "flock", "power", "bash", "-c", POWER, self.name, *self.groups], cwd=self.folder,
                           stdin=subprocess.DEVNULL, stdout=console, stderr=console, check=True)
        return self.wait_for_boot() if waits else self

    def reboot(self):
        former = self.init()
        self.attempt("reboot")  # the shutdown may end this command
        return self.wait_for_boot(former)

    def cut_power(self):
        cut_power(self)

    def journal(self, *options):
        """The log of all boots. The host may be off."""
        return call("journalctl", "--no-pager", "--output=short-precise", f"--directory={self.path('/var/log/journal')}", *options)


def boot(*names, disk=None):
    return [Machine(name).create(disk) for name in names]


def cut_power(*hosts, keeps_disks=True):
    """The cables go first, so that no host sees a connection end. The disks lose the writes that nobody has synced."""
    inits = {host: host.init() for host in hosts if host.init()}
    kept = list(inits) if keeps_disks else []
    for host in inits:
        call("ip", "link", "set", f"vb-{host}", "down")
    # The copy comes before the kill, because the end of a container syncs its disk.
    for host in kept:
        host.freeze()
    for host in kept:
        host.copy_disk()
    for init in inits.values():
        os.kill(init, signal.SIGKILL)
    for host in hosts:
        call("flock", "--timeout=120", host.folder / "power", "true")
    for host in kept:
        host.take_copied_disk()


def destroy_all():
    for name in ADDRESSES:
        Machine(name).destroy()


@contextlib.contextmanager
def journals_after_failure(lines=200):
    try:
        yield
    except Exception:
        for name in ADDRESSES:
            with contextlib.suppress(Failed):  # the host does not exist, or has never run Muster
                print(f"==== the journal of {name}\n{Machine(name).journal('--unit=muster-*', f'--lines={lines}')}", flush=True)
        raise


def by_hand(name, subject, *words):
    mark = f"MUSTER_TEST_HOSTS={name}"
    if subject == "up":
        os.environ["MUSTER_TEST_HOSTS"] = name
        isolate()
        for machine in boot(*list(ADDRESSES)[:int(words[0])]):
            for package in words[1:]:
                machine.install(package)
        print("The hosts are up.", flush=True)
        while True:
            time.sleep(3600)
    if not is_isolated():
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                variables = (process / "environ").read_text(errors="replace").split("\0")
                if mark in variables and (process / "root" / WORK.relative_to("/")).exists() and (process / "comm").read_text().startswith("python"):
                    groups = [v for v in variables if v.startswith("MUSTER_TEST_GROUPS=")]
                    os.execvp("nsenter", ["nsenter", f"--target={process.name}", "--net", "--mount", "--pid", f"--wdns={os.getcwd()}",
                                          "env", *groups, sys.executable, "-B", *sys.argv])
        sys.exit(f"no hosts of the name {name} are up")
    if words[0] == "run":
        sys.exit(Machine(subject).start(" ".join(words[1:])).wait())
    result = getattr(Machine(subject), words[0])(*words[1:])
    print(result if isinstance(result, str) else "", end="")


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    by_hand(*sys.argv[1:])
