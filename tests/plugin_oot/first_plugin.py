"""Follow docs/tutorials/first-plugin.md with an installed Muster. It uses fixed ports, so run it under with-own-network.

Usage: first_plugin.py MESON BUILD_DIR SOURCE_DIR PREFIX
"""
import pathlib
import sys
import tempfile

from oot import SOURCE, install

sys.path.insert(0, str(SOURCE / "tests/integration"))
import tutorial  # noqa: E402
from cluster import remove_cgroups  # noqa: E402

with tempfile.TemporaryDirectory(prefix="muster-tutorial-") as directory:
    tmp = pathlib.Path(directory)
    (tmp / "home").mkdir()
    try:
        tutorial.follow("tutorials/first-plugin.md", tmp / "home", {**install(tmp / "dest"), "MUSTER_CGROUPS_ROOT": tmp.name, "MUSTER_CONTAINERIZERS": "mesos"})
    finally:
        remove_cgroups(tmp.name)
