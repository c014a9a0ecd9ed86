"""Remember the passes of deterministic tests. A pass is an empty file in the cache, named by a hash of all that the result depends on.

A wrong hit would hide a fault. So a test has a key only if it is a script that SCRIPTS describes, or a program that can only compute.
"""
import dataclasses
import fnmatch
import functools
import hashlib
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
MAX_AGE_S = 14 * 24 * 3600  # since the last use
SHT_DYNAMIC, SHT_DYNSYM = 6, 11
DT_NEEDED, DT_RPATH, DT_RUNPATH = 1, 15, 29


@dataclasses.dataclass(frozen=True)
class Test:
    label: str  # "suite / name"
    command: list[str]
    env: dict[str, str]  # the variables that meson.build sets
    workdir: pathlib.Path


@dataclasses.dataclass(frozen=True)
class Script:
    """What a script depends on, besides the files and folders that its command names."""
    tools: tuple[str, ...]  # programs in PATH
    packages: tuple[str, ...]  # patterns of Debian's packages
    inputs: tuple[str, ...] = ()  # files and folders in the tree, which need not exist


COMPILER = ("gcc*", "g++*", "cpp*", "binutils*", "libc6*", "linux-libc-dev", "libstdc++*")
PYTHON = ("python3*", "libpython3*")
NODE = ("node*", "libnode*")
SCRIPTS = {
    "model* / *": Script(("spin", "gcc"), ("spin", *COMPILER), ("tests/model",)),
    "abi / abi": Script(("cc", "readelf"), (*COMPILER, *PYTHON)),
    "lint / python": Script((), ("flake8", *PYTHON), (".flake8", "setup.cfg", "tox.ini")),
    "lint / python_types": Script((), ("mypy", *PYTHON), ("scripts", "tests")),
    "lint / shell": Script((), ("shellcheck",), (".shellcheckrc",)),
    "lint / runner_selftest": Script(("cc",), (*COMPILER, *PYTHON), ("tests/runner",)),
    "lint / types": Script(("node",), NODE),
    "tidy / page_lint": Script(("node",), NODE, ("tests/ui", "plugins/api/ui/page")),
}

# A program that imports only these functions reads no clock, file or random number, and has no threads, sockets or children.
COMPUTING = re.compile("|".join((
    r"malloc|calloc|realloc|free|mallopt|abort|qsort|bsearch|t(search|find|delete|destroy|walk_r)|fnmatch|inet_(pton|ntop)|[hn]to[hn][ls]|gmtime_r|timegm",
    r"mem(chr|rchr|cmp|cpy|pcpy|mem|move|set)|bcmp|explicit_bzero|st[rp]n?(cpy|cat|cmp|casecmp|dup|len)",
    r"str(r?chr|chrnul|c?spn|pbrk|sep|str|casestr|tok_r|verscmp|errordesc_np|signal|to(d|u?ll?|umax))",
    r"to(lower|upper)|is(alnum|alpha|digit|xdigit|space|lower|upper|print)|l?l?abs|fabs|ceil|floor|fm(ax|in|od)|ldexp|l?l?round|nearbyint",
    r"(isoc\d+_)?sscanf|v?(f|sn|as)?printf|f?puts|fputc|putchar|fwrite|fflush|stdout|stderr",
    r"getenv",  # the key covers VARIABLES
    r"ctype_\w+_loc|errno_location|cxa_finalize|libc_start_main|stack_chk_fail|gmon_start__|ITM_\w+",
    r"assert_\w+|fail|cmocka_run_group_tests|print_(error|message)",
    r"json_(?!load_file|loadf|dump_file|dumpf)\w+|yaml_\w+|protobuf_c_\w+",
)))
# These tests link a function that they never reach: lib/zk/flags.c looks for the files of TLS, and they name none.
UNREACHED = {"unit / zkr_*": {"access"}}
VARIABLES = re.compile(r"(TEST|MUSTER|MU|WORLD|CMOCKA|VALGRIND|LD|GLIBC|MALLOC|LC|NODE|PYTHON|MYPY|SHELLCHECK|[A-Z]+SAN_).*|LANG|TZ|MEMORY_MB|DEPTH")


def cache_dir(name: str) -> pathlib.Path:
    return pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", name)


