"""`files`, secret volumes, variables and pullConfig, for an app under each containerizer and for a pod. The image is private, and names its user.
Two secrets are stored in the cluster, and the others are below --secrets_dir."""
import base64
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile

import cluster
from cluster import Cluster, check, files_below, mounts_below, request, wait
from command_line import User
from registry import PASSWORD, Registry, busybox, login, save_image
from without_root import AS_NOBODY, NOBODY, give

MARK = b"the-content-of-the-key"
KEY = bytes(range(256)) * 400 + MARK + b"\n"
SECRETS = {"key": {"source": "/shop/key"}, "pull": {"source": "pull.json"}, "wrong": {"source": "wrong.json"}, "absent": {"source": "absent"},
           "word": {"source": "/shop/word"}}
WORD = b"the-stored-value-of-a-variable"
ENV = {"WORD": {"secret": "word"}}
PATHS = ["/run/secrets/key", "keys/key"]
LOOK = 'id -u; for f in /run/secrets/key $MESOS_SANDBOX/keys/key; do md5sum < $f; grep " $f " /proc/mounts | cut -d" " -f4 | cut -d, -f1; done'
FOUND = "1234\n" + f"{hashlib.md5(KEY).hexdigest()}  -\nro\n" * 2
FILES = [{"path": "bin/look", "mode": "0500", "text": '#!/bin/sh\nfor f; do echo $(stat -L -c "%u %a" $f; md5sum < $f); done\n'},
         {"path": "conf/bytes", "base64": "AP8K"}, {"path": "own/key", "secret": "/shop/key", "mode": "0400"},
         {"path": "/etc/shop/empty", "text": "", "mode": "0600"}, {"path": "/etc/shop/key", "secret": "shop/key", "mode": "0400"}]
SEEN = [f"{mode} {hashlib.md5(data).hexdigest()} -\n" for mode, data in ((444, b"\0\xff\n"), (400, KEY), (600, b""), (400, KEY))]
LOOK += "; cd $MESOS_SANDBOX; bin/look conf/bytes own/key /etc/shop/empty /etc/shop/key; printf %s $WORD | md5sum"
FOUND += "".join(f"1234 {line}" for line in SEEN) + f"{hashlib.md5(WORD).hexdigest()}  -\n"
TASKS = ["docker", "mesos", "pod:main"]


def post_app(c, name, kind, image, pull="pull", key="key"):
    container = {"type": kind, "docker": {"image": image, "forcePullImage": True, "pullConfig": {"secret": pull}},
                 "volumes": [{"containerPath": PATHS[0], "secret": "key"}, {"containerPath": "/tmp", "hostPath": "/usr/share", "mode": "RO"},
                             {"containerPath": PATHS[1], "secret": key}]}
    c.accepted("POST", "/v2/apps", {"id": name, "cpus": 0.1, "mem": 32, "cmd": f"{LOOK}; exec sleep 1000", "backoffSeconds": 600,
                                    "taskKillGracePeriodSeconds": 0, "secrets": SECRETS, "container": container, "files": FILES, "env": ENV})
    return container


def post_pod(c, image):
    c.accepted("POST", "/v2/pods", {"id": "pod", "secrets": SECRETS, "files": FILES, "environment": ENV, "volumes": [{"name": "key", "secret": "key"}], "containers": [{
        "name": "main", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": f"{LOOK}; exec sleep 1000"}},
        "lifecycle": {"killGracePeriodSeconds": 0}, "image": {"kind": "DOCKER", "id": image, "forcePull": True, "pullConfig": {"secret": "pull"}},
        "volumeMounts": [{"name": "key", "mountPath": path} for path in PATHS]}]})


def check_hidden(c, copies):
    """Only the copies have the secret, and only the agent's user can reach them."""
    have = [p for p in files_below(c.dir) if p.is_file() and not p.is_symlink() and MARK in read(p)]
    check(len(have) == 4 * len(TASKS) and all(p.parent.parent == copies for p in have), "no journal, log or sandbox has the secret", have)
    in_memory = {line.split()[1] for line in mounts_below(copies) if line.split()[2] == "tmpfs"}
    check(in_memory == {str(p.parent) for p in have}, "the copies are not on the disk", in_memory)
    have_word = [p for p in files_below(c.dir) if p.is_file() and any(form in read(p) for form in (WORD, base64.b64encode(WORD)))]
    check({str(p.parent) for p in have_word} == in_memory, "no registry, journal, log or supervisor has the stored value", have_word)
    check(copies.stat().st_mode & 0o077 == 0, "other users of the host cannot enter the directory")
    sandbox = c.executor_of(c.tasks("mesos")[0]["id"])["directory"]
    for path in (have[0], f"{sandbox}/keys/key", f"{sandbox}/own/key", f"{c.executor_of(c.tasks('docker')[0]['id'])['directory']}/keys/key"):
        status, _, answer = request(c.agent_port, "GET", f"/files/read?path={path}&offset=0")
        check(status != 200 or answer["data"] == "", "the file API does not show the secret", path, status)
    texts = [json.dumps(request(port, "GET", "/state")[2]) for port in (c.port, c.agent_port)] + [log.read_text() for log in c.dir.glob("*.log")]
    texts += [json.dumps(c.get(path)) for path in ("/v2/apps?embed=apps.muster&embed=apps.tasks", "/v2/pods/::status", "/muster/apps/docker", "/muster/secrets")]
    check(not any(WORD.decode() in text for text in texts), "no log or answer has the stored value")
    check(not any(login(PASSWORD)["auth"] in text for text in texts), "no log or answer has the registry's password")


