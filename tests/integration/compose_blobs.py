"""Large read-only mounts of Compose projects travel as blobs. Run under with-dockerd.
ha_images.py has the loss of a master, and lost_cluster.py the backup."""
import json
import os
import random
import shutil
import subprocess
from unittest import mock

import access
import cluster
import people_kit
from cluster import check, wait
from compose_mounts import Shop, files, ignore
from compose_volumes import project, wish
from differential_kit import Project, one_host
from ha_images import Files, Image, expect, file_order, order
from volume_files import count_reads, put

NEW = os.path.abspath(cluster.MUSTER)
LARGE = "x" * 600_000
KEY = "-----BEGIN PRIVATE KEY-----\n" + "hidden" * 11 + "\n"
SITE = ["./site:/site:ro"]
NO_STORE = {"/muster/images": None}


def having(field, app):
    return {path for path, entry in files(app).items() if field in entry}


def only_a_writer_makes_a_volume():
    with project() as p:
        put(p.folder, {"site/big": LARGE, "shared/big": LARGE, "one": LARGE, **{f"many/{i}": "1" for i in range(300)}})
        mounts = [*SITE, "./one:/one:ro", "./many:/many:ro"]
        file = dict(web={"volumes": mounts, "depends_on": {"job": {"condition": "service_completed_successfully"}}}, job=mounts,
                    each={"volumes": mounts, "deploy": {"mode": "global"}}, reader=["./shared:/s:ro"], writer=["./shared:/s"])
        p.release(**file)
        for task in p.apps["web"], p.apps["each"], p.jobs[0].get("job", p.jobs[0])["run"]:
            check(having("blob", task) == {"/site", "/one", "/many"} and "borrows" not in task, "each mount is a blob", task)
        check(p.place("reader", "/s") == p.place("writer", "/s") is not None, "a reader shares the writer's volume", p.apps)
        (p.folder / "one").unlink()
        p.refuses("missing or empty", **file)


def each_checkout_gives_the_same_digest():
    with project() as p:
        content = {"site/big": LARGE, "site/sub/a": "1", "site/b": "2"}
        put(p.folder, content)
        ignore(p.folder, "nothing")
        p.release(web=SITE)
        for umask, user in (0o002, 1234), (0o022, 0):
            shutil.rmtree(p.folder)
            p.folder = p.folder.with_name(f"clone{umask}")
            put(p.folder, dict(reversed(content.items())))
            for path in p.folder, *p.folder.rglob("*"):
                path.chmod((0o777 if path.is_dir() else 0o666) & ~umask)
                os.chown(path, user, user)
                os.utime(path, (umask, umask))
            check(p.run("diff", web=SITE) == 0, "another user, umask, place and time change nothing", p.sent, p.apps)
        path = p.folder / "site/b"
        for change in lambda: path.write_text("3"), lambda: path.chmod(0o700), lambda: os.chown(path, 999, 999), path.unlink:
            change()
            check(p.run("diff", web=SITE) == 7, "the content, an executable bit and a chosen owner count")
            p.release(web=SITE)


def a_deployed_blob_is_read_once_and_no_change_is_missed():
    with project() as p:
        put(p.folder, {"site/big": LARGE, "site/page": "1", "index": "1"})
        page = p.folder / "site/page"

        def change(text):
            before = page.stat()
            page.write_text(text)
            os.utime(page, ns=(before.st_atime_ns, before.st_mtime_ns))
        p.release(web=SITE)
        reads = count_reads([page], lambda: check(p.run("diff", web=SITE) == 0, "nothing has changed", p.said))
        check(reads == [1], "the CLI reads the file once", reads)
        change("2")
        check(p.run("diff", web=SITE) == 7, "a change with the same size and time counts", p.said)
        os.link(page, p.folder / "link")
        os.chown(page, 999, 999)
        p.refuses("'page': it is a hard link", web=SITE)
        (p.folder / "link").unlink()
        labels = []
        for text in "34":
            change(text)
            p.run("diff", web=SITE, writer=[".:/all"])
            labels.append(p.sent["web"]["labels"])
        check("borrows" in p.sent["web"] and labels[0] != labels[1], "a blob that moves into a volume gets the hash of its files", p.sent)


