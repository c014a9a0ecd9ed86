"""As ../verbs, for the verbs that need a project of their own."""
import json
import re
import select
import shutil

from cluster import check, wait
from registry import Registry

SMALL = "-p verbs-small -f small.yaml"


def see(p, key, line, pattern=None):
    """Report the exit status, and the parts of the output that match the pattern."""
    status = p.compose(*line.split())
    p.say(key, " ".join([str(status), *sorted(re.findall(pattern, p.said) if pattern else [])]))


def variables(p):
    config = "-f variables.yaml config"
    p.write("variables.env", "PASSWORD=hidden\n")
    p.say("variables", f"{p.compose(*config.split(), '--variables')} {sorted(' '.join(line.split()) for line in p.said.splitlines())}")
    p.say("variables.json", f"{p.compose(*config.split(), '--variables', '--format=json')} {json.dumps(json.loads(p.said), sort_keys=True)}")
    see(p, "variables.yaml", f"{config} --variables --format=yaml", r"defaultvalue: (latest|web)")
    p.write(".env", "NEEDED=hidden\nBARE=hidden\n")
    see(p, "no-interpolate", f"{config} --no-interpolate", r"\$[${]?\w+|hidden|variables.env")
    if p.c:  # Docker Compose cannot read its own output here
        p.write("printed.yaml", p.said)
        p.write(".env", "NEEDED=1\nBARE=2\nWORDS='a b'\nROUTER=api\nLOCKED=false\nDATA=./other\n")
        both = []
        for name in "variables.yaml", "printed.yaml":
            check(p.compose("-f", name, "config", "--format=json", "-o", "whole.json") == 0, f"{name} is read", p.said)
            both.append(json.loads((p.dir / "whole.json").read_text()))
        check(both[0] == both[1], "the printed file means the same", both)
    (p.dir / ".env").unlink()


def orphans(p):
    p.started.add("verbs-small")
    see(p, "small.up", f"{SMALL} up -d")
    p.write("small.yaml", re.sub(r"  spare:.*\n", "", (p.dir / "small.yaml").read_text()))
    see(p, "run --remove-orphans", f"{SMALL} run --rm --remove-orphans other false")
    see(p, "run --remove-orphans", "-p verbs-small ps --services", r"\w+")


def built_images(p):
    project = "-p verbs-built -f built.yaml --env-file built.env"
    p.started.add("verbs-built")
    p.write("built/Dockerfile", "FROM probe\nARG WORD\nRUN echo verbs $WORD >/word\n")
    with Registry(has_password=False) as registry:
        stored = registry.dir / "data/docker/registry/v2/repositories"

        def pushes(line):
            shutil.rmtree(stored, ignore_errors=True)
            see(p, line, f"{project} {line}")
            p.say(line, sorted(path.name for path in stored.glob("*")))

        def names(key):
            p.command("docker", "images", "--format={{.Repository}}")
            p.say(key, sorted(set(re.findall(r"(?m)verbs-(built-unnamed|first)$", p.said))))

        p.write("built.env", f"REGISTRY={registry.host}\n")
        if p.c:
            check(p.compose(*project.split(), "build", "--push", "--dry-run") == 0 and "would build" in p.said, "the next push finds no image", p.said)
        for line in "push", "push --ignore-push-failures", "build", "push unnamed", "push first", "push -q --include-deps first", "build --push":
            pushes(line)
        if p.c:  # this dry run asks the registry under Docker Compose
            shutil.rmtree(stored)
            check(p.compose(*project.split(), "push", "--dry-run") == 0 and not stored.exists(), "a dry run pushes nothing", p.said)
        if p.c:  # the tests' builder has no --ssh, but its error shows that it got the option
            check(p.compose(*project.split(), "build", "--ssh", "default") == 1 and "--ssh" in p.said.partition("docker build")[2], "the builder gets --ssh", p.said)
        see(p, "built.up", f"{project} up -d")
    p.command("docker", "image", "inspect", "--format={{.Id}}", "verbs-built-unnamed")
    built = p.said.strip()
    p.say("images -q", f"{p.compose(*project.split(), 'images', '-q', 'unnamed')} {'sha256:' + p.said.strip() == built}")
    see(p, "images.json", f"{project} images --format=json unnamed", r'"(?:Repository|Tag)": ?"([\w-]+)')
    p.command("docker", "rmi", f"{registry.host}/verbs-second")  # of two names for one image, Docker Compose may remove only one
    for line in "down --rmi some", "down --rmi all --dry-run", "down --rmi local", "down --rmi all":
        see(p, line, f"{project} {line}")
        names(line)


def anonymous_volumes(p):
    if p.c:  # Docker Compose would remove the volume
        check(p.compose(*SMALL.split(), "rm", "-sfv") == 1 and "up -d -V" in p.said, "rm deletes no volume", p.said)
        check(p.compose(*SMALL.split(), "rm", "-fv", "signalled") == 0, "-v is harmless for the other services", p.said)


def dry_runs(p):
    p.compose(*SMALL.split(), "ps", "-aq")
    before = p.said
    for line in "scale --dry-run other=2", "cp --dry-run small.yaml store:/data/dry":
        see(p, f"dry {line.split()[0]}", f"{SMALL} {line}")
    if p.c:  # under Docker Compose, these dry runs need a registry, a terminal or a release
        for line, text in ("pull", "would pull"), ("exec store touch /data/dry", "would run"), ("run store touch /data/dry", "would run"), ("rollback 1", "dry run"):
            check(p.compose(*SMALL.split(), "--dry-run", *line.split()) == 0 and text in p.said, f"{line} has a dry run", p.said)
    p.compose(*SMALL.split(), "ps", "-aq")
    p.say("dry.same", p.said == before)
    see(p, "dry.file", f"{SMALL} exec -T store test -e /data/dry")


