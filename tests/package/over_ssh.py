#!/usr/bin/env python3
"""`muster setup` and `muster upgrade` with the single-file client, on hosts with a real sshd and the manual's firewall. The cluster begins with the previous release."""
import contextlib
import json
import os
import pathlib
import pty
import re
import signal
import subprocess
import sys
import threading

import machines
from machines import ROOT, call
import cluster
from cluster import check, wait
from cluster_life import PACKAGE, ask, leader, new_hosts, provide_package, released_package, step, voters, with_hosts

sys.path.insert(0, str(ROOT / "tests/platforms"))
from platform_kit import cached_folder, download  # noqa: E402

SUDO_PASSWORD = "it's a secret"
THREE = "first free@host2 root@host3"
WEB = {"id": "/web", "cmd": "echo hello >index.html; exec busybox httpd -f -p $PORT0", "instances": 3, "cpus": 0.1, "mem": 32, "portDefinitions": [{"name": "http"}],
       "expose": [{"port": "http", "public": 9000, "protocol": "http"}], "healthChecks": [{"protocol": "HTTP", "path": "/", "intervalSeconds": 2}]}

# 1:1 NAT, as the laptop sees it: the hosts' own addresses lead nowhere.
PUBLIC = [f"198.51.100.{number}" for number in (1, 2, 3)]
CLOUD = f"""table ip cloud {{
    chain private {{ type filter hook output priority -150; ip daddr 10.0.0.0/24 drop; }}
    chain public {{ type nat hook output priority -100; {" ".join(f"ip daddr {address} dnat to 10.0.0.{address[-1]};" for address in PUBLIC)} }}
}}
"""


def sshd_and_sudo():
    suite = machines.RELEASES[machines.RELEASE][0]
    return cached_folder(f"sshd-{suite}", lambda folder: download(["openssh-server", "libwrap0", "libnsl2", "sudo"], folder, suite))


def rent(name, laptop):
    """The user `free` needs no password for sudo, and `asked` does."""
    host, = new_hosts(name)
    call("sh", "-c", 'tar -C "$0" -c etc usr | tar -C "$1" -x --keep-directory-symlink --skip-old-files', sshd_and_sudo(), host.root)
    host.write("/etc/ssh/authorized", laptop.run("cat .ssh/id_ed25519.pub"))
    host.write("/etc/ssh/sshd_config", "AuthorizedKeysFile /etc/ssh/authorized\nStrictModes no\n")
    host.write("/etc/sudoers.d/users", "free ALL=(ALL) NOPASSWD: ALL\nasked ALL=(ALL) ALL\n")
    host.run("rm muster.deb; for user in sshd free asked; do useradd -m -p '*' $user; done; chpasswd; mkdir /run/sshd\n"
             "ssh-keygen -q -N '' -t ed25519 -f /etc/ssh/ssh_host_ed25519_key; systemd-run -p Type=notify /usr/sbin/sshd -D", text=f"asked:{SUDO_PASSWORD}\n")
    return host


def trust(laptop, *hosts):
    laptop.run(f"ssh-keyscan {' '.join(map(str, hosts))} >>.ssh/known_hosts")


def make_laptop():
    laptop, = machines.boot("laptop")
    call("dpkg-deb", "--extract", PACKAGE, "/run/unpacked")
    laptop.copy("/run/unpacked/usr/bin/muster", "/usr/local/bin/muster")
    laptop.copy(released_package(), "muster.deb")
    laptop.copy(PACKAGE, "new.deb")
    laptop.write(".ssh/config", "Host first\n HostName host1\n User root\nHost *\n BatchMode yes\n")
    laptop.run("ssh-keygen -q -N '' -t ed25519 -f .ssh/id_ed25519")
    return laptop


def type_in(laptop, command, status=0, says=""):
    code, output = laptop.attempt(command, 1200)
    print(f"$ {command}\n{output}", flush=True)
    check(code == status and says in output, f"the command exits with {status}, and says '{says}'", code)
    return output


def version_on(host):
    return host.attempt("dpkg-query -W -f '${Version}' muster 2>/dev/null")[1]


def command_lines():
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            yield int(path.parent.name), path.read_text(errors="replace").replace("\0", " ")


def running(prefix):
    return {pid for pid, line in command_lines() if line.startswith(prefix)}


@contextlib.contextmanager
def repeated(look):
    """Yields the list of the results."""
    def repeat():
        while not is_over.wait(0.1):
            results.append(look())
    results, is_over = [], threading.Event()
    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield results
    finally:
        is_over.set()
        thread.join()


def visit(host):
    try:
        return cluster.request(9000, "GET", "/", host=host.address)[0]
    except OSError as error:
        return repr(error)