def key_files_stay_secrets():
    with project() as p:
        put(p.folder, {"site/index": "1", "site/vendor/auth": "hidden"})
        ignore(p.folder, "local\nvendor")
        p.release(web=SITE)
        put(p.folder, {"site/pem": KEY[:40], "site/.env": "hidden", "site/closed": "hidden", "site/sub/local": "hidden",
                       "site/parser.js": '"-----BEGIN PRIVATE KEY-----",' + "f(); " * 100_000, **{f"site/vendor/{i}/a": "1" for i in range(300)}})
        (p.folder / "site/closed").chmod(0o600)
        said = p.release(web=SITE)
        check(having("secret", p.apps["web"]) == {f"/site/{name}" for name in ("pem", ".env", "closed", "sub/local", "vendor/auth")}, "the secrets", p.apps)
        check("(300 in all)" in said and "hidden" not in json.dumps(p.apps), "a large ignored tree is packed, with a warning", said)
        p.put("site/dump", " " * ((2 << 20) - 20) + KEY)
        p.refuses("site/dump' is a key file", web=SITE)


def password_files_stay_out_of_a_blob():
    with project() as p:
        names = "credentials.json", ".env.production", "settings", "of-profile"
        put(p.folder, {"site/big": LARGE, "site/.env.example": "A=", **{f"site/{name}": "A=1" for name in names}, **{f"site/{i}.pyc": "1" for i in range(70)}})
        ignore(p.folder, "*.pyc\n*.json")
        for umask in 0o022, 0o027:
            set_umask(p.folder / "site", umask)
            (p.folder / "site/credentials.json").chmod(0o600)
            p.apps = {}
            p.release(web={"volumes": SITE, "env_file": "site/settings"}, off={"profiles": ["off"], "env_file": [{"path": "site/of-profile"}]})
            check(having("secret", p.apps["web"]) == {f"/site/{name}" for name in names}, "the secrets", p.apps)
        p.put("small/.env.production", "A=1")
        p.release(web=["./small:/small:ro"])
        check(not having("secret", p.apps["web"]), "a small copy keeps the form that 0.4.0 gives it", p.apps)


def set_umask(top, umask):
    for path in top, *top.rglob("*"):
        path.chmod((0o777 if path.is_dir() else 0o666) & ~umask)


def a_strict_umask_makes_no_secrets():
    with project() as p:
        put(p.folder, {"site/big": LARGE, **{f"site/{i}": "1" for i in range(20)}})
        p.release(web=SITE)
        set_umask(p.folder / "site", 0o027)
        check(p.run("diff", web=SITE) == 0, "a private directory in an open one changes nothing", p.sent)
        set_umask(p.folder, 0o077)
        (p.folder / "site/1").chmod(0o644)
        check(p.run("diff", web=SITE) == 0, "nor does one open file in a private checkout", p.sent)
        set_umask(p.folder, 0o022)
        (p.folder / "site/1").chmod(0o600)
        check(p.run("diff", web=SITE) == 7 and having("secret", p.sent["web"]) == {"/site/1"}, "a single private file is a secret", p.sent)
        ignore(p.folder, "nothing")
        subprocess.run(["git", "add", "site"], cwd=p.folder, check=True)
        check(p.run("diff", web=SITE) == 0, "unless git tracks it", p.sent)


