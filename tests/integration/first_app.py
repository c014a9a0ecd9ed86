"""The commands and files of the tutorials, in their order. A cluster of the test stands in for scripts/quickstart.

It changes routes and rules, so it runs only in a network namespace of its own (with-own-network)."""
import json
import os
import re
import shutil
import socket
import sys

from cluster import Cluster, check, main, request, wait
from howto import ROOT, Page

PAGE = Page("first-app.md")


def is_open(port):
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


def the_how_to_works(c, muster):
    """The commands of docs/mesos/service-discovery.md, and the problems that it tells its readers to look for."""
    how = Page("service-discovery.md")

    def run(text):
        return how.run(text, cwd=ROOT, MUSTER_URL=f"http://127.0.0.1:{c.api}")

    with socket.create_server(("127.0.0.1", 8002)):
        run("group.json")
        for words in "status", "app show shop/front", "service list shop":
            wait(lambda: re.search(r"/shop/front on 127.0.0.1: .*8002", muster(words)), f"`{words}` names the taken port", every=0.1)
    wait(lambda: "8002" not in muster("status") and is_open(8002), "the port opens when it is free", every=0.1)
    check(request(8002, "GET", "/")[2] == "Tea costs 3 euros\n", "the second app has got the page of the first by name")
    check("lastTaskFailure" not in c.app("shop/front"), "the second app has not started too early")
    listed = json.loads(muster("service list --json shop"))["services"]
    check([one["id"] for one in listed] == ["/shop/front", "/shop/prices"], "a group selects its apps", listed)
    run("app set shop/front")
    wait(lambda: how.run("Host: shop", "set +e; trap 'exit 0' EXIT") == "Tea costs 3 euros\n", "the host name leads to the app", every=0.1)
    muster("app delete shop/front shop/prices")


def the_reader_releases_from_git(c):
    """Each command of the second tutorial prints what the page shows, where "..." stands for any text."""
    page = Page("first-release.md")
    git = {f"GIT_{who}_{what}": "reader" for who in ("AUTHOR", "COMMITTER") for what in ("NAME", "EMAIL")}
    variables = {**git, "GIT_CONFIG_GLOBAL": os.devnull, "MUSTER_URL": f"http://127.0.0.1:{c.api}"}
    page.run("git init", cwd=c.dir, **variables)
    (c.dir / "shop/web.py").write_text(page.block("import os"))
    (c.dir / "shop/web.yaml").write_text(page.block("id: /shop/web"))
    for block in page.blocks:
        for command, shown in re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", block, re.M):
            pattern = ".*".join(re.escape(part.strip()) for part in " ".join(shown.split()).split("..."))
            code = 7 if "muster diff" in command else 1 if "rolled back" in shown else 0
            if command.startswith("curl"):
                wait(lambda: is_open(9000) and request(9000, "GET", "/")[0] == 200, "the gateway has a route", every=0.1)
            said = page.run(block, f"{command} || exit; exit", code, cwd=c.dir / "shop", **variables)
            said = re.sub(r"^(The deployment waits for|'muster app rollback).*", "", said, flags=re.M)
            check(re.fullmatch(pattern, " ".join(said.split())), f"`{command}` prints what the tutorial shows", said)
    page.run("secret delete", **variables)


def a_reader_follows_the_tutorial():
    with Cluster(docker="") as c:
        used = {PAGE.block("scripts/quickstart")}

        def run(text, before=""):
            used.add(PAGE.block(text))
            return PAGE.run(text, before, cwd=c.dir, MUSTER_URL=f"http://127.0.0.1:{c.api}")

        def muster(words):
            return PAGE.run("muster status", f"muster {words}; exit", MUSTER_URL=f"http://127.0.0.1:{c.api}")

        def save(text):
            used.add(PAGE.block(text))
            (c.dir / "web.json").write_text(PAGE.block(text))

        def answers():
            """The page of each task that gets traffic, by port."""
            ports = re.findall(r" healthy +\S+ +http=(\d+) .* yes$", muster("app show web"), re.M)
            return {port: request(int(port), "GET", "/")[2] for port in ports}

        c.accepted("POST", "/v2/apps", {"id": "hello", "cmd": "sleep 1000", "cpus": 0.1, "mem": 64})
        c.wait_running("hello", 1)
        log = (c.dir / "local.log").read_text()
        check("no link to the master" not in log, "the agent registers at its first try", log)
        run("muster status")
        save('"GREETING": "Hello"')
        run("app create web.json")
        first = answers()
        check(list(first.values()) == ["Hello\n"] * 2, "two instances serve the page", first)
        wait(lambda: is_open(9000), "the gateway has opened the port")
        said = run("service list")
        check(said == PAGE.block("service list").split("\n", 1)[1], "the list is the one that the tutorial shows", said)
        said = run("app logs")
        check(said.startswith("Hello\n") and "GET /" in said, "the reader sees the page and the server's log", said)
        check(run("task exec") == "Hello\n", "another app reaches it by name")

        check(run("GREETING=Welcome").endswith("\nWelcome\n"), "the public port leads to the new version")
        good = answers()
        check(list(good.values()) == ["Welcome\n"] * 2, "the update has replaced both instances", good)
        run("--detach")
        wait(lambda: "404 Not Found" in run("app why"), "the reader is told why the update waits", every=0.2)
        check(answers() == good, "the old tasks keep serving")
        wait(lambda: re.search(r" no: .*404", muster("app show web")), "a task without traffic says why", every=0.2)
        said = run("app rollback")
        check("env.GREETING Hello -> Welcome" in said and "is rolling back to version 2" in said, "the versions are those that the tutorial shows", said)
        check(answers() == good and len(c.tasks("web")) == 2, "only the good tasks are left", c.tasks("web"))

        save('"persistent"')
        said = run("app restart")
        check(len(re.findall(r"^Started at \d\d:\d\d:\d\d$", said, re.M)) == 2, "the second task has the data of the first, at the same address", said)
        the_how_to_works(c, muster)
        check("3 days" in run("app delete"), "the data is kept")
        the_reader_releases_from_git(c)
        check(c.get("/v2/apps")["apps"] == [], "no app is left")
        check(used == set(PAGE.blocks), "the test has used all examples of the page", set(PAGE.blocks) - used)


if __name__ == "__main__":
    if os.geteuid() != 0 or [name for _, name in socket.if_nameindex()] != ["lo"] or not all(map(shutil.which, ("haproxy", "nft", "git"))):
        print("This test needs root, a network of its own, haproxy, nft and git.")
        sys.exit(77)
    del os.environ["MUSTER_SERVICES"], os.environ["MUSTER_GATEWAY"]
    main(a_reader_follows_the_tutorial)
