#!/usr/bin/env python3
"""Checks that the code of some plugins reaches JSON only through declared fields (lib/kit/shapes.h).

The compiler refuses a field that is not declared. This finds what it cannot see: a key in quotes, a value of the wrong type,
and an object that one function uses with two shapes. Usage: keys.py ROOT
"""
import pathlib
import re
import sys

FOLDERS = ("plugins/extension/backups", "plugins/extension/certificates")
FOREIGN = {"authority.c", "cloudflare.c"}  # they have the members of another's API
# The second argument of these functions is a key. A function that passes its parameter on to them counts too.
KEYED = ("json_object_get", "json_object_set", "json_object_set_new", "json_object_del", "plug_text", "plug_number", "plug_shape_set")
FORMAT_AT = {"json_pack": 0, "json_unpack": 1, "json_pack_ex": 2, "json_unpack_ex": 3}
ACCESSORS = ("plug_get", "plug_get_text", "plug_get_number", "plug_get_flag", "plug_has_text", "plug_share", "plug_set", *KEYED)
# For each type: the letters of a format and the functions that make such a value, and the functions that read one.
USES = {"TEXT": ("s json_string json_sprintf plug_string bk_string", "json_string_value"),
        "NUMBER": ("i I json_integer", "json_integer_value"),
        "FLAG": ("b json_boolean json_true json_false", "json_is_true json_is_false"),
        "LIST": ("[ json_array", "json_array_size json_array_get json_array_foreach"),
        "MAP": ("{ json_object", "json_object_size json_object_get json_object_foreach plug_get")}
MAKES, READS = ({use: kind for kind, uses in USES.items() for use in uses[side].split()} for side in (0, 1))
TOKEN = re.compile(r'''/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(\w*)\s*([({])|[)},]''', re.S)


def calls(text):
    """Yields the name, the arguments, the offset, the enclosing calls, and the enclosing function with its parameters."""
    stack, function = [], ("", [])
    for token in TOKEN.finditer(text):
        if token[2]:
            stack.append((token[1] if token[2] == "(" else "", [token.end()]))
        elif token[0] == "," and stack:
            stack[-1][1].append(token.end())
        elif token[0] in (")", "}"):
            name, starts = stack.pop()
            args = [" ".join(text[a:b - 1].split()) for a, b in zip(starts, [*starts[1:], token.end()])]
            if not stack and text.startswith("\n{", token.end()):
                function = (name, [re.split(r"\W", arg)[-1] for arg in args])
            elif name:
                yield name, args, starts[0], [outer for outer, _ in stack], function


def packed_keys(name, args):
    """Yields the index of each argument that the format takes as a key, with the letter of its value."""
    at, inside, key = FORMAT_AT[name] + 1, [], None
    for letter in re.sub(r'[\s,:?*!"]', "", args[at - 1]):
        if letter in "}]":
            inside.pop()
        elif letter == "s" and key is None and inside[-1:] == ["{"]:
            key = at
        elif letter not in "#%+":
            if key is not None:
                yield key, letter
            key = None
            inside += letter if letter in "{[" else ""
        at += letter not in "{}[]n"


def keys_of(name, args, keyed):
    """The arguments that are keys or fields, each with the letter or the expression of the value that is written."""
    if name in FORMAT_AT:
        return [(args[i], letter) for i, letter in packed_keys(name, args)]
    return [(arg, args[-1] if "_set" in name else "") for i, arg in enumerate(args) if (name, i) in keyed]


def read_shapes(text):
    """Maps the name of each shape to the types of its fields."""
    shapes = {}
    for shape, body in re.findall(r"#define (\w+)_FIELDS\(F\)(.*)", text.replace("\\\n", "")):
        shapes[shape] = {name: kind.removesuffix("_ID").split("_")[-1].replace("RECORD", "MAP") for kind, name in re.findall(r"\bF\((\w+), (\w+)", body)}
        for part in re.findall(r"(\w+)_FIELDS\(F\)", body):
            shapes[shape].update(shapes[part])
    return shapes


def type_of(value, shapes):
    shared = re.fullmatch(r"plug_(?:share|get)\(.*, (\w+)\.(\w+)\)", value)
    return shapes.get(shared[1], {}).get(shared[2]) if shared else MAKES.get(value.split("(")[0])


def check(texts):
    """Yields the faults of one plugin. `texts` maps each path to its text."""
    shapes = read_shapes("".join(texts.values()))
    found = [(path, *call) for path, text in texts.items() for call in calls(text)]
    keyed, before, shape_of = {(name, 1) for name in ACCESSORS}, None, {}
    while keyed != before:
        before = keyed
        keyed = keyed | {(function, parameters.index(key)) for _, name, args, _, _, (function, parameters) in found
                         for key, _ in keys_of(name, args, keyed) if key in parameters}
    for path, name, args, offset, outer, (function, _) in found:
        place = f"{path}:{texts[path].count(chr(10), 0, offset) + 1}"
        is_answer = name == "json_pack" and any(re.search("reply|answer", call) for call in outer)  # no code of ours reads it
        for key, value in keys_of(name, args, keyed):
            if re.search(r'(^|[?:] )"\w', key) and not is_answer:
                yield f"{place}: declare the key {key} in shapes.h"
            field = re.fullmatch(r"([A-Z_]+)\.(\w+)(\.key)?", key)
            fields = shapes.get(field[1]) if field else None
            if not fields:
                continue
            used = type_of(value, shapes) or {"plug_text": "TEXT", "plug_number": "NUMBER"}.get(name)
            if name == "plug_get" and outer:
                used = READS.get(outer[-1])
            if used and fields.get(field[2]) not in (used, "ANY"):
                yield f"{place}: {key} is no {used}"
            first = shape_of.setdefault((path, function, args[0]), field[1]) if name in ACCESSORS else field[1]
            if not (shapes[first].keys() <= fields.keys() or fields.keys() <= shapes[first].keys()):
                yield f"{place}: '{args[0]}' has the shapes {first} and {field[1]}"


def main(root):
    faults = [fault for folder in FOLDERS for fault in check({str(path.relative_to(root)): path.read_text()
                                                              for path in sorted((root / folder).rglob("*.[ch]")) if path.name not in FOREIGN})]
    print(*faults, sep="\n")
    return bool(faults)


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
