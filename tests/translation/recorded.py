"""The translation of unchanged files stays as it is recorded, whichever version has stored the services. README.md says how to record."""
import json
import os
import pathlib
import shutil
import sys
import tempfile

from leader import Leader, differences, task_of, without_lists

HERE = pathlib.Path(__file__).resolve().parent
PROJECTS = [HERE / "everything", *(HERE / "../differential" / name for name in "connections checks hooks process reserved-words sequences sharing".split()),
            *(HERE / "../compose" / name for name in "migration proxy".split())]
# name: (what is stored, the CLI's flags, the cluster)
SITUATIONS = {
    "new": (None, [], {}),
    "new, beside hosts of 0.3.0": (None, [], {"masters": "0.3.0", "agents": "0.3.0"}),
    "new, beside an agent of 0.3.0": (None, [], {"agents": "0.3.0"}),
    "bridge": ("bridge", [], {}),
    "bridge, moving": ("bridge", ["--network=private"], {}),
    "0.3.0": ("0.3.0", [], {}),
    "0.3.0, restarting": ("0.3.0", [], {"restarts": True}),
    "0.3.0, on its own hosts": ("0.3.0", [], {"masters": "0.3.0", "agents": "0.3.0"}),
    "0.4.0": ("0.4.0", [], {}),
    "0.4.0, on its own hosts": ("0.4.0", [], {"masters": "0.4.0", "agents": "0.4.0"}),
    "0.4.0, beside an agent of 0.3.0": ("0.4.0", [], {"agents": "0.3.0"}),
}
# Copies have the owner of the checkout. The records have this one in its place.
RECORDED_OWNER = 4242
OWNER = f"{os.getuid()}:{os.getgid()}" if os.getuid() != 0 else f"{RECORDED_OWNER}:{RECORDED_OWNER}"


def checkout(project, scratch):
    folder = shutil.copytree(project, pathlib.Path(scratch, project.name))
    for path in folder, *folder.rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)
        os.chown(path, *map(int, OWNER.split(":")))
    return folder


def read_record(project):
    text = (HERE / f"recorded/{project.name}.json").read_text()
    return json.loads(text.replace(f'"{RECORDED_OWNER}:{RECORDED_OWNER}"', f'"{OWNER}"'))


def write_record(project, record):
    def lines(value, depth):
        if depth == 0 or not value:
            return json.dumps(value)
        return "{\n" + ",\n".join(f"{' ' * (4 - depth)}{json.dumps(key)}: {lines(each, depth - 1)}" for key, each in value.items()) + "}"

    (HERE / f"recorded/{project.name}.json").write_text(lines(record, 3).replace(f'"{OWNER}"', f'"{RECORDED_OWNER}:{RECORDED_OWNER}"') + "\n")


def store(leader, folder, client_0_3, client_0_4):
    return {"bridge": leader.translate(folder, {}, "--network=bridge", client=client_0_3),
            "0.3.0": leader.translate(folder, {}, client=client_0_3),
            "0.4.0": leader.translate(folder, {}, client=client_0_4)}


def changes(leader, folder, stored):
    """For each situation, how the translation differs from what is stored. A new project is compared with that of 0.4.0."""
    found = {}
    for name, (version, flags, cluster) in SITUATIONS.items():
        if version and stored[version] is None:  # That version refuses the file.
            continue
        sent = leader.translate(folder, stored.get(version, {}), *flags, **cluster)
        found[name] = sent and differences(stored[version or "0.4.0"], without_lists(sent))
        if sent:
            again = leader.translate(folder, sent, **cluster)
            assert again == sent, (folder.name, name, "a second deploy changes something", differences(sent, again))
    return found


def check_descriptions(leader, folder, stored):
    """Masters of 0.6.0 get the same definitions as those of 0.5.0, and a description of each."""
    for version, before in stored.items():
        plain = before and leader.translate(folder, before)
        if not plain:
            continue
        sent = leader.translate(folder, plain, masters="0.6.0")
        assert leader.translate(folder, sent, masters="0.6.0") == sent, (folder.name, version, "a second deploy changes something")
        for definition in sent.values():
            description = task_of(definition).pop("compose")
            assert ("service" in description) != ("MUSTER_COMPOSE_HOLDER" in definition["labels"]), (definition["id"], description)
        assert sent == plain, (folder.name, version, differences(plain, sent))


def main(records=None, *old_clients):
    leader = Leader()
    for project in PROJECTS[:2] if os.environ.get("TEST_SHORT") else PROJECTS:
        with tempfile.TemporaryDirectory() as scratch:
            folder = checkout(project, scratch)
            record = {"stored": store(leader, folder, *old_clients)} if old_clients else read_record(project)
            assert record["stored"]["0.4.0"], leader.output
            found = changes(leader, folder, record["stored"])
            check_descriptions(leader, folder, record["stored"])
        if records == "--record":
            write_record(project, {**record, "changes": found})
        else:
            assert found == record["changes"], (project.name, differences(found, record["changes"]), "has become", differences(record["changes"], found))


if __name__ == "__main__":
    main(*sys.argv[1:])
