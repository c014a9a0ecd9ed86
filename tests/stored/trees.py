"""Saves files into a set, and restores them. Git keeps no owners, modes or empty directories, so `tree.json` lists each path."""
import json
import os
import pathlib
import shutil
import stat

import make as sets


def save(root, patterns, out):
    """Save the paths that match, with their parents. Sockets and devices are left out."""
    found = {path.relative_to(root) for pattern in patterns for path in root.glob(pattern)}
    listed = {}
    for name in sorted({*found, *(parent for name in found for parent in name.parents[:-1])}):
        path, facts = root / name, (root / name).lstat()
        entry = {"type": stat.filemode(facts.st_mode)[0], "mode": f"{stat.S_IMODE(facts.st_mode):o}", "owner": [facts.st_uid, facts.st_gid]}
        if path.is_symlink():
            entry["target"] = os.readlink(path)
        elif path.is_file():
            data = path.read_bytes().replace(sets.BOOT_ID, sets.OLD_BOOT_ID)
            if len(set(data)) == 1 and len(data) > 4096:
                entry["filled"] = [data[0], len(data)]
            elif data:
                (out / name).parent.mkdir(parents=True, exist_ok=True)
                (out / name).write_bytes(data)
        elif not path.is_dir():
            continue
        listed[str(name)] = entry
    (out / "tree.json").write_text("{\n" + ",\n".join(f"{json.dumps(name)}: {json.dumps(entry)}" for name, entry in listed.items()) + "}\n")


def restore(part, root, boot_id=sets.OLD_BOOT_ID):
    """With the default boot id, the host has rebooted since the part was saved."""
    for name, entry in json.loads((part / "tree.json").read_text()).items():
        path = pathlib.Path(root, name)
        if entry["type"] == "l":
            path.unlink(missing_ok=True)
            path.symlink_to(entry["target"])
        elif entry["type"] == "d":
            path.mkdir(exist_ok=True)
        elif "filled" in entry:
            path.write_bytes(bytes(entry["filled"][:1]) * entry["filled"][1])
        else:
            path.write_bytes((part / name).read_bytes().replace(sets.OLD_BOOT_ID, boot_id) if (part / name).exists() else b"")
        os.chown(path, *entry["owner"], follow_symlinks=False)
        if entry["type"] != "l":
            path.chmod(int(entry["mode"], 8))


def provide_busybox(root):
    """The images of the sets are too small for a program. Their containers mount this directory as /bin."""
    (root / "bin").mkdir()
    shutil.copy(shutil.which("busybox"), root / "bin")
    for applet in "sh", "cat", "sleep", "httpd":
        (root / "bin" / applet).symlink_to("busybox")
