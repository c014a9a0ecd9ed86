"""Compose services keep their host names and images through an upgrade. Run under with-dockerd, with the previous release in MUSTER_TEST_OLD_BINARY."""
import json
import os

import cluster
import upgrade_kit
from cluster import check
from differential_kit import Project, call, one_host, prepare_host
from registry import Registry, busybox, save_image
from volume_moves import Hosts

NEW = os.path.abspath(cluster.MUSTER)


def service(name, *volumes, **more):
    return {"image": "probe", "command": "sleep 900", "init": True, "environment": {"NAME": name, "EDIT": "${EDIT:-0}"}, "volumes": ["${OUT}:/out", *volumes],
            "restart": "on-failure", "x-muster": {"release": {"watchSeconds": 0}}, **more}


def run(p, line, binary=NEW, status=0):
    check(p.command(binary, *line.split()) == status, f"'{line}' exits with {status}", p.said)
    return p.said


def configs(p):
    return [{**each["Config"], **dict(pair.split("=", 1) for pair in each["Config"]["Env"])} for each in p.containers()]


def host_names(p):
    return sorted((each["NAME"], each["Hostname"]) for each in configs(p))


def start_old(c):
    for process in c.processes:
        process.start = lambda process=process: upgrade_kit.run(process, upgrade_kit.OLD)
    return c


def start_new(c):
    for process in c.processes:
        process.kill()  # after SIGTERM, `muster local` would stop its tasks
        upgrade_kit.run(process, NEW)
    c.wait_ready()


def names_and_images_pass_an_upgrade():
    with Registry(has_password=False) as r, start_old(one_host()) as c, Project("kept", c) as p:
        def push(word):
            return r.push(save_image(r.dir / "image.tar", [busybox()], Env=[f"WORD={word}"]), "db:live")

        def runs(word, why):
            check([each["WORD"] for each in configs(p) if "WORD" in each] == [word], why, p.said)
            check(host_names(p) == names, f"the host names stay, and {why}", names, host_names(p))
        services = {"db": service("db", "own:/data", image=push("first")), "replica": service("replica", "shared:/data", deploy={"replicas": 2}),
                    "reader": service("reader", "shared:/data"), "named": service("named", "/data", hostname="written"),
                    "host": service("host", "/data", network_mode="host")}
        p.write("compose.yaml", json.dumps({"services": services, "volumes": {"own": None, "shared": None}}))
        run(p, "compose up --wait", upgrade_kit.OLD)
        ids, names = {each["Id"] for each in p.containers()}, host_names(p)
        push("second")
        start_new(c)
        run(p, "compose up --wait")
        check({each["Id"] for each in p.containers()} == ids and len(ids) == 6, "the upgrade restarts nothing")
        run(p, "compose restart")
        check(not ids & {each["Id"] for each in p.containers()}, "all containers are new")
        runs("first", "a restart keeps the image")
        for method, path, body in ("POST", "/restart?keepImages=true", None), ("PUT", "", {"mem": 77}):
            c.accepted(method, f"/v2/apps/kept/db{path}", body)
            c.wait_quiet()
            runs("first", "the requests of the web UI keep the image")
        for digests in {"/kept/db": "sha256:1"}, {"/kept/absent": "sha256:" + "1" * 64}:
            body = {"definitions": [{key: c.app("kept/db")[key] for key in ("id", "labels")} | {"container": {"docker": {"image": "db"}}}], "digests": digests}
            status, _, response = c.ask("POST", "/muster/apply?dryRun=true", body)
            check(status == 422 and "/digests" in str(response), "an invalid digest is refused", status, response)
        run(p, "compose pull db")
        run(p, "compose down")
        start_new(c)
        run(p, "compose up --wait")
        runs("second", "a pull outlasts the leader")
        for word in "third", "fourth":  # with an edit, and without one
            push(word)
            p.write(".env", "EDIT=1\n")
            run(p, "compose pull db", upgrade_kit.OLD)
            run(p, "compose up --wait db", upgrade_kit.OLD)
            runs(word, "the old CLI still deploys what it has pulled")
        run(p, "compose up --wait --scale replica=4")
        names = host_names(p)
        check(len(set(names)) == 8, "new replicas get names of their own", names)
        start_new(c)
        run(p, "compose restart")
        runs("fourth", "old and new replicas restart together")
        run(p, "compose down -v")


def a_name_moves_with_its_volume():
    prepare_host()
    c = Hosts(cluster.DOCKER_SOCKET)
    call(NEW, "secret", "key", "create", c.dir / "key")
    c.processes[0].args.append(f"--secrets_key={c.dir}/key")
    with start_old(c), Project("moved", c) as p:
        p.write("compose.yaml", json.dumps({"services": {"db": service("db", "own:/data")}, "volumes": {"own": None}}))
        run(p, "apply -f compose.yaml --network=bridge", upgrade_kit.OLD)
        names = host_names(p)
        start_new(c)
        c.join()
        (c.dir / "safe").mkdir()
        run(p, f"backup target add safe {c.dir}/safe")
        c.accepted("PUT", "/v2/apps/moved/db", {"backup": {"to": "safe"}})
        c.wait_quiet()
        for line in "volume move moved/db --to=new", "volume backup moved/db", "volume restore moved/db --backup=latest":
            run(p, line)
            c.wait_running("moved/db", 1)
            check(host_names(p) == names, f"the host name survives '{line}'", names, host_names(p))


if __name__ == "__main__":
    cluster.main(names_and_images_pass_an_upgrade, a_name_moves_with_its_volume)