def refusals_change_nothing(laptop, hosts):
    trust(laptop, *hosts[:2])
    type_in(laptop, f"muster setup {THREE}", 3, "Host key verification failed")
    trust(laptop, hosts[2])
    type_in(laptop, "muster setup first 'host2;reboot'", 2)
    type_in(laptop, "muster setup first root@host1", 1, "hostname of its own")
    type_in(laptop, "muster setup first asked@host2", 1, "sudo needs a password")
    type_in(laptop, "muster setup first --package=.ssh/config", 1, "not a Debian package")
    hosts[2].run("nft 'table ip wall { chain input { type filter hook input priority -1; tcp dport 3888 drop; }; }'")
    type_in(laptop, f"muster setup {THREE}", 1, "port 3888 of 10.0.0.3")
    hosts[2].run("nft delete table ip wall")
    check(not any(version_on(host) or host.path("/etc/muster").exists() for host in hosts), "no host has changed")


def interrupt(laptop, command, victims):
    """Kill the client and its connections, and the remote command that begins with `victims`."""
    with laptop.start(command, stdin=subprocess.DEVNULL) as process:
        wait(lambda: running(victims) or process.poll() is not None, f"`{victims}` runs", 600, every=0.02)
        check(process.poll() is None, "the command still runs")
        for pid in running(victims) | running("muster setup") | running("ssh:"):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def an_old_plugin_on_one_host_stops_the_whole_upgrade(laptop, hosts):
    old, flags = version_on(hosts[0]), "/etc/muster/agent.conf"
    call("cc", "-shared", "-fPIC", f"-I{ROOT}/core/include", "-DX_MINOR=12", '-DX_NAME="old"', "-Wl,--defsym=mu_fail=0",  # it is only listed
         "-o", "/run/api_old.so", ROOT / "tests/unit/runtime/plugins/broken.c")
    hosts[-1].run(f"mkdir /opt/plugins; printf 'plugin_dir=/opt/plugins\\napi=muster,old\\n' >>{flags}")
    hosts[-1].copy("/run/api_old.so", "/opt/plugins/api_old.so")
    check("/opt/plugins/api_old.so" in type_in(laptop, "muster upgrade new.deb", 1, "No host was changed"), "the command names the plugin")
    check(all(version_on(host) == old for host in hosts), "no host has changed")
    hosts[-1].run(f"sed -i '$d' {flags}")  # the file stays, but nothing loads it


def upgrade(laptop, hosts):
    an_old_plugin_on_one_host_stops_the_whole_upgrade(laptop, hosts)
    old, leading = version_on(hosts[0]), leader(laptop)
    for host in hosts:
        host.write("/etc/apt/apt.conf.d/break", 'DPkg::Post-Invoke {"systemctl stop muster-agent";};\n')
    type_in(laptop, "muster upgrade new.deb --timeout=5s", 1, "has stopped at")
    changed = [host for host in hosts if version_on(host) != old]
    check(len(changed) == 1 and changed[0].name != leading.name, "only one standby has the new package", changed)
    type_in(laptop, "muster upgrade new.deb", 1, "No host was changed")
    for host in hosts:
        host.run("rm /etc/apt/apt.conf.d/break; systemctl start muster-agent")
    wait(lambda: (ask(laptop, "status") or {}).get("problems") == [], "the cluster recovers", 120, every=1)
    type_in(laptop, "muster upgrade new.deb", says="All hosts run the new package")
    check(old not in map(version_on, hosts) and laptop.run("ls .config/muster/*.backup"), "all hosts are upgraded, after a backup")
    type_in(laptop, "muster upgrade muster.deb", 1, "Downgrade with apt")


def add_host_with_sudo_password(laptop):
    ours, theirs = pty.openpty()
    with repeated(lambda: {line for _, line in command_lines()}) as seen, \
            laptop.start(f"muster setup {THREE} asked@host4 --package=new.deb", stdin=theirs, stderr=subprocess.PIPE) as process:
        said = ""
        while not said.endswith("(not shown): ") and (letter := process.stderr.read(1)):
            said += letter
        os.write(ours, f"{SUDO_PASSWORD}\n".encode())
        print(said, process.stderr.read(), flush=True)
    check(process.returncode == 0 and len(ask(laptop, "node list")["nodes"]) == 4, "the host joins")
    lines, password = set().union(*seen), json.loads(laptop.run("cat .config/muster/client.json"))["password"]
    joins = [line for line in lines if line.startswith("muster agent join")]
    check(joins and all(line.endswith(" - ") for line in joins) and not any(SUDO_PASSWORD in line or password in line for line in lines), "no command line has a secret", joins)


