"""The ordinary job of a deployer: own folders, refusals and approvals, runs, restores, alerts and the password. Run under with-dockerd."""
import http.server
import json
import os
import re
import shlex
import subprocess
import threading

import cluster
import people_kit
from access import files, signed_in
from cluster import Cluster, check, wait
from differential_kit import HOST, build, call
from people_kit import bearer, expect

SERVICE = {"image": "busybox", "pull_policy": "never", "command": "sleep 1000", "stop_grace_period": "0s", "x-muster": {"release": {"watchSeconds": 0}}}
IDLE = {**SERVICE, "scale": 0}
TOKENS = {}


def muster(who, *words, status=0, given=""):
    env = {**os.environ, "MUSTER_URL": f"http://ci:{TOKENS[who]}@127.0.0.1:{C.api}", "HOME": str(C.dir)}
    done = subprocess.run([cluster.MUSTER, *words], env=env, cwd=C.dir / "project", input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
    check(done.returncode == status, f"the {who}'s {words} ends with {status}", done.returncode, done.stdout)
    return done.stdout


def apply(name, services, who="deployer", status=0, **more):
    (C.dir / "project/compose.yaml").write_text(json.dumps({"services": services, **more}, indent=1))
    return muster(who, "apply", "-f", "compose.yaml", f"--name={name}", status=status)


def container(app):
    return json.loads(call("docker", "inspect", call("docker", "ps", "-qf", f"label=MESOS_TASK_ID={C.wait_running(app, 1)[0]['id']}").strip()))[0]


def shell(app, line):
    return call("docker", "exec", container(app)["Id"], "sh", "-ec", line)


def switches(seen):
    return [seen["Config"]["Labels"].get(key) for key in ("traefik.enable", "Traefik.Enable")]


def restart(process):
    process.stop()
    process.start()
    C.wait_ready()
    wait(lambda: all(C.ask("GET", f"/muster/{part}")[0] == 200 for part in ("tokens", "approvals", "jobs")), "the leader has loaded its stores")
    wait(lambda: C.get("/muster/network")["is_ready"], "the private network is ready")


def parts_of_volumes_are_mounted_and_lead_nowhere_else():
    (C.dir / "outside").mkdir()
    (C.dir / "outside/note").write_text("outside")
    (C.dir / "project/settings").write_text("first\n")
    part = {"type": "volume", "source": "data", "target": "/part", "volume": {"subpath": "a/b"}}
    build("routed", "-", "FROM busybox\nLABEL traefik.http.routers.blog.rule=any Traefik.Enable=true")
    web = {**SERVICE, "image": "routed", "container_name": "blog-db", "volumes": ["data:/all", part, "./settings:/settings"]}
    said = apply("shop/parts", {"web": web}, volumes={"data": {}})
    check(shell("shop/parts/web", "echo own >/part/note; echo second >>/settings; cat /all/a/b/note /settings") == "own\nfirst\nsecond\n", "both are writable")
    seen = container("shop/parts/web")
    labels = C.app("shop/parts/web")["labels"]
    check("container_name=blog-db" in said and "blog-db" not in labels.values(), "another group's name stays free", said, labels)
    check(switches(seen) == ["false"] * 2, "Traefik skips the image's labels by default", seen["Config"])
    # `docker cp` looks the sources of the mounts up again, as a start does.
    shell("shop/parts/web", f"mv /all/a/b /all/a/c; ln -s {C.dir}/outside /all/a/b")
    stale = C.dir / "agent/volume_parts/stale"
    stale.mkdir(parents=True)
    C.processes[1].args.append("--no-docker_guard_traefik")
    restart(C.processes[1])
    wait(lambda: not stale.exists(), "a new agent removes unknown pins")
    call("docker", "cp", f"{seen['Id']}:/part/note", C.dir / "copy")
    check((C.dir / "copy").read_text() == "own\n", "the engine does not follow the link")
    muster("deployer", "app", "scale", "shop/parts/web", "0")
    wait(lambda: not list(stale.parent.iterdir()), "the pins end with the container")
    check(list(C.dir.glob("agent/volumes/**/a/c/note")), "the data stays")
    apply("shop/routed", {"web": {**SERVICE, "image": "routed", "network_mode": "none"}})
    check(switches(container("shop/routed/web")) == [None, "true"], "with the flag, they count")


def start_above_a_volume_of_the_image(app):
    """Return the files that the app's VOLUME has in its persistent volume."""
    build("declaring", "-", "FROM busybox\nRUN mkdir -p /data/db && echo seed >/data/db/seed\nVOLUME /data/db")
    mounts = [{"containerPath": "v", "mode": "RW", "persistent": {"size": 2}}, {"containerPath": "/data", "hostPath": "v", "mode": "RW"}]
    C.accepted("POST", "/v2/apps", {"id": app, "cmd": "sleep 1000", "cpus": 0.01, "mem": 32, "taskKillGracePeriodSeconds": 0,
                                    "container": {"type": "DOCKER", "docker": {"image": "declaring"}, "volumes": mounts}})
    check(shell(app, f"touch /data/db/{app}; cat /data/db/seed") == "seed\n", "the task has the image's files")
    return list(C.dir.glob(f"agent/volumes/**/db/{app}"))


def a_volume_of_the_image_is_pinned():
    check(start_above_a_volume_of_the_image("pinned"), "the data is in the persistent volume")
    check(any("/volume_parts/" in mount["Source"] for mount in container("pinned")["Mounts"]), "the engine gets a pin")
    muster("admin", "app", "scale", "pinned", "0")
    wait(lambda: not list((C.dir / "agent/volume_parts").iterdir()), "the pin ends with the container")


def an_engine_that_misses_the_pins_starts_nothing():
    agent = C.processes[1]
    web = {**SERVICE, "volumes": [{"type": "volume", "source": "data", "target": "/part", "volume": {"subpath": "a"}}]}
    agent.prefix = ("unshare", "--mount")
    restart(agent)
    check(not start_above_a_volume_of_the_image("unpinned"), "a task that asks for no part starts with an anonymous volume")
    apply("shop/hidden", {"web": {**web, "scale": 0, "network_mode": "none"}}, volumes={"data": {}})
    muster("deployer", "app", "scale", "shop/hidden/web", "1", "--detach")
    wait(lambda: "--docker_trust_tasks" in str(C.app("shop/hidden/web").get("lastTaskFailure")), "the launch fails with advice")
    agent.args.append("--docker_trust_tasks")
    restart(agent)
    C.wait_running("shop/hidden/web", 1)


def a_refusal_quotes_the_file_and_an_approval_ends_it():
    media = f"{C.dir}/media"
    vpn = {**IDLE, "cap_add": ["CHOWN", "net_admin"], "network_mode": "host", "labels": {"traefik.enable": "true"}, "volumes": [f"{media}/:/m:ro", "old:/old", "disk:/disk"]}
    call("docker", "volume", "create", "theirs")
    top = {"volumes": {"old": {"external": True, "name": "theirs"}, "disk": {"driver_opts": {"type": "none", "o": "bind", "device": media}}}}
    said = apply("shop/net", {"vpn": vpn, "web": {**IDLE, "ports": ["8099:80"]}}, status=1, **top)
    lines = (C.dir / "project/compose.yaml").read_text().splitlines()
    for quote, word in (("cap_add: net_admin", "net_admin"), ("network_mode: host", "network_mode"), ("labels: traefik.enable", "traefik"), ("volumes: old:/old", "old:/old"),
                        (f"volumes: {media}/?:/m:ro", "/m:ro"), ("driver_opts of the volume disk", "driver_opts"), ("ports: 8099", "8099")):
        found = re.search(rf"compose.yaml:(\d+):\d+: {quote}\n", said)
        check(found and word in lines[int(found[1]) - 1], f"the refusal has the line of {quote}", said)
    check(not re.search("Docker parameter|hostPath|CHOWN", said), "it has only the file's words", said)
    commands = [shlex.split(line) for line in re.findall("approve it: muster (.*)", said)]
    muster("deployer", *commands[0], status=1)
    check("root on each host" in muster("admin", "approval", "add", "shop/net/vpn", "privileged", "--dry-run"), "a dry run tells the risk")
    muster("admin", "approval", "add", "shop/net/vpn", "cap-ad=NET_ADMIN", status=1)
    for words in commands:
        check("They get " in muster("admin", *words), "the administrator learns what it gives")
    for master in cluster.if_long(C.processes[0]):
        restart(master)
    for command in "first", "second":
        apply("shop/net", {"vpn": {**vpn, "command": command}}, **top)
    muster("deployer", "app", "rollback", "shop/net/vpn", "1")
    check("done" in muster("deployer", "job", "run", "--like=shop/net/vpn", "echo do''ne").split(), "a job like the service runs")
    for services in {"other": vpn}, {"vpn": {**vpn, "privileged": True}}, {"vpn": {**vpn, "volumes": [f"{media}:/m"]}}, {"vpn": {**vpn, "volumes": [f"{media}/in:/m:ro"]}}:
        check("can approve" in apply("shop/net", services, status=1, **top), "nothing else is approved")
    check("is a group" in muster("admin", "approval", "add", "shop/net", "pid=host", status=1), "an approval is for one service")
    check("cap_add=NET_ADMIN" in muster("deployer", "approval", "list", "shop") and "NET_ADMIN" not in muster("stranger", "approval", "list"), "only the group sees it")
    check("still has" in muster("admin", "approval", "remove", "shop/net/vpn", "cap_add: net_admin"), "a withdrawal says what stays")
    check("Only an administrator" in apply("shop/net", {"vpn": vpn}, status=1, **top), "the service is the administrators' again")
    said = apply("shop/net", {"vpn": {**vpn, "cap_add": []}}, status=1, **top)
    check("Ask one to apply" in said and "Leave it out" not in said, "nobody is told to leave out what the file lacks", said)


def processes_are_shared_only_among_own_services():
    apply("shop/own", {"web": IDLE, "debug": {**IDLE, "pid": "service:web"}})
    services = {"web": {**IDLE, "privileged": True}, "debug": {**IDLE, "pid": "service:web"}}
    apply("shop/mixed", services, "admin")
    services["debug"]["command"] = "other"
    check("pid: service:web" in apply("shop/mixed", services, status=1), "the joiner of a privileged service is refused")


def a_global_service_has_a_volume_of_its_group():
    service = {**SERVICE, "deploy": {"mode": "global", "placement": {"constraints": ["node.hostname == none"]}}, "volumes": ["data:/data"]}
    for who in "deployer", "admin":
        apply("shop/all", {"log": service}, who, volumes={"data": {}})
        check("source=muster_shop_all__data" in str(C.app("shop/all/log")), f"the {who} gets the group's volume")
    theirs = {"data": {"external": True, "name": "muster_shop_all__data"}}
    check("volumes: data:/data" in apply("staging/all", {"log": service}, "stranger", 1, volumes=theirs), "no other group gets it")


def a_run_gets_the_network_of_its_role():
    for who, more, mode in ("deployer", [], "container"), ("operator", ["--port=80"], "container"), ("admin", [], "host"):
        muster(who, "run", f"--name=shop/{who}", "--instances=0", *more, "--image=busybox", "true")
        check(C.app(f"shop/{who}")["networks"][0]["mode"] == mode, f"the {who} gets the mode {mode}")
    for line in cluster.if_long("ip addr"):
        check("inet 10." in muster("deployer", "job", "run", "--image=busybox", line), "a job gets the private network, and a name in the group")


def a_backup_goes_to_another_project():
    (C.dir / "safe").mkdir()
    muster("admin", "backup", "target", "add", "safe", C.dir / "safe")
    check(muster("deployer", "backup", "target", "list") == "safe\n", "a deployer learns only the name")
    db = {"db": {**SERVICE, "volumes": ["data:/data"]}}
    apply("shop/live", db, volumes={"data": {"x-muster": {"backup": {"to": "safe", "schedule": "0 0 29 2 *"}}}})
    apply("staging", db, "stranger", volumes={"data": {}})
    shell("shop/live/db", "echo orders >/data/rows")
    muster("deployer", "volume", "backup", "shop/live/db")
    check("role operator" in muster("deployer", "volume", "restore", "shop/live/db", "--backup=latest", status=1), "the refusal names the role")
    for who in "operator", "stranger":
        muster(who, "volume", "restore", "shop/live/db", "staging/db", "--backup=latest", status=1)
    muster("deployer", "app", "delete", "shop/live/db", "--yes")
    check("volume restore /shop/live/db" in muster("deployer", "volume", "backups"), "the backups of a deleted app are listed")
    muster("both", "volume", "restore", "shop/live", "staging", "--backup=latest")
    check(shell("staging/db", "cat /data/rows") == "orders\n", "the other project has the data")


def a_renamed_service_keeps_its_data_and_host_name():
    apply("shop/named", {"db": {**SERVICE, "volumes": ["data:/data"]}}, volumes={"data": {"name": "orders"}})
    host_name = shell("shop/named/db", "hostname | tee /data/name")
    renamed, volumes = {"pg": {**SERVICE, "volumes": ["rows:/data"]}}, {"rows": {"name": "orders"}}
    apply("shop/named", renamed, volumes=volumes)
    task = C.wait_running("shop/named/pg", 1)[0]["id"]
    check([row["name"] for row in json.loads(muster("deployer", "volume", "list", "shop/named/pg:rows", "--json"))] == ["rows"], "the new names find the volume")
    older = {"networks": [{"mode": "host"}], "portDefinitions": []}  # as 0.4.0 has stored the former app
    expect(403, C.api, "PUT", "/v2/apps/shop/named/db", older, bearer(TOKENS["deployer"]))
    for env, mode, status in ({"KEY": "value"}, "host", 1), ({}, "none", 0):  # the leader converts only the bare definition
        C.accepted("PUT", "/v2/apps/shop/named/db", {**older, "env": env})
        C.wait_quiet()
        version = C.app("shop/named/db")["version"]
        restart(C.processes[0])
        loaded = C.app("shop/named/db")
        check(loaded["networks"] == [{"mode": mode}] and loaded["version"] == version, "the load makes no new version", loaded)
        apply("shop/named", renamed, status=status, volumes={"rows": {"name": "orders", "x-muster": {"size": "32m"}}})
    check(muster("operator", "compose", "-p", "shop/named", "exec", "-T", "pg", "sh", "-c", "hostname; cat /data/name") == host_name * 2, "both are kept")
    check(C.running("shop/named/pg")[0]["id"] == task, "the conversion restarts nothing")
    if not cluster.IS_SHORT:
        apply("shop/back", {"db": {**SERVICE, "volumes": ["rows:/data"]}}, volumes=volumes)
        apply("shop/back", renamed, volumes=volumes)
        shell("shop/back/pg", "echo new >/data/row")
        muster("deployer", "app", "scale", "shop/back/pg", "0")
        muster("deployer", "app", "rollback", "shop/back")
        check(shell("shop/back/db", "cat /data/row") == "new\n" and not C.running("shop/back/pg"), "a rollback undoes the rename")


def two_compose_names_share_no_project():
    apply("shop/my_app", {"web": IDLE})
    check("'shop_my_app'" in apply("shop/my-app", {"web": IDLE}, status=1), "the refusal names the other project")
    for name, words, status in ("my-app", "down -v", 1), ("my_app", "ps", 0), ("my-app", "up -d --rename-project", 0), ("my_app", "ps", 1), ("my-app", "down -v", 0):
        muster("deployer", "compose", "-f", "compose.yaml", "-p", f"shop/{name}", *words.split(), status=status)


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.got.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response_only(204)
        self.end_headers()


def a_group_has_its_own_receivers():
    def ask(want, who, method, name, host=HOST, **more):
        body = {"kind": "webhook", "url": f"http://{host}:{server.server_port}/", **more} if method == "PUT" else None
        return expect(want, C.api, method, f"/muster/alerts/receivers/{name}", body, bearer(TOKENS[who]))
    with http.server.HTTPServer(("", 0), Receiver) as server:
        server.got = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        ask(200, "admin", "PUT", "watch", apps="/shop")
        for name, more in ("team", {}), ("team", {"apps": "/shop,/staging"}), ("watch", {"apps": "/shop"}):
            ask(403, "deployer", "PUT", name, **more)
        ask(200, "deployer", "PUT", "team", "localhost", apps="/shop")
        check("not public" in ask(424, "deployer", "POST", "team/test")["message"] and not server.got, "the leader's loopback gets nothing")
        for want, name in (200, "team"), (200, "second"), (200, "third"), (403, "fourth"):
            ask(want, "deployer", "PUT", name, apps="/shop")
        ask(200, "deployer", "POST", "team/test")
        check(server.got, "another address gets the message")
        check("team" in muster("deployer", "alert", "list") and "team" not in muster("stranger", "alert", "list"), "only the group sees it")
        for want, who, name in (403, "stranger", "team"), (403, "deployer", "watch"), (200, "deployer", "team"):
            ask(want, who, "DELETE", name)
        server.shutdown()


def a_user_changes_the_own_password():
    ann = people_kit.user(C.api, "ann", "deployer", apps="/shop")
    TOKENS.update(ann=ann["Authorization"].split()[1], pipeline=people_kit.token(C.api, "of-ann", "deployer", by=ann, apps="/shop"))
    for who, old, status in ("ann", "wrong", 1), ("pipeline", people_kit.PASSWORD, 1), ("ann", people_kit.PASSWORD, 0):
        muster(who, "user", "password", given=f"{old}\nanother long password\n", status=status)
    expect(401, C.api, "GET", "/v2/apps", by=ann)
    people_kit.session(C.api, "ann", "another long password")
    muster("pipeline", "app", "list")


if __name__ == "__main__":
    check(cluster.DOCKER_SOCKET, "the test runs under with-dockerd")
    cluster.use_cheaper_programs()
    call("sh", "-ec", f"ip link add lan0 type bridge; ip addr add {HOST}/24 dev lan0; ip link set lan0 up")
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret", key="5a" * 32) as f, signed_in("ops", "ops-secret"):
        with Cluster(two_processes=True, agent_flags=["--services", "--gateway", f"--credential=file://{f['agent']}"],
                     flags=[f"--credentials={f['users']}", f"--secrets_key={f['key']}", *people_kit.CLOSED]) as C:
            (C.dir / "project").mkdir()
            people_kit.wait_loaded(C.api)
            wait(lambda: C.get("/muster/network")["is_ready"], "the private network is ready")
            TOKENS["admin"] = people_kit.token(C.api, "admin", "admin")
            for name, apps in {"deployer": "/shop", "operator": "/shop", "stranger": "/staging", "both": "/shop,/staging"}.items():
                TOKENS[name] = people_kit.token(C.api, name, "deployer" if name == "deployer" else "operator", apps=apps)
            try:
                cluster.main(a_run_gets_the_network_of_its_role, processes_are_shared_only_among_own_services, a_backup_goes_to_another_project,
                             a_renamed_service_keeps_its_data_and_host_name, two_compose_names_share_no_project,
                             a_group_has_its_own_receivers, a_user_changes_the_own_password, parts_of_volumes_are_mounted_and_lead_nowhere_else,
                             a_volume_of_the_image_is_pinned, a_global_service_has_a_volume_of_its_group, a_refusal_quotes_the_file_and_an_approval_ends_it,
                             *cluster.if_long(an_engine_that_misses_the_pins_starts_nothing))
            except SystemExit as end:
                if end.code:  # the cluster then prints its log
                    raise
