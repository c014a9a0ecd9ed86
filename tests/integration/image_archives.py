"""muster-image unpacks each archive that Docker takes, and no archive can leave its layer or exhaust the host. The tests run the program as the agent does. Needs root."""
import bz2
import contextlib
import gzip
import hashlib
import io
import lzma
import os
import pathlib
import random
import stat
import struct
import subprocess
import sys
import tarfile
import tempfile

import cluster
from cluster import check
from image_layers import NET_RAW, changed
from registry import entry, tar_of, zstd

PROGRAM = pathlib.Path(cluster.MUSTER).resolve().parent / "muster-image"
FILES = [entry("d"), entry("d/a", random.Random(1).randbytes(700_000)), entry("d/empty", b""), entry("d/b", b"last")]
SKIPPABLE = b"\x50\x2a\x4d\x18\x02\0\0\0{}"


def sha(data):
    return hashlib.sha256(data).hexdigest()


@contextlib.contextmanager
def pull_directory(options="size=200m"):
    with tempfile.TemporaryDirectory(prefix="muster-unpack-") as top:
        subprocess.run(["mount", "-t", "tmpfs", "-o", options, "tmpfs", top], check=True)
        try:
            yield pathlib.Path(top)
        finally:
            subprocess.run(["umount", "--lazy", top], check=True)


def unpack(top, *layers):
    """Each layer is a list of archives. An archive is a tar, or (tar, blob), or (tar, blob, the blob that the manifest names). Returns the directory and the error."""
    pull = pathlib.Path(tempfile.mkdtemp(dir=top))
    (pull / "layout/blobs/sha256").mkdir(parents=True)
    args = []
    for number, archives in enumerate(layers):
        args.append(str(number))
        for archive in archives:
            tar, blob, *named = archive if isinstance(archive, tuple) else (archive, archive)
            digest = sha(named[0] if named else blob)
            (pull / "layout/blobs/sha256" / digest).write_bytes(blob)
            args.append(f"+{digest}:{sha(tar)}:{len(named[0] if named else blob)}")
    done = subprocess.run([PROGRAM, "unpack", "-", *args], cwd=pull, capture_output=True, timeout=120)
    error = done.stderr.decode(errors="replace")
    check(done.returncode == (1 if error else 0) and "crashed" not in error and "Sanitizer" not in error, "the program succeeds, or names a reason", done)
    return pull, error


def files_of(root):
    """Maps each path to its content, or to None for a directory. An overlay lists the whiteouts of a directory that only one layer has, but cannot open them."""
    return {str(path.relative_to(root)): None if path.is_dir() else path.read_bytes() for path in root.rglob("*") if os.path.lexists(path)}


def with_gzip_name(data):
    out = io.BytesIO()
    with gzip.GzipFile("n" * 300_000, "wb", 1, out) as file:  # the header spans two reads
        file.write(data)
    return out.getvalue()


def with_global_header(entries):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", pax_headers={"comment": "a commit"}) as tar:
        for info, data in entries:
            tar.addfile(info, io.BytesIO(data))
    return out.getvalue()


def each_form_gives_the_same_files():
    tar = tar_of(FILES)
    unpadded = tar[:tar.rindex(b"last") + 4]
    forms = {"plain": tar, "gzip": (tar, gzip.compress(tar, 1)), "gzip with a name": (tar, with_gzip_name(tar)), "padded gzip": (tar, gzip.compress(tar, 1) + bytes(99)),
             "gzip members": (tar, b"".join(gzip.compress(part, 1) for at in range(0, len(tar), 97) for part in (tar[at:at + 97], b""))),
             "zstd": (tar, zstd(tar)), "zstd after a skippable frame": (tar, SKIPPABLE + zstd(tar)), "zstd frames": (tar, zstd(tar[:9]) + SKIPPABLE + zstd(tar[9:]) + SKIPPABLE),
             "xz": (tar, lzma.compress(tar, preset=0)), "bzip2": (tar, bz2.compress(tar, 1)), "no padding": unpadded, "compressed without padding": (unpadded, zstd(unpadded)),
             "no end mark": unpadded + bytes(508), "data after the end": tar + b"more" * 200_000, "global header": with_global_header(FILES)}
    with pull_directory() as top:
        for name, archive in forms.items():
            pull, error = unpack(top, [archive])
            check(not error and files_of(pull / "0") == {info.name: None if info.isdir() else data for info, data in FILES}, "the layer has the files", name, error)
        for archives in [], [b""], [bytes(1024)], [(b"", gzip.compress(b""))], [(b"", zstd(b""))], [(bytes(1024), gzip.compress(bytes(1024)))]:
            pull, error = unpack(top, archives)
            check(not error and not os.listdir(pull / "0"), "an empty layer is a directory", archives, error)


