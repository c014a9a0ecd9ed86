"""A day with one Compose project, as its user reads it. Run under with-dockerd.

The output must equal compose_transcript.txt, so that a change of wording shows in review. `--record` rewrites that file.

All output is searched for internal names. Three kinds of lines depend on timing or on the machine, and are not compared:

- Status lines. The commands run on a terminal, which erases them.
- The notes SLOW_CLUSTER, which a command prints only if it has had to wait.
- The parts that a step names in `varying`.
"""
import contextlib
import difflib
import fcntl
import os
import pathlib
import pty
import re
import shlex
import struct
import subprocess
import sys
import termios

import cluster
from alert_kit import QUICK, Webhook
from cluster import check, wait
from differential_kit import Project, call, one_host

TRANSCRIPT = pathlib.Path(__file__).with_suffix(".txt")
IS_RECORDING = "--record" in sys.argv
INTERNAL_NAMES = {
    "an app id": r"(?<![\w/])/notes\b",
    "a job id": r"\bnotes\.(?!test\b)[a-z]",
    "an app version": r"\b[Vv]ersions? \d",
    "a label or a generated variable": r"MUSTER_|MESOS_|MARATHON_",
    "a full digest": r"[0-9a-f]{40}",
    "a deployment's or a task's id": r"[0-9a-f]{8}-[0-9a-f]{4}-",
    "a generated field": r"\b(container\.\w|run\.\w|labels\.\w|healthChecks|portMappings|secretVersions|upgradeStrategy|dependsOn|borrows)",
    "a command for apps": r"muster (app|job|task|deployment|apply)\b",
    "a colour code as text": r"\\x1b",
}
NORMAL_FORMS = [
    (r"\x1b\[[\d;]*m", ""),  # `logs` passes colours on to a terminal
    (r"\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)", "TIME"),
    (r"\b\d{14}\w{5}\b", "RUN"),
    (r"\b(web|db|migrate|cleanup)\.[0-9a-f]{6}\b", r"\1.ID"),
    (r"(?<=-run-)[0-9a-f]{6}\b", "ID"),
    (r"\b[0-9a-f]{12}\b", "HASH"),
    (r"\b\d+(\.\d+)?(ms|[smhd])\b", "AGE"),
    (r"(?<=\S) {2,}", "  "),  # the width of a column depends on its values
    (r" +\n", "\n"),
]
SLOW_CLUSTER = r"^(The host \S+ has not confirmed this change|Job \S+: The run waits|No leader responds).*\n"
# The CLI shows a crash while it waits, or else with the failure of the release.
CRASH_LOG = r"^(An instance of web has failed.*|The end of its \w+:|The (last log lines|log) of web:|  panic: .*)\n"
# The classic builder names the images and containers of its steps, and its other remarks depend on its version.
BUILDER_NOISE = r"^ *(---> |Sending build context|Removing intermediate|DEPRECATED|Install the buildx|https://docs.docker|BuildKit is|environment-variable).*\n"
ABOUT_THE_HOST = r"^(?!.*notes).*\n|^(Problems)? +"

COMPOSE_FILE = """services:
  web:
    build: .
    command: serve
    restart: unless-stopped
    stop_grace_period: 0s
    environment:
      GREETING: hello
    depends_on:
      db: {condition: service_started}
      migrate: {condition: service_completed_successfully}
    x-muster:
      expose: [{host: notes.test, port: 3000}]
      release: {watchSeconds: 0}
  migrate:
    build: .
    command: migrate
  db:
    image: probe
    command: sleep 3600
    stop_grace_period: 0s
    volumes: [data:/data]
    x-muster:
      release: {watchSeconds: 0}
volumes:
  data:
"""
CRON_SERVICE = """  cleanup:
    build: .
    command: echo Deleted 3 sessions.
    x-muster:
      schedule: {cron: "0 3 29 2 *", timezone: Europe/Berlin}
volumes:
"""
DOCKERFILE = "FROM probe\nCOPY app/ /bin/\n"
SERVE = "#!/bin/sh\nexec httpd -f -p 3000 -h /tmp\n"
MIGRATE = "#!/bin/sh\necho Nothing to migrate.\n"


