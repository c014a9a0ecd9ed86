"""Images of native containers share their unpacked layers, and a container sees the same files as in an image that is unpacked whole. Needs root."""
import hashlib
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
import unittest.mock

import cluster
from cluster import Cluster, check, paths, wait
from image_store import HELLO, check_clean, failure_of, layers_of, run, store_of
from registry import Registry, busybox, entry, save_image, save_oci, tar_of

NET_RAW = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0)  # cap_net_raw=ep
LIST = ("{ cd /t; find . | sort | while read f; do stat -c '%N %F %a %u:%g' $f; [ -f $f ] && cat $f; done; "
        "[ linked -ef second ] && echo one inode; }")


def changed(one, xattrs=None, **attributes):
    for name, value in attributes.items():
        setattr(one[0], name, value)
    one[0].pax_headers = {f"SCHILY.xattr.{name}": value.decode("utf-8", "surrogateescape") for name, value in (xattrs or {}).items()}
    return one


def tricky_layers():
    again = [entry("t/again", b"again\n")]
    return [busybox(),
            [entry("t"), changed(entry("t/private"), mode=0o2750, uid=7, gid=8), entry("t/gone", b"gone\n"), entry("t/tree/deep/file", b"deep\n"),
             entry("t/opaque/old", b"old\n"), entry("t/remade/old", b"old\n"), entry("t/linked", b"linked\n"), entry("t/usr/lib"), entry("t/lib", link="usr/lib"),
             entry("t/to-file/old", b"old\n"), entry("t/to-dir", b"file\n"), entry("t/claimed/kept", b"kept\n"), entry("t/secret/file", b"secret\n")],
            again,
            [entry("t/.wh.gone", b""), entry("t/.wh.tree", b""), entry("t/.wh.again", b""), entry("t/.wh.remade", b""), entry("t/opaque/early", b"early\n"),
             entry("t/opaque/.wh..wh..opq", b""), entry("t/opaque/new", b"new\n"), entry("t/private/without-parent", b"child\n"),
             entry("t/linked", b"again\n"), entry("t/second", hard="t/linked"), entry("t/to-file", b"file\n"), entry("t/to-dir"), changed(entry("t/setuid", b""), mode=0o4755, uid=9),
             changed(entry("t/ping", b""), {"security.capability": NET_RAW, "user.note": b"kept"})],
            [entry("t/remade/new", b"new\n"), changed(entry("t/claimed"), {"trusted.overlay.opaque": b"y"}),
             changed(entry("t/redirected"), {"trusted.overlay.redirect": b"/t/secret"})],
            again]


def a_container_sees_the_same_files_as_in_a_whole_image():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        save_image(f"{folder}/tricky:latest.tar", tricky_layers())
        save_image(f"{folder}/whole.tar", tricky_layers())
        subprocess.run("skopeo --insecure-policy copy -q docker-archive:whole.tar oci:whole:1 && umoci raw unpack --image whole:1 root", shell=True, cwd=folder, check=True)
        expected = subprocess.run(["chroot", f"{folder}/root", "/bin/sh", "-c", LIST], capture_output=True, text=True, check=True).stdout
        check("one inode" in expected and "./private directory 2750 7:8" in expected, "the reference shows the tricky files", expected)
        with Cluster([f"--docker_registry={folder}"], docker="") as c:
            seen = run(c, "tricky", "tricky", cmd=f"{LIST} >/tmp/list; cat /tmp/list; exec sleep 1000")
            check(seen == expected, "the layers show the same files", seen, expected)
            layers = store_of(c) / "layers"
            check(len(list(layers.iterdir())) == 6, "each archive is one layer")
            ping, = layers.glob("*/t/ping")
            check((os.getxattr(ping, "security.capability"), os.getxattr(ping, "user.note")) == (NET_RAW, b"kept"), "files keep their attributes")


