"""The rules of --acls that judge a definition, for apps, pods and jobs in both containerizers. Run under with-dockerd."""
import contextlib
import json
import os
import subprocess
import sys

import cluster
from access import basic, files, signed_in
from cluster import Cluster, check, paths, request, wait
from users import add_image

BUILDER = basic("builder", "builder-secret")
IMAGE = "sly"  # it gives the name `nobody` the id 0
SMALL = {"cpus": 0.01, "mem": 32}
NEVER = {"id": "never", "cron": "0 0 1 1 *", "enabled": False}
TRAEFIK = "traefik.http.routers.r.rule"


def limited(key, *values):
    return [{"principals": {"values": ["builder"]}, key: {"values": list(values)}}, {"principals": {"values": ["builder"]}, key: {"type": "NONE"}}]


ACLS = {"run_tasks": limited("users", "nobody", "41000", "41000:41001"), "use_secrets": limited("secrets", "team/%"), "change_apps": limited("apps", "/team/%"),
        "claim_hosts": limited("hosts", "*.team.example"), "claim_ports": limited("ports", "8000-8099"), "register_frameworks": limited("roles", "other"),
        "view_apps": [{"principals": {"values": ["guest"]}, "apps": {"type": "NONE"}}]}


def parameters(*texts):
    return {"parameters": [dict(zip(("key", "value"), text.split("=", 1))) for text in texts]}


def secret(source):
    return {"secrets": {"s": {"source": source}}, "env": {"S": {"secret": "s"}}}


# What the builder writes, and what comes of it in Docker and natively. A number is the uid of the running container. OK: it is stored.
# A text is a part of the refusal. None: there is no such definition. Members that a kind of definition lacks leave that kind out.
OK, ROOT, COLON, MORE = "stored", "as the user 'root'", 'to "nobody:", with the colon', "counts as root. Leave it out"
USERS = [  # run_tasks
    ({}, COLON, 65534),
    ({"user": "nobody"}, COLON, OK),
    ({"user": "nobody:"}, 65534, 65534),
    ({"user": "41000:41001"}, 41000, 41000),
    ({"user": "root"}, ROOT, ROOT),
    ({"user": "root:"}, ROOT, "'root:'"),
    ({"user": ""}, ROOT, ROOT),
    ({"user": "00"}, ROOT, "'00'"),
    ({"user": "41002"}, "'41002'", "'41002'"),
    (parameters("user=41000"), 41000, None),
    (parameters("user=0", "--u=41000:41001"), 41000, None),
    ({"user": "nobody:", **parameters("user=0", "u=")}, 65534, None),
    ({"user": "root", **parameters("user=41000")}, ROOT, None),
    (parameters("user=41000", "user="), COLON, None),
    (parameters("user=41002"), "'41002'", None),
    *((parameters(f"user={text}"), f"'{text}'", None) for text in ("4294967296", "41000:0")),
    *(({"user": "nobody:", **parameters(text)}, ROOT, None) for text in ("user=root", "u=0", "--user=00", "-u=0:41001", "user=+0", "user=0:", "user= 0",
                                                                         "user=:41001", "user=nobody", "user=nobody:")),
]
TABLE = USERS + [  # the next rows have the user "nobody:"
    # run_tasks and use_secrets: more than the user's rights, and ways into other containers
    ({"privileged": True}, MORE, OK),
    *((parameters(text), MORE, None) for text in ("privileged=", "group-add=0", "cap-add=SYS_ADMIN", "device=/dev/null", "device-cgroup-rule=b 8:* r", "volumes-from=other",
                                                  "pid=host", "net=container:other", "ipc=container:other", "security-opt=no-new-privileges:false")),
    (parameters("privileged=false", "cap-add=NET_BIND_SERVICE", "security-opt=no-new-privileges:true"), OK, None),
    # use_secrets
    (secret("team/key"), OK, OK),
    (secret("other/key"), "use_secrets", "use_secrets"),
    ({"files": [{"path": "key", "secret": "other/key"}]}, "use_secrets", "use_secrets"),
    # claim_hosts and claim_ports
    ({"expose": [{"port": "web", "host": "a.team.example"}]}, OK, OK),
    ({"expose": [{"port": "web", "host": "other.example"}]}, "claim_hosts", "claim_hosts"),
    ({"expose": [{"port": "web", "host": "a.team.example", "redirectFrom": ["other.example"]}]}, "claim_hosts", "claim_hosts"),
    ({"expose": [{"port": "web", "public": 443}]}, "claim_ports", "claim_ports"),
    ({"labels": {TRAEFIK: "Host(`other.example`)"}}, "claim_hosts", "claim_hosts"),
    (parameters(f"label={TRAEFIK}=Host(`a.team.example`)", "label=plain", "publish=80", "p=8000-8001:80-81/udp", "p=[::1]::80"), OK, None),
    (parameters(f"l={TRAEFIK}=Host(`other.example`)"), "claim_hosts", None),
    *((parameters(text), "claim_ports", None) for text in ("publish=443:80", "-p=127.0.0.1:443:80", "p=[::1]:443:80", "p=8099-8100:80-81", "p=1-60000:1-60000")),
    # register_frameworks and change_apps
    ({"role": "team"}, "register_frameworks", "register_frameworks"),
    ({"group": "other"}, "may not change", "may not change"),
]


