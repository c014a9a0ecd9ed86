#!/usr/bin/env python3
"""Follow the worked example of the plugin guide: build the election on etcd against an installed Muster, test it, and run a cluster on it.

Usage: as oot.py
"""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

from oot import BUILD, SOURCE, expect, guide, install, shell

sys.path.append(str(SOURCE / "tests/integration"))
os.environ["MUSTER_TEST_BINARY"] = f"{BUILD}/muster"
from cluster import free_ports, request, wait  # noqa: E402


@contextlib.contextmanager
def running(log, env, *command):
    with log.open("w") as out, subprocess.Popen(command, stdout=out, stderr=out, env=env) as process:
        try:
            yield process
        except BaseException:
            print(f"--- {log.name}\n{log.read_text()[-3000:]}")
            raise
        finally:
            process.kill()


def answer(port, method, path, body=None):
    try:
        status, _, value = request(port, method, path, body)
    except OSError:
        return {}
    return value if status in (200, 201) else {}


def check_contract(tmp, env):
    for command in guide("cp ", "election_etcd"), guide("cc ", "election_etcd"):
        result = shell(command, tmp, env)
        expect(result == (0, ""), f"{command} works without a warning", result)
    status, output = shell(guide("muster-contract ", "election_etcd"), tmp, env)
    expect(status == 0 and len(re.findall(r"OK \] contest_", output)) == 3, "the plugin passes the contract, with its contests", output)
    status, output = shell("muster master --plugin_dir=. --election=etcd --work_dir=refused --port=x", tmp, env)
    expect(status == 1 and all(text in output for text in ("needs --etcd_servers", "needs --quorum", "--port")), "all mistakes come together", output)
    status, output = shell("muster-contract election_etcd.so", tmp, env)
    expect(status == 2 and "needs --etcd_servers" in output, "the contract checks the flags too", output)


def check_cluster(tmp, env, etcd, stack):
    """An app outlives a silent etcd and the death of the leader. Nobody listens at the first of the servers."""
    closed, *ports = free_ports(7)
    app_ports = dict(zip(ports[:3], ports[3:]))

    def start(name, role, *flags):
        return stack.enter_context(running(
            tmp / f"{name}.log", env, "muster", role, f"--plugin_dir={tmp}", "--election=etcd", f"--etcd_servers=http://127.0.0.1:{closed},{env['ETCD']}",
            "--etcd_lease=3secs", "--ip=127.0.0.1", f"--work_dir={tmp}/{name}", *flags))
    peers = ",".join(f"127.0.0.1:{port}" for port in app_ports)
    masters = {port: start(port, "master", f"--port={port}", f"--marathon_port={app_ports[port]}", "--quorum=2", f"--log_peers={peers}") for port in app_ports}
    start("agent", "agent", "--port=0", "--containerizers=mesos", "--launcher=posix")

    def leader():
        return next((port for port in masters if answer(port, "GET", "/metrics/snapshot").get("master/elected")), None)

    def ask_leader(*args):
        port = leader()
        return answer(app_ports[port], *args) if port else {}

    def wait_agent():
        wait(lambda: any(answer(port, "GET", "/metrics/snapshot").get("master/slaves_active") for port in masters), "the agent finds the leader")
    wait_agent()
    wait(lambda: ask_leader("PUT", "/v2/apps/kept?force=true", {"cmd": "true", "instances": 0}), "the leader stores an app")
    etcd.send_signal(signal.SIGSTOP)
    wait(lambda: leader() is None, "the leader steps down while etcd is silent")
    etcd.send_signal(signal.SIGCONT)
    masters.pop(wait(leader, "a master leads again")).kill()
    wait(lambda: ask_leader("GET", "/v2/apps/kept"), "the next leader has the app")
    wait_agent()
    for master in masters.values():
        master.terminate()
        expect(master.wait(60) == 0, "a master stops in order", master.returncode)


def main():
    if shutil.which("etcd") is None:
        print("the package etcd-server is missing")
        return 77
    with tempfile.TemporaryDirectory(prefix="muster-etcd-") as tmp, contextlib.ExitStack() as stack:
        tmp = pathlib.Path(tmp)
        port, peer_port = free_ports(2)
        url, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{peer_port}"
        env = dict(install(tmp / "dest"), ETCD=url)
        etcd = stack.enter_context(running(
            tmp / "etcd.log", env, "etcd", f"--data-dir={tmp}/data", f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
            f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"))
        wait(lambda: answer(port, "GET", "/health"), "etcd answers")
        check_contract(tmp, env)
        check_cluster(tmp, env, etcd, stack)
    return 0


if __name__ == "__main__":
    sys.exit(main())