def tasks_get_their_secret_files():
    with Registry() as r:
        secrets = r.dir / "secrets"
        (secrets / "shop").mkdir(parents=True, mode=0o700)
        (secrets / "shop/key").write_bytes(KEY)
        (secrets / "shop/key").chmod(0o600)
        (r.dir / "key").write_text("ab" * 32)
        (r.dir / "key").chmod(0o600)
        (secrets / "wrong.json").write_text(json.dumps({"auths": {r.host: login("wrong")}}))
        image = r.push(save_image(r.dir / "image.tar", [busybox()], User="guest"), "team/private:1")
        with Cluster([f"--secrets_key={r.dir}/key"], two_processes=True, agent_flags=[f"--secrets_dir={secrets}"]) as c:
            user, copies = User(c), c.dir / "agent/task_files"
            c.accepted("PUT", "/muster/secrets/pull.json", {"auths": {r.host: login(PASSWORD)}})
            c.accepted("PUT", "/muster/secrets/shop/word", WORD + b"\n")
            sent = {kind: post_app(c, kind.lower(), kind, image) for kind in ("DOCKER", "MESOS")}
            post_pod(c, image)
            c.wait_quiet()
            for task in TASKS:
                text = wait(lambda: (out := user.out("task", "logs", task)).count("\n") >= 10 and out, f"{task} has looked")
                check(text == FOUND, "the image's user reads the secret, and cannot change it", task, text)
            check_hidden(c, copies)
            for app in TASKS[:2]:
                text = user.out("job", "run", "--name", f"like-{app}", "--like", app, "--", LOOK)
                check(text == FOUND, "a run pulls the app's image, and has its secrets", app, text)

            # The first volume of "absent" is copied before the second one fails.
            for name, kind, options, why in (("wrong-docker", "DOCKER", {"pull": "wrong"}, "(credentials of pullConfig)"),
                                             ("wrong-mesos", "MESOS", {"pull": "wrong"}, "(credentials of pullConfig)"),
                                             ("no-config", "MESOS", {"pull": "absent"}, "secret 'absent' of pullConfig: No such file"),
                                             ("absent", "MESOS", {"key": "absent"}, "secret 'absent' of volume keys/key: No such file")):
                post_app(c, name, kind, image, **options)
                text = wait(lambda: c.app(name).get("lastTaskFailure"), f"{name} fails")["message"]
                check(why in text, "the failure names the secret", text)
            wait(lambda: len(list(copies.iterdir())) == len(TASKS), "failed launches leave no copies")

            # A running task keeps the content of its launch. An agent that died has left the copy of a forgotten task.
            (secrets / "shop/key").write_bytes(b"new")
            before, pod = {name: c.tasks(name)[0]["id"] for name in TASKS[:2]}, c.get("/v2/pods/pod")
            for process in c.processes:
                process.kill()
            (copies / "forgotten").mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "muster-secrets", copies / "forgotten"], check=True)
            (copies / "forgotten/0").write_bytes(KEY)
            for process in c.processes:
                process.start()
            c.wait_ready()
            for task in TASKS:
                text = user.out("task", "exec", task, "sh", "-c", LOOK)
                check(text == FOUND, "the task still has its secret", task, text)
            check(before == {name: c.tasks(name)[0]["id"] for name in before}, "the tasks are the same")
            check(c.get("/v2/pods/pod") == pod, "a new leader has the same pod")
            for kind, container in sent.items():
                stored = c.app(kind.lower())["container"]
                check(stored["volumes"] == container["volumes"] and stored["docker"]["pullConfig"] == {"secret": "pull"}, "a new leader has the same app", stored)
            check_hidden(c, copies)

            c.accepted("DELETE", "/v2/groups/?force=true")
            wait(lambda: not list(copies.iterdir()), "no copy outlives its task")


def an_agent_in_a_container_provides_secrets():
    """The engine does not see the mounts of this agent, and the next agent would not either."""
    c = Cluster(two_processes=True)
    work = c.dir / "agent"
    work.mkdir()
    (c.dir / "key").write_text("ab" * 32)
    (c.dir / "key").chmod(0o600)
    c.processes[0].args.append(f"--secrets_key={c.dir}/key")
    c.processes[1].prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', work]
    with c:
        c.accepted("PUT", "/muster/secrets/word", WORD)
        c.accepted("POST", "/v2/apps", {"id": "web", "cpus": 0.1, "mem": 32, "cmd": "echo $(cat /word); exec sleep 1000", "taskKillGracePeriodSeconds": 0,
                                        "container": {"docker": {"image": "busybox"}}, "files": [{"path": "/word", "secret": "word"}]})
        task = c.wait_running("web", 1)[0]["id"]
        text = wait(lambda: c.read_sandbox(task, "stdout"), "the task has looked")
        check(text.strip() == WORD.decode(), "the container has the file", text)
        check("stored secrets lie on the disk" in (c.dir / "agent.log").read_text(), "the agent says what it does")
        c.accepted("DELETE", "/v2/groups/?force=true")
        wait(lambda: not list((work / "task_files").iterdir()), "no copy outlives its task")


