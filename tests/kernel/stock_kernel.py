#!/usr/bin/env python3
"""The package on Debian 13's own kernel, with cgroup v2 and AppArmor. The steps share one virtual machine. README.md lists them."""
import json
import re
import subprocess

from virtual_machine import SECONDS, THREADS_MAX, VirtualMachine, base_system
import machines
import cluster
from cluster import check, wait
from cluster_life import PACKAGE, ask, join, new_hosts, provide_package, step, with_hosts
from full_hosts import KINDS, app
from howto import Page
from released_files import DOCKERFILE

SLICE = "/sys/fs/cgroup/muster.slice"
PAGE = "Tea costs 3 euros\n"
SPIN = "while :; do :; done"
# This service logs its starts and clean stops to a volume, and serves that log.
LOGBOOK = """services:
  logbook:
    image: busybox
    restart: always
    ports: ["9000:80"]
    volumes: ["data:/data"]
    stop_grace_period: 60s
    command:
      - sh
      - -c
      - |
        trap 'echo stop >>/data/index.html; exit' TERM
        echo start >>/data/index.html
        sync
        httpd -f -h /data & wait
volumes:
  data:
"""


def until(condition, text):
    return wait(condition, text, SECONDS, every=3)


def fetch(host, port=80):
    return subprocess.run(["curl", "-fsm60", "--noproxy", "*", "-H", "Host: shop.example.org", f"http://{host.address}:{port}/"],
                          capture_output=True, text=True, check=False).stdout


def create(vm, definition):
    vm.run("cat >app.json; muster app create --detach app.json", json.dumps(definition))


def delete(vm, definition):
    vm.run(f"muster app delete --force {definition['id']}")


def start(vm, definition):
    """Returns the task's cgroup."""
    create(vm, definition)
    find = f"file=$(grep -lszx MARATHON_APP_ID={definition['id']} /proc/[0-9]*/environ | head -1); cat ${{file%environ}}cgroup"
    return SLICE + until(lambda: re.match(r"0::/muster\.slice(/\S+)", vm.attempt(find)[1]), f"{definition['id']} runs in the slice")[1]


def failure_of(vm, definition):
    create(vm, definition)
    failure = until(lambda: re.search(rf"^{definition['id']} .*the last instance failed(.*)", vm.run("muster app list"), re.M), f"{definition['id']} fails")
    delete(vm, definition)
    return failure[1]


def number(vm, path):
    return int(vm.run(f"cat {path}"))


def hold(mb):
    """dd fills its buffer, and blocks on the pipe."""
    return f"busybox dd if=/dev/zero bs={mb}M count=1 | busybox sleep 9999"


def allocate(mb):
    return f"exec busybox dd if=/dev/zero of=/dev/null bs={mb}M"


def cpu_usage(vm, *groups):
    """The fraction of the CPU that each cgroup gets over ten seconds, by the virtual machine's own accounting."""
    sample = f"grep -h usage_usec {' '.join(f'{group}/cpu.stat' for group in groups)}; echo clock ${{EPOCHREALTIME/./}}"
    values = [int(word) for word in vm.run(f"{sample}; sleep 10; {sample}").split()[1::2]]
    *used, elapsed = (after - before for before, after in zip(values, values[len(groups) + 1:]))
    fractions = [round(each / elapsed, 3) for each in used]
    print("     CPU:", *fractions, flush=True)
    return fractions


def daemons(vm):
    return vm.run("systemctl show --property=MainPID muster-master muster-agent docker")


def check_host_serves(vm):
    check(fetch(vm) == PAGE, "the site responds")
    nodes = vm.run("muster node list")
    check(re.search(rf"^{vm} +active", nodes, re.M), "the agent is active", nodes)


def the_tutorial_runs(vm):
    print("    ", vm.run("uname -rv; test -e /sys/fs/cgroup/cgroup.controllers; aa-enabled --quiet"), end="")
    page = Page("three-hosts.md")
    vm.run(Page("ports.md").block("nftables.conf"))
    vm.run(page.commands("muster init --start").replace("apt install", "apt install -y").replace(" zookeeper", ""))
    vm.write("shop/compose.yaml", page.block("x-muster"))
    vm.write("shop/Dockerfile", DOCKERFILE)
    vm.write("shop/index.html", PAGE)
    vm.run("cp /bin/busybox shop; cd shop\n" + page.commands("compose up -d"))
    until(lambda: fetch(vm) == PAGE, "the site responds")
    profiles = vm.run("for pid in $(pgrep -f '^/busybox httpd'); do cat /proc/$pid/attr/current; done").splitlines()
    check(profiles == ["docker-default (enforce)"] * 2, "AppArmor confines both instances", profiles)
    vm.run("mkdir -p image/bin; cp /bin/busybox image/bin; chroot image /bin/busybox --install -s /bin; tar -C image -c . | docker import - busybox")


def limits_are_enforced(vm):
    for kind in KINDS:
        why = failure_of(vm, app(kind, "limited", allocate(100), 32, 32))
        check("Memory limit exceeded" in why, f"{kind}: the failure names the task's own limit", why)
        throttled = {**app(kind, "throttled", SPIN), "resourceLimits": {"cpus": 0.1}}
        group = start(vm, throttled)
        vm.run("systemctl daemon-reload")  # systemd then rewrites the slice's settings
        used, = cpu_usage(vm, group)
        check(0 < used < 0.15, f"{kind}: a busy task gets a tenth of the CPU", used)
        delete(vm, throttled)


