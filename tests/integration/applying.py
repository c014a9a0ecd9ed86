"""`muster diff` and `muster apply`, and the guide docs/mesos/apply.md."""
import json
import os
import subprocess
import tempfile

import cluster
from cluster import Cluster, check, wait
from howto import Page

SMALL = "cpus: 0.1, mem: 32"


class Repository:
    """A folder with definitions, and the commands that run in it."""

    def __init__(self, c, name):
        self.c, self.dir = c, c.dir / name
        self.env = {**os.environ, "MUSTER_URL": f"127.0.0.1:{c.api}"}

    def write(self, name, text):
        path = self.dir / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text if isinstance(text, bytes) else text.encode())

    def start(self, *args):
        return subprocess.Popen([cluster.MUSTER, *args], cwd=self.dir, env=self.env, text=True, stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def finish(self, process, code, *expected, stdin=""):
        shown = process.communicate(stdin, timeout=120)[0]
        check(process.returncode == code, f"{process.args[1:]} ends with {code}", process.returncode, shown)
        for text in expected:
            check(text in shown, f"{process.args[1:]} says {text!r}", shown)
        return shown

    def run(self, line, code, *expected, stdin=""):
        return self.finish(self.start(*line.split()), code, *expected, stdin=stdin)


def versions(c, group):
    return {a["id"]: a["version"] for a in c.get("/v2/apps")["apps"] + c.get("/v2/pods") if a["id"].startswith(group)}


def task_ids(c, app):
    return sorted(t["id"] for t in c.tasks(app))


def only_what_differs_is_changed(c):
    r = Repository(c, "changes")

    def write(web, env="A: x, DB_PASSWORD: hunter1, URL: 'db://u:hunter1@h/x'"):
        r.write("a/web.yaml", f"{{id: /a/web, cmd: exec sleep 1000, {SMALL}, portDefinitions: [{{name: http}}], env: {{{env}}}, {web}}}")

    write("instances: 2, labels: {team: x}, expose: [{port: http, as: 80}]")
    r.write("a/more/rest.json", json.dumps({"id": "/a", "groups": [{"id": "empty", "apps": []}], "pods": [
        {"id": "pod", "containers": [{"name": "c", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "exec sleep 1000"}}}]}]}))
    r.write("a/.hidden.yaml", "[")
    r.write("a/notes.txt", "[")
    shown = r.run("diff -f a", 7, "create /a/web (2 instances)", "create /a/pod", "create the group /a/empty", 'env.A: "x"')
    check("hunter" not in shown and not versions(c, "/a/"), "a diff hides passwords, and changes nothing", shown)
    r.run("apply -f a", 0)
    first, tasks = versions(c, "/a/"), task_ids(c, "a/web")
    check(len(first) == 2 and len(set(first.values())) == 1 and len(tasks) == 2, "one deployment has made both", first, tasks)

    write("expose: [{as: 80, port: http}], labels: {team: x}, instances: 2", env="URL: 'db://u:hunter1@h/x', DB_PASSWORD: hunter1, A: x")
    check(r.run("diff -f a", 0) == r.run("apply -f a -f a/web.yaml", 0) == "Nothing to change.\n", "the same definitions are no change")
    check(json.loads(r.run("apply -f a --json", 0)) == {"result": "unchanged"} and versions(c, "/a/") == first, "and make no version")

    write("instances: 3, labels: {team: x}")
    r.run("diff -f a", 7, "instances: 2 -> 3", "expose: [", "Restarts no instance.")
    write("instances: 2", env="A: y, DB_PASSWORD: hunter2, URL: 'db://u:hunter2@h/x'")
    shown = r.run("diff -f a", 7, 'env.A: "x" -> "y"', "env.DB_PASSWORD: (hidden), changed", 'labels.team: "x" -> (none)',
                  f"Restarts 2 instances: web.{tasks[0][-6:]} on 127.0.0.1")
    check("hunter" not in shown + r.run("diff -f a --json", 7) and "/a/pod" not in shown, "no password and no unchanged pod is shown", shown)

    expect = shown[shown.index("--expect="):].split()[0]
    c.accepted("PUT", "/v2/apps/a/web", {"backoffSeconds": 7})
    c.wait_quiet()
    r.run(f"apply -f a {expect}", 5, "Somebody has changed /a/web since the diff.")
    check(c.app("a/web")["backoffSeconds"] == 7, "the other change is kept")
    expect = "--expect=" + json.loads(r.run("diff -f a --json", 7))["token"]
    r.run(f"apply -f a {expect}", 0, "update /a/web: ", "(restarts 2 instances)")
    app = c.get("/v2/apps/a/web?embed=app.muster")["app"]
    check(app["backoffSeconds"] == 1 and not app["labels"] and "expose" not in app, "members that the file lacks have their defaults", app)
    check(versions(c, "/a/")["/a/pod"] == first["/a/pod"], "the pod keeps its version")
    r.run(f"apply -f a {expect}", 0, "Nothing to change.")


