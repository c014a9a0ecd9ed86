"""Random sequences of verbs, edits, moved tags and crashes. A fact is named SEED.NUMBER.STEP.WHAT."""
import random

from cluster import check, wait
from differential_kit import PEER
from registry import Registry, busybox, entry, save_image

FIRST_SEED = 9998  # the recorded sequence: it edits before its pull, and moves the tag and restarts before the next `up`
SERVICES = "db", "worker"
LOOK = "until pidof sleep >/dev/null; do usleep 20000; done; echo >>/data/log; echo $VERSION $EDIT $(hostname) $(wc -l </data/log)"


def draw(dice):
    """Each sequence has each kind of step. The tag moves first, so that any later step could deploy it by mistake."""
    def pause():
        return dice.choice([[], [], ["move"], ["pull"], ["stop"]])
    parts = [["edit"], ["restart"], ["crash"], ["pull"], ["move"], [dice.choice(["up", "up-pull", "recreate"])],
             ["stop", *pause(), dice.choice(["start", "start", "restart", "up"])], ["down", *pause(), dice.choice(["up", "edit"])]]
    dice.shuffle(parts)
    return ["up", "move", *sum(parts, []), "up", "remove"]


class Sequence:
    VERBS = {"up": "up --wait", "edit": "up --wait", "up-pull": "up --wait --pull=always", "recreate": "up --wait --force-recreate", "remove": "down -v"}

    def __init__(self, p, registry, seed):
        self.p, self.registry, self.name, self.dice = p, registry, f"sequence{seed}", random.Random(seed + FIRST_SEED)
        self.version, self.edits, self.host_names = 0, dict.fromkeys(SERVICES, 0), {}
        self.move()
        p.started.add(self.name)

    def move(self):
        self.version += 1
        layer = busybox(entry("bin/serve", (self.p.dir / "serve").read_bytes()))
        archive = save_image(self.registry.dir / "image.tar", [layer], Cmd=["/bin/serve"], Env=[f"VERSION={self.version}", f"OF={self.p.out}/{self.name}"])
        self.image = self.registry.push(archive, f"{self.name}:live")

    def containers(self):
        if self.p.is_native:
            return {name: None for name in SERVICES if self.p.pid_of(name, self.name)}
        return {name: each["Id"] for each in self.p.containers() for name in SERVICES if f"NAME={name}" in each["Config"]["Env"]}

    def crash(self):
        starts = len(self.p.lines("_starts"))
        name = self.dice.choice(SERVICES)
        self.p.execute(self.containers()[name], name, "kill", "-USR1", "1", project=self.name)
        self.p.wait("_starts", starts + 1)
        wait(lambda: len(self.containers()) == len(SERVICES), "the container runs again")

    def take(self, step):
        """Return the exit code."""
        if step in ("move", "crash"):
            return getattr(self, step)()
        if step == "edit":
            self.edits[self.dice.choice(SERVICES)] += 1
        self.p.write(".env", "".join(f"{key}={value}\n" for key, value in {"IMAGE": self.image, **self.edits}.items()))
        return self.p.command(*([self.p.muster, "compose"] if self.p.c else [PEER]), "-p", self.name, *self.VERBS.get(step, step).split())

    def facts(self, step):
        for name in "_stops", "_last_request":
            (self.p.out / name).unlink(missing_ok=True)
        yield "exit", self.take(step)
        yield "stopped", " ".join(self.p.lines("_stops"))
        if step in ("stop", "down", "remove"):
            yield "last-request", " ".join(self.p.lines("_last_request"))
        for name, container in self.containers().items():
            wait(lambda: self.p.execute(container, name, "sh", "-c", LOOK, project=self.name) == 0, f"a command runs in {name}")
            version, edit, host_name, lines = self.p.said.split()
            is_same = self.host_names.get(name, host_name) == host_name
            self.host_names[name] = host_name
            yield f"{name}.runs", f"image {version}, edit {edit}"
            yield f"{name}.hostname", "same" if is_same else "new"
            if name == "db":
                check(is_same or not self.p.c, f"the database keeps its host name at {step}, even where Compose would not")
                check(not self.p.c or self.name != "sequence0" or host_name == "4e928ca7892e", "no version of Muster computes another name", host_name)
                yield "db.data", lines


def run(p):
    with Registry(has_password=False) as registry:
        for seed in p.seeds[:max(1, len(p.seeds) // 8)]:
            sequence = Sequence(p, registry, seed)
            for number, step in enumerate(draw(sequence.dice)):
                for key, value in sequence.facts(step):
                    p.say(f"{seed}.{number:02}.{step}.{key}", value)
