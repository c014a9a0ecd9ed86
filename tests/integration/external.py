"""An external containerizer: a shell program runs the containers of a real agent."""
import pathlib

from cluster import Cluster, check, files_below, main, paths, wait

PROGRAM = pathlib.Path(__file__).parents[1] / "lib/external-containerizer"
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


def a_launch_that_the_program_refuses_is_reported():
    with Cluster(docker="", flags=FLAGS) as c:
        c.accepted("POST", "/v2/apps", {"id": "/image", "cmd": "true", "cpus": 0.1, "mem": 32, "container": {"type": "DOCKER", "docker": {"image": "busybox"}}})
        failure = wait(lambda: (c.app("image") or {}).get("lastTaskFailure"), "the app has a failure")
        check("launch' ended with status 1" in failure["message"], "the failure names the command", failure)


main(an_app_runs_and_outlives_its_agent, a_tasks_variables_do_not_affect_the_containerizer_program, a_failed_task_is_reported_with_its_exit_status,
     a_launch_that_the_program_refuses_is_reported)
