"""Hold the JSON Schema, the reference of definitions and the decoders against each other.

Usage: test_schema.py UNIT_MARATHON_MEMBERS

That program runs the decoders, and tells which members they look up. Its own test makes sure that golden/members.json uses all of these members.
So those examples provide a place for each member, at which this test leaves it out, or sets it to its default or its example."""
import collections
import copy
import json
import pathlib
import re
import subprocess
import sys
import unittest

import jsonschema

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
SCHEMA = json.loads((ROOT / "docs/definition.schema.json").read_text())
KINDS = {kind: SCHEMA["$defs"][kind] for kind in ("app", "pod", "group")}
VALIDATOR = jsonschema.Draft201909Validator(SCHEMA)
PAGE = (ROOT / "docs/reference/definitions.md").read_text()
FILES = {path.name: json.loads(path.read_text()) for path in sorted((ROOT / "docs/examples").glob("*.json"))}
ABSENT = object()


# ---- the schema ----

def follow(node):
    while "$ref" in node:
        steps, node = node["$ref"].split("/")[1:], SCHEMA
        for step in steps:
            node = node[step]
    return node


def object_of(node):
    """The node itself, or that of its elements if it is a list."""
    node = follow(node)
    return object_of(node["items"]) if isinstance(node.get("items"), dict) else node


def child(node, key):
    node = object_of(node)
    found = node.get("properties", {}).get(key, node.get("additionalProperties"))
    return found if isinstance(found, dict) else None


def along(kind, path):
    """The schema's entry for each step of a path such as "container.volumes[].mode"."""
    nodes = [KINDS[kind]]
    for key in path.replace("[]", "").split("."):
        nodes.append(child(nodes[-1], key))
        assert nodes[-1] is not None, f"the schema has no member {path} in {kind}s"
    return nodes[1:]


def members_in(node, path):
    """Yield (path, entry) for each member that is written out below the node. Entries with $ref are not followed."""
    for inner in (node.get("items"), node.get("additionalProperties")):
        if isinstance(inner, dict):
            yield from members_in(inner, path)
    for key, entry in node.get("properties", {}).items():
        yield f"{path}.{key}", entry
        yield from members_in(entry, f"{path}.{key}")


def members():
    # The command line takes the jobs out of a group, so these decoders never see them.
    return [member for kind, node in KINDS.items() for member in members_in(node, kind) if member[0] != "group.jobs"]


def objects_in(node, value, at=()):
    """Yield (steps, node) for each object in a value that the node describes."""
    if isinstance(value, list):
        for index, element in enumerate(value):
            yield from objects_in(node, element, (*at, index))
    elif isinstance(value, dict) and node is not None:
        yield at, object_of(node)
        for key, inner in value.items():
            yield from objects_in(child(node, key), inner, (*at, key))


def value_at(value, steps):
    try:
        for step in steps:
            value = value[step]
    except (KeyError, IndexError, TypeError):
        return ABSENT
    return value


# ---- the reference ----

def rows_of(table):
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()[2:]]


def codes(text):
    return re.findall(r"`([^`]*)`", text)


def rows_of_members():
    """Yield (kind, path, default, description) from the tables that scripts/generate-from-api has written."""
    for kind, table in re.findall(r"^<!-- api: definition (app|pod|group) .*\n\n((?:\|.*\n)+)", PAGE, re.M):
        yield from ((kind, codes(field)[0], default, text) for field, _, default, text in rows_of(table))


# ---- the decoders ----

def kind_of(definition):
    return "pod" if "containers" in definition else "group" if "apps" in definition else "app"


def read(kind, definition):
    print(json.dumps({"kind": kind, "is": definition}), file=DECODERS.stdin, flush=True)
    return json.loads(DECODERS.stdout.readline())


EXAMPLES = [(e["kind"], e["is"]) for e in json.loads((HERE / "golden/members.json").read_text())] + [(kind_of(d), d) for d in FILES.values()]
PLACES = collections.defaultdict(list)  # id of an entry -> [(kind, definition, steps)]
for example in EXAMPLES:
    for steps_, node_ in objects_in(KINDS[example[0]], example[1]):
        for key_, entry_ in node_.get("properties", {}).items():
            PLACES[id(entry_)].append((*example, (*steps_, key_)))


def result_with(place, value):
    """What the decoders make of the definition if the member has this value: its stored form, or None if they refuse it."""
    kind, definition, (*steps, key) = place
    definition = copy.deepcopy(definition)
    owner = value_at(definition, steps)
    owner.pop(key, None)
    if value is not ABSENT:
        owner[key] = value
    result = read(kind, definition)["result"]
    return None if result == "refused" else json.loads(result)


def looked_up():
    """Yield (kind, path, the words that the member accepts or True)."""
    for kind, definition in EXAMPLES:
        yield from ((*name.split(" "), words) for name, words in read(kind, definition)["known"].items())


