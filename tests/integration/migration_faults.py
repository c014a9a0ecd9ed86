"""`muster import --move` with faults, against a mock of Marathon. migration.py tests a whole migration."""
import contextlib
import json
import signal
import subprocess

import cluster
from cluster import Cluster, check, wait
from command_line import User
from fake_marathon import Marathon

WEB = {"cmd": "exec sleep 1000", "cpus": 1, "mem": 32, "instances": 3}
MOVE = ["import", "--yes", "--move", "--settle=0s"]
BACK = ["import", "--yes", "--move-back", "--settle=0s"]


@contextlib.contextmanager
def running(user, *args):
    command = subprocess.Popen([cluster.MUSTER, *args], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=user.env)
    try:
        yield command
    finally:
        command.kill()
        command.communicate()


def end(command, code):
    out, err = command.communicate(timeout=60)
    check(command.returncode == code, f"the command ends with {code}", command.returncode, out, err)
    return out, err


def wait_looks(old):
    """Wait until the command has polled Marathon twice. By then it has made a decision that is based on the current state."""
    looks = old.looks
    wait(lambda: old.looks >= looks + 2, "the command polls Marathon twice")


def old_instances_end_only_for_healthy_ones():
    with Cluster(docker="") as c:
        gate = {"protocol": "COMMAND", "command": {"value": f"test -e {c.dir}/$MESOS_TASK_ID"},
                "delaySeconds": 0, "intervalSeconds": 2, "timeoutSeconds": 1, "maxConsecutiveFailures": 0}
        with Marathon({**WEB, "healthChecks": [gate]}) as old, running(User(c), *MOVE, "--json", old.url) as command:
            tasks = c.wait_running("web", 3)
            wait_looks(old)
            check(old.scalings == [], "no old instance ends before a new instance is healthy", old.scalings)
            (c.dir / tasks[0]["id"]).touch()
            wait(lambda: old.scalings, "one instance is healthy")
            command.send_signal(signal.SIGINT)
            out, err = end(command, 130)
            check(json.loads(out)["unfinished"] == ["/web"] and "Repeat the command to continue" in err, "Ctrl-C prints how to continue the move", out, err)
            check(old.scalings == [2], "one instance has moved", old.scalings)
            err = User(c).error(*MOVE, "--timeout=0s", old.url, code=6)
            check("/web: " in err and "Timed out" in err, "--timeout says what the move waits for", err)


def a_failing_app_replaces_no_old_instance():
    with Cluster(docker="") as c, Marathon({**WEB, "cmd": "sleep 0.6; exit 1"}) as old, running(User(c), "import", "--yes", "--move", "--settle=1h", old.url):
        wait(lambda: (c.app("web") or {}).get("lastTaskFailure"), "an instance has failed")
        wait_looks(old)
        check(old.scalings == [], "Marathon keeps its instances", old.scalings)


def a_killed_command_loses_and_adds_no_instance():
    with Cluster(docker="") as c, Marathon(WEB) as old:
        user = User(c)
        for words, sizes in (MOVE, (0, 3)), (BACK, (3, 0)):
            for moment in "before", "after":
                with old.lock:
                    command = subprocess.Popen([cluster.MUSTER, *words, old.url], stdout=subprocess.DEVNULL, env=user.env)
                    old.on_change = lambda now: "drop" if now == moment and (command.kill() or command.wait()) else None
                check(command.wait(60) == -signal.SIGKILL, f"the command dies {moment} a change", command.returncode)
            old.on_change = lambda now: None
            user.run(*words, old.url)
            check((old.app["instances"], c.app("web")["instances"]) == sizes, "all instances of the app are in one cluster", old.app, c.app("web"))


def failed_requests_are_repeated_and_refused_ones_are_not():
    with Cluster(docker="") as c, Marathon(WEB) as old:
        user = User(c)
        old.on_change = lambda now: 403
        err = user.error(*MOVE, old.url, code=1)
        check("The move of /web cannot continue: it cannot be scaled there" in err and "Not now" in err, "a refusal ends the move", err)
        faults = [503, "drop", 409, None, "drop"]  # the last fault loses the answer to a change that was made
        old.on_change = lambda now: faults.pop(0) if faults else None
        check(user.json(*MOVE, old.url)["moved"] == ["/web"] and not faults, "the move outlasts the faults", faults)
        check((old.app["instances"], len(c.running("web"))) == (0, 3), "the app has moved")


