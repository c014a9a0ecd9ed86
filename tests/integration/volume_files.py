"""Files travel into persistent volumes and out of them: copies, a project's folders, and an image's files. Run under with-dockerd."""
import ctypes
import json
import os
import shutil
import struct
import subprocess
import urllib.parse

import access
import cluster
from cluster import Cluster, check, wait
from kept_volumes import muster

IDLE = "trap exit TERM; sleep 1000 & wait"


def put(top, files):
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)


def texts(top):
    return {str(p.relative_to(top)): p.read_text() for p in top.rglob("*") if p.is_file()}


def tree(top):
    def facts(p, s):
        return s.st_mode, s.st_uid, s.st_gid, os.readlink(p) if p.is_symlink() else p.is_file() and (p.read_bytes(), int(s.st_mtime))
    return {str(p.relative_to(top)): facts(p, p.lstat()) for p in [top, *top.rglob("*")]}


def directory(c, name):
    return wait(lambda: cluster.paths(c.dir, f"*/volumes/roles/*/*#{name}*"), f"the volume {name} exists", every=0.05)[0]


def order(c, kind, path):
    row = c.get("/muster/volumes")["volumes"][0]
    return c.ask("POST", f"/muster/volumes/{urllib.parse.quote(row['id'])}/files", f"{kind} 0 0 0 0 0 0 0 * *\0{path}\0\0".encode())[0]


def a_copy_keeps_everything_and_stays_in_the_volume():
    with Cluster(docker="", two_processes=True) as c:
        disk = {"containerPath": "data", "mode": "RW", "persistent": {"size": 20}}
        c.accepted("PUT", "/v2/apps/store", {"holdsOnly": True, "container": {"type": "MESOS", "volumes": [disk]}})
        c.accepted("PUT", "/v2/apps/db", {"cmd": IDLE, "cpus": 0.1, "mem": 32, "borrows": [{"containerPath": "d", "app": "/store", "volume": "data"}]})
        c.wait_running("db", 1)
        volume, source, beside = directory(c, "data"), c.dir / "source", c.dir / "beside"
        put(beside, {"file": "of the host"})
        put(source, {"empty": "", "a b/\udcff": "odd", **{f"many/{i}": str(i) for i in range(130)}})
        (source / "large").write_bytes(os.urandom(5 << 20))
        (source / "link").symlink_to(beside)
        (source / "a b").chmod(0o2750)
        (source / "empty").chmod(0o400)
        source.chmod(0o700)
        try:
            for name in ".", "link", "large":
                os.lchown(source / name, 999, 998)
        except OSError:
            print("owners are left out, because there is only one user")
        check("muster app scale /db 0" in muster(c, "volume", "copy", source, "store:data", code=5), "a borrower's task forbids a copy")
        check("may be unusable" in muster(c, "volume", "copy", "store:data", c.dir / "early"), "a copy out only warns")
        muster(c, "app", "scale", "db", "0")
        put(volume, {"old/file": "old", ".muster-part-2/stale": "", ".muster-part-1": ""})
        (volume / "old/link").symlink_to(beside)
        muster(c, "volume", "copy", "--replace", c.dir / "early", "store:data", code=2)
        muster(c, "volume", "copy", "--replace", source, "store:data")
        check(tree(volume) == tree(source), "the volume has the source, and nothing else")
        muster(c, "volume", "copy", "store:data", c.dir / "out")
        check(tree(c.dir / "out") == tree(source), "the copy out is the same")
        muster(c, "volume", "copy", "store:data", c.dir / "out", code=1)
        (source / "empty").chmod(0o6755)
        muster(c, "volume", "copy", source / "empty", "store:data/new/program")
        check((volume / "new/program").stat().st_mode & 0o7777 == 0o755, "no file gets the bit setuid")
        orders = ("d", ".muster-part-3/a"), ("S", ".muster-part-3"), ("S", "many"), ("S", "")
        check([order(c, *o) for o in orders] == [409, 409, 400, 400] and (volume / "large").exists(), "a copy that has lost its part replaces nothing")
        os.mkfifo(volume / "pipe")
        for kind in "rLxd":
            for path in "link/file", "../../../../../beside/file", str(beside / "file"), "..", "many/../..":
                check(order(c, kind, path) in (400, 409), "the order is refused", kind, path)
        check([order(c, "r", name) for name in ("link", "pipe", "large")] == [400, 400, 200], "only files are read")
        muster(c, "volume", "copy", source / "empty", "store:data/link/file", code=1)
        check(texts(beside) == {"file": "of the host"}, "nothing outside has changed")


