"""The document at /muster/openapi.json, and the check that the other tests make with it (api_contract.py). Needs no Docker engine and no ZooKeeper."""
import functools
import os
import pathlib
import re
import subprocess
import tempfile
import unittest.mock

import jsonschema

import api_contract
import cluster
from cluster import Cluster, Process, check, request, wait

SMALL = {"cpus": 0.1, "mem": 32}


def nodes_of(node):
    if isinstance(node, (dict, list)):
        yield node
        for child in node.values() if isinstance(node, dict) else node:
            yield from nodes_of(child)


def schemas_in(schema):
    yield schema
    for inner in *schema.get("properties", {}).values(), *schema.get("anyOf", []), *schema.get("allOf", []), schema.get("items"), schema.get("additionalProperties"):
        if isinstance(inner, dict):
            yield from schemas_in(inner)


def check_references(document):
    for reference in {node["$ref"] for node in nodes_of(document) if isinstance(node, dict) and "$ref" in node}:
        check(reference.count("/") == 3, "a reference names a whole component, as generators need", reference)
        check(functools.reduce(lambda node, name: node.get(name, {}), reference.split("/")[1:], document), "a reference has its target", reference)


def the_parts_follow_the_rules():
    operations = api_contract.operations()
    names = [operation["operationId"] for operation in operations.values()]
    check(len(set(names)) == len(names), "each operation has a name of its own", [name for name in names if names.count(name) > 1])
    for route, operation in operations.items():
        check(operation.get("x-internal") or min(operation["responses"]) < "3", "a public operation describes its success", route)
    for plugin, part in api_contract.parts().items():
        roots = [*part.get("components", {}).get("schemas", {}).values(), *(node["schema"] for node in nodes_of(part["paths"]) if isinstance(node, dict) and "schema" in node)]
        for schema in (schema for root in roots for schema in schemas_in(root)):
            check(set(schema) <= api_contract.KEYWORDS, f"api_contract.py knows the keywords of {plugin}", schema)
            check(schema.get("type") != "object" or {"properties", "additionalProperties"} & set(schema), f"the objects of {plugin} have members", schema)
            check(set(schema.get("required", [])) <= set(schema.get("properties", [])), f"the required members of {plugin} are described", schema)
        # Any other plugin may be switched off.
        own = [api_contract.parts()["api_muster"].get("components"), part.get("components", {})]
        schemas = {f"Definition_{kind}": True for kind in ("app", "pod", "group", "job")} | own[0]["schemas"] | own[1].get("schemas", {})
        check_references({"part": part, "components": {**own[0], "schemas": schemas}})


def a_mismatch_names_route_member_and_value():
    class Answer:
        def __init__(self, status):
            self.status = status

        def getheader(self, name, default=None):
            return "application/json" if name == "Content-Type" else default
    token = '{"id": "1", "name": "ci", "role": "viewer", "state": "active"'
    for target, status, body, said in [
            ("/muster/tokens", 200, '{"suspended": false, "tokens": [' + token + "}]}", None),
            ("/muster/tokens?x", 200, '{"suspended": 0, "tokens": []}', "GET /muster/tokens 200: $.suspended is 0, and must be of the type boolean"),
            ("/muster/tokens", 200, '{"suspended": false, "tokens": [' + token + ', "hash": "x"}]}', "$.tokens[].hash is 'x', and is not described"),
            ("/muster/tokens", 200, '{"suspended": false, "tokens": [' + token.replace("viewer", "king") + "}]}", "$.tokens[].role is 'king', and must be one of"),
            ("/muster/versions/a/b", 200, "{}", "GET /muster/versions/{id...} 200: $.versions is missing"),
            ("/muster/network", 200, '{"advice": [true]}', "$.advice[] is True"),
            ("/muster/tasks/a/usage", 200, "{}", "GET /muster/tasks/{task}/usage 200: $.samples is missing"),
            ("/muster/session", 200, '{"principal": null}', None),
            ("/muster/session", 201, '{"principal": null}', "the status is not described"),
            ("/muster/session", 403, '{"text": "no"}', "$.message is missing"),
            ("/muster/session", 200, "{", "the answer is no JSON"),
            ("/muster/new", 200, "{}", "GET /muster/new 200: the route has no entry")]:
        with tempfile.NamedTemporaryFile("r") as file, unittest.mock.patch.dict(os.environ, MUSTER_TEST_API_MISMATCHES=file.name):
            api_contract.check("GET", target, Answer(status), body.encode())
            collected, raised = file.read(), ""
            del os.environ["MUSTER_TEST_API_MISMATCHES"]
            try:
                api_contract.check("GET", target, Answer(status), body.encode())
            except api_contract.Mismatch as error:
                raised = str(error)
        check(said in collected and said in raised if said else not collected and not raised, f"{body} gives {said}", collected, raised)


