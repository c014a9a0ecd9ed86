"""Fields that plugins own: `paint` of plugins/field_paint.c, and `autoscale`. tests/plugin_oot/autoscale.py scales by CPU."""
import base64
import contextlib
import hmac
import json
import os
import pathlib
import re
import subprocess

import jsonschema

import cluster
from access import files, signed_in
from applying import Repository, task_ids
from cluster import Cluster, check, wait
from compose_volumes import project
from spreading import POD, apply, volume

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
APP = {"cmd": "exec sleep 1000", "cpus": 0.1, "mem": 32}
CALM = {"min": 2, "max": 5, "cpuPercent": 90, "growAfterSeconds": 9999, "shrinkAfterSeconds": 9999}
RED = {"colour": "red", "coats": [0.1, "2", 3.0], "note": None}


def painted_cluster(*flags, **more):
    c = Cluster(two_processes=True, flags=flags, **more)
    (c.dir / "extension_paint.so").symlink_to(pathlib.Path(os.environ["MUSTER_TEST_PLUGINS"], "field_paint.so"))
    c.processes[0].args.append(f"--plugin_dir={c.dir}")
    return c


def stored(c, name):
    return c.get(f"/muster/apps/{name}")["definition"]


def put(c, path, body):
    c.accepted("PUT", f"/v2/apps/{path}", body)
    c.wait_quiet()


def restart_master(c, *flags):
    master = c.processes[0]
    master.kill()
    master.args = [arg for arg in master.args if not arg.startswith("--no-")] + list(flags)
    master.start()
    c.wait_ready()


def wait_said(c, name, text, meanwhile=lambda: None):
    wait(lambda: meanwhile() or text in c.get(f"/muster/apps/{name}")["fields"][0]["text"], f"autoscale says {text!r}", 120, every=0.2)


def mistakes_are_refused_at_their_place(c, r):
    named = {"container": {"docker": {"image": "a", "parameters": [{"key": "mount", "value": "type=volume,source=a,target=/a"}]}}}
    for more, text in [({"autoscal": CALM}, "Did you mean 'autoscale'"), ({"autoscale": {**CALM, "mx": 1}}, "autoscale.mx: is not a known field"),
                       ({"autoscale": 3}, "must be a map"), ({"autoscale": {"cpuPercent": 5}}, "autoscale.max: is missing"),
                       ({"autoscale": {**CALM, "min": 0}}, "at least 1"), ({"autoscale": {**CALM, "cpuPercent": 100}}, "at most 90"),
                       ({"autoscale": {**CALM, "max": 2.5}}, "whole number"), ({"autoscale": {**CALM, "min": 6}}, "above its 'max'"),
                       ({"autoscale": {"max": 2}}, "needs a target"), ({"autoscale": {"max": 2, "requestsPerSecond": 1}, "ports": []}, "without a port"),
                       *(({"autoscale": CALM, **data}, "volumes") for data in (volume(persistent={"size": 1}), volume(hostPath="/srv"), named)),
                       ({"autoscale": CALM, "everyHost": True}, "so does 'everyHost'"),
                       ({"autoscale": CALM, "labels": {"MARATHON_SINGLE_INSTANCE_APP": "true"}}, "with the label"),
                       ({"paint": {"colour": "rde"}}, "must be one of"), ({"paint": {**RED, "coats": [1, "x"]}}, "paint.coats[1]: must be a number"),
                       ({"paint": RED, "gpus": 1}, "paint.colour: does not stick"), ({"paint": {**RED, "note": "x" * 20000}}, "bytes"),
                       ({"paint": {**RED, "note": json.loads("[" * 20 + "]" * 20)}}, "levels")]:
        apply(r, {"id": "bad", **APP, **more}, "d.json:1:", text, code=1)
    apply(r, {"id": "bad", **POD, "paint": RED}, "only for apps", code=1)
    schema = jsonschema.Draft201909Validator(c.get("/muster/schema"))
    schema.validate([{"id": "a", "autoscale": CALM, "paint": None}, {"id": "p", **POD, "autoscale": CALM}])
    check(not schema.is_valid({"id": "a", "paint": {}}) and not schema.is_valid({"id": "p", **POD, "paint": {"colour": "red"}}), "the served schema marks mistakes")
    installed = jsonschema.Draft201909Validator(json.loads((DOCS / "definition.schema.json").read_text()))
    check(installed.is_valid({"id": "a", "autoscale": CALM}), "the installed schema admits Muster's own extension")
    names = subprocess.check_output([DOCS.parent / "plugins/api/muster/fields/embed-schema.sh", DOCS / "definition.schema.json"], text=True)
    check(set(re.findall(r'"(\w+) "', names)) == {name for kind in ("app", "pod", "group", "job") for name in installed.schema["$defs"][kind]["properties"] if name.isalnum()},
          "the build finds all names that no plugin may take")


