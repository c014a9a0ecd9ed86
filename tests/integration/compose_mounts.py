"""What a Compose project's mounts send, keep and share. tests/differential/mounts looks at them from inside. Run under with-dockerd."""
import json
import os
import shutil
import subprocess
from unittest import mock

import access
import cluster
import people_kit
from cluster import check, wait
from compose_volumes import project, wish
from volume_files import put
from volume_moves import Hosts

KEY = "-----BEGIN PRIVATE KEY-----\nhidden\n"


def files(app):
    return {f["path"]: f for f in app.get("files", [])}


def ignore(folder, patterns):
    put(folder, {".gitignore": patterns})
    subprocess.run(["git", "init", "-q", folder], check=True)


def keys_are_secrets_and_small_mounts_tie_no_host():
    with project() as p:
        put(p.folder, {"c/plain": "1", "c/pem": KEY, "c/.env": "hidden", "c/closed": "hidden", "c/local": "hidden", "one": KEY})
        (p.folder / "c/closed").chmod(0o4600)
        ignore(p.folder, "local")
        file = dict(a=["./c:/c:ro", "./one:/one:ro", "./none:/none:ro"], each={"volumes": ["./c:/c:ro"], "deploy": {"mode": "global"}})
        check("loses the bits setuid" in p.release(**file) and files(p.apps["a"])["/c/closed"]["mode"] == "0600", "no file is setuid", p.said)
        check("hidden" not in json.dumps(p.apps) and not p.homes() and all("secret" in files(app)["/c/local"] for app in p.apps.values()), "the definitions", p.apps)
        (p.folder / "c/plain").chmod(0o664)
        check(p.run("diff", **file) == 0, "another umask restarts nothing", p.said)
        (p.folder / "c/plain").chmod(0o666)
        check(p.run("diff", **file) == 7, "a chosen mode does")
        (p.folder / "c/local").unlink()
        check("c/local is missing" in p.release(**file), "a checkout without the ignored file is named")
        os.truncate(p.folder / "one", (1 << 30) + 1)
        p.refuses("allow more there with {size: 5g}", a=["./one:/one:ro"])


def a_writable_text_gets_a_volume_if_it_can():
    with project() as p:
        p.put("text")
        p.put(".env", "hidden")
        p.run("diff", a={"volumes": ["./text:/text:rwz", "./.env:/.env"], "deploy": {"replicas": 2, "placement": {"max_replicas_per_node": 1}}})
        check(not p.homes() and "secret" in files(p.sent["a"])["/.env"] and "not a volume option" not in p.said, "replicas on several hosts get a copy", p.sent, p.said)
        p.release(a=["./text:/text"])
        check(p.place("a", "/text") and "upgradeStrategy" not in p.apps["a"], "a writable text leaves releases without a gap", p.apps)
        check("stays in its volume" in p.release(a=["./text:/text:ro"]) and "borrows" not in p.apps["a"], ":ro frees the service", p.apps)


def a_correction_runs_no_one_off_service():
    def send():
        p.run("diff", job=["./key:/key:ro"], web={"depends_on": {"job": {"condition": "service_completed_successfully"}}})
        return p.jobs[0].get("job", p.jobs[0])
    with project() as p:
        put(p.folder, {"key": KEY})
        p.answers["/muster/secrets"] = {"key": ""}
        p.answers = {"/muster/jobs/shop.job": {"definition": send()}}
        for member, is_secret in ("run.mem", False), ("run.args", True):
            p.answers["/muster/jobs"] = {"jobs": [{"id": "shop.job", "action": "update", "changes": [{"member": member}]}]}
            check(("secret" in files(send()["run"])["/key"]) == is_secret, f"the job's key after a change of {member}", p.jobs, p.said)


