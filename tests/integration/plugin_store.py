"""The store of plugins in a real master: restarts, backups, damage, and the ways back. mixed_team.py has several masters."""
import struct
import subprocess

import cluster
from cluster import Cluster, check, request, wait
from howto import Page
from store_kit import SKELETON, backup, loaded_note, note, wait_stored

IDLE = {"cmd": "true", "instances": 0}


class Master(Cluster):
    """A master without an agent."""

    def __init__(self, *flags):
        super().__init__([SKELETON, *flags], docker="", two_processes=True)
        del self.processes[1:]
        self.master = self.processes[0]
        self.args = self.master.args

    def status(self):
        try:
            status, _, value = request(self.port, "GET", "/muster/status")
        except OSError:
            return None
        return value if status == 200 else None

    def is_ready(self):
        return self.status() is not None

    def restart(self, *flags):
        self.master.kill()
        self.master.args = [*self.args, *flags]
        self.master.start()
        self.wait_ready()

    def restore(self, file):
        before = self.master.log.read_text().count("backup restored store=plugins")
        status, _, value = request(self.port, "POST", "/muster/backup?replace=true", file)
        check(status == 200, "the backup is restored", value)
        wait(lambda: self.master.log.read_text().count("backup restored store=plugins") > before, "the next leadership has restored the store")

    def dry_run(self, file):
        """The lines about plugins."""
        (self.dir / "file").write_bytes(file)
        done = subprocess.run([cluster.MUSTER, "backup", "restore", "--dry-run", self.dir / "file", f"--url=http://127.0.0.1:{self.port}"],
                              capture_output=True, text=True, timeout=120, check=True)
        return [line.strip() for line in (done.stdout + done.stderr).splitlines() if "state of the plugin" in line]

    def wait_problem(self, text):
        wait(lambda: text in "".join((self.status() or {}).get("problems", [])), f"the status says: {text}")

    def metric(self, name):
        return request(self.port, "GET", "/metrics/snapshot")[2][name]

    def deploy(self, app):
        wait(lambda: self.ask("POST", "/v2/apps", {**IDLE, "id": app})[0] == 201, "the app is accepted")
        wait(lambda: f"/{app}" in self.deployed(), "the history has the deployment")

    def deployed(self):
        status, _, value = request(self.port, "GET", "/muster/history")
        return [d["actions"][0]["app"] for d in value["deployments"]] if status == 200 else []


def with_note(file, old, new, more=()):
    """A backup with another note, and more keys behind it. The store of plugins is the last one in the file, and has only the note."""
    def entry(key, value):
        return key + b"\0" + struct.pack("<I", len(value)) + value

    def store(text, keys=()):
        return entry(b"plugins", entry(b"extension_skeleton/note", text) + b"".join(entry(key, b"1") for key in keys))
    check(file[:-4].endswith(store(old)), "the backup has the note, and no history")
    file, crc = file[:-4].removesuffix(store(old)) + store(new, more), 0xffffffff
    for byte in file:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return file + struct.pack("<I", crc ^ 0xffffffff)


def entries_outlast_restarts_and_backups_whatever_is_switched_off():
    with Master() as c:
        c.deploy("first")
        wait_stored(c.dir / "master", "/first has succeeded")
        check(backup(c.port).startswith(b"Muster backup 1\n"), "the history alone does not change the format of a backup")
        check(note(c.port, b"saved")[0] == 200, "the note is stored")
        check(note(c.port, b"x" * 5000) == (413, "the entries of 'extension_skeleton' would have 5004 bytes, and its limit is 4096"), "the limit holds")
        history = c.get("/muster/history")
        c.restart("--no-skeleton", "--no-store")
        file = backup(c.port)
        c.restart()
        check(loaded_note(c.port) == "saved", "the note has stayed")
        wait(lambda: c.get("/muster/history") == history, "the history is as before")
        note(c.port, b"later")
        c.deploy("second")
        wait_stored(c.dir / "master", "/second has succeeded")
        c.restore(file)
        check(loaded_note(c.port) == "saved", "the backup has brought the note back")
        wait(lambda: c.deployed() == ["/second", "/first"], "the restore has left the history alone")
        check(c.master.stop() == 0 and " ERROR " not in c.master.log.read_text(), "the master stops in order")


def damaged_entries_stop_only_their_plugin():
    with Master() as c:
        loaded_note(c.port)
        note(c.port, b"sound")
        c.deploy("first")
        wait_stored(c.dir / "master", "/first has succeeded")
        file, wipe = backup(c.port), "/muster/store/extension_skeleton/wipe"
        said = Page("disaster-recovery.md").run("/wipe", before=f'curl() {{ command curl "${{@/5050/{c.port}}}"; }}')
        check("'api_muster' works with its entries" in said, "the entries of a working plugin are not wiped", said)
        for text, problem in (b"a\0b", "the note is no text"), (b"x" * 5000, "they have 5004 bytes, and its limit is 4096"):
            c.restore(with_note(file, b"sound", text))
            c.wait_problem(problem)
            check(note(c.port, b"new")[0] == 503 and c.metric("store/damaged_parts") == 1, "the plugin is stopped")
            check(text in backup(c.port) and c.deployed() == ["/first"], "backups keep the entries, and the history works")
            check(c.ask("POST", wipe)[0] == 200 and loaded_note(c.port) == "" and c.metric("store/damaged_parts") == 0, "the plugin begins anew")
        check(c.ask("POST", wipe)[0] == 404, "nothing is left to wipe")

        log = c.dir / "master/replicated_log/plugins.log"
        c.master.stop()
        log.write_bytes(b"damaged!" * 100)
        c.restart()
        c.wait_problem("registry of plugins: the store cannot be read")
        c.deploy("second")
        c.get("/muster/jobs")
        check(note(c.port)[0] == 503 and c.metric("store/unreadable") == 1 and c.ask("GET", "/muster/backup")[0] == 409, "no backup lacks the store")
        c.master.stop()
        log.rename(c.dir / "plugins.damaged")
        c.restart()
        check(loaded_note(c.port) == "", "the store begins anew")
        c.app("second")


def a_master_without_frameworks_has_the_store():
    with Master("--frameworks=") as c:
        loaded_note(c.port)
        empty = backup(c.port)
        note(c.port, b"bare")
        file = backup(c.port)
        check(c.dry_run(empty) == ["state of the plugin extension_skeleton disappears"], "a dry run names whose entries would be deleted")
        more = with_note(file, b"bare", b"bare", (b"extension_z/a", b"extension_z/b"))
        check(c.dry_run(more) == ["state of the plugin extension_z returns"], "it names only the plugins whose entries differ")
        note(c.port, b"later")
        check(c.dry_run(file) == ["state of the plugin extension_skeleton goes back"], "it notices another value")
        c.restore(file)
        c.args.remove("--frameworks=")
        c.restart()
        check(loaded_note(c.port) == "bare" and " ERROR " not in c.master.log.read_text(), "the note stays when frameworks come")


cluster.main(entries_outlast_restarts_and_backups_whatever_is_switched_off, damaged_entries_stop_only_their_plugin, a_master_without_frameworks_has_the_store)