def private_paths_stay_private():
    """The previous release has opened them. The mock stores what the CLI of this release sends for an open checkout, which is the same."""
    with project() as p:
        put(p.folder, {"site/big": LARGE, "site/admin/page": "1"})
        for path in p.folder, *p.folder.rglob("*"):
            os.chown(path, 1234, 1234)
        p.release(web=SITE)
        opened = files(p.apps["web"])
        (p.folder / "site/admin").chmod(0o700)
        check(p.run("diff", web=SITE) == 0 and "until the service next changes" in p.said, "an unchanged service keeps its copy", p.said)
        changed = {"volumes": SITE, "environment": {"A": "1"}}
        p.refuses("may lock the service out", "apply", web=changed)
        (p.folder / "site/big").write_text(LARGE + "x")
        p.refuses("may lock the service out", "apply", web=SITE)
        (p.folder / "site/big").write_text(LARGE)
        owner = {"volumes": SITE, "user": "1234:1234"}
        check("lock the service out" not in p.release(web=owner) and files(p.apps["web"]) != opened, "the files' owner cannot be locked out", p.said)
        check("lock the service out" not in p.release(web=changed), "the guard applies only once", p.said)
        (p.folder / "site").chmod(0o700)
        p.refuses("may lock the service out", "apply", web=changed)
        (p.folder / "site").chmod(0o755)
        (p.folder / "site/admin").chmod(0o755)
        p.release(web=changed)
        check(files(p.apps["web"]) == opened, "a path that is opened again changes the mount at once", p.apps)


def suspects_fit_into_the_definition():
    with project() as p:
        for name in "abcde":
            put(p.folder / name, {"big": LARGE, **{f"{i}/a.pyc": "1" for i in range(60)}})
        put(p.folder / "z", {str(i): "1" for i in range(100)})
        ignore(p.folder, "*.pyc")
        said = p.release(web=["./b:/again:ro", *(f"./{name}:/{name}:ro" for name in "abcdez")])
        counts = [len(having(field, p.apps["web"])) for field in ("text", "secret", "blob")]
        check(counts == [100, 124, 6] and "do not fit into secrets" in said, "the suspects get what the copies leave", counts, said)


def a_fresh_clone_removes_no_ignored_files():
    for index in "small", LARGE:
        with project() as p:
            put(p.folder, {"site/lib/index": index, "site/lib/vendor/a/big": LARGE})
            ignore(p.folder, "vendor")
            p.release(web=SITE)
            shutil.rmtree(p.folder / ".git")
            check(p.run("diff", web=SITE) == 0 and "missing" not in p.said, "the same files without git change nothing", p.said)
            shutil.rmtree(p.folder / "site/lib/vendor")
            check(p.run("apply", web=SITE) == 5 and "site/lib/vendor is missing" in p.said, "the deploy stops", p.said)
            check("missing" not in p.release("diff --new-origin", web=SITE), "the flag accepts the removal", p.said)


def only_a_missing_ignored_path_stops_a_deploy():
    for pattern, name, removed, stops in [("vendor/", "vendor/a", "vendor", True), ("*.key", "ssl/a.key", "ssl", True), ("site/keys/*", "keys/a", "keys/a", True),
                                          ("other", "a.key", "a.key", False), ("dist", "dist/1a2b.js", "dist/1a2b.js", False),
                                          ("site", "old.js", "old.js", False), ("__pycache__", "__pycache__/a.pyc", "__pycache__", False)]:
        for index in "small", LARGE:
            with project() as p:
                put(p.folder, {"site/index": index, f"site/{name}": "text"})
                ignore(p.folder, pattern)
                p.release(web=SITE)
                subprocess.run(["rm", "-r", p.folder / "site" / removed], check=True)
                check(p.run("diff", web=SITE) == 7 and (f"site/{removed} is missing" in p.said) == stops, f"{pattern}: stops is {stops}", p.said)


def a_removed_mount_blocks_nothing():
    for answers in {}, NO_STORE:
        with project() as p:
            put(p.folder, {"site/index": "1", "site/sub/big": LARGE})
            p.answers = answers
            p.release(web=["./site/sub:/sub:ro"])
            p.answers = {}
            shutil.rmtree(p.folder / "site/sub")
            p.release(web=SITE)
            check("borrows" not in p.apps["web"], "the directory around it is a copy", p.apps)