def the_user_is_looked_up_through_the_layers():
    users = b"app:x:77:78::/:/bin/sh\n"
    images = {"replaced": ([[entry("etc/passwd", users)], [entry("etc/other", b"")]], "77"),
              "linked": ([[entry("real/users", users)], [entry("etc/passwd", link="../../real/./users")]], "77"),
              "deep": ([[entry("d/" * 100 + "users", users)], [entry("etc/passwd", link="/d" * 100 + "/users")]], None),
              "deleted": ([[entry("etc/passwd", users)], [entry("etc/.wh.passwd", b"")]], None),
              "remade": ([[entry("etc/passwd", users)], [entry(".wh.etc", b""), entry("etc/other", b"")]], None)}
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder, Cluster([f"--docker_registry={folder}"], docker="") as c:
        for name, (layers, uid) in images.items():
            save_image(f"{folder}/{name}:latest.tar", [busybox(), *layers], User="app")
            if uid:
                check(run(c, name, name, cmd="id -u; exec sleep 1000").strip() == uid, "the user of the upper layer counts", name)
            else:
                check("is not in the image's /etc/passwd" in failure_of(c, name, name), "a removed or too deep file is not found", name)


def known_layers_are_neither_downloaded_nor_unpacked_again():
    with Registry(has_password=False) as r, Cluster(docker="") as c:
        def pull(name, layers):
            """Returns the task's output, and how many blobs and layers are new. The configuration is a blob, too."""
            def counts():
                return len(re.findall(r'"GET /v2/\S+/blobs/', (r.dir / "log").read_text())), len(paths(c.dir, "*/images/layers/*"))
            image = r.push(save_oci(r.dir / "a.tar", {"a:1": layers}), f"team/{name}:1", "--all", "--preserve-digests", form="oci-archive")
            before = counts()
            return run(c, name, image), *(new - old for old, new in zip(before, counts()))
        check(pull("first", layers_of("one")) == ("one", 5, 4), "the first image is downloaded whole")
        result = pull("second", layers_of("two"))
        check(result == ("two", 2, 1), "only the changed layer is new", result)
        result = pull("swapped", [layers_of("one")[i] for i in (0, 2, 3, 1)])
        check((result[0], result[2]) == ("old", 3), "known archives in another order are new layers", result)
        check_clean(c)


def an_image_cannot_replace_the_layer_of_another():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder, Cluster([f"--docker_registry={folder}"], docker="") as c:
        # The manifest is correct, but the configuration names the digest of the honest layer.
        false = [entry("hello", b"poisoned\n")]
        with tarfile.open(save_oci(f"{folder}/source.tar", {"liar:1": [("gzip", busybox()), ("gzip", false)]})) as tar:
            files = {one.name: tar.extractfile(one).read() for one in tar if one.isfile()}
        swaps = [[hashlib.sha256(tar_of(layer)).hexdigest() for layer in (false, HELLO)]]
        for old, new in swaps:
            for name in [name for name, data in files.items() if old.encode() in data]:
                files[name] = files[name].replace(old.encode(), new.encode())
                if name.startswith("blobs/"):
                    swaps.append([name.split("/")[-1], hashlib.sha256(files[name]).hexdigest()])
                    files["blobs/sha256/" + swaps[-1][1]] = files.pop(name)
        pathlib.Path(folder, "liar:1.tar").write_bytes(tar_of([entry("blobs"), entry("blobs/sha256"), *(entry(*one) for one in files.items())]))
        text = failure_of(c, "liar", "liar:1")
        check("do not match the digest" in text, "a layer with another digest is refused", text)
        save_image(f"{folder}/honest:latest.tar", [busybox(), HELLO])
        check(run(c, "honest", "honest") == "from the image\n", "the honest image has its own files")


def an_image_can_have_more_layers_than_an_overlay():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder, Cluster([f"--docker_registry={folder}"], docker="") as c:
        save_image(f"{folder}/tall:latest.tar", [busybox(), *([entry(f"t/{i}", b"")] for i in range(129))])
        check(run(c, "tall", "tall", cmd="ls /t | wc -l; exec sleep 1000").strip() == "129", "the task sees all layers")
        image, = (store_of(c) / "images").iterdir()
        check(len(json.loads((image / "layers.json").read_text())["layers"]) == 127, "the top layer holds the last archives")


