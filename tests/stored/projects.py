#!/usr/bin/env python3
"""The part `projects` of a set: Compose projects with releases and a sent directory, host credentials, and a floating IP. Run under with-dockerd.

    projects.py                           open each stored part with the current build
    projects.py --make MUSTER DIRECTORY   write the part with that binary"""
import json
import os
import pathlib
import shutil
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
import cluster  # noqa: E402
import make as sets  # noqa: E402
import secure  # noqa: E402
from cluster import check, wait  # noqa: E402
from contents import differences  # noqa: E402
from differential_kit import HOST, call, prepare_host  # noqa: E402

FLOATING_IP = HOST.rsplit(".", 1)[0] + ".100"
SERVICE = {"image": "busybox", "command": "busybox httpd -f -h /site", "restart": "unless-stopped", "stop_grace_period": "0s", "deploy": {"update_config": {"monitor": "0s"}}}
PROJECTS = {"shop": {"web": {**SERVICE, "ports": ["8600:80"], "volumes": ["./site:/site"]}}, "paused": {"idle": {**SERVICE, "command": "sleep 100000"}}}
# Certificates expire, so each run makes its own.
KEPT = {"master": ["replicated_log/*.log"],
        "agent": ["meta/*", "volumes/**/*", "replaced-files/**/*", "floating/plan.json", "traffic/private/key", "traffic/private/blocks"],
        "host/config": ["secure/*.json", "secure/hosts.jsonl", "secure/secrets.key"]}
KEPT_PATHS = [f"{name}/{pattern}" for name, patterns in KEPT.items() for pattern in patterns]


class Site:
    agent_flags = [f"--docker_socket={cluster.DOCKER_SOCKET}"]

    def __init__(self):
        prepare_host()
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-projects-"))
        call("mount", "--bind", self.dir, "/srv")  # the agent stores the paths of its volumes
        self.host, self.processes = secure.Host(self.dir, "host"), []
        self.host.configure("init")
        self.ca = str(self.dir / "host/config/secure/ca.pem")
        for name, services in PROJECTS.items():
            (self.dir / name / "site").mkdir(parents=True)
            (self.dir / name / "compose.yaml").write_text(json.dumps({"services": services}))

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.stop()
        if kind:
            secure.print_logs(self.dir)
        cluster.kill(cluster.processes_with("MESOS_SANDBOX="))  # with-dockerd shows only the processes of this test
        cluster.remove_cgroups(self.dir.name)
        call("umount", "--lazy", "/srv")
        shutil.rmtree(self.dir, ignore_errors=True)

    def start(self, role):
        flags = {"master": ["--quorum=1", "--registry=replicated_log", "--ip=127.0.0.1", "--hostname=localhost"],
                 "agent": ["--master=127.0.0.1:5050", f"--ip={HOST}", "--hostname=old-agent", f"--cgroups_root={self.dir.name}", *self.agent_flags,
                           "--resources=cpus:4;mem:4096;disk:20000;ports:[31000-31099]"]}[role]
        saved = [f"--{line}" for line in (self.dir / f"host/config/{role}.conf").read_text().splitlines() if line[:1].islower()]
        self.processes.append(cluster.Process([role, *saved, *flags, f"--work_dir=/srv/{role}"], self.host.dir / f"{role}.log").start())
        wait(lambda: secure.port_answers(5050, self.ca), "the master leads", every=0.2)

    def stop(self):
        while self.processes:
            self.processes.pop(0).stop()

    def login(self, host="host", file="credentials.json"):
        first = json.loads((self.dir / host / "config/secure" / file).read_text())["credentials"][0]
        return first["principal"], first["secret"]

    def get(self, path):
        def answer():
            status, text = secure.ask(8080, path, self.ca, self.login())
            return status == 200 and json.loads(text)
        return wait(answer, f"{path} is loaded", every=0.2)

    def run(self, *words, code=0):
        self.host.env.update(MUSTER_URL=f"https://{':'.join(self.login())}@127.0.0.1:8080", MUSTER_CA=self.ca)
        return self.host.run(*words, code=code)

    def apply(self, project, code=0):
        return self.run("apply", "-f", str(self.dir / project / "compose.yaml"), code=code)

    def write(self, **files):
        for name, text in files.items():
            (self.dir / "shop/site" / name).write_text(text)

    def wait_served(self, **files):
        for name, text in files.items():
            fetch = [*prepare_host(), "sh", "-c", f"curl -sm2 --noproxy '*' {FLOATING_IP}:8600/{name} || true"]
            wait(lambda: call(*fetch) == text, f"a visitor of the floating IP gets '{text}'", every=0.3)

    def tasks(self):
        return sorted(task["id"] for task in self.get("/v2/tasks")["tasks"])

    def read(self):
        """The responses that depend on stored data alone."""
        return {"releases": {name: self.get(f"/muster/projects/{name}?releases=true")["releases"] for name in PROJECTS},
                "apps": {app["id"]: [app["version"], app["instances"]] for app in self.get("/v2/apps")["apps"]},
                "addresses": [row["address"] for row in self.get("/muster/addresses")["addresses"]]}


