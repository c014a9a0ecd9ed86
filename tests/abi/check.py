#!/usr/bin/env python3
"""Check the public headers. Each header must compile alone, as C11 and as C++, without a warning.
Their structs and constants must agree with the frozen headers of the previous release, and
those must be exactly the released ones. The layouts come from the compiler's debug information.

Usage: check.py INCLUDE_DIR ABI_DIR CC [CXX]
"""
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile


def compile_only(what, command):
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        print(f"{what}:\n{done.stderr}")
        return False
    return True


# For the minor version of the previous release: git's tree id of a folder that holds only its core/include/muster, without `locked`.
RELEASED, RELEASED_TREE = "headers_0_13", "a60e7e164f36e94efd39a3085f334d65912430ce"  # a5d1cdc6
# The structs that may grow at their end although they do not begin with struct_size, and those that may not although they do.
MAY_GROW = r"mu_plugin|mu_app|mu_task_info|mu_\w+_row"
KEEP_SIZE = {"mu_member", "mu_container_spec", "mu_task_status"}
NOT_FROZEN = r"value of (MU_ABI_MINOR|MU_EV_COUNT)"
# (header, text, its replacement, the fact that this breaks)
DAMAGES = [
    ("plugin.h", "*name, *version", "*version, *name", "offset of mu_plugin.name"),
    ("plugin.h", "*summary;", "*about;", "offset of mu_plugin.summary"),
    ("plugin.h", "MU_KIND_API,", "MU_KIND_NEW, MU_KIND_API,", "value of MU_KIND_API"),
    ("http.h", "*name, *value;", "*name, *value, *more;", "size of mu_http_header"),
    ("abi.h", "0x4d555354u", "0x4d555355u", "value of MU_PLUGIN_MAGIC"),
]


def git_id(path):
    """The id that git gives to a file or a directory, as raw bytes."""
    if path.is_dir():
        parts = sorted(path.iterdir(), key=lambda p: p.name + "/" * p.is_dir())
        data = b"".join((b"40000 " if p.is_dir() else b"100644 ") + p.name.encode() + b"\0" + git_id(p) for p in parts)
        return hashlib.sha1(b"tree %d\0" % len(data) + data).digest()
    data = path.read_bytes()
    return hashlib.sha1(b"blob %d\0" % len(data) + data).digest()


def check_released(abi_dir):
    if git_id(abi_dir / RELEASED).hex() != RELEASED_TREE:
        print(f"the frozen headers in {RELEASED} differ from the released headers")
        return False
    return True


def headers_of(include):
    return sorted(str(p.relative_to(include)) for p in include.rglob("*.h") if "locked" not in p.relative_to(include).parts)


def debug_entries(cc, include, source):
    """The entries of the debug information by their offsets. Each is a dict of its attributes, with "tag" and "children"."""
    with tempfile.NamedTemporaryFile(suffix=".o") as out:
        subprocess.run([cc, "-std=c11", "-gdwarf-4", "-fno-eliminate-unused-debug-types", f"-I{include}", "-c", "-o", out.name, "-xc", "-"],
                       input=source, text=True, check=True)
        dump = subprocess.run(["readelf", "--debug-dump=info", out.name], capture_output=True, text=True, check=True, env={**os.environ, "LC_ALL": "C"})
    entries, parents = {}, []
    for line in dump.stdout.splitlines():
        if head := re.match(r" <(\d+)><(\w+)>: Abbrev Number: \d+ \(DW_TAG_(\w+)\)", line):
            entry = entries[int(head[2], 16)] = {"tag": head[3], "children": []}
            parents[int(head[1]):] = [entry]
            if len(parents) > 1:
                parents[-2]["children"].append(entry)
        elif attribute := re.match(r"\s+<\w+>\s+DW_AT_(\w+)\s*: (?:\(.*?\): )?<?([^\s>]+)", line):
            parents[-1][attribute[1]] = attribute[2]
    return entries


