"""The cache of the wrappers in this folder."""
import fcntl
import pathlib
import sys
import tempfile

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


def own_apt(work, kind, suite):
    """The words of an apt-get that keeps the host's settings, but has lists of its own in the folder `work`."""
    (work / "lists/partial").mkdir(parents=True)
    (work / "sources.list").write_text(f"{kind} [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {machines.mirror()} {suite} main\n")
    apt = ["apt-get", f"-oDir::Etc::SourceList={work}/sources.list", "-oDir::Etc::SourceParts=-", f"-oDir::State::Lists={work}/lists", f"-oDir::Cache={work}"]
    machines.call(*apt, "update", "--error-on=any")
    return apt


def download(packages, folder, suite="forky"):
    """Unpack the packages. Nothing is installed."""
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        apt = own_apt(work, "deb", suite)
        machines.call(*apt, "download", *packages, cwd=work)
        for package in work.glob("*.deb"):
            machines.call("dpkg-deb", "--extract", package, folder)


def from_debian_14(name, packages):
    """The path of a folder in the cache that has the files of these packages."""
    return cached_folder(name, lambda folder: download(packages, folder))
