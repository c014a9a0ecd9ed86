"""Tasks of the type DOCKER whose answers must be the same under an engine and natively. Each row is a shell command.
A third element is an answer that both must give, so that the comparison cannot pass because both have failed."""
from both_table import VOLUMES

# The topmost mount at each path. Native containers need no mount for their init.
MOUNT_TABLE = r"""awk '{split($4, o, ","); m[$2] = o[1]} END {for (p in m) print p, m[p]}' /proc/mounts | grep -Ev '^/(sys/|proc/|sbin/docker-init)' | sort"""
TRY_DEVICE = "mknod /dev/probe {} && head -c 1 /dev/probe >/dev/null 2>&1 && echo opened || echo refused; rm -f /dev/probe"
LIMIT_FILES = ("memory.max memory.swap.max cpu.max pids.max memory/memory.limit_in_bytes memory/memory.memsw.limit_in_bytes "
               "memory/memory.soft_limit_in_bytes cpu/cpu.shares cpu/cpu.cfs_quota_us cpu/cpu.cfs_period_us pids/pids.max")

PROCESS = [
    ("user", "id; echo $HOME"),
    ("directory", "pwd"),
    ("variables", "env | cut -d= -f1 | grep -vxE 'MUSTER_EXEC|PORT_[0-9]+' | sort; echo $PATH $TERM $COLOUR $SHAPE $MESOS_SANDBOX"),
    ("permissions", "grep -E '^(Cap|NoNewPrivs|Seccomp:|Umask|SigIgn)' /proc/self/status"),
    ("apparmor", "sed 's/docker-default/muster-default/' /proc/self/attr/current 2>/dev/null"),
    ("descriptors", "ls /proc/self/fd"),
    ("oom score", "cat /proc/self/oom_score_adj"),
]
CONFINEMENT = [
    ("user namespace", "unshare -U true 2>/dev/null && echo made || echo refused", "refused"),
    ("mount", "mount -t tmpfs x /tmp 2>/dev/null && echo made || echo refused", "refused"),
    ("kernel log device", TRY_DEVICE.format("c 1 11"), "refused"),
    ("loop device", TRY_DEVICE.format("c 10 237").replace("head -c 1", "head -c 0"), "refused"),
    ("zero device", TRY_DEVICE.format("c 1 5"), "opened"),
    ("devices", "ls /dev | grep -vx core"),
    ("masked", "for f in kcore keys timer_list; do head -c 1 /proc/$f 2>/dev/null; done | wc -c; ls /sys/firmware | wc -l", "0 0"),
    ("read-only", "for f in /proc/sys/kernel/hostname /proc/sys/vm/swappiness /sys/kernel/mm/ksm/run /proc/sysrq-trigger; do (: >>$f) 2>/dev/null && echo $f; done; echo none", "none"),
    ("cgroups", "grep -E ' cgroup2? ' /proc/mounts | cut -d' ' -f4 | cut -d, -f1 | sort -u", "ro"),
    ("groups of others", "find /sys/fs/cgroup -name cgroup.procs | xargs grep -Lx 1 | wc -l", "0"),
    ("shared memory of the host", "tail -n +2 /proc/sysvipc/shm | wc -l", "0"),
]
FILES = [
    ("mounts", MOUNT_TABLE),
    ("of the engine", "ls /.dockerenv; readlink /etc/mtab", "/.dockerenv /proc/mounts"),
    ("shm", "df -k /dev/shm | awk 'END {print $2}'; grep ' /dev/shm ' /proc/mounts | cut -d' ' -f4 | cut -d, -f1-4"),
    ("limits", f"cd /sys/fs/cgroup; grep . {LIMIT_FILES} 2>/dev/null"),
]
NAMES = [
    ("host name", "hostname | sed 's/^[0-9a-f]\\{12\\}$/ID/'; [ $HOSTNAME = $(hostname) -a $HOSTNAME = $(cat /etc/hostname) ] && echo agree"),
    ("hosts", "sed -E 's/^(172|10)[0-9.]*/ADDRESS/; s/[0-9a-f]{12}$/ID/' /etc/hosts"),
    ("resolvers", "grep '^[a-z]' /etc/resolv.conf | sort"),
    ("interfaces", "ls /sys/class/net | grep -xE 'lo|eth0|docker0'"),
]
STREAMS = [("streams", "for fd in 0 1; do readlink /proc/1/fd/$fd | tr -d '0-9'; done")]
ALL = PROCESS + FILES + NAMES


def parameters(*pairs):
    return [dict(zip(("key", "value"), pair.split(" ", 1))) for pair in pairs]


