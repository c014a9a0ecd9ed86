"""Small tasks that print what they find, and the answers that they must give under both containerizers.

A row is (name, shell command, answer). White space in an answer counts as one blank. A row without a command is printed by the task's own program.
The answer is a text, a compiled pattern, or Differs. Each Differs names a row of the table in docs/mesos/docker-and-native.md."""
import collections
import os
import pwd
import re
import socket
import struct

from both_kit import AGENT_NICE, owned
from registry import busybox, entry

Differs = collections.namedtuple("Differs", "topic docker native")
Task = collections.namedtuple("Task", "name image app rows exec_rows", defaults=[()])  # exec_rows are answered through `muster task exec`

SANDBOX = "/mnt/mesos/sandbox"
LIMITS = "Limits of resources (`ulimit`)"
NOBODY = pwd.getpwnam("nobody")
NO_BITS = "0000000000000000"
DOCKERS_CAPABILITIES = "00000000a80425fb"
with open("/proc/self/status") as own:
    HOSTS_CAPABILITIES = re.search(r"CapBnd:\s*(\w+)", own.read())[1]

# ---- images ----

# The program of most tasks. It answers the rows in $ROWS, and waits for its end.
PROBE = b"""#!/bin/sh
ARGUMENTS=$*
row() { echo "row $1:" $(eval "$2" 2>&1); }
status() { sed -n "s/^$1:.//p" /proc/self/status; }
can() { if (eval "$1") >/dev/null 2>&1; then echo yes; else echo no; fi; }
flags() { awk -v at="$1" '$5 == at { all = $6 } END { print all }' /proc/self/mountinfo | tr , '\\n' | grep -xE 'r[ow]|nosuid|nodev|noexec'; }
cgroup() { cat "/sys/fs/cgroup/$1" 2>/dev/null || cat "/sys/fs/cgroup/$2"; }
inherited() { if [ "$1" = "$2" ]; then echo inherited; else echo own; fi; }
binds() { nc -l -w 1 -p "$1" 2>&1 | grep -q denied && echo no || echo yes; }
set -f
if [ "$1" = exec ]; then eval "$2"; exit; fi
eval "$ROWS"
for signal in TERM QUIT INT USR1; do trap "echo row stop signal: $signal; exit" $signal; done
echo ready
while :; do sleep 1000 & wait; done
"""
# A server with a worker, which the server ends itself. The worker ends at the second signal, so it has seen every earlier signal by then.
SERVER = b"""#!/bin/sh
mkfifo /tmp/up
sh -c 'got=nothing; trap "got=TERM" TERM; trap "echo row the worker gets: \\$got; exit" WINCH; echo >/tmp/up; while :; do sleep 0.05; done' &
worker=$!
trap 'echo row the server gets: TERM; sleep 0.3; kill -WINCH $worker; wait $worker; exit' TERM
read -r line </tmp/up
echo ready
wait
"""
PASSWD = b"root:x:0:0:root:/root:/bin/sh\nweb:x:4321:4322::/srv/web:/bin/sh\nnobody:x:99:99::/:/bin/sh\n"
GROUP = b"root:x:0:\nwheel:x:10:root\nweb:x:4322:\nlogs:x:4400:web\nstaff:x:50:\nnobody:x:99:\n"


