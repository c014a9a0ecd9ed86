#!/usr/bin/env python3
"""Check the public headers. Each header must compile alone, as C11 and as C++, without a warning.
Their structs must have the frozen layout. The frozen headers of older minor versions must be
exactly the released ones, because tests/plugin_oot builds plugins with them.

Usage: check.py INCLUDE_DIR ABI_DIR CC [CXX]
"""
import hashlib
import pathlib
import subprocess
import sys
import tempfile


def compile_only(what, command):
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        print(f"{what}:\n{done.stderr}")
        return False
    return True


# For each older minor version: git's tree id of a folder that holds only core/include/muster of the last commit of that version.
RELEASED = {
    "headers_0_1": "b3f9621e6b9b89a07504a00f01f9baba54b7a017",  # 9420823
    "headers_0_2": "bb5198dd88bdcc0f32854956431073a09c37c68c",  # 5b289aa
    "headers_0_3": "67b94d987f4588875b149e54b40f34b487a4f84b",  # 8c45874
    "headers_0_4": "d2f5b791b6e06b5b431571c37cd6944e3224e74b",  # fd42690e
    "headers_0_5": "fda16b1b41b958f2afd17c43cd1699ab6bfb3b2b",  # 460dcd4b
    "headers_0_6": "f36bbee378054f68915f5b67cf5992ac991b36cf",  # b904bb22
    "headers_0_7": "68b082970b79d7cf182dbc0016d9449237bf4535",  # 6199f642
    "headers_0_8": "a36263aa4a29c4d574af6bd8ac6067b0c81ecdf6",  # ddc266ff
}


def git_id(path):
    """The id that git gives to a file or a directory, as raw bytes."""
    if path.is_dir():
        parts = sorted(path.iterdir(), key=lambda p: p.name + "/" * p.is_dir())
        data = b"".join((b"40000 " if p.is_dir() else b"100644 ") + p.name.encode() + b"\0" + git_id(p) for p in parts)
        return hashlib.sha1(b"tree %d\0" % len(data) + data).digest()
    data = path.read_bytes()
    return hashlib.sha1(b"blob %d\0" % len(data) + data).digest()


def check_released(abi_dir):
    wrong = [name for name, known in RELEASED.items() if git_id(abi_dir / name).hex() != known]
    if wrong or sorted(RELEASED) != sorted(p.name for p in abi_dir.glob("headers_*")):
        print(f"the frozen headers differ from the released headers: {wrong or 'a headers_* folder is missing, or has no entry in RELEASED'}")
        return False
    return True


def main():
    include, abi_dir, cc = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3]
    cxx = sys.argv[4] if len(sys.argv) > 4 else None
    strict = ["-Wall", "-Wextra", "-Wpedantic", "-Werror", "-fsyntax-only", f"-I{include}"]
    good = True
    headers = sorted(str(p.relative_to(include)) for p in include.rglob("*.h") if p.parent.name != "locked")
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
    good &= compile_only("layout of public structs (see tests/abi/README.md)",
                         [cc, "-std=c11", *strict, f"-I{abi_dir}", str(abi_dir / "frozen.c")])
    good &= check_released(abi_dir)
    print(f"{len(headers)} headers")
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
