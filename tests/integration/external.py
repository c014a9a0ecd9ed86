"""An external containerizer: a shell program runs the containers of a real agent."""
import pathlib
import tempfile

from cluster import Cluster, check, files_below, main, paths, request, wait

PROGRAM = pathlib.Path(__file__).parents[2] / "docs/examples/external-containerizer"
FLAGS = ["--containerizers=external", f"--containerizer_path={PROGRAM}", "--external_format=json"]


def an_app_runs_and_outlives_its_agent():
    with Cluster(docker="", two_processes=True, agent_flags=FLAGS) as c:
        c.accepted("POST", "/v2/apps", {"id": "/clock", "cmd": "echo up; while sleep 0.1; do date >>times; done", "instances": 2, "cpus": 0.1, "mem": 32})

        def size():
            return sum(path.stat().st_size for path in files_below(c.dir, "times"))
        before = {t["id"] for t in c.wait_running("clock", 2)}
        task = min(before)
        wait(lambda: c.read_sandbox(task, "stdout") == "up\n", "the output is in the sandbox")
        agent = c.processes[1]
        agent.kill()
        written = size()
        wait(lambda: size() > written, "the containers run without their agent")
        agent.start()
        c.wait_ready()
        check({t["id"] for t in c.wait_running("clock", 2)} == before, "the agent has taken the same tasks over")
        c.accepted("DELETE", "/v2/apps/clock")
        c.wait_gone("clock")
        wait(lambda: not paths(c.dir, "agent/external/*"), "no container is left")


def a_tasks_variables_do_not_affect_the_containerizer_program():
    env = {"PATH": "/task/bin", "MUSTER_CONTAINER_ID": "../escaped", "TEXT": "a 'b' \"c\"\nMUSTER_ENV_d=$e"}
    with Cluster(docker="", flags=FLAGS) as c:
        c.accepted("POST", "/v2/apps", {"id": "/env", "cmd": 'echo "$PATH,$MUSTER_CONTAINER_ID,$TEXT"; while :; do /bin/sleep 1; done', "env": env, "cpus": 0.1, "mem": 32})
        task = c.wait_running("env", 1)[0]["id"]
        wait(lambda: c.read_sandbox(task, "stdout") == ",".join(env.values()) + "\n", "the task has its variables")
        check(not list(files_below(c.dir, "escaped")), "the program has used the id that the agent gave it")


def a_failed_task_is_reported_with_its_exit_status():
    with Cluster(docker="", flags=FLAGS) as c:
        c.accepted("POST", "/v2/apps", {"id": "/bad", "cmd": "exit 3", "cpus": 0.1, "mem": 32})
        failure = wait(lambda: (c.app("bad") or {}).get("lastTaskFailure"), "the app has a failure")
        check("status 3" in failure["message"], "the failure names the exit status", failure)