def docker_part(settings):
    return {"image": IMAGE, **{key: settings.pop(key) for key in ("parameters", "privileged") if key in settings}}


def app(name, kind="DOCKER", instances=0, **settings):
    docker = docker_part(settings)
    return {"id": name, "cmd": f"echo {name}=$(id -u); exec sleep 1000", "instances": instances, **SMALL, "taskKillGracePeriodSeconds": 0,
            "portDefinitions": [{"name": "web"}], "container": {"type": kind, "docker": docker}, **settings}


def pod(name, instances, **settings):
    own = {"user": settings.pop("user")} if "user" in settings else {}
    return {"id": name, "scaling": {"kind": "fixed", "instances": instances}, "networks": [{"mode": "host"}], "environment": settings.pop("env", {}), **settings,
            "containers": [{"name": "c", "resources": SMALL, "image": {"kind": "DOCKER", "id": IMAGE}, "endpoints": [{"name": "web", "hostPort": 0}],
                            "exec": {"command": {"shell": f"echo {name}=$(id -u); exec sleep 1000"}}, **own}]}


def job(name, kind=None, schedules=(), **settings):
    docker = docker_part(settings)
    image = {"DOCKER": {"docker": docker}, "MESOS": {"ucr": {"image": {"id": docker.pop("image") if kind == "MESOS" else ""}, **docker}}}.get(kind, {})
    return {"id": name, "schedules": list(schedules), "run": {"cmd": f"echo {name}=$(id -u)", **SMALL, **image, **settings}}


def as_builder(c, expected, method, path, body=None):
    status, _, answer = cluster.when_unlocked(lambda: c.ask(method, path, body, headers=BUILDER))
    text = answer.get("message", json.dumps(answer)) if isinstance(answer, dict) else answer
    check(status in (200, 201) if expected == OK else status == 403 and expected in text, f"{method} {path} gives: {expected}", body, status, answer)
    return answer


def uids(c, name, count=1):
    def printed():
        outputs = [p for below in ("", "tasks/*/") for p in paths(c.dir / "agent", f"slaves/*/frameworks/*/executors/*/runs/*-*/{below}stdout")]
        found = [int(line.split("=")[1]) for p in outputs for line in p.read_text().splitlines() if line.startswith(f"{name}=")]
        return found if len(found) >= count else None
    return wait(printed, f"{name} has printed its uid {count} times", every=0.1)