def a_field_is_like_an_own_member(c, r):
    apply(r, {"id": "wall", **APP, "paint": RED})
    tasks = task_ids(c, "wall")
    check("paint" not in c.app("wall") and "paint" in c.get("/v2/apps/wall?embed=app.muster")["app"], "Marathon's clients do not see it")
    put(c, "wall?partialUpdate=false", APP)
    c.accepted("PUT", "/v2/groups", {"apps": [{"id": "wall", **APP}]})
    check(stored(c, "wall")["paint"] == {"colour": "red", "coats": [0.1, 2, 3]}, "updates keep it", stored(c, "wall"))
    r.run("app set wall gpus=1", 1, "Send null")
    r.run("app set wall autoscal.max=1", 2, "did you mean 'autoscale'")
    r.run("app set wall autoscale.max=1 autoscale.cpuPercent=50", 0)
    r.run("app rollback wall", 0, "It loses 'autoscale'")
    check(task_ids(c, "wall") == tasks, "nothing has restarted so far")
    apply(r, {"id": "wall", **APP, "paint": {**RED, "colour": "blue"}}, "paint.colour", "restarts 1 instance")
    check(not set(task_ids(c, "wall")) & set(tasks), "this field restarts the task")
    r.write("compose.yaml", re.search(r"## Autoscale a service\n.*?```yaml\n(.*?)```", (DOCS / "how-to/scale.md").read_text(), re.S)[1]
            + "    deploy: {replicas: 0, update_config: {order: stop-first}}\n")
    r.run("diff -f compose.yaml", 7, "autoscale.max")
    r.run("apply -f compose.yaml --network=bridge", 0)
    r.run("diff -f compose.yaml", 0)
    check(stored(c, "files/web")["upgradeStrategy"]["minimumHealthCapacity"] == 0.5, "a release stops only a part of the instances")


def apply_leaves_an_owned_number_alone(c, r):
    def count_after(*expected, code=0, **more):
        apply(r, {**web, **more}, *expected, code=code)
        return stored(c, "web")["instances"]
    web = {"id": "web", **APP, "autoscale": CALM, "release": {"watchSeconds": 0}}
    check(count_after() == 2, "the app begins with its minimum")
    token = json.loads(r.run("diff -f d.json --json", 0))["token"]
    r.run("app scale web 6", 1, "between 2 and 5")
    r.run("app set web instances=1 mem=32", 0, "outside the range")
    r.run("app scale web 4", 0, "may change your number")
    r.run("diff -f d.json", 0)
    r.write("d.json", json.dumps({**web, "backoffSeconds": 2, "instances": 3}))
    r.run(f"apply -f d.json --expect={token}", 0)
    put(c, "web?partialUpdate=false", APP)
    check(stored(c, "web")["instances"] == 4, "the number has stayed")
    check(count_after(autoscale={**CALM, "max": 3}) == 3, "a new range counts at once")
    count_after()
    c.accepted("PUT", "/v2/apps/web", {"constraints": [["hostname", "IS", "nowhere"]], "autoscale": {**CALM, "min": 5}})
    r.run("deployment cancel web", 0)
    check(stored(c, "web")["instances"] == 3, "undoing a release undoes its number, for which there may be no room")
    check(count_after(instances=0) == 0 and count_after() == 2, "a file stops the app, and starts it again")
    check(count_after(autoscale=None) == 1, "without the field, the file counts")
    count_after()
    r.run("app set web autoscale=null release=null", 0)
    check(not {"autoscale", "release"} & set(stored(c, "web")) and len(c.running("web")) == 2, "nulls alone remove members", stored(c, "web"))
    count_after()


