"""Large read-only mounts through an upgrade from 0.4.0, and back. Run under with-dockerd, with that version in MUSTER_TEST_OLD_BINARY."""
import os

import cluster
import upgrade_kit
import versions
from cluster import check, wait
from compose_blobs import LARGE, NEW, having, inside, muster
from differential_kit import Project, one_host

WEB = """
x-probe: &probe {image: probe, deploy: {update_config: {monitor: 0s}}}
services:
  web: {<<: *probe, command: ready web, volumes: ["${OUT}:/out", "./site:/site:ro", "./one:/one:ro"]}
  plain: {<<: *probe, scale: 0, volumes: ["./site:/site:ro"]}
  writer: {<<: *probe, command: ready writer, volumes: ["${OUT}:/out", "./theme:/site:ro", "./uploads:/uploads"]}
"""


def a_project_of_0_4_becomes_free():
    c = one_host()
    host = c.processes[0]
    host.start = lambda: upgrade_kit.run(host, versions.OLD)

    def switch(binary):
        host.kill()  # after SIGTERM, `muster local` would stop its tasks
        upgrade_kit.run(host, binary)
        c.wait_ready()

    def release(text, client):
        p.write("site/index", text + "\n")
        p.write("theme/index", text + "\n")
        p.write("one", LARGE + text)
        p.muster = client
        p.up()
        check(inside(p, "cat /site/index; tail -c1 /one") == [text] * 2, "the task has the files", p.said)
        return c.get("/v2/apps/shop/web?embed=app.muster")["app"]
    with c, Project("shop", c) as p:
        p.write("compose.yaml", WEB)
        p.write("uploads/a", "1")
        p.write("site/big", LARGE)
        p.write("theme/big", LARGE)
        release("1", versions.OLD)
        switch(NEW)
        check("borrows" in release("1", NEW) and len(p.lines("web.ready")) == 1, "an unchanged project restarts nothing")
        p.write("theme/index", "broken\n")
        p.write("compose.yaml", WEB.replace("ready writer", "'false', restart: always, x-muster: {release: {overData: true}}").replace("0s", "2s"))
        check(p.command(NEW, "apply", "-f", "compose.yaml", "--timeout=60s") == 1 and "rolled back" in p.said, "a broken release fails", p.said)
        check(inside(p, "cat /site/index", "writer") == ["1"], "its rollback returns to the volume", p.said)
        p.write("compose.yaml", WEB)
        check("borrows" not in release("2", NEW), "changed files free the service")
        check(c.get("/v2/apps/shop/plain?embed=app.muster")["app"].get("quickFailover"), "a free service fails over quickly")
        muster(p, "app", "rollback", "shop", "--timeout=60s")
        for service in "web", "writer":
            check(inside(p, "cat /site/index", service) == ["1"], "a rollback returns to the volume", p.said)
        release("3", NEW)
        check(not having("blob", release("4", versions.OLD)), "the older client still deploys")
        release("5", NEW)

        switch(versions.OLD)
        starts = len(p.lines("web.ready"))
        c.accepted("DELETE", "/v2/apps/shop/web/tasks")
        wait(lambda: "not Base64" in str(c.app("shop/web").get("lastTaskFailure")), "the older version fails the task")
        check(len(p.lines("web.ready")) == starts, "it starts none without its files")
        switch(NEW)
        p.wait("web.ready", starts + 1)


if __name__ == "__main__":
    os.environ["MUSTER_IMAGES_DISK_RESERVE"] = "1MB"
    cluster.main(a_project_of_0_4_becomes_free)
