"""Hosts that have Muster's package and a stand-in for systemd: the script `systemctl` in this folder, which starts the real daemons.

Each host has a folder that stands for /, a name, and a network of its own. The hosts reach only each other, and cannot resolve each other's names.
Use this module under with-own-network, which ends all processes with the test."""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import cluster
from cluster import check

HERE = pathlib.Path(__file__).resolve().parent
UNITS = ["muster-agent", "muster-master", "muster-zookeeper"]


class Network:
    """A network namespace, which lives as long as its process."""

    def __init__(self):
        self.holder = subprocess.Popen(["unshare", "--net", "--uts", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        if not self.holder.stdout.readline():
            sys.exit(77)  # no root
        self.prefix = ["nsenter", f"--target={self.holder.pid}", "--net", "--uts"]

    def set_up(self, commands):
        subprocess.run([*self.prefix, "sh", "-ec", commands], check=True)

    def close(self):
        self.holder.communicate()


class Host(Network):
    def __init__(self, site, name, number):
        super().__init__()
        self.name, self.ip = name, f"10.78.0.{number}"
        self.root = site.dir / f"{name}-{len(site.hosts)}"
        self.config, self.secure = self.root / "etc/muster", self.root / "etc/muster/secure"
        self.link = f"v{len(site.hosts)}"
        site.set_up(f"ip link add {self.link} type veth peer name eth0 netns {self.holder.pid}; ip link set {self.link} master br0 up")
        self.set_up(f"hostname {name}; ip link set lo up; ip link set eth0 address 02:00:00:00:00:{number:02x} up; ip addr add {self.ip}/24 dev eth0")
        for folder in "run", "bin", "etc/muster", "usr/lib/muster", "usr/share":
            (self.root / folder).mkdir(parents=True)
        for script in "start", "zookeeper":
            (self.root / "usr/lib/muster" / script).symlink_to(HERE.parents[1] / "scripts/debian" / script)
        (self.root / "usr/share/java").symlink_to("/usr/share/java")
        (self.root / "bin/systemctl").symlink_to(HERE / "systemctl")
        # The daemons would read the variables of the package's scripts as flags.
        (self.root / "bin/daemon").write_text(f'#!/bin/sh\nunset MUSTER_CONFIG_ROOT MUSTER_PROGRAM MUSTER_ZOOKEEPER_USER\nexec "{cluster.MUSTER}" "$@"\n')
        (self.root / "bin/daemon").chmod(0o755)
        (self.config / "master.conf").write_text(f"work_dir={self.root}/master\n")
        (self.config / "agent.conf").write_text(f"work_dir={self.root}/agent\ncontainerizers=mesos\ncgroups_root={site.dir.name}-{self.root.name}\n"
                                                "resources=cpus:2;mem:512;disk:1000\nservices=false\ngateway=false\n")
        self.env = {"PATH": f"{self.root}/bin:{pathlib.Path(cluster.MUSTER).parent}:{os.environ['PATH']}", "XDG_CONFIG_HOME": str(self.root / "etc"),
                    "MUSTER_CONFIG_ROOT": str(self.root), "MUSTER_PROGRAM": str(self.root / "bin/daemon"), "MUSTER_ZOOKEEPER_USER": "nobody",
                    **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}

    def run(self, line, code=0, **variables):
        """Run a line of the shell, and return all that it prints. With code=None, any exit status is right."""
        done = subprocess.run([*self.prefix, "bash", "-ec", line], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=240, env={**self.env, **variables}, check=False)
        check(code in (None, done.returncode), f"'{line}' on {self.name} ends with {code}", done.returncode, done.stdout)
        return done.stdout

    def ask(self, command):
        return json.loads(self.run(f"muster {command} --json 2>/dev/null"))

    def pid(self, unit):
        return int(self.run(f"systemctl show --value -p MainPID {unit}"))

    def enabled(self):
        return sorted(path.stem for path in self.root.glob("run/*.enabled"))

    def stop(self):
        for unit in UNITS:
            self.run(f"systemctl stop {unit}")


class Site(Network):
    def __init__(self):
        super().__init__()
        self.dir, self.hosts = pathlib.Path(tempfile.mkdtemp(prefix="muster-site-")), []
        self.dir.chmod(0o755)  # for ZooKeeper's user
        self.set_up("ip link add br0 type bridge; ip link set br0 up")

    def add(self, name, number):
        self.hosts.append(Host(self, name, number))
        return self.hosts[-1]

    def destroy(self, host):
        """The host is gone for good, and another one may get its address."""
        self.set_up(f"ip link delete {host.link}")
        host.stop()


@contextlib.contextmanager
def site():
    s = Site()
    try:
        yield s
    except BaseException:
        for log in sorted(s.dir.glob("*/run/*.log")):
            print(f"--- the end of {log}", *log.read_text(errors="replace").splitlines()[-25:], sep="\n")
        raise
    finally:
        for host in s.hosts:
            host.stop()
            host.close()
        s.close()
        cluster.kill(cluster.processes_with(str(s.dir)))
        cluster.remove_cgroups(s.dir.name)
        shutil.rmtree(s.dir, ignore_errors=True)
