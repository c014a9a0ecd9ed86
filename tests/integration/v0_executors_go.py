"""The v0 executor driver for Go, from Debian's golang-github-mesos-mesos-go-dev, on a real agent."""
import os
import shutil
import subprocess
import sys
import tempfile

import cluster
from cluster import check, wait
from v0_executor_kit import HERE, stage

GOPATH = "/usr/share/gocode"


def converse(s, program):
    command = f"exec {program} -logtostderr"
    s.launch("a", "b", command=command)
    for name in "ab":
        s.history(name, "TASK_RUNNING")
    wait(lambda: "registered: for the executor, test, 127.0.0.1" in s.file("x", "stdout"), "the executor gets its data, its framework's name and the agent's host")
    s.tell(b"finish a")
    check(s.heard() == b"finish a", "the message comes back")
    # This driver gives up after two failed requests, and the test makes one fail on purpose below. So the request that carried the echo must not fail too. Once
    # the agent answers /health, it has also answered
    # that request and may be killed.
    cluster.request(s.cluster.agent_port, "GET", "/health")
    s.agent.kill()
    sandbox, = cluster.paths(s.cluster.dir, "agent/slaves/*/frameworks/*/executors/x/runs/*-*")
    (sandbox / "go-on").touch()
    wait(lambda: "disconnected" in s.file("x", "stdout"), "the driver has tried to send the end of the task")
    s.start_agent()
    s.history("a", "TASK_RUNNING", "TASK_FINISHED")
    s.launch("c", command=command)
    s.history("c", "TASK_RUNNING")
    s.kill("b")
    s.history("b", "TASK_RUNNING", "TASK_KILLED")
    s.scheduler.call("TEARDOWN")
    wait(lambda: "shutdown" in s.file("x", "stdout"), "the executor is asked to end")


def main():
    if not shutil.which("go") or not os.path.isdir(f"{GOPATH}/src/github.com/mesos/mesos-go"):
        print("skipped: golang-go or golang-github-mesos-mesos-go-dev is missing")
        sys.exit(1 if "go" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    with tempfile.TemporaryDirectory(prefix="muster-go-") as place:
        program, credentials = f"{place}/executor", f"{place}/credentials"
        subprocess.run(["go", "build", "-o", program, HERE / "go_executor" / "main.go"], check=True, env={**os.environ, "GOPATH": GOPATH, "GO111MODULE": "off"})
        with open(os.open(credentials, os.O_WRONLY | os.O_CREAT, 0o600), "w") as out:
            out.write("ann secret\n")
        for flags in ([], [f"--http_credentials={credentials}", "--authenticate_http_readwrite", "--no-authenticate_http_readonly"]):
            with stage(*flags) as s:
                converse(s, program)
    print("ok")


if __name__ == "__main__":
    main()