def the_limit_names_the_way_forward():
    with project() as p:
        p.put("site/big")
        os.truncate(p.folder / "site/big", 1 << 40)
        p.refuses("put it into the image, or allow more there with {size: 5g}", web=SITE)
        p.refuses("1024 MiB to send. Put the files into the image", each={"volumes": SITE, "deploy": {"mode": "global"}})
        if cluster.if_long(True):
            os.truncate(p.folder / "site/big", (1 << 30) + 1)
            check("at most 1 GiB" in p.release(web=wish(SITE, {"/site": {"size": "2g"}})), "a size asks for a volume")
            p.put("site/new")
            check(p.run("diff", web=SITE) == 7 and "stays in a volume" in p.said, "a deployed directory gets its changes", p.said)


def a_volume_is_left_when_its_files_change():
    for mount, path in ("./site:/m:ro", "site/big"), ("./one:/m:ro", "one"):
        with project() as p:
            p.put(path, LARGE)
            p.answers = NO_STORE
            check("no image store" in p.release(web=[mount]) and p.place("web", "/m"), "without a store, the mount needs a volume", p.apps)
            p.put(path, LARGE + "2")
            check("stays in a volume" in p.release(web=[mount]), "also for changed files")
            before, p.answers = dict(p.apps), {}
            p.release(web=[mount])
            check(p.apps == before, "the same files change nothing", p.apps)
            check(p.said.count("To free them, change a file") == 1, "diff names the way forward", p.said)
            for text, blobs in (LARGE + "3", {"/m"}), (LARGE, {"/m"}), ("small", set()):
                p.put(path, text)
                p.release(web=[mount])
                check(having("blob", p.apps["web"]) == blobs and "borrows" not in p.apps["web"], "the service is free, and stays so", p.apps)
    with project() as p:
        p.put("site/big", LARGE)
        p.release(web=["./site:/site"])
        p.put("site/new")
        p.release(web=SITE)
        check(p.place("web", "/site"), "a volume that a service has written to stays", p.apps)


def a_deployer_uses_only_its_own_blobs():
    with access.files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret") as f, access.signed_in("ops", "ops-secret"):
        c = Shop()
        c.processes[0].args += [f"--credentials={f['users']}", *people_kit.CLOSED]
        c.hosts["old"].args.append(f"--credential=file://{f['agent']}")
        with c:
            people_kit.wait_loaded(c.api)
            put(c.dir / "shop", {"site/big": LARGE})
            with mock.patch.dict(os.environ, MUSTER_TOKEN=people_kit.token(c.api, "shop", "deployer", apps="/shop")):
                c.apply(SITE)
            app = c.get("/v2/apps/shop/web?embed=app.muster")["app"]
            name, blog = files(app)["/site"]["blob"], people_kit.bearer(people_kit.token(c.api, "blog", "deployer", apps="/blog"))

            def ask(method, path, body=None):
                return cluster.request(c.api, method, path, body, blog)
            own = Files("blog/web", file_order("root", b"1")).push(ask).name
            for blob, status in (name, 403), (name.replace("shop", "blog"), 422), (own, 201):
                entries = [{"path": "/site", "blob": blob}]
                container = {"type": "DOCKER", "docker": {"image": "busybox"}}
                expect(ask("POST", "/v2/apps", {"id": "/blog/web", "instances": 0, "container": container, "networks": [{"mode": "container/bridge"}], "files": entries}), status)
                run = {"cmd": "true", "cpus": 0.1, "mem": 32, "disk": 0, "docker": {"image": "busybox"}, "networks": [{"mode": "container/bridge"}], "files": entries}
                expect(ask("POST", "/v1/jobs", {"id": "blog.job", "run": run}), status)
            expect(ask("POST", "/muster/images", {"repository": "blog/web", "manifest": name.split("@")[1]}), 409)
            expect(cluster.request(c.port, "GET", f"/muster/images/agents/blobs/{name[-64:]}?offset=0", None, blog), 403)


