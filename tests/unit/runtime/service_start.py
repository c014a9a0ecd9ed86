#!/usr/bin/env python3
"""Tests scripts/debian/start, which turns the configuration files of a host into flags.

Usage: service_start.py PATH_OF_THE_START_SCRIPT
"""
import os
import pathlib
import subprocess
import sys
import tempfile

START = sys.argv[1]
SHOW = """#!/bin/sh
printf '%s\\n' "$@"
env | grep -E '^(MESOS_|MARATHON_|MUSTER_DOCKER|MUSTER_SECRETS|MUSTER_REQUIRE|MUSTER_OPEN)' | sort
cat "$MUSTER_CONFIG_ROOT/slept" 2>/dev/null
ulimit -n
"""
# The host's interfaces and addresses are files. The address in `late` arrives during the first sleep.
MOCKS = {"show": SHOW,
         "ip": '#!/bin/sh\nfor last; do :; done\ncat "$MUSTER_CONFIG_ROOT/$last"\n',
         "sleep": '#!/bin/sh\ncd "$MUSTER_CONFIG_ROOT"\necho slept >>slept\n[ ! -f late ] || cat late >>address\n'}


def flags(files, role, *more, warning=""):
    """The command line and the variables that muster gets, if a host has these files."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            path = pathlib.Path(root, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(text if isinstance(text, bytes) else text.encode())
        program = pathlib.Path(root, "show")
        for name, text in MOCKS.items():
            pathlib.Path(root, name).write_text(text)
            pathlib.Path(root, name).chmod(0o755)
        environment = {"PATH": f"{root}:{os.environ['PATH']}", "MUSTER_CONFIG_ROOT": root, "MUSTER_PROGRAM": str(program)}
        done = subprocess.run(["bash", START, role, *more], env=environment, capture_output=True, text=True, check=True)
        assert warning in done.stderr if warning else done.stderr == "", done.stderr
        return done.stdout.replace(root, "").splitlines()


def check(what, got, wanted, missing=()):
    absent = [line for line in wanted if line not in got]
    unwanted = [line for line in got if any(line.startswith(m) for m in missing)]
    assert not absent and not unwanted, f"{what}: {absent} are missing, {unwanted} are unexpected in {got}"


def check_late_addresses():
    alone = {"link": "lo UNKNOWN\ndocker0 UP\nveth1@if2 UP\n", "address": "lo UNKNOWN 127.0.0.1/8\ndocker0 UP 172.17.0.1/16\n", "run/other": ""}
    closed = {**alone, "link": alone["link"] + "eth0 DOWN\n"}
    booting = {**closed, "etc/default/muster": "MUSTER_OPEN_CLUSTER=true"}
    for what, files, more, sleeps in (("only loopback", alone, ["--open_cluster"], 0),
                                      ("no passwords", closed, [], 0),
                                      ("a closed host", {**closed, "etc/default/muster": "MUSTER_OPEN_CLUSTER=false"}, [], 0),
                                      ("passwords", {**closed, "etc/muster/master.conf": "credentials=/c", "late": "eth0 UP 10.0.0.1/24\n"}, [], 1),
                                      ("an address", {**booting, "address": "eth0 UP 10.0.0.1/24\n"}, [], 0),
                                      ("a late address", {**booting, "late": "eth0 UP 10.0.0.1/24\n"}, [], 1),
                                      ("no carrier", {**booting, "address": "eth0 DOWN 10.0.0.1/24\n"}, [], 60),
                                      ("a second start", {**booting, "run/muster-no-address": ""}, [], 0),
                                      ("a flag", {**booting, "etc/muster/master.conf": "ip=127.0.0.1"}, [], 0),
                                      ("a variable", {**booting, "etc/default/mesos": "MESOS_IP=127.0.0.1"}, [], 0),
                                      ("an argument", booting, ["--advertise_ip=fd00::1"], 0)):
        got = flags(files, "master", *more, warning="waits up to a minute" if sleeps else "")
        assert got.count("slept") == sleeps, f"{what}: {got}"


def main():
    check_late_addresses()
    got = flags({}, "master")
    check("a fresh host's master", got, ["master", "--work_dir=/var/lib/muster/master", "MUSTER_SECRETS_KEY=/etc/muster/secure/secrets.key"], ["--zk", "--ip"])
    check("a master with --secure_dir", flags({"etc/muster/master.conf": "secure_dir=/s"}, "master"), ["--secure_dir=/s"], ["MUSTER_SECRETS"])
    check("an open cluster with secrets", flags({"etc/muster/secure/secrets.key": ""}, "master"), [], ["MUSTER_REQUIRE"])
    check("a secure host", flags({"etc/muster/secure/host.pem": "", "etc/muster/agent.conf": "require_security=false"}, "agent"),
          ["MUSTER_REQUIRE_SECURITY=true", "--require_security=false"])
    got = flags({}, "agent", "--port=1")
    check("a fresh host's agent", got, ["agent", "--work_dir=/var/lib/muster/agent", "--master=127.0.0.1:5050", "--port=1"])

    mesosphere = {
        "etc/mesos/zk": "zk://user:secret@zk1:2181/mesos\n",
        "etc/default/mesos": "LOGS=/var/log/mesos\nULIMIT='-n 100'\n",
        "etc/default/mesos-master": "PORT=5055\n",
        "etc/default/mesos-slave": "MESOS_EXECUTOR_REGISTRATION_TIMEOUT=5mins\n",
        "etc/mesos-master/quorum": "2",
        "etc/mesos-master/work_dir": "/var/lib/mesos",
        "etc/mesos-master/?no-logger": "",
        "etc/mesos-master/port.dpkg-dist": "1",
        "etc/mesos-slave/containerizers": "docker,mesos",
        "etc/mesos-slave/?no-switch_user": "",
        "etc/mesos-slave/?strict": "",
        "etc/mesos-slave/attributes/rack": "north-west\n",
        "etc/mesos-slave/attributes/level": "10",
        "etc/mesos-slave/resources/cpus": "3",
        "etc/marathon/conf/http_port": "8081",
        "etc/marathon/conf/?disable_ha": "",
        "etc/default/marathon": "MARATHON_TASK_LAUNCH_TIMEOUT=60000\n",
    }
    beside = {**mesosphere, "usr/lib/muster/beside-mesos": ""}
    foreign = ["--zk", "--port", "--log_dir", "--attributes", "--resources", "--master=file", "MESOS_", "MARATHON_http", "MARATHON_ZK"]
    check("a master beside Mesos", flags(beside, "master"), ["--work_dir=/var/lib/muster/master"], foreign)
    check("an agent beside Mesos", flags(beside, "agent"), ["--work_dir=/var/lib/muster/agent", "MUSTER_DOCKER_NAME_PREFIX=muster-"], foreign)
    check("a scheduler beside Marathon", flags(beside, "scheduler"), ["MARATHON_MESOS_USER=root"], foreign)
    for files in mesosphere, beside:
        for role in "master", "agent", "scheduler":
            check(f"an open {role}", flags({**files, "etc/default/muster": "MUSTER_OPEN_CLUSTER=true\n"}, role), ["MUSTER_OPEN_CLUSTER=true"])

    got = flags(mesosphere, "master")
    check("Mesosphere's master", got, [
        "--zk=file:///etc/mesos/zk", "--port=5055", "--quorum=file:///etc/mesos-master/quorum", "--work_dir=file:///etc/mesos-master/work_dir",
        "--log_dir=/var/log/mesos", "100", "MARATHON_http_port=file:///etc/marathon/conf/http_port", "MARATHON_ha=false",
        "MARATHON_TASK_LAUNCH_TIMEOUT=60000"], ["--logger", "--no-logger", "--port.dpkg-dist", "--attributes", "zk://user"])
    got = flags(mesosphere, "agent")
    check("Mesosphere's agent", got, [
        "--master=file:///etc/mesos/zk", "--containerizers=file:///etc/mesos-slave/containerizers", "--switch_user=false", "--strict=true",
        "--attributes=level:10;rack:north-west", "--resources=cpus:3", "MESOS_EXECUTOR_REGISTRATION_TIMEOUT=5mins"], ["--port", "MARATHON_", "--quorum"])

    got = flags(mesosphere, "scheduler")
    check("the scheduler in the place of Mesosphere's Marathon", got, [
        "scheduler", "--master=file:///etc/mesos/zk", "MARATHON_ZK=zk://user:secret@zk1:2181/muster-apps", "MARATHON_MESOS_USER=root",
        "MARATHON_http_port=file:///etc/marathon/conf/http_port"], ["--zk", "--port", "--quorum"])
    got = flags({**mesosphere, "etc/marathon/conf/zk": "zk://zk9/apps", "etc/marathon/conf/mesos_user": "web"}, "scheduler")
    check("Marathon's own files win", got, ["MARATHON_zk=file:///etc/marathon/conf/zk", "MARATHON_mesos_user=file:///etc/marathon/conf/mesos_user"],
          ["MARATHON_ZK", "MARATHON_MESOS_USER"])

    own = {**mesosphere, "etc/muster/zk": "zk://zk2/muster", "etc/muster/agent.conf": "# a comment\r\n\n port = 5099\nresources=cpus:1;mem:10\nquiet"}
    got = flags(own, "agent")
    check("Muster's own files win", got, ["--master=file:///etc/muster/zk", "--port=5099", "--resources=cpus:1;mem:10", "--quiet=true"])

    for line, meant in (("a=b  # not root", "a=b"), ("a=b\t#c", "a=b"), ("a=b# c", "a=b"), ("a=b #", "a=b"), ("a= # none", "a="), ('a="b"', "a=b"),
                        ("a = 'b c' # d \"e\"", "a=b c"), ('a="b # c"', "a=b # c"), ("a=Team #1", "a=Team #1"), ("a=u:p#q", "a=u:p#q"), ("a=u:p#", "a=u:p#"),
                        ("a=#p", "a=#p"), ("a=b=c", "a=b=c"), ('a={"b": "c # d"} # e', 'a={"b": "c # d"}'), ("a=p:[1-2] # [3]", "a=p:[1-2]"),
                        ("a # b=c", "a=true"), ("--a", "a=true"), ("no-a_b", "a_b=false"), ("--disable_a # b", "a=false"), ("a=$HOME *", "a=$HOME *")):
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            check(f"{line!r} in {encoding}", flags({"etc/muster/master.conf": f"{line}\r\n".encode(encoding)}, "master"), [f"--{meant}"])
    check("a flag that is set twice", flags({"etc/muster/master.conf": "port=1\nport=2"}, "master", warning="'port' is set twice"), ["--port=2"])

    try:
        got = flags({"etc/muster/master.conf": "port=1\n".encode("utf-16") + b"\x00\xdc" + "acls=x\n".encode("utf-16-le")}, "master", warning="iconv")
        raise AssertionError(f"a master starts with half of a damaged file: {got}")
    except subprocess.CalledProcessError as refusal:
        assert "master.conf: cannot be read to its end" in refusal.stderr and refusal.stdout == "", refusal.stderr

    settings = "etc/muster/secure/masters/settings"
    roster = {settings: "id=2\nepoch=0\nseat=spare\naddress=fd00::2\nquorum=2\n"}
    check("a master of a roster", flags(roster, "master"),
          ["--zk=file:///etc/muster/secure/masters/zk", "--registry=replicated_log", "--quorum=2", "--advertise_ip=fd00::2"])
    check("the agent beside it", flags(roster, "agent"), ["--master=127.0.0.1:5050"], ["--zk", "--quorum", "--advertise_ip"])
    check("flags beside a roster", flags({**roster, "etc/muster/master.conf": "quorum=1\nip=10.0.0.1"}, "master", warning="overrides the flag 'quorum'"),
          ["--quorum=2"], ["--advertise_ip"])
    check("a path in a roster", flags({settings: "quorum=file:///x\naddress=/x\n"}, "master"), ["--quorum=", "--advertise_ip="])
    try:
        raise AssertionError(f"a removed master starts: {flags({settings: 'seat=removed'}, 'master')}")
    except subprocess.CalledProcessError as refusal:
        assert refusal.returncode == 78 and "was removed" in refusal.stderr, refusal.stderr

    wrong = subprocess.run(["bash", START], capture_output=True, text=True, check=False)
    assert wrong.returncode == 2 and "usage" in wrong.stderr


if __name__ == "__main__":
    main()
