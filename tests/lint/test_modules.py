#!/usr/bin/env python3
"""modules.py complains about a circle, and only then."""
import contextlib
import io
import pathlib
import sys
import tempfile

import modules

CIRCLE = {"core/x/a.c": "int a_use(void)\n{\n    return b_use();\n}\n",
          "core/x/deep/b.c": "int b_use(void)\n{\n    return a_use();\n}\n"}
CASES = {
    "two files that call each other": (CIRCLE, "depend on each other"),
    "a cycle through a variable": ({**CIRCLE, "core/x/a.c": "const struct ops a_use = {\n    .go = b_use,\n};\n"}, "depend on each other"),
    "a dependency in one direction only": ({**CIRCLE, "core/x/a.c": "int a_use(void)\n{\n    return 1;\n}\n"}, None),
    "a name in a comment": ({**CIRCLE, "core/x/a.c": "/* b_use */\nint a_use(void)\n{\n    return 1;\n}\n"}, None),
    "a static function of the same name": (
        {**CIRCLE, "core/x/a.c": "static int b_use(void)\n{\n    return 1;\n}\nint a_use(void)\n{\n    return b_use();\n}\n"}, None),
}


def complaints(tree):
    with tempfile.TemporaryDirectory() as tmp:
        for path, text in tree.items():
            file = pathlib.Path(tmp) / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        out = io.StringIO()
        with contextlib.redirect_stdout(out):
            code = modules.main(["modules.py", tmp])
        return code, out.getvalue()


def main():
    failures = 0
    for name, (tree, want) in CASES.items():
        code, out = complaints(tree)
        if (code, want is None or want in out) != (0 if want is None else 1, True):
            print(f"{name}: exit status {code}\n{out}")
            failures += 1
    return 1 if failures else 0


sys.exit(main())
