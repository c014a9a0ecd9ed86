"""The help, and what the command line says after typical mistakes."""
import json
import os
import pathlib
import re
import subprocess
import tempfile

import cluster
from access import USERS, files, signed_in
from cluster import Cluster, check
from people_kit import CLOSED, token, wait_loaded


def muster(line, status=0, env=None, cwd=None):
    done = subprocess.run([os.path.abspath(cluster.MUSTER), *line.split()], cwd=cwd,
                          input="value", capture_output=True, text=True, timeout=60, env={**os.environ, **(env or {})})
    check(done.returncode == status, f"'{line}' ends with {status}", done)
    return done.stdout + done.stderr


def says(line, status, text, env=None):
    said = muster(line, status, env)
    check(text in said, f"'{line}' says: {text}", said)


def the_help_fits_on_a_screen():
    screen = muster("help")
    check(screen == muster("--help") and screen.count("\n") < 24 and max(map(len, screen.splitlines())) <= 80, "the help is short", screen)
    for name in ", ".join(re.findall(r"^  (.+?)  ", screen, re.M)).split(", "):
        group, _, verbs = name.rpartition(" ")
        for verb in verbs.split("|"):
            says(f"{group} {verb} --help", 0, "Usage:")
    says("help compose", 0, "--project-name")
    says("help compose up", 0, "muster help guards")
    says("help guards", 0, "--allow-data-loss")
    check("--allow-data-loss" not in muster("help compose up") and "help guards" not in muster("help compose ps"), "one line stands for a command's guards")
    check(muster("help all").split("\n\n")[1].startswith("Compose projects:"), "Compose comes first")
    says("help node drain", 0, "Stop all tasks of the host now")
    says("help all", 0, "\nJobs:\n  job run ")


def a_command_lists_its_common_options_first_and_none_twice():
    names = re.findall(r"^ +(?:-\w, )?--([\w-]+)", muster("help compose up"), re.M)
    check(names[:2] == ["detach", "wait"] and names.index("build") < names.index("drop-kept-defaults"), "up begins with -d and --wait", names)
    for command in re.findall(r"^  ([a-z][\w-]*(?: [a-z][\w-]*)?)(?:  |$)", muster("help all"), re.M):
        names = re.findall(r"^  (?:-\w, |    )--([\w-]+)", muster(f"help {command}").split("\nOptions directly after")[0], re.M)
        check(names and len(names) == len(set(names)), f"{command} lists each option once", names)


def a_compose_file_changes_the_hints():
    with tempfile.TemporaryDirectory() as directory:
        check("'task list'?" in muster("ps", 2, cwd=directory), "without a file, ps leads to the tasks")
        pathlib.Path(directory, "docker-compose.yml").write_text("services: {}")
        for typed, meant in {"ps": "compose ps", "logs web": "compose logs", "deploy": "compose up -d", "rollback": "compose rollback"}.items():
            check(f"'{meant}'?" in muster(typed, 2, cwd=directory), f"{typed} leads to {meant}")


def scripts_can_detect_compose():
    version = re.search(r'^VERSION = "(.*?)"', (pathlib.Path(__file__).resolve().parents[1] / "platforms/with-compose").read_text(), re.M)[1]
    check(muster("compose version --short") == f"{version}\n", "the version is that of the peer in the tests")
    check(muster("compose version").split()[3] == json.loads(muster("compose version -f json"))["version"] == f"v{version}", "all forms have it in Compose's place")