def an_archive_may_contain_a_whiteout_device():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder, Cluster([f"--docker_registry={folder}"], docker="") as c:
        save_image(f"{folder}/raw:latest.tar", [busybox(), [changed(entry("gone", b""), type=tarfile.CHRTYPE)], HELLO])
        check(run(c, "raw", "raw") == "from the image\n", "the task sees the image")
        check_clean(c)


def a_skopeo_that_cannot_preserve_digests_still_pulls():
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        save_image(f"{folder}/app:latest.tar", [busybox(), HELLO])
        mock = pathlib.Path(folder, "skopeo")
        mock.write_text(f"""#!/bin/sh
case "$*" in *--preserve-digests*) touch {folder}/refused; echo 'level=fatal msg="unknown flag: --preserve-digests"' >&2; exit 1;; esac
exec {shutil.which("skopeo")} "$@"
""")
        mock.chmod(0o755)
        with unittest.mock.patch.dict(os.environ, PATH=f"{folder}:{os.environ['PATH']}"), Cluster([f"--docker_registry={folder}"], docker="") as c:
            check(run(c, "app", "app") == "from the image\n", "the task sees the image")
            check(os.path.exists(f"{folder}/refused"), "the agent has used the mock")


def inspecting_a_flat_image_keeps_its_tag():
    """Version 0.5.0 stored an image's files in rootfs/."""
    with Registry(has_password=False) as r, Cluster(docker="") as c:
        def push(user):
            return r.push(save_image(r.dir / "a.tar", [HELLO], User=user), "team/app:1")

        def user_of(image, may_pull):
            def answered():
                answer = c.ask("POST", "/muster/image-facts", {"app": "/app", "image": image, "pull": may_pull})
                return answer[0] == 200 and answer
            return wait(answered, "the agent inspects the image", 60)[2]["user"]
        image = push("1")
        check(user_of(image, True) == "1", "the image is pulled")
        stored, = (store_of(c) / "images").iterdir()
        c.processes[0].stop()
        (stored / "layers.json").unlink()
        next((store_of(c) / "layers").iterdir()).rename(stored / "rootfs")
        push("2")
        c.processes[0].start()
        c.wait_ready()
        check(user_of(image, False) == "1", "the flat image answers without a pull")
        check(user_of(image, True) == "1", "the tag keeps its content")
        check((stored / "layers.json").exists(), "the image is renewed")


def a_store_that_cannot_hold_layers_gets_whole_images():
    """An overlay cannot be the upper directory of another one."""
    with tempfile.TemporaryDirectory(prefix="muster-folder-") as folder:
        save_image(f"{folder}/app:latest.tar", [busybox(), [entry("hello", b"old")], HELLO])
        for name in "lower", "upper", "work", "disk":
            os.mkdir(f"{folder}/{name}")
        subprocess.run(["mount", "-t", "overlay", "-o", "lowerdir=lower,upperdir=upper,workdir=work", "overlay", "disk"], cwd=folder, check=True)
        try:
            with Cluster([f"--docker_registry={folder}", f"--docker_store_dir={folder}/disk/store"], docker="") as c:
                check(run(c, "app", "app") == "from the image\n", "the task sees the image")
                check(len(os.listdir(f"{folder}/disk/store/layers")) == 1, "the image is one layer")
        finally:
            subprocess.run(["umount", "--lazy", f"{folder}/disk"], check=True)


if __name__ == "__main__":
    missing = [program for program in ("docker-registry", "skopeo", "umoci", "busybox", "zstd") if not shutil.which(program)]
    if missing or os.geteuid() != 0:
        print("missing:", *missing, "" if os.geteuid() == 0 else "root")
        sys.exit(1 if "images" in os.environ.get("MU_REQUIRE", "").split(",") else 77)
    cluster.main(a_container_sees_the_same_files_as_in_a_whole_image, the_user_is_looked_up_through_the_layers, known_layers_are_neither_downloaded_nor_unpacked_again,
                 an_image_cannot_replace_the_layer_of_another, a_store_that_cannot_hold_layers_gets_whole_images,
                 an_archive_may_contain_a_whiteout_device, a_skopeo_that_cannot_preserve_digests_still_pulls, inspecting_a_flat_image_keeps_its_tag,
                 *([] if os.environ.get("TEST_SHORT") else [an_image_can_have_more_layers_than_an_overlay]))
