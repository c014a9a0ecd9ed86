"""Compares the answers below /muster/ with the plugins' files openapi.json. request() of cluster.py calls check() for each answer.

Unlike a client, a test also fails on a member that the schema lacks. If MUSTER_TEST_API_MISMATCHES names a file, mismatches are appended to it and fail nothing.
The package jsonschema would cost a polling test too much time, so faults_of() knows just the keywords of these files. openapi.py makes sure that they have no others."""
import functools
import gzip
import json
import os
import pathlib
import re
import sys

PLUGINS = pathlib.Path(__file__).resolve().parents[2] / "plugins"
# An older release has another contract, and any master of its cluster may pass its answers on. Benchmarks import cluster.py too, and must not pay for this.
IS_ON = "MUSTER_TEST_OLD_BINARY" not in os.environ and pathlib.Path(sys.argv[0]).resolve().parent.name == "integration"
TYPES = {"string": (str,), "integer": (int,), "number": (int, float), "boolean": (bool,), "null": (type(None),), "array": (list,), "object": (dict,)}
KEYWORDS = {"$ref", "allOf", "anyOf", "type", "enum", "items", "properties", "required", "additionalProperties", "description", "format"}
ITEMS_MAX = 100  # of each list


class Mismatch(AssertionError):
    pass


@functools.cache
def parts():
    return {f"{path.parts[-3]}_{path.parts[-2]}": json.loads(path.read_bytes()) for path in sorted(PLUGINS.glob("*/*/openapi.json"))}


@functools.cache
def operations():
    """By method and path. A parameter that may have slashes is written as in a route: {id...}."""
    found = {}
    for part in parts().values():
        for path, item in part["paths"].items():
            for name in (p["name"] for p in item.get("parameters", []) if p.get("x-slashes")):
                path = path.replace(f"{{{name}}}", f"{{{name}...}}")
            found.update({(method.upper(), path): operation for method, operation in item.items() if method != "parameters"})
    return found


@functools.cache
def patterns():
    """As in the router, a word comes before a parameter, and that before the rest of a path."""
    def rank(key):
        return [word.startswith("{") + word.endswith("...}") for word in key[1].split("/")]
    return [(key, re.compile(re.sub(r"\{\w+\}", "[^/]+", re.sub(r"\{\w+\.\.\.\}", ".+", key[1])))) for key in sorted(operations(), key=rank)]


@functools.lru_cache(1000)
def route_of(method, path):
    return next((key for key, pattern in patterns() if key[0] == method and pattern.fullmatch(path)), None)


@functools.cache
def named(reference):
    """The schema, with the members that it inherits."""
    name = reference.removeprefix("#/components/schemas/")
    if name.startswith("Definition_"):  # masters add these from docs/definition.schema.json, and openapi.py tries them
        return {"type": "object"}
    schema, = (part["components"]["schemas"][name] for part in parts().values() if name in part.get("components", {}).get("schemas", {}))
    if "allOf" not in schema:
        return schema
    base, own = named(schema["allOf"][0]["$ref"]), schema["allOf"][1]
    return {"type": "object", "required": base.get("required", []) + own.get("required", []), "properties": base["properties"] | own["properties"]}


def faults_of(schema, value, at="$"):
    if "$ref" in schema:
        schema = named(schema["$ref"])
    if "anyOf" in schema:
        return min((faults_of(choice, value, at) for choice in schema["anyOf"]), key=len)
    kinds = schema.get("type", list(TYPES))
    if not any(type(value) in TYPES[kind] for kind in ([kinds] if isinstance(kinds, str) else kinds)):
        return [f"{at} is {value!r:.200}, and must be of the type {kinds}"]
    if "enum" in schema and value not in schema["enum"]:
        return [f"{at} is {value!r:.200}, and must be one of {schema['enum']}"]
    if isinstance(value, list) and "items" in schema:
        return [fault for item in value[:ITEMS_MAX] for fault in faults_of(schema["items"], item, at + "[]")]
    if not isinstance(value, dict):
        return []
    faults = [f"{at}.{name} is missing" for name in schema.get("required", []) if name not in value]
    others = schema.get("additionalProperties", "properties" not in schema)
    for name, member in value.items():
        inner = schema.get("properties", {}).get(name, others)
        if inner is False:
            faults.append(f"{at}.{name} is {member!r:.200}, and is not described")
        elif inner is not True:
            faults += faults_of(inner, member, f"{at}.{name}")
    return faults


def faults_of_answer(route, status, body):
    """For an answer in JSON."""
    if route is None:
        return ["the route has no entry"] if status < 300 else []
    responses = operations()[route]["responses"]
    response = responses.get(str(status)) or responses.get(f"{status // 100}XX")
    if operations()[route].get("x-internal") or status >= 300 and "/agent/" in route[1]:  # an agent refuses in the forms of Mesos too
        return []
    if status >= 300:
        return faults_of({**named("Refusal"), "additionalProperties": True}, json.loads(body))
    if response is None:
        return ["the status is not described"]
    schema = response.get("content", {}).get("application/json", {}).get("schema")
    return faults_of(schema, json.loads(body)) if schema else []


def report(subject, faults):
    lines = [f"{subject}: {fault}" for fault in dict.fromkeys(faults)][:20]
    if lines and "MUSTER_TEST_API_MISMATCHES" in os.environ:
        with open(os.environ["MUSTER_TEST_API_MISMATCHES"], "a") as file:
            file.write("".join(f"{line} ({pathlib.Path(sys.argv[0]).name})\n" for line in lines))
    elif lines:
        raise Mismatch("the plugin's openapi.json does not describe this:\n" + "\n".join(lines))


def check(method, target, answer, body):
    """answer is an HTTPResponse, and body its bytes."""
    path = target.partition("?")[0]
    # Tests also send paths that only resemble a route.
    is_plain = path.startswith("/muster/") and not path.endswith("/") and method != "HEAD"
    if IS_ON and is_plain and body and answer.getheader("Content-Type", "").startswith("application/json"):
        route = route_of(method, path)
        try:
            faults = faults_of_answer(route, answer.status, gzip.decompress(body) if answer.getheader("Content-Encoding") == "gzip" else body)
        except ValueError as error:
            faults = [f"the answer is no JSON: {error}"]
        report(f"{method} {route[1] if route else path} {answer.status}", faults)


def check_entries(routes):
    """routes are the methods and patterns that a process serves."""
    served = [(method, pattern) for method, pattern in routes if pattern.startswith("/muster/")]
    # Marathon's API has each of its patterns for all methods, only to answer 405.
    for_all_methods = {pattern for method, pattern in served if method == "OPTIONS"} & {pattern for _, pattern in operations()}
    report("routes", [f"{method} {pattern} has no entry" for method, pattern in served if (method, pattern) not in operations() and pattern not in for_all_methods])