def run_on_terminal(words, **options):
    """Return the exit status, and all that the command has written."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 50, 1000, 0, 0))
    with subprocess.Popen(["timeout", "300", *words], stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs, **options) as process:
        os.close(theirs)
        written = b""
        with contextlib.suppress(OSError):  # EIO: the command has exited
            while piece := os.read(ours, 65536):
                written += piece
    os.close(ours)
    return process.returncode, written.decode().replace("\r\n", "\n")


def render(written):
    """Return the text that stays on the screen, and the text with the erased lines."""
    screen = ""
    parts = re.split(r"\x1b\[(\d+)A\r\x1b\[J", written)
    for text, erased in zip(parts[::2], [*parts[1::2], 0]):
        lines = (screen + text).splitlines(keepends=True)
        screen = "".join(lines[:len(lines) - int(erased)])
    return screen, "".join(parts[::2])


class Day:
    def __init__(self, p):
        self.p, self.transcript, self.leaks = p, "", set()
        self.env = {"PATH": os.environ["PATH"], "HOME": str(p.dir.parent), "TERM": "xterm", "NO_COLOR": "1", "DOCKER_BUILDKIT": "0",
                    "MUSTER_URL": f"127.0.0.1:{p.c.api}", **{key: value for key, value in os.environ.items() if re.match("DOCKER_HOST|.*SAN_", key)}}
        self.git("init", "-q", "-b", "main")

    def git(self, *words):
        """With a fixed author and date, each commit has the same hash in every run."""
        identity = {f"GIT_{role}_{key}": value for role in ("AUTHOR", "COMMITTER")
                    for key, value in dict(NAME="Ann", EMAIL="ann@example.org", DATE="2026-01-05T09:00:00Z").items()}
        call("git", *words, cwd=self.p.dir, env={**self.env, **identity, "GIT_CONFIG_NOSYSTEM": "1"})

    def commit(self, subject, files):
        for name, text in files.items():
            self.p.write(name, text, 0o755 if name.startswith("app/") else 0o644)
        self.git("add", ".")
        self.git("commit", "-qm", subject)
        self.transcript += f"# Commit: {subject}\n\n"

    def edited(self, old, new):
        return {"compose.yaml": (self.p.dir / "compose.yaml").read_text().replace(old, new)}

    def run(self, line, status=0, varying=None):
        """Run a command line. Returns the text that stays on the screen."""
        code, written = run_on_terminal([self.p.muster, *shlex.split(line)[1:]], cwd=self.p.dir, env=self.env)
        screen, everything = render(written)
        if os.environ.get("VERBOSE"):
            print(f"$ {line}\n{screen}", *sorted({re.sub(r"^ *\d+ s", "", each) for each in everything.splitlines()} - set(screen.splitlines())), sep="\n~ ", flush=True)
        check(code == status, f"{line} exits with {status}, not {code}:\n{screen}")
        self.leaks |= {f"{line}: {kind}: {each}" for kind, pattern in INTERNAL_NAMES.items() for each in everything.splitlines() if re.search(pattern, each)}
        text = f"$ {line}\n" + re.sub(f"{SLOW_CLUSTER}|{varying}" if varying else SLOW_CLUSTER, "", screen, flags=re.M)
        for pattern, replacement in NORMAL_FORMS:
            text = re.sub(pattern, replacement, text)
        self.transcript += text + (f"[exit status {code}]\n\n" if code else "\n")
        return screen

    def follow_advice(self, screen, **options):
        return self.run(re.search(r"^To see the whole log: (.*)", screen, re.M)[1], **options)


def deploy_changes(day):
    day.commit("Add the notes app", {"compose.yaml": COMPOSE_FILE, "Dockerfile": DOCKERFILE, ".dockerignore": "*\n!app\n", "app/serve": SERVE, "app/migrate": MIGRATE})
    day.run("muster compose up --wait")
    day.commit("Greet in German", day.edited("hello", "hallo"))
    day.run("muster compose diff", 7)
    day.run("muster compose up --wait")
    day.commit("Speed up the start page", {"app/serve": SERVE + "# faster\n"})
    day.run("muster compose up --wait")
    day.commit("Delete old sessions", day.edited("\nvolumes:\n", "\n" + CRON_SERVICE))
    day.run("muster compose diff", 7)
    day.run("muster compose up --wait")
    day.run("muster compose ps")
    day.run("muster compose run --rm cleanup")


def fail_releases(day):
    day.commit("Add tags", {"app/migrate": "#!/bin/sh\nexec >&2\nprintf '\\033[31merror:\\033[0m syntax error at or near craete\\n'\nseq -s '\n' 42 | sed 's/^/  at frame /'\nexit 1\n"})
    screen = day.run("muster compose up --wait", 1)
    check("at frame 11" not in screen and "at frame 11" in day.follow_advice(screen, varying=r"^.*at frame .*\n"), "the advised command has the omitted lines")
    day.run("muster status", varying=ABOUT_THE_HOST)
    check("at frame 42" in day.run("muster compose why migrate", varying=r"^.*at frame .*\n"), "the end of the job's log is shown")

    day.commit("Install the packages", {"app/migrate": MIGRATE, "Dockerfile": DOCKERFILE + "RUN npm ci\n"})
    screen = day.run("muster compose up --wait", 1, BUILDER_NOISE)
    day.follow_advice(screen, status=1, varying=BUILDER_NOISE)

    day.commit("Read the new settings", {"Dockerfile": DOCKERFILE, "app/serve": "#!/bin/sh\necho 'panic: SECRET_KEY is not set' >&2\nexit 2\n"})
    screen = day.run("muster compose up --wait", 1, CRASH_LOG)
    check(screen.count("panic: SECRET_KEY") == 1, "the log of the crash is shown once", screen)
    check("panic: SECRET_KEY" in day.follow_advice(screen, varying=r"^web\..*\n"), "the advised command shows the crash")


def look_and_roll_back(day):
    wait(lambda: "output" in day.p.c.get("/muster/apps/notes/web")["release_failure"], "the leader has stored the log of the crash")
    day.run("muster compose why")
    day.run("muster compose releases")
    line = "Release 6 of the project notes has failed, and was rolled back. Commit f30fb4b: Read the new settings"
    wait(lambda: line in (entry["text"] for entry in day.p.c.get("/muster/timeline?app=/notes")["entries"]), "the history has the release")
    day.run("muster compose rollback 2")
    wait(lambda: "Release 7 of the project notes was deployed" in str(day.p.c.get("/muster/timeline?app=/notes")), "the history has the rollback")
    history = "\n".join(entry["text"] for entry in day.p.c.get("/muster/timeline?app=/notes")["entries"])
    check(not any(re.search(pattern, history) for pattern in INTERNAL_NAMES.values()), "the history has no internal names", history)
    day.run("muster compose ps -a")
    day.run("muster compose why web")
    day.run("muster compose scale web=2")
    day.run("muster compose restart db")
    day.run("muster compose stop web")
    day.run("muster compose why web")
    day.run("muster compose start web")
    day.run("muster compose down")
    day.run("muster compose down --remove-project", varying=r"^delete the image .*\n")


def a_day_is_told_in_the_terms_of_compose():
    with Webhook() as hook, one_host(flags=QUICK) as c, Project("notes", c) as p:
        day = Day(p)
        deploy_changes(day)
        call(p.muster, "alert", "add", "ops", *hook.options(c.dir), env=day.env)
        fail_releases(day)
        line = "release 6 of the project notes (web: new image"
        wait(lambda: any(a["text"].startswith(line) and a["command"] == "muster compose -p notes releases" for a in hook.alerts()), "the alert names the release")
        look_and_roll_back(day)
    if IS_RECORDING:
        TRANSCRIPT.write_text(day.transcript.rstrip() + "\n")
    check(not day.leaks, "the output has no internal names:\n" + "\n".join(sorted(day.leaks)))
    changes = list(difflib.unified_diff(TRANSCRIPT.read_text().splitlines(), day.transcript.rstrip().splitlines(), TRANSCRIPT.name, "this run", lineterm=""))
    check(not changes, "the output equals the transcript (--record rewrites it):\n" + "\n".join(changes))


if __name__ == "__main__":
    sys.argv = [word for word in sys.argv if word != "--record"]
    cluster.main(a_day_is_told_in_the_terms_of_compose)
