"""The guard stops a deploy in which the end of an old default could harm a service, and no other deploy."""
import json
import shutil
import tempfile

from leader import Leader, task_of, with_old_restarts
from recorded import HERE, checkout

WAITS = {"image": "app", "depends_on": {"it": {"condition": "service_completed_successfully"}}}
SHELL = {"command": ["sh", "-ec", "prepare; serve"]}
DATA = {"volumes": ["data:/data"]}
CHECK = {"healthcheck": {"test": "true"}}


def without(*fields):
    return lambda definition: [task_of(definition).pop(field) for field in fields]


def without_label(definition):
    del definition["labels"]["MUSTER_COMPOSE_RERUN"]


def without_unset(definition):
    docker = definition["container"]["docker"]
    docker["parameters"] = [each for each in docker["parameters"] if each["key"] != "unset-env"]


def plain(definition):
    definition["files"] = [{key: value for key, value in file.items() if key != "owner"} for file in definition["files"] if "folder" not in file]


def exited(*fields):
    return lambda definition: (without(*fields)(definition), definition.update(tasks=[]))


def long_grace(definition):
    definition["healthChecks"][0]["gracePeriodSeconds"] += 60


def started_at(time):
    task = {"id": "task", "host": "one", "version": "2026-01-01T10:00:00.000Z", "stagedAt": f"2026-01-01T{time}.000Z"}
    return lambda definition: (without("mayFinish")(definition), definition.update(tasks=[task]))


def own(**settings):
    return {"x-muster": settings}


# (the entry of the list, the service, whether another one waits for it, what gives it the old default, the advised line, that line as settings)
HARMS = [
    ("image-variable:PGDATA", {"environment": {"PGDATA": None}}, False, without_unset, "environment: {PGDATA: VALUE}", {"environment": {"PGDATA": "/data"}}),
    ("plain-copy:/closed", {"volumes": ["./closed:/closed:ro"]}, False, plain, "x-muster: {mounts: {/closed: copies}}", own(mounts={"/closed": "copies"})),
    ("plain-copy:/text", {"configs": [{"source": "text", "mode": "0400"}]}, False, plain, "x-muster: {mounts: {/text: copies}}", own(mounts={"/text": "copies"})),
    ("plain-copy:/run/secrets/key", {"secrets": [{"source": "key", "mode": "0400"}]}, False, plain, "x-muster: {mounts: {/run/secrets/key: copies}}",
     own(mounts={"/run/secrets/key": "copies"})),
    ("muster-stop", {**SHELL, **DATA}, False, without("dockerStop"), "x-muster: {dockerStop: false}", own(dockerStop=False)),
    ("muster-stop", {"image": "redis", "command": "/start.sh", **DATA}, False, without("dockerStop"), "x-muster: {dockerStop: false}", own(dockerStop=False)),
    ("muster-stop", DATA, False, without("dockerStop"), "x-muster: {dockerStop: false}", own(dockerStop=False)),
    ("long-grace", {**CHECK, **DATA}, False, long_grace, "healthcheck: {start_period: 60s}", {"healthcheck": {"test": "true", "start_period": "60s"}}),
    ("muster-stop", {}, False, started_at("10:05:00"), "restart: always", {"restart": "always"}),
    ("muster-stop", {}, False, exited("mayFinish"), "restart: always", {"restart": "always"}),
    ("proxied-clients", {"ports": ["8000:80"]}, False, without("directClients"), "x-muster: {directClients: false}", own(directClients=False)),
    ("unshared-network:edge", {"networks": ["edge"]}, False, without("sharedNetworks"), "x-muster: {sharedNetworks: null}", own(sharedNetworks=None)),
    ("unshared-network:edge", {"networks": ["edge"]}, True, without("sharedNetworks"), "x-muster: {run: {sharedNetworks: null}}", own(run={"sharedNetworks": None})),
    ("no-rerun", {}, True, without_label, "x-muster: {rerun: false}", own(rerun=False)),
    ("no-rerun", {}, False, exited("rerun"), "x-muster: {rerun: false}", own(rerun=False)),
    ("muster-stop", own(rerun=False), False, exited("dockerStop"), "deploy: {replicas: 0}", {"deploy": {"replicas": 0}}),
]
# (the service, what gives it an old default)
HARMLESS = [
    ({}, without("rerun", "dockerStop", "directPeers")),
    ({}, exited("dockerStop")),
    (SHELL, without("dockerStop")),
    ({"image": "postgres:17", **DATA}, without("dockerStop")),
    ({"command": "serve --data /data", **DATA}, without("dockerStop")),
    ({"network_mode": "host"}, without("dockerStop")),
    (CHECK, long_grace),
    ({"image": "postgres:17", **CHECK, **DATA}, long_grace),
    ({}, started_at("10:00:02")),
    ({"scale": 0}, exited("mayFinish")),
    ({"expose": ["80"]}, started_at("10:05:00")),
    ({"restart": "on-failure"}, started_at("10:05:00")),
    ({"command": ["sh", "-c", "prepare; exec serve"], **DATA}, without("dockerStop")),
    ({"volumes": ["./conf:/conf:ro"]}, plain),
    ({"volumes": ["./closed:/closed:ro"], **own(mounts={"/closed": "files"})}, plain),
    ({"ports": ["8000:80"], **own(directClients=True)}, without("directClients")),
    (own(rerun=True), exited("rerun")),
    (own(schedule="0 3 * * *"), without_label),
]