def all_errors_have_a_place(c):
    r = Repository(c, "errors")
    r.write("one.yaml", "id: /e\ncolour: red\napps:\n  - id: a\n    cmd: x\n    memory: 5\n    instances: many\n  - id: b\n    cmd: x\n    cpus: -1\n"
                        "  - id: c\n    cmd: x\n")
    r.write("two.json", '[{"cmd": "x",\n  "id": "/e/c"}]')
    r.run("apply -f one.yaml -f two.json", 1, "one.yaml:2:1: colour: Muster's groups have no such field.",
          "one.yaml:6:5: memory: Muster's apps have no such field. Did you mean 'mem'?", "one.yaml:7:5: instances: ", "one.yaml:10:5: cpus: ",
          "/e/c is defined twice.", "one.yaml:11:5", "two.json:2:3")
    r.run("diff -f -", 1, "standard input:4:1: constraints: ", stdin="id: /e/a\ncmd: x\n\nconstraints: [[hostname, LIKE, '(']]\n")
    r.run("diff -f -", 1, "standard input:2:21: dependencies: ", stdin="---\n{id: /e/a, cmd: xx, dependencies: [/e/a]}")
    r.run("diff -f -", 1, "standard input:2:34: Cannot read nothing", stdin="---\n{id: x, files: [{path: aa, from: nothing}]}")
    r.write("empty/a.yaml", "# nothing\n")
    r.run("apply -f empty", 1, "empty/a.yaml: The file has no definition.")
    r.write("none/notes.txt", "")
    r.run("apply -f none", 1, "none: The directory has no file")
    r.run("apply", 2, "-f")
    body = {"definitions": [{"id": "/e/a", "cmd": "x"}]}
    for query in ("dryrun=true", "dryRun=yes", "prune=true&group=", "prune=true&group=.", "prune=true&group=//"):
        check(c.ask("POST", f"/muster/apply?{query}", body)[0] == 400, "a mistyped parameter is refused", query)
    for member, name, words in (("newestSecrets", "", "invalid name"), ("changedSecrets", "a", "dryRun=true")):
        answer = c.ask("POST", "/muster/apply", {**body, member: [name]})
        check(answer[0] == 422 and member in str(answer) and words in str(answer), "a wrong list of secrets is refused", answer)
    check(not versions(c, "/e/"), "nothing is created")


def prune_deletes_only_in_named_groups_and_no_volumes(c):
    r = Repository(c, "prune")
    idle = {"cmd": "x", "instances": 0}
    disk = {"container": {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}}
    c.accepted("PUT", "/v2/apps", [{"id": "/p/old", **idle}, {"id": "/p/sub/old", **idle}, {"id": "/p/db", **idle, **disk}, {"id": "/px", **idle}])
    c.wait_quiet()
    r.write("root.json", json.dumps({"id": "/", "apps": [{"id": "/p/web", **idle}]}))
    r.run("apply -f root.json --prune", 1, "name no group")
    r.run("diff -f root.json --prune --group /", 7, "delete /px")
    r.run("apply -f - --prune", 1, "standard input:4:3: 'apps' has no value.", stdin="id: /\ngroups:\n- id: p\n  apps:\n")
    r.write("p.json", json.dumps({"id": "/p", "apps": [{"id": "web", **idle}]}))
    r.run("apply -f p.json", 0, "/p/old is not in the files. It stays", "/p/sub/old is not in the files.")
    r.run("diff -f p.json", 0)
    r.run("apply -f p.json --prune", 0, "delete /p/old", "only 'muster app delete p/db' deletes it")
    check(sorted(versions(c, "/p")) == ["/p/db", "/p/web", "/px"], "the volume and other groups stay", versions(c, "/p"))