def make(out):
    with Site() as s:
        s.start("master")
        s.start("agent")
        wait(lambda: [h["credential"] for h in s.get("/muster/credentials")["hosts"]] == ["own"], "the agent has its own credential", every=0.3)
        for name in "joined", "revoked":
            secure.Host(s.dir, name).configure("agent", "join", "https://127.0.0.1:5050", s.host.configure("agent", "token", name).split()[-1])
        s.run("credential", "revoke", "revoked")
        for page in "first", "second":
            s.write(page=page, notes="sent")
            s.apply("shop")
        s.run("task", "exec", "shop/web", "sh", "-c", "echo -n edited >/site/notes")
        s.apply("paused")
        s.run("compose", "-p", "paused", "down")
        s.run("address", "add", FLOATING_IP)
        s.wait_served(page="second", notes="edited")
        out.mkdir(parents=True)
        sets.write_lines(out / "answers.json", s.read())
        sets.write_lines(out / "logins.json", {name: s.login(name, "member.json") for name in ("joined", "revoked")})
        s.stop()
        sets.HOME = s.dir
        for name, patterns in KEPT.items():
            sets.keep(name, out / name, patterns)


def open_part(part):
    with Site() as s:
        for name in KEPT:
            shutil.copytree(part / name, s.dir / name, dirs_exist_ok=True, copy_function=shutil.copyfile)
        call("chmod", "-R", "go=", s.dir / "host/config")  # git keeps no modes
        s.start("master")
        answers = json.loads((part / "answers.json").read_text())
        wrong = list(differences(answers, s.read()))
        check(not wrong, "the master reports all data of answers.json unchanged", *wrong[:20])
        statuses = {name: secure.ask(5050, "/muster/directions", s.ca, login, "HEAD")[0] for name, login in json.loads((part / "logins.json").read_text()).items()}
        check(statuses == {"joined": 200, "revoked": 401}, "only the revoked host is locked out", statuses)
        s.start("agent")
        s.wait_served(page="second", notes="edited")
        s.write(page="second", notes="sent")
        tasks = s.tasks()
        s.apply("shop")  # It stores the descriptions of the services.
        described = s.read()
        wrong = list(differences(answers["releases"], described["releases"]))
        check(s.tasks() == tasks and not wrong, "the same files restart nothing, and are no release", *wrong[:20])
        s.apply("shop")
        check(s.read() == described, "and then change nothing")
        s.write(notes="conflicting")
        check("notes" in s.apply("shop", code=5), "the agent knows which file the service has changed")
        s.run("app", "rollback", "shop")
        s.wait_served(page="first", notes="edited")
        s.run("compose", "-p", "paused", "start")
        check(s.read()["apps"]["/paused/idle"][1] == 1, "the stopped project remembers its instances")


def projects_credentials_and_the_floating_ip_keep_working():
    parts = sorted(HERE.glob("*/projects"))
    check(parts, "a set has projects")
    for part in parts:
        open_part(part)


if __name__ == "__main__":
    os.umask(0o022)  # the record of a sent file has its mode
    if sys.argv[1:2] == ["--make"]:
        cluster.MUSTER = os.path.abspath(sys.argv[2])
        make(pathlib.Path(sys.argv[3]) / "projects")
    else:
        cluster.main(projects_credentials_and_the_floating_ip_keep_working)