BRIDGE = {"networks": [{"mode": "container/bridge"}]}
# Docker 20.10 starts no privileged container where the host lacks one capability.
ONLY_NATIVE = {"privileged"}
# name: (image, Docker's parameters, fields of the app, rows)
TASKS = {
    "plain": ("plain", [], BRIDGE, ALL + CONFINEMENT + STREAMS + [("IPv6", "grep -s eth0 /proc/net/if_inet6 | wc -l", "0")]),
    "mounted": ("plain", parameters("user 1500", "volume /dangling"), {"container": {"volumes": [{"containerPath": "/etc/passwd", "hostPath": "$HOST/passwd", "mode": "RO"}]}}, [
        ("home", "echo $HOME", "/srv/dev"),
        ("behind a link", "grep -c ' /made/data ' /proc/mounts", "1")]),
    "named": ("named", [], {"args": ["one", "two words"]}, ALL + [("declared", "stat -c '%n %a %u:%g' /declared /declared/seed /undeclared/below")]),
    "number": ("number", parameters("group-add staff", "group-add 77", "workdir /opt/new", "entrypoint probe"), {}, PROCESS),
    "tuned": ("plain", parameters(
        "user web", "init true", "hostname web1", "domainname example.test", "add-host db:192.0.2.7", "dns 192.0.2.54", "dns-search own.test", "unset-env SHAPE",
        "env COLOUR=red", "read-only true", "tmpfs /opt:exec,size=1m", "tmpfs /run", "volume /declared", "shm-size 8m",
        "ulimit nofile=500:600", "ulimit stack=4194304:6291456", "pids-limit 50",
        "cpus 0.25", "memory-swap 100m", "oom-score-adj 300", "cap-drop ALL", "cap-add net_admin", "security-opt no-new-privileges", "sysctl net.core.somaxconn=77",
        "sysctl kernel.msgmax=7777", "stop-signal USR1", "open-stdin true", "device /dev/full:/dev/mine:r"), BRIDGE, ALL + [
            ("init", "cat /proc/1/comm", "docker-init"),
            ("view of init", "tr '\\0' '\\n' </proc/1/environ | grep ^COLOUR; tr '\\0' ' ' </proc/1/cmdline", "COLOUR=red /sbin/docker-init -- probe of image"),
            ("root", "touch /tmp/x 2>/dev/null && echo writable || echo read-only", "read-only"),
            ("tmpfs", "stat -c '%a' /opt /run; grep -E ' /(opt|run) ' /proc/mounts | cut -d' ' -f2,4 | sed s/,mode=755// | sort"),
            ("seeded", "cat /declared/seed && echo x >/declared/new && echo ' writable'", "seed writable"),
            # In an exec, runc sometimes raises the soft limit for files, so that one is not compared.
            ("ulimit", "ulimit -Hn; ulimit -Ss; ulimit -Hs", "600 4096 6144"),
            ("sysctls", "cat /proc/sys/net/core/somaxconn /proc/sys/kernel/msgmax /proc/sys/kernel/domainname", "77 7777 example.test"),
            ("device", "stat -c '%t:%T' /dev/mine", "1:7")]),
    "volumes": ("plain", parameters("net none", "tty true", "mount type=tmpfs,target=/t,tmpfs-size=1m,tmpfs-mode=750"), {"container": {"volumes": VOLUMES}}, ALL + STREAMS + [
        ("below read-only", "cat /ro/inner/file; touch /ro/x /ro/inner/x 2>&1 | grep -c Read-only", "inner 2"),
        ("file", "cat /etc/one.conf", "plain")]),
    "privileged": ("plain", parameters("privileged true"), {}, [
        ("mount", "mount -t tmpfs x /tmp && echo made", "made"),
        ("seccomp", "status Seccomp", "0"),
        ("devices", "head -c 0 /dev/kmsg && echo opened", "opened")]),
    "sharing": ("plain", parameters("pid host", "ipc host", "uts host"), {}, PROCESS + [
        ("processes", "pidof dockerd | wc -w", "1"),
        ("shared memory of the host", "tail -n +2 /proc/sysvipc/shm | head -n 1 | wc -l", "1")]),
    "admin": ("plain", parameters("cap-add SYS_ADMIN", "cap-add SYS_PTRACE"), {}, PROCESS + [
        # Each process that the container can see has the container's root and permissions.
        ("others", "set +f; for p in /proc/[0-9]*; do grep CapPrm $p/status && ls -d $p/root/declared | cut -d/ -f4-; done 2>/dev/null | sort -u")]),
}
