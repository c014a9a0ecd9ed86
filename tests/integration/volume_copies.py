"""The program muster-volume alone: exact copies, and freezes that always end. The test plays the agents. It needs root."""
import contextlib
import ctypes
import fcntl
import json
import mmap
import os
import pathlib
import shutil
import signal
import socket
import stat
import struct
import subprocess
import sys
import tempfile
import threading
import time
import uuid

import cluster
from cluster import check, wait

PROGRAM = pathlib.Path(cluster.MUSTER).parent / "muster-volume"
MB = 1 << 20
UFFDIO_API, UFFDIO_REGISTER = 0xc018aa3f, 0xc020aa00
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 7, -1, 2, 5, 77, 4, 5, -1, 16, 5, -1, 32, 0, -1)


class Step:
    def __init__(self, order, program=PROGRAM, **options):
        self.line, theirs = socket.socketpair()
        with theirs:
            self.popen = subprocess.Popen([program], stdin=theirs, stdout=theirs, **options)
        self.line.sendall(json.dumps(order, default=str).encode() + b"\n")
        self.line.settimeout(120)

    def result(self, on_socket=None):
        text = b""
        while (piece := socket.recv_fds(self.line, 65536, 1))[0]:
            text += piece[0]
            for fd in piece[1]:
                on_socket(socket.socket(fileno=fd))
        self.popen.wait()
        return json.loads(text.splitlines()[-1])


