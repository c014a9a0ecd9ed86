"""The recommendations of the package leave an installed engine alone. apt only simulates, with stand-ins for all packages."""
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from cluster import check, main

ROOT = pathlib.Path(__file__).resolve().parents[2]
DEBIAN = {"docker.io": "Depends: containerd (>= 1), runc (>= 1)\nConflicts: docker-ce, docker-ce-cli, docker-ce-rootless-extras", "containerd": "", "runc": "",
          "podman-docker": "Conflicts: docker.io"}
OTHERS = {**dict.fromkeys(["docker-ce", "docker-ce-cli", "docker-ce-rootless-extras", "docker-ee", "docker-engine", "moby-engine", "moby-cli", "podman-docker"], "Conflicts: docker.io"),
          "containerd.io": "Provides: containerd, runc\nConflicts: containerd, runc", "moby-containerd": "Conflicts: containerd", "moby-runc": "Conflicts: runc"}


def entries(packages, more, version=1):
    return "".join(f"Package: {name}\nVersion: {version}\nArchitecture: all\n{more}\n{fields}".strip() + "\n\n" for name, fields in packages.items())


def changes(installed, *words, version=20):
    recommends = re.search(r"^Recommends: .*", (ROOT / "scripts/package").read_text(), re.M)[0]
    with tempfile.TemporaryDirectory(prefix="muster-apt-") as name:
        folder = pathlib.Path(name)
        (folder / "status").write_text(entries(installed, "Status: install ok installed"))
        buildx = {"docker-buildx": "Depends: docker.io"} if version >= 23 else {}
        (folder / "Packages").write_text(entries({**DEBIAN, **buildx, "muster": recommends}, "Filename: none.deb\nSize: 1", version))
        (folder / "config").write_text(f'Dir "{folder}"; Dir::State::status "{folder}/status"; Dir::Cache::pkgcache ""; Dir::Cache::srcpkgcache "";\n')
        done = subprocess.run(["apt-get", "--simulate", f"--with-source={folder}/Packages", "install", "muster", *words],
                              env={**os.environ, "APT_CONFIG": f"{folder}/config"}, capture_output=True, text=True, timeout=60)
    check(done.returncode == 0, "apt finds a solution", done)
    return re.findall(r"^(?:Inst|Remv) \S+", done.stdout, re.M)


def only_a_host_without_an_engine_gets_one():
    check("Inst docker.io" in changes({}), "a fresh host gets Docker")
    check({"Inst docker.io", "Inst docker-buildx"} <= set(changes({}, version=28)), "a newer Docker comes with BuildKit")
    for (name, fields), version in itertools.product(OTHERS.items(), (20, 28)):
        found = changes({name: fields}, version=version)
        check(found == ["Inst muster"], f"{name} stays alone", found)


def the_command_for_an_engine_that_apt_cannot_see_installs_none():
    words = re.search(r"apt install \./muster\.deb (\S+-(?: \S+-)*)", (ROOT / "docs/how-to/install.md").read_text())[1].split()
    check(changes({}, *words) == changes({}, *words, version=28) == ["Inst muster"], "only Muster is installed", words)


if __name__ == "__main__":
    if not shutil.which("apt-get"):
        print("skipped: needs apt")
        sys.exit(77)
    main(only_a_host_without_an_engine_gets_one, the_command_for_an_engine_that_apt_cannot_see_installs_none)
