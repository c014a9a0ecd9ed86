"""Build the JSON schema of `x-muster` for editors. generate-from-api writes it to docs/compose.schema.json.

`x-muster` takes the fields of an app or job, and the keys of cli/translate/extension/schema.json. The `descriptions` of that file
replace those that differ in Compose, by "PARENT.KEY". The result refers to no other file, so that users can copy it."""
import json
import pathlib
from typing import Any

Node = dict[str, Any]
ROOT = pathlib.Path(__file__).resolve().parents[1]
DEFINITIONS = json.loads((ROOT / "docs/definition.schema.json").read_bytes())
EXTENSION = json.loads((ROOT / "cli/translate/extension/schema.json").read_bytes())


def inlined(node: Any) -> Any:
    """Replace each $ref. No key is required, because an override file or the translation may supply it."""
    if isinstance(node, list):
        return [inlined(item) for item in node]
    if not isinstance(node, dict):
        return node
    own = {key: inlined(value) for key, value in node.items() if key != "$ref" and not (key == "required" and isinstance(value, list))}
    if "$ref" not in node:
        return own
    target = DEFINITIONS
    for part in node["$ref"].split("/")[1:]:
        target = target[part]
    return {**inlined(target), **own}


def adapted(node: Node, path: list[str]) -> Node:
    """Describe each key. Also allow null, which removes a setting, and a variable in place of any value."""
    if isinstance(node.get("items"), dict):
        node["items"] = adapted(node["items"], path)
    if isinstance(node.get("additionalProperties"), dict):
        node["additionalProperties"] = {"anyOf": [adapted(node["additionalProperties"], path), {"$ref": "#/definitions/deferred"}]}
    for key, child in node.get("properties", {}).items():
        name = ".".join([*path[-1:], key])
        description = EXTENSION["descriptions"].get(name, child.pop("description", None))
        if not description:
            raise SystemExit(f"{name} has no description: add one to docs/definition.schema.json")
        node["properties"][key] = {"description": description, "anyOf": [adapted(child, [*path, key]), {"$ref": "#/definitions/deferred"}]}
    return node


def section(kind: str, keys: Node) -> Node:
    own = adapted(inlined({"description": f"Muster's settings for this {kind}. Docker Compose ignores them.", "type": ["object", "null"],
                           "additionalProperties": False, "properties": keys}), [])
    return {"description": f"The {kind}s of the project.", "additionalProperties": {"properties": {"x-muster": own}}}


def text() -> str:
    fields = {**DEFINITIONS["$defs"]["job"]["properties"], **DEFINITIONS["$defs"]["app"]["properties"]}
    service = {**EXTENSION["service"], **{key: value for key, value in fields.items() if key not in ("id", "compose", "$schema")}}
    schema = {"$schema": "http://json-schema.org/draft-07/schema#", "$comment": "scripts/generate-from-api writes this file.", "title": "x-muster in a Compose file",
              "definitions": {"deferred": {"type": ["null", "string"], "pattern": "\\$"}},
              "properties": {"services": section("service", service), "volumes": section("volume", EXTENSION["volume"])}}
    # One line for each key keeps the file short and its diffs readable.
    return json.dumps(schema).replace(': {"description": ', ':\n{"description": ') + "\n"