def pump(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(MB):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


class Work:
    def __init__(self, top, is_move=False):
        self.top = pathlib.Path(tempfile.mkdtemp(dir=top))
        self.volume, self.scratch, self.is_move, self.options = self.top / "volume", self.top / "disk/scratch", is_move, {}
        self.to = self.scratch / "volumes/data"
        self.volume.mkdir()
        self.scratch.parent.mkdir()

    def begin(self, step="copy", **more):
        volume = {"name": "data", "from": self.volume, "to": "" if self.is_move else self.to}
        return Step({"step": step, "scratch": self.scratch, "volumes": [volume], "directories": {"data": self.to}, **more}, **self.options)

    def copy(self, fails_with=None, **more):
        def accept(near):
            answer = self.begin("accept").result(lambda far: [threading.Thread(target=pump, args=ends).start() for ends in ((near, far), (far, near))])
            check(answer["ok"] or fails_with, "the peer takes the pass", answer)
        result = self.begin(**more).result(accept)
        check(fails_with in result.get("reason", "") if fails_with else result["ok"], f"the copy ends with {fails_with or 'success'}", result)

    def check_equal(self):
        difference = facts(self.volume) ^ facts(self.to)
        check(not difference, "the copy is exact", self.is_move, *sorted(difference))

    def replace_rsync(self, script):
        (self.top / "rsync").write_text(f"#!/bin/sh\n{script}\n")
        (self.top / "rsync").chmod(0o755)
        self.options = {"env": {"PATH": f"{self.top}:{os.environ['PATH']}"}}


def facts(top):
    def of(path):
        s = path.lstat()
        content = os.readlink(path) if path.is_symlink() else (hash(path.read_bytes()), s.st_nlink) if path.is_file() else None
        attributes = sorted((name, os.getxattr(path, name, follow_symlinks=False)) for name in os.listxattr(path, follow_symlinks=False))
        return repr((str(path.relative_to(top)), stat.filemode(s.st_mode), s.st_uid, s.st_gid, s.st_mtime_ns, content, attributes))
    return {of(path) for path in (top, *top.rglob("*"))}


def shell(directory, script, **options):
    subprocess.run(["sh", "-ec", script], cwd=directory, check=True, **options)


def the_last_pass_is_exact():
    with tempfile.TemporaryDirectory() as top:
        works, maps = [Work(top), Work(top, is_move=True)], {}
        for w in works:
            shell(w.volume, "mkdir a b; echo 1 >a/f; echo 2 >b/f; touch -r a/f b/f; echo old >small; echo x >mapped; echo x >gone; echo x >one; ln one two; mkfifo fifo\n"
                            "ln -s /etc/passwd link; truncate -s 16M holes; head -c 2M /dev/urandom >large; cp large twin; ln twin parted; chown -h 70:71 . link large; chmod 4750 large")
            for path in (w.volume, w.volume / "large"):
                os.setxattr(path, "user.colour", b"red")
                os.setxattr(path, "system.posix_acl_access", ACL)
            for name in ("mapped", "large", "holes"):
                with open(w.volume / name, "r+b") as file:
                    maps.setdefault(w, []).append(mmap.mmap(file.fileno(), 0))
                maps[w][-1][0] = 1
        made = int(time.time())
        wait(lambda: time.time() > made + 2.1, "the files are old enough to be trusted")
        for w in works:
            w.copy()
            w.check_equal()
            for m in maps[w]:
                m[0] = 2
            shell(w.volume, "touch -r small gone; echo new >small; touch -r gone small; rm gone parted; cp large parted; mv a c; mv b a; mv c b; echo end >>holes")
            with open(w.to / "large", "rb") as large:
                w.copy(last=True)
                check(os.fstat(large.fileno()).st_nlink == 1, "a large file is patched in place")
            w.check_equal()
            check((w.to / "holes").stat().st_blocks * 512 < MB, "holes stay")
            check(w.scratch.stat().st_mode & 0o77 == 0, "the scratch is closed")


def a_slow_pass_is_repeated_only_if_much_is_left():
    with tempfile.TemporaryDirectory() as top:
        for new_files, is_repeated in (0, False), (200, True):
            w = Work(top)
            (w.volume / "file").write_text("old\n")
            w.replace_rsync(f'{shutil.which("rsync")} "$@" && echo >>{w.top}/passes && until [ -e {w.top}/gate ]; do sleep 0.1; done')
            step = w.begin()
            wait((w.top / "passes").exists, "the first pass has copied")
            # The sleep makes the pass slow, and the changed file old enough to be trusted.
            shell(w.volume, f"touch -r file ../time; echo new >file; touch -r ../time file; seq {new_files} | xargs -r touch; sleep 2.2; touch ../gate")
            check(step.result()["ok"], "the step succeeds")
            passes = (w.top / "passes").read_text().count("\n")
            check((passes > 1) == is_repeated, "the changes decide about a second pass", new_files, passes)
            w.copy(last=True)
            w.check_equal()


def a_stalled_write_is_not_missed():
    with tempfile.TemporaryDirectory() as top, open((w := Work(top)).volume / "f", "wb", 0) as file:
        file.write(b"old")
        # A read of this page waits until the userfaultfd is closed. If the kernel refuses one, nothing stalls.
        page = mmap.mmap(-1, mmap.PAGESIZE, flags=mmap.MAP_PRIVATE)
        faults = ctypes.CDLL(None).syscall({"x86_64": 323, "aarch64": 282}.get(os.uname().machine, -1), os.O_CLOEXEC)
        if faults >= 0:
            fcntl.ioctl(faults, UFFDIO_API, struct.pack("3Q", 0xaa, 0, 0))
            fcntl.ioctl(faults, UFFDIO_REGISTER, struct.pack("4Q", ctypes.addressof(ctypes.c_char.from_buffer(page)), len(page), 1, 0))
            threading.Timer(3, os.close, [faults]).start()
        (writer := threading.Thread(target=os.pwrite, args=(file.fileno(), memoryview(page)[:3], 0))).start()
        wait(lambda: time.time() > int(os.stat(file.name).st_ctime) + 2.1, "the file is old enough to be trusted")
        w.copy()
        writer.join()
        w.copy(last=True)
        w.check_equal()


def an_agent_without_root_copies_its_own_files():
    with tempfile.TemporaryDirectory() as top:
        for w in (Work(top), Work(top, is_move=True)):
            w.options = {"user": 65534, "group": 65534, "cwd": top, "program": shutil.copy(PROGRAM, w.top)}
            shell(w.volume, f"mkdir d; head -c 2M /dev/urandom >d/f; ln -s /etc link; chmod 500 d d/f; chown -Rh 65534:65534 {top}")
            w.copy()
            shell(w.volume, "echo more >>d/f")
            w.copy(last=True)
            w.check_equal()
            check(w.begin("clean").result()["ok"] and not w.scratch.exists(), "the scratch is removed")


def a_compressed_empty_dump_fails():
    with tempfile.TemporaryDirectory() as top:
        w = Work(top)
        for program in filter(shutil.which, ("gzip", "bzip2", "xz", "zstd", "lz4")):
            shell(w.volume, f"false | {program} >dump")
            w.copy("first command of the pipe", last=True, path="data/dump")
            for line in "head -c $(wc -c <dump) /dev/zero", f"echo | {program}":
                shell(w.volume, f"{line} >good")
                w.copy(last=True, path="data/good")


def no_link_leads_out():
    with tempfile.TemporaryDirectory() as top:
        w = Work(top)
        shell(w.volume, "mkdir -p ../outside/sub dumps/new; echo x | tee ../outside/sub/f other >dumps/new/f; touch empty; ln -s $PWD/../outside link; chown 70 . dumps")
        for path in ("link", "link/", "link/sub", "empty", "missing"):
            w.copy("missing, empty or a link", last=True, path=f"data/{path}")
        w.copy(last=True, path="data/dumps/new")
        check(len(facts(w.to)) == 4 and facts(w.to) < facts(w.volume), "the path arrives alone, with the directories above it", facts(w.to), facts(w.volume))
        w.copy()
        # This is what rsync would do if a directory became a link behind its back.
        w.replace_rsync(f"cat link/sub/f >/dev/null 2>&1 && exit 1; exec {shutil.which('rsync')} \"$@\"")
        for w.is_move in (False, True):
            w.copy(last=True)


def a_failure_has_a_reason():
    with tempfile.TemporaryDirectory() as top:
        for w in (Work(top), Work(top, is_move=True)):
            shell(w.top, "mount -t tmpfs -o size=4m none disk; head -c 3900K /dev/urandom >volume/f")
            try:
                w.copy("the disk is too full")
                os.truncate(w.volume / "f", 2 * MB)
                w.replace_rsync(f"head -c 3M /dev/zero >{w.top}/disk/filler; exec {shutil.which('rsync')} \"$@\"")
                w.copy("the disk is too full")
            finally:
                shell(w.top, "umount disk")
            w.options = {"env": {"PATH": top}}
            w.copy("apt-get install rsync")
        w = Work(top)
        w.replace_rsync("sleep 600")
        w.copy("no progress", silenceMs=500)


def copies_under_way_share_the_room():
    with tempfile.TemporaryDirectory() as top:
        first, second, download = Work(top), Work(top), Work(top)
        for w in second, download:
            w.scratch = first.scratch.with_name(w.top.name)
            w.to = w.scratch / "volumes/data"
        first.replace_rsync(f"touch {top}/began; sleep 600")
        download.replace_rsync("echo '%s'" % json.dumps([{"id": "abcd", "tags": [f"/data/1:{4 * MB}", f"bytes={4 * MB}"]}]))
        shell(top, f"mkdir -p cluster/config; mv {download.top}/rsync {download.top}/restic; head -c 4M /dev/urandom | tee {first.volume}/f >{second.volume}/f")
        shell(first.top, "mount -t tmpfs -o size=8m none disk")
        try:
            step = first.begin()
            wait(pathlib.Path(top, "began").exists, "the first copy begins")
            second.copy("under way need 4 MB")
            result = download.begin("download", snapshot="abcd", repository={"url": top, "name": "r"}).result()
            check("under way need 4 MB" in result["reason"], "a download is refused too", result)
            # Bytes that have arrived count once, and the claim of a step ends with it.
            (first.to / "f").write_bytes(bytes(3 * MB))
            os.truncate(second.volume / "f", 3 * MB)
            second.copy()
            step.line.close()
            step.popen.wait()
            shutil.copy(first.volume / "f", second.volume)
            second.copy()
        finally:
            shell(first.top, "umount -l disk")


def freeze_and_end(top, user, is_frozen, how):
    w = Work(top)
    w.replace_rsync(f"echo $PPID >{w.top}/new; mv {w.top}/new {w.top}/pid; until [ -e {w.top}/go ]; do sleep 0.02; done")
    step = w.begin(last=True, users=[user], freezeMs=300 if how == "deadline" else 600000)
    if how == "deadline":
        check("maxPauseSeconds" in step.result()["reason"], "the pause has a limit")
    else:
        wait((w.top / "pid").exists, "the pass begins")
        check(is_frozen(), "the task is frozen")
        worker = int((w.top / "pid").read_text())
    if how == "success":
        (w.top / "go").touch()
        check(step.result()["ok"], "the copy succeeds")
    elif how == "agent":
        step.line.close()
    elif how in ("first", "worker"):
        os.kill(worker if how == "worker" else step.popen.pid, signal.SIGKILL)
    elif how == "all":
        children = subprocess.check_output(["ps", "-o", "pid=", "--ppid", str(worker)]).split()
        [guard] = [pid for pid in map(int, children) if os.getpgid(pid) == pid]
        cluster.kill([guard, worker, step.popen.pid])
        check(is_frozen() and w.begin("clean").result()["ok"], "the next agent finds the task frozen")
    wait(lambda: not is_frozen() and not cluster.processes_with(str(w.top)), f"the task goes on, and the step is gone: {how}")
    step.popen.wait()


def every_freeze_ends():
    name = f"muster-test-{uuid.uuid4()}"
    tops = [p for p in map(pathlib.Path, ("/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/freezer")) if os.access(p / "cgroup.procs", os.W_OK)]
    for group in [None, *(top / name for top in tops)]:
        monitor = subprocess.Popen(["sleep", "600"])
        task = subprocess.Popen(["sh", "-c", "sleep 600 & echo $!; wait"], stdout=subprocess.PIPE, start_new_session=True)
        pids = [int(task.stdout.readline()), task.pid]

        def is_frozen():
            if group:
                return any(text in path.read_text() for path, text in ((group / "freezer.state", "FROZEN"), (group / "cgroup.events", "frozen 1")) if path.exists())
            return ") T " in pathlib.Path(f"/proc/{pids[0]}/stat").read_text()
        try:
            for pid, place in zip([*pids, monitor.pid], (group, group, group.with_name(f"{name}-monitor")) if group else ()):
                place.mkdir(exist_ok=True)
                (place / "cgroup.procs").write_text(str(pid))
            with tempfile.TemporaryDirectory() as top:
                for how in ("success", "deadline", "agent", "first", "worker", "all"):
                    freeze_and_end(top, {"task": "t", "container": "c", "cgroup": name, "pid": task.pid}, is_frozen, how)
        finally:
            if group and (group / "freezer.state").exists():
                (group / "freezer.state").write_text("THAWED")
            cluster.kill([*pids, monitor.pid])
            task.wait()
            monitor.wait()
            cluster.remove_cgroups(name)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: this test needs root")
        sys.exit(77)
    cluster.main(the_last_pass_is_exact, a_stalled_write_is_not_missed, an_agent_without_root_copies_its_own_files, a_compressed_empty_dump_fails, no_link_leads_out, a_failure_has_a_reason,
                 copies_under_way_share_the_room, every_freeze_ends, *cluster.if_long(a_slow_pass_is_repeated_only_if_much_is_left))