def files_keep_their_attributes():
    names = ["caf\u00e9", "cafe\u0301", "\u212a", "latin\udce9", "long" * 50]
    with pull_directory() as top:
        (top / "sparse").write_bytes(b"begin")
        os.truncate(top / "sparse", 50_000_000)
        sparse = [subprocess.run(["tar", "-cS", f"--format={form}", "sparse"], cwd=top, capture_output=True, check=True).stdout for form in ("gnu", "pax")]
        pull, error = unpack(top, [tar_of([
            *(entry(name, b"") for name in names), entry("to-name", link=names[1]), entry("hard", hard=names[1]), entry("hard", hard="hard"),
            changed(entry("dir"), mode=0o1550, uid=3_000_000, mtime=1000), entry("dir/file", b""),
            changed(entry("ping", b"x"), {"security.capability": NET_RAW}, mode=0o6711, uid=7, gid=8, mtime=2000),
            changed(entry("link", link="nowhere"), {"user.note": b"no link has that"}, uid=9), changed(entry("fifo", b""), type=tarfile.FIFOTYPE),
            changed(entry("null", b""), type=tarfile.CHRTYPE, devmajor=1, devminor=3),
            changed(entry("claimed"), {"trusted.overlay.opaque": b"y", "trusted.overlay.redirect": b"/dir"})])], [sparse[0]], [sparse[1]])
        check(not error, "the layers are unpacked", error)
        root = pull / "0"
        check(set(names) <= set(os.listdir(root)) and os.readlink(root / "to-name") == names[1], "names keep their bytes", os.listdir(root))
        check(os.path.samefile(root / "hard", root / names[1]), "a hard link stays one")
        seen = {name: (stat.filemode(st.st_mode), st.st_uid, st.st_gid, st.st_mtime, st.st_rdev) for name in ("dir", "ping", "link", "fifo", "null") for st in [os.lstat(root / name)]}
        check(seen == {"dir": ("dr-xr-x--T", 3_000_000, 0, 1000, 0), "ping": ("-rws--s--x", 7, 8, 2000, 0), "link": ("lrwxrwxrwx", 9, 0, 0, 0),
                       "fifo": ("prwxr-xr-x", 0, 0, 0, 0), "null": ("crwxr-xr-x", 0, 0, 0, os.makedev(1, 3))}, "types, modes, owners and times are kept", seen)
        check(os.getxattr(root / "ping", "security.capability") == NET_RAW, "a file keeps its capability beside its owner")
        check(not [name for name in os.listxattr(root / "claimed") if "overlay" in name], "an archive cannot set the attributes of an overlay")
        for layer in "12":
            check((pull / layer / "sparse").read_bytes() == b"begin".ljust(50_000_000, b"\0") and (pull / layer / "sparse").stat().st_blocks < 1000, "a file keeps its holes", layer)


def an_archive_stays_inside_its_layer():
    with pull_directory() as top:
        outside = top / "outside"
        outside.mkdir(0o750)
        (outside / "secret").write_text("secret")
        up = "../" * 20 + str(outside)[1:]
        ways = [entry("absolute", link=str(outside)), entry("relative", link=up), entry("parent", link="..")]
        targets = [up, str(outside), "absolute", "relative", "parent/../outside", "parent/parent/outside"]
        deeds = [lambda at: [entry(f"{at}/new", b"x")], lambda at: [entry(f"{at}/secret", b"x")], lambda at: [changed(entry(f"{at}/."), mode=0o777, uid=5)],
                 lambda at: [entry(f"{at}/.wh.secret", b"")], lambda at: [entry(f"{at}/.wh..wh..opq", b"")], lambda at: [entry("stolen", hard=f"{at}/secret")],
                 lambda at: [entry("later/unlisted", b""), entry("later/.wh..wh..opq", b""), entry("later", link=at)]]
        before = outside.stat().st_ctime_ns
        for at in targets:
            for deed in deeds:
                # The links are in the same archive, in an earlier archive of the layer, and in the layer below.
                unpack(top, [tar_of([changed(entry("later"), mode=0o777, uid=5)])], [tar_of(ways + deed(at))], [tar_of(ways), tar_of(deed(at))], [tar_of(deed(at))])
                check(outside.stat().st_ctime_ns == before and files_of(outside) == {"secret": b"secret"} and (outside / "secret").stat().st_nlink == 1
                      and not any("overlay" in name for name in os.listxattr(outside)), "nothing outside has changed", at, deed(at))


