"""Tests of `muster log status|dump|verify` on the logs that a master has stored. They check the output and the exit codes, and that the commands change no file.

Needs no root, no Docker engine and no ZooKeeper. ha_log.py tests the commands on a log of several masters."""
import contextlib
import http.client
import json
import pathlib
import random
import re
import shutil
import subprocess
import tempfile

import cluster
from cluster import check, request, wait

APP = {"cmd": "true", "cpus": 0.1, "mem": 32, "instances": 0, "labels": {"who": "Jürgen"}}


class Master:
    """A single master that keeps its log on disk. It has no agent."""

    def __init__(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="muster-log-"))
        self.work = self.dir / "work"
        self.logs = self.work / "replicated_log"
        self.port, self.api = cluster.free_ports(2)
        self.process = cluster.Process(["master", "--ip=127.0.0.1", "--hostname=127.0.0.1", f"--port={self.port}", f"--marathon_port={self.api}",
                                        "--registry=replicated_log", f"--work_dir={self.work}"], self.dir / "master.log")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, kind, value, trace):
        if self.process.alive():
            self.process.kill()
        shutil.rmtree(self.dir, ignore_errors=True)

    def ready(self):
        check(self.process.alive(), "the master runs", (self.dir / "master.log").read_text()[-2000:])
        with contextlib.suppress(OSError, http.client.HTTPException):
            status, _, info = request(self.api, "GET", "/v2/info", timeout=5)
            return status == 200 and info.get("frameworkId")

    def start(self):
        self.process.start()
        wait(self.ready, "the master leads")

    def write(self, *apps):
        for app in apps:
            status, _, answer = request(self.api, "POST", "/v2/apps", {**APP, "id": app})
            check(status == 201, "the app is stored", status, answer)

    def stopped_with(self, *apps):
        self.write(*apps)
        self.process.stop()
        return self


def everything(directory):
    """Return the name, content, change times and inode of the directory and of everything in it."""
    found = {}
    for path in [directory, *sorted(directory.rglob("*"))]:
        stat = path.stat()
        found[str(path)] = (path.read_bytes() if path.is_file() else None, stat.st_mtime_ns, stat.st_ctime_ns, stat.st_ino)
    return found


def muster_log(*args, work=None, code=0):
    """Run `muster log` and return its stdout and stderr. Check the exit code, and that nothing in the directory `work` has changed."""
    before = everything(work) if work else None
    done = subprocess.run([cluster.MUSTER, "log", *args, *([f"--work_dir={work}"] if work else [])], capture_output=True, text=True, timeout=60)
    check(done.returncode == code, f"muster log {args} ends with {code}", done.returncode, done.stdout[-2000:], done.stderr[-2000:])
    check(not work or everything(work) == before, f"muster log {args} changes nothing", work)
    return done.stdout, done.stderr


def rows_of(status):
    """Parse the output of `muster log status` into {log: {row: text}}."""
    logs = {}
    for line in status.splitlines():
        if line.startswith("log "):
            rows = logs[line[4:]] = {}
        else:
            check(re.fullmatch(r"  \S.{11,}", line), "rows are aligned", line)
            rows[line[2:15].strip()] = line[15:]
    return logs


def records_of(dump):
    """Parse the dump of one log into [(offset, number, kind)]. Check that the records are numbered and in order."""
    found = []
    for line in dump.splitlines():
        log, offset, number, kind = line.split(" ")[:4]
        if number[0] == "#" and kind not in ("put", "delete"):
            found.append((int(offset), int(number[1:]), kind))
    check([n for _, n, _ in found] == list(range(1, len(found) + 1)), "records are numbered", found)
    check([o for o, _, _ in found] == sorted({o for o, _, _ in found}), "the records are in the order of their offsets", found)
    return found