def other_words_still_give_a_run_and_a_pod_their_exit_status():
    """Both end while the master is away, so the status comes out of the journal of a restarted agent."""
    with tempfile.TemporaryDirectory() as folder:
        program, go = pathlib.Path(folder, "program"), pathlib.Path(folder, "go")
        program.parent.chmod(0o755)
        program.write_text(PROGRAM.read_text().replace('"message":""', '"message":"all over"'))
        program.chmod(0o755)
        with Cluster(docker="", two_processes=True, agent_flags=[FLAGS[0], f"--containerizer_path={program}", FLAGS[2]]) as c:
            def states():
                frameworks = (lambda s: s["frameworks"] + s["completed_frameworks"])(request(c.agent_port, "GET", "/state")[2])
                return sorted(t["state"] for f in frameworks for e in f["executors"] + f["completed_executors"] for t in e["tasks"] + e["completed_tasks"])

            def container(name, cmd):
                return {"name": name, "resources": {"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": cmd}}}

            def ends():
                status, _, pod = c.ask("GET", "/v2/pods/pair::status")
                return status == 200 and [x["termination"] for i in pod["instances"] for x in i["containers"] if "termination" in x]
            hold = f"while [ -e {program} ] && [ ! -e {go} ]; do sleep 0.05; done"
            c.accepted("POST", "/v2/pods", {"id": "/pair", "containers": [container("brief", hold), container("long", f"while [ -e {program} ]; do sleep 0.1; done")]})
            run = "/muster/jobs/once/runs/" + c.accepted("POST", "/muster/jobs/once/runs", {"job": {"id": "once", "run": {"cmd": hold + "; exit 3", "cpus": 0.1, "mem": 32}}})["id"]
            wait(lambda: states() == ["TASK_RUNNING"] * 3, "all tasks run")
            master, agent = c.processes
            master.kill()
            go.touch()
            wait(lambda: states() == ["TASK_FAILED", "TASK_FINISHED", "TASK_RUNNING"], "the agent has seen both ends")
            agent.stop()
            agent.start()
            master.start()
            c.wait_ready()
            ended = wait(lambda: (lambda r: r[0] == 200 and r[2]["status"] == "FAILED" and r[2])(c.ask("GET", run)), "the run has ended")
            check(ended["exitStatus"] == 3 and "all over" in ended["reason"], "the run has its exit status", ended)
            check(wait(ends, "a container has ended") == [{"exitCode": 0, "message": "all over"}], "the container has its exit status", ends())
            check(c.ask("DELETE", "/v2/pods/pair?force=true")[0] == 202, "the pod is deleted")
            wait(lambda: not paths(c.dir, "agent/external/*"), "no container is left")


def the_next_agent_cancels_the_launch_of_a_killed_one():
    with tempfile.TemporaryDirectory() as folder:
        program, calls = pathlib.Path(folder, "program"), pathlib.Path(folder, "calls")
        # Only the first launch hangs. It holds a lock, so each later command can note whether it still runs.
        program.write_text(f"""#!/bin/sh
exec 3>{folder}/lock
if [ "$1" = launch ] && [ ! -e {calls} ]; then
    read -r _; flock 3; touch {calls}
    while [ -e {program} ]; do sleep 0.1 3>&-; done
fi
[ ! -e {calls} ] || echo "$1" "$(flock -sn 3 && echo alone)" >>{calls}
exec {PROGRAM} "$@" 3>&-
""")
        program.chmod(0o755)
        with Cluster(docker="", two_processes=True, agent_flags=[FLAGS[0], f"--containerizer_path={program}", FLAGS[2]]) as c:
            c.accepted("POST", "/v2/apps", {"id": "/slow", "cmd": f"while [ -e {program} ]; do sleep 0.1; done", "cpus": 0.1, "mem": 32})
            wait(calls.exists, "the launch runs")
            c.processes[1].kill()
            c.processes[1].start()
            c.wait_running("slow", 1)
            seen = calls.read_text().splitlines()[:4]
            check(seen == ["recover alone", "containers alone", "destroy alone", "launch alone"], "the launch is killed and its container destroyed", seen)


def a_launch_that_the_program_refuses_is_reported():
    with Cluster(docker="", flags=FLAGS) as c:
        c.accepted("POST", "/v2/apps", {"id": "/image", "cmd": "true", "cpus": 0.1, "mem": 32, "container": {"type": "DOCKER", "docker": {"image": "busybox"}}})
        failure = wait(lambda: (c.app("image") or {}).get("lastTaskFailure"), "the app has a failure")
        check("launch' ended with status 1" in failure["message"], "the failure names the command", failure)


main(an_app_runs_and_outlives_its_agent, a_tasks_variables_do_not_affect_the_containerizer_program, a_failed_task_is_reported_with_its_exit_status,
     other_words_still_give_a_run_and_a_pod_their_exit_status, the_next_agent_cancels_the_launch_of_a_killed_one, a_launch_that_the_program_refuses_is_reported)
