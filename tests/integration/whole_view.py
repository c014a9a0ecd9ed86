"""All that a process can see is the same in a native container as under a current Docker. tests/view/README.md explains the test.

    whole_view.py v1|v2 [TASK...]
    whole_view.py --download"""
import collections
import contextlib
import fnmatch
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

import cluster
from both_kit import Both, owned
from cluster import check, wait
from parity_table import BRIDGE, parameters
from registry import busybox, entry
from seccomp_filters import allowed_by, filters_of

HERE = pathlib.Path(__file__).resolve()
FOLDER = HERE.parents[1] / "view"
WITH_DOCKER = [HERE.parents[1] / "platforms/with-docker-28", "classic", HERE.with_name("with-dockerd")]
HOSTS_VERSION = "v2" if os.path.exists("/sys/fs/cgroup/cgroup.controllers") else "v1"
IS_GUEST = "MUSTER_TEST_GUEST" in os.environ
PLACES = ("command", "exec", "health")
ABSENT = "(absent)"
PASSWD = "root:x:0:0::/root:/bin/sh\ndev:x:1500:1500::/srv/dev:/bin/sh\n"

# name: (Docker's parameters, {path in the container: name on the host})
TASKS = {
    "plain": ([], {}),
    "init": (parameters("init true", "user guest", "tty true", "workdir /new/dir", "group-add 77", "hostname web", "add-host db:192.0.2.7"), {}),
    "mounts": (parameters("user 1500", "net none", "tmpfs /run", "volume /data"), {"/etc/passwd": "passwd", "/etc/linked.conf": "passwd"}),
    "narrow": (parameters("read-only true", "cap-drop ALL", "security-opt no-new-privileges", "pids-limit 200", "cpus 1", "memory-swap 200m", "shm-size 8m",
                          "ulimit stack=4194304:6291456", "sysctl kernel.msgmax=7777", "oom-score-adj 300", "open-stdin true", "device /dev/full:/dev/mine:r"), {}),
    "admin": (parameters("cap-add SYS_ADMIN", "cap-add SYS_PTRACE", "cap-add SYS_NICE", "cap-add SYS_TIME", "cap-add BPF", "ipc host", "uts host"), {}),
    "nesting" if IS_GUEST or HOSTS_VERSION == "v2" else "privileged": (parameters("privileged true"), {}),
}

# Facts that differ between any two runs.
COUNTERS = re.compile(r"status (Vm|Rss|.*ctxt|SigQ|N?S?[PT]?g?id:|NS|PPid|Pid|Tgid|State|FDSize)|ns_last_pid|fastopen_key|"
                      r"text /sys/fs/cgroup/.*(usage|failcnt|peak|pressure|procs|tasks|threads)")
