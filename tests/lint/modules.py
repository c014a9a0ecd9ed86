#!/usr/bin/env python3
"""Check the structure of the C folders. Prints one complaint per line; exit 1 if there are any.

Usage: modules.py ROOT [FOLDER...]    all folders, or only these (such as core/master/machine)

The .c files below core/NAME, lib/NAME, cli and plugins/KIND/NAME form no dependency cycle.
File A depends on file B if A names a function or variable that B defines. A call through a pointer is no
dependency, so a lower file can report to a higher one through a callback.
"""
import pathlib
import re
import sys
from collections.abc import Iterable

from lint import tracked, without_comments

FUNCTION = re.compile(r"^(?!static\b|typedef\b|extern\b)[A-Za-z_][^;{}()=#]*?\b(\w+)\((?:[^;{}]*)\)\s*\n\{",
                      re.M)
VARIABLE = re.compile(r"^(?!static\b|typedef\b|extern\b)(?:const )?(?:struct \w+|[a-z]\w*) \**(\w+)"
                      r"(?:\[\w*\])* = ", re.M)
WORD = re.compile(r"\b[A-Za-z_]\w+\b")


def unit_of(path: str) -> str | None:
    """Return the folder of the module that the file belongs to. Each module is checked for cycles separately."""
    match = re.match(r"(core/\w+|cli/modes|lib/\w+|cli|plugins/\w+/\w+)/", path)
    return match.group(1) if match else None


def dependencies(root: pathlib.Path, files: Iterable[str]) -> dict[str, dict[str, str]]:
    """Return for each file the files that it depends on, each with one name that it uses."""
    code = {path: without_comments((root / path).read_text(encoding="utf-8")) for path in files}
    owner = {}
    for path, text in code.items():
        for pattern in (FUNCTION, VARIABLE):
            owner.update({match.group(1): path for match in pattern.finditer(text)})
    graph: dict[str, dict[str, str]] = {path: {} for path in code}
    for path, text in code.items():
        own_static = set(re.findall(r"^static\b[^;{}()=]*?\b(\w+)\(", text, re.M))
        for word in WORD.findall(text):
            if owner.get(word, path) != path and word not in own_static:
                graph[path].setdefault(owner[word], word)
    return graph


def circles(graph: dict[str, dict[str, str]]) -> list[list[str]]:
    """Return the groups of files of which each depends on all others (Tarjan's algorithm)."""
    order: dict[str, int] = {}
    low: dict[str, int] = {}
    stack: list[str] = []
    found = []

    def visit(path: str) -> None:
        order[path] = low[path] = len(order)
        stack.append(path)
        for other in graph[path]:
            if other not in order:
                visit(other)
            if other in stack:
                low[path] = min(low[path], low[other])
        if low[path] == order[path]:
            at = stack.index(path)
            if len(stack) - at > 1:
                found.append(sorted(stack[at:]))
            del stack[at:]

    for path in graph:
        if path not in order:
            visit(path)
    return found


def main(argv: list[str]) -> int:
    root = pathlib.Path(argv[1])
    wanted = argv[2:]
    complaints = 0
    units: dict[str, list[str]] = {}
    for path in sorted(tracked(root)):
        unit = unit_of(path) if path.endswith(".c") else None
        if unit and (not wanted or unit in wanted):
            units.setdefault(unit, []).append(path)
    for unit, files in units.items():
        graph = dependencies(root, files)
        for circle in circles(graph):
            print(f"{unit}: these {len(circle)} files depend on each other:")
            for path in circle:
                uses = [f"{word} ({other.removeprefix(unit + '/')})"
                        for other, word in graph[path].items() if other in circle]
                print(f"  {path.removeprefix(unit + '/')} uses {', '.join(uses)}")
            complaints += 1
    print(f"{len(units)} units, {complaints} complaints")
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv))