def layers():
    base = [e for e in busybox() if e[0].name not in ("tmp", "etc/passwd", "etc/group")]
    program = next(data for info, data in base if info.name == "bin/busybox")
    net_raw = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0).decode("latin-1")
    return [[*base, owned(entry("tmp"), 0o1777), entry("etc/passwd", PASSWD), entry("etc/group", GROUP), entry("etc/hosts", b"192.0.2.1 of-the-image\n"),
             entry("etc/resolv.conf", link="../run/resolv.conf"), entry("bin/probe", PROBE), entry("bin/server", SERVER),
             entry("opt"), entry("opt/gone", b""), entry("opt/emptied"), entry("opt/emptied/old", b""), entry("opt/changed"), entry("opt/changed/old", b""),
             owned(entry("opt/private", b"x"), 0o640, 4321, 4400), owned(entry("opt/second", hard="opt/private"), 0o640, 4321, 4400), owned(entry("opt/setuid", b""), 0o6755),
             entry("opt/tree"), entry("opt/tree/leaf", b""), entry("opt/capable"),
             owned(entry("opt/capable/cat", program), 0o755, **{"SCHILY.xattr.security.capability": net_raw}),
             owned(entry("declared"), 0o750, 4321, 4322), owned(entry("declared/seed", b"seed"), 0o644, 4321, 4322), entry("srv"), entry("linked", link="/srv")],
            [entry("opt"), entry("opt/.wh.gone", b""), entry("opt/emptied"), entry("opt/emptied/.wh..wh..opq", b""), entry("opt/emptied/new", b""),
             entry("opt/changed", b"a file")]]


IMAGES = {
    "plain": {"Cmd": ["probe", "of", "image"], "Env": ["COLOUR=green", "SHAPE=round", "EMPTY=", "PAIR=a=b"]},
    "named": {"Entrypoint": ["probe", "entry"], "Cmd": ["default"], "User": "web", "WorkingDir": "/missing/below", "StopSignal": "SIGQUIT",
              "Volumes": {"/declared": {}, "/undeclared/below/": {}, "/etc/one.conf": {}, "/scratch/declared": {}}, "Env": ["PATH=/opt:/bin"]},
    "number": {"Entrypoint": [""], "Cmd": ["probe"], "User": "777", "StopSignal": "10", "WorkingDir": "/linked", "Env": ["HOME=/elsewhere"]},
    "group": {"Entrypoint": ["probe"], "User": "web:staff", "StopSignal": "INT"},
    "shell": {"Cmd": ["sh"]},
    "numbers": {"Cmd": ["/bin/sh", "-c", "probe; true"], "User": "4321:888"},
}

# ---- tasks ----

# $HOST stands for the test's folder on the host.
FILES = {"fetch": [{"uri": "file://$HOST/plain.txt"}, {"uri": "file://$HOST/tool", "executable": True}, {"uri": "file://$HOST/packed.tar.gz"}]}
VOLUMES = [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}, {"containerPath": "/var/lib/data", "hostPath": "data", "mode": "RW"},
           {"containerPath": "/ro", "hostPath": "$HOST/outer", "mode": "RO"}, {"containerPath": "/made/by/agent", "hostPath": "$HOST/outer", "mode": "RW"},
           {"containerPath": "/etc/one.conf", "hostPath": "$HOST/plain.txt", "mode": "RO"}, {"containerPath": "/linked/in", "hostPath": "$HOST/outer", "mode": "RW"},
           {"containerPath": "/scratch", "hostPath": "scratch", "mode": "RW"}]
BRIDGE = {"networks": [{"mode": "container/bridge"}]}
PORTS = {"portMappings": [{"containerPort": 8080, "hostPort": 0, "name": "http"}]}


def owners(ids):
    return [
        ("sandbox", "stat -c '%u:%g %a' $MESOS_SANDBOX", f"{ids} 755"),
        ("stdout in the sandbox", "stat -c '%u:%g %a' $MESOS_SANDBOX/stdout", f"{ids} 644"),
        ("fetched files", "cd $MESOS_SANDBOX; stat -c '%u:%g %a' plain.txt tool", f"{ids} 644 {ids} 755"),
        ("unpacked files", "cd $MESOS_SANDBOX; stat -c '%u:%g %a' packed packed/file", f"{ids} 755 {ids} 644"),
        ("persistent volume", "stat -c '%u:%g %a' $MESOS_SANDBOX/data /var/lib/data", f"{ids} 755 {ids} 755"),
        ("writes to its volumes", "touch /var/lib/data/new /scratch/new; ls $MESOS_SANDBOX/data/new $MESOS_SANDBOX/scratch/new | wc -l", "2"),
        ("parents of a mount point", "stat -c '%u:%g %a' /made /mnt/mesos", "0:0 755 0:0 755"),
    ]