def write(folder, service, is_awaited=False):
    services = {"it": {"image": "app", **service}, **({"web": WAITS} if is_awaited else {})}
    (folder / "compose.yaml").write_text(json.dumps({"services": services, "volumes": {"data": {}}, "networks": {"edge": {"name": "edge"}, "back": {"internal": True}},
                                                     "configs": {"text": {"content": "text"}}, "secrets": {"key": {"environment": "OUT"}}}))


def stored_with(leader, folder, make_old, kept):
    """`kept` is the stored list, or None for a service without one."""
    stored = leader.translate(folder, {})
    assert stored, leader.output
    definition = stored.get("/shop/it") or stored["shop.it"]
    make_old(definition)
    del task_of(definition)["keptDefaults"]
    if kept is not None:
        task_of(definition)["keptDefaults"] = kept
    return stored


def advised(leader, folder, stored, *flags):
    assert leader.translate(folder, stored, *flags), ("diff works", leader.output)
    return leader.advised_lines()


def each_harm_is_stopped_until_its_line_is_written(leader, folder):
    for entry, service, is_awaited, make_old, line, settings in HARMS:
        write(folder, service, is_awaited)
        assert not advised(leader, folder, stored_with(leader, folder, make_old, [])), ("with an empty list, the user has made this change", line)
        olds = [stored_with(leader, folder, make_old, kept) for kept in ([entry], None)]
        for stored in olds:
            assert advised(leader, folder, stored) == [f"it: {line}"], (line, leader.output)
        assert leader.translate(folder, olds[0], "--force", verb="apply") is None and leader.advised_lines() == [f"it: {line}"], leader.output
        assert "--drop-kept-defaults" in leader.output and set(leader.changes) <= {"/muster/image-facts", "/muster/turns"}, (leader.changes, leader.output)
        write(folder, {**service, **settings}, is_awaited)
        for stored in olds:
            assert not advised(leader, folder, stored), (line, leader.output)


def harmless_changes_pass(leader, folder):
    for service, make_old in HARMLESS:
        write(folder, service)
        assert not advised(leader, folder, stored_with(leader, folder, make_old, None)), (service, leader.output)