def other_words_work_or_get_a_hint():
    for typed, own in {"host delete": "node remove", "app remove": "app delete", "master delete": "master remove", "user create": "user add",
                       "task list --host=x": "task list"}.items():
        says(f"{typed} --help", 0, f"Usage: muster {own} ")
    for typed, meant in {"up -d": "compose up", "--json down": "compose down", "agent list": "node list", "agent ls": "node list", "master lst": "master list",
                         "hosts": "node list", "volumes": "volume list", "certifcate": "certificate", "host add": "agent token HOST", "app exec": "task exec",
                         "service logs": "app logs", "token delete": "token revoke", "secret create": "secret set", "backup list": "volume backups",
                         "port-forward": "forward", "help logs": "app logs"}.items():
        says(typed, 2, f"{meant}'?")
    for typed, meant in {"pause": "compose stop", "versions": "compose releases"}.items():
        says(f"compose {typed}", 1, f"'muster {meant}'")
    says("local start", 2, "only flags")
    for line, word in {"2 muster host dr": "drain", "3 muster app remove --y": "--yes", "3 muster help app ro": "rollback", "1 muster forw": "forward",
                       "4 muster compose -p shop do": "down", "3 muster compose -f": ":files", "5 muster compose -f a logs --fo": "--follow"}.items():
        says(f"completion words {line}", 0, word)


def refusals_have_reasons_and_lists_take_groups():
    with files(users=USERS, agent="agent a-secret") as paths, signed_in("ops", "o-secret"), \
            Cluster(docker="", flags=[*CLOSED, f"--credentials={paths['users']}", f"--credential={paths['agent']}"]) as c:
        wait_loaded(c.api)
        # `muster login` stores this port, which refuses in plain text.
        url = {"MUSTER_URL": f"127.0.0.1:{c.port}"}
        admin = {**url, "MUSTER_TOKEN": token(c.api, "boss", "admin")}
        viewer, deployer = ({**url, "MUSTER_TOKEN": token(c.api, role, role, apps="/shop")} for role in ("viewer", "deployer"))
        c.accepted("POST", "/v2/apps", {"id": "shop/db", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "container": {
            "type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}})
        task = c.wait_running("shop/db", 1)[0]["id"]
        muster("job create --name=shop/tidy true", 0, admin)
        for who, line, status, text in (
                (viewer, "user list", 1, "role"),
                (viewer, "app scale shop/db 0", 1, "role"),
                (viewer, f"volume copy shop/db:data {c.dir}/copy", 1, "role"),
                (viewer, "task exec shop/db true", 125, "role"),
                (url, f"task logs {task}", 1, "please sign in"),
                (url, "events", 1, "please sign in"),
                (deployer, "secret set password", 1, "'muster secret set shop/password'"),
                (deployer, "run --name=one redis", 1, "--name=shop/one"),
                (deployer, "job run -d --name=one --image=redis", 1, "--name=shop/one"),
                (admin, "app set shop/db LEVEL=x", 2, "--env LEVEL="),
                (admin, "volume restore shop/db", 4, "shop/db --backup=latest"),
                (admin, "backup restore shop/db", 1, "volume restore shop/db"),
                (admin, "app show shop/tidy", 4, "'muster job show shop/tidy'"),
                (admin, "job logs shop/db", 4, "'muster app logs shop/db'"),
                (admin, "task logs shop/db --json", 0, "--json does not")):
            says(line, status, text, who)
        for group in "shop", "shop2":
            muster(f"secret set {group}/key", 0, admin)
            c.accepted("POST", "/v2/apps", {"id": f"{group}/big", "cmd": "true", "cpus": 100, "portDefinitions": [{"port": 0, "name": "http"}],
                                            "expose": [{"port": "http", "host": f"{group}.example.org"}]})
            name, pem = f"{group}.example.org", c.dir / "own.pem"
            pem.write_bytes(subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-",
                                            "-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}"], capture_output=True, check=True).stdout)
            muster(f"certificate set {name} {pem}", 0, admin)
        for noun in "secret", "deployment", "certificate":
            cluster.wait(lambda: "shop2" in muster(f"{noun} list /", 0, admin), "the whole list has both groups")
            for words in "shop", "/shop/ --json":
                said = muster(f"{noun} list {words}", 0, admin)
                check(re.search(r"shop[/.]\w", said) and "shop2" not in said, "a list takes a group", said)


if __name__ == "__main__":
    cluster.main(the_help_fits_on_a_screen, a_command_lists_its_common_options_first_and_none_twice, a_compose_file_changes_the_hints,
                 scripts_can_detect_compose, other_words_work_or_get_a_hint, refusals_have_reasons_and_lists_take_groups)