class SchemaAndDecoders(unittest.TestCase):
    def test_they_have_the_same_members(self):
        known = {id(along(kind, path)[-1]) for kind, path, _ in looked_up()}
        self.assertEqual([path for path, entry in members() if id(entry) not in known], [], "no decoder reads these members")

    def test_they_accept_the_same_words(self):
        compared = set()
        for kind, path, words in looked_up():
            entry = follow(along(kind, path)[-1])
            if words is not True:
                self.assertCountEqual(entry.get("enum", []), words, path)
                compared.add(id(entry))
        self.assertEqual([path for path, entry in members() if "enum" in entry and id(entry) not in compared], [])

    def test_a_default_means_the_same_as_no_member(self):
        def shows_default(place, entry):
            # Where the decoders ignore the member, any default would pass. So another value must make a difference there.
            without = result_with(place, ABSENT)
            return without is not None and result_with(place, entry["default"]) == without and \
                (len(entry.get("enum", [])) == 1 or result_with(place, entry["examples"][0]) != without)
        self.assertEqual([path for path, entry in members() if "default" in follow(entry) and not any(shows_default(p, follow(entry)) for p in PLACES[id(entry)])], [])

    def test_the_schema_names_each_value_that_the_decoders_fill_in(self):
        def is_filled_in(places):
            stored = [(result_with(place, ABSENT), place[2]) for place in places if place[0] != "group"]
            values = [value_at(result[0], steps) for result, steps in stored if result is not None]
            return values and all(isinstance(value, (int, float, str)) and value != "" for value in values)
        lacking = [path for path, entry in members() if "examples" in entry and "default" not in entry and is_filled_in(PLACES[id(entry)])]
        self.assertEqual(lacking, [])

    def test_the_decoders_accept_each_example(self):
        self.assertEqual([path for path, entry in members() for value in entry.get("examples", []) if not any(result_with(p, value) for p in PLACES[id(entry)])], [])

    def test_the_decoders_insist_on_required_members(self):
        def is_missed(place):
            return read(*place[:2])["result"] != "refused" and result_with(place, ABSENT) is None
        # A group is left out: without an id, it is the root.
        objects = [KINDS["app"], KINDS["pod"], *(object_of(entry) for _, entry in members() if object_of(entry) is not KINDS["group"])]
        self.assertEqual([key for node in objects for key in node.get("required", []) if not any(map(is_missed, PLACES[id(node["properties"][key])]))], [])


class SchemaAndReference(unittest.TestCase):
    def test_they_have_the_same_members(self):
        shown = [kind + "." + path.replace("[]", "").replace(".*", "") for kind, path, _, _ in rows_of_members()]
        self.assertCountEqual(shown, ["group.jobs", *(path for path, _ in members())])

    def test_they_have_the_same_defaults_and_examples(self):
        for kind, path, default, text in rows_of_members():
            *_, owner, entry = map(follow, [KINDS[kind], *along(kind, path)])
            is_required = path.split(".")[-1] in object_of(owner).get("required", [])
            self.assertEqual(default, "required" if is_required else f"`{json.dumps(entry['default'])}`" if "default" in entry else "", path)
            examples = [value for value in entry.get("examples", []) if "enum" not in entry and not isinstance(value, bool)]
            self.assertEqual([json.loads(code) for code in codes(text.partition(" Example: ")[2])], examples, path)

    def test_all_have_the_same_operators(self):
        known = re.findall(r'case MU_OP_\w+:\s+return "(\w+)"', (ROOT / "core/include/muster/app.h").read_text())
        table, = re.findall(r"^\| Operator .*\n(?:\|.*\n)+", PAGE, re.M)
        rows = [(codes(name)[0], json.loads(codes(example)[0])) for name, example, _ in rows_of(table)]
        self.assertCountEqual(SCHEMA["$defs"]["operator"]["enum"], known)
        self.assertCountEqual([name for name, _ in rows], known)
        for name, rule in rows:
            self.assertEqual(rule[1], name)
            self.assertEqual(json.loads(read("app", {"id": "a", "cmd": "x", "constraints": [rule]})["result"])[0]["constraints"], [rule])


class Validation(unittest.TestCase):
    def test_defaults_and_examples_are_valid(self):
        VALIDATOR.check_schema(SCHEMA)
        for _, entry in members():
            for value in [*entry.get("examples", []), *([entry["default"]] if "default" in entry else [])]:
                VALIDATOR.evolve(schema=entry).validate(value)

    def test_the_files_of_the_manual_are_valid_and_get_no_warning(self):
        pages = PAGE + "".join(path.read_text() for pattern in ("tutorials/*.md", "mesos/first-*.md") for path in (ROOT / "docs").glob(pattern))
        for definition in [*FILES.values(), *map(json.loads, re.findall(r'^\{\n +".*?^\}$', pages, re.S | re.M))]:
            VALIDATOR.validate(definition)
            self.assertEqual(read(kind_of(definition), definition)["told"], [], definition["id"])

    def test_what_muster_writes_is_valid(self):
        for kind, definition in EXAMPLES:
            result = read(kind, definition)["result"]
            if kind != "group" and result != "refused":
                stored = json.loads(result)[0]
                VALIDATOR.validate({key: value for key, value in stored.items() if key not in ("waits", "source") and not key.startswith("executor_")})

    def test_jobs_are_valid_in_groups_and_alone(self):
        job = {"id": "j", "schedules": [{"id": "s", "cron": "0 3 * * *"}], "run": {"like": "web", "files": [{"path": "a", "from": "a"}]}}
        for right in (job, [job], {"id": "g", "jobs": [job]}):
            VALIDATOR.validate(right)
        self.assertFalse(VALIDATOR.is_valid({"id": "g", "jobs": [{**job, "run": {"command": "x"}}]}))

    def test_mistakes_are_marked(self):
        app = {"id": "a", "cmd": "x"}
        for wrong in [{"cmd": "x"}, {**app, "memory": 1}, {**app, "mem": "much"}, {**app, "healthChecks": [{"interval": 1}]}, {**app, "constraints": [["a", "SAME"]]},
                      {**app, "unreachableStrategy": "off"}, {"id": "p", "containers": [{"name": "c"}]}, {"id": "g", "apps": [{**app, "instance": 1}]}, [{**app, "cpu": 1}]]:
            self.assertFalse(VALIDATOR.is_valid(wrong), wrong)


if __name__ == "__main__":
    with subprocess.Popen([sys.argv[1], "--read"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as DECODERS:
        is_good = unittest.main(argv=sys.argv[:1], exit=False).result.wasSuccessful()
    sys.exit(0 if is_good and DECODERS.returncode == 0 else 1)
