"""An unchanged file gives the definitions of the previous release, and older services change as recorded. README.md says how to record."""
import json
import os
import pathlib
import shutil
import sys
import tempfile

from leader import Leader, differences, with_old_restarts, without_lists

HERE = pathlib.Path(__file__).resolve().parent
PROJECTS = [HERE / "everything", *(HERE / "../differential" / name for name in "connections checks hooks process reserved-words sequences sharing".split()),
            *(HERE / "../compose" / name for name in "migration proxy".split())]
# name: (what is stored, the CLI's flags, what the result is compared with)
SITUATIONS = {
    "bridge": ("bridge", [], "0.6.0, bridge"),
    "0.6.0, bridge": ("0.6.0, bridge", [], "0.6.0, bridge"),
    "bridge, moving": ("bridge", ["--network=private"], "0.6.0"),
    "0.3.0": ("0.3.0", [], "0.6.0"),
    "0.3.0, then 0.6.0": ("0.3.0, then 0.6.0", [], "0.6.0"),
    "0.4.0": ("0.4.0", [], "0.6.0"),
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


def store(leader, folder, stored, client):
    return {**stored, "0.6.0": leader.translate(folder, {}, client=client),
            "0.6.0, bridge": leader.translate(folder, {}, "--network=bridge", client=client),
            "0.3.0, then 0.6.0": stored["0.3.0"] and leader.translate(folder, stored["0.3.0"], client=client)}


def the_previous_release_is_unchanged(leader, folder, released):
    for before in {}, released:
        sent = with_old_restarts(leader.translate(folder, before))
        assert sent == released and not leader.advised_lines(), (folder.name, differences(released, sent), leader.output)


def changes(leader, folder, stored):
    """For each situation, the lines that the guard names, and how the translation differs from a new project of 0.6.0."""
    found = {}
    for name, (version, flags, base) in SITUATIONS.items():
        if stored[version] is None:  # That version refuses the file.
            continue
        sent = leader.translate(folder, stored[version], *flags)
        assert sent, (folder.name, name, leader.output)
        found[name] = {"guard": leader.advised_lines(), **differences(without_lists(stored[base]), without_lists(sent))}
        again = leader.translate(folder, sent)
        assert again == sent and not leader.advised_lines(), (folder.name, name, "a second deploy changes something", differences(sent, again), leader.output)
    return found


def main(records=None, released_client=None):
    leader = Leader()
    for project in PROJECTS[:2] if os.environ.get("TEST_SHORT") else PROJECTS:
        with tempfile.TemporaryDirectory() as scratch:
            folder = checkout(project, scratch)
            record = read_record(project)
            if released_client:
                record["stored"] = store(leader, folder, record["stored"], released_client)
            the_previous_release_is_unchanged(leader, folder, record["stored"]["0.6.0"])
            found = changes(leader, folder, record["stored"])
        if records == "--record":
            write_record(project, {**record, "changes": found})
        else:
            assert found == record["changes"], (project.name, differences(found, record["changes"]), "has become", differences(record["changes"], found))


if __name__ == "__main__":
    main(*sys.argv[1:])