def the_unpacker_reads_no_file_of_the_archive():
    """glibc looks for its iconv modules when libarchive meets the first pax header. Opening one of these FIFOs would block for ever."""
    fifos = [changed(entry(f"usr/lib/{os.uname().machine}-linux-gnu/gconv/gconv-modules{end}", b""), type=tarfile.FIFOTYPE) for end in ("", ".cache")]
    with pull_directory() as top:
        pull, error = unpack(top, [tar_of([*fifos, entry("caf\u00e9", b"")])])
        check(not error and (pull / "0/caf\u00e9").exists(), "the layer is unpacked", error)


def a_layer_is_unpacked_without_those_below():
    """Docker does the same. Only the owner and mode of an unlisted directory come from below."""
    lower = tar_of([changed(entry("tmp"), mode=0o1777, uid=7), entry("usr/lib"), entry("lib", link="usr/lib"), entry("a/b", b"")])
    with pull_directory() as top:
        pull, error = unpack(top, [lower], [tar_of([entry("tmp/x", b""), entry("lib/x", b""), entry("a", b"file"), entry("a/.wh.b", b"")])])
        check(not error and files_of(pull / "1") == {"tmp": None, "tmp/x": b"", "lib": None, "lib/x": b"", "a": b"file"}, "the layer has its own directories", error)
        check(((pull / "1/tmp").stat().st_mode & 0o7777, (pull / "1/tmp").stat().st_uid) == (0o1777, 7), "everybody can still write to /tmp")


def a_bad_archive_gives_a_reason_and_no_layer():
    tar, other = tar_of(FILES), tar_of([entry("other", b"")])
    packed = gzip.compress(tar, 1)
    long_name = tarfile.TarInfo("././@PaxHeader")
    long_name.type, long_name.size = tarfile.XHDTYPE, 1 << 32
    cases = [((tar, packed, gzip.compress(tar, 2)), "does not match its digest"), ((other, packed), "do not match the digest in the image's configuration"),
             ((tar, tar + b"x", tar), "larger than its manifest says"), ((other, other[:-1] + b"x", other), "does not match its digest"),
             ((tar, packed[:-5000]), "cut off"), ((tar, packed[:-5] + b"wrong"), "damaged"), ((tar, zstd(tar)[:-5000]), "cannot be decompressed"),
             (tar[:5000], "unpack '/d/a'"), (tar[:tar.rindex(b"last") + 2], "cut off"), (b"a text" * 200, "no tar archive"), (tar[:512] + b"x" * 512 + tar[512:], "damaged"),
             (long_name.tobuf() + bytes(2000), "damaged"), (tar_of([entry("d/" * 3000, b"")]), "too long"),
             (tar_of([entry("loop", link="loop"), entry("loop/a", b"")]), "symbolic links"), (tar_of([entry("a", b""), entry("a/b", b"")]), "not a directory"),
             (tar_of([entry("a", hard="d/b")]), "hard link"), (tar_of([entry("\u00e9", b""), changed(entry("b", b"x" * 512, hard="\u00e9"))]), "invalid"),
             *((tar_of([entry(f"d/.wh.{name}", b"")]), "invalid") for name in ("", ".", ".."))]
    with pull_directory() as top:
        for archive, words in cases:
            pull, error = unpack(top, [tar], [archive])
            check(words in error.lower() and not (pull / "1").exists(), "the archive is refused", words, error)


def an_archive_cannot_exhaust_the_host():
    zeros = tar_of([entry("zeros", bytes(30_000_000))])
    again = tar_of([entry("same", bytes(1_000_000))])[:512 + 1_000_448] * 30
    many = tar_of([entry(f"{i}/a/b/c", b"") for i in range(2000)])
    small = tar_of(FILES)
    # One byte in each block, in the sparse format 0.1 of GNU tar.
    holes = entry("holes", b"x" * 12000)
    holes[0].pax_headers = {"GNU.sparse.size": str(12000 * 4096), "GNU.sparse.numblocks": "12000", "GNU.sparse.map": ",".join(f"{i * 4096},1" for i in range(12000))}
    # The window of this frame is 2 TB (RFC 8878, section 3.1.1.1.2).
    greedy = b"\x28\xb5\x2f\xfd\x00\xf8" + struct.pack("<I", len(small[:512]) << 3 | 1)[:3] + small[:512]
    for options, archive, words in (("size=40m", zeros, None), ("size=31m", zeros, "almost full"), ("size=25m", again, "larger than the whole disk"),
                                    ("size=40m,nr_inodes=5000", many, "almost full"), ("size=40m", tar_of([holes]), "almost full"),
                                    ("size=40m", (small[:512], greedy), "cannot be decompressed")):
        with pull_directory(options) as top:
            (top / "taken").write_bytes(bytes(5_000_000))
            archive = archive if isinstance(archive, tuple) else (archive, zstd(archive))
            pull, error = unpack(top, [archive])
            free = os.statvfs(top)
            check(words in error and not (pull / "0").exists() if words else not error, "only an archive that does not fit is refused", options, error)
            check(free.f_bavail > 0 and free.f_favail > 0, "the disk is not full", options, free)


