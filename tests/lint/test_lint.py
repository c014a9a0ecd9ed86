#!/usr/bin/env python3
"""Every rule of lint.py complains about a tree that breaks it, and only then.

Usage: test_lint.py LINT.PY
"""
import contextlib
import importlib.util
import io
import pathlib
import sys
import tempfile

LONG = "static void f(void)\n{\n" + "    g();\n" * 90 + "}\n"
BEGINS = "static bool begins(const char *t, const char *w)\n{\n    return strncmp(t, w, strlen(w)) == 0;\n}\n"
# rule: (file, content that breaks it, content that does not)
CASES = {
    "include": [
        ("lib/domain/a.c", '#include "core/master/driver/d.h"\n', '#include "base/vec.h"\n'),
        ("core/master/machine/a.c", '#include "master/driver/d.h"\n', '#include "base/vec.h"\n'),
        ("core/http/a.c", '#include "../../plugins/api/y/b.h"\n', '#include "base/vec.h"\n'),
        ("plugins/api/x/a.c", "#include <muster/locked/plugin.h>\n", "#include <muster/plugin.h>\n"),
        ("plugins/api/mesos_v1/a.c", '#include "master/driver/d.h"\n', "#include <muster/locked/plugin.h>\n"),
        ("core/master/machine/a.c", "#include <uv.h>\n", "#include <string.h>\n"),
        ("core/include/muster/a.h", "#ifndef A_H\n#define A_H\n#include <stdio.h>\n#endif\n",
         "#ifndef A_H\n#define A_H\n#include <stdint.h>\n#endif\n"),
        ("plugins/api/x/a.c", '#include "base/vec.h"\n', "#include <muster/buf.h>\n"),
        ("plugins/api/x/a.c", '#include "base/vec.h"\n', '#include "base/utf8.h"\n'),
        ("plugins/extension/alerts/a.c", "#include <uv.h>\n", '#include "base/vec.h"\n'),
        ("plugins/api/x/a.c", '#include "../y/b.h"\n', '#include "kit/b.h"\n'),
        ("plugins/api/x/a.c", "#include <jansson.h>\n",
         "#include <uv.h> /* NOLINT(include): the test */\n"),
    ],
    "banned": [
        ("lib/base/a.c", "int x = atoi(s);\n", "int x = p->random(s); /* atoi(s) */\n"),
        ("lib/base/a.c", "strcpy(a, b);\n", 'f("strcpy(a, b)");\n'),
        ("tests/unit/a.c", "sleep(1);\n", "int x = atoi(s);\n"),
        ("core/process/a.c", "exit(1);\n", "on_exit_cb(1);\n"),
    ],
    "words": [
        ("cli/a.c", 'strstr(text, "no such");\n', 'strstr(text, "no-such"); strstr(" a b ", word); /* strstr(text, "no such") */\n'),
        ("cli/a.c", 'strncmp(f(a, b),\n"No " "agent", 8);\n', 'strncmp(text, "HTTP/1.1 404 ", 13); f("No agent");\n'),
        ("cli/a.c", 'memmem(text, n, "no such", 7);\n', 'memmem(text, n, "such", 4);\n'),
        ("cli/a.c", 'sscanf(text, "exited with %d", &n);\n', 'sscanf(text, "%d %lu", &n, &m);\n'),
        ("cli/a.c", '#define W "no such"\nstrcasestr(text, W);\n', '#define W "no such"\nputs(W);\n'),
        ("cli/a.c", 'const char w[] = "no such";\nstrstr(text, w);\n', 'const char new[] = "no such";\nstrstr(text, w);\n'),
        ("cli/a.c", 'const char *const w[] = {"a", "no such"};\nstrstr(text, w[i]);\n', 'const char *const w[] = {"no", "such"};\nstrstr(text, w[i]);\n'),
        ("cli/a.c", BEGINS + 'begins(text, "no such");\n', BEGINS + 'begins("no such", word);\n'),
        ("cli/a.c", '#define HAS(t, w) strstr(t, w)\nHAS(text, "no such");\n', '#define HAS(t, w) strstr(t, w)\nHAS(text, "such");\n'),
        ("lib/peers/older/words.c", "int x;\n", 'strstr(text, "no such");\n'),
    ],
    "back-end": [
        ("core/host/a.c", 'strcmp(name, "mesos");\n', '/* such as "mesos" */\n'),
        ("core/host/a.c", 'say("is --zk right?");\n', 'say("is --%s right?");\n'),
        ("core/flags/options_table.c", 'int f(void)\n{\n    return is("in_memory");\n}\n', 'char help[] = "Default: in_memory";\n'),
    ],
    "own-header": [("lib/base/vec.c", '#include <string.h>\n#include "base/vec.h"\n',
                    '#include "base/vec.h"\n#include <string.h>\n')],
    "file-bytes": [("heap.dump", "x" * 600000, "x" * 500000)],
    "function-size": [("lib/base/a.c", LONG, "/* NOLINT(function-size): a table */\n" + LONG)],
    "unfinished": [("lib/base/a.c", "/* TODO later */\n", "/* done */\n")],
    "machine-path": [("docs/a.md", "see /home/joe/x\n", "see /var/lib/x\n")],
    "typedef-struct": [("lib/base/a.c", "typedef struct x x;\n", "struct x;\n")],
    "disabled-assert": [("tests/unit/a.c", "// assert_true(x);\n", "assert_true(x);\n")],
    "disabled-code": [("lib/base/a.c", "#if 0\n#endif\n", "#if X\n#endif\n")],
    "guard": [("lib/base/a.h", "int x;\n", "#ifndef A_H\n#define A_H\n#endif\n")],
    "named-file": [("docs/a.md", "see `lib/base/gone.c`\n", "see `lib/base/vec.c`\n")],
}


def complaints(lint, path, content):
    with tempfile.TemporaryDirectory() as tmp:
        root = pathlib.Path(tmp)
        for name, text in (("lib/base/vec.h", "#ifndef V_H\n#define V_H\n#endif\n"),
                           ("lib/base/vec.c", '#include "base/vec.h"\n'),
                           ("lib/base/utf8.h", "#ifndef U_H\n#define U_H\n#endif\n"),
                           ("lib/kit/b.h", "#ifndef B_H\n#define B_H\n#endif\n"),
                           ("plugins/api/y/b.h", "#ifndef B_H\n#define B_H\n#endif\n"),
                           ("core/master/driver/d.h", "#ifndef D_H\n#define D_H\n#endif\n"),
                           (path, content)):
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        out = io.StringIO()
        with contextlib.redirect_stdout(out):
            code = lint.main(["lint.py", tmp])
        return code, out.getvalue()


def main():
    spec = importlib.util.spec_from_file_location("lint", sys.argv[1])
    lint = importlib.util.module_from_spec(spec)
    sys.dont_write_bytecode = True
    spec.loader.exec_module(lint)
    failures = 0
    for rule, cases in CASES.items():
        for path, bad, good in cases:
            code, out = complaints(lint, path, bad)
            if code != 1 or f"[{rule}]" not in out:
                print(f"{rule}: no complaint about {path}: {bad[:60]!r}\n{out}")
                failures += 1
            code, out = complaints(lint, path, good)
            if code != 0:
                print(f"{rule}: a complaint about {path}: {good[:60]!r}\n{out}")
                failures += 1
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
