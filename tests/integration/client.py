"""The client that masters hand out, the example pipelines, and images for other processors. Run it under with-dockerd.

tests/platforms/bare_runners.py runs the same pipelines on real systems."""
import contextlib
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading

import yaml

import cluster
from cluster import Cluster, Process, check, wait
from differential_kit import one_host
from howto import ROOT

MUSTER = os.path.abspath(cluster.MUSTER)
EXAMPLES = ROOT / "docs/examples/pipelines"
URL = "https://127.0.0.1:5050"
PROGRAMS = "bash cat chmod curl docker grep mktemp sha256sum tr uname".split()
# The arguments are the root, the project's folder, and the command. The root has no /proc.
ENTER = """
root=$1
mkdir -p "$root/dev" "$root/project" "$root/run" "$root/tmp" "$root/var/tmp"
touch "$root/run/docker.sock"
mount --rbind /dev "$root/dev"
mount --bind "$2" "$root/project"
mount --bind "$SOCKET" "$root/run/docker.sock"
mount -t tmpfs tmp "$root/tmp"
mount -t tmpfs tmp "$root/var/tmp"
shift 2
exec unshare --root="$root" --wd=/project "$@"
"""


def run(words, status=0, says="", **options):
    done = subprocess.run(list(map(str, words)), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False, **options)
    check((done.returncode != 0 if status is None else done.returncode == status) and says in done.stdout + done.stderr,
          f"{words[-1]} exits with {status} and says {says!r}", done.returncode, done.stdout[-3000:], done.stderr[-3000:])
    return done


def service(**more):
    return {"init": True, "stop_grace_period": "0s", "command": ["sleep", "900"], "x-muster": {"release": {"watchSeconds": 0}}, **more}


class Site:
    """A secure cluster of one host, a deployer's token, and that deployer's project."""

    def __init__(self):
        self.host = one_host()
        self.config, self.project = self.host.dir / "admin/muster", self.host.dir / "shop"
        self.config.parent.mkdir()
        self.project.mkdir()
        self.admin("init", f"--dir={self.config}")
        own = self.host.processes[0].args
        own[1:] = [flag for flag in own if flag.startswith(("--work_dir", "--cgroups_root", "--resources", "--docker_socket", "--services", "--gateway"))]
        own += ["--images_disk_reserve=1MB", *(f"--{line}" for line in (self.config / "master.conf").read_text().splitlines() if line[:1].islower())]
        self.host.is_ready = self.is_ready
        self.ca = (self.config / "secure/ca.pem").read_text()
        (self.project / "ca.pem").write_text(self.ca)
        self.admin("init", f"--dir={self.host.dir}/foreign")
        shutil.copy(self.host.dir / "foreign/secure/ca.pem", self.project / "foreign.pem")
        (self.project / "Dockerfile").write_text("FROM busybox\nCOPY word /word\n")
        run(["git", "init", "--quiet", self.project])

    def admin(self, *words, **more):
        return run([MUSTER, *words], env={**os.environ, "XDG_CONFIG_HOME": str(self.config.parent)}, **more)

    def is_ready(self):
        with contextlib.suppress(cluster.Failed):
            return '"is_ready": true' in self.admin("network", "--json").stdout and self.admin("token", "list")

    @contextlib.contextmanager
    def running(self):
        with self.host:
            made = self.admin("token", "create", "ci", "--role=deployer", "--apps=/shop")
            self.token, self.line = made.stdout.strip(), re.search(r"curl .*", made.stderr)[0]
            yield self

    def write(self, **services):
        (self.project / "compose.yaml").write_text(json.dumps({"services": services}))

    def on_runner(self, root, script, status=0, says="", **variables):
        inside = ["bash", "-eo", "pipefail", "-c", script]
        return run(["unshare", "--mount", "sh", "-ec", ENTER, "enter", root, self.project, *inside], status, says,
                   env={"PATH": "/usr/sbin:/usr/bin:/bin", "HOME": "/tmp", "SOCKET": cluster.DOCKER_SOCKET, "DOCKER_HOST": "unix:///run/docker.sock", **variables})

    def pipeline(self, root, kind, status=0, says="", before="", url=f"https://127.0.0.1:9,{URL}", **variables):
        """Run the commands of an example, with the settings that its comment asks for. The first master is down."""
        example = yaml.safe_load((EXAMPLES / f"{kind}.yml").read_text())
        if kind == "github":
            settings = {"secrets.MUSTER_TOKEN": self.token, "vars.MUSTER_URL": url, "vars.MUSTER_CA_TEXT": self.ca}
            step, = (step for step in example["jobs"]["release"]["steps"] if "run" in step)
            script, given = step["run"], {name: settings[value.strip("${ }")] for name, value in step["env"].items()}
        else:
            script, given = "\n".join(example["release"]["script"]), {"MUSTER_TOKEN": self.token, "MUSTER_URL": url, "MUSTER_CA": "/project/ca.pem"}
        return self.on_runner(root, f"{before}\n{script}", status, says, **{**given, **variables})

    def release(self, root, kind, word, **more):
        (self.project / "word").write_text(word)
        self.write(web=service(build="."))
        self.pipeline(root, kind, says="muster: OK", **more)
        check(self.admin("task", "exec", "shop/web", "cat", "/word").stdout == word, f"the pipeline for {kind} has released {word!r}")