def a_running_worker_loses_no_restarts_in_silence(leader, folder):
    worker = {"id": "/shop/it", "status": "running", "worker": True}
    # (the earlier service, its row, the new service, whether the guard stops it)
    for before, row, after, stops in [
            ({}, worker, {}, True),
            ({"expose": ["80"]}, {**worker, "status": "failing"}, {"expose": ["80"]}, True),
            ({}, {"id": "/shop/it", "status": "running"}, {}, False),
            ({}, {**worker, "status": "finished"}, {}, False),
            ({}, worker, {"restart": "on-failure"}, False),
            ({}, worker, {"restart": "no"}, False),
            ({}, worker, {"ports": ["8000:80"]}, False),
            ({}, worker, own(maxRestarts=3), False),
            ({"restart": "on-failure"}, worker, {}, False),
            ({"restart": "no"}, worker, {}, False),
            ({"scale": 0}, worker, {}, True),
            ({"scale": 0}, worker, {"scale": 0}, False)]:
        leader.rows = [row]
        write(folder, before)
        current = leader.translate(folder, {})
        write(folder, after)
        assert advised(leader, folder, with_old_restarts(current)) == ["it: restart: on-failure"] * stops, (before, row, after, leader.output)
        assert not stops or not advised(leader, folder, current), ("the guard stops only one deploy", leader.output)
    write(folder, {})
    old = with_old_restarts(leader.translate(folder, {}))
    leader.build = "muster-0.6.0"
    assert leader.translate(folder, old) == old and not leader.advised_lines(), ("that leader restarts every worker", leader.output)
    leader.rows, leader.build = (), None


def a_one_off_run_keeps_the_variable_of_its_service(leader, folder):
    write(folder, {"environment": {"PGDATA": None}})
    stored = stored_with(leader, folder, without_unset, None)
    assert leader.translate(folder, stored, "run", "it", verb="compose") is None and leader.advised_lines() == ["it: environment: {PGDATA: VALUE}"], leader.output


def a_move_from_the_bridge_is_guarded_despite_an_empty_list(leader, folder):
    write(folder, {"ports": ["8000:80"], "volumes": ["./closed:/closed:ro"]})
    stored = leader.translate(folder, {}, "--network=bridge")
    assert stored["/shop/it"]["keptDefaults"] == [] and not advised(leader, folder, stored), leader.output
    assert advised(leader, folder, stored, "--network=private") == ["it: x-muster: {directClients: false}", "it: x-muster: {mounts: {/closed: copies}}"], leader.output


def an_internal_service_closes_no_port_by_surprise(leader, folder):
    for form in "--network=private", "--network=bridge":
        for port in "8000:80", "80", "31053:53/udp":
            write(folder, {"ports": [port]})
            published = leader.translate(folder, {}, form)
            write(folder, {"ports": [port], "networks": ["back"]})
            closed = leader.translate(folder, {}, form)
            app = closed["/shop/it"]
            assert not any("public" in entry for entry in app.get("expose", [])), app
            assert [m.get("hostPort") for m in app["container"]["portMappings"]] == [0 if "bridge" in form else None], app
            assert app["labels"].get("MUSTER_COMPOSE_HOST_PORTS") == ("," if "bridge" in form and "udp" in port else None), app
            assert leader.translate(folder, published, verb="apply") is None and "add a network that is not internal" in leader.output, leader.output
            assert "a published port would close" in leader.output and "defaults" not in leader.output, leader.output
            assert leader.translate(folder, closed) and "would close" not in leader.output, leader.output
            for fixed in {"ports": [port], "networks": ["back", "default"]}, {"networks": ["back"]}:
                write(folder, fixed)
                assert leader.translate(folder, published) and "would close" not in leader.output, leader.output


def main():
    leader = Leader()
    with tempfile.TemporaryDirectory() as scratch:
        folder = checkout(HERE / "everything", scratch)
        shutil.copytree(folder / "conf", folder / "closed").chmod(0o700)
        for path in folder / "closed", *(folder / "closed").rglob("*"):
            shutil.chown(path, folder.stat().st_uid, folder.stat().st_gid)
        each_harm_is_stopped_until_its_line_is_written(leader, folder)
        harmless_changes_pass(leader, folder)
        a_running_worker_loses_no_restarts_in_silence(leader, folder)
        a_one_off_run_keeps_the_variable_of_its_service(leader, folder)
        a_move_from_the_bridge_is_guarded_despite_an_empty_list(leader, folder)
        an_internal_service_closes_no_port_by_surprise(leader, folder)


if __name__ == "__main__":
    main()