def files_need_the_right_to_change_the_app():
    with access.closed_cluster() as c:
        disk = {"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}
        c.accepted("PUT", "/v2/apps/store", {"holdsOnly": True, "container": {"type": "MESOS", "volumes": [disk]}})
        wait(lambda: c.get("/muster/volumes")["volumes"] and order(c, "L", "") == 200, "the operator lists the volume", every=0.05)
        row = c.get("/muster/volumes")["volumes"][0]
        path = f"/muster/volumes/{urllib.parse.quote(row['id'])}/files"
        with access.signed_in("reader", "r-secret"):
            for port, way in (c.api, path), (c.agent_port, path), (c.api, f"/muster/nodes/{row['node']}/agent{path}"):
                check(cluster.request(port, "POST", way, b"")[0] == 403, "a reader is refused", way)


def apply_brings_a_folder_and_keeps_the_changes_of_the_service():
    with Cluster() as c:
        site = c.dir / "shop/site"
        service = {"image": "busybox", "command": "true", "volumes": ["./site:/www"], "deploy": {"replicas": 0}}
        put(site.parent, {"compose.yaml": json.dumps({"services": {"web": service}}), ".gitignore": "*.key\n"})
        subprocess.run(["git", "init", "-q", site.parent], check=True)

        def run(verb="apply", code=0):
            subprocess.run(["git", "-C", site.parent, "add", "-A"], check=True)
            return muster(c, verb, "-f", site.parent / "compose.yaml", "--network=private", code=code)

        first = {"index": "1", "gone/file": "1", "theirs": "1", "kind": "1"}
        put(site, {**first, "secret.key": "1"})
        check("+ gone/file" in run("diff", 7), "diff names the files")
        run()
        volume = directory(c, "dir-")
        check(texts(volume) == first, "ignored files stay at home", texts(volume))
        run("diff")
        put(volume, {"theirs": "service", "gone/upload": "service"})
        shutil.rmtree(site / "gone")
        (site / "kind").unlink()
        put(site, {"index": "2", "kind/file": "2"})
        run()
        second = {"index": "2", "gone/upload": "service", "theirs": "service", "kind/file": "2"}
        check(texts(volume) == second, "changes travel, and those of the service stay", texts(volume))
        put(site, {"index": "3", "theirs": "3"})
        check("site/theirs" in run(code=5), "a conflict is named")
        (site / "theirs").unlink()
        check("has dropped it" in run(code=5) and texts(volume) == second, "a conflict changes nothing")

        put(site, {"theirs": "service"})
        shutil.rmtree(site / "kind")
        put(site, {"kind": "3"})
        put(volume, {"kind/upload": "service"})
        check("site/kind," in run(code=5), "no file takes the place of the service's files")
        (volume / "kind/upload").unlink()

        # No file can be renamed to a mount point, so the agent fails after it has placed `index`.
        put(site, {"theirs": "3"})
        put(volume, {"theirs": "1"})
        subprocess.run(["mount", "--bind", volume / "theirs", volume / "theirs"], check=True)
        check("cannot be put in place" in run(code=1), "the command says that the files are missing")
        muster(c, "app", "rollback", "shop/web")
        subprocess.run(["umount", volume / "theirs"], check=True)
        check(texts(volume)["index"] == "2", "an apply that has ended half way is taken back")
        put(site, {"index": "2"})
        run()
        third = {"index": "2", "gone/upload": "service", "theirs": "3", "kind": "3"}
        check(texts(volume) == third, "the next apply repairs that, also from an older checkout", texts(volume))

        stuck = c.accepted("PUT", "/v2/apps/shop/web", {"instances": 1, "cpus": 1000})
        put(site, {"index": "4"})
        check("deployment" in run(code=5) and texts(volume) == third, "a running deployment keeps the files at home", texts(volume))
        c.accepted("DELETE", f"/v2/deployments/{stuck['deploymentId']}")
        c.wait_quiet()
        failing = {**service, "deploy": {}, "x-muster": {"cpus": 1000, "release": {"deadlineSeconds": 1}}}
        put(site.parent, {"compose.yaml": json.dumps({"services": {"web": failing}})})
        check("of the services' version" in run(code=1) and texts(volume) == third, "a failed release takes its files back", texts(volume))
        c.wait_quiet()
        put(site.parent, {"compose.yaml": json.dumps({"services": {"web": service}})})

        (site / "out").symlink_to(c.dir)
        check("points outside" in run(code=None), "a link that leads out is refused")
        shutil.rmtree(site)
        run()
        check(texts(volume) == third, "a missing folder deletes nothing")


def an_empty_volume_gets_the_files_of_the_image():
    with Cluster(two_processes=True) as c:
        mounts = [{"containerPath": name, "mode": "RW", "persistent": {"size": 10}} for name in ("filled", "inner", "bare")]
        mounts += [{"containerPath": at, "hostPath": name, "mode": "RW"} for at, name in (("/etc/", "filled"), ("/etc/inner", "inner"), ("/var", "bare/."))]
        mounts.append({"containerPath": "/root", "hostPath": "bare", "mode": "RO"})
        container = {"type": "DOCKER", "docker": {"image": "busybox"}, "volumes": mounts}
        app = {"cmd": f"echo run >>/etc/runs; {IDLE}", "cpus": 0.1, "mem": 32, "fillVolumes": True, "container": container}
        check(c.ask("PUT", "/v2/apps/db", {**app, "container": {**container, "type": "MESOS"}})[0] == 422, "a native container is refused")
        before = cluster.docker("GET", "/volumes")[1]["Volumes"]
        c.accepted("PUT", "/v2/apps/db", app)
        c.wait_running("db", 1)
        filled = directory(c, "filled")
        wait(lambda: (filled / "runs").exists(), "the task writes", every=0.05)
        check((filled / "passwd").exists() and not any(directory(c, "bare").iterdir()), "only the plain mount is filled")
        (filled / "group").unlink()
        c.processes[1].kill()
        c.processes[1].start()
        c.wait_quiet()
        c.accepted("POST", "/v2/apps/db/restart")
        wait(lambda: (filled / "runs").read_text() == "run\nrun\n", "the second task finds the data", every=0.1)
        c.accepted("PUT", "/v2/apps/db?force=true", {"instances": 0})
        wait(lambda: cluster.docker("GET", "/volumes")[1]["Volumes"] == before, "the engine's volumes go with their container", every=0.1)
        check((filled / "passwd").exists() and not (filled / "group").exists(), "the data stays as the task has left it")
        job = {"image": "busybox", "command": "true", "network_mode": "none", "volumes": ["seeded:/etc/", "open:/tmp", "plain:/root:nocopy"]}
        web = {"image": "busybox", "scale": 0, "network_mode": "none", "depends_on": {"job": {"condition": "service_completed_successfully"}}}
        put(c.dir, {"compose.yaml": json.dumps({"services": {"web": web, "job": job}, "volumes": {v: {"x-muster": {"size": "2m"}} for v in ("seeded", "open", "plain")}})})
        muster(c, "apply", "-f", c.dir / "compose.yaml", "--name=shop", "--network=private")
        muster(c, "job", "start", "shop.job")
        check((directory(c, "seeded") / "passwd").exists() and directory(c, "open").stat().st_mode & 0o1777 == 0o1777, "a job's image fills volumes too, with their modes")
        check("/root" not in str(c.get("/v1/jobs/shop.job")["labels"]), "but not with nocopy")


def count_reads(paths, action):
    """How often any process opens and reads each file during action()."""
    in_access, in_close_nowrite = 0x1, 0x10  # the kernel merges reads, unless a close separates them
    libc = ctypes.CDLL(None)
    with open(libc.inotify_init1(os.O_NONBLOCK), "rb", buffering=0) as queue:
        watches = [libc.inotify_add_watch(queue.fileno(), bytes(path), in_access | in_close_nowrite) for path in paths]
        check(min(watches) > 0, "inotify watches the files", watches)
        action()
        events = [event[:2] for event in struct.iter_unpack("iIII", queue.read(65536) or b"")]
    return [events.count((watch, in_access)) for watch in watches]


def an_unchanged_file_is_read_once_and_no_timestamp_hides_a_change():
    with Cluster() as c:
        def apply():
            muster(c, "apply", "-f", c.dir / "compose.yaml", "--name=shop", "--network=private")

        web = {"image": "busybox", "scale": 0, "network_mode": "none", "volumes": ["./site:/site"]}
        site, files = c.dir / "site", {name: name for name in ("a/b/page", "a/page", "ab/page", "page")}
        put(c.dir, {"compose.yaml": json.dumps({"services": {"web": web}})})
        put(site, files)
        apply()
        volume = directory(c, "dir-")
        reads = count_reads([site / "a/page", volume / "a/page"], apply)
        check(reads == [1, 0], "the CLI reads the file once, and the agent never", reads)
        for name in files:
            before = (site / name).stat()
            put(site, {name: name.upper()})
            os.utime(site / name, ns=(before.st_atime_ns, before.st_mtime_ns))
        apply()
        check(all((volume / name).read_text() == name.upper() for name in files), "a change with the same size and time arrives", texts(volume))


if __name__ == "__main__":
    cluster.main(a_copy_keeps_everything_and_stays_in_the_volume, files_need_the_right_to_change_the_app,
                 *cluster.if_docker(apply_brings_a_folder_and_keeps_the_changes_of_the_service),
                 *cluster.if_docker(an_unchanged_file_is_read_once_and_no_timestamp_hides_a_change),
                 *cluster.if_docker(an_empty_volume_gets_the_files_of_the_image))