def output(*command: str | pathlib.Path, env: dict[str, str] | None = None) -> str:
    return subprocess.run(command, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout


@dataclasses.dataclass(frozen=True)
class Links:
    imported: frozenset[str]
    exported: frozenset[str]
    search: tuple[str, ...]  # the libraries that the file needs, and where it looks for them


def read_links(path: pathlib.Path) -> Links:
    """Read the dynamic sections of an ELF file (see elf(5)). For several hundred programs, nm would take half a minute."""
    with open(path, "rb") as file:
        def read(offset: int, size: int) -> bytes:
            return os.pread(file.fileno(), size, offset)
        if read(0, 6) != b"\x7fELF\2\1":
            raise OSError(f"{path} is no ELF file with 64 bits in little-endian order")
        table, count = struct.unpack("<Q12xH", read(40, 22))
        sections = list(struct.iter_unpack("<4xI16xQQI20x", read(table, 64 * count)))

        def entries(section_type: int, layout: str, name_at: int) -> list[tuple[str, int]]:
            """The name and the other member of each entry."""
            found = []
            for _, offset, size, link in (section for section in sections if section[0] == section_type):
                names = read(*sections[link][1:3])
                for entry in struct.iter_unpack(layout, read(offset, size)):
                    found.append((names[entry[name_at]:names.find(0, entry[name_at])].decode("latin-1"), entry[1 - name_at]))
            return found
        symbols = entries(SHT_DYNSYM, "<I2xH16x", 0)
        return Links(frozenset(name for name, section in symbols if name and not section), frozenset(name for name, section in symbols if section),
                     tuple(f"{tag} {name}" for name, tag in entries(SHT_DYNAMIC, "<qQ", 1) if tag in (DT_NEEDED, DT_RPATH, DT_RUNPATH)))


class Keys:
    """The keys of the tests of one build. An object reads each file once, so only a new object sees later changes.

    A sanitizer's own code imports nearly everything. So the program of the same name in `plain`, a build without sanitizers, shows what a test can do.
    """

    def __init__(self, root: pathlib.Path, build: pathlib.Path, plain: pathlib.Path, wrapper: list[str]) -> None:
        self.root, self.build, self.plain, self.wrapper = root, build, plain, wrapper
        self.digest = functools.cache(self.read_digest)
        self.output = functools.cache(output)
        self.links = functools.cache(read_links)
        self.found: dict[object, list[pathlib.Path]] = {}  # the libraries for each search

    def read_digest(self, path: pathlib.Path) -> str:
        if path.is_dir():
            parts = [(part.name, self.digest(part)) for part in sorted(path.iterdir()) if part.name != "__pycache__"]
            return hashlib.sha256(repr(parts).encode()).hexdigest()
        return hashlib.sha256(path.read_bytes()).hexdigest() if path.exists() else "missing"

    def libraries(self, program: pathlib.Path, test: Test) -> list[pathlib.Path]:
        search = program.parent, self.links(program).search, test.env.get("LD_LIBRARY_PATH"), test.env.get("LD_PRELOAD")
        if search not in self.found:
            listed = output("ldd", program, env={**os.environ, **test.env})
            self.found[search] = [pathlib.Path(path).resolve() for path in re.findall(r"(/.*) \(0x", listed)]
        return self.found[search]

    def only_computes(self, program: pathlib.Path, test: Test) -> bool:
        imported = self.links(program).imported
        if "__libc_start_main" not in imported:  # a static program imports nothing, whatever it does
            return False
        own = [self.links(path) for path in self.libraries(program, test) if path.is_relative_to(self.root)]
        imported = imported.union(*(library.imported for library in own)).difference(*(library.exported for library in own))
        imported = imported.difference(*(names for pattern, names in UNREACHED.items() if fnmatch.fnmatchcase(test.label, pattern)))
        return all(COMPUTING.fullmatch(name.lstrip("_").removesuffix("_chk")) for name in imported)

    def tool(self, name: str) -> list[str]:
        path = pathlib.Path(shutil.which(name) or name).resolve(strict=True)
        return [self.digest(path), self.output(path, "-V" if name == "spin" else "--version")]

    def facts(self, test: Test) -> list[object] | None:
        program = pathlib.Path(test.command[0]).resolve()
        script = next((script for pattern, script in SCRIPTS.items() if fnmatch.fnmatchcase(test.label, pattern)), None)
        if script is not None:
            installed = self.output("dpkg-query", "--show", "--showformat=${Package} ${Version} ${db:Status-Status}\n").splitlines()
            tools = [*script.tools, *([] if program.is_relative_to(self.root) else [str(program)])]
            return [[line for line in installed if any(fnmatch.fnmatchcase(line.split()[0], pattern) for pattern in script.packages)],
                    [self.tool(name) for name in tools], [self.digest(self.root / name) for name in script.inputs]]
        if program.is_relative_to(self.build) and self.only_computes(self.plain / program.relative_to(self.build), test):
            return [self.digest(path) for path in self.libraries(program, test)]
        return None

    def key(self, test: Test) -> str | None:
        """None if the test must always run."""
        try:
            facts = self.facts(test)
            if facts is None:
                return None
            named = [(test.workdir / word).resolve() for word in test.command if word]
            # A test that gets the build folder keeps its own files there.
            files = [self.digest(path) for path in named if path != self.build]
            variables = {name: value for name, value in os.environ.items() if VARIABLES.fullmatch(name)} | test.env
            # This file is a part of each key, so that passes end with the rules that allowed them.
            text = json.dumps([self.digest(pathlib.Path(__file__)), test.label, test.command, str(test.workdir), files, facts, variables,
                               self.wrapper, [self.tool(name) for name in self.wrapper[:1]]], sort_keys=True)
        except (OSError, struct.error, subprocess.CalledProcessError):
            return None
        # The same tree has the same results in another folder.
        return hashlib.sha256(re.sub(re.escape(str(self.root)) + '(?=[/"])', "ROOT", text).encode()).hexdigest()


def has_passed(key: str) -> bool:
    try:
        os.utime(cache_dir("muster-passes") / key)
    except OSError:
        return False
    return True


def remember(keys: list[str]) -> None:
    """Add these passes, and forget the old ones. Other runs may do the same meanwhile."""
    cache = cache_dir("muster-passes")
    cache.mkdir(parents=True, exist_ok=True)
    for key in keys:
        (cache / key).touch()
    for path in cache.iterdir():
        try:
            if path.stat().st_mtime < time.time() - MAX_AGE_S:
                path.unlink()
        except FileNotFoundError:
            pass