def masters_serve_the_parts_of_their_plugins():
    with Cluster(["--no-alerts"], docker="") as c:
        document = c.get("/muster/openapi.json")
        check(document == request(c.port, "GET", "/muster/openapi.json")[2], "both ports have the same document")
        check(document["info"]["version"] == c.get("/muster/status")["version"], "it has the master's version", document["info"])
        wanted = {path: item for plugin, part in api_contract.parts().items() if plugin != "extension_alerts" for path, item in part["paths"].items()}
        check(document["paths"] == wanted, "it has the paths of the plugins that are on", set(document["paths"]) ^ set(wanted))
        check_references(document)
        for schema in document["components"]["schemas"].values():
            jsonschema.Draft202012Validator.check_schema(schema)
        # api_contract.py does not look into definitions, and a generated client encodes the slashes of an id.
        c.accepted("POST", "/v2/apps", {"id": "/shop/web", "cmd": "true", "instances": 0, "constraints": [["hostname", "UNIQUE"]], **SMALL})
        c.accepted("POST", "/v2/pods", {"id": "/shop/pod", "scaling": {"instances": 0}, "containers": [{"name": "c", "resources": SMALL, "exec": {"command": {"shell": "true"}}}]})
        wait(lambda: c.ask("GET", "/muster/jobs")[0] == 200, "the jobs are loaded")
        c.accepted("PUT", "/muster/jobs/report", {"id": "report", "run": {"cmd": "true", **SMALL}, "schedules": [{"id": "leap", "cron": "0 0 29 2 *"}]})
        for name, path in ("AppPage", "apps/shop%2Fweb"), ("AppPage", "apps/shop/pod"), ("VersionList", "versions/shop%2Fweb?version=1"), ("JobPage", "jobs/report"):
            validator = jsonschema.Draft202012Validator({"components": document["components"], "$ref": f"#/components/schemas/{name}"})
            validator.validate(c.get(f"/muster/{path}"))


def routes_and_entries_are_the_same():
    """Some routes exist only in a cluster of `muster init`."""
    with tempfile.TemporaryDirectory(prefix="muster-openapi-") as folder:
        subprocess.run([cluster.MUSTER, "init", "localhost", f"--dir={folder}"], check=True, stdout=subprocess.DEVNULL, timeout=60)
        log = pathlib.Path(folder, "master.log")
        master = Process(["master", "--ip=127.0.0.1", "--port=0", "--marathon_port=0", "--hostname=localhost", "--registry=in_memory", f"--work_dir={folder}/work",
                          f"--secure_dir={folder}/secure", f"--credentials={folder}/secure/credentials.json", "--no-authenticate_http_readonly",
                          "--logging_level=TRACE"], log).start()
        try:
            wait(lambda: "elected as the leading master" in log.read_text(errors="replace"), "the master has started")
        finally:
            master.stop()
        text = log.read_text(errors="replace")
    with Cluster(["--logging_level=TRACE"], docker="") as c:  # it has an agent
        text += c.processes[0].log.read_text(errors="replace")
    routes = set(re.findall(r"listener=\w+ method=(\w+) pattern=(\S+)", text))
    api_contract.check_entries(routes)
    check(set(api_contract.operations()) <= routes, "each entry has a route", set(api_contract.operations()) - routes)


if __name__ == "__main__":
    cluster.main(the_parts_follow_the_rules, a_mismatch_names_route_member_and_value, masters_serve_the_parts_of_their_plugins, routes_and_entries_are_the_same)