def a_rollback_passes_many_scalings(c, r):
    for name in "AB":
        apply(r, {"id": "busy", **APP, "autoscale": CALM, "env": {"V": name}, "release": {"watchSeconds": 0}})
    token = json.loads(r.run("diff -f d.json --json", 0))["token"]
    for count in [3, 4] * 6:
        put(c, "busy", {"instances": count})
    check(len(c.get("/v2/apps/busy/versions")["versions"]) < 14, "versions have been forgotten")
    check(json.loads(r.run("diff -f d.json --json", 0))["token"] == token, "the token still holds")
    r.run("app rollback busy", 0)
    check(stored(c, "busy")["env"] == {"V": "A"} and len(c.running("busy")) == 4, "the old program runs with the present number")
    c.accepted("DELETE", "/v2/apps/busy")
    c.wait_quiet()


def a_field_outlives_its_plugin(c, r):
    tasks = task_ids(c, "web")
    r.run("backup save all.backup", 0)
    restart_master(c, "--no-paint", "--no-autoscale")
    check(all(f"field '{name}'" in str(c.get("/muster/status")["problems"]) for name in ("paint", "autoscale")), "the status reports both")
    r.run("app show web", 0, "lacks its plugin")
    r.run("app scale web 1", 0, "lacks its plugin")
    r.run("diff -f d.json", 0)
    r.run("apply -f d.json", 0)
    r.run("app set web autoscale.max=9", 1, "cannot be changed")
    check(stored(c, "web")["autoscale"] == CALM and set(task_ids(c, "web")) < set(tasks), "the field is kept")
    apply(r, {"id": "other", **APP, "paint": RED}, "no such field", code=1)
    apply(r, {"id": "wall", **APP, "paint": RED}, "restarts 1 instance")
    r.run("app set wall paint=null", 0)
    check("field 'paint'" not in str(c.get("/muster/status")["problems"]), "null removes it")
    restart_master(c)
    wait(lambda: "'autoscale' allows 2 to 5" in str(c.get("/muster/timeline?app=/web")), "the next leader scales the app, and says why")
    r.run("backup restore --replace all.backup", 0)
    c.wait_ready()
    check(stored(c, "wall")["paint"]["colour"] == "blue", "a backup has the field")


def fields_work_like_members():
    with painted_cluster("--zk_max_versions=10") as c:
        r = Repository(c, "files")
        for part in (mistakes_are_refused_at_their_place, a_field_is_like_an_own_member, a_rollback_passes_many_scalings, apply_leaves_an_owned_number_alone,
                     a_field_outlives_its_plugin):
            part(c, r)
        c.processes[0].stop()
        for part, value, text in [("FIELD", "cmd", "has already"), ("FIELD", "autoscale", "both offer the field"), ("FIELD", "a.b", "letters and digits"),
                                  ("SCHEMA", '{"pattern": "a"}', "cannot enforce 'pattern'")]:
            done = subprocess.run([cluster.MUSTER, *c.processes[0].args], env={**os.environ, f"PAINT_{part}": value}, capture_output=True, text=True, timeout=60)
            check(done.returncode == 1 and text in done.stderr, f"no plugin can have {value}", done)


