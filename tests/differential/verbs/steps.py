"""What deploy scripts read from the verbs: exit statuses, and output that they parse."""
import re
import time

from cluster import check, wait
from differential_kit import HOST


def see(p, key, line, pattern=None):
    """Report the exit status, and the parts of the output that match the pattern."""
    status = p.compose(*line.split())
    p.say(key, " ".join([str(status), *sorted(re.findall(pattern, p.said) if pattern else [])]))


def states(p, key):
    see(p, key, "ps -a --format {{.Service}}={{.State}}:{{.ExitCode}}", r"\w+=\w+:\d*")


def let_exit(p, service, code):
    p.say(f"_{service}.code", code)


def exited_services(p):
    with p.begin("logs", "-f", "worker", "import") as logs:
        logs.read_until("worker works", "import works")
        let_exit(p, "worker", 3)
        logs.read_until("exited with code 3")
        let_exit(p, "import", 0)
        p.say("follow", f"{logs.end()} {re.findall(r'(worker|import).* exited with code ([0-9]+)', p.said)}")
    states(p, "exited")
    see(p, "start", "start worker")
    p.wait("_worker", 2)
    see(p, "stop", "stop")
    states(p, "stopped")
    see(p, "stopped.text", "ps -a", r"Exited \(\d+\)")
    see(p, "start.all", "start")
    p.wait("_worker", 3)
    p.wait("_import", 2)
    states(p, "started")


def ports(p):
    for line in "web 80", "web 81", "--protocol udp web 53", "web 53", "web 99", "--index 2 web 80", "worker 80", "web http":
        see(p, f"port {line}", f"port {line}", r"(?m)^[\d.]+:\d+$")
    p.compose("port", "web", "82")
    number = re.findall(r"(?m)^0.0.0.0:(\d+)$", p.said)[0]
    wait(lambda: p.visit("busybox", "wget", "-qO-", f"http://{HOST}:{number}/") == "web", "the printed random port leads to the service", every=0.3)


def waits(p):
    see(p, "wait.unknown", "wait nobody")
    # Docker Compose does not say when it has begun to wait, and fails if the service has exited by then.
    status = 1
    while status == 1 and len(p.lines("_import")) < 6:
        p.compose("start", "import")
        with p.begin("wait", "import") as command:
            time.sleep(1)
            let_exit(p, "import", 4)
            status = command.end()
    p.say("wait", status)
    if p.c:
        check(p.compose("wait", "import") == 4, "the code of an earlier exit is known", p.said)
        check(p.compose("wait", "--down-project", "import") == 4, "so it is with --down-project", p.said)
        check(p.compose("ps", "-aq") == 0 and not p.said, "which takes the project down", p.said)
    p.compose("up", "--wait")


def aborts(p):
    see(p, "abort.detached", "up -d --exit-code-from worker")
    see(p, "abort.unknown", "up --exit-code-from nobody")
    for options in "--abort-on-container-failure", "--exit-code-from import":
        p.compose("stop")
        with p.begin("up", *options.split()) as up:
            up.read_until("worker works", "import works")
            if "failure" in options:
                let_exit(p, "import", 0)
                up.read_until("exited with code 0")
            let_exit(p, "worker", 3)
            p.say(f"abort {options}", up.end())
        states(p, f"abort {options}")
    p.started.add("verbs-suite")
    for number, code in enumerate((5, 0, 6)):
        p.write("suite.env", f"CODE={code}\n")
        option = "--abort-on-container-exit" if number == 2 else "--exit-code-from tests"
        see(p, f"suite.{number}", f"-p verbs-suite -f suite.yaml up {option}", r"\| (result \d)")
        see(p, f"suite.{number}", "-p verbs-suite ps --services", r"\w+")
    p.compose("up", "--wait")


def timeouts(p):
    project = "-p verbs-slow -f slow.yaml"
    p.started.add("verbs-slow")
    starts = {"slow": 0, "deaf": 0}

    def then(line, *started):
        see(p, f"slow: {line}", f"{project} {line}")
        for service in started:
            starts[service] += 1
            p.wait(f"_{service}", starts[service])
        see(p, f"slow: {line}", f"{project} ps -a --format {{{{.Service}}}}={{{{.State}}}}:{{{{.ExitCode}}}}", r"\w+=\w+:\d*")
        p.say(f"slow: {line}", " ".join(p.lines("_slow.saved")))

    then("up -d", "slow", "deaf")
    then("restart -t 60 slow", "slow")
    p.write("slow.yaml", (p.dir / "slow.yaml").read_text().replace("WORD: one", "WORD: two"))
    then("up -d -t 60", "slow")
    then("stop -t 60 slow")
    with p.begin(*project.split(), "stop", "deaf") as waiting:
        p.wait("_deaf.asked")
        see(p, "slow: kill during a stop", f"{project} kill deaf")
        p.say("slow: kill during a stop", waiting.end())
    then("start", "slow", "deaf")
    then("kill deaf")
    then("start deaf", "deaf")
    then("down -t 0")


def dry_runs(p):
    p.compose("stop", "import")
    p.compose("ps", "-aq")
    before = p.said
    for line in "stop --dry-run", "restart --dry-run", "--dry-run down -v":
        see(p, f"dry {line}", line)
    if p.c:  # this dry run fails under Docker Compose
        check(p.compose("start", "--dry-run") == 0 and "import: start" in p.said, "the plan is shown", p.said)
    p.compose("ps", "-aq")
    p.say("dry.same", p.said == before)
    see(p, "dry.running", "ps --services", r"\w+")


def volumes(p):
    for line in "volumes", "volumes -q web", "volumes worker", "-p verbs volumes --format {{.Name}}":
        see(p, line, line, r"(?m)(?:^|local +)(verbs[-_][\w-]+)")


def removals(p):
    for line in "rm -f", "rm -sf worker":
        see(p, line, line)
        see(p, line, "ps --services", r"\w+")


def jobs(p):
    project = "-p verbs-jobs -f jobs.yaml"
    p.started.add("verbs-jobs")
    see(p, "jobs.up", f"{project} up -d")
    see(p, "jobs.start", f"{project} start migrate")
    check("Nothing to change" not in p.said, "start does not deny the run", p.said)
    p.wait("_migrate", 2)
    if p.c:
        check(p.compose(*project.split(), "wait", "migrate", "seed") == 0, "a job has an exit code too", p.said)
        check(p.compose(*project.split(), "start") == 0 and "'rerun' is off" in p.said, "start names the service that it leaves alone", p.said)
        check([len(p.lines(key)) for key in ("_migrate", "_seed")] == [2, 1], "nothing has run without need")


def run(p):
    p.started.add(p.name)
    see(p, "up", "up --wait")
    exited_services(p)
    ports(p)
    waits(p)
    aborts(p)
    timeouts(p)
    dry_runs(p)
    volumes(p)
    removals(p)
    jobs(p)