@contextlib.contextmanager
def ruled_cluster():
    with files(users="ops ops-secret\nbuilder builder-secret\nguest guest-secret\n", acls=json.dumps(ACLS)) as f, signed_in("ops", "ops-secret"):
        c = Cluster(two_processes=True, flags=[f"--credentials={f['users']}", f"--acls={f['acls']}", "--authenticate_http_readonly", "--authenticate_http_readwrite",
                                               "--no-authenticate_agents", "--mesos_user=nobody"])
        c.dir.chmod(0o755)
        (c.dir / "images").mkdir()
        c.processes[1].args.append(f"--docker_registry={c.dir}/images")
        with c:
            add_image(c, IMAGE)
            yield c


def each_rule_holds_for_each_kind_of_definition():
    started = {}
    for number, (row, in_docker, natively) in enumerate(TABLE):
        for form, kind, expected in ("app", "DOCKER", in_docker), ("job", "DOCKER", in_docker), ("app", "MESOS", natively), ("job", "MESOS", natively), ("pod", "MESOS", natively):
            lacks = {"job": {"expose", "labels", "role"}, "pod": {"privileged"}}.get(form, set())
            if expected is None or lacks & set(row):
                continue
            settings = dict(row) if row in [r[0] for r in USERS] else {"user": "nobody:", **row}
            name = f"/{settings.pop('group', 'team')}/{form}-{kind.lower()}-{number}"
            runs = isinstance(expected, int)
            if form == "job":
                name = name[1:].replace("/", ".")
                as_builder(C, OK if runs else expected, "PUT", f"/muster/jobs/{name}", job(name, kind, **settings))
                if runs:
                    as_builder(C, OK, "POST", f"/muster/jobs/{name}/runs")
            else:
                as_builder(C, OK if runs else expected, "POST", f"/v2/{form}s", app(name, kind, int(runs), **settings) if form == "app" else pod(name, int(runs), **settings))
            if runs:
                started[name] = expected
            elif expected == OK and "expose" in row:  # the next kind claims the same host
                C.accepted("DELETE", f"/v2/{form}s{name}", want=(200, 202))
    for name, uid in started.items():
        check(uids(C, name) == [uid], f"{name} runs as {uid}", uids(C, name))


