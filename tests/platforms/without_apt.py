"""The README's two commands and scripts/package, typed on a system that has only bash, BusyBox and Docker's client. Run it with --download, and then under with-dockerd.

The base image has all packages already, because the test has no network."""
import contextlib
import hashlib
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

from platform_kit import machines
import cluster
from cluster import check, wait
from machines import ROOT, call

PROJECT = """services:
  web:
    build: .
    command: [/bin/busybox, sh, -c, "echo start >> /data/index.html; exec /bin/busybox httpd -f -p 80 -h /data"]
    init: true
    restart: unless-stopped
    ports: ["8080:80"]
    volumes: ["data:/data"]
volumes: {data: {}}
"""


def base_archive():
    script = ROOT / "scripts/install-packages"
    return machines.cached(f"container-{hashlib.sha256(script.read_bytes()).hexdigest()[:8]}.tar", lambda path: call(
        "unshare", "--mount", "mmdebstrap", "--variant=apt", f"--customize-hook=upload {script} /tmp/install",
        '--customize-hook=chroot "$1" bash /tmp/install container build traffic docker first package', "bookworm", path, machines.mirror()))


class Laptop:
    """The engine resolves the paths of mounts, so the home directory has the same path inside and outside of the root."""

    def __init__(self, directory):
        self.root, self.home = directory / "root", directory / "my home"
        self.checkout = self.home / "muster"
        (self.root / "usr/bin").mkdir(parents=True)
        (self.root / "tmp").mkdir()
        programs = ["/usr/bin/bash", "/usr/bin/cksum", "/usr/bin/docker"]
        call("cp", "--parents", *programs, *set(re.findall(r"(/\S+) \(0x", call("ldd", *programs))), self.root)
        shutil.copy(shutil.which("busybox"), self.root / "usr/bin")
        for name in set(call("busybox", "--list").split()) - {"busybox", "cksum", "dpkg", "dpkg-deb"}:
            (self.root / "usr/bin" / name).symlink_to("busybox")
        call("git", "clone", "--quiet", "--depth=1", f"file://{ROOT}", self.checkout)

    def start(self, line):
        enter = 'line=$1; shift; for path; do mount --rbind --mkdir "$path" "$0$path"; done; exec chroot "$0" /usr/bin/bash -c "cd ~/muster; exec $line"'
        shared = self.home, pathlib.Path(os.environ["MUSTER_TEST_DOCKER_SOCKET"]).parent, "/dev", "/proc"
        env = {"PATH": "/usr/bin:/usr/sbin", "HOME": self.home, "DOCKER_HOST": os.environ["DOCKER_HOST"], "MUSTER_BASE_IMAGE": "base", "BASH_COMPAT": "32", "TEST_SHORT": "1"}
        return subprocess.Popen(["unshare", "--mount", "sh", "-ec", enter, self.root, line, *shared], env=env, stdout=subprocess.PIPE, text=True)

    def run(self, line, status=0):
        with self.start(line) as process:
            output = process.stdout.read()
        print(output[-6000:], flush=True)
        check(process.returncode == status, f"`{line}` exits with {status}", process.returncode)
        return output


class WithPodman(Laptop):
    """This machine itself, with a Podman that keeps everything in the directory."""

    def __init__(self, directory):
        super().__init__(directory)
        for path in "/run", "/var/lib/containers", "/var/lib/cni":
            call("mount", "--mkdir", "-t", "tmpfs", "podman", path)
        (directory / "storage.conf").write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{directory}/storage"\nrunroot = "/run/storage"\n'
                                                '[storage.options.overlay]\nskip_mount_home = "true"\n')
        (directory / "containers.conf").write_text(f'[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n[network]\nnetwork_config_dir = "{directory}/networks"\n'
                                                   '[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "runc"\n')
        self.env = {"PATH": "/usr/bin:/usr/sbin", "CONTAINERS_STORAGE_CONF": directory / "storage.conf", "CONTAINERS_CONF": directory / "containers.conf",
                    "MUSTER_IN_CONTAINER": "1", "MUSTER_ENGINE": "podman", "MUSTER_BASE_IMAGE": "localhost/base"}
        call("podman", "import", f"--change=ENV PATH={machines.PATH}", base_archive(), "localhost/base", env=self.env)

    def start(self, line):
        return subprocess.Popen(["bash", "-c", line], cwd=self.checkout, env=self.env, stdout=subprocess.PIPE, text=True)


