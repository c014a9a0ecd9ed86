"""The volumes of Compose projects in large numbers, and through an upgrade. Run under with-dockerd, with the previous release in MUSTER_TEST_OLD_BINARY."""
import json

import cluster
from cluster import check, wait
from compose_identity import NEW, run, service, start_new, start_old
from differential_kit import Project, one_host
from upgrade_kit import OLD


def two_hundred_projects_fit_on_40_gb():
    """An agent offers 35 GB of such a disk. The services have no instances, because their holders reserve the volumes anyway."""
    with one_host("cpus:4;mem:4096;disk:35840") as c, Project("site", c) as p:
        wait(lambda: c.get("/muster/network")["is_ready"], "the private network is ready")
        p.write("uploads/file", "a")
        web = {"image": "probe", "scale": 0, "volumes": ["./uploads:/uploads", "data:/data"], "x-muster": {"mounts": {"/data": {"shared": True}}}}
        p.write("compose.yaml", json.dumps({"services": {"web": web}, "volumes": {"data": None}}))
        for n in range(200):
            run(p, f"apply -f compose.yaml --name=site{n} --timeout=60s")
        wait(lambda: [row["state"] for row in c.get("/muster/volumes")["volumes"]] == ["held"] * 400, "all volumes exist")
        check(c.get("/muster/nodes")["nodes"][0]["reserved"]["disk"] == 400 * 16 << 20, "the host shows their reservations")


def an_upgrade_moves_and_restarts_nothing():
    with start_old(one_host()) as c, Project("old_shop", c) as p:
        def state():
            return {each["Id"] for each in p.containers()}, {(row["id"], row["size"]) for row in c.get("/muster/volumes")["volumes"]}
        wait(lambda: c.get("/muster/network")["is_ready"], "the private network is ready")
        p.write("site/index", "a")
        for name in "db", "pg":
            services = {name: service(name, "rows:/data"), "web": service("web", "./site:/site", "own:/own", "both:/both"), "cron": service("cron", "both:/both")}
            p.write("compose.yaml", json.dumps({"services": services, "volumes": {key: {"name": f"my-{key}"} for key in ("rows", "own", "both")}}))
            run(p, "compose up --wait", OLD)
        before = state()
        run(p, "compose up --wait")
        check(state() == before, "the new CLI changes nothing under the old leader", p.said)
        start_new(c)
        run(p, "diff -f compose.yaml")
        for binary in NEW, OLD, NEW:
            run(p, "compose up --wait", binary)
            check(state() == before, f"{binary} keeps all containers and volumes", p.said)
        run(p, "diff -f compose.yaml")
        check(len(json.loads(run(p, "volume list old-shop:./site --json"))) == 1, "a relative path names its volume", p.said)
        run(p, "volume copy old-shop/pg:rows ./saved")
        run(p, "compose down --remove-project")


def the_previous_cli_undoes_no_rename():
    with one_host() as c, Project("new_shop", c) as p:
        def deploy(name, key):
            services = {name: service(name, f"{key}:/data"), "web": service("web", "./settings:/settings", "own:/own")}
            p.write("compose.yaml", json.dumps({"services": services, "volumes": {key: {"name": "my-rows"}, "own": {"name": "my-own"}}}))
            run(p, "apply -f compose.yaml --network=private")

        def state():
            apps = {app["id"]: (app["labels"], app["networks"], app["container"]["volumes"]) for app in c.get("/v2/apps")["apps"]}
            return apps, {each["Id"] for each in p.containers()}
        wait(lambda: c.get("/muster/network")["is_ready"], "the private network is ready")
        p.write("settings", "a")
        deploy("db", "rows")
        deploy("pg", "rows")
        before = state()
        run(p, "compose up --wait", OLD)
        check(state() == before, "labels, networks, sizes and containers stay", p.said, before, state())
        run(p, "compose down --remove-project")


if __name__ == "__main__":
    cluster.main(an_upgrade_moves_and_restarts_nothing, the_previous_cli_undoes_no_rename, two_hundred_projects_fit_on_40_gb)