def facts(cc, include):
    """What a compiled plugin relies on, such as {"offset of mu_buf.len": 8}, and the names of the sizes that may grow."""
    source = "".join(f"#include <{header}>\n" for header in headers_of(include))
    entries = debug_entries(cc, include, source)
    found, growing = {}, set()
    for entry in entries.values():
        name = entry.get("name", "")
        if entry["tag"] == "enumerator" and name.startswith("MU_"):
            found[f"value of {name}"] = int(entry["const_value"], 0)
        if entry["tag"] == "structure_type" and name.startswith("mu_") and "byte_size" in entry:
            found[f"size of {name}"] = int(entry["byte_size"], 0)
            for member in entry["children"]:
                if member["tag"] == "member":
                    found[f"offset of {name}.{member['name']}"] = int(member["data_member_location"], 0)
            if re.fullmatch(MAY_GROW, name) or (found.get(f"offset of {name}.struct_size") == 0 and name not in KEEP_SIZE):
                growing.add(f"size of {name}")
    macros = subprocess.run([cc, "-dM", "-E", f"-I{include}", "-xc", "-"], input=source, capture_output=True, text=True, check=True).stdout
    found.update({f"value of {name}": value for name, value in re.findall(r"^#define (MU_\w+) ([(-]*\d.*)$", macros, re.M)})
    return found, growing


def breaks(old, new):
    """The facts of the older headers that the newer ones do not keep."""
    (then, growing), (now, _) = old, new
    return [f"the {fact} was {value} and is {now.get(fact, 'gone')}" for fact, value in then.items()
            if now.get(fact) != value and not (fact in growing and now.get(fact, 0) > value) and not (fact in now and re.fullmatch(NOT_FROZEN, fact))]


def check_layout(cc, include, abi_dir):
    now = facts(cc, include)
    frozen = facts(cc, abi_dir / RELEASED)
    wrong = breaks(frozen, now)
    # The loader tells by the minor version whether a plugin may use an addition.
    if now[0] != frozen[0] and int(now[0]["value of MU_ABI_MINOR"]) != int(frozen[0]["value of MU_ABI_MINOR"]) + 1:
        wrong.append("the headers differ from the released ones, so MU_ABI_MINOR must be higher by one")
    # Show that the comparison notices each kind of damage.
    for header, text, damaged, complaint in DAMAGES:
        with tempfile.TemporaryDirectory() as tmp:
            copy = shutil.copytree(include / "muster", pathlib.Path(tmp, "muster"))
            (copy / header).write_text((copy / header).read_text().replace(text, damaged, 1))
            if not any(complaint in found for found in breaks(frozen, facts(cc, copy.parent))):
                wrong.append(f"this test does not notice that the {complaint} changes")
    for text in wrong:
        print(f"{text} (see docs/design/abi.md)")
    return not wrong


def main():
    include, abi_dir, cc = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3]
    cxx = sys.argv[4] if len(sys.argv) > 4 else None
    strict = ["-Wall", "-Wextra", "-Wpedantic", "-Werror", "-fsyntax-only", f"-I{include}"]
    good = True
    headers = headers_of(include)
    with tempfile.TemporaryDirectory() as tmp:
        sources = []
        for header in headers:
            source = pathlib.Path(tmp, header.replace("/", "_")[:-2] + ".c")
            source.write_text(f"#include <{header}>\n#include <{header}>\n"
                              "extern int not_empty;\n")
            sources.append(str(source))
        good &= compile_only("public headers as C11",
                             [cc, "-std=c11", "-Wstrict-prototypes", *strict, *sources])
        if cxx:
            good &= compile_only("public headers as C++",
                                 [cxx, "-std=c++11", *strict, "-x", "c++", *sources])
    good &= check_layout(cc, include, abi_dir)
    good &= check_released(abi_dir)
    print(f"{len(headers)} headers")
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