def a_compose_file_prunes_no_nested_project(c):
    r = Repository(c, "nested")
    idle, cron = {"image": "a", "scale": 0}, {"image": "a", "x-muster": {"schedule": "0 0 1 1 *"}}
    r.write("compose.yaml", json.dumps({"services": {"web": idle, "old": idle, "nightly": cron}}))
    for name in "w", "w/pr-1":
        r.run(f"apply -f compose.yaml --name {name}", 0)
    r.write("compose.yaml", json.dumps({"services": {"web": idle}}))
    for line, code in ("diff -f compose.yaml --name w", 0), ("compose -p w up -d --remove-orphans", 0):
        check("pr-1" not in r.run(line, code), "the nested project is no orphan", line)
    check(sorted(versions(c, "/w/")) == ["/w/pr-1/old", "/w/pr-1/web", "/w/web"], "only the own app is gone", versions(c, "/w/"))
    check([c.ask("GET", f"/muster/jobs/{job}")[0] for job in ("w.nightly", "w.pr-1.nightly")] == [404, 200], "only the own job is gone")


def prune_retires_no_app_that_only_has_the_label(c):
    r = Repository(c, "labelled")
    container = {"type": "DOCKER", "docker": {"image": "a"}, "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}
    handmade = {"instances": 0, "labels": {"MUSTER_PORT_VARIABLES": "false"}, "container": container}
    translated = {**handmade, "resourceLimits": {"cpus": "unlimited"}}
    c.accepted("PUT", "/v2/apps", [{"id": "/l/new", **handmade}, {"id": "/l/old", **translated}, {"id": "/l/service", **translated}])
    c.wait_quiet()
    c.accepted("PUT", "/v2/apps/l/old?partialUpdate=false", handmade)  # It keeps the guards of a service, like an app that 0.5.0 has stored.
    c.wait_quiet()
    before = versions(c, "/l/")
    r.write("l.json", json.dumps({"id": "/l", "apps": []}))
    r.run("apply -f l.json --prune", 0)
    changed = [name for name, version in before.items() if versions(c, "/l/")[name] != version]
    check(changed == ["/l/service"], "only the translated app is retired", changed)


def a_prune_that_is_cancelled_has_failed(c):
    r = Repository(c, "undone")
    c.accepted("POST", "/v2/apps", {"id": "/u/a", "cmd": "trap '' TERM; touch deaf; exec sleep 1000", "cpus": 0.1, "mem": 32, "taskKillGracePeriodSeconds": 600})
    c.wait_quiet()
    wait(lambda: cluster.files_below(c.dir, "deaf"), "the task ignores its signal")
    r.write("u.yaml", "{id: /u, apps: []}")
    pruning = r.start("apply", "-f", "u.yaml", "--prune")
    wait(lambda: c.get("/v2/deployments"), "the deletion has begun")
    c.accepted("DELETE", f"/v2/deployments/{c.get('/v2/deployments')[0]['id']}")
    r.finish(pruning, 1)


def a_running_deployment_is_followed_or_in_the_way(c):
    r = Repository(c, "running")
    gate = c.dir / "gate"
    check_ = f"healthChecks: [{{protocol: COMMAND, command: {{value: test -e {gate}}}, intervalSeconds: 2, timeoutSeconds: 1}}]"
    r.write("a.yaml", f"{{id: /r/a, cmd: exec sleep 1000, {SMALL}, {check_}}}")
    r.write("b.yaml", f"{{id: /r/a, cmd: exec sleep 1001, {SMALL}, {check_}}}")
    r.run("apply -f a.yaml --detach", 0, "has begun")
    r.run("apply -f a.yaml --timeout=100ms", 6, "being deployed already")
    r.write("c.yaml", "{id: /r/c, cmd: x, instances: 0}")
    r.run("apply -f a.yaml -f c.yaml --timeout=100ms --json", 6, '"running"')
    check(c.app("r/c") is not None, "the other app is changed meanwhile")
    r.run("diff -f b.yaml", 7, "is in the way")
    r.run("apply -f b.yaml", 5, "--cancel-deployments")
    first = r.start("apply", "-f", "a.yaml")
    check("already" in first.stdout.readline(), "the command follows the deployment")
    second = r.start("apply", "-f", "b.yaml", "--force")
    wait(lambda: c.app("r/a")["cmd"].endswith("1001"), "the second change is stored")
    gate.touch()
    r.finish(second, 0)
    r.finish(first, 1)


def files_of_a_folder_are_sent_and_compared(c):
    r = Repository(c, "files")
    r.write("d/app.yaml", "{id: /f, cmd: x, instances: 0, files: [{path: a, from: conf/a.yaml}, {path: b, from: ./b.bin}, {path: tls.key, text: hunter}]}")
    r.write("d/conf/a.yaml", "{{ no definition\r\npassword: hunter\n")
    r.write("d/b.bin", b"\xff\0")
    shown = r.run("diff -f d", 7, "+password: (hidden)", "files.b.base64: (2 bytes)")
    check("hunter" not in shown, "files with passwords are hidden", shown)
    r.run("apply -f d", 0)
    files = c.get("/v2/apps/f?embed=app.muster")["app"]["files"]
    r.write("large.json", json.dumps([{"id": f"/l{i}", "cmd": "x", "files": [{"path": "a", "text": "." * 500000}]} for i in range(5)]))
    check(r.run("diff -f large.json", 7).count("files.a.text: (500000 bytes)") == 1, "the lines of one request have a limit")
    check(files[0]["text"] == "{{ no definition\r\npassword: hunter\n" and files[1]["base64"] == "/wA=", "the bytes arrive", files)


def the_diff_says_what_would_not_fit(c):
    r = Repository(c, "fit")
    base = {"id": "/n/a", "cmd": "exec sleep 1000", "cpus": 0.1, "mem": 2500, "portDefinitions": [{"port": 31999}]}
    r.write("a.json", json.dumps(base))
    r.run("apply -f a.json", 0)
    stop_first = {"upgradeStrategy": {"minimumHealthCapacity": 0}, "cmd": "x"}
    small = {"id": "/n/b", "mem": 32}
    disk = {"type": "MESOS", "volumes": [{"containerPath": "data", "mode": "RW", "persistent": {"size": 20000}}]}
    for change, *words in (({"labels": {"a": "b"}}, "that 'minimumHealthCapacity' keeps (memory: "), (stop_first,),
                           ({**stop_first, "release": {"canary": 1}}, "which canaries need"),
                           ({**stop_first, "requirePorts": True, "instances": 2, "mem": 32}, " of 2 new instances", "31999"),
                           ({**small, "requirePorts": True, "portDefinitions": [{"port": 80}]}, "; no agent offers this port, and this one offers ", '[{"public": 80}]).'),
                           ({"instances": 2}, "0 of 1 new instance would fit (memory: "),
                           ({**small, "instances": 2, "constraints": [["hostname", "UNIQUE"]]}, "1 of 2", "UNIQUE"),
                           ({**small, "container": {"type": "DOCKER", "docker": {"image": "x"}}}, "Docker: "),
                           ({**small, "container": disk}, "disk: "), ({"id": "/n/b", "everyHost": True}, "1 host would have no capacity"),
                           ({**small, "everyHost": True},)):
        r.write("a.json", json.dumps({**base, **change}))
        check(("Does not fit" in r.run("diff -f a.json", 7, *words)) == bool(words), "the forecast is right", change)
    r.write("a.json", json.dumps({**base, "id": "/n/b"}))
    check("Does not fit" not in r.run("diff -f a.json --prune --group=n", 7), "a deleted app makes room")
    stuck = json.loads(r.run("apply -f a.json --detach --json", 0))["deploymentId"]
    c.accepted("DELETE", f"/v2/deployments/{stuck}?force=true", want=(202,))
    r.run("apply -f a.json", 1, "its deployment was stopped")


def pins_and_numbers_of_hosts_are_no_change(c):
    r = Repository(c, "pins")
    r.write("a.yaml", f"{{id: /s/a, cmd: exec sleep 1000, {SMALL}, everyHost: true, instances: 3, env: {{P: {{secret: p}}}}, secrets: {{p: {{source: s/p}}}}}}")
    r.run("diff -f a.yaml", 7, "The secret s/p is not stored.")
    r.run("diff -f -", 7, "reachableFrom: []", stdin="id: b\ncmd: x\nnetworks: [{name: muster}]\nreachableFrom: []")
    r.write("b.yaml", f"{{id: /s/b, cmd: x, {SMALL}, files: [{{path: p, secret: s/p}}]}}")
    r.run("apply -f b.yaml --timeout=5s", 1, "Nothing is changed, because /s/b needs the secret s/p.")
    r.run("diff -f -", 1, "env.P.secret: This must be a name in 'secrets'", stdin="id: b\ncmd: x\nenv: {P: {secret: s/p}}")
    r.run("diff -f -", 1, "image: Write container: {docker: {image: NAME}}.", stdin="id: b\nimage: nginx")
    waits = {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32, "files": [{"path": "p", "secret": "s/p"}]}
    c.accepted("PUT", "/v2/apps", [{"id": "/w/a", **waits}, {"id": "/w/b", "cmd": "x", "cpus": 1000}])
    r.run("secret set s/p", 5, "--force", stdin="hunter")  # nothing would finish the deployment of /w/b
    c.accepted("DELETE", "/v2/groups/w?force=true")
    c.accepted("POST", "/v2/apps", {"id": "/s/waits", **waits})
    r.run("secret set s/p", 0, stdin="hunter")
    check(len(c.running("s/waits")) == 1, "the missing secret lets the app start")
    check("not stored" not in r.run("apply -f a.yaml", 0), "a stored secret is not missed")
    c.accepted("PUT", "/muster/secrets/s/p?roll=false", b"hunter2")
    r.run("diff -f a.yaml", 0)


def a_compose_project_loses_no_service_and_no_secret(c):
    r = Repository(c, "stack")
    r.write("compose.yaml", "services: {a: {image: a, secrets: [p]}, B_1: {image: b, scale: 0, profiles: [x]}}\nsecrets: {p: {file: p}}")
    r.write("secret.yaml", "secrets: {p: {file: p}}")
    r.write("p", "one")
    r.write("native.yaml", f"{{id: /native, cmd: x, {SMALL}, files: [{{path: p, secret: stack/p}}]}}")
    check("--secrets_dir" not in r.run("diff -f compose.yaml -f native.yaml", 7), "a secret that the command will store is not missed")
    r.write("large.yaml", "{id: /large, cmd: x, mem: 1000000, files: [{path: p, secret: stack/p}]}")
    r.run("diff -f compose.yaml -f large.yaml", 7, "would fit (memory: ")
    r.run("apply -f compose.yaml --profile x --detach", 0)  # no host has Docker, so the deployment stays
    check(r.run("diff -f compose.yaml -f secret.yaml --prune", 0).endswith("\nNothing to change.\n"), "a service whose profile is off is not pruned")
    r.write("p", "two")
    r.run("apply -f compose.yaml", 5, "--cancel-deployments")
    r.run("apply -f compose.yaml --force --expect=1-1", 5, "since the diff")
    r.run("diff -f compose.yaml", 7, "set the secret stack/p")  # neither has stored it
    c.accepted("DELETE", "/v2/groups/stack?force=true")
    r.write("native.yaml", f"{{id: /native, cmd: exec sleep 1000, {SMALL}, files: [{{path: p, secret: stack/p}}]}}")
    r.run("apply -f native.yaml", 0)
    r.run("diff -f compose.yaml -f native.yaml", 7, "update /native", "-> (new value)", f"Restarts 1 instance: native.{task_ids(c, 'native')[0][-6:]}")


def the_how_to_works(c):
    page, r = Page("apply.md"), Repository(c, "how-to")
    r.write("deploy/shop.yaml", page.block("http.server"))

    def served():
        try:
            return {cluster.request(t["ports"][0], "GET", "/")[2].strip() for t in c.running("shop/web")}
        except OSError:  # without a health check, an instance is up before it listens
            return None

    page.run("echo Open", cwd=r.dir, MUSTER_URL=r.env["MUSTER_URL"])
    wait(lambda: served() == {"Open"}, "the file is served")
    shown = page.run("echo Closed", code=7, cwd=r.dir, MUSTER_URL=r.env["MUSTER_URL"])
    check(all(line in shown for line in page.block("echo Closed").splitlines()[2:7]), "the diff is that of the page", shown)
    page.run("--expect=\"$token", cwd=r.dir, MUSTER_URL=r.env["MUSTER_URL"])
    wait(lambda: served() == {"Closed"}, "the change is released")

    r.write("deploy/shop.yaml", page.block("http.server").replace("exec python3", "exit 3; python3"))
    r.run("apply -f deploy", 1, "status 3")
    r.write("new.yaml", f"{{id: /broken, cmd: exit 3, {SMALL}, release: {{}}, healthChecks: [{{command: {{value: exit 1}}}}]}}")
    r.run("apply -f new.yaml", 1)
    r.run("apply -f new.yaml", 1)
    r.write("idle.yaml", "{id: /idle, cmd: x, instances: 0}")
    r.run("apply -f new.yaml -f idle.yaml", 1, "its release has failed")
    r.write("idle.yaml", "{id: /idle, cmd: y, instances: 0}")
    check('"done"' not in r.run("apply -f new.yaml -f idle.yaml --json", 1, '"failed"'), "the result agrees with the exit status")
    check("Nothing" not in r.run("diff -f new.yaml", 0, "its release has failed."), "the diff names the failure")
    r.run("apply -f -", 0, stdin=f"---\n{{id: /broken, cmd: exec sleep 1000, {SMALL}}}")
    r.write("new.yaml", f"{{id: /broken, cmd: exit 4, {SMALL}, release: {{onFailure: pause}}}}")
    r.run("apply -f new.yaml", 1, "It is paused.")
    check("Nothing" not in r.run("diff -f new.yaml", 0, "is paused.", "deployment cancel"), "the diff names the pause")
    c.accepted("DELETE", "/v2/apps/broken?force=true")
    r.write("idle.yaml", "{id: /idle, cmd: y, instances: 0, taskRateLimit: 2}")
    r.run("diff -f idle.yaml", 0, "no effect")
    check(r.run("apply -f idle.yaml", 0) == "Nothing to change.\n", "only the diff warns of an app that stays")


def job(c, name):
    return c.get(f"/muster/jobs/{name}")


def job_ids(c, prefix):
    return sorted(j["id"] for j in c.get("/muster/jobs")["jobs"] if j["id"].startswith(prefix))


def jobs_are_applied_like_apps(c):
    r = Repository(c, "jobs")

    def write(cron="0 3 1-7 * 1", password="hunter1", mem=32, more=""):
        r.write("d/j.yaml", f"""id: /j
jobs:
  - id: backup
    schedules: [{{id: nightly, cron: "{cron}", timezone: UTC}}]
    run:
      cmd: sh backup.yaml
      mem: {mem}
      env: {{DB_PASSWORD: {password}, VERSION: 1.10}}
      files: [{{path: backup.yaml, from: backup.yaml}}]
groups:
  - id: sub
    jobs: [{{id: report, dependencies: [j.backup], run: {{cmd: "true"}}}}]
{more}""")

    r.write("d/backup.yaml", "echo [ one\n")
    r.write("d/own.json", json.dumps([{"id": "j.plain", "run": {"cmd": "true", "cpus": 0.1, "mem": 32, "disk": 0}}]))
    write(cron="0 3 31 2 *", mem="much", more="apps: [{id: web, cmd: x, instances: many}]")
    shown = r.run("apply -f d", 1, "d/j.yaml:7:7: run.mem: ", "d/j.yaml:13:26: instances: ")
    check(shown.count("nothing is changed") == 1, "both kinds of faults are one refusal", shown)
    write(cron="0 3 31 2 *", more="apps: [{id: web, cmd: x, instances: 0}]")
    r.run("apply -f d", 1, "d/j.yaml:4:31: schedules[0].cron: ")
    write(more="apps: [{id: web, cmd: x, instances: many}]")
    r.run("apply -f d", 1)
    write(more="apps: [{id: web, cmd: x, instances: 0, release: {before: typo}}]")
    r.run("apply -f d", 1, "/j/web names the job j.typo in release.before, but there is no such job.")
    write()
    r.run("apply -f d -f -", 1, "j.plain is defined twice. The other is at d/own.json", stdin="---\n{id: /j, jobs: [{id: plain, run: {cmd: x}}]}")
    r.run("apply -f -", 1, "input:2:26: dependencies", stdin="---\n{id: j.x, run: {cmd: x}, dependencies: [{id: j.none}]}")
    r.run("apply -f -", 1, "input:2:10: jobs: This must be a list.", stdin="---\n{id: /j, jobs: {id: x}}")
    shown = r.run("diff -f d", 7, "create the job j.backup", "create the job j.sub.report", 'run.env.VERSION: "1.10"', "+echo [ one", "Next run: 20", "both")
    check("hunter" not in shown and not job_ids(c, "j.") and not versions(c, "/j/"), "no fault and no diff has stored anything", shown)

    r.run("apply -f d", 0, "create the job j.plain")
    first = job(c, "j.backup")
    check(job_ids(c, "j.") == ["j.backup", "j.plain", "j.sub.report"], "all jobs are stored")
    check(r.run("diff -f d", 0) == r.run("apply -f d", 0) == "Nothing to change.\n" and job(c, "j.backup") == first, "the same files change nothing")
    r.run("export all.json", 0, " jobs and ")
    r.write("all.json", json.dumps({"jobs": [j for j in json.loads((r.dir / "all.json").read_text())["jobs"] if j["id"].startswith("j.")]}))
    r.run("diff -f all.json", 0)

    write(password="hunter2")
    r.write("d/backup.yaml", "echo [ two\n")
    shown = r.run("diff -f d", 7, "update the job j.backup", "run.env.DB_PASSWORD: (hidden), changed", "-echo [ one")
    check("hunter" not in shown + r.run("diff -f d --json", 7) and "Next run" not in shown, "no password and no unchanged schedule is shown", shown)
    expect = shown[shown.index("--expect="):].split()[0]
    c.accepted("PUT", "/muster/jobs/j.plain", {"run": {"cmd": "false"}})
    r.run(f"apply -f d {expect}", 5, "Somebody has changed one of the jobs")
    status = c.ask("POST", "/muster/jobs", {"jobs": [{"id": "j.plain", "run": {"cmd": "x"}}], "expected": {"j.plain": "1"}})[0]
    check(status == 409 and job(c, "j.plain")["definition"]["run"]["cmd"] == "false" and job(c, "j.backup") == first, "the other change is kept")
    expect = "--expect=" + json.loads(r.run("diff -f d --json", 7))["token"]
    r.run(f"apply -f d {expect}", 0, "update the job j.plain: ")
    r.run(f"apply -f d {expect}", 0, "Nothing to change.")

    r.run("import all.json --yes", 0, "keep     j.backup (job)", "same     j.plain (job)")
    r.run("import all.json --yes --replace --group=/j", 0, "replace  j.backup (job)")
    check(job(c, "j.backup")["definition"] == first["definition"], "an import brings the exported job back")
    answer = c.ask("PUT", "/v2/groups/j?dryRun=true&embed=warnings", {"jobs": []})
    check("'jobs'" in json.dumps(answer[-1]), "Marathon's API says that it does not take jobs", answer)


def a_job_is_pruned_after_its_app_has_changed(c):
    r = Repository(c, "before")

    def write(release, jobs):
        r.write("k.yaml", f"{{id: /k, apps: [{{id: web, cmd: exec sleep 1000, {SMALL}, {release}}}], {jobs}}}")

    before = "release: {before: migrate, watchSeconds: 0}"
    write(before, f"jobs: [{{id: migrate, run: {{cmd: exit 3, {SMALL}}}}}]")
    r.run("diff -f k.yaml", 7, "First runs the job k.migrate")
    r.run("apply -f k.yaml", 1, "k.migrate")
    write(before, f"jobs: [{{id: migrate, run: {{cmd: 'true', {SMALL}}}}}]")
    r.run("apply -f k.yaml", 0, "redeploy /k/web", "First runs the job k.migrate")
    check(len(c.running("k/web")) == 1, "the corrected job lets the unchanged app start")
    write(f"{before}, instances: 2", f"jobs: [{{id: migrate, run: {{cmd: 'true', {SMALL}}}}}]")
    check("First runs" not in r.run("diff -f k.yaml", 7), "scaling runs no job")
    write(before, f"jobs: [{{id: migrate, run: {{cmd: exit 0, {SMALL}}}}}]")
    r.run("apply -f k.yaml", 0, "It does not run before the next release of /k/web.")
    check(job(c, "k.migrate")["successCount"] == 1, "the release has run the job, and its change has not")
    c.accepted("POST", "/muster/jobs/k.once/runs", {"job": {"id": "k.once", "run": {"cmd": "true", "cpus": 0.1, "mem": 32}}})
    c.accepted("PUT", "/muster/jobs/k.slow", {"run": {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32}})
    c.accepted("PUT", "/muster/jobs/kk", {"run": {"cmd": "true"}})
    c.accepted("POST", "/muster/jobs/k.slow/runs", {})
    r.run("diff -f k.yaml", 0, "The job k.slow is not in the files.")
    write(before, "")
    r.run("apply -f k.yaml --prune", 1, "--prune would delete it")
    write("env: {A: b}", "")
    r.run("apply -f k.yaml --prune --detach", 0, "delete the job k.migrate")
    wait(lambda: c.app("k/web")["env"] and "/k/web" not in str(c.get("/v2/deployments")), "the app is changed beside the running job")
    check(job(c, "k.slow")["activeRuns"], "the deletion waits for the run")
    c.accepted("POST", f"/muster/jobs/k.slow/runs/{job(c, 'k.slow')['activeRuns'][0]['id']}/stop", {})
    wait(lambda: "k.slow" not in job_ids(c, "k"), "the job goes when its run has ended")
    c.accepted("PUT", "/muster/jobs/k.slow", {"run": {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32}})
    c.accepted("POST", "/muster/jobs/k.slow/runs", {})
    r.run("apply -f k.yaml --prune --stop-job-runs", 0, "delete the job k.slow")
    wait(lambda: job_ids(c, "k") == ["k.once", "kk"], "only the stored jobs of the group are gone")

    c.accepted("PUT", "/muster/jobs/k.shared", {"run": {"cmd": "true"}})
    c.accepted("PUT", "/v2/apps/outside", {"cmd": "x", "instances": 0, "release": {"before": "k.shared"}})
    for code, result in (5, "failed"), (0, "done"):
        write(f"instances: 0, env: {{A: {result}}}", "")
        shown = r.run("apply -f k.yaml --prune --json", code)
        check(shown.count('"result"') == 1 and f'"result": "{result}"' in shown, "the result includes the deletion of the jobs", shown)
        c.accepted("PUT", "/v2/apps/outside?force=true", {"release": None})


def checks_lose_a_delay_that_nobody_has_written(c):
    r = Repository(c, "delays")

    def delays(app):
        return [one["delaySeconds"] for one in c.app(app)["healthChecks"]]

    def apply(definition):
        r.write("d.json", json.dumps(definition))
        r.run("apply -f d.json", 0)
        r.run("diff -f d.json", 0)

    usual = {"command": {"value": "true"}}
    app = {"id": "/delays", "cmd": "a", "instances": 0, "healthChecks": [usual, {**usual, "delaySeconds": 15}, {**usual, "gracePeriodSeconds": 5}, {"command": {"value": "pg_isready"}}]}
    c.accepted("POST", "/v2/apps", app)
    wait(lambda: not c.app("delays")["deployments"], "the app is made")
    apply({**app, "backoffSeconds": 7})
    check(delays("delays") == [15] * 4, "an app keeps Marathon's delay while its tasks stay", delays("delays"))
    apply({**app, "cmd": "b"})
    check(delays("delays") == [0, 15, 15, 15], "a new program loses it, unless it is written or needed", delays("delays"))
    apply({"id": "/delays-pod", "scaling": {"kind": "fixed", "instances": 0}, "containers": [
        {"name": "c", "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": "a"}}, "healthCheck": {"exec": {"command": {"shell": "true"}}}}]})
    check(c.get("/v2/pods/delays-pod")["containers"][0]["healthCheck"]["delaySeconds"] == 0, "a new pod has no delay")

    web = {"image": "a", "scale": 0, "command": "a b", "environment": {"A": "b"}, "healthcheck": {"test": "true"}}
    apply({"name": "early", "services": {"web": web}})
    check(delays("early/web") == [0], "a service has no delay", delays("early/web"))


def files_are_applied():
    with tempfile.NamedTemporaryFile("w") as key, Cluster([f"--secrets_key={key.name}"], docker="", agent_flags=["--launcher=posix"]) as c:  # so it starts no images
        print("ab" * 32, file=key, flush=True)
        for part in (only_what_differs_is_changed, all_errors_have_a_place, prune_deletes_only_in_named_groups_and_no_volumes, a_compose_file_prunes_no_nested_project,
                     prune_retires_no_app_that_only_has_the_label, a_running_deployment_is_followed_or_in_the_way, files_of_a_folder_are_sent_and_compared, the_how_to_works,
                     the_diff_says_what_would_not_fit, pins_and_numbers_of_hosts_are_no_change,
                     a_compose_project_loses_no_service_and_no_secret, a_prune_that_is_cancelled_has_failed, jobs_are_applied_like_apps,
                     a_job_is_pruned_after_its_app_has_changed, checks_lose_a_delay_that_nobody_has_written):
            part(c)


if __name__ == "__main__":
    cluster.main(files_are_applied)