def page(port):
    with contextlib.suppress(cluster.Failed):
        return call("curl", "--silent", "--fail", "--noproxy", "*", f"http://127.0.0.1:{port}/")


def status_for_nobody(url, *options):
    return call("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", *options, url)


def only_the_password_opens_the_relay(output):
    password = re.search(r"with the password (\w+)", output)[1]
    for url in "http://127.0.0.1:8080/v2/apps", "http://127.0.0.1:5050/state", "http://127.0.0.1:5051/state":
        got = [status_for_nobody(url), status_for_nobody(url, "-d", "{}"), status_for_nobody(url, "-u", f"admin:{password}")]
        check(got == ["401", "401", "200"], f"{url} demands the printed password", got)
    check(password not in call("ps", "-eww", "-o", "args"), "no command line has the password")
    for command in re.search(r"Try:(.*\n.*)", output)[1].splitlines():
        laptop.run(command)


def the_quickstart_serves_the_sample_on_loopback():
    with laptop.start("scripts/quickstart") as process:
        output = "".join(itertools.takewhile(lambda line: not line.startswith("Ctrl-C"), process.stdout))
        check("Muster is running" in output, "the quickstart starts", output[-3000:])
        try:
            wait(lambda: page(8000) == "Hello from Muster\n" and "page.js" in call("curl", "-sL", "--noproxy", "*", "http://127.0.0.1:8080/"), "the sample and the web UI respond")
            listeners = call("ss", "-Hltn").split()[3::5]
            check(listeners and all(one.startswith("127.0.0.1:") for one in listeners), "only loopback has ports", listeners)
            inner = call("docker", "exec", call("docker", "ps", "--quiet").strip(), "ss", "-Hltn").split()[3::5]
            check(inner and not any(one.startswith(("0.0.0.0:", "*:", "[::]:")) for one in inner), "the sample does not listen on all interfaces", inner)
            check(status_for_nobody("http://127.0.0.1:8000/stderr") == "404", "the sample does not serve its logs")
            only_the_password_opens_the_relay(output)
            laptop.run("scripts/quickstart", status=1)
            check(page(8000), "a second start leaves the first alone")
        finally:
            process.send_signal(signal.SIGTERM)
    wait(lambda: not call("docker", "ps", "--all", "--quiet"), "no container is left")
    check(not call("git", "-C", laptop.checkout, "status", "--short", "--ignored"), "the checkout is unchanged")


def a_project_keeps_its_data_with_podman():
    laptop = WithPodman(pathlib.Path(name, "podman"))
    project = laptop.home / "site"
    project.mkdir()
    shutil.copy(shutil.which("busybox"), project)
    (project / "Dockerfile").write_text("FROM scratch\nCOPY busybox /bin/\n")
    (project / "compose.yaml").write_text(PROJECT)
    for starts in 1, 2:
        output = laptop.run("scripts/quickstart --background ../site/compose.yaml")
        wait(lambda: page(8080) == "start\n" * starts, "the project responds at its published port")
        laptop.run(re.search(r"Try: +(.*)", output)[1])
        laptop.run(re.search(r"'(podman stop .*)' stops it", output)[1])
        wait(lambda: not laptop.run("podman ps --all --quiet"), "no container is left")


def the_tests_pass():
    check(re.search(r"\d+ passed, 0 failed, 0 skipped", laptop.run("scripts/test")), "no test fails or is skipped")


def the_package_is_built():
    check(call("dpkg-deb", "--field", laptop.run("scripts/package ../debs").strip(), "Package") == "muster\n", "the printed path is the package")


if sys.argv[1:] == ["--download"]:
    base_archive()
    call(ROOT / "scripts/install-packages", "podman")
else:
    call("docker", "import", f"--change=ENV PATH={machines.PATH}", base_archive(), "base")
    with tempfile.TemporaryDirectory(prefix="muster-laptop-", ignore_cleanup_errors=True) as name:
        laptop = Laptop(pathlib.Path(name))
        cluster.main(the_quickstart_serves_the_sample_on_loopback, the_tests_pass, the_package_is_built, a_project_keeps_its_data_with_podman)