def only_stated_replicas_of_a_new_service_share():
    with project() as p:
        p.release(old=[])
        p.release(new={"volumes": ["v:/v", "./data:/data", "/own"], "scale": 2}, old={"volumes": ["w:/w"], "scale": 2},
                  apart=wish(["./apart:/d"], {"/d": {"shared": False}}, scale=2),
                  spread={"volumes": ["./spread:/d"], "deploy": {"replicas": 2, "placement": {"max_replicas_per_node": 1}}})
        owners = [p.place(*at)[0] for at in (("new", "/v"), ("new", "/data"), ("new", "/own"), ("old", "/w"), ("apart", "/d"), ("spread", "/d"))]
        check(owners == ["volumes", "volumes", "new", "old", "apart", "spread"], "the apps with the data", owners)
        p.refuses("cannot be separated", new=wish(["v:/v"], {"/v": {"shared": False}}, scale=2))


def a_dump_may_lie_beside_a_placeholder():
    with project() as p:
        put(p.folder, {"backups/.gitkeep": ""})
        db = {"volumes": ["./backups:/backups"], "x-muster": {"backup": {"to": "offsite", "method": "command", "cmd": "dump", "path": "/backups/all.sql"}}}
        p.release(db=db)
        check(p.place("db", "/backups")[0] == "db" and p.run("diff", db=db) == 0, "the service owns the volume, and the next deploy changes nothing", p.apps, p.said)


class Shop(Hosts):
    def __init__(self):
        super().__init__(docker=None)
        (self.dir / "key").write_text(os.urandom(32).hex())
        (self.dir / "key").chmod(0o600)
        self.processes[0].args.append(f"--secrets_key={self.dir}/key")

    def apply(self, volumes, mounts=None, verb="apply", code=0, **more):
        put(self.dir, {"shop/compose.yaml": json.dumps({"services": {"web": wish(volumes, mounts or {}, **{"image": "busybox", "scale": 0, "network_mode": "none", **more})}})})
        return self.run(verb, "-f", self.dir / "shop/compose.yaml", "--network=private", *["--force", "--allow-unknown-image"] * (verb == "apply"), code=code)

    def volume(self, name):
        row = next(r for r in self.get("/muster/volumes")["volumes"] if r["path"].startswith(name) and r["state"] not in ("kept", "restoring"))
        return wait(lambda: cluster.paths(self.dir, f"{row['host']}/volumes/roles/*/{row['id']}"), "the volume exists")[0]

    def content(self, name):
        top = self.volume(name)
        return {str(p.relative_to(top)): p.read_text() for p in top.rglob("*") if p.is_file()}


def ignored_files_of_a_writable_mount_travel_only_on_request():
    with Shop() as c:
        put(c.dir / "shop", {"site/index": "1", "site/z": "1", "site/var/lib/a": "1", "site/var/local.db": "1", "one.db": "laptop\0"})
        ignore(c.dir / "shop", "var\n*.db")
        subprocess.run(["git", "add", "site"], cwd=c.dir / "shop", check=True)
        volumes = ["./site:/site", "./one.db:/one"]
        said = c.apply(volumes, {"/one": "both"})
        check(all(words in said for words in ("not sent: var", "{/site: {sendIgnored: [PATH, ...]}}", "'./one.db' is not sent")), "the files and the setting", said)
        check((c.content("dir-"), c.content("file-")) == ({"index": "1", "z": "1"}, {"one.db": ""}), "the volumes have nothing else", c.content("dir-"), c.content("file-"))
        c.apply(volumes, {"/one": "both"}, verb="diff")
        (c.dir / "shop/site/index").chmod(0o600)
        c.apply(volumes, {"/site": {"sendIgnored": ["var/lib"]}, "/one": {"sendIgnored": True}})
        check((c.content("dir-"), c.content("file-")) == ({"index": "1", "z": "1", "var/lib/a": "1"}, {"one.db": "laptop\0"}), "the named ones travel", c.content("dir-"))
        check((c.volume("dir-") / "index").stat().st_mode & 0o777 == 0o600, "a new mode travels")
        put(c.volume("file-"), {"one.db": "orders"})
        put(c.dir / "shop", {"one.db": "again\0"})
        c.apply(volumes, {"/one": {"sendIgnored": True}}, code=5)
        record = next(p for p in cluster.paths(c.dir, "old/volumes/sent/*/*/.muster-sent") if p.parent.name == c.volume("dir-").name).read_bytes()
        check(sorted(line.split()[0] for line in record.split(b"\0")[:-1:3]) == [b"d+", b"d+", b"f", b"f", b"f+"], "the manifest marks what git does not track", record)
        c.apply(volumes)
        check(c.content("file-") == {"one.db": "orders"} and "var/lib/a" in c.content("dir-"), "the service's data stays, and so does a path that is no longer listed")