def a_missing_older_version_does_not_stop_a_move():
    with Cluster(docker="") as c, Marathon(WEB) as old:
        old.versions.append("2018-01-01T00:00:00.000Z")
        out = User(c).out(*MOVE, old.url, code=1)
        check("copy 1 older version" in out and "Moved here: 1 of 1." in out, "the app moves", out)


def a_move_respects_deployments_scaling_and_new_definitions():
    with Cluster(docker="", resources="cpus:1.5;mem:1024;disk:100;ports:[31000-31999]") as c, Marathon(WEB) as old:
        user = User(c)
        old.deployment = "RestartApplication"
        with running(user, *MOVE, old.url) as command:
            wait_looks(old)
            check(c.app("web")["instances"] == 0 and old.deployment, "the move waits for a deployment")
            old.deployment = None
            wait(lambda: old.scalings == [2], "one instance moves, because Muster has resources for one only")
            wait_looks(old)
            with old.lock:
                old.scale(3)
            check("it was scaled in the meantime" in end(command, 1)[1] and old.scalings == [2], "the move does not fight an autoscaler", old.scalings)
        with running(user, *MOVE, old.url) as command:
            wait(lambda: old.scalings == [2, 2], "the repeated command continues the move")
            with old.lock:
                old.app.update(cpus=0.1, versionInfo={"lastConfigChangeAt": "2999-01-01T00:00:00.000Z"})
            check("its definition was changed" in end(command, 1)[1], "a new definition stops the move")
        check("--replace imports the change" in user.out(*MOVE, old.url, code=1), "the next move is refused with a hint to --replace")
        old.deployment = "RestartApplication"
        user.run(*MOVE, "--replace", "--force", old.url)
        app = c.app("web")
        check((app["cpus"], app["instances"], old.app["instances"]) == (0.1, 3, 0), "the new definition moves with all instances", app)


def two_opposite_moves_leave_the_app_running():
    with Cluster(docker="") as c, Marathon(WEB) as old:
        user = User(c)
        user.run("import", "--yes", old.url)
        wait(lambda: len(c.running("web")) == 3 and not c.get("/v2/deployments"), "the app runs in both clusters")

        def move_back(moment):
            """Simulate a move in the opposite direction, which has seen the same instances and scales down at the same moment."""
            old.on_change = lambda now: None
            c.accepted("PUT", "/v2/apps/web", {"instances": 0})
        old.on_change = move_back
        err = user.error(*MOVE, old.url, code=1)
        check("it was scaled in the meantime" in err and old.scalings == [0, 3], "the move takes back its last step", err, old.scalings)


def mistakes_change_nothing():
    with Cluster(docker="") as c, Marathon(WEB) as old:
        user = User(c)
        c.accepted("POST", "/v2/apps", {**WEB, "id": "/own"})
        for words, code, text in [([*MOVE, f"http://localhost:{c.api}"], 1, "the same cluster"), ([*BACK, f"http://localhost:{c.api}"], 1, "the same cluster"),
                                  ([*MOVE, "--group=we", old.url], 4, "no group or app /we"), ([*MOVE, "--group=", old.url], 4, "no group"),
                                  ([*MOVE, "apps.json"], 2, "needs the address"), ([*MOVE, "--detach", old.url], 2, "--detach"),
                                  ([*MOVE, "--suspended", old.url], 2, "--suspended"), ([*BACK, "--move", old.url], 2, "cannot be used"),
                                  (["import", "--move", old.url], 1, "Nothing has changed")]:
            err = user.error(*words, code=code)
            check(text in err, f"{words} says {text!r}", err)
        check("stay     /own: the other cluster does not have it" in user.out(*BACK, old.url, code=1), "only imported apps can go back")
        check(c.app("own")["instances"] == 3 and c.app("web") is None and old.scalings == [], "both clusters are as they were")


if __name__ == "__main__":
    cluster.main(old_instances_end_only_for_healthy_ones, a_failing_app_replaces_no_old_instance, a_killed_command_loses_and_adds_no_instance,
                 failed_requests_are_repeated_and_refused_ones_are_not, a_missing_older_version_does_not_stop_a_move, a_move_respects_deployments_scaling_and_new_definitions,
                 two_opposite_moves_leave_the_app_running, mistakes_change_nothing)
