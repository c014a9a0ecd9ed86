"""The Go client for Mesos' v1 API, from Debian's golang-github-mesos-mesos-go-dev, against a real cluster. It speaks protobuf."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from cluster import Cluster, check

GOPATH = "/usr/share/gocode"


def main():
    if not shutil.which("go") or not os.path.isdir(f"{GOPATH}/src/github.com/mesos/mesos-go"):
        print("skipped: golang-go or golang-github-mesos-mesos-go-dev is missing")
        sys.exit(1 if "go" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    source = pathlib.Path(__file__).parent / "go_scheduler" / "main.go"
    with tempfile.TemporaryDirectory(prefix="muster-go-") as place:
        program = f"{place}/scheduler"
        subprocess.run(["go", "build", "-o", program, source], check=True,
                       env={**os.environ, "GOPATH": GOPATH, "GO111MODULE": "off"})
        with Cluster(docker=False) as c:
            done = subprocess.run([program, f"127.0.0.1:{c.port}"], capture_output=True, text=True, timeout=300)
            check(done.returncode == 0 and done.stdout.endswith("ok\n"), "the scheduler works", done.stdout, done.stderr)
            check("TASK_RUNNING" in done.stdout, "the Go scheduler's task has run", done.stdout)
    print("ok")


if __name__ == "__main__":
    main()