@with_hosts
def hosts_become_a_cluster_and_are_upgraded():
    laptop = make_laptop()
    hosts = [rent(f"host{number}", laptop) for number in (1, 2, 3)]
    with step("refusals"):
        refusals_change_nothing(laptop, hosts)
    with step("a setup with interruptions"):
        for victims in "muster init", "muster master join":
            interrupt(laptop, f"muster setup {THREE}", victims)
        type_in(laptop, f"muster setup {THREE}", says="1 of its masters may fail")
        check(len(voters(laptop)) == 3, "the laptop is logged in to three voting masters")
    laptop.run("muster app create -", text=json.dumps(WEB))
    wait(lambda: set(map(visit, hosts)) == {200}, "all gateways serve")
    tasks = {task["id"] for task in ask(laptop, "task list")["tasks"]}
    check(len(tasks) == 3, "three tasks run", tasks)
    with step("an upgrade, and one more host"), repeated(lambda: set(map(visit, hosts))) as statuses:
        upgrade(laptop, hosts)
        trust(laptop, rent("host4", laptop))
        add_host_with_sudo_password(laptop)
    print(f"NUMBER requests: {3 * len(statuses)}")
    check(set().union(*statuses) == {200}, "no request fails", set().union(*statuses))
    check(tasks == {task["id"] for task in ask(laptop, "task list")["tasks"]}, "no task restarts")
    with step("a second cluster of one host"):
        trust(laptop, rent("host5", laptop))
        type_in(laptop, "muster setup root@host5 root@host3", 1, "belongs to another cluster")
        type_in(laptop, "muster setup root@host5 --package=new.deb", says="With three hosts")
        type_in(laptop, "muster setup first root@host5", 1, "belongs to another cluster")
        type_in(laptop, "muster upgrade new.deb first", 1, "does not belong to the cluster")


@with_hosts
def hosts_without_docker_become_native():
    laptop = make_laptop()
    hosts = [rent(f"host{number}", laptop) for number in (1, 2)]
    trust(laptop, *hosts)
    for host in hosts:
        host.run("dpkg --purge docker.io")
    setup = "muster setup first --containerizers=native"
    interrupt(laptop, f"{setup} --package=new.deb", "apt-get --quiet --yes --no-remove -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold --no-upgrade")
    type_in(laptop, "muster setup first --package=new.deb", says="With three hosts")
    type_in(laptop, f"{setup} root@host2 --package=new.deb", says="keeps its runtime")
    type_in(laptop, "muster setup first root@host2 --containerizers=docker", says="keeps its runtime")
    for host in hosts:
        check("--containerizers=native" in host.run("pgrep -af '[m]uster agent'") and host.attempt("command -v docker")[0] != 0, f"{host} is native")
    problems = ask(laptop, "status")["problems"]
    check(len(problems) == 1 and "is a spare" in problems[0], "only a third master is missing", problems)


@with_hosts
def the_laptop_deploys_behind_nat_while_the_first_host_is_off():
    laptop = make_laptop()
    hosts = [rent(f"host{number}", laptop) for number in (1, 2, 3)]
    laptop.write(".ssh/config", "Host *\n BatchMode yes\n StrictHostKeyChecking accept-new\n")
    laptop.run("nft -f -", text=CLOUD)
    setup = "muster setup " + " ".join(f"root@{address}" for address in PUBLIC)
    with step("a setup, and an upgrade"):
        said = type_in(laptop, setup, says="1 of its masters may fail") + type_in(laptop, "muster upgrade new.deb", says="All hosts run the new package")
        check("does not reach" not in said, "the laptop reaches every master", said)
    said = type_in(laptop, "muster token create ci --role=deployer --apps=/web --ports=9000")
    token, urls = re.search(r"^mu_\w+$", said, re.M)[0], re.search(r"MUSTER_URL +(.*)", said)[1]
    check(set(urls.split(",")) == {f"https://{address}:5050" for address in PUBLIC}, "a pipeline gets the public addresses", urls)
    with step("a removed host that runs again is no success of setup"):
        # A removed agent exits and starts again. One that is frozen is always active for systemd.
        hosts[2].run("systemctl kill --kill-whom=main --signal=STOP muster-agent")
        wait(lambda: "host3" not in laptop.run("muster node list | grep active"), "the agent is away", 120, every=1)
        type_in(laptop, "muster node remove host3 --force")
        type_in(laptop, setup, status=1, says="lists no agent on root@" + PUBLIC[2])
        hosts[2].run("systemctl stop muster-agent; rm /var/lib/muster/agent/meta/agent.journal")
        hosts[2].run(re.search(r"muster agent join .*", hosts[0].run("muster agent token host3"))[0])
        type_in(laptop, setup, says="1 of its masters may fail")
    with step("the first host is off"):
        hosts[0].destroy()
        wait(lambda: (ask(hosts[1], "status") or {}).get("leader", {}).get("hostname") in ("host2", "host3"), "another master leads", 180, every=1)
        laptop.run("muster app create -", text=json.dumps(WEB))
        wait(lambda: set(map(visit, hosts[1:])) == {200}, "the other gateways serve the new app")
        laptop.run(f"MUSTER_CA=$(ls ~/.config/muster/*.pem) MUSTER_URL={urls} MUSTER_TOKEN={token} XDG_CONFIG_HOME=/tmp muster app scale web 2")


if __name__ == "__main__":
    machines.isolate(sshd_and_sudo, released_package)
    provide_package()
    cluster.main(hosts_become_a_cluster_and_are_upgraded, hosts_without_docker_become_native, the_laptop_deploys_behind_nat_while_the_first_host_is_off)
