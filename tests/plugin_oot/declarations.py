"""Checks of oot.py: everything that an installed header declares links."""
import re

from oot import expect, find, shell


def check_package(package, headers, folder, env):
    """Take the address of each function and variable. That also links what the inline functions call."""
    def cc(arguments, libraries=""):
        status, output = shell(f"gcc -std=c11 -Werror=implicit-function-declaration $(pkg-config --cflags {package}) {arguments} {libraries}", folder, env)
        expect(status == 0, f"all declarations of {package} compile and link", output)

    source = "".join(f'#include "{header}"\n' for header in headers)
    (folder / "all.c").write_text(source)
    cc("-fsyntax-only -aux-info functions all.c")
    own = {str(header) for header in headers}
    names = {name for path, name in re.findall(r"^/\* (\S+?):\d+:\w+ \*/ .*?(\w+) \((?!\*)", (folder / "functions").read_text(), re.M) if path in own}
    expect(len(names) > 50, f"the compiler lists the functions of {package}", names)
    for header in headers:
        names.update(re.findall(r'^(?:MU_API )?extern [^;("]*?(\w+)(?:\[[^;]*\])?;', header.read_text(), re.M))
    (folder / "all.c").write_text(source + "const void *used[] = {" + ",\n".join(f"&{name}" for name in sorted(names)) + "};\n")
    cc("-fPIC -shared -Wl,-z,defs -o all.so all.c", f"$(pkg-config --libs {package})")
    print(f"{package}: {len(names)} declarations link")


def check_declarations(tmp, env):
    include = find(tmp / "dest", "build_id.h").parents[2]
    folder = tmp / "declarations"
    folder.mkdir()
    left = set(include.rglob("*.h"))
    for package, place in ("muster-mesos", "muster/locked/lib/mesos"), ("muster-locked", "muster/locked"), ("muster-kit", "muster-kit"), \
            ("muster-containers", "muster-containers"), ("muster", "muster"):
        headers = left & set((include / place).rglob("*.h"))
        check_package(package, sorted(header for header in headers if header.name != "llhttp.h"), folder, env)  # a library's own header
        left -= headers
    expect(not left, "each header belongs to a package", left)
    result = shell(f"cc -std=c11 -Wall -Wextra -fsyntax-only $(pkg-config --cflags muster-kit) {include}/muster-kit/*/*.h", folder, env)
    expect(result == (0, ""), "each header of the kit compiles alone", result[1])

    others = [path for path in include.rglob("*") if path.is_file() and path.suffix != ".h"]
    expect(not others, "only headers are installed as headers", others)