TASKS = [
    Task("root", "plain", {**FILES, "container": {"volumes": VOLUMES}, "env": {"SHAPE": "square"}}, [
        ("arguments", "echo $ARGUMENTS", "of image"),
        ("user", "id -u; id -g; status Groups", "0 0 0 10"),
        *owners("0:0"),
        ("working directory", "pwd", Differs("Working directory", "/", SANDBOX)),
        ("variables of image and app", "echo $COLOUR $SHAPE ${EMPTY-unset} $PAIR", "green square a=b"),
        ("PATH and HOME", "echo $PATH $HOME", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin /root"),
        ("HOSTNAME", "tr '\\0' '\\n' </proc/$$/environ | grep ^HOSTNAME=", f"HOSTNAME={socket.gethostname()}"),
        ("other variables", "awk 'BEGIN { for (name in ENVIRON) print name }' | "
                            "grep -vE '^(MARATHON_|PORT|ROWS|COLOUR|SHAPE|EMPTY|PAIR|PATH|HOME|HOSTNAME|PWD|SHLVL|LOW_PORT|MESOS_CONTAINER_NAME)' | sort",
         "HOST LIBPROCESS_IP MESOS_AGENT_ENDPOINT MESOS_ALLOCATION_ROLE MESOS_CHECKPOINT MESOS_CONTAINER_ID MESOS_DIRECTORY MESOS_EXECUTOR_ID "
         "MESOS_FRAMEWORK_ID MESOS_SANDBOX MESOS_SLAVE_ID MESOS_SLAVE_PID MESOS_TASK_ID MUSTER_INSTANCE_NUMBER"),
        ("MESOS_CONTAINER_NAME", "echo ${MESOS_CONTAINER_NAME%%-*}", Differs("`MESOS_CONTAINER_NAME`", "mesos", "")),
        ("MESOS_DIRECTORY", "can 'ls $MESOS_DIRECTORY'", "no"),
        ("MESOS_SANDBOX", "echo $MESOS_SANDBOX", SANDBOX),
        # layers
        ("whiteouts", "ls -A /opt/emptied; cat /opt/changed; echo; can 'ls /opt/gone'", "new a file no"),
        ("owners in layers", "stat -c '%u:%g %a %Y' /opt/private", "4321:4400 640 1000000000"),
        ("hard links in layers", "stat -c %h /opt/second; can '[ /opt/private -ef /opt/second ]'", "2 yes"),
        ("special bits in layers", "stat -c %a /opt/setuid /tmp", "6755 1777"),
        ("root directory", "stat -c '%u:%g %a' /; can 'touch /new'", "0:0 755 yes"),
        ("renames a directory of the image", "can 'mv /opt/tree /opt/moved'; ls /opt/moved", "yes leaf"),
        # mounts
        ("flags of /", "flags /", Differs("Device files", "rw", "rw nodev")),
        ("flags of /proc", "flags /proc", "rw nosuid nodev noexec"),
        ("flags of /sys", "flags /sys", "ro nosuid nodev noexec"),
        ("flags of /dev", "flags /dev; flags /dev/pts", "rw nosuid rw nosuid noexec"),
        ("flags of /dev/shm", "flags /dev/shm; stat -c %a /dev/shm", Differs("`/dev/shm`", "rw nosuid nodev noexec 1777", "rw nosuid nodev 1777")),
        ("size of /dev/shm", "df -k /dev/shm | awk 'NR == 2 { print $2 }'", Differs("`/dev/shm`", "65536", re.compile(r"\d{6,}"))),
        ("files in /dev", "ls /dev | grep -vx core", "fd full mqueue null ptmx pts random shm stderr stdin stdout tty urandom zero"),
        ("modes in /dev", "cd /dev; stat -Lc %a . null zero full random urandom tty ptmx", "755" + " 666" * 7),
        ("read-only paths", "for p in bus fs irq sys; do flags /proc/$p | head -1; done", "ro ro ro ro"),
        ("masked paths", "cat /proc/keys /proc/timer_list /proc/kcore 2>/dev/null | head -c 9; ls /sys/firmware /proc/acpi 2>/dev/null | grep -v :", ""),
        ("read-only volume", "can 'touch /ro/new'; can 'echo >>/etc/one.conf'; cat /etc/one.conf", "no no plain"),
        ("mount below a read-only volume", "cat /ro/inner/file; can 'touch /ro/inner/new'", "inner no"),
        ("volume behind a link of the image", "cat /srv/in/inner/file", "inner"),
        ("flags of volumes", "flags $MESOS_SANDBOX; flags /var/lib/data", "rw rw"),
        # cgroups
        ("memory limit", "cgroup memory.max memory/memory.limit_in_bytes", str(64 << 20)),
        ("CPU weight", "cgroup cpu.weight cpu/cpu.shares", re.compile("512|20|59")),
        ("CPU quota", "cgroup cpu.max cpu/cpu.cfs_quota_us", re.compile("-1|max 100000")),
        ("changes its limit", "can 'cd /sys/fs/cgroup; [ -e memory.max ] && echo max >memory.max || echo 1G >memory/memory.limit_in_bytes'", "no"),
        ("processors", "nproc", str(len(os.sched_getaffinity(0)))),
        # processes
        ("process id", "echo $$", "1"),
        ("sees the agent", "can 'grep -qs work_di[r] $(ls /proc | sed -n \"s|^[0-9]*$|/proc/&/cmdline|p\")'", "no"),
        ("leads a session", "awk '{ print $1 == $5, $1 == $6, $7 }' /proc/$$/stat", "1 1 0"),
        ("System V IPC", "tail -n +2 /proc/sysvipc/shm | wc -l | sed 's/^[1-9].*/some/'", Differs("System V IPC", "0", "some")),
        ("stop signal", None, "TERM"),
        # rights
        ("capabilities", "status CapEff; status CapBnd", Differs("Capabilities", f"{DOCKERS_CAPABILITIES} " * 2, f"{HOSTS_CAPABILITIES} " * 2)),
        ("inheritable capabilities", "status CapInh; status CapAmb", f"{NO_BITS} {NO_BITS}"),
        ("seccomp", "status Seccomp", Differs("System calls", "2", "0")),
        ("new privileges", "status NoNewPrivs", "0"),
        # input and output
        ("stdin", "readlink /proc/$$/fd/0; wc -c </proc/$$/fd/0", "/dev/null 0"),
        ("kind of output", "stat -Lc %F /proc/$$/fd/2", "fifo"),
        # names
        ("host name", "hostname; cat /etc/hostname", f"{socket.gethostname()} " * 2),
        ("hosts", "grep -c of-the-image /etc/hosts; can 'grep -w localhost /etc/hosts'", "0 yes"),
        ("resolver", "grep -v '^#' /etc/resolv.conf | sort", "nameserver 127.0.0.53 nameserver 192.0.2.53 options ndots:2 search example.test"),
        ("modes of the files for names", "cd /etc; stat -Lc %a hosts hostname resolv.conf; can 'echo >>hosts'", "644 644 644 yes"),
        # what the agent has
        ("umask", "umask", "0022"),
        ("ignored and blocked signals", "status SigIgn; status SigBlk", f"{NO_BITS} {NO_BITS}"),
        ("descriptors", "ls /proc/self/fd", "0 1 2 3"),
        ("niceness", f"inherited $(cut -d' ' -f19 /proc/$$/stat) {AGENT_NICE}", "own"),
        ("scheduling policy", "cut -d' ' -f41 /proc/$$/stat", "0"),
        ("personality", "cat /proc/self/personality", "00000000"),
        ("OOM score", "inherited $(cat /proc/self/oom_score_adj) 77", "own"),
        ("open files", "inherited $(ulimit -n) 777", Differs(LIMITS, "own", "inherited")),
        ("other limits", "inherited $(ulimit -s) 7777; inherited $(ulimit -l) 28", Differs(LIMITS, "own own", "inherited inherited")),
    ]),
    Task("named", "named", {**FILES, "container": {"volumes": VOLUMES}}, [
        ("arguments", "echo $ARGUMENTS", "entry default"),
        ("user", "id -u; id -g; status Groups", "4321 4322 4322 4400"),
        *owners("4321:4322"),
        ("PATH and HOME", "echo $PATH $HOME", "/opt:/bin /srv/web"),
        ("missing working directory", "pwd; stat -c '%u:%g %a' . ..", "/missing/below 0:0 755 0:0 755"),
        ("VOLUME with files", "stat -c '%u:%g %a' /declared; cat /declared/seed; echo; can 'touch /declared/new'", "4321:4322 750 seed yes"),
        ("VOLUME without a directory", "stat -c '%u:%g %a' /undeclared/below", "0:0 755"),
        ("VOLUME at a file of the app", "cat /etc/one.conf", "plain"),
        ("VOLUME in a volume of the app", "ls /scratch", Differs("`VOLUME` below a host path", "declared new", "new")),
        ("warnings of VOLUMEs", "echo at $(grep declares $MESOS_SANDBOX/stderr | cut -d ' ' -f 5 | tr -dc a-z/)", Differs("`VOLUME` below a host path", "at /scratch/declared", "at")),
        ("capabilities", "status CapEff", NO_BITS),
        ("file capabilities", "/opt/capable/cat /proc/self/status | sed -n 's/^CapEff:.//p'", "0000000000002000"),
        ("low port of the host", "binds $LOW_PORT", "no"),
        ("reopens its output", "can 'echo >/proc/$$/fd/2'", "yes"),
        ("stop signal", None, "QUIT"),
    ], [
        ("exec's user", "id -u; id -g; status Groups; status CapEff", f"4321 4322 4322 4400 {NO_BITS}"),
        ("exec's directory and variables", "pwd; echo $PATH $HOME $MESOS_SANDBOX $HOSTNAME", f"/missing/below /opt:/bin /srv/web {SANDBOX} {socket.gethostname()}"),
        ("exec's files", "ls /declared/new /var/lib/data/new | wc -l; cgroup memory.max memory/memory.limit_in_bytes", f"2 {64 << 20}"),
        ("exec's processes", "tr '\\0' ' ' </proc/1/cmdline", "/bin/sh /bin/probe entry default"),
        ("exec's namespaces", "for n in ipc net pid uts; do can \"[ $(readlink /proc/1/ns/$n) = $(readlink /proc/self/ns/$n) ]\"; done", "yes yes yes yes"),
        ("exec's inheritance", "umask; status SigIgn; status SigBlk; cut -d' ' -f41 /proc/$$/stat", f"0022 {NO_BITS} {NO_BITS} 0"),
    ]),
    Task("bridge", "named", {**BRIDGE, "container": PORTS, "args": ["of", "app"], "resourceLimits": {"cpus": 1.5, "mem": 128}}, [
        ("arguments", "echo $ARGUMENTS", "entry of app"),
        ("low port", "binds 80", "yes"),
        ("may ping", "cat /proc/sys/net/ipv4/ping_group_range", "0 2147483647"),
        ("interfaces", "ip -o -4 address | cut -d' ' -f2; ls /sys/class/net | grep -xE 'eth0|lo|docker0'; ip route | grep -c default", "lo eth0 eth0 lo 1"),
        ("own host name", f"can '[ $(hostname) != {socket.gethostname()} ]'; can '[ $(hostname) = $(cat /etc/hostname) ]'", "yes yes"),
        ("HOSTNAME", "can 'tr \"\\0\" \"\\n\" </proc/$$/environ | grep -x HOSTNAME=$(hostname)'", "yes"),
        ("address of its name", "can 'ip -o -4 address show eth0 | grep -F \" $(grep -w $(hostname) /etc/hosts | awk \"{ print \\$1 }\")/\"'", "yes"),
        ("localhost", "awk '$2 == \"localhost\" { print $1 }' /etc/hosts", "127.0.0.1 ::1"),
        ("resolver", "grep -v '^#' /etc/resolv.conf | sort", "nameserver 192.0.2.53 options ndots:2 search example.test"),
        ("variables of ports", "can '[ $PORT0 = $PORT_8080 -a $PORT0 = $PORT_HTTP -a $PORT0 -ge 31000 ]'", "yes"),
        ("memory limit", "cgroup memory.max memory/memory.limit_in_bytes", str(128 << 20)),
        ("CPU quota", "cgroup cpu.max cpu/cpu.cfs_quota_us | cut -d' ' -f1", "150000"),
    ]),
    Task("number", "number", {}, [
        ("user", "id -u; id -g; status Groups", "777 0 0"),
        ("HOME", "echo $HOME", "/elsewhere"),
        ("working directory behind a link", "pwd -P", "/srv"),
        ("sandbox", "stat -c %u:%g $MESOS_SANDBOX", "777:0"),
        ("stop signal", None, "USR1"),
    ]),
    Task("group", "group", {}, [
        ("arguments", "echo $ARGUMENTS", ""),
        ("user", "id -u; id -g; status Groups; echo $HOME", "4321 50 50 /srv/web"),
        ("stop signal", None, "INT"),
    ]),
    Task("numbers", "numbers", {}, [
        ("user", "id -u; id -g; status Groups; echo $HOME", "4321 888 888 /srv/web"),
        ("stop signal", None, "TERM"),
    ]),
    Task("args", "shell", {"args": ["env", "probe", "of", "app"]}, [
        ("arguments", "echo $ARGUMENTS", "of app"),
    ]),
    Task("other-args", "plain", {"args": ["env", "probe", "last"]}, [
        ("arguments", "echo $ARGUMENTS", Differs("`args` without an entry point", "last", "env probe last")),
    ]),
    Task("cmd", "named", {"cmd": "cd /tmp && probe of shell; true"}, [
        ("arguments", "echo $ARGUMENTS", "of shell"),
        ("stop signal", None, "QUIT"),
    ]),
    Task("user", "plain", {"user": "nobody"}, [
        ("user", "id -u; id -g", Differs("A `user` that the host knows", "0 0", f"{NOBODY.pw_uid} {NOBODY.pw_gid}")),
        ("writes to its sandbox", "can 'touch $MESOS_SANDBOX/new'", "yes"),
    ]),
    Task("user-number", "named", {"user": "2345"}, [
        ("user", "id -u; id -g", "2345 65534"),
        ("writes to its sandbox", "can 'touch $MESOS_SANDBOX/new'", "yes"),
    ]),
    Task("user-of-image", "plain", {"user": "web"}, [
        ("user", "id -u; id -g; status Groups; echo $HOME", "4321 4322 4322 4400 /srv/web"),
        ("writes to its sandbox", "can 'touch $MESOS_SANDBOX/new'", "yes"),
    ]),
    Task("missing", "plain", {"container": {"volumes": [{"containerPath": "/new", "hostPath": "$HOST/missing-$KIND/below", "mode": "RW"}]}}, [
        ("missing host path", "stat -c '%u:%g %a' /new", "0:0 755"),
    ]),
    Task("own-variables", "plain", {"env": {"HOSTNAME": "mine", "HOME": "/mine", "PATH": "/bin", "COLOUR": "", "LINES": "a\nb \u00e4"}}, [
        ("variables", "echo $HOSTNAME $HOME $PATH ${COLOUR-unset} $LINES", "mine /mine /bin a b \u00e4"),
    ]),
    Task("server", "plain", {"cmd": "server; true"}, [
        ("the server gets", None, "TERM"),
        ("the worker gets", None, "nothing"),
    ]),
    Task("output", "plain", {"cmd": "echo row before reopening: kept; echo row reopened: kept >/dev/stdout; echo row through process 1: kept >/proc/1/fd/1; "
                                    "printf 'row long line: %040000d\\nrow bytes: a\\377b\\n' 0; exec probe"}, [
        ("long line", None, "0" * 40000),
        ("bytes", None, Differs("Output that is not UTF-8", "a\ufffdb", "a\\xffb")),
        ("before reopening", None, "kept"),
        ("reopened", None, "kept"),
        ("through process 1", None, "kept"),
    ]),
]
