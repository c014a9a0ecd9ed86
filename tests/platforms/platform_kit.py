"""The cache of the wrappers in this folder."""
import fcntl
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "package"))
import machines  # noqa: E402

CACHE = machines.CACHE.with_name("muster-platforms")


def cached_folder(name, fill):
    """The path of a folder in the cache. If it is missing, fill(path) fills an empty one, while other tests wait."""
    CACHE.mkdir(parents=True, exist_ok=True)
    path, part = CACHE / name, CACHE / f"part-{name}"
    with open(CACHE / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            machines.call("rm", "-rf", "--one-file-system", part)
            part.mkdir()
            fill(part)
            part.rename(path)
    return path
