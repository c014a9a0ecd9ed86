"""Deploys and rollbacks keep the backups and domains that were added outside a Compose file.

Run under with-dockerd. The deployer may claim only file.test and both.test."""
import json

import cluster
import data_guards
import people_kit
from access import files, signed_in
from cluster import Cluster, check, wait
from differential_kit import HOST, call

APPLY = "apply -f compose.yaml --name=@"


class Shop(data_guards.Project):
    def define(self, *domains, port=80, watch=0, **web):
        own = {"release": {"watchSeconds": watch}, "expose": [{"host": host, "port": f"tcp-{port}", "protocol": "http"} for host in domains]}
        worker = {"volumes": ["data:/data"]}
        self.write({"web": {"command": f"httpd -f -p {port}", "expose": [port], "x-muster": own, **web}, "a": worker, "b": worker}, volumes={"data": {}})

    def add(self, host):
        self.do("PUT /v2/apps/@/web", {"expose": [*self.definition("web")["expose"], {"host": host, "port": "tcp-80", "protocol": "http"}]}, who="admin")
        C.wait_quiet()

    def has(self, domains, why):
        found = {entry["host"] for entry in self.definition("web")["expose"] if "host" in entry}
        check(found == {f"{name}.test" for name in domains.split()} and "backup" in self.definition("volumes"), why, found, self.definition("volumes"))

    def manual(self):
        said = self.do("diff -f compose.yaml --name=@ --json")
        diff, _ = json.JSONDecoder().raw_decode(said[said.index("{\n"):])  # the notes of standard error come first
        return sorted(name for app in diff["apps"] for name in app.get("manualSettings", []))

    def tasks(self):
        return {name: tasks for name, (_, tasks) in self.state().items()}

    def begin(self):
        self.define("file.test")
        self.do(APPLY)
        self.add("hand.test")
        self.do("app set @/volumes backup.to=offsite", who="admin")


def restart_master():
    C.processes[0].stop()
    C.processes[0].start()
    C.wait_ready()
    people_kit.wait_loaded(C.api)
    wait(lambda: C.get("/muster/network")["is_ready"], "the private network is ready")


def each_setting_has_one_owner():
    with Shop("owners", "deployer") as p:
        p.begin()
        before = p.state()
        restart_master()
        check(p.manual() == ["backup", "domain hand.test"], "a new leader's diff lists the settings, and sees no difference")
        check("domain hand.test (added outside the file)" in p.do(APPLY), "a deploy names them")
        check(p.state() == before, "and changes nothing")
        check(not any("edited" in app for app in C.get(f"/muster/projects/{p.name}")["apps"]), "the project announces no reset")

        p.define()
        p.do(APPLY)
        p.has("hand", "the client removes only the file's domain")
        for target in ("@/web", "@"):
            p.do(f"app rollback {target} 1")
            p.has("file hand", "a rollback keeps the later settings")
            p.up()
            p.has("hand", "and the restored domain belongs to the file")

        p.add("both.test")
        tasks = p.tasks()
        p.define("both.test")
        check(p.manual() == ["backup", "domain hand.test"], "a new owner is no difference")
        p.up()
        p.define()
        p.up()
        p.has("hand", "a file that has set a domain also removes it")
        p.do("app rollback @")
        p.has("hand both", "a rollback restores that domain")
        p.up()
        p.has("hand", "as the file's")
        check(p.tasks() == tasks, "without a restart")

        p.define(port=81)
        p.refuses("domain hand.test", [(APPLY, None)], "--drop-manual-settings")
        check("loses settings" in p.do(APPLY + " --drop-manual-settings"), "such a deploy warns")
        p.has("", "and removes the domain whose port is gone")


def a_failed_release_returns_the_settings():
    with Shop("failed", "deployer") as p:
        p.begin()
        p.add("both.test")
        p.define("both.test", command="false", watch=30)
        works, said = p.attempt(APPLY)
        check(not works and "rolled back" in said, "the release fails", said)
        p.has("file hand both", "the automatic rollback keeps the settings")
        p.define("file.test")
        check(p.manual() == ["backup", "domain both.test", "domain hand.test"], "and restores their owners")


def a_deployer_needs_and_gains_no_permission():
    with Shop("rights", "deployer") as p:
        p.begin()
        p.define(cap_add=["SYS_ADMIN"])
        p.do(APPLY, who="admin")
        p.up()
        p.has("hand", "a deployer repeats an administrator's service")
        p.define(cap_add=["SYS_ADMIN"], hostname="other")
        check(not p.attempt(APPLY)[0], "but cannot change it")
        p.write({"web": {"expose": [80]}, "other": {"expose": [80], "x-muster": {"expose": [{"host": "hand.test"}]}}})
        works, said = p.attempt(APPLY)
        check(not works and "may not claim" in said, "or move the domain", said)


if __name__ == "__main__":
    check(cluster.DOCKER_SOCKET, "the test runs under with-dockerd")
    cluster.use_cheaper_programs()
    call("sh", "-ec", f"ip link add lan0 type bridge; ip addr add {HOST}/24 dev lan0; ip link set lan0 up")
    with files(users="agent agent-secret\nops ops-secret\n", agent="agent agent-secret", key="5a" * 32) as f, signed_in("ops", "ops-secret"):
        with Cluster(two_processes=True, agent_flags=["--services", "--gateway", f"--credential=file://{f['agent']}"],
                     flags=[f"--credentials={f['users']}", f"--secrets_key={f['key']}", *people_kit.CLOSED]) as C:
            data_guards.C = C
            people_kit.wait_loaded(C.api)
            wait(lambda: C.get("/muster/network")["is_ready"], "the private network is ready")
            data_guards.TOKENS.update(admin=people_kit.token(C.api, "admin", "admin"),
                                      deployer=people_kit.token(C.api, "deployer", "deployer", apps="/shop", hosts="file.test,both.test"))
            try:
                cluster.main(each_setting_has_one_owner, *cluster.if_long(a_failed_release_returns_the_settings, a_deployer_needs_and_gains_no_permission))
            except SystemExit as end:
                if end.code:  # the cluster then prints its log
                    raise