def command(*words, who="builder"):
    login = {"MUSTER_URL": f"http://{who}:{who}-secret@127.0.0.1:{C.api}", "HOME": str(C.dir)}
    done = subprocess.run([cluster.MUSTER, *map(str, words)], env={**os.environ, **login}, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def exempt(who):
    return request(C.api, "GET", "/muster/status", headers=basic(who, f"{who}-secret"))[2].get("exemptFromRunTasks")


def stored_definitions_go_on_but_get_no_new_code():
    check(exempt("ops") is None, "the builder's own definitions are not named", exempt("ops"))
    name, path = "/team/old/web", "/v2/apps/team/old/web"
    first = C.accepted("POST", "/v2/apps", app(name, env={"A": "1"}))["version"]
    C.accepted("PUT", f"{path}?force=true", {"env": {"A": "2"}})
    C.accepted("POST", "/v2/apps", app("/other/old"))
    C.accepted("POST", "/v2/apps", app("/team/root/meant", user="root"))
    C.accepted("PUT", "/muster/jobs/team.old", job("team.old", "DOCKER"))
    for who in "ops", "builder":
        check(exempt(who) == {"apps": [name], "jobs": ["team.old"]}, "the status names what the rule would refuse", who, exempt(who))
    check(exempt("guest") is None and "/team/old/web, job team.old" in command("status")[1], "but only to those who see it", exempt("guest"), command("status"))

    as_builder(C, OK, "PUT", path, {"version": first})
    as_builder(C, OK, "PUT", "/v2/groups/team/old", {"scaleBy": 1})
    as_builder(C, OK, "PATCH", path, {"instances": 1})
    as_builder(C, OK, "POST", f"{path}/restart")
    as_builder(C, OK, "PUT", "/muster/jobs/team.old", job("team.old", "DOCKER", [NEVER]))
    as_builder(C, OK, "POST", "/muster/jobs/team.old/runs")
    check(uids(C, name, 2) + uids(C, "team.old") == [0, 0, 0], "the containers keep their user")
    C.wait_quiet()
    (C.dir / "old.json").write_text(json.dumps(app(name, instances=1, env={"A": "1"})))
    check(command("apply", "-f", C.dir / "old.json")[0] == 0, "the same file is applied", command("diff", "-f", C.dir / "old.json"))

    for change in {"cmd": "id"}, {"env": {"A": "3"}}, {"fetch": [{"uri": "/dev/null"}]}, {"healthChecks": [{"protocol": "COMMAND", "command": {"value": "id"}}]}:
        new = app(name, **{"env": {"A": "1"}, **change})
        as_builder(C, COLON, "PATCH", path, change)
        as_builder(C, COLON, "PUT", "/v2/apps", [new])
        as_builder(C, COLON, "PUT", "/v2/groups/team/old", {"apps": [new]})
        as_builder(C, COLON, "POST", f"{path}/versions", [{**new, "version": "2020-01-01T00:00:00.000Z"}])
    as_builder(C, COLON, "PUT", "/muster/jobs/team.old", job("team.old", "DOCKER", cmd="id"))
    as_builder(C, COLON, "POST", "/muster/jobs/team.once/runs", {"job": job("team.once", like=name)})
    as_builder(C, ROOT, "PATCH", "/v2/apps/team/root/meant", {"instances": 1})
    for task, may in (C.wait_running(name, 1)[0], False), (C.wait_running("/team/app-docker-2", 1)[0], True):
        status, output = command("task", "exec", task["id"], "--", "id", "-u")
        check((status, output.strip()) == (0, "65534") if may else status != 0 and "may not" in output, "a command in a task has the same rule", status, output)
    for user, status in ("", 1), ("user: nobody", 1), ("user: '41000'", 0), ("x-muster: {user: 'nobody:'}", 0):
        (C.dir / "compose.yaml").write_text(f"name: team\nservices:\n  web:\n    image: {IMAGE}\n    {user}\n")
        output = command("diff", "-f", C.dir / "compose.yaml")[1]
        check((COLON in output) == (status == 1) and "/team/web" in output, "Compose has the same rule", user, output)


def a_compose_project_has_the_same_rules():
    def apply(user, note, who):
        (C.dir / "compose.yaml").write_text(f"name: team\nservices:\n  shop:\n    image: {IMAGE}\n    {user}\n    stop_grace_period: 0s\n    x-muster: {{release: null}}\n"
                                            f"    command: [sh, -c, 'echo shop-{note}=$$(id -u); exec sleep 1000']\n")
        return command("apply", "-f", C.dir / "compose.yaml", who=who)
    for user, note, who, status in ("", "a", "ops", 0), ("", "a", "builder", 0), ("", "b", "builder", 1), ("user: '41000'", "b", "builder", 0):
        done = apply(user, note, who)
        check(done[0] == status and (COLON in done[1]) == (status == 1), "a stored project is applied unchanged, and a change needs a user", user, note, done)
    check(uids(C, "shop-a") + uids(C, "shop-b") == [0, 41000], "only the change gives it another user")


def a_job_does_not_become_root_through_its_app():
    for name, tie in ("like", {"like": "/team/like"}), ("before", {}):
        path, job_id = f"/v2/apps/team/{name}", f"team.{name}"
        release = {} if tie else {"release": {"before": job_id, "watchSeconds": 0}}

        def store_job(expected, user):
            as_builder(C, expected, "PUT", f"/muster/jobs/{job_id}", job(job_id, user=user, **tie))

        def store_app(expected, kind, **more):
            as_builder(C, expected, "PUT", f"{path}?force=true", app(f"/team/{name}", kind, **{"user": "41000", **release, **more}))
        store_job(OK, "nobody")
        store_app(OK, "MESOS")
        store_app(f"The job '{job_id}' is like", "DOCKER")
        store_app(f"The job '{job_id}' is like", "DOCKER", **parameters("u=41000"))  # a job takes only the spelling `user`
        store_job(OK, "nobody:")
        store_app(OK, "DOCKER")
        store_job(COLON, "nobody")
        store_app(OK, "MESOS")
        store_job("can be rolled back to an earlier version", "nobody")
    as_builder(C, OK, "POST", "/v2/apps", app("/team/colon", "MESOS"))
    as_builder(C, OK, "PUT", "/muster/jobs/team.colon", job("team.colon", user="nobody", like="/team/colon"))
    as_builder(C, OK, "PUT", "/v2/apps/team/colon?force=true", app("/team/colon", user="41000:"))
    as_builder(C, OK, "POST", "/muster/jobs/team.colon/runs")
    check(uids(C, "team.colon") == [65534], "the app's colon also holds for the job's user", uids(C, "team.colon"))


def a_job_does_not_become_root_through_a_version_that_comes_back():
    name, path, back = "/team/back", "/v2/apps/team/back", "can be rolled back to an earlier version"
    stubborn = {"user": "41000", "instances": 1, "taskKillGracePeriodSeconds": 60,
                "cmd": f"trap '' TERM; echo {name}=$(id -u); until [ -e $MESOS_SANDBOX/end ]; do sleep 0.1; done"}
    release = {"before": "team.back", "watchSeconds": 0}

    def store_job(expected, user):
        as_builder(C, expected, "PUT", "/muster/jobs/team.back", job("team.back", user=user))
    store_job(OK, "nobody:")
    as_builder(C, OK, "POST", "/v2/apps", app(name, user="41000", release=release))
    as_builder(C, OK, "PUT", f"{path}?force=true", app(name, user="41000", release=None))
    store_job(back, "nobody")
    C.accepted("DELETE", "/muster/jobs/team.back", want=(200,))
    store_job(back, "nobody")
    store_job(OK, "nobody:")
    as_builder(C, OK, "PUT", f"{path}?force=true", app(name, release=release, **stubborn))
    uids(C, name)
    as_builder(C, OK, "DELETE", f"{path}?force=true")  # this deployment can be cancelled until the task ends
    store_job(back, "nobody")
    for sandbox in paths(C.dir / "agent", "slaves/*/frameworks/*/executors/team_back*/runs/*-*"):
        (sandbox / "end").touch()
    wait(lambda: C.ask("PUT", "/muster/jobs/team.back", job("team.back", user="nobody"), headers=BUILDER)[0] in (200, 201), "the job is free once the app is gone")


def the_flags_keep_their_meaning():
    C.processes[0].stop()
    C.processes[0].args.append("--no-root_submissions")
    C.processes[0].start()
    C.wait_ready()
    C.accepted("POST", "/v2/apps", app("/other/image", instances=1))
    check(uids(C, "/other/image") == [0] and "/other/image" not in exempt("ops")["apps"], "--no-root_submissions allows the user of an image", exempt("ops"))
    agent, warning = C.processes[1], "tasks can run as root whatever run_tasks says"
    check(warning not in agent.log.read_text(), "an agent that switches users does not warn")
    agent.stop()
    agent.args.append("--no-switch_user")
    agent.start()
    wait(lambda: warning in agent.log.read_text(), "an agent that ignores users warns")


if __name__ == "__main__":
    if not cluster.DOCKER_SOCKET or os.geteuid() != 0:
        print("this test needs root and with-dockerd")
        sys.exit(1 if "docker" in os.environ.get("MU_REQUIRE", "") else 77)
    with ruled_cluster() as C:
        try:
            cluster.main(each_rule_holds_for_each_kind_of_definition, stored_definitions_go_on_but_get_no_new_code, a_job_does_not_become_root_through_its_app,
                         a_job_does_not_become_root_through_a_version_that_comes_back, a_compose_project_has_the_same_rules, the_flags_keep_their_meaning)
        except SystemExit as end:
            if end.code:  # the cluster then prints its log
                raise
