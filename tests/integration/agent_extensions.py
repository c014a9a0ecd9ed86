"""An agent whose extensions are switched off: it runs what it can, loses nothing, and says what it lacks.

Run this test through the script with-own-network, so that its mounts and loop devices disappear when the test ends."""
import os
import subprocess

import cluster
from cluster import Cluster, check, request, wait
from external_volumes import WRITER, Hosts

SLEEP = {"cpus": 0.1, "mem": 32, "cmd": "exec sleep 1000", "backoffSeconds": 3600}


def an_agent_without_extensions_runs_and_releases_plain_apps():
    with Cluster(docker="", agent_flags=["--no-fetcher", "--no-usage", "--no-volume_program"]) as c:
        app = {**SLEEP, "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}}
        c.accepted("PUT", "/v2/apps/plain", app)
        old = c.wait_running("plain", 1)[0]["id"]
        c.accepted("PUT", "/v2/apps/plain?force=true", {**app, "env": {"A": "1"}})
        c.wait_quiet()
        check(c.wait_running("plain", 1)[0]["id"] != old, "the release has replaced the task")
        status, _, containers = request(c.agent_port, "GET", "/containers")
        check(status == 200 and len(containers) == 1, "the agent lists its container", status, containers)
        check(request(c.agent_port, "GET", "/muster/usage")[0] == 501, "a query of the usage is refused")
        # The old task has to stop first, so the scheduler asks the agent to fetch ahead.
        c.accepted("PUT", "/v2/apps/plain", {**app, "uris": [__file__]})
        message = wait(lambda: c.app("plain").get("lastTaskFailure"), "the task with a URI fails")["message"]
        check("extension 'fetcher' is switched off" in message, "the failure says why", message)
        check("nothing is fetched ahead" in c.processes[0].log.read_text(), "the log says that the old task did not wait")
        check(c.processes[0].stop() == 0, "the process stops in order")


def a_volume_stays_attached_until_the_extension_is_back():
    with Hosts() as c:
        worker = c.processes[1]
        c.put(WRITER)
        task = c.wait_running("db", 1)[0]["id"]
        c.wait_output("read first")
        flag = worker.args[-1]

        def restart(last_flag):
            check(worker.stop() == 0, "the agent stops in order")
            worker.args[-1] = last_flag
            worker.start()
            c.wait_ready()
        restart("--no-volume_program")
        c.accepted("DELETE", f"/v2/apps/db/tasks/{task}")
        wait(lambda: "that extension is switched off" in worker.log.read_text(), "the agent says why it cannot detach")
        check(c.storage.owner() and [t["id"] for t in c.tasks("db")] == [task], "the volume stays attached, and the task starts nowhere else")
        restart(flag)
        wait(lambda: [t for t in c.running("db") if t["id"] != task], "the next task runs")
        c.accepted("DELETE", "/v2/apps/db?force=true")
        c.wait_detached()


def wrong_flags_of_extensions_end_the_start():
    with Cluster(docker="", two_processes=True) as c:
        args = [arg for arg in c.processes[1].args if not arg.startswith(("--port=", "--work_dir="))]
        for flags, want in ((["--volume_program=volumes"], "--volume_program: 'volumes' is not the absolute path of an executable"),
                            (["--volume_program_timeout=999ms"], "--volume_program_timeout: 999 ms is not between 1000 and 86400000 ms"),
                            (["--fetcher_stall_timeout=0ms"], "--fetcher_stall_timeout: 0 ms is not between 1 and 31536000000 ms"),
                            (["--no-fetcher", "--fetcher_cache_size=1MB"], "unknown flag '--fetcher_cache_size'"),
                            (["--volume_program="], "agent.journal")):  # an empty value is none, so the start gets as far as the lock
            done = subprocess.run([cluster.MUSTER, *args, "--port=0", f"--work_dir={c.dir}/agent", *flags], capture_output=True, text=True, timeout=60)
            check(done.returncode == 1 and want in done.stderr and "still open" not in done.stderr, f"{flags} is refused", done.stderr)


if __name__ == "__main__":
    has_volumes = os.geteuid() == 0 and os.path.exists("/dev/loop-control")
    cluster.main(an_agent_without_extensions_runs_and_releases_plain_apps, wrong_flags_of_extensions_end_the_start,
                 *([a_volume_stays_attached_until_the_extension_is_back] if has_volumes else []))