def tasks_take_all_cpu(vm):
    hogs = [app(kind, "busy", f"for n in $(seq 8); do {SPIN} & done; wait") for kind in KINDS]
    groups = [start(vm, hog) for hog in hogs]
    vm.run(f"systemd-run --unit=busy sh -c '{SPIN}'")
    system, docker, native = cpu_usage(vm, "/sys/fs/cgroup/system.slice", *groups)
    check(0.35 < system / (system + docker + native) < 0.65, "the system and the tasks each get half", system, docker, native)
    check(0.35 < docker / (docker + native) < 0.65, "Docker and native tasks share their half equally", docker, native)
    check_host_serves(vm)
    vm.run("systemctl stop busy")
    for hog in hogs:
        delete(vm, hog)


def a_task_takes_all_memory(vm):
    databases = [app(kind, "db", hold(80), 100, 120) for kind in KINDS]
    groups = [start(vm, database) for database in databases]

    def databases_hold_their_memory():
        return all(number(vm, f"{group}/memory.current") > 80 << 20 for group in groups)
    until(databases_hold_their_memory, "the databases fill their buffers")
    before = daemons(vm)
    for kind in KINDS:
        # Each worker is smaller than a database or a daemon, so by size alone the kernel would kill those.
        why = failure_of(vm, app(kind, "leak", f"for n in $(seq 70); do {hold(15)} & sleep 0.2; done; {allocate(700)}"))
        check("The host ran out of memory" in why, f"{kind}: the failure names the host", why)
        check(databases_hold_their_memory(), f"{kind}: tasks within their reservation keep running")
        check_host_serves(vm)
    check(daemons(vm) == before, "no daemon has restarted")
    until(lambda: f"{vm} ran out of memory" in vm.attempt("muster status")[1], "the status reports the kills")
    for database in databases:
        delete(vm, database)


def a_task_takes_all_process_ids(vm):
    limit, before = number(vm, f"{SLICE}/pids.max"), daemons(vm)
    check(abs(limit - 0.8 * THREADS_MAX) <= 1, "tasks get 80 % of the process ids", limit)
    for kind in KINDS:
        # The subshell exits when a fork fails. Without pids_limit, systemd's default for each container would stop it before the slice does.
        flood = app(kind, "flood", "cd $MESOS_SANDBOX; mkfifo p; (while :; do : <p & done); : <p", pids_limit="100000")
        create(vm, flood)
        until(lambda: number(vm, f"{SLICE}/pids.current") >= limit - 1, f"{kind}: the slice is full")
        vm.run("sh -ec 'for n in $(seq 30); do sleep 5 & done; wait'")
        delete(vm, flood)
        until(lambda: number(vm, f"{SLICE}/pids.current") < 50, f"{kind}: the task's processes are gone")
        until(lambda: fetch(vm) == PAGE, "the site responds")
    check(daemons(vm) == before, "no daemon has restarted")


def wait_for_tunnel(vm):
    """host2 has no Docker, so all instances are on the virtual machine."""
    until(lambda: fetch(machines.Machine("host2")) == PAGE, "the gateway of host2 reaches the site")
    check("muster-wg" in vm.run("ip link show type wireguard"), "the tunnel is the kernel's")
    transfer = vm.run("wg show all transfer")
    check(re.search(r"\t[1-9]\d*\t[1-9]", transfer), "the tunnel carries traffic both ways", transfer)


def a_second_host_joins_through_wireguard(vm):
    peer, = new_hosts("host2", package=PACKAGE)
    join("agent", vm, peer)
    wait_for_tunnel(vm)


def check_recovery(vm, *expected):
    logbook = until(lambda: fetch(vm, 9000), "the published port responds").split()
    check(logbook == list(expected), "the volume has each start and each clean stop", logbook)
    until(lambda: fetch(vm) == PAGE, "the site responds")
    wait_for_tunnel(vm)
    until(lambda: (ask(vm, "status") or {}).get("instances") == {"running": 3, "wanted": 3}, "all instances run")
    check(number(vm, f"{SLICE}/memory.max") < 700 << 20, "the slice has its limit")


def the_host_reboots(vm):
    vm.write("store/compose.yaml", LOGBOOK)
    vm.run("cd store; muster compose up -d")
    until(lambda: fetch(vm, 9000), "the published port responds")
    vm.reboot()
    check_recovery(vm, "start", "stop", "start")


def the_power_fails(vm):
    vm.run("journalctl --sync; echo word | muster secret set shop/last-write; echo lost >unsynced")
    vm.cut_power()
    vm.power_on()
    check(vm.attempt("test -s unsynced")[0] == 1, "the cut has lost the page cache")
    check_recovery(vm, "start", "stop", "start", "start")
    check("last-write" in vm.run("muster secret list"), "the last acknowledged write has survived")


def apparmor_has_denied_nothing(vm):
    records = vm.run("journalctl --grep=apparmor= _TRANSPORT=kernel _TRANSPORT=audit").splitlines()
    check(any("docker-default" in record for record in records), "the journal has AppArmor's records", records)
    denials = [record for record in records if "DENIED" in record]
    check(not denials, "AppArmor has denied nothing", *denials)


STEPS = (the_tutorial_runs, limits_are_enforced, tasks_take_all_cpu, a_task_takes_all_memory, a_task_takes_all_process_ids,
         a_second_host_joins_through_wireguard, the_host_reboots, the_power_fails, apparmor_has_denied_nothing)


@with_hosts
def the_package_works_on_a_stock_kernel():
    vm = VirtualMachine("host1")
    vm.create(PACKAGE)
    with vm.running():
        for part in STEPS:
            with step(part.__name__.replace("_", " ")):
                part(vm)


if __name__ == "__main__":
    machines.isolate(base_system)
    provide_package()
    cluster.main(the_package_works_on_a_stock_kernel)