def a_deployer_gets_only_harmless_fields():
    with files(users="ops ops-secret\nagent a-secret\n", agent="agent a-secret", key="k" * 40) as f, signed_in("ops", "ops-secret"), \
            painted_cluster(f"--credentials={f['users']}", "--authenticate_http_readonly", "--authenticate_http_readwrite", "--authenticate_agents",
                            f"--jwt_secret_key={f['key']}", agent_flags=[f"--credential={f['agent']}"]) as c:
        wait(lambda: c.ask("GET", "/muster/tokens")[0] == 200, "the leader has loaded the tokens")
        secret = c.accepted("POST", "/muster/tokens", {"name": "ci", "role": "deployer", "apps": "/shop"})["secret"]
        plain = {"instances": 0, "container": {"type": "DOCKER", "docker": {"image": "a"}}, "networks": [{"mode": "container/bridge"}]}
        put(c, "shop/mighty", {**APP, "instances": 0})
        for name, body, expected in [("shop/a", {**plain, "autoscale": CALM}, 201), ("shop/b", {**plain, "paint": RED}, 403),
                                     ("blog/a", {**plain, "autoscale": CALM}, 403), ("shop/mighty", {"autoscale": CALM}, 403)]:
            answer = c.ask("PUT", f"/v2/apps/{name}", body, headers={"Authorization": f"Bearer {secret}"})
            check(answer[0] == expected, f"{name} gets {expected}", answer)

        def encoded(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=")
        signed = encoded(b'{"alg":"HS256"}') + b"." + encoded(b'{"sub":"extension:autoscale"}')
        namesake = (signed + b"." + encoded(hmac.digest(b"k" * 40, signed, "sha256"))).decode()
        c.ask("PUT", "/v2/apps/named", plain, headers={"Authorization": f"Bearer {namesake}"})
        check(c.get("/muster/versions/named")["versions"][0]["author"] == "jwt:extension:autoscale", "a person's change does not count as the plugin's")


def requests_scale_an_app():
    def visit():
        with contextlib.suppress(OSError):
            cluster.request(8000, "GET", "/missing")
    with Cluster(two_processes=True, agent_flags=["--services", "--gateway"]) as c:
        r = Repository(c, "files")
        # Three instances fit. While the file exists, new ones are not healthy.
        web = {"id": "web", "cmd": f"while [ -e {r.dir}/slow ]; do sleep 0.5; done; exec /usr/bin/python3 -m http.server $PORT0", "cpus": 2.5, "mem": 64,
               "expose": [{"public": 8000, "protocol": "http"}], "healthChecks": [{"protocol": "TCP", "intervalSeconds": 1}],
               "autoscale": {"max": 9, "requestsPerSecond": 0.1, "growAfterSeconds": 5, "shrinkAfterSeconds": 5}}
        apply(r, web)
        r.write("slow", "")
        wait_said(c, "web", "first request")
        wait_said(c, "web", "until all instances run", visit)
        [scaling] = c.get("/v2/deployments")
        r.run("apply -f d.json", 0)
        r.write("d.json", json.dumps({**web, "backoffSeconds": 2}))
        r.run("apply -f d.json --detach", 0)
        check(scaling["id"] not in str(c.get("/v2/deployments")), "the scaling has given way")
        (r.dir / "slow").unlink()
        wait_said(c, "web", "waits for capacity", visit)
        check(len(c.running("web")) == 3 and "'autoscale' of /web waits for capacity" in str(c.get("/muster/status")), "the app has what fits")
        r.run("app why web", 0, "Requests per instance")

        release = c.accepted("PUT", "/v2/apps/web", {"env": {"NEEDS": "room"}, "autoscale": {**web["autoscale"], "requestsPerSecond": 1000}})
        wait_said(c, "web", "the deployment to finish")
        c.accepted("DELETE", f"/v2/deployments/{release['deploymentId']}?force=true", want=(202,))
        wait_said(c, "web", "same version")
        check(stored(c, "web")["instances"] == 3, "a release holds the number, also a stopped one")
        put(c, "web", {"env": {}})
        wait(lambda: "2 instead of 3 instances. Requests per" in str(c.get("/muster/timeline?app=/web")), "the app shrinks by one", every=0.5)


def a_compose_service_needs_an_http_port_to_scale_by_requests():
    def service(port, **own):
        return {"ports": [port], "x-muster": {"autoscale": {"max": 3, "requestsPerSecond": 5}, **own}}
    with project() as p:
        p.answers["/muster/services"] = {"gateway_count": 1}
        check(p.run("apply --detach", web=service("8100:80")) == 0 and "Warning: /shop/web cannot scale" in p.said, "a TCP port gets a warning", p.said)
        for counted in service({"target": 80, "published": 8100, "app_protocol": "http"}), service("8100:80", expose=[{"port": "tcp-80", "host": "example.org"}]):
            check(p.run("apply --detach", web=counted) == 0 and "cannot scale" not in p.said, "an HTTP port is accepted", p.said)


if __name__ == "__main__":
    cluster.main(a_compose_service_needs_an_http_port_to_scale_by_requests,
                 fields_work_like_members, a_deployer_gets_only_harmless_fields, requests_scale_an_app)