def status_and_verify_describe_the_logs_of_a_stopped_master():
    with Master() as m:
        m.stopped_with("first", "second")
        out, err = muster_log("status", work=m.work)
        logs = rows_of(out)
        check(list(logs) == ["apps", "jobs", "master", "plugins"] and err == "", "status lists the logs", out, err)
        apps = logs["apps"]
        check(apps["file"] == str(m.logs / "apps.log"), "status shows the path of the log", apps)
        check(apps["size"].startswith(f"{(m.logs / 'apps.log').stat().st_size} bytes, "), "status shows the size of the log", apps)
        check(apps["status"] == "voting" and apps["quorum"] == "1 of 1", "status shows a voting replica with a quorum of 1 of 1", apps)
        check(apps["member"] == f"{apps['replica']}  127.0.0.1:{m.port}  this replica", "status shows this replica as the only member", apps)
        check(apps["promised"].endswith("." + apps["replica"]) and apps["last writer"] == "epoch " + apps["promised"].split(".")[0], "status shows the ballot and the last writer", apps)
        check(apps["closed"] == "in order" and "torn tail" not in apps, "status shows a clean close and no torn tail", apps)
        position = int(apps["committed"].removeprefix("position "))
        check(position >= 3, "status shows a committed position of at least 3", apps)
        check(apps["accepted"] in ("nothing after the committed position", f"positions {position + 1} (1: applied at the next start)"),
              "status shows at most one accepted position after the committed position", apps)
        out, err = muster_log("verify", work=m.work)
        check([line.split(": ")[:2] for line in out.splitlines()] == [["apps", "ok"], ["jobs", "ok"], ["master", "ok"], ["plugins", "ok"]] and err == "",
              "verify reports all logs as ok", out, err)
        objects = [[json.loads(line) for line in muster_log(action, "--format=json", work=m.work)[0].splitlines()] for action in ("status", "verify")]
        check(objects[0] == objects[1] and [o["log"] for o in objects[0]] == ["apps", "jobs", "master", "plugins"], "status and verify print the same JSON for all logs", objects)
        got = objects[0][0]
        check(got["ok"] and got["closed"] and got["replica"] == apps["replica"] and got["committed"] == position and got["file"] == apps["file"] and
              got["members"] == [{"id": apps["replica"], "address": f"127.0.0.1:{m.port}"}] and "damage" not in got and "torn" not in got, "JSON and text have the same values", got, apps)
        m.start()  # the master still starts with these logs
        check(request(m.api, "GET", "/v2/apps/first")[0] == 200, "the restarted master still has its app")


def a_dump_has_each_record_and_the_map():
    with Master() as m:
        m.stopped_with("first", "second")
        status, _ = muster_log("status", "--log=apps", work=m.work)
        out, _ = muster_log("dump", "--log=apps", work=m.work)
        lines = out.splitlines()
        check(all(line.startswith("apps ") for line in lines), "dump --log=apps prints only the log apps", out)
        records = records_of(out)
        check(f" {len(records)} records" in status, "dump has as many records as status counts", status, len(records))
        check([kind for _, _, kind in records[:4]] == ["identity", "status", "promise", "accept"], "a log begins with identity, status, promise and accept", records)
        check(records[0][0] == 64, "the first record follows the header of 64 bytes", records)
        [put] = [line for line in lines if " put " in line and " key=apps/first " in line]
        check(put.endswith("...") and len(put) < 250, "values are shortened", put)
        check(not any(" entry " in line for line in lines), "dump prints no map entries without --map")
        out, _ = muster_log("dump", "--log=apps", "--values", "--map", work=m.work)
        check(records_of(out) == records, "dump prints the same records with --values and --map")
        [entry] = [line for line in out.splitlines() if line.startswith("apps - entry key=apps/first ")]
        value = entry.split(" value=", 1)[1]
        check(f" bytes={len(value.encode())} " in entry and json.loads(value)["id"] == "/first" and "Jürgen" in value, "dump --values prints the whole value", entry)
        both, _ = muster_log("dump", work=m.work)
        check({line.split(" ")[0] for line in both.splitlines()} == {"apps", "jobs", "master", "plugins"}, "dump prints all logs without --log", both)