def no_scaling_starts_a_second_writer():
    def status(count, query=""):
        return c.ask("PATCH", f"/v2/apps/shop/web{query}", {"instances": count})[0]
    with Shop() as c:
        put(c.dir / "shop", {"site/index": "1", "one": "1"})
        volumes = ["./site:/site", "./one:/one"]
        for volume, more in (f"{c.dir}/host:/host", {}), (volumes[0], {"deploy": {"update_config": {"order": "start-first"}}}), (volumes[1], {}):
            c.apply([volume], **more)
            check(status(2) == 422, "the API refuses", volume)
        check("second instance" in c.run("app", "scale", "shop/web", "2", "--detach", code=1), "the command says why")
        check([status(2, "?force=true"), status(0, "?force=true")] == [200, 200], "force asks for it")
        c.wait_quiet()
        check([status(2), status(0, "?force=true")] == [200, 200], "a service may return to several instances")
        c.wait_quiet()
        c.accepted("DELETE", "/v2/apps/shop/web")
        c.wait_quiet()
        c.apply(volumes, dict.fromkeys(("/site", "/one"), {"shared": True}))
        c.run("app", "scale", "shop/web", "2", "--detach")


def an_old_instance_keeps_its_single_file():
    """An open file stands for the mount of a running container."""
    with Shop() as c:
        def release(text):
            put(c.dir / "shop", dict.fromkeys(("one", "site/inner", "site/run.sh"), text))
            c.apply(["./one:/one", "./site:/site", "./site/inner:/inner", "./site/run.sh:/run.sh"])

        def seen():
            return [os.pread(f.fileno(), 99, 0) for f in (one, inner, script)]
        release("first")
        with open(c.volume("file-") / "one") as one, open(c.volume("dir-") / "inner") as inner, open(c.volume("dir-") / "run.sh") as script:
            release("2")
            check(seen() == [b"2", b"2", b"first"], "it sees the new version, except of a script", seen())
            c.run("app", "rollback", "shop/web")
            check(seen() == [b"first"] * 3, "and the old one after a rollback", seen())
            with open(f"/proc/self/fd/{one.fileno()}", "a") as late:
                late.write(" and late")
        check(c.content("file-") == {"one": "first and late"}, "its late write is in the volume", c.content("file-"))


def an_administrator_locks_no_pipeline_out():
    def apply(token, *volumes, **more):
        with mock.patch.dict(os.environ, MUSTER_TOKEN=token):
            return c.apply(["./site:/site", "./keys:/keys:ro", *volumes], **more)
    with access.files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret") as f, access.signed_in("ops", "ops-secret"):
        c = Shop()
        c.processes[0].args += [f"--credentials={f['users']}", *people_kit.CLOSED]
        c.hosts["old"].args.append(f"--credential=file://{f['agent']}")
        with c:
            people_kit.wait_loaded(c.api)
            put(c.dir / "shop", {"site/key": KEY, "keys/key": KEY, "early": "1", "late": "1"})
            admin = people_kit.user(c.api, "ann", "admin")["Authorization"].split()[1]
            said = apply(admin, "./early:/text")
            ci = people_kit.token(c.api, "ci", "deployer", apps="/shop")
            put(c.dir / "shop", {"early": "2"})
            apply(ci, "./early:/text")
            check(c.content("file-") == {"early": "2"}, "a later pipeline releases a writable file", c.content("file-"))
            volumes = "./early:/text:ro", "./late:/late:ro"
            put(c.dir / "shop", {"site/key": KEY + "2", "keys/key": KEY + "2", "late": "2"})
            said += apply(ci, *volumes, verb="diff", code=7) + apply(ci, *volumes)
            app = c.get("/v2/apps/shop/web?embed=app.muster")["app"]
            check(files(app)["/late"]["text"] == "2" and c.content("dir-") == {"key": KEY + "2"}, "the pipeline releases", app)
            check("PRIVATE KEY" not in said + json.dumps(app), "no key is shown", said, app)
            with mock.patch.dict(os.environ, MUSTER_TOKEN=people_kit.token(c.api, "guest", "viewer", apps="/shop")):
                check("may not" in c.run("volume", "copy", "shop/volumes:dir-site-b9a7ef4d/key", c.dir / "got", code=1), "a viewer gets no key from a volume")


