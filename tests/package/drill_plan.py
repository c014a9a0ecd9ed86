"""The steps of a drill, drawn from a seed. Nothing here touches a host.

A step is one word, with one part or two that happen at once: `move+power_cut:db@3-28` moves the database, cuts the power of its host after 3 s,
and brings it back after 28 s. A target is the host that has this role when the step begins."""
import collections
import random
import re

TARGETS = "db", "leader", "web", "other"
# Two acts that decide the same thing are never drawn together, because either result would be right.
Act = collections.namedtuple("Act", "weight has_target decides")
ACTS = {
    "release": Act(4, False, {"project"}),
    "bad_release": Act(2, False, {"project"}),
    "rollback": Act(3, False, {"project"}),
    "scale": Act(4, False, {"project"}),
    "secret": Act(3, False, {"project"}),
    "new_name": Act(1, False, {"project"}),
    "down_up": Act(3, False, {"project", "rows", "place"}),
    "backup": Act(4, False, {"rows"}),
    "restore": Act(4, False, {"rows", "place"}),
    "move": Act(5, False, {"place"}),
    "reboot": Act(2, True, {"hosts"}),
    "new_host": Act(1, True, {"hosts", "place"}),
    "upgrade": Act(0, False, {"hosts"}),
}
# A fault with `needs` is only noticed by one of these acts. It lasts one of its `seconds`: the rule for the status needs more than 15, and a host is given up after 75.
Fault = collections.namedtuple("Fault", "weight has_target seconds needs")
FAULTS = {
    "power_cut": Fault(4, True, (1, 1, 8, 25, 25, 25, 90), ()),
    "partition": Fault(4, True, (3, 8, 8, 25, 25, 25, 90), ()),
    "one_way_partition": Fault(4, True, (8, 25, 25, 90), ()),
    "packet_loss": Fault(3, True, (25, 25, 90), ()),
    "pause": Fault(6, True, (8, 25, 25, 90), ()),
    "hung_disk": Fault(6, True, (25, 25, 90), ()),
    "failing_instance": Fault(6, False, (25,), ()),
    "full_disk": Fault(3, True, (8, 25, 25), ()),
    "docker_stop": Fault(3, True, (0, 0, 25), ()),
    "firewall_restart": Fault(2, True, (0,), ()),
    "crash": Fault(3, True, (0,), ()),
    "silent_target": Fault(6, False, (8, 25), ("backup", "restore")),
    "silent_ca": Fault(20, False, (8, 25), ("new_name",)),
    "ctrl_c": Fault(4, False, (0,), tuple(name for name in ACTS if name != "upgrade")),
}
# The drill could neither run a command on such a host, nor cut its power. A release would be rolled back for the failing instance.
ALWAYS_ALONE = {"pause", "hung_disk", "failing_instance"}
SHAPES = {("act",): 2, ("fault",): 5, ("act", "fault"): 8, ("act", "act"): 3, ("fault", "fault"): 1}
DELAYS = 0, 1, 1, 2, 3, 5, 8, 13
HOSTS = 3


class Part(collections.namedtuple("Part", "name target begin end")):
    def __str__(self):
        times = f"@{self.begin}-{self.end}" if self.end != self.begin else f"@{self.begin}" if self.begin else ""
        return self.name + (f":{self.target}" if self.target else "") + times


def format_steps(steps):
    return " ".join("+".join(map(str, step)) for step in steps)


def parse_part(text):
    found = re.fullmatch(r"(\w+)(?::(\w+))?(?:@(\d+)(?:-(\d+))?)?", text)
    kind = found and {**ACTS, **FAULTS}.get(found[1])
    if not kind:
        raise ValueError(f"'{text}' is not NAME[:TARGET][@BEGIN[-END]]. The names are {', '.join([*ACTS, *FAULTS])}")
    name, target, begin, end = found.groups()
    if target not in (TARGETS if kind.has_target else (None,)):
        raise ValueError(f"'{text}' needs one of the targets {', '.join(TARGETS)}" if kind.has_target else f"'{text}' takes no target")
    part = Part(name, target, int(begin or 0), int(end or begin or 0))
    if part.end < part.begin or (end and name in ACTS):
        raise ValueError(f"'{text}' cannot end at that time")
    return part


def parse_step(word):
    step = tuple(map(parse_part, word.split("+")))
    if not goes_together(step):
        raise ValueError(f"the parts of '{word}' do not go together")
    return step


def goes_together(step):
    names = [part.name for part in step]
    decided = [thing for name in names if name in ACTS for thing in ACTS[name].decides]
    is_noticed = all(set(FAULTS[name].needs) & set(names) for name in names if name in FAULTS and FAULTS[name].needs)
    most = 1 if ALWAYS_ALONE & set(names) else 2
    return len(set(names)) == len(names) <= most and len(set(decided)) == len(decided) and is_noticed


def draw_part(dice, table, begin):
    name, = dice.choices(list(table), [kind.weight for kind in table.values()])
    target = dice.choice(("db", *TARGETS)) if table[name].has_target else None
    return Part(name, target, begin, begin + (dice.choice(FAULTS[name].seconds) if table is FAULTS else 0))


def draw_step(dice):
    shape, = dice.choices(list(SHAPES), list(SHAPES.values()))
    while True:
        first, *rest = (ACTS if word == "act" else FAULTS for word in shape)
        step = [draw_part(dice, first, 0), *(draw_part(dice, table, dice.choice(DELAYS)) for table in rest)]
        # People also begin their work while something is broken.
        if shape == ("act", "fault") and step[1].end - step[1].begin >= 8 and dice.random() < 0.3:
            step = [step[0]._replace(begin=step[1].begin, end=step[1].begin), step[1]._replace(begin=0, end=step[1].end - step[1].begin)]
        if goes_together(step):
            return tuple(step)


def draw_upgrade(dice):
    """The older version has fewer commands, and faults that no change can mend."""
    other = dice.choice((None, "release", "scale", "backup", "move"))
    delay = dice.choice(DELAYS)
    return (Part("upgrade", None, 0, 0), *([Part(other, None, delay, delay)] if other else []))


def draw(seed, count):
    """Each third seed begins with the upgrade of all hosts. More steps of a seed begin with its fewer steps."""
    dice = random.Random(seed)
    return [draw_upgrade(dice) if seed % 3 == 0 and number < HOSTS else draw_step(dice) for number in range(count)]