def small_root(folder):
    """A root with this machine's curl, Docker's client and shell, and only their libraries."""
    programs = {name: shutil.which(name, path=f"/usr/bin:/bin:{os.environ['PATH']}") for name in PROGRAMS}
    listed = subprocess.run(["ldd", *programs.values()], capture_output=True, text=True, check=False).stdout
    files = {**{f"/usr/bin/{name}": path for name, path in programs.items()}, **{path: path for path in re.findall(r"(/\S+) \(0x", listed)}}
    files.update({path.replace("libc.so", "libm.so"): path.replace("libc.so", "libm.so") for path in files if path.endswith("/libc.so.6")})
    for place, path in files.items():
        (folder / place[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, folder / place[1:])
    return folder


def the_shown_line_fetches_the_client(site, root):
    for before, ca, says in ("", "foreign.pem", "certificate"), ("uname() { echo s390x; }", "ca.pem", "only the client for Linux on"):
        site.on_runner(root, f"{before}\ncd /tmp\n{site.line}", None, says, MUSTER_CA=f"/project/{ca}")
        site.pipeline(root, "gitlab", None, says, before, MUSTER_CA=f"/project/{ca}")
    site.on_runner(root, f"{site.line}\n./muster --version", says="the client alone", MUSTER_CA="ca.pem")
    check((site.project / "muster").read_bytes() == pathlib.Path(MUSTER).read_bytes(), "the client is the master's own program")
    site.on_runner(root, "./muster teleport", 2, "upgrade it")
    (site.project / "muster").unlink()


def images_for_another_processor_change_nothing(site, root):
    def state():
        return [site.admin(*words).stdout for words in (("app", "versions", "shop/web", "--json"), ("image", "list", "--json"), ("secret", "list", "--json"))]
    (site.project / "Alien").write_text("FROM scratch\nCOPY word /\n")
    run(["docker", "build", "--platform=linux/s390x", "--tag=alien:1", "--file=Alien", "."], cwd=site.project)
    before = state()
    site.write(web=service(build=".", environment={"CHANGED": "yes"}), alien=service(image="alien:1"))
    site.pipeline(root, "gitlab", 1, "is for linux/s390x, but the hosts run linux/")
    check(state() == before and "alien" not in site.admin("app", "list").stdout, "nothing has changed")
    check("is for linux/s390x" in site.admin("diff", "-f", site.project / "compose.yaml", status=7).stderr, "diff only warns")
    site.write(web=service(build="."), alien=service(build={"dockerfile": "Alien"}, platform="linux/s390x", scale=0))
    site.pipeline(root, "gitlab", 0, "Warning: The image")  # hosts may emulate a platform that the file asks for


def a_bare_runner_releases_with_a_token():
    with Site().running() as site:
        root = small_root(site.host.dir / "root")
        check(not [*root.rglob("libjansson*"), *root.rglob("libyaml*")], "the root lacks the libraries that the client contains")
        the_shown_line_fetches_the_client(site, root)
        site.release(root, "github", "spring")
        site.release(root, "gitlab", "summer")
        check("token:ci" in site.admin("history", "shop").stdout, "the history names the token")
        images_for_another_processor_change_nothing(site, root)


def the_agents_processors_count_and_not_the_masters():
    """The kernel tells one agent that it has a processor of 32 bits."""
    c = Cluster(two_processes=True, docker="", flags=["--images_disk_reserve=1MB", "--supplies_interval=100ms"])
    c.processes[1].prefix = ("setarch", "linux32")

    def apply(*more, **expected):
        return run([MUSTER, "apply", "-f", c.dir / "app.json", f"--url=127.0.0.1:{c.api}", *more], **expected)

    def platforms():
        listing = c.get("/muster/images")
        return listing["platforms"] if listing["platforms_known"] else []
    with c:
        small, = wait(platforms, "the agent tells its platform")
        check(small in ("linux/386", "linux/arm"), "the master's platform is not listed", small)
        (c.dir / "app.json").write_text(json.dumps({"id": "/app", "instances": 0, "container": {"type": "MESOS", "docker": {"image": "local:busybox:latest"}}}))
        apply(status=1, says=f"but the hosts run {small}")
        check(not c.get("/v2/apps")["apps"] and not c.get("/muster/images")["images"], "nothing has changed")
        apply("--force", says="Warning: The image")
        port, = cluster.free_ports(1)
        c.processes.append(Process([*c.processes[1].args, f"--port={port}", f"--work_dir={c.dir}/second"], c.dir / "second.log"))
        own = c.processes[2].args
        own[:] = {flag.split("=")[0]: flag for flag in own}.values()
        c.processes[2].start()
        wait(lambda: platforms()[1:] == [small], "both platforms are listed, and the master's comes first")
        apply(says="fail on some hosts")


def a_failure_names_the_side_to_upgrade():
    class Master(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = json.dumps({"version": self.server.version}).encode() if self.path == "/muster/status" else b""
            self.send_response(200 if body else 404)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *words):
            pass
    own = re.search(r"[\d.]+", run([MUSTER, "--version"]).stdout)[0]
    with http.server.HTTPServer(("127.0.0.1", 0), Master) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        for server.version, advice in ("0.0.9", ["upgrade the masters"]), ("10.0.0", ["upgrade the client"]), (own, []):
            said = run([MUSTER, "image", "list", f"--url=127.0.0.1:{server.server_port}"], 1).stderr
            check(re.findall(r"upgrade the \w+", said) == advice, f"the advice about a master of {server.version}", said)
        server.shutdown()


if __name__ == "__main__":
    # With a sanitizer, the client does not contain its libraries.
    OF_ONE_FILE = () if b"__asan_init" in pathlib.Path(MUSTER).read_bytes() else (a_bare_runner_releases_with_a_token,)
    cluster.main(*OF_ONE_FILE, the_agents_processors_count_and_not_the_masters, a_failure_names_the_side_to_upgrade)