def the_record_follows_its_volume():
    with Shop() as c:
        def release(text):
            """Without its record, `apply` would take the old index for the service's."""
            put(c.dir, {"shop/site/index": text})
            c.apply(["./site:/site"])
            check(c.content("dir-") == {"index": text}, f"the volume has only the project's file {text}", c.content("dir-"))

        release("at first")
        aside = cluster.paths(c.dir, "old/volumes/sent/*/*/.muster-sent")[0]
        shutil.copy(aside, c.volume("dir-"))
        aside.write_text("outdated")
        release("after an older agent")
        c.join()
        wait(lambda: "no place" not in c.run("volume", "move", "shop/volumes", code=None), "the new agent has found its engine")
        check(c.volume("dir-").is_relative_to(c.dir / "new"), "the volume has moved")
        release("after a move")
        wait(lambda: cluster.paths(c.dir, "old/kept/**/.muster-sent") and not aside.parent.exists(), "the kept volume has its record")
        if cluster.if_long(True):
            (c.dir / "safe").mkdir()
            c.run("backup", "target", "add", "safe", c.dir / "safe")
            for words in ("backup", "shop/volumes"), ("restore", "shop/volumes", "--backup=latest"):
                c.accepted("PUT", "/v2/apps/shop/volumes", {"backup": {"to": "safe"}})
                c.wait_quiet()
                c.run("volume", *words)
                release(f"after a {words[0]}")
        put(c.dir, {"other/file": ""})
        c.run("volume", "copy", "--replace", c.dir / "other", "shop/volumes:dir-site-b9a7ef4d")
        check("+ index" in c.apply(["./site:/site"], verb="diff", code=7), "replaced content has no record")


def no_entry_of_files_leads_to_the_host():
    folder, link = {"path": "/d", "folder": True}, {"path": "/d/l", "link": "/etc"}
    with cluster.Cluster(docker="") as c:
        def status(*entries):
            return c.ask("PUT", "/v2/apps/a?force=true", {"cmd": "true", "instances": 0, "files": entries})[0]
        for bad in ([link], [folder, link, {"path": "/d/l/x", "text": ""}], [folder, {**link, "path": "/d"}], [{**folder, "path": "d"}], [{**folder, "mode": "2755"}],
                    [{"path": "a", "text": "", "owner": "0:0"}], *([{**folder, "owner": owner}] for owner in ("root", "1", "-1:0", "4294967295:0", "1:1:1"))):
            check(status(*bad) in (400, 422), "the entries are refused", bad)
        good = [{**folder, "owner": "1:2"}, {"path": "/d/a", "text": "", "owner": "3:4"}, link, {"path": "/e", "text": ""}]
        check(status(*good) == 201 and c.get("/v2/apps/a?embed=app.muster")["app"]["files"] == good, "the entries come back")


if __name__ == "__main__":
    os.umask(0o022)
    cluster.main(keys_are_secrets_and_small_mounts_tie_no_host, a_writable_text_gets_a_volume_if_it_can, only_stated_replicas_of_a_new_service_share,
                 *cluster.if_docker(ignored_files_of_a_writable_mount_travel_only_on_request), *cluster.if_docker(the_record_follows_its_volume),
                 *cluster.if_docker(no_scaling_starts_a_second_writer), *cluster.if_docker(an_old_instance_keeps_its_single_file),
                 *cluster.if_docker(an_administrator_locks_no_pipeline_out),
                 a_correction_runs_no_one_off_service, a_dump_may_lie_beside_a_placeholder, no_entry_of_files_leads_to_the_host)