def random_archive(rng):
    """Returns its entries. Each path occurs once, and only directories have children."""
    entries = {}
    for _ in range(rng.randrange(8)):
        parts = rng.choices("ab", k=rng.randint(1, 3))
        kind = rng.choice(["file", "file", "dir", "whiteout", "opaque"])
        parts = parts[:-1] + [".wh." + parts[-1]] if kind == "whiteout" else parts + [".wh..wh..opq"] if kind == "opaque" else parts
        path, parents = "/".join(parts), ["/".join(parts[:n]) for n in range(1, len(parts))]
        if all(entries[parent][0].isdir() for parent in parents if parent in entries) and not any(f"{other}/".startswith(path + "/") for other in entries):
            entries[path] = entry(path) if kind == "dir" else entry(path, b"%d" % rng.randrange(10 ** 6) if kind == "file" else b"")
    return rng.sample(list(entries.values()), len(entries))


def apply_to_model(files, entries):
    """The specification: whiteouts apply first, and only to earlier archives."""
    def remove(path, itself):
        for old in [old for old in files if old.startswith(path + "/") or (itself and old == path)]:
            del files[old]
    for info, _ in entries:
        parent, name = os.path.split(info.name)
        if name.startswith(".wh."):
            remove(*((parent, False) if name == ".wh..wh..opq" else (os.path.join(parent, name[4:]), True)))
    for info, data in entries:
        files.update({str(parent): None for parent in pathlib.PurePath(info.name).parents[:-1]})
        if info.isdir():
            files[info.name] = None
        elif ".wh." not in info.name:
            remove(info.name, True)
            files[info.name] = data


def an_overlay_of_random_layers_shows_what_the_specification_says():
    with pull_directory() as top:
        (top / "empty").mkdir()
        (top / "root").mkdir()
        for seed in range(40 if cluster.IS_SHORT else 600):
            rng = random.Random(seed)
            layers = [[random_archive(rng) for _ in range(rng.choice([1, 1, 3]))] for _ in range(rng.randint(1, 3))]
            expected = {}
            for entries in sum(layers, []):
                apply_to_model(expected, entries)
            pull, error = unpack(top, *([tar_of(entries) for entries in layer] for layer in layers))
            check(not error, "the layers are unpacked", seed, error)
            lower = ":".join([*(f"{pull}/{number}" for number in reversed(range(len(layers)))), f"{top}/empty"])
            subprocess.run(["mount", "-t", "overlay", "-o", f"lowerdir={lower}", "overlay", top / "root"], check=True)
            try:
                check(files_of(top / "root") == expected, "the overlay has the model's files", seed, files_of(top / "root"), expected)
            finally:
                subprocess.run(["umount", top / "root"], check=True)


def mutated_archives_never_crash_the_program():
    """unpack() checks that. Both digests match, so the bytes reach all decoders."""
    tar = tar_of([entry("d"), changed(entry("d/" + "long" * 30, b"data" * 50), {"user.a": b"b"}), entry("l", link="d"), entry("l/.wh.x", b""), entry("h", hard="l")])[:6144]
    with pull_directory() as top:
        for seed in range(30 if cluster.IS_SHORT else 1500):
            rng = random.Random(seed)
            is_header = rng.random() < 0.5
            data = bytearray(tar if is_header else rng.choice([gzip.compress, zstd, lzma.compress, bz2.compress])(tar))
            for _ in range(rng.randint(1, 4)):
                at = rng.randrange(len(data))
                at = at - at % 512 + rng.choice([0, 1, 2, 124, 134, 156, 157, 158, 345]) if is_header else at
                data[at] = rng.choice([*b"./012357xgLKS\0\xff", rng.randrange(256)])
            for at in range(0, len(data), 512) if is_header else ():
                if data[at + 257:at + 262] == b"ustar":
                    data[at + 148:at + 156] = b"%06o\0 " % (sum(data[at:at + 148]) + 256 + sum(data[at + 156:at + 512]))
            unpack(top, [tar], [bytes(data) if is_header else (tar, bytes(data))])


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("missing: root")
        sys.exit(77)
    cluster.main(each_form_gives_the_same_files, files_keep_their_attributes, an_archive_stays_inside_its_layer, the_unpacker_reads_no_file_of_the_archive,
                 a_layer_is_unpacked_without_those_below, a_bad_archive_gives_a_reason_and_no_layer,
                 an_archive_cannot_exhaust_the_host, an_overlay_of_random_layers_shows_what_the_specification_says, mutated_archives_never_crash_the_program)