def a_bad_blob_starts_no_task():
    with cluster.Cluster(docker="") as c:
        outside = c.dir / "outside"
        outside.mkdir()
        lost = Files("lost", file_order("root", b"lost"))
        cases = {Files("through", order("l", "root/l", outside) + file_order("root/l/x", b"1")): "a link or a file is in a directory's place",
                 Files("link", order("l", "root", outside)): "neither a directory nor a file",
                 Files("dots", file_order("../../../outside/x", b"1")): "outside/x'",
                 Files("cut", file_order("root", b"1")[:-3]): "malformed",
                 Files("other", order("d", "root") + order("L", "root")): "'root'",
                 Image("image", b"1", has_shell=False): "names a container image",
                 lost: "no master has them"}
        wait(lambda: c.ask("GET", "/muster/images")[0] == 200, "the image store is loaded")
        for bad in {"blob": "busybox"}, {"blob": "localhost:5052/a:1"}, {"mode": "0755"}, {"path": "relative"}, {"text": ""}:
            expect(c.ask("POST", "/v2/apps", {"id": "a", "cmd": "true", "files": [{"path": "/mnt", "blob": lost.name, **bad}]}), 422, "/files(0)")
        for blob in cases:
            c.accepted("POST", "/v2/apps", {"id": blob.push(c.ask).repository, "cmd": f"touch {outside}/ran", "cpus": 0.01, "mem": 32, "backoffSeconds": 300,
                                            "instances": int(blob is not lost), "files": [{"path": "/mnt", "blob": blob.name}]})
        (c.dir / "work/pushed_images" / lost.name[-64:]).unlink()
        c.accepted("PATCH", "/v2/apps/lost?force=true", {"instances": 1})
        for blob, reason in cases.items():
            failure = wait(lambda: c.app(blob.repository).get("lastTaskFailure"), f"{blob.repository} fails")
            check("the files of /mnt" in failure["message"] and reason in failure["message"], reason, failure)
        check(not list(outside.iterdir()) and not list(c.dir.glob("work/unpacked_files/" + "?" * 64)), "nothing has run, and no tree is complete")


NESTED = """
services:
  web: &web
    image: probe
    command: ready web
    deploy: {update_config: {monitor: 0s}}
    volumes: ["${OUT}:/out", "./site:/site:ro", "./one:/one:ro", "./small:/site/small:ro", "./one:/site/small/one:ro"]
    tmpfs: [/site/tmp, /site/current/cache]
  each: {<<: *web, deploy: {mode: global, update_config: {monitor: 0s}}, profiles: [all]}
secrets: {word: {file: site/word}}
"""


def muster(p, *words):
    check(p.command(p.muster, *words) == 0, f"{words} works", p.said)
    return p.said


def inside(p, script, service="web"):
    return muster(p, "compose", "exec", "-T", service, "sh", "-ec", script).split()


