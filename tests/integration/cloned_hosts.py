"""A copy of a host's disk starts under another name and address, with the host's credential. The test needs a network of its own."""
import contextlib
import json
import pathlib
import shutil
import tempfile

import cluster
import secure
from cluster import check, wait


def a_clone_waits_for_an_admin():
    with tempfile.TemporaryDirectory(prefix="muster-it-") as root, contextlib.ExitStack() as stack:
        admin, first, copy = (secure.Host(root, name) for name in ("admin", "first", "copy"))
        stack.callback(cluster.remove_cgroups, pathlib.Path(root).name)

        def start(host, role, *flags):
            process = host.process(role, *flags)
            stack.callback(process.kill)
            return process

        def start_master():
            process = start(admin, "master", "--hostname=localhost", "--ip=127.0.0.1")
            wait(lambda: secure.port_answers(5050, admin.dir / "config/secure/ca.pem"), "the master answers")
            return process

        def start_agent(host, ip):
            return start(host, "agent", f"--hostname={host.name}", f"--ip={ip}", f"--advertise_ip={ip}", "--containerizers=mesos", "--registration_backoff_factor=10ms",
                         f"--cgroups_root={pathlib.Path(root).name}-{host.name}")

        def get(path):
            login = json.loads((admin.dir / "config/client.json").read_text())
            status, body = secure.ask(5050, path, admin.dir / "config/secure/ca.pem", (login["user"], login["password"]))
            return json.loads(body) if status == 200 else {}

        def members():
            return [node["hostname"] for node in get("/muster/nodes").get("nodes", []) if node["status"] == "active"]

        def is_named():
            return any("copy (127.0.0.3) is refused" in text and "muster node confirm copy" in text for text in get("/muster/status").get("problems", []))
        admin.configure("init", "localhost")
        master = start_master()
        first.configure("agent", "join", "127.0.0.1", json.loads(admin.configure("agent", "token", "first", "--json"))["token"])
        agent = start_agent(first, "127.0.0.2")
        volume = {"containerPath": "data", "mode": "RW", "persistent": {"size": 16}}
        (admin.dir / "app.json").write_text(json.dumps({"id": "/data", "holdsOnly": True, "container": {"type": "MESOS", "volumes": [volume]}}))
        wait(members, "the host joins")
        admin.run("apply", "-f", admin.dir / "app.json")
        wait(lambda: get("/muster/nodes")["nodes"][0]["reserved"]["disk"] == 16 << 20, "a volume without a task counts as reserved")
        agent.stop()
        for part in "config", "agent":
            shutil.copytree(first.dir / part, copy.dir / part, symlinks=True, dirs_exist_ok=True)
        start_agent(copy, "127.0.0.3")
        wait(is_named, "the status names the clone")
        if not cluster.IS_SHORT:
            master.kill()
            start_master()
            wait(is_named, "the next leader refuses the clone too")
        agent.start()
        wait(lambda: members() == ["first"], "the original returns")
        check("first is connected" in admin.run("node", "confirm", "copy", code=5), "a running host is not replaced")
        agent.stop()
        wait(lambda: not members(), "the original has left")
        admin.run("node", "confirm", "first", code=4)
        admin.run("node", "confirm", "copy")
        wait(lambda: members() == ["copy"] and not is_named(), "the confirmed host takes its place")
        wait(lambda: [row["host"] for row in get("/muster/volumes")["volumes"]] == ["copy"], "the volume is on that host")


if __name__ == "__main__":
    cluster.main(a_clone_waits_for_an_admin)