def creates(p):
    project = "-p verbs-created -f created.yaml"
    p.started.add("verbs-created")

    def then(line, count):
        see(p, f"created: {line}", f"{project} {line}")
        p.wait("_created.app", count)
        see(p, f"created: {line}", f"{project} ps --status=running --format {{{{.Service}}}}", "app")
        p.say(f"created: {line}", " ".join(p.lines("_created.app")))

    then("create", 0)
    check(not p.lines("_created.migrate"), "no job has run")
    then("start", 2)
    p.wait("_created.migrate")
    then("up --no-start", 2)
    p.write("created.yaml", (p.dir / "created.yaml").read_text().replace("WORD: one", "WORD: two"))
    if p.c:  # Docker Compose would stop the service
        check(p.compose(*project.split(), "create") == 1 and "--force-recreate" in p.said, "a running service is not stopped unasked", p.said)
        p.write("broken.yaml", "services: {app: {build: ./broken}}")
        p.write("broken/Dockerfile", "FROM probe\nRUN false\n")
        check(p.compose(*project.split(), "-f", "broken.yaml", "create", "--build", "--force-recreate") != 0, "the build fails", p.said)
        check(p.c.get("/v2/apps/verbs-created/app")["app"]["instances"] == 2, "a failed build stops nothing")
    then("create --no-recreate", 2)
    then("create --force-recreate --scale app=1", 2)
    then("start app", 3)
    if p.c:
        for line, count in ("up --no-start -V", 0), ("start", 1):
            check(p.compose(*project.split(), *line.split(), *["--scale", "app=1"] * (not count)) == 0, f"{line} succeeds", p.said)
            app = p.c.get("/v2/apps/verbs-created/app")["app"]
            check(app["instances"] == count and (count or not app["tasks"]), "the release stops an unchanged service too", app)
        p.write("cron.yaml", "services: {report: {image: probe, x-muster: {schedule: '0 0 29 2 *'}}}")
        for verb, is_on in ("create", False), ("start", True), ("create", True), ("create --force-recreate", False), ("start", True):
            check(p.compose("-p", "verbs-created", "-f", "cron.yaml", *verb.split()) == 0, f"{verb} takes a cron job", p.said)
            check(p.c.get("/muster/jobs/verbs-created.report")["definition"]["schedules"][0]["enabled"] == is_on, "only start turns the schedule on", verb)


def measurements(p):
    see(p, "stats", f"{SMALL} stats --no-stream --format {{{{.Name}}}} store", "store")
    wait(lambda: p.compose(*SMALL.split(), "stats", "--no-stream", "--format=json", "store") == 0 and re.match(r"[1-9]", json.loads(p.said)["MemUsage"]),
         "the memory is measured", 120, every=1)
    see(p, "images", f"{SMALL} images store", r"(probe) +latest")
    p.command("docker", "image", "inspect", "--format={{.Id}}", "probe")
    local = p.said.strip()
    check(p.is_native or (p.compose(*SMALL.split(), "images", "-q", "store") == 0 and f"sha256:{p.said.strip()}" == local), "an image without a digest has its ID", p.said)


def processes(p):
    see(p, "top", f"{SMALL} top store", r"(?m)^(store) +1 +\w+ +\d+ +\d+ +(?:\d+ +\S+ +\S+ +\S+ +)?sleep 600")
    p.wait("_signal")
    see(p, "kill -s", f"{SMALL} kill -s SIGHUP signalled")
    p.wait("_signal", 2)
    p.say("kill -s", " ".join(p.lines("_signal")))
    for line in "kill -s NOTHING store", "kill nobody", "kill --dry-run", "kill store", "kill -s HUP store", "kill":
        see(p, line, f"{SMALL} {line}")
        see(p, line, f"{SMALL} ps --services", r"\w+")


def killed_jobs(p):
    def is_running():
        return any(job["id"] == "verbs-created.slow" and job.get("activeRun") for job in p.c.get("/muster/jobs?brief=true")["jobs"])

    project = "-p", "verbs-created", "-f", "slow.yaml"
    p.write("slow.yaml", "services: {slow: {image: probe, init: true, command: sleep 600, x-muster: {schedule: '0 0 29 2 *'}}}")
    check(p.compose(*project, "up", "-d") == 0, "the job is deployed", p.said)
    p.c.accepted("POST", "/muster/jobs/verbs-created.slow/runs", {})
    wait(is_running, "the job runs", 120)
    for line, status, text, stays in ("-s HUP slow", 1, "running job", True), ("--dry-run slow", 0, "would stop its run", True), ("slow", 0, "stopping its run", False):
        check(p.compose(*project, "kill", *line.split()) == status and text in p.said and is_running() == stays, f"kill {line} tells the truth about a job", p.said)


def events(p):
    with p.begin("-p", "verbs-small", "events", "--json", "store") as command:
        # Neither program says when it has begun to listen.
        wait(lambda: not p.compose(*SMALL.split(), "start", "other", "store") and not p.compose(*SMALL.split(), "stop", "store")
             and select.select([command.process.stdout], [], [], 0)[0], "an event arrives", 120)
        p.compose(*SMALL.split(), "start", "store")
        p.compose(*SMALL.split(), "stop", "other", "store")
        command.read_until('"start"', '"die"')
        rows = [json.loads(line) for line in p.said.split("\n")[:-1]]
    p.say("events", sorted({(row["type"], row["service"], *sorted(row)) for row in rows}))


def run(p):
    variables(p)
    orphans(p)
    built_images(p)
    anonymous_volumes(p)
    dry_runs(p)
    creates(p)
    measurements(p)
    processes(p)
    if p.c:
        killed_jobs(p)
    events(p)
