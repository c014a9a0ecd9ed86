"""What deploy scripts read from the verbs: exit statuses, and output that they parse."""
import re

from cluster import wait


def see(p, key, line, pattern=None):
    """Report the exit status, and the parts of the output that match the pattern."""
    status = p.compose(*line.split())
    p.say(key, " ".join([str(status), *sorted(re.findall(pattern, p.said) if pattern else [])]))


def states(p, key):
    see(p, key, "ps -a --format {{.Service}}={{.State}}:{{.ExitCode}}", r"\w+=\w+:\d*")


def let_exit(p, service, code):
    p.say(f"_{service}.code", code)


def await_exit(p, service):
    wait(lambda: p.compose("ps", "--status=exited", "--services") == 0 and service in p.said.split(), f"{service} has exited", 120, every=0.3)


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


def run(p):
    p.started.add(p.name)
    see(p, "up", "up --wait")
    exited_services(p)