def the_log_of_a_running_master_is_refused_with_the_reason():
    with Master() as m:
        m.write("first")
        for action in ("status", "dump", "verify"):
            done = subprocess.run([cluster.MUSTER, "log", action, f"--work_dir={m.work}"], capture_output=True, text=True, timeout=60)
            check(done.returncode == 1 and done.stdout == "", "the command refuses the log of a running master", done)
            check(str(m.logs / "apps.log") in done.stderr and "/metrics/snapshot" in done.stderr and "stop that master" in done.stderr, "the error names the file and a remedy", done.stderr)
            named = re.search(r"in use by (process (\d+)|another process)\n", done.stderr)
            check(named and named.group(2) in (None, str(m.process.popen.pid)), "the error names the process that uses the log", done.stderr, m.process.popen.pid)
        m.write("second")  # the commands have not disturbed the master
        m.process.kill()
        out, _ = muster_log("status", work=m.work)
        check(rows_of(out)["apps"]["closed"] == "no: its master was killed", "status reads the log of a killed master", out)


def a_torn_tail_is_no_damage():
    with Master() as m:
        m.stopped_with("first")
        path = m.logs / "apps.log"
        size = path.stat().st_size
        with open(path, "ab") as f:
            f.write(b"half of a record")
        out, _ = muster_log("status", work=m.work)
        check(rows_of(out)["apps"]["torn tail"].startswith(f"16 bytes at {size}: "), "status reports the torn tail", out)
        out, _ = muster_log("verify", work=m.work)
        check(re.match(rf"apps: ok: .*; 16 bytes at {size} are a write that was cut off", out), "verify reports a log with a torn tail as ok", out)
        out, _ = muster_log("dump", "--log=apps", work=m.work)
        check(out.splitlines()[-1] == f"apps {size} - torn bytes=16", "dump ends with the torn tail", out)
        m.start()
        check(request(m.api, "GET", "/v2/apps/first")[0] == 200, "the master starts with a torn tail and has its app")


def damage_is_reported_with_its_offset_and_a_remedy():
    with Master() as m:
        m.stopped_with("first", "second")
        path = m.logs / "apps.log"
        offset, number, _ = records_of(muster_log("dump", "--log=apps", work=m.work)[0])[5]
        data = bytearray(path.read_bytes())
        data[offset + 40] ^= 1
        path.write_bytes(data)
        out, _ = muster_log("verify", work=m.work, code=1)
        check(out.startswith(f"apps: DAMAGED: {path}: record {number}: damaged at offset {offset}: "), "verify names the damaged record and its offset", out)
        check("what to do: put back a copy" in out and "\nmaster: ok: " in out, "verify gives a remedy and reports the other log as ok", out)
        apps = rows_of(muster_log("status", "--log=apps", work=m.work, code=1)[0])["apps"]
        check(f"record {number}: damaged at offset {offset}" in apps["DAMAGED"] and apps["status"] == "voting", "status shows the damage and the state before it", apps)
        out, _ = muster_log("dump", "--log=apps", work=m.work, code=1)
        check(len(records_of("\n".join(out.splitlines()[:-1]))) == number - 1 and out.splitlines()[-1].startswith("apps - damaged record "), "dump prints the records up to the damage", out)
        got = json.loads(muster_log("verify", "--log=apps", "--format=json", work=m.work, code=1)[0])
        check(not got["ok"] and (got["damage"]["record"], got["damage"]["offset"]) == (number, offset), "the JSON of verify has the damaged record and its offset", got)
        m.process.start()
        check(m.process.popen.wait(60) != 0, "the master does not start with a damaged log")
        check(f"offset {offset}" in (m.dir / "master.log").read_text(), "the master logs the offset of the damage")