def a_command_gets_its_files(prefix, **more):
    c = Cluster(docker="", two_processes=True)
    c.dir.chmod(0o755)
    (c.dir / "secrets/shop").mkdir(parents=True)
    (c.dir / "secrets/shop/key").write_bytes(KEY)
    (c.dir / "victim").write_text("untouched")
    with tarfile.open(c.dir / "links.tar", "w") as archive:
        for name, target in (("conf/bytes", c.dir / "victim"), ("outside", c.dir)):
            link = tarfile.TarInfo(name)
            link.type, link.linkname = tarfile.SYMTYPE, str(target)
            archive.addfile(link)
    if prefix:
        give(c.dir / "agent")
        c.processes[0].args.append("--open_cluster")  # nobody is not in the group muster
    c.processes[1].prefix = prefix
    c.processes[1].args.append(f"--secrets_dir={c.dir}/secrets")
    app = {"cpus": 0.1, "mem": 32, "backoffSeconds": 600, "uris": [str(c.dir / "links.tar")], "cmd": "bin/look conf/bytes own/key; exec sleep 1000", **more}
    with c:
        c.accepted("POST", "/v2/apps", {**app, "id": "plain", "files": FILES[:3]})
        c.accepted("POST", "/v2/apps", {**app, "id": "through", "files": [{"path": "outside/victim", "text": "x"}]})
        task = c.wait_running("plain", 1)[0]["id"]
        text = wait(lambda: (out := c.read_sandbox(task, "stdout")).count("\n") >= 2 and out, "the task has looked")
        check(text == "".join(f"{NOBODY.pw_uid} {line}" for line in SEEN[:2]), "the task's user owns the files", text)
        check(c.read_sandbox(task, "own/key") == "", "the file API does not show the secret")
        check(not mounts_below(c.dir / "agent/task_files"), "a secret of --secrets_dir leaves no mount in the way of rm -rf")
        text = wait(lambda: c.app("through").get("lastTaskFailure"), "the other task fails")["message"]
        check("file outside/victim: 'outside' is a link" in text, "the failure names the link", text)
        check((c.dir / "victim").read_text() == "untouched", "the agent follows no downloaded link")

        c.accepted("PUT", "/v2/apps/plain", {"files": [FILES[0], {"path": "conf/bytes", "text": "new"}]})
        new = wait(lambda: [t["id"] for t in c.running("plain") if t["id"] != task], "a changed file replaces the task")[0]
        check(c.read_sandbox(new, "conf/bytes") == "new", "the new task has the new text")
        wait(lambda: not [p for p in files_below(c.dir / "agent") if p.is_file() and MARK in read(p)], "no copy outlives its task")
        if prefix:
            c.accepted("POST", "/v2/apps", {**app, "id": "absolute", "files": FILES})
            wait(lambda: re.search("files with absolute paths: the agent on .* is not root", json.dumps(c.get("/v2/queue?embed=waitingFor"))), "the app says why it waits")
        else:
            # These launches are more than a stream and its socket can hold at once.
            large = {"id": "large", "cpus": 0.1, "mem": 32, "cmd": "exec sleep 1000", "instances": 30}
            status, _, answer = c.ask("POST", "/v2/apps", {**large, "files": [{"path": "a", "text": "x" * (512 * 1024 + 1)}]})
            check(status == 422 and "512 KiB" in str(answer), "the refusal states the limit", answer)
            c.accepted("POST", "/v2/apps", {**large, "files": [{"path": "a", "text": "x" * 512 * 1024}]})
            c.wait_running("large", 30)
            check("no link to the master" not in (c.dir / "agent.log").read_text().split("registered with the master")[1], "the agent keeps its link")
            check("(524288 bytes)" in User(c).out("app", "show", "large"), "a long text does not fill the screen")
        c.accepted("DELETE", "/v2/groups/?force=true")


def read(path):
    try:
        return pathlib.Path(path).read_bytes()
    except FileNotFoundError:
        return b""


def a_command_of_another_user_gets_its_files():
    a_command_gets_its_files([], user="nobody")


def an_agent_that_is_not_root_provides_files():
    a_command_gets_its_files(AS_NOBODY)


if __name__ == "__main__":
    if not cluster.DOCKER_SOCKET or not all(shutil.which(program) for program in ("docker-registry", "skopeo", "busybox")):
        print("docker-registry, skopeo, busybox or an engine is missing")
        sys.exit(1 if "docker" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    cluster.main(tasks_get_their_secret_files, an_agent_in_a_container_provides_secrets, a_command_of_another_user_gets_its_files,
                 an_agent_that_is_not_root_provides_files)
