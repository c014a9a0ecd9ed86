#!/usr/bin/env python3
"""Run clang-tidy with the checks of .clang-tidy. Prints its findings; exit 1 if there are any, 77 if clang-tidy 22 is missing.

Usage: tidy.py BUILD_DIR              all files of the product, as CI does
       tidy.py BUILD_DIR --changed    the files that differ from the last commit
       tidy.py BUILD_DIR FILE...      the named files

The static analyser takes 95 % of the time, so it runs only on files that are named or changed.

A file without findings is skipped until one of these changes: the file, a file that it includes, its compiler options, or the checks.
As with ccache, the results are cached: they stay for a month in ~/.cache/muster-tidy, or in $XDG_CACHE_HOME/muster-tidy if that variable is set.
"""
import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = tuple(ROOT / name for name in ("core", "plugins", "lib", "cli"))
WITHOUT_ANALYSER = ["--checks=-clang-analyzer-*"]


def commands(build_dir):
    """Map each source file to a single compile command. The build compiles some files twice, and with both commands clang-tidy would check them twice."""
    found = {}
    for command in json.loads((build_dir / "compile_commands.json").read_text()):
        path = (pathlib.Path(command["directory"]) / command["file"]).resolve()
        if any(path.is_relative_to(folder) for folder in FOLDERS):
            found.setdefault(path, {**command, "file": str(path)})
    return found


@functools.cache
def digest(path):
    return hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()


def included(build_dir):
    """For each object file, the files that the compiler read for it. Ninja remembers them."""
    done = subprocess.run(["ninja", "-C", build_dir, "-t", "deps"], capture_output=True, text=True, check=False)
    return {entry.split(": #deps")[0]: entry.split("\n    ")[1:] for entry in done.stdout.split("\n\n")}


def key_of(command, headers, checks):
    """A hash of everything that the findings in a file depend on. None if the build does not know which files it includes."""
    names = headers.get(command.get("output"))
    files = [os.path.normpath(os.path.join(command["directory"], name.strip())) for name in names or []]
    if not files or not all(os.path.isfile(path) for path in files):
        return None
    # The same tree has the same findings in another folder.
    text = json.dumps([checks, command["command"], command["file"], [[path, digest(path)] for path in files]])
    return hashlib.sha256(text.replace(str(ROOT), "").encode()).hexdigest()


def changed():
    done = subprocess.run(["git", "-C", ROOT, "diff", "--name-only", "HEAD", "--", "*.c"], capture_output=True, text=True, check=True)
    new = subprocess.run(["git", "-C", ROOT, "ls-files", "-o", "--exclude-standard", "--", "*.c"], capture_output=True, text=True, check=True)
    return [ROOT / name for name in (done.stdout + new.stdout).split()]


def main(words):
    if not words:
        sys.exit(__doc__)
    tool = shutil.which("clang-tidy-22")
    if tool is None:
        print("clang-tidy 22 is not installed")
        return 77
    known = commands(pathlib.Path(words[0]))
    options = [] if words[1:] else WITHOUT_ANALYSER
    wanted = changed() if words[1:] == ["--changed"] else [pathlib.Path(name).resolve() for name in words[1:]] or list(known)
    files = [path for path in wanted if path in known]
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "muster-tidy"
    cache.mkdir(parents=True, exist_ok=True)
    headers = included(pathlib.Path(words[0]).resolve())
    version = subprocess.run([tool, "--version"], capture_output=True, text=True, check=True).stdout
    checks = [version, options, (ROOT / ".clang-tidy").read_text()]
    keys = {path: key_of(known[path], headers, checks) for path in files}
    new = [path for path in files if keys[path] is None or not (cache / keys[path]).exists()]
    for path in set(files) - set(new):
        (cache / keys[path]).touch()
    for old in cache.iterdir():
        if old.stat().st_mtime < time.time() - 30 * 24 * 3600:
            old.unlink(missing_ok=True)
    for path in set(wanted) - set(files):
        print(f"{path}: not checked, the build compiles no such file of the product")
    with tempfile.TemporaryDirectory() as directory:
        (pathlib.Path(directory) / "compile_commands.json").write_text(json.dumps([known[path] for path in files]))

        def check(path):
            return subprocess.run([tool, "-p", directory, "--quiet", *options, path], capture_output=True, text=True, check=False)
        bad = 0
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            for path, done in zip(new, pool.map(check, new)):
                if done.returncode != 0:
                    bad += 1
                    print(done.stdout or done.stderr, flush=True)
                elif keys[path] is not None:
                    (cache / keys[path]).touch()
    print(f"{len(files)} files, {bad} with findings, {len(files) - len(new)} known from an earlier run")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