def verify_handles_truncated_logs_and_flipped_bits():
    with Master() as m:
        m.stopped_with("first", "second")
        path = m.logs / "apps.log"
        whole = path.read_bytes()
        offsets = [offset for offset, _, _ in records_of(muster_log("dump", "--log=apps", work=m.work)[0])]
        path.write_bytes(whole[:offsets[6]])
        out, _ = muster_log("verify", "--log=apps", work=m.work)
        check(out.startswith("apps: ok: 6 records,") and "cut off" not in out, "a log that is cut between two records is ok", out)
        path.write_bytes(whole[:offsets[6] + 1])
        out, _ = muster_log("verify", "--log=apps", work=m.work)
        check(f"; 1 bytes at {offsets[6]} are a write that was cut off" in out, "a cut inside a record is reported as a torn write", out)
        for size in (0, 1, 63):
            path.write_bytes(whole[:size])
            out, _ = muster_log("verify", "--log=apps", work=m.work, code=1)
            check(f"damaged at offset 0: {size} bytes are less than a journal's header" in out, "a cut in the header is reported as damage", out)
            check("--quorum" in out and "put back a copy" in out, "verify gives a remedy for a log without a header", out)
        rng = random.Random(20)
        for _ in range(40):
            data = bytearray(whole)
            at = rng.randrange(len(data))
            data[at] ^= 1 << rng.randrange(8)
            path.write_bytes(data)
            done = subprocess.run([cluster.MUSTER, "log", "verify", "--log=apps", f"--work_dir={m.work}"], capture_output=True, text=True, timeout=60)
            bad = 1 if at < len(whole) - 32 else 0  # the last 32 bytes mark a clean close, and damage in them counts as a torn write
            check(done.returncode == bad, f"verify has the right exit status for a flipped bit in byte {at} of {len(whole)}", done)
            record = max((i + 1 for i, offset in enumerate(offsets) if offset <= at), default=0)
            check(not bad or record == 0 or f": record {record}: damaged at offset {offsets[record - 1]}: " in done.stdout, "verify names the record with the flipped bit", at, done.stdout)
        path.write_bytes(whole)
        muster_log("verify", work=m.work)


def wrong_usage_is_refused_with_a_hint():
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        for words, text in (
                ((), "status, dump, verify or recover"),
                (("stats", f"--work_dir={work}"), "did you mean 'status'?"),
                (("verify",), "--work_dir is needed"),
                (("verify", f"--work_dir={work}/none"), f"'{work}/none': No such file or directory"),
                (("verify", f"--work_dir={work}"), f"no directory 'replicated_log' in '{work}'"),
                (("verify", f"--work_dir={work}", "--registry=in_memory"), "registry in_memory keeps no log"),
                (("verify", f"--work_dir={work}", "--registry=none"), "registry_none.so"),
                (("status", f"--work_dir={work}", "--map"), "for muster log dump only")):
            done = subprocess.run([cluster.MUSTER, "log", *words], capture_output=True, text=True, timeout=60)
            check(done.returncode == 1 and text in done.stderr and done.stdout == "", f"muster log {words} is refused with a hint", done)
        check(list(work.iterdir()) == [], "the refused commands created no file", list(work.iterdir()))
        (work / "replicated_log").mkdir()
        _, err = muster_log("status", work=work, code=1)
        check(f"no log in '{work}/replicated_log'" in err, "an empty log directory is reported", err)
    with Master() as m:
        m.stopped_with("first")
        _, err = muster_log("status", "--log=app", work=m.work, code=1)
        check("no log 'app'; there are: apps, jobs, master, plugins" in err, "an unknown --log gets the list of existing logs", err)
        with open("/dev/full", "w", encoding="ascii") as full:
            done = subprocess.run([cluster.MUSTER, "log", "dump", f"--work_dir={m.work}"], stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
        check(done.returncode == 1 and "the output is incomplete: No space left" in done.stderr, "dump fails if its output cannot be written", done)
        out, _ = muster_log("verify", "--log", "apps", "--registry=log_storage", work=m.work)
        check(out.startswith("apps: ok: ") and out.count("\n") == 1, "verify accepts --log apps with Mesos' plugin name log_storage", out)


if __name__ == "__main__":
    cluster.main(status_and_verify_describe_the_logs_of_a_stopped_master, a_dump_has_each_record_and_the_map, the_log_of_a_running_master_is_refused_with_the_reason,
                 a_torn_tail_is_no_damage,
                 damage_is_reported_with_its_offset_and_a_remedy, verify_handles_truncated_logs_and_flipped_bits, wrong_usage_is_refused_with_a_hint)
