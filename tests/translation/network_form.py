"""The CLI chooses the bridge form for a new project only if that opens no private port."""
import json
import pathlib
import tempfile

from leader import Leader

READY, LACKING = {}, {"obstacle": "It has no --services."}
PODMAN = {"engine_obstacle": "It has Podman.", "filters_ports": True}
DATABASE = {"image": "redis"}
# (the hosts, the service, the mode of its network or None if the CLI refuses)
CHOICES = [
    ([LACKING, READY], DATABASE, "container"),
    ([PODMAN, READY], DATABASE, "container"),
    ([PODMAN], DATABASE, "container/bridge"),
    ([PODMAN, LACKING], DATABASE, None),
    ([LACKING], DATABASE, None),
    ([], DATABASE, None),
    ([LACKING], {"image": "app", "ports": ["8000:80"]}, None),
    ([LACKING], {"image": "app", "ports": ["127.0.0.1:53:53/udp"]}, None),
    ([LACKING], {"image": "app", "ports": ["80", "31053:53/udp"]}, "container/bridge"),
    ([LACKING], {"image": "app"}, "container/bridge"),
]


def write(folder, service):
    (folder / "compose.yaml").write_text(json.dumps({"services": {"it": service}}))


def mode(definitions):
    return definitions["/shop/it"]["networks"][0]["mode"]


def main():
    leader = Leader()
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        for hosts, service, wanted in CHOICES:
            write(folder, service)
            leader.network = {"is_ready": False, "hosts": hosts}
            if wanted is None:
                assert leader.translate(folder, {}, verb="apply") is None and "--network=bridge" in leader.output, (hosts, service, leader.output)
                assert set(leader.changes) <= {"/muster/image-facts", "/muster/turns"}, leader.changes
            else:
                assert mode(leader.translate(folder, {})) == wanted and "--network=bridge" not in leader.output, (hosts, service, leader.output)

        write(folder, DATABASE)
        stored = leader.translate(folder, {}, "--network=bridge")
        for hosts in [READY], [LACKING]:
            leader.network = {"is_ready": False, "hosts": hosts}
            assert mode(leader.translate(folder, stored)) == "container/bridge" and "--network=bridge" not in leader.output, leader.output

        write(folder, {"image": "app"})
        for leader.failing_path in "/muster/network", "/v2/groups/shop":
            assert leader.translate(folder, {}) is None, ("a failed request chooses no form", leader.output)


if __name__ == "__main__":
    main()