def releases_and_rollbacks_bring_their_files():
    c = one_host()
    (c.dir / "key").write_text(os.urandom(32).hex())
    (c.dir / "key").chmod(0o600)
    c.processes[0].args += [f"--secrets_key={c.dir}/key", "--images_keep=1days"]

    def restart(keep):
        """Upload only with a long time, because a slow upload would expire."""
        c.processes[0].args[-1] = f"--images_keep={keep}"
        c.processes[0].kill()
        c.processes[0].start()
        c.wait_ready()
        wait(lambda: c.ask("GET", "/muster/images")[0] == 200, "the image store is loaded")

    def trees():
        return sorted(path.name for path in c.dir.glob("work/unpacked_files/*") if "@" not in path.name)
    with c, Project("shop", c) as p:
        video = random.Random(1).randbytes(13 << 20)
        for name, content in {"compose.yaml": NESTED, "site/a/video": video, "site/index": "1\n", "site/empty": "", "site/pem": KEY, "site/word": "hidden\n",
                              "one": LARGE, "small/a": "small\n"}.items():
            p.write(name, content)
        p.write("site/run", "#!/bin/sh\necho ran", 0o755)
        p.write("site/closed/a", "1\n")
        os.chmod(p.dir / "site/closed", 0o700)
        (p.dir / "site/link").symlink_to("index")
        (p.dir / "site/current").symlink_to("a")
        check(p.command(NEW, "diff", "-f", "compose.yaml", "--network=private") == 7 and not list(c.dir.glob("work/pushed_images/*")), "diff uploads nothing", p.said)
        muster(p, "compose", "--profile=all", "config", "-q")
        p.up()
        seen = inside(p, "cd /site; cat link empty word small/a; ./run; cmp /one small/one; touch tmp/a a/cache/a; cp a/video /out; touch new 2>/dev/null || echo refused")
        check(seen == ["1", "hidden", "small", "ran", "refused"] and (p.out / "video").read_bytes() == video, "the task has all files", seen)
        seen = muster(p, "compose", "exec", "-T", "-u", "1000", "web", "sh", "-c", "stat -c %u:%a /site/closed; cat /site/index /site/closed/a 2>/dev/null; true").split()
        check(seen == ["0:700", "1"], "another user in the container reads no private directory", seen)
        stored = [path for name in ("pushed_images", "unpacked_files") for path in (c.dir / "work" / name).rglob("*") if path.is_file()]
        check(stored and not any(b"hidden" in path.read_bytes() for path in stored), "no blob and no tree has a key")
        if not cluster.if_long(True):
            return
        first, layers = trees(), set(c.dir.glob("work/pushed_images/*"))

        p.write("site/index", "2\n")
        (p.dir / "site/pem").unlink()
        ignore(p.dir, "")  # Without git, the key could be missing by accident.
        p.up()
        check(sum(path.stat().st_size for path in set(c.dir.glob("work/pushed_images/" + "?" * 64)) - layers) < 9 << 20, "unchanged layers are stored once")
        unused = Files("shop/web", file_order("root", b"1")).push(c.ask)
        restart("1secs")
        wait(lambda: unused.name not in str(c.get("/muster/images")) and len(trees()) == 2, "the unused blob and the old tree are removed")
        check(inside(p, "cat /site/index; test ! -e /site/pem") == ["2"], "the running task keeps its files", p.said)
        gone, = set(first) - set(trees())
        put(c.dir, {f"work/unpacked_files/{gone}.part/root/leftover": "of a crash"})
        muster(p, "app", "rollback", "shop/web")
        check(inside(p, "cat /site/index; test -s /site/pem; test ! -e /site/leftover") == ["1"], "a rollback has the old files", p.said)
        restart("1days")
        p.write("site/index", "third\n")
        check("third" in muster(p, "compose", "run", "--rm", "-T", "web", "cat", "/site/index"), "a one-off run uploads its files", p.said)
        p.up("--profile=all")
        check(inside(p, "cat /site/index", "each") == ["third"], "a global service has them", p.said)
        muster(p, "compose", "--profile=all", "down")
        restart("1secs")
        wait(lambda: not list(c.dir.glob("work/unpacked_files/*")), "the agent removes everything")


if __name__ == "__main__":
    os.umask(0o022)
    os.environ["MUSTER_IMAGES_DISK_RESERVE"] = "1MB"
    cluster.main(only_a_writer_makes_a_volume, each_checkout_gives_the_same_digest, the_limit_names_the_way_forward,
                 a_deployed_blob_is_read_once_and_no_change_is_missed, only_a_missing_ignored_path_stops_a_deploy,
                 password_files_stay_out_of_a_blob, a_strict_umask_makes_no_secrets, private_paths_stay_private,
                 a_deployer_uses_only_its_own_blobs, releases_and_rollbacks_bring_their_files,
                 *cluster.if_long(a_volume_is_left_when_its_files_change, suspects_fit_into_the_definition, a_fresh_clone_removes_no_ignored_files,
                                  key_files_stay_secrets, a_removed_mount_blocks_nothing, a_bad_blob_starts_no_task))