# Texts that differ between any two runs, or only in their spelling.
REPLACEMENTS = [(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b[0-9a-f]{64}\b|\b[0-9a-f]{12}\b", "ID"), (r"muster-(it|dockerd)-\w+", "TEST"), (r":\[\d+\]", ""),
                (r"\b(172\.17|10\.8[78])\.0\.(\d+)", lambda found: "NET." + min(found[2], "2", key=int)), (r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"),
                (r"(\b|_)31\d\d\d\b|(?<=127\.0\.0\.1:)\d+", "PORT"), (r"pts/\d+", "pts/N"), (r"::0\b", "::"), (r"(?m)^text /etc/resolv.conf\t(#.*)?\n", "")]


def image():
    return [[*busybox(), entry("bin/probe", (FOLDER / "probe").read_bytes()), entry("data", link="/srv/missing/data"), entry("etc/linked.conf", link="../opt/app/conf"),
             entry("etc/mtab", b"stale\n"), entry("etc/resolv.conf", link="../run/resolv.conf"), owned(entry("opt"), 0o750, 1500, 1500)]]


def facts_in(text):
    found = collections.defaultdict(list)
    for pattern, replacement in REPLACEMENTS:
        text = re.sub(pattern, replacement, text)
    for line in text.splitlines():
        fact, _, value = line.partition("\t")
        if not COUNTERS.search(fact):
            found[fact.strip()].append(" ".join(value.split()))
    return {fact: " | ".join(sorted(values)) for fact, values in found.items()}


def probe_of(task, place):
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cmdline").read_text().split("\0")[:3] == ["/bin/sh", "/bin/probe", place] and f"VIEW={task}" in (process / "environ").read_text().split("\0"):
                return process
    return None


def facts_from_outside(process):
    """What a probe cannot tell: which namespaces are the host's, and what its filters answer without making the calls."""
    facts = {f"namespace {link.name}": "shared" if link.readlink() == pathlib.Path("/proc/self/ns", link.name).readlink() else "own" for link in (process / "ns").iterdir()}
    if not IS_GUEST:  # its kernel does not show filters
        programs = filters_of(int(process.name))
        check(bool(programs) == ("Seccomp:\t2" in (process / "status").read_text()), "the filters can be read")
        for arch, number, argument in sorted(allowed_by(programs)):
            key = f"call {arch:x} {number}"
            facts[key] = f"{facts.get(key, '')} {argument:x}".strip()
    return facts


def start(c, task, out):
    given, mounts = TASKS[task]
    volumes = [{"containerPath": path, "hostPath": str(out / name), "mode": "RW"} for path, name in {"/out": "", **mounts}.items()]
    has_bridge = not IS_GUEST and task != "mounts"
    check_of_health = {"protocol": "COMMAND", "command": {"value": "exec /bin/probe health"}, "delaySeconds": 0, "intervalSeconds": 1, "timeoutSeconds": 900,
                       "maxConsecutiveFailures": 0}
    c.create(task, "DOCKER", "view", {"docker": {"image": "view", "parameters": given}, "volumes": volumes}, env={"VIEW": task}, mem=128, taskKillGracePeriodSeconds=0,
             healthChecks=[check_of_health], **(BRIDGE if has_bridge else {}))


def observe(runtime, tasks):
    """Returns {(task, place): facts}."""
    views = {}
    with Both(runtime) as c:
        out = c.dir / "out"
        out.mkdir()
        out.chmod(0o777)
        os.mkfifo(out / "never")
        (out / "passwd").write_text(PASSWD)
        c.add_image("view", image(), Cmd=["/bin/probe", "command"])
        for task in tasks:
            app = f"{task}-docker"

            def wait_for(place):
                wait(lambda: (out / f"{task}.{place}").exists() or check(not c.app(app).get("lastTaskFailure"), f"{task} runs on {runtime}", c.app(app)),
                     f"{task} reports from {place} on {runtime}", 300, every=0.3)
            start(c, task, out)
            wait_for("command")
            wait_for("health")
            beside = subprocess.Popen([cluster.MUSTER, "task", "exec", app, "/bin/probe", "exec"], env={**os.environ, "MUSTER_URL": f"http://127.0.0.1:{c.api}"},
                                      stdin=subprocess.DEVNULL)
            wait_for("exec")
            for place in PLACES:
                views[task, place] = facts_in((out / f"{task}.{place}").read_text()) | facts_from_outside(wait(lambda: probe_of(task, place), "the probe waits"))
            beside.kill()
            beside.wait()
            c.stop(app)
            print(f"{runtime}: {task} has reported", flush=True)
    return views


def complaints(docker, native, kind):
    rules = [re.split("  +", line) for line in (FOLDER / "allowed.txt").read_text().splitlines() if line and not line.startswith("#")]
    found = collections.defaultdict(list)
    for (task, place), theirs in docker.items():
        ours = native[task, place]
        check(len(ours) > 1000, "the probe has enumerated", task, place, ours)
        for fact in {*theirs, *ours}:
            pair = theirs.get(fact, ABSENT), ours.get(fact, ABSENT)
            words = f"{kind}.{task}.{place}", fact, *pair
            if pair[0] != pair[1] and not any(all(map(fits, words, rule)) for rule in rules):
                found[fact, *pair].append(f"{task}.{place}")
    for (fact, theirs, ours), where in sorted(found.items()):
        yield f"{fact} in {' '.join(where) if len(where) < len(docker) else 'all'}\n       Docker: {theirs}\n       native: {ours}"


def fits(text, patterns):
    return any(fnmatch.fnmatchcase(text, pattern) for pattern in patterns.split("||"))


def compare(tasks):
    os.umask(0o022)
    docker, native = observe("docker", tasks), observe("native", tasks)
    found = list(complaints(docker, native, "guest" if IS_GUEST else HOSTS_VERSION))
    for text in found:
        print("FAIL", text)
    print(f"cgroup {HOSTS_VERSION}: {len(docker)} views with {sum(map(len, docker.values()))} facts, and {len(found)} complaints")
    return bool(found)


def compare_in_guest(tasks):
    """Run the comparison in a kernel that is a process, has cgroup v2, and sees this machine's files."""
    with tempfile.TemporaryDirectory() as work:
        kept = shlex.join(f"{name}={os.environ[name]}" for name in ("PATH", "HOME", "MUSTER_TEST_BINARY"))
        init = pathlib.Path(work, "init")
        init.write_text(f"""#!/bin/sh
export {kept} MUSTER_TEST_GUEST=1 TMPDIR=/run PYTHONDONTWRITEBYTECODE=1 MUSTER_TEST_DOCKERD_ARGS='--iptables=false --ip6tables=false --bridge=none'
mkdir -p /dev/pts /dev/shm
for pair in proc:/proc sysfs:/sys devpts:/dev/pts cgroup2:/sys/fs/cgroup tmpfs:/run tmpfs:/var/lib; do mount -t ${{pair%:*}} none ${{pair#*:}}; done
# An engine in the top group finds no file for swap there, and sets no such limit.
echo +memory >/sys/fs/cgroup/cgroup.subtree_control; mkdir /sys/fs/cgroup/test; echo $$ >/sys/fs/cgroup/test/cgroup.procs
busybox insmod /usr/lib/uml/modules/$(uname -r)/kernel/fs/overlayfs/overlay.ko
{shlex.join(map(str, [*WITH_DOCKER[2:], sys.executable, HERE, "--inside", *tasks]))}
echo "the status is $?"
busybox poweroff -f
""")
        init.chmod(0o755)
        words = ["linux.uml", "mem=1500M", "rootfstype=hostfs", "ro", f"init={init}", f"uml_dir={work}", "con=null", "con0=null,fd:1", "quiet"]
        has_passed = False
        with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, errors="replace", env={**os.environ, "TMPDIR": "/dev/shm"}) as guest:
            for line in guest.stdout:
                print(line, end="", flush=True)
                has_passed |= "the status is 0" in line
    return not has_passed


def main(mode="", *tasks):
    again = [sys.executable, HERE]
    if mode == "--download":
        return subprocess.call([WITH_DOCKER[0], "--prepare"])
    if mode == "--inside":
        return compare(tasks or TASKS)
    if mode == "--guest":
        return compare_in_guest(tasks)
    if mode == HOSTS_VERSION:
        return subprocess.call([*WITH_DOCKER, *again, "--inside", *tasks])
    if mode == "v2":
        return subprocess.call([*WITH_DOCKER[:2], *again, "--guest", *tasks])
    if mode == "v1":
        print("This machine has no cgroup v1.")
        return 77
    return __doc__


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
